/* What a generation has besides topics. A user or a setting that the cluster has stays as it is:
 * the nodes and this command may be logged in with it. */
#include "cli/backup/cluster_restore.h"

#include "base/text.h"
#include "cli/admin/describe_configs.h"
#include "cli/backup/cluster.h"
#include "cli/backup/users.h"
#include "cli/cold/restore.h"
#include "cli/move/settings.h"
#include "meta/group_configs.h"
#include "meta/security.h"

enum { FOR_ALL_BROKERS = 3, OWN_OF_GROUP = 8 }; /* sources of a setting */
enum { CHECKS_MAX = 30 };

typedef struct rw_user_scram_credential_record user_keys;

/* ---- users ---- */

/* NULL: none. mechanism 0: any. */
static const user_keys *find_user(const struct rw_meta_records *list, struct rw_str name,
                                  int8_t mechanism)
{
    for (size_t i = 0; i < list->n; i++) {
        const user_keys *u = list->items[i].m;
        if (rw_str_eq(u->name, name) && (!mechanism || u->mechanism == mechanism))
            return u;
    }
    return NULL;
}

static bool are_same(const user_keys *a, const user_keys *b)
{
    return a && b && a->stored_key.n == b->stored_key.n &&
           memcmp(a->stored_key.p, b->stored_key.p, a->stored_key.n) == 0;
}

static int fetch_users(struct rw_cluster_restore *r, struct rw_meta_records *ret_list)
{
    struct rw_buf lines = {0};
    *ret_list = (struct rw_meta_records){.arena = r->arena};
    int rc = rw_backup_fetch_users(r->client, &lines);
    if (!rc && (rc = rw_backup_parse_users(rw_str(rw_buf_cstr(&lines)), ret_list)) != RW_OK)
        rw_client_fail(&r->client->err, rc, "the cluster's users: %s", rw_code_text(rc));
    rw_buf_deinit(&lines);
    return rc ? rw_cli_client_fail(r->client, rc) : RW_EXIT_OK;
}

/* A password for one mechanism must not come back beside a newer one for the other. */
static bool has_other_password(const struct rw_cluster_restore *r,
                               const struct rw_meta_records *present, struct rw_str name)
{
    const user_keys *u = find_user(present, name, 0);
    return u && !are_same(u, find_user(&r->users, name, u->mechanism));
}

