/*
 * When a log needs a pass. Progress lies in the log's own directory, so that it moves and
 * disappears with the log. Losing it costs one pass over everything.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "log/format/checkpoint.h"
#include "log/compact/pass.h"

#define PROGRESS_NAME ".rollway-compacted"

static const struct rw_log_compacted never_compacted = {.due_ms = INT64_MAX};

static int parse_progress(void *arg, char *line)
{
    struct rw_log_compacted *progress = arg;
    progress->clean_offset = strtoll(line, &line, 10);
    progress->due_ms = strtoll(line, &line, 10);
    return *line || progress->clean_offset < 0 ? RW_E_CORRUPT : RW_OK;
}

int rw_log_load_compacted(struct rw_log *log)
{
    struct rw_buf text = {0};
    log->compact.progress = never_compacted;
    int rc = rw_file_load_in(log->env, log->dir, PROGRESS_NAME, &text);
    if (!rc)
        rc = rw_checkpoint_parse((const char *)text.p, text.n, parse_progress,
                                 &log->compact.progress);
    rw_buf_deinit(&text);
    if (rc == RW_E_CORRUPT)
        log->compact.progress = never_compacted;
    else if (rc && rc != RW_E_NOT_FOUND)
        return rc;
    return log->read_only ? RW_OK : rw_log_forget_compacted(log, rw_log_active(log)->base);
}

int rw_log_save_compacted(const struct rw_log *log, const struct rw_log_compacted *progress)
{
    char text[64];
    int n = snprintf(text, sizeof(text), "0\n1\n%" PRId64 " %" PRId64 "\n", progress->clean_offset,
                     progress->due_ms);
    return rw_file_replace_in(log->env, log->dir, PROGRESS_NAME, text, (size_t)n, true);
}

int rw_log_forget_compacted(struct rw_log *log, int64_t from)
{
    if (log->compact.progress.clean_offset <= from)
        return RW_OK;
    const int rc = rw_file_remove_in(log->env, log->dir, PROGRESS_NAME);
    if (!rc)
        log->compact.progress = never_compacted;
    return rc;
}

/* A clean offset of 0 would say that it was never compacted, and offset 0 replaces no record. */
int rw_log_compact_again(struct rw_log *log, int64_t from)
{
    const struct rw_log_compacted progress = {rw_max(from, 1), log->compact.progress.due_ms};
    if (log->compact.progress.clean_offset <= progress.clean_offset)
        return RW_OK;
    const int rc = rw_log_save_compacted(log, &progress);
    if (!rc)
        log->compact.progress = progress;
    return rc;
}

int64_t rw_log_clean_offset(const struct rw_log *log)
{
    return log->compact.progress.clean_offset;
}

/* One record from a clock that runs ahead must not hold up the whole log. */
static int64_t plausible_time(struct rw_log *log, const struct rw_segment *s, int64_t timestamp)
{
    struct rw_stat st;
    const bool is_future = timestamp > rw_wall_ms(log->env->clock);
    return is_future && rw_segment_stat(log->env, log->dir, s->base, &st) == RW_OK ? st.mtime_ms
                                                                                   : timestamp;
}

/* From when on min.compaction.lag.ms allows compacting the segment. */
static int64_t allowed_at(struct rw_log *log, const struct rw_segment *s)
{
    if (log->config.min_compaction_lag_ms == 0 || s->size == 0)
        return 0;
    return rw_time_after(plausible_time(log, s, rw_log_newest_ms(log, s)),
                         log->config.min_compaction_lag_ms);
}

/* From when on max.compaction.lag.ms demands it. */
static int64_t demanded_at(struct rw_log *log, struct rw_segment *s)
{
    if (log->config.max_compaction_lag_ms == INT64_MAX || s->size == 0)
        return INT64_MAX;
    rw_segment_load_first_timestamp(s);
    const int64_t oldest = s->first_timestamp >= 0 ? s->first_timestamp : rw_log_newest_ms(log, s);
    /* Appends keep a file's time fresh, so there the segment's own age counts. */
    const int64_t since = plausible_time(log, s, oldest);
    return rw_time_after(since < oldest ? rw_min(since, s->created_ms) : oldest,
                         log->config.max_compaction_lag_ms);
}

void rw_compaction_backlog(struct rw_log *log, int64_t stable, int64_t now_ms,
                           struct rw_compaction_backlog *ret_backlog)
{
    const int64_t roll_ms = demanded_at(log, rw_log_active(log));
    struct rw_compaction_backlog b = {.must_roll = roll_ms <= now_ms, .next_ms = roll_ms};
    int64_t demanded_ms = INT64_MAX;
    size_t i = 0;
    for (; i + 1 < log->state.segments_n && log->state.segments[i + 1]->base <= stable; i++) {
        struct rw_segment *s = log->state.segments[i];
        if (log->state.segments[i + 1]->base <= log->compact.progress.clean_offset) {
            b.clean_bytes += s->size;
            continue;
        }
        const int64_t allowed_ms = allowed_at(log, s);
        if (allowed_ms > now_ms) {
            b.next_ms = rw_min(b.next_ms, allowed_ms);
            break;
        }
        b.dirty_bytes += s->size;
        demanded_ms = rw_min(demanded_ms, demanded_at(log, s));
    }
    b.below = log->state.segments[i]->base;
    if (b.dirty_bytes)
        b.dirty_ratio = (double)b.dirty_bytes / (double)(b.dirty_bytes + b.clean_bytes);
    int64_t due_ms = i ? rw_min(demanded_ms, log->compact.progress.due_ms) : INT64_MAX;
    if (b.dirty_ratio > log->config.min_dirty_ratio)
        due_ms = now_ms;
    b.is_due = due_ms <= now_ms;
    b.next_ms = rw_min(b.next_ms, due_ms);
    *ret_backlog = b;
}
