/* See maintenance.h. */
#include "meta/maintenance.h"

#include "meta/drained.h"

/* Null: it is not set for this very id. */
static struct rw_str setting_of(const struct rw_meta *meta, int32_t id, const char *key)
{
    const struct rw_meta_broker_configs *set = rw_meta_broker_configs(meta, id);
    for (size_t i = 0; set && i < set->n_configs; i++)
        if (rw_str_is(set->configs[i].name, key))
            return set->configs[i].value;
    return RW_STR_NULL;
}

/* "No leader" has the same number as "all brokers". */
bool rw_meta_in_maintenance(const struct rw_meta *meta, int32_t id)
{
    return id >= 0 && rw_str_is(setting_of(meta, id, RW_MAINTENANCE_KEY), "true");
}

int32_t *rw_meta_list_maintenance(const struct rw_meta *meta, struct rw_arena *arena,
                                  int32_t *ret_n)
{
    int32_t *ids = rw_arena_array(arena, meta->n_brokers + 1, sizeof(*ids)), n = 0;
    for (size_t i = 0; ids && i < meta->n_brokers; i++)
        if (rw_meta_in_maintenance(meta, meta->brokers[i].id))
            ids[n++] = meta->brokers[i].id;
    *ret_n = n;
    return ids;
}

bool rw_meta_is_demoted(const struct rw_meta *meta, int32_t id)
{
    return id >= 0 && rw_str_is(setting_of(meta, id, RW_DEMOTED_KEY), "true");
}

bool rw_meta_is_drained(const struct rw_meta *meta, int32_t id)
{
    return rw_drained_has(setting_of(meta, RW_META_ALL_BROKERS, RW_DRAINED_KEY), id);
}
