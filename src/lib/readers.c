/*
 * Named readers. Each has a file "reader-NAME.offset" with a lock of its own, so that read-only
 * handles can commit while another process writes the log.
 */
#include "lib/lib.h"

#include <stdio.h>
#include <string.h>

#include "base/order.h"
#include "lib/reader_file.h"
#include "log/checkpoint.h"

#define PREFIX          "reader-"
#define SUFFIX          ".offset"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

enum { NAME_BYTES_MAX = 200, LOCK_TIMEOUT_MS = 60000 };

static int path_of(struct rollway_log *log, const char *reader, struct rw_path *ret_path)
{
    char name[sizeof(PREFIX) + NAME_BYTES_MAX];
    const size_t n = strspn(reader, NAME_CHARACTERS);
    if (n == 0 || n > NAME_BYTES_MAX || reader[n])
        return rollway_fail(
            log, RW_E_INVAL,
            "a reader's name must have 1 to %d ASCII letters, digits, '.', '_' or '-'",
            NAME_BYTES_MAX);
    /* A broker truncates and moves its partitions without regard to these files. */
    if (log->is_partition)
        return rollway_fail(log, RW_E_UNSUPPORTED,
                            "%s is a broker's partition: use a consumer group to commit offsets",
                            log->dir);
    snprintf(name, sizeof(name), PREFIX "%.*s", NAME_BYTES_MAX, reader);
    return rollway_fail_code(log, rw_path_join(ret_path, log->dir, name, SUFFIX), log->dir);
}

static int load(struct rollway_log *log, const char *path, int64_t *ret_offset)
{
    struct rw_file *file = NULL;
    int rc = rw_vfs_open(log->env->vfs, path, RW_OPEN_READ, &file);
    if (!rc)
        rc = rollway_reader_file_load(file, ret_offset);
    rw_file_close(file);
    return rc;
}

static int store(struct rollway_log *log, const char *path, int64_t offset)
{
    struct rw_file *file = NULL;
    int rc = rw_vfs_open(log->env->vfs, path, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    if (!rc)
        rc = rollway_lock_file(log, file, LOCK_TIMEOUT_MS);
    if (!rc)
        rc = rollway_reader_file_store(file, log->dir, offset);
    rw_file_close(file);
    return rc;
}

int rollway_log_commit(struct rollway_log *log, const char *reader, int64_t offset)
{
    struct rw_path path;
    if (!log || !reader)
        return rollway_fail_null(log);
    int rc = path_of(log, reader, &path);
    if (!rc)
        rc = rollway_log_refresh(log);
    if (rc)
        return rc;
    const int64_t end = rollway_log_end_offset(log);
    if (offset < 0 || offset > end)
        return rollway_fail(log, RW_E_RANGE,
                            "cannot commit offset %lld: it is outside of [0, %lld]",
                            (long long)offset, (long long)end);
    return rollway_fail_code(log, store(log, path.s, offset), path.s);
}

int rollway_log_committed(struct rollway_log *log, const char *reader, int64_t *ret_offset)
{
    struct rw_path path;
    int64_t offset;
    if (!log || !reader || !ret_offset)
        return rollway_fail_null(log);
    int rc = path_of(log, reader, &path);
    if (!rc)
        rc = rollway_log_refresh(log);
    if (rc)
        return rc;
    /* After a power failure, a reader may start before the writer has rewound its offset. */
    const int64_t end = rollway_log_end_offset(log);
    rc = load(log, path.s, &offset);
    if (rc == RW_E_NOT_FOUND)
        return rollway_fail(log, rc, "reader %s has no committed offset", reader);
    if (!rc)
        *ret_offset = rw_min(offset, end);
    return rollway_fail_code(log, rc, path.s);
}

int rollway_log_forget(struct rollway_log *log, const char *reader)
{
    struct rw_path path;
    if (!log || !reader)
        return rollway_fail_null(log);
    int rc = path_of(log, reader, &path);
    if (rc)
        return rc;
    rc = rw_file_remove(log->env, path.s);
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    return rollway_fail_code(log, rc, path.s);
}

struct rewind {
    struct rollway_log *log;
    int64_t end;
};

static int rewind_reader(void *arg, const char *name)
{
    const struct rewind *r = arg;
    struct rw_path path;
    int64_t offset;
    if (strncmp(name, PREFIX, strlen(PREFIX)) != 0 || !rw_name_ends(name, SUFFIX))
        return RW_OK;
    int rc = rw_path_join(&path, r->log->dir, name, NULL);
    if (!rc)
        rc = load(r->log, path.s, &offset);
    if (!rc && offset > r->end)
        return store(r->log, path.s, r->end);
    /* Corruption is reported to that reader, and must not stop the writer. */
    return rc == RW_E_NOT_FOUND || rc == RW_E_CORRUPT ? RW_OK : rc;
}

int rollway_rewind_readers(struct rollway_log *log, int64_t end)
{
    struct rw_vfs *vfs = log->env->vfs;
    const int rc = vfs->ops->list(vfs, log->dir, rewind_reader, &(struct rewind){log, end});
    return rollway_fail_code(log, rc, "rewinding committed offsets");
}
