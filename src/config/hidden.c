/* See hidden.h. */
#include "config/hidden.h"

#include "config/config.h"
#include "meta/validation.h"
#include "wire/settings.h"

bool rw_config_is_hidden(int8_t resource_type, struct rw_str name)
{
    const enum rw_config_scope scope = resource_type == RW_RESOURCE_TOPIC   ? RW_SCOPE_TOPIC
                                       : resource_type == RW_RESOURCE_GROUP ? RW_SCOPE_GROUP
                                                                            : RW_SCOPE_BROKER;
    const struct rw_config_key *key = rw_config_find(scope, name);
    /* Tools for Confluent and Redpanda read back the validation keys that they have set. */
    return key && (key->flags & (unsigned)RW_CONFIG_UNLISTED) && !rw_key_is_validation(name);
}
