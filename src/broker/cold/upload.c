/*
 * UPLOAD: one object. It waits for its turn (turns.h), is packed in a job of low priority,
 * waits until the bucket has the schemas of its records, is put, and read back; only then does it
 * get a row, or count as a tail (tails.c).
 *
 * Where the bucket has an object that goes on from the rows, left by the last leader or by a PUT
 * whose answer was lost, the same offsets are packed under its name and nothing is put. Packing is
 * deterministic, so reading it back shows whether it has these very records. If the log is corrupt
 * there, the object may be the last copy, and its leader epoch must serve as that proof instead.
 */
#include "broker/cold/tier_private.h"

#include <inttypes.h>
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/cold/named_schemas.h"
#include "broker/cold/turns.h"
#include "broker/cold_state/schemas_keeper.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/troubles.h"
#include "broker/registry/schemas.h"
#include "broker/search/hooks.h"
#include "cold/budget.h"
#include "env/store.h"
#include "log/state/damage.h"
#include "log/repair/scrub.h"
#include "meta/log_topics.h"
#include "search/index/of_object.h"

enum {
    CHUNK_BYTES = 4 << 20, /* that one GET reads back */
    WATCH_US = 500000,
    MISMATCHES_MAX = 3 /* then it is not the way back that damages the object */
};

struct rw_cold_upload {
    struct rw_tier *tier;
    struct rw_cold_turn turn;
    struct rw_schemas_kept schemas;
    struct rw_partition *held;
    struct rw_job job;
    struct rw_pack_log_args args;
    struct rw_cold_name adopted; /* to == 0: it is a new object */
    struct rw_cold_row row;
    struct rw_buf bytes; /* the object; then a chunk of it */
    struct rw_bucket_call call;
    struct rw_bucket_part part;
    struct rw_bucket_digest digest;
    struct rw_timer watch; /* while it calls */
    int64_t called_us;
    char key[RW_COLD_NAME_SIZE];
    uint8_t header[RW_COLD_HEADER_SIZE];
    uint32_t tables_crc, body_crc;
    int code;
    atomic_bool stop;
    bool is_calling, has_given_way;
};

static struct rw_tier *end_upload(struct rw_cold_upload *u)
{
    struct rw_tier *t = u->tier;
    rw_buf_deinit(&u->bytes);
    rw_cold_turn_hold(&u->turn, 0);
    rw_timer_stop(t->home->shard->loop, &u->watch);
    rw_list_remove(&u->schemas.link);
    rw_free(u);
    t->upload = NULL;
    return t;
}

__attribute__((format(printf, 2, 3))) static void fail(struct rw_cold_upload *u, const char *format,
                                                       ...)
{
    struct rw_buf why = {0};
    va_list args;
    va_start(args, format);
    rw_buf_vprintf(&why, format, args);
    va_end(args);
    rw_tier_failed(end_upload(u), why.failed ? "out of memory" : rw_buf_cstr(&why));
    rw_buf_deinit(&why);
}

/* `to`: of the object that has got a row; INT64_MAX: none has. */
static void succeed(struct rw_cold_upload *u, int64_t to)
{
    rw_tier_done(end_upload(u), (struct rw_tiering_event){.kind = RW_TIERING_DONE, .offset = to});
}

static void watch_call(struct rw_timer *timer)
{
    struct rw_cold_upload *u = RW_CONTAINER(timer, struct rw_cold_upload, watch);
    struct rw_shard *s = u->tier->home->shard;
    if (!rw_cold_turn_gives_way(&u->turn, rw_shard_now_us(s) - u->called_us)) {
        rw_timer_start_in(s->loop, timer, WATCH_US);
        return;
    }
    u->has_given_way = true;
    rw_bucket_cancel(s->broker->bucket, &u->call);
}

static const char *failure_of(const struct rw_cold_upload *u)
{
    return u->has_given_way && u->call.code == RW_E_CANCELED
               ? "an upload hung, and was given up so that others can go on"
               : u->call.err.text;
}

static void call_bucket(struct rw_cold_upload *u, struct rw_bucket_call call, uint64_t bytes)
{
    struct rw_shard *s = u->tier->home->shard;
    u->call = call;
    u->call.key = u->key;
    u->call.timeout_us = rw_cold_timeout_us((int64_t)bytes);
    u->is_calling = true;
    u->called_us = rw_shard_now_us(s);
    u->watch.fire = watch_call;
    rw_timer_start_in(s->loop, &u->watch, WATCH_US);
    rw_bucket_submit(s->broker->bucket, s->loop, &u->call);
}

