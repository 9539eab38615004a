/*
 * The broker's content as the runtime sees it: open, start, stop, close. See service.h for who
 * calls what on which thread.
 *
 * Order at start: data directory (lock, identity), the controller if this node is one, an empty
 * image on every shard; then the link joins the cluster and starts replicas and cells. Order at the
 * end: the link, the cells and internal requests of all shards, controller, checkpointer,
 * partitions, images, final checkpoints, clean-shutdown mark.
 */
#include "broker/service.h"

#include <stdio.h>
#include "base/mem.h"
#include "base/text.h"
#include "broker/authorization/quota.h"
#include "config/memory.h"
#include "broker/connection/login.h"
#include "broker/connection/memory.h"
#include "broker/coordinator/transactions.h"
#include "broker/coordinator/cell.h"
#include "broker/coordinator/groups.h"
#include "broker/metadata/weak_settings.h"
#include "broker/metrics/metrics.h"
#include "broker/ingest/audit_topic.h"
#include "broker/ingest/cut_lines.h"
#include "broker/ingest/ingest.h"
#include "broker/advertised_address.h"
#include "alert/store.h"
#include "broker/alerting/alerting.h"
#include "broker/api/shared.h"
#include "broker/balancing/balancing.h"
#include "broker/cold/loads.h"
#include "broker/cold/tier.h"
#include "broker/cold_state/writer.h"
#include "broker/controller/controller.h"
#include "broker/data_check.h"
#include "broker/unused_dir.h"
#include "broker/controller_link/link.h"
#include "broker/partition/store.h"
#include "broker/partition/strays.h"
#include "broker/partition/summaries.h"
#include "broker/registry/calls.h"
#include "broker/replica/replicas.h"
#include "broker/route/clock_rounds.h"
#include "broker/route/prefix_usage.h"
#include "broker/route/masks.h"
#include "broker/route/route.h"
#include "broker/search/hooks.h"
#include "broker/server.h"
#include "broker/share/runner.h"
#include "broker/standing/standing.h"
#include "broker/partition/journal_file.h"
#include "broker/gauges/gauges.h"
#include "broker/grpc/grpc.h"
#include "broker/rpc/door.h"
#include "broker/query/routes.h"
#include "broker/authorization/access.h"
#include "meta/security.h"
#include "registry/writer.h"
#include "sasl/scram.h"

static const struct rw_partition_listener *const partition_listeners[] = {&rw_indexer_listener,
                                                                          &rw_replicas_listener,
                                                                          &rw_scrubber_listener,
                                                                          &rw_repair_listener,
                                                                          &rw_resume_listener,
                                                                          &rw_tier_listener,
                                                                          NULL};

static const struct rw_cell_kind cell_kinds[RW_COORDINATORS] = {
    [RW_COORDINATOR_GROUP] = {&rw_group_machine, rw_groups_configure, rw_groups_log_event},
    [RW_COORDINATOR_TXN] = {&rw_txn_machine, rw_txn_cell_configure, rw_txn_cell_effect},
    [RW_COORDINATOR_SHARE] = {&rw_share_machine, rw_share_cell_configure, rw_share_run_task},
    [RW_COORDINATOR_ALERTS] = {&rw_alert_machine, NULL, NULL},
    [RW_COORDINATOR_SCHEMAS] = {&rw_registry_machine, NULL, NULL}};

static void free_rooms(struct rw_broker *b)
{
    rw_cold_loads_close(b);
    rw_rpc_free(b->rpc);
    rw_syslog_free(b->syslog);
    rw_cut_lines_free(b->cut_lines);
    rw_audit_topic_free(b);
    rw_api_shared_free(b->api);
    rw_free(b->budgets);
    rw_cold_free(b->cold);
    rw_addresses_free(b->addresses);
    rw_search_engine_free(b->search);
    rw_gauges_free(b->gauges);
    rw_schemas_free(b->schemas);
    rw_standing_free(b);
    rw_balancing_free(b);
    rw_link_free(b);
}

