/* Whom to ask. As in Kafka's clients, news of an older leader epoch is ignored (KIP-320). */
#include "sim/clients/work.h"

enum { TIMEOUTS_MAX = 3, AVOIDED_SECONDS = 30 };

int rw_sim_any_broker(void)
{
    return 1 + rw_sim_below(rw_sim_plan.n_brokers);
}

static bool is_silent(const struct rw_sim_client *c, int node)
{
    return c->silences[node].timeouts >= TIMEOUTS_MAX &&
           rw_sim_now_us() - c->silences[node].last_us < AVOIDED_SECONDS * RW_SIM_SECOND;
}

/* Kafka's clients ask the way of a broker to which they are connected. This one is slower to learn,
 * but it does not spend every transaction waiting for a broker that stays down. */
static int broker_to_ask(const struct rw_sim_client *c)
{
    int node = rw_sim_any_broker();
    for (int i = 0; i < rw_sim_plan.n_brokers && is_silent(c, node); i++)
        node = node % rw_sim_plan.n_brokers + 1;
    return node;
}

static void learn_topic(struct rw_sim_route *route, const struct rw_metadata_response_topic *t)
{
    if (!rw_uuid_eq(route->id, t->topic_id))
        *route = (struct rw_sim_route){.id = t->topic_id};
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_metadata_response_partition *p = &t->partitions[i];
        if (p->leader_epoch < route->epoch[p->partition_index])
            continue;
        route->epoch[p->partition_index] = p->leader_epoch;
        route->leader[p->partition_index] = p->leader_id;
    }
}

int rw_sim_leader(struct rw_sim_client *c, enum rw_sim_topic topic, int32_t partition)
{
    if (c->routes[topic].leader[partition] > 0)
        return c->routes[topic].leader[partition];
    struct rw_metadata_request request = {
        .n_topics = 1,
        .topics = &(struct rw_metadata_request_topic){.name = rw_str(rw_sim_topics[topic].name)}};
    const struct rw_metadata_response *r =
        rw_sim_call(c, broker_to_ask(c), RW_API_METADATA, 12, &request);
    if (r && r->n_topics == 1 && r->topics[0].error_code == 0)
        learn_topic(&c->routes[topic], &r->topics[0]);
    else if (r && topic == RW_SIM_SCRATCH && rw_sim_is_finishing())
        rw_sim_make_scratch(c); /* a deletion may arrive after its client was killed */
    return c->routes[topic].leader[partition];
}

int rw_sim_coordinator(struct rw_sim_client *c, enum rw_sim_coordinator kind, const char *key)
{
    if (c->coordinators[kind] > 0)
        return c->coordinators[kind];
    struct rw_find_coordinator_request request = {.key = rw_str(key), .key_type = (int8_t)kind};
    const struct rw_find_coordinator_response *r =
        rw_sim_call(c, broker_to_ask(c), RW_API_FIND_COORDINATOR, 3, &request);
    if (r && r->error_code == 0)
        c->coordinators[kind] = r->node_id;
    return c->coordinators[kind];
}

bool rw_sim_back_off(struct rw_sim_client *c)
{
    if (rw_sim_chance(70)) {
        memset(c->coordinators, 0, sizeof(c->coordinators));
        for (int t = 0; t < RW_SIM_TOPICS; t++)
            memset(c->routes[t].leader, 0, sizeof(c->routes[t].leader));
    }
    rw_sim_sleep(c, rw_sim_chance(30) ? rw_sim_spread(100, 10 * RW_SIM_MS)
                                      : rw_sim_between(0, rw_sim_plan.think_us));
    return false;
}
