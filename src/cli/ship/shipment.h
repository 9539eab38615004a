/*
 * The state of `rollway log ship`, and the functions of the files that share it. README.md explains
 * the rounds.
 *
 * A function that fails describes why in `err`. RW_E_FENCED means that the log was truncated or
 * replaced, or that the round is outdated, and calls for rw_ship_resume().
 */
#pragma once

#include "cli/connect.h"
#include "cli/renewal.h"
#include "cli/ship/progress_file.h"
#include "logger/spool/ship.h"
#include "rollway/log.h"

struct rw_ship_source {
    struct rollway_log *log;
    struct rollway_cursor *cursor;
    int64_t synced; /* the records below may be shipped */
    /* Records that the writer has not synced: where they ended when they were seen. */
    struct {
        int64_t end, seen_us;
        unsigned cuts;
    } unsynced;
};

enum rw_ship_batch_state {
    RW_SHIP_IDLE,    /* it is empty, stored or withdrawn */
    RW_SHIP_PLANNED, /* if the broker rejects it, it is not stored */
    RW_SHIP_UNSURE   /* an earlier attempt may have stored it, and only a retry can tell */
};

/* A partition's share of a round. */
struct rw_ship_batch {
    enum rw_ship_batch_state state;
    struct rw_builder builder;
    int64_t first; /* the offset in the log of its first record */
    struct rw_lg_lane lane;
    struct rw_lg_flight flight;
};

struct rw_ship_round {
    struct rw_ship_batch *batches; /* one for each partition of the progress */
    int32_t n;
    /* Of a batch. They shrink when the topic rejects one. */
    size_t bytes_max;
    int32_t records_max;
    struct rw_record_header *headers; /* of the record that is being added */
    size_t headers_cap;
    struct rw_codecs *codecs;
    int64_t filled_ms;
};

struct rw_ship_destination {
    struct rw_topic *topic; /* NULL: the cluster has not been reached yet */
    int64_t surveyed_us;    /* when the topic's end offsets were last fetched; 0: never */
    struct rw_renewal renewal;
};

struct rw_ship_delivery {
    struct rw_lg_ship shipper;
    struct rw_lg_spool spool; /* only its lock is used */
    bool has_own_identity;    /* the progress has a producer id that this process asked for */
    bool is_sending;
    uint64_t failures;      /* of the shipper, as far as they are handled */
    int64_t failing_us;     /* since when; 0: the last attempt succeeded */
    int64_t interrupted_us; /* when a signal was first noticed; 0: not yet */
};

struct rw_shipment {
    struct rw_cli *cli;
    const char *dir, *topic, *reader;
    bool follows, skips_bad_records, renews_timestamps;
    enum rw_codec codec;

    struct rw_ship_source source;
    struct rw_ship_progress progress;
    struct rw_ship_progress_file file;
    bool is_resumed;     /* the progress accounts for the truncations that no longer fence it */
    int64_t sent_offset; /* lib/sent_offset.h */
    struct rw_ship_round round;
    struct rw_ship_destination destination;
    struct rw_ship_delivery delivery;
    int64_t shipped; /* records, by this process */

    struct rw_client_err err;
    int exit_code; /* of a failure that no retry can mend; 0: its code decides */
};

/* ---- source.c ---- */

/* Passes the result of a call of the library on, and describes a failure. */
RW_MUST int rw_ship_log_result(struct rw_shipment *s, int code);
/* Refreshes the log, and advances source.synced. */
RW_MUST int rw_ship_source_refresh(struct rw_shipment *s);
RW_MUST int rw_ship_source_seek(struct rw_shipment *s, int64_t offset);
/* 1: the next record. 0: there is none below `end`. */
RW_MUST int rw_ship_source_next(struct rw_shipment *s, int64_t end,
                                struct rollway_record *ret_record);
/* Waits briefly for more records, or for their sync. */
RW_MUST int rw_ship_source_wait(struct rw_shipment *s);

/* ---- reader.c ---- */

/* Locks out other shippers of this reader. */
RW_MUST int rw_ship_reader_lock(struct rw_shipment *s);
/* Loads the progress, or registers a new reader. */
RW_MUST int rw_ship_reader_load(struct rw_shipment *s);
/* Adapts the progress to what has happened to the log and the committed offset. */
RW_MUST int rw_ship_resume(struct rw_shipment *s);
/* RW_E_FENCED: the log was truncated or replaced since the last rw_ship_resume(). */
RW_MUST int rw_ship_check_fence(struct rw_shipment *s);
/* Stores the progress, unless the log was truncated since it was read. */
RW_MUST int rw_ship_save(struct rw_shipment *s);
RW_MUST int rw_ship_commit(struct rw_shipment *s);
/* Discards the progress, and commits `offset`. */
RW_MUST int rw_ship_reader_reset(struct rw_shipment *s, int64_t offset);
RW_MUST int rw_ship_reader_forget(struct rw_shipment *s);

/* ---- round.c ---- */

/* Plans batches of records below `end`. If batches are in doubt, it rebuilds those instead. */
RW_MUST int rw_ship_round_fill(struct rw_shipment *s, int64_t end);
/* Whether an outage has lasted so long that the ages of the records must be checked again. */
bool rw_ship_round_is_outdated(const struct rw_shipment *s);
void rw_ship_round_deinit(struct rw_ship_round *r);

/* ---- destination.c ---- */

/* Fetches the topic's metadata, and checks that the reader has always shipped to this topic. */
RW_MUST int rw_ship_destination_check(struct rw_shipment *s, struct rw_client_err *err);
/* The same before a new round, which also needs the partitions and their end offsets. */
RW_MUST int rw_ship_destination_survey(struct rw_shipment *s, struct rw_client_err *err);

/* ---- read_back.c ---- */

enum rw_ship_finding {
    RW_SHIP_FOUND,
    RW_SHIP_ABSENT,
    RW_SHIP_REMEMBERED, /* unknown, but the broker would recognise a duplicate */
    RW_SHIP_DELETED,    /* unknown: the partition lacks offsets at which the batch may have been */
    RW_SHIP_DENIED      /* unknown: the client may not read the topic */
};

/* Looks for the partition's batch in doubt. */
RW_MUST int rw_ship_read_back(struct rw_shipment *s, int32_t partition,
                              enum rw_ship_finding *ret_finding, struct rw_client_err *err);

/* ---- delivery.c ---- */

void rw_ship_delivery_init(struct rw_shipment *s, struct rw_cli_client *client);
void rw_ship_delivery_deinit(struct rw_ship_delivery *d);
/* Waits until the cluster is ready for a round. */
RW_MUST int rw_ship_connect(struct rw_shipment *s);
/* Sends the round. `is_retry`: an earlier process has planned it. After a success, no batch is in
 * doubt, and the progress shows which ones were stored. */
RW_MUST int rw_ship_deliver(struct rw_shipment *s, bool is_retry);
