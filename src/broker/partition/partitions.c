/*
 * The set of a shard's partitions: they are added and removed by replica/, and all leave at a stop.
 * files.c opens, closes and deletes their logs.
 *
 * Invariant: a partition is in the map until it leaves, and is freed only when no sync and no job
 * refers to it.
 */
#include "broker/partition/partitions_private.h"

#include "base/mem.h"
#include "base/order.h"
#include "broker/partition/sync_rounds.h"
#include "broker/partition/cold.h"
#include "broker/partition/gaps.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/shared_start.h"
#include "broker/partition/trash.h"
#include "broker/partition/troubles.h"
#include "log/repair/splice.h"
#include "meta/decide.h"
#include "wire/error.h"

struct key {
    struct rw_uuid id;
    int32_t index;
};

uint64_t rw_partition_hash(struct rw_uuid topic_id, int32_t index)
{
    struct key k = {topic_id, index};
    return rw_hash(&k, sizeof(k));
}

/*
 * A topic's partitions are dealt to consecutive shards, in laps of one for each shard. A hash says
 * where each lap begins: Kafka's controller gives a broker every third leader of three brokers,
 * and if all laps began alike, those would lie on two shards of six.
 *
 * `index` may be any number that a client has sent.
 */
int rw_partition_shard(const struct rw_broker *b, struct rw_uuid topic_id, int32_t index)
{
    /* The high half: the map of a shard uses the low bits of the same hash. */
    const uint64_t lap_start = rw_partition_hash(topic_id, index / b->n_owners) >> 32;
    return (int)((lap_start + (uint32_t)index) % (uint64_t)b->n_owners);
}

static bool is_partition(const void *item, const void *key)
{
    const struct rw_partition *p = item;
    const struct key *k = key;
    return p->index == k->index && rw_uuid_eq(p->topic_id, k->id);
}

struct rw_partition *rw_partition_find(const struct rw_shard *s, struct rw_uuid topic_id,
                                       int32_t index)
{
    struct key k = {topic_id, index};
    return rw_map_get(&s->partitions->map, rw_partition_hash(topic_id, index), is_partition, &k);
}

int16_t rw_partition_absent_error(const struct rw_shard *s, struct rw_uuid topic_id, int32_t index)
{
    const struct rw_partitions *ps = s->partitions;
    return ps->exists && !ps->exists(s, topic_id, index) ? RW_KERR_UNKNOWN_TOPIC_OR_PARTITION
                                                         : RW_KERR_NOT_LEADER_OR_FOLLOWER;
}

struct rw_partition *rw_partitions_next(const struct rw_shard *s, size_t *at)
{
    struct rw_partition *p;
    while ((p = rw_map_next(&s->partitions->map, at)))
        if (!rw_partition_is_recovering(p))
            return p;
    return NULL;
}

struct rw_partition *rw_partitions_each(const struct rw_shard *s, size_t *at)
{
    return rw_map_next(&s->partitions->map, at);
}

/* Not those that wait for disk space: the broker must serve, so that a topic can be deleted. */
size_t rw_partitions_opening(const struct rw_shard *s)
{
    size_t n = s->partitions->unrecovered;
    RW_LIST_EACH (it, &s->partitions->no_room) {
        const struct rw_partition *p = RW_CONTAINER(it, struct rw_partition, link);
        n -= p->work.code == RW_E_FULL && rw_partition_is_unrecovered(p);
    }
    return n;
}

int32_t rw_partitions_throttle_ms(const struct rw_shard *s)
{
    return s->partitions->disk.throttle_ms;
}

bool rw_partitions_disk_full(const struct rw_shard *s)
{
    return s->partitions->disk.refuse;
}

bool rw_partitions_stopping(const struct rw_shard *s)
{
    return s->partitions->stopped != NULL;
}

static void partition_free(struct rw_partition *p)
{
    rw_free(p->topic);
    rw_free(p->dir);
    rw_free(p->part.isr.followers);
    rw_partition_forget_gaps(p);
    rw_partition_cold_free(p);
    rw_splice_free(p->work.splice);
    rw_free(p);
}

