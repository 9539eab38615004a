/*
 * Reading: from an offset to a range of a file. The index leads near the place, a few headers lead
 * to it; where the range ends comes from the index as well, so that a large read does not walk over
 * everything it returns. No record is looked at; read_check.c sees to the CRCs.
 *
 * The index is a hint and is never believed: what it points at must be a batch that lies before the
 * wanted offset, or the segment is scanned from its start. Damage between the hint and the offset
 * is stepped over when an intact batch with the offset lies behind it.
 */
#include "log/read/read.h"

#include "log/read/tail.h"
#include "log/read/unsent.h"

#define LOOK  4352 /* bytes per look: one index interval and a header */
#define SHORT (64u << 10)

enum { CHECKED_AT_ONCE = 256 << 10 }; /* costs about as much as the way to a job */
enum { SKIPPED_BATCHES_MAX = 1000 };  /* bounds the time of one read */

int rw_log_hint(struct rw_log *log, const struct rw_index *x, struct rw_index_field field,
                int64_t value, uint8_t *ret_entry)
{
    rw_log_lock(log);
    bool found = rw_index_tail_find(x, field, value, ret_entry);
    struct rw_index_view view = rw_index_view(x);
    rw_log_unlock(log);
    const int rc = found ? 1 : rw_index_view_find(&view, field, value, ret_entry);
    /* An index that cannot be opened for these reasons needs no repair. */
    return rc == RW_E_LIMIT || rc == RW_E_NOMEM || rc == RW_E_NOT_FOUND ? 0 : rc;
}

static int hint(struct rw_log *log, struct rw_segment *s, struct rw_index_field field,
                int64_t value, struct rw_offset_entry *ret_entry)
{
    uint8_t bytes[RW_OFFSET_ENTRY_SIZE];
    int rc = rw_log_hint(log, &s->offsets, field, value, bytes);
    if (rc == 1)
        *ret_entry = rw_offset_entry_decode(bytes);
    return rc;
}

void rw_log_scan(struct rw_log *log, struct rw_segment *s, uint64_t at, uint64_t size,
                 int64_t below, void *room, size_t chunk, struct rw_scan *ret_scan)
{
    rw_scan_init(ret_scan, s->file, at, size, room, chunk);
    rw_entry_cursor_init(&ret_scan->entries, log, s);
    rw_scan_expect(ret_scan, s->base, below, atomic_load(&log->state.contiguous));
}

static int scan_next_whole(struct rw_scan *scan)
{
    int rc = rw_scan_next(scan);
    return rc == RW_E_SHORT ? RW_E_CORRUPT : rc;
}

/* The next intact batch. */
static int resync(struct rw_scan *scan)
{
    int rc = rw_scan_resync(scan);
    return rc == 1 ? rw_scan_next(scan) : rc;
}

/* The next batch, over damage. RW_E_CORRUPT when `offset` may have been in what is destroyed. */
static int step_over(struct rw_scan *scan, int64_t offset)
{
    int rc = scan_next_whole(scan);
    if (rc != RW_E_CORRUPT)
        return rc;
    rc = resync(scan);
    return rc == 0 || (rc == 1 && scan->batch.base_offset > offset) ? RW_E_CORRUPT : rc;
}

/* From where an index entry points to its batch: there, or a few further (a follower's index).
 * Without it the entry is worth nothing. */
static int step_hinted(struct rw_scan *scan, int64_t last_offset)
{
    int rc;
    while ((rc = scan_next_whole(scan)) == 1 && rw_batch_last_offset(&scan->batch) < last_offset)
        ;
    return rc == 1 && rw_batch_last_offset(&scan->batch) == last_offset ? 1
           : rc < 0                                                     ? rc
                                                                        : RW_E_CORRUPT;
}

/* Walks to the first batch that ends at or after offset, from where an index entry points (`hint`),
 * or from the start (NULL). */
static int walk(struct rw_scan *scan, const struct rw_segment *s, int64_t offset,
                const struct rw_offset_entry *hint)
{
    int rc = hint ? step_hinted(scan, s->base + hint->relative) : step_over(scan, offset);
    while (rc == 1 && rw_batch_last_offset(&scan->batch) < offset)
        rc = step_over(scan, offset);
    /* Without gaps it must be in there: the last offset of the batch before was damaged. */
    const int64_t due = offset > s->base ? offset : s->base; /* a gap may lie before the segment */
    return rc == 1 && scan->contiguous && scan->batch.base_offset > due ? RW_E_CORRUPT : rc;
}

