/* Partitions without a leader, or with replicas that are not in sync, and whose fault that is. */
#include "health/judge_private.h"

#include "health/replicas.h"

static bool is_up(const struct rw_judging *j, int32_t broker)
{
    const struct rw_health_broker *b = rw_health_broker(j->facts, broker);
    return b && !b->is_fenced;
}

static void judge_if_behind(struct rw_judging *j, int32_t broker)
{
    struct rw_health_tally behind = {0};
    for (int32_t i = 0; i < j->facts->n_topics; i++) {
        const struct rw_health_topic *t = &j->facts->topics[i];
        for (int32_t k = 0; k < t->n_partitions; k++)
            if (rw_replica_is_behind(&t->partitions[k], broker))
                rw_health_count(&behind, t, k);
    }
    if (behind.n > 0 && j->health.is_denied)
        rw_health_add(j, RW_HEALTH_WARNING, "not_permitted", broker,
                      "broker %d is not in sync in %s; you lack permission to see whether a "
                      "reassignment is the reason",
                      broker, rw_health_name(j, &behind));
    else if (behind.n > 0)
        rw_health_add(j, RW_HEALTH_PROBLEM, "broker_behind", broker,
                      "broker %d is behind: it is not in sync in %s", broker,
                      rw_health_name(j, &behind));
}

/* ---- whom a partition without a leader waits for ---- */

static const char *add_brokers(struct rw_judging *j, const char *text, const int32_t *ids,
                               int32_t n, const char *which)
{
    if (n <= 0)
        return text;
    text = rw_health_text(j, "%s%s broker%s", text, *text ? " or" : "; it waits for",
                          n > 1 ? "s" : "");
    for (int32_t i = 0; i < n; i++)
        text = rw_health_text(j, "%s%s %d", text, i ? "," : "", ids[i]);
    return rw_health_text(j, "%s (%s)", text, which);
}

static int32_t count_running_last_known(const struct rw_judging *j,
                                        const struct rw_meta_partition *p)
{
    int32_t n = 0;
    for (int32_t i = 0; i < p->n_last_known; i++)
        n += is_up(j, p->last_known[i]);
    return n;
}

static bool has_candidate_down(const struct rw_judging *j, const struct rw_meta_partition *p)
{
    for (int32_t i = 0; i < p->n_replicas; i++)
        if (rw_meta_is_candidate(p, p->replicas[i]) && !is_up(j, p->replicas[i]))
            return true;
    return false;
}

/* No timeout ends these waits (meta/recovery.c). NULL: no last known replica runs. */
static const char *why_not_elected(const struct rw_judging *j, const struct rw_meta_partition *p)
{
    const int32_t running = count_running_last_known(j, p);
    if (running == 0)
        return NULL;
    if (!has_candidate_down(j, p))
        return "their logs are still being recovered, or lack committed records; if the records";
    return running == 1 ? "the one that runs may have lost records, so its log must be compared "
                          "with a second one; start any that are down; if they"
                        : "no running one has proved its log complete; start any that are down; "
                          "if they";
}

static const char *awaited_by(struct rw_judging *j, const struct rw_meta_partition *p)
{
    const char *why = why_not_elected(j, p);
    const char *text =
        add_brokers(j, "", p->isr, p->n_isr,
                    p->n_isr == 1 && is_up(j, p->isr[0])
                        ? "in sync; it runs, but its disk is new or its log has failed"
                        : "in sync");
    text = add_brokers(j, text, p->eligible, p->n_eligible, "eligible");
    text = add_brokers(j, text, p->last_known, p->n_last_known, "last known");
    if (why)
        text = rw_health_text(
            j, "%s; %s are permanently lost, `rollway cluster elect --unclean` accepts the loss",
            text, why);
    return *text ? text
                 : add_brokers(j, "", p->replicas, p->n_replicas, "not known to be complete");
}

/* ---- by topic ---- */

