/* A restored topic must behave as it did, whatever the defaults of its new cluster are. Above all
 * it must keep its records as long. */
#include "base/assert.h"
#include "cli/cold/restore.h"

enum { RESOURCE_TOPIC = 2, RESOURCE_BROKER = 4, SET = 0, ANSWER_MS = 25000 };

int rw_restore_set_key(struct rw_restore *r, const char *topic, const char *key,
                       struct rw_str value)
{
    struct rw_incremental_alter_configs_request_config change = {
        .name = rw_str(key), .config_operation = SET, .value = value};
    struct rw_incremental_alter_configs_request_resource resource = {
        .resource_type = topic ? RESOURCE_TOPIC : RESOURCE_BROKER,
        .resource_name = rw_str(topic ? topic : ""),
        .n_configs = 1,
        .configs = &change};
    const struct rw_incremental_alter_configs_request request = {.n_resources = 1,
                                                                 .resources = &resource};
    void *response;
    const int rc = rw_cli_controller_call(r->client, RW_API_INCREMENTAL_ALTER_CONFIGS, INT16_MAX,
                                          &request, r->arena, NULL, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_incremental_alter_configs_response *m = response;
    return m->n_responses == 1 && m->responses->error_code
               ? rw_cli_client_fail_kafka(r->client, m->responses->error_code,
                                          m->responses->error_message, topic ? topic : key)
               : RW_EXIT_OK;
}

int rw_restore_get_key(struct rw_restore *r, const char *topic, const char *key,
                       struct rw_str *ret_value)
{
    struct rw_str name = rw_str(key);
    struct rw_describe_configs_request_resource resource = {.resource_type = RESOURCE_TOPIC,
                                                            .resource_name = rw_str(topic),
                                                            .n_configuration_keys = 1,
                                                            .configuration_keys = &name};
    const struct rw_describe_configs_request request = {.n_resources = 1, .resources = &resource};
    void *response;
    const int rc = rw_cli_client_call(r->client, RW_ANY_NODE, RW_API_DESCRIBE_CONFIGS, INT16_MAX,
                                      &request, r->arena, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_describe_configs_response *m = response;
    if (m->n_results == 1 && m->results->error_code)
        return rw_cli_client_fail_kafka(r->client, m->results->error_code,
                                        m->results->error_message, topic);
    *ret_value =
        m->n_results == 1 && m->results->n_configs == 1 ? m->results->configs->value : RW_STR_NULL;
    return RW_EXIT_OK;
}

static struct rw_str value_among(const struct rw_cold_state_config *all, int32_t n,
                                 struct rw_str key)
{
    for (int32_t i = 0; i < n; i++)
        if (rw_str_eq(all[i].name, key))
            return all[i].value;
    return RW_STR_NULL;
}

/* ---- a new topic ---- */

static bool has_key(const struct rw_create_topics_request_topic *topic, struct rw_str key)
{
    for (int32_t i = 0; i < topic->n_configs; i++)
        if (rw_str_eq(topic->configs[i].name, key))
            return true;
    return false;
}

static bool would_have(const struct rw_create_topics_response_topic *tried,
                       const struct rw_cold_state_config *wanted)
{
    for (int32_t i = 0; tried && i < tried->n_configs; i++)
        if (rw_str_eq(tried->configs[i].name, wanted->name))
            return rw_str_eq(tried->configs[i].value, wanted->value);
    return false;
}

/* With fewer replicas than before, the topic would take no writes. */
static bool asks_too_much(const struct rw_create_topics_request_topic *topic,
                          const struct rw_cold_state_config *wanted)
{
    int64_t n;
    return rw_str_is(wanted->name, "min.insync.replicas") &&
           rw_units_parse_int(wanted->value, &n) && n > topic->replication_factor;
}

/* A state of 0.3.0 does not tell the defaults. Then nothing is deleted that the topic does not ask
 * for itself. */
int rw_restore_add_defaults(struct rw_restore *r, struct rw_create_topics_request_topic *topic)
{
    const struct rw_cold_state_config guards[RW_RESTORE_GUARDS] = {
        {RW_STR_LIT("retention.ms"), RW_STR_LIT("-1")},
        {RW_STR_LIT("retention.bytes"), RW_STR_LIT("-1")}};
    const bool is_known = r->state.n_defaults > 0;
    const struct rw_cold_state_config *defaults = is_known ? r->state.defaults : guards;
    const struct rw_create_topics_request request = {
        .n_topics = 1, .topics = topic, .timeout_ms = ANSWER_MS, .validate_only = true};
    void *response;
    const int rc = rw_cli_controller_call(r->client, RW_API_CREATE_TOPICS, INT16_MAX, &request,
                                          r->arena, NULL, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_create_topics_response *m = response;
    const struct rw_create_topics_response_topic *tried = m->n_topics == 1 ? m->topics : NULL;
    for (int32_t i = 0; i < (is_known ? r->state.n_defaults : RW_RESTORE_GUARDS); i++) {
        const struct rw_cold_state_config *d = &defaults[i];
        if (has_key(topic, d->name) || would_have(tried, d) || asks_too_much(topic, d))
            continue;
        topic->configs[topic->n_configs++] =
            (struct rw_create_topics_request_config){d->name, d->value};
        rw_cli_note(r->cli, "%.*s gets %.*s=%.*s, %s", topic->name.n, topic->name.p, d->name.n,
                    d->name.p, d->value.n, d->value.p,
                    is_known ? "which was the old cluster's default"
                             : "because the old cluster's default is not known: set it yourself");
    }
    return RW_EXIT_OK;
}

/* ---- a topic from a backup ---- */

static bool is_longer(struct rw_str limit, struct rw_str other)
{
    int64_t a, b;
    return limit.n > 0 && other.n > 0 && rw_units_parse_int(limit, &a) &&
           rw_units_parse_int(other, &b) && b >= 0 && (a < 0 || a > b);
}

int rw_restore_update_retention(struct rw_restore *r, const struct rw_restored_topic *t)
{
    static const char *const keys[] = {"retention.ms", "retention.bytes"};
    int status = RW_EXIT_OK;
    for (size_t i = 0; !status && i < RW_COUNT(keys); i++) {
        struct rw_str has = RW_STR_NULL;
        struct rw_str had = value_among(t->was->configs, t->was->n_configs, rw_str(keys[i]));
        had = had.p ? had : value_among(r->state.defaults, r->state.n_defaults, rw_str(keys[i]));
        status = rw_restore_get_key(r, t->name, keys[i], &has);
        if (status || !is_longer(had, has))
            continue;
        rw_cli_note(r->cli, "%s gets %s=%.*s, as it had in the end", t->name, keys[i], had.n,
                    had.p);
        status = rw_restore_set_key(r, t->name, keys[i], had);
    }
    return status;
}
