/* Rows of table.c: how a node finds the others, and how brokers copy from each other. */
{"process.roles", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER, .one_of = "broker|controller",
 .doc = "The roles of this node: broker, controller, or both. If unset, the node runs as a "
        "single-node cluster."},
{"controller.quorum.bootstrap.servers", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
 .fallback = "",
 .doc = "Addresses of the controllers, as host:port. A new controller that finds others in this "
        "list joins them as an observer, until it is made a voter."},
{"controller.quorum.voters", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER, .fallback = "",
 .doc = "The voters with which a new cluster begins, as id@host:port."},
{"controller.quorum.fetch.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .fallback = "4000", RANGE(0, INT32_MAX), BROKER(quorum_fetch_timeout_ms),
 .doc = "Time without a response from the quorum's leader after which the voters elect a new one. "
        "A leader whose process has exited is replaced immediately. Apache Kafka's default is "
        "2000."},
{"controller.quorum.election.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .fallback = "500", RANGE(0, INT32_MAX), BROKER(quorum_election_timeout_ms),
 .doc = "An election without a winner is repeated after a random time between this value and "
        "twice this value. Apache Kafka's default is 1000."},
{"rollway.quorum.founding.wait.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .fallback = "-1", RANGE(-1, INT32_MAX), BROKER(quorum_founding_wait_ms),
 .doc = "Time after which a majority of voters with empty data directories bootstraps a new "
        "cluster without the others. With -1, they wait for all voters. Set it only for a first "
        "start at which a voter is missing."},
{"controller.listener.names", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
 .doc = "Names of the controller's listeners, which serve other nodes and admin tools, but no "
        "producers or consumers."},
{"inter.broker.listener.name", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_CLUSTER,
 .doc = "Listener for traffic between brokers. The default is PLAINTEXT, or else the first "
        "listener."},
{"broker.heartbeat.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .fallback = "250", RANGE(1, INT32_MAX), BROKER(heartbeat_ms),
 .doc = "How often a broker tells the controller that it is alive. Apache Kafka's default is "
        "2000."},
{"broker.session.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "9000", RANGE(1, INT32_MAX), BROKER(session_ms),
 .doc = "Time without a heartbeat after which the controller fences a broker and moves its "
        "leaderships. If unset, a Rollway controller waits only six heartbeats for a Rollway "
        "broker, and at least 4500 ms."},
{"controlled.shutdown.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .fallback = "true",
 BROKER(controlled_shutdown),
 .doc = "Whether a broker transfers its partition leaderships before it stops."},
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
 .doc = "Whether the controller raises the feature level rollway.version as soon as all nodes "
        "support it. After that, no node can be downgraded to a release without that level."},
{"rollway.recovery.wait.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_RECOVERY, .unit = RW_UNIT_MS,
 .fallback = "15000", RANGE(0, INT32_MAX), BROKER(recovery_wait_ms),
 .doc = "A leader that is alone in the ISR resigns if no follower makes progress for this long, "
        "although another candidate is running. After all voters were down, a majority waits a "
        "third of this time for the others."},
{"replica.lag.time.max.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "30000", RANGE(1, INT64_MAX), BROKER(replica_lag_ms),
 .doc = "Time that a follower may lag before it is removed from the ISR. A follower that is far "
        "slower than the others is removed sooner. So is one that does not fetch at all, unless "
        "this key is set."},
{"rollway.slow.replicas.leave", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .fallback = "true", BROKER(slow_replicas_leave),
 .doc = "Whether a follower or leader that delays the other replicas for four seconds leaves the "
        "ISR, provided that min.insync.replicas and half of the replicas remain. Disable it if a "
        "replica is always more than 200 ms behind and writes should wait for it."},
{"replica.fetch.wait.max.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "500", RANGE(INT32_MIN, INT32_MAX), BROKER(replica_fetch_wait_ms),
 .doc = "How long a follower's fetch waits for records."},
{"replica.fetch.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_BYTES,
 .fallback = "8388608", RANGE(0, INT32_MAX), BROKER(replica_fetch_bytes),
 .doc = "Bytes that a follower asks for in each partition; a larger batch is still returned. The "
        "default is above Apache Kafka's 1048576, because a follower syncs once for each fetch."},
{"rollway.replica.direct.min.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_BYTES, .fallback = "262144", RANGE(1, INT64_MAX), BROKER(direct_bytes_min),
 .doc = "A follower that receives at least this many bytes of a partition at once writes them "
        "with direct I/O, bypassing the page cache."},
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
 .doc = "Maximum bytes per second that a broker sends to followers that are catching up, for the "
        "replicas in leader.replication.throttled.replicas."},
{"follower.replication.throttled.rate", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_BYTES,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
 BROKER(follower_throttle_bytes),
 .doc = "Maximum bytes per second that a broker fetches for the replicas in "
        "follower.replication.throttled.replicas while they catch up."},
{"replica.selector.class", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_CLUSTER,
 BROKER(replica_selector),
 .doc = "With org.apache.kafka.common.replica.RackAwareReplicaSelector, consumers read from a "
        "replica whose broker.rack is their client.rack; with anything else, from the leader."},
{"rollway.drained.brokers", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "",
 .doc = "Brokers that are assigned no new partitions. `rollway cluster drain` sets it "
        "dynamically. It has no effect in a file."},
{"rollway.maintenance", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "false",
 .doc = "Maintenance mode: the broker leads only partitions that no other in-sync replica can "
        "lead. `rollway cluster maintenance` sets it for one broker. It has no effect in a file, "
        "and is rejected as a cluster-wide default."},
{"rollway.maintenance.demoted", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "false",
 .doc = "Under Apache Kafka's controllers, records that a broker in maintenance was moved to the "
        "end of the replica lists, so that it becomes a preferred leader again afterwards."},
{"rollway.balance.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "false", BROKER(balance.evens_out),
 .doc = "Whether the cluster automatically balances replicas, leaders and disk usage, as `rollway "
        "cluster rebalance` does."},
{"rollway.balance.dead.broker.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "-1", RANGE(-1, INT64_MAX / 1000),
 BROKER(balance.dead_broker_ms),
 .doc = "How long a broker may be fenced before its replicas are reassigned; -1: no limit. A "
        "broker in maintenance keeps its replicas."},
{"rollway.balance.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "300000", RANGE(100, INT32_MAX),
 BROKER(balance.interval_ms),
 .doc = "How often automatic balancing computes a plan. Balancing also waits until no broker has "
        "joined or left for this long."},
{"rollway.balance.bytes.per.second", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER,
 .unit = RW_UNIT_BYTES, .flags = RW_CONFIG_DYNAMIC, .fallback = "52428800", RANGE(1, INT64_MAX),
 BROKER(balance.bytes_per_second),
 .doc = "Maximum rate at which each broker sends and receives data for reassignments while "
        "rollway.balance.enable or rollway.balance.dead.broker.ms is set. A replication throttle "
        "overrides it."},
{"rollway.balance.moves.max", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "20", RANGE(1, 1000), BROKER(balance.moves_max),
 .doc = "Automatic balancing starts a reassignment only while fewer than this many are in "
        "progress."},
{"rollway.move.limit", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_CLUSTER, .unit = RW_UNIT_BYTES,
 .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(0, INT64_MAX),
 .doc = "Records that a command with --limit has set the replication throttle, so that whichever "
        "command sees the reassignments finish removes it."},
{"rollway.scrub.bytes.per.second", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_RECOVERY,
 .unit = RW_UNIT_BYTES, .fallback = "8388608", RANGE(0, INT64_MAX), BROKER(scrub_bytes_per_second),
 .doc = "Maximum rate at which a broker scans its logs for corruption; 0 disables the scrubber."},
{"replica.socket.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER, .unit = RW_UNIT_MS,
 .fallback = "30000", RANGE(1, INT32_MAX), BROKER(replica_socket_timeout_ms),
 .doc = "How long a follower waits for its leader's response before it reconnects."},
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
 RANGE(1, INT16_MAX), .doc = "min.insync.replicas of __share_group_state when it is created."},
