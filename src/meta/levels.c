/* The first feature levels, and UpdateFeatures. Levels stay as the cluster began with them. */
#include "base/assert.h"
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

int rw_decide_update_features(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                              const struct rw_update_features_request *in,
                              struct rw_update_features_response *out, struct rw_meta_records *list)
{
    (void)policy;
    out->error_message = RW_STR_NULL;
    out->results = rw_meta_rows(list, in->n_feature_updates, sizeof(*out->results));
    if (!out->results)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < in->n_feature_updates; i++) {
        const struct rw_str name = in->feature_updates[i].feature;
        const int16_t level = level_of(meta, name);
        out->results[i].feature = name;
        out->results[out->n_results++].error_message = RW_STR_NULL;
        if (level > 0 && level == in->feature_updates[i].max_version_level)
            continue;
        out->n_results = 0;
        out->error_code = RW_KERR_INVALID_UPDATE_VERSION;
        out->error_message = rw_str(rw_arena_printf(
            list->arena, "Feature %.*s %s", name.n > 100 ? 100 : (int)name.n, name.p,
            level > 0 ? "has a fixed level in Rollway" : "does not exist in Rollway"));
        break;
    }
    return RW_OK;
}
