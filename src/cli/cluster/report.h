/* What the files of `rollway cluster report` share. */
#pragma once

#include "cli/connect.h"

#define RW_REPORT_FOLDER "rollway-report"

struct rw_report {
    struct rw_cli_client *client;
    struct rw_arena *arena;
    int64_t deadline_us; /* the command's */
    int64_t time_s;
    struct rw_buf tar;
    struct rw_buf gaps; /* a line for each thing that is missing */
    bool is_partial;    /* something is missing that should have been there */
};

/* ---- report.c ---- */

/* The requests that follow get so long together: no part may use up the time of the others. */
void rw_report_allow(struct rw_report *r, int64_t us);
/* node -1: it is about the whole cluster. Takes the text. */
void rw_report_add(struct rw_report *r, int32_t node, const char *name, struct rw_buf *text);
/* is_expected: such a node never has it. */
__attribute__((format(printf, 3, 4))) void rw_report_gap(struct rw_report *r, bool is_expected,
                                                         const char *format, ...);
/* Leaves out the defaults unless `all`. */
void rw_report_print_settings(struct rw_buf *out,
                              const struct rw_describe_configs_response_resource *settings,
                              bool all);
/* Health, partitions, settings of topics, and moves. */
void rw_report_cluster(struct rw_report *r);

/* ---- report_nodes.c ---- */

/* Each node's files, and the quorum. Fails if no broker answers, or the user lacks the rights. */
RW_MUST int rw_report_nodes(struct rw_report *r);
