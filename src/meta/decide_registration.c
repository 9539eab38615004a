/*
 * BrokerRegistration and UnregisterBroker. A broker's epoch is the offset of its registration, so
 * no two processes ever have the same; what an earlier process led is taken from it in the same
 * batch.
 */
#include "meta/brokers.h"
#include "meta/decide_private.h"
#include "meta/guards.h"
#include "meta/plan.h"
#include "meta/schemas.h"
#include "meta/too_old.h"
#include "wire/error.h"

typedef struct rw_broker_registration_request request;

static struct rw_uuid directory_in(const request *in)
{
    return in->n_log_dirs > 0 ? in->log_dirs[0] : (struct rw_uuid){0};
}

static bool supports(const request *in, const char *feature, int16_t level)
{
    for (int32_t i = 0; i < in->n_features; i++)
        if (rw_str_is(in->features[i].name, feature))
            return in->features[i].min_supported_version <= level &&
                   level <= in->features[i].max_supported_version;
    return false;
}

/* Apache Kafka's brokers, which name no session, may come at any level of Rollway's. */
static bool lacks_level(const struct rw_meta *meta, const request *in)
{
    return meta->level > 0 && supports(in, RW_SESSION_FEATURE, 0) &&
           !supports(in, RW_OWN_FEATURE, meta->level);
}

const struct rw_guard *rw_meta_would_ignore_guard(const struct rw_meta *meta, const request *in)
{
    for (const struct rw_guard *g = rw_guards; g < rw_guards + RW_GUARDS; g++)
        if (!supports(in, g->feature, 1) && rw_meta_has_guard(meta, g))
            return g;
    return NULL;
}

bool rw_meta_would_ignore_mark(const struct rw_meta *meta, const request *in)
{
    return !supports(in, RW_SCHEMAS_FEATURE, 1) &&
           rw_topic_is_registrys(rw_meta_schemas_topic(meta));
}

/* Ids below 100 are Kafka's marks, such as "lost". */
static bool is_reserved(struct rw_uuid id)
{
    const uint8_t low = id.b[15];
    id.b[15] = 0;
    return rw_uuid_is_zero(id) && low < 100;
}

static bool has_anothers_directory(const struct rw_meta *meta, const request *in)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (meta->brokers[i].id != in->broker_id &&
            rw_uuid_eq(rw_meta_directory_of(meta, meta->brokers[i].id), directory_in(in)))
            return true;
    return false;
}

/* The mark of a clean stop names the epoch that ended with it. */
static bool stopped_cleanly(const struct rw_meta_broker *known, const request *in)
{
    return known && in->previous_broker_epoch == known->epoch;
}

/* A delayed request of a dead process would make its successor exit. But it cannot name the
 * successor's epoch, which a refusal tells. Apache Kafka's brokers name none. */
static bool may_be_outdated(const struct rw_meta_broker *known, const request *in)
{
    return known && known->epoch > 0 && in->replaced_epoch != 0 &&
           in->replaced_epoch != known->epoch && !stopped_cleanly(known, in);
}

/* For a broker that names no epoch, a second request is the best evidence that it is alive. */
static bool asks_again(struct rw_session *s, const request *in)
{
    const bool is_known = in->replaced_epoch != 0 || rw_uuid_eq(s->rival, in->incarnation_id);
    s->rival = in->incarnation_id;
    return is_known;
}

/* For a process other than the controller's, whose own earlier one has ended for sure. */
static int16_t check_other(const struct rw_roster *r, const struct rw_meta_broker *known,
                           const request *in)
{
    struct rw_session *s = rw_session_of(r->sessions, in->broker_id);
    if (in->broker_id == r->policy->node_id)
        return RW_KERR_DUPLICATE_BROKER_REGISTRATION;
    if (in->n_log_dirs != 1 || is_reserved(directory_in(in)) || has_anothers_directory(r->meta, in))
        return RW_KERR_INVALID_REGISTRATION;
    for (size_t i = 0; i < r->meta->n_features; i++)
        if (!supports(in, r->meta->features[i].name, r->meta->features[i].level))
            return RW_KERR_UNSUPPORTED_VERSION;
    if (rw_registration_is_too_old(in) || lacks_level(r->meta, in) ||
        rw_meta_would_ignore_guard(r->meta, in) || rw_meta_would_ignore_mark(r->meta, in))
        return RW_KERR_UNSUPPORTED_VERSION;
    if (may_be_outdated(known, in))
        return RW_KERR_DUPLICATE_BROKER_REGISTRATION;
    if (!known || !s || s->has_ended || stopped_cleanly(known, in))
        return 0;
    if (s->ends_us <= r->now_us)
        return 0;
    const bool same_disk = rw_uuid_eq(rw_meta_directory_of(r->meta, known->id), directory_in(in));
    /* One that is still starting keeps its id too, or two would take it from each other for ever;
     * but not against its own disk, which only one process can have locked. Nor does one that this
     * controller has never heard: after a power cut of all nodes nobody waits for a session. */
    const bool is_over = same_disk && (!s->is_heard || (known->fenced && asks_again(s, in)));
    return is_over ? 0 : RW_KERR_DUPLICATE_BROKER_REGISTRATION;
}

static int16_t check_request(const struct rw_meta_policy *policy, const request *in)
{
    if (!rw_str_is(in->cluster_id, policy->cluster_id))
        return RW_KERR_INCONSISTENT_CLUSTER_ID;
    if (in->broker_id < 0 || rw_uuid_is_zero(in->incarnation_id) || in->is_migrating_zk_broker ||
        in->n_listeners <= 0)
        return RW_KERR_INVALID_REGISTRATION;
    return 0;
}

