/* What is wrong with a cluster, found out with Kafka's requests alone. */
#pragma once

#include "cli/connect.h"

enum { RW_HEALTH_PROBLEMS_MAX = 50 };

struct rw_health {
    int brokers, unreachable; /* the first counts the second */
    int partitions, leaderless, offline, under_min_isr, under_replicated, moving;
    bool controller;
    const char *problems[RW_HEALTH_PROBLEMS_MAX]; /* the first ones */
    int n_problems;                               /* all; 0: healthy */
    const char *warnings[RW_HEALTH_PROBLEMS_MAX]; /* it is healthy all the same */
    int n_warnings;
    const char *notes[RW_HEALTH_PROBLEMS_MAX]; /* nothing is wrong, but something is under way */
    int n_notes;
};

/* Fails only if no broker answers. */
RW_MUST int rw_health_examine(struct rw_cli_client *c, struct rw_arena *arena,
                              struct rw_health *ret_health);
/* For people. (cmd_health.c) */
void rw_health_print(struct rw_buf *out, const struct rw_health *h);
