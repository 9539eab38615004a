/* The trash in the image: see trash.h. */
#include "meta/trash.h"

#include <inttypes.h>
#include <stdlib.h>
#include "base/order.h"
#include "base/text.h"
#include "base/units.h"
#include "meta/image_private.h"

static uint64_t hash_topic_id(struct rw_uuid id)
{
    return rw_hash(id.b, sizeof(id.b));
}

static bool has_topic_id(const void *item, const void *id)
{
    return rw_uuid_eq(((const struct rw_meta_topic *)item)->id, *(const struct rw_uuid *)id);
}

struct rw_meta_topic *rw_meta_trashed(const struct rw_meta *meta, struct rw_uuid id)
{
    return rw_map_get(&meta->trash, hash_topic_id(id), has_topic_id, &id);
}

static int order_by_deletion(const void *a, const void *b)
{
    const struct rw_meta_topic *x = *(struct rw_meta_topic *const *)a,
                               *y = *(struct rw_meta_topic *const *)b;
    const int order = rw_order_int64(&x->trash.deleted_ms, &y->trash.deleted_ms);
    return order ? order : memcmp(x->id.b, y->id.b, sizeof(x->id.b));
}

const struct rw_meta_topic *rw_meta_trashed_as(const struct rw_meta *meta, struct rw_str name)
{
    const struct rw_meta_topic *t, *last = NULL;
    for (size_t at = 0; (t = rw_map_next(&meta->trash, &at));)
        if (rw_str_is(name, t->name) && (!last || order_by_deletion(&t, &last) > 0))
            last = t;
    return last;
}

struct rw_meta_topic **rw_meta_trash(const struct rw_meta *meta, struct rw_arena *arena)
{
    struct rw_meta_topic **all =
        rw_arena_array(arena, meta->trash.n + 1, sizeof(struct rw_meta_topic *));
    for (size_t at = 0, n = 0; all && n < meta->trash.n; n++)
        all[n] = rw_map_next(&meta->trash, &at);
    if (all)
        qsort((void *)all, meta->trash.n, sizeof(struct rw_meta_topic *), order_by_deletion);
    return all;
}

/* ---- apply ---- */

int rw_trash_take(struct rw_meta *meta, struct rw_meta_topic *t)
{
    return rw_map_put(&meta->trash, hash_topic_id(t->id), t);
}

void rw_trash_drop(struct rw_meta *meta, struct rw_meta_topic *t)
{
    rw_map_remove(&meta->trash, hash_topic_id(t->id), t);
    rw_meta_topic_free(t);
}

int rw_trash_erase(struct rw_meta *meta, struct rw_meta_topic *t, struct rw_meta_delta *delta)
{
    if (rw_meta_note_removed(meta, t->id) ||
        rw_meta_delta_add(delta, RW_META_TRASH_ERASED, t->id, t->n_partitions))
        return RW_E_NOMEM;
    rw_trash_drop(meta, t);
    return RW_OK;
}

int rw_trash_erase_all(struct rw_meta *meta, struct rw_meta_delta *delta)
{
    struct rw_meta_topic *t;
    /* at--: another topic may move into the slot of the one that is removed. */
    for (size_t at = 0; (t = rw_map_next(&meta->trash, &at)); at--)
        if (rw_trash_erase(meta, t, delta))
            return RW_E_NOMEM;
    return RW_OK;
}

int rw_trash_apply_key(struct rw_meta *meta, struct rw_uuid id, struct rw_str key,
                       struct rw_str value, struct rw_meta_delta *delta)
{
    struct rw_meta_topic *t = rw_meta_topic_by_id(meta, id), *trashed = rw_meta_trashed(meta, id);
    const bool is_of_trash = rw_str_is(key, RW_TRASH_KEY);
    int64_t first = 0, second = 0;
    if (trashed && is_of_trash && value.n < 0)
        return rw_trash_erase(meta, trashed, delta);
    if (!t || (value.n >= 0 && (!rw_units_parse_int(rw_text_cut(&value, ','), &first) ||
                                !rw_units_parse_int(value, &second))))
        return RW_OK;
    if (is_of_trash)
        t->trash = (struct rw_meta_trash_times){first, second};
    else if (first >= 0 && first <= INT32_MAX)
        t->undeleted = (struct rw_meta_undeletion){(int32_t)first, second};
    return RW_OK;
}

int rw_trash_add_key(const struct rw_meta_topic *t, const char *key, int64_t first, int64_t second,
                     struct rw_meta_records *list)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(t->name), t->id};
    const char *value = rw_arena_printf(list->arena, "%" PRId64 ",%" PRId64, first, second);
    return value ? rw_meta_add_config(list, &of, rw_str(key), rw_str(value)) : RW_E_NOMEM;
}
