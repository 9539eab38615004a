/* See verdict.h. */
#include "log/verdict.h"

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

/* The files may still reach the synced mark, if an offset in them is corrupt. */
static bool has_lost_last_segment(const struct rw_log_evidence *e)
{
    const int64_t newest = e->manifest->sealed_below;
    return has_manifest(e) && newest < INT64_MAX && e->last_base < newest;
}

static enum rw_epochs_verdict judge_epochs(const struct rw_log_evidence *e)
{
    const int64_t crc = e->manifest->epochs_crc;
    const bool is_readable = e->epochs_state == RW_FILE_READABLE;
    if (e->read_only)
        return RW_EPOCHS_UNCHECKED;
    if (crc == RW_NO_EPOCHS_CRC) {
        const int64_t outdated_crc = e->manifest->outdated_epochs_crc;
        if (outdated_crc && outdated_crc != e->epochs_crc)
            return RW_EPOCHS_UNKNOWN;
        const bool may_be_kafkas =
            e->manifest_state == RW_FILE_MISSING && is_readable && !e->has_own_files;
        return has_lost_manifest(e) && !may_be_kafkas ? RW_EPOCHS_UNKNOWN : RW_EPOCHS_UNCHECKED;
    }
    /* The checkpoint is written first, so a crash can leave it one entry ahead of the manifest.
     * With a bad slot that entry may be old, and no checksum covers it. */
    if (is_readable &&
        (crc == e->epochs_crc || (crc == e->previous_epochs_crc && !e->has_bad_slot)))
        return RW_EPOCHS_VERIFIED;
    const bool was_never_written =
        crc == RW_NO_EPOCHS_FILE_CRC && e->epochs_state == RW_FILE_MISSING && !e->has_bad_slot;
    return was_never_written ? RW_EPOCHS_VERIFIED : RW_EPOCHS_UNKNOWN;
}

/* The log start offset and the epoch checkpoint may each lag behind a deletion. */
static void judge_start(const struct rw_log_evidence *e, struct rw_recovery_verdict *v)
{
    v->first = e->manifest->first;
    /* Without files of ours the log may be Apache Kafka's, but only tiering excuses that. */
    const bool must_have_first =
        v->must_have_all_segments || (e->is_untiered && e->manifest->kafka_cleaned < 0);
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

/* Writers without a manifest sync before a roll only if the log may have gaps. */
static int64_t judge_sealed_below(const struct rw_log_evidence *e)
{
    const bool was_never_flushed =
        !has_manifest(e) && !has_lost_manifest(e) && e->epochs_state == RW_FILE_MISSING;
    if (e->has_old_labels || was_never_flushed)
        return e->is_contiguous ? 0 : INT64_MAX;
    return e->manifest->sealed_below;
}

static int64_t judge_synced(const struct rw_log_evidence *e, int64_t sealed_below)
{
    int64_t synced = rw_max(e->synced, e->sync_point);
    /* Under a lazy flush policy the high watermark runs ahead of the syncs. */
    if (e->is_served ? e->is_synced_always && (e->was_synced_always || !has_manifest(e))
                     : e->was_synced_always)
        synced = rw_max(synced, e->committed);
    /* Corrupt offsets were assigned once. A replica fetches them again. */
    if (!e->is_replica)
        synced = rw_max(synced, rw_ranges_end(&e->manifest->damage));
    /* Another program may have truncated the log since. */
    return sealed_below <= e->last_base ? rw_max(synced, sealed_below) : synced;
}

struct rw_recovery_verdict rw_verdict_of_log(const struct rw_log_evidence *e)
{
    struct rw_recovery_verdict v = {.epochs = judge_epochs(e),
                                    .epochs_crc = e->manifest->epochs_crc,
                                    .sealed_below = judge_sealed_below(e)};
    if (v.epochs != RW_EPOCHS_UNCHECKED)
        v.epochs_crc = v.epochs == RW_EPOCHS_VERIFIED ? e->epochs_crc : RW_NO_EPOCHS_CRC;
    v.must_confirm_epochs =
        e->is_synced_always && (v.epochs == RW_EPOCHS_UNKNOWN || has_lost_manifest(e));
    /* A bad slot may have been the newer one, which admitted further gaps. */
    const bool are_gaps_unknown = has_lost_manifest(e) || e->has_bad_slot;
    v.must_confirm_end = e->is_replica && ((e->is_compacted && are_gaps_unknown) ||
                                           (!e->is_contiguous && has_lost_last_segment(e)));
    /* Compaction may have merged that segment into an earlier one, but then it admitted gaps. */
    v.must_bound_end = e->is_served && !e->is_replica && !e->is_contiguous && e->last_base >= 0 &&
                       has_lost_last_segment(e) && e->manifest->gaps_below <= v.sealed_below;
    v.may_checkpoint_lag =
        e->manifest_state == RW_FILE_MISSING && e->epochs_state == RW_FILE_READABLE;
    /* Apache Kafka's logs have gaps between segments, and may leave their first ones to a plug-in.
     * It tiers no compacted log, which in turn may have no file of ours but the manifest. */
    v.must_have_all_segments =
        (e->has_own_files || e->is_compacted) && e->manifest->kafka_cleaned < 0;
    v.must_confirm_gaps =
        e->is_served && !has_manifest(e) && !e->has_old_labels && e->manifest->kafka_cleaned < 0;
    /* An older version of the manifest may omit segments that were synced since. */
    v.journal_has_unsealed = (e->is_served || has_manifest(e)) && e->is_synced_always &&
                             !e->has_bad_slot && !e->has_old_labels;
    v.is_standalone = !e->is_served && e->has_lock_file && e->manifest_state == RW_FILE_MISSING;
    v.is_manifest_lost = e->is_served && lacks_manifest(e);
    v.synced = judge_synced(e, v.sealed_below);
    judge_start(e, &v);
    return v;
}

bool rw_verdict_keeps_batch(const struct rw_batch_evidence *e)
{
    const bool is_continued = e->next_offset == e->claimed_end;
    if (e->claimed_end > e->synced)
        return is_continued && e->is_next_intact && !e->may_be_unsynced;
    if (e->next_offset < 0)
        return e->is_last && e->claimed_end == e->known_end;
    /* No CRC covers the next offset. If two fields contradict it, it is the one to doubt. The known
     * end is not such a field: it may be the end of the next batch. */
    return is_continued || e->count_agrees;
}

bool rw_verdict_keeps_stretch(const struct rw_stretch_evidence *e)
{
    return e->offset < e->synced || (e->is_standalone && !e->may_be_torn);
}

/* A batch of a new epoch is written before the checkpoint. If that counted as a loss, ordinary
 * crashes would block elections. */
bool rw_verdict_is_loss(const struct rw_truncation_evidence *e)
{
    if (e->is_epoch_denied)
        return e->epoch < 0 || (e->epochs_below > 0 && e->epoch >= e->epochs_below);
    return !e->may_be_torn;
}
