/*
 * One partition in service: appends, syncs, and who waits for them. The replica's state machine
 * says what producers and consumers may know; this file feeds it and does what it says.
 *
 * A sync error takes the log offline (a failed fsync is never retried): everybody who waits is
 * answered with an error, and so is everybody who comes later, until reopen.c has recovered it.
 */
#include "broker/partition/partitions_private.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/partition/cold.h"
#include "broker/partition/gaps.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/shared_start.h"
#include "log/state/cut_file.h"
#include "log/state/damage.h"
#include "log/retention/tiered.h"
#include "wire/error.h"

static bool is_durable_policy(const struct rw_topic_config *c)
{
    return c->log.flush_messages == 1 || c->log.flush_ms == 0;
}

/* ---- what it can do now ---- */

bool rw_partition_is_recovering(const struct rw_partition *p)
{
    return !p->part.recovered && !p->part.offline && !rw_partition_is_leaving(p);
}

bool rw_partition_is_resting(const struct rw_partition *p)
{
    return !p->log && !rw_partition_log_error(p);
}

int16_t rw_partition_log_error(const struct rw_partition *p)
{
    if (rw_partition_is_leaving(p))
        return rw_partition_absent_error(p->shard, p->topic_id, p->index);
    if (p->part.offline)
        return RW_KERR_KAFKA_STORAGE_ERROR;
    return p->part.recovered ? RW_KERR_NONE
                             : RW_KERR_NOT_LEADER_OR_FOLLOWER; /* it asks again soon */
}

int16_t rw_partition_error(const struct rw_partition *p)
{
    return p->part.role == RW_PART_LEADER && !rw_part_is_short(&p->part) && !p->direct &&
                   !p->part.needs_new_epoch && !p->damage.is_awaited && !rw_partition_hides_log(p)
               ? rw_partition_log_error(p)
               : (int16_t)RW_KERR_NOT_LEADER_OR_FOLLOWER;
}

uint64_t rw_partition_bytes(const struct rw_partition *p)
{
    return p->log ? rw_log_bytes(p->log) : p->summary.bytes;
}

/* ---- waiting ---- */

void rw_partition_wait_log(struct rw_partition *p, struct rw_waiter *w)
{
    rw_list_push(&p->for_log, &w->link);
    rw_partition_files_step(p, RW_FILES_LOOK);
}

void rw_partition_wait(struct rw_partition *p, enum rw_mark mark, struct rw_waiter *w)
{
    /* Nearly always the largest offset so far; a duplicate of an older batch goes further in
     * front. */
    struct rw_link *const list = &p->for_mark[mark], *at = list;
    while (at->prev != list && RW_CONTAINER(at->prev, struct rw_waiter, link)->offset > w->offset)
        at = at->prev;
    rw_list_insert_before(at, &w->link);
}

void rw_partition_wait_readable(struct rw_partition *p, struct rw_waiter *w)
{
    rw_list_push(&p->readers, &w->link);
}

void rw_partition_wait_copyable(struct rw_partition *p, struct rw_waiter *w)
{
    rw_list_push(&p->copiers, &w->link);
}

/* Everybody on the list now, not who joins meanwhile. */
static void wake_list(struct rw_link *list, int16_t error)
{
    struct rw_link now, *link;
    if (rw_list_empty(list))
        return;
    rw_list_init(&now);
    rw_list_push_all(&now, list);
    while ((link = rw_list_pop(&now))) {
        struct rw_waiter *w = RW_CONTAINER(link, struct rw_waiter, link);
        w->error = error;
        w->wake(w);
    }
}

static void wake_reached(struct rw_partition *p, enum rw_mark mark)
{
    struct rw_link *list = &p->for_mark[mark];
    while (!rw_list_empty(list)) {
        struct rw_waiter *w = RW_CONTAINER(list->next, struct rw_waiter, link);
        if (!rw_partition_has_reached(p, mark, w->offset))
            return;
        rw_list_remove(&w->link);
        w->error = RW_KERR_NONE;
        w->wake(w);
    }
}

