/* See verdict.h. */
#include "log/format/verdict.h"

#include "base/order.h"

static bool has_manifest(const struct rw_log_evidence *e)
{
    return e->manifest_state == RW_FILE_READABLE;
}

/* Other programs write logs without a manifest. */
static bool lacks_manifest(const struct rw_log_evidence *e)
{
    return e->manifest_state == RW_FILE_CORRUPT ||
           (!has_manifest(e) && (e->has_own_files || e->is_compacted) && !e->has_old_labels &&
            !e->is_empty);
}

/* A repair of the metadata log writes none. Any other replica had one. */
static bool has_lost_manifest(const struct rw_log_evidence *e)
{
    return lacks_manifest(e) && (e->is_replica || e->manifest_state == RW_FILE_CORRUPT);
}

/* Apache Kafka's logs have gaps between segments, and may leave their first ones to a plug-in. It
 * tiers no compacted log, which in turn may have no file of ours but the manifest. */
static bool must_have_all_segments(const struct rw_log_evidence *e)
{
    return (e->has_own_files || e->is_compacted) && e->manifest->kafka_cleaned < 0;
}

/* The log start offset and the epoch checkpoint may each lag behind a deletion. */
static void judge_start(const struct rw_log_evidence *e, struct rw_recovery_verdict *v)
{
    v->first = e->manifest->first;
    /* Without files of ours the log may be Apache Kafka's, but only tiering excuses that. */
    const bool must_have_first =
        must_have_all_segments(e) || (e->is_untiered && e->manifest->kafka_cleaned < 0);
    if (!e->is_served || has_manifest(e) || e->has_old_labels || !must_have_first ||
        e->first_base <= e->start)
        return;
    if (e->first_epoch_start < e->first_base)
        v->first = rw_max(e->start, e->first_epoch_start);
    if (e->first_epoch_start < INT64_MAX)
        return;
    v->is_start_unknown = has_lost_manifest(e) || !e->is_empty;
    if (has_lost_manifest(e) || (e->is_replica && !e->is_empty))
        v->first = e->start;
}

static int64_t judge_synced(const struct rw_log_evidence *e)
{
    int64_t synced = e->synced;
    /* Under a lazy flush policy the high watermark runs ahead of the syncs. */
    if (e->was_synced_always || (e->is_served && !has_manifest(e)))
        synced = rw_max(synced, e->committed);
    /* Corrupt offsets were assigned once. A replica fetches them again. */
    if (!e->is_replica)
        synced = rw_max(synced, rw_ranges_end(&e->manifest->damage));
    /* Another program may have truncated the log since. */
    const int64_t sealed_below = e->manifest->old.sealed_below;
    return sealed_below <= e->last_base ? rw_max(synced, sealed_below) : synced;
}

struct rw_recovery_verdict rw_verdict_of_log(const struct rw_log_evidence *e)
{
    const int64_t old_crc = e->manifest->old.epochs_crc;
    struct rw_recovery_verdict v = {
        .synced = judge_synced(e),
        .are_entries_outdated =
            (has_manifest(e) || e->has_old_labels || e->manifest->kafka_cleaned >= 0) &&
            e->manifest->indexed_from == INT64_MAX,
        .is_checkpoint_verified = old_crc != RW_NO_EPOCHS_CRC && old_crc == e->epochs_crc,
        .is_checkpoint_refuted = old_crc != RW_NO_EPOCHS_CRC && old_crc != e->epochs_crc,
        .must_confirm_gaps = e->is_served && !has_manifest(e) && !e->has_old_labels &&
                             e->manifest->kafka_cleaned < 0,
        .is_manifest_lost = e->is_served && lacks_manifest(e),
        .is_standalone = !e->is_served && e->has_lock_file && e->manifest_state == RW_FILE_MISSING};
    judge_start(e, &v);
    return v;
}

enum rw_batch_verdict rw_verdict_of_batch(const struct rw_batch_evidence *e)
{
    if (e->has_entry && (e->is_intact || e->is_other_batch))
        return e->is_intact ? RW_BATCH_KEEP : RW_BATCH_REWRITTEN;
    if (e->is_intact && (!e->is_break || e->is_old || e->is_in_checkpoint))
        return RW_BATCH_INDEX;
    if (!e->is_below_mark)
        return RW_BATCH_END;
    if (e->has_entry)
        return RW_BATCH_CORRUPT;
    return e->is_intact && e->ends_below_mark ? RW_BATCH_ADOPT : RW_BATCH_SEARCH;
}
