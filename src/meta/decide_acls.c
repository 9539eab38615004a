/* CreateAcls, DeleteAcls and DescribeAcls. */
#include "meta/decide_security.h"
#include "wire/error.h"

/* ---- CreateAcls: one that is there already is no error ---- */

static int create_acl(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                      const struct rw_acl *acl, struct rw_acls *made, struct rw_meta_records *list)
{
    if (rw_acls_has(&meta->acls, acl) || rw_acls_has(made, acl))
        return RW_OK;
    const struct rw_uuid id = policy->new_id(policy->arg);
    return rw_acls_add(made, id, acl) ? RW_E_NOMEM : rw_meta_add_acl(list, id, acl);
}

int rw_decide_create_acls(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                          const struct rw_create_acls_request *in,
                          struct rw_create_acls_response *out, struct rw_meta_records *list)
{
    struct rw_acls made = {0};
    out->results = rw_arena_array(list->arena, (size_t)in->n_creations + 1, sizeof(*out->results));
    int rc = out->results ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_creations; i++) {
        const struct rw_create_acls_request_creation *c = &in->creations[i];
        const struct rw_acl acl = {c->resource_type, c->resource_pattern_type,
                                   c->operation,     c->permission_type,
                                   c->resource_name, c->principal,
                                   c->host};
        const char *why = policy->has_authorizer ? rw_acl_problem(&acl) : RW_NO_AUTHORIZER;
        struct rw_create_acls_response_result *row = &out->results[out->n_results++];
        row->error_message = rw_str(why);
        if (why)
            row->error_code =
                policy->has_authorizer ? RW_KERR_INVALID_REQUEST : RW_KERR_SECURITY_DISABLED;
        else
            rc = create_acl(meta, policy, &acl, &made, list);
    }
    rw_acls_deinit(&made);
    return rc;
}

/* ---- DeleteAcls: one that two filters find is told twice, and removed once ---- */

static bool is_same_entry(const void *item, const void *key)
{
    return item == key;
}

static int remove_once(const struct rw_acl_entry *e, struct rw_map *removed,
                       struct rw_meta_records *list)
{
    const uint64_t hash = rw_hash(e->id.b, sizeof(e->id.b));
    if (rw_map_get(removed, hash, is_same_entry, e))
        return RW_OK;
    struct rw_remove_access_control_entry_record *r =
        rw_meta_add(list, RW_REMOVE_ACCESS_CONTROL_ENTRY_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->id = e->id;
    return rw_map_put(removed, hash, (void *)(uintptr_t)e);
}

static int delete_passing(const struct rw_meta *meta, const struct rw_acl *filter,
                          struct rw_delete_acls_response_filter_result *row, struct rw_map *removed,
                          struct rw_meta_records *list)
{
    struct rw_arena *arena = list->arena;
    size_t n = 0;
    const struct rw_acl_entry **found = rw_acls_select(&meta->acls, filter, arena, &n);
    row->matching_acls = rw_arena_array(arena, n + 1, sizeof(*row->matching_acls));
    bool fine = found && row->matching_acls;
    for (size_t i = 0; fine && i < n; i++) {
        const struct rw_acl *acl = &found[i]->acl;
        struct rw_delete_acls_response_matching_acl *to =
            &row->matching_acls[row->n_matching_acls++];
        fine = remove_once(found[i], removed, list) == RW_OK;
        *to = (struct rw_delete_acls_response_matching_acl){.error_message = RW_STR_NULL,
                                                            .resource_type = acl->resource,
                                                            .pattern_type = acl->pattern,
                                                            .operation = acl->operation,
                                                            .permission_type = acl->permission};
        to->resource_name = rw_meta_tell(arena, acl->name, &fine);
        to->principal = rw_meta_tell(arena, acl->principal, &fine);
        to->host = rw_meta_tell(arena, acl->host, &fine);
    }
    return fine ? RW_OK : RW_E_NOMEM;
}

int rw_decide_delete_acls(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                          const struct rw_delete_acls_request *in,
                          struct rw_delete_acls_response *out, struct rw_meta_records *list)
{
    struct rw_map removed = {0};
    out->filter_results =
        rw_arena_array(list->arena, (size_t)in->n_filters + 1, sizeof(*out->filter_results));
    int rc = out->filter_results ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_filters; i++) {
        const struct rw_delete_acls_request_filter *f = &in->filters[i];
        const struct rw_acl filter = {
            f->resource_type_filter, f->pattern_type_filter, f->operation,  f->permission_type,
            f->resource_name_filter, f->principal_filter,    f->host_filter};
        const char *why =
            policy->has_authorizer ? rw_acl_filter_problem(&filter) : RW_NO_AUTHORIZER;
        struct rw_delete_acls_response_filter_result *row =
            &out->filter_results[out->n_filter_results++];
        row->error_message = rw_str(why);
        if (why)
            row->error_code =
                policy->has_authorizer ? RW_KERR_INVALID_REQUEST : RW_KERR_SECURITY_DISABLED;
        else
            rc = delete_passing(meta, &filter, row, &removed, list);
    }
    rw_map_deinit(&removed);
    return rc;
}

/* ---- DescribeAcls ---- */

int rw_meta_describe_acls(const struct rw_meta *meta, const struct rw_describe_acls_request *in,
                          struct rw_describe_acls_response *out, struct rw_arena *arena)
{
    const struct rw_acl filter = {
        in->resource_type_filter, in->pattern_type_filter, in->operation,  in->permission_type,
        in->resource_name_filter, in->principal_filter,    in->host_filter};
    out->error_message = rw_str(rw_acl_filter_problem(&filter));
    if (out->error_message.n >= 0) {
        out->error_code = RW_KERR_INVALID_REQUEST;
        return RW_OK;
    }
    size_t n = 0;
    const struct rw_acl_entry **found = rw_acls_select(&meta->acls, &filter, arena, &n);
    struct rw_describe_acls_response_acl *rows = rw_arena_array(arena, n + 1, sizeof(*rows));
    struct rw_describe_acls_response_resource *r = NULL;
    out->resources = rw_arena_array(arena, n + 1, sizeof(*out->resources));
    bool fine = found && rows && out->resources;
    for (size_t i = 0; fine && i < n; i++) {
        const struct rw_acl *acl = &found[i]->acl;
        if (!r || r->resource_type != acl->resource || r->pattern_type != acl->pattern ||
            !rw_str_eq(r->resource_name, acl->name)) {
            r = &out->resources[out->n_resources++];
            r->resource_type = acl->resource;
            r->resource_name = rw_meta_tell(arena, acl->name, &fine);
            r->pattern_type = acl->pattern;
            r->acls = &rows[i];
        }
        r->n_acls++;
        rows[i].principal = rw_meta_tell(arena, acl->principal, &fine);
        rows[i].host = rw_meta_tell(arena, acl->host, &fine);
        rows[i].operation = acl->operation;
        rows[i].permission_type = acl->permission;
    }
    return fine ? RW_OK : RW_E_NOMEM;
}
