/*
 * Creates a handle: options, lock and recovery. unshared.c adds what only a writer needs. An
 * append after fork() opens a second, read-only handle here, so nothing in this file may append.
 */
#include "lib/lib.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/order.h"
#include "lib/record_index.h"
#include "log/format/checkpoint.h"
#include "log/datadir/journal.h"
#include "log/format/close_mark.h"
#include "log/format/path.h"
#include "log/segment/scan.h"
#include "os/os.h"
#include "os/task.h"

#define INHERITED "%s was opened before fork(): open it again in the child"

static int64_t or_default(int64_t v, int64_t fallback)
{
    return v ? v : fallback;
}

/* Decides whether retention is automatic, which it is afterwards if retention_check_ms is above 0,
 * and adapts the default segment limits. */
static int configure_retention(struct rollway_log *log)
{
    enum { SEGMENTS = 4, SEGMENT_BYTES_MIN = 1024, SEGMENT_MS_MIN = 1000 };
    enum { CHECK_MS = 10000, CHECK_MS_MIN = 100 };
    struct rollway_log_options *o = &log->options;
    struct rw_log_config *c = &log->config;
    const bool has_limit = o->retention_bytes > 0 || o->retention_ms > 0 || o->retention_committed;
    if (o->retention_check_ms < -1 || o->retention_check_ms > INT64_MAX / 2000)
        return rollway_fail(log, RW_E_INVAL, "options.retention_check_ms is out of range");
    if (o->retention_check_ms > 0 && o->read_only)
        return rollway_fail(log, RW_E_INVAL, "options.retention_check_ms contradicts read_only");
    if (o->retention_check_ms > 0 && !has_limit)
        return rollway_fail(log, RW_E_INVAL,
                            "options.retention_check_ms requires retention_bytes, retention_ms or "
                            "retention_committed");
    if (!o->retention_check_ms && has_limit && !o->read_only)
        o->retention_check_ms =
            o->retention_ms > 0 ? rw_min(CHECK_MS, rw_max(o->retention_ms / SEGMENTS, CHECK_MS_MIN))
                                : CHECK_MS;
    /* Only whole segments are deleted, so they must be small compared with the limits. */
    const int64_t bytes_min = rw_max(c->batch_bytes_max, SEGMENT_BYTES_MIN);
    if (!o->segment_bytes && o->retention_bytes > 0)
        c->segment_bytes =
            rw_min(c->segment_bytes, rw_max(o->retention_bytes / SEGMENTS, bytes_min));
    if (!o->segment_ms && o->retention_ms > 0)
        c->segment_ms = rw_min(c->segment_ms, rw_max(o->retention_ms / SEGMENTS, SEGMENT_MS_MIN));
    return RW_OK;
}

static int configure_sharing(struct rollway_log *log)
{
    struct rollway_log_options *o = &log->options;
    if (o->write_timeout_ms && !o->shared)
        return rollway_fail(log, RW_E_INVAL, "options.write_timeout_ms requires shared");
    if (o->write_timeout_ms < -1)
        return rollway_fail(log, RW_E_INVAL, "options.write_timeout_ms must be -1 or more");
    if (o->shared && o->buffer_bytes)
        return rollway_fail(log, RW_E_INVAL,
                            "options.buffer_bytes contradicts shared: a record in memory can have "
                            "no offset; append several records in one call instead");
    o->write_timeout_ms = or_default(o->write_timeout_ms, 10000);
    o->shared = o->shared && !o->read_only;
    return RW_OK;
}

struct rollway_limits rollway_limits_of(const struct rollway_log *log)
{
    const struct rw_log_config *c = &log->config;
    return (struct rollway_limits){.segment_bytes = c->segment_bytes,
                                   .segment_ms = c->segment_ms,
                                   .batch_bytes_max = c->batch_bytes_max,
                                   .retention_bytes = c->retention_bytes,
                                   .retention_ms = c->retention_ms,
                                   .retention_committed = log->options.retention_committed != 0};
}

void rollway_limits_apply(struct rollway_log *log, const struct rollway_limits *limits)
{
    struct rollway_limits now = rollway_limits_of(log);
    now.retention_committed = limits->retention_committed; /* the engine does not know it */
    if (memcmp(&now, limits, sizeof(now)) == 0)
        return;
    struct rw_log_config *c = &log->config;
    c->segment_bytes = limits->segment_bytes;
    c->segment_ms = limits->segment_ms;
    c->batch_bytes_max = limits->batch_bytes_max;
    c->retention_bytes = limits->retention_bytes;
    c->retention_ms = limits->retention_ms;
    rw_log_configure(log->log, c);
}

