/* The life of a request to the Loki API, and the table of its routes. */
#include "broker/query/loki.h"

#include "base/assert.h"
#include "base/human.h"
#include "base/json.h"
#include "base/version.h"
#include "config/config.h"
#include "broker/search/rows.h"
#include "broker/search/memory.h"
#include "broker/search/search.h"
#include "logql/labels.h"
#include "broker/query/output.h"
#include "logql/stored_probe.h"
#include "search/zones.h"

#define MEMORY_MAX (128u << 20)
#define NS_PER_MS  1000000
#define HOUR_MS    3600000

/* ---- the request ---- */

struct rw_loki *rw_loki_begin(struct rw_http_call *call)
{
    return rw_loki_begin_since(call, HOUR_MS);
}

struct rw_loki *rw_loki_begin_since(struct rw_http_call *call, int64_t since_ms)
{
    struct rw_loki *l = rw_arena_alloc(&call->arena, sizeof(*l));
    if (!l) {
        rw_http_fail(call, 503, "out of memory");
        return NULL;
    }
    call->state = l;
    call->arena.limit = MEMORY_MAX;
    *l = (struct rw_loki){.call = call,
                          .v.arena = &call->arena,
                          .name = rw_http_wildcard(call),
                          .now_ms = rw_shard_wall_ms(call->shard),
                          .end_ns = (rw_shard_wall_ms(call->shard) + 1) * NS_PER_MS,
                          .categorize = strstr(call->req->loki_flags, "categorize-labels") != NULL};
    const int64_t now_ns = l->end_ns;
    rw_param_time_ns(call, "time", RW_POINT_OF_LOKI, &l->end_ns, &l->v.err);
    rw_param_time_ns(call, "end", RW_POINT_OF_LOKI, &l->end_ns, &l->v.err);
    rw_param_duration_ms(call, "since", &since_ms, &l->v.err);
    const int64_t until_ns = l->end_ns < now_ns ? l->end_ns : now_ns;
    l->start_ns = until_ns > since_ms * NS_PER_MS ? until_ns - since_ms * NS_PER_MS : 0;
    rw_param_time_ns(call, "start", RW_POINT_OF_LOKI, &l->start_ns, &l->v.err);
    if (l->end_ns < l->start_ns && !call->req->upgrade[0] && !l->v.err.code)
        rw_err_set(&l->v.err, RW_E_INVAL, "end is before start");
    return l;
}

bool rw_loki_parse(struct rw_loki *l, struct rw_str text)
{
    if (l->v.err.code || rw_logql_parse(text, l->now_ms, l->v.arena, &l->logql, &l->v.err))
        return false;
    if (l->logql.has_doubtful_span)
        rw_param_warn_of_months(l->call, "query");
    rw_logql_use_zones(&l->logql, rw_search_zone_files(l->call->shard->env));
    return true;
}

bool rw_loki_parse_lines(struct rw_loki *l, struct rw_str text)
{
    if (!rw_loki_parse(l, text.n > 0 ? text : RW_STR_LIT("{}")))
        return false;
    if (l->logql.root->kind != RW_LOGQL_LINES)
        rw_err_set(&l->v.err, RW_E_INVAL, "this route takes a log query, not a metric query");
    return !l->v.err.code;
}

struct rw_query *rw_loki_add(struct rw_loki *l, struct rw_query *take_query)
{
    if (!take_query)
        rw_err_set(&l->v.err, RW_E_NOMEM, "out of memory");
    else if (l->n_queries == RW_LOGQL_SELECTIONS_MAX)
        rw_err_set(&l->v.err, RW_E_INVAL, "more than %d stream selectors", RW_LOGQL_SELECTIONS_MAX);
    else
        rw_param_tenants(l->call, take_query, &l->v.err);
    if (!l->v.err.code)
        return l->queries[l->n_queries++] = take_query;
    rw_query_free(take_query);
    return NULL;
}

void rw_loki_add_lines(struct rw_loki *l)
{
    l->rows = rw_logql_array(&l->v, (size_t)l->limit, sizeof(*l->rows));
    struct rw_query *q = rw_loki_add(l, rw_logql_plan_lines(&l->logql, l->start_ns, l->end_ns));
    if (!q)
        return;
    q->limit = l->interval_ms ? -1 : l->limit;
    q->ascending = l->forward;
}

struct rw_query *rw_loki_add_groups(struct rw_loki *l, struct rw_str text, struct rw_str label)
{
    if (!rw_loki_parse_lines(l, text))
        return NULL;
    /* In whole milliseconds, so that the index can answer alone. */
    struct rw_query *q =
        rw_loki_add(l, rw_logql_plan_lines(&l->logql, l->start_ns - l->start_ns % NS_PER_MS,
                                           l->end_ns - l->end_ns % NS_PER_MS));
    if (!q)
        return NULL;
    q->kind = RW_QUERY_GROUPS;
    q->by_labels = true;
    if (label.p)
        rw_loki_group_by(l, q, label);
    return q;
}

