/*
 * Committed offsets follow their topic. They are stored by topic name, and a name can pass to
 * another topic. So the offsets of a topic in the trash (meta/trash.h) are stored under "#" and its
 * id, which is no legal name, and move to the name under which it is undeleted.
 */
#include "group/state.h"

#include "meta/trash.h"

#define TRASH_MARK '#'

bool rw_offset_is_in_trash(const struct rw_offset *o)
{
    return o->topic.n > 0 && o->topic.p[0] == TRASH_MARK;
}

/* By id: the name may be in use again before this machine has heard of the deletion. */
static const struct rw_meta_topic *live_topic_of(const struct rw_machine *m,
                                                 const struct rw_offset *o)
{
    return rw_uuid_is_zero(o->topic_id) ? rw_meta_topic(m->meta, o->topic)
                                        : rw_meta_topic_by_id(m->meta, o->topic_id);
}

/* Frees o. A commit that is under the new name already is the later one. */
static void move_offset(struct rw_machine *m, const struct rw_group *g, const struct rw_offset *o,
                        struct rw_str name, struct rw_uuid topic_id)
{
    const struct rw_offset *there = rw_offset_find(m, g, name, o->partition);
    if (o->committed && !(there && there->committed))
        rw_offset_write(
            m, g->id, name, o->partition,
            &(struct rw_offset_commit_value){.offset = o->committed->offset,
                                             .leader_epoch = o->committed->leader_epoch,
                                             .metadata = o->committed->metadata,
                                             .commit_timestamp = o->committed->time_ms,
                                             .expire_timestamp = o->committed->expiry_ms,
                                             .topic_id = topic_id});
    rw_offset_write(m, g->id, o->topic, o->partition, NULL);
}

static void leave_name(struct rw_machine *m, const struct rw_group *g, const struct rw_offset *o)
{
    const struct rw_meta_topic *t = live_topic_of(m, o);
    if (t && rw_str_is(o->topic, t->name))
        return;
    if (!t)
        t = rw_uuid_is_zero(o->topic_id) ? rw_meta_trashed_as(m->meta, o->topic)
                                         : rw_meta_trashed(m->meta, o->topic_id);
    if (!t) {
        rw_offset_write(m, g->id, o->topic, o->partition, NULL);
    } else if (!rw_list_empty(&o->pending) && !rw_meta_topic(m->meta, o->topic)) {
        /* A transaction's commit cannot move, and its output may yet be committed. */
        rw_groups_of(m)->has_offsets_to_move = true;
    } else if (!rw_offset_is_in_trash(o)) {
        char name[1 + RW_UUID_TEXT_SIZE] = {TRASH_MARK};
        rw_uuid_format(t->id, name + 1);
        move_offset(m, g, o, rw_str(name), t->id);
    }
}

static void take_name(struct rw_machine *m, const struct rw_group *g, const struct rw_offset *o)
{
    const struct rw_meta_topic *t = rw_offset_is_in_trash(o) ? live_topic_of(m, o) : NULL;
    if (t)
        move_offset(m, g, o, rw_str(t->name), t->id);
}

static void visit_offsets(struct rw_machine *m, const struct rw_group *g,
                          void (*visit)(struct rw_machine *m, const struct rw_group *g,
                                        const struct rw_offset *o))
{
    for (void *const *it = rw_group_items(m, &g->offsets, NULL); *it; it++) {
        visit(m, g, *it);
        rw_machine_may_split(m);
    }
}

/* In two passes, because one topic may have taken the name that another has left. */
void rw_offsets_follow_topics(struct rw_machine *m)
{
    const struct rw_group *g;
    rw_groups_of(m)->has_offsets_to_move = false;
    for (size_t at = 0; (g = rw_map_next(&rw_groups_of(m)->groups, &at));) {
        visit_offsets(m, g, leave_name);
        visit_offsets(m, g, take_name);
    }
}
