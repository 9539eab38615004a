/*
 * The steps of a write, in order: create the topic if it is missing, decode on a worker, append at
 * the partitions' leaders until the records are committed, return. A write is never canceled: a
 * sender that has left may still count on it.
 */
#include "broker/ingest/write.h"

#include "admin/topics.h"
#include "base/assert.h"
#include "broker/authorization/needs.h"
#include "broker/controller_link/creation.h"
#include "base/mem.h"
#include "broker/ingest/cut_lines.h"
#include "broker/metrics/metrics.h"
#include "broker/route/masks.h"
#include "line/wrapped_header.h"
#include "meta/restoring.h"
#include "meta/schemas.h"
#include "serde/record.h"

enum { TIMEOUT_US = 30000000, HURRIED_US = 5000000 };

struct rw_ingest_part {
    struct rw_ingest_write *write;
    struct rw_route_append append;
};

static void create_topic(struct rw_ingest_write *w);
static void topic_created(struct rw_creation *c);
static void submit_decoding(struct rw_ingest_write *w, const struct rw_meta_topic *topic);
static void decode_and_check(struct rw_job *job);
static void send_to_leaders(struct rw_job *job);
static void report(struct rw_shard *s, struct rw_msg *m);
static void send_back(struct rw_ingest_write *w);

static void set_error(struct rw_ingest_write *w, int code, const char *why)
{
    if (!w->in.err.code)
        rw_err_set(&w->in.err, code, "topic '%.*s': %s", w->topic.n > 250 ? 250 : (int)w->topic.n,
                   w->topic.p, why);
}

static void give_up(struct rw_ingest_write *w, int code, const char *why)
{
    set_error(w, code, why);
    send_back(w);
}

const char *rw_ingest_topic_problem(struct rw_str topic)
{
    return rw_topic_is_internal(topic) ? "only brokers write to it" : rw_topic_name_problem(topic);
}

int rw_ingest_check_rights(struct rw_shard *s, const struct rw_principal *who, struct rw_str topic,
                           struct rw_err *ret_err)
{
    const char *missing = NULL;
    if (!rw_access_is_checked(s))
        return RW_OK;
    if (!rw_may_ask(s, who, &rw_needs[RW_API_PRODUCE], RW_ON_TOPIC, topic))
        missing = "write to";
    else if (!rw_meta_topic(&s->view->meta, topic) && !rw_may_create_topic(s, who, topic))
        missing = "create";
    return missing
               ? rw_err_set(ret_err, RW_E_AUTH, "user %.100s may not %s topic '%.*s'",
                            rw_principal_name(who), missing, topic.n > 250 ? 250 : topic.n, topic.p)
               : RW_OK;
}

void rw_ingest_write_start(struct rw_ingest_write *w)
{
    const char *problem = rw_ingest_topic_problem(w->topic);
    const struct rw_meta_topic *topic = rw_meta_topic(&w->shard->view->meta, w->topic);
    if (problem)
        give_up(w, RW_E_INVAL, problem);
    else if (rw_topic_is_registrys(topic))
        give_up(w, RW_E_INVAL, "only the schema registry writes to it");
    else if (rw_partitions_disk_full(w->shard) && !rw_config_broker(w->shard->config)->is_clustered)
        give_up(w, RW_E_AGAIN, "the disk with the data is nearly full");
    else if (topic)
        submit_decoding(w, topic);
    else
        create_topic(w);
}

/* ---- the topic. A refusal is RW_E_AGAIN: shippers keep their logs until the topic is there. ----
 */

struct new_topic {
    struct rw_creation creation;
    struct rw_ingest_write *write;
    struct rw_create_topics_response response;
};

static void give_up_creation(struct rw_ingest_write *w, struct rw_str why)
{
    rw_err_set(&w->in.err, RW_E_AGAIN, "topic '%.*s' does not exist and was not created: %.*s",
               w->topic.n, w->topic.p, why.n, why.p);
    send_back(w);
}

