/*
 * One follower: when it may fetch, and what it does with the leader's answer.
 *
 *   the leader says                    the follower
 *   your last epoch ended elsewhere    cuts its log, and asks again (KIP-595)
 *   I have nothing at your offset      begins anew at the leader's log start
 *   only the bucket has it             begins anew behind what the bucket has (cold/follow.c)
 *   either, for committed records      refuses, unless an unclean election has given them up
 *   another error                      asks again after a pause: one of the two images is behind
 *   batches, or none                   appends and syncs them; takes high watermark and log start
 */
#include "base/backoff.h"
#include "broker/replica/replicas_private.h"

#include <inttypes.h>
#include "broker/cold/tier.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/troubles.h"
#include "wire/error.h"

enum { FIRST_PAUSE_US = 2000, TELL_AFTER = 12 /* failures */ };

/* ---- waiting ---- */

static void wait_ended(struct rw_waiter *w)
{
    struct rw_replica *r = RW_CONTAINER(w, struct rw_replica, waiter);
    if (r->is_syncing)
        rw_fetcher_end_sync(r);
    else
        rw_fetcher_changed(r);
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
    rw_fetcher_changed(RW_CONTAINER(t, struct rw_replica, pause));
}

void rw_copy_pause(struct rw_replica *r, int64_t us)
{
    r->pause.fire = pause_ended;
    rw_timer_start_in(r->partition->shard->loop, &r->pause, us);
}

static void pause_after(struct rw_replica *r, int16_t error, int code)
{
    const struct rw_partition *p = r->partition;
    const int64_t most_us = rw_config_broker(p->shard->config)->replica_fetch_backoff_ms * 1000;
    const int64_t pause_us = rw_backoff(FIRST_PAUSE_US, most_us, r->failures);
    r->failures += r->failures < INT16_MAX;
    if (r->failures == TELL_AFTER)
        rw_diag(p->shard->env->diag, RW_WARN, "replica", "cannot copy a partition; trying on",
                rw_kv_str("dir", p->dir), rw_kv_int("leader", p->part.leader),
                rw_kv_int("offset", p->part.end), rw_kv_int("answer", error),
                rw_kv_code("error", code));
    rw_copy_pause(r, pause_us);
}

static void cut_log(struct rw_replica *r, struct rw_cut cut)
{
    r->fetch_from = 0;
    rw_partition_cut(r->partition, cut);
    pause_after(r, RW_KERR_NONE, RW_OK); /* a cut may fail, for want of space */
}

void rw_copy_reset(struct rw_replica *r)
{
    rw_list_remove(&r->waiter.link);
    rw_timer_stop(r->partition->shard->loop, &r->pause);
    rw_list_remove(&r->lost);
    r->start = RW_START_UNKNOWN;
    r->failures = 0;
    r->fetch_from = 0;
    rw_partition_trouble_end(r->partition, RW_TROUBLE_CUT_REFUSED);
    if (r->is_syncing)
        rw_fetcher_end_sync(r);
}

/* While the controller has its directory on record, it may be joining the in-sync set. */
static bool has_stepped_back(const struct rw_partition *p)
{
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    const int32_t at =
        m ? rw_meta_index_of(m->replicas, m->n_replicas, p->shard->replicas->self) : -1;
    return at >= 0 && p->part.is_outside && rw_directory_is_lost(m, at);
}

/* A compacted log must be filled by one leader: another may have dropped the tombstones of keys
 * that the first has sent. A candidate whose disk was emptied waits until it sees a sign of that.
 */
static void consider_beginning_anew(struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    if (p->part.start == p->part.end || r->fitness.is_in_sync) {
        r->source = p->part.leader;
        r->is_refilled = !r->fitness.is_in_sync;
    } else if (r->is_refilled && !p->part.is_filling && r->source != p->part.leader) {
        r->source = -1;
    }
    r->begins_anew |= p->part.is_filling && p->config.log.cleanup_compact && r->source >= 0 &&
                      r->source != p->part.leader;
    r->begins_anew |= p->part.has_hole && p->part.local_start < p->part.end && has_stepped_back(p);
    r->begins_anew &= p->part.end > 0;
}

static void begin_from_seed(struct rw_replica *r)
{
    struct rw_cut cut;
    if (rw_tier_take_seed(r->partition, &cut))
        cut_log(r, cut);
    else
        pause_after(r, RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE, RW_OK);
}

