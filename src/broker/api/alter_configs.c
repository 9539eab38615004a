/*
 * AlterConfigs and IncrementalAlterConfigs. The controller decides; the levels of this broker's log
 * are changed here.
 *
 * A controller elsewhere is not asked for what ours would refuse. Our own keys are taken out, and
 * stored when the rest of their resource was accepted. AlterConfigs becomes the incremental request
 * that does the same: as it is, it would remove all of our keys when it replaces the settings of
 * all brokers.
 */
#include <stdlib.h>
#include "broker/api/logger_levels.h"
#include "broker/api/new_stores.h"
#include "broker/authorization/rights.h"
#include "broker/controller_link/closed_topics.h"
#include "broker/controller_link/own_keys.h"
#include "config/hidden.h"
#include "meta/decide.h"
#include "meta/group_configs.h"
#include "meta/schemas.h"

enum { SET = 0, DELETE = 1 };

typedef struct rw_incremental_alter_configs_request_resource resource_in;
typedef struct rw_incremental_alter_configs_request_config config_in;
typedef struct rw_incremental_alter_configs_response_resource resource_out;

struct altering {
    struct rw_request *req;
    struct rw_incremental_alter_configs_request asked, sent;
    struct rw_incremental_alter_configs_response out; /* in the order of `asked` */
    struct rw_uuid *topic_ids; /* in that order, when the request arrived; zero: none */
    struct rw_link_request ask;
    struct rw_own_edits edits;
};

static enum rw_config_scope scope_of(const resource_in *r)
{
    if (r->resource_type == RW_API_RESOURCE_TOPIC)
        return RW_SCOPE_TOPIC;
    return r->resource_type == RW_API_RESOURCE_GROUP ? RW_SCOPE_GROUP : RW_SCOPE_BROKER;
}

static bool is_own(const resource_in *r, const config_in *c)
{
    return scope_of(r) != RW_SCOPE_BROKER && rw_key_is_own(c->name);
}

static void set_error(resource_out *row, struct rw_api_failure f)
{
    row->error_code = f.error;
    row->error_message = f.why;
}

static struct rw_uuid topic_id_of(const struct altering *a, const resource_in *r)
{
    const struct rw_meta_topic *t =
        scope_of(r) == RW_SCOPE_TOPIC ? rw_meta_topic(rw_api_meta(a->req), r->resource_name) : NULL;
    return t ? t->id : (struct rw_uuid){0};
}

/* If this broker stalls, it can miss the whole time in which the topic was frozen. */
static void reject_replaced_topics(struct altering *a)
{
    const struct rw_api_failure replaced = {
        RW_KERR_UNKNOWN_TOPIC_OR_PARTITION,
        RW_STR_LIT("The topic was deleted or replaced meanwhile: retry the change")};
    for (int32_t i = 0; i < a->asked.n_resources; i++)
        if (!a->out.responses[i].error_code && !rw_uuid_is_zero(a->topic_ids[i]) &&
            !rw_uuid_eq(a->topic_ids[i], topic_id_of(a, &a->asked.resources[i])))
            set_error(&a->out.responses[i], replaced);
}

/* With the retriable error that the client would get a moment later, after the deletion. */
static void reject_frozen_topics(struct altering *a)
{
    const struct rw_api_failure frozen = {
        RW_KERR_UNKNOWN_TOPIC_OR_PARTITION,
        RW_STR_LIT("The topic is being replaced: retry when restore --replace has finished, "
                   "or abandon it by deleting rollway.restore.pending")};
    for (int32_t i = 0; i < a->asked.n_resources; i++) {
        if (rw_closed_topic_is_frozen(rw_api_meta(a->req), &a->asked.resources[i])) {
            set_error(&a->out.responses[i], frozen);
            a->sent.resources[i].n_configs = 0;
        }
    }
}

/* ---- the answer ---- */

