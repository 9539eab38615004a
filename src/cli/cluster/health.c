/* See health.h. Every broker is really spoken to, under the address that it advertises. */
#include "cli/cluster/examination.h"

#include "admin/nodes.h"
#include "admin/quorum.h"
#include "admin/settings.h"
#include "base/order.h"
#include "cli/cluster/open_listeners.h"
#include "cli/gone.h"
#include "client/admin/one_topic.h"
#include "health/questions.h"
#include "health/topic_lookup.h"
#include "meta/levels.h"

#define ANSWER_US  10000000
#define CONFIRM_US 1000000
#define PAUSE_US   50000

/* ---- the controller ---- */

/* Brokers go on telling what they know when it is gone, so it has to answer itself. */
static void examine_controller(struct rw_examination *x, struct rw_health_facts *f)
{
    f->quorum = rw_exam_ask(x, x->witness, rw_build_describe_quorum(x->arena, false));
    if (f->quorum)
        return;
    if (x->client->err.code != RW_E_UNSUPPORTED)
        f->why_no_controller = rw_exam_text(x, "%s", x->client->err.text);
    else if (!rw_cluster_node(x->cluster, x->cluster->controller)) /* a Kafka with ZooKeeper */
        f->why_no_controller = "none is elected";
}

/* ---- brokers ---- */

/* The metadata leaves out in silence what the user may not see, but a disk names all it has. */
static void examine_disk(struct rw_examination *x, struct rw_health_facts *f,
                         struct rw_health_broker *b)
{
    b->disks = rw_exam_ask(x, b->id, rw_build_describe_disks(x->arena, false));
    for (int32_t i = 0; b->disks && i < b->disks->n_results; i++)
        for (int32_t k = 0; k < b->disks->results[i].n_topics && !f->lacks_topics; k++) {
            const struct rw_str name = b->disks->results[i].topics[k].name;
            const char *text = rw_exam_text(x, "%.*s", name.n, name.p);
            f->lacks_topics = !rw_cluster_topic(x->cluster, text) &&
                              rw_admin_topic_is_hidden(&x->client->admin, name, x->arena);
        }
}

static bool leader_disagrees(const struct rw_list_offsets_response_topic *t)
{
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (t->partitions[i].error_code == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION ||
            t->partitions[i].error_code == RW_KERR_NOT_LEADER_OR_FOLLOWER)
            return true;
    return false;
}

/* Also if another topic has taken its name since. */
static bool is_deleted(struct rw_examination *x, const struct rw_health_topic *t)
{
    return rw_cli_topic_is_gone(x->client, t->name) ||
           !rw_uuid_eq(t->id, rw_cluster_topic(x->cluster, t->name)->id);
}

/* A leader and the metadata disagree for a moment while a topic is created or deleted. So the
 * leader's error stands only if it lasts until the deadline, for a topic that still exists. */
static void confirm_error(struct rw_examination *x, struct rw_health_topic *t, int32_t leader,
                          struct rw_list_offsets_response_topic *result, int64_t deadline_us)
{
    struct rw_health_facts one = {.topics = t, .n_topics = 1};
    size_t none;
    for (int attempt = 0; one.topics && leader_disagrees(result); attempt++) {
        if (is_deleted(x, one.topics)) {
            result->n_partitions = 0;
            return;
        }
        if (rw_cluster_now(x->cluster) > deadline_us ||
            (attempt > 0 &&
             rw_dial_wait(&x->client->dialer, NULL, 0, PAUSE_US, &none) == RW_E_CANCELED))
            return;
        const struct rw_list_offsets_response *again =
            rw_exam_ask(x, leader, rw_health_questions(&one, leader, x->arena).offsets);
        if (!again || again->n_topics != 1)
            return;
        *result = again->topics[0];
    }
}

