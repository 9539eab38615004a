/* One pass from beginning to end: prepare, map the dirty keys, copy (copy.c), store the progress.
 */
#include "log/compact/pass.h"

#include "base/assert.h"
#include "base/mem.h"
#include "log/write/txn.h"

#define IO_BYTES_MIN 4096

static int prepare_filter(struct rw_compaction *c)
{
    struct rw_log *log = c->log;
    struct rw_compact_filter *f = &c->filter;
    const uint64_t secret[2] = {rw_rand_u64(log->env->rand), rw_rand_u64(log->env->rand)};
    const int64_t base = log->state.segments[0]->base;
    const int64_t clean = rw_min(log->compact.progress.clean_offset, c->args.below);
    f->next_horizon_ms = INT64_MAX;
    f->seen_below = rw_log_end(log) - c->args.unseen;
    f->now_ms = rw_wall_ms(log->env->clock) - c->args.clock_ahead_ms;
    int rc = rw_key_map_init(&f->map, secret, clean > base ? clean : base, c->args.map_bytes,
                             c->args.map_load_factor);
    f->map.keeps_keyless = c->args.keeps_keyless;
    if (!rc)
        rc = rw_log_aborted(log, base, c->args.below, &f->aborted);
    rw_log_expire_producers(log, f->now_ms);
    const struct rw_epochs none = {0};
    return rc ? rc
              : rw_filter_set_headers(f, &log->write.producers,
                                      c->args.keeps_epochs ? &log->state.epochs : &none);
}

static int hold_sources(struct rw_compaction *c)
{
    struct rw_log *log = c->log;
    c->sources = rw_alloc_array(log->state.segments_n, sizeof(*c->sources));
    if (!c->sources)
        return RW_E_NOMEM;
    c->sources_n = rw_log_segment_at(log, c->args.below);
    RW_ASSERT(log->state.segments[c->sources_n]->base == c->args.below);
    const size_t trimmed = log->kind == RW_LOG_STANDALONE
                               ? rw_log_segment_at(log, rw_min(rw_log_start(log), c->args.below))
                               : 0;
    struct rw_segment **segments = log->state.segments + trimmed;
    c->sources_n -= trimmed;
    for (size_t i = 0; i < c->sources_n; i++) {
        c->sources[i] = (struct rw_source){.segment = segments[i], .end = segments[i + 1]->base};
        rw_segment_ref(segments[i]);
    }
    return RW_OK;
}

/* The writer must not store a source's index later, under a name that is the output's then. This
 * syncs, but only where a full disk has kept the roll from doing it. */
static int save_aborted_below(struct rw_log *log, int64_t below)
{
    int rc = RW_OK;
    for (size_t i = 0; i < log->state.segments_n && log->state.segments[i]->base < below && !rc;
         i++)
        if (log->state.segments[i]->aborted_unsaved)
            rc = rw_log_save_aborted_of(log, log->state.segments[i]);
    return rc;
}

int rw_compaction_begin(struct rw_log *log, const struct rw_compaction_args *args,
                        struct rw_compaction **ret_compaction)
{
    RW_ASSERT(!log->compact.pass && !log->read_only);
    /* A pass does not read the corrupt end of a segment, and would drop it without an error. */
    if (log->kind == RW_LOG_STANDALONE && rw_log_is_damaged(log))
        return RW_E_CORRUPT;
    if (!rw_log_knows_aborted_from(log, rw_log_start(log)))
        return RW_E_CORRUPT;
    int rc = rw_log_state(log) ? RW_E_OFFLINE : save_aborted_below(log, args->below);
    if (rc)
        return rc;
    struct rw_compaction *c = rw_alloc(sizeof(*c));
    if (!c)
        return RW_E_NOMEM;
    *c = (struct rw_compaction){
        .log = log, .config = log->config, .args = *args, .progress = log->compact.progress};
    if (args->io_bytes < IO_BYTES_MIN)
        c->args.io_bytes = IO_BYTES_MIN;
    rc = prepare_filter(c);
    if (!rc)
        rc = hold_sources(c);
    if (rc) {
        rw_filter_deinit(&c->filter);
        rw_free(c);
        return rc;
    }
    log->compact.pass = c;
    *ret_compaction = c;
    return RW_OK;
}

