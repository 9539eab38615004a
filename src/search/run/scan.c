/* Reads batches, and tests the records at which the prefilter stops. */
#include <inttypes.h>
#include "search/run/state.h"

enum { CACHED_BYTES_PER_TURN = 1 << 20 }; /* a long scan must not push everything else out */
enum { TURN_PER_PREPARATION = 4, BYTES_PER_CLOCK = 2048, BYTES_PER_RECORD = 64 };
enum { PAUSED = INT32_MAX };

static bool is_stopped(const struct rw_task *t)
{
    return atomic_load_explicit(&t->run->stop, memory_order_relaxed);
}

int rw_task_test(struct rw_task *t, const struct rw_record *raw)
{
    const struct rw_search_plan *plan = &t->run->plan;
    if (is_stopped(t))
        return RW_E_CANCELED;
    if (raw->timestamp < plan->min_ms || raw->timestamp > plan->max_ms ||
        raw->offset < plan->from_offset || raw->offset >= plan->to_offset ||
        rw_offset_filter_excludes(t->part ? &t->part->split->offsets : &t->offsets, raw->offset))
        return 0;
    rw_search_record_set(&t->record, t->source.topic, t->source.partition, raw);
    const enum rw_verdict verdict = rw_matcher_test(t->matcher, &t->record, RW_SAME_RECORD);
    if (verdict == RW_VERDICT_MAYBE)
        return rw_err_set(&t->err, RW_E_TOO_BIG,
                          "a regular expression takes too many steps at offset %" PRId64
                          " of %s-%" PRId32 ": avoid nested quantifiers, such as (a+)+",
                          raw->offset, t->source.topic.p, t->source.partition);
    if (verdict == RW_VERDICT_NO)
        return 0;
    return t->stage ? plan->query->stage->apply(t->stage, &t->record, &t->err) : 1;
}

/* Until all that the prefilter looks for lies in the next record. */
static void skip_to_candidate(struct rw_batches *batches, struct rw_prefilter_cursor *cursor)
{
    for (const char *reached = NULL; batches->records.left > 0;) {
        const char *place = rw_prefilter_next(cursor, (const char *)batches->records.at);
        if (place == reached)
            return;
        rw_batches_skip_to(batches, (const uint8_t *)place);
        reached = place;
    }
}

/* A prefilter that stops at nearly every record only doubles the work. */
static bool is_selective(int32_t tested, int32_t skipped)
{
    return tested < 32 || skipped > tested / 4;
}

/* A costly query takes minutes for one batch. The next turn has to unpack that again, so a turn
 * lasts several times as long as it took to reach its first record. */
static bool is_time_to_pause(struct rw_task *t, size_t next_bytes)
{
    const size_t before = t->bytes_tested;
    t->bytes_tested += next_bytes + BYTES_PER_RECORD;
    if (before < t->clock_at_bytes)
        return false;
    t->clock_at_bytes = before + (before < BYTES_PER_CLOCK ? before : BYTES_PER_CLOCK);
    const int64_t now_us = rw_mono_us(t->source.env->clock);
    if (!t->pause_us)
        t->pause_us = now_us + rw_max(TURN_PER_PREPARATION * (now_us - t->started_us), t->turn_us);
    return now_us >= t->pause_us;
}

/* PAUSED: t->next_offset is the first record that was not tested. */
static int scan_batch(struct rw_task *t, int64_t from, int64_t to, int (*visit)(struct rw_task *t))
{
    const struct rw_prefilter *prefilter = t->run->plan.compiled->prefilter;
    const struct rw_records *records = &t->batches.records;
    struct rw_prefilter_cursor cursor;
    struct rw_record raw;
    int rc = RW_OK;
    const int32_t all = records->left;
    const uint64_t bytes = (uint64_t)(records->end - records->at);
    if (prefilter)
        rw_prefilter_begin(&cursor, prefilter, (const char *)records->end);
    for (int32_t tested = 0; !rc && records->left > 0; tested++) {
        if (prefilter && is_selective(tested, all - records->left - tested))
            skip_to_candidate(&t->batches, &cursor);
        if (!rw_batches_record(&t->batches, &raw) || raw.offset >= to)
            break;
        if (raw.offset < from)
            continue;
        if (is_time_to_pause(t, raw.value.n)) {
            t->next_offset = raw.offset;
            return PAUSED;
        }
        if ((rc = rw_task_test(t, &raw)) > 0)
            rc = visit(t);
    }
    t->progress.records_scanned += (uint64_t)all;
    t->progress.bytes_scanned += bytes;
    t->progress.granules_cached += t->batches.cached != NULL;
    return rc;
}

