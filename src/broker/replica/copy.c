/* The shell of part/follower.h: gathers the facts, and does what that machine decides. */
#include "broker/replica/replicas_private.h"

#include <inttypes.h>
#include "broker/cold/tier.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/appends.h"
#include "broker/partition/lack_of_room.h"
#include "broker/partition/shared_start.h"
#include "broker/partition/troubles.h"
#include "meta/apache.h"
#include "wire/error.h"

/* One event, and those that its actions bring at once. */
struct turn {
    struct rw_follower_event event;
    const uint8_t *batches; /* the whole ones of an answer */
    size_t bytes;
    struct rw_copied kinds;
    int32_t highest_epoch; /* of those batches */
    int64_t lacked;        /* offsets below the leader's log start that were not deleted for all */
    int16_t error;         /* why it failed: the leader's answer, or ... */
    int code;              /* ... an error here */
};

static enum rw_follower_action run_turn(struct rw_replica *r, struct turn *t);

enum rw_follower_action rw_copy_step(struct rw_replica *r, struct rw_follower_event event)
{
    return run_turn(r, &(struct turn){.event = event});
}

/* ---- the facts ---- */

static const struct rw_meta_partition *metadata_of(const struct rw_partition *p)
{
    return rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
}

/* While the controller has its directory on record, it may be joining the in-sync set. */
static bool has_stepped_back(const struct rw_partition *p)
{
    const struct rw_meta_partition *m = metadata_of(p);
    const int32_t at =
        m ? rw_meta_index_of(m->replicas, m->n_replicas, p->shard->replicas->self) : -1;
    return at >= 0 && p->part.is_outside && rw_directory_is_lost(m, at);
}

/* Without an epoch a fetch is not checked for divergence. And an Apache Kafka leader also adds a
 * replica that has stepped back. */
static bool would_join_unchecked(const struct rw_partition *p)
{
    if (has_stepped_back(p) &&
        rw_meta_is_apache(rw_meta_broker(&p->shard->view->meta, p->part.leader)))
        return true;
    return rw_partition_latest_epoch(p) < 0 && (p->part.is_doubted || p->part.is_outside);
}

/* The metadata is looked up only where it counts, which is not on the path of a record. */
static struct rw_follower_facts gather_facts(const struct rw_replica *r,
                                             enum rw_follower_event_kind kind)
{
    const struct rw_partition *p = r->partition;
    const struct rw_meta_partition *m =
        kind == RW_FOLLOWER_DIVERGED || kind == RW_FOLLOWER_OUT_OF_RANGE ? metadata_of(p) : NULL;
    const int32_t epoch = m ? rw_partition_latest_epoch(p) : -1;
    const bool looks =
        (kind == RW_FOLLOWER_LOOK || kind == RW_FOLLOWER_SENT_ON) && !rw_partition_is_recovering(p);
    return (struct rw_follower_facts){
        .part = &p->part,
        .pause_max_us = rw_config_broker(p->shard->config)->replica_fetch_backoff_ms * 1000,
        .compacts = p->config.log.cleanup_compact,
        .is_in_sync = r->fitness.is_in_sync,
        .is_open = p->log && !rw_partition_is_recovering(p),
        .is_recovering = rw_partition_is_recovering(p),
        .is_being_written = p->direct != NULL || rw_partition_awaits_flush(p),
        .is_held = r->pause.armed,
        .is_streamed = rw_stream_has(r),
        .is_disk_full = rw_partition_lacks_room(p),
        .lacks_directory = !p->files.exist,
        .needs_seed = looks && rw_tier_needs_seed(p),
        .has_stepped_back = looks && p->part.has_hole && has_stepped_back(p),
        .must_not_fetch = looks && p->part.has_hole && would_join_unchecked(p),
        .missed_unclean_election = m && m->unclean_epoch > epoch,
        .missed_election_with_unheard = m && m->unheard_epoch > 0 && m->unheard_epoch > epoch};
}

/* ---- waiting ---- */

static void rejoin_round(struct rw_replica *r)
{
    if (r->is_syncing)
        rw_fetcher_end_sync(r);
    else
        rw_fetcher_changed(r);
}

static void wait_ended(struct rw_waiter *w)
{
    struct rw_replica *r = RW_CONTAINER(w, struct rw_replica, waiter);
    struct turn t = {.event = {.kind = RW_FOLLOWER_WAIT_ENDED, .told = r->told}};
    if (r->follower.state == RW_FOLLOWER_WRITING && !w->error) {
        t.code = r->partition->direct_code;
        t.event.kind = t.code ? RW_FOLLOWER_FAILED : RW_FOLLOWER_APPENDED;
    }
    if (run_turn(r, &t) != RW_FOLLOWER_AWAIT_SYNC)
        rejoin_round(r);
}

