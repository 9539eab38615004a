/*
 * Changes are decided at the broker that leads the topic, one at a time for each subject. If every
 * broker decided its own, a busy subject would keep changing under those that are farther away.
 */
#include "admin/topics.h"
#include "base/assert.h"
#include "broker/metrics/metrics.h"
#include "broker/registry/private.h"
#include "config/ownership.h"
#include "meta/restoring.h"
#include "meta/rollback.h"
#include "wire/error.h"

/* ---- the line for a subject ---- */

static struct rw_schemas_call *first_in_line(const struct rw_schemas *r, struct rw_str subject)
{
    RW_LIST_EACH (it, &r->changing) {
        struct rw_schemas_call *c = RW_CONTAINER(it, struct rw_schemas_call, in_line);
        if (rw_str_eq(c->call.subject, subject))
            return c;
    }
    return NULL;
}

static void turn_has_come(struct rw_shard *front, struct rw_msg *m)
{
    struct rw_schemas_call *c = RW_CONTAINER(m, struct rw_schemas_call, turn);
    (void)front;
    if (rw_schemas_call_goes_on(c))
        rw_schemas_call_catch_up(c);
}

/* Only the first of a line leaves it. */
void rw_change_leave_line(struct rw_schemas_call *c)
{
    if (rw_list_empty(&c->in_line))
        return;
    rw_list_remove(&c->in_line);
    struct rw_schemas_call *next = first_in_line(c->registry, c->call.subject);
    if (!next)
        return;
    next->turn.run = turn_has_come;
    rw_shard_send(c->registry->front, &next->turn);
}

static void look_in_turn(struct rw_schemas_call *c)
{
    /* Every producer registers its schema again, which must not wait behind a long comparison. */
    if (c->call.route->age == RW_COPY_ANY_IF_NO_WRITER && !c->has_looked_ahead &&
        rw_list_empty(&c->in_line) && first_in_line(c->registry, c->call.subject)) {
        c->has_looked_ahead = true;
        rw_schemas_call_find_known(c);
        return;
    }
    if (rw_list_empty(&c->in_line))
        rw_list_push(&c->registry->changing, &c->in_line);
    if (first_in_line(c->registry, c->call.subject) == c)
        rw_schemas_call_look(c);
}

/* ---- to the leader ---- */

/* A deletion that is repeated would be refused as done, or take the version before the latest. */
static void repeat_if_harmless(struct rw_schemas_call *c, const char *why)
{
    if (rw_str_is(c->in.method, "DELETE"))
        rw_schemas_call_refuse(c, RW_REGISTRY_NO_WRITER,
                               "The deletion may not be stored in " RW_SCHEMAS_TOPIC
                               " (%s): look whether it is done",
                               why);
    else
        rw_schemas_call_retry(c, "%s", why);
}

static void leader_answered(struct rw_node_request *a)
{
    struct rw_schemas_call *c = RW_CONTAINER(a, struct rw_schemas_call, to_leader.base);
    const struct rw_schema_registry_response *out = a->response;
    c->is_at_leader = false;
    if (!rw_schemas_call_goes_on(c))
        return;
    if (a->code && a->code != RW_E_REFUSED) {
        repeat_if_harmless(c, "its leader has not answered");
    } else if (a->code || out->error_code || out->outcome == RW_SCHEMAS_NOT_WRITER) {
        c->outcome = c->outcome_before;
        rw_schemas_call_retry(c, "broker %d does not write it", (int)c->to_leader.broker);
    } else {
        c->outcome = out->outcome ? (enum rw_schemas_outcome)out->outcome : c->outcome_before;
        c->status = out->status;
        rw_buf_clear(&c->call.answer);
        rw_buf_add(&c->call.answer, out->body.p, out->body.n);
        rw_schemas_call_answer(c);
    }
}

static void begin_attempt(struct rw_schemas_call *c)
{
    c->outcome_before = c->outcome;
    c->outcome = RW_SCHEMAS_PERHAPS_CHANGED;
}

static void pass_on(struct rw_schemas_call *c)
{
    const struct rw_schemas *r = c->registry;
    const struct rw_schema_registry_request in = {
        .method = c->in.method,
        .target = c->in.target,
        .body = rw_slice(c->in.body.n > 0 ? c->in.body.p : "",
                         c->in.body.n > 0 ? (size_t)c->in.body.n : 0),
        .is_passed_on = true,
        .user = rw_str(c->in.who.name),
        .groups = rw_str(c->in.who.groups),
        .address = rw_slice(c->in.who.ip, sizeof(c->in.who.ip))};
    begin_attempt(c);
    c->to_leader =
        (struct rw_route_request){.base = {RW_API_SCHEMA_REGISTRY, 0, &in, &c->arena,
                                           RW_ROUTE_WRITE_TIMEOUT_US, .done = leader_answered},
                                  .broker = r->leader.broker,
                                  .lane = RW_LANE_CALLS};
    c->is_at_leader = true;
    rw_route_ask(r->front, &c->to_leader);
    c->to_leader.base.body = NULL;
}

