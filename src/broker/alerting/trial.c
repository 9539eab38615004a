/* /api/v1/alerts/try: what the rules in the body would have done. Each is evaluated at one time
 * after the other as the ruler does it, with the caller's rights; nothing is stored or sent. */
#include "alert/notice.h"
#include "base/datetime.h"
#include "base/order.h"
#include "broker/alerting/evaluation.h"
#include "broker/alerting/routes.h"
#include "broker/alerting/ruler.h"
#include "broker/query/routes.h"

enum { EVALUATIONS_MAX = 100000, ANSWER_BYTES_MAX = 16 << 20, HOUR_MS = 3600000 };

#define NS_PER_MS 1000000

/* In the call's arena. */
struct trial {
    struct rw_rules_body body;
    int64_t start_ms, end_ms;
    int64_t step_ms; /* 0: each group's interval */
    size_t group, rule;
    int64_t at_ms, evaluations;
    bool is_canceled, has_warned;
    struct rw_rule_watch watch;
    struct rw_evaluation *evaluation;
    struct rw_buf console, out;
    struct rw_json json;
};

static void end_trial(struct trial *t, const struct rw_err *err)
{
    struct rw_http_call *call = t->body.call;
    struct rw_buf out = t->out; /* `t` ends with the call */
    rw_rule_watch_deinit(&t->watch);
    rw_buf_deinit(&t->console);
    if (err) {
        rw_buf_deinit(&out);
        rw_http_fail(call, rw_http_status_of(err->code), "%s", err->text);
    } else {
        rw_http_answer_json(call, 200, &out);
    }
}

static int64_t step_of(const struct trial *t, const struct rw_rule_group *g)
{
    return t->step_ms ? t->step_ms : rw_rules_interval_ms(g);
}

/* Those that have ended, or at the end those that have not. */
static void put_alerts(struct trial *t, bool is_end)
{
    char time[RW_TIME_SIZE];
    for (size_t i = 0; i < t->watch.n_alerts; i++) {
        const struct rw_alert *a = &t->watch.alerts[i];
        if (is_end ? !rw_alert_is_firing(a) : !a->resolved_ms)
            continue;
        rw_json_object(&t->json, NULL);
        rw_json_str(&t->json, "group", t->watch.place.group->name);
        rw_json_str(&t->json, "rule", t->watch.place.rule->name);
        rw_alert_put_sets(&t->json, a, t->watch.place.console, true);
        rw_json_cstr(&t->json, "startsAt", rw_time_format(time, a->fired_ms));
        rw_json_cstr(&t->json, "endsAt", is_end ? NULL : rw_time_format(time, a->resolved_ms));
        rw_json_end(&t->json);
    }
    rw_rule_watch_review(&t->watch, 0, t->at_ms);
}

static void evaluate_next(struct trial *t);

static bool wants_lines(void *arg, struct rw_str labels)
{
    const struct trial *t = arg;
    return rw_rule_watch_wants_lines(&t->watch, labels, t->at_ms);
}

static void evaluation_ended(void *arg, const struct rw_evaluation_result *result)
{
    struct trial *t = arg;
    char time[RW_TIME_SIZE];
    struct rw_err err = {0};
    t->evaluation = NULL;
    t->evaluations++;
    if (result->matches_only_stored && !t->has_warned)
        rw_buf_add_str(&t->body.call->headers, "Rollway-Warning: " RW_LOGQL_STORED_WARNING "\r\n");
    t->has_warned |= result->matches_only_stored;
    if (result->err.code)
        rw_err_set(&err, result->err.code, "rule %.60s at %s: %s", t->watch.place.rule->name.p,
                   rw_time_format(time, t->at_ms), result->err.text);
    else if (rw_rule_watch_see(&t->watch, result->found, t->at_ms, true))
        rw_err_set(&err, RW_E_NOMEM, "out of memory");
    else if (t->out.n > ANSWER_BYTES_MAX)
        rw_err_set(&err, RW_E_TOO_BIG, "there are too many alerts: try a shorter time");
    if (err.code) {
        end_trial(t, &err);
        return;
    }
    put_alerts(t, false);
    t->at_ms += step_of(t, t->watch.place.group);
    evaluate_next(t);
}

