/*
 * A call: it catches up, looks at the copy, perhaps has a job work, and is answered or goes on to
 * changes.c. A call that finds a known schema needs no writer: by id it looks before it catches up,
 * and otherwise when catching up takes long. Such a look counts only if it succeeds.
 *
 * Work that needs more than one job is long. Such calls take turns, one job at a time, which leaves
 * the other threads to short work. A call that was answered or given up gets no further job.
 */
#include <stdio.h>
#include "base/mem.h"
#include "base/text.h"
#include "broker/audit/audit.h"
#include "broker/authorization/access.h"
#include "broker/metrics/metrics.h"
#include "broker/registry/private.h"

enum { DEADLINE_US = 9000000, AUDITED_ANSWER_BYTES = 200 };

/* ---- the answer ---- */

static void ask_returned(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_schemas_ask *a = RW_CONTAINER(m, struct rw_schemas_ask, msg);
    (void)s;
    a->done(a);
}

static void send_back(struct rw_shard *front, struct rw_schemas_ask *a)
{
    rw_metric_add(front->metrics, RW_METRIC_SCHEMA_REQUESTS, !a->is_passed_on);
    rw_metric_add(front->metrics, RW_METRIC_SCHEMA_REQUESTS_FAILED,
                  !a->is_passed_on && a->status >= 500);
    a->call = NULL;
    a->msg.run = ask_returned;
    if (a->origin == front)
        a->done(a);
    else
        rw_shard_send(a->origin, &a->msg);
}

static void set_error(struct rw_schemas_ask *a, int code, const char *words)
{
    a->status = rw_registry_status(code);
    rw_registry_write_error(code, words, &a->answer);
}

/* Not a schema that is registered again, as every producer does; and a denial has its own line. */
static void audit_call(const struct rw_schemas_call *c, const struct rw_schemas_ask *a)
{
    const struct rw_registry_route *route = c->call.route;
    const struct rw_str answer = {(const char *)a->answer.p, (int32_t)a->answer.n};
    struct rw_buf detail = {0};
    /* Only the export needs Alter and changes nothing. */
    if (route && !route->change && route->needs == RW_OP_ALTER && !a->is_passed_on &&
        a->status == 200)
        rw_audit(c->registry->front,
                 &(struct rw_audit_event){RW_AUDIT_EXPORTED, &c->in.who, "ExportSchemas", "subject",
                                          RW_STR_LIT("*"), .client = c->in.client});
    if (!route || !route->change || a->is_passed_on || a->status == 403 ||
        (a->status == 200 && c->outcome == RW_SCHEMAS_UNCHANGED))
        return;
    rw_buf_printf(&detail, "%.*s", c->in.target.n, c->in.target.p);
    if (a->status == 200 && answer.n <= AUDITED_ANSWER_BYTES)
        rw_buf_printf(&detail, " %.*s", answer.n, answer.p);
    rw_audit(c->registry->front,
             &(struct rw_audit_event){.outcome = c->outcome == RW_SCHEMAS_CHANGED ? RW_AUDIT_CHANGED
                                                 : c->outcome == RW_SCHEMAS_PERHAPS_CHANGED
                                                     ? RW_AUDIT_PERHAPS_CHANGED
                                                     : RW_AUDIT_NOT_CHANGED,
                                      .who = &c->in.who,
                                      .operation = route->change,
                                      .resource = "subject",
                                      .name = c->call.subject,
                                      .detail = rw_str(rw_buf_cstr(&detail)),
                                      .why = a->status == 200 ? RW_STR_NULL : answer,
                                      .client = c->in.client});
    rw_buf_deinit(&detail);
}

static void end_ask(struct rw_schemas_call *c)
{
    struct rw_schemas_ask *a = c->ask;
    c->ask = NULL;
    a->outcome = c->outcome;
    rw_timer_stop(c->registry->front->loop, &c->deadline);
    audit_call(c, a);
    send_back(c->registry->front, a);
}

static void hand_over_answer(struct rw_schemas_call *c)
{
    c->ask->status = c->status ? c->status : rw_registry_status(c->call.code);
    c->ask->answer = c->call.answer;
    c->call.answer = (struct rw_buf){0};
    end_ask(c);
}

