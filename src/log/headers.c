/*
 * A batch's CRC covers neither its base offset nor its leader epoch, so nobody who gets the batch
 * can tell that a bit has flipped there. A broker looks itself before it hands out what came from
 * its disk (read_check.c). The neighbours of a batch vouch for its offset (scan.c), and the epoch
 * cache for its epoch, once the manifest has had the checksum of the cache's file.
 */
#include "log/state.h"

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/order.h"
#include "log/checkpoint.h"

enum { EPOCH_AT = 12, WALK_BYTES = 64 << 10 };

/* [L] The cache knows nothing of deleted batches that are still in the first segment. */
static bool is_vouched_for(const struct rw_log *log, const struct rw_batch *b)
{
    const struct rw_epochs *e = &log->epochs;
    const int64_t known_from =
        e->n > 0 ? e->at[0].start : rw_max(log->manifest.emptied_at, rw_log_start(log));
    return (log->manifest.epochs_crc != RW_NO_EPOCHS_CRC || log->epochs_were_vouched) &&
           !e->went_back && b->leader_epoch != -1 && rw_batch_last_offset(b) >= known_from;
}

/* [L] The batch's own where the cache does not know better. */
static int32_t true_epoch(const struct rw_log *log, const struct rw_batch *b)
{
    return is_vouched_for(log, b) && !log->read_only
               ? rw_epochs_at(&log->epochs, rw_batch_last_offset(b))
               : b->leader_epoch;
}

bool rw_log_epoch_is_vouched(struct rw_log *log, const struct rw_batch *b)
{
    rw_log_lock(log);
    const bool is_vouched = is_vouched_for(log, b) && true_epoch(log, b) == b->leader_epoch;
    rw_log_unlock(log);
    return is_vouched;
}

bool rw_log_epoch_is_true(struct rw_log *log, const struct rw_batch *b)
{
    rw_log_lock(log);
    const bool is_true = true_epoch(log, b) == b->leader_epoch;
    rw_log_unlock(log);
    return is_true;
}

/* With the token no truncation is under way, and one before has taken the segment off the list. */
int rw_log_correct_epoch(struct rw_log *log, struct rw_segment *s, const struct rw_scan *scan)
{
    const struct rw_batch *b = &scan->batch;
    uint8_t bytes[4];
    int rc = RW_OK;
    if (rw_log_epoch_is_true(log, b))
        return RW_OK;
    rw_log_lock(log);
    rw_log_take_token(log);
    const bool is_listed = log->segments[rw_log_segment_at(log, s->base)] == s;
    const int32_t epoch = true_epoch(log, b);
    rw_log_unlock(log);
    const bool is_wrong = is_listed && epoch >= 0 && epoch != b->leader_epoch;
    if (is_wrong) {
        rw_store_be32(bytes, (uint32_t)epoch);
        rc = rw_file_write_at(s->file, scan->at + EPOCH_AT, bytes, sizeof(bytes));
        if (!rc && (rc = s->file->ops->sync_data(s->file)) != RW_OK)
            rc = rw_log_fail(log, rc, "syncing a repaired segment", b->base_offset);
        rw_diag(log->env->diag, RW_WARN, "log", "corrected the damaged leader epoch of a batch",
                rw_kv_str("dir", log->dir), rw_kv_int("offset", b->base_offset),
                rw_kv_int("found", b->leader_epoch), rw_kv_int("epoch", epoch),
                rw_kv_code("result", rc));
    }
    rw_log_lock(log);
    s->corrected_epochs += is_wrong && !rc;
    rw_log_give_token(log);
    rw_log_unlock(log);
    return rc ? RW_E_IO : RW_OK;
}

/* ---- without a cache that vouches ---- */