/* ---- 3. read back ---- */

static void read_chunk(struct rw_cold_upload *u, uint64_t at);

static void add_row(struct rw_cold_upload *u)
{
    struct rw_partition *p = u->tier->partition;
    u->row.to = u->row.object.name.to;
    u->row.put_ms = rw_clocks_now(p->shard).agreed_ms;
    if (rw_partition_add_rows(p, &u->row, 1)) {
        fail(u, "out of memory");
        return;
    }
    u->tier->mismatches = 0;
    rw_metric_add(p->shard->metrics, RW_METRIC_COLD_COPIED_BYTES, (int64_t)u->row.object.log_bytes);
    rw_partition_trouble_end(p, RW_TROUBLE_COLD_STALLED);
    rw_diag(p->shard->env->diag, RW_DEBUG, "cold",
            u->adopted.to ? "adopted an object" : "put an object", rw_kv_str("dir", p->dir),
            rw_kv_str("key", u->key), rw_kv_uint("bytes", u->row.object.size));
    succeed(u, u->row.to);
}

static void old_tail_removed(struct rw_bucket_call *call)
{
    struct rw_cold_upload *u = RW_CONTAINER(call, struct rw_cold_upload, call);
    u->is_calling = false;
    succeed(u, u->row.object.name.to); /* a later survey removes what has stayed */
}

static void add_tail(struct rw_cold_upload *u)
{
    struct rw_tier *t = u->tier;
    const struct rw_cold_name old = t->tails.last, *tail = &u->row.object.name;
    t->mismatches = 0;
    rw_partition_trouble_end(t->partition, RW_TROUBLE_COLD_STALLED);
    rw_tails_add(t, &u->row.object, u->args.below);
    if (old.to == 0 || old.from != tail->from || old.to > tail->to) {
        succeed(u, tail->to);
        return;
    }
    rw_cold_name_format(&old, u->key);
    call_bucket(u, (struct rw_bucket_call){.verb = RW_BUCKET_REMOVE, .done = old_tail_removed}, 0);
}

/* The object is not removed: it may be intact, and a successor may count on it by now. */
static void mismatch(struct rw_cold_upload *u)
{
    u->tier->mismatches++;
    fail(u, "%s was read back with other bytes than were put", u->key);
}

/* Of the chunk's bytes in [from, to) of the object. */
static uint32_t add_crc(const struct rw_cold_upload *u, uint32_t crc, uint64_t from, uint64_t to)
{
    const uint64_t at = u->call.at, end = at + u->call.n;
    from = from > at ? from : at;
    to = to < end ? to : end;
    return from < to ? rw_crc32c(crc, u->bytes.p + (from - at), (size_t)(to - from)) : crc;
}

/* RW_E_EXISTS: it is that of an object with other records. */
static int compare_header(const struct rw_cold_upload *u)
{
    uint8_t packed[RW_COLD_HEADER_SIZE];
    struct rw_cold_object other;
    rw_cold_header_write(&u->row.object, packed);
    if (memcmp(packed, u->bytes.p, sizeof(packed)) == 0)
        return RW_OK;
    return rw_cold_header_read(rw_slice(u->bytes.p, sizeof(packed)), &other) == RW_E_CORRUPT
               ? RW_E_CORRUPT
               : RW_E_EXISTS;
}

static void chunk_came(struct rw_bucket_call *call)
{
    struct rw_cold_upload *u = RW_CONTAINER(call, struct rw_cold_upload, call);
    const struct rw_cold_object *o = &u->row.object;
    const int rc = call->code || call->at > 0 ? call->code : compare_header(u);
    u->is_calling = false;
    if (!rw_tier_is_current(u->tier)) {
        fail(u, "canceled");
    } else if (u->adopted.to && (rc == RW_E_EXISTS || rc == RW_E_NOT_FOUND || rc == RW_E_SHORT)) {
        succeed(u, INT64_MAX);
    } else if (call->code) {
        fail(u, "%s", failure_of(u));
    } else if (rc) {
        mismatch(u);
    } else {
        u->tables_crc = add_crc(u, u->tables_crc, RW_COLD_HEADER_SIZE, o->head_size);
        u->body_crc = add_crc(u, u->body_crc, o->head_size, o->size);
        if (call->at + call->n < o->size)
            read_chunk(u, call->at + call->n);
        else if (u->tables_crc != o->tables_crc || u->body_crc != o->body_crc)
            mismatch(u);
        else if (o->name.is_tail)
            add_tail(u);
        else
            add_row(u);
    }
}

