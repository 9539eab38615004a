/* Written as a properties file, and read by the real parser. */
#include "sim/cluster/settings.h"

#include "sim/plan.h"

static const char constant[] = "log.dirs=/data\n"
                               "cluster.id=c2ltdWxhdGVkLWNsdXN0ZQ\n"
                               "rollway.http.listen=off\n"
                               "rollway.search.default=off\n";

/* So that a few seconds have all that otherwise takes days. */
static const char hurried[] = "auto.create.topics.enable=false\n"
                              "log.index.interval.bytes=256\n"
                              "rollway.recovery.wait.ms=12000\n"
                              "log.segment.delete.delay.ms=100\n"
                              "log.cleaner.min.cleanable.ratio=0.1\n"
                              "log.cleaner.delete.retention.ms=100\n"
                              "log.cleaner.io.buffer.size=8192\n"
                              "offsets.topic.num.partitions=2\n"
                              "offsets.topic.segment.bytes=2048\n"
                              "transaction.state.log.num.partitions=2\n"
                              "transaction.state.log.segment.bytes=2048\n"
                              "transaction.abort.timed.out.transaction.cleanup.interval.ms=500\n"
                              "share.coordinator.state.topic.num.partitions=1\n"
                              "share.coordinator.state.topic.segment.bytes=2048\n"
                              "group.share.min.record.lock.duration.ms=1000\n"
                              "group.share.record.lock.duration.ms=1000\n"
                              "group.initial.rebalance.delay.ms=0\n"
                              "group.min.session.timeout.ms=100\n"
                              "group.consumer.min.session.timeout.ms=100\n"
                              "group.consumer.session.timeout.ms=1000\n"
                              "group.consumer.min.heartbeat.interval.ms=10\n"
                              "group.consumer.heartbeat.interval.ms=200\n";

static void add_number(struct rw_buf *text, const char *key, int64_t value)
{
    rw_buf_printf(text, "%s=%lld\n", key, (long long)value);
}

static void add_roles(struct rw_buf *text, int node)
{
    const struct rw_sim_plan *p = &rw_sim_plan;
    bool is_broker = node <= p->n_brokers,
         is_controller = rw_sim_is_controller(node) && p->n_nodes > 1;
    add_number(text, "node.id", node);
    rw_buf_add_str(text, "listeners=");
    if (is_broker)
        rw_buf_printf(text, "PLAINTEXT://10.0.0.%d:%d%s", node, RW_SIM_PORT,
                      is_controller ? "," : "\n");
    if (is_controller)
        rw_buf_printf(text, "CONTROLLER://10.0.0.%d:%d\n", node, RW_SIM_CONTROLLER_PORT);
    if (p->n_nodes == 1)
        return;
    rw_buf_printf(text, "process.roles=%s\ncontroller.listener.names=CONTROLLER\n",
                  !is_controller ? "broker"
                  : is_broker    ? "broker,controller"
                                 : "controller");
}

/* The first voters name each other. Everybody else looks for the leader among all controllers. */
static void add_quorum(struct rw_buf *text, int node)
{
    const struct rw_sim_plan *p = &rw_sim_plan;
    const int first_voter = p->n_nodes - p->n_voters + 1;
    const bool names_voters = node >= first_voter || !p->changes_voters;
    rw_buf_add_str(text, names_voters ? "controller.quorum.voters="
                                      : "controller.quorum.bootstrap.servers=");
    for (int id = p->n_nodes; id >= (names_voters ? first_voter : 1) && rw_sim_is_controller(id);
         id--) {
        rw_buf_add_str(text, id < p->n_nodes ? "," : "");
        if (names_voters)
            rw_buf_printf(text, "%d@", id);
        rw_buf_printf(text, "10.0.0.%d:%d", id, RW_SIM_CONTROLLER_PORT);
    }
    rw_buf_add_str(text, "\n");
}

static void add_replication(struct rw_buf *text)
{
    const struct rw_sim_plan *p = &rw_sim_plan;
    add_number(text, "offsets.topic.replication.factor", p->replicas);
    add_number(text, "transaction.state.log.replication.factor", p->replicas);
    add_number(text, "transaction.state.log.min.isr", p->in_sync_min);
    add_number(text, "share.coordinator.state.topic.replication.factor", p->replicas);
    add_number(text, "share.coordinator.state.topic.min.isr", p->in_sync_min);
    add_number(text, "broker.session.timeout.ms", p->session_ms);
    add_number(text, "broker.heartbeat.interval.ms", p->session_ms / 3);
    if (!p->has_default_lag)
        add_number(text, "replica.lag.time.max.ms",
                   rw_sim_between(p->session_ms, 2 * p->session_ms));
    add_number(text, "replica.fetch.wait.max.ms", p->session_ms / 2);
    add_number(text, "replica.socket.timeout.ms", 2 * p->session_ms);
    add_number(text, "replica.fetch.backoff.ms", rw_sim_spread(20, 300));
    add_number(text, "replica.fetch.max.bytes", rw_sim_spread(128, 1 << 20));
    add_number(text, "rollway.replica.direct.min.bytes", rw_sim_spread(64, 8192));
    if (rw_sim_chance(15)) /* too few for a stream */
        add_number(text, "queued.max.requests", 32);
    add_number(text, "leader.imbalance.check.interval.seconds", rw_sim_spread(1, 30));
}

