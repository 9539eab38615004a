/* See health.h. Every broker is really spoken to, under the address that it advertises. */
#include "cli/cluster/health.h"

#include <stdarg.h>
#include <stdlib.h>
#include "cli/admin/describe_configs.h"
#include "cli/cluster/open_listeners.h"
#include "client/consumer.h"
#include "wire/error.h"

#define ANSWER_US 10000000

struct examination {
    struct rw_cli_client *client;
    struct rw_cluster *cluster;
    struct rw_arena *arena;
    struct rw_health *health;
    int fatal; /* RW_E_NOMEM, RW_E_CANCELED */
};

__attribute__((format(printf, 2, 3))) static void problem(struct examination *x, const char *format,
                                                          ...)
{
    struct rw_health *h = x->health;
    char text[800];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    if (h->n_problems < RW_HEALTH_PROBLEMS_MAX &&
        !(h->problems[h->n_problems] = rw_arena_str(x->arena, text).p))
        x->fatal = RW_E_NOMEM;
    h->n_problems++;
}

/* NULL: x->client->err says why. */
static const void *ask_broker(struct examination *x, int32_t node, int16_t api_key, int16_t cap,
                              const void *request)
{
    void *response = NULL;
    const int rc = x->fatal ? x->fatal
                            : rw_cluster_call(x->cluster, node, api_key, cap, request, true,
                                              x->arena, &response, &x->client->err);
    if (rc == RW_E_NOMEM || rc == RW_E_CANCELED)
        x->fatal = rc;
    return rc ? NULL : response;
}

static void *array_of(struct examination *x, int n, size_t size)
{
    void *p = rw_arena_array(x->arena, (size_t)n + 1, size);
    x->fatal = p ? x->fatal : RW_E_NOMEM;
    return p;
}

/* ---- the controller ---- */

/* Each voter fetches several times a second. */
static void examine_voters(struct examination *x,
                           const struct rw_describe_quorum_response_partition *p)
{
    enum { SILENT_MS = 10000 };
    int64_t now_ms = -1; /* by the leader's clock */
    for (int32_t i = 0; i < p->n_current_voters; i++)
        if (p->current_voters[i].replica_id == p->leader_id)
            now_ms = p->current_voters[i].last_fetch_timestamp;
    for (int32_t i = 0; i < p->n_current_voters; i++) {
        const struct rw_describe_quorum_response_replica_state *v = &p->current_voters[i];
        if (v->log_end_offset < 0 || now_ms - v->last_fetch_timestamp > SILENT_MS)
            problem(x, "voter %d does not follow the metadata quorum", v->replica_id);
    }
}

/* Brokers go on telling what they know when it is gone, so it has to answer itself. */
static void examine_controller(struct examination *x)
{
    struct rw_describe_quorum_request_partition log = {0};
    struct rw_describe_quorum_request_topic topic = {RW_STR_LIT("__cluster_metadata"),
                                                     .partitions = &log, .n_partitions = 1};
    const struct rw_describe_quorum_request request = {.topics = &topic, .n_topics = 1};
    const struct rw_describe_quorum_response *m =
        ask_broker(x, RW_ANY_NODE, RW_API_DESCRIBE_QUORUM, INT16_MAX, &request);
    const char *why = m ? NULL : x->client->err.text;
    if (!m && x->client->err.code == RW_E_UNSUPPORTED) /* a Kafka with ZooKeeper */
        why = rw_cluster_node(x->cluster, x->cluster->controller) ? NULL : "none is elected";
    else if (m && m->error_code)
        why = rw_kerr_name(m->error_code);
    else if (m && m->n_topics > 0 && m->topics->n_partitions > 0 &&
             m->topics->partitions->error_code)
        why = rw_kerr_name(m->topics->partitions->error_code);
    x->health->controller = !why;
    if (why)
        problem(x, "no controller answers, so no leader can move: %s", why);
    else if (m && m->n_topics > 0 && m->topics->n_partitions > 0)
        examine_voters(x, m->topics->partitions);
}

