/*
 * Finds the replicas that know of damage, and offers each the batches of the generation as they
 * were stored, or as its restore made them. The broker says which it wants, and judges them
 * (broker/api/produce_repair.c).
 */
#include "backup/restore/steps.h"

#include <inttypes.h>
#include "admin/nodes.h"
#include "backup/restore/batcher.h"
#include "client/admin/retry.h"

enum { OFFER_BYTES = 4 << 20, PRODUCE_BY_TOPIC_ID = 13 };

/* ---- finding them ---- */

static bool is_wanted(const struct rw_restore *r, const struct rw_meta_topic *saved)
{
    return r->args.n_topics == 0 || rw_restore_names(&r->args, rw_str(saved->name));
}

static void add_damaged(struct rw_restore *r, int32_t broker,
                        const struct rw_describe_log_dirs_response_topic *t)
{
    const struct rw_meta_topic *saved = rw_meta_topic(&r->source->meta, t->name);
    if (r->args.n_topics > 0 && !rw_restore_names(&r->args, t->name))
        return;
    for (int32_t i = 0; i < t->n_partitions; i++) {
        if (t->partitions[i].is_damaged && !saved && r->args.only_repairs)
            rw_restore_fault(r->caller, NULL,
                             "%.*s-%d stays corrupt on broker %d: the generation lacks that topic",
                             t->name.n, t->name.p, t->partitions[i].partition_index, broker);
        if (!t->partitions[i].is_damaged || !saved)
            continue;
        struct rw_damaged_replica *d = rw_arena_alloc(&r->arena, sizeof(*d));
        *d = (struct rw_damaged_replica){r->present.damaged, saved->name, saved->id,
                                         t->partitions[i].partition_index, broker};
        r->present.damaged = d;
    }
}

/* All else can be restored without this broker's answer. */
static int survey_broker(struct rw_restore *r, int32_t broker, struct rw_arena *arena)
{
    struct rw_admin *a = r->caller->admin;
    void *response = NULL;
    int rc = rw_admin_ask_once(a, broker, rw_build_describe_disks(arena, false), &response);
    const struct rw_describe_log_dirs_response *m = response;
    if (!rc && m->error_code)
        rc = rw_client_fail_kafka(a->err, m->error_code, NULL, 0, "describing its logs");
    if (rc && rc != RW_E_CANCELED) {
        r->caller->is_partial |= r->args.only_repairs;
        rw_admin_tell(a, "any corruption on broker %d is not repaired: %s", broker, a->err->text);
        return RW_OK;
    }
    for (int32_t i = 0; !rc && i < m->n_results; i++)
        for (int32_t k = 0; !rc && k < m->results[i].n_topics; k++)
            add_damaged(r, broker, &m->results[i].topics[k]);
    return rc;
}

int rw_restore_survey_damage(struct rw_restore *r)
{
    const struct rw_cluster *cluster = rw_restore_cluster(r);
    struct rw_arena arena = {0};
    bool has_some = r->args.only_repairs;
    int rc = RW_OK;
    if (!r->source || r->args.suffix)
        return RW_OK;
    const struct rw_meta_topic *t;
    for (size_t at = 0; !has_some && (t = rw_map_next(&r->source->meta.by_id, &at));)
        has_some = is_wanted(r, t) && rw_restore_find_topic(r, t->name);
    for (int i = 0; !rc && has_some && i < cluster->n_nodes; i++) {
        rw_arena_reset(&arena);
        rc = survey_broker(r, cluster->nodes[i].id, &arena);
    }
    rw_arena_deinit(&arena);
    return rc;
}

/* ---- the batches from an offset on ---- */

struct offering {
    struct rw_restore *restore;
    const struct rw_damaged_replica *replica;
    const struct rw_backup_log *log;
    struct rw_uuid topic_id; /* not the saved one if the topic was restored from this generation */
    struct rw_batcher batcher;
    struct rw_path dir;
    struct rw_piece_reader reader;
    struct rw_buf batches;
    int64_t from, below; /* their offsets */
    int unreadable;      /* why the reader has failed */
    struct rw_arena answer;
};

