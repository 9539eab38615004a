/*
 * Decides whether Kafka's metadata can be taken over, and makes the records that do it. Changes
 * nothing itself.
 */
#include "meta/takeover.h"

#include "wire/messages.h"

bool rw_meta_is_kafkas(const struct rw_meta *meta, int32_t node_id)
{
    const struct rw_meta_broker *b = rw_meta_broker(meta, node_id);
    return b ? !rw_uuid_is_zero(b->incarnation) : meta->n_brokers > 0;
}

/* Replicas on other brokers; *ret_other: one of those. */
static size_t count_shared(const struct rw_meta *meta, int32_t node_id, int32_t *ret_other)
{
    const struct rw_meta_topic *t;
    size_t at = 0, n = 0;
    while ((t = rw_map_next(&meta->by_id, &at)))
        for (int32_t i = 0; i < t->n_partitions; i++) {
            const struct rw_meta_partition *p = &t->partitions[i];
            bool shared = false;
            for (int32_t k = 0; k < p->n_replicas; k++)
                if (p->replicas[k] != node_id) {
                    shared = true;
                    *ret_other = p->replicas[k];
                }
            n += shared;
        }
    return n;
}

int rw_takeover_check(const struct rw_meta *meta, int32_t node_id, struct rw_err *ret_err)
{
    if (meta->n_brokers > 0 && !rw_meta_broker(meta, node_id))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "it is that of a controller, which holds no topics' records; take the "
                          "directory of broker %d",
                          meta->brokers[0].id);
    int32_t other = -1;
    size_t shared = count_shared(meta, node_id, &other);
    if (shared > 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "%zu of its %zu partitions have replicas on other brokers, as broker %d; "
                          "move them all to broker %d first (kafka-reassign-partitions)",
                          shared, meta->n_partitions, other, node_id);
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (meta->brokers[i].id != node_id && !meta->brokers[i].fenced)
            return rw_err_set(ret_err, RW_E_INVAL,
                              "broker %d is at work in the same cluster; stop it first, and wait "
                              "until it is fenced, or unregister it (kafka-cluster unregister)",
                              meta->brokers[i].id);
    return RW_OK;
}

static int lead(const struct rw_meta_topic *t, int32_t partition, int32_t node_id,
                struct rw_meta_records *list)
{
    struct rw_partition_change_record *r = rw_meta_add(list, RW_PARTITION_CHANGE_RECORD);
    int32_t *isr = rw_arena_array(list->arena, 1, sizeof(*isr));
    if (!r || !isr)
        return RW_E_NOMEM;
    *isr = node_id;
    r->topic_id = t->id;
    r->partition_id = partition;
    r->leader = node_id;
    r->isr = isr;
    r->n_isr = 1;
    /* Kafka 4 counts a replica as in sync or as eligible, and complains of both. */
    if (t->partitions[partition].n_eligible + t->partitions[partition].n_last_known > 0)
        r->n_eligible_leader_replicas = r->n_last_known_elr = 0;
    return RW_OK;
}

static int lead_all(const struct rw_meta *meta, int32_t node_id, struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    size_t at = 0;
    while ((t = rw_map_next(&meta->by_id, &at)))
        for (int32_t i = 0; i < t->n_partitions; i++) {
            const struct rw_meta_partition *p = &t->partitions[i];
            bool is_mine = p->n_replicas == 1 && p->replicas[0] == node_id;
            if (is_mine && p->leader != node_id && lead(t, i, node_id, list))
                return RW_E_NOMEM;
        }
    return RW_OK;
}

int rw_decide_take_over(const struct rw_meta *meta, int32_t node_id, struct rw_meta_records *list)
{
    if (meta->in_transaction && !rw_meta_add(list, RW_ABORT_TRANSACTION_RECORD))
        return RW_E_NOMEM;
    for (size_t i = 0; i < meta->n_brokers; i++) {
        const struct rw_meta_broker *b = &meta->brokers[i];
        if (b->id == node_id || rw_uuid_is_zero(b->incarnation))
            continue;
        struct rw_unregister_broker_record *r = rw_meta_add(list, RW_UNREGISTER_BROKER_RECORD);
        if (!r)
            return RW_E_NOMEM;
        r->broker_id = b->id;
        r->broker_epoch = b->epoch;
    }
    return lead_all(meta, node_id, list);
}
