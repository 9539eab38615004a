/* The first feature levels, Rollway's own, and UpdateFeatures. Kafka's levels stay as the cluster
 * began with them. */
#include "base/assert.h"
#include "base/order.h"
#include "meta/decide_private.h"
#include "wire/error.h"

static const struct {
    const char *name;
    int16_t level;
} first_levels[] = {
    {RW_METADATA_VERSION, 25}, /* Kafka's 4.0-IV3 */
    {"group.version", 1},
    {"share.version", 1},
    {"transaction.version", 2},
};

int rw_decide_first_features(const struct rw_meta *meta, struct rw_meta_records *list)
{
    if (rw_meta_feature(meta, RW_METADATA_VERSION) > 0)
        return RW_OK;
    for (size_t i = 0; i < RW_COUNT(first_levels); i++) {
        struct rw_feature_level_record *r = rw_meta_add(list, RW_FEATURE_LEVEL_RECORD);
        if (!r)
            return RW_E_NOMEM;
        r->name = rw_str(first_levels[i].name);
        r->feature_level = first_levels[i].level;
    }
    return RW_OK;
}

/* ---- Rollway's own feature ---- */

int16_t rw_meta_broker_level(const struct rw_meta_broker *b)
{
    const int level = b ? rw_meta_highest_level(b, RW_OWN_FEATURE) : 0;
    return (int16_t)(level > 0 ? level : 0);
}

/* 0 also when it has not registered. */
static int16_t controller_level(const struct rw_meta *meta, int32_t id, const char *feature,
                                struct rw_arena *arena)
{
    for (size_t i = 0; i < meta->n_kept; i++) {
        struct rw_meta_record record;
        if (meta->kept[i].type != RW_REGISTER_CONTROLLER_RECORD ||
            rw_meta_record_decode(meta->kept[i].value, arena, &record))
            continue;
        const struct rw_register_controller_record *r = record.m;
        for (int32_t k = 0; r->controller_id == id && k < r->n_features; k++)
            if (rw_str_is(r->features[k].name, feature))
                return r->features[k].max_supported_version;
    }
    return 0;
}

int32_t rw_meta_find_node_below(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                const char *feature, int16_t level, struct rw_arena *arena)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (rw_max(rw_meta_highest_level(&meta->brokers[i], feature), 0) < level)
            return meta->brokers[i].id;
    for (int32_t i = 0; i < policy->n_voters; i++) {
        const int32_t id = policy->voters[i];
        if (id != policy->node_id && !rw_meta_broker(meta, id) &&
            controller_level(meta, id, feature, arena) < level)
            return id;
    }
    return -1;
}

int rw_meta_add_level(struct rw_meta_records *list, int16_t level)
{
    const struct rw_meta_resource all = {.type = RW_RESOURCE_BROKER, .name = RW_STR_LIT("")};
    const char *text = rw_arena_printf(list->arena, "%d", level);
    return text ? rw_meta_add_config(list, &all, RW_STR_LIT(RW_OWN_FEATURE), rw_str(text))
                : RW_E_NOMEM;
}

/* A node alone has no use for a level, and stays free to go back to an older program. */
int rw_decide_level(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                    struct rw_meta_records *list)
{
    if (meta->n_brokers == 0 ||
        (policy->n_voters <= 1 && rw_meta_is_alone(meta, policy, policy->node_id)))
        return RW_OK;
    for (int16_t level = RW_LEVEL_LATEST; level > meta->level; level--)
        if (rw_meta_find_node_below(meta, policy, RW_OWN_FEATURE, level, list->arena) < 0)
            return rw_meta_add_level(list, level);
    return RW_OK;
}

/* ---- UpdateFeatures ---- */

static int16_t level_of(const struct rw_meta *meta, struct rw_str name)
{
    for (size_t i = 0; i < meta->n_features; i++)
        if (rw_str_is(name, meta->features[i].name))
            return meta->features[i].level;
    for (size_t i = 0; i < RW_COUNT(first_levels); i++) /* an older Kafka began the log */
        if (rw_str_is(name, first_levels[i].name))
            return first_levels[i].level;
    return 0;
}

/* Words that follow the feature's name; NULL: it may have this level. */
static const char *update_problem(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                  struct rw_str name, int16_t wanted, struct rw_arena *arena)
{
    if (!rw_str_is(name, RW_OWN_FEATURE)) {
        const int16_t level = level_of(meta, name);
        if (level == 0)
            return "does not exist in Rollway";
        return level == wanted ? NULL : "has a fixed level in Rollway";
    }
    if (wanted < meta->level)
        return "cannot be lowered";
    if (wanted > RW_LEVEL_LATEST)
        return "has no such level in this version of Rollway";
    const int32_t node = rw_meta_find_node_below(meta, policy, RW_OWN_FEATURE, wanted, arena);
    if (wanted == meta->level || node < 0)
        return NULL;
    const char *words = rw_arena_printf(
        arena, "cannot be raised while node %d lacks that level: upgrade or remove it", node);
    return words ? words : "cannot be raised while a node lacks that level";
}

int rw_decide_update_features(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                              const struct rw_update_features_request *in,
                              struct rw_update_features_response *out, struct rw_meta_records *list)
{
    int16_t own_level = meta->level;
    out->error_message = RW_STR_NULL;
    out->results = rw_meta_rows(list, in->n_feature_updates, sizeof(*out->results));
    if (!out->results)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < in->n_feature_updates; i++) {
        const struct rw_str name = in->feature_updates[i].feature;
        const int16_t wanted = in->feature_updates[i].max_version_level;
        const char *problem = update_problem(meta, policy, name, wanted, list->arena);
        out->results[i].feature = name;
        out->results[out->n_results++].error_message = RW_STR_NULL;
        if (rw_str_is(name, RW_OWN_FEATURE))
            own_level = wanted;
        if (!problem)
            continue;
        out->n_results = 0;
        out->error_code = RW_KERR_INVALID_UPDATE_VERSION;
        out->error_message = rw_str(rw_arena_printf(
            list->arena, "Feature %.*s %s", name.n > 100 ? 100 : (int)name.n, name.p, problem));
        return RW_OK;
    }
    return own_level > meta->level && !in->validate_only ? rw_meta_add_level(list, own_level)
                                                         : RW_OK;
}
