/* See written.h. */
#include "meta/written.h"

#include "base/order.h"
#include "batch/batch.h"
#include "meta/replay.h"
#include "wire/messages.h"

void rw_meta_written_note_all(struct rw_meta_written *w, int64_t below)
{
    for (int type = 0; type < RW_META_WRITTEN_TYPES; type++)
        w->below[type] = below;
}

void rw_meta_written_note(struct rw_meta_written *w, struct rw_slice batch)
{
    struct rw_batch b = {0};
    struct rw_records records = {0};
    struct rw_record record;
    struct rw_meta_foreign found;
    int rc = rw_batch_decode(batch.p, batch.n, &b);
    if (rc == RW_OK && rw_batch_is_control(&b))
        return;
    if (rc == RW_OK)
        rc = rw_records_open(&records, batch.p, batch.n);
    while (rc == RW_OK && (rc = rw_records_next(&records, &record)) > 0 &&
           (rc = rw_meta_peek(record.value, &found)) == RW_OK)
        w->below[rw_min(found.type, RW_META_WRITTEN_TYPES - 1)] = record.offset + 1;
    rw_records_deinit(&records);
    if (rc)
        rw_meta_written_note_all(w, rw_batch_last_offset(&b) + 1);
}

/* Whether such a request writes a record of this type whenever it changes anything. */
static bool is_trace_of(int16_t api_key, int type)
{
    switch (api_key) {
    case RW_API_CREATE_TOPICS:
    case RW_API_UNDELETE_TOPIC:
        return type == RW_TOPIC_RECORD;
    case RW_API_DELETE_TOPICS:
        return type == RW_REMOVE_TOPIC_RECORD;
    case RW_API_CREATE_PARTITIONS:
        return type == RW_PARTITION_RECORD;
    case RW_API_ALTER_CONFIGS:
    case RW_API_INCREMENTAL_ALTER_CONFIGS:
        return type == RW_CONFIG_RECORD;
    case RW_API_CREATE_ACLS:
        return type == RW_ACCESS_CONTROL_ENTRY_RECORD;
    case RW_API_DELETE_ACLS:
        return type == RW_REMOVE_ACCESS_CONTROL_ENTRY_RECORD;
    case RW_API_ALTER_CLIENT_QUOTAS:
        return type == RW_CLIENT_QUOTA_RECORD;
    case RW_API_ALTER_USER_SCRAM_CREDENTIALS:
        return type == RW_USER_SCRAM_CREDENTIAL_RECORD ||
               type == RW_REMOVE_USER_SCRAM_CREDENTIAL_RECORD;
    default:
        return type != RW_NO_OP_RECORD;
    }
}

bool rw_meta_written_may_answer(const struct rw_meta_written *w, int16_t api_key, int64_t since)
{
    for (int type = 0; type < RW_META_WRITTEN_TYPES; type++)
        if (w->below[type] > since && is_trace_of(api_key, type))
            return true;
    return false;
}
