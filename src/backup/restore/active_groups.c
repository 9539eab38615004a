/*
 * Finds the groups that would reject their saved offsets because they have members. Their topics
 * would stay closed, and a member could commit its offset in a namesake to the restored topic.
 *
 * The groups are listed first, since looking for a coordinator would create the offsets topic.
 */
#include "backup/restore/steps.h"

#include "base/lookup.h"
#include "base/order.h"
#include "client/admin/group_list.h"

enum { NAMED_MAX = 5 };

/* In ascending severity. */
enum conflict { NO_CONFLICT, REJECTS_OFFSETS, STALLS_PRODUCERS };

static bool has_members(const struct rw_described_group *g)
{
    return g->state.n > 0 && !rw_str_is(g->state, "Empty") && !rw_str_is(g->state, "Dead");
}

struct saved_groups {
    const struct rw_restore *restore; /* may be NULL */
    struct rw_lookup positions;
};

static struct rw_lookup_key group_at(const void *positions, size_t i)
{
    return (struct rw_lookup_key){
        .name = rw_str(((const struct rw_saved_position *)positions)[i].group)};
}

/* The index of the first one. SIZE_MAX: the group has no saved offsets. */
static size_t find_saved_offsets(struct saved_groups *s, const char *group)
{
    if (!s->restore)
        return SIZE_MAX;
    const struct rw_lookup_items all = {s->restore->saved.positions, s->restore->saved.n_positions,
                                        group_at};
    rw_lookup_extend(&s->positions, all);
    const size_t i =
        rw_lookup_find(&s->positions, all, (struct rw_lookup_key){.name = rw_str(group)});
    return i < all.n ? i : SIZE_MAX;
}

/* A topic that an earlier run has closed is no reason to leave other topics unfinished. */
static enum conflict conflict_with(struct saved_groups *s, const struct rw_described_group *g)
{
    const struct rw_restore *r = s->restore;
    bool commits = false, closes = false;
    for (size_t i = find_saved_offsets(s, g->name); r && i < r->saved.n_positions; i++) {
        const struct rw_saved_position *p = &r->saved.positions[i];
        if (strcmp(p->group, g->name) != 0)
            break;
        const struct rw_planned_topic *t = &r->plan.topics[p->topic];
        const struct rw_position *present =
            t->is->exists ? rw_positions_find(&g->partitions, rw_str(t->is->name), p->partition)
                          : NULL;
        commits |= rw_restore_position(&r->saved, t, p->offset, present ? present->offset : -1,
                                       t->was->partitions[p->partition].end) >= 0;
        closes |= rw_topic_is_written(t) && !rw_known_are_restoring(t->is->settings);
    }
    return !commits ? NO_CONFLICT : closes ? STALLS_PRODUCERS : REJECTS_OFFSETS;
}

/* Returns the worst conflict, or a result code. */
static int find_conflicts(struct rw_restore *r, struct saved_groups *own,
                          struct saved_groups *newer, struct rw_arena *arena, struct rw_buf *names)
{
    struct rw_client_err *err = rw_restore_err(r);
    struct rw_group_list all = {0};
    int worst = NO_CONFLICT, n = 0;
    const int rc = rw_group_list_ask(rw_restore_cluster(r), arena, &all, err);
    if (rc)
        return rc;
    for (int i = 0; i < all.n_gaps; i++)
        rw_admin_tell(r->caller->admin, "warning: some groups are not checked for members: %s",
                      all.gaps[i]);
    for (int i = 0; i < all.n; i++) {
        struct rw_described_group *d = &all.groups[i];
        struct rw_remote_group g = {all.cluster, d->name, d->coordinator, .is_brief = true};
        if (!has_members(d) || (find_saved_offsets(own, g.name) == SIZE_MAX &&
                                find_saved_offsets(newer, g.name) == SIZE_MAX))
            continue;
        /* After any other failure it counts as listed, without committed offsets. */
        if (rw_remote_group_describe(&g, arena, d, err) == RW_E_CANCELED)
            return RW_E_CANCELED;
        const int conflict = (int)rw_max(conflict_with(own, d), conflict_with(newer, d));
        if (conflict != NO_CONFLICT && ++n <= NAMED_MAX)
            rw_buf_printf(names, "%s%s", n > 1 ? ", " : "", g.name);
        worst = (int)rw_max(worst, conflict);
    }
    if (n > NAMED_MAX)
        rw_buf_printf(names, " and %d more", n - NAMED_MAX);
    return worst;
}

int rw_restore_check_groups(struct rw_restore *r)
{
    struct rw_admin *a = r->caller->admin;
    struct rw_arena arena = {0};
    struct rw_buf names = {0};
    if (r->saved.n_positions == 0 && !(r->newer && r->newer->saved.n_positions > 0))
        return RW_OK;
    struct saved_groups own = {.restore = r}, newer = {.restore = r->newer};
    int rc = find_conflicts(r, &own, &newer, &arena, &names);
    rw_lookup_deinit(&own.positions);
    rw_lookup_deinit(&newer.positions);
    if (rc == STALLS_PRODUCERS && r->args.replaces)
        rc = rw_admin_refuse(a, RW_E_EXISTS,
                             "stop their consumers and run the command again; a killed or static "
                             "member stays until its session times out (usually 45 s), as `rollway "
                             "group describe` shows",
                             "nothing was changed, because committed offsets cannot be restored "
                             "while these groups have members: %s",
                             rw_buf_cstr(&names));
    else if (rc > NO_CONFLICT)
        rw_admin_tell(a,
                      "warning: these groups have members: %s; stop their consumers, or their "
                      "committed offsets are not restored and unfinished topics reject writes",
                      rw_buf_cstr(&names));
    rw_buf_deinit(&names);
    rw_arena_deinit(&arena);
    return rc == RW_E_CANCELED || (rc < 0 && r->args.replaces) ? rc : RW_OK;
}
