/* See rig.h. Each broker has its own writers for each partition, which write while that broker
 * believes that it leads. So a leader that stands still finds requests in its sockets. */
#include "sim/stalls/rig.h"

#include "broker/controller/controller.h"
#include "broker/health/troubles.h"
#include "broker/metadata/view.h"
#include "broker/partition/partitions.h"
#include "sim/clients/work.h"

#define LOOK_US     (10 * RW_SIM_MS)
#define PATIENCE_US (30 * RW_SIM_SECOND)

enum { WRITERS = RW_RIG_BROKERS * RW_RIG_BROKERS * RW_RIG_ACKS, OFFSETS_MAX = 10000 };

static struct rig {
    struct rw_uuid topic_id;
    struct writer {
        int broker, partition;
        enum rw_rig_acks acks;
        int64_t acked_us;
        int64_t kept_below; /* rw_rig_excuse_kept_records() */
    } writers[WRITERS];
    bool are_writers_stopped;
    int n_refused, n_overwritten;
    bool is_acked[RW_RIG_BROKERS][OFFSETS_MAX]; /* by partition and offset */
} rig;

/* ---- clients ---- */

static void make_topic_at(struct rw_sim_client *c, int broker)
{
    int32_t ids[] = {1, 2, 3, 1, 2};
    struct rw_create_topics_request_assignment places[RW_RIG_BROKERS];
    for (int i = 0; i < RW_RIG_BROKERS; i++)
        places[i] = (struct rw_create_topics_request_assignment){
            .partition_index = i, .n_broker_ids = RW_RIG_BROKERS, .broker_ids = ids + i};
    struct rw_create_topics_request_config least = {RW_STR_LIT("min.insync.replicas"),
                                                    RW_STR_LIT("2")};
    struct rw_create_topics_request_topic topic = {.name =
                                                       rw_str(rw_sim_topics[RW_SIM_SOURCE].name),
                                                   .num_partitions = -1,
                                                   .replication_factor = -1,
                                                   .n_assignments = RW_RIG_BROKERS,
                                                   .assignments = places,
                                                   .n_configs = 1,
                                                   .configs = &least};
    const struct rw_create_topics_request request = {
        .n_topics = 1, .topics = &topic, .timeout_ms = 30000};
    const struct rw_create_topics_response *r =
        rw_sim_call(c, broker, RW_API_CREATE_TOPICS, 7, &request);
    RW_SIM_CHECK(!RW_SIM_ERROR("CreateTopics", r, topics[0].error_code), "no topic is made");
    rig.topic_id = r->topics[0].topic_id;
}

static void make_topic(struct rw_sim_client *c)
{
    make_topic_at(c, 1);
}

static void replace_topic(struct rw_sim_client *c)
{
    const int broker = rw_sim_node(1)->is_ready ? 1 : 2;
    struct rw_delete_topics_request_topic topic = {RW_STR_NULL, rig.topic_id};
    const struct rw_delete_topics_request request = {
        .n_topics = 1, .topics = &topic, .timeout_ms = 30000};
    const struct rw_delete_topics_response *r =
        rw_sim_call(c, broker, RW_API_DELETE_TOPICS, 6, &request);
    RW_SIM_CHECK(!RW_SIM_ERROR("DeleteTopics", r, responses[0].error_code), "the topic stays");
    make_topic_at(c, broker);
}

struct rw_uuid rw_rig_replace_topic(void)
{
    const struct rw_uuid old = rig.topic_id;
    rw_sim_client_add((struct rw_sim_role){.name = "operator", .work = replace_topic});
    while (rw_uuid_eq(rig.topic_id, old))
        rw_sim_world_run(LOOK_US);
    return rig.topic_id;
}

static bool believes_to_lead(const struct writer *w)
{
    const struct rw_shard *s = rw_sim_node(w->broker)->shards[0];
    const struct rw_meta_partition *m =
        s ? rw_meta_partition(&s->view->meta, rig.topic_id, w->partition) : NULL;
    return m && m->leader == w->broker;
}

static void note_ack(struct writer *w, int64_t offset)
{
    RW_SIM_CHECK(offset >= 0 && offset < OFFSETS_MAX, "the script writes too many records");
    if (offset >= w->kept_below)
        w->acked_us = rw_sim_now_us();
    rig.n_overwritten += rig.is_acked[w->partition][offset];
    rig.is_acked[w->partition][offset] = true;
}

void rw_rig_stop_writers(void)
{
    rig.are_writers_stopped = true;
}

int rw_rig_overwritten(void)
{
    return rig.n_overwritten;
}

static void write_on(struct rw_sim_client *c)
{
    struct writer *w = &rig.writers[c->role.partition];
    struct rw_sim_identity nobody = {.id = RW_NO_PRODUCER_ID, .epoch = RW_NO_PRODUCER_EPOCH};
    for (;; rw_sim_sleep(c, rw_sim_between(2 * LOOK_US, 10 * LOOK_US))) {
        struct rw_sim_batch b;
        if (rig.are_writers_stopped || !believes_to_lead(w))
            continue;
        rw_arena_reset(&c->arena);
        rw_sim_batch_init(&b, c, &nobody, RW_SIM_SOURCE, 0, (struct rw_sim_tag){0}, 1);
        b.data.index = w->partition;
        b.request.acks = w->acks == RW_RIG_ACKS_1 ? 1 : -1;
        const struct rw_produce_response *r =
            rw_sim_call(c, w->broker, RW_API_PRODUCE, 9, &b.request);
        if (RW_SIM_ERROR("Produce", r, responses[0].partition_responses[0].error_code))
            rig.n_refused++;
        else
            note_ack(w, r->responses[0].partition_responses[0].base_offset);
    }
}

