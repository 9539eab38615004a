/* See gap.h. */
#include "backup/gap.h"

#include "batch/gap_marker.h"

int rw_gap_note(struct rw_gap *gap, const struct rw_batch *batch, struct rw_slice bytes)
{
    struct rw_records records = {0};
    struct rw_record record;
    if (!(batch->attributes & RW_ATTR_TRANSACTIONAL) || batch->records_count == 0)
        return RW_OK;
    *gap = (struct rw_gap){.end = rw_batch_last_offset(batch) + 1};
    if (!rw_batch_is_control(batch))
        return RW_OK;
    int rc = rw_records_open(&records, bytes.p, bytes.n);
    if (!rc && (rc = rw_records_next(&records, &record)) == 1) {
        rc = rw_control_type(&record, &gap->type, &gap->coordinator_epoch);
        gap->is_marker = !rc && gap->type <= RW_CONTROL_COMMIT;
        gap->timestamp = record.timestamp;
    }
    rw_records_deinit(&records);
    return rc;
}

int rw_gap_fill(const struct rw_gap *gap, struct rw_builder *b, int64_t end)
{
    static const struct rw_gap aborted = {.type = RW_CONTROL_ABORT, .timestamp = RW_NO_TIMESTAMP};
    const struct rw_gap *marker = gap->is_marker && gap->end == end ? gap : &aborted;
    if (gap->end <= b->base_offset)
        return RW_OK;
    return rw_gap_marker_build(b, end - 1, (enum rw_control_type)marker->type, marker->timestamp,
                               marker->coordinator_epoch);
}
