/*
 * A round catches up with the writer, and ends there if the copy has not changed. Otherwise it
 * lists the exports. If another keeper has put one that is as new, and it reads back, that will do.
 * If not, it exports in a job, puts, reads back, and removes all older ones but the last.
 */
#include "broker/cold_state/schemas_keeper.h"

#include "base/crc32c.h"
#include "base/mem.h"
#include "broker/cold_state/listing.h"
#include "broker/cold_state/schemas_folder.h"
#include "broker/coordinator/cell.h"
#include "broker/metadata/view.h"
#include "broker/registry/schemas.h"
#include "meta/schemas.h"
#include "registry/set.h"

enum { PATIENCE_US = 2000000 };

struct rw_schemas_keeper {
    struct rw_shard *shard;
    struct rw_link waiting, served; /* for the next round, and for this one */
    struct rw_cold_schemas_name kept;
    bool is_busy, is_calling, is_stopping;

    /* Of the round. */
    struct rw_schemas_wait wait;
    struct rw_schemas_state copy;
    struct rw_cold_schemas_name name;
    struct rw_schemas_folder folder;
    struct rw_arena arena;
    struct rw_buf bytes;
    struct rw_bucket_part part;
    struct rw_job job;
    int code;
};

static void begin_round(struct rw_schemas_keeper *k);

static void tell_waiters(struct rw_schemas_keeper *k, struct rw_link *list, const char *problem)
{
    for (struct rw_link *it; (it = rw_list_pop(list));) {
        struct rw_schemas_kept *w = RW_CONTAINER(it, struct rw_schemas_kept, link);
        w->problem = problem;
        w->generation = k->copy.generation;
        w->is_whole = k->wait.code == RW_OK;
        w->done(w);
    }
}

static void end_round(struct rw_schemas_keeper *k, const char *problem)
{
    struct rw_shard *s = k->shard;
    rw_arena_deinit(&k->arena);
    rw_buf_deinit(&k->bytes);
    k->arena = (struct rw_arena){0};
    k->bytes = (struct rw_buf){0};
    tell_waiters(k, &k->served, problem);
    k->is_busy = false;
    if (k->is_stopping) {
        tell_waiters(k, &k->waiting, "the broker stops");
        rw_free(k);
    } else if (!rw_list_empty(&k->waiting)) {
        begin_round(k);
    }
    rw_cells_release(s);
}

/* False: the round has ended. */
static bool goes_on(struct rw_schemas_keeper *k, const char *problem)
{
    k->is_calling = false;
    if (!problem && !k->is_stopping)
        return true;
    end_round(k, problem ? problem : "the broker stops");
    return false;
}

static const char *problem_of(const struct rw_bucket_call *call)
{
    return call->code ? call->err.text : NULL;
}

static void call_store(struct rw_schemas_keeper *k, const struct rw_cold_schemas_name *name,
                       struct rw_bucket_call call)
{
    rw_cold_schemas_key(name, k->folder.key);
    k->folder.call = call;
    k->folder.call.key = k->folder.key;
    k->folder.call.timeout_us = RW_STATE_CALL_US;
    k->is_calling = true;
    rw_bucket_submit(k->shard->broker->bucket, k->shard->loop, &k->folder.call);
}

static void fetch(struct rw_schemas_keeper *k, const struct rw_cold_schemas_name *name,
                  void (*done)(struct rw_schemas_folder *f))
{
    rw_buf_clear(&k->bytes);
    uint8_t *into = rw_buf_extend(&k->bytes, (size_t)name->bytes);
    if (!goes_on(k, into ? NULL : "out of memory"))
        return;
    *into = 0; /* so that a GET which brings nothing cannot pass */
    k->folder.done = done;
    k->is_calling = true;
    rw_schemas_folder_fetch(&k->folder, name, into);
}

/* ---- a new export ---- */

/* A removal that fails costs only space, and the next round tries again. */
static void remove_next(struct rw_bucket_call *ended)
{
    struct rw_schemas_keeper *k = RW_CONTAINER(ended, struct rw_schemas_keeper, folder.call);
    struct rw_schemas_folder *f = &k->folder;
    const struct rw_cold_schemas_name *last =
        rw_cold_schemas_newest(f->names, f->n, k->name.topic_id);
    k->is_calling = false;
    for (size_t i = 0; !ended->code && !k->is_stopping && i < f->n; i++) {
        const struct rw_cold_schemas_name old = f->names[i];
        if (&f->names[i] == last || !rw_uuid_eq(old.topic_id, k->name.topic_id) ||
            old.offset >= k->name.offset)
            continue;
        f->names[i] = f->names[--f->n];
        call_store(k, &old, (struct rw_bucket_call){RW_BUCKET_REMOVE, .done = remove_next});
        return;
    }
    end_round(k, NULL);
}

static void export_read_back(struct rw_schemas_folder *f)
{
    struct rw_schemas_keeper *k = RW_CONTAINER(f, struct rw_schemas_keeper, folder);
    if (!goes_on(k, problem_of(&f->call)))
        return;
    k->kept = k->name;
    remove_next(&f->call);
}

static void export_put(struct rw_bucket_call *call)
{
    struct rw_schemas_keeper *k = RW_CONTAINER(call, struct rw_schemas_keeper, folder.call);
    if (goes_on(k, problem_of(call)))
        fetch(k, &k->name, export_read_back);
}

