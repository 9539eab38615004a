/* A cluster that lives as a saved one. Its positions are read before its topics and their ends
 * (positions.c). */
#include "backup/mirror/round.h"

#include "backup/kafka.h"
#include "base/order.h"
#include "client/admin/group_list.h"
#include "meta/schemas.h"

/* In the spelling in which this cluster will tell it. Here and below, false: no memory. */
static bool load_setting(struct rw_restore *r, struct rw_known_setting k,
                         struct rw_known_settings *into)
{
    struct rw_buf text = {0};
    struct rw_err why;
    const int rc = rw_config_canonical(rw_config_find(RW_SCOPE_TOPIC, k.key), k.value, &text, &why);
    k.value = rw_arena_str(&r->arena, rw_buf_cstr(&text));
    into->at[into->n++] = k;
    const bool fine = !rc && !text.failed && k.value.p;
    rw_buf_deinit(&text);
    return fine;
}

/* topic NULL: the defaults. */
static bool load_settings(struct rw_restore *r, const char *topic, struct rw_known_settings from,
                          struct rw_known_settings *into)
{
    size_t n = 0;
    for (size_t i = 0; i < from.n; i++)
        n += !topic || from.at[i].origin == RW_SETTING_IS_OWN;
    into->at = rw_restore_array(r, n, sizeof(*into->at));
    for (size_t i = 0; into->at && i < from.n; i++) {
        const struct rw_known_setting k = from.at[i];
        if (topic && k.origin != RW_SETTING_IS_OWN)
            continue;
        const enum rw_kafka_setting_fate fate = rw_kafka_setting_fate(
            RW_SCOPE_TOPIC, &(struct rw_describe_configs_response_config){k.key, .value = k.value});
        if (fate == RW_KAFKA_SETTING_TAKEN && !load_setting(r, k, into))
            return false;
        if (fate == RW_KAFKA_SETTING_REFUSED && k.origin != RW_SETTING_IS_BUILT_IN)
            rw_admin_tell(r->caller->admin,
                          "%s=%s of %s is left out, because Rollway would refuse it", k.key.p,
                          k.value.p, topic ? topic : "the source's brokers");
    }
    return into->at;
}

static bool load_topic(struct rw_restore *r, const struct rw_seen_topic *seen)
{
    struct rw_saved_topic *t = &r->saved.topics[r->saved.n_topics++];
    *t = (struct rw_saved_topic){
        seen->there->name, seen->id, INT16_MAX, seen->n_partitions,
        .partitions = rw_restore_array(r, (size_t)seen->n_partitions, sizeof(*t->partitions))};
    for (int32_t i = 0; t->partitions && i < t->n_partitions; i++) {
        const int64_t start = seen->starts[i].offset;
        t->partitions[i] =
            (struct rw_saved_partition){start, seen->ends[i].offset, .first_held = start};
        /* A partition that is being moved has more for a while. */
        t->replicas = (int32_t)rw_min(t->replicas, seen->there->partitions[i].n_replicas);
    }
    return t->partitions && load_settings(r, t->name, seen->settings, &t->settings);
}

static bool is_taken(struct rw_mirror *m, const struct rw_seen_topic *t)
{
    const char *name = t->there->name;
    const struct rw_seen_topic *here = rw_seen_topic(&m->round->here, name);
    const int16_t error = (int16_t)(t->error || !here ? t->error : here->error);
    if (strcmp(name, RW_SCHEMAS_TOPIC) == 0 && !rw_round_copies_schemas_topic(m))
        return false;
    if (rw_str_is(rw_str(m->brokers.audit_topic), name)) {
        rw_admin_tell(&m->target, "%s is left out: this cluster writes its own audit log there",
                      name);
        return false;
    }
    if (!error && t->n_partitions > 0)
        return true;
    rw_restore_fault(
        &m->once,
        error == RW_KERR_TOPIC_AUTHORIZATION_FAILED ? "that needs DescribeConfigs on it" : NULL,
        "%s is not mirrored: %s does not describe it (%s)", name,
        t->error ? "the source" : "this cluster", rw_kerr_name(error));
    m->round->lacks_output = true;
    return false;
}

