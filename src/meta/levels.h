/* Feature levels (KIP-584): what a cluster begins with, and which records its level allows. */
#pragma once

#include "meta/decide.h"

#define RW_METADATA_VERSION "metadata.version"

/* Levels of metadata.version that brought a field. */
enum { RW_METADATA_SHUTDOWN_STATE = 7, RW_METADATA_DIRECTORIES = 17 };

static inline bool rw_meta_has_directories(const struct rw_meta *meta)
{
    return rw_meta_feature(meta, RW_METADATA_VERSION) >= RW_METADATA_DIRECTORIES;
}

/*
 * Rollway's own feature says what its nodes may store and send. Apache Kafka's controllers end at a
 * FeatureLevelRecord that they do not know, so it is stored as a setting of all brokers.
 */
#define RW_OWN_FEATURE "rollway.version"

enum {
    RW_LEVEL_TRUST =
        1, /* eligible replicas, reports of logs, voters that are known by their disks */
    RW_LEVEL_COLD = 2, /* topics with records in a bucket */
    RW_LEVEL_LATEST = RW_LEVEL_COLD
};

/* What every node of the cluster understands. */
static inline int16_t rw_meta_level(const struct rw_meta *meta)
{
    return meta->level;
}
/* What one broker understands. b may be NULL. */
int16_t rw_meta_broker_level(const struct rw_meta_broker *b);

/* A broker or voter that lacks this level of a feature, running or not; -1: all have it. */
int32_t rw_meta_find_node_below(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                const char *feature, int16_t level, struct rw_arena *arena);

/* Raises the level to the highest that every broker and voter has. RW_E_NOMEM. */
RW_MUST int rw_decide_level(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                            struct rw_meta_records *list);
RW_MUST int rw_meta_add_level(struct rw_meta_records *list, int16_t level);

/* The levels of a new cluster; nothing where there is a metadata.version. RW_E_NOMEM. */
RW_MUST int rw_decide_first_features(const struct rw_meta *meta, struct rw_meta_records *list);
