/* From a saved cluster and what the running one has, to the actions of a restore. */
#pragma once

#include "admin/settings.h"
#include "backup/plan/comparison.h"
#include "backup/plan/saved.h"

/* Is added to the name of an audit topic, as often as it takes to get one that was not saved. */
#define RW_RESTORED_AUDIT_SUFFIX ".restored"

#define RW_REPLACE_HINT "--replace restores it, and keeps the current records in another topic"

struct rw_restore_args {
    const char *const *topics; /* n_topics 0: all */
    int n_topics;
    const char *suffix;          /* of the topics' new names; NULL: none */
    int32_t replicas;            /* 0: as before */
    bool accepts_fewer_replicas; /* than before, if there are too few brokers */
    bool keeps_expired;
    bool no_acls, no_groups, no_alerts, no_schemas, no_cold;
    bool takes_over, is_forced;
    bool replaces, only_repairs;
    const char *excluded; /* from a mirror of all topics: comma-separated globs; NULL: none */
};

static inline bool rw_restore_names(const struct rw_restore_args *args, struct rw_str topic)
{
    for (int i = 0; i < args->n_topics; i++)
        if (rw_str_is(topic, args->topics[i]))
            return true;
    return false;
}

/* ---- what the running cluster has ---- */

struct rw_present_topic {
    const char *name; /* that the saved topic gets */
    bool exists;
    bool is_replaced; /* it then counts as absent, but has its id and settings */
    struct rw_uuid id;
    int32_t n_partitions, replicas;
    struct rw_known_settings settings;
    /* For each saved partition; 0 if it does not exist. They move as the plan is carried out. */
    int64_t *starts, *ends;
    enum rw_match match; /* the worst of its partitions */
};

/* Of a saved topic. In a restore of all, the brokers' own topics count too. */
struct rw_damaged_replica {
    const struct rw_damaged_replica *next;
    const char *topic;
    struct rw_uuid saved_id;
    int32_t partition, broker;
};

struct rw_present_cluster {
    int64_t now_ms;
    int32_t n_brokers;
    bool has_cold_storage;
    bool is_copy;                      /* config/ownership.h */
    bool hides_acls;                   /* from this user */
    struct rw_present_topic *topics;   /* one for each saved topic */
    const char *other_topic;           /* one of clients that is not among them; NULL: none */
    struct rw_known_settings defaults; /* that a new topic would inherit */
    struct rw_saved_access access;     /* sorted ACLs, and a resource for each saved one */
    const struct rw_damaged_replica *damaged;
};

/* It is the saved topic, begins with its objects, or is being restored from it. */
bool rw_topic_stems_from(const struct rw_saved_topic *was, const struct rw_present_topic *is);
/* Or a finished restore has made it from that one. */
bool rw_topic_descends_from(const struct rw_saved_topic *was, const struct rw_present_topic *is);
/* Its last restore was from this state of the source. */
bool rw_topic_is_of_moment(const struct rw_saved_cluster *saved, const struct rw_saved_topic *was,
                           const struct rw_present_topic *is);
/* Whether its `match` has to come from all its records. Else each partition's last one will do. */
bool rw_restore_compares_all(const struct rw_saved_cluster *saved, const struct rw_saved_topic *was,
                             const struct rw_present_topic *is);
/* --replace may delete it, once its records are copied. */
bool rw_topic_is_replaceable(const struct rw_saved_topic *was, const struct rw_present_topic *is);
/* And does, because it is not a beginning of the saved topic that is safe from producers. */
bool rw_topic_needs_replacing(const struct rw_saved_cluster *saved,
                              const struct rw_saved_topic *was, const struct rw_present_topic *is);
/* The saved topic began as a copy of it. */
bool rw_topic_is_original_of(const struct rw_saved_topic *was, const struct rw_present_topic *is);
/* It exists, and only its `match` tells whether a mirror may continue it. */
bool rw_mirror_compares(const struct rw_saved_cluster *saved, const struct rw_saved_topic *was,
                        const struct rw_present_topic *is);

/* ---- the plan ---- */

enum rw_topic_fate {
    RW_TOPIC_CREATED,
    RW_TOPIC_CONTINUED, /* the cluster has a beginning of it, or an empty topic of its name */
    RW_TOPIC_KEPT,      /* the cluster has all of it, or has promoted it */
    RW_TOPIC_REPLACED,  /* the cluster has its successor */
    RW_TOPIC_REFUSED
};

struct rw_planned_settings {
    struct rw_pair *at; /* a null value deletes one */
    size_t n;
    bool has_restore_marks; /* they close or open the topic for a restore: see admin/restoring.h */
};

