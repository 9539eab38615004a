/*
 * A round asks the next few brokers that serve, by a tagged field of ApiVersions. Apache Kafka's
 * brokers answer without it. What a round has heard replaces what was known; when nobody has
 * answered, that stays.
 *
 * The round also checks that these brokers are not too old for this cluster (meta/too_old.h).
 */
#include "broker/route/clock_rounds.h"

#include <inttypes.h>
#include "base/mem.h"
#include "broker/controller_link/link.h"
#include "broker/health/troubles.h"
#include "broker/metadata/view.h"
#include "broker/partition/store.h"
#include "broker/peer/peer.h"
#include "meta/too_old.h"
#include "wire/messages.h"

enum {
    ASKED_MAX = 4,
    ANSWER_US = 2000000, /* well within the tolerance */
    EVERY_US = 10000000,
    AGAIN_US = 1000000, /* while somebody is missing */
    API_VERSION = 3
};
/* A broker whose peers are gone for good must not fill its disk. */
#define ALONE_AFTER_US ((int64_t)3600 * 1000000)
#define TIME_MAX_MS    (INT64_MAX / 4)

struct clock_probe {
    struct rw_clock_rounds *rounds;
    struct rw_peer *peer;
    int32_t broker_id;
    struct rw_peer_request release_call, call;
};

struct rw_clock_rounds {
    struct rw_shard *zero;
    struct rw_timer timer;
    struct rw_arena arena;
    struct clock_probe questions[ASKED_MAX];
    int64_t started_us, asked_us;
    bool is_first;
    size_t others, asked, answered, heard;
    size_t open; /* calls: two for each broker that was asked */
    int64_t bases_ms[ASKED_MAX];
};

static void report_difference(const struct rw_clock_rounds *r)
{
    const int64_t ahead_s = rw_clocks_now(r->zero).ahead_ms / 1000;
    if (ahead_s == 0)
        rw_trouble_end(r->zero->broker, RW_TROUBLE_CLOCK_DIFFERS, "");
    else
        rw_trouble_begin(r->zero->broker, RW_TROUBLE_CLOCK_DIFFERS, "", "it is %" PRId64 " s %s",
                         ahead_s > 0 ? ahead_s : -ahead_s, ahead_s > 0 ? "ahead" : "behind");
}

static void end_round(struct rw_clock_rounds *r)
{
    struct rw_clocks *clocks = &r->zero->broker->store->clocks;
    if (r->others == 0) { /* those that come are asked before anything is deleted */
        atomic_store(&clocks->are_awaited, true);
        r->started_us = rw_shard_now_us(r->zero);
    }
    const bool is_alone = atomic_load(&clocks->are_awaited) &&
                          rw_shard_now_us(r->zero) - r->started_us > ALONE_AFTER_US;
    if (r->answered > 0 || is_alone)
        rw_clocks_heard(clocks, r->bases_ms, r->heard);
    report_difference(r);
    r->is_first = false;
    const bool is_whole = r->others > 0 && (r->answered == r->others || r->answered == ASKED_MAX);
    rw_timer_start_in(r->zero->loop, &r->timer, is_whole ? EVERY_US : AGAIN_US);
}

/* An answer that is late, because this process stood still, would make the clock seem ahead. */
static void question_answered(struct rw_node_request *c)
{
    struct rw_clock_rounds *r = RW_CONTAINER(c, struct clock_probe, call.base)->rounds;
    const struct rw_api_versions_response *out = c->response;
    const int64_t now_us = rw_mono_us(r->zero->env->clock);
    if (c->code == RW_OK && now_us - r->asked_us <= ANSWER_US) {
        r->answered++;
        if (out->clock_ms > 0 && out->clock_ms < TIME_MAX_MS)
            r->bases_ms[r->heard++] = out->clock_ms - now_us / 1000;
    }
    if (--r->open == 0)
        end_round(r);
}

/* An old broker that joins later must not make those that already serve exit. */
static void report_too_old(const struct rw_clock_rounds *r, int32_t id)
{
    struct rw_err err;
    rw_err_set(&err, RW_E_UNSUPPORTED, "broker %d " RW_TOO_OLD_TEXT, id);
    if (r->is_first)
        rw_link_fail(r->zero, &err);
    else
        rw_diag(r->zero->env->diag, RW_ERROR, "link", err.text);
}

