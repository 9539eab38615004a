/*
 * Keys that Kafka reads from a broker's file although no list has them: settings of single
 * listeners, and those of plugins, which look for their own among the broker's. Most mean
 * nothing here, but they are no typing mistakes.
 */
#include "base/assert.h"
#include "base/text.h"
#include "config/config.h"
#include "meta/prefix_limits.h"

static bool skip(struct rw_str *s, const char *prefix)
{
    return s->n > (int32_t)strlen(prefix) && rw_text_skip(s, prefix);
}

/* Up to the next dot and over it. */
static bool skip_word(struct rw_str *s)
{
    const char *dot = s->n > 0 ? memchr(s->p, '.', (size_t)s->n) : NULL;
    if (!dot)
        return false;
    s->n -= (int32_t)(dot + 1 - s->p);
    s->p = dot + 1;
    return true;
}

/* listener.name.NAME.KEY or listener.name.NAME.MECHANISM.KEY */
const struct rw_config_key *rw_config_of_listener(struct rw_str name)
{
    if (!skip(&name, "listener.name.") || !skip_word(&name))
        return NULL;
    const struct rw_config_key *key = rw_config_find(RW_SCOPE_BROKER, name);
    return key || !skip_word(&name) ? key : rw_config_find(RW_SCOPE_BROKER, name);
}

bool rw_config_may_be_secret(struct rw_str name)
{
    const struct rw_config_key *key = rw_config_find(RW_SCOPE_BROKER, name);
    key = key ? key : rw_config_of_listener(name);
    return key ? key->type == RW_CONFIG_PASSWORD : !rw_key_is_limits(name);
}

bool rw_config_is_plugins(struct rw_str name)
{
    static const char *const families[] = {
        /* of Kafka's own interfaces */
        "config.providers.", "metrics.context.", "rsm.config.", "rlmm.config.",
        "remote.log.storage.", "client.quota.callback.", "principal.builder.",
        "create.topic.policy.", "alter.config.policy.", "replica.selector.",
        /* of what is installed beside it */
        "aiven.", "automq.", "com.", "confluent.", "cruise.control.", "event.logger.", "io.",
        "kafka.", "oauth.", "opa.", "org.", "ranger.", "s3.", "schema.registry.", "strimzi."};
    for (size_t i = 0; i < RW_COUNT(families); i++)
        if (skip(&name, families[i]))
            return true;
    return false;
}
