/* Sends creations to the controller, with this broker's defaults. See creation.h. */
#include "broker/controller_link/creation.h"

#include <stdio.h>
#include "admin/recreated.h"
#include "broker/audit/audit.h"
#include "broker/controller_link/limits.h"
#include "config/by_name.h"
#include "config/rules.h"
#include "meta/deleted.h"
#include "meta/guards.h"
#include "meta/restoring.h"
#include "meta/schemas.h"
#include "meta/tiering.h"
#include "wire/error.h"

#define REFUSALS_EVERY_US 10000000
#define AUTOMATIC_MS      2000

static const char *shortened(char *buf, size_t size, struct rw_str s)
{
    snprintf(buf, size, "%.*s", s.n > 0 ? s.n : 0, s.n > 0 ? s.p : "");
    return buf;
}

/* Tells the operator, at a limited rate, why a client waits in vain. `s` is the running shard. */
static void log_refusal(struct rw_shard *s, struct rw_str client_id, struct rw_str name,
                        struct rw_str why)
{
    char topic[101], client[101], reason[512];
    struct rw_view *v = s->view;
    int64_t now = rw_shard_now_us(s);
    if (v->refusals_from_us && now - v->refusals_from_us < REFUSALS_EVERY_US) {
        v->refusals_untold++;
        return;
    }
    rw_diag(s->env->diag, RW_WARN, "metadata", "a topic that a client asked for was not created",
            rw_kv_str("topic", shortened(topic, sizeof(topic), name)),
            rw_kv_str("client_id", shortened(client, sizeof(client), client_id)),
            rw_kv_str("reason", shortened(reason, sizeof(reason), why)),
            rw_kv_uint("others_since_last", v->refusals_untold));
    v->refusals_from_us = now;
    v->refusals_untold = 0;
}

static bool is_being_replaced(const struct rw_meta *meta, struct rw_str topic)
{
    for (int number = 1; number <= RW_RECREATED_COPIES_MAX; number++) {
        char name[RW_RECREATED_NAME_SIZE];
        rw_recreated_copy_name(topic, number, name);
        const struct rw_meta_topic *copy = rw_meta_topic(meta, rw_str(name));
        if (rw_topic_is_being_restored(copy) &&
            rw_origin_is_recreated(rw_topic_own_value(copy, RW_STR_LIT(RW_RESTORE_ORIGIN_KEY))))
            return true;
    }
    return false;
}

const char *rw_creation_refusal(struct rw_shard *s, struct rw_str client_id, struct rw_str name)
{
    const char *why = rw_topic_name_problem(name);
    if (!why && !rw_config_broker(s->config)->auto_create_topics)
        why = "auto.create.topics.enable is false";
    if (!why && is_being_replaced(&s->view->meta, name))
        why = "a restore with --replace is about to create it";
    const struct rw_meta_deleted *namesake = why ? NULL : rw_meta_deleted(&s->view->meta, name);
    if (namesake && namesake->had_masks)
        why = "a deleted topic of this name had masks, so create it with `rollway topic create`";
    if (why)
        log_refusal(s, client_id, name, rw_str(why));
    return why;
}

typedef struct rw_create_topics_request_topic topic_in;
typedef struct rw_create_topics_response_topic topic_out;

static void creation_finish(struct rw_creation *c, int code)
{
    const char *why =
        code == RW_E_FULL ? "the disk with the data is nearly full" : "no controller has decided";
    for (int32_t i = 0; c->automatic && code && i < c->in->n_topics; i++)
        log_refusal(c->shard, c->client_id, c->in->topics[i].name, rw_str(why));
    for (int32_t i = 0; c->automatic && !code && i < c->out->n_topics; i++) {
        const topic_out *t = &c->out->topics[i];
        if (t->error_code && t->error_code != RW_KERR_TOPIC_ALREADY_EXISTS)
            log_refusal(c->shard, c->client_id, t->name, t->error_message);
        if (!t->error_code && c->by)
            rw_audit(c->shard, &(struct rw_audit_event){
                                   RW_AUDIT_CHANGED, c->by, "CreateTopics", "topic", t->name,
                                   RW_STR_LIT("at its first use"), .client = c->client_id});
    }
    c->code = code;
    c->done(c);
}

/* ---- our own keys, for a controller elsewhere ---- */

/* Kafka answers in an order of its own. */
static topic_out *find_row(const struct rw_creation *c, int32_t asked)
{
    for (int32_t i = 0; i < c->out->n_topics; i++) {
        topic_out *row = &c->out->topics[(asked + i) % c->out->n_topics];
        if (rw_str_eq(row->name, c->in->topics[asked].name))
            return row;
    }
    return NULL;
}