/* The broker mostly goes on within the last batches or behind them, so a piece is read once. */
static void seek(struct offering *o, int64_t offset)
{
    struct rw_batch b;
    size_t passed = 0;
    if (o->batches.n == 0 || offset < o->from || offset > o->below || o->unreadable) {
        rw_buf_clear(&o->batches);
        rw_piece_reader_deinit(&o->reader);
        rw_piece_reader_init(&o->reader, o->restore->source->generation.copy, o->dir.s, o->log,
                             offset);
    }
    while (passed < o->batches.n &&
           rw_batch_decode(o->batches.p + passed, o->batches.n - passed, &b) == RW_OK &&
           rw_batch_last_offset(&b) < offset)
        passed += rw_batch_size(&b);
    rw_buf_consume(&o->batches, passed);
    o->from = offset;
}

static int read_stored(struct offering *o, int64_t offset)
{
    int rc = 1;
    seek(o, offset);
    while (o->batches.n < OFFER_BYTES && (rc = rw_piece_reader_next(&o->reader)) == 1) {
        rw_buf_add(&o->batches, o->reader.bytes.p, o->reader.bytes.n);
        o->below = rw_batch_last_offset(&o->reader.batch) + 1;
    }
    return rc;
}

static int keep_batch(struct rw_batcher *b, struct rw_slice batch)
{
    rw_buf_add(&RW_CONTAINER(b, struct offering, batcher)->batches, batch.p, batch.n);
    return RW_OK;
}

static int make_as_restored(struct offering *o, int64_t offset)
{
    struct rw_record_reader reader;
    o->batcher = (struct rw_batcher){.take = keep_batch, .err = rw_restore_err(o->restore)};
    rw_builder_init(&o->batcher.builder);
    rw_batcher_begin(&o->batcher, offset);
    rw_buf_clear(&o->batches);
    int rc = rw_record_reader_open(&reader, &o->restore->source->generation, o->log, offset);
    while (!rc && o->batches.n < OFFER_BYTES && (rc = rw_record_reader_next(&reader)) == 1)
        rc = rw_batcher_add(&o->batcher, &reader);
    o->batcher.gap = reader.gap;
    if (!rc && o->batches.n < OFFER_BYTES)
        rc = rw_batcher_reach(&o->batcher, o->log->end);
    rw_record_reader_close(&reader);
    rw_builder_deinit(&o->batcher.builder);
    return rc;
}

/* Below the first piece there are none: later ones would pass for what compaction has left. */
static struct rw_slice read_batches(struct offering *o, int64_t offset)
{
    if (offset < rw_pieces_begin(o->log) || offset >= o->log->end)
        return (struct rw_slice){0};
    const int rc = rw_uuid_eq(o->topic_id, o->replica->saved_id) ? read_stored(o, offset)
                                                                 : make_as_restored(o, offset);
    if (rc >= 0)
        return rw_slice(o->batches.p, o->batches.n);
    o->unreadable = rc;
    return (struct rw_slice){0};
}

/* ---- offering them ---- */

/* *wanted and *left are the broker's last words. */
static int offer(struct offering *o, int64_t id, int64_t *wanted, int64_t *left)
{
    struct rw_admin *a = o->restore->caller->admin;
    struct rw_produce_request_partition row = {.index = o->replica->partition};
    struct rw_produce_request_topic topic = {
        .topic_id = o->topic_id, .partition_data = &row, .n_partition_data = 1};
    const struct rw_produce_request request = {.transactional_id = RW_STR_NULL,
                                               .acks = -1,
                                               .topic_data = &topic,
                                               .n_topic_data = 1,
                                               .unlimited = true,
                                               .repair_id = id,
                                               .repair_offset = *wanted,
                                               .repair_batches = read_batches(o, *wanted)};
    void *response = NULL;
    rw_arena_reset(&o->answer);
    *wanted = -1;
    const int rc = rw_admin_ask_once(
        a, o->replica->broker,
        rw_admin_request(&o->answer, RW_API_PRODUCE, PRODUCE_BY_TOPIC_ID, &request, 1), &response);
    const struct rw_produce_response *m = response;
    if (rc)
        return rc;
    if (m->n_responses != 1 || m->responses->n_partition_responses != 1)
        return rw_client_fail(a->err, RW_E_BROKER, "the response contains no partition");
    const struct rw_produce_response_partition *said = m->responses->partition_responses;
    if (said->error_code == RW_KERR_POLICY_VIOLATION && said->error_message.n > 0)
        return rw_client_fail(a->err, RW_E_BROKER, "%.*s", said->error_message.n,
                              said->error_message.p);
    if (said->error_code)
        return rw_client_fail_kafka(a->err, said->error_code, NULL, 0,
                                    "sending the backup's records");
    *wanted = said->base_offset;
    *left = m->damaged_offsets;
    return RW_OK;
}

