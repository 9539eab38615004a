/* See lane.h. */
#include "backup/mirror/lane_private.h"

#include "base/mem.h"
#include "base/order.h"

enum {
    /* Of all lanes. It is four times what a gigabit link with a round trip of 60 ms holds. */
    UNDER_WAY_BYTES = 32 << 20,
    FETCH_BYTES_MAX = 24 << 20,
    FETCH_BYTES_MIN = 1 << 20,
    /* The source gathers so much, or for so long. That bounds the number of requests. */
    GATHER_BYTES = 256 << 10,
    GATHER_MS = 200,
    LOOK_US = 50000
};

static void take_changes(struct rw_lane *l)
{
    int64_t n_leaders = 0;
    RW_LIST_EACH (it, &l->sources)
        n_leaders++;
    rw_lanes_lock(l->shared);
    const int64_t n_fetches = rw_min((int64_t)l->shared->n_copies, RW_LANES) * n_leaders;
    rw_list_push_all(&l->copies, &l->added);
    RW_LIST_EACH_SAFE (it, later, &l->copies) {
        struct rw_copy *c = rw_copy_of(it);
        c->rules.safe_ms =
            rw_max(rw_max(c->rules.safe_ms, c->transcript.rules.safe_ms), c->progress.current_ms);
        c->transcript.rules = c->rules;
        c->transcript.rules.has_diverged |= rw_mirror_stop_is_divergence(c->progress.stop);
        if (c->from)
            c->from->has_no_gaps = !c->rules.is_compacted;
        if (c->is_dropped) {
            rw_fetcher_remove(c->from);
            rw_list_remove(it);
            rw_free(c);
        }
    }
    rw_lanes_unlock(l->shared);
    const int64_t share = n_fetches ? rw_min(FETCH_BYTES_MAX, UNDER_WAY_BYTES / n_fetches) : 0;
    rw_fetcher_set_max_bytes(l->fetcher, (int32_t)rw_max(FETCH_BYTES_MIN, share));
}

/* ---- a response of the source ---- */

/* Under the lock. */
static void note_end(struct rw_copy *c, int64_t end, int64_t stable_end, int64_t asked_ms)
{
    struct rw_copy_progress *p = &c->progress;
    if (end > p->end || end >= stable_end) {
        p->stop = c->transcript.stop;
        p->failing_since_ms = 0;
    }
    p->end = end;
    p->epoch = c->from_epoch;
    if (end < c->stable_end && end < stable_end)
        return;
    p->current_ms = end >= stable_end ? asked_ms : c->stable_ms;
    c->stable_end = stable_end;
    c->stable_ms = asked_ms;
}

static int write_batch(struct rw_batcher *b, struct rw_slice batch)
{
    struct rw_lane *l = RW_CONTAINER(b, struct rw_lane, transcriber.batcher);
    return rw_batch_writer_add(&l->writer, &l->writing->to, batch);
}

static void write_batches(struct rw_lane *l, struct rw_copy *c, struct rw_fetch_cursor batches)
{
    const int64_t stable_end = c->from->last_stable_offset, asked_ms = c->from->requested_ms;
    const int64_t stored = c->transcript.end;
    c->is_fetched = true;
    c->fetched_bytes = batches.left.n;
    l->writing = c;
    const int rc =
        rw_transcript_add(&c->transcript, &l->transcriber, batches, c->from->position, stable_end);
    /* That counts even if a second mirror is first with every write. */
    if (stored != c->progress.end && rw_transcript_agrees(&c->transcript)) {
        rw_lanes_lock(l->shared);
        note_end(c, stored, stable_end, asked_ms);
        rw_lanes_unlock(l->shared);
    }
    if (rc && !c->to.err.code)
        rw_lane_interrupt(l, c, l->target->err->text);
}

