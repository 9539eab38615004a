/*
 * /api/v1/search and /api/v1/fields: a query in Rollway's language, answered as a stream. The head
 * of the answer waits for the first result, so that a search which fails early has a status.
 */
#include "base/assert.h"
#include "broker/metadata/view.h"
#include "broker/query/output.h"
#include "broker/query/routes.h"
#include "broker/search/rows.h"
#include "broker/search/search.h"
#include "search/advice.h"
#include "search/neighbours.h"

#define HEARTBEAT_US 20000000 /* proxies close silent streams */
#define TOPICS_MAX   256
#define NS_PER_MS    1000000
/* Less than this is rendered in less time than the way to a worker takes. */
#define SMALL_BYTES  4096
#define SMALL_GROUPS 32

/* In the call's arena. */
struct stream {
    struct rw_http_call *call;
    struct rw_search *search;
    struct rw_result_output out;
    struct rw_timer heartbeat;
    bool follow, explain, shows_progress, begun, canceled;
    const char *advice; /* for the case that nothing matches */
    const char *advice_with_matches;
    int64_t skip; /* so many of the next lines are left out */
    /* The part that is being rendered. With `on_worker`, it and `out` belong to a worker. */
    bool on_worker;
    struct rw_arena copies;
    const struct rw_search_row *rows;
    const struct rw_search_group *groups;
    size_t n_rows, n_groups;
    struct rw_buf position;
};

/* ---- the query ---- */

/* A search that follows may wait for a topic to be created. */
static void add_topic(struct rw_http_call *call, struct rw_query *q, struct rw_filter *any,
                      struct rw_str name, struct rw_err *err)
{
    const struct rw_filter topic = {.kind = RW_FILTER_TEXT,
                                    .field = RW_STR_LIT("topic"),
                                    .text = name,
                                    .left = RW_EDGE_VALUE,
                                    .right = RW_EDGE_VALUE};
    if (rw_search_check_topic(call->shard, &call->principal, name, err))
        return;
    if (!rw_meta_topic(&call->shard->view->meta, name) && !rw_http_flag(call, "follow"))
        rw_err_set(err, RW_E_INVAL, "topic '%.*s' does not exist", name.n > 100 ? 100 : name.n,
                   name.p);
    else if (!any || !rw_query_add(q, any, topic))
        rw_err_set(err, RW_E_NOMEM, "out of memory");
}

static void add_topics(struct rw_http_call *call, struct rw_query *q, struct rw_err *err)
{
    struct rw_filter *any = NULL;
    const char *list;
    for (size_t i = 0, n = 0; !err->code && (list = rw_http_param_at(call, "topic", i).p); i++) {
        while (!err->code && *(list += strspn(list, ", ")) && ++n <= TOPICS_MAX) {
            const struct rw_str name = {list, (int32_t)strcspn(list, ", ")};
            if (!any)
                q->scope.topics = any =
                    rw_query_add(q, q->filter, (struct rw_filter){.kind = RW_FILTER_OR});
            add_topic(call, q, any, name, err);
            list += name.n;
        }
        if (i >= TOPICS_MAX || n > TOPICS_MAX)
            rw_err_set(err, RW_E_INVAL, "topic: at most %d are allowed", TOPICS_MAX);
    }
}

/* Lines are cut at the nanosecond, counts at the millisecond that their index knows. */
static void narrow_times(struct rw_query *q, int64_t start_ns, int64_t end_ns, struct rw_err *err)
{
    const bool cuts_start = q->kind == RW_QUERY_ROWS && start_ns % NS_PER_MS > 0;
    const bool cuts_end = q->kind == RW_QUERY_ROWS && end_ns % NS_PER_MS > 0;
    rw_query_limit_times(q, start_ns >= 0 ? start_ns / NS_PER_MS : INT64_MIN,
                         end_ns >= 0 ? end_ns / NS_PER_MS + cuts_end : INT64_MAX);
    if ((cuts_start &&
         !rw_query_compare(q, q->filter, "_time_ns", RW_GREATER | RW_EQUAL, start_ns)) ||
        (cuts_end && !rw_query_compare(q, q->filter, "_time_ns", RW_LESS, end_ns)))
        rw_err_set(err, RW_E_NOMEM, "out of memory");
}

