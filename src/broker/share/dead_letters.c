/*
 * Reads records that a group gave up, and appends them to its dead letter topic. A letter has the
 * headers that `rollway dlq` reads (batch/dead_letter.h) and those of Apache Kafka's letters.
 */
#include <inttypes.h>

#include "base/assert.h"
#include "batch/dead_letter.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics.h"
#include "broker/share/reader.h"
#include "broker/share/runner.h"

#define KAFKA_PREFIX "__dlq.errors."
#define BATCH_BYTES  (256u << 10)

static bool has_prefix(struct rw_str key, const char *prefix)
{
    return (size_t)key.n >= strlen(prefix) && memcmp(key.p, prefix, strlen(prefix)) == 0;
}

static bool is_from_earlier_letter(struct rw_str key)
{
    return has_prefix(key, KAFKA_PREFIX) ||
           (has_prefix(key, RW_DLQ_PREFIX) && !rw_str_is(key, RW_DLQ_REPLAYED));
}

static int add_letter(const struct rw_share_task *t, const struct rw_partition *p,
                      const struct rw_share_entry *e, struct rw_record record,
                      struct rw_arena *arena, struct rw_builder *batch)
{
    const int64_t now_ms = rw_shard_wall_ms(p->shard);
    const bool rejected = e->dead == RW_SHARE_REJECTED;
    const char *reason = rejected ? "rejected by a consumer" : "the delivery limit was reached";
    const char *partition = rw_arena_printf(arena, "%d", p->index);
    const char *offset = rw_arena_printf(arena, "%" PRId64, e->offset);
    const char *const added[][2] = {
        {RW_DLQ_REASON, reason},
        {RW_DLQ_CODE, rejected ? "rejected" : "delivery-limit"},
        {RW_DLQ_TOPIC, p->topic},
        {RW_DLQ_PARTITION, partition},
        {RW_DLQ_OFFSET, offset},
        {RW_DLQ_TIME, rw_arena_printf(arena, "%" PRId64, now_ms)},
        {RW_DLQ_TIMESTAMP, rw_arena_printf(arena, "%" PRId64, record.timestamp)},
        {KAFKA_PREFIX "topic", p->topic},
        {KAFKA_PREFIX "partition", partition},
        {KAFKA_PREFIX "offset", offset},
        {KAFKA_PREFIX "group", t->group.p},
        {KAFKA_PREFIX "delivery.count", rw_arena_printf(arena, "%d", e->failures)},
        {KAFKA_PREFIX "message", reason},
        {RW_DLQ_OMITTED, "record"},
    };
    const size_t n_added = RW_COUNT(added) - (t->copy_records ? 1 : 0);
    if (!t->copy_records)
        record = (struct rw_record){0};
    struct rw_record_header *headers =
        rw_arena_array(arena, (size_t)record.headers_count + RW_COUNT(added), sizeof(*headers));
    size_t n = 0;
    while (headers && rw_record_next_header(&record.headers, &headers[n]) == 1)
        n += !is_from_earlier_letter(headers[n].key);
    for (size_t i = 0; i < n_added; i++) {
        if (!headers || !added[i][1])
            return RW_E_NOMEM;
        headers[n++] = (struct rw_record_header){rw_str(added[i][0]),
                                                 rw_slice(added[i][1], strlen(added[i][1]))};
    }
    record.offset = 0;
    record.timestamp = now_ms;
    return rw_builder_add(batch, &record, headers, n);
}

static int build_letters(struct rw_share_runner *r, const struct rw_partition *p)
{
    struct rw_share_task *t = r->task;
    struct rw_share_reader reader = {.log = p->log};
    struct rw_builder batch;
    struct rw_arena arena;
    struct rw_slice bytes;
    size_t n = 0;
    int rc = RW_OK;
    rw_builder_init(&batch);
    rw_arena_init(&arena, 0);
    for (; !rc && n < t->n && rw_builder_size(&batch) < BATCH_BYTES; n++)
        if ((rc = rw_share_read_record(&reader, t->entries[n].offset)) == 1)
            rc = add_letter(t, p, &t->entries[n], reader.record, &arena, &batch);
    t->n = n;
    if (!rc && (rc = rw_builder_finish(&batch, &bytes)) == RW_OK)
        rw_buf_add(&r->found, bytes.p, bytes.n);
    r->header = batch.header;
    rw_arena_deinit(&arena);
    rw_builder_deinit(&batch);
    rw_share_reader_deinit(&reader);
    return r->found.failed ? RW_E_NOMEM : rc;
}

static void finish_letters(struct rw_share_runner *r)
{
    const int64_t stored = r->header.records_count;
    rw_metric_add(r->shard->metrics, RW_METRIC_SHARE_DEAD_LETTERS, stored);
    rw_share_report_expired(r->shard, r->task->group, r->task->id, (int64_t)r->task->n - stored);
    rw_share_runner_finish(r, RW_OK);
}

static void finish_when_stored(struct rw_share_runner *r, struct rw_partition *p)
{
    if (rw_partition_has_reached(p, RW_MARK_COMMITTED, r->waiter.offset))
        finish_letters(r);
    else
        rw_partition_wait(p, RW_MARK_COMMITTED, &r->waiter);
}

static void letters_appended(struct rw_partition_append *a)
{
    struct rw_share_runner *r = RW_CONTAINER(a, struct rw_share_runner, append);
    r->step = finish_when_stored;
    r->waiter.offset = a->append.info.last_offset + 1;
    if (a->append.code)
        rw_share_runner_finish(r, a->append.code);
    else
        r->waiter.wake(&r->waiter);
}

/* As an internal writer: the added headers must not push a letter over max.message.bytes. */
static void append_letters(struct rw_share_runner *r, struct rw_partition *p)
{
    /* Compaction would remove the letters without a key, and all but one of each key. */
    if (p->config.log.cleanup_compact) {
        rw_share_runner_finish(r, RW_E_RECORD);
        return;
    }
    r->append =
        (struct rw_partition_append){.append = {.bytes = r->found.p,
                                                .n = r->found.n,
                                                .args = {.built = &r->header, .internal = true}},
                                     .done = letters_appended};
    rw_partition_append(p, &r->append);
}

static void visit_target(struct rw_share_runner *r, struct rw_partition *source)
{
    const struct rw_meta_topic *t = rw_meta_topic(&r->shard->view->meta, r->task->target);
    if (r->header.records_count == 0)
        finish_letters(r);
    else if (!t || t->n_partitions == 0)
        rw_share_runner_finish(r, RW_E_NOT_FOUND);
    else
        rw_share_runner_visit(r, (struct rw_share_id){t->id, source->index % t->n_partitions},
                              append_letters);
}

void rw_share_send_dead_letters(struct rw_share_runner *r, struct rw_partition *p)
{
    if (r->task->target.n == 0) /* the setting was removed while they waited */
        rw_share_runner_finish(r, RW_OK);
    else
        rw_share_runner_read(r, p, build_letters, visit_target);
}
