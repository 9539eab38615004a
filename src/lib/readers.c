/*
 * Named readers. Each has a file "reader-NAME.offset" with a lock of its own, so that read-only
 * handles can commit while another process writes the log.
 */
#include "lib/lib.h"

#include <stdio.h>

#include "base/order.h"
#include "lib/reader_file.h"
#include "lib/sent_offset.h"
#include "log/format/checkpoint.h"
#include "log/format/reader_name.h"

static int path_of(struct rollway_log *log, const char *reader, const char *ending,
                   struct rw_path *ret_path)
{
    char name[sizeof(RW_READER_PREFIX) + RW_READER_BYTES_MAX];
    const size_t n = rw_reader_span(reader);
    if (n == 0 || n > RW_READER_BYTES_MAX || reader[n])
        return rollway_fail(
            log, RW_E_INVAL,
            "a reader's name must have 1 to %d ASCII letters, digits, '.', '_' or '-'",
            RW_READER_BYTES_MAX);
    /* A broker truncates and moves its partitions without regard to these files. */
    if (log->is_partition)
        return rollway_fail(log, RW_E_UNSUPPORTED,
                            "%s is a broker's partition: use a consumer group to commit offsets",
                            log->dir);
    snprintf(name, sizeof(name), RW_READER_PREFIX "%.*s", RW_READER_BYTES_MAX, reader);
    return rollway_fail_code(log, rw_path_join(ret_path, log->dir, name, ending), log->dir);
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

/* Corruption is reported to that reader, and must stop neither its next commit nor the writer. */
static bool has_no_offset(int code)
{
    return code == RW_E_NOT_FOUND || code == RW_E_CORRUPT;
}

static int check_fence(struct rollway_log *log, uint64_t known)
{
    uint64_t generation;
    int rc = rollway_identity_check(log);
    if (!rc)
        rc = rollway_fence_generation(log, &generation);
    return rc || generation == known ? rc : RW_E_FENCED;
}

int rollway_reader_check_fence(struct rollway_log *log, const char *reader)
{
    return check_fence(log, rollway_fence_known(log, reader));
}

/* The check is made under the file's lock: a truncation either fences this commit or rewinds it.
 * It follows the open, so the file belongs to the log that passes the check. */
static int store(struct rollway_log *log, const char *path, int64_t offset, uint64_t generation)
{
    struct rw_file *file = NULL;
    int rc = rw_vfs_open(log->env->vfs, path, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    if (!rc)
        rc = rollway_lock_file(log, file, ROLLWAY_FILE_LOCK_MS);
    if (!rc)
        rc = check_fence(log, generation);
    if (!rc)
        rc = rollway_reader_file_store(file, log->dir, offset);
    if (rc == RW_E_FULL && file && rollway_reserve_release(log)) {
        rc = rollway_reader_file_store(file, log->dir, offset);
        rollway_reserve_fill(log);
    }
    rw_file_close(file);
    return rc;
}

static int report_fence(struct rollway_log *log, const char *reader, int64_t offset)
{
    const int rc = rollway_identity_check(log);
    return rc ? rc
              : rollway_fail(log, RW_E_FENCED,
                             "cannot commit offset %lld: the log was truncated; reader %s must "
                             "fetch its committed offset and read again from there",
                             (long long)offset, reader);
}

static int commit_to_file(struct rollway_log *log, const char *reader, const char *ending,
                          int64_t offset)
{
    struct rw_path path;
    int rc = path_of(log, reader, ending, &path);
    if (!rc)
        rc = rollway_identity_check(log);
    if (!rc)
        rc = rollway_identity_assign(log);
    if (!rc)
        rc = rollway_log_refresh(log);
    if (rc)
        return rc;
    const uint64_t generation = rollway_fence_known(log, reader);
    const int64_t end = rollway_log_end_offset(log);
    const bool is_inside = offset >= 0 && offset <= end;
    rc = is_inside ? store(log, path.s, offset, generation) : check_fence(log, generation);
    if (rc == RW_E_FENCED)
        return report_fence(log, reader, offset);
    if (!rc && !is_inside)
        return rollway_fail(log, RW_E_RANGE,
                            "cannot commit offset %lld: it is outside of [0, %lld]",
                            (long long)offset, (long long)end);
    return rollway_fail_code(log, rc, path.s);
}

int rollway_log_commit(struct rollway_log *log, const char *reader, int64_t offset)
{
    return log && reader ? commit_to_file(log, reader, RW_READER_SUFFIX, offset)
                         : rollway_fail_null(log);
}

int rollway_sent_offset_store(struct rollway_log *log, const char *reader, int64_t offset)
{
    return commit_to_file(log, reader, RW_READER_SENT_SUFFIX, offset);
}

int rollway_sent_offset_load(struct rollway_log *log, const char *reader, int64_t *ret_offset)
{
    struct rw_path path;
    int64_t offset = INT64_MAX;
    int rc = path_of(log, reader, RW_READER_SENT_SUFFIX, &path);
    if (rc)
        return rc;
    rc = load(log, path.s, &offset);
    if (rc && !has_no_offset(rc))
        return rollway_fail_code(log, rc, path.s);
    *ret_offset = rw_min(offset, rollway_log_end_offset(log));
    return RW_OK;
}

int rollway_log_committed(struct rollway_log *log, const char *reader, int64_t *ret_offset)
{
    struct rw_path path;
    int64_t offset;
    uint64_t generation;
    if (!log || !reader || !ret_offset)
        return rollway_fail_null(log);
    int rc = path_of(log, reader, RW_READER_SUFFIX, &path);
    if (!rc)
        rc = rollway_identity_check(log);
    if (!rc)
        rc = rollway_fence_generation(log, &generation);
    if (!rc)
        rc = rollway_log_refresh(log);
    if (rc)
        return rc;
    /* After a power failure, a reader may start before the writer has rewound its offset. */
    const int64_t end = rollway_log_end_offset(log);
    rc = load(log, path.s, &offset);
    if ((!rc || has_no_offset(rc)) && rollway_fence_lift(log, reader, generation))
        rc = RW_E_NOMEM;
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
    int rc = path_of(log, reader, RW_READER_SUFFIX, &path);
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
    bool is_needed;
};

static bool holds_offset(const char *name)
{
    return rw_reader_is_file_name(name) || rw_reader_has_file_name(name, RW_READER_SENT_SUFFIX);
}

static int rewind_reader(void *arg, const char *name)
{
    const struct rewind *r = arg;
    struct rw_file *file = NULL;
    int64_t offset;
    if (!holds_offset(name))
        return RW_OK;
    int rc = rw_file_open_in(r->log->env, r->log->dir, name, RW_OPEN_WRITE, &file);
    if (!rc)
        rc = rollway_lock_file(r->log, file, ROLLWAY_FILE_LOCK_MS);
    if (!rc)
        rc = rollway_reader_file_load(file, &offset);
    if (!rc && offset > r->end)
        rc = rollway_reader_file_store(file, r->log->dir, r->end);
    rw_file_close(file);
    return has_no_offset(rc) ? RW_OK : rc;
}

int rollway_rewind_readers(struct rollway_log *log, int64_t end)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rewind r = {.log = log, .end = end};
    const int rc = log->is_partition ? RW_OK : rollway_fence_raise(log);
    return rc ? rc : vfs->ops->list(vfs, log->dir, rewind_reader, &r);
}

static int check_reader(void *arg, const char *name)
{
    struct rewind *r = arg;
    struct rw_path path;
    int64_t offset;
    if (!holds_offset(name))
        return RW_OK;
    int rc = rw_path_join(&path, r->log->dir, name, NULL);
    if (!rc)
        rc = load(r->log, path.s, &offset);
    r->is_needed |= !rc && offset > r->end;
    return has_no_offset(rc) ? RW_OK : rc;
}

int rollway_recover_readers(struct rollway_log *log)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rewind r = {.log = log, .end = rw_log_end(log->log)};
    int rc = vfs->ops->list(vfs, log->dir, check_reader, &r);
    if (!rc && r.is_needed)
        rc = rollway_rewind_readers(log, r.end);
    if (rc)
        return rollway_fail_code(log, rc, "rewinding committed offsets");
    rc = rollway_fence_open(log);
    return rc ? rc : rollway_identity_assign(log);
}

struct lowest {
    struct rollway_log *log;
    int64_t offset;
};

/* A reader without a valid commit may need every record. */
static int lower_to_reader(void *arg, const char *name)
{
    struct lowest *lowest = arg;
    struct rw_path path;
    int64_t offset = 0;
    if (!rw_reader_is_file_name(name))
        return RW_OK;
    int rc = rw_path_join(&path, lowest->log->dir, name, NULL);
    if (!rc)
        rc = load(lowest->log, path.s, &offset);
    lowest->offset = rw_min(lowest->offset, offset);
    return rc == RW_E_NOT_FOUND ? RW_OK : rollway_fail_code(lowest->log, rc, path.s);
}

int rollway_committed_by_all(struct rollway_log *log, int64_t *ret_offset)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct lowest lowest = {.log = log, .offset = INT64_MAX};
    const int rc = vfs->ops->list(vfs, log->dir, lower_to_reader, &lowest);
    if (!rc)
        *ret_offset = lowest.offset == INT64_MAX ? 0 : lowest.offset;
    return rc;
}
