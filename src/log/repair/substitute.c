/* See substitute.h. */
#include "log/repair/substitute.h"

#include "base/order.h"
#include "log/recovery/recovery.h"
#include "log/format/checkpoint.h"

/* Shortens the range to the leader epoch in which it begins. */
static int32_t first_epoch(struct rw_log *log, struct rw_range *offsets)
{
    rw_log_lock(log);
    const int32_t epoch = rw_epochs_at(&log->state.epochs, offsets->from);
    for (size_t i = 0; i < log->state.epochs.n; i++)
        if (log->state.epochs.at[i].start > offsets->from)
            offsets->below = rw_min(offsets->below, log->state.epochs.at[i].start);
    rw_log_unlock(log);
    return epoch;
}

/* The marker of `aborted`; when that is NULL, an empty batch. */
static int add_batch(struct rw_log *log, struct rw_range *offsets,
                     const struct rw_aborted_txn *aborted, struct rw_buf *out)
{
    struct rw_builder b;
    struct rw_slice batch;
    int rc = RW_OK;
    rw_builder_init(&b);
    rw_builder_reset(&b, offsets->from);
    b.leader_epoch = first_epoch(log, offsets);
    if (aborted) {
        const struct rw_producer *p =
            rw_producers_find(&log->write.producers, aborted->producer_id);
        rc = rw_control_build(&b, RW_CONTROL_ABORT, -1, aborted->producer_id,
                              (int16_t)(p ? p->epoch : 0), 0);
    }
    b.last_offset = offsets->below - 1;
    if (!rc)
        rc = rw_builder_finish(&b, &batch);
    if (!rc)
        rw_buf_add(out, batch.p, batch.n);
    rw_builder_deinit(&b);
    return out->failed ? RW_E_NOMEM : rc;
}

int rw_substitute_empty(struct rw_log *log, struct rw_range offsets, struct rw_buf *out)
{
    int rc = RW_OK;
    while (!rc && offsets.from < offsets.below) {
        struct rw_range one = {offsets.from,
                               offsets.from + rw_min(offsets.below - offsets.from, INT32_MAX)};
        rc = add_batch(log, &one, NULL, out);
        offsets.from = one.below;
    }
    return rc;
}

int rw_substitute_lost(struct rw_log *log, const struct rw_segment *s, struct rw_range offsets,
                       struct rw_buf *out)
{
    int rc = RW_OK;
    for (size_t i = rw_txn_index_find(&s->aborted, offsets.from);
         !rc && i < s->aborted.n && s->aborted.at[i].last_offset < offsets.below; i++) {
        struct rw_range marker = {s->aborted.at[i].last_offset, s->aborted.at[i].last_offset + 1};
        rc = rw_substitute_empty(log, (struct rw_range){offsets.from, marker.from}, out);
        if (!rc)
            rc = add_batch(log, &marker, &s->aborted.at[i], out);
        offsets.from = marker.below;
    }
    return rc ? rc : rw_substitute_empty(log, offsets, out);
}

int rw_save_removed(struct rw_log *log, const struct rw_segment *s, uint64_t from, uint64_t to)
{
    struct rw_file *f = NULL;
    uint64_t size = 0;
    int rc = rw_segment_open_file(log->env, log->dir, s->base, RW_SUFFIX_LOG RW_SUFFIX_REMOVED,
                                  RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    if (rc)
        return rc;
    rc = f->ops->size(f, &size);
    if (!rc)
        rc = rw_copy_bytes(s->file, from, to, f, &size);
    if (rc == RW_E_SHORT) /* the file has lost the rest */
        rc = RW_OK;
    if (!rc)
        rc = f->ops->sync_data(f);
    rw_file_close(f);
    return rc;
}
