/* See lookup.h. The map's items are places plus one, because a null item marks an empty slot. */
#include "base/lookup.h"

enum { SCANNED_MAX = 8 }; /* so few items are not worth an allocation */

struct search {
    struct rw_lookup_items items;
    struct rw_lookup_key key;
};

static uint64_t hash_of(struct rw_lookup_key key)
{
    return rw_hash_str(key.name) ^ rw_hash(&key.number, sizeof(key.number));
}

static bool has_key(const struct search *s, size_t i)
{
    const struct rw_lookup_key own = s->items.key_at(s->items.array, i);
    return own.number == s->key.number && rw_str_eq(own.name, s->key.name);
}

static bool is_place_of_key(const void *place, const void *search)
{
    return has_key(search, (uintptr_t)place - 1);
}

void rw_lookup_deinit(struct rw_lookup *l)
{
    rw_map_deinit(&l->places);
    l->n_indexed = 0;
}

void rw_lookup_extend(struct rw_lookup *l, struct rw_lookup_items items)
{
    for (; items.n > SCANNED_MAX && l->n_indexed < items.n; l->n_indexed++) {
        const struct search s = {items, items.key_at(items.array, l->n_indexed)};
        const uint64_t hash = hash_of(s.key);
        if (!rw_map_get(&l->places, hash, is_place_of_key, &s) &&
            rw_map_put(&l->places, hash, (void *)(uintptr_t)(l->n_indexed + 1)))
            return;
    }
}

size_t rw_lookup_find(const struct rw_lookup *l, struct rw_lookup_items items,
                      struct rw_lookup_key key)
{
    const struct search s = {items, key};
    const void *place =
        l->n_indexed > 0 ? rw_map_get(&l->places, hash_of(key), is_place_of_key, &s) : NULL;
    if (place)
        return (uintptr_t)place - 1;
    size_t i = l->n_indexed;
    while (i < items.n && !has_key(&s, i))
        i++;
    return i;
}
