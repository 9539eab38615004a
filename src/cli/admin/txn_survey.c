/* The questions behind `rollway txn`: ListTransactions, DescribeTransactions, DescribeProducers. */
#include "cli/admin/txn_survey.h"

#include <stdlib.h>
#include "base/mem.h"
#include "wire/error.h"

enum { IDS_PER_REQUEST = 1000 };

void rw_txn_survey_deinit(struct rw_txn_survey *s)
{
    rw_buf_deinit(&s->told);
    rw_free(s->txns);
    rw_free(s->producers);
}

static int out_of_memory(const struct rw_txn_survey *s)
{
    return rw_cli_fail(s->client->cli, RW_EXIT_FAILED, NULL, "out of memory");
}

static int ask_broker(struct rw_txn_survey *s, int32_t node, int16_t api, const void *request,
                      void **ret_response)
{
    int rc = rw_cli_client_call(s->client, node, api, INT16_MAX, request, s->arena, ret_response);
    return rc ? rw_cli_client_fail(s->client, rc) : RW_EXIT_OK;
}

/* An answer's strings last only until the next request. */
static bool keep_string(struct rw_txn_survey *s, struct rw_str *text)
{
    text->p = rw_arena_cstr(s->arena, *text);
    return text->p != NULL;
}

/* ---- coordinators ---- */

static bool is_open_state(struct rw_str state)
{
    return rw_str_is(state, "Ongoing") || rw_str_is(state, "PrepareCommit") ||
           rw_str_is(state, "PrepareAbort") || rw_str_is(state, "PrepareEpochFence");
}

bool rw_listed_txn_is_open(const struct rw_listed_txn *t)
{
    return is_open_state(t->is.transaction_state);
}

static bool add_txn(struct rw_txn_survey *s, struct rw_listed_txn t)
{
    struct rw_listed_txn *txns = rw_array_grow(s->txns, s->n_txns, &s->cap_txns, sizeof(*txns));
    if (!txns)
        return false;
    bool fine = keep_string(s, &t.is.transactional_id) && keep_string(s, &t.is.transaction_state);
    for (int32_t i = 0; fine && i < t.is.n_topics; i++)
        fine = keep_string(s, &t.is.topics[i].topic);
    s->txns = txns;
    s->txns[s->n_txns++] = t;
    return fine;
}

static int describe_ids(struct rw_txn_survey *s, int32_t node, struct rw_str *ids, int32_t n)
{
    const struct rw_describe_transactions_request request = {.n_transactional_ids = n,
                                                             .transactional_ids = ids};
    void *response = NULL;
    int status = ask_broker(s, node, RW_API_DESCRIBE_TRANSACTIONS, &request, &response);
    const struct rw_describe_transactions_response *m = response;
    for (int32_t i = 0; !status && i < m->n_transaction_states; i++) {
        const int16_t error = m->transaction_states[i].error_code;
        if (error == RW_KERR_TRANSACTIONAL_ID_NOT_FOUND) /* it has just expired */
            continue;
        if (error)
            return rw_cli_client_fail_kafka(s->client, error, RW_STR_NULL, "describe transactions");
        if (!add_txn(s, (struct rw_listed_txn){node, m->transaction_states[i]}))
            return out_of_memory(s);
    }
    return status;
}

static bool is_chosen(const struct rw_cli *cli, enum rw_txn_choice choice,
                      const struct rw_list_transactions_response_transaction_state *t)
{
    if (choice != RW_TXNS_OPERANDS)
        return choice == RW_TXNS_ALL || is_open_state(t->transaction_state);
    for (int i = 0; i < rw_cli_operand_count(cli); i++)
        if (rw_str_is(t->transactional_id, rw_cli_operand(cli, i)))
            return true;
    return false;
}

/* Every broker names the coordinators without a leader. */
static void tell_left_out(struct rw_txn_survey *s, const struct rw_list_transactions_response *m)
{
    for (int32_t i = 0; i < m->n_left_out; i++) {
        const char *sentence = rw_arena_cstr(s->arena, m->left_out[i]);
        s->is_partial = true;
        if (sentence && strstr(rw_buf_cstr(&s->told), sentence))
            continue;
        rw_buf_printf(&s->told, "%s\n", sentence ? sentence : "");
        (void)rw_cli_fail(s->client->cli, RW_EXIT_PARTLY, NULL, "transactions are missing: %.*s",
                          m->left_out[i].n, m->left_out[i].p);
    }
}

