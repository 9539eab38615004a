/* See reopen.h. */
#include "log/reopen.h"

#include "base/bytes.h"
#include "base/order.h"
#include "log/checkpoint.h"
#include "log/damage.h"
#include "log/recover_segment.h"
#include "log/splice.h"
#include "log/state.h"

enum { SCAN_BYTES = 64 << 10 };

static int open_in_place_of(struct rw_log **log, struct rw_log_open_args args)
{
    struct rw_log *old = *log;
    args.is_replica = old->is_replica;
    args.resumes = old->resumes;
    args.was_short = rw_log_was_short(old);
    args.topic_id = old->topic_id;
    args.topic_name = old->topic_name;
    const int rc = rw_log_open(old->env, old->dir, &old->config, &args, log);
    if (rc)
        return rc;
    rw_log_agree(*log, old->agreeing);
    (void)rw_log_close(old, false); /* it has nothing more to write */
    return RW_OK;
}

bool rw_log_has_lost_segment(const struct rw_log *log)
{
    return rw_file_cache_is_stale(log->files);
}

/* Opening a log without its active segment would create new files, and the removed ones could no
 * longer be put back. */
static int check_active_segment(struct rw_log *log)
{
    const int64_t base = rw_log_active(log)->base;
    struct rw_stat st;
    return rw_segment_stat(log->env, log->dir, base, &st) == RW_E_NOT_FOUND
               ? rw_log_fail(log, RW_E_IO, "its files were deleted or moved", base)
               : RW_OK;
}

int rw_log_mend(struct rw_log **log, const struct rw_splice *splice)
{
    struct rw_log_open_args args = {
        .clean = true, .recovery_point = rw_log_end(*log), .start_offset = rw_log_start(*log)};
    int rc = rw_log_has_lost_segment(*log) ? check_active_segment(*log) : RW_OK;
    if (!rc)
        rc = rw_log_settle(*log);
    /* A leader serves nobody until the replay. Crash recovery needs no space, unlike a clean close.
     */
    if (rc == RW_E_FULL && !splice && rw_log_has_unread_producers(*log)) {
        rc = rw_log_flush_now(*log, NULL);
        args.clean = false;
        args.synced = rw_log_end(*log);
        args.recovery_point = rw_log_recovery_point(*log);
    }
    if (rc)
        return rc;
    rc = splice ? rw_splice_install(*log, splice) : RW_OK;
    if (rc == RW_E_AGAIN)
        return rc;
    if (!rc)
        rc = open_in_place_of(log, args);
    return rc ? rw_log_fail(*log, rc, "opening it again after a repair", args.recovery_point)
              : rw_log_flush_now(*log, NULL);
}

int64_t rw_log_base_before(struct rw_log *log, int64_t offset)
{
    return log->segments[rw_log_segment_at(log, offset - 1)]->base;
}

/* What is left of the batches from `offset` on goes, if a header tells where they began. */
static int cut_replaced_end(struct rw_log *log, int64_t offset)
{
    struct rw_segment *s = log->segments[rw_log_segment_at(log, offset)];
    struct rw_scan scan;
    uint64_t size = 0;
    int rc = s->file->ops->size(s->file, &size);
    if (rc)
        return rc;
    rw_log_scan(log, s, 0, size, offset, NULL, 64U << 10U, &scan);
    do {
        rc = rw_scan_next(&scan);
        if (rc == RW_E_CORRUPT || rc == RW_E_SHORT)
            rc = rw_scan_resync(&scan);
    } while (rc == 1 && scan.offset < offset);
    rw_scan_deinit(&scan);
    if (rc == 1 && (rc = s->file->ops->truncate(s->file, scan.next)) == RW_OK)
        rc = s->file->ops->sync_full(s->file);
    return rc;
}

/* Batches that were never synced in this log have not brought their epochs into its checkpoint. */
static int note_later_epochs(struct rw_log *log, struct rw_slice batches)
{
    struct rw_batch b;
    int rc = RW_OK;
    rw_log_lock(log);
    for (size_t at = 0; !rc && rw_batch_decode(batches.p + at, batches.n - at, &b) == RW_OK;
         at += rw_batch_size(&b))
        if (b.leader_epoch > rw_epochs_latest(&log->epochs) &&
            !(rc = rw_epochs_reserve(&log->epochs, 1)))
            rw_epochs_assign(&log->epochs, b.leader_epoch, b.base_offset);
    rw_log_unlock(log);
    return rc ? rc : rw_log_flush_now(log, NULL);
}