/* Fills in the defaults and checks the rest. An older caller's struct is shorter: what it lacks is
 * 0. */
static int take_options(struct rollway_log *log, const struct rollway_log_options *given)
{
    struct rollway_log_options o = {0};
    if (given) {
        if (given->size < offsetof(struct rollway_log_options, read_only) + sizeof(int))
            return rollway_fail(log, RW_E_INVAL, "options.size is not set");
        memcpy(&o, given, given->size < sizeof(o) ? given->size : sizeof(o));
    }
    o.size = sizeof(o);
    o.flush_records = or_default(o.flush_records, 1000);
    o.flush_interval_ms = or_default(o.flush_interval_ms, 1000);
    o.retention_bytes = or_default(o.retention_bytes, -1);
    o.retention_ms = or_default(o.retention_ms, -1);
    struct rw_log_config *c = &log->config;
    rw_log_config_init(c);
    c->segment_bytes = or_default(o.segment_bytes, c->segment_bytes);
    c->segment_ms = or_default(o.segment_ms, c->segment_ms);
    c->index_interval_bytes = or_default(o.index_interval_bytes, c->index_interval_bytes);
    c->index_bytes_max = or_default(o.index_bytes, c->index_bytes_max);
    c->batch_bytes_max = or_default(o.batch_bytes_max, c->batch_bytes_max);
    c->retention_bytes = o.retention_bytes;
    c->retention_ms = o.retention_ms;
    c->timestamp_after_max_ms = INT64_MAX;
    c->since_1970 = true;
    /* New pages whose place on the disk is known cost the kernel an eighth less. */
    c->preallocate = true;
    if (o.durability < ROLLWAY_DURABLE_EACH || o.durability > ROLLWAY_DURABLE_OS)
        return rollway_fail(log, RW_E_INVAL, "options.durability %d is unknown", o.durability);
    if (o.compression < ROLLWAY_COMPRESSION_NONE || o.compression > ROLLWAY_COMPRESSION_ZSTD)
        return rollway_fail(log, RW_E_INVAL, "options.compression %d is unknown", o.compression);
    if (c->segment_bytes < 1024 || c->segment_bytes > INT32_MAX)
        return rollway_fail(log, RW_E_INVAL, "options.segment_bytes must be 1024 to 2147483647");
    if (o.flush_records < 0 || o.flush_interval_ms < 0 || o.flush_interval_ms > INT64_MAX / 1000 ||
        c->segment_ms < 0 || c->index_interval_bytes < 0 || c->index_bytes_max < 64 ||
        c->batch_bytes_max < 64 || c->batch_bytes_max > RW_SCAN_BATCH_MAX || o.buffer_bytes < 0 ||
        o.buffer_bytes > c->batch_bytes_max)
        return rollway_fail(log, RW_E_INVAL, "an option is out of range");
    if (o.buffer_bytes && o.durability == ROLLWAY_DURABLE_EACH)
        return rollway_fail(log, RW_E_INVAL,
                            "options.buffer_bytes contradicts durability EACH: a record in memory "
                            "is not durable");
    if (o.lock_timeout_ms < -1)
        return rollway_fail(log, RW_E_INVAL, "options.lock_timeout_ms must be -1 or more");
    log->options = o;
    log->builder.codec = (enum rw_codec)o.compression;
    const int rc = configure_retention(log);
    return rc ? rc : configure_sharing(log);
}

static int ensure_dir(struct rollway_log *log)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_stat st;
    int rc = vfs->ops->stat(vfs, log->dir, &st);
    if (rc == RW_OK)
        return st.is_dir ? RW_OK : rollway_fail(log, RW_E_INVAL, "%s is not a directory", log->dir);
    if (rc == RW_E_NOT_FOUND && !log->options.read_only && !log->options.must_exist) {
        struct rw_path parent;
        struct rw_log_dir_identity identity;
        struct rw_err err;
        rc = rw_path_parent(&parent, log->dir);
        /* In a data directory that nobody else may write into, not even a directory is made. */
        if (!rc && rw_identity_read(log->env, parent.s, &identity, &err) == RW_E_UNSUPPORTED)
            return rollway_fail(log, RW_E_UNSUPPORTED, "%s", err.text);
        if (!rc)
            rc = vfs->ops->mkdir(vfs, log->dir);
        /* The directory must not vanish with the records in it. Another writer may just have
         * created it. */
        if (!rc || rc == RW_E_EXISTS)
            rc = vfs->ops->sync_dir(vfs, parent.s);
    }
    return rollway_fail_code(log, rc, log->dir);
}

