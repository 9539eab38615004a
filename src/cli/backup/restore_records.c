/*
 * Writes a partition's committed records at their offsets, in new batches without a producer. Each
 * batch begins where the log ends, and spans the offsets that have no record. The leader refuses
 * any other, so after a failure it is enough to ask where the log ends and to go on from there.
 */
#include "cli/backup/cluster_restore.h"

#include <inttypes.h>
#include "base/order.h"
#include "cli/backup/record_reader.h"
#include "cli/schema/merge.h"
#include "client/consumer.h"
#include "mask/masker.h"
#include "registry/keys.h"
#include "wire/backup.h"
#include "wire/error.h"

enum { BATCH_BYTES = 1000 << 10, SPAN_MAX = 1 << 30, BY_TOPIC_ID = 13 };
enum { ANSWER_MS = 25000, TRIES_MAX = 60 };

struct filling {
    struct rw_cluster_restore *restore;
    struct rw_wanted_topic *topic;
    struct rw_topic *there;
    int32_t partition;
    struct rw_builder builder;
    struct rw_arena answer;
    struct rw_masks *masks; /* may be NULL */
    struct rw_masker masker;
    struct rw_subjects schemas; /* the cluster's, with masks */
    int64_t withheld;           /* of the batch that is not yet known to be stored */
    bool may_retry;             /* after the last failure, which client->err tells */
    bool is_of_backup;          /* or it was one to read the backup */
};

/* ---- one batch ---- */

static int has_schema(const struct rw_key_judge *j, const struct rw_framed *key)
{
    return rw_subjects_own_key(j->registry, j->topic, key);
}

static void begin_masking(struct filling *f)
{
    rw_masker_init(&f->masker, f->masks, false);
    f->masker.keys = (struct rw_key_judge){has_schema, &f->schemas, rw_str(f->topic->name)};
}

/* As in the broker, each batch has its own credit of time. */
static void settle_withheld(struct filling *f, bool is_stored)
{
    f->topic->withheld += is_stored ? f->withheld : 0;
    f->withheld = 0;
    if (!f->masks)
        return;
    rw_masker_deinit(&f->masker);
    begin_masking(f);
}

static int count_withheld(struct filling *f, struct rw_record record)
{
    const int rc = f->masks ? rw_mask_record(&f->masker, &record) : RW_OK;
    f->withheld += rc == RW_E_RECORD;
    return rc == RW_E_NOMEM ? rc : RW_OK;
}

static int judge_answer(struct filling *f, const struct rw_produce_response *m)
{
    struct rw_client_err *err = &f->restore->client->err;
    if (m->n_responses != 1 || m->responses->n_partition_responses != 1)
        return rw_client_fail(err, RW_E_BROKER, "the answer to a write names no partition");
    const struct rw_produce_response_partition *row = m->responses->partition_responses;
    if (row->error_code == RW_KERR_MESSAGE_TOO_LARGE ||
        (!row->error_code && row->base_offset != f->builder.base_offset))
        return rw_client_fail(err, RW_E_UNSUPPORTED,
                              "its leader does not keep the offsets: that needs ClusterAction on "
                              "the cluster, and brokers of this version");
    if (!row->error_code)
        return RW_OK;
    /* Or the leader has yet to learn that the topic is closed, or its log ends elsewhere. */
    f->may_retry = rw_kerr_retriable(row->error_code) ||
                   row->error_code == RW_KERR_POLICY_VIOLATION ||
                   row->error_code == rw_kerr_from_code(RW_E_INVAL);
    return rw_client_fail_kafka(err, row->error_code, row->error_message.p, row->error_message.n,
                                "a write");
}

/* The batch spans the offsets below `end`. The next one begins there. */
static int send_batch(struct filling *f, int64_t end)
{
    struct rw_cli_client *client = f->restore->client;
    struct rw_produce_request_partition row = {.index = f->partition};
    struct rw_produce_request_topic topic = {
        .topic_id = f->there->id, .partition_data = &row, .n_partition_data = 1};
    const struct rw_produce_request request = {.transactional_id = RW_STR_NULL,
                                               .acks = -1,
                                               .timeout_ms = ANSWER_MS,
                                               .topic_data = &topic,
                                               .n_topic_data = 1,
                                               .unlimited = true};
    const int32_t leader = f->there->partitions[f->partition].leader;
    struct rw_slice batch;
    void *response = NULL;
    f->builder.last_offset = end - 1;
    f->builder.leader_epoch = RW_RESTORED_BATCH_EPOCH;
    int rc = rw_builder_finish(&f->builder, &batch);
    if (rc)
        return rw_client_fail(&client->err, rc, "cannot make a batch: %s", rw_code_text(rc));
    row.records.p = batch.p;
    row.records.n = batch.n;
    rw_arena_reset(&f->answer);
    rc = rw_cluster_node(client->cluster, leader)
             ? rw_cluster_call(client->cluster, leader, RW_API_PRODUCE, BY_TOPIC_ID, &request, true,
                               &f->answer, &response, &client->err)
             : rw_client_fail(&client->err, RW_E_REFUSED, "it has no leader");
    f->may_retry = rw_code_is_connection(rc);
    if (rc || (rc = judge_answer(f, response)) != RW_OK)
        return rc;
    f->topic->ends[f->partition] = end;
    settle_withheld(f, true);
    rw_builder_reset(&f->builder, end);
    f->builder.attributes = 0;
    f->builder.codec = RW_CODEC_NONE;
    return RW_OK;
}

