/* What the commands share that restore into a running cluster. */
#pragma once

#include "backup/restore/restore.h"
#include "cli/connect.h"
#include "cli/progress_bar.h"

/* It must not be moved. */
struct rw_cli_restore {
    struct rw_cli_client *client;
    struct rw_admin admin;
    struct rw_progress progress;
    struct rw_restore_caller caller;
    struct rw_restore restore;
};

/* These return an exit code. This one reads --no-schemas, and the topics from this operand on. */
void rw_cli_restore_begin(struct rw_cli_restore *c, struct rw_cli_client *client, int first_topic,
                          struct rw_arena *arena);
int rw_cli_restore_read_replicas(struct rw_cli_restore *c);
/* Both, and the other options that `cluster restore` and `cold restore` share. */
int rw_cli_restore_init(struct rw_cli_restore *c, struct rw_cli_client *client, int first_topic,
                        struct rw_arena *arena);
/* The exit code for a result of the library. It tells what went wrong. */
int rw_cli_restore_status(struct rw_cli_restore *c, int rc);
void rw_cli_restore_print_plan(struct rw_cli *cli, const struct rw_restore_plan *plan);
/* The topics of a restore from the bucket. */
void rw_cli_restore_print_tiered(struct rw_cli *cli, const struct rw_restore *r, bool is_done);