void rollway_handle_free(struct rollway_log *log)
{
    struct rw_sync *sync = log->env->sync;
    rw_builder_deinit(&log->builder);
    rw_free(log->headers);
    rollway_fence_close(log);
    rollway_record_index_free(log);
    rw_file_close(log->history.anchor);
    if (log->grown)
        sync->cond_free(sync, log->grown);
    if (log->append)
        sync->mutex_free(sync, log->append);
    if (log->compact)
        sync->mutex_free(sync, log->compact);
    rollway_unlock(log, false);
    rw_free(log->home);
    rw_free(log->dir);
    rw_free(log);
}

static int handle_new(const char *dir, struct rollway_log **ret_log)
{
    const struct rw_env *env = rw_os_env();
    struct rollway_log *log = rw_zalloc(sizeof(*log));
    if (!log)
        return RW_E_NOMEM;
    log->env = env;
    rw_list_init(&log->writer);
    log->saved_point = log->saved_start = -1;
    rw_builder_init(&log->builder);
    log->dir = rw_strdup(dir);
    int rc = log->dir ? RW_OK : RW_E_NOMEM;
    if (!rc)
        rc = env->sync->mutex_new(env->sync, &log->append);
    if (!rc)
        rc = env->sync->mutex_new(env->sync, &log->compact);
    if (!rc)
        rc = env->sync->cond_new(env->sync, &log->grown);
    if (rc) {
        rollway_handle_free(log);
        return rc;
    }
    *ret_log = log;
    return RW_OK;
}

static int open_files(struct rollway_log *log, const struct rw_log_open_args *args)
{
    const int rc = rw_log_open(log->env, log->dir, &log->config, args, &log->log);
    return rc == RW_E_CORRUPT && args->no_cut
               ? rollway_fail(
                     log, rc,
                     "%s: something is damaged or was left unfinished by a crash, and to go on "
                     "it would have to be cut off, with all that lies behind it",
                     log->dir)
           : rc == RW_E_UNSUPPORTED
               ? rollway_fail(
                     log, rc,
                     "%s: it has messages of the formats before record batch v2 (Kafka before "
                     "0.11), which are not read; they are left as they are",
                     log->dir)
               : rollway_fail_code(log, rc, log->dir);
}

/* A reader would miss these records without a word. A writer would give their offsets to others,
 * and the broker would then drop them. */
static int refuse_if_behind(struct rollway_log *log, const struct rw_journal_entries *journal)
{
    char topic[sizeof(struct rw_path)];
    int32_t partition;
    if (rw_name_partition(strrchr(log->dir, '/') + 1, topic, &partition))
        log->journal_end = rw_journal_entries_end(journal, log->log, partition);
    const struct rw_log_verdict verdict =
        rw_log_judge(&(struct rw_log_facts){.journal_end = log->journal_end},
                     &(struct rw_log_found){.end = rw_log_end(log->log)});
    if (verdict.kind == RW_LOG_IS_WHOLE)
        return RW_OK;
    return rollway_fail(log, RW_E_OFFLINE,
                        "%s: offsets %lld to %lld are missing: %s; start the broker once, or read "
                        "a copy of this directory without them",
                        log->dir, (long long)rw_log_end(log->log), (long long)log->journal_end - 1,
                        verdict.reason);
}

static int64_t committed_in_files(struct rollway_log *log, int64_t high_watermark)
{
    char topic[sizeof(struct rw_path)];
    struct rw_uuid id;
    int32_t partition;
    return rw_name_partition(strrchr(log->dir, '/') + 1, topic, &partition) &&
                   rw_partition_meta_load(log->env, log->dir, &id) == RW_OK
               ? rw_journal_entries_cover(&log->inventory.journal, id, partition, high_watermark)
               : 0;
}

static int open_partition(struct rollway_log *log, struct rw_log_open_args *args)
{
    int rc = rw_inventory_read_journal(&log->inventory);
    if (rc == RW_E_PERM && args->read_only) /* a user may have been given this partition alone */
        rc = RW_OK;
    args->committed = committed_in_files(log, args->committed);
    rc =
        rc ? rollway_fail_code(log, rc, "cannot read the broker's journal") : open_files(log, args);
    if (!rc)
        rc = refuse_if_behind(log, &log->inventory.journal);
    rw_inventory_deinit(&log->inventory);
    return rc;
}

