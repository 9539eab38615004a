/* Brokers see only what the controller has committed, so each state of a partition is for good. */
#include "sim/checks/metadata.h"

#include <inttypes.h>
#include "broker/metadata/view.h"
#include "sim/checks/replicas.h"

static unsigned set_of(const int32_t *ids, int32_t n)
{
    unsigned set = 0;
    for (int32_t i = 0; i < n; i++)
        set |= 1u << ids[i];
    return set;
}

static struct rw_sim_state state_of(const struct rw_meta_partition *m)
{
    return (struct rw_sim_state){.partition_epoch = m->partition_epoch,
                                 .leader = m->leader,
                                 .leader_epoch = m->leader_epoch,
                                 .replicas = set_of(m->replicas, m->n_replicas),
                                 .isr = set_of(m->isr, m->n_isr),
                                 .eligible = set_of(m->eligible, m->n_eligible),
                                 .last_known = set_of(m->last_known, m->n_last_known),
                                 .removing = set_of(m->removing, m->n_removing)};
}

static uint64_t hash_state(const struct rw_meta_partition *m)
{
    struct rw_sim_state state = state_of(m);
    return rw_hash(&state, sizeof(state)) | 1;
}

static void check_state(const struct rw_sim_history *h, const struct rw_meta *meta,
                        const struct rw_sim_state *s)
{
    RW_SIM_CHECK((s->isr | s->eligible | s->last_known) && !(s->isr & ~s->replicas) &&
                     (s->leader < 0 || s->isr >> s->leader & 1),
                 "bad decision: %s has the leader %d, the in-sync set %#x and the replicas %#x",
                 h->name, s->leader, s->isr, s->replicas);
    for (int node = 1; node <= rw_sim_plan.n_brokers && s->leader >= 0 && rw_sim_plan.n_brokers > 1;
         node++) {
        const struct rw_meta_broker *b = rw_meta_broker(meta, node);
        RW_SIM_CHECK(!(s->isr >> node & 1) || (b && !b->fenced),
                     "bad decision: %d is fenced and in sync with the leader of %s", node, h->name);
    }
}

/* Though it is not in sync. Any replica may take the place of a last known one whose log it
 * continues; that it has every committed record is checked as for all in sync. */
static bool may_be_elected(const struct rw_sim_history *h, int node, int32_t leader_epoch)
{
    return h->state.eligible >> node & 1 || h->state.last_known || leader_epoch == h->first_epoch;
}

static bool is_unclean_election(const struct rw_sim_history *h, const struct rw_meta_partition *m)
{
    return rw_sim_has(RW_SIM_UNCLEAN_ELECTIONS) && h->topic == RW_SIM_SCRATCH &&
           m->recovery_state == RW_META_RECOVERING && m->leader_epoch > h->first_epoch;
}

/* Where logs are compared, a later start may be a lost segment, and a shorter log may have lost its
 * end. So with one witness of a deletion, or with one that lies, records count for more. A corrupt
 * log is no witness either, since it cannot prove where it ended (meta/recovery.c, rule 3). */
static bool may_undo_deletions(const struct rw_sim_history *h, int32_t leader)
{
    const struct rw_sim_state *last = &h->state;
    const unsigned candidates = last->isr | last->eligible | last->last_known;
    if (leader < 0 || last->leader >= 0 || !candidates)
        return false;
    if (candidates >> leader & 1)
        return leader == rw_sim_plan.odd_node && rw_sim_plan.kinds & RW_SIM_LIES;
    return __builtin_popcount(candidates & ~(1u << rw_sim_plan.odd_node) & ~h->corrupted) < 2;
}

/* From the state before it. */
static void check_step(const struct rw_sim_history *h, const struct rw_meta *meta,
                       const struct rw_sim_state *next)
{
    const struct rw_sim_state *last = &h->state;
    bool needs_epoch = next->leader != last->leader || (last->replicas & ~next->replicas);
    RW_SIM_CHECK(next->leader_epoch >= last->leader_epoch + needs_epoch,
                 "bad decision: the leader epoch of %s goes from %d to %d", h->name,
                 last->leader_epoch, next->leader_epoch);
    for (int node = 1; node <= rw_sim_plan.n_brokers; node++) {
        const struct rw_meta_broker *b = rw_meta_broker(meta, node);
        bool joins = (next->isr & ~last->isr) >> node & 1 &&
                     next->partition_epoch == last->partition_epoch + 1 &&
                     !(node == next->leader && may_be_elected(h, node, next->leader_epoch));
        RW_SIM_CHECK(!joins || last->partition_epoch >= RW_SIM_EPOCHS ||
                         h->proposed[last->partition_epoch] >> node & 1,
                     "bad decision: %d joins the in-sync set of %s, which was not proposed in its "
                     "state %d",
                     node, h->name, last->partition_epoch);
        RW_SIM_CHECK(!joins || !b || b->fenced || b->epoch <= h->replicas[node].proposed_epoch,
                     "bad decision: %d joins the in-sync set of %s with the broker epoch %" PRId64
                     ", which no leader has proposed",
                     node, h->name, b->epoch);
    }
}

