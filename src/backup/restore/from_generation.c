/* A generation as a saved cluster. */
#include "backup/restore/steps.h"

#include <stdio.h>
#include <stdlib.h>
#include "backup/piece_reader.h"
#include "backup/restore/history.h"
#include "base/order.h"
#include "base/out_of_memory.h"
#include "config/config.h"
#include "meta/alerts.h"
#include "meta/group_configs.h"
#include "meta/rollback.h"
#include "meta/security.h"

/* Only `cluster backup` writes a metadata log that has never had voters. */
static bool is_of_cluster(const struct rw_backup_log *metadata)
{
    for (size_t i = 0; metadata && i < metadata->files.n; i++)
        if (strcmp(metadata->files.at[i].name, RW_BACKUP_QUORUM_STATE) == 0)
            return false;
    return metadata && metadata->start == 0;
}

int rw_generation_source_read(struct rw_generation_source *s)
{
    const struct rw_backup_log *log =
        rw_backup_find(&s->generation.manifest, RW_BACKUP_METADATA_LOG);
    return is_of_cluster(log) ? rw_generation_read_metadata(&s->generation, &s->meta) : RW_E_INVAL;
}

/* ---- settings ---- */

/* The backup of an Apache Kafka may have keys that Rollway would refuse. */
static void load_own(struct rw_restore *r, enum rw_config_scope scope, const struct rw_pair *own,
                     size_t n, struct rw_known_settings *into)
{
    into->at = rw_restore_array(r, n, sizeof(*into->at));
    for (size_t i = 0; i < n; i++)
        if (scope != RW_SCOPE_TOPIC || rw_config_find(scope, own[i].name))
            into->at[into->n++] =
                (struct rw_known_setting){own[i].name, own[i].value, RW_SETTING_IS_OWN};
}

static void load_defaults(struct rw_restore *r)
{
    const struct rw_backup *m = &r->source->generation.manifest;
    struct rw_known_settings *into = &r->saved.defaults;
    size_t n = 0;
    const struct rw_config_key *keys = rw_config_table(&n);
    into->at = rw_restore_array(r, n, sizeof(*into->at));
    for (size_t i = 0; i < n; i++) {
        const struct rw_str key = rw_str(keys[i].name);
        if (keys[i].scope != RW_SCOPE_TOPIC)
            continue;
        const char *told = rw_backup_fact_of(m, RW_FACT_DEFAULT, key);
        told = told ? told : rw_backup_fact_of(m, RW_FACT_CONFIGURED, key);
        const char *value = told ? told : rw_backup_fact_of(m, RW_FACT_BUILT_IN, key);
        if (value)
            into->at[into->n++] = (struct rw_known_setting){
                key, rw_str(value), told ? RW_SETTING_IS_TOLD : RW_SETTING_IS_BUILT_IN};
    }
}

static void load_resource(struct rw_restore *r, struct rw_resource of, const struct rw_pair *own,
                          size_t n)
{
    struct rw_saved_resource *to = &r->saved.access.resources[r->saved.access.n_resources++];
    *to = (struct rw_saved_resource){of.type, .name = of.name};
    load_own(r, of.type == RW_RESOURCE_GROUP ? RW_SCOPE_GROUP : RW_SCOPE_BROKER, own, n,
             &to->settings);
}

static void load_resources(struct rw_restore *r)
{
    const struct rw_meta *meta = &r->source->meta;
    const struct rw_meta_broker_configs *all = rw_meta_broker_configs(meta, RW_META_ALL_BROKERS);
    const struct rw_meta_group_configs *g;
    struct rw_saved_access *a = &r->saved.access;
    a->resources = rw_restore_array(r, meta->group_configs.n + 1, sizeof(*a->resources));
    if (all)
        load_resource(r, RW_OF_ALL_BROKERS, all->configs, all->n_configs);
    for (size_t at = 0; (g = rw_map_next(&meta->group_configs, &at));)
        load_resource(r, (struct rw_resource){RW_RESOURCE_GROUP, g->group}, g->configs,
                      g->n_configs);
}

/* ---- topics ---- */

static bool is_wanted(const struct rw_restore_args *args, const char *topic)
{
    return args->n_topics > 0
               ? rw_restore_names(args, rw_str(topic))
               : !rw_restore_is_of_coordinators(topic) && strcmp(topic, RW_ALERTS_TOPIC) != 0;
}

static const struct rw_backup_log *find_log(const struct rw_backup *m, const char *topic,
                                            int32_t partition)
{
    char name[300];
    (void)snprintf(name, sizeof(name), "%s-%d", topic, partition);
    return rw_backup_find(m, name);
}

static int32_t replicas_of(const struct rw_backup *manifest, const char *topic)
{
    struct rw_str rest = rw_str(rw_backup_fact_of(manifest, RW_FACT_TOPIC, rw_str(topic)));
    (void)rw_text_cut(&rest, ' ');
    return rest.n > 0 ? (int32_t)strtol(rest.p, NULL, 10) : -1;
}