struct rw_planned_topic {
    const struct rw_saved_topic *was;
    const struct rw_present_topic *is;
    enum rw_topic_fate fate;
    bool is_repaired;
    bool is_expiring; /* by their timestamps, its records are past half of their retention */
    const char *why;  /* it is refused */
    int32_t replicas;
    int64_t offsets, groups;         /* to copy; that have positions in it */
    struct rw_planned_settings gets; /* before its records */
    struct rw_str largest_batch;     /* its RW_CLOSING_KEY afterwards; null: inherited */
};

enum rw_action_kind {
    RW_DO_REPAIR,            /* damaged */
    RW_DO_ADD_ACLS,          /* acls, n */
    RW_DO_ADD_QUOTA,         /* quota */
    RW_DO_ADD_USER,          /* user */
    RW_DO_CONFIGURE,         /* of, settings */
    RW_DO_ADD_SCHEMAS,       /* those that the registry lacks, and the floor of its ids */
    RW_DO_TELL,              /* text, about the action that follows */
    RW_DO_CREATE,            /* topic, settings */
    RW_DO_RESTART_RETENTION, /* topic */
    RW_DO_ADD_PARTITIONS,    /* topic */
    RW_DO_COPY_RECORDS,      /* topic */
    RW_DO_TAKE_UP,           /* topic */
    RW_DO_TAKE_OVER,
    RW_DO_SET_POSITIONS, /* positions, n: of one group, each as rw_restore_position() says */
    RW_DO_OPEN,          /* topic, of, settings */
    RW_DO_ADD_ALERT_RULES
};

struct rw_action {
    enum rw_action_kind kind;
    size_t topic, n;
    struct rw_resource of;
    union {
        struct rw_planned_settings settings;
        const struct rw_damaged_replica *damaged;
        const struct rw_acl *acls;
        const struct rw_saved_quota *quota;
        const struct rw_user_scram_credential_record *user;
        const struct rw_saved_position *positions;
        const char *text;
    };
};

struct rw_restore_warnings {
    const char **at;
    size_t n;
};

struct rw_restore_plan {
    struct rw_planned_topic *topics; /* one for each saved topic */
    struct rw_action *actions;
    size_t n_topics, n_actions;
    size_t n_for_access; /* the first actions; the next one is RW_DO_ADD_SCHEMAS */
    struct rw_restore_warnings warnings;

    struct {
        int code; /* not 0: nothing is to be done */
        const char *text, *hint;
    } refusal;
};

/*
 * A restore adds only what is absent. So whichever of its actions were carried out, the next plan
 * leads to the same cluster.
 *
 *   the cluster   lacks it             has it                    has another
 *   topic         is created           is continued, or kept     is refused (topics.c)
 *   setting       is set (settings.c)  stays                     stays
 *   position      is set               stays                     stays, but moves forward in a
 *                                                                topic whose records are copied
 *   user          is added             gets its other mechanism  stays, with a warning
 *   ACL           is added             stays                     both hold
 *   quota         is set               stays                     stays, with a warning
 *   schema        is added             stays                     stops the restore
 *   alert rule    is added             stays                     stays
 *
 * Positions, schemas and alert rules are compared when their action has its turn, by
 * rw_restore_position(), backup/schemas/merge.h and the ruler. The plan lies in the arena, and
 * points into its inputs.
 */
void rw_restore_plan(const struct rw_saved_cluster *saved, const struct rw_present_cluster *present,
                     const struct rw_restore_args *args, struct rw_arena *arena,
                     struct rw_restore_plan *ret_plan);

/* Plans t->gets again for a topic that is created, after t->is has changed. */
void rw_restore_plan_settings(const struct rw_saved_cluster *saved,
                              const struct rw_present_cluster *present,
                              const struct rw_restore_args *args, struct rw_arena *arena,
                              struct rw_planned_topic *t, struct rw_restore_warnings *ret_warnings);

static inline bool rw_topic_is_written(const struct rw_planned_topic *t)
{
    return t->fate == RW_TOPIC_CREATED || t->fate == RW_TOPIC_CONTINUED;
}

static inline bool rw_topic_is_renamed(const struct rw_saved_topic *was,
                                       const struct rw_present_topic *is)
{
    return strcmp(was->name, is->name) != 0;
}

/* The offset to commit in a partition that ends at `end`. -1, also for `present`: none. */
int64_t rw_restore_position(const struct rw_saved_cluster *saved, const struct rw_planned_topic *t,
                            int64_t offset, int64_t present, int64_t end);

/* For a restore from two moments. If a topic is only in the earlier one, it lacks what a job has
 * made of later records. So the positions of `later` go back, and each such group is named.
 * A topic that was made anew in between gets its successor. One that is in both takes no writes
 * until it has the records of both. */
void rw_restore_join(struct rw_saved_cluster *earlier, struct rw_saved_cluster *later,
                     struct rw_arena *arena, struct rw_restore_warnings *ret_warnings);