/* The prefilter may pass over a whole stripe without a record being tested. */
static bool pauses_after_batch(struct rw_task *t, int64_t to)
{
    const struct rw_batches *b = &t->batches;
    t->next_offset = b->at;
    return b->at < to && !rw_batches_has_more_parts(b) &&
           is_time_to_pause(t, rw_batch_size(&b->batch));
}

/* That no record of a piece names a schema is a fact of the log, whatever the registry has. */
static struct rw_slice key_of_plain(struct rw_source_key *room, const struct rw_task *t,
                                    const struct rw_piece *piece)
{
    return rw_source_key(room, &t->source, RW_CACHE_PLAIN, piece->from, piece->to,
                         t->decoding.facts.has_key_subject);
}

/* A look at every record adds a seventh to the scan for a word, so it is taken once. Without a
 * registry nothing decodes, and the first one tells well enough whether to ask for a new registry,
 * and to warn. */
static int32_t records_to_probe(const struct rw_task *t, const struct rw_piece *piece)
{
    struct rw_source_key room;
    if (piece && piece->is_plain)
        return 0;
    if (!t->decoding.facts.exists)
        return 1;
    struct rw_cached *plain = piece && !piece->has_stripe && t->source.cache
                                  ? rw_cache_get(t->source.cache, key_of_plain(&room, t, piece))
                                  : NULL;
    const int32_t n = plain ? 0 : INT32_MAX;
    rw_cached_release(plain);
    return n;
}

/* After all of its records were looked at. */
static void note_if_plain(const struct rw_task *t, const struct rw_piece *piece)
{
    struct rw_source_key room;
    if (!piece->has_stripe && t->source.cache && !t->batches.damaged &&
        !rw_decoding_has_met_names(&t->decoding))
        rw_cache_put(t->source.cache, key_of_plain(&room, t, piece), rw_slice("", 1), 0);
}

static void count_undecoded(struct rw_task *t, struct rw_piece *piece, int64_t from, int64_t to)
{
    uint64_t *count = piece ? &piece->undecoded : &t->progress.records_undecoded;
    if (piece && (piece->has_stripe || t->reads_again))
        return;
    for (size_t i = 0; i < t->batches.n_undecoded; i++) {
        const struct rw_undecoded *u = &t->decoding.undecoded[i];
        *count += u->offset >= from && u->offset < to && u->timestamp >= t->run->plan.min_ms &&
                  u->timestamp <= t->run->plan.max_ms;
    }
}

int rw_task_scan(struct rw_task *t, struct rw_piece *piece, int64_t from, int64_t to,
                 int (*visit)(struct rw_task *t))
{
    const bool may_cache = !t->run->args.no_cache && t->run->query->kind == RW_QUERY_ROWS &&
                           t->phase == RW_RUN_READ &&
                           !rw_rank_before(RW_RANK_FIRST, t->run->cursor);
    int rc;
    if (t->is_in_span)
        from = t->next_offset;
    else
        t->probes_all = piece && from == piece->from && to == piece->to;
    if (!t->pause_us) /* asking the index is no preparation that the next turn repeats */
        t->started_us = rw_mono_us(t->source.env->clock);
    rw_batches_seek(&t->batches, &t->source, from, to);
    t->batches.records_to_probe = records_to_probe(t, piece);
    t->probes_all &= t->batches.records_to_probe == INT32_MAX;
    while ((rc = rw_batches_next(&t->batches)) == 1) {
        if (is_stopped(t))
            return RW_E_CANCELED;
        if (rw_batches_latest_ms(&t->batches) < t->run->plan.min_ms) {
            t->probes_all = false;
            continue;
        }
        rc = rw_batches_unpack(&t->batches,
                               may_cache && t->progress.bytes_scanned < CACHED_BYTES_PER_TURN);
        rc = rc ? rc : scan_batch(t, from, to, visit);
        if (!rc && pauses_after_batch(t, to))
            rc = PAUSED;
        if (rc == PAUSED) {
            count_undecoded(t, piece, from, t->next_offset);
            t->has_paused = t->is_in_span = t->fetched.is_waiting = true;
            return RW_E_AGAIN;
        }
        if (rc >= 0)
            count_undecoded(t, piece, from, rc ? t->record.raw.offset + 1 : to);
        if (rc)
            break;
    }
    if (!rc && piece && t->probes_all)
        note_if_plain(t, piece);
    t->probes_all = false;
    t->is_in_span = rc == RW_E_AGAIN;
    t->next_offset = t->batches.at;
    return rc;
}
