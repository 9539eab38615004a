/*
 * The parts of a report that come from single nodes. See report.h. A sick broker is often fenced,
 * and then missing from the metadata: each registered one is asked at its own address.
 */
#include "cli/cluster/report.h"

#include "admin/nodes.h"
#include "admin/settings.h"
#include "cli/cluster/views.h"
#include "cli/cluster/voters.h"
#include "meta/disk.h"
#include "wire/error.h"

enum { ANSWER_US = 10000000, QUORUM_US = 5000000, SILENT_MS = 10000 };

typedef struct rw_describe_cluster_response answer;

/* Only by the names that we know: the archive is unpacked on somebody's machine. */
static bool add_part(struct rw_report *r, const answer *m, int32_t node, const char *name)
{
    for (int32_t i = 0; m && i < m->n_report; i++) {
        struct rw_buf text = {0};
        if (m->report[i].node_id != node || !rw_str_is(m->report[i].name, name))
            continue;
        if (m->report[i].text.n > 0)
            rw_buf_add(&text, m->report[i].text.p, m->report[i].text.n);
        rw_report_add(r, node, name, &text);
        return true;
    }
    return false;
}

/* ---- brokers ---- */

struct visit {
    struct rw_report *report;
    struct rw_client_conn *conn;
    int32_t node;
};

/* NULL: it has not answered, which is named among the gaps, and it is asked no more. */
static const void *ask_broker(struct visit *v, struct rw_admin_request request, const char *what)
{
    struct rw_cli_client *c = v->report->client;
    void *response = NULL;
    if (!v->conn || rw_admin_ask_over(v->conn, request, rw_cluster_request_us(c->cluster),
                                      &response, &c->err) == RW_OK)
        return response;
    rw_report_gap(v->report, false,
                  "node %d does not respond, starting with the request for its %s: %s", v->node,
                  what, c->err.text);
    rw_conn_close(v->conn);
    v->conn = NULL;
    return NULL;
}

static void add_log_and_metrics(struct visit *v)
{
    struct rw_report *r = v->report;
    const answer *m = ask_broker(v, rw_build_describe_cluster(r->arena, RW_WITH_REPORT), "log");
    const bool has_log = add_part(r, m, v->node, "log.txt"),
               has_metrics = add_part(r, m, v->node, "metrics.txt");
    if (m && m->report_error_code < 0)
        rw_report_gap(
            r, true,
            "node %d returns neither log nor metrics: it is Apache Kafka or an older Rollway",
            v->node);
    else if (m && !(has_log && has_metrics))
        rw_report_gap(r, false, "node %d did not return its %s: %s", v->node,
                      has_log ? "metrics" : "log",
                      m->report_error_code ? rw_kerr_name(m->report_error_code)
                      : has_log            ? "it is short of memory"
                                           : "another node responds at its address");
}

static void add_settings(struct visit *v)
{
    const struct rw_describe_configs_response *m =
        ask_broker(v, rw_build_describe_broker(v->report->arena, v->node), "settings");
    struct rw_buf text = {0};
    if (!m || m->n_results != 1)
        return;
    if (m->results->error_code) {
        rw_report_gap(v->report, false, "node %d did not return its settings: %s", v->node,
                      rw_kerr_name(m->results->error_code));
        return;
    }
    rw_report_print_settings(&text, m->results, true);
    rw_report_add(v->report, v->node, "settings.txt", &text);
}

static void add_disk(struct visit *v)
{
    const struct rw_describe_log_dirs_response *m =
        ask_broker(v, rw_build_describe_disks(v->report->arena, true), "disk");
    struct rw_buf text = {0};
    if (m && m->error_code)
        rw_report_gap(v->report, false, "node %d did not return its disk usage: %s", v->node,
                      rw_kerr_name(m->error_code));
    if (!m || m->error_code)
        return;
    rw_buf_printf(&text, "room_bytes=%lld\n", (long long)rw_disk_told(m).room);
    for (int32_t d = 0; d < m->n_results; d++) {
        const struct rw_describe_log_dirs_response_dir *dir = &m->results[d];
        rw_buf_printf(&text, "dir=%.*s total_bytes=%lld free_bytes=%lld error=%s\n", dir->log_dir.n,
                      dir->log_dir.p, (long long)dir->total_bytes, (long long)dir->usable_bytes,
                      rw_kerr_name(dir->error_code));
        for (int32_t t = 0; t < dir->n_topics; t++)
            for (int32_t i = 0; i < dir->topics[t].n_partitions; i++)
                rw_buf_printf(&text, "%.*s-%d %lld\n", dir->topics[t].name.n, dir->topics[t].name.p,
                              dir->topics[t].partitions[i].partition_index,
                              (long long)dir->topics[t].partitions[i].partition_size);
    }
    rw_report_add(v->report, v->node, "disk.txt", &text);
}