/* ---- start ---- */

int rw_partitions_new(struct rw_shard *s)
{
    struct rw_partitions *ps = rw_zalloc(sizeof(*ps));
    if (!ps)
        return RW_E_NOMEM;
    ps->shard = s;
    struct rw_link *const lists[] = {&ps->to_recover,     &ps->no_room,       &ps->to_end,
                                     &ps->appends_due,    &ps->open_logs,     &ps->tired,
                                     &ps->overdue,        &ps->tidy_waits,    &ps->direct_spares,
                                     &ps->trash.arriving, &ps->trash.erasures};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
        rw_list_init(lists[i]);
    rw_journal_start(s);
    rw_sync_rounds_start(s->broker->store->sync_rounds, s);
    s->partitions = ps;
    rw_disk_pressure_start(&ps->disk, s);
    return RW_OK;
}

void rw_partitions_start(struct rw_shard *s, bool (*exists)(const struct rw_shard *s,
                                                            struct rw_uuid topic_id, int32_t index))
{
    struct rw_store *store = s->broker->store;
    s->partitions->exists = exists;
    rw_journal_recovery_release(store->journal_recovery);
    rw_summaries_release(store->summaries);
    atomic_fetch_add(&store->shards_started, 1);
    rw_disk_pressure_configure(&s->partitions->disk); /* the image may have other thresholds */
    rw_retention_start(s->partitions);
    rw_cleaner_start(&s->partitions->cleaner, s);
    rw_idle_start(s->partitions);
}

/* ---- a partition comes ---- */

static char *make_dir(const struct rw_broker *b, const char *topic, int32_t index)
{
    const char *root = rw_config_broker(b->config)->log_dirs;
    struct rw_buf path;
    rw_buf_init(&path);
    rw_buf_printf(&path, "%s/%s-%d", root, topic, index);
    char *dir = path.failed ? NULL : rw_strdup(rw_buf_cstr(&path));
    rw_buf_deinit(&path);
    return dir;
}

void rw_partition_take_checkpoints(struct rw_partition *p, const int64_t *offsets)
{
    const int64_t start = offsets[RW_CHECKPOINT_LOG_START];
    p->found.recovery_point = rw_max(offsets[RW_CHECKPOINT_RECOVERY_POINT], 0);
    p->found.start = rw_max(start, 0);
    if (p->found.has_replicas)
        rw_shared_start_hold(p, start);
    else
        rw_shared_start_raise(p, start);
    p->found.high_watermark = offsets[RW_CHECKPOINT_HIGH_WATERMARK];
}

static void read_checkpoints(struct rw_partition *p)
{
    const struct rw_store *store = p->shard->broker->store;
    int64_t offsets[RW_CHECKPOINTS];
    for (int i = 0; i < RW_CHECKPOINTS; i++)
        offsets[i] = rw_log_dir_checkpoint(store->dir, (enum rw_checkpoint)i, p->topic, p->index);
    p->found.clean = store->was_clean && !p->journal.needs_restore;
    rw_partition_take_checkpoints(p, offsets);
}

/* A partition that has never had a record has no directory either. */
static void report_missing_directory(const struct rw_partition *p, int64_t summary_end)
{
    const struct rw_log_dir *dir = p->shard->broker->store->dir;
    int64_t end = summary_end;
    for (int i = 0; i < RW_CHECKPOINTS; i++)
        end = rw_max(end, rw_log_dir_checkpoint(dir, (enum rw_checkpoint)i, p->topic, p->index));
    if (end > 0)
        rw_diag(p->shard->env->diag, RW_WARN, "partition",
                "the directory of a replica is missing, so its records will be copied from the "
                "leader; unless you removed it or recreated the topic, check the disk",
                rw_kv_str("dir", p->dir), rw_kv_int("end", end));
}

