/*
 * The batch walker. Invariant: [p, p + p_n) always mirrors the file at p_at. The bytes of a file
 * below the published size never change while a scan runs (but for a truncation, which shows up as
 * a short read and is reported as RW_E_SHORT).
 *
 * A batch with an entry must equal it. One without must ascend between its neighbours. What to do
 * about corruption is decided elsewhere: see walk.h.
 */
#include "log/segment/scan.h"

#include <stddef.h>
#include <string.h>

#include "base/mem.h"
#include "log/segment/file_cache.h"

void rw_scan_init(struct rw_scan *s, struct rw_file *file, uint64_t at, uint64_t limit, void *room,
                  size_t chunk)
{
    memset(s, 0, offsetof(struct rw_scan, entries));
    rw_entry_cursor_init(&s->entries, NULL, NULL);
    s->file = file;
    s->next = s->at = at;
    s->limit = limit;
    s->chunk = chunk;
    s->below = INT64_MAX;
    s->epoch = INT32_MIN;
    s->p = room;
    s->p_cap = room ? chunk : 0;
}

void rw_scan_expect(struct rw_scan *s, int64_t offset, int64_t below, bool contiguous)
{
    s->offset = offset;
    s->below = below;
    s->contiguous = contiguous;
    s->placed = s->next == 0;
}

void rw_scan_deinit(struct rw_scan *s)
{
    if (s->p_owned)
        rw_free(s->p);
    s->p = NULL;
    s->p_owned = false;
}

static int reserve(struct rw_scan *s, size_t n)
{
    size_t want = n > s->chunk ? n : s->chunk;
    if (s->p_cap >= want)
        return RW_OK;
    uint8_t *p = rw_alloc(want);
    if (!p)
        return RW_E_NOMEM;
    if (s->p_owned)
        rw_free(s->p);
    s->p = p;
    s->p_owned = true;
    s->p_cap = want;
    s->p_n = 0;
    return RW_OK;
}

/* Makes [at, at + n) available, and up to `ahead` bytes if they have to be read; RW_E_SHORT when
 * the limit or the file ends before. */
static int need_ahead(struct rw_scan *s, uint64_t at, size_t n, size_t ahead, const uint8_t **ret_p)
{
    if (at + n > s->limit)
        return RW_E_SHORT;
    if (at >= s->p_at && at + n <= s->p_at + s->p_n) {
        *ret_p = s->p + (at - s->p_at);
        return RW_OK;
    }
    int rc = reserve(s, n);
    if (rc)
        return rc;
    size_t want = n > ahead ? n : ahead;
    if (want > s->limit - at)
        want = (size_t)(s->limit - at);
    s->p_n = 0;
    size_t got = 0;
    rc = rw_file_read_at(s->file, at, s->p, want, &got);
    if (rc)
        return rc;
    s->p_at = at;
    s->p_n = got;
    *ret_p = s->p;
    return got >= n ? RW_OK : RW_E_SHORT;
}

static int need(struct rw_scan *s, uint64_t at, size_t n, const uint8_t **ret_p)
{
    return need_ahead(s, at, n, s->chunk, ret_p);
}

static bool in_order(const struct rw_scan *s, const struct rw_batch *b)
{
    return b->base_offset >= s->offset && rw_batch_last_offset(b) < s->below &&
           !(s->contiguous && s->placed && b->base_offset != s->offset);
}

/* The batch at `at`; RW_E_CORRUPT when its bytes are not what its CRC says. */
static int check_batch_crc(struct rw_scan *s, uint64_t at, const struct rw_batch *b,
                           const uint8_t **ret_p)
{
    const uint8_t *p;
    int rc = need(s, at, rw_batch_size(b), &p);
    if (rc)
        return rc;
    if (rw_batch_crc(p, rw_batch_size(b)) != b->crc)
        return RW_E_CORRUPT;
    *ret_p = p;
    return RW_OK;
}

static int decode_header(const uint8_t *p, struct rw_batch *ret_batch)
{
    return rw_batch_decode(p, RW_BATCH_HEADER_SIZE, ret_batch) || ret_batch->base_offset < 0 ||
                   rw_batch_size(ret_batch) > RW_SCAN_BATCH_MAX
               ? RW_E_CORRUPT
               : RW_OK;
}

