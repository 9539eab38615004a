/* Finds out what the running cluster has of the saved one. It asks for nothing else, so that a
 * restore needs no permissions beyond what it restores. */
#include "backup/restore/steps.h"

#include "admin/topics.h"
#include "backup/ask.h"
#include "backup/source/source.h"
#include "base/order.h"
#include "client/admin/configure.h"
#include "client/consumer.h"
#include "wire/backup.h"

/* ---- settings ---- */

static int survey_settings(struct rw_restore *r, struct rw_resource of,
                           struct rw_known_settings *into)
{
    const struct rw_describe_configs_response_resource *all = NULL;
    const int rc = rw_backup_describe_settings(r->caller->admin, RW_ANY_NODE, of, &r->arena, &all);
    if (!rc)
        rw_source_known_settings(all, &r->arena, into);
    return rc;
}

int rw_restore_survey_brokers(struct rw_restore *r)
{
    struct rw_cluster *cluster = rw_restore_cluster(r);
    const struct rw_describe_configs_response_resource *all = NULL;
    int rc = rw_cluster_refresh(cluster, NULL, -1, false, rw_restore_err(r));
    if (!rc && cluster->n_nodes == 0)
        return rw_client_fail(rw_restore_err(r), RW_E_REFUSED, "the cluster has no broker yet");
    rc = rc ? rc
            : rw_admin_settings_of_broker(r->caller->admin, cluster->nodes[0].id, &r->arena, &all);
    if (rc)
        return rc;
    const struct rw_str audit_topic = rw_settings_value(all, "rollway.audit.topic");
    r->present.has_cold_storage =
        rw_str_is(rw_settings_value(all, "remote.log.storage.system.enable"), "true");
    r->audit_topic = rw_arena_cstr(&r->arena, audit_topic);
    return RW_OK;
}

/* A trial tells what a new topic would inherit, but not of Rollway's own keys. If it is refused, so
 * will the topic be, which then says why. */
int rw_restore_survey_defaults(struct rw_restore *r)
{
    struct rw_known_settings *into = &r->present.defaults;
    into->n = 0;
    for (size_t i = 0; into->n == 0 && i < r->saved.n_topics; i++) {
        const struct rw_topic_spec topic = {rw_str(r->present.topics[i].name), 1, .replicas = 1};
        void *response = NULL;
        if (r->present.topics[i].exists)
            continue;
        const int rc = rw_admin_ask(r->caller->admin, RW_CONTROLLER,
                                    rw_build_create_topics(&r->arena, &topic, 1, true), &response);
        const struct rw_create_topics_response *m = response;
        if (rc)
            return rc;
        const int32_t n = m->n_topics == 1 ? (int32_t)rw_max(m->topics->n_configs, 0) : 0;
        into->at = rw_restore_array(r, (size_t)n, sizeof(*into->at));
        for (int32_t k = 0; k < n; k++)
            into->at[into->n++] = (struct rw_known_setting){
                m->topics->configs[k].name, m->topics->configs[k].value,
                m->topics->configs[k].config_source == RW_SOURCE_DEFAULT ? RW_SETTING_IS_BUILT_IN
                                                                         : RW_SETTING_IS_TOLD};
    }
    return RW_OK;
}

/* ---- topics ---- */

struct rw_topic *rw_restore_find_topic(const struct rw_restore *r, const char *name)
{
    struct rw_topic *t = rw_cluster_topic(rw_restore_cluster(r), name);
    return t && t->error != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION ? t : NULL;
}

static int survey_records(struct rw_restore *r, size_t topic, struct rw_topic *there)
{
    const struct rw_saved_topic *was = &r->saved.topics[topic];
    struct rw_present_topic *is = &r->present.topics[topic];
    int rc = rw_restore_list_offsets(r, there, was->n_partitions, is->starts, is->ends);
    const bool is_whole = rw_restore_compares_all(&r->saved, was, is);
    for (int32_t i = 0; !rc && is->match <= RW_MATCH_UNKNOWN && i < was->n_partitions; i++) {
        const struct rw_compared_range range = {topic,         there,       i,
                                                is->starts[i], is->ends[i], is_whole};
        enum rw_match match = RW_MATCH_SAME;
        rc = rw_restore_compare(r, range, &match);
        is->match = match > is->match ? match : is->match;
    }
    return rc;
}