/* Sends what there is, and as many empty batches as it takes. */
static int send_up_to(struct filling *f, int64_t end)
{
    int rc = RW_OK;
    while (!rc && f->builder.base_offset < end)
        rc = send_batch(f, rw_min(end, f->builder.base_offset + SPAN_MAX));
    return rc;
}

/* A batch has one append time for all its records. */
static bool joins_batch(const struct rw_builder *b, const struct rw_record_reader *reader)
{
    const uint16_t own_time = reader->pieces.batch.attributes & RW_ATTR_LOG_APPEND_TIME;
    const struct rw_record *record = &reader->record;
    if (record->offset - b->base_offset >= SPAN_MAX)
        return false;
    return b->count == 0 ||
           (own_time == b->attributes && (!own_time || record->timestamp == b->max_timestamp) &&
            rw_builder_size(b) + record->key.n + record->value.n + record->headers.n < BATCH_BYTES);
}

static int add_record(struct filling *f, const struct rw_record_reader *reader)
{
    struct rw_builder *b = &f->builder;
    int rc = joins_batch(b, reader) ? RW_OK : send_up_to(f, reader->record.offset);
    if (rc)
        return rc;
    if (b->count == 0) {
        b->attributes = reader->pieces.batch.attributes & RW_ATTR_LOG_APPEND_TIME;
        b->codec = rw_batch_codec(&reader->pieces.batch);
    }
    rc = rw_builder_copy(b, &reader->record);
    rc = rc ? rc : count_withheld(f, reader->record);
    return rc ? rw_client_fail(&f->restore->client->err, rc, "cannot make a batch: %s",
                               rw_code_text(rc))
              : RW_OK;
}

/* ---- one partition ---- */

static int send_records(struct filling *f, const struct rw_backup_log *log)
{
    struct rw_backup_copy *copy = &f->restore->place.copy;
    const int64_t from = f->builder.base_offset;
    struct rw_record_reader reader;
    int read = rw_record_reader_open(&reader, &f->restore->generation, log, from);
    int rc = read ? RW_OK : send_up_to(f, log->start);
    for (int64_t counted = from;
         !rc && read >= 0 && (read = rw_record_reader_next(&reader)) == 1;) {
        rc = add_record(f, &reader);
        copy->done += (uint64_t)(reader.record.offset + 1 - rw_max(counted, log->start));
        counted = reader.record.offset + 1;
        if (f->builder.count == 1)
            rw_progress_update(&copy->progress, (int64_t)copy->done, 0, rw_progress_now());
    }
    rw_record_reader_close(&reader);
    f->is_of_backup = read < 0;
    return read < 0 ? read : rc;
}

/* A topic that is only compacted refuses it, and begins with offsets that have no records. */
static int trim_start(struct filling *f, int64_t start)
{
    struct rw_cli_client *client = f->restore->client;
    struct rw_delete_records_request_partition row = {.partition_index = f->partition,
                                                      .offset = start};
    struct rw_delete_records_request_topic topic = {
        .name = rw_str(f->topic->name), .n_partitions = 1, .partitions = &row};
    const struct rw_delete_records_request request = {
        .n_topics = 1, .topics = &topic, .timeout_ms = ANSWER_MS};
    void *response = NULL;
    const int rc =
        rw_cli_client_call(client, f->there->partitions[f->partition].leader, RW_API_DELETE_RECORDS,
                           INT16_MAX, &request, &f->answer, &response);
    const struct rw_delete_records_response *m = response;
    f->may_retry = rw_code_is_connection(rc);
    if (rc || m->n_topics != 1 || m->topics->n_partitions != 1)
        return rc;
    const int16_t error = m->topics->partitions->error_code;
    f->may_retry = rw_kerr_retriable(error);
    return error && error != RW_KERR_POLICY_VIOLATION
               ? rw_client_fail_kafka(&client->err, error, NULL, 0, "moving its start")
               : RW_OK;
}

