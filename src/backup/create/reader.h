/* The batches of one replica, in order and checked: from a broker, or from its folder. */
#pragma once

#include "batch/batch.h"
#include "client/cluster.h"
#include "log/log.h"

#define RW_REPLICA_LEADER (-1)

struct rw_log_home;

struct rw_remote_reader {
    const char *name;   /* for people: "broker 2", or the folder */
    int64_t start, end; /* when it was opened; the end is the high watermark */
    int64_t at;         /* the next batch is the one that has this offset, or follows it */
    bool is_compacted;  /* of a folder */
    /* The batch that rw_remote_next() gave. */
    struct rw_batch batch;
    struct rw_slice bytes;

    /* replica.c's. */
    struct rw_cluster *cluster;
    struct rw_topic *topic;
    int32_t partition, node;
    struct rw_log *log;
    struct rw_arena arena;
    struct rw_slice left;
};

/* node: whose replica, or RW_REPLICA_LEADER for whoever leads from moment to moment. The reader has
 * to be closed also when these fail. */
RW_MUST int rw_remote_open_remote(struct rw_remote_reader *r, struct rw_cluster *c,
                                  struct rw_topic *t, int32_t partition, int32_t node,
                                  struct rw_client_err *err);
void rw_remote_close(struct rw_remote_reader *r);

/* Also backwards. */
void rw_remote_seek(struct rw_remote_reader *r, int64_t offset);
/* 1, or 0 at the end. RW_E_CORRUPT: it is damaged there. RW_E_RANGE: retention came first. */
int rw_remote_next(struct rw_remote_reader *r, struct rw_client_err *err);
