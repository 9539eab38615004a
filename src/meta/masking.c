/* See masking.h. */
#include "meta/masking.h"

#include "base/arena.h"

static bool is_among(const struct rw_pair *p, const struct rw_pair *all, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (rw_str_eq(all[i].name, p->name) && rw_str_eq(all[i].value, p->value))
            return true;
    return false;
}

static bool has_new_masks(const struct rw_pair *old, size_t n_old, const struct rw_pair *own,
                          size_t n_own)
{
    for (size_t i = 0; i < n_own; i++)
        if (rw_key_is_mask(own[i].name) && own[i].value.n > 0 && !is_among(&own[i], old, n_old))
            return true;
    return false;
}

bool rw_settings_have_masks(const struct rw_pair *own, size_t n_own)
{
    return has_new_masks(NULL, 0, own, n_own);
}

bool rw_meta_has_masks(const struct rw_meta *meta)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        if (rw_settings_have_masks(t->configs, t->n_configs))
            return true;
    return false;
}

/* A fenced broker counts too: it comes back without registering again. */
struct rw_str rw_masking_change_problem(const struct rw_meta *meta, const struct rw_pair *old,
                                        size_t n_old, const struct rw_pair *own, size_t n_own,
                                        struct rw_arena *arena)
{
    if (!has_new_masks(old, n_old, own, n_own))
        return RW_STR_NULL;
    for (size_t i = 0; i < meta->n_brokers; i++) {
        if (rw_meta_highest_level(&meta->brokers[i], RW_MASK_FEATURE) > 0)
            continue;
        const char *words = rw_arena_printf(
            arena,
            "Masks cannot be set while broker %d would ignore them, as Apache Kafka and older "
            "releases do: upgrade or remove it",
            meta->brokers[i].id);
        return rw_str(words ? words : "Masks cannot be set while a broker would ignore them");
    }
    return RW_STR_NULL;
}
