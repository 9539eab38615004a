/* A fetcher's requests, and their answers: see fetcher.h. */
#include "broker/replica/fetcher.h"

#include <stdio.h>
#include "base/backoff.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/health/troubles.h"
#include "wire/error.h"

enum {
    FETCH_VERSION = 17,
    LIST_OFFSETS_VERSION = 7,
    FIRST_PAUSE_US = 5000,
    FRAME_KEPT_BYTES = 64 << 10,
    /* So long a stream's next fetches wait for an acknowledgement to carry. */
    SYNC_PATIENCE_US = 10000
};

struct fetch {
    struct rw_peer_request call;
    struct rw_link link;
    struct rw_fetcher *fetcher;
    int64_t number, sent_us;
};

/* ---- failures ---- */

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

static void give_up_session(struct rw_fetcher *f)
{
    f->session_epoch = 0;
    f->last_given_up = f->n_sent;
    f->streams = false;
}

void rw_fetcher_fail(struct rw_fetcher *f, int code, int16_t error)
{
    const int64_t most_us = rw_config_broker(f->shard->config)->replica_fetch_backoff_ms * 1000;
    f->pause_us = rw_backoff_after(FIRST_PAUSE_US, most_us, f->pause_us);
    if (f->pause_us == most_us || code == RW_E_TIMEOUT) /* not for the moments of a failover */
        begin_trouble(f, code ? rw_code_text(code) : rw_kerr_name(error));
    give_up_session(f);
    rw_timer_start_in(f->shard->loop, &f->timer, f->pause_us);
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

void rw_fetcher_drop_calls(struct rw_fetcher *f)
{
    end_trouble(f);
    rw_peer_free(f->peer);
    for (struct rw_link *it; (it = rw_list_pop(&f->fetches));)
        rw_free(RW_CONTAINER(it, struct fetch, link));
}

/* ---- the answer to a fetch ---- */

static bool take_in_round(struct rw_replica *r, const struct rw_fetch_response_partition *row)
{
    if (!rw_copy_prepare_fetch(r))
        return false;
    rw_copy_take(r, row);
    return true;
}

/* A row answers what the session had of the replica: it counts only if that still holds. */
static void take_row(struct rw_fetcher *f, int64_t number, struct rw_uuid topic_id,
                     const struct rw_fetch_response_partition *row)
{
    const struct rw_partition *p = rw_partition_find(f->shard, topic_id, row->partition_index);
    struct rw_replica *r = p ? p->replica : NULL;
    if (!r || r->fetcher != f || !r->in_session || number < r->named_in)
        return;
    const bool holds = r->told_epoch == p->part.leader_epoch && r->told_end == p->part.end;
    if (!holds || !(f->streams ? rw_stream_take(r, row) : take_in_round(r, row)))
        rw_fetcher_changed(r);
    if (row->records.n > 0 && r->told_end < row->high_watermark) /* the leader has not waited */
        f->round_bytes = (int64_t)f->frame.n;
}

/* True: there were records. */
static bool take_rows(struct rw_fetcher *f, int64_t number, const struct rw_fetch_response *answer)
{
    bool has_records = false;
    f->is_taking = true;
    f->has_taken_records = false;
    for (int32_t t = 0; t < answer->n_responses; t++)
        for (int32_t i = 0; i < answer->responses[t].n_partitions; i++) {
            const struct rw_fetch_response_partition *row = &answer->responses[t].partitions[i];
            take_row(f, number, answer->responses[t].topic_id, row);
            has_records |= row->records.n > 0;
        }
    f->is_taking = false;
    return has_records;
}

static void sync_patience_ended(struct rw_timer *t)
{
    rw_fetcher_look_soon(RW_CONTAINER(t, struct rw_fetcher, patience));
}

static void take_answer(struct rw_fetcher *f, const struct fetch *fetch)
{
    const struct rw_fetch_response *answer = fetch->call.base.response;
    const int64_t wait_us = rw_config_broker(f->shard->config)->replica_fetch_wait_ms * 1000;
    end_trouble(f);
    f->pause_us = 0;
    f->session_id = answer->session_id;
    f->streams = answer->waited_us >= 0;
    if (!f->session_id)
        give_up_session(f);
    const struct rw_window_answer seen = {.round_trip_us = rw_shard_now_us(f->shard) -
                                                           fetch->sent_us - answer->waited_us,
                                          .has_expired = answer->waited_us >= wait_us,
                                          .has_records = take_rows(f, fetch->number, answer)};
    if (f->streams)
        rw_window_note(&f->window, seen);
    if (answer->n_responses == 0 && f->window.fetches == 1 && f->frame.cap > FRAME_KEPT_BYTES)
        rw_buf_deinit(&f->frame);
    if (!f->has_taken_records || !rw_list_empty(&f->changed) || !rw_list_empty(&f->acknowledging)) {
        rw_fetcher_look_soon(f);
    } else if (!f->patience.armed) {
        f->patience.fire = sync_patience_ended;
        rw_timer_start_in(f->shard->loop, &f->patience, SYNC_PATIENCE_US);
    }
}

static void fetch_answered(struct rw_node_request *c)
{
    struct fetch *fetch = RW_CONTAINER(c, struct fetch, call.base);
    struct rw_fetcher *f = fetch->fetcher;
    const struct rw_fetch_response *answer = c->response;
    f->n_answered++;
    note_reach(f, c->code);
    if (fetch->number <= f->last_given_up)
        rw_fetcher_look_soon(f);
    else if (c->code || answer->error_code)
        rw_fetcher_fail(f, c->code, (int16_t)(c->code ? RW_KERR_NONE : answer->error_code));
    else
        take_answer(f, fetch);
    rw_arena_reset(&f->arena);
    rw_list_remove(&fetch->link);
    rw_free(fetch);
}

/* ---- a fetch ---- */

bool rw_fetcher_aim(struct rw_fetcher *f)
{
    const char *host;
    uint16_t port;
    if (!rw_view_peer_address(f->shard, f->leader, &host, &port)) {
        rw_fetcher_fail(f, RW_E_NOT_FOUND, RW_KERR_NONE);
        return false;
    }
    rw_peer_aim(f->peer, host, port);
    rw_arena_reset(&f->arena);
    return true;
}

bool rw_fetcher_send(struct rw_fetcher *f, struct rw_fetch_request *q)
{
    const struct rw_broker_config *config = rw_config_broker(f->shard->config);
    struct fetch *fetch = rw_alloc(sizeof(*fetch));
    if (!fetch) {
        rw_fetcher_fail(f, RW_E_NOMEM, RW_KERR_NONE);
        return false;
    }
    q->min_bytes = 1;
    q->max_bytes = (int32_t)rw_min(config->replica_fetch_response_bytes,
                                   f->catches_up ? f->budget.bytes : INT32_MAX);
    q->window = f->catches_up ? 0 : f->window.fetches;
    q->session_id = f->session_epoch ? f->session_id : 0;
    q->session_epoch = f->session_epoch;
    f->session_epoch = f->session_epoch == INT32_MAX ? 1 : f->session_epoch + 1;
    *fetch = (struct fetch){
        .call = {.base = {RW_API_FETCH, FETCH_VERSION, q, &f->arena,
                          (config->replica_socket_timeout_ms + config->replica_fetch_wait_ms) *
                              1000,
                          .done = fetch_answered},
                 .frame = &f->frame,
                 .answer_bytes = INT32_MAX},
        .fetcher = f,
        .number = ++f->n_sent,
        .sent_us = rw_shard_now_us(f->shard)};
    rw_list_push(&f->fetches, &fetch->link);
    rw_peer_call(f->peer, &fetch->call);
    return true;
}

/* ---- in the place of a fetch ---- */

static void ask_leader(struct rw_fetcher *f, int16_t api_key, int16_t version, const void *request,
                       void (*done)(struct rw_node_request *c))
{
    f->question = (struct rw_peer_request){
        .base = {api_key, version, request, &f->arena,
                 rw_config_broker(f->shard->config)->replica_socket_timeout_ms * 1000,
                 .done = done}};
    f->is_asking = true;
    rw_peer_call(f->peer, &f->question);
}

static void starts_told(struct rw_node_request *c)
{
    struct rw_fetcher *f = RW_CONTAINER(c, struct rw_fetcher, question.base);
    f->is_asking = false;
    if (c->code) {
        rw_fetcher_fail(f, c->code, RW_KERR_NONE);
        return;
    }
    rw_leader_start_take(f->shard, c->response);
    rw_fetcher_look_soon(f);
}

static void ask_starts(struct rw_fetcher *f)
{
    struct rw_list_offsets_request q;
    if (rw_leader_start_ask(&f->lost, &f->arena, &q))
        ask_leader(f, RW_API_LIST_OFFSETS, LIST_OFFSETS_VERSION, &q, starts_told);
    else
        rw_fetcher_fail(f, RW_E_NOMEM, RW_KERR_NONE);
}

static void knock_answered(struct rw_node_request *c)
{
    struct rw_fetcher *f = RW_CONTAINER(c, struct rw_fetcher, question.base);
    f->is_asking = false;
    f->round_bytes = c->code ? -1 : 0;
    note_reach(f, c->code);
    if (f->is_unreachable)
        rw_fetcher_fail(f, c->code, RW_KERR_NONE);
    else
        rw_fetcher_look_soon(f);
}

/* A new session names every member. Doing that at each attempt to reach a dead leader took a fifth
 * of the processor during a failover, so an empty fetch goes first. It also shows the budget how
 * long an empty round is. */
static void knock(struct rw_fetcher *f)
{
    const struct rw_fetch_request q = rw_fetcher_blank_request(f);
    ask_leader(f, RW_API_FETCH, FETCH_VERSION, &q, knock_answered);
}

/* ---- a round ---- */

static void time_round(struct rw_fetcher *f)
{
    const int64_t now_us = rw_shard_now_us(f->shard);
    if (f->catches_up && f->round_bytes >= 0)
        rw_copy_budget_note_round(&f->budget, f->round_bytes, now_us - f->round_began_us);
    f->round_began_us = now_us;
    f->round_bytes = -1;
}

void rw_fetcher_begin_round(struct rw_fetcher *f)
{
    struct rw_fetch_request q = rw_fetcher_blank_request(f);
    if (!rw_fetcher_aim(f))
        return;
    time_round(f);
    q.max_wait_ms = (int32_t)rw_config_broker(f->shard->config)->replica_fetch_wait_ms;
    if (f->is_unreachable || (f->catches_up && f->budget.least_us == 0))
        knock(f);
    else if (!rw_list_empty(&f->lost))
        ask_starts(f);
    else if (!rw_fetcher_name_members(f, &q))
        rw_fetcher_fail(f, RW_E_NOMEM, RW_KERR_NONE);
    else if (f->session_epoch > 0 || q.n_topics > 0) /* else nobody is ready */
        (void)rw_fetcher_send(f, &q);
}

/* ---- news while the leader holds a request ---- */

static void nudge_answered(struct rw_node_request *c)
{
    struct rw_fetcher *f = RW_CONTAINER(c, struct rw_fetcher, nudge.base);
    f->is_nudging = false;
    rw_arena_reset(&f->nudge_arena);
    if (!c->code && !rw_list_empty(&f->changed))
        rw_fetcher_look_soon(f);
}

/* An empty fetch behind it ends its wait; a new follower would otherwise hold up writers for
 * replica.fetch.wait.max.ms. */
void rw_fetcher_nudge(struct rw_fetcher *f)
{
    const struct rw_broker_config *config = rw_config_broker(f->shard->config);
    const struct rw_fetch_request q = rw_fetcher_blank_request(f);
    f->nudge = (struct rw_peer_request){
        .base = {RW_API_FETCH, FETCH_VERSION, &q, &f->nudge_arena,
                 (config->replica_socket_timeout_ms + config->replica_fetch_wait_ms) * 1000,
                 .done = nudge_answered}};
    f->is_nudging = true;
    rw_peer_call(f->peer, &f->nudge);
}
