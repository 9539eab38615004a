/*
 * The broker's configuration: one table of keys under Kafka's names (table.c), values from
 * several sources with one precedence, and typed structs for the code.
 *
 *   default < file < environment < --set < set for all brokers < set for this broker
 *   (and, for topics, the topic's own values on top)
 *
 * The same table serves --check-config, DescribeConfigs, AlterConfigs, CreateTopics and the
 * documentation. A struct rw_config is filled by one thread and read-only after rw_config_finish():
 * then any thread may read it.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "base/buf.h"
#include "base/code.h"
#include "base/loopback.h"
#include "base/manual_subject.h"
#include "base/slice.h"
#include "env/vfs.h"
#include "log/types.h"
#include "wire/settings.h"

#define RW_LISTENERS_MAX 8
#define RW_VOTERS_MAX    16
#define RW_HOST_MAX      256
#define RW_SYNONYMS_MAX  3
#define RW_LOG_DIRS_MAX  1 /* one data directory per broker, for now */

/* The numbers are those of DescribeConfigs. */
enum rw_config_type {
    RW_CONFIG_BOOLEAN = 1,
    RW_CONFIG_STRING = 2,
    RW_CONFIG_INT = 3,
    RW_CONFIG_SHORT = 4,
    RW_CONFIG_LONG = 5,
    RW_CONFIG_DOUBLE = 6,
    RW_CONFIG_LIST = 7,
    RW_CONFIG_CLASS = 8,
    RW_CONFIG_PASSWORD = 9 /* never printed */
};

enum rw_config_scope { RW_SCOPE_BROKER, RW_SCOPE_TOPIC, RW_SCOPE_GROUP };
enum rw_config_unit { RW_UNIT_NONE, RW_UNIT_MS, RW_UNIT_BYTES };

enum rw_config_flag {
    RW_CONFIG_DYNAMIC = 1,     /* may change while the broker runs */
    RW_CONFIG_COMPAT = 2,      /* accepted for compatibility, no effect */
    RW_CONFIG_UNLISTED = 4,    /* Kafka 4 does not know it: taken, but not in DescribeConfigs */
    RW_CONFIG_PER_LISTENER = 8 /* has an effect as listener.name.NAME.KEY, too */
};

/* The right that a change needs, besides that to configure the topic or group. The broker obeys a
 * setting with its own rights, so one that reaches another resource must have one. */
enum rw_config_right {
    RW_RIGHT_NONE,
    RW_RIGHT_WRITE_NAMED_TOPIC, /* Write on the topic that is the value */
    RW_RIGHT_ALTER_CLUSTER
};

/* Where else a value may come from when the key itself is not set: that key's value times
 * factor. */
struct rw_config_synonym {
    const char *name;
    int64_t factor;
};

struct rw_config_key {
    const char *name;
    enum rw_config_scope scope;
    enum rw_config_type type;
    enum rw_manual_subject subject;
    enum rw_config_unit unit;
    unsigned flags;       /* enum rw_config_flag */
    const char *fallback; /* the default in canonical form; NULL: none */
    const char *dev;      /* the default under `rollway dev` when it differs; NULL: the same */
    int64_t min, max;     /* numbers; both 0: any */
    const char *one_of;   /* "a|b|c" for STRING and for each element of a LIST; NULL: anything */
    bool (*check)(struct rw_str value); /* further rule; NULL: none */
    const char *expected;               /* that rule in words */
    struct rw_config_synonym synonyms[RW_SYNONYMS_MAX];
    size_t field; /* offset + 1 in struct rw_broker_config / rw_topic_config; 0: no field */
    size_t width; /* sizeof that field */
    enum rw_config_right needs;
    const char *instead; /* the key that does what this one did; NULL: none */
    const char *doc;     /* one sentence */
};

/* All rows: keys of brokers, of topics, and Kafka's keys of brokers that mean nothing here. */
const struct rw_config_key *rw_config_table(size_t *ret_n);
/* NULL when there is no such key in that scope. */
const struct rw_config_key *rw_config_find(enum rw_config_scope scope, struct rw_str name);
/* The key that "listener.name.NAME.KEY" sets for one listener; NULL when it is none of these. */
const struct rw_config_key *rw_config_of_listener(struct rw_str name);
/* A password, or a key of which nobody here can say that it is none. */
bool rw_config_may_be_secret(struct rw_str name);
/* A setting of a plugin of Kafka's, as far as its name tells. */
bool rw_config_is_plugins(struct rw_str name);
/* The known key that looks most like `name`; NULL when none is near. */
const char *rw_config_nearest(enum rw_config_scope scope, struct rw_str name);
/* Checks a value and appends its canonical form ("7d" -> "604800000", "TRUE" -> "true").
 * RW_E_INVAL with words in ret_err. */