int rw_restore_describe_topic(struct rw_restore *r, const char *name, struct rw_present_topic *into)
{
    const struct rw_topic *there = rw_restore_find_topic(r, name);
    *into = (struct rw_present_topic){0};
    if (!there)
        return RW_OK;
    *into = (struct rw_present_topic){
        there->name, true, .id = there->id, .n_partitions = there->n_partitions,
        .replicas = there->n_partitions > 0 ? there->partitions->n_replicas : -1};
    return survey_settings(r, RW_OF_TOPIC(name), &into->settings);
}

void rw_restore_mark_replaced(const struct rw_saved_topic *was, struct rw_present_topic *is)
{
    const struct rw_known_settings all = is->settings;
    const struct rw_str limit = rw_known_pending(all);
    const bool is_closed = rw_known_are_restoring(all);
    memset(is->starts, 0, (size_t)was->n_partitions * sizeof(*is->starts));
    memset(is->ends, 0, (size_t)was->n_partitions * sizeof(*is->ends));
    *is = (struct rw_present_topic){is->name,
                                    .is_replaced = true,
                                    .id = is->id,
                                    .settings.at = all.at,
                                    .starts = is->starts,
                                    .ends = is->ends};
    for (size_t i = 0; i < all.n; i++) {
        struct rw_known_setting k = all.at[i];
        if (is_closed && rw_str_is(k.key, RW_CLOSING_KEY))
            k.value = limit;
        if (k.value.p && !rw_text_begins(k.key, "rollway.restore."))
            all.at[is->settings.n++] = k;
    }
}

static int survey_topic(struct rw_restore *r, size_t topic, const char *name)
{
    const struct rw_saved_topic *was = &r->saved.topics[topic];
    struct rw_present_topic *is = &r->present.topics[topic];
    const int rc = rw_restore_describe_topic(r, name, is);
    is->name = name;
    is->starts = rw_restore_array(r, (size_t)was->n_partitions, sizeof(int64_t));
    is->ends = rw_restore_array(r, (size_t)was->n_partitions, sizeof(int64_t));
    struct rw_topic *there = rc || !is->exists ? NULL : rw_restore_find_topic(r, name);
    const bool compares =
        r->source && !r->args.only_repairs && is->n_partitions >= was->n_partitions;
    return there && compares ? survey_records(r, topic, there) : rc;
}

static const char *name_beside_audit(struct rw_restore *r, const char *name)
{
    while (rw_saved_topic(&r->saved, name) ||
           (r->source && rw_meta_topic(&r->source->meta, rw_str(name))))
        name = rw_arena_printf(&r->arena, "%s" RW_RESTORED_AUDIT_SUFFIX, name);
    return name;
}

static const char *find_other_topic(const struct rw_restore *r)
{
    const struct rw_cluster *cluster = rw_restore_cluster(r);
    for (int i = 0; i < cluster->n_topics; i++) {
        const struct rw_topic *t = cluster->topics[i];
        if (!t->error && t->name[0] != '_' && !rw_saved_topic(&r->saved, t->name))
            return t->name;
    }
    return NULL;
}

static int survey_topics(struct rw_restore *r, const char *only)
{
    struct rw_cluster *cluster = rw_restore_cluster(r);
    const char *suffix = r->args.suffix ? r->args.suffix : "";
    r->plan.n_topics = 0;
    r->present.topics = rw_restore_array(r, r->saved.n_topics, sizeof(*r->present.topics));
    r->topics = rw_restore_array(r, r->saved.n_topics, sizeof(*r->topics));
    int rc = only ? rw_cluster_refresh(cluster, &only, 1, false, rw_restore_err(r))
                  : rw_cluster_refresh(cluster, NULL, -1, false, rw_restore_err(r));
    r->present.now_ms = rw_wall_ms(cluster->env->clock);
    r->present.n_brokers = cluster->n_nodes;
    r->present.other_topic = find_other_topic(r);
    for (size_t i = 0; !rc && i < r->saved.n_topics; i++) {
        const struct rw_saved_topic *was = &r->saved.topics[i];
        struct rw_present_topic *is = &r->present.topics[i];
        rc = survey_topic(r, i, rw_arena_printf(&r->arena, "%s%s", was->name, suffix));
        /* The restore's own changes are audited, so even an empty audit topic does not stay so. */
        if (!rc && !*suffix && rw_str_is(rw_str(r->audit_topic), was->name) &&
            !rw_topic_stems_from(was, is))
            rc = survey_topic(r, i, name_beside_audit(r, was->name));
        if (!rc && r->args.replaces && rw_topic_needs_replacing(&r->saved, was, is))
            rw_restore_mark_replaced(was, is);
    }
    return rc;
}