static void own_keys_stored(struct rw_node_request *a)
{
    struct rw_creation *c = RW_CONTAINER(a, struct rw_creation, edits.ask.base);
    for (int32_t i = 0; rw_own_edits_error(&c->edits) && i < c->in->n_topics; i++) {
        bool had_some = c->sent.topics[i].n_configs < c->in->topics[i].n_configs;
        topic_out *row = had_some ? find_row(c, i) : NULL;
        if (!row || row->error_code)
            continue;
        row->error_code = RW_KERR_UNKNOWN_SERVER_ERROR;
        row->error_message =
            RW_STR_LIT("The topic was created, but its rollway.* keys may not be stored: set them");
    }
    creation_finish(c, RW_OK);
}

/* Null: our controller would take them all. */
static struct rw_str find_wrong_setting(struct rw_creation *c, const topic_in *t)
{
    struct rw_str why = RW_STR_NULL;
    struct rw_pair *own = rw_arena_array(c->arena, (size_t)t->n_configs + 1, sizeof(*own));
    size_t n = 0;
    if (!own)
        return RW_STR_LIT("Out of memory");
    for (int32_t i = 0; i < t->n_configs && why.n < 0; i++) {
        own[n] = (struct rw_pair){t->configs[i].name, t->configs[i].value};
        why = rw_setting_check(RW_META_TOPIC_SETTING, own[n].name, &own[n].value, c->arena);
        n += own[n].value.n >= 0;
    }
    const struct rw_shard *s = c->shard;
    if (why.n < 0)
        why = rw_guards_change_problem(&s->view->meta, NULL, 0, own, n, c->arena);
    if (why.n < 0)
        why = rw_schemas_mark_problem(&s->view->meta, t->name,
                                      t->n_assignments > 0 ? t->n_assignments : t->num_partitions,
                                      own, n, c->arena);
    if (why.n >= 0 || !rw_settings_are_tiered(own, n) ||
        rw_rules_check_all(s->broker->config, s->config, RW_META_TOPIC_SETTING, own, n, c->arena,
                           &why))
        return why;
    const char *obstacle =
        rw_tiering_obstacle(&s->view->meta, &(struct rw_meta_policy){.is_a_guess = true});
    return obstacle ? rw_str(obstacle) : RW_STR_NULL;
}

static bool add_own_keys(struct rw_creation *c, int32_t asked)
{
    const topic_in *t = &c->in->topics[asked];
    topic_out *row = t->n_configs > 0 ? find_row(c, asked) : NULL;
    if (row && row->error_code == RW_KERR_INVALID_CONFIG) {
        const struct rw_str why = find_wrong_setting(c, t);
        row->error_message = why.n < 0 ? row->error_message : why;
    }
    if (c->keys_go_along)
        return true;
    for (int32_t i = 0; row && !row->error_code && !c->in->validate_only && i < t->n_configs; i++) {
        const struct rw_own_key own = {t->configs[i].name, RW_STR_NULL, row->topic_id};
        struct rw_str value = t->configs[i].value;
        if (rw_key_is_own(own.key) &&
            (rw_setting_check(RW_META_TOPIC_SETTING, own.key, &value, c->arena).n >= 0 ||
             !rw_own_edits_add(&c->edits, &own, value, c->arena)))
            return false;
    }
    return true;
}

/* A topic with a wrong setting gets one that no controller knows. So it is refused, also by a
 * controller that would take the setting, and in its turn: "it exists" comes first. */
static bool take_own_keys_out(struct rw_creation *c, const topic_in *asked, topic_in *sent)
{
    sent->configs = rw_arena_array(c->arena, (size_t)asked->n_configs + 1, sizeof(*sent->configs));
    sent->n_configs = 0;
    const bool is_wrong = find_wrong_setting(c, asked).n >= 0;
    for (int32_t i = 0; sent->configs && i < asked->n_configs; i++) {
        struct rw_create_topics_request_config one = asked->configs[i];
        if (is_wrong ||
            rw_setting_check(RW_META_TOPIC_SETTING, one.name, &one.value, c->arena).n >= 0) {
            sent->configs[0] = (struct rw_create_topics_request_config){
                .name = RW_STR_LIT("rollway.refused"), .value = RW_STR_LIT("")};
            sent->n_configs = 1;
            break;
        }
        if (one.value.n < 0 || !rw_key_is_own(one.name) || c->keys_go_along)
            sent->configs[sent->n_configs++] = one;
    }
    return sent->configs != NULL;
}

/* ---- to the controller and back ---- */

static void decided(struct rw_node_request *a)
{
    struct rw_creation *c = RW_CONTAINER(a, struct rw_creation, ask.base);
    int rc = a->code;
    if (rc == RW_OK)
        *c->out = *(struct rw_create_topics_response *)a->response;
    for (int32_t i = 0; !rc && rw_own_keys_travel_apart(c->shard) && i < c->in->n_topics; i++)
        rc = add_own_keys(c, i) ? RW_OK : RW_E_NOMEM;
    if (rc == RW_OK && rw_own_edits_are_due(&c->edits))
        rw_own_edits_send(c->shard, &c->edits, c->arena, own_keys_stored);
    else
        creation_finish(c, rc);
}

