/*
 * The cluster metadata as one broker (one shard) knows it: topics, partitions, settings, brokers,
 * features, producer ids. Built by nothing but rw_meta_apply() from the records of the metadata
 * log, so that the same records give the same image everywhere, live and at replay. Not
 * thread-safe: each shard has its own.
 */
#pragma once

#include "auth/acls.h"
#include "auth/quotas.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/map.h"
#include "base/slice.h"
#include "base/uuid.h"

#define RW_META_NO_LEADER (-1)

/* KIP-704: the leader was elected though it was not in sync, and has not said that it is ready. */
enum { RW_META_RECOVERED = 0, RW_META_RECOVERING = 1 };

/* Its lists lie in one allocation, which every change of them replaces. */
struct rw_meta_partition {
    int32_t leader;
    int32_t leader_epoch;
    int32_t partition_epoch;
    int32_t n_replicas, n_isr;
    int32_t n_adding, n_removing;     /* of the replicas, while a reassignment goes on */
    int32_t n_eligible, n_last_known; /* KIP-966; see plan.h */
    int32_t unclean_epoch;            /* no later leader epoch began with an unclean election */
    int32_t unheard_epoch;            /* the last whose election was in doubt (recovery.h), or 0 */
    int8_t recovery_state;
    int32_t *replicas, *isr, *adding, *removing, *eligible, *last_known;
    struct rw_uuid *directories; /* the data directory of each replica; zero: not known */
};

/* trash.h. Zero, unless the topic is in the trash or about to be. */
struct rw_meta_trash_times {
    int64_t deleted_ms, erase_ms;
};

/* The last undeletion of a topic. Zero: there was none. */
struct rw_meta_undeletion {
    int32_t epoch; /* records of lower leader epochs are from before the deletion */
    int64_t ms;
};

struct rw_meta_topic {
    struct rw_uuid id;
    char *name;
    int32_t n_partitions, cap_partitions;
    struct rw_meta_partition *partitions;
    size_t n_configs;
    struct rw_pair *configs; /* the topic's own, canonical, in order of their setting */
    /* The offset of the record that last switched its tiering off. 0: there is none, or it lies
     * below the snapshot that the image began with. */
    int64_t untiered_at;
    bool has_default_isr_of_2; /* replication.h */
    struct rw_meta_trash_times trash;
    struct rw_meta_undeletion undeleted;
};

struct rw_meta_endpoint {
    char *name; /* of the listener */
    char *host;
    uint16_t port;
    int16_t security_protocol;
};

/* The levels of a feature that a broker can work with. */
struct rw_meta_range {
    char *name;
    int16_t min, max;
};

struct rw_meta_broker {
    int32_t id;
    int64_t epoch;              /* the offset of its registration */
    struct rw_uuid incarnation; /* new with every start; zero: written before there were clusters */
    bool fenced;                /* it does not serve: starting, stopped or not heard of */
    bool in_controlled_shutdown;
    char *rack;       /* NULL: none */
    const char *host; /* of the first endpoint; "" without one */
    int32_t port;
    int32_t n_endpoints, n_ranges, n_directories;
    struct rw_meta_endpoint *endpoints;
    struct rw_meta_range *ranges;
    struct rw_uuid *directories;
};

/* A finalized feature; its level is above 0. */
struct rw_meta_feature {
    char *name;
    int16_t level;
};

#define RW_META_ALL_BROKERS (-1)

/* Settings that one broker, or all of them, got while they ran. */
struct rw_meta_broker_configs {
    int32_t id; /* RW_META_ALL_BROKERS: the cluster's defaults */
    size_t n_configs;
    struct rw_pair *configs; /* as a topic's */
};

/* A record for Apache Kafka. (kafka_only_records.h) */
struct rw_meta_kept {
    int16_t type;
    struct rw_slice value; /* the whole record; its own memory */
    struct rw_slice key;   /* the part of it that says what it is about */
};

/* How the record that was read last was written. */
struct rw_meta_foreign {
    int16_t type, version;
};

struct rw_meta {
    struct rw_map by_name, by_id;
    struct rw_map by_folded; /* by name, ignoring case, '.' and '_' being the same */
    size_t n_brokers;
    struct rw_meta_broker *brokers; /* by id */
    size_t n_broker_configs;
    struct rw_meta_broker_configs *broker_configs; /* in order of their first setting */
    struct rw_map group_configs;                   /* group_configs.h */
    size_t n_features;
    struct rw_meta_feature *features; /* in order of their first setting */
    int16_t level;                    /* of Rollway's own feature (levels.h) */
    struct rw_acls acls;
    struct rw_map scrams; /* security.h */
    struct rw_quotas quotas;
    uint64_t security_changes; /* grows when ACLs or users change */
    int64_t next_producer_id;
    size_t n_partitions; /* over all topics */
    size_t n_removed;    /* ids of deleted topics: their directories may still have to go */
    size_t cap_removed;
    struct rw_uuid *removed; /* in order of their deletion */
    struct rw_map trash;     /* trash.h; by id */
    /* A topic was undeleted since the owner last cleared this. Release 0.6.0 replays that, but then
     * writes snapshots that delete the topic. So a snapshot must replace these records. */
    bool has_undeleted;
    size_t n_deleted, cap_deleted;
    struct rw_meta_deleted *deleted; /* deleted.h; in order of their deletion */
    size_t n_kept, cap_kept;
    struct rw_meta_kept *kept;
    bool in_transaction; /* of the metadata log; its records so far: */
    struct rw_buf transaction;
    struct rw_meta_foreign foreign;
    int64_t replayed; /* the offset of the record that rw_meta_replay_batches() read last */
    /* Set by its owner. Others go by the same records, so one of an unknown type is an error: to
     * pass over it would make images differ in silence. A node alone keeps it for Apache Kafka. */
    bool is_shared;
};

