/*
 * Topics that work today, but would not survive what docs/operations/cluster.md promises. These are
 * warnings, one of each kind, and only where the brokers and racks that are registered allow
 * something better.
 */
#include "health/judge_private.h"

#include <string.h>
#include "health/durability.h"

enum { REPLICAS = 3, IN_SYNC_MIN = 2, NAMES_BYTES = 1500 };

/* ---- racks; a broker without one counts as a rack of its own, as in meta/layout.h ---- */

static bool share_a_rack(const struct rw_health_broker *a, const struct rw_health_broker *b)
{
    return a && b && a->rack.n > 0 && rw_str_eq(a->rack, b->rack);
}

static int32_t count_racks(const struct rw_health_facts *f)
{
    int32_t n = 0;
    for (int32_t i = 0; i < f->n_brokers; i++) {
        int32_t k = 0;
        while (k < i && !share_a_rack(&f->brokers[i], &f->brokers[k]))
            k++;
        n += k == i;
    }
    return n;
}

static bool is_crowded(const struct rw_health_facts *f, const struct rw_meta_partition *p,
                       int32_t racks)
{
    int32_t used = 0;
    for (int32_t i = 0; i < p->n_replicas; i++) {
        const struct rw_health_broker *b = rw_health_broker(f, p->replicas[i]);
        int32_t k = 0;
        while (k < i && !share_a_rack(b, rw_health_broker(f, p->replicas[k])))
            k++;
        used += k == i;
    }
    return used < p->n_replicas && used < racks;
}

static void judge_racks(struct rw_judging *j)
{
    const struct rw_health_facts *f = j->facts;
    const int32_t racks = count_racks(f);
    struct rw_health_tally crowded = {0};
    for (int32_t i = 0; racks < f->n_brokers && i < f->n_topics; i++) {
        const struct rw_health_topic *t = &f->topics[i];
        for (int32_t k = 0; k < t->n_partitions; k++) /* a move has old and new replicas at once */
            if (t->partitions[k].n_adding == 0 && is_crowded(f, &t->partitions[k], racks))
                rw_health_count(&crowded, t, k);
    }
    if (crowded.n > 0)
        rw_health_add(j, RW_HEALTH_WARNING, "replicas_share_rack", RW_HEALTH_NO_NODE,
                      "%s: two replicas are in one rack, and would fail together: run `rollway "
                      "cluster rebalance` when each rack has a broker that is up, and neither "
                      "drained nor in maintenance",
                      rw_health_name(j, &crowded));
}

/* ---- replicas and min.insync.replicas ---- */

struct topics {
    int32_t n, n_unnamed;
    const char *names; /* as many as a finding has room for, each behind a space */
};

static void add_topic(struct rw_judging *j, struct topics *list, const char *name)
{
    list->n++;
    if (strlen(list->names) + strlen(name) < NAMES_BYTES)
        list->names = rw_health_text(j, "%s %s", list->names, name);
    else
        list->n_unnamed++;
}

static void warn_of_topics(struct rw_judging *j, const char *cause, struct topics list,
                           const char *fault, const char *option)
{
    if (list.n > 0)
        rw_health_add(j, RW_HEALTH_WARNING, cause, RW_HEALTH_NO_NODE,
                      "%d %s %s: run `rollway topic alter%s %s`%s", list.n,
                      list.n == 1 ? "topic has" : "topics have", fault, list.names, option,
                      list.n_unnamed ? rw_health_text(j, ", and then check again for the other %d",
                                                      list.n_unnamed)
                                     : "");
}

static bool has_fewer_replicas(const struct rw_health_topic *t, int32_t than)
{
    for (int32_t k = 0; k < t->n_partitions; k++)
        if (t->partitions[k].n_replicas < than)
            return true;
    return false;
}

static void judge_copies(struct rw_judging *j)
{
    const struct rw_health_facts *f = j->facts;
    const int32_t wanted = f->n_brokers < REPLICAS ? f->n_brokers : REPLICAS;
    struct topics few = {.names = ""}, lax = {.names = ""};
    for (int32_t i = 0; i < f->n_topics; i++) {
        const struct rw_health_topic *t = &f->topics[i];
        if (!t->name || t->n_partitions == 0)
            continue;
        if (has_fewer_replicas(t, wanted))
            add_topic(j, &few, t->name);
        if (t->hides_settings)
            rw_health_add(j, RW_HEALTH_WARNING, "not_permitted", RW_HEALTH_NO_NODE,
                          "settings such as min.insync.replicas of some topics are not checked: "
                          "that needs the DescribeConfigs permission on them");
        if (has_fewer_replicas(t, REPLICAS))
            continue; /* with a higher minimum, every restart would stop its writes */
        if (t->in_sync_min > 0 && t->in_sync_min < IN_SYNC_MIN)
            add_topic(j, &lax, t->name);
    }
    warn_of_topics(j, "few_replicas", few,
                   rw_health_text(j,
                                  "fewer than %d replicas, so the loss of one broker can stop "
                                  "writes or lose records",
                                  wanted),
                   rw_health_text(j, "--replicas %d", wanted));
    warn_of_topics(j, "low_min_isr", lax,
                   "min.insync.replicas=1, so an acknowledged record may be on one disk only",
                   "--set min.insync.replicas=2");
}

static void judge_weakening(struct rw_judging *j, int which)
{
    const struct rw_health_facts *f = j->facts;
    const struct rw_weakening *w = &rw_weakenings[which];
    struct topics weak = {.names = ""};
    for (int32_t i = 0; i < f->n_topics; i++)
        if (f->topics[i].name && f->topics[i].weakenings >> which & 1)
            add_topic(j, &weak, f->topics[i].name);
    warn_of_topics(j, w->cause, weak,
                   rw_health_text(j, "%s%s, so %s", w->topic_key, w->unsafe, w->effect),
                   rw_health_text(j, "--set %s=%s", w->topic_key, w->safe));
}

void rw_health_judge_layout(struct rw_judging *j)
{
    judge_racks(j);
    judge_copies(j);
    for (int i = 0; i < RW_WEAKENINGS; i++)
        judge_weakening(j, i);
}