static void create_topic(struct rw_ingest_write *w)
{
    const struct rw_str client_id = RW_STR_LIT("ingestion");
    const char *refusal =
        w->always_creates ? NULL : rw_creation_refusal(w->shard, client_id, w->topic);
    struct new_topic *t = rw_arena_alloc(&w->arena, sizeof(*t));
    struct rw_pair indexed = {RW_STR_LIT("rollway.search"), RW_STR_LIT("on")};
    const struct rw_topic_spec topic = {w->topic, -1, -1, &indexed, 1};
    struct rw_create_topics_request *in = rw_build_create_topics(&w->arena, &topic, 1, false).body;
    if (refusal || !t || !in) {
        give_up_creation(w, rw_str(refusal ? refusal : "out of memory"));
        return;
    }
    *t = (struct new_topic){.creation = {.arena = &w->arena,
                                         .done = topic_created,
                                         .in = in,
                                         .out = &t->response,
                                         .automatic = true,
                                         .by = w->always_creates ? NULL : &w->by,
                                         .client_id = client_id},
                            .write = w};
    rw_create_topics_response_init(&t->response);
    rw_creation_submit(w->shard, &t->creation);
}

static void topic_created(struct rw_creation *c)
{
    struct new_topic *t = RW_CONTAINER(c, struct new_topic, creation);
    struct rw_ingest_write *w = t->write;
    const struct rw_meta_topic *topic = rw_meta_topic(&w->shard->view->meta, w->topic);
    if (topic)
        submit_decoding(w, topic);
    else if (c->code)
        give_up_creation(w, rw_str(rw_code_text(c->code)));
    else if (t->response.topics[0].error_message.n > 0)
        give_up_creation(w, t->response.topics[0].error_message);
    else
        give_up(w, RW_E_AGAIN, "it was deleted");
}

/* ---- decoding ---- */

static void take_default_spread(struct rw_ingest_write *w)
{
    const struct rw_config_key *key =
        rw_config_find(RW_SCOPE_BROKER, RW_STR_LIT("rollway.ingest.spread"));
    enum rw_config_source source;
    /* Apache Kafka's controller stores any value. */
    if (!rw_spread_parse(rw_str(rw_config_value(w->shard->config, key, &source)),
                         &w->options.spread))
        w->options.spread.by = RW_SPREAD_BY_CONNECTION;
}

static bool takes_writes(const struct rw_meta_partition *p, int32_t min_insync_replicas)
{
    return p->leader != RW_META_NO_LEADER &&
           (p->n_isr >= min_insync_replicas || p->n_isr == p->n_replicas);
}

/* Lines without a key avoid partitions that take no writes. A sender has one stand-in for each, so
 * that its lines stay in order there. Without memory for that, they wait as those with a key do. */
static void find_stand_ins(struct rw_ingest_write *w, const struct rw_meta_topic *topic,
                           int32_t min_insync_replicas)
{
    const size_t n = (size_t)topic->n_partitions;
    size_t n_open = 0;
    for (size_t i = 0; i < n; i++)
        n_open += takes_writes(&topic->partitions[i], min_insync_replicas);
    int32_t *stand_ins =
        n_open && n_open < n ? rw_arena_array(&w->arena, n + n_open, sizeof(*stand_ins)) : NULL;
    w->options.spread.stand_ins = stand_ins;
    if (!stand_ins)
        return;
    int32_t *open = stand_ins + n;
    for (size_t i = 0, k = 0; i < n; i++)
        if (takes_writes(&topic->partitions[i], min_insync_replicas))
            open[k++] = (int32_t)i;
    for (size_t i = 0; i < n; i++)
        stand_ins[i] = takes_writes(&topic->partitions[i], min_insync_replicas)
                           ? (int32_t)i
                           : open[(w->options.sender / n + i) % n_open];
}

/* False: the write has been given up. */
static bool find_masks(struct rw_ingest_write *w, const struct rw_meta_topic *topic)
{
    int rc = rw_topic_masks(w->shard, topic, &w->options.masks);
    if (rc == RW_OK && (w->options.masks || w->options.ignored_fields.n > 0)) {
        w->options.refused_pieces = rw_cut_lines_copy(w->shard->broker->cut_lines);
        w->options.cuts_scope = rw_hash_str(w->topic);
        rc = w->options.refused_pieces ? RW_OK : RW_E_NOMEM;
    }
    if (rc)
        give_up(w, RW_E_AGAIN, rc == RW_E_INVAL ? RW_MASKS_UNUSABLE : "out of memory");
    return rc == RW_OK;
}

/* Lines are text without a key, so one verdict holds for all. False: the write has been given up.
 */