/* What the last broker on this directory has left of it. */
static enum rw_summary_state look_for_files(struct rw_partition *p, enum rw_partition_origin origin,
                                            struct rw_log_summary *summary)
{
    const struct rw_store *store = p->shard->broker->store;
    if (origin == RW_PARTITION_NEW)
        return RW_SUMMARY_NO_FILES;
    enum rw_summary_state known =
        rw_summaries_find(store->summaries, p->topic_id, p->index, summary);
    if (origin == RW_PARTITION_REFILLED &&
        (known == RW_SUMMARY_GONE || known == RW_SUMMARY_NO_FILES))
        report_missing_directory(p, summary->end);
    if (known == RW_SUMMARY_GONE && origin == RW_PARTITION_REFILLED) {
        read_checkpoints(p);
        rw_log_summary_init(summary);
        known = RW_SUMMARY_NO_FILES;
    }
    /* After a power cut, the files of a log whose end is in the journal can look untouched. */
    p->journal.needs_restore =
        rw_journal_recovery_claim(store->journal_recovery, p->topic_id, p->index);
    if (p->journal.needs_restore && known != RW_SUMMARY_GONE)
        known = RW_SUMMARY_UNKNOWN;
    if (known != RW_SUMMARY_NO_FILES)
        read_checkpoints(p);
    /* Another program may have moved the log start: that changes no file of the log. And only
     * the manifest tells why a replica starts above its checkpoint. */
    const bool has_other_start = p->config.tier.is_enabled || p->found.has_replicas
                                     ? p->found.start != summary->start
                                     : p->found.start > summary->start;
    return known == RW_SUMMARY_UNTOUCHED && has_other_start ? RW_SUMMARY_UNKNOWN : known;
}

static void serve_from_summary(struct rw_partition *p, struct rw_log_summary summary)
{
    const bool has_lost = !p->files.exist && p->found.recovery_point >= 0; /* its directory */
    p->summary = summary;
    p->found.is_new = !p->files.exist;
    p->found.is_traced = p->files.exist;
    p->found.clean = true;
    p->found.recovery_point = summary.end;
    p->found.start = summary.start;
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_RECOVERED,
                                                .start = summary.start,
                                                .end = summary.end,
                                                .durable = summary.end,
                                                .first_unstable = INT64_MAX,
                                                .has_lost = has_lost,
                                                .agree_from = rw_partition_agree_from(p),
                                                .high_watermark = p->found.high_watermark});
    rw_shared_start_review(p);
}

/* In service at once, without being opened, when it has no files or their summary holds. */
static void find_positions(struct rw_partition *p, enum rw_partition_origin origin)
{
    struct rw_log_summary summary;
    rw_log_summary_init(&summary);
    if (origin == RW_PARTITION_UNDELETED) {
        p->trash.awaits_offsets = true;
        p->shard->partitions->unrecovered++;
        rw_partition_files_step(p, RW_FILES_LOOK);
        return;
    }
    const enum rw_summary_state known = look_for_files(p, origin, &summary);
    p->files.exist = known != RW_SUMMARY_NO_FILES;
    p->found.is_summarized = p->files.exist && summary.end > 0;
    if (known == RW_SUMMARY_UNKNOWN || known == RW_SUMMARY_GONE) {
        p->summary.end =
            known == RW_SUMMARY_GONE ? summary.end : 0; /* open.c says what is missing */
        p->shard->partitions->unrecovered++;
        rw_partition_files_step(p, RW_FILES_LOOK);
        return;
    }
    serve_from_summary(p, summary);
}

/* As at a start that finds its directory missing. */
void rw_partition_lacks_files(struct rw_partition *p, int64_t end)
{
    struct rw_log_summary summary;
    if (end > 0 && !p->found.has_replicas) { /* open.c says what is missing */
        p->files.exist = p->found.is_summarized = true;
        p->summary.end = end;
        return;
    }
    if (end > 0) {
        p->found.recovery_point = end;
        report_missing_directory(p, end);
    }
    p->files.exist = false;
    p->shard->partitions->unrecovered--;
    rw_log_summary_init(&summary);
    serve_from_summary(p, summary);
    rw_partition_wake_for_log(p);
}

