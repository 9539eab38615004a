/* What the routes share. */
#pragma once

#include "alert/rules.h"
#include "broker/http/handler.h"

/* A body with rules, which a worker reads and checks. Zero-initialise and set the first group. */
struct rw_rules_body {
    struct rw_http_call *call;
    void (*then)(struct rw_rules_body *b); /* otherwise the call has been refused */
    struct rw_rule_file file;              /* in the call's arena */

    struct rw_job job;
    struct rw_err err;
};

void rw_rules_body_read(struct rw_rules_body *b);
/* False: it names several, and has been refused. */
bool rw_alerting_has_one_tenant(struct rw_http_call *call);

/* trial.c */
void rw_alerting_try(struct rw_http_call *call);
