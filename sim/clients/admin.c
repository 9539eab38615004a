/* Makes the topics, and does what operators do meanwhile. */
#include "meta/maintenance.h"
#include "sim/checks/history.h"
#include "sim/cluster/decay.h"
#include "sim/clients/work.h"

#define SETTING(name, value)                                                                       \
    ((struct rw_create_topics_request_config){RW_STR_LIT(name), RW_STR_LIT(value)})

static int32_t add_tiering(struct rw_create_topics_request_config *ret)
{
    ret[0] = SETTING("remote.storage.enable", "true");
    ret[1] = rw_sim_chance(60) ? SETTING("segment.bytes", "400") : SETTING("segment.bytes", "1024");
    ret[2] = rw_sim_chance(60)   ? SETTING("local.retention.bytes", "1")
             : rw_sim_chance(50) ? SETTING("local.retention.bytes", "1200")
                                 : SETTING("local.retention.ms", "300");
    return 3;
}

static int32_t settings_of(enum rw_sim_topic topic, struct rw_create_topics_request_config *ret)
{
    int32_t n = 0;
    if (topic == RW_SIM_KEYED)
        ret[n++] = SETTING("cleanup.policy", "compact");
    if (topic == RW_SIM_TRIMMED && rw_sim_chance(60))
        ret[n++] =
            rw_sim_chance(50) ? SETTING("retention.bytes", "2000") : SETTING("retention.ms", "700");
    /* The scratch topic differs from life to life. */
    if (rw_sim_has(RW_SIM_TIERED) && topic != RW_SIM_KEYED && rw_sim_chance(90))
        n += add_tiering(ret + n);
    else if (topic == RW_SIM_KEYED || topic == RW_SIM_TRIMMED ||
             (topic == RW_SIM_SCRATCH && rw_sim_chance(50)))
        ret[n++] = SETTING("segment.bytes", "1024");
    if (topic == RW_SIM_SCRATCH && rw_sim_has(RW_SIM_UNCLEAN_ELECTIONS) && rw_sim_chance(70))
        ret[n++] = SETTING("unclean.leader.election.enable", "true");
    if (rw_sim_has(RW_SIM_COMPRESSION) && rw_sim_chance(30))
        ret[n++] = rw_sim_chance(50) ? SETTING("compression.type", "snappy")
                                     : SETTING("compression.type", "uncompressed");
    return n;
}

static bool make_topics(struct rw_sim_client *c, enum rw_sim_topic first)
{
    struct rw_create_topics_request_topic topics[RW_SIM_TOPICS];
    struct rw_create_topics_request_config settings[RW_SIM_TOPICS][6];
    struct rw_create_topics_request request = {.topics = topics, .timeout_ms = rw_sim_timeout_ms()};
    for (enum rw_sim_topic t = first; t <= RW_SIM_SCRATCH; t++)
        if (rw_sim_is_used(t))
            topics[request.n_topics++] = (struct rw_create_topics_request_topic){
                .name = rw_str(rw_sim_topics[t].name),
                .num_partitions = rw_sim_topics[t].n_partitions,
                .replication_factor = (int16_t)rw_sim_plan.replicas,
                .n_configs = settings_of(t, settings[t]),
                .configs = settings[t]};
    const struct rw_create_topics_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_CREATE_TOPICS, 7, &request);
    for (int32_t i = 0; r && i < r->n_topics; i++)
        if (r->topics[i].error_code != RW_KERR_TOPIC_ALREADY_EXISTS &&
            rw_sim_error("CreateTopics", r->topics[i].error_code))
            return false;
    return r != NULL;
}

void rw_sim_make_topics(struct rw_sim_client *c)
{
    while (!make_topics(c, 0))
        rw_sim_sleep(c, 100 * RW_SIM_MS);
}

void rw_sim_make_scratch(struct rw_sim_client *c)
{
    while (!make_topics(c, RW_SIM_SCRATCH))
        rw_sim_back_off(c);
}

/* By id: a request that arrives late must not take the last one away. */
void rw_sim_delete_scratch(struct rw_sim_client *c, struct rw_uuid id)
{
    struct rw_delete_topics_request_topic topic = {RW_STR_NULL, id};
    struct rw_delete_topics_request request = {
        .n_topics = 1, .topics = &topic, .timeout_ms = rw_sim_timeout_ms()};
    c->routes[RW_SIM_SCRATCH].leader[0] = 0;
    rw_sim_tell("deletes scratch");
    rw_sim_history(RW_SIM_SCRATCH, topic.topic_id, 0)->is_doomed = true;
    for (;;) {
        const struct rw_delete_topics_response *r =
            rw_sim_call(c, rw_sim_any_broker(), RW_API_DELETE_TOPICS, 6, &request);
        int16_t error = RW_SIM_ERROR("DeleteTopics", r, responses[0].error_code);
        if (!error || error == RW_KERR_UNKNOWN_TOPIC_ID)
            break;
        rw_sim_back_off(c);
    }
}