static void end_waits_for_marks(struct rw_partition *p, int16_t error)
{
    for (int m = 0; m < RW_MARKS; m++)
        wake_list(&p->for_mark[m], error);
}

void rw_partition_wake_for_log(struct rw_partition *p)
{
    wake_list(&p->for_log, rw_partition_log_error(p));
    if (!rw_list_empty(&p->appends))
        rw_partition_write_soon(p);
}

void rw_partition_wake_all(struct rw_partition *p)
{
    const int16_t error = rw_partition_log_error(p);
    rw_partition_wake_for_log(p);
    end_waits_for_marks(p, error);
    wake_list(&p->readers, error);
    wake_list(&p->copiers, error);
}

/* A broker that reaches no other node cannot know whether they are down or have deposed it. So it
 * serves what it has, and now and then has those who wait for more look for another leader. */
bool rw_partition_sends_readers_away(const struct rw_partition *p)
{
    enum { PERIOD_US = 10000000, AWAY_US = 3000000 /* longer than from one review to the next */ };
    const int64_t since_us =
        atomic_load_explicit(&p->shard->broker->store->isolated_us, memory_order_relaxed);
    return since_us > 0 && p->replica &&
           (rw_shard_now_us(p->shard) - since_us) % PERIOD_US >= PERIOD_US - AWAY_US;
}

void rw_partition_wake_readers(struct rw_partition *p)
{
    wake_list(&p->readers, RW_KERR_NONE);
}

void rw_partition_wake_copiers(struct rw_partition *p)
{
    wake_list(&p->copiers, RW_KERR_NONE);
}

void rw_partition_review_readers(struct rw_partition *p)
{
    if (rw_partition_sends_readers_away(p) || atomic_load(&p->shard->broker->store->fenced_at) > 0)
        wake_list(&p->readers, RW_KERR_NONE);
}

/* ---- the state machine ---- */

int32_t rw_partition_agree_from(const struct rw_partition *p)
{
    const int64_t agreed = p->log ? rw_log_agreed_epoch(p->log) : -1;
    const int64_t from = rw_max(agreed + 1, (int64_t)rw_partition_latest_epoch(p) + 2);
    return p->found.has_replicas ? (int32_t)rw_min(from, INT32_MAX) : 0;
}

/* By a sync of the log, so that it is noticed when that hangs. It ends in flushed(). */
static void store_agreement(struct rw_partition *p)
{
    if (!p->log) {
        rw_partition_files_step(p, RW_FILES_LOOK);
        return;
    }
    rw_log_agree(p->log, p->part.leader_epoch);
    rw_flusher_request(&p->flusher);
}

static void store_short_flag(struct rw_partition *p)
{
    if (!p->log) {
        rw_partition_files_step(p, RW_FILES_LOOK);
        return;
    }
    p->found.was_short = p->part.was_short;
    rw_log_set_short(p->log, p->part.was_short);
    rw_flusher_request(&p->flusher);
}

/* It has every committed record, so what recovery has cut off its log is no last copy. */
static bool is_in_sync_follower(const struct rw_part *part)
{
    return part->role == RW_PART_FOLLOWER && !part->is_outside && !part->is_doubted;
}

