/*
 * Applies the topic's routes. Each of their topics has a lane of its own in the spool, so a routed
 * line is stored once as any other is (commit.c). The broker applies the masks of both topics.
 */
#include "base/mem.h"
#include "base/order.h"
#include "collect/engine/collect.h"

static struct rw_ingest_options options_of(const struct rw_collect_rules *rules,
                                           struct rw_str topic)
{
    struct rw_ingest_options o = {.topic = topic};
    rw_collect_time_limits(rules, &o);
    return o;
}

static void stage_routed(void *collector, const struct rw_record *record)
{
    struct rw_collector *c = collector;
    rw_collect_stage(c, c->routing.in.to, record);
}

int rw_collect_routes_open(struct rw_collector *c)
{
    struct rw_collect_routing *r = &c->routing;
    const struct rw_str named = rw_str(c->o.topic), text = rw_ingest_text(&r->routes.text);
    struct rw_ingest_options o = options_of(&c->rules, named);
    r->topics = rw_route_topics_of(text, named);
    for (int i = 0; i < r->topics.n; i++)
        r->targets[i] = options_of(&r->routes.rules[i], r->topics.names[i]);
    o.routes = text;
    o.targets = r->targets;
    o.emit = stage_routed;
    o.emit_arg = c;
    rw_ingest_deinit(&r->in);
    rw_ingest_init(&r->in, &o);
    rw_collect_feed_rules(c);
    return r->in.err.code
               ? rw_collect_give_up(c, RW_E_INVAL, "set them again, or upgrade the collector",
                                    "the routes of topic %s: %s", c->o.topic, r->in.err.text)
               : RW_OK;
}

struct rw_collect_rules rw_collect_reading_rules(const struct rw_collector *c)
{
    struct rw_collect_rules all = c->rules;
    for (int i = 0; i < c->routing.topics.n; i++) {
        const struct rw_collect_rules *one = &c->routing.routes.rules[i];
        all.retention_ms = all.retention_ms < 0 || one->retention_ms < 0
                               ? -1
                               : rw_max(all.retention_ms, one->retention_ms);
        all.before_max_ms = rw_max(all.before_max_ms, one->before_max_ms);
        all.after_max_ms = rw_max(all.after_max_ms, one->after_max_ms);
        all.batch_bytes_max = rw_min(all.batch_bytes_max, one->batch_bytes_max);
    }
    return all;
}

void rw_collect_route(struct rw_collector *c, const struct rw_record *record)
{
    struct rw_ingest *in = &c->routing.in;
    if (!in->router) {
        rw_collect_stage(c, 0, record);
        return;
    }
    in->options.rules.now_ms = rw_collect_wall_ms();
    rw_ingest_route_record(in, record);
    rw_collect_fail(c, rw_ingest_finish(in));
}

/* ---- lines that were read before any broker had told the routes ---- */

static int route_batch(struct rw_collector *c, const struct rw_buf *batch)
{
    struct rw_records records = {0};
    struct rw_record record;
    int rc = rw_records_open(&records, batch->p, batch->n);
    while (!rc && (rc = rw_records_next(&records, &record)) == 1) {
        record.offset = 0;
        rw_collect_route(c, &record);
        rc = c->failure;
    }
    rw_records_deinit(&records);
    return rc;
}

/* They are appended again, and one commit then releases the copies and gives up the originals.
 * Until then, the spool holds both. */
static int route_waiting_lines(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    struct rw_lg_lane *lane = s->outlets[0].lane;
    struct rw_buf scratch = {0}, batch = {0};
    const int64_t limit = s->spool->o.bytes;
    s->spool->o.bytes = INT64_MAX;
    int rc = rw_collect_write_spool(c); /* what a full spool has not taken */
    const int64_t end = rw_log_end(lane->log);
    for (int64_t at = lane->at.acked; !rc && at < end;) {
        rc = rw_lg_lane_read(lane, at, false, &scratch, &batch, &at);
        if (!rc)
            rc = route_batch(c, &batch);
        if (!rc && (at >= end || rw_collect_has_much_staged(c)))
            rc = rw_collect_write_spool(c);
    }
    s->spool->o.bytes = limit;
    s->spool_start = end;
    rw_buf_deinit(&scratch);
    rw_buf_deinit(&batch);
    return rc;
}

/* ---- a change of the routes ---- */

static bool has_lanes_for(struct rw_collector *c, const struct rw_route_topics *topics)
{
    const struct rw_lg_spool *spool = c->store.spool;
    unsigned n = spool->n_lanes + (unsigned)topics->n;
    for (unsigned i = 0; i < spool->n_lanes; i++)
        for (int k = 0; k < topics->n; k++)
            n -= spool->lanes[i]->number == RW_COLLECT_ROUTED_LANE &&
                 rw_str_is(topics->names[k], spool->lanes[i]->topic);
    return n <= RW_LG_LANES;
}

/* The shipper uses the lanes without a lock, and is started again afterwards. */
static int remove_former_lanes(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    if (s->shipper) {
        const struct rw_lg_ship_counts *counts = rw_lg_shipper_counts(s->shipper);
        c->has_skipped |= atomic_load(&counts->dead) || atomic_load(&counts->lost);
        rw_lg_shipper_stop(s->shipper, 0);
        s->shipper = NULL;
    }
    return rw_lg_spool_remove_former(s->spool, c->o.topic, 0, 0);
}

static bool are_equal(const struct rw_collect_routes *a, const struct rw_collect_routes *b)
{
    return rw_str_eq(rw_ingest_text(&a->text), rw_ingest_text(&b->text)) &&
           memcmp(a->rules, b->rules, sizeof(a->rules)) == 0;
}

/* False: the lanes of earlier routes have to be sent first. */
static bool make_room_for(struct rw_collector *c, const struct rw_collect_routes *routes)
{
    const struct rw_route_topics topics =
        rw_route_topics_of(rw_ingest_text(&routes->text), rw_str(c->o.topic));
    if (has_lanes_for(c, &topics))
        return true;
    if (c->store.n_staged > 0 || rw_collect_waiting_lines(c) > 0)
        return false;
    rw_collect_fail(c, remove_former_lanes(c));
    return true;
}

int rw_collect_take_rules(struct rw_collector *c, struct rw_collect_rules rules,
                          const struct rw_collect_routes *routes)
{
    struct rw_collect_store *s = &c->store;
    struct rw_collect_routing *r = &c->routing;
    if (memcmp(&rules, &c->rules, sizeof(rules)) == 0 && are_equal(routes, &r->routes)) {
        r->state = RW_COLLECT_ROUTES_CURRENT;
        return RW_OK;
    }
    /* What is staged has to be in the spool before the topics get other numbers. */
    r->state = RW_COLLECT_ROUTES_PENDING;
    rw_collect_commit(c);
    if (c->failure || !make_room_for(c, routes))
        return RW_OK;
    const struct rw_lg_lane *own = s->outlets[0].lane;
    const bool were_unknown = !c->rules.has_existed && own->at.producer_id < 0;
    for (int i = 1; i <= RW_ROUTE_TOPICS_MAX; i++)
        s->outlets[i].lane = NULL;
    c->rules = rules;
    rw_collect_routes_copy(&r->routes, routes);
    const int rc = rw_collect_routes_open(c);
    if (!rc && were_unknown && r->in.router)
        rw_collect_fail(c, route_waiting_lines(c));
    r->state = RW_COLLECT_ROUTES_CURRENT;
    s->is_dirty = true;
    if (!rc)
        rw_collect_commit(c);
    return rc;
}
