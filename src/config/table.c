/*
 * The table of configuration keys, and what is asked of one row: find it, check a value.
 *
 * Names, types and defaults are Apache Kafka's (4.0) except where the row's sentence says
 * otherwise; keys of our own start with "rollway.". Does not know where values come from: config.c
 * does.
 */
#include "config/config.h"
#include "config/receivers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/assert.h"
#include "base/levels.h"
#include "base/map.h"
#include "base/text.h"
#include "base/units.h"
#include "cold/survey.h"
#include "ingest/spread.h"

#define BROKER(f)                                                                                  \
    .field = offsetof(struct rw_broker_config, f) + 1,                                             \
    .width = sizeof(((struct rw_broker_config *)NULL)->f)
#define TOPIC(f)                                                                                   \
    .field = offsetof(struct rw_topic_config, f) + 1,                                              \
    .width = sizeof(((struct rw_topic_config *)NULL)->f)
#define JAVA_STRATEGY "io.confluent.kafka.serializers.subject."
#define STRATEGIES                                                                                 \
    "TopicNameStrategy|RecordNameStrategy|TopicRecordNameStrategy|" JAVA_STRATEGY                  \
    "TopicNameStrategy|" JAVA_STRATEGY "RecordNameStrategy|" JAVA_STRATEGY                         \
    "TopicRecordNameStrategy"
#define RANGE(lowest, highest) .min = (lowest), .max = (highest)

/* Keys of Kafka that mean nothing here: ignored_keys.inc. */
#define KAFKA(key, kind, more, ...)                                                                \
    {                                                                                              \
        .name = (key), .scope = RW_SCOPE_BROKER, .type = RW_CONFIG_##kind,                         \
        .flags = RW_CONFIG_COMPAT | (more),                                                        \
        .doc = "Accepted so that configuration files of Apache Kafka load.", __VA_ARGS__           \
    }
#define IDLE(key, kind, ...) KAFKA(key, kind, 0, .fallback = __VA_ARGS__)
#define LIVE(key, kind, ...) KAFKA(key, kind, RW_CONFIG_DYNAMIC, .fallback = __VA_ARGS__)
#define GONE(key, kind, ...) KAFKA(key, kind, RW_CONFIG_UNLISTED, .fallback = __VA_ARGS__)
#define OLD(key, other)      KAFKA(key, STRING, RW_CONFIG_UNLISTED, .instead = (other))

static bool check_gzip_level(struct rw_str v)
{
    return !rw_str_is(v, "0");
}

static bool check_sources(struct rw_str v)
{
    struct rw_cold_sources sources;
    return rw_cold_sources_parse(v, &sources);
}

static bool check_starts(struct rw_str v)
{
    int64_t start;
    return rw_cold_starts_parse(v, 0, &start);
}

static bool check_ends(struct rw_str v)
{
    struct rw_cold_backup_end end;
    return rw_cold_ends_parse(v, 0, &end);
}

static bool check_levels(struct rw_str v)
{
    struct rw_levels levels;
    char text[512];
    if (v.n < 0 || (size_t)v.n >= sizeof(text))
        return false;
    memcpy(text, v.p, (size_t)v.n);
    text[v.n] = 0;
    return rw_levels_parse(text, &levels);
}

/* In any letter case, as Kafka reads it. */
static bool check_migration_policy(struct rw_str v)
{
    static const char *const known[] = {"bidirectional", "upgrade", "downgrade", "disabled"};
    for (size_t i = 0; i < RW_COUNT(known); i++)
        if ((size_t)v.n == strlen(known[i]) && strncasecmp(v.p, known[i], (size_t)v.n) == 0)
            return true;
    return false;
}

static bool check_web_address(struct rw_str v)
{
    return v.n == 0 || rw_text_begins(v, "http://") || rw_text_begins(v, "https://");
}

static bool check_spread(struct rw_str v)
{
    struct rw_spread spread;
    return rw_spread_parse(v, &spread);
}

/* "*", or PARTITION:BROKER of each replica. Apache Kafka does not start with anything else. */
static bool check_throttled(struct rw_str v)
{
    const char *at = v.p, *end = v.p + v.n;
    if (v.n == 0 || rw_str_is(v, "*"))
        return true;
    for (;; at++) {
        for (int i = 0; i < 2; i++) {
            const char *from = at;
            while (at < end && *at >= '0' && *at <= '9')
                at++;
            if (at == from || (i == 0 && (at == end || *at++ != ':')))
                return false;
        }
        if (at == end)
            return true;
        if (*at != ',')
            return false;
    }
}

/* A release of Kafka up to 4.0, perhaps with its patch level, or "-IV1" behind it. */
static bool check_format_version(struct rw_str v)
{
    static const char *const known[] = {
        "0.8.0", "0.8.1", "0.8.2", "0.9.0", "0.10.0", "0.10.1", "0.10.2", "0.11.0", "1.0", "1.1",
        "2.0",   "2.1",   "2.2",   "2.3",   "2.4",    "2.5",    "2.6",    "2.7",    "2.8", "3.0",
        "3.1",   "3.2",   "3.3",   "3.4",   "3.5",    "3.6",    "3.7",    "3.8",    "3.9", "4.0"};
    for (size_t i = 0; i < RW_COUNT(known); i++) {
        int32_t n = (int32_t)strlen(known[i]);
        if (v.n >= n && memcmp(v.p, known[i], (size_t)n) == 0 &&
            (v.n == n || v.p[n] == '.' || v.p[n] == '-'))
            return true;
    }
    return false;
}

