/*
 * The troubles in an answer to DescribeCluster. They come from memory on the connection's shard, so
 * neither another shard nor the disk can hold them up.
 */
#include "broker/api/troubles.h"

#include "broker/api/api.h"
#include "broker/api/ask_controllers.h"
#include "broker/authorization/needs.h"
#include "broker/authentication/open_ports.h"
#include "broker/health/words.h"
#include "broker/metadata/checklist.h"
#include "broker/metadata/weak_settings.h"
#include "health/facts.h"

enum { CONTROLLER_US = 1000000 };

typedef struct rw_describe_cluster_response_trouble trouble_out;

static void add_rows(struct rw_request *req, const trouble_out *rows, int32_t n)
{
    struct rw_describe_cluster_response *out = req->out;
    trouble_out *all = rw_api_array(req, out->n_troubles + n, sizeof(*all));
    if (!all) {
        req->close_after = true;
        return;
    }
    for (int32_t i = 0; i < out->n_troubles + n; i++)
        all[i] = i < out->n_troubles ? out->troubles[i] : rows[i - out->n_troubles];
    out->troubles = all;
    out->n_troubles += n;
}

static void add_own_troubles(struct rw_request *req)
{
    trouble_out rows[RW_TROUBLE_COUNT];
    int32_t n = 0;
    for (int i = 0; i < RW_TROUBLE_COUNT; i++) {
        if (rw_trouble_is_warning((enum rw_trouble)i))
            continue;
        const char *text =
            rw_troubles_in_words(req->shard->broker, (enum rw_trouble)i, &req->arena);
        if (text)
            rows[n++] = (trouble_out){rw_api_config(req)->node_id,
                                      rw_str(rw_trouble_causes[i].name), rw_str(text)};
    }
    add_rows(req, rows, n);
}

static void add_open_ports(struct rw_request *req)
{
    const struct rw_broker *b = req->shard->broker;
    struct rw_buf ports = {0};
    rw_gates_print_open(b->gates, b->config, &ports);
    const char *text = ports.n ? rw_arena_printf(&req->arena, "%s", rw_buf_cstr(&ports)) : NULL;
    if (text)
        add_rows(req,
                 &(trouble_out){rw_api_config(req)->node_id, RW_STR_LIT(RW_CAUSE_OPEN_PORTS),
                                rw_str(text)},
                 1);
    rw_buf_deinit(&ports);
}

/* ---- warnings; a command takes every trouble that it does not know for a problem ---- */

typedef struct rw_describe_cluster_response_part warning_out;

static void add_warning(struct rw_request *req, warning_out warning)
{
    struct rw_describe_cluster_response *out = req->out;
    warning_out *all = rw_api_array(req, out->n_report + 1, sizeof(*all));
    if (!all) {
        req->close_after = true;
        return;
    }
    for (int32_t i = 0; i < out->n_report; i++)
        all[i] = out->report[i];
    all[out->n_report++] = warning;
    out->report = all;
}

static void add_own_warnings(struct rw_request *req)
{
    const int32_t node = rw_api_config(req)->node_id;
    for (enum rw_trouble cause = 0; cause < RW_TROUBLE_COUNT; cause++) {
        if (!rw_trouble_is_warning(cause))
            continue;
        const char *name = rw_trouble_causes[cause].name;
        const char *words = rw_troubles_in_words(req->shard->broker, cause, &req->arena);
        const char *text =
            words ? rw_arena_printf(&req->arena, "broker %d: %s [%s]", node, words, name) : NULL;
        req->close_after |= words && !text;
        if (text)
            add_warning(req, (warning_out){node, rw_str(name), rw_slice(text, strlen(text))});
    }
}

static const struct rw_meta *image_of(const struct rw_request *req)
{
    return rw_api_config(req)->is_broker ? rw_api_meta(req) : req->shard->view->controller_image;
}

static void add_checklist(struct rw_request *req)
{
    struct rw_buf warning = {0};
    rw_checklist_print(req->shard->broker->config, image_of(req), &warning);
    const char *text = rw_arena_printf(&req->arena, "%s", rw_buf_cstr(&warning));
    req->close_after |= warning.failed || !text;
    if (text && *text)
        add_warning(req,
                    (warning_out){rw_api_config(req)->node_id, RW_STR_LIT("production_settings"),
                                  rw_slice(text, strlen(text))});
    rw_buf_deinit(&warning);
}

static void add_weak_defaults(struct rw_request *req)
{
    struct rw_weak_default found[RW_WEAKENINGS];
    const int n = rw_weak_defaults(req->shard->broker->config, image_of(req), &req->arena, found);
    req->close_after |= n < 0;
    for (int i = 0; i < n; i++)
        add_warning(req, (warning_out){found[i].node, rw_str(found[i].cause),
                                       rw_slice(found[i].text, strlen(found[i].text))});
}

/* ---- controllers ---- */

static bool is_told_elsewhere(const struct rw_request *req, int32_t node)
{
    const struct rw_describe_cluster_response *out = req->out;
    for (int32_t i = 0; i < out->n_troubles; i++)
        if (out->troubles[i].node_id == node) /* two addresses may lead to one node */
            return true;
    return rw_meta_broker(rw_api_meta(req), node);
}

static void add_controllers_troubles(struct rw_request *req,
                                     const struct rw_describe_cluster_response *m)
{
    if (m->n_troubles > 0 && !is_told_elsewhere(req, m->troubles->node_id))
        add_rows(req, m->troubles, m->n_troubles);
    for (int32_t i = 0; i < m->n_report; i++) /* the judge drops what it has heard before */
        add_warning(req, m->report[i]);
}

void rw_api_answer_with_troubles(struct rw_request *req)
{
    const struct rw_describe_cluster_request *in = req->in;
    struct rw_describe_cluster_response *out = req->out;
    /* The right that DescribeLogDirs and the metrics need, which name all topics too. */
    if (!rw_may_ask(req->shard, req->principal, &rw_needs[RW_API_DESCRIBE_LOG_DIRS], RW_ON_CLUSTER,
                    RW_CLUSTER_NAME)) {
        out->troubles_error_code = RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
        rw_request_done(req);
        return;
    }
    out->troubles_error_code = RW_KERR_NONE;
    add_own_troubles(req);
    add_open_ports(req);
    add_own_warnings(req);
    add_weak_defaults(req);
    add_checklist(req);
    if (in->include_controllers_troubles)
        rw_api_ask_controllers(req, (struct rw_describe_cluster_request){.include_troubles = true},
                               CONTROLLER_US, add_controllers_troubles);
    else
        rw_request_done(req);
}
