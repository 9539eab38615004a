/* What the metadata tells of restores (admin/restoring.h). */
#pragma once

#include "admin/restoring.h"
#include "meta/image.h"

/* Null: it is not among them. */
static inline struct rw_str rw_own_value(const struct rw_pair *own, size_t n, struct rw_str key)
{
    for (size_t i = 0; i < n; i++)
        if (rw_str_eq(own[i].name, key))
            return own[i].value;
    return RW_STR_NULL;
}

static inline struct rw_str rw_topic_own_value(const struct rw_meta_topic *t, struct rw_str key)
{
    return rw_own_value(t->configs, t->n_configs, key);
}

/* By a topic's own settings. */
static inline bool rw_is_restoring(const struct rw_pair *own, size_t n)
{
    return rw_is_being_restored(rw_own_value(own, n, RW_STR_LIT(RW_CLOSING_KEY)),
                                rw_own_value(own, n, RW_STR_LIT(RW_RESTORE_PENDING_KEY)));
}

/* t may be NULL. */
static inline bool rw_topic_is_being_restored(const struct rw_meta_topic *t)
{
    return t && rw_is_restoring(t->configs, t->n_configs);
}

/* By a topic's own settings. It is then being restored too. */
static inline bool rw_is_mirrored(const struct rw_pair *own, size_t n)
{
    return rw_own_value(own, n, RW_STR_LIT(RW_MIRROR_SOURCE_KEY)).n > 0 && rw_is_restoring(own, n);
}

/* From a backup or from the bucket. Their records may name schemas of a registry that is lost. */
static inline bool rw_meta_has_restored_topics(const struct rw_meta *meta)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        if (rw_topic_own_value(t, RW_STR_LIT(RW_RESTORE_ORIGIN_KEY)).n > 0 ||
            rw_topic_own_value(t, RW_STR_LIT("rollway.cold.source")).n > 0)
            return true;
    return false;
}
