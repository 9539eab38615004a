/*
 * Looks at the replicas on which something happens, every RW_PACE_LOOK_MS, and finds who keeps
 * clients waiting. An idle shard looks at nothing.
 *
 *   what a look finds                                 what follows
 *   a follower is far slower than the others          it leaves the in-sync set (part/pace.h)
 *   the leader is                                     this node is slow
 *   a follower was dropped while its sync is overdue  the same
 *   no follower is heard, though all of them live     this node is cut off
 *   a leader's log is not opened, read, cut or synced that replica ails
 *
 * What is found of the node holds for the replicas of all shards, idle ones too (fitness.c). Times
 * are counted in looks, so a process that stood still finds nothing.
 */
#include "config/by_name.h"
#include "broker/replica/replicas_private.h"

#include <stdio.h>
#include "base/order.h"
#include "broker/connection/conn.h"
#include "broker/health/troubles.h"
#include "broker/partition/appends.h"
#include "broker/replica/repair.h"
#include "meta/apache.h"
#include "meta/levels.h"
#include "part/pace.h"

enum {
    KNOCK_EVERY_MS = 500,
    UNHEARD_US = 3 * KNOCK_EVERY_MS * 1000,
    /* No other replica shows how long these may take. */
    OPEN_MAX_MS = RW_PACE_LIMIT_MS + 500,
    READ_MAX_MS = RW_PACE_LIMIT_MS + 1000,
    BLOCKED_MAX_MS = 10000, /* after a crash, the syncs of all logs come at once */
    FENCING_MS = 1000,      /* from the end of a session until this image shows it */
    /* So long a finding lasts. A node stays back until its new leaders have measured it. */
    BRIEF_US = 1000000,
    SUSPECT_US = 2000000,
    STEPS_BACK_US = 6000000,
    SEND_AWAY_EVERY_US = 10000000
};

static struct rw_vitals *vitals_of(const struct rw_shard *s)
{
    return &s->broker->store->vitals;
}

static void find_for(const struct rw_shard *s, _Atomic int64_t *until_us, int64_t us)
{
    if (atomic_load(until_us) < rw_shard_now_us(s) + us)
        atomic_store(until_us, rw_shard_now_us(s) + us);
}

static int32_t count_look(int32_t ms, bool goes_on)
{
    return !goes_on ? 0 : ms < INT32_MAX / 2 ? ms + RW_PACE_LOOK_MS : ms;
}

/* ---- a replica's own disk ---- */

/* True: it is at work. */
static bool look_at_sync(struct rw_replica *r)
{
    struct rw_fitness *f = &r->fitness;
    const struct rw_partition *p = r->partition;
    struct rw_vitals *vitals = vitals_of(p->shard);
    const bool waits = p->log && (p->flusher.running || p->direct ||
                                  rw_part_mark(&p->part, RW_MARK_DURABLE) < p->part.end);
    if (f->sync_ms == 0)
        f->was_in_sync = f->is_in_sync;
    f->sync_ms = count_look(f->sync_ms, waits && f->durable == p->part.durable);
    f->durable = p->part.durable;
    rw_slow_sync_note(&vitals->running, f->sync_ms * INT64_C(1000), rw_shard_now_us(p->shard));
    if (r->fetcher && f->sync_ms > 0 && f->sync_ms % KNOCK_EVERY_MS == 0)
        rw_fetcher_show_life(r);
    if (f->sync_ms < RW_PACE_LIMIT_MS)
        return waits;
    find_for(p->shard, &vitals->overdue_until_us, BRIEF_US);
    /* No record is appended meanwhile, so no follower gets ahead to show that this one is slow. */
    const bool blocks_appends = p->part.must_agree || rw_partition_awaits_flush(p);
    if (blocks_appends && p->part.role == RW_PART_LEADER && f->sync_ms >= BLOCKED_MAX_MS)
        rw_fitness_ail(r, RW_AILMENT_STUCK);
    if (f->was_in_sync && !f->is_in_sync)
        find_for(p->shard, &vitals->slow_until_us, BRIEF_US);
    return true;
}

