/* What was seen of a cluster. An answer that is NULL was not asked for, or did not come. */
#pragma once

#include "meta/image.h"
#include "wire/messages.h"

/* These travel with the troubles in DescribeCluster, but are only warnings: it may be meant so. */
#define RW_CAUSE_OPEN_PORTS "open_ports"
/* So is alerts_undelivered with this text. Released nodes send it too, so it must not change. */
#define RW_NO_RECEIVER_TEXT "alerts go nowhere: set rollway.alerts.alertmanager.urls"

struct rw_health_broker {
    int32_t id;
    bool is_fenced, is_in_maintenance;
    bool is_silent;                                  /* the question for its troubles timed out */
    bool is_stranger;                                /* another cluster has answered it */
    const struct rw_describe_cluster_response *told; /* that answer */
    struct rw_str rack;                              /* null or empty: none */

    /* Of one that is not fenced. */
    const char *why_unreachable; /* NULL: it answers */
    const char *open_listeners;  /* of one that tells no troubles; NULL: none */
    const struct rw_describe_log_dirs_response *disks;
    const struct rw_list_offsets_response *offsets;
    const char *why_no_offsets;
    const struct rw_list_groups_response *groups;
    const struct rw_list_transactions_response *transactions;
};

struct rw_health_topic {
    const char *name;    /* NULL: the user may not see it */
    int32_t in_sync_min; /* 0: not known */
    unsigned weakenings; /* of its own settings, by rw_weakenings_find() */
    bool hides_settings; /* the user may not read them */
    int32_t n_partitions;
    struct rw_meta_partition *partitions;
    bool is_being_restored;
    struct rw_uuid id; /* zero: not known */
};

struct rw_health_facts {
    int32_t n_brokers, n_topics;
    struct rw_health_broker *brokers; /* all that are registered, or have a replica */
    struct rw_health_topic *topics;
    const char *why_no_topics;
    bool lacks_topics; /* there are more, which the user may not see */
    /* The question is whether a rolling restart may continue, which concerns nodes and records. */
    bool is_between_restarts;

    /* Both are NULL where there is a controller but no quorum, as with ZooKeeper. */
    const struct rw_describe_quorum_response *quorum;
    const char *why_no_controller;
    /* A broker's answer that has the troubles of the controllers too. */
    const struct rw_describe_cluster_response *of_controllers;

    int32_t moving;                /* partitions */
    int16_t level, possible_level; /* meta/levels.h */
};

/* NULL: it is not among them. */
static inline struct rw_health_broker *rw_health_broker(const struct rw_health_facts *f, int32_t id)
{
    for (int32_t i = 0; i < f->n_brokers; i++)
        if (f->brokers[i].id == id)
            return &f->brokers[i];
    return NULL;
}

/* `told` may be NULL. */
static inline bool rw_health_has_trouble(const struct rw_describe_cluster_response *told,
                                         int32_t node, const char *cause)
{
    for (int32_t i = 0; told && i < told->n_troubles; i++)
        if (told->troubles[i].node_id == node && rw_str_is(told->troubles[i].cause, cause))
            return true;
    return false;
}
