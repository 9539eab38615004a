/* The routes of Loki's ruler, under both of their prefixes. */
#include "broker/alerting/routes.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/url.h"
#include "broker/alerting/ruler.h"
#include "broker/audit/audit.h"
#include "broker/authorization/access.h"
#include "config/by_name.h"
#include "line/text.h"

enum { PARAMETERS_MAX = 256, BODY_MEMORY_MAX = 128 << 20 };

/* In the call's arena. */
struct request {
    struct rw_rules_body body;
    struct rw_ruler_call ask;
};

/* ---- bodies ---- */

static void read_body(struct rw_job *job)
{
    struct rw_rules_body *b = RW_CONTAINER(job, struct rw_rules_body, job);
    if (rw_rules_read(b->call->body, &b->call->arena, &b->file, &b->err) ||
        rw_rules_check(&b->file, &b->err))
        return;
    if (b->file.n_groups == 0)
        rw_err_set(&b->err, RW_E_INVAL, "the body has no group of rules");
}

static void body_read(struct rw_job *job)
{
    struct rw_rules_body *b = RW_CONTAINER(job, struct rw_rules_body, job);
    if (b->err.code)
        rw_http_fail(b->call, rw_http_status_of(b->err.code), "%s", b->err.text);
    else
        b->then(b);
}

void rw_rules_body_read(struct rw_rules_body *b)
{
    b->call->arena.limit = BODY_MEMORY_MAX;
    b->job = (struct rw_job){.work = read_body, .done = body_read};
    rw_shard_submit(b->call->shard, RW_JOB_SEARCH, &b->job);
}

/* ---- answers ---- */

void rw_ruler_audit(const struct rw_ruler_call *c, const struct rw_principal *who,
                    struct rw_str detail, struct rw_str client)
{
    if (c->in.action <= RW_BOOK_LIST)
        return;
    rw_audit(c->origin,
             &(struct rw_audit_event){
                 .outcome = c->out.status == 202   ? RW_AUDIT_CHANGED
                            : c->out.status == 503 ? RW_AUDIT_PERHAPS_CHANGED
                                                   : RW_AUDIT_NOT_CHANGED,
                 .who = who,
                 .operation = c->in.action == RW_BOOK_DELETE ? "DeleteAlertRules" : "SetAlertRules",
                 .resource = "alert-rules",
                 .name = c->in.space,
                 .detail = detail,
                 .why = rw_text_of(c->out.body),
                 .client = client});
}

static void audit_request(const struct request *r)
{
    const struct rw_rule_file *file = &r->body.file;
    struct rw_buf groups = {0};
    for (size_t i = 0; i < file->n_groups; i++)
        rw_buf_printf(&groups, "%s%s", i ? ", " : "", file->groups[i].name.p);
    rw_ruler_audit(&r->ask, &r->body.call->principal,
                   groups.n ? rw_str(rw_buf_cstr(&groups)) : r->ask.in.group,
                   RW_STR_LIT("/loki/api/v1/rules"));
    rw_buf_deinit(&groups);
}

static void answer_accepted(struct rw_http_call *call, const char *warning)
{
    struct rw_buf out = {0};
    struct rw_json j = rw_json_begin_object(&out, 0);
    rw_json_cstr(&j, "status", "success");
    rw_json_null(&j, "data");
    rw_json_cstr(&j, "errorType", "");
    rw_json_cstr(&j, "error", "");
    rw_json_finish(&j);
    if (warning)
        rw_buf_printf(&call->headers, "Rollway-Warning: %s\r\n", warning);
    rw_http_answer_json(call, 202, &out);
}

static void ruler_answered(struct rw_ruler_call *c)
{
    const struct request *r = RW_CONTAINER(c, struct request, ask);
    struct rw_http_call *call = r->body.call;
    audit_request(r);
    if (c->out.status == 202)
        answer_accepted(call, rw_rules_warning(&r->body.file));
    else if (c->out.status == 200)
        rw_http_answer(call, 200, c->in.action == RW_BOOK_LIST ? "application/yaml" : RW_HTTP_JSON,
                       c->out.body.p, c->out.body.n);
    else
        rw_http_fail(call, c->out.status, "%.*s", (int)c->out.body.n, (const char *)c->out.body.p);
}

/* ---- requests ---- */

bool rw_alerting_has_one_tenant(struct rw_http_call *call)
{
    const bool has_one = !strchr(call->req->tenant, '|');
    if (!has_one)
        rw_http_fail(call, 400, "rules belong to one tenant, and X-Scope-OrgID names several");
    return has_one;
}

/* NULL: the call has been refused. */
static struct request *begin_request(struct rw_http_call *call, enum rw_book_action action)
{
    if (!rw_alerting_has_one_tenant(call))
        return NULL;
    struct request *r = rw_arena_zalloc(&call->arena, sizeof(*r));
    if (!r) {
        rw_http_fail(call, 503, "out of memory");
        return NULL;
    }
    r->body.call = call;
    r->ask.arena = &call->arena;
    r->ask.done = ruler_answered;
    rw_alert_rules_request_init(&r->ask.in);
    r->ask.in.action = (int8_t)action;
    r->ask.in.tenant = rw_str(call->req->tenant);
    r->ask.in.space = r->ask.in.group = RW_STR_NULL;
    r->ask.in.user = rw_str(call->principal.name);
    r->ask.in.groups = rw_str(call->principal.groups);
    r->ask.in.address = rw_slice(call->principal.ip, sizeof(call->principal.ip));
    return r;
}