static bool look_at_files(struct rw_replica *r)
{
    struct rw_fitness *f = &r->fitness;
    const struct rw_partition *p = r->partition;
    const enum rw_files_state state = p->files.state;
    const bool is_opening =
                   (state == RW_FILES_QUEUED || state == RW_FILES_OPENING) && p->part.recovered,
               is_closing = state == RW_FILES_CLOSING,
               is_wanted = !rw_list_empty(&p->appends) || !rw_list_empty(&p->for_log);
    const bool waits = is_opening || rw_copy_is_cutting(p) || (is_closing && is_wanted);
    /* Between a producer's tries a log that closes is not wanted, and one without files leaves the
     * queue, as behind a hung deletion. */
    if (waits || (p->files.exist && !is_closing))
        f->open_ms = count_look(f->open_ms, waits);
    f->read_ms = count_look(f->read_ms, f->reads > 0);
    if (r->fetcher && waits && f->open_ms % KNOCK_EVERY_MS == 0)
        rw_fetcher_show_life(r);
    if (waits && f->open_ms >= OPEN_MAX_MS && (f->ailment || p->part.role == RW_PART_LEADER))
        rw_fitness_ail(r, RW_AILMENT_STUCK);
    if (f->read_ms >= READ_MAX_MS)
        rw_fitness_ail(r, RW_AILMENT_UNREADABLE);
    return waits || is_closing || f->read_ms > 0; /* nobody tells when a closing log is wanted */
}

/* Consumers wait for a leader's repair, however well its other reads go. */
static bool look_at_repair(struct rw_replica *r)
{
    struct rw_repair *repair = r->partition->damage.repair;
    if (!repair || !repair->has_job)
        return false;
    repair->job_ms = count_look(repair->job_ms, true);
    if (repair->job_ms >= READ_MAX_MS &&
        (r->fitness.ailment || r->partition->part.role == RW_PART_LEADER))
        rw_fitness_ail(r, RW_AILMENT_UNREADABLE);
    return true;
}

/* ---- a leader and its followers ---- */

bool rw_watch_has_heard(const struct rw_shard *s, int32_t follower)
{
    const int64_t at_us = atomic_load_explicit(&vitals_of(s)->heard_us[follower % RW_HEARD_PLACES],
                                               memory_order_relaxed);
    return rw_shard_now_us(s) - at_us < UNHEARD_US;
}

/* A follower that does not fetch at all gets replica.lag.time.max.ms where that is set. The last
 * one is not dropped for it either: the leader may be the one that is cut off. */
static uint64_t find_excused(const struct rw_partition *p)
{
    const struct rw_isr *isr = &p->part.isr;
    uint64_t excused = 0;
    if (!p->shard->replicas->watch.is_lag_set && rw_isr_size(isr) > 2)
        return 0;
    for (int32_t i = 0; i < isr->n_followers && i < 64; i++)
        excused |= (uint64_t)!rw_watch_has_heard(p->shard, isr->followers[i].id) << i;
    return excused;
}

/* The controller would have fenced them by now if they were dead, and this broker would know. */
static bool do_followers_live(const struct rw_partition *p)
{
    const struct rw_broker_config *config = rw_config_broker(p->shard->config);
    const struct rw_meta *meta = &p->shard->view->meta;
    const bool is_short = rw_meta_level(meta) >= RW_LEVEL_TRUST && !rw_meta_any_apache(meta);
    const int64_t ms = (is_short ? config->short_session_ms : config->session_ms) + FENCING_MS;
    return p->part.isr.pace.alone_ms >= ms && rw_link_in_touch_us(p->shard) >= ms * 1000;
}

/* It hands over before replica.lag.time.max.ms would make it drop them all. Followers that are
 * heard may wait for their disks; but if several stand still, the leader is more likely to blame.
 */
