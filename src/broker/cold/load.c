/* See load.h. The shard is held while a job or a GET is under way. */
#include "broker/cold/load.h"

#include "base/mem.h"
#include "base/order.h"
#include "batch/batch.h"
#include "config/config.h"
#include "cold/block.h"
#include "log/format/txn_index.h"

enum {
    SMALL_OBJECT_BYTES = 2 << 20,
    GET_BLOCKS_MAX = 48, /* of records that pack well, more would save few GETs for their memory */
    FILE_SLACK_BYTES = 4096,
    TIMEOUT_US = 30000000,
    TIMEOUT_US_PER_BYTE = 4
};

static struct rw_cold_cache *cache_of(const struct rw_cold_load *l)
{
    return l->shard->broker->cold_cache;
}

static int64_t rate_of(const struct rw_cold_load *l)
{
    return rw_config_broker(l->shard->config)->cold.fetch_bytes_per_second;
}

static void end_load(struct rw_cold_load *l, int code)
{
    if (l->unpacker)
        rw_cold_cache_end_unpacking(cache_of(l));
    rw_cold_unpacker_free(l->unpacker);
    rw_cold_cache_release(cache_of(l), l->reserved);
    rw_buf_deinit(&l->head_bytes);
    rw_buf_deinit(&l->batches);
    rw_free(l->stored);
    l->stage = RW_LOAD_ENDED;
    l->code = code;
    if (code && !l->err.code)
        rw_err_set(&l->err, code, "%s", rw_code_text(code));
}

/* After a job or a GET. False: that was its end. */
static bool goes_on(struct rw_cold_load *l, int code)
{
    rw_shard_release(l->shard);
    if (!code && !l->is_canceled)
        return true;
    end_load(l, l->is_canceled ? RW_E_CANCELED : code);
    l->moved(l);
    return false;
}

static void submit(struct rw_cold_load *l, void (*work)(struct rw_job *job),
                   void (*done)(struct rw_job *job))
{
    l->job = (struct rw_job){.work = work, .done = done};
    rw_shard_hold(l->shard);
    rw_shard_submit(l->shard, l->unpacker ? RW_JOB_COMPUTE : RW_JOB_READ, &l->job);
}

static void get(struct rw_cold_load *l, uint8_t *into, uint64_t at, size_t n,
                void (*done)(struct rw_bucket_call *call))
{
    rw_cold_name_format(&l->key.name, l->name);
    l->call = (struct rw_bucket_call){.verb = RW_BUCKET_GET,
                                      .key = l->name,
                                      .timeout_us = TIMEOUT_US + TIMEOUT_US_PER_BYTE * (int64_t)n,
                                      .into = into,
                                      .at = at,
                                      .n = n,
                                      .done = done};
    l->is_getting = true;
    rw_shard_hold(l->shard);
    rw_bucket_submit(l->shard->broker->bucket, l->shard->loop, &l->call);
}

static bool has_got(struct rw_cold_load *l)
{
    l->is_getting = false;
    if (l->call.code)
        l->err = l->call.err;
    return goes_on(l, l->call.code);
}

/* In a job. Only a GET can say that an object is missing. */
static int keep(struct rw_cold_load *l, struct rw_cold_piece piece, struct rw_slice bytes,
                bool is_wanted)
{
    const int rc = rw_cold_cache_keep(cache_of(l), &l->key, piece, bytes, is_wanted, &l->reserved);
    l->cache_code = rc;
    return rc ? rw_err_set(&l->err, RW_E_IO, "cannot keep it in " RW_COLD_CACHE_NAME ": %s",
                           rw_code_text(rc))
              : RW_OK;
}

static int explain(struct rw_cold_load *l, int code, const char *part)
{
    return code == RW_E_CORRUPT ? rw_err_set(&l->err, code, "%s does not match its checksum", part)
                                : code;
}

/* ---- the head ---- */

static int parse_head(struct rw_cold_load *l)
{
    return rw_cold_head_read(rw_slice(l->head_bytes.p, l->head_bytes.n), &l->row.object, &l->head);
}

static void has_head(struct rw_cold_load *l)
{
    l->stage = RW_LOAD_ROOM;
    if (l->from == RW_COLD_HEAD)
        end_load(l, RW_OK);
    l->moved(l);
}

static void check_head(struct rw_job *job)
{
    struct rw_cold_load *l = RW_CONTAINER(job, struct rw_cold_load, job);
    l->job_code = explain(l, parse_head(l), "its head");
    if (l->job_code == RW_OK)
        l->job_code =
            keep(l, (struct rw_cold_piece){.from = RW_COLD_HEAD},
                 rw_slice(l->head_bytes.p, l->row.object.head_size), l->from == RW_COLD_HEAD);
}