void rw_partition_step(struct rw_partition *p, struct rw_part_event event)
{
    struct rw_part_out out;
    event.now_ms = rw_shard_now_us(p->shard) / 1000;
    const int64_t start = p->part.start;
    rw_part_step(&p->part, &event, &out);
    if (event.kind == RW_PART_POLICY ||
        (p->part.isr.has_shared_start && (event.kind == RW_PART_ASSIGNED ||
                                          event.kind == RW_PART_TRIMMED || p->part.start != start)))
        rw_shared_start_review(p);
    RW_TELL_LISTENERS(p, moved);
    if (out.copyable_moved || out.mark_moved[RW_MARK_DURABLE] || event.kind == RW_PART_FLUSHED ||
        event.kind == RW_PART_ASSIGNED)
        rw_store_moved(p->shard->broker->store);
    if (out.flush_wanted && p->log && !rw_partition_is_leaving(p))
        rw_partition_request_sync(p);
    if (p->part.must_agree && rw_part_can_agree(&p->part) && !rw_partition_is_leaving(p))
        store_agreement(p);
    if (rw_partition_must_store_short_flag(p) && !rw_partition_is_leaving(p))
        store_short_flag(p);
    if (p->log && is_in_sync_follower(&p->part) && !rw_partition_is_leaving(p) &&
        rw_log_give_up_cuts(p->log))
        rw_flusher_request(&p->flusher);
    if (p->trash.undeleted_epoch > 0 && rw_untrash_find_abort(p, &(struct rw_txn_marker){0}))
        rw_partition_write_soon(p);
    if (out.returned)
        rw_metric_add(p->shard->metrics, RW_METRIC_PARTITIONS_OFFLINE, -1);
    if (out.failed) {
        rw_metric_add(p->shard->metrics, RW_METRIC_PARTITIONS_OFFLINE, 1);
        rw_partition_wake_all(p);
        return;
    }
    if (out.role_changed) { /* first: a follower's marks say nothing of what a leader took */
        end_waits_for_marks(p, RW_KERR_NOT_LEADER_OR_FOLLOWER);
        if (!rw_list_empty(&p->appends))
            rw_partition_write_soon(p); /* to be refused */
        rw_partition_forget_gaps(p);
    }
    if (out.copyable_moved)
        wake_list(&p->copiers, RW_KERR_NONE);
    for (int m = 0; m < RW_MARKS; m++)
        if (out.mark_moved[m])
            wake_reached(p, (enum rw_mark)m);
    if (rw_partition_too_few_in_sync(p))
        wake_list(&p->for_mark[RW_MARK_COMMITTED], RW_KERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    if (out.readable_moved)
        wake_list(&p->readers, RW_KERR_NONE);
}

static void note_new_replicas(struct rw_partition *p)
{
    if (!p->gets_replicas || p->found.has_replicas || !p->log || rw_partition_log_error(p))
        return;
    p->found.has_replicas = true;
    rw_log_become_replica(p->log);
}

void rw_partition_assign(struct rw_partition *p, struct rw_part_event event)
{
    struct rw_part_follower *old = p->part.isr.followers;
    event.kind = RW_PART_ASSIGNED;
    if (event.leader_epoch != p->part.leader_epoch) {
        p->cold.led_since = p->shard->view->offset;
        p->cold.awaited_void = 0;
    }
    rw_partition_step(p, event);
    rw_free(old);
    rw_partition_trim_untiered(p);
    p->gets_replicas |= event.role == RW_PART_FOLLOWER || p->part.isr.n_followers > 0;
    note_new_replicas(p);
}

int16_t rw_partition_follower_fetched(struct rw_partition *p, int32_t id, int64_t broker_epoch,
                                      int64_t copy_number, int64_t offset, int64_t log_start)
{
    const struct rw_part_follower *f = rw_isr_follower(&p->part.isr, id);
    if (!f) /* as Kafka says it: this image may be the older one */
        return RW_KERR_UNKNOWN_LEADER_EPOCH;
    if (broker_epoch < f->broker_epoch || broker_epoch < f->live_epoch)
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    /* A fetch of a connection that was given up can arrive late, and vouch for what is gone. */
    if (broker_epoch == f->broker_epoch && copy_number < f->copy_number)
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    if (offset > p->part.end)
        return RW_KERR_OFFSET_OUT_OF_RANGE;
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_FETCHED,
                                                .follower = id,
                                                .broker_epoch = broker_epoch,
                                                .copy_number = copy_number,
                                                .start = log_start,
                                                .end = offset});
    return RW_KERR_NONE;
}

void rw_partition_failed(struct rw_partition *p, int code)
{
    if (p->part.offline)
        return;
    rw_reopen_plan(p, code);
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_FAILED});
}

/* ---- sync ---- */

