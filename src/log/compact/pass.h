/* The state of a pass, shared by the files of this folder. */
#pragma once

#include "base/order.h"
#include "log/compact/compact.h"
#include "log/compact/filter.h"
#include "log/compact/files.h"

struct rw_source {
    struct rw_segment *segment; /* referenced until its group is done */
    uint64_t from;              /* the position where reading begins */
    int64_t end;
    uint64_t records; /* counted while mapping */
    /* Known when all of it was mapped and it has no markers: then parts may be skipped unread. */
    int64_t last_batch_offset;
    bool has_markers;
};

/* The sources from `first` to the current one. Nothing is written before something changes. */
struct rw_source_group {
    size_t first;
    struct rw_segment *output; /* NULL: unchanged so far */
    /* When the output was opened, the filter had seen the source up to `filtered_to`, and had
     * made `changed` of the batch at `changed_at`. */
    uint64_t filtered_to, changed_at;
    struct rw_slice changed;
    bool takes_next; /* the next source joins */
};

enum rw_pass_phase { RW_PASS_PREPARE, RW_PASS_MAP, RW_PASS_COPY, RW_PASS_OVER };

struct rw_compaction {
    struct rw_log *log;
    struct rw_log_config config; /* as it was at the beginning */
    struct rw_compaction_args args;
    struct rw_compaction_stats stats;
    struct rw_log_compacted progress;
    enum rw_pass_phase phase;
    bool canceled;
    struct rw_compact_filter filter;

    struct rw_source *sources;
    size_t sources_n, released, current;
    struct rw_scan scan; /* of the current source */
    struct rw_source_group group;
    struct rw_buf unwritten; /* the end of the output */
};

/* Saturates: settings use INT64_MAX for "never". */
static inline int64_t rw_time_after(int64_t at_ms, int64_t duration_ms)
{
    return at_ms > INT64_MAX - duration_ms ? INT64_MAX : at_ms + duration_ms;
}

/* backlog.c */
RW_MUST int rw_log_save_compacted(const struct rw_log *log,
                                  const struct rw_log_compacted *progress);

/* pass.c: makes source i the current one, from its start. i may be sources_n. */
void rw_pass_read_source(struct rw_compaction *c, size_t i);

/* copy.c: handles one batch, or the end of a source. RW_OK, RW_COMPACTION_INSTALL or an error. */
RW_MUST int rw_pass_copy(struct rw_compaction *c);
void rw_pass_begin_group(struct rw_compaction *c, size_t first);

/* output.c */
RW_MUST int rw_pass_open_output(struct rw_compaction *c);
RW_MUST int rw_pass_write_batch(struct rw_compaction *c, struct rw_slice batch);
/* Replaces the files of the group by the output. */
RW_MUST int rw_pass_commit_output(struct rw_compaction *c);
void rw_pass_discard_output(struct rw_compaction *c);
