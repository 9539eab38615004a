/* Records of ACLs, SCRAM users and quotas into the image, and the image as such records. */
#include "meta/security.h"

#include <stdlib.h>
#include "base/mem.h"

void rw_meta_security_deinit(struct rw_meta *meta)
{
    struct rw_meta_scram *s;
    for (size_t at = 0; (s = rw_map_next(&meta->scrams, &at));)
        rw_free(s);
    rw_map_deinit(&meta->scrams);
    rw_acls_deinit(&meta->acls);
    rw_quotas_deinit(&meta->quotas);
}

/* ---- users ---- */

static int compare_scrams(const struct rw_meta_scram *a, const struct rw_meta_scram *b)
{
    const int order = rw_text_compare(a->user, b->user);
    return order ? order : a->mechanism - b->mechanism;
}

static bool is_same_scram(const void *item, const void *key)
{
    return compare_scrams(item, key) == 0;
}

static struct rw_meta_scram *find_scram(const struct rw_meta *meta, struct rw_str user,
                                        int8_t mechanism)
{
    const struct rw_meta_scram key = {.user = user, .mechanism = mechanism};
    return rw_map_get(&meta->scrams, rw_hash_str(user), is_same_scram, &key);
}

const struct rw_meta_scram *rw_meta_scram(const struct rw_meta *meta, struct rw_str user,
                                          int8_t mechanism)
{
    return find_scram(meta, user, mechanism);
}

static int by_user(const void *a, const void *b)
{
    const struct rw_meta_scram *const *x = a, *const *y = b;
    return compare_scrams(*x, *y);
}

const struct rw_meta_scram **rw_meta_scrams(const struct rw_meta *meta, struct rw_arena *arena)
{
    const struct rw_meta_scram **all = rw_arena_array(arena, meta->scrams.n + 1, sizeof(void *));
    size_t at = 0;
    for (size_t i = 0; all && i < meta->scrams.n; i++)
        all[i] = rw_map_next(&meta->scrams, &at);
    if (all)
        qsort(all, meta->scrams.n, sizeof(void *), by_user);
    return all;
}

static void remove_scram(struct rw_meta *meta, struct rw_str user, int8_t mechanism)
{
    struct rw_meta_scram *s = find_scram(meta, user, mechanism);
    if (s)
        rw_map_remove(&meta->scrams, rw_hash_str(user), s);
    rw_free(s);
}

static struct rw_slice move_bytes(struct rw_slice b, char **at)
{
    return rw_slice(rw_text_move((struct rw_str){(const char *)b.p, (int32_t)b.n}, at).p, b.n);
}

static int apply_scram(struct rw_meta *meta, const struct rw_user_scram_credential_record *r)
{
    struct rw_meta_scram *s =
        rw_alloc(sizeof(*s) + (size_t)r->name.n + r->salt.n + r->stored_key.n + r->server_key.n);
    if (!s)
        return RW_E_NOMEM;
    char *at = (char *)(s + 1);
    *s = (struct rw_meta_scram){.mechanism = r->mechanism, .iterations = r->iterations};
    s->user = rw_text_move(r->name, &at);
    s->salt = move_bytes(r->salt, &at);
    s->stored_key = move_bytes(r->stored_key, &at);
    s->server_key = move_bytes(r->server_key, &at);
    remove_scram(meta, r->name, r->mechanism);
    int rc = rw_map_put(&meta->scrams, rw_hash_str(r->name), s);
    if (rc)
        rw_free(s);
    return rc;
}

int rw_meta_add_scram(struct rw_meta_records *list, const struct rw_meta_scram *s)
{
    struct rw_user_scram_credential_record *r = rw_meta_add(list, RW_USER_SCRAM_CREDENTIAL_RECORD);
    if (r)
        *r = (struct rw_user_scram_credential_record){.name = s->user,
                                                      .mechanism = s->mechanism,
                                                      .salt = s->salt,
                                                      .stored_key = s->stored_key,
                                                      .server_key = s->server_key,
                                                      .iterations = s->iterations};
    return r ? RW_OK : RW_E_NOMEM;
}

/* ---- ACLs ---- */

static int apply_acl(struct rw_meta *meta, const struct rw_access_control_entry_record *r)
{
    const struct rw_acl acl = {r->resource_type, r->pattern_type, r->operation, r->permission_type,
                               r->resource_name, r->principal,    r->host};
    return rw_acls_add(&meta->acls, r->id, &acl);
}

int rw_meta_add_acl(struct rw_meta_records *list, struct rw_uuid id, const struct rw_acl *acl)
{
    struct rw_access_control_entry_record *r = rw_meta_add(list, RW_ACCESS_CONTROL_ENTRY_RECORD);
    if (r)
        *r = (struct rw_access_control_entry_record){.id = id,
                                                     .resource_type = acl->resource,
                                                     .resource_name = acl->name,
                                                     .pattern_type = acl->pattern,
                                                     .principal = acl->principal,
                                                     .host = acl->host,
                                                     .operation = acl->operation,
                                                     .permission_type = acl->permission};
    return r ? RW_OK : RW_E_NOMEM;
}

