/*
 * In a cluster, the budget is one intact copy of each record, on a replica that may lead. A lone
 * broker has no such budget: it must report what is damaged, and nothing else may be missing.
 *
 * A cluster must repair a corrupt batch in place only if its entry is valid.
 *
 * Only what lies below a log's synced mark is damaged. Above it, damage can look like a torn write.
 */
#include "sim/cluster/decay.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/bytes.h"
#include "base/order.h"
#include "broker/replica/repair.h"
#include "broker/replica/replicas.h"
#include "log/state/damage.h"
#include "log/datadir/inventory.h"
#include "sim/checks/history.h"
#include "sim/cluster/damage.h"
#include "sim/cluster/outage.h"

static struct {
    struct rw_sim_event next;
    int64_t until_us;
    unsigned due; /* nodes, as a set */
} decay;

/* ---- when ---- */

static void damage_before_start(struct rw_sim_node *n)
{
    static const enum rw_sim_kind ways[] = {RW_SIM_WRONG_BYTES, RW_SIM_WRONG_BYTES,
                                            RW_SIM_WRONG_HEADERS, RW_SIM_CUT_FILES,
                                            RW_SIM_LOST_FOLDERS};
    if (!(decay.due >> (unsigned)n->id & 1U))
        return;
    decay.due &= ~(1U << (unsigned)n->id);
    n->has_bad_disk = true;
    for (int left = (int)rw_sim_spread(1, 20); left > 0; left--)
        rw_sim_damage(n, ways[rw_sim_below(RW_COUNT(ways))]);
}

static void strike(struct rw_sim_event *e)
{
    decay.due = ~0U;
    rw_sim_outage(1 + rw_sim_below(rw_sim_plan.n_brokers));
    const int64_t in_us = rw_sim_between(0, 6 * RW_SIM_SECOND);
    if (rw_sim_now_us() + in_us < decay.until_us)
        rw_sim_event_in(e, in_us);
}

void rw_sim_decay_begin(void)
{
    memset(&decay, 0, sizeof(decay));
    if (!rw_sim_has_decay())
        return;
    for (int id = 1; id <= rw_sim_plan.n_brokers; id++)
        rw_sim_node(id)->before_start = damage_before_start;
    decay.until_us = rw_sim_now_us() + rw_sim_plan.storm_us;
    decay.next.run = strike;
    rw_sim_event_in(&decay.next,
                    rw_sim_between(rw_sim_plan.storm_us / 4, rw_sim_plan.storm_us - 1));
}

/* ---- the budget ---- */

struct twin {
    struct rw_sim_disk *disk;
    const char *dir;
    struct rw_slice batch;
};

static int look_for_twin(void *arg, const char *name)
{
    const struct twin *t = arg;
    struct rw_path path;
    if (!rw_name_ends(name, RW_SUFFIX_LOG) || rw_path_join(&path, t->dir, name, NULL))
        return 0;
    struct rw_slice file = rw_sim_disk_written(t->disk, path.s);
    struct rw_vfs *vfs = rw_sim_disk_vfs(t->disk);
    uint64_t size = 0;
    RW_ASSERT(vfs->ops->path_size(vfs, path.s, &size) == RW_OK);
    file.n = size;
    struct rw_batch b;
    for (size_t at = 0;
         rw_batch_decode(file.p + at, file.n - at, &b) == RW_OK && rw_batch_size(&b) <= file.n - at;
         at += rw_batch_size(&b))
        if (rw_batch_size(&b) == t->batch.n && memcmp(file.p + at, t->batch.p, t->batch.n) == 0)
            return rw_sim_disk_is_synced(t->disk, path.s, at + t->batch.n);
    return 0;
}

static bool has_twin(const struct rw_sim_node *n, const struct rw_sim_history *h, const char *dir,
                     struct rw_slice batch)
{
    /* A reassignment does not reread the copies that stay. They were checked when they were made.
     */
    const unsigned candidates =
        (h->state.isr | h->state.eligible | h->state.last_known) & ~h->state.removing;
    for (int id = 1; id <= rw_sim_plan.n_brokers; id++) {
        struct twin t = {rw_sim_node(id)->volume.disk, dir, batch};
        struct rw_vfs *vfs = rw_sim_disk_vfs(t.disk);
        /* A leader may have executed a DeleteRecords request that never reached the others. */
        const bool is_deleted = h->replicas[id].start >
                                rw_max((int64_t)rw_load_be64(batch.p), h->replicas[n->id].start);
        if (id != n->id && !is_deleted && candidates >> (unsigned)id & 1U &&
            vfs->ops->list(vfs, dir, look_for_twin, &t) == 1)
            return true;
    }
    return false;
}

/* The clients could not go on without the others: they copy, or end transactions. */
static bool may_be_lost(const struct rw_sim_history *h, const struct rw_batch *b)
{
    return (h->topic == RW_SIM_MIXED || h->topic == RW_SIM_KEYED || h->topic == RW_SIM_TRIMMED) &&
           !(b->attributes & (unsigned)RW_ATTR_TRANSACTIONAL);
}

