/*
 * Settled: all nodes serve, every partition has a leader and all of its replicas in sync, all that
 * was written is committed everywhere, no transaction is open, and nobody has a replica too many.
 */
#include "sim/checks/settled.h"

#include <inttypes.h>
#include <stdio.h>
#include "broker/metadata/view.h"
#include "meta/maintenance.h"
#include "sim/checks/metadata.h"
#include "sim/checks/quorum.h"
#include "sim/checks/replicas.h"

static char words[200];

#define BECAUSE(...) (snprintf(words, sizeof(words), __VA_ARGS__), words)

static const char *why_replica_unsettled(const struct rw_sim_history *h,
                                         const struct rw_meta_partition *m, int node)
{
    const struct rw_partition *p = rw_sim_replica_at(node, h);
    bool is_replica = false;
    for (int32_t i = 0; i < m->n_replicas; i++)
        is_replica |= m->replicas[i] == node;
    if (is_replica != (p != NULL))
        return BECAUSE("node %d %s %s", node, p ? "still has" : "lacks", h->name);
    if (!p)
        return NULL;
    const struct rw_part *part = &p->part;
    if ((part->offline) || part->leader_epoch != m->leader_epoch)
        return BECAUSE("%s on node %d is %s", h->name, node,
                       (part->offline) ? "offline" : "in an old epoch");
    /* The job may have changed the files, and the replica learns that only when it ends. */
    if (p->files.state == RW_FILES_OPENING || p->files.state == RW_FILES_CUTTING)
        return BECAUSE("%s on node %d is being opened or truncated", h->name, node);
    if (p->damage.repair || part->has_hole || p->damage.has_former)
        return BECAUSE("%s on node %d is not repaired, or keeps its former copy", h->name, node);
    if (part->end != part->high_watermark || part->end < h->end ||
        rw_part_last_stable(part) != part->end)
        return BECAUSE("%s on node %d ends at %" PRId64 ", with the high watermark at %" PRId64
                       " and stable below %" PRId64 "; committed is all below %" PRId64,
                       h->name, node, part->end, part->high_watermark, rw_part_last_stable(part),
                       h->end);
    return NULL;
}

static const char *why_out_of_sync(const struct rw_sim_history *h,
                                   const struct rw_meta_partition *m)
{
    const struct rw_partition *leader = m->leader < 0 ? NULL : rw_sim_replica_at(m->leader, h);
    for (int32_t i = 0; leader && i < leader->part.isr.n_followers; i++) {
        const struct rw_part_follower *f = &leader->part.isr.followers[i];
        if (!f->in_sync)
            return BECAUSE("%d is not in sync with %s; its leader has it at %" PRId64 " of %" PRId64
                           ", with the broker epoch %" PRId64 " of %" PRId64 "%s, proposal %d",
                           f->id, h->name, f->end, leader->part.end, f->broker_epoch, f->live_epoch,
                           f->keeps_up ? ", keeping up" : "", leader->part.isr.proposal);
    }
    return BECAUSE("%s has the leader %d and %d of %d replicas in sync", h->name, m->leader,
                   m->n_isr, m->n_replicas);
}

static bool is_led_in_maintenance(const struct rw_meta_partition *m)
{
    const struct rw_meta *meta = &rw_sim_node(1)->shards[0]->view->meta;
    for (int32_t i = 0; i < m->n_isr && rw_meta_in_maintenance(meta, m->leader); i++)
        if (!rw_meta_in_maintenance(meta, m->isr[i]))
            return true;
    return false;
}

static const char *why_topic_unsettled(enum rw_sim_topic topic, const struct rw_meta_topic *t)
{
    for (int32_t i = 0; t && i < t->n_partitions; i++) {
        const struct rw_meta_partition *m = &t->partitions[i];
        const struct rw_sim_history *h = rw_sim_history(topic, t->id, i);
        if (m->leader < 0 || m->n_isr != m->n_replicas || m->n_adding + m->n_removing > 0)
            return why_out_of_sync(h, m);
        if (is_led_in_maintenance(m))
            return BECAUSE("%s is led by %d, which is in maintenance", h->name, m->leader);
        if (h->decided != h->end)
            return BECAUSE("%s has an open transaction at %" PRId64, h->name, h->decided);
        for (int node = 1; node <= rw_sim_plan.n_brokers; node++)
            if (why_replica_unsettled(h, m, node))
                return words;
    }
    return NULL;
}