/* ---- quotas ---- */

bool rw_meta_knows_quota(const struct rw_client_quota_record *r)
{
    for (int32_t i = 0; i < r->n_entity; i++)
        if (rw_quota_part_named(r->entity[i].entity_type) < 0)
            return false;
    return r->n_entity > 0 && rw_quota_key_named(r->key) >= 0;
}

static int apply_quota(struct rw_meta *meta, const struct rw_client_quota_record *r)
{
    struct rw_quota_entity entity = {0};
    if (!rw_meta_knows_quota(r))
        return RW_OK;
    for (int32_t i = 0; i < r->n_entity; i++) {
        const int part = rw_quota_part_named(r->entity[i].entity_type);
        entity.has[part] = true;
        entity.names[part] = r->entity[i].entity_name;
    }
    return rw_quotas_set(&meta->quotas, &entity, (enum rw_quota_key)rw_quota_key_named(r->key),
                         r->remove ? 0 : r->value);
}

int rw_meta_add_quota(struct rw_meta_records *list, const struct rw_quota_entity *entity,
                      enum rw_quota_key key, double value)
{
    struct rw_client_quota_record *r = rw_meta_add(list, RW_CLIENT_QUOTA_RECORD);
    if (!r || !(r->entity = rw_arena_array(list->arena, RW_QUOTA_PARTS, sizeof(*r->entity))))
        return RW_E_NOMEM;
    for (int i = 0; i < RW_QUOTA_PARTS; i++)
        if (entity->has[i])
            r->entity[r->n_entity++] = (struct rw_client_quota_record_entity){
                .entity_type = rw_str(rw_quota_part_names[i]), .entity_name = entity->names[i]};
    r->key = rw_str(rw_quota_key_names[key]);
    r->value = value;
    r->remove = value <= 0;
    return RW_OK;
}

/* ---- all three ---- */

int rw_meta_apply_security(struct rw_meta *meta, int16_t type, const void *m)
{
    const struct rw_remove_access_control_entry_record *no_acl = m;
    const struct rw_remove_user_scram_credential_record *no_user = m;
    meta->security_changes += type != RW_CLIENT_QUOTA_RECORD;
    switch (type) {
    case RW_ACCESS_CONTROL_ENTRY_RECORD:
        return apply_acl(meta, m);
    case RW_REMOVE_ACCESS_CONTROL_ENTRY_RECORD:
        rw_acls_remove(&meta->acls, no_acl->id);
        return RW_OK;
    case RW_USER_SCRAM_CREDENTIAL_RECORD:
        return apply_scram(meta, m);
    case RW_REMOVE_USER_SCRAM_CREDENTIAL_RECORD:
        remove_scram(meta, no_user->name, no_user->mechanism);
        return RW_OK;
    default:
        return apply_quota(meta, m);
    }
}

int rw_meta_snapshot_security(const struct rw_meta *meta, struct rw_meta_records *list)
{
    size_t n_acls = 0;
    const struct rw_acl_entry **acls =
        rw_acls_select(&meta->acls, &RW_ACL_FILTER_ALL, list->arena, &n_acls);
    const struct rw_meta_scram **scrams = rw_meta_scrams(meta, list->arena);
    const struct rw_quota **quotas = rw_quotas_sorted(&meta->quotas, list->arena);
    int rc = acls && scrams && quotas ? RW_OK : RW_E_NOMEM;
    for (size_t i = 0; rc == RW_OK && i < n_acls; i++)
        rc = rw_meta_add_acl(list, acls[i]->id, &acls[i]->acl);
    for (size_t i = 0; rc == RW_OK && i < meta->scrams.n; i++)
        rc = rw_meta_add_scram(list, scrams[i]);
    for (size_t i = 0; i < meta->quotas.by_entity.n; i++)
        for (enum rw_quota_key key = 0; rc == RW_OK && key < RW_QUOTA_KEYS; key++)
            if (quotas[i]->values[key] > 0)
                rc = rw_meta_add_quota(list, &quotas[i]->entity, key, quotas[i]->values[key]);
    return rc;
}

int rw_meta_copy_security(struct rw_meta *to, const struct rw_meta *from)
{
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    int rc = rw_meta_snapshot_security(from, &list);
    for (size_t i = 0; rc == RW_OK && i < list.n; i++)
        rc = rw_meta_apply_security(to, list.items[i].type, list.items[i].m);
    rw_arena_deinit(&arena);
    to->security_changes = from->security_changes;
    return rc;
}
