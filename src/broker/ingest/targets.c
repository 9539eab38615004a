/* See targets.h. The worker that decodes may not look at the metadata, so all of it is copied. */
#include "broker/ingest/targets.h"

#include "base/mem.h"
#include "broker/authorization/needs.h"
#include "broker/ingest/cut_lines.h"
#include "broker/metrics/metrics.h"
#include "broker/route/masks.h"
#include "broker/route/prefix_usage.h"
#include "line/wrapped_header.h"
#include "meta/decide.h"
#include "meta/routing.h"
#include "meta/schemas.h"
#include "serde/record.h"

/* Returns false. */
static bool refuse(struct rw_ingest_write *w, int code, const char *why)
{
    rw_ingest_topic_error(&w->in.err, code, w->topic, why);
    return false;
}

/* ---- any topic ---- */

static void take_default_spread(const struct rw_ingest_write *w, struct rw_spread *spread)
{
    const struct rw_config_key *key =
        rw_config_find(RW_SCOPE_BROKER, RW_STR_LIT("rollway.ingest.spread"));
    enum rw_config_source source;
    /* Apache Kafka's controller stores any value. */
    if (!rw_spread_parse(rw_str(rw_config_value(w->shard->config, key, &source)), spread))
        spread->by = RW_SPREAD_BY_CONNECTION;
}

static bool takes_writes(const struct rw_meta_partition *p, int32_t min_insync_replicas)
{
    return p->leader != RW_META_NO_LEADER &&
           (p->n_isr >= min_insync_replicas || p->n_isr == p->n_replicas);
}

/* Lines without a key avoid partitions that take no writes. A sender has one stand-in for each, so
 * that its lines stay in order there. Without memory for that, they wait as those with a key do.
 * False: no partition takes writes. */
static bool find_stand_ins(struct rw_ingest_write *w, const struct rw_meta_topic *topic,
                           int32_t min_insync_replicas, struct rw_ingest_options *o)
{
    const size_t n = (size_t)topic->n_partitions;
    size_t n_open = 0;
    for (size_t i = 0; i < n; i++)
        n_open += takes_writes(&topic->partitions[i], min_insync_replicas);
    int32_t *stand_ins =
        n_open && n_open < n ? rw_arena_array(&w->arena, n + n_open, sizeof(*stand_ins)) : NULL;
    o->spread.stand_ins = stand_ins;
    if (!stand_ins)
        return n_open > 0;
    int32_t *open = stand_ins + n;
    for (size_t i = 0, k = 0; i < n; i++)
        if (takes_writes(&topic->partitions[i], min_insync_replicas))
            open[k++] = (int32_t)i;
    for (size_t i = 0; i < n; i++)
        stand_ins[i] = takes_writes(&topic->partitions[i], min_insync_replicas)
                           ? (int32_t)i
                           : open[(w->options.sender / n + i) % n_open];
    return true;
}

/* A sender repeats a request that has failed in one topic, and the others would store its lines
 * each time. So what is known to fail is refused before anything is stored. */
static const char *foreseen_refusal(const struct rw_ingest_write *w,
                                    const struct rw_meta_topic *topic, bool has_open_partition)
{
    if (rw_topic_is_over_byte_limit(w->shard, topic->id))
        return RW_PREFIX_IS_FULL;
    return has_open_partition ? NULL : "none of its partitions takes writes";
}

/* `named` is NULL for the named topic itself. RW_E_NOMEM; RW_E_INVAL for unusable masks. */
static int read_settings(struct rw_ingest_write *w, const struct rw_meta_topic *named,
                         const struct rw_meta_topic *topic, struct rw_ingest_options *o)
{
    struct rw_topic_config config;
    const int rc = rw_topic_config_of(w->shard->config, topic, &config);
    if (rc)
        return rc;
    const struct rw_append_args args = {.allow_zstd = true, .now_ms = rw_shard_wall_ms(w->shard)};
    const struct rw_recode stored = rw_topic_codec(&config, RW_CODEC_ZSTD);
    rw_log_rules(&config.log, &args, &o->rules);
    o->retention_ms = config.log.retention_ms;
    o->codec = stored.codec;
    o->level = config.compression == RW_COMPRESSION_PRODUCER ? 1 : stored.level;
    o->partitions = topic->n_partitions;
    o->spread = w->options.spread;
    if (o->spread.by == RW_SPREAD_UNSAID && topic->n_partitions > 1)
        take_default_spread(w, &o->spread);
    o->refusal =
        foreseen_refusal(w, topic, find_stand_ins(w, topic, config.min_insync_replicas, o));
    return rw_routed_masks(w->shard, named, topic, &o->masks);
}

/* ---- the topics of the routes ---- */

/* A missing topic is not created: it would lack the retention and the masks that it is there for.
 */
