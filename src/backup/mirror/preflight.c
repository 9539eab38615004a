/* The checks of `cluster mirror --dry` that a plan does not need: whether the source's records can
 * be read, and whether the user may store them here. */
#include "backup/mirror/round.h"

#include "admin/nodes.h"
#include "admin/outcomes.h"
#include "admin/topics.h"
#include "admin/transactions.h"
#include "backup/mirror/name_list.h"
#include "client/old_format.h"

enum { FETCH_BYTES = 64 << 10, FETCH_WAIT_MS = 100, POLL_US = 200000 };

/* ---- the source ---- */

/* Old message formats are at the start of a log. False: its first batch is yet to come. */
static bool check_first_batch(struct rw_mirror *m, const struct rw_fetch_partition *p,
                              struct rw_fetch_cursor batches)
{
    struct rw_fetched_batch first;
    const char *topic = p->range.topic->name;
    const int rc = p->err.code ? p->err.code : rw_fetch_cursor_next(&batches, &first);
    if (p->kafka_error == RW_KERR_TOPIC_AUTHORIZATION_FAILED)
        rw_restore_fault(&m->once, NULL, "this user needs Read on %s at the source", topic);
    else if (rc < 0 && rc != RW_E_RANGE) /* retention may have moved the start meanwhile */
        rw_restore_fault(&m->once, "skip it with --exclude", "%s cannot be copied: %s", topic,
                         rc == RW_E_UNSUPPORTED ? RW_OLD_FORMAT_TEXT
                         : p->err.code          ? p->err.text
                                                : rw_code_text(rc));
    return rc != 0 || p->position >= p->high_watermark;
}

static int await_first_batches(struct rw_mirror *m, struct rw_fetcher *fetcher, int n_left)
{
    const struct rw_cluster *source = m->source.cluster;
    int64_t progress_us = rw_cluster_now(source);
    while (n_left > 0 && rw_cluster_now(source) - progress_us < rw_cluster_request_us(source)) {
        struct rw_fetch_cursor batches = {0};
        const int rc = rw_fetcher_poll(fetcher, POLL_US, m->source.err);
        if (rc < 0)
            return rc;
        for (struct rw_fetch_partition *p; (p = rw_fetcher_take(fetcher, &batches));)
            if (check_first_batch(m, p, batches)) {
                rw_fetcher_remove(p);
                n_left--;
                progress_us = rw_cluster_now(source);
            }
    }
    if (n_left > 0)
        rw_restore_fault(&m->once, NULL, "the source returns no records for %d partitions", n_left);
    return RW_OK;
}

static int check_source(struct rw_mirror *m)
{
    const struct rw_restore_plan *plan = &m->round->restore.plan;
    const struct rw_fetcher_options options = {FETCH_BYTES, .max_wait_ms = FETCH_WAIT_MS};
    struct rw_fetcher *fetcher = NULL;
    int n = 0, rc = rw_fetcher_new(m->source.cluster, &options, &fetcher, m->source.err);
    for (const struct rw_planned_topic *t = plan->topics; t < plan->topics + plan->n_topics; t++)
        for (int32_t i = 0; !rc && rw_topic_is_written(t) && i < t->was->n_partitions; i++, n++) {
            const struct rw_fetch_range all = {rw_seen_topic(&m->round->there, t->was->name)->there,
                                               i, rw_max(0, t->was->partitions[i].start),
                                               .end = RW_FETCH_NO_END};
            struct rw_fetch_partition *p;
            rc = rw_fetcher_assign(fetcher, &all, &p, m->source.err);
        }
    rc = rc ? rc : await_first_batches(m, fetcher, n);
    rw_fetcher_free(fetcher);
    return rc;
}

/* ---- this cluster ---- */

/* A broker lists no permissions for a topic or group that does not exist yet, but it authorizes a
 * request before it looks at the partition. A request for this one changes nothing. */
enum { NO_PARTITION = INT32_MAX };

/* Only a permission without which the mirror would fail now is a fault. */
static void tell_missing(struct rw_mirror *m, const char *operation, const char *name, bool is_due)
{
    if (is_due)
        rw_restore_fault(&m->once, NULL, "this user needs %s on %s in this cluster", operation,
                         name);
    else
        rw_admin_tell(
            &m->target,
            "warning: this user lacks %s on %s in this cluster, which the mirror may need later",
            operation, name);
}

static int try_request(struct rw_mirror *m, struct rw_admin_request request, const char *operation,
                       const char *name, bool is_due)
{
    void *response = NULL;
    const int rc = rw_admin_ask(&m->target, RW_ANY_NODE, request, &response);
    if (!rc && rw_outcomes_refusal(&request, response).error == RW_KERR_TOPIC_AUTHORIZATION_FAILED)
        tell_missing(m, operation, name, is_due);
    return rc;
}

static int try_writing(struct rw_mirror *m, const char *name, struct rw_arena *arena)
{
    enum { WITH_NAMES = 9 };
    struct rw_produce_request_partition partition = {.index = NO_PARTITION};
    struct rw_produce_request_topic topic = {
        .name = rw_str(name), .n_partition_data = 1, .partition_data = &partition};
    const struct rw_produce_request request = {
        .transactional_id = RW_STR_NULL, .acks = 1, .n_topic_data = 1, .topic_data = &topic};
    void *response = NULL;
    const int rc = rw_cluster_call(m->target.cluster, RW_ANY_NODE, RW_API_PRODUCE, WITH_NAMES,
                                   &request, false, arena, &response, m->target.err);
    const struct rw_produce_response *r = response;
    if (!rc && r->n_responses == 1 && r->responses->n_partition_responses == 1 &&
        r->responses->partition_responses->error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED)
        tell_missing(m, "Write", name, true);
    return rc;
}

