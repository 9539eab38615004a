/* Creates and compares the identity of a log. identity.h describes it. */
#include "lib/lib.h"

#include "log/format/checkpoint.h"

#define ID_NAME "log-id"

enum { ID_CHARS = RW_UUID_TEXT_SIZE - 1 };

static int inode_of(const struct rollway_log *log, const char *name, uint64_t *ret_id)
{
    struct rw_path path;
    struct rw_stat st;
    int rc = rw_path_join(&path, log->dir, name, NULL);
    if (!rc)
        rc = log->env->vfs->ops->stat(log->env->vfs, path.s, &st);
    if (!rc)
        *ret_id = st.id;
    return rc;
}

static int pin_file(struct rollway_log *log)
{
    struct rollway_identity *identity = &log->fence.identity;
    int rc = inode_of(log, ID_NAME, &identity->file_id);
    if (!rc)
        rc = rw_file_open_in(log->env, log->dir, ID_NAME, RW_OPEN_READ, &identity->file);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rollway_identity_open(struct rollway_log *log)
{
    if (log->is_partition || log->fence.identity.file)
        return RW_OK;
    const int rc = inode_of(log, ".", &log->fence.identity.dir_id);
    return rollway_fail_code(log, rc ? rc : pin_file(log), log->dir);
}

static int compare_inodes(struct rollway_log *log)
{
    const struct rollway_identity *identity = &log->fence.identity;
    uint64_t id = 0;
    const int rc = inode_of(log, identity->file ? ID_NAME : ".", &id);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_E_FENCED : rc;
    if (id != (identity->file ? identity->file_id : identity->dir_id))
        return RW_E_FENCED;
    return identity->file ? RW_OK : pin_file(log);
}

int rollway_identity_check(struct rollway_log *log)
{
    if (log->is_partition)
        return RW_OK;
    rollway_lock_append(log);
    const int rc = compare_inodes(log);
    rollway_unlock_append(log);
    if (rc == RW_E_FENCED)
        return rollway_fail(log, rc,
                            "%s was deleted or replaced after it was opened: open it again, and "
                            "read from the committed offset",
                            log->dir);
    return rollway_fail_code(log, rc, log->dir);
}

/* RW_E_NOT_FOUND also for a file whose content a crash has lost. */
static int read_id(struct rw_file *file, struct rw_uuid *ret_id)
{
    char text[ID_CHARS];
    size_t n;
    const int rc = rw_file_read_at(file, 0, text, sizeof(text), &n);
    if (rc)
        return rc;
    return rw_uuid_parse((struct rw_str){text, (int32_t)n}, ret_id) ? RW_OK : RW_E_NOT_FOUND;
}

static int write_id(const struct rollway_log *log, struct rw_file *file)
{
    uint8_t random[sizeof(struct rw_uuid)];
    char text[RW_UUID_TEXT_SIZE];
    log->env->rand->fill(log->env->rand, random, sizeof(random));
    rw_uuid_format(rw_uuid_v4(random), text);
    text[ID_CHARS] = '\n';
    return rw_file_write_at(file, 0, text, sizeof(text));
}

/* The writer and several readers may try at once. The file is never replaced, since open handles
 * would take that for another log. */
static int create_id(struct rollway_log *log)
{
    struct rw_file *file = NULL;
    struct rw_uuid id;
    int rc = rw_file_open_in(log->env, log->dir, ID_NAME, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    if (!rc)
        rc = rollway_lock_file(log, file, ROLLWAY_FILE_LOCK_MS);
    if (!rc && (rc = read_id(file, &id)) == RW_E_NOT_FOUND)
        rc = write_id(log, file);
    rw_file_close(file);
    return rc;
}

static int load_id(const struct rollway_log *log, bool syncs, struct rw_uuid *ret_id)
{
    struct rw_file *file = NULL;
    int rc = rw_file_open_in(log->env, log->dir, ID_NAME, RW_OPEN_READ, &file);
    if (!rc)
        rc = read_id(file, ret_id);
    if (!rc && syncs)
        rc = file->ops->sync_data(file);
    rw_file_close(file);
    return rc || !syncs ? rc : log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
}

int rollway_identity_assign(struct rollway_log *log)
{
    struct rw_uuid id;
    if (log->is_partition)
        return RW_OK;
    int rc = load_id(log, false, &id);
    if (rc == RW_E_NOT_FOUND)
        rc = create_id(log);
    return rc && rc != RW_E_FULL ? rollway_fail_code(log, rc, log->dir)
                                 : rollway_identity_check(log);
}

int rollway_identity_fetch(struct rollway_log *log, struct rw_uuid *ret_id)
{
    int rc = load_id(log, true, ret_id);
    if (rc == RW_E_NOT_FOUND && (rc = create_id(log)) == RW_OK)
        rc = load_id(log, true, ret_id);
    return rc ? rollway_fail_code(log, rc, log->dir) : rollway_identity_check(log);
}
