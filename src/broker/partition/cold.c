/* See cold.h. */
#include "broker/partition/cold.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/order.h"
#include "config/ownership.h"
#include "broker/metadata/view.h"
#include "broker/partition/partitions_private.h"
#include "cold/survey.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "log/retention/tiered.h"
#include "meta/levels.h"

/* ---- rows ---- */

static void replace_rows(struct rw_partition *p, struct rw_cold_rows *take_rows)
{
    if (!rw_cold_rows_eq(p->rows, take_rows))
        p->cold.is_kept = p->cold.is_unsaved = true;
    rw_cold_rows_unref(p->rows);
    p->rows = take_rows;
}

int rw_partition_add_rows(struct rw_partition *p, const struct rw_cold_row *rows, size_t n)
{
    const struct rw_cold_keep keep = {p->part.start, INT64_MAX, p->cold.floor};
    const size_t known = rw_cold_rows_known(p->rows, rows, n);
    struct rw_cold_rows *merged;
    const int rc = rw_cold_rows_merge(p->rows, rows + known, n - known, keep, &merged);
    if (rc)
        return rc;
    p->cold.edition += known < n && rows[known].from < rw_cold_rows_end(p->rows);
    replace_rows(p, merged);
    if (rw_partition_void_below(p) > 0 && !rw_partition_lacks_rows(p))
        p->cold.offloaded.stamp = rw_max(rw_cold_rows_stamp(merged), p->cold.floor);
    return RW_OK;
}

/* Without memory all rows go, and are found again. */
static void keep_rows(struct rw_partition *p, int64_t start, int64_t end)
{
    const struct rw_cold_keep keep = {start, end, p->cold.floor};
    const int64_t old_end = rw_cold_rows_end(p->rows);
    struct rw_cold_rows *kept = NULL;
    if (p->rows && rw_cold_rows_merge(p->rows, NULL, 0, keep, &kept))
        kept = NULL;
    replace_rows(p, kept);
    if (rw_cold_rows_end(kept) == old_end)
        return;
    p->cold.edition++;
    p->cold.copied_below = 0;
}

void rw_partition_clip_rows(struct rw_partition *p, int64_t end)
{
    keep_rows(p, p->part.start, end);
}

void rw_partition_trim_cold(struct rw_partition *p, int64_t offset)
{
    RW_ASSERT(offset <= p->part.local_start);
    if (offset <= p->part.start)
        return;
    p->cold.is_kept = p->cold.is_unsaved = true;
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_TRIMMED, .start = offset});
}

void rw_cold_seed_free(struct rw_cold_seed *seed)
{
    if (!seed)
        return;
    rw_cold_rows_unref(seed->rows);
    rw_buf_deinit(&seed->snapshot);
    rw_free(seed);
}

void rw_partition_cold_free(struct rw_partition *p)
{
    rw_cold_rows_unref(p->rows);
    rw_cold_rows_unref(p->cold.work.rows);
    rw_cold_seed_free(p->cold.work.seed);
}

/* Its settings go with the topic, so only its rows tell of its sources. */
void rw_partition_list_sources(const struct rw_partition *p, struct rw_buf *ids)
{
    for (size_t i = 0; p->config.tier.takes_over && i < rw_cold_rows_count(p->rows); i++) {
        const struct rw_cold_row *row = &p->rows->at[i];
        const struct rw_uuid id = row->object.name.topic_id;
        if (row->is_foreign && (i == 0 || !rw_uuid_eq(row[-1].object.name.topic_id, id)))
            rw_buf_add(ids, id.b, sizeof(id.b));
    }
}

/* ---- waiting for the bucket ---- */

/* A log whose segments are empty has no epoch. Only in a copy can that be the backup's doing. */
static bool ends_as_in_backup(const struct rw_partition *p)
{
    if (p->cold.restored_epoch == 0)
        return p->part.end == p->cold.restored_end;
    const int32_t epoch = rw_partition_latest_epoch(p);
    return epoch < 0 ? p->cold.is_copy : epoch < p->cold.restored_epoch;
}

