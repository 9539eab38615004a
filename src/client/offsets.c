/* ListOffsets: from times, and from the ends, to offsets; one request per leader, and again for
 * what is missing. */
#include "client/consumer.h"

#include <stdio.h>
#include "base/mem.h"
#include "wire/error.h"

#define MEMORY      (16u << 20)
#define TRIES       30 /* with the backoff, longer than an election takes */
#define BRIEF_TRIES 3
#define PENDING     INT64_MIN

struct query {
    struct rw_topic *topic;
    const int32_t *partitions;
    int n;
    int64_t timestamp;
    bool read_committed;
    int64_t *offsets;
    int32_t *places; /* by partition: where it is in the two arrays; -1: it is not */
    int32_t n_places;
    bool is_brief;
    int16_t last_error;
};

static int read_offsets_answer(struct query *q, const struct rw_list_offsets_response *m,
                               struct rw_client_err *err)
{
    char what[300];
    for (int32_t t = 0; t < m->n_topics; t++) {
        for (int32_t k = 0; k < m->topics[t].n_partitions; k++) {
            const struct rw_list_offsets_response_partition *p = &m->topics[t].partitions[k];
            const int32_t index = p->partition_index;
            if (index < 0 || index >= q->n_places || q->places[index] < 0)
                continue;
            q->last_error = p->error_code ? p->error_code : q->last_error;
            if (p->error_code == 0)
                q->offsets[q->places[index]] = p->offset;
            if (p->error_code == 0 || q->is_brief || rw_kerr_retriable(p->error_code))
                continue;
            snprintf(what, sizeof(what), "offsets of %s, partition %d", q->topic->name, index);
            return rw_client_fail_kafka(err, p->error_code, NULL, 0, what);
        }
    }
    return RW_OK;
}

/* The partitions that `node` leads. */
static int ask_leader(struct rw_cluster *c, struct query *q, int32_t node, struct rw_arena *arena,
                      struct rw_client_err *err)
{
    struct rw_list_offsets_request request;
    struct rw_list_offsets_request_topic topic;
    void *response;
    rw_arena_reset(arena);
    rw_list_offsets_request_init(&request);
    rw_list_offsets_request_topic_init(&topic);
    topic.name = rw_str(q->topic->name);
    topic.partitions = rw_arena_array(arena, (size_t)q->n + 1, sizeof(*topic.partitions));
    if (!topic.partitions)
        return rw_client_fail(err, RW_E_NOMEM, "out of memory");
    for (int i = 0; i < q->n; i++) {
        const int32_t index = q->partitions[i];
        if (q->offsets[i] != PENDING || q->places[index] != i || index >= q->topic->n_partitions ||
            q->topic->partitions[index].leader != node)
            continue;
        struct rw_list_offsets_request_partition *p = &topic.partitions[topic.n_partitions++];
        rw_list_offsets_request_partition_init(p);
        p->partition_index = q->partitions[i];
        p->current_leader_epoch = q->topic->partitions[index].leader_epoch;
        p->timestamp = q->timestamp;
    }
    if (topic.n_partitions == 0)
        return RW_OK;
    request.replica_id = -1;
    request.isolation_level = q->read_committed;
    request.topics = &topic;
    request.n_topics = 1;
    int rc = rw_cluster_call(c, node, RW_API_LIST_OFFSETS, INT16_MAX, &request, false, arena,
                             &response, err);
    return rc == RW_OK                       ? read_offsets_answer(q, response, err)
           : rw_cluster_may_fail_over(c, rc) ? RW_OK
                                             : rc;
}

/* -1: none is. */
static int first_pending(const struct query *q)
{
    for (int i = 0; i < q->n; i++)
        if (q->offsets[q->places[q->partitions[i]]] == PENDING)
            return i;
    return -1;
}

static int ask_until_answered(struct rw_cluster *c, struct query *q, struct rw_arena *arena,
                              struct rw_client_err *err)
{
    const char *name = q->topic->name;
    int rc = RW_OK;
    for (int attempt = 0; rc == RW_OK; attempt++) {
        for (int i = 0; rc == RW_OK && i < c->n_nodes; i++)
            rc = ask_leader(c, q, c->nodes[i].id, arena, err);
        const int pending = first_pending(q);
        if (rc != RW_OK || pending < 0 || (q->is_brief && attempt + 1 == BRIEF_TRIES))
            return rc;
        rc = attempt + 1 < TRIES ? rw_cluster_backoff(c, attempt) : RW_E_TIMEOUT;
        if (rc != RW_OK) {
            rw_client_fail(err, rc,
                           "topic %s: no leader answers for its offsets (partition %d: %s)", name,
                           q->partitions[pending],
                           q->last_error ? rw_kerr_name(q->last_error) : "none can be reached");
            rw_client_hint(err, "rollway cluster health tells more");
            return rc;
        }
        rc = rw_cluster_refresh(c, &name, 1, false, err);
    }
    return rc;
}

static int list_offsets(struct rw_cluster *c, struct query *q, struct rw_client_err *err)
{
    struct rw_arena arena;
    q->n_places = q->topic->n_partitions;
    for (int i = 0; i < q->n; i++)
        if (q->partitions[i] < 0 || q->partitions[i] >= q->n_places)
            return rw_client_fail(err, RW_E_NOT_FOUND, "topic %s has no partition %d (it has %d)",
                                  q->topic->name, q->partitions[i], q->n_places);
    if (!(q->places = rw_alloc_array((size_t)q->n_places + 1, sizeof(*q->places))))
        return rw_client_no_memory(err);
    memset(q->places, -1, (size_t)q->n_places * sizeof(*q->places));
    for (int i = 0; i < q->n; i++) {
        q->places[q->partitions[i]] = i;
        q->offsets[i] = PENDING;
    }
    rw_arena_init(&arena, MEMORY);
    const int rc = ask_until_answered(c, q, &arena, err);
    for (int i = 0; i < q->n; i++) {
        const int64_t offset = q->offsets[q->places[q->partitions[i]]];
        q->offsets[i] = offset == PENDING ? -1 : offset;
    }
    rw_arena_deinit(&arena);
    rw_free(q->places);
    return rc;
}

int rw_list_offsets(struct rw_cluster *c, struct rw_topic *topic, const int32_t *partitions, int n,
                    int64_t timestamp, bool read_committed, int64_t *ret_offsets,
                    struct rw_client_err *err)
{
    struct query q = {topic, partitions, n, timestamp, read_committed, .offsets = ret_offsets};
    return list_offsets(c, &q, err);
}

int rw_list_offsets_briefly(struct rw_cluster *c, struct rw_topic *topic, const int32_t *partitions,
                            int n, int64_t timestamp, bool read_committed, int64_t *ret_offsets,
                            struct rw_client_err *err)
{
    struct query q = {topic,       partitions,      n, timestamp, read_committed,
                      ret_offsets, .is_brief = true};
    return list_offsets(c, &q, err);
}
