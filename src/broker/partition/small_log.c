/*
 * See small_log.h. While the partition is held, its log is neither truncated nor deleted. It may be
 * opened and appended to, which leaves the summarized bytes as they are. If retention or compaction
 * replaces the segment, the file is missing or fails the checks.
 */
#include "broker/partition/small_log.h"

#include "log/format/path.h"

bool rw_partition_is_small(const struct rw_partition *p)
{
    return rw_partition_bytes(p) < RW_SMALL_LOG_BYTES && !p->config.tier.is_enabled && !p->rows &&
           p->part.start >= p->part.local_start;
}

bool rw_small_log_find(const struct rw_partition *p, struct rw_small_log *ret_log)
{
    const struct rw_log_summary *s = &p->summary;
    /* In this order: until is_traced is set, the job that closes the log writes the traces. A log
     * with corruption or an open transaction has none. */
    if (!rw_partition_is_resting(p) || !p->found.is_traced || !s->traces.log_id ||
        !rw_partition_is_small(p) || p->damage.repair || s->bytes == 0 ||
        s->bytes != s->traces.log_bytes || s->traces.base > s->start || s->end != p->part.end)
        return false;
    *ret_log = (struct rw_small_log){.base = s->traces.base,
                                     .start = s->start,
                                     .end = s->end,
                                     .start_epoch = s->start_epoch,
                                     .latest_epoch = s->latest_epoch,
                                     .bytes = s->bytes};
    return true;
}

static bool is_plain(const struct rw_batch *b)
{
    return !rw_batch_is_control(b) && !(b->attributes & RW_ATTR_TRANSACTIONAL) &&
           b->records_count > 0 && b->records_count - 1 == b->last_offset_delta;
}

/* The CRC covers neither a batch's offset nor its epoch, so the summary has to confirm them. */
static bool check_batches(const struct rw_small_log *log, const uint8_t *bytes)
{
    struct rw_batch b;
    int64_t next = log->base;
    int32_t epoch = 0;
    for (size_t at = 0; at < log->bytes; at += rw_batch_size(&b)) {
        if (rw_batch_check(bytes + at, log->bytes - at, &b) || b.base_offset != next ||
            !is_plain(&b) || b.leader_epoch < epoch)
            return false;
        epoch = b.leader_epoch;
        next = rw_batch_last_offset(&b) + 1;
        if (b.base_offset <= log->start && log->start < next && epoch != log->start_epoch)
            return false;
    }
    return next == log->end && epoch == log->latest_epoch;
}

bool rw_small_log_read(const struct rw_partition *p, const struct rw_small_log *log, uint8_t *room)
{
    struct rw_path path;
    struct rw_file *file = NULL;
    size_t n = 0;
    int rc = rw_path_of(&path, p->dir, log->base, RW_SUFFIX_LOG, NULL);
    if (!rc)
        rc = rw_vfs_open(p->shard->env->vfs, path.s, RW_OPEN_READ, &file);
    if (!rc)
        rc = rw_file_read_at(file, 0, room, log->bytes, &n);
    rw_file_close(file);
    return !rc && n == log->bytes && check_batches(log, room);
}

struct rw_log_range rw_small_log_range(struct rw_slice batches, int64_t offset, int64_t below,
                                       size_t max_bytes, bool min_one)
{
    struct rw_log_range range = {.first_offset = -1};
    struct rw_batch b;
    for (size_t at = 0; !rw_batch_decode(batches.p + at, batches.n - at, &b);
         at += rw_batch_size(&b)) {
        if (rw_batch_last_offset(&b) < offset)
            continue;
        if (rw_batch_last_offset(&b) >= below)
            break;
        range.more = range.n + rw_batch_size(&b) > max_bytes && (range.n > 0 || !min_one);
        if (range.more)
            break;
        if (range.n == 0) {
            range.bytes = batches.p + at;
            range.first_offset = b.base_offset;
        }
        range.n += rw_batch_size(&b);
        range.next_offset = rw_batch_last_offset(&b) + 1;
    }
    return range;
}
