/*
 * A topic's routes: one on each line, as FILTER -> TOPIC. A log line goes to the topic of the first
 * route whose filter it matches, and otherwise stays in the topic that its sender named.
 */
#pragma once

#include "base/code.h"
#include "batch/batch.h"

/* With the named topic, the topics fill the lanes of a collector's spool. */
enum { RW_ROUTES_MAX = 64, RW_ROUTE_TOPICS_MAX = 15 };

struct rw_route_text {
    struct rw_str filter;
    struct rw_str topic; /* null: the line has no arrow, and all of it is in `filter` */
};

/* Takes the next route off *rest. Blank lines and those that begin with # are passed over. */
bool rw_route_text_next(struct rw_str *rest, struct rw_route_text *ret_route);

/* The topics that routes send lines to, each once, without the named one. They are numbered from 1
 * in this order, and the named topic has the number 0. */
struct rw_route_topics {
    struct rw_str names[RW_ROUTE_TOPICS_MAX];
    int n;
};

struct rw_route_topics rw_route_topics_of(struct rw_str routes, struct rw_str named);

/* Routes, compiled. One for each thread. */
struct rw_router;

struct rw_route_choice {
    int route; /* counted from 1; 0: none matches */
    int topic; /* its number */
};

/* Keeps a view of `named`. RW_E_INVAL says which route is wrong, and why. RW_E_NOMEM. */
RW_MUST int rw_router_new(struct rw_str routes, struct rw_str named, struct rw_router **ret_router,
                          struct rw_err *ret_err);
void rw_router_free(struct rw_router *r); /* NULL is fine */

/* What the caller knows of a line, which only saves time. All zero: nothing. */
struct rw_route_hints {
    struct rw_str body;  /* that it may be a view of; the same for all lines */
    struct rw_str level; /* that a search would find in it */
};

/* RW_E_NOMEM. */
RW_MUST int rw_router_choose(struct rw_router *r, const struct rw_record *record,
                             struct rw_route_hints hints, struct rw_route_choice *ret_choice);
