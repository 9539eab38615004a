/*
 * The schemas of a user who may not read their topic. The registry's API lists those that the user
 * may see, and the generation gets them as a log of that topic, which every restore can read.
 * If a saved record needs any other schema, the backup is incomplete.
 */
#include "backup/create/cluster.h"

#include "backup/record_reader.h"
#include "backup/schemas/call.h"
#include "backup/schemas/stored.h"
#include "base/url.h"
#include "registry/records.h"
#include "serde/record.h"

#define LEFT_OUT_HIDDEN RW_LEFT_OUT_SCHEMAS ", of subjects that this user may not describe"
#define LEFT_OUT_UNCHECKED                                                                         \
    "any hidden schemas of %.*s, which has too many unknown schema ids to check; allow this user " \
    "Read and DescribeConfigs on _schemas"

/* For the keys of a log, and again for its values: binary data may look like a schema id. */
enum { PROBES_MAX = 100 };

struct visible {
    struct rw_cluster_copy *copy;
    struct rw_schema_set set;
    struct rw_subjects index;
    struct rw_arena scratch;
    struct rw_buf target, key, value, batches;
    struct rw_builder builder;
    int64_t end;       /* of the batches */
    bool is_unchecked; /* some records of the current log are */
};

/* ---- reading the registry ---- */

/* Requests v->target and clears it. The body is valid until the next request. */
static int get(struct visible *v, struct rw_str *ret_body)
{
    struct rw_registry_reply reply = {0};
    const char *target = rw_buf_cstr(&v->target);
    rw_arena_reset(&v->scratch);
    const int rc = rw_schemas_call(v->copy->admin, "GET", target, RW_STR_NULL, &v->scratch, &reply);
    rw_buf_clear(&v->target);
    *ret_body = reply.body;
    return rc;
}

static int get_versions(struct visible *v)
{
    struct rw_str body;
    struct rw_err err;
    int rc = get(v, &body);
    if (!rc && (rc = rw_schema_set_read(&v->set, body, &err)))
        rw_client_fail(v->copy->admin->err, rc, "the registry's schemas: %s", err.text);
    return rc;
}

static bool has_version(const struct rw_schema_set *set, const struct rw_version_reference *r)
{
    for (size_t i = 0; i < set->n_versions; i++)
        if (set->versions[i].number == r->version &&
            rw_str_eq(set->versions[i].subject, r->subject))
            return true;
    return false;
}

