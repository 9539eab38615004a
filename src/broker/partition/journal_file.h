/*
 * The files of the journal (journal.h): writing entries, and putting them back into their logs
 * after a crash. Blocking code. log/datadir/journal.h has the format, and reads them.
 *
 * An entry's checksum depends on the id in its file's name. So a new name erases all entries, and
 * the file keeps its blocks: overwriting them needs no sync of the file system's own metadata.
 */
#pragma once

#include "base/buf.h"
#include "log/log.h"

/* ---- writing ---- */

enum { RW_JOURNAL_FILE_BYTES_MAX = 32 << 20 };

/* Set env, dir and id; the rest starts as zeros. The file is created by the first sync. */
struct rw_journal_file {
    const struct rw_env *env;
    const char *dir;
    uint64_t id; /* random */
    struct rw_file *file;
    uint64_t end, size; /* of the entries, and of the file */
    bool is_named;      /* it was recycled, so its name is durable */
    struct rw_buf batches, entries;
};

/* Takes one or more batches from `offset` on, up to *ret_end. RW_E_TOO_BIG: the file is full.
 * After an error *ret_end is as it was, and other batches may still be added. */
RW_MUST int rw_journal_file_add(struct rw_journal_file *f, struct rw_log *log, int32_t partition,
                                int64_t offset, int64_t *ret_end);
/* Makes what was added durable. After an error nothing more may be added. */
RW_MUST int rw_journal_file_sync(struct rw_journal_file *f);
/* Gives a new file the entries that the directory's files have of one partition, durably, and
 * closes it. */
RW_MUST int rw_journal_file_collect(struct rw_journal_file *f, struct rw_uuid topic_id,
                                    int32_t partition);
/* Closes the file and frees the buffers. */
void rw_journal_file_close(struct rw_journal_file *f);
/* Both close it and erase its entries durably; fine when there is no file. It may then be used
 * again. After an error, only deleting is allowed. */
RW_MUST int rw_journal_file_recycle(struct rw_journal_file *f);
RW_MUST int rw_journal_file_delete(struct rw_journal_file *f);
/* Only when every log is durable by itself. */
void rw_journal_files_remove(const struct rw_env *env, const char *dir);

/* ---- recovery; from any thread ---- */

/* The entries that earlier runs have left in a data directory. */
struct rw_journal_recovery;

/* Starts with `holds` holds. */
RW_MUST int rw_journal_recovery_load(const struct rw_env *env, const char *dir, int holds,
                                     struct rw_journal_recovery **ret_recovery);
/* Its files are still there, and have entries of this partition. The caller needs no hold. */
bool rw_journal_recovery_has(const struct rw_journal_recovery *r, struct rw_uuid topic_id,
                             int32_t partition);
/* True, with one more hold, if it has entries of this partition. The caller must have a hold. */
bool rw_journal_recovery_claim(struct rw_journal_recovery *r, struct rw_uuid topic_id,
                               int32_t partition);
/* rw_journal_entries_cover(). The caller must have a hold. */
int64_t rw_journal_recovery_cover(const struct rw_journal_recovery *r, struct rw_uuid topic_id,
                                  int32_t partition, int64_t high_watermark);
/* The first offset that it has of this partition; 0 if it has none. The caller must have a hold. */
int64_t rw_journal_recovery_start(const struct rw_journal_recovery *r, struct rw_uuid topic_id,
                                  int32_t partition);
/* Appends the batches that the log has lost. Flush the log before releasing its hold. */
RW_MUST int rw_journal_recovery_restore(const struct rw_journal_recovery *r, struct rw_log *log,
                                        int32_t partition);
/* Overwrites corrupt batches with those of the journal. *log: as in log/repair/reopen.h. */
RW_MUST int rw_journal_recovery_fill(const struct rw_journal_recovery *r, struct rw_log **log,
                                     int32_t partition);
/* The offset behind the last entry of this log; 0 if it has none. */
int64_t rw_journal_recovery_end(const struct rw_journal_recovery *r, struct rw_log *log,
                                int32_t partition);
/* The last release deletes the files that were loaded. */
void rw_journal_recovery_release(struct rw_journal_recovery *r);
/* Deletes them if that has failed before. */
void rw_journal_recovery_retry(struct rw_journal_recovery *r);
/* They are gone, durably. */
bool rw_journal_recovery_is_finished(const struct rw_journal_recovery *r);
/* r may be NULL. */
void rw_journal_recovery_free(struct rw_journal_recovery *r);
