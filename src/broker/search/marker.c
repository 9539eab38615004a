/* See marker.h. */
#include "broker/search/marker.h"

#include "base/assert.h"
#include "broker/partition/partitions.h"
#include "config/log_topics.h"
#include "ingest/router.h"
#include "meta/guards.h"
#include "meta/log_topics.h"
#include "meta/routing.h"
#include "wire/error.h"

enum { TOPICS_AT_ONCE = 128, RETRY_US = 10000000 };

/* Returns the new count. */
static size_t add_once(struct rw_uuid ids[TOPICS_AT_ONCE], size_t n, struct rw_uuid id)
{
    for (size_t i = 0; i < n; i++)
        if (rw_uuid_eq(ids[i], id))
            return n;
    if (n < TOPICS_AT_ONCE)
        ids[n++] = id;
    return n;
}

static bool lacks_mark(const struct rw_shard *s, const struct rw_meta_topic *t)
{
    struct rw_topic_config config;
    return t && rw_topic_config_of(s->config, t, &config) == RW_OK &&
           rw_topic_may_be_searched(t->name, &config, false) && !rw_topic_holds_logs(t, &config);
}

static size_t add_routed(const struct rw_shard *s, struct rw_uuid ids[TOPICS_AT_ONCE], size_t n)
{
    const struct rw_meta_topic *named;
    for (size_t at = 0; (named = rw_map_next(&s->view->meta.by_name, &at));) {
        if (rw_topic_routes(named).n <= 0)
            continue;
        const struct rw_route_topics to =
            rw_route_topics_of(rw_topic_routes(named), rw_str(named->name));
        for (int i = 0; i <= to.n; i++) {
            const struct rw_meta_topic *t =
                i == 0 ? named : rw_meta_topic(&s->view->meta, to.names[i - 1]);
            if (lacks_mark(s, t))
                n = add_once(ids, n, t->id);
        }
    }
    return n;
}

/* Returns how many. A verdict that is stored leaves the memory, so that a topic whose mark is
 * deleted is judged anew. */
static size_t list_unmarked(struct rw_shard *s, struct rw_uuid ids[TOPICS_AT_ONCE])
{
    struct rw_partition *p;
    size_t n = 0;
    for (size_t at = 0; n < TOPICS_AT_ONCE && (p = rw_partitions_each(s, &at));) {
        const struct rw_meta_topic *t =
            p->search.is_logs ? rw_meta_topic_by_id(&s->view->meta, p->topic_id) : NULL;
        if (rw_topic_has_logs_mark(t)) {
            p->search.is_logs = false;
            p->search.judged_end = 0;
        } else if (t) {
            n = add_once(ids, n, t->id);
        }
    }
    return n;
}

static void tell_error(const struct rw_marker *m, int16_t error)
{
    /* The first ends with an upgrade, and health reports a controller that is away. */
    const bool passes = error == RW_KERR_INVALID_CONFIG || error == RW_KERR_REQUEST_TIMED_OUT ||
                        error == RW_KERR_NOT_CONTROLLER;
    rw_diag(m->shard->env->diag, passes ? RW_INFO : RW_WARN, "search",
            "the controller has not stored which topics hold logs, and will be asked again; if "
            "that lasts, set rollway.search=on for them",
            rw_kv_str("error", rw_kerr_name(error)));
}

static void controller_answered(struct rw_node_request *request)
{
    struct rw_marker *m = RW_CONTAINER(request, struct rw_marker, edits.ask.base);
    const int16_t error = rw_own_edits_error(&m->edits);
    rw_arena_deinit(&m->arena);
    m->is_asking = false;
    if (m->is_stopped) {
        if (m->answered)
            m->answered(m->shard);
        return;
    }
    if (error && error != m->last_error)
        tell_error(m, error);
    m->last_error = error;
    rw_timer_start_in(m->shard->loop, &m->timer,
                      !error && m->edits.ask.has_caught_up ? 0 : RETRY_US);
}

static void ask_controller(struct rw_timer *timer)
{
    struct rw_marker *m = RW_CONTAINER(timer, struct rw_marker, timer);
    struct rw_uuid ids[TOPICS_AT_ONCE];
    RW_ASSERT(!m->is_asking && !m->is_stopped);
    size_t n = list_unmarked(m->shard, ids);
    if (m->has_seen_routes)
        n = add_routed(m->shard, ids, n);
    if (n == 0)
        return;
    m->edits = (struct rw_own_edits){0};
    rw_arena_init(&m->arena, 0);
    for (size_t i = 0; i < n; i++) {
        const struct rw_own_key key = {RW_STR_LIT(RW_LOGS_MARK), RW_STR_NULL, ids[i]};
        if (!rw_own_edits_add(&m->edits, &key, RW_STR_LIT("true"), &m->arena)) {
            rw_arena_deinit(&m->arena);
            rw_timer_start_in(m->shard->loop, timer, RETRY_US);
            return;
        }
    }
    m->is_asking = true;
    rw_own_edits_send(m->shard, &m->edits, &m->arena, controller_answered);
}

static void wake_in(struct rw_marker *m, int64_t us)
{
    if (m->is_asking || m->is_stopped || m->timer.armed)
        return;
    m->timer.fire = ask_controller;
    rw_timer_start_in(m->shard->loop, &m->timer, us);
}

void rw_marker_wake(struct rw_marker *m)
{
    wake_in(m, 0);
}

/* After a pause, because the look costs as much for one new topic as for thousands. */
void rw_marker_metadata_changed(struct rw_marker *m, const struct rw_meta_delta *delta)
{
    enum { PAUSE_US = 200000 };
    const struct rw_meta *meta = &m->shard->view->meta;
    for (const struct rw_meta_change *c = delta->changes; c && c < delta->changes + delta->n; c++) {
        if (c->kind == RW_META_IMAGE_REPLACED) {
            m->has_seen_routes = rw_meta_has_guard(meta, &rw_guards[RW_GUARD_ROUTES]);
        } else if (c->kind == RW_META_TOPIC_CREATED || c->kind == RW_META_TOPIC_CONFIGURED) {
            const struct rw_meta_topic *t = rw_meta_topic_by_id(meta, c->topic_id);
            m->has_seen_routes |= t && rw_topic_routes(t).n > 0;
        } else {
            continue;
        }
        if (m->has_seen_routes)
            wake_in(m, PAUSE_US);
    }
}

void rw_marker_stop(struct rw_marker *m)
{
    m->is_stopped = true;
    rw_timer_stop(m->shard->loop, &m->timer);
}