/* False: all rules are done. */
static bool choose_rule(struct trial *t)
{
    if (t->watch.place.rule && t->at_ms <= t->end_ms)
        return true;
    if (t->watch.place.rule)
        put_alerts(t, true);
    rw_rule_watch_deinit(&t->watch);
    for (; t->group < t->body.file.n_groups; t->group++, t->rule = 0) {
        const struct rw_rule_group *g = &t->body.file.groups[t->group];
        while (t->rule < g->n_rules && g->rules[t->rule].is_recording)
            t->rule++;
        if (t->rule == g->n_rules)
            continue;
        t->watch.place = (struct rw_rule_place){
            &g->rules[t->rule++], g, rw_str(t->body.call->req->tenant), rw_buf_cstr(&t->console)};
        /* So that the last evaluation is at the end. */
        t->at_ms = t->start_ms + (t->end_ms - t->start_ms) % step_of(t, g);
        return true;
    }
    return false;
}

static void evaluate_next(struct trial *t)
{
    struct rw_http_call *call = t->body.call;
    if (!choose_rule(t)) {
        rw_json_end(&t->json);
        rw_json_int(&t->json, "evaluations", t->evaluations);
        rw_json_finish(&t->json);
        end_trial(t, NULL);
        return;
    }
    t->evaluation = rw_evaluation_begin(
        call->shard,
        &(struct rw_evaluation_args){t->watch.place, &call->principal, t->at_ms, t, wants_lines,
                                     evaluation_ended, NULL, NULL, false});
    if (!t->evaluation)
        end_trial(t, &(struct rw_err){RW_E_NOMEM, "out of memory"});
}

static void cancel_trial(struct rw_http_call *call)
{
    struct trial *t = call->state;
    struct rw_err err;
    t->is_canceled = true;
    if (!t->evaluation) /* a worker has the body */
        return;
    rw_evaluation_cancel(t->evaluation);
    rw_err_set(&err, RW_E_CANCELED, "%s", call->why_canceled);
    end_trial(t, &err);
}

static void begin_trial(struct rw_rules_body *body)
{
    struct trial *t = RW_CONTAINER(body, struct trial, body);
    int64_t evaluations = 0;
    for (size_t i = 0; i < body->file.n_groups; i++) {
        const struct rw_rule_group *g = &body->file.groups[i];
        const int64_t steps = (t->end_ms - t->start_ms) / step_of(t, g) + 1;
        evaluations += (int64_t)g->n_rules * rw_min(steps, EVALUATIONS_MAX + 1);
    }
    if (t->is_canceled) {
        rw_http_fail(body->call, 503, "%s", body->call->why_canceled);
    } else if (evaluations > EVALUATIONS_MAX) {
        rw_http_fail(body->call, 400,
                     "that takes more than %d evaluations: use a shorter time or a larger step",
                     EVALUATIONS_MAX);
    } else {
        rw_ruler_put_console(body->call->shard, &t->console);
        t->json = rw_json_begin_object(&t->out, 0);
        rw_json_array(&t->json, "alerts");
        evaluate_next(t);
    }
}

void rw_alerting_try(struct rw_http_call *call)
{
    struct trial *t = rw_arena_zalloc(&call->arena, sizeof(*t));
    struct rw_err err = {0};
    int64_t end_ns = rw_shard_wall_ms(call->shard) * NS_PER_MS, step_ms = 0;
    rw_param_time_ns(call, "end", RW_POINT_OF_HTTP, &end_ns, &err);
    int64_t start_ns = end_ns - (int64_t)HOUR_MS * NS_PER_MS;
    rw_param_time_ns(call, "start", RW_POINT_OF_HTTP, &start_ns, &err);
    rw_param_duration_ms(call, "step", &step_ms, &err);
    if (!err.code && (end_ns < start_ns || start_ns < NS_PER_MS))
        rw_err_set(&err, RW_E_INVAL, "start lies between 1970 and end");
    if (rw_cells_stopping(call->shard))
        rw_err_set(&err, RW_E_AGAIN, RW_NO_BROKER_NOW);
    if (!t)
        rw_err_set(&err, RW_E_NOMEM, "out of memory");
    if (!t || err.code) {
        rw_http_fail(call, rw_http_status_of(err.code), "%s", err.text);
        return;
    }
    if (!rw_alerting_has_one_tenant(call))
        return;
    *t = (struct trial){{call, .then = begin_trial},
                        start_ns / NS_PER_MS,
                        .end_ms = end_ns / NS_PER_MS,
                        .step_ms = step_ms};
    call->state = t;
    call->cancel = cancel_trial;
    rw_rules_body_read(&t->body);
}