bool rw_copy_is_ready(struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    if (p->part.offline || r->pause.armed || !rw_list_empty(&r->waiter.link))
        return false;
    if (p->direct) {
        wait_for_log(r);
        return false;
    }
    if (!rw_partition_is_recovering(p))
        consider_beginning_anew(r);
    if (r->begins_anew && !rw_partition_is_recovering(p)) {
        cut_log(r, (struct rw_cut){.everything = true});
        return false;
    }
    if (!rw_partition_is_recovering(p) && rw_tier_needs_seed(p)) {
        begin_from_seed(r);
        return false;
    }
    if (rw_partition_is_recovering(p))
        wait_for_log(r);
    else if (!rw_partition_has_reached(p, RW_MARK_DURABLE, p->part.end))
        wait_for_sync(r);
    else if (p->part.local_start == p->part.end)
        rw_tier_keep_log(r->partition);
    return rw_list_empty(&r->waiter.link);
}

/* ---- the leader's answer ---- */

struct whole_batches {
    size_t bytes;
    int64_t first_offset;
    struct rw_copied kinds;
    bool is_compacted; /* records are missing in them, or before them */
};

/* The leader's limit may end its answer inside of a batch. */
static struct whole_batches find_whole_batches(struct rw_wire_records records, int64_t next)
{
    struct whole_batches found = {0};
    struct rw_batch b;
    while (found.bytes < records.n &&
           rw_batch_decode(records.p + found.bytes, records.n - found.bytes, &b) == RW_OK &&
           rw_batch_size(&b) <= records.n - found.bytes) {
        if (found.bytes == 0)
            found.first_offset = b.base_offset;
        found.kinds.has_markers |= rw_batch_is_control(&b);
        found.kinds.has_gaps |= b.base_offset != next;
        next = rw_batch_last_offset(&b) + 1;
        found.is_compacted |= found.kinds.has_gaps || b.records_count < next - b.base_offset;
        found.bytes += rw_batch_size(&b);
    }
    return found;
}

/* After a restart nobody knows which leader has filled the log so far, or whether its disk has lost
 * tombstones that the others have dropped since. It is kept for as long as this leader has all that
 * follows. */
static bool may_miss_tombstones(const struct rw_replica *r, const struct whole_batches *found)
{
    const struct rw_partition *p = r->partition;
    return found->is_compacted && r->source < 0 &&
           (p->part.is_filling || p->config.log.cleanup_compact);
}

/* For a candidate that has all that its leader calls committed. The gap may be damage at the
 * leader, and this the last intact copy; or the leader has forgotten its high watermark in a crash.
 */
static void begin_anew_later(struct rw_replica *r)
{
    struct rw_partition *p = r->partition;
    rw_partition_trouble_begin(p, RW_TROUBLE_LOG_DAMAGED,
                               "it may lack tombstones from offset %" PRId64 " on; the log is "
                               "copied anew when the other replicas can do without it",
                               p->part.end);
    rw_partition_cut(p, (struct rw_cut){.is_put_off = true});
}

static void batches_written(struct rw_waiter *w);

/* A throttle has to know at once how far an answer has brought the log. */
static bool begin_direct_write(struct rw_replica *r, const struct rw_fetch_response_partition *row,
                               const struct whole_batches *found)
{
    struct rw_partition *p = r->partition;
    if (rw_throttle_applies(p, RW_THROTTLE_FOLLOWER) ||
        !rw_partition_copy_directly(p, row->records.p, found->bytes, found->kinds))
        return false;
    rw_metric_add(p->shard->metrics, RW_METRIC_REPLICATED_BYTES, (int64_t)found->bytes);
    r->told = (struct rw_told){row->high_watermark, row->replicated_offset, row->log_start_offset};
    r->waiter.wake = batches_written;
    rw_fetcher_begin_sync(r);
    rw_partition_wait_log(p, &r->waiter);
    return true;
}

