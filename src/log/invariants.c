/* See invariants.h. Those that concern the disk are checked by crashing it (test/crash). */
#include "log/invariants.h"

#include "log/handle.h"

/* `next` is NULL for the active segment. */
static const char *check_segment(const struct rw_segment *s, const struct rw_segment *next)
{
    if (next && s->base >= next->base)
        return "segments ascend";
    if (s->sealed != (next != NULL))
        return "all segments but the last are sealed";
    return NULL;
}

/* A read-only log sees the files in whatever state their writer has them. */
static const char *check_written_segment(const struct rw_segment *s, const struct rw_segment *next,
                                         int64_t log_end)
{
    const struct rw_entry *last = &s->batches.last;
    if (s->synced > s->size)
        return "only published bytes count as synced";
    if (next && s->next_base != next->base)
        return "a sealed segment names the next one";
    if (rw_entry_end_at(last) > s->size ||
        rw_entry_end_offset(last) > (next ? next->base : log_end))
        return "a segment has the batches of its entries";
    return NULL;
}

static const char *check_segments(const struct rw_log *log)
{
    const struct rw_log_state *state = &log->state;
    const char *broken = NULL;
    uint64_t bytes = 0;
    for (size_t i = 0; i < state->segments_n && !broken; i++) {
        const struct rw_segment *s = state->segments[i];
        const struct rw_segment *next = i + 1 < state->segments_n ? state->segments[i + 1] : NULL;
        bytes += s->size;
        broken = check_segment(s, next);
        if (!broken && !log->read_only)
            broken = check_written_segment(s, next, state->end);
    }
    return broken || bytes == state->bytes ? broken : "the size of a log is that of its segments";
}

static const char *check_offsets(const struct rw_log *log)
{
    const struct rw_log_state *state = &log->state;
    if (state->start < state->segments[0]->base || state->start > state->end)
        return "the start lies between the first segment's base and the end";
    if (state->end < rw_log_active(log)->base)
        return "the end lies in the last segment";
    if (state->durable > state->end)
        return "the durable offset is at most the end";
    if (rw_producers_first_txn(&log->write.producers) >= state->end)
        return "an open transaction begins below the end";
    if (!log->read_only && rw_ranges_end(&state->manifest.damage) > state->end)
        return "corruption lies below the end";
    return NULL;
}

static const char *check_epochs(const struct rw_log *log)
{
    const struct rw_epochs *epochs = &log->state.epochs;
    for (size_t i = 1; i < epochs->n; i++)
        if (epochs->at[i - 1].epoch >= epochs->at[i].epoch ||
            epochs->at[i - 1].start >= epochs->at[i].start)
            return "leader epochs and their start offsets ascend";
    if (!log->read_only && epochs->n > 0 && epochs->at[epochs->n - 1].start > log->state.end)
        return "no leader epoch begins after the end";
    return NULL;
}

const char *rw_log_check_invariants(const struct rw_log *log)
{
    if (log->state.segments_n == 0)
        return "there is always a segment";
    if (log->files.failure) /* it may have stopped in the middle of a change */
        return NULL;
    if (log->state.dir_synced > log->files.dir_changes)
        return "only names that have changed count as synced";
    const char *broken = check_segments(log);
    if (!broken)
        broken = check_offsets(log);
    return broken ? broken : check_epochs(log);
}
