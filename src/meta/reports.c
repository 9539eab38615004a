/* The controller's table of reports, and how two logs compare. See reports.h. */
#include "meta/reports.h"

#include "base/mem.h"
#include "base/order.h"

#define KEPT_US (INT64_C(120) * RW_REPORT_EVERY_US)

struct key {
    struct rw_uuid topic_id;
    int32_t index, broker_id;
};

struct entry {
    struct key key;
    struct rw_report report;
    struct rw_assign_replicas_to_dirs_request_epoch_end epoch_ends[];
};

static bool has_key(const void *entry, const void *key)
{
    return memcmp(&((const struct entry *)entry)->key, key, sizeof(struct key)) == 0;
}

static struct entry *find_entry(const struct rw_reports *all, const struct key *key)
{
    return rw_map_get(&all->partitions, rw_hash(key, sizeof(*key)), has_key, key);
}

static void remove_entry(struct rw_reports *all, struct entry *e)
{
    rw_map_remove(&all->partitions, rw_hash(&e->key, sizeof(e->key)), e);
    rw_free(e);
}

void rw_reports_deinit(struct rw_reports *all)
{
    struct entry *e;
    for (size_t at = 0; (e = rw_map_next(&all->partitions, &at));)
        rw_free(e);
    rw_map_deinit(&all->partitions);
    *all = (struct rw_reports){0};
}

int rw_reports_put(struct rw_reports *all, struct rw_uuid topic_id, int32_t broker_id,
                   int64_t broker_epoch, const rw_log_report *log)
{
    const struct key key = {topic_id, log->partition_index, broker_id};
    const size_t bytes =
        log->n_epoch_ends > 0 ? (size_t)log->n_epoch_ends * sizeof(*log->epoch_ends) : 0;
    struct entry *old = find_entry(all, &key), *e = rw_alloc(sizeof(*e) + bytes);
    if (!e)
        return RW_E_NOMEM;
    e->key = key;
    e->report = (struct rw_report){broker_id, broker_epoch, all->now_us, all->now_us, *log};
    e->report.log.epoch_ends = bytes ? memcpy(e->epoch_ends, log->epoch_ends, bytes) : NULL;
    if (old && old->report.broker_epoch == broker_epoch &&
        old->report.log.leader_epoch == log->leader_epoch &&
        old->report.log.log_state == log->log_state)
        e->report.first_us = old->report.first_us;
    if (old)
        remove_entry(all, old);
    const int rc = rw_map_put(&all->partitions, rw_hash(&key, sizeof(key)), e);
    if (rc)
        rw_free(e);
    return rc;
}

const struct rw_report *rw_report_of(const struct rw_reports *all, struct rw_uuid topic_id,
                                     int32_t index, int32_t leader_epoch, int32_t broker_id)
{
    const struct entry *e = find_entry(all, &(struct key){topic_id, index, broker_id});
    return e && e->report.log.leader_epoch == leader_epoch ? &e->report : NULL;
}

void rw_reports_sweep(struct rw_reports *all)
{
    struct entry *e;
    if (all->now_us - all->swept_us < KEPT_US)
        return;
    all->swept_us = all->now_us;
    for (size_t at = 0; (e = rw_map_next(&all->partitions, &at));)
        if (all->now_us - e->report.last_us > KEPT_US) {
            remove_entry(all, e);
            at--; /* another one may have moved to its place */
        }
}

/* ---- comparing ---- */

/* Committed records are the same everywhere, and an epoch has one leader: two logs that both have a
 * record of it are equal up to there (KIP-101). */
int64_t rw_logs_agree_below(const rw_log_report *a, const rw_log_report *b)
{
    int64_t below = rw_min(a->high_watermark, b->high_watermark);
    for (int32_t i = 0, k = 0; i < a->n_epoch_ends && k < b->n_epoch_ends;) {
        const int32_t of_a = a->epoch_ends[i].epoch, of_b = b->epoch_ends[k].epoch;
        if (of_a == of_b)
            below = rw_max(below, rw_min(a->epoch_ends[i].end_offset, b->epoch_ends[k].end_offset));
        i += of_a >= of_b;
        k += of_b >= of_a;
    }
    return rw_min(below, rw_min(a->log_end, b->log_end));
}
