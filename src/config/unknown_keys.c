/*
 * Keys that the table lacks. A misspelled key is an error, because the default would apply in place
 * of the value that was meant. A key of another program is a warning, as in Apache Kafka.
 */
#include <stdio.h>
#include "base/assert.h"
#include "base/edit_distance.h"
#include "base/text.h"
#include "config/config_private.h"

/* The keys of the Java client, librdkafka and Kafka before 2.0 that would pass for mistakes. */
static bool is_other_programs(struct rw_str name)
{
    static const char *const keys[] = {"acks",
                                       "compression.codec",
                                       "compression.level",
                                       "debug",
                                       "delivery.timeout.ms",
                                       "fetch.max.wait.ms",
                                       "fetch.message.max.bytes",
                                       "fetch.min.bytes",
                                       "group.remote.assignor",
                                       "heartbeat.interval.ms",
                                       "log.cleanup.interval.mins",
                                       "message.copy.max.bytes",
                                       "message.timeout.ms",
                                       "partitioner",
                                       "queued.max.messages.kbytes",
                                       "receive.message.max.bytes",
                                       "retries",
                                       "sasl.oauthbearer.client.id",
                                       "sasl.oauthbearer.config",
                                       "sasl.oauthbearer.extensions",
                                       "sasl.oauthbearer.method",
                                       "session.timeout.ms",
                                       "socket.timeout.ms",
                                       "ssl.certificate.location",
                                       "ssl.engine.location",
                                       "ssl.key.location",
                                       "ssl.providers",
                                       "transaction.timeout.ms",
                                       "zookeeper.connectiontimeout.ms"};
    for (size_t i = 0; i < RW_COUNT(keys); i++)
        if (rw_str_is(name, keys[i]))
            return true;
    return false;
}

/* Plugins have keys of several words, and none in these families. */
static bool may_be_plugins(struct rw_str name)
{
    return name.n > 0 && memchr(name.p, '.', (size_t)name.n) && !rw_text_begins(name, "rollway.") &&
           !rw_text_begins(name, "listener");
}

/* The key whose last word was left out, as in auto.create.topics. NULL: there is none. */
static const char *complete_key(struct rw_str name)
{
    static const char *const endings[] = {"enable", "name", "ms"};
    char whole[128];
    for (size_t i = 0; i < RW_COUNT(endings) && name.n > 0; i++) {
        (void)snprintf(whole, sizeof(whole), "%.*s.%s", name.n, name.p, endings[i]);
        const struct rw_config_key *key = rw_config_find(RW_SCOPE_BROKER, rw_str(whole));
        if (key && !(key->flags & RW_CONFIG_COMPAT))
            return key->name;
    }
    return NULL;
}

static int report(struct rw_config *c, struct rw_str name, const char *near, const char *origin,
                  bool is_mistake, struct rw_err *ret_err)
{
    struct rw_err found;
    (void)rw_err_set(&found, RW_E_INVAL, "%s: unknown configuration key '%.*s'%s%s%s", origin,
                     name.n > 200 ? 200 : name.n, name.p, near ? "; did you mean '" : "",
                     near ? near : "", near ? "'?" : "");
    if (!is_mistake)
        return rw_config_note(c, rw_arena_cstr(&c->arena, rw_str(found.text)));
    return rw_config_mistaken(c, rw_err_set(ret_err, RW_E_INVAL, "%s", found.text), ret_err);
}

static bool is_foreign(struct rw_str name)
{
    return rw_config_of_listener(name) || rw_config_is_plugins(name);
}

int rw_config_judge_unknown(struct rw_config *c, struct rw_str name, const char *origin,
                            struct rw_err *ret_err)
{
    if (is_foreign(name))
        return rw_config_note_idle(c, name, NULL, origin);
    const char *near = complete_key(name);
    near = near ? near : rw_config_nearest(RW_SCOPE_BROKER, name);
    const bool is_mistake = (near || !may_be_plugins(name)) && !is_other_programs(name);
    return report(c, name, near, origin, is_mistake, ret_err);
}

/* KAFKA_BROKER_URL and KAFKA_NODE_IP belong to other programs, so a variable must come closer. */
static bool is_slip(struct rw_str name, const char *near)
{
    enum { LONG_NAME = 20 };
    if (!near || rw_config_find(RW_SCOPE_BROKER, rw_str(near))->flags & RW_CONFIG_COMPAT ||
        is_other_programs(name) || (name.n > 3 && memcmp(name.p + name.n - 3, ".ip", 3) == 0))
        return false;
    return rw_edit_distance(name, rw_str(near)) <= 1 + (name.n >= LONG_NAME);
}

int rw_config_judge_variable(struct rw_config *c, struct rw_str name, struct rw_str own_name,
                             const char *origin, struct rw_err *ret_err)
{
    const char *near = rw_config_nearest(RW_SCOPE_BROKER, own_name);
    if (is_slip(own_name, near))
        return report(c, own_name, near, origin, true, ret_err);
    if ((near = complete_key(name)) != NULL)
        return report(c, name, near, origin, true, ret_err);
    if (!(near = rw_config_nearest(RW_SCOPE_BROKER, name)))
        return RW_OK;
    if (is_foreign(name))
        return rw_config_note_idle(c, name, NULL, origin);
    /* Any resemblance is enough where the default would delete records. */
    return report(c, name, near, origin, is_slip(name, near) || strstr(near, "retention"), ret_err);
}
