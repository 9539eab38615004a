/*
 * Brokers' registrations and heartbeats, and what time brings: the end of a session, and leaders
 * that go back to their preferred replicas. A heartbeat counts when it arrives, and its answer
 * waits only for records about its own broker. A node alone runs no timer.
 */
#include "base/order.h"
#include "broker/controller/controller_private.h"
#include "broker/partition/store.h"
#include "meta/guards.h"
#include "meta/links.h"
#include "meta/rollback.h"
#include "meta/schemas.h"
#include "meta/too_old.h"

#define LOOKS_PER_SESSION 8
#define LOOK_MAX_US       250000
#define ELECTIONS_MAX     1000 /* of preferred leaders at once */
#define STALL_US          3000000
#define AGAIN_US          100000
#define LINKS_US          1000000 /* for the other brokers to say what they have found */

static void tell_of_broker(const struct rw_controller *c, bool is_bad, const char *what, int32_t id,
                           const struct rw_meta_records *list)
{
    if (c->image.n_brokers > 1 || id != c->policy.node_id)
        rw_diag(c->broker->env->diag, is_bad ? RW_WARN : RW_INFO, "controller", what,
                rw_kv_int("broker", id), rw_kv_uint("changed_partitions", list->n - 1));
}

/* Writes what was decided about one broker. */
static int write_about(struct rw_controller *c, int32_t id, const struct rw_meta_records *list)
{
    int rc = rw_controller_write(c, list);
    struct rw_session *s = rw_session_of(&c->sessions, id);
    if (rc == RW_OK && s && list->n > 0)
        s->changed_at = rw_controller_log_end(c);
    return rc;
}

/* ---- sessions ---- */

static int64_t look_every_us(const struct rw_controller *c)
{
    const int64_t us = c->policy.session_us / LOOKS_PER_SESSION;
    return us < LOOK_MAX_US ? us : LOOK_MAX_US;
}

static void watch_sessions(struct rw_controller *c, int64_t least_us)
{
    const struct rw_roster r = rw_controller_roster(c);
    const struct rw_session *first = rw_controller_failed(c) ? NULL : rw_next_to_expire(&r);
    if (!first || c->session_timer.armed)
        return;
    int64_t in_us = first->ends_us - r.now_us;
    if (in_us > look_every_us(c))
        in_us = look_every_us(c);
    c->session_timer_us = r.now_us + (in_us > least_us ? in_us : least_us);
    rw_timer_start_at(c->shard->loop, &c->session_timer, c->session_timer_us);
}

static int fence(struct rw_controller *c, int32_t id, const char *why)
{
    const struct rw_roster r = rw_controller_roster(c);
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    int rc = rw_decide_fence(&r, id, &list);
    if (rc == RW_OK)
        rc = write_about(c, id, &list);
    if (rc == RW_OK)
        tell_of_broker(c, true, why, id, &list);
    rw_arena_deinit(&arena);
    return rc;
}

/* While this node's disk is slow, those of the others may be so too, and hold up their heartbeats.
 * To fence them all in turn would help nobody. */
static int64_t grace_us(const struct rw_controller *c)
{
    struct rw_vitals *v = &c->broker->store->vitals;
    const int64_t now_us = rw_shard_now_us(c->shard),
                  ended_us = rw_slow_sync_delay_us(&v->ended, now_us),
                  running_us = rw_slow_sync_delay_us(&v->running, now_us);
    return ended_us > running_us ? ended_us : running_us;
}

/* A default session has room for a stall already, which slow syncs use up first. */
static int64_t room_for_stall_us(const struct rw_roster *r, int32_t id)
{
    return r->policy->grants_short_sessions && rw_session_length_us(r, id) > STALL_US ? STALL_US
                                                                                      : 0;
}

static void sessions_due(struct rw_timer *t)
{
    struct rw_controller *c = RW_CONTAINER(t, struct rw_controller, session_timer);
    const struct rw_roster r = rw_controller_roster(c);
    const int64_t late_us = r.now_us - c->session_timer_us, look_us = look_every_us(c);
    const int64_t more_us = grace_us(c);
    int rc = RW_OK;
    /* This process stood still: the heartbeats of that time have not been read yet. */
    if (late_us > look_us)
        rw_sessions_extend(&c->sessions, late_us + look_us);
    /* Nor is a broker silent whose answer waits for our disk. */
    for (size_t i = 0; i < c->sessions.n; i++)
        if (c->sessions.items[i].is_heard &&
            c->sessions.items[i].changed_at > c->quorum.raft.committed)
            c->sessions.items[i].ends_us =
                r.now_us + rw_session_length_us(&r, c->sessions.items[i].id);
    for (const struct rw_session *s; rc == RW_OK && (s = rw_next_to_expire(&r));) {
        if (s->ends_us + rw_max(more_us - room_for_stall_us(&r, s->id), 0) > r.now_us)
            break;
        rc = fence(c, s->id, "a broker is fenced: no heartbeat within broker.session.timeout.ms");
    }
    watch_sessions(c, rc ? INT64_C(10) * AGAIN_US : more_us ? look_us : 0);
}

