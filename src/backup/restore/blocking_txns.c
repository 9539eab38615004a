/*
 * Aborts the transactions that keep a closed partition from becoming stable. A producer cannot
 * commit while the closed topic rejects the rest of its records, so both would wait for the
 * transaction's timeout.
 */
#include "backup/restore/steps.h"

#include "client/admin/abort.h"

typedef struct rw_describe_producers_response_partition producers;

static bool has_open_records(const producers *all, int64_t producer_id)
{
    for (int32_t i = 0; i < all->n_active_producers; i++)
        if (all->active_producers[i].producer_id == producer_id)
            return all->active_producers[i].current_txn_start_offset >= 0;
    return false;
}

static int abort_if_ongoing(struct rw_admin *a, int32_t coordinator, struct rw_str id,
                            const char *topic, struct rw_arena *arena)
{
    void *response = NULL;
    int rc = rw_admin_demand(a, coordinator, rw_build_describe_transactions(arena, &id, 1),
                             "a transaction", &response);
    const struct rw_describe_transactions_response *m = response;
    if (rc || m->n_transaction_states != 1 ||
        !rw_str_is(m->transaction_states->transaction_state, "Ongoing"))
        return rc;
    rc = rw_admin_fence_producer(a, coordinator, m->transaction_states, arena);
    if (!rc)
        rw_admin_tell(
            a, "aborted the transaction of %.*s, which was open in %s; restart that producer", id.n,
            id.p, topic);
    return rc;
}

static int abort_at(struct rw_admin *a, int32_t coordinator, const producers *all,
                    const char *topic, struct rw_arena *arena)
{
    void *response = NULL;
    int rc = rw_admin_demand(a, coordinator, rw_build_list_open_transactions(arena),
                             "the open transactions", &response);
    const struct rw_list_transactions_response *m = response;
    for (int32_t i = 0; !rc && i < m->n_transaction_states; i++)
        if (has_open_records(all, m->transaction_states[i].producer_id))
            rc = abort_if_ongoing(a, coordinator, m->transaction_states[i].transactional_id, topic,
                                  arena);
    return rc;
}

int rw_restore_abort_blocking_txns(struct rw_admin *a, const struct rw_topic *t, int32_t partition)
{
    const struct rw_admin_partition of = {rw_str(t->name), .index = partition};
    struct rw_arena arena = {0};
    void *response = NULL;
    int rc = rw_admin_demand(a, t->partitions[partition].leader,
                             rw_build_describe_producers(&arena, &of, 1), t->name, &response);
    const struct rw_describe_producers_response *m = response;
    const bool is_told = !rc && m->n_topics == 1 && m->topics->n_partitions == 1;
    for (int i = 0; is_told && !rc && i < a->cluster->n_nodes; i++)
        rc = abort_at(a, a->cluster->nodes[i].id, m->topics->partitions, t->name, &arena);
    rw_arena_deinit(&arena);
    return rc;
}
