/*
 * Recognizes the files that the logger has rotated. They have one of two kinds of name, which may
 * be followed by a compression suffix:
 *
 *     app.log.20261123T014405.123Z              the name is proof enough
 *     app.log.2026-11-23, app.log.2026-11-23.1  only with a tag (tag.h)
 */
#pragma once

#include "logger/sink/rotate.h"

struct rw_lg_rotated {
    const char *name, *suffix; /* the suffix is the end of the name: "", ".gz", ".gz.tmp" ... */
    struct rw_str log;
    int64_t ms; /* when it was rotated; no two rotations of a log have the same time */
    uint64_t size;
    bool is_dated, is_temporary;
};
bool rw_lg_is_rotated(const struct rw_os_folder *folder, const struct rw_os_listed *file,
                      struct rw_lg_rotated *ret_rotated);

struct rw_lg_rotations {
    struct rw_os_listing all;    /* every file whose name begins with the log's and a dot */
    struct rw_lg_rotated *files; /* those that the logger has rotated, oldest first */
    size_t n;
};
RW_MUST int rw_lg_rotations_list(const struct rw_lg_log *log, struct rw_lg_rotations *ret_list);
void rw_lg_rotations_free(struct rw_lg_rotations *list);
/* The number after the highest that any file of this date has. The first file has the number 0,
 * which is not written. */
unsigned long rw_lg_rotations_next_number(const struct rw_lg_rotations *list, const char *log,
                                          const char *date);