static bool serves_elsewhere(const struct rw_controller *c, const struct rw_meta_broker *b)
{
    return b && !b->fenced && b->id != c->policy.node_id;
}

void rw_controller_suspect(struct rw_shard *zero, int32_t broker_id)
{
    struct rw_controller *c = zero->broker->controller;
    const struct rw_meta_broker *b =
        c->watches_members ? rw_meta_broker(&c->image, broker_id) : NULL;
    if (serves_elsewhere(c, b))
        rw_probe_begin(c, b);
}

/* If it cannot be fenced now, it is when its session ends. */
void rw_members_found_gone(struct rw_controller *c, int32_t id, int64_t epoch)
{
    const struct rw_meta_broker *b = rw_meta_broker(&c->image, id);
    if (serves_elsewhere(c, b) && b->epoch == epoch)
        (void)fence(c, id, "a broker is fenced: its process has ended");
}

/* ---- elections ---- */

/* rc: of their decision. Returns how many there were. */
static size_t write_elections(struct rw_controller *c, int rc, const struct rw_meta_records *list)
{
    if (rc == RW_OK)
        rc = rw_controller_write(c, list);
    if (rc || list->n > 0)
        rw_diag(c->broker->env->diag, rc ? RW_WARN : RW_INFO, "controller",
                rc ? "leaders could not be elected" : "leaders were elected",
                rw_kv_uint("partitions", list->n), rw_kv_code("result", rc));
    return rc ? 0 : list->n;
}

static size_t elect(struct rw_controller *c, bool preferred, size_t limit)
{
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    const int rc = rw_decide_elections(&c->image, &c->policy, preferred, limit, &list);
    if (rc == RW_OK && rw_planned_moves_defer(c, &list))
        c->moves.is_balance_deferred |= preferred;
    const size_t n = write_elections(c, rc, &list);
    rw_arena_deinit(&arena);
    return n;
}

void rw_members_return_leaders(struct rw_controller *c, int32_t id)
{
    struct rw_session *s = rw_session_of(&c->sessions, id);
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    if (!s) /* it does not serve */
        return;
    rw_arena_init(&arena, 0);
    const int rc = rw_decide_return(&c->image, &c->policy, id, &list);
    s->is_return_deferred = rc == RW_OK && rw_planned_moves_defer(c, &list);
    (void)write_elections(c, rc, &list);
    rw_arena_deinit(&arena);
}

void rw_members_elect_missing(struct rw_controller *c)
{
    if (c->image.n_brokers > 1 || !c->policy.is_broker)
        (void)elect(c, false, SIZE_MAX);
}

static void watch_balance(struct rw_controller *c)
{
    const struct rw_broker_config *b = rw_config_broker(c->broker->config);
    if (b->auto_leader_rebalance && c->image.n_brokers > 1 && !c->balance_timer.armed &&
        !rw_controller_failed(c))
        rw_timer_start_in(c->shard->loop, &c->balance_timer, b->leader_imbalance_check_s * 1000000);
}

static void balance_due(struct rw_timer *t)
{
    struct rw_controller *c = RW_CONTAINER(t, struct rw_controller, balance_timer);
    c->moves.is_balance_deferred = false;
    if (elect(c, true, ELECTIONS_MAX) == ELECTIONS_MAX)
        rw_timer_start_in(c->shard->loop, t, AGAIN_US);
    watch_balance(c);
}

void rw_members_retry_elections(struct rw_controller *c)
{
    for (size_t i = 0; i < c->sessions.n; i++)
        if (c->sessions.items[i].is_return_deferred)
            rw_members_return_leaders(c, c->sessions.items[i].id);
    if (c->moves.is_balance_deferred)
        balance_due(&c->balance_timer);
    rw_members_elect_missing(c);
}

/* ---- broken links ---- */

static void watch_links(struct rw_controller *c)
{
    if (!c->links_timer.armed && !rw_controller_failed(c))
        rw_timer_start_in(c->shard->loop, &c->links_timer, LINKS_US);
}

