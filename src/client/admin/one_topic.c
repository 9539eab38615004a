/* See one_topic.h. */
#include "client/admin/one_topic.h"

#include "client/consumer.h"

int rw_admin_await_topic(struct rw_admin *a, const char *name, int32_t partitions,
                         enum rw_patience patience, struct rw_topic **ret_topic)
{
    for (struct rw_retry retry = rw_retry(a->cluster, patience);;) {
        int rc = rw_cluster_refresh(a->cluster, &name, 1, false, a->err);
        rc = rc ? rc : rw_cluster_get_topic(a->cluster, name, false, ret_topic, a->err);
        if (!rc && (*ret_topic)->n_partitions < partitions)
            rc = rw_client_fail(a->err, RW_E_NOT_FOUND, "%s lacks partitions", name);
        if (rc != RW_E_NOT_FOUND || !rw_retry_again(&retry))
            return rw_retry_result(&retry, rc);
    }
}

int rw_admin_await_leaders(struct rw_admin *a, const char *name, struct rw_arena *arena)
{
    for (int attempt = 0;; attempt++) {
        struct rw_topic *t = NULL;
        int rc = rw_cluster_refresh(a->cluster, &name, 1, false, a->err);
        rc = rc ? rc : rw_cluster_get_topic(a->cluster, name, false, &t, a->err);
        if (rc == RW_OK) {
            int64_t *ends = rw_arena_array(arena, (size_t)t->n_partitions, sizeof(*ends));
            rc = rw_list_offsets(a->cluster, t, NULL, t->n_partitions, RW_OFFSET_LATEST, false,
                                 ends, a->err);
        }
        if (rc == RW_OK || rw_cluster_backoff(a->cluster, attempt))
            return rc;
    }
}

bool rw_admin_topic_is_hidden(struct rw_admin *a, struct rw_str name, struct rw_arena *arena)
{
    void *response = NULL;
    if (rw_admin_ask(a, RW_ANY_NODE, rw_build_describe_topics(arena, &name, 1, false), &response))
        return true;
    const struct rw_metadata_response *m = response;
    return m->n_topics != 1 || m->topics->error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED;
}

int rw_admin_trim(struct rw_admin *a, const struct rw_topic *t, int32_t index, int64_t start,
                  const char *what, struct rw_arena *arena)
{
    const struct rw_admin_partition p = {rw_str(t->name), index, .offset = start};
    return rw_admin_demand(a, t->partitions[index].leader, rw_build_delete_records(arena, &p, 1),
                           what, NULL);
}

/* ---- giving up damage ---- */

static int find_leader(struct rw_admin *a, const char *topic, int32_t index, int32_t *ret_leader)
{
    struct rw_topic *t = NULL;
    int rc = rw_cluster_refresh(a->cluster, &topic, 1, false, a->err);
    if (rc || (rc = rw_cluster_get_topic(a->cluster, topic, false, &t, a->err)))
        return rc;
    if (index >= t->n_partitions)
        return rw_client_fail(a->err, RW_E_NOT_FOUND, "%s has no partition %d", topic, index);
    *ret_leader = t->partitions[index].leader;
    return RW_OK;
}

/* *ret_left stays as it is while the leader opens the mended log, and turns clients away. */
static int ask_to_give_up(struct rw_admin *a, const char *topic, int32_t leader,
                          struct rw_admin_request request, int64_t *ret_left)
{
    void *response = NULL;
    const int rc = rw_admin_ask(a, leader, request, &response);
    const struct rw_delete_records_response *m = response;
    if (rc)
        return rc;
    if (m->n_topics != 1 || m->topics->n_partitions != 1)
        return rw_client_fail(a->err, RW_E_CORRUPT,
                              "the response of broker %d does not match the request", leader);
    const struct rw_delete_records_response_partition *row = m->topics->partitions;
    if (row->message.n > 0)
        return rw_client_fail(a->err, RW_E_BROKER, "%s-%d: %.*s", topic, row->partition_index,
                              row->message.n, row->message.p);
    if (row->error_code == RW_KERR_NOT_LEADER_OR_FOLLOWER)
        return RW_OK;
    if (row->error_code)
        return rw_client_fail_kafka(a->err, row->error_code, NULL, 0, topic);
    if (row->damaged_offsets < 0) {
        rw_client_fail(a->err, RW_E_BROKER, "the leader is an older release, or is not Rollway");
        rw_client_hint(a->err, "stop it, and use `rollway log repair`");
        return RW_E_BROKER;
    }
    *ret_left = row->damaged_offsets;
    return RW_OK;
}

int rw_admin_give_up(struct rw_admin *a, const char *topic, int32_t index, int64_t start,
                     int64_t end, struct rw_arena *arena, int64_t *ret_given_up)
{
    const struct rw_admin_request request = rw_build_give_up(
        arena, (struct rw_admin_partition){rw_str(topic), index, .offset = start}, end);
    struct rw_retry retry = rw_retry(a->cluster, RW_UNTIL_THE_DEADLINE);
    int64_t at_first = -1, left = -1;
    do {
        int32_t leader = -1;
        int rc = find_leader(a, topic, index, &leader);
        if (!rc && leader < 0 && retry.pauses == 0)
            return rw_client_fail(a->err, RW_E_OFFLINE, "%s-%d has no leader", topic, index);
        if (rc || (leader >= 0 && (rc = ask_to_give_up(a, topic, leader, request, &left))))
            return rc;
        at_first = at_first < 0 ? left : at_first;
    } while (left != 0 && rw_retry_again(&retry));
    if (retry.code) {
        rw_client_fail(a->err, retry.code, "the leader has not finished: %s",
                       rw_code_text(retry.code));
        rw_client_hint(a->err, "run the command again");
        return retry.code;
    }
    *ret_given_up = at_first;
    return RW_OK;
}