void rw_loki_group_by(struct rw_loki *l, struct rw_query *q, struct rw_str label)
{
    if (q->n_by == RW_QUERY_NAMES_MAX)
        rw_err_set(&l->v.err, RW_E_INVAL, "more than %d labels", RW_QUERY_NAMES_MAX);
    else if (!(q->by[q->n_by++] = rw_query_copy(q, label)).p)
        rw_err_set(&l->v.err, RW_E_NOMEM, "out of memory");
}

/* ---- collecting ---- */

void *rw_loki_copy(struct rw_loki *l, const void *p, size_t n)
{
    void *copy = p ? rw_logql_array(&l->v, n, 1) : NULL;
    return copy ? memcpy(copy, p, n) : NULL;
}

int64_t rw_loki_time_of(const struct rw_search_row *row)
{
    return rw_search_record_time_ns(&(struct rw_search_record){.raw = row->raw});
}

static bool is_within_interval(const struct rw_loki *l, const struct rw_search_row *row)
{
    if (!l->interval_ms || l->n_rows == 0)
        return false;
    const int64_t apart_ns = rw_loki_time_of(row) - rw_loki_time_of(&l->rows[l->n_rows - 1]);
    return (apart_ns < 0 ? -apart_ns : apart_ns) / NS_PER_MS < l->interval_ms;
}

static bool collect_rows(void *arg, const struct rw_search_row *rows, size_t n)
{
    struct rw_loki *l = arg;
    const struct rw_account_scope outer = rw_search_memory_enter(l->call->shard, l->account);
    for (size_t i = 0; i < n && l->n_rows < (size_t)l->limit && !l->v.err.code; i++) {
        struct rw_search_row row = rows[i];
        if (is_within_interval(l, &row))
            continue;
        row.raw.key.n = 0;
        if (l->head_bytes) {
            row.raw.headers.n = 0;
            row.raw.value.n = row.raw.value.n < l->head_bytes ? row.raw.value.n : l->head_bytes;
        }
        const struct rw_search_row *copy = rw_rows_copy(l->v.arena, &row, 1);
        if (copy)
            l->rows[l->n_rows++] = *copy;
        else
            rw_err_set(&l->v.err, RW_E_TOO_BIG, "the result is too large: use a lower limit");
    }
    rw_account_leave(outer);
    return true;
}

static void collect_groups(void *arg, const struct rw_search_group *groups, size_t n)
{
    struct rw_loki *l = arg;
    const struct rw_query *q = l->queries[l->n_started - 1];
    struct rw_logql_buckets *to = &l->v.buckets[l->n_started - 1];
    const struct rw_account_scope outer = rw_search_memory_enter(l->call->shard, l->account);
    size_t buckets = 0;
    for (size_t i = 0; i < n; i++)
        buckets += groups[i].bins ? groups[i].n_bins : 1;
    to->at = rw_logql_array(&l->v, buckets, sizeof(*to->at));
    for (size_t i = 0; i < n && !l->v.err.code; i++) {
        const struct rw_search_group *g = &groups[i];
        struct rw_buf labels = {0};
        if (!g->count || (l->names_only && g->values[0].n <= 0))
            continue;
        if (l->names_only)
            rw_json_quote(&labels, g->values[0].p, (size_t)g->values[0].n);
        else
            rw_logql_put_group(&labels, q, g->values);
        struct rw_logql_bucket bucket = {.labels = rw_logql_keep(&l->v, &labels),
                                         .time_ms = g->time_ms,
                                         .count = (double)g->count,
                                         .value = q->n_stats ? g->stats[0] : (double)g->bytes,
                                         .extra = q->n_stats > 1 ? g->stats[1] : 0};
        if (!g->bins)
            to->at[to->n++] = bucket;
        for (size_t k = 0; g->bins && k < g->n_bins; k++) {
            bucket.count = (double)g->bins[k].count;
            bucket.value = g->bins[k].value;
            to->at[to->n++] = bucket;
        }
    }
    rw_account_leave(outer);
}

/* ---- answering ---- */

