/*
 * One load: some blocks of one object, from the bucket into the cache. On its shard.
 *
 *   stage      what happens
 *   QUEUED     waits for rw_cold_load_advance()
 *   HEAD       a job reads the head from the cache; else a GET, and a job checks and keeps it
 *   ROOM       waits for space in the cache and for memory; then the blocks are chosen
 *   BLOCKS     one GET
 *   UNPACKER   waits for its turn
 *   UNPACKING  a job for each block checks, unpacks and keeps it
 *   ENDED
 */
#pragma once

#include "broker/cold/cache.h"
#include "broker/shard.h"
#include "cold/rows.h"
#include "env/store.h"

enum rw_cold_stage {
    RW_LOAD_QUEUED,
    RW_LOAD_HEAD,
    RW_LOAD_ROOM,
    RW_LOAD_BLOCKS,
    RW_LOAD_UNPACKER,
    RW_LOAD_UNPACKING,
    RW_LOAD_ENDED
};

/* Zero-initialise, and set the first group. */
struct rw_cold_load {
    struct rw_shard *shard;
    struct rw_cold_key key;
    struct rw_cold_row row;
    int64_t from;    /* an offset in the first block; RW_COLD_HEAD: only the head is needed */
    int64_t below;   /* no block from here on */
    uint64_t window; /* about so many bytes of batches; at least one block */
    int64_t wanted;  /* an offset that a reader waits for; -1: nobody waits. May change */
    /* It has begun to wait, a block is in the cache now, or it has ended: then it may be
     * freed. Never called from rw_cold_load_advance(). */
    void (*moved)(struct rw_cold_load *l);

    enum rw_cold_stage stage;
    int code; /* why it has ended. RW_E_CANCELED also: there was no room for what nobody wants */
    struct rw_err err;
    int64_t to;      /* when the blocks are chosen, `from` and this are their offsets; before, 0 */
    int64_t kept_to; /* those below were put into the cache */

    /* load.c's: */
    struct rw_job job;
    struct rw_bucket_call call;
    char name[RW_COLD_NAME_SIZE];
    struct rw_buf head_bytes, batches;
    struct rw_cold_head head;
    uint8_t *stored;  /* of the blocks; NULL: they came with the head */
    size_t next, end; /* blocks */
    struct rw_cold_room reserved;
    struct rw_cold_unpacker *unpacker;
    int job_code;
    int cache_code; /* of the last write to the cache */
    bool is_getting, is_canceled, is_block_wanted;
};

/* Ends the wait of QUEUED, ROOM or UNPACKER if it can. It may be ENDED afterwards. */
void rw_cold_load_advance(struct rw_cold_load *l);
/* It ends soon: at once, without moved(), if it waits. */
void rw_cold_load_cancel(struct rw_cold_load *l);

static inline bool rw_cold_load_waits(const struct rw_cold_load *l)
{
    return l->stage == RW_LOAD_QUEUED || l->stage == RW_LOAD_ROOM || l->stage == RW_LOAD_UNPACKER;
}