/* The search finds the skipped lines too. */
static int64_t read_skip(struct rw_http_call *call, struct rw_query *q, struct rw_err *err)
{
    int64_t skip = 0;
    rw_param_count(call, "skip", INT32_MAX, &skip, err);
    if (skip && !err->code &&
        (q->kind != RW_QUERY_ROWS || q->before || q->after || rw_http_flag(call, "follow")))
        rw_err_set(err, RW_E_INVAL, "skip is for lines, without context or follow");
    if (q->limit > 0 && q->limit < INT64_MAX - skip)
        q->limit += skip;
    return skip;
}

/* For the context of a line that an earlier query has found. */
static void add_context_topics(struct rw_http_call *call, struct rw_query *q, struct rw_err *err)
{
    const struct rw_str text = rw_http_param(call, "context_query");
    struct rw_query *earlier = NULL;
    struct rw_err why;
    if (text.n <= 0 || err->code)
        return;
    if (rw_query_parse(text, rw_shard_wall_ms(call->shard), &earlier, &why))
        rw_err_set(err, why.code, "context_query: %.200s", why.text);
    else if (!(q->context_topics = rw_neighbours_topics(q, NULL, earlier->filter)))
        rw_err_set(err, RW_E_NOMEM, "out of memory");
    rw_query_free(earlier);
}

/* Parameters narrow what the query says. */
static void apply_params(struct rw_http_call *call, struct rw_query *q, struct rw_err *err)
{
    int64_t start_ns = -1, end_ns = -1, limit = -1;
    int oldest_first = q->ascending;
    rw_param_time_ns(call, "start", RW_POINT_OF_HTTP, &start_ns, err);
    rw_param_time_ns(call, "end", RW_POINT_OF_HTTP, &end_ns, err);
    rw_param_count(call, "limit", INT64_MAX, &limit, err);
    rw_param_choice(call, "order", "newest|oldest", &oldest_first, err);
    narrow_times(q, start_ns, end_ns, err);
    if (limit >= 0 && (q->limit < 0 || limit < q->limit))
        q->limit = limit;
    if (q->kind == RW_QUERY_ROWS && q->sort.n <= 0)
        q->ascending = oldest_first;
    if (end_ns >= 0 && end_ns < start_ns && !err->code)
        rw_err_set(err, RW_E_INVAL, "end is before start");
    add_topics(call, q, err);
    add_context_topics(call, q, err);
    rw_param_tenants(call, q, err);
}

/* ---- the answer ---- */

/* To be called when all that is stored has been searched. */
static void advise_if_empty(struct stream *s)
{
    s->out.advice = rw_search_progress(s->search)->matches ? s->advice_with_matches : s->advice;
}

static void send_output(struct stream *s)
{
    static const char *const types[] = {[RW_OUTPUT_NDJSON] = "application/x-ndjson",
                                        [RW_OUTPUT_CSV] = "text/csv; charset=utf-8",
                                        [RW_OUTPUT_TEXT] = RW_HTTP_TEXT};
    if (!s->begun && s->out.advice)
        rw_buf_printf(&s->call->headers, "Rollway-Advice: %s\r\n", s->out.advice);
    if (!s->begun && s->out.warning[0])
        rw_buf_printf(&s->call->headers, "Rollway-Warning: %s\r\n", s->out.warning);
    if (!s->begun)
        rw_http_stream_begin(s->call,
                             s->out.has_cells ? "application/octet-stream" : types[s->out.format]);
    s->begun = true;
    if (!s->out.buf.failed)
        rw_http_stream_write(s->call, s->out.buf.p, s->out.buf.n);
    s->out.buf.n = 0;
    rw_timer_start_in(s->call->shard->loop, &s->heartbeat, HEARTBEAT_US);
}

static void send_heartbeat(struct rw_timer *t)
{
    struct stream *s = RW_CONTAINER(t, struct stream, heartbeat);
    if (s->on_worker || rw_http_stream_is_full(s->call))
        return;
    rw_result_put_status(&s->out, "heartbeat", NULL, NULL, NULL);
    send_output(s);
}