static int survey_coordinator(struct rw_txn_survey *s, int32_t node, enum rw_txn_choice choice)
{
    struct rw_list_transactions_request request;
    void *response;
    rw_list_transactions_request_init(&request);
    int status = ask_broker(s, node, RW_API_LIST_TRANSACTIONS, &request, &response);
    if (status)
        return status;
    const struct rw_list_transactions_response *m = response;
    if (m->error_code)
        return rw_cli_client_fail_kafka(s->client, m->error_code, RW_STR_NULL, "list transactions");
    tell_left_out(s, m);
    struct rw_str *ids =
        rw_arena_array(s->arena, (size_t)m->n_transaction_states + 1, sizeof(*ids));
    int32_t n = 0;
    for (int32_t i = 0; i < m->n_transaction_states; i++) {
        struct rw_str id = m->transaction_states[i].transactional_id;
        if (!is_chosen(s->client->cli, choice, &m->transaction_states[i]))
            continue;
        if (!ids || !keep_string(s, &id))
            return out_of_memory(s);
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

int rw_survey_txns(struct rw_txn_survey *s, enum rw_txn_choice choice)
{
    struct rw_cluster *cluster = s->client->cluster;
    int rc = rw_cluster_refresh(cluster, NULL, 0, false, &s->client->err);
    int status = rc ? rw_cli_client_fail(s->client, rc) : RW_EXIT_OK;
    int answered = 0;
    for (int i = 0; !rc && i < cluster->n_nodes; i++) {
        const int own = survey_coordinator(s, cluster->nodes[i].id, choice);
        answered += !own;
        status = own ? own : status;
    }
    if (s->n_txns)
        qsort(s->txns, s->n_txns, sizeof(*s->txns), compare_txns);
    return answered && (status || s->is_partial) ? RW_EXIT_PARTLY : status;
}

/* ---- partitions ---- */

static int add_producers(struct rw_txn_survey *s, const char *topic, int32_t leader,
                         const struct rw_describe_producers_response_partition *p, bool only_open)
{
    if (p->error_code)
        return rw_cli_client_fail_kafka(s->client, p->error_code, p->error_message, topic);
    for (int32_t i = 0; i < p->n_active_producers; i++) {
        if (only_open && p->active_producers[i].current_txn_start_offset < 0)
            continue;
        struct rw_listed_producer *all =
            rw_array_grow(s->producers, s->n_producers, &s->cap_producers, sizeof(*all));
        if (!all)
            return out_of_memory(s);
        s->producers = all;
        all[s->n_producers++] =
            (struct rw_listed_producer){topic, p->partition_index, leader, p->active_producers[i]};
    }
    return RW_EXIT_OK;
}

static int survey_leader(struct rw_txn_survey *s, const struct rw_topic *t, int32_t leader,
                         bool only_open)
{
    struct rw_describe_producers_request_topic topic = {
        .name = rw_arena_str(s->arena, t->name),
        .partition_indexes =
            rw_arena_array(s->arena, (size_t)t->n_partitions + 1, sizeof(int32_t))};
    const struct rw_describe_producers_request request = {.n_topics = 1, .topics = &topic};
    if (!topic.name.p || !topic.partition_indexes)
        return out_of_memory(s);
    /* A partition without a leader is asked for too, so that it is reported and not skipped. */
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (t->partitions[i].leader == leader || t->partitions[i].leader < 0)
            topic.partition_indexes[topic.n_partition_indexes++] = i;
    void *response = NULL;
    int status = ask_broker(s, leader, RW_API_DESCRIBE_PRODUCERS, &request, &response);
    const struct rw_describe_producers_response *m = response;
    for (int32_t i = 0; !status && m->n_topics > 0 && i < m->topics[0].n_partitions; i++)
        status = add_producers(s, topic.name.p, leader, &m->topics[0].partitions[i], only_open);
    return status;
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
    for (int i = 0; i < c->cluster->n_topics; i++)
        for (int k = 0; !status && k < c->cluster->n_nodes; k++)
            status = survey_leader(s, c->cluster->topics[i], c->cluster->nodes[k].id, only_open);
    if (!status && s->n_producers)
        qsort(s->producers, s->n_producers, sizeof(*s->producers), compare_producers);
    return status;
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
 * times, and unknown in between, hangs for certain: no guess from its age is needed. */
int rw_survey_hanging(struct rw_txn_survey *s)
{
    struct rw_txn_survey before = {.client = s->client, .arena = s->arena};
    int status = rw_survey_producers(&before, true);
    if (!status && before.n_producers)
        status = rw_survey_txns(&before, RW_TXNS_OPEN);
    if (!status && before.n_producers)
        status = rw_survey_producers(s, true);
    for (size_t i = 0; !status && i < before.n_txns; i++)
        cross_off(&before, &before.txns[i]);
    size_t kept = 0;
    for (size_t i = 0; !status && i < s->n_producers; i++) {
        const struct rw_listed_producer *p = find_producer(&before, &s->producers[i]);
        if (p && p->is.current_txn_start_offset == s->producers[i].is.current_txn_start_offset)
            s->producers[kept++] = s->producers[i];
    }
    s->n_producers = kept;
    rw_txn_survey_deinit(&before);
    return status;
}
