/* A cluster's ACLs, quotas and users. The answers lie in the list's arena, so the records point
 * into them. */
#include "backup/create/cluster.h"

#include "backup/ask.h"
#include "log/format/checkpoint.h"
#include "meta/schemas.h"
#include "tls/seal.h"

int rw_cluster_copy_describe(struct rw_cluster_copy *c, struct rw_source *s)
{
    s->admin = c->admin;
    s->required = s->copied;
    s->is_kafka = c->is_kafka;
    const int rc = rw_source_describe(s);
    const char *warning;
    for (int at = 0; !rc && (warning = rw_source_next_warning(s, &at));)
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "%s", warning);
    return rc;
}

static void add_acl(struct rw_meta_records *list, const struct rw_acl *acl)
{
    uint8_t id[16] = {0};
    struct rw_access_control_entry_record *r = rw_meta_add(list, RW_ACCESS_CONTROL_ENTRY_RECORD);
    rw_store_be32(id + 12, (uint32_t)list->n); /* it only has to be unique */
    *r = (struct rw_access_control_entry_record){.id = rw_uuid_v4(id),
                                                 .resource_type = acl->resource,
                                                 .resource_name = acl->name,
                                                 .pattern_type = acl->pattern,
                                                 .principal = acl->principal,
                                                 .host = acl->host,
                                                 .operation = acl->operation,
                                                 .permission_type = acl->permission};
}

static void add_quota(struct rw_meta_records *list, const struct rw_saved_quota *q)
{
    struct rw_client_quota_record_entity *entity =
        rw_admin_rows(list->arena, q->n_whose, sizeof(*entity));
    struct rw_client_quota_record *r = rw_meta_add(list, RW_CLIENT_QUOTA_RECORD);
    for (int32_t i = 0; i < q->n_whose; i++)
        entity[i] = (struct rw_client_quota_record_entity){.entity_type = q->whose[i].name,
                                                           .entity_name = q->whose[i].value};
    *r = (struct rw_client_quota_record){
        .entity = entity, .n_entity = q->n_whose, .key = q->key, .value = q->value};
}

int rw_cluster_copy_check_reserved(struct rw_cluster_copy *c, struct rw_arena *arena)
{
    struct rw_source s = {.arena = arena, .copied = RW_STATE(ALERT_RULES)};
    int rc = rw_cluster_copy_describe(c, &s);
    rc = rc ? rc : rw_source_probe_topic(&s, RW_STATE_SCHEMAS, RW_SCHEMAS_TOPIC, &(bool){true});
    c->skips_alerts |= s.outcomes[RW_STATE_ALERT_RULES] == RW_STATE_DENIED;
    c->skips_schemas |= s.outcomes[RW_STATE_SCHEMAS] == RW_STATE_DENIED;
    return rc;
}

int rw_cluster_copy_rights(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    struct rw_source s = {.arena = list->arena,
                          .copied = RW_STATE(OFFSETS_TOPIC) | RW_STATE(ACLS) | RW_STATE(QUOTAS) |
                                    RW_STATE(HIDDEN_TOPICS)};
    const int rc = rw_cluster_copy_describe(c, &s);
    if (rc)
        return rc;
    for (size_t i = 0; i < s.access.n_acls; i++)
        add_acl(list, &s.access.acls[i]);
    for (size_t i = 0; i < s.access.n_quotas; i++)
        add_quota(list, &s.access.quotas[i]);
    return RW_OK;
}

/* ---- users ---- */

static int write_sealed(struct rw_cluster_copy *c, const struct rw_buf *lines)
{
    const struct rw_env *env = c->files->env;
    struct rw_buf sealed = {0};
    struct rw_path path;
    struct rw_err err;
    int rc = rw_seal(env->rand, rw_str(rw_buf_cstr(&c->passphrase)), rw_slice(lines->p, lines->n),
                     &sealed, &err);
    if (rc) {
        rw_client_fail(c->admin->err, rc, "the users cannot be encrypted: %s", err.text);
    } else {
        rc = rw_path_join(&path, c->stage.s, RW_BACKUP_USERS, NULL);
        rc = rc ? rc : rw_file_replace(env, path.s, sealed.p, sealed.n, true);
        rc = rc ? rw_cluster_copy_cannot_write(c, rc) : RW_OK;
    }
    rw_buf_deinit(&sealed);
    return rc;
}

int rw_cluster_copy_users(struct rw_cluster_copy *c, bool *ret_is_written)
{
    struct rw_buf lines = {0};
    struct rw_arena arena = {0};
    struct rw_source s = {.arena = &arena, .copied = RW_STATE(USERS)};
    int rc = rw_cluster_copy_describe(c, &s);
    const int32_t n = s.n_users;
    rw_arena_deinit(&arena);
    if (rc || n <= 0)
        return rc;
    if (c->skips_users) {
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_USERS ", because of --no-users");
        return RW_OK;
    }
    if (c->passphrase.n == 0) {
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                               RW_LEFT_OUT_USERS " (%d), because no --passphrase-file was given",
                               n);
        return RW_OK;
    }
    rc = rw_backup_fetch_users(c->admin, &lines);
    if (rc == RW_E_UNSUPPORTED) {
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_USERS " (%d), because %s", n,
                               c->admin->err->text);
        rc = RW_OK;
    } else if (!rc) {
        *ret_is_written = (rc = write_sealed(c, &lines)) == RW_OK;
    }
    rw_buf_deinit(&lines);
    return rc;
}