static bool agrees_with_file(const struct rw_log *log, const struct rw_epochs *file)
{
    const struct rw_epochs *read = &log->epochs;
    for (size_t i = 0; i < read->n && file->n; i++)
        if (read->at[i].start >= file->at[0].start &&
            rw_epochs_at(file, read->at[i].start) != read->at[i].epoch)
            return false;
    return rw_epochs_at(file, atomic_load(&log->end) - 1) == rw_epochs_latest(read);
}

static int compare_with_file(const struct rw_log *log, struct rw_buf *text, bool *ret_agrees)
{
    struct rw_path path;
    struct rw_epochs file;
    rw_epochs_init(&file);
    int rc = rw_path_join(&path, log->dir, RW_EPOCHS_NAME, NULL);
    if (!rc)
        rc = rw_file_load(log->env, path.s, text);
    if (!rc)
        rc = rw_epochs_parse(&file, (const char *)text->p, text->n);
    *ret_agrees = !rc && agrees_with_file(log, &file);
    rw_epochs_deinit(&file);
    return rc == RW_E_NOMEM || rc == RW_E_IO ? rc : RW_OK;
}

int rw_log_mark_suspect(struct rw_log *log, int64_t offset, const char *why)
{
    rw_diag(log->env->diag, RW_ERROR, "log", why, rw_kv_str("dir", log->dir),
            rw_kv_int("offset", offset));
    log->is_suspect = true;
    return rw_log_demand_copy(log);
}

/* A crash between the writes of file and manifest leaves one of them right. An epoch that neither
 * knows may have a wrong bit, and one that is too high would win an election. */
int rw_log_check_read_epochs(struct rw_log *log, int64_t crc)
{
    if (!log->is_replica || atomic_load(&log->start) == atomic_load(&log->end))
        return RW_OK;
    struct rw_buf text = {0};
    rw_epochs_truncate_start(&log->epochs, atomic_load(&log->start));
    rw_epochs_format(&log->epochs, &text);
    bool agrees = crc == rw_crc32c(0, text.p, text.n);
    int rc = text.failed ? RW_E_NOMEM : RW_OK;
    rw_buf_clear(&text);
    if (!rc && !agrees)
        rc = compare_with_file(log, &text, &agrees);
    rw_buf_deinit(&text);
    if (rc || (agrees && !log->epochs.went_back))
        return rc;
    return rw_log_mark_suspect(
        log, atomic_load(&log->end),
        "nothing confirms the leader epochs of the batches below this offset");
}

int rw_log_check_last_epoch(struct rw_log *log)
{
    const int64_t last = atomic_load(&log->end) - 1;
    if (!log->is_replica || log->epochs.n == 0 || last < atomic_load(&log->start))
        return RW_OK;
    struct rw_segment *s = log->segments[rw_log_segment_at(log, last)];
    struct rw_locate found;
    const int rc = rw_log_locate(log, s, s->size, last + 1, last, &found);
    if (rc || found.at == s->size) /* the scrubber reports corruption */
        return rw_read_has_failed(rc) ? rc : RW_OK;
    const int32_t epoch = found.batch.leader_epoch;
    return epoch < 0 || epoch == rw_epochs_at(&log->epochs, last)
               ? RW_OK
               : rw_log_mark_suspect(log, last, "the epoch checkpoint contradicts the last batch");
}

int rw_log_check_last_offset(struct rw_log *log, const struct rw_segment *s)
{
    struct rw_scan scan;
    int64_t next = s->base;
    bool follows_gap = false;
    int rc;
    rw_scan_init(&scan, s->file, 0, s->size, NULL, WALK_BYTES);
    while ((rc = rw_scan_next(&scan)) == 1) {
        follows_gap = scan.batch.base_offset > next;
        next = rw_batch_last_offset(&scan.batch) + 1;
    }
    rw_scan_deinit(&scan);
    if (rc == RW_E_CORRUPT || rc == RW_E_SHORT || (!rc && follows_gap))
        return rw_log_mark_suspect(log, next, "nothing confirms the offsets of the last batch");
    return rc;
}
