/*
 * At start, removes the directories of topics whose deletion a crash interrupted. They are
 * recognised by topic id, so a later topic of the same name never sees old records. Directories
 * unknown to the metadata log, and those that cannot be removed, are logged and left alone.
 *
 * The same pass finds which partitions have files and whether their summaries are still valid.
 */
#include "broker/replica/replicas.h"

#include "base/mem.h"
#include "broker/partition/store.h"

struct leftovers {
    const struct rw_env *env;
    const struct rw_meta *meta;
    struct rw_summaries *summaries;
    char **dirs; /* to delete */
    size_t n;
};

static bool belongs(const struct rw_meta *meta, struct rw_uuid id, int32_t partition)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(meta, id);
    return t && partition < t->n_partitions;
}

static int look_at(void *arg, const char *topic, int32_t partition, const char *path)
{
    struct leftovers *l = arg;
    struct rw_uuid id;
    bool untouched = false;
    int rc = RW_OK;
    if (strcmp(topic, "__cluster_metadata") == 0)
        return RW_OK;
    const struct rw_meta_topic *t = rw_meta_topic(l->meta, rw_str(topic));
    if (t && partition < t->n_partitions)
        rc = rw_summaries_see(l->summaries, t->id, partition, path, &untouched);
    if (rc || untouched) /* as the topic's partition was left: nobody has to read whose it is */
        return rc;
    /* Without an id the directory was just made: opening it writes one. */
    rc = rw_log_dir_topic_id(l->env, path, &id);
    if (rc == RW_E_NOT_FOUND || (rc == RW_OK && belongs(l->meta, id, partition)))
        return RW_OK;
    if (rc || !rw_meta_was_removed(l->meta, id)) {
        rw_diag(l->env->diag, RW_WARN, "broker", "directory of an unknown topic, left alone",
                rw_kv_str("dir", path));
        return RW_OK;
    }
    char **grown = rw_realloc_array(l->dirs, l->n + 1, sizeof(*grown));
    if (grown)
        l->dirs = grown;
    char *copy = grown ? rw_strdup(path) : NULL;
    if (!copy)
        return RW_E_NOMEM;
    l->dirs[l->n++] = copy;
    return RW_OK;
}

static bool destroy(const struct rw_env *env, const char *path)
{
    int rc = rw_log_remove(env, path);
    rw_diag(env->diag, rc ? RW_WARN : RW_INFO, "broker",
            rc ? "could not delete what is left of a topic" : "deleted what was left of a topic",
            rw_kv_str("dir", path), rw_kv_code("result", rc));
    return rc == RW_OK;
}

int rw_replicas_survey(struct rw_broker *b, const struct rw_meta *meta, bool *ret_kept)
{
    struct leftovers l = {.env = b->env, .meta = meta, .summaries = b->store->summaries};
    int rc = rw_log_dir_partitions(b->store->dir, look_at, &l);
    *ret_kept = false;
    for (size_t i = 0; i < l.n; i++) {
        if (rc == RW_OK && !destroy(l.env, l.dirs[i]))
            *ret_kept = true;
        rw_free(l.dirs[i]);
    }
    rw_free(l.dirs);
    return rc;
}
