/* See restore_metadata.h. */
#include "cli/backup/restore_metadata.h"

#include "base/text.h"
#include "broker/quorum/metalog.h"
#include "cli/admin/describe_configs.h"
#include "meta/replay.h"
#include "os/os.h"

static bool has_own(const struct rw_meta_topic *t, struct rw_str key)
{
    for (size_t i = 0; i < t->n_configs; i++)
        if (rw_str_eq(t->configs[i].name, key))
            return true;
    return false;
}

static int add_to_topics(const struct rw_meta *meta, struct rw_str key, struct rw_str value,
                         struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    int rc = RW_OK;
    for (size_t at = 0; !rc && (t = rw_map_next(&meta->by_id, &at));) {
        const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(t->name), t->id};
        if (!has_own(t, key) && !rw_text_begins(of.name, "__"))
            rc = rw_meta_add_config(list, &of, key, value);
    }
    return rc;
}

static int add_inherited(struct rw_cli *cli, const struct rw_meta *meta,
                         const struct rw_backup *manifest, struct rw_meta_records *list)
{
    const char *text;
    int rc = RW_OK;
    for (size_t at = 0; !rc && (text = rw_backup_next_fact(manifest, RW_FACT_CONFIGURED, &at));) {
        struct rw_str value = rw_str(text);
        const struct rw_str key = rw_text_cut(&value, ' ');
        const size_t before = list->n;
        /* That one goes with the replicas, of which the restored node has one. */
        if (!rw_str_is(key, "min.insync.replicas"))
            rc = add_to_topics(meta, key, value, list);
        if (list->n > before)
            rw_cli_note(cli, "%.*s=%.*s was a broker's setting, and is now each topic's own", key.n,
                        key.p, value.n, value.p);
    }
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
