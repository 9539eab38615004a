/* See reader.h. */
#include "backup/mirror/reader.h"

#include "base/order.h"

/* Any number of offsets at the end may be empty, so it looks back in steps that grow. */
int rw_live_last_record(struct rw_live_range range, struct rw_last_record *ret_last)
{
    struct rw_last_record last = {.offset = -1};
    int rc = RW_OK;
    for (const int64_t end = range.end; !rc && last.offset < 0 && range.start < range.end;) {
        struct rw_live_reader r = {.range = range};
        range.end = r.range.start = rw_max(range.start, range.end - (end - range.end) - 2);
        while ((rc = rw_live_reader_next(&r)) == 1)
            last = (struct rw_last_record){r.record.offset, r.record.timestamp,
                                           rw_backup_record_crc(&r.record)};
        rw_live_reader_deinit(&r);
    }
    if (!rc)
        *ret_last = last;
    return rc;
}
