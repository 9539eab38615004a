/* Gives searches, the indexer and the packer of cold objects this broker's copy of the registry. */
#include "broker/registry/schemas.h"
#include "broker/search/engine.h"

/* The registry keeps what it has parsed, so no search is charged for that. */
static int find_schema(const void *broker, const struct rw_framed *name,
                       struct rw_schema **ret_schema, uint64_t *ret_fingerprint)
{
    const struct rw_account_scope outer = rw_account_enter(NULL, RW_NO_CEILING);
    const int rc = rw_schemas_identify(broker, rw_schema_key_of(name), ret_schema, ret_fingerprint);
    rw_account_leave(outer);
    return rc;
}

static struct rw_registry_facts find_facts(const void *broker, struct rw_str topic)
{
    const struct rw_schemas_state state = rw_schemas_state(broker);
    const bool has_subjects = state.n_ids > 0 && rw_schemas_topic_has_subjects(broker, topic);
    return (struct rw_registry_facts){
        .exists = !rw_uuid_is_zero(state.topic_id),
        .is_loading = state.is_loading,
        .has_subjects = has_subjects,
        .has_key_subject = has_subjects && rw_schemas_topic_has_key_subject(broker, topic),
        .checksum = state.checksum};
}

struct rw_schema_finder rw_search_finder_of(const struct rw_broker *b)
{
    return (struct rw_schema_finder){find_schema, find_facts, b};
}

const struct rw_schema_finder *rw_search_schemas(const struct rw_shard *s)
{
    return &rw_search_engine_of(s)->schemas;
}
