/* Collects the labels that a query reads, and the labels that their values depend on. */
#include "logql/projection.h"

static bool has(const struct rw_logql_projection *p, const char *name)
{
    return rw_logql_projection_find(p, rw_str(name)).p != NULL;
}

void rw_logql_projection_add(struct rw_logql_projection *p, struct rw_str name)
{
    const struct rw_str suffix = RW_STR_LIT("_extracted");
    while (!rw_logql_projection_find(p, name).p) {
        /* "extracted" results from a clash of empty names. */
        if (p->n == RW_LOGQL_PROJECTION_MAX || rw_str_is(name, "extracted")) {
            p->needs_all = true;
            return;
        }
        p->names[p->n++] = name;
        /* x_extracted is a parser's x where the record has a label x. */
        if (name.n > suffix.n &&
            rw_str_eq((struct rw_str){name.p + name.n - suffix.n, suffix.n}, suffix))
            name.n -= suffix.n;
    }
}

static void add_conditions(struct rw_logql_projection *p, const struct rw_logql_condition *c)
{
    for (; c; c = c->next) {
        if (c->name.n > 0)
            rw_logql_projection_add(p, c->name);
        add_conditions(p, c->child);
    }
}

static void add_stage(struct rw_logql_projection *p, const struct rw_logql_stage *stage)
{
    add_conditions(p, stage->condition);
    if (stage->kind == RW_LOGQL_UNWRAP)
        rw_logql_projection_add(p, stage->text);
    if (stage->kind == RW_LOGQL_LINE_FORMAT)
        rw_logql_projection_add_template(p, stage->text);
    for (const struct rw_logql_item *item = stage->items; item; item = item->next) {
        add_conditions(p, item->only);
        if (item->renames)
            rw_logql_projection_add(p, item->text);
        else if (stage->kind == RW_LOGQL_LABEL_FORMAT)
            rw_logql_projection_add_template(p, item->text);
    }
}

void rw_logql_projection_init(struct rw_logql_projection *p, const struct rw_logql_expr *leaf)
{
    *p = (struct rw_logql_projection){.needs_all =
                                          leaf->kind == RW_LOGQL_RANGE && !leaf->grouping.only};
    for (const struct rw_logql_item *item = leaf->grouping.names; item; item = item->next)
        rw_logql_projection_add(p, item->name);
    for (const struct rw_logql_stage *stage = leaf->selection->stages; stage; stage = stage->next)
        add_stage(p, stage);
    p->has_service = has(p, "service_name");
    p->has_level = has(p, "level");
    p->has_severity_number = has(p, "severity_number");
    p->reads_detected_level = has(p, "detected_level");
    if (p->has_level)
        rw_logql_projection_add(p, RW_STR_LIT("detected_level"));
    if (has(p, "__error_details__")) /* only the first error sets the details */
        rw_logql_projection_add(p, RW_STR_LIT("__error__"));
}
