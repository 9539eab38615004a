/* Between the pipeline and a handler: rights, then quotas; and the last word on the answer. */
#include "broker/connection/party.h"
#include "broker/metadata/view.h"
#include "broker/metrics/metrics.h"
#include "broker/peer/peer.h"
#include "broker/authorization/admission.h"
#include "broker/authorization/attribution.h"
#include "broker/authorization/changes.h"

enum { COMMITS_AUDITED = 10, COMMITS_PAUSE_US = 300000000 };

struct rw_admission *rw_admission_of(struct rw_request *req)
{
    if (!req->admission)
        req->admission = rw_arena_zalloc(&req->arena, sizeof(*req->admission));
    req->close_after |= !req->admission;
    req->review = rw_rights_finish;
    return req->admission;
}

bool rw_is_from_node(const struct rw_request *req)
{
    const struct rw_str id = req->header.client_id;
    const size_t n = strlen(RW_PEER_CLIENT_ID);
    return req->conn->kind != RW_LISTENER_CLIENTS && id.n >= (int32_t)n &&
           memcmp(id.p, RW_PEER_CLIENT_ID, n) == 0 && rw_has_on_cluster(req, RW_OP_CLUSTER_ACTION);
}

/* ---- the audit log ---- */

static struct rw_change change_of(const struct rw_request *req)
{
    return (struct rw_change){req->api, req->header.api_version, req->in,
                              req->close_after ? NULL : req->out};
}

/* A consumer that assigns its partitions itself commits as a tool does that resets offsets, but
 * never stops. So only the first commits of a run on one connection and for one group count. */
static bool is_routine_commit(struct rw_request *req)
{
    const struct rw_offset_commit_request *in = req->in;
    struct rw_commit_run *run = &req->conn->commit_run;
    const uint64_t group = rw_hash_str(in->group_id);
    if (run->group != group || req->arrived_us - run->last_us > COMMITS_PAUSE_US)
        *run = (struct rw_commit_run){.group = group};
    run->last_us = req->arrived_us;
    if (run->audited == COMMITS_AUDITED)
        return true;
    run->audited++;
    return false;
}

/* Coordinators end every transaction with markers. Apache Kafka's do so during a migration. */
static bool is_from_coordinator(const struct rw_request *req)
{
    const struct rw_str id = req->header.client_id, end = RW_STR_LIT("-txn-marker-sender");
    return rw_is_from_node(req) ||
           (id.n > end.n && rw_str_eq((struct rw_str){id.p + id.n - end.n, end.n}, end) &&
            rw_has_on_cluster(req, RW_OP_CLUSTER_ACTION));
}

static bool is_routine(struct rw_request *req)
{
    if (req->api->key == RW_API_WRITE_TXN_MARKERS)
        return is_from_coordinator(req);
    return req->api->key == RW_API_OFFSET_COMMIT && is_routine_commit(req);
}

static void plan_audit(struct rw_request *req)
{
    const struct rw_change change = change_of(req);
    if (!rw_is_change(&change) || is_routine(req))
        return;
    struct rw_admission *a = rw_admission_of(req);
    if (a)
        a->is_audited = true;
}

bool rw_is_forwarded(const struct rw_request *req)
{
    const bool is_in_envelope = req->principal != rw_conn_principal(req->conn);
    const bool is_for_grpc = rw_str_is(req->header.client_id, RW_CALLS_CLIENT_ID) &&
                             rw_has_on_cluster(req, RW_OP_CLUSTER_ACTION);
    return is_in_envelope || is_for_grpc || rw_is_from_node(req);
}

/* Also what comes from a node: the broker that was asked first may be one that keeps no such log,
 * and a client could pass for a node. */
static void audit_request(struct rw_request *req)
{
    const struct rw_change change = change_of(req);
    rw_change_audit(req->shard, &change,
                    (struct rw_audit_event){
                        .who = req->principal,
                        .client = req->header.client_id,
                        .forwarded_by = rw_is_forwarded(req) ? req->conn->peer.text : NULL});
}

/* ---- before and after the handler ---- */

/* A node writes, reads and asks for clients whose rights it has checked. That gives ClusterAction
 * nothing new: who has it can name any user in an Envelope. */
bool rw_rights_check(struct rw_request *req, rw_rights *needs)
{
    const bool is_checked =
        rw_access_is_checked(req->shard) && !req->principal->is_broker && !rw_is_from_node(req);
    if (is_checked && !needs(req))
        return false;
    if (req->api->key > RW_API_METADATA) /* the hot requests pay for no call */
        plan_audit(req);
    return !req->close_after;
}

/* A request may be about everything that the cluster has, so its memory limit grows with that. It
 * still stops a request that names the same thing a million times. */
static void raise_memory_limit(struct rw_request *req)
{
    enum { TOPIC_BYTES = 8 << 10, PARTITION_BYTES = 1 << 10 };
    const struct rw_meta *meta = req->shard->view ? &req->shard->view->meta : NULL;
    if (meta)
        req->arena.limit = req->shard->conns->limits->arena_bytes_max +
                           meta->by_id.n * TOPIC_BYTES + meta->n_partitions * PARTITION_BYTES;
}

/* Fetches are counted last, because a quota may withhold their records. NULL: it is no fetch. */
static rw_handler *counter_of(const struct rw_request *req)
{
    return req->api->key == RW_API_FETCH         ? rw_attribute_fetch
           : req->api->key == RW_API_SHARE_FETCH ? rw_attribute_share_fetch
                                                 : NULL;
}

void rw_api_admit(struct rw_request *req, const struct rw_handler_row *row)
{
    raise_memory_limit(req);
    if (rw_party_is_claimed(req) && row->needs != rw_needs_nothing && /* so it has logged in */
        rw_has_on_cluster(req, RW_OP_CLUSTER_ACTION))
        rw_party_grant(req);
    if (!req->conn->usage || req->api->key == RW_API_API_VERSIONS)
        rw_attribute_connection(req);
    req->review = counter_of(req); /* rw_rights_finish() calls it if it takes its place */
    if (!rw_rights_check(req, row->needs)) {
        rw_rights_finish(req);
        if (row->counts_errors)
            rw_metric_errors(req->shard->metrics, req->api, req->header.api_version, req->out);
        rw_request_done(req);
    } else if (rw_quota_is_any_set(req->shard)) {
        rw_quotas_admit(req, row);
    } else {
        row->handle(req);
    }
}

void rw_rights_finish(struct rw_request *req)
{
    const struct rw_admission *a = req->admission;
    if (a && a->is_audited)
        audit_request(req);
    if (a && a->review && !req->close_after)
        a->review(req);
    for (const struct rw_sifted *s = a ? a->sifted : NULL; s && !req->close_after; s = s->next) {
        void *rows = rw_rows_extend(req, s->answer, s->n);
        if (rows)
            memcpy(rows, s->rows, (size_t)s->n * rw_type_size(s->answer.field));
        /* With acks=0, the end of the connection is the only way to say so. */
        req->close_after |= req->no_response;
    }
    if (a && !req->close_after)
        rw_quotas_finish(req);
    if (a && counter_of(req))
        counter_of(req)(req);
    req->admission = NULL;
    req->review = NULL;
}
