/* See history.h. */
#include "backup/restore/history.h"

#include "admin/recreated.h"
#include "admin/restoring.h"
#include "backup/plan/objects.h"
#include "backup/restore/steps.h"
#include "meta/restoring.h"

int rw_history_load(const struct rw_backup_history *h, size_t index,
                    struct rw_generation_source *into)
{
    *into = (struct rw_generation_source){.history = h, .index = index};
    rw_meta_init(&into->meta);
    const int rc = rw_generation_load(h->copy, h->path, &h->all.at[index], &into->generation);
    return rc ? rc : rw_generation_source_read(into);
}

void rw_history_unload(struct rw_generation_source *s)
{
    rw_backup_deinit(&s->generation.manifest);
    rw_meta_deinit(&s->meta);
}

bool rw_history_is_carried_over(const struct rw_backup *manifest, const char *topic)
{
    char fact[RW_FACT_BYTES];
    (void)snprintf(fact, sizeof(fact), RW_LEFT_OUT_PRESENT "%s" RW_LEFT_OUT_RESTORING, topic);
    return rw_generation_leaves_out(manifest, fact);
}

/* Skips the generations in which the topic has *id, and stores the id that it finds. */
static size_t find_other_id(const struct rw_backup_history *h, size_t end, const char *topic,
                            struct rw_uuid *id)
{
    for (size_t i = end; i-- > 0;) {
        struct rw_loaded_generation g;
        struct rw_str fact = RW_STR_NULL;
        struct rw_uuid found;
        if (!rw_generation_load(h->copy, h->path, &h->all.at[i], &g) &&
            !rw_history_is_carried_over(&g.manifest, topic))
            fact = rw_str(rw_backup_fact_of(&g.manifest, RW_FACT_TOPIC, rw_str(topic)));
        const bool has_topic = fact.n > 0 && rw_uuid_parse(rw_text_cut(&fact, ' '), &found);
        rw_backup_deinit(&g.manifest);
        if (has_topic && !rw_uuid_eq(found, *id)) {
            *id = found;
            return i;
        }
    }
    return SIZE_MAX;
}

size_t rw_history_last_with(const struct rw_backup_history *h, size_t end, const char *topic)
{
    return find_other_id(h, end, topic, &(struct rw_uuid){0});
}

/* A restore gives a topic a new id too, but that topic has the old records. */
static bool was_created_by_clients(const struct rw_backup_history *h, size_t index,
                                   const char *topic)
{
    struct rw_generation_source s;
    const struct rw_meta_topic *t =
        rw_history_load(h, index, &s) ? NULL : rw_meta_topic(&s.meta, rw_str(topic));
    const struct rw_str origin =
        t ? rw_topic_own_value(t, RW_STR_LIT(RW_RESTORE_ORIGIN_KEY)) : RW_STR_NULL;
    const bool result = t && rw_topic_own_value(t, RW_STR_LIT(RW_SOURCE_KEY)).n <= 0 &&
                        (origin.n <= 0 || rw_origin_is_recreated(origin));
    rw_history_unload(&s);
    return result;
}

int rw_history_of_topic(struct rw_restore *r, const struct rw_backup_history *h, const char *topic,
                        struct rw_topic_history *ret_history)
{
    struct rw_uuid last_id = {0};
    struct rw_present_topic is;
    const size_t last = find_other_id(h, h->all.n, topic, &last_id);
    struct rw_saved_topic deleted = {topic, .id = last_id};
    const size_t of_deleted = last == SIZE_MAX ? last : find_other_id(h, last, topic, &deleted.id);
    *ret_history = (struct rw_topic_history){last, .of_deleted = SIZE_MAX};
    if (of_deleted == SIZE_MAX || !was_created_by_clients(h, last, topic))
        return RW_OK;
    const int rc = rw_restore_describe_topic(r, topic, &is);
    const int has_copy = rc ? rc : rw_restore_has_copy_of(r, topic, last_id);
    if (has_copy < 0)
        return has_copy;
    const bool is_back = rw_topic_descends_from(&deleted, &is);
    const bool is_recreated = rw_uuid_eq(is.id, last_id) && !is_back;
    *ret_history = (struct rw_topic_history){last, of_deleted, is_recreated,
                                             is_recreated || is_back || has_copy};
    return RW_OK;
}

int rw_history_of_unfinished(struct rw_restore *r, const struct rw_backup_history *h,
                             size_t *ret_index)
{
    const struct rw_cluster *cluster = rw_restore_cluster(r);
    struct rw_loaded_generation newest;
    int rc = RW_OK;
    const bool is_loaded = !rw_generation_load(h->copy, h->path, &h->all.at[h->all.n - 1], &newest);
    *ret_index = SIZE_MAX;
    for (int i = 0; is_loaded && !rc && *ret_index == SIZE_MAX && i < cluster->n_topics; i++) {
        const char *topic = cluster->topics[i]->name;
        struct rw_present_topic is;
        if ((r->args.n_topics > 0 && !rw_restore_names(&r->args, rw_str(topic))) ||
            !rw_history_is_carried_over(&newest.manifest, topic))
            continue;
        const size_t last = rw_history_last_with(h, h->all.n, topic);
        rc = rw_restore_describe_topic(r, topic, &is);
        if (!rc && last != SIZE_MAX && rw_known_are_restoring(is.settings) &&
            rw_str_is(rw_known_moment(is.settings), h->all.at[last].id))
            *ret_index = last;
    }
    rw_backup_deinit(&newest.manifest);
    return rc;
}
