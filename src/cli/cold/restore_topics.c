/*
 * A restored topic is a new one whose rollway.cold.source names the old one. Its leaders take up
 * the old objects by themselves, and tell their ends only when they have. So do those of a topic
 * that came from a backup with its old id.
 */
#include <inttypes.h>
#include <stdio.h>
#include "base/order.h"
#include "base/text.h"
#include "cli/cold/restore.h"
#include "client/offsets.h"
#include "cold/survey.h"
#include "wire/offsets.h"

#define SOURCE_KEY "rollway.cold.source"
#define STARTS_KEY "rollway.cold.source.starts"
enum { ANSWER_MS = 25000 };
enum { STARTS_BYTES_MAX = 32767 }; /* of any setting's value */

/* The old topic's own sources, and then itself. Null: no memory. */
static struct rw_str sources_of(struct rw_restore *r, const struct rw_cold_state_topic *t)
{
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(t->topic_id, id);
    for (int32_t i = 0; i < t->n_configs; i++)
        if (rw_str_is(t->configs[i].name, SOURCE_KEY) && t->configs[i].value.n > 0)
            return rw_str(rw_arena_printf(r->arena, "%.*s,%s", t->configs[i].value.n,
                                          t->configs[i].value.p, id));
    return rw_arena_str(r->arena, id);
}

/* No object tells where such a partition was, so its start must be in the setting. */
static bool was_emptied(const struct rw_cold_state_partition *p)
{
    return p->start > 0 && p->start >= p->end;
}

static int digits_of(int64_t start)
{
    return snprintf(NULL, 0, "%" PRId64, start);
}

/* The bytes of the setting that those leave over, with a 0 for each other partition before them. */
static int64_t spare_bytes(const struct rw_cold_state_topic *t)
{
    int64_t left = STARTS_BYTES_MAX + 1, spare = left;
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const bool counts = was_emptied(&t->partitions[i]);
        left -= 1 + digits_of(counts ? t->partitions[i].start : 0);
        spare = counts ? left : spare;
    }
    return spare;
}

/* The other starts that do not fit are left to settle_partition(). With the `ends` that were found,
 * it also marks the partitions that have nothing to begin with, and last those that may be added.
 * Null: no memory. */
