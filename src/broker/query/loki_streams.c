/* Lines as Loki's streams, for query_range and for the WebSocket of tail. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/json.h"
#include "broker/query/loki.h"
#include "broker/query/output.h"
#include "broker/search/rows.h"
#include "broker/search/search.h"
#include "logql/labels.h"
#include "logql/pipeline.h"
#include "line/text.h"

#define LABELS     (1u << RW_SEARCH_LABEL)
#define METADATA   (1u << RW_SEARCH_METADATA)
#define FOREVER_NS (INT64_MAX - INT64_MAX % 1000000)

struct entry {
    struct rw_str stream, value; /* as JSON */
    int64_t rank;                /* the time, negated when the newest comes first */
    size_t index;
};

static int compare_entries(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    int order = rw_text_compare(a->stream, b->stream);
    if (!order)
        order = (a->rank > b->rank) - (a->rank < b->rank);
    return order ? order : (a->index > b->index) - (a->index < b->index);
}

/* An empty category is left out. */
static void put_category(struct rw_buf *out, const struct rw_logql_pipeline *p, const char *name,
                         unsigned origins)
{
    size_t before = out->n;
    rw_buf_printf(out, "%s\"%s\":", out->failed || out->p[before - 1] == '{' ? "" : ",", name);
    size_t opening = out->n;
    rw_logql_put_labels(out, p->labels, p->n_labels, origins);
    if (out->n == opening + strlen("{}"))
        out->n = before;
}

static struct entry make_entry(struct rw_loki *l, struct rw_logql_pipeline *p, int64_t ns,
                               size_t index)
{
    struct rw_buf stream = {0}, value = {0};
    rw_logql_sort_labels(p->labels, p->n_labels);
    rw_logql_put_labels(&stream, p->labels, p->n_labels, l->categorize ? LABELS : ~0u);
    rw_buf_printf(&value, "[\"%" PRId64 "\",", ns);
    rw_json_quote(&value, p->line.p, (size_t)p->line.n);
    if (l->categorize) {
        rw_buf_add_str(&value, ",{");
        put_category(&value, p, "structuredMetadata", METADATA);
        put_category(&value, p, "parsed", ~(LABELS | METADATA));
        rw_buf_add_u8(&value, '}');
    }
    rw_buf_add_u8(&value, ']');
    return (struct entry){rw_logql_keep(&l->v, &stream), rw_logql_keep(&l->v, &value),
                          l->forward ? ns : -ns, index};
}

static size_t make_entries(struct rw_loki *l, const struct rw_search_row *rows, size_t n,
                           struct entry *ret_entries)
{
    struct rw_logql_pipeline *p = rw_logql_pipeline_new(l->logql.root->selection, &l->v.stop);
    struct rw_search_record r;
    size_t made = 0;
    if (!p)
        rw_err_set(&l->v.err, RW_E_NOMEM, "out of memory");
    /* Those who export by a bare selector rely on whole lines. */
    else if (!p->selection->stages && p->selection->line == RW_LOGQL_LINE_UNSPECIFIED)
        p->wrappers &= ~(unsigned)RW_WRAPPERS_OF_CONTAINERS;
    rw_search_record_init(&r);
    for (size_t i = 0; i < n && !l->v.err.code; i++) {
        rw_search_record_set(&r, rows[i].topic, rows[i].partition, &rows[i].raw);
        if (rw_logql_pipeline_apply(p, &r, &l->v.err) == 1)
            ret_entries[made++] = make_entry(l, p, rw_search_record_time_ns(&r), i);
    }
    rw_search_record_deinit(&r);
    rw_logql_pipeline_free(p);
    return made;
}

void rw_loki_put_streams(struct rw_loki *l, const struct rw_search_row *rows, size_t n)
{
    struct entry *entries = rw_logql_array(&l->v, n, sizeof(*entries));
    if (!entries)
        return;
    n = make_entries(l, rows, n, entries);
    qsort(entries, n, sizeof(*entries), compare_entries);
    rw_buf_add_u8(&l->out, '[');
    for (size_t i = 0; i < n; i++) {
        const struct entry *e = &entries[i];
        if (i > 0 && rw_str_eq(e->stream, e[-1].stream))
            rw_buf_add_u8(&l->out, ',');
        else
            rw_buf_printf(&l->out, "%s{\"stream\":%.*s,\"values\":[", i ? "]}," : "", e->stream.n,
                          e->stream.p);
        rw_buf_add(&l->out, e->value.p, (size_t)e->value.n);
    }
    rw_buf_add_str(&l->out, n ? "]}]" : "]");
}

