/* Search: the engine of broker/search calls back with rows, which a worker turns into messages. */
#include <math.h>
#include "broker/query/output.h"
#include "broker/search/rows.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/records.h"
#include "broker/search/search.h"
#include "search.pb-c.h"
#include "search/advice.h"

enum { MATCHES = 1, BUCKETS = 2, POSITION = 3, WARNING = 5 };
enum { MATCH_TOPIC = 1, MATCH_RECORD, MATCH_LEVEL, MATCH_FIELDS, MATCH_CONTEXT };
enum { BUCKET_BY = 1, BUCKET_TIME_MS, BUCKET_COUNT, BUCKET_STATS, BUCKET_EXACT };
enum { TOPICS_MAX = 256 };

struct searching {
    struct rw_search *search; /* NULL: it has ended */
    bool follows;
    /* With a worker while the call has one away. */
    struct rw_result_output out; /* its buffer has fields of responses, without any framing */
    struct rw_arena copies;
    const struct rw_search_row *rows;
    const struct rw_search_group *groups;
    size_t n_rows, n_groups;
    struct rw_buf position;
};

/* ---- on a worker ---- */

static void put_entry(struct rw_buf *out, unsigned field, struct rw_str name, struct rw_str value)
{
    const size_t entry = rw_pb_open(out, field);
    rw_pb_put_text(out, 1, name);
    rw_pb_put_text(out, 2, value);
    rw_pb_close(out, entry);
}

static void put_field(void *out, struct rw_str name, struct rw_str value)
{
    if (value.n >= 0)
        put_entry(out, MATCH_FIELDS, name, value);
}

static void put_match(struct rw_result_output *o, const struct rw_search_row *row)
{
    const size_t match = rw_pb_open(&o->buf, MATCHES);
    rw_result_look_at(o, row);
    rw_pb_put_text(&o->buf, MATCH_TOPIC, row->topic);
    rw_rpc_record_write(&o->buf, MATCH_RECORD, row->partition, &row->raw);
    const enum rw_search_level level = rw_search_record_level(&o->record);
    if (level)
        rw_pb_put_text(&o->buf, MATCH_LEVEL, rw_str(rw_search_level_name(level)));
    rw_result_each_field(o, put_field, &o->buf);
    if (row->context)
        rw_pb_put_int(&o->buf, MATCH_CONTEXT, 1);
    rw_pb_close(&o->buf, match);
    o->buf.failed |= o->record.failed;
}

static void put_bucket(struct rw_result_output *o, const struct rw_search_group *group)
{
    const struct rw_query *q = o->query;
    const size_t bucket = rw_pb_open(&o->buf, BUCKETS);
    for (size_t i = 0; i < rw_result_count_keys(q); i++)
        put_entry(&o->buf, BUCKET_BY, rw_result_key_name(q, i), group->values[i]);
    if (q->step_ms)
        rw_pb_put_int(&o->buf, BUCKET_TIME_MS, group->time_ms);
    rw_pb_put_int(&o->buf, BUCKET_COUNT, (int64_t)group->count);
    for (size_t i = 0; i < q->n_stats; i++) {
        if (isnan(group->stats[i]))
            continue;
        const size_t entry = rw_pb_open(&o->buf, BUCKET_STATS);
        rw_pb_put_text(&o->buf, 1, q->stats[i].name);
        rw_pb_put_double(&o->buf, 2, group->stats[i]);
        rw_pb_close(&o->buf, entry);
        if (group->digits[i].n)
            put_entry(&o->buf, BUCKET_EXACT, q->stats[i].name, group->digits[i]);
    }
    rw_pb_close(&o->buf, bucket);
}

static void render_results(void *arg)
{
    struct searching *s = ((struct rw_rpc_call *)arg)->state;
    for (size_t i = 0; i < s->n_rows; i++)
        put_match(&s->out, &s->rows[i]);
    for (size_t i = 0; i < s->n_groups; i++)
        put_bucket(&s->out, &s->groups[i]);
    if (s->follows && s->out.warning[0])
        rw_pb_put_text(&s->out.buf, WARNING, rw_str(s->out.warning));
    if (s->follows)
        rw_pb_put_bytes(&s->out.buf, POSITION, rw_slice(s->position.p, s->position.n));
}

/* ---- on the shard ---- */

/* Cuts the fields into messages that no client finds too large. */
static void send_results(void *arg)
{
    struct rw_rpc_call *call = arg;
    struct searching *s = call->state;
    struct rw_slice rest = rw_slice(s->out.buf.p, s->out.buf.n);
    struct rw_pb_field f;
    if (s->out.buf.failed || s->position.failed) {
        struct rw_err err = {RW_E_NOMEM, "out of memory"};
        rw_search_explain_refusal(s->search, &err);
        rw_rpc_fail_err(call, &err);
    }
    while (rest.n && !call->has_ended) {
        const uint8_t *from = rest.p;
        while (rest.p - from < RW_RPC_MESSAGE_BYTES && rw_pb_next(&rest, &f))
            ;
        const size_t begun = rw_rpc_begin(call);
        rw_buf_add(&call->out, from, (size_t)(rest.p - from));
        rw_rpc_send(call, begun);
    }
    rw_buf_deinit(&s->out.buf);
    rw_buf_clear(&s->position);
    rw_arena_reset(&s->copies);
    s->n_rows = s->n_groups = 0;
    call->away--;
    rw_rpc_wake(call);
}

static bool take_rows(void *arg, const struct rw_search_row *rows, size_t n)
{
    struct rw_rpc_call *call = arg;
    struct searching *s = call->state;
    s->rows = rw_rows_copy(&s->copies, rows, n);
    s->n_rows = s->rows ? n : 0;
    s->out.buf.failed |= !s->rows;
    rw_result_warning(rw_search_progress(s->search), s->out.warning);
    if (s->follows)
        rw_search_position(s->search, &s->position);
    call->away++;
    rw_search_offload(s->search, render_results, send_results);
    return !rw_rpc_is_full(call);
}

