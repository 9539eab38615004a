/* Pruning, for `backup prune` and `cluster backup`. Both return an exit code. */
#pragma once

#include "backup/keep.h"
#include "cli/backup/choice.h"

#define RW_OPTIONS_OF_KEEPING                                                                      \
    {"keep-last", 0, RW_OPT_INT, "N", "keep the N newest generations", NULL},                      \
        {"keep-within", 0, RW_OPT_STRING, "TIME", "keep all within TIME of the newest", NULL},     \
        {"keep-daily", 0, RW_OPT_INT, "N", "keep the last generation of each of N days", NULL},    \
        {"keep-weekly", 0, RW_OPT_INT, "N", "keep the last generation of each of N weeks", NULL},  \
    {                                                                                              \
        "keep-monthly", 0, RW_OPT_INT, "N", "keep the last generation of each of N months", NULL   \
    }

struct rw_prune_args {
    struct rw_keep_rule rule; /* an empty one keeps all */
    const char *forgotten;    /* the id of one that goes in any case; may be NULL */
    bool is_dry;
    /* Told of each generation. why: NULL if it goes. */
    void (*tell)(void *arg, const struct rw_generation *g, const char *why);
    void *arg;
};

int rw_keep_rule_read(struct rw_cli *cli, struct rw_keep_rule *ret_rule);
/* The place is locked, unless the run is dry. Also removes what killed runs have left. */
int rw_prune(struct rw_backup_place *place, const struct rw_prune_args *args);