int rw_log_insert_segment(struct rw_log **log, struct rw_slice batches)
{
    struct rw_range range = {(int64_t)rw_load_be64(batches.p), 0};
    struct rw_path path;
    struct rw_batch b;
    for (size_t at = 0; at < batches.n; at += rw_batch_size(&b)) {
        if (rw_batch_decode(batches.p + at, batches.n - at, &b) ||
            (b.leader_epoch <= rw_log_latest_epoch(*log) && !rw_log_epoch_is_true(*log, &b)))
            return RW_E_RANGE;
        range.below = rw_batch_last_offset(&b) + 1;
    }
    if (rw_log_base_before(*log, range.below + 1) != range.below)
        return RW_E_RANGE;
    int rc = note_later_epochs(*log, batches);
    if (!rc)
        rc = cut_replaced_end(*log, range.from);
    if (!rc)
        rc = rw_path_of(&path, (*log)->dir, range.from, RW_SUFFIX_LOG, NULL);
    if (!rc)
        rc = rw_file_replace((*log)->env, path.s, batches.p, batches.n, true);
    if (rc)
        return rc;
    rw_log_forget_damage(*log, range);
    return rw_log_mend(log, NULL);
}

/* ---- the former copy ---- */

static int former_path(const char *dir, struct rw_uuid topic_id, struct rw_path *ret_path)
{
    return rw_log_name_aside(dir, topic_id, "stray", ret_path);
}

bool rw_log_has_former(const struct rw_env *env, const char *dir, struct rw_uuid topic_id)
{
    struct rw_path path;
    struct rw_stat st;
    return former_path(dir, topic_id, &path) == RW_OK &&
           env->vfs->ops->stat(env->vfs, path.s, &st) == RW_OK;
}

static int rename_durably(const struct rw_env *env, const char *from, const char *to)
{
    struct rw_path parent;
    int rc = rw_path_parent(&parent, to);
    if (!rc)
        rc = env->vfs->ops->rename(env->vfs, from, to);
    return rc ? rc : env->vfs->ops->sync_dir(env->vfs, parent.s);
}

/* The new log could not be made, as on a full disk. */
static int take_back(struct rw_log *log, const char *former, int code)
{
    int rc = rw_log_remove(log->env, log->dir);
    if (!rc)
        rc = rename_durably(log->env, former, log->dir);
    return rc ? rw_log_fail(log, rc, "taking back a log that was set aside", rw_log_end(log))
              : code;
}

static int reset_aside_as(struct rw_log **log, int64_t offset, struct rw_uuid id)
{
    struct rw_log *old = *log;
    struct rw_path former;
    if (rw_log_bytes(old) == 0 || rw_log_has_former(old->env, old->dir, id))
        return rw_log_reset(old, offset);
    rw_log_unlink_deleted(old, INT64_MAX);
    int rc = rw_log_flush_now(old, NULL);
    if (!rc)
        rc = former_path(old->dir, id, &former);
    if (!rc)
        rc = rename_durably(old->env, old->dir, former.s);
    if (rc && !rw_log_has_former(old->env, old->dir, id))
        return rc;
    if (!rc)
        rc = open_in_place_of(log, (struct rw_log_open_args){.start_offset = offset});
    return rc ? take_back(old, former.s, rc) : RW_OK;
}

int rw_log_reset_aside(struct rw_log **log, int64_t offset)
{
    return reset_aside_as(log, offset, (*log)->topic_id);
}

int rw_log_reset_to_stray(struct rw_log **log, int64_t offset)
{
    const struct rw_env *env = (*log)->env;
    struct rw_uuid id;
    env->rand->fill(env->rand, id.b, sizeof(id.b));
    return reset_aside_as(log, offset, id);
}

static int open_former(const struct rw_env *env, const char *dir, struct rw_uuid topic_id,
                       struct rw_path *ret_path, struct rw_log **ret_log)
{
    const struct rw_log_open_args args = {.read_only = true, .synced = INT64_MAX};
    struct rw_log_config config;
    rw_log_config_init(&config);
    if (!rw_log_has_former(env, dir, topic_id))
        return RW_E_NOT_FOUND;
    const int rc = former_path(dir, topic_id, ret_path);
    return rc ? rc : rw_log_open(env, ret_path->s, &config, &args, ret_log);
}

