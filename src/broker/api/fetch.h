/* What the files of Fetch share; fetch.c tells the story. */
#pragma once

#include <stdatomic.h>
#include "broker/api/api.h"
#include "broker/cold/view.h"
#include "broker/partition/fan_out.h"
#include "broker/partition/small_log.h"
#include "log/write/txn.h"

struct rw_fetch_positions {
    int64_t high_watermark, last_stable, log_start;
    int64_t everywhere; /* for followers only */
    int64_t lacked;     /* likewise: how far log_start is above the shared start */
};

/*
 * One partition that somebody fetches: for the length of a request, or of a session. `link` and
 * `waiter` are always the business of the partition's shard. The rest belongs to that shard while a
 * leg is there, and else to the request's.
 */
struct rw_fetch_item {
    struct rw_fan_item base;
    struct rw_fetch_watch *watch; /* NULL: it has an error, and no shard knows it */
    struct rw_link link;          /* in the watch's `due` or `held`; in neither: it rests */
    struct rw_waiter waiter;
    struct rw_fetch_item *next_change;
    struct rw_fetch_response_partition *row; /* without a session; with one, rows are made last */
    uint64_t turn;                           /* the lowest gets its share of max_bytes first */

    /* Asked: */
    int64_t offset;       /* of the next record to send */
    int64_t named_offset; /* by the client; in a stream `offset` runs ahead of it */
    int64_t follower_start, copy_number;
    int32_t max_bytes, last_epoch;
    bool must_agree;   /* a follower whose offset does not count yet */
    bool is_named;     /* by a request, since its shard has last checked it */
    bool is_changed;   /* it is among the watch's changes */
    bool is_forgotten; /* its shard frees it */
    /* Told: */
    bool is_told; /* the client has `told` */
    bool was_served;
    struct rw_fetch_positions told;

    /* Found: */
    bool more;         /* there is more to read than the limits let through */
    bool diverges;     /* the client's log is no prefix of ours */
    bool is_in_job;    /* a job reads for it */
    bool is_unchecked; /* whether it is could not be said without the log's files */
    bool is_cold;      /* its offset lies below the segments */
    bool is_loading;   /* and the cache does not have it yet */
    bool is_closed;    /* a job reads its log without opening it */
    bool needs_log;    /* that has failed */
    bool is_throttled; /* a follower that catches up, and may have so many bytes now: */
    int64_t credit;
    int32_t nearer; /* the replica that this consumer should read from; -1: this one */
    int32_t leader_epoch, diverging_epoch;
    int code; /* of reading */
    int64_t diverging_end;
    struct rw_fetch_positions at;
    int64_t readable;            /* the first offset that this client may not have */
    struct rw_log_range range;   /* n 0: nothing */
    struct rw_small_log closed;  /* if is_closed */
    uint8_t *copy;               /* of that log; owns range.bytes */
    struct rw_txn_index aborted; /* read_committed: the transactions to skip in it */
    struct rw_cold_view cold;    /* while a job reads for it */
    size_t warm;                 /* so many bytes of it are in the page cache */
    /* While the request waits for min_bytes: so many lay below this offset. 0: not measured. */
    int64_t measured_to, measured_bytes;
    int64_t slack; /* so many more may come before it is measured again */
};

/* The items that lie on one shard; fetch_watch.c. */
struct rw_fetch_watch {
    struct rw_shard *owner;
    struct rw_fan_item anchor; /* a leg's first item: behind it, those that the leg has read */
    /* From the request's shard: */
    struct rw_fetch_item *changes, **changes_end; /* named or forgotten */
    size_t n_items;
    struct rw_msg close;
    /* The owner's: */
    struct rw_link due;     /* to be looked at */
    struct rw_link held;    /* they have something for the answer, but too little to end the wait */
    struct rw_fan_leg *leg; /* that waits here; NULL: none */
    struct rw_msg look;
    bool is_look_sent;
    bool is_halted; /* the wait ends when `look` arrives */
};

/* One request. */
struct rw_fetch {
    struct rw_fan fan;
    struct rw_fetch_session *session; /* NULL: none */
    struct rw_fetch_watch **watches;  /* by shard; NULL where it has no partitions */
    struct rw_link queue;             /* behind an earlier request of the session */
    int32_t follower;                 /* -1: a consumer */
    int64_t follower_epoch;           /* of its registration */
    bool any_replica;                 /* a tool that compares replicas: followers answer it too */
    const char *rack;                 /* of a consumer that may read from followers; else NULL */
    bool tells_commits;               /* a follower that has consumers hears of each at once */
    bool committed;                   /* read_committed */
    bool wait;                        /* this round waits for news */
    bool has_errors;                  /* that were known before any shard was asked */
    bool is_own_reader;               /* wire/own_reader.h */
    bool is_streamed;                 /* fetch_stream.c */
    bool is_hurried;
    bool waits_for_cold; /* its deadline was set for that */
    int16_t version;
    int32_t max_bytes, min_bytes;
    int64_t began_us, deadline_us;
    /* The measured bytes and the slack of all items. Owners add to it; the one who makes it enough
     * ends the round. */
    _Atomic int64_t found;
    int64_t first_slack; /* of an item in this round; one that keeps growing gets more */
};

static inline struct rw_fetch *rw_fetch_of(const struct rw_fan_leg *leg)
{
    return RW_CONTAINER(leg->fan, struct rw_fetch, fan);
}

static inline struct rw_fetch_item *rw_fetch_item_after(const struct rw_fan_item *i)
{
    return i && i->next ? RW_CONTAINER(i->next, struct rw_fetch_item, base) : NULL;
}

