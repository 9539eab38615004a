/*
 * Validates a producer's batch (checksum, format, timestamps, keys) on the shard that received it.
 * The bytes are still in that core's caches, and a busy partition's work is spread over shards.
 *
 * The rules are a copy of the topic's settings, kept per shard. The log compares them with its own
 * at the append: a check by old settings does not count, so nothing here has to be up to date.
 *
 * compression.type other than `producer`: recompress.c builds the batch anew, before it goes to the
 * log. With masks, it also makes the check.
 */
#include "broker/partition/precheck.h"

#include "base/mem.h"
#include "batch/watch.h"
#include "broker/partition/partitions_private.h"

struct topic_rules {
    struct rw_uuid id;
    struct rw_topic_config config;
};

static uint64_t hash_id(struct rw_uuid id)
{
    return rw_hash(&id, sizeof(id));
}

static bool is_topic(const void *item, const void *key)
{
    const struct topic_rules *t = item;
    const struct rw_uuid *id = key;
    return rw_uuid_eq(t->id, *id);
}

static struct topic_rules *new_topic_rules(struct rw_shard *s, const struct rw_meta_topic *t)
{
    struct topic_rules *rules = rw_alloc(sizeof(*rules));
    if (!rules)
        return NULL;
    rules->id = t->id;
    if (rw_topic_config_of(s->config, t, &rules->config) ||
        rw_map_put(&s->partitions->precheck.topics, hash_id(t->id), rules)) {
        rw_free(rules);
        return NULL;
    }
    return rules;
}

struct rw_recode rw_topic_codec(const struct rw_topic_config *c, enum rw_codec has)
{
    struct rw_recode r = {.codec = has, .level = RW_LEVEL_DEFAULT};
    switch (c->compression) {
    case RW_COMPRESSION_PRODUCER:
        break;
    case RW_COMPRESSION_NONE:
        r.codec = RW_CODEC_NONE;
        break;
    case RW_COMPRESSION_GZIP:
        r.codec = RW_CODEC_GZIP;
        if (c->gzip_level >= 0)
            r.level = (int)c->gzip_level;
        break;
    case RW_COMPRESSION_SNAPPY:
        r.codec = RW_CODEC_SNAPPY;
        break;
    case RW_COMPRESSION_LZ4:
        r.codec = RW_CODEC_LZ4;
        r.level = (int)c->lz4_level;
        break;
    case RW_COMPRESSION_ZSTD:
        r.codec = RW_CODEC_ZSTD;
        r.level = (int)c->zstd_level;
        break;
    }
    r.needed = r.codec != has;
    return r;
}

struct rw_recompressors *rw_partitions_recompressors(const struct rw_shard *s)
{
    return &s->partitions->precheck.recompressors;
}

static struct rw_append_check *new_check(struct rw_shard *s, const struct rw_meta_topic *t,
                                         bool allow_zstd, struct rw_arena *arena,
                                         const struct rw_topic_config **ret_config)
{
    struct rw_precheck *k = &s->partitions->precheck;
    const struct topic_rules *rules = rw_map_get(&k->topics, hash_id(t->id), is_topic, &t->id);
    struct rw_append_check *check = rw_arena_alloc(arena, sizeof(*check));
    if (!rules)
        rules = new_topic_rules(s, t);
    if (!rules || !check)
        return NULL;
    const struct rw_append_args args = {.allow_zstd = allow_zstd, .now_ms = rw_shard_wall_ms(s)};
    *check = (struct rw_append_check){.code = RW_E_NOMEM};
    rw_log_rules(&rules->config.log, &args, &check->rules);
    *ret_config = &rules->config;
    return check;
}

struct rw_append_check *rw_partition_defer_check(struct rw_shard *s, const struct rw_meta_topic *t,
                                                 struct rw_slice bytes, bool allow_zstd,
                                                 struct rw_arena *arena,
                                                 struct rw_recode *ret_recode)
{
    const struct rw_topic_config *config;
    struct rw_batch header;
    if (rw_batch_decode(bytes.p, bytes.n, &header))
        return NULL;
    struct rw_append_check *check = new_check(s, t, allow_zstd, arena, &config);
    if (check)
        *ret_recode = rw_topic_codec(config, rw_batch_codec(&header));
    return check;
}

const struct rw_append_check *rw_partition_precheck(
    struct rw_shard *s, const struct rw_meta_topic *t, struct rw_slice bytes, bool allow_zstd,
    struct rw_record_watch *watch, struct rw_arena *arena, struct rw_recode *ret_recode)
{
    *ret_recode = (struct rw_recode){0};
    struct rw_precheck *k = &s->partitions->precheck;
    const struct rw_topic_config *config;
    struct rw_append_check *check = new_check(s, t, allow_zstd, arena, &config);
    if (!check)
        return NULL;
    check->code = rw_batch_inspect_watched(bytes.p, bytes.n, &check->rules, &k->scratch, watch,
                                           &check->result);
    if (check->code == RW_OK)
        *ret_recode = rw_topic_codec(config, rw_batch_codec(&check->result.batch));
    /* For want of memory here: perhaps the owner has it. */
    return check->code == RW_E_NOMEM ? NULL : check;
}

int32_t rw_partition_bad_records(struct rw_shard *s, const struct rw_append *a,
                                 struct rw_bad_record *ret_bad, int32_t max)
{
    return rw_batch_bad_records(a->bytes, a->n, &a->args.check->rules,
                                &s->partitions->precheck.scratch, ret_bad, max);
}

void rw_precheck_forget(struct rw_precheck *k, struct rw_uuid topic_id)
{
    struct topic_rules *rules = rw_map_get(&k->topics, hash_id(topic_id), is_topic, &topic_id);
    if (!rules)
        return;
    rw_map_remove(&k->topics, hash_id(topic_id), rules);
    rw_free(rules);
}

void rw_precheck_forget_all(struct rw_precheck *k)
{
    size_t at = 0;
    void *rules;
    while ((rules = rw_map_next(&k->topics, &at)))
        rw_free(rules);
    rw_map_deinit(&k->topics);
}

void rw_precheck_deinit(struct rw_precheck *k)
{
    rw_precheck_forget_all(k);
    rw_records_deinit(&k->scratch);
    rw_recompressors_deinit(&k->recompressors);
}
