/* See queues.h. */
#include "cli/group/queues.h"

#include <string.h>
#include "base/assert.h"
#include "cli/admin/describe_configs.h"
#include "wire/error.h"

enum { SOURCE_GROUP = 8 }; /* of a setting: the group's own */

static bool is_of_queues(struct rw_str key)
{
    static const char *const prefixes[] = {"share.", "errors.deadletterqueue.", "rollway.retry."};
    for (size_t i = 0; i < RW_COUNT(prefixes); i++)
        if ((size_t)key.n > strlen(prefixes[i]) &&
            memcmp(key.p, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

int rw_group_has_queue_settings(struct rw_cli_client *client, const char *group,
                                struct rw_arena *arena, bool *ret_has)
{
    struct rw_describe_configs_request_resource resource = {.resource_type = RW_RESOURCE_GROUP,
                                                            .resource_name = rw_str(group),
                                                            .n_configuration_keys = -1};
    struct rw_describe_configs_request request = {.n_resources = 1, .resources = &resource};
    void *response;
    int rc = rw_cli_client_call(client, RW_ANY_NODE, RW_API_DESCRIBE_CONFIGS, INT16_MAX, &request,
                                arena, &response);
    if (rc != RW_OK)
        return rc;
    /* A broker that refuses the question has no share groups. */
    const struct rw_describe_configs_response *m = response;
    *ret_has = false;
    for (int32_t i = 0; m->n_results == 1 && i < m->results->n_configs; i++)
        *ret_has |= m->results->configs[i].config_source == SOURCE_GROUP &&
                    is_of_queues(m->results->configs[i].name);
    return RW_OK;
}

int rw_group_check_whole_topics(struct rw_cli_client *client, const struct rw_positions *list)
{
    int rc = RW_OK;
    for (int i = 0; rc == RW_OK && i < list->n; i += rw_positions_of_topic(list, i)) {
        struct rw_topic *t = NULL;
        rc = rw_cluster_get_topic(client->cluster, list->v[i].topic, false, &t, &client->err);
        if (rc == RW_OK && rw_positions_of_topic(list, i) < t->n_partitions)
            rc = rw_client_fail(
                &client->err, RW_E_INVAL,
                "a share group's offsets are deleted for whole topics: use --topic %s",
                list->v[i].topic);
    }
    return rc;
}

static int16_t deletion_error(const void *response)
{
    const struct rw_delete_share_group_offsets_response *m = response;
    int16_t error = m->error_code;
    for (int32_t i = 0; !error && i < m->n_responses; i++)
        error = m->responses[i].error_code;
    return error;
}

int rw_group_delete_queues(struct rw_remote_group *g, const struct rw_positions *list,
                           struct rw_arena *arena, struct rw_client_err *err)
{
    static const struct rw_remote_group_api api = {RW_API_DELETE_SHARE_GROUP_OFFSETS, 0,
                                                   deletion_error};
    struct rw_delete_share_group_offsets_request request = {.group_id = rw_str(g->name)};
    void *response;
    request.topics = rw_arena_array(arena, (size_t)list->n + 1, sizeof(*request.topics));
    if (!request.topics)
        return rw_client_no_memory(err);
    for (int i = 0; i < list->n; i += rw_positions_of_topic(list, i))
        request.topics[request.n_topics++].topic_name = rw_str(list->v[i].topic);
    return rw_remote_group_call(g, &api, &request, arena, &response, err);
}
