/*
 * See attribution.h. A connection keeps the client id of its first request after authentication:
 * clients do not change it, and later requests then cost no lookup.
 */
#include "broker/authorization/attribution.h"

#include <stdio.h>
#include "broker/authorization/admission.h"
#include "broker/connection/login.h"

/* ---- connections ---- */

static void note_software(struct rw_request *req)
{
    const struct rw_api_versions_request *in = req->in;
    struct rw_conn *c = req->conn;
    if (in->client_software_name.n <= 0 || in->client_software_version.n <= 0 || c->software[0])
        return;
    (void)snprintf(c->software, sizeof(c->software), "%.*s %.*s", in->client_software_name.n,
                   in->client_software_name.p, in->client_software_version.n,
                   in->client_software_version.p);
    rw_conn_end_usage(c); /* ApiVersions need not be the first request */
}

void rw_attribute_connection(struct rw_request *req)
{
    struct rw_conn *c = req->conn;
    if (c->party != RW_PARTY_CLIENTS)
        return;
    if (req->api->key == RW_API_API_VERSIONS)
        note_software(req);
    if (c->usage || (c->login && c->login->stage != RW_LOGIN_DONE) || rw_is_forwarded(req))
        return;
    const struct rw_usage_name name = {rw_str(rw_principal_name(&c->principal)),
                                       req->header.client_id, rw_str(c->software)};
    c->usage = rw_usage_connect(rw_metrics_usage(c->shard->metrics), name, req->arrived_us);
}

/* ---- fetches ---- */

static struct rw_usage_flow *open_flow(const struct rw_request *req, const struct rw_uuid *id)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(rw_access_image(req->shard), *id);
    const char *name = t ? t->name : RW_CLIENT_OTHER; /* it was deleted meanwhile */
    return rw_usage_open_flow(req->conn->usage, rw_str(name), id, rw_shard_now_us(req->shard));
}

static inline void count_fetched(const struct rw_request *req, const struct rw_uuid *id,
                                 size_t bytes)
{
    if (bytes == 0)
        return;
    struct rw_usage_flow *flow = rw_usage_flow_of(req->conn->usage, id);
    rw_usage_count(flow ? flow : open_flow(req, id), RW_USAGE_OUT, bytes,
                   rw_shard_now_us(req->shard));
}

void rw_attribute_fetch(struct rw_request *req)
{
    const struct rw_fetch_response *out = req->out;
    if (!req->conn->usage || req->close_after)
        return;
    for (int32_t i = 0; i < out->n_responses; i++) {
        const struct rw_fetch_response_topic *t = &out->responses[i];
        size_t bytes = 0;
        for (int32_t k = 0; k < t->n_partitions; k++)
            bytes += t->partitions[k].records.n;
        count_fetched(req, &t->topic_id, bytes);
    }
}

void rw_attribute_share_fetch(struct rw_request *req)
{
    const struct rw_share_fetch_response *out = req->out;
    if (!req->conn->usage || req->close_after)
        return;
    for (int32_t i = 0; i < out->n_responses; i++) {
        const struct rw_share_fetch_response_topic *t = &out->responses[i];
        size_t bytes = 0;
        for (int32_t k = 0; k < t->n_partitions; k++)
            bytes += t->partitions[k].records.n;
        count_fetched(req, &t->topic_id, bytes);
    }
}
