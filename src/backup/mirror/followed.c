/* The topics whose partitions the lanes have, and what a round does by their progress. */
#include "backup/mirror/round.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/mem.h"
#include "base/order.h"
#include "base/out_of_memory.h"
#include "base/units.h"
#include "batch/dead_letter.h"
#include "client/admin/configure.h"

static bool has_name(const void *item, const void *name)
{
    return strcmp(((const struct rw_followed *)item)->topic, name) == 0;
}

struct rw_followed *rw_followed_find(const struct rw_mirror *m, const char *topic)
{
    return rw_map_get(&m->followed, rw_hash_str(rw_str(topic)), has_name, topic);
}

struct rw_copy *rw_followed_copy(const struct rw_mirror *m, const char *topic, int32_t partition)
{
    const struct rw_followed *f = rw_followed_find(m, topic);
    return f && partition >= 0 && partition < f->n ? f->copies[partition] : NULL;
}

struct rw_copy_progress rw_followed_progress(const struct rw_mirror *m, const struct rw_copy *c)
{
    rw_lanes_lock(&m->shared);
    const struct rw_copy_progress progress = c->progress;
    rw_lanes_unlock(&m->shared);
    return progress;
}

/* ---- which they are ---- */

void rw_followed_drop(struct rw_mirror *m, struct rw_followed *f)
{
    rw_mirror_keep(m, &m->held, NULL); /* it has positions and goals of this topic */
    rw_map_remove(&m->followed, rw_hash_str(rw_str(f->topic)), f);
    rw_list_remove(&f->link);
    rw_lanes_lock(&m->shared);
    for (int32_t i = 0; i < f->n; i++)
        f->copies[i]->is_dropped = true;
    m->shared.n_copies -= (size_t)f->n;
    rw_lanes_unlock(&m->shared);
    rw_free(f->copies);
    rw_free(f);
}

static struct rw_followed *find_or_add(struct rw_mirror *m, const struct rw_planned_topic *t)
{
    struct rw_followed *f = rw_followed_find(m, t->was->name);
    if (f && f->n > 0 && f->n <= t->is->n_partitions &&
        rw_uuid_eq(f->copies[0]->source_id, t->was->id) &&
        rw_uuid_eq(f->copies[0]->target_id, t->is->id))
        return f;
    if (f)
        rw_followed_drop(m, f);
    f = rw_zalloc(sizeof(*f));
    rw_assert_allocated(rw_map_put(&m->followed, rw_hash_str(rw_str(t->was->name)), f));
    f->topic = t->was->name; /* the client keeps it */
    rw_list_push(&m->all_followed, &f->link);
    return f;
}

/* Under the lock. */
static void add_copy(struct rw_mirror *m, struct rw_followed *f, const struct rw_planned_topic *t)
{
    f->copies = rw_array_grow(f->copies, (size_t)f->n, &f->cap, sizeof(struct rw_copy *));
    struct rw_copy *c = rw_alloc(sizeof(*c));
    *c = (struct rw_copy){.index = f->n,
                          .source_id = t->was->id,
                          .target_id = t->is->id,
                          .since_ms = rw_mirror_now_ms(m),
                          .progress = {.end = -1, .epoch = -1}};
    (void)snprintf(c->topic, sizeof(c->topic), "%s", f->topic);
    f->copies[f->n++] = c;
    m->shared.n_copies++;
    rw_list_push(&m->lanes[m->next_lane++ % RW_LANES].added, &c->link);
}

static struct rw_mirror_rules rules_of(const struct rw_round *round,
                                       const struct rw_planned_topic *t)
{
    const struct rw_saved_cluster *saved = &round->restore.saved;
    /* Dead letters have the masks of their topic, which the mirror may not see. */
    const bool has_masks = rw_seen_has_masks(rw_seen_topic(&round->here, t->is->name)) ||
                           strstr(t->is->name, RW_DLQ_SUFFIX);
    struct rw_mirror_rules rules = {rw_saved_has_policy(saved, t->was, "compact"), has_masks,
                                    .safe_ms = rw_known_current_ms(t->is->settings),
                                    .keeps_start = !rw_saved_has_policy(saved, t->was, "delete")};
    if (!rw_units_parse_int(rw_saved_setting(saved, t->was, "delete.retention.ms"),
                            &rules.tombstone_ms))
        rules.tombstone_ms = 0;
    return rules;
}

