/*
 * Summaries of closed logs. They are a hint: what they say counts only while the files have the
 * traces that a clean close left, so that none can be taken for true after another program, or an
 * older version of this one, has written to the log.
 */
#include "log/datadir/summary.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/order.h"
#include "log/write/write.h"

void rw_log_summary_init(struct rw_log_summary *s)
{
    *s = (struct rw_log_summary){.start_epoch = -1, .latest_epoch = -1, .oldest_ms = INT64_MAX};
}

void rw_log_summarize(struct rw_log *log, struct rw_log_summary *ret_summary)
{
    struct rw_log_summary s;
    rw_log_summary_init(&s);
    rw_log_lock(log);
    s.start = atomic_load(&log->state.start);
    s.end = atomic_load(&log->state.end);
    s.start_epoch = rw_epochs_at(&log->state.epochs, s.start);
    s.latest_epoch = rw_epochs_latest(&log->state.epochs);
    s.bytes = log->state.bytes;
    rw_log_unlock(log);
    /* Segments are the writer's to add and to remove. */
    s.oldest_bytes = log->state.segments[0]->size;
    s.oldest_end = rw_log_segment_end(log, 0);
    if (s.oldest_bytes || log->state.segments_n > 1)
        s.oldest_ms = rw_log_newest_ms(log, log->state.segments[0]);
    *ret_summary = s;
}

static int trace(const struct rw_env *env, const char *dir, int64_t base,
                 struct rw_log_traces *ret_traces)
{
    struct rw_path path;
    struct rw_stat names, log, manifest;
    int rc = env->vfs->ops->stat(env->vfs, dir, &names);
    if (!rc)
        rc = rw_segment_stat(env, dir, base, &log);
    if (!rc)
        rc = rw_path_join(&path, dir, RW_MANIFEST_NAME, NULL);
    if (rc)
        return rc;
    if (env->vfs->ops->stat(env->vfs, path.s, &manifest) == RW_OK) /* it changes in place */
        names.mtime_ms = rw_max(names.mtime_ms, manifest.mtime_ms);
    *ret_traces =
        (struct rw_log_traces){names.id, names.mtime_ms, base, log.id, log.size, log.mtime_ms};
    return RW_OK;
}

int rw_log_close_traced(struct rw_log *log, struct rw_log_traces *ret_traces)
{
    const struct rw_env *env = log->env;
    const int64_t base = rw_log_active(log)->base;
    const uint64_t size = rw_log_active(log)->size;
    const bool is_to_open = rw_log_first_txn(log) >= 0 || rw_log_is_damaged(log) ||
                            rw_log_must_be_copied(log) || rw_log_was_short(log);
    struct rw_path dir;
    int n = snprintf(dir.s, sizeof(dir.s), "%s", log->dir);
    int rc = rw_log_close(log, true);
    if (!rc && (size_t)n >= sizeof(dir.s))
        rc = RW_E_TOO_BIG;
    if (!rc)
        rc = trace(env, dir.s, base, ret_traces);
    /* Without traces the next start opens the log. It has to when somebody cut the file, and to
     * learn the last stable offset or the damage, which a summary does not hold. */
    if (!rc && (ret_traces->log_bytes < size || is_to_open))
        *ret_traces = (struct rw_log_traces){0};
    return rc;
}

bool rw_log_is_untouched(const struct rw_env *env, const char *dir,
                         const struct rw_log_traces *traces)
{
    struct rw_log_traces now = {0};
    return trace(env, dir, traces->base, &now) == RW_OK && now.dir_id == traces->dir_id &&
           now.dir_ms == traces->dir_ms && now.log_id == traces->log_id &&
           now.log_bytes == traces->log_bytes && now.log_ms == traces->log_ms;
}

bool rw_log_summary_is_due(const struct rw_log_summary *s, const struct rw_log_config *config,
                           int64_t now_ms)
{
    if (!config->cleanup_delete || s->oldest_ms == INT64_MAX)
        return false;
    const uint64_t limit = (uint64_t)config->retention_bytes;
    bool too_large =
        config->retention_bytes >= 0 && s->bytes > limit && s->oldest_bytes <= s->bytes - limit;
    return too_large || (rw_log_age_max_ms(config, now_ms) >= 0 && s->oldest_ms < now_ms &&
                         now_ms - s->oldest_ms > config->retention_ms);
}

/* ---- as text: topic id, partition, these numbers, and the CRC32C of the line up to there ---- */

enum { NUMBERS = 13 };

static void to_numbers(const struct rw_log_summary *s, int64_t ret_n[NUMBERS])
{
    const int64_t n[NUMBERS] = {
        s->start,
        s->end,
        s->start_epoch,
        s->latest_epoch,
        (int64_t)s->bytes,
        (int64_t)s->oldest_bytes,
        s->oldest_ms,
        (int64_t)s->traces.dir_id,
        s->traces.dir_ms,
        s->traces.base,
        (int64_t)s->traces.log_id,
        (int64_t)s->traces.log_bytes,
        s->traces.log_ms,
    };
    memcpy(ret_n, n, sizeof(n));
}

static struct rw_log_summary from_numbers(const int64_t n[NUMBERS])
{
    return (struct rw_log_summary){
        .start = n[0],
        .end = n[1],
        .start_epoch = (int32_t)n[2],
        .latest_epoch = (int32_t)n[3],
        .bytes = (uint64_t)n[4],
        .oldest_bytes = (uint64_t)n[5],
        .oldest_ms = n[6],
        .traces = {(uint64_t)n[7], n[8], n[9], (uint64_t)n[10], (uint64_t)n[11], n[12]},
    };
}

void rw_log_summary_format(struct rw_buf *out, struct rw_uuid topic_id, int32_t partition,
                           const struct rw_log_summary *s)
{
    char id[RW_UUID_TEXT_SIZE];
    int64_t n[NUMBERS];
    size_t begin = out->n;
    rw_uuid_format(topic_id, id);
    to_numbers(s, n);
    rw_buf_printf(out, "%s %" PRId32, id, partition);
    for (int i = 0; i < NUMBERS; i++)
        rw_buf_printf(out, " %" PRId64, n[i]);
    if (!out->failed)
        rw_buf_printf(out, " %08" PRIx32 "\n", rw_crc32c(0, out->p + begin, out->n - begin));
}

static bool take_number(const char **at, int64_t *ret_number)
{
    char *end;
    if (**at != ' ')
        return false;
    long long v = strtoll(*at + 1, &end, 10);
    bool any = end != *at + 1;
    *at = end;
    *ret_number = v;
    return any;
}

int rw_log_summary_parse(const char *line, struct rw_uuid *ret_topic_id, int32_t *ret_partition,
                         struct rw_log_summary *ret_summary)
{
    const char *last = strrchr(line, ' '), *at = strchr(line, ' ');
    int64_t partition, n[NUMBERS];
    struct rw_uuid id;
    char *end;
    if (!last || strtoul(last + 1, &end, 16) != rw_crc32c(0, line, (size_t)(last - line)) || *end ||
        !rw_uuid_parse((struct rw_str){line, (int32_t)(at - line)}, &id))
        return RW_E_CORRUPT;
    bool whole = take_number(&at, &partition) && partition >= 0 && partition <= INT32_MAX;
    for (int i = 0; i < NUMBERS && whole; i++)
        whole = take_number(&at, &n[i]);
    if (!whole || at != last)
        return RW_E_CORRUPT;
    *ret_topic_id = id;
    *ret_partition = (int32_t)partition;
    *ret_summary = from_numbers(n);
    return RW_OK;
}
