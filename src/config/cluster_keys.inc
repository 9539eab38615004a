/* Rows of table.c: how a node finds the others, and how brokers copy from each other. */
{"process.roles", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER, .one_of = "broker|controller",
 .doc = "The roles of this node: broker, controller, or both. If unset, the node is a cluster of "
        "its own."},
{"controller.quorum.bootstrap.servers", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
 .fallback = "",
 .doc = "Addresses of the controllers, as host:port. A new controller that finds others in this "
        "list joins them as an observer, until it is made a voter."},
{"controller.quorum.voters", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER, .fallback = "",
 .doc = "The voters with which a new cluster begins, as id@host:port."},
{"controller.quorum.fetch.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .fallback = "4000", RANGE(0, INT32_MAX), BROKER(quorum_fetch_timeout_ms),
 .doc = "Time without a response from the quorum's leader after which the voters elect another. "
        "One whose process has ended is replaced at once. Apache Kafka's default is 2000."},
{"controller.quorum.election.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .fallback = "500", RANGE(0, INT32_MAX), BROKER(quorum_election_timeout_ms),
 .doc = "An election without a winner is repeated after a random time between this value and "
        "twice this value. Apache Kafka's default is 1000."},
{"rollway.quorum.founding.wait.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .fallback = "15000", RANGE(-1, INT32_MAX), BROKER(quorum_founding_wait_ms),
 .doc = "Voters with empty directories create a new cluster at once if all of them are up, and "
        "after this time if only a majority is. With -1, they wait for all."},
{"controller.listener.names", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
 .doc = "Names of the controller's listeners, which serve other nodes and admin tools, but no "
        "producers or consumers."},
{"inter.broker.listener.name", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_CLUSTER,
 .doc = "The listener by which brokers reach each other; default: PLAINTEXT, or else the first."},
{"broker.heartbeat.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .fallback = "250", RANGE(1, INT32_MAX), BROKER(heartbeat_ms),
 .doc = "How often a broker tells the controller that it is alive. Apache Kafka's default is "
        "2000."},
{"broker.session.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "9000", RANGE(1, INT32_MAX), BROKER(session_ms),
 .doc = "Time without a heartbeat after which the controller moves a broker's leaders away. "
        "Unless it is set, a Rollway controller waits only six heartbeats for a Rollway broker, and at least 4500 ms."},
{"controlled.shutdown.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .fallback = "true",
 BROKER(controlled_shutdown), .doc = "Whether a broker hands its leaders over before it stops."},
{"auto.leader.rebalance.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .fallback = "true", BROKER(auto_leader_rebalance),
 .doc = "Whether the controller moves leadership back to each partition's preferred replica."},
{"leader.imbalance.check.interval.seconds", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .fallback = "300",
 RANGE(1, INT64_MAX), BROKER(leader_imbalance_check_s), .doc = "How often the controller looks "
                                                               "for partitions that their "
                                                               "preferred replica does not lead."},
{"rollway.version.auto.upgrade", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .fallback = "true", BROKER(auto_upgrade),
 .doc = "Whether the controller raises the feature level rollway.version as soon as all nodes have "
        "it. After that, no node can go back to an older program."},
{"rollway.recovery.wait.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_RECOVERY, .unit = RW_UNIT_MS,
 .fallback = "15000", RANGE(0, INT32_MAX), BROKER(recovery_wait_ms),
 .doc = "If all replicas that may lead a partition are down or have restarted after a crash, the "
        "controller waits this long for those that are down. It then elects the replica with the "
        "most complete log, unless that log is known to have lost records."},
{"replica.lag.time.max.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "30000", RANGE(1, INT64_MAX), BROKER(replica_lag_ms),
 .doc = "Time that a follower may stay behind its leader before it leaves the in-sync set. A "
        "follower that is far slower than the others leaves sooner. So does one that does not "
        "fetch at all, unless this key is set."},
{"rollway.slow.replicas.leave", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .fallback = "true", BROKER(slow_replicas_leave),
 .doc = "Whether a follower or leader that keeps the others waiting for four seconds leaves the "
        "in-sync set, provided that min.insync.replicas and half of the replicas remain. Turn it "
        "off where a replica is always more than 200 ms behind, and writes are to wait for it."},
{"replica.fetch.wait.max.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "500", RANGE(INT32_MIN, INT32_MAX), BROKER(replica_fetch_wait_ms),
 .doc = "How long a follower's fetch waits for records."},
{"replica.fetch.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_BYTES,
 .fallback = "8388608", RANGE(0, INT32_MAX), BROKER(replica_fetch_bytes),
 .doc = "Bytes that a follower asks for in each partition; a larger batch is still returned. The "
        "default is above Apache Kafka's 1048576, because a follower syncs once for each fetch."},
{"rollway.replica.direct.min.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_BYTES, .fallback = "262144", RANGE(1, INT64_MAX), BROKER(direct_bytes_min),
 .doc = "A follower that gets so many bytes of a partition at once keeps them out of the page "
        "cache."},
{"replica.fetch.response.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_BYTES,
 .fallback = "10485760", RANGE(0, INT32_MAX), BROKER(replica_fetch_response_bytes),
 .doc = "Bytes that a follower asks for in one fetch."},
{"replica.fetch.backoff.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "1000", RANGE(0, INT32_MAX), BROKER(replica_fetch_backoff_ms),
 .doc = "Longest pause of a follower after a fetch has failed."},
{"leader.replication.throttled.rate", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_BYTES,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
 BROKER(leader_throttle_bytes),
 .doc = "Bytes a second that a broker sends to followers that catch up, from the replicas in "
        "leader.replication.throttled.replicas."},
{"follower.replication.throttled.rate", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_BYTES,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
 BROKER(follower_throttle_bytes),
 .doc = "Bytes a second that a broker fetches for the replicas in "
        "follower.replication.throttled.replicas while they catch up."},
{"replica.selector.class", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_CLUSTER,
 BROKER(replica_selector),
 .doc = "With org.apache.kafka.common.replica.RackAwareReplicaSelector, consumers read from a "
        "replica whose broker.rack is their client.rack; with anything else, from the leader."},
{"rollway.drained.brokers", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "",
 .doc = "Brokers that get no new partitions; `rollway cluster drain` sets it in the cluster. It has "
        "no effect in a file."},
{"rollway.maintenance", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "false",
 .doc = "Whether a broker leads only what no other replica in sync can; `rollway cluster "
        "maintenance` sets it for one broker. It has no effect in a file, and is refused for "
        "all brokers."},
{"rollway.maintenance.demoted", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "false",
 .doc = "Records, under Apache Kafka's controllers, that a broker in maintenance was moved to the "
        "end of replica lists, so that it gets first places back afterwards."},
{"rollway.balance.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "false", BROKER(balance.evens_out),
 .doc = "Whether the cluster evens out replicas, leaders and bytes by itself, as `rollway cluster "
        "rebalance` does."},
{"rollway.balance.dead.broker.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "-1", RANGE(-1, INT64_MAX / 1000),
 BROKER(balance.dead_broker_ms),
 .doc = "How long a broker may be fenced before other brokers get its replicas; -1: for ever. A "
        "broker in maintenance keeps them."},
{"rollway.balance.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "300000", RANGE(100, INT32_MAX),
 BROKER(balance.interval_ms),
 .doc = "How often a cluster that balances itself makes a plan, and how long no broker must have "
        "come or gone before it evens out."},
{"rollway.balance.bytes.per.second", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_BYTES, .flags = RW_CONFIG_DYNAMIC, .fallback = "52428800", RANGE(1, INT64_MAX),
 BROKER(balance.bytes_per_second),
 .doc = "What each broker sends and receives for reassignments while rollway.balance.enable or "
        "rollway.balance.dead.broker.ms is set. A replication throttle takes its place."},
{"rollway.balance.moves.max", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "20", RANGE(1, 1000), BROKER(balance.moves_max),
 .doc = "A cluster that balances itself begins a reassignment only while fewer are under way."},
{"rollway.move.limit", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER, .unit = RW_UNIT_BYTES,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(0, INT64_MAX),
 .doc = "Records that a command with --limit has set the replication throttle, so that whichever "
        "command sees the reassignments finish removes it."},
{"rollway.scrub.bytes.per.second", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_RECOVERY,
 .unit = RW_UNIT_BYTES, .fallback = "8388608", RANGE(0, INT64_MAX), BROKER(scrub_bytes_per_second),
 .doc = "How fast a broker may read its logs to find damage; 0 turns this off."},
{"replica.socket.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "30000", RANGE(1, INT32_MAX), BROKER(replica_socket_timeout_ms),
 .doc = "How long a follower waits for its leader's answer before it connects again."},
{"offsets.topic.replication.factor", RW_SCOPE_BROKER, RW_CONFIG_SHORT, RW_ABOUT_GROUPS,
 .fallback = "3",
 RANGE(1, INT16_MAX), .doc = "Replication factor of __consumer_offsets when it is created in a "
                             "cluster."},
{"transaction.state.log.replication.factor", RW_SCOPE_BROKER, RW_CONFIG_SHORT, RW_ABOUT_RECORDS,
 .fallback = "3",
 RANGE(1, INT16_MAX), .doc = "Replication factor of __transaction_state when it is created in a "
                             "cluster."},
{"share.coordinator.state.topic.replication.factor", RW_SCOPE_BROKER, RW_CONFIG_SHORT,
 RW_ABOUT_GROUPS, .fallback = "3", RANGE(1, INT16_MAX),
 .doc = "Replication factor of __share_group_state when it is created in a cluster."},
{"share.coordinator.state.topic.min.isr", RW_SCOPE_BROKER, RW_CONFIG_SHORT, RW_ABOUT_GROUPS,
 .fallback = "2",
 RANGE(1, INT16_MAX), .doc = "min.insync.replicas that __share_group_state is made with."},
