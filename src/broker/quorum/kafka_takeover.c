/*
 * Checks whether a data directory last used by Apache Kafka (it has a quorum-state file) can be
 * served, by reading its metadata log. Obstacles are errors; unsupported features are warnings.
 */
#include "broker/quorum/kafka_takeover.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/json_scan.h"
#include "base/mem.h"
#include "broker/config/config.h"
#include "broker/metadata/view.h"
#include "broker/quorum/metalog.h"
#include "log/checkpoint.h"
#include "log/path.h"
#include "meta/kafka_only_records.h"
#include "meta/takeover.h"
#include "wire/codec.h"
#include "wire/record.h"

#define METADATA_NAME "__cluster_metadata-0"
#define QUORUM_NAME   "quorum-state"
#define NAMED_MAX     3 /* partitions and topics in a message */

struct look {
    struct rw_broker *broker;
    const struct rw_env *env;
    const char *dir;
    int32_t node_id;
    struct rw_err *err;
    struct rw_metalog store;
    struct rw_view view;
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

/* Every id that the file names as leader or voter; *ret_other: one that is not this node. */
static int read_ids(struct rw_json_scan *s, int32_t node_id, int64_t *ret_other)
{
    struct rw_json_value name, v;
    int rc;
    while ((rc = rw_json_next_member(s, &name, &v)) == RW_OK) {
        bool is_id = rw_str_is(name.text, "leaderId") || rw_str_is(name.text, "voterId");
        if (is_id && v.kind == RW_JSON_NUMBER) {
            int64_t id = strtoll(v.text.p, NULL, 10);
            *ret_other = id >= 0 && id != node_id ? id : *ret_other;
        } else if (rw_str_is(name.text, "currentVoters") && v.kind == RW_JSON_ARRAY) {
            struct rw_json_scan voters = rw_json_inside(s, &v);
            struct rw_json_value voter;
            while ((rc = rw_json_next_element(&voters, &voter)) == RW_OK) {
                struct rw_json_scan inside = rw_json_inside(&voters, &voter);
                if (voter.kind == RW_JSON_OBJECT && (rc = read_ids(&inside, node_id, ret_other)))
                    return rc;
            }
            if (rc != RW_E_NOT_FOUND)
                return rc;
        }
    }
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

static int check_quorum_state(const struct look *l, const char *path)
{
    struct rw_buf text;
    struct rw_json_value all;
    int64_t other = -1;
    rw_buf_init(&text);
    int rc = rw_file_load(l->env, path, &text);
    struct rw_json_scan s = rw_json_scan(rw_str(rw_buf_cstr(&text)), NULL);
    if (rc == RW_OK)
        rc = rw_json_next(&s, &all);
    if (rc == RW_OK && all.kind == RW_JSON_OBJECT) {
        struct rw_json_scan inside = rw_json_inside(&s, &all);
        rc = read_ids(&inside, l->node_id, &other);
    }
    rw_buf_deinit(&text);
    if (rc)
        return rw_err_set(l->err, rc, "cannot read %s: %s", path, rw_code_text(rc));
    return other < 0 ? RW_OK : refuse_controllers(l, other);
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
    rw_reader_init(&r, voters->p, voters->n, NULL);
    (void)rw_read_i16(&r); /* version */
    int32_t n = rw_read_count(&r, true, false, 20);
    for (int32_t i = 0; i < n && r.code == RW_OK; i++) {
        int32_t id = rw_read_i32(&r);
        other = id == l->node_id ? other : id;
        (void)rw_read_uuid(&r);
        int32_t endpoints = rw_read_count(&r, true, false, 5);
        for (int32_t k = 0; k < endpoints && r.code == RW_OK; k++) {
            (void)rw_read_string(&r, true, false);
            (void)rw_read_string(&r, true, false);
            (void)rw_read_u16(&r);
            rw_read_skip_tags(&r);
        }
        (void)rw_read_u32(&r); /* the range of versions */
        rw_read_skip_tags(&r);
        rw_read_skip_tags(&r);
    }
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
    while (rc == RW_OK && (t = rw_map_next(&l->view.meta.by_id, &at)))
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

/* What would be open to everybody, or missing, without a word. */
static int check_unserved(const struct look *l)
{
    const struct rw_broker_config *config = rw_config_broker(l->broker->config);
    struct rw_meta_unserved u = rw_meta_unserved(&l->view.meta);
    struct rw_buf what, tiered;
    int rc = RW_OK;
    rw_buf_init(&what);
    rw_buf_init(&tiered);
    size_t topics = name_tiered(&l->view.meta, &tiered);
    if (u.acls)
        rw_buf_printf(&what, "%zu ACLs are not enforced; ", u.acls);
    if (u.users + u.tokens)
        rw_buf_printf(&what, "%zu passwords and tokens of users are not asked for; ",
                      u.users + u.tokens);
    if (topics)
        rw_buf_printf(&what, "records in tiered storage are not served (%s%s); ",
                      rw_buf_cstr(&tiered), topics > NAMED_MAX ? ", ..." : "");
    if (what.n > 0 && !config->takeover_anyway)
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
        rc = rw_view_apply_batches(&l->view, rw_slice(batches.p, batches.n), NULL);
    rw_buf_deinit(&batches);
    if (rc == RW_E_UNSUPPORTED) {
        const struct rw_meta_foreign *f = &l->view.meta.foreign;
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
    const struct rw_meta *meta = &l->view.meta;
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
            "are: if Kafka had a metadata.log.dir, move " METADATA_NAME " here from there. "
            "Nothing was changed",
            l->dir, rw_buf_cstr(&names));
    rw_buf_deinit(&names);
    return rc;
}

int rw_takeover_inspect(struct rw_broker *b, const struct rw_log_dir *d, struct rw_err *ret_err)
{
    struct rw_path metadata, quorum;
    struct rw_stat st;
    struct rw_vfs *vfs = b->env->vfs;
    struct look l = {.broker = b,
                     .env = b->env,
                     .dir = rw_log_dir_path(d),
                     .node_id = rw_config_broker(b->config)->node_id,
                     .err = ret_err};
    int rc = rw_path_join(&metadata, l.dir, METADATA_NAME, NULL);
    if (rc == RW_OK)
        rc = rw_path_join(&quorum, metadata.s, QUORUM_NAME, NULL);
    if (rc == RW_OK && vfs->ops->stat(vfs, metadata.s, &st) == RW_E_NOT_FOUND)
        return check_empty(&l);
    if (rc == RW_OK)
        rc = vfs->ops->stat(vfs, quorum.s, &st);
    if (rc)
        return rc == RW_E_NOT_FOUND
                   ? RW_OK
                   : rw_err_set(ret_err, rc, "cannot read %s: %s", l.dir, rw_code_text(rc));
    rw_view_init(&l.view);
    rc = read_metadata(&l);
    if (rc == RW_OK && rw_meta_is_kafkas(&l.view.meta, l.node_id)) {
        rc = check_quorum_state(&l, quorum.s);
        if (rc == RW_OK)
            rc = check_kafkas(&l);
    }
    int closed = rw_metalog_close(&l.store);
    rw_view_deinit(&l.view);
    return rc ? rc : closed;
}