static void read_chunk(struct rw_cold_upload *u, uint64_t at)
{
    const size_t n = (size_t)rw_min((int64_t)u->bytes.n, (int64_t)(u->row.object.size - at));
    call_bucket(
        u,
        (struct rw_bucket_call){
            .verb = RW_BUCKET_GET, .into = u->bytes.p, .at = at, .n = n, .done = chunk_came},
        n);
}

/* Into new memory, so that a GET which brings nothing cannot pass. */
static void read_back(struct rw_cold_upload *u)
{
    const size_t n = (size_t)rw_min((int64_t)u->row.object.size, CHUNK_BYTES);
    rw_buf_deinit(&u->bytes);
    u->bytes = (struct rw_buf){0};
    if (!rw_buf_extend(&u->bytes, n)) {
        fail(u, "out of memory");
        return;
    }
    memset(u->bytes.p, 0, RW_COLD_HEADER_SIZE);
    rw_cold_turn_hold(&u->turn, n);
    read_chunk(u, 0);
}

static void header_came(struct rw_bucket_call *call)
{
    struct rw_cold_upload *u = RW_CONTAINER(call, struct rw_cold_upload, call);
    u->is_calling = false;
    if (call->code || !rw_tier_is_current(u->tier))
        fail(u, "%s", call->code ? failure_of(u) : "canceled");
    else if (rw_cold_header_read(rw_slice(u->header, sizeof(u->header)), &u->row.object) ||
             !rw_cold_name_eq(&u->adopted, &u->row.object.name))
        mismatch(u);
    else
        read_back(u);
}

static void adopt_without_packing(struct rw_cold_upload *u)
{
    rw_cold_turn_packed(&u->turn, 0, 0);
    rw_cold_name_format(&u->adopted, u->key);
    const struct rw_bucket_call get = {
        .verb = RW_BUCKET_GET, .into = u->header, .n = sizeof(u->header), .done = header_came};
    call_bucket(u, get, sizeof(u->header));
}

/* ---- 2. put ---- */

static void object_put(struct rw_bucket_call *call)
{
    struct rw_cold_upload *u = RW_CONTAINER(call, struct rw_cold_upload, call);
    const struct rw_shard *s = u->tier->home->shard;
    u->is_calling = false;
    rw_tier_note_object(u->tier, &u->row.object.name);
    if (call->code)
        u->tier->doubted_to = rw_max(u->tier->doubted_to, u->row.object.name.to);
    rw_cold_turn_put(&u->turn, rw_shard_now_us(s) - u->called_us, !call->code);
    if (call->code || !rw_tier_is_current(u->tier))
        fail(u, "%s", call->code ? failure_of(u) : "canceled");
    else
        read_back(u);
}

static void put_object(struct rw_cold_upload *u)
{
    u->part = (struct rw_bucket_part){.p = u->bytes.p, .n = u->bytes.n};
    call_bucket(u,
                (struct rw_bucket_call){.verb = RW_BUCKET_PUT,
                                        .parts = &u->part,
                                        .n_parts = 1,
                                        .digest = &u->digest,
                                        .done = object_put},
                u->bytes.n);
}

/* ---- before that: the schemas, or a restored id could get another meaning ---- */

static void check_schemas_work(struct rw_job *job)
{
    struct rw_cold_upload *u = RW_CONTAINER(job, struct rw_cold_upload, job);
    const struct rw_cold_name *name = &u->row.object.name;
    u->code =
        rw_cold_check_named_schemas(u->held->shard->broker, u->held->log, name->from, name->to);
}

static void check_schemas_done(struct rw_job *job)
{
    struct rw_cold_upload *u = RW_CONTAINER(job, struct rw_cold_upload, job);
    (void)rw_partition_release(u->held);
    if (!rw_tier_is_current(u->tier))
        fail(u, "canceled");
    else if (u->code == RW_E_RANGE ||
             rw_schemas_generation(u->tier->home->shard->broker) != u->schemas.generation)
        succeed(u, INT64_MAX); /* the next attempt has the new start, or the new schemas */
    else if (u->code)
        fail(u, "its records wait for their schemas, and _schemas has no leader that answers (%s)",
             rw_code_text(u->code));
    else
        put_object(u);
}

