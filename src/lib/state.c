/*
 * What a log keeps beside its segments. A broker keeps these files in the data directory for all
 * partitions, and there the library keeps them for a partition too; a log of its own has them in
 * it:
 *
 *   .lock                              locked by the writer
 *   recovery-point-offset-checkpoint   Kafka's format; a log of its own has one line
 *   log-start-offset-checkpoint        the same
 *   .kafka_cleanshutdown               a data directory, after all of it was closed cleanly
 *   .rollway-clean                     a log of its own, closed cleanly: "0", "1", "<end> <bytes>"
 *
 * .rollway-clean names the end and the size of the log: when another program appended meanwhile, it
 * does not fit and the log is recovered.
 */
#include "lib/lib.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "lib/record_index.h"
#include "log/format/checkpoint.h"
#include "log/format/close_mark.h"
#include "log/format/path.h"
#include "log/read/position.h"
#include "log/write/resume_advance.h"

enum { SCANNED_SEGMENT_BYTES_MAX = 1 << 20 };

/* ---- checkpoints ---- */

static const char *name_of(const struct rollway_log *log)
{
    return strrchr(log->dir, '/') + 1;
}

/* *saved: what the file is known to say, durably. */
static int write_checkpoint(struct rollway_log *log, enum rw_checkpoint which, int64_t offset,
                            int64_t *saved)
{
    if (*saved == offset)
        return RW_OK;
    const int rc = rw_offset_table_store_own(log->env, log->dir, which, name_of(log), offset);
    *saved = rc ? -1 : offset;
    return rc;
}

/* What says the same in the partition itself, from when it was a log of its own, no longer
 * counts. */
static int remove_own(struct rollway_log *log)
{
    static const char *const names[] = {RW_RECOVERY_NAME, RW_START_NAME, RW_CLOSE_MARK_NAME};
    int rc = RW_OK;
    for (size_t i = 0; i < RW_COUNT(names) && !rc; i++) {
        rc = rw_file_unlink_in(log->env, log->dir, names[i]);
    }
    return rc;
}

static int save_lines(struct rollway_log *log, int64_t point, int64_t end)
{
    char topic[RW_LINE_TOPIC_BYTES];
    int32_t partition;
    struct rw_log_dir *d = log->parent;
    const int64_t start = rw_log_start(log->log);
    rw_offset_table_key(name_of(log), topic, &partition);
    int rc = rw_log_dir_set_checkpoint(d, RW_CHECKPOINT_RECOVERY_POINT, topic, partition, point);
    if (!rc)
        rc = rw_log_dir_set_checkpoint(d, RW_CHECKPOINT_LOG_START, topic, partition,
                                       start == log->local_start ? log->cold_start : start);
    if (!rc && rw_log_dir_checkpoint(d, RW_CHECKPOINT_HIGH_WATERMARK, topic, partition) > end)
        rc = rw_log_dir_set_checkpoint(d, RW_CHECKPOINT_HIGH_WATERMARK, topic, partition, end);
    return rc ? rc : remove_own(log);
}

/* A mapping would keep a deleted segment on the disk. Every deletion and compaction is saved. */
static void unmap_deleted(struct rollway_log *log)
{
    rollway_record_index_unmap(log, rw_log_is_contiguous(log->log)
                                        ? rw_log_segment_base(log->log, rw_log_start(log->log))
                                        : INT64_MAX);
}

int rollway_save_state(struct rollway_log *log, int64_t below)
{
    unmap_deleted(log);
    int64_t point = rw_log_recovery_point(log->log), end = rw_log_end(log->log);
    if (point > below)
        point = below;
    if (log->is_partition)
        return save_lines(log, point, end < below ? end : below);
    int rc = write_checkpoint(log, RW_CHECKPOINT_RECOVERY_POINT, point, &log->saved_point);
    return rc ? rc
              : write_checkpoint(log, RW_CHECKPOINT_LOG_START, rw_log_start(log->log),
                                 &log->saved_start);
}

void rollway_save_progress(struct rollway_log *log)
{
    /* Without a point, recovery scans more. Small segments need none. */
    if (log->config.segment_bytes > SCANNED_SEGMENT_BYTES_MAX)
        (void)!rw_resume_advance(log->log);
}

