/* See schemas_folder.h. */
#include "broker/cold_state/schemas_folder.h"

#include "base/crc32c.h"
#include "base/mem.h"
#include "broker/cold_state/listing.h"
#include "registry/set.h"

static int take_page(struct rw_schemas_folder *f, const struct rw_bucket_page *page)
{
    if (f->n + page->n > f->cap) {
        struct rw_cold_schemas_name *all =
            rw_arena_array(f->arena, 2 * f->n + page->n, sizeof(*all));
        if (!all)
            return RW_E_NOMEM;
        f->names = f->n > 0 ? memcpy(all, f->names, f->n * sizeof(*all)) : all;
        f->cap = 2 * f->n + page->n;
    }
    for (const struct rw_bucket_entry *e = page->entries; e < page->entries + page->n; e++)
        if (e->bytes > 0 && e->bytes <= RW_SCHEMA_SET_BYTES_MAX &&
            rw_cold_schemas_key_parse(rw_str(e->key), &f->names[f->n]))
            f->names[f->n++].bytes = (int64_t)e->bytes;
        else
            f->has_strangers |= e->bytes > 0;
    f->call.page = page->next_page ? rw_arena_cstr(f->arena, rw_str(page->next_page)) : NULL;
    return f->call.page || !page->next_page ? RW_OK : RW_E_NOMEM;
}

static void page_listed(struct rw_bucket_call *call)
{
    struct rw_schemas_folder *f = RW_CONTAINER(call, struct rw_schemas_folder, call);
    if (!call->code) {
        if (take_page(f, call->listing))
            call->code = rw_err_set(&call->err, RW_E_NOMEM, "out of memory");
        rw_free(call->listing);
    }
    if (!call->code && call->page && call->is_canceled)
        call->code = rw_err_set(&call->err, RW_E_CANCELED, "the broker stops");
    if (!call->code && call->page)
        rw_bucket_submit(f->shard->broker->bucket, f->shard->loop, call);
    else
        f->done(f);
}

void rw_schemas_folder_list(struct rw_schemas_folder *f, struct rw_uuid life)
{
    rw_cold_schemas_folder(life, f->key);
    f->call = (struct rw_bucket_call){
        .verb = RW_BUCKET_LIST, .key = f->key, .timeout_us = RW_STATE_CALL_US, .done = page_listed};
    rw_bucket_submit(f->shard->broker->bucket, f->shard->loop, &f->call);
}

static void object_fetched(struct rw_bucket_call *call)
{
    struct rw_schemas_folder *f = RW_CONTAINER(call, struct rw_schemas_folder, call);
    if (!call->code && rw_crc32c(0, call->into, call->n) != f->fetched.crc)
        call->code = rw_err_set(&call->err, RW_E_CORRUPT,
                                "%s is damaged; without it, the one before is taken", f->key);
    f->done(f);
}

void rw_schemas_folder_fetch(struct rw_schemas_folder *f, const struct rw_cold_schemas_name *name,
                             uint8_t *into)
{
    f->fetched = *name;
    rw_cold_schemas_key(name, f->key);
    f->call = (struct rw_bucket_call){.verb = RW_BUCKET_GET,
                                      .key = f->key,
                                      .timeout_us = RW_STATE_CALL_US,
                                      .n = (size_t)name->bytes,
                                      .done = object_fetched};
    f->call.into = into;
    rw_bucket_submit(f->shard->broker->bucket, f->shard->loop, &f->call);
}
