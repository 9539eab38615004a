/* Applies ConfigRecord: to a topic, a group, a broker or all brokers. */
#include "base/units.h"
#include "meta/deleted.h"
#include "meta/image_private.h"
#include "meta/levels.h"
#include "meta/own_keys.h"
#include "meta/replication.h"
#include "meta/schemas.h"
#include "meta/tiering.h"
#include "meta/trash.h"

static int make_pair(struct rw_str name, struct rw_str value, struct rw_pair *ret_pair)
{
    char *both = rw_alloc((size_t)name.n + (size_t)value.n + 1);
    if (!both)
        return RW_E_NOMEM;
    memcpy(both, name.p, (size_t)name.n);
    memcpy(both + name.n, value.p, (size_t)value.n);
    *ret_pair = (struct rw_pair){{both, name.n}, {both + name.n, value.n}};
    return RW_OK;
}

static int set_config(struct rw_pair **configs, size_t *n, struct rw_str name, struct rw_str value)
{
    struct rw_pair made = {RW_STR_NULL, RW_STR_NULL};
    size_t i = 0;
    while (i < *n && !rw_str_eq((*configs)[i].name, name))
        i++;
    if (value.n >= 0 && make_pair(name, value, &made))
        return RW_E_NOMEM;
    if (i < *n) {
        rw_meta_pair_free(&(*configs)[i]);
        if (value.n >= 0)
            (*configs)[i] = made;
        else
            memmove(&(*configs)[i], &(*configs)[i + 1], (--*n - i) * sizeof(**configs));
        return RW_OK;
    }
    if (value.n < 0)
        return RW_OK;
    struct rw_pair *grown = rw_realloc_array(*configs, *n + 1, sizeof(*grown));
    if (!grown) {
        rw_meta_pair_free(&made);
        return RW_E_NOMEM;
    }
    *configs = grown;
    (*configs)[(*n)++] = made;
    return RW_OK;
}

/* NULL: no memory. */
static struct rw_meta_broker_configs *configs_of_broker(struct rw_meta *meta, int32_t id)
{
    for (size_t i = 0; i < meta->n_broker_configs; i++)
        if (meta->broker_configs[i].id == id)
            return &meta->broker_configs[i];
    struct rw_meta_broker_configs *grown =
        rw_realloc_array(meta->broker_configs, meta->n_broker_configs + 1, sizeof(*grown));
    if (!grown)
        return NULL;
    meta->broker_configs = grown;
    grown[meta->n_broker_configs] = (struct rw_meta_broker_configs){.id = id};
    return &grown[meta->n_broker_configs++];
}

static int apply_group_config(struct rw_meta *meta, struct rw_str name, struct rw_str key,
                              struct rw_str value)
{
    struct rw_meta_group_configs *g = rw_meta_group_configs(meta, name);
    if (!g) {
        g = rw_zalloc(sizeof(*g) + (size_t)name.n);
        if (!g || rw_map_put(&meta->group_configs, rw_hash_str(name), g)) {
            rw_free(g);
            return RW_E_NOMEM;
        }
        g->group = (struct rw_str){memcpy(g + 1, name.p, (size_t)name.n), name.n};
    }
    int rc = set_config(&g->configs, &g->n_configs, key, value);
    if (g->n_configs == 0) {
        rw_map_remove(&meta->group_configs, rw_hash_str(name), g);
        rw_free(g->configs);
        rw_free(g);
    }
    return rc;
}

/* t may be NULL. */
static int apply_topic_config(struct rw_meta *meta, struct rw_meta_topic *t, struct rw_str key,
                              struct rw_str value, struct rw_meta_delta *delta)
{
    if (!t)
        return RW_OK;
    if (rw_str_is(key, RW_UNTIERED_AT_KEY)) {
        int64_t at;
        if (!rw_units_parse_int(value, &at) || at <= t->untiered_at || at == INT64_MAX)
            return RW_OK;
        t->untiered_at = at;
        return rw_meta_delta_add(delta, RW_META_TOPIC_CONFIGURED, t->id, -1);
    }
    if (rw_str_is(key, RW_DEFAULT_MIN_ISR_KEY)) {
        t->has_default_isr_of_2 = rw_str_is(value, "2");
        return rw_meta_delta_add(delta, RW_META_TOPIC_CONFIGURED, t->id, -1);
    }
    const bool was_tiered = rw_settings_are_tiered(t->configs, t->n_configs);
    int rc = set_config(&t->configs, &t->n_configs, key, value);
    meta->security_changes += rw_str_is(key, RW_SCHEMAS_MARK); /* see reserved.h */
    if (was_tiered && !rw_settings_are_tiered(t->configs, t->n_configs))
        t->untiered_at = meta->replayed;
    return rc ? rc : rw_meta_delta_add(delta, RW_META_TOPIC_CONFIGURED, t->id, -1);
}

static int apply_broker_config(struct rw_meta *meta, int32_t id, const struct rw_config_record *r,
                               struct rw_meta_delta *delta)
{
    struct rw_own_key own;
    int64_t level;
    if (id == RW_META_ALL_BROKERS && rw_str_is(r->name, RW_OWN_FEATURE)) {
        if (rw_units_parse_int(r->value, &level) && level > meta->level && level <= INT16_MAX)
            meta->level = (int16_t)level;
        return RW_OK;
    }
    const bool is_own = id == RW_META_ALL_BROKERS && rw_own_key_parse(r->name, &own);
    if (is_own && rw_str_is(own.key, RW_DELETED_KEY))
        return rw_deleted_apply(meta, own.topic_id, r->value);
    if (is_own && (rw_str_is(own.key, RW_TRASH_KEY) || rw_str_is(own.key, RW_UNDELETED_KEY)))
        return rw_trash_apply_key(meta, own.topic_id, own.key, r->value, delta);
    if (is_own)
        return own.group.n >= 0 ? apply_group_config(meta, own.group, own.key, r->value)
                                : apply_topic_config(meta, rw_meta_topic_by_id(meta, own.topic_id),
                                                     own.key, r->value, delta);
    struct rw_meta_broker_configs *b = configs_of_broker(meta, id);
    int rc = b ? set_config(&b->configs, &b->n_configs, r->name, r->value) : (int)RW_E_NOMEM;
    return rc ? rc : rw_meta_delta_add(delta, RW_META_BROKERS_CONFIGURED, (struct rw_uuid){0}, -1);
}

int rw_meta_apply_config(struct rw_meta *meta, const struct rw_config_record *r,
                         struct rw_meta_delta *delta)
{
    int32_t id;
    if (r->resource_type == RW_RESOURCE_GROUP)
        return apply_group_config(meta, r->resource_name, r->name, r->value);
    if (r->resource_type == RW_RESOURCE_TOPIC)
        return apply_topic_config(meta, rw_meta_topic(meta, r->resource_name), r->name, r->value,
                                  delta);
    if (r->resource_type == RW_RESOURCE_BROKER && rw_meta_broker_name(r->resource_name, &id))
        return apply_broker_config(meta, id, r, delta);
    return RW_OK;
}
