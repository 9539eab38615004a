/*
 * Metadata that has gone back in time: after `cluster quorum recover`, a restore, or with a disk
 * that was put back. Brokers, logs and clients may then know a later history than the controller.
 * docs/internals/design/metadata.md has the reasons.
 */
#pragma once

#include "meta/records.h"

/* A log that is recovered or restored goes on so many offsets later, because brokers' epochs are
 * offsets. No broker that follows the log falls half as far behind. */
#define RW_ROLLBACK_OFFSET_LEAP INT64_C(1000000000)

/* Where a new cluster begins. Producers outlive a cluster that is lost, and keep their ids. */
int64_t rw_first_producer_id(int64_t now_ms);

/* What is known of a history that is lost. Who needs only one floor leaves the rest zero. */
struct rw_history {
    int64_t now_ms;    /* ids and epochs also rise with it, for a history that is lost twice */
    int64_t end;       /* of a partition as it is restored */
    int64_t later_end; /* the highest that it has had since */
    int64_t next_producer_id;
    int32_t epoch, schema_id; /* the highest ones */
};

/* Where its counters go on, so that no number is given twice. */
struct rw_floors {
    int64_t offset, producer_id;
    int32_t epoch;
    int32_t schema_id; /* new ones lie above it */
};

enum { RW_SCHEMA_ID_LEAP = 100000 };

struct rw_floors rw_floors(struct rw_history known);
/* The records that take leader epochs, partition epochs and producer ids beyond any that the lost
 * history can have reached. RW_E_NOMEM. */
RW_MUST int rw_decide_rollback(const struct rw_meta *meta, int64_t now_ms,
                               struct rw_meta_records *list);
/* Before the leap: all batches of the topic that come after it have at least this leader epoch, and
 * all of the lost history a lower one. */
int32_t rw_rollback_dividing_epoch(const struct rw_meta_topic *t);

/* A broker has a log of a partition that does not list it. Is that an order to delete the log,
 * given by a controller that knew of its records? `epoch` is the latest leader epoch that the log
 * or its broker has seen, or -1. */
bool rw_rollback_is_order_newer(const struct rw_meta_partition *p, int32_t epoch);
