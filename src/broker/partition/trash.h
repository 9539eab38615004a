/*
 * The logs of topics in the trash (meta/trash.h, log/datadir/trash.h). Such a log has no partition.
 * The shard only remembers that it has records, so that a lost directory is noticed.
 *
 * The checkpoint files go by topic name. In both directions, the offsets are therefore stored in
 * their new place before the directory is renamed, and a crash at any point loses none.
 *
 *   trash.c     sync and close the log, write the note, rename the directory
 *   untrash.c   read the note, write the checkpoints, rename the directory, open the log
 */
#pragma once

#include "broker/partition/checkpoint.h"

/* Moves its files to the trash, soon. p may be gone when this returns. */
void rw_partition_trash(struct rw_partition *p);

/* Notes that a log in the trash has the records below `end`. RW_E_NOMEM. */
RW_MUST int rw_trash_remember(struct rw_shard *s, struct rw_uuid topic_id, int32_t index,
                              int64_t end);

/* Tiered storage, which is above this directory, notes that a topic's objects are to go. */
typedef void rw_folder_noter(const struct rw_broker *b, struct rw_uuid topic_id, const char *dir);

/* Before the log in `dir` is removed from the trash. Blocks. False: it has no objects. */
bool rw_trash_note_folders(const struct rw_broker *b, struct rw_uuid topic_id, const char *dir,
                           rw_folder_noter *note_folder);

struct rw_erasure_hooks {
    rw_folder_noter *note_folder;
    /* On the shard, after a job that has called note_folder(). */
    void (*noted)(struct rw_shard *s);
};

/* Removes this shard's logs of a topic with n partitions from the trash. rw_partitions_when_tidy()
 * waits for that. RW_E_NOMEM. */
RW_MUST int rw_trash_erase_logs(struct rw_shard *s, struct rw_uuid topic_id, int32_t n,
                                const struct rw_erasure_hooks *hooks);
