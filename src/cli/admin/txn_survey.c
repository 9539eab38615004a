/* The questions behind `rollway txn`: ListTransactions, DescribeTransactions, DescribeProducers. */
#include "cli/admin/txn_survey.h"

#include <stdarg.h>
#include <stdlib.h>
#include "admin/transactions.h"
#include "base/mem.h"
#include "wire/error.h"

enum { IDS_PER_REQUEST = 1000 };

void rw_txn_survey_deinit(struct rw_txn_survey *s)
{
    rw_buf_deinit(&s->told);
    rw_free(s->txns);
    rw_free(s->producers);
}

static int ask_broker(struct rw_txn_survey *s, int32_t node, struct rw_admin_request request,
                      void **ret_response)
{
    int rc = rw_admin_ask(&s->client->admin, node, request, ret_response);
    return !rc ? RW_EXIT_OK : s->is_quiet ? RW_EXIT_FAILED : rw_cli_client_fail(s->client, rc);
}

static int fail_kafka(const struct rw_txn_survey *s, int16_t error, const char *what)
{
    return s->is_quiet ? RW_EXIT_FAILED
                       : rw_cli_client_fail_kafka(s->client, error, RW_STR_NULL, what);
}

/* Once, however often it is found. */
__attribute__((format(printf, 2, 3))) static void tell_gap(struct rw_txn_survey *s,
                                                           const char *format, ...)
{
    char text[1000];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    s->is_partial = true;
    if (s->is_quiet || strstr(rw_buf_cstr(&s->told), text))
        return;
    rw_buf_printf(&s->told, "%s\n", text);
    (void)rw_cli_fail(s->client->cli, RW_EXIT_PARTLY, NULL, "%s", text);
}

/* An answer's strings last only until the next request. */
static void keep_string(struct rw_txn_survey *s, struct rw_str *text)
{
    text->p = rw_arena_cstr(s->arena, *text);
}

/* ---- coordinators ---- */

bool rw_listed_txn_is_open(const struct rw_listed_txn *t)
{
    return rw_transaction_is_open(t->is.transaction_state);
}

static void add_txn(struct rw_txn_survey *s, struct rw_listed_txn t)
{
    keep_string(s, &t.is.transactional_id);
    keep_string(s, &t.is.transaction_state);
    for (int32_t i = 0; i < t.is.n_topics; i++)
        keep_string(s, &t.is.topics[i].topic);
    s->txns = rw_array_grow(s->txns, s->n_txns, &s->cap_txns, sizeof(*s->txns));
    s->txns[s->n_txns++] = t;
}

static int describe_ids(struct rw_txn_survey *s, int32_t node, struct rw_str *ids, int32_t n)
{
    void *response = NULL;
    int status = ask_broker(s, node, rw_build_describe_transactions(s->arena, ids, n), &response);
    const struct rw_describe_transactions_response *m = response;
    for (int32_t i = 0; !status && i < m->n_transaction_states; i++) {
        const int16_t error = m->transaction_states[i].error_code;
        if (error == RW_KERR_TRANSACTIONAL_ID_NOT_FOUND) /* it has just expired */
            continue;
        if (error)
            return fail_kafka(s, error, "describe transactions");
        add_txn(s, (struct rw_listed_txn){node, m->transaction_states[i]});
    }
    return status;
}

static bool is_chosen(const struct rw_cli *cli, enum rw_txn_choice choice,
                      const struct rw_list_transactions_response_transaction_state *t)
{
    if (choice != RW_TXNS_OPERANDS)
        return choice == RW_TXNS_ALL || rw_transaction_is_open(t->transaction_state);
    for (int i = 0; i < rw_cli_operand_count(cli); i++)
        if (rw_str_is(t->transactional_id, rw_cli_operand(cli, i)))
            return true;
    return false;
}

static int survey_coordinator(struct rw_txn_survey *s, int32_t node, enum rw_txn_choice choice)
{
    void *response;
    int status = ask_broker(s, node, rw_build_list_transactions(s->arena, NULL, 0), &response);
    if (status)
        return status;
    const struct rw_list_transactions_response *m = response;
    if (m->error_code)
        return fail_kafka(s, m->error_code, "list transactions");
    for (int32_t i = 0; i < m->n_left_out; i++)
        tell_gap(s, "transactions are missing: %.*s", m->left_out[i].n, m->left_out[i].p);
    struct rw_str *ids =
        rw_arena_array(s->arena, (size_t)m->n_transaction_states + 1, sizeof(*ids));
    int32_t n = 0;
    for (int32_t i = 0; i < m->n_transaction_states; i++) {
        struct rw_str id = m->transaction_states[i].transactional_id;
        if (!is_chosen(s->client->cli, choice, &m->transaction_states[i]))
            continue;
        keep_string(s, &id);
        ids[n++] = id;
    }
    for (int32_t at = 0; !status && at < n; at += IDS_PER_REQUEST)
        status =
            describe_ids(s, node, ids + at, n - at < IDS_PER_REQUEST ? n - at : IDS_PER_REQUEST);
    return status;
}

