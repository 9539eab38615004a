/* See ask.h. */
#include "backup/ask.h"

#include "base/base64.h"
#include "base/text.h"
#include "wire/backup.h"

enum rw_config_scope rw_backup_scope_of(int8_t resource_type)
{
    return resource_type == RW_RESOURCE_TOPIC   ? RW_SCOPE_TOPIC
           : resource_type == RW_RESOURCE_GROUP ? RW_SCOPE_GROUP
                                                : RW_SCOPE_BROKER;
}

/* Rollway reports its own keys only if the request names them. */
static void name_all_keys(struct rw_settings_query *asked, struct rw_arena *arena)
{
    const enum rw_config_scope scope = rw_backup_scope_of(asked->of.type);
    size_t n;
    const struct rw_config_key *keys = rw_config_table(&n);
    asked->keys = rw_arena_array(arena, n, sizeof(*asked->keys));
    for (size_t i = 0; i < n; i++)
        if (keys[i].scope == scope)
            asked->keys[asked->n_keys++] = rw_str(keys[i].name);
}

/* Kafka may reorder the results. */
static bool restore_order(struct rw_describe_configs_response *m, const struct rw_resource *of,
                          int32_t n)
{
    for (int32_t i = 0; i < n; i++) {
        int32_t k = i;
        while (k < m->n_results && !rw_str_eq(m->results[k].resource_name, of[i].name))
            k++;
        if (k >= m->n_results)
            return false;
        const struct rw_describe_configs_response_resource found = m->results[k];
        m->results[k] = m->results[i];
        m->results[i] = found;
    }
    return true;
}

int rw_source_describe_settings(struct rw_admin *a, struct rw_settings_batch batch,
                                struct rw_arena *arena,
                                const struct rw_describe_configs_response_resource **ret_results)
{
    if (batch.n == 0)
        return RW_OK;
    struct rw_settings_query query = {.of = *batch.of};
    struct rw_settings_query *queries = rw_admin_rows(arena, batch.n, sizeof(query));
    void *response = NULL;
    if (!batch.is_kafka)
        name_all_keys(&query, arena);
    for (int32_t i = 0; i < batch.n; i++) {
        queries[i] = query;
        queries[i].of = batch.of[i];
    }
    const int rc = rw_admin_ask(a, batch.node,
                                rw_build_describe_settings(arena, queries, batch.n, 0), &response);
    if (rc)
        return rc;
    *ret_results = ((const struct rw_describe_configs_response *)response)->results;
    return restore_order(response, batch.of, batch.n)
               ? RW_OK
               : rw_client_fail(a->err, RW_E_BROKER, "a broker omits settings from its response");
}

int rw_source_check_settings(struct rw_admin *a,
                             const struct rw_describe_configs_response_resource *result)
{
    const struct rw_str name = result->resource_name;
    return result->error_code
               ? rw_client_fail(a->err, RW_E_BROKER, "cannot describe the settings of '%.*s': %s",
                                name.n, name.p, rw_kerr_name(result->error_code))
               : RW_OK;
}

int rw_backup_describe_settings(struct rw_admin *a, int32_t node, struct rw_resource of,
                                struct rw_arena *arena,
                                const struct rw_describe_configs_response_resource **ret_settings)
{
    const struct rw_settings_batch one = {node, &of, .n = 1};
    const int rc = rw_source_describe_settings(a, one, arena, ret_settings);
    return rc ? rc : rw_source_check_settings(a, *ret_settings);
}

static enum rw_setting_origin origin_of(int8_t type, int8_t source)
{
    const int own = type == RW_RESOURCE_TOPIC   ? RW_SOURCE_TOPIC
                    : type == RW_RESOURCE_GROUP ? RW_SOURCE_GROUP
                                                : RW_SOURCE_DYNAMIC_DEFAULT_BROKER;
    return source == own                 ? RW_SETTING_IS_OWN
           : source == RW_SOURCE_DEFAULT ? RW_SETTING_IS_BUILT_IN
                                         : RW_SETTING_IS_TOLD;
}

void rw_source_known_settings(const struct rw_describe_configs_response_resource *result,
                              struct rw_arena *arena, struct rw_known_settings *into)
{
    *into =
        (struct rw_known_settings){rw_admin_rows(arena, result->n_configs, sizeof(*into->at)), 0};
    for (int32_t i = 0; i < result->n_configs; i++) {
        const struct rw_describe_configs_response_config *k = &result->configs[i];
        into->at[into->n++] = (struct rw_known_setting){
            k->name, k->value, origin_of(result->resource_type, k->config_source)};
    }
}

int rw_backup_fetch_users(struct rw_admin *a, struct rw_buf *out)
{
    const struct rw_settings_query asked = {.of = {RW_RESOURCE_SCRAM_KEYS, RW_STR_LIT("")}};
    struct rw_arena arena;
    const struct rw_describe_configs_response_resource *keys = NULL;
    rw_arena_init(&arena, 0);
    int rc = rw_admin_ask_settings(a, RW_ANY_NODE, asked, &arena, &keys);
    if (!rc && keys->error_code == RW_KERR_INVALID_REQUEST)
        rc = rw_client_fail(a->err, RW_E_UNSUPPORTED,
                            "this broker version cannot export SCRAM credentials");
    else if (!rc && keys->error_code)
        rc = rw_client_fail_kafka(a->err, keys->error_code, NULL, 0,
                                  "the users' SCRAM credentials, which need Alter on the cluster");
    for (int32_t i = 0; !rc && i < keys->n_configs; i++) {
        const struct rw_str line = keys->configs[i].value;
        rw_buf_printf(out, "%.*s\n", line.n > 0 ? line.n : 0, line.p);
    }
    rw_arena_deinit(&arena);
    return rc;
}

static int parse_line(struct rw_str line, struct rw_buf *bytes, struct rw_meta_records *list)
{
    struct rw_meta_record record;
    rw_buf_clear(bytes);
    if (rw_base64_decode(RW_BASE64_STANDARD, line, bytes))
        return RW_E_CORRUPT;
    /* The record points into it. */
    const char *kept =
        rw_arena_cstr(list->arena, (struct rw_str){(const char *)bytes->p, (int32_t)bytes->n});
    const int rc = rw_meta_record_decode(rw_slice(kept, bytes->n), list->arena, &record);
    if (rc || record.type != RW_USER_SCRAM_CREDENTIAL_RECORD)
        return rc ? rc : RW_E_CORRUPT;
    struct rw_user_scram_credential_record *added = rw_meta_add(list, record.type);
    *added = *(const struct rw_user_scram_credential_record *)record.m;
    return RW_OK;
}

int rw_backup_parse_users(struct rw_str lines, struct rw_meta_records *list)
{
    struct rw_buf bytes = {0};
    int rc = RW_OK;
    while (!rc && lines.n > 0)
        rc = parse_line(rw_text_cut(&lines, '\n'), &bytes, list);
    rw_buf_deinit(&bytes);
    return rc;
}
