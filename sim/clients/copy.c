/*
 * An exactly-once copy: members of one group, each with a transactional id of its own (KIP-447), or
 * one copier alone, read RW_SIM_SOURCE and write a record for each of its records to the same
 * partition of RW_SIM_COPY, together with their offsets. The history checks the copy.
 */
#include "sim/clients/work.h"

enum { FAR_RECORDS_MAX = 16 };

struct copier {
    struct rw_sim_member member;
    struct rw_sim_txn txn;
    unsigned n_changes;                   /* the member's, when `positions` were known */
    int64_t positions[RW_SIM_PARTITIONS]; /* -1: ask the group */
};

/* As the next owner of the partition would, while the markers are still on their way. */
static void check_stable_offset(struct rw_sim_client *c, const struct copier *k, int32_t partition)
{
    int64_t offset;
    if (rw_sim_fetch_offset(c, k->member.group, partition, &offset))
        RW_SIM_CHECK(offset >= k->positions[partition],
                     "not exactly once: the stable offset is %lld after the commit of %lld",
                     (long long)offset, (long long)k->positions[partition]);
}

static bool copy_partition(struct rw_sim_client *c, struct copier *k, int32_t partition)
{
    int64_t from = k->positions[partition];
    k->positions[partition] = -1;
    /* A transaction of its own that is still open would keep the offset unstable. One that does not
     * ask for stable offsets must take a new epoch, which waits for the markers of the last. */
    k->txn.is_identified &= from >= 0 || !rw_sim_plan.copies_alone;
    if (!rw_sim_txn_prepare(c, &k->txn))
        return false;
    if (from < 0 && !rw_sim_fetch_offset(c, k->member.group, partition, &from))
        return false;
    from = from < 0 ? 0 : from;
    struct rw_sim_reader reader = {
        .topic = RW_SIM_SOURCE, .partition = partition, .position = from};
    if (!rw_sim_read(c, &reader))
        return false;
    /* It sends no heartbeat meanwhile, so on a slow link it must not write for long. */
    if (rw_sim_has(RW_SIM_FAR) && reader.position > from + FAR_RECORDS_MAX)
        reader.position = from + FAR_RECORDS_MAX;
    bool commit = rw_sim_chance(90);
    if (reader.position > from &&
        !(rw_sim_txn_open(c, &k->txn) &&
          rw_sim_txn_write(c, &k->txn, RW_SIM_COPY, partition, from,
                           (int32_t)(reader.position - from)) &&
          rw_sim_txn_add_offset(c, &k->txn, &k->member, partition, reader.position) &&
          rw_sim_txn_end(c, &k->txn, commit)))
        return false;
    k->positions[partition] = commit ? reader.position : from;
    if (k->positions[partition] > from && !rw_sim_plan.copies_alone && rw_sim_chance(10))
        check_stable_offset(c, k, partition);
    return true;
}

static bool is_all_copied(void)
{
    for (int32_t i = 0; i < RW_SIM_PARTITIONS; i++) {
        const struct rw_sim_history *source = rw_sim_history_find(RW_SIM_SOURCE, i),
                                    *copy = rw_sim_history_find(RW_SIM_COPY, i);
        if (!source || !copy || copy->n_copied != source->end)
            return false;
    }
    return !rw_sim_busy_client(rw_sim_produce);
}

static bool copy_step(struct rw_sim_client *c, void *state)
{
    struct copier *k = state;
    if (!rw_sim_plan.copies_alone && !rw_sim_stay_member(c, &k->member))
        return rw_sim_back_off(c) || is_all_copied();
    for (int32_t i = 0; i < RW_SIM_PARTITIONS && k->n_changes != k->member.n_changes; i++)
        k->positions[i] = -1;
    k->n_changes = k->member.n_changes;
    for (int32_t i = 0; i < RW_SIM_PARTITIONS; i++)
        if (k->member.owned >> i & 1 && !copy_partition(c, k, i))
            return rw_sim_back_off(c);
    return is_all_copied();
}

void rw_sim_copy(struct rw_sim_client *c)
{
    struct copier k = {.member = {.group = "copy", .id = RW_STR_LIT("")},
                       .txn.who = {.id = -1, .txn_id = c->process.name}};
    if (rw_sim_plan.copies_alone) {
        k.member.generation = -1;
        k.member.owned = (1 << RW_SIM_PARTITIONS) - 1;
        k.member.n_changes = 1;
    }
    rw_sim_take_steps(c, copy_step, &k);
}
