/* See moves.h. */
#include "client/admin/moves.h"

#include "base/order.h"
#include "client/admin/retry.h"

enum { FOLLOWERS_FETCH = 17 };

int rw_admin_await_brokers(struct rw_admin *a, int64_t n)
{
    struct rw_retry retry = rw_retry(a->cluster, RW_UNTIL_THE_DEADLINE);
    int rc = RW_OK;
    while (!rc && a->cluster->n_nodes < n)
        rc = rw_retry_again(&retry) ? rw_cluster_refresh(a->cluster, NULL, 0, false, a->err)
                                    : rw_client_fail(a->err, retry.code, "waiting for brokers: %s",
                                                     rw_code_text(retry.code));
    return rc;
}

bool rw_admin_can_be_followed(const struct rw_client_conn *conn)
{
    return rw_conn_version(conn, RW_API_FETCH, INT16_MAX) >= FOLLOWERS_FETCH;
}

bool rw_admin_can_keep_factor(struct rw_admin *a)
{
    struct rw_client_conn *conn = NULL;
    return rw_cluster_conn(a->cluster, RW_CONTROLLER, &conn, a->err) == RW_OK &&
           rw_conn_version(conn, RW_API_ALTER_PARTITION_REASSIGNMENTS, INT16_MAX) >= 1;
}

int rw_admin_list_moves(struct rw_admin *a, struct rw_arena *arena,
                        const struct rw_list_partition_reassignments_response **ret_moves)
{
    void *response = NULL;
    const int rc = rw_admin_demand(a, RW_CONTROLLER, rw_build_list_moves(arena, RW_ADMIN_ANSWER_MS),
                                   "list the reassignments", &response);
    if (!rc)
        *ret_moves = response;
    return rc;
}

static bool needs_no_election_now(int16_t error)
{
    return rw_error_is_overtaken(error) || error == RW_KERR_PREFERRED_LEADER_NOT_AVAILABLE;
}

int rw_admin_elect_first_replicas(struct rw_admin *a, const struct rw_admin_partition *list,
                                  int32_t n, struct rw_arena *arena)
{
    int rc = RW_OK;
    for (int32_t i = 0; !rc && i < n; i += RW_ADMIN_AT_ONCE) {
        struct rw_admin_request request = rw_build_elect(
            arena, list + i, (int32_t)rw_min(n - i, RW_ADMIN_AT_ONCE), false, RW_ADMIN_ANSWER_MS);
        request.is_harmless = needs_no_election_now;
        rc = rw_admin_demand(a, RW_CONTROLLER, request, "the election", NULL);
    }
    return rc;
}