static void check_partition(struct rw_sim_history *h, const struct rw_meta *meta,
                            const struct rw_meta_partition *m)
{
    struct rw_sim_state state = state_of(m);
    if (m->partition_epoch < RW_SIM_EPOCHS) {
        uint64_t *hash = &h->states[m->partition_epoch];
        RW_SIM_CHECK(!*hash || *hash == hash_state(m),
                     "changed: %s had another state in its epoch %d", h->name, m->partition_epoch);
        *hash = hash_state(m);
    }
    if (h->state.replicas && m->partition_epoch <= h->state.partition_epoch)
        return;
    rw_sim_tell(
        "%s in state %d: leader %d in epoch %d, in sync %#x of %#x, eligible %#x, last known %#x",
        h->name, state.partition_epoch, state.leader, state.leader_epoch, state.isr, state.replicas,
        state.eligible, state.last_known);
    if (is_unclean_election(h, m) && state.isr == 1u << rw_sim_plan.odd_node &&
        !(state.eligible | state.last_known))
        rw_sim_plan.needs_odd_node = true;
    if (is_unclean_election(h, m))
        rw_sim_history_begin_anew(h, m->leader_epoch);
    if (may_undo_deletions(h, state.leader)) {
        h->deleted_below = 0;
        h->deleted_from_epoch = state.leader_epoch;
    }
    check_state(h, meta, &state);
    if (h->state.replicas)
        check_step(h, meta, &state);
    h->state = state;
    rw_sim_check_in_sync(h);
}

void rw_sim_check_image(struct rw_sim_node *n, struct rw_shard *s)
{
    const struct rw_meta_topic *t;
    if (!s->view || s->view->offset == n->images_seen[s->index])
        return;
    n->images_seen[s->index] = s->view->offset;
    for (size_t at = 0; (t = rw_map_next(&s->view->meta.by_id, &at));) {
        for (int32_t i = 0; i < t->n_partitions; i++) {
            struct rw_sim_history *h = rw_sim_history_named(t->name, t->id, i);
            int32_t *seen = &h->replicas[n->id].states_seen[s->index];
            if (*seen != t->partitions[i].partition_epoch + 1)
                check_partition(h, &s->view->meta, &t->partitions[i]);
            *seen = t->partitions[i].partition_epoch + 1;
        }
    }
}

/* ---- in the end ---- */

static uint64_t hash_image(const struct rw_meta *meta)
{
    uint64_t hash = (uint64_t)meta->next_producer_id;
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));) {
        uint64_t id = rw_hash(&t->id, sizeof(t->id)) | 1;
        for (int32_t i = 0; i < t->n_partitions; i++)
            hash += id * hash_state(&t->partitions[i]);
        for (size_t i = 0; i < t->n_configs; i++)
            hash += id * (rw_hash_str(t->configs[i].name) ^ rw_hash_str(t->configs[i].value));
    }
    for (size_t i = 0; i < meta->n_brokers; i++)
        hash = hash * 31 + (uint64_t)meta->brokers[i].epoch * 2 + meta->brokers[i].fenced;
    return hash;
}

static bool has_its_settings(const struct rw_shard *s)
{
    const struct rw_partition *p;
    for (size_t at = 0; (p = rw_partitions_each(s, &at));) {
        const struct rw_meta_topic *t = rw_meta_topic_by_id(&s->view->meta, p->topic_id);
        struct rw_topic_config due;
        if (!t || (rw_str_is(rw_str(t->name), rw_sim_topics[RW_SIM_SCRATCH].name) &&
                   (rw_topic_config_of(s->config, t, &due) ||
                    due.log.segment_bytes != p->config.log.segment_bytes)))
            return false;
    }
    return true;
}

const char *rw_sim_why_images_differ(void)
{
    uint64_t first = hash_image(&rw_sim_node(1)->shards[0]->view->meta);
    for (int node = 1; node <= rw_sim_plan.n_brokers; node++) {
        const struct rw_sim_node *n = rw_sim_node(node);
        for (int i = 0; i < n->n_shards; i++) {
            if (hash_image(&n->shards[i]->view->meta) != first)
                return "the brokers' images differ";
            if (!has_its_settings(n->shards[i]))
                return "a replica belongs to a deleted topic, or has its settings";
        }
    }
    return NULL;
}