/* ---- what the link sets going ---- */

static int start_replicas(struct rw_shard *s)
{
    int rc = rw_replicas_start(s);
    if (rc == RW_OK)
        rc = rw_routes_start(s);
    if (rc == RW_OK)
        rc = rw_cells_start(s, cell_kinds);
    if (rc == RW_OK && s->index == 0)
        rc = rw_checkpointer_start(s);
    if (rc == RW_OK && s->index == 0)
        rc = rw_standing_start(s);
    if (rc == RW_OK && s->index == 0)
        rc = rw_balancing_start(s);
    if (rc == RW_OK && s->index == 0)
        rc = rw_prefix_meter_start(s);
    if (rc == RW_OK && s->index == 0 && rw_config_broker(s->config)->is_clustered)
        rc = rw_clock_rounds_start(s);
    if (rc == RW_OK && s->index == 0)
        rw_cold_resume_purges(s);
    if (rc == RW_OK && s->index == 0)
        rc = rw_state_writer_start(s);
    if (rc == RW_OK && s->index == 0) /* now that the survey has set its finds aside */
        rc = rw_strays_start(s);
    if (rc == RW_OK)
        rw_ruler_follow_image(s);
    if (rc == RW_OK)
        rw_schemas_follow_image(s);
    return rc;
}

static int metadata_changed(struct rw_shard *s, const struct rw_meta_delta *delta)
{
    int rc = rw_replicas_apply(s, delta);
    if (s->conns->users_seen != rw_access_changes(s))
        rw_logins_end_deleted(s);
    s->conns->users_seen = rw_access_changes(s);
    rw_routes_metadata_changed(s);
    rw_masks_metadata_changed(s, delta);
    rw_search_metadata_changed(s, delta);
    rw_cells_metadata_changed(s, delta);
    rw_ruler_follow_image(s);
    rw_schemas_follow_image(s);
    if (s->index == 0)
        rw_balancing_metadata_changed(s);
    if (s->index == 0 && rw_view_touches(delta, RW_META_BROKERS_CONFIGURED))
        rw_prefix_meter_limits_changed(s);
    if (s->index == 0)
        rw_state_writer_metadata_changed(s, delta);
    return rc;
}

static const struct rw_link_hooks link_hooks = {rw_replicas_survey, start_replicas,
                                                metadata_changed};

/* ---- open and start ---- */

/* Before anything in it is changed. */
static int look_at_dir(void *arg, const struct rw_log_dir *d, struct rw_err *ret_err)
{
    const struct rw_broker *b = arg;
    struct rw_log_dir_identity identity;
    rw_log_dir_identity(d, &identity);
    const int rc = rw_data_check_owner(b->env, b->config, &identity, ret_err);
    return rc || rw_config_broker(b->config)->is_broker
               ? rc
               : rw_data_check_stored_acls(b->env, b->config, ret_err);
}

