/* What a broker says of itself when it registers, and what it makes of a refusal. */
#include <ctype.h>
#include <stdlib.h>
#include "base/assert.h"
#include "broker/advertised_address.h"
#include "config/by_name.h"
#include "meta/known_features.h"
#include "broker/controller_link/uplink.h"
#include "broker/partition/store.h"
#include "meta/masking.h"
#include "meta/prefix_limits.h"
#include "meta/alerts.h"
#include "meta/user_groups.h"
#include "meta/balancer.h"
#include "meta/brokers.h"
#include "meta/levels.h"
#include "meta/routing.h"
#include "meta/schemas.h"
#include "meta/trash.h"

/* The run before this one keeps its id until its session ends. How long that is, only the
 * controller knows; longer than this, and somebody is renewing it. */
static int64_t patience_us(const struct rw_uplink *u)
{
    const int64_t least_ms = 30000, ms = 3 * u->config->session_ms;
    return 1000 * (ms > least_ms ? ms : least_ms);
}

static bool add_listener(struct rw_uplink *u, int index,
                         struct rw_broker_registration_request_listener *l)
{
    struct rw_arena *arena = &u->member.arena;
    struct rw_advertised_address at;
    char *name = rw_arena_cstr(arena, rw_str(u->config->listeners[index].name));
    for (char *p = name; p && *p; p++)
        *p = (char)toupper((unsigned char)*p);
    rw_addresses_of(u->broker->addresses, index, NULL, &at);
    l->name = rw_str(name);
    l->host = rw_arena_str(arena, at.host);
    l->port = (uint16_t)at.port;
    l->security_protocol = (int16_t)u->config->listeners[index].security;
    return name && l->host.n >= 0;
}

static struct rw_broker_registration_request_feature session_wish(const struct rw_broker_config *c)
{
    const int64_t ms = c->short_session_ms < INT16_MAX ? c->short_session_ms : INT16_MAX;
    return (struct rw_broker_registration_request_feature){RW_STR_LIT(RW_SESSION_FEATURE), 0,
                                                           (int16_t)ms};
}

static struct rw_broker_registration_request_feature in_sync_min(const struct rw_config *c)
{
    static const char key[] = "min.insync.replicas";
    const long least = rw_config_is_set(c, key) ? strtol(rw_config_text(c, key), NULL, 10) : 0;
    return (struct rw_broker_registration_request_feature){
        RW_STR_LIT(RW_IN_SYNC_MIN_FEATURE), 0, (int16_t)(least < INT16_MAX ? least : INT16_MAX)};
}

static void add_abilities(struct rw_broker_registration_request *r, const char *const *names,
                          size_t n)
{
    for (size_t i = 0; i < n; i++)
        r->features[r->n_features++] =
            (struct rw_broker_registration_request_feature){rw_str(names[i]), 0, 1};
}

struct rw_broker_registration_request *rw_registration_request(struct rw_uplink *u)
{
    static const char *const always[] = {RW_MASK_FEATURE, RW_SCHEMAS_FEATURE, RW_TRASH_FEATURE,
                                         RW_LIMITS_FEATURE, RW_ROUTES_FEATURE};
    static const char *const in_cluster[] = {RW_BALANCER_FEATURE, RW_ALERTS_FEATURE,
                                             RW_USER_GROUPS_FEATURE};
    struct rw_store *store = u->broker->store;
    struct {
        struct rw_broker_registration_request request;
        struct rw_broker_registration_request_listener listeners[RW_LISTENERS_MAX];
        struct rw_broker_registration_request_feature
            features[RW_FEATURES + RW_COUNT(always) + RW_COUNT(in_cluster) + 3];
    } *m = rw_arena_zalloc(&u->member.arena, sizeof(*m));
    if (!m)
        return NULL;
    struct rw_broker_registration_request *r = &m->request;
    r->broker_id = u->config->node_id;
    r->cluster_id = rw_str(store->identity.cluster_id);
    r->incarnation_id = u->member.incarnation;
    r->rack = rw_str(u->config->rack);
    r->log_dirs = &store->identity.directory_id;
    r->n_log_dirs = !rw_uuid_is_zero(*r->log_dirs);
    const bool has_all_it_had = store->was_clean && rw_summaries_are_whole(store->summaries);
    r->previous_broker_epoch = has_all_it_had ? rw_log_dir_broker_epoch(store->dir) : -1;
    r->applied_offset = u->follower.applied_before;
    r->replaced_epoch = u->member.replaced_epoch > 0 ? u->member.replaced_epoch : -1;
    r->listeners = m->listeners;
    for (size_t i = 0; i < u->config->n_listeners; i++)
        if (u->config->listeners[i].kind != RW_LISTENER_CONTROLLER &&
            !add_listener(u, (int)i, &r->listeners[r->n_listeners++]))
            return NULL;
    r->features = m->features;
    for (; r->n_features < RW_FEATURES; r->n_features++) {
        const struct rw_feature *f = &rw_features[r->n_features];
        r->features[r->n_features] =
            (struct rw_broker_registration_request_feature){rw_str(f->name), f->min, f->max};
    }
    /* A single node too: by this a broker is told from Apache Kafka's. */
    r->features[r->n_features++] = session_wish(u->config);
    add_abilities(r, always, RW_COUNT(always));
    if (store->ignores_case)
        add_abilities(r, (const char *[]){RW_CASELESS_FEATURE}, 1);
    if (u->config->is_clustered) {
        r->features[r->n_features++] = in_sync_min(u->broker->config);
        add_abilities(r, in_cluster, RW_COUNT(in_cluster));
    }
    return r;
}

