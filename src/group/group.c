/* The machine's table of functions, and the life of a group. */
#include <stdio.h>
#include "base/mem.h"
#include "group/classic.h"
#include "group/consumer.h"

struct rw_group *rw_group_find(const struct rw_machine *m, struct rw_str id)
{
    struct rw_group *g = rw_named_get(m, &rw_groups_of(m)->groups, id);
    rw_groups_of(m)->latest = g;
    return g;
}

static void note_use(struct rw_machine *m, struct rw_group *g)
{
    struct rw_groups *all = rw_groups_of(m);
    rw_machine_note_use(g->offsets.n ? &all->by_use : &all->bare_by_use, &g->use);
}

struct rw_group *rw_group_ensure(struct rw_machine *m, struct rw_str id)
{
    struct rw_group *g = rw_named_ensure(m, &rw_groups_of(m)->groups, id, sizeof(*g));
    rw_groups_of(m)->latest = g;
    if (g && !g->use.next)
        note_use(m, g);
    return g;
}

bool rw_group_admit(struct rw_machine *m, struct rw_str id)
{
    return rw_group_find(m, id) ||
           rw_machine_admit_id(m, rw_groups_of(m)->groups.n, rw_expire_oldest_group);
}

size_t rw_group_size(const struct rw_group *g)
{
    return g->consumer ? g->consumer->members.n : g->classic ? g->classic->members.n : 0;
}

int32_t rw_group_generation(const struct rw_group *g)
{
    return g->consumer ? g->consumer->epoch : g->classic ? g->classic->generation : 0;
}

const char *rw_group_state_name(const struct rw_group *g)
{
    static const char *const classic[] = {"Empty", "PreparingRebalance", "CompletingRebalance",
                                          "Stable"};
    const struct rw_consumer_group *c = g->consumer;
    if (!c || c->members.n == 0)
        return classic[g->classic ? g->classic->state : RW_CLASSIC_EMPTY];
    if (c->epoch > c->target_epoch)
        return "Assigning";
    return rw_consumer_is_stable(c) ? "Stable" : "Reconciling";
}

static void copy_text(char *to, size_t size, struct rw_str s)
{
    (void)snprintf(to, size, "%.*s", s.n > 0 ? (int)s.n : 0, s.n > 0 ? s.p : "");
}

void rw_group_log(struct rw_machine *m, const struct rw_group *g, const char *what,
                  struct rw_str member, struct rw_str reason)
{
    struct rw_group_event *e = rw_alloc(sizeof(*e));
    rw_groups_of(m)->latest = g;
    if (!e)
        return;
    e->what = what;
    e->generation = rw_group_generation(g);
    copy_text(e->group, sizeof(e->group), g->id);
    copy_text(e->member, sizeof(e->member), member);
    copy_text(e->reason, sizeof(e->reason), reason);
    rw_machine_emit(m, &e->effect);
}

static void free_group(struct rw_machine *m, struct rw_group *g)
{
    rw_offsets_free(m, g);
    rw_classic_free(m, g);
    rw_consumer_group_free(m, g);
    rw_keep_bytes(m, &g->classic_record, rw_slice(NULL, 0));
    rw_list_remove(&g->use);
    rw_groups_of(m)->latest = NULL;
    rw_named_free(m, &rw_groups_of(m)->groups, g);
}

void rw_group_erase(struct rw_machine *m, struct rw_group *g)
{
    for (void *const *it = rw_group_items(m, &g->offsets, NULL); *it; it++) {
        const struct rw_offset *o = *it;
        rw_offset_write(m, g->id, o->topic, o->partition, NULL);
        rw_machine_may_split(m);
    }
    rw_classic_erase(m, g);
    rw_consumer_erase(m, g);
    if (m->code == RW_OK)
        free_group(m, g);
}

/* ---- the machine ---- */

static bool stores_nothing(const struct rw_group *g)
{
    return g->offsets.n == 0 && !g->classic_record.p && !g->consumer;
}

