/* Elections, and from a plan to its record: see plan.h. */
#include "meta/plan.h"

#include "meta/decide_private.h"

void rw_ids_set(struct rw_ids *to, const int32_t *ids, int32_t n)
{
    for (to->n = 0; to->n < n && to->n < RW_REPLICAS_MAX; to->n++)
        to->id[to->n] = ids[to->n];
}

void rw_ids_remove(struct rw_ids *from, int32_t id)
{
    const int32_t i = rw_meta_index_of(from->id, from->n, id);
    if (i >= 0)
        memmove(&from->id[i], &from->id[i + 1], (size_t)(--from->n - i) * sizeof(id));
}

void rw_plan_begin(struct rw_plan *p, const struct rw_meta *meta,
                   const struct rw_meta_policy *policy, const struct rw_meta_topic *topic,
                   int32_t index)
{
    const struct rw_meta_partition *was = &topic->partitions[index];
    *p = (struct rw_plan){.meta = meta,
                          .policy = policy,
                          .topic = topic,
                          .index = index,
                          .was = was,
                          .leader = was->leader,
                          .recovery_state = was->recovery_state,
                          .coming = RW_NO_BROKER,
                          .going = RW_NO_BROKER,
                          .moved = RW_NO_BROKER};
    rw_ids_set(&p->replicas, was->replicas, was->n_replicas);
    rw_ids_set(&p->isr, was->isr, was->n_isr);
    rw_ids_set(&p->adding, was->adding, was->n_adding);
    rw_ids_set(&p->removing, was->removing, was->n_removing);
}

/* ---- directories ---- */

static struct rw_uuid directory_of(const struct rw_plan *p, int32_t id)
{
    const int32_t i = rw_meta_index_of(p->was->replicas, p->was->n_replicas, id);
    if (id == p->moved)
        return p->directory;
    return i >= 0 ? p->was->directories[i] : rw_meta_directory_of(p->meta, id);
}

static bool is_lost(const struct rw_plan *p, int32_t id)
{
    return rw_uuid_eq(directory_of(p, id), rw_lost_directory());
}

/* The broker has come back with another disk. */
static bool is_wiped(const struct rw_plan *p, int32_t id)
{
    const struct rw_uuid was = directory_of(p, id), is = rw_meta_directory_of(p->meta, id);
    return id != p->moved && !is_lost(p, id) && !rw_uuid_is_zero(was) && !rw_uuid_is_zero(is) &&
           !rw_uuid_eq(was, is);
}

/* Only for a replica in sync it matters which disk it was: the others start from what they have. */
static struct rw_uuid next_directory(const struct rw_plan *p, int32_t id)
{
    const bool starts_anew = is_wiped(p, id) && (!rw_ids_have(&p->isr, id) || id == p->leader);
    return starts_anew ? rw_meta_directory_of(p->meta, id) : directory_of(p, id);
}

/* ---- elections ---- */

static bool is_active(const struct rw_plan *p, int32_t id)
{
    return id != p->going && (id == p->coming || rw_meta_serves(p->meta, p->policy, id));
}

bool rw_plan_is_eligible(const struct rw_plan *p, int32_t broker_id)
{
    return is_active(p, broker_id) && !is_lost(p, broker_id) && !is_wiped(p, broker_id);
}

bool rw_plan_allows_unclean(const struct rw_plan *p)
{
    for (size_t i = 0; i < p->topic->n_configs; i++)
        if (rw_str_is(p->topic->configs[i].name, "unclean.leader.election.enable"))
            return rw_str_is(p->topic->configs[i].value, "true");
    return p->policy->unclean_by_default;
}

void rw_plan_leave_isr(struct rw_plan *p, int32_t broker_id)
{
    if (p->isr.n > 1)
        rw_ids_remove(&p->isr, broker_id);
}

void rw_plan_complete_reassignment(struct rw_plan *p)
{
    struct rw_ids replicas = p->replicas, isr = p->isr;
    for (int32_t i = 0; i < p->adding.n; i++)
        if (!rw_ids_have(&isr, p->adding.id[i]))
            return;
    for (int32_t i = 0; i < p->removing.n; i++) {
        rw_ids_remove(&replicas, p->removing.id[i]);
        rw_ids_remove(&isr, p->removing.id[i]);
    }
    /* Copies that are in sync are not given up for ones that are not. */
    if (isr.n == 0 || (isr.n < p->isr.n - p->adding.n && isr.n < replicas.n))
        return;
    p->replicas = replicas;
    p->isr = isr;
    p->adding.n = p->removing.n = 0;
}

static bool may_lead(const struct rw_plan *p, int32_t id)
{
    return rw_ids_have(&p->isr, id) && rw_plan_is_eligible(p, id);
}

/* KIP-704: it may lack committed records, and nobody joins it until it has said that it is ready.
 * A replica that has kept its disk comes before an empty one. */
