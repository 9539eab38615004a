/* Chooses a state in the bucket, and makes a saved cluster of it. */
#include "backup/restore/steps.h"

#include <stdlib.h>
#include "base/bisect.h"
#include "base/datetime.h"
#include "base/order.h"
#include "base/text.h"
#include "meta/tiering.h"

/* ---- as a saved cluster ---- */

static void load_settings(struct rw_restore *r, const struct rw_cold_state_config *from, int32_t n,
                          enum rw_setting_origin origin, struct rw_known_settings *into)
{
    into->at = rw_restore_array(r, (size_t)rw_max(n, 0), sizeof(*into->at));
    for (int32_t i = 0; i < n; i++)
        into->at[into->n++] = (struct rw_known_setting){from[i].name, from[i].value, origin};
}

static void load_topic(struct rw_restore *r, const struct rw_cold_state_topic *was)
{
    struct rw_saved_topic *t = &r->saved.topics[r->saved.n_topics++];
    *t = (struct rw_saved_topic){
        rw_arena_cstr(&r->arena, was->name), was->topic_id, was->replication_factor,
        was->n_partitions,
        .partitions = rw_restore_array(r, (size_t)was->n_partitions, sizeof(*t->partitions))};
    for (int32_t i = 0; i < t->n_partitions; i++)
        t->partitions[i] =
            (struct rw_saved_partition){was->partitions[i].start, .end = was->partitions[i].end};
    load_settings(r, was->configs, was->n_configs, RW_SETTING_IS_OWN, &t->settings);
}

static void load_group(struct rw_restore *r, const struct rw_cold_state_group *was)
{
    struct rw_saved_cluster *s = &r->saved;
    const char *group = rw_arena_cstr(&r->arena, was->group_id);
    for (int32_t i = 0; i < was->n_offsets; i++) {
        const struct rw_cold_state_offset *o = &was->offsets[i];
        const size_t topic =
            RW_BISECT(k, s->n_topics, rw_text_compare(rw_str(s->topics[k].name), o->topic) < 0);
        const char *metadata = rw_arena_cstr(&r->arena, o->metadata);
        if (topic < s->n_topics && rw_str_is(o->topic, s->topics[topic].name) &&
            o->partition >= 0 && o->partition < s->topics[topic].n_partitions && o->offset >= 0)
            s->positions[s->n_positions++] = (struct rw_saved_position){
                group, false, topic, o->partition, o->offset, .metadata = metadata};
    }
}

static void load_acls_and_quotas(struct rw_restore *r, const struct rw_cold_state *s)
{
    struct rw_saved_access *to = &r->saved.access;
    to->acls = rw_restore_array(r, (size_t)s->n_acls, sizeof(*to->acls));
    to->quotas = rw_restore_array(r, (size_t)s->n_quotas, sizeof(*to->quotas));
    for (int32_t i = 0; i < s->n_acls; i++) {
        const struct rw_cold_state_acl *a = &s->acls[i];
        to->acls[to->n_acls++] =
            (struct rw_acl){a->resource_type, a->pattern_type, a->operation, a->permission_type,
                            a->resource_name, a->principal,    a->host};
    }
    for (int32_t i = 0; i < s->n_quotas; i++) {
        const struct rw_cold_state_quota *q = &s->quotas[i];
        struct rw_pair *whose = rw_restore_array(r, (size_t)q->n_entity, sizeof(*whose));
        for (int32_t k = 0; k < q->n_entity; k++)
            whose[k] = (struct rw_pair){q->entity[k].entity_type, q->entity[k].entity_name};
        to->quotas[to->n_quotas++] = (struct rw_saved_quota){whose, q->n_entity, q->key, q->value};
    }
}

static int by_name(const void *left, const void *right)
{
    const struct rw_saved_topic *a = left, *b = right;
    return strcmp(a->name, b->name);
}

