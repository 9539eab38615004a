/*
 * The file "reader-NAME.ship". It has two copies of the progress, which are overwritten in turn, so
 * that a torn write leaves the previous one and a full disk does not matter. The first copy is in
 * the even blocks of 4096 bytes, and the second in the odd ones. A copy is big-endian:
 *
 *     0  uint32    CRC32C of the rest       56  int64      time of the plan, Unix ms
 *     4  int32     number of partitions     64  16 bytes   topic id
 *     8  uint64    serial; the higher wins  80  int16      producer epoch
 *    16  16 bytes  log id                   82  int16      version, 0
 *    32  uint64    inode of this file       84  64 bytes   cluster id, padded with zeros
 *    40  int64     committed offset        148  256 bytes  topic, padded with zeros
 *    48  int64     producer id             404  for each partition: int64 next, end and earliest,
 *                                               and int32 sequence (progress.h)
 */
#pragma once

#include "cli/ship/progress.h"
#include "env/vfs.h"

struct rw_ship_progress_file {
    struct rw_file *file; /* locked while the shipper runs */
    uint64_t serial;      /* of the current copy; 0: there is none */
};

/* RW_E_NOT_FOUND: the file is empty. RW_E_CORRUPT: neither copy is valid. RW_E_UNSUPPORTED: a later
 * release has written it. The caller frees ret_progress->partitions. */
RW_MUST int rw_ship_progress_load(struct rw_ship_progress_file *f,
                                  struct rw_ship_progress *ret_progress);
/* Durably. `dir` contains the file. */
RW_MUST int rw_ship_progress_store(struct rw_ship_progress_file *f, const char *dir,
                                   const struct rw_ship_progress *p);
