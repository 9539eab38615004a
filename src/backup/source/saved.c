/* Converts the description of a running cluster into the planner's saved cluster. */
#include "backup/source/source.h"

#include "backup/kafka.h"
#include "base/bisect.h"
#include "base/out_of_memory.h"
#include "base/order.h"
#include "wire/backup.h"

/* The size of a transaction marker. As a limit it closes a topic of the source to producers, while
 * open transactions can still end. */
#define MARKER_BYTES "78"

/* In the spelling in which this cluster will tell it. */
static void load_setting(const struct rw_source *s, struct rw_known_setting k,
                         struct rw_known_settings *into)
{
    struct rw_buf text = {0};
    struct rw_err why;
    if (rw_str_is(k.key, RW_CLOSING_KEY) && rw_str_is(k.value, MARKER_BYTES))
        k.value = RW_STR_LIT("0"); /* closed, which the planner does not copy */
    if (rw_config_canonical(rw_config_find(RW_SCOPE_TOPIC, k.key), k.value, &text, &why))
        (void)rw_out_of_memory(); /* rw_kafka_setting_fate() has ruled out all else */
    k.value = rw_arena_str(s->arena, rw_buf_cstr(&text));
    into->at[into->n++] = k;
    rw_buf_deinit(&text);
}

/* topic NULL: the defaults. */
static void load_settings(const struct rw_source *s, const char *topic,
                          struct rw_known_settings from, struct rw_known_settings *into)
{
    size_t n = 0;
    for (size_t i = 0; i < from.n; i++)
        n += !topic || from.at[i].origin == RW_SETTING_IS_OWN;
    into->at = rw_arena_array(s->arena, n + 1, sizeof(*into->at));
    for (size_t i = 0; i < from.n; i++) {
        const struct rw_known_setting k = from.at[i];
        if (topic && k.origin != RW_SETTING_IS_OWN)
            continue;
        if (!topic && rw_str_is(k.key, RW_UNCLEAN_KEY) && rw_str_is(k.value, "true")) {
            rw_admin_tell(s->admin, "not copied: the source's default " RW_UNCLEAN_KEY
                                    "=true, which can lose acknowledged records");
            continue;
        }
        const enum rw_kafka_setting_fate fate = rw_kafka_setting_fate(
            RW_SCOPE_TOPIC, &(struct rw_describe_configs_response_config){k.key, .value = k.value});
        if (fate == RW_KAFKA_SETTING_TAKEN)
            load_setting(s, k, into);
        if (fate == RW_KAFKA_SETTING_IGNORED && topic)
            rw_admin_tell(s->admin, "not copied: %s=%s of %s", k.key.p, k.value.p, topic);
        if (fate == RW_KAFKA_SETTING_REFUSED && k.origin != RW_SETTING_IS_BUILT_IN)
            rw_admin_tell(s->admin, "%s=%s of %s is left out, because Rollway would reject it",
                          k.key.p, k.value.p, topic ? topic : "the source's brokers");
    }
}

static void load_topic(const struct rw_source *s, const struct rw_seen_topic *seen,
                       struct rw_saved_topic *t)
{
    *t = (struct rw_saved_topic){
        seen->there->name, seen->id, INT16_MAX, seen->n_partitions,
        .partitions = rw_admin_rows(s->arena, seen->n_partitions, sizeof(*t->partitions))};
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const int64_t start = seen->starts[i].offset;
        t->partitions[i] =
            (struct rw_saved_partition){start, seen->ends[i].offset, .first_held = start};
        /* A partition that is being moved has more for a while. */
        t->replicas = (int32_t)rw_min(t->replicas, seen->there->partitions[i].n_replicas);
    }
    load_settings(s, t->name, seen->settings, &t->settings);
}

static void load_group(struct rw_arena *arena, const struct rw_described_group *g,
                       struct rw_saved_cluster *s)
{
    const char *name = rw_arena_cstr(arena, rw_str(g->name));
    for (int k = 0; k < g->partitions.n; k++) {
        const struct rw_position *p = &g->partitions.v[k];
        const size_t topic = RW_BISECT(i, s->n_topics, strcmp(s->topics[i].name, p->topic) < 0);
        if (topic == s->n_topics || strcmp(s->topics[topic].name, p->topic) != 0 || p->offset < 0 ||
            p->partition < 0 || p->partition >= s->topics[topic].n_partitions)
            continue;
        const char *metadata = p->metadata ? rw_arena_cstr(arena, rw_str(p->metadata)) : "";
        s->positions[s->n_positions++] =
            (struct rw_saved_position){name,      rw_str_is(g->protocol_type, "share"),
                                       topic,     p->partition,
                                       p->offset, .metadata = metadata};
    }
}

static void load_group_settings(const struct rw_source *s,
                                const struct rw_describe_configs_response_resource *of,
                                struct rw_saved_access *into)
{
    const struct rw_str name = of->resource_name;
    struct rw_known_settings own = {rw_admin_rows(s->arena, of->n_configs, sizeof(*own.at)), 0};
    if (of->error_code)
        rw_source_fault(s, "that needs DescribeConfigs on the group",
                        "the source does not return the settings of %.*s: %s", name.n, name.p,
                        rw_kerr_name(of->error_code));
    for (int32_t i = 0; i < of->n_configs; i++) {
        const struct rw_describe_configs_response_config *k = &of->configs[i];
        if (k->config_source != RW_SOURCE_GROUP)
            continue;
        if (rw_kafka_setting_fate(RW_SCOPE_GROUP, k) == RW_KAFKA_SETTING_TAKEN)
            own.at[own.n++] = (struct rw_known_setting){k->name, k->value, RW_SETTING_IS_OWN};
        else
            rw_admin_tell(s->admin, "%.*s of the group %.*s is left out", k->name.n, k->name.p,
                          name.n, name.p);
    }
    if (own.n > 0)
        into->resources[into->n_resources++] =
            (struct rw_saved_resource){RW_RESOURCE_GROUP, name, own};
}

void rw_source_save(const struct rw_source *s,
                    bool (*includes)(void *arg, const struct rw_seen_topic *t),
                    struct rw_saved_cluster *into)
{
    size_t n_offsets = 0;
    for (int i = 0; i < s->groups.n; i++)
        n_offsets += (size_t)s->groups.groups[i].partitions.n;
    if (s->copied & RW_STATE(ACLS)) {
        into->access.acls = s->access.acls;
        into->access.n_acls = s->access.n_acls;
    }
    into->topics = rw_arena_array(s->arena, s->topics.n + 1, sizeof(*into->topics));
    into->positions = rw_arena_array(s->arena, n_offsets + 1, sizeof(*into->positions));
    into->access.resources =
        rw_admin_rows(s->arena, s->n_group_settings, sizeof(struct rw_saved_resource));
    load_settings(s, NULL, s->topics.defaults, &into->defaults);
    for (size_t i = 0; i < s->topics.n; i++)
        if (includes(s->admin->tell_arg, &s->topics.at[i]))
            load_topic(s, &s->topics.at[i], &into->topics[into->n_topics++]);
    for (int i = 0; i < s->groups.n; i++)
        load_group(s->arena, &s->groups.groups[i], into);
    for (int32_t i = 0; i < s->n_group_settings; i++)
        load_group_settings(s, &s->group_settings[i], &into->access);
}
