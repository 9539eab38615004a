/* See rules.h. Errors are sticky. */
#include "alert/rules.h"

#include "alert/condition.h"
#include "alert/document.h"
#include "base/typed_time.h"
#include "base/units.h"
#include "base/utf8.h"
#include "line/text.h"
#include "logql/template/alerts.h"

#define DURATION_MS_MAX (366 * INT64_C(86400000))
enum { INTERVAL_MS_MIN = 1000, PAIR_BYTES = 8 };

struct reader {
    struct rw_arena *arena;
    struct rw_rule_file file;
    size_t n_rules, bytes; /* with what aliases repeat */
    struct rw_err err;
};

static void refuse(struct reader *r, int line, const char *subject, const char *why)
{
    if (!r->err.code)
        rw_err_set(&r->err, RW_E_INVAL, "line %d: %.100s %s", line, subject, why);
}

static void *allocate(struct reader *r, size_t count, size_t size)
{
    void *p = r->err.code ? NULL : rw_arena_array(r->arena, count + 1, size);
    if (!p && !r->err.code)
        rw_err_set(&r->err, RW_E_NOMEM, "out of memory");
    return p;
}

const char *rw_rules_name_problem(struct rw_str name)
{
    if (name.n <= 0)
        return "is missing";
    if (name.n > RW_RULE_NAME_BYTES_MAX)
        return "is longer than 255 bytes";
    for (int32_t i = 0; i < name.n; i++)
        if ((uint8_t)name.p[i] < ' ' || name.p[i] == '\x7f')
            return "has a control character";
    return rw_utf8_valid(name.p, (size_t)name.n) ? NULL : "is not UTF-8";
}

/* ---- fields ---- */

/* `known` is the list for people, too: "a, b, c". */
static void check_keys(struct reader *r, const struct rw_yaml *map, const char *what,
                       const char *known)
{
    if (map->kind != RW_YAML_MAP && !r->err.code)
        rw_err_set(&r->err, RW_E_INVAL, "line %d: %s must be a mapping with the keys %s", map->line,
                   what, known);
    for (const struct rw_yaml_item *item = map->first; item && !r->err.code; item = item->next) {
        bool is_known = false;
        for (struct rw_str rest = rw_str(known); rest.p; (void)rw_text_skip(&rest, " "))
            is_known |= rw_str_eq(rw_text_cut(&rest, ','), item->key);
        if (!is_known)
            rw_err_set(&r->err, RW_E_INVAL, "line %d: %s has no key \"%.60s\", only %s", item->line,
                       what, item->key.p, known);
    }
}

static struct rw_str text_of(struct reader *r, const struct rw_yaml *node, const char *key)
{
    if (node->kind != RW_YAML_TEXT && node->kind != RW_YAML_NULL)
        refuse(r, node->line, key, "must be a string: put it in 'quotes'");
    r->bytes += (size_t)node->text.n + PAIR_BYTES;
    if (r->bytes > RW_RULES_FILE_BYTES_MAX)
        refuse(r, node->line, "the file", "has more than 1 MiB of rules");
    return node->text;
}

/* Empty when it is absent. */
static struct rw_str read_text(struct reader *r, const struct rw_yaml *map, const char *key)
{
    const struct rw_yaml *node = rw_yaml_get(map, rw_str(key));
    return node ? text_of(r, node, key) : RW_STR_LIT("");
}

static void refuse_field(struct reader *r, const struct rw_yaml *map, const char *key,
                         const char *why)
{
    const struct rw_yaml *node = rw_yaml_get(map, rw_str(key));
    refuse(r, node ? node->line : map->line, key, why);
}

static struct rw_str read_name(struct reader *r, const struct rw_yaml *map, const char *key)
{
    const struct rw_str name = read_text(r, map, key);
    const char *problem = rw_rules_name_problem(name);
    if (problem)
        refuse_field(r, map, key, problem);
    return name;
}

static int64_t read_duration(struct reader *r, const struct rw_yaml *map, const char *key)
{
    const struct rw_str text = read_text(r, map, key);
    int64_t ms = 0;
    if (text.n == 0 || rw_str_is(text, "0"))
        return 0;
    if (rw_typed_span(text, RW_SPAN_NEEDS_UNIT, &ms) > RW_TYPED_DOUBTFUL || ms < 0 ||
        ms > DURATION_MS_MAX)
        refuse_field(r, map, key, "must be a duration such as 30s, 5m or 1h30m, up to 366d");
    return ms;
}

