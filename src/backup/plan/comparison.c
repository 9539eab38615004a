/* See comparison.h. An item of its maps is the hash itself, which is made odd and so is not NULL.
 */
#include "backup/plan/comparison.h"

#include "base/out_of_memory.h"

static bool is_item(const void *item, const void *key)
{
    return item == key;
}

static void set_member(struct rw_map *keys, struct rw_slice key, bool is_member)
{
    const uint64_t hash = key.n > 0 ? rw_hash(key.p, key.n) : 0;
    void *item = (void *)(uintptr_t)(hash | 1);
    const bool was_member = rw_map_get(keys, hash, is_item, item);
    if (was_member && !is_member)
        rw_map_remove(keys, hash, item);
    if (is_member && !was_member)
        rw_assert_allocated(rw_map_put(keys, hash, item));
}

void rw_matching_see(struct rw_matching *c, const struct rw_record *record, enum rw_compared where)
{
    c->has_common |= where == RW_IN_BOTH;
    c->has_other |= where == RW_IN_BOTH_BUT_DIFFERENT;
    if (!c->is_compacted) {
        c->has_other |= where == RW_ONLY_IN_CLUSTER;
        c->has_hole |= where == RW_ONLY_SAVED;
    } else if (where == RW_ONLY_IN_CLUSTER || where == RW_ONLY_SAVED) {
        set_member(where == RW_ONLY_SAVED ? &c->lacking : &c->stale, record->key,
                   record->key.p && record->value.p);
    } else {
        set_member(&c->stale, record->key, false);
        set_member(&c->lacking, record->key, false);
    }
}

bool rw_matching_is_open(const struct rw_matching *c)
{
    return c->stale.n + c->lacking.n > 0;
}

enum rw_match rw_matching_end(struct rw_matching *c)
{
    const enum rw_match match = c->has_other                      ? RW_MATCH_OTHER
                                : c->has_hole || c->lacking.n > 0 ? RW_MATCH_LACKING
                                : c->stale.n > 0                  ? RW_MATCH_STALE
                                : c->has_common                   ? RW_MATCH_SAME
                                                                  : RW_MATCH_UNKNOWN;
    rw_map_deinit(&c->stale);
    rw_map_deinit(&c->lacking);
    return match;
}