static void follow(struct rw_mirror *m, const struct rw_planned_topic *t)
{
    const struct rw_mirror_rules rules = rules_of(m->round, t);
    struct rw_followed *f = find_or_add(m, t);
    const struct rw_known_setting *unclean = rw_known_find(
        rw_seen_topic(&m->round->there, t->was->name)->settings, RW_STR_LIT(RW_UNCLEAN_KEY));
    struct rw_str epochs = rw_known_own(t->is->settings, RW_MIRROR_EPOCHS_KEY);
    f->planned = t;
    rw_lanes_lock(&m->shared);
    while (f->n < t->is->n_partitions)
        add_copy(m, f, t);
    for (int32_t i = 0; i < f->n; i++) {
        struct rw_copy *c = f->copies[i];
        const struct rw_saved_partition *was = &t->was->partitions[i];
        const int64_t safe_ms = rw_max(rules.safe_ms, c->rules.safe_ms);
        c->rules = rules;
        c->rules.safe_ms = safe_ms;
        c->rules.has_diverged = rw_mirror_is_marked_diverged(t->is->settings, i);
        c->stored_epoch = rw_mirror_next_epoch(&epochs);
        c->can_lose_records =
            t->was->replicas == 1 || (unclean && rw_str_is(unclean->value, "true"));
        c->earlier_start = c->source_start;
        c->source_start = was->start;
        c->source_end = was->end >= 0 ? was->end : c->source_end;
        c->seen_end = rw_max(c->seen_end, t->is->ends[i] ? t->is->ends[i] : was->start);
    }
    rw_lanes_unlock(&m->shared);
}

void rw_followed_update(struct rw_mirror *m)
{
    const struct rw_restore_plan *plan = &m->round->restore.plan;
    RW_LIST_EACH (it, &m->all_followed)
        rw_followed_of(it)->planned = NULL;
    for (const struct rw_planned_topic *t = plan->topics; t < plan->topics + plan->n_topics; t++) {
        const bool is_marked = rw_known_are_mirroring(t->is->settings);
        if (is_marked && rw_topic_is_written(t))
            follow(m, t);
        if (rw_topic_is_written(t) && (!is_marked || t->is->n_partitions < t->was->n_partitions))
            m->round->lacks_output = true;
    }
    RW_LIST_EACH_SAFE (it, later, &m->all_followed)
        if (!rw_followed_of(it)->planned)
            rw_followed_drop(m, rw_followed_of(it));
    m->round->is_followed = true;
}

/* ---- up to when they have the source's tombstones ---- */

/* 0: the stored time will do. Each change is a record of the metadata log. */
static int64_t choose_time(const struct rw_mirror *m, const struct rw_followed *f)
{
    enum { PARTS = 16, STEP_MS_MIN = 5000 };
    const struct rw_mirror_rules stored = rules_of(m->round, f->planned);
    int64_t safe_ms = rw_mirror_now_ms(m);
    rw_lanes_lock(&m->shared);
    for (int32_t i = 0; i < f->n; i++)
        safe_ms = rw_min(safe_ms, f->copies[i]->rules.safe_ms);
    rw_lanes_unlock(&m->shared);
    const bool is_due = safe_ms - stored.safe_ms > rw_max(stored.tombstone_ms / PARTS, STEP_MS_MIN);
    return stored.is_compacted && is_due ? safe_ms : 0;
}

int rw_followed_store_times(struct rw_mirror *m)
{
    struct rw_restore *r = &m->round->restore;
    struct rw_setting_change *changes = rw_restore_array(r, m->followed.n, sizeof(*changes));
    int32_t n = 0;
    RW_LIST_EACH (it, &m->all_followed) {
        const int64_t ms = choose_time(m, rw_followed_of(it));
        if (ms)
            changes[n++] = rw_setting_becomes(RW_OF_TOPIC(rw_followed_of(it)->topic),
                                              RW_STR_LIT(RW_MIRROR_CURRENT_KEY),
                                              rw_str(rw_arena_printf(&r->arena, "%" PRId64, ms)));
    }
    return rw_admin_apply_changes(&m->target, changes, n, &r->arena);
}