static void put_last_line(struct stream *s, const struct rw_err *err)
{
    struct rw_buf plan = {0};
    if (err) {
        rw_result_put_status(&s->out, "error", NULL, "error", err->text);
        return;
    }
    advise_if_empty(s);
    rw_result_warning(rw_search_progress(s->search), s->out.warning);
    if (s->explain)
        rw_search_explain(s->search, &plan);
    rw_result_put_status(&s->out, "end", rw_search_progress(s->search),
                         s->explain ? "explain" : NULL, rw_buf_cstr(&plan));
    rw_buf_deinit(&plan);
}

static void end_stream(void *arg, const struct rw_err *err)
{
    struct stream *s = arg;
    if (s->begun || !err) {
        put_last_line(s, err);
        send_output(s);
    }
    bool cut_off = s->out.buf.failed || (err && s->out.format != RW_OUTPUT_NDJSON);
    rw_timer_stop(s->call->shard->loop, &s->heartbeat);
    rw_result_output_deinit(&s->out);
    rw_buf_deinit(&s->position);
    rw_arena_deinit(&s->copies);
    if (err && !s->begun)
        rw_http_fail(s->call, rw_http_status_of(err->code), "%s", err->text);
    else
        rw_http_stream_end(s->call, cut_off ? "incomplete" : NULL);
}

static void cancel_stream(struct rw_http_call *call)
{
    struct stream *s = call->state;
    rw_search_cancel(s->search);
    s->canceled = true;
    if (s->on_worker)
        return;
    struct rw_err err = {RW_E_NOMEM, "out of memory"};
    if (call->why_canceled)
        rw_err_set(&err, RW_E_CANCELED, "%s", call->why_canceled);
    else
        rw_search_explain_refusal(s->search, &err);
    if (s->out.buf.failed) /* that part is lost, and the last line says why */
        rw_buf_deinit(&s->out.buf);
    end_stream(s, &err);
}

static void resume_stream(struct rw_http_call *call)
{
    rw_search_resume(((struct stream *)call->state)->search);
}

static void render_part(void *arg)
{
    struct stream *s = arg;
    for (size_t i = 0; i < s->n_rows; i++)
        rw_result_put_row(&s->out, &s->rows[i]);
    for (size_t i = 0; i < s->n_groups; i++)
        rw_result_put_group(&s->out, &s->groups[i]);
    if (s->follow)
        rw_result_put_status(&s->out, "position", NULL, "position", rw_buf_cstr(&s->position));
}

static void send_part(void *arg)
{
    struct stream *s = arg;
    s->on_worker = false;
    s->position.n = 0;
    rw_arena_reset(&s->copies);
    send_output(s);
    if (s->canceled || s->out.buf.failed)
        cancel_stream(s->call);
}

/* The front shard serves all other requests too, so it renders only what is small. */
static void render_and_send(struct stream *s, bool small)
{
    rw_result_warning(rw_search_progress(s->search), s->out.warning);
    s->on_worker = !small;
    if (s->on_worker) {
        rw_search_offload(s->search, render_part, send_part);
    } else {
        render_part(s);
        send_part(s);
    }
}

static bool send_rows(void *arg, const struct rw_search_row *rows, size_t n)
{
    struct stream *s = arg;
    const bool wants_more = !rw_http_stream_is_full(s->call);
    for (; s->skip > 0 && n > 0; s->skip--, n--)
        rows++;
    s->rows = rw_rows_copy(&s->copies, rows, n);
    s->n_rows = s->rows ? n : 0;
    if (n > 0)
        s->advice = s->advice_with_matches;
    if (s->follow) {
        rw_search_position(s->search, &s->position);
        advise_if_empty(s);
    }
    s->out.buf.failed |= !s->rows || s->position.failed;
    render_and_send(s, s->copies.used < SMALL_BYTES);
    return wants_more;
}

static void send_groups(void *arg, const struct rw_search_group *groups, size_t n)
{
    struct stream *s = arg;
    advise_if_empty(s);
    s->groups = groups;
    s->n_groups = n;
    render_and_send(s, n < SMALL_GROUPS);
}

static bool is_full(void *arg)
{
    return rw_http_stream_is_full(((struct stream *)arg)->call);
}

