/* See limit_checks.h. */
#include "meta/limit_checks.h"

#include <inttypes.h>
#include "base/human.h"
#include "base/order.h"
#include "base/units.h"
#include "meta/replication.h"
#include "meta/restoring.h"

#define FOREVER INT64_MAX

/* What the limits on a single topic look at. */
struct shape {
    int64_t retention_ms, replicas, min_isr;
};

/* A new topic has no excuse. */
static const struct shape flawless = {0, INT64_MAX, INT64_MAX};

int rw_limit_checks_init(struct rw_limit_checks *c, const struct rw_meta *meta,
                         const struct rw_meta_policy *policy, struct rw_arena *arena)
{
    *c = (struct rw_limit_checks){.meta = meta, .policy = policy, .arena = arena};
    return rw_limit_set_of(meta, arena, &c->set);
}

/* ---- the shape of a topic ---- */

/* A topic that is only compacted has no retention; the limit on bytes bounds it. */
static int64_t retention_of(const struct rw_meta_policy *policy, const struct rw_pair *own,
                            size_t n_own)
{
    struct rw_str rest = rw_own_value(own, n_own, RW_STR_LIT("cleanup.policy"));
    bool deletes = false, compacts = false;
    int64_t ms;
    for (rest = rest.n < 0 ? rw_str(policy->cleanup_policy) : rest; rest.n > 0;) {
        const struct rw_str one = rw_text_cut(&rest, ',');
        deletes |= rw_str_is(one, "delete");
        compacts |= rw_str_is(one, "compact");
    }
    if (!deletes)
        return compacts ? 0 : FOREVER;
    if (!rw_units_parse_int(rw_own_value(own, n_own, RW_STR_LIT("retention.ms")), &ms))
        ms = policy->retention_ms;
    return ms < 0 ? FOREVER : ms;
}

/* Without a setting of its own, the lowest that any broker would use. */
static int64_t min_isr_of(const struct rw_limit_checks *c, const struct rw_meta_topic *t)
{
    int64_t least = INT64_MAX;
    if (rw_units_parse_int(rw_topic_own_value(t, RW_STR_LIT(RW_MIN_ISR_KEY)), &least))
        return least;
    for (size_t i = 0; i < c->meta->n_brokers; i++)
        least = rw_min(least, rw_inherited_min_isr(c->meta, c->policy, t, c->meta->brokers[i].id));
    return least;
}

/* A leader never demands more replicas than the partition has. */
static struct shape shape_of(const struct rw_limit_checks *c, const struct rw_meta_topic *t,
                             int32_t replicas)
{
    return (struct shape){retention_of(c->policy, t->configs, t->n_configs), replicas,
                          rw_min(min_isr_of(c, t), replicas)};
}

static int32_t replicas_of(const struct rw_meta_topic *t, int32_t partition)
{
    return t->partitions[partition].n_replicas - t->partitions[partition].n_removing;
}

/* ---- against the limits ---- */

static struct rw_str in_words(const struct rw_limit_checks *c, const struct rw_prefix_limits *p,
                              const char *problem)
{
    const char *all = problem ? rw_arena_printf(c->arena, "Topics named %.*s* %s", p->prefix.n,
                                                p->prefix.p, problem)
                              : NULL;
    return rw_str(all ? all : "The topic would break a limit of its prefix");
}

static struct rw_str shape_problem(const struct rw_limit_checks *c,
                                   const struct rw_prefix_limits *p, struct shape was,
                                   struct shape is)
{
    char limit[RW_HUMAN_SIZE], asked[RW_HUMAN_SIZE];
    for (; p; p = p->parent) {
        const int64_t *of = p->of;
        if (of[RW_LIMIT_RETENTION] >= 0 &&
            is.retention_ms > rw_max(of[RW_LIMIT_RETENTION], was.retention_ms))
            return in_words(
                c, p,
                rw_arena_printf(c->arena,
                                "may keep records for at most %s, not %s: set retention.ms, "
                                "with cleanup.policy=delete",
                                rw_exact_ms(limit, of[RW_LIMIT_RETENTION]),
                                is.retention_ms == FOREVER ? "forever"
                                                           : rw_exact_ms(asked, is.retention_ms)));
        if (is.replicas < rw_min(of[RW_LIMIT_REPLICAS], was.replicas))
            return in_words(c, p,
                            rw_arena_printf(c->arena,
                                            "need at least %" PRId64 " replicas, not %" PRId64,
                                            of[RW_LIMIT_REPLICAS], is.replicas));
        if (is.min_isr < rw_min(of[RW_LIMIT_MIN_ISR], was.min_isr))
            return in_words(c, p,
                            rw_arena_printf(c->arena,
                                            "need a minimum ISR of at least %" PRId64
                                            ", not %" PRId64 ": set min.insync.replicas, with at "
                                            "least as many replicas",
                                            of[RW_LIMIT_MIN_ISR], is.min_isr));
    }
    return RW_STR_NULL;
}

