/*
 * Runs the machine of each tiered replica: gives it the facts, and begins the action that comes
 * out. All are looked at every remote.log.manager.task.interval.ms, and one at once when its role
 * or its rows have changed. A shard without tiered partitions has no timer.
 */
#include "broker/cold/tier_private.h"

#include "base/mem.h"
#include "base/order.h"
#include "broker/cold/turns.h"
#include "broker/cold_state/schemas_keeper.h"
#include "broker/metadata/view.h"
#include "broker/partition/troubles.h"
#include "wire/error.h"

static void step_tier(struct rw_tier *t, struct rw_tiering_event event);

/* ---- facts ---- */

static enum rw_tiering_role role_of(const struct rw_tier *t)
{
    const struct rw_partition *p = t->partition;
    if (rw_partition_log_error(p) || t->home->is_stopped)
        return RW_TIERING_NONE;
    if (!p->config.tier.is_enabled && !p->rows && !rw_partition_has_cold(p) &&
        t->behind_epoch != p->part.leader_epoch)
        return RW_TIERING_OFF;
    if (p->part.role == RW_PART_FOLLOWER)
        return RW_TIERING_FOLLOWS;
    return p->part.role == RW_PART_LEADER && !rw_part_is_short(&p->part) ? RW_TIERING_LEADS
                                                                         : RW_TIERING_NONE;
}

static struct rw_tiering_term term_of(const struct rw_tier *t)
{
    const struct rw_partition *p = t->partition;
    return (struct rw_tiering_term){.role = role_of(t),
                                    .leader_epoch = p->part.leader_epoch,
                                    .floor = p->cold.floor,
                                    .taken_over_ms = p->cold.taken_over_ms,
                                    .takes_over = p->config.tier.takes_over,
                                    .is_copy = p->cold.is_copy};
}

static bool is_in_its_term(const struct rw_tier *t)
{
    const struct rw_tiering_term term = term_of(t);
    return rw_tiering_is_same_term(&t->machine.term, &term);
}

bool rw_tier_is_current(const struct rw_tier *t)
{
    return t->partition && !t->machine.is_stale && is_in_its_term(t);
}

const char *rw_tier_why_barred(const struct rw_tier *t)
{
    return t->partition->cold.is_copy ? RW_COLD_IS_COPY : t->barred;
}

struct rw_tiering_facts rw_tier_facts(struct rw_tier *t)
{
    const struct rw_partition *p = t->partition;
    const struct rw_tiering_term term = term_of(t);
    const bool leads = term.role == RW_TIERING_LEADS;
    const bool is_segment_due = leads && rw_tier_is_upload_due(t);
    const bool is_tail_due = leads && rw_tails_are_due(t);
    const bool may_put = leads && !rw_tier_why_barred(t);
    return (struct rw_tiering_facts){
        .term = term,
        .now_us = rw_shard_now_us(p->shard),
        .interval_us = rw_cold_interval_us(p->shard),
        .trimmed = rw_part_mark(&p->part, RW_MARK_TRIMMED),
        .is_unsaved = p->cold.is_unsaved && p->part.end > 0,
        .lacks_file = !p->cold.is_kept,
        .has_hole = rw_partition_lacks_rows(p),
        .has_rows_ahead = rw_cold_rows_end(p->rows) > p->part.local_start,
        .has_uncopied = rw_max(p->cold.copied_below, p->part.local_start) < p->part.high_watermark,
        .has_covered_tail = t->tails.least_to > 0 &&
                            t->tails.least_to <= rw_partition_uncopied(p) &&
                            t->tails.least_to > p->part.start,
        .awaits_sources = rw_partition_awaits_bucket(p),
        .is_note_awaited = !rw_list_empty(&t->note_waiters),
        .is_upload_due = may_put && (is_segment_due || is_tail_due),
        .is_catalog_due = may_put && t->machine.has_surveyed && rw_catalogs_are_due(t),
        .was_never_written = p->part.end == 0};
}

/* Never below what the rows have: the metadata may have been restored from a backup. */
int64_t rw_tier_stamp(const struct rw_partition *p)
{
    const int64_t claimed = p->cold.tier ? p->cold.tier->least_stamp : 0;
    return rw_max(rw_max(rw_max(p->shard->view->offset, p->cold.floor), claimed),
                  rw_cold_rows_stamp(p->rows));
}

int64_t rw_tier_vouches_below(const struct rw_partition *p)
{
    const struct rw_tier *t = p->cold.tier;
    const int64_t reach = rw_cold_rows_reach(p->rows, p->part.start);
    if (!t || !is_in_its_term(t) || t->machine.is_missing)
        return p->part.start;
    return t->machine.has_surveyed && !rw_tier_why_barred(t) ? reach
                                                             : rw_min(reach, p->part.local_start);
}