static int service_open(struct rw_broker *b, struct rw_err *ret_err)
{
    const struct rw_broker_config *config = rw_config_broker(b->config);
    int rc = rw_data_check_cluster_is_named(b->env, b->config, ret_err);
    if (rc == RW_OK && rw_data_check_demands_id(b->config))
        rc = rw_unused_dir_reset(b->env, config, ret_err);
    if (rc)
        return rc;
    b->api = rw_api_shared_new();
    b->budgets = rw_zalloc(sizeof(*b->budgets));
    b->addresses = rw_addresses_new(b);
    b->search = rw_search_engine_new(b);
    b->gauges = rw_gauges_new(b);
    b->cold = rw_cold_new(b);
    b->schemas = rw_schemas_new(b);
    b->cut_lines = rw_cut_lines_new(b->env->sync);
    b->rpc = rw_rpc_new_hubs(b->n_fronts, rw_rpc_methods, (size_t)config->rpc_bytes_max,
                             (size_t)rw_config_memory_share(b->config, RW_MEMORY_HTTP));
    if (b->rpc)
        b->rpc->ingest_bytes_max = (size_t)config->ingest_bytes_max;
    if (config->is_broker)
        rc = rw_link_new(b, &link_hooks);
    rc = b->api && b->budgets && b->addresses && b->search && b->gauges && b->cold && b->schemas &&
                 b->cut_lines && b->rpc && rc == RW_OK
             ? rw_store_open(b, partition_listeners, look_at_dir, ret_err)
             : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (rc == RW_OK && (rc = rw_cold_loads_open(b))) {
        rw_err_set(ret_err, rc, "out of memory");
        rw_store_abandon(b);
    }
    if (rc == RW_OK && config->is_controller) {
        rc = rw_controller_open(b, ret_err);
        if (rc)
            rw_store_abandon(b);
    }
    if (rc) {
        free_rooms(b);
        return rc;
    }
    atomic_store(&b->store->clocks.are_awaited, config->is_clustered);
    char directory[RW_UUID_TEXT_SIZE];
    rw_uuid_format(b->store->identity.directory_id, directory);
    rw_diag(
        b->env->diag, RW_INFO, "broker", "data directory is open",
        rw_kv_str("dir", rw_log_dir_path(b->store->dir)), rw_kv_bool("clean", b->store->was_clean),
        rw_kv_str("cluster", b->store->identity.cluster_id), rw_kv_str("directory_id", directory));
    return RW_OK;
}

static int service_start(struct rw_shard *s)
{
    rw_cold_start(s);
    int rc = rw_view_start(s);
    if (rc == RW_OK)
        rc = rw_partitions_new(s);
    if (rc == RW_OK && rw_front_number(s) >= 0)
        rw_rpc_start(s);
    if (rc == RW_OK && s->index == 0)
        rc = rw_audit_topic_start(s);
    if (rc == RW_OK && s->index == 0 && !s->broker->uplink)
        rc = rw_strays_start(s);
    if (rc == RW_OK && s->index == 0)
        rw_addresses_start(s->broker->addresses);
    if (rc == RW_OK && s->index == 0 && s->broker->controller)
        rw_controller_start(s);
    return rc;
}

static void service_join(struct rw_shard *zero,
                         void (*joined)(struct rw_shard *zero, int code, const struct rw_err *err))
{
    if (zero->broker->uplink) {
        rw_link_join(zero, joined);
        return;
    }
    joined(zero, RW_OK, NULL);
    rw_controller_report_failure(zero, joined);
}

/* Only the image of a node that has joined says which settings are in effect. */
static int warn_of_weak_settings(const struct rw_shard *zero)
{
    const struct rw_broker *b = zero->broker;
    struct rw_buf lines = {0};
    rw_weak_settings_print(b->config, b->uplink ? &zero->view->meta : rw_controller_image(zero),
                           &lines);
    const int rc = lines.failed ? RW_E_NOMEM : RW_OK;
    for (struct rw_str rest = rw_str(rw_buf_cstr(&lines)); rest.n > 0;) {
        const struct rw_str line = rw_text_cut(&rest, '\n');
        char text[1024];
        (void)snprintf(text, sizeof(text), "%.*s", line.n, line.p);
        rw_diag(b->env->diag, RW_WARN, "config", text);
    }
    rw_buf_deinit(&lines);
    return rc;
}

static int service_listen(struct rw_shard *s, struct rw_err *ret_err)
{
    if (s->index == 0 && warn_of_weak_settings(s))
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (s->index == 0)
        rw_audit_topic_open(s);
    return s == s->broker->front ? rw_syslog_listen(s, ret_err) : RW_OK;
}

/* ---- stop and close ---- */

static void leave_cluster(struct rw_shard *zero)
{
    if (zero->broker->uplink)
        rw_link_leave(zero, zero->service_stopped);
    else
        zero->service_stopped(zero);
}

