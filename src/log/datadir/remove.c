/*
 * Deletes a log's directory without opening the log, so that a damaged one can be deleted too. The
 * directory is renamed first, which makes the deletion atomic; leftovers are removed at the next
 * start.
 */
#include <stdio.h>
#include <string.h>

#include "log/format/checkpoint.h"
#include "log/datadir/dir.h"
#include "log/format/path.h"
#include "log/write/write.h"

struct removal {
    const struct rw_env *env;
    const char *dir;
    int code; /* the first failure; the others go all the same */
};

/* All but the topic's id: what is left after a crash must not be taken for another topic's. */
static int remove_one(void *arg, const char *name)
{
    struct removal *r = arg;
    if (strcmp(name, RW_METADATA_NAME) == 0)
        return RW_OK;
    int rc = rw_file_unlink_in(r->env, r->dir, name);
    if (!r->code)
        r->code = rc;
    return RW_OK;
}

static int remove_dir(const struct rw_env *env, const char *dir, bool in_place)
{
    struct rw_vfs *vfs = env->vfs;
    struct removal r = {env, dir, RW_OK};
    int rc = vfs->ops->list(vfs, dir, remove_one, &r);
    if (!rc)
        rc = r.code;
    if (!rc && in_place)
        rc = vfs->ops->sync_dir(vfs, dir);
    if (!rc)
        rc = rw_file_unlink_in(env, dir, RW_METADATA_NAME);
    if (rc == RW_E_NOT_FOUND) /* it never got an id, or lost it the last time */
        rc = RW_OK;
    return rc ? rc : vfs->ops->rmdir(vfs, dir);
}

int rw_log_finish_remove(const struct rw_env *env, const char *dir)
{
    return remove_dir(env, dir, false);
}

static int name_aside(const struct rw_env *env, const char *dir, const char *suffix,
                      struct rw_path *ret_path)
{
    uint8_t random[16];
    env->rand->fill(env->rand, random, sizeof(random));
    return rw_log_name_aside(dir, rw_uuid_v4(random), suffix, ret_path);
}

int rw_log_set_aside(const struct rw_env *env, const char *dir)
{
    struct rw_path stray, parent;
    int rc = name_aside(env, dir, "stray", &stray);
    if (!rc)
        rc = rw_path_parent(&parent, dir);
    if (!rc)
        rc = env->vfs->ops->rename(env->vfs, dir, stray.s);
    return rc ? rc : env->vfs->ops->sync_dir(env->vfs, parent.s);
}

int rw_log_remove(const struct rw_env *env, const char *dir)
{
    struct rw_vfs *vfs = env->vfs;
    struct rw_path doomed, parent;
    int rc = name_aside(env, dir, "delete", &doomed);
    if (!rc)
        rc = rw_path_parent(&parent, dir);
    if (!rc)
        rc = vfs->ops->rename(vfs, dir, doomed.s);
    if (rc == RW_E_NOT_FOUND)
        return RW_OK;
    /* On a disk that is full to the last block there may be no room for a longer name. */
    if (rc == RW_E_FULL)
        return remove_dir(env, dir, true);
    if (!rc)
        rc = vfs->ops->sync_dir(vfs, parent.s);
    return rc ? rc : remove_dir(env, doomed.s, false);
}

int rw_log_destroy(struct rw_log *log)
{
    const struct rw_env *env = log->env;
    struct rw_path dir;
    int n = snprintf(dir.s, sizeof(dir.s), "%s", log->dir);
    (void)rw_log_close(log, false); /* nothing of it is to be kept */
    return n > 0 && (size_t)n < sizeof(dir.s) ? rw_log_remove(env, dir.s) : (int)RW_E_TOO_BIG;
}
