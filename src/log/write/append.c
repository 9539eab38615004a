/*
 * Admits batches to the log: validates them, checks producer sequences and assigns offsets.
 * Admitted batches are written together by gather.c. They are written early when the next batch
 * cannot be judged without them: at a roll, or when a producer's sequence does not simply continue.
 */
#include "log/write/gather.h"

#include "log/descriptors.h"
#include "log/write/txn.h"

static int refuse(struct rw_append_info *info, int code, const char *why)
{
    info->bad_record = -1;
    info->why = why;
    return code;
}

void rw_log_rules(const struct rw_log_config *c, const struct rw_append_args *args,
                  struct rw_validate_rules *ret_rules)
{
    *ret_rules = (struct rw_validate_rules){
        .compacted = c->cleanup_compact,
        .log_append_time = c->log_append_time,
        .now_ms = args->now_ms,
        .timestamp_before_max_ms = c->timestamp_before_max_ms,
        .timestamp_after_max_ms = c->timestamp_after_max_ms,
        .since_1970 = c->since_1970,
        .batch_bytes_max = (size_t)c->batch_bytes_max,
        .allow_zstd = args->allow_zstd,
        .from_client = !args->internal,
    };
}

static bool same_rules(const struct rw_validate_rules *a, const struct rw_validate_rules *b)
{
    return a->compacted == b->compacted && a->log_append_time == b->log_append_time &&
           a->timestamp_before_max_ms == b->timestamp_before_max_ms &&
           a->timestamp_after_max_ms == b->timestamp_after_max_ms &&
           a->since_1970 == b->since_1970 && a->batch_bytes_max == b->batch_bytes_max &&
           a->allow_zstd == b->allow_zstd && a->from_client == b->from_client;
}

static int validate(struct rw_log *log, struct rw_append *a)
{
    struct rw_validate_rules rules;
    struct rw_validate_result result = {.bad_record = -1};
    const struct rw_append_check *check = a->args.check;
    int rc;
    rw_log_rules(&log->config, &a->args, &rules);
    if (check && same_rules(&check->rules, &rules)) {
        result = check->result;
        rc = check->code;
        if (rc == RW_OK)
            rw_batch_correct(a->bytes, a->n, &rules, &result);
    } else {
        rc = rw_batch_validate(a->bytes, a->n, &rules, &log->write.scratch, &result);
    }
    if (rc) {
        a->info.bad_record = result.bad_record;
        a->info.why = result.why;
    }
    return rc;
}

/* As a leader: one batch, checked as the topic demands. */
static int admit_batch(struct rw_log *log, struct rw_append *a, struct rw_batch *ret_batch)
{
    int rc = RW_OK;
    if (a->args.built) {
        *ret_batch = *a->args.built;
    } else {
        rc = validate(log, a);
        if (rc)
            return rc;
        rc = rw_batch_decode(a->bytes, a->n, ret_batch);
    }
    if (rc || rw_batch_size(ret_batch) != a->n)
        return refuse(&a->info, rc ? rc : RW_E_CORRUPT, "the bytes are not exactly one batch");
    /* A coordinator can not split the record of a large group, and has applied it already. */
    bool exempt = rw_batch_is_control(ret_batch) || (a->args.internal && a->args.built);
    if ((a->n > (uint64_t)log->config.batch_bytes_max && !exempt) || a->n > RW_SCAN_BATCH_MAX)
        return refuse(&a->info, RW_E_TOO_BIG, "the batch is larger than max.message.bytes");
    return RW_OK;
}

/* Its producer's last batch is gathered and this is plainly the next one. */
static bool continues(const struct rw_batch *last, const struct rw_batch *batch)
{
    return last && last->producer_epoch == batch->producer_epoch &&
           !((last->attributes ^ batch->attributes) & (RW_ATTR_TRANSACTIONAL | RW_ATTR_CONTROL)) &&
           rw_sequence_add(rw_sequence_add(last->base_sequence, last->last_offset_delta), 1) ==
               batch->base_sequence;
}

/* Does the batch fit its producer's transaction, or the lack of one? */
static int check_transaction(const struct rw_log *log, struct rw_append *a,
                             const struct rw_batch *batch)
{
    const bool transactional = batch->attributes & RW_ATTR_TRANSACTIONAL;
    if (!transactional && !log->write.producers.oldest_txn)
        return RW_OK;
    const struct rw_producer *p = rw_producers_find(&log->write.producers, batch->producer_id);
    const bool is_open = p && p->txn_first_offset >= 0;
    if (!transactional && is_open)
        return refuse(&a->info, RW_E_REFUSED, "the producer has an open transaction here");
    if (!transactional || (is_open && p->epoch == batch->producer_epoch))
        return RW_OK;
    if (a->args.txn_verify &&
        rw_log_check_txn(log, batch->producer_id, batch->producer_epoch, a->args.txn_token))
        return refuse(&a->info, RW_E_AGAIN, "the partition was not added to the transaction");
    if (a->args.txn_v2 && (!p || p->epoch == RW_NO_PRODUCER_EPOCH) && batch->base_sequence != 0)
        return refuse(&a->info, RW_E_SEQUENCE, "a transaction must begin with sequence 0");
    return RW_OK;
}