static void ask_to_read(struct request *r)
{
    static const char *const names[] = {"type",      "file",   "rule_group",
                                        "rule_name", "labels", "format"};
    struct rw_http_call *call = r->body.call;
    struct rw_alert_rules_request *in = &r->ask.in;
    call->arena.limit = BODY_MEMORY_MAX;
    in->parameters = rw_arena_array(&call->arena, PARAMETERS_MAX, sizeof(*in->parameters));
    if (!in->parameters) {
        rw_http_fail(call, 503, "out of memory");
        return;
    }
    for (size_t i = 0; i < RW_COUNT(names); i++) {
        struct rw_str value;
        for (size_t k = 0; (value = rw_http_param_at(call, names[i], k)).n > 0; k++) {
            if (in->n_parameters == PARAMETERS_MAX || value.n > INT16_MAX) {
                rw_http_fail(call, 400, "there are too many parameters, or one is too long");
                return;
            }
            in->parameters[in->n_parameters++] =
                (struct rw_alert_rules_request_parameter){rw_str(names[i]), value};
        }
    }
    rw_ruler_ask(call->shard, &r->ask);
}

static void ask_to_put(struct rw_rules_body *body)
{
    struct request *r = RW_CONTAINER(body, struct request, body);
    r->ask.in.text = body->call->body;
    rw_ruler_ask(body->call->shard, &r->ask);
}

/* To open searches to the network must not let strangers page people. NULL: they may. */
static const char *why_no_changes(struct rw_http_call *call)
{
    const struct rw_shard *s = call->shard;
    const char *token = rw_config_broker(s->config)->http_search_token;
    if (rw_config_broker(s->config)->http_rpc_read_only)
        return "this broker changes nothing over HTTP: rollway.http.rpc.read.only is set";
    if (call->principal.name || (token && *token) || rw_access_is_checked(s) ||
        rw_http_is_local_call(call) ||
        rw_str_is(rw_str(rw_config_text(s->config, "rollway.alerts.open")), "true"))
        return NULL;
    return "from another machine, changing rules takes a login or rollway.http.search.token; or "
           "set rollway.alerts.open=true";
}

/* The next segment of the path; null: there is none. False: the call has been refused. */
static bool take_name(struct rw_http_call *call, struct rw_str *path, const char *what,
                      struct rw_str *ret_name)
{
    struct rw_buf text = {0};
    if (path->n <= 0)
        return true;
    rw_url_put_unescaped(&text, rw_text_cut(path, '/'));
    const struct rw_str name = {rw_buf_cstr(&text), (int32_t)text.n};
    const char *problem = rw_rules_name_problem(name);
    *ret_name = rw_arena_str(&call->arena, name.p);
    rw_buf_deinit(&text);
    if (problem || !ret_name->p)
        rw_http_fail(call, 400, "the %s %s", what, problem ? problem : "is too long");
    return !problem && ret_name->p;
}

static void answer_rules(struct rw_http_call *call)
{
    const unsigned method = call->req->method;
    const char *rest = strstr(call->req->path, "/rules/");
    struct rw_str path = rw_str(rest ? rest + strlen("/rules/") : "");
    struct request *r = begin_request(call, method == RW_HTTP_GET ? RW_BOOK_LIST : RW_BOOK_DELETE);
    if (!r || !take_name(call, &path, "namespace", &r->ask.in.space) ||
        !take_name(call, &path, "group", &r->ask.in.group))
        return;
    if (method == RW_HTTP_GET) {
        ask_to_read(r);
    } else if (why_no_changes(call)) {
        rw_http_fail(call, 403, "%s", why_no_changes(call));
    } else if (method == RW_HTTP_DELETE) {
        rw_ruler_ask(call->shard, &r->ask);
    } else {
        r->ask.in.action = rw_http_flag(call, "create") ? RW_BOOK_ADD : RW_BOOK_PUT;
        r->body.then = ask_to_put;
        rw_rules_body_read(&r->body);
    }
}

static void answer_status(struct rw_http_call *call)
{
    struct request *r = begin_request(call, RW_BOOK_STATUS);
    if (r)
        ask_to_read(r);
}

static void answer_alerts(struct rw_http_call *call)
{
    struct request *r = begin_request(call, RW_BOOK_ALERTS);
    if (r)
        ask_to_read(r);
}

#define OF_GROUP (RW_HTTP_GET | RW_HTTP_DELETE)
#define OF_SPACE (OF_GROUP | RW_HTTP_POST | RW_HTTP_TAKES_FILES)

const struct rw_http_route rw_alerting_routes[] = {
    {"/loki/api/v1/rules", RW_HTTP_GET, RW_HTTP_SEARCH, answer_rules},
    {"/loki/api/v1/rules/*", OF_SPACE, RW_HTTP_SEARCH, answer_rules},
    {"/loki/api/v1/rules/*/*", OF_GROUP, RW_HTTP_SEARCH, answer_rules},
    {"/api/prom/rules", RW_HTTP_GET, RW_HTTP_SEARCH, answer_rules},
    {"/api/prom/rules/*", OF_SPACE, RW_HTTP_SEARCH, answer_rules},
    {"/api/prom/rules/*/*", OF_GROUP, RW_HTTP_SEARCH, answer_rules},
    {"/prometheus/api/v1/rules", RW_HTTP_GET, RW_HTTP_SEARCH, answer_status},
    {"/prometheus/api/v1/alerts", RW_HTTP_GET, RW_HTTP_SEARCH, answer_alerts},
    {"/api/v1/alerts/try", RW_HTTP_POST | RW_HTTP_TAKES_FILES, RW_HTTP_SEARCH, rw_alerting_try},
    {0}};
