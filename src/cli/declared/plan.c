/* See plan.h. */
#include "cli/declared/plan.h"

#include "meta/trash.h"

struct planner {
    struct rw_arena *arena;
    struct rw_patterns prune;
    struct rw_apply_plan plan;
};

static void find_differences(struct planner *p, struct rw_step *s, struct rw_pairs was,
                             struct rw_pairs is, bool prunes)
{
    s->differences = rw_arena_array(p->arena, was.n + is.n + 1, sizeof(*s->differences));
    for (size_t i = 0, k = 0; i < was.n || k < is.n;) {
        const int order = i == was.n  ? 1
                          : k == is.n ? -1
                                      : rw_text_compare(was.at[i].name, is.at[k].name);
        const struct rw_difference d = {order < 0 ? was.at[i].name : is.at[k].name,
                                        order > 0 ? RW_STR_NULL : was.at[i].value,
                                        order < 0 ? RW_STR_NULL : is.at[k].value};
        if (order < 0 ? prunes : order > 0 || !rw_str_eq(d.was, d.is))
            s->differences[s->n_differences++] = d;
        p->plan.n_removals += order < 0 && prunes;
        i += order <= 0;
        k += order >= 0;
    }
}

/* Changing replicas copies data, which an operator has to watch and throttle. */
static void compare_layout(struct planner *p, struct rw_step *s)
{
    const struct rw_item *is = s->item, *was = s->was;
    s->adds_partitions = is->topic.partitions > was->topic.partitions;
    if (is->topic.partitions >= 0 && is->topic.partitions < was->topic.partitions)
        s->conflict = rw_arena_printf(
            p->arena, "it has %d partitions, and partitions cannot be removed: declare %d, not %d",
            was->topic.partitions, was->topic.partitions, is->topic.partitions);
    else if (is->topic.replicas >= 0 && is->topic.replicas != was->topic.replicas)
        s->conflict = rw_arena_printf(
            p->arena,
            "its replication factor is %d: run `rollway topic alter %s --replicas %d` first",
            was->topic.replicas, is->name.p, is->topic.replicas);
}

static void plan_declared(struct planner *p, const struct rw_item *is, const struct rw_item *was)
{
    struct rw_step s = {was ? RW_STEP_CHANGE : RW_STEP_CREATE, is, .was = was};
    find_differences(p, &s, was ? was->values : (struct rw_pairs){0}, is->values,
                     rw_item_matches(is, p->prune));
    if (was && is->section == RW_SECTION_TOPICS)
        compare_layout(p, &s);
    if (s.conflict)
        s.action = RW_STEP_CONFLICT;
    p->plan.n_conflicts += s.conflict != NULL;
    const bool is_new = !was && is->section != RW_SECTION_GROUPS; /* a group is only its settings */
    if (is_new || s.n_differences > 0 || s.adds_partitions || s.conflict)
        p->plan.steps[p->plan.n++] = s;
}

static void plan_deletion(struct planner *p, const struct rw_item *was)
{
    struct rw_step s = {RW_STEP_DELETE, was, .was = was};
    const size_t removals = p->plan.n_removals + 1;
    find_differences(p, &s, was->values, (struct rw_pairs){0}, true);
    p->plan.n_removals = removals;
    if (was->section == RW_SECTION_TOPICS && rw_settings_protect(was->values.at, was->values.n)) {
        s = (struct rw_step){
            RW_STEP_CONFLICT, was, .was = was,
            .conflict = "it is protected from deletion: declare it, or unset " RW_PROTECTION_KEY};
        p->plan.n_conflicts++;
    }
    p->plan.steps[p->plan.n++] = s;
}

/* The item of `in` that equals this one, searching from *at. NULL: there is none. */
static const struct rw_item *advance_to(const struct rw_items *in, const struct rw_item *item,
                                        size_t *at)
{
    while (*at < in->n && rw_item_compare(&in->at[*at], item) < 0)
        ++*at;
    return *at < in->n && rw_item_compare(&in->at[*at], item) == 0 ? &in->at[*at] : NULL;
}

struct rw_apply_plan rw_apply_plan_make(const struct rw_items *declared,
                                        const struct rw_items *current, struct rw_patterns prune)
{
    struct planner p = {declared->arena, .prune = prune};
    const struct rw_item **extra = rw_arena_array(p.arena, current->n + 1, sizeof(void *));
    size_t n_extra = 0;
    p.plan.steps = rw_arena_array(p.arena, declared->n + current->n + 1, sizeof(*p.plan.steps));
    for (size_t i = 0, at = 0; i < declared->n; i++)
        plan_declared(&p, &declared->at[i], advance_to(current, &declared->at[i], &at));
    for (size_t i = 0, at = 0; i < current->n; i++)
        if (!advance_to(declared, &current->at[i], &at) && rw_item_matches(&current->at[i], prune))
            extra[n_extra++] = &current->at[i];
    /* In reverse, so that ACLs that deny, and limits, outlive what they restrain. */
    while (n_extra > 0)
        plan_deletion(&p, extra[--n_extra]);
    return p.plan;
}
