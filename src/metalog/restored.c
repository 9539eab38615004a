/* See restored.h. */
#include "metalog/restored.h"

#include <inttypes.h>
#include <stdio.h>
#include "admin/restoring.h"
#include "base/order.h"
#include "base/text.h"
#include "config/ownership.h"
#include "cold/survey.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "meta/rollback.h"
#include "meta/tiering.h"
#include "meta/trash.h"

#define FILE_NAME "rollway-restored"

enum { RESOURCE_TOPIC = 2, RESOURCE_BROKER = 4 };

static int add_time(struct rw_meta_records *list, const char *key, int64_t ms)
{
    const struct rw_meta_resource all_brokers = {RESOURCE_BROKER, .name = RW_STR_LIT("")};
    const char *value = rw_arena_printf(list->arena, "%" PRId64, ms);
    return value ? rw_meta_add_config(list, &all_brokers, rw_str(key), rw_str(value)) : RW_E_NOMEM;
}

/* Later than what the backup says, whatever the clock does. */
static int64_t time_of_restore(const struct rw_meta *meta, int64_t ms)
{
    const struct rw_meta_broker_configs *all = rw_meta_broker_configs(meta, RW_META_ALL_BROKERS);
    int64_t earlier;
    for (size_t i = 0; all && i < all->n_configs; i++)
        if ((rw_str_is(all->configs[i].name, RW_RESTORED_KEY) ||
             rw_str_is(all->configs[i].name, RW_TAKEN_OVER_KEY)) &&
            rw_units_parse_int(all->configs[i].value, &earlier))
            ms = rw_max(ms, earlier + 1);
    return ms;
}

/* Otherwise the first retention check would delete the records of an old backup. */
static int restart_retention(const struct rw_meta *meta, int64_t ms, struct rw_meta_records *list)
{
    const char *value = rw_arena_printf(list->arena, "%" PRId64, ms);
    const struct rw_meta_topic *t;
    int rc = value ? RW_OK : RW_E_NOMEM;
    for (size_t at = 0; !rc && (t = rw_map_next(&meta->by_id, &at));) {
        const struct rw_meta_resource topic = {RESOURCE_TOPIC, rw_str(t->name), t->id};
        if (!rw_text_begins(topic.name, "__"))
            rc = rw_meta_add_config(list, &topic, RW_STR_LIT(RW_RESTORE_TIME_KEY), rw_str(value));
    }
    return rc;
}

/* Without a tiered topic there is nothing to take over, and topics that it makes are its own. */
int rw_restored_add_records(const struct rw_meta *meta, int64_t now_ms,
                            struct rw_meta_records *list, bool *ret_is_copy)
{
    const int64_t ms = time_of_restore(meta, now_ms);
    const struct rw_meta_topic *t;
    bool is_copy = false;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        is_copy |= rw_settings_are_tiered(t->configs, t->n_configs);
    int rc = add_time(list, RW_RESTORED_KEY, ms);
    if (!rc && !is_copy)
        rc = add_time(list, RW_TAKEN_OVER_KEY, ms);
    if (!rc)
        rc = restart_retention(meta, now_ms, list);
    for (size_t at = 0; !rc && (t = rw_map_next(&meta->trash, &at));)
        rc = rw_trash_add_erasure(t, list); /* a backup lacks its logs */
    if (!rc)
        *ret_is_copy = is_copy;
    return rc;
}

int rw_restored_write(const struct rw_env *env, const char *data_dir, struct rw_restored r)
{
    char text[48];
    const int n = snprintf(text, sizeof(text), "%" PRId64 " %" PRId64 "\n", r.time_ms, r.end);
    return rw_file_replace_in(env, data_dir, FILE_NAME, text, (size_t)n, true);
}

int rw_restored_read(const struct rw_env *env, const char *data_dir,
                     struct rw_restored *ret_restored, struct rw_err *ret_err)
{
    struct rw_restored r = {0};
    struct rw_buf text = {0};
    struct rw_path path;
    int rc = rw_path_join(&path, data_dir, FILE_NAME, NULL);
    rc = rc ? rc : rw_file_load(env, path.s, &text);
    struct rw_str rest = rw_str(rw_buf_cstr(&text));
    if (!rc && (!rw_units_parse_int(rw_text_cut(&rest, ' '), &r.time_ms) || rest.n <= 0 ||
                !rw_units_parse_int(rw_text_cut(&rest, '\n'), &r.end) || rest.n != 0))
        rc = RW_E_CORRUPT;
    rw_buf_deinit(&text);
    if (rc && rc != RW_E_NOT_FOUND)
        return rw_err_set(ret_err, rc,
                          "%s/" FILE_NAME ": %s; remove it if the cluster has run since this node "
                          "was restored, and else restore the node again",
                          data_dir, rw_code_text(rc));
    *ret_restored = r;
    return RW_OK;
}

/* The controller has not seen the logs, so their leader epochs tell where the backups end. */
static int add_ends(const struct rw_meta_topic *t, struct rw_meta_records *list)
{
    const struct rw_meta_resource topic = {RESOURCE_TOPIC, rw_str(t->name), t->id};
    const char *value = rw_arena_printf(list->arena, RW_COLD_ENDS_BY_EPOCH "%" PRId32,
                                        rw_rollback_dividing_epoch(t));
    return value ? rw_meta_add_config(list, &topic, RW_STR_LIT(RW_RESTORED_ENDS_KEY), rw_str(value))
                 : RW_E_NOMEM;
}

int rw_restored_decide(struct rw_restored r, const struct rw_meta *meta,
                       struct rw_meta_records *list)
{
    bool is_due = r.time_ms > 0, is_copy;
    for (size_t i = 0; i < meta->n_brokers; i++)
        is_due &= meta->brokers[i].epoch < r.end;
    if (!is_due)
        return RW_OK;
    const struct rw_meta_topic *t;
    int rc = rw_restored_add_records(meta, r.time_ms, list, &is_copy);
    for (size_t at = 0; !rc && (t = rw_map_next(&meta->by_id, &at));)
        if (rw_settings_are_tiered(t->configs, t->n_configs))
            rc = add_ends(t, list);
    return rc;
}
