/* A member of the one group that reads RW_SIM_SOURCE, by the classic protocol or by KIP-848. */
#include "base/assert.h"
#include "base/map.h"
#include "sim/clients/work.h"

enum { GENERATIONS = 1024, SESSION_MS = 1000, REMOVALS_MAX = 5 };

/* Hashes of member ids; 0: nobody. */
static uint64_t owners[GENERATIONS][RW_SIM_PARTITIONS];

void rw_sim_members_begin(void)
{
    memset(owners, 0, sizeof(owners));
}

static void take_partitions(struct rw_sim_member *m, int32_t generation, unsigned owned)
{
    if (owned != m->owned || generation != m->generation)
        rw_sim_tell("owns the set %u in generation %d", owned, generation);
    m->n_changes += owned != m->owned;
    m->generation = generation;
    m->owned = owned;
    for (int32_t i = 0; i < RW_SIM_PARTITIONS && generation < GENERATIONS; i++) {
        if (!(owned >> i & 1))
            continue;
        uint64_t *owner = &owners[generation][i];
        RW_SIM_CHECK(!*owner || *owner == rw_hash_str(m->id),
                     "two owners: partition %d in generation %d", i, generation);
        *owner = rw_hash_str(m->id);
    }
}

static bool is_accepted(struct rw_sim_member *m, int16_t error)
{
    if (error == RW_KERR_UNKNOWN_MEMBER_ID || error == RW_KERR_FENCED_MEMBER_EPOCH)
        m->id = RW_STR_LIT("");
    m->n_removals += error == RW_KERR_UNKNOWN_MEMBER_ID;
    if (error && !rw_kerr_retriable(error))
        take_partitions(m, 0, 0);
    return !error;
}

/* ---- classic ---- */

static bool sync_group(struct rw_sim_client *c, struct rw_sim_member *m, int node,
                       const struct rw_join_group_response *joined)
{
    size_t n = (size_t)joined->n_members;
    uint8_t *sets = rw_arena_zalloc(&c->arena, n + 1);
    struct rw_sync_group_request_assignment *assignments =
        rw_arena_array(&c->arena, n + 1, sizeof(*assignments));
    RW_ASSERT(sets && assignments);
    for (int i = 0; i < RW_SIM_PARTITIONS && n; i++)
        sets[rw_sim_below((int)n)] |= (uint8_t)(1 << i);
    for (size_t i = 0; i < n; i++)
        assignments[i] = (struct rw_sync_group_request_assignment){joined->members[i].member_id,
                                                                   rw_slice(&sets[i], 1)};
    struct rw_sync_group_request request = {.group_id = rw_str(m->group),
                                            .generation_id = joined->generation_id,
                                            .member_id = m->id,
                                            .group_instance_id = RW_STR_NULL,
                                            .n_assignments = (int32_t)n,
                                            .assignments = assignments};
    const struct rw_sync_group_response *r = rw_sim_call(c, node, RW_API_SYNC_GROUP, 4, &request);
    if (!is_accepted(m, RW_SIM_ERROR("SyncGroup", r, error_code)))
        return false;
    take_partitions(m, joined->generation_id, r->assignment.n ? r->assignment.p[0] : 0);
    return true;
}

/* A member sends no heartbeat during a transaction. With distant brokers and slow disks, that can
 * take longer than the timeouts, and two members would displace each other for ever. So one that
 * keeps being removed gets longer timeouts, as it would from its operator. */
static int32_t session_timeout_ms(const struct rw_sim_member *m)
{
    return SESSION_MS * (rw_sim_has(RW_SIM_FAR) && m->n_removals >= REMOVALS_MAX ? 4 : 1);
}

