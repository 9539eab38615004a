/*
 * See growth.h. One proxy stands for all such waiters of a partition, at the front of its readers.
 * It passes every wakeup on, except one that only brings new records. It frees itself when it has
 * no waiters left, and at the latest when the partition leaves, which wakes all readers.
 */
#include "broker/partition/growth.h"

#include "base/mem.h"
#include "base/order.h"

struct standing {
    int64_t high_watermark, last_stable, bytes;
    int64_t start, local_start;
    size_t segments;
    int32_t leader_epoch;
    enum rw_part_role role;
};

struct proxy {
    struct rw_waiter waiter;
    struct rw_partition *partition;
    struct rw_link waiters;
    int64_t least_bytes; /* no waiter is due until the log is larger */
    struct standing seen;
};

static struct standing standing_of(const struct rw_partition *p)
{
    return (struct standing){.high_watermark = p->part.high_watermark,
                             .last_stable = rw_part_last_stable(&p->part),
                             .bytes = (int64_t)rw_partition_bytes(p),
                             .start = p->part.start,
                             .local_start = p->part.local_start,
                             .segments = p->log ? rw_log_segments(p->log) : 0,
                             .leader_epoch = p->part.leader_epoch,
                             .role = p->part.role};
}

/* After retention or compaction, the log's size no longer tells how much was appended. */
static bool has_only_grown(const struct standing *a, const struct standing *b)
{
    return (b->high_watermark > a->high_watermark || b->last_stable > a->last_stable) &&
           b->bytes >= a->bytes && b->start == a->start && b->local_start == a->local_start &&
           b->segments == a->segments && b->leader_epoch == a->leader_epoch && b->role == a->role;
}

static void take_due(struct proxy *x, int64_t bytes, struct rw_link *due)
{
    x->least_bytes = INT64_MAX;
    RW_LIST_EACH_SAFE (it, later, &x->waiters) {
        const int64_t awaited = RW_CONTAINER(it, struct rw_waiter, link)->offset;
        if (awaited >= bytes) {
            x->least_bytes = rw_min(x->least_bytes, awaited);
            continue;
        }
        rw_list_remove(it);
        rw_list_push(due, it);
    }
}

static void wait_in_front(struct proxy *x)
{
    rw_list_insert_before(x->partition->readers.next, &x->waiter.link);
}

static void proxy_woken(struct rw_waiter *waiter)
{
    struct proxy *x = RW_CONTAINER(waiter, struct proxy, waiter);
    const struct standing now = standing_of(x->partition);
    const int16_t error = waiter->error;
    struct rw_link due;
    rw_list_init(&due);
    if (error || rw_partition_log_error(x->partition) || !has_only_grown(&x->seen, &now))
        rw_list_push_all(&due, &x->waiters);
    else if (now.bytes > x->least_bytes)
        take_due(x, now.bytes, &due);
    x->seen = now;
    if (rw_list_empty(&x->waiters))
        rw_free(x);
    else
        wait_in_front(x);
    for (struct rw_link *it; (it = rw_list_pop(&due));) {
        struct rw_waiter *w = RW_CONTAINER(it, struct rw_waiter, link);
        w->error = error;
        w->wake(w);
    }
}

/* NULL: no memory. */
static struct proxy *proxy_of(struct rw_partition *p)
{
    if (!rw_list_empty(&p->readers)) {
        struct rw_waiter *first = RW_CONTAINER(p->readers.next, struct rw_waiter, link);
        if (first->wake == proxy_woken)
            return RW_CONTAINER(first, struct proxy, waiter);
    }
    struct proxy *x = rw_alloc(sizeof(*x));
    if (!x)
        return NULL;
    *x = (struct proxy){.waiter.wake = proxy_woken,
                        .partition = p,
                        .least_bytes = INT64_MAX,
                        .seen = standing_of(p)};
    rw_list_init(&x->waiters);
    wait_in_front(x);
    return x;
}

void rw_partition_wait_growth(struct rw_partition *p, uint64_t bytes, struct rw_waiter *w)
{
    struct proxy *x = proxy_of(p);
    if (!x) {
        rw_partition_wait_readable(p, w);
        return;
    }
    w->offset = (int64_t)bytes;
    x->least_bytes = rw_min(x->least_bytes, w->offset);
    rw_list_push(&x->waiters, &w->link);
}
