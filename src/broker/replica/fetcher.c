/*
 * A shard's followers of one leader: one connection, one fetch session (KIP-227), one request at a
 * time. A round is: fetch, append, sync, and the next fetch says how far the syncs have come.
 *
 * A request names only the replicas that have changed, so idle ones cost nothing. One that is not
 * ready leaves the session until it is, and holds up nobody. That goes for a slow sync too: a round
 * waits for its syncs, so that the next one is large, but only for PATIENCE_US. One that takes
 * longer costs its writers a second round trip.
 *
 * Replicas that are not in sync have a fetcher of their own, whose answers are kept short
 * (part/copy_budget.h). So no writer waits behind a copy.
 */
#include "base/backoff.h"
#include "broker/replica/replicas_private.h"

#include <stdio.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/health/troubles.h"
#include "broker/peer/peer.h"
#include "part/copy_budget.h"
#include "wire/error.h"

enum {
    FETCH_VERSION = 17,
    LIST_OFFSETS_VERSION = 7,
    FIRST_PAUSE_US = 5000,
    PATIENCE_US = 200000,
    FRAME_KEPT_BYTES = 64 << 10
};

struct departed {
    struct rw_uuid topic_id;
    int32_t index;
};

struct rw_fetcher {
    struct rw_shard *shard;
    struct rw_link link;
    int32_t leader;
    bool catches_up; /* its members are not in sync */
    struct rw_copy_budget budget;
    int64_t round_began_us, round_bytes; /* -1: the round says nothing of the budget */
    struct rw_link members, changed, throttled, lost;
    struct departed *departed; /* still in the session */
    size_t n_departed, departed_cap;
    int32_t session_id, session_epoch; /* epoch 0: the next request begins a session */
    size_t n_members, syncing;         /* those for whose syncs the round waits */
    struct rw_timer patience;
    struct rw_timer timer; /* the next request, or a nudge */
    int64_t pause_us;      /* after a failure; else 0 */
    bool is_unreachable;   /* its last fetch got no answer */
    char trouble[24];      /* the subject of the one that it has begun, or "" */
    bool is_fetching, is_nudging, is_taking;
    struct rw_peer *peer;
    struct rw_peer_request fetch, nudge;
    struct rw_arena arena, nudge_arena;
    struct rw_buf frame;
};

static void fetch_next(struct rw_fetcher *f);

static void begin_trouble(struct rw_fetcher *f, const char *why)
{
    snprintf(f->trouble, sizeof(f->trouble), "broker %d", f->leader);
    rw_trouble_begin(f->shard->broker, RW_TROUBLE_LEADER_UNREACHABLE, f->trouble, "%s", why);
}

static void end_trouble(struct rw_fetcher *f)
{
    if (f->trouble[0])
        rw_trouble_end(f->shard->broker, RW_TROUBLE_LEADER_UNREACHABLE, f->trouble);
    f->trouble[0] = 0;
}

/* ---- members ---- */

static void timer_fired(struct rw_timer *t);

static bool fits(const struct rw_fetcher *f, const struct rw_replica *r, int32_t leader)
{
    return f->leader == leader && f->catches_up == !r->fitness.is_in_sync;
}

static struct rw_fetcher *find_or_make_fetcher(const struct rw_replica *r, int32_t leader)
{
    struct rw_shard *s = r->partition->shard;
    RW_LIST_EACH (it, &s->replicas->fetchers)
        if (fits(RW_CONTAINER(it, struct rw_fetcher, link), r, leader))
            return RW_CONTAINER(it, struct rw_fetcher, link);
    struct rw_fetcher *f = rw_alloc(sizeof(*f));
    struct rw_peer *peer = f ? rw_peer_new(s, "follower") : NULL;
    if (!peer) {
        rw_free(f);
        return NULL;
    }
    *f = (struct rw_fetcher){.shard = s,
                             .leader = leader,
                             .catches_up = !r->fitness.is_in_sync,
                             .budget = rw_copy_budget_new(),
                             .round_bytes = -1,
                             .peer = peer,
                             .timer.fire = timer_fired};
    rw_list_init(&f->members);
    rw_list_init(&f->changed);
    rw_list_init(&f->throttled);
    rw_list_init(&f->lost);
    rw_arena_init(&f->arena, 0);
    rw_arena_init(&f->nudge_arena, 0);
    rw_list_push(&s->replicas->fetchers, &f->link);
    return f;
}