static void take_groups(void *arg, const struct rw_search_group *groups, size_t n)
{
    struct rw_rpc_call *call = arg;
    struct searching *s = call->state;
    s->groups = groups;
    s->n_groups = n;
    call->away++;
    rw_search_offload(s->search, render_results, send_results);
}

static bool is_full(void *call)
{
    return rw_rpc_is_full(call);
}

static void search_ended(void *arg, const struct rw_err *err)
{
    struct rw_rpc_call *call = arg;
    struct searching *s = call->state;
    const struct rw_search_progress *p = rw_search_progress(s->search);
    Pb__SearchResponse out = PB__SEARCH_RESPONSE__INIT;
    Pb__SearchSummary summary = PB__SEARCH_SUMMARY__INIT;
    summary.matches = (int64_t)p->matches;
    summary.records_scanned = (int64_t)p->records_scanned;
    summary.bytes_scanned = (int64_t)p->bytes_scanned;
    summary.bytes_skipped = (int64_t)p->bytes_skipped;
    summary.elapsed_us = (int64_t)p->elapsed_us;
    const char *advice = err ? NULL : rw_query_advice_beside(s->out.query, p->matches > 0);
    if (advice)
        summary.advice = rw_rpc_text(call, rw_str(advice));
    out.summary = &summary;
    if (rw_result_warning(p, s->out.warning))
        out.warning = s->out.warning;
    s->search = NULL;
    if (err)
        rw_rpc_fail_err(call, err);
    rw_rpc_reply(call, &out);
}

static void resume_search(struct rw_rpc_call *call)
{
    if (!rw_rpc_is_full(call) && !call->away)
        rw_search_resume(((struct searching *)call->state)->search);
}

static void cancel_search(struct rw_rpc_call *call)
{
    struct searching *s = call->state;
    if (s->search)
        rw_search_cancel(s->search);
}

static void release_searching(struct rw_rpc_call *call)
{
    struct searching *s = call->state;
    rw_result_output_deinit(&s->out);
    rw_arena_deinit(&s->copies);
    rw_buf_deinit(&s->position);
}

/* ---- the query ---- */

static void add_topics(struct rw_rpc_call *call, struct rw_query *q)
{
    const Pb__SearchRequest *in = call->in;
    struct rw_filter *any = rw_query_add(q, q->filter, (struct rw_filter){.kind = RW_FILTER_OR});
    q->scope.topics = any;
    for (size_t i = 0; i < in->n_topics; i++) {
        const struct rw_filter topic = {.kind = RW_FILTER_TEXT,
                                        .field = RW_STR_LIT("topic"),
                                        .text = rw_str(in->topics[i]),
                                        .left = RW_EDGE_VALUE,
                                        .right = RW_EDGE_VALUE};
        if (!rw_rpc_must(call, RW_API_FETCH, RW_ON_TOPIC, in->topics[i]) ||
            (!in->follow && !rw_rpc_topic(call, in->topics[i])))
            return;
        if (!any || !rw_query_add(q, any, topic))
            rw_rpc_no_memory(call);
    }
}

/* The fields narrow what the query says. */
static void narrow_query(struct rw_rpc_call *call, struct rw_query *q)
{
    const Pb__SearchRequest *in = call->in;
    if (in->n_topics > TOPICS_MAX || in->limit < 0 || (in->end_ms && in->end_ms < in->start_ms))
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "more than %d topics, a negative limit, or an end before the start",
                    TOPICS_MAX);
    else if (in->n_topics)
        add_topics(call, q);
    rw_query_limit_times(q, in->start_ms ? in->start_ms : INT64_MIN,
                         in->end_ms ? in->end_ms : INT64_MAX);
    if (in->has_limit_case && (q->limit < 0 || in->limit < q->limit))
        q->limit = in->limit;
    if (in->oldest_first && q->kind == RW_QUERY_ROWS && q->sort.n <= 0)
        q->ascending = true;
    if (!rw_query_of_tenants(q, call->caller.tenant))
        rw_rpc_no_memory(call);
}

static void begin_search(struct rw_rpc_call *call)
{
    const Pb__SearchRequest *in = call->in;
    struct searching *s = rw_rpc_array(call, 1, sizeof(*s));
    struct rw_query *q = NULL;
    struct rw_err err;
    if (!*in->query)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "query is missing; * finds everything");
    else if (rw_query_parse(rw_str(in->query), rw_shard_wall_ms(call->shard), &q, &err))
        rw_rpc_fail_err(call, &err);
    else
        narrow_query(call, q);
    if (call->has_ended) {
        rw_query_free(q);
        return;
    }
    *s = (struct searching){.follows = in->follow,
                            .out = {.query = q, .all_fields = in->with_fields}};
    rw_search_record_init(&s->out.record);
    call->state = s;
    call->ending = cancel_search;
    call->release = release_searching;
    const struct rw_search_args args = {.who = &call->caller.who,
                                        .follow = in->follow,
                                        .position =
                                            *in->position ? rw_str(in->position) : RW_STR_NULL,
                                        .arg = call,
                                        .rows = take_rows,
                                        .groups = take_groups,
                                        .is_full = is_full,
                                        .done = search_ended};
    if (rw_search_start(call->shard, q, &args, &s->search, &err))
        rw_rpc_fail_err(call, &err);
    rw_rpc_repeat(call, resume_search);
}

void rw_rpc_search(struct rw_rpc_call *call)
{
    if (call->shard == call->shard->broker->front)
        begin_search(call);
    else
        rw_rpc_relay(call);
}
