/*
 * Controllers tell the active one where they listen (KIP-919). So a node can be made a voter by its
 * id alone, and Kafka's controllers know which features ours have.
 */
#include <strings.h>
#include "broker/controller/controller_private.h"
#include "meta/known_features.h"
#include "metalog/control.h"
#include "meta/levels.h"
#include "meta/replication.h"
#include "meta/trash.h"
#include "wire/error.h"

enum { AGAIN_US = 200000, ANSWER_US = 5000000, CONTROLLERS = 2 };

/* ---- this one's registration ---- */

static void registration_answered(struct rw_node_request *call)
{
    struct rw_controller *c = RW_CONTAINER(call, struct rw_controller, registry.call.base);
    struct rw_registry *r = &c->registry;
    const struct rw_controller_registration_response *out = call->response;
    r->is_asking = false;
    r->is_done = call->code == RW_OK && !out->error_code;
    r->next_us = rw_shard_now_us(c->shard) + AGAIN_US;
    if (r->is_done)
        rw_registry_stop(c);
}

static struct rw_controller_registration_request_listener describe_listener(
    const struct rw_controller *c, const struct rw_raft_address *at)
{
    const struct rw_broker_config *b = rw_config_broker(c->broker->config);
    enum rw_security security = RW_SECURITY_PLAINTEXT;
    for (size_t i = 0; i < b->n_listeners; i++)
        if (strcasecmp(b->listeners[i].name, at->listener) == 0)
            security = b->listeners[i].security;
    return (struct rw_controller_registration_request_listener){
        rw_str(at->listener), rw_str(at->host), at->port, (int16_t)security};
}

void rw_registry_go_on(struct rw_controller *c)
{
    const struct rw_raft *raft = &c->quorum.raft;
    const struct rw_raft_voter *self = &raft->settings.self;
    struct rw_registry *r = &c->registry;
    struct rw_controller_registration_request_feature features[RW_FEATURES + 2];
    uint8_t random[16];
    if (r->is_done || r->is_asking || c->is_stopping || !raft->has_fetched ||
        rw_shard_now_us(c->shard) < r->next_us)
        return;
    if (!r->peer) {
        c->broker->env->rand->fill(c->broker->env->rand, random, sizeof(random));
        r->incarnation = rw_uuid_v4(random);
        rw_arena_init(&r->arena, 0);
        if (!(r->peer = rw_peer_new_to_controller(c->shard, "registration")))
            return;
    }
    for (size_t i = 0; i < RW_FEATURES; i++)
        features[i] = (struct rw_controller_registration_request_feature){
            rw_str(rw_features[i].name), rw_features[i].min, rw_features[i].max};
    features[RW_FEATURES] =
        (struct rw_controller_registration_request_feature){RW_STR_LIT(RW_TRASH_FEATURE), 0, 1};
    features[RW_FEATURES + 1] =
        (struct rw_controller_registration_request_feature){RW_STR_LIT(RW_BROKER_FEATURE), 0, 1};
    struct rw_controller_registration_request_listener listeners[] = {
        describe_listener(c, &self->at), describe_listener(c, &self->also)};
    const struct rw_controller_registration_request request = {
        .controller_id = raft->settings.self.key.id,
        .incarnation_id = r->incarnation,
        .n_listeners = rw_quorum_addresses(self),
        .listeners = listeners,
        .n_features = RW_FEATURES + 1 + c->policy.is_broker,
        .features = features};
    rw_arena_reset(&r->arena);
    r->is_asking = true;
    r->call =
        (struct rw_peer_request){.base = {RW_API_CONTROLLER_REGISTRATION, 0, &request, &r->arena,
                                          ANSWER_US, .done = registration_answered}};
    rw_peer_aim(r->peer, raft->leader_at.host, raft->leader_at.port);
    rw_peer_call(r->peer, &r->call);
}

void rw_registry_stop(struct rw_controller *c)
{
    struct rw_registry *r = &c->registry;
    if (!r->peer)
        return;
    rw_peer_free(r->peer);
    r->peer = NULL;
    rw_arena_deinit(&r->arena);
}

/* ---- the others' ---- */