static void free_fetcher(struct rw_fetcher *f)
{
    end_trouble(f);
    rw_list_remove(&f->link);
    rw_timer_stop(f->shard->loop, &f->timer);
    rw_timer_stop(f->shard->loop, &f->patience);
    rw_peer_free(f->peer);
    rw_arena_deinit(&f->arena);
    rw_arena_deinit(&f->nudge_arena);
    rw_buf_deinit(&f->frame);
    rw_free(f->departed);
    rw_free(f);
}

void rw_fetchers_free(struct rw_replicas *rs)
{
    RW_LIST_EACH_SAFE (it, next, &rs->fetchers)
        free_fetcher(RW_CONTAINER(it, struct rw_fetcher, link));
}

static void look_soon(struct rw_fetcher *f)
{
    if (!f->timer.armed && !f->is_taking && !f->syncing)
        rw_timer_start_in(f->shard->loop, &f->timer, 0);
}

void rw_fetcher_changed(struct rw_replica *r)
{
    if (rw_list_empty(&r->changed))
        rw_list_push(&r->fetcher->changed, &r->changed);
    look_soon(r->fetcher);
}

static void leave_session(struct rw_fetcher *f, struct rw_replica *r)
{
    if (!r->in_session)
        return;
    r->in_session = false;
    struct departed *grown =
        rw_array_grow(f->departed, f->n_departed, &f->departed_cap, sizeof(*grown));
    if (!grown) {
        rw_peer_reset(f->peer); /* the session ends with its connection */
        return;
    }
    f->departed = grown;
    f->departed[f->n_departed++] = (struct departed){r->partition->topic_id, r->partition->index};
}

void rw_fetcher_leave(struct rw_replica *r)
{
    struct rw_fetcher *f = r->fetcher;
    if (!f)
        return;
    rw_copy_reset(r);
    leave_session(f, r);
    rw_list_remove(&r->member);
    rw_list_remove(&r->changed);
    rw_list_remove(&r->throttled);
    r->fetcher = NULL;
    f->n_members--;
    look_soon(f);
}

/* False: no memory, and it stays where it is. */
static bool move_to_fitting(struct rw_replica *r, int32_t leader)
{
    struct rw_fetcher *f = find_or_make_fetcher(r, leader);
    if (!f)
        return false;
    rw_fetcher_leave(r);
    r->fetcher = f;
    rw_list_push(&f->members, &r->member);
    f->n_members++;
    rw_fetcher_changed(r);
    return true;
}

void rw_fetcher_review(struct rw_replica *r)
{
    /* For one that is not in sync, the leader may have an older end: see copy.c. */
    if (!r->fitness.is_in_sync || r->fetcher->catches_up)
        rw_fetcher_changed(r);
}

int rw_fetcher_follow(struct rw_replica *r, int32_t leader)
{
    if (!(r->fetcher && fits(r->fetcher, r, leader)) && !move_to_fitting(r, leader)) {
        rw_fetcher_leave(r);
        return RW_E_NOMEM;
    }
    if (r->fetcher->pause_us) { /* the controller has just chosen it, so it may be back */
        r->fetcher->pause_us = 0;
        rw_timer_stop(r->partition->shard->loop, &r->fetcher->timer);
    }
    rw_fetcher_changed(r);
    return RW_OK;
}

