/*
 * Checks whether a data directory last used by Apache Kafka (it wrote quorum-state) can be
 * served, by reading its metadata log. Obstacles are errors; unsupported features are warnings.
 */
#include "broker/quorum/kafka_takeover.h"

#include <stdio.h>
#include "metalog/metalog.h"
#include "metalog/state_file.h"
#include "log/format/path.h"
#include "meta/kafka_only_records.h"
#include "meta/replay.h"
#include "meta/takeover.h"
#include "wire/messages.h"
#include "wire/record.h"

#define METADATA_NAME "__cluster_metadata-0"
#define NAMED_MAX     3 /* partitions and topics in a message */

struct look {
    const struct rw_broker_config *config;
    const struct rw_env *env;
    const char *dir;
    int32_t node_id;
    struct rw_err *err;
    struct rw_metalog store;
    struct rw_meta meta;
};

/* ---- the quorum ---- */

static int refuse_controllers(const struct look *l, int64_t other)
{
    return rw_err_set(
        l->err, RW_E_INVAL,
        "%s is part of an Apache Kafka cluster whose metadata controller %lld decides on: "
        "only the directory of a Kafka that is broker and controller at once, and alone, can "
        "be taken over. Nothing was changed",
        l->dir, (long long)other);
}

/* Where voters can change, a control record has them: KRaftVotersRecord, of which the ids are
 * read. */
static int check_voters(const struct look *l)
{
    const struct rw_buf *voters = &l->store.quorum[1];
    struct rw_reader r;
    int64_t other = -1;
    if (voters->n == 0)
        return RW_OK;
    struct rw_voters_record record;
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    rw_reader_init(&r, voters->p, voters->n, &arena);
    const bool is_read = rw_voters_record_read(&r, 0, &record) == RW_OK;
    for (int32_t i = 0; is_read && i < record.n_voters; i++)
        if (record.voters[i].voter_id != l->node_id)
            other = record.voters[i].voter_id;
    rw_arena_deinit(&arena);
    if (r.code)
        return rw_err_set(l->err, r.code, "cannot read the voters in %s/" METADATA_NAME ": %s",
                          l->dir, rw_code_text(r.code));
    return other < 0 ? RW_OK : refuse_controllers(l, other);
}

/* ---- the topics ---- */

static void name_one(struct rw_buf *names, size_t *n, const char *topic, int32_t partition)
{
    if ((*n)++ >= NAMED_MAX)
        return;
    rw_buf_printf(names, "%s%s", *n > 1 ? ", " : "", topic);
    if (partition >= 0)
        rw_buf_printf(names, "-%d", partition);
}

static int stat_partition(const struct look *l, const char *topic, int32_t partition)
{
    char number[16];
    struct rw_path path;
    struct rw_stat st;
    (void)snprintf(number, sizeof(number), "-%d", partition);
    int rc = rw_path_join(&path, l->dir, topic, number);
    return rc ? rc : l->env->vfs->ops->stat(l->env->vfs, path.s, &st);
}

/* A partition without its directory has its records elsewhere: in another of Kafka's log.dirs. It
 * must not begin anew here. */
static int check_directories(const struct look *l)
{
    const struct rw_meta_topic *t;
    struct rw_buf names;
    size_t at = 0, n = 0;
    int rc = RW_OK;
    rw_buf_init(&names);
    while (rc == RW_OK && (t = rw_map_next(&l->meta.by_id, &at)))
        for (int32_t i = 0; i < t->n_partitions && rc == RW_OK; i++) {
            rc = stat_partition(l, t->name, i);
            if (rc == RW_E_NOT_FOUND) {
                name_one(&names, &n, t->name, i);
                rc = RW_OK;
            }
        }
    if (rc)
        (void)rw_err_set(l->err, rc, "cannot read %s: %s", l->dir, rw_code_text(rc));
    else if (n > 0)
        rc = rw_err_set(
            l->err, RW_E_INVAL,
            "%s lacks the directories of %zu partitions (%s%s): if Kafka had several "
            "log.dirs, move them here from the others; for one that never had a record, make an "
            "empty directory. Nothing was changed",
            l->dir, n, rw_buf_cstr(&names), n > NAMED_MAX ? ", ..." : "");
    rw_buf_deinit(&names);
    return rc;
}

