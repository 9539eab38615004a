/* See nodes.h. */
#include "admin/nodes.h"

#include "base/version.h"

enum { ENDPOINTS_OF_BROKERS = 1 };

struct rw_admin_request rw_build_describe_cluster(struct rw_arena *arena, unsigned with)
{
    const struct rw_describe_cluster_request m = {
        .endpoint_type = ENDPOINTS_OF_BROKERS,
        .include_fenced_brokers = with & RW_WITH_FENCED,
        .include_metadata_offset = with & RW_WITH_METADATA_OFFSET,
        .include_maintenance = with & RW_WITH_MAINTENANCE,
        .include_troubles = with & RW_WITH_FAULTS,
        .include_controllers_troubles = with & RW_WITH_CONTROLLERS_FAULTS,
        .include_http = with & RW_WITH_HTTP,
        .include_report = with & RW_WITH_REPORT,
        .include_controllers_reports = with & RW_WITH_CONTROLLERS_REPORTS};
    return rw_admin_request(arena, RW_API_DESCRIBE_CLUSTER, m.include_fenced_brokers ? 2 : 0, &m,
                            0);
}

struct rw_admin_request rw_build_list_cold_states(struct rw_arena *arena, struct rw_uuid life)
{
    const struct rw_admin_request request = rw_build_describe_cluster(arena, 0);
    struct rw_describe_cluster_request *m = request.body;
    if (m) {
        m->include_cold_states = true;
        m->cold_state_of = life;
    }
    return request;
}

struct rw_admin_request rw_build_describe_cluster_operations(struct rw_arena *arena)
{
    const struct rw_admin_request request = rw_build_describe_cluster(arena, 0);
    struct rw_describe_cluster_request *m = request.body;
    if (m)
        m->include_cluster_authorized_operations = true;
    return request;
}

struct rw_admin_request rw_build_describe_disks(struct rw_arena *arena, bool with_room)
{
    const struct rw_describe_log_dirs_request all = {-1, .include_room = with_room};
    return rw_admin_request(arena, RW_API_DESCRIBE_LOG_DIRS, 5, &all, 0);
}

struct rw_admin_request rw_build_describe_sizes(struct rw_arena *arena, struct rw_str topic,
                                                int32_t partitions)
{
    return rw_build_describe_sizes_of(arena,
                                      &(struct rw_topic_spec){topic, .partitions = partitions}, 1);
}

struct rw_admin_request rw_build_describe_sizes_of(struct rw_arena *arena,
                                                   const struct rw_topic_spec *topics, int32_t n)
{
    int32_t most = 0;
    for (int32_t i = 0; i < n; i++)
        most = topics[i].partitions > most ? topics[i].partitions : most;
    int32_t *indexes = rw_admin_rows(arena, most, sizeof(*indexes)); /* the topics share them */
    struct rw_describe_log_dirs_request_topic *rows = rw_admin_rows(arena, n, sizeof(*rows));
    struct rw_admin_request request = rw_build_describe_disks(arena, false);
    struct rw_describe_log_dirs_request *m = request.body;
    if (!m || !indexes || !rows) {
        request.body = NULL;
        return request;
    }
    for (int32_t i = 0; i < most; i++)
        indexes[i] = i;
    for (int32_t i = 0; i < n; i++)
        rows[i] = (struct rw_describe_log_dirs_request_topic){topics[i].name, topics[i].partitions,
                                                              indexes};
    m->topics = rows;
    m->n_topics = n;
    return request;
}

struct rw_admin_request rw_build_list_features(struct rw_arena *arena)
{
    const struct rw_api_versions_request m = {.client_software_name = RW_STR_LIT("rollway"),
                                              .client_software_version =
                                                  RW_STR_LIT(ROLLWAY_VERSION)};
    return rw_admin_request(arena, RW_API_API_VERSIONS, 4, &m, 0);
}

struct rw_admin_request rw_build_unregister(struct rw_arena *arena, int32_t broker)
{
    const struct rw_unregister_broker_request m = {.broker_id = broker};
    return rw_admin_request(arena, RW_API_UNREGISTER_BROKER, 0, &m, 0);
}