static bool load_topics(struct rw_mirror *m)
{
    struct rw_restore *r = &m->round->restore;
    const struct rw_seen_topics *all = &m->round->there;
    r->saved.topics = rw_restore_array(r, all->n, sizeof(*r->saved.topics));
    bool fine = r->saved.topics && load_settings(r, NULL, all->defaults, &r->saved.defaults);
    for (size_t i = 0; fine && i < all->n; i++)
        fine = !is_taken(m, &all->at[i]) || load_topic(r, &all->at[i]);
    return fine;
}

static int load_acls(struct rw_mirror *m, struct rw_restore *r)
{
    const int rc = rw_restore_survey_acls(r, &m->source, &r->saved.access);
    return rc || !r->present.hides_acls
               ? rc
               : rw_client_fail_kafka(m->source.err, RW_KERR_CLUSTER_AUTHORIZATION_FAILED, NULL, 0,
                                      "the ACLs, which need Describe on the cluster");
}

static int ask_source(struct rw_mirror *m, struct rw_arena *scratch, struct rw_group_list *groups)
{
    struct rw_restore *r = &m->round->restore;
    struct rw_cluster *source = m->source.cluster;
    r->saved = (struct rw_saved_cluster){RW_RECORDS_ARE_MIRRORED, .time_ms = rw_mirror_now_ms(m),
                                         .brokers = source->options.brokers};
    int rc = rw_cluster_refresh(source, NULL, 0, false, m->source.err);
    /* One that closes connections may only want a login. */
    m->is_source_gone = rw_code_is_connection(rc) && rc != RW_E_CLOSED;
    if (!(r->saved.moment = rw_arena_printf(&r->arena, RW_MIRROR_MOMENT "%s", source->cluster_id)))
        return rw_restore_no_memory(r);
    const bool is_unreached = rc != RW_OK;
    rc = rc || m->args.no_groups ? rc : rw_round_ask_groups(m, scratch, groups);
    rc = rc || m->args.no_groups ? rc : rw_round_load_group_settings(m, groups);
    rc = rc ? rc : rw_seen_topics_ask(&m->source, &m->args, &r->arena, &m->round->there);
    rc = rc ? rc : rw_seen_offsets_ask(&m->source, &r->arena, &m->round->there);
    rc = rc || m->args.no_acls ? rc : load_acls(m, r);
    if (!rc)
        return RW_OK;
    const struct rw_client_err why = *m->source.err;
    return rw_admin_refuse(
        &m->source, rc,
        is_unreached ? "--from names its brokers, and --from-config FILE has its login and TLS"
                     : why.hint,
        "the source: %s", why.text);
}

/* This cluster comes last. So what is done to the source after a promotion, such as emptying it, is
 * never planned for a promoted topic. */
int rw_round_load(struct rw_mirror *m)
{
    struct rw_restore *r = &m->round->restore;
    struct rw_group_list groups = {0};
    struct rw_arena scratch = {0};
    const int asked = ask_source(m, &scratch, &groups);
    const struct rw_client_err why = *m->source.err;
    int rc = rw_seen_topics_ask(&m->target, &m->args, &r->arena, &m->round->here);
    if (rc)
        m->round->here.n = 0;
    else if ((rc = asked) != RW_OK)
        *m->source.err = why;
    rc = rc ? rc : rw_seen_offsets_ask(&m->target, &r->arena, &m->round->here);
    rc = rc || load_topics(m) ? rc : rw_restore_no_memory(r);
    rc = rc ? rc : rw_round_load_positions(r, &groups);
    rw_arena_deinit(&scratch);
    return rc;
}
