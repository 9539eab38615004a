/* The metadata quorum as commands see and change it. Errors are in client->err. */
#pragma once

#include "cli/connect.h"

struct rw_cli_quorum_member {
    int32_t id;
    struct rw_uuid directory; /* zero: a broker that keeps no copy of the log, and cannot vote */
    bool is_voter;
    int64_t lag;        /* committed records that it lacks; -1: not known */
    int64_t silent_ms;  /* since its last fetch; -1: not known */
    struct rw_str host; /* of a voter; else null */
    int32_t port;
};

struct rw_cli_quorum {
    int32_t leader, epoch;
    int64_t committed;
    int32_t n;
    struct rw_cli_quorum_member *members; /* the voters first */
};

RW_MUST int rw_cli_quorum_members(struct rw_cli_client *c, struct rw_arena *arena,
                                  struct rw_cli_quorum *ret_quorum);
/* (cmd_quorum.c) */
void rw_cli_quorum_print_json(struct rw_cli *cli, const struct rw_cli_quorum *q);
/* Both return when the change is committed, and do nothing if it is made already. */
RW_MUST int rw_cli_quorum_add(struct rw_cli_client *c, struct rw_arena *arena, int32_t node);
RW_MUST int rw_cli_quorum_remove(struct rw_cli_client *c, struct rw_arena *arena, int32_t node);