void rw_change_begin(struct rw_schemas_call *c)
{
    const struct rw_schemas *r = c->registry;
    if (r->is_marked && r->leader.is_here) {
        look_in_turn(c);
        return;
    }
    rw_change_leave_line(c);
    if (c->in.is_passed_on) {
        c->outcome = c->outcome ? c->outcome : RW_SCHEMAS_NOT_WRITER;
        rw_schemas_call_refuse(c, RW_REGISTRY_NO_WRITER,
                               "The leader of " RW_SCHEMAS_TOPIC " has changed; try again");
    } else if (r->is_marked &&
               rw_meta_knows_schemas(rw_meta_broker(&r->front->view->meta, r->leader.broker))) {
        pass_on(c);
    } else {
        rw_schemas_call_look(c); /* it may need no change, or be refused */
    }
}

/* ---- the first change makes the topic ---- */

static void topic_created(struct rw_creation *creation)
{
    struct rw_schemas_call *c = RW_CONTAINER(creation, struct rw_schemas_call, creation);
    const struct rw_create_topics_response *out = creation->out;
    if (!rw_schemas_call_goes_on(c))
        return;
    const struct rw_str why =
        !creation->code && out->n_topics > 0 && out->topics->error_message.n > 0
            ? out->topics->error_message
            : rw_str(rw_code_text(creation->code ? creation->code : RW_E_AGAIN));
    if (c->registry->leader.exists)
        rw_schemas_call_catch_up(c);
    else
        rw_schemas_call_retry(c, "it cannot be created with offsets.topic.replication.factor: %.*s",
                              why.n, why.p);
}

static const struct rw_pair first_settings[] = {
    {{RW_SCHEMAS_MARK, sizeof(RW_SCHEMAS_MARK) - 1}, {"true", 4}},
    {{"cleanup.policy", sizeof("cleanup.policy") - 1}, {"compact", 7}}};

/* False: no memory. */
static bool create_topic(struct rw_schemas_call *c)
{
    struct rw_shard *front = c->registry->front;
    struct rw_pair mark = *first_settings;
    const struct rw_topic_spec topic = {RW_STR_LIT(RW_SCHEMAS_TOPIC), -1, -1, &mark, 1};
    struct rw_create_topics_request *in = rw_build_create_topics(&c->arena, &topic, 1, false).body;
    struct rw_create_topics_response *out = rw_arena_zalloc(&c->arena, sizeof(*out));
    if (!in || !out || !rw_creation_of_internal_topic(front, &c->arena, in->topics))
        return false;
    c->creation = (struct rw_creation){.in = in,
                                       .out = out,
                                       .arena = &c->arena,
                                       .unlimited = true,
                                       .automatic = true,
                                       .client_id = RW_STR_LIT("schema registry"),
                                       .done = topic_created};
    rw_creation_submit(front, &c->creation);
    return true;
}

static void mark_stored(struct rw_node_request *a)
{
    struct rw_schemas_call *c = RW_CONTAINER(a, struct rw_schemas_call, edits.ask.base);
    if (!rw_schemas_call_goes_on(c))
        return;
    if (c->registry->is_marked)
        rw_schemas_call_catch_up(c);
    else
        rw_schemas_call_retry(c, "the controller has not stored " RW_SCHEMAS_MARK);
}

/* Whoever has made the topic is about to do the same, or has died. False: no memory. */
static bool mark_topic(struct rw_schemas_call *c)
{
    const struct rw_own_key key = {first_settings->name, RW_STR_NULL, c->registry->topic_id};
    c->edits = (struct rw_own_edits){0};
    if (!rw_own_edits_add(&c->edits, &key, first_settings->value, &c->arena))
        return false;
    rw_own_edits_send(c->registry->front, &c->edits, &c->arena, mark_stored);
    return true;
}

static void image_renewed(struct rw_node_request *a)
{
    struct rw_schemas_call *c = RW_CONTAINER(a, struct rw_schemas_call, to_controller.base);
    if (!rw_schemas_call_goes_on(c))
        return;
    c->has_asked_controller = c->to_controller.has_caught_up;
    if (c->has_asked_controller)
        rw_schemas_call_catch_up(c);
    else
        rw_schemas_call_retry(c, "no controller answers");
}