static int add_user(struct rw_cluster_restore *r, const user_keys *u)
{
    const size_t n = u->stored_key.n + u->server_key.n;
    uint8_t *keys = rw_arena_alloc(r->arena, n + 1);
    struct rw_alter_user_scram_credentials_request_upsertion upsertion = {
        u->name, u->mechanism, u->iterations, u->salt, {keys, n}};
    const struct rw_alter_user_scram_credentials_request request = {.n_upsertions = 1,
                                                                    .upsertions = &upsertion};
    const char *what = rw_arena_printf(r->arena, "the user %.*s", u->name.n, u->name.p);
    void *response = NULL;
    if (!keys || !what)
        return rw_cli_out_of_memory(r->cli);
    memcpy(keys, u->stored_key.p, u->stored_key.n);
    memcpy(keys + u->stored_key.n, u->server_key.p, u->server_key.n);
    const int rc = rw_cli_client_call(r->client, RW_ANY_NODE, RW_API_ALTER_USER_SCRAM_CREDENTIALS,
                                      INT16_MAX, &request, r->arena, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_alter_user_scram_credentials_response *m = response;
    return m->n_results == 1 && m->results->error_code
               ? rw_cli_client_fail_kafka(r->client, m->results->error_code,
                                          m->results->error_message, what)
               : RW_EXIT_OK;
}

/* Apache Kafka's controller would take the two keys for a salted password. */
static int check_user(struct rw_cluster_restore *r, const user_keys *wanted)
{
    for (int attempt = 0;; attempt++) {
        struct rw_meta_records present;
        const int status = fetch_users(r, &present);
        const user_keys *u = status ? NULL : find_user(&present, wanted->name, wanted->mechanism);
        if (status || are_same(u, wanted))
            return status;
        if (u || attempt == CHECKS_MAX || rw_cluster_backoff(r->client->cluster, attempt))
            return rw_cli_fail(r->cli, RW_EXIT_FAILED,
                               "set that user's password anew, and go on with --no-users",
                               "the controller has not stored the keys of %.*s as they were",
                               wanted->name.n, wanted->name.p);
    }
}

static int restore_users(struct rw_cluster_restore *r)
{
    struct rw_meta_records present = {0};
    bool is_checked = false;
    int status = r->users.n > 0 ? fetch_users(r, &present) : RW_EXIT_OK;
    for (size_t i = 0; !status && i < r->users.n; i++) {
        const user_keys *u = r->users.items[i].m;
        if (has_other_password(r, &present, u->name)) {
            if (u == find_user(&r->users, u->name, 0))
                rw_cli_note(r->cli, "the user %.*s exists, and keeps its password", u->name.n,
                            u->name.p);
        } else if (!find_user(&present, u->name, u->mechanism)) {
            status = add_user(r, u);
            status = status || is_checked ? status : check_user(r, u);
            is_checked = true;
        }
    }
    return status;
}

/* ---- ACLs and quotas, in the form of a state in the bucket ---- */

static bool add_quota(struct rw_cold_state *s, const struct rw_client_quota_record *q,
                      struct rw_arena *arena)
{
    struct rw_cold_state_quota *to = &s->quotas[s->n_quotas++];
    *to = (struct rw_cold_state_quota){
        .entity = rw_arena_array(arena, (size_t)q->n_entity + 1, sizeof(*to->entity)),
        .key = q->key,
        .value = q->value};
    for (; to->entity && to->n_entity < q->n_entity; to->n_entity++)
        to->entity[to->n_entity] = (struct rw_cold_state_entity){
            q->entity[to->n_entity].entity_type, q->entity[to->n_entity].entity_name};
    return to->entity;
}

static int restore_acls_and_quotas(struct rw_cluster_restore *r)
{
    struct rw_restore as_cold = {.cli = r->cli, .client = r->client, .arena = r->arena};
    struct rw_cold_state *s = &as_cold.state;
    struct rw_meta_records list = {.arena = r->arena};
    bool fine = rw_meta_snapshot_security(&r->meta, &list) == RW_OK &&
                (s->acls = rw_arena_array(r->arena, list.n + 1, sizeof(*s->acls))) &&
                (s->quotas = rw_arena_array(r->arena, list.n + 1, sizeof(*s->quotas)));
    for (size_t i = 0; fine && i < list.n; i++) {
        const struct rw_access_control_entry_record *a = list.items[i].m;
        if (list.items[i].type == RW_CLIENT_QUOTA_RECORD)
            fine = add_quota(s, list.items[i].m, r->arena);
        else if (list.items[i].type == RW_ACCESS_CONTROL_ENTRY_RECORD)
            s->acls[s->n_acls++] = (struct rw_cold_state_acl){
                a->resource_type, a->resource_name, a->pattern_type,   a->principal,
                a->host,          a->operation,     a->permission_type};
    }
    return fine ? rw_restore_acls_and_quotas(&as_cold) : rw_cli_out_of_memory(r->cli);
}

/* ---- settings ---- */

/* These tell whose the objects in the bucket are. */
static bool is_about_old_cluster(struct rw_str key)
{
    return rw_str_is(key, "rollway.cold.restored.ms") ||
           rw_str_is(key, "rollway.cold.taken.over.ms");
}

static int add_settings(struct rw_cluster_restore *r, struct rw_meta_resource of, int8_t source,
                        const struct rw_pair *had, size_t n_had)
{
    const struct rw_describe_configs_response_resource *present = NULL;
    struct rw_pair *gets = rw_arena_array(r->arena, n_had + 1, sizeof(*gets));
    size_t n = 0;
    if (!gets)
        return rw_cli_out_of_memory(r->cli);
    const int rc = rw_backup_describe_settings(r->client, RW_ANY_NODE, of, r->arena, &present);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    for (size_t i = 0; i < n_had; i++) {
        const char *key = rw_arena_cstr(r->arena, had[i].name);
        if (!key)
            return rw_cli_out_of_memory(r->cli);
        const struct rw_describe_configs_response_config *k = rw_settings_find(present, key);
        if ((!k || k->config_source != source) && !is_about_old_cluster(had[i].name))
            gets[n++] = had[i];
    }
    return n > 0 ? rw_cluster_restore_alter(r, of, gets, n) : RW_EXIT_OK;
}

static int restore_settings(struct rw_cluster_restore *r)
{
    const struct rw_meta_broker_configs *all =
        rw_meta_broker_configs(&r->meta, RW_META_ALL_BROKERS);
    const struct rw_meta_resource brokers = {RW_RESOURCE_BROKER, .name = RW_STR_LIT("")};
    const struct rw_meta_group_configs *g;
    int status =
        all ? add_settings(r, brokers, FOR_ALL_BROKERS, all->configs, all->n_configs) : RW_EXIT_OK;
    for (size_t at = 0; !status && (g = rw_map_next(&r->meta.group_configs, &at));)
        status = add_settings(r, (struct rw_meta_resource){RW_RESOURCE_GROUP, .name = g->group},
                              OWN_OF_GROUP, g->configs, g->n_configs);
    return status;
}

/* ACLs come first, so that no record is readable without them. */
int rw_cluster_restore_access(struct rw_cluster_restore *r)
{
    int status = rw_cli_has(r->cli, "no-acls") ? RW_EXIT_OK : restore_acls_and_quotas(r);
    status = status ? status : restore_users(r);
    return status ? status : restore_settings(r);
}
