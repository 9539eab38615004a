/*
 * Disk pressure of a shard: measures the free space of the data disk in a job (a network file
 * system may hang), asks log/datadir/pressure.c what follows, and acts: retention at once, slower
 * producers, and refusing appends before the disk is full. Each shard measures for itself, so that
 * nothing is shared.
 */
#include <inttypes.h>
#include "base/order.h"
#include "broker/health/troubles.h"
#include "broker/metrics/metrics.h"
#include "broker/metrics/traffic.h"
#include "broker/partition/disk_room.h"
#include "broker/partition/lack_of_room.h"
#include "broker/partition/partitions_private.h"
#include "metalog/reserve.h"

#define RETAIN_EVERY_US  (10 * 1000000ll) /* and ten times as often when it becomes urgent */
#define MEASURE_EVERY_US (200 * 1000ll)   /* when writes find no space, at most */
#define SHORT_EVERY_MS   1000             /* during a shortfall, at least */

static void fill_reserve(struct rw_disk_pressure *w, const char *root)
{
    const int rc = rw_reserve_fill(w->shard->env, root, w->found);
    if (rc && rc != w->reserve_code)
        rw_diag(w->shard->env->diag, RW_WARN, "disk",
                "cannot reserve space for a start on a full disk; trying on",
                rw_kv_code("error", rc));
    w->reserve_code = rc;
}

static void disk_measure(struct rw_job *job)
{
    struct rw_disk_pressure *w = RW_CONTAINER(job, struct rw_disk_pressure, job);
    struct rw_vfs *vfs = w->shard->env->vfs;
    const char *root = rw_config_broker(w->shard->broker->config)->log_dirs;
    w->code = vfs->ops->space(vfs, root, &w->found);
    if (!w->code && w->shard->index == 0)
        fill_reserve(w, root);
}

static void log_pressure_change(const struct rw_disk_pressure *w,
                                const struct rw_pressure_step *step)
{
    static const char *const words[] = {
        [RW_PRESSURE_NONE] = "disk space is sufficient again",
        [RW_PRESSURE_WARN] = "disk is filling up: old segments are deleted now",
        [RW_PRESSURE_THROTTLE] = "disk is nearly full: producers are slowed down",
    };
    if (w->shard->index != 0) /* one line, not one per shard */
        return;
    if (step->level == RW_PRESSURE_REFUSE) {
        rw_trouble_begin(
            w->shard->broker, RW_TROUBLE_DISK_FULL, "",
            "producers are refused until there is space again; %.1f %% are used, %" PRIu64
            " bytes are free",
            step->used_percent, w->space.available);
        return;
    }
    rw_trouble_end(w->shard->broker, RW_TROUBLE_DISK_FULL, "");
    rw_diag(w->shard->env->diag, step->level == RW_PRESSURE_NONE ? RW_INFO : RW_WARN, "disk",
            words[step->level], rw_kv_double("used_percent", step->used_percent),
            rw_kv_uint("free_bytes", w->space.available));
}

/* As dashboards for Redpanda know it: 0 ok, 1 low, 2 writes are refused. */
static int64_t alert(enum rw_pressure_level level)
{
    return level == RW_PRESSURE_NONE ? 0 : level == RW_PRESSURE_REFUSE ? 2 : 1;
}

void rw_disk_pressure_set_shortfall(struct rw_disk_pressure *w, int64_t shortfall)
{
    w->shortfall = shortfall;
    rw_disk_brake_step(&w->brake, w->space.total, shortfall);
}

/* The segment size of a topic that deletes early depends on the disk's. */
static void resize_segments(const struct rw_shard *s)
{
    struct rw_partition *p;
    for (size_t at = 0; (p = rw_partitions_next(s, &at));)
        if (p->log && !p->part.offline && rw_partition_pressure_retention_ms(p) >= 0)
            rw_partition_configure_log(p);
}

/* All shards together write at most half a percent of the disk between measurements. */
static bool is_measurement_due(const struct rw_disk_pressure *w)
{
    enum { BYTES_MIN = 64 << 10 };
    return w->space.total && w->written_bytes >= BYTES_MIN &&
           w->written_bytes >= w->space.total / 200 / (uint64_t)w->shard->broker->n_owners;
}

static bool is_making_room(struct rw_shard *zero)
{
    for (const struct rw_partition_listener *const *l = zero->broker->store->listeners; *l; l++)
        if ((*l)->make_room && (*l)->make_room(zero))
            return true;
    return false;
}