/* The topic may have been taken over at another broker a moment ago. False: no memory. */
static bool renew_image(struct rw_schemas_call *c)
{
    if (!rw_link_barrier_init(&c->to_controller, &c->arena, RW_SCHEMAS_PROMPT_US, image_renewed))
        return false;
    rw_link_ask(c->registry->front, &c->to_controller);
    return true;
}

static void prepare_topic(struct rw_schemas_call *c)
{
    struct rw_schemas *r = c->registry;
    const struct rw_meta *meta = &r->front->view->meta;
    const bool is_ours = !r->leader.exists || (rw_topic_awaits_mark(rw_meta_schemas_topic(meta)) &&
                                               r->live && r->live->end == 0);
    const struct rw_str problem = rw_schemas_mark_problem(
        meta, RW_STR_LIT(RW_SCHEMAS_TOPIC), 1, first_settings, RW_COUNT(first_settings), &c->arena);
    if (!is_ours && c->has_asked_controller)
        rw_schemas_call_refuse(c, RW_REGISTRY_NOT_PERMITTED,
                               "Rollway only reads the topic " RW_SCHEMAS_TOPIC ", which another "
                               "registry may write: stop that, and run `rollway schema take-over`");
    else if (is_ours && problem.n >= 0)
        rw_schemas_call_refuse(c, RW_REGISTRY_NO_WRITER, "%.*s", problem.n, problem.p);
    else if (!(!is_ours ? renew_image(c) : r->leader.exists ? mark_topic(c) : create_topic(c)))
        rw_schemas_call_retry(c, "the broker is out of memory");
}

/* ---- to the cell ---- */

static void cell_answered(struct rw_cell_ask *a)
{
    struct rw_schemas_call *c = RW_CONTAINER(a, struct rw_schemas_call, to_cell);
    const enum rw_registry_verdict verdict = c->call.change.verdict;
    if (!a->ask.error && verdict == RW_CHANGE_STORED) {
        c->outcome = RW_SCHEMAS_CHANGED;
        rw_metric_add(c->registry->front->metrics, RW_METRIC_SCHEMA_CHANGES, 1);
    } else if (!a->ask.error || !c->was_decided) {
        c->outcome = c->outcome_before;
    }
    if (!a->ask.error && verdict != RW_CHANGE_OUTDATED)
        rw_registry_call_stored(&c->call);
    if (!rw_schemas_call_goes_on(c))
        return;
    const char *why = a->ask.error == RW_KERR_COORDINATOR_NOT_AVAILABLE
                          ? "too few of its replicas are in sync, or a disk is full or has failed"
                          : "its leader changes";
    if (a->ask.error && c->was_decided)
        repeat_if_harmless(c, why);
    else if (a->ask.error)
        rw_schemas_call_retry(c, "%s", why);
    else if (verdict == RW_CHANGE_OUTDATED)
        rw_schemas_call_catch_up(c);
    else
        rw_schemas_call_answer(c);
}

/* With this hook the cell first reads what others have appended: a batch that was under way when
 * the topic got its mark, or the marker of a transaction. */
static int16_t note_decision(struct rw_cell_ask *a, struct rw_partition *p)
{
    (void)p;
    RW_CONTAINER(a, struct rw_schemas_call, to_cell)->was_decided = true;
    return RW_KERR_NONE;
}

/* The backup may be older than the first schema, or may have been restored before. So the first new
 * id depends on the time. */
static int32_t gap_after_restore(struct rw_shard *s)
{
    const bool is_restored = rw_config_ownership(s->config).restored_ms > 0 ||
                             rw_meta_has_restored_topics(&s->view->meta);
    return is_restored ? rw_floors((struct rw_history){.now_ms = rw_shard_wall_ms(s)}).schema_id
                       : 0;
}

void rw_change_store(struct rw_schemas_call *c)
{
    struct rw_schemas *r = c->registry;
    if (!r->is_marked && !c->in.is_passed_on) {
        rw_change_leave_line(c);
        prepare_topic(c);
    } else if (!r->is_marked || !r->leader.is_here || !rw_uuid_eq(c->topic_id, r->topic_id)) {
        rw_schemas_call_retry(c, "its leader is missing, or has no schema registry");
    } else {
        begin_attempt(c);
        c->was_decided = false;
        c->call.change.id_gap = gap_after_restore(r->front);
        c->to_cell =
            (struct rw_cell_ask){.ask = {.decide = rw_registry_write, .out = &c->call.change},
                                 .kind = RW_COORDINATOR_SCHEMAS,
                                 .with_log = note_decision,
                                 .needs_space = true,
                                 .done = cell_answered};
        rw_cell_ask(r->front, &c->to_cell);
    }
}