static void send_answer(struct rw_job *job)
{
    struct rw_loki *l = RW_CONTAINER(job, struct rw_loki, job);
    struct rw_buf out = l->out; /* `l` ends with the call */
    while (l->n_started < l->n_queries)
        rw_query_free(l->queries[l->n_started++]);
    rw_search_memory_end(l->call->shard, l->account);
    if (l->v.err.code) {
        rw_buf_deinit(&out);
        rw_http_fail(l->call, rw_http_status_of(l->v.err.code), "%s", l->v.err.text);
    } else {
        char warning[RW_WARNING_SIZE];
        if (rw_result_warning(&l->cost, warning))
            rw_buf_printf(&l->call->headers, "Rollway-Warning: %s\r\n", warning);
        rw_http_answer_json(l->call, 200, &out);
    }
}

static void render_answer(struct rw_job *job)
{
    struct rw_loki *l = RW_CONTAINER(job, struct rw_loki, job);
    const struct rw_account_scope outer = rw_search_memory_enter(l->call->shard, l->account);
    l->render(l);
    rw_account_leave(outer);
}

static int64_t time_limit_ms(const struct rw_loki *l)
{
    const int64_t ms = rw_config_broker(l->call->shard->broker->config)->search_timeout_ms;
    return ms < INT32_MAX ? ms : INT32_MAX;
}

static void stop_rendering(struct rw_timer *timer)
{
    RW_CONTAINER(timer, struct rw_loki, time_limit)->v.stop = true;
}

/* Stages that filter nothing run only here, so it may take as long as a search. */
static void begin_rendering(struct rw_loki *l)
{
    l->time_limit.fire = stop_rendering;
    rw_timer_start_in(l->call->shard->loop, &l->time_limit, time_limit_ms(l) * 1000);
    rw_shard_submit(l->call->shard, RW_JOB_SEARCH, &l->job);
}

static void rendering_ended(struct rw_job *job)
{
    struct rw_loki *l = RW_CONTAINER(job, struct rw_loki, job);
    char limit[RW_HUMAN_SIZE];
    rw_timer_stop(l->call->shard->loop, &l->time_limit);
    rw_search_memory_check(l->call->shard, l->account, &l->v.err);
    if (l->canceled)
        rw_err_set(&l->v.err, RW_E_CANCELED, "the broker is stopping");
    else if (l->v.stop)
        rw_err_set(&l->v.err, RW_E_TIMEOUT,
                   "the query took longer than rollway.search.timeout.ms (%s): use a lower limit "
                   "or simpler regular expressions",
                   rw_exact_ms(limit, time_limit_ms(l)));
    if (l->n_started == l->n_queries)
        send_answer(job);
    else
        rw_loki_answer(l, l->render);
}

static void cancel_searches(struct rw_http_call *call)
{
    struct rw_loki *l = call->state;
    l->canceled = true;
    l->v.stop = true;
    if (!l->search)
        return; /* it is being rendered, and ends by itself */
    rw_search_cancel(l->search);
    rw_err_set(&l->v.err, RW_E_CANCELED, "%s", call->why_canceled);
    send_answer(&l->job);
}

static void search_ended(void *arg, const struct rw_err *err)
{
    struct rw_loki *l = arg;
    const struct rw_search_progress *cost = rw_search_progress(l->search);
    l->cost.bytes_scanned += cost->bytes_scanned;
    l->cost.records_scanned += cost->records_scanned;
    if (cost->records_held_back > l->cost.records_held_back)
        l->cost.records_held_back = cost->records_held_back;
    if (cost->records_undecoded > l->cost.records_undecoded)
        l->cost.records_undecoded = cost->records_undecoded;
    l->cost.elapsed_us += cost->elapsed_us;
    l->search = NULL;
    if (err)
        l->v.err = *err;
    else
        rw_search_memory_check(l->call->shard, l->account, &l->v.err);
    rw_loki_answer(l, l->render);
}

static bool collect_probed(void *arg, const struct rw_search_row *rows, size_t n)
{
    (void)rows;
    ((struct rw_loki *)arg)->matches_only_stored |= n > 0;
    return true;
}

/* The result is complete, so a probe that fails costs only its warning. */
static void probe_ended(void *arg, const struct rw_err *err)
{
    struct rw_loki *l = arg;
    (void)err;
    l->search = NULL;
    rw_loki_answer(l, l->render);
}

static void probe_and_render(struct rw_loki *l)
{
    const struct rw_search_args args = {
        .who = &l->call->principal, .arg = l, .rows = collect_probed, .done = probe_ended};
    while (l->n_unprobed > 0 && !l->matches_only_stored) {
        const struct rw_logql_expr *leaf = l->logql.leaves[--l->n_unprobed];
        struct rw_err err = {0};
        if (l->n_rows > 0 || l->v.buckets[l->n_unprobed].n > 0)
            continue;
        struct rw_query *q =
            leaf->kind == RW_LOGQL_LINES
                ? rw_logql_probe_stored_lines(leaf->selection, l->start_ns, l->end_ns, l->v.arena)
                : rw_logql_probe_stored_range(leaf, &l->v.grid, l->v.arena);
        if (!q)
            continue;
        rw_param_tenants(l->call, q, &err);
        if (err.code)
            rw_query_free(q);
        else if (rw_search_start(l->call->shard, q, &args, &l->search, &err) == RW_OK)
            return;
    }
    begin_rendering(l);
}

