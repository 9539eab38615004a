/*
 * Reads records that a group gave up, and appends them to its dead letter topic. A letter has the
 * headers that `rollway dlq` reads (batch/dead_letter.h) and those of Apache Kafka's letters.
 */
#include <inttypes.h>
#include <stdio.h>

#include "auth/diversion.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "batch/dead_letter.h"
#include "broker/authorization/access.h"
#include "broker/cold/loads.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics.h"
#include "broker/registry/masked_keys.h"
#include "broker/registry/validation.h"
#include "broker/route/masks.h"
#include "broker/share/reader.h"
#include "broker/share/refused_letters.h"
#include "broker/share/runner.h"
#include "mask/masker.h"
#include "wire/error.h"

#define KAFKA_PREFIX "__dlq.errors."
#define BATCH_BYTES  (256u << 10)

static bool is_from_earlier_letter(struct rw_str key)
{
    return rw_text_begins(key, KAFKA_PREFIX) ||
           (rw_text_begins(key, RW_DLQ_PREFIX) && !rw_str_is(key, RW_DLQ_REPLAYED) &&
            !rw_str_is(key, RW_DLQ_KEY) && !rw_str_is(key, RW_DLQ_VALUE));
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
    struct rw_share_reader reader = {.log = p->log, .cold = &r->cold};
    struct rw_builder batch;
    struct rw_arena arena;
    struct rw_slice bytes;
    size_t n = 0;
    int rc = RW_OK;
    rw_builder_init(&batch);
    rw_arena_init(&arena, 0);
    struct rw_masker masker;
    rw_masker_init(&masker, r->masks, false);
    masker.keys = rw_schemas_key_judge(p->shard->broker, rw_str(p->topic));
    for (; !rc && n < t->n; n++) {
        if ((rc = rw_share_read_record(&reader, t->entries[n].offset)) == RW_E_AGAIN)
            break;
        if (rc != 1)
            continue;
        struct rw_record letter = reader.record, *record = &letter;
        if (r->masks && (rc = rw_mask_or_withhold(&masker, record)) < 0)
            break;
        rc = RW_OK;
        /* A large record goes alone, so that others do not push it over max.message.bytes. */
        if (r->n_letters > 0 &&
            rw_builder_size(&batch) + record->key.n + record->value.n + record->headers.n >
                BATCH_BYTES)
            break;
        rc = add_letter(t, p, &t->entries[n], *record, &arena, &batch);
        r->n_letters++;
    }
    if (rc == RW_E_AGAIN && n > 0)
        rc = RW_OK; /* the others come with the next task */
    t->n = rc == RW_E_AGAIN ? t->n : n;
    if (!rc && (rc = rw_builder_finish(&batch, &bytes)) == RW_OK)
        rw_buf_add(&r->found, bytes.p, bytes.n);
    rw_masker_deinit(&masker);
    rw_arena_deinit(&arena);
    rw_builder_deinit(&batch);
    rw_share_reader_deinit(&reader);
    return r->found.failed ? RW_E_NOMEM : rc;
}

static void finish_letters(struct rw_share_runner *r)
{
    const int64_t stored = r->n_letters;
    rw_metric_add(r->shard->metrics, RW_METRIC_SHARE_DEAD_LETTERS, stored);
    rw_share_report_expired(r->shard, r->task->group, r->task->id, (int64_t)r->task->n - stored);
    rw_share_runner_finish(r, RW_OK);
}

static void letters_committed(struct rw_route_append *a)
{
    struct rw_share_runner *r = RW_CONTAINER(a, struct rw_share_runner, append);
    struct rw_shard *s = r->shard;
    if (a->error)
        rw_share_runner_finish(r, RW_E_OFFLINE);
    else
        finish_letters(r);
    rw_cells_release(s);
}

/* Compaction would remove the letters without a key, and all but one of each key. */
static int check_target(const struct rw_shard *s, const struct rw_meta_topic *t)
{
    struct rw_topic_config config;
    if (!t || t->n_partitions == 0)
        return RW_E_NOT_FOUND;
    int rc = rw_topic_config_of(s->config, t, &config);
    return rc ? rc : config.log.cleanup_compact ? RW_E_RECORD : RW_OK;
}

/* The target is named before the group's topics are known, so Read on them is checked here. */
static int check_rights(struct rw_share_runner *r, const struct rw_partition *source)
{
    const struct rw_share_task *t = r->task;
    if (!rw_access_is_checked(r->shard) || !t->copy_records)
        return RW_OK;
    const struct rw_rules rules = rw_access_rules(r->shard);
    const struct rw_diversion d = {t->group, rw_str(source->topic), t->target};
    struct rw_str user;
    const int rc = rules.acls ? rw_diversion_find_user(&rules, &d, &user) : RW_E_OFFLINE;
    if (rc != 1)
        return rc;
    if (!t->is_retry) {
        char name[256];
        (void)snprintf(name, sizeof(name), "%.*s", (int)user.n, user.p);
        rw_diag(r->shard->env->diag, RW_WARN, "share",
                "a user who may configure the group and use its dead-letter topic may not read the "
                "source: name another dead-letter topic, or give the user Read on the source",
                rw_kv_str("user", name), rw_kv_str("group", t->group.p),
                rw_kv_str("source", source->topic), rw_kv_str("topic", t->target.p));
    }
    return RW_E_AUTH;
}