static void send_progress(void *arg, const struct rw_search_progress *progress)
{
    struct stream *s = arg;
    rw_result_warning(progress, s->out.warning); /* a heartbeat may send the headers */
    if (!s->shows_progress || rw_http_stream_is_full(s->call))
        return;
    rw_result_put_status(&s->out, "progress", progress, NULL, NULL);
    send_output(s);
}

static void start_stream(struct rw_http_call *call, struct stream *s, struct rw_query *take_query,
                         enum rw_output_format format, int64_t skip)
{
    *s = (struct stream){
        .call = call,
        .skip = skip,
        .advice = rw_query_advice(take_query),
        .out = {.format = format, .query = take_query, .all_fields = rw_http_flag(call, "fields")},
        .heartbeat.fire = send_heartbeat,
        .follow = rw_http_flag(call, "follow") && !call->req->head,
        .shows_progress = rw_http_flag(call, "progress"),
        .explain = rw_http_flag(call, "explain")};
    s->out.has_cells = format == RW_OUTPUT_NDJSON && rw_http_flag(call, "cells");
    s->out.has_details = rw_http_flag(call, "details");
    s->out.advice = s->advice_with_matches = rw_query_advice_beside(take_query, true);
    const struct rw_search_args args = {.who = &call->principal,
                                        .follow = s->follow,
                                        .position = rw_http_param(call, "position"),
                                        .no_cache = rw_http_flag(call, "no_cache"),
                                        .no_index = rw_http_flag(call, "no_index"),
                                        .arg = s,
                                        .rows = send_rows,
                                        .groups = send_groups,
                                        .is_full = is_full,
                                        .progress = send_progress,
                                        .done = end_stream};
    struct rw_err err;
    take_query->only_fields = take_query->n_fields > 0;
    rw_search_record_init(&s->out.record);
    rw_result_put_heading(&s->out);
    call->state = s;
    call->cancel = cancel_stream;
    call->drained = resume_stream;
    if (rw_search_start(call->shard, take_query, &args, &s->search, &err) != RW_OK)
        end_stream(s, &err);
}

/* The time that the query's relative times count from. */
static int64_t read_now_ms(struct rw_http_call *call, struct rw_err *err)
{
    int64_t now_ns = -1;
    rw_param_time_ns(call, "now", RW_POINT_OF_HTTP, &now_ns, err);
    return now_ns >= 0 ? now_ns / NS_PER_MS : rw_shard_wall_ms(call->shard);
}

static void answer_query(struct rw_http_call *call, bool field_names)
{
    struct stream *s = rw_arena_alloc(&call->arena, sizeof(*s));
    struct rw_str text = rw_http_param(call, "query");
    struct rw_query *q = NULL;
    struct rw_err err = {0};
    const int64_t now_ms = read_now_ms(call, &err);
    int format = RW_OUTPUT_NDJSON;
    if (!s)
        rw_err_set(&err, RW_E_NOMEM, "out of memory");
    else if (text.n < 0)
        rw_err_set(&err, RW_E_INVAL, "the parameter query is missing; * finds everything");
    else if (!err.code && rw_query_parse(text, now_ms, &q, &err) == RW_OK)
        apply_params(call, q, &err);
    const int64_t skip = q ? read_skip(call, q, &err) : 0;
    rw_param_choice(call, "format", "ndjson|csv|text", &format, &err);
    if (!err.code && field_names && (q->kind != RW_QUERY_ROWS || q->sort.n > 0 || q->stage))
        rw_err_set(&err, RW_E_INVAL, "this route takes a query without pipes");
    if (err.code) {
        rw_query_free(q);
        rw_http_fail(call, rw_http_status_of(err.code), "%s", err.text);
        return;
    }
    if (field_names)
        q->kind = RW_QUERY_FIELD_NAMES;
    start_stream(call, s, q, (enum rw_output_format)format, skip);
}

static void answer_search(struct rw_http_call *call)
{
    answer_query(call, false);
}

static void answer_fields(struct rw_http_call *call)
{
    answer_query(call, true);
}

const struct rw_http_route rw_native_routes[] = {
    {"/api/v1/search", RW_HTTP_GET | RW_HTTP_POST, RW_HTTP_SEARCH, answer_search},
    {"/api/v1/fields", RW_HTTP_GET | RW_HTTP_POST, RW_HTTP_SEARCH, answer_fields},
    {0}};
