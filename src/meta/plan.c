/* Elections, and from a plan to its record: see plan.h. */
#include "meta/plan.h"

#include "base/assert.h"
#include "base/units.h"
#include "meta/apache.h"
#include "meta/brokers.h"
#include "meta/decide_private.h"
#include "meta/links.h"
#include "meta/maintenance.h"
#include "meta/recovery.h"
#include "meta/replication.h"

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

static void add_id(struct rw_ids *to, int32_t id)
{
    if (!rw_ids_have(to, id) && to->n < RW_REPLICAS_MAX)
        to->id[to->n++] = id;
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
    rw_ids_set(&p->eligible, was->eligible, was->n_eligible);
    rw_ids_set(&p->last_known, was->last_known, was->n_last_known);
}

static struct rw_str value_in(const struct rw_pair *configs, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (rw_str_is(configs[i].name, name))
            return configs[i].value;
    return RW_STR_NULL;
}

/* Null: the topic has none of its own. */
static struct rw_str setting_of(const struct rw_plan *p, const char *name)
{
    return value_in(p->topic->configs, p->topic->n_configs, name);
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

bool rw_plan_has_its_disk(const struct rw_plan *p, int32_t broker_id)
{
    return !is_lost(p, broker_id) && !is_wiped(p, broker_id);
}

/* ---- candidates ---- */

bool rw_plan_has_reports(const struct rw_plan *p)
{
    for (int32_t i = 0; i < p->replicas.n; i++)
        if (rw_meta_is_apache(rw_meta_broker(p->meta, p->replicas.id[i])))
            return false;
    return rw_meta_level(p->meta) >= RW_LEVEL_TRUST && p->policy->reports;
}

/* As rw_part_in_sync_min() at the leader; without one, the highest that a replica would have.
 * A leader that goes by another number does no harm: it commits nothing
 * while there are candidates outside of its in-sync set. */
static int32_t in_sync_min(const struct rw_plan *p)
{
    const int32_t replicas = p->replicas.n - p->adding.n;
    int64_t least = 1;
    const bool is_own = rw_units_parse_int(setting_of(p, RW_MIN_ISR_KEY), &least);
    for (int32_t i = 0; i < p->replicas.n && !is_own; i++) {
        const int32_t id = p->replicas.id[i];
        const int64_t its = p->leader < 0 || p->leader == id
                                ? rw_inherited_min_isr(p->meta, p->policy, p->topic, id)
                                : 1;
        least = its > least ? its : least;
    }
    return least < replicas ? (int32_t)least : replicas;
}

bool rw_plan_has_too_few(const struct rw_plan *p)
{
    return p->isr.n < in_sync_min(p);
}

bool rw_plan_can_spare(const struct rw_plan *p, int32_t broker_id)
{
    return !rw_meta_is_candidate(p->was, broker_id) || p->isr.n > in_sync_min(p);
}

void rw_plan_leave_isr(struct rw_plan *p, int32_t broker_id)
{
    if (p->isr.n > 1)
        rw_ids_remove(&p->isr, broker_id);
}

/* Where nobody reports, or there is nothing to compare with, the last one in sync stays. */
void rw_plan_doubt(struct rw_plan *p, int32_t broker_id)
{
    if (!rw_meta_is_candidate(p->was, broker_id))
        return;
    if (rw_plan_has_reports(p) && p->replicas.n > 1)
        rw_ids_remove(&p->isr, broker_id);
    rw_plan_leave_isr(p, broker_id);
    rw_ids_remove(&p->eligible, broker_id);
    add_id(&p->last_known, broker_id);
}

bool rw_plan_give_up(struct rw_plan *p, int32_t broker_id)
{
    bool has_successor = p->isr.n > 1 || !rw_ids_have(&p->isr, broker_id);
    for (int32_t i = 0; i < p->eligible.n && rw_plan_has_reports(p); i++)
        has_successor |= rw_plan_is_eligible(p, p->eligible.id[i]);
    if (!has_successor)
        return false;
    rw_ids_remove(&p->isr, broker_id);
    rw_ids_remove(&p->eligible, broker_id);
    rw_ids_remove(&p->last_known, broker_id);
    return true;
}

/* It is where it was when it had all committed records. */
static bool keeps_its_directory(const struct rw_plan *p, int32_t id)
{
    const int32_t i = rw_meta_index_of(p->was->replicas, p->was->n_replicas, id);
    return i >= 0 && rw_plan_has_its_disk(p, id) &&
           (rw_uuid_is_zero(p->was->directories[i]) ||
            rw_uuid_eq(p->was->directories[i], directory_of(p, id)));
}

/* After a power failure of all nodes, the first broker to return leaves in-sync sets whose other
 * members only seem to run. If it were no candidate then, an election might lack its second
 * witness (recovery.c). The leader's first heartbeat ends this state (decide_heartbeat.c). */
static bool is_leader_heard(const struct rw_plan *p)
{
    const struct rw_session *s =
        p->policy->sessions ? rw_session_of(p->policy->sessions, p->leader) : NULL;
    return p->leader >= 0 && (!s || s->is_heard);
}

/* Candidates outside of the in-sync set stay while nothing can be committed without them. */
static void list_candidates(const struct rw_plan *p, struct rw_ids *eligible,
                            struct rw_ids *last_known)
{
    eligible->n = last_known->n = 0;
    if (p->recovery_state == RW_META_RECOVERING && p->leader >= 0)
        return;
    if (p->isr.n > 0 &&
        (!rw_plan_has_reports(p) || (!rw_plan_has_too_few(p) && is_leader_heard(p))))
        return;
    for (int32_t i = 0; i < p->replicas.n; i++) {
        const int32_t id = p->replicas.id[i];
        if (!rw_ids_have(&p->isr, id) && rw_meta_is_candidate(p->was, id) &&
            keeps_its_directory(p, id))
            add_id(rw_ids_have(&p->last_known, id) ? last_known : eligible, id);
    }
}

/* ---- elections ---- */

static bool is_active(const struct rw_plan *p, int32_t id)
{
    return id != p->going && (id == p->coming || rw_meta_serves(p->meta, p->policy, id));
}

bool rw_plan_is_eligible(const struct rw_plan *p, int32_t broker_id)
{
    return is_active(p, broker_id) && rw_plan_has_its_disk(p, broker_id);
}

bool rw_plan_can_take_office(const struct rw_plan *p, int32_t broker_id)
{
    return is_active(p, broker_id) && !is_lost(p, broker_id);
}

bool rw_plan_allows_unclean(const struct rw_plan *p)
{
    const struct rw_str own = setting_of(p, "unclean.leader.election.enable");
    return own.n >= 0 ? rw_str_is(own, "true") : p->policy->unclean_by_default;
}

void rw_plan_complete_reassignment(struct rw_plan *p)
{
    struct rw_ids replicas = p->replicas, isr = p->isr;
    for (int32_t i = 0; i < p->adding.n; i++)
        if (!rw_ids_have(&isr, p->adding.id[i]))
            return;
    bool drops_a_candidate = false;
    for (int32_t i = 0; i < p->removing.n; i++) {
        rw_ids_remove(&replicas, p->removing.id[i]);
        rw_ids_remove(&isr, p->removing.id[i]);
        drops_a_candidate |= rw_meta_is_candidate(p->was, p->removing.id[i]);
    }
    /* Copies that are in sync are not given up for ones that are not. */
    if (isr.n == 0 || (isr.n < p->isr.n - p->adding.n && isr.n < replicas.n))
        return;
    struct rw_plan completed = *p;
    completed.replicas = replicas;
    completed.isr = isr;
    completed.adding.n = completed.removing.n = 0;
    /* While too few are in sync, a candidate may have the second copy of committed records. */
    if (!drops_a_candidate || !rw_plan_has_too_few(&completed))
        *p = completed;
}

static bool may_lead(const struct rw_plan *p, int32_t id)
{
    return rw_ids_have(&p->isr, id) && rw_plan_is_eligible(p, id);
}

/* As a leader, from worst to best. */
enum aptness { UNABLE, AVOIDED, IN_MAINTENANCE, APT };

static enum aptness aptness_of(const struct rw_plan *p, int32_t id)
{
    if (!may_lead(p, id))
        return UNABLE;
    if (rw_links_avoid(p->policy->sessions, id))
        return AVOIDED;
    return rw_meta_in_maintenance(p->meta, id) ? IN_MAINTENANCE : APT;
}

/* Below the level that keeps the list true, it holds only where no leader has been since. */
static int32_t choose_eligible(const struct rw_plan *p)
{
    if (p->was->n_isr > 0 && !rw_plan_has_reports(p))
        return RW_NO_BROKER;
    int32_t best = RW_NO_BROKER;
    for (int32_t i = 0; i < p->eligible.n; i++)
        if (rw_ids_have(&p->replicas, p->eligible.id[i]) &&
            rw_plan_is_eligible(p, p->eligible.id[i]) &&
            (best < 0 || rw_links_avoid(p->policy->sessions, best)))
            best = p->eligible.id[i];
    return best;
}

bool rw_plan_elect(struct rw_plan *p, enum rw_election how)
{
    if (how == RW_ELECT_PREFERRED && p->replicas.n > 0 && aptness_of(p, p->replicas.id[0]) == APT)
        p->leader = p->replicas.id[0];
    for (int32_t i = 0; i < p->replicas.n && aptness_of(p, p->leader) != APT; i++)
        if (aptness_of(p, p->replicas.id[i]) > aptness_of(p, p->leader))
            p->leader = p->replicas.id[i];
    if (may_lead(p, p->leader))
        return true;
    int32_t id = choose_eligible(p);
    if (id < 0) {
        id = rw_recovery_choose(p);
        p->has_unheard = id >= 0 && rw_recovery_is_in_doubt(p, id);
    }
    if (id < 0 && (how == RW_ELECT_UNCLEAN || (id == RW_NO_BROKER && rw_plan_allows_unclean(p)))) {
        id = rw_recovery_choose_unclean(p);
        /* KIP-704: it may lack committed records, and nobody joins it until it says it is ready. */
        if (id >= 0)
            p->recovery_state = RW_META_RECOVERING;
    }
    p->leader = id >= 0 ? id : RW_META_NO_LEADER;
    if (id >= 0)
        rw_ids_set(&p->isr, &id, 1);
    return id != RW_RECOVERY_WAITS;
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
    struct rw_ids eligible, last_known;
    RW_ASSERT(p->leader < 0 || p->leader == was->leader || rw_ids_have(&p->isr, p->leader));
    rw_partition_change_record_init(&r);
    list_candidates(p, &eligible, &last_known);
    if (tell_ids(&p->isr, was->isr, was->n_isr, arena, &r.isr, &r.n_isr) ||
        tell_ids(&eligible, was->eligible, was->n_eligible, arena, &r.eligible_leader_replicas,
                 &r.n_eligible_leader_replicas) ||
        tell_ids(&last_known, was->last_known, was->n_last_known, arena, &r.last_known_elr,
                 &r.n_last_known_elr) ||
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
             !r.eligible_leader_replicas && !r.last_known_elr && !r.directories &&
             r.leader_recovery_state < 0)
        return RW_OK;
    r.has_unheard = p->has_unheard;
    r.topic_id = p->topic->id;
    r.partition_id = p->index;
    struct rw_partition_change_record *added = rw_meta_add(list, RW_PARTITION_CHANGE_RECORD);
    if (!added)
        return RW_E_NOMEM;
    *added = r;
    return RW_OK;
}

/* An empty log is on every replica. So it is as if all had been in sync, and those that are away
 * had just left. */
int rw_plan_first_eligible(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                           const struct rw_meta_topic *topic, struct rw_arena *arena,
                           struct rw_partition_record *r)
{
    struct rw_meta_partition all = {.leader = r->leader,
                                    .n_replicas = r->n_replicas,
                                    .replicas = r->replicas,
                                    .n_isr = r->n_replicas,
                                    .isr = r->replicas,
                                    .directories = r->directories};
    const struct rw_meta_topic alone = {.partitions = &all,
                                        .has_default_isr_of_2 = topic->has_default_isr_of_2,
                                        .n_configs = topic->n_configs,
                                        .configs = topic->configs};
    struct rw_plan p;
    struct rw_ids eligible, last_known;
    rw_plan_begin(&p, meta, policy, &alone, 0);
    rw_ids_set(&p.isr, r->isr, r->n_isr);
    list_candidates(&p, &eligible, &last_known);
    return tell_ids(&eligible, NULL, 0, arena, &r->eligible_leader_replicas,
                    &r->n_eligible_leader_replicas);
}