static void remake_topic(struct rw_sim_client *c)
{
    if (rw_sim_leader(c, RW_SIM_SCRATCH, 0) <= 0)
        return;
    rw_sim_delete_scratch(c, c->routes[RW_SIM_SCRATCH].id);
    rw_sim_make_scratch(c);
}

static void delete_records(struct rw_sim_client *c)
{
    int leader = rw_sim_leader(c, RW_SIM_TRIMMED, 0);
    struct rw_sim_history *h = rw_sim_history_find(RW_SIM_TRIMMED, 0);
    if (!h || h->end == 0)
        return;
    const int32_t epoch = c->routes[RW_SIM_TRIMMED].epoch[0];
    struct rw_delete_records_request_partition below = {.offset =
                                                            rw_sim_between(h->end / 2, h->end)};
    struct rw_delete_records_request request = {
        .n_topics = 1,
        .topics = &(struct rw_delete_records_request_topic){.name = rw_str(
                                                                rw_sim_topics[RW_SIM_TRIMMED].name),
                                                            .n_partitions = 1,
                                                            .partitions = &below},
        .timeout_ms = rw_sim_timeout_ms()};
    const struct rw_delete_records_response *r =
        rw_sim_call(c, leader, RW_API_DELETE_RECORDS, 2, &request);
    if (RW_SIM_ERROR("DeleteRecords", r, topics[0].partitions[0].error_code)) {
        rw_sim_back_off(c);
        return;
    }
    rw_sim_tell("has deleted the records below %lld", (long long)below.offset);
    if (below.offset > h->deleted_below && epoch >= h->deleted_from_epoch)
        h->deleted_below = below.offset;
    /* A deletion is committed as records are. Its leader may have been replaced since. */
    if (h->replicas[leader].led_epoch > h->epoch)
        h->epoch = h->replicas[leader].led_epoch;
}

static void set_tiering(struct rw_sim_client *c, const char *value)
{
    struct rw_incremental_alter_configs_request_config settings[] = {
        {.name = RW_STR_LIT("remote.storage.enable"), .value = rw_str(value)},
        {.name = RW_STR_LIT("remote.log.delete.on.disable"), .value = RW_STR_LIT("true")}};
    struct rw_incremental_alter_configs_request request = {
        .n_resources = 1,
        .resources = &(struct rw_incremental_alter_configs_request_resource){
            .resource_type = 2,
            .resource_name = rw_str(rw_sim_topics[RW_SIM_TRIMMED].name),
            .n_configs = 2,
            .configs = settings}};
    rw_sim_tell("sets remote.storage.enable=%s", value);
    const struct rw_incremental_alter_configs_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_INCREMENTAL_ALTER_CONFIGS, 1, &request);
    RW_SIM_ERROR("IncrementalAlterConfigs", r, responses[0].error_code);
}

/* Mostly on again, while its objects are still being removed. */
static void switch_tiering(struct rw_sim_client *c)
{
    set_tiering(c, "false");
    rw_sim_sleep(c, rw_sim_spread(RW_SIM_MS, RW_SIM_SECOND));
    if (rw_sim_chance(80))
        set_tiering(c, "true");
}

static void elect_preferred(struct rw_sim_client *c)
{
    struct rw_elect_leaders_request request = {.n_topic_partitions = -1,
                                               .timeout_ms = rw_sim_timeout_ms()};
    const struct rw_elect_leaders_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_ELECT_LEADERS, 2, &request);
    RW_SIM_ERROR("ElectLeaders", r, error_code);
}

static void elect_uncleanly(struct rw_sim_client *c)
{
    struct rw_elect_leaders_request request = {
        .election_type = 1,
        .n_topic_partitions = 1,
        .topic_partitions =
            &(struct rw_elect_leaders_request_topic_partition){
                .topic = rw_str(rw_sim_topics[RW_SIM_SCRATCH].name),
                .n_partitions = 1,
                .partitions = &(int32_t){0}},
        .timeout_ms = rw_sim_timeout_ms()};
    const struct rw_elect_leaders_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_ELECT_LEADERS, 2, &request);
    RW_SIM_ERROR("ElectLeaders", r, error_code);
}

