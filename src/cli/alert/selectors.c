/* Warns of LogQL's selectors that match no stream. A rule with one is valid, and never fires. */
#include "base/url.h"
#include "cli/alert/alert.h"
#include "logql/logql.h"
#include "os/os.h"

enum { ANSWER_US = 10000000 };

/* False: the broker gives no answer, and that has been told. */
static bool check_selector(struct rw_ruler_client *c, const struct rw_rule *rule,
                           struct rw_str selector)
{
    struct rw_web_call *call = &c->request.call;
    struct rw_err err = {0};
    rw_buf_clear(&c->path);
    rw_buf_add_str(&c->path, "/loki/api/v1/query_range?since=24h&limit=1&query=");
    rw_url_put_escaped(&c->path, selector);
    c->request.path = rw_buf_cstr(&c->path);
    call->method = "GET";
    if (!rw_cli_has(c->cli, "timeout"))
        call->deadline_us = rw_mono_us(rw_os_env()->clock) + ANSWER_US;
    int rc = rw_search_request_send(&c->request, &err);
    if (!rc && call->answer.status != 200)
        rc = rw_err_set(&err, RW_E_REFUSED, "the broker returned HTTP %d", call->answer.status);
    if (rc)
        rw_cli_note(c->cli, "selectors are not checked: %s", err.text);
    else if (strstr(rw_buf_cstr(&call->answer.body), "\"result\":[]"))
        rw_cli_note(c->cli, "warning: rule %s: %.*s matches no stream of the last 24 hours",
                    rule->name.p, selector.n, selector.p);
    return !rc;
}

static bool check_rule(struct rw_ruler_client *c, const struct rw_rule *rule)
{
    struct rw_logql logql;
    struct rw_err err;
    struct rw_str last = RW_STR_LIT("");
    if (rule->is_recording || rw_logql_parse(rule->expr, 0, &c->arena, &logql, &err))
        return true; /* it is never evaluated, or a search */
    for (size_t i = 0; i < logql.n_leaves; i++) {
        const struct rw_str selector = logql.leaves[i]->selection->selector;
        if (!rw_str_eq(selector, last) && !check_selector(c, rule, selector))
            return false;
        last = selector;
    }
    return true;
}

void rw_alert_check_selectors(struct rw_ruler_client *c, const struct rw_rule_file *files, int n)
{
    for (int i = 0; i < n; i++)
        for (size_t g = 0; g < files[i].n_groups; g++)
            for (size_t r = 0; r < files[i].groups[g].n_rules; r++)
                if (!check_rule(c, &files[i].groups[g].rules[r]))
                    return;
}