static void look_at_loneliness(struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    const struct rw_isr *isr = &p->part.isr;
    const int64_t lag_ms = rw_config_broker(p->shard->config)->replica_lag_ms;
    bool is_any_heard = false;
    if (isr->pace.alone_ms < RW_PACE_LIMIT_MS || !do_followers_live(p))
        return;
    for (int32_t i = 0; i < isr->n_followers; i++)
        is_any_heard |=
            isr->followers[i].in_sync && rw_watch_has_heard(p->shard, isr->followers[i].id);
    if (is_any_heard ? rw_isr_size(isr) <= 2 || isr->pace.alone_ms < lag_ms / 3 * 2
                     : p->shard->replicas->watch.is_lag_set && isr->pace.alone_ms < lag_ms / 3)
        return;
    if (rw_shard_now_us(p->shard) - atomic_load(&p->shard->broker->store->followed_us) >=
        UNHEARD_US)
        find_for(p->shard, &vitals_of(p->shard)->cut_off_until_us, STEPS_BACK_US);
    rw_fitness_ail(r, RW_AILMENT_ALONE);
}

static bool look_at_set(struct rw_replica *r)
{
    struct rw_partition *p = r->partition;
    struct rw_shard *s = p->shard;
    struct rw_vitals *vitals = vitals_of(s);
    const struct rw_isr *isr = &p->part.isr;
    const int64_t lag_ms = rw_config_broker(s->config)->replica_lag_ms;
    const int32_t replicas = 1 + isr->n_followers;
    const struct rw_pace_look look = {
        .end = p->part.end,
        .durable = rw_part_mark(&p->part, RW_MARK_DURABLE),
        .high_watermark = p->part.high_watermark,
        .enough = rw_config_broker(s->config)->slow_replicas_leave
                      ? rw_pace_enough(p->part.in_sync_min, replicas - isr->n_adding)
                      : replicas,
        .leader = p->part.leader,
        .suspect = s->replicas->watch.known.suspect,
        .excused = find_excused(p)};
    const struct rw_pace_verdict verdict = rw_pace_look(&p->part.isr, &look);
    if (verdict.slow == look.leader) {
        find_for(s, &vitals->slow_until_us, STEPS_BACK_US);
    } else if (verdict.slow >= 0) {
        atomic_store(&vitals->suspect, verdict.slow);
        find_for(s, &vitals->suspect_until_us, SUSPECT_US);
    }
    if (verdict.is_changed)
        rw_partition_step(
            p, (struct rw_part_event){.kind = RW_PART_LAG_CHECKED, .lag_max_ms = lag_ms});
    if (isr->pace.stuck_ms >= lag_ms && isr->pace.stuck_ms >= RW_PACE_LIMIT_MS)
        rw_fitness_ail(r, RW_AILMENT_STUCK);
    look_at_loneliness(r);
    return verdict.goes_on;
}

/* ---- the node ---- */

static struct rw_condition condition_of(const struct rw_shard *s)
{
    struct rw_vitals *v = vitals_of(s);
    const int64_t now_us = rw_shard_now_us(s);
    return (struct rw_condition){
        .is_overdue = atomic_load(&v->overdue_until_us) > now_us,
        .is_slow = atomic_load(&v->slow_until_us) > now_us,
        .is_cut_off = atomic_load(&v->cut_off_until_us) > now_us,
        .suspect = atomic_load(&v->suspect_until_us) > now_us ? atomic_load(&v->suspect) : -1};
}

static bool is_well(const struct rw_condition *c)
{
    return !c->is_overdue && !c->is_slow && !c->is_cut_off && c->suspect < 0;
}

