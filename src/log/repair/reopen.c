/* See reopen.h. */
#include "log/repair/reopen.h"

#include "base/order.h"
#include "log/state/damage.h"
#include "log/repair/splice.h"
#include "log/recovery/recovery.h"

static int open_in_place_of(struct rw_log **log, struct rw_log_open_args args)
{
    struct rw_log *old = *log;
    args.is_replica = old->is_replica;
    args.resumes = old->kind == RW_LOG_PARTITION;
    args.was_short = rw_log_was_short(old);
    args.topic_id = old->topic_id;
    args.topic_name = old->topic_name;
    const int rc = rw_log_open(old->env, old->dir, &old->config, &args, log);
    if (rc)
        return rc;
    rw_log_agree(*log, old->state.agreeing);
    (void)rw_log_close(old, false); /* it has nothing more to write */
    return RW_OK;
}

bool rw_log_has_lost_segment(const struct rw_log *log)
{
    return rw_file_cache_is_stale(log->files.cache);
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

int rw_log_read_former(struct rw_log *log, int64_t offset, size_t max_bytes,
                       struct rw_log_range *ret_range, int64_t *ret_dropped_below)
{
    struct rw_path path;
    struct rw_log *former;
    int rc = open_former(log->env, log->dir, log->topic_id, &path, &former);
    if (rc)
        return rc;
    *ret_dropped_below = rw_log_dropped_below(former);
    rc = rw_log_read_unchecked(former, offset, INT64_MAX, max_bytes, true, ret_range);
    if (!rc && ret_range->n) {
        struct rw_segment *s = ret_range->hold;
        rc = rw_log_check_headers(former, s, s->size, INT64_MAX, ret_range);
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
