/*
 * What Kafka's files have no field for: which segments a log must have, and which of its offsets
 * are damaged. docs/formats/partition.md has the bytes. Pure.
 */
#pragma once

#include <stddef.h>
#include "log/format/ranges.h"

/* The file has two slots, which are overwritten in turn: that needs no space, and a torn write
 * leaves the other. */
enum { RW_MANIFEST_SLOT_BYTES = 4096, RW_MANIFEST_BYTES = 2 * RW_MANIFEST_SLOT_BYTES };

#define RW_NO_EPOCHS_CRC (-1)
/* For indexed_from: no segment must have a batch index, but those that exist are current. */
#define RW_NONE_INDEXED (INT64_MAX - 1)

/* The segments below an offset were left to objects in a bucket. All zero: none is known. */
struct rw_offloaded {
    int64_t below;
    int64_t stamp; /* of the newest object at that time; see cold/rows.h */
};

struct rw_manifest {
    /* From here on no segment is missing, and each ends where the next begins, but for `gaps`.
     * INT64_MAX: nothing is known. */
    int64_t first;
    /* The segments from here on must have complete batch indexes. INT64_MAX: an earlier release has
     * written the manifest, so any that exist are outdated. */
    int64_t indexed_from;
    int64_t deleted_below; /* by retention or an order, and not left to a bucket */
    struct rw_offloaded offloaded;
    /* Where deletion or truncation last emptied the log (0: never), and the epoch of the record
     * before that (-1: unknown). */
    int64_t emptied_at, emptied_epoch;
    struct rw_ranges gaps, damage;
    /* See rw_log_dropped_below(). INT64_MAX: nothing is known. */
    int64_t dropped_below;
    int64_t agreed_epoch;  /* see rw_log_agree(); -1: none */
    int64_t kafka_cleaned; /* up to where Apache Kafka had compacted the log; -1: never */
    /* What is known of producers from here on was read past damage. INT64_MAX: nothing was. */
    int64_t replay_from;
    bool is_synced_always; /* so all below its high watermark is synced, or in the journal */
    bool must_be_copied;   /* see damage.h */
    bool was_short;        /* see damage.h */
    /* Only earlier releases write these, and adoption heeds them. */
    struct {
        int64_t sealed_below; /* the segments before it were synced; INT64_MAX: unknown */
        int64_t epochs_crc;   /* of leader-epoch-checkpoint */
    } old;
};

/* One that promises nothing. */
void rw_manifest_init(struct rw_manifest *m);
/* Fills a whole slot. The version with sequence n belongs into slot n % 2. */
void rw_manifest_encode(const struct rw_manifest *m, uint64_t sequence, uint8_t *ret_slot);
/* Decodes the newest intact slot of the file, and returns how many are intact. A bad slot may have
 * been the newer one, so the result then says nothing of what compaction has removed. */
int rw_manifest_decode(const uint8_t *file, size_t n, struct rw_manifest *ret_manifest,
                       uint64_t *ret_sequence);