static void answer_in_old_form(struct altering *a)
{
    struct rw_alter_configs_response *out = a->req->out;
    out->responses = rw_api_array(a->req, a->out.n_responses, sizeof(*out->responses));
    for (int32_t i = 0; out->responses && i < a->out.n_responses; i++) {
        const resource_out *row = &a->out.responses[i];
        out->responses[out->n_responses++] =
            (struct rw_alter_configs_response_resource){.error_code = row->error_code,
                                                        .error_message = row->error_message,
                                                        .resource_type = row->resource_type,
                                                        .resource_name = row->resource_name};
    }
    rw_api_answer(a->req, out->responses != NULL);
}

static void altering_answer(struct altering *a)
{
    reject_frozen_topics(a); /* again, since the restore may have overtaken the change */
    reject_replaced_topics(a);
    if (a->req->api->key == RW_API_ALTER_CONFIGS) {
        answer_in_old_form(a);
        return;
    }
    for (int32_t i = 0; i < a->asked.n_resources; i++)
        if (a->asked.resources[i].resource_type == RW_API_RESOURCE_LOGGERS)
            set_error(&a->out.responses[i],
                      rw_logger_levels_alter(a->req->shard->broker, &a->asked.resources[i],
                                             a->asked.validate_only));
    *(struct rw_incremental_alter_configs_response *)a->req->out = a->out;
    rw_request_done(a->req);
}

/* ---- our own keys ---- */

static void own_keys_stored(struct rw_node_request *ask)
{
    struct altering *a = RW_CONTAINER(ask, struct altering, edits.ask.base);
    const struct rw_api_failure f = {rw_own_edits_error(&a->edits),
                                     RW_STR_LIT("The rollway.* keys may not be stored: try again")};
    for (int32_t i = 0; f.error && i < a->asked.n_resources; i++)
        if (!a->out.responses[i].error_code &&
            a->sent.resources[i].n_configs < a->asked.resources[i].n_configs)
            set_error(&a->out.responses[i], f);
    altering_answer(a);
}

/* Of a resource that the controller has accepted. False: no memory. */
static bool add_own_keys(struct altering *a, const resource_in *r, resource_out *row)
{
    struct rw_own_key own = {.group = r->resource_name};
    if (scope_of(r) == RW_SCOPE_TOPIC) {
        const struct rw_meta_topic *t = rw_meta_topic(rw_api_meta(a->req), r->resource_name);
        if (!t) {
            row->error_code = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
            return true;
        }
        own = (struct rw_own_key){.group = RW_STR_NULL, .topic_id = t->id};
    }
    for (int32_t i = 0; i < r->n_configs && !a->asked.validate_only; i++) {
        const config_in *c = &r->configs[i];
        own.key = c->name;
        const bool was_sent = c->config_operation != SET && c->config_operation != DELETE;
        if (is_own(r, c) && !was_sent &&
            !rw_own_edits_add(&a->edits, &own, c->config_operation == SET ? c->value : RW_STR_NULL,
                              &a->req->arena))
            return false;
    }
    return true;
}

/* False: no memory. */
static bool take_own_keys_out(struct altering *a, resource_in *asked, resource_in *sent)
{
    const enum rw_meta_setting kind = scope_of(asked) == RW_SCOPE_TOPIC   ? RW_META_TOPIC_SETTING
                                      : scope_of(asked) == RW_SCOPE_GROUP ? RW_META_GROUP_SETTING
                                                                          : RW_META_BROKER_SETTING;
    sent->configs = rw_api_array(a->req, asked->n_configs, sizeof(*sent->configs));
    sent->n_configs = 0;
    for (int32_t i = 0; sent->configs && i < asked->n_configs; i++) {
        config_in *c = &asked->configs[i];
        const bool is_fine = c->config_operation == DELETE ||
                             (c->config_operation == SET && c->value.n >= 0 &&
                              rw_setting_check(kind, c->name, &c->value, &a->req->arena).n < 0);
        if (!is_own(asked, c) || !is_fine)
            sent->configs[sent->n_configs++] = *c;
    }
    return sent->configs != NULL;
}

