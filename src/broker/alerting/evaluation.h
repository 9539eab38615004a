/* One rule at one time: its searches, its findings, and the lines of those that begin to fire. */
#pragma once

#include "alert/findings.h"
#include "auth/principal.h"
#include "base/uuid.h"
#include "broker/search/search.h"
#include "broker/shard.h"

struct rw_evaluation;

struct rw_evaluation_result {
    struct rw_err err;
    struct rw_err gap; /* why `found` may lack something */
    struct rw_findings found;
    int64_t window_ms;
    const char *warning; /* static; why it may have seen too little. May be NULL */
    /* Lacking: a selector of LogQL matches none. */
    enum { RW_STREAMS_UNKNOWN, RW_STREAMS_FINE, RW_STREAMS_LACKING } streams;
    bool has_matches, matches_only_stored; /* some selection of LogQL (logql/stored_probe.h) */
};

/* All of it is copied. */
struct rw_evaluation_args {
    struct rw_rule_place place;
    const struct rw_principal *who;
    int64_t at_ms; /* before the group's query_offset */
    void *arg;
    bool (*wants_lines)(void *arg, struct rw_str labels);
    /* Always later. The evaluation ends when it returns. */
    void (*done)(void *arg, const struct rw_evaluation_result *result);
    /* Whether the topic could be searched earlier. May be NULL. */
    bool (*knows_topic)(void *arg, const char *topic);
    /* With the last: whether the topic has stopped holding logs. 1, 0 or RW_E_NOMEM. */
    int (*has_lost_topic)(void *arg, struct rw_uuid topic_id, bool holds_logs);
    bool probes; /* if nothing is found, it looks whether the selectors match any stream */
};

/* On the front shard. NULL: no memory. */
struct rw_evaluation *rw_evaluation_begin(struct rw_shard *s,
                                          const struct rw_evaluation_args *args);
/* No callback follows. Not from inside one. */
void rw_evaluation_cancel(struct rw_evaluation *e);