static void disk_measured(struct rw_job *job)
{
    struct rw_disk_pressure *w = RW_CONTAINER(job, struct rw_disk_pressure, job);
    struct rw_partitions *ps = w->shard->partitions;
    struct rw_pressure_step step;
    w->busy = false;
    if (ps->stopped) {
        rw_partitions_stop_end(ps);
        return;
    }
    const int64_t segment_bytes = rw_disk_segment_bytes(w->space.total, INT32_MAX);
    w->space =
        w->code ? (struct rw_space){0} : w->found; /* unknown counts as empty; writing will tell */
    rw_pressure_step(&w->pressure, &w->config, w->space.total, w->space.available, &step);
    w->refuse = step.refuse;
    w->throttle_ms = step.throttle_ms;
    rw_disk_pressure_set_shortfall(
        w, rw_disk_shortfall_of(w->space.total, rw_partitions_disk_room(w->shard, NULL).room));
    if (segment_bytes != rw_disk_segment_bytes(w->space.total, INT32_MAX))
        resize_segments(w->shard);
    if (w->shortfall == 0)
        w->deleted_bytes = 0;
    if (step.changed)
        log_pressure_change(w, &step);
    if (w->shard->index == 0) /* gauges of shards are added up */
        rw_metric_set(w->shard->metrics, RW_METRIC_DISK_ALERT, alert(step.level));
    int64_t now = rw_shard_now_us(w->shard);
    w->measured_us = now;
    if (!w->code)
        rw_traffic_now(w->shard->metrics, now)->free_bytes = (int64_t)w->space.available;
    if (rw_partitions_may_recover(ps))
        rw_partitions_retry_open(ps, SIZE_MAX);
    int64_t pause = step.throttle_ms > 0 ? RETAIN_EVERY_US / 10 : RETAIN_EVERY_US;
    if (step.retain_now && now - w->retained_us > pause) {
        w->retained_us = now;
        rw_retention_now(ps);
    }
    if (w->shard->index == 0 && !(w->shortfall > 0 && is_making_room(w->shard)))
        rw_early_deletion_consider(w->shard);
    const int64_t next_ms =
        w->shortfall ? rw_min(step.next_step_ms, SHORT_EVERY_MS) : step.next_step_ms;
    rw_timer_start_in(w->shard->loop, &w->timer, is_measurement_due(w) ? 0 : next_ms * 1000);
}

static void disk_timer_fired(struct rw_timer *t)
{
    struct rw_disk_pressure *w = RW_CONTAINER(t, struct rw_disk_pressure, timer);
    w->busy = true;
    w->written_bytes = 0;
    w->job = (struct rw_job){.work = disk_measure, .done = disk_measured};
    rw_shard_submit(w->shard, RW_JOB_BACKGROUND, &w->job);
}

/* A flood could cross every threshold between two timed measurements. */
void rw_disk_pressure_note_written(struct rw_shard *s, size_t bytes)
{
    struct rw_disk_pressure *w = &s->partitions->disk;
    w->written_bytes += bytes;
    if (is_measurement_due(w) && !w->busy && !s->partitions->stopped)
        rw_timer_start_in(s->loop, &w->timer, 0);
}

void rw_partitions_found_full(struct rw_shard *s)
{
    struct rw_disk_pressure *w = &s->partitions->disk;
    if (w->busy || s->partitions->stopped)
        return;
    int64_t at = w->measured_us + MEASURE_EVERY_US, now = rw_shard_now_us(s);
    rw_timer_start_at(s->loop, &w->timer, at > now ? at : now);
}

bool rw_partitions_may_lack_room(const struct rw_shard *s)
{
    return s->partitions->disk.refuse || s->partitions->disk.brake.rejects;
}

bool rw_partition_lacks_room(const struct rw_partition *p)
{
    const struct rw_disk_pressure *w = &p->shard->partitions->disk;
    return w->refuse ? !p->is_internal
                     : w->brake.rejects && rw_partition_pressure_retention_ms(p) >= 0;
}

int32_t rw_partition_throttle_ms(const struct rw_partition *p)
{
    const struct rw_disk_pressure *w = &p->shard->partitions->disk;
    return w->brake.throttle_ms > w->throttle_ms && rw_partition_pressure_retention_ms(p) >= 0
               ? w->brake.throttle_ms
               : w->throttle_ms;
}

struct rw_disk rw_partitions_disk_room(const struct rw_shard *s, const struct rw_space *space)
{
    const struct rw_disk_pressure *w = &s->partitions->disk;
    space = space ? space : &w->space;
    const int64_t room = rw_pressure_room(&w->config, space->total, space->available);
    return space->total ? (struct rw_disk){(int64_t)space->total, w->refuse && room > 0 ? 0 : room}
                        : (struct rw_disk){0};
}

void rw_disk_pressure_configure(struct rw_disk_pressure *w)
{
    const struct rw_broker_config *b = rw_config_broker(w->shard->config);
    rw_pressure_config_init(&w->config);
    w->config.warn_percent = b->disk_warn_percent;
    w->config.throttle_percent = b->disk_throttle_percent;
    w->config.refuse_percent = b->disk_refuse_percent;
    w->config.free_bytes_min = (uint64_t)b->disk_free_bytes_min;
    /* What is set for all brokers, for one and in its file is checked on its own
     * when it is set; together they may still be out of order. */
    if (rw_pressure_config_order(&w->config) && w->shard->index == 0)
        rw_diag(w->shard->env->diag, RW_WARN, "disk",
                "rollway.disk.*.percent of different sources decrease in the order warn, throttle, "
                "refuse: the former are lowered to the latter",
                rw_kv_int("warn_percent", w->config.warn_percent),
                rw_kv_int("throttle_percent", w->config.throttle_percent),
                rw_kv_int("refuse_percent", w->config.refuse_percent));
}

void rw_disk_pressure_start(struct rw_disk_pressure *w, struct rw_shard *s)
{
    w->shard = s;
    w->retained_us = rw_shard_now_us(s) - RETAIN_EVERY_US;
    rw_disk_pressure_configure(w);
    w->timer.fire = disk_timer_fired;
    rw_timer_start_in(s->loop, &w->timer, 0);
}

bool rw_partitions_have_room_for(const struct rw_shard *s, int64_t bytes)
{
    const struct rw_disk_pressure *d = &s->partitions->disk;
    const int64_t room = rw_pressure_room(&d->config, d->space.total, d->space.available);
    return rw_disk_shortfall_of(d->space.total, room - bytes) == 0;
}