const char *rw_sim_why_unsettled(void)
{
    for (int node = 1; node <= rw_sim_plan.n_nodes; node++)
        if (!rw_sim_node(node)->is_ready)
            return BECAUSE("node %d is not ready", node);
    if (rw_sim_why_quorum_unsettled())
        return rw_sim_why_quorum_unsettled();
    const struct rw_meta *meta = &rw_sim_node(1)->shards[0]->view->meta;
    for (enum rw_sim_topic topic = 0; topic < RW_SIM_TOPICS; topic++)
        if (why_topic_unsettled(topic, rw_meta_topic(meta, rw_str(rw_sim_topics[topic].name))))
            return words;
    return rw_sim_why_images_differ();
}

static int suspicion(const struct rw_sim_history *h)
{
    const int odd = rw_sim_plan.odd_node;
    const struct rw_partition *p = odd && h->state.leader == odd ? rw_sim_replica_at(odd, h) : NULL;
    return h->state.leader < 0                                          ? 4
           : __builtin_popcount(h->state.isr) < rw_sim_plan.in_sync_min ? 3
           : p ? 1 + (p->part.offline || p->part.end != p->part.high_watermark)
               : 0;
}

const char *rw_sim_why_waiting(const char *client)
{
    const struct rw_sim_history *worst = NULL;
    for (enum rw_sim_topic topic = 0; topic < RW_SIM_TOPICS; topic++) {
        for (int32_t i = 0; i < rw_sim_topics[topic].n_partitions; i++) {
            const struct rw_sim_history *h = rw_sim_history_find(topic, i);
            if (h && suspicion(h) > (worst ? suspicion(worst) : 0))
                worst = h;
        }
    }
    return worst ? BECAUSE(
                       "%s waits; %s has the leader %d and the in-sync set %#x; the odd node is %d",
                       client, worst->name, worst->state.leader, worst->state.isr,
                       rw_sim_plan.odd_node)
                 : BECAUSE("%s waits", client);
}

static bool is_link_blocked(int node, bool is_inbound)
{
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        if (rw_sim_weather()->is_blocked[is_inbound ? id : node][is_inbound ? node : id])
            return true;
    return false;
}

static bool can_report(const struct rw_sim_node *n, const struct rw_sim_history *h)
{
    if (!n->process.is_alive || !n->is_ready || n->volume.hangs || is_link_blocked(n->id, false))
        return false;
    const struct rw_partition *p = rw_sim_replica_at(n->id, h);
    return !(n->stays_full && p && rw_partition_is_recovering(p)); /* recovery may need space */
}

/* Nobody can copy these records, and nobody knows whether an earlier leader has committed them. */
static bool has_unreachable_records(int node, const struct rw_sim_history *h)
{
    const struct rw_partition *p = rw_sim_replica_at(node, h);
    return p && is_link_blocked(node, true) && !rw_part_knows_high_watermark(&p->part);
}

static bool needs_node(const struct rw_sim_history *h, int node)
{
    const unsigned own = 1u << node, trusted = h->state.isr | h->state.eligible;
    const bool is_second_witness = (trusted | h->state.last_known) & own && !(trusted & ~own) &&
                                   __builtin_popcount(h->state.last_known & ~own) == 1;
    return is_second_witness && ((h->state.leader < 0 && !can_report(rw_sim_node(node), h)) ||
                                 has_unreachable_records(node, h));
}

bool rw_sim_election_needs_odd_node(void)
{
    for (enum rw_sim_topic topic = 0; topic < RW_SIM_TOPICS && rw_sim_plan.odd_node; topic++) {
        for (int32_t i = 0; i < rw_sim_topics[topic].n_partitions; i++) {
            const struct rw_sim_history *h = rw_sim_history_find(topic, i);
            if (h && needs_node(h, rw_sim_plan.odd_node))
                return true;
        }
    }
    return false;
}

static void audit_node(void *arg)
{
    struct rw_sim_node *n = arg;
    for (int i = 0; i < n->n_shards; i++) {
        struct rw_partition *p;
        for (size_t at = 0; (p = rw_partitions_each(n->shards[i], &at));)
            rw_sim_audit_replica(n, p);
    }
}

void rw_sim_check_settled(void)
{
    for (int node = 1; node <= rw_sim_plan.n_brokers; node++)
        rw_sim_process_call(&rw_sim_node(node)->process, audit_node, rw_sim_node(node));
}