static int compare_txns(const void *a, const void *b)
{
    const struct rw_listed_txn *x = a, *y = b;
    return strcmp(x->is.transactional_id.p, y->is.transactional_id.p);
}

static bool has_all_operands(const struct rw_txn_survey *s)
{
    for (int i = 0; i < rw_cli_operand_count(s->client->cli); i++) {
        size_t at = 0;
        while (at < s->n_txns &&
               !rw_str_is(s->txns[at].is.transactional_id, rw_cli_operand(s->client->cli, i)))
            at++;
        if (at == s->n_txns)
            return false;
    }
    return true;
}

static int survey_coordinators(struct rw_txn_survey *s, enum rw_txn_choice choice)
{
    const struct rw_cluster *cluster = s->client->cluster;
    int status = RW_EXIT_OK, answered = 0;
    bool is_done = false;
    s->n_txns = 0;
    s->is_partial = false;
    for (int i = 0; i < cluster->n_nodes && !is_done; i++) {
        const int own = survey_coordinator(s, cluster->nodes[i].id, choice);
        answered += !own;
        status = own ? own : status;
        is_done = choice == RW_TXNS_OPERANDS && has_all_operands(s);
    }
    if (s->n_txns)
        qsort(s->txns, s->n_txns, sizeof(*s->txns), compare_txns);
    return is_done ? RW_EXIT_OK : answered && (status || s->is_partial) ? RW_EXIT_PARTLY : status;
}

int rw_survey_txns(struct rw_txn_survey *s, enum rw_txn_choice choice)
{
    int rc = rw_cluster_refresh(s->client->cluster, NULL, 0, false, &s->client->err);
    if (rc)
        return rw_cli_client_fail(s->client, rc);
    /* The troubles of coordinators matter to named ids only if one of those is not found. */
    s->is_quiet = choice == RW_TXNS_OPERANDS;
    const int status = survey_coordinators(s, choice);
    if (!status || !s->is_quiet)
        return status;
    s->is_quiet = false;
    return survey_coordinators(s, choice);
}

/* ---- partitions ---- */

static int add_producers(struct rw_txn_survey *s, const char *topic, int32_t leader,
                         const struct rw_describe_producers_response_partition *p, bool only_open)
{
    if (p->error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED && rw_cli_operand_count(s->client->cli))
        return fail_kafka(s, p->error_code, topic);
    if (p->error_code)
        tell_gap(s, "the producers of %s-%d are missing: its leader returned %s", topic,
                 p->partition_index, rw_kerr_name(p->error_code));
    for (int32_t i = 0; !p->error_code && i < p->n_active_producers; i++) {
        if (only_open && p->active_producers[i].current_txn_start_offset < 0)
            continue;
        s->producers =
            rw_array_grow(s->producers, s->n_producers, &s->cap_producers, sizeof(*s->producers));
        s->producers[s->n_producers++] =
            (struct rw_listed_producer){topic, p->partition_index, leader, p->active_producers[i]};
    }
    return RW_EXIT_OK;
}

/* Returns how many partitions it leads, and lists them unless `to` is NULL. */
static int32_t list_led(const struct rw_cluster *c, int32_t leader, struct rw_admin_partition *to)
{
    int32_t n = 0;
    for (int i = 0; i < c->n_topics; i++)
        for (int32_t k = 0; k < c->topics[i]->n_partitions; k++) {
            if (c->topics[i]->partitions[k].leader != leader)
                continue;
            if (to)
                to[n] = (struct rw_admin_partition){rw_str(c->topics[i]->name), .index = k};
            n++;
        }
    return n;
}

static int survey_leader(struct rw_txn_survey *s, int32_t leader, bool only_open)
{
    const int32_t n = list_led(s->client->cluster, leader, NULL);
    struct rw_admin_partition *led = rw_admin_rows(s->arena, n, sizeof(*led));
    void *response = NULL;
    if (list_led(s->client->cluster, leader, led) == 0)
        return RW_EXIT_OK;
    const int rc = rw_admin_ask(&s->client->admin, leader,
                                rw_build_describe_producers(s->arena, led, n), &response);
    if (rc && !rw_cluster_may_fail_over(s->client->cluster, rc))
        return rw_cli_client_fail(s->client, rc);
    if (rc)
        tell_gap(s, "the producers of broker %d are missing: %s", leader, s->client->err.text);
    struct rw_describe_producers_response *m = response;
    int status = RW_EXIT_OK;
    for (int32_t i = 0; !rc && !status && i < m->n_topics; i++) {
        keep_string(s, &m->topics[i].name);
        for (int32_t k = 0; !status && k < m->topics[i].n_partitions; k++)
            status = add_producers(s, m->topics[i].name.p, leader, &m->topics[i].partitions[k],
                                   only_open);
    }
    return status;
}

