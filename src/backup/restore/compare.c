/* Reads a partition of the cluster beside its log in a generation (backup/plan/comparison.h). */
#include "backup/restore/steps.h"

#include "backup/record_reader.h"
#include "base/order.h"
#include "client/fetcher.h"

enum { FETCH_BYTES = 4 << 20 };

/* ---- the cluster's records ---- */

struct living {
    struct rw_fetcher *fetcher;
    struct rw_fetch_partition *fetched;
    int64_t from, end;
    struct rw_records records;
    struct rw_record record;
    bool is_in_batch;
    bool is_cut_short; /* by retention or damage */
};

static int begin_living(struct rw_restore *r, struct living *l, struct rw_compared_range range)
{
    const struct rw_fetcher_options options = {.max_bytes = range.is_whole ? FETCH_BYTES : 1};
    const struct rw_fetch_range wanted = {range.there, range.partition, range.start,
                                          .end = range.end};
    *l = (struct living){.from = range.start, .end = range.end};
    const int rc = rw_fetcher_new(rw_restore_cluster(r), &options, &l->fetcher, rw_restore_err(r));
    return rc ? rc : rw_fetcher_assign(l->fetcher, &wanted, &l->fetched, rw_restore_err(r));
}

static void end_living(struct living *l)
{
    rw_records_deinit(&l->records);
    rw_fetcher_free(l->fetcher);
}

/* 1, or 0 at the end. */
static int next_batch(struct rw_restore *r, struct living *l, struct rw_fetched_batch *ret_batch)
{
    const int rc = rw_fetcher_next_batch(l->fetcher, ret_batch, rw_restore_err(r));
    l->is_cut_short = rc == RW_E_RANGE || rc == RW_E_CORRUPT;
    if (l->is_cut_short)
        return 0;
    return rc < 0 && l->fetched->kafka_error && rw_restore_err(r)->kafka
               ? rw_client_fail_kafka(rw_restore_err(r), l->fetched->kafka_error, NULL, 0,
                                      l->fetched->range.topic->name)
               : rc;
}

/* The same. */
static int next_living(struct rw_restore *r, struct living *l)
{
    struct rw_fetched_batch batch = {0};
    int rc = 0;
    while (rc >= 0) {
        rc = l->is_in_batch ? rw_records_next(&l->records, &l->record) : 0;
        if (rc == 1 && l->record.offset >= l->from)
            return l->record.offset < l->end;
        if (rc)
            continue;
        if ((rc = next_batch(r, l, &batch)) != 1)
            return rc;
        l->is_in_batch = batch.kind != RW_FETCHED_CONTROL;
        rc = rw_records_open(&l->records, batch.bytes.p, batch.bytes.n);
    }
    return rw_client_fail(rw_restore_err(r), rc, "a batch of %s cannot be read",
                          l->fetched->range.topic->name);
}

/* ---- both side by side ---- */

struct walk {
    struct rw_restore *restore;
    struct living living;
    struct rw_record_reader saved;
    int has_living, has_saved; /* the results of the last reads */
    struct rw_matching comparison;
    struct rw_restore_masking masking;
};

/* The topic's masks may have changed it when it was restored. 1, 0 or RW_E_NOMEM. */
static int is_same(struct walk *w)
{
    const uint32_t crc = rw_backup_record_crc(&w->living.record);
    struct rw_record saved = w->saved.record;
    const bool is_unchanged = rw_backup_record_crc(&saved) == crc;
    if (is_unchanged || !w->masking.masks)
        return is_unchanged;
    rw_restore_masking_next_batch(&w->masking);
    const int rc = rw_mask_or_withhold(&w->masking.masker, &saved);
    return rc == RW_E_NOMEM ? rc : rw_backup_record_crc(&saved) == crc;
}