static void flushed_before_leaving(struct rw_shard *zero, int64_t by_us)
{
    rw_state_writer_flush(zero, by_us, leave_cluster);
}

/* The bucket comes first: when all brokers stop together, nobody leads afterwards. */
static void service_leave(struct rw_shard *zero, void (*left)(struct rw_shard *zero))
{
    zero->service_stopped = left;
    rw_cold_flush(zero, flushed_before_leaving);
}

static void audit_topic_closed(struct rw_shard *zero)
{
    rw_standing_stop(zero);
    rw_balancing_stop(zero);
    if (zero->broker->controller)
        rw_controller_end_waits(zero);
    if (zero->broker->uplink)
        rw_link_stop(zero, zero->service_stopped);
    else
        zero->service_stopped(zero);
}

static void close_audit_topic(struct rw_shard *zero)
{
    rw_audit_topic_close(zero, audit_topic_closed);
}

static void flushed_after_clients(struct rw_shard *zero, int64_t by_us)
{
    rw_state_writer_flush(zero, by_us, close_audit_topic);
}

/* The last requests have ended. Their records can still reach the bucket, and their lines a leader.
 */
static void service_disconnect(struct rw_shard *zero, void (*done)(struct rw_shard *zero))
{
    zero->service_stopped = done;
    rw_cold_flush(zero, flushed_after_clients);
}

static void partitions_stopped(struct rw_shard *s)
{
    rw_view_stop(s);
    rw_search_engine_drain(s, s->service_stopped);
}

static void checkpointer_stopped(struct rw_shard *s)
{
    if (s->partitions)
        rw_partitions_stop(s, partitions_stopped);
    else
        partitions_stopped(s);
}

static void controller_stopped(struct rw_shard *zero)
{
    rw_checkpointer_stop(zero, checkpointer_stopped);
}

static void all_shards_drained(struct rw_shard *s)
{
    if (s->index == 0)
        rw_addresses_stop(s->broker->addresses);
    if (s->index == 0 && s->broker->controller)
        rw_controller_stop(s, controller_stopped);
    else if (s->index == 0)
        controller_stopped(s);
    else
        checkpointer_stopped(s);
}

/* An internal request of another shard may still be waiting for a partition of this one. */
static void cells_stopped(struct rw_shard *s)
{
    rw_server_await_shards(s, all_shards_drained);
}

static void routes_stopped(struct rw_shard *s)
{
    if (s->cells)
        rw_cells_release(s);
}

static void service_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s))
{
    s->service_stopped = stopped;
    if (s->index == 0) { /* they may have started while the link stopped */
        rw_standing_stop(s);
        rw_balancing_stop(s);
        rw_strays_stop(s);
    }
    rw_ruler_stop(s);
    rw_schemas_stop(s);
    rw_cold_stop(s);
    rw_cold_loads_stop(s);
    rw_replicas_stop(s);
    if (s->index == 0)
        rw_state_writer_stop(s);
    if (s->cells)
        rw_cells_hold(s);
    rw_routes_stop(s, routes_stopped);
    if (s->index == 0)
        rw_clock_rounds_stop(s);
    rw_search_engine_stop(s);
    rw_cells_stop(s, cells_stopped);
}

static void service_close(struct rw_broker *b, bool clean)
{
    rw_cold_loads_close(b); /* while the directory is locked */
    if (b->controller && rw_controller_close(b))
        rw_store_unclean(b->store);
    if (rw_link_has_started(b))
        rw_store_close(b, clean);
    else
        rw_store_abandon(b); /* logs that a crash left have not been looked at */
    free_rooms(b);
}

/* ---- how it is ---- */

static void service_unready(struct rw_shard *s, struct rw_buf *reasons)
{
    size_t opening = s->partitions ? rw_partitions_opening(s) : 0;
    if (opening > 0)
        rw_buf_printf(reasons, "%zu logs are being recovered\n", opening);
    if (s->broker->uplink)
        rw_link_unready(s, reasons);
    if (reasons->n == 0)
        rw_standing_unready(s, reasons);
    if (s->broker->controller)
        rw_controller_unready(s, reasons);
}