static void tell_leaderless(struct rw_txn_survey *s, const struct rw_topic *t)
{
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (!rw_cluster_node(s->client->cluster, t->partitions[i].leader))
            tell_gap(s, "the producers of %s-%d are missing: it has no leader", t->name, i);
}

static int compare_producers(const void *a, const void *b)
{
    const struct rw_listed_producer *x = a, *y = b;
    int order = strcmp(x->topic, y->topic);
    if (order == 0)
        order = (x->partition > y->partition) - (x->partition < y->partition);
    return order
               ? order
               : (x->is.producer_id > y->is.producer_id) - (x->is.producer_id < y->is.producer_id);
}

int rw_survey_producers(struct rw_txn_survey *s, bool only_open)
{
    struct rw_cli_client *c = s->client;
    struct rw_topic *t;
    const int named = rw_cli_operand_count(c->cli);
    int rc = named ? RW_OK : rw_cluster_refresh(c->cluster, NULL, -1, false, &c->err);
    for (int i = 0; !rc && i < named; i++)
        rc = rw_cluster_get_topic(c->cluster, rw_cli_operand(c->cli, i), false, &t, &c->err);
    int status = rc ? rw_cli_client_fail(c, rc) : RW_EXIT_OK;
    s->is_partial = false;
    for (int i = 0; !status && i < c->cluster->n_topics; i++)
        tell_leaderless(s, c->cluster->topics[i]);
    for (int i = 0; !status && i < c->cluster->n_nodes; i++)
        status = survey_leader(s, c->cluster->nodes[i].id, only_open);
    if (!status && s->n_producers)
        qsort(s->producers, s->n_producers, sizeof(*s->producers), compare_producers);
    return !status && s->is_partial ? RW_EXIT_PARTLY : status;
}

/* ---- hanging transactions ---- */

static struct rw_listed_producer *find_producer(const struct rw_txn_survey *s,
                                                const struct rw_listed_producer *like)
{
    return bsearch(like, s->producers, s->n_producers, sizeof(*like), compare_producers);
}

/* Clears the open transaction of each producer that this coordinator's transaction accounts for. */
static void cross_off(struct rw_txn_survey *s, const struct rw_listed_txn *t)
{
    for (int32_t i = 0; i < t->is.n_topics; i++)
        for (int32_t k = 0; k < t->is.topics[i].n_partitions; k++) {
            const struct rw_listed_producer like = {.topic = t->is.topics[i].topic.p,
                                                    .partition = t->is.topics[i].partitions[k],
                                                    .is.producer_id = t->is.producer_id};
            struct rw_listed_producer *p = find_producer(s, &like);
            if (p)
                p->is.current_txn_start_offset = -1;
        }
}

/* The partitions are asked before and after the coordinators. A transaction that was open both
 * times, and unknown in between, hangs for certain: no guess from its age is needed. So a partition
 * that does not answer leaves only itself out, but without all coordinators nothing is certain. */
int rw_survey_hanging(struct rw_txn_survey *s)
{
    struct rw_txn_survey before = {.client = s->client, .arena = s->arena};
    int status = rw_survey_producers(&before, true);
    if (rw_survey_has_rows(status) && before.n_producers) {
        const int of_coordinators = rw_survey_txns(&before, RW_TXNS_OPEN);
        rw_buf_add_str(&s->told, rw_buf_cstr(&before.told));
        const int after = of_coordinators ? of_coordinators : rw_survey_producers(s, true);
        status = after ? after : status;
    }
    for (size_t i = 0; rw_survey_has_rows(status) && i < before.n_txns; i++)
        cross_off(&before, &before.txns[i]);
    size_t kept = 0;
    for (size_t i = 0; rw_survey_has_rows(status) && i < s->n_producers; i++) {
        const struct rw_listed_producer *p = find_producer(&before, &s->producers[i]);
        if (p && p->is.current_txn_start_offset == s->producers[i].is.current_txn_start_offset)
            s->producers[kept++] = s->producers[i];
    }
    s->n_producers = kept;
    rw_txn_survey_deinit(&before);
    return status;
}
