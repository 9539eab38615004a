/*
 * A checkpoint of offsets: its lines in memory, and the only code that writes such a file.
 * inventory.h reads them.
 */
#pragma once

#include "log/datadir/dir.h"

enum { RW_LINE_TOPIC_BYTES = 512 };

struct rw_offset_line {
    char *topic;
    int32_t partition;
    int64_t offset;
};

/* Starts as zeros. Deinit it also after an error. */
struct rw_offset_table {
    struct rw_offset_line *at;
    size_t n, cap;
};

RW_MUST int rw_offset_table_add(struct rw_offset_table *o, const char *topic, int32_t partition,
                                int64_t offset);
/* Adds the lines of `from`, with `entry` in the place of its partition's. Offset -1: no line. */
RW_MUST int rw_offset_table_add_changed(struct rw_offset_table *o,
                                        const struct rw_offset_table *from,
                                        struct rw_checkpoint_entry entry);
/* After a failure it has no lines. RW_E_CORRUPT. */
RW_MUST int rw_offset_table_parse(struct rw_offset_table *o, const char *text, size_t n);
/* In lines that were parsed or stored, which sorts them. -1: there is none. */
int64_t rw_offset_table_find(const struct rw_offset_table *o, const char *topic, int32_t partition);
void rw_offset_table_deinit(struct rw_offset_table *o);

/* How a line calls the log whose directory has this name, which need not be a partition's. */
void rw_offset_table_key(const char *name, char ret_topic[RW_LINE_TOPIC_BYTES],
                         int32_t *ret_partition);

/* Replaces a checkpoint of a data directory durably, with its checksum and its spare copy. */
RW_MUST int rw_offset_table_store(const struct rw_env *env, const char *data_dir,
                                  enum rw_checkpoint which, struct rw_offset_table *o);
/* The same for a log of its own. It gets no checksum: older libraries expect a single line. */
RW_MUST int rw_offset_table_store_own(const struct rw_env *env, const char *log_dir,
                                      enum rw_checkpoint which, const char *name, int64_t offset);
