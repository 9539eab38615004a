/*
 * Warnings about settings that are valid one by one, but will not do what their author wants.
 * They do not stop the broker, because the feature that they spoil may not be in use.
 */
#include <stdlib.h>
#include "base/assert.h"
#include "auth/principal.h"
#include "base/text.h"
#include "config/config_private.h"
#include "sasl/mechanism.h"

static long long number_of(const struct rw_config *c, const char *name)
{
    return strtoll(rw_config_text(c, name), NULL, 10);
}

static int warn_of_order(struct rw_config *c)
{
    static const struct {
        const char *low, *high;
        bool may_be_equal;
        const char *effect;
    } pairs[] = {
        {"group.min.session.timeout.ms", "group.max.session.timeout.ms", true,
         "no classic consumer can join"},
        {"group.consumer.heartbeat.interval.ms", "group.consumer.session.timeout.ms", false,
         "members expire between heartbeats"},
        {"group.share.heartbeat.interval.ms", "group.share.session.timeout.ms", false,
         "members expire between heartbeats"},
        {"broker.heartbeat.interval.ms", "broker.session.timeout.ms", false,
         "brokers are fenced between heartbeats"},
        {"replica.fetch.wait.max.ms", "replica.lag.time.max.ms", true,
         "idle followers leave the in-sync set"},
        {"log.cleaner.min.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", true,
         "topics that inherit both are invalid"},
    };
    int rc = RW_OK;
    for (size_t i = 0; i < RW_COUNT(pairs) && rc == RW_OK; i++) {
        const long long low = number_of(c, pairs[i].low), high = number_of(c, pairs[i].high);
        if (pairs[i].may_be_equal ? low > high : low >= high)
            rc = rw_config_note(
                c, rw_arena_printf(&c->arena, "%s=%lld is too large for %s=%lld: %s", pairs[i].low,
                                   low, pairs[i].high, high, pairs[i].effect));
    }
    return rc;
}

static int warn_of_unusable_numbers(struct rw_config *c)
{
    size_t n_keys;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    int rc = RW_OK;
    for (size_t i = 0; i < n_keys && rc == RW_OK; i++) {
        const char *text = c->slots[i].text;
        const long long given = text ? strtoll(text, NULL, 10) : 0;
        const long long usable = text ? rw_config_usable(&keys[i], given) : 0;
        if (usable != given)
            rc =
                rw_config_note(c, rw_arena_printf(&c->arena, "%s: %s=%lld counts as %lld",
                                                  c->slots[i].origin, keys[i].name, given, usable));
    }
    return rc;
}

static int warn_of_shell_syntax(struct rw_config *c)
{
    const char *dir = c->broker.log_dirs;
    if (!dir || (strspn(dir, "\"'~$") == 0 && !strstr(dir, " #")))
        return RW_OK;
    return rw_config_note(
        c,
        rw_arena_printf(
            &c->arena,
            "log.dirs: quotes, ~, $ and # are part of the name; the data directory is literally %s",
            dir));
}

/* ---- protections that have no effect in Apache Kafka either, which starts with them ---- */

static bool is_required(const char *client_auth)
{
    return client_auth && strcmp(client_auth, "required") == 0;
}

static int warn_of_idle_demands(struct rw_config *c)
{
    const struct rw_broker_config *b = &c->broker;
    bool has_use = b->has_syslog && b->syslog_ssl;
    int rc = RW_OK;
    for (const struct rw_endpoint *l = b->listeners; l < b->listeners + b->n_listeners && !rc;
         l++) {
        const bool has_own = is_required(rw_config_prefixed(c, l->name, NULL, "ssl.client.auth"));
        has_use |= l->security == RW_SECURITY_SSL || has_own;
        if (has_own && !rw_security_has_tls(l->security))
            rc = rw_config_note(
                c,
                rw_arena_printf(
                    &c->arena,
                    "listener %s has no TLS, so its ssl.client.auth asks nobody for a certificate",
                    l->name));
    }
    if (rc || has_use || !is_required(rw_config_text(c, "ssl.client.auth")))
        return rc;
    return rw_config_note(c, "ssl.client.auth=required has no effect without an SSL listener; one "
                             "with SASL_SSL needs listener.name.NAME.ssl.client.auth");
}

/* "admin", or "User:a,User:b". */
static bool names_nobody(struct rw_str entry)
{
    while (rw_text_skip(&entry, " "))
        continue;
    if (entry.n <= 0)
        return false;
    return !memchr(entry.p, ':', (size_t)entry.n) ||
           memmem(entry.p + 1, (size_t)entry.n - 1, RW_USER_PREFIX, strlen(RW_USER_PREFIX));
}

static int warn_of_super_users(struct rw_config *c)
{
    const struct rw_access_settings *access = &c->broker.access;
    if (!access->has_authorizer && access->super_users && *access->super_users)
        return rw_config_note(c, "super.users has no effect without authorizer.class.name: whoever "
                                 "gets in may do everything");
    for (struct rw_str rest = rw_str(access->super_users); rest.n > 0;) {
        const struct rw_str one = rw_text_cut(&rest, ';');
        if (names_nobody(one))
            return rw_config_note(
                c, rw_arena_printf(&c->arena,
                                   "super.users: '%.*s' names nobody; write User:NAME;User:NAME",
                                   one.n, one.p));
    }
    return RW_OK;
}

/* A controller needs the switch alone, and so did a broker when it had no effect. */
static int warn_of_idle_bucket(struct rw_config *c)
{
    const char *bucket = rw_config_text(c, "rollway.cold.bucket");
    if (!c->broker.is_broker || c->broker.cold.is_enabled == (bucket && *bucket))
        return RW_OK;
    return rw_config_note(c, "cold storage is off: it needs both rollway.cold.bucket and "
                             "remote.log.storage.system.enable=true");
}

static int warn_of_dynamic_keys(struct rw_config *c)
{
    static const char *const notices[][2] = {
        {"rollway.maintenance",
         "rollway.maintenance has no effect in a file: use `rollway cluster maintenance`"},
        {"rollway.drained.brokers",
         "rollway.drained.brokers has no effect in a file: use `rollway cluster drain`"},
        {"rollway.ignore.dynamic.keys", "rollway.ignore.dynamic.keys is set: `rollway cluster "
                                        "config set` has no effect on these keys at this node"}};
    int rc = RW_OK;
    for (size_t i = 0; i < RW_COUNT(notices) && rc == RW_OK; i++) {
        const struct rw_config_key *key = rw_config_find(RW_SCOPE_BROKER, rw_str(notices[i][0]));
        if (strcmp(rw_config_text(c, key->name), key->fallback) != 0)
            rc = rw_config_note(c, notices[i][1]);
    }
    return rc;
}

int rw_config_warn(struct rw_config *c)
{
    int rc = warn_of_order(c);
    if (rc == RW_OK)
        rc = warn_of_unusable_numbers(c);
    if (rc == RW_OK)
        rc = warn_of_idle_demands(c);
    if (rc == RW_OK)
        rc = warn_of_super_users(c);
    if (rc == RW_OK)
        rc = warn_of_idle_bucket(c);
    if (rc == RW_OK)
        rc = rw_config_warn_of_memory(c);
    if (rc == RW_OK)
        rc = warn_of_dynamic_keys(c);
    return rc ? rc : warn_of_shell_syntax(c);
}
