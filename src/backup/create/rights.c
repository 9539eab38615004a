/* A cluster's ACLs, quotas and users. The answers lie in the list's arena, so the records point
 * into them. */
#include "backup/create/cluster.h"

#include <inttypes.h>
#include "admin/access.h"
#include "admin/topics.h"
#include "backup/ask.h"
#include "log/checkpoint.h"
#include "meta/alerts.h"
#include "meta/schemas.h"
#include "tls/seal.h"
#include "wire/error.h"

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

static int add_acls(struct rw_admin *admin, struct rw_meta_records *list)
{
    void *response = NULL;
    const int rc = rw_admin_ask(admin, RW_ANY_NODE,
                                rw_build_describe_acls(list->arena, &RW_ACL_FILTER_ALL), &response);
    const struct rw_describe_acls_response *m = response;
    if (rc || m->error_code == RW_KERR_SECURITY_DISABLED)
        return rc;
    if (m->error_code)
        return rw_client_fail_kafka(admin->err, m->error_code, NULL, 0, "the ACLs");
    for (int32_t i = 0; i < m->n_resources; i++)
        for (int32_t k = 0; k < m->resources[i].n_acls; k++)
            if (add_acl(list, &m->resources[i], &m->resources[i].acls[k]))
                return rw_client_no_memory(admin->err);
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

static int add_quotas(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    struct rw_admin *admin = c->admin;
    void *response = NULL;
    const int rc = rw_admin_demand(admin, RW_ANY_NODE,
                                   rw_build_describe_quotas(list->arena), "the quotas", &response);
    const struct rw_describe_client_quotas_response *m = response;
    if (rc == RW_E_UNSUPPORTED)
        return rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                                      "any quotas, which Kafka lists only from 2.6 on");
    if (rc)
        return rc;
    for (int32_t i = 0; i < m->n_entries; i++)
        if (add_quota(list, &m->entries[i]))
            return rw_client_no_memory(admin->err);
    return RW_OK;
}

/* ---- what this user cannot see ---- */

/* A name that the ACL applies to. Null: no memory. */
static struct rw_str name_under(const struct rw_access_control_entry_record *acl,
                                const char *unused, struct rw_arena *arena)
{
    const struct rw_str name = acl->resource_name;
    if (acl->pattern_type == RW_ACL_LITERAL)
        return rw_str_is(name, "*") ? rw_str(unused) : name;
    return rw_str(rw_arena_printf(arena, "%.*s%s", name.n, name.p, unused));
}

/* One name that no ACL has, and one for each ACL of topics. */
static bool list_probes(struct rw_rand *rand, const struct rw_meta_records *list, struct rw_str *names, int32_t *n)
{
    const char *unused =
        rw_arena_printf(list->arena, "%016" PRIx64, rw_rand_u64(rand));
    if (!unused)
        return false;
    names[(*n)++] = rw_str(unused);
    for (size_t i = 0; i < list->n; i++) {
        const struct rw_access_control_entry_record *acl = list->items[i].m;
        if (list->items[i].type != RW_ACCESS_CONTROL_ENTRY_RECORD ||
            acl->resource_type != RW_ON_TOPIC)
            continue;
        const struct rw_str name = name_under(acl, unused, list->arena);
        if (name.n < 0)
            return false;
        /* These two have remarks of their own. */
        if (!rw_str_is(name, RW_ALERTS_TOPIC) && !rw_str_is(name, RW_SCHEMAS_TOPIC))
            names[(*n)++] = name;
    }
    return true;
}

/* A broker leaves out in silence the topics that a caller may not see, but refuses a question for
 * such a name, whether or not it exists. `list` has the ACLs. */
