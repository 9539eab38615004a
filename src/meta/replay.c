/*
 * Replays stored metadata records into the image. Records between Kafka's BeginTransactionRecord
 * and EndTransactionRecord are held back, and dropped if the transaction is aborted or never ends.
 */
#include "meta/replay.h"

#include "batch/batch.h"
#include "meta/image_private.h"
#include "meta/kafka_only_records.h"
#include "meta/security.h"
#include "wire/messages.h"
#include "wire/record.h"

/* Of Kafka's types that have no schema here. */
enum { ZK_MIGRATION = 21 };

int rw_meta_peek(struct rw_slice value, struct rw_meta_foreign *ret)
{
    struct rw_reader r;
    rw_reader_init(&r, value.p, value.n, NULL);
    uint32_t frame = rw_read_uvarint(&r), type = rw_read_uvarint(&r), version = rw_read_uvarint(&r);
    if (r.code)
        return r.code;
    if (frame != 1 || type > INT16_MAX || version > INT16_MAX)
        return RW_E_CORRUPT;
    *ret = (struct rw_meta_foreign){(int16_t)type, (int16_t)version};
    return RW_OK;
}

static bool is_applied(int16_t type)
{
    switch (type) {
    case RW_REGISTER_BROKER_RECORD:
    case RW_UNREGISTER_BROKER_RECORD:
    case RW_BROKER_REGISTRATION_CHANGE_RECORD:
    case RW_FENCE_BROKER_RECORD:
    case RW_UNFENCE_BROKER_RECORD:
    case RW_FEATURE_LEVEL_RECORD:
    case RW_CLEAR_ELR_RECORD:
    case RW_TOPIC_RECORD:
    case RW_PARTITION_RECORD:
    case RW_PARTITION_CHANGE_RECORD:
    case RW_CONFIG_RECORD:
    case RW_REMOVE_TOPIC_RECORD:
    case RW_ACCESS_CONTROL_ENTRY_RECORD:
    case RW_REMOVE_ACCESS_CONTROL_ENTRY_RECORD:
    case RW_USER_SCRAM_CREDENTIAL_RECORD:
    case RW_REMOVE_USER_SCRAM_CREDENTIAL_RECORD:
    case RW_CLIENT_QUOTA_RECORD:
    case RW_PRODUCER_IDS_RECORD:
        return true;
    default:
        return false;
    }
}

/* They say nothing that outlasts the Kafka that wrote them. */
static bool is_of_no_account(int16_t type)
{
    return type == RW_NO_OP_RECORD || type == ZK_MIGRATION;
}

/* Settings of client metrics, groups and loggers. */
static bool is_other_config(const struct rw_meta_record *r)
{
    const struct rw_config_record *c = r->m;
    return r->type == RW_CONFIG_RECORD && c->resource_type != RW_RESOURCE_TOPIC &&
           c->resource_type != RW_RESOURCE_BROKER && c->resource_type != RW_RESOURCE_GROUP;
}

static int take_in(struct rw_meta *meta, int16_t type, struct rw_slice value,
                   struct rw_arena *arena, struct rw_meta_delta *delta)
{
    struct rw_meta_record r;
    if (is_of_no_account(type))
        return RW_OK;
    if (type > RW_META_LAST_KNOWN_TYPE && meta->is_shared)
        return RW_E_UNSUPPORTED;
    if (!is_applied(type))
        return rw_meta_keep(meta, type, value);
    int rc = rw_meta_record_decode(value, arena, &r);
    if (rc)
        return rc;
    if (is_other_config(&r) || (type == RW_CLIENT_QUOTA_RECORD && !rw_meta_knows_quota(r.m)))
        return rw_meta_keep(meta, type, value);
    return rw_meta_apply(meta, type, r.m, delta);
}

static int hold_back(struct rw_meta *meta, struct rw_slice value)
{
    rw_buf_add_be32(&meta->transaction, (uint32_t)value.n);
    rw_buf_add(&meta->transaction, value.p, value.n);
    return meta->transaction.failed ? RW_E_NOMEM : RW_OK;
}