static void head_checked(struct rw_job *job)
{
    struct rw_cold_load *l = RW_CONTAINER(job, struct rw_cold_load, job);
    if (goes_on(l, l->job_code))
        has_head(l);
}

static void head_got(struct rw_bucket_call *call)
{
    struct rw_cold_load *l = RW_CONTAINER(call, struct rw_cold_load, call);
    if (has_got(l))
        submit(l, check_head, head_checked);
}

static void look_for_head(struct rw_job *job)
{
    struct rw_cold_load *l = RW_CONTAINER(job, struct rw_cold_load, job);
    struct rw_cold_piece piece;
    const int rc =
        rw_cold_cache_read(cache_of(l), &l->key, RW_COLD_HEAD, &l->head_bytes, &piece, NULL);
    l->job_code = rc ? rc : parse_head(l);
}

/* One GET for the head and all blocks, where a second would cost more than what it leaves out. */
static bool is_wanted_whole(const struct rw_cold_load *l)
{
    const struct rw_cold_object *o = &l->row.object;
    const struct rw_cold_room most = rw_cold_cache_share(cache_of(l));
    if (o->size <= SMALL_OBJECT_BYTES)
        return l->from != RW_COLD_HEAD && o->log_bytes <= 2 * most.disk;
    return l->from == o->name.from && l->below == o->name.to && !o->is_indexed &&
           o->log_bytes <= l->window && o->log_bytes <= most.disk && o->size <= most.memory &&
           (int64_t)o->size <= rate_of(l);
}

static void looked_for_head(struct rw_job *job)
{
    struct rw_cold_load *l = RW_CONTAINER(job, struct rw_cold_load, job);
    const struct rw_cold_object *o = &l->row.object;
    const struct rw_cold_room whole = {.memory = o->size};
    if (l->job_code && is_wanted_whole(l) &&
        rw_cold_cache_reserve(cache_of(l), whole, true, rate_of(l)))
        l->reserved = whole;
    const size_t n = l->reserved.memory ? o->size : o->head_size;
    if (l->job_code)
        rw_buf_clear(&l->head_bytes);
    uint8_t *into = l->job_code ? rw_buf_extend(&l->head_bytes, n) : NULL;
    if (!goes_on(l, l->job_code && !into ? RW_E_NOMEM : RW_OK))
        return;
    if (into)
        get(l, into, 0, n, head_got);
    else
        has_head(l);
}

/* ---- the blocks ---- */

static void blocks_got(struct rw_bucket_call *call)
{
    struct rw_cold_load *l = RW_CONTAINER(call, struct rw_cold_load, call);
    if (!has_got(l))
        return;
    l->stage = RW_LOAD_UNPACKER;
    l->moved(l);
}

/* From `next` on, up to one that the cache has. Returns the room that they need. */
static struct rw_cold_room choose_blocks(struct rw_cold_load *l, bool is_whole)
{
    struct rw_cold_room most = rw_cold_cache_share(cache_of(l)), need = {0};
    most.disk = is_whole ? UINT64_MAX : (uint64_t)rw_min((int64_t)most.disk, (int64_t)l->window);
    most.memory = is_whole ? UINT64_MAX : (uint64_t)rw_min((int64_t)most.memory, rate_of(l));
    l->next = rw_cold_find_offset(&l->head, l->from);
    for (l->end = l->next; l->end < l->head.n_blocks; l->end++) {
        const struct rw_cold_block b = rw_cold_head_block(&l->head, l->end);
        const struct rw_cold_room more = {need.disk + b.log_bytes + FILE_SLACK_BYTES,
                                          need.memory + b.size};
        if (l->end > l->next &&
            (b.from >= l->below || more.disk > most.disk || more.memory > most.memory))
            break;
        if ((!is_whole && l->end - l->next == GET_BLOCKS_MAX) ||
            rw_cold_cache_find(cache_of(l), &l->key, b.from, false) > b.from)
            break;
        need = more;
    }
    return (struct rw_cold_room){need.disk, is_whole ? 0 : need.memory};
}