/* Defaults that this broker was given win over the controller's. */
static int prepare_for_elsewhere(struct rw_creation *c)
{
    const struct rw_broker_config *b = rw_config_broker(c->shard->config);
    c->sent.topics = rw_arena_array(c->arena, (size_t)c->in->n_topics + 1, sizeof(topic_in));
    for (int32_t i = 0; c->sent.topics && i < c->in->n_topics; i++) {
        topic_in *t = &c->sent.topics[i];
        *t = c->in->topics[i];
        if (t->n_assignments == 0 && t->num_partitions == -1 &&
            rw_config_is_set(c->shard->config, "num.partitions"))
            t->num_partitions = b->num_partitions;
        if (t->n_assignments == 0 && t->replication_factor == -1 &&
            rw_config_is_set(c->shard->config, "default.replication.factor"))
            t->replication_factor = (int16_t)b->default_replication_factor;
        if (!take_own_keys_out(c, &c->in->topics[i], t))
            return RW_E_NOMEM;
    }
    return c->sent.topics ? RW_OK : RW_E_NOMEM;
}

static void refused_here(struct rw_shard *s, struct rw_msg *m)
{
    (void)s;
    struct rw_creation *c = RW_CONTAINER(m, struct rw_creation, ask.msg);
    creation_finish(c, c->code);
}

/* True: the response is complete, or c->code says that there is no memory for it. */
static bool reject_for_limits(struct rw_creation *c)
{
    const struct rw_str why = rw_link_creation_problem(c->shard, &c->sent, c->arena);
    if (!why.p)
        return false;
    c->out->topics = rw_arena_array(c->arena, (size_t)c->in->n_topics + 1, sizeof(topic_out));
    c->out->n_topics = c->out->topics ? c->in->n_topics : 0;
    for (int32_t i = 0; i < c->out->n_topics; i++) {
        rw_create_topics_response_topic_init(&c->out->topics[i]);
        c->out->topics[i].name = c->in->topics[i].name;
        c->out->topics[i].error_code = RW_KERR_POLICY_VIOLATION;
        c->out->topics[i].error_message = why;
    }
    c->code = c->out->topics ? RW_OK : RW_E_NOMEM;
    return true;
}

static void ask_controller(struct rw_creation *c, void (*done)(struct rw_node_request *a))
{
    const int32_t timeout_ms = c->automatic ? AUTOMATIC_MS : c->in->timeout_ms;
    c->sent.timeout_ms = (int32_t)(rw_link_patience_us(timeout_ms) / 1000);
    c->ask = (struct rw_link_request){.base = {RW_API_CREATE_TOPICS, 7, &c->sent, c->arena,
                                               rw_link_patience_us(timeout_ms), .done = done},
                                      .catches_up = true,
                                      .msg.run = refused_here};
    if (c->code || reject_for_limits(c))
        rw_shard_send(c->shard, &c->ask.msg);
    else
        rw_link_ask(c->shard, &c->ask);
}

/* ---- Between a topic and keys that follow it, a producer could write without masks, or meet a
 * restore without its mark. So the controller is first asked whether it takes them together. ----
 */

static bool has_own_keys(const struct rw_create_topics_request *in)
{
    for (const topic_in *t = in->topics; t < in->topics + in->n_topics; t++)
        for (int32_t i = 0; i < t->n_configs; i++)
            if (rw_key_is_own(t->configs[i].name))
                return !in->validate_only;
    return false;
}

static void trial_ended(struct rw_node_request *a)
{
    struct rw_creation *c = RW_CONTAINER(a, struct rw_creation, ask.base);
    const struct rw_create_topics_response *out = a->response;
    for (int32_t i = 0; !a->code && i < out->n_topics; i++)
        c->keys_go_along &= out->topics[i].error_code != RW_KERR_INVALID_CONFIG;
    c->sent = *c->in;
    c->code = a->code ? a->code : prepare_for_elsewhere(c);
    ask_controller(c, decided);
}

void rw_creation_submit(struct rw_shard *s, struct rw_creation *c)
{
    c->shard = s;
    c->sent = *c->in;
    c->edits = (struct rw_own_edits){0};
    c->keys_go_along = rw_own_keys_travel_apart(s) && has_own_keys(c->in);
    c->code = rw_own_keys_travel_apart(s) ? prepare_for_elsewhere(c) : RW_OK;
    /* One full disk does not speak for a cluster. */
    if (!c->unlimited && !c->in->validate_only && !rw_config_broker(s->config)->is_clustered &&
        rw_partitions_disk_full(s))
        c->code = RW_E_FULL;
    c->sent.validate_only |= c->keys_go_along;
    ask_controller(c, c->keys_go_along ? trial_ended : decided);
}