int64_t rw_tier_vouches_behind_gaps(const struct rw_partition *p, int64_t *ret_from)
{
    const struct rw_tier *t = p->cold.tier;
    if (!t || !is_in_its_term(t) || !t->machine.is_missing || !t->machine.has_surveyed ||
        rw_tier_why_barred(t))
        return 0;
    *ret_from = t->missing_below;
    return rw_partition_uncopied(p);
}

/* ---- waiting for the note of a start ---- */

bool rw_tier_wait_for_note(struct rw_partition *p, struct rw_waiter *w)
{
    struct rw_tier *t = p->cold.tier;
    if (!t || role_of(t) != RW_TIERING_LEADS)
        return false;
    rw_list_push(&t->note_waiters, &w->link);
    rw_tier_stir(t);
    return true;
}

/* Trimming may be what frees a full disk, so it must work while the bucket or the disk fails. */
static void wake_note_waiters(struct rw_tier *t)
{
    const struct rw_tiering *m = &t->machine;
    struct rw_link waiting, *it;
    rw_list_init(&waiting);
    rw_list_push_all(&waiting, &t->note_waiters);
    while ((it = rw_list_pop(&waiting))) {
        struct rw_waiter *w = RW_CONTAINER(it, struct rw_waiter, link);
        const bool leads = t->partition && t->partition->part.role == RW_PART_LEADER;
        if (leads && m->term.role == RW_TIERING_LEADS && m->noted < w->offset &&
            !rw_tier_why_barred(t) &&
            rw_shard_now_us(t->home->shard) >= rw_max(m->retry_us, m->save_us)) {
            rw_list_push(&t->note_waiters, it);
            continue;
        }
        w->error = leads ? RW_KERR_NONE : RW_KERR_NOT_LEADER_OR_FOLLOWER;
        w->wake(w);
    }
}

/* ---- the step ---- */

/* Segments may go under rows that are stored, and that this term has confirmed. A disk that has no
 * space even for the rows is freed all the same: they can be found again. */
static void release_segments(struct rw_tier *t)
{
    struct rw_partition *p = t->partition;
    const struct rw_tiering *m = &t->machine;
    const bool is_saved = !p->cold.is_unsaved && m->busy != RW_TIERING_SAVE;
    const bool is_told =
        m->term.role == RW_TIERING_FOLLOWS && t->told.own_edition == p->cold.edition;
    const bool has_seen =
        m->term.role == RW_TIERING_LEADS && m->has_surveyed && !rw_tier_why_barred(t);
    const int64_t confirmed = has_seen ? INT64_MAX : is_told ? t->told.copied_below : 0;
    const int64_t below = rw_min(confirmed, rw_partition_uncopied(p)),
                  before = p->cold.copied_below;
    if (below < before || is_saved || t->lacks_space)
        p->cold.copied_below = below;
    if (p->cold.copied_below > rw_max(before, p->part.local_start))
        rw_retention_apply(p);
}

static void begin_term(struct rw_tier *t)
{
    struct rw_partition *p = t->partition;
    p->cold.copied_below = t->told.copied_below = t->due_us = t->watched_bytes = 0;
    t->told.edition = -1;
    t->mismatches = 0;
    t->barred = NULL;
    t->missing_below = 0;
    p->cold.has_sought = t->told.has_more = false;
    t->tails.below = 0;
    rw_tails_forget(t);
    rw_cold_listing_deinit(&t->ahead);
    rw_partition_trouble_end(p, RW_TROUBLE_COLD_STALLED);
    /* A leader's hole outlasts the cut with which a restored log begins. Its survey will judge. */
    if (p->part.role != RW_PART_LEADER || !p->config.tier.is_enabled ||
        !(p->cold.work.seed || rw_partition_lacks_rows(p)))
        rw_partition_trouble_end(p, RW_TROUBLE_COLD_MISSING);
}

static void cancel(struct rw_tier *t)
{
    if (t->survey) {
        rw_tier_cancel_survey(t);
    } else if (t->upload) {
        rw_tier_cancel_upload(t);
    } else if (t->catalog) {
        rw_tier_cancel_catalog(t);
    } else if (t->machine.busy == RW_TIERING_ASK) { /* a dead leader does not answer */
        t->ask = NULL;
        rw_tier_failed(t, NULL);
    }
}

/* A copy that nobody writes to has no trouble. */
static void tell_if_barred(const struct rw_tier *t, const struct rw_tiering_facts *facts)
{
    if (facts->term.role == RW_TIERING_LEADS && (t->barred || (facts->term.is_copy && t->due_us)))
        rw_partition_trouble_begin(t->partition, RW_TROUBLE_COLD_STALLED, "%s",
                                   rw_tier_why_barred(t));
}