/* A topic that this image lacks may be new, so the controller has the word. False: no memory. */
static bool prepare_for_elsewhere(struct altering *a)
{
    struct rw_incremental_alter_configs_response ours;
    bool fine = rw_settings_try(a->req->shard, &a->asked, &a->req->arena, &ours) == RW_OK;
    for (int32_t i = 0; fine && i < a->asked.n_resources; i++) {
        const resource_out *row = &ours.responses[i];
        if (row->resource_type == RW_API_RESOURCE_LOGGERS)
            continue;
        if (row->error_code && row->error_code != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION) {
            a->out.responses[i] = *row;
            a->sent.resources[i].n_configs = 0;
        } else {
            fine = take_own_keys_out(a, &a->asked.resources[i], &a->sent.resources[i]);
        }
    }
    return fine;
}

/* ---- to the controller and back ---- */

/* Kafka answers in an order of its own. */
static const resource_out *find_row(const struct rw_incremental_alter_configs_response *told,
                                    const resource_out *row, int32_t likely)
{
    for (int32_t i = 0; i < told->n_responses; i++) {
        const resource_out *r = &told->responses[(likely + i) % told->n_responses];
        if (r->resource_type == row->resource_type &&
            rw_str_eq(r->resource_name, row->resource_name))
            return r;
    }
    return NULL;
}

static void altered(struct rw_node_request *ask)
{
    struct altering *a = RW_CONTAINER(ask, struct altering, ask.base);
    bool fine = ask->code != RW_E_NOMEM;
    for (int32_t i = 0; fine && i < a->out.n_responses; i++) {
        resource_out *row = &a->out.responses[i];
        const resource_out *told = ask->code ? NULL : find_row(ask->response, row, i);
        if (row->error_code) /* refused here */
            continue;
        if (!told)
            set_error(row, rw_api_failure(ask->code ? ask->code : RW_E_CLOSED));
        else
            set_error(row, (struct rw_api_failure){told->error_code, told->error_message});
        if (!row->error_code && a->sent.resources[i].n_configs < a->asked.resources[i].n_configs)
            fine = add_own_keys(a, &a->asked.resources[i], row);
    }
    if (!fine)
        rw_api_no_memory(a->req);
    else if (rw_own_edits_are_due(&a->edits))
        rw_own_edits_send(a->req->shard, &a->edits, &a->req->arena, own_keys_stored);
    else
        altering_answer(a);
}

static void alter(struct rw_request *req, const struct rw_incremental_alter_configs_request *in)
{
    struct altering *a = rw_arena_zalloc(&req->arena, sizeof(*a));
    resource_in *sent = rw_api_array(req, in->n_resources, sizeof(*sent));
    struct rw_uuid *ids = rw_api_array(req, in->n_resources, sizeof(*ids));
    bool fine =
        a && sent && ids && rw_incremental_alter_configs_begin(in, &req->arena, &a->out) == RW_OK;
    bool needs_controller = false;
    if (fine) {
        a->req = req;
        a->asked = a->sent = *in;
        a->sent.resources = sent;
        a->topic_ids = ids;
    }
    for (int32_t i = 0; fine && i < in->n_resources; i++) {
        sent[i] = in->resources[i];
        ids[i] = topic_id_of(a, &sent[i]);
        needs_controller |= sent[i].resource_type != RW_API_RESOURCE_LOGGERS;
        if (sent[i].resource_type == RW_API_RESOURCE_LOGGERS)
            sent[i].n_configs = 0; /* not for the controller's own log */
    }
    if (fine && rw_own_keys_travel_apart(req->shard))
        fine = prepare_for_elsewhere(a);
    if (fine)
        reject_frozen_topics(a);
    if (!fine) {
        rw_api_no_memory(req);
    } else if (!needs_controller && req->api->key != RW_API_ALTER_CONFIGS) {
        altering_answer(a);
    } else {
        a->ask = (struct rw_link_request){
            .base = {RW_API_INCREMENTAL_ALTER_CONFIGS, 1, &a->sent, &req->arena,
                     rw_link_patience_us(RW_API_NO_TIMEOUT_MS), .done = altered},
            .catches_up = true};
        rw_request_parks(req);
        rw_link_ask(req->shard, &a->ask);
    }
}

static void refuse_all(struct rw_request *req, struct rw_str why)
{
    rw_answer_with_error(req, RW_KERR_INVALID_REQUEST, why);
    rw_request_done(req);
}