static void add_balancing(struct rw_buf *text)
{
    rw_buf_add_str(text, "rollway.balance.enable=true\n");
    add_number(text, "rollway.balance.interval.ms", rw_sim_spread(100, 1000));
    add_number(text, "rollway.balance.dead.broker.ms", rw_sim_spread(1, 2000));
    add_number(text, "rollway.balance.moves.max", rw_sim_spread(1, 20));
    add_number(text, "rollway.balance.bytes.per.second", rw_sim_spread(100000, 10000000));
}

static void add_chosen(struct rw_buf *text)
{
    rw_buf_add_str(text, hurried);
    add_replication(text);
    add_number(text, "group.share.delivery.count.limit", RW_SIM_DELIVERIES_MAX);
    add_number(text, "controller.quorum.fetch.timeout.ms", rw_sim_plan.session_ms * 2 / 3);
    add_number(text, "controller.quorum.election.timeout.ms", rw_sim_plan.session_ms / 3);
    add_number(text, "log.segment.bytes", rw_sim_spread(2048, 65536));
    add_number(text, "log.cleaner.backoff.ms", rw_sim_spread(200, 2000));
    add_number(text, "log.retention.check.interval.ms", rw_sim_spread(300, 5000));
    add_number(text, "rollway.log.idle.ms", rw_sim_spread(200, 60000));
    if (rw_sim_chance(20))
        add_number(text, "rollway.log.pool.bytes", rw_sim_spread(1000, 100000));
    add_number(text, "log.flush.offset.checkpoint.interval.ms", rw_sim_spread(300, 20000));
    add_number(text, "log.flush.start.offset.checkpoint.interval.ms", rw_sim_spread(300, 20000));
    add_number(text, "replica.high.watermark.checkpoint.interval.ms", rw_sim_spread(300, 20000));
    add_number(text, "metadata.log.max.record.bytes.between.snapshots",
               rw_sim_spread(1000, 100000));
    if (rw_sim_has(RW_SIM_MANY_CORES))
        add_number(text, "rollway.cores", 32);
    if (rw_sim_has(RW_SIM_BALANCING))
        add_balancing(text);
    if (rw_sim_has(RW_SIM_LAZY_FLUSH))
        add_number(text, "log.flush.interval.messages", rw_sim_spread(2, 1000));
    if (rw_sim_has(RW_SIM_LAZY_FLUSH) && rw_sim_chance(50))
        add_number(text, "log.flush.interval.ms", rw_sim_spread(10, 2000));
}

static void add_bucket(struct rw_buf *text)
{
    rw_buf_add_str(text, "remote.log.storage.system.enable=true\n"
                         "rollway.cold.endpoint=http://10.0.0.100\n"
                         "rollway.cold.bucket=cold\n");
    add_number(text, "remote.log.manager.task.interval.ms", rw_sim_spread(100, 400));
    add_number(text, "rollway.cold.lag.ms", rw_sim_chance(40) ? rw_sim_spread(200, 3000) : 600000);
    if (rw_sim_chance(30))
        add_number(text, "rollway.cold.cache.bytes", 65536);
}

struct rw_config *rw_sim_settings_of(int node)
{
    struct rw_buf text;
    rw_buf_init(&text);
    rw_buf_add_str(&text, constant);
    add_number(&text, "rollway.deletion.delay.default.ms",
               rw_sim_has(RW_SIM_UNDELETIONS) ? 4000 : 0);
    add_roles(&text, node);
    if (rw_sim_plan.n_nodes > 1)
        add_quorum(&text, node);
    if (!rw_sim_plan.is_calm)
        add_chosen(&text);
    if (rw_sim_has(RW_SIM_TIERED))
        add_bucket(&text);
    if (!rw_sim_plan.is_calm && node <= rw_sim_plan.n_brokers) /* controllers learn it from them */
        add_number(&text, "min.insync.replicas", rw_sim_plan.in_sync_min);

    struct rw_config *config;
    struct rw_err err = {0};
    int code = rw_config_new(RW_PROFILE_SERVER, &config);
    if (!code)
        code = rw_config_load_text(config, "simulation", rw_str(rw_buf_cstr(&text)), &err);
    if (!code)
        code = rw_config_finish(config, &err);
    RW_SIM_CHECK(code == RW_OK, "settings: %s", err.text);
    rw_buf_deinit(&text);
    return config;
}