static void export_on_worker(struct rw_job *job)
{
    struct rw_schemas_keeper *k = RW_CONTAINER(job, struct rw_schemas_keeper, job);
    struct rw_schema_set all = {0};
    k->code = rw_schemas_take_all(k->shard->broker, &all, &k->copy);
    rw_schema_set_sort(&all);
    rw_buf_clear(&k->bytes);
    rw_schema_set_write(&all, &k->bytes);
    rw_schema_set_deinit(&all);
    k->name.crc = k->bytes.failed ? 0 : rw_crc32c(0, k->bytes.p, k->bytes.n);
}

static void exported(struct rw_job *job)
{
    struct rw_schemas_keeper *k = RW_CONTAINER(job, struct rw_schemas_keeper, job);
    if (!goes_on(k, k->code || k->bytes.failed             ? "out of memory"
                    : k->bytes.n > RW_SCHEMA_SET_BYTES_MAX ? "they have more than 200 MiB"
                    : !rw_uuid_eq(k->copy.topic_id, k->name.topic_id) ? "their topic was replaced"
                                                                      : NULL))
        return;
    k->name.offset = k->copy.offset;
    k->name.time_ms = rw_shard_wall_ms(k->shard);
    k->name.bytes = (int64_t)k->bytes.n;
    k->part = (struct rw_bucket_part){.p = k->bytes.p, .n = k->bytes.n};
    call_store(k, &k->name,
               (struct rw_bucket_call){RW_BUCKET_PUT, .parts = &k->part, .n_parts = 1,
                                       .done = export_put});
}

static void begin_export(struct rw_schemas_keeper *k)
{
    k->job = (struct rw_job){.work = export_on_worker, .done = exported};
    rw_shard_submit(k->shard, RW_JOB_SCHEMA, &k->job);
}

/* ---- whether one is needed ---- */

static void other_read_back(struct rw_schemas_folder *f)
{
    struct rw_schemas_keeper *k = RW_CONTAINER(f, struct rw_schemas_keeper, folder);
    if (!goes_on(k, NULL))
        return;
    if (f->call.code) {
        begin_export(k);
        return;
    }
    k->kept = f->fetched;
    end_round(k, NULL);
}

static void exports_listed(struct rw_schemas_folder *f)
{
    struct rw_schemas_keeper *k = RW_CONTAINER(f, struct rw_schemas_keeper, folder);
    const struct rw_cold_schemas_name *newest =
        rw_cold_schemas_newest(f->names, f->n, k->name.topic_id);
    if (!goes_on(k, problem_of(&f->call)))
        return;
    if (newest && newest->offset >= k->copy.offset)
        fetch(k, newest, other_read_back);
    else
        begin_export(k);
}

static void caught_up(struct rw_schemas_wait *w)
{
    struct rw_schemas_keeper *k = RW_CONTAINER(w, struct rw_schemas_keeper, wait);
    if (!goes_on(k, NULL))
        return;
    k->copy = rw_schemas_state(k->shard->broker);
    k->name = (struct rw_cold_schemas_name){rw_state_life(k->shard), .topic_id = k->copy.topic_id};
    if (k->copy.offset == 0 ||
        (rw_uuid_eq(k->kept.life, k->name.life) && rw_uuid_eq(k->kept.topic_id, k->name.topic_id) &&
         k->kept.offset >= k->copy.offset)) {
        end_round(k, NULL);
    } else if (rw_uuid_is_zero(k->name.life)) {
        end_round(k, "the topic __consumer_offsets does not exist yet");
    } else {
        k->folder = (struct rw_schemas_folder){k->shard, &k->arena, .done = exports_listed};
        k->is_calling = true;
        rw_schemas_folder_list(&k->folder, k->name.life);
    }
}

static void begin_round(struct rw_schemas_keeper *k)
{
    k->is_busy = true;
    rw_list_push_all(&k->served, &k->waiting);
    rw_cells_hold(k->shard);
    k->wait = (struct rw_schemas_wait){.patience_us = PATIENCE_US, .done = caught_up};
    rw_schemas_wait(k->shard, &k->wait);
}

bool rw_schemas_need_keeping(const struct rw_shard *s)
{
    return rw_meta_schemas_topic(&s->view->meta) != NULL;
}

int rw_schemas_keep(struct rw_shard *s, struct rw_schemas_keeper **keeper,
                    struct rw_schemas_kept *w)
{
    struct rw_schemas_keeper *k = *keeper;
    if (rw_cells_stopping(s))
        return RW_E_CANCELED;
    if (!k) {
        if (!(k = *keeper = rw_zalloc(sizeof(*k))))
            return RW_E_NOMEM;
        k->shard = s;
        rw_list_init(&k->waiting);
        rw_list_init(&k->served);
    }
    if (w)
        rw_list_push(&k->waiting, &w->link);
    if (!k->is_busy)
        begin_round(k);
    return RW_OK;
}

void rw_schemas_keeper_stop(struct rw_schemas_keeper *k)
{
    if (!k || !k->is_busy) {
        rw_free(k);
        return;
    }
    k->is_stopping = true;
    if (k->is_calling)
        rw_bucket_cancel(k->shard->broker->bucket, &k->folder.call);
}