void rw_fetcher_throttle(struct rw_replica *r, bool is_throttled)
{
    rw_list_remove(&r->throttled);
    if (is_throttled && r->fetcher)
        rw_list_push(&r->fetcher->throttled, &r->throttled);
}

void rw_fetcher_ask_start(struct rw_replica *r)
{
    if (rw_list_empty(&r->lost))
        rw_list_push(&r->fetcher->lost, &r->lost);
}

/* Those that still sync go on waiting, as any member that is not ready. */
static void patience_ended(struct rw_timer *t)
{
    struct rw_fetcher *f = RW_CONTAINER(t, struct rw_fetcher, patience);
    if (f->syncing == f->n_members) { /* nobody is held up */
        rw_timer_start_in(f->shard->loop, t, PATIENCE_US);
        return;
    }
    RW_LIST_EACH (it, &f->changed)
        RW_CONTAINER(it, struct rw_replica, changed)->is_syncing = false;
    f->syncing = 0;
    look_soon(f);
}

void rw_fetcher_begin_sync(struct rw_replica *r)
{
    struct rw_fetcher *f = r->fetcher;
    RW_ASSERT(!rw_list_empty(&r->changed));
    r->is_syncing = true;
    f->patience.fire = patience_ended;
    if (f->syncing++ == 0)
        rw_timer_start_in(f->shard->loop, &f->patience, PATIENCE_US);
}

void rw_fetcher_end_sync(struct rw_replica *r)
{
    struct rw_fetcher *f = r->fetcher;
    r->is_syncing = false;
    if (--f->syncing == 0)
        rw_timer_stop(f->shard->loop, &f->patience);
    rw_fetcher_changed(r);
}

/* ---- the request ---- */

static struct rw_fetch_request blank_request(const struct rw_fetcher *f)
{
    struct rw_fetch_request q;
    rw_fetch_request_init(&q);
    q.replica_state.replica_id = f->shard->replicas->self;
    q.replica_state.replica_epoch = f->shard->view->broker_epoch;
    return q;
}

static void name_position(struct rw_replica *r, struct rw_fetch_request *q,
                          struct rw_fetch_request_partition *row)
{
    const struct rw_partition *p = r->partition;
    rw_fetch_request_partition_init(row);
    row->partition = p->index;
    row->current_leader_epoch = r->told_epoch = p->part.leader_epoch;
    r->told_end = p->part.end;
    row->fetch_offset = r->follower.fetch_from > p->part.end ? r->follower.fetch_from : p->part.end;
    row->copy_number = r->copy_number;
    row->must_agree = r->told_must_agree = p->part.must_agree;
    row->last_fetched_epoch = p->part.local_start < p->part.end ? rw_partition_latest_epoch(p) : -1;
    row->log_start_offset = rw_starts_stored(r);
    row->partition_max_bytes = (int32_t)rw_config_broker(p->shard->config)->replica_fetch_bytes;
    if (!rw_list_empty(&r->throttled) || (p->part.local_start == p->part.end &&
                                          rw_throttle_applies(r->partition, RW_THROTTLE_FOLLOWER)))
        row->partition_max_bytes =
            rw_throttle_portion(p->shard, RW_THROTTLE_FOLLOWER, row->partition_max_bytes);
    r->in_session = true;
    if (q->n_topics == 0 || !rw_uuid_eq(q->topics[q->n_topics - 1].topic_id, p->topic_id)) {
        rw_fetch_request_topic_init(&q->topics[q->n_topics]);
        q->topics[q->n_topics].topic_id = p->topic_id;
        q->topics[q->n_topics++].partitions = row;
    }
    q->topics[q->n_topics - 1].n_partitions++;
}

/* While the broker is over its rate, the throttled members stay out of the session. */
static void hold_throttled(struct rw_fetcher *f)
{
    const int64_t us =
        rw_list_empty(&f->throttled) ? 0 : rw_throttle_wait_us(f->shard, RW_THROTTLE_FOLLOWER);
    if (us == 0)
        return;
    RW_LIST_EACH (it, &f->throttled) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, throttled);
        if (r->pause.armed || !rw_throttle_applies(r->partition, RW_THROTTLE_FOLLOWER))
            continue;
        rw_copy_pause(r, us);
        if (rw_list_empty(&r->changed))
            rw_list_push(&f->changed, &r->changed);
    }
}

