/*
 * Which brokers get a partition's replicas, and the records of new partitions. Leaders go round
 * over the brokers that serve, from one topic into the next, so that their numbers stay even.
 * Followers come from racks that have no replica yet (KIP-36), and shift with each round, so that a
 * dead leader's work falls on all others. A fenced broker gets a replica only when there are too
 * few.
 */
#include "meta/decide_private.h"

static bool share_rack(const struct rw_meta_broker *a, const struct rw_meta_broker *b)
{
    return a->rack && b->rack && strcmp(a->rack, b->rack) == 0;
}

/* How many that serve come before it in its rack. */
static size_t rank_in_rack(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                           size_t i)
{
    size_t rank = 0;
    for (size_t k = 0; k < i; k++)
        rank += share_rack(&meta->brokers[k], &meta->brokers[i]) &&
                rw_meta_serves(meta, policy, meta->brokers[k].id);
    return rank;
}

int rw_placer_init(struct rw_placer *p, const struct rw_meta *meta,
                   const struct rw_meta_policy *policy, struct rw_arena *arena)
{
    const size_t n = meta->n_brokers;
    size_t *ranks = rw_arena_array(arena, n + 1, sizeof(*ranks));
    *p = (struct rw_placer){.brokers = rw_arena_array(arena, n + 1, sizeof(void *)),
                            .turn = meta->n_partitions};
    if (!ranks || !p->brokers)
        return RW_E_NOMEM;
    for (size_t i = 0; i < n; i++) {
        const bool serves = rw_meta_serves(meta, policy, meta->brokers[i].id);
        ranks[i] = serves ? rank_in_rack(meta, policy, i) : n;
        p->n_serving += serves;
    }
    for (size_t rank = 0; rank <= n; rank++)
        for (size_t i = 0; i < n; i++)
            if (ranks[i] == rank)
                p->brokers[p->n++] = &meta->brokers[i];
    return RW_OK;
}

#define TOO_MANY_REPLICAS "A partition has at most 32 replicas"
_Static_assert(RW_REPLICAS_MAX == 32, "the words above name it");

const char *rw_placer_problem(const struct rw_placer *p, int32_t replication)
{
    if ((size_t)replication > p->n)
        return "Replication factor is larger than the number of brokers";
    if (replication > RW_REPLICAS_MAX)
        return TOO_MANY_REPLICAS;
    return p->n_serving == 0 ? "All brokers are fenced or shutting down" : NULL;
}

static bool fits(const struct rw_meta_broker *const *chosen, int32_t n,
                 const struct rw_meta_broker *b, bool by_rack)
{
    for (int32_t i = 0; i < n; i++)
        if (chosen[i] == b || (by_rack && share_rack(chosen[i], b)))
            return false;
    return true;
}

int32_t *rw_placer_next(struct rw_placer *p, int32_t replication, struct rw_arena *arena)
{
    const size_t others = p->n_serving - 1, first = p->turn % p->n_serving;
    const size_t shift = p->turn++ / p->n_serving;
    const struct rw_meta_broker *chosen[RW_REPLICAS_MAX] = {p->brokers[first]};
    int32_t n = 1;
    for (int pass = 0; pass < 2; pass++)
        for (size_t k = 0; k < others && n < replication; k++) {
            const struct rw_meta_broker *b =
                p->brokers[(first + 1 + (shift + k) % others) % p->n_serving];
            if (fits(chosen, n, b, pass == 0))
                chosen[n++] = b;
        }
    for (size_t k = 0; k < p->n - p->n_serving && n < replication; k++)
        chosen[n++] = p->brokers[p->n_serving + (p->turn + k) % (p->n - p->n_serving)];
    int32_t *ids = rw_arena_array(arena, (size_t)replication, sizeof(*ids));
    for (int32_t i = 0; ids && i < n; i++)
        ids[i] = chosen[i]->id;
    return ids;
}

const char *rw_meta_replicas_problem(const struct rw_meta *meta, const int32_t *ids, int32_t n)
{
    if (n <= 0)
        return "a partition of the assignment has no replicas";
    for (int32_t i = 0; i < n; i++) {
        if (!rw_meta_broker(meta, ids[i]))
            return "the assignment names a broker that does not exist";
        if (rw_meta_has_id(ids, i, ids[i]))
            return "a partition of the assignment names a broker twice";
    }
    return n > RW_REPLICAS_MAX ? TOO_MANY_REPLICAS : NULL;
}

const char *rw_meta_assignment_problem(const struct rw_meta *meta,
                                       const struct rw_meta_policy *policy, const int32_t *ids,
                                       int32_t n, int32_t expected)
{
    if (n > 0 && expected > 0 && n != expected)
        return "the partitions of the assignment have different numbers of replicas";
    const char *problem = rw_meta_replicas_problem(meta, ids, n);
    for (int32_t i = 0; !problem && i < n; i++)
        if (rw_meta_serves(meta, policy, ids[i]))
            return NULL;
    return problem ? problem
                   : "all brokers of a partition of the assignment are fenced or shutting down";
}

int rw_meta_add_partition(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                          struct rw_uuid topic_id, int32_t index, int32_t *replicas,
                          int32_t n_replicas, struct rw_meta_records *list)
{
    struct rw_partition_record *r = rw_meta_add(list, RW_PARTITION_RECORD);
    int32_t *isr = rw_meta_rows(list, n_replicas, sizeof(*isr));
    struct rw_uuid *directories = rw_meta_rows(list, n_replicas, sizeof(*directories));
    if (!r || !isr || !directories)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n_replicas; i++) {
        directories[i] = rw_meta_directory_of(meta, replicas[i]);
        if (rw_meta_serves(meta, policy, replicas[i]))
            isr[r->n_isr++] = replicas[i];
    }
    r->partition_id = index;
    r->topic_id = topic_id;
    r->replicas = replicas;
    r->n_replicas = n_replicas;
    r->directories = directories;
    r->n_directories = rw_meta_has_directories(meta) ? n_replicas : 0;
    r->isr = isr;
    r->leader = isr[0];
    r->leader_epoch = 0;
    r->partition_epoch = 0;
    return RW_OK;
}
