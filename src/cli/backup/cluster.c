/*
 * Each partition is fetched from its leader up to the high watermark, with its offsets, producers
 * and markers. The metadata log is new: it has the topics, settings and rights, with every replica
 * on one broker.
 */
#include "cli/backup/cluster.h"

#include <inttypes.h>
#include "base/map.h"
#include "base/order.h"
#include "broker/quorum/metalog.h"
#include "cli/backup/schemas.h"
#include "cli/log/replica.h"
#include "log/checkpoint.h"
#include "os/os.h"
#include "wire/error.h"

enum { NODE_ID = 1, RECORDS_PER_BATCH = 1000 };

/* The coordinators' logs come first: committed offsets must not point beyond the records, and
 * compaction has least time to change them. Schemas follow the records that name them. Topics come
 * last, so that each partition has one. */
int rw_backup_rank(const char *name)
{
    if (strcmp(name, RW_BACKUP_METADATA_LOG) == 0)
        return RW_BACKUP_RANKS - 1;
    if (strcmp(name, RW_BACKUP_SCHEMAS_LOG) == 0 || strcmp(name, RW_SCHEMAS_TOPIC) == 0)
        return RW_BACKUP_RANK_OF_SCHEMAS;
    return strncmp(name, "__", 2) == 0 ? 0 : 1;
}

int rw_cluster_copy_cannot_write(const struct rw_cluster_copy *c, int code)
{
    return rw_client_fail(&c->client->err, code, "cannot write in %s: %s", c->stage.s,
                          rw_code_text(code));
}

static int fail_to_write(const struct rw_cluster_copy *c, int code)
{
    return rw_cli_client_fail(c->client, rw_cluster_copy_cannot_write(c, code));
}

