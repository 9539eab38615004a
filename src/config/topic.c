/*
 * A topic's effective settings: its own values over the broker's synonyms over the defaults.
 *
 * Own values are canonical (checked when they were set), so that resolving can only fail for want
 * of memory.
 */
#include "config/config.h"

#include <strings.h>
#include "base/assert.h"
#include "base/order.h"
#include "config/config_private.h"
#include "config/inherited.h"
#include "config/log_topics.h"
#include "log/log.h"
#include "log/segment/scan.h"
#include "meta/replication.h"
#include "meta/restoring.h"

static const struct rw_pair *find_own(const struct rw_config_key *key, const struct rw_pair *own,
                                      size_t n_own)
{
    for (size_t i = 0; i < n_own; i++)
        if (rw_str_is(own[i].name, key->name))
            return &own[i];
    return NULL;
}

/* The source of a value that is not the topic's own. */
static enum rw_config_source inherited_source(const struct rw_config *c,
                                              const struct rw_config_key *key)
{
    for (size_t i = 0; i < RW_SYNONYMS_MAX && key->synonyms[i].name; i++) {
        enum rw_config_source source;
        (void)rw_config_value(c, rw_config_find(RW_SCOPE_BROKER, rw_str(key->synonyms[i].name)),
                              &source);
        if (source != RW_SOURCE_DEFAULT)
            return source;
    }
    return RW_SOURCE_DEFAULT;
}

static bool was_inherited(const struct rw_pair *setting, const struct rw_pair *own, size_t n_own)
{
    for (size_t i = 0; i < n_own; i++)
        if (rw_str_is(own[i].name, RW_INHERITED_KEY))
            return rw_inherited_has(own[i].value, *setting);
    return false;
}

const char *rw_topic_config_value(const struct rw_config *c, const struct rw_config_key *key,
                                  const struct rw_pair *own, size_t n_own, struct rw_buf *buf,
                                  enum rw_config_source *ret_source)
{
    const struct rw_pair *pair = find_own(key, own, n_own);
    if (!pair || was_inherited(pair, own, n_own)) {
        const char *told = rw_config_effective(c, key, buf);
        *ret_source = inherited_source(c, key);
        if (!pair || !told ||
            (*ret_source != RW_SOURCE_DEFAULT &&
             rw_inherited_yields(pair->name, pair->value, rw_str(told))))
            return told;
    }
    *ret_source = RW_SOURCE_TOPIC;
    rw_buf_clear(buf);
    rw_buf_add(buf, pair->value.p, (size_t)(pair->value.n > 0 ? pair->value.n : 0));
    return buf->failed ? NULL : rw_buf_cstr(buf);
}

static enum rw_compression compression_of(const char *name)
{
    static const char *const names[] = {
        [RW_COMPRESSION_PRODUCER] = "producer", [RW_COMPRESSION_NONE] = "uncompressed",
        [RW_COMPRESSION_GZIP] = "gzip",         [RW_COMPRESSION_SNAPPY] = "snappy",
        [RW_COMPRESSION_LZ4] = "lz4",           [RW_COMPRESSION_ZSTD] = "zstd",
    };
    for (size_t i = 0; i < RW_COUNT(names); i++)
        if (strcmp(name, names[i]) == 0)
            return (enum rw_compression)i;
    return RW_COMPRESSION_PRODUCER;
}

/* The few keys whose typed form is not the text's: lists and names of a set. */
static void store_special(const char *name, const char *text, struct rw_topic_config *t)
{
    if (strcmp(name, "cleanup.policy") == 0) {
        t->log.cleanup_delete = strstr(text, "delete") != NULL;
        t->log.cleanup_compact = strstr(text, "compact") != NULL;
    } else if (strcmp(name, "message.timestamp.type") == 0) {
        t->log.log_append_time = strcmp(text, "LogAppendTime") == 0;
    } else if (strcmp(name, "compression.type") == 0) {
        t->compression = compression_of(text);
    } else if (strcmp(name, "rollway.cold.source") == 0) {
        t->tier.has_sources = *text != 0;
    } else if (strcmp(name, "rollway.search") == 0 && strcmp(text, "auto") != 0) {
        t->search = strcmp(text, "on") == 0 ? RW_SEARCH_ON : RW_SEARCH_OFF;
    }
}