static bool is_stranger(const struct rw_log *log, int64_t producer_id)
{
    const struct rw_producer *p = rw_producers_find(&log->write.producers, producer_id);
    return !p || p->epoch == RW_NO_PRODUCER_EPOCH;
}

/* A batch that the replay skipped may be that of any producer without a later one. Timestamps
 * cannot rule out a retry, because producers choose them. */
static bool may_repeat_skipped(const struct rw_log *log, const struct rw_batch *batch)
{
    const struct rw_producer *p = rw_producers_find(&log->write.producers, batch->producer_id);
    return !p || p->has_corrupt_batch || p->batches_n == 0 ||
           p->batches[p->batches_n - 1].last_offset < log->state.skipped_below;
}

/* The producer must have a batch in the log. */
static bool has_used_sequence(const struct rw_log *log, const struct rw_batch *batch)
{
    const struct rw_producer *p = rw_producers_find(&log->write.producers, batch->producer_id);
    return p->epoch == batch->producer_epoch &&
           batch->base_sequence < p->batches[p->batches_n - 1].last_sequence;
}

/* Is it a retry of something that is in the log already, or does it contradict what is there? */
static int check_producer(struct rw_log *log, struct rw_append *a, const struct rw_batch *batch)
{
    struct rw_producer_verdict verdict;
    int rc = rw_producers_check(&log->write.producers, batch, &verdict);
    if (rc == RW_E_SEQUENCE && rw_log_recall_late(log, batch->producer_id)) {
        rc = rw_producers_check(&log->write.producers, batch, &verdict);
        if (rc == RW_E_SEQUENCE && log->write.recall != RW_RECALL_COMPLETE &&
            has_used_sequence(log, batch))
            return refuse(&a->info, RW_E_TIMEOUT,
                          "it may be a retry of a batch that cannot be read at present");
    }
    if (rc == RW_E_FENCED)
        return refuse(&a->info, rc, verdict.why);
    /* What a coordinator writes in a producer's name has no sequence numbers. */
    if (a->args.internal && (batch->attributes & RW_ATTR_TRANSACTIONAL))
        return RW_OK;
    if (verdict.duplicate) {
        a->info.duplicate = true;
        a->info.first_offset = verdict.first_offset;
        a->info.last_offset = verdict.last_offset;
        a->info.log_append_time = log->config.log_append_time ? verdict.timestamp : -1;
        return RW_OK;
    }
    if (log->write.earlier == RW_PRODUCERS_AWAITED && (rc || is_stranger(log, batch->producer_id)))
        return refuse(&a->info, RW_E_TIMEOUT,
                      "a producer snapshot was lost, and is being made again from the bucket");
    if (a->args.awaits_repair && may_repeat_skipped(log, batch))
        return refuse(&a->info, RW_E_SEQUENCE, "it may be a retry of a corrupt batch");
    if (a->args.from_zero && batch->base_sequence > 0 && is_stranger(log, batch->producer_id)) {
        rc = RW_E_SEQUENCE;
        verdict.why = "the first batch of a producer must have sequence 0";
    }
    /* Before a gap in the sequence: the missing batch may be waiting for its verification. */
    int refused = check_transaction(log, a, batch);
    if (refused)
        return refused;
    return rc ? refuse(&a->info, rc, verdict.why) : RW_OK;
}

/* Nobody is forgotten while it may repeat a batch, and nobody in silence. */
static int admit_stranger(struct rw_log *log, struct rw_append *a, const struct rw_batch *batch)
{
    struct rw_producers *ps = &log->write.producers;
    const char *what = NULL;
    int rc = RW_OK;
    if (ps->n >= RW_PRODUCERS_MAX) {
        if (!a->args.internal)
            rc = rw_producers_admit(ps, batch->producer_id, rw_wall_ms(log->env->clock));
        what = rc ? "too many producers have written lately, so new ones have to wait; let clients "
                    "keep their producers"
                  : "too many producers: those that wrote longest ago are forgotten; let clients "
                    "keep their producers";
    } else if (batch->producer_id < ps->forgotten_below) {
        what = "a producer writes that may have been forgotten: if it repeats a batch after ten "
               "minutes, that is stored twice";
    }
    if (what)
        rw_diag(log->env->diag, RW_WARN, "log", what, rw_kv_str("dir", log->dir),
                rw_kv_int("producer_id", batch->producer_id), rw_kv_int("limit", RW_PRODUCERS_MAX));
    return rc == RW_E_LIMIT ? refuse(&a->info, rc, what) : rc;
}