/* ---- tail. A slow reader pauses the search, so no entry is ever dropped. ---- */

static void end_tail(void *arg, const struct rw_err *err)
{
    struct rw_loki *l = arg;
    rw_http_stream_end(l->call, err && err->code ? err->text : NULL);
}

static void cancel_tail(struct rw_http_call *call)
{
    struct rw_loki *l = call->state;
    rw_search_cancel(l->search);
    l->canceled = true;
    l->v.stop = true;
    if (l->v.arena != &l->frame)
        end_tail(l, &l->v.err);
}

static void resume_tail(struct rw_http_call *call)
{
    rw_search_resume(((struct rw_loki *)call->state)->search);
}

/* On a worker. */
static void render_frame(void *arg)
{
    struct rw_loki *l = arg;
    rw_buf_add_str(&l->out, "{\"streams\":");
    if (l->rows)
        rw_loki_put_streams(l, l->rows, l->n_rows);
    rw_buf_add_str(&l->out, ",\"dropped_entries\":null}");
    if (!l->rows || l->out.failed)
        rw_err_set(&l->v.err, RW_E_NOMEM, "out of memory");
}

static void send_frame(void *arg)
{
    struct rw_loki *l = arg;
    l->v.arena = NULL;
    rw_arena_deinit(&l->frame);
    rw_search_explain_refusal(l->search, &l->v.err);
    if (!l->v.err.code)
        rw_http_stream_write(l->call, l->out.p, l->out.n);
    rw_buf_deinit(&l->out);
    if (l->v.err.code || l->canceled)
        cancel_tail(l->call);
}

/* Grafana shows nothing of a tail but its lines, so the warning is one, in a stream of its own. It
 * is repeated when the number has doubled, or a topic of such records would drown the others. */
static void warn_of_undecoded(struct rw_loki *l)
{
    const uint64_t n = rw_search_progress(l->search)->records_undecoded;
    const struct rw_search_progress told = {.records_undecoded = n};
    char warning[RW_WARNING_SIZE], frame[RW_WARNING_SIZE + 200];
    if (n < l->undecoded_told) /* it has begun again, with other leaders */
        l->undecoded_told = 0;
    if (n < 2 * l->undecoded_told || !rw_result_warning(&told, warning))
        return;
    l->undecoded_told = n;
    snprintf(frame, sizeof(frame),
             "{\"streams\":[{\"stream\":{\"__error__\":\"SchemaDecodeErr\",\"level\":\"warn\"},"
             "\"values\":[[\"%" PRId64 "000000\",\"rollway: %s\"]]}],\"dropped_entries\":null}",
             rw_shard_wall_ms(l->call->shard), warning);
    rw_http_stream_write(l->call, frame, strlen(frame));
}

static bool begin_frame(void *arg, const struct rw_search_row *rows, size_t n)
{
    struct rw_loki *l = arg;
    warn_of_undecoded(l);
    if (n == 0)
        return true;
    rw_arena_init(&l->frame, l->call->arena.limit);
    l->v.arena = &l->frame;
    l->rows = rw_rows_copy(&l->frame, rows, n);
    l->n_rows = n;
    rw_search_offload(l->search, render_frame, send_frame);
    return !rw_http_stream_is_full(l->call);
}

/* Errors come as the reason of a close frame: a browser does not show a failed handshake's. */
void rw_loki_tail(struct rw_http_call *call)
{
    struct rw_loki *l = rw_loki_begin(call);
    if (!l || !rw_http_websocket_begin(call))
        return;
    const struct rw_search_args args = {
        .who = &call->principal, .follow = true, .arg = l, .rows = begin_frame, .done = end_tail};
    l->limit = 100;
    l->end_ns = FOREVER_NS;
    rw_param_count(call, "limit", RW_LOKI_LINES_MAX, &l->limit, &l->v.err);
    if (rw_loki_parse_lines(l, rw_http_param(call, "query")))
        rw_loki_add_lines(l);
    l->forward = true;
    l->categorize = false;
    call->cancel = cancel_tail;
    call->drained = resume_tail;
    if (l->v.err.code || rw_search_start(call->shard, l->queries[0], &args, &l->search, &l->v.err))
        end_tail(l, &l->v.err);
}
