/*
 * The transaction marker with which a restore or a mirror fills offsets (docs/formats/backup.md).
 * To a log it ends an empty transaction, so older replicas store and compact it as any other.
 * Implemented in control.c.
 */
#pragma once

#include "batch/batch.h"

/* No producer gets this id: the controller's are far below it, and gRPC's begin just above. */
#define RW_GAP_PRODUCER_ID ((INT64_C(1) << 62) - 1)

/* As rw_control_build(), but the batch spans from b->base_offset to its record at `offset`. */
RW_MUST int rw_gap_marker_build(struct rw_builder *b, int64_t offset, enum rw_control_type type,
                                int64_t timestamp, int32_t coordinator_epoch);
/* Whether an intact batch has exactly that form. */
bool rw_batch_is_gap_marker(const struct rw_batch *b, const uint8_t *bytes);