static bool join_group(struct rw_sim_client *c, struct rw_sim_member *m, int node)
{
    struct rw_join_group_request request = {.group_id = rw_str(m->group),
                                            .session_timeout_ms = session_timeout_ms(m),
                                            .rebalance_timeout_ms = session_timeout_ms(m) / 2,
                                            .member_id = m->id,
                                            .group_instance_id = RW_STR_NULL,
                                            .protocol_type = RW_STR_LIT("sets"),
                                            .n_protocols = 1,
                                            .protocols = &(struct rw_join_group_request_protocol){
                                                RW_STR_LIT("random"), rw_slice("", 0)}};
    for (;;) {
        const struct rw_join_group_response *r =
            rw_sim_call(c, node, RW_API_JOIN_GROUP, 6, &request);
        int16_t error = RW_SIM_ERROR("JoinGroup", r, error_code);
        if (r && (!error || error == RW_KERR_MEMBER_ID_REQUIRED))
            request.member_id = m->id = r->member_id;
        if (error != RW_KERR_MEMBER_ID_REQUIRED)
            return is_accepted(m, error) && r && sync_group(c, m, node, r);
    }
}

static bool stay_classic_member(struct rw_sim_client *c, struct rw_sim_member *m, int node)
{
    if (m->generation) {
        struct rw_heartbeat_request request = {.group_id = rw_str(m->group),
                                               .generation_id = m->generation,
                                               .member_id = m->id,
                                               .group_instance_id = RW_STR_NULL};
        const struct rw_heartbeat_response *r = rw_sim_call(c, node, RW_API_HEARTBEAT, 4, &request);
        if (is_accepted(m, RW_SIM_ERROR("Heartbeat", r, error_code)))
            return true;
    }
    return !m->generation && join_group(c, m, node);
}

/* ---- KIP-848 ---- */

static unsigned set_of(const struct rw_consumer_group_heartbeat_response_assignment *a)
{
    unsigned set = 0;
    for (int32_t t = 0; t < a->n_topic_partitions; t++)
        for (int32_t i = 0; i < a->topic_partitions[t].n_partitions; i++)
            set |= 1u << a->topic_partitions[t].partitions[i];
    return set;
}

static bool stay_consumer_member(struct rw_sim_client *c, struct rw_sim_member *m, int node)
{
    if (m->id.n == 0)
        m->id = rw_str(rw_arena_printf(&c->arena, "member-%d", rw_sim_next_serial()));
    int32_t partitions[RW_SIM_PARTITIONS];
    struct rw_consumer_group_heartbeat_request_topic_partition owned = {
        .topic_id = c->routes[RW_SIM_SOURCE].id, .partitions = partitions};
    for (int32_t i = 0; i < RW_SIM_PARTITIONS; i++)
        if (m->owned >> i & 1)
            partitions[owned.n_partitions++] = i;
    struct rw_str topic = rw_str(rw_sim_topics[RW_SIM_SOURCE].name);
    struct rw_consumer_group_heartbeat_request request;
    rw_consumer_group_heartbeat_request_init(&request);
    request.group_id = rw_str(m->group);
    request.member_id = m->id;
    request.member_epoch = m->generation;
    request.rebalance_timeout_ms = SESSION_MS;
    request.n_subscribed_topic_names = 1;
    request.subscribed_topic_names = &topic;
    request.n_topic_partitions = m->owned != 0;
    request.topic_partitions = &owned;
    const struct rw_consumer_group_heartbeat_response *r =
        rw_sim_call(c, node, RW_API_CONSUMER_GROUP_HEARTBEAT, 1, &request);
    if (!is_accepted(m, RW_SIM_ERROR("ConsumerGroupHeartbeat", r, error_code)) || !r)
        return false;
    take_partitions(m, r->member_epoch, r->assignment ? set_of(r->assignment) : m->owned);
    return true;
}

bool rw_sim_stay_member(struct rw_sim_client *c, struct rw_sim_member *m)
{
    if (rw_uuid_is_zero(c->routes[RW_SIM_SOURCE].id) && rw_sim_leader(c, RW_SIM_SOURCE, 0) <= 0)
        return false;
    int node = rw_sim_coordinator(c, RW_SIM_GROUP, m->group);
    return node > 0 && (rw_sim_plan.has_consumer_protocol ? stay_consumer_member(c, m, node)
                                                          : stay_classic_member(c, m, node));
}