void rw_pass_read_source(struct rw_compaction *c, size_t i)
{
    rw_scan_deinit(&c->scan);
    c->current = i;
    if (i == c->sources_n)
        return;
    struct rw_segment *s = c->sources[i].segment;
    rw_log_scan(c->log, s, c->sources[i].from, s->size, c->sources[i].end, NULL, c->args.io_bytes,
                &c->scan);
}

/* A crash must neither lose a record whose older values were removed, nor bring back a segment
 * that retention deleted after the tombstones for its keys are gone. */
static int make_sources_durable(struct rw_compaction *c)
{
    struct rw_log *log = c->log;
    rw_log_take_token(log);
    int rc = rw_log_flush_all(log);
    if (!rc)
        rc = rw_log_rename_deleted(log);
    rw_log_give_token(log);
    return rc;
}

/* If the trimmed batches of the first source are corrupt, the pass begins after them. */
static int skip_trimmed_corruption(struct rw_compaction *c, struct rw_source *source)
{
    struct rw_segment *s = source->segment;
    struct rw_locate first;
    struct rw_scan scan;
    const uint8_t *bytes;
    bool is_corrupt = false;
    int rc = rw_log_locate(c->log, s, s->size, source->end, rw_log_start(c->log), &first);
    if (rc)
        return rc;
    rw_log_scan(c->log, s, 0, first.at, rw_log_start(c->log), NULL, c->args.io_bytes, &scan);
    do
        rc = rw_scan_next_intact(&scan, &bytes, &is_corrupt);
    while (rc == 1);
    rw_scan_deinit(&scan);
    source->from = is_corrupt ? first.at : 0;
    return rc;
}

static int begin_mapping(struct rw_compaction *c)
{
    const int rc = c->log->kind == RW_LOG_STANDALONE && c->sources_n
                       ? skip_trimmed_corruption(c, c->sources)
                       : RW_OK;
    if (rc)
        return rc;
    size_t first_dirty = 0;
    while (first_dirty < c->sources_n && c->sources[first_dirty].end <= c->filter.map.from)
        first_dirty++;
    rw_pass_read_source(c, first_dirty);
    c->phase = RW_PASS_MAP;
    return make_sources_durable(c);
}

static int begin_copying(struct rw_compaction *c)
{
    c->phase = RW_PASS_COPY;
    rw_pass_begin_group(c, 0);
    return RW_OK;
}

static int map_batch(struct rw_compaction *c)
{
    struct rw_compact_filter *f = &c->filter;
    const struct rw_batch *b = &c->scan.batch;
    const uint8_t *bytes;
    c->stats.bytes_read += rw_batch_size(b);
    c->sources[c->current].records += (uint64_t)b->records_count;
    c->sources[c->current].has_markers |= rw_batch_is_control(b);
    int rc = rw_scan_check(&c->scan, &bytes);
    if (rc || rw_batch_last_offset(b) < f->map.from || rw_batch_is_control(b) ||
        rw_filter_is_aborted(f, b))
        return rc;
    rc = rw_records_open(&f->records, bytes, rw_batch_size(b));
    if (rc)
        return rc;
    rc = rw_key_map_add(&f->map, &f->records, &c->stats.keyless_records);
    c->stats.map_bytes = (int64_t)rw_key_map_bytes(&f->map);
    c->stats.map_was_full = rc == RW_E_LIMIT;
    return c->stats.map_was_full ? begin_copying(c) : rc;
}

static int map_next(struct rw_compaction *c)
{
    if (c->current == c->sources_n)
        return begin_copying(c);
    int rc = rw_scan_next(&c->scan);
    if (rc)
        return rc == 1 ? map_batch(c) : rc;
    struct rw_source *source = &c->sources[c->current];
    if (!source->has_markers)
        source->last_batch_offset = c->scan.batch.base_offset;
    c->filter.map.below = source->end;
    rw_pass_read_source(c, c->current + 1);
    return RW_OK;
}

