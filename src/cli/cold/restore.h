/* The steps of `rollway cold restore`. Each returns an exit code, and has told what went wrong. */
#pragma once

#include "broker/config/ownership.h"
#include "cli/connect.h"
#include "cold/state.h"
#include "wire/error.h"

#define RW_TAKE_OVER_KEY "rollway.cold.take.over"

/* Tells whether the bucket's schemas are newer than a backup's. */
struct rw_cold_schemas_age {
    int32_t highest_id;
    int64_t time_ms;
};

struct rw_cold_restore_args {
    const char *from;          /* the id of a life; NULL: see `life` */
    struct rw_uuid life;       /* the id that __consumer_offsets had; zero: the latest life */
    const char *const *topics; /* n_topics 0: all */
    int n_topics;
    int replicas; /* 0: as before */
    bool is_dry, no_acls, no_schemas, takes_over, is_forced;
    bool only_dates_schemas;                 /* another registry's topic is restored instead */
    struct rw_cold_schemas_age *ret_schemas; /* may be NULL */
    /* It is one step of another command. Topics that the state lacks are passed over, and if there
     * is nothing to restore, the result is RW_EXIT_NOT_FOUND without a word. */
    bool is_optional;
};

/* All steps. It prints the table of topics, but no JSON into another command's. */
int rw_cold_restore(struct rw_cli_client *client, struct rw_arena *arena,
                    const struct rw_cold_restore_args *args);

/* For a backup with tiered topics: fails with RW_EXIT_NOT_FOUND and the hint, and names the prefix,
 * unless the bucket has a state of the cluster whose __consumer_offsets had the id `life`. */
int rw_cold_restore_check_origin(struct rw_cli_client *client, struct rw_arena *arena,
                                 struct rw_uuid life, const char *hint);

struct rw_restored_topic {
    const struct rw_cold_state_topic *was;
    const char *name;
    int64_t *ends;   /* of its partitions, once their leaders have taken up the objects */
    int64_t records; /* offsets that it has */
    int64_t missing; /* offsets that the state knows and the bucket lacks */
    int32_t groups;
    int16_t replicas;
    bool is_new;  /* else an earlier restore has made it */
    bool is_same; /* that was of a backup, and has kept its id */
};

struct rw_restore {
    struct rw_cli *cli;
    struct rw_cli_client *client;
    struct rw_arena *arena;
    const struct rw_cold_restore_args *args;
    struct rw_ownership own;    /* this cluster's */
    struct rw_uuid own_life;    /* zero: it has none yet */
    struct rw_cold_life *lives; /* all others */
    size_t n_lives;
    bool lacks_origin; /* it is a copy, and the bucket has no state of what it is a copy of */
    struct rw_cold_state state;
    struct rw_cold_state_name from;
    struct rw_restored_topic *topics; /* those that are wanted */
    int32_t n_topics;
};

/* restore_state.c: prints the clusters that have a state in the bucket; chooses and loads one. */
int rw_restore_list_states(struct rw_restore *r);
int rw_restore_load_state(struct rw_restore *r);
/* Into r->state and r->from. */
int rw_restore_load_life(struct rw_restore *r, struct rw_uuid life);

/* take_over.c: refuses if a cluster lives that counts on the objects; makes this one their owner.
 */
int rw_restore_check_owners(struct rw_restore *r, int64_t *ret_latest_ms);
int rw_restore_take_over(struct rw_restore *r, int64_t latest_ms);

/* restore_settings.c. topic NULL: of all brokers. */
int rw_restore_set_key(struct rw_restore *r, const char *topic, const char *key,
                       struct rw_str value);
int rw_restore_get_key(struct rw_restore *r, const char *topic, const char *key,
                       struct rw_str *ret_value);
/* Adds to the settings of a topic that is to be created those that it had by the old cluster's
 * defaults, and would not have by this one's. They have room for as many more as the state has
 * defaults, and RW_RESTORE_GUARDS. */
enum { RW_RESTORE_GUARDS = 2 };
int rw_restore_add_defaults(struct rw_restore *r, struct rw_create_topics_request_topic *topic);
/* A topic from a backup gets the retention that it had in the end. */
int rw_restore_update_retention(struct rw_restore *r, const struct rw_restored_topic *t);

/* restore_topics.c: changes nothing, and refuses a topic that is there and is another. */
int rw_restore_plan_topics(struct rw_restore *r);
int rw_restore_topics(struct rw_restore *r);
/* RW_EXIT_PARTLY: the bucket lacks objects between others. */
int rw_restore_check_holes(struct rw_restore *r);

/* restore_schemas.c: those that the registry lacks; a dry run refuses conflicts, and tells. */
int rw_restore_schemas(struct rw_restore *r, bool is_dry);

/* restore_clients.c */
int rw_restore_acls_and_quotas(struct rw_restore *r);
int rw_restore_groups(struct rw_restore *r);