static void check_schemas(struct rw_tier *t)
{
    struct rw_cold_upload *u = t->upload;
    if (!rw_tier_has_log(t)) {
        fail(u, "the log is damaged or cannot be opened");
        return;
    }
    u->held = t->partition;
    u->held->held++;
    u->job = (struct rw_job){.work = check_schemas_work, .done = check_schemas_done};
    rw_shard_submit(u->held->shard, RW_JOB_PACK, &u->job);
}

static void schemas_kept(struct rw_schemas_kept *w)
{
    struct rw_cold_upload *u = RW_CONTAINER(w, struct rw_cold_upload, schemas);
    if (!rw_tier_is_current(u->tier))
        fail(u, "canceled");
    else if (w->problem)
        fail(u, "the schemas cannot be put before its records: %s", w->problem);
    else if (w->is_whole)
        put_object(u);
    else
        rw_tier_open_log(u->tier, check_schemas);
}

static void put_after_schemas(struct rw_cold_upload *u)
{
    struct rw_cold_shard *home = u->tier->home;
    u->schemas.done = schemas_kept;
    if (!rw_schemas_need_keeping(home->shard))
        put_object(u);
    else if (rw_schemas_keep(home->shard, &home->keeper, &u->schemas))
        fail(u, "the broker is out of memory, or stops");
}

/* ---- 1. pack ---- */

/* Under a lazy flush a power cut could take the records, and give their offsets to others. */
static void pack_work(struct rw_job *job)
{
    struct rw_cold_upload *u = RW_CONTAINER(job, struct rw_cold_upload, job);
    struct rw_log *log = u->held->log;
    u->code = rw_log_durable(log) < u->args.below ? rw_log_flush_now(log, NULL) : RW_OK;
    if (!u->code)
        u->code = rw_pack_log(log, &u->args, &u->row.object, &u->bytes);
    if (!u->code && !u->adopted.to)
        u->digest =
            rw_bucket_digest_of(u->held->shard->broker->bucket, rw_slice(u->bytes.p, u->bytes.n));
}

static void pack_failed(struct rw_cold_upload *u)
{
    const int64_t from = u->args.object.name.from;
    if (u->code == RW_E_CORRUPT)
        rw_tell_damage(u->tier->partition, from);
    if (u->code == RW_E_RANGE || (u->adopted.to && u->code == RW_E_INVAL))
        succeed(u, INT64_MAX);      /* retention was faster, or the object is none of this log's */
    else if (u->code == RW_E_INVAL) /* a gap that compaction has left: the next segment will do */
        rw_tier_failed(end_upload(u), NULL);
    else
        fail(u, "cannot pack the log from offset %" PRId64 " on: %s", from, rw_code_text(u->code));
}

static void pack_done(struct rw_job *job)
{
    struct rw_cold_upload *u = RW_CONTAINER(job, struct rw_cold_upload, job);
    rw_cold_turn_packed(&u->turn, u->bytes.n, u->adopted.to ? 0 : u->bytes.n);
    if (u->tier->partition && rw_log_state(u->held->log))
        rw_partition_failed(u->held, rw_log_state(u->held->log));
    (void)rw_partition_release(u->held);
    rw_cold_name_format(&u->row.object.name, u->key);
    if (!rw_tier_is_current(u->tier))
        fail(u, "canceled");
    else if (u->code)
        pack_failed(u);
    else if (!u->adopted.to)
        put_after_schemas(u);
    else if (rw_cold_name_eq(&u->adopted, &u->row.object.name))
        read_back(u);
    else
        succeed(u, INT64_MAX);
}

/* Takes the longest off the list that goes on at `from`. to == 0: there is none. */
static struct rw_cold_name take_ahead(struct rw_tier *t, int64_t from)
{
    const struct rw_part *part = &t->partition->part;
    struct rw_cold_name *best = NULL, taken = {0};
    for (size_t i = 0; i < t->ahead.n && t->mismatches < MISMATCHES_MAX; i++) {
        struct rw_cold_name *name = &t->ahead.names[i];
        if (name->from <= from && from < name->to && name->to <= rw_part_last_stable(part) &&
            (!best || name->to > best->to))
            best = name;
    }
    t->mismatches = best ? t->mismatches : 0;
    if (best) {
        taken = *best;
        *best = t->ahead.names[--t->ahead.n];
    }
    return taken;
}

static enum rw_object_index index_rule_of(const struct rw_partition *p)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    if (p->config.search == RW_SEARCH_OFF)
        return RW_INDEX_NEVER;
    return p->config.search == RW_SEARCH_ON || rw_topic_has_logs_mark(t) ? RW_INDEX_ALWAYS
                                                                         : RW_INDEX_IF_LOGS;
}