static void wait_for_log(struct rw_replica *r)
{
    r->waiter.wake = wait_ended;
    rw_partition_wait_log(r->partition, &r->waiter);
}

static void wait_for_sync(struct rw_replica *r)
{
    r->waiter.wake = wait_ended;
    r->waiter.offset = r->partition->part.end;
    rw_partition_wait(r->partition, RW_MARK_DURABLE, &r->waiter);
}

static void pause_ended(struct rw_timer *t)
{
    rw_copy_step(RW_CONTAINER(t, struct rw_replica, pause),
                 (struct rw_follower_event){.kind = RW_FOLLOWER_PAUSE_ENDED});
}

void rw_copy_pause(struct rw_replica *r, int64_t us)
{
    r->pause.fire = pause_ended;
    rw_timer_start_in(r->partition->shard->loop, &r->pause, us);
}

void rw_copy_reset(struct rw_replica *r)
{
    rw_list_remove(&r->waiter.link);
    rw_timer_stop(r->partition->shard->loop, &r->pause);
    rw_list_remove(&r->lost);
    rw_list_remove(&r->for_sync.link);
    rw_list_remove(&r->acknowledging);
    r->has_fetched_again = false;
    rw_copy_step(r, (struct rw_follower_event){.kind = RW_FOLLOWER_RESET});
    rw_partition_trouble_end(r->partition, RW_TROUBLE_CUT_REFUSED);
    if (r->is_syncing)
        rw_fetcher_end_sync(r);
}

/* ---- the actions ---- */

static enum rw_follower_event_kind take_seed(struct rw_replica *r, struct turn *t)
{
    struct rw_cut cut;
    if (!rw_tier_take_seed(r->partition, &cut)) {
        t->error = RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE;
        return RW_FOLLOWER_FAILED;
    }
    t->event.offset = cut.offset;
    return RW_FOLLOWER_SEEDED;
}

static void take_positions(struct rw_partition *p, struct rw_told told)
{
    const bool had_hole = p->part.has_hole;
    const int64_t shared_start = rw_shared_start(p);
    rw_shared_start_raise(p, told.log_start);
    if (rw_shared_start(p) > shared_start && p->replica->fetcher) /* DeleteRecords waits for it */
        rw_fetcher_changed(p->replica);
    p->replica->leaders_high_watermark = told.high_watermark;
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_TOLD,
                                                .high_watermark = told.high_watermark,
                                                .everywhere = told.everywhere});
    const bool is_mended = had_hole && !p->part.has_hole, was_renewed = p->replica->is_renewed;
    p->replica->is_renewed = false;
    if (is_mended)
        rw_partition_trouble_end(p, RW_TROUBLE_LOG_DAMAGED);
    if (is_mended || was_renewed)
        rw_directories_check(p->replica);
}

static enum rw_follower_event_kind append_batches(struct rw_replica *r, struct turn *t)
{
    struct rw_partition *p = r->partition;
    /* A stream and a throttle have to know at once how far an answer has brought the log. */
    const bool is_direct = !rw_stream_is_on(r->fetcher) && !rw_throttle_holds_self(p) &&
                           rw_partition_copy_directly(p, t->batches, t->bytes, t->kinds);
    if (!is_direct)
        t->code = t->bytes
                      ? rw_partition_copy(p, (uint8_t *)(uintptr_t)t->batches, t->bytes, t->kinds)
                      : RW_E_CORRUPT;
    if (t->code)
        return RW_FOLLOWER_FAILED;
    rw_metric_add(p->shard->metrics, RW_METRIC_REPLICATED_BYTES, (int64_t)t->bytes);
    return is_direct ? RW_FOLLOWER_WRITE_BEGUN : RW_FOLLOWER_APPENDED;
}

static enum rw_follower_event_kind finish_answer(struct rw_partition *p, struct turn *t)
{
    take_positions(p, t->event.told);
    const int64_t start = rw_follower_start_to_take(&p->part, t->event.told);
    if (start <= p->part.start)
        return RW_FOLLOWER_FINISHED;
    rw_fetcher_changed(p->replica); /* only a fetch tells the leader of a log start */
    t->code = rw_partition_trim(p, start);
    return t->code ? RW_FOLLOWER_FAILED : RW_FOLLOWER_FINISHED;
}

