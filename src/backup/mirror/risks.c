/*
 * Names the groups for which a promotion is not exact. The first row that applies counts:
 *
 *   the source's committed offset is unknown     the group may reprocess records, or lack output
 *   it differs from the one here                 the group reprocesses or skips records
 *   offsets have not waited for some topic       output that the group wrote there may be missing
 *
 * Nothing records which topics a group writes to, so the last row applies to every group.
 */
#include "backup/mirror/round.h"

#include <inttypes.h>
#include "base/bisect.h"

#define AT_RISK "warning: the group %s is at risk: "

static bool is_promoted(const struct rw_promotion *p, const char *topic)
{
    const size_t at = RW_BISECT(i, p->n_partitions, strcmp(p->partitions[i].topic, topic) < 0);
    return at < p->n_partitions && strcmp(p->partitions[at].topic, topic) == 0;
}

/* A topic that may lack records from before the committed offsets. NULL: there is none. */
static const char *find_incomplete(const struct rw_promotion *p, const struct rw_mirror *m)
{
    const struct rw_restore_plan *plan = &m->round->restore.plan;
    if (!p->obstacle)
        return NULL;
    for (size_t i = 0; i < p->n_partitions; i++)
        if (p->partitions[i].missing < 0 || (p->partitions[i].missing > 0 && p->has_forced_offsets))
            return p->partitions[i].topic;
    for (size_t i = 0; i < plan->n_topics; i++)
        if (plan->topics[i].fate != RW_TOPIC_KEPT && !is_promoted(p, plan->topics[i].is->name))
            return plan->topics[i].is->name;
    return p->has_forced_offsets && m->round->lacks_output ? "a topic that is not mirrored" : NULL;
}

/* Without the source, nothing shows every topic that a mirror's offsets have not waited for. */
static void tell_unknown(const struct rw_promotion *p, struct rw_mirror *m,
                         const struct rw_described_group *g, bool may_lack_output)
{
    for (int i = 0; i < g->partitions.n; i++) {
        const struct rw_position *at = &g->partitions.v[i];
        if (is_promoted(p, at->topic) && rw_listed_offset(&m->round->groups, g->name, at->topic,
                                                          at->partition) == RW_OFFSET_UNKNOWN) {
            rw_admin_tell(&m->target,
                          AT_RISK "its last committed offsets at the source are unknown, so it may "
                                  "reprocess records%s",
                          g->name,
                          may_lack_output
                              ? "; if it writes to a topic that was stopped or not mirrored, "
                                "output for its committed offsets may be missing"
                              : "");
            return;
        }
    }
}

static void tell_known(const struct rw_promotion *p, struct rw_mirror *m,
                       const struct rw_described_group *g, const struct rw_group_list *here,
                       const char *incomplete)
{
    bool is_affected = false;
    for (int i = 0; i < g->partitions.n; i++) {
        const struct rw_position *at = &g->partitions.v[i];
        if (at->offset < 0 || !is_promoted(p, at->topic))
            continue;
        is_affected = true;
        if (rw_listed_offset(here, g->name, at->topic, at->partition) != at->offset) {
            rw_admin_tell(&m->target,
                          AT_RISK
                          "it has committed offset %" PRId64
                          " in %s-%d at the source, but not here; see rollway group describe",
                          g->name, at->offset, at->topic, at->partition);
            return;
        }
    }
    if (is_affected && incomplete)
        rw_admin_tell(&m->target,
                      AT_RISK "if it writes to an incomplete topic, such as %s, output for its "
                              "committed offsets may be missing",
                      g->name, incomplete);
}

void rw_promotion_tell_risks(const struct rw_promotion *p, struct rw_mirror *m)
{
    struct rw_group_list here = {0};
    if (m->args.no_groups || !m->round)
        return;
    const char *incomplete = find_incomplete(p, m);
    rw_mirror_tell_failure(m, rw_mirror_list_committed(m, p->arena, &here));
    for (int i = 0; i < here.n; i++)
        tell_unknown(p, m, &here.groups[i], incomplete != NULL);
    for (int i = 0; i < m->round->groups.n; i++)
        tell_known(p, m, &m->round->groups.groups[i], &here, incomplete);
}
