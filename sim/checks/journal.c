/*
 * Few schedules cut the power in the moment in which a journal that was erased too early would lose
 * records. So the files are asked each time: a log that is behind its replica's word needs entries.
 */
#include "base/order.h"
#include "broker/partition/journal_file.h"
#include "broker/partition/partitions.h"
#include "sim/cluster/node.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_journal_file_recycle) __real_rw_journal_file_recycle, __wrap_rw_journal_file_recycle;
__typeof__(rw_journal_file_delete) __real_rw_journal_file_delete, __wrap_rw_journal_file_delete;
/* NOLINTEND(bugprone-reserved-identifier) */

static bool needs_entries(const struct rw_partition *p)
{
    return p->log && !p->part.offline &&
           rw_max(rw_log_durable(p->log), rw_log_start(p->log)) < p->part.durable;
}

static void check_shard(const struct rw_shard *s, const struct rw_journal_file *f)
{
    struct rw_journal_recovery *journal = NULL;
    struct rw_partition *p;
    for (size_t at = 0; s && s->partitions && (p = rw_partitions_each(s, &at));) {
        if (!needs_entries(p))
            continue;
        if (!journal && rw_journal_recovery_load(f->env, f->dir, 1, &journal))
            return;
        RW_SIM_CHECK(rw_journal_recovery_claim(journal, p->topic_id, p->index),
                     "erased early: %s-%d is neither synced nor in the journal", p->topic,
                     p->index);
    }
    rw_journal_recovery_free(journal);
}

static int check_node(const struct rw_journal_file *f, int code)
{
    struct rw_sim_node *n = rw_sim_node(rw_sim_running()->host);
    n->volume.reads = RW_SIM_AS_WRITTEN;
    for (size_t i = 0; i < sizeof(n->shards) / sizeof(n->shards[0]) && !n->has_bad_disk; i++)
        check_shard(n->shards[i], f);
    n->volume.reads = RW_SIM_AS_PROCESS;
    return code;
}

int __wrap_rw_journal_file_recycle(struct rw_journal_file *f)
{
    return check_node(f, __real_rw_journal_file_recycle(f));
}

int __wrap_rw_journal_file_delete(struct rw_journal_file *f)
{
    return check_node(f, __real_rw_journal_file_delete(f));
}
