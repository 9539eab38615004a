/*
 * The logs of all shards sync in rounds. Syncs that start together share one commit of the file
 * system's journal, and each of them covers more bytes than it would alone.
 *
 * A round only decides when a sync starts. Each sync is reported as soon as it ends, and the next
 * round waits for it for a limited time. The durations of the rounds feed the broker's sync policy.
 */
#pragma once

#include "broker/partition/flusher.h"
#include "part/sync_policy.h"

struct rw_sync_rounds;

/* NULL: no memory. */
struct rw_sync_rounds *rw_sync_rounds_new(const struct rw_broker *b);
/* r may be NULL. */
void rw_sync_rounds_free(struct rw_sync_rounds *r);

/* ---- on a shard ---- */

void rw_sync_rounds_start(struct rw_sync_rounds *r, struct rw_shard *s);
/* When all flushers of its partitions are idle. */
void rw_sync_rounds_stop(struct rw_sync_rounds *r, struct rw_shard *s);

void rw_sync_rounds_note_append(struct rw_flusher *f, int64_t bytes);
/* Its job is submitted with the next round, possibly by another shard. */
void rw_sync_rounds_join(struct rw_flusher *f);
/* Submits the jobs that may start. The end of the turn does this too. */
void rw_sync_rounds_submit_due(struct rw_sync_rounds *r, struct rw_shard *s);
/* Its job has ended, and has made so many bytes durable that the journal had not. */
void rw_sync_rounds_leave(struct rw_flusher *f, int64_t bytes);

/* ---- from any thread ---- */

void rw_sync_rounds_note_journal(struct rw_sync_rounds *r, struct rw_sync_round round);
enum rw_sync_target rw_sync_rounds_preferred(const struct rw_sync_rounds *r);
