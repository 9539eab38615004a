/*
 * See early_deletion.h and docs/internals/design/storage.md. A round is one message. It visits
 * every shard to list the segments that may go, and then the shard of each segment in the order of
 * their age, until enough is deleted. The list is only a plan: each segment is judged again.
 *
 * Tiered partitions drop what the bucket has while they are listed, and are never on the list.
 */
#include "broker/partition/early_deletion.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/human.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/units.h"
#include "broker/health/troubles.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/cold.h"
#include "broker/partition/partitions_private.h"
#include "broker/partition/shared_start.h"
#include "log/retention/oldest.h"

#define KEY "rollway.pressure.retention.ms"

enum {
    ROUNDS_FOR_COPIES_MAX = 5,
    ROLL_BYTES = 1 << 20,
    REPORTED_FOR_US = 300000000,
    NAME_SIZE = 272 /* of a partition */
};

struct candidate {
    struct rw_uuid topic_id;
    int32_t index;
    struct rw_old_segment segment; /* of a log at rest: all its bytes, and the end 0 */
};

struct round {
    struct rw_msg msg;
    struct rw_partition_job job;
    struct rw_disk_shortfall_facts facts;
    bool awaits_copies;
    bool lacks_memory; /* the next round tries again */
    struct candidate *candidates;
    size_t n, cap, next;
    size_t n_rejecting; /* partitions */
    int64_t wanted_bytes, deleted_bytes;
    char last_name[NAME_SIZE];
};

/* ---- what may go ---- */

int64_t rw_partition_pressure_retention_ms(const struct rw_partition *p)
{
    if (p->is_internal || p->config.log.cleanup_compact || !p->config.log.cleanup_delete)
        return -1;
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    int64_t ms = -1;
    for (size_t i = 0; t && i < t->n_configs; i++)
        if (rw_str_is(t->configs[i].name, KEY) && rw_units_parse_int(t->configs[i].value, &ms))
            return ms;
    return -1;
}

bool rw_partition_is_short_of_room(const struct rw_partition *p)
{
    const struct rw_disk_pressure *disk = &p->shard->partitions->disk;
    return disk->throttle_ms > 0 || disk->refuse ||
           (disk->shortfall > 0 && rw_partition_pressure_retention_ms(p) >= 0);
}

/* INT64_MIN: no record may go. A tiered log could only lose a segment with all objects before it.
 */
static int64_t deletable_before_ms(const struct rw_partition *p)
{
    const int64_t kept_ms = rw_partition_pressure_retention_ms(p);
    return kept_ms < 0 || rw_partition_uses_bucket(p) || rw_partition_log_error(p)
               ? INT64_MIN
               : rw_clocks_now(p->shard).passed_ms - kept_ms;
}

static bool is_serving(const struct rw_shard *s)
{
    return s->partitions && !rw_partitions_stopping(s);
}

static void send_round(struct round *r, struct rw_shard *to,
                       void (*run)(struct rw_shard *, struct rw_msg *))
{
    r->msg.run = run;
    rw_shard_send(to, &r->msg);
}

/* ---- listing ---- */

static void add_candidate(struct round *r, const struct rw_partition *p, struct rw_old_segment s)
{
    struct candidate *grown = rw_array_grow(r->candidates, r->n, &r->cap, sizeof(*grown));
    r->lacks_memory |= !grown;
    if (!grown)
        return;
    r->candidates = grown;
    grown[r->n++] = (struct candidate){p->topic_id, p->index, s};
}

static void list_segments(struct round *r, const struct rw_partition *p)
{
    const int64_t before_ms = deletable_before_ms(p);
    struct rw_old_segment s = {0, p->summary.oldest_ms, (int64_t)p->summary.bytes};
    if (before_ms == INT64_MIN)
        return;
    if (!p->log) {
        const bool waits_for_room = p->files.state == RW_FILES_QUEUED && p->work.code;
        if (s.newest_ms < INT64_MAX && p->found.is_traced && p->summary.traces.log_ms > 0)
            s.newest_ms = rw_min(s.newest_ms, p->summary.traces.log_ms);
        if (!waits_for_room && s.newest_ms < before_ms)
            add_candidate(r, p, s);
        return;
    }
    /* The active segment can only go if there is space for the next one. A replica that deletes for
     * itself keeps it as long as it can: a leader without records cannot compare the log of a
     * returning follower with its own, and that follower would have to discard its records. */
    const struct rw_disk_pressure *disk = &p->shard->partitions->disk;
    const bool may_roll = disk->space.available >= ROLL_BYTES &&
                          (rw_shared_start_follows(p) || disk->throttle_ms > 0 || disk->refuse);
    const int64_t below = rw_min(p->part.high_watermark, p->part.end - !may_roll);
    int64_t bytes = 0, newest_ms = INT64_MIN;
    for (size_t i = 0; bytes < r->facts.shortfall; i++) {
        if (!rw_log_old_segment(p->log, i, below, &s) || s.newest_ms >= before_ms)
            return;
        s.newest_ms = newest_ms = rw_max(newest_ms, s.newest_ms); /* none overtakes another */
        bytes += s.bytes;
        add_candidate(r, p, s);
    }
}