void rw_meta_init(struct rw_meta *m);
void rw_meta_deinit(struct rw_meta *m);

/* NULL when there is none. */
struct rw_meta_topic *rw_meta_topic(const struct rw_meta *m, struct rw_str name);
/* One whose name differs from this at most in '.' and '_'. NULL: none. */
struct rw_meta_topic *rw_meta_topic_like(const struct rw_meta *m, struct rw_str name);
/* One whose name differs from this at most in letter case. NULL: none. */
struct rw_meta_topic *rw_meta_topic_in_any_case(const struct rw_meta *m, struct rw_str name);
struct rw_meta_topic *rw_meta_topic_by_id(const struct rw_meta *m, struct rw_uuid id);
bool rw_meta_was_removed(const struct rw_meta *m, struct rw_uuid id);
/* The directories of all but the first `keep` removed topics are gone. */
void rw_meta_forget_removed(struct rw_meta *m, size_t keep);
/* Forgets all removed topics but the latest `keep`. */
void rw_meta_age_removed(struct rw_meta *m, size_t keep);
const struct rw_meta_broker *rw_meta_broker(const struct rw_meta *m, int32_t id);
/* NULL: there is no such topic or partition. */
const struct rw_meta_partition *rw_meta_partition(const struct rw_meta *m, struct rw_uuid topic_id,
                                                  int32_t index);
/* NULL: it has no listener of that name, or b is NULL. */
const struct rw_meta_endpoint *rw_meta_endpoint(const struct rw_meta_broker *b,
                                                const char *listener_name);
/* May be a leader or join an in-sync set (KIP-841). b may be NULL. */
static inline bool rw_meta_is_active(const struct rw_meta_broker *b)
{
    return b && !b->fenced && !b->in_controlled_shutdown;
}
/* Where a broker is in a list of a partition; -1: nowhere. */
int32_t rw_meta_index_of(const int32_t *ids, int32_t n, int32_t id);
static inline bool rw_meta_has_id(const int32_t *ids, int32_t n, int32_t id)
{
    return rw_meta_index_of(ids, n, id) >= 0;
}
/* It has every committed record of the partition, unless its disk has lost some. */
static inline bool rw_meta_is_candidate(const struct rw_meta_partition *p, int32_t id)
{
    return rw_meta_has_id(p->isr, p->n_isr, id) || rw_meta_has_id(p->eligible, p->n_eligible, id) ||
           rw_meta_has_id(p->last_known, p->n_last_known, id);
}
/* The highest level of a feature that a broker has registered; -1: it does not know the feature. */
int rw_meta_highest_level(const struct rw_meta_broker *b, const char *feature);
/* 0: it is not finalized. */
int16_t rw_meta_feature(const struct rw_meta *m, const char *name);
/* NULL: it has none. */
const struct rw_meta_broker_configs *rw_meta_broker_configs(const struct rw_meta *m, int32_t id);
/* All topics in order of their names, in the arena. NULL with *ret_n == 0 when there are none, NULL
 * with *ret_n > 0 when memory is refused. */
struct rw_meta_topic **rw_meta_topics(const struct rw_meta *m, struct rw_arena *arena,
                                      size_t *ret_n);

/* ---- change ---- */

enum rw_meta_change_kind {
    RW_META_TOPIC_CREATED,
    RW_META_PARTITION_CREATED,
    RW_META_TOPIC_CONFIGURED,
    RW_META_TOPIC_REMOVED, /* it may be in the trash now, or have been undeleted since */
    RW_META_TRASH_ERASED,  /* no log of this topic is to stay in the trash */
    RW_META_BROKERS_CONFIGURED,
    RW_META_PARTITION_CHANGED, /* leader, epochs, replicas or in-sync set */
    RW_META_BROKER_CHANGED,    /* registered, fenced, unfenced, stopping or forgotten */
    RW_META_IMAGE_REPLACED     /* by a snapshot: anything may differ. Said by who replaces it. */
};

/* What a record did, for who runs partitions. */
struct rw_meta_change {
    enum rw_meta_change_kind kind;
    struct rw_uuid topic_id;
    /* PARTITION_*: which; TOPIC_REMOVED, TRASH_ERASED: how many there were; BROKER_CHANGED: the
     * broker's id. */
    int32_t partition;
};

struct rw_meta_delta {
    struct rw_meta_change *changes;
    size_t n, cap;
};

void rw_meta_delta_deinit(struct rw_meta_delta *d);
/* d may be NULL. RW_E_NOMEM. */
RW_MUST int rw_meta_delta_add(struct rw_meta_delta *d, enum rw_meta_change_kind kind,
                              struct rw_uuid topic_id, int32_t partition);

/* Applies one record (type: enum rw_record_type_id, m: its struct). Strings are copied. Records
 * that this part does not care about, and changes to things that are gone, do nothing. The only
 * error is RW_E_NOMEM: the image is then not to be used any more. delta may be NULL. */
RW_MUST int rw_meta_apply(struct rw_meta *meta, int16_t type, const void *m,
                          struct rw_meta_delta *delta);
