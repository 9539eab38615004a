/*
 * Asks the other brokers that serve for their ApiVersions, a few in each round and all in turn. One
 * that does not answer is asked in every round, and after a while the controller is told of it
 * (meta/links.h). Replication would not show every broken link: a coordinator needs brokers from
 * which it fetches nothing, and a fetch from an idle leader is waited for half a minute.
 *
 * The time is added up from question to question, so that it stands still when the process does.
 * Only the time in which the controller has answered is held against the other broker. Otherwise a
 * broker that was cut off itself would, on its return, blame the one whose link comes back last.
 */
#include "broker/standing/reach.h"

#include <stdio.h>
#include "base/order.h"
#include "broker/health/troubles.h"
#include "broker/controller_link/link.h"
#include "wire/messages.h"

enum { PAUSE_US = 1000000, DOUBT_PAUSE_US = 250000, ANSWER_US = 1500000, SUBJECT_SIZE = 24 };

static const char *subject_of(const struct rw_knock *k, char subject[SUBJECT_SIZE])
{
    (void)snprintf(subject, SUBJECT_SIZE, "broker %d", k->ask.broker);
    return subject;
}

/* ---- whom to ask ---- */

static bool is_in_doubt(const struct rw_reach *r, const struct rw_knock *k)
{
    const struct rw_meta_broker *b = rw_meta_broker(&r->zero->view->meta, k->ask.broker);
    return k->silent_us > 0 && rw_meta_is_active(b) && b->epoch == k->epoch;
}

static void keep_doubted(struct rw_reach *r)
{
    char subject[SUBJECT_SIZE];
    int32_t kept = 0;
    for (int32_t i = 0; i < r->n; i++) {
        const struct rw_knock k = r->knocks[i];
        if (is_in_doubt(r, &k))
            r->knocks[kept++] = k;
        else
            rw_trouble_end(r->zero->broker, RW_TROUBLE_LINK_BROKEN, subject_of(&k, subject));
    }
    r->n = kept;
}

static bool is_chosen(const struct rw_reach *r, int32_t id)
{
    for (int32_t i = 0; i < r->n; i++)
        if (r->knocks[i].ask.broker == id)
            return true;
    return false;
}

static void choose_others(struct rw_reach *r)
{
    const struct rw_meta *meta = &r->zero->view->meta;
    for (size_t i = 0; i < meta->n_brokers && r->n < RW_UNREACHED_MAX; i++) {
        const struct rw_meta_broker *b = &meta->brokers[r->turn++ % meta->n_brokers];
        if (rw_meta_is_active(b) && b->id != rw_config_broker(r->zero->config)->node_id &&
            !is_chosen(r, b->id))
            r->knocks[r->n++] = (struct rw_knock){.ask.broker = b->id,
                                                  .reach = r,
                                                  .epoch = b->epoch,
                                                  .since_us = rw_shard_now_us(r->zero)};
    }
}

/* ---- a round ---- */

static void end_round(struct rw_reach *r)
{
    char subject[SUBJECT_SIZE];
    int32_t unreached[RW_UNREACHED_MAX], n = 0;
    const int64_t patience_us = rw_link_shard_patience_us(r->zero);
    /* Without a controller nobody fences a broker that has died. */
    const char *words = rw_link_silence_us(r->zero) < patience_us
                            ? "it serves, but does not answer this one"
                            : "it may be down, and no controller can tell";
    keep_doubted(r);
    for (const struct rw_knock *k = r->knocks; k < r->knocks + r->n; k++) {
        if (k->silent_us < patience_us)
            continue;
        if (k->blamed_us >= patience_us)
            unreached[n++] = k->ask.broker;
        rw_trouble_begin(r->zero->broker, RW_TROUBLE_LINK_BROKEN, subject_of(k, subject), "%s: %s",
                         words, rw_code_text(k->ask.base.code));
    }
    rw_link_tell_unreached(r->zero, unreached, n);
    rw_timer_start_in(r->zero->loop, &r->timer, r->n > n ? DOUBT_PAUSE_US : PAUSE_US);
}

static void knock_answered(struct rw_node_request *a)
{
    struct rw_knock *k = RW_CONTAINER(a, struct rw_knock, ask.base);
    struct rw_reach *r = k->reach;
    const int64_t now_us = rw_shard_now_us(r->zero), passed_us = now_us - k->since_us + 1,
                  most_us = k->silent_us > 0 ? DOUBT_PAUSE_US + ANSWER_US : ANSWER_US;
    const int64_t waited_us = rw_min(passed_us, most_us);
    k->silent_us = !a->code ? 0 : k->silent_us + waited_us;
    k->blamed_us = !a->code ? 0 : k->blamed_us + rw_min(waited_us, rw_link_in_touch_us(r->zero));
    k->since_us = now_us;
    if (--r->awaited == 0 && !r->is_stopped)
        end_round(r);
    rw_shard_release(r->zero);
}

static void begin_round(struct rw_timer *t)
{
    struct rw_reach *r = RW_CONTAINER(t, struct rw_reach, timer);
    struct rw_api_versions_request request;
    rw_api_versions_request_init(&request);
    rw_arena_reset(&r->arena);
    choose_others(r);
    for (struct rw_knock *k = r->knocks; k < r->knocks + r->n; k++) {
        k->ask = (struct rw_route_request){.base = {RW_API_API_VERSIONS, 0, &request, &r->arena,
                                                    ANSWER_US, .done = knock_answered},
                                           .broker = k->ask.broker,
                                           .lane = RW_LANE_QUICK};
        r->awaited++;
        rw_shard_hold(r->zero);
        rw_route_ask(r->zero, &k->ask);
    }
    if (r->awaited == 0)
        end_round(r);
}

void rw_reach_start(struct rw_reach *r, struct rw_shard *zero)
{
    /* Each broker begins elsewhere, so that in a large cluster every one is asked in each round. */
    *r = (struct rw_reach){.zero = zero,
                           .timer.fire = begin_round,
                           .turn = (size_t)rw_config_broker(zero->config)->node_id};
    rw_arena_init(&r->arena, 0);
    rw_timer_start_in(zero->loop, &r->timer, PAUSE_US);
}

void rw_reach_stop(struct rw_reach *r)
{
    r->is_stopped = true;
    rw_timer_stop(r->zero->loop, &r->timer);
}

void rw_reach_deinit(struct rw_reach *r)
{
    rw_arena_deinit(&r->arena);
}
