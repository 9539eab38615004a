/*
 * Decides what a file is that no trail has. Its inode is new, but its lines need not be:
 *
 *   it has                                         example                     it is
 *   the mark of a trail that has lost its file     app.log.2.gz of app.log.1   that one's sequel
 *   that trail's first line, ends before the       copytruncate, when we read  the same, with
 *   mark, and was made before the last write       what came after the copy    nothing to read
 *   nothing but what another trail's file has      copytruncate before it      a copy, while
 *                                                  truncates; gzip at work     that lasts
 *   none of these                                  two rotations while down    new
 *
 * Equal content alone proves nothing: logs begin alike, a program may write two logs, and a job may
 * log the same each day. So a trail has one sequel, and the less the names say, the more the times
 * have to show that the file was made as a copy. In doubt lines are repeated, never dropped. Pure.
 */
#pragma once

#include "collect/positions.h"

enum { RW_COLLECT_QUIET_MS = 5000 }; /* without a write, after which no rest is waited for */

/* Some file systems count whole seconds, in which a log can rotate several times. */
static inline bool rw_collect_may_be_later(int64_t ns, int64_t than_ns)
{
    return ns > than_ns || (ns == than_ns && ns % 1000000000 == 0);
}

/* A trail whose first line the file has, or which has none yet. */
struct rw_collect_known {
    const char *path, *log;
    struct rw_collect_file file; /* without an inode if it was truncated */
    struct rw_collect_mark mark;
    int64_t lost_ms;
    bool is_rotated, is_finished, is_gone;
    bool was_replaced; /* it has just lost its name, and not by a deletion */
    void *trail;       /* the caller's */
};

struct rw_collect_found {
    const char *path, *log;
    struct rw_collect_file file;
    int64_t now_ms;
    bool is_rotated, is_quiet;
    bool is_stray;      /* no operand leads to it */
    bool is_excluded;   /* it is a stray because of --exclude */
    bool is_fresh;      /* it was found less than RW_COLLECT_QUIET_MS ago */
    bool has_waited;    /* an earlier verdict was RW_COLLECT_WAITS */
    bool was_empty;     /* it was followed as a file of its log before it had content */
    bool is_on_overlay; /* where the first write gives a file another time of birth */
};

/* Questions about the disk. Some are dear, so they are asked only where the answer matters. */
struct rw_collect_probe {
    /* Whether the file of `known`, or with NULL the found one, has the mark. */
    int (*has)(void *arg, const struct rw_collect_known *known, const struct rw_collect_mark *mark,
               bool *ret_has);
    int (*end)(void *arg, struct rw_collect_mark *ret_mark); /* of the found file */
    bool (*exists)(void *arg, const char *path);
    void *arg;
};

/* All files take one step before any takes the next, so that the best claim to a trail wins. */
enum rw_collect_step {
    RW_COLLECT_SEQUELS_BY_NAME,
    RW_COLLECT_SEQUELS_BY_TIME,
    RW_COLLECT_SHORT_SEQUELS,
    RW_COLLECT_COPIES
};

enum rw_collect_kinship {
    RW_COLLECT_IS_NEW,   /* as far as this step can tell */
    RW_COLLECT_IS_ALIKE, /* the same, but it may repeat lines, which has to be told */
    RW_COLLECT_WAITS,    /* it is a copy if the other file is truncated or deleted in a moment */
    RW_COLLECT_IS_COPY,
    RW_COLLECT_IS_SEQUEL
};

struct rw_collect_verdict {
    enum rw_collect_kinship kinship;
    const struct rw_collect_known *of; /* NULL: it is new */
    struct rw_collect_mark mark;       /* where a sequel is read on */
};

/* Fails only with what a probe returns. */
RW_MUST int rw_collect_recognize(enum rw_collect_step step, const struct rw_collect_found *found,
                                 const struct rw_collect_known *known, size_t n_known,
                                 const struct rw_collect_probe *probe,
                                 struct rw_collect_verdict *ret_verdict);