int64_t rw_rig_acked_us(int broker, int home, enum rw_rig_acks acks)
{
    return rig.writers[((broker - 1) * RW_RIG_BROKERS + home - 1) * RW_RIG_ACKS + (int)acks]
        .acked_us;
}

static void excuse_what_the_successor_has(struct writer *w, const struct rw_sim_node *other)
{
    for (int i = 0; i < other->n_shards; i++) {
        const struct rw_partition *p =
            rw_partition_find(other->shards[i], rig.topic_id, w->partition);
        if (p && p->part.role == RW_PART_LEADER)
            w->kept_below = p->part.epoch_start;
    }
}

void rw_rig_excuse_kept_records(const struct rw_sim_node *n)
{
    for (struct writer *w = rig.writers; w < rig.writers + WRITERS; w++)
        for (int id = 1; id <= RW_RIG_BROKERS; id++)
            if (w->broker == n->id && id != n->id)
                excuse_what_the_successor_has(w, rw_sim_node(id));
}

/* ---- waiting ---- */

static bool has_acked_since(int home, int but, int64_t since_us)
{
    for (int broker = 1; broker <= RW_RIG_BROKERS; broker++)
        if (broker != but && rw_rig_acked_us(broker, home, RW_RIG_ACKS_ALL) > since_us)
            return true;
    return false;
}

/* An answer that was on its way at the beginning does not count. */
int64_t rw_rig_await_writes_without(const struct rw_sim_node *victim)
{
    const int64_t began_us = rw_sim_now_us();
    for (int home = 1; home <= RW_RIG_BROKERS; home++)
        while (!has_acked_since(home, victim ? victim->id : 0, began_us + 5 * LOOK_US)) {
            RW_SIM_CHECK(rw_sim_now_us() - began_us < PATIENCE_US,
                         "no progress: the partition of broker %d takes no records", home);
            rw_sim_world_run(LOOK_US);
        }
    return rw_sim_now_us() - began_us;
}

static void expect_no_trouble(const struct rw_sim_node *n)
{
    for (enum rw_trouble cause = 0; n->shards[0] && cause < RW_TROUBLE_COUNT; cause++)
        RW_SIM_CHECK(rw_troubles_count(n->shards[0]->broker, cause) == 0, "node %d reports %s",
                     n->id, rw_trouble_causes[cause].name);
}

void rw_rig_expect_calm(int64_t for_us)
{
    const int64_t offset = rw_sim_node(1)->shards[0]->view->offset;
    const int n_refused = rig.n_refused;
    for (int64_t us = 0; us < for_us; us += LOOK_US) {
        rw_sim_world_run(LOOK_US);
        for (int id = 1; id <= RW_RIG_BROKERS; id++) {
            expect_no_trouble(rw_sim_node(id));
            RW_SIM_CHECK(rw_sim_node(id)->shards[0]->view->offset == offset,
                         "a controller, a leader or an in-sync set has changed");
        }
    }
    RW_SIM_CHECK(rig.n_refused == n_refused, "a write was refused");
}

/* ---- the cluster ---- */

struct rw_sim_node *rw_rig_active_controller(void)
{
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        if (rw_sim_node(id)->shards[0] && rw_controller_is_active(rw_sim_node(id)->shards[0]))
            return rw_sim_node(id);
    rw_sim_fail("no controller is active");
}

static void ignore_turn(struct rw_sim_node *n, struct rw_shard *s)
{
    (void)n;
    (void)s;
}

void rw_rig_begin(uint64_t seed, enum rw_level level, bool has_own_controller)
{
    rw_sim_world_begin(seed, level);
    rw_sim_plan = (struct rw_sim_plan){.n_nodes = RW_RIG_BROKERS + has_own_controller,
                                       .n_brokers = RW_RIG_BROKERS,
                                       .n_controllers = has_own_controller ? 1 : RW_RIG_BROKERS,
                                       .n_voters = has_own_controller ? 1 : RW_RIG_BROKERS,
                                       .session_ms = 120000, /* for the clients' time-outs */
                                       .is_calm = true};
    rig = (struct rig){0};
    rw_sim_net_init();
    rw_sim_histories_begin();
    rw_sim_nodes_begin(ignore_turn);
    rw_sim_nodes_stay_down();
    rw_sim_clients_begin();
    rw_sim_world_run(3 * RW_SIM_SECOND);
    rw_sim_client_add((struct rw_sim_role){.name = "setup", .work = make_topic});
    for (int i = 0; i < WRITERS; i++) {
        rig.writers[i] = (struct writer){.broker = 1 + i / (RW_RIG_BROKERS * RW_RIG_ACKS),
                                         .partition = i / RW_RIG_ACKS % RW_RIG_BROKERS,
                                         .acks = (enum rw_rig_acks)(i % RW_RIG_ACKS)};
        rw_sim_client_add((struct rw_sim_role){.name = "writer", .work = write_on, .partition = i});
    }
    (void)rw_rig_await_writes_without(NULL);
    rw_sim_world_run(rw_sim_between(RW_SIM_SECOND, 2 * RW_SIM_SECOND));
}

void rw_rig_end(void)
{
    rw_sim_clients_end();
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        rw_sim_node_kill(rw_sim_node(id), false);
    (void)rw_sim_world_end();
}
