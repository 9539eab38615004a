/* The labels that a selection's result depends on. A pipeline may skip all others. Pure. */
#pragma once

#include "logql/logql.h"
#include "search/short_text.h"

enum { RW_LOGQL_PROJECTION_MAX = 64 };

struct rw_logql_projection {
    bool needs_all;                               /* if set, the other members mean nothing */
    struct rw_str names[RW_LOGQL_PROJECTION_MAX]; /* views of the syntax tree */
    size_t n;
    bool has_service, has_level, has_severity_number;
    bool reads_detected_level; /* by its own name, not just in place of a missing `level` */
};

/* For a log query, these are the labels that decide whether a line passes. */
void rw_logql_projection_init(struct rw_logql_projection *p, const struct rw_logql_expr *leaf);
void rw_logql_projection_add(struct rw_logql_projection *p, struct rw_str name);
/* Adds at least the labels that a template reads. Defined in template/interpret.c. */
void rw_logql_projection_add_template(struct rw_logql_projection *p, struct rw_str source);

/* Returns the projection's copy of the name, or a null string. */
static inline struct rw_str rw_logql_projection_find(const struct rw_logql_projection *p,
                                                     struct rw_str name)
{
    for (size_t i = 0; i < p->n; i++)
        if (p->names[i].n == name.n && rw_short_text_eq(p->names[i], name))
            return p->names[i];
    return RW_STR_NULL;
}
