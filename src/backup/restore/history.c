/* See history.h. */
#include "backup/restore/history.h"

#include "admin/recreated.h"
#include "admin/restoring.h"
#include "backup/plan/objects.h"
#include "backup/restore/steps.h"
#include "base/bisect.h"
#include "meta/restoring.h"

enum { RECENT_GENERATIONS = 8, WARNINGS_MAX = 10 };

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
static bool is_created_by_clients(const struct rw_meta_topic *t)
{
    const struct rw_str origin = rw_topic_own_value(t, RW_STR_LIT(RW_RESTORE_ORIGIN_KEY));
    return rw_topic_own_value(t, RW_STR_LIT(RW_SOURCE_KEY)).n <= 0 &&
           (origin.n <= 0 || rw_origin_is_recreated(origin));
}

static bool was_created_by_clients(const struct rw_backup_history *h, size_t index,
                                   const char *topic)
{
    struct rw_generation_source s;
    const struct rw_meta_topic *t =
        rw_history_load(h, index, &s) ? NULL : rw_meta_topic(&s.meta, rw_str(topic));
    const bool result = t && is_created_by_clients(t);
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

/* ---- all topics at once ---- */

/* `fact` is what follows the name in an RW_FACT_TOPIC. Kafka before 2.8 has no topic ids. */
static bool names_other_id(struct rw_str fact, struct rw_uuid id)
{
    struct rw_uuid found;
    return fact.n > 0 && rw_uuid_parse(rw_text_cut(&fact, ' '), &found) &&
           !rw_uuid_is_zero(found) && !rw_uuid_eq(found, id);
}

static bool has_predecessor(const struct rw_backup_history *h, size_t index,
                            const struct rw_saved_topic *t)
{
    struct rw_loaded_generation g;
    const bool result =
        !rw_generation_load(h->copy, h->path, &h->all.at[index], &g) &&
        names_other_id(rw_str(rw_backup_fact_of(&g.manifest, RW_FACT_TOPIC, rw_str(t->name))),
                       t->id);
    rw_backup_deinit(&g.manifest);
    return result;
}

/* The saved topic that clients have created in place of the one in this fact. NULL: none. */
static const struct rw_saved_topic *find_recreated(const struct rw_restore *r, struct rw_str fact)
{
    const struct rw_meta_topic *t = rw_meta_topic(&r->source->meta, rw_text_cut(&fact, ' '));
    if (!t || !names_other_id(fact, t->id) || !is_created_by_clients(t) ||
        rw_str_is(rw_str(r->audit_topic), t->name))
        return NULL;
    return rw_saved_topic(&r->saved, t->name);
}

/* The generation `with` has the deleted topic, and the later one `without` does not. */
static void warn_of_topic(const struct rw_restore *r, const struct rw_saved_topic *t, size_t with,
                          size_t without)
{
    const struct rw_backup_history *h = r->source->history;
    const size_t last =
        with + RW_BISECT(i, without - with - 1, has_predecessor(h, with + 1 + i, t));
    rw_admin_tell(r->caller->admin,
                  "warning: this generation has a recreated %s; to restore the deleted topic, run: "
                  "rollway cluster restore --replace --generation %s %s %s",
                  t->name, h->all.at[last].id, h->path, t->name);
}

void rw_history_warn_of_recreated(struct rw_restore *r)
{
    const struct rw_backup_history *h = r->source->history;
    bool *is_found = rw_restore_array(r, r->saved.n_topics, sizeof(*is_found));
    size_t n_found = 0;
    for (size_t later = r->source->index, index; later > 0; later = index) {
        const size_t age = r->source->index - later, step = age < RECENT_GENERATIONS ? 1 : age;
        struct rw_loaded_generation g;
        const char *fact;
        index = later > step ? later - step : 0;
        const int rc = rw_generation_load(h->copy, h->path, &h->all.at[index], &g);
        for (size_t at = 0; !rc && (fact = rw_backup_next_fact(&g.manifest, RW_FACT_TOPIC, &at));) {
            const struct rw_saved_topic *t = find_recreated(r, rw_str(fact));
            if (!t || is_found[t - r->saved.topics])
                continue;
            is_found[t - r->saved.topics] = true;
            if (++n_found <= WARNINGS_MAX)
                warn_of_topic(r, t, index, later);
        }
        rw_backup_deinit(&g.manifest);
    }
    if (n_found > WARNINGS_MAX)
        rw_admin_tell(
            r->caller->admin,
            "warning: %zu more topics were recreated; to check a topic, name it and give --dry",
            n_found - WARNINGS_MAX);
}