static size_t name_tiered(const struct rw_meta *meta, struct rw_buf *names)
{
    const struct rw_meta_topic *t;
    size_t at = 0, n = 0;
    while ((t = rw_map_next(&meta->by_id, &at)))
        for (size_t i = 0; i < t->n_configs; i++)
            if (rw_str_is(t->configs[i].name, "remote.storage.enable") &&
                rw_str_is(t->configs[i].value, "true"))
                name_one(names, &n, t->name, -1);
    return n;
}

/* ---- what is not served ---- */

static bool has_sasl_listener(const struct rw_broker_config *config)
{
    for (size_t i = 0; i < config->n_listeners; i++)
        if (config->listeners[i].security >= RW_SECURITY_SASL_PLAINTEXT)
            return true;
    return false;
}

/* What would be open to everybody, or missing, without a word. */
static int check_unserved(const struct look *l)
{
    const struct rw_broker_config *config = l->config;
    struct rw_meta_unserved u = rw_meta_unserved(&l->meta);
    struct rw_buf what, tiered;
    int rc = RW_OK;
    rw_buf_init(&what);
    rw_buf_init(&tiered);
    size_t topics = name_tiered(&l->meta, &tiered);
    if (has_sasl_listener(config))
        u.users = 0;
    if (u.users + u.tokens)
        rw_buf_printf(&what, "%zu passwords and tokens of users are not asked for; ",
                      u.users + u.tokens);
    if (topics)
        rw_buf_printf(&what, "records in tiered storage are not served (%s%s); ",
                      rw_buf_cstr(&tiered), topics > NAMED_MAX ? ", ..." : "");
    if (u.acls && !config->access.has_authorizer)
        rc = rw_err_set(l->err, RW_E_INVAL,
                        "%s has %zu ACLs, and ACLs are not enforced without an authorizer: set "
                        "authorizer.class.name=" RW_STANDARD_AUTHORIZER ". Nothing was changed",
                        l->dir, u.acls);
    else if (what.n > 0 && !config->takeover_anyway)
        rc = rw_err_set(
            l->err, RW_E_INVAL,
            "%s would lose protection or records here: %sso nothing was changed. To take "
            "it over all the same, with everybody who reaches the listeners allowed everything: "
            "--set rollway.takeover.anyway=true",
            l->dir, rw_buf_cstr(&what));
    else if (what.n > 0)
        rw_diag(l->env->diag, RW_WARN, "takeover", "this is kept, but not served",
                rw_kv_str("what", rw_buf_cstr(&what)));
    if (u.quotas + u.unknown > 0)
        rw_diag(l->env->diag, RW_WARN, "takeover", "this is kept, but has no effect",
                rw_kv_int("client_quotas", (int64_t)u.quotas),
                rw_kv_int("records_of_later_versions", (int64_t)u.unknown));
    rw_buf_deinit(&what);
    rw_buf_deinit(&tiered);
    return rc;
}

/* ---- all of it ---- */

static int read_metadata(struct look *l)
{
    struct rw_buf batches;
    rw_buf_init(&batches);
    int rc = rw_metalog_inspect(&l->store, l->env, l->dir, &batches);
    if (rc == RW_OK)
        rc = rw_meta_replay_batches(&l->meta, rw_slice(batches.p, batches.n), NULL);
    rw_buf_deinit(&batches);
    if (rc == RW_E_UNSUPPORTED) {
        const struct rw_meta_foreign *f = &l->meta.foreign;
        const struct rw_record_type *type = rw_record_type_find(f->type);
        return rw_err_set(l->err, rc,
                          "%s was written by a later version of Apache Kafka than this one knows "
                          "(%s, version %d): nothing was changed",
                          l->dir, type ? type->name : "a record", f->version);
    }
    return rc ? rw_err_set(l->err, rc, "cannot read %s/" METADATA_NAME ": %s", l->dir,
                           rw_code_text(rc))
              : RW_OK;
}