static struct rw_str starts_of(struct rw_restore *r, const struct rw_cold_state_topic *t,
                               const int64_t *ends)
{
    struct rw_buf text = {0};
    size_t needed = 0;
    int64_t spare = spare_bytes(t);
    for (int32_t i = 0; i < t->n_partitions + (ends != NULL); i++) {
        const bool is_added = i == t->n_partitions, is_empty = ends && (is_added || ends[i] == 0);
        int64_t start = is_empty ? RW_COLD_NO_SOURCE : rw_max(t->partitions[i].start, 0);
        if (!is_added && !was_emptied(&t->partitions[i])) {
            start = digits_of(start) - 1 <= spare ? start : 0;
            spare -= digits_of(start) - 1;
        }
        rw_buf_printf(&text, "%s%" PRId64, i ? "," : "", start);
        /* A mark at the end holds for all partitions behind it. */
        if ((ends ? !is_empty || is_added : start > 0) && text.n <= STARTS_BYTES_MAX)
            needed = text.n;
    }
    const char *starts =
        text.failed ? NULL : rw_arena_printf(r->arena, "%.*s", (int)needed, rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    return starts ? rw_str(starts) : RW_STR_NULL;
}

/* ---- the plan ---- */

static int check_existing(struct rw_restore *r, const struct rw_restored_topic *t)
{
    struct rw_str sources = RW_STR_NULL;
    const int status = rw_restore_get_key(r, t->name, SOURCE_KEY, &sources);
    if (status || (sources.p && rw_str_eq(sources, sources_of(r, t->was))))
        return status;
    return rw_cli_fail(r->cli, RW_EXIT_EXISTS,
                       "delete it, and keep producers from creating it again; or name the topics "
                       "to restore",
                       "nothing was restored, because this cluster has another topic %s", t->name);
}

static int plan_topic(struct rw_restore *r, const struct rw_cold_state_topic *was)
{
    struct rw_cluster *cluster = r->client->cluster;
    struct rw_restored_topic *t = &r->topics[r->n_topics++];
    const int64_t usual =
        was->replication_factor < cluster->n_nodes ? was->replication_factor : cluster->n_nodes;
    *t = (struct rw_restored_topic){
        .was = was,
        .name = rw_arena_cstr(r->arena, was->name),
        .ends = rw_arena_array(r->arena, (size_t)was->n_partitions + 1, sizeof(*t->ends)),
        .replicas = (int16_t)(r->args->replicas ? r->args->replicas : usual)};
    if (!t->name || !t->ends)
        return rw_cli_out_of_memory(r->cli);
    const struct rw_topic *there = rw_cluster_topic(cluster, t->name);
    t->is_same = there && rw_uuid_eq(there->id, was->topic_id);
    if (!t->is_same && spare_bytes(was) < 0) {
        char id[RW_UUID_TEXT_SIZE];
        rw_uuid_format(was->topic_id, id);
        return rw_cli_fail(r->cli, RW_EXIT_FAILED,
                           "name the other topics, and create this one with " SOURCE_KEY
                           " set to its old id; its empty partitions then begin at offset 0",
                           "nothing was restored, because %s (%s) has more partitions without "
                           "records than " STARTS_KEY " can hold the offsets of",
                           t->name, id);
    }
    t->is_new = !there || there->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (t->is_new && t->replicas < was->replication_factor)
        rw_cli_note(r->cli, "%s had %d replicas, and gets %d", t->name, was->replication_factor,
                    t->replicas);
    if (!t->is_new && there->n_partitions > 0)
        t->replicas = (int16_t)there->partitions->n_replicas;
    if (t->is_new || t->is_same)
        return RW_EXIT_OK;
    const int32_t n_partitions = there->n_partitions;
    const int status = check_existing(r, t);
    if (status || n_partitions == 0 || n_partitions >= was->n_partitions)
        return status;
    return rw_cli_fail(r->cli, RW_EXIT_EXISTS,
                       "delete it here and restore it again; or name the topics to restore",
                       "nothing was restored, because %s has got more partitions in the old "
                       "cluster since it was restored",
                       t->name);
}

static bool is_wanted(const struct rw_cold_restore_args *args, struct rw_str name)
{
    for (int i = 0; i < args->n_topics; i++)
        if (rw_str_is(name, args->topics[i]))
            return true;
    return args->n_topics == 0;
}

int rw_restore_plan_topics(struct rw_restore *r)
{
    for (int i = 0; i < r->args->n_topics && !r->args->is_optional; i++) {
        int32_t k = 0;
        while (k < r->state.n_topics && !rw_str_is(r->state.topics[k].name, r->args->topics[i]))
            k++;
        if (k == r->state.n_topics)
            return rw_cli_fail(r->cli, RW_EXIT_NOT_FOUND, "--dry without names shows the topics",
                               "that cluster had no tiered topic %s", r->args->topics[i]);
    }
    if (r->state.n_topics == 0 && !r->args->is_optional)
        return rw_cli_fail(r->cli, RW_EXIT_NOT_FOUND, "rollway cold restore --list shows others",
                           "that cluster had no tiered topic in the end");
    const int rc = rw_cluster_refresh(r->client->cluster, NULL, -1, false, &r->client->err);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    r->topics = rw_arena_array(r->arena, (size_t)r->state.n_topics + 1, sizeof(*r->topics));
    int status = r->topics ? RW_EXIT_OK : rw_cli_out_of_memory(r->cli);
    for (int32_t i = 0; r->topics && !status && i < r->state.n_topics; i++)
        if (is_wanted(r->args, r->state.topics[i].name))
            status = plan_topic(r, &r->state.topics[i]);
    return status || r->n_topics > 0 ? status : RW_EXIT_NOT_FOUND;
}

/* ---- carrying it out ---- */

/* Throttles name brokers of the old cluster. */
static bool is_carried_over(struct rw_str key)
{
    return !rw_str_is(key, SOURCE_KEY) && !rw_str_is(key, STARTS_KEY) &&
           !rw_str_is(key, RW_TAKE_OVER_KEY) &&
           !rw_str_is(key, "leader.replication.throttled.replicas") &&
           !rw_str_is(key, "follower.replication.throttled.replicas");
}

static int create_topic(struct rw_restore *r, const struct rw_restored_topic *t)
{
    struct rw_create_topics_request_topic topic = {
        .name = t->was->name,
        .num_partitions = t->was->n_partitions,
        .replication_factor = t->replicas,
        .configs = rw_arena_array(
            r->arena,
            (size_t)(t->was->n_configs + rw_max(r->state.n_defaults, RW_RESTORE_GUARDS)) + 2,
            sizeof(*topic.configs))};
    const struct rw_create_topics_request request = {
        .n_topics = 1, .topics = &topic, .timeout_ms = ANSWER_MS};
    const struct rw_str sources = sources_of(r, t->was), starts = starts_of(r, t->was, NULL);
    void *response;
    if (!topic.configs || !sources.p || !starts.p)
        return rw_cli_out_of_memory(r->cli);
    for (const struct rw_cold_state_config *c = t->was->configs;
         c < t->was->configs + t->was->n_configs; c++)
        if (is_carried_over(c->name))
            topic.configs[topic.n_configs++] =
                (struct rw_create_topics_request_config){c->name, c->value};
    topic.configs[topic.n_configs++] =
        (struct rw_create_topics_request_config){RW_STR_LIT(SOURCE_KEY), sources};
    if (starts.n > 0)
        topic.configs[topic.n_configs++] =
            (struct rw_create_topics_request_config){RW_STR_LIT(STARTS_KEY), starts};
    const int status = rw_restore_add_defaults(r, &topic);
    if (status)
        return status;
    const int rc = rw_cli_controller_call(r->client, RW_API_CREATE_TOPICS, INT16_MAX, &request,
                                          r->arena, NULL, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_create_topics_response *m = response;
    return m->n_topics == 1 && m->topics->error_code
               ? rw_cli_client_fail_kafka(r->client, m->topics->error_code,
                                          m->topics->error_message, t->name)
               : RW_EXIT_OK;
}

/* What has changed since the backup, as far as records depend on it. */
static int update_topic(struct rw_restore *r, const struct rw_restored_topic *t)
{
    const struct rw_topic *there = rw_cluster_topic(r->client->cluster, t->name);
    struct rw_create_partitions_request_topic topic = {
        .name = t->was->name, .count = t->was->n_partitions, .n_assignments = -1};
    const struct rw_create_partitions_request request = {
        .n_topics = 1, .topics = &topic, .timeout_ms = ANSWER_MS};
    void *response;
    const int status = rw_restore_update_retention(r, t);
    if (status || there->n_partitions >= topic.count)
        return status;
    const int rc = rw_cli_controller_call(r->client, RW_API_CREATE_PARTITIONS, INT16_MAX, &request,
                                          r->arena, NULL, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_create_partitions_response *m = response;
    return m->n_results == 1 && m->results->error_code
               ? rw_cli_client_fail_kafka(r->client, m->results->error_code,
                                          m->results->error_message, t->name)
               : RW_EXIT_OK;
}

/* An object can have records below the start that the old partition had. */
static int delete_records(struct rw_restore *r, const struct rw_restored_topic *t, int32_t index,
                          int32_t leader, int64_t start)
{
    struct rw_delete_records_request_partition partition = {.partition_index = index,
                                                            .offset = start};
    struct rw_delete_records_request_topic topic = {
        .name = t->was->name, .n_partitions = 1, .partitions = &partition};
    const struct rw_delete_records_request request = {
        .n_topics = 1, .topics = &topic, .timeout_ms = ANSWER_MS};
    void *response;
    const int rc = rw_cli_client_call(r->client, leader, RW_API_DELETE_RECORDS, INT16_MAX, &request,
                                      r->arena, &response);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_delete_records_response *m = response;
    return m->n_topics == 1 && m->topics->n_partitions == 1 && m->topics->partitions->error_code
               ? rw_cli_client_fail_kafka(r->client, m->topics->partitions->error_code, RW_STR_NULL,
                                          t->name)
               : RW_EXIT_OK;
}

/* The start of a topic that was there is left alone: it may have new records at those offsets. */
static int settle_partition(struct rw_restore *r, struct rw_restored_topic *t,
                            const struct rw_offset_lookup *first)
{
    const int32_t i = first->partition;
    const struct rw_cold_state_partition *was = &t->was->partitions[i];
    const int64_t end = t->ends[i], wanted = was->start < end ? was->start : end;
    const int64_t start = t->is_new && wanted > first->offset ? wanted : first->offset;
    const int64_t last_had = end > was->start ? end : was->start;
    t->records += end - start;
    if (was->end > last_had) {
        t->missing += was->end - last_had;
        rw_cli_note(r->cli, "%s-%d: %s lacks the offsets %" PRId64 " to %" PRId64, t->name, i,
                    t->is_new || t->is_same ? "the bucket" : "the earlier restore", last_had,
                    was->end - 1);
    }
    if (was->start >= 0 && first->offset > was->start)
        rw_cli_note(r->cli, "%s-%d: it began at offset %" PRId64 ", and now begins at %" PRId64,
                    t->name, i, was->start, first->offset);
    if (start < was->start)
        rw_cli_note(r->cli, "%s-%d: the old cluster had deleted the offsets below %" PRId64,
                    t->name, i, was->start);
    return start > first->offset
               ? delete_records(r, t, i, first->topic->partitions[i].leader, start)
               : RW_EXIT_OK;
}

static int await_records(struct rw_restore *r, struct rw_restored_topic *t)
{
    struct rw_cluster *cluster = r->client->cluster;
    struct rw_client_err *err = &r->client->err;
    const int32_t n = t->was->n_partitions;
    struct rw_offset_lookup *lookups = rw_arena_array(r->arena, (size_t)n + 1, sizeof(*lookups));
    struct rw_topic *topic = NULL;
    int rc = lookups ? RW_E_NOT_FOUND : rw_client_no_memory(err);
    for (int attempt = 0; rc == RW_E_NOT_FOUND; attempt++) { /* the broker asked may be behind */
        rc = rw_cluster_refresh(cluster, &t->name, 1, false, err);
        rc = rc ? rc : rw_cluster_get_topic(cluster, t->name, false, &topic, err);
        if (!rc && topic->n_partitions < n)
            rc = rw_client_fail(err, RW_E_NOT_FOUND, "%s lacks partitions", t->name);
        if (rc == RW_E_NOT_FOUND && rw_cluster_backoff(cluster, attempt))
            break;
    }
    for (int32_t i = 0; !rc && lookups && i < n; i++)
        lookups[i] = (struct rw_offset_lookup){topic, i, -1};
    rc = rc ? rc : rw_look_up_offsets(cluster, lookups, n, RW_OFFSET_LATEST, false, false, err);
    for (int32_t i = 0; !rc && lookups && i < n; i++)
        t->ends[i] = lookups[i].offset;
    rc = rc ? rc : rw_look_up_offsets(cluster, lookups, n, RW_OFFSET_EARLIEST, false, false, err);
    int status = rc ? rw_cli_client_fail(r->client, rc) : RW_EXIT_OK;
    for (int32_t i = 0; !status && lookups && i < n; i++)
        status = settle_partition(r, t, &lookups[i]);
    if (status || t->is_same)
        return status;
    const struct rw_str starts = starts_of(r, t->was, t->ends);
    return starts.p ? rw_restore_set_key(r, t->name, STARTS_KEY, starts)
                    : rw_cli_out_of_memory(r->cli);
}

int rw_restore_topics(struct rw_restore *r)
{
    int status = RW_EXIT_OK;
    for (int32_t i = 0; !status && i < r->n_topics; i++)
        if (r->topics[i].is_new)
            status = create_topic(r, &r->topics[i]);
        else if (r->topics[i].is_same && rw_ownership_is_copy(r->own))
            status = update_topic(r, &r->topics[i]);
    for (int32_t i = 0; !status && i < r->n_topics; i++)
        status = await_records(r, &r->topics[i]);
    return status;
}

/* A leader has this trouble before it tells the end of a partition with a hole. */
int rw_restore_check_holes(struct rw_restore *r)
{
    const struct rw_describe_cluster_request request = {.endpoint_type = 1,
                                                        .include_troubles = true};
    struct rw_cluster *cluster = r->client->cluster;
    int status = RW_EXIT_OK;
    for (int i = 0; i < cluster->n_nodes; i++) {
        void *response;
        const int rc = rw_cli_client_call(r->client, cluster->nodes[i].id, RW_API_DESCRIBE_CLUSTER,
                                          INT16_MAX, &request, r->arena, &response);
        if (rc)
            return rw_cli_client_fail(r->client, rc);
        const struct rw_describe_cluster_response *m = response;
        for (int32_t k = 0; k < m->n_troubles; k++)
            if (rw_str_is(m->troubles[k].cause, "cold_missing"))
                status = rw_cli_fail(r->cli, RW_EXIT_PARTLY, NULL, "%.*s", m->troubles[k].text.n,
                                     m->troubles[k].text.p);
    }
    return status;
}
