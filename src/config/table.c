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
        .doc = "Accepted for compatibility with Apache Kafka's configuration files.", __VA_ARGS__  \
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
     BROKER(node_id), .doc = "Id of this node, unique within the cluster."},
    {"broker.id", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "1",
     RANGE(-1, INT32_MAX),
     .doc = "Older name of node.id."},
    {"cluster.id", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_CLUSTER, BROKER(cluster_id),
     .doc = "Id of the cluster. If unset, a new data directory gets a generated id."},
    {"broker.rack", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_CLUSTER, BROKER(rack),
     .doc = "Rack or availability zone of this broker."},

#include "config/cluster_keys.inc"
#include "config/security_keys.inc"

    /* listeners */
    {"listeners", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "PLAINTEXT://localhost:9092",
     .doc = "Addresses to listen on, as NAME://host:port. A host name stands for all its "
            "addresses on this machine, and an empty host for every address of the machine. If "
            "advertised.listeners names a host other than loopback, the default of rollway server "
            "is PLAINTEXT://:9092."},
    {"advertised.listeners", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE,
     .doc = "Addresses that clients are told to connect to, as NAME://host:port. The default is "
            "the value of listeners. A wildcard listener advertises this machine's name if that "
            "name resolves to the address that the client connected to. Otherwise it advertises "
            "the client's TLS server name (SNI), or that address."},
    {"rollway.advertised.neighbors", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE,
     .doc = "For a single broker that advertises localhost because its port is forwarded: the "
            "addresses and networks of clients that reach it directly. The broker advertises to "
            "them the address that they connected to. A leading ! excludes an entry, as in "
            "172.17.0.0/16,!172.17.0.1. The container image sets this key."},
    {"listener.security.protocol.map", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_SECURITY,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
     .doc = "Security protocol of each listener name."},
    {"socket.send.buffer.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES,
     .fallback = "-1", RANGE(-1, INT32_MAX), BROKER(socket_send_buffer_bytes),
     .doc = "SO_SNDBUF of client connections. With -1, the kernel tunes it. Kafka's default is "
            "102400."},
    {"socket.receive.buffer.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES,
     .fallback = "-1", RANGE(-1, INT32_MAX), BROKER(socket_receive_buffer_bytes),
     .doc = "SO_RCVBUF of client connections. With -1, the kernel tunes it. Kafka's default is "
            "102400."},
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
     .doc = "URL of this node's console, used for links from other nodes' consoles. The default "
            "is the advertised host with the port of rollway.http.listen."},
    {"rollway.http.search", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "off",
     .dev = "local", .one_of = "off|local|on", BROKER(http_search),
     .doc = "Who may read records over HTTP (rollway search, Grafana, the console): nobody (off), "
            "clients on this machine (local), or any client (on)."},
    {"rollway.http.search.token", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_LOGS,
     BROKER(http_search_token),
     .doc = "If set, HTTP readers must send this value as a bearer token or password."},
    {"rollway.http.ingest", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "off",
     .dev = "local", .one_of = "off|local|on", BROKER(http_ingest),
     .doc = "Who may write records over HTTP: nobody (off), clients on this machine (local), or "
            "any client (on)."},
    {"rollway.http.ingest.token", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_LOGS,
     BROKER(http_ingest_token),
     .doc = "If set, HTTP writers must send this value as a bearer token or password."},
    {"rollway.http.rpc", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_RECORDS, .fallback = "off",
     .dev = "local", .one_of = "off|local|on", BROKER(http_rpc),
     .doc = "Who may call the gRPC services and their JSON routes, which the console uses: nobody "
            "(off), clients on this machine (local), or any client (on). Except in rollway "
            "dev, changes also require a user's credentials or the token."},
    {"rollway.http.rpc.token", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_RECORDS,
     BROKER(http_rpc_token),
     .doc = "If set, gRPC and JSON clients must send this value as a bearer token or password."},
    {"rollway.http.rpc.read.only", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_RECORDS,
     .fallback = "false", BROKER(http_rpc_read_only),
     .doc = "Rejects all gRPC and JSON calls that write records, join a group or change anything."},
    {"rollway.http.rpc.message.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_BYTES, .fallback = "8388608", RANGE(65536, 1 << 28), BROKER(rpc_bytes_max),
     .doc = "Largest gRPC message that a client may send, before and after decompression."},
    {"rollway.http.schemas", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS, .fallback = "off",
     .dev = "local", .one_of = "off|local|on", BROKER(http_schemas),
     .doc = "Who may use the schema registry over HTTP: nobody (off), clients on this machine "
            "(local), or any client (on)."},
    {"rollway.http.schemas.token", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_SCHEMAS,
     BROKER(http_schemas_token),
     .doc = "If set, schema registry clients must send this value as a bearer token or password."},
    {"rollway.http.hosts", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_SECURITY, BROKER(http_hosts),
     .doc = "Public DNS names under which search and ingestion accept requests without a token."},
    {"rollway.ingest.topic", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS, .fallback = "logs",
     BROKER(ingest_topic), .doc = "Topic for HTTP ingestion requests that do not specify one."},
    {"rollway.ingest.spread", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "connection", .check = check_spread, .expected = RW_SPREAD_WORDS,
     .doc = "How ingested lines are partitioned by default: " RW_SPREAD_WORDS "."},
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
     .doc = "The data directory."},
    {"log.dir", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_NODE, .fallback = "/var/lib/rollway",
     .dev = "rollway-data", .doc = "The data directory, if log.dirs is unset."},
    {"num.recovery.threads.per.data.dir", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "2",
     RANGE(1, INT32_MAX), BROKER(recovery_threads),
     .doc = "Number of logs that are opened and recovered in parallel. If unset: 16, or one per "
            "core if that is more."},
    {"rollway.log.idle.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE, .unit = RW_UNIT_MS,
     .fallback = "60000", RANGE(1, INT64_MAX), BROKER(log_idle_ms),
     .doc = "Time after which the files of an idle partition are closed."},
    {"rollway.memory.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE, .unit = RW_UNIT_BYTES,
     .fallback = "0", RANGE(0, INT64_MAX), BROKER(memory_bytes),
     .doc = "Memory budget that is divided among requests, searches, indexing, caches, compaction "
            "and tiered storage. With 0, it is the machine's memory or the cgroup limit."},
    {"rollway.log.pool.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES, .fallback = "67108864", RANGE(0, INT64_MAX), BROKER(log_pool_bytes),
     .doc = "Maximum memory for the newest records of busy partitions and for followers' direct "
            "writes. Data that does not fit uses the page cache. If unset, it is capped at 1/32 "
            "of rollway.memory.bytes."},
    {"log.retention.check.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .fallback = "300000", RANGE(1, INT64_MAX), BROKER(retention_check_ms),
     .doc = "How often retention looks for segments to delete."},
    {"log.cleaner.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE, .fallback = "true",
     BROKER(cleaner.enable), .doc = "Whether topics with cleanup.policy=compact are compacted."},
    {"log.cleaner.threads", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "1", RANGE(0, INT32_MAX), BROKER(cleaner.threads),
     .doc = "Number of partitions that are compacted in parallel; 0 pauses compaction. If unset: "
            "a quarter of the cores, limited so that each thread has 128 MiB for keys."},
    {"log.cleaner.backoff.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "15000", RANGE(0, INT64_MAX),
     BROKER(cleaner.backoff_ms), .doc = "How often the cleaner looks for partitions to compact."},
    {"log.cleaner.dedupe.buffer.size", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "134217728", BROKER(cleaner.map_bytes),
     .doc = "Maximum memory for the keys of all running compactions, allocated on demand. If "
            "unset, the total is capped at 1/16 of rollway.memory.bytes, and the default applies "
            "per compaction unless log.cleaner.threads is set."},
    {"log.cleaner.io.buffer.load.factor", RW_SCOPE_BROKER, RW_CONFIG_DOUBLE, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0.9", BROKER(cleaner.map_load_factor),
     .doc = "Maximum load factor of compaction's key table, clamped to between 0.25 and 0.95."},
    {"log.cleaner.io.buffer.size", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES, .flags = RW_CONFIG_DYNAMIC, .fallback = "524288", RANGE(0, INT32_MAX),
     BROKER(cleaner.io_bytes),
     .doc = "Memory for the read and write buffers of all running compactions. If unset, the "
            "default applies per compaction."},
    {"log.cleaner.io.max.bytes.per.second", RW_SCOPE_BROKER, RW_CONFIG_DOUBLE, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "1.7976931348623157E308",
     BROKER(cleaner.bytes_per_second),
     .doc = "Maximum combined read and write rate of all compactions."},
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
     .doc = "Bytes written to the metadata log before a snapshot replaces them."},
    {"rollway.takeover.anyway", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_START,
     .fallback = "false", BROKER(takeover_anyway),
     .doc = "Start on Apache Kafka's data directory or configuration even if some of its "
            "policies or passwords would not be enforced, or its tiered storage would not be "
            "served."},
    {"rollway.ignore.dynamic.keys", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_NODE, .fallback = "",
     .doc = "Keys whose dynamic values this node ignores. Use it to regain access when a "
            "connection limit or a trust store has locked you out."},
    {"rollway.disk.warn.percent", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "80", RANGE(1, 100),
     BROKER(disk_warn_percent),
     .doc = "Disk usage at which the broker warns and runs retention immediately."},
    {"rollway.disk.throttle.percent", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "95",
     RANGE(1, 100), BROKER(disk_throttle_percent),
     .doc = "Disk usage at which producers are throttled."},
    {"rollway.disk.refuse.percent", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "98", RANGE(1, 100),
     BROKER(disk_refuse_percent),
     .doc = "Disk usage at which produce requests fail with a retriable error."},
    {"rollway.disk.free.bytes.min", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .unit = RW_UNIT_BYTES,
     .fallback = "0", RANGE(0, INT64_MAX), BROKER(disk_free_bytes_min),
     .doc = "Free space below which writes are rejected, regardless of the percentage. With 0, it "
            "is 1 % of the disk, at most 64 MiB."},

    /* topics */
    {"num.partitions", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS, .fallback = "1",
     RANGE(1, INT32_MAX), BROKER(num_partitions),
     .doc = "Default partition count of new topics, including automatically created ones."},
    {"default.replication.factor", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_CLUSTER,
     .fallback = "3", RANGE(1, 32767), BROKER(default_replication_factor),
     .doc = "Default replication factor of new topics. If unset, it is at most the number of "
            "brokers."},
    {"auto.create.topics.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_RECORDS,
     .fallback = "true",
     BROKER(auto_create_topics), .doc = "Create a topic when a client asks for its metadata."},
    {"delete.topic.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN, RW_ABOUT_RECORDS,
     .fallback = "true", BROKER(delete_topics), .doc = "Allow topics to be deleted."},
    {"rollway.topic.partitions.max", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "10000", RANGE(1, 1000000), BROKER(topic_partitions_max),
     .doc = "Maximum number of partitions that one request may create."},
    {"rollway.partitions.max", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "100000",
     RANGE(1, 10000000), BROKER(partitions_max),
     .doc = "Maximum number of partitions on this broker."},
    {"rollway.coordinator.ids.max", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .fallback = "100000", RANGE(1, INT32_MAX), BROKER(coordinator_ids_max),
     .doc = "Maximum number of groups per partition of __consumer_offsets, and of transactional "
            "ids per partition of __transaction_state. At the limit, the least recently used ones "
            "expire early."},

    /* limits */
    {"socket.request.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES, .fallback = "104857600", RANGE(1, INT32_MAX), BROKER(request_bytes_max),
     .doc = "Maximum request size. A larger request closes the connection."},
    {"fetch.max.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS, .unit = RW_UNIT_BYTES,
     .fallback = "57671680", RANGE(1024, INT32_MAX), BROKER(fetch_bytes_max),
     .doc = "Maximum number of bytes in one fetch response."},
    {"max.incremental.fetch.session.cache.slots", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "1000",
     RANGE(0, INT32_MAX), BROKER(fetch_sessions_max),
     .doc = "Maximum number of incremental fetch sessions. Further consumers use full fetches."},
    {"max.request.partition.size.limit", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "2000", RANGE(1, INT32_MAX), BROKER(described_partitions_max),
     .doc = "Maximum number of partitions in one DescribeTopicPartitions response."},
    {"queued.max.requests", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "500",
     RANGE(1, INT32_MAX), BROKER(queued_requests_max),
     .doc = "Maximum number of requests in flight per connection. At the limit, the broker stops "
            "reading from that connection."},
    {"queued.max.request.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES, .fallback = "-1", RANGE(INT64_MIN, INT64_MAX), BROKER(queued_bytes_max),
     .doc = "Total memory for requests and responses, at which the broker stops reading "
            "requests; -1: a quarter of rollway.memory.bytes."},
    {"rollway.connection.send.queue.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_NODE,
     .unit = RW_UNIT_BYTES,
     .fallback = "4194304", RANGE(65536, INT64_MAX), BROKER(send_queue_bytes_max),
     .doc = "Bytes of unsent responses at which the broker pauses a connection's requests."},
    {"max.connections", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "2147483647",
     RANGE(0, INT32_MAX), BROKER(connections_max),
     .doc = "Maximum number of connections, capped at three quarters of the open file limit. 0 is "
            "treated as 1, so that an administrator can still connect."},
    {"max.connections.per.ip", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "2147483647",
     RANGE(0, INT32_MAX), BROKER(connections_max_per_ip),
     .doc = "Maximum number of connections from one address. It cannot be set to 0 dynamically."},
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
     .doc = "A search is stopped after reading for this long without returning a result."},
    {"rollway.search.memory.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES,
     .fallback = "33554432", RANGE(65536, INT32_MAX), BROKER(search_memory_bytes),
     .doc = "Memory per thread for the aggregation groups of one search. Result rows may use a "
            "quarter of this size, and an export may use this much to sort lines by time. "
            "rollway.memory.bytes limits all searches together."},
    {"rollway.search.index.threads", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_LOGS, .fallback = "1",
     RANGE(1, 256), BROKER(search_index_threads),
     .doc = "Threads that build search indexes, using up to 50 MB each. If unset: half of the "
            "cores, limited to what fits into 1/16 of rollway.memory.bytes."},
    {"rollway.search.index.busy.percent", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_LOGS,
     .fallback = "80", RANGE(1, 100), BROKER(search_index_percent),
     .doc = "Share of its time that an index thread may spend on reading records."},
    {"rollway.search.index.bytes.per.second", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES, .fallback = "268435456", RANGE(1024, INT64_MAX),
     BROKER(search_index_rate), .doc = "Rate at which an index thread may read logs."},
    {"rollway.search.stripe.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES,
     .fallback = "67108864", RANGE(262144, 268435456), BROKER(search_stripe_bytes),
     .doc = "Bytes of decompressed records that one search index file covers."},
    {"rollway.search.cache.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES, .fallback = "67108864", RANGE(0, INT64_MAX), BROKER(search_cache_bytes),
     .doc = "Memory for the search cache, which holds index blocks, decompressed batches and "
            "counts. If unset, it is capped at 1/16 of rollway.memory.bytes."},
    {"rollway.search.cache.disk.bytes", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_LOGS,
     .unit = RW_UNIT_BYTES,
     .fallback = "134217728", RANGE(0, INT64_MAX), BROKER(search_disk_cache_bytes),
     .doc = "Size of the file that keeps cached search counts across restarts; 0 disables it."},
    {"rollway.search.cache.redis.host", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     BROKER(search_redis_host),
     .doc = "Redis server through which brokers share cached search counts."},
    {"rollway.search.cache.redis.port", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_LOGS,
     .fallback = "6379",
     RANGE(1, 65535), BROKER(search_redis_port), .doc = "Port of the Redis server."},
    {"rollway.search.cache.redis.password", RW_SCOPE_BROKER, RW_CONFIG_PASSWORD, RW_ABOUT_LOGS,
     BROKER(search_redis_password), .doc = "Password of the Redis server."},

    /* threads */
    {"rollway.cores", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "0",
     RANGE(0, 1024), BROKER(cores),
     .doc = "Number of CPU cores used to size the shards and thread pools. With 0, it is the "
            "machine's core count or the cgroup limit. Threads are not pinned to cores."},
    {"rollway.shards", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .fallback = "0",
     RANGE(0, 256), BROKER(shards),
     .doc = "Event loops, each with its own thread, connections and partitions; 0: one per core "
            "up to four, or a quarter of the cores if that is more."},
    {"num.io.threads", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_NODE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "8", RANGE(1, INT32_MAX), BROKER(io_threads),
     .doc = "Number of concurrent syncs, and of concurrent blocking disk reads. If unset: one of "
            "each per core, but at least 64 syncs and 4 reads."},

    /* diagnostics */
    {"rollway.backlog.check.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_MONITORING,
     .unit = RW_UNIT_MS, .fallback = "60000", RANGE(100, INT32_MAX),
     .doc = "The health check warns if the indexing or upload backlog has grown over this "
            "interval."},
    {"rollway.diag.level", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_MONITORING,
     .fallback = "info",
     .check = check_levels, .expected = "a level, or LOGGER=LEVEL,...,LEVEL", BROKER(log_level),
     .doc = "Minimum level of the node's own log: trace, debug, info, warn, error or fatal. It "
            "can be set per logger, as in conn=debug,info. Reloaded on SIGHUP."},
    {"rollway.diag.format", RW_SCOPE_BROKER, RW_CONFIG_STRING, RW_ABOUT_MONITORING,
     .fallback = "logfmt", .dev = "text",
     .one_of = "text|logfmt|json", BROKER(log_format), .doc = "Format of the node's own log."},

    /* defaults of topics */
    {"log.cleanup.policy", RW_SCOPE_BROKER, RW_CONFIG_LIST, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "delete", .one_of = "delete|compact", .doc = "Default of cleanup.policy."},
    {"log.retention.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, RANGE(INT64_MIN, INT64_MAX),
     .doc = "Default of retention.ms; overrides log.retention.minutes and log.retention.hours."},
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
     RANGE(1, INT64_MAX), .doc = "Default of segment.ms; overrides log.roll.hours."},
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
     .fallback = "1", RANGE(1, INT32_MAX),
     .doc = "Default of the topic key of that name. If unset, it is 2 for topics with three or "
            "more replicas."},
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
    {"rollway.deletion.delay.default.ms", RW_SCOPE_BROKER, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "86400000", RANGE(0, INT64_MAX),
     .doc = "Default of rollway.deletion.delay.ms. The active controller's value counts."},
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
     RANGE(1, INT32_MAX), .doc = "Partition count of __consumer_offsets when it is created."},
    {"offsets.topic.segment.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_GROUPS,
     .unit = RW_UNIT_BYTES, .fallback = "104857600", RANGE(1024, INT32_MAX),
     .doc = "segment.bytes of __consumer_offsets when it is created."},
    {"transaction.max.timeout.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .fallback = "900000", RANGE(1, INT32_MAX), BROKER(txn_timeout_max_ms),
     .doc = "The longest transaction.timeout.ms that a producer may ask for."},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT,
     RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .fallback = "10000", RANGE(1, INT32_MAX), BROKER(txn_timeout_check_ms),
     .doc = "A transaction is aborted at most this long after its timeout."},
    {"transactional.id.expiration.ms", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .fallback = "604800000", RANGE(1, INT32_MAX), BROKER(txn_id_expiry_ms),
     .doc = "How long a transactional id is kept after its last transaction."},
    {"transaction.remove.expired.transaction.cleanup.interval.ms", RW_SCOPE_BROKER, RW_CONFIG_INT,
     RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .fallback = "3600000", RANGE(1, INT32_MAX), BROKER(txn_expiry_check_ms),
     .doc = "A transactional id is removed at most this long after it has expired."},
    {"transaction.partition.verification.enable", RW_SCOPE_BROKER, RW_CONFIG_BOOLEAN,
     RW_ABOUT_RECORDS, .flags = RW_CONFIG_DYNAMIC, .fallback = "true", BROKER(txn_verification),
     .doc = "Reject transactional writes to a partition that was not added to the transaction."},
    {"transaction.state.log.num.partitions", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "50",
     RANGE(1, INT32_MAX), .doc = "Partition count of __transaction_state when it is created."},
    {"transaction.state.log.segment.bytes", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_BYTES, .fallback = "104857600", RANGE(1024, INT32_MAX),
     .doc = "segment.bytes of __transaction_state when it is created."},
    {"transaction.state.log.min.isr", RW_SCOPE_BROKER, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .fallback = "2",
     RANGE(1, INT32_MAX), .doc = "min.insync.replicas of __transaction_state when it is created."},

    /* topics */
    {"cleanup.policy", RW_SCOPE_TOPIC, RW_CONFIG_LIST, RW_ABOUT_STORAGE, .flags = RW_CONFIG_DYNAMIC,
     .fallback = "delete", .one_of = "delete|compact", .synonyms = {{"log.cleanup.policy", 1}},
     .doc = "What happens to old segments: delete, compact, or both. An empty value keeps "
            "everything."},
    {"rollway.search", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "auto", .one_of = "auto|on|off",
     .synonyms = {{"rollway.search.default", 1}},
     .doc = "Whether the topic is indexed and searched. With auto, it is if its records look like "
            "log lines."},
    {"rollway.search.detected", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Set by a broker when it detects log lines in a topic with rollway.search=auto."},
    {"rollway.schemas.writer", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "For the topic _schemas: makes Rollway's schema registry its only writer."},
    {"confluent.value.schema.validation", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Reject records whose non-null value lacks a schema id registered under its subject."},
    {"confluent.value.subject.name.strategy", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = JAVA_STRATEGY "TopicNameStrategy",
     .one_of = STRATEGIES, .doc = "How the subject name for value validation is derived."},
    {"confluent.key.schema.validation", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Reject records whose non-null key lacks a schema id registered under its subject."},
    {"confluent.key.subject.name.strategy", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_SCHEMAS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = JAVA_STRATEGY "TopicNameStrategy",
     .one_of = STRATEGIES, .doc = "How the subject name for key validation is derived."},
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
     .doc = "Validated keys and values must also decode with their schema. If no other validation "
            "is enabled, this key validates values."},
    {"rollway.mask.fields", RW_SCOPE_TOPIC, RW_CONFIG_LIST, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Fields whose values are replaced with asterisks before they are stored. Names match "
            "at any depth, ignoring case."},
    {"rollway.mask.patterns", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Regular expressions, one per line, whose matches are replaced with asterisks before "
            "they are stored."},
    {"rollway.routes", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_LOGS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Routes of the form `FILTER -> TOPIC`, one per line. A log line is stored in the topic "
            "of the first route that it matches. Kafka producers are not routed."},
    {"retention.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "604800000", RANGE(-1, INT64_MAX),
     .synonyms = {{"log.retention.ms", 1},
                  {"log.retention.minutes", 60000},
                  {"log.retention.hours", 3600000}},
     TOPIC(log.retention_ms),
     .doc = "Age at which a segment is deleted; -1: no limit."},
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
     .doc = "Age at which a new segment is started. Unless this key or log.roll.* is set, a topic "
            "of logs also starts one after a tenth of retention.ms."},
    {"segment.jitter.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(0, INT64_MAX),
     .synonyms = {{"log.roll.jitter.ms", 1}, {"log.roll.jitter.hours", 3600000}},
     TOPIC(log.segment_jitter_ms),
     .doc = "Maximum random jitter that is subtracted from segment.ms."},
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
     .doc = "Minimum number of replicas that must have a record before an acks=all write is "
            "acknowledged. The default is 2 with three or more replicas."},
    {"unclean.leader.election.enable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false",
     .synonyms = {{"unclean.leader.election.enable", 1}}, TOPIC(unclean_election),
     .doc = "Whether a replica that lacks acknowledged records may become leader as a last "
            "resort."},
    {"compression.type", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "producer", .one_of = "producer|uncompressed|gzip|snappy|lz4|zstd",
     .synonyms = {{"compression.type", 1}},
     .doc = "Codec in which batches are stored. The value producer keeps the producer's codec."},
    {"compression.gzip.level", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "-1", RANGE(-1, 9), .check = check_gzip_level, .expected = "-1, or 1 to 9",
     .synonyms = {{"compression.gzip.level", 1}}, TOPIC(gzip_level),
     .doc = "Compression level for gzip."},
    {"compression.lz4.level", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "9", RANGE(1, 17), .synonyms = {{"compression.lz4.level", 1}},
     TOPIC(lz4_level), .doc = "Compression level for lz4."},
    {"compression.zstd.level", RW_SCOPE_TOPIC, RW_CONFIG_INT, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC,
     .fallback = "3", RANGE(-131072, 22), .synonyms = {{"compression.zstd.level", 1}},
     TOPIC(zstd_level), .doc = "Compression level for zstd."},
    {"message.timestamp.type", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECORDS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "CreateTime", .one_of = "CreateTime|LogAppendTime",
     .synonyms = {{"log.message.timestamp.type", 1}},
     .doc = "Whether records carry the time of the producer or that of the append."},
    {"message.timestamp.before.max.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
     .synonyms = {{"log.message.timestamp.before.max.ms", 1}}, TOPIC(log.timestamp_before_max_ms),
     .doc = "How far a record's timestamp may be in the past."},
    {"message.timestamp.after.max.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_RECORDS,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC, .fallback = "3600000", RANGE(0, INT64_MAX),
     .synonyms = {{"log.message.timestamp.after.max.ms", 1}}, TOPIC(log.timestamp_after_max_ms),
     .doc = "How far a record's timestamp may be in the future."},
    {"message.timestamp.difference.max.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT | RW_CONFIG_UNLISTED,
     .fallback = "9223372036854775807",
     RANGE(0, INT64_MAX),
     .doc = "Older form of message.timestamp.before.max.ms and message.timestamp.after.max.ms; "
            "removed in Kafka 4.0."},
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
     .doc = "With 1, a record is synced to disk before it is acknowledged. With a larger N, the "
            "log is synced every N records, and acknowledgements do not wait. 9223372036854775807 "
            "leaves syncing to the operating system."},
    {"flush.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(0, INT64_MAX),
     .synonyms = {{"log.flush.interval.ms", 1}}, TOPIC(log.flush_ms),
     .doc = "Maximum time until a record is synced. 0 is equivalent to flush.messages=1."},
    {"file.delete.delay.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "60000", RANGE(0, INT64_MAX),
     .synonyms = {{"log.segment.delete.delay.ms", 1}}, TOPIC(log.file_delete_delay_ms),
     .doc = "Time between the deletion of a segment and that of its files. With 0, the topic "
            "cannot be undeleted."},
    {"rollway.deletion.delay.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_MS, .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "86400000",
     RANGE(0, INT64_MAX), .synonyms = {{"rollway.deletion.delay.default.ms", 1}},
     TOPIC(deletion_delay_ms),
     .doc = "Time for which the topic can be undeleted after its deletion; 0: it is erased at "
            "once."},
    {"rollway.deletion.protected", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .doc = "Reject every request to delete the topic."},
    {"delete.retention.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "86400000", RANGE(0, INT64_MAX),
     .synonyms = {{"log.cleaner.delete.retention.ms", 1}}, TOPIC(log.delete_retention_ms),
     .doc = "How long tombstones stay in a compacted log."},
    {"min.compaction.lag.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(0, INT64_MAX),
     .synonyms = {{"log.cleaner.min.compaction.lag.ms", 1}}, TOPIC(log.min_compaction_lag_ms),
     .doc = "Minimum age of a record before it can be compacted."},
    {"max.compaction.lag.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "9223372036854775807", RANGE(1, INT64_MAX),
     .synonyms = {{"log.cleaner.max.compaction.lag.ms", 1}}, TOPIC(log.max_compaction_lag_ms),
     .doc = "Maximum time that a record remains ineligible for compaction."},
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
     .doc = "Accepted and reported, but has no effect."},
    {"leader.replication.throttled.replicas", RW_SCOPE_TOPIC, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "", .check = check_throttled,
     .expected = "* or PARTITION:BROKER,...",
     .doc = "The replicas to which leader.replication.throttled.rate applies."},
    {"follower.replication.throttled.replicas", RW_SCOPE_TOPIC, RW_CONFIG_LIST, RW_ABOUT_CLUSTER,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "", .check = check_throttled,
     .expected = "* or PARTITION:BROKER,...",
     .doc = "The replicas to which follower.replication.throttled.rate applies."},
    {"remote.storage.enable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false", TOPIC(tier.is_enabled),
     .doc = "Enables tiered storage: closed segments are copied to the bucket. retention.ms and "
            "retention.bytes then apply to disk and bucket together."},
    {"remote.log.copy.disable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false", TOPIC(tier.is_copy_disabled),
     .doc = "Stops uploads and the removal of local copies. The bucket is still read."},
    {"remote.log.delete.on.disable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_STORAGE,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "false", TOPIC(tier.deletes_on_disable),
     .doc = "Must be true to switch remote.storage.enable off, which deletes the topic's objects."},
    {"local.retention.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "-2", RANGE(-2, INT64_MAX), TOPIC(tier.local_ms),
     .synonyms = {{"log.local.retention.ms", 1}},
     .doc = "Age at which the local copy of an uploaded segment is deleted; -2: use retention.ms."},
    {"local.retention.bytes", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "-2", RANGE(-2, INT64_MAX), TOPIC(tier.local_bytes),
     .synonyms = {{"log.local.retention.bytes", 1}},
     .doc = "Local size of a partition above which local copies of uploaded segments are deleted; "
            "-2: use retention.bytes."},
    {"remote.copy.lag.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE, .unit = RW_UNIT_MS,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "0", RANGE(-1, INT64_MAX), TOPIC(tier.lag_ms),
     .synonyms = {{"log.remote.copy.lag.ms", 1}},
     .doc = "A closed segment is uploaded when its newest record reaches this age, or when "
            "remote.copy.lag.bytes is reached; -1: use local.retention.ms."},
    {"remote.copy.lag.bytes", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_STORAGE,
     .unit = RW_UNIT_BYTES,
     .flags = RW_CONFIG_DYNAMIC, .fallback = "-1", RANGE(-1, INT64_MAX), TOPIC(tier.lag_bytes),
     .synonyms = {{"log.remote.copy.lag.bytes", 1}},
     .doc = "A closed segment is uploaded when this many bytes follow it, or when "
            "remote.copy.lag.ms is reached; -1: use local.retention.bytes."},
    {"rollway.cold.source", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED,
     .fallback = "", .check = check_sources,
     .expected = "up to 16 topic ids with commas between them",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set by rollway cold restore: the ids of the earlier topics whose objects hold this "
            "topic's first records, oldest first."},
    {"rollway.cold.source.starts", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED,
     .fallback = "", .check = check_starts, .expected = "offsets with commas between them",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set by rollway cold restore: the log start offsets of the old partitions, in "
            "partition order. -1 marks a partition without records; as the last entry, it also "
            "covers all later partitions."},
    {"rollway.cold.restored.ends", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED,
     .fallback = "", .check = check_ends,
     .expected = "offsets with commas between them, or epoch:N",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set by a restore that keeps the topic ids: the partitions' end offsets in the "
            "backup, or the first leader epoch after the backup. A partition that still ends "
            "there adds the bucket's newer records before it accepts writes."},
    {"rollway.cold.take.over", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED,
     .fallback = "false", TOPIC(tier.takes_over),
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Retention and deletion also remove the objects of rollway.cold.source."},
    {"rollway.restore.origin", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set by rollway cluster restore: the original topic id and the backup generation."},
    {"rollway.restore.time.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "0", TOPIC(log.restored_ms),
     .doc = "Set by a restore: its Unix time. No record is deleted because of its age until "
            "retention.ms after this time."},
    {"rollway.restore.pending", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set while the topic is being restored: the max.message.bytes to apply when the "
            "restore finishes, or the word inherited."},
    {"rollway.restore.source", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set while the topic is mirrored: the brokers that rollway cluster promote asks for "
            "the last records."},
    {"rollway.restore.all.topics", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "false",
     .needs = RW_RIGHT_ALTER_CLUSTER,
     .doc = "Set while the topic is mirrored together with all other topics of its source. "
            "rollway cluster promote then requires all of them to have been copied."},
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
    {"rollway.restore.epochs", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set while the topic is mirrored: for each partition, the source's leader epoch in "
            "which the copy last matched."},
    {"rollway.restore.current.ms", RW_SCOPE_TOPIC, RW_CONFIG_LONG, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "0",
     .doc = "Set by rollway cluster mirror: the time up to which the source's tombstones have "
            "been copied."},
    {"rollway.restore.inherited", RW_SCOPE_TOPIC, RW_CONFIG_STRING, RW_ABOUT_RECOVERY,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_UNLISTED, .fallback = "",
     .doc = "Set by rollway log restore: the settings that the topic inherited from its old "
            "brokers. This broker's values override them, unless that could delete records."},
    {"internal.segment.bytes", RW_SCOPE_TOPIC, RW_CONFIG_INT,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT | RW_CONFIG_UNLISTED, .fallback = "1073741824",
     .doc = "Kafka's key for its own tests; use segment.bytes."},
    {"errors.deadletterqueue.group.enable", RW_SCOPE_TOPIC, RW_CONFIG_BOOLEAN,
     .flags = RW_CONFIG_DYNAMIC | RW_CONFIG_COMPAT, .fallback = "false",
     .doc = "Accepted and reported, but has no effect."},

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