static struct rw_str admit(struct rw_limit_checks *c, struct rw_str topic, int32_t added)
{
    if (!c->has_counted)
        rw_limit_set_count_partitions(&c->set, c->meta);
    c->has_counted = true;
    for (const struct rw_prefix_limits *p = rw_limits_of_topic(&c->set, topic); p; p = p->parent)
        if (p->of[RW_LIMIT_PARTITIONS] >= 0 && p->partitions + added > p->of[RW_LIMIT_PARTITIONS])
            return in_words(c, p,
                            rw_arena_printf(c->arena,
                                            "may have at most %" PRId64 " partitions together: "
                                            "they have %" PRId64 ", and this would add %d",
                                            p->of[RW_LIMIT_PARTITIONS], p->partitions, added));
    rw_limit_set_add_partitions(&c->set, topic, added);
    return RW_STR_NULL;
}

struct rw_str rw_limits_admit_topic(struct rw_limit_checks *c, const struct rw_topic_spec *topic,
                                    bool has_default_isr_of_2)
{
    const struct rw_prefix_limits *p = rw_limits_of_topic(&c->set, topic->name);
    const struct rw_meta_topic t = {.configs = topic->settings,
                                    .n_configs = (size_t)rw_max(topic->n_settings, 0),
                                    .has_default_isr_of_2 = has_default_isr_of_2};
    if (!p)
        return RW_STR_NULL;
    const struct rw_str why = shape_problem(c, p, flawless, shape_of(c, &t, topic->replicas));
    return why.p ? why : admit(c, topic->name, topic->partitions);
}

/* New partitions get as many replicas as the first, and would be more of what is too weak. */
struct rw_str rw_limits_admit_partitions(struct rw_limit_checks *c, const struct rw_meta_topic *t,
                                         int32_t added)
{
    const struct rw_prefix_limits *p = rw_limits_of_topic(&c->set, rw_str(t->name));
    if (!p || t->n_partitions == 0)
        return RW_STR_NULL;
    const struct shape is = shape_of(c, t, replicas_of(t, 0));
    struct shape was = is;
    was.replicas = flawless.replicas;
    const struct rw_str why = shape_problem(c, p, was, is);
    return why.p ? why : admit(c, rw_str(t->name), added);
}

struct rw_str rw_limits_settings_problem(const struct rw_limit_checks *c,
                                         const struct rw_meta_topic *t, const struct rw_pair *own,
                                         size_t n_own)
{
    const struct rw_prefix_limits *p = rw_limits_of_topic(&c->set, rw_str(t->name));
    struct rw_meta_topic changed = *t;
    changed.configs = (struct rw_pair *)(uintptr_t)own;
    changed.n_configs = n_own;
    /* Whatever its replicas are now: a later reassignment that adds some is always allowed. */
    return p ? shape_problem(c, p, shape_of(c, t, RW_REPLICAS_MAX),
                             shape_of(c, &changed, RW_REPLICAS_MAX))
             : RW_STR_NULL;
}

struct rw_str rw_limits_replicas_problem(const struct rw_limit_checks *c,
                                         const struct rw_meta_topic *t, int32_t partition,
                                         int32_t replicas)
{
    const struct rw_prefix_limits *p = rw_limits_of_topic(&c->set, rw_str(t->name));
    if (!p || replicas >= replicas_of(t, partition))
        return RW_STR_NULL;
    struct rw_meta_topic changed = *t;
    changed.has_default_isr_of_2 &= rw_replicas_get_isr_of_2(replicas);
    return shape_problem(c, p, shape_of(c, t, replicas_of(t, partition)),
                         shape_of(c, &changed, replicas));
}