/* Does nothing while the image lacks the cluster's levels: the next refusal comes soon. */
static void fail_for_features(struct rw_uplink *u)
{
    const struct rw_meta *meta = &u->zero->view->meta;
    if (rw_meta_level(meta) > RW_LEVEL_LATEST) {
        rw_uplink_fail(u, RW_E_UNSUPPORTED,
                       "the cluster has " RW_OWN_FEATURE " %d, and this program knows up to %d: "
                       "install the version that the other nodes have",
                       rw_meta_level(meta), RW_LEVEL_LATEST);
        return;
    }
    for (size_t i = 0; i < meta->n_features; i++) {
        const struct rw_meta_feature *f = &meta->features[i];
        const struct rw_feature *ours = rw_feature_find(rw_str(f->name));
        if (ours && f->level >= ours->min && f->level <= ours->max)
            continue;
        rw_uplink_fail(u, RW_E_UNSUPPORTED,
                       "the cluster has %s %d, and Rollway knows %d to %d: `rollway cluster adopt "
                       "--check` says what to do",
                       f->name, f->level, ours ? ours->min : 0, ours ? ours->max : 0);
        return;
    }
}

void rw_registration_refused(struct rw_uplink *u, int16_t error)
{
    struct rw_member *m = &u->member;
    const int64_t now = rw_shard_now_us(u->zero);
    const bool is_doubled = error == RW_KERR_DUPLICATE_BROKER_REGISTRATION;
    if (error != m->refusal) {
        m->refusal = error;
        m->refused_since_us = now;
        rw_diag(u->zero->env->diag, is_doubled ? RW_INFO : RW_WARN, "link",
                is_doubled ? "this node.id is already registered: waiting for that session to end"
                           : "the controller has not taken the registration, trying again",
                rw_kv_str("error", rw_kerr_name(error)));
    }
    if (error == RW_KERR_INCONSISTENT_CLUSTER_ID)
        rw_uplink_fail_as_stranger(u);
    if (error == RW_KERR_INVALID_REGISTRATION)
        rw_uplink_fail(
            u, RW_E_INVAL,
            "the controller calls this registration invalid: is %s a copy of another "
            "broker's directory? Each needs its own. Otherwise its meta.properties lacks "
            "the directory.id that this node logged at its last successful start",
            u->config->log_dirs);
    if (error == RW_KERR_UNSUPPORTED_VERSION)
        fail_for_features(u);
    if (error == RW_KERR_NOT_CONTROLLER || now - m->refused_since_us < patience_us(u))
        return;
    if (is_doubled)
        rw_uplink_fail(u, RW_E_FENCED,
                       "node.id %d is already in use by a broker that runs (duplicate "
                       "registration): give this one another, or stop that one",
                       u->config->node_id);
    else
        rw_uplink_fail(u, RW_E_BROKER,
                       "the controller refuses to register this broker (%s): see its log",
                       rw_kerr_name(error));
}