static int check_sight(struct rw_cluster_copy *c, const struct rw_meta_records *list)
{
    struct rw_str *names = rw_arena_array(list->arena, list->n + 1, sizeof(*names));
    int32_t n = 0;
    void *response = NULL;
    if (!names || !list_probes(c->files->env->rand, list, names, &n))
        return rw_client_no_memory(c->admin->err);
    const int rc = rw_admin_ask(c->admin, RW_ANY_NODE,
                                rw_build_describe_topics(list->arena, names, n, false), &response);
    const struct rw_metadata_response *m = response;
    for (int32_t i = 0; !rc && i < m->n_topics; i++)
        if (m->topics[i].error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED)
            return rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                                          RW_LEFT_OUT_HIDDEN "; a super user sees all");
    return rc;
}

/* Operators and the authors of rules see such a topic, but need not be able to read it. */
static int check_reserved(struct rw_cluster_copy *c, struct rw_arena *arena, const char *name,
                          const char *left_out, bool *skips)
{
    const int32_t needed = 1 << RW_OP_READ | 1 << RW_OP_DESCRIBE_CONFIGS;
    const struct rw_str topic = rw_str(name);
    void *response = NULL;
    if (*skips)
        return RW_OK;
    int rc = rw_admin_ask(c->admin, RW_ANY_NODE,
                          rw_build_describe_topics(arena, &topic, 1, true), &response);
    if (rc == RW_E_UNSUPPORTED) /* Kafka tells the operations from 2.3 on */
        rc = rw_admin_ask(c->admin, RW_ANY_NODE,
                          rw_build_describe_topics(arena, &topic, 1, false), &response);
    const struct rw_metadata_response *m = response;
    if (rc || m->n_topics != 1)
        return rc;
    const int32_t allowed = m->topics->topic_authorized_operations; /* negative: not told */
    *skips = m->topics->error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED ||
             (!m->topics->error_code && allowed >= 0 && (allowed & needed) != needed);
    if (!*skips)
        return RW_OK;
    return rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                                  "%s: this user may not read %s; `rollway acl allow USER read "
                                  "describe-configs --topic %s` allows it",
                                  left_out, name, name);
}

int rw_cluster_copy_check_reserved(struct rw_cluster_copy *c, struct rw_arena *arena)
{
    const int rc = check_reserved(c, arena, RW_ALERTS_TOPIC, RW_LEFT_OUT_ALERTS, &c->skips_alerts);
    return rc ? rc
              : check_reserved(c, arena, RW_SCHEMAS_TOPIC, RW_LEFT_OUT_SCHEMAS, &c->skips_schemas);
}

int rw_cluster_copy_rights(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    int rc = add_acls(c->admin, list);
    rc = rc ? rc : add_quotas(c, list);
    return rc ? rc : check_sight(c, list);
}

/* ---- users ---- */

static int count_users(struct rw_admin *admin, int32_t *ret_n)
{
    struct rw_arena arena;
    void *response = NULL;
    rw_arena_init(&arena, 0);
    int rc = rw_admin_demand(admin, RW_ANY_NODE, rw_build_describe_users(&arena),
                             "the users", &response);
    const struct rw_describe_user_scram_credentials_response *m = response;
    if (!rc)
        *ret_n = m->n_results;
    rw_arena_deinit(&arena);
    return rc;
}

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
    int32_t n = 0;
    int rc = count_users(c->admin, &n);
    if (rc == RW_E_UNSUPPORTED)
        return rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT,
                                      RW_LEFT_OUT_USERS ", which Kafka lists only from 2.7 on");
    if (rc || n <= 0)
        return rc;
    if (c->passphrase.n == 0)
        return rw_cluster_copy_remark(
            c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_USERS " (%d), because no --passphrase-file was given",
            n);
    rc = rw_backup_fetch_users(c->admin, &lines);
    if (rc == RW_E_UNSUPPORTED)
        rc = rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_USERS " (%d), because %s", n,
                                    c->admin->err->text);
    else if (!rc)
        *ret_is_written = (rc = write_sealed(c, &lines)) == RW_OK;
    rw_buf_deinit(&lines);
    return rc;
}
