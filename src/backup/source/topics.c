/* See topics.h. */
#include "backup/source/topics.h"

#include <stdlib.h>
#include "admin/restoring.h"
#include "backup/ask.h"
#include "backup/kafka.h"
#include "base/bisect.h"
#include "meta/alerts.h"
#include "meta/masking.h"
#include "meta/schemas.h"
#include "wire/offsets.h"

/* A * stands for any text. After a mismatch, the latest one takes one more character. */
bool rw_mirror_pattern_matches(struct rw_str pattern, const char *name)
{
    const char *retry = NULL;
    for (int32_t at = 0, after_star = 0; *name || at < pattern.n;) {
        if (at < pattern.n && pattern.p[at] == '*') {
            after_star = ++at;
            retry = name;
        } else if (at < pattern.n && *name && pattern.p[at] == *name) {
            at++;
            name++;
        } else if (retry && *retry) {
            at = after_star;
            name = ++retry;
        } else {
            return false;
        }
    }
    return true;
}

bool rw_mirror_selects(const struct rw_restore_args *args, const char *topic)
{
    if (args->n_topics > 0)
        return rw_restore_names(args, rw_str(topic));
    for (struct rw_str rest = rw_str(args->excluded); rest.n > 0;)
        if (rw_mirror_pattern_matches(rw_text_cut(&rest, ','), topic))
            return false;
    /* Amazon MSK probes its brokers through these topics, and its customers cannot stop that. */
    return !rw_text_begins(rw_str(topic), "__amazon_msk_canary");
}

bool rw_mirror_wants(const struct rw_restore_args *args, const struct rw_topic *t)
{
    if (t->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION || rw_restore_is_of_coordinators(t->name) ||
        strcmp(t->name, RW_ALERTS_TOPIC) == 0 || strcmp(t->name, "__remote_log_metadata") == 0)
        return false;
    return rw_mirror_selects(args, t->name);
}

struct rw_seen_topic *rw_seen_topic(const struct rw_seen_topics *all, const char *name)
{
    const size_t at = RW_BISECT(i, all->n, strcmp(all->at[i].there->name, name) < 0);
    return at < all->n && strcmp(all->at[at].there->name, name) == 0 ? &all->at[at] : NULL;
}

bool rw_seen_awaits_promotion(const struct rw_seen_topic *t)
{
    return rw_known_own(t->settings, RW_MIRROR_SOURCE_KEY).n > 0;
}

bool rw_seen_has_masks(const struct rw_seen_topic *t)
{
    return rw_known_own(t->settings, RW_MASK_FIELDS_KEY).n > 0 ||
           rw_known_own(t->settings, RW_MASK_PATTERNS_KEY).n > 0;
}

/* ---- settings ---- */

struct describing {
    struct rw_seen_topics *all;
    struct rw_arena *arena;
    size_t defaults_max;
    bool is_kafka;
    struct rw_known_settings last; /* the next topic shares the texts that it has too */
};

static void take_setting(struct describing *d, size_t i, struct rw_known_setting *k)
{
    struct rw_known_settings *defaults = &d->all->defaults;
    const struct rw_known_setting *like = i < d->last.n ? &d->last.at[i] : NULL;
    if (like && like->origin == k->origin && rw_str_eq(like->key, k->key) &&
        rw_str_eq(like->value, k->value)) {
        *k = *like;
        return;
    }
    k->key.p = rw_arena_cstr(d->arena, k->key);
    k->value.p = rw_arena_cstr(d->arena, k->value);
    if (k->origin != RW_SETTING_IS_OWN && defaults->n < d->defaults_max &&
        !rw_known_find(*defaults, k->key))
        defaults->at[defaults->n++] = *k;
}

/* Copies them into the arena. */
static void take_settings(struct describing *d, struct rw_seen_topic *t,
                          struct rw_known_settings from)
{
    struct rw_known_settings *into = &t->settings;
    into->at = rw_arena_array(d->arena, from.n + 1, sizeof(*into->at));
    for (size_t i = 0; i < from.n; i++) {
        struct rw_known_setting k = from.at[i];
        if (k.value.n < 0)
            continue;
        take_setting(d, into->n, &k);
        into->at[into->n++] = k;
    }
    t->error = 0;
    d->last = *into;
}