static int match_entry(struct rw_scan *s, const uint8_t *p, struct rw_batch *ret_batch)
{
    const struct rw_entry *e = &s->entries.next;
    if (rw_entry_end_offset(e) > s->below || rw_entry_size(e) > RW_SCAN_BATCH_MAX)
        return RW_E_CORRUPT;
    if (rw_entry_equals_header(e, p))
        return decode_header(p, ret_batch);
    int rc = need(s, e->at, rw_entry_size(e), &p);
    if (rc)
        return rc;
    if (!rw_entry_restore_header(e, s->p + (e->at - s->p_at)))
        return RW_E_CORRUPT;
    rc = rw_batch_index_restore_header(s->entries.log, s->entries.segment, e, p);
    if (rc)
        s->p_n = 0; /* the buffer no longer mirrors the file */
    return rc ? rc : decode_header(p, ret_batch);
}

/* 1: a header lies there; 0: none does. The bytes in memory stay. */
static int peek_header(struct rw_scan *s, uint64_t at, struct rw_batch *ret_batch)
{
    uint8_t header[RW_BATCH_HEADER_SIZE];
    size_t got = 0;
    if (at + sizeof(header) > s->limit)
        return 0;
    if (at >= s->p_at && at + sizeof(header) <= s->p_at + s->p_n)
        return decode_header(s->p + (at - s->p_at), ret_batch) == RW_OK;
    const int rc = rw_file_read_at(s->file, at, header, sizeof(header), &got);
    return rc ? rc : got == sizeof(header) && decode_header(header, ret_batch) == RW_OK;
}

/* Only the next batch bounds a break from above. Epochs may decrease in old data. */
static int check_break(struct rw_scan *s, const struct rw_batch *b)
{
    const struct rw_entry_cursor *c = &s->entries;
    const uint64_t end = s->next + rw_batch_size(b);
    const bool follows_gap = s->placed && b->base_offset > s->offset;
    const bool starts_epoch = c->is_complete && b->leader_epoch != s->epoch;
    struct rw_batch after;
    if (starts_epoch && ((s->next > 0 && b->leader_epoch < s->epoch) ||
                         (c->has_next && b->leader_epoch > c->next.epoch)))
        return RW_E_CORRUPT;
    if ((!follows_gap && !starts_epoch) || (c->has_next && c->next.at == end))
        return RW_OK;
    const int rc = peek_header(s, end, &after);
    if (rc != 1)
        return rc;
    return (follows_gap && after.base_offset <= rw_batch_last_offset(b)) ||
                   (starts_epoch && after.leader_epoch < b->leader_epoch)
               ? RW_E_CORRUPT
               : RW_OK;
}

static int check_without_entry(struct rw_scan *s, const uint8_t *p, struct rw_batch *ret_batch)
{
    const struct rw_entry_cursor *c = &s->entries;
    const struct rw_batch *b = ret_batch;
    if (c->segment && s->next == rw_entry_end_at(&c->before))
        rw_scan_skip(s, &c->before);
    if (s->next < rw_entry_end_at(&c->before) || decode_header(p, ret_batch))
        return RW_E_CORRUPT;
    if (s->next + rw_batch_size(b) > s->limit)
        return RW_E_SHORT;
    if (!in_order(s, b) || b->base_offset < rw_entry_end_offset(&c->before) ||
        (c->has_next &&
         (s->next + rw_batch_size(b) > c->next.at || rw_batch_last_offset(b) >= c->next.offset)))
        return RW_E_CORRUPT;
    s->is_break = !s->placed || b->base_offset != s->offset || b->leader_epoch != s->epoch;
    /* A corrupt last offset delta looks like a gap. */
    const int rc =
        s->has_batch && b->base_offset > s->offset ? check_batch_crc(s, s->at, &s->batch, &p) : 0;
    return rc || !s->is_break ? rc : check_break(s, b);
}

