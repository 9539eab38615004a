/* The functions of templates. Every value is a text: numbers, times and JSON too. */
#pragma once

#include "logql/pipeline.h"

enum { RW_TEMPLATE_ARGUMENTS_MAX = 24 };

struct rw_template_call {
    struct rw_logql_pipeline *pipeline;
    int variant;
    struct rw_str args[RW_TEMPLATE_ARGUMENTS_MAX + 1];
    int n;
    struct rw_buf out;
    bool is_number; /* the result */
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

/* As in __timestamp__.Hour. The time is their last argument. */
extern const struct rw_template_function rw_template_time_methods[];

/* The number 0 is false, unlike the text "0". It is known by this address. */
extern const char rw_template_zero[];

/* Marks the line with __error__; the query goes on. */
static inline void rw_template_fail(struct rw_template_call *c, const char *details)
{
    rw_logql_set_error(c->pipeline, "TemplateFormatErr", details);
    c->pipeline->template_failed = true;
}

void rw_template_printf(struct rw_template_call *c);
bool rw_template_is_true(struct rw_str value);
/* 0 when it is none. */
double rw_template_number(struct rw_str text);