static void links_due(struct rw_timer *t)
{
    struct rw_controller *c = RW_CONTAINER(t, struct rw_controller, links_timer);
    if (rw_links_review(&c->sessions, &c->image))
        watch_links(c);
    for (size_t i = 0; i < c->sessions.n; i++) {
        const struct rw_session *s = &c->sessions.items[i];
        if (s->is_avoided != s->was_avoided)
            rw_diag(c->broker->env->diag, s->is_avoided ? RW_WARN : RW_INFO, "controller",
                    s->is_avoided ? "a broker gives up its leaders: its links to others are broken"
                                  : "a broker is no longer avoided as a leader",
                    rw_kv_int("broker", s->id));
    }
    if (c->sessions.n_avoided > 0)
        (void)elect(c, false, SIZE_MAX);
}

/* ---- requests ---- */

static void note_company(struct rw_controller *c)
{
    for (size_t i = 0; i < c->image.n_brokers && c->quorum.state.other_broker < 0; i++)
        if (c->image.brokers[i].id != c->policy.node_id) {
            c->quorum.state.other_broker = c->image.brokers[i].id;
            rw_quorum_save_state(&c->quorum);
        }
    watch_balance(c);
}

static void wait_for_own_records(const struct rw_controller *c, int32_t id,
                                 struct rw_controller_request *a)
{
    const struct rw_session *s = rw_session_of(&c->sessions, id);
    a->until = s ? s->changed_at : 0;
}

static bool has_another_disk(const struct rw_meta_broker *known,
                             const struct rw_broker_registration_request *in)
{
    return known && known->n_directories > 0 && in->n_log_dirs > 0 &&
           !rw_uuid_eq(known->directories[0], in->log_dirs[0]);
}

static void report_too_old(const struct rw_controller *c, int32_t id)
{
    rw_diag(c->broker->env->diag, RW_ERROR, "controller", "a broker " RW_TOO_OLD_TEXT,
            rw_kv_int("broker", id));
}

int rw_members_register(struct rw_controller *c, struct rw_controller_request *a)
{
    const struct rw_broker_registration_request *in = a->base.body;
    const struct rw_roster r = rw_controller_roster(c);
    c->policy.has_only_log = rw_raft_is_alone(&c->quorum.raft);
    const bool is_own = !a->is_remote && in->broker_id == c->policy.node_id;
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    const bool is_wiped = !is_own && has_another_disk(rw_meta_broker(&c->image, in->broker_id), in);
    /* In the registration's batch, so that the broker judges its logs by the new epochs. */
    const bool has_gone_back =
        in->applied_offset > r.log_end || c->producer_floor > c->image.next_producer_id;
    int rc = rw_controller_failed(c);
    if (rc == RW_OK && has_gone_back)
        rc = rw_decide_rollback(&c->image, rw_shard_wall_ms(c->shard), &list);
    const size_t n_before = list.n;
    if (rc == RW_OK)
        rc = rw_decide_registration(&r, is_own, in, a->base.response, &list);
    if (rw_registration_is_too_old(in))
        report_too_old(c, in->broker_id);
    const struct rw_guard *ignored = rw_meta_would_ignore_guard(&c->image, in);
    if (rc == RW_OK && list.n == n_before && ignored)
        rw_diag(c->broker->env->diag, RW_WARN, "controller", ignored->warning,
                rw_kv_int("broker", in->broker_id));
    if (rc == RW_OK && list.n == n_before && rw_meta_would_ignore_mark(&c->image, in))
        rw_diag(c->broker->env->diag, RW_WARN, "controller",
                "a broker is refused because it has no schema registry: upgrade it, or "
                "remove " RW_SCHEMAS_MARK " from " RW_SCHEMAS_TOPIC,
                rw_kv_int("broker", in->broker_id));
    if (list.n == n_before) /* it is refused, or has asked twice */
        list.n = 0;
    if (rc == RW_OK)
        rc = write_about(c, in->broker_id, &list);
    if (rc == RW_OK && list.n > 0 && has_gone_back)
        rw_diag(c->broker->env->diag, RW_ERROR, "controller",
                "the metadata has gone back in time, so leader epochs and producer ids leap ahead: "
                "look for *-stray directories on the brokers",
                rw_kv_int("broker", in->broker_id), rw_kv_int("seen_below", in->applied_offset),
                rw_kv_int("log_end", r.log_end));
    if (rc == RW_OK && list.n > 0) {
        tell_of_broker(
            c, is_wiped,
            is_wiped ? "a broker has registered with a new data directory: where it was the last "
                       "replica in sync, bring the old one back or ask for an unclean election"
                     : "a broker has registered",
            in->broker_id, &list);
        note_company(c);
    }
    rw_arena_deinit(&arena);
    a->until = rw_controller_log_end(c);
    return rc;
}