static int check_kafkas(struct look *l)
{
    const struct rw_meta *meta = &l->meta;
    struct rw_err why;
    int rc = check_voters(l);
    if (rc == RW_OK && rw_takeover_check(meta, l->node_id, &why))
        rc = rw_err_set(l->err, RW_E_INVAL,
                        "%s is part of an Apache Kafka cluster: %s. Nothing was changed", l->dir,
                        why.text);
    if (rc == RW_OK)
        rc = check_directories(l);
    if (rc == RW_OK)
        rc = check_unserved(l);
    if (rc == RW_OK)
        rw_diag(l->env->diag, RW_INFO, "takeover", "taking over the data of Apache Kafka",
                rw_kv_str("dir", l->dir), rw_kv_int("topics", (int64_t)meta->by_id.n),
                rw_kv_int("partitions", (int64_t)meta->n_partitions));
    return rc;
}

/* There is no metadata log: right when there is nothing that it could tell of. */
static int check_empty(const struct look *l)
{
    struct rw_buf names;
    size_t n = 0;
    bool metadata;
    rw_buf_init(&names);
    int rc = rw_identity_partitions(l->env, l->dir, &names, &n, &metadata);
    if (rc)
        (void)rw_err_set(l->err, rc, "cannot read %s: %s", l->dir, rw_code_text(rc));
    else if (n > 0)
        rc = rw_err_set(
            l->err, RW_E_INVAL,
            "%s holds records (%s), but no " METADATA_NAME ", which says what topics there "
            "are: if Kafka had a metadata.log.dir, move " METADATA_NAME " here from there; "
            "if it is lost, see 'rollway cluster quorum recover'. Nothing was changed",
            l->dir, rw_buf_cstr(&names));
    rw_buf_deinit(&names);
    return rc;
}

int rw_takeover_inspect(const struct rw_env *env, const struct rw_broker_config *config,
                        struct rw_err *ret_err)
{
    struct rw_path metadata;
    struct rw_quorum_state quorum;
    struct rw_stat st;
    struct rw_vfs *vfs = env->vfs;
    struct look l = {.config = config,
                     .env = env,
                     .dir = config->log_dirs,
                     .node_id = config->node_id,
                     .err = ret_err};
    int rc = rw_path_join(&metadata, l.dir, METADATA_NAME, NULL);
    if (rc == RW_OK && vfs->ops->stat(vfs, metadata.s, &st) == RW_E_NOT_FOUND)
        return config->founds_cluster ? check_empty(&l) : RW_OK;
    if (rc == RW_OK)
        rc = rw_quorum_state_read(env, metadata.s, l.node_id, &quorum);
    if (rc && !(rc == RW_E_CORRUPT && config->is_clustered))
        return rw_err_set(ret_err, rc, "cannot read %s/" METADATA_NAME "/quorum-state: %s%s", l.dir,
                          rw_code_text(rc),
                          rc == RW_E_CORRUPT ? ". Unless Apache Kafka had the directory last, "
                                               "remove that file: it holds no topic"
                                             : "");
    if (quorum.writer != RW_STATE_KAFKAS)
        return RW_OK;
    rw_meta_init(&l.meta);
    rc = read_metadata(&l);
    if (rc == RW_OK && rw_meta_is_kafkas(&l.meta, l.node_id))
        rc =
            quorum.other_voter >= 0 ? refuse_controllers(&l, quorum.other_voter) : check_kafkas(&l);
    int closed = rw_metalog_close(&l.store);
    rw_meta_deinit(&l.meta);
    return rc ? rc : closed;
}
