/* ListOffsets: from times, and from the ends, to offsets; one request per leader, and again for
 * what is missing. */
#include "client/offsets.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/mem.h"
#include "client/consumer.h"
#include "wire/error.h"

#define MEMORY      (256u << 20)
#define TRIES       30 /* without a deadline; with the backoff, longer than an election takes */
#define BRIEF_TRIES 3
#define PENDING     INT64_MIN

enum { EARLIEST_LOCAL = -4, EARLIEST_LOCAL_VERSION = 8 };

struct query {
    struct rw_offset_lookup *wanted; /* sorted, each partition once */
    int n;
    int64_t timestamp;
    bool read_committed, is_brief;
    int16_t last_error;
};

static int by_place(const void *left, const void *right)
{
    const struct rw_offset_lookup *a = left, *b = right;
    const int order = a->topic == b->topic ? 0 : strcmp(a->topic->name, b->topic->name);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static struct rw_offset_lookup *find_wanted(const struct query *q, struct rw_topic *topic,
                                            int32_t partition)
{
    const struct rw_offset_lookup like = {topic, partition, 0};
    return bsearch(&like, q->wanted, (size_t)q->n, sizeof(like), by_place);
}

static int read_topic(struct query *q, const struct rw_list_offsets_response_topic *t,
                      struct rw_client_err *err)
{
    char name[256], what[300];
    struct rw_topic named = {.name = name};
    snprintf(name, sizeof(name), "%.*s", t->name.n, t->name.p);
    for (int32_t k = 0; k < t->n_partitions; k++) {
        const struct rw_list_offsets_response_partition *p = &t->partitions[k];
        struct rw_offset_lookup *w = find_wanted(q, &named, p->partition_index);
        if (!w)
            continue;
        q->last_error = p->error_code ? p->error_code : q->last_error;
        if (p->error_code == 0)
            w->offset = p->offset;
        if (p->error_code == 0 || q->is_brief || rw_kerr_retriable(p->error_code))
            continue;
        snprintf(what, sizeof(what), "offsets of %s, partition %d", name, w->partition);
        return rw_client_fail_kafka(err, p->error_code, NULL, 0, what);
    }
    return RW_OK;
}

/* A broker without cold storage would take the question for the local start for a time. */
static int64_t timestamp_for(const struct rw_client_conn *conn, int64_t timestamp)
{
    const bool is_unknown =
        timestamp == EARLIEST_LOCAL &&
        rw_conn_version(conn, RW_API_LIST_OFFSETS, INT16_MAX) < EARLIEST_LOCAL_VERSION;
    return is_unknown ? RW_OFFSET_EARLIEST : timestamp;
}

/* The partitions that `node` leads. */
static int ask_leader(struct rw_cluster *c, struct query *q, int32_t node, struct rw_arena *arena,
                      struct rw_client_err *err)
{
    struct rw_list_offsets_request request;
    const struct rw_topic *last = NULL;
    struct rw_client_conn *conn = NULL;
    void *response;
    rw_arena_reset(arena);
    rw_list_offsets_request_init(&request);
    request.topics = rw_arena_array(arena, (size_t)q->n, sizeof(*request.topics));
    struct rw_list_offsets_request_partition *p = rw_arena_array(arena, (size_t)q->n, sizeof(*p));
    if (!request.topics || !p)
        return rw_client_no_memory(err);
    for (const struct rw_offset_lookup *w = q->wanted; w < q->wanted + q->n; w++) {
        if (w->offset != PENDING || w->partition >= w->topic->n_partitions ||
            w->topic->partitions[w->partition].leader != node)
            continue;
        const int rc = conn ? RW_OK : rw_cluster_conn(c, node, &conn, err);
        if (rc != RW_OK)
            return rw_cluster_may_fail_over(c, rc) ? RW_OK : rc;
        if (w->topic != last)
            request.topics[request.n_topics++] =
                (struct rw_list_offsets_request_topic){rw_str(w->topic->name), .partitions = p};
        last = w->topic;
        request.topics[request.n_topics - 1].n_partitions++;
        rw_list_offsets_request_partition_init(p);
        p->partition_index = w->partition;
        p->current_leader_epoch = w->topic->partitions[w->partition].leader_epoch;
        p++->timestamp = timestamp_for(conn, q->timestamp);
    }
    if (request.n_topics == 0)
        return RW_OK;
    request.replica_id = -1;
    request.isolation_level = q->read_committed;
    int rc = rw_cluster_call(c, node, RW_API_LIST_OFFSETS, INT16_MAX, &request, false, arena,
                             &response, err);
    if (rc != RW_OK)
        return rw_cluster_may_fail_over(c, rc) ? RW_OK : rc;
    const struct rw_list_offsets_response *m = response;
    for (int32_t i = 0; rc == RW_OK && i < m->n_topics; i++)
        rc = read_topic(q, &m->topics[i], err);
    return rc;
}

/* NULL: none is. */
static const struct rw_offset_lookup *first_pending(const struct query *q)
{
    for (int i = 0; i < q->n; i++)
        if (q->wanted[i].offset == PENDING)
            return &q->wanted[i];
    return NULL;
}

static int refresh_pending(struct rw_cluster *c, const struct query *q, struct rw_arena *arena,
                           struct rw_client_err *err)
{
    const char **names = rw_arena_array(arena, (size_t)q->n, sizeof(*names));
    int n = 0;
    if (!names)
        return rw_client_no_memory(err);
    for (const struct rw_offset_lookup *w = q->wanted; w < q->wanted + q->n; w++)
        if (w->offset == PENDING && (n == 0 || names[n - 1] != w->topic->name))
            names[n++] = w->topic->name;
    return rw_cluster_refresh(c, names, n, false, err);
}

static int ask_until_answered(struct rw_cluster *c, struct query *q, struct rw_arena *arena,
                              struct rw_client_err *err)
{
    int rc = RW_OK;
    for (int attempt = 0; rc == RW_OK; attempt++) {
        for (int i = 0; rc == RW_OK && i < c->n_nodes; i++)
            rc = ask_leader(c, q, c->nodes[i].id, arena, err);
        const struct rw_offset_lookup *pending = first_pending(q);
        if (rc != RW_OK || !pending || (q->is_brief && attempt + 1 == BRIEF_TRIES))
            return rc;
        /* A few tries, because a broker may not know of a new topic yet. */
        if (attempt >= BRIEF_TRIES && pending->topic->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION)
            return rw_client_fail(err, RW_E_NOT_FOUND, "topic %s was deleted meanwhile",
                                  pending->topic->name);
        const bool goes_on = c->deadline_us != INT64_MAX || attempt + 1 < TRIES;
        rc = goes_on ? rw_cluster_backoff(c, attempt) : RW_E_TIMEOUT;
        if (rc != RW_OK) {
            rw_client_fail(err, rc, "topic %s: no leader returns its offsets (partition %d: %s)",
                           pending->topic->name, pending->partition,
                           q->last_error ? rw_kerr_name(q->last_error) : "none can be reached");
            rw_client_hint(err, "rollway cluster health shows details");
            return rc;
        }
        rc = refresh_pending(c, q, arena, err);
    }
    return rc;
}

int rw_look_up_offsets(struct rw_cluster *c, struct rw_offset_lookup *lookups, int n,
                       int64_t timestamp, bool read_committed, bool briefly,
                       struct rw_client_err *err)
{
    struct query q = {NULL, 0, timestamp, read_committed, .is_brief = briefly};
    struct rw_arena arena;
    for (struct rw_offset_lookup *l = lookups; l < lookups + n; l++) {
        l->offset = PENDING;
        if (l->partition < 0 || l->partition >= l->topic->n_partitions)
            return rw_client_fail(err, RW_E_NOT_FOUND, "topic %s has no partition %d (it has %d)",
                                  l->topic->name, l->partition, l->topic->n_partitions);
    }
    if (n == 0)
        return RW_OK;
    if (!(q.wanted = rw_alloc_array((size_t)n, sizeof(*lookups))))
        return rw_client_no_memory(err);
    memcpy(q.wanted, lookups, (size_t)n * sizeof(*lookups));
    qsort(q.wanted, (size_t)n, sizeof(*lookups), by_place);
    for (int i = 0; i < n; i++)
        if (q.n == 0 || by_place(&q.wanted[q.n - 1], &q.wanted[i]) != 0)
            q.wanted[q.n++] = q.wanted[i];
    rw_arena_init(&arena, MEMORY);
    const int rc = ask_until_answered(c, &q, &arena, err);
    for (struct rw_offset_lookup *l = lookups; l < lookups + n; l++) {
        const int64_t offset = find_wanted(&q, l->topic, l->partition)->offset;
        l->offset = offset == PENDING ? -1 : offset;
    }
    rw_arena_deinit(&arena);
    rw_free(q.wanted);
    return rc;
}

int rw_list_offsets(struct rw_cluster *c, struct rw_topic *topic, const int32_t *partitions, int n,
                    int64_t timestamp, bool read_committed, int64_t *ret_offsets,
                    struct rw_client_err *err)
{
    struct rw_offset_lookup *lookups = rw_alloc_array((size_t)n + 1, sizeof(*lookups));
    if (!lookups)
        return rw_client_no_memory(err);
    for (int i = 0; i < n; i++)
        lookups[i] = (struct rw_offset_lookup){topic, partitions ? partitions[i] : i, -1};
    const int rc = rw_look_up_offsets(c, lookups, n, timestamp, read_committed, false, err);
    for (int i = 0; rc == RW_OK && i < n; i++)
        ret_offsets[i] = lookups[i].offset;
    rw_free(lookups);
    return rc;
}
