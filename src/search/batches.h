/* The committed batches of a log between two offsets, on its disk or in cold storage. Blocks; uses
 * the log's [R] functions only. */
#pragma once

#include "log/write/txn.h"
#include "search/cache.h"

/* All batches of a log, in memory and checked: without gaps or transactions. */
struct rw_log_copy {
    struct rw_slice batches;
    int64_t start, end;
};

/* One partition, for as long as a job works on it. */
struct rw_search_source {
    const struct rw_env *env;
    struct rw_cache *cache;
    struct rw_log *log; /* NULL: `copy` stands in for it. Such a source has no stripes */
    struct rw_str topic;
    struct rw_uuid topic_id;
    int32_t partition;
    struct rw_fetched *fetched;   /* NULL: what lies below the log's own start is deleted */
    struct rw_decoding *decoding; /* NULL: records are taken as they are stored */
    struct rw_log_copy copy;
};

/* What lies below it is deleted. */
int64_t rw_source_start(const struct rw_search_source *source);

/* A key for the cache. */
struct rw_source_key {
    uint8_t bytes[1 + 16 + 4 + 3 * 8];
};

struct rw_slice rw_source_key(struct rw_source_key *room, const struct rw_search_source *source,
                              enum rw_cache_kind kind, int64_t from, int64_t to, uint64_t detail);

/* Zero-initialise once, seek many times. */
struct rw_batches {
    struct rw_batch batch;       /* set by next */
    struct rw_records records;   /* set by unpack; may lie partly outside the offsets asked for */
    struct rw_cached *cached;    /* where they came from; NULL: the log */
    int64_t at;                  /* everything below has been handed out */
    uint64_t damaged;            /* places that were skipped so far ... */
    int64_t damaged_at;          /* ... and the last one's offset */
    bool was_too_large;          /* that one is intact, but takes too much memory */
    bool met_doubt;              /* next has passed a batch that is in doubt */
    struct rw_log_range unread;  /* the rest of the range that the batch is in */
    struct rw_txn_index aborted; /* those that overlap that range */
    bool is_copying;             /* set by the caller: the log is to check the headers too */
    int32_t records_to_probe;    /* of a batch, for names of schemas; a seek sets it to all */
    size_t n_undecoded;          /* set by unpack: of those in source->decoding->undecoded */
    /* The rest is private. */
    const struct rw_search_source *source;
    int64_t to;
    struct rw_buf stored;
    size_t next;
    struct rw_unpacker *unpacker; /* of a batch that has more parts */
    size_t part_bytes;            /* of records.scratch, which the last part took */
    int32_t records_to_come;
    struct rw_records to_decode; /* the rest of what was unpacked; owns nothing */
    int64_t from;
};

void rw_batches_deinit(struct rw_batches *r);
/* `to` is at most the last stable offset. What retention deletes meanwhile is skipped. */
void rw_batches_seek(struct rw_batches *r, const struct rw_search_source *source, int64_t from,
                     int64_t to);
/* Lets go of the file, for a reader that stays unused until its next seek. */
void rw_batches_release(struct rw_batches *r);
/* 1: there is a batch; 0: the end; < 0: an error. One that unpacks to many megabytes comes several
 * times, with a part of its records each time. After RW_E_AGAIN (fetched.h) all below `at` is done.
 */
int rw_batches_next(struct rw_batches *r);
/* For who copies the log: every batch once, and errors where that skips damage or what was deleted.
 */
int rw_batches_next_stored(struct rw_batches *r);
/* That batch as it is stored. */
struct rw_slice rw_batches_stored(const struct rw_batches *r);
/* It has records, and they are neither markers nor aborted. */
bool rw_batches_is_committed(const struct rw_batches *r);
/* That batch is transactional, and corruption may have hidden its marker (log/state/damage.h). */
bool rw_batches_is_in_doubt(const struct rw_batches *r);
/* Checks, decompresses and decodes that batch. A damaged one is counted and has no records. After
 * RW_E_AGAIN (decoding.h) all below `at` is done, and the reader needs a seek. */
RW_MUST int rw_batches_unpack(struct rw_batches *r, bool use_cache);
/* False after its last record. */
bool rw_batches_record(struct rw_batches *r, struct rw_record *ret_record);
/* Passes over the records that end at or before `p`, which points into them. */
void rw_batches_skip_to(struct rw_batches *r, const uint8_t *p);

/* No record of the batch is later. Some old producers leave the header's field unset. */
static inline int64_t rw_batches_latest_ms(const struct rw_batches *r)
{
    return r->batch.max_timestamp < 0 ? INT64_MAX : r->batch.max_timestamp;
}

static inline bool rw_batches_has_more_parts(const struct rw_batches *r)
{
    return r->unpacker != NULL || r->to_decode.left > 0;
}
