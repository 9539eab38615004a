/*
 * The file that stores a named reader's committed offset. It has two slots, at bytes 0 and 4096,
 * of which the valid one with the higher offset counts. A slot is big-endian:
 *
 *   0  int64   offset
 *   8  uint32  CRC32C of bytes 0 to 7
 *
 * A commit overwrites the other slot, so a torn write leaves the previous commit. Unlike replacing
 * the file, this takes one sync and no free space: a queue can be drained on a full disk.
 */
#pragma once

#include "env/vfs.h"

/* RW_E_NOT_FOUND: no commit has completed. RW_E_CORRUPT: neither slot is valid. */
RW_MUST int rollway_reader_file_load(struct rw_file *file, int64_t *ret_offset);
/* Stores the offset durably. The caller holds the file's lock; `dir` contains the file. */
RW_MUST int rollway_reader_file_store(struct rw_file *file, const char *dir, int64_t offset);
