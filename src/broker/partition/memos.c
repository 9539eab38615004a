/*
 * Keeps a log's in-memory producer state (log/write/producers_memo.h) while the log is closed or a
 * job has it. Only partitions with transactions have any, so the memos are in a map of the shard.
 */
#include "broker/partition/partitions_private.h"

#include "base/mem.h"
#include "log/write/producers_memo.h"

struct entry {
    const struct rw_partition *partition;
    struct rw_producers_memo *memo;
};

static uint64_t hash_of(const struct rw_partition *p)
{
    return rw_hash_str(rw_str(p->dir));
}

static bool is_entry_of(const void *entry, const void *partition)
{
    return ((const struct entry *)entry)->partition == partition;
}

static int add_entry(const struct rw_partition *p, struct rw_producers_memo *memo)
{
    struct entry *e = rw_alloc(sizeof(*e));
    if (!e || rw_map_put(&p->shard->partitions->memos, hash_of(p), e)) {
        rw_free(e);
        return RW_E_NOMEM;
    }
    *e = (struct entry){p, memo};
    return RW_OK;
}

void rw_partition_save_memo(struct rw_partition *p)
{
    struct rw_producers_memo *memo = NULL;
    rw_partition_release_memo(p); /* a close that has failed leaves one */
    int rc = rw_producers_memo_new(p->log, &memo);
    if (memo)
        rc = add_entry(p, memo);
    if (!rc)
        return;
    rw_free(memo);
    rw_diag(p->shard->env->diag, RW_WARN, "partition",
            "a delayed duplicate of an earlier transaction marker will not be recognized",
            rw_kv_str("dir", p->dir), rw_kv_code("error", rc));
}

void rw_partition_release_memo(struct rw_partition *p)
{
    struct rw_map *memos = &p->shard->partitions->memos;
    struct entry *e = memos->n ? rw_map_get(memos, hash_of(p), is_entry_of, p) : NULL;
    if (!e)
        return;
    if (p->log)
        rw_producers_memo_apply(e->memo, p->log);
    rw_map_remove(memos, hash_of(p), e);
    rw_free(e->memo);
    rw_free(e);
}
