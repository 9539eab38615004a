/*
 * What shall become of one partition. A decision begins a plan from the image, changes its lists,
 * has a leader elected, and finishes it: what differs from the image becomes one
 * PartitionChangeRecord. Every change of a partition goes this way, so these hold for all:
 *
 * - The leader is in sync, or there is none.
 * - Every candidate has had all committed records: a replica that is in sync; or eligible, since it
 *   left a set in which too few stayed to commit anything (KIP-966), or whose leader this
 *   controller had not heard yet; or last known, which is either of these after a crash. Only the
 *   first two are taken at their word.
 * - A broker that is avoided (links.h) or in maintenance leads only if no other in sync can.
 * - The leader epoch grows with every other leader and every replica that goes (KIP-320).
 * - A replica counts as in sync only in the data directory where it got there (KIP-858).
 */
#pragma once

#include "meta/decide.h"

#define RW_NO_BROKER (-1)

struct rw_ids {
    int32_t n, id[RW_REPLICAS_MAX];
};

struct rw_plan {
    const struct rw_meta *meta;
    const struct rw_meta_policy *policy;
    const struct rw_meta_topic *topic;
    int32_t index;
    const struct rw_meta_partition *was;
    struct rw_ids replicas, isr, adding, removing, eligible, last_known;
    int32_t leader;
    int8_t recovery_state;
    bool new_epoch;   /* also if the leader stays */
    bool has_unheard; /* see rw_recovery_is_in_doubt() */
    /* Brokers that this decision makes active and inactive: the image does not say so yet. */
    int32_t coming, going;
    /* A broker whose replica is in `directory` from now on. */
    int32_t moved;
    struct rw_uuid directory;
};

enum rw_election {
    RW_ELECT_IF_NEEDED, /* a leader that may stay does; unclean only if the topic allows it */
    RW_ELECT_PREFERRED, /* the same, but the first replica takes over if it can */
    RW_ELECT_UNCLEAN    /* if needed, and unclean whatever the topic says */
};

void rw_ids_set(struct rw_ids *to, const int32_t *ids, int32_t n);
void rw_ids_remove(struct rw_ids *from, int32_t id);
static inline bool rw_ids_have(const struct rw_ids *ids, int32_t id)
{
    return rw_meta_has_id(ids->id, ids->n, id);
}

/* The id for "its log has failed". Apache Kafka's controllers have another: replica/directories.c.
 */
static inline struct rw_uuid rw_lost_directory(void)
{
    return (struct rw_uuid){.b[15] = 1};
}

void rw_plan_begin(struct rw_plan *p, const struct rw_meta *meta,
                   const struct rw_meta_policy *policy, const struct rw_meta_topic *topic,
                   int32_t index);
/* It is active, and has the replica's directory. */
bool rw_plan_is_eligible(const struct rw_plan *p, int32_t broker_id);
/* The same with any directory but a lost one: enough for an unclean election. */
bool rw_plan_can_take_office(const struct rw_plan *p, int32_t broker_id);
/* The replica's directory is neither lost nor replaced. */
bool rw_plan_has_its_disk(const struct rw_plan *p, int32_t broker_id);
/* Its replicas report their logs while it has no leader. */
bool rw_plan_has_reports(const struct rw_plan *p);
bool rw_plan_allows_unclean(const struct rw_plan *p);
/* Fewer than min.insync.replicas are in sync. */
bool rw_plan_has_too_few(const struct rw_plan *p);
/* min.insync.replicas are in sync without it, or it is no candidate for the lead. */
bool rw_plan_can_spare(const struct rw_plan *p, int32_t broker_id);
/* Out of the in-sync set, unless it is the last: then it alone has every committed record. */
void rw_plan_leave_isr(struct rw_plan *p, int32_t broker_id);
/* Its disk may have lost records: a candidate becomes a last known replica. */
void rw_plan_doubt(struct rw_plan *p, int32_t broker_id);
/* It is no candidate any more. False: it is the last in sync, and no other could lead now. */
bool rw_plan_give_up(struct rw_plan *p, int32_t broker_id);
/* Ends a reassignment whose new replicas have caught up (KIP-455). */
void rw_plan_complete_reassignment(struct rw_plan *p);
/* False: there is no leader yet, because reports of the replicas' logs are waited for. */
bool rw_plan_elect(struct rw_plan *p, enum rw_election how);
/* Adds the record, if anything differs. RW_E_NOMEM. */
RW_MUST int rw_plan_finish(const struct rw_plan *p, struct rw_meta_records *list);

/* Completes the record of a new partition, which has a directory for each replica. RW_E_NOMEM. */
RW_MUST int rw_plan_first_eligible(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                   const struct rw_meta_topic *topic, struct rw_arena *arena,
                                   struct rw_partition_record *r);
