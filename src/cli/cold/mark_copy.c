/* See mark_copy.h. */
#include "cli/cold/mark_copy.h"

#include <inttypes.h>
#include <stdio.h>
#include "config/ownership.h"
#include "metalog/restored.h"
#include "metalog/metalog.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "meta/replay.h"
#include "meta/tiering.h"
#include "os/os.h"

enum { RESOURCE_TOPIC = 2, VALUE_BYTES_MAX = 32767 };

/* A partition that has never had a record has no folder. */
static int find_end(const char *data_dir, const char *name, int64_t *ret_end)
{
    const struct rw_log_open_args args = {.clean = true, .read_only = true};
    struct rw_log_config config;
    struct rw_path dir;
    struct rw_log *log;
    *ret_end = 0;
    if (!rw_file_is_in(rw_os_env(), data_dir, name))
        return RW_OK;
    rw_log_config_init(&config);
    int rc = rw_path_join(&dir, data_dir, name, NULL);
    if (rc || (rc = rw_log_open(rw_os_env(), dir.s, &config, &args, &log)))
        return rc;
    *ret_end = rw_log_end(log);
    return rw_log_close(log, false);
}

/* Partitions that do not fit into the setting go on from the backup's end. */
static int add_ends(const char *data_dir, const struct rw_meta_topic *t,
                    struct rw_meta_records *list)
{
    const struct rw_meta_resource topic = {RESOURCE_TOPIC, rw_str(t->name), t->id};
    struct rw_buf ends = {0};
    size_t fitting = 0;
    int rc = RW_OK;
    for (int32_t i = 0; !rc && i < t->n_partitions; i++) {
        char name[300];
        int64_t end;
        snprintf(name, sizeof(name), "%s-%" PRId32, t->name, i);
        rc = find_end(data_dir, name, &end);
        rw_buf_printf(&ends, "%s%" PRId64, i ? "," : "", end);
        fitting = ends.n <= VALUE_BYTES_MAX ? ends.n : fitting;
    }
    const char *value = rw_arena_printf(list->arena, "%.*s", (int)fitting, rw_buf_cstr(&ends));
    if (!rc)
        rc = rw_meta_add_config(list, &topic, RW_STR_LIT(RW_RESTORED_ENDS_KEY), rw_str(value));
    rw_buf_deinit(&ends);
    return rc;
}

static int decide(const char *data_dir, const struct rw_meta *meta, struct rw_meta_records *list,
                  bool *ret_is_tiered)
{
    const struct rw_meta_topic *t;
    int rc = rw_restored_add_records(meta, rw_wall_ms(rw_os_env()->clock), list, ret_is_tiered);
    for (size_t at = 0; !rc && (t = rw_map_next(&meta->by_id, &at));)
        if (rw_settings_are_tiered(t->configs, t->n_configs))
            rc = add_ends(data_dir, t, list);
    return rc;
}

int rw_restore_mark_member(const char *data_dir)
{
    struct rw_restored restored = {.time_ms = rw_wall_ms(rw_os_env()->clock)};
    const int rc = find_end(data_dir, "__cluster_metadata-0", &restored.end);
    return rc ? rc : rw_restored_write(rw_os_env(), data_dir, restored);
}

int rw_restore_mark_copy(const char *data_dir, bool *ret_is_tiered)
{
    struct rw_metalog m;
    struct rw_meta meta;
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    struct rw_buf batches = {0};
    rw_meta_init(&meta);
    rw_arena_init(&arena, 0);
    int rc = rw_metalog_open(&m, rw_os_env(), data_dir, (struct rw_log_open_args){0}, &batches);
    if (!rc)
        rc = rw_meta_replay_batches(&meta, rw_slice(batches.p, batches.n), NULL);
    if (!rc)
        rc = decide(data_dir, &meta, &list, ret_is_tiered);
    if (!rc)
        rc = rw_metalog_append(&m, &list, rw_wall_ms(rw_os_env()->clock));
    if (!rc)
        rc = rw_log_flush(m.log, NULL);
    const int closed = rw_metalog_close(&m);
    rw_meta_deinit(&meta);
    rw_arena_deinit(&arena);
    rw_buf_deinit(&batches);
    return rc ? rc : closed;
}
