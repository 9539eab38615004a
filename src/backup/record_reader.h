/* The committed records of one log of a backup, as a consumer with read_committed would get them. A
 * transaction that is open at the end counts if its coordinator had decided to commit it. */
#pragma once

#include "backup/gap.h"
#include "backup/generations.h"
#include "backup/piece_reader.h"

struct rw_backup_marker {
    int64_t producer_id, offset;
    bool commits;
};

struct rw_record_reader {
    /* What rw_record_reader_next() gave. Its batch is pieces.batch. */
    struct rw_record record;
    struct rw_piece_reader pieces;
    struct rw_gap gap; /* what it has skipped last */

    /* record_reader.c's. */
    const struct rw_loaded_generation *generation;
    const struct rw_backup_log *log;
    struct rw_path dir;
    struct rw_records records;
    int64_t from;
    bool is_in_batch, has_markers;
    struct rw_backup_marker *markers; /* by producer and offset */
    size_t n_markers, cap_markers;
};

/* It must not be moved, and has to be closed also when this fails. */
RW_MUST int rw_record_reader_open(struct rw_record_reader *r, const struct rw_loaded_generation *g,
                                  const struct rw_backup_log *log, int64_t from);
void rw_record_reader_close(struct rw_record_reader *r);
/* As rw_piece_reader_next(). */
int rw_record_reader_next(struct rw_record_reader *r);

/* One record, by which a partition of a cluster is compared with a log of a backup. */
struct rw_record_sample {
    int64_t offset; /* -1: there is none */
    uint32_t crc;
};

enum rw_likeness { RW_RECORD_IS_UNKNOWN, RW_RECORD_IS_SAME, RW_RECORD_DIFFERS };

/* The log's last record below that offset. */
RW_MUST int rw_record_sample_take(const struct rw_loaded_generation *g,
                                  const struct rw_backup_log *log, int64_t below,
                                  struct rw_record_sample *ret);
