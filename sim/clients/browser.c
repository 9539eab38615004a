/* Reads anywhere in a log and looks records up by their time, as a person does. In a tiered topic
 * most of that is cold. */
#include <inttypes.h>
#include "sim/checks/replicas.h"
#include "sim/clients/work.h"

enum { NEWEST = -3, READS_IN_A_ROW = 6 };

/* Of what was committed before the question, nothing that any replica still had may be passed over.
 */
static void check_found(const struct rw_sim_history *h, int64_t end, int64_t asked,
                        const struct rw_list_offsets_response_partition *found)
{
    const struct rw_sim_entry *e =
        found->offset >= 0 && found->offset < h->end ? &h->entries[found->offset] : NULL;
    RW_SIM_CHECK(found->offset < 0 || (e && (!e->is_known || (e->timestamp == found->timestamp &&
                                                              e->timestamp >= asked))),
                 "by time: %s has no record of %" PRId64 " at %" PRId64, h->name, found->timestamp,
                 found->offset);
    for (int64_t at = h->start; at < end; at++) {
        const int64_t time = h->entries[at].timestamp;
        const bool is_earlier = found->offset < 0 || at < found->offset;
        const bool is_better =
            asked == NEWEST ? time + is_earlier > found->timestamp : is_earlier && time >= asked;
        RW_SIM_CHECK(!h->entries[at].is_known || !is_better,
                     "by time: %" PRId64 " leads to %" PRId64 " in %s, not to %" PRId64, asked,
                     found->offset, h->name, at);
    }
}

static bool find_by_time(struct rw_sim_client *c, struct rw_sim_reader *reader,
                         const struct rw_sim_history *h)
{
    const int leader = rw_sim_leader(c, reader->topic, reader->partition);
    const int64_t end = h->end;
    if (leader <= 0 || !rw_sim_is_true_leader(leader, h))
        return false;
    struct rw_list_offsets_request_partition wanted = {
        .partition_index = reader->partition,
        .current_leader_epoch = c->routes[reader->topic].epoch[reader->partition],
        .timestamp = rw_sim_chance(25) || end == 0
                         ? NEWEST
                         : h->entries[rw_sim_between(0, end - 1)].timestamp + rw_sim_below(2)};
    struct rw_list_offsets_request request = {.replica_id = -1,
                                              .n_topics = 1,
                                              .topics = &(struct rw_list_offsets_request_topic){
                                                  .name = rw_str(rw_sim_topics[reader->topic].name),
                                                  .n_partitions = 1,
                                                  .partitions = &wanted}};
    const struct rw_list_offsets_response *r =
        rw_sim_call(c, leader, RW_API_LIST_OFFSETS, 7, &request);
    if (RW_SIM_ERROR("ListOffsets", r, topics[0].partitions[0].error_code))
        return false;
    if (!rw_sim_node(leader)->has_bad_disk) /* a search passes over damage */
        check_found(h, end, wanted.timestamp, &r->topics[0].partitions[0]);
    return true;
}

/* At the end it must get from where it is to the end of the log. */
static bool browse_step(struct rw_sim_client *c, void *state)
{
    struct rw_sim_reader *reader = state;
    const struct rw_sim_history *h = rw_sim_history_find(reader->topic, reader->partition);
    if (!h)
        return rw_sim_back_off(c);
    if (!rw_sim_is_finishing())
        reader->position = rw_sim_chance(30) ? h->start : rw_sim_between(h->start, h->end);
    for (int i = 0; i < READS_IN_A_ROW; i++)
        if (!rw_sim_read(c, reader))
            return rw_sim_back_off(c);
    if (!find_by_time(c, reader, h))
        return rw_sim_back_off(c);
    return reader->position == h->end;
}

void rw_sim_browse(struct rw_sim_client *c)
{
    struct rw_sim_reader reader = {.topic = c->role.topic, .partition = c->role.partition};
    reader.is_read_committed = rw_sim_chance(70);
    reader.wants_session = rw_sim_chance(50);
    rw_sim_take_steps(c, browse_step, &reader);
}