RW_MUST int rw_config_canonical(const struct rw_config_key *key, struct rw_str value,
                                struct rw_buf *out, struct rw_err *ret_err);

/* ---- typed values ---- */

/* The numbers are those of a broker's registration. */
enum rw_security {
    RW_SECURITY_PLAINTEXT,
    RW_SECURITY_SSL,
    RW_SECURITY_SASL_PLAINTEXT,
    RW_SECURITY_SASL_SSL
};

static inline bool rw_security_has_tls(enum rw_security s)
{
    return s == RW_SECURITY_SSL || s == RW_SECURITY_SASL_SSL;
}

static inline bool rw_security_has_sasl(enum rw_security s)
{
    return s == RW_SECURITY_SASL_PLAINTEXT || s == RW_SECURITY_SASL_SSL;
}

enum rw_listener_kind {
    RW_LISTENER_CLIENTS,
    RW_LISTENER_BROKERS, /* inter.broker.listener.name in a cluster; serves clients too */
    RW_LISTENER_CONTROLLER
};

struct rw_endpoint {
    char name[64];          /* "PLAINTEXT", "INTERNAL" */
    char host[RW_HOST_MAX]; /* "" binds every address; IPv6 without brackets */
    int32_t port;           /* 0: any free one (tests) */
    enum rw_security security;
    enum rw_listener_kind kind;
};

/* It listens on every address of the machine: that is none to tell a client. */
bool rw_endpoint_is_any(const struct rw_endpoint *e);

/* Where a controller listens. */
struct rw_voter {
    int32_t id; /* -1: not told, as in controller.quorum.bootstrap.servers */
    char host[RW_HOST_MAX];
    int32_t port;
};

/* cluster_keys.inc */
struct rw_balance_settings {
    bool evens_out;
    int32_t moves_max;
    int64_t dead_broker_ms, interval_ms, bytes_per_second;
};

static inline bool rw_balance_is_on(const struct rw_balance_settings *b)
{
    return b->evens_out || b->dead_broker_ms >= 0;
}

/* share_keys.inc */
struct rw_share_settings {
    int64_t session_ms, heartbeat_ms, lock_ms, deliveries_max, locks_max, members_max, sessions_max;
};

/* group_keys.inc */
struct rw_group_settings {
    int64_t retention_minutes, retention_check_ms, metadata_bytes_max;
    int64_t initial_delay_ms, session_min_ms, session_max_ms, size_max;
    int64_t consumer_session_ms, consumer_heartbeat_ms, consumer_size_max;
    const char *protocols, *assignors, *migration_policy;
};

#define RW_STANDARD_AUTHORIZER "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

/* access_keys.inc */
struct rw_access_settings {
    const char *authorizer, *super_users, *initial_users;
    const char *search_user, *ingest_user, *rpc_user, *syslog_user; /* NULL: the anonymous one */
    const char *schemas_user;
    bool has_authorizer, is_open_without_acl, are_metrics_open;
    int32_t quota_windows, quota_window_s;
};

/* cold_keys.inc. Those of the bucket itself have no fields: only cli/cold/ reads them. */
struct rw_cold_settings {
    bool is_enabled; /* remote.log.storage.system.enable */
    int64_t cache_bytes, fetch_wait_ms, list_offsets_timeout_ms;
    int64_t task_interval_ms, lag_ms;
    int64_t copy_bytes_per_second, fetch_bytes_per_second; /* INT64_MAX: no limit */
};

/* Strings live as long as the struct rw_config. -1 or INT64_MAX mean "none" as in Kafka. */
struct rw_broker_config {
    int32_t node_id;
    const char *cluster_id; /* NULL: the data directory's, made up when new */
    const char *rack;       /* NULL: none */
    const char *log_dirs;
    struct rw_endpoint listeners[RW_LISTENERS_MAX]; /* the controller's come last */
    size_t n_listeners;
    struct rw_endpoint advertised[RW_LISTENERS_MAX]; /* one per listener, same order */
    bool is_advertised[RW_LISTENERS_MAX];            /* that entry is advertised.listeners' */