/* ---- brokers ---- */

/* The metadata names only brokers that are alive; the others show as replicas. */
static void examine_missing_brokers(struct examination *x)
{
    int32_t told[RW_HEALTH_PROBLEMS_MAX];
    int n = 0;
    for (int i = 0; i < x->cluster->n_topics; i++) {
        const struct rw_topic *t = x->cluster->topics[i];
        for (int32_t k = 0; k < t->n_partitions; k++)
            for (int32_t r = 0; r < t->partitions[k].n_replicas; r++) {
                const int32_t id = t->partitions[k].replicas[r];
                bool is_news = !rw_cluster_node(x->cluster, id) && n < RW_HEALTH_PROBLEMS_MAX;
                for (int j = 0; j < n; j++)
                    is_news &= told[j] != id;
                if (is_news)
                    problem(x, "broker %d is down, or cut off from the controller", told[n++] = id);
            }
    }
    x->health->brokers += n;
    x->health->unreachable += n;
}

static void examine_disk(struct examination *x, int32_t node)
{
    const struct rw_describe_log_dirs_request no_partitions = {0};
    const struct rw_describe_log_dirs_response *m =
        ask_broker(x, node, RW_API_DESCRIBE_LOG_DIRS, INT16_MAX, &no_partitions);
    for (int32_t i = 0; m && i < m->n_results; i++) {
        const struct rw_describe_log_dirs_response_dir *d = &m->results[i];
        if (d->error_code || d->is_cordoned)
            problem(x, "broker %d refuses writes to %.*s: %s", node, d->log_dir.n, d->log_dir.p,
                    d->error_code ? rw_kerr_name(d->error_code) : "its disk is too full");
    }
}

/* The metadata does not know of a leader whose log has failed. */
static void examine_leader(struct examination *x, int32_t node)
{
    struct rw_list_offsets_request request;
    rw_list_offsets_request_init(&request);
    request.replica_id = -1;
    request.topics = array_of(x, x->cluster->n_topics, sizeof(*request.topics));
    for (int i = 0; request.topics && i < x->cluster->n_topics; i++) {
        const struct rw_topic *t = x->cluster->topics[i];
        struct rw_list_offsets_request_topic *to = &request.topics[request.n_topics];
        to->name = rw_str(t->name);
        to->partitions = array_of(x, t->n_partitions, sizeof(*to->partitions));
        for (int32_t k = 0; to->partitions && k < t->n_partitions; k++)
            if (t->partitions[k].leader == node)
                to->partitions[to->n_partitions++] = (struct rw_list_offsets_request_partition){
                    k, -1, RW_OFFSET_LATEST, .max_num_offsets = 1};
        request.n_topics += to->n_partitions > 0;
    }
    const struct rw_list_offsets_response *m =
        ask_broker(x, node, RW_API_LIST_OFFSETS, INT16_MAX, &request);
    if (!m)
        problem(x, "broker %d does not tell its offsets: %s", node, x->client->err.text);
    for (int32_t i = 0; m && i < m->n_topics; i++)
        for (int32_t k = 0; k < m->topics[i].n_partitions; k++) {
            const struct rw_list_offsets_response_partition *p = &m->topics[i].partitions[k];
            x->health->offline += p->error_code != 0;
            if (p->error_code)
                problem(x,
                        "%.*s-%d is offline: its leader, broker %d, answers %s; its log says why",
                        m->topics[i].name.n, m->topics[i].name.p, p->partition_index, node,
                        rw_kerr_name(p->error_code));
        }
}

/* Of a coordinator without a leader, every broker tells. */
static void tell_left_out(struct examination *x, const struct rw_str *sentences, int32_t n)
{
    const struct rw_health *h = x->health;
    for (int32_t i = 0; i < n && !x->fatal; i++) {
        bool is_news = true;
        for (int k = 0; k < h->n_problems && k < RW_HEALTH_PROBLEMS_MAX; k++)
            is_news &= !rw_str_is(sentences[i], h->problems[k]);
        if (is_news)
            problem(x, "%.*s", sentences[i].n, sentences[i].p);
    }
}