/* Whatever it waits for goes on, and a job may be working on c->call. */
static void give_up(struct rw_schemas_call *c)
{
    const struct rw_schemas *r = c->registry;
    char words[600];
    if (c->outcome == RW_SCHEMAS_CHANGED) { /* it only waits for this broker's copy */
        hand_over_answer(c);
        return;
    }
    const char *why = c->problem[0]              ? c->problem
                      : r->problem[0]            ? r->problem
                      : r->is_loading            ? "it is being loaded"
                      : rw_schemas_is_running(r) ? "its leader does not answer"
                                                 : "this broker stops";
    (void)snprintf(words, sizeof(words), "%s " RW_SCHEMAS_TOPIC " now (%s); try again",
                   c->outcome == RW_SCHEMAS_PERHAPS_CHANGED ? "The change may not be stored in"
                                                            : "The schema registry cannot use",
                   why);
    if (c->next == RW_CALL_WORKS)
        set_error(
            c->ask, RW_REGISTRY_TIMED_OUT,
            "Parsing and comparing schemas takes too long: try again, or delete old versions");
    else
        set_error(c->ask, RW_REGISTRY_NO_WRITER, words);
    end_ask(c);
}

static void deadline_passed(struct rw_timer *t)
{
    give_up(RW_CONTAINER(t, struct rw_schemas_call, deadline));
}

void rw_schemas_cancel(struct rw_schemas_ask *a)
{
    struct rw_schemas_call *c = a->call;
    give_up(c);
    if (c->is_at_leader)
        rw_route_cancel(&c->to_leader);
}

static void free_call(struct rw_schemas_call *c)
{
    struct rw_shard *front = c->registry->front;
    rw_change_leave_line(c);
    rw_list_remove(&c->in_long_work);
    rw_registry_call_deinit(&c->call);
    rw_arena_deinit(&c->arena);
    rw_free(c);
    rw_cells_release(front);
}

bool rw_schemas_call_goes_on(struct rw_schemas_call *c)
{
    if (c->ask && (c->registry->has_stopped || c->ask->is_abandoned))
        give_up(c);
    if (c->ask)
        return true;
    free_call(c);
    return false;
}

static void answer_now(struct rw_schemas_call *c)
{
    hand_over_answer(c);
    free_call(c);
}

static void change_seen(struct rw_schemas_catch_up *w)
{
    struct rw_schemas_call *c = RW_CONTAINER(w, struct rw_schemas_call, catch_up);
    if (rw_schemas_call_goes_on(c))
        answer_now(c);
}

/* Who has erased a schema must not get it from this broker's copy a moment later. */
void rw_schemas_call_answer(struct rw_schemas_call *c)
{
    if (c->outcome != RW_SCHEMAS_CHANGED || c->in.is_passed_on) {
        answer_now(c);
        return;
    }
    rw_change_leave_line(c);
    c->catch_up.done = change_seen;
    rw_schemas_catch_up(c->registry, &c->catch_up, RW_SCHEMAS_PROMPT_US);
}

void rw_schemas_call_refuse(struct rw_schemas_call *c, int code, const char *format, ...)
{
    char words[600];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(words, sizeof(words), format, args);
    va_end(args);
    set_error(c->ask, code, words);
    end_ask(c);
    free_call(c);
}

/* ---- looking ---- */

static void take_step(struct rw_schemas_call *c);

static void work_on_worker(struct rw_job *job)
{
    struct rw_schemas_call *c = RW_CONTAINER(job, struct rw_schemas_call, job);
    c->after_work = rw_registry_call_work(&c->call);
}

static void work_on_first_long(struct rw_schemas *r)
{
    RW_LIST_EACH_SAFE (it, next, &r->long_work) {
        struct rw_schemas_call *c = RW_CONTAINER(it, struct rw_schemas_call, in_long_work);
        if (rw_schemas_call_goes_on(c)) {
            rw_shard_submit(r->front, RW_JOB_SCHEMA, &c->job);
            return;
        }
    }
}

