/* See files.h. */
#include "log/segment/files.h"

#include "log/descriptors.h"

int rw_log_fail(struct rw_log *log, int code, const char *what, int64_t offset)
{
    int expected = RW_OK;
    if (atomic_compare_exchange_strong(&log->files.failure, &expected, code))
        rw_diag(log->env->diag, RW_ERROR, "log", "the log goes offline", rw_kv_str("dir", log->dir),
                rw_kv_str("while", what), rw_kv_int("offset", offset), rw_kv_code("error", code));
    /* RW_E_FULL is a promise that nothing was done and the log stays online: to be tried again. */
    return code == RW_E_FULL ? RW_E_IO : code;
}

int rw_log_state(const struct rw_log *log)
{
    return atomic_load(&log->files.failure);
}

int32_t rw_log_descriptors(uint64_t segments)
{
    enum { MOST = RW_LOG_FILES + RW_IDLE_FILES_MAX + RW_DIRTY_FILES_MAX };
    return segments < MOST / RW_LOG_FILES ? (int32_t)segments * RW_LOG_FILES : MOST;
}

bool rw_log_wants_flush(const struct rw_log *log)
{
    return rw_file_cache_dirty(log->files.cache) > RW_DIRTY_FILES_MAX - 2 * RW_LOG_FILES;
}

bool rw_log_has_room_to_roll(const struct rw_log *log)
{
    return rw_file_cache_dirty(log->files.cache) <= RW_DIRTY_FILES_MAX - RW_LOG_FILES;
}

void rw_log_note_name_change(struct rw_log *log)
{
    log->files.dir_changes++;
}

void rw_log_note_entries(struct rw_log *log, enum rw_entries_found entries)
{
    log->files.entries = entries;
}

void rw_log_exchange_files(struct rw_log *log, struct rw_log *other)
{
    struct rw_file_cache *cache = log->files.cache;
    log->files.cache = other->files.cache;
    log->files.entries = other->files.entries;
    other->files.cache = cache;
}