enum ailment { LEADERLESS, UNDER_MIN_ISR, UNDER_REPLICATED, WELL };

static const struct {
    const char *cause, *words;
} ailments[] = {
    [LEADERLESS] = {"no_leader", "no leader"},
    [UNDER_MIN_ISR] = {"under_min_isr",
                       "fewer replicas in sync than min.insync.replicas, so writes are rejected"},
    [UNDER_REPLICATED] = {"under_replicated", "under-replicated"}};

/* To a user who may not list the moves, a new replica looks like one that is behind. */
static bool may_be_a_move(const struct rw_judging *j, const struct rw_meta_partition *p)
{
    for (int32_t i = 0; i < p->n_replicas; i++)
        if (!is_up(j, p->replicas[i]))
            return false;
    return j->health.is_denied;
}

static enum ailment ailment_of(const struct rw_judging *j, const struct rw_health_topic *t,
                               int32_t index)
{
    const struct rw_meta_partition *p = &t->partitions[index];
    if (p->leader < 0)
        return LEADERLESS;
    if (!rw_is_under_replicated(p) || may_be_a_move(j, p))
        return WELL;
    return p->n_isr < t->in_sync_min ? UNDER_MIN_ISR : UNDER_REPLICATED;
}

static int tell_ailment(struct rw_judging *j, enum ailment ailment,
                        const struct rw_health_tally *ill)
{
    const struct rw_health_topic *t = ill->topic;
    if (ill->n > 0)
        rw_health_add(j, RW_HEALTH_PROBLEM, ailments[ailment].cause, RW_HEALTH_NO_NODE,
                      "%s%s: %s%s", rw_health_name(j, ill), t && ill->n > 1 ? " of this topic" : "",
                      ailments[ailment].words,
                      t && ailment == LEADERLESS ? awaited_by(j, &t->partitions[ill->index]) : "");
    return ill->n;
}

/* One finding for each topic, and one for all hidden ones. Returns how many partitions have it. */
static int judge_ailment(struct rw_judging *j, enum ailment ailment)
{
    struct rw_health_tally hidden = {0};
    int all = 0;
    for (int32_t i = 0; i < j->facts->n_topics; i++) {
        const struct rw_health_topic *t = &j->facts->topics[i];
        struct rw_health_tally own = {0};
        for (int32_t k = 0; k < t->n_partitions; k++)
            if (ailment_of(j, t, k) == ailment)
                rw_health_count(t->name ? &own : &hidden, t, k);
        all += tell_ailment(j, ailment, &own);
    }
    return all + tell_ailment(j, ailment, &hidden);
}

void rw_health_judge_partitions(struct rw_judging *j)
{
    const struct rw_health_facts *f = j->facts;
    struct rw_health *h = &j->health;
    if (f->why_no_topics)
        rw_health_add(j, RW_HEALTH_PROBLEM, "no_answer", RW_HEALTH_NO_NODE,
                      "the partitions cannot be checked: %s", f->why_no_topics);
    for (int32_t i = 0; i < f->n_brokers; i++)
        if (!f->brokers[i].is_fenced) /* one that is down has a finding that says so */
            judge_if_behind(j, f->brokers[i].id);
    h->leaderless = judge_ailment(j, LEADERLESS);
    h->under_min_isr = judge_ailment(j, UNDER_MIN_ISR);
    h->under_replicated = h->under_min_isr + judge_ailment(j, UNDER_REPLICATED);
    for (int32_t i = 0; i < f->n_topics; i++) {
        h->partitions += f->topics[i].n_partitions;
        if (f->topics[i].is_being_restored && f->topics[i].name)
            rw_health_add(j, RW_HEALTH_PROBLEM, "being_restored", RW_HEALTH_NO_NODE,
                          "%s is being restored, and its producers wait; if rollway cluster "
                          "restore has ended, run it again",
                          f->topics[i].name);
    }
}
