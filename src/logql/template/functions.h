/* The functions of templates. Every value is written as a text: numbers, times and JSON too. A
 * value that is no string in Go is "typed": the number 0 and the boolean false are false, but the
 * labels "0" and "false" are true. */
#pragma once

#include "logql/pipeline.h"

enum { RW_TEMPLATE_ARGUMENTS_MAX = 24 };

struct rw_template_call {
    struct rw_logql_pipeline *pipeline;
    int variant;
    struct rw_str args[RW_TEMPLATE_ARGUMENTS_MAX + 1];
    bool typed[RW_TEMPLATE_ARGUMENTS_MAX + 1]; /* of each */
    int n;
    struct rw_buf out;
    bool is_typed; /* the result */
};

/* A table of these ends with NULL. */
struct rw_template_function {
    const char *name;
    int arity; /* -n: at least n */
    void (*apply)(struct rw_template_call *c);
    int variant; /* where `apply` serves several names */
};

extern const struct rw_template_function rw_template_texts[], rw_template_numbers[],
    rw_template_times[];

/* Only in the templates of alerts. */
extern const struct rw_template_function rw_template_alerts[];

/* As in __timestamp__.Hour. The time is their last argument. */
extern const struct rw_template_function rw_template_time_methods[];

/* Marks the line with __error__; the query goes on. */
static inline void rw_template_fail(struct rw_template_call *c, const char *details)
{
    rw_logql_set_error(c->pipeline, "TemplateFormatErr", details);
    c->pipeline->template_failed = true;
}

/* With `skips` it calls no function. Failures are in the pipeline. */
struct rw_str rw_template_interpret(struct rw_logql_pipeline *p, struct rw_str source, bool skips);
void rw_template_printf(struct rw_template_call *c);
bool rw_template_is_true(struct rw_str value, bool is_typed);
/* The members of a JSON object, the elements of an array; -1: it is neither. */
int32_t rw_template_count_items(struct rw_str json);
void rw_template_put_truth(struct rw_template_call *c, bool is_true);
/* 0 when it is none. */
double rw_template_number(struct rw_str text);
