/* GetQuorum, ElectLeaders, MovePartition and CancelMove: who leads, and where replicas are. This
 * broker's handlers take all of them to the controller. */
#include "admin.pb-c.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/to_brokers.h"

enum { CONTROLLER_MS = 30000 };

/* ---- GetQuorum ---- */

/* The times are by the leader's clock, and its own last fetch is the present. */
static void describe_voters(struct rw_rpc_call *call, Pb__GetQuorumResponse *out,
                            const struct rw_describe_quorum_response_partition *log)
{
    int64_t now_ms = -1;
    for (int32_t i = 0; i < log->n_current_voters; i++)
        if (log->current_voters[i].replica_id == log->leader_id)
            now_ms = log->current_voters[i].last_fetch_timestamp;
    out->voters = rw_rpc_list(call, &pb__voter__descriptor, (size_t)log->n_current_voters);
    for (int32_t i = 0; out->voters && i < log->n_current_voters; i++) {
        const int64_t end = log->current_voters[i].log_end_offset;
        const int64_t fetched_ms = log->current_voters[i].last_fetch_timestamp;
        Pb__Voter *v = out->voters[out->n_voters++];
        v->id = log->current_voters[i].replica_id;
        if (end >= 0)
            RW_PB_SET(v, lag, end < log->high_watermark ? log->high_watermark - end : 0);
        if (fetched_ms >= 0 && now_ms >= 0)
            RW_PB_SET(v, silent_ms, fetched_ms < now_ms ? now_ms - fetched_ms : 0);
    }
}

static void answer_quorum(struct rw_rpc_call *call)
{
    const struct rw_describe_quorum_response *m = ((struct rw_rpc_request *)call->state)->response;
    const struct rw_describe_quorum_response_partition *log =
        m && !m->error_code && m->n_topics > 0 && m->topics->n_partitions > 0
            ? m->topics->partitions
            : NULL;
    Pb__GetQuorumResponse out = PB__GET_QUORUM_RESPONSE__INIT;
    if (!log || log->error_code || log->leader_id < 0) {
        rw_rpc_fail(call, RW_RPC_UNAVAILABLE, "no controller answers");
        return;
    }
    out.leader = log->leader_id;
    out.epoch = log->leader_epoch;
    describe_voters(call, &out, log);
    rw_rpc_reply(call, &out);
}

void rw_rpc_get_quorum(struct rw_rpc_call *call)
{
    struct rw_describe_quorum_request_partition log = {0};
    struct rw_describe_quorum_request_topic topic = {RW_STR_LIT("__cluster_metadata"), 1, &log};
    call->state = rw_rpc_ask(call, rw_rpc_here(call), RW_API_DESCRIBE_QUORUM, 1,
                             &(struct rw_describe_quorum_request){.n_topics = 1, .topics = &topic},
                             rw_config_broker(call->shard->config)->is_clustered ? RW_RPC_LOOK_US
                                                                                 : RW_RPC_WRITE_US);
    rw_rpc_then(call, answer_quorum);
}

/* ---- ElectLeaders ---- */

static void leaders_were_elected(struct rw_rpc_call *call)
{
    const struct rw_elect_leaders_response *m = rw_rpc_answer_of(call, call->state);
    Pb__ElectLeadersResponse out = PB__ELECT_LEADERS_RESPONSE__INIT;
    if (!m || !rw_rpc_is_accepted(call, m->error_code, RW_STR_NULL))
        return;
    for (int32_t i = 0; i < m->n_replica_election_results; i++) {
        const struct rw_elect_leaders_response_topic *t = &m->replica_election_results[i];
        for (int32_t k = 0; k < t->n_partition_result; k++) {
            const struct rw_elect_leaders_response_partition *p = &t->partition_result[k];
            const struct rw_str why =
                p->error_message.n > 0 ? p->error_message : rw_str(rw_kerr_text(p->error_code));
            out.elected += !p->error_code;
            if (!p->error_code || p->error_code == RW_KERR_ELECTION_NOT_NEEDED)
                continue;
            out.failed++;
            RW_RPC_FINDING(call, &out, problems, "%.*s-%d: %.*s", t->topic.n, t->topic.p,
                           p->partition_id, why.n, why.p);
        }
    }
    rw_rpc_reply(call, &out);
}