/* RW_E_AGAIN: they are other ones than the runner had. */
static int take_masks(struct rw_share_runner *r)
{
    const struct rw_meta_topic *t = rw_meta_topic(&r->shard->view->meta, r->task->target);
    struct rw_masks *masks = NULL;
    const int rc = t ? rw_topic_masks(r->shard, t, &masks) : RW_OK;
    const bool has_changed = masks != r->masks;
    rw_masks_release(r->masks);
    r->masks = masks;
    return rc ? rc : has_changed ? RW_E_AGAIN : RW_OK;
}

struct letters_check {
    struct rw_validation validation;
    struct rw_validated_batch batch;
    struct rw_arena arena;
    struct rw_share_runner *runner;
};

static void check_schemas(struct rw_share_runner *r);

/* They are checked again, since a check stops after many refusals. */
static void wrap_refused(struct rw_share_runner *r, const struct rw_validated_batch *checked)
{
    struct rw_shard *s = r->shard;
    const int rc = rw_share_wrap_refused_letters(&r->found, checked->refused, checked->n_refused);
    rw_diag(s->env->diag, RW_WARN, "share",
            "dead letters lack their topic's schema, and get their keys and values in headers",
            rw_kv_str("group", r->task->group.p), rw_kv_str("topic", r->task->target.p),
            rw_kv_int("letters", checked->n_refused), rw_kv_str("reason", checked->refused->why));
    r->batch = (struct rw_route_batch){.bytes = r->found.p, .n = r->found.n};
    if (rc)
        rw_share_runner_finish(r, rc);
    else
        check_schemas(r);
    rw_cells_release(s);
}

static void letters_checked(struct rw_validation *v)
{
    struct letters_check *c = RW_CONTAINER(v, struct letters_check, validation);
    struct rw_route_append *a = &c->runner->append;
    if (c->batch.code == RW_E_RECORD) {
        wrap_refused(c->runner, &c->batch);
    } else if (c->batch.code) {
        a->error = RW_KERR_INVALID_RECORD;
        a->why = RW_SCHEMAS_UNSURE;
        letters_committed(a);
    } else {
        rw_route_append(v->shard, a);
    }
    rw_arena_deinit(&c->arena);
    rw_free(c);
}

static void check_schemas(struct rw_share_runner *r)
{
    struct letters_check *c = rw_alloc(sizeof(*c));
    if (!c) {
        rw_share_runner_finish(r, RW_E_NOMEM);
        return;
    }
    *c = (struct letters_check){
        .validation = {.first = &c->batch, .arena = &c->arena, .done = letters_checked},
        .batch = {.topic = r->task->target,
                  .rules = r->append.passed,
                  .bytes = rw_slice(r->found.p, r->found.n)},
        .runner = r};
    rw_cells_hold(r->shard);
    rw_validation_begin(r->shard, &c->validation);
}

/* The originals are settled only when their letters are committed. */
static void append_letters(struct rw_share_runner *r, struct rw_partition *source)
{
    const struct rw_meta_topic *t = rw_meta_topic(&r->shard->view->meta, r->task->target);
    if (r->n_letters == 0) {
        finish_letters(r);
        return;
    }
    int rc = check_rights(r, source);
    if (!rc)
        rc = check_target(r->shard, t);
    if (!rc)
        rc = take_masks(r);
    if (rc) {
        rw_share_runner_finish(r, rc);
        return;
    }
    r->batch = (struct rw_route_batch){.bytes = r->found.p, .n = r->found.n};
    r->append = (struct rw_route_append){.topic_id = t->id,
                                         .index = source->index % t->n_partitions,
                                         .batches = &r->batch,
                                         .n = 1,
                                         .unlimited = true, /* for the added headers */
                                         .passed = rw_schema_rules_of(t),
                                         .timeout_us = RW_SHARE_TASK_WAIT_US,
                                         .done = letters_committed};
    if (rw_schema_rules_demand(r->append.passed)) {
        check_schemas(r);
        return;
    }
    rw_cells_hold(r->shard);
    rw_route_append(r->shard, &r->append);
}

void rw_share_send_dead_letters(struct rw_share_runner *r, struct rw_partition *p)
{
    /* A group that consumes its own dead letters would produce them without end. */
    const bool is_circle = rw_str_is(r->task->target, p->topic);
    const int64_t first = r->task->entries->offset;
    (void)take_masks(r); /* append_letters() looks again */
    if (is_circle)
        rw_diag(
            r->shard->env->diag, RW_WARN, "share",
            "records that were given up get no dead letters, which would go to their own topic; "
            "see errors.deadletterqueue.topic.name",
            rw_kv_str("group", r->task->group.p), rw_kv_str("topic", p->topic),
            rw_kv_int("partition", p->index), rw_kv_int("offset", r->task->entries->offset),
            rw_kv_int("records", (int64_t)r->task->n));
    if (is_circle || r->task->target.n == 0) /* or the setting was removed while they waited */
        rw_share_runner_finish(r, RW_OK);
    else if (rw_cold_has(p, first) && rw_cold_ask(p, first, false) == first)
        rw_share_runner_wait(r, p);
    else
        rw_share_runner_read(r, p, build_letters, append_letters);
}