static void check_release(struct rw_node_request *c)
{
    const struct clock_probe *q = RW_CONTAINER(c, struct clock_probe, release_call.base);
    struct rw_clock_rounds *r = q->rounds;
    const struct rw_meta_broker *b = rw_meta_broker(&r->zero->view->meta, q->broker_id);
    if (c->code == RW_OK && rw_description_is_too_old(b, c->response))
        report_too_old(r, q->broker_id);
    if (--r->open == 0)
        end_round(r);
}

static void ask_broker(struct rw_clock_rounds *r, int32_t id, const char *host, uint16_t port)
{
    const struct rw_api_versions_request in = {.client_software_name = RW_STR_LIT("rollway"),
                                               .client_software_version = RW_STR_LIT("clock"),
                                               .wants_clock = true};
    struct rw_describe_cluster_request describe;
    rw_describe_cluster_request_init(&describe);
    describe.include_http = true;
    struct clock_probe *q = &r->questions[r->asked++];
    r->open += 2;
    q->broker_id = id;
    q->release_call =
        (struct rw_peer_request){.base = {RW_API_DESCRIBE_CLUSTER, 0, &describe, &r->arena,
                                          ANSWER_US, .done = check_release}};
    q->call = (struct rw_peer_request){.base = {RW_API_API_VERSIONS, API_VERSION, &in, &r->arena,
                                                ANSWER_US, .done = question_answered}};
    rw_peer_aim(q->peer, host, port);
    rw_peer_call(q->peer, &q->release_call);
    rw_peer_call(q->peer, &q->call);
}

static void begin_round(struct rw_timer *t)
{
    struct rw_clock_rounds *r = RW_CONTAINER(t, struct rw_clock_rounds, timer);
    const struct rw_meta *meta = &r->zero->view->meta;
    const int32_t self = rw_config_broker(r->zero->config)->node_id;
    size_t first = 0;
    while (first < meta->n_brokers && meta->brokers[first].id <= self)
        first++;
    rw_arena_reset(&r->arena);
    r->others = r->asked = r->answered = r->heard = 0;
    r->asked_us = rw_mono_us(r->zero->env->clock);
    for (size_t i = 0; i < meta->n_brokers; i++) {
        const struct rw_meta_broker *b = &meta->brokers[(first + i) % meta->n_brokers];
        const char *host = NULL;
        uint16_t port = 0;
        r->others += b->id != self;
        if (b->id != self && !b->fenced && r->asked < ASKED_MAX &&
            rw_view_peer_address(r->zero, b->id, &host, &port))
            ask_broker(r, b->id, host, port);
    }
    if (r->open == 0)
        end_round(r);
}

int rw_clock_rounds_start(struct rw_shard *zero)
{
    struct rw_clock_rounds *r = zero->broker->store->clock_rounds = rw_alloc(sizeof(*r));
    if (!r)
        return RW_E_NOMEM;
    *r = (struct rw_clock_rounds){.zero = zero,
                                  .is_first = true,
                                  .timer.fire = begin_round,
                                  .started_us = rw_shard_now_us(zero)};
    rw_arena_init(&r->arena, 0);
    for (size_t i = 0; i < ASKED_MAX; i++) {
        r->questions[i] = (struct clock_probe){.rounds = r, .peer = rw_peer_new(zero, "clock")};
        if (!r->questions[i].peer)
            return RW_E_NOMEM;
    }
    begin_round(&r->timer);
    return RW_OK;
}

void rw_clock_rounds_stop(struct rw_shard *zero)
{
    struct rw_clock_rounds *r = zero->broker->store->clock_rounds;
    if (!r)
        return;
    for (size_t i = 0; i < ASKED_MAX; i++)
        rw_peer_free(r->questions[i].peer);
    rw_timer_stop(zero->loop, &r->timer);
    rw_arena_deinit(&r->arena);
    rw_free(r);
    zero->broker->store->clock_rounds = NULL;
}
