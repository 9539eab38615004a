/* A broker stores *** for a restored record that its masks cannot check, and does not say so. The
 * restore therefore applies the same masks, to count and to compare. */
#include "backup/restore/steps.h"

#include "backup/ask.h"
#include "backup/schemas/merge.h"
#include "base/assert.h"
#include "batch/dead_letter.h"
#include "meta/masking.h"
#include "registry/keys.h"

static const char *const keys[] = {RW_MASK_FIELDS_KEY, RW_MASK_PATTERNS_KEY};

static void add_value(struct rw_buf texts[2], size_t i, struct rw_str value)
{
    if (value.n > 0)
        rw_buf_printf(&texts[i], "%.*s%c", value.n, value.p, i ? '\n' : ',');
}

static struct rw_str planned_value(const struct rw_planned_topic *t, const char *key)
{
    for (size_t i = 0; i < t->gets.n; i++)
        if (rw_str_is(t->gets.at[i].name, key))
            return t->gets.at[i].value;
    return rw_known_own(t->is->settings, key);
}

static int add_described(struct rw_restore *r, const char *topic, struct rw_buf texts[2])
{
    struct rw_admin *a = r->caller->admin;
    const struct rw_describe_configs_response_resource *all = NULL;
    struct rw_arena arena = {0};
    struct rw_topic *there = NULL;
    int rc = rw_cluster_get_topic(a->cluster, topic, false, &there, a->err);
    rc = rc ? rc : rw_backup_describe_settings(a, RW_ANY_NODE, RW_OF_TOPIC(topic), &arena, &all);
    for (size_t i = 0; !rc && i < RW_COUNT(keys); i++)
        add_value(texts, i, rw_settings_value(all, keys[i]));
    rw_arena_deinit(&arena);
    if (rc != RW_E_AUTH && rc != RW_E_BROKER)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    rw_admin_tell(a, "the masks of %s cannot be read, so what they withhold is not counted", topic);
    return RW_OK;
}

/* By its name in the cluster, which is the saved one with the suffix, except for an audit topic.
 * Returns plan.n_topics if there is none. */
static size_t find_planned(struct rw_restore *r, const char *topic)
{
    const int32_t n = rw_str(topic).n - (int32_t)(r->args.suffix ? strlen(r->args.suffix) : 0);
    const struct rw_saved_topic *was =
        n > 0 ? rw_saved_topic(&r->saved, rw_arena_cstr(&r->arena, (struct rw_str){topic, n}))
              : NULL;
    size_t at = was ? (size_t)(was - r->saved.topics) : r->plan.n_topics;
    if (at < r->plan.n_topics && strcmp(r->plan.topics[at].is->name, topic) == 0)
        return at;
    for (at = 0; at < r->plan.n_topics && strcmp(r->plan.topics[at].is->name, topic) != 0;)
        at++;
    return at;
}

/* Adds the fields and the patterns that a topic has once it is closed. */
static int add_settings(struct rw_restore *r, const char *topic, struct rw_buf texts[2])
{
    const size_t at = find_planned(r, topic);
    if (at == r->plan.n_topics)
        return add_described(r, topic, texts);
    for (size_t i = 0; i < RW_COUNT(keys); i++)
        add_value(texts, i, planned_value(&r->plan.topics[at], keys[i]));
    return RW_OK;
}

/* *ret_masks stays if there are none. Dead letters also have those of their topic. */
static int find_masks(struct rw_restore *r, const char *topic, struct rw_masks **ret_masks)
{
    const struct rw_str origin = {topic, rw_str(topic).n - (int32_t)strlen(RW_DLQ_SUFFIX)};
    struct rw_buf texts[2] = {0};
    struct rw_err err = {0};
    int rc = add_settings(r, topic, texts);
    if (!rc && origin.n > 0 && strcmp(topic + origin.n, RW_DLQ_SUFFIX) == 0)
        rc = add_settings(r, rw_arena_cstr(&r->arena, origin), texts);
    const struct rw_str fields = rw_str(rw_buf_cstr(&texts[0]));
    const struct rw_str patterns = rw_str(rw_buf_cstr(&texts[1]));
    if (!rc && (fields.n > 0 || patterns.n > 0) &&
        (rc = rw_masks_new(fields, patterns, ret_masks, &err)))
        rw_client_fail(rw_restore_err(r), rc, "the masks of %s: %s", topic,
                       rc == RW_E_NOMEM ? rw_code_text(rc) : err.text);
    rw_buf_deinit(&texts[0]);
    rw_buf_deinit(&texts[1]);
    return rc;
}

int rw_restore_warn_of_masks(struct rw_restore *r)
{
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < r->plan.n_topics; i++) {
        const struct rw_planned_topic *t = &r->plan.topics[i];
        struct rw_masks *masks = NULL;
        rc = rw_topic_is_written(t) ? find_masks(r, t->is->name, &masks) : RW_OK;
        if (masks)
            rw_admin_tell(r->caller->admin,
                          "%s: its masks apply to these records, and will withhold each value that "
                          "they cannot check, such as Avro, Protobuf and other binary data",
                          t->is->name);
        rw_masks_release(masks);
    }
    return rc;
}

static int has_schema(const struct rw_key_judge *j, const struct rw_framed *key)
{
    return rw_subjects_own_key(j->registry, j->topic, key);
}

int rw_restore_masking_open(struct rw_restore *r, const char *topic, struct rw_restore_masking *m)
{
    struct rw_schema_set all = {0};
    int rc = find_masks(r, topic, &m->masks);
    if (!m->masks)
        return rc;
    rw_masker_init(&m->masker, m->masks, false);
    m->masker.keys = (struct rw_key_judge){has_schema, &m->schemas, rw_str(topic)};
    if (rw_schemas_export(r->caller->admin, &all))
        rw_admin_tell(r->caller->admin,
                      "%s: keys that its masks withhold for their schemas may not be counted: %s",
                      topic, rw_restore_err(r)->text);
    rc = rw_schema_set_put(&all, &m->schemas);
    m->schemas.highest_id = all.highest_id;
    rw_schema_set_deinit(&all);
    return rc ? rw_client_no_memory(rw_restore_err(r)) : RW_OK;
}

void rw_restore_masking_share(const struct rw_restore_masking *of, struct rw_restore_masking *m)
{
    if (!of->masks)
        return;
    m->masks = rw_masks_hold(of->masks);
    rw_masker_init(&m->masker, m->masks, false);
    m->masker.keys = of->masker.keys;
}

void rw_restore_masking_next_batch(struct rw_restore_masking *m)
{
    const struct rw_key_judge judge = m->masker.keys;
    if (!m->masks)
        return;
    rw_masker_deinit(&m->masker);
    rw_masker_init(&m->masker, m->masks, false);
    m->masker.keys = judge;
}

void rw_restore_masking_close(struct rw_restore_masking *m)
{
    if (m->masks)
        rw_masker_deinit(&m->masker);
    rw_masks_release(m->masks);
    rw_subjects_deinit(&m->schemas);
}