/* Each shard that has seen a trouble begin also sees it end. */
static void report_condition(const struct rw_broker *b, const struct rw_condition *was,
                             const struct rw_condition *is)
{
    char follower[32];
    if (is->is_slow || is->is_overdue)
        rw_trouble_begin(b, RW_TROUBLE_SYNC_OVERDUE, "", "%s",
                         is->is_slow ? "other nodes sync far sooner, so this one steps back"
                                     : "it has taken seconds");
    else if (was->is_slow || was->is_overdue)
        rw_trouble_end(b, RW_TROUBLE_SYNC_OVERDUE, "");
    if (is->is_cut_off)
        rw_trouble_begin(b, RW_TROUBLE_FOLLOWERS_CUT_OFF, "", "it hands its leaders over");
    else if (was->is_cut_off)
        rw_trouble_end(b, RW_TROUBLE_FOLLOWERS_CUT_OFF, "");
    if (was->suspect >= 0 && was->suspect != is->suspect) {
        (void)snprintf(follower, sizeof(follower), "broker %d", was->suspect);
        rw_trouble_end(b, RW_TROUBLE_FOLLOWER_SLOW, follower);
    }
    if (is->suspect >= 0) {
        (void)snprintf(follower, sizeof(follower), "broker %d", is->suspect);
        rw_trouble_begin(b, RW_TROUBLE_FOLLOWER_SLOW, follower,
                         "it is kept out of in-sync sets that can do without it");
    }
}

static void look_soon(struct rw_replicas *rs)
{
    if (!rs->watch.timer.armed)
        rw_timer_start_in(rs->shard->loop, &rs->watch.timer, RW_PACE_LOOK_MS * INT64_C(1000));
}

void rw_watch_look_at_node(struct rw_replicas *rs)
{
    const struct rw_condition was = rs->watch.known, is = condition_of(rs->shard);
    struct rw_partition *p;
    rs->watch.known = is;
    report_condition(rs->shard->broker, &was, &is);
    if (!is_well(&is))
        look_soon(rs);
    if (is.is_slow == was.is_slow && is.is_cut_off == was.is_cut_off)
        return;
    for (size_t at = 0; (p = rw_partitions_each(rs->shard, &at));) {
        if (!p->replica)
            continue;
        if (is.is_cut_off != was.is_cut_off)
            p->replica->fitness.has_led_cut_off = is.is_cut_off && p->part.role == RW_PART_LEADER;
        rw_directories_check(p->replica);
    }
}

void rw_watch_send_clients_away(struct rw_replicas *rs)
{
    struct rw_shard *s = rs->shard;
    const int64_t since_us = atomic_load(&s->broker->store->isolated_us);
    if (since_us == 0 || s->view->meta.n_brokers < 2 ||
        rw_shard_now_us(s) < rw_max(since_us, rs->sent_away_us) + SEND_AWAY_EVERY_US)
        return;
    rs->sent_away_us = rw_shard_now_us(s);
    rw_conns_send_clients_away(s);
}

/* ---- the looks ---- */

/* True: it needs the next look too. */
static bool look_at_replica(struct rw_replica *r)
{
    const struct rw_part *part = &r->partition->part;
    bool goes_on = false;
    if (!part->offline) {
        goes_on |= look_at_sync(r);
        goes_on |= look_at_files(r);
        goes_on |= look_at_repair(r);
    }
    if (!rw_partition_error(r->partition) && part->isr.n_followers > 0)
        goes_on |= look_at_set(r);
    rw_fitness_review(r);
    return goes_on || r->fitness.ailment;
}

static void look_at_watched(struct rw_timer *t)
{
    struct rw_replicas *rs = RW_CONTAINER(t, struct rw_replicas, watch.timer);
    struct rw_link due, *it;
    rw_list_init(&due);
    rw_list_push_all(&due, &rs->watch.replicas);
    while ((it = rw_list_pop(&due))) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, fitness.watched);
        if (look_at_replica(r))
            rw_watch_add(r);
    }
    rw_watch_look_at_node(rs);
}

void rw_watch_add(struct rw_replica *r)
{
    struct rw_replicas *rs = r->partition->shard->replicas;
    if (!rw_list_empty(&r->fitness.watched))
        return;
    rw_list_push(&rs->watch.replicas, &r->fitness.watched);
    look_soon(rs);
}

void rw_watch_init(struct rw_replicas *rs)
{
    rs->watch = (struct rw_watch){
        .timer.fire = look_at_watched,
        .known.suspect = -1,
        .is_lag_set = rw_config_is_set(rs->shard->config, "replica.lag.time.max.ms")};
    rw_list_init(&rs->watch.replicas);
}
