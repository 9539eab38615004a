/* rollway alert list and try. With --json they print what the broker has answered. */
#include "base/url.h"
#include "cli/alert/alert.h"
#include "cli/printable.h"
#include "cli/table.h"
#include "line/text.h"
#include "logql/labels.h"

/* ---- the answer's JSON ---- */

/* Its text is empty when there is none. */
static struct rw_json_value member(struct rw_str object, const char *name)
{
    struct rw_json_scan scan = rw_logql_scan_labels(object.n >= 2 ? object : RW_STR_LIT("{}"));
    for (struct rw_json_value key, value; rw_json_next_member(&scan, &key, &value) == RW_OK;)
        if (rw_str_is(key.text, name))
            return value;
    return (struct rw_json_value){.text = RW_STR_LIT("")};
}

static struct rw_json_scan elements(struct rw_str object, const char *name)
{
    struct rw_json_value list = member(object, name);
    if (list.kind != RW_JSON_ARRAY)
        list = (struct rw_json_value){RW_JSON_ARRAY, false, RW_STR_LIT("[]")};
    const struct rw_json_scan scan = rw_json_scan(list.text, NULL);
    return rw_json_inside(&scan, &list);
}

/* What a string says, with a NUL behind it; empty for anything else. */
static struct rw_str text_of(struct rw_ruler_client *c, struct rw_str object, const char *name)
{
    const struct rw_json_value v = member(object, name);
    char *text = v.kind == RW_JSON_STRING ? rw_arena_zalloc(&c->arena, (size_t)v.text.n + 1) : NULL;
    return text ? (struct rw_str){text, (int32_t)rw_json_decode(v.text, (uint8_t *)text, NULL)}
                : RW_STR_LIT("");
}

/* Null: it has no list of that name, and that has been told. */
static struct rw_str take_answer(struct rw_ruler_client *c, const char *inside, const char *list)
{
    const struct rw_str body = rw_str(rw_buf_cstr(&c->request.call.answer.body));
    struct rw_json_scan scan = rw_json_scan(body, NULL);
    struct rw_json_value whole = {0};
    if (rw_json_next(&scan, &whole) == RW_OK && whole.kind == RW_JSON_OBJECT && inside)
        whole = member(whole.text, inside);
    if (whole.kind != RW_JSON_OBJECT || member(whole.text, list).kind != RW_JSON_ARRAY) {
        (void)rw_cli_fail(c->cli, RW_EXIT_FAILED, "--url must point to the HTTP port of a broker",
                          "the response is not a valid alerts response");
        return RW_STR_NULL;
    }
    if (rw_cli_json(c->cli))
        rw_buf_printf(rw_cli_out(c->cli), "%.*s\n", whole.text.n, whole.text.p);
    return whole.text;
}

/* ---- alerts ---- */

/* Each line of the text on one of its own. */
static void print_indented(struct rw_buf *out, const char *prefix, struct rw_str text)
{
    while (text.n > 0) {
        const struct rw_str line = rw_text_cut(&text, '\n');
        rw_buf_add_str(out, prefix);
        rw_printable_n(out, line.p, (size_t)line.n);
        rw_buf_add_u8(out, '\n');
    }
}

static void print_alert(struct rw_ruler_client *c, struct rw_buf *out, struct rw_str alert,
                        const char *when)
{
    const struct rw_str labels = member(alert, "labels").text;
    const struct rw_str annotations = member(alert, "annotations").text;
    struct rw_json_scan scan = rw_logql_scan_labels(labels.n >= 2 ? labels : RW_STR_LIT("{}"));
    struct rw_buf head = {0};
    rw_buf_add_str(&head, text_of(c, labels, "alertname").p);
    for (struct rw_json_value name, value; rw_json_next_member(&scan, &name, &value) == RW_OK;)
        if (!rw_str_is(name.text, "alertname"))
            rw_buf_printf(&head, " %.*s=\"%.*s\"", name.text.n, name.text.p, value.text.n,
                          value.text.p);
    rw_buf_printf(&head, ": %s", when ? when : "");
    print_indented(out, "", rw_str(rw_buf_cstr(&head)));
    print_indented(out, "  ", text_of(c, annotations, "summary"));
    print_indented(out, "  | ", text_of(c, annotations, "lines"));
    rw_buf_deinit(&head);
}