    bool is_broker, is_controller; /* process.roles; unset: both */
    bool is_clustered;             /* there is a controller listener, or a quorum elsewhere */
    bool founds_cluster;           /* with an empty directory it begins one, as its only voter */
    size_t peer_listener;          /* of a broker: the index of the one that other brokers use */
    struct rw_voter voters[RW_VOTERS_MAX]; /* the quorum, or where it is looked for */
    size_t n_voters;
    int64_t quorum_fetch_timeout_ms, quorum_election_timeout_ms, quorum_founding_wait_ms;
    struct rw_endpoint to_controllers; /* name and security of the first of their listeners */
    int64_t heartbeat_ms, session_ms;  /* broker.heartbeat.interval.ms, .session.timeout.ms */
    bool is_session_set;
    int64_t short_session_ms; /* what this broker asks of a Rollway controller */
    bool controlled_shutdown, auto_leader_rebalance, auto_upgrade;
    int64_t recovery_wait_ms;
    int64_t leader_imbalance_check_s;
    int64_t scrub_bytes_per_second;
    struct rw_balance_settings balance;
    int64_t leader_throttle_bytes, follower_throttle_bytes; /* a second; INT64_MAX: no limit */
    const char *replica_selector;                           /* NULL: none */
    bool slow_replicas_leave;
    int64_t replica_lag_ms, replica_fetch_wait_ms, replica_fetch_backoff_ms;
    int64_t replica_fetch_bytes, replica_fetch_response_bytes, replica_socket_timeout_ms;

    int32_t cores, shards; /* as they were set, like all counts of threads: see threads.h */
    const char *http_listen;
    struct rw_endpoint http; /* the same; without a name */
    bool has_http;
    const char *http_search, *http_search_token, *http_ingest, *http_ingest_token, *http_hosts;
    const char *ingest_topic;
    const char *http_rpc, *http_rpc_token, *http_schemas, *http_schemas_token;
    bool http_rpc_read_only;
    int64_t rpc_bytes_max;    /* rollway.http.rpc.message.max.bytes */
    int64_t ingest_bytes_max; /* rollway.ingest.request.max.bytes */
    const char *syslog_listen, *syslog_topic;
    struct rw_endpoint syslog;
    bool has_syslog;
    bool http_ssl, syslog_ssl;
    int64_t login_timeout_ms;
    const char *log_level, *log_format; /* rollway.diag.level, rollway.diag.format */

    int64_t memory_bytes; /* as it was set; memory.h has the budget and its shares */

    int32_t search_threads, search_index_threads, search_index_percent;
    int64_t search_index_rate, search_stripe_bytes, search_timeout_ms, search_memory_bytes;
    int64_t search_cache_bytes, search_disk_cache_bytes;
    const char *search_redis_host, *search_redis_password;
    int32_t search_redis_port;

    int32_t num_partitions;
    int32_t default_replication_factor;
    bool auto_create_topics;
    bool delete_topics;

    int64_t txn_timeout_max_ms, txn_timeout_check_ms;
    int64_t txn_id_expiry_ms, txn_expiry_check_ms;
    bool txn_verification;
    int64_t coordinator_ids_max;
    struct rw_group_settings groups;
    struct rw_share_settings share;
    struct rw_access_settings access;
    struct rw_cold_settings cold;

    int64_t request_bytes_max; /* socket.request.max.bytes */
    int64_t fetch_bytes_max;   /* fetch.max.bytes */
    int32_t fetch_sessions_max, described_partitions_max;
    int64_t queued_requests_max;  /* queued.max.requests, per connection */
    int64_t queued_bytes_max;     /* queued.max.request.bytes: in all; -1 none */
    int64_t send_queue_bytes_max; /* rollway.connection.send.queue.bytes */
    int64_t connections_max;
    int64_t connections_max_per_ip;
    int64_t connections_max_idle_ms;
    int32_t socket_send_buffer_bytes, socket_receive_buffer_bytes;
    int32_t listen_backlog;

