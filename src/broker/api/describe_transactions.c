/* DescribeTransactions and ListTransactions (KIP-664), with the pattern of KIP-1152. */
#include "broker/api/transactions.h"

#include "search/regex.h"

static void refuse_describe(struct rw_ask *a, int16_t error)
{
    struct rw_describe_transactions_response *out = a->out;
    out->transaction_states[a->item].error_code = error;
    out->transaction_states[a->item].n_topics = 0;
}

void rw_handle_describe_transactions(struct rw_request *req)
{
    static const struct rw_api_ask how = {
        .kind = RW_COORDINATOR_TXN, .decide = rw_txn_describe, .refuse = refuse_describe};
    const struct rw_describe_transactions_request *in = req->in;
    struct rw_describe_transactions_response *out = req->out;
    out->transaction_states =
        rw_api_array(req, in->n_transactional_ids, sizeof(*out->transaction_states));
    if (!out->transaction_states) {
        rw_api_no_memory(req);
        return;
    }
    out->n_transaction_states = in->n_transactional_ids;
    for (int32_t i = 0; i < in->n_transactional_ids; i++) {
        rw_describe_transactions_response_transaction_state_init(&out->transaction_states[i]);
        out->transaction_states[i].transactional_id = in->transactional_ids[i];
    }
    rw_api_ask_each(req, &how, in->transactional_ids, in->n_transactional_ids);
}

/* ---- ListTransactions ---- */

struct matching {
    struct rw_job job;
    struct rw_request *req;
};

/* In a job, because the client chooses how long its pattern takes. */
static void keep_matching_ids(struct rw_job *job)
{
    const struct rw_request *req = RW_CONTAINER(job, struct matching, job)->req;
    const struct rw_list_transactions_request *in = req->in;
    struct rw_list_transactions_response *out = req->out;
    const struct rw_str pattern = in->transactional_id_pattern;
    struct rw_regex *regex = NULL;
    char why[RW_REGEX_WHY];
    int32_t kept = 0;
    int rc = rw_regex_new(pattern.p, (size_t)pattern.n, RW_REGEX_WHOLE, &regex, why);
    for (int32_t i = 0; i < out->n_transaction_states && rc >= 0; i++) {
        const struct rw_str id = out->transaction_states[i].transactional_id;
        size_t matched;
        rc = rw_regex_match(regex, id.p, (size_t)id.n, &matched);
        if (rc == 1)
            out->transaction_states[kept++] = out->transaction_states[i];
    }
    rw_regex_free(regex);
    out->n_transaction_states = rc < 0 ? 0 : kept;
    if (rc < 0)
        out->error_code = rc == RW_E_NOMEM ? RW_KERR_COORDINATOR_NOT_AVAILABLE
                                           : RW_KERR_INVALID_REGULAR_EXPRESSION;
}

static void ids_matched(struct rw_job *job)
{
    rw_request_done(RW_CONTAINER(job, struct matching, job)->req);
}

static void apply_pattern(struct rw_request *req)
{
    const struct rw_list_transactions_request *in = req->in;
    if (in->transactional_id_pattern.n <= 0) {
        rw_request_done(req);
        return;
    }
    struct matching *m = rw_arena_alloc(&req->arena, sizeof(*m));
    if (!m) {
        rw_api_no_memory(req);
        return;
    }
    *m = (struct matching){{.work = keep_matching_ids, .done = ids_matched}, req};
    rw_shard_submit(req->shard, RW_JOB_COMPUTE, &m->job);
}

static void refuse_list(struct rw_ask *a, int16_t error)
{
    struct rw_list_transactions_response *out = a->out;
    out->error_code = error;
}

void rw_handle_list_transactions(struct rw_request *req)
{
    static const struct rw_api_ask how = {.kind = RW_COORDINATOR_TXN,
                                          .decide = rw_txn_list,
                                          .refuse = refuse_list,
                                          .then = apply_pattern};
    struct rw_list_transactions_response *out = req->out;
    struct rw_ask filters = {.in = req->in, .out = req->out, .arena = &req->arena};
    rw_txn_prepare_list(&filters);
    if (filters.error)
        rw_api_no_memory(req);
    else
        rw_api_ask_all(req, &how, (struct rw_api_left_out){&out->n_left_out, &out->left_out});
}