/* False: the replica has something else to do first. */
static bool append_batches(struct rw_replica *r, const struct rw_fetch_response_partition *row)
{
    const struct rw_wire_records records = row->records;
    struct rw_partition *p = r->partition;
    const struct whole_batches found = find_whole_batches(records, p->part.end);
    /* The leader's log starts inside of this batch, so it has to be asked for by that start. */
    if (found.bytes > 0 && found.first_offset < p->part.end && p->part.start == p->part.end) {
        const int64_t leaders_start = p->part.end;
        cut_log(r, (struct rw_cut){.everything = true, .offset = found.first_offset});
        r->fetch_from = leaders_start;
        return false;
    }
    if (may_miss_tombstones(r, &found)) {
        if (p->part.is_outside || p->part.end < row->high_watermark) {
            cut_log(r, (struct rw_cut){.everything = true});
            return false;
        }
        if (!p->part.has_hole) { /* a restart must not find the gap without the note */
            begin_anew_later(r);
            return false;
        }
    }
    if (begin_direct_write(r, row, &found))
        return false;
    const int rc = found.bytes ? rw_partition_copy(p, (uint8_t *)(uintptr_t)records.p, found.bytes,
                                                   found.kinds)
                               : RW_E_CORRUPT;
    if (rc)
        pause_after(r, RW_KERR_NONE, rc);
    else
        rw_metric_add(p->shard->metrics, RW_METRIC_REPLICATED_BYTES, (int64_t)found.bytes);
    return rc == RW_OK;
}

static int64_t start_to_take(const struct rw_partition *p,
                             const struct rw_fetch_response_partition *row)
{
    return row->log_start_offset < p->part.high_watermark ? row->log_start_offset
                                                          : p->part.high_watermark;
}

static void take_positions(struct rw_partition *p, const struct rw_fetch_response_partition *row)
{
    const bool had_hole = p->part.has_hole;
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_TOLD,
                                                .high_watermark = row->high_watermark,
                                                .everywhere = row->replicated_offset});
    const bool is_mended = had_hole && !p->part.has_hole, was_renewed = p->replica->is_renewed;
    p->replica->is_renewed = false;
    if (is_mended)
        rw_partition_trouble_end(p, RW_TROUBLE_LOG_DAMAGED);
    if (is_mended || was_renewed)
        rw_directories_check(p->replica);
}

/* The answer's batches are in the log. True: they have to be synced before the next fetch. */
static bool finish_answer(struct rw_replica *r, const struct rw_fetch_response_partition *row)
{
    struct rw_partition *p = r->partition;
    r->failures = 0;
    take_positions(p, row);
    const int rc =
        start_to_take(p, row) > p->part.start ? rw_partition_trim(p, start_to_take(p, row)) : RW_OK;
    if (rc)
        pause_after(r, RW_KERR_NONE, rc);
    return !rc && !p->part.offline && !rw_partition_has_reached(p, RW_MARK_DURABLE, p->part.end);
}

static void batches_written(struct rw_waiter *w)
{
    struct rw_replica *r = RW_CONTAINER(w, struct rw_replica, waiter);
    const int code = w->error ? RW_E_CANCELED : r->partition->direct_code;
    const struct rw_fetch_response_partition row = {.high_watermark = r->told.high_watermark,
                                                    .replicated_offset = r->told.everywhere,
                                                    .log_start_offset = r->told.log_start};
    if (code && !w->error)
        pause_after(r, RW_KERR_NONE, code);
    if (!code && finish_answer(r, &row))
        wait_for_sync(r);
    else
        wait_ended(w);
}

static void take_records(struct rw_replica *r, const struct rw_fetch_response_partition *row)
{
    struct rw_partition *p = r->partition;
    const bool has_records = row->records.n > 0;
    /* A fetch of a connection that was given up can arrive late, and put an older end in the place
     * of this replica's. An idle replica would never name its own again. */
    if (row->replicated_offset >= 0 && row->replicated_offset < p->part.everywhere)
        rw_fetcher_changed(r);
    take_positions(p, row);
    if (!has_records && start_to_take(p, row) <= p->part.start) {
        r->failures = 0;
        return;
    }
    rw_fetcher_changed(r);
    r->lacks_room = has_records && rw_partitions_disk_full(p->shard) && !p->is_internal;
    if (r->lacks_room) {
        rw_directories_check(r);
        pause_after(r, RW_KERR_NONE, RW_E_FULL);
        return;
    }
    if (!p->log) { /* it asks again when the log is open */
        wait_for_log(r);
        return;
    }
    if ((has_records && !append_batches(r, row)) || p->part.offline)
        return;
    if (finish_answer(r, row)) {
        rw_fetcher_begin_sync(r);
        wait_for_sync(r);
    }
}

/* One that has all that is committed is in sync, or about to be: writers wait for it. */
static void note_throttle(struct rw_replica *r, const struct rw_fetch_response_partition *row,
                          int64_t old_end)
{
    struct rw_partition *p = r->partition;
    const bool applies =
        old_end < row->high_watermark && rw_throttle_applies(p, RW_THROTTLE_FOLLOWER);
    if (applies)
        rw_throttle_spend(p->shard, RW_THROTTLE_FOLLOWER, row->records.n);
    rw_fetcher_throttle(r, applies && p->part.end < row->high_watermark);
}

