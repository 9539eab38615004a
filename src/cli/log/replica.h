/* The batches of one replica, in order and checked: from a broker, or from its folder. */
#pragma once

#include "client/fetcher.h"
#include "log/log.h"

struct rw_log_home;

struct rw_replica_reader {
    const char *name;   /* for people: "broker 2", or the folder */
    int64_t start, end; /* when it was opened; the end is the high watermark */
    int64_t at;         /* the next batch is the one that has this offset, or follows it */
    bool is_compacted;  /* of a folder */
    /* The batch that rw_replica_next() gave. */
    struct rw_batch batch;
    struct rw_slice bytes;

    /* replica.c's. */
    struct rw_fetcher *fetcher;
    struct rw_fetch_partition *fetched;
    struct rw_log *log;
    int64_t high_watermark; /* as stored in the data directory */
    struct rw_arena arena;
    struct rw_fetch_cursor batches;
};

/* node: whose replica. The reader has to be closed also when these fail. */
RW_MUST int rw_replica_open_remote(struct rw_replica_reader *r, struct rw_cluster *c,
                                   struct rw_topic *t, int32_t partition, int32_t node,
                                   struct rw_client_err *err);
/* home: as for rw_log_beside_read(). */
RW_MUST int rw_replica_open_folder(struct rw_replica_reader *r, struct rw_log_home *home,
                                   const char *dir, struct rw_client_err *err);
/* RW_E_CORRUPT: the log of a directory ends before its high watermark, at unreadable bytes. Above
 * the recovery point, an open takes those for a torn write. */
RW_MUST int rw_replica_check_end(const struct rw_replica_reader *r, struct rw_client_err *err);
void rw_replica_close(struct rw_replica_reader *r);

/* 1, or 0 at the end. RW_E_CORRUPT: it is damaged there. RW_E_RANGE: retention came first. */
int rw_replica_next(struct rw_replica_reader *r, struct rw_client_err *err);
