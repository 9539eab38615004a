/* The steps of `rollway cold restore`. Each returns an exit code, and has told what went wrong. */
#pragma once

#include "cli/connect.h"
#include "cold/state.h"
#include "wire/error.h"

struct rw_restored_topic {
    const struct rw_cold_state_topic *was;
    const char *name;
    int64_t *ends;   /* of its partitions, once their leaders have taken up the objects */
    int64_t records; /* offsets that it has */
    int64_t missing; /* offsets that the state knows and the bucket lacks */
    int32_t groups;
    int16_t replicas;
    bool is_new; /* else an earlier restore has made it */
};

struct rw_restore {
    struct rw_cli *cli;
    struct rw_cli_client *client;
    struct rw_arena *arena;
    struct rw_cold_state state;
    struct rw_cold_state_name from;
    struct rw_restored_topic *topics; /* those that are wanted */
    int32_t n_topics;
};

/* restore_state.c: prints the clusters that have a state in the bucket; chooses and loads one. */
int rw_restore_list_states(struct rw_restore *r);
int rw_restore_load_state(struct rw_restore *r);

/* restore_topics.c: changes nothing, and refuses a topic that is there and is another. */
int rw_restore_plan_topics(struct rw_restore *r);
int rw_restore_topics(struct rw_restore *r);
/* RW_EXIT_PARTLY: the bucket lacks objects between others. */
int rw_restore_check_holes(struct rw_restore *r);

/* restore_clients.c */
int rw_restore_acls_and_quotas(struct rw_restore *r);
int rw_restore_groups(struct rw_restore *r);