int rw_scan_next(struct rw_scan *s)
{
    const uint8_t *p;
    struct rw_batch batch;
    if (s->next >= s->limit)
        return 0;
    int rc = rw_entry_cursor_move(&s->entries, s->next);
    if (rc)
        return rc;
    s->has_entry = s->entries.has_next && s->entries.next.at == s->next;
    /* Behind a batch as large as a chunk there is probably another one: nothing of it but the
     * header would be looked at. */
    rc = need_ahead(s, s->next, RW_BATCH_HEADER_SIZE, s->batch_bytes < s->chunk ? s->chunk : 0, &p);
    if (!rc)
        rc = s->has_entry ? match_entry(s, p, &batch) : check_without_entry(s, p, &batch);
    if (!rc && s->next + rw_batch_size(&batch) > s->limit)
        rc = RW_E_SHORT;
    if (rc)
        return rc;
    s->batch = batch;
    s->at = s->next;
    s->batch_bytes = rw_batch_size(&batch);
    s->next += s->batch_bytes;
    s->offset = rw_batch_last_offset(&batch) + 1;
    s->epoch = batch.leader_epoch;
    s->placed = s->has_batch = true;
    return 1;
}

void rw_scan_skip(struct rw_scan *s, const struct rw_entry *e)
{
    s->next = rw_entry_end_at(e);
    s->offset = rw_entry_end_offset(e);
    s->epoch = e->epoch;
    s->placed = true;
    s->has_batch = false;
}

int rw_scan_body(struct rw_scan *s, const uint8_t **ret_p)
{
    return need(s, s->at, rw_batch_size(&s->batch), ret_p);
}

int rw_scan_check(struct rw_scan *s, const uint8_t **ret_p)
{
    return check_batch_crc(s, s->at, &s->batch, ret_p);
}

int rw_scan_has_other_batch(struct rw_file *file, uint64_t limit, const struct rw_entry *e,
                            struct rw_range offsets)
{
    struct rw_scan plain;
    const uint8_t *bytes;
    rw_scan_init(&plain, file, e->at, limit, NULL, RW_BATCH_HEADER_SIZE);
    rw_scan_expect(&plain, offsets.from, offsets.below, false);
    int rc = rw_scan_next(&plain);
    const bool has =
        rc == 1 && plain.batch.crc != e->crc && (rc = rw_scan_check(&plain, &bytes)) == RW_OK;
    rw_scan_deinit(&plain);
    return rw_read_has_failed(rc) ? rc : has;
}

bool rw_offset_entry_is_true(struct rw_offset_entry e, int64_t base, struct rw_file *log,
                             uint64_t size)
{
    uint8_t room[4 * RW_BATCH_HEADER_SIZE];
    struct rw_scan scan;
    int64_t last = -1;
    if (e.position < 0)
        return false;
    rw_scan_init(&scan, log, (uint64_t)e.position, size, room, sizeof(room));
    rw_scan_expect(&scan, base, INT64_MAX, false);
    while (last < base + e.relative && rw_scan_next(&scan) == 1)
        last = rw_batch_last_offset(&scan.batch);
    rw_scan_deinit(&scan);
    return last == base + e.relative;
}

int rw_scan_is_zero(struct rw_file *file, uint64_t from, uint64_t to, bool *ret_zero)
{
    uint8_t room[8 << 10];
    *ret_zero = false;
    while (from < to) {
        size_t want = to - from < sizeof(room) ? (size_t)(to - from) : sizeof(room), n = 0;
        int rc = rw_file_read_at(file, from, room, want, &n);
        if (rc)
            return rc;
        if (n == 0)
            break;
        if (room[0] || memcmp(room, room + 1, n - 1) != 0)
            return RW_OK;
        from += n;
    }
    *ret_zero = true;
    return RW_OK;
}

/* CRC-32 as in Ethernet and zlib, bit by bit: for one message at most of a log that is then
 * refused. */
static uint32_t old_crc(uint32_t crc, const uint8_t *p, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        crc ^= p[i];
        for (int bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (crc & 1 ? 0xedb88320u : 0);
    }
    return crc;
}