static int resolve(const struct rw_config *c, const struct rw_pair *own, size_t n_own,
                   struct rw_topic_config *ret_config)
{
    size_t n_keys;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    struct rw_topic_config t = {0};
    struct rw_buf buf;
    int rc = RW_OK;
    rw_buf_init(&buf);
    rw_log_config_init(&t.log); /* what has no key keeps the engine's default */
    for (size_t i = 0; i < n_keys && rc == RW_OK; i++) {
        if (keys[i].scope != RW_SCOPE_TOPIC)
            continue;
        enum rw_config_source source;
        const char *text = find_own(&keys[i], own, n_own)
                               ? rw_topic_config_value(c, &keys[i], own, n_own, &buf, &source)
                               : rw_config_effective(c, &keys[i], &buf);
        if (!text || buf.failed)
            rc = RW_E_NOMEM;
        else if (keys[i].field &&
                 keys[i].type == RW_CONFIG_BOOLEAN) /* Kafka's controller keeps TRUE */
            rw_config_store(&keys[i], strcasecmp(text, "true") == 0 ? "true" : "false",
                            (char *)&t + (keys[i].field - 1));
        else if (keys[i].field)
            rw_config_store(&keys[i], text, (char *)&t + (keys[i].field - 1));
        else
            store_special(keys[i].name, text, &t);
    }
    rw_buf_deinit(&buf);
    /* Users of Kafka write 2147483647 for "no limit". */
    if (t.log.batch_bytes_max > RW_SCAN_BATCH_MAX)
        t.log.batch_bytes_max = RW_SCAN_BATCH_MAX;
    if (t.log.segment_jitter_ms > t.log.segment_ms) /* more would roll at every append */
        t.log.segment_jitter_ms = t.log.segment_ms;
    t.log.producer_expiry_ms = c->broker.producer_expiry_ms;
    if (rc == RW_OK)
        *ret_config = t;
    return rc;
}

/* ---- tiered storage, by the rules of Kafka's LogConfig ---- */

enum { NO_LIMIT = -1, AS_RETENTION = -2, AS_LOCAL_RETENTION = -1 };

static void derive_tier_limits(struct rw_topic_config *t)
{
    struct rw_tier_config *tier = &t->tier;
    tier->local_ms = tier->local_ms == AS_RETENTION ? t->log.retention_ms : tier->local_ms;
    tier->local_bytes =
        tier->local_bytes == AS_RETENTION ? t->log.retention_bytes : tier->local_bytes;
    tier->lag_ms = tier->lag_ms == AS_LOCAL_RETENTION ? tier->local_ms : tier->lag_ms;
    tier->lag_bytes = tier->lag_bytes == AS_LOCAL_RETENTION ? tier->local_bytes : tier->lag_bytes;
}

int rw_topic_config_resolve(const struct rw_config *c, const struct rw_pair *own, size_t n_own,
                            struct rw_topic_config *ret_config)
{
    const int rc = resolve(c, own, n_own, ret_config);
    if (rc)
        return rc;
    derive_tier_limits(ret_config);
    /* Its start follows the source's. With other segments, its own retention would pass that. */
    if (rw_is_mirrored(own, n_own))
        ret_config->log.retention_ms = ret_config->log.retention_bytes = NO_LIMIT;
    /* A restore may take longer than the retention. It sets the time again when it ends. */
    if (ret_config->log.restored_ms > 0 && rw_is_restoring(own, n_own))
        ret_config->log.retention_ms = NO_LIMIT;
    return RW_OK;
}

