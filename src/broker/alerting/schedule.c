/* Begins the evaluations of rules, and gives their results to the watches. */
#include <stdlib.h>
#include "alert/turns.h"
#include "base/human.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/alerting/authors.h"
#include "broker/alerting/evaluation.h"
#include "broker/alerting/sources.h"
#include "broker/metrics/metrics.h"

enum { BEGUN_MAX = 4, RETRY_MS = 500, RETRY_MS_MAX = 10000, DELAY_MS = 60000 };
enum { OUTAGE_MS = 2000, PROBE_INTERVALS = 10 };

struct run {
    struct rw_ruler *ruler;
    struct rw_book_watch *w;
    struct rw_evaluation *evaluation;
    int64_t at_ms;
    uint64_t image; /* the ruler's, when it began */
};

/* ---- an evaluation ---- */

/* The same time is tried again after these, so that its lines are not passed over. */
static bool may_pass(int code)
{
    return code == RW_E_AGAIN || code == RW_E_CANCELED || code == RW_E_NOMEM ||
           code == RW_E_OFFLINE;
}

static void note_outcome(struct rw_ruler *r, struct rw_rule_watch *w, int64_t at_ms,
                         const struct rw_err *err)
{
    const int64_t now_ms = rw_shard_wall_ms(r->shard);
    const int64_t interval_ms = rw_rules_interval_ms(w->place.group);
    rw_metric_add(r->shard->metrics, RW_METRIC_ALERT_EVALUATIONS, 1);
    rw_metric_add(r->shard->metrics, RW_METRIC_ALERT_EVALUATIONS_FAILED, err != NULL);
    if (err && may_pass(err->code)) {
        w->retry_ms = now_ms + (w->err.code ? rw_min(interval_ms / 2, RETRY_MS_MAX) : RETRY_MS);
        if (!w->evaluated_ms)
            w->evaluated_ms = at_ms - interval_ms;
    } else {
        w->evaluated_ms = at_ms;
    }
    w->ended_ms = now_ms;
    rw_rule_watch_judge(w, err, now_ms);
    rw_ruler_wake(r);
}

static void end_run(struct run *run)
{
    run->w->evaluation = NULL;
    rw_free(run);
}

void rw_ruler_interrupt(struct rw_book_watch *w)
{
    struct run *run = w->evaluation;
    if (!run)
        return;
    rw_evaluation_cancel(run->evaluation);
    end_run(run);
}

static bool wants_lines(void *arg, struct rw_str labels)
{
    const struct run *run = arg;
    return !run->w->group->rights.code &&
           rw_rule_watch_wants_lines(&run->w->watch, labels, run->at_ms);
}

static bool knows_topic(void *arg, const char *topic)
{
    const struct run *run = arg;
    return rw_group_could_search(run->w->group, topic);
}

static int has_lost_topic(void *arg, struct rw_uuid topic_id, bool holds_logs)
{
    const struct run *run = arg;
    return rw_group_has_lost_topic(run->w->group, topic_id, holds_logs);
}

static const struct rw_err no_memory = {RW_E_NOMEM, "out of memory"};

/* ---- between evaluations ---- */

/* False: it keeps up. */
static bool is_behind(const struct rw_book_watch *w, int64_t done_ms, int64_t now_ms,
                      struct rw_err *ret_err)
{
    char lag[RW_HUMAN_SIZE];
    if (!done_ms || now_ms - done_ms <= 2 * rw_rules_interval_ms(&w->group->rules) + DELAY_MS)
        return false;
    rw_err_set(ret_err, RW_E_TIMEOUT,
               "it is %s behind: it catches up after a pause, or the rules need longer intervals",
               rw_human_ms(lag, now_ms - done_ms));
    return true;
}

void rw_ruler_check_rule(const struct rw_ruler *r, struct rw_book_watch *w, int64_t now_ms)
{
    struct rw_err err;
    if (!rw_author_may_have_rules(r->shard, w->group, &err)) {
        /* Its alerts stay, since nobody knows that they have ended, but without their lines. */
        rw_ruler_interrupt(w);
        rw_rule_watch_forget_lines(&w->watch, INT64_MAX);
        w->is_behind = false;
        rw_rule_watch_judge(&w->watch, &err, now_ms);
        return;
    }
    if (!w->watch.evaluated_ms && !w->began_ms)
        w->began_ms = now_ms;
    if ((!w->watch.err.code || w->is_behind) && now_ms >= w->watch.pause.resume_ms &&
        is_behind(w, rw_max(w->watch.evaluated_ms, w->began_ms), now_ms, &err)) {
        w->is_behind = true;
        rw_rule_watch_judge(&w->watch, &err, now_ms);
    }
}

/* ---- beginning and ending ---- */

/* A partition that could not be searched took no lines either. While a rule catches up it does not
 * wait again, or repeated failures could stop it for good. */