/* ---- list ---- */

struct listing {
    struct rw_table table;
    struct rw_buf alerts;
    int n_failing;
};

static void list_rule(struct rw_ruler_client *c, struct listing *l, struct rw_str group,
                      struct rw_str rule)
{
    const struct rw_str tenant = text_of(c, group, "tenant"), error = text_of(c, rule, "lastError");
    const bool records = rw_str_is(text_of(c, rule, "type"), "recording");
    struct rw_json_scan alerts = elements(rule, "alerts");
    int n = 0;
    for (struct rw_json_value a; rw_json_next_element(&alerts, &a) == RW_OK; n++)
        print_alert(c, &l->alerts, a.text,
                    rw_arena_printf(&c->arena, "%s, active since %s", text_of(c, a.text, "state").p,
                                    text_of(c, a.text, "activeAt").p));
    l->n_failing += error.n > 0 && !records;
    rw_table_cell(&l->table, "%s%s%s%s", text_of(c, group, "file").p, tenant.n ? " (" : "",
                  tenant.p, tenant.n ? ")" : "");
    rw_table_cell(&l->table, "%s", text_of(c, group, "name").p);
    rw_table_cell(&l->table, "%s", text_of(c, rule, "name").p);
    const struct rw_str state = text_of(c, rule, "state");
    const bool is_known = n > 0 || rw_str_is(text_of(c, rule, "health"), "ok");
    rw_table_cell(&l->table, "%s", is_known ? state.p : "unknown");
    rw_table_cell(&l->table, "%d", n);
    const struct rw_str warning = text_of(c, rule, "warning");
    struct rw_buf printable = {0};
    rw_printable(&printable, error.n || warning.n ? error.p : "-");
    rw_buf_add_str(&printable, error.n && warning.n ? "; " : "");
    rw_printable(&printable, warning.p);
    rw_table_cell(&l->table, "%s", rw_buf_cstr(&printable));
    rw_buf_deinit(&printable);
}

static int list_rules(struct rw_ruler_client *c)
{
    static const char *const columns[] = {"NAMESPACE", "GROUP",   "RULE", "STATE",
                                          ">ALERTS",   "PROBLEM", NULL};
    struct listing l = {.n_failing = 0};
    rw_buf_add_str(&c->path, "/prometheus/api/v1/rules");
    const int status = rw_alert_ask(c, "GET");
    const struct rw_str data = status ? RW_STR_NULL : take_answer(c, "data", "groups");
    if (!data.p)
        return status ? status : RW_EXIT_FAILED;
    rw_table_init(&l.table, columns);
    struct rw_json_scan groups = elements(data, "groups");
    for (struct rw_json_value group; rw_json_next_element(&groups, &group) == RW_OK;) {
        struct rw_json_scan rules = elements(group.text, "rules");
        for (struct rw_json_value rule; rw_json_next_element(&rules, &rule) == RW_OK;)
            list_rule(c, &l, group.text, rule.text);
    }
    if (!rw_cli_json(c->cli))
        rw_cli_print_table(c->cli, &l.table);
    if (!rw_cli_json(c->cli) && !rw_cli_plain(c->cli) && l.alerts.n > 0)
        rw_buf_printf(rw_cli_out(c->cli), "\n%s", rw_buf_cstr(&l.alerts));
    rw_table_deinit(&l.table);
    rw_buf_deinit(&l.alerts);
    return l.n_failing ? RW_EXIT_UNHEALTHY : RW_EXIT_OK;
}

static int run_list(struct rw_cli *cli)
{
    return rw_alert_with_ruler(cli, list_rules);
}

/* ---- try ---- */

