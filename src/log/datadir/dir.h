/*
 * A data directory that holds many partitions' logs (Kafka's log.dirs entry): lock, identity,
 * clean-shutdown mark and the checkpoints that live beside the partitions.
 *
 *   .lock                              taken for writing
 *   meta.properties                    version=1, cluster.id, node.id, directory.id
 *   .kafka_cleanshutdown               present only after a clean close
 *   recovery-point-offset-checkpoint   everything below is on disk
 *   log-start-offset-checkpoint        and its copy, rollway-log-start-spare
 *   replication-offset-checkpoint      high watermarks
 *   <topic>-<partition>/               one log each
 *
 * Checkpoints are text (version, count, lines "topic partition offset"), written to a temporary
 * file, synced, renamed, directory synced. One owner; the functions on checkpoints from any of its
 * threads.
 */
#pragma once

#include "log/datadir/identity.h"
#include "log/log.h"
#include "log/format/partition_meta.h"
#include "log/format/path.h"

#define RW_CLEAN_NAME          ".kafka_cleanshutdown"
#define RW_RECOVERY_NAME       "recovery-point-offset-checkpoint"
#define RW_START_NAME          "log-start-offset-checkpoint"
#define RW_SPARE_START_NAME    "rollway-log-start-spare"
#define RW_HIGH_WATERMARK_NAME "replication-offset-checkpoint"

struct rw_log_dir;

enum rw_checkpoint {
    RW_CHECKPOINT_RECOVERY_POINT,
    RW_CHECKPOINT_LOG_START,
    RW_CHECKPOINT_HIGH_WATERMARK
};

struct rw_checkpoint_entry {
    const char *topic;
    int32_t partition;
    int64_t offset;
};

/* Creates the directory (and its parents) when missing, locks it, reads or writes the identity: a
 * new directory gets `want`; an existing one must agree on node_id (RW_E_INVAL) and its identity
 * comes back. `want` NULL: whose it is does not matter, but it must be one (RW_E_NOT_FOUND).
 * RW_E_LOCKED: another process owns it. rw_identity_read() and rw_identity_check_new() have further
 * reasons to refuse. ret_err gets words a person can act on. What is refused is left as it was. */
RW_MUST int rw_log_dir_open(const struct rw_env *env, const char *path,
                            const struct rw_log_dir_identity *want, struct rw_log_dir **ret_dir,
                            struct rw_err *ret_err);
/* The same; check() has the last word, when the directory is locked and nothing in it was
 * changed. */
RW_MUST int rw_log_dir_open_if(const struct rw_env *env, const char *path,
                               const struct rw_log_dir_identity *want,
                               int (*check)(void *arg, const struct rw_log_dir *d,
                                            struct rw_err *ret_err),
                               void *arg, struct rw_log_dir **ret_dir, struct rw_err *ret_err);
void rw_log_dir_identity(const struct rw_log_dir *d, struct rw_log_dir_identity *ret_identity);
/* Before a log in it first counts on a bucket: from then on older releases refuse it. Blocks. */
RW_MUST int rw_log_dir_mark_cold(struct rw_log_dir *d);
struct rw_dir_syncs *rw_log_dir_syncs(struct rw_log_dir *d);
const char *rw_log_dir_path(const struct rw_log_dir *d);
/* True when the last owner shut down cleanly. The mark is removed by open. */
bool rw_log_dir_was_clean(const struct rw_log_dir *d);
/* The name of its file. */
const char *rw_checkpoint_name(enum rw_checkpoint which);
/* -1 when the checkpoint has no line for it. */
int64_t rw_log_dir_checkpoint(const struct rw_log_dir *d, enum rw_checkpoint which,
                              const char *topic, int32_t partition);
/* Changes one line of the stored file, durably; does nothing when it says that already. offset -1:
 * no line. What was collected for a file before this call is outdated: see below. */
RW_MUST int rw_log_dir_set_checkpoint(struct rw_log_dir *d, enum rw_checkpoint which,
                                      const char *topic, int32_t partition, int64_t offset);
/* Drops all lines of a deleted topic from the files that have one for this partition of it. */
RW_MUST int rw_log_dir_forget_topic(struct rw_log_dir *d, const char *topic, int32_t partition);
/* Moves with every call of these two. */
uint64_t rw_log_dir_generation(const struct rw_log_dir *d);
/* Replaces a checkpoint, when the generation is still the one at which the entries were
 * collected; RW_E_AGAIN and nothing written otherwise. */
RW_MUST int rw_log_dir_write_collected(struct rw_log_dir *d, enum rw_checkpoint which,
                                       const struct rw_checkpoint_entry *entries, size_t n,
                                       uint64_t generation);
/* Calls each() for every partition directory, after removing leftovers of unfinished deletions. */
RW_MUST int rw_log_dir_partitions(struct rw_log_dir *d,
                                  int (*each)(void *arg, const char *topic, int32_t partition,
                                              const char *path),
                                  void *arg);
/* Removes what an unfinished rw_log_remove() left under the second name. (remove.c) */
RW_MUST int rw_log_finish_remove(const struct rw_env *env, const char *dir);
/* For the mark: with it Apache Kafka knows that nothing was lost since the broker registered
 * last. */
void rw_log_dir_set_broker_epoch(struct rw_log_dir *d, int64_t epoch);
/* What the mark said, until another is set; -1: nothing, or the recovery points are lost. */
int64_t rw_log_dir_broker_epoch(const struct rw_log_dir *d);
/* clean: leaves the clean-shutdown mark (every log was closed cleanly). d may be NULL. */
void rw_log_dir_close(struct rw_log_dir *d, bool clean);

/* For programs that fork. */
struct rw_file *rw_log_dir_lock_file(const struct rw_log_dir *d);
