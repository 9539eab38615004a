/* DescribeCluster (KIP-700): cluster id, controller, brokers. Each broker names itself as the
 * controller, since it forwards. */
#include "broker/api/api.h"
#include "broker/api/cold_states.h"
#include "broker/api/describe_clients.h"
#include "broker/api/troubles.h"
#include "meta/maintenance.h"

enum { ENDPOINT_BROKERS = 1, ENDPOINT_CONTROLLERS = 2 };

/* Needs no permission, like the brokers' addresses. */
static void describe_http(struct rw_request *req)
{
    const struct rw_broker *b = req->shard->broker;
    struct rw_describe_cluster_response *out = req->out;
    const struct rw_config_key *url =
        rw_config_find(RW_SCOPE_BROKER, RW_STR_LIT("rollway.http.advertised.url"));
    enum rw_config_source source;
    out->http_port = b->http_port;
    out->http_is_secure = rw_api_config(req)->http_ssl;
    out->http_advertised_url = rw_str(rw_config_value(b->config, url, &source));
    out->listener_port = b->ports[rw_conn_listener(req->conn)];
}

void rw_handle_describe_cluster(struct rw_request *req)
{
    const struct rw_describe_cluster_request *in = req->in;
    struct rw_describe_cluster_response *out = req->out;
    const struct rw_meta *meta = rw_api_meta(req);
    out->cluster_id = rw_str(req->shard->broker->store->identity.cluster_id);
    if (in->endpoint_type != ENDPOINT_BROKERS) {
        bool known = in->endpoint_type == ENDPOINT_CONTROLLERS;
        out->error_code =
            known ? RW_KERR_MISMATCHED_ENDPOINT_TYPE : RW_KERR_UNSUPPORTED_ENDPOINT_TYPE;
        out->error_message =
            known ? RW_STR_LIT("This is a broker's listener, the request is for a controller's")
                  : RW_STR_LIT("Unsupported endpoint type");
        rw_request_done(req);
        return;
    }
    out->controller_id = rw_api_config(req)->node_id;
    if (in->include_cluster_authorized_operations)
        out->cluster_authorized_operations = (int32_t)rw_acl_operations_of(RW_ON_CLUSTER);
    out->brokers = rw_arena_array(&req->arena, meta->n_brokers + 1, sizeof(*out->brokers));
    if (!out->brokers) {
        rw_api_no_memory(req);
        return;
    }
    bool fine = true;
    for (size_t i = 0; i < meta->n_brokers; i++) {
        const struct rw_meta_broker *from = &meta->brokers[i];
        if (!rw_api_is_listed(req, from->id) && !(from->fenced && in->include_fenced_brokers))
            continue;
        struct rw_describe_cluster_response_broker *b = &out->brokers[out->n_brokers++];
        rw_describe_cluster_response_broker_init(b);
        b->broker_id = from->id;
        b->is_fenced = from->fenced;
        fine &= rw_api_advertised(req, b->broker_id, &b->host, &b->port);
        b->rack = rw_arena_str(&req->arena, from->rack);
    }
    if (in->include_http)
        describe_http(req);
    if (in->include_metadata_offset)
        out->metadata_offset = req->shard->view->offset;
    if (in->include_maintenance) {
        out->in_maintenance = rw_meta_list_maintenance(meta, &req->arena, &out->n_in_maintenance);
        fine &= out->in_maintenance != NULL;
    }
    if (fine && (in->include_report || in->include_controllers_reports))
        rw_api_answer_with_report(req);
    else if (fine && in->include_cold_states)
        rw_api_answer_with_cold_states(req);
    else if (fine && in->clients_by)
        rw_api_answer_with_clients(req);
    else if (fine && in->include_troubles)
        rw_api_answer_with_troubles(req);
    else
        rw_api_answer(req, fine);
}