bool rw_partition_awaits_objects(const struct rw_partition *p)
{
    if (!p->config.tier.is_enabled || p->cold.has_resumed || !p->shard->broker->bucket)
        return false;
    if (p->part.end > 0)
        return ends_as_in_backup(p);
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    return p->cold.is_copy || (m && m->unclean_epoch > 0);
}

bool rw_partition_hides_log(const struct rw_partition *p)
{
    if (rw_partition_awaits_sources(p))
        return true;
    return rw_partition_awaits_objects(p) &&
           !(p->cold.has_sought && (p->part.end > 0 || p->cold.is_copy));
}

bool rw_partition_seeks_rows(const struct rw_partition *p)
{
    return p->cold.tier && p->part.role == RW_PART_LEADER && !rw_partition_log_error(p) &&
           (rw_partition_hides_log(p) || (!p->cold.has_sought && rw_partition_lacks_rows(p)));
}

/* ---- settings ---- */

static void review_ownership(struct rw_partition *p)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    const struct rw_ownership own = rw_config_ownership(p->shard->config);
    p->cold.is_copy = rw_ownership_is_copy(own);
    p->cold.taken_over_ms = own.taken_over_ms;
    struct rw_cold_backup_end end = {0};
    for (size_t i = 0; t && own.restored_ms > 0 && i < t->n_configs; i++)
        if (rw_str_is(t->configs[i].name, RW_RESTORED_ENDS_KEY))
            (void)rw_cold_ends_parse(t->configs[i].value, p->index, &end);
    p->cold.restored_end = end.offset;
    p->cold.restored_epoch = end.epoch;
}

/* The restore notes which partitions were empty, so that no later leader needs the store for it. */
static void review_sources(struct rw_partition *p)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    int64_t start;
    for (size_t i = 0; t && i < t->n_configs; i++)
        if (rw_str_is(t->configs[i].name, "rollway.cold.source.starts") &&
            rw_cold_starts_parse(t->configs[i].value, p->index, &start))
            p->cold.has_no_sources = start == RW_COLD_NO_SOURCE;
}

/* Only a leader moves the log start for void objects. It may still have their records on its disk,
 * and upload them again. A follower that had moved its own start would delete those once it leads,
 * so it keeps a hole. */
static bool may_trim_void(const struct rw_partition *p)
{
    return p->part.role == RW_PART_LEADER || !p->shard->broker->bucket;
}

/* The order to disable tiering fixes the log start at the first segment of that moment's leader. A
 * later leader cannot tell where that was. */
static bool trims_void_alone(const struct rw_partition *p)
{
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    const bool has_led_then =
        m && m->leader_epoch == p->part.leader_epoch && p->cold.led_since < p->cold.floor - 1;
    return may_trim_void(p) && (p->part.isr.n_followers == 0 || has_led_then);
}

void rw_partition_trim_void(struct rw_partition *p, int64_t below)
{
    if (trims_void_alone(p)) {
        rw_partition_trim_cold(p, below);
    } else if (may_trim_void(p) && below > rw_max(p->part.start, p->cold.awaited_void)) {
        p->cold.awaited_void = below;
        RW_TELL_LISTENERS(p, moved);
    }
}

void rw_partition_note_void(struct rw_partition *p, int64_t below)
{
    below = rw_min(below, p->part.local_start);
    if (p->cold.floor > 0 && rw_partition_lacks_rows(p) && below > rw_partition_void_below(p))
        p->cold.offloaded = (struct rw_offloaded){below, p->cold.floor - 1};
}