/* ---- the leader has another log ---- */

static bool has_missed_unclean_election(const struct rw_partition *p)
{
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    return m && m->unclean_epoch > rw_partition_latest_epoch(p);
}

/* That leader's disk may have been rolled back. Then it lacks committed records, and the stored
 * high watermark does not show the newest of them. */
static bool has_missed_election_with_unheard(const struct rw_partition *p)
{
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    return m && m->unheard_epoch > 0 && m->unheard_epoch > rw_partition_latest_epoch(p);
}

/* Without a sync for each write, a power cut may take committed records from any leader. */
static bool may_lose_committed(const struct rw_partition *p)
{
    return !p->part.durable_policy || has_missed_unclean_election(p);
}

/* The own high watermark may be old: a crash takes it back to the last checkpoint. A leader that
 * was elected uncleanly may lack committed records above it too. */
static int64_t committed_end(const struct rw_partition *p)
{
    return has_missed_unclean_election(p) ? p->part.end : p->part.high_watermark;
}

/* The leader lacks records that were committed, from cut.offset on. These may be the last copy. */
static void cut_committed(struct rw_replica *r, struct rw_cut cut)
{
    const struct rw_partition *p = r->partition;
    cut.keeps_copy = true;
    if (may_lose_committed(p)) {
        cut_log(r, cut);
        return;
    }
    rw_partition_trouble_begin(p, RW_TROUBLE_CUT_REFUSED,
                               "its leader, broker %d, lacks records below offset %" PRId64,
                               p->part.leader, p->part.high_watermark);
    rw_copy_pause(r, rw_config_broker(p->shard->config)->replica_fetch_backoff_ms * 1000);
}

/* Compaction may have left the leader nothing of an epoch: then it has these offsets all the same.
 */
static void cut_at_divergence(struct rw_replica *r, struct rw_cut cut)
{
    const struct rw_partition *p = r->partition;
    if (!p->log) { /* it asks again when the log is open */
        wait_for_log(r);
        return;
    }
    const int64_t end =
        p->config.log.cleanup_compact ? cut.offset : rw_partition_common_end(p, cut);
    const int64_t committed = committed_end(p);
    if (committed > end && committed > p->part.start) {
        cut_committed(r, cut);
        return;
    }
    cut.keeps_copy = cut.is_in_doubt = has_missed_election_with_unheard(p) &&
                                       rw_partition_common_end(p, cut) < p->part.end &&
                                       p->part.local_start < p->part.end;
    cut_log(r, cut);
}

static void begin_at_leaders_start(struct rw_replica *r,
                                   const struct rw_fetch_response_partition *row)
{
    const int64_t committed = committed_end(r->partition);
    const int64_t start = row->log_start_offset >= 0 ? row->log_start_offset : r->start;
    const struct rw_cut cut = {.everything = true, .offset = start};
    r->start = start >= 0 ? RW_START_UNKNOWN : RW_START_ASKED;
    if (start < 0) {
        rw_fetcher_ask_start(r);
        pause_after(r, RW_KERR_OFFSET_OUT_OF_RANGE, RW_OK);
    } else if (committed > r->partition->part.start && committed > start &&
               committed > row->high_watermark) {
        cut_committed(r, cut);
    } else {
        cut_log(r, cut);
    }
}

void rw_copy_take(struct rw_replica *r, const struct rw_fetch_response_partition *row)
{
    if (!row->error_code && row->diverging_epoch.end_offset < 0) {
        const int64_t old_end = r->partition->part.end;
        rw_tier_keep_log(r->partition);
        r->start = RW_START_UNKNOWN;
        rw_partition_trouble_end(r->partition, RW_TROUBLE_CUT_REFUSED);
        take_records(r, row);
        note_throttle(r, row, old_end);
        return;
    }
    rw_fetcher_changed(r);
    if (row->error_code == RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE)
        rw_tier_fell_behind(r->partition);
    if (!row->error_code)
        cut_at_divergence(r, (struct rw_cut){.epoch = row->diverging_epoch.epoch,
                                             .offset = row->diverging_epoch.end_offset});
    else if (row->error_code == RW_KERR_OFFSET_OUT_OF_RANGE)
        begin_at_leaders_start(r, row);
    else
        pause_after(r, row->error_code, RW_OK);
}
