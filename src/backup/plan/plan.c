/* The order of a restore's actions, and the rules for positions. */
#include "backup/plan/planning.h"

#include "base/assert.h"
#include "base/bisect.h"
#include "base/order.h"

/* ---- positions ---- */

static bool is_the_saved_topic(const struct rw_planned_topic *t)
{
    return t->fate != RW_TOPIC_REFUSED && t->fate != RW_TOPIC_REPLACED &&
           !rw_topic_is_renamed(t->was, t->is);
}

int64_t rw_restore_position(const struct rw_saved_cluster *saved, const struct rw_planned_topic *t,
                            int64_t offset, int64_t present, int64_t end)
{
    const bool may_advance = saved->records != RW_RECORDS_ARE_TAKEN_UP && rw_topic_is_written(t);
    if (saved->records == RW_RECORDS_ARE_MIRRORED && !may_advance)
        return -1;
    /* One beyond the end would skip new records. */
    const int64_t wanted = rw_min(offset, end);
    return is_the_saved_topic(t) && (present < 0 || (may_advance && present < wanted)) ? wanted
                                                                                       : -1;
}

/* The index behind the positions of the group that begins at `first`. */
static size_t end_of_group(const struct rw_saved_cluster *s, size_t first)
{
    const struct rw_saved_position *all = s->positions;
    size_t end = first;
    while (end < s->n_positions && all[end].is_queue == all[first].is_queue &&
           strcmp(all[end].group, all[first].group) == 0)
        end++;
    return end;
}

static void add_positions(struct rw_planning *p)
{
    const struct rw_saved_position *all = p->saved->positions;
    for (size_t first = 0, end = 0; first < p->saved->n_positions; first = end) {
        bool is_due = false;
        end = end_of_group(p->saved, first);
        for (size_t i = first; i < end; i++) {
            RW_ASSERT(all[i].topic < p->plan.n_topics);
            struct rw_planned_topic *t = &p->plan.topics[all[i].topic];
            RW_ASSERT(all[i].partition >= 0 && all[i].partition < t->was->n_partitions);
            t->groups += i == first || all[i - 1].topic != all[i].topic;
            is_due |= is_the_saved_topic(t);
        }
        if (is_due)
            rw_planning_act(p, (struct rw_action){RW_DO_SET_POSITIONS, .n = end - first,
                                                  .positions = all + first});
    }
}

/* ---- two moments ---- */

static int compare_positions(const struct rw_saved_position *a, const struct rw_saved_position *b)
{
    const int order = strcmp(a->group, b->group);
    if (order || a->is_queue != b->is_queue)
        return order ? order : a->is_queue - b->is_queue;
    if (a->topic != b->topic)
        return a->topic < b->topic ? -1 : 1;
    return (a->partition > b->partition) - (a->partition < b->partition);
}

/* NULL: there is none. The positions of `s` are sorted. */
static const struct rw_saved_position *find_position(const struct rw_saved_cluster *s,
                                                     const struct rw_saved_position *like,
                                                     const struct rw_saved_topic *topic)
{
    const struct rw_saved_topic *own = rw_saved_topic(s, topic->name);
    if (!own || !rw_uuid_eq(own->id, topic->id))
        return NULL;
    const struct rw_saved_position *all = s->positions;
    const struct rw_saved_position wanted = {like->group, .topic = (size_t)(own - s->topics),
                                             .partition = like->partition};
    const size_t at = RW_BISECT(i, s->n_positions, compare_positions(&all[i], &wanted) < 0);
    return at < s->n_positions && compare_positions(&all[at], &wanted) == 0 ? &all[at] : NULL;
}

static void join_group(struct rw_planning *p, struct rw_saved_cluster *later, size_t first,
                       const char *older_topic)
{
    bool goes_back = false, stays_ahead = false;
    for (size_t i = first, end = end_of_group(later, first); i < end; i++) {
        struct rw_saved_position *at = &later->positions[i];
        const struct rw_saved_position *was =
            find_position(p->saved, at, &later->topics[at->topic]);
        stays_ahead |= !was;
        if (was && was->offset < at->offset) {
            at->offset = was->offset;
            at->metadata = was->metadata;
            goes_back = true;
        }
    }
    if (goes_back)
        rw_planning_warn(
            p,
            "the group %s gets the backup's committed offsets and reads later records again, "
            "because topics such as %s are only as new as the backup; --no-groups uses the "
            "bucket's offsets, and --point-in-time avoids duplicate output",
            later->positions[first].group, older_topic);
    if (stays_ahead)
        rw_planning_warn(
            p,
            "the group %s gets committed offsets from the bucket, but topics such as %s are only "
            "as new as the backup: if it writes to one, rewind it with rollway group reset",
            later->positions[first].group, older_topic);
}