static bool name_changed(struct rw_fetcher *f, struct rw_fetch_request *q)
{
    size_t n = 1;
    RW_LIST_EACH (it, &f->changed)
        n++;
    struct rw_fetch_request_partition *row = rw_arena_array(&f->arena, n, sizeof(*row));
    q->topics = rw_arena_array(&f->arena, n, sizeof(*q->topics));
    if (!row || !q->topics)
        return false;
    for (struct rw_link *it; --n > 0 && (it = rw_list_pop(&f->changed));) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, changed);
        /* It moves between two requests only: one under way could undo what the next fetcher says.
         */
        if (!rw_copy_prepare_fetch(r))
            leave_session(f, r);
        else if (fits(f, r, f->leader) || !move_to_fitting(r, f->leader))
            name_position(r, q, row++);
    }
    return true;
}

static bool name_departed(struct rw_fetcher *f, struct rw_fetch_request *q)
{
    q->forgotten_topics_data =
        rw_arena_array(&f->arena, f->n_departed + 1, sizeof(*q->forgotten_topics_data));
    for (size_t i = 0; q->forgotten_topics_data && i < f->n_departed; i++) {
        struct departed *d = &f->departed[i];
        const struct rw_partition *p = rw_partition_find(f->shard, d->topic_id, d->index);
        if (p && p->replica && p->replica->fetcher == f && p->replica->in_session)
            continue; /* it has come back */
        struct rw_fetch_request_forgotten_topic *t =
            &q->forgotten_topics_data[q->n_forgotten_topics_data++];
        rw_fetch_request_forgotten_topic_init(t);
        t->topic_id = d->topic_id;
        t->partitions = &d->index;
        t->n_partitions = 1;
    }
    f->n_departed = 0;
    return q->forgotten_topics_data != NULL;
}

static void begin_session(struct rw_fetcher *f)
{
    f->n_departed = 0;
    RW_LIST_EACH (it, &f->members) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, member);
        r->in_session = false;
        if (rw_list_empty(&r->changed))
            rw_list_push(&f->changed, &r->changed);
    }
}

static void fetch_failed(struct rw_fetcher *f, int code, int16_t error)
{
    const int64_t most_us = rw_config_broker(f->shard->config)->replica_fetch_backoff_ms * 1000;
    f->pause_us = rw_backoff_after(FIRST_PAUSE_US, most_us, f->pause_us);
    if (f->pause_us == most_us || code == RW_E_TIMEOUT) /* not for the moments of a failover */
        begin_trouble(f, code ? rw_code_text(code) : rw_kerr_name(error));
    f->session_epoch = 0;
    rw_timer_start_in(f->shard->loop, &f->timer, f->pause_us);
}

static void starts_told(struct rw_node_request *c)
{
    struct rw_fetcher *f = RW_CONTAINER(c, struct rw_fetcher, fetch.base);
    f->is_fetching = false;
    if (c->code) {
        fetch_failed(f, c->code, RW_KERR_NONE);
        return;
    }
    rw_leader_start_take(f->shard, c->response);
    look_soon(f);
}

/* In the place of one fetch. */
static void call_instead(struct rw_fetcher *f, int16_t api_key, int16_t version,
                         const void *request, void (*done)(struct rw_node_request *c))
{
    f->fetch = (struct rw_peer_request){
        .base = {api_key, version, request, &f->arena,
                 rw_config_broker(f->shard->config)->replica_socket_timeout_ms * 1000,
                 .done = done}};
    f->is_fetching = true;
    rw_peer_call(f->peer, &f->fetch);
}

