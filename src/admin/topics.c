/* See topics.h. */
#include "admin/topics.h"

#include "base/assert.h"

static bool fill_creation(struct rw_arena *arena, const struct rw_topic_spec *t,
                          struct rw_create_topics_request_topic *row)
{
    *row = (struct rw_create_topics_request_topic){
        t->name, t->partitions, t->replicas, .n_configs = t->n_settings,
        .configs = rw_admin_rows(arena, t->n_settings, sizeof(*row->configs))};
    for (int32_t i = 0; row->configs && i < t->n_settings; i++)
        row->configs[i] =
            (struct rw_create_topics_request_config){t->settings[i].name, t->settings[i].value};
    return row->configs;
}

struct rw_admin_request rw_build_create_topics(struct rw_arena *arena,
                                               const struct rw_topic_spec *topics, int32_t n,
                                               bool is_dry)
{
    const struct rw_create_topics_request m = {n, rw_admin_rows(arena, n, sizeof(*m.topics)),
                                               RW_ADMIN_ANSWER_MS, is_dry};
    bool fine = m.topics;
    for (int32_t i = 0; fine && i < n; i++)
        fine = fill_creation(arena, &topics[i], &m.topics[i]);
    return rw_admin_request(arena, RW_API_CREATE_TOPICS, 7, fine ? &m : NULL, n);
}

struct rw_admin_request rw_build_add_partitions(struct rw_arena *arena,
                                                const struct rw_topic_spec *topics, int32_t n,
                                                bool is_dry)
{
    const struct rw_create_partitions_request m = {n, rw_admin_rows(arena, n, sizeof(*m.topics)),
                                                   RW_ADMIN_ANSWER_MS, is_dry};
    for (int32_t i = 0; m.topics && i < n; i++)
        m.topics[i] = (struct rw_create_partitions_request_topic){
            topics[i].name, topics[i].partitions, .n_assignments = -1};
    return rw_admin_request(arena, RW_API_CREATE_PARTITIONS, 3, m.topics ? &m : NULL, n);
}

struct rw_admin_request rw_build_delete_topics(struct rw_arena *arena, const struct rw_str *names,
                                               int32_t n, enum rw_erasure erasure)
{
    const struct rw_delete_topics_request m = {.n_topic_names = n,
                                               .topic_names =
                                                   rw_admin_copy(arena, names, n, sizeof(*names)),
                                               .timeout_ms = RW_ADMIN_ANSWER_MS,
                                               .erasure = (int8_t)erasure};
    return rw_admin_request(arena, RW_API_DELETE_TOPICS, 5, m.topic_names ? &m : NULL, n);
}

struct rw_admin_request rw_build_erase_topics(struct rw_arena *arena, const struct rw_uuid *ids,
                                              int32_t n, enum rw_erasure erasure)
{
    const struct rw_delete_topics_request m = {n, rw_admin_rows(arena, n, sizeof(*m.topics)),
                                               .timeout_ms = RW_ADMIN_ANSWER_MS,
                                               .erasure = (int8_t)erasure};
    for (int32_t i = 0; m.topics && i < n; i++)
        m.topics[i] = (struct rw_delete_topics_request_topic){RW_STR_NULL, ids[i]};
    return rw_admin_request(arena, RW_API_DELETE_TOPICS, 6, m.topics ? &m : NULL, n);
}

struct rw_admin_request rw_build_list_deleted_topics(struct rw_arena *arena)
{
    return rw_admin_request(arena, RW_API_LIST_DELETED_TOPICS, 0,
                            &(struct rw_list_deleted_topics_request){0}, 0);
}

struct rw_admin_request rw_build_undelete_topic(struct rw_arena *arena, struct rw_str name,
                                                struct rw_uuid id, struct rw_str new_name)
{
    const struct rw_undelete_topic_request m = {name, id, new_name, RW_ADMIN_ANSWER_MS};
    return rw_admin_request(arena, RW_API_UNDELETE_TOPIC, 0, &m, 0);
}

struct rw_admin_request rw_build_delete_records(struct rw_arena *arena,
                                                const struct rw_admin_partition *list, int32_t n)
{
    struct rw_delete_records_request m = {0, rw_admin_rows(arena, n, sizeof(*m.topics)),
                                          RW_ADMIN_ANSWER_MS};
    struct rw_delete_records_request_partition *rows =
        m.topics ? rw_admin_rows(arena, n, sizeof(*rows)) : NULL;
    for (int32_t i = 0; rows && i < n; i++)
        rows[i] =
            (struct rw_delete_records_request_partition){list[i].index, .offset = list[i].offset};
    for (int32_t i = 0; rows && i < n; i += m.topics[m.n_topics++].n_partitions)
        m.topics[m.n_topics] = (struct rw_delete_records_request_topic){
            list[i].topic, rw_admin_of_topic(list + i, n - i), rows + i};
    return rw_admin_request(arena, RW_API_DELETE_RECORDS, 2, rows ? &m : NULL, n);
}

struct rw_admin_request rw_build_give_up(struct rw_arena *arena, struct rw_admin_partition p,
                                         int64_t end)
{
    const struct rw_admin_partition nothing = {p.topic, p.index, .offset = 0};
    const struct rw_admin_request request = rw_build_delete_records(arena, &nothing, 1);
    struct rw_delete_records_request *m = request.body;
    RW_ASSERT(p.offset >= 0 && p.offset < end);
    if (m) {
        m->timeout_ms = 0;
        m->topics->partitions->damage_from = p.offset;
        m->topics->partitions->damage_below = end;
    }
    return request;
}

struct rw_admin_request rw_build_describe_topics(struct rw_arena *arena, const struct rw_str *names,
                                                 int32_t n, bool with_permissions)
{
    const struct rw_metadata_request m = {n, rw_admin_rows(arena, n < 0 ? 0 : n, sizeof(*m.topics)),
                                          .include_topic_authorized_operations = with_permissions};
    for (int32_t i = 0; m.topics && i < n; i++)
        m.topics[i].name = names[i];
    return rw_admin_request(arena, RW_API_METADATA, 12, m.topics ? &m : NULL, 0);
}

struct rw_admin_request rw_build_describe_partition(struct rw_arena *arena, struct rw_str topic,
                                                    int32_t index)
{
    const struct rw_describe_topic_partitions_request_topic row = {topic};
    const struct rw_describe_topic_partitions_request_cursor cursor = {topic, index};
    const struct rw_describe_topic_partitions_request m = {
        .n_topics = 1,
        .topics = rw_admin_copy(arena, &row, 1, sizeof(row)),
        .response_partition_limit = 1,
        .cursor = rw_admin_copy(arena, &cursor, 1, sizeof(cursor))};
    return rw_admin_request(arena, RW_API_DESCRIBE_TOPIC_PARTITIONS, 0,
                            m.topics && m.cursor ? &m : NULL, 1);
}