static void load_saved(struct rw_restore *r)
{
    const struct rw_cold_state *s = &r->state.is;
    char time[RW_TIME_SIZE];
    size_t n_positions = 0;
    rw_admin_tell(r->caller->admin, "the cluster %.*s as of %s, with %d ACLs and %d quotas",
                  s->cluster_id.n, s->cluster_id.p, rw_time_format(time, r->state.name.time_ms),
                  s->n_acls, s->n_quotas);
    for (int32_t i = 0; i < s->n_groups; i++)
        n_positions += (size_t)s->groups[i].n_offsets;
    r->saved.time_ms = r->state.name.time_ms;
    r->saved.topics = rw_restore_array(r, (size_t)s->n_topics, sizeof(*r->saved.topics));
    r->saved.positions = rw_restore_array(r, n_positions, sizeof(*r->saved.positions));
    load_acls_and_quotas(r, s);
    load_settings(r, s->defaults, s->n_defaults, RW_SETTING_IS_TOLD, &r->saved.defaults);
    for (int32_t i = 0; i < s->n_topics; i++)
        if (r->args.n_topics == 0 || rw_restore_names(&r->args, s->topics[i].name))
            load_topic(r, &s->topics[i]);
    qsort(r->saved.topics, r->saved.n_topics, sizeof(*r->saved.topics), by_name);
    for (int32_t i = 0; i < s->n_groups; i++)
        load_group(r, &s->groups[i]);
}

static int ask_for_lives(struct rw_restore *r)
{
    const int rc = rw_bucket_lives_ask(r->caller->admin, &r->arena, &r->lives);
    r->saved.records = RW_RECORDS_ARE_TAKEN_UP;
    r->present.has_cold_storage = true;
    r->present.is_copy = rw_ownership_is_copy(r->lives.own);
    return rc;
}

/* ---- from the bucket alone ---- */

static int load_named(struct rw_restore *r, const char *from)
{
    for (size_t i = 0; i < r->lives.n; i++) {
        const struct rw_uuid life = r->lives.at[i].newest.life;
        char id[RW_UUID_TEXT_SIZE];
        rw_uuid_format(life, id);
        if (strcmp(id, from) == 0)
            return rw_bucket_state_load(r->caller->admin, life, &r->arena, &r->state);
    }
    return rw_admin_refuse(r->caller->admin, RW_E_NOT_FOUND,
                           "rollway cold restore --list shows them",
                           "the bucket has no state of another cluster with the id %s", from);
}

/* A drill ends without topics, and must not stand in the way of the restore that it was for. */
static int load_latest(struct rw_restore *r)
{
    struct rw_admin *a = r->caller->admin;
    struct rw_cold_life *all = r->lives.at;
    for (size_t n = r->lives.n;; n--) {
        const struct rw_cold_life *latest = rw_cold_latest_life(all, n);
        r->caller->needs_choice = !latest;
        if (!latest)
            return rw_admin_refuse(a, RW_E_INVAL,
                                   "rollway cold restore --list shows them; choose one with --from",
                                   "%zu clusters have written to the bucket at the same time", n);
        if (n > 1)
            rw_admin_tell(a,
                          "%zu clusters have written to the bucket, one after the other. The last "
                          "one is used; if that was a drill, see --list and --from.",
                          n);
        const int rc = rw_bucket_state_load(a, latest->newest.life, &r->arena, &r->state);
        if (rc || n == 1 || r->state.is.n_topics > 0)
            return rc;
        rw_admin_tell(a, "its last state has no tiered topic, so it is skipped");
        const struct rw_cold_life passed = *latest;
        all[latest - all] = all[n - 1];
        all[n - 1] = passed;
    }
}

static int check_topics(struct rw_restore *r)
{
    for (int i = 0; i < r->args.n_topics; i++)
        if (!rw_saved_topic(&r->saved, r->args.topics[i]))
            return rw_admin_refuse(r->caller->admin, RW_E_NOT_FOUND,
                                   "--dry without names shows the topics",
                                   "that cluster had no tiered topic %s", r->args.topics[i]);
    if (r->saved.n_topics == 0)
        return rw_admin_refuse(r->caller->admin, RW_E_NOT_FOUND,
                               "rollway cold restore --list shows others",
                               "that cluster had no tiered topic in its last state");
    return RW_OK;
}