static void step_tier(struct rw_tier *t, struct rw_tiering_event event)
{
    const bool has_ended = event.kind == RW_TIERING_DONE || event.kind == RW_TIERING_FAILED;
    if (!is_in_its_term(t))
        begin_term(t);
    else if (has_ended && t->machine.busy == RW_TIERING_SURVEY && !t->machine.is_stale)
        t->partition->cold.has_sought = true; /* after a failure too: searches then fail */
    const struct rw_tiering_facts facts = rw_tier_facts(t);
    tell_if_barred(t, &facts);
    const enum rw_tiering_action action = rw_tiering_step(&t->machine, &event, &facts);
    release_segments(t);
    wake_note_waiters(t);
    switch (action) {
    case RW_TIERING_WAIT:
        break;
    case RW_TIERING_CANCEL:
        cancel(t);
        break;
    case RW_TIERING_SAVE:
        rw_tier_save(t);
        break;
    case RW_TIERING_SURVEY:
        rw_tier_survey(t);
        break;
    case RW_TIERING_UPLOAD:
        rw_tier_upload(t);
        break;
    case RW_TIERING_CATALOG:
        rw_tier_put_catalog(t);
        break;
    case RW_TIERING_ASK:
        rw_tier_ask(t);
        break;
    case RW_TIERING_FORGET:
        rw_tier_forget(t);
        break;
    }
}

static void tier_free(struct rw_tier *t)
{
    struct rw_shard *s = t->home->shard;
    rw_cold_listing_deinit(&t->ahead);
    rw_cold_seed_free(t->seed);
    rw_cold_rows_unref(t->saved.rows);
    rw_free(t);
    rw_shard_release(s);
}

void rw_tier_done(struct rw_tier *t, struct rw_tiering_event event)
{
    if (t->partition)
        step_tier(t, event);
    else
        tier_free(t);
}

void rw_tier_failed(struct rw_tier *t, const char *why)
{
    if (why && rw_tier_is_current(t))
        rw_partition_trouble_begin(t->partition, RW_TROUBLE_COLD_STALLED, "%s", why);
    rw_tier_done(t, (struct rw_tiering_event){.kind = RW_TIERING_FAILED});
}

static void log_woke(struct rw_waiter *w)
{
    struct rw_tier *t = RW_CONTAINER(w, struct rw_tier, for_log);
    t->log_opened(t);
}

void rw_tier_open_log(struct rw_tier *t, void (*then)(struct rw_tier *t))
{
    t->log_opened = then;
    if (t->partition && rw_partition_is_resting(t->partition))
        rw_partition_wait_log(t->partition, &t->for_log);
    else
        then(t);
}

bool rw_tier_has_log(const struct rw_tier *t)
{
    return rw_tier_is_current(t) && t->partition->log && !rw_partition_log_error(t->partition);
}

/* ---- when ---- */

static void look_at_stirred(struct rw_timer *timer)
{
    struct rw_cold_shard *home = RW_CONTAINER(timer, struct rw_cold_shard, stir);
    struct rw_link now, *it;
    rw_list_init(&now);
    rw_list_push_all(&now, &home->stirred);
    while ((it = rw_list_pop(&now)))
        step_tier(RW_CONTAINER(it, struct rw_tier, stirred),
                  (struct rw_tiering_event){.kind = RW_TIERING_LOOK});
}

/* Never at once: whoever has moved the partition may be in the middle of something. */
void rw_tier_stir(struct rw_tier *t)
{
    if (!rw_list_empty(&t->stirred) || t->home->is_stopped)
        return;
    rw_list_push(&t->home->stirred, &t->stirred);
    if (!t->home->stir.armed)
        rw_timer_start_in(t->home->shard->loop, &t->home->stir, 0);
}

static void tick(struct rw_timer *timer)
{
    struct rw_cold_shard *home = RW_CONTAINER(timer, struct rw_cold_shard, tick);
    RW_LIST_EACH (it, &home->tiers)
        rw_tier_stir(RW_CONTAINER(it, struct rw_tier, link));
    if (!rw_list_empty(&home->tiers))
        rw_timer_start_in(home->shard->loop, timer, rw_cold_interval_us(home->shard));
}

void rw_tier_object_missing(struct rw_partition *p, const struct rw_cold_name *name)
{
    struct rw_tier *t = p->cold.tier;
    if (!t || t->machine.term.role != RW_TIERING_LEADS || !is_in_its_term(t) ||
        name->to <= p->part.start)
        return;
    t->missing_below = rw_max(t->missing_below, name->to);
    step_tier(t, (struct rw_tiering_event){.kind = RW_TIERING_MISSING});
}

/* ---- tiers come and go ---- */