static const char *why_no_target(const struct rw_meta_topic *topic)
{
    if (!topic)
        return "it does not exist; create it, or change the route";
    if (rw_topic_is_internal(rw_str(topic->name)) || rw_topic_is_registrys(topic))
        return "only brokers write to it";
    if (rw_topic_is_being_restored(topic))
        return "it is being restored";
    return rw_schema_rules_of(topic).parts[RW_RECORD_VALUE]
               ? "it validates schemas, and lines of logs have no schema id"
               : NULL;
}

static int find_route_topics(struct rw_ingest_write *w, const struct rw_meta_topic *named)
{
    if (rw_topic_routes(named).n <= 0)
        return RW_OK;
    const char *text = rw_arena_cstr(&w->arena, rw_topic_routes(named));
    const struct rw_route_topics topics = rw_route_topics_of(rw_str(text), w->topic);
    struct rw_ingest_options *all = rw_arena_array(&w->arena, (size_t)topics.n + 1, sizeof(*all));
    int rc = text && all ? RW_OK : RW_E_NOMEM;
    w->options.routes = rw_str(text);
    w->options.targets = all;
    for (int i = 0; !rc && i < topics.n; i++) {
        const struct rw_meta_topic *t = rw_meta_topic(&w->shard->view->meta, topics.names[i]);
        struct rw_ingest_options *o = &all[w->n_targets++];
        *o = (struct rw_ingest_options){.topic = topics.names[i], .refusal = why_no_target(t)};
        if (o->refusal)
            continue;
        w->topic_ids[i + 1] = t->id;
        w->passed[i + 1] = rw_schema_rules_of(t);
        rc = read_settings(w, named, t, o);
        if (rc == RW_E_INVAL || o->rules.compacted)
            o->refusal = rc ? RW_MASKS_UNUSABLE : "it is compacted, and lines have no key";
        rc = rc == RW_E_INVAL ? RW_OK : rc;
    }
    return rc;
}

uint16_t rw_ingest_denied_topics(const struct rw_ingest_write *w, const struct rw_principal *who)
{
    unsigned denied = 0;
    for (int i = 0; i < w->n_targets; i++)
        if (!rw_may_ask_quietly(w->shard, who, &rw_needs[RW_API_PRODUCE], RW_ON_TOPIC,
                                w->options.targets[i].topic))
            denied |= 2u << i;
    return (uint16_t)denied;
}

/* ---- the named topic ---- */

/* Lines are text without a key, so one verdict holds for all. */
static bool pass_schema_rules(struct rw_ingest_write *w, const struct rw_meta_topic *topic)
{
    w->passed[0] = rw_schema_rules_of(topic);
    const bool lack_schema = w->passed[0].parts[RW_RECORD_VALUE];
    rw_metric_add(w->shard->metrics, RW_METRIC_SCHEMA_WRITES_REFUSED, lack_schema);
    if (w->wraps_lines && lack_schema && !*w->wraps_lines)
        rw_diag(
            w->shard->env->diag, RW_WARN, "ingest",
            "the topic validates schemas, so lines are stored in the header " RW_LINE_WRAPPED_HEADER
            ", where search finds them; turn validation off for it",
            rw_kv_str("topic", topic->name));
    if (w->wraps_lines)
        *w->wraps_lines = w->options.wraps_lines = lack_schema;
    return w->wraps_lines || !lack_schema ||
           refuse(w, RW_E_INVAL,
                  "every record is refused: the topic validates schemas, and lines "
                  "of logs have no schema id");
}

static int find_cut_lines(struct rw_ingest_write *w)
{
    bool has_masks = w->options.masks;
    for (int i = 0; i < w->n_targets; i++)
        has_masks |= w->options.targets[i].masks != NULL;
    if (!has_masks && w->options.ignored_fields.n <= 0)
        return RW_OK;
    w->options.refused_pieces = rw_cut_lines_copy(w->shard->broker->cut_lines);
    w->options.cuts_scope = rw_hash_str(w->topic);
    return w->options.refused_pieces ? RW_OK : RW_E_NOMEM;
}

bool rw_ingest_find_targets(struct rw_ingest_write *w, const struct rw_meta_topic *named)
{
    if (rw_topic_is_being_restored(named))
        return refuse(w, RW_E_AGAIN, "it is being restored");
    if (!pass_schema_rules(w, named))
        return false;
    w->options.topic = w->topic;
    w->topic_ids[0] = named->id;
    int rc = read_settings(w, NULL, named, &w->options);
    if (!rc)
        rc = find_route_topics(w, named);
    if (!rc)
        rc = find_cut_lines(w);
    return !rc || refuse(w, RW_E_AGAIN, rc == RW_E_INVAL ? RW_MASKS_UNUSABLE : "out of memory");
}

void rw_ingest_release_targets(struct rw_ingest_write *w)
{
    while (w->n_targets > 0)
        rw_masks_release(w->options.targets[--w->n_targets].masks);
    rw_masks_release(w->options.masks);
    rw_free(w->options.refused_pieces);
    w->options.masks = NULL;
    w->options.refused_pieces = NULL;
}
