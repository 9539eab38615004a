/*
 * Fetches all that another controller has intact of the metadata log. A Rollway node answers
 * whatever its role; an Apache Kafka node answers only while it leads.
 */
#pragma once

#include "broker/peer/peer.h"
#include "broker/peer/piece.h"
#include "metalog/remains.h"

struct rw_download {
    /* Set by the caller. */
    const char *cluster_id;
    int64_t timeout_us; /* of each request */
    void (*done)(struct rw_download *d);

    /* The result, which after any failure is what has come before it. */
    struct rw_remains remains;
    struct rw_uuid founding; /* zero: not told */

    /* download.c's. */
    struct rw_shard *shard;
    struct rw_peer *peer;
    struct rw_peer_request call;
    struct rw_arena arena;
    struct rw_raft_mark at; /* all below it has been asked for */
    int32_t leader_epoch;
    struct rw_piece piece;
    int64_t sent_us;
};

/* RW_E_NOMEM. */
RW_MUST int rw_download_begin(struct rw_download *d, struct rw_shard *s, const char *host,
                              uint16_t port);
/* Frees the result too. done() is not called any more. Allowed at any time, also inside done(). */
void rw_download_end(struct rw_download *d);
