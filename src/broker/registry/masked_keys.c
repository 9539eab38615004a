/* See masked_keys.h. */
#include "broker/registry/masked_keys.h"

#include "broker/registry/private.h"
#include "registry/keys.h"

/* Most numbers have the id 0, which no registry gives, and need no lock. */
static int has_schema(const struct rw_key_judge *j, const struct rw_framed *key)
{
    struct rw_schemas *r = j->registry;
    if (!key->by_guid && key->id == 0)
        return 0;
    r->front->env->sync->lock(r->front->env->sync, r->mutex);
    const int rc = r->is_loading && !r->live
                       ? RW_E_OFFLINE
                       : rw_subjects_own_key(rw_schemas_subjects(r), j->topic, key);
    r->front->env->sync->unlock(r->front->env->sync, r->mutex);
    return rc;
}

struct rw_key_judge rw_schemas_key_judge(const struct rw_broker *b, struct rw_str topic)
{
    return (struct rw_key_judge){has_schema, b->schemas, topic};
}