/* One such walk: from where the hint points, or from the start. */
static int walk_from(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                     int64_t offset, const struct rw_offset_entry *hint,
                     struct rw_locate *ret_locate)
{
    uint8_t room[LOOK];
    struct rw_scan scan;
    rw_log_scan(log, s, hint ? (uint64_t)hint->position : 0, size, below, room, sizeof(room),
                &scan);
    int rc = walk(&scan, s, offset, hint);
    ret_locate->at = rc == 1 ? scan.at : size;
    ret_locate->batch = scan.batch;
    rw_scan_deinit(&scan);
    return rc < 0 ? rc : RW_OK;
}

/* An entry, or what came of looking for one, that did not help: is it to blame, and not the
 * batches? */
static bool is_wrong(struct rw_log *log, const struct rw_segment *s, int hinted,
                     struct rw_offset_entry e)
{
    rw_log_lock(log);
    const uint64_t size = s->size; /* of now: the entry may be newer than what the reader knows */
    rw_log_unlock(log);
    return hinted < 0 ||
           (hinted && (e.position <= 0 || !rw_offset_entry_is_true(e, s->base, s->file, size)));
}

int rw_log_locate(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                  int64_t offset, struct rw_locate *ret_locate)
{
    struct rw_offset_entry e = {0};
    int hinted = offset > s->base ? hint(log, s, RW_OFFSET_FIELD, offset - s->base, &e) : 0;
    if (hinted == 1 && e.position > 0 && (uint64_t)e.position < size) {
        int rc = walk_from(log, s, size, below, offset, &e, ret_locate);
        if (rc != RW_E_CORRUPT)
            return rc;
    }
    if (is_wrong(log, s, hinted, e))
        rw_log_repair_indexes(log, s);
    return walk_from(log, s, size, below, offset, NULL, ret_locate);
}

struct range_end {
    uint64_t at;
    bool more;           /* the limit ended it, not `below` or the segment */
    int64_t next_offset; /* with `more` */
};

/* Whole batches from `at` on, up to limit, that end below `below`. */
static int stretch(struct rw_log *log, struct rw_segment *s, const struct rw_locate *first,
                   uint64_t at, uint64_t limit, uint64_t size, int64_t below,
                   struct range_end *ret_end)
{
    uint8_t room[LOOK];
    struct rw_scan scan;
    rw_log_scan(log, s, at, size, INT64_MAX, room, sizeof(room), &scan);
    scan.batch_bytes = rw_batch_size(&first->batch); /* the others are probably like it */
    int rc;
    while ((rc = rw_scan_next(&scan)) == 1 && scan.next <= limit &&
           rw_batch_last_offset(&scan.batch) < below)
        at = scan.next;
    *ret_end = (struct range_end){.at = at};
    if (rc == 1 && rw_batch_last_offset(&scan.batch) < below)
        *ret_end = (struct range_end){at, true, scan.batch.base_offset};
    rw_scan_deinit(&scan);
    /* What is damaged further on is found when it is asked for. */
    return rc == 1 || rc == RW_E_CORRUPT || rc == RW_E_SHORT ? RW_OK : rc;
}

/* How far the range may go behind its first batch: whole batches up to limit that end below
 * `below`. */
static int extend(struct rw_log *log, struct rw_segment *s, const struct rw_locate *first,
                  uint64_t limit, uint64_t size, int64_t below, bool bounded,
                  struct range_end *ret_end)
{
    const uint64_t from = first->at + rw_batch_size(&first->batch);
    if (limit >= size && !bounded) {
        *ret_end = (struct range_end){.at = size};
        return RW_OK;
    }
    struct rw_offset_entry e;
    uint64_t at = from, by_below = UINT64_MAX;
    if (bounded) {
        by_below = from;
        if (hint(log, s, RW_OFFSET_FIELD, below - 1 - s->base, &e) == 1 &&
            (uint64_t)e.position > from)
            by_below = (uint64_t)e.position;
    }
    if (limit < size) {
        if (hint(log, s, RW_POSITION_FIELD, (int64_t)limit, &e) == 1 && (uint64_t)e.position > at)
            at = (uint64_t)e.position;
    } else {
        at = by_below;
    }
    if (by_below < at)
        at = by_below;
    int rc = stretch(log, s, first, at, limit, size, below, ret_end);
    /* Where an entry points lies a batch below `below`, or it is wrong. */
    if (!rc && at > from && ret_end->at == at && !ret_end->more)
        rc = stretch(log, s, first, from, limit, size, below, ret_end);
    return rc;
}

