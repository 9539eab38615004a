/* From a request to its handler: find the route, check who asks, check the method. */
#include "base/assert.h"
#include "broker/authentication/open_ports.h"
#include "broker/authorization/attribution.h"
#include "broker/authorization/needs.h"
#include "broker/authorization/quota.h"
#include "broker/http/http_private.h"
#include "broker/http/login.h"
#include "broker/http/sign_in.h"
#include "broker/service.h"

#define TOO_MANY "too many requests at a time; try again"

/* JSON may spell a byte of a schema as six. */
enum { FILE_BYTES_MAX = 1 << 20, SCHEMA_BODY_BYTES_MAX = 8 << 20 };

const struct rw_http_route *rw_http_find_route(const struct rw_http_route *table,
                                               struct rw_http_conn *c)
{
    for (; table->path; table++)
        if (rw_http_path_fits(c->parse.req.path, table->path, &c->wildcard))
            return table;
    return NULL;
}

static const struct rw_http_route *find_route(struct rw_http_conn *c)
{
    const struct rw_http_route *const *tables = c->http->args.broker->service->routes;
    const struct rw_http_route *route = rw_http_find_route(rw_http_monitoring_routes, c);
    if (!route)
        route = rw_http_find_route(rw_http_sign_in_routes, c);
    while (!route && tables && *tables)
        route = rw_http_find_route(*tables++, c);
    return route;
}

/* Calls may last for ever, so they leave half of the room for writes to the shippers. */
static bool has_room(const struct rw_http *h, enum rw_http_guard guard, int more)
{
    const int room = h->count_max - RW_HTTP_SEARCHES_MAX - RW_HTTP_PROBES_ROOM;
    if (guard == RW_HTTP_SEARCH)
        return h->calls[guard] + more <= RW_HTTP_SEARCHES_MAX;
    return h->calls[RW_HTTP_INGEST] + h->calls[RW_HTTP_RPC] + h->calls[RW_HTTP_SCHEMAS] + more <=
               room &&
           (guard == RW_HTTP_INGEST || h->calls[guard] + more <= room / 2);
}

/* It counts first, so that two shards cannot both take the last place. False: end the call. */
static bool take_room(struct rw_http_conn *c, enum rw_http_guard guard)
{
    c->counted = guard;
    c->http->calls[guard]++;
    c->front->calls++;
    return has_room(c->http, guard, 0);
}

bool rw_http_hand_over(struct rw_http_conn *c)
{
    struct rw_http *h = c->http;
    if (!h->serving || !take_room(c, RW_HTTP_RPC))
        return false;
    h->args.broker->service->http2(&c->call);
    return true;
}

/*
 * Loopback is no credential, because a proxy on this machine may hide its clients. Only `rollway
 * dev` trusts it, and not with HTTP/1.0, which is the only sign of nginx with default settings.
 *
 *   the caller                                     changes   records
 *   a user, the token, or rollway.http.anonymous   yes       yes
 *   local, at `rollway dev`                        yes       if search would admit it
 *   any other                                      no        if search would admit it
 */
struct rw_http_limits rw_http_limits_of(struct rw_http_call *call, const struct rw_http_request *r,
                                        bool is_user)
{
    const struct rw_http_args *args = &rw_http_conn_of(call)->http->args;
    const struct rw_http_policy *policy = &args->policy;
    struct rw_http_limits limits = {0};
    if (!is_user && !rw_http_has_token(&policy->rpc, r) &&
        !rw_routes_are_opened(args->broker->config, RW_ROUTES_RPC)) {
        const struct rw_http_refusal search =
            rw_http_check_access(policy, RW_HTTP_SEARCH, r, &call->peer);
        limits.why_no_records = search.why;
        limits.records_need_token = search.status == 401;
        if (!policy->is_for_developer || strcmp(policy->rpc.mode, "local") != 0 || r->old)
            limits.why_no_changes = "changes need a login: authenticate as a user, or set "
                                    "rollway.http.rpc.token and send it";
    }
    if (policy->rpc_is_read_only)
        limits.why_no_changes =
            "this broker changes nothing for these calls: rollway.http.rpc.read.only is set";
    return limits;
}

bool rw_http_is_local_call(const struct rw_http_call *call)
{
    return rw_http_is_local(call->req, &call->peer);
}

