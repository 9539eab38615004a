/*
 * The batch walker. Invariant: [p, p + p_n) always mirrors the file at p_at. The bytes of a file
 * below the published size never change while a scan runs (but for a truncation, which shows up as
 * a short read and is reported as RW_E_SHORT).
 *
 * The base offset lies outside of a batch's CRC: whether it can be right is decided here, for
 * everybody, from its neighbours (in_order). Does not decide what to do about damage: recovery
 * truncates, readers report, verify counts.
 */
#include "log/scan.h"

#include <string.h>

#include "base/mem.h"
#include "log/file_cache.h"
#include "base/order.h"

void rw_scan_init(struct rw_scan *s, struct rw_file *file, uint64_t at, uint64_t limit, void *room,
                  size_t chunk)
{
    *s = (struct rw_scan){
        .file = file, .next = at, .at = at, .limit = limit, .chunk = chunk, .below = INT64_MAX};
    s->p = room;
    s->p_cap = room ? chunk : 0;
}

void rw_scan_expect(struct rw_scan *s, int64_t offset, int64_t below, bool contiguous)
{
    s->offset = offset;
    s->below = s->known_end = below;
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

/* Copies the header at `at` without giving up the bytes in memory. RW_E_CORRUPT: there is none. */
static int peek_bytes(struct rw_scan *s, uint64_t at, uint8_t ret_header[RW_BATCH_HEADER_SIZE])
{
    size_t got = RW_BATCH_HEADER_SIZE;
    int rc = RW_OK;
    if (at + got > s->limit)
        return RW_E_CORRUPT;
    if (at >= s->p_at && at + got <= s->p_at + s->p_n)
        memcpy(ret_header, s->p + (at - s->p_at), got);
    else
        rc = rw_file_read_at(s->file, at, ret_header, got, &got);
    return rc ? rc : got < RW_BATCH_HEADER_SIZE ? RW_E_CORRUPT : RW_OK;
}

/* Decodes that header. */
static int peek_header(struct rw_scan *s, uint64_t at, struct rw_batch *ret_batch)
{
    uint8_t header[RW_BATCH_HEADER_SIZE];
    const int rc = peek_bytes(s, at, header);
    header[16] = RW_BATCH_MAGIC; /* a wrong one does not make its offset wrong */
    return rc ? rc : rw_batch_decode(header, sizeof(header), ret_batch) ? RW_E_CORRUPT : RW_OK;
}

/* Like peek_header(), but a header with another invalid field still tells its offset. */
static int peek_offset(struct rw_scan *s, uint64_t at, struct rw_batch *ret_batch)
{
    uint8_t header[RW_BATCH_HEADER_SIZE];
    int rc = peek_header(s, at, ret_batch);
    if (rc != RW_E_CORRUPT || (rc = peek_bytes(s, at, header)) != RW_OK)
        return rc;
    if (header[16] != RW_BATCH_MAGIC || rw_load_be64(header) >= INT64_MAX)
        return RW_E_CORRUPT;
    *ret_batch = (struct rw_batch){.base_offset = (int64_t)rw_load_be64(header),
                                   .batch_length = RW_BATCH_HEADER_SIZE - RW_BATCH_PREFIX_SIZE};
    return RW_OK;
}

/* Damage before a batch says nothing of its offset, which may have a wrong bit too. Where offsets
 * have no gaps, what follows the batch confirms it. */
static int confirm_offset(struct rw_scan *s, uint64_t at, const struct rw_batch *b)
{
    struct rw_batch next;
    const int64_t end = rw_batch_last_offset(b) + 1;
    if (end == s->known_end)
        return RW_OK;
    const int rc = peek_header(s, at + rw_batch_size(b), &next);
    return rc ? rc : next.base_offset == end ? RW_OK : RW_E_CORRUPT;
}

/* The batch does not go on where the one before it ends. When that one is damaged, its last offset
 * (inside of the CRC) is worth nothing unless its count of records agrees, and this one is right if
 * it is intact and comes after it. */
static int out_of_order(struct rw_scan *s, const struct rw_batch *b)
{
    const uint8_t *p;
    const bool is_end_sure =
        s->contiguous && s->batch.records_count - 1 == s->batch.last_offset_delta;
    if (!s->has_batch || is_end_sure || b->base_offset <= s->batch.base_offset ||
        rw_batch_last_offset(b) >= s->below)
        return RW_E_CORRUPT;
    int rc = check_batch_crc(s, s->at, &s->batch, &p);
    if (rc != RW_E_CORRUPT)
        return rc ? rc : RW_E_CORRUPT;
    rc = check_batch_crc(s, s->next, b, &p);
    return rc ? rc : confirm_offset(s, s->next, b);
}

/* With one bit flipped, the batch would lie between these offsets. */
static bool would_fit(const struct rw_batch *b, int64_t from, int64_t below)
{
    for (unsigned bit = 0; bit < 63; bit++) {
        const int64_t base = (int64_t)((uint64_t)b->base_offset ^ UINT64_C(1) << bit);
        if (base >= from && base < below - b->last_offset_delta)
            return true;
    }
    return false;
}

/* b, at s->next, overlaps `next`. RW_OK: that one is wrong. Where it may be either, neither is
 * believed. */
static int judge_overlap(struct rw_scan *s, const struct rw_batch *b, uint64_t next_at,
                         const struct rw_batch *next)
{
    struct rw_batch third;
    const int rc = peek_header(s, next_at + rw_batch_size(next), &third);
    if (rc && rc != RW_E_CORRUPT)
        return rc;
    const int64_t below = rc ? s->below : rw_min(third.base_offset, s->below);
    if (!would_fit(next, rw_batch_last_offset(b) + 1, below))
        return RW_E_CORRUPT;
    if (!would_fit(b, s->offset, next->base_offset))
        return RW_OK;
    s->doubted_at = next_at;
    return RW_E_CORRUPT;
}

/* Its offsets show that an earlier batch is corrupt, but only if its own CRC is right. */
static int refute_if_intact(struct rw_scan *s, uint64_t at, const struct rw_batch *witness)
{
    const uint8_t *p;
    const int rc = rw_batch_size(witness) > RW_SCAN_BATCH_MAX ? RW_E_CORRUPT
                                                              : check_batch_crc(s, at, witness, &p);
    return rc == RW_E_CORRUPT || rc == RW_E_SHORT ? RW_OK : rc ? rc : RW_E_CORRUPT;
}

/* `next` has an impossible offset. If it is intact, and correcting one bit can only put it where b
 * claims to be or earlier, then the offset of b is corrupt too. */
static int check_room_for(struct rw_scan *s, const struct rw_batch *b, uint64_t next_at,
                          const struct rw_batch *next)
{
    const int64_t last = rw_batch_last_offset(b);
    const int64_t below = rw_min(s->below - next->last_offset_delta - 1, last);
    if (would_fit(next, last + 1, s->below) || !would_fit(b, s->offset, below) ||
        !would_fit(next, s->offset + b->last_offset_delta + 1, s->below))
        return RW_OK;
    return refute_if_intact(s, next_at, next);
}

/* The batch at s->next lies behind a gap, so any higher offset would be in order too. Only an
 * overlap with the next one shows that. One whose own offset cannot be right says nothing, and the
 * one after it is asked. */
static int check_against_next(struct rw_scan *s, const struct rw_batch *b)
{
    enum { WITNESSES_MAX = 4 };
    struct rw_batch next = *b;
    uint64_t at = s->next;
    for (int i = 0; i < WITNESSES_MAX; i++) {
        at += rw_batch_size(&next);
        int rc = peek_offset(s, at, &next);
        if (rc)
            return rc == RW_E_CORRUPT ? RW_OK : rc;
        if (next.base_offset > s->offset + b->last_offset_delta && next.base_offset < s->below)
            return next.base_offset > rw_batch_last_offset(b) ? RW_OK
                                                              : judge_overlap(s, b, at, &next);
        if ((rc = check_room_for(s, b, at, &next)) != RW_OK)
            return rc;
    }
    return RW_OK;
}

/* `third`, at `at`, overlaps `next`, which follows b. RW_E_CORRUPT: no single flipped bit explains
 * that, but one in b and one in `next` do. */
static int judge_later_overlap(struct rw_scan *s, const struct rw_batch *b,
                               const struct rw_batch *next, uint64_t at,
                               const struct rw_batch *third)
{
    struct rw_batch fourth;
    if (would_fit(next, rw_batch_last_offset(b) + 1, third->base_offset) ||
        !would_fit(b, s->offset, rw_min(third->base_offset, rw_batch_last_offset(b))) ||
        !would_fit(next, s->offset + b->last_offset_delta + 1, third->base_offset))
        return RW_OK;
    const int rc = peek_header(s, at + rw_batch_size(third), &fourth);
    if (rc && rc != RW_E_CORRUPT)
        return rc;
    const int64_t below = rc ? s->below : rw_min(fourth.base_offset, s->below);
    return would_fit(third, rw_batch_last_offset(next) + 1, below)
               ? RW_OK
               : refute_if_intact(s, at - rw_batch_size(next), next);
}

/* The next batch may have a wrong offset too. Then the third overlaps it, or has the confirmed
 * offset that follows if there is no gap before b. */
static int check_against_third(struct rw_scan *s, const struct rw_batch *b)
{
    struct rw_batch next = *b, third = *b;
    uint64_t at = s->next;
    int64_t offsets = 0;
    int rc = RW_OK;
    for (int i = 0; i < 2 && !rc; i++) {
        next = third;
        offsets += (int64_t)next.last_offset_delta + 1;
        at += rw_batch_size(&next);
        rc = peek_header(s, at, &third);
    }
    if (rc || third.base_offset < s->offset)
        return rc == RW_E_CORRUPT ? RW_OK : rc;
    if (third.base_offset - s->offset == offsets &&
        would_fit(b, s->offset, s->offset + b->last_offset_delta + 1) &&
        (rc = confirm_offset(s, at, &third)) != RW_E_CORRUPT)
        return rc ? rc : RW_E_CORRUPT;
    return third.base_offset > rw_batch_last_offset(&next)
               ? RW_OK
               : judge_later_overlap(s, b, &next, at, &third);
}

static int check_gap(struct rw_scan *s, const struct rw_batch *b)
{
    const int rc = check_against_next(s, b);
    return rc ? rc : check_against_third(s, b);
}

int rw_scan_next(struct rw_scan *s)
{
    if (s->next >= s->limit)
        return 0;
    const uint8_t *p;
    /* Behind a batch as large as a chunk there is probably another one: nothing of it but the
     * header would be looked at. */
    size_t ahead = s->batch_bytes < s->chunk ? s->chunk : 0;
    int rc = need_ahead(s, s->next, RW_BATCH_HEADER_SIZE, ahead, &p);
    if (rc)
        return rc;
    struct rw_batch batch;
    rc = rw_batch_decode(p, RW_BATCH_HEADER_SIZE, &batch);
    if (rc == RW_E_UNSUPPORTED)
        rc = RW_E_CORRUPT;
    if (rc)
        return rc;
    if (rw_batch_size(&batch) > RW_SCAN_BATCH_MAX || batch.base_offset < 0)
        return RW_E_CORRUPT;
    if (s->next + rw_batch_size(&batch) > s->limit)
        return RW_E_SHORT;
    if (!in_order(s, &batch) && (rc = out_of_order(s, &batch)) != RW_OK)
        return rc;
    if (s->placed && batch.base_offset > s->offset && (rc = check_gap(s, &batch)) != RW_OK)
        return rc;
    s->batch = batch;
    s->at = s->next;
    s->batch_bytes = rw_batch_size(&batch);
    s->next += s->batch_bytes;
    s->offset = rw_batch_last_offset(&batch) + 1;
    s->placed = s->has_batch = true;
    return 1;
}

int rw_scan_body(struct rw_scan *s, const uint8_t **ret_p)
{
    return need(s, s->at, rw_batch_size(&s->batch), ret_p);
}

int rw_scan_check(struct rw_scan *s, const uint8_t **ret_p)
{
    return check_batch_crc(s, s->at, &s->batch, ret_p);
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

/* Could a batch start at p? Cheap tests first: this runs for every byte of a damaged stretch. */
static bool plausible(const struct rw_scan *s, const uint8_t *p)
{
    if (p[16] != RW_BATCH_MAGIC)
        return false;
    int64_t offset = (int64_t)rw_load_be64(p);
    return offset >= s->offset && offset < s->below;
}

/* The current batch is the last and ends too early, but would not with one bit flipped. */
static bool would_end_file(const struct rw_scan *s)
{
    return s->next == s->limit && s->offset < s->known_end &&
           would_fit(&s->batch, s->known_end - s->batch.last_offset_delta - 1, s->known_end);
}

/* RW_OK: an intact batch starts there, and is the next one. It needs no confirmation if its offset
 * is the expected one, and then a wrong one behind it does not count against it. */
static int try_at(struct rw_scan *s, uint64_t at, int64_t offset, bool is_expected, bool is_too_low)
{
    const uint8_t *p;
    s->next = at;
    const bool contiguous = s->contiguous;
    s->placed = true;
    s->contiguous = s->has_batch = false; /* the damage is a gap */
    if (is_expected)
        s->offset = offset;
    int rc = rw_scan_next(s);
    s->contiguous = contiguous;
    if (rc != 1)
        return rc ? rc : RW_E_SHORT;
    rc = rw_scan_check(s, &p);
    s->has_batch = false;
    if (!rc && !is_expected &&
        (contiguous || is_too_low || at == s->doubted_at || would_end_file(s)))
        rc = confirm_offset(s, at, &s->batch);
    if (rc)
        return rc;
    s->next = at;
    s->offset = s->batch.base_offset;
    s->placed = true;
    return RW_OK;
}

/* The headers of damaged batches mostly still tell where the next one starts, and at which offset:
 * by their last offsets or, should one of those be wrong, by their counts of records. */
struct trail {
    uint64_t at;
    int64_t by_delta, by_count;
    int64_t at_least; /* if each of their last offsets has a flipped bit */
    uint32_t length;  /* the field that has led to `at` */
};

static struct trail trail_from(uint64_t at, int64_t offset)
{
    return (struct trail){at, offset, offset, offset, 0};
}

enum { AT_LENGTH = 8, AT_LAST_OFFSET_DELTA = 23, AT_COUNT = 57 };

/* The magic byte alone is too little: one byte before a header, leader epoch 2 takes its place. */
static bool looks_like_header(const struct rw_scan *s, uint64_t at, const uint8_t *p)
{
    return p[16] == RW_BATCH_MAGIC &&
           (at + RW_BATCH_PREFIX_SIZE + rw_load_be32(p + AT_LENGTH) <= s->limit ||
            rw_load_be32(p + AT_COUNT) - 1 == rw_load_be32(p + AT_LAST_OFFSET_DELTA));
}

/* The fewest offsets that a batch can have had before one bit of its last offset delta flipped. */
static int64_t least_span(uint32_t delta, int64_t count)
{
    int64_t least = (int64_t)delta + 1;
    for (uint32_t bit = 1; bit != 0; bit <<= 1)
        if ((int64_t)(delta & ~bit) + 1 >= count)
            least = rw_min(least, (int64_t)(delta & ~bit) + 1);
    return least;
}

/* p: the header at `at`, which is the next of the trail. */
static void follow_trail(struct trail *t, uint64_t at, const uint8_t *p)
{
    t->length = rw_load_be32(p + AT_LENGTH);
    t->at = at + RW_BATCH_PREFIX_SIZE + t->length;
    if (rw_max(t->by_delta, t->by_count) >= INT64_MAX - UINT32_MAX - 1)
        return;
    const uint32_t delta = rw_load_be32(p + AT_LAST_OFFSET_DELTA);
    const int64_t count = rw_max(rw_load_be32(p + AT_COUNT), 1); /* an empty batch has one too */
    t->by_delta += (int64_t)delta + 1;
    t->by_count += count;
    t->at_least += least_span(delta, count);
}

static bool is_expected_by(const struct trail *t, int64_t offset)
{
    return offset == t->by_delta || offset == t->by_count;
}

/* The expected offset at an unexpected position suggests that a length was corrupt. It is only a
 * part of the corrupt batch if the header at the expected position has that offset too. */
static int correct_trail(struct rw_scan *s, struct trail *t, uint64_t at, int64_t offset)
{
    struct rw_batch next;
    const int rc = at < t->at ? peek_header(s, t->at, &next) : RW_E_CORRUPT;
    if (rc || !is_expected_by(t, next.base_offset))
        *t = trail_from(at, offset);
    return rc == RW_E_CORRUPT ? RW_OK : rc;
}

static bool is_one_bit(uint64_t bits)
{
    return bits && !(bits & (bits - 1));
}

/* The header after a corrupt length may have a corrupt offset. It continues the trail all the same
 * if one flipped bit explains its position, and there is no header where the length points. */
static int correct_length(struct rw_scan *s, struct trail *t, uint64_t at, const uint8_t *p)
{
    struct rw_batch b;
    const uint64_t flipped = t->length ^ (t->length + at - t->at);
    if (!is_one_bit(flipped) || rw_batch_decode(p, RW_BATCH_HEADER_SIZE, &b) ||
        b.records_count - 1 != b.last_offset_delta)
        return RW_OK;
    const int rc = peek_header(s, t->at, &b);
    if (rc == RW_E_CORRUPT || (!rc && b.records_count - 1 != b.last_offset_delta))
        t->at = at;
    return rc == RW_E_CORRUPT ? RW_OK : rc;
}

/* Where a trail gives two offsets, a flipped bit may turn the right one into the other. Then the
 * header at `at` has the expected offset only if what follows does not confirm the other one. */
static int has_expected_offset(struct rw_scan *s, const struct trail *t, uint64_t at,
                               int64_t offset, bool *ret_has)
{
    struct rw_batch b;
    /* Without gaps, the trail tells which of two overlapping batches is right. */
    const bool is_doubted = at == s->doubted_at && !(s->contiguous && at == t->at);
    *ret_has = is_expected_by(t, offset) && !is_doubted;
    if (!*ret_has || !is_one_bit((uint64_t)t->by_delta ^ (uint64_t)t->by_count))
        return RW_OK;
    int rc = peek_header(s, at, &b);
    b.base_offset = offset == t->by_delta ? t->by_count : t->by_delta;
    if (!rc)
        rc = b.base_offset > INT64_MAX - INT32_MAX - 1 ? RW_E_CORRUPT : confirm_offset(s, at, &b);
    *ret_has = rc != RW_OK;
    return rc == RW_E_CORRUPT ? RW_OK : rc;
}

/* Among gaps, the batch at `at` claims offsets of the corrupt ones before it. Its own offset is
 * suspect if one flipped bit would put it between them and the next batch. */
static int overlaps_trail(struct rw_scan *s, const struct trail *t, uint64_t at, bool *ret_overlaps)
{
    struct rw_batch b, next;
    *ret_overlaps = false;
    int rc = s->contiguous || at != t->at ? RW_E_CORRUPT : peek_header(s, at, &b);
    if (!rc && b.base_offset < t->at_least) {
        rc = peek_header(s, at + rw_batch_size(&b), &next);
        const int64_t below = rc ? s->below : rw_min(next.base_offset, s->below);
        *ret_overlaps = would_fit(&b, t->at_least, below);
    }
    return rc == RW_E_CORRUPT ? RW_OK : rc;
}

/* Looks at one position behind damage. 1: the scan stands before an intact batch there. */
static int look_at(struct rw_scan *s, uint64_t at, struct trail *t)
{
    const uint8_t *p;
    int rc = need(s, at, RW_BATCH_HEADER_SIZE, &p);
    if (rc || (rc = correct_length(s, t, at, p)) != RW_OK)
        return rc;
    const int64_t offset = (int64_t)rw_load_be64(p);
    bool is_expected, overlaps;
    if ((rc = has_expected_offset(s, t, at, offset, &is_expected)) != RW_OK ||
        (rc = overlaps_trail(s, t, at, &overlaps)) != RW_OK)
        return rc;
    is_expected &= !overlaps;
    const bool is_refuted =
        at == t->at && s->contiguous && t->by_delta == t->by_count && !is_expected;
    const bool is_candidate = plausible(s, p) && !is_refuted;
    /* Among gaps any offset may be true, but one that leaves too few to the damage is suspect. */
    const bool is_too_low = offset == s->offset || overlaps;
    if (is_candidate && is_expected && (rc = correct_trail(s, t, at, offset)) != RW_OK)
        return rc;
    if (at == t->at && (is_expected || looks_like_header(s, at, p))) /* else a length was wrong */
        follow_trail(t, at, p);
    rc = is_candidate ? try_at(s, at, offset, is_expected, is_too_low) : RW_E_CORRUPT;
    return rc == RW_OK ? 1 : rc == RW_E_CORRUPT || rc == RW_E_SHORT ? 0 : rc;
}

int rw_scan_resync(struct rw_scan *s)
{
    const struct rw_scan before = *s;
    const uint8_t *p;
    struct trail t = trail_from(s->next, s->offset);
    int rc = s->has_batch ? check_batch_crc(s, s->at, &s->batch, &p) : RW_OK;
    if (rw_read_has_failed(rc))
        return rc;
    if (rc) /* then its length led astray, perhaps */
        t = trail_from(s->at, s->batch.base_offset);
    const int64_t lowest = t.by_delta;
    uint64_t at = t.at;
    rc = need(s, at, RW_BATCH_HEADER_SIZE, &p);
    if (rc == RW_OK)
        follow_trail(&t, at, p);
    while (rc == 0 && ++at + RW_BATCH_HEADER_SIZE <= s->limit) {
        s->offset = lowest;
        rc = look_at(s, at, &t);
    }
    if (rc == 1)
        return 1;
    s->next = before.next;
    s->offset = before.offset;
    s->placed = before.placed;
    s->has_batch = false;
    return rw_read_has_failed(rc) ? rc : 0;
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
