/* Most lies are told while the node is down, and most of those while all nodes are. */
#include "sim/cluster/lies.h"

#include "sim/checks/quorum.h"
#include "sim/cluster/damage.h"
#include "sim/cluster/outage.h"

/* A node that has failed so often in a row gets a new disk from its operator. */
enum { FAILED_RUNS_MAX = 2 };

static struct {
    struct rw_sim_event next;
    int64_t until_us;
    unsigned due;      /* the kind that waits for the node's next start, as a set */
    bool has_lost_any; /* bytes; an error of I/O does not count */
    struct rw_sim_disk *snapshot;
} lies;

static void empty_disk(struct rw_sim_node *n)
{
    rw_sim_tell("the disk of node %d is emptied", n->id);
    rw_sim_disk_restore(n->volume.disk, rw_sim_disk_new(0, NULL));
}

static void restore_snapshot(struct rw_sim_node *n)
{
    if (!rw_sim_quorum_can_spare(n->id))
        return;
    rw_sim_tell("the disk of node %d is put back to its snapshot", n->id);
    rw_sim_disk_restore(n->volume.disk, lies.snapshot);
}

static void take_snapshot(struct rw_sim_node *n)
{
    rw_sim_tell("a snapshot is taken of the disk of node %d", n->id);
    rw_sim_disk_restore(lies.snapshot, n->volume.disk);
}

static void damage_some(struct rw_sim_node *n, enum rw_sim_kind kind)
{
    if (kind == RW_SIM_BAD_METADATA && !rw_sim_quorum_can_spare(n->id))
        return;
    for (int left = 1 + rw_sim_below(3); left > 0; left--)
        rw_sim_damage(n, kind);
}

static void lie_before_start(struct rw_sim_node *n)
{
    if (lies.due && !rw_sim_plan.needs_odd_node) {
        const enum rw_sim_kind kind = rw_sim_kinds_any(lies.due);
        lies.due = 0;
        n->has_bad_disk = lies.has_lost_any = true;
        if (kind == RW_SIM_EMPTIED_DISKS)
            empty_disk(n);
        else if (kind == RW_SIM_OLD_SNAPSHOTS)
            restore_snapshot(n);
        else
            damage_some(n, kind);
    } else if (n->is_tended && lies.has_lost_any && n->n_failed_runs >= FAILED_RUNS_MAX) {
        rw_sim_tell("its operator gives up on the disk of node %d", n->id);
        empty_disk(n);
        lies.has_lost_any = false;
    } else if (rw_sim_has(RW_SIM_OLD_SNAPSHOTS) && rw_sim_chance(50)) {
        take_snapshot(n);
    }
}

static void fail_an_operation(struct rw_sim_node *n)
{
    struct rw_sim_faults faults = {.repeats =
                                       rw_sim_chance(50) ? 0 : (uint64_t)rw_sim_spread(1, 20)};
    faults.evicts = rw_sim_chance(50);
    uint64_t *const counts[] = {&faults.read_at, &faults.write_at, &faults.sync_at};
    const int which = rw_sim_below(3);
    *counts[which] = (uint64_t)rw_sim_spread(1, 60);
    rw_sim_tell("%s %d of node %d will fail", (const char *[]){"read", "write", "sync"}[which],
                (int)*counts[which], n->id);
    rw_sim_disk_arm(n->volume.disk, &faults);
}

/* Another broker stays away for longer than any timer of an election, and the controller must not
 * take the word of the faulty disk meanwhile. */
static void delay_a_witness(const struct rw_sim_node *n)
{
    const int id = 1 + rw_sim_below(rw_sim_plan.n_brokers);
    if (id == n->id || rw_sim_plan.kinds & RW_SIM_SICKNESSES)
        return;
    const int64_t until_us = rw_sim_now_us() + rw_sim_between(0, 20 * RW_SIM_SECOND);
    rw_sim_tell("node %d does not start before %.3f", id, (double)until_us / 1e6);
    rw_sim_node_hold(rw_sim_node(id), until_us);
}

static void bring_down(struct rw_sim_node *n)
{
    if (rw_sim_chance(70))
        rw_sim_outage(rw_sim_chance(70) ? n->id : 1 + rw_sim_below(rw_sim_plan.n_brokers));
    else if (rw_sim_chance(30))
        rw_sim_node_stop(n);
    else
        rw_sim_node_kill(n, rw_sim_chance(50));
}

static void lie(struct rw_sim_event *e)
{
    struct rw_sim_node *n = rw_sim_node(rw_sim_plan.odd_node);
    const enum rw_sim_kind kind = rw_sim_kinds_any(rw_sim_plan.kinds & RW_SIM_LIES);
    const bool is_running = kind == RW_SIM_SCRUBBING || kind == RW_SIM_IO_ERRORS;
    n->has_bad_disk |= is_running;
    if (kind == RW_SIM_SCRUBBING)
        damage_some(n, kind);
    else if (kind == RW_SIM_IO_ERRORS)
        fail_an_operation(n);
    else if (kind != RW_SIM_LAZY_FLUSH) /* whose lie is the power cut itself */
        lies.due = 1u << kind;
    if (!is_running)
        bring_down(n);
    if (!is_running && rw_sim_chance(40))
        delay_a_witness(n);
    const int64_t in_us = rw_sim_between(0, (is_running ? 2 : 6) * RW_SIM_SECOND);
    if (rw_sim_now_us() + in_us < lies.until_us)
        rw_sim_event_in(e, in_us);
}

void rw_sim_lies_begin(void)
{
    memset(&lies, 0, sizeof(lies));
    if (!(rw_sim_plan.kinds & RW_SIM_LIES))
        return;
    struct rw_sim_node *n = rw_sim_node(rw_sim_plan.odd_node);
    n->before_start = lie_before_start;
    lies.snapshot = rw_sim_disk_new(0, NULL);
    if (rw_sim_has(RW_SIM_OLD_SNAPSHOTS))
        take_snapshot(n);
    lies.until_us = rw_sim_now_us() + rw_sim_plan.storm_us;
    lies.next.run = lie;
    rw_sim_event_in(&lies.next, rw_sim_between(rw_sim_plan.storm_us / 8, rw_sim_plan.storm_us - 1));
}
