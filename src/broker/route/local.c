/* A request to this broker goes straight to its handler: see struct rw_route_request. */
#include "broker/route/routes_private.h"

#include "base/mem.h"
#include "broker/connection/inner.h"
#include "log/log.h"
#include "wire/messages.h"

static void end_request(struct rw_route_request *r, int code)
{
    /* A stop cancels it like one to another broker, since its answer would need the image. */
    if (!r->handled->shard->routes)
        code = RW_E_CANCELED;
    r->bytes += r->handled->arena.used;
    r->base.response = code ? NULL : r->handled->out;
    r->base.code = code;
    rw_routes_release(r->handled->shard, r->routes);
    if (r->is_being_sent)
        rw_route_end_later(r->handled->shard, r, code);
    else
        r->base.done(&r->base);
}

/* ---- A handler answers a Fetch with ranges of files. These turn them into bytes. ---- */

static size_t for_each_range(struct rw_route_request *r,
                             void (*each)(struct rw_route_request *r,
                                          struct rw_wire_records *records, size_t at))
{
    const struct rw_fetch_response *m = r->handled->out;
    size_t at = 0;
    for (int32_t i = 0; i < m->n_responses; i++)
        for (int32_t k = 0; k < m->responses[i].n_partitions; k++) {
            struct rw_wire_records *records = &m->responses[i].partitions[k].records;
            if (!records->ext)
                continue;
            each(r, records, at);
            at += records->n;
        }
    return at;
}

static void look_into_cache(struct rw_route_request *r, struct rw_wire_records *records, size_t at)
{
    const struct rw_request_range *in = records->ext;
    (void)at;
    if (!in->warm && !in->range.bytes &&
        !in->range.file->ops->is_cached(in->range.file, in->range.at, in->range.n))
        r->is_cold = true;
}

static void read_range(struct rw_route_request *r, struct rw_wire_records *records, size_t at)
{
    const struct rw_log_range *range = &((struct rw_request_range *)records->ext)->range;
    size_t got = 0;
    if (rw_log_range_read(range, r->records + at, range->n, &got) || got < range->n)
        r->base.code = RW_E_IO;
    records->p = r->records + at;
}

static void load_records(struct rw_job *job)
{
    for_each_range(RW_CONTAINER(job, struct rw_route_request, load), read_range);
}

static void records_loaded(struct rw_job *job)
{
    struct rw_route_request *r = RW_CONTAINER(job, struct rw_route_request, load);
    end_request(r, r->base.code);
}

/* ---- the request ---- */

static void handler_answered(void *arg)
{
    struct rw_route_request *r = arg;
    const bool has_ranges = r->base.api_key == RW_API_FETCH && !r->handled->close_after;
    const size_t n = has_ranges ? for_each_range(r, look_into_cache) : 0;
    if (n && r->may_load && !r->may_load(r, n)) {
        end_request(r, RW_E_FULL);
        return;
    }
    r->records = n ? rw_alloc(n) : NULL;
    r->bytes = n;
    r->base.code = r->handled->close_after || (n && !r->records) ? RW_E_NOMEM : RW_OK;
    r->load = (struct rw_job){.work = load_records, .done = records_loaded};
    if (r->records && r->is_cold) {
        rw_shard_submit(r->handled->shard, RW_JOB_READ, &r->load);
        return;
    }
    if (r->records)
        load_records(&r->load);
    records_loaded(&r->load);
}

void rw_route_ask_locally(struct rw_shard *s, struct rw_route_request *r)
{
    r->handled =
        rw_inner_new(r->local, r->base.api_key, r->base.version, RW_STR_LIT(RW_CALLS_CLIENT_ID));
    int code = r->handled ? RW_OK : RW_E_NOMEM;
    if (r->handled && r->base.api_key == RW_API_PRODUCE)
        r->handled->in = (void *)(uintptr_t)r->base.body;
    else if (r->handled)
        code = rw_inner_copy_in(r->handled, r->base.body);
    if (code) {
        rw_route_end_later(s, r, code == RW_E_NOMEM ? code : RW_E_INVAL);
        return;
    }
    r->routes = s->routes;
    r->routes->holds++;
    r->is_being_sent = true;
    rw_inner_run(r->handled, handler_answered, r);
    r->is_being_sent = false;
}

void rw_route_release(struct rw_route_request *r)
{
    if (r->handled)
        rw_inner_free(r->handled);
    rw_free(r->records);
}
