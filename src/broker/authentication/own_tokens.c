/*
 * Keeps a node that authenticates to its peers with tokens ready for an outage of the identity
 * provider. A node may have opened or accepted no connection for hours when a failover needs one,
 * so its token is renewed, and the provider's keys are loaded, before any login asks for them.
 */
#include "base/mem.h"
#include "broker/authentication/private.h"
#include "broker/metrics/metrics.h"
#include "tls/token.h"

#define EVERY_US 250000

struct rw_own_tokens {
    struct rw_shard *zero;
    struct rw_timer timer;
    struct rw_job job;
    struct rw_dialer dialer;
    struct rw_jwks *missing_keys; /* which the job has to fetch; may be NULL */
    int failures;                 /* of the job */
    _Atomic bool is_stopped;
};

int rw_ways_make_token_caches(struct rw_gates *g)
{
    struct rw_sasl_login *first = &g->ways[RW_TO_BROKERS].login;
    struct rw_sasl_login *second = &g->ways[RW_TO_CONTROLLERS].login;
    const int rc = rw_token_cache_new(first);
    if (rc || !rw_token_is_shared(first, second))
        return rc ? rc : rw_token_cache_new(second);
    second->tokens = first->tokens;
    return RW_OK;
}

void rw_ways_free_token_caches(struct rw_gates *g)
{
    struct rw_token_cache *first = g->ways[RW_TO_BROKERS].login.tokens;
    struct rw_token_cache *second = g->ways[RW_TO_CONTROLLERS].login.tokens;
    rw_token_cache_free(first);
    rw_token_cache_free(second == first ? NULL : second);
    rw_free(g->own_tokens);
}

static void ask_provider(struct rw_job *job)
{
    struct rw_own_tokens *o = RW_CONTAINER(job, struct rw_own_tokens, job);
    const struct rw_broker *b = o->zero->broker;
    struct rw_err why;
    o->failures = 0;
    for (const struct rw_way_out *way = b->gates->ways; way < b->gates->ways + RW_WAYS; way++) {
        if (!way->login.tokens || !rw_token_renew(b->env, &o->dialer, &way->login, &why) ||
            o->is_stopped)
            continue;
        o->failures++;
        rw_diag(b->env->diag, RW_WARN, "login", "this node's token cannot be renewed",
                rw_kv_str("listener", way->name), rw_kv_str("reason", why.text));
    }
    if (o->missing_keys && rw_jwks_fetch(o->missing_keys, &o->dialer, &why) && !o->is_stopped)
        rw_diag(b->env->diag, RW_WARN, "login", "the keys for tokens can not be fetched",
                rw_kv_str("reason", why.text));
}

static void provider_asked(struct rw_job *job)
{
    struct rw_own_tokens *o = RW_CONTAINER(job, struct rw_own_tokens, job);
    rw_metric_add(o->zero->metrics, RW_METRIC_TOKEN_RENEWALS_FAILED, o->failures);
    if (!o->is_stopped)
        rw_timer_start_in(o->zero->loop, &o->timer, EVERY_US);
    rw_shard_release(o->zero);
}

static void look_for_work(struct rw_timer *t)
{
    struct rw_own_tokens *o = RW_CONTAINER(t, struct rw_own_tokens, timer);
    const struct rw_gates *g = o->zero->broker->gates;
    bool is_due = false;
    o->missing_keys = NULL;
    for (size_t i = 0; i < RW_LISTENERS_MAX && !o->missing_keys; i++)
        if (g->gates[i].keys && rw_jwks_claim_first_fetch(g->gates[i].keys))
            o->missing_keys = g->gates[i].keys;
    for (size_t i = 0; i < RW_WAYS; i++)
        is_due |= g->ways[i].login.tokens && rw_token_is_due(o->zero->env, &g->ways[i].login);
    if (!is_due && !o->missing_keys) {
        rw_timer_start_in(o->zero->loop, t, EVERY_US);
        return;
    }
    o->job = (struct rw_job){.work = ask_provider, .done = provider_asked};
    rw_shard_hold(o->zero);
    rw_shard_submit(o->zero, RW_JOB_BACKGROUND, &o->job);
}

static bool is_stopped(void *own_tokens)
{
    return ((struct rw_own_tokens *)own_tokens)->is_stopped;
}

int rw_own_tokens_watch(struct rw_shard *zero)
{
    const struct rw_broker *b = zero->broker;
    struct rw_gates *g = b->gates;
    if (!g || !b->dialer ||
        (!g->ways[RW_TO_BROKERS].login.token_url && !g->ways[RW_TO_CONTROLLERS].login.token_url))
        return RW_OK;
    struct rw_own_tokens *o = g->own_tokens = rw_alloc(sizeof(*o));
    if (!o)
        return RW_E_NOMEM;
    *o = (struct rw_own_tokens){
        .zero = zero,
        .timer.fire = look_for_work,
        .dialer = {.ops = b->dialer->ops, .canceled = is_stopped, .canceled_arg = o}};
    rw_timer_start_in(zero->loop, &o->timer, 0);
    return RW_OK;
}

void rw_own_tokens_unwatch(struct rw_shard *zero)
{
    struct rw_own_tokens *o = zero->broker->gates ? zero->broker->gates->own_tokens : NULL;
    if (!o)
        return;
    o->is_stopped = true;
    rw_timer_stop(zero->loop, &o->timer);
}