/* A user may read what a visible version refers to, although it is not listed. */
static int get_references(struct visible *v, const struct rw_schema_source *source)
{
    int rc = RW_OK;
    for (size_t i = 0; (!rc || rc == RW_E_NOT_FOUND) && i < source->n_references; i++) {
        if (has_version(&v->set, &source->references[i]))
            continue;
        rw_buf_add_str(&v->target, "/subjects/");
        rw_url_put_escaped(&v->target, source->references[i].subject);
        rw_buf_printf(&v->target, "/versions/%d?deleted=true", source->references[i].version);
        rc = get_versions(v);
    }
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* ---- as records ---- */

/* Takes v->value. */
static int add_record(struct visible *v, const struct rw_registry_key *key)
{
    struct rw_slice batch;
    rw_buf_clear(&v->key);
    rw_registry_key_write(key, &v->key);
    const struct rw_record record = {.timestamp = v->copy->now.manifest.made_ms,
                                     .key = rw_slice(v->key.p, v->key.n),
                                     .value = rw_slice(v->value.p, v->value.n)};
    rw_builder_reset(&v->builder, v->end++);
    v->builder.leader_epoch = 0;
    if (rw_builder_add(&v->builder, &record, NULL, 0) || rw_builder_finish(&v->builder, &batch))
        return RW_E_NOMEM;
    rw_buf_clear(&v->value);
    rw_buf_add(&v->batches, batch.p, batch.n);
    return RW_OK;
}

/* A null subject stands for the global ones. */
static int add_settings(struct visible *v, struct rw_str subject)
{
    int rc = RW_OK;
    for (enum rw_key_type type = RW_KEY_CONFIG; !rc && type <= RW_KEY_MODE; type++) {
        struct rw_subject_settings settings = {0};
        struct rw_str body;
        struct rw_err err;
        rw_buf_printf(&v->target, "/%s%s", type == RW_KEY_MODE ? "mode" : "config",
                      subject.p ? "/" : "");
        if (subject.p)
            rw_url_put_escaped(&v->target, subject);
        rc = get(v, &body);
        if (rc == RW_E_NOT_FOUND || rc == RW_E_AUTH)
            rc = RW_OK;
        else if (!rc && !rw_schema_set_read_settings(body, &settings, &err) &&
                 rw_settings_value_write(type, settings, &v->value))
            rc = add_record(v, &(struct rw_registry_key){type, .subject = subject});
        rw_buf_clear(&v->value);
    }
    return rc;
}

static int read_registry(struct visible *v)
{
    rw_buf_add_str(&v->target, "/schemas?deleted=true");
    int rc = get_versions(v);
    for (size_t i = 0; !rc && i < v->set.n_versions; i++)
        rc = get_references(v, &v->set.versions[i].schema->source);
    rw_schema_set_sort(&v->set);
    for (size_t i = 0; !rc && i < v->set.n_versions; i++) {
        const struct rw_schema_set_version *one = &v->set.versions[i];
        const struct rw_registry_key key = {RW_KEY_SCHEMA, one->subject, one->number};
        rw_version_value_write(&key, one->id, &one->schema->source, one->is_deleted, &v->value);
        rc = add_record(v, &key);
        if (!rc && (i == 0 || !rw_str_eq(one->subject, one[-1].subject)))
            rc = add_settings(v, one->subject);
    }
    rc = rc || v->end == 0 ? rc : add_settings(v, RW_STR_NULL);
    return rc ? rc : rw_schema_set_put(&v->set, &v->index);
}

/* ---- whether the records need others ---- */

static void write_target(struct rw_schema_key key, struct rw_buf *out)
{
    if (rw_uuid_is_zero(key.guid)) {
        rw_buf_printf(out, "/schemas/ids/%d", key.id);
        return;
    }
    rw_buf_add_str(out, "/schemas/guids/");
    for (size_t i = 0; i < sizeof(key.guid.b); i++)
        rw_buf_printf(out, "%02x", key.guid.b[i]);
}

/* RW_E_AUTH: one does. An id that the registry does not know is no schema. */
static int check_log(struct visible *v, const struct rw_backup_log *log, int64_t from)
{
    struct rw_record_reader reader;
    struct rw_schema_key unknown[] = {[RW_RECORD_KEY] = {.id = -1}, [RW_RECORD_VALUE] = {.id = -1}};
    int probes[RW_RECORD_VALUE + 1] = {0};
    int rc = rw_record_reader_open(&reader, &v->copy->now, log, from);
    while (rc >= 0 && (rc = rw_record_reader_next(&reader)) == 1)
        for (int part = RW_RECORD_KEY; rc >= 0 && part <= RW_RECORD_VALUE; part++) {
            struct rw_framed f;
            struct rw_str body;
            if (!rw_framed_find(&reader.record, (enum rw_record_part)part, &f))
                continue;
            const struct rw_schema_key key =
                f.by_guid ? (struct rw_schema_key){-1, f.guid} : (struct rw_schema_key){.id = f.id};
            if (rw_subjects_id(&v->index, key) ||
                (key.id == unknown[part].id && rw_uuid_eq(key.guid, unknown[part].guid)))
                continue;
            if (probes[part] == PROBES_MAX) {
                v->is_unchecked = true;
                continue;
            }
            write_target(key, &v->target);
            unknown[part] = key;
            probes[part]++;
            rc = get(v, &body);
            rc = rc == RW_E_NOT_FOUND || rc == RW_E_BROKER ? RW_OK : rc ? rc : RW_E_AUTH;
        }
    rw_record_reader_close(&reader);
    return rc < 0 ? rc : RW_OK;
}

/* The generation before has passed this check, with no schema that this one lacks. */
static bool were_old_records_checked(struct visible *v)
{
    const struct rw_loaded_generation *before = &v->copy->before;
    struct rw_schema_set had = {0};
    bool result = rw_generation_leaves_out(&before->manifest, LEFT_OUT_HIDDEN) &&
                  !rw_generation_leaves_out(&before->manifest, RW_LEFT_OUT_NEEDED) &&
                  !rw_backup_read_schemas(before, &had);
    for (size_t i = 0; result && i < had.n_versions; i++)
        result = rw_subjects_id(&v->index, (struct rw_schema_key){.id = had.versions[i].id});
    rw_schema_set_deinit(&had);
    return result;
}

static int check_records(struct visible *v)
{
    struct rw_cluster_copy *c = v->copy;
    const bool skips_old = were_old_records_checked(v);
    for (size_t i = 0; i < c->now.manifest.n; i++) {
        const struct rw_backup_log *log = &c->now.manifest.logs[i];
        const struct rw_backup_log *old =
            skips_old ? rw_backup_find(&c->before.manifest, log->name) : NULL;
        const int64_t from = old && rw_uuid_eq(old->topic_id, log->topic_id) ? old->end : 0;
        const char *dash = strrchr(log->name, '-');
        char unchecked[RW_FACT_BYTES];
        if (rw_backup_rank(log->name) != 1 || !dash)
            continue;
        (void)snprintf(unchecked, sizeof(unchecked), LEFT_OUT_UNCHECKED, (int)(dash - log->name),
                       log->name);
        v->is_unchecked = from > 0 && rw_generation_leaves_out(&c->before.manifest, unchecked);
        const int rc = from < log->end ? check_log(v, log, from) : RW_OK;
        if (!rc && v->is_unchecked)
            rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, "%s", unchecked);
        if (rc == RW_E_CANCELED || rc == RW_E_NOMEM)
            return rc;
        if (rc) {
            rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_NEEDED "%s (%s)", log->name,
                                   rw_code_text(rc));
            return RW_OK;
        }
    }
    return RW_OK;
}