static int send_all(struct filling *f)
{
    const struct rw_backup_log *log = f->topic->logs[f->partition];
    const int64_t end = f->topic->ends[f->partition];
    rw_builder_reset(&f->builder, end);
    int rc = log && end < log->end ? send_records(f, log) : RW_OK;
    rc = rc ? rc : send_up_to(f, f->topic->goals[f->partition]);
    if (rc || !log)
        return rc;
    /* A partition that had nothing also begins behind the cold records that were given up. */
    const int64_t start = end <= log->start ? rw_max(log->start, rw_pieces_begin(log)) : log->start;
    return start > 0 ? trim_start(f, start) : RW_OK;
}

/* Whether the backup's records may follow what the partition has now. */
static int check_end(struct filling *f, int64_t compared)
{
    struct rw_cluster_restore *r = f->restore;
    const struct rw_backup_log *log = f->topic->logs[f->partition];
    const int64_t end = f->topic->ends[f->partition];
    enum rw_likeness likeness = RW_RECORD_IS_SAME;
    if (log && rw_pieces_begin(log) > rw_max(log->start, end) && !rw_cli_has(r->cli, "no-cold"))
        return rw_cli_fail(r->cli, RW_EXIT_PARTLY,
                           "delete the topic, and give the brokers the old cluster's bucket and "
                           "prefix; or go on without these records with --no-cold",
                           "%s: the offsets from %" PRId64 " to below %" PRId64
                           " are neither in the backup nor in cold storage",
                           log->name, rw_max(log->start, end), rw_pieces_begin(log));
    const int status = end == compared ? RW_EXIT_OK
                                       : rw_cluster_restore_compare(r, f->topic, f->there,
                                                                    f->partition, &likeness);
    if (status || likeness != RW_RECORD_DIFFERS)
        return status;
    return rw_cli_fail(r->cli, RW_EXIT_EXISTS, "delete the topic, and keep its producers away",
                       "%s-%d has got other records than the backup's", f->topic->name,
                       f->partition);
}

static int fill_partition(struct filling *f)
{
    struct rw_cluster_restore *r = f->restore;
    struct rw_client_err *err = &r->client->err;
    int64_t *end = &f->topic->ends[f->partition];
    int rc = RW_OK;
    for (int attempt = 0;; attempt++) {
        const int64_t compared = *end;
        f->may_retry = f->is_of_backup = false;
        rc = attempt > 0 || !f->there ? rw_cluster_restore_find(r, f->topic, &f->there) : RW_OK;
        rc = rc ? rc
                : rw_list_offsets(r->client->cluster, f->there, &f->partition, 1, RW_OFFSET_LATEST,
                                  false, end, err);
        if (!rc)
            settle_withheld(f, *end > compared); /* an answer may have been lost */
        const int status = rc ? RW_EXIT_OK : check_end(f, compared);
        if (status || (!rc && (rc = send_all(f)) == RW_OK))
            return status;
        attempt = *end > compared ? 0 : attempt;
        if (!f->may_retry || attempt == TRIES_MAX ||
            rw_cluster_backoff(r->client->cluster, attempt))
            break;
    }
    if (f->is_of_backup)
        return rw_backup_place_fail(&r->place, f->topic->logs[f->partition]->name, rc);
    const struct rw_client_err why = *err;
    rw_client_fail(err, rc, "%s-%d: %s", f->topic->name, f->partition, why.text);
    return rw_cli_client_fail(r->client, rc);
}

static int fetch_schemas(struct filling *f)
{
    struct rw_cluster_restore *r = f->restore;
    struct rw_schema_set all = {0};
    if (rw_schemas_export(r->client, &all))
        rw_cli_note(r->cli,
                    "%s: keys that its masks withhold for their schemas may not be counted: %s",
                    f->topic->name, r->client->err.text);
    const int rc = rw_schema_set_put(&all, &f->schemas);
    f->schemas.highest_id = all.highest_id;
    rw_schema_set_deinit(&all);
    return rc ? rw_cli_out_of_memory(r->cli) : RW_EXIT_OK;
}

int rw_cluster_restore_records(struct rw_cluster_restore *r, struct rw_wanted_topic *t)
{
    struct filling f = {.restore = r, .topic = t};
    int status = rw_cluster_restore_find_masks(r, t, &f.masks);
    if (f.masks) {
        begin_masking(&f);
        status = fetch_schemas(&f);
    }
    rw_builder_init(&f.builder);
    rw_arena_init(&f.answer, 0);
    for (; !status && f.partition < t->was->n_partitions; f.partition++)
        status = fill_partition(&f);
    if (f.masks)
        rw_masker_deinit(&f.masker);
    rw_masks_release(f.masks);
    rw_subjects_deinit(&f.schemas);
    rw_arena_deinit(&f.answer);
    rw_builder_deinit(&f.builder);
    return status;
}