/* n -1: back to where it was. */
static void move_partition(struct rw_sim_client *c, enum rw_sim_topic topic, int32_t partition,
                           int32_t *brokers, int32_t n)
{
    struct rw_alter_partition_reassignments_request request = {
        .timeout_ms = rw_sim_timeout_ms(),
        .allow_replication_factor_change = true,
        .n_topics = 1,
        .topics = &(struct rw_alter_partition_reassignments_request_topic){
            .name = rw_str(rw_sim_topics[topic].name),
            .n_partitions = 1,
            .partitions = &(struct rw_alter_partition_reassignments_request_partition){
                .partition_index = partition, .replicas = brokers, .n_replicas = n}}};
    rw_sim_tell("moves %s-%d to %d of %d %d %d", rw_sim_topics[topic].name, partition, n,
                brokers[0], brokers[1], brokers[2]);
    const struct rw_alter_partition_reassignments_response *r =
        rw_sim_call(c, rw_sim_any_broker(), RW_API_ALTER_PARTITION_REASSIGNMENTS, 0, &request);
    RW_SIM_ERROR("AlterPartitionReassignments", r, error_code);
}

/* To other brokers in another order. A replica that has to go is often brought back at once. */
static void reassign_partition(struct rw_sim_client *c)
{
    int32_t brokers[RW_SIM_NODES] = {0};
    for (int i = 0; i < rw_sim_plan.n_brokers; i++) {
        int k = rw_sim_below(i + 1);
        brokers[i] = brokers[k];
        brokers[k] = i + 1;
    }
    const enum rw_sim_topic topic =
        rw_sim_chance(50)
            ? RW_SIM_MIXED
            : (enum rw_sim_topic)rw_sim_below(RW_SIM_SCHEMAS + rw_sim_has(RW_SIM_REGISTRY));
    const int32_t partition = rw_sim_chance(70) ? 0 : rw_sim_topics[topic].n_partitions - 1;
    const int32_t most = rw_sim_plan.replicas;
    /* Where disks lie, a replica that goes without a successor may have the one intact copy. */
    const bool may_shrink = most > 2 && !rw_sim_plan.odd_node && !rw_sim_has_decay();
    const int32_t n = rw_sim_chance(15) ? -1 : most - (rw_sim_chance(50) && may_shrink);
    move_partition(c, topic, partition, brokers, n);
    if (n < most && rw_sim_chance(50)) {
        rw_sim_sleep(c, rw_sim_spread(5 * RW_SIM_MS, 100 * RW_SIM_MS));
        move_partition(c, topic, partition, brokers, most);
    }
}

/* Any number of brokers may be in maintenance, also when the storm is over. */
static void change_maintenance(struct rw_sim_client *c)
{
    const char id[] = {(char)('1' + rw_sim_below(rw_sim_plan.n_brokers)), 0};
    const char *mode = rw_sim_chance(50) ? "true" : "false";
    struct rw_incremental_alter_configs_request_config setting = {
        .name = RW_STR_LIT(RW_MAINTENANCE_KEY), .value = rw_str(mode)};
    struct rw_incremental_alter_configs_request request = {
        .n_resources = 1,
        .resources = &(struct rw_incremental_alter_configs_request_resource){
            .resource_type = 4, .resource_name = rw_str(id), .n_configs = 1, .configs = &setting}};
    rw_sim_tell("sets the maintenance of broker %s to %s", id, mode);
    (void)rw_sim_call(c, rw_sim_any_broker(), RW_API_INCREMENTAL_ALTER_CONFIGS, 1, &request);
}

static bool administer_step(struct rw_sim_client *c, void *state)
{
    (void)state;
    static void (*const tasks[])(struct rw_sim_client * c) = {
        remake_topic,       delete_records,     delete_records,    elect_preferred,
        reassign_partition, reassign_partition, reassign_partition};
    if (rw_sim_is_finishing())
        return true;
    if (rw_sim_has(RW_SIM_UNDELETIONS) && rw_sim_chance(60))
        rw_sim_delete_and_undelete(c);
    else if (rw_sim_has(RW_SIM_TIERED) && rw_sim_chance(10))
        switch_tiering(c);
    else if (rw_sim_has(RW_SIM_DELETIONS) && rw_sim_chance(70))
        delete_records(c);
    else if (rw_sim_has(RW_SIM_UNCLEAN_ELECTIONS) && rw_sim_chance(70))
        elect_uncleanly(c);
    else if (rw_sim_has(RW_SIM_BALANCING) && rw_sim_chance(40))
        change_maintenance(c);
    else
        tasks[rw_sim_below(sizeof(tasks) / sizeof(tasks[0]))](c);
    return true;
}

void rw_sim_administer(struct rw_sim_client *c)
{
    rw_sim_make_scratch(c); /* its predecessor may have been killed after a deletion */
    rw_sim_take_steps(c, administer_step, NULL);
}
