/* Requests that make, change and delete topics, and those for settings. */
#include "broker/authorization/admission.h"
#include "broker/authorization/settings.h"
#include "config/hidden.h"
#include "meta/masking.h"
#include "meta/routing.h"
#include "meta/schemas.h"
#include "wire/backup.h"

/* Of the configuration requests. */
enum { TOPIC_SETTINGS = 2, GROUP_SETTINGS = 32 };
enum { DELETE = 1, SUBTRACT = 3 };

bool rw_needs_describe_in_handler(struct rw_request *req)
{
    (void)req;
    return true;
}

static void hide_settings(struct rw_request *req)
{
    struct rw_create_topics_response *out = req->out;
    for (int32_t i = 0; i < out->n_topics; i++) {
        struct rw_create_topics_response_topic *t = &out->topics[i];
        if (t->error_code || rw_may_quietly(req->shard, req->principal, RW_OP_DESCRIBE_CONFIGS,
                                            RW_ON_TOPIC, t->name))
            continue;
        t->topic_config_error_code = RW_KERR_TOPIC_AUTHORIZATION_FAILED;
        t->n_configs = 0;
        t->num_partitions = t->replication_factor = -1;
    }
}

static int16_t verdict_on_settings(struct rw_request *req, const struct rw_settings_access *access)
{
    struct rw_admission *a = access->error ? rw_admission_of(req) : NULL;
    if (a)
        a->why = rw_arena_cstr(&req->arena, rw_str(access->why));
    return access->error;
}

static bool asks_for_compaction(const struct rw_create_topics_request_topic *t)
{
    for (int32_t i = 0; i < t->n_configs; i++)
        if (rw_str_is(t->configs[i].name, "cleanup.policy"))
            return rw_str_is(t->configs[i].value, "compact");
    return false;
}

/* Karapace and Confluent's registry ask for a compacted _schemas, and their users may have a
 * wildcard. Rollway stores nothing in such a topic until an administrator has it taken over. */
static bool may_create_for_other_registry(struct rw_request *req,
                                          const struct rw_create_topics_request_topic *t)
{
    if (!rw_str_is(t->name, RW_SCHEMAS_TOPIC) || !asks_for_compaction(t))
        return false;
    struct rw_rules rules = rw_access_rules(req->shard);
    if (rw_rules_reserve(&rules, RW_OP_READ, RW_ON_TOPIC, t->name))
        return false;
    rules.reserved = NULL;
    return rw_has_on_cluster(req, RW_OP_CREATE) ||
           rw_rights_decide(&rules, req->principal, RW_OP_CREATE, RW_ON_TOPIC, t->name).is_allowed;
}

static int16_t judge_created(struct rw_request *req, void *item)
{
    const struct rw_create_topics_request_topic *t = item;
    struct rw_settings_access access;
    if (!may_create_for_other_registry(req, t) &&
        !rw_may_create_topic(req->shard, req->principal, t->name))
        return RW_KERR_TOPIC_AUTHORIZATION_FAILED;
    rw_settings_access_init(&access, req->shard, req->principal, RW_SCOPE_TOPIC, RW_STR_NULL);
    for (int32_t i = 0; i < t->n_configs; i++)
        rw_settings_access_check(&access, t->configs[i].name, t->configs[i].value);
    return verdict_on_settings(req, &access);
}

bool rw_needs_for_create_topics(struct rw_request *req)
{
    struct rw_create_topics_request *in = req->in;
    struct rw_create_topics_response *out = req->out;
    rw_review(req, hide_settings);
    return rw_sift(req, rw_asked(req, &in->topics), rw_answered(req, &out->topics),
                   (struct rw_rights_filter){.judge = judge_created});
}

bool rw_needs_for_delete_topics(struct rw_request *req)
{
    struct rw_delete_topics_request *in = req->in;
    struct rw_delete_topics_response *out = req->out;
    const void *list = in->n_topics > 0 ? (void *)&in->topics : (void *)&in->topic_names;
    return rw_sift(req, rw_asked(req, list), rw_answered(req, &out->responses), RW_ON_EACH(TOPIC));
}

bool rw_needs_for_undelete_topic(struct rw_request *req)
{
    const struct rw_undelete_topic_request *in = req->in;
    return rw_may_undelete_topic(req->shard, req->principal, in->topic, in->new_name) ||
           rw_refuse(req, RW_KERR_TOPIC_AUTHORIZATION_FAILED);
}

bool rw_needs_for_create_partitions(struct rw_request *req)
{
    struct rw_create_partitions_request *in = req->in;
    struct rw_create_partitions_response *out = req->out;
    return rw_sift(req, rw_asked(req, &in->topics), rw_answered(req, &out->results),
                   RW_ON_EACH(TOPIC));
}

/* ---- settings ---- */