/* clang-format off */
static const struct rw_config_key table[] = {
    /* identity */
    {"node.id", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, RANGE(0, INT32_MAX),
     .synonyms = {{"broker.id", 1}},
     BROKER(node_id), .doc = "Number of this broker, unique in the cluster."},
    {"broker.id", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "1",
     RANGE(-1, INT32_MAX),
     .doc = "Older name of node.id."},
    {"cluster.id", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_CLUSTER, BROKER(cluster_id),
     .doc = "Identity of the cluster; made up for a new data directory when not given."},
    {"broker.rack", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_CLUSTER, BROKER(rack),
     .doc = "Rack or availability zone of this broker."},

#include "config/cluster_keys.inc"
#include "config/security_keys.inc"

    /* listeners */
    {"listeners", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "PLAINTEXT://:9092",
     .dev = "PLAINTEXT://localhost:9092",
     .doc = "Addresses to listen on, as NAME://host:port. A host name stands for all its "
            "addresses on this machine, and an empty host for every address of the machine."},
    {"advertised.listeners", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE,
     .doc = "Addresses that clients are told to connect to, as NAME://host:port. The default is "
            "the value of listeners. A listener on every address advertises this machine's name "
            "if that resolves to the address that the client connected to. Otherwise it "
            "advertises the name that the client asked for by TLS, or that address."},
    {"rollway.advertised.neighbors", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE,
     .doc = "For a single broker that advertises localhost because its port is forwarded: the "
            "clients that reach it directly, and are told the address that they connected to. It "
            "lists addresses and networks, with ! before those to leave out: "
            "172.17.0.0/16,!172.17.0.1. The container image sets it."},
    {"listener.security.protocol.map", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_SECURITY,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
     .doc = "Security protocol of each listener name."},
    {"socket.send.buffer.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES,
     .fallback = "-1", RANGE(-1, INT32_MAX), BROKER(socket_send_buffer_bytes),
     .doc = "SO_SNDBUF of client connections; -1 (the default, not 102400) leaves it to the "
            "system, which adapts it."},
    {"socket.receive.buffer.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES,
     .fallback = "-1", RANGE(-1, INT32_MAX), BROKER(socket_receive_buffer_bytes),
     .doc = "SO_RCVBUF of client connections; -1 (the default, not 102400) leaves it to the "
            "system, which adapts it."},
    {"socket.listen.backlog.size", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "512",
     RANGE(1, INT32_MAX), BROKER(listen_backlog),
     .doc = "Connections that may wait to be accepted (Kafka's default is 50)."},
    {"rollway.http.listen", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_NODE,
     .fallback = "localhost:9644", BROKER(http_listen),
     .doc = "host:port of the HTTP server for metrics, health, search and ingestion; \"off\" "
            "disables it."},
    {"rollway.http.advertised.url", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_NODE,
     .check = check_web_address,
     .expected = "a URL that begins with http:// or https://",
     .doc = "Where a browser reaches this node's console, for the links in other nodes' consoles. "
            "Unset: its advertised host with the port of rollway.http.listen."},
    {"rollway.http.search", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "off",
     .dev = "local", .one_of = "off|local|on", BROKER(http_search),
     .doc = "Who may read records over HTTP (rollway search, Grafana, the console): nobody, this "
            "machine, or all who reach the port."},
    {"rollway.http.search.token", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_LOGS,
     BROKER(http_search_token),
     .doc = "When set, readers must send it as bearer token or as password."},
    {"rollway.http.ingest", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "off",
     .dev = "local", .one_of = "off|local|on", BROKER(http_ingest),
     .doc = "Who may write records over HTTP: nobody, this machine, or all who reach the port."},
    {"rollway.http.ingest.token", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_LOGS,
     BROKER(http_ingest_token),
     .doc = "When set, writers must send it as bearer token or as password."},
    {"rollway.http.rpc", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_RECORDS, .fallback = "off",
     .dev = "local", .one_of = "off|local|on", BROKER(http_rpc),
     .doc = "Who may call the gRPC services and their JSON routes, as the console does: nobody, "
            "this machine, or all who reach the port."},
    {"rollway.http.rpc.token", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_RECORDS,
     BROKER(http_rpc_token),
     .doc = "When set, callers must send it as bearer token or as password."},
    {"rollway.http.rpc.read.only", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_RECORDS,
     .fallback = "false", BROKER(http_rpc_read_only),
     .doc = "Refuses all gRPC and JSON calls that write records, join a group or change anything."},
    {"rollway.http.rpc.message.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_BYTES, .fallback = "8388608", RANGE(65536, 1 << 28), BROKER(rpc_bytes_max),
     .doc = "Largest gRPC message that a client may send, before and after decompression."},
    {"rollway.http.schemas", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS, .fallback = "off",
     .dev = "local", .one_of = "off|local|on", BROKER(http_schemas),
     .doc = "Who may use the schema registry over HTTP: nobody, this machine, or all who reach the "
            "port."},
    {"rollway.http.schemas.token", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_SCHEMAS,
     BROKER(http_schemas_token),
     .doc = "When set, the registry's clients must send it as bearer token or as password."},
    {"rollway.http.hosts", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_SECURITY, BROKER(http_hosts),
     .doc = "Public DNS names under which search and ingestion answer without a token."},
    {"rollway.ingest.topic", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "logs",
     BROKER(ingest_topic), .doc = "Topic for HTTP ingestion when the request names none."},
    {"rollway.ingest.spread", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "connection", .check = check_spread, .expected = RW_SPREAD_WORDS,
     .doc = "What chooses the partition of an ingested line, when the request does not "
            "say: " RW_SPREAD_WORDS "."},
    {"rollway.ingest.request.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES, .fallback = "33554432", RANGE(65536, 1 << 28), BROKER(ingest_bytes_max),
     .doc = "Largest body of an ingestion request, before and after decompression."},
    {"rollway.syslog.listen", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "off",
     BROKER(syslog_listen), .doc = "host:port at which syslog is received, over both TCP and UDP."},
    {"rollway.syslog.topic", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "syslog",
     BROKER(syslog_topic), .doc = "Topic for syslog messages."},

    /* storage */
    {"log.dirs", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE, .synonyms = {{"log.dir", 1}},
     BROKER(log_dirs),
     .doc = "Directory of the data."},
    {"log.dir", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_NODE, .fallback = "/var/lib/rollway",
     .dev = "rollway-data", .doc = "Directory of the data when log.dirs is not set."},
    {"num.recovery.threads.per.data.dir", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "2",
     RANGE(1, INT32_MAX), BROKER(recovery_threads),
     .doc = "Logs that are opened and recovered at the same time. While it is not set, there are "
            "16, or one per core if that is more."},
    {"rollway.log.idle.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE, .unit = RW_UNIT_MS,
     .fallback = "60000", RANGE(1, INT64_MAX), BROKER(log_idle_ms),
     .doc = "Time after which the files of a partition that nobody uses are closed."},
    {"rollway.memory.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE, .unit = RW_UNIT_BYTES,
     .fallback = "0", RANGE(0, INT64_MAX), BROKER(memory_bytes),
     .doc = "Memory that is divided among requests, searches, indexing, caches, compaction and "
            "cold storage; 0: what the machine or a control group grants."},
    {"rollway.log.pool.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES, .fallback = "67108864", RANGE(0, INT64_MAX), BROKER(log_pool_bytes),
     .doc = "Most memory for the newest records of busy partitions, and for the direct writes of "
            "followers. What finds no room there goes through the page cache. While it is not "
            "set, at most 1/32 of rollway.memory.bytes."},
    {"log.retention.check.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .fallback = "300000", RANGE(1, INT64_MAX), BROKER(retention_check_ms),
     .doc = "How often retention looks for segments to delete."},
    {"log.cleaner.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE, .fallback = "true",
     BROKER(cleaner.enable), .doc = "Whether topics with cleanup.policy=compact are compacted."},
    {"log.cleaner.threads", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "1", RANGE(0, INT32_MAX), BROKER(cleaner.threads),
     .doc = "How many partitions are compacted at a time; 0 pauses compaction. While it is "
            "not set, a quarter of the cores, as far as there are 128 MiB for the keys of each."},
    {"log.cleaner.backoff.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "15000", RANGE(0, INT64_MAX),
     BROKER(cleaner.backoff_ms), .doc = "How often the cleaner looks for partitions to compact."},
    {"log.cleaner.dedupe.buffer.size", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "134217728", BROKER(cleaner.map_bytes),
     .doc = "Most memory for the keys of all running compactions; taken as needed. While it is not "
            "set, at most 1/16 of rollway.memory.bytes; and unless log.cleaner.threads is set, the "
            "default counts for each compaction."},
    {"log.cleaner.io.buffer.load.factor", RW_SCOPE_BROKER, RW_CONFIG_DOUBLE, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0.9", BROKER(cleaner.map_load_factor),
     .doc = "How full the table of keys may get; kept between 0.25 and 0.95."},
    {"log.cleaner.io.buffer.size", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES, .flags = RW_CONFIG_DYNAMIC, .fallback = "524288", RANGE(0, INT32_MAX),
     BROKER(cleaner.io_bytes),
     .doc = "Memory for the read and write buffers of all running compactions. While it is not "
            "set, the default counts for each."},
    {"log.cleaner.io.max.bytes.per.second", RW_SCOPE_BROKER, RW_CONFIG_DOUBLE, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "1.7976931348623157E308",
     BROKER(cleaner.bytes_per_second),
     .doc = "Limit on what all compactions together read and write."},
    {"log.flush.offset.checkpoint.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .fallback = "60000", RANGE(0, INT32_MAX), BROKER(recovery_checkpoint_ms),
     .doc = "How often the recovery points are written."},
    {"log.flush.start.offset.checkpoint.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT,
     RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .fallback = "60000", RANGE(0, INT32_MAX), BROKER(start_checkpoint_ms),
     .doc = "How often the log start offsets are written."},
    {"replica.high.watermark.checkpoint.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG,
     RW_ABOUT_CLUSTER,
     .unit = RW_UNIT_MS, .fallback = "5000", RANGE(1, INT64_MAX), BROKER(hw_checkpoint_ms),
     .doc = "How often the high watermarks are written."},
    {"producer.id.expiration.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC, .unit = RW_UNIT_MS,
     .fallback = "86400000", RANGE(1, INT32_MAX), BROKER(producer_expiry_ms),
     .doc = "How long the state of an idle idempotent producer is kept."},
    {"metadata.log.max.record.bytes.between.snapshots", RW_SCOPE_BROKER, RW_CONFIG_LONG,
     RW_ABOUT_CLUSTER, .unit = RW_UNIT_BYTES, .fallback = "20971520", RANGE(1, INT64_MAX),
     BROKER(metadata_snapshot_bytes),
     .doc = "Bytes written to the metadata log after which a snapshot is made and they are "
            "deleted."},
    {"rollway.takeover.anyway", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_START,
     .fallback = "false", BROKER(takeover_anyway),
     .doc = "Start on the data directory or the settings of an Apache Kafka even if some of its "
            "ACLs, policies or users' passwords would not be enforced, or its tiered storage "
            "would not be served."},
    {"rollway.ignore.dynamic.keys", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE, .fallback = "",
     .doc = "Keys whose dynamic values this node passes over: the way back from a limit of "
            "connections or a trust store that locks the operator out."},
    {"rollway.disk.warn.percent", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "80", RANGE(1, 100),
     BROKER(disk_warn_percent),
     .doc = "Used space of the data disk at which the broker warns and forces retention."},
    {"rollway.disk.throttle.percent", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "95",
     RANGE(1, 100), BROKER(disk_throttle_percent),
     .doc = "Used space at which producers are slowed down."},
    {"rollway.disk.refuse.percent", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "98", RANGE(1, 100),
     BROKER(disk_refuse_percent),
     .doc = "Used space at which produce requests get a retriable error."},
    {"rollway.disk.free.bytes.min", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .unit = RW_UNIT_BYTES,
     .fallback = "0", RANGE(0, INT64_MAX), BROKER(disk_free_bytes_min),
     .doc = "Free space below which writes are refused whatever the percentage says; 0: 1 % of "
            "the disk, at most 64 MiB."},

    /* topics */
    {"num.partitions", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS, .fallback = "1",
     RANGE(1, INT32_MAX), BROKER(num_partitions),
     .doc = "Partitions of an automatically created topic, and of a topic created without a "
            "number."},
    {"default.replication.factor", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
     .fallback = "1", RANGE(1, 32767),
     BROKER(default_replication_factor), .doc = "Replicas of a topic created without a number."},
    {"auto.create.topics.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_RECORDS,
     .fallback = "true",
     BROKER(auto_create_topics), .doc = "Create a topic when a client asks for its metadata."},
    {"delete.topic.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_RECORDS,
     .fallback = "true", BROKER(delete_topics), .doc = "Allow topics to be deleted."},
    {"rollway.topic.partitions.max", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "10000", RANGE(1, 1000000), BROKER(topic_partitions_max),
     .doc = "Most partitions that one request may create."},
    {"rollway.partitions.max", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "100000",
     RANGE(1, 10000000), BROKER(partitions_max), .doc = "Most partitions on this broker."},
    {"rollway.coordinator.ids.max", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .fallback = "100000", RANGE(1, INT32_MAX), BROKER(coordinator_ids_max),
     .doc = "Most groups in one partition of __consumer_offsets, and most transactional ids in "
            "one of __transaction_state. At the limit, those that have been unused longest "
            "expire early."},

    /* limits */
    {"socket.request.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES, .fallback = "104857600", RANGE(1, INT32_MAX), BROKER(request_bytes_max),
     .doc = "Largest request; a larger one closes the connection."},
    {"fetch.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS, .unit = RW_UNIT_BYTES,
     .fallback = "57671680", RANGE(1024, INT32_MAX), BROKER(fetch_bytes_max),
     .doc = "Most bytes that one fetch answers."},
    {"max.incremental.fetch.session.cache.slots", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "1000",
     RANGE(0, INT32_MAX), BROKER(fetch_sessions_max),
     .doc = "Most fetch sessions; further consumers send and get full lists of partitions."},
    {"max.request.partition.size.limit", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "2000", RANGE(1, INT32_MAX), BROKER(described_partitions_max),
     .doc = "Most partitions on one page of DescribeTopicPartitions."},
    {"queued.max.requests", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "500",
     RANGE(1, INT32_MAX), BROKER(queued_requests_max),
     .doc = "Most requests of one connection that may be in progress; the broker then stops "
            "reading from it."},
    {"queued.max.request.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES, .fallback = "-1", RANGE(INT64_MIN, INT64_MAX), BROKER(queued_bytes_max),
     .doc = "Total memory for requests and responses, at which the broker stops reading "
            "requests; -1: a quarter of rollway.memory.bytes."},
    {"rollway.connection.send.queue.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES,
     .fallback = "4194304", RANGE(65536, INT64_MAX), BROKER(send_queue_bytes_max),
     .doc = "Bytes of unsent responses of one connection before its requests wait."},
    {"max.connections", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "2147483647",
     RANGE(0, INT32_MAX), BROKER(connections_max),
     .doc = "Most connections in total; never more than three quarters of the open files that "
            "the system allows. 0 counts as 1, so that an administrator can still connect."},
    {"max.connections.per.ip", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "2147483647",
     RANGE(0, INT32_MAX), BROKER(connections_max_per_ip),
     .doc = "Most connections from one address. It cannot be set to 0 while brokers run."},
    {"connections.max.idle.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE, .unit = RW_UNIT_MS,
     .fallback = "600000", RANGE(INT64_MIN, INT64_MAX), BROKER(connections_max_idle_ms),
     .doc = "Idle time after which a connection is closed."},

    /* search */
    {"rollway.search.default", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "auto",
     .one_of = "auto|on|off", .doc = "Default of rollway.search."},
    {"rollway.search.threads", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_LOGS, .fallback = "0",
     RANGE(0, 256),
     BROKER(search_threads), .doc = "Threads that run searches; 0: one per core."},
    {"rollway.search.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_MS, .fallback = "120000", RANGE(1, INT64_MAX), BROKER(search_timeout_ms),
     .doc = "Time that a search may read without giving a result before it is stopped."},
    {"rollway.search.memory.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES,
     .fallback = "33554432", RANGE(65536, INT32_MAX), BROKER(search_memory_bytes),
     .doc = "Memory for the groups of one search, on each thread. Its rows may take a quarter as "
            "much, and an export may use this much to sort lines that are out of time order. "
            "rollway.memory.bytes bounds all searches together."},
    {"rollway.search.index.threads", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_LOGS, .fallback = "1",
     RANGE(1, 256), BROKER(search_index_threads),
     .doc = "Threads that build indexes, with up to 50 MB each. While it is not set, half of the "
            "cores, as far as they fit into 1/16 of rollway.memory.bytes."},
    {"rollway.search.index.busy.percent", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_LOGS,
     .fallback = "80", RANGE(1, 100), BROKER(search_index_percent),
     .doc = "Share of its time that an index thread may spend on reading records."},
    {"rollway.search.index.bytes.per.second", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES, .fallback = "268435456", RANGE(1024, INT64_MAX),
     BROKER(search_index_rate), .doc = "Rate at which an index thread may read logs."},
    {"rollway.search.stripe.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES,
     .fallback = "67108864", RANGE(262144, 268435456), BROKER(search_stripe_bytes),
     .doc = "Decompressed records that one index file covers."},
    {"rollway.search.cache.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES, .fallback = "67108864", RANGE(0, INT64_MAX), BROKER(search_cache_bytes),
     .doc = "Memory for parts of indexes, decompressed batches and counts that searches used. "
            "While it is not set, at most 1/16 of rollway.memory.bytes."},
    {"rollway.search.cache.disk.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES,
     .fallback = "134217728", RANGE(0, INT64_MAX), BROKER(search_disk_cache_bytes),
     .doc = "Size of the file that keeps counts over a restart; 0: none."},
    {"rollway.search.cache.redis.host", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     BROKER(search_redis_host), .doc = "A Redis server in which brokers share counts."},
    {"rollway.search.cache.redis.port", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_LOGS,
     .fallback = "6379",
     RANGE(1, 65535), BROKER(search_redis_port), .doc = "Port of the Redis server."},
    {"rollway.search.cache.redis.password", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_LOGS,
     BROKER(search_redis_password), .doc = "Password of the Redis server."},

    /* threads */
    {"rollway.cores", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "0",
     RANGE(0, 1024), BROKER(cores),
     .doc = "Cores by which the shards and all pools of threads are counted; 0: what the machine "
            "or a control group grants. It binds no thread to a core."},
    {"rollway.shards", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "0",
     RANGE(0, 256), BROKER(shards),
     .doc = "Event loops, each with its own thread, connections and partitions; 0: one per core "
            "up to four, or a quarter of the cores if that is more."},
    {"num.io.threads", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "8", RANGE(1, INT32_MAX), BROKER(io_threads),
     .doc = "Syncs that run at the same time, and reads that wait for the disk. While it is not "
            "set, there is one of each per core, but at least 16 syncs and 4 reads."},

    /* diagnostics */
    {"rollway.backlog.check.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_MONITORING,
     .unit = RW_UNIT_MS, .fallback = "60000", RANGE(100, INT32_MAX),
     .doc = "Health warns when what waits for the index or for the bucket has grown over this "
            "time."},
    {"rollway.diag.level", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_MONITORING,
     .fallback = "info",
     .check = check_levels, .expected = "a level, or LOGGER=LEVEL,...,LEVEL", BROKER(log_level),
     .doc = "Least level of the log lines that are written: trace, debug, info, warn, error or "
            "fatal; also by logger, as in conn=debug,info. Read again at SIGHUP."},
    {"rollway.diag.format", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_MONITORING,
     .fallback = "logfmt", .dev = "text",
     .one_of = "text|logfmt|json", BROKER(log_format), .doc = "Format of the log lines."},

    /* defaults of topics */
    {"log.cleanup.policy", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "delete", .one_of = "delete|compact", .doc = "Default of cleanup.policy."},
    {"log.retention.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, RANGE(INT64_MIN, INT64_MAX),
     .doc = "Default of retention.ms; wins over log.retention.minutes and .hours."},
    {"log.retention.minutes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     RANGE(INT32_MIN, INT32_MAX), .doc = "Default of retention.ms in minutes."},
    {"log.retention.hours", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .fallback = "168", RANGE(INT32_MIN, INT32_MAX), .doc = "Default of retention.ms in hours."},
    {"log.retention.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "-1", RANGE(INT64_MIN, INT64_MAX),
     .doc = "Default of retention.bytes."},
    {"log.segment.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE, .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "1073741824", RANGE(1024, INT32_MAX),
     .doc = "Default of segment.bytes."},
    {"log.roll.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC,
     RANGE(1, INT64_MAX), .doc = "Default of segment.ms; wins over log.roll.hours."},
    {"log.roll.hours", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .fallback = "168", RANGE(1, INT32_MAX), .doc = "Default of segment.ms in hours."},
    {"log.roll.jitter.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, RANGE(0, INT64_MAX), .doc = "Default of segment.jitter.ms."},
    {"log.roll.jitter.hours", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .fallback = "0", RANGE(0, INT32_MAX), .doc = "Default of segment.jitter.ms in hours."},
    {"log.index.size.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES, .flags = RW_CONFIG_DYNAMIC, .fallback = "10485760", RANGE(4, INT32_MAX),
     .doc = "Default of segment.index.bytes."},
    {"log.index.interval.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES, .flags = RW_CONFIG_DYNAMIC, .fallback = "4096", RANGE(0, INT32_MAX),
     .doc = "Default of index.interval.bytes."},
    {"message.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS, .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "1048588", RANGE(0, INT32_MAX),
     .doc = "Default of max.message.bytes."},
    {"min.insync.replicas", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "1", RANGE(1, INT32_MAX), .doc = "Default of the topic key of that name."},
    {"unclean.leader.election.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false",
     .doc = "Default of the topic key of that name."},
    {"compression.type", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "producer", .one_of = "producer|uncompressed|gzip|snappy|lz4|zstd",
     .doc = "Default of the topic key of that name."},
    {"compression.gzip.level", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "-1", RANGE(-1, 9), .doc = "Default of the topic key of that name."},
    {"compression.lz4.level", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "9", RANGE(1, 17), .doc = "Default of the topic key of that name."},
    {"compression.zstd.level", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "3", RANGE(-131072, 22), .doc = "Default of the topic key of that name."},
    {"log.message.timestamp.type", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "CreateTime", .one_of = "CreateTime|LogAppendTime",
     .doc = "Default of message.timestamp.type."},
    {"log.message.timestamp.before.max.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
     .doc = "Default of message.timestamp.before.max.ms."},
    {"log.message.timestamp.after.max.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "3600000", RANGE(0, INT64_MAX),
     .doc = "Default of message.timestamp.after.max.ms."},
    {"log.flush.interval.messages", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "1", RANGE(1, INT64_MAX), .doc = "Default of flush.messages."},
    {"log.flush.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
     .doc = "Default of flush.ms."},
    {"log.segment.delete.delay.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "60000", RANGE(0, INT64_MAX),
     .doc = "Default of file.delete.delay.ms."},
    {"log.cleaner.delete.retention.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "86400000", RANGE(0, INT64_MAX),
     .doc = "Default of delete.retention.ms."},
    {"log.cleaner.min.compaction.lag.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(0, INT64_MAX),
     .doc = "Default of min.compaction.lag.ms."},
    {"log.cleaner.max.compaction.lag.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(1, INT64_MAX),
     .doc = "Default of max.compaction.lag.ms."},
    {"log.cleaner.min.cleanable.ratio", RW_SCOPE_BROKER, RW_CONFIG_DOUBLE, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0.5", RANGE(0, 1),
     .doc = "Default of min.cleanable.dirty.ratio."},
    {"log.preallocate", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false", .doc = "Default of preallocate."},
    {"log.local.retention.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "-2", RANGE(-2, INT64_MAX),
     .doc = "Default of local.retention.ms."},
    {"log.local.retention.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES, .flags = RW_CONFIG_DYNAMIC, .fallback = "-2", RANGE(-2, INT64_MAX),
     .doc = "Default of local.retention.bytes."},
    {"log.remote.copy.lag.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(-1, INT64_MAX),
     .doc = "Default of remote.copy.lag.ms."},
    {"log.remote.copy.lag.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES, .flags = RW_CONFIG_DYNAMIC, .fallback = "-1", RANGE(-1, INT64_MAX),
     .doc = "Default of remote.copy.lag.bytes."},

    /* internal topics */
#include "config/group_keys.inc"
#include "config/share_keys.inc"
#include "config/access_keys.inc"
#include "config/cold_keys.inc"
#include "config/alert_keys.inc"
    {"offsets.topic.num.partitions", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_GROUPS,
     .fallback = "50",
     RANGE(1, INT32_MAX), .doc = "Partitions that __consumer_offsets is made with."},
    {"offsets.topic.segment.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_GROUPS,
     .unit = RW_UNIT_BYTES, .fallback = "104857600", RANGE(1024, INT32_MAX),
     .doc = "segment.bytes that __consumer_offsets is made with."},
    {"transaction.max.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .fallback = "900000", RANGE(1, INT32_MAX), BROKER(txn_timeout_max_ms),
     .doc = "The longest transaction.timeout.ms that a producer may ask for."},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT,
     RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .fallback = "10000", RANGE(1, INT32_MAX), BROKER(txn_timeout_check_ms),
     .doc = "A transaction is aborted at most this long after its time-out."},
    {"transactional.id.expiration.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .fallback = "604800000", RANGE(1, INT32_MAX), BROKER(txn_id_expiry_ms),
     .doc = "How long a transactional id is kept after its last transaction."},
    {"transaction.remove.expired.transaction.cleanup.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT,
     RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .fallback = "3600000", RANGE(1, INT32_MAX), BROKER(txn_expiry_check_ms),
     .doc = "A transactional id is removed at most this long after it has expired."},
    {"transaction.partition.verification.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN,
     RW_ABOUT_RECORDS, .flags = RW_CONFIG_DYNAMIC, .fallback = "true", BROKER(txn_verification),
     .doc = "Refuse transactional writes to a partition that was not added to the transaction."},
    {"transaction.state.log.num.partitions", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "50",
     RANGE(1, INT32_MAX), .doc = "Partitions that __transaction_state is made with."},
    {"transaction.state.log.segment.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_BYTES, .fallback = "104857600", RANGE(1024, INT32_MAX),
     .doc = "segment.bytes that __transaction_state is made with."},
    {"transaction.state.log.min.isr", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "2",
     RANGE(1, INT32_MAX), .doc = "min.insync.replicas that __transaction_state is made with."},

    /* topics */
    {"cleanup.policy", RW_SCOPE_TOPIC, RW_CONFIG_LIST, RW_ABOUT_STORAGE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "delete", .one_of = "delete|compact", .synonyms = {{"log.cleanup.policy", 1}},
     .doc = "What happens to old segments: delete, compact, or both; empty: nothing, all is kept."},
    {"rollway.search", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "auto", .one_of = "auto|on|off",
     .synonyms = {{"rollway.search.default", 1}},
     .doc = "Whether the topic is indexed and searched; auto: if it looks like logs."},
    {"rollway.search.detected", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Set by a broker once the records have looked like logs, for rollway.search=auto."},
    {"rollway.schemas.writer", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "For the topic _schemas: Rollway's schema registry writes it, and nobody else can."},
    {"confluent.value.schema.validation", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Refuse records whose value is not null and lacks the id of a schema of its subject."},
    {"confluent.value.subject.name.strategy", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = JAVA_STRATEGY "TopicNameStrategy",
     .one_of = STRATEGIES, .doc = "How the subject is named by which values are validated."},
    {"confluent.key.schema.validation", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Refuse records whose key is not null and lacks the id of a schema of its subject."},
    {"confluent.key.subject.name.strategy", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = JAVA_STRATEGY "TopicNameStrategy",
     .one_of = STRATEGIES, .doc = "How the subject is named by which keys are validated."},
    {"redpanda.value.schema.id.validation", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Redpanda's name for confluent.value.schema.validation; either turns it on."},
    {"redpanda.value.subject.name.strategy", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "TopicNameStrategy",
     .one_of = STRATEGIES, .doc = "Redpanda's name for confluent.value.subject.name.strategy."},
    {"redpanda.key.schema.id.validation", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Redpanda's name for confluent.key.schema.validation; either turns it on."},
    {"redpanda.key.subject.name.strategy", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "TopicNameStrategy",
     .one_of = STRATEGIES, .doc = "Redpanda's name for confluent.key.subject.name.strategy."},
    {"rollway.schemas.validate.content", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "What is validated must also decode by its schema. Alone it validates values."},
    {"rollway.mask.fields", RW_SCOPE_TOPIC, RW_CONFIG_LIST, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Names of fields whose values are replaced with stars before they are stored, at any "
            "depth and in any letter case."},
    {"rollway.mask.patterns", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Regular expressions, one on each line, whose matches are replaced with stars before "
            "they are stored."},
    {"retention.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "604800000", RANGE(-1, INT64_MAX),
     .synonyms = {{"log.retention.ms", 1},
                  {"log.retention.minutes", 60000},
                  {"log.retention.hours", 3600000}},
     TOPIC(log.retention_ms),
     .doc = "Age at which a segment is deleted; -1 keeps it for ever."},
    {"retention.bytes", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "-1", RANGE(INT64_MIN, INT64_MAX),
     .synonyms = {{"log.retention.bytes", 1}}, TOPIC(log.retention_bytes),
     .doc = "Size of a partition above which its oldest segments are deleted; -1: no limit."},
    {"rollway.pressure.retention.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "-1",
     RANGE(-1, INT64_MAX),
     .doc = "Age from which a segment may be deleted when a disk is nearly full; -1: never. It has "
            "no effect on a compacted topic."},
    {"segment.bytes", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_STORAGE, .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "1073741824", RANGE(1024, INT32_MAX),
     .synonyms = {{"log.segment.bytes", 1}}, TOPIC(log.segment_bytes),
     .doc = "Size at which a new segment is started."},
    {"segment.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "604800000", RANGE(1, INT64_MAX),
     .synonyms = {{"log.roll.ms", 1}, {"log.roll.hours", 3600000}}, TOPIC(log.segment_ms),
     .doc = "Age at which a new segment is started."},
    {"segment.jitter.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(0, INT64_MAX),
     .synonyms = {{"log.roll.jitter.ms", 1}, {"log.roll.jitter.hours", 3600000}},
     TOPIC(log.segment_jitter_ms), .doc = "Random part that is taken off segment.ms."},
    {"segment.index.bytes", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_STORAGE, .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "10485760", RANGE(4, INT32_MAX),
     .synonyms = {{"log.index.size.max.bytes", 1}}, TOPIC(log.index_bytes_max),
     .doc = "Largest size of an index file."},
    {"index.interval.bytes", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_STORAGE, .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "4096", RANGE(0, INT32_MAX),
     .synonyms = {{"log.index.interval.bytes", 1}}, TOPIC(log.index_interval_bytes),
     .doc = "Bytes of log between two index entries."},
    {"max.message.bytes", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_RECORDS, .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "1048588", RANGE(0, INT32_MAX),
     .synonyms = {{"message.max.bytes", 1}}, TOPIC(log.batch_bytes_max),
     .doc = "Largest record batch; values above 256 MiB count as 256 MiB."},
    {"min.insync.replicas", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "1", RANGE(1, INT32_MAX), .synonyms = {{"min.insync.replicas", 1}},
     TOPIC(min_insync_replicas),
     .doc = "Replicas that must have a record before acks=all is answered."},
    {"unclean.leader.election.enable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false",
     .synonyms = {{"unclean.leader.election.enable", 1}}, TOPIC(unclean_election),
     .doc = "Whether a replica that misses acknowledged records may lead when no other can."},
    {"compression.type", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "producer", .one_of = "producer|uncompressed|gzip|snappy|lz4|zstd",
     .synonyms = {{"compression.type", 1}},
     .doc = "Codec in which batches are stored; producer keeps them as they come."},
    {"compression.gzip.level", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "-1", RANGE(-1, 9), .check = check_gzip_level, .expected = "-1, or 1 to 9",
     .synonyms = {{"compression.gzip.level", 1}}, TOPIC(gzip_level), .doc = "Level of gzip."},
    {"compression.lz4.level", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "9", RANGE(1, 17), .synonyms = {{"compression.lz4.level", 1}},
     TOPIC(lz4_level), .doc = "Level of lz4."},
    {"compression.zstd.level", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "3", RANGE(-131072, 22), .synonyms = {{"compression.zstd.level", 1}},
     TOPIC(zstd_level), .doc = "Level of zstd."},
    {"message.timestamp.type", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "CreateTime", .one_of = "CreateTime|LogAppendTime",
     .synonyms = {{"log.message.timestamp.type", 1}},
     .doc = "Whether records carry the time of the producer or that of the append."},
    {"message.timestamp.before.max.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
     .synonyms = {{"log.message.timestamp.before.max.ms", 1}}, TOPIC(log.timestamp_before_max_ms),
     .doc = "How far a timestamp may lie in the past."},
    {"message.timestamp.after.max.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "3600000", RANGE(0, INT64_MAX),
     .synonyms = {{"log.message.timestamp.after.max.ms", 1}}, TOPIC(log.timestamp_after_max_ms),
     .doc = "How far a timestamp may lie in the future."},
    {"message.timestamp.difference.max.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT | RW_CONFIG_UNLISTED,
     .fallback = "9223372036854775807",
     RANGE(0, INT64_MAX), .doc = "Older form of the two keys above; gone in Kafka 4.0."},
    {"message.format.version", RW_SCOPE_TOPIC, RW_CONFIG_STRING,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT | RW_CONFIG_UNLISTED, .fallback = "3.0-IV1",
     .check = check_format_version, .expected = "a version of Kafka up to 4.0",
     .doc = "Only the current format is stored."},
    {"message.downconversion.enable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT | RW_CONFIG_UNLISTED, .fallback = "true",
     .doc = "Only the current format is stored."},
    {"flush.messages", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "1", RANGE(1, INT64_MAX), .synonyms = {{"log.flush.interval.messages", 1}},
     TOPIC(log.flush_messages),
     .doc = "1: a record is acknowledged when it is on stable storage. N: sync every N records, "
            "acknowledge before. 9223372036854775807: leave it to the system."},
    {"flush.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
     .synonyms = {{"log.flush.interval.ms", 1}}, TOPIC(log.flush_ms),
     .doc = "0: as flush.messages=1. Otherwise the longest time until a record is synced."},
    {"file.delete.delay.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "60000", RANGE(0, INT64_MAX),
     .synonyms = {{"log.segment.delete.delay.ms", 1}}, TOPIC(log.file_delete_delay_ms),
     .doc = "Time between the deletion of a segment and that of its files."},
    {"delete.retention.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "86400000", RANGE(0, INT64_MAX),
     .synonyms = {{"log.cleaner.delete.retention.ms", 1}}, TOPIC(log.delete_retention_ms),
     .doc = "How long tombstones stay in a compacted log."},
    {"min.compaction.lag.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(0, INT64_MAX),
     .synonyms = {{"log.cleaner.min.compaction.lag.ms", 1}}, TOPIC(log.min_compaction_lag_ms),
     .doc = "Least age of a record before it is compacted."},
    {"max.compaction.lag.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(1, INT64_MAX),
     .synonyms = {{"log.cleaner.max.compaction.lag.ms", 1}}, TOPIC(log.max_compaction_lag_ms),
     .doc = "Greatest age of a record before it is compacted."},
    {"min.cleanable.dirty.ratio", RW_SCOPE_TOPIC, RW_CONFIG_DOUBLE, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "0.5", RANGE(0, 1), .synonyms = {{"log.cleaner.min.cleanable.ratio", 1}},
     TOPIC(log.min_dirty_ratio), .doc = "Share of uncompacted data that starts a compaction."},
    {"preallocate", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "false", .synonyms = {{"log.preallocate", 1}}, TOPIC(log.preallocate),
     .doc = "Reserve the disk space of a segment when it is created."},
    {"max.decompressed.message.bytes", RW_SCOPE_TOPIC, RW_CONFIG_INT,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT,
     .fallback = "2147483639", RANGE(1, 2147483639),
     .synonyms = {{"max.decompressed.message.bytes", 1}},
     .doc = "Accepted and reported."},
    {"leader.replication.throttled.replicas", RW_SCOPE_TOPIC, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "", .check = check_throttled,
     .expected = "* or PARTITION:BROKER,...",
     .doc = "The replicas that leader.replication.throttled.rate holds for."},
    {"follower.replication.throttled.replicas", RW_SCOPE_TOPIC, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "", .check = check_throttled,
     .expected = "* or PARTITION:BROKER,...",
     .doc = "The replicas that follower.replication.throttled.rate holds for."},
    {"remote.storage.enable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false", TOPIC(tier.is_enabled),
     .doc = "Sealed segments are copied to the bucket. retention.ms and retention.bytes then hold "
            "for disk and bucket together."},
    {"remote.log.copy.disable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false", TOPIC(tier.is_copy_disabled),
     .doc = "The bucket is still read, but gets nothing new, and no further segment is dropped."},
    {"remote.log.delete.on.disable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false", TOPIC(tier.deletes_on_disable),
     .doc = "Must be true to switch remote.storage.enable off, which deletes the topic's objects."},
    {"local.retention.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "-2", RANGE(-2, INT64_MAX), TOPIC(tier.local_ms),
     .synonyms = {{"log.local.retention.ms", 1}},
     .doc = "Segments that the bucket has leave the disk at this age. -2: as retention.ms."},
    {"local.retention.bytes", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "-2", RANGE(-2, INT64_MAX), TOPIC(tier.local_bytes),
     .synonyms = {{"log.local.retention.bytes", 1}},
     .doc = "Segments that the bucket has leave the disk while a partition keeps so many bytes "
            "there. -2: as retention.bytes."},
    {"remote.copy.lag.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(-1, INT64_MAX), TOPIC(tier.lag_ms),
     .synonyms = {{"log.remote.copy.lag.ms", 1}},
     .doc = "A sealed segment is copied when its newest record is so old, or by "
            "remote.copy.lag.bytes. -1: as local.retention.ms."},
    {"remote.copy.lag.bytes", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "-1", RANGE(-1, INT64_MAX), TOPIC(tier.lag_bytes),
     .synonyms = {{"log.remote.copy.lag.bytes", 1}},
     .doc = "A sealed segment is copied when so many bytes follow it, or by remote.copy.lag.ms. "
            "-1: as local.retention.bytes."},
    {"rollway.cold.source", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED,
     .fallback = "", .check = check_sources,
     .expected = "up to 16 topic ids with commas between them",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set by rollway cold restore: the ids of the topics whose objects this one begins "
            "with, oldest first."},
    {"rollway.cold.source.starts", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED,
     .fallback = "", .check = check_starts, .expected = "offsets with commas between them",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set by rollway cold restore: the log start offsets that the old partitions had, in "
            "their order. -1: the partition had no records; as the last entry, nor had later "
            "ones."},
    {"rollway.cold.restored.ends", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED,
     .fallback = "", .check = check_ends,
     .expected = "offsets with commas between them, or epoch:N",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set by a restore that keeps the topic ids: where the partitions ended in the backup, "
            "as offsets or as the first leader epoch after it. "
            "One that still ends there takes up the bucket's newer records before any write."},
    {"rollway.cold.take.over", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED,
     .fallback = "false", TOPIC(tier.takes_over),
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Retention and deletion also remove the objects of rollway.cold.source."},
    {"rollway.restore.origin", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set by rollway cluster restore: the id that the topic had, and the generation."},
    {"rollway.restore.pending", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set while the topic is being restored: the max.message.bytes that it gets at the "
            "end, or the word inherited."},
    {"rollway.restore.source", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set while the topic is mirrored: the brokers that rollway cluster promote asks for "
            "the last records."},
    {"rollway.restore.all.topics", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set while the topic is mirrored with all others of its source, which rollway cluster "
            "promote then demands too."},
    {"rollway.restore.exclude", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set while the topic is mirrored: the mirror's --exclude patterns, which rollway "
            "cluster promote applies too."},
    {"rollway.restore.gap", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set while the topic is mirrored: the latest offsets that the source deleted before "
            "they were copied."},
    {"rollway.restore.diverged", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set while the topic is mirrored: the partitions whose copy has records that the "
            "source has lost."},
    {"rollway.restore.current.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "0",
     .doc = "Set by rollway cluster mirror: a time up to which it has the source's tombstones."},
    {"rollway.restore.inherited", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set by rollway log restore: the topic's settings that its old brokers gave it. They "
            "yield to this broker's, unless that could delete records."},
    {"internal.segment.bytes", RW_SCOPE_TOPIC, RW_CONFIG_INT,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT | RW_CONFIG_UNLISTED, .fallback = "1073741824",
     .doc = "Kafka's key for its own tests; use segment.bytes."},
    {"errors.deadletterqueue.group.enable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT, .fallback = "false",
     .doc = "Accepted and reported."},

#include "config/ignored_keys.inc"
};
/* clang-format on */

const struct rw_config_key *rw_config_table(size_t *ret_n)
{
    *ret_n = RW_COUNT(table);
    return table;
}

/* The rows by the hash of their names: each topic's settings ask for dozens of keys. */
static const struct rw_config_key *hashed[4 * RW_COUNT(table)];

/* Where that row is, or would be. */
static const struct rw_config_key **place_of(enum rw_config_scope scope, struct rw_str name)
{
    size_t at = rw_hash_str(name) % RW_COUNT(hashed);
    while (hashed[at] && (hashed[at]->scope != scope || !rw_str_is(name, hashed[at]->name)))
        at = (at + 1) % RW_COUNT(hashed);
    return &hashed[at];
}

/* Before main(), when there is one thread. */
__attribute__((constructor)) static void hash_rows(void)
{
    for (size_t i = 0; i < RW_COUNT(table); i++)
        *place_of(table[i].scope, rw_str(table[i].name)) = &table[i];
}

const struct rw_config_key *rw_config_find(enum rw_config_scope scope, struct rw_str name)
{
    return *place_of(scope, name);
}
