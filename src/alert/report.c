/* See report.h. Members that Loki lacks are "tenant", "author" and "warning". */
#include "alert/report.h"

#include "alert/notice.h"
#include "base/datetime.h"
#include "base/text.h"
#include "logql/template/alerts.h"

#define NO_TIME "0001-01-01T00:00:00Z"
#define HIDDEN  "alerts are hidden, since they may quote topics that you may not read"

/* Null when it is absent. */
static struct rw_str parameter(const struct rw_alert_rules_request *in, const char *name)
{
    for (int32_t i = 0; i < in->n_parameters; i++)
        if (rw_str_is(in->parameters[i].name, name))
            return in->parameters[i].value;
    return RW_STR_NULL;
}

/* A parameter that is there names what is wanted, and may be repeated. */
static bool is_wanted(const struct rw_alert_rules_request *in, const char *name,
                      struct rw_str value)
{
    for (int32_t i = 0; i < in->n_parameters; i++)
        if (rw_str_is(in->parameters[i].name, name) && rw_str_eq(in->parameters[i].value, value))
            return true;
    return parameter(in, name).n < 0;
}

/* As with lines, who names no tenant sees what fires for all. */
static bool is_shown(const struct rw_book_group *g, const struct rw_book_reader *reader)
{
    const struct rw_alert_rules_request *in = reader->request;
    return (reader->sees_all || rw_book_is_author(g, reader->who)) &&
           (rw_str_eq(g->key.tenant, in->tenant) ||
            (in->tenant.n == 0 && in->action != RW_BOOK_LIST)) &&
           (in->space.n < 0 || rw_str_eq(g->key.space, in->space)) &&
           (in->group.n < 0 || rw_str_eq(g->key.group, in->group)) &&
           is_wanted(in, "file", g->key.space) && is_wanted(in, "rule_group", g->key.group);
}

/* ---- as they were written ---- */

/* "team:a,severity:page": any of these. */
static bool has_label(const struct rw_rule *rule, struct rw_str list)
{
    while (list.n > 0) {
        struct rw_str value = rw_text_cut(&list, ',');
        const struct rw_str name = rw_text_cut(&value, ':');
        for (size_t i = 0; i < rule->labels.n; i++)
            if (rw_str_eq(rule->labels.at[i].name, name) &&
                rw_str_eq(rule->labels.at[i].value, value))
                return true;
    }
    return false;
}

/* False: no memory. */
static bool keep_labelled(struct rw_rule_group *g, struct rw_str labels, struct rw_arena *arena)
{
    struct rw_rule *kept = rw_arena_array(arena, g->n_rules + 1, sizeof(*kept));
    size_t n = 0;
    for (size_t i = 0; kept && i < g->n_rules; i++)
        if (has_label(&g->rules[i], labels))
            kept[n++] = g->rules[i];
    g->rules = kept;
    g->n_rules = n;
    return kept;
}

static int list_groups(const struct rw_book *b, const struct rw_book_reader *reader,
                       struct rw_arena *arena, struct rw_buf *out)
{
    const struct rw_alert_rules_request *in = reader->request;
    const struct rw_str labels = parameter(in, "labels");
    struct rw_rule_file file = {rw_arena_array(arena, b->n_groups + 1, sizeof(*file.groups)), 0};
    bool has_any = false;
    out->failed |= !file.groups;
    for (size_t i = 0; file.groups && i < b->n_groups; i++) {
        if (!is_shown(b->groups[i], reader))
            continue;
        if (in->group.n >= 0) {
            rw_buf_add(out, b->groups[i]->text.p, b->groups[i]->text.n);
            return 200;
        }
        struct rw_rule_group *g = &file.groups[file.n_groups];
        *g = b->groups[i]->rules;
        has_any = true;
        if (rw_str_is(parameter(in, "format"), "file") && in->space.n >= 0)
            g->space = RW_STR_LIT("groups");
        out->failed |= labels.n > 0 && !keep_labelled(g, labels, arena);
        file.n_groups += labels.n <= 0 || g->n_rules > 0;
    }
    if (has_any)
        rw_rules_write_spaces(&file, out);
    else /* Grafana knows these words */
        rw_buf_add_str(out, in->group.n < 0 ? "no rule groups found" : "group does not exist");
    return has_any ? 200 : 404;
}