int rw_restore_survey_topics(struct rw_restore *r)
{
    return survey_topics(r, NULL);
}

int rw_restore_survey_copy(struct rw_restore *r, const char *name)
{
    return survey_topics(r, name);
}

int rw_restore_survey_settings(struct rw_restore *r)
{
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < r->plan.n_topics; i++) {
        struct rw_present_topic *is = &r->present.topics[i];
        if (r->plan.topics[i].fate == RW_TOPIC_CONTINUED)
            rc = survey_settings(r, RW_OF_TOPIC(is->name), &is->settings);
    }
    return rc;
}

int rw_restore_list_offsets(struct rw_restore *r, struct rw_topic *there, int32_t n,
                            int64_t *starts, int64_t *ends)
{
    struct rw_cluster *cluster = rw_restore_cluster(r);
    struct rw_client_err *err = rw_restore_err(r);
    const int rc = rw_list_offsets(cluster, there, NULL, n, RW_OFFSET_LATEST, false, ends, err);
    return rc ? rc
              : rw_list_offsets(cluster, there, NULL, n, RW_OFFSET_EARLIEST, false, starts, err);
}

/* ---- access ---- */

void rw_restore_list_users(struct rw_restore *r, const struct rw_meta_records *list,
                           struct rw_saved_access *into)
{
    into->users = rw_restore_array(r, list->n, sizeof(*into->users));
    for (size_t i = 0; i < list->n; i++)
        into->users[i] = *(const struct rw_user_scram_credential_record *)list->items[i].m;
    into->n_users = list->n;
}

int rw_restore_survey_users(struct rw_restore *r, struct rw_saved_access *into)
{
    struct rw_meta_records list = {.arena = &r->arena};
    struct rw_buf lines = {0};
    int rc = rw_backup_fetch_users(r->caller->admin, &lines);
    if (!rc && (rc = rw_backup_parse_users(rw_str(rw_buf_cstr(&lines)), &list)) != RW_OK)
        rw_client_fail(rw_restore_err(r), rc, "the cluster's users: %s", rw_code_text(rc));
    rw_buf_deinit(&lines);
    if (!rc)
        rw_restore_list_users(r, &list, into);
    return rc;
}

int rw_restore_survey_access(struct rw_restore *r)
{
    const struct rw_saved_access *had = &r->saved.access;
    struct rw_saved_access *has = &r->present.access;
    bool needs_acls = had->n_acls > 0;
    for (size_t i = 0; i < r->saved.n_topics; i++)
        needs_acls |= rw_topic_is_renamed(&r->saved.topics[i], &r->present.topics[i]);
    const unsigned kinds =
        (needs_acls ? RW_STATE(ACLS) : 0) | (had->n_quotas > 0 ? RW_STATE(QUOTAS) : 0);
    struct rw_source cluster = {r->caller->admin, &r->arena, .copied = r->args.no_acls ? 0 : kinds};
    int rc = rw_source_describe(&cluster);
    r->present.hides_acls = cluster.outcomes[RW_STATE_ACLS] == RW_STATE_DENIED;
    *has = cluster.access;
    has->resources = rw_restore_array(r, had->n_resources, sizeof(*has->resources));
    has->n_resources = had->n_resources;
    rc = rc || had->n_users == 0 ? rc : rw_restore_survey_users(r, has);
    for (size_t i = 0; !rc && i < had->n_resources; i++)
        rc =
            survey_settings(r, (struct rw_resource){had->resources[i].type, had->resources[i].name},
                            &has->resources[i].settings);
    return rc;
}