static int64_t synced_mark(const struct rw_sim_node *n, const struct rw_sim_history *h,
                           const char *segment)
{
    const struct rw_env env = {.vfs = rw_sim_disk_vfs(n->volume.disk)};
    struct rw_inventory inventory = {.env = &env, .dir = "/data"};
    struct rw_log_facts facts = {0};
    int64_t mark = 0;
    if (rw_inventory_read_journal(&inventory) == RW_OK &&
        rw_inventory_look_up(&inventory, h->name, &facts) == RW_OK)
        mark =
            rw_max(facts.recovery_point, rw_journal_entries_cover(&inventory.journal, h->topic_id,
                                                                  h->index, facts.high_watermark));
    rw_inventory_deinit(&inventory);
    return rw_min(rw_max(mark, rw_sim_last_synced_entry(n->volume.disk, segment)), h->end);
}

static int has_earlier_segment(void *arg, const char *name)
{
    return rw_name_ends(name, RW_SUFFIX_LOG) && strcmp(name, arg) < 0;
}

bool rw_sim_decay_admits(const struct rw_sim_node *n, const char *path, uint64_t from, uint64_t to)
{
    struct rw_vfs *vfs = rw_sim_disk_vfs(n->volume.disk);
    struct rw_path dir, name;
    RW_ASSERT(rw_path_parent(&dir, path) == RW_OK);
    (void)snprintf(name.s, sizeof(name.s), "%s", strrchr(path, '/') + 1);
    struct rw_sim_history *h = rw_sim_history_in(dir.s);
    const bool is_alone = rw_sim_has(RW_SIM_LONE_DISK);
    uint64_t size = 0;
    /* A lone log that loses its first segment starts later. */
    if (!h || !rw_name_ends(path, RW_SUFFIX_LOG) || vfs->ops->path_size(vfs, path, &size) ||
        (is_alone && from == 0 && to > 1 &&
         !vfs->ops->list(vfs, dir.s, has_earlier_segment, name.s)))
        return false;
    const struct rw_slice file = rw_sim_disk_written(n->volume.disk, path);
    const int64_t mark = synced_mark(n, h, path);
    struct rw_range hit = {INT64_MAX, 0};
    struct rw_batch b;
    size_t at = 0;
    for (; at < file.n && at < to; at += rw_batch_size(&b)) {
        if (rw_batch_decode(file.p + at, size - at, &b) || rw_batch_size(&b) > size - at)
            return false;
        if (at + rw_batch_size(&b) <= from)
            continue;
        const struct rw_slice batch = {file.p + at, rw_batch_size(&b)};
        if (rw_batch_check(batch.p, batch.n, &b) || rw_batch_last_offset(&b) >= mark ||
            (!is_alone && rw_sim_find_entry(n->volume.disk, path, at) < 0) ||
            !(is_alone ? may_be_lost(h, &b) : has_twin(n, h, dir.s, batch)))
            return false;
        /* An offset may be wrong already. */
        hit.from = rw_min(hit.from, b.base_offset);
        hit.below = rw_max(hit.below, rw_batch_last_offset(&b) + 1);
    }
    for (int64_t offset = hit.from; is_alone && offset < hit.below; offset++)
        h->entries[offset].is_damaged = true;
    h->corrupted |= (unsigned)(hit.from < hit.below) << (unsigned)n->id;
    return hit.from < hit.below;
}

/* ---- the operator ---- */

/* Several copies of a compacted log each lack other offsets, and one has dropped tombstones. Only
 * an operator may decide to mix them, as the health report says. No check is relaxed for that. */
static bool asks_to_mix(const struct rw_repair *r)
{
    return rw_sim_has(RW_SIM_ALL_DISKS) && r->partition->part.role == RW_PART_LEADER &&
           r->could_revive && r->silent < 0 &&
           rw_sim_now_us() > decay.until_us + 20 * RW_SIM_SECOND;
}

void rw_sim_decay_tend(const struct rw_sim_node *n, struct rw_partition *p)
{
    struct rw_ranges damage;
    struct rw_buf why = {0};
    if (!n->is_tended || !p->damage.repair || !p->log || rw_partition_error(p) ||
        !(rw_sim_has(RW_SIM_LONE_DISK) || asks_to_mix(p->damage.repair)))
        return;
    struct rw_sim_history *h = rw_sim_history_named(p->topic, p->topic_id, p->index);
    rw_log_damage(p->log, &damage);
    for (const struct rw_range *d = damage.at; d < damage.at + damage.n; d++)
        for (int64_t offset = d->from; offset < d->below && offset < h->end; offset++)
            h->entries[offset].is_given_up = h->entries[offset].is_damaged;
    if (damage.n)
        (void)rw_repair_give_up(p, (struct rw_range){0, rw_ranges_end(&damage)}, &why);
    rw_buf_deinit(&why);
}
