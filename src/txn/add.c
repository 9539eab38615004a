/* Adding partitions to a transaction, which begins it, and verifying that one was added. */
#include "txn/state.h"

/* One unknown partition refuses them all, as in Kafka. */
static bool check_partitions_exist(const struct rw_machine *m, const struct rw_txn_add *add)
{
    bool all = true;
    for (size_t i = 0; i < add->n; i++) {
        const struct rw_txn_partition *p = &add->partitions[i];
        const struct rw_meta_topic *topic = rw_meta_topic(m->meta, p->topic);
        const bool exists = topic && p->index >= 0 && p->index < topic->n_partitions;
        add->errors[i] =
            exists ? RW_KERR_OPERATION_NOT_ATTEMPTED : RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
        all &= exists;
    }
    return all;
}

static int16_t check_producer(struct rw_machine *m, struct rw_ask *a, const struct rw_txn *t,
                              const struct rw_txn_producer *producer)
{
    if (producer->transactional_id.n == 0)
        return RW_KERR_INVALID_REQUEST;
    /* First, because the producer may already use an id that takes over after the markers. */
    if (t && rw_txn_is_prepared(&t->stored))
        return rw_txn_await_markers(m, t, a);
    if (!t || t->stored.producer_id != producer->id)
        return RW_KERR_INVALID_PRODUCER_ID_MAPPING;
    if (t->stored.epoch != producer->epoch || producer->epoch > RW_TXN_EPOCH_LAST)
        return RW_KERR_PRODUCER_FENCED;
    return RW_KERR_NONE;
}

static void store_added(struct rw_machine *m, const struct rw_txn *t, const struct rw_txn_add *add)
{
    struct rw_txn_stored next = t->stored;
    if (next.status != RW_TXN_ONGOING) {
        next.status = RW_TXN_ONGOING;
        next.started_ms = m->wall_ms;
        next.n_partitions = 0;
        next.last_epoch = RW_NO_PRODUCER_EPOCH; /* the producer has heard of the current one */
    }
    const size_t before = next.n_partitions, n = before + add->n;
    next.partitions = rw_arena_array(&m->scratch, n, sizeof(*next.partitions));
    if (!next.partitions) {
        rw_machine_fail(m, RW_E_NOMEM);
        return;
    }
    for (size_t i = 0; i < n; i++)
        next.partitions[i] = i < before ? t->stored.partitions[i] : add->partitions[i - before];
    next.n_partitions = rw_txn_sort_partitions(next.partitions, n);
    next.client_version = add->mode == RW_TXN_ADD_BY_WRITE ? 2 : 0;
    rw_txn_store(m, t->id, &next);
}

void rw_txn_add_partitions(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_txn_add *add = a->out;
    if (!check_partitions_exist(m, add))
        return;
    const struct rw_txn *t = rw_txn_find(m, add->producer.transactional_id);
    const int16_t error = check_producer(m, a, t, &add->producer);
    bool any_new = false;
    for (size_t i = 0; i < add->n; i++) {
        const bool is_new = !error && (t->stored.status != RW_TXN_ONGOING ||
                                       !rw_txn_find_partition(&t->stored, &add->partitions[i]));
        add->errors[i] =
            is_new && add->mode == RW_TXN_VERIFY ? RW_KERR_TRANSACTION_ABORTABLE : error;
        any_new |= is_new;
    }
    const bool needs_record = add->mode == RW_TXN_ADD && add->n > 0 && !error; /* see README.md */
    if (needs_record || (any_new && add->mode != RW_TXN_VERIFY))
        store_added(m, t, add);
}
