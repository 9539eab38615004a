/*
 * Certificates are renewed without a restart: each second a job reads the stores that shard 0's
 * configuration names, and tls/ compares their content. So a file that was replaced and a path
 * that kafka-configs has set take the same way. Open connections stay as they are.
 *
 * Stores that trial.c refuses are tried again and again: the other nodes may come to trust them.
 * Their authorities are taken meanwhile, if those pass. Else nodes that all get a new authority and
 * its certificates at once would each wait for the others.
 */
#include <stdatomic.h>
#include <stdio.h>
#include <strings.h>
#include "base/mem.h"
#include "broker/authentication/private.h"
#include "broker/authentication/trial.h"
#include "broker/health/troubles.h"
#include "broker/metrics/metrics.h"

#define EVERY_US 1000000
enum { LOOKS_BETWEEN_TRIES_MAX = 30 };

struct store_refusal {
    struct rw_err why; /* code 0: the stores are in use */
    int tries, looks;  /* the latter since the last try */
};

struct rw_renewal {
    struct rw_shard *zero;
    const struct rw_meta *meta;
    struct rw_timer timer;
    struct rw_job job;
    bool is_running;
    atomic_bool is_stopped;

    /* The job's. */
    struct rw_dialer dialer;
    struct rw_arena arena;
    struct rw_trials *trials; /* NULL: no memory this time */
    struct store_refusal refusals[RW_GATES + RW_WAYS];
};

static int take_stores(const struct rw_renewal *r, const struct rw_trial *t, bool keeps_key,
                       struct rw_err *ret_err)
{
    struct rw_tls_sides drafts;
    const int rc = rw_trial_draft(r->trials, t, keeps_key, &drafts, ret_err);
    if (rc)
        return rc;
    if (t->used.server && !r->is_stopped) /* a stop cuts the trial short */
        rw_tls_adopt(t->used.server, drafts.server);
    if (t->used.client && !r->is_stopped)
        rw_tls_adopt(t->used.client, drafts.client);
    rw_tls_sides_free(&drafts);
    return RW_OK;
}

static bool is_due(const struct rw_trial *t, struct store_refusal *refusal)
{
    const bool as_server = t->used.server && rw_tls_has_news(t->used.server, t->stores);
    const bool as_client = t->used.client && rw_tls_has_news(t->used.client, t->stores);
    if (as_server || as_client)
        refusal->tries = 0;
    return as_server || as_client || (refusal->why.code && ++refusal->looks >= refusal->tries);
}

static void renew_one(const struct rw_renewal *r, const struct rw_trial *t,
                      struct store_refusal *refusal)
{
    const struct rw_broker *b = r->zero->broker;
    struct rw_err why = {0}, ignored;
    char subject[96];
    snprintf(subject, sizeof(subject), "stores of listener %s", t->listener);
    why.code = take_stores(r, t, false, &why);
    if (why.code == RW_OK) {
        rw_trouble_end(b, RW_TROUBLE_STORE_REFUSED, subject);
        if (t->used.server)
            rw_gate_tell_certificate(b->env, t->listener, t->used.server);
    } else {
        if (strcmp(why.text, refusal->why.text) != 0) /* another reason gets another line */
            rw_troubles_forget(b, subject);
        rw_trouble_begin(b, RW_TROUBLE_STORE_REFUSED, subject, "%s", why.text);
        if (t->used.client)
            (void)take_stores(r, t, true, &ignored);
    }
    refusal->why = why;
    refusal->tries += refusal->tries < LOOKS_BETWEEN_TRIES_MAX;
    refusal->looks = 0;
}

static void renew_all(struct rw_job *job)
{
    struct rw_renewal *r = RW_CONTAINER(job, struct rw_renewal, job);
    for (size_t i = 0; r->trials && i < r->trials->n; i++)
        if (is_due(&r->trials->items[i], &r->refusals[i]))
            renew_one(r, &r->trials->items[i], &r->refusals[i]);
}

static void note_end(struct rw_tls *tls, struct rw_tls_end *first)
{
    if (!tls)
        return;
    const struct rw_tls_end end = rw_tls_first_end(tls);
    if (end.ms && (!first->ms || end.ms < first->ms))
        *first = end;
}

static void measure_end(struct rw_shard *zero)
{
    const struct rw_broker *b = zero->broker;
    struct rw_tls_end first = {0};
    for (size_t i = 0; i < RW_GATES; i++)
        note_end(b->gates->gates[i].tls, &first);
    for (size_t i = 0; i < RW_WAYS; i++)
        note_end(b->gates->ways[i].tls, &first);
    rw_metric_set(zero->metrics, RW_METRIC_CERTIFICATE_END, first.ms / 1000);
    if (first.ms && first.ms <= rw_wall_ms(b->env->clock))
        rw_trouble_begin(b, RW_TROUBLE_CERTIFICATE_EXPIRED, "", "%s", first.subject);
    else
        rw_trouble_end(b, RW_TROUBLE_CERTIFICATE_EXPIRED, "");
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
    const struct rw_broker *b = r->zero->broker;
    rw_arena_init(&r->arena, 0);
    r->trials = rw_trials_new(b->gates, r->zero->config, r->meta, b->env->clock,
                              b->dialer ? &r->dialer : NULL, &r->arena);
    r->is_running = true;
    rw_shard_hold(r->zero);
    rw_shard_submit(r->zero, RW_JOB_BACKGROUND, &r->job);
}

static bool is_stopped(void *renewal)
{
    return ((struct rw_renewal *)renewal)->is_stopped;
}

/* So that other nodes can try their certificates here, also where logins need none. */
static void judge_by_ways(const struct rw_gates *g)
{
    for (const struct rw_way_out *way = g->ways; way < g->ways + RW_WAYS; way++)
        for (const struct rw_gate *gate = g->gates; gate < g->gates + RW_LISTENERS_MAX; gate++)
            if (way->tls && gate->tls && strcasecmp(gate->name, way->name) == 0)
                rw_tls_judge_by(gate->tls, way->tls);
}

int rw_gates_watch(struct rw_shard *zero, const struct rw_meta *meta)
{
    const struct rw_broker *b = zero->broker;
    struct rw_gates *g = b->gates;
    bool has_tls = false;
    if (rw_own_tokens_watch(zero))
        return RW_E_NOMEM;
    for (size_t i = 0; g && i < RW_GATES; i++)
        has_tls |= g->gates[i].tls != NULL;
    for (size_t i = 0; g && i < RW_WAYS; i++)
        has_tls |= g->ways[i].tls != NULL;
    if (!has_tls)
        return RW_OK;
    struct rw_renewal *r = g->renewal = rw_alloc(sizeof(*r));
    if (!r)
        return RW_E_NOMEM;
    *r = (struct rw_renewal){.zero = zero,
                             .meta = meta,
                             .timer.fire = read_stores,
                             .job = {.work = renew_all, .done = renewed},
                             .dialer = {.ops = b->dialer ? b->dialer->ops : NULL,
                                        .canceled = is_stopped,
                                        .canceled_arg = r}};
    judge_by_ways(g);
    measure_end(zero);
    rw_timer_start_in(zero->loop, &r->timer, EVERY_US);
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
    rw_own_tokens_unwatch(zero);
    if (!r)
        return;
    r->is_stopped = true;
    rw_timer_stop(zero->loop, &r->timer);
}
