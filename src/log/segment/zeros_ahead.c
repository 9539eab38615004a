/*
 * Writes zeros ahead of the end of a log that is synced after every few bytes. An append that grows
 * the file makes fdatasync wait for the file system's journal too; overwriting existing blocks
 * takes two thirds of the time or less. New zeros go out with the append that uses up the last
 * ones.
 *
 * Invariants: in [size, file_end) of a segment lie zeros and nothing else. Only the last segment of
 * a log has any: they are cut off before the next one gets its name, and the cut is durable before
 * anything behind it is. Zeros are no batch (a batch says its size), so the end can be told from
 * data without any mark. At most as many as the segment has data, and 16 KiB.
 *
 * It does not decide when to sync, nor what to make of zeros at an end: recover.c does.
 */
#include "log/segment/zeros_ahead.h"

#include "base/assert.h"

#define AHEAD_MIN   (UINT64_C(16) << 10)
#define SMALL_SYNC  (UINT64_C(16) << 10) /* above it zeros cost more than the commits they save */
#define SMALL_SYNCS 4                    /* so many in a row, and there will be more of them */
#define UNSYNCED    (16 * SMALL_SYNC)    /* more than that waits: nobody syncs any longer */

static const uint8_t zeros_page[16 << 10];

bool rw_zeros_ahead_is_due(const struct rw_log *log, const struct rw_segment *s, size_t n)
{
    return log->config.zeros_ahead_bytes > 0 && s->size + n > s->file_end && n <= SMALL_SYNC &&
           atomic_load_explicit(&log->files.small_syncs, memory_order_relaxed) >= SMALL_SYNCS;
}

size_t rw_zeros_ahead_bytes(const struct rw_log *log, const struct rw_segment *s, size_t n)
{
    uint64_t most = (uint64_t)log->config.zeros_ahead_bytes, end = s->size + n;
    if (!rw_zeros_ahead_is_due(log, s, n) || s->size - s->synced > UNSYNCED)
        return 0;
    uint64_t ahead = s->size > AHEAD_MIN ? s->size : AHEAD_MIN;
    if (most > sizeof(zeros_page) * RW_ZEROS_AHEAD_PIECES)
        most = sizeof(zeros_page) * RW_ZEROS_AHEAD_PIECES;
    if (ahead > most)
        ahead = most;
    uint64_t limit = (uint64_t)log->config.segment_bytes;
    /* Zeros that find no space are cut off, and the reserve with them. */
    if (log->config.keep_reserved && s->reserved >= end && s->reserved < limit)
        limit = s->reserved;
    if (end + ahead > limit)
        ahead = end < limit ? limit - end : 0;
    return (size_t)ahead;
}

/* There may be room for the append alone. If so, it may be in the file already, where another
 * process can read it, and so it is written again instead of being cut off first. */
static int write_without_zeros(struct rw_segment *s, const struct rw_iov *iov, size_t n_iov,
                               uint64_t n)
{
    int rc = s->file->ops->write_at(s->file, s->size, iov, n_iov);
    if (!rc)
        rc = s->file->ops->truncate(s->file, s->size + n);
    if (rc)
        return rc;
    s->cut = true;
    s->reserved = s->file_end = s->size + n;
    return RW_OK;
}

int rw_zeros_ahead_write(struct rw_segment *s, struct rw_iov *iov, size_t n_iov, uint64_t n,
                         size_t zeros)
{
    size_t pieces = n_iov;
    RW_ASSERT(zeros <= sizeof(zeros_page) * RW_ZEROS_AHEAD_PIECES);
    for (size_t left = zeros; left; pieces++) {
        size_t piece = left < sizeof(zeros_page) ? left : sizeof(zeros_page);
        iov[pieces] = (struct rw_iov){zeros_page, piece};
        left -= piece;
    }
    int rc = s->file->ops->write_at(s->file, s->size, iov, pieces);
    if (rc == RW_E_FULL && zeros)
        return write_without_zeros(s, iov, n_iov, n);
    if (!rc && s->size + n + zeros > s->file_end)
        s->file_end = s->size + n + zeros;
    return rc;
}

void rw_zeros_ahead_note_sync(struct rw_log *log, uint64_t bytes)
{
    unsigned before = atomic_load_explicit(&log->files.small_syncs, memory_order_relaxed);
    if (bytes > SMALL_SYNC || before < SMALL_SYNCS)
        atomic_store_explicit(&log->files.small_syncs, bytes > SMALL_SYNC ? 0 : before + 1,
                              memory_order_relaxed);
}

int rw_zeros_ahead_cut(struct rw_segment *s)
{
    if ((s->file_end <= s->size && s->reserved <= s->size) || s->keep_tail)
        return RW_OK;
    uint64_t size = 0;
    int rc = s->file->ops->size(s->file, &size);
    /* Somebody else cut it, and it must not become longer: the next open finds out what is
     * missing. */
    if (!rc && size < s->size)
        return RW_OK;
    if (!rc)
        rc = s->file->ops->truncate(s->file, s->size);
    /* What is only reserved costs space, not data. */
    if (rc)
        return s->file_end > s->size ? rc : RW_OK;
    s->cut |= s->file_end > s->size;
    s->reserved = s->file_end = s->size;
    return RW_OK;
}