static bool ends_outage(const struct run *run)
{
    const struct rw_rule_watch *w = &run->w->watch;
    return (w->err.code == RW_E_AGAIN || w->err.code == RW_E_OFFLINE) &&
           rw_shard_wall_ms(run->ruler->shard) - run->at_ms > OUTAGE_MS &&
           !rw_rule_watch_is_held(w, run->at_ms);
}

static void note_warning(struct rw_rule_watch *w, const struct rw_evaluation_result *result,
                         int64_t now_ms)
{
    if (result->streams != RW_STREAMS_UNKNOWN) {
        w->lacks_stream = result->streams == RW_STREAMS_LACKING;
        w->probed_ms = now_ms;
    }
    if (result->has_matches || result->matches_only_stored)
        w->matches_only_stored = result->matches_only_stored;
    w->warning = result->warning;
    if (!w->warning && w->matches_only_stored)
        w->warning = RW_LOGQL_STORED_WARNING;
    if (!w->warning && w->lacks_stream)
        w->warning = "a selector matches no stream of the last 24 hours: check its labels";
}

static void evaluation_ended(void *arg, const struct rw_evaluation_result *result)
{
    struct run *run = arg;
    struct rw_rule_watch *w = &run->w->watch;
    const int64_t now_ms = rw_shard_wall_ms(run->ruler->shard);
    if (!result->err.code && ends_outage(run)) {
        rw_rule_watch_pause(w, now_ms);
        rw_rule_watch_judge(w, NULL, now_ms);
        rw_ruler_wake(run->ruler);
        end_run(run);
        return;
    }
    const struct rw_err *lost = rw_author_lost_rights(run->ruler, run->w->group);
    if (!lost && result->gap.code)
        lost = &result->gap;
    const struct rw_err *err = result->err.code ? &result->err : lost;
    struct rw_err delay;
    if (!rw_sources_note(run->ruler, run->w) ||
        (!result->err.code && rw_rule_watch_see(w, result->found, run->at_ms, !lost)))
        err = &no_memory;
    if (run->w->group->rights.code == RW_E_AUTH)
        rw_rule_watch_forget_lines(w, INT64_MAX);
    if (!err && run->image == run->ruler->image)
        rw_sources_narrow(run->w, run->at_ms);
    run->w->is_behind = !err && is_behind(run->w, run->at_ms, now_ms, &delay);
    w->took_ms = now_ms - run->w->running_ms;
    w->window_ms = result->window_ms;
    note_warning(w, result, now_ms);
    note_outcome(run->ruler, w, run->at_ms, run->w->is_behind ? &delay : err);
    end_run(run);
}

static void note_skip(const struct rw_ruler *r, const struct rw_book_watch *w, int64_t until_ms)
{
    rw_metric_add(r->shard->metrics, RW_METRIC_ALERT_GAPS, 1);
    rw_diag(r->shard->env->diag, RW_WARN, "alerts",
            "a rule was not evaluated for too long to catch up with all lines",
            rw_kv_str("namespace", w->group->key.space.p),
            rw_kv_str("rule", w->watch.place.rule->name.p),
            rw_kv_int("skipped_ms", until_ms - w->watch.evaluated_ms));
}

static void begin_run(struct rw_ruler *r, struct rw_book_watch *w, int64_t now_ms)
{
    struct rw_err err = no_memory;
    bool skips;
    const int64_t at_ms = rw_rule_watch_next_ms(&w->watch, now_ms, &skips);
    if (skips) {
        note_skip(r, w, at_ms);
        w->watch.evaluated_ms = at_ms - rw_rules_interval_ms(&w->group->rules);
    }
    rw_author_note_password(r->shard, w->group);
    const bool may = rw_author_may_have_rules(r->shard, w->group, &err) && rw_sources_note(r, w);
    struct run *run = may ? rw_alloc(sizeof(*run)) : NULL;
    const bool probes = llabs(now_ms - w->watch.probed_ms) / PROBE_INTERVALS >=
                        rw_rules_interval_ms(&w->group->rules);
    const struct rw_evaluation_args args = {
        w->watch.place,   &w->group->author, at_ms,          run,   wants_lines,
        evaluation_ended, knows_topic,       has_lost_topic, probes};
    if (run)
        *run = (struct run){r, w, rw_evaluation_begin(r->shard, &args), at_ms, r->image};
    if (run && run->evaluation) {
        w->evaluation = run;
        w->running_ms = now_ms;
        return;
    }
    rw_free(run);
    w->is_behind = false;
    note_outcome(r, &w->watch, at_ms, &err);
}

int64_t rw_ruler_evaluate(struct rw_ruler *r)
{
    const int64_t now_ms = rw_shard_wall_ms(r->shard);
    int64_t next_ms = now_ms;
    struct rw_book_watch *w;
    for (int i = 0; i < BEGUN_MAX && (w = rw_turns_choose(&r->book, now_ms, &next_ms)); i++)
        begin_run(r, w, now_ms);
    return next_ms; /* one that could not begin has asked for the next turn */
}