static void flushed(struct rw_flusher *f, int code, int64_t durable)
{
    struct rw_partition *p = RW_CONTAINER(f, struct rw_partition, flusher);
    if (rw_partition_is_leaving(p)) {
        rw_partition_files_step(p, RW_FILES_LOOK);
        return;
    }
    rw_journal_log_synced(p);
    if (!code && p->part.must_agree && rw_log_agreed_epoch(p->log) >= p->part.leader_epoch)
        rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_AGREED,
                                                    .agree_from = rw_partition_agree_from(p)});
    if (code)
        rw_partition_failed(p, code);
    else
        rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_FLUSHED, .durable = durable});
    if (!p->direct && !rw_partition_is_recovering(p)) /* those wake them when they end */
        rw_partition_wake_for_log(p);
    if (p->files.to_cut)
        rw_partition_files_step(p, RW_FILES_LOOK);
    /* Nobody may be at work on it now: the moment to make room for who waits. */
    if (!rw_list_empty(&p->shard->partitions->no_room))
        rw_idle_make_room(p->shard->partitions);
}

static void flush_due(struct rw_timer *t)
{
    struct rw_partition *p = RW_CONTAINER(t, struct rw_partition, flush_timer);
    if (p->part.offline)
        return;
    p->synced_to = p->part.end;
    rw_flusher_request(&p->flusher);
}

/* flush.messages > 1 and flush.ms: nobody waits for these syncs. */
static void lazy_flush(struct rw_partition *p)
{
    const struct rw_log_config *c = &p->config.log;
    if (p->part.durable_policy)
        return;
    if (p->part.end - p->synced_to >= c->flush_messages) {
        p->synced_to = p->part.end;
        rw_flusher_request(&p->flusher);
    } else if (c->flush_ms < INT64_MAX / 1000 && !p->flush_timer.armed) {
        rw_timer_start_in(p->shard->loop, &p->flush_timer, c->flush_ms * 1000);
    }
}

/* ---- service ---- */

static int64_t first_unstable(const struct rw_partition *p)
{
    const int64_t first = rw_log_first_txn(p->log);
    return first < 0 ? INT64_MAX : first;
}

void rw_partition_configure_log(struct rw_partition *p)
{
    p->config.log.keep_reserved = p->is_internal; /* a coordinator's reserve for a full disk */
    struct rw_log_config config = p->config.log;
    if (rw_partition_pressure_retention_ms(p) >= 0)
        config.segment_bytes =
            rw_disk_segment_bytes(p->shard->partitions->disk.space.total, config.segment_bytes);
    rw_log_configure(p->log, &config);
}

void rw_partition_take_up(struct rw_partition *p, enum rw_part_event_kind kind)
{
    struct rw_part_event found = {.kind = kind,
                                  .start = rw_partition_cold_take_up(p, kind),
                                  .local_start = rw_log_start(p->log),
                                  .end = rw_log_end(p->log),
                                  .durable = rw_log_durable(p->log),
                                  .first_unstable = first_unstable(p),
                                  .agree_from = rw_partition_agree_from(p),
                                  .high_watermark = p->found.high_watermark};
    if (kind == RW_PART_RECOVERED && p->found.has_replicas && !p->found.is_new) {
        /* Both are set when it adopts a header that may be wrong. */
        const bool is_doubtful = rw_log_must_be_copied(p->log) && rw_log_was_short(p->log);
        found.has_hole = is_doubtful || rw_log_has_lost_epochs(p->log);
        found.has_lost = found.has_hole || found.end < p->found.recovery_point;
    }
    found.was_short = p->found.was_short = rw_log_was_short(p->log);
    /* A repair reopens the log, and that truncates an end which has become unreadable. */
    if (kind == RW_PART_CUT && found.end < p->part.end)
        found.has_lost = p->work.cut.reason == RW_CUT_ANEW || p->work.cut.reason == RW_CUT_MENDING;
    /* A leader that serves consumers must not take its last stable offset back. */
    found.has_markers = kind == RW_PART_CUT && p->work.cut.reason == RW_CUT_MENDING &&
                        (p->part.role != RW_PART_LEADER || p->damage.is_awaited);
    rw_partition_configure_log(p); /* changed while a job had it */
    rw_partition_release_memo(p);
    rw_log_use_pool(p->log, &p->shard->broker->store->pool);
    rw_flusher_init(&p->flusher, p->shard, p->log, flushed);
    p->flusher.rounds = p->shard->broker->store->sync_rounds;
    p->flush_timer.fire = flush_due;
    p->synced_to = found.durable;
    p->found.is_new = false;
    p->used = p->overdue == RW_OVERDUE_NO; /* who had it opened for himself is about to */
    rw_list_push(&p->shard->partitions->open_logs, &p->link);
    p->damage.has_former = p->work.has_former;
    if (rw_log_is_damaged(p->log))
        rw_tell_damage(p, -1);
    if (kind == RW_PART_RECOVERED) /* the checkpoint lags behind retention */
        rw_shared_start_raise(p, rw_log_deleted_below(p->log));
    rw_partition_step(p, found);
    rw_partition_cold_review(p);
    rw_shared_start_review(p);
    if (p->found.has_replicas && rw_log_must_be_copied(p->log))
        rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_HOLE_FOUND});
    note_new_replicas(p);
    if (kind != RW_PART_APPENDED)
        return;
    /* It was at rest: the files say what the partition says, or more. */
    found.kind = RW_PART_FLUSHED;
    rw_partition_step(p, found);
    found.kind = RW_PART_TRIMMED;
    rw_partition_step(p, found);
}