static int apply_record(struct rw_machine *m, const struct rw_machine_record *r)
{
    enum { OLD_TOPIC_METADATA = 4 };
    struct rw_group_metadata_key key; /* every key starts with the group */
    int type = r->key.n < 2 ? -1 : rw_load_be16(r->key.p);
    if (type < 0 || type == OLD_TOPIC_METADATA || type > RW_RECORD_ASSIGNMENT)
        return RW_OK;
    int rc = rw_group_decode(&rw_group_metadata_key_desc, r->key, NULL, &key);
    if (!rc && type <= RW_RECORD_OFFSET && !r->value.p && !rw_group_find(m, key.group))
        return RW_OK; /* as of rw_group_write_barrier(), which must not create a group */
    struct rw_group *g = rc ? NULL : rw_group_ensure(m, key.group);
    if (!g)
        return rc ? rc : RW_E_NOMEM;
    if (type <= RW_RECORD_OFFSET)
        rc = rw_offset_apply(m, g, r);
    else if (type == RW_RECORD_CLASSIC_GROUP)
        rw_keep_bytes(m, &g->classic_record, r->value);
    else
        rc = rw_consumer_apply(m, g, type, r);
    if (rc == RW_OK && m->code == RW_OK)
        rw_group_check_stored(g);
    note_use(m, g);
    /* Only during replay: a decision still has the pointer, and leaves the group to expiry. */
    if (rw_groups_of(m)->metadata_version == 0 && stores_nothing(g))
        free_group(m, g);
    return rc ? rc : m->code;
}

void rw_group_configure(struct rw_machine *m, const struct rw_group_config *config)
{
    rw_groups_of(m)->config = *config;
}

static void resume_groups(struct rw_machine *m)
{
    rw_groups_of(m)->metadata_version = 1;
    for (void *const *it = rw_group_items(m, &rw_groups_of(m)->groups, NULL); *it; it++) {
        struct rw_group *g = *it;
        if (g->consumer)
            rw_consumer_resume(m, g->consumer);
        else if (g->classic_record.p)
            rw_classic_restore(m, g);
    }
    rw_offsets_follow_topics(m);
    rw_expiry_start(m);
}

static bool moves_offsets(const struct rw_machine *m, const struct rw_meta_change *c)
{
    if (c->kind != RW_META_TOPIC_CREATED)
        return c->kind == RW_META_TOPIC_REMOVED || c->kind == RW_META_TRASH_ERASED ||
               c->kind == RW_META_IMAGE_REPLACED;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(m->meta, c->topic_id);
    return rw_groups_of(m)->has_offsets_to_move || (t && t->undeleted.epoch > 0);
}

static void follow_topics(struct rw_machine *m, const struct rw_meta_delta *delta)
{
    struct rw_groups *all = rw_groups_of(m);
    const struct rw_meta_change *last = NULL;
    bool moves = false;
    for (size_t i = 0; i < delta->n; i++) {
        const struct rw_meta_change *c = &delta->changes[i];
        moves |= moves_offsets(m, c);
        if (c->kind != RW_META_TOPIC_REMOVED && c->kind != RW_META_PARTITION_CREATED)
            continue;
        if (!last || !rw_uuid_eq(last->topic_id, c->topic_id))
            all->changed_topics[++all->metadata_version % RW_CHANGES_KEPT] = c->topic_id;
        last = c;
    }
    if (moves)
        rw_offsets_follow_topics(m);
}

static void free_groups(struct rw_machine *m)
{
    struct rw_groups *all = rw_groups_of(m);
    struct rw_group *g;
    /* at--: another item may move into the slot of the one that is removed. */
    for (size_t at = 0; (g = rw_map_next(&all->groups, &at)); at--)
        free_group(m, g);
    rw_map_deinit(&all->groups);
    rw_map_deinit(&all->transactions);
}

const struct rw_machine_type rw_group_machine = {
    .state_size = sizeof(struct rw_groups),
    .deinit = free_groups,
    .apply = apply_record,
    .end_txn = rw_offsets_end_txn,
    .loaded = resume_groups,
    .metadata_changed = follow_topics,
    .check = rw_groups_check,
};
