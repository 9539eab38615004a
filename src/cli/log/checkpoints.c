/*
 * Reads a log's start offset and recovery point: from the data directory's checkpoints for a
 * partition, from its own directory for a standalone log. Never writes, and takes no lock.
 */
#include "cli/log/checkpoints.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include "base/order.h"
#include "metalog/state_file.h"
#include "cli/log/common.h"
#include "lib/lib.h"
#include "log/format/checkpoint.h"
#include "log/follow/refresh.h"
#include "os/os.h"

bool rw_log_is_data_dir(const char *dir)
{
    return rw_file_is_in(rw_os_env(), dir, RW_IDENTITY_FILE);
}

int rw_log_beside_find(const char *dir, struct rw_log_beside *ret)
{
    static_assert(sizeof(ret->real.s) >= PATH_MAX, "realpath() writes as much");
    if (!rollway_find_partition(rw_os_env(), dir, &ret->real) && !realpath(dir, ret->real.s))
        return rw_os_fail(errno, "open", dir);
    int rc = rw_path_parent(&ret->parent, ret->real.s);
    if (rc)
        return rc;
    const char *slash = strrchr(ret->real.s, '/');
    ret->name = slash ? slash + 1 : ret->real.s;
    return RW_OK;
}

/* 0: not known. A controller says what is wrong with the file when it starts. */
static int64_t metadata_mark(const char *dir)
{
    struct rw_quorum_state state;
    return rw_quorum_state_read(rw_os_env(), dir, -1, &state) ? 0 : state.synced.end;
}

int rw_log_beside_read(struct rw_log_home *home, const char *dir, struct rw_log_beside *ret)
{
    struct rw_log_home once = {0};
    char topic[sizeof(ret->real.s)];
    int32_t partition = 0;
    int rc = rw_log_beside_find(dir, ret);
    if (rc)
        return rc;
    ret->partition =
        rw_log_is_data_dir(ret->parent.s) && rw_name_partition(ret->name, topic, &partition);
    home = home ? home : &once;
    rw_log_home_enter(home, ret->partition ? &ret->parent : &ret->real, !ret->partition);
    rc = rw_inventory_look_up(&home->inventory, ret->name, &ret->facts);
    rw_log_home_deinit(&once);
    if (rc)
        return rc;
    if (ret->partition && strcmp(ret->name, RW_METADATA_LOG_NAME) == 0)
        ret->facts.closed_end = rw_max(ret->facts.closed_end, metadata_mark(ret->real.s));
    ret->start = rw_max(ret->facts.start, 0);
    ret->recovery = rw_log_synced_end(&ret->facts);
    return RW_OK;
}

bool rw_log_is_short(struct rw_log_home *home, struct rw_log_beside *before, struct rw_log *log,
                     const struct rw_log_found *found)
{
    struct rw_log_beside now;
    const int64_t listed = before->recovery, marked = rw_log_marked_end(log);
    before->facts.closed_end = rw_max(before->facts.closed_end, marked);
    before->recovery = rw_max(listed, marked);
    return rw_log_judge(&before->facts, found).kind == RW_LOG_IS_SHORT &&
           rw_log_beside_read(home, before->real.s, &now) == RW_OK && now.recovery >= listed;
}

/* To a broker, the lines of a partition without an id may be those of a deleted namesake. */
static bool would_lose_its_start(const struct rw_log_beside *log)
{
    struct rw_uuid id;
    return log->partition && log->start > 0 && strcmp(log->name, RW_METADATA_LOG_NAME) != 0 &&
           rw_partition_meta_load(rw_os_env(), log->real.s, &id) == RW_E_NOT_FOUND &&
           rw_log_is_log_dir(log->real.s);
}

int rw_log_beside_report(struct rw_cli *cli, struct rw_log_home *home, const char *dir,
                         enum rw_home_strictness strictness)
{
    struct rw_log_beside log;
    const int exit_code = rw_log_home_report(cli, home, strictness);
    if (rw_log_beside_read(home, dir, &log) || !would_lose_its_start(&log))
        return exit_code;
    return rw_cli_fail(
        cli, RW_EXIT_UNHEALTHY, "restore it, or delete those records again",
        "%s/" RW_METADATA_NAME " is missing, so records that were deleted may return", dir);
}