/* ---- how they are ---- */

static bool is_hidden(const struct rw_book_watch *w, const struct rw_book_reader *reader)
{
    const bool is_author = rw_book_is_author(w->group, reader->who);
    for (size_t i = 0; !reader->reads_all && i < w->sources.n; i++)
        if (rw_hashes_has(reader->denied, w->sources.at[i]) ||
            (!is_author && !rw_hashes_has(reader->readable, w->sources.at[i])))
            return true;
    return false;
}

/* A watch with nothing that it has found. Words about the author's rights quote no record. */
static struct rw_rule_watch without_findings(const struct rw_rule_watch *w)
{
    struct rw_rule_watch shown = {.warning = "its " HIDDEN};
    if (w->err.code == RW_E_AUTH)
        shown.err = w->err;
    else if (w->err.code)
        rw_err_set(&shown.err, w->err.code, "it fails, and the reason and its " HIDDEN);
    return shown;
}

static void put_time(struct rw_json *j, const char *key, int64_t ms)
{
    char text[RW_TIME_SIZE];
    rw_json_cstr(j, key, ms ? rw_time_format(text, ms) : NO_TIME);
}

static void put_pairs(struct rw_json *j, const char *key, struct rw_pairs pairs)
{
    rw_json_object(j, key);
    for (size_t i = 0; i < pairs.n; i++)
        rw_json_str(j, pairs.at[i].name.p, pairs.at[i].value);
    rw_json_end(j);
}

/* Returns the state of the rule. */
static const char *put_alerts(struct rw_json *j, const struct rw_rule_watch *w, bool with_failures)
{
    const char *state = "inactive";
    for (size_t i = 0; i < w->n_alerts; i++) {
        const struct rw_alert *a = &w->alerts[i];
        const bool fires = rw_alert_is_firing(a);
        struct rw_buf value = {0};
        if (!a->active_ms || (a->is_failure && !with_failures))
            continue;
        if (fires || *state == 'i')
            state = fires ? "firing" : "pending";
        rw_template_put_value(&value, a->value);
        rw_json_object(j, NULL);
        rw_alert_put_sets(j, a, w->place.console, fires);
        rw_json_cstr(j, "state", fires ? "firing" : "pending");
        put_time(j, "activeAt", a->active_ms);
        rw_json_cstr(j, "value", rw_buf_cstr(&value));
        rw_json_end(j);
        rw_buf_deinit(&value);
    }
    return state;
}

static void put_rule(struct rw_json *j, const struct rw_rule *rule, const struct rw_rule_watch *w,
                     const char *problem)
{
    const char *error = rule->is_recording ? "recording rules are not evaluated"
                        : w->err.code      ? w->err.text
                                           : problem;
    rw_json_object(j, NULL);
    rw_json_str(j, "name", rule->name);
    rw_json_str(j, "query", rule->expr);
    rw_json_cstr(j, "type", rule->is_recording ? "recording" : "alerting");
    put_pairs(j, "labels", rule->labels);
    rw_json_cstr(j, "health", error ? "err" : w->ended_ms ? "ok" : "unknown");
    rw_json_cstr(j, "lastError", error ? error : "");
    put_time(j, "lastEvaluation", w->ended_ms);
    rw_json_double(j, "evaluationTime", (double)w->took_ms / 1000);
    if (w->warning)
        rw_json_cstr(j, "warning", w->warning);
    if (!rule->is_recording) {
        rw_json_double(j, "duration", (double)rule->for_ms / 1000);
        rw_json_double(j, "keepFiringFor", (double)rule->keep_firing_ms / 1000);
        put_pairs(j, "annotations", rule->annotations);
        rw_json_array(j, "alerts");
        const char *state = put_alerts(j, w, false);
        rw_json_end(j);
        rw_json_cstr(j, "state", state);
    }
    rw_json_end(j);
}