struct rw_tier *rw_tier_of(struct rw_partition *p)
{
    struct rw_cold_shard *home = p->shard->cold;
    if (p->cold.tier || rw_partition_is_leaving(p) || home->is_stopped)
        return p->cold.tier;
    struct rw_tier *t = p->cold.tier = rw_alloc(sizeof(*t));
    if (!t)
        return NULL;
    *t = (struct rw_tier){.home = home,
                          .partition = p,
                          .for_log.wake = log_woke,
                          .backlog.from = -1,
                          .told.edition = -1,
                          .behind_epoch = -1};
    rw_list_init(&t->stirred);
    rw_list_init(&t->to_ask);
    rw_list_init(&t->note_waiters);
    rw_list_init(&t->for_log.link);
    rw_list_push(&home->tiers, &t->link);
    rw_shard_hold(p->shard);
    if (!home->tick.armed)
        rw_timer_start_in(p->shard->loop, &home->tick, rw_cold_interval_us(p->shard));
    rw_tier_stir(t);
    return t;
}

static void detach(struct rw_tier *t)
{
    rw_tier_cancel_recall(t);
    t->partition->cold.tier = NULL;
    t->partition = NULL;
    rw_list_remove(&t->link);
    rw_list_remove(&t->stirred);
    rw_list_remove(&t->to_ask);
    wake_note_waiters(t);
}

void rw_tier_retire(struct rw_tier *t)
{
    rw_partition_trouble_end(t->partition, RW_TROUBLE_COLD_STALLED);
    detach(t);
    tier_free(t);
}

static void partition_moved(struct rw_partition *p)
{
    if (!p->cold.tier && (!rw_partition_uses_bucket(p) || !rw_tier_of(p)))
        return;
    struct rw_tier *t = p->cold.tier;
    rw_tier_recall(t);
    if (is_in_its_term(t) && (!p->cold.is_unsaved || t->lacks_space) &&
        !rw_partition_awaits_bucket(p))
        return;
    if (!is_in_its_term(t))
        p->cold.copied_below = 0;
    rw_tier_stir(t);
}

static void partition_rests(struct rw_partition *p)
{
    if (p->cold.tier)
        rw_tier_note_backlog(p->cold.tier);
}

static void partition_leaves(struct rw_partition *p)
{
    struct rw_tier *t = p->cold.tier;
    if (!t)
        return;
    if (p->files.fate == RW_FATE_DELETE && (p->files.exist || p->part.role != RW_PART_LEADER) &&
        rw_meta_was_removed(&p->shard->view->meta, p->topic_id))
        rw_purges_add(p);
    detach(t);
    if (t->machine.busy == RW_TIERING_WAIT)
        tier_free(t);
    else
        cancel(t);
}

const struct rw_partition_listener rw_tier_listener = {
    .moved = partition_moved, .resting = partition_rests, .leaving = partition_leaves};

/* ---- start and stop ---- */

struct rw_cold *rw_cold_new(const struct rw_broker *b)
{
    struct rw_cold *cold = rw_zalloc(sizeof(*cold) + (size_t)b->n_shards * sizeof(cold->shards[0]));
    if (cold && (cold->turns = rw_cold_turns_new(b)))
        return cold;
    rw_free(cold);
    return NULL;
}

void rw_cold_free(struct rw_cold *cold)
{
    if (cold)
        rw_cold_turns_free(cold->turns);
    rw_free(cold);
}

void rw_cold_start(struct rw_shard *s)
{
    struct rw_cold_shard *home = s->cold = &s->broker->cold->shards[s->index];
    *home = (struct rw_cold_shard){.shard = s, .tick.fire = tick, .stir.fire = look_at_stirred};
    home->backlog = (struct rw_backlog_watch){.shard = s,
                                              .cause = RW_TROUBLE_COLD_BEHIND,
                                              .sum = &s->broker->cold->backlog,
                                              .look = rw_cold_look_at_backlog};
    struct rw_link *const lists[] = {&home->tiers, &home->stirred, &home->to_survey, &home->to_ask};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
        rw_list_init(lists[i]);
}

/* Actions under way are canceled when their partitions leave. */
void rw_cold_stop(struct rw_shard *s)
{
    struct rw_cold_shard *home = s->cold;
    if (!home)
        return;
    home->is_stopped = true;
    struct rw_timer *const timers[] = {&home->tick, &home->stir, &home->turn, &home->ask,
                                       &home->backlog.timer};
    for (size_t i = 0; i < sizeof(timers) / sizeof(timers[0]); i++)
        rw_timer_stop(s->loop, timers[i]);
    rw_purges_stop(home);
    rw_schemas_keeper_stop(home->keeper);
    home->keeper = NULL;
}
