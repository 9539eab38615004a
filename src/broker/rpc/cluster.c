/* GetCluster: nodes, disks and moves. The findings come from cluster_health.c. */
#include "admin.pb-c.h"
#include "admin/nodes.h"
#include "base/version.h"
#include "broker/rpc/cluster_health.h"
#include "broker/rpc/cold.h"
#include "broker/rpc/methods.h"
#include "meta/disk.h"
#include "meta/maintenance.h"
#include "meta/move_progress.h"

enum { MOVES_MAX = 1000 };

struct looking {
    struct rw_rpc_examination exam;
    struct rw_rpc_request *addresses;
    Pb__GetClusterResponse out;
};

static void describe_disk(Pb__Node *node, const struct rw_describe_log_dirs_response_dir *d)
{
    int64_t stored = 0;
    if (d->total_bytes >= 0 && d->usable_bytes >= 0) {
        RW_PB_SET(node, disk_bytes, d->total_bytes);
        RW_PB_SET(node, free_bytes, d->usable_bytes);
    }
    for (int32_t i = 0; i < d->n_topics; i++)
        for (int32_t k = 0; k < d->topics[i].n_partitions; k++)
            stored += d->topics[i].partitions[k].partition_size;
    if (!d->error_code)
        RW_PB_SET(node, stored_bytes, stored);
}

static void describe_node(struct rw_rpc_call *call, const struct looking *l, Pb__Node *node,
                          const struct rw_meta_broker *b)
{
    const struct rw_describe_cluster_response *known = l->addresses->response;
    const struct rw_describe_log_dirs_response *disks = NULL;
    bool was_asked = false;
    node->id = b->id;
    node->host = b->host;
    node->port = b->port;
    node->rack = b->rack ? b->rack : "";
    node->fenced = b->fenced;
    node->maintenance = rw_meta_in_maintenance(rw_rpc_meta(call), b->id);
    node->drained = rw_meta_is_drained(rw_rpc_meta(call), b->id);
    for (int32_t i = 0; known && i < known->n_brokers; i++)
        if (known->brokers[i].broker_id == b->id && known->brokers[i].port > 0) {
            node->host = rw_rpc_text(call, known->brokers[i].host);
            node->port = known->brokers[i].port;
        }
    for (size_t i = 0; i < l->exam.disks.n; i++)
        if (l->exam.disks.asks[i]->node == b->id) {
            disks = l->exam.disks.asks[i]->response;
            was_asked = true;
        }
    node->up = !b->fenced && (disks || !was_asked);
    if (disks && disks->n_results > 0)
        describe_disk(node, disks->results);
    const struct rw_disk disk = disks ? rw_disk_told(disks) : (struct rw_disk){0};
    if (disk.size > 0)
        RW_PB_SET(node, room_bytes, disk.room > 0 ? disk.room : 0);
}

static const struct rw_describe_log_dirs_response *disks_of(void *looking, int32_t broker)
{
    const struct rw_rpc_round *round = &((const struct looking *)looking)->exam.disks;
    for (size_t i = 0; i < round->n; i++)
        if (round->asks[i]->node == broker)
            return round->asks[i]->response;
    return NULL;
}

static void describe_progress(struct rw_rpc_call *call, Pb__Move *m,
                              const struct rw_meta_partition *p)
{
    const struct rw_move move = {.topic = rw_str(m->topic),
                                 .index = m->partition,
                                 .leader = p->leader,
                                 .n_adding = p->n_adding,
                                 .n_isr = p->n_isr,
                                 .adding = p->adding,
                                 .isr = p->isr};
    const struct rw_move_progress progress = rw_move_progress(&move, disks_of, call->state);
    if (progress.bytes >= 0)
        RW_PB_SET(m, bytes, progress.bytes);
    if (progress.copied >= 0)
        RW_PB_SET(m, copied_bytes, progress.copied);
    m->obstacle = rw_rpc_text(call, rw_str(progress.obstacle));
}

static void add_move(struct rw_rpc_call *call, Pb__GetClusterResponse *out,
                     const struct rw_meta_topic *t, int32_t index)
{
    const struct rw_meta_partition *p = &t->partitions[index];
    Pb__Move *m = out->n_moves < MOVES_MAX ? rw_rpc_new(call, &pb__move__descriptor) : NULL;
    if (!m)
        return;
    m->topic = t->name;
    m->partition = index;
    if (p->leader >= 0)
        RW_PB_SET(m, leader, p->leader);
    m->replicas = rw_rpc_ids(call, p->replicas, p->n_replicas, &m->n_replicas);
    m->adding = rw_rpc_ids(call, p->adding, p->n_adding, &m->n_adding);
    m->removing = rw_rpc_ids(call, p->removing, p->n_removing, &m->n_removing);
    describe_progress(call, m, p);
    out->moves[out->n_moves++] = m;
}

static void count_partitions(struct rw_rpc_call *call, Pb__GetClusterResponse *out)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_name, &at)); out->topics++)
        for (int32_t i = 0; i < t->n_partitions; i++, out->partitions++) {
            const struct rw_meta_partition *p = &t->partitions[i];
            for (size_t b = 0; b < out->n_nodes; b++) {
                out->nodes[b]->leaders += p->leader == out->nodes[b]->id;
                out->nodes[b]->replicas +=
                    rw_meta_has_id(p->replicas, p->n_replicas, out->nodes[b]->id);
            }
            if ((p->n_adding || p->n_removing) &&
                rw_rpc_may(call, RW_API_METADATA, RW_ON_TOPIC, t->name))
                add_move(call, out, t, i);
        }
}

static void describe_cluster(struct rw_rpc_call *call)
{
    const struct rw_meta *meta = rw_rpc_meta(call);
    struct looking *l = call->state;
    const struct rw_describe_cluster_response *known = l->addresses->response;
    Pb__GetClusterResponse *out = &l->out;
    pb__get_cluster_response__init(out);
    out->moves = rw_rpc_array(call, MOVES_MAX, sizeof(Pb__Move *));
    out->nodes = rw_rpc_list(call, &pb__node__descriptor, meta->n_brokers);
    if (call->has_ended)
        return;
    out->cluster_id = known ? rw_rpc_text(call, known->cluster_id) : "";
    out->node_id = rw_rpc_here(call);
    out->version = ROLLWAY_VERSION;
    out->user = rw_rpc_text(call, rw_str(call->caller.who.name));
    out->can_change = !call->caller.limits.why_no_changes;
    for (; out->n_nodes < meta->n_brokers; out->n_nodes++)
        describe_node(call, l, out->nodes[out->n_nodes], &meta->brokers[out->n_nodes]);
    count_partitions(call, out);
    out->cold = rw_rpc_cold_of_cluster(call, &l->exam.disks);
    rw_rpc_judge(call, &l->exam, out);
    rw_rpc_reply(call, out);
}

void rw_rpc_get_cluster(struct rw_rpc_call *call)
{
    struct looking *l = call->state = rw_rpc_array(call, 1, sizeof(*l));
    if (!l)
        return;
    rw_rpc_examine(call, &l->exam);
    l->addresses =
        rw_rpc_ask_admin(call, rw_rpc_here(call),
                         rw_build_describe_cluster(&call->arena, RW_WITH_FENCED), RW_RPC_WRITE_US);
    rw_rpc_then(call, describe_cluster);
}