static void examine_coordinators(struct examination *x, int32_t node)
{
    struct rw_list_groups_request groups = {0};
    struct rw_list_transactions_request transactions;
    struct rw_str none = RW_STR_LIT("Dead");
    rw_list_transactions_request_init(&transactions);
    groups.states_filter = transactions.state_filters = &none;
    groups.n_states_filter = transactions.n_state_filters = 1;
    const struct rw_list_groups_response *g = ask_broker(x, node, RW_API_LIST_GROUPS, 5, &groups);
    const struct rw_list_transactions_response *t =
        ask_broker(x, node, RW_API_LIST_TRANSACTIONS, 1, &transactions);
    if (g && g->error_code)
        problem(x, "broker %d cannot serve all its groups: %s", node, rw_kerr_name(g->error_code));
    if (t && t->error_code)
        problem(x, "broker %d cannot serve all its transactions: %s", node,
                rw_kerr_name(t->error_code));
    if (g)
        tell_left_out(x, g->left_out, g->n_left_out);
    if (t)
        tell_left_out(x, t->left_out, t->n_left_out);
}

static void examine_listeners(struct examination *x, int32_t node)
{
    struct rw_health *h = x->health;
    struct rw_describe_configs_request_resource broker = {
        .resource_type = RW_RESOURCE_BROKER,
        .resource_name = rw_str(rw_arena_printf(x->arena, "%d", node)),
        .n_configuration_keys = -1};
    const struct rw_describe_configs_request request = {.resources = &broker, .n_resources = 1};
    const struct rw_describe_configs_response *m =
        ask_broker(x, node, RW_API_DESCRIBE_CONFIGS, INT16_MAX, &request);
    struct rw_buf open = {0};
    if (m && m->n_results == 1)
        rw_open_listeners(m->results, &open);
    if (open.n > 0 && h->n_warnings < RW_HEALTH_PROBLEMS_MAX) {
        const char *text =
            rw_arena_printf(x->arena, "broker %d lets in whoever reaches %s, without a login", node,
                            rw_buf_cstr(&open));
        h->warnings[h->n_warnings++] = text;
        x->fatal = text ? x->fatal : RW_E_NOMEM;
    }
    rw_buf_deinit(&open);
}

static void examine_broker(struct examination *x, int32_t node)
{
    const struct rw_client_err *err = &x->client->err;
    const struct rw_metadata_request no_topics = {0};
    x->health->brokers++;
    if (!ask_broker(x, node, RW_API_METADATA, 12, &no_topics)) {
        x->health->unreachable++;
        problem(x, "broker %d cannot be reached: %s%s%s", node, err->text, err->hint[0] ? "; " : "",
                err->hint);
        return;
    }
    examine_listeners(x, node);
    examine_disk(x, node);
    examine_leader(x, node);
    examine_coordinators(x, node);
}

/* ---- partitions ---- */

static bool lacks_replicas(const struct rw_topic *t)
{
    for (int32_t k = 0; k < t->n_partitions; k++)
        if (t->partitions[k].n_isr < t->partitions[k].n_replicas)
            return true;
    return false;
}

