/* One request to a broker's HTTP port. Any broker passes it on to the one that has the rules. */
#include "base/json_scan.h"
#include "base/url.h"
#include "cli/alert/alert.h"
#include "client/security.h"
#include "line/json.h"
#include "line/text.h"

int rw_alert_open_ruler(struct rw_ruler_client *c, struct rw_cli *cli)
{
    *c = (struct rw_ruler_client){.cli = cli};
    rw_arena_init(&c->arena, 0);
    c->request.tenant = rw_cli_string(cli, "tenant", NULL);
    c->request.call.content_type = "application/yaml";
    const char *problem =
        c->request.tenant ? rw_rules_name_problem(rw_str(c->request.tenant)) : NULL;
    return problem ? rw_cli_usage(cli, "the tenant %s", problem)
                   : rw_search_request_aim(&c->request, cli);
}

void rw_alert_close_ruler(struct rw_ruler_client *c)
{
    rw_client_security_free(c->request.security);
    rw_web_call_deinit(&c->request.call);
    rw_buf_deinit(&c->path);
    rw_arena_deinit(&c->arena);
}

int rw_alert_with_ruler(struct rw_cli *cli, int (*work)(struct rw_ruler_client *c))
{
    struct rw_ruler_client c;
    int status = rw_alert_open_ruler(&c, cli);
    status = status ? status : work(&c);
    rw_alert_close_ruler(&c);
    return status;
}

void rw_alert_aim_at(struct rw_ruler_client *c, const char *space, const char *group)
{
    rw_buf_clear(&c->path);
    rw_buf_add_str(&c->path, "/loki/api/v1/rules/");
    rw_url_put_escaped(&c->path, rw_str(space));
    if (!group)
        return;
    rw_buf_add_u8(&c->path, '/');
    rw_url_put_escaped(&c->path, rw_str(group));
}

static int report_refusal(struct rw_ruler_client *c)
{
    const int status = c->request.call.answer.status;
    struct rw_str why = rw_text_without_line_end(rw_str(rw_buf_cstr(&c->request.call.answer.body)));
    struct rw_json_scan scan = rw_json_scan(why, NULL);
    struct rw_json_value whole;
    struct rw_line_value error;
    const bool is_ours = rw_json_next(&scan, &whole) == RW_OK && whole.kind == RW_JSON_OBJECT &&
                         rw_line_json_member(whole.text, RW_STR_LIT("error"), &c->arena, &error);
    const int exit_code = status == 401 || status == 403 ? RW_EXIT_AUTH
                          : status == 404 && is_ours     ? RW_EXIT_NOT_FOUND
                          : status == 503                ? RW_EXIT_UNREACHABLE
                                                         : RW_EXIT_FAILED;
    const char *if_missing = is_ours ? "a tenant's rules need --tenant NAME: `rollway alert list` "
                                       "shows the namespaces, with their tenants in brackets"
                                     : "this broker version does not support alert rules";
    const char *hint = status == 401
                           ? "set ROLLWAY_HTTP_TOKEN, or provide credentials with --command-config"
                       : status == 404 ? if_missing
                                       : NULL;
    why = is_ours ? error.text : why;
    return rw_cli_fail(c->cli, exit_code, hint, "%.*s (HTTP %d)", why.n < 900 ? why.n : 900, why.p,
                       status);
}

int rw_alert_ask(struct rw_ruler_client *c, const char *method)
{
    struct rw_err err;
    c->request.call.method = method;
    c->request.path = rw_buf_cstr(&c->path);
    const int rc = rw_search_request_send(&c->request, &err);
    if (rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    if (rc)
        return rw_cli_fail(c->cli, rw_cli_exit_of(rc),
                           "alert commands use the broker's HTTP port (rollway.http.listen): "
                           "specify it with --url",
                           "%s", err.text);
    const int status = c->request.call.answer.status;
    return status / 100 == 2 || (status == 404 && c->may_be_missing) ? RW_EXIT_OK
                                                                     : report_refusal(c);
}
