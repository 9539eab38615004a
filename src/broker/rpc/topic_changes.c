/*
 * CreateTopic, AlterTopic, DeleteTopic and TrimTopic. The first three go to this broker's handlers,
 * which take them to the controller and answer when the image here has the change. They are not
 * tried again: a second attempt would find its own work.
 */
#include "admin.pb-c.h"
#include "admin/settings.h"
#include "admin/topics.h"
#include "broker/authorization/settings.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/spans.h"

/* ---- CreateTopic ---- */

static void topic_was_created(struct rw_rpc_call *call)
{
    const struct rw_create_topics_response *m = rw_rpc_accepted_answer(call, call->state);
    Pb__CreateTopicResponse out = PB__CREATE_TOPIC_RESPONSE__INIT;
    if (!m)
        return;
    out.partitions = m->topics->num_partitions;
    out.replication_factor = m->topics->replication_factor;
    rw_rpc_reply(call, &out);
}

void rw_rpc_create_topic(struct rw_rpc_call *call)
{
    const Pb__CreateTopicRequest *in = call->in;
    struct rw_topic_spec t = {rw_str(in->topic), in->partitions ? in->partitions : -1,
                              (int16_t)(in->replication_factor ? in->replication_factor : -1),
                              .settings = rw_rpc_array(call, in->n_settings, sizeof(*t.settings))};
    if (in->partitions < 0 || in->replication_factor < 0 || in->replication_factor > INT16_MAX)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "partitions or replication_factor is negative or too large");
    for (size_t i = 0; t.settings && i < in->n_settings; i++)
        t.settings[t.n_settings++] =
            (struct rw_pair){rw_str(in->settings[i]->key), rw_str(in->settings[i]->value)};
    struct rw_settings_access access;
    rw_settings_access_init(&access, call->shard, &call->caller.who, RW_SCOPE_TOPIC, RW_STR_NULL);
    for (int32_t i = 0; i < t.n_settings; i++)
        rw_settings_access_check(&access, t.settings[i].name, t.settings[i].value);
    if (access.error) {
        rw_rpc_fail(call, rw_rpc_refusal(call), "%s", access.why);
        return;
    }
    call->state = rw_rpc_ask_controller(call, rw_build_create_topics(&call->arena, &t, 1, false),
                                        topic_was_created);
}

/* ---- AlterTopic ---- */

static void add_partitions(struct rw_rpc_call *call)
{
    const Pb__AlterTopicRequest *in = call->in;
    const struct rw_meta_topic *known = rw_rpc_topic(call, in->topic);
    const struct rw_topic_spec t = {rw_str(in->topic), .partitions = in->partitions};
    if (known && in->partitions && in->partitions != known->n_partitions)
        call->state = rw_rpc_ask_controller(
            call, rw_build_add_partitions(&call->arena, &t, 1, false), rw_rpc_reply_if_accepted);
    else
        rw_rpc_reply(call, NULL);
}

static void settings_were_changed(struct rw_rpc_call *call)
{
    if (rw_rpc_accepted_answer(call, call->state))
        add_partitions(call);
}

void rw_rpc_alter_topic(struct rw_rpc_call *call)
{
    const Pb__AlterTopicRequest *in = call->in;
    const size_t n = in->n_set + in->n_unset;
    if ((n && !rw_rpc_must(call, RW_API_INCREMENTAL_ALTER_CONFIGS, RW_ON_TOPIC, in->topic)) ||
        ((in->partitions || !n) &&
         !rw_rpc_must(call, RW_API_CREATE_PARTITIONS, RW_ON_TOPIC, in->topic)))
        return;
    const struct rw_meta_topic *t = rw_rpc_topic(call, in->topic);
    const struct rw_resource of = RW_OF_TOPIC(in->topic);
    struct rw_setting_change *changes = rw_rpc_array(call, n, sizeof(*changes));
    if (t && in->partitions && in->partitions < t->n_partitions) /* before anything is changed */
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "topic '%s' has %d partitions, and cannot have fewer", t->name,
                    t->n_partitions);
    if (call->has_ended)
        return;
    for (size_t i = 0; i < in->n_set; i++)
        changes[i] = rw_setting_becomes(of, rw_str(in->set[i]->key), rw_str(in->set[i]->value));
    for (size_t i = 0; i < in->n_unset; i++)
        changes[in->n_set + i] = rw_setting_becomes(of, rw_str(in->unset[i]), RW_STR_NULL);
    struct rw_settings_access access;
    rw_settings_access_init(&access, call->shard, &call->caller.who, RW_SCOPE_TOPIC, of.name);
    for (size_t i = 0; i < n; i++)
        rw_settings_access_check(&access, changes[i].key, changes[i].value);
    if (access.error)
        rw_rpc_fail(call, rw_rpc_refusal(call), "%s", access.why);
    else if (n)
        call->state = rw_rpc_ask_controller(
            call, rw_build_alter_settings(&call->arena, changes, (int32_t)n, false),
            settings_were_changed);
    else
        add_partitions(call);
}