int rw_restore_load_bucket(struct rw_restore *r, const char *from)
{
    int rc = ask_for_lives(r);
    if (rc)
        return rc;
    /* A take-over lets the producers of a copy go on, so the state of a stranger will not do. */
    const bool lacks_origin = r->present.is_copy &&
                              !rw_bucket_has_origin(&r->lives, r->lives.own_life) &&
                              (r->lives.n == 0 || (r->args.takes_over && !from));
    if (lacks_origin && r->args.is_forced) {
        rw_admin_tell(r->caller->admin,
                      RW_BUCKET_LACKS_ORIGIN ", so its topics continue from where the backup ends");
        r->args.no_schemas = true;
        return RW_OK;
    }
    if (lacks_origin || r->lives.n == 0)
        return rw_bucket_fail_without_state(r->caller->admin, &r->lives, &r->arena);
    rc = from ? load_named(r, from) : load_latest(r);
    if (rc)
        return rc;
    load_saved(r);
    return check_topics(r);
}

/* ---- beside a generation ---- */

/* Such a topic may have gone on in the bucket, and would give those offsets out again. */
static bool writes_tiered_topic(const struct rw_restore *r)
{
    for (size_t i = 0; i < r->plan.n_topics; i++) {
        const struct rw_meta_topic *t =
            rw_meta_topic_by_id(&r->source->meta, r->saved.topics[i].id);
        if (rw_topic_is_written(&r->plan.topics[i]) &&
            rw_settings_are_tiered(t->configs, t->n_configs))
            return true;
    }
    return false;
}

/* The last that came from this __consumer_offsets, if there is one. */
static int load_related(struct rw_restore *r, struct rw_uuid of_backup)
{
    const struct rw_cold_life *life = NULL;
    for (const struct rw_cold_life *at = r->lives.at; at < r->lives.at + r->lives.n; at++)
        if (rw_cold_lives_are_related(at->newest.life, of_backup) &&
            (!life || at->first_ms > life->first_ms))
            life = at;
    if (!life)
        return RW_OK;
    const struct rw_cold_life *latest = rw_cold_latest_life(r->lives.at, r->lives.n);
    if (latest && latest != life)
        rw_admin_tell(r->caller->admin,
                      "a later cluster has written to the bucket, and its records are left out; "
                      "unless that was a drill, see rollway cold restore --list");
    const int rc = rw_bucket_state_load(r->caller->admin, life->newest.life, &r->arena, &r->state);
    if (!rc)
        load_saved(r);
    return rc;
}

int rw_restore_load_newer(struct rw_restore *r)
{
    const struct rw_meta_topic *life =
        rw_meta_topic(&r->source->meta, RW_STR_LIT("__consumer_offsets"));
    const struct rw_topic *own = rw_restore_find_topic(r, "__consumer_offsets");
    if (!r->present.has_cold_storage || r->args.no_cold || r->args.suffix || !life ||
        (own && rw_uuid_eq(own->id, life->id)))
        return RW_OK;
    struct rw_restore *newer = r->newer = rw_arena_alloc(&r->arena, sizeof(*newer));
    *newer = (struct rw_restore){r->caller,
                                 r->args,
                                 .audit_topic = r->audit_topic,
                                 .has_other_registry = r->has_other_registry,
                                 .backed_up = r->backed_up,
                                 .is_newer = true};
    newer->args.no_acls = newer->args.accepts_fewer_replicas = true;
    int rc = ask_for_lives(newer);
    if (!rc && writes_tiered_topic(r) && !rw_bucket_has_origin(&newer->lives, life->id))
        return rw_bucket_fail_without_origin(
            r->caller->admin,
            "check rollway.cold.bucket and rollway.cold.prefix; if that cluster's objects are gone "
            "or not wanted, use --no-cold",
            &r->arena);
    rc = rc ? rc : load_related(newer, life->id);
    if (!rc && newer->saved.n_topics == 0) {
        rw_admin_tell(r->caller->admin, "tiered storage has no newer records of these topics");
        rw_arena_deinit(&newer->arena);
        r->newer = NULL;
    }
    return rc;
}