void rw_partition_set_floor(struct rw_partition *p, int64_t floor)
{
    int64_t void_end = 0;
    if (floor == p->cold.floor)
        return;
    for (size_t i = 0; i < rw_cold_rows_count(p->rows); i++)
        if (rw_cold_row_is_void(&p->rows->at[i], floor))
            void_end = rw_min(p->rows->at[i].to, p->part.local_start);
    if (void_end > p->cold.offloaded.below)
        p->cold.offloaded = (struct rw_offloaded){void_end, p->cold.floor};
    p->cold.floor = floor;
    p->cold.is_kept = p->cold.is_unsaved = true;
    p->cold.edition++;
    p->cold.copied_below = 0;
    keep_rows(p, p->part.start, INT64_MAX);
    if (trims_void_alone(p)) /* an earlier leader may have uploaded them again */
        rw_partition_trim_cold(p, void_end);
}

static void switch_off(struct rw_partition *p, int64_t at)
{
    if (at <= rw_max(p->cold.floor, p->cold.off_seen))
        return;
    p->cold.off_seen = at;
    rw_partition_set_floor(p, at);
}

/* Apache Kafka's snapshots of the metadata do not tell that tiering was ever on, or tell only of an
 * earlier time. So where the record is missing, the key that had to go with it is the evidence:
 * settings that were merely lost delete nothing. */
void rw_partition_cold_review(struct rw_partition *p)
{
    const struct rw_view *view = p->shard->view;
    const struct rw_tier_config *c = &p->config.tier;
    if (p->shard->broker->bucket)
        review_ownership(p);
    if (rw_partition_awaits_sources(p))
        review_sources(p);
    const bool uses_bucket = p->cold.tier || rw_partition_uses_bucket(p);
    if (!p->part.recovered || (!uses_bucket && !p->shard->broker->bucket))
        return;
    /* A full disk may have kept every replica from noting that it has put objects. So a topic that
     * was tiered once is looked up in the bucket after each start. */
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&view->meta, p->topic_id);
    if (!t || (!uses_bucket && !t->untiered_at))
        return;
    const bool is_off = !c->is_enabled && c->deletes_on_disable;
    if (t->untiered_at)
        switch_off(p, t->untiered_at + 1);
    if (is_off && (!t->untiered_at || (p->rows && rw_meta_level(&view->meta) < RW_LEVEL_COLD)))
        switch_off(p, view->offset);
    rw_partition_trim_untiered(p);
}

void rw_partition_trim_untiered(struct rw_partition *p)
{
    const struct rw_tier_config *c = &p->config.tier;
    if (!p->part.recovered || !rw_partition_has_cold(p) || c->is_enabled || p->rows)
        return;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    if (t && (t->untiered_at || c->deletes_on_disable))
        rw_partition_trim_void(p, p->part.local_start);
}

/* ---- recovery ---- */

void rw_partition_cold_before_open(struct rw_partition *p)
{
    p->cold.work.is_untiered = !p->config.tier.is_enabled;
    p->cold.work.reads_file =
        rw_partition_is_unrecovered(p) &&
        (p->config.tier.is_enabled || p->shard->broker->store->identity.has_cold_records);
}

/* The rows of a long history are more than rw_file_load() takes. */
static int load_bytes(const struct rw_partition *p, const char *name, struct rw_buf *bytes)
{
    struct rw_file *file = NULL;
    uint64_t size = 0;
    int rc = rw_file_open_in(p->shard->env, p->dir, name, RW_OPEN_READ, &file);
    if (!rc)
        rc = file->ops->size(file, &size);
    rw_buf_clear(bytes);
    if (!rc && size > 0)
        rc = rw_buf_reserve(bytes, (size_t)size)
                 ? rw_file_read_at(file, 0, bytes->p, (size_t)size, &bytes->n)
                 : RW_E_NOMEM;
    rw_file_close(file);
    return rc;
}

/* Additions that cannot be read leave a hole, which is filled like any other. */
static int load_additions(const struct rw_partition *p, struct rw_buf *bytes,
                          struct rw_cold_file *file)
{
    const uint32_t file_crc = rw_load_be32(bytes->p + bytes->n - sizeof(file_crc));
    const int rc = load_bytes(p, RW_MORE_ROWS_NAME, bytes);
    if (rc)
        return rw_is_shortage(rc) ? rc : RW_OK;
    return rw_cold_additions_apply(rw_slice(bytes->p, bytes->n), file_crc, file);
}