/* The items that a leg reads, or has read. */
#define RW_FETCH_EACH(item, leg)                                                                   \
    for (struct rw_fetch_item * (item) = rw_fetch_item_after((leg)->first); (item);                \
         (item) = rw_fetch_item_after(&(item)->base))

/* ---- on the request's shard ---- */

/* fetch.c. Begins a request whose turn in its session has come. */
void rw_fetch_begin(struct rw_fetch *f);

/* The answer with what there is instead of the rest of the wait. */
void rw_fetch_hurry(struct rw_fetch *f);

/* fetch_stream.c. For a follower's request when it arrives: sets f->is_streamed, and counts its
 * acknowledgements. False: no memory. */
bool rw_fetch_stream_enter(struct rw_fetch *f);
/* The item's row has taken its records, which end at `next_offset`. */
void rw_fetch_stream_advance(struct rw_fetch_item *item, int64_t next_offset);

/* fetch_rack.c. Sets f->rack and f->tells_commits. */
void rw_fetch_note_rack(struct rw_fetch *f, struct rw_request *req);

/* fetch_list.c. Makes items and rows for all that a request without a session names. False: no
 * memory. */
bool rw_fetch_list(struct rw_fetch *f);

/* fetch_session.c. False: an earlier request has the connection's session; rw_fetch_begin() follows
 * when that is answered. */
bool rw_fetch_session_is_free(struct rw_fetch *f);
/* Hurries the oldest requests of the connection's session, until at most `n` wait. */
void rw_fetch_session_keep_waiting(struct rw_conn *c, int32_t n);
/* Opens, updates or closes the session, and sets f->session if there is one. Returns Kafka's error
 * for the whole request. */
int16_t rw_fetch_session_enter(struct rw_fetch *f);
/* Makes the answer's rows for those of `items` that have news, and for the partitions that no shard
 * knows. Items get their `row`, or NULL. False: no memory. */
bool rw_fetch_session_rows(struct rw_fetch *f, struct rw_fetch_item **items, size_t n);
/* The answer is complete: remembers what it tells. */
void rw_fetch_session_told(struct rw_fetch *f, struct rw_fetch_item **items, size_t n);
/* Begins the next request that waits for the session. An answer that is not complete ends it. */
void rw_fetch_session_leave(struct rw_fetch *f, bool complete);

/* fetch_answer.c */
void rw_fetch_row_init(struct rw_fetch *f, struct rw_fetch_response_partition *row, int32_t index,
                       int16_t error);
/* False: no memory. */
bool rw_fetch_answer(struct rw_fetch *f);

/* fetch_watch.c */
void rw_fetch_watch_init(struct rw_fetch_watch *w, struct rw_shard *owner);
void rw_fetch_item_ask(struct rw_fetch_item *item, const struct rw_fetch_request_partition *asked);
/* Gives an item without a watch to that of its partition's shard. */
void rw_fetch_watch_add(struct rw_fetch_watch *w, struct rw_fetch_item *item);
/* The next leg tells the item's shard that it was named or forgotten. */
void rw_fetch_watch_change(struct rw_fetch_item *item);
/* For a watch on the heap whose items are all forgotten: its shard frees them, and it. */
void rw_fetch_watch_close(struct rw_fetch_watch *w);

/* ---- on the partition's shard ---- */

/* fetch_watch.c: the fan's run() and halt(). */
void rw_fetch_leg_arrives(struct rw_shard *owner, struct rw_fan_leg *leg);
void rw_fetch_leg_halts(struct rw_shard *owner, struct rw_fan_leg *leg);

/* fetch_rack.c. Of an item that has its partition, and a consumer with a rack: sets item->nearer at
 * the leader, and item->base.error at a follower that must not serve it. */
void rw_fetch_choose_replica(const struct rw_fetch *f, struct rw_fetch_item *item);

/* fetch_read.c. Finds what can be said without the log's files. True: there is something to read.
 */
bool rw_fetch_check(struct rw_shard *owner, const struct rw_fetch *f, struct rw_fetch_item *item);
/* After that: how many bytes, if that can be said at once and is all there is. -1: it can not. */
int64_t rw_fetch_measure(struct rw_shard *owner, const struct rw_fetch *f,
                         const struct rw_fetch_item *item);
/* After that: the bytes that follow the readable ones, or -1 if they may exceed `max`. */
int64_t rw_fetch_measure_unreadable(const struct rw_fetch_item *item, int64_t max);
/* Checks and reads the leg's items, and sends it back. */
void rw_fetch_read(struct rw_shard *owner, struct rw_fan_leg *leg);

/* ---- on either ---- */

void rw_fetch_item_drop_range(struct rw_fetch_item *item);

/* Records aside: the client lacks something that the last check has found. */
static inline bool rw_fetch_item_has_news(const struct rw_fetch_item *item)
{
    return !item->is_told || item->base.error || item->diverges || item->nearer >= 0 ||
           item->at.high_watermark != item->told.high_watermark ||
           item->at.last_stable != item->told.last_stable ||
           item->at.log_start != item->told.log_start ||
           item->at.everywhere != item->told.everywhere;
}

/* It ends a wait, records or not. DeleteRecords waits until followers have moved their start, and
 * the high watermark until they have heard that their logs agree. */
static inline bool rw_fetch_item_is_urgent(const struct rw_fetch *f,
                                           const struct rw_fetch_item *item)
{
    return item->base.error || item->diverges || item->nearer >= 0 ||
           (item->must_agree && f->session && !item->is_told) ||
           (f->tells_commits && f->session &&
            item->at.high_watermark != item->told.high_watermark) ||
           (f->follower >= 0 && item->at.log_start > item->follower_start &&
            item->follower_start >= 0 && item->at.log_start != item->told.log_start);
}

/* ---- fetch_repair.c ---- */

/* For one partition. */
void rw_fetch_for_repair(struct rw_request *req);
