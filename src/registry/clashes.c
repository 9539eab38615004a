/* See clashes.h. */
#include "registry/clashes.h"

enum rw_schema_clash rw_schema_find_clash(struct rw_subjects *there, int32_t id,
                                          struct rw_uuid guid,
                                          const struct rw_stored_schema *schema)
{
    const struct rw_uuid meaning = rw_stored_schema_meaning(schema);
    const struct rw_erased_id *erased = rw_subjects_erased_id(there, id);
    const struct rw_schema_id *owner = rw_subjects_id(there, (struct rw_schema_key){-1, guid});
    if (erased && !rw_uuid_eq(erased->meaning, meaning))
        return RW_ID_WAS_ANOTHERS;
    erased = rw_subjects_erased_guid(there, guid);
    if (erased && !rw_uuid_eq(erased->meaning, meaning))
        return RW_GUID_IS_ANOTHERS;
    return owner && !rw_uuid_eq(rw_subjects_meaning(there, owner->schema), meaning)
               ? RW_GUID_IS_ANOTHERS
               : RW_NO_CLASH;
}

static bool shares_guid_with_another(const struct rw_stored_schema *schema,
                                     struct rw_subjects *there, struct rw_subjects *coming)
{
    const struct rw_schema_id *owner =
        rw_subjects_id(coming, (struct rw_schema_key){-1, schema->source.guid});
    if (!owner)
        return false;
    (void)rw_subjects_link_coming(there, coming, owner->schema);
    return !rw_uuid_eq(rw_stored_schema_meaning(owner->schema), rw_stored_schema_meaning(schema));
}

/* The set's own schema may be linked elsewhere, so the copy in `coming` takes its place. */
static int judge_version(struct rw_schema_set_version *v, struct rw_subjects *there,
                         struct rw_subjects *coming)
{
    const struct rw_schema_key key = {.id = v->id};
    const struct rw_schema_id *known = rw_subjects_id(there, key);
    struct rw_stored_schema *schema = (known ? known : rw_subjects_id(coming, key))->schema;
    (void)rw_subjects_link_coming(there, known ? NULL : coming, schema);
    const bool needs_guid = !known && v->lacks_guid && schema->depth > 1 &&
                            rw_uuid_eq(schema->source.guid, schema->digest);
    schema = needs_guid ? rw_stored_schema_respell(schema, schema->source.text, (struct rw_uuid){0})
                        : rw_stored_schema_hold(schema);
    if (!schema)
        return RW_E_NOMEM;
    rw_stored_schema_release(v->schema);
    v->schema = schema;
    v->lacks_guid = false;
    v->clash =
        known ? RW_NO_CLASH : rw_schema_find_clash(there, v->id, schema->source.guid, schema);
    if (!known && !v->clash && shares_guid_with_another(schema, there, coming))
        v->clash = RW_GUID_IS_ANOTHERS;
    return RW_OK;
}

int rw_schema_set_judge(struct rw_schema_set *s, struct rw_subjects *there)
{
    struct rw_subjects coming = {.seed = there->seed};
    int rc = rw_schema_set_put(s, &coming);
    for (size_t i = 0; !rc && i < s->n_versions; i++)
        rc = judge_version(&s->versions[i], there, &coming);
    rw_subjects_deinit(&coming);
    return rc;
}
