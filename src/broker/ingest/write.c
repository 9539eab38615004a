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
#include "broker/ingest/cut_lines.h"
#include "broker/ingest/targets.h"
#include "broker/metrics/metrics.h"
#include "meta/schemas.h"

enum { TIMEOUT_US = 30000000, HURRIED_US = 5000000 };

struct rw_ingest_part {
    struct rw_ingest_write *write;
    const struct rw_ingest_options *options; /* of its topic */
    struct rw_route_append append;
};

static void create_topic(struct rw_ingest_write *w);
static void topic_created(struct rw_creation *c);
static void submit_decoding(struct rw_ingest_write *w, const struct rw_meta_topic *topic);
static void decode_and_check(struct rw_job *job);
static void send_to_leaders(struct rw_job *job);
static void report(struct rw_shard *s, struct rw_msg *m);
static void send_back(struct rw_ingest_write *w);

static void give_up(struct rw_ingest_write *w, int code, const char *why)
{
    rw_ingest_topic_error(&w->in.err, code, w->topic, why);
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

static void submit_decoding(struct rw_ingest_write *w, const struct rw_meta_topic *topic)
{
    if (!rw_ingest_find_targets(w, topic)) {
        send_back(w);
        return;
    }
    if (w->judge_senders)
        w->judge_senders(w);
    else
        w->denied = rw_ingest_denied_topics(w, &w->by);
    w->job = (struct rw_job){.work = decode_and_check, .done = send_to_leaders};
    rw_shard_submit(w->shard, RW_JOB_COMPUTE, &w->job);
}

/* Gives each partition that has batches a part with room for them. Returns the parts by batch;
 * NULL: no memory. */
static struct rw_ingest_part **make_parts(struct rw_ingest_write *w)
{
    const size_t n_batches = w->in.n_batches;
    size_t first[2 + RW_ROUTE_TOPICS_MAX] = {0}; /* by topic: its place in by_partition */
    for (int i = 0; i <= w->n_targets; i++)
        first[i + 1] = first[i] + (size_t)rw_ingest_options_of(&w->in, i)->partitions;
    const size_t n_partitions = first[w->n_targets + 1];
    struct rw_ingest_part **by_batch = (struct rw_ingest_part **)rw_arena_array(
        &w->arena, n_batches + n_partitions, sizeof(struct rw_ingest_part *));
    struct rw_route_batch *room = rw_arena_array(&w->arena, n_batches, sizeof(*room));
    w->parts = rw_arena_array(&w->arena, n_batches < n_partitions ? n_batches : n_partitions,
                              sizeof(*w->parts));
    if (!by_batch || !room || !w->parts)
        return NULL;
    struct rw_ingest_part **by_partition = by_batch + n_batches;
    for (size_t i = 0; i < n_batches; i++) {
        const struct rw_ingest_check *c = &w->in.checks[i];
        struct rw_ingest_part **part = &by_partition[first[c->topic] + (size_t)c->partition];
        if (!*part) {
            *part = &w->parts[w->n_parts++];
            **part = (struct rw_ingest_part){w,
                                             rw_ingest_options_of(&w->in, c->topic),
                                             {.topic_id = w->topic_ids[c->topic],
                                              .index = c->partition,
                                              .passed = w->passed[c->topic]}};
        }
        (*part)->append.n++;
        by_batch[i] = *part;
    }
    for (struct rw_ingest_part *p = w->parts; p < w->parts + w->n_parts; p++) {
        p->append.batches = room;
        room += p->append.n;
        p->append.n = 0;
    }
    return by_batch;
}

/* The log's checks are made here, so that its shard need not decompress anything. */
static void decode_and_check(struct rw_job *job)
{
    struct rw_ingest_write *w = RW_CONTAINER(job, struct rw_ingest_write, job);
    rw_ingest_init(&w->in, &w->options);
    if (w->in.err.code == RW_E_INVAL && w->options.routes.n > 0 && !w->in.router)
        w->in.err.code = RW_E_AGAIN; /* the fault is not the sender's */
    w->in.denied = w->denied;
    w->decode(w);
    if (rw_ingest_finish(&w->in) != RW_OK || w->in.n_batches == 0)
        return;
    struct rw_ingest_part **parts = make_parts(w);
    struct rw_append_check *checks = rw_arena_array(&w->arena, w->in.n_batches, sizeof(*checks));
    if (!parts || !checks) {
        rw_err_set(&w->in.err, RW_E_NOMEM, "out of memory");
        return;
    }
    uint8_t *bytes = w->in.batches.p;
    for (size_t i = 0; i < w->in.n_batches; i++) {
        const struct rw_ingest_check *found = &w->in.checks[i];
        struct rw_route_append *a = &parts[i]->append;
        struct rw_route_batch *batch = &a->batches[a->n++];
        checks[i] =
            (struct rw_append_check){.rules = parts[i]->options->rules, .result = found->result};
        batch->bytes = bytes;
        batch->n = RW_BATCH_PREFIX_SIZE + rw_load_be32(bytes + RW_BATCH_PREFIX_SIZE - 4);
        batch->check = &checks[i];
        if (found->code)
            rw_ingest_topic_error(&w->in.err, found->code, parts[i]->options->topic,
                                  found->result.why ? found->result.why
                                                    : rw_code_text(found->code));
        bytes += batch->n;
    }
}

/* ---- appending ---- */

static void append_ended(struct rw_route_append *a)
{
    const struct rw_ingest_part *part = RW_CONTAINER(a, struct rw_ingest_part, append);
    struct rw_ingest_write *w = part->write;
    if (a->error)
        rw_ingest_topic_error(&w->in.err, RW_E_AGAIN, part->options->topic, a->why);
    if (--w->n_appending > 0)
        return;
    rw_timer_stop(w->shard->loop, &w->patience);
    report(w->shard, &w->msg);
}

static bool is_dead_beside_others(const struct rw_shard *s, const struct rw_route_append *a)
{
    const struct rw_meta_topic *topic = rw_meta_topic_by_id(&s->view->meta, a->topic_id);
    bool has_stand_in = false;
    for (int32_t i = 0; topic && i < topic->n_partitions; i++)
        has_stand_in |= topic->partitions[i].leader != RW_META_NO_LEADER;
    return has_stand_in && topic->partitions[a->index].leader == RW_META_NO_LEADER;
}

/* The write fails, and its door's next one goes to a stand-in. Else one dead partition would fill
 * the door's queues and stop all senders. */
static void review_patience(struct rw_timer *t)
{
    struct rw_ingest_write *w = RW_CONTAINER(t, struct rw_ingest_write, patience);
    for (struct rw_ingest_part *p = w->parts; p < w->parts + w->n_parts; p++)
        if (p->options->spread.by != RW_SPREAD_BY_KEY &&
            p->options->spread.by != RW_SPREAD_BY_SERVICE &&
            is_dead_beside_others(w->shard, &p->append))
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
    if (w->patient)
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
    rw_ingest_release_targets(w);
    rw_arena_deinit(&w->arena);
}