static void cut_log(struct rw_partition *p, struct rw_follower_cut cut)
{
    rw_partition_cut(p, (struct rw_cut){.reason = cut.reason,
                                        .everything = cut.everything,
                                        .epoch = cut.epoch,
                                        .offset = cut.offset});
}

static void note_hole(struct rw_partition *p, bool straddles)
{
    rw_partition_trouble_begin(p, RW_TROUBLE_LOG_DAMAGED,
                               "it %s from offset %" PRId64 " on; the log is "
                               "copied anew when the other replicas can do without it",
                               straddles ? "does not line up with the leader's batches"
                                         : "may lack tombstones",
                               p->part.end);
    rw_partition_cut(p, (struct rw_cut){.reason = RW_CUT_PUT_OFF});
}

static void report_refusal(struct rw_partition *p)
{
    rw_partition_trouble_begin(p, RW_TROUBLE_CUT_REFUSED,
                               "its leader, broker %d, lacks records below offset %" PRId64,
                               p->part.leader, p->part.high_watermark);
}

/* True: the turn has the next event. */
static bool act(struct rw_replica *r, struct turn *t, const struct rw_follower_out *out)
{
    struct rw_partition *p = r->partition;
    switch (out->action) {
    case RW_FOLLOWER_NOTHING:
    case RW_FOLLOWER_TAKE:
    case RW_FOLLOWER_ACKNOWLEDGE:
        break;
    case RW_FOLLOWER_WATCH_SYNC:
        rw_stream_watch_sync(r);
        break;
    case RW_FOLLOWER_FETCH:
        rw_tier_note_fetch(p);
        break;
    case RW_FOLLOWER_AWAIT_LOG:
        wait_for_log(r);
        break;
    case RW_FOLLOWER_AWAIT_WRITE:
        r->told = t->event.told;
        wait_for_log(r);
        break;
    case RW_FOLLOWER_AWAIT_SYNC:
        wait_for_sync(r);
        break;
    case RW_FOLLOWER_TAKE_SEED:
        t->event.kind = take_seed(r, t);
        return true;
    case RW_FOLLOWER_TAKE_POSITIONS:
        take_positions(p, t->event.told);
        t->event.kind = RW_FOLLOWER_POSITIONS_TAKEN;
        return true;
    case RW_FOLLOWER_APPEND:
        t->event.kind = append_batches(r, t);
        return true;
    case RW_FOLLOWER_FINISH:
        t->event.kind = finish_answer(p, t);
        return true;
    case RW_FOLLOWER_TRUNCATE:
        if (t->event.kind == RW_FOLLOWER_OUT_OF_RANGE)
            rw_shared_start_hold(p, out->cut.offset - t->lacked);
        cut_log(p, out->cut);
        break;
    case RW_FOLLOWER_NOTE_HOLE:
        note_hole(p, t->event.straddles);
        break;
    case RW_FOLLOWER_REFUSE:
        report_refusal(p);
        break;
    case RW_FOLLOWER_ASK_START:
        t->error = RW_KERR_OFFSET_OUT_OF_RANGE;
        rw_fetcher_ask_start(r);
        break;
    case RW_FOLLOWER_REPORT_FULL:
        t->code = RW_E_FULL;
        rw_directories_check(r);
        break;
    }
    return false;
}

/* Returns the last action. */
static enum rw_follower_action run_turn(struct rw_replica *r, struct turn *t)
{
    const struct rw_partition *p = r->partition;
    struct rw_follower_out out;
    do {
        const struct rw_follower_facts facts = gather_facts(r, t->event.kind);
        rw_follower_step(&r->follower, &t->event, &facts, &out);
        if (out.has_news)
            rw_fetcher_changed(r);
        if (out.holds_round)
            rw_fetcher_begin_sync(r);
    } while (act(r, t, &out));
    if (out.keeps_failing)
        rw_diag(p->shard->env->diag, RW_WARN, "replica", "cannot copy a partition; trying on",
                rw_kv_str("dir", p->dir), rw_kv_int("leader", p->part.leader),
                rw_kv_int("offset", p->part.end), rw_kv_int("answer", t->error),
                rw_kv_code("error", t->code));
    if (out.pauses)
        rw_copy_pause(r, out.pause_us);
    return out.action;
}

bool rw_copy_prepare_fetch(struct rw_replica *r)
{
    return run_turn(r, &(struct turn){.event.kind = RW_FOLLOWER_LOOK}) == RW_FOLLOWER_FETCH;
}

/* ---- the leader's answer ---- */