static void examine_leader(struct rw_examination *x, const struct rw_health_facts *f,
                           struct rw_health_broker *b)
{
    const struct rw_health_questions q = rw_health_questions(f, b->id, x->arena);
    b->offsets = rw_exam_ask(x, b->id, q.offsets);
    if (!b->offsets) {
        b->why_no_offsets = rw_exam_text(x, "%s", x->client->err.text);
        return;
    }
    const int64_t deadline_us =
        rw_cluster_now(x->cluster) + rw_min(CONFIRM_US, rw_cluster_request_us(x->cluster) / 4);
    struct rw_lookup topics = {0};
    for (int32_t i = 0; i < b->offsets->n_topics; i++) {
        struct rw_list_offsets_response_topic *result = &b->offsets->topics[i];
        if (leader_disagrees(result))
            confirm_error(x, rw_health_find_topic(f, &topics, result->name), b->id, result,
                          deadline_us);
    }
    rw_lookup_deinit(&topics);
    b->groups = rw_exam_ask(x, b->id, q.groups);
    b->transactions = rw_exam_ask(x, b->id, q.transactions);
}

static const char *open_listeners(struct rw_examination *x, int32_t node)
{
    const struct rw_describe_configs_response *m =
        rw_exam_ask(x, node, rw_build_describe_broker(x->arena, node));
    struct rw_buf open = {0};
    if (m && m->n_results == 1)
        rw_open_listeners(m->results, &open);
    const char *text = open.n > 0 ? rw_exam_text(x, "%s", rw_buf_cstr(&open)) : NULL;
    rw_buf_deinit(&open);
    return text;
}

static void examine_broker(struct rw_examination *x, struct rw_health_facts *f,
                           struct rw_health_broker *b)
{
    const struct rw_client_err *err = &x->client->err;
    const struct rw_patient *p = rw_exam_patient(x, b->id);
    const struct rw_node *n = rw_cluster_node(x->cluster, b->id);
    if (n && b->is_silent) {
        b->why_unreachable =
            rw_exam_text(x,
                         "it does not respond at %s:%d; it hangs, or advertised.listeners has an "
                         "address that clients cannot reach",
                         n->host, n->port);
        return;
    }
    if (rw_patient_has(p, "shard_hangs")) /* so would the next questions */
        return;
    if (!rw_exam_ask(x, b->id, rw_build_describe_topics(x->arena, NULL, 0, false))) {
        b->why_unreachable =
            rw_exam_text(x, "%s%s%s", err->text, err->hint[0] ? "; " : "", err->hint);
        return;
    }
    if (!b->told || b->told->troubles_error_code) /* else it has named its open ports */
        b->open_listeners = open_listeners(x, b->id);
    if (!rw_patient_has(p, "disk_full") && !rw_patient_has(p, "sync_overdue"))
        examine_disk(x, f, b);
    examine_leader(x, f, b);
}

/* ---- the level that the nodes speak ---- */

static void examine_level(struct rw_examination *x, struct rw_health_facts *f)
{
    const struct rw_api_versions_response *m =
        rw_exam_ask(x, x->witness, rw_build_list_features(x->arena));
    for (int32_t i = 0; m && i < m->n_supported_features; i++)
        if (rw_str_is(m->supported_features[i].name, RW_OWN_FEATURE))
            f->possible_level = m->supported_features[i].max_version;
    for (int32_t i = 0; m && i < m->n_finalized_features; i++)
        if (rw_str_is(m->finalized_features[i].name, RW_OWN_FEATURE))
            f->level = m->finalized_features[i].max_version_level;
}

int rw_health_examine(struct rw_cli_client *c, struct rw_arena *arena, bool is_between_restarts,
                      struct rw_health *ret_health)
{
    struct rw_health_facts f = {.is_between_restarts = is_between_restarts};
    struct rw_examination x = {c, c->cluster, arena, .fatal = RW_OK};
    c->cluster->options.request_timeout_us = ANSWER_US;
    int rc = rw_exam_call_roll(&x);
    if (rc)
        return rc;
    examine_level(&x, &f);
    examine_controller(&x, &f);
    rw_exam_topics(&x, &f);
    rw_exam_nodes(&x, &f);
    for (int32_t i = 0; i < f.n_brokers; i++)
        if (!f.brokers[i].is_fenced)
            examine_broker(&x, &f, &f.brokers[i]);
    rc = x.fatal ? x.fatal : rw_health_judge(&f, arena, ret_health);
    return rc ? rw_client_fail(&c->err, rc, "%s", rw_code_text(rc)) : RW_OK;
}