int rollway_flush_and_save(struct rollway_log *log)
{
    const int rc = rw_log_flush(log->log, NULL);
    rollway_lock_append(log);
    if (!log->is_inherited)
        rollway_save_progress(log);
    rollway_unlock_append(log);
    return rc;
}

/* ---- the mark of a clean close ---- */

struct total {
    struct rollway_log *log;
    unsigned long long bytes;
};

static int add_size(void *arg, const char *name)
{
    struct total *t = arg;
    struct rw_path path;
    struct rw_stat st;
    int64_t base;
    const char *suffix;
    if (!rw_name_parse(name, &base, &suffix) || strcmp(suffix, RW_SUFFIX_LOG) != 0)
        return RW_OK;
    int rc = rw_path_join(&path, t->log->dir, name, NULL);
    if (!rc)
        rc = t->log->env->vfs->ops->stat(t->log->env->vfs, path.s, &st);
    if (!rc)
        t->bytes += st.size;
    return rc;
}

int rollway_save_mark(struct rollway_log *log, int64_t end)
{
    struct rw_path path;
    struct total t = {.log = log};
    char text[80];
    if (log->is_partition)
        return RW_OK; /* see rollway_unlock() */
    int rc = log->env->vfs->ops->list(log->env->vfs, log->dir, add_size, &t);
    if (!rc)
        rc = rw_path_join(&path, log->dir, RW_CLOSE_MARK_NAME, NULL);
    int n = snprintf(text, sizeof(text), "0\n1\n%" PRId64 " %llu\n", end, t.bytes);
    return rc ? rc : rw_file_replace(log->env, path.s, text, (size_t)n, true);
}

/* When only the process died, between a change of names and the sync of the directory, what is seen
 * now is in the cache alone: nothing may be built on it before it is durable. */
static int sync_names(struct rollway_log *log)
{
    struct rw_path parent;
    struct rw_vfs *vfs = log->env->vfs;
    int rc = vfs->ops->sync_dir(vfs, log->dir);
    if (!rc)
        rc = rw_path_parent(&parent, log->dir);
    if (!rc)
        rc = vfs->ops->sync_dir(vfs, parent.s);
    /* A parent that may not be read was not made by whoever opens logs in it. */
    return rc == RW_E_PERM ? RW_OK : rc;
}

/* A mark that does not fit is evidence for recovery, so handle.c removes that one afterwards. */
static int take_mark(struct rollway_log *log, struct rw_log_open_args *args)
{
    struct rw_close_mark mark = {0};
    struct total t = {.log = log};
    int rc = rw_close_mark_load(log->env, log->dir, &mark);
    if (!rc)
        rc = log->env->vfs->ops->list(log->env->vfs, log->dir, add_size, &t);
    if (rc && rc != RW_E_NOT_FOUND && rc != RW_E_CORRUPT)
        return rc;
    if (rc || mark.bytes != t.bytes)
        return log->options.read_only ? RW_OK : sync_names(log);
    args->clean = true;
    args->recovery_point = mark.end;
    return log->options.read_only ? RW_OK
                                  : rw_file_remove_in(log->env, log->dir, RW_CLOSE_MARK_NAME);
}

int rollway_load_state(struct rollway_log *log, struct rw_log_open_args *args)
{
    struct rw_log_facts facts;
    log->inventory =
        (struct rw_inventory){.env = log->env, .dir = log->home, .is_own = !log->is_partition};
    int rc = rw_inventory_look_up(&log->inventory, name_of(log), &facts);
    rw_inventory_deinit(&log->inventory);
    if (rc)
        return rollway_fail_code(log, rc, "reading the checkpoints");
    args->recovery_point = facts.recovery_point < 0 ? 0 : facts.recovery_point;
    args->synced = args->recovery_point;
    args->committed = facts.high_watermark;
    args->start_offset = facts.start < 0 ? 0 : facts.start;
    if (log->options.read_only) {
        log->saved_start = args->start_offset;
        log->saved_point = args->recovery_point;
    }
    if (!log->is_partition)
        rc = take_mark(log, args);
    else if (log->parent && !rw_log_dir_was_clean(log->parent))
        rc = sync_names(log);
    if (log->parent)
        args->clean = rw_log_dir_was_clean(log->parent);
    return rollway_fail_code(log, rc, "reading what the last owner left");
}
