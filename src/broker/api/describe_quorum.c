/* DescribeQuorum (KIP-595, KIP-836, KIP-853): this broker is the metadata log's only voter. */
#include "broker/api/api.h"

static bool describe_metadata_log(struct rw_request *req,
                                  struct rw_describe_quorum_response_partition *p)
{
    struct rw_log *log =
        req->shard->broker->tour->store.log; /* any thread may read its positions */
    p->current_voters = rw_api_array(req, 1, sizeof(*p->current_voters));
    if (!p->current_voters)
        return false;
    p->leader_id = rw_api_config(req)->node_id;
    p->leader_epoch = rw_log_latest_epoch(log) > 0 ? rw_log_latest_epoch(log) : 0;
    p->high_watermark = rw_log_durable(log);
    struct rw_describe_quorum_response_replica_state *voter =
        &p->current_voters[p->n_current_voters++];
    voter->replica_id = p->leader_id;
    voter->replica_directory_id = req->shard->broker->store->identity.directory_id;
    voter->log_end_offset = rw_log_end(log);
    voter->last_fetch_timestamp = voter->last_caught_up_timestamp = rw_shard_wall_ms(req->shard);
    return true;
}

static bool describe_topic(struct rw_request *req,
                           const struct rw_describe_quorum_request_topic *in,
                           struct rw_describe_quorum_response_topic *out)
{
    out->topic_name = in->topic_name;
    out->partitions = rw_api_array(req, in->n_partitions, sizeof(*out->partitions));
    for (int32_t i = 0; out->partitions && i < in->n_partitions; i++) {
        struct rw_describe_quorum_response_partition *p = &out->partitions[out->n_partitions++];
        rw_describe_quorum_response_partition_init(p);
        p->partition_index = in->partitions[i].partition_index;
        if (p->partition_index != 0 || !rw_str_is(in->topic_name, "__cluster_metadata")) {
            p->error_code = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
            p->error_message = RW_STR_LIT("Only __cluster_metadata-0 has a quorum");
        } else if (!describe_metadata_log(req, p)) {
            return false;
        }
    }
    return out->partitions != NULL;
}

/* There is no controller listener: names the one that the request came by. */
static bool describe_node(struct rw_request *req, struct rw_describe_quorum_response *out)
{
    const struct rw_broker_config *config = rw_api_config(req);
    struct rw_describe_quorum_response_listener *l = rw_api_array(req, 1, sizeof(*l));
    int32_t port;
    out->nodes = rw_api_array(req, 1, sizeof(*out->nodes));
    if (!l || !out->nodes || !rw_api_advertised(req, config->node_id, &l->host, &port))
        return false;
    l->name = rw_arena_str(&req->arena, config->listeners[rw_conn_listener(req->conn)].name);
    l->port = (uint16_t)port;
    out->nodes[out->n_nodes++] = (struct rw_describe_quorum_response_node){
        .node_id = config->node_id, .n_listeners = 1, .listeners = l};
    return l->name.n >= 0;
}

void rw_handle_describe_quorum(struct rw_request *req)
{
    const struct rw_describe_quorum_request *in = req->in;
    struct rw_describe_quorum_response *out = req->out;
    out->topics = rw_api_array(req, in->n_topics, sizeof(*out->topics));
    bool fine = out->topics && describe_node(req, out);
    for (int32_t i = 0; fine && i < in->n_topics; i++)
        fine = describe_topic(req, &in->topics[i], &out->topics[out->n_topics++]);
    rw_api_answer(req, fine);
}
