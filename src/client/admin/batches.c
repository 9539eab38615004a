/* See batches.h. */
#include "client/admin/batches.h"

#include <inttypes.h>
#include <stdatomic.h>
#include "client/admin/retry.h"
#include "client/consumer.h"

/* A follower answers a Fetch whose replica id is that of Kafka's debugging tools. */
enum { CONSUMER = -1, DEBUGGING_REPLICA = -2 };
enum { FETCH_BY_NAME = 12, EARLIEST_LOCAL = -4 };

/* Under a quota, Kafka answers without any partition, and Rollway without its high watermark. */
static bool is_held_back(const struct rw_fetch_response *m)
{
    if (m->throttle_time_ms <= 0 || m->error_code)
        return false;
    return m->n_responses == 0 ||
           (m->responses->n_partitions == 1 && !m->responses->partitions->error_code &&
            m->responses->partitions->high_watermark < 0);
}

/* The threads of a command share its quota, and do not get their turns in order. So none gives up
 * while the fetches of another get through. */
static int call_within_quota(struct rw_cluster *c, int32_t node,
                             const struct rw_fetch_request *request, struct rw_arena *arena,
                             void **ret_response, struct rw_client_err *err)
{
    static atomic_uint n_through;
    unsigned seen = n_through;
    for (struct rw_retry retry = rw_retry(c, RW_FOR_AN_OUTAGE);;) {
        rw_arena_reset(arena);
        const int rc = rw_cluster_call(c, node, RW_API_FETCH, FETCH_BY_NAME, request, false, arena,
                                       ret_response, err);
        if (rc || !is_held_back(*ret_response)) {
            n_through += !rc;
            return rc;
        }
        if (seen != n_through) {
            seen = n_through;
            retry.pauses = 0;
        }
        if (!rw_retry_again(&retry))
            return rw_client_fail(err, rw_retry_result(&retry, RW_E_BROKER),
                                  "a quota lets no fetch through; raise its consumer_byte_rate");
    }
}

static int fetch_as(struct rw_cluster *c, int32_t replica_id, int32_t node,
                    const struct rw_batch_query *q, struct rw_fetch_response_partition *ret_row,
                    struct rw_client_err *err)
{
    struct rw_fetch_request_partition asked;
    struct rw_fetch_request_topic topic = {rw_str(q->topic->name), .partitions = &asked,
                                           .n_partitions = 1};
    struct rw_fetch_request request;
    void *response = NULL;
    rw_fetch_request_partition_init(&asked);
    rw_fetch_request_init(&request);
    asked.partition = q->partition;
    asked.fetch_offset = q->offset;
    asked.partition_max_bytes = q->bytes;
    request.replica_id = replica_id;
    request.isolation_level = (int8_t)q->reads_committed;
    request.topics = &topic;
    request.n_topics = 1;
    request.rack_id = RW_STR_LIT("");
    if (!rw_cluster_node(c, node))
        return rw_client_fail(err, RW_E_REFUSED, "%s",
                              node < 0 ? "it has no leader" : "the broker is down");
    const int rc = call_within_quota(c, node, &request, q->arena, &response, err);
    const struct rw_fetch_response *m = response;
    if (rc)
        return rc;
    if (m->error_code || m->n_responses != 1 || m->responses->n_partitions != 1)
        return rw_client_fail_kafka(
            err, (int16_t)(m->error_code ? m->error_code : RW_KERR_UNKNOWN_SERVER_ERROR), NULL, 0,
            "Fetch");
    *ret_row = *m->responses->partitions;
    return RW_OK;
}

int rw_admin_fetch_from_replica(struct rw_cluster *c, int32_t node, const struct rw_batch_query *q,
                                struct rw_fetch_response_partition *ret_row,
                                struct rw_client_err *err)
{
    return fetch_as(c, DEBUGGING_REPLICA, node, q, ret_row, err);
}

static int follow_leader(struct rw_cluster *c, const struct rw_batch_query *q, int64_t end,
                         struct rw_fetch_response_partition *ret_row, struct rw_client_err *err)
{
    const char *name = q->topic->name;
    const struct rw_uuid id = q->topic->id;
    for (struct rw_retry retry = rw_retry(c, RW_FOR_AN_ELECTION);;) {
        int rc = fetch_as(c, CONSUMER, q->topic->partitions[q->partition].leader, q, ret_row, err);
        const bool may_move = rc                    ? rw_code_is_connection(rc)
                              : ret_row->error_code ? rw_kerr_retriable(ret_row->error_code)
                                                    : ret_row->high_watermark < end;
        /* What a broker can repair without another replica, it repairs at once. */
        const bool stays_damaged = !rc && ret_row->error_code == RW_KERR_CORRUPT_MESSAGE &&
                                   q->topic->partitions[q->partition].n_replicas == 1 &&
                                   retry.pauses >= RW_FOR_A_MOMENT;
        if (!may_move || stays_damaged || !rw_retry_again(&retry))
            return rw_retry_result(&retry, rc);
        if ((rc = rw_cluster_refresh(c, &name, 1, false, err)) != RW_OK)
            return rc;
        if (q->topic->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION || !rw_uuid_eq(id, q->topic->id))
            return rw_client_fail(err, RW_E_NOT_FOUND, "its topic was deleted meanwhile");
    }
}

int rw_admin_fetch_from_leader(struct rw_cluster *c, const struct rw_batch_query *q, int64_t end,
                               struct rw_fetch_response_partition *ret_row,
                               struct rw_client_err *err)
{
    struct rw_retry retry = rw_retry(c, RW_FOR_AN_OUTAGE);
    do {
        int64_t local_start = -1;
        int rc = follow_leader(c, q, end, ret_row, err);
        if (rc || ret_row->error_code || (ret_row->records.p && ret_row->records.n > 0))
            return rc;
        rc = rw_list_offsets(c, q->topic, &q->partition, 1, EARLIEST_LOCAL, false, &local_start,
                             err);
        if (rc && err->kafka != RW_KERR_UNSUPPORTED_VERSION)
            return rc;
        if (q->offset >= local_start)
            return RW_OK;
    } while (rw_retry_again(&retry));
    return rw_client_fail(err, retry.code,
                          "cannot read offset %" PRId64
                          ": it is cold, and the leader does not get it from its bucket",
                          q->offset);
}