static int load_file(const struct rw_partition *p, struct rw_cold_file *ret_file)
{
    struct rw_cold_file file = {0};
    struct rw_buf bytes = {0};
    int rc = load_bytes(p, RW_ROWS_NAME, &bytes);
    if (!rc)
        rc = rw_cold_file_decode(rw_slice(bytes.p, bytes.n), &file);
    if (!rc && (!rw_uuid_eq(file.topic_id, p->topic_id) || file.partition != p->index))
        rc = RW_E_CORRUPT;
    if (!rc)
        rc = load_additions(p, &bytes, &file);
    rw_buf_deinit(&bytes);
    if (rc)
        rw_cold_rows_unref(file.rows);
    else
        *ret_file = file;
    return rc;
}

int rw_partition_cold_read(struct rw_partition *p, int64_t *start)
{
    struct rw_cold_file file = {0};
    if (!p->cold.work.reads_file)
        return RW_OK;
    const int rc = p->cold.work.code = load_file(p, &file);
    if (rw_is_shortage(rc))
        return rc;
    if (rc && rc != RW_E_NOT_FOUND)
        rw_diag(p->shard->env->diag, RW_WARN, "cold",
                "the file of rows cannot be read; they are found again in the bucket",
                rw_kv_str("dir", p->dir), rw_kv_code("error", rc));
    rw_cold_rows_unref(p->cold.work.rows); /* of an open that found no room */
    p->cold.work.rows = file.rows;
    p->cold.work.floor = file.floor;
    p->cold.work.off_seen = file.off_seen;
    p->cold.work.start = *start = rw_max(*start, file.start);
    return RW_OK;
}

static int64_t take_recovery(struct rw_partition *p, int64_t local_start)
{
    struct rw_partition_cold *c = &p->cold;
    const bool has_file = c->work.code != RW_E_NOT_FOUND;
    if (!c->work.reads_file)
        return local_start;
    c->work.reads_file = false;
    const struct rw_broker *b = p->shard->broker;
    /* A topic that Apache Kafka has tiered has left its older records with Kafka's plug-in. */
    const bool may_have_objects = b->bucket || b->store->identity.has_cold_records;
    if (!has_file && !(p->config.tier.is_enabled && may_have_objects))
        return local_start;
    p->rows = c->work.rows;
    c->work.rows = NULL;
    c->floor = c->work.floor;
    c->off_seen = c->work.off_seen;
    c->offloaded = rw_log_offloaded(p->log);
    c->is_kept = has_file;
    keep_rows(p, 0, rw_log_end(p->log));
    return rw_min(rw_max(c->work.start, rw_log_deleted_below(p->log)), local_start);
}

/* ---- cuts ---- */

int rw_partition_remove_rows_files(const struct rw_partition *p)
{
    const int rc = rw_file_remove_in(p->shard->env, p->dir, RW_ROWS_NAME);
    return rc ? rc : rw_file_remove_in(p->shard->env, p->dir, RW_MORE_ROWS_NAME);
}

/* Without the leader's rows, a log that begins anew can have nothing below its segments. */
void rw_partition_cold_before_cut(struct rw_partition *p)
{
    struct rw_cut *cut = &p->work.cut;
    if (!cut->everything && cut->offset < p->part.local_start)
        cut->offset = rw_min(cut->offset, p->part.start);
    p->cold.work.start = rw_isr_limit_start(&p->part.isr, cut->offset); /* the next shared start */
    p->cold.work.removes_file =
        p->cold.is_kept && (cut->everything || cut->offset < p->part.local_start ||
                            cut->offset < rw_cold_rows_end(p->rows) || p->cold.is_unsaved);
}