struct rw_partition *rw_partition_add(struct rw_shard *s, const struct rw_meta_topic *t,
                                      int32_t index, enum rw_partition_origin origin,
                                      const struct rw_topic_config *config)
{
    struct rw_partition *p = rw_alloc(sizeof(*p));
    if (!p)
        return NULL;
    *p = (struct rw_partition){.shard = s,
                               .topic_id = t->id,
                               .index = index,
                               .topic = rw_strdup(t->name),
                               .dir = make_dir(s->broker, t->name, index),
                               .is_internal = rw_topic_is_internal(rw_str(t->name)),
                               .found = {.has_replicas = t->partitions[index].n_replicas > 1,
                                         .recovery_point = -1,
                                         .high_watermark = -1,
                                         .removals = s->partitions->removals,
                                         .deletion_round = s->partitions->deletion_rounds +
                                                           (s->partitions->deleting > 0)}};
    rw_part_init(&p->part);
    struct rw_link *const lists[] = {
        &p->for_log,           &p->readers,       &p->copiers,
        &p->appends,           &p->due,           &p->link,
        &p->trash.link,        &p->journal.queue, &p->journal.in[0].link,
        &p->journal.in[1].link};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
        rw_list_init(lists[i]);
    for (int m = 0; m < RW_MARKS; m++)
        rw_list_init(&p->for_mark[m]);
    if (!p->topic || !p->dir ||
        rw_map_put(&s->partitions->map, rw_partition_hash(p->topic_id, index), p)) {
        partition_free(p);
        return NULL;
    }
    p->metrics = rw_metrics_topic(s->metrics, p->topic);
    rw_metric_add(s->metrics, RW_METRIC_PARTITIONS, 1);
    rw_partition_configure(p, config);
    find_positions(p, origin);
    return p;
}

void rw_partitions_settings_changed(struct rw_shard *s, const struct rw_uuid *id)
{
    if (id) {
        rw_precheck_forget(&s->partitions->precheck, *id);
        return;
    }
    rw_precheck_forget_all(&s->partitions->precheck);
    rw_disk_pressure_configure(&s->partitions->disk);
    rw_cleaner_start(&s->partitions->cleaner, s);
}

/* ---- a partition is held ---- */

bool rw_partition_release(struct rw_partition *p)
{
    const bool is_leaving = rw_partition_is_leaving(p);
    p->held--;
    if (is_leaving || p->files.to_cut)
        rw_partition_files_step(p, RW_FILES_LOOK);
    return is_leaving;
}

static void work_while_held(struct rw_job *job)
{
    struct rw_partition_job *j = RW_CONTAINER(job, struct rw_partition_job, job);
    j->work(j);
}

static void finish_and_release(struct rw_job *job)
{
    struct rw_partition_job *j = RW_CONTAINER(job, struct rw_partition_job, job);
    struct rw_partition *p = j->partition;
    j->done(j);
    (void)rw_partition_release(p);
}

void rw_partition_run(struct rw_partition *p, enum rw_job_class class, struct rw_partition_job *j,
                      void (*work)(struct rw_partition_job *),
                      void (*done)(struct rw_partition_job *))
{
    *j = (struct rw_partition_job){.job = {.work = work_while_held, .done = finish_and_release},
                                   .partition = p,
                                   .work = work,
                                   .done = done};
    rw_partition_hold(p);
    rw_shard_submit(p->shard, class, &j->job);
}

/* ---- a partition leaves ---- */

