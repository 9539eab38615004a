/* FindCoordinator, then the request there; both again while the coordinator is not ready. */
#include "client/remote_group.h"

#include <stdio.h>
#include "admin/outcomes.h"

#define FIND_CAP 3  /* 4 asks for several groups */
#define TRIES    90 /* over a minute: outlasts an abandoned transaction that holds offsets */

static int check_error(const struct rw_remote_group *g, int16_t error, struct rw_client_err *err)
{
    char what[300];
    if (error == 0)
        return RW_OK;
    if (error == RW_KERR_UNSUPPORTED_VERSION)
        return rw_client_fail(err, RW_E_UNSUPPORTED, "the broker has no consumer groups");
    snprintf(what, sizeof(what), "group %s", g->name);
    return rw_client_fail_kafka(err, error, NULL, 0, what);
}

static int find_coordinator(struct rw_remote_group *g, bool refresh, struct rw_arena *arena,
                            struct rw_client_err *err)
{
    struct rw_find_coordinator_request request;
    void *response;
    rw_find_coordinator_request_init(&request);
    request.key = rw_str(g->name);
    int rc = rw_cluster_call(g->cluster, RW_ANY_NODE, RW_API_FIND_COORDINATOR, FIND_CAP, &request,
                             false, arena, &response, err);
    if (rc != RW_OK)
        return rc == RW_E_UNSUPPORTED ? check_error(g, RW_KERR_UNSUPPORTED_VERSION, err) : rc;
    const struct rw_find_coordinator_response *m = response;
    rc = check_error(g, m->error_code, err);
    if (rc == RW_OK && (refresh || !rw_cluster_node(g->cluster, m->node_id)))
        rc = rw_cluster_refresh(g->cluster, NULL, 0, false, err);
    if (rc == RW_OK)
        g->coordinator = m->node_id;
    return rc;
}

static bool is_temporary(const struct rw_remote_group *g, const struct rw_client_err *err)
{
    if (err->kafka == 0)
        return g->patient ? rw_code_is_connection(err->code)
                          : rw_cluster_may_fail_over(g->cluster, err->code);
    return rw_kerr_retriable(err->kafka) && err->kafka != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

int rw_remote_group_ask(struct rw_remote_group *g, struct rw_admin_request request,
                        int16_t (*first_error)(const void *response), void **ret_response,
                        struct rw_client_err *err)
{
    if (!request.body)
        return rw_client_no_memory(err);
    if (!*g->name || strlen(g->name) > INT16_MAX)
        return rw_client_fail(err, RW_E_INVAL, "a group name must have 1 to %d bytes", INT16_MAX);
    for (int attempt = 0;; attempt++) {
        int rc = RW_OK;
        if (!rw_cluster_node(g->cluster, g->coordinator))
            rc = find_coordinator(g, attempt > 0, request.arena, err);
        if (rc == RW_OK)
            rc = rw_cluster_call(g->cluster, g->coordinator, request.api_key, request.version,
                                 request.body, false, request.arena, ret_response, err);
        if (rc == RW_OK)
            rc = check_error(g,
                             first_error ? first_error(*ret_response)
                                         : rw_outcomes_refusal(&request, *ret_response).error,
                             err);
        if (rc == RW_OK || rc == RW_E_CANCELED || !is_temporary(g, err) ||
            attempt == (g->is_brief ? 2 : TRIES))
            return rc;
        g->coordinator = RW_ANY_NODE;
        int waited = rw_cluster_backoff(g->cluster, attempt);
        if (waited != RW_OK)
            return waited;
    }
}

int rw_remote_group_call(struct rw_remote_group *g, const struct rw_remote_group_api *api,
                         const void *request, struct rw_arena *arena, void **ret_response,
                         struct rw_client_err *err)
{
    return rw_remote_group_ask(g, rw_admin_request(arena, api->key, api->cap, request, 0),
                               api->first_error, ret_response, err);
}