static bool is_rule_wanted(const struct rw_alert_rules_request *in, const struct rw_rule *rule)
{
    return is_wanted(in, "rule_name", rule->name) &&
           is_wanted(in, "type", rw_str(rule->is_recording ? "record" : "alert"));
}

static void put_group(struct rw_json *j, const struct rw_book_group *g,
                      const struct rw_book_reader *reader)
{
    static const struct rw_rule_watch never = {.n_alerts = 0};
    int64_t ended_ms = 0, took_ms = 0;
    bool has_any = g->rules.n_rules == 0;
    for (size_t i = 0; i < g->rules.n_rules; i++)
        has_any |= is_rule_wanted(reader->request, &g->rules.rules[i]);
    if (!has_any)
        return;
    rw_json_object(j, NULL);
    rw_json_str(j, "name", g->key.group);
    rw_json_str(j, "file", g->key.space);
    rw_json_str(j, "tenant", g->key.tenant);
    rw_json_cstr(j, "author", rw_principal_name(&g->author));
    rw_json_double(j, "interval", (double)rw_rules_interval_ms(&g->rules) / 1000);
    rw_json_int(j, "limit", g->rules.limit);
    rw_json_array(j, "rules");
    if (g->err.code) /* its rules are not known, so one stands for them */
        put_rule(j, &(struct rw_rule){.name = g->key.group, .expr = RW_STR_LIT("")}, &never,
                 g->err.text);
    for (size_t i = 0; i < g->rules.n_rules; i++) {
        const struct rw_rule_watch *w = g->watches[i] ? &g->watches[i]->watch : &never;
        struct rw_rule_watch shown;
        if (g->watches[i] && is_hidden(g->watches[i], reader)) {
            shown = without_findings(w);
            w = &shown;
        }
        if (is_rule_wanted(reader->request, &g->rules.rules[i]))
            put_rule(j, &g->rules.rules[i], w, reader->problem);
        ended_ms = w->ended_ms > ended_ms ? w->ended_ms : ended_ms;
        took_ms += w->took_ms;
    }
    rw_json_end(j);
    put_time(j, "lastEvaluation", ended_ms);
    rw_json_double(j, "evaluationTime", (double)took_ms / 1000);
    rw_json_end(j);
}

static void report_states(const struct rw_book *b, const struct rw_book_reader *reader,
                          struct rw_buf *out)
{
    const bool only_alerts = reader->request->action == RW_BOOK_ALERTS;
    struct rw_json j = rw_json_begin_object(out, 0);
    bool hides = false;
    rw_json_cstr(&j, "status", "success");
    rw_json_object(&j, "data");
    rw_json_array(&j, only_alerts ? "alerts" : "groups");
    for (size_t i = 0; i < b->n_groups; i++) {
        const struct rw_book_group *g = b->groups[i];
        if (!is_shown(g, reader))
            continue;
        if (!only_alerts)
            put_group(&j, g, reader);
        for (size_t k = 0; only_alerts && k < g->rules.n_rules; k++) {
            if (g->watches[k] && is_hidden(g->watches[k], reader))
                hides = true;
            else if (g->watches[k])
                (void)put_alerts(&j, &g->watches[k]->watch, true);
        }
    }
    rw_json_end(&j);
    rw_json_end(&j);
    if (hides) {
        rw_json_array(&j, "warnings");
        rw_json_cstr(&j, NULL, "some " HIDDEN);
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

int rw_book_report(const struct rw_book *b, const struct rw_book_reader *reader, struct rw_buf *out)
{
    const struct rw_str type = parameter(reader->request, "type");
    struct rw_arena arena;
    int status = 200;
    rw_arena_init(&arena, 0);
    if (type.n >= 0 && !rw_str_is(type, "alert") && !rw_str_is(type, "record")) {
        rw_buf_add_str(out, "type must be alert or record");
        status = 400;
    } else if (reader->request->action == RW_BOOK_LIST) {
        status = list_groups(b, reader, &arena, out);
    } else {
        report_states(b, reader, out);
    }
    rw_arena_deinit(&arena);
    return status;
}