static bool pass_schema_rules(struct rw_ingest_write *w, const struct rw_meta_topic *topic)
{
    w->passed = rw_schema_rules_of(topic);
    const bool lack_schema = w->passed.parts[RW_RECORD_VALUE];
    rw_metric_add(w->shard->metrics, RW_METRIC_SCHEMA_WRITES_REFUSED, lack_schema);
    if (w->wraps_lines && lack_schema && !*w->wraps_lines)
        rw_diag(
            w->shard->env->diag, RW_WARN, "ingest",
            "the topic validates schemas, so lines are stored in the header " RW_LINE_WRAPPED_HEADER
            ", where search finds them; turn validation off for it",
            rw_kv_str("topic", topic->name));
    if (w->wraps_lines)
        *w->wraps_lines = w->options.wraps_lines = lack_schema;
    if (w->wraps_lines || !lack_schema)
        return true;
    give_up(w, RW_E_INVAL,
            "every record is refused: the topic validates schemas, and lines of logs have no "
            "schema id");
    return false;
}

static void submit_decoding(struct rw_ingest_write *w, const struct rw_meta_topic *topic)
{
    if (rw_topic_is_being_restored(topic)) {
        give_up(w, RW_E_AGAIN, "it is being restored");
        return;
    }
    if (!pass_schema_rules(w, topic) || !find_masks(w, topic))
        return;
    struct rw_topic_config config;
    if (rw_topic_config_of(w->shard->config, topic, &config)) {
        give_up(w, RW_E_NOMEM, "out of memory");
        return;
    }
    const struct rw_append_args args = {.allow_zstd = true, .now_ms = rw_shard_wall_ms(w->shard)};
    struct rw_recode stored = rw_topic_codec(&config, RW_CODEC_ZSTD);
    rw_log_rules(&config.log, &args, &w->options.rules);
    w->options.retention_ms = config.log.retention_ms;
    w->options.codec = stored.codec;
    w->options.level = config.compression == RW_COMPRESSION_PRODUCER ? 1 : stored.level;
    w->options.partitions = topic->n_partitions;
    w->topic_id = topic->id;
    if (w->options.spread.by == RW_SPREAD_UNSAID && topic->n_partitions > 1)
        take_default_spread(w);
    find_stand_ins(w, topic, config.min_insync_replicas);
    w->job = (struct rw_job){.work = decode_and_check, .done = send_to_leaders};
    rw_shard_submit(w->shard, RW_JOB_COMPUTE, &w->job);
}

/* Gives each partition that has batches a part with room for them. Returns the parts by partition;
 * NULL: no memory. */
static struct rw_ingest_part **make_parts(struct rw_ingest_write *w)
{
    const size_t n_batches = w->in.n_batches, n_partitions = (size_t)w->options.partitions;
    struct rw_ingest_part **by_partition = (struct rw_ingest_part **)rw_arena_array(
        &w->arena, n_partitions, sizeof(struct rw_ingest_part *));
    struct rw_route_batch *room = rw_arena_array(&w->arena, n_batches, sizeof(*room));
    w->parts = rw_arena_array(&w->arena, n_batches < n_partitions ? n_batches : n_partitions,
                              sizeof(*w->parts));
    if (!by_partition || !room || !w->parts)
        return NULL;
    for (size_t i = 0; i < n_batches; i++) {
        const int32_t index = w->in.checks[i].partition;
        if (!by_partition[index]) {
            by_partition[index] = &w->parts[w->n_parts++];
            *by_partition[index] = (struct rw_ingest_part){
                w, {.topic_id = w->topic_id, .index = index, .passed = w->passed}};
        }
        by_partition[index]->append.n++;
    }
    for (struct rw_ingest_part *p = w->parts; p < w->parts + w->n_parts; p++) {
        p->append.batches = room;
        room += p->append.n;
        p->append.n = 0;
    }
    return by_partition;
}

/* The log's checks are made here, so that its shard need not decompress anything. */
static void decode_and_check(struct rw_job *job)
{
    struct rw_ingest_write *w = RW_CONTAINER(job, struct rw_ingest_write, job);
    rw_ingest_init(&w->in, &w->options);
    w->decode(w);
    if (rw_ingest_finish(&w->in) != RW_OK || w->in.n_batches == 0)
        return;
    struct rw_ingest_part **parts = make_parts(w);
    struct rw_append_check *checks = rw_arena_array(&w->arena, w->in.n_batches, sizeof(*checks));
    if (!parts || !checks) {
        set_error(w, RW_E_NOMEM, "out of memory");
        return;
    }
    uint8_t *bytes = w->in.batches.p;
    for (size_t i = 0; i < w->in.n_batches; i++) {
        const struct rw_ingest_check *found = &w->in.checks[i];
        struct rw_route_append *a = &parts[found->partition]->append;
        struct rw_route_batch *batch = &a->batches[a->n++];
        checks[i] = (struct rw_append_check){.rules = w->options.rules, .result = found->result};
        batch->bytes = bytes;
        batch->n = RW_BATCH_PREFIX_SIZE + rw_load_be32(bytes + RW_BATCH_PREFIX_SIZE - 4);
        batch->check = &checks[i];
        if (found->code)
            set_error(w, found->code,
                      found->result.why ? found->result.why : rw_code_text(found->code));
        bytes += batch->n;
    }
}

