/* See data_check.h. What stops the start is found by the functions that the start uses. */
#include "broker/data_check.h"

#include "base/mem.h"
#include "broker/metadata/view.h"
#include "broker/metadata/weak_settings.h"
#include "broker/partition/journal_file.h"
#include "broker/quorum/kafka_takeover.h"
#include "broker/quorum/quorum.h"
#include "broker/unused_dir.h"
#include "metalog/stored_topics.h"
#include "meta/decide_security.h"
#include "meta/kafka_only_records.h"
#include "meta/replay.h"

enum { TRIES_MAX = 5 }; /* a running broker may replace a file while it is read */

/* A broker that made up a cluster id could never join. */
int rw_data_check_cluster_is_named(const struct rw_env *env, const struct rw_config *config,
                                   struct rw_err *ret_err)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    struct rw_log_dir_identity identity;
    if (b->founds_cluster || (b->cluster_id && *b->cluster_id) ||
        rw_identity_read(env, b->log_dirs, &identity, ret_err) != RW_E_NOT_FOUND)
        return RW_OK;
    return rw_err_set(ret_err, RW_E_INVAL,
                      "%s is new, so this broker must be told its cluster: set cluster.id to the "
                      "one in a controller's " RW_IDENTITY_FILE
                      ", or for a new cluster to the same "
                      "on all nodes",
                      b->log_dirs);
}

/* The variables of Kafka's images that are no keys. Rollway 0.2.0 has made up an id beside them. */
static bool is_id_for_new_directories(const struct rw_config *config)
{
    const char *origin =
        rw_config_origin(config, rw_config_find(RW_SCOPE_BROKER, RW_STR_LIT("cluster.id")));
    return strcmp(origin, "environment CLUSTER_ID") == 0 ||
           strcmp(origin, "environment KAFKA_KRAFT_CLUSTER_ID") == 0;
}

bool rw_data_check_demands_id(const struct rw_config *config)
{
    const char *id = rw_config_broker(config)->cluster_id;
    return id && *id && !is_id_for_new_directories(config);
}

int rw_data_check_owner(const struct rw_env *env, const struct rw_config *config,
                        const struct rw_log_dir_identity *identity, struct rw_err *ret_err)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    const bool differs = b->cluster_id && strcmp(b->cluster_id, identity->cluster_id) != 0;
    if (differs && is_id_for_new_directories(config))
        rw_diag(env->diag, RW_WARN, "broker",
                "the data directory keeps its cluster id: the variable counts only for a new one",
                rw_kv_str("cluster", identity->cluster_id), rw_kv_str("variable", b->cluster_id));
    else if (differs)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "%s belongs to cluster %s, but cluster.id says %s: to keep its data, "
                          "correct cluster.id; to join the other cluster, use an empty directory. "
                          "If this node ran with the same directory and cluster.id before, "
                          "correct the corrupt " RW_IDENTITY_FILE " instead",
                          b->log_dirs, identity->cluster_id, b->cluster_id);
    return b->is_controller ? rw_takeover_inspect(env, b, ret_err) : RW_OK;
}

int rw_data_check_stored_acls(const struct rw_env *env, const struct rw_config *config,
                              struct rw_err *ret_err)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    struct rw_stored_topics *stored;
    /* The controller's own start reports a metadata log that cannot be read. */
    if (b->access.has_authorizer || rw_stored_topics_read(env, b->log_dirs, &stored) != RW_OK)
        return RW_OK;
    const int rc = rw_view_check_acls(config, rw_stored_topics_image(stored), ret_err);
    rw_stored_topics_free(stored);
    return rc;
}

/* ---- what stops the start ---- */

struct dry_run {
    struct rw_broker broker;
    struct rw_quorum quorum;
    struct rw_meta image;
};

static int replay(struct rw_quorum *q, struct rw_slice batches, bool replace,
                  struct rw_err *ret_err)
{
    struct rw_meta *image = &RW_CONTAINER(q, struct dry_run, quorum)->image;
    const int rc = rw_meta_replay_batches(image, batches, NULL);
    (void)replace;
    return rc ? rw_meta_replay_explain(image, rc, ret_err) : RW_OK;
}

static int check_first_users(const struct rw_broker_config *b, const struct rw_meta *image,
                             struct rw_err *ret_err)
{
    struct rw_arena arena = {0};
    struct rw_meta_records unused = {.arena = &arena};
    const int rc = rw_decide_first_users(image, b->access.initial_users, (struct rw_uuid){0},
                                         &unused, ret_err);
    rw_arena_deinit(&arena);
    return rc;
}

static int check_controller(const struct rw_env *env, const struct rw_config *config,
                            const struct rw_log_dir_identity *identity, struct rw_err *ret_err)
{
    static const struct rw_quorum_hooks hooks = {.apply = replay};
    const struct rw_broker_config *b = rw_config_broker(config);
    struct dry_run *run = rw_zalloc(sizeof(*run));
    if (!run)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    run->broker.env = env;
    run->broker.config = config;
    rw_meta_init(&run->image);
    run->image.is_shared = b->is_clustered;
    int rc = rw_quorum_inspect(&run->quorum, &run->broker, identity, &hooks, ret_err);
    if (rc == RW_OK)
        rc = check_first_users(b, &run->image, ret_err);
    if (rc == RW_OK)
        rc = rw_data_check_stored_acls(env, config, ret_err);
    rw_meta_deinit(&run->image);
    rw_free(run);
    return rc;
}