/* An empty ShareAcknowledge needs the same permission as OffsetCommit, which would create
 * __consumer_offsets. */
static int check_group(struct rw_mirror *m, const char *group, struct rw_arena *arena)
{
    const struct rw_share_acknowledge_request request = {.group_id = rw_str(group),
                                                         .member_id = RW_STR_NULL};
    void *response = NULL;
    const int rc = rw_cluster_call(m->target.cluster, RW_ANY_NODE, RW_API_SHARE_ACKNOWLEDGE, 1,
                                   &request, false, arena, &response, m->target.err);
    const struct rw_share_acknowledge_response *r = response;
    if (!rc && r->error_code == RW_KERR_GROUP_AUTHORIZATION_FAILED)
        tell_missing(m, "Read", group, true);
    return rc == RW_E_UNSUPPORTED ? RW_OK : rc;
}

static bool needs_trimming(const struct rw_planned_topic *t)
{
    for (int32_t i = 0; i < t->was->n_partitions; i++)
        if (t->was->partitions[i].start > rw_max(0, t->is->starts[i]))
            return true;
    return false;
}

/* To compare the copy's last record, or to commit an offset. */
static bool needs_reading(const struct rw_planned_topic *t)
{
    for (int32_t i = 0; i < t->was->n_partitions; i++)
        if (t->is->ends[i] > t->is->starts[i])
            return true;
    return t->groups > 0;
}

static bool needs_altering(const struct rw_mirror *m, const struct rw_planned_topic *t)
{
    const struct rw_str patterns = rw_known_own(t->is->settings, RW_MIRROR_EXCLUDE_KEY);
    return (t->is->exists && t->gets.n > 0) ||
           !rw_name_list_covers(patterns, rw_str(m->args.excluded));
}

static int check_topic(struct rw_mirror *m, const struct rw_planned_topic *t,
                       struct rw_arena *arena)
{
    const struct rw_saved_cluster *saved = &m->round->restore.saved;
    const char *name = t->is->name;
    const struct rw_topic_spec spec = {rw_str(name), t->was->n_partitions, (int16_t)t->replicas,
                                       t->gets.at, (int32_t)t->gets.n};
    const struct rw_admin_partition none = {rw_str(name), NO_PARTITION, .offset = 0};
    const struct rw_setting_change change =
        rw_setting_becomes(RW_OF_TOPIC(name), RW_STR_LIT(RW_CLOSING_KEY), RW_STR_LIT("0"));
    const bool only_validates = true;
    if (!t->is->exists)
        rw_mirror_tell_failure(
            m,
            rw_admin_demand(&m->target, RW_CONTROLLER,
                            rw_build_create_topics(arena, &spec, 1, only_validates), name, NULL));
    int rc = try_request(m, rw_build_alter_settings(arena, &change, 1, only_validates),
                         "AlterConfigs", name, needs_altering(m, t));
    if (!rc && rw_saved_has_policy(saved, t->was, "delete"))
        rc = try_request(m, rw_build_delete_records(arena, &none, 1), "Delete", name,
                         needs_trimming(t));
    if (!rc) /* this request needs Read, as fetching and committing do */
        rc = try_request(m, rw_build_describe_producers(arena, &none, 1), "Read", name,
                         needs_reading(t));
    return rc ? rc : try_writing(m, name, arena);
}

static int check_cluster(struct rw_mirror *m, struct rw_arena *arena)
{
    const struct rw_restore_plan *plan = &m->round->restore.plan;
    bool writes = false, begins = false;
    for (const struct rw_planned_topic *t = plan->topics; t < plan->topics + plan->n_topics; t++) {
        writes |= rw_topic_is_written(t);
        begins |= rw_topic_is_written(t) && !rw_known_are_mirroring(t->is->settings);
    }
    void *response = NULL;
    const int rc = rw_admin_ask(&m->target, RW_ANY_NODE,
                                rw_build_describe_cluster_operations(arena), &response);
    const struct rw_describe_cluster_response *r = response;
    if (rc)
        return rc;
    const int32_t allowed = r->cluster_authorized_operations;
    if (!(allowed & 1 << RW_OP_DESCRIBE)) {
        rw_admin_tell(&m->target, "warning: without Describe on this cluster, Alter and "
                                  "ClusterAction on it cannot be checked");
        return RW_OK;
    }
    if (!(allowed & 1 << RW_OP_ALTER))
        tell_missing(m, "Alter", "the cluster resource", begins);
    if (!(allowed & 1 << RW_OP_CLUSTER_ACTION))
        tell_missing(m, "ClusterAction", "the cluster resource", writes);
    return RW_OK;
}

int rw_mirror_preflight(struct rw_mirror *m)
{
    const struct rw_restore *r = &m->round->restore;
    struct rw_arena scratch = {0};
    int rc = check_cluster(m, &scratch);
    for (size_t i = 0; !rc && i < r->plan.n_topics; i++) {
        rw_arena_reset(&scratch);
        if (rw_topic_is_written(&r->plan.topics[i]))
            rc = check_topic(m, &r->plan.topics[i], &scratch);
    }
    for (size_t i = 0; !rc && i < r->saved.n_positions; i++) {
        const struct rw_saved_position *p = &r->saved.positions[i];
        rw_arena_reset(&scratch);
        if (rw_topic_is_written(&r->plan.topics[p->topic]) &&
            (i == 0 || p->topic != p[-1].topic || strcmp(p->group, p[-1].group) != 0))
            rc = check_group(m, p->group, &scratch);
    }
    rw_arena_deinit(&scratch);
    return rc ? rc : check_source(m);
}