/* What becomes of one of its replicas. The last one in sync keeps its old directory: with another
 * disk the broker does not lead it, and with the old one it can again. */
static void plan_restart(struct rw_plan *p, const request *in, bool is_own)
{
    const int32_t id = in->broker_id;
    const struct rw_uuid was =
        p->was->directories[rw_meta_index_of(p->replicas.id, p->replicas.n, id)];
    if (rw_meta_is_alone(p->meta, p->policy, id)) {
        /* After a crash it may give out offsets a second time (KIP-101). */
        p->new_epoch = !stopped_cleanly(rw_meta_broker(p->meta, id), in);
    } else {
        p->going = id;
        rw_plan_leave_isr(p, id);
        if (!stopped_cleanly(rw_meta_broker(p->meta, id), in) &&
            (rw_uuid_is_zero(was) || rw_uuid_eq(was, directory_in(in))))
            rw_plan_doubt(p, id);
    }
    /* The broker beside a sole voter has the disk that this log is on. */
    if ((is_own && p->policy->has_only_log) || rw_uuid_is_zero(was) || !rw_ids_have(&p->isr, id)) {
        p->moved = id;
        p->directory = directory_in(in);
    }
    rw_plan_elect(p, RW_ELECT_IF_NEEDED);
}

static int add_restarts(const struct rw_roster *r, const request *in, bool is_own,
                        struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&r->meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++) {
            struct rw_plan p;
            if (!rw_meta_has_id(t->partitions[i].replicas, t->partitions[i].n_replicas,
                                in->broker_id))
                continue;
            rw_plan_begin(&p, r->meta, r->policy, t, i);
            plan_restart(&p, in, is_own);
            if (rw_plan_finish(&p, list))
                return RW_E_NOMEM;
        }
    return RW_OK;
}

static int add_registration(const struct rw_meta *meta, const request *in, int64_t epoch,
                            struct rw_meta_records *list)
{
    struct rw_register_broker_record *r = rw_meta_add(list, RW_REGISTER_BROKER_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->end_points = rw_meta_rows(list, in->n_listeners, sizeof(*r->end_points));
    r->features = rw_meta_rows(list, in->n_features, sizeof(*r->features));
    if (!r->end_points || !r->features)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < in->n_listeners; i++)
        r->end_points[r->n_end_points++] = (struct rw_register_broker_record_end_point){
            .name = in->listeners[i].name,
            .host = in->listeners[i].host,
            .port = in->listeners[i].port,
            .security_protocol = in->listeners[i].security_protocol};
    for (int32_t i = 0; i < in->n_features; i++)
        r->features[r->n_features++] = (struct rw_register_broker_record_feature){
            .name = in->features[i].name,
            .min_supported_version = in->features[i].min_supported_version,
            .max_supported_version = in->features[i].max_supported_version};
    r->broker_id = in->broker_id;
    r->broker_epoch = epoch;
    r->incarnation_id = in->incarnation_id;
    r->rack = in->rack;
    r->n_log_dirs = rw_meta_has_directories(meta) && !is_reserved(directory_in(in));
    r->log_dirs = in->log_dirs;
    return RW_OK;
}

int rw_decide_registration(const struct rw_roster *r, bool is_own, const request *in,
                           struct rw_broker_registration_response *out,
                           struct rw_meta_records *list)
{
    const struct rw_meta_broker *known = rw_meta_broker(r->meta, in->broker_id);
    const bool is_retry = known && rw_uuid_eq(known->incarnation, in->incarnation_id);
    out->error_code = check_request(r->policy, in);
    if (!out->error_code && !is_own && !is_retry)
        out->error_code = check_other(r, known, in);
    if (known && out->error_code == RW_KERR_DUPLICATE_BROKER_REGISTRATION)
        out->broker_epoch = known->epoch;
    if (out->error_code)
        return RW_OK;
    struct rw_session *s =
        rw_session_renew(r->sessions, in->broker_id, r->now_us + r->policy->session_us);
    if (!s)
        return RW_E_NOMEM;
    s->is_heard = true;
    if (is_retry) {
        out->broker_epoch = known->epoch;
        return RW_OK;
    }
    s->has_offset = -1;
    s->has_ended = false;
    s->rival = (struct rw_uuid){0};
    /* Last in the batch: who has seen the registration has seen what came with it. */
    int rc = add_restarts(r, in, is_own, list);
    out->broker_epoch = r->log_end + (int64_t)list->n;
    return rc ? rc : add_registration(r->meta, in, out->broker_epoch, list);
}

/* Its replicas stay assigned to it, as in Kafka: a broker with this id may come again. */
int rw_decide_unregister_broker(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                const struct rw_unregister_broker_request *in,
                                struct rw_unregister_broker_response *out,
                                struct rw_meta_records *list)
{
    const struct rw_meta_broker *b = rw_meta_broker(meta, in->broker_id);
    out->error_message = RW_STR_NULL;
    if (!b) {
        out->error_code = RW_KERR_BROKER_ID_NOT_REGISTERED;
        out->error_message = RW_STR_LIT("No broker with this id is registered");
        return RW_OK;
    }
    if (policy->is_broker && b->id == policy->node_id) {
        out->error_code = RW_KERR_INVALID_REQUEST;
        out->error_message = rw_str(
            meta->n_brokers == 1 ? "The only broker cannot be unregistered"
                                 : "The broker that is the controller cannot be unregistered");
        return RW_OK;
    }
    if (rw_meta_add_leaving(meta, policy, b->id, list))
        return RW_E_NOMEM;
    struct rw_unregister_broker_record *r = rw_meta_add(list, RW_UNREGISTER_BROKER_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->broker_id = b->id;
    r->broker_epoch = b->epoch;
    return RW_OK;
}
