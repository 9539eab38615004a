/* What a backup takes of one log: where it starts and ends, and how much of it is damaged. */
#pragma once

#include "backup/create/moment.h"
#include "cli/log/checkpoints.h"
#include "log/log.h"

struct rw_backup_plan {
    struct rw_log_beside beside;
    /* Its open files are copied: retention and compaction may take their names meanwhile. */
    struct rw_log *log;
    struct rw_uuid topic_id; /* before the log was opened; zero: none */
    size_t segments;         /* how many of them count */
    uint64_t last_size;      /* of the last segment: how much of its file counts */
    int64_t start, end;
    int64_t local_start; /* the records below are only in cold storage */
    uint64_t damaged;
    bool tail;           /* the rest of the last segment can not be read, and counts */
    bool is_short;       /* it ends below its recovery point, and nothing lies behind */
    bool has_lost_start; /* its manifest names segments before the first */
    bool is_past_moment; /* it could not be cut, because later records have replaced older ones */
};

/* The caller closes p->log, also after a failure. */
RW_MUST int rw_backup_plan_make(struct rw_log_home *home, const char *dir,
                                struct rw_backup_plan *p);
/* Leaves out what came after the moment. A damaged log stays whole. */
RW_MUST int rw_backup_plan_cut(struct rw_backup_plan *p, const struct rw_moment *moment);
/* False once the topic was deleted: files that were copied by name may be missing or another's. */
bool rw_backup_plan_is_current(const struct rw_backup_plan *p);