static void leave(struct rw_partition *p, enum rw_files_fate fate)
{
    struct rw_partitions *ps = p->shard->partitions;
    const enum rw_files_state state = p->files.state;
    atomic_store(&p->search.is_retired, true);
    rw_map_remove(&ps->map, rw_partition_hash(p->topic_id, p->index), p);
    ps->unrecovered -= rw_partition_is_unrecovered(p);
    ps->leaving++;
    p->files.fate = fate;
    rw_partition_hold(p); /* those who are woken may let go of it */
    RW_TELL_LISTENERS(p, leaving);
    rw_partition_wake_all(p);
    rw_timer_stop(p->shard->loop, &p->flush_timer);
    rw_timer_stop(p->shard->loop, &p->reopen.timer);
    rw_list_remove(&p->link);
    if (p->log)
        rw_flusher_cancel(&p->flusher);
    rw_journal_forget(p);
    if (!rw_list_empty(&p->appends))
        rw_partition_write_soon(p); /* to be refused */
    if (state != RW_FILES_OPENING && state != RW_FILES_PRUNING)
        rw_overdue_end(p);
    (void)rw_partition_release(p);
}

void rw_partition_remove(struct rw_partition *p)
{
    p->shard->partitions->deleting++;
    leave(p, RW_FATE_DELETE);
}

void rw_partition_trash(struct rw_partition *p)
{
    p->shard->partitions->deleting++;
    rw_list_push(&p->shard->partitions->trash.arriving, &p->trash.link);
    leave(p, RW_FATE_TRASH);
}

void rw_partition_forget(struct rw_partition *p)
{
    struct rw_partitions *ps = p->shard->partitions;
    struct rw_store *store = p->shard->broker->store;
    if (p->files.fate == RW_FATE_TRASH)
        rw_trash_moved(p);
    if (p->files.fate != RW_FATE_CLOSE) {
        ps->deleting--;
        rw_tidy_update(ps);
    } else {
        /* Without these numbers the next start would scan everything, and bring back what was
         * trimmed. */
        rw_checkpoint_add(&store->finals[p->shard->index], p);
        /* Not closed cleanly, or never opened after a crash: it is still to be recovered. Nor may a
         * short log be taken at its word after the next start. */
        if ((!p->found.clean && p->files.exist) || rw_part_is_short(&p->part))
            rw_store_unclean(store);
    }
    rw_metric_add(p->shard->metrics, RW_METRIC_PARTITIONS, -1);
    if (p->part.offline) {
        rw_metric_add(p->shard->metrics, RW_METRIC_PARTITIONS_OFFLINE, -1);
        rw_store_unclean(store);
    }
    rw_partition_troubles_forget(p);
    rw_partition_release_memo(p);
    partition_free(p);
    ps->leaving--;
    rw_partitions_stop_end(ps);
}

/* ---- stop ---- */

void rw_partitions_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s))
{
    struct rw_partitions *ps = s->partitions;
    struct rw_partition *p;
    size_t at = 0;
    ps->leaving++; /* ours, until all are on their way */
    ps->stopped = stopped;
    rw_journal_stop(s);
    rw_cleaner_stop(&ps->cleaner);
    /* Another one may have moved to the place of the one that is gone. */
    for (; (p = rw_map_next(&ps->map, &at)); at--)
        leave(p, RW_FATE_CLOSE);
    /* Topics that were deleted just now end by themselves. */
    ps->leaving--;
    rw_partitions_stop_end(ps);
}

void rw_partitions_stop_end(struct rw_partitions *ps)
{
    if (!ps->stopped || ps->leaving > 0 || ps->disk.busy || ps->disk.early.is_running)
        return;
    void (*stopped)(struct rw_shard *) = ps->stopped;
    struct rw_shard *s = ps->shard;
    struct rw_timer *const timers[] = {&ps->retention, &ps->disk.timer, &ps->idle, &ps->again,
                                       &ps->make_room, &ps->tidy_poll,  &ps->sweep};
    rw_tidy_update(ps);
    for (size_t i = 0; i < sizeof(timers) / sizeof(timers[0]); i++)
        rw_timer_stop(s->loop, timers[i]);
    rw_direct_free_spares(ps);
    rw_trash_stop(s);
    rw_map_deinit(&ps->map);
    rw_map_deinit(&ps->memos);
    rw_map_deinit(&ps->txn_questions);
    rw_precheck_deinit(&ps->precheck);
    rw_sync_rounds_stop(s->broker->store->sync_rounds, s);
    s->partitions = NULL;
    rw_free(ps);
    stopped(s);
}