static void work_done(struct rw_job *job)
{
    struct rw_schemas_call *c = RW_CONTAINER(job, struct rw_schemas_call, job);
    struct rw_schemas *r = c->registry;
    const bool has_more = c->after_work == RW_CALL_WORKS;
    const bool is_turn_free = rw_list_empty(&r->long_work) || r->long_work.next == &c->in_long_work;
    c->next = c->after_work;
    rw_list_remove(&c->in_long_work);
    if (has_more)
        rw_list_push(&r->long_work, &c->in_long_work);
    if (is_turn_free)
        work_on_first_long(r);
    if (!has_more && rw_schemas_call_goes_on(c))
        take_step(c);
}

static void start_deadline(struct rw_schemas_call *c)
{
    if (!c->deadline.armed)
        rw_timer_start_at(c->registry->front->loop, &c->deadline, c->until_us);
}

static bool is_missing_in_cluster(const struct rw_schemas_call *c)
{
    const struct rw_schemas *r = c->registry;
    return c->next == RW_CALL_IS_ANSWERED && c->call.code >= RW_REGISTRY_NO_SUBJECT &&
           c->call.code <= RW_REGISTRY_NO_SCHEMA && r->leader.exists &&
           rw_config_broker(r->front->config)->is_clustered;
}

static void take_step(struct rw_schemas_call *c)
{
    if (c->next == RW_CALL_WORKS) {
        start_deadline(c);
        c->job = (struct rw_job){.work = work_on_worker, .done = work_done};
        rw_shard_submit(c->registry->front, RW_JOB_SCHEMA, &c->job);
    } else if (c->is_current && !c->catch_up.asks_controller && is_missing_in_cluster(c)) {
        c->catch_up.asks_controller = true;
        rw_schemas_call_catch_up(c);
    } else if (c->next == RW_CALL_IS_ANSWERED &&
               (c->is_current || c->call.code == RW_REGISTRY_OK)) {
        rw_schemas_call_answer(c);
    } else if (!c->call.only_finds) {
        rw_change_store(c);
    } else {
        rw_schemas_call_catch_up(c);
    }
}

static void look_at_copy(struct rw_schemas_call *c, bool only_finds)
{
    struct rw_schemas *r = c->registry;
    c->call.only_finds = only_finds;
    c->has_tried_old |= !c->is_current;
    c->topic_id = r->topic_id;
    c->next = rw_registry_call_look(&c->call, rw_schemas_subjects(r), r->live ? r->live->end : 0);
    take_step(c);
}

void rw_schemas_call_look(struct rw_schemas_call *c)
{
    look_at_copy(c, !c->is_current);
}

void rw_schemas_call_find_known(struct rw_schemas_call *c)
{
    look_at_copy(c, true);
}

/* ---- catching up ---- */

static bool may_look_at_old_copy(const struct rw_schemas_call *c)
{
    return c->call.route->age != RW_COPY_NEWEST && !c->has_tried_old && !c->in.is_passed_on;
}

static void caught_up(struct rw_schemas_catch_up *w)
{
    struct rw_schemas_call *c = RW_CONTAINER(w, struct rw_schemas_call, catch_up);
    if (!rw_schemas_call_goes_on(c))
        return;
    c->is_current = w->code == RW_OK;
    if (!c->is_current)
        rw_change_leave_line(c);
    if (c->is_current && c->call.route->change)
        rw_change_begin(c);
    else if (c->is_current || may_look_at_old_copy(c))
        rw_schemas_call_look(c);
    else
        rw_schemas_call_catch_up(c);
}

void rw_schemas_call_catch_up(struct rw_schemas_call *c)
{
    const bool is_hopeless = may_look_at_old_copy(c) && rw_schemas_lacks_writer(c->registry);
    start_deadline(c);
    c->catch_up.done = caught_up;
    rw_schemas_catch_up(c->registry, &c->catch_up, is_hopeless ? 0 : RW_SCHEMAS_PROMPT_US);
}