static void ask_starts(struct rw_fetcher *f)
{
    struct rw_list_offsets_request q;
    if (!rw_leader_start_ask(&f->lost, &f->arena, &q)) {
        fetch_failed(f, RW_E_NOMEM, RW_KERR_NONE);
        return;
    }
    call_instead(f, RW_API_LIST_OFFSETS, LIST_OFFSETS_VERSION, &q, starts_told);
}

/* A connection that breaks may be the first sign that the leader's process has ended. */
static void note_reach(struct rw_fetcher *f, int code)
{
    struct rw_vitals *vitals = &f->shard->broker->store->vitals;
    if ((code == RW_E_CLOSED || code == RW_E_REFUSED) && !f->is_unreachable)
        rw_vitals_note_loss(vitals, f->leader, rw_shard_now_us(f->shard));
    else if (code == RW_OK && f->is_unreachable)
        rw_vitals_note_loss(vitals, f->leader, 0);
    f->is_unreachable = code != RW_OK;
}

static void knock_answered(struct rw_node_request *c)
{
    struct rw_fetcher *f = RW_CONTAINER(c, struct rw_fetcher, fetch.base);
    f->is_fetching = false;
    f->round_bytes = c->code ? -1 : 0;
    note_reach(f, c->code);
    if (f->is_unreachable)
        fetch_failed(f, c->code, RW_KERR_NONE);
    else
        look_soon(f);
}

/* A new session names every member. Doing that at each attempt to reach a dead leader took a fifth
 * of the processor during a failover, so an empty fetch goes first. It also shows the budget how
 * long an empty round is. */
static void knock(struct rw_fetcher *f)
{
    const struct rw_fetch_request q = blank_request(f);
    call_instead(f, RW_API_FETCH, FETCH_VERSION, &q, knock_answered);
}

static void fetch_answered(struct rw_node_request *c);

static void begin_round(struct rw_fetcher *f)
{
    const int64_t now_us = rw_shard_now_us(f->shard);
    if (f->catches_up && f->round_bytes >= 0)
        rw_copy_budget_note_round(&f->budget, f->round_bytes, now_us - f->round_began_us);
    f->round_began_us = now_us;
    f->round_bytes = -1;
}

static void fetch_next(struct rw_fetcher *f)
{
    const struct rw_broker_config *config = rw_config_broker(f->shard->config);
    struct rw_fetch_request q = blank_request(f);
    const char *host;
    uint16_t port;
    if (!rw_view_peer_address(f->shard, f->leader, &host, &port)) {
        fetch_failed(f, RW_E_NOT_FOUND, RW_KERR_NONE);
        return;
    }
    rw_peer_aim(f->peer, host, port);
    rw_arena_reset(&f->arena);
    begin_round(f);
    if (f->is_unreachable || (f->catches_up && f->budget.least_us == 0)) {
        knock(f);
        return;
    }
    if (!rw_list_empty(&f->lost)) {
        ask_starts(f);
        return;
    }
    if (f->session_epoch == 0)
        begin_session(f);
    hold_throttled(f);
    if (!name_changed(f, &q) || !name_departed(f, &q)) {
        fetch_failed(f, RW_E_NOMEM, RW_KERR_NONE);
        return;
    }
    if (f->session_epoch == 0 && q.n_topics == 0)
        return; /* nobody is ready */
    q.max_wait_ms = (int32_t)config->replica_fetch_wait_ms;
    q.min_bytes = 1;
    q.max_bytes = (int32_t)config->replica_fetch_response_bytes;
    if (f->catches_up)
        q.max_bytes = (int32_t)rw_min(q.max_bytes, f->budget.bytes);
    q.session_id = f->session_epoch ? f->session_id : 0;
    q.session_epoch = f->session_epoch;
    f->fetch = (struct rw_peer_request){
        .base = {RW_API_FETCH, FETCH_VERSION, &q, &f->arena,
                 (config->replica_socket_timeout_ms + q.max_wait_ms) * 1000,
                 .done = fetch_answered},
        .frame = &f->frame,
        .answer_bytes = INT32_MAX};
    f->is_fetching = true;
    rw_peer_call(f->peer, &f->fetch);
}

