/* See replica_states.h. */
#include "cli/admin/replica_states.h"

#include "health/topic_lookup.h"

bool rw_cli_lacks_replicas(const struct rw_cluster *c)
{
    for (int i = 0; i < c->n_topics; i++)
        for (int32_t k = 0; k < c->topics[i]->n_partitions; k++)
            if (c->topics[i]->partitions[k].n_isr < c->topics[i]->partitions[k].n_replicas)
                return true;
    return false;
}

static int32_t *copy_ids(const int32_t *ids, int32_t n, struct rw_arena *arena)
{
    int32_t *copy = rw_arena_array(arena, (size_t)n + 1, sizeof(*copy));
    for (int32_t i = 0; i < n; i++)
        copy[i] = ids[i];
    return copy;
}

struct rw_meta_partition *rw_cli_replica_states(const struct rw_topic *t, struct rw_arena *arena)
{
    struct rw_meta_partition *states =
        rw_arena_array(arena, (size_t)t->n_partitions + 1, sizeof(*states));
    for (int32_t k = 0; k < t->n_partitions; k++) {
        const struct rw_topic_partition *p = &t->partitions[k];
        states[k] =
            (struct rw_meta_partition){.leader = p->leader,
                                       .n_replicas = p->n_replicas,
                                       .n_isr = p->n_isr,
                                       .replicas = copy_ids(p->replicas, p->n_replicas, arena),
                                       .isr = copy_ids(p->isr, p->n_isr, arena)};
    }
    return states;
}

void rw_cli_mark_moves(const struct rw_health_facts *f,
                       const struct rw_list_partition_reassignments_response *moves)
{
    struct rw_lookup topics = {0};
    for (int32_t i = 0; moves && i < moves->n_topics; i++) {
        const struct rw_health_topic *t = rw_health_find_topic(f, &topics, moves->topics[i].name);
        for (int32_t k = 0; t && k < moves->topics[i].n_partitions; k++) {
            const struct rw_list_partition_reassignments_response_partition *p =
                &moves->topics[i].partitions[k];
            if (p->partition_index < 0 || p->partition_index >= t->n_partitions)
                continue;
            t->partitions[p->partition_index].adding = p->adding_replicas;
            t->partitions[p->partition_index].n_adding = p->n_adding_replicas;
        }
    }
    rw_lookup_deinit(&topics);
}