static void pause_ended(struct rw_timer *t)
{
    struct rw_schemas_call *c = RW_CONTAINER(t, struct rw_schemas_call, pause);
    if (rw_schemas_call_goes_on(c))
        rw_schemas_call_catch_up(c);
}

void rw_schemas_call_retry(struct rw_schemas_call *c, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(c->problem, sizeof(c->problem), format, args);
    va_end(args);
    rw_change_leave_line(c);
    c->pause.fire = pause_ended;
    rw_timer_start_in(c->registry->front->loop, &c->pause, RW_SCHEMAS_RETRY_US);
}

/* ---- the beginning ---- */

static bool may(struct rw_registry_call *call, enum rw_acl_operation operation, struct rw_str topic,
                bool is_quiet)
{
    const struct rw_schemas_call *c = RW_CONTAINER(call, struct rw_schemas_call, call);
    struct rw_shard *front = c->registry->front;
    const enum rw_acl_resource resource = topic.n < 0 ? RW_ON_CLUSTER : RW_ON_TOPIC;
    const struct rw_str name = topic.n < 0 ? RW_CLUSTER_NAME : topic;
    if (is_quiet)
        return c->in.who.is_broker || rw_may_quietly(front, &c->in.who, operation, resource, name);
    return rw_may(front, &c->in.who, operation, resource, name);
}

static size_t size_of(struct rw_str text)
{
    return text.n > 0 ? (size_t)text.n : 0;
}

static struct rw_schemas_call *new_call(struct rw_schemas *r, struct rw_schemas_ask *a)
{
    struct rw_schemas_call *c =
        rw_zalloc(sizeof(*c) + size_of(a->method) + size_of(a->target) + size_of(a->body) +
                  size_of(a->client) + rw_principal_text_bytes(&a->who));
    if (!c)
        return NULL;
    char *at = (char *)(c + 1);
    c->in.is_passed_on = a->is_passed_on;
    c->in.method = rw_text_move(a->method, &at);
    c->in.target = rw_text_move(a->target, &at);
    c->in.body = rw_text_move(a->body, &at);
    c->in.client = rw_text_move(a->client, &at);
    c->in.who = rw_principal_move(&a->who, at);
    c->registry = r;
    c->ask = a;
    c->call.may = may;
    c->call.parsed = &r->parsed;
    c->until_us = rw_shard_now_us(r->front) + DEADLINE_US;
    c->deadline.fire = deadline_passed;
    rw_list_init(&c->in_line);
    rw_list_init(&c->in_long_work);
    rw_cells_hold(r->front);
    return c;
}

static void ask_arrived(struct rw_shard *front, struct rw_msg *m)
{
    struct rw_schemas_ask *a = RW_CONTAINER(m, struct rw_schemas_ask, msg);
    struct rw_schemas *r = front->broker->schemas;
    struct rw_schemas_call *c = a->call = rw_schemas_is_running(r) ? new_call(r, a) : NULL;
    if (!c) {
        a->outcome = a->is_passed_on ? RW_SCHEMAS_NOT_WRITER : RW_SCHEMAS_UNCHANGED;
        set_error(a, RW_REGISTRY_NO_WRITER,
                  rw_schemas_is_running(r) ? "The broker is out of memory; try again"
                                           : "This node is no broker, or it starts or stops");
        send_back(front, a);
        return;
    }
    c->next = rw_registry_call_begin(&c->call, c->in.method, c->in.target, c->in.body);
    if (c->next == RW_CALL_IS_ANSWERED)
        answer_now(c);
    else if (c->call.route->change && a->why_no_changes)
        rw_schemas_call_refuse(c, RW_REGISTRY_DENIED, "%s", a->why_no_changes);
    else if (c->call.route->age == RW_COPY_ANY)
        rw_schemas_call_look(c);
    else
        rw_schemas_call_catch_up(c);
}

void rw_schemas_ask(struct rw_shard *s, struct rw_schemas_ask *a)
{
    a->origin = s;
    a->msg.run = ask_arrived;
    if (s == s->broker->front)
        ask_arrived(s, &a->msg);
    else
        rw_shard_send(s->broker->front, &a->msg);
}