/* min.insync.replicas by topic; 0 where it does not matter or is not told. */
static int32_t *ask_minimums(struct examination *x)
{
    const struct rw_cluster *c = x->cluster;
    struct rw_str key = RW_STR_LIT("min.insync.replicas");
    struct rw_describe_configs_request request = {0};
    int32_t *minimums = array_of(x, c->n_topics, sizeof(*minimums));
    request.resources = array_of(x, c->n_topics, sizeof(*request.resources));
    for (int i = 0; request.resources && i < c->n_topics; i++)
        if (lacks_replicas(c->topics[i]))
            request.resources[request.n_resources++] =
                (struct rw_describe_configs_request_resource){.resource_type = RW_RESOURCE_TOPIC,
                                                              .resource_name =
                                                                  rw_str(c->topics[i]->name),
                                                              .configuration_keys = &key,
                                                              .n_configuration_keys = 1};
    const struct rw_describe_configs_response *m =
        request.n_resources
            ? ask_broker(x, RW_ANY_NODE, RW_API_DESCRIBE_CONFIGS, INT16_MAX, &request)
            : NULL;
    for (int i = 0, k = 0; m && minimums && i < c->n_topics && k < m->n_results; i++) {
        if (!rw_str_is(m->results[k].resource_name, c->topics[i]->name))
            continue;
        const char *value = m->results[k].n_configs == 1
                                ? rw_arena_cstr(x->arena, m->results[k].configs->value)
                                : NULL;
        minimums[i] = value ? (int32_t)strtol(value, NULL, 10) : 0;
        k++;
    }
    return minimums;
}

enum ailment { LEADERLESS, UNDER_MIN_ISR, UNDER_REPLICATED, WELL };

static enum ailment ailment_of(const struct rw_topic_partition *p, int32_t minimum)
{
    if (p->leader < 0)
        return LEADERLESS;
    return p->n_isr >= p->n_replicas ? WELL : p->n_isr < minimum ? UNDER_MIN_ISR : UNDER_REPLICATED;
}

/* One line for each topic. Returns how many partitions have it. */
static int tell_ailment(struct examination *x, const int32_t *minimums, enum ailment ailment)
{
    static const char *const words[] = {
        [LEADERLESS] = "no leader",
        [UNDER_MIN_ISR] = "fewer replicas in sync than min.insync.replicas, so writes are refused",
        [UNDER_REPLICATED] = "under-replicated"};
    int all = 0;
    for (int i = 0; i < x->cluster->n_topics; i++) {
        const struct rw_topic *t = x->cluster->topics[i];
        int32_t first = 0, n = 0;
        for (int32_t k = 0; k < t->n_partitions; k++)
            if (ailment_of(&t->partitions[k], minimums[i]) == ailment && n++ == 0)
                first = k;
        if (n == 1)
            problem(x, "%s-%d: %s", t->name, first, words[ailment]);
        else if (n > 1)
            problem(x, "%s-%d and %d more of this topic: %s", t->name, first, n - 1,
                    words[ailment]);
        all += n;
    }
    return all;
}

static void examine_partitions(struct examination *x)
{
    struct rw_health *h = x->health;
    const int32_t *minimums = ask_minimums(x);
    if (!minimums)
        return;
    h->leaderless = tell_ailment(x, minimums, LEADERLESS);
    h->under_min_isr = tell_ailment(x, minimums, UNDER_MIN_ISR);
    h->under_replicated = h->under_min_isr + tell_ailment(x, minimums, UNDER_REPLICATED);
    for (int i = 0; i < x->cluster->n_topics; i++)
        h->partitions += x->cluster->topics[i]->n_partitions;
}

int rw_health_examine(struct rw_cli_client *c, struct rw_arena *arena, struct rw_health *ret_health)
{
    struct rw_health health = {0};
    struct examination x = {c, c->cluster, arena, .health = &health};
    c->cluster->options.request_timeout_us = ANSWER_US;
    for (int i = 0; i < c->cluster->n_topics; i++)
        c->cluster->topics[i]->n_partitions = 0; /* it may have been deleted since the last look */
    const int rc = rw_cluster_refresh(c->cluster, NULL, -1, false, &c->err);
    if (rc)
        return rc;
    if (c->cluster->n_nodes == 0)
        problem(&x, "the cluster has no brokers");
    examine_missing_brokers(&x);
    for (int i = 0; i < c->cluster->n_nodes; i++)
        examine_broker(&x, c->cluster->nodes[i].id);
    examine_partitions(&x);
    examine_controller(&x);
    if (x.fatal)
        return rw_client_fail(&c->err, x.fatal, "%s", rw_code_text(x.fatal));
    *ret_health = health;
    return RW_OK;
}