void rw_loki_answer(struct rw_loki *l, void (*render)(struct rw_loki *l))
{
    if (!l->account && !(l->account = rw_search_memory_begin(l->call->shard)))
        rw_err_set(&l->v.err, RW_E_NOMEM, "out of memory");
    const struct rw_search_args args = {.who = &l->call->principal,
                                        .account = l->account,
                                        .arg = l,
                                        .rows = collect_rows,
                                        .groups = collect_groups,
                                        .done = search_ended};
    l->render = render;
    l->job = (struct rw_job){.work = render_answer, .done = rendering_ended};
    l->call->cancel = cancel_searches;
    if (!l->v.err.code && l->n_started == l->n_queries)
        probe_and_render(l);
    else if (l->v.err.code || rw_search_start(l->call->shard, l->queries[l->n_started++], &args,
                                              &l->search, &l->v.err))
        send_answer(&l->job);
}

/* ---- routes that need no search ---- */

/* Clients switch features by this version, so it is that of the API, not ours. */
#define API_VERSION "3.5.0"

static void answer_build_info(struct rw_http_call *call)
{
    rw_http_answer_text(
        call, 200, RW_HTTP_JSON,
        "{\"version\":\"" API_VERSION "\",\"revision\":\"rollway-" ROLLWAY_VERSION "\","
        "\"branch\":\"\",\"buildUser\":\"\",\"buildDate\":\"\",\"goVersion\":\"\"}");
}

static void answer_limits(struct rw_http_call *call)
{
    struct rw_buf out = {0};
    rw_buf_printf(&out,
                  "{\"limits\":{\"max_entries_limit_per_query\":%d,\"volume_enabled\":true,"
                  "\"discover_log_levels\":true},\"pattern_ingester_enabled\":true,\"version\":"
                  "\"" API_VERSION "\"}",
                  RW_LOKI_LINES_MAX);
    rw_http_answer_json(call, 200, &out);
}

static void render_formatted_query(struct rw_loki *l)
{
    struct rw_buf text = {0};
    if (rw_logql_lay_out(l->logql.text, l->v.arena, &text, &l->v.err) == RW_OK) {
        rw_buf_add_str(&l->out, "{\"status\":\"success\",\"data\":");
        rw_json_quote(&l->out, text.p, text.n);
        rw_buf_add_u8(&l->out, '}');
    }
    rw_buf_deinit(&text);
}

static void answer_format_query(struct rw_http_call *call)
{
    struct rw_loki *l = rw_loki_begin(call);
    if (!l)
        return;
    struct rw_str text = rw_http_param(call, "query");
    l->logql.text = text.p ? text : RW_STR_LIT("");
    rw_loki_answer(l, render_formatted_query);
}

#define READS RW_HTTP_GET | RW_HTTP_POST, RW_HTTP_SEARCH

const struct rw_http_route rw_loki_routes[] = {
    {"/loki/api/v1/query", READS, rw_loki_query},
    {"/loki/api/v1/query_range", READS, rw_loki_query_range},
    {"/loki/api/v1/tail", RW_HTTP_GET, RW_HTTP_SEARCH, rw_loki_tail},
    {"/loki/api/v1/labels", READS, rw_loki_labels},
    {"/loki/api/v1/label", READS, rw_loki_labels},
    {"/loki/api/v1/label/*/values", READS, rw_loki_labels},
    {"/loki/api/v1/series", READS, rw_loki_series},
    {"/loki/api/v1/index/stats", READS, rw_loki_index_stats},
    {"/loki/api/v1/index/volume", READS, rw_loki_volume},
    {"/loki/api/v1/index/volume_range", READS, rw_loki_volume_range},
    {"/loki/api/v1/detected_labels", READS, rw_loki_detected_labels},
    {"/loki/api/v1/detected_fields", READS, rw_loki_detected_fields},
    {"/loki/api/v1/detected_field/*/values", READS, rw_loki_detected_fields},
    {"/loki/api/v1/patterns", READS, rw_loki_patterns},
    {"/loki/api/v1/drilldown-limits", READS, answer_limits},
    {"/loki/api/v1/status/buildinfo", READS, answer_build_info},
    {"/loki/api/v1/format_query", READS, answer_format_query},
    {0}};