/* The file is written again afterwards. To remove it needs no space. */
int rw_partition_cold_cutting(const struct rw_partition *p)
{
    struct rw_log_dir *dir = p->shard->broker->store->dir;
    const struct rw_cold_seed *seed = p->cold.work.seed;
    int rc = seed ? rw_log_dir_mark_cold(dir) : RW_OK;
    /* After a crash, an older start would have the records up to the segments sought in the bucket.
     */
    const int64_t start = seed ? seed->start : p->work.cut.everything ? p->cold.work.start : 0;
    if (!rc && (seed || start > 0))
        rc = rw_log_dir_set_checkpoint(dir, RW_CHECKPOINT_LOG_START, p->topic, p->index, start);
    return !rc && p->cold.work.removes_file ? rw_partition_remove_rows_files(p) : rc;
}

static int64_t take_cut(struct rw_partition *p, int64_t local_start)
{
    struct rw_partition_cold *c = &p->cold;
    const struct rw_cold_seed *seed = c->work.seed;
    int64_t start = rw_min(rw_partition_cold_start(p, local_start), local_start);
    if (p->work.cut.everything && p->work.code == RW_OK) {
        replace_rows(p, seed ? rw_cold_rows_ref(seed->rows) : NULL);
        start = seed ? seed->start : local_start;
        c->floor = seed ? seed->floor : c->floor;
        c->offloaded = (struct rw_offloaded){0};
    }
    c->is_unsaved |= c->work.removes_file;
    c->copied_below = 0;
    c->edition++;
    keep_rows(p, start, rw_log_end(p->log));
    rw_cold_seed_free(c->work.seed);
    c->work.seed = NULL;
    return start;
}

/* ---- the log start ---- */

int64_t rw_partition_cold_start(const struct rw_partition *p, int64_t local_start)
{
    if (p->cold.work.reads_file) /* it leaves before it was taken up */
        return rw_min(p->cold.work.start, local_start);
    if (p->cold.work.seed && rw_partition_is_leaving(p))
        return rw_min(p->cold.work.seed->start, local_start);
    return rw_partition_has_cold(p) ? p->part.start : local_start;
}

int64_t rw_partition_cold_take_up(struct rw_partition *p, enum rw_part_event_kind kind)
{
    const int64_t local_start = rw_log_start(p->log);
    if (kind == RW_PART_APPENDED)
        return rw_partition_cold_start(p, local_start);
    /* A log that has failed keeps the rows that are in memory, as one that was cut does. */
    const bool keeps_rows = kind == RW_PART_CUT || (p->part.offline && !p->cold.work.reads_file);
    return keeps_rows ? take_cut(p, local_start) : take_recovery(p, local_start);
}

/* Segments that retention deletes before the bucket has them would look like a hole after a crash,
 * unless the start is stored first. */
void rw_partition_cold_before_prune(struct rw_partition *p)
{
    const bool has_passed_rows = p->cold.is_unsaved || p->part.start > rw_cold_rows_end(p->rows);
    p->cold.work.has_cold = rw_partition_has_cold(p);
    p->cold.work.start = rw_partition_uses_bucket(p) && has_passed_rows ? p->part.start : 0;
}

void rw_partition_cold_pruning(const struct rw_partition *p)
{
    struct rw_log_dir *dir = p->shard->broker->store->dir;
    const int64_t start = p->cold.work.start;
    if (p->cold.work.has_cold)
        rw_log_sync_first_snapshot(p->log);
    if (start == 0 ||
        rw_log_dir_checkpoint(dir, RW_CHECKPOINT_LOG_START, p->topic, p->index) >= start)
        return;
    const int rc =
        rw_log_dir_set_checkpoint(dir, RW_CHECKPOINT_LOG_START, p->topic, p->index, start);
    if (rc) /* a full disk needs the segments gone all the same */
        rw_diag(p->shard->env->diag, RW_WARN, "checkpoint", "could not write a checkpoint",
                rw_kv_code("error", rc));
}
