/* What each controller knows by itself: all that can be had of a quorum without a leader. */
#pragma once

#include "cli/connect.h"

enum { RW_CLI_VIEWS_MAX = 32 };

struct rw_cli_view {
    struct rw_describe_quorum_response_own_view own; /* role null: the voter has not answered */
    struct rw_str host;                              /* of a voter; else null */
    int32_t port;
};

struct rw_cli_views {
    size_t n;
    struct rw_cli_view items[RW_CLI_VIEWS_MAX]; /* by node id */
    bool has_leader;                            /* some node leads, by its own word */
};

/* Asks the addresses that the command was given, the brokers that the client knows, and the voters
 * that these name. Who does not answer is passed over. */
void rw_cli_views_gather(struct rw_cli_client *c, struct rw_arena *arena,
                         struct rw_cli_views *ret_views);
/* There is such a controller, whether it has answered or not. */
void rw_cli_views_note(struct rw_cli_views *views, int32_t id);
void rw_cli_views_print(struct rw_cli *cli, const struct rw_cli_views *views);
void rw_cli_views_print_json(struct rw_cli *cli, const struct rw_cli_views *views);