/* ---- DeleteTopic ---- */

void rw_rpc_delete_topic(struct rw_rpc_call *call)
{
    const Pb__DeleteTopicRequest *in = call->in;
    const struct rw_str name = rw_str(in->topic);
    call->state = rw_rpc_ask_controller(
        call,
        rw_build_delete_topics(&call->arena, &name, 1, in->erase ? RW_ERASE_NOW : RW_ERASE_LATER),
        rw_rpc_reply_if_accepted);
}

/* ---- TrimTopic ---- */

struct trimming {
    struct rw_rpc_spans spans; /* `start` follows the answers */
    struct rw_arena attempt;
    struct rw_leader_query *query;
};

static rw_rpc_step send_trims;

static void take_trims(struct rw_rpc_call *call)
{
    struct trimming *t = call->state;
    int16_t error = 0;
    for (size_t i = 0; i < t->query->n; i++) {
        const struct rw_leader_row *row = &t->query->rows[i];
        const struct rw_delete_records_response_partition *answer = row->answer;
        if (row->error)
            error = row->error;
        else
            ((struct rw_rpc_span *)row->item)->start = answer->low_watermark;
    }
    rw_rpc_drop_query(t->query);
    for (size_t i = 0; !error && i < t->spans.n; i++)
        if (t->spans.of[i].start < t->spans.of[i].at)
            error = RW_KERR_LEADER_NOT_AVAILABLE;
    if (rw_rpc_retries(call, error, RW_STR_NULL, send_trims))
        return;
    const size_t begun = rw_rpc_begin(call);
    for (size_t i = 0; i < t->spans.n; i++)
        rw_pb_put_offset(&call->out, 1, t->spans.of[i].partition, t->spans.of[i].start);
    rw_rpc_send(call, begun);
    rw_rpc_end(call);
}

static void send_trims(struct rw_rpc_call *call)
{
    struct trimming *t = call->state;
    const struct rw_meta_topic *known = rw_rpc_same_topic(call, t->spans.topic, t->spans.topic_id);
    rw_arena_reset(&t->attempt);
    /* The query adds to it the partitions of each leader. */
    const struct rw_admin_request empty = rw_build_delete_records(&t->attempt, NULL, 0);
    if (!empty.body)
        rw_rpc_no_memory(call);
    if (!(t->query = rw_rpc_query(call, &t->attempt, empty.api_key, empty.version, t->spans.n)))
        return;
    for (struct rw_rpc_span *s = t->spans.of; s < t->spans.of + t->spans.n; s++)
        if (s->at > s->start) {
            struct rw_delete_records_request_partition *p =
                rw_leader_query_add(t->query, known, s->partition, s);
            p->offset = s->at;
        }
    rw_rpc_ask_leaders(t->query, empty.body, RW_RPC_CHANGE_US);
    rw_rpc_then(call, take_trims);
}

static void await_trim_places(struct rw_rpc_call *call)
{
    struct trimming *t = call->state;
    if (!rw_rpc_spans_are_ready(call, &t->spans))
        return;
    for (struct rw_rpc_span *s = t->spans.of; s < t->spans.of + t->spans.n; s++)
        s->at = s->at > s->start ? s->at : s->start; /* what is gone already is no mistake */
    if (rw_rpc_spans_check(call, &t->spans))
        send_trims(call);
}

static void release_trimming(struct rw_rpc_call *call)
{
    struct trimming *t = call->state;
    rw_rpc_spans_deinit(&t->spans);
    rw_arena_deinit(&t->attempt);
}

void rw_rpc_trim_topic(struct rw_rpc_call *call)
{
    const Pb__TrimTopicRequest *in = call->in;
    struct trimming *t = call->state = rw_rpc_array(call, 1, sizeof(*t));
    if (!in->before || !in->before->at_case)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "before is missing");
    if (call->has_ended)
        return;
    call->release = release_trimming;
    if (rw_rpc_spans_begin(call, &t->spans, in->topic, in->partitions, in->n_partitions, in->before,
                           false))
        rw_rpc_repeat(call, await_trim_places);
}
