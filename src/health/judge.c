/* See judge.h. The rules about the whole cluster, and the order of all: causes before effects. */
#include "health/judge_private.h"

#include "admin/quorum.h"
#include "meta/levels.h"
#include "wire/error.h"

/* Each voter fetches several times a second. */
enum { VOTER_SILENT_MS = 10000 };

static int16_t quorum_error(const struct rw_describe_quorum_response *m)
{
    return rw_described_quorum_refusal(m).error;
}

const struct rw_describe_quorum_response_partition *rw_health_quorum(
    const struct rw_describe_quorum_response *m)
{
    return m && !quorum_error(m) ? m->topics->partitions : NULL;
}

static void judge_rights(struct rw_judging *j)
{
    const struct rw_health_facts *f = j->facts;
    j->health.is_denied =
        f->quorum && quorum_error(f->quorum) == RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
    for (int32_t i = 0; i < f->n_brokers; i++) {
        const struct rw_health_broker *b = &f->brokers[i];
        j->health.is_denied |= b->told && !b->is_stranger &&
                               b->told->troubles_error_code == RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
    }
    if (j->health.is_denied)
        rw_health_add(
            j, RW_HEALTH_WARNING, "not_permitted", RW_HEALTH_NO_NODE,
            "the controller, the disks and the nodes' faults are not shown: that needs permission "
            "to describe the cluster; nor are topics that this user may not describe");
    if (f->lacks_topics)
        rw_health_add(j, RW_HEALTH_WARNING, "not_permitted", RW_HEALTH_NO_NODE,
                      "some topics are not checked: that needs permission to describe them");
}

static void judge_voters(struct rw_judging *j,
                         const struct rw_describe_quorum_response_partition *p)
{
    int64_t now_ms = -1; /* by the leader's clock */
    for (int32_t i = 0; i < p->n_current_voters; i++)
        if (p->current_voters[i].replica_id == p->leader_id)
            now_ms = p->current_voters[i].last_fetch_timestamp;
    for (int32_t i = 0; i < p->n_current_voters; i++) {
        const struct rw_describe_quorum_response_replica_state *v = &p->current_voters[i];
        if (v->log_end_offset < 0 || now_ms - v->last_fetch_timestamp > VOTER_SILENT_MS)
            rw_health_add(j, RW_HEALTH_PROBLEM, "voter_silent", v->replica_id,
                          "voter %d does not follow the metadata quorum", v->replica_id);
    }
    if (p->n_current_voters == 2)
        rw_health_add(j, RW_HEALTH_WARNING, "two_voters", RW_HEALTH_NO_NODE,
                      "the quorum has two voters, %d and %d, and if either fails no leader can be "
                      "elected: add a third with `rollway cluster quorum add`",
                      p->current_voters[0].replica_id, p->current_voters[1].replica_id);
}

static void judge_controller(struct rw_judging *j)
{
    const struct rw_describe_quorum_response *m = j->facts->quorum;
    if (m && quorum_error(m) == RW_KERR_CLUSTER_AUTHORIZATION_FAILED)
        return;
    const char *why =
        m && quorum_error(m) ? rw_kerr_name(quorum_error(m)) : j->facts->why_no_controller;
    j->health.controller = !why;
    if (why)
        rw_health_add(j, RW_HEALTH_PROBLEM, "no_controller", RW_HEALTH_NO_NODE,
                      "no controller responds, so no leader can be elected: %s", why);
    else if (rw_health_quorum(m))
        judge_voters(j, m->topics->partitions);
}

static int32_t count_led(const struct rw_health_facts *f, int32_t broker)
{
    int32_t n = 0;
    for (int32_t i = 0; i < f->n_topics; i++)
        for (int32_t k = 0; k < f->topics[i].n_partitions; k++)
            n += f->topics[i].partitions[k].leader == broker;
    return n;
}

static void add_notes(struct rw_judging *j)
{
    const struct rw_health_facts *f = j->facts;
    for (int32_t i = 0; i < f->n_brokers; i++)
        if (f->brokers[i].is_in_maintenance)
            rw_health_add(j, RW_HEALTH_NOTE, "maintenance", f->brokers[i].id,
                          "broker %d is in maintenance; partitions that it leads: %d",
                          f->brokers[i].id, count_led(f, f->brokers[i].id));
    if (f->level < f->possible_level)
        rw_health_add(j, RW_HEALTH_NOTE, "version_not_raised", RW_HEALTH_NO_NODE,
                      "%s is %d and could be %d: it is raised when all brokers and controllers run "
                      "a release that supports it, unless rollway.version.auto.upgrade is false",
                      RW_OWN_FEATURE, f->level, f->possible_level);
    if (f->moving > 0)
        rw_health_add(j, RW_HEALTH_NOTE, "moving", RW_HEALTH_NO_NODE, "%d %s being moved",
                      f->moving, f->moving == 1 ? "partition is" : "partitions are");
}

int rw_health_judge(const struct rw_health_facts *facts, struct rw_arena *arena,
                    struct rw_health *ret_health)
{
    struct rw_judging j = {facts, arena, .health.moving = facts->moving};
    judge_rights(&j);
    for (int32_t i = 0; i < facts->n_brokers; i++)
        j.health.brokers += !facts->brokers[i].is_fenced;
    if (j.health.brokers == 0)
        rw_health_add(&j, RW_HEALTH_PROBLEM, "no_brokers", RW_HEALTH_NO_NODE,
                      "the cluster has no brokers");
    for (int32_t i = 0; i < facts->n_brokers; i++)
        if (facts->brokers[i].is_fenced)
            rw_health_judge_fenced(&j, &facts->brokers[i]);
    rw_health_judge_troubles(&j);
    judge_controller(&j);
    rw_health_judge_partitions(&j);
    for (int32_t i = 0; i < facts->n_brokers; i++)
        if (!facts->brokers[i].is_fenced)
            rw_health_judge_serving(&j, &facts->brokers[i]);
    rw_health_judge_layout(&j);
    add_notes(&j);
    if (j.lacks_memory)
        return RW_E_NOMEM;
    *ret_health = j.health;
    return RW_OK;
}
