/* What the clients of the old cluster rely on: ACLs, quotas, and the offsets of groups. */
#include "cli/cold/restore.h"
#include "client/group_offsets.h"

enum { ACLS_AT_ONCE = 1000 };

static int create_acls(struct rw_restore *r, const struct rw_cold_state_acl *acls, int32_t n)
{
    const struct rw_create_acls_request request = {
        .n_creations = n,
        .creations = rw_arena_array(r->arena, (size_t)n, sizeof(*request.creations))};
    void *response;
    if (!request.creations)
        return rw_cli_out_of_memory(r->cli);
    for (int32_t i = 0; i < n; i++)
        request.creations[i] =
            (struct rw_create_acls_request_creation){.resource_type = acls[i].resource_type,
                                                     .resource_name = acls[i].resource_name,
                                                     .resource_pattern_type = acls[i].pattern_type,
                                                     .principal = acls[i].principal,
                                                     .host = acls[i].host,
                                                     .operation = acls[i].operation,
                                                     .permission_type = acls[i].permission_type};
    const int rc = rw_cli_controller_call(r->client, RW_API_CREATE_ACLS, INT16_MAX, &request,
                                          r->arena, NULL, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_create_acls_response *m = response;
    for (int32_t i = 0; i < m->n_results; i++) {
        if (m->results[i].error_code == RW_KERR_SECURITY_DISABLED)
            return rw_cli_fail(r->cli, RW_EXIT_FAILED,
                               "give its brokers an authorizer, or pass --no-acls",
                               "the old cluster had ACLs, and this one would let everybody read");
        if (m->results[i].error_code)
            return rw_cli_client_fail_kafka(r->client, m->results[i].error_code,
                                            m->results[i].error_message, "an ACL");
    }
    return RW_EXIT_OK;
}

static int set_quota(struct rw_restore *r, const struct rw_cold_state_quota *q)
{
    struct rw_alter_client_quotas_request_op op = {.key = q->key, .value = q->value};
    struct rw_alter_client_quotas_request_entry entry = {
        .n_entity = q->n_entity,
        .entity = rw_arena_array(r->arena, (size_t)q->n_entity + 1, sizeof(*entry.entity)),
        .n_ops = 1,
        .ops = &op};
    const struct rw_alter_client_quotas_request request = {.n_entries = 1, .entries = &entry};
    void *response;
    if (!entry.entity)
        return rw_cli_out_of_memory(r->cli);
    for (int32_t i = 0; i < q->n_entity; i++)
        entry.entity[i] = (struct rw_alter_client_quotas_request_entity){q->entity[i].entity_type,
                                                                         q->entity[i].entity_name};
    const int rc = rw_cli_controller_call(r->client, RW_API_ALTER_CLIENT_QUOTAS, INT16_MAX,
                                          &request, r->arena, NULL, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_alter_client_quotas_response *m = response;
    return m->n_entries == 1 && m->entries->error_code
               ? rw_cli_client_fail_kafka(r->client, m->entries->error_code,
                                          m->entries->error_message, "a quota")
               : RW_EXIT_OK;
}

int rw_restore_acls_and_quotas(struct rw_restore *r)
{
    const struct rw_cold_state *s = &r->state;
    int status = RW_EXIT_OK;
    for (int32_t i = 0; !status && i < s->n_acls; i += ACLS_AT_ONCE)
        status = create_acls(r, s->acls + i,
                             s->n_acls - i < ACLS_AT_ONCE ? s->n_acls - i : ACLS_AT_ONCE);
    for (int32_t i = 0; !status && i < s->n_quotas; i++)
        status = set_quota(r, &s->quotas[i]);
    return status;
}

/* ---- groups ---- */

static struct rw_restored_topic *topic_named(struct rw_restore *r, struct rw_str name)
{
    for (int32_t i = 0; i < r->n_topics; i++)
        if (rw_str_eq(r->topics[i].was->name, name))
            return &r->topics[i];
    return NULL;
}

/* An offset beyond the restored end would make the group skip new records. */
static int add_position(struct rw_restore *r, const struct rw_restored_topic *t,
                        const struct rw_cold_state_offset *was, struct rw_positions *list)
{
    struct rw_position *p = rw_positions_add(list, r->arena, was->topic, was->partition);
    if (!p || (was->metadata.n > 0 && !(p->metadata = rw_arena_cstr(r->arena, was->metadata))))
        return rw_client_no_memory(&r->client->err);
    p->offset = was->offset < t->ends[was->partition] ? was->offset : t->ends[was->partition];
    return RW_OK;
}

/* What the group has committed in this cluster stays. */
static int restore_group(struct rw_restore *r, const struct rw_cold_state_group *was)
{
    const char *name = rw_arena_cstr(r->arena, was->group_id);
    struct rw_positions has = {0}, gets = {0};
    struct rw_restored_topic *t = NULL;
    if (!name)
        return rw_cli_out_of_memory(r->cli);
    struct rw_remote_group g = rw_remote_group(r->client->cluster, name);
    int rc = rw_committed_list(&g, r->arena, &has, &r->client->err);
    rc = rc == RW_E_NOT_FOUND ? RW_OK : rc;
    for (int32_t i = 0; !rc && i < was->n_offsets; i++) {
        const struct rw_cold_state_offset *o = &was->offsets[i];
        if ((i == 0 || !rw_str_eq(o->topic, o[-1].topic)) && (t = topic_named(r, o->topic)))
            t->groups++;
        if (t && o->partition >= 0 && o->partition < t->was->n_partitions && o->offset >= 0 &&
            !rw_positions_find(&has, o->topic, o->partition))
            rc = add_position(r, t, o, &gets);
    }
    rw_positions_sort(&gets);
    if (!rc && gets.n > 0)
        rc = rw_committed_store(&g, NULL, &gets, r->arena, &r->client->err);
    return rc ? rw_cli_client_fail(r->client, rc) : RW_EXIT_OK;
}

int rw_restore_groups(struct rw_restore *r)
{
    int status = RW_EXIT_OK;
    for (int32_t i = 0; i < r->state.n_groups && !rw_cli_interrupted(); i++)
        if (restore_group(r, &r->state.groups[i]))
            status = RW_EXIT_PARTLY;
    return rw_cli_interrupted() ? RW_EXIT_INTERRUPTED : status;
}
