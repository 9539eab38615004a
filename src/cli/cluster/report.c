/* The parts of a report that are about the whole cluster. See report.h. */
#include "cli/cluster/report.h"

#include "base/assert.h"
#include "cli/cluster/archive.h"
#include "cli/cluster/health.h"
#include "cli/move/progress.h"
#include "client/admin/configure.h"

enum { HEALTH_US = 60000000, PART_US = 10000000 };

void rw_report_allow(struct rw_report *r, int64_t us)
{
    struct rw_cluster *c = r->client->cluster;
    const int64_t until_us = rw_cluster_now(c) + us;
    c->deadline_us = until_us < r->deadline_us ? until_us : r->deadline_us;
}

void rw_report_add(struct rw_report *r, int32_t node, const char *name, struct rw_buf *text)
{
    char path[100];
    if (node < 0)
        snprintf(path, sizeof(path), RW_REPORT_FOLDER "/%s", name);
    else
        snprintf(path, sizeof(path), RW_REPORT_FOLDER "/node-%d/%s", node, name);
    rw_archive_add(&r->tar, path, rw_slice(text->p, text->n), r->time_s);
    rw_buf_deinit(text);
}

void rw_report_gap(struct rw_report *r, bool is_expected, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    rw_buf_vprintf(&r->gaps, format, args);
    va_end(args);
    rw_buf_add_u8(&r->gaps, '\n');
    r->is_partial |= !is_expected;
}

void rw_report_print_settings(struct rw_buf *out,
                              const struct rw_describe_configs_response_resource *settings,
                              bool all)
{
    static const char *const sources[] = {[RW_SOURCE_TOPIC] = "topic",
                                          [RW_SOURCE_DYNAMIC_BROKER] = "set for this broker",
                                          [RW_SOURCE_DYNAMIC_DEFAULT_BROKER] =
                                              "set for all brokers",
                                          [RW_SOURCE_STATIC_BROKER] = "file or environment",
                                          [RW_SOURCE_DEFAULT] = "default"};
    for (int32_t i = 0; i < settings->n_configs; i++) {
        const struct rw_describe_configs_response_config *c = &settings->configs[i];
        const bool is_default = c->config_source == RW_SOURCE_DEFAULT;
        const struct rw_str value = c->is_sensitive ? RW_STR_LIT("(hidden)") : c->value;
        if (is_default && (!all || c->value.n < 0))
            continue;
        rw_buf_printf(out, "%.*s=%.*s  # %s\n", c->name.n, c->name.p, value.n > 0 ? value.n : 0,
                      value.n > 0 ? value.p : "",
                      c->config_source > 0 && c->config_source < (int)RW_COUNT(sources)
                          ? sources[c->config_source]
                          : "unknown");
    }
}

static void add_table(struct rw_report *r, const char *name, struct rw_table *t)
{
    struct rw_buf text = {0};
    rw_table_render(t, false, false, &text);
    rw_table_deinit(t);
    rw_report_add(r, -1, name, &text);
}

/* False: it has failed, and is named among the gaps. */
static bool is_had(struct rw_report *r, const char *name, int rc)
{
    if (rc)
        rw_report_gap(r, false, "%s is missing: %s", name, r->client->err.text);
    return rc == RW_OK;
}

/* ---- the parts ---- */

static void add_health(struct rw_report *r)
{
    struct rw_health h;
    struct rw_buf text = {0};
    rw_report_allow(r, HEALTH_US);
    if (!is_had(r, "health.txt", rw_health_examine(r->client, r->arena, false, &h)))
        return;
    rw_health_print(&text, &h);
    rw_report_add(r, -1, "health.txt", &text);
}

static void add_partitions(struct rw_report *r)
{
    static const char *const columns[] = {"TOPIC",    ">PARTITION", ">LEADER", ">EPOCH",
                                          "REPLICAS", "ISR",        NULL};
    const struct rw_cluster *c = r->client->cluster;
    struct rw_table t;
    rw_table_init(&t, columns);
    for (int k = 0; k < c->n_topics; k++)
        for (int32_t i = 0; i < c->topics[k]->n_partitions; i++) {
            const struct rw_topic_partition *p = &c->topics[k]->partitions[i];
            rw_table_cell(&t, "%s", c->topics[k]->name);
            rw_table_cell(&t, "%d", i);
            rw_table_cell_known(&t, p->leader);
            rw_table_cell_known(&t, p->leader_epoch);
            rw_table_cell_ids(&t, p->replicas, p->n_replicas);
            rw_table_cell_ids(&t, p->isr, p->n_isr);
        }
    add_table(r, "partitions.txt", &t);
}

static void add_topic_settings(struct rw_report *r)
{
    const struct rw_describe_configs_response *told = NULL;
    struct rw_buf text = {0};
    rw_report_allow(r, PART_US);
    if (!is_had(r, "topic-settings.txt",
                rw_admin_settings_of_topics(&r->client->admin, NULL, -1, r->arena, &told)))
        return;
    for (int32_t i = 0; i < told->n_results; i++) {
        const struct rw_str name = told->results[i].resource_name;
        rw_buf_printf(&text, "[%.*s]\n", name.n, name.p);
        rw_report_print_settings(&text, &told->results[i], false);
    }
    rw_report_add(r, -1, "topic-settings.txt", &text);
}

static void add_moves(struct rw_report *r)
{
    struct rw_cli_moves moves;
    struct rw_table t;
    rw_report_allow(r, PART_US);
    if (!is_had(r, "moves.txt", rw_cli_moves_look(r->client, r->arena, &moves)))
        return;
    rw_cli_moves_table(&moves, &t);
    add_table(r, "moves.txt", &t);
}

void rw_report_cluster(struct rw_report *r)
{
    add_health(r);
    add_partitions(r);
    add_topic_settings(r);
    add_moves(r);
}
