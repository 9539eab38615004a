/* See tiering.h. */
#include "meta/tiering.h"

#include <strings.h>
#include "meta/apache.h"
#include "meta/decide_private.h"
#include "meta/levels.h"

/* Apache Kafka's controller stores a value as it was written. */
static bool is_true(const struct rw_pair *own, size_t n_own, const char *key)
{
    for (size_t i = 0; i < n_own; i++)
        if (rw_str_is(own[i].name, key))
            return own[i].value.n == 4 && strncasecmp(own[i].value.p, "true", 4) == 0;
    return false;
}

bool rw_settings_are_tiered(const struct rw_pair *own, size_t n_own)
{
    return is_true(own, n_own, "remote.storage.enable");
}

const char *rw_tiering_obstacle(const struct rw_meta *meta, const struct rw_meta_policy *policy)
{
    for (size_t i = 0; i < meta->n_brokers; i++) {
        if (rw_meta_is_apache(&meta->brokers[i]))
            return "remote.storage.enable cannot be set while brokers of Apache Kafka are "
                   "registered, because they cannot read Rollway's objects";
        if (rw_meta_broker_level(&meta->brokers[i]) < RW_LEVEL_COLD)
            return "remote.storage.enable cannot be set while a broker of an older release is "
                   "registered: upgrade or remove it";
    }
    /* Under Apache Kafka's controllers there is no level. */
    if (policy->is_a_guess || rw_meta_level(meta) >= RW_LEVEL_COLD ||
        (policy->n_voters <= 1 && rw_meta_is_alone(meta, policy, policy->node_id)))
        return NULL;
    return "remote.storage.enable needs " RW_OWN_FEATURE " 2: upgrade all nodes, and run "
           "`kafka-features upgrade --feature " RW_OWN_FEATURE "=2`";
}

const char *rw_tiering_change_problem(const struct rw_meta *meta,
                                      const struct rw_meta_policy *policy,
                                      const struct rw_pair *old, size_t n_old,
                                      const struct rw_pair *own, size_t n_own)
{
    const bool was_tiered = rw_settings_are_tiered(old, n_old);
    if (was_tiered == rw_settings_are_tiered(own, n_own))
        return NULL;
    if (!was_tiered)
        return rw_tiering_obstacle(meta, policy);
    return is_true(own, n_own, "remote.log.delete.on.disable")
               ? NULL
               : "Switching remote.storage.enable off deletes the records that are only in the "
                 "bucket: set remote.log.delete.on.disable=true with it. To keep them and only "
                 "stop copying, set remote.log.copy.disable=true instead";
}
