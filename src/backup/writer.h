/*
 * Writes batches at their own offsets into closed topics (wire/backup.h), for restore and mirror.
 * It combines partitions in a request, and keeps several requests in flight per broker.
 *
 *     rw_write_partition_open(&p, topic, index, log_end_offset);
 *     rw_batch_writer_add(&w, &p, batch);    for each batch, of any number of partitions
 *     rw_batch_writer_flush(&w);             now p.end == p.next, or p.err says why not
 *
 * A leader accepts a batch only at its log end offset, so no batch is stored twice. The writer does
 * not retry: after a failure the log may have grown beyond p.end, and only the caller can tell
 * whether those records are its own. It checks them, and opens the partition again at the new end.
 *
 * The writer borrows the cluster's connections. Flush it before any other use of the cluster, and
 * before a partition is opened again or freed. Not thread-safe.
 */
#pragma once

#include "base/list.h"
#include "client/cluster.h"

/* The limit for batches that are not sent yet. One further batch is held during an add. */
enum { RW_WRITER_QUEUED_BYTES_MAX = 4 << 20 };

/* The caller only reads it. */
struct rw_write_partition {
    struct rw_uuid topic_id;
    int32_t index, leader;
    int64_t end;              /* everything below it is acknowledged */
    int64_t next;             /* where the next batch must begin */
    struct rw_client_err err; /* its first failure; code 0: none */
    bool is_retriable;        /* that failure is */
    bool may_have_stored;     /* false: the log has none of the batches added since the open */

    /* writer.c's. */
    struct rw_link queue; /* its unsent batches */
    struct rw_link link;  /* in its leader's list, while it has some */
    int n_in_flight;
};

struct rw_batch_writer {
    struct rw_cluster *cluster;
    struct rw_link leaders;
    struct rw_arena arena;
    size_t queued_bytes;
    struct rw_buf spares[4]; /* a new buffer for each large batch would cost page faults */
    size_t n_spares;
};

void rw_batch_writer_init(struct rw_batch_writer *w, struct rw_cluster *cluster);
/* It must be flushed. */
void rw_batch_writer_deinit(struct rw_batch_writer *w);

/* Takes the topic's id and the leader from the metadata. Zero `p` once, and never move it. */
void rw_write_partition_open(struct rw_write_partition *p, const struct rw_topic *topic,
                             int32_t index, int64_t end);
/* Copies the batch, and blocks while the queue is full. Returns p->err.code. */
RW_MUST int rw_batch_writer_add(struct rw_batch_writer *w, struct rw_write_partition *p,
                                struct rw_slice batch);
/* Afterwards each partition has all its batches acknowledged, or has failed. */
void rw_batch_writer_flush(struct rw_batch_writer *w);
