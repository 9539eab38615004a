/* One DescribeConfigs request for the three settings that decide it. */
#include "client/retention.h"

#include "admin/settings.h"
#include "base/assert.h"
#include "base/units.h"

static bool read_age_limit(const struct rw_describe_configs_response_resource *topic,
                           int64_t *ret_limit_ms)
{
    const struct rw_str policy = rw_settings_value(topic, "cleanup.policy");
    int64_t ms = -1;
    if (!policy.p || !rw_units_parse_int(rw_settings_value(topic, "retention.ms"), &ms))
        return false;
    const bool deletes = memmem(policy.p, (size_t)policy.n, "delete", strlen("delete")) != NULL;
    const bool keeps_timestamps =
        !rw_str_is(rw_settings_value(topic, "message.timestamp.type"), "LogAppendTime");
    *ret_limit_ms = deletes && keeps_timestamps && ms >= 0 ? ms : -1;
    return true;
}

bool rw_topic_age_limit(struct rw_cluster *c, const char *topic, int64_t *ret_limit_ms)
{
    struct rw_str keys[] = {RW_STR_LIT("retention.ms"), RW_STR_LIT("cleanup.policy"),
                            RW_STR_LIT("message.timestamp.type")};
    const struct rw_settings_query query = {RW_OF_TOPIC(topic), keys, RW_COUNT(keys)};
    struct rw_client_err err;
    struct rw_arena arena;
    void *response = NULL;
    rw_arena_init(&arena, 0);
    const struct rw_admin_request r = rw_build_describe_settings(&arena, &query, 1, 0);
    const int rc = r.body ? rw_cluster_call(c, RW_ANY_NODE, r.api_key, r.version, r.body, false,
                                            &arena, &response, &err)
                          : RW_E_NOMEM;
    const struct rw_describe_configs_response *m = response;
    const bool found = !rc && m->n_results == 1 && read_age_limit(m->results, ret_limit_ms);
    rw_arena_deinit(&arena);
    return found;
}
