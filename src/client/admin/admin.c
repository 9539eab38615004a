/* See admin.h. */
#include "client/admin/admin.h"

#include <stdio.h>
#include "client/admin/retry.h"

#define QUORUM_HINT "`rollway cluster quorum show` shows whether most voters are up"

enum { CONTROLLER_SILENCE_US = 4000000 };

static void tell_wait(const struct rw_admin *a, const char *text)
{
    if (a->tell)
        a->tell(a->tell_arg, text);
}

static int send_request(struct rw_admin *a, int32_t node, const struct rw_admin_request *r,
                        bool once, void **ret_response)
{
    return r->body ? rw_cluster_call(a->cluster, node, r->api_key, r->version, r->body, once,
                                     r->arena, ret_response, a->err)
                   : rw_client_no_memory(a->err);
}

/* ---- to a broker ---- */

/* The others list a broker a moment before it opens its port. One that has just died looks the
 * same, so a command spends only one connect timeout on all of them. */
static bool may_be_starting(struct rw_admin *a, int32_t node)
{
    const int64_t now_us = rw_cluster_now(a->cluster);
    if (node < 0 || a->cluster->n_nodes < 2)
        return false;
    if (!a->listens_by_us)
        a->listens_by_us = now_us + a->cluster->options.connect_timeout_us;
    return now_us < a->listens_by_us;
}

static int ask_broker(struct rw_admin *a, int32_t node, const struct rw_admin_request *request,
                      void **ret_response)
{
    for (struct rw_retry retry = rw_retry(a->cluster, RW_UNTIL_THE_DEADLINE);;) {
        char text[64];
        const int rc = send_request(a, node, request, false, ret_response);
        if (rc != RW_E_REFUSED || !may_be_starting(a, node))
            return rc;
        (void)snprintf(text, sizeof(text), "waiting for broker %d to accept connections", node);
        if (retry.pauses == 0)
            tell_wait(a, text);
        if (!rw_retry_again(&retry))
            return rw_retry_result(&retry, rc);
    }
}

/* ---- to the controller ---- */

static bool is_not_about_controller(int16_t error)
{
    return error != RW_KERR_NOT_CONTROLLER;
}

/* NOT_CONTROLLER counts in any row, since the broker may have refused others by itself. */
static bool will_pass(struct rw_admin_request request, const void *response)
{
    request.is_harmless = is_not_about_controller;
    request.n_outcomes = 0;
    const int16_t error = rw_outcomes_refusal(&request, response).error;
    return error == RW_KERR_NOT_CONTROLLER || (error && error == request.passing_error);
}

/* The last answer comes back if the controller is not found in a moment. */
static int follow_controller(struct rw_admin *a, const struct rw_admin_request *request,
                             void **ret_response)
{
    for (struct rw_retry retry = rw_retry(a->cluster, RW_FOR_A_MOMENT);;) {
        int rc = send_request(a, RW_CONTROLLER, request, false, ret_response);
        if (rc || !will_pass(*request, *ret_response) || retry.pauses == RW_FOR_A_MOMENT)
            return rc;
        if (!rw_retry_again(&retry))
            return rw_client_fail(a->err, retry.code, "the controller has moved: %s",
                                  rw_code_text(retry.code));
        if ((rc = rw_cluster_refresh(a->cluster, NULL, 0, false, a->err)))
            return rc;
    }
}

/* A broker holds a request for as long as there is no controller, and says nothing meanwhile. */
struct controller_wait {
    struct rw_admin *admin;
    struct rw_dialer before;
    int64_t tell_at_us;
};

static bool wait_for_controller(void *arg)
{
    struct controller_wait *w = arg;
    if (rw_cluster_now(w->admin->cluster) >= w->tell_at_us) {
        w->tell_at_us = INT64_MAX;
        tell_wait(w->admin, "still waiting for the controller; " QUORUM_HINT);
    }
    return w->before.canceled && w->before.canceled(w->before.canceled_arg);
}

static int ask_controller(struct rw_admin *a, const struct rw_admin_request *request,
                          void **ret_response)
{
    struct rw_dialer *dialer = a->cluster->dialer;
    struct controller_wait wait = {a, *dialer, rw_cluster_now(a->cluster) + CONTROLLER_SILENCE_US};
    dialer->canceled = wait_for_controller;
    dialer->canceled_arg = &wait;
    const int rc = follow_controller(a, request, ret_response);
    dialer->canceled = wait.before.canceled;
    dialer->canceled_arg = wait.before.canceled_arg;
    if (rc == RW_E_TIMEOUT && !a->err->hint[0])
        rw_client_hint(a->err, QUORUM_HINT);
    return rc;
}

/* ---- for callers ---- */

int rw_admin_ask(struct rw_admin *a, int32_t node, struct rw_admin_request request,
                 void **ret_response)
{
    const int rc = rw_cluster_connect(a->cluster, a->err);
    if (rc)
        return rc;
    return node == RW_CONTROLLER ? ask_controller(a, &request, ret_response)
                                 : ask_broker(a, node, &request, ret_response);
}

int rw_admin_check(struct rw_admin *a, struct rw_outcome o, const char *what)
{
    return o.error ? rw_client_fail_kafka(a->err, o.error, o.why.p, o.why.n, what) : RW_OK;
}

int rw_admin_demand(struct rw_admin *a, int32_t node, struct rw_admin_request request,
                    const char *what, void **ret_response)
{
    void *response = NULL;
    int rc = rw_admin_ask(a, node, request, &response);
    rc = rc ? rc : rw_admin_check(a, rw_outcomes_refusal(&request, response), what);
    if (!rc && ret_response)
        *ret_response = response;
    return rc;
}

int rw_admin_ask_each(struct rw_admin *a, int32_t node, struct rw_admin_request request,
                      const char *what, struct rw_outcomes *ret_outcomes)
{
    void *response = NULL;
    const int rc = rw_admin_ask(a, node, request, &response);
    if (rc)
        return rc;
    return rw_outcomes_read(&request, response, ret_outcomes)
               ? rw_client_no_memory(a->err)
               : rw_admin_check(a, ret_outcomes->whole, what);
}

int rw_admin_ask_once(struct rw_admin *a, int32_t node, struct rw_admin_request request,
                      void **ret_response)
{
    return send_request(a, node, &request, true, ret_response);
}

int rw_admin_ask_over(struct rw_client_conn *conn, struct rw_admin_request request,
                      int64_t timeout_us, void **ret_response, struct rw_client_err *err)
{
    return request.body ? rw_conn_call(conn, request.api_key, request.version, request.body,
                                       request.arena, timeout_us, ret_response, err)
                        : rw_client_no_memory(err);
}
