/*
 * Which listed files are read. One scan can reach a file by several paths and patterns: as the
 * target of a link, say, and as a rotated file of that link. Each is a claim on the file, and the
 * strongest decides, so the order of directory entries and operands does not matter. Pure.
 */
#pragma once

#include "base/buf.h"

enum rw_collect_claim {
    RW_COLLECT_CLAIM_STRAY,           /* no operand leads to it, or it is excluded */
    RW_COLLECT_CLAIM_IMPLIED,         /* its name belongs to a log that is collected */
    RW_COLLECT_CLAIM_MATCHED_ROTATED, /* a pattern matches it */
    RW_COLLECT_CLAIM_MATCHED_LIVE
};

struct rw_collect_listed {
    bool has_log, is_rotated, is_matched, is_excluded;
    bool is_behind_link; /* its log was found through a symbolic link */
};

/* What earlier scans know about a file. */
enum rw_collect_progress {
    RW_COLLECT_UNTRACKED,
    RW_COLLECT_UNREAD, /* it waits to be read under this very name */
    RW_COLLECT_BEGUN
};

enum rw_collect_claim rw_collect_claim_of(struct rw_collect_listed file);
bool rw_collect_is_wanted(struct rw_collect_listed file, enum rw_collect_progress progress);

/* ---- a link that has moved from the path `before` to the path `now` since the last scan ---- */

enum rw_collect_target_verdict {
    RW_COLLECT_NO_TARGET,
    RW_COLLECT_POSSIBLE_TARGET, /* it is reported, but not read: it may be another process's log */
    RW_COLLECT_MISSED_TARGET
};

/* Appends a pattern for glob() that matches at least all the targets in between. */
void rw_collect_put_target_pattern(struct rw_buf *out, const char *before, const char *now);
/* `is_newer`: the file was modified after `before` was last read. */
enum rw_collect_target_verdict rw_collect_judge_target(const char *before, const char *now,
                                                       const char *path, bool is_newer);