static int admit_producer(const struct rw_gather *g, struct rw_append *a,
                          const struct rw_batch *batch)
{
    struct rw_producers *ps = &g->log->write.producers;
    int rc = RW_OK;
    if (batch->producer_id < 0)
        return RW_OK;
    if (!rw_batch_is_control(batch) &&
        !continues(rw_gather_producer(g, batch->producer_id), batch)) {
        rc = check_producer(g->log, a, batch);
        if (rc || a->info.duplicate)
            return rc;
    }
    if ((ps->n >= RW_PRODUCERS_MAX || ps->forgotten_below) &&
        !rw_producers_find(ps, batch->producer_id))
        rc = admit_stranger(g->log, a, batch);
    return rc ? rc : rw_producers_reserve(ps, batch->producer_id);
}

/* Can the batch be judged and written together with what is gathered? */
static bool joins(const struct rw_gather *g, const struct rw_append *a,
                  const struct rw_batch *batch)
{
    if (g->batches != g->n) /* a replica's */
        return false;
    if (g->n == RW_GATHER_MAX || g->bytes + a->n > RW_GATHER_BYTES || rw_batch_is_control(batch))
        return false;
    const struct rw_batch *last =
        batch->producer_id < 0 ? NULL : rw_gather_producer(g, batch->producer_id);
    if (last && !continues(last, batch))
        return false;
    return rw_log_has_room(g->log, g->bytes + a->n) &&
           !rw_log_should_roll(g->log, g->n, g->bytes + a->n, a->args.now_ms, batch->max_timestamp,
                               rw_gather_end(g) + batch->last_offset_delta);
}

static void stamp(struct rw_append *a, const struct rw_batch *batch)
{
    rw_batch_set_base_offset(a->bytes, batch->base_offset);
    rw_batch_set_leader_epoch(a->bytes, batch->leader_epoch);
    if (batch->attributes & RW_ATTR_LOG_APPEND_TIME)
        a->info.log_append_time = batch->max_timestamp;
}

/* A gap that compaction has left belongs to the new segment, so that segments adjoin. Only if that
 * would span more offsets than its index can hold, does the gap lie between the two. */
static int roll_for(struct rw_log *log, int64_t first, int64_t last)
{
    const int64_t end = atomic_load(&log->state.end);
    return rw_log_roll_with_reserve(log, last - end <= INT32_MAX ? end : first);
}

/* The first of those that are written together: a new segment when it needs one. */
static int make_place(struct rw_gather *g, struct rw_append *a, const struct rw_gathered *item)
{
    struct rw_log *log = g->log;
    int64_t last = rw_batch_last_offset(&item->last);
    if (rw_log_should_roll(log, 0, a->n, a->args.now_ms, item->max_timestamp, last)) {
        const int rc = roll_for(log, item->first_offset, last);
        /* On a full disk the segment outgrows its limits, into its reserve. */
        const bool is_postponed =
            rc == RW_E_FULL && log->config.keep_reserved && !rw_log_state(log);
        g->failed = is_postponed ? RW_OK : rc;
        if (g->failed)
            return g->failed;
        a->info.rolled = !is_postponed;
    }
    if (!rw_log_has_room(log, a->n) || last - rw_log_active(log)->base > INT32_MAX)
        return refuse(&a->info, RW_E_TOO_BIG, "the append does not fit into a segment");
    return RW_OK;
}

/* As a leader: numbers the batch and gathers it. */
static int gather_batch(struct rw_gather *g, struct rw_append *a)
{
    struct rw_log *log = g->log;
    struct rw_batch batch;
    int rc = admit_batch(log, a, &batch);
    if (rc)
        return rc;
    if (g->n && !joins(g, a, &batch))
        rw_gather_write(g);
    if (g->failed)
        return g->failed;
    int64_t offset = rw_gather_end(g);
    if (offset >= INT64_MAX - batch.last_offset_delta)
        return refuse(&a->info, RW_E_RANGE, "the log has come to the last offset that there is");
    rc = admit_producer(g, a, &batch);
    if (rc || a->info.duplicate)
        return rc;
    batch.base_offset = offset;
    batch.leader_epoch = a->args.leader_epoch;
    const struct rw_gathered item = {a, offset, batch.max_timestamp, 1, batch};
    rc = g->n ? RW_OK : make_place(g, a, &item);
    if (!rc && rw_batch_is_control(&batch))
        rc = rw_log_reserve_markers(log, rw_log_active(log), 1);
    if (rc)
        return rc;
    stamp(a, &batch);
    rw_gather_add(g, &item);
    return RW_OK;
}

/* As a replica: whole intact batches with ascending offsets that continue ours. Makes the room that
 * publishing needs. */