static int16_t judge_settings(struct rw_request *req, int8_t type, struct rw_str name)
{
    const enum rw_acl_resource resource = type == TOPIC_SETTINGS   ? RW_ON_TOPIC
                                          : type == GROUP_SETTINGS ? RW_ON_GROUP
                                                                   : RW_ON_CLUSTER;
    const enum rw_acl_operation operation =
        rw_needed(rw_needs_of(req), resource == RW_ON_GROUP ? RW_ON_GROUP : RW_ON_TOPIC);
    if (rw_may(req->shard, req->principal, operation, resource,
               resource == RW_ON_CLUSTER ? RW_CLUSTER_NAME : name))
        return RW_KERR_NONE;
    return rw_error_of_resource(resource);
}

static int16_t judge_described(struct rw_request *req, void *item)
{
    const struct rw_describe_configs_request_resource *r = item;
    /* Who may alter the cluster may also replace every password. */
    if (r->resource_type == RW_RESOURCE_SCRAM_KEYS)
        return rw_may(req->shard, req->principal, RW_OP_ALTER, RW_ON_CLUSTER, RW_CLUSTER_NAME)
                   ? RW_KERR_NONE
                   : RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
    /* A collector has to obey the routes, whether or not it may see the other settings. */
    if (r->resource_type == TOPIC_SETTINGS && r->n_configuration_keys == 1 &&
        rw_str_is(r->configuration_keys[0], RW_ROUTES_KEY) &&
        rw_may_quietly(req->shard, req->principal, RW_OP_WRITE, RW_ON_TOPIC, r->resource_name))
        return RW_KERR_NONE;
    return judge_settings(req, r->resource_type, r->resource_name);
}

static void begin_change(struct rw_request *req, int8_t type, struct rw_str name,
                         struct rw_settings_access *access)
{
    const enum rw_config_scope scope = type == TOPIC_SETTINGS   ? RW_SCOPE_TOPIC
                                       : type == GROUP_SETTINGS ? RW_SCOPE_GROUP
                                                                : RW_SCOPE_BROKER;
    rw_settings_access_init(access, req->shard, req->principal, scope, name);
}

static bool names_setting(const struct rw_alter_configs_request_resource *r, struct rw_str name)
{
    for (int32_t i = 0; i < r->n_configs; i++)
        if (rw_str_eq(r->configs[i].name, name))
            return true;
    return false;
}

/* What the request leaves out is deleted, but for hidden keys. */
static int16_t judge_replaced(struct rw_request *req, void *item)
{
    const struct rw_alter_configs_request_resource *r = item;
    const int16_t error = judge_settings(req, r->resource_type, r->resource_name);
    if (error)
        return error;
    struct rw_settings_access access;
    begin_change(req, r->resource_type, r->resource_name, &access);
    for (int32_t i = 0; i < r->n_configs; i++)
        rw_settings_access_check(&access, r->configs[i].name, r->configs[i].value);
    for (size_t i = 0; i < access.n_present; i++)
        if (!names_setting(r, access.present[i].name) &&
            !rw_config_is_hidden(r->resource_type, access.present[i].name))
            rw_settings_access_check(&access, access.present[i].name, RW_STR_NULL);
    return verdict_on_settings(req, &access);
}

static int16_t judge_altered(struct rw_request *req, void *item)
{
    const struct rw_incremental_alter_configs_request_resource *r = item;
    const int16_t error = judge_settings(req, r->resource_type, r->resource_name);
    if (error)
        return error;
    struct rw_settings_access access;
    begin_change(req, r->resource_type, r->resource_name, &access);
    for (int32_t i = 0; i < r->n_configs; i++) {
        const struct rw_incremental_alter_configs_request_config *c = &r->configs[i];
        /* To subtract the present value removes it. */
        const bool removes = c->config_operation == DELETE || c->config_operation == SUBTRACT;
        rw_settings_access_check(&access, c->name, removes ? RW_STR_NULL : c->value);
    }
    return verdict_on_settings(req, &access);
}

bool rw_needs_for_describe_configs(struct rw_request *req)
{
    struct rw_describe_configs_request *in = req->in;
    struct rw_describe_configs_response *out = req->out;
    return rw_sift(req, rw_asked(req, &in->resources), rw_answered(req, &out->results),
                   (struct rw_rights_filter){.judge = judge_described});
}

bool rw_needs_for_alter_configs(struct rw_request *req)
{
    struct rw_alter_configs_request *in = req->in;
    struct rw_alter_configs_response *out = req->out;
    return rw_sift(req, rw_asked(req, &in->resources), rw_answered(req, &out->responses),
                   (struct rw_rights_filter){.judge = judge_replaced});
}

bool rw_needs_for_incremental_alter_configs(struct rw_request *req)
{
    struct rw_incremental_alter_configs_request *in = req->in;
    struct rw_incremental_alter_configs_response *out = req->out;
    return rw_sift(req, rw_asked(req, &in->resources), rw_answered(req, &out->responses),
                   (struct rw_rights_filter){.judge = judge_altered});
}