static bool is_label_name(struct rw_str name)
{
    for (int32_t i = 0; i < name.n; i++)
        if (!rw_text_is_letter(name.p[i]) && name.p[i] != '_' &&
            (i == 0 || !rw_text_is_digit(name.p[i])))
            return false;
    return name.n > 0 && name.n <= RW_RULE_NAME_BYTES_MAX;
}

static struct rw_pairs read_pairs(struct reader *r, const struct rw_yaml *map, const char *key)
{
    const struct rw_yaml *node = rw_yaml_get(map, rw_str(key));
    if (!node || node->kind == RW_YAML_NULL)
        return (struct rw_pairs){0};
    if (node->kind != RW_YAML_MAP)
        refuse(r, node->line, key, "must be a mapping of names to strings");
    struct rw_pairs pairs = {allocate(r, node->n, sizeof(*pairs.at)), 0};
    for (const struct rw_yaml_item *item = node->first; item && pairs.at; item = item->next) {
        if (!is_label_name(item->key))
            refuse(r, item->line, item->key.p, "is not a valid name: use letters, digits and _");
        r->bytes += (size_t)item->key.n;
        pairs.at[pairs.n++] = (struct rw_pair){item->key, text_of(r, item->value, item->key.p)};
    }
    return pairs;
}

/* An empty one when it is absent. */
static const struct rw_yaml *read_list(struct reader *r, const struct rw_yaml *map, const char *key)
{
    static const struct rw_yaml none = {.kind = RW_YAML_LIST};
    const struct rw_yaml *node = rw_yaml_get(map, rw_str(key));
    if (node && node->kind != RW_YAML_NULL && node->kind != RW_YAML_LIST)
        refuse(r, node->line, key, "must be a list: begin each entry with a dash");
    return node && node->kind == RW_YAML_LIST ? node : &none;
}

/* ---- groups ---- */

static void read_rule(struct reader *r, const struct rw_yaml *map, struct rw_rule *rule)
{
    check_keys(r, map, "a rule", "alert, record, expr, for, keep_firing_for, labels, annotations");
    if (++r->n_rules > RW_RULES_MAX)
        refuse(r, map->line, "the file", "has more than 5000 rules");
    if (r->err.code)
        return;
    rule->line = map->line;
    rule->is_recording = read_text(r, map, "record").n > 0;
    if (rule->is_recording && read_text(r, map, "alert").n > 0)
        refuse(r, map->line, "a rule", "must have either alert or record");
    rule->name = read_name(r, map, rule->is_recording ? "record" : "alert");
    rule->expr = read_text(r, map, "expr");
    if (rule->expr.n == 0)
        refuse_field(r, map, "expr", "is missing");
    rule->for_ms = read_duration(r, map, "for");
    rule->keep_firing_ms = read_duration(r, map, "keep_firing_for");
    rule->labels = read_pairs(r, map, "labels");
    rule->annotations = read_pairs(r, map, "annotations");
}

static void read_group(struct reader *r, const struct rw_yaml *map, struct rw_str space)
{
    check_keys(r, map, "a group", "name, interval, query_offset, limit, labels, rules");
    if (r->err.code)
        return;
    struct rw_rule_group *g = &r->file.groups[r->file.n_groups++];
    g->space = space;
    g->name = read_name(r, map, "name");
    for (const struct rw_rule_group *other = r->file.groups; other < g; other++)
        if (rw_str_eq(other->name, g->name) && rw_str_eq(other->space, space))
            refuse(r, map->line, g->name.p, "is the name of two groups");
    g->interval_ms = read_duration(r, map, "interval");
    if (g->interval_ms && g->interval_ms < INTERVAL_MS_MIN)
        refuse_field(r, map, "interval", "is 1s at least");
    g->offset_ms = read_duration(r, map, "query_offset");
    const struct rw_str limit = read_text(r, map, "limit");
    if (limit.n > 0 && (!rw_units_parse_int(limit, &g->limit) || g->limit < 0))
        refuse_field(r, map, "limit", "must be a number of alerts");
    g->labels = read_pairs(r, map, "labels");
    const struct rw_yaml *rules = read_list(r, map, "rules");
    g->rules = allocate(r, rules->n, sizeof(*g->rules));
    for (const struct rw_yaml_item *item = rules->first; item && g->rules; item = item->next)
        read_rule(r, item->value, &g->rules[g->n_rules++]);
}

