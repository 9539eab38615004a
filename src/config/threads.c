/*
 * A count that the operator has set stays. Any other follows the cores, as far as the work's part
 * of the memory budget has room for so many threads. With plenty of memory:
 *
 *   cores                      2   4   8  16  32  64
 *   shards                     2   4   4   4   8  16
 *   front shards, compaction   1   1   2   4   8  16
 *   indexing, packing          1   2   4   8  16  32
 *   search, compression        2   4   8  16  32  64
 *
 * The sum is more than the cores. Workers start only when there is work for them, and those that
 * index, pack and compact give way to all others.
 */
#include "config/threads.h"

#include "base/order.h"
#include "cold/budget.h"
#include "config/config_private.h"

enum {
    CORES_UNLESS_GRANTED = 2,
    /* These wait for the disk, not for a core. */
    SYNC_THREADS_MIN = 64,
    READ_THREADS_MIN = 4,
    RECOVERY_THREADS_MIN = 16,
    FRONT_SHARD_BUDGET_BYTES = 128 << 20 /* each has buffers and a copy of the metadata */
};

void rw_config_grant_cores(struct rw_config *c, int cores)
{
    c->granted_cores = cores;
}

int rw_config_cores(const struct rw_config *c)
{
    if (c->broker.cores > 0)
        return c->broker.cores;
    return c->granted_cores > 0 ? c->granted_cores : CORES_UNLESS_GRANTED;
}

int rw_config_threads(const struct rw_config *c, enum rw_threads kind)
{
    return c->threads[kind];
}

int rw_threads_that_fit(int wanted, int64_t bytes, int64_t bytes_each)
{
    return (int)rw_max(rw_min(wanted, bytes / bytes_each), 1);
}

/* Each shard fetches from each leader and is woken by each round of the journal, so more of them
 * make small writes dearer. */
int rw_shards_for_cores(int cores)
{
    return (int)(cores < 4 ? rw_max(cores, 1) : rw_min(rw_max(cores / 4, 4), RW_SHARDS_MAX));
}

static int set_or(const struct rw_config *c, const char *key, int value, int64_t otherwise)
{
    return rw_config_is_set(c, key) ? value : (int)otherwise;
}

void rw_config_count_threads(struct rw_config *c)
{
    const struct rw_broker_config *b = &c->broker;
    const int cores = rw_config_cores(c);
    const struct rw_threads_room room = rw_config_room_for_threads(c);
    int *of = c->threads;
    of[RW_THREADS_SHARDS] = b->shards ? b->shards : rw_shards_for_cores(cores);
    of[RW_THREADS_FRONT_SHARDS] =
        rw_threads_that_fit((int)rw_min(cores / 4, RW_FRONT_SHARDS_MAX), rw_config_memory_budget(c),
                            FRONT_SHARD_BUDGET_BYTES);
    of[RW_THREADS_SYNC] =
        set_or(c, "num.io.threads", b->io_threads, rw_max(SYNC_THREADS_MIN, cores));
    of[RW_THREADS_READ] =
        set_or(c, "num.io.threads", b->io_threads, rw_max(READ_THREADS_MIN, cores));
    of[RW_THREADS_RECOVERY] = set_or(c, "num.recovery.threads.per.data.dir", b->recovery_threads,
                                     rw_max(RECOVERY_THREADS_MIN, cores));
    of[RW_THREADS_COMPUTE] = cores;
    of[RW_THREADS_BACKGROUND] = (int)rw_max(2, cores / 4);
    of[RW_THREADS_SCHEMAS] = (int)rw_max(4, cores / 2);
    of[RW_THREADS_SEARCH] = b->search_threads ? b->search_threads : cores;
    of[RW_THREADS_INDEXING] =
        set_or(c, "rollway.search.index.threads", b->search_index_threads,
               rw_threads_that_fit(cores / 2, room.indexing, RW_INDEX_THREAD_BYTES));
    of[RW_THREADS_COMPACTION] =
        set_or(c, "log.cleaner.threads", b->cleaner.threads,
               rw_threads_that_fit(cores / 4, room.compaction, RW_COMPACTION_THREAD_BYTES));
    of[RW_THREADS_PACKING] = rw_threads_that_fit(cores / 2, room.packing, RW_COLD_UPLOADS_BYTES);
}