int rw_registry_register(const struct rw_controller *c,
                         const struct rw_controller_registration_request *in,
                         struct rw_controller_registration_response *out,
                         struct rw_meta_records *list)
{
    out->error_message = RW_STR_NULL;
    if (!rw_meta_has_directories(&c->image)) { /* the record came with the level before */
        out->error_code = RW_KERR_UNSUPPORTED_VERSION;
        return RW_OK;
    }
    struct rw_register_controller_record *r = rw_meta_add(list, RW_REGISTER_CONTROLLER_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->controller_id = in->controller_id;
    r->incarnation_id = in->incarnation_id;
    r->end_points =
        rw_arena_array(list->arena, (size_t)in->n_listeners + 1, sizeof(*r->end_points));
    r->features = rw_arena_array(list->arena, (size_t)in->n_features + 1, sizeof(*r->features));
    if (!r->end_points || !r->features)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < in->n_listeners; i++)
        r->end_points[r->n_end_points++] = (struct rw_register_controller_record_end_point){
            in->listeners[i].name, in->listeners[i].host, in->listeners[i].port,
            in->listeners[i].security_protocol};
    for (int32_t i = 0; i < in->n_features; i++)
        r->features[r->n_features++] = (struct rw_register_controller_record_feature){
            in->features[i].name, in->features[i].min_supported_version,
            in->features[i].max_supported_version};
    return RW_OK;
}

/* ---- DescribeCluster: how tools with --bootstrap-controller begin ---- */

static int add_controller(struct rw_controller_request *a, int32_t id, struct rw_str host,
                          int32_t port)
{
    struct rw_describe_cluster_response *out = a->base.response;
    const struct rw_str copy = rw_str(rw_arena_cstr(a->base.arena, host));
    out->brokers[out->n_brokers++] = (struct rw_describe_cluster_response_broker){
        .broker_id = id, .host = copy, .port = port, .rack = RW_STR_NULL};
    return copy.n < 0 ? RW_E_NOMEM : RW_OK;
}

static int add_registered(const struct rw_controller *c, struct rw_slice value,
                          struct rw_controller_request *a)
{
    struct rw_meta_record record;
    const int rc = rw_meta_record_decode(value, a->base.arena, &record);
    const struct rw_register_controller_record *r = rc ? NULL : record.m;
    if (!r || r->n_end_points == 0 ||
        rw_raft_voter_of(&c->quorum.raft.log.voters, r->controller_id))
        return rc;
    const char *listener = a->listener ? a->listener : c->quorum.raft.settings.self.at.listener;
    struct rw_raft_address at = {0};
    for (int32_t i = 0; i < r->n_end_points; i++)
        rw_quorum_choose_address(&at, listener, r->end_points[i].name, r->end_points[i].host,
                                 r->end_points[i].port);
    return at.host[0] ? add_controller(a, r->controller_id, rw_str(at.host), at.port) : RW_OK;
}

int rw_registry_describe(const struct rw_controller *c, struct rw_controller_request *a)
{
    const struct rw_describe_cluster_request *in = a->base.body;
    struct rw_describe_cluster_response *out = a->base.response;
    const struct rw_raft_voters *voters = &c->quorum.raft.log.voters;
    out->endpoint_type = CONTROLLERS;
    out->cluster_id = rw_str(c->quorum.self->cluster_id);
    out->controller_id = c->quorum.raft.leader;
    if (in->endpoint_type != CONTROLLERS) {
        out->error_code = RW_KERR_MISMATCHED_ENDPOINT_TYPE;
        out->error_message = RW_STR_LIT("This is the controller's listener: ask a broker's");
        return RW_OK;
    }
    out->brokers =
        rw_arena_array(a->base.arena, voters->n + c->image.n_kept + 1, sizeof(*out->brokers));
    int rc = out->brokers ? RW_OK : RW_E_NOMEM;
    for (const struct rw_raft_voter *v = voters->items; !rc && v < voters->items + voters->n; v++) {
        const struct rw_raft_address *at = rw_quorum_address_for(&c->quorum.raft, v, a->listener);
        rc = at ? add_controller(a, v->key.id, rw_str(at->host), at->port) : RW_OK;
    }
    for (size_t i = 0; rc == RW_OK && i < c->image.n_kept; i++)
        if (c->image.kept[i].type == RW_REGISTER_CONTROLLER_RECORD)
            rc = add_registered(c, c->image.kept[i].value, a);
    return rc;
}
