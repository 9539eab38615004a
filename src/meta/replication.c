/* See replication.h. */
#include "meta/replication.h"

#include "base/order.h"
#include "base/units.h"
#include "meta/brokers.h"
#include "meta/image_private.h"
#include "meta/levels.h"
#include "meta/restoring.h"

int64_t rw_inherited_min_isr(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                             const struct rw_meta_topic *t, int32_t broker_id)
{
    const struct rw_meta_broker_configs *set[] = {
        rw_meta_broker_configs(meta, broker_id), rw_meta_broker_configs(meta, RW_META_ALL_BROKERS)};
    const struct rw_meta_broker *b = rw_meta_broker(meta, broker_id);
    int64_t least;
    for (size_t i = 0; i < sizeof(set) / sizeof(set[0]); i++)
        if (set[i] && rw_units_parse_int(rw_own_value(set[i]->configs, set[i]->n_configs,
                                                      RW_STR_LIT(RW_MIN_ISR_KEY)),
                                         &least))
            return least;
    least = b ? rw_meta_highest_level(b, RW_IN_SYNC_MIN_FEATURE) : -1;
    if (least == 0)
        return rw_topic_default_min_isr(t);
    return least > 0 ? least : policy->in_sync_min;
}

/* Until a voter has registered in some role, it is assumed to have this controller's. */
static bool is_coming(const struct rw_meta *meta, const struct rw_meta_policy *policy, int32_t id,
                      struct rw_arena *arena)
{
    for (size_t i = 0; id != policy->node_id && i < meta->n_kept; i++) {
        struct rw_meta_record record;
        if (meta->kept[i].type != RW_REGISTER_CONTROLLER_RECORD ||
            rw_meta_record_decode(meta->kept[i].value, arena, &record))
            continue;
        const struct rw_register_controller_record *r = record.m;
        if (r->controller_id != id)
            continue;
        for (int32_t k = 0; k < r->n_features; k++)
            if (rw_str_is(r->features[k].name, RW_BROKER_FEATURE))
                return true;
        return false;
    }
    return policy->is_broker && rw_meta_has_directories(meta); /* else controllers never register */
}

int16_t rw_meta_default_replication(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                    struct rw_arena *arena)
{
    int64_t n = (int64_t)meta->n_brokers;
    for (int32_t i = 0; i < policy->n_voters && n < policy->default_replication; i++)
        n += !rw_meta_broker(meta, policy->voters[i]) &&
             is_coming(meta, policy, policy->voters[i], arena);
    return (int16_t)rw_min(rw_max(n, 1), policy->default_replication);
}

int rw_meta_add_default_min_isr(const struct rw_meta_topic *t, bool is_2,
                                struct rw_meta_records *list)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, RW_STR_NULL, t->id};
    return rw_meta_add_config(list, &of, RW_STR_LIT(RW_DEFAULT_MIN_ISR_KEY),
                              is_2 ? RW_STR_LIT("2") : RW_STR_NULL);
}
