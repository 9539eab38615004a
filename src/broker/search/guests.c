/* See guests.h. */
#include "broker/search/guests.h"

#include "broker/search/engine.h"

bool rw_search_guests_copy(struct rw_search_guests *g, const struct rw_partition *p,
                           const struct rw_small_log *closed, struct rw_log_copy *ret_copy)
{
    rw_buf_clear(&g->batches);
    uint8_t *room = rw_buf_extend(&g->batches, closed->bytes);
    if (!room || !rw_small_log_read(p, closed, room))
        return false;
    *ret_copy = (struct rw_log_copy){rw_slice(room, closed->bytes), closed->start, closed->end};
    return true;
}

static bool next_guest(struct rw_small_logs *logs, struct rw_log **ret_log,
                       struct rw_log_copy *ret_copy)
{
    struct rw_search_guests *g = RW_CONTAINER(logs, struct rw_search_guests, logs);
    if (g->next == g->n)
        return false;
    const struct rw_search_guest *guest = &g->at[g->next++];
    *ret_log = guest->log;
    return guest->log || rw_search_guests_copy(g, guest->partition, &guest->closed, ret_copy);
}

static bool is_ready(const struct rw_partition *p, const struct rw_run_partition *wanted)
{
    return p && !rw_partition_log_error(p) && p->part.end >= wanted->end &&
           rw_partition_is_small(p) &&
           rw_topic_may_be_searched(p->topic, &p->config, wanted->named);
}

void rw_search_guests_hold(struct rw_search_guests *g, struct rw_shard *owner,
                           const struct rw_task *task)
{
    g->logs.next = next_guest;
    g->next = 0;
    for (const struct rw_run_partition *wanted; (wanted = rw_task_guest(task, g->n)); g->n++) {
        struct rw_search_guest *guest = &g->at[g->n];
        struct rw_partition *p = rw_partition_find(owner, wanted->topic_id, wanted->index);
        if (!is_ready(p, wanted) || (!p->log && !rw_small_log_find(p, &guest->closed)))
            return;
        rw_partition_hold(p);
        guest->partition = p;
        guest->log = p->log;
    }
}

void rw_search_guests_release(struct rw_search_guests *g)
{
    while (g->n > 0)
        rw_partition_release(g->at[--g->n].partition);
    rw_buf_deinit(&g->batches);
    rw_buf_init(&g->batches);
}
