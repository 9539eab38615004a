/* See closed_topics.h. */
#include "broker/controller_link/closed_topics.h"

#include "admin/recreated.h"
#include "broker/controller_link/own_keys.h"
#include "meta/restoring.h"

enum { SET = 0, DELETE = 1 };

typedef struct rw_incremental_alter_configs_request_resource resource_in;
typedef struct rw_incremental_alter_configs_request_config config_in;

static config_in *find_change(const resource_in *r, const char *key)
{
    for (int32_t i = 0; i < r->n_configs; i++)
        if (rw_str_is(r->configs[i].name, key))
            return &r->configs[i];
    return NULL;
}

/* An invalid change is left for the controller to reject. A tool may write back the 0 it read. */
static int defer_limit(config_in *limit, struct rw_arena *arena)
{
    struct rw_str value = limit->value;
    if (limit->config_operation == DELETE)
        value = RW_STR_LIT(RW_RESTORE_INHERITS);
    else if (limit->config_operation != SET || value.n < 0 ||
             rw_setting_check(RW_META_TOPIC_SETTING, limit->name, &value, arena).n >= 0 ||
             rw_str_is(value, "0"))
        return 0;
    *limit = (config_in){
        .name = RW_STR_LIT(RW_RESTORE_PENDING_KEY), .config_operation = SET, .value = value};
    return 1;
}

static int apply_limit(resource_in *r, const struct rw_meta_topic *t, struct rw_arena *arena)
{
    const struct rw_str value =
        rw_str(rw_arena_cstr(arena, rw_topic_own_value(t, RW_STR_LIT(RW_RESTORE_PENDING_KEY))));
    const bool inherits = rw_str_is(value, RW_RESTORE_INHERITS);
    config_in *all = rw_arena_array(arena, (size_t)r->n_configs + 1, sizeof(*all));
    if (!all || !value.p)
        return RW_E_NOMEM;
    r->configs = memcpy(all, r->configs, (size_t)r->n_configs * sizeof(*all));
    all[r->n_configs++] = (config_in){.name = RW_STR_LIT(RW_CLOSING_KEY),
                                      .config_operation = inherits ? DELETE : SET,
                                      .value = inherits ? RW_STR_NULL : value};
    return 1;
}

static const struct rw_meta_topic *topic_of(const struct rw_meta *meta, const resource_in *r)
{
    return r->resource_type == RW_RESOURCE_TOPIC ? rw_meta_topic(meta, r->resource_name) : NULL;
}

bool rw_closed_topic_is_frozen(const struct rw_meta *meta, const resource_in *r)
{
    const struct rw_meta_topic *t = topic_of(meta, r);
    char origin[RW_RECREATED_ORIGIN_SIZE];
    return t && rw_topic_own_value(t, RW_STR_LIT(RW_RESTORE_PENDING_KEY)).n > 0 &&
           rw_str_eq(rw_topic_own_value(t, RW_STR_LIT(RW_RESTORE_ORIGIN_KEY)),
                     rw_recreated_origin(t->id, origin)) &&
           !find_change(r, RW_RESTORE_PENDING_KEY);
}

int rw_closed_topics_rewrite(const struct rw_meta *meta,
                             const struct rw_incremental_alter_configs_request *in,
                             struct rw_arena *arena)
{
    int result = 0;
    for (int32_t i = 0; result >= 0 && i < in->n_resources; i++) {
        resource_in *r = &in->resources[i];
        const struct rw_meta_topic *t = topic_of(meta, r);
        const bool is_frozen = rw_closed_topic_is_frozen(meta, r);
        result |= is_frozen;
        if (is_frozen || !rw_topic_is_being_restored(t))
            continue;
        config_in *limit = find_change(r, RW_CLOSING_KEY);
        const config_in *pending = find_change(r, RW_RESTORE_PENDING_KEY);
        if (limit && !pending)
            result |= defer_limit(limit, arena);
        else if (!limit && pending && pending->config_operation == DELETE)
            result = apply_limit(r, t, arena);
    }
    return result;
}
