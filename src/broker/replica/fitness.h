/*
 * Whether this broker's replicas do their work, and what they do if not
 * (docs/internals/design/failover.md).
 */
#pragma once

#include "broker/partition/store.h"
#include "part/ailing.h"

/* Of one replica. */
struct rw_fitness {
    struct rw_link watched;
    bool is_in_sync;  /* by the metadata */
    bool is_stranded; /* it has stepped back, though it may lead and nobody does */
    enum rw_ailment ailment;
    int64_t until_us;
    int64_t left_us;      /* when it last left the in-sync set while it ailed */
    bool has_led_cut_off; /* it has led since the node was found to be so */
    int64_t unreadable;
    struct rw_reread *reread; /* the job that tries that offset again; NULL: none */
    int32_t reads, read_ms;   /* jobs for fetches, and for how long none of them has ended */
    int32_t open_ms;          /* for how long somebody has waited for its log */
    int64_t durable;
    int32_t sync_ms;  /* for how long that has not moved, though it should */
    bool was_in_sync; /* when that wait began */
};

/* What all shards know of the node at one moment. */
struct rw_condition {
    bool is_overdue; /* a sync is */
    bool is_slow;    /* and other nodes are far faster */
    bool is_cut_off; /* from its followers */
    int32_t suspect; /* a follower that is slow; -1: none */
};

/* Of one shard. */
struct rw_watch {
    struct rw_link replicas; /* by fitness.watched */
    struct rw_timer timer;
    struct rw_condition known;
    bool was_lost_refused; /* directories.c: Kafka's id, by the controller's last answer */
    bool is_lag_set;       /* replica.lag.time.max.ms is */
};

/* ---- for api/: p may have no replica ---- */

/* A job reads the log for a fetch. */
void rw_fitness_read_begins(struct rw_partition *p);
void rw_fitness_read_ends(struct rw_partition *p);
void rw_fitness_read_failed(struct rw_partition *p, int64_t offset);

/* A request of this follower has arrived. From any shard. */
static inline void rw_fitness_hear(struct rw_store *store, int32_t follower, int64_t now_us)
{
    atomic_store_explicit(&store->followed_us, now_us, memory_order_relaxed);
    atomic_store_explicit(&store->vitals.heard_us[follower % RW_HEARD_PLACES], now_us,
                          memory_order_relaxed);
}