static int copy_schemas(struct visible *v, struct rw_meta_records *list)
{
    struct rw_cluster_copy *c = v->copy;
    int rc = read_registry(v);
    if (rc == RW_E_CANCELED || rc == RW_E_NOMEM)
        return rc;
    const bool has_all = !rc && !rw_generation_leaves_out(&c->now.manifest, RW_LEFT_OUT_HIDDEN);
    if (rc) {
        rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, RW_LEFT_OUT_SCHEMAS ": %s",
                               c->admin->err->text);
        return check_records(v);
    }
    rw_cluster_copy_remark(c, RW_FACT_LEFT_OUT, LEFT_OUT_HIDDEN);
    if (v->end > 0)
        rc = rw_cluster_copy_enter_schemas(c, rw_slice(v->batches.p, v->batches.n), list);
    return rc || has_all ? rc : check_records(v);
}

int rw_cluster_copy_visible_schemas(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    struct visible v = {.copy = c};
    if (c->is_kafka)
        return rw_cluster_copy_describe(
            c, &(struct rw_source){.arena = list->arena, .copied = RW_STATE(SCHEMAS)});
    rw_builder_init(&v.builder);
    const int rc = copy_schemas(&v, list);
    rw_builder_deinit(&v.builder);
    rw_buf_deinit(&v.target);
    rw_buf_deinit(&v.key);
    rw_buf_deinit(&v.value);
    rw_buf_deinit(&v.batches);
    rw_arena_deinit(&v.scratch);
    rw_subjects_deinit(&v.index);
    rw_schema_set_deinit(&v.set);
    return rc == RW_E_NOMEM ? rw_client_no_memory(c->admin->err) : rc;
}
