/*
 * Classifies a directory, which decides where the lock, the checkpoints and the clean-close mark
 * are:
 *
 *   a standalone log                          in the directory itself
 *   a partition of a data directory           in the data directory, shared by all partitions
 *   a data directory (has meta.properties)    not a log: refused
 *   a broker's partition, mounted alone       unknown, so it is never written
 *
 * Paths are resolved by the kernel: a symbolic link, "." and a trailing slash share one lock.
 */
#include "lib/lib.h"

#include <string.h>

#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "os/os.h"

static bool is_data_dir(const struct rw_env *env, const char *dir)
{
    return rw_file_is_in(env, dir, RW_IDENTITY_FILE);
}

/* A bind mount of a partition shows nothing of the data directory: neither the lock that its broker
 * holds, nor its recovery point. A copy has partition.metadata too, but nothing is mounted on
 * it. */
static bool is_mounted_partition(struct rollway_log *log, const char *dir)
{
    return rw_file_is_in(log->env, dir, RW_METADATA_NAME) && rw_os_is_mounted(dir);
}

static bool is_partition_name(const char *dir)
{
    char topic[sizeof(struct rw_path)];
    int32_t partition;
    return rw_name_partition(strrchr(dir, '/') + 1, topic, &partition);
}

static int see_name(void *arg, const char *name)
{
    int64_t base;
    const char *suffix;
    if (strcmp(name, RW_EPOCHS_NAME) == 0 || rw_name_parse(name, &base, &suffix))
        *(bool *)arg = true;
    return RW_OK;
}

static int check_exists(struct rollway_log *log)
{
    bool found = false;
    int rc = log->env->vfs->ops->list(log->env->vfs, log->dir, see_name, &found);
    if (rc)
        return rollway_fail_code(log, rc, log->dir);
    return found ? RW_OK : rollway_fail(log, RW_E_NOT_FOUND, "%s holds no log", log->dir);
}

bool rollway_find_partition(const struct rw_env *env, const char *dir, struct rw_path *ret_path)
{
    struct rw_path entry, parent;
    if (rw_os_real_entry(dir, entry.s, sizeof(entry.s)) || !is_partition_name(entry.s) ||
        rw_path_parent(&parent, entry.s) || !is_data_dir(env, parent.s))
        return false;
    *ret_path = entry;
    return true;
}

int rollway_find_place(struct rollway_log *log)
{
    struct rw_path real, parent;
    int rc = rollway_find_partition(log->env, log->dir, &real)
                 ? RW_OK
                 : rw_os_real_path(log->dir, real.s, sizeof(real.s));
    if (!rc)
        rc = rw_path_parent(&parent, real.s);
    if (rc)
        return rollway_fail_code(log, rc, log->dir);
    if (is_data_dir(log->env, real.s))
        return rollway_fail(log, RW_E_INVAL,
                            "%s is the data directory of a broker: name one of the logs in it",
                            log->dir);
    log->is_partition = is_partition_name(real.s) && is_data_dir(log->env, parent.s);
    if (!log->is_partition && !log->options.read_only && is_mounted_partition(log, real.s))
        return rollway_fail(
            log, RW_E_INVAL,
            "%s is a broker's partition that is mounted without its data directory, in "
            "which its lock and recovery point are: name it there, or copy it",
            log->dir);
    char *dir = rw_strdup(real.s);
    log->home = rw_strdup(log->is_partition ? parent.s : real.s);
    if (!dir || !log->home) {
        rw_free(dir);
        return rollway_fail(log, RW_E_NOMEM, "out of memory");
    }
    rw_free(log->dir);
    log->dir = dir;
    return log->options.must_exist || log->options.read_only ? check_exists(log) : RW_OK;
}
