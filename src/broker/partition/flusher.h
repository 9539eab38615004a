/*
 * Group commit for one log: all that asked during a sync are served by the next one. One
 * flusher per log, on the shard that owns the partition.
 */
#pragma once

#include <stdatomic.h>
#include "broker/shard.h"
#include "log/log.h"

struct rw_flusher {
    struct rw_shard *shard;
    struct rw_log *log;
    /* Called on the shard when a sync ended: everything below `durable` is on stable storage. An
     * error is final: the log is offline, or the broker stops. May request again; must not free the
     * flusher. */
    void (*flushed)(struct rw_flusher *f, int code, int64_t durable);
    struct rw_sync_rounds *rounds; /* NULL: its syncs start without waiting for other logs */
    /* Estimates for the sync policy, counted since rw_flusher_init(). Durability never rests on
     * them. */
    struct {
        _Atomic int64_t appended;
        int64_t synced;  /* in the log */
        int64_t durable; /* there or in the journal */
        int64_t syncing; /* `appended` at the start of the job, which owns it */
    } bytes;
    bool wanted;   /* somebody asked since the running sync began */
    bool running;  /* a job is queued or under way: the flusher and the log must stay */
    bool failed;   /* a sync failed: no more requests are allowed */
    bool canceled; /* the log is about to be closed */
    /* private */
    struct rw_job job;
    struct rw_link link;
    struct {
        struct rw_link link;
        uint64_t number;
        int64_t submitted_us;
    } round;               /* guarded by the mutex of `rounds` */
    struct rw_timer again; /* armed while it waits for a descriptor; `running` is set then */
    int tries;             /* that found none, in a row */
    int code;
    int64_t wanted_end; /* of rw_flusher_request_below() */
    int64_t durable, began_us, ended_us;
};

void rw_flusher_init(struct rw_flusher *f, struct rw_shard *s, struct rw_log *log,
                     void (*flushed)(struct rw_flusher *f, int code, int64_t durable));
/* Makes everything appended so far durable, soon: the sync starts no earlier than at the end of
 * this turn, so that all appends of the turn share it. */
void rw_flusher_request(struct rw_flusher *f);
/* The same for the records below `end` only. If the sync under way covers them, none follows. */
void rw_flusher_request_below(struct rw_flusher *f, int64_t end);
/* True when no job is under way and none is due: the log may be closed. */
bool rw_flusher_idle(const struct rw_flusher *f);
/* Forgets a request that has not started. A running sync still ends with flushed(). */
void rw_flusher_cancel(struct rw_flusher *f);

/* The shard's end-of-turn hook (shard.c registers it). */
bool rw_flushers_begin_due(struct rw_hook *h);
