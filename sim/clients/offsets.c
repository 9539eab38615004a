/*
 * Commits offsets without being a member, and reads them back. A commit that was not acknowledged
 * may take effect at any later time, so the answer is the last acknowledged one or one of those.
 */
#include <inttypes.h>
#include "base/assert.h"
#include "sim/clients/work.h"

enum { DOUBTS_MAX = 4096 };

/* One for each partition of the offsets' topic. */
static const char *const group_names[RW_SIM_PARTITIONS] = {"group-0", "group-1"};

static struct group {
    int64_t acked;
    int32_t n_doubts, doubts[DOUBTS_MAX];
} groups[RW_SIM_PARTITIONS];

void rw_sim_offsets_begin(void)
{
    for (int i = 0; i < RW_SIM_PARTITIONS; i++) {
        groups[i].acked = -1;
        groups[i].n_doubts = 0;
    }
}

bool rw_sim_fetch_offset(struct rw_sim_client *c, const char *group, int32_t partition,
                         int64_t *ret_offset)
{
    int node = rw_sim_coordinator(c, RW_SIM_GROUP, group);
    if (node <= 0)
        return false;
    struct rw_offset_fetch_request request = {
        .group_id = rw_str(group),
        .n_topics = 1,
        .topics = &(
            struct rw_offset_fetch_request_topic){.name = rw_str(rw_sim_topics[RW_SIM_SOURCE].name),
                                                  .n_partition_indexes = 1,
                                                  .partition_indexes = &partition},
        .require_stable = !rw_sim_plan.copies_alone};
    const struct rw_offset_fetch_response *r =
        rw_sim_call(c, node, RW_API_OFFSET_FETCH, 7, &request);
    if (RW_SIM_ERROR("OffsetFetch", r, error_code) ||
        RW_SIM_ERROR("OffsetFetch", r, topics[0].partitions[0].error_code))
        return false;
    *ret_offset = r->topics[0].partitions[0].committed_offset;
    rw_sim_tell("%s has offset %" PRId64 " in partition %d, says %d", group, *ret_offset, partition,
                node);
    return true;
}

static bool commit_offset(struct rw_sim_client *c, struct group *g, const char *name)
{
    int node = rw_sim_coordinator(c, RW_SIM_GROUP, name);
    if (node <= 0)
        return false;
    int32_t offset = rw_sim_next_serial();
    RW_ASSERT(g->n_doubts < DOUBTS_MAX);
    g->doubts[g->n_doubts++] = offset;
    struct rw_offset_commit_request_partition commit = {.committed_offset = offset,
                                                        .committed_leader_epoch = -1,
                                                        .committed_metadata = RW_STR_NULL};
    struct rw_offset_commit_request request = {
        .group_id = rw_str(name),
        .generation_id_or_member_epoch = -1,
        .member_id = RW_STR_LIT(""),
        .group_instance_id = RW_STR_NULL,
        .n_topics = 1,
        .topics = &(struct rw_offset_commit_request_topic){
            .name = rw_str(rw_sim_topics[RW_SIM_SOURCE].name),
            .n_partitions = 1,
            .partitions = &commit}};
    const struct rw_offset_commit_response *r =
        rw_sim_call(c, node, RW_API_OFFSET_COMMIT, 8, &request);
    if (RW_SIM_ERROR("OffsetCommit", r, topics[0].partitions[0].error_code))
        return false;
    rw_sim_tell("committed %d for %s at %d", offset, name, node);
    g->n_doubts--;
    g->acked = offset;
    return true;
}

static bool check_offset(struct rw_sim_client *c, const struct group *g, const char *name)
{
    int64_t offset;
    if (!rw_sim_fetch_offset(c, name, 0, &offset))
        return false;
    bool is_possible = offset == g->acked;
    for (int32_t i = 0; i < g->n_doubts; i++)
        is_possible |= g->doubts[i] == offset;
    RW_SIM_CHECK(is_possible,
                 "lost: %s has the offset %" PRId64 ", but %" PRId64 " was acknowledged", name,
                 offset, g->acked);
    return true;
}

/* After an error it reads first: a new commit would hide the loss of the last. */
static bool commit_step(struct rw_sim_client *c, void *state)
{
    bool *is_checked = state;
    struct group *g = &groups[c->role.partition];
    const char *name = group_names[c->role.partition];
    *is_checked = ((*is_checked && rw_sim_chance(80)) || check_offset(c, g, name)) &&
                  commit_offset(c, g, name);
    return *is_checked || rw_sim_back_off(c);
}

void rw_sim_commit_offsets(struct rw_sim_client *c)
{
    rw_sim_take_steps(c, commit_step, &(bool){false});
}