static void load_topic(struct rw_restore *r, const struct rw_meta_topic *was)
{
    const struct rw_backup *manifest = &r->source->generation.manifest;
    struct rw_saved_topic *t = &r->saved.topics[r->saved.n_topics++];
    *t = (struct rw_saved_topic){
        was->name, was->id, replicas_of(manifest, was->name), was->n_partitions,
        .partitions = rw_restore_array(r, (size_t)was->n_partitions, sizeof(*t->partitions))};
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_backup_log *log = find_log(manifest, t->name, i);
        const struct rw_backup_log *later = find_log(&r->source->later_ends, t->name, i);
        struct rw_saved_partition *p = &t->partitions[i];
        if (log)
            *p = (struct rw_saved_partition){log->start, log->end,
                                             rw_max(log->start, rw_pieces_begin(log)), .log = log};
        p->floor =
            rw_floors((struct rw_history){.end = p->end, .later_end = later ? later->end : 0})
                .offset;
    }
    load_own(r, RW_SCOPE_TOPIC, was->configs, was->n_configs, &t->settings);
}

/* They are sorted by name. */
static void load_topics(struct rw_restore *r)
{
    size_t n = 0;
    struct rw_meta_topic **all = rw_meta_topics(&r->source->meta, &r->arena, &n);
    r->saved.topics = rw_restore_array(r, n, sizeof(*r->saved.topics));
    for (size_t i = 0; i < n; i++)
        if (is_wanted(&r->args, all[i]->name))
            load_topic(r, all[i]);
}

/* ---- ACLs and quotas ---- */

static void load_quota(struct rw_restore *r, const struct rw_client_quota_record *q)
{
    struct rw_pair *whose = rw_restore_array(r, (size_t)q->n_entity, sizeof(*whose));
    for (int32_t i = 0; i < q->n_entity; i++)
        whose[i] = (struct rw_pair){q->entity[i].entity_type, q->entity[i].entity_name};
    r->saved.access.quotas[r->saved.access.n_quotas++] =
        (struct rw_saved_quota){whose, q->n_entity, q->key, q->value};
}

static void load_acls_and_quotas(struct rw_restore *r)
{
    struct rw_saved_access *to = &r->saved.access;
    struct rw_meta_records list = {.arena = &r->arena};
    rw_assert_allocated(rw_meta_snapshot_security(&r->source->meta, &list));
    to->acls = rw_restore_array(r, list.n, sizeof(*to->acls));
    to->quotas = rw_restore_array(r, list.n, sizeof(*to->quotas));
    for (size_t i = 0; i < list.n; i++) {
        const struct rw_access_control_entry_record *a = list.items[i].m;
        if (list.items[i].type == RW_CLIENT_QUOTA_RECORD)
            load_quota(r, list.items[i].m);
        else if (list.items[i].type == RW_ACCESS_CONTROL_ENTRY_RECORD)
            to->acls[to->n_acls++] =
                (struct rw_acl){a->resource_type, a->pattern_type, a->operation, a->permission_type,
                                a->resource_name, a->principal,    a->host};
    }
}

int rw_restore_load_generation(struct rw_restore *r, const struct rw_generation_source *s)
{
    const bool wants_all = r->args.n_topics == 0 && !r->args.only_repairs;
    r->source = s;
    r->backed_up = &s->meta;
    r->saved = (struct rw_saved_cluster){
        RW_RECORDS_ARE_COPIED, s->generation.name.id, s->generation.name.made_ms,
        .has_alert_rules = wants_all && find_log(&s->generation.manifest, RW_ALERTS_TOPIC, 0)};
    load_topics(r);
    load_defaults(r);
    if (wants_all) {
        load_resources(r);
        load_acls_and_quotas(r);
    }
    rw_restore_list_users(r, &s->users, &r->saved.access);
    int rc = rw_restore_survey_brokers(r);
    rc = rc ? rc : rw_restore_load_schemas(r);
    return rc || r->args.no_groups || r->args.suffix ? rc : rw_restore_load_positions(r);
}

static bool has_unread_partition(const struct rw_backup *manifest, const struct rw_meta_topic *t)
{
    char fact[RW_FACT_BYTES];
    for (int32_t i = 0; i < t->n_partitions; i++) {
        (void)snprintf(fact, sizeof(fact), RW_LEFT_OUT_PRESENT "%s-%d" RW_LEFT_OUT_WHICH, t->name,
                       i);
        if (rw_generation_leaves_out(manifest, fact) ||
            rw_generation_leaves_out(manifest, fact + strlen(RW_LEFT_OUT_PRESENT)))
            return true;
    }
    return false;
}

int rw_restore_check_point_in_time(struct rw_restore *r)
{
    const struct rw_backup *manifest = &r->source->generation.manifest;
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&r->source->meta.by_id, &at));) {
        const struct rw_saved_topic *was = rw_saved_topic(&r->saved, t->name);
        if (!was && !rw_restore_is_of_coordinators(t->name))
            continue;
        if ((was && rw_saved_lacks_cold(was)) || has_unread_partition(manifest, t) ||
            rw_history_is_carried_over(manifest, t->name))
            return rw_admin_refuse(
                r->caller->admin, RW_E_BROKER,
                "choose another with --generation; rollway backup list shows what each lacks",
                "nothing was restored: generation %s lacks records that %s had at its time",
                r->saved.moment, t->name);
    }
    return RW_OK;
}
