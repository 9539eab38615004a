/*
 * What is known of a log while its files are closed: enough to answer for it, to tell whether
 * retention has something to do, and to find out later that nobody touched the files meanwhile. One
 * line of text for each log, in docs/formats/directory.md.
 */
#pragma once

#include "base/buf.h"
#include "log/log.h"

/* The files as they were left. Whoever writes to the log in between, with whatever program, changes
 * one of these: an append makes the last segment longer, all else makes or removes a name. */
struct rw_log_traces {
    uint64_t dir_id;
    int64_t dir_ms;  /* when a name in the directory changed last */
    int64_t base;    /* of the last segment */
    uint64_t log_id; /* its .log file */
    uint64_t log_bytes;
    int64_t log_ms;
};

struct rw_log_summary {
    int64_t start, end; /* all of it is durable */
    int32_t start_epoch, latest_epoch;
    uint64_t bytes;
    uint64_t oldest_bytes; /* size of the oldest segment ... */
    int64_t oldest_ms;     /* ... and its newest timestamp; INT64_MAX: nothing to delete */
    struct rw_log_traces traces;
    int64_t oldest_end; /* where the oldest segment ends; not stored, and 0 then */
};

/* A log without a record, which may have no files at all. */
void rw_log_summary_init(struct rw_log_summary *s);
/* [W] All but the traces. */
void rw_log_summarize(struct rw_log *log, struct rw_log_summary *ret_summary);
/* [W] rw_log_close(log, true), and what the files look like then. */
RW_MUST int rw_log_close_traced(struct rw_log *log, struct rw_log_traces *ret_traces);
/* Nobody has changed the files since: the log can be opened as one that was closed cleanly. */
bool rw_log_is_untouched(const struct rw_env *env, const char *dir,
                         const struct rw_log_traces *traces);
/* rw_log_retain() would find something to delete. */
bool rw_log_summary_is_due(const struct rw_log_summary *s, const struct rw_log_config *config,
                           int64_t now_ms);

/* One line, with its newline. */
void rw_log_summary_format(struct rw_buf *out, struct rw_uuid topic_id, int32_t partition,
                           const struct rw_log_summary *s);
/* Without the newline. RW_E_CORRUPT. */
RW_MUST int rw_log_summary_parse(const char *line, struct rw_uuid *ret_topic_id,
                                 int32_t *ret_partition, struct rw_log_summary *ret_summary);