/* The leader's limit may end its answer inside of a batch. */
static void find_whole_batches(struct turn *t, struct rw_wire_records records, int64_t next)
{
    struct rw_batch b;
    t->batches = records.p;
    t->event.has_records = records.n > 0;
    while (t->bytes < records.n &&
           rw_batch_decode(records.p + t->bytes, records.n - t->bytes, &b) == RW_OK &&
           rw_batch_size(&b) <= records.n - t->bytes) {
        if (t->bytes == 0) {
            t->event.offset = b.base_offset;
            t->event.overlaps = b.base_offset < next;
            t->event.straddles = t->event.overlaps && rw_batch_last_offset(&b) >= next;
        }
        if (b.leader_epoch > t->highest_epoch)
            t->highest_epoch = b.leader_epoch;
        t->kinds.has_markers |= rw_batch_is_control(&b);
        t->kinds.has_gaps |= b.base_offset != next;
        next = rw_batch_last_offset(&b) + 1;
        t->event.is_compacted |= t->kinds.has_gaps || b.records_count < next - b.base_offset;
        t->bytes += rw_batch_size(&b);
    }
}

/* One that has all that is committed is in sync, or about to be: writers wait for it. */
static void note_throttle(struct rw_replica *r, const struct rw_fetch_response_partition *row,
                          int64_t old_end)
{
    struct rw_partition *p = r->partition;
    const bool applies = old_end < row->high_watermark && rw_throttle_holds_self(p);
    if (applies)
        rw_throttle_spend(p->shard, RW_THROTTLE_FOLLOWER, row->records.n);
    rw_fetcher_throttle(r, applies && p->part.end < row->high_watermark);
}

/* A response is read from the file while it is sent. A leader that was deposed meanwhile may have
 * truncated the file, and filled it with its successor's batches. Appended to its own, they would
 * hide the divergence. It rejects the next fetch, so a repeated response is what the log has. */
static bool must_fetch_again(struct rw_replica *r, const struct turn *t)
{
    const struct rw_part *part = &r->partition->part;
    const bool must = t->highest_epoch > part->leader_epoch && !r->has_fetched_again;
    r->has_fetched_again = must;
    return must;
}

static void take_records(struct rw_replica *r, const struct rw_fetch_response_partition *row,
                         struct turn *t)
{
    struct rw_partition *p = r->partition;
    const int64_t old_end = p->part.end;
    p->has_dropped_records = row->records.n > 0 && !p->log;
    rw_tier_keep_log(p);
    rw_partition_trouble_end(p, RW_TROUBLE_CUT_REFUSED);
    /* A fetch of a connection that was given up can arrive late, and put an older end in the place
     * of this replica's. An idle replica would never name its own again. */
    if (row->replicated_offset >= 0 && row->replicated_offset < p->part.everywhere)
        rw_fetcher_changed(r);
    t->event.kind = RW_FOLLOWER_CONTINUED;
    find_whole_batches(t, row->records, old_end);
    if (must_fetch_again(r, t))
        *t = (struct turn){.event.kind = RW_FOLLOWER_FAILED, .error = RW_KERR_FENCED_LEADER_EPOCH};
    (void)run_turn(r, t);
    note_throttle(r, row, old_end);
}

void rw_copy_take(struct rw_replica *r, const struct rw_fetch_response_partition *row)
{
    struct rw_partition *p = r->partition;
    struct turn t = {
        .event.told = {row->high_watermark, row->replicated_offset, row->log_start_offset}};
    if (!row->error_code && row->diverging_epoch.end_offset < 0) {
        take_records(r, row, &t);
        return;
    }
    rw_fetcher_changed(r);
    if (row->error_code == RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE)
        rw_tier_fell_behind(p);
    if (!row->error_code) {
        const struct rw_cut cut = {.epoch = row->diverging_epoch.epoch,
                                   .offset = row->diverging_epoch.end_offset};
        t.event.kind = RW_FOLLOWER_DIVERGED;
        t.event.epoch = cut.epoch;
        t.event.offset = cut.offset;
        t.event.common_end = p->log ? rw_partition_common_end(p, cut) : -1;
    } else if (row->error_code == RW_KERR_OFFSET_OUT_OF_RANGE && !rw_partition_is_recovering(p)) {
        t.event.kind = RW_FOLLOWER_OUT_OF_RANGE;
        t.lacked = row->intact_from > 0 ? row->intact_from : 0;
    } else {
        t.event.kind = RW_FOLLOWER_FAILED;
        t.error = row->error_code;
    }
    (void)run_turn(r, &t);
}