int rw_cluster_copy_remark(struct rw_cluster_copy *c, enum rw_backup_fact_kind kind,
                           const char *format, ...)
{
    char text[RW_FACT_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    text[strcspn(text, "\n")] = 0;
    return rw_backup_add_fact(&c->now.manifest, kind, "%s", text)
               ? rw_client_no_memory(&c->client->err)
               : RW_OK;
}

static int write_identity(const struct rw_cluster_copy *c)
{
    const struct rw_cluster *cluster = c->client->cluster;
    struct rw_log_dir_identity identity = {.node_id = NODE_ID, .has_cold_records = c->has_cold};
    uint8_t bytes[16];
    snprintf(identity.cluster_id, sizeof(identity.cluster_id), "%s", cluster->cluster_id);
    rw_store_be64(bytes, rw_hash_str(rw_str(cluster->cluster_id)));
    rw_store_be64(bytes + 8, rw_hash(bytes, 8));
    identity.directory_id = rw_uuid_v4(bytes);
    return rw_identity_write(rw_os_env(), c->stage.s, &identity);
}

int rw_cluster_copy_begin(struct rw_cluster_copy *c)
{
    int rc = rw_cluster_refresh(c->client->cluster, NULL, -1, false, &c->client->err);
    if (rc)
        return rw_cli_client_fail(c->client, rc);
    rc = rw_backup_make_dir(c->stage.s);
    rc = rc ? rc : write_identity(c);
    return rc ? fail_to_write(c, rc) : RW_EXIT_OK;
}

/* ---- the moment ---- */

struct survey {
    const struct rw_cluster_copy *copy;
    struct rw_moment *moment;
};

static int survey_topic(const struct survey *s, struct rw_topic *t, bool coordinators)
{
    struct rw_client_err *err = &s->copy->client->err;
    int rc = RW_OK;
    for (int32_t i = 0; !rc && i < t->n_partitions; i++) {
        struct rw_replica_reader r;
        char name[300];
        snprintf(name, sizeof(name), "%s-%" PRId32, t->name, i);
        if (rw_moment_is_coordinators(name) != coordinators)
            break;
        rc = rw_replica_open_remote(&r, s->copy->client->cluster, t, i, RW_REPLICA_LEADER, err);
        if (!rc && coordinators)
            rc = rw_moment_read(s->moment, name, &r, err);
        else if (!rc && rw_moment_note_end(s->moment, name, r.end))
            rc = rw_client_no_memory(err);
        rw_replica_close(&r);
        const struct rw_client_err why = *err;
        if (rc)
            rw_client_fail(err, rc, "no backup was made: %s: %s", name, why.text);
    }
    return rc;
}

static int survey_topics(const struct survey *s, bool coordinators)
{
    const struct rw_cluster *cluster = s->copy->client->cluster;
    int rc = RW_OK;
    for (int rank = 0; rank < RW_BACKUP_RANKS; rank++)
        for (int i = 0; !rc && i < cluster->n_topics; i++)
            if (rw_backup_rank(cluster->topics[i]->name) == rank)
                rc = survey_topic(s, cluster->topics[i], coordinators);
    return rc;
}

static int read_coordinators(void *arg)
{
    return survey_topics(arg, true);
}

static int fix_moment(struct rw_cluster_copy *c)
{
    struct rw_moment *moment = &c->moment;
    struct rw_client_err *err = &c->client->err;
    struct survey s = {c, moment};
    int rc = survey_topics(&s, false);
    /* Topics again before and after: every transaction's must be in the backup. */
    if (!rc)
        rc = rw_cluster_refresh(c->client->cluster, NULL, -1, false, err);
    if (!rc)
        rc = rw_moment_fix(moment, read_coordinators, &s, err);
    if (!rc)
        rc = rw_cluster_refresh(c->client->cluster, NULL, -1, false, err);
    int64_t producer;
    for (size_t at = 0; !rc && (producer = rw_moment_next_committing(moment, &at)) >= 0;)
        rc = rw_cluster_copy_remark(c, RW_FACT_COMMITTING, "%" PRId64, producer);
    return rc ? rw_cli_client_fail(c->client, rc) : RW_EXIT_OK;
}

/* ---- topics ---- */

static int note_topic(struct rw_cluster_copy *c, const struct rw_topic *t)
{
    char id[RW_UUID_TEXT_SIZE];
    int64_t replicas = INT16_MAX;
    /* A partition that is being moved has more for a while. */
    for (int32_t i = 0; i < t->n_partitions; i++)
        replicas = rw_min(replicas, t->partitions[i].n_replicas);
    rw_uuid_format(t->id, id);
    return rw_cluster_copy_remark(c, RW_FACT_TOPIC, "%s %s %" PRId64, t->name, id, replicas);
}

static int copy_topic(struct rw_cluster_copy *c, struct rw_topic *t, struct rw_meta_records *list)
{
    static int32_t only_replica = NODE_ID;
    const struct rw_uuid id = t->id;
    struct rw_topic_record *topic = rw_meta_add(list, RW_TOPIC_RECORD);
    bool is_compacted = false;
    if (!topic)
        return rw_cli_out_of_memory(c->client->cli);
    *topic = (struct rw_topic_record){.name = rw_str(t->name), .topic_id = id};
    int rc = rw_cluster_copy_topic_settings(c, t, list, &is_compacted);
    rc = rc ? rc : note_topic(c, t);
    int status = rc ? rw_cli_client_fail(c->client, rc) : RW_EXIT_OK;
    for (int32_t i = 0; !status && i < t->n_partitions; i++) {
        struct rw_partition_record *p = rw_meta_add(list, RW_PARTITION_RECORD);
        if (!p)
            return rw_cli_out_of_memory(c->client->cli);
        p->topic_id = id;
        p->partition_id = i;
        p->replicas = p->isr = &only_replica;
        p->n_replicas = p->n_isr = 1;
        p->partition_epoch = 0;
        p->leader_epoch = t->partitions[i].leader_epoch;
        status = rw_cluster_copy_partition(c, t, i, is_compacted, &p->leader_epoch);
        p->leader_epoch++;
    }
    return status;
}

/* The first schema may have been registered while the records were copied. */
static int copy_schemas(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    const char *name = RW_SCHEMAS_TOPIC;
    int rc = rw_cluster_refresh(c->client->cluster, &name, 1, false, &c->client->err);
    struct rw_topic *t = rc ? NULL : rw_cluster_topic(c->client->cluster, name);
    if (t && t->error == RW_KERR_TOPIC_AUTHORIZATION_FAILED)
        rc = rw_cluster_copy_remark(
            c, RW_FACT_LEFT_OUT,
            "the schemas, if there are any: this user may not see " RW_SCHEMAS_TOPIC);
    else if (t && t->n_partitions > 0 && t->error != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION)
        return copy_topic(c, t, list);
    return rc ? rw_cli_client_fail(c->client, rc) : RW_EXIT_OK;
}

static int copy_topics(struct rw_cluster_copy *c, struct rw_meta_records *list)
{
    struct rw_cluster *cluster = c->client->cluster;
    char first[300];
    int status = RW_EXIT_OK;
    for (int rank = 0; rank < RW_BACKUP_RANK_OF_SCHEMAS; rank++)
        for (int i = 0; !status && i < cluster->n_topics; i++) {
            (void)snprintf(first, sizeof(first), "%s-0", cluster->topics[i]->name);
            if (rw_backup_rank(first) == rank)
                status = copy_topic(c, cluster->topics[i], list);
        }
    return status ? status : copy_schemas(c, list);
}

/* ---- the rest ---- */

static int write_metadata(struct rw_cluster_copy *c, const struct rw_meta_records *list)
{
    struct rw_metalog m;
    struct rw_buf before = {0};
    struct rw_path dir;
    int rc = rw_path_join(&dir, c->stage.s, RW_BACKUP_METADATA_LOG, NULL);
    if (rc || (rc = rw_backup_remove_dir(dir.s)) != RW_OK)
        return fail_to_write(c, rc);
    rc = rw_metalog_open(&m, rw_os_env(), c->stage.s, (struct rw_log_open_args){0}, &before);
    for (size_t at = 0; !rc && at < list->n; at += RECORDS_PER_BATCH) {
        const size_t n = list->n - at < RECORDS_PER_BATCH ? list->n - at : RECORDS_PER_BATCH;
        rc = rw_metalog_append(&m, &(struct rw_meta_records){.items = list->items + at, .n = n},
                               rw_wall_ms(rw_os_env()->clock));
    }
    const int closed = rw_metalog_close(&m);
    rw_buf_deinit(&before);
    return rc || closed ? fail_to_write(c, rc ? rc : closed) : rw_cluster_copy_staged(c, dir.s);
}

static int store_file(struct rw_cluster_copy *c, const char *name, struct rw_backup_file *ret_file)
{
    bool copied = false;
    *ret_file = (struct rw_backup_file){.size = UINT64_MAX};
    (void)snprintf(ret_file->name, sizeof(ret_file->name), "%s", name);
    const int rc = rw_backup_store(&c->place.copy, c->stage.s, c->now.data.s, ret_file, &copied);
    return rc ? rw_backup_place_fail(&c->place, name, rc) : RW_EXIT_OK;
}

static int store_identity(struct rw_cluster_copy *c)
{
    struct rw_backup_file file;
    const int rc = write_identity(c);
    const int status = rc ? fail_to_write(c, rc) : store_file(c, RW_IDENTITY_FILE, &file);
    if (status || !rw_backup_add_file(&c->now.manifest.files, &file))
        return status;
    return rw_cli_out_of_memory(c->client->cli);
}

/* First, so that a missing right shows before hours of copying. */
static int store_users(struct rw_cluster_copy *c)
{
    bool is_written = false;
    const int rc = rw_cluster_copy_users(c, &is_written);
    if (rc)
        return rw_cli_client_fail(c->client, rc);
    return is_written ? store_file(c, RW_BACKUP_USERS, &c->now.manifest.users) : RW_EXIT_OK;
}

int rw_cluster_copy_all(struct rw_cluster_copy *c)
{
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    int rc = rw_backup_make_dir(c->now.data.s);
    int status = rc ? rw_backup_place_fail(&c->place, "its data", rc) : store_users(c);
    rw_arena_init(&arena, 0);
    status = status ? status : fix_moment(c);
    status = status ? status : copy_topics(c, &list);
    if (!status) {
        rc = rw_cluster_copy_other_settings(c, &list);
        rc = rc ? rc : rw_cluster_copy_rights(c, &list);
        status = rc ? rw_cli_client_fail(c->client, rc) : write_metadata(c, &list);
    }
    rw_arena_deinit(&arena);
    return status ? status : store_identity(c);
}
