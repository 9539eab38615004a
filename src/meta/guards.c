/* See guards.h. */
#include "meta/guards.h"

#include "base/arena.h"
#include "meta/routing.h"
#include "meta/schemas.h"
#include "meta/validation.h"

static bool sets_masks(const struct rw_pair *setting)
{
    return rw_key_is_mask(setting->name) && setting->value.n > 0;
}

static bool sets_routes(const struct rw_pair *setting)
{
    return rw_str_is(setting->name, RW_ROUTES_KEY) && setting->value.n > 0;
}

const struct rw_guard rw_guards[RW_GUARDS] = {
    [RW_GUARD_MASKS] = {sets_masks, RW_MASK_FEATURE, "Masks",
                        "a broker is refused because it would ignore the topics' masks: upgrade "
                        "it, or remove rollway.mask.* from all topics"},
    [RW_GUARD_SCHEMAS] = {rw_setting_demands_schemas, RW_SCHEMAS_FEATURE, "Checks of schemas",
                          "a broker is refused because it would not check records' schemas: "
                          "upgrade it, or turn schema validation off in all topics"},
    [RW_GUARD_ROUTES] = {sets_routes, RW_ROUTES_FEATURE, "Routes",
                         "a broker is refused because it would ignore the topics' routes: upgrade "
                         "it, or remove rollway.routes from all topics"},
};

static bool is_among(const struct rw_pair *p, const struct rw_pair *all, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (rw_str_eq(all[i].name, p->name) && rw_str_eq(all[i].value, p->value))
            return true;
    return false;
}

static bool is_newly_set(const struct rw_guard *g, const struct rw_pair *old, size_t n_old,
                         const struct rw_pair *own, size_t n_own)
{
    for (size_t i = 0; i < n_own; i++)
        if (g->is_set_by(&own[i]) && !is_among(&own[i], old, n_old))
            return true;
    return false;
}

bool rw_topic_has_guard(const struct rw_meta_topic *t, const struct rw_guard *g)
{
    return is_newly_set(g, NULL, 0, t->configs, t->n_configs);
}

bool rw_meta_has_guard(const struct rw_meta *meta, const struct rw_guard *g)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        if (rw_topic_has_guard(t, g))
            return true;
    return false;
}

/* A fenced broker counts too: it comes back without registering again. */
static struct rw_str find_ignoring_broker(const struct rw_meta *meta, const struct rw_guard *g,
                                          struct rw_arena *arena)
{
    for (size_t i = 0; i < meta->n_brokers; i++) {
        if (rw_meta_highest_level(&meta->brokers[i], g->feature) > 0)
            continue;
        const char *words = rw_arena_printf(
            arena,
            "%s cannot be set while broker %d would ignore them, as Apache Kafka and older "
            "releases do: upgrade or remove it",
            g->name, meta->brokers[i].id);
        return rw_str(words ? words : "A broker would ignore these settings");
    }
    return RW_STR_NULL;
}

struct rw_str rw_guards_change_problem(const struct rw_meta *meta, const struct rw_pair *old,
                                       size_t n_old, const struct rw_pair *own, size_t n_own,
                                       struct rw_arena *arena)
{
    struct rw_str why = RW_STR_NULL;
    for (const struct rw_guard *g = rw_guards; g < rw_guards + RW_GUARDS && !why.p; g++)
        if (is_newly_set(g, old, n_old, own, n_own))
            why = find_ignoring_broker(meta, g, arena);
    return why;
}