static int range_of(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t next,
                    int64_t offset, int64_t below, bool bounded, size_t max_bytes, bool min_one,
                    bool checks, struct rw_log_range *ret_range)
{
    struct rw_locate found;
    int rc = checks ? rw_log_adopt(log, s, true) : RW_OK;
    if (!rc)
        rc = rw_log_locate(log, s, size, next, offset, &found);
    if (rc || found.at == size)
        return rc;
    size_t first = rw_batch_size(&found.batch);
    if (bounded && rw_batch_last_offset(&found.batch) >= below)
        return RW_OK;
    const uint64_t limit = max_bytes > size - found.at ? size : found.at + max_bytes;
    const int64_t stop = bounded ? below : next;
    struct range_end end;
    if (first > max_bytes) {
        end.at = min_one ? found.at + first : found.at + max_bytes;
        end.next_offset = min_one ? rw_batch_last_offset(&found.batch) + 1 : offset;
        end.more = !min_one || end.next_offset < stop;
    } else {
        rc = extend(log, s, &found, limit, size, below, bounded, &end);
        if (rc)
            return rc;
    }
    /* Another program, or a check of the file system, may have cut the file: what is left of it is
     * given. */
    uint64_t there;
    rc = s->file->ops->size(s->file, &there);
    if (!rc && there < found.at + first)
        rc = RW_E_CORRUPT;
    if (!rc && there < end.at)
        rc = stretch(log, s, &found, found.at + first, there, there, below, &end);
    if (rc)
        return rc;
    ret_range->at = found.at;
    ret_range->n = (size_t)(end.at - found.at);
    ret_range->first_offset = found.batch.base_offset;
    ret_range->empty_below = found.batch.records_count ? 0 : rw_batch_last_offset(&found.batch) + 1;
    ret_range->more = end.more;
    ret_range->next_offset = end.more ? end.next_offset : stop;
    if (ret_range->n < first)
        return RW_OK;
    /* Without gaps, a reader can tell a corrupt offset itself. Raft depends on every epoch. */
    if (log->kind == RW_LOG_METADATA || (!checks && !log->state.contiguous))
        rc = rw_log_check_headers(log, s, size, next, ret_range);
    return rc || !checks ? rc : rw_log_check_range(log, s, size, next, ret_range);
}

static int read_range(struct rw_log *log, int64_t offset, int64_t below, size_t max_bytes,
                      bool min_one, bool checks, struct rw_log_range *ret_range)
{
    struct rw_log_range range = {.first_offset = -1};
    if (offset < atomic_load(&log->state.start) || offset > atomic_load(&log->state.end))
        return RW_E_RANGE;
    if (rw_tail_read(log, offset, below, max_bytes, min_one, ret_range))
        return RW_OK;
    int rc = RW_OK;
    struct rw_segment *s = NULL;
    while (!rc && !range.n && offset < below) {
        uint64_t size;
        int64_t next;
        bool last;
        /* After the first round: that segment ended in a gap, the next one has what follows. */
        struct rw_segment *held = rw_log_hold(log, offset, s, &size, &next, &last);
        rw_segment_unref(s);
        s = held;
        if (!s)
            break;
        bool bounded = below < next;
        if (size)
            rc = range_of(log, s, size, next, offset, below, bounded, max_bytes, min_one, checks,
                          &range);
        if (last && range.n)
            rw_tail_note_miss(log, size - range.at);
        if (!rc && !range.n && last && offset < atomic_load(&log->state.corrupt_end))
            rc = RW_E_CORRUPT;
        if (bounded || last)
            break;
        range.more |= range.n > 0 && below > next;
        if (!rc && !range.n && rw_log_lacks(log, s, (struct rw_range){offset, next}))
            rc = RW_E_CORRUPT;
    }
    if (!rc && range.n)
        rc = rw_cached_file_pin(s->file, &range.file);
    if (rc || !range.n)
        rw_segment_unref(s);
    else
        range.hold = s;
    if (!rc)
        *ret_range = range;
    return rc;
}

