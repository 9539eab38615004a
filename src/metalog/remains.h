/*
 * What is intact of one copy of the metadata log, in memory: a snapshot, and the batches behind it,
 * which may have gaps. No I/O.
 */
#pragma once

#include "base/buf.h"
#include "base/uuid.h"
#include "batch/batch.h"
#include "quorum/outline.h"

struct rw_remains_row {
    int64_t base;
    struct rw_raft_mark mark;
    size_t at, size; /* in `batches` */
};

/* All zero is an empty log. */
struct rw_remains {
    struct rw_raft_mark snapshot; /* {0, 0}: there is none */
    struct rw_buf snapshot_bytes;
    struct rw_uuid founding; /* of the newest snapshot that tells it, even a damaged one */
    struct rw_buf batches;
    struct rw_remains_row *rows; /* one for each batch, by offset */
    size_t n, cap;
    /* The log was synced up to here, so what lacks below is damage. Epoch -1: it is not known. */
    struct rw_raft_mark synced;
    /* Where epochs ended, as far as that is known also of batches that are gone. */
    struct rw_raft_mark *epoch_ends;
    size_t n_epoch_ends;
    /* Neither quorum-state nor the checkpoint confirms the last epoch. It is at least this. */
    bool is_last_epoch_unknown;
    int32_t checkpoint_epoch;
    int corrected; /* batches with a single bit flip */
    int corrected_epochs;
};

struct rw_gap {
    int64_t from, below;
};

void rw_remains_deinit(struct rw_remains *r);
/* A batch that has passed its check. One that does not lie behind all others, or is older than the
 * snapshot, is passed over. RW_E_NOMEM. */
RW_MUST int rw_remains_add(struct rw_remains *r, const uint8_t *bytes, const struct rw_batch *b);
/* One more witness of what was synced; the highest counts. */
void rw_remains_witness(struct rw_remains *r, struct rw_raft_mark synced);
/* Forgets the batches behind a gap above the synced mark: a crash has torn the log there. */
void rw_remains_drop_torn_end(struct rw_remains *r);

/* The end of the last intact batch, or else of the snapshot. */
struct rw_raft_mark rw_remains_last(const struct rw_remains *r);
/* The same, or the synced mark if that is higher. */
struct rw_raft_mark rw_remains_reach(const struct rw_remains *r);
/* The first gap that begins at or behind the offset. False: there is none. */
bool rw_remains_find_gap(const struct rw_remains *r, int64_t offset, struct rw_gap *ret_gap);
bool rw_remains_are_whole(const struct rw_remains *r);
/* Whether a batch or the snapshot ends at this mark. */
bool rw_remains_have(const struct rw_remains *r, struct rw_raft_mark mark);
/* The batches from the offset on: as many as fit, and at least one. */
struct rw_slice rw_remains_read(const struct rw_remains *r, int64_t offset, size_t max_bytes);

/* Fills gaps with what another voter has of the same records. RW_E_NOMEM: nothing has changed. */
RW_MUST int rw_remains_fill(struct rw_remains *own, const struct rw_remains *other);
/* Whether `other` is whole, and has every committed record that `own` can ever have had. */
bool rw_remains_supersede(const struct rw_remains *other, const struct rw_remains *own);
