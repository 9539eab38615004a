/* Opens and closes the data directory. See store.h. */
#include "broker/partition/store.h"

#include <stdio.h>
#include "base/mem.h"
#include "config/memory.h"
#include "broker/partition/journal.h"
#include "broker/partition/journal_file.h"
#include "broker/partition/sync_rounds.h"

void rw_store_unclean(struct rw_store *store)
{
    atomic_store(&store->unclean, true);
}

/* Every data directory has meta.properties. */
static bool ignores_case(struct rw_vfs *vfs, const char *dir)
{
    struct rw_path path;
    struct rw_stat st;
    return rw_path_join(&path, dir, "META.PROPERTIES", NULL) == RW_OK &&
           vfs->ops->stat(vfs, path.s, &st) == RW_OK;
}

static void store_free(struct rw_store *store)
{
    for (int i = 0; store->finals && i < store->broker->n_shards; i++)
        rw_checkpoint_set_deinit(&store->finals[i]);
    rw_free(store->finals);
    rw_free(store->tidy);
    rw_summaries_free(store->summaries);
    void *misplaced;
    for (size_t at = 0; (misplaced = rw_map_next(&store->misplaced, &at));)
        rw_free(misplaced);
    rw_map_deinit(&store->misplaced);
    rw_sync_rounds_free(store->sync_rounds);
    rw_journal_free(store->journal);
    rw_journal_recovery_free(store->journal_recovery);
    store->broker->store = NULL;
    rw_free(store);
}

static int open_dir(struct rw_store *store,
                    int (*check)(void *, const struct rw_log_dir *, struct rw_err *),
                    struct rw_err *ret_err)
{
    const struct rw_env *env = store->broker->env;
    const struct rw_broker_config *b = rw_config_broker(store->broker->config);
    struct rw_log_dir_identity want = {.node_id = b->node_id};
    uint8_t random[16];
    char made_up[RW_UUID_TEXT_SIZE];
    env->rand->fill(env->rand, random, sizeof(random));
    rw_uuid_format(rw_uuid_v4(random), made_up);
    (void)snprintf(want.cluster_id, sizeof(want.cluster_id), "%s",
                   b->cluster_id ? b->cluster_id : made_up);
    env->rand->fill(env->rand, random, sizeof(random));
    want.directory_id = rw_uuid_v4(random);
    int rc =
        rw_log_dir_open_if(env, b->log_dirs, &want, check, store->broker, &store->dir, ret_err);
    if (rc)
        return rc;
    rw_log_dir_identity(store->dir, &store->identity);
    store->ignores_case = ignores_case(store->broker->env->vfs, b->log_dirs);
    store->was_clean = rw_log_dir_was_clean(store->dir);
    return RW_OK;
}

static int load_dir(struct rw_store *store, struct rw_err *ret_err)
{
    struct rw_broker *b = store->broker;
    const char *path = rw_log_dir_path(store->dir);
    store->journal = rw_journal_new(b);
    store->sync_rounds = rw_sync_rounds_new(b);
    int rc = store->journal && store->sync_rounds
                 ? rw_summaries_load(b->env, path, b->n_shards, &store->summaries)
                 : RW_E_NOMEM;
    if (rc)
        return rw_err_set(ret_err, rc, "out of memory");
    rc = rw_journal_recovery_load(b->env, path, b->n_shards, &store->journal_recovery);
    if (rc)
        return rw_err_set(ret_err, rc, "cannot read %s/rollway-journal-*: %s", path,
                          rw_code_text(rc));
    return RW_OK;
}

int rw_store_open(struct rw_broker *b, const struct rw_partition_listener *const *listeners,
                  int (*check)(void *broker, const struct rw_log_dir *d, struct rw_err *ret_err),
                  struct rw_err *ret_err)
{
    struct rw_store *store = rw_zalloc(sizeof(*store));
    if (!store)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    b->store = store;
    store->broker = b;
    store->listeners = listeners;
    store->pool.bytes_max = rw_config_memory_share(b->config, RW_MEMORY_LOG_POOL);
    store->finals = rw_alloc_array((size_t)b->n_shards, sizeof(*store->finals));
    for (int i = 0; store->finals && i < b->n_shards; i++) {
        store->finals[i] = (struct rw_checkpoint_set){0};
        rw_arena_init(&store->finals[i].arena, 0);
    }
    store->tidy = rw_zalloc((size_t)b->n_shards * sizeof(*store->tidy));
    int rc = store->finals && store->tidy ? open_dir(store, check, ret_err)
                                          : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (rc == RW_OK)
        rc = load_dir(store, ret_err);
    if (rc)
        rw_store_abandon(b);
    return rc;
}

void rw_store_abandon(struct rw_broker *b)
{
    rw_log_dir_close(b->store->dir, b->store->was_clean);
    store_free(b->store);
}

/* All logs' last numbers in one set; what could not be closed has none and is scanned next time. */
static void write_finals(struct rw_store *store)
{
    struct rw_checkpoint_set all = {0};
    rw_arena_init(&all.arena, 0);
    for (int s = 0; s < store->broker->n_shards; s++)
        rw_checkpoint_add_all(&all, &store->finals[s]);
    if (all.failed)
        rw_store_unclean(store);
    else if (rw_checkpoint_write(store->broker, &all, ~0u, rw_log_dir_generation(store->dir)))
        rw_log_dir_set_broker_epoch(store->dir, -1); /* older numbers would not show a loss */
    rw_checkpoint_set_deinit(&all);
}

void rw_store_close(struct rw_broker *b, bool clean)
{
    struct rw_store *store = b->store;
    /* Without the metadata nobody has looked at the logs: what is known of them must stay. */
    if (atomic_load(&store->shards_started) < b->n_shards) {
        rw_log_dir_close(store->dir, store->was_clean && !atomic_load(&store->unclean));
        store_free(store);
        return;
    }
    write_finals(store);
    clean = clean && !atomic_load(&store->unclean);
    if (clean && rw_journal_recovery_is_finished(store->journal_recovery))
        rw_journal_files_remove(b->env, rw_log_dir_path(store->dir));
    rw_log_dir_close(store->dir, clean);
    store_free(store);
}
