/* Reads a partition of the cluster beside its log in a generation (backup/plan/comparison.h). */
#include "backup/restore/steps.h"

#include "backup/live_reader.h"
#include "backup/record_reader.h"
#include "base/order.h"

/* ---- the cluster's records ---- */

static struct rw_live_reader reader_of(const struct rw_restore *r, struct rw_compared_range range)
{
    return (struct rw_live_reader){
        .range = {r->caller->admin, range.there, range.partition, range.start, range.end},
        .reads_uncommitted = true,
        .max_bytes = range.is_whole ? RW_LIVE_FETCH_BYTES : 1};
}

/* Retention or damage ends the comparison, but not the restore. */
static int next_living(struct rw_live_reader *l)
{
    const int rc = rw_live_reader_next(l);
    return l->is_cut_short ? 0 : rc;
}

/* ---- both side by side ---- */

struct walk {
    struct rw_live_reader living;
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
        if ((rc = is_same(w)) >= 0)
            rw_matching_see(&w->comparison, &w->saved.record,
                            rc ? RW_IN_BOTH : RW_IN_BOTH_BUT_DIFFERENT);
    } else if (saved_at < living_at) {
        rw_matching_see(&w->comparison, &w->saved.record,
                        saved_at < w->living.range.end ? RW_ONLY_SAVED : RW_YET_TO_BE_WRITTEN);
    } else if (!(w->living.records.batch.attributes &
                 RW_ATTR_TRANSACTIONAL)) { /* it may be aborted */
        rw_matching_see(&w->comparison, &w->living.record, RW_ONLY_IN_CLUSTER);
    }
    if (living_at <= saved_at)
        w->has_living = next_living(&w->living);
    if (saved_at <= living_at)
        w->has_saved = rw_record_reader_next(&w->saved);
    return rc < 0 ? rc : RW_OK;
}

static bool goes_on(const struct walk *w)
{
    if (w->has_living < 0 || w->has_saved < 0 || w->living.is_cut_short || w->comparison.has_other)
        return false;
    return w->has_living || (w->has_saved && (w->saved.record.offset < w->living.range.end ||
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
    struct walk w = {.living = reader_of(r, range),
                     .comparison.is_compacted = is_compacted(r, range.topic)};
    int rc = rw_restore_masking_open(r, range.there->name, &w.masking);
    w.has_living = rc ? rc : next_living(&w.living);
    w.has_saved = rw_record_reader_open(&w.saved, &r->source->generation, log, range.start);
    w.has_saved = w.has_saved ? w.has_saved : rw_record_reader_next(&w.saved);
    while (!rc && goes_on(&w))
        rc = compare_next_offset(&w) ? rw_client_no_memory(rw_restore_err(r)) : RW_OK;
    const enum rw_match match = rw_matching_end(&w.comparison);
    *ret_match = w.living.is_cut_short && match != RW_MATCH_OTHER ? RW_MATCH_UNKNOWN : match;
    rw_record_reader_close(&w.saved);
    rw_live_reader_deinit(&w.living);
    rw_restore_masking_close(&w.masking);
    if (rc || w.has_living < 0)
        return rc ? rc : w.has_living;
    return w.has_saved < 0 ? rw_restore_unreadable(r->caller, log->name, w.has_saved) : RW_OK;
}

static int compare_last(struct rw_restore *r, const struct rw_backup_log *log,
                        struct rw_compared_range range, enum rw_match *ret_match)
{
    struct rw_record_sample saved;
    int rc = rw_record_sample_take(&r->source->generation, log, range.end, &saved);
    if (rc)
        return rw_restore_unreadable(r->caller, log->name, rc);
    *ret_match = RW_MATCH_UNKNOWN;
    if (saved.offset < range.start)
        return RW_OK;
    range.start = saved.offset;
    range.end = saved.offset + 1;
    struct rw_live_reader l = reader_of(r, range);
    rc = next_living(&l);
    if (rc == 1 && rw_backup_record_crc(&l.record) == saved.crc)
        *ret_match = RW_MATCH_SAME;
    else if (rc == 1) /* masks may explain it */
        rc = compare_all(r, log, range, ret_match);
    rw_live_reader_deinit(&l);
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
