/* See restore_metadata.h. */
#include "cli/backup/restore_metadata.h"

#include "base/text.h"
#include "config/inherited.h"
#include "meta/replay.h"
#include "meta/restoring.h"
#include "metalog/metalog.h"
#include "os/os.h"

/* min.insync.replicas goes with the replicas, of which the restored node has one. */
static bool next_inherited(const struct rw_backup *manifest, size_t *at, struct rw_pair *setting)
{
    const char *text;
    while ((text = rw_backup_next_fact(manifest, RW_FACT_CONFIGURED, at))) {
        setting->value = rw_str(text);
        setting->name = rw_text_cut(&setting->value, ' ');
        if (!rw_str_is(setting->name, "min.insync.replicas"))
            return true;
    }
    return false;
}

static int add_to_topic(const struct rw_meta_topic *t, const struct rw_backup *manifest,
                        struct rw_meta_records *list)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(t->name), t->id};
    const struct rw_str earlier = rw_topic_own_value(t, RW_STR_LIT(RW_INHERITED_KEY));
    struct rw_str all = earlier.n > 0 ? earlier : RW_STR_LIT("");
    struct rw_pair k;
    int rc = RW_OK;
    for (size_t at = 0; !rc && next_inherited(manifest, &at, &k);) {
        if (rw_topic_own_value(t, k.name).p)
            continue;
        all = rw_str(rw_arena_printf(list->arena, "%.*s=%.*s%s%.*s", k.name.n, k.name.p, k.value.n,
                                     k.value.p, all.n ? ";" : "", all.n, all.p));
        rc = rw_meta_add_config(list, &of, k.name, k.value);
    }
    return rc || all.n == 0 ? rc : rw_meta_add_config(list, &of, RW_STR_LIT(RW_INHERITED_KEY), all);
}

static int add_inherited(struct rw_cli *cli, const struct rw_meta *meta,
                         const struct rw_backup *manifest, struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    struct rw_pair k;
    int rc = RW_OK;
    for (size_t at = 0; !rc && (t = rw_map_next(&meta->by_id, &at));)
        rc = rw_text_begins(rw_str(t->name), "__") ? RW_OK : add_to_topic(t, manifest, list);
    for (size_t at = 0; !rc && next_inherited(manifest, &at, &k);)
        rw_cli_note(cli,
                    "%.*s=%.*s was a broker's setting. Topics keep it, unless the new broker has a "
                    "value that retains at least as many records",
                    k.name.n, k.name.p, k.value.n, k.value.p);
    return rc;
}

int rw_restore_add_to_metadata(struct rw_cli *cli, const char *data_dir,
                               const struct rw_backup *manifest, struct rw_meta_records *list)
{
    enum { RECORDS_PER_BATCH = 1000 };
    struct rw_metalog m;
    struct rw_meta meta;
    struct rw_buf batches = {0};
    if (!manifest->is_generation)
        return RW_OK;
    rw_meta_init(&meta);
    int rc = rw_metalog_open(&m, rw_os_env(), data_dir, (struct rw_log_open_args){0}, &batches);
    rc = rc ? rc : rw_meta_replay_batches(&meta, rw_slice(batches.p, batches.n), NULL);
    rc = rc ? rc : add_inherited(cli, &meta, manifest, list);
    for (size_t at = 0; !rc && at < list->n; at += RECORDS_PER_BATCH) {
        const size_t n = list->n - at < RECORDS_PER_BATCH ? list->n - at : RECORDS_PER_BATCH;
        rc = rw_metalog_append(&m, &(struct rw_meta_records){.items = list->items + at, .n = n},
                               rw_wall_ms(rw_os_env()->clock));
    }
    rc = rc ? rc : rw_log_flush(m.log, NULL);
    const int closed = rw_metalog_close(&m);
    rw_meta_deinit(&meta);
    rw_buf_deinit(&batches);
    return rc ? rc : closed;
}
