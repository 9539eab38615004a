/* From the cluster to items. */
#pragma once

#include "cli/alert/alert.h"
#include "cli/connect.h"
#include "cli/declared/items.h"

/* The two ways to a cluster: alert rules go through a broker's HTTP port. */
struct rw_declared_cluster {
    struct rw_cli_client *client;
    struct rw_ruler_client ruler;
};

/* Which items are wanted, so that nobody needs rights on other teams' topics and groups. */
struct rw_selection {
    const struct rw_items *named; /* sorted; may be NULL */
    struct rw_patterns patterns;
    bool is_all;
};

/* Adds the selected items of one section, unsorted. An exit code, after printing a failure. */
int rw_declared_fetch(struct rw_declared_cluster *c, enum rw_section section,
                      const struct rw_selection *wanted, struct rw_items *all);
