/*
 * The format of a broker's journal files (docs/formats/directory.md), and what they hold. After a
 * power cut they may have the newest batches of a log alone, so whoever opens a partition of a data
 * directory has to ask them. Blocking code. Only the broker writes and applies them.
 */
#pragma once

#include "base/buf.h"
#include "log/log.h"
#include "log/format/path.h"

/* An entry starts with its checksum. */
enum { RW_JOURNAL_AT_TOPIC = 4, RW_JOURNAL_AT_PARTITION = 20, RW_JOURNAL_AT_BATCH = 24 };

RW_MUST int rw_journal_path(struct rw_path *path, const char *dir, uint64_t id);
uint32_t rw_journal_checksum(uint64_t id, const uint8_t *entry, size_t batch_bytes);

struct rw_journal_found {
    uint64_t id;
    struct rw_buf content;
};

struct rw_journal_entry {
    struct rw_uuid topic_id;
    int32_t partition, leader_epoch;
    int64_t offset, last_offset;
    uint64_t file_id;
    bool follows_invalid; /* bytes of its file, so it may be part of an interrupted write */
    uint8_t *batch;
    size_t n;
};

/* Set env and dir; the rest starts as zeros. Deinit it also after an error. */
struct rw_journal_entries {
    const struct rw_env *env;
    const char *dir;
    struct rw_journal_found *files;
    size_t n_files, files_cap;
    struct rw_journal_entry *at; /* by partition and offset */
    size_t n, cap;
};

/* Finds the files, and reads none. */
RW_MUST int rw_journal_entries_list(struct rw_journal_entries *j);
/* Finds and reads them. */
RW_MUST int rw_journal_entries_load(struct rw_journal_entries *j);
/* Returns how many a partition has, from *ret_first on; that is NULL if there are none. */
size_t rw_journal_entries_of(const struct rw_journal_entries *j, struct rw_uuid topic_id,
                             int32_t partition, const struct rw_journal_entry **ret_first);
/* The offset behind the last entry of this log; 0 if it has none. A log that ends below it has lost
 * records. An entry that follows invalid bytes counts only if it continues the log. Beside a
 * running broker that holds only if the log was opened after the load. */
int64_t rw_journal_entries_end(const struct rw_journal_entries *j, struct rw_log *log,
                               int32_t partition);
/* The high watermark vouches for the log's own files only below this offset: from here on up to it
 * all records are among the entries. */
int64_t rw_journal_entries_cover(const struct rw_journal_entries *j, struct rw_uuid topic_id,
                                 int32_t partition, int64_t high_watermark);
/* Frees the entries, and keeps the ids of the files. */
void rw_journal_entries_forget(struct rw_journal_entries *j);
void rw_journal_entries_deinit(struct rw_journal_entries *j);
