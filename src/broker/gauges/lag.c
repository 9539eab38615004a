/*
 * The lag of groups. A scrape must not keep idle logs open, nor read the disk again for groups that
 * stand still: a closed log is opened read-only by the job, and each scrape reuses the last one's
 * results.
 */
#include "broker/gauges/gauges.h"

#include <stdlib.h>
#include "base/mem.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics_private.h"
#include "broker/partition/partitions.h"
#include "cold/rows.h"

enum { READ_BUDGET_US = 1000000 }; /* what is left then is read by later scrapes */
enum { MARKERS_MAX = 1000 };

/* The unread part of a partition. */
struct rw_backlog {
    struct rw_uuid topic_id;
    int32_t index;
    int64_t from, end;
    enum { NOT_READ, NO_RECORDS, HAS_RECORDS } state;
    int64_t timestamp; /* of its first batch; -1: the producer gave none */
    /* Valid during its scrape. */
    struct rw_position_row *commit;
    struct rw_partition *partition; /* held */
    struct rw_log *log;             /* NULL: closed */
};

/* What the last scrape found on each shard, sorted. */
struct rw_gauges {
    int n_shards;
    struct last_survey {
        struct rw_backlog *backlogs;
        size_t n;
    } of[];
};

struct rw_gauges *rw_gauges_new(const struct rw_broker *b)
{
    struct rw_gauges *g = rw_zalloc(sizeof(*g) + (size_t)b->n_shards * sizeof(*g->of));
    if (g)
        g->n_shards = b->n_shards;
    return g;
}

void rw_gauges_free(struct rw_gauges *g)
{
    for (int i = 0; g && i < g->n_shards; i++)
        rw_free(g->of[i].backlogs);
    rw_free(g);
}

struct lag_survey {
    struct rw_shard *shard;
    struct rw_msg *then;
    struct rw_metrics *sum;
    struct rw_job job;
    struct rw_backlog *backlogs;
    size_t n, cap;
};

static int order_backlogs(const void *a, const void *b)
{
    const struct rw_backlog *x = a, *y = b;
    int order = memcmp(&x->topic_id, &y->topic_id, sizeof(x->topic_id));
    order = order ? order : x->index - y->index;
    return order ? order : (x->from > y->from) - (x->from < y->from);
}

/* ---- on the shard: lag in records ---- */

static void reuse_last_result(const struct rw_shard *s, struct rw_backlog *b)
{
    const struct last_survey *l = &s->broker->gauges->of[s->index];
    const struct rw_backlog *last =
        l->backlogs ? bsearch(b, l->backlogs, l->n, sizeof(*b), order_backlogs) : NULL;
    if (last && (last->state == HAS_RECORDS || last->end == b->end)) {
        b->state = last->state;
        b->timestamp = last->timestamp;
    }
}

/* A follower in sync knows the high watermark as well as a scrape needs it. */
static bool is_in_sync(const struct rw_partition *p)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(&p->shard->view->meta, p->topic_id);
    const struct rw_meta_partition *m =
        t && p->index < t->n_partitions ? &t->partitions[p->index] : NULL;
    for (int32_t i = 0; m && i < m->n_isr; i++)
        if (m->isr[i] == rw_config_broker(p->shard->config)->node_id)
            return true;
    return false;
}

/* A scrape costs no request to the bucket: the time is estimated from those of the object. */
static void estimate_cold(const struct rw_partition *p, struct rw_backlog *b)
{
    const struct rw_cold_row *row = rw_cold_rows_find(p->rows, b->from);
    if (!row)
        return;
    const struct rw_cold_object *o = &row->object;
    const double part = (double)(b->from - o->name.from) / (double)(o->name.to - o->name.from);
    b->state = HAS_RECORDS;
    b->timestamp = o->min_ms < 0 || o->min_ms > o->max_ms
                       ? o->max_ms
                       : o->min_ms + (int64_t)(part * (double)(o->max_ms - o->min_ms));
}

static void measure_commit(struct lag_survey *v, struct rw_position_row *c)
{
    struct rw_partition *p = rw_partition_find(v->shard, c->topic_id, c->partition);
    if (!p || rw_partition_log_error(p) || !is_in_sync(p))
        return;
    const int64_t end = p->part.high_watermark;
    const int64_t readable = rw_position_measure(c, p->part.start, end);
    if (c->is_of_queue)
        return;
    if (readable == 0) {
        c->lag_seconds = 0;
        return;
    }
    struct rw_backlog *grown = rw_array_grow(v->backlogs, v->n, &v->cap, sizeof(*grown));
    if (!grown)
        return;
    v->backlogs = grown;
    grown[v->n] = (struct rw_backlog){p->topic_id, p->index,       end - readable, end,
                                      .commit = c, .partition = p, .log = p->log};
    if (grown[v->n].from < p->part.local_start)
        estimate_cold(p, &grown[v->n]);
    reuse_last_result(v->shard, &grown[v->n++]);
    rw_partition_hold(p);
}