static void find_room(struct rw_cold_load *l)
{
    const bool is_whole = l->head_bytes.n == l->row.object.size;
    const struct rw_cold_room need = choose_blocks(l, is_whole);
    if (l->next == l->end) { /* another load has brought it, or the row is wrong */
        end_load(l, l->next < l->head.n_blocks ? RW_OK : RW_E_CORRUPT);
        return;
    }
    if (!rw_cold_cache_reserve(cache_of(l), need, l->wanted >= 0, rate_of(l))) {
        if (l->wanted < 0)
            end_load(l, RW_E_CANCELED);
        return;
    }
    l->reserved = (struct rw_cold_room){need.disk, l->reserved.memory + need.memory};
    const struct rw_cold_block first = rw_cold_head_block(&l->head, l->next);
    l->from = l->kept_to = first.from;
    l->to = rw_cold_head_block(&l->head, l->end - 1).to;
    l->stage = is_whole ? RW_LOAD_UNPACKER : RW_LOAD_BLOCKS;
    if (is_whole)
        return;
    if ((l->stored = rw_alloc(need.memory)))
        get(l, l->stored, first.at, need.memory, blocks_got);
    else
        end_load(l, RW_E_NOMEM);
}

static void clear_epochs(struct rw_buf *batches)
{
    struct rw_batch b;
    for (size_t at = 0; rw_batch_decode(batches->p + at, batches->n - at, &b) == RW_OK;
         at += rw_batch_size(&b))
        rw_batch_set_leader_epoch(batches->p + at, 0);
}

static void add_aborted(const struct rw_cold_head *head, const struct rw_cold_block *block,
                        struct rw_buf *out)
{
    for (size_t i = 0; i < head->n_aborted; i++) {
        const struct rw_cold_aborted a = rw_cold_head_aborted(head, i);
        const struct rw_aborted_txn txn = {a.producer_id, a.first_offset, a.last_offset,
                                           a.last_stable};
        if (a.first_offset < block->to && a.last_offset >= block->from)
            rw_buf_add(out, &txn, sizeof(txn));
    }
}

static void unpack_block(struct rw_job *job)
{
    struct rw_cold_load *l = RW_CONTAINER(job, struct rw_cold_load, job);
    const struct rw_cold_block b = rw_cold_head_block(&l->head, l->next);
    const uint8_t *stored = l->stored ? l->stored + (b.at - l->call.at) : l->head_bytes.p + b.at;
    rw_buf_clear(&l->batches);
    l->job_code = explain(l,
                          rw_cold_unpack(l->unpacker, &b, rw_slice(stored, b.size),
                                         RW_COLD_RECOMPRESSED, &l->batches),
                          "a block");
    if (l->job_code)
        return;
    const struct rw_cold_piece piece = {b.from, b.to, l->batches.n};
    if (l->row.is_foreign)
        clear_epochs(&l->batches);
    add_aborted(&l->head, &b, &l->batches);
    l->job_code = l->batches.failed
                      ? RW_E_NOMEM
                      : keep(l, piece, rw_slice(l->batches.p, l->batches.n), l->is_block_wanted);
}

static void block_unpacked(struct rw_job *job);

static void unpack_next(struct rw_cold_load *l)
{
    const struct rw_cold_block b = rw_cold_head_block(&l->head, l->next);
    l->is_block_wanted = b.from <= l->wanted && l->wanted < b.to;
    submit(l, unpack_block, block_unpacked);
}

static void block_unpacked(struct rw_job *job)
{
    struct rw_cold_load *l = RW_CONTAINER(job, struct rw_cold_load, job);
    if (!goes_on(l, l->job_code))
        return;
    l->kept_to = rw_cold_head_block(&l->head, l->next).to;
    if (++l->next < l->end)
        unpack_next(l);
    else
        end_load(l, RW_OK);
    l->moved(l);
}

static void find_unpacker(struct rw_cold_load *l)
{
    if (!rw_cold_cache_begin_unpacking(cache_of(l)))
        return;
    if (!(l->unpacker = rw_cold_unpacker_new())) {
        rw_cold_cache_end_unpacking(cache_of(l));
        end_load(l, RW_E_NOMEM);
        return;
    }
    l->stage = RW_LOAD_UNPACKING;
    unpack_next(l);
}

void rw_cold_load_advance(struct rw_cold_load *l)
{
    if (l->stage == RW_LOAD_QUEUED) {
        l->stage = RW_LOAD_HEAD;
        submit(l, look_for_head, looked_for_head);
    }
    if (l->stage == RW_LOAD_ROOM)
        find_room(l);
    if (l->stage == RW_LOAD_UNPACKER)
        find_unpacker(l);
}

void rw_cold_load_cancel(struct rw_cold_load *l)
{
    l->is_canceled = true;
    if (l->is_getting)
        rw_bucket_cancel(l->shard->broker->bucket, &l->call);
    else if (rw_cold_load_waits(l))
        end_load(l, RW_E_CANCELED);
}