static bool is_guarded(const struct rw_http_conn *c)
{
    const struct rw_http_policy *policy = &c->http->args.policy;
    if (c->route && c->route->guard == RW_HTTP_METRICS)
        return rw_http_identifies(c->http) && !policy->are_metrics_open;
    return c->route && c->route->guard != RW_HTTP_PUBLIC;
}

/* Metrics are served while the broker starts and stops, and however busy it is. */
static struct rw_http_refusal check_guard(const struct rw_http_conn *c)
{
    const struct rw_http *h = c->http;
    if (!c->login)
        return (struct rw_http_refusal){503, "out of memory"};
    if (c->login->status || c->route->guard == RW_HTTP_METRICS)
        return (struct rw_http_refusal){c->login->status, c->login->why};
    if (!h->serving)
        return (struct rw_http_refusal){503, RW_HTTP_NOT_SERVING};
    if (!has_room(h, c->route->guard, 1))
        return (struct rw_http_refusal){429, TOO_MANY};
    return (struct rw_http_refusal){0};
}

/* The paths of these routes may be long, and the registry tells the limit itself. */
static bool has_subjects(const struct rw_http_route *route)
{
    return route && route->guard == RW_HTTP_SCHEMAS;
}

enum rw_http_body rw_http_admit(struct rw_http_parser *p)
{
    struct rw_http_conn *c = RW_CONTAINER(p, struct rw_http_conn, parse);
    c->route = find_route(c);
    if (strlen(p->req.path) >= RW_HTTP_PATH_BYTES && !has_subjects(c->route)) {
        p->req.refuse = 414;
        c->route = NULL;
    }
    if (!c->route)
        return RW_HTTP_BODY_SKIP;
    if (!is_guarded(c))
        return p->req.is_grpc ? RW_HTTP_BODY_KEEP : RW_HTTP_BODY_DISCARD;
    rw_http_restore_token(&c->call, c->route->guard, &p->req);
    c->login = rw_http_login_new(&c->call, c->route->guard, &p->req, rw_http_login_changed, c);
    if (check_guard(c).status)
        return RW_HTTP_BODY_SKIP;
    if (c->route->guard == RW_HTTP_METRICS)
        return RW_HTTP_BODY_DISCARD;
    if (c->route->guard == RW_HTTP_SCHEMAS)
        p->body_max = SCHEMA_BODY_BYTES_MAX;
    else if (c->route->guard != RW_HTTP_SEARCH)
        p->body_max = c->http->args.policy.body_bytes_max;
    else if (c->route->methods & RW_HTTP_TAKES_FILES)
        p->body_max = FILE_BYTES_MAX;
    return RW_HTTP_BODY_KEEP;
}

static void refuse_unread(struct rw_http_conn *c, int status)
{
    if (status == 414 && has_subjects(find_route(c))) {
        c->route = find_route(c); /* which gives the error its form */
        rw_http_fail(&c->call, status, "the address is too long; a subject has up to 1000 bytes");
        return;
    }
    if (status == 413 && c->parse.keeps_body)
        rw_http_fail(&c->call, status, "the body is larger than %zu bytes%s", c->parse.body_max,
                     c->route->guard != RW_HTTP_SEARCH && c->route->guard != RW_HTTP_SCHEMAS
                         ? " (rollway.ingest.request.max.bytes)"
                         : "");
    else if (status == 429)
        rw_http_fail(&c->call, status, "too many request bodies are in memory; try again");
    else
        rw_http_answer_text(&c->call, status, RW_HTTP_TEXT,
                            status == 501 ? "unknown method\n"
                                          : "the request is malformed or too large\n");
}

static void list_methods(struct rw_http_call *call, unsigned methods)
{
    bool asked = call->req->options;
    rw_buf_printf(&call->headers, "Allow: %s%s%s%sOPTIONS\r\n",
                  methods & RW_HTTP_GET ? "GET, HEAD, " : "",
                  methods & RW_HTTP_POST ? "POST, " : "", methods & RW_HTTP_PUT ? "PUT, " : "",
                  methods & RW_HTTP_DELETE ? "DELETE, " : "");
    rw_http_answer_text(call, asked ? 200 : 405, RW_HTTP_TEXT,
                        asked ? "" : "method not allowed; see the Allow header\n");
}