/* Only whole segments are deleted, so a line outlives the retention by as much as a segment's age.
 */
static void roll_by_retention(const struct rw_config *c, const struct rw_meta_topic *t,
                              struct rw_topic_config *config)
{
    enum { SEGMENTS = 10, SEGMENT_MS_MIN = 10000 };
    struct rw_log_config *log = &config->log;
    if (log->retention_ms <= 0 || !log->cleanup_delete || !rw_topic_holds_logs(t, config) ||
        rw_topic_own_value(t, RW_STR_LIT("segment.ms")).n >= 0 ||
        rw_config_is_set(c, "log.roll.ms") || rw_config_is_set(c, "log.roll.hours"))
        return;
    log->segment_ms = rw_min(log->segment_ms, rw_max(log->retention_ms / SEGMENTS, SEGMENT_MS_MIN));
    log->segment_jitter_ms = rw_min(log->segment_jitter_ms, log->segment_ms / 2);
}

int rw_topic_config_of(const struct rw_config *c, const struct rw_meta_topic *t,
                       struct rw_topic_config *ret_config)
{
    static const char key[] = "min.insync.replicas";
    const int rc = rw_topic_config_resolve(c, t->configs, t->n_configs, ret_config);
    if (!rc && rw_topic_own_value(t, rw_str(key)).n < 0 && !rw_config_is_set(c, key))
        ret_config->min_insync_replicas = rw_topic_default_min_isr(t);
    if (!rc)
        roll_by_retention(c, t, ret_config);
    return rc;
}

static int check_tier_limits(const char *unit, int64_t total, int64_t local, int64_t lag,
                             bool is_copy_disabled, struct rw_err *ret_err)
{
    if (total >= 0 && (local == NO_LIMIT || local > total))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "local.retention.%s must not be larger than retention.%s, nor -1 while "
                          "that has a limit",
                          unit, unit);
    if (is_copy_disabled && local != total)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "With remote.log.copy.disable no more segments are moved to tiered "
                          "storage: set local.retention.%s to -2, or to the value of retention.%s",
                          unit, unit);
    if (local >= 0 && lag > local)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "remote.copy.lag.%s must not be larger than local.retention.%s", unit,
                          unit);
    return RW_OK;
}

static int check_tier(const struct rw_config *c, const struct rw_topic_config *t,
                      struct rw_err *ret_err)
{
    const struct rw_tier_config *tier = &t->tier;
    if (!c->broker.cold.is_enabled ||
        (c->broker.is_broker && !rw_config_is_set(c, "rollway.cold.bucket")))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "remote.storage.enable needs remote.log.storage.system.enable=true on "
                          "all nodes, and rollway.cold.bucket on the brokers");
    if (t->log.cleanup_compact)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "A compacted topic cannot be tiered: remote.storage.enable needs a "
                          "cleanup.policy without compact");
    const int rc = check_tier_limits("ms", t->log.retention_ms, tier->local_ms, tier->lag_ms,
                                     tier->is_copy_disabled, ret_err);
    return rc ? rc
              : check_tier_limits("bytes", t->log.retention_bytes, tier->local_bytes,
                                  tier->lag_bytes, tier->is_copy_disabled, ret_err);
}

int rw_topic_config_check(const struct rw_config *c, const struct rw_pair *own, size_t n_own,
                          struct rw_err *ret_err)
{
    struct rw_topic_config t;
    int rc = resolve(c, own, n_own, &t); /* as it will be after a promotion */
    if (rc)
        return rw_err_set(ret_err, rc, "out of memory");
    derive_tier_limits(&t);
    if (t.log.min_compaction_lag_ms > t.log.max_compaction_lag_ms)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "min.compaction.lag.ms must not be larger than max.compaction.lag.ms");
    return t.tier.is_enabled ? check_tier(c, &t, ret_err) : RW_OK;
}
