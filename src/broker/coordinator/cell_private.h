/* What cells.c (a shard's set, the travel of asks) and cell.c (one cell) share. */
#pragma once

#include <stdatomic.h>
#include "broker/coordinator/cell.h"

enum rw_cell_state {
    RW_CELL_UNLOADED, /* no machine: nothing stored and nothing asked, or dropped after a failure */
    RW_CELL_LOADING,  /* a job has the machine */
    RW_CELL_ACTIVE
};

struct rw_cell {
    struct rw_shard *shard;
    const struct rw_cell_kind *kind;
    const char *topic;
    struct rw_uuid topic_id;
    int32_t index, epoch;
    enum rw_cell_state state;
    struct rw_machine machine;
    struct rw_link queue; /* struct rw_ask, not decided yet */
    struct rw_msg turn;
    bool turn_due;
    bool full;           /* there is no space, or none but the reserve */
    bool damaged;        /* the last load met damage */
    atomic_bool retired; /* it frees itself at its next turn */
    int64_t began_us;
    int64_t reload_us;                                /* the last pause before another load */
    int64_t quiet_until_ms, forgets_quietly_until_ms; /* about refused and forgotten ids */
    struct rw_waiter on_log, on_commit;
    struct rw_timer wakeup;   /* the next deadline; unloaded: the next attempt */
    struct rw_timer patience; /* runs while asks wait for the log */
    struct rw_timer stall;    /* runs while answers wait and nothing is committed */
    struct rw_partition_job load;
};

/* The cell holds the shard (rw_cells_hold) until it has retired. NULL: no memory. */
struct rw_cell *rw_cell_new(struct rw_shard *s, const struct rw_cell_kind *kind, const char *topic,
                            struct rw_uuid topic_id, int32_t index, int32_t epoch);
void rw_cell_retire(struct rw_cell *c);
void rw_cell_enqueue(struct rw_cell *c, struct rw_cell_ask *a);
void rw_cell_metadata_changed(struct rw_cell *c, const struct rw_meta_delta *delta);

/* Sends the ask home. error 0: with the answer that it has. */
void rw_cell_reply(struct rw_cell_ask *a, int16_t error);