static void list_partitions(struct round *r, struct rw_shard *s)
{
    struct rw_disk_pressure *disk = &s->partitions->disk;
    size_t at = 0;
    rw_disk_pressure_set_shortfall(disk, r->facts.shortfall); /* its own may be seconds old */
    for (struct rw_partition *p; (p = rw_partitions_next(s, &at));) {
        if (disk->shortfall && rw_partition_copies(p) && rw_partition_pressure_retention_ms(p) >= 0)
            r->awaits_copies |= !rw_retention_drop_copies(p);
        list_segments(r, p);
        if (disk->brake.rejects && rw_partition_pressure_retention_ms(p) >= 0)
            r->n_rejecting++;
        r->facts.log_bytes += (int64_t)rw_partition_bytes(p);
    }
    r->facts.deleted_bytes += disk->deleted_bytes;
    disk->deleted_bytes = 0;
}

static void plan_deletions(struct rw_shard *zero, struct rw_msg *m);

static void visit_to_list(struct rw_shard *s, struct rw_msg *m)
{
    struct round *r = RW_CONTAINER(m, struct round, msg);
    if (is_serving(s))
        list_partitions(r, s);
    if (s->index + 1 < s->broker->n_owners)
        send_round(r, s->broker->shards[s->index + 1], visit_to_list);
    else
        send_round(r, s->broker->shards[0], plan_deletions);
}

/* ---- deleting ---- */

static void go_on(struct round *r, const struct rw_broker *b);

static int order_by_age(const void *a, const void *b)
{
    const struct rw_old_segment *x = &((const struct candidate *)a)->segment,
                                *y = &((const struct candidate *)b)->segment;
    return x->newest_ms != y->newest_ms ? rw_order_int64(&x->newest_ms, &y->newest_ms)
                                        : rw_order_int64(&x->end, &y->end);
}

static void plan_deletions(struct rw_shard *zero, struct rw_msg *m)
{
    struct round *r = RW_CONTAINER(m, struct round, msg);
    struct rw_early_deletion *e = &zero->partitions->disk.early;
    r->wanted_bytes = rw_disk_shortfall_step(&e->shortfall, &r->facts);
    const bool waits = r->awaits_copies && e->rounds_for_copies < ROUNDS_FOR_COPIES_MAX;
    e->rounds_for_copies = r->awaits_copies ? e->rounds_for_copies + waits : 0;
    if (waits || r->lacks_memory)
        r->wanted_bytes = 0;
    if (r->n > 1)
        qsort(r->candidates, r->n, sizeof(*r->candidates), order_by_age);
    go_on(r, zero->broker);
}

static void note_deletion(struct round *r, struct rw_partition *p, int64_t from, int64_t bytes)
{
    r->deleted_bytes += bytes;
    (void)snprintf(r->last_name, sizeof(r->last_name), "%s-%d", p->topic, p->index);
    rw_metric_add(p->shard->metrics, RW_METRIC_DELETED_EARLY, bytes);
    rw_diag(p->shard->env->diag, RW_WARN, "retention", "deleted records early to make room",
            rw_kv_str("dir", p->dir), rw_kv_int("from", from), rw_kv_int("start", p->part.start),
            rw_kv_int("bytes", bytes));
}

