/*
 * A node's part of `rollway cluster report`, in an answer to DescribeCluster: its recent log and
 * its metrics. A node that is no broker adds its settings, since it serves no DescribeConfigs.
 */
#include "broker/api/troubles.h"

#include "broker/api/api.h"
#include "broker/api/ask_controllers.h"
#include "broker/authorization/access.h"
#include "broker/http/scrape.h"

enum { CONTROLLER_US = 5000000 };

typedef struct rw_describe_cluster_response_part part;

static void add_part(struct rw_request *req, part one)
{
    struct rw_describe_cluster_response *out = req->out;
    part *all = rw_api_array(req, out->n_report + 1, sizeof(*all));
    req->close_after |= !all;
    if (!all)
        return;
    for (int32_t i = 0; i < out->n_report; i++)
        all[i] = out->report[i];
    all[out->n_report++] = one;
    out->report = all;
}

/* One for which there is no memory (text may be NULL) is left out, and the command says so. */
static void add_own_part(struct rw_request *req, const char *name, const struct rw_buf *text)
{
    uint8_t *copy = text && !text->failed ? rw_arena_alloc(&req->arena, text->n + 1) : NULL;
    if (copy && text->n > 0)
        memcpy(copy, text->p, text->n);
    if (copy)
        add_part(req, (part){rw_api_config(req)->node_id, rw_str(name), rw_slice(copy, text->n)});
}

static void metrics_scraped(void *req, const struct rw_scrape_ask *ask, const struct rw_buf *text)
{
    (void)ask;
    add_own_part(req, "metrics.txt", text);
    rw_request_done(req);
}

static void answer_with_own_report(struct rw_request *req)
{
    const struct rw_broker *b = req->shard->broker;
    struct rw_buf text = {0};
    if (b->env->diag && b->env->diag->get_recent)
        b->env->diag->get_recent(b->env->diag, &text);
    add_own_part(req, "log.txt", &text);
    if (!rw_api_config(req)->is_broker) {
        rw_buf_clear(&text);
        rw_config_print(b->config, false, &text);
        add_own_part(req, "settings.txt", &text);
    }
    rw_buf_deinit(&text);
    if (rw_scrape_start(req->shard, &(struct rw_scrape_ask){.form = RW_METRICS_OWN},
                        metrics_scraped, req))
        rw_request_done(req);
    else
        rw_request_parks(req);
}

static void add_controllers_report(struct rw_request *req,
                                   const struct rw_describe_cluster_response *m)
{
    const struct rw_describe_cluster_response *out = req->out;
    if (m->n_report == 0 || rw_meta_broker(rw_api_meta(req), m->report->node_id))
        return;
    for (int32_t i = 0; i < out->n_report; i++)
        if (out->report[i].node_id == m->report->node_id)
            return;
    for (int32_t i = 0; i < m->n_report; i++)
        add_part(req, m->report[i]);
}

/* The rights that metrics and settings need. A broker that asks for its client has ClusterAction.
 */
static bool may_have_report(struct rw_request *req)
{
    struct rw_shard *s = req->shard;
    const struct rw_principal *who = req->principal;
    return rw_may_quietly(s, who, RW_OP_CLUSTER_ACTION, RW_ON_CLUSTER, RW_CLUSTER_NAME) ||
           (rw_may(s, who, RW_OP_DESCRIBE, RW_ON_CLUSTER, RW_CLUSTER_NAME) &&
            rw_may(s, who, RW_OP_DESCRIBE_CONFIGS, RW_ON_CLUSTER, RW_CLUSTER_NAME));
}

void rw_api_answer_with_report(struct rw_request *req)
{
    const struct rw_describe_cluster_request *in = req->in;
    struct rw_describe_cluster_response *out = req->out;
    out->report_error_code =
        may_have_report(req) ? RW_KERR_NONE : RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
    if (out->report_error_code)
        rw_request_done(req);
    else if (in->include_report)
        answer_with_own_report(req);
    else
        rw_api_ask_controllers(req, (struct rw_describe_cluster_request){.include_report = true},
                               CONTROLLER_US, add_controllers_report);
}