static void alter_unless_refused(struct rw_request *req, struct rw_str refusal)
{
    if (refusal.n >= 0)
        refuse_all(req, refusal);
    else if (rw_closed_topics_rewrite(rw_api_meta(req), req->in, &req->arena) < 0)
        rw_api_no_memory(req);
    else
        alter(req, req->in);
}

void rw_handle_incremental_alter_configs(struct rw_request *req)
{
    rw_api_judge_stores(req, req->in, alter_unless_refused);
}

/* ---- AlterConfigs ---- */

static const struct rw_pair *present_settings(struct rw_request *req, const resource_in *r,
                                              size_t *ret_n)
{
    const struct rw_meta *meta = rw_api_meta(req);
    if (scope_of(r) == RW_SCOPE_TOPIC) {
        const struct rw_meta_topic *t = rw_meta_topic(meta, r->resource_name);
        *ret_n = t ? t->n_configs : 0;
        return t ? t->configs : NULL;
    }
    if (scope_of(r) == RW_SCOPE_GROUP) {
        const struct rw_meta_group_configs *g = rw_meta_group_configs(meta, r->resource_name);
        *ret_n = g ? g->n_configs : 0;
        return g ? g->configs : NULL;
    }
    const char *name = rw_arena_cstr(&req->arena, r->resource_name);
    const struct rw_meta_broker_configs *b = rw_meta_broker_configs(
        meta, name && *name ? (int32_t)strtol(name, NULL, 10) : RW_META_ALL_BROKERS);
    *ret_n = b ? b->n_configs : 0;
    return b ? b->configs : NULL;
}

/* Sets what is named, and deletes the rest but for hidden keys. */
static bool make_incremental(struct rw_request *req,
                             const struct rw_alter_configs_request_resource *in, resource_in *r)
{
    size_t n_present;
    *r = (resource_in){.resource_type = in->resource_type, .resource_name = in->resource_name};
    const struct rw_pair *present = present_settings(req, r, &n_present);
    r->configs = rw_api_array(req, in->n_configs + (int32_t)n_present, sizeof(*r->configs));
    if (!r->configs)
        return false;
    for (int32_t i = 0; i < in->n_configs; i++)
        r->configs[r->n_configs++] = (config_in){
            .name = in->configs[i].name, .config_operation = SET, .value = in->configs[i].value};
    for (size_t p = 0; p < n_present; p++) {
        int32_t i = 0;
        while (i < in->n_configs && !rw_str_eq(in->configs[i].name, present[p].name))
            i++;
        if (i < in->n_configs || rw_config_is_hidden(in->resource_type, present[p].name))
            continue;
        const char *name = rw_arena_cstr(&req->arena, present[p].name);
        if (!name)
            return false;
        r->configs[r->n_configs++] =
            (config_in){.name = rw_str(name), .config_operation = DELETE, .value = RW_STR_NULL};
    }
    return true;
}

static void replace_unless_refused(struct rw_request *req, struct rw_str refusal)
{
    const int rewritten = rw_closed_topics_rewrite(rw_api_meta(req), req->state, &req->arena);
    if (refusal.n >= 0)
        refuse_all(req, refusal);
    else if (rewritten < 0)
        rw_api_no_memory(req);
    else if (rewritten || rw_own_keys_travel_apart(req->shard))
        alter(req, req->state);
    else
        rw_api_forward(req, RW_API_NO_TIMEOUT_MS, rw_api_end_whole);
}

void rw_handle_alter_configs(struct rw_request *req)
{
    const struct rw_alter_configs_request *in = req->in;
    struct rw_incremental_alter_configs_request *same = rw_arena_alloc(&req->arena, sizeof(*same));
    resource_in *resources = rw_api_array(req, in->n_resources, sizeof(*resources));
    bool fine = same && resources;
    for (int32_t i = 0; fine && i < in->n_resources; i++)
        fine = make_incremental(req, &in->resources[i], &resources[i]);
    if (!fine) {
        rw_api_no_memory(req);
        return;
    }
    *same = (struct rw_incremental_alter_configs_request){
        .n_resources = in->n_resources, .resources = resources, .validate_only = in->validate_only};
    req->state = same;
    rw_api_judge_stores(req, same, replace_unless_refused);
}
