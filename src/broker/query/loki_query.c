/* The routes whose answer is {"resultType", "result"}: queries and volumes. */
#include <math.h>
#include "base/json.h"
#include "base/typed_time.h"
#include "broker/query/loki.h"
#include "broker/query/output.h"
#include "logql/labels.h"
#include "logql/stored_probe.h"

enum { POINTS_MAX = 11001, POINTS_DEFAULT = 250, LIMIT_DEFAULT = 100, SAMPLES_MAX = 1000000 };

enum { PAGE_LINES_MIN = 100, TIES_MAX = 100000 };

/* ---- answers ---- */

static void begin_result(struct rw_loki *l, const char *type, bool categorized)
{
    /* Grafana reads as a stream: type and flags must come before the result. */
    rw_buf_printf(&l->out,
                  "{\"status\":\"success\",\"data\":{\"resultType\":\"%s\",%s\"result\":", type,
                  categorized ? "\"encodingFlags\":[\"categorize-labels\"]," : "");
}

/* `warning` may be NULL. */
static void end_result(struct rw_loki *l, const char *warning)
{
    char held_back[RW_WARNING_SIZE];
    const uint64_t us = l->cost.elapsed_us ? l->cost.elapsed_us : 1;
    struct rw_json j;
    rw_buf_add_str(&l->out, ",\"stats\":{\"summary\":");
    rw_json_init(&j, &l->out, 0);
    rw_json_object(&j, NULL);
    rw_json_uint(&j, "bytesProcessedPerSecond", l->cost.bytes_scanned * 1000000 / us);
    rw_json_uint(&j, "linesProcessedPerSecond", l->cost.records_scanned * 1000000 / us);
    rw_json_uint(&j, "totalBytesProcessed", l->cost.bytes_scanned);
    rw_json_uint(&j, "totalLinesProcessed", l->cost.records_scanned);
    rw_json_uint(&j, "totalEntriesReturned", l->n_rows);
    rw_json_double(&j, "execTime", (double)l->cost.elapsed_us / 1e6);
    rw_json_end(&j);
    rw_buf_add_str(&l->out, "}}");
    if (rw_result_warning(&l->cost, held_back) || warning || l->logql.has_doubtful_span ||
        l->matches_only_stored) {
        rw_buf_add_str(&l->out, ",\"warnings\":");
        rw_json_init(&j, &l->out, 0);
        rw_json_array(&j, NULL);
        if (warning)
            rw_json_cstr(&j, NULL, warning);
        if (l->logql.has_doubtful_span)
            rw_json_cstr(&j, NULL, RW_TYPED_WARNING);
        if (l->matches_only_stored)
            rw_json_cstr(&j, NULL, RW_LOGQL_STORED_WARNING);
        if (held_back[0])
            rw_json_cstr(&j, NULL, held_back);
        rw_json_end(&j);
    }
    rw_buf_add_str(&l->out, "}");
}

static void render_lines(struct rw_loki *l, const char *warning)
{
    begin_result(l, "streams", l->categorize);
    rw_loki_put_streams(l, l->rows, l->n_rows);
    end_result(l, warning);
}

static void render_ties_and_page(struct rw_loki *l)
{
    if (l->n_rows > TIES_MAX && rw_loki_time_of(&l->rows[TIES_MAX]) == rw_loki_time_of(l->rows))
        rw_err_set(&l->v.err, RW_E_TOO_BIG,
                   "more than %d lines have one time, so no page can pass it: narrow the query, or "
                   "use /api/v1/search",
                   TIES_MAX);
    if (l->v.err.code)
        return;
    render_lines(l, "more lines than the limit: so many have the page's first time that no page "
                    "of that size could pass it");
}

static void add_lines_between(struct rw_loki *l, int64_t from_ns, int64_t to_ns, int64_t limit)
{
    struct rw_query *q = rw_loki_add(l, rw_logql_plan_lines(&l->logql, from_ns, to_ns));
    if (!q)
        return;
    q->limit = limit;
    q->ascending = l->forward;
    l->limit += limit;
}

/* Clients begin a page at the time where the last one ended. If that time fills the page, they
 * would get it again and again. So then it has all lines of that time, and a page after them. */
static void render_page(struct rw_loki *l)
{
    const int64_t page = l->limit, ns = l->forward ? l->start_ns : l->end_ns - 1;
    if (page < PAGE_LINES_MIN || l->n_rows < (size_t)page ||
        rw_loki_time_of(&l->rows[l->n_rows - 1]) != ns) {
        render_lines(l, NULL);
        return;
    }
    l->n_rows = 0;
    l->limit = 0;
    add_lines_between(l, ns, ns + 1, TIES_MAX + 1);
    add_lines_between(l, l->forward ? ns + 1 : l->start_ns, l->forward ? l->end_ns : ns, page);
    l->rows = rw_logql_array(&l->v, (size_t)l->limit, sizeof(*l->rows));
    l->render = render_ties_and_page;
}