int rw_members_heartbeat(struct rw_controller *c, struct rw_controller_request *a)
{
    const struct rw_broker_heartbeat_request *in = a->base.body;
    struct rw_broker_heartbeat_response *out = a->base.response;
    if (in->n_seekers > 0)
        return rw_seekers_take(c, in);
    const struct rw_session *s = rw_session_of(&c->sessions, in->broker_id);
    if ((!s || !s->is_heard) &&
        rw_heartbeat_is_too_old(rw_meta_broker(&c->image, in->broker_id), in))
        report_too_old(c, in->broker_id);
    const struct rw_roster r = rw_controller_roster(c);
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    int rc = rw_decide_heartbeat(&r, in, a->base.response, &list);
    if (rc == RW_OK)
        rc = write_about(c, in->broker_id, &list);
    if (rc == RW_OK && list.n > 0)
        tell_of_broker(c, false,
                       out->should_shut_down ? "a broker may stop"
                       : in->want_shut_down  ? "a broker hands its leaders over"
                       : out->is_fenced      ? "a broker is fenced, as it asked"
                                             : "a broker serves",
                       in->broker_id, &list);
    rw_arena_deinit(&arena);
    if (out->error_code)
        a->until = rw_controller_log_end(c);
    else
        wait_for_own_records(c, in->broker_id, a);
    /* The broker's lease rests on this: it knows all that was decided about it, and no other
     * controller can have decided more. */
    if (!out->error_code && !out->is_fenced)
        out->is_caught_up =
            in->current_metadata_offset + 1 >= a->until && rw_controller_is_in_touch(c->shard);
    if (in->n_unreached > 0)
        watch_links(c);
    watch_sessions(c, 0);
    return rc;
}

/* ---- start and stop ---- */

int rw_members_open(struct rw_controller *c)
{
    const struct rw_roster r = {.meta = &c->image, .policy = &c->policy};
    for (size_t i = 0; i < c->image.n_brokers; i++) {
        const int32_t id = c->image.brokers[i].id;
        if (c->image.brokers[i].fenced)
            continue;
        struct rw_session *s = rw_session_renew(&c->sessions, id, rw_session_length_us(&r, id));
        if (!s)
            return RW_E_NOMEM;
        s->changed_at = rw_controller_log_end(c);
    }
    return RW_OK;
}

/* A broker in the process of the last leader has been silent for as long as that one has. It keeps
 * a part of its session, in which to find this controller if it lives. */
static void backdate_predecessor(struct rw_controller *c)
{
    const struct rw_raft *raft = &c->quorum.raft;
    const struct rw_roster r = rw_controller_roster(c);
    struct rw_session *s = rw_session_of(&c->sessions, raft->followed.id);
    if (!s || raft->followed.epoch != raft->ballot.epoch - 1)
        return;
    const int64_t silent_us = r.now_us - raft->followed.heard_us,
                  most_us = rw_session_length_us(&r, s->id) * 3 / 4;
    s->ends_us -= silent_us < most_us ? silent_us : most_us;
}

void rw_members_start(struct rw_controller *c)
{
    c->session_timer.fire = sessions_due;
    c->balance_timer.fire = balance_due;
    c->links_timer.fire = links_due;
    rw_sessions_extend(&c->sessions, rw_shard_now_us(c->shard)); /* they count from now */
    backdate_predecessor(c);
    watch_sessions(c, 0);
    c->watches_members = true;
    rw_list_init(&c->probes);
    /* The controller before this one may have been a broker too, and have ended with it. */
    for (size_t i = 0; i < c->image.n_brokers && c->policy.is_broker; i++)
        rw_controller_suspect(c->shard, c->image.brokers[i].id);
    note_company(c);
    rw_controller_review_trash(c);
    rw_members_elect_missing(c);
}

void rw_members_stop(struct rw_controller *c)
{
    const struct rw_meta_broker *own = rw_meta_broker(&c->image, c->policy.node_id);
    if (c->watches_members)
        rw_probes_end(c);
    c->watches_members = false;
    rw_timer_stop(c->shard->loop, &c->session_timer);
    rw_timer_stop(c->shard->loop, &c->balance_timer);
    rw_timer_stop(c->shard->loop, &c->links_timer);
    rw_timer_stop(c->shard->loop, &c->trash_timer);
    /* Or Apache Kafka, if it gets the directory back, first waits for the end of a session. */
    if (c->is_stopping && rw_raft_is_alone(&c->quorum.raft) && c->quorum.state.was_kafkas &&
        c->image.n_brokers == 1 && own && !own->fenced)
        (void)fence(c, own->id, "the broker has stopped");
}
