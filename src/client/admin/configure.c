/* See configure.h. */
#include "client/admin/configure.h"

#include "base/order.h"

#define READING "read the cluster's settings"

int rw_admin_ask_settings(struct rw_admin *a, int32_t node, struct rw_settings_query query,
                          struct rw_arena *arena,
                          const struct rw_describe_configs_response_resource **ret_settings)
{
    void *response = NULL;
    const int rc =
        rw_admin_ask(a, node, rw_build_describe_settings(arena, &query, 1, 0), &response);
    const struct rw_describe_configs_response *m = response;
    if (rc)
        return rc;
    if (m->n_results != 1)
        return rw_client_fail(a->err, RW_E_BROKER, "a broker omits settings from its response");
    *ret_settings = m->results;
    return RW_OK;
}

int rw_admin_settings(struct rw_admin *a, int32_t node, struct rw_settings_query query,
                      const char *what, struct rw_arena *arena,
                      const struct rw_describe_configs_response_resource **ret_settings)
{
    void *response = NULL;
    const int rc =
        rw_admin_demand(a, node, rw_build_describe_settings(arena, &query, 1, 0), what, &response);
    if (!rc)
        *ret_settings = ((const struct rw_describe_configs_response *)response)->results;
    return rc;
}

int rw_admin_settings_of_broker(struct rw_admin *a, int32_t broker, struct rw_arena *arena,
                                const struct rw_describe_configs_response_resource **ret_settings)
{
    const struct rw_settings_query all = {.of = rw_of_broker(arena, broker)};
    return rw_admin_settings(a, broker, all, READING, arena, ret_settings);
}

int rw_admin_settings_of_all(struct rw_admin *a, int32_t asked, struct rw_arena *arena,
                             const struct rw_describe_configs_response_resource **ret_settings)
{
    const struct rw_settings_query all = {.of = RW_OF_ALL_BROKERS};
    return rw_admin_settings(a, asked, all, READING, arena, ret_settings);
}

int rw_admin_settings_of_topics(struct rw_admin *a, struct rw_str *keys, int32_t n_keys,
                                struct rw_arena *arena,
                                const struct rw_describe_configs_response **ret_settings)
{
    const struct rw_cluster *c = a->cluster;
    struct rw_settings_query *queries = rw_admin_rows(arena, c->n_topics, sizeof(*queries));
    void *response = NULL;
    if (!queries)
        return rw_client_no_memory(a->err);
    for (int i = 0; i < c->n_topics; i++)
        queries[i] = (struct rw_settings_query){RW_OF_TOPIC(c->topics[i]->name), keys, n_keys};
    struct rw_admin_request request = rw_build_describe_settings(arena, queries, c->n_topics, 0);
    request.is_harmless = rw_error_is_overtaken;
    const int rc = rw_admin_demand(a, RW_ANY_NODE, request, READING, &response);
    if (!rc)
        *ret_settings = response;
    return rc;
}

int rw_admin_alter_settings(struct rw_admin *a, struct rw_resource of,
                            const struct rw_pair *settings, int32_t n, const char *what,
                            struct rw_arena *arena)
{
    struct rw_setting_change *changes = rw_admin_rows(arena, n, sizeof(*changes));
    if (!changes)
        return rw_client_no_memory(a->err);
    for (int32_t i = 0; i < n; i++)
        changes[i] = rw_setting_becomes(of, settings[i].name, settings[i].value);
    return rw_admin_demand(a, RW_CONTROLLER, rw_build_alter_settings(arena, changes, n, false),
                           what, NULL);
}

int rw_admin_apply_changes(struct rw_admin *a, const struct rw_setting_change *changes, int32_t n,
                           struct rw_arena *arena)
{
    int rc = RW_OK;
    for (int32_t i = 0; !rc && i < n; i += RW_ADMIN_AT_ONCE) {
        struct rw_admin_request request = rw_build_alter_settings(
            arena, changes + i, (int32_t)rw_min(n - i, RW_ADMIN_AT_ONCE), false);
        request.is_harmless = rw_error_is_overtaken;
        rc = rw_admin_demand(a, RW_CONTROLLER, request, "change the cluster's settings", NULL);
    }
    return rc;
}