static int open_standalone(struct rollway_log *log, const struct rw_log_open_args *args)
{
    const int rc = open_files(log, args);
    if (rc || args->read_only || !rw_file_is_in(log->env, log->dir, RW_CLOSE_MARK_NAME))
        return rc;
    return rollway_fail_code(log, rw_file_remove_in(log->env, log->dir, RW_CLOSE_MARK_NAME),
                             "removing " RW_CLOSE_MARK_NAME);
}

int rollway_handle_load(struct rollway_log *log)
{
    struct rw_log_open_args args = {.read_only = log->options.read_only != 0,
                                    .no_cut = log->options.no_cut != 0};
    int rc =
        args.read_only ? rollway_fence_open(log) : rollway_lock(log, log->options.lock_timeout_ms);
    if (!rc)
        rc = rollway_start_reading(log);
    if (!rc)
        rc = rollway_load_state(log, &args);
    if (rc)
        return rc;
    rc = log->is_partition ? open_partition(log, &args) : open_standalone(log, &args);
    if (rc)
        return rc;
    if (args.read_only) /* only a refresh counts corrupt batches at the end */
        return rollway_refresh(log);
    if (log->is_partition && rw_file_is_in(log->env, log->dir, RW_ROWS_NAME)) {
        log->local_start = rw_log_start(log->log);
        log->cold_start = rw_min(args.start_offset, log->local_start);
    }
    /* A recovery point above the end would vouch for other records, when the log has grown past
     * it. */
    if (args.recovery_point > rw_log_end(log->log))
        rc = rollway_save_state(log, INT64_MAX);
    return rollway_fail_code(log, rc, "writing the recovery point");
}

int rollway_check_writable(struct rollway_log *log)
{
    if (!log)
        return rollway_fail_null(NULL);
    if (log->share && log->share->process != rw_os_process_id())
        return rollway_fail(log, RW_E_LOCKED, INHERITED, log->dir);
    return log->options.read_only && !log->share
               ? rollway_fail(log, RW_E_PERM, "the log was opened read-only")
               : RW_OK;
}

int rollway_handle_abandon(struct rollway_log *log, int code)
{
    char text[400];
    snprintf(text, sizeof(text), "%.399s", rollway_log_error(log));
    (void)rw_log_close(log->log, false);
    rollway_handle_free(log);
    return rollway_fail(NULL, code, "%s", text);
}

int rollway_handle_new(const char *dir, const struct rollway_log_options *options,
                       struct rollway_log **ret_log)
{
    struct rollway_log *log;
    int rc = handle_new(dir, &log);
    if (rc)
        return rollway_fail(NULL, rc, "out of memory");
    rc = take_options(log, options);
    if (!rc)
        rc = ensure_dir(log);
    if (!rc)
        rc = rollway_find_place(log);
    if (rc)
        return rollway_handle_abandon(log, rc);
    *ret_log = log;
    return RW_OK;
}

static bool matches_files(const struct rollway_log *log)
{
    const struct rollway_log_options options = {.size = sizeof(options), .read_only = 1};
    struct rollway_log *now = NULL;
    if (rollway_handle_new(log->dir, &options, &now) || !now)
        return false;
    const bool matches = rollway_handle_load(now) == RW_OK &&
                         rw_log_start(now->log) == rw_log_start(log->log) &&
                         rw_log_end(now->log) == rw_log_end(log->log) &&
                         rw_log_bytes(now->log) == rw_log_bytes(log->log) &&
                         rw_log_segments(now->log) == rw_log_segments(log->log);
    const int rc = rw_log_close(now->log, false);
    rollway_handle_free(now);
    return rc == RW_OK && matches;
}

/* The header forbids a child to use the log, but a program that calls daemon() after opening it
 * does. It may continue if the parent exits and the log has not changed. */
int rollway_lock_inherited(struct rollway_log *log)
{
    enum { PARENT_EXIT_MS = 1000 };
    if (rollway_lock(log, PARENT_EXIT_MS) == RW_OK && matches_files(log)) {
        log->is_inherited = false;
        return RW_OK;
    }
    rollway_unlock_inherited(log);
    return rollway_fail(log, RW_E_LOCKED, INHERITED, log->dir);
}