static void note_written(struct rw_lane *l, struct rw_copy *c)
{
    if (rw_transcript_agrees(&c->transcript)) {
        rw_lanes_lock(l->shared);
        l->shared->bytes += (int64_t)c->fetched_bytes;
        l->shared->offsets +=
            rw_max(0, c->transcript.end - rw_max(c->progress.end, c->from->log_start_offset));
        note_end(c, c->transcript.end, c->from->last_stable_offset, c->from->requested_ms);
        rw_lanes_unlock(l->shared);
    }
    c->failures = 0;
    if (c->transcript.stop)
        rw_lane_interrupt(l, c, NULL);
}

static void copy_response(struct rw_lane *l)
{
    struct rw_fetch_cursor batches;
    l->transcriber.now_ms = rw_lane_wall_ms(l);
    for (const struct rw_fetch_partition *p; (p = rw_fetcher_take(l->fetcher, &batches));) {
        struct rw_copy *c = p->range.tag;
        if (p->err.code) {
            *l->source->err = p->err;
            if (p->kafka_error)
                rw_client_fail_kafka(l->source->err, p->kafka_error, NULL, 0, "reading the source");
            rw_lane_interrupt(l, c, l->source->err->text);
        } else if (p->high_watermark < c->transcript.end) {
            rw_lane_interrupt(l, c, "the source's leader is behind the copy");
        } else {
            write_batches(l, c, batches);
        }
    }
    rw_batch_writer_flush(&l->writer);
    RW_LIST_EACH (it, &l->copies) {
        struct rw_copy *c = rw_copy_of(it);
        if (c->from && c->to.err.code)
            rw_lane_interrupt(l, c, c->to.err.text);
        else if (c->is_fetched && c->from)
            note_written(l, c);
        c->is_fetched = false;
    }
}

/* ---- the loop ---- */

void rw_lane_init(struct rw_lane *l, struct rw_lanes_shared *shared)
{
    *l = (struct rw_lane){.shared = shared, .transcriber.batcher.take = write_batch};
    rw_builder_init(&l->transcriber.batcher.builder);
    rw_list_init(&l->added);
    rw_list_init(&l->copies);
    rw_list_init(&l->sources);
    rw_list_init(&l->targets);
}

void rw_lane_run(struct rw_lane *l)
{
    const struct rw_dialer *dialer = l->source->cluster->dialer;
    /* After any failure the source may have been truncated, which only resuming finds out. */
    const struct rw_fetcher_options options = {.max_bytes = FETCH_BYTES_MIN,
                                               .max_wait_ms = GATHER_MS,
                                               .min_bytes = GATHER_BYTES,
                                               .read_committed = true,
                                               .prefetches = true,
                                               .never_retries = true};
    l->transcriber.batcher.err = l->target->err;
    while (rw_fetcher_new(l->source->cluster, &options, &l->fetcher, l->source->err))
        if (rw_cluster_backoff(l->source->cluster, 0))
            return;
    rw_batch_writer_init(&l->writer, l->target->cluster);
    while (!dialer->canceled(dialer->canceled_arg)) {
        if (rw_cluster_now(l->source->cluster) >= l->looked_us + LOOK_US) {
            l->looked_us = rw_cluster_now(l->source->cluster);
            take_changes(l);
            rw_lane_resume(l);
        }
        if (rw_fetcher_poll(l->fetcher, LOOK_US, l->source->err) == 1)
            copy_response(l);
    }
    rw_batch_writer_deinit(&l->writer);
    rw_fetcher_free(l->fetcher);
    l->fetcher = NULL;
}

void rw_lane_deinit(struct rw_lane *l)
{
    rw_list_push_all(&l->copies, &l->added);
    RW_LIST_EACH_SAFE (it, later, &l->copies)
        rw_free(rw_copy_of(it));
    rw_list_push_all(&l->sources, &l->targets);
    RW_LIST_EACH_SAFE (it, later, &l->sources)
        rw_free(rw_peer_of(it));
    rw_builder_deinit(&l->transcriber.batcher.builder);
    rw_records_deinit(&l->transcriber.records);
    rw_arena_deinit(&l->scratch);
}