static struct rw_pack_log_args args_of(struct rw_cold_upload *u, bool is_tail)
{
    const struct rw_partition *p = u->tier->partition;
    struct rw_cold_name name = u->adopted;
    if (!name.to)
        name = (struct rw_cold_name){
            .topic_id = p->topic_id,
            .partition = p->index,
            .from = u->row.from,
            .is_tail = is_tail,
            .random = rw_cold_stamped(rw_tier_stamp(p), rw_rand_u64(p->shard->env->rand))};
    return (struct rw_pack_log_args){
        .object = {.name = name,
                   .topic = rw_str(p->topic),
                   .object_bytes = rw_cold_turns_scaled(p->shard, RW_COLD_OBJECT_BYTES),
                   .give_way = p->shard->broker->jobs->ops->give_way},
        .below = is_tail         ? rw_part_last_stable(&p->part)
                 : u->adopted.to ? u->adopted.to
                                 : u->tier->backlog.found.due_below,
        .seed = name.random,
        .terms_bytes = rw_cold_turns_scaled(p->shard, RW_OBJECT_TERMS_BYTES),
        .stop = &u->stop,
        .spare = rw_indexer_spare(p->shard),
        .schemas = rw_search_schemas(p->shard),
        .index = index_rule_of(p)};
}

/* Two logs that have the same epoch at an offset are equal up to there (KIP-101). */
static bool covers_corruption(struct rw_log *log, const struct rw_cold_name *name)
{
    struct rw_ranges damage;
    rw_log_damage(log, &damage);
    return rw_ranges_overlap(&damage, (struct rw_range){name->from, name->to}) &&
           name->epoch >= 0 && rw_scrub_epoch_at(log, name->to - 1) == name->epoch;
}

static void give_up_turn(struct rw_cold_upload *u, const char *why)
{
    rw_cold_turn_packed(&u->turn, 0, 0);
    fail(u, "%s", why);
}

static void begin_pack(struct rw_tier *t)
{
    struct rw_cold_upload *u = t->upload;
    struct rw_partition *p = t->partition;
    if (!rw_tier_has_log(t)) {
        give_up_turn(u, "the log cannot be opened");
        return;
    }
    const bool is_tail = !rw_tier_is_upload_due(t);
    if (is_tail && !rw_tails_are_due(t)) {
        rw_cold_turn_packed(&u->turn, 0, 0);
        succeed(u, INT64_MAX);
        return;
    }
    u->row.from = is_tail ? rw_tails_next(t) : t->backlog.from;
    u->adopted = is_tail ? (struct rw_cold_name){0} : take_ahead(t, u->row.from);
    if (u->adopted.to && covers_corruption(p->log, &u->adopted)) {
        adopt_without_packing(u);
        return;
    }
    if (p->part.has_hole) { /* only now, because the objects in the bucket may be its repair */
        give_up_turn(u, "the log is damaged");
        return;
    }
    u->args = args_of(u, is_tail);
    u->held = p;
    p->held++;
    p->used = true;
    u->job = (struct rw_job){.work = pack_work, .done = pack_done};
    rw_shard_submit(p->shard, RW_JOB_PACK, &u->job);
}

/* ---- 0. wait for a packer ---- */

static void turn_came(struct rw_shard *s, struct rw_msg *m)
{
    (void)s;
    struct rw_cold_upload *u = RW_CONTAINER(m, struct rw_cold_upload, turn.came);
    if (rw_tier_is_current(u->tier)) {
        rw_tier_open_log(u->tier, begin_pack);
        return;
    }
    give_up_turn(u, "canceled");
}

void rw_tier_upload(struct rw_tier *t)
{
    struct rw_cold_upload *u = t->upload = rw_zalloc(sizeof(*u));
    if (!u) {
        rw_tier_failed(t, "out of memory");
        return;
    }
    u->tier = t;
    rw_list_init(&u->schemas.link);
    rw_cold_turn_await(&u->turn, t->home->shard, turn_came);
}

void rw_tier_cancel_upload(struct rw_tier *t)
{
    struct rw_cold_upload *u = t->upload;
    atomic_store(&u->stop, true);
    if (u->is_calling)
        rw_bucket_cancel(t->home->shard->broker->bucket, &u->call);
    else if (rw_cold_turn_withdraw(&u->turn) || !rw_list_empty(&u->schemas.link))
        fail(u, "canceled");
}