void rw_partition_configure(struct rw_partition *p, const struct rw_topic_config *config)
{
    p->search.is_surveyed &= p->config.search == config->search;
    p->config = *config;
    p->config.tier.is_enabled &= !p->is_internal; /* coordinators read only segments */
    p->compaction.next_ms = p->compaction.retry_us = 0;
    if (p->log && !p->part.offline)
        rw_partition_configure_log(p);
    /* The manifest must say so before the stored high watermark runs ahead of the syncs. */
    if (p->log && p->part.durable_policy && !is_durable_policy(config) &&
        !rw_partition_is_leaving(p))
        rw_flusher_request(&p->flusher);
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_POLICY,
                                                .durable_policy = is_durable_policy(config),
                                                .in_sync_min = config->min_insync_replicas});
    rw_partition_cold_review(p);
}

int32_t rw_partition_latest_epoch(const struct rw_partition *p)
{
    return p->log ? rw_log_latest_epoch(p->log) : p->summary.latest_epoch;
}

bool rw_partition_is_late_epoch(const struct rw_partition *p, int32_t epoch)
{
    return epoch >= rw_partition_latest_epoch(p);
}

void rw_partition_epoch_end(const struct rw_partition *p, int32_t epoch, int32_t *ret_epoch,
                            int64_t *ret_end)
{
    int32_t latest = rw_partition_latest_epoch(p);
    if (epoch > latest && epoch <= p->part.leader_epoch) {
        /* Between the last that wrote and the current one: leaders that wrote nothing. */
        *ret_epoch = epoch == p->part.leader_epoch || latest < 0 ? epoch : latest;
        *ret_end = p->part.end;
        return;
    }
    if (p->log) {
        rw_log_epoch_end(p->log, epoch, ret_epoch, ret_end);
        return;
    }
    RW_ASSERT(epoch >= latest);
    bool is_latest = epoch >= 0 && epoch == latest;
    *ret_epoch = is_latest ? epoch : -1;
    *ret_end = is_latest ? p->part.end : -1;
}

void rw_partition_appended(struct rw_partition *p, bool has_markers)
{
    if (p->part.offline || p->part.end == rw_log_end(p->log))
        return;
    const int64_t unstable = first_unstable(p);
    /* Only the first records of an epoch change it, so the others take no lock for it. */
    const bool is_known = !p->found.has_replicas || p->part.agree_from - 2 >= p->part.leader_epoch;
    rw_partition_step(p,
                      (struct rw_part_event){
                          .kind = RW_PART_APPENDED,
                          .end = rw_log_end(p->log),
                          .first_unstable = unstable,
                          .agree_from = is_known ? p->part.agree_from : rw_partition_agree_from(p),
                          .has_markers = has_markers || unstable > p->part.first_unstable});
    lazy_flush(p);
    rw_retention_grown(p);
}
