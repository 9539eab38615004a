/* Does what `rollway cluster quorum add` and `remove` do. Refusals are part of the game. */
#include "sim/clients/work.h"

/* NULL: no answer that counts. */
static const struct rw_describe_quorum_response_partition *describe_quorum(struct rw_sim_client *c)
{
    struct rw_describe_quorum_request request = {
        .n_topics = 1,
        .topics = &(struct rw_describe_quorum_request_topic){
            .topic_name = RW_STR_LIT("__cluster_metadata"),
            .n_partitions = 1,
            .partitions = &(struct rw_describe_quorum_request_partition){0}}};
    const struct rw_describe_quorum_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_DESCRIBE_QUORUM, 2, &request);
    if (RW_SIM_ERROR("DescribeQuorum", r, error_code) ||
        RW_SIM_ERROR("DescribeQuorum", r, topics[0].partitions[0].error_code))
        return NULL;
    return &r->topics[0].partitions[0];
}

static void add_voter(struct rw_sim_client *c,
                      const struct rw_describe_quorum_response_replica_state *node)
{
    struct rw_add_raft_voter_request request = {.cluster_id = RW_STR_NULL,
                                                .timeout_ms = rw_sim_timeout_ms(),
                                                .voter_id = node->replica_id,
                                                .voter_directory_id = node->replica_directory_id};
    const struct rw_add_raft_voter_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_ADD_RAFT_VOTER, 0, &request);
    if (!RW_SIM_ERROR("AddRaftVoter", r, error_code))
        rw_sim_tell("has added the voter %d", node->replica_id);
}

static void remove_voter(struct rw_sim_client *c,
                         const struct rw_describe_quorum_response_replica_state *node)
{
    struct rw_remove_raft_voter_request request = {.cluster_id = RW_STR_NULL,
                                                   .voter_id = node->replica_id,
                                                   .voter_directory_id =
                                                       node->replica_directory_id};
    const struct rw_remove_raft_voter_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_REMOVE_RAFT_VOTER, 0, &request);
    if (!RW_SIM_ERROR("RemoveRaftVoter", r, error_code))
        rw_sim_tell("has removed the voter %d", node->replica_id);
}

static bool change_step(struct rw_sim_client *c, void *state)
{
    (void)state;
    const struct rw_describe_quorum_response_partition *q = describe_quorum(c);
    if (!q || rw_sim_is_finishing())
        return q != NULL;
    const int id = rw_sim_any_controller();
    for (int32_t i = 0; i < q->n_current_voters; i++)
        if (q->current_voters[i].replica_id == id && rw_sim_chance(60))
            remove_voter(c, &q->current_voters[i]);
    for (int32_t i = 0; i < q->n_observers; i++)
        if (q->observers[i].replica_id == id)
            add_voter(c, &q->observers[i]);
    return true;
}

void rw_sim_change_voters(struct rw_sim_client *c)
{
    rw_sim_take_steps(c, change_step, NULL);
}
