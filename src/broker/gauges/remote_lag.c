/*
 * The lag of groups in partitions of which this broker has no replica in sync: their leaders are
 * asked for start and end. That gives records, and a time only when there are none.
 */
#include <stdlib.h>
#include "base/mem.h"
#include "broker/gauges/gauges.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics_private.h"
#include "broker/route/route.h"
#include "wire/messages.h"

enum { ANSWER_US = 2000000, LIST_OFFSETS_VERSION = 7, EARLIEST = -2, LATEST = -1 };

struct wanted {
    struct rw_position_row *commit;
    int32_t leader;
    int64_t start, end; /* -1: not told */
};

struct inquiry {
    struct rw_shard *shard;
    struct rw_msg *then;
    struct rw_arena arena;
    struct wanted *wanted; /* by leader, topic and partition */
    size_t n, asking;
};

struct question {
    struct rw_route_ask ask;
    struct inquiry *inquiry;
    struct wanted *first;
    size_t n;
    int64_t timestamp;
};

static int by_place(const void *left, const void *right)
{
    const struct wanted *a = left, *b = right;
    const int order = a->leader != b->leader ? (a->leader > b->leader) - (a->leader < b->leader)
                                             : strcmp(a->commit->topic, b->commit->topic);
    return order ? order : a->commit->partition - b->commit->partition;
}

static void finish_inquiry(struct inquiry *q)
{
    for (const struct wanted *w = q->wanted; w < q->wanted + q->n; w++) {
        struct rw_position_row *c = w->commit;
        const int64_t from = c->offset > w->start ? c->offset : w->start;
        if (w->start < 0 || w->end < 0)
            continue;
        c->lag = w->end > from ? w->end - from : 0;
        c->lag_seconds = c->lag == 0 && !c->is_of_queue ? 0 : -1;
    }
    rw_shard_send(q->shard, q->then);
    rw_arena_deinit(&q->arena);
    rw_free(q);
}

/* Our brokers answer in the order of the request. */
static void offsets_told(struct rw_route_ask *a)
{
    const struct question *x = RW_CONTAINER(a, struct question, ask);
    const struct rw_list_offsets_response *m = a->response;
    struct wanted *w = x->first, *end = w + x->n;
    for (int32_t i = 0; !a->code && i < m->n_topics; i++)
        for (int32_t k = 0; k < m->topics[i].n_partitions; k++) {
            const struct rw_list_offsets_response_partition *p = &m->topics[i].partitions[k];
            for (; w < end && w->commit->partition == p->partition_index &&
                   rw_str_is(m->topics[i].name, w->commit->topic);
                 w++)
                *(x->timestamp == LATEST ? &w->end : &w->start) = p->error_code ? -1 : p->offset;
        }
    if (--x->inquiry->asking == 0)
        finish_inquiry(x->inquiry);
}

/* Without memory, their lag stays unknown. */
static void ask_leader(struct inquiry *q, struct wanted *first, size_t n, int64_t timestamp)
{
    struct rw_list_offsets_request request = {.replica_id = -1};
    struct rw_list_offsets_request_partition *rows = rw_arena_array(&q->arena, n, sizeof(*rows));
    struct question *x = rw_arena_alloc(&q->arena, sizeof(*x));
    request.topics = rw_arena_array(&q->arena, n, sizeof(*request.topics));
    if (!rows || !x || !request.topics)
        return;
    for (const struct wanted *w = first; w < first + n; w++) {
        if (w > first && by_place(w, w - 1) == 0)
            continue;
        if (w == first || strcmp(w->commit->topic, w[-1].commit->topic) != 0)
            request.topics[request.n_topics++] = (struct rw_list_offsets_request_topic){
                rw_str(w->commit->topic), .partitions = rows};
        request.topics[request.n_topics - 1].n_partitions++;
        *rows++ = (struct rw_list_offsets_request_partition){w->commit->partition, -1,
                                                             .timestamp = timestamp};
    }
    *x = (struct question){{.broker = first->leader,
                            .lane = RW_LANE_ALONE,
                            .api_key = RW_API_LIST_OFFSETS,
                            .version = LIST_OFFSETS_VERSION,
                            .request = &request,
                            .arena = &q->arena,
                            .timeout_us = ANSWER_US,
                            .done = offsets_told},
                           q,
                           first,
                           n,
                           timestamp};
    q->asking++;
    rw_route_ask(q->shard, &x->ask);
}

static void list_wanted(struct inquiry *q, const struct rw_position_rows *commits)
{
    const int32_t self = rw_config_broker(q->shard->config)->node_id;
    for (struct rw_position_row *c = commits->rows; c < commits->rows + commits->n; c++) {
        const struct rw_meta_topic *t = rw_meta_topic_by_id(&q->shard->view->meta, c->topic_id);
        const int32_t leader =
            t && c->partition < t->n_partitions ? t->partitions[c->partition].leader : self;
        if (c->lag < 0 && leader != self && leader != RW_META_NO_LEADER)
            q->wanted[q->n++] = (struct wanted){c, leader, -1, -1};
    }
    qsort(q->wanted, q->n, sizeof(*q->wanted), by_place);
}

void rw_gauges_ask_leaders(struct rw_shard *s, struct rw_metrics *sum, struct rw_msg *then)
{
    struct inquiry *q = s->view && sum->groups.commits.n > 0 ? rw_alloc(sizeof(*q)) : NULL;
    if (!q) {
        rw_shard_send(s, then);
        return;
    }
    *q = (struct inquiry){.shard = s, .then = then};
    rw_arena_init(&q->arena, 0);
    q->wanted = rw_arena_array(&q->arena, sum->groups.commits.n, sizeof(*q->wanted));
    if (q->wanted)
        list_wanted(q, &sum->groups.commits);
    for (size_t i = 0, n; q->wanted && i < q->n; i += n) {
        for (n = 1; i + n < q->n && q->wanted[i + n].leader == q->wanted[i].leader;)
            n++;
        ask_leader(q, &q->wanted[i], n, EARLIEST);
        ask_leader(q, &q->wanted[i], n, LATEST);
    }
    if (q->asking == 0)
        finish_inquiry(q);
}