static int gather_replicated(struct rw_gather *g, struct rw_append *a)
{
    struct rw_log *log = g->log;
    struct rw_gathered item = {.append = a, .max_timestamp = -1};
    if (g->n)
        rw_gather_write(g);
    if (g->failed)
        return g->failed;
    int64_t next = atomic_load(&log->state.end), thinned_below = 0;
    bool has_gap = false;
    size_t markers = 0;
    for (size_t at = 0; at < a->n;) {
        struct rw_batch batch;
        int rc = g->is_written ? rw_batch_decode(a->bytes + at, a->n - at, &batch)
                               : rw_batch_check(a->bytes + at, a->n - at, &batch);
        if (rc)
            return refuse(&a->info, rc == RW_E_SHORT ? RW_E_CORRUPT : rc,
                          "not a whole intact batch");
        if (batch.base_offset < next)
            return refuse(&a->info, RW_E_INVAL, "the offsets do not continue the log");
        has_gap |= batch.base_offset > next;
        if (batch.records_count <= rw_batch_last_offset(&batch) - next)
            thinned_below = rw_batch_last_offset(&batch) + 1;
        if (batch.producer_id >= 0 &&
            (rc = rw_producers_reserve(&log->write.producers, batch.producer_id)) != RW_OK)
            return rc;
        if (!item.batches)
            item.first_offset = batch.base_offset;
        next = rw_batch_last_offset(&batch) + 1;
        if (batch.max_timestamp > item.max_timestamp)
            item.max_timestamp = batch.max_timestamp;
        item.batches++;
        markers += rw_batch_is_control(&batch);
        item.last = batch;
        at += rw_batch_size(&batch);
    }
    if (thinned_below) /* nothing tells what the leader has removed there */
        rw_log_note_dropped(log, thinned_below);
    int rc = has_gap ? rw_log_unmark_contiguous(log) : RW_OK;
    if (!rc && !g->is_written)
        rc = make_place(g, a, &item);
    if (!rc && markers)
        rc = rw_log_reserve_markers(log, rw_log_active(log), markers);
    if (!rc)
        rw_gather_add(g, &item);
    return rc;
}

static int gather(struct rw_gather *g, struct rw_append *a)
{
    a->info = (struct rw_append_info){-1, -1, -1, false, false, -1, NULL};
    if (g->failed)
        return g->failed;
    if (atomic_load(&g->log->files.failure))
        return RW_E_OFFLINE;
    if (g->log->read_only)
        return RW_E_PERM;
    if (g->log->write.is_appending && !g->is_written)
        return RW_E_AGAIN;
    if (!a->n)
        return refuse(&a->info, RW_E_INVAL, "no batch");
    return a->args.as_leader ? gather_batch(g, a) : gather_replicated(g, a);
}

/* The batches behind a refused one must not take its place as their producer's first. */
static void keep_place(const struct rw_append *refused, struct rw_append *const *later, size_t n)
{
    struct rw_batch first, next;
    if (rw_batch_decode(refused->bytes, refused->n, &first) || first.producer_id < 0)
        return;
    for (size_t i = 0; i < n; i++)
        if (rw_batch_decode(later[i]->bytes, later[i]->n, &next) == RW_OK &&
            next.producer_id == first.producer_id)
            later[i]->args.from_zero = true;
}

static size_t append_some(struct rw_log *log, struct rw_append *const *appends, size_t n,
                          bool stops_at_roll)
{
    struct rw_gather g;
    rw_gather_init(&g, log);
    for (size_t i = 0; i < n; i++) {
        const int code = appends[i]->code = gather(&g, appends[i]);
        if (code && code != RW_E_SEQUENCE)
            keep_place(appends[i], appends + i + 1, n - i - 1);
        if (stops_at_roll && appends[i]->info.rolled)
            n = i + 1;
    }
    rw_gather_write(&g);
    return n;
}

void rw_log_append_all(struct rw_log *log, struct rw_append *const *appends, size_t n)
{
    (void)append_some(log, appends, n, false);
}

size_t rw_log_append_until_roll(struct rw_log *log, struct rw_append *const *appends, size_t n)
{
    return append_some(log, appends, n, true);
}

int rw_log_append_written(struct rw_log *log, struct rw_append *a)
{
    struct rw_gather g;
    rw_gather_init(&g, log);
    g.is_written = true;
    a->code = gather(&g, a);
    rw_gather_write(&g);
    return a->code;
}

int rw_log_append(struct rw_log *log, uint8_t *bytes, size_t n, const struct rw_append_args *args,
                  struct rw_append_info *ret_info)
{
    struct rw_append a = {.bytes = bytes, .n = n, .args = *args}, *one = &a;
    rw_log_append_all(log, &one, 1);
    *ret_info = a.info;
    return a.code;
}
