/* The ACLs, quotas and users of a running cluster. */
#include "backup/source/source.h"

#include <stdlib.h>
#include "admin/access.h"

static int compare_acls(const void *a, const void *b)
{
    return rw_acl_compare(a, b);
}

int rw_source_ask_acls(struct rw_source *s)
{
    struct rw_saved_access *into = &s->access;
    void *response = NULL;
    size_t n = 0;
    const int rc = rw_admin_ask(s->admin, RW_ANY_NODE,
                                rw_build_describe_acls(s->arena, &RW_ACL_FILTER_ALL), &response);
    const struct rw_describe_acls_response *m = response;
    if (rc || m->error_code == RW_KERR_SECURITY_DISABLED)
        return rc;
    if (m->error_code)
        return rw_client_fail_kafka(s->admin->err, m->error_code, NULL, 0,
                                    "the ACLs, which need Describe on the cluster");
    for (int32_t i = 0; i < m->n_resources; i++)
        n += (size_t)m->resources[i].n_acls;
    into->acls = rw_arena_array(s->arena, n + 1, sizeof(*into->acls));
    for (int32_t i = 0; i < m->n_resources; i++) {
        const struct rw_describe_acls_response_resource *of = &m->resources[i];
        for (int32_t k = 0; k < of->n_acls; k++)
            into->acls[into->n_acls++] =
                (struct rw_acl){of->resource_type,     of->pattern_type,
                                of->acls[k].operation, of->acls[k].permission_type,
                                of->resource_name,     of->acls[k].principal,
                                of->acls[k].host};
    }
    qsort(into->acls, n, sizeof(*into->acls), compare_acls);
    return RW_OK;
}

int rw_source_ask_quotas(struct rw_source *s)
{
    struct rw_saved_access *into = &s->access;
    void *response = NULL;
    size_t n = 0;
    const int rc = rw_admin_demand(s->admin, RW_ANY_NODE, rw_build_describe_quotas(s->arena),
                                   "the quotas", &response);
    const struct rw_describe_client_quotas_response *m = response;
    if (rc)
        return rc;
    for (int32_t i = 0; i < m->n_entries; i++)
        n += (size_t)m->entries[i].n_values;
    into->quotas = rw_arena_array(s->arena, n + 1, sizeof(*into->quotas));
    for (int32_t i = 0; i < m->n_entries; i++) {
        const struct rw_describe_client_quotas_response_entry *e = &m->entries[i];
        struct rw_pair *whose = rw_admin_rows(s->arena, e->n_entity, sizeof(*whose));
        for (int32_t k = 0; k < e->n_entity; k++)
            whose[k] = (struct rw_pair){e->entity[k].entity_type, e->entity[k].entity_name};
        for (int32_t k = 0; k < e->n_values; k++)
            into->quotas[into->n_quotas++] =
                (struct rw_saved_quota){whose, e->n_entity, e->values[k].key, e->values[k].value};
    }
    return RW_OK;
}

int rw_source_count_users(struct rw_source *s)
{
    void *response = NULL;
    const int rc = rw_admin_demand(s->admin, RW_ANY_NODE, rw_build_describe_users(s->arena),
                                   "the users", &response);
    const struct rw_describe_user_scram_credentials_response *m = response;
    s->n_users = rc ? 0 : m->n_results;
    return rc;
}