int rw_scan_is_old_format(struct rw_file *file, uint64_t at, uint64_t limit, bool *ret_old)
{
    enum { SIZE_AT = 8, CRC_AT = 12, MAGIC_AT = 16, BODY_MIN = 14 }; /* crc to two empty fields */
    uint8_t room[8 << 10];
    size_t n = 0;
    *ret_old = false;
    int rc = rw_file_read_at(file, at, room, MAGIC_AT + 1, &n);
    if (rc || n <= MAGIC_AT || room[MAGIC_AT] >= RW_BATCH_MAGIC)
        return rc;
    uint32_t size = rw_load_be32(room + SIZE_AT), want = rw_load_be32(room + CRC_AT);
    if (size < BODY_MIN || size > RW_SCAN_BATCH_MAX || at + CRC_AT + size > limit)
        return RW_OK;
    uint32_t crc = UINT32_MAX;
    uint64_t end = at + CRC_AT + size;
    for (uint64_t from = at + MAGIC_AT; from < end; from += n) {
        size_t chunk = end - from < sizeof(room) ? (size_t)(end - from) : sizeof(room);
        rc = rw_file_read_at(file, from, room, chunk, &n);
        if (rc || n < chunk)
            return rc;
        crc = old_crc(crc, room, n);
    }
    *ret_old = ~crc == want;
    return RW_OK;
}

/* A place between two batches. */
struct place {
    uint64_t at;
    int64_t offset;
    int32_t epoch;
    bool placed;
};

static void go_to(struct rw_scan *s, struct place place)
{
    s->next = place.at;
    s->offset = place.offset;
    s->epoch = place.epoch;
    s->placed = place.placed;
    s->has_batch = false;
}

/* 1: an intact batch begins there, and the scan stands before it. 0: none does. */
static int try_at(struct rw_scan *s, struct place place)
{
    const uint8_t *p;
    go_to(s, place);
    int rc = rw_scan_next(s);
    if (rc != 1 || (rc = rw_scan_check(s, &p)) != RW_OK)
        return rw_read_has_failed(rc) ? rc : 0;
    place.placed &= place.offset == s->batch.base_offset;
    place.offset = s->batch.base_offset;
    go_to(s, place);
    return 1;
}

/* Moves *at to the next position at which a batch may begin. RW_E_SHORT: there is none. */
static int find_candidate(struct rw_scan *s, uint64_t *at)
{
    const struct rw_entry_cursor *c = &s->entries;
    const uint8_t *p;
    int rc = rw_entry_cursor_move(&s->entries, *at);
    if (!rc && (*at <= rw_entry_end_at(&c->before) || c->has_next)) {
        *at = *at <= rw_entry_end_at(&c->before) ? rw_entry_end_at(&c->before) : c->next.at;
        return *at < s->limit ? RW_OK : RW_E_SHORT;
    }
    while (!rc && (rc = need(s, *at, RW_BATCH_HEADER_SIZE, &p)) == RW_OK &&
           p[RW_BATCH_MAGIC_AT] != RW_BATCH_MAGIC)
        ++*at;
    return rc;
}

int rw_scan_resync(struct rw_scan *s)
{
    const struct place stopped = {s->next, s->offset, s->epoch, s->placed};
    struct place place = {s->next, s->offset, INT32_MIN, false};
    const uint8_t *p;
    int rc = s->has_batch ? check_batch_crc(s, s->at, &s->batch, &p) : RW_OK;
    /* The corruption began with that batch. Its header, and those of corrupt batches after it, may
     * still lead to an intact one. */
    if (rc && !rw_read_has_failed(rc)) {
        place.at = s->at;
        place.offset = s->batch.base_offset;
        do
            rc = try_at(s, (struct place){s->next, s->offset, s->epoch, s->placed});
        while (rc == 0 && s->has_batch);
    }
    while (rc == 0) {
        place.at++;
        if ((rc = find_candidate(s, &place.at)) == RW_OK)
            rc = try_at(s, place);
    }
    if (rc != 1)
        go_to(s, stopped);
    return rc == RW_E_SHORT ? 0 : rc;
}

int rw_scan_next_readable(struct rw_scan *s)
{
    int rc = rw_scan_next(s);
    while ((rc == RW_E_CORRUPT || rc == RW_E_SHORT) && (rc = rw_scan_resync(s)) == 1)
        rc = rw_scan_next(s);
    return rc;
}

int rw_scan_next_intact(struct rw_scan *s, const uint8_t **ret_p, bool *skipped)
{
    int rc;
    while ((rc = rw_scan_next(s)) != 0) {
        if (rc == 1 && (rc = rw_scan_check(s, ret_p)) == RW_OK)
            return 1;
        if (rc != RW_E_CORRUPT && rc != RW_E_SHORT)
            break;
        *skipped = true;
        if ((rc = rw_scan_resync(s)) != 1)
            break;
    }
    return rc;
}