static void add_parameter(struct rw_ruler_client *c, const char *name, const char *value)
{
    if (!value)
        return;
    rw_buf_printf(&c->path, "%c%s=", strchr(rw_buf_cstr(&c->path), '?') ? '&' : '?', name);
    rw_url_put_escaped(&c->path, rw_str(value));
}

/* Each group is a document of its own, with its namespace left out. */
static int try_rules(struct rw_ruler_client *c)
{
    struct rw_rule_file file = {0};
    size_t n = 0;
    int status = rw_alert_read_file(c->cli, rw_cli_operand(c->cli, 0), &c->arena, &file);
    for (size_t i = 0; i < file.n_groups; i++) {
        rw_buf_add_str(&c->request.call.form, "---\n");
        rw_rules_write(&file.groups[i], &c->request.call.form);
    }
    rw_buf_add_str(&c->path, "/api/v1/alerts/try");
    add_parameter(c, "start", rw_cli_string(c->cli, "since", NULL));
    add_parameter(c, "end", rw_cli_string(c->cli, "until", NULL));
    add_parameter(c, "step", rw_cli_string(c->cli, "step", NULL));
    status = status ? status : rw_alert_ask(c, "POST");
    if (c->request.call.answer.warning[0])
        rw_cli_note(c->cli, "warning: %s", c->request.call.answer.warning);
    const struct rw_str answer = status ? RW_STR_NULL : take_answer(c, NULL, "alerts");
    if (!answer.p || rw_cli_json(c->cli))
        return answer.p || status ? status : RW_EXIT_FAILED;
    struct rw_json_scan alerts = elements(answer, "alerts");
    for (struct rw_json_value a; rw_json_next_element(&alerts, &a) == RW_OK; n++) {
        const struct rw_str end = text_of(c, a.text, "endsAt");
        print_alert(c, rw_cli_out(c->cli), a.text,
                    rw_arena_printf(&c->arena, "firing from %s to %s",
                                    text_of(c, a.text, "startsAt").p, end.n ? end.p : "the end"));
    }
    const struct rw_str evaluations = member(answer, "evaluations").text;
    if (rw_cli_flush(c->cli))
        return RW_EXIT_FAILED;
    rw_cli_note(c->cli, "%zu %s in %.*s evaluations; nothing was stored or sent", n,
                n == 1 ? "alert" : "alerts", evaluations.n, evaluations.p);
    return RW_EXIT_OK;
}

static int run_try(struct rw_cli *cli)
{
    return rw_alert_with_ruler(cli, try_rules);
}

static const struct rw_option list_options[] = {RW_OPTIONS_OF_RULER, {0}};

static const struct rw_example list_examples[] = {
    {"rollway alert list", "list the rules and the firing alerts"}, {0}};

const struct rw_command rw_cmd_alert_list = {
    .name = "alert list",
    .summary = "show alert rules and firing alerts",
    .text = "Prints each rule with its state, then the alerts with their log lines. The exit "
            "status is 8 if a rule fails or alerts cannot be delivered to a receiver. Firing "
            "alerts do not affect the exit status.",
    .options = list_options,
    .examples = list_examples,
    .run = run_list,
};

static const struct rw_option try_options[] = {
    {"since", 's', RW_OPT_STRING, "TIME", "start time: 24h, 2026-01-31T10:00Z (default: 1h)", NULL},
    {"until", 'u', RW_OPT_STRING, "TIME", "end time", NULL},
    {"step", 0, RW_OPT_STRING, "DURATION", "evaluation interval (default: each group's interval)",
     NULL},
    RW_OPTIONS_OF_RULER,
    {0}};

static const struct rw_example try_examples[] = {
    {"rollway alert try web.yaml --since 24h",
     "show the alerts that would have fired since yesterday"},
    {0}};

const struct rw_command rw_cmd_alert_try = {
    .name = "alert try",
    .operands = "FILE",
    .operands_complete = "file",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "test alert rules against stored log lines",
    .text = "Evaluates the file's rules at each of their intervals, as the broker would have, and "
            "prints the alerts. Nothing is stored or sent.",
    .options = try_options,
    .examples = try_examples,
    .run = run_try,
};
