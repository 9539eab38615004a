/* rollway_log_compact(): passes of log/compact/ on the caller's thread. */
#include "lib/lib.h"

#include "log/compact/compact.h"

#define MAP_BYTES_DEFAULT           (128 << 20)
#define DELETE_RETENTION_MS_DEFAULT 86400000

static int configure(struct rollway_log *log, const struct rollway_compact_options *options,
                     struct rw_compaction_args *ret_args)
{
    struct rw_compaction_backlog backlog;
    int rc = rollway_write_buffer(log);
    if (!rc)
        rc = rw_log_roll(log->log);
    if (rc)
        return rc;
    log->config.min_compaction_lag_ms = options->min_lag_ms;
    log->config.delete_retention_ms =
        options->delete_retention_ms ? options->delete_retention_ms : DELETE_RETENTION_MS_DEFAULT;
    rw_log_configure(log->log, &log->config);
    const int64_t first_txn = rw_log_first_txn(log->log);
    rw_compaction_backlog(log->log, first_txn < 0 ? INT64_MAX : first_txn,
                          rw_wall_ms(log->env->clock), &backlog);
    *ret_args = (struct rw_compaction_args){
        .below = backlog.below,
        .keeps_keyless = true,
        .map_bytes = options->memory_bytes ? (size_t)options->memory_bytes : MAP_BYTES_DEFAULT,
        .map_load_factor = 0.9,
        .io_bytes = 256 << 10};
    return RW_OK;
}

/* `append` is held, and released while the files are read and written. */
static int run_pass(struct rollway_log *log, const struct rw_compaction_args *args,
                    struct rw_compaction_stats *ret_stats)
{
    struct rw_compaction *c;
    int rc = rw_compaction_begin(log->log, args, &c);
    if (rc)
        return rc;
    do {
        rollway_unlock_append(log);
        rc = rw_compaction_step(c, UINT64_MAX);
        rollway_lock_append(log);
        if (rc == RW_COMPACTION_INSTALL)
            rw_compaction_install(c);
    } while (rc > 0);
    *ret_stats = *rw_compaction_stats(c);
    rw_compaction_end(c);
    return rc;
}

int rollway_log_compact(struct rollway_log *log, const struct rollway_compact_options *options,
                        int64_t *ret_bytes_freed)
{
    static const struct rollway_compact_options defaults = {.size = sizeof(defaults)};
    int rc = rollway_check_writable(log);
    if (rc)
        return rc;
    if (!options)
        options = &defaults;
    if (options->size < sizeof(*options))
        return rollway_fail(log, RW_E_INVAL, "options.size is not set");
    if (options->delete_retention_ms < 0 || options->min_lag_ms < 0 || options->memory_bytes < 0)
        return rollway_fail(log, RW_E_INVAL, "options of a compaction must not be negative");
    if (log->share)
        return rollway_forward(
            log,
            &(struct rollway_request){.kind = ROLLWAY_COMPACT,
                                      .compaction = {options->delete_retention_ms,
                                                     options->min_lag_ms, options->memory_bytes}},
            ret_bytes_freed);

    struct rw_compaction_args args;
    struct rw_compaction_stats stats = {.map_was_full = true};
    int64_t freed = 0;
    rollway_lock_compact(log);
    rollway_lock_append(log);
    rc = configure(log, options, &args);
    while (!rc && stats.map_was_full) {
        rc = run_pass(log, &args, &stats);
        freed += stats.bytes_freed;
    }
    if (!rc)
        rc = rollway_save_state(log, INT64_MAX);
    rollway_unlock_append(log);
    rollway_unlock_compact(log);
    if (!rc && ret_bytes_freed)
        *ret_bytes_freed = freed;
    return rollway_fail_code(log, rc, "compaction");
}