/* ---- in the job: timestamps ---- */

/* RW_E_NOT_FOUND: there is no batch in [offset, end). */
static int read_header(struct rw_log *log, int64_t offset, int64_t end, struct rw_batch *ret_batch)
{
    uint8_t header[RW_BATCH_HEADER_SIZE];
    struct rw_log_range range;
    size_t n = 0;
    int rc = rw_log_read(log, offset, end, sizeof(header), false, &range);
    if (rc)
        return rc;
    rc = range.n ? rw_file_read_at(range.file, range.at, header, sizeof(header), &n)
                 : RW_E_NOT_FOUND;
    rw_log_range_release(&range);
    return rc ? rc : rw_batch_decode(header, n, ret_batch);
}

/* Clients commit the offset behind their last record, so a transaction's marker stays unread. */
static void find_first_records(struct rw_backlog *b, struct rw_log *log)
{
    int64_t offset = b->from;
    for (int i = 0; i < MARKERS_MAX; i++) {
        struct rw_batch batch;
        int rc = read_header(log, offset, b->end, &batch);
        if (rc) {
            b->state = rc == RW_E_NOT_FOUND ? NO_RECORDS : NOT_READ;
            return;
        }
        if (batch.records_count > 0 && !rw_batch_is_control(&batch)) {
            b->state = HAS_RECORDS;
            b->timestamp = batch.max_timestamp;
            return;
        }
        offset = rw_batch_last_offset(&batch) + 1;
    }
}

static void read_closed_log(const struct rw_env *env, struct rw_backlog *b)
{
    const struct rw_log_open_args args = {.read_only = true};
    struct rw_log_config config;
    struct rw_log *log;
    rw_log_config_init(&config);
    if (rw_log_open(env, b->partition->dir, &config, &args, &log) != RW_OK)
        return;
    find_first_records(b, log);
    (void)rw_log_close(log, false);
}

static void read_timestamps(struct rw_job *job)
{
    struct lag_survey *v = RW_CONTAINER(job, struct lag_survey, job);
    const struct rw_env *env = v->shard->env;
    qsort(v->backlogs, v->n, sizeof(*v->backlogs), order_backlogs);
    const int64_t until_us = rw_mono_us(env->clock) + READ_BUDGET_US;
    for (size_t i = 0; i < v->n; i++) {
        struct rw_backlog *b = &v->backlogs[i];
        if (i > 0 && order_backlogs(b, b - 1) == 0) {
            b->state = b[-1].state;
            b->timestamp = b[-1].timestamp;
        } else if (b->state != NOT_READ || rw_mono_us(env->clock) > until_us) {
            continue;
        } else if (b->log) {
            find_first_records(b, b->log);
        } else {
            read_closed_log(env, b);
        }
    }
}

/* ---- on the shard again: lag in time ---- */

static int64_t age_seconds(const struct rw_backlog *b, int64_t now_ms)
{
    if (b->state == NO_RECORDS)
        return 0;
    if (b->state == NOT_READ || b->timestamp < 0)
        return -1;
    return b->timestamp < now_ms ? (now_ms - b->timestamp) / 1000 : 0;
}

static void finish_survey(struct rw_job *job)
{
    struct lag_survey *v = RW_CONTAINER(job, struct lag_survey, job);
    struct last_survey *last = &v->shard->broker->gauges->of[v->shard->index];
    const int64_t now_ms = rw_shard_wall_ms(v->shard);
    rw_free(last->backlogs);
    *last = (struct last_survey){v->backlogs, v->n};
    for (size_t i = 0; i < v->n; i++) {
        v->backlogs[i].commit->lag_seconds = age_seconds(&v->backlogs[i], now_ms);
        rw_partition_release(v->backlogs[i].partition);
    }
    if (v->shard->index == 0) /* the last one */
        rw_gauges_ask_leaders(v->shard, v->sum, v->then);
    else
        rw_shard_send(v->shard, v->then);
    rw_free(v);
}

void rw_gauges_measure_lag(struct rw_shard *s, struct rw_metrics *sum, struct rw_msg *then)
{
    struct lag_survey *v = s->partitions ? rw_alloc(sizeof(*v)) : NULL;
    if (!v) {
        rw_shard_send(s, then);
        return;
    }
    *v = (struct lag_survey){s, then, sum, .job = {.work = read_timestamps, .done = finish_survey}};
    for (size_t i = 0; i < sum->groups.commits.n; i++)
        measure_commit(v, &sum->groups.commits.rows[i]);
    if (v->n > 0)
        rw_shard_submit(s, RW_JOB_READ, &v->job);
    else
        finish_survey(&v->job);
}
