/* See judge.h. */
#include "log/datadir/judge.h"

#include "base/order.h"

/* Under a lazy flush policy the high watermark runs ahead of the syncs, until a clean stop. */
int64_t rw_log_synced_end(const struct rw_log_facts *facts)
{
    const int64_t listed = facts->recovery_point < 0 && facts->is_stopped ? facts->high_watermark
                                                                          : facts->recovery_point;
    return rw_max(rw_max(listed, facts->closed_end), 0);
}

static struct rw_log_verdict verdict(enum rw_log_verdict_kind kind, const char *reason)
{
    return (struct rw_log_verdict){kind, reason};
}

static struct rw_log_verdict judge_present(const struct rw_log_facts *facts,
                                           const struct rw_log_found *found)
{
    const bool lacks_synced = found->end < rw_log_synced_end(facts);
    if (found->end < facts->journal_end)
        return verdict(RW_LOG_IS_SHORT, "they are only in the broker's journal");
    if (found->has_bad_batches || (found->has_bad_tail && lacks_synced))
        return verdict(RW_LOG_IS_DAMAGED, "records cannot be read");
    if (lacks_synced)
        return verdict(RW_LOG_IS_SHORT, "its newest files were cut or deleted");
    if (found->has_bad_tail)
        return verdict(RW_LOG_IS_TORN, "a write did not end");
    return verdict(RW_LOG_IS_WHOLE, "it has all that was synced");
}

static struct rw_log_verdict judge_absent(const struct rw_log_facts *facts,
                                          const struct rw_log_found *found)
{
    const bool had_records =
        facts->recovery_point > 0 || facts->high_watermark > 0 || facts->summary_end > 0;
    if (!had_records || found->claim == RW_CLAIM_NOT_HERE)
        return verdict(RW_LOG_IS_WHOLE, "no records belong here");
    if (found->claim == RW_CLAIM_UNREADABLE)
        return verdict(RW_LOG_IS_MISSING, "the metadata log cannot be read");
    if (found->claim == RW_CLAIM_NO_METADATA && facts->is_stopped)
        return verdict(RW_LOG_IS_MISSING, "the broker had it when it stopped");
    if (found->claim == RW_CLAIM_NO_METADATA)
        return verdict(RW_LOG_IS_UNKNOWN, "its topic was deleted or its replica has moved away");
    if (facts->summary_end <= 0 && facts->are_summaries_whole && facts->recovery_point > 0)
        return verdict(RW_LOG_IS_WHOLE, "the records were those of a deleted topic");
    if (facts->summary_end > 0 || !found->may_have_namesake)
        return verdict(RW_LOG_IS_MISSING, "its topic still exists");
    return verdict(RW_LOG_IS_UNKNOWN, "its topic was deleted and made again");
}

struct rw_log_verdict rw_log_judge(const struct rw_log_facts *facts,
                                   const struct rw_log_found *found)
{
    return found->is_absent ? judge_absent(facts, found) : judge_present(facts, found);
}