static void elect_unclean(struct rw_plan *p)
{
    for (int pass = 0; pass < 2; pass++)
        for (int32_t i = 0; i < p->replicas.n; i++) {
            const int32_t id = p->replicas.id[i];
            if (!is_active(p, id) || is_lost(p, id) || (pass == 0 && is_wiped(p, id)))
                continue;
            p->leader = id;
            p->recovery_state = RW_META_RECOVERING;
            rw_ids_set(&p->isr, &id, 1);
            return;
        }
}

void rw_plan_elect(struct rw_plan *p, enum rw_election how)
{
    if (how == RW_ELECT_PREFERRED && p->replicas.n > 0 && may_lead(p, p->replicas.id[0]))
        p->leader = p->replicas.id[0];
    for (int32_t i = 0; i < p->replicas.n && !may_lead(p, p->leader); i++)
        p->leader = p->replicas.id[i];
    if (may_lead(p, p->leader))
        return;
    p->leader = RW_META_NO_LEADER;
    if (how == RW_ELECT_UNCLEAN || rw_plan_allows_unclean(p))
        elect_unclean(p);
}

/* ---- the record ---- */

static bool differs(const struct rw_ids *ids, const int32_t *was, int32_t n)
{
    return ids->n != n || (n > 0 && memcmp(ids->id, was, (size_t)n * sizeof(*was)) != 0);
}

/* Leaves *ret_n at -1, which is "as it was", when there is no difference. */
static int tell_ids(const struct rw_ids *ids, const int32_t *was, int32_t n, struct rw_arena *arena,
                    int32_t **ret_ids, int32_t *ret_n)
{
    if (!differs(ids, was, n))
        return RW_OK;
    *ret_ids = rw_meta_copy_ids(arena, ids->id, ids->n);
    *ret_n = ids->n;
    return *ret_ids ? RW_OK : RW_E_NOMEM;
}

static bool moves_directories(const struct rw_plan *p)
{
    if (!rw_meta_has_directories(p->meta))
        return false;
    if (differs(&p->replicas, p->was->replicas, p->was->n_replicas))
        return true;
    for (int32_t i = 0; i < p->replicas.n; i++)
        if (!rw_uuid_eq(next_directory(p, p->replicas.id[i]), p->was->directories[i]))
            return true;
    return false;
}

static int tell_directories(const struct rw_plan *p, struct rw_arena *arena,
                            struct rw_partition_change_record *r)
{
    if (!moves_directories(p))
        return RW_OK;
    r->directories = rw_arena_array(arena, (size_t)p->replicas.n, sizeof(*r->directories));
    for (r->n_directories = 0; r->directories && r->n_directories < p->replicas.n;
         r->n_directories++)
        r->directories[r->n_directories] = next_directory(p, p->replicas.id[r->n_directories]);
    return r->directories ? RW_OK : RW_E_NOMEM;
}

static bool needs_new_epoch(const struct rw_plan *p)
{
    for (int32_t i = 0; i < p->was->n_replicas; i++)
        if (!rw_ids_have(&p->replicas, p->was->replicas[i]))
            return true;
    return p->new_epoch || p->leader != p->was->leader;
}

int rw_plan_finish(const struct rw_plan *p, struct rw_meta_records *list)
{
    const struct rw_meta_partition *was = p->was;
    struct rw_arena *arena = list->arena;
    struct rw_partition_change_record r;
    rw_partition_change_record_init(&r);
    if (tell_ids(&p->isr, was->isr, was->n_isr, arena, &r.isr, &r.n_isr) ||
        tell_ids(&p->replicas, was->replicas, was->n_replicas, arena, &r.replicas, &r.n_replicas) ||
        tell_ids(&p->adding, was->adding, was->n_adding, arena, &r.adding_replicas,
                 &r.n_adding_replicas) ||
        tell_ids(&p->removing, was->removing, was->n_removing, arena, &r.removing_replicas,
                 &r.n_removing_replicas) ||
        tell_directories(p, arena, &r))
        return RW_E_NOMEM;
    if (p->recovery_state != was->recovery_state)
        r.leader_recovery_state = p->recovery_state;
    if (needs_new_epoch(p))
        r.leader = p->leader;
    else if (!r.isr && !r.replicas && !r.adding_replicas && !r.removing_replicas &&
             !r.directories && r.leader_recovery_state < 0)
        return RW_OK;
    /* Apache Kafka named them, and nobody keeps them true here. */
    if (was->n_eligible + was->n_last_known > 0)
        r.n_eligible_leader_replicas = r.n_last_known_elr = 0;
    r.topic_id = p->topic->id;
    r.partition_id = p->index;
    struct rw_partition_change_record *added = rw_meta_add(list, RW_PARTITION_CHANGE_RECORD);
    if (!added)
        return RW_E_NOMEM;
    *added = r;
    return RW_OK;
}