int rw_log_read(struct rw_log *log, int64_t offset, int64_t below, size_t max_bytes, bool min_one,
                struct rw_log_range *ret_range)
{
    return read_range(log, offset, below, max_bytes, min_one, rw_log_is_served(log), ret_range);
}

int rw_log_read_unchecked(struct rw_log *log, int64_t offset, int64_t below, size_t max_bytes,
                          bool min_one, struct rw_log_range *ret_range)
{
    return read_range(log, offset, below, max_bytes, min_one, false, ret_range);
}

int rw_log_read_records(struct rw_log *log, int64_t offset, int64_t below, size_t max_bytes,
                        bool min_one, struct rw_log_range *ret_range)
{
    int rc = rw_log_read(log, offset, below, max_bytes, min_one, ret_range);
    for (int i = 0; !rc && ret_range->empty_below && i < SKIPPED_BATCHES_MAX; i++) {
        struct rw_log_range next;
        /* An error there is reported to the read that asks for that offset. */
        if (rw_log_read(log, ret_range->empty_below, below, max_bytes, min_one, &next) || !next.n)
            break;
        rw_log_range_release(ret_range);
        *ret_range = next;
    }
    return rc;
}

/* Where reading at offset begins to look into the segment's file. False: the index that says so may
 * have to be fetched from the disk, or there is none to speak of. */
static bool warm_hint(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t offset,
                      uint64_t *ret_at)
{
    uint8_t bytes[RW_OFFSET_ENTRY_SIZE];
    rw_log_lock(log);
    bool empty = rw_index_count(&s->offsets) == 0;
    int found = rw_index_tail_find(&s->offsets, RW_OFFSET_FIELD, offset - s->base, bytes);
    struct rw_index_view view = rw_index_view(&s->offsets);
    rw_log_unlock(log);
    if (empty && size > SHORT)
        return false;
    if (!found && view.file && view.n) {
        if (!view.file->ops->is_cached(view.file, 0, (uint64_t)view.n * view.entry_size))
            return false;
        found = rw_index_view_find(&view, RW_OFFSET_FIELD, offset - s->base, bytes);
    }
    *ret_at = found == 1 ? (uint64_t)rw_offset_entry_decode(bytes).position : 0;
    /* An index that can not be read, or has zeros, is made again, and that takes long. */
    return found >= 0 && !(found && !*ret_at) && *ret_at < size;
}

/* The entries lie about as far into their file as the batches do into the segment. */
static bool are_entries_warm(struct rw_log *log, struct rw_segment *s, uint64_t size, uint64_t from,
                             uint64_t to)
{
    rw_log_lock(log);
    struct rw_file *file = s->batches.file;
    const bool is_adopted = s->batches.is_complete || !rw_log_is_served(log);
    const uint64_t bytes = (uint64_t)s->batches.n * RW_ENTRY_BYTES - s->batches.waiting.n;
    rw_log_unlock(log);
    const uint64_t first = bytes * from / (size + 1), below = bytes * to / (size + 1);
    return is_adopted &&
           (!file || first == below || file->ops->is_cached(file, first, below - first));
}

bool rw_log_is_warm(struct rw_log *log, int64_t offset, size_t max_bytes)
{
    uint64_t size, at = 0, n = (uint64_t)max_bytes + LOOK;
    int64_t next;
    bool last;
    if (rw_tail_has(log, offset))
        return true;
    struct rw_segment *s = rw_log_hold(log, offset, NULL, &size, &next, &last);
    if (!s)
        return false;
    const bool is_located = warm_hint(log, s, size, offset, &at);
    const uint64_t end = is_located && n < size - at ? at + n : size;
    bool warm = is_located && s->file->ops->is_cached(s->file, at, end - at);
    if (warm)
        warm = rw_log_unchecked_bytes(log, s, at, end) <= CHECKED_AT_ONCE &&
               are_entries_warm(log, s, size, at, end);
    else
        rw_log_forget_checked(log, s, is_located ? at : 0, end);
    rw_segment_unref(s);
    return warm;
}

/* Finds offset in bytes of a segment: from its start, or (hint) from where the index pointed. False
 * when anything is odd: the long way decides. */
