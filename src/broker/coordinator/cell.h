/*
 * The coordinator runtime. A cell is one partition of an internal topic with its state machine
 * (machine/machine.h), on the shard that owns the partition, for one leader epoch in which this
 * broker leads it. It is the only writer of that log.
 *
 * Asks are decided in the order of their arrival, and what one turn of the loop decided is appended
 * together. They wait until all that earlier leaders wrote is committed and replayed. The errors in
 * rw_ask.error:
 *
 *   COORDINATOR_LOAD_IN_PROGRESS  the cell was not ready within 5 seconds
 *   COORDINATOR_NOT_AVAILABLE     no topic yet, no space or memory, the log failed; canceled; too
 *                                 few replicas are in sync, or they are slow or silent
 *   NOT_COORDINATOR               this broker does not lead the partition (any more), or stops
 *
 * After the last two the ask's records may still have been stored. Handlers use
 * api/to_coordinator.h.
 */
#pragma once

#include "broker/partition/partitions.h"
#include "broker/route/leader.h"
#include "machine/machine.h"

/* The first three numbers are the key types of FindCoordinator. */
enum rw_coordinator {
    RW_COORDINATOR_GROUP,
    RW_COORDINATOR_TXN,
    RW_COORDINATOR_SHARE,
    RW_COORDINATOR_ALERTS,
    RW_COORDINATOR_SCHEMAS /* only while its topic has the mark: meta/schemas.h */
};
enum { RW_COORDINATORS = 5 };

/* The internal topic that a kind of coordinator keeps its state in. */
const char *rw_coordinator_topic(enum rw_coordinator kind);

/* What runs on it; service.c has one for each kind. */
struct rw_cell_kind {
    const struct rw_machine_type *machine;
    /* Copies settings into m->state: before loaded(), and after each change of the metadata. May be
     * NULL. */
    void (*configure)(struct rw_machine *m, const struct rw_config *config);
    /* On the cell's shard, when the records before it are committed. Results return as asks. */
    void (*effect)(struct rw_shard *s, struct rw_effect *take_effect);
};

/* The partition for a group or transactional id, by Kafka's formula. -1: there is no topic yet. */
int32_t rw_cell_index(const struct rw_shard *s, enum rw_coordinator kind, struct rw_str key);
/* The broker on which that cell runs. */
struct rw_leader rw_cell_leader(const struct rw_shard *s, enum rw_coordinator kind, int32_t index);

/* An ask on its way to a cell and back. It belongs to the cell's shard meanwhile, with its arena.
 * Zero it before the first use; it may be sent again from done(). */
struct rw_cell_ask {
    struct rw_ask ask; /* decide may be NULL */
    enum rw_coordinator kind;
    int32_t index;
    /*
     * For transactions; may be NULL. Runs right before decide(), with p->log open and all earlier
     * decisions appended. It may check the log's producer state, or append a marker: the cell
     * then reads it back, which calls the machine's end_txn(). A Kafka error ends the ask, in
     * ask.error.
     */
    int16_t (*with_log)(struct rw_cell_ask *a, struct rw_partition *p);
    /*
     * For a read that must not be outdated; may be NULL. Writes a record that changes no state. If
     * another replica may have taken over, the read is admitted like a write and answered when
     * that record is committed, which a replaced leader cannot achieve.
     */
    void (*write_barrier)(struct rw_machine *m);
    bool needs_space;  /* it always writes: refuse it without space or enough replicas */
    bool uncommitted;  /* the answer does not wait for the commit */
    bool skips_broken; /* it does not wait for a cell whose log is damaged */
    bool found_broken; /* with an error: the log is damaged or offline, and waiting does not help */
    void (*done)(struct rw_cell_ask *a); /* on the asking shard; always later */

    /* The runtime's. */
    struct rw_shard *origin, *owner;
    struct rw_msg msg, cancel;
    int travelling; /* of these two messages */
    bool canceled, unwanted;
};

/* From any shard, which does not stop before done() was called. */
void rw_cell_ask(struct rw_shard *s, struct rw_cell_ask *a);
/* On the asking shard, before done(): if the machine has parked it, it ends now. */
void rw_cell_cancel(struct rw_cell_ask *a);

/* For work that no request waits for, such as markers: a shard keeps its partitions and its image
 * until each hold is released. Other shards may have stopped by then (s->partitions is NULL). */
void rw_cells_hold(struct rw_shard *s);
void rw_cells_release(struct rw_shard *s);
/* Start nothing new, and retry nothing. Also true when the shard has stopped. */
bool rw_cells_stopping(const struct rw_shard *s);

/* Walks this shard's loaded machines of a kind, to read: start with *at = 0, NULL ends. */
const struct rw_machine *rw_cells_next(const struct rw_shard *s, enum rw_coordinator kind,
                                       size_t *at);

/* ---- for service.c ---- */

RW_MUST int rw_cells_start(struct rw_shard *s, const struct rw_cell_kind kinds[RW_COORDINATORS]);
/* After the shard's image and partitions have taken in a change. */
void rw_cells_metadata_changed(struct rw_shard *s, const struct rw_meta_delta *delta);
void rw_cells_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s));
