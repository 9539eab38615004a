/* See deleted.h. */
#include "meta/deleted.h"

#include "base/order.h"
#include "base/text.h"
#include "base/units.h"
#include "meta/guards.h"
#include "meta/image_private.h"
#include "meta/records.h"

const struct rw_meta_deleted *rw_meta_deleted(const struct rw_meta *meta, struct rw_str name)
{
    const uint64_t hash = rw_hash_str(name);
    for (size_t i = 0; i < meta->n_deleted; i++)
        if (meta->deleted[i].hash == hash && rw_str_is(name, meta->deleted[i].name))
            return &meta->deleted[i];
    return NULL;
}

static void forget_name(struct rw_meta *meta, size_t i)
{
    rw_free(meta->deleted[i].name);
    meta->n_deleted--;
    memmove(&meta->deleted[i], &meta->deleted[i + 1],
            (meta->n_deleted - i) * sizeof(*meta->deleted));
}

static void forget_oldest(struct rw_meta *meta)
{
    size_t n = 0, oldest = 0;
    for (size_t i = meta->n_deleted; i-- > 0;)
        if (!meta->deleted[i].had_masks) {
            n++;
            oldest = i;
        }
    if (n > RW_DELETED_KEPT)
        forget_name(meta, oldest);
}

static int remember_name(struct rw_meta *meta, struct rw_str name, struct rw_meta_deleted d)
{
    struct rw_meta_deleted *grown =
        rw_array_grow(meta->deleted, meta->n_deleted, &meta->cap_deleted, sizeof(*grown));
    if (!grown)
        return RW_E_NOMEM;
    meta->deleted = grown;
    if (!(d.name = rw_meta_copy_str(name)))
        return RW_E_NOMEM;
    d.hash = rw_hash_str(name);
    const struct rw_meta_deleted *earlier = rw_meta_deleted(meta, name);
    if (earlier) {
        d.first_epoch = (int32_t)rw_max(d.first_epoch, earlier->first_epoch);
        forget_name(meta, (size_t)(earlier - meta->deleted));
    }
    meta->deleted[meta->n_deleted++] = d;
    forget_oldest(meta);
    return RW_OK;
}

/* A topic without partitions only stands for a deleted id in a snapshot. */
int rw_deleted_note(struct rw_meta *meta, const struct rw_meta_topic *t)
{
    int64_t last = 0;
    for (int32_t i = 0; i < t->n_partitions; i++)
        last = rw_max(last, t->partitions[i].leader_epoch);
    const struct rw_meta_deleted d = {.id = t->id,
                                      .first_epoch = last < INT32_MAX / 2 ? (int32_t)last + 1 : 0,
                                      .had_masks =
                                          rw_topic_has_guard(t, &rw_guards[RW_GUARD_MASKS])};
    return t->n_partitions ? remember_name(meta, rw_str(t->name), d) : RW_OK;
}

int rw_deleted_apply(struct rw_meta *meta, struct rw_uuid id, struct rw_str value)
{
    int64_t epoch;
    if (value.n <= 0 || !rw_units_parse_int(rw_text_cut(&value, ','), &epoch) || epoch < 0 ||
        epoch > INT32_MAX / 2 || value.n <= 0)
        return RW_OK;
    const bool had_masks = rw_str_is(rw_text_cut(&value, ','), "1");
    const struct rw_meta_deleted d = {
        .id = id, .first_epoch = (int32_t)epoch, .had_masks = had_masks};
    return value.n > 0 ? remember_name(meta, value, d) : RW_OK;
}

int rw_deleted_snapshot(const struct rw_meta *meta, struct rw_meta_records *list)
{
    for (size_t i = 0; i < meta->n_deleted; i++) {
        const struct rw_meta_deleted *d = &meta->deleted[i];
        const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(d->name), d->id};
        const char *value =
            rw_arena_printf(list->arena, "%d,%d,%s", d->first_epoch, d->had_masks, d->name);
        if (!value || rw_meta_add_config(list, &of, RW_STR_LIT(RW_DELETED_KEY), rw_str(value)))
            return RW_E_NOMEM;
    }
    return RW_OK;
}