/* Only the next batch can show that an offset after a gap is too high, and the last batch of a
 * truncated segment has none. */
static int confirm_offset(const struct rw_segment *s, const struct rw_scan *scan, int64_t known_end,
                          bool *ret_is_sure)
{
    bool follows_gap = false;
    const bool is_before_loss = scan->next == s->size && scan->offset < scan->below;
    const int rc =
        is_before_loss ? rw_log_is_gap_before(s, scan->batch.base_offset, &follows_gap) : RW_OK;
    *ret_is_sure = !follows_gap || scan->offset == known_end;
    return rc;
}

/* Ends the range before the first batch whose offset is in doubt, unless that very offset was asked
 * for. */
static int keep_confirmed_batches(struct rw_log *former, int64_t offset, int64_t known_end,
                                  struct rw_log_range *range, bool *ret_is_confirmed)
{
    struct rw_scan scan;
    const struct rw_segment *s = range->hold;
    const int64_t below = rw_log_segment_end(former, rw_log_segment_at(former, s->base));
    uint64_t end = range->at;
    bool is_sure = true;
    int rc = RW_OK;
    rw_log_scan(former, s, range->at, s->size, below, NULL, SCAN_BYTES, &scan);
    while (!rc && end < range->at + range->n && (rc = rw_scan_next(&scan)) == 1) {
        rc = confirm_offset(s, &scan, known_end, &is_sure);
        if (rc || (!is_sure && scan.batch.base_offset != offset))
            break;
        end = scan.next;
    }
    rw_scan_deinit(&scan);
    *ret_is_confirmed = is_sure || end < scan.next;
    range->n = (size_t)(end - range->at);
    return rw_read_has_failed(rc) ? rc : range->n ? RW_OK : RW_E_CORRUPT;
}

int rw_log_read_former(struct rw_log *log, int64_t offset, int64_t known_end, size_t max_bytes,
                       struct rw_log_range *ret_range, struct rw_former_read *ret_read)
{
    struct rw_path path;
    struct rw_log *former;
    int rc = open_former(log->env, log->dir, log->topic_id, &path, &former);
    if (rc)
        return rc;
    *ret_read = (struct rw_former_read){.dropped_below = rw_log_dropped_below(former)};
    rc = rw_log_read_unchecked(former, offset, INT64_MAX, max_bytes, true, ret_range);
    if (!rc && ret_range->n) {
        rc = keep_confirmed_batches(former, offset, known_end, ret_range, &ret_read->is_confirmed);
        if (rc)
            rw_log_range_release(ret_range);
    }
    (void)rw_log_close(former, false); /* it was only read */
    return rc;
}

static bool has_missed_election(struct rw_log *log, int32_t epoch)
{
    return epoch > 0 && rw_log_latest_epoch(log) < epoch && rw_log_agreed_epoch(log) < epoch;
}

static bool overlaps(const struct rw_log *log, struct rw_range offsets)
{
    return rw_max(offsets.from, rw_log_start(log)) < rw_min(offsets.below, rw_log_end(log));
}

int rw_log_remove_former(const struct rw_env *env, const char *dir, struct rw_uuid topic_id,
                         int32_t unclean_epoch, struct rw_range not_copied)
{
    struct rw_path path, kept;
    struct rw_log *former = NULL;
    if (!rw_log_has_former(env, dir, topic_id))
        return RW_OK;
    int rc = former_path(dir, topic_id, &path);
    if (!rc && (unclean_epoch > 0 || not_copied.from < not_copied.below))
        rc = open_former(env, dir, topic_id, &path, &former);
    const bool may_be_last =
        former && (has_missed_election(former, unclean_epoch) || overlaps(former, not_copied));
    (void)rw_log_close(former, false); /* it was only read */
    if (rc && rc != RW_E_NOT_FOUND)
        return rc;
    if (!may_be_last)
        return rw_log_remove(env, path.s);
    env->rand->fill(env->rand, topic_id.b, sizeof(topic_id.b));
    rc = former_path(dir, topic_id, &kept);
    return rc ? rc : rename_durably(env, path.s, kept.s);
}
