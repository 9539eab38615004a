/* The HTTP port's part: whatever lies below Confluent's paths is a call. */
#include "base/version.h"
#include "broker/authorization/access.h"
#include "broker/partition/store.h"
#include "broker/registry/calls.h"
#include "registry/members.h"

#define CONTENT_TYPE "application/vnd.schemaregistry.v1+json"

struct request {
    struct rw_schemas_ask ask;
    struct rw_http_call *call;
};

static void call_answered(struct rw_schemas_ask *a)
{
    struct rw_http_call *call = RW_CONTAINER(a, struct request, ask)->call;
    struct rw_buf answer = a->answer; /* the ask ends with the call */
    if (answer.failed)
        rw_http_fail(call, 503, "out of memory");
    else if (a->status == 403 && !call->principal.name && rw_access_is_checked(call->shard))
        rw_http_fail(call, 401, "log in: send a user and password, or a bearer token");
    else
        rw_http_answer(call, a->status, CONTENT_TYPE, answer.p, answer.n);
    rw_buf_deinit(&answer);
}

static void cancel_call(struct rw_http_call *call)
{
    rw_schemas_cancel(&((struct request *)call->state)->ask);
}

static const char *method_name(unsigned method)
{
    return method == RW_HTTP_GET    ? "GET"
           : method == RW_HTTP_POST ? "POST"
           : method == RW_HTTP_PUT  ? "PUT"
                                    : "DELETE";
}

static void begin_call(struct rw_http_call *call)
{
    const struct rw_http_request *req = call->req;
    const bool is_of_web_page = req->origin[0] || req->fetch_site[0];
    struct request *r = rw_arena_zalloc(&call->arena, sizeof(*r));
    const struct rw_str target = rw_str(
        req->query[0] ? rw_arena_printf(&call->arena, "%s?%s", req->path, req->query) : req->path);
    if (!r || !target.p || target.n > INT16_MAX) {
        rw_http_fail(call, r && target.p ? 414 : 503, "there is no room for this request");
        return;
    }
    r->call = call;
    r->ask = (struct rw_schemas_ask){
        .method = rw_str(method_name(req->method)),
        .target = target,
        .body = {(const char *)call->body.p, (int32_t)call->body.n},
        .who = call->principal,
        .client = RW_STR_LIT("http"),
        /* The console's limits hold here too; serializers are no web pages. */
        .why_no_changes = is_of_web_page
                              ? rw_http_limits_of(call, req, call->principal.name).why_no_changes
                              : NULL,
        .done = call_answered};
    call->state = r;
    call->cancel = cancel_call;
    rw_schemas_ask(call->shard, &r->ask);
}

/* ---- for probes; neither needs the writer ---- */

static void tell_cluster_id(struct rw_http_call *call)
{
    struct rw_buf body = {0};
    rw_buf_add_str(&body, "{\"scope\":{\"path\":[],\"clusters\":{\"kafka-cluster\":");
    rw_member_quote(rw_str(call->shard->broker->store->identity.cluster_id), &body);
    rw_buf_add_str(&body, ",\"schema-registry-cluster\":\"schema-registry\"}},\"id\":\"\"}");
    if (body.failed)
        rw_http_fail(call, 503, "out of memory");
    else
        rw_http_answer(call, 200, CONTENT_TYPE, body.p, body.n);
    rw_buf_deinit(&body);
}

static void tell_version(struct rw_http_call *call)
{
    static const char body[] = "{\"version\":\"" ROLLWAY_VERSION "\",\"commitId\":\"unknown\"}";
    rw_http_answer(call, 200, CONTENT_TYPE, body, sizeof(body) - 1);
}

#define ALL (RW_HTTP_GET | RW_HTTP_POST | RW_HTTP_PUT | RW_HTTP_DELETE)
#define ROUTE(path)                                                                                \
    {                                                                                              \
        path, ALL, RW_HTTP_SCHEMAS, begin_call                                                     \
    }
#define ROUTES_BELOW(path) ROUTE(path), ROUTE(path "/"), ROUTE(path "/**")

const struct rw_http_route rw_schemas_routes[] = {
    ROUTES_BELOW("/schemas"),
    ROUTES_BELOW("/subjects"),
    ROUTES_BELOW("/config"),
    ROUTES_BELOW("/mode"),
    ROUTES_BELOW("/contexts"),
    ROUTE("/compatibility/**"),
    ROUTE("/associations/**"),
    {"/v1/metadata/id", RW_HTTP_GET, RW_HTTP_SCHEMAS, tell_cluster_id},
    {"/v1/metadata/version", RW_HTTP_GET, RW_HTTP_SCHEMAS, tell_version},
    {0}};