static void measure_memory(struct rw_shard *s, struct rw_metrics *sum)
{
    const struct rw_config *c = s->broker->config;
    rw_metric_add(sum, RW_METRIC_USED_BY_REQUESTS, (int64_t)rw_memory_used(s->memory));
    if (s->index > 0)
        return;
    rw_metric_set(sum, RW_METRIC_MEMORY_BUDGET, rw_config_memory_budget(c));
    for (int i = 0; i < RW_MEMORY_SHARES; i++) /* only that of compaction changes at run time */
        rw_metric_set(sum, (enum rw_metric)(RW_METRIC_SHARE_OF_REQUESTS + i),
                      rw_config_memory_share(i == RW_MEMORY_COMPACTION ? s->config : c,
                                             (enum rw_memory_share)i));
    if (s->partitions)
        rw_metric_set(sum, RW_METRIC_USED_BY_LOG_POOL, s->broker->store->pool.bytes);
}

static int service_measure(struct rw_shard *s, struct rw_metrics *sum, bool each)
{
    int rc = rw_gauges_measure(s, sum, each);
    if (rc == RW_OK)
        rc = rw_groups_measure(s, sum);
    rw_txn_measure(s, sum);
    rw_cold_measure(s, sum);
    rw_search_engine_measure(s, sum);
    rw_cold_loads_measure(s, sum);
    rw_ruler_measure(s, sum);
    rw_schemas_measure(s, sum);
    measure_memory(s, sum);
    return rc;
}

static int find_scram_secret(struct rw_shard *s, struct rw_str user, int mechanism,
                             struct rw_scram_secret *ret_secret)
{
    const struct rw_meta *image = rw_access_image(s);
    const struct rw_meta_scram *known =
        image ? rw_meta_scram(image, user, (int8_t)mechanism) : NULL;
    if (!known)
        return image ? RW_E_NOT_FOUND : RW_E_AGAIN;
    *ret_secret = (struct rw_scram_secret){known->salt, known->stored_key, known->server_key,
                                           known->iterations};
    return RW_OK;
}

/* They ask for the version first. Ruby's, which Fluentd uses, names JSON only as Content-Type. */
static bool may_be_elasticsearch_client(const struct rw_http_request *r)
{
    return strstr(r->accept, "json") || strstr(r->content_type, "json");
}

static bool answer_home_page(struct rw_http_call *call)
{
    if (rw_http_quality(call->req->accept, "text/html") > 0)
        rw_console_page(call);
    else if (may_be_elasticsearch_client(call->req))
        rw_elasticsearch_version(call);
    else
        return false;
    return true;
}

static const struct rw_http_route *const routes[] = {
    rw_native_routes,  rw_loki_routes,    rw_alerting_routes,
    rw_console_routes, rw_ingest_routes,  rw_elasticsearch_routes,
    rw_grpc_routes,    rw_schemas_routes, NULL};

const struct rw_service rw_service = {
    .routes = routes,
    .http2 = rw_grpc_connection,
    .home_page = answer_home_page,
    .listen = service_listen,
    .unlisten = rw_syslog_close,
    .end_calls = rw_rpc_stop,
    .cancel_forwarded = rw_routes_cancel,
    .handlers = rw_handlers,
    .broker_handlers = rw_broker_handlers,
    .controller_handlers = rw_controller_handlers,
    .admit = rw_api_admit,
    .scram_secret = find_scram_secret,
    .welcome = rw_quota_connect,
    .open = service_open,
    .start = service_start,
    .join = service_join,
    .leave = service_leave,
    .disconnect = service_disconnect,
    .stop = service_stop,
    .close = service_close,
    .unready = service_unready,
    .measure = service_measure,
    .measure_lag = rw_gauges_measure_lag,
};