static void end_transaction(struct rw_meta *meta)
{
    rw_buf_deinit(&meta->transaction);
    rw_buf_init(&meta->transaction);
    meta->in_transaction = false;
}

static int commit_transaction(struct rw_meta *meta, struct rw_arena *arena,
                              struct rw_meta_delta *delta)
{
    struct rw_reader r;
    int rc = RW_OK;
    rw_reader_init(&r, meta->transaction.p, meta->transaction.n, NULL);
    while (rc == RW_OK && rw_reader_left(&r) > 0) {
        size_t n = rw_read_u32(&r);
        struct rw_slice value = {rw_reader_take(&r, n), n};
        rc = rw_meta_peek(value, &meta->foreign);
        if (rc == RW_OK)
            rc = take_in(meta, meta->foreign.type, value, arena, delta);
    }
    end_transaction(meta);
    return rc;
}

int rw_meta_replay(struct rw_meta *meta, struct rw_slice value, struct rw_arena *arena,
                   struct rw_meta_delta *delta)
{
    int rc = rw_meta_peek(value, &meta->foreign);
    if (rc)
        return rc;
    switch (meta->foreign.type) {
    case RW_BEGIN_TRANSACTION_RECORD:
        end_transaction(meta);
        meta->in_transaction = true;
        return RW_OK;
    case RW_END_TRANSACTION_RECORD:
        return commit_transaction(meta, arena, delta);
    case RW_ABORT_TRANSACTION_RECORD:
        end_transaction(meta);
        return RW_OK;
    default:
        return meta->in_transaction ? hold_back(meta, value)
                                    : take_in(meta, meta->foreign.type, value, arena, delta);
    }
}

static int replay_batch(struct rw_meta *meta, struct rw_slice batch, struct rw_arena *scratch,
                        struct rw_meta_delta *delta)
{
    struct rw_records records = {0};
    struct rw_record record;
    int rc = rw_records_open(&records, batch.p, batch.n), more;
    while (rc == RW_OK && (more = rw_records_next(&records, &record)) != 0) {
        meta->replayed = more < 0 ? meta->replayed : record.offset;
        rc = more < 0 ? more : rw_meta_replay(meta, record.value, scratch, delta);
        rw_arena_reset(scratch);
    }
    rw_records_deinit(&records);
    return rc;
}

int rw_meta_replay_batches(struct rw_meta *meta, struct rw_slice bytes, struct rw_meta_delta *delta)
{
    struct rw_arena scratch;
    int rc = RW_OK;
    rw_arena_init(&scratch, 0);
    while (rc == RW_OK && bytes.n > 0) {
        struct rw_batch b;
        rc = rw_batch_decode(bytes.p, bytes.n, &b);
        const size_t n = rc ? 0 : rw_batch_size(&b);
        if (n > bytes.n)
            rc = RW_E_SHORT;
        if (rc)
            break;
        if (!rw_batch_is_control(&b)) /* the quorum's, and a snapshot's header and footer */
            rc = replay_batch(meta, rw_slice(bytes.p, n), &scratch, delta);
        bytes = rw_slice(bytes.p + n, bytes.n - n);
    }
    rw_arena_deinit(&scratch);
    return rc;
}

int rw_meta_replay_explain(const struct rw_meta *meta, int code, struct rw_err *ret_err)
{
    const struct rw_record_type *type = rw_record_type_find(meta->foreign.type);
    if (code != RW_E_UNSUPPORTED)
        return rw_err_set(ret_err, code, "a metadata record cannot be read: %s",
                          rw_code_text(code));
    return rw_err_set(ret_err, code,
                      "the metadata log has a record that this version of Rollway does not know "
                      "(%s, type %d, version %d): upgrade Rollway, or keep the cluster's "
                      "metadata.version and features at levels that it knows",
                      type ? type->name : "no name", meta->foreign.type, meta->foreign.version);
}
