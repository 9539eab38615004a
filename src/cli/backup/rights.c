/* A cluster's ACLs, quotas and users. The answers lie in the list's arena, so the records point
 * into them. */
#include "cli/backup/cluster.h"

#include <inttypes.h>
#include "cli/backup/users.h"
#include "log/checkpoint.h"
#include "os/os.h"
#include "tls/seal.h"
#include "wire/error.h"

enum { ANY = 1 }; /* in a filter of ACLs */

static int add_acl(struct rw_meta_records *list,
                   const struct rw_describe_acls_response_resource *of,
                   const struct rw_describe_acls_response_acl *acl)
{
    uint8_t id[16] = {0};
    struct rw_access_control_entry_record *r = rw_meta_add(list, RW_ACCESS_CONTROL_ENTRY_RECORD);
    if (!r)
        return RW_E_NOMEM;
    rw_store_be32(id + 12, (uint32_t)list->n); /* it only has to be unique */
    *r = (struct rw_access_control_entry_record){.id = rw_uuid_v4(id),
                                                 .resource_type = of->resource_type,
                                                 .resource_name = of->resource_name,
                                                 .pattern_type = of->pattern_type,
                                                 .principal = acl->principal,
                                                 .host = acl->host,
                                                 .operation = acl->operation,
                                                 .permission_type = acl->permission_type};
    return RW_OK;
}

static int add_acls(struct rw_cli_client *client, struct rw_meta_records *list)
{
    const struct rw_describe_acls_request all = {.resource_type_filter = ANY,
                                                 .resource_name_filter = RW_STR_NULL,
                                                 .pattern_type_filter = ANY,
                                                 .principal_filter = RW_STR_NULL,
                                                 .host_filter = RW_STR_NULL,
                                                 .operation = ANY,
                                                 .permission_type = ANY};
    void *response = NULL;
    const int rc = rw_cli_client_call(client, RW_ANY_NODE, RW_API_DESCRIBE_ACLS, INT16_MAX, &all,
                                      list->arena, &response);
    const struct rw_describe_acls_response *m = response;
    if (rc || m->error_code == RW_KERR_SECURITY_DISABLED)
        return rc;
    if (m->error_code)
        return rw_client_fail_kafka(&client->err, m->error_code, NULL, 0, "the ACLs");
    for (int32_t i = 0; i < m->n_resources; i++)
        for (int32_t k = 0; k < m->resources[i].n_acls; k++)
            if (add_acl(list, &m->resources[i], &m->resources[i].acls[k]))
                return rw_client_no_memory(&client->err);
    return RW_OK;
}

static int add_quota(struct rw_meta_records *list,
                     const struct rw_describe_client_quotas_response_entry *e)
{
    struct rw_client_quota_record_entity *entity =
        rw_arena_array(list->arena, (size_t)e->n_entity + 1, sizeof(*entity));
    if (!entity)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < e->n_entity; i++)
        entity[i] = (struct rw_client_quota_record_entity){.entity_type = e->entity[i].entity_type,
                                                           .entity_name = e->entity[i].entity_name};
    for (int32_t i = 0; i < e->n_values; i++) {
        struct rw_client_quota_record *r = rw_meta_add(list, RW_CLIENT_QUOTA_RECORD);
        if (!r)
            return RW_E_NOMEM;
        *r = (struct rw_client_quota_record){.entity = entity,
                                             .n_entity = e->n_entity,
                                             .key = e->values[i].key,
                                             .value = e->values[i].value};
    }
    return RW_OK;
}

static int add_quotas(struct rw_cli_client *client, struct rw_meta_records *list)
{
    const struct rw_describe_client_quotas_request all = {0};
    void *response = NULL;
    const int rc = rw_cli_client_call(client, RW_ANY_NODE, RW_API_DESCRIBE_CLIENT_QUOTAS, INT16_MAX,
                                      &all, list->arena, &response);
    const struct rw_describe_client_quotas_response *m = response;
    if (rc)
        return rc;
    if (m->error_code)
        return rw_client_fail_kafka(&client->err, m->error_code, NULL, 0, "the quotas");
    for (int32_t i = 0; i < m->n_entries; i++)
        if (add_quota(list, &m->entries[i]))
            return rw_client_no_memory(&client->err);
    return RW_OK;
}

/* A broker leaves out in silence the topics that a caller may not see. Who may see a topic of any
 * name is told that it does not exist. */
static int check_sight(struct rw_cluster_copy *c)
{
    struct rw_cluster *cluster = c->client->cluster;
    char text[32];
    const char *name = text;
    (void)snprintf(text, sizeof(text), "%016" PRIx64, rw_rand_u64(rw_os_env()->rand));
    const int rc = rw_cluster_refresh(cluster, &name, 1, false, &c->client->err);
    const struct rw_topic *t = rw_cluster_topic(cluster, name);
    if (rc || !t || t->error != RW_KERR_TOPIC_AUTHORIZATION_FAILED)
        return rc;
    return rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                                  RW_LEFT_OUT_HIDDEN "; a super user sees all");
}

int rw_cluster_copy_rights(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    int rc = add_acls(c->client, list);
    rc = rc ? rc : add_quotas(c->client, list);
    return rc ? rc : check_sight(c);
}

/* ---- users ---- */

static int count_users(struct rw_cli_client *client, int32_t *ret_n)
{
    const struct rw_describe_user_scram_credentials_request all = {.n_users = -1};
    struct rw_arena arena;
    void *response = NULL;
    rw_arena_init(&arena, 0);
    int rc = rw_cli_client_call(client, RW_ANY_NODE, RW_API_DESCRIBE_USER_SCRAM_CREDENTIALS,
                                INT16_MAX, &all, &arena, &response);
    const struct rw_describe_user_scram_credentials_response *m = response;
    if (!rc && m->error_code)
        rc = rw_client_fail_kafka(&client->err, m->error_code, NULL, 0, "the users");
    if (!rc)
        *ret_n = m->n_results;
    rw_arena_deinit(&arena);
    return rc;
}

static int write_sealed(struct rw_cluster_copy *c, const struct rw_buf *lines)
{
    const struct rw_env *env = rw_os_env();
    struct rw_buf sealed = {0};
    struct rw_path path;
    struct rw_err err;
    int rc = rw_seal(env->rand, rw_str(rw_buf_cstr(&c->passphrase)), rw_slice(lines->p, lines->n),
                     &sealed, &err);
    if (rc) {
        rw_client_fail(&c->client->err, rc, "the users cannot be encrypted: %s", err.text);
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
    int32_t n = 0;
    int rc = count_users(c->client, &n);
    if (rc || n <= 0)
        return rc;
    if (c->passphrase.n == 0)
        return rw_cluster_copy_remark(
            c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_USERS " (%d), because no --passphrase-file was given",
            n);
    rc = rw_backup_fetch_users(c->client, &lines);
    if (rc == RW_E_UNSUPPORTED)
        rc = rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_USERS " (%d), because %s", n,
                                    c->client->err.text);
    else if (!rc)
        *ret_is_written = (rc = write_sealed(c, &lines)) == RW_OK;
    rw_buf_deinit(&lines);
    return rc;
}