static int offer_until_settled(struct offering *o)
{
    struct rw_cluster *cluster = rw_restore_cluster(o->restore);
    struct rw_client_err *err = rw_restore_err(o->restore);
    const int64_t id = (int64_t)(rw_rand_u64(cluster->env->rand) | 1);
    struct rw_retry retry = rw_retry(cluster, RW_UNTIL_THE_DEADLINE);
    int64_t wanted = -1, left = 0;
    for (int failures = 0;;) {
        const int rc = offer(o, id, &wanted, &left);
        const bool goes_on = !rc          ? left > 0
                             : err->kafka ? rw_kerr_retriable(err->kafka)
                                          : rw_code_is_connection(rc);
        failures = rc ? failures + 1 : 0;
        if (!goes_on || failures > RW_FOR_AN_OUTAGE)
            return rc;
        if (wanted >= 0)
            retry.pauses = 0;
        else if (!rw_retry_again(&retry))
            return rw_client_fail(err, retry.code, "the repair has not finished: %s",
                                  rw_code_text(retry.code));
    }
}

/* The id that the replica's topic must have, for the generation's records to be its own. */
static struct rw_uuid fitting_id(const struct rw_restore *r, const struct rw_damaged_replica *d)
{
    const struct rw_saved_topic *was = rw_saved_topic(&r->saved, d->topic);
    const struct rw_present_topic *is = was ? &r->present.topics[was - r->saved.topics] : NULL;
    return is && rw_topic_is_of_moment(&r->saved, was, is) ? is->id : d->saved_id;
}

static int repair(struct offering *o)
{
    struct rw_client_err *err = rw_restore_err(o->restore);
    const struct rw_topic *there = rw_restore_find_topic(o->restore, o->replica->topic);
    if (!there || !rw_uuid_eq(there->id, o->topic_id))
        return rw_client_fail(err, RW_E_EXISTS,
                              "the topic was recreated, or restored from another source");
    if (!o->log || rw_generation_dir_of(&o->restore->source->generation, o->log, &o->dir))
        return rw_client_fail(err, RW_E_NOT_FOUND, "the backup has none of its records");
    const int rc = offer_until_settled(o);
    if (rc != RW_E_BROKER || !o->unreadable)
        return rc;
    o->restore->caller->has_damage |= o->unreadable == RW_E_CORRUPT;
    return rw_client_fail(err, o->unreadable, "cannot read the backup: %s",
                          rw_code_text(o->unreadable));
}

int rw_restore_repair(struct rw_restore *r, const struct rw_damaged_replica *d)
{
    const char *name = rw_arena_printf(&r->arena, "%s-%" PRId32, d->topic, d->partition);
    struct offering o = {r, d, rw_backup_find(&r->source->generation.manifest, name),
                         .topic_id = fitting_id(r, d)};
    const int rc = repair(&o);
    rw_piece_reader_deinit(&o.reader);
    rw_buf_deinit(&o.batches);
    rw_arena_deinit(&o.answer);
    if (rc == RW_E_CANCELED)
        return rc;
    if (rc)
        rw_restore_fault(
            r->caller,
            rc == RW_E_AUTH
                ? "a repair needs ClusterAction, and Write on the topic"
                : "`rollway cluster health` lists the offsets; --suffix restores a copy",
            "%s stays corrupt on broker %d: %s", name, d->broker, rw_restore_err(r)->text);
    else
        rw_admin_tell(r->caller->admin, "%s is repaired on broker %d", name, d->broker);
    return RW_OK;
}