    int32_t recovery_threads, io_threads; /* see threads.h */
    int64_t log_idle_ms, log_pool_bytes, direct_bytes_min;
    int64_t retention_check_ms;
    struct rw_cleaner_config { /* log.cleaner.* */
        bool enable;
        int32_t threads, io_bytes;
        int64_t backoff_ms, map_bytes;
        double map_load_factor, bytes_per_second;
    } cleaner;
    int64_t recovery_checkpoint_ms; /* log.flush.offset.checkpoint.interval.ms */
    int64_t start_checkpoint_ms;
    int64_t hw_checkpoint_ms;
    int64_t producer_expiry_ms;
    int64_t metadata_snapshot_bytes; /* metadata.log.max.record.bytes.between.snapshots */
    bool takeover_anyway;            /* rollway.takeover.anyway */
    int64_t topic_partitions_max;    /* rollway.topic.partitions.max, per request */
    int64_t partitions_max;          /* rollway.partitions.max */

    int32_t disk_warn_percent, disk_throttle_percent, disk_refuse_percent;
    int64_t disk_free_bytes_min;
};

enum rw_compression {
    RW_COMPRESSION_PRODUCER,
    RW_COMPRESSION_NONE,
    RW_COMPRESSION_GZIP,
    RW_COMPRESSION_SNAPPY,
    RW_COMPRESSION_LZ4,
    RW_COMPRESSION_ZSTD
};

enum rw_search_mode { RW_SEARCH_AUTO, RW_SEARCH_ON, RW_SEARCH_OFF };

/* One topic's effective settings. */
/* Kafka's tiered storage (KIP-405). The limits are resolved: -1 means that there is none. */
struct rw_tier_config {
    int64_t local_ms, local_bytes; /* local.retention.* */
    int64_t lag_ms, lag_bytes;     /* remote.copy.lag.* */
    bool is_enabled, is_copy_disabled, deletes_on_disable;
    bool has_sources, takes_over; /* rollway.cold.source, rollway.cold.take.over */
};

struct rw_topic_config {
    struct rw_log_config log;
    struct rw_tier_config tier;
    int64_t deletion_delay_ms;
    int32_t min_insync_replicas;
    bool unclean_election;
    enum rw_compression compression;
    enum rw_search_mode search;
    int32_t gzip_level, lz4_level, zstd_level;
};

/* ---- loading ---- */

struct rw_config;

enum rw_config_profile { RW_PROFILE_SERVER, RW_PROFILE_DEV };

RW_MUST int rw_config_new(enum rw_config_profile profile, struct rw_config **ret_config);
void rw_config_free(struct rw_config *c); /* c may be NULL */

/* Before the sources: what config providers read. Without this, placeholders are mistakes. */
void rw_config_provide(struct rw_config *c, struct rw_vfs *vfs, char *const *environment);

/* The sources, in this order. Unknown keys and keys without effect become notices; a bad value or
 * syntax error is RW_E_INVAL with words that name file and line, variable or option. */
RW_MUST int rw_config_load_file(struct rw_config *c, struct rw_vfs *vfs, const char *path,
                                struct rw_err *ret_err);
RW_MUST int rw_config_load_text(struct rw_config *c, const char *name, struct rw_str text,
                                struct rw_err *ret_err);
/* environ: "NAME=value" strings up to NULL; the names of ROLLWAY_ win over those of KAFKA_CFG_ and
 * KAFKA_. */
RW_MUST int rw_config_load_env(struct rw_config *c, char *const *environment,
                               struct rw_err *ret_err);
RW_MUST int rw_config_set(struct rw_config *c, const char *assignment, struct rw_err *ret_err);
/* Before the sources: a mistake in one of them does not end it, or those that follow; all are kept,
 * and rw_config_finish() returns the first. */
void rw_config_collect(struct rw_config *c);
/* In place of rw_config_finish(), for a command that wants single values of a broker's file, which
 * the broker's start may complete: only rw_config_value() works afterwards. */
RW_MUST int rw_config_resolve(struct rw_config *c, struct rw_err *ret_err);
/* Rules between keys; fills the typed struct. */
RW_MUST int rw_config_finish(struct rw_config *c, struct rw_err *ret_err);

/* A finished configuration with what was set while the brokers ran on top: for all of them, and for
 * this one. Pairs are canonical, of dynamic keys; those that this version does not know are left
 * out. `base` must outlive it. RW_E_NOMEM. */
