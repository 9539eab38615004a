/*
 * Reads a log's start offset and recovery point: from the data directory's checkpoints for a
 * partition, from its own directory for a standalone log. Never writes, and takes no lock.
 */
#include "cli/log/checkpoints.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/order.h"
#include "lib/lib.h"
#include "log/checkpoint.h"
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

static int note_snapshot(void *arg, const char *name)
{
    int64_t *highest = arg, offset;
    const char *suffix;
    if (rw_name_parse(name, &offset, &suffix) && strcmp(suffix, RW_SUFFIX_SNAPSHOT) == 0)
        *highest = rw_max(*highest, offset);
    return RW_OK;
}

/* The checkpoints do not list the metadata log, but a clean stop leaves a snapshot of producers at
 * its end. 0: not known. */
static int64_t metadata_end_at_stop(const struct rw_log_beside *log)
{
    struct rw_vfs *vfs = rw_os_env()->vfs;
    int64_t end = 0;
    if (strcmp(log->name, RW_METADATA_LOG_NAME) != 0 ||
        !rw_file_is_in(rw_os_env(), log->parent.s, RW_CLEAN_NAME))
        return 0;
    return vfs->ops->list(vfs, log->real.s, note_snapshot, &end) ? 0 : end;
}

int rw_log_beside_read(const char *dir, struct rw_log_beside *ret)
{
    char topic[sizeof(ret->real.s)];
    int32_t partition = 0;
    const int rc = rw_log_beside_find(dir, ret);
    if (rc)
        return rc;
    int64_t start = rw_checkpoint_find(rw_os_env(), ret->real.s, RW_START_NAME, "", 0).last;
    int64_t recovery = rw_checkpoint_find(rw_os_env(), ret->real.s, RW_RECOVERY_NAME, "", 0).last;
    ret->high_watermark = -1;
    ret->partition =
        rw_log_is_data_dir(ret->parent.s) && rw_name_partition(ret->name, topic, &partition);
    if (ret->partition) {
        const char *parent = ret->parent.s;
        int64_t other =
            rw_checkpoint_find(rw_os_env(), parent, RW_START_NAME, topic, partition).offset;
        start = other > start ? other : start;
        recovery =
            rw_checkpoint_find(rw_os_env(), parent, RW_RECOVERY_NAME, topic, partition).offset;
        recovery = rw_max(recovery, metadata_end_at_stop(ret));
        ret->high_watermark =
            rw_checkpoint_find(rw_os_env(), parent, RW_HIGH_WATERMARK_NAME, topic, partition)
                .offset;
    }
    ret->start = start > 0 ? start : 0;
    ret->recovery = recovery > 0 ? recovery : 0;
    return RW_OK;
}

bool rw_log_is_short(const char *dir, int64_t end, int64_t recovery)
{
    struct rw_log_beside now;
    return end < recovery && rw_log_beside_read(dir, &now) == RW_OK && now.recovery >= recovery;
}

/* ---- noting ---- */

struct noting {
    struct rw_buf lines; /* "topic partition offset\n" of other logs */
    int n;
    const char *topic;
    int32_t partition;
};

static int keep_line(void *arg, char *line)
{
    struct noting *s = arg;
    int32_t partition;
    int64_t offset;
    int rc = rw_checkpoint_line(line, &partition, &offset);
    if (rc || (partition == s->partition && strcmp(line, s->topic) == 0))
        return rc;
    rw_buf_printf(&s->lines, "%s %" PRId32 " %" PRId64 "\n", line, partition, offset);
    s->n++;
    return RW_OK;
}

static int load_lines(const char *path, struct noting *s)
{
    struct rw_buf text;
    rw_buf_init(&text);
    int rc = rw_file_load(rw_os_env(), path, &text);
    if (!rc)
        rc = rw_checkpoint_parse((const char *)text.p, text.n, keep_line, s);
    rw_buf_deinit(&text);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_log_note(const char *data_dir, const char *checkpoint, const char *name, int64_t offset)
{
    char topic[512];
    struct rw_path path;
    struct rw_buf text;
    struct noting s = {.topic = topic};
    if (strlen(name) >= sizeof(topic))
        return RW_E_TOO_BIG;
    if (!rw_name_partition(name, topic, &s.partition)) {
        /* A log of its own may be called anything; a line is three words. */
        snprintf(topic, sizeof(topic), "%s", name);
        for (char *c = topic; *c; c++)
            if (*c == ' ' || *c == '\n')
                *c = '_';
    }
    rw_buf_init(&text);
    rw_buf_init(&s.lines);
    int rc = rw_path_join(&path, data_dir, checkpoint, NULL);
    if (!rc)
        rc = load_lines(path.s, &s);
    rw_buf_printf(&text, "0\n%d\n", s.n + 1);
    rw_buf_add(&text, s.lines.p, s.lines.n);
    rw_buf_printf(&text, "%s %" PRId32 " %" PRId64 "\n", topic, s.partition, offset);
    if (!rc)
        rc = text.failed || s.lines.failed
                 ? RW_E_NOMEM
                 : rw_file_replace(rw_os_env(), path.s, text.p, text.n, true);
    rw_buf_deinit(&s.lines);
    rw_buf_deinit(&text);
    return rc;
}
