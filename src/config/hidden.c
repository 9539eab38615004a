/* See hidden.h. */
#include "config/hidden.h"

#include "config/config.h"
#include "config/ownership.h"
#include "meta/drained.h"
#include "meta/log_topics.h"
#include "meta/prefix_limits.h"
#include "meta/schemas.h"
#include "meta/validation.h"
#include "wire/settings.h"

bool rw_config_is_hidden(int8_t resource_type, struct rw_str name)
{
    const enum rw_config_scope scope = resource_type == RW_RESOURCE_TOPIC   ? RW_SCOPE_TOPIC
                                       : resource_type == RW_RESOURCE_GROUP ? RW_SCOPE_GROUP
                                                                            : RW_SCOPE_BROKER;
    if (scope == RW_SCOPE_BROKER && rw_key_is_limits(name))
        return true;
    const struct rw_config_key *key = rw_config_find(scope, name);
    /* Tools for Confluent and Redpanda read back the validation keys that they have set. */
    return key && (key->flags & (unsigned)RW_CONFIG_UNLISTED) && !rw_key_is_validation(name);
}

bool rw_config_is_returned_read_only(int8_t resource_type, struct rw_str name)
{
    return rw_text_begins(name, "rollway.") && rw_config_is_hidden(resource_type, name) &&
           !rw_config_is_state(name);
}

bool rw_config_is_state(struct rw_str name)
{
    static const char *const beginnings[] = {"rollway.restore.",
                                             "rollway.cold.source",
                                             "rollway.cold.restored.",
                                             "rollway.cold.take.over",
                                             RW_RESTORED_KEY,
                                             RW_TAKEN_OVER_KEY,
                                             "leader.replication.throttled.",
                                             "follower.replication.throttled.",
                                             RW_LOGS_MARK,
                                             RW_SCHEMAS_MARK,
                                             RW_DRAINED_KEY};
    for (size_t i = 0; i < sizeof(beginnings) / sizeof(beginnings[0]); i++)
        if (rw_text_begins(name, beginnings[i]))
            return true;
    return false;
}
