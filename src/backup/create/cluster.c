/*
 * Each partition is fetched from its leader up to the high watermark, with its offsets, producers
 * and markers. The metadata log is new: it has the topics, settings and rights, with every replica
 * on one broker.
 */
#include "backup/create/cluster.h"

#include "backup/schemas/stored.h"
#include "base/assert.h"
#include "base/map.h"
#include "metalog/metalog.h"

enum { RECORDS_PER_BATCH = 1000 };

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
    return rw_client_fail(c->admin->err, code, "cannot write in %s: %s", c->stage.s,
                          rw_code_text(code));
}

int rw_cluster_copy_file_failed(const struct rw_cluster_copy *c, const char *what, int code)
{
    c->caller.tell_file_failure(c->caller.arg, what, code);
    return code;
}

void rw_cluster_copy_remark(struct rw_cluster_copy *c, enum rw_backup_fact_kind kind,
                            const char *format, ...)
{
    char text[RW_FACT_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    text[strcspn(text, "\n")] = 0;
    const char *known;
    for (size_t at = 0; (known = rw_backup_next_fact(&c->now.manifest, kind, &at));)
        if (strcmp(known, text) == 0)
            return;
    const int rc = rw_backup_add_fact(&c->now.manifest, kind, "%s", text);
    RW_ASSERT(rc == RW_OK); /* it is one line, and cut to size */
}

static int write_identity(const struct rw_cluster_copy *c)
{
    const struct rw_cluster *cluster = c->admin->cluster;
    struct rw_log_dir_identity identity = {.node_id = RW_BACKUP_NODE_ID,
                                           .has_cold_records = c->has_cold};
    uint8_t bytes[16];
    snprintf(identity.cluster_id, sizeof(identity.cluster_id), "%s", cluster->cluster_id);
    rw_store_be64(bytes, rw_hash_str(rw_str(cluster->cluster_id)));
    rw_store_be64(bytes + 8, rw_hash(bytes, 8));
    identity.directory_id = rw_uuid_v4(bytes);
    return rw_identity_write(c->files->env, c->stage.s, &identity);
}

static int open_piece(struct rw_cluster_copy *c, int index)
{
    struct rw_path path;
    char name[24];
    (void)snprintf(name, sizeof(name), "piece.%d", index);
    const int rc = rw_path_join(&path, c->stage.s, name, NULL);
    return rc ? rc
              : rw_vfs_open(c->files->env->vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE,
                            &c->pieces[index]);
}

int rw_cluster_copy_begin(struct rw_cluster_copy *c)
{
    int rc = rw_cluster_refresh(c->admin->cluster, NULL, -1, false, c->admin->err);
    if (rc)
        return rc;
    rc = rw_backup_make_dir(c->files, c->stage.s);
    rc = rc ? rc : write_identity(c);
    for (int i = 0; !rc && i < c->n_copiers; i++)
        rc = open_piece(c, i);
    return rc ? rw_cluster_copy_cannot_write(c, rc) : RW_OK;
}

static int write_metadata(struct rw_cluster_copy *c, const struct rw_meta_records *list)
{
    struct rw_metalog m;
    struct rw_buf before = {0};
    struct rw_path dir;
    int rc = rw_path_join(&dir, c->stage.s, RW_BACKUP_METADATA_LOG, NULL);
    if (rc || (rc = rw_backup_remove_dir(c->files, dir.s)) != RW_OK)
        return rw_cluster_copy_cannot_write(c, rc);
    rc = rw_metalog_open(&m, c->files->env, c->stage.s, (struct rw_log_open_args){0}, &before);
    for (size_t at = 0; !rc && at < list->n; at += RECORDS_PER_BATCH) {
        const size_t n = list->n - at < RECORDS_PER_BATCH ? list->n - at : RECORDS_PER_BATCH;
        rc = rw_metalog_append(&m, &(struct rw_meta_records){.items = list->items + at, .n = n},
                               rw_wall_ms(c->files->env->clock));
    }
    const int closed = rw_metalog_close(&m);
    rw_buf_deinit(&before);
    return rc || closed ? rw_cluster_copy_cannot_write(c, rc ? rc : closed)
                        : rw_cluster_copy_metadata(c, dir.s);
}

static int store_file(struct rw_cluster_copy *c, const char *name, struct rw_backup_file *ret_file)
{
    bool copied = false;
    *ret_file = (struct rw_backup_file){.size = UINT64_MAX};
    (void)snprintf(ret_file->name, sizeof(ret_file->name), "%s", name);
    const int rc = rw_backup_store(c->files, c->stage.s, c->now.data.s, ret_file, &copied);
    return rc ? rw_cluster_copy_file_failed(c, name, rc) : RW_OK;
}

static int store_identity(struct rw_cluster_copy *c)
{
    struct rw_backup_file file;
    int rc = write_identity(c);
    if (rc)
        return rw_cluster_copy_cannot_write(c, rc);
    rc = store_file(c, RW_IDENTITY_FILE, &file);
    if (!rc)
        rw_backup_add_file(&c->now.manifest.files, &file);
    return rc;
}

/* First, so that a missing right shows before hours of copying. */
static int store_users(struct rw_cluster_copy *c)
{
    bool is_written = false;
    const int rc = rw_cluster_copy_users(c, &is_written);
    return !rc && is_written ? store_file(c, RW_BACKUP_USERS, &c->now.manifest.users) : rc;
}

int rw_cluster_copy_all(struct rw_cluster_copy *c)
{
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    c->arena = &arena;
    int rc = rw_backup_make_dir(c->files, c->now.data.s);
    rc = rc ? rw_cluster_copy_file_failed(c, "its data", rc) : store_users(c);
    rc = rc ? rc : rw_cluster_copy_check_reserved(c, &arena);
    rc = rc ? rc : rw_cluster_copy_topics(c, &list);
    rc = rc ? rc : rw_cluster_copy_other_settings(c, &list);
    rc = rc ? rc : rw_cluster_copy_rights(c, &list);
    rc = rc || !c->skips_schemas ? rc : rw_cluster_copy_visible_schemas(c, &list);
    rc = rc ? rc : write_metadata(c, &list);
    c->arena = NULL;
    rw_arena_deinit(&arena);
    return rc ? rc : store_identity(c);
}