static int describe_batch(struct rw_admin *a, struct describing *d, const struct rw_resource *of,
                          int32_t n)
{
    const struct rw_describe_configs_response_resource *results = NULL;
    struct rw_arena scratch = {0};
    struct rw_settings_batch batch = {RW_ANY_NODE, of, n, d->is_kafka};
    int rc = rw_source_describe_settings(a, batch, &scratch, &results);
    /* That request named Rollway's keys, so the response lacks those that only Kafka has. */
    for (int32_t i = 0; !rc && !d->is_kafka && i < n; i++)
        if (!results[i].error_code && rw_settings_are_kafkas(&results[i])) {
            batch.is_kafka = d->is_kafka = true;
            rc = rw_source_describe_settings(a, batch, &scratch, &results);
        }
    for (int32_t i = 0; !rc && i < n; i++) {
        struct rw_seen_topic *t = rw_seen_topic(d->all, of[i].name.p);
        struct rw_known_settings known;
        t->error = (int16_t)(t->there->error ? t->there->error : results[i].error_code);
        if (t->error)
            continue;
        rw_source_known_settings(&results[i], &scratch, &known);
        take_settings(d, t, known);
    }
    rw_arena_deinit(&scratch);
    return rc;
}

static int describe_settings(struct rw_admin *a, struct describing *d,
                             const struct rw_seen_topics *cached)
{
    struct rw_resource batch[RW_SETTINGS_BATCH];
    int32_t n = 0;
    int rc = RW_OK;
    for (struct rw_seen_topic *t = d->all->at; !rc && t < d->all->at + d->all->n; t++) {
        const struct rw_seen_topic *old = cached ? rw_seen_topic(cached, t->there->name) : NULL;
        if (old && !old->error && !t->there->error && rw_uuid_eq(old->id, t->id))
            take_settings(d, t, old->settings);
        else
            batch[n++] = RW_OF_TOPIC(t->there->name);
        if (n == RW_SETTINGS_BATCH) {
            rc = describe_batch(a, d, batch, n);
            n = 0;
        }
    }
    return rc || n == 0 ? rc : describe_batch(a, d, batch, n);
}

/* ---- topics ---- */

static int by_name(const void *left, const void *right)
{
    const struct rw_seen_topic *a = left, *b = right;
    return strcmp(a->there->name, b->there->name);
}

int rw_seen_topics_ask(struct rw_admin *a, const struct rw_restore_args *args,
                       const struct rw_seen_topics *cached, struct rw_arena *arena,
                       struct rw_seen_topics *into)
{
    struct rw_cluster *c = a->cluster;
    struct describing d = {into, .arena = arena};
    for (int i = 0; i < c->n_topics; i++) /* the answer does not name those that were deleted */
        c->topics[i]->error = RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    int rc = rw_cluster_refresh(c, NULL, -1, false, a->err);
    if (rc)
        return rc;
    if (c->n_nodes == 0)
        return rw_client_fail(a->err, RW_E_AGAIN, "the cluster has no broker yet");
    (void)rw_config_table(&d.defaults_max);
    into->at = rw_admin_rows(arena, c->n_topics, sizeof(*into->at));
    into->defaults.at = rw_arena_array(arena, d.defaults_max, sizeof(*into->defaults.at));
    for (int i = 0; i < c->n_topics; i++) {
        struct rw_topic *t = c->topics[i];
        if (rw_mirror_wants(args, t) || (!t->error && strcmp(t->name, RW_SCHEMAS_TOPIC) == 0))
            into->at[into->n++] = (struct rw_seen_topic){t, t->id, t->n_partitions,
                                                         .error = RW_KERR_UNKNOWN_SERVER_ERROR};
    }
    qsort(into->at, into->n, sizeof(*into->at), by_name);
    return describe_settings(a, &d, cached);
}

int rw_seen_offsets_ask(struct rw_admin *a, struct rw_arena *arena, struct rw_seen_topics *all)
{
    int32_t n = 0;
    for (size_t i = 0; i < all->n; i++)
        n += all->at[i].n_partitions;
    struct rw_offset_lookup *starts = rw_admin_rows(arena, n, sizeof(*starts));
    struct rw_offset_lookup *ends = rw_admin_rows(arena, n, sizeof(*ends));
    n = 0;
    for (struct rw_seen_topic *t = all->at; t < all->at + all->n; t++) {
        t->starts = starts + n;
        t->ends = ends + n;
        for (int32_t i = 0; i < t->n_partitions; i++, n++)
            starts[n] = ends[n] = (struct rw_offset_lookup){t->there, i, -1};
    }
    int rc = rw_look_up_offsets(a->cluster, starts, n, RW_OFFSET_EARLIEST, false, true, a->err);
    rc = rc ? rc : rw_look_up_offsets(a->cluster, ends, n, RW_OFFSET_LATEST, false, true, a->err);
    /* Offsets are asked for by name, and the start of a namesake must delete nothing. */
    rc = rc ? rc : rw_cluster_refresh(a->cluster, NULL, -1, false, a->err);
    for (struct rw_seen_topic *t = all->at; t < all->at + all->n; t++)
        if (!rw_uuid_eq(t->id, t->there->id) || t->there->n_partitions < t->n_partitions)
            t->error = RW_KERR_UNKNOWN_TOPIC_ID;
    return rc;
}