/* The bucket knows nothing of a job whose input is not tiered, but may have its output. */
static void warn_if_behind(struct rw_planning *p, const struct rw_saved_cluster *later,
                           size_t first)
{
    for (size_t i = first, end = end_of_group(p->saved, first); i < end; i++) {
        const struct rw_saved_position *at = &p->saved->positions[i];
        const char *topic = p->saved->topics[at->topic].name;
        if (at->is_queue || !rw_saved_topic(later, topic)) {
            rw_planning_warn(p,
                             "the group %s gets the backup's committed offsets in %s, but tiered "
                             "topics are newer: if it writes to one, it may duplicate its output; "
                             "--point-in-time avoids that",
                             at->group, topic);
            return;
        }
    }
}

/* The bucket may have less of a topic than the backup: uploads lag, and a deletion removes objects.
 */
static void join_topic(struct rw_planning *p, struct rw_saved_topic *was,
                       struct rw_saved_topic *namesake, bool is_later)
{
    const struct rw_present_topic then = {
        .exists = true, .id = namesake->id, .settings = namesake->settings};
    if (rw_topic_descends_from(was, &then) && namesake->n_partitions >= was->n_partitions) {
        namesake->completed_from = p->saved;
        namesake->completed_id = was->id;
    }
    if (!is_later || rw_topic_stems_from(was, &then))
        return;
    was->successor = namesake;
    rw_planning_warn(p,
                     "%s was recreated after the backup, so the newer topic in the bucket is "
                     "restored; --suffix restores the earlier one",
                     was->name);
}

void rw_restore_join(struct rw_saved_cluster *earlier, struct rw_saved_cluster *later,
                     struct rw_arena *arena, struct rw_restore_warnings *ret_warnings)
{
    struct rw_planning p = {.saved = earlier, .arena = arena};
    const char *older_topic = NULL;
    for (size_t i = 0; i < earlier->n_topics; i++) {
        const struct rw_saved_topic *namesake = rw_saved_topic(later, earlier->topics[i].name);
        if (namesake)
            join_topic(&p, &earlier->topics[i], &later->topics[namesake - later->topics],
                       later->time_ms > earlier->time_ms);
        if (!namesake && !older_topic)
            older_topic = earlier->topics[i].name;
    }
    for (size_t i = 0; older_topic && i < later->n_positions; i = end_of_group(later, i))
        join_group(&p, later, i, older_topic);
    for (size_t i = 0; i < earlier->n_positions; i = end_of_group(earlier, i))
        warn_if_behind(&p, later, i);
    *ret_warnings = p.plan.warnings;
}

/* ---- the order ---- */

/* It is the saved topic's successor, or a producer came just before a run that was then killed. */
static bool was_closed_in_vain(const struct rw_planning *p, const struct rw_planned_topic *t)
{
    const bool was_overtaken = t->is->match == RW_MATCH_OTHER &&
                               rw_topic_is_of_moment(p->saved, t->was, t->is) &&
                               !rw_topic_has_lived_on(t->was, t->is);
    return (t->fate == RW_TOPIC_REPLACED || was_overtaken) && rw_topic_stems_from(t->was, t->is);
}

/* A topic stays closed until its readers' positions are back, so a second run finds it unfinished.
 */
static void add_copying(struct rw_planning *p)
{
    for (size_t i = 0; i < p->plan.n_topics; i++)
        if (rw_topic_is_written(&p->plan.topics[i]))
            rw_planning_act(p, (struct rw_action){RW_DO_COPY_RECORDS, .topic = i});
    add_positions(p);
    for (size_t i = 0; i < p->plan.n_topics; i++) {
        const struct rw_planned_topic *t = &p->plan.topics[i];
        if (rw_topic_is_written(t) || was_closed_in_vain(p, t))
            rw_planning_open_topic(p, i);
    }
}

