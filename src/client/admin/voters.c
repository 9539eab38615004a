/* See voters.h. */
#include "client/admin/voters.h"

#include "base/order.h"
#include "client/admin/retry.h"

static int refused(struct rw_admin *a, struct rw_outcome o)
{
    if (o.why.n > 0)
        return rw_client_fail(a->err, RW_E_BROKER, "%.*s (%s)", o.why.n, o.why.p,
                              rw_kerr_name(o.error));
    return rw_client_fail(a->err, RW_E_BROKER, "the quorum returned %s", rw_kerr_name(o.error));
}

int rw_admin_describe_quorum(struct rw_admin *a, struct rw_arena *arena,
                             struct rw_described_quorum *ret_quorum)
{
    void *response = NULL;
    int rc = rw_admin_ask(a, RW_CONTROLLER, rw_build_describe_quorum(arena, false), &response);
    if (rc || !(rc = rw_described_quorum_read(response, arena, ret_quorum)))
        return rc;
    return rc == RW_E_NOMEM ? rw_client_no_memory(a->err)
                            : refused(a, rw_described_quorum_refusal(response));
}

int rw_admin_describe_quorum_within(struct rw_admin *a, int64_t us, struct rw_arena *arena,
                                    struct rw_described_quorum *ret_quorum)
{
    const int64_t deadline_us = a->cluster->deadline_us;
    a->cluster->deadline_us = rw_min(deadline_us, rw_cluster_now(a->cluster) + us);
    const int rc = rw_admin_describe_quorum(a, arena, ret_quorum);
    a->cluster->deadline_us = deadline_us;
    return rc;
}

/* Of several with this id, the one that has fetched last. */
static const struct rw_quorum_member *find_member(const struct rw_described_quorum *q, int32_t node,
                                                  bool is_voter)
{
    const struct rw_quorum_member *found = NULL;
    for (const struct rw_quorum_member *m = q->members; m < q->members + q->n; m++)
        if (m->id == node && m->is_voter == is_voter && (!found || m->silent_ms < found->silent_ms))
            found = m;
    return found;
}

static int send_change(struct rw_admin *a, struct rw_admin_request request)
{
    void *response = NULL;
    const int rc = rw_admin_ask(a, RW_CONTROLLER, request, &response);
    if (rc)
        return rc;
    const struct rw_outcome o = rw_outcomes_refusal(&request, response);
    return o.error ? refused(a, o) : RW_OK;
}

static int try_to_add(struct rw_admin *a, struct rw_arena *arena,
                      const struct rw_described_quorum *q, int32_t node)
{
    const struct rw_quorum_member *voter = find_member(q, node, true),
                                  *observer = find_member(q, node, false);
    const bool can_vote = observer && !rw_uuid_is_zero(observer->directory);
    /* A node with a new disk is both, and the leader says what to do. */
    const bool has_new_disk =
        voter && can_vote && (voter->silent_ms < 0 || observer->silent_ms < voter->silent_ms);
    if (voter && !has_new_disk)
        return RW_OK;
    if (!can_vote)
        return rw_client_fail(a->err, RW_E_NOT_FOUND,
                              "node %d does not follow the quorum as a controller: start it with "
                              "controller in its process.roles, a controller's listener, and "
                              "controller.quorum.bootstrap.servers",
                              node);
    return send_change(a, rw_build_add_voter(arena, observer));
}

static int try_to_remove(struct rw_admin *a, struct rw_arena *arena,
                         const struct rw_described_quorum *q, int32_t node)
{
    const struct rw_quorum_member *voter = find_member(q, node, true);
    return voter ? send_change(a, rw_build_remove_voter(arena, voter)) : RW_OK;
}

int rw_admin_set_voter(struct rw_admin *a, struct rw_arena *arena, int32_t node, bool is_voter)
{
    /* The leader may change in the middle. Each try first looks at what has come of the one before.
     */
    for (struct rw_retry retry = rw_retry(a->cluster, RW_FOR_SLOW_TRIES);;) {
        struct rw_described_quorum q = {0};
        int rc = rw_admin_describe_quorum(a, arena, &q);
        rc = rc ? rc : (is_voter ? try_to_add : try_to_remove)(a, arena, &q, node);
        if (rc != RW_E_BROKER || !rw_retry_again(&retry))
            return rw_retry_result(&retry, rc);
    }
}
