/* Describes a running cluster for backup, restore, mirror and promote, and records for each kind
 * of state whether the description is complete. */
#pragma once

#include "backup/source/outcome.h"
#include "backup/source/topics.h"
#include "client/admin/group_list.h"
#include "client/admin/tell.h"

#define RW_UNCLEAN_KEY "unclean.leader.election.enable"

/* Set the first two groups, and zero the rest. */
struct rw_source {
    struct rw_admin *admin;
    struct rw_arena *arena; /* for all results but `groups` */
    unsigned copied;        /* RW_STATE() of the kinds that the caller copies */
    unsigned required; /* those of them for which a missing permission on the cluster is an error */
    unsigned omitted;  /* kinds that are requested only to warn of them, and never fail */
    bool is_kafka;     /* as for rw_source_describe_settings() */

    /* Only for RW_STATE_TOPICS, RW_STATE_OFFSETS and rw_source_save(). */
    const struct rw_restore_args *args;
    const struct rw_seen_topics *cached; /* as for rw_seen_topics_ask() */
    struct rw_arena *groups_arena;
    bool requires_stable_offsets;
    /* Optional. An error that affects only some groups. It gets admin->tell_arg; the hint may be
     * NULL. */
    void (*tell_fault)(void *arg, const char *text, const char *hint);

    enum rw_state_outcome outcomes[RW_STATE_KINDS];
    struct rw_seen_topics topics;
    struct rw_group_list groups;
    const struct rw_describe_configs_response_resource *group_settings;
    int32_t n_group_settings, n_users;
    struct rw_saved_access access; /* ACLs, sorted, and quotas */
    bool can_list_acls;
};

/* Requests the kinds in their order, so committed offsets are older than the end offsets. */
RW_MUST int rw_source_describe(struct rw_source *s);
/* The next of the warnings about incomplete kinds, or NULL. *at begins as 0. */
const char *rw_source_next_warning(const struct rw_source *s, int *at);
/* Converts the description for the planner, with the topics that `includes` accepts. It gets
 * admin->tell_arg. */
void rw_source_save(const struct rw_source *s,
                    bool (*includes)(void *arg, const struct rw_seen_topic *t),
                    struct rw_saved_cluster *into);

enum { RW_OFFSET_UNKNOWN = -2 };

/* A committed offset in `groups`. -1: there is none. RW_OFFSET_UNKNOWN: the request has failed. */
int64_t rw_listed_offset(const struct rw_group_list *all, const char *group, const char *topic,
                         int32_t partition);

/* ---- for the files of this directory ---- */

RW_MUST int rw_source_ask_offsets(struct rw_source *s);
RW_MUST int rw_source_ask_group_settings(struct rw_source *s);
RW_MUST int rw_source_ask_acls(struct rw_source *s);
RW_MUST int rw_source_ask_quotas(struct rw_source *s);
RW_MUST int rw_source_count_users(struct rw_source *s);
RW_MUST int rw_source_probe_hidden_topics(struct rw_source *s);
RW_MUST int rw_source_probe_topic(struct rw_source *s, enum rw_state_kind kind, const char *name,
                                  bool *ret_may_exist);
__attribute__((format(printf, 3, 4))) void rw_source_fault(const struct rw_source *s,
                                                           const char *hint, const char *format,
                                                           ...);