/* A source may know nothing of the job, whose group can then not be named. */
static void warn_of_repeats(struct rw_planning *p)
{
    for (size_t i = 0; i < p->plan.n_topics; i++) {
        const struct rw_planned_topic *t = &p->plan.topics[i];
        if (t->was->completed_from || p->present->other_topic) {
            rw_planning_warn(
                p,
                "tiered topics such as %s may be newer than the others: a job that writes to one, "
                "and reads a topic that is not tiered, duplicates its output",
                t->is->name);
            return;
        }
    }
}

/* An old cluster that still runs may have added records and their schemas meanwhile. */
static void add_taking_up(struct rw_planning *p)
{
    warn_of_repeats(p);
    for (size_t i = 0; i < p->plan.n_topics; i++)
        rw_planning_act(p, (struct rw_action){RW_DO_TAKE_UP, .topic = i});
    rw_planning_act(p, (struct rw_action){.kind = RW_DO_ADD_SCHEMAS});
    if (p->args->takes_over)
        rw_planning_act(p, (struct rw_action){.kind = RW_DO_TAKE_OVER});
    add_positions(p);
}

/* They come first, because damage keeps a coordinator from taking positions. */
static void add_repairs(struct rw_planning *p)
{
    for (const struct rw_damaged_replica *d = p->present->damaged; d; d = d->next) {
        const struct rw_saved_topic *was = rw_saved_topic(p->saved, d->topic);
        struct rw_planned_topic *t = was ? &p->plan.topics[was - p->saved->topics] : NULL;
        if (t && !is_the_saved_topic(t))
            continue;
        if (t)
            t->is_repaired = true;
        rw_planning_warn(p, "%s-%d is corrupt on broker %d, and will be repaired from the backup",
                         d->topic, d->partition, d->broker);
        rw_planning_act(p, (struct rw_action){RW_DO_REPAIR, .damaged = d});
    }
}

/* No record is there before its ACLs and its schema. */
static void add_actions(struct rw_planning *p)
{
    add_repairs(p);
    if (p->args->only_repairs)
        return;
    rw_planning_add_access(p);
    p->plan.n_for_access = p->plan.n_actions;
    rw_planning_act(p, (struct rw_action){.kind = RW_DO_ADD_SCHEMAS});
    if (p->saved->records == RW_RECORDS_ARE_MIRRORED) {
        for (size_t i = 0; i < p->plan.n_topics; i++)
            rw_planning_mirror_topic(p, i);
        add_positions(p);
        return;
    }
    for (size_t i = 0; i < p->plan.n_topics; i++)
        rw_planning_prepare_topic(p, i);
    if (p->saved->records == RW_RECORDS_ARE_COPIED)
        add_copying(p);
    else
        add_taking_up(p);
    if (p->saved->has_alert_rules && !p->args->no_alerts)
        rw_planning_act(p, (struct rw_action){.kind = RW_DO_ADD_ALERT_RULES});
}

void rw_restore_plan(const struct rw_saved_cluster *saved, const struct rw_present_cluster *present,
                     const struct rw_restore_args *args, struct rw_arena *arena,
                     struct rw_restore_plan *ret_plan)
{
    struct rw_planning p = {saved, present, args, arena, .plan.n_topics = saved->n_topics};
    p.plan.topics = rw_arena_array(arena, saved->n_topics + 1, sizeof(*p.plan.topics));
    for (size_t i = 0; !p.plan.refusal.code && i < saved->n_topics; i++) {
        p.plan.topics[i] = (struct rw_planned_topic){&saved->topics[i], .is = &present->topics[i]};
        rw_planning_choose_fate(&p, &p.plan.topics[i]);
    }
    if (!p.plan.refusal.code)
        add_actions(&p);
    *ret_plan = p.plan;
}

void rw_restore_plan_settings(const struct rw_saved_cluster *saved,
                              const struct rw_present_cluster *present,
                              const struct rw_restore_args *args, struct rw_arena *arena,
                              struct rw_planned_topic *t, struct rw_restore_warnings *ret_warnings)
{
    struct rw_planning p = {saved, present, args, arena, .plan = {t, .n_topics = 1}};
    t->gets = (struct rw_planned_settings){0};
    rw_planning_prepare_topic(&p, 0);
    *ret_warnings = p.plan.warnings;
}
