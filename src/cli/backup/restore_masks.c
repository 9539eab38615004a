/* A broker stores *** for a restored record that its masks cannot check, and does not say so. The
 * restore therefore applies the same masks, only to count. */
#include "cli/backup/cluster_restore.h"

#include <inttypes.h>
#include "base/assert.h"
#include "batch/dead_letter.h"
#include "cli/admin/describe_configs.h"
#include "cli/backup/cluster.h"
#include "cli/move/settings.h"
#include "mask/masker.h"
#include "meta/masking.h"

static const struct rw_wanted_topic *find_written(const struct rw_cluster_restore *r,
                                                  struct rw_str name)
{
    for (const struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        if (rw_topic_is_written(t) && rw_str_is(name, t->name))
            return t;
    return NULL;
}

static struct rw_str saved_value(const struct rw_wanted_topic *t, const char *key)
{
    for (size_t i = 0; t && !t->keeps_settings && i < t->was->n_configs; i++)
        if (rw_str_is(t->was->configs[i].name, key))
            return t->was->configs[i].value;
    return RW_STR_NULL;
}

/* RW_E_NOT_FOUND: the cluster lacks the topic. */
static int describe(struct rw_cluster_restore *r, struct rw_str name, struct rw_arena *arena,
                    const struct rw_describe_configs_response_resource **ret_settings)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, .name = name};
    const char *text = rw_arena_printf(arena, "%.*s", name.n, name.p);
    struct rw_topic *there = NULL;
    const int rc =
        text ? rw_cluster_get_topic(r->client->cluster, text, false, &there, &r->client->err)
             : rw_client_no_memory(&r->client->err);
    return rc ? rc : rw_backup_describe_settings(r->client, RW_ANY_NODE, of, arena, ret_settings);
}

/* Adds the fields and the patterns that a topic has once it is closed. */
static int add_settings(struct rw_cluster_restore *r, struct rw_str name, struct rw_buf texts[2])
{
    static const char *const keys[] = {RW_MASK_FIELDS_KEY, RW_MASK_PATTERNS_KEY};
    const struct rw_wanted_topic *t = find_written(r, name);
    const struct rw_describe_configs_response_resource *all = NULL;
    struct rw_arena arena = {0};
    const int rc =
        t && t->fate == RW_TOPIC_CREATED ? RW_E_NOT_FOUND : describe(r, name, &arena, &all);
    for (size_t i = 0; i < RW_COUNT(keys); i++) {
        const struct rw_describe_configs_response_config *present =
            rc ? NULL : rw_settings_find(all, keys[i]);
        const struct rw_str saved = saved_value(t, keys[i]);
        const struct rw_str value = saved.p || !present ? saved : present->value;
        if (value.n > 0)
            rw_buf_printf(&texts[i], "%.*s%c", value.n, value.p, i ? '\n' : ',');
    }
    rw_arena_deinit(&arena);
    if (!t && (rc == RW_E_AUTH || rc == RW_E_BROKER))
        rw_cli_note(r->cli,
                    "the masks of %.*s cannot be read, so what they withhold is not counted",
                    name.n, name.p);
    else if (rc && rc != RW_E_NOT_FOUND)
        return rw_cli_client_fail(r->client, rc);
    return RW_EXIT_OK;
}

int rw_cluster_restore_find_masks(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                                  struct rw_masks **ret_masks)
{
    const struct rw_str name = rw_str(t->name);
    const struct rw_str origin = {name.p, name.n - (int32_t)strlen(RW_DLQ_SUFFIX)};
    struct rw_buf texts[2] = {0};
    struct rw_err err;
    int status = add_settings(r, name, texts);
    if (!status && origin.n > 0 && strcmp(name.p + origin.n, RW_DLQ_SUFFIX) == 0)
        status = add_settings(r, origin, texts);
    const struct rw_str fields = rw_str(rw_buf_cstr(&texts[0]));
    const struct rw_str patterns = rw_str(rw_buf_cstr(&texts[1]));
    int rc = texts[0].failed || texts[1].failed ? RW_E_NOMEM : RW_OK;
    *ret_masks = NULL;
    if (!status && !rc && (fields.n > 0 || patterns.n > 0))
        rc = rw_masks_new(fields, patterns, ret_masks, &err);
    rw_buf_deinit(&texts[0]);
    rw_buf_deinit(&texts[1]);
    if (status || !rc)
        return status;
    return rc == RW_E_NOMEM ? rw_cli_out_of_memory(r->cli)
                            : rw_cli_fail(r->cli, RW_EXIT_FAILED, NULL, "the masks of %s: %s",
                                          t->name, err.text);
}

int rw_cluster_restore_warn_of_masks(struct rw_cluster_restore *r)
{
    int status = RW_EXIT_OK;
    for (const struct rw_wanted_topic *t = r->topics; !status && t < r->topics + r->n_topics; t++) {
        struct rw_masks *masks = NULL;
        if (rw_topic_is_written(t))
            status = rw_cluster_restore_find_masks(r, t, &masks);
        if (masks)
            rw_cli_note(r->cli,
                        "%s: its masks apply to these records, and will withhold each value that "
                        "they cannot check, such as Avro, Protobuf and other binary data",
                        t->name);
        rw_masks_release(masks);
    }
    return status;
}

int rw_cluster_restore_report_withheld(struct rw_cluster_restore *r)
{
    int status = RW_EXIT_OK;
    for (const struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        if (t->withheld)
            status =
                rw_cli_fail(r->cli, RW_EXIT_PARTLY,
                            "the backup has them as they were, and a generation from before "
                            "the masks restores them whole",
                            "%s: its masks withheld %" PRId64 " of the restored records; the "
                            "value is ***, and the header " RW_MASK_WITHHELD_HEADER " says why",
                            t->name, t->withheld);
    return status;
}