static int store_progress(struct rw_compaction *c)
{
    const struct rw_compact_filter *f = &c->filter;
    c->phase = RW_PASS_OVER;
    c->progress.clean_offset = f->map.below;
    /* Tombstones alone cause at most one pass per delete.retention.ms. */
    c->progress.due_ms =
        f->next_horizon_ms > f->new_horizon_ms ? f->next_horizon_ms : f->new_horizon_ms;
    if (c->stats.map_was_full)
        c->progress.due_ms = 0;
    return rw_log_save_compacted(c->log, &c->progress);
}

static int advance(struct rw_compaction *c)
{
    if (c->phase == RW_PASS_PREPARE)
        return begin_mapping(c);
    if (c->phase == RW_PASS_MAP)
        return map_next(c);
    const bool more =
        c->current < c->sources_n && c->sources[c->current].segment->base < c->filter.map.below;
    return more ? rw_pass_copy(c) : store_progress(c);
}

/* In a step, not by the writer: the last close of a removed file frees its blocks, which is slow.
 */
static void release_sources(struct rw_compaction *c, size_t below)
{
    for (; c->released < below; c->released++)
        rw_segment_unref(c->sources[c->released].segment);
}

int rw_compaction_step(struct rw_compaction *c, uint64_t bytes)
{
    const uint64_t before = c->stats.bytes_read + c->stats.bytes_written;
    int rc = c->canceled ? RW_E_CANCELED : rw_log_state(c->log) ? RW_E_OFFLINE : RW_OK;
    release_sources(c, c->group.first);
    c->filter.new_horizon_ms = rw_time_after(
        rw_wall_ms(c->log->env->clock) + c->args.clock_behind_ms, c->config.delete_retention_ms);
    while (!rc && c->phase != RW_PASS_OVER) {
        if (c->stats.bytes_read + c->stats.bytes_written - before > bytes)
            return RW_COMPACTION_MORE;
        rc = advance(c);
    }
    c->stats.offset = c->scan.has_batch ? c->scan.batch.base_offset : c->scan.offset;
    if (rc == RW_COMPACTION_INSTALL)
        return rc;
    c->phase = RW_PASS_OVER;
    rw_pass_discard_output(c);
    release_sources(c, c->sources_n);
    rw_filter_deinit(&c->filter);
    return rc == RW_E_SHORT ? RW_E_CORRUPT : rc;
}

void rw_compaction_install(struct rw_compaction *c)
{
    struct rw_log *log = c->log;
    struct rw_segment *output = c->group.output;
    const size_t n = c->current - c->group.first + 1;
    rw_log_lock(log);
    const size_t at = rw_log_segment_at(log, output->base);
    const uint64_t bytes_before = log->state.bytes;
    for (size_t i = 0; i < n; i++) {
        struct rw_segment *old = log->state.segments[at + i];
        RW_ASSERT(old == c->sources[c->group.first + i].segment);
        old->replaced = true;
    }
    rw_log_replace_segments(log, at, n, output);
    c->stats.bytes_freed += (int64_t)bytes_before - (int64_t)log->state.bytes;
    rw_log_unlock(log);
    rw_pass_begin_group(c, c->current + 1);
}

void rw_compaction_cancel(struct rw_compaction *c)
{
    c->canceled = true;
}

const struct rw_compaction_stats *rw_compaction_stats(const struct rw_compaction *c)
{
    return &c->stats;
}

void rw_compaction_end(struct rw_compaction *c)
{
    RW_ASSERT(c->phase == RW_PASS_OVER);
    c->log->compact.progress = c->progress;
    c->log->compact.pass = NULL;
    rw_scan_deinit(&c->scan);
    rw_buf_deinit(&c->unwritten);
    rw_free(c->sources);
    rw_free(c);
}