/* ---- appending ---- */

static void append_ended(struct rw_route_append *a)
{
    struct rw_ingest_write *w = RW_CONTAINER(a, struct rw_ingest_part, append)->write;
    if (a->error)
        set_error(w, RW_E_AGAIN, a->why);
    if (--w->n_appending > 0)
        return;
    rw_timer_stop(w->shard->loop, &w->patience);
    report(w->shard, &w->msg);
}

/* The write fails, and its door's next one goes to a stand-in. Else one dead partition would fill
 * the door's queues and stop all senders. */
static void review_patience(struct rw_timer *t)
{
    struct rw_ingest_write *w = RW_CONTAINER(t, struct rw_ingest_write, patience);
    const struct rw_meta_topic *topic = rw_meta_topic_by_id(&w->shard->view->meta, w->topic_id);
    bool has_stand_in = false;
    for (int32_t i = 0; topic && i < topic->n_partitions; i++)
        has_stand_in |= topic->partitions[i].leader != RW_META_NO_LEADER;
    for (struct rw_ingest_part *p = w->parts; has_stand_in && p < w->parts + w->n_parts; p++)
        if (topic->partitions[p->append.index].leader == RW_META_NO_LEADER)
            p->append.timeout_us = 0;
    rw_timer_start_in(w->shard->loop, t, TIMEOUT_US);
}

static void send_to_leaders(struct rw_job *job)
{
    struct rw_ingest_write *w = RW_CONTAINER(job, struct rw_ingest_write, job);
    if (w->in.err.code || w->n_parts == 0) {
        send_back(w);
        return;
    }
    w->n_appending = w->n_parts;
    w->patience.fire = review_patience;
    if (w->patient && w->options.spread.by != RW_SPREAD_BY_KEY &&
        w->options.spread.by != RW_SPREAD_BY_SERVICE)
        rw_timer_start_in(w->shard->loop, &w->patience, TIMEOUT_US);
    for (struct rw_ingest_part *p = w->parts; p < w->parts + w->n_parts; p++) {
        p->append.timeout_us = w->is_hurried ? HURRIED_US : w->patient ? INT64_MAX : TIMEOUT_US;
        p->append.done = append_ended;
        rw_route_append(w->shard, &p->append);
    }
}

void rw_ingest_write_hurry(struct rw_ingest_write *w)
{
    w->is_hurried = true;
    for (size_t i = 0; w->n_appending > 0 && i < w->n_parts; i++)
        w->parts[i].append.timeout_us = HURRIED_US;
}

/* ---- back at the start ---- */

static void report(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_ingest_write *w = RW_CONTAINER(m, struct rw_ingest_write, msg);
    if (w->options.refused_pieces && !w->in.err.code) /* a request that has failed comes again */
        rw_cut_lines_merge(s->broker->cut_lines, w->options.refused_pieces);
    if (w->in.err.code) {
        rw_metric_add(s->metrics, RW_METRIC_INGEST_FAILURES, 1);
    } else {
        rw_metric_add(s->metrics, RW_METRIC_INGEST_RECORDS, (int64_t)w->in.accepted);
        rw_metric_add(s->metrics, RW_METRIC_INGEST_REJECTED, (int64_t)w->in.rejected);
    }
    w->done(w);
}

static void send_back(struct rw_ingest_write *w)
{
    w->msg.run = report;
    rw_shard_send(w->shard, &w->msg);
}

void rw_ingest_write_deinit(struct rw_ingest_write *w)
{
    rw_ingest_deinit(&w->in);
    rw_masks_release(w->options.masks);
    rw_free(w->options.refused_pieces);
    w->options.masks = NULL;
    w->options.refused_pieces = NULL;
    rw_arena_deinit(&w->arena);
}