/* True: the segment is gone, perhaps because the leader has deleted it meanwhile. */
static bool delete_segment(struct round *r, struct rw_partition *p)
{
    const struct rw_old_segment *s = &r->candidates[r->next - 1].segment;
    const int64_t from = p->part.start;
    const int64_t bytes = rw_retention_delete_before(p, deletable_before_ms(p),
                                                     rw_min(s->end, p->part.high_watermark));
    if (bytes > 0)
        note_deletion(r, p, from, bytes);
    if (p->part.start < s->end)
        return false;
    r->wanted_bytes -= s->bytes;
    return true;
}

/* On a worker. */
static void check_times(struct rw_partition_job *job)
{
    const struct round *r = RW_CONTAINER(job, struct round, job);
    rw_log_check_times_before(job->partition->log,
                              r->candidates[r->next - 1].segment.newest_ms + 1);
}

static void times_checked(struct rw_partition_job *job)
{
    struct round *r = RW_CONTAINER(job, struct round, job);
    if (!rw_partition_log_error(job->partition))
        (void)delete_segment(r, job->partition); /* else the next one goes in its place */
    go_on(r, job->partition->shard->broker);
}

static void visit_to_delete(struct rw_shard *s, struct rw_msg *m)
{
    struct round *r = RW_CONTAINER(m, struct round, msg);
    RW_ASSERT(r->next < r->n);
    const struct candidate *c = &r->candidates[r->next++];
    struct rw_partition *p = is_serving(s) ? rw_partition_find(s, c->topic_id, c->index) : NULL;
    if (!p || rw_partition_log_error(p)) {
        r->wanted_bytes = 0; /* the plan is outdated */
    } else if (!p->log) {
        rw_retention_open(p);
        r->wanted_bytes -= c->segment.bytes; /* a later round knows its segments */
    } else if (!delete_segment(r, p) && !rw_partition_log_error(p)) {
        rw_partition_run(p, RW_JOB_BACKGROUND, &r->job, check_times, times_checked);
        return;
    }
    go_on(r, s->broker);
}

static void end_round(struct rw_shard *zero, struct rw_msg *m)
{
    struct round *r = RW_CONTAINER(m, struct round, msg);
    struct rw_early_deletion *e = &zero->partitions->disk.early;
    char size[RW_HUMAN_SIZE];
    if (r->deleted_bytes > 0) {
        e->bytes += r->deleted_bytes;
        e->last_us = rw_shard_now_us(zero);
        rw_trouble_begin(zero->broker, RW_TROUBLE_DELETED_EARLY, "", "%s so far, last of %s",
                         rw_human_bytes(size, (uint64_t)e->bytes), r->last_name);
    }
    if (r->n_rejecting > 0)
        rw_trouble_begin(
            zero->broker, RW_TROUBLE_DISK_FULL, KEY,
            "%zu partitions with this setting reject writes, to leave room for other topics",
            r->n_rejecting);
    else
        rw_trouble_end(zero->broker, RW_TROUBLE_DISK_FULL, KEY);
    rw_free(r->candidates);
    rw_free(r);
    e->is_running = false;
    rw_partitions_stop_end(zero->partitions);
}

static void go_on(struct round *r, const struct rw_broker *b)
{
    if (r->wanted_bytes <= 0 || r->next == r->n) {
        send_round(r, b->shards[0], end_round);
        return;
    }
    const struct candidate *c = &r->candidates[r->next];
    send_round(r, b->shards[rw_partition_shard(b, c->topic_id, c->index)], visit_to_delete);
}

/* ---- when ---- */

void rw_early_deletion_consider(struct rw_shard *zero)
{
    const struct rw_broker *b = zero->broker;
    struct rw_disk_pressure *disk = &zero->partitions->disk;
    struct rw_early_deletion *e = &disk->early;
    const int64_t now_us = rw_shard_now_us(zero);
    if (e->bytes > 0 && now_us - e->last_us > REPORTED_FOR_US) {
        e->bytes = 0;
        rw_trouble_end(b, RW_TROUBLE_DELETED_EARLY, "");
    }
    if (e->is_running || atomic_load(&b->store->shards_started) < b->n_shards)
        return;
    if (disk->shortfall == 0 && e->shortfall.rounds == 0) /* a last round tells all shards */
        return;
    struct round *r = rw_zalloc(sizeof(*r));
    if (!r) /* the next measurement tries again */
        return;
    r->facts = (struct rw_disk_shortfall_facts){.now_us = now_us, .shortfall = disk->shortfall};
    e->is_running = true;
    send_round(r, zero, visit_to_list);
}
