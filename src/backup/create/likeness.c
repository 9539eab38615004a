/* See likeness.h. */
#include "backup/create/likeness.h"

#include "backup/create/reader.h"

int rw_record_sample_compare(struct rw_record_sample saved, struct rw_admin *admin,
                             struct rw_topic *there, int32_t partition, enum rw_likeness *ret)
{
    struct rw_client_err *err = admin->err;
    struct rw_remote_reader reader;
    struct rw_records records = {0};
    struct rw_record record;
    *ret = RW_RECORD_IS_UNKNOWN;
    if (saved.offset < 0)
        return RW_OK;
    int rc =
        rw_remote_open_remote(&reader, admin->cluster, there, partition, RW_REPLICA_LEADER, err);
    if (!rc && saved.offset >= reader.start) {
        rw_remote_seek(&reader, saved.offset);
        rc = rw_remote_next(&reader, err);
    }
    if (rc == 1 && rw_records_open(&records, reader.bytes.p, reader.bytes.n))
        rc = rw_client_fail(err, RW_E_CORRUPT, "a batch of %s cannot be read", there->name);
    while (rc == 1 && rw_records_next(&records, &record) == 1)
        if (record.offset == saved.offset)
            *ret =
                rw_backup_record_crc(&record) == saved.crc ? RW_RECORD_IS_SAME : RW_RECORD_DIFFERS;
    rw_records_deinit(&records);
    rw_remote_close(&reader);
    return rc < 0 && rc != RW_E_RANGE && rc != RW_E_CORRUPT ? rc : RW_OK;
}