/* ---- news while the leader holds a request ---- */

static void nudge_answered(struct rw_node_request *c)
{
    struct rw_fetcher *f = RW_CONTAINER(c, struct rw_fetcher, nudge.base);
    f->is_nudging = false;
    rw_arena_reset(&f->nudge_arena);
    if (!c->code && !rw_list_empty(&f->changed))
        look_soon(f);
}

/* An empty fetch behind it ends its wait; a new follower would otherwise hold up writers for
 * replica.fetch.wait.max.ms. */
static void nudge_leader(struct rw_fetcher *f)
{
    const struct rw_fetch_request q = blank_request(f);
    f->nudge = (struct rw_peer_request){.base = {RW_API_FETCH, FETCH_VERSION, &q, &f->nudge_arena,
                                                 f->fetch.base.timeout_us, .done = nudge_answered}};
    f->is_nudging = true;
    rw_peer_call(f->peer, &f->nudge);
}

void rw_fetcher_show_life(struct rw_replica *r)
{
    struct rw_fetcher *f = r->fetcher;
    const bool has_fetched = f->fetch.base.timeout_us > 0;
    if (has_fetched && !f->is_fetching && !f->is_nudging)
        nudge_leader(f);
}

static void timer_fired(struct rw_timer *t)
{
    struct rw_fetcher *f = RW_CONTAINER(t, struct rw_fetcher, timer);
    if (rw_list_empty(&f->members))
        free_fetcher(f);
    else if (!f->is_fetching && !f->syncing)
        fetch_next(f);
    else if (f->is_fetching && !f->is_nudging && !rw_list_empty(&f->changed))
        nudge_leader(f);
}

/* ---- the answer ---- */

/* A row answers what the session had of the replica: it counts only if that still holds. */
static void take_row(struct rw_fetcher *f, struct rw_uuid topic_id,
                     const struct rw_fetch_response_partition *row)
{
    const struct rw_partition *p = rw_partition_find(f->shard, topic_id, row->partition_index);
    struct rw_replica *r = p ? p->replica : NULL;
    if (!r || r->fetcher != f || !r->in_session)
        return;
    if (r->told_epoch == p->part.leader_epoch && r->told_end == p->part.end &&
        rw_copy_prepare_fetch(r))
        rw_copy_take(r, row);
    else
        rw_fetcher_changed(r);
    if (row->records.n > 0 && r->told_end < row->high_watermark) /* the leader has not waited */
        f->round_bytes = (int64_t)f->frame.n;
}

static void fetch_answered(struct rw_node_request *c)
{
    struct rw_fetcher *f = RW_CONTAINER(c, struct rw_fetcher, fetch.base);
    const struct rw_fetch_response *answer = c->response;
    f->is_fetching = false;
    note_reach(f, c->code);
    if (c->code || answer->error_code) {
        fetch_failed(f, c->code, (int16_t)(c->code ? RW_KERR_NONE : answer->error_code));
        return;
    }
    end_trouble(f);
    f->pause_us = 0;
    f->session_id = answer->session_id;
    f->session_epoch = !f->session_id                  ? 0
                       : f->session_epoch == INT32_MAX ? 1
                                                       : f->session_epoch + 1;
    f->is_taking = true;
    for (int32_t t = 0; t < answer->n_responses; t++)
        for (int32_t i = 0; i < answer->responses[t].n_partitions; i++)
            take_row(f, answer->responses[t].topic_id, &answer->responses[t].partitions[i]);
    f->is_taking = false;
    if (answer->n_responses == 0 && f->frame.cap > FRAME_KEPT_BYTES)
        rw_buf_deinit(&f->frame);
    look_soon(f);
}
