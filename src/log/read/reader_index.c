/* See reader_index.h. */
#include "log/read/reader_index.h"

#include "base/mem.h"

/* The capacity doubles at each power of two. Without memory the index only becomes sparser. */
static void add_entry(struct rw_index *x, const uint8_t *entry)
{
    const size_t n = x->tail_n;
    if ((n & (n - 1)) == 0) {
        uint8_t *tail = rw_realloc_array(x->tail, n ? 2 * n : 1, x->entry_size);
        if (!tail)
            return;
        x->tail = tail;
    }
    memcpy(x->tail + n * x->entry_size, entry, x->entry_size);
    x->tail_n++;
}

void rw_reader_index_add(struct rw_log *log, struct rw_segment *s, const struct rw_scan *scan,
                         int64_t max_timestamp, int64_t max_timestamp_offset)
{
    uint8_t entry[RW_TIME_ENTRY_SIZE];
    const int64_t relative = rw_batch_last_offset(&scan->batch) - s->base;
    if (scan->at <= s->indexed_at + (uint64_t)log->config.index_interval_bytes ||
        scan->at > INT32_MAX || relative > INT32_MAX)
        return;
    s->indexed_at = scan->at;
    rw_log_lock(log);
    rw_offset_entry_encode((struct rw_offset_entry){(int32_t)relative, (int32_t)scan->at}, entry);
    add_entry(&s->offsets, entry);
    if (max_timestamp > s->noted_timestamp) {
        rw_time_entry_encode(
            (struct rw_time_entry){max_timestamp, (int32_t)(max_timestamp_offset - s->base)},
            entry);
        add_entry(&s->times, entry);
        s->noted_timestamp = max_timestamp;
    }
    rw_log_unlock(log);
}

void rw_reader_index_clear(struct rw_log *log, struct rw_segment *s)
{
    rw_log_lock(log);
    s->offsets.file_n = s->offsets.tail_n = s->times.file_n = s->times.tail_n = 0;
    s->indexed_at = 0;
    s->noted_timestamp = -1;
    rw_log_unlock(log);
}

/* Other threads may be reading the old index files, so the whole segment is replaced. */
void rw_reader_index_release(struct rw_log *log, int64_t next_base)
{
    struct rw_segment *old = rw_log_active(log), *fresh = NULL;
    if (old->offsets.tail_n == 0 || rw_segment_open(log, old->base, &log->config, true, &fresh))
        return;
    if (rw_cached_file_id(fresh->file) != rw_cached_file_id(old->file) ||
        fresh->size != old->size || !rw_segment_load_indexes(fresh, true, next_base)) {
        rw_segment_unref(fresh);
        return;
    }
    rw_segment_ref(old); /* its files are closed without the mutex */
    rw_log_lock(log);
    rw_log_replace_segments(log, log->state.segments_n - 1, 1, fresh);
    rw_log_unlock(log);
    rw_segment_unref(old);
}