static int check_journals(const struct rw_env *env, const char *dir, struct rw_err *ret_err)
{
    struct rw_journal_recovery *journals;
    const int rc = rw_journal_recovery_load(env, dir, 1, &journals);
    if (rc)
        return rw_err_set(ret_err, rc, "cannot read %s/rollway-journal-*: %s", dir,
                          rw_code_text(rc));
    rw_journal_recovery_free(journals);
    return RW_OK;
}

static int find_obstacle(const struct rw_env *env, const struct rw_config *config,
                         struct rw_err *ret_err)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    struct rw_log_dir_identity identity = {.node_id = b->node_id};
    int rc = rw_identity_read(env, b->log_dirs, &identity, ret_err);
    if (rc == RW_E_NOT_FOUND) {
        rc = rw_identity_check_new(env, b->log_dirs, ret_err);
        if (rc == RW_OK && b->is_controller)
            rc = rw_takeover_inspect(env, b, ret_err);
    } else if (rc == RW_OK) {
        rc = rw_identity_check_node(b->log_dirs, &identity, b->node_id, ret_err);
        if (rc == RW_OK)
            rc = rw_data_check_owner(env, config, &identity, ret_err);
        if (rc == RW_OK)
            rc = check_journals(env, b->log_dirs, ret_err);
    }
    return rc || !b->is_controller ? rc : check_controller(env, config, &identity, ret_err);
}

/* ---- what may surprise ---- */

static void note_stored_settings(const struct rw_config *config,
                                 const struct rw_meta_broker_configs *stored, struct rw_buf *notes)
{
    for (size_t i = 0; stored && i < stored->n_configs; i++) {
        const struct rw_pair *p = &stored->configs[i];
        const struct rw_config_key *key = rw_config_find(RW_SCOPE_BROKER, p->name);
        enum rw_config_source source;
        if (!key || !(key->flags & RW_CONFIG_DYNAMIC) || rw_config_ignores_dynamic(config, p->name))
            continue;
        const char *shown = rw_config_value(config, key, &source);
        const struct rw_str value =
            key->type == RW_CONFIG_PASSWORD ? RW_STR_LIT("(hidden)") : p->value;
        if (!shown || !rw_str_is(p->value, shown))
            rw_buf_printf(notes,
                          "%s=%.*s is stored in the cluster for %s, and wins over the file\n",
                          key->name, value.n, value.p,
                          stored->id == RW_META_ALL_BROKERS ? "all brokers" : "this broker");
    }
}

static void note_surprises(const struct rw_config *config, const struct rw_meta *image,
                           struct rw_buf *notes)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    const struct rw_access_settings *access = &b->access;
    if (access->has_authorizer && !access->is_open_without_acl &&
        rw_meta_unserved(image).acls == 0 && !(access->super_users && *access->super_users))
        rw_buf_add_str(notes,
                       "authorizer.class.name locks all clients out: the data has no ACLs, "
                       "and super.users names nobody. Name one there, who can then add ACLs\n");
    note_stored_settings(config, rw_meta_broker_configs(image, RW_META_ALL_BROKERS), notes);
    note_stored_settings(config, rw_meta_broker_configs(image, b->node_id), notes);
}

static int check_after_reset(const struct rw_config *config, struct rw_buf *notes,
                             struct rw_err *ret_err)
{
    const struct rw_broker_config *b = rw_config_broker(config);
    struct rw_meta empty;
    rw_buf_printf(notes,
                  "%s has another identity but never stored anything: the start will reset it\n",
                  b->log_dirs);
    rw_weak_settings_print(config, NULL, notes);
    rw_meta_init(&empty);
    const int rc = b->is_controller ? check_first_users(b, &empty, ret_err) : RW_OK;
    rw_meta_deinit(&empty);
    return rc;
}

int rw_data_check(const struct rw_env *env, const struct rw_config *config, struct rw_buf *notes,
                  struct rw_err *ret_err)
{
    const char *dir = rw_config_broker(config)->log_dirs;
    struct rw_stored_topics *stored;
    struct rw_stat st;
    if (env->vfs->ops->stat(env->vfs, dir, &st) == RW_OK && !st.is_dir)
        return rw_err_set(ret_err, RW_E_INVAL, "%s is a file: log.dirs has to name a directory",
                          dir);
    if (rw_data_check_demands_id(config) &&
        rw_unused_dir_needs_reset(env, rw_config_broker(config)))
        return check_after_reset(config, notes, ret_err);
    if (rw_stored_topics_read(env, dir, &stored) == RW_OK) {
        note_surprises(config, rw_stored_topics_image(stored), notes);
        rw_weak_settings_print(config, rw_stored_topics_image(stored), notes);
        rw_stored_topics_free(stored);
    } else {
        rw_weak_settings_print(config, NULL, notes);
        if (!rw_config_broker(config)->is_controller)
            rw_buf_add_str(notes, "settings that are stored in the cluster or set for a topic are "
                                  "not checked, since only controllers keep them: `rollway cluster "
                                  "health` names those that can lose acknowledged records\n");
    }
    /* A file is often checked on another machine, or by another user, than the one it is for. */
    int rc = rw_data_check_cluster_is_named(env, config, ret_err);
    const bool is_elsewhere = rc && env->vfs->ops->stat(env->vfs, dir, &st) == RW_E_NOT_FOUND;
    if (rc == RW_OK)
        rc = find_obstacle(env, config, ret_err);
    for (int i = 1; i < TRIES_MAX && rc != RW_OK && rc != RW_E_INVAL; i++)
        rc = find_obstacle(env, config, ret_err);
    if (!is_elsewhere && rc != RW_E_PERM)
        return rc;
    rw_buf_printf(notes, "a start here, by this user, would fail: %s\n", ret_err->text);
    return RW_OK;
}
