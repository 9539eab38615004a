/* See named_schemas.h. */
#include "broker/cold/named_schemas.h"

#include "broker/registry/schemas.h"
#include "log/segment/scan.h"

enum { RANGE_BYTES = 4 << 20, SCAN_BYTES = 64 << 10 };

static int check_batch(const struct rw_broker *b, struct rw_scan *scan, struct rw_records *records)
{
    const uint8_t *bytes = NULL;
    struct rw_record record;
    struct rw_framed framed;
    int32_t known = -1;
    int rc = rw_scan_body(scan, &bytes);
    rc = rc ? rc : rw_records_open(records, bytes, rw_batch_size(&scan->batch));
    while (rc >= 0 && (rc = rw_records_next(records, &record)) == 1)
        for (int part = RW_RECORD_KEY; part <= RW_RECORD_VALUE; part++) {
            /* No schema has the id 0, with which small numbers of eight bytes begin. */
            if (!rw_framed_find(&record, (enum rw_record_part)part, &framed) ||
                (!framed.by_guid && (framed.id == 0 || framed.id == known)))
                continue;
            if (!rw_schemas_knows(b, rw_schema_key_of(&framed)))
                return RW_E_NOT_FOUND;
            known = framed.by_guid ? known : framed.id;
        }
    return rc;
}

int rw_cold_check_named_schemas(const struct rw_broker *b, struct rw_log *log, int64_t from,
                                int64_t to)
{
    struct rw_records records = {0};
    int rc = RW_OK;
    for (bool has_more = true; !rc && has_more && from < to;) {
        struct rw_log_range range;
        struct rw_scan scan;
        if ((rc = rw_log_read(log, from, to, RANGE_BYTES, true, &range)))
            break;
        const int64_t before = from;
        rw_scan_init(&scan, range.file, range.at, range.at + range.n, NULL, SCAN_BYTES);
        while (!rc && range.n > 0 && (rc = rw_scan_next(&scan)) == 1) {
            rc = rw_batch_is_control(&scan.batch) ? RW_OK : check_batch(b, &scan, &records);
            from = rw_batch_last_offset(&scan.batch) + 1;
        }
        has_more = from > before;
        rc = rc == RW_E_SHORT && has_more ? RW_OK : rc;
        rw_scan_deinit(&scan);
        rw_log_range_release(&range);
    }
    rw_records_deinit(&records);
    return rc;
}
