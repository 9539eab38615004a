/* See decide.h. */
#include "backup/create/decide.h"

#include "base/order.h"

enum { ELECTIONS_MAX = 1000 }; /* between two batches, without a restore */

static bool is_compacted(const struct rw_partition_facts *p)
{
    return p->is_compacted || p->old->is_compacted;
}

/* Compaction explains a missing seam, unless there was a restore: its skipped offsets have no
 * timestamp, and its leader epochs leap (meta/rollback.h). */
static bool shows_restore(const struct rw_batch *found, const struct rw_backup_log *old)
{
    return (found->records_count == 0 && found->max_timestamp == RW_NO_TIMESTAMP) ||
           (int64_t)found->leader_epoch - old->epoch >= ELECTIONS_MAX;
}

int64_t rw_seam_offset(const struct rw_partition_facts *p)
{
    if (!p->old || !p->has_pieces || !p->old->seam)
        return -1;
    return p->first < p->old->end && p->old->end <= p->end ? p->old->end - 1 : -1;
}

enum rw_pieces_decision rw_decide_pieces(const struct rw_partition_facts *p)
{
    if (p->old && p->end < p->old->end)
        return p->has_pieces && !p->accepts_loss ? RW_PIECES_KEEP_OLD : RW_PIECES_TRUNCATED;
    if (!p->old || !p->has_pieces)
        return RW_PIECES_NEW;
    if (rw_seam_offset(p) < 0 || (p->found && p->found_seam == p->old->seam))
        return is_compacted(p) && p->end > p->old->end ? RW_PIECES_REFETCH : RW_PIECES_APPEND;
    if (!is_compacted(p))
        return RW_PIECES_DIVERGED;
    return p->found && shows_restore(p->found, p->old) ? RW_PIECES_RESTORED : RW_PIECES_REFETCH;
}

int64_t rw_first_offset_to_read(const struct rw_partition_facts *p)
{
    if (!p->old || !p->has_pieces || (is_compacted(p) && p->end != p->old->end))
        return p->first;
    return rw_max(p->first, p->old->end - 1);
}

enum rw_likeness rw_decide_likeness(const struct rw_sample_facts *s)
{
    if (s->end < s->saved_end)
        return RW_RECORD_DIFFERS;
    if (s->is_unreadable)
        return RW_RECORD_IS_UNKNOWN;
    if (s->saved.offset < 0)
        return RW_RECORD_IS_SAME;
    if (s->found.offset != s->saved.offset)
        return RW_RECORD_IS_UNKNOWN;
    return s->found.crc == s->saved.crc ? RW_RECORD_IS_SAME : RW_RECORD_DIFFERS;
}

enum rw_loss_decision rw_decide_loss(enum rw_likeness worst, bool accepts_loss)
{
    if (worst == RW_RECORD_IS_SAME)
        return RW_LOSS_NONE;
    return worst == RW_RECORD_DIFFERS && !accepts_loss ? RW_LOSS_REJECT : RW_LOSS_MARK;
}
