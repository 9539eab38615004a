/* See metadata_rot.h. Snapshots are spared, since one may be a record's only copy. */
#include "sim/cluster/metadata_rot.h"

#include <inttypes.h>
#include "base/assert.h"
#include "batch/batch.h"
#include "broker/controller/controller_private.h"
#include "log/format/path.h"
#include "sim/checks/quorum.h"
#include "sim/cluster/damage.h"
#include "sim/cluster/outage.h"

#define FOLDER "/data/__cluster_metadata-0"

enum { CRC_AT = 17 };

static struct {
    struct rw_sim_event next;
    int64_t until_us;
} rot;

/* One of the batches that a node may lose, each with the same chance. */
struct choice {
    const struct rw_sim_node *node;
    int64_t marked; /* no power cut can take its synced mark below this */
    int n_found;
    struct rw_path path;
    size_t at, size;
};

static int keeper_of(const struct rw_batch *b)
{
    return rw_sim_plan.n_nodes - (int)(b->base_offset % rw_sim_plan.n_voters);
}

static int see_file(void *arg, const char *name)
{
    struct choice *c = arg;
    struct rw_path path;
    struct rw_batch b;
    if (!rw_name_ends(name, RW_SUFFIX_LOG))
        return RW_OK;
    RW_ASSERT(rw_path_join(&path, FOLDER, name, NULL) == RW_OK);
    const struct rw_slice file = rw_sim_disk_written(c->node->volume.disk, path.s);
    for (size_t at = 0; at < file.n && rw_batch_decode(file.p + at, file.n - at, &b) == RW_OK;
         at += rw_batch_size(&b)) {
        const int64_t end = rw_batch_last_offset(&b) + 1;
        if (end <= c->marked && rw_batch_check(file.p + at, file.n - at, &b) == RW_OK &&
            keeper_of(&b) != c->node->id && rw_sim_quorum_has_committed(keeper_of(&b), end) &&
            rw_sim_quorum_has_committed(c->node->id, end) && rw_sim_below(++c->n_found) == 0)
            *c = (struct choice){c->node, c->marked, c->n_found, path, at, rw_batch_size(&b)};
    }
    return RW_OK;
}

/* Damage above the mark cannot be told from a torn write. A node that runs may have yet to sync its
 * mark, but not the committed offset beside it, unless it is writing that just now. */
static int64_t lasting_mark(const struct rw_sim_node *n)
{
    const struct rw_env env = {.vfs = rw_sim_disk_vfs(n->volume.disk)};
    const struct rw_shard *zero = n->process.is_alive ? n->shards[0] : NULL;
    struct rw_quorum_state state;
    if (rw_quorum_state_read(&env, FOLDER, n->id, &state))
        return 0;
    if (!n->process.is_alive)
        return state.synced.end;
    const struct rw_quorum *q = zero ? &zero->broker->controller->quorum : NULL;
    if (!q || q->work.is_running || q->is_state_due)
        return 0;
    return q->mark.is_running ? state.committed : state.synced.end;
}

static void damage_one_batch(struct rw_sim_node *n)
{
    struct rw_vfs *vfs = rw_sim_disk_vfs(n->volume.disk);
    struct choice c = {.node = n, .marked = lasting_mark(n)};
    if (vfs->ops->list(vfs, FOLDER, see_file, &c) || c.n_found == 0)
        return;
    /* One of the two copies of each header is spared. */
    const int64_t inside =
        rw_sim_chance(20) && rw_sim_find_entry(n->volume.disk, c.path.s, c.at) >= 0
            ? rw_sim_between(0, CRC_AT - 1)
            : rw_sim_between(CRC_AT, (int64_t)c.size - 1);
    const uint64_t at = c.at + (uint64_t)inside;
    /* A leader exits when it cannot read a record that it has yet to see committed. */
    n->has_bad_disk |= n->process.is_alive;
    rw_sim_tell("byte %" PRIu64 " in %s of node %d is wrong", at, c.path.s, n->id);
    RW_ASSERT(rw_sim_disk_rot(n->volume.disk, c.path.s, at, (uint8_t)(1 << rw_sim_below(8))) ==
              RW_OK);
}

static void damage_some(struct rw_sim_node *n)
{
    for (int left = rw_sim_below(3); left > 0 && rw_sim_now_us() < rot.until_us; left--)
        damage_one_batch(n);
}

static void strike(struct rw_sim_event *e)
{
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        if (rw_sim_is_controller(id))
            damage_some(rw_sim_node(id));
    if (rw_sim_chance(50))
        rw_sim_outage(1 + rw_sim_below(rw_sim_plan.n_brokers));
    const int64_t in_us = rw_sim_between(0, 4 * RW_SIM_SECOND);
    if (rw_sim_now_us() + in_us < rot.until_us)
        rw_sim_event_in(e, in_us);
}

void rw_sim_metadata_rot_begin(void)
{
    memset(&rot, 0, sizeof(rot));
    if (!rw_sim_has(RW_SIM_METADATA_ROT) || rw_sim_plan.odd_node || rw_sim_plan.changes_voters ||
        rw_sim_plan.n_voters < 2)
        return;
    rot.until_us = rw_sim_now_us() + rw_sim_plan.storm_us;
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        if (rw_sim_is_controller(id))
            rw_sim_node(id)->before_start = damage_some;
    rot.next.run = strike;
    rw_sim_event_in(&rot.next, rw_sim_between(0, rw_sim_plan.storm_us - 1));
}
