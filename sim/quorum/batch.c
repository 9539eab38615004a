/* Batches and sets of voters are the world's, and last as long as it does. */
#include "sim/quorum/batch.h"

#include "sim/world/world.h"

const struct rw_qsim_batch rw_qsim_empty_log;

const struct rw_qsim_batch *rw_qsim_batch_new(const struct rw_qsim_batch *before, int32_t epoch,
                                              const struct rw_raft_voters *voters)
{
    struct rw_qsim_batch *b = rw_sim_new(sizeof(*b));
    *b = (struct rw_qsim_batch){
        .before = before,
        .mark = {before->mark.end + 1 + rw_sim_below(3), epoch},
        .voters =
            voters ? memcpy(rw_sim_new(sizeof(*voters)), voters, sizeof(*voters)) : before->voters};
    return b;
}

const struct rw_qsim_batch *rw_qsim_batch_at(const struct rw_qsim_batch *log, int64_t end)
{
    while (log->mark.end > end && log->before)
        log = log->before;
    return log;
}

bool rw_qsim_log_has(const struct rw_qsim_batch *log, const struct rw_qsim_batch *b)
{
    return rw_qsim_batch_at(log, b->mark.end) == b;
}

struct rw_raft_entry rw_qsim_entry_of(const struct rw_qsim_batch *b)
{
    return (struct rw_raft_entry){b->mark, b->voters != b->before->voters ? b->voters : NULL};
}