/* What a whole guard demands of a user. False: the call has been refused. */
static bool admit_user(struct rw_http_call *call, enum rw_http_guard guard)
{
    struct rw_shard *s = call->shard;
    const struct rw_principal *who = &call->principal;
    if (guard == RW_HTTP_METRICS &&
        !rw_may_ask(s, who, &rw_needs[RW_API_DESCRIBE_LOG_DIRS], RW_ON_CLUSTER, RW_CLUSTER_NAME)) {
        if (!rw_access_image(s))
            rw_http_fail(call, 503, RW_HTTP_NOT_SERVING);
        else
            rw_http_fail(
                call, 403,
                "user %.100s may not describe the cluster; see also rollway.http.metrics.open",
                rw_principal_name(who));
        return false;
    }
    const struct rw_limit time = rw_quota_of(s, who, RW_STR_NULL, RW_QUOTA_TIME);
    const int32_t wait_ms =
        guard == RW_HTTP_SEARCH && time.rate > 0 ? rw_quota_spend(s, time, 0) : 0;
    rw_attribute_pause(s, who, "http", RW_QUOTA_TIME, wait_ms);
    if (wait_ms > 0)
        rw_http_fail_for_quota(call, wait_ms, "request_percentage");
    return wait_ms == 0;
}

/* Checks again: the broker may have begun to stop while the body came. */
static void call_guarded(struct rw_http_conn *c)
{
    struct rw_http_refusal refusal = check_guard(c);
    if (!refusal.status && !c->parse.keeps_body && c->route->guard != RW_HTTP_METRICS)
        refusal = (struct rw_http_refusal){503, "there was no room for the body; try again"};
    if (!refusal.status && c->parse.req.tenant_problem && c->route->guard != RW_HTTP_METRICS)
        refusal = (struct rw_http_refusal){400, c->parse.req.tenant_problem};
    if (refusal.status) {
        rw_http_fail(&c->call, refusal.status, "%s", refusal.why);
        return;
    }
    c->call.principal = c->login->who;
    c->is_routed = true;
    if (!admit_user(&c->call, c->route->guard))
        return;
    if (c->route->guard == RW_HTTP_METRICS || take_room(c, c->route->guard))
        c->route->handle(&c->call);
    else
        rw_http_fail(&c->call, 429, TOO_MANY);
}

/* gRPC's health service needs no login, but its calls may last, and so count as all others do. */
static void call_public_grpc(struct rw_http_conn *c)
{
    if (!c->http->serving)
        rw_http_fail(&c->call, 503, RW_HTTP_NOT_SERVING);
    else if (take_room(c, RW_HTTP_RPC))
        c->route->handle(&c->call);
    else
        rw_http_fail(&c->call, 429, TOO_MANY);
}

struct rw_http_front *rw_http_front_for(const struct rw_http_conn *c)
{
    const enum rw_http_guard guard = c->route->guard;
    return guard == RW_HTTP_INGEST || guard == RW_HTTP_RPC ? c->home : c->http->fronts;
}

void rw_http_route(struct rw_http_conn *c)
{
    const struct rw_http_request *r = &c->parse.req;
    bool guarded = is_guarded(c);
    /* Without a Host (HTTP/1.0) it is a probe and no browser. */
    bool foreign = c->http->args.check_host && r->host[0] && !rw_http_is_fixed_host(r->host) &&
                   !rw_http_is_listed_host(&c->http->args.policy, r->host);
    if (r->refuse)
        refuse_unread(c, r->refuse);
    else if (foreign && !guarded)
        rw_http_answer_text(
            &c->call, 403, RW_HTTP_TEXT,
            "this broker answers to localhost, addresses and rollway.http.hosts only\n");
    else if (r->options && !strcmp(r->path, "*"))
        list_methods(&c->call, RW_HTTP_GET);
    else if (!c->route)
        rw_http_answer_text(&c->call, 404, RW_HTTP_TEXT,
                            "not found; there are " RW_HTTP_MONITORING_PATHS);
    else if (!(c->route->methods & r->method))
        list_methods(&c->call, c->route->methods);
    else if (c->front != rw_http_front_for(c))
        rw_http_move(c);
    else if (guarded)
        call_guarded(c);
    else if (r->is_grpc)
        call_public_grpc(c);
    else
        c->route->handle(&c->call);
}