static bool find_in(const uint8_t *p, size_t n, const struct rw_segment *s,
                    const struct rw_offset_entry *hint, int64_t offset, size_t *ret_at)
{
    struct rw_batch b;
    int64_t min = s->base;
    for (size_t at = 0; at < n; at += rw_batch_size(&b)) {
        if (rw_batch_decode(p + at, n - at, &b) || b.base_offset < min || b.base_offset > offset)
            return false;
        if (at == 0 && hint ? rw_batch_last_offset(&b) != s->base + hint->relative
                            : b.base_offset != min)
            return false;
        if (rw_batch_last_offset(&b) >= offset) {
            *ret_at = at;
            return rw_batch_size(&b) <= n - at;
        }
        min = rw_batch_last_offset(&b) + 1;
    }
    return false;
}

int rw_log_peek(struct rw_log *log, int64_t offset, uint8_t *room, size_t room_n, size_t *ret_at,
                size_t *ret_n)
{
    *ret_at = *ret_n = 0;
    if (offset < atomic_load(&log->state.start) || offset > atomic_load(&log->state.end))
        return RW_E_RANGE;
    uint64_t size;
    int64_t next;
    bool last;
    /* Among gaps, only the batch index can confirm an offset. */
    struct rw_segment *s =
        log->state.contiguous ? rw_log_hold(log, offset, NULL, &size, &next, &last) : NULL;
    if (!s)
        return RW_OK;
    struct rw_offset_entry e;
    bool hinted = offset > s->base && hint(log, s, RW_OFFSET_FIELD, offset - s->base, &e) == 1 &&
                  e.position > 0;
    uint64_t from = hinted ? (uint64_t)e.position : 0;
    int rc = RW_OK;
    if (from < size && offset < next) {
        size_t n = 0, at = 0;
        rc = rw_file_read_at(s->file, from, room, room_n < size - from ? room_n : size - from, &n);
        if (rc == RW_OK && find_in(room, n, s, hinted ? &e : NULL, offset, &at)) {
            *ret_at = at;
            *ret_n = n;
        }
    }
    rw_segment_unref(s);
    return rc;
}

/* Within one segment: the base of the first intact batch that starts after offset; -1: none. */
static int intact_after(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                        int64_t offset, int64_t *ret_offset)
{
    struct rw_scan scan;
    rw_log_scan(log, s, 0, size, below, NULL, 256u << 10, &scan);
    int64_t found = -1;
    int rc = 1;
    while (rc == 1 && found < 0) {
        const uint8_t *body;
        rc = scan_next_whole(&scan);
        if (rc == RW_E_CORRUPT)
            rc = resync(&scan);
        if (rc != 1)
            break;
        if (scan.batch.base_offset <= offset)
            continue;
        int bad = rw_scan_check(&scan, &body);
        if (bad == RW_OK)
            found = scan.batch.base_offset;
        else if (bad != RW_E_CORRUPT)
            rc = bad;
    }
    rw_scan_deinit(&scan);
    *ret_offset = found;
    return rc < 0 ? rc : RW_OK;
}

int rw_log_skip_damage(struct rw_log *log, int64_t offset, int64_t *ret_offset)
{
    uint64_t size;
    int64_t next, found = -1;
    bool last;
    struct rw_segment *s = rw_log_hold(log, offset, NULL, &size, &next, &last);
    if (!s)
        return RW_E_RANGE;
    int rc = intact_after(log, s, size, next, offset, &found);
    rw_segment_unref(s);
    if (!rc)
        *ret_offset = found >= 0 ? found : next;
    return rc;
}

int rw_log_range_read(const struct rw_log_range *range, void *p, size_t n, size_t *ret_n)
{
    if (!range->bytes || n > range->n)
        return rw_file_read_at(range->file, range->at, p, n, ret_n);
    memcpy(p, range->bytes, n);
    *ret_n = n;
    return RW_OK;
}

void rw_log_range_release(struct rw_log_range *range)
{
    struct rw_segment *s = range->hold;
    rw_tail_unref(range->tail);
    if (s) {
        rw_cached_file_unpin(s->file);
        rw_segment_unref(s);
    } else if (range->n) {
        rw_file_close(range->file); /* no segment's: a cold block, opened for this range */
    }
    *range = (struct rw_log_range){.first_offset = -1};
}

void rw_log_range_note_unsent(const struct rw_log_range *range)
{
    struct rw_segment *s = range->hold;
    if (s)
        atomic_store(&s->unsent, true);
}

bool rw_log_range_was_unsent(const struct rw_log_range *range)
{
    struct rw_segment *s = range->hold;
    return s && atomic_load_explicit(&s->unsent, memory_order_relaxed) &&
           atomic_exchange(&s->unsent, false);
}
