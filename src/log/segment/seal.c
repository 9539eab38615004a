/* Writes a segment's index tails, and finishes its files when it stops growing. */
#include "log/segment/files.h"

#include "log/segment/zeros_ahead.h"

bool rw_log_is_indexed(const struct rw_segment *s)
{
    return s->offsets.file && s->times.file && !s->offsets.tail_n && !s->times.tail_n &&
           s->noted_timestamp >= s->max_timestamp;
}

/* An index file without its end (the disk was full) would be taken for whole at the next open:
 * without its name it is built anew then. This process goes on with what it has. */
int rw_log_disown_indexes(struct rw_log *log, const struct rw_segment *s)
{
    rw_cached_file_disown(s->times.file);
    int rc = rw_segment_remove_file(log->env, log->dir, s->base, RW_SUFFIX_TIMEINDEX);
    if (rc == RW_E_INVAL) /* a directory has the name: nobody takes that for an index */
        rc = RW_OK;
    rw_diag(log->env->diag, RW_WARN, "log", "an index could not be written to its end",
            rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base), rw_kv_code("removed", rc));
    rw_log_lock(log);
    rw_log_note_name_change(log);
    rw_log_unlock(log);
    return rc;
}

void rw_log_spill(struct rw_log *log, struct rw_segment *s, bool all)
{
    if (s->offsets.tail_n == RW_INDEX_TAIL || all) {
        uint32_t n = rw_index_spill(&s->offsets);
        rw_log_lock(log);
        rw_index_spilled(&s->offsets, n);
        rw_log_unlock(log);
    }
    if (s->times.tail_n == RW_INDEX_TAIL || all) {
        uint32_t n = rw_index_spill(&s->times);
        if (!n && s->times.tail_n)
            s->noted_timestamp = -1; /* those entries are lost, the closing one has to come again */
        rw_log_lock(log);
        rw_index_spilled(&s->times, n);
        rw_log_unlock(log);
    }
}

int rw_log_close_indexes(struct rw_log *log, struct rw_segment *s)
{
    rw_log_spill(log, s, false);
    rw_log_lock(log);
    rw_segment_note_end(s);
    rw_log_unlock(log);
    rw_log_spill(log, s, true);
    return rw_log_is_indexed(s) ? RW_OK : rw_log_disown_indexes(log, s);
}

int rw_log_seal(struct rw_log *log, struct rw_segment *s)
{
    int rc = rw_log_close_indexes(log, s);
    if (rc)
        return rw_log_fail(log, rc, "removing an index that is not whole", s->base);
    rc = rw_batch_index_release(log, s);
    if (rc)
        return rw_log_fail(log, rc, "writing a batch index", s->base);
    rc = rw_zeros_ahead_cut(s);
    return rc ? rw_log_fail(log, rc, "cutting off zeros", s->base) : RW_OK;
}
