/* Heartbeats, fencing and controlled shutdown: see brokers.h. */
#include "meta/brokers.h"
#include "meta/decide_private.h"
#include "meta/links.h"
#include "meta/plan.h"
#include "wire/error.h"

enum { UNFENCE = -1, FENCE = 1 };

int rw_meta_add_leaving(const struct rw_meta *meta, const struct rw_meta_policy *policy, int32_t id,
                        struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    if (rw_meta_is_alone(meta, policy, id))
        return RW_OK;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++) {
            struct rw_plan p;
            if (!rw_meta_has_id(t->partitions[i].isr, t->partitions[i].n_isr, id))
                continue;
            rw_plan_begin(&p, meta, policy, t, i);
            p.going = id;
            rw_plan_leave_isr(&p, id);
            rw_plan_elect(&p, RW_ELECT_IF_NEEDED);
            if (rw_plan_finish(&p, list))
                return RW_E_NOMEM;
        }
    return RW_OK;
}

/* It leads what has waited for it. Into in-sync sets only their leaders take it. */
static int add_coming(const struct rw_roster *r, int32_t id, struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&r->meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++) {
            struct rw_plan p;
            if (t->partitions[i].leader >= 0)
                continue;
            rw_plan_begin(&p, r->meta, r->policy, t, i);
            p.coming = id;
            rw_plan_elect(&p, RW_ELECT_IF_NEEDED);
            if (rw_plan_finish(&p, list))
                return RW_E_NOMEM;
        }
    return RW_OK;
}

/* Its partitions have kept their candidates while it was unheard (plan.c), and commit nothing until
 * those are released. Records may fail to be written, so the next heartbeat looks again. */
static int release_candidates(const struct rw_roster *r, struct rw_session *leader,
                              struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&r->meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++) {
            const struct rw_meta_partition *m = &t->partitions[i];
            struct rw_plan p;
            if (m->leader != leader->id || m->n_eligible + m->n_last_known == 0)
                continue;
            rw_plan_begin(&p, r->meta, r->policy, t, i);
            if (rw_plan_finish(&p, list))
                return RW_E_NOMEM;
        }
    leader->has_released_candidates = list->n == 0;
    return RW_OK;
}

/* fenced 0: it begins to hand over. */
static int add_change(const struct rw_roster *r, int32_t id, int8_t fenced,
                      struct rw_meta_records *list)
{
    struct rw_broker_registration_change_record *c =
        rw_meta_add(list, RW_BROKER_REGISTRATION_CHANGE_RECORD);
    if (!c)
        return RW_E_NOMEM;
    c->broker_id = id;
    c->broker_epoch = rw_meta_broker(r->meta, id)->epoch;
    c->fenced = fenced;
    c->in_controlled_shutdown = (int8_t)(fenced == 0);
    return RW_OK;
}

int rw_decide_fence(const struct rw_roster *r, int32_t id, struct rw_meta_records *list)
{
    int rc = rw_meta_add_leaving(r->meta, r->policy, id, list);
    return rc ? rc : add_change(r, id, FENCE, list);
}

static bool leads_any(const struct rw_meta *meta, int32_t id)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++)
            if (t->partitions[i].leader == id)
                return true;
    return false;
}

/* A leader stays until the other brokers know its successors, so that none sends clients to it. */
static int shut_down(const struct rw_roster *r, const struct rw_meta_broker *b,
                     struct rw_session *session, struct rw_broker_heartbeat_response *out,
                     struct rw_meta_records *list)
{
    if (!b->fenced && !b->in_controlled_shutdown && !rw_meta_is_alone(r->meta, r->policy, b->id) &&
        rw_meta_feature(r->meta, RW_METADATA_VERSION) >= RW_METADATA_SHUTDOWN_STATE &&
        leads_any(r->meta, b->id)) {
        int rc = add_change(r, b->id, 0, list);
        return rc ? rc : rw_meta_add_leaving(r->meta, r->policy, b->id, list);
    }
    if (!b->fenced && b->in_controlled_shutdown &&
        !rw_sessions_all_know(r->sessions, r->meta, session->changed_at))
        return RW_OK;
    out->is_fenced = out->should_shut_down = session->has_ended = true;
    return b->fenced ? RW_OK : rw_decide_fence(r, b->id, list);
}

int64_t rw_session_length_us(const struct rw_roster *r, int32_t id)
{
    const struct rw_meta_broker *b = rw_meta_broker(r->meta, id);
    for (int32_t i = 0; b && r->policy->grants_short_sessions && i < b->n_ranges; i++)
        if (strcmp(b->ranges[i].name, RW_SESSION_FEATURE) == 0)
            return b->ranges[i].max * INT64_C(1000);
    return r->policy->session_us;
}

int rw_decide_heartbeat(const struct rw_roster *r, const struct rw_broker_heartbeat_request *in,
                        struct rw_broker_heartbeat_response *out, struct rw_meta_records *list)
{
    const struct rw_meta_broker *b = rw_meta_broker(r->meta, in->broker_id);
    if (!b || b->epoch != in->broker_epoch) {
        out->error_code = RW_KERR_STALE_BROKER_EPOCH;
        return RW_OK;
    }
    struct rw_session *s =
        rw_session_renew(r->sessions, b->id, r->now_us + rw_session_length_us(r, b->id));
    if (!s)
        return RW_E_NOMEM;
    s->is_heard = true;
    rw_links_take(s, in->unreached, in->n_unreached);
    s->disk = (struct rw_disk){in->writable_bytes, in->room_bytes};
    s->drained_id = in->drained_id;
    out->drain_id = s->drain_id;
    out->is_avoided = s->is_avoided;
    out->knows_maintenance = true;
    if (in->current_metadata_offset > s->has_offset)
        s->has_offset = in->current_metadata_offset;
    /* With its own registration it knows all that was decided while it was away. */
    out->is_caught_up = in->current_metadata_offset >= b->epoch;
    out->is_fenced = b->fenced;
    if (in->want_shut_down || b->in_controlled_shutdown)
        return shut_down(r, b, s, out, list);
    out->is_fenced =
        in->want_fence || in->n_offline_log_dirs > 0 || (b->fenced && !out->is_caught_up);
    if (out->is_fenced == b->fenced)
        return s->has_released_candidates ? RW_OK : release_candidates(r, s, list);
    if (out->is_fenced)
        return rw_decide_fence(r, b->id, list);
    int rc = add_change(r, b->id, UNFENCE, list);
    return rc ? rc : add_coming(r, b->id, list);
}

/* The broker in this process can hang like any other. But without another, nobody would gain. */
static bool is_own_and_last(const struct rw_roster *r, int32_t id)
{
    if (!r->policy->is_broker || id != r->policy->node_id)
        return false;
    for (size_t i = 0; i < r->meta->n_brokers; i++)
        if (r->meta->brokers[i].id != id && rw_meta_is_active(&r->meta->brokers[i]))
            return false;
    return true;
}

const struct rw_session *rw_next_to_expire(const struct rw_roster *r)
{
    const struct rw_session *first = NULL;
    for (size_t i = 0; i < r->sessions->n; i++) {
        const struct rw_session *s = &r->sessions->items[i];
        const struct rw_meta_broker *b = rw_meta_broker(r->meta, s->id);
        if (b && !b->fenced && !is_own_and_last(r, s->id) &&
            (!first || s->ends_us < first->ends_us))
            first = s;
    }
    return first;
}
