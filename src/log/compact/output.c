/* The new segment of a group: written under temporary names, then committed (swap.c). */
#include "log/compact/pass.h"

/* One large sync at the end would hold up the syncs of producers on the same disk. */
#define SYNC_BYTES       (4u << 20)
#define SHORTAGE_WAIT_US (100 * 1000)
#define SHORTAGE_TRIES   100

int rw_pass_open_output(struct rw_compaction *c)
{
    return rw_segment_create_cleaned(c->log, c->sources[c->group.first].segment->base, &c->config,
                                     &c->group.output);
}

static int write_buffer(struct rw_compaction *c, bool is_last)
{
    struct rw_segment *s = c->group.output;
    int rc = rw_file_write_at(s->file, s->file_end, c->unwritten.p, c->unwritten.n);
    rw_buf_clear(&c->unwritten);
    s->file_end = s->reserved = s->size;
    if (rc || (!is_last && s->size - s->synced < SYNC_BYTES))
        return rc;
    s->synced = s->size;
    return s->file->ops->sync_data(s->file);
}

/* An entry lives exactly as long as its marker. Without the marker it would make consumers drop
 * the producer's later transactions. */
static int index_marker(struct rw_compaction *c, int64_t offset)
{
    const struct rw_txn_index *aborted = &c->filter.aborted;
    const size_t i = rw_txn_index_find(aborted, offset);
    c->group.output->aborted_unsaved = true;
    if (i == aborted->n || aborted->at[i].last_offset != offset)
        return RW_OK;
    return rw_txn_index_add(&c->group.output->aborted, &aborted->at[i]);
}

int rw_pass_write_batch(struct rw_compaction *c, struct rw_slice batch)
{
    struct rw_segment *s = c->group.output;
    struct rw_batch b;
    if (!batch.n)
        return RW_OK;
    int rc = s->size + batch.n > INT32_MAX ? RW_E_TOO_BIG : rw_batch_decode(batch.p, batch.n, &b);
    if (!rc && rw_batch_is_control(&b))
        rc = index_marker(c, b.base_offset);
    if (rc)
        return rc;
    rw_buf_add(&c->unwritten, batch.p, batch.n);
    if (c->unwritten.failed)
        return RW_E_NOMEM;
    const struct rw_entry entry = rw_entry_of(&b, s->size);
    if ((rc = rw_batch_index_put(c->log, s, s->batches.n, &entry)) != RW_OK)
        return rc;
    rw_segment_note(s, &b, s->size, c->config.index_interval_bytes);
    rw_log_spill(c->log, s, false);
    s->size += batch.n;
    c->stats.bytes_written += batch.n;
    return c->unwritten.n < c->args.io_bytes ? RW_OK : write_buffer(c, false);
}

static bool is_shortage(int code)
{
    return code == RW_E_FULL || code == RW_E_LIMIT || code == RW_E_NOMEM;
}

/* Readers come to the sources until the output is installed, so these are opened while they still
 * have their names. */
static int commit_swap(struct rw_compaction *c)
{
    size_t pinned = c->group.first;
    int rc = RW_OK;
    while (pinned <= c->current &&
           !(rc = rw_cached_file_pin(c->sources[pinned].segment->file, NULL)))
        pinned++;
    if (!rc)
        rc = rw_swap_commit(c->log, c->group.output->base);
    for (size_t i = c->group.first; i < pinned; i++) {
        if (!rc)
            rw_segment_disown(c->log, c->sources[i].segment);
        rw_cached_file_unpin(c->sources[i].segment->file);
    }
    return rc;
}

/* There is no way back from here, so a shortage is waited for. Any other failure takes the log
 * offline, and the next open completes the swap. */
static int complete_swap(struct rw_log *log, int64_t base, int64_t end)
{
    int rc = rw_swap_complete(log, base, end);
    for (int i = 0; i < SHORTAGE_TRIES && is_shortage(rc); i++) {
        rw_log_lock(log);
        (void)log->env->sync->wait(log->env->sync, log->flushed, log->mutex, SHORTAGE_WAIT_US);
        rw_log_unlock(log);
        rc = rw_swap_complete(log, base, end);
    }
    return rc ? rw_log_fail(log, rc, "replacing compacted segments", base) : RW_OK;
}

/* The transaction index comes first: an open looks for lost aborts only where it has to rebuild
 * the other two. */
static void place_indexes(struct rw_log *log, struct rw_segment *s)
{
    rw_segment_note_end(s);
    rw_log_spill(log, s, true);
    int rc = s->aborted_unsaved ? rw_log_save_aborted_of(log, s) : RW_OK;
    if (!rc)
        rc = rw_segment_place_indexes(s, log->dir, rw_log_is_indexed(s));
    if (rc)
        rw_diag(log->env->diag, RW_WARN, "log",
                "the indexes of a compacted segment were not stored: the next open rebuilds them",
                rw_kv_str("dir", log->dir), rw_kv_int("segment", s->base), rw_kv_code("error", rc));
}

static int store_entries(struct rw_log *log, struct rw_segment *s)
{
    int rc = rw_batch_index_write(log, s);
    if (!rc)
        rc = rw_batch_index_release(log, s);
    if (!rc)
        rc = rw_batch_index_sync(log, s);
    rw_log_lock(log);
    rw_log_note_name_change(log); /* the name must be durable before the commit is */
    rw_log_unlock(log);
    return rc;
}

int rw_pass_commit_output(struct rw_compaction *c)
{
    struct rw_log *log = c->log;
    struct rw_segment *s = c->group.output;
    s->sealed = s->is_whole = true;
    s->next_base = c->sources[c->current].end;
    rw_checked_init(&s->checked, s->size, rw_mono_us(log->env->clock));
    rw_log_note_dropped(log, c->filter.dropped_below);
    int rc = write_buffer(c, true);
    if (!rc)
        rc = store_entries(log, s);
    if (!rc)
        rc = rw_log_unmark_contiguous(log);
    if (!rc)
        rc = rw_log_sync_directory(log);
    if (rc)
        return rc;
    rc = commit_swap(c);
    if (rc)
        return is_shortage(rc) ? rc : rw_log_fail(log, rc, "renaming a compacted segment", s->base);
    rc = complete_swap(log, s->base, c->sources[c->current].end);
    if (rc)
        return rc;
    rw_cached_file_placed(s->file);
    rw_cached_file_placed(s->batches.file);
    place_indexes(log, s);
    rw_segment_deactivate(s);
    return RW_OK;
}

void rw_pass_discard_output(struct rw_compaction *c)
{
    struct rw_log *log = c->log;
    struct rw_segment *s = c->group.output;
    if (!s)
        return;
    int rc = rw_segment_remove_file(log->env, log->dir, s->base, RW_SUFFIX_LOG RW_SUFFIX_CLEANED);
    /* After a commit the log is offline, and the next open needs the batch index. */
    if (!rc && !rw_log_state(log))
        rc = rw_segment_remove_file(log->env, log->dir, s->base,
                                    RW_SUFFIX_BATCHINDEX RW_SUFFIX_SWAP);
    if (!rc)
        rc = rw_segment_place_indexes(s, log->dir, false);
    if (rc)
        rw_diag(log->env->diag, RW_WARN, "log",
                "temporary files of a compaction stay until the next open",
                rw_kv_str("dir", log->dir), rw_kv_code("error", rc));
    rw_segment_unref(s);
    c->group.output = NULL;
}
