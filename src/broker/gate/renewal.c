/*
 * Certificates are renewed without a restart: each second a job reads the stores that shard 0's
 * configuration names, and tls/ compares their content. So a file that was replaced and a path
 * that kafka-configs has set take the same way. Open connections stay as they are.
 */
#include "base/mem.h"
#include "broker/gate/private.h"
#include "broker/metrics/metrics.h"

#define EVERY_US 1000000
enum { CONTEXTS = RW_GATES + RW_WAYS };

struct rw_renewal {
    struct rw_shard *zero;
    struct rw_timer timer;
    struct rw_job job;
    bool is_running, is_stopped;
    struct rw_arena arena; /* the job's */
    const struct rw_tls_stores *stores[CONTEXTS];
};

struct context {
    struct rw_tls *tls; /* may be NULL */
    const char *listener;
};

static struct context context_at(const struct rw_gates *g, size_t i)
{
    return i < RW_GATES ? (struct context){g->gates[i].tls, g->gates[i].name}
                        : (struct context){g->ways[i - RW_GATES].tls, g->ways[i - RW_GATES].name};
}

static const struct rw_tls_stores *stores_of(const struct rw_config *config, const char *listener,
                                             struct rw_arena *arena)
{
    const struct rw_gate_settings s = rw_gate_settings(config, listener, NULL);
    return rw_tls_stores_of(&s.base, arena);
}

static void renew_all(struct rw_job *job)
{
    const struct rw_renewal *r = RW_CONTAINER(job, struct rw_renewal, job);
    const struct rw_broker *b = r->zero->broker;
    for (size_t i = 0; i < CONTEXTS; i++) {
        const struct context c = context_at(b->gates, i);
        struct rw_err why;
        const int rc = r->stores[i] ? rw_tls_renew(c.tls, r->stores[i], &why) : RW_E_EXISTS;
        if (rc == RW_OK && i < RW_GATES)
            rw_gate_tell_certificate(b->env, c.listener, c.tls);
        else if (rc != RW_OK && rc != RW_E_EXISTS)
            rw_diag(b->env->diag, RW_ERROR, "tls",
                    "a store has changed, but the old one stays in use",
                    rw_kv_str("listener", c.listener), rw_kv_str("reason", why.text));
    }
}

static void measure_end(struct rw_shard *zero)
{
    int64_t first_ms = 0;
    for (size_t i = 0; i < CONTEXTS; i++) {
        struct rw_tls *tls = context_at(zero->broker->gates, i).tls;
        const int64_t end_ms = tls ? rw_tls_certificate(tls, NULL) : 0;
        if (end_ms && (!first_ms || end_ms < first_ms))
            first_ms = end_ms;
    }
    rw_metric_set(zero->metrics, RW_METRIC_CERTIFICATE_END, first_ms / 1000);
}

static void renewed(struct rw_job *job)
{
    struct rw_renewal *r = RW_CONTAINER(job, struct rw_renewal, job);
    r->is_running = false;
    rw_arena_deinit(&r->arena);
    measure_end(r->zero);
    if (!r->is_stopped)
        rw_timer_start_in(r->zero->loop, &r->timer, EVERY_US);
    rw_shard_release(r->zero);
}

static void read_stores(struct rw_timer *t)
{
    struct rw_renewal *r = RW_CONTAINER(t, struct rw_renewal, timer);
    rw_arena_init(&r->arena, 0);
    for (size_t i = 0; i < CONTEXTS; i++) {
        const struct context c = context_at(r->zero->broker->gates, i);
        r->stores[i] = c.tls ? stores_of(r->zero->config, c.listener, &r->arena) : NULL;
    }
    r->is_running = true;
    rw_shard_hold(r->zero);
    rw_shard_submit(r->zero, RW_JOB_BACKGROUND, &r->job);
}

int rw_gates_watch(struct rw_shard *zero)
{
    struct rw_gates *g = zero->broker->gates;
    bool has_tls = false;
    for (size_t i = 0; g && i < CONTEXTS; i++)
        has_tls |= context_at(g, i).tls != NULL;
    if (!has_tls)
        return RW_OK;
    g->renewal = rw_alloc(sizeof(*g->renewal));
    if (!g->renewal)
        return RW_E_NOMEM;
    *g->renewal = (struct rw_renewal){
        .zero = zero, .timer.fire = read_stores, .job = {.work = renew_all, .done = renewed}};
    measure_end(zero);
    rw_timer_start_in(zero->loop, &g->renewal->timer, EVERY_US);
    return RW_OK;
}

static struct rw_renewal *renewal_of(const struct rw_shard *zero)
{
    return zero->broker->gates ? zero->broker->gates->renewal : NULL;
}

void rw_gates_look_now(struct rw_shard *zero)
{
    struct rw_renewal *r = renewal_of(zero);
    if (r && !r->is_running && !r->is_stopped)
        rw_timer_start_in(zero->loop, &r->timer, 0);
}

void rw_gates_unwatch(struct rw_shard *zero)
{
    struct rw_renewal *r = renewal_of(zero);
    if (!r)
        return;
    r->is_stopped = true;
    rw_timer_stop(zero->loop, &r->timer);
}

int rw_gates_check(const struct rw_gates *g, const struct rw_config *wanted, struct rw_err *ret_err)
{
    struct rw_arena arena;
    struct rw_err why = {.text = "out of memory"};
    int rc = RW_OK;
    rw_arena_init(&arena, 0);
    for (size_t i = 0; i < CONTEXTS && rc == RW_OK; i++) {
        const struct context c = context_at(g, i);
        if (!c.tls)
            continue;
        const struct rw_tls_stores *stores = stores_of(wanted, c.listener, &arena);
        rc = stores ? rw_tls_check_renewal(c.tls, stores, &why) : RW_E_NOMEM;
        if (rc)
            rw_err_set(ret_err, rc, "listener %s: %s", c.listener, why.text);
    }
    rw_arena_deinit(&arena);
    return rc;
}
