/*
 * The log of a deleted topic that can still be undeleted. Its directory is renamed to
 * TOPIC_ID-PARTITION.trash-delete, which Apache Kafka and earlier releases remove as a leftover.
 * The checkpoints go by topic name, so a note in the directory keeps what they said. Blocking code.
 */
#pragma once

#include "base/buf.h"
#include "log/datadir/dir.h"

#define RW_SUFFIX_TRASH    ".trash-delete"
#define RW_TRASH_NOTE_NAME "rollway-trash"

struct rw_trash_note {
    int64_t offsets[RW_CHECKPOINT_HIGH_WATERMARK + 1]; /* by enum rw_checkpoint */
    struct rw_buf folders; /* the ids of the topics whose objects in the bucket go with the log */
};

RW_MUST int rw_trash_path(const char *root, struct rw_uuid topic_id, int32_t partition,
                          struct rw_path *ret_path);
/* False: it is not the name of such a directory. */
bool rw_trash_parse_name(const char *name, struct rw_uuid *ret_topic_id, int32_t *ret_partition);

RW_MUST int rw_trash_note_write(const struct rw_env *env, const char *dir,
                                const struct rw_trash_note *note);
/* Adds to note->folders. RW_E_NOT_FOUND, RW_E_CORRUPT: the offsets are unchanged. */
RW_MUST int rw_trash_note_read(const struct rw_env *env, const char *dir,
                               struct rw_trash_note *note);
/* Renames a log's directory within the data directory, durably. */
RW_MUST int rw_trash_move(const struct rw_env *env, const char *root, const char *from,
                          const char *to);