RW_MUST int rw_config_overlay(const struct rw_config *base, const struct rw_pair *all, size_t n_all,
                              const struct rw_pair *own, size_t n_own,
                              struct rw_config **ret_config);
/* rollway.ignore.dynamic.keys names it, so an overlay leaves it out. */
bool rw_config_ignores_dynamic(const struct rw_config *c, struct rw_str name);
/* Would these values do on top of the file's? RW_E_INVAL with words, RW_E_NOMEM. */
RW_MUST int rw_config_overlay_check(const struct rw_config *base, const struct rw_pair *own,
                                    size_t n_own, struct rw_err *ret_err);

const struct rw_broker_config *rw_config_broker(const struct rw_config *c);

/* What a person should be told: unknown keys with "did you mean", keys without effect. */
size_t rw_config_notices(const struct rw_config *c);
const char *rw_config_notice(const struct rw_config *c, size_t i);

/* What was collected: one line each, which names where it is. */
size_t rw_config_mistakes(const struct rw_config *c);
const char *rw_config_mistake(const struct rw_config *c, size_t i);

/* ---- looking at values ---- */

/* A row's value: explicit, by its older name (node.id: broker.id), or the default; NULL: none.
 * Secrets come out as they are: whoever prints must look for RW_CONFIG_PASSWORD. */
const char *rw_config_value(const struct rw_config *c, const struct rw_config_key *key,
                            enum rw_config_source *ret_source);
/* What one source says of a broker's key; NULL: nothing. */
const char *rw_config_layer(const struct rw_config *c, const struct rw_config_key *key,
                            enum rw_config_source source);
/* "default", "file /etc/x:12", "environment KAFKA_NODE_ID", "--set". */
const char *rw_config_origin(const struct rw_config *c, const struct rw_config_key *key);
/* Every broker key that has an effect, or was set: "key=value  # source", sorted by name, or an
 * object with "value" and "source" of each. For --check-config. */
void rw_config_print(const struct rw_config *c, bool json, struct rw_buf *out);

/* ---- single listeners ---- */

struct rw_listener_setting {
    const struct rw_listener_setting *next;
    const char *name; /* listener.name.NAME.KEY */
    const struct rw_config_key *key;
    const char *text;
    const char *origin; /* NULL: it was set while the broker ran */
};

/* Those that count, one after the other; begin with NULL. */
const struct rw_listener_setting *rw_config_next_of_listeners(const struct rw_config *c,
                                                              const struct rw_listener_setting *s);
/* listener.name.LISTENER.MECHANISM.KEY, or without a mechanism (NULL). NULL: not set. */
const char *rw_config_prefixed(const struct rw_config *c, const char *listener,
                               const char *mechanism, const char *key);
/* That, else without the mechanism, else the key's own value or default. */
const char *rw_config_for_listener(const struct rw_config *c, const char *listener,
                                   const char *mechanism, const char *key);

/* ---- topics ---- */

/* A topic's effective value of one key, in canonical form: its own, else the broker's synonyms,
 * else the default. `buf` holds the text when it had to be computed (a factor). NULL: no value. */
const char *rw_topic_config_value(const struct rw_config *c, const struct rw_config_key *key,
                                  const struct rw_pair *own, size_t n_own, struct rw_buf *buf,
                                  enum rw_config_source *ret_source);
/* All of them, typed. RW_E_NOMEM. */
RW_MUST int rw_topic_config_resolve(const struct rw_config *c, const struct rw_pair *own,
                                    size_t n_own, struct rw_topic_config *ret_config);
/* The same for a topic that exists, which may have its own default minimum ISR. */
struct rw_meta_topic;
RW_MUST int rw_topic_config_of(const struct rw_config *c, const struct rw_meta_topic *t,
                               struct rw_topic_config *ret_config);
/* Rules between a topic's own values. RW_E_INVAL. */
RW_MUST int rw_topic_config_check(const struct rw_config *c, const struct rw_pair *own,
                                  size_t n_own, struct rw_err *ret_err);
/* The same for a group's, which rw_topic_config_value() also reads. */
RW_MUST int rw_group_config_check(const struct rw_config *c, const struct rw_pair *own,
                                  size_t n_own, struct rw_err *ret_err);
