/* See ids.h. */
#include "backup/schemas/ids.h"

#include "base/order.h"
#include "log/log.h"
#include "meta/rollback.h"
#include "metalog/stored_topics.h"
#include "registry/records.h"

/* Within one topic the highest id only rises, so its newest copy is enough. */
int32_t rw_generations_later_id(const struct rw_admin *notes, const struct rw_backup_copy *c,
                                const char *dest, const struct rw_generations *all,
                                const struct rw_generation *chosen)
{
    struct rw_uuid read = {0};
    int32_t highest = 0;
    for (size_t i = all->n; i-- > 0 && all->at[i].made_ms > chosen->made_ms;) {
        struct rw_loaded_generation g;
        struct rw_schema_set later = {0};
        const struct rw_backup_log *log = rw_generation_load(c, dest, &all->at[i], &g)
                                              ? NULL /* rw_generations_later_ends() tells */
                                              : rw_backup_find(&g.manifest, RW_BACKUP_SCHEMAS_LOG);
        if (log && !rw_uuid_eq(log->topic_id, read) && rw_backup_read_schemas(&g, &later))
            rw_admin_tell(notes,
                          "the schemas of generation %s cannot be read: new ones may get their ids",
                          g.name.id);
        else if (log)
            read = log->topic_id;
        highest = (int32_t)rw_max(highest, later.highest_id);
        rw_schema_set_deinit(&later);
        rw_backup_deinit(&g.manifest);
    }
    return highest;
}

static int append_highest_id(const struct rw_env *env, struct rw_log *log, int32_t id)
{
    struct rw_buf key = {0}, value = {0};
    struct rw_builder b;
    struct rw_slice batch;
    struct rw_append_info info;
    rw_registry_key_write(&(struct rw_registry_key){.type = RW_KEY_NOOP}, &key);
    rw_noop_value_write(id, &value);
    rw_builder_init(&b);
    rw_builder_reset(&b, rw_log_end(log));
    b.leader_epoch = rw_log_latest_epoch(log);
    const struct rw_record record = {.offset = rw_log_end(log),
                                     .timestamp = rw_wall_ms(env->clock),
                                     .key = rw_slice(key.p, key.n),
                                     .value = rw_slice(value.p, value.n)};
    int rc = rw_builder_add(&b, &record, NULL, 0);
    rc = rc ? rc : rw_builder_finish(&b, &batch);
    if (!rc) /* the bytes are the builder's own */
        rc = rw_log_append(log, (uint8_t *)(uintptr_t)batch.p, batch.n, &(struct rw_append_args){0},
                           &info);
    rw_builder_deinit(&b);
    rw_buf_deinit(&key);
    rw_buf_deinit(&value);
    return rc;
}

static int store_highest_id(const struct rw_env *env, const char *data_dir,
                            const struct rw_backup_log *saved, int32_t id)
{
    const struct rw_log_open_args args = {
        .clean = true, .recovery_point = saved->recovery, .start_offset = saved->start};
    struct rw_log_config config;
    struct rw_log *log = NULL;
    struct rw_path dir;
    rw_log_config_init(&config);
    int rc = rw_path_join(&dir, data_dir, saved->name, NULL);
    if (rc || (rc = rw_log_open(env, dir.s, &config, &args, &log)))
        return rc;
    rc = append_highest_id(env, log, id);
    const int closed = rw_log_close(log, true);
    return rc ? rc : closed;
}

/* The replicas of several brokers must stay alike, and another registry reads no NOOP. */
static bool may_append(const struct rw_env *env, const char *data_dir)
{
    struct rw_stored_topics *topics = NULL;
    if (rw_stored_topics_read(env, data_dir, &topics))
        return false;
    const bool may = rw_stored_topics_are_of_one_broker(topics) &&
                     rw_topic_is_registrys(rw_meta_schemas_topic(rw_stored_topics_image(topics)));
    rw_stored_topics_free(topics);
    return may;
}

/* If no generation has a schema, the restored broker skips the first ids by itself. */
int rw_restore_spare_ids(const struct rw_admin *notes, const char *data_dir,
                         const struct rw_loaded_generation *g, int32_t later_id)
{
    const struct rw_backup_log *log = rw_backup_find(&g->manifest, RW_BACKUP_SCHEMAS_LOG);
    struct rw_schema_set own = {0};
    if (later_id == 0 && !log)
        return RW_OK;
    const bool is_read = log && !log->damaged && rw_backup_read_schemas(g, &own) == RW_OK;
    const int32_t known_id = (int32_t)rw_max(own.highest_id, later_id);
    const int32_t id = rw_floors((struct rw_history){.schema_id = known_id}).schema_id;
    rw_schema_set_deinit(&own);
    if (is_read && may_append(g->copy->env, data_dir)) {
        rw_admin_tell(notes, "new schemas get ids above %d, since later records may use lower ids",
                      id);
        return store_highest_id(g->copy->env, data_dir, log, id);
    }
    rw_admin_tell(notes, RW_SCHEMAS_FLOOR_ADVICE, id);
    return RW_OK;
}