static bool is_group(const struct rw_yaml *document)
{
    return rw_yaml_get(document, RW_STR_LIT("rules")) || rw_yaml_get(document, RW_STR_LIT("name"));
}

static void read_document(struct reader *r, const struct rw_yaml *document)
{
    if (is_group(document)) {
        read_group(r, document, RW_STR_LIT(""));
        return;
    }
    if (document->kind != RW_YAML_NULL)
        check_keys(r, document, "a file of rules", "groups, namespace");
    const bool names_space = read_text(r, document, "namespace").n > 0;
    const struct rw_str space = names_space ? read_name(r, document, "namespace") : RW_STR_LIT("");
    const struct rw_yaml *groups = read_list(r, document, "groups");
    for (const struct rw_yaml_item *item = groups->first; item; item = item->next)
        read_group(r, item->value, space);
}

int rw_rules_read(struct rw_slice text, struct rw_arena *arena, struct rw_rule_file *ret_file,
                  struct rw_err *ret_err)
{
    struct rw_yaml documents;
    if (text.n > 4 * (size_t)RW_RULES_FILE_BYTES_MAX) /* as it is written back, it may have grown */
        return rw_err_set(ret_err, RW_E_INVAL, "the file has more than 1 MiB of rules");
    const int rc = rw_yaml_read(text, arena, &documents, ret_err);
    return rc ? rc : rw_rules_of_documents(&documents, arena, ret_file, ret_err);
}

int rw_rules_of_documents(const struct rw_yaml *documents, struct rw_arena *arena,
                          struct rw_rule_file *ret_file, struct rw_err *ret_err)
{
    struct reader r = {.arena = arena};
    size_t n = 0;
    for (const struct rw_yaml_item *item = documents->first; item; item = item->next)
        n += is_group(item->value) ? 1 : read_list(&r, item->value, "groups")->n;
    if (n > RW_RULES_MAX)
        refuse(&r, 1, "the file", "has more than 5000 groups");
    r.file.groups = allocate(&r, n, sizeof(*r.file.groups));
    for (const struct rw_yaml_item *item = documents->first; item && r.file.groups;
         item = item->next)
        read_document(&r, item->value);
    if (r.err.code)
        *ret_err = r.err;
    else
        *ret_file = r.file;
    return r.err.code;
}

/* ---- queries and templates ---- */

static int check_templates(struct rw_pairs pairs, struct rw_err *ret_err)
{
    for (size_t i = 0; i < pairs.n; i++) {
        const char *problem = rw_template_problem_for_alert(pairs.at[i].value);
        if (problem)
            return rw_err_set(ret_err, RW_E_INVAL, "the template of %s: %s", pairs.at[i].name.p,
                              problem);
    }
    return RW_OK;
}

int rw_rules_check(const struct rw_rule_file *file, struct rw_err *ret_err)
{
    struct rw_err err;
    for (size_t i = 0; i < file->n_groups; i++) {
        const struct rw_rule_group *g = &file->groups[i];
        if (check_templates(g->labels, &err))
            return rw_err_set(ret_err, err.code, "group %.60s: %s", g->name.p, err.text);
        for (size_t k = 0; k < g->n_rules; k++) {
            const struct rw_rule *rule = &g->rules[k];
            if (!rule->is_recording &&
                (rw_condition_check(rule->expr, &err) || check_templates(rule->labels, &err) ||
                 check_templates(rule->annotations, &err)))
                return rw_err_set(ret_err, err.code, "line %d: rule %.40s: %s", rule->line,
                                  rule->name.p, err.text);
        }
    }
    return RW_OK;
}

const char *rw_rules_warning(const struct rw_rule_file *file)
{
    const char *warning = NULL;
    for (size_t i = 0; i < file->n_groups; i++)
        for (size_t k = 0; k < file->groups[i].n_rules; k++)
            if (file->groups[i].rules[k].is_recording)
                warning = "recording rules are kept but not evaluated: Rollway stores no metrics";
            else if (rw_condition_never_holds(file->groups[i].rules[k].expr))
                return "a rule that waits for a count below 1 can never fire: use absent_over_time";
            else if (rw_condition_has_doubtful_span(file->groups[i].rules[k].expr))
                warning = "in a rule's query, " RW_TYPED_WARNING;
    return warning;
}