static void put_sample(struct rw_loki *l, size_t k, double value)
{
    struct rw_json j;
    rw_json_init(&j, &l->out, 0);
    rw_buf_printf(&l->out, "[%.15g,\"",
                  (double)(l->v.grid.start_ms + (int64_t)k * l->v.grid.step_ms) / 1000);
    if (!isfinite(value))
        rw_buf_add_str(&l->out, isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf");
    else if (value == trunc(value))
        rw_buf_printf(&l->out, "%.0f", value);
    else
        rw_json_double(&j, NULL, value);
    rw_buf_add_str(&l->out, "\"]");
}

/* False: it has no values, and was left out. */
static bool put_series(struct rw_loki *l, const struct rw_logql_series *s, bool comma)
{
    bool begun = false;
    for (size_t k = 0; k < l->v.grid.n; k++) {
        if (isnan(s->values[k]))
            continue;
        rw_buf_add_str(&l->out, begun || comma ? "," : "");
        if (!begun)
            rw_buf_printf(&l->out, "{\"metric\":%.*s,%s", s->labels.n, s->labels.p,
                          l->instant ? "\"value\":" : "\"values\":[");
        put_sample(l, k, s->values[k]);
        begun = true;
    }
    rw_buf_add_str(&l->out, !begun ? "" : l->instant ? "}" : "]}");
    return begun;
}

static void check_size(struct rw_loki *l, struct rw_logql_matrix m)
{
    size_t samples = 0;
    for (size_t i = 0; i < m.n; i++)
        for (size_t k = 0; k < l->v.grid.n; k++)
            samples += isnan(m.at[i].values[k]) ? 0 : 1;
    if (samples > SAMPLES_MAX && !l->v.err.code)
        rw_err_set(&l->v.err, RW_E_TOO_BIG,
                   "the answer has more than %d points: use topk(), fewer labels or a larger step",
                   SAMPLES_MAX);
}

/* label_replace can make them equal, and clients tell series apart by them. */
static void check_labels_differ(struct rw_loki *l, struct rw_logql_matrix m)
{
    struct rw_logql_buckets shown = {rw_logql_array(&l->v, m.n, sizeof(*shown.at)), 0};
    for (size_t i = 0; i < m.n && !l->v.err.code; i++) {
        size_t k = 0;
        while (k < l->v.grid.n && isnan(m.at[i].values[k]))
            k++;
        if (k < l->v.grid.n)
            shown.at[shown.n++].labels = m.at[i].labels;
    }
    if (rw_logql_sort_buckets(shown) < shown.n)
        rw_err_set(&l->v.err, RW_E_INVAL, "several series have the same labels: use sum by (...)");
}

static void put_evaluated(struct rw_loki *l, const struct rw_logql_expr *e)
{
    struct rw_logql_matrix m = rw_logql_evaluate(&l->v, e);
    bool any = false;
    check_size(l, m);
    check_labels_differ(l, m);
    begin_result(l, l->instant ? "vector" : "matrix", false);
    rw_buf_add_u8(&l->out, '[');
    for (size_t i = 0; i < m.n && !l->v.err.code; i++)
        any |= put_series(l, &m.at[i], any);
    rw_buf_add_u8(&l->out, ']');
    end_result(l, NULL);
}

static void render_metric(struct rw_loki *l)
{
    if (l->instant && l->logql.root->kind == RW_LOGQL_SCALAR) {
        begin_result(l, "scalar", false);
        put_sample(l, 0, l->logql.root->number);
        end_result(l, NULL);
    } else {
        put_evaluated(l, l->logql.root);
    }
}

/* ---- requests ---- */

static struct rw_loki *begin_query(struct rw_http_call *call, bool instant)
{
    struct rw_loki *l = rw_loki_begin(call);
    int forward = 0;
    if (!l)
        return NULL;
    rw_param_count(call, "limit", RW_LOKI_LINES_MAX, &l->limit, &l->v.err);
    rw_param_choice(call, "direction", "backward|forward", &forward, &l->v.err);
    l->limit = l->limit ? l->limit : LIMIT_DEFAULT;
    l->forward = forward;
    l->instant = instant;
    return l;
}

static void read_grid(struct rw_loki *l)
{
    int64_t start_ms = l->start_ns / 1000000, span_ms = l->end_ns / 1000000 - start_ms;
    int64_t step_ms =
        span_ms > POINTS_DEFAULT * 1000 ? span_ms / POINTS_DEFAULT / 1000 * 1000 : 1000;
    if (l->instant) {
        l->v.grid = (struct rw_logql_grid){start_ms + span_ms, span_ms + 1, 1};
        return;
    }
    rw_param_duration_ms(l->call, "step", &step_ms, &l->v.err);
    /* A step that has begun gets its point, or a chart would lack the newest lines. */
    l->v.grid =
        (struct rw_logql_grid){start_ms, step_ms, (size_t)((span_ms + step_ms - 1) / step_ms + 1)};
    if (span_ms / step_ms >= POINTS_MAX && !l->v.err.code)
        rw_err_set(&l->v.err, RW_E_INVAL, "more than 11000 points in a series: use a larger step");
}

static void answer_query(struct rw_http_call *call, bool instant)
{
    struct rw_loki *l = begin_query(call, instant);
    if (!l)
        return;
    struct rw_str text = rw_http_param(call, "query");
    if (!rw_loki_parse(l, text.p ? text : RW_STR_LIT(""))) {
        rw_loki_answer(l, NULL);
        return;
    }
    l->n_unprobed = l->logql.n_leaves;
    if (l->logql.root->kind == RW_LOGQL_LINES) {
        if (!rw_str_is(rw_http_param(call, "interval"), "0"))
            rw_param_duration_ms(call, "interval", &l->interval_ms, &l->v.err);
        rw_loki_add_lines(l);
        rw_loki_answer(l, render_page);
    } else {
        read_grid(l);
        for (size_t i = 0; i < l->logql.n_leaves && !l->v.err.code; i++)
            rw_loki_add(l, rw_logql_plan_range(&l->logql, i, &l->v.grid));
        rw_loki_answer(l, render_metric);
    }
}

void rw_loki_query(struct rw_http_call *call)
{
    answer_query(call, true);
}

void rw_loki_query_range(struct rw_http_call *call)
{
    answer_query(call, false);
}

/* ---- volumes: topk(limit, bytes_over_time(...)) by the labels that are asked for ---- */

/* Each bucket once for each of its labels, as {"NAME":""}. Without `to` they are only counted. */
static size_t split_by_label_name(struct rw_loki *l, struct rw_logql_buckets from,
                                  struct rw_logql_bucket *to)
{
    size_t n = 0;
    for (size_t i = 0; i < from.n; i++) {
        struct rw_json_scan scan = rw_logql_scan_labels(from.at[i].labels);
        for (struct rw_json_value name, v; rw_json_next_member(&scan, &name, &v) == RW_OK; n++) {
            struct rw_buf set = {0};
            if (!to)
                continue;
            rw_buf_printf(&set, "{\"%.*s\":\"\"}", name.text.n, name.text.p);
            to[n] = from.at[i];
            to[n].labels = rw_logql_keep(&l->v, &set);
        }
    }
    return n;
}

static void render_volume(struct rw_loki *l)
{
    struct rw_logql_expr bytes = {
        .kind = RW_LOGQL_RANGE, .function = RW_LOGQL_BYTES, .range_ms = l->v.grid.step_ms};
    if (!l->instant) /* a bucket has the time of its start, and is shown at its end */
        bytes.offset_ms = l->v.grid.step_ms;
    struct rw_logql_buckets *b = &l->v.buckets[0];
    if (l->by_label_names) {
        struct rw_logql_bucket *to =
            rw_logql_array(&l->v, split_by_label_name(l, *b, NULL), sizeof(*to));
        *b = (struct rw_logql_buckets){to, to ? split_by_label_name(l, *b, to) : 0};
    }
    for (size_t i = b->n; i-- > 0;)
        if (rw_str_is(b->at[i].labels, "{}")) /* streams that have none of the labels */
            b->at[i] = b->at[--b->n];
    put_evaluated(l, &(struct rw_logql_expr){.kind = RW_LOGQL_AGGREGATE,
                                             .function = RW_LOGQL_TOPK,
                                             .grouping.only = true,
                                             .number = (double)l->limit,
                                             .left = &bytes});
}

static void group_by_targets(struct rw_loki *l, struct rw_query *q)
{
    for (const char *list = rw_http_param(l->call, "targetLabels").p;
         list && *(list += strspn(list, ", "));) {
        struct rw_str name = {list, (int32_t)strcspn(list, ", ")};
        rw_loki_group_by(l, q, name);
        list += name.n;
    }
    if (q->n_by)
        return;
    for (const struct rw_logql_condition *c = l->logql.root->selection->matchers;
         c && !l->by_label_names; c = c->next)
        rw_loki_group_by(l, q, c->name);
    if (!q->n_by)
        rw_loki_group_by(l, q, RW_STR_LIT("_stream"));
}

static void answer_volume(struct rw_http_call *call, bool instant)
{
    struct rw_loki *l = begin_query(call, instant);
    int aggregate_by = 0;
    if (!l)
        return;
    read_grid(l);
    rw_param_choice(call, "aggregateBy", "series|labels", &aggregate_by, &l->v.err);
    l->by_label_names = aggregate_by;
    struct rw_query *q = rw_loki_add_groups(l, rw_http_param(call, "query"), RW_STR_NULL);
    if (q) {
        group_by_targets(l, q);
        q->origin_ms = q->from_ms;
        q->step_ms = l->v.grid.step_ms;
    }
    rw_loki_answer(l, render_volume);
}

void rw_loki_volume(struct rw_http_call *call)
{
    answer_volume(call, true);
}

void rw_loki_volume_range(struct rw_http_call *call)
{
    answer_volume(call, false);
}