static void choose_partitions(struct rw_rpc_call *call, const Pb__ElectLeadersRequest *in,
                              struct rw_elect_leaders_request_topic_partition *ret)
{
    const struct rw_meta_topic *t = rw_rpc_topic(call, in->topic);
    if (!t)
        return;
    const int32_t n = in->n_partitions ? (int32_t)in->n_partitions : t->n_partitions;
    *ret = (struct rw_elect_leaders_request_topic_partition){
        rw_str(in->topic), n, rw_rpc_array(call, (size_t)n, sizeof(int32_t))};
    for (int32_t i = 0; !call->has_ended && i < n; i++) {
        ret->partitions[i] = in->n_partitions ? in->partitions[i] : i;
        rw_rpc_has_partition(call, t, ret->partitions[i]);
    }
}

void rw_rpc_elect_leaders(struct rw_rpc_call *call)
{
    const Pb__ElectLeadersRequest *in = call->in;
    struct rw_elect_leaders_request_topic_partition chosen = {0};
    if (*in->topic)
        choose_partitions(call, in, &chosen);
    else if (in->unclean || in->n_partitions)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "%s a topic",
                    in->unclean ? "an unclean election needs" : "partitions need");
    const struct rw_elect_leaders_request request = {.election_type = (int8_t)in->unclean,
                                                     .n_topic_partitions = *in->topic ? 1 : -1,
                                                     .topic_partitions = &chosen,
                                                     .timeout_ms = CONTROLLER_MS};
    call->state =
        rw_rpc_ask_controller(call, RW_API_ELECT_LEADERS, 2, &request, leaders_were_elected);
}

/* ---- MovePartition and CancelMove ---- */

static void partition_was_reassigned(struct rw_rpc_call *call)
{
    const struct rw_alter_partition_reassignments_response *m = rw_rpc_answer_of(call, call->state);
    if (!m || !rw_rpc_is_accepted(call, m->error_code, m->error_message))
        return;
    const struct rw_alter_partition_reassignments_response_partition *p =
        m->n_responses > 0 && m->responses->n_partitions > 0 ? m->responses->partitions : NULL;
    if (!p)
        rw_rpc_fail_kafka(call, RW_KERR_UNKNOWN_SERVER_ERROR, RW_STR_NULL);
    else if (rw_rpc_is_accepted(call, p->error_code, p->error_message))
        rw_rpc_reply(call, NULL);
}

static void reassign_partition(struct rw_rpc_call *call, const char *topic,
                               struct rw_alter_partition_reassignments_request_partition p)
{
    const struct rw_meta_topic *t = rw_rpc_topic(call, topic);
    struct rw_alter_partition_reassignments_request_topic row = {rw_str(topic), 1, &p};
    const struct rw_alter_partition_reassignments_request request = {
        .timeout_ms = CONTROLLER_MS, .allow_replication_factor_change = true, 1, &row};
    if (t && rw_rpc_has_partition(call, t, p.partition_index))
        call->state = rw_rpc_ask_controller(call, RW_API_ALTER_PARTITION_REASSIGNMENTS, 0, &request,
                                            partition_was_reassigned);
}

void rw_rpc_move_partition(struct rw_rpc_call *call)
{
    const Pb__MovePartitionRequest *in = call->in;
    if (!in->n_replicas)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "replicas is missing");
    reassign_partition(call, in->topic,
                       (struct rw_alter_partition_reassignments_request_partition){
                           in->partition, (int32_t)in->n_replicas, in->replicas});
}

void rw_rpc_cancel_move(struct rw_rpc_call *call)
{
    const Pb__CancelMoveRequest *in = call->in;
    reassign_partition(call, in->topic,
                       (struct rw_alter_partition_reassignments_request_partition){
                           in->partition, .n_replicas = -1});
}