static void visit_broker(struct rw_report *r, const struct rw_describe_cluster_response_broker *b)
{
    struct rw_cluster *c = r->client->cluster;
    struct visit v = {r, .node = b->broker_id};
    const char *host = rw_arena_cstr(r->arena, b->host);
    rw_report_allow(r, INT64_C(3) * ANSWER_US);
    if (b->port <= 0) {
        rw_report_gap(r, false, "node %d does not respond: it has no address for this client",
                      v.node);
        return;
    }
    if (rw_conn_open(c->env, c->dialer, host, (uint16_t)b->port, c->options.client_id,
                     rw_cluster_request_us(c), &v.conn, &r->client->err))
        rw_report_gap(r, false, "node %d does not respond: %s", v.node, r->client->err.text);
    add_log_and_metrics(&v);
    add_settings(&v);
    add_disk(&v);
    rw_conn_close(v.conn);
}

/* ---- the quorum, and nodes that are only controllers ---- */

struct controllers {
    const answer *brokers;
    const answer *reports; /* may be NULL */
};

static void add_controller(struct rw_report *r, struct controllers all, int32_t node, bool lives)
{
    for (int32_t i = 0; i < all.brokers->n_brokers; i++)
        if (all.brokers->brokers[i].broker_id == node)
            return;
    const bool has_log = add_part(r, all.reports, node, "log.txt");
    const bool has_settings = add_part(r, all.reports, node, "settings.txt");
    if (add_part(r, all.reports, node, "metrics.txt") && has_log && has_settings)
        return;
    if (has_log)
        rw_report_gap(r, false, "node %d returned only some of its files", node);
    else if (lives)
        rw_report_gap(r, true,
                      "node %d, a controller, returns no files: it is Apache Kafka or an older "
                      "Rollway, or the broker that was asked does not have its address",
                      node);
    else
        rw_report_gap(r, false, "node %d, a controller, does not respond", node);
}

/* Those print to the command's output. */
static void add_printed(struct rw_report *r, const char *name)
{
    struct rw_buf *out = rw_cli_out(r->client->cli), text = *out;
    rw_buf_init(out);
    rw_report_add(r, -1, name, &text);
}

static void add_quorum(struct rw_report *r, struct controllers all)
{
    struct rw_described_quorum q;
    struct rw_cli_views views;
    rw_report_allow(r, QUORUM_US);
    if (rw_admin_describe_quorum(&r->client->admin, r->arena, &q) == RW_OK) {
        rw_cli_quorum_print_json(r->client->cli, &q);
        add_printed(r, "quorum.json");
        for (const struct rw_quorum_member *m = q.members; m < q.members + q.n; m++)
            if (m->is_voter)
                add_controller(r, all, m->id, m->silent_ms >= 0 && m->silent_ms < SILENT_MS);
        return;
    }
    rw_report_gap(
        r, false,
        "no leader of the quorum responds, so quorum.json has each voter's local state: %s",
        r->client->err.text);
    rw_cli_views_gather(r->client, r->arena, &views);
    for (int32_t i = 0; all.reports && i < all.reports->n_report; i++)
        rw_cli_views_note(&views, all.reports->report[i].node_id);
    rw_cli_views_print_json(r->client->cli, &views);
    add_printed(r, "quorum.json");
    for (size_t i = 0; i < views.n; i++)
        add_controller(r, all, views.items[i].own.node_id, views.items[i].own.role.n >= 0);
}

/* ---- all of them ---- */

/* The first broker that knows the question tells whether the user has the rights. *ret_reports
 * NULL: none does. */
static int ask_for_controllers(struct rw_report *r, const answer **ret_reports)
{
    struct rw_cli_client *c = r->client;
    *ret_reports = NULL;
    for (int i = -1; i < c->cluster->n_nodes && !*ret_reports; i++) {
        void *response = NULL;
        rw_report_allow(r, ANSWER_US);
        if (rw_admin_ask_once(&c->admin, i < 0 ? RW_ANY_NODE : c->cluster->nodes[i].id,
                              rw_build_describe_cluster(r->arena, RW_WITH_CONTROLLERS_REPORTS),
                              &response) == RW_OK &&
            ((const answer *)response)->report_error_code >= 0)
            *ret_reports = response;
    }
    if (!*ret_reports || !(*ret_reports)->report_error_code)
        return RW_OK;
    const int rc =
        rw_client_fail_kafka(&c->err, (*ret_reports)->report_error_code, NULL, -1, "make a report");
    rw_client_hint(&c->err, "it needs the permissions Describe and DescribeConfigs on the cluster");
    return rc;
}

int rw_report_nodes(struct rw_report *r)
{
    struct rw_cli_client *c = r->client;
    struct controllers all;
    void *response = NULL;
    c->cluster->options.request_timeout_us = ANSWER_US;
    rw_report_allow(r, INT64_C(3) * ANSWER_US);
    int rc = rw_admin_ask(&c->admin, RW_ANY_NODE,
                          rw_build_describe_cluster(r->arena, RW_WITH_FENCED), &response);
    rc = rc ? rc : ask_for_controllers(r, &all.reports);
    if (rc)
        return rc;
    all.brokers = response;
    for (int32_t i = 0; i < all.brokers->n_brokers; i++)
        visit_broker(r, &all.brokers->brokers[i]);
    add_quorum(r, all);
    return RW_OK;
}