/* Takes the lowest offset of either side. RW_E_NOMEM. */
static int compare_next_offset(struct walk *w)
{
    const int64_t living_at = w->has_living ? w->living.record.offset : INT64_MAX;
    const int64_t saved_at = w->has_saved ? w->saved.record.offset : INT64_MAX;
    int rc = RW_OK;
    if (living_at == saved_at) {
        rc = is_same(w);
        rc = rc < 0 ? rc
                    : rw_matching_see(&w->comparison, &w->saved.record,
                                      rc ? RW_IN_BOTH : RW_IN_BOTH_BUT_DIFFERENT);
    } else if (saved_at < living_at) {
        rc = rw_matching_see(&w->comparison, &w->saved.record,
                             saved_at < w->living.end ? RW_ONLY_SAVED : RW_YET_TO_BE_WRITTEN);
    } else if (!(w->living.records.batch.attributes &
                 RW_ATTR_TRANSACTIONAL)) { /* it may be aborted */
        rc = rw_matching_see(&w->comparison, &w->living.record, RW_ONLY_IN_CLUSTER);
    }
    if (living_at <= saved_at)
        w->has_living = next_living(w->restore, &w->living);
    if (saved_at <= living_at)
        w->has_saved = rw_record_reader_next(&w->saved);
    return rc;
}

static bool goes_on(const struct walk *w)
{
    if (w->has_living < 0 || w->has_saved < 0 || w->living.is_cut_short || w->comparison.has_other)
        return false;
    return w->has_living || (w->has_saved && (w->saved.record.offset < w->living.end ||
                                              rw_matching_is_open(&w->comparison)));
}

static bool is_compacted(const struct rw_restore *r, size_t topic)
{
    const struct rw_known_setting *here =
        rw_known_find(r->present.topics[topic].settings, RW_STR_LIT("cleanup.policy"));
    return !rw_str_is(rw_saved_setting(&r->saved, &r->saved.topics[topic], "cleanup.policy"),
                      "delete") ||
           (here && !rw_str_is(here->value, "delete"));
}

static int compare_all(struct rw_restore *r, const struct rw_backup_log *log,
                       struct rw_compared_range range, enum rw_match *ret_match)
{
    struct walk w = {.restore = r, .comparison.is_compacted = is_compacted(r, range.topic)};
    int rc = rw_restore_masking_open(r, range.there->name, &w.masking);
    rc = rc ? rc : begin_living(r, &w.living, range);
    w.has_living = rc ? rc : next_living(r, &w.living);
    w.has_saved = rw_record_reader_open(&w.saved, &r->source->generation, log, range.start);
    w.has_saved = w.has_saved ? w.has_saved : rw_record_reader_next(&w.saved);
    while (!rc && goes_on(&w))
        rc = compare_next_offset(&w) ? rw_restore_no_memory(r) : RW_OK;
    const enum rw_match match = rw_matching_end(&w.comparison);
    *ret_match = w.living.is_cut_short && match != RW_MATCH_OTHER ? RW_MATCH_UNKNOWN : match;
    rw_record_reader_close(&w.saved);
    end_living(&w.living);
    rw_restore_masking_close(&w.masking);
    if (rc || w.has_living < 0)
        return rc ? rc : w.has_living;
    return w.has_saved < 0 ? rw_restore_unreadable(r->caller, log->name, w.has_saved) : RW_OK;
}

static int compare_last(struct rw_restore *r, const struct rw_backup_log *log,
                        struct rw_compared_range range, enum rw_match *ret_match)
{
    struct rw_record_sample saved;
    struct living l;
    int rc = rw_record_sample_take(&r->source->generation, log, range.end, &saved);
    if (rc)
        return rw_restore_unreadable(r->caller, log->name, rc);
    *ret_match = RW_MATCH_UNKNOWN;
    if (saved.offset < range.start)
        return RW_OK;
    range.start = saved.offset;
    range.end = saved.offset + 1;
    rc = begin_living(r, &l, range);
    rc = rc ? rc : next_living(r, &l);
    if (rc == 1 && rw_backup_record_crc(&l.record) == saved.crc)
        *ret_match = RW_MATCH_SAME;
    else if (rc == 1) /* masks may explain it */
        rc = compare_all(r, log, range, ret_match);
    end_living(&l);
    return rc < 0 ? rc : RW_OK;
}

int rw_restore_compare(struct rw_restore *r, struct rw_compared_range range,
                       enum rw_match *ret_match)
{
    const struct rw_saved_partition *was =
        &r->saved.topics[range.topic].partitions[range.partition];
    *ret_match = RW_MATCH_SAME;
    if (was->start == was->end || range.end == 0)
        return RW_OK;
    /* Beyond the saved end, the cluster's own records may have replaced any key. */
    range.is_whole &= range.end <= was->floor;
    range.start = rw_max(range.start, was->first_held);
    range.end = rw_min(range.end, was->end);
    return (range.is_whole ? compare_all : compare_last)(r, was->log, range, ret_match);
}
