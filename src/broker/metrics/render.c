/*
 * The two text formats of metrics: Prometheus 0.0.4 and OpenMetrics 1.0.0. The second wants a
 * counter's HELP and TYPE without "_total" and "# EOF" at the end; otherwise they agree.
 *
 * Runs on a worker: nothing here may touch a shard.
 */
#include "broker/metrics/metrics.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "base/assert.h"
#include "broker/health/causes.h"
#include "broker/metrics/metrics_private.h"
#include "wire/api.h"
#include "wire/error.h"

void rw_metrics_head(struct rw_metrics_text *t, const char *name, const char *help,
                     enum rw_metric_kind kind)
{
    const char *suffix = kind == RW_COUNTER && !t->openmetrics ? "_total" : "";
    rw_buf_printf(t->out, "# HELP %s%s %s\n# TYPE %s%s %s\n", name, suffix, help, name, suffix,
                  rw_metric_kind_name(kind));
}

/* Writes HELP and TYPE, and returns the name for the samples. */
static const char *begin_family(struct rw_metrics_text *t, enum rw_scraped_metric metric)
{
    const struct rw_metric_row *row = &rw_metric_rows[metric];
    rw_metrics_head(t, row->name, row->help, row->kind);
    return row->name;
}

void rw_metrics_escaped(struct rw_buf *out, const char *s)
{
    for (; *s; s++) {
        if (*s == '\\' || *s == '"')
            rw_buf_add_u8(out, '\\');
        if (*s == '\n')
            rw_buf_add_str(out, "\\n");
        else
            rw_buf_add_u8(out, (uint8_t)*s);
    }
}

static void hist_lines(struct rw_metrics_text *t, const char *name, const char *labels,
                       const struct rw_hist *h)
{
    const char *comma = *labels ? "," : "";
    uint64_t sum = 0;
    for (int i = 0; i < RW_HIST_BUCKETS; i++) {
        sum += h->bucket[i];
        if (i < RW_HIST_BUCKETS - 1)
            rw_buf_printf(t->out, "%s_bucket{%s%sle=\"%.6f\"} %" PRIu64 "\n", name, labels, comma,
                          (double)(UINT64_C(16) << i) / 1e6, sum);
        else
            rw_buf_printf(t->out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name, labels, comma,
                          sum);
    }
    const char *open = *labels ? "{" : "", *close = *labels ? "}" : "";
    rw_buf_printf(t->out, "%s_sum%s%s%s %.6f\n%s_count%s%s%s %" PRIu64 "\n", name, open, labels,
                  close, (double)h->sum_us / 1e6, name, open, labels, close, sum);
}

uint64_t rw_hist_count(const struct rw_hist *h)
{
    uint64_t n = 0;
    for (int i = 0; i < RW_HIST_BUCKETS; i++)
        n += h->bucket[i];
    return n;
}

/* "CreateTopics" -> "create_topics"; Fetch is "consume", as dashboards expect. */
static void request_label(int16_t api_key, char *to, size_t size)
{
    const struct rw_api *api = rw_api_find(api_key);
    const char *name = api ? api->name : "unknown";
    size_t n = 0;
    if (!strcmp(name, "Fetch"))
        name = "consume";
    for (const char *p = name; *p && n + 2 < size; p++) {
        bool upper = *p >= 'A' && *p <= 'Z';
        if (upper && p != name)
            to[n++] = '_';
        to[n++] = (char)(upper ? *p - 'A' + 'a' : *p);
    }
    to[n] = 0;
}

/* Releases served these counters with "_total" twice, and dashboards were built on that. */
static bool has_old_name(int metric)
{
    return metric == RW_METRIC_SEARCHES_TOTAL || metric == RW_METRIC_SEARCH_SCANNED ||
           metric == RW_METRIC_SEARCH_CACHE_HITS || metric == RW_METRIC_SEARCH_CACHE_MISSES ||
           metric == RW_METRIC_COLD_COPIED_BYTES;
}

static void render_words(struct rw_metrics_text *t, const struct rw_metrics *m)
{
    for (int i = 0; i < RW_METRIC_COUNT; i++) {
        const struct rw_metric_row *r = &rw_metric_rows[i];
        /* OpenMetrics forbids a sample x_total beside the released family x_total. */
        if (t->openmetrics && has_old_name(i))
            continue;
        if (rw_metric_begins_family(r))
            rw_metrics_head(t, r->name, r->help, r->kind);
        rw_buf_printf(t->out, "%s%s%s%s%s %" PRId64 "\n", r->name,
                      r->kind == RW_COUNTER ? "_total" : "", r->label ? "{" : "",
                      r->label ? r->label : "", r->label ? "}" : "", m->words[i]);
    }
}

static void render_old_names(struct rw_metrics_text *t, const struct rw_metrics *m)
{
    for (int i = 0; i < RW_METRIC_COUNT; i++) {
        if (!has_old_name(i))
            continue;
        char name[96];
        (void)snprintf(name, sizeof(name), "%s_total", rw_metric_rows[i].name);
        rw_metrics_head(t, name, rw_metric_rows[i].help, RW_COUNTER);
        rw_buf_printf(t->out, "%s_total %" PRId64 "\n", name, m->words[i]);
    }
}

static void render_requests(struct rw_metrics_text *t, const struct rw_metrics *m)
{
    const char *name = begin_family(t, RW_SCRAPED_REQUEST_LATENCY);
    char api[64], labels[96];
    for (int16_t key = 0; key < RW_METRICS_APIS; key++) {
        if (rw_hist_count(&m->latency[key]) == 0)
            continue;
        request_label(key, api, sizeof(api));
        snprintf(labels, sizeof(labels), "rollway_request=\"%s\"", api);
        hist_lines(t, name, labels, &m->latency[key]);
    }
    name = begin_family(t, RW_SCRAPED_REQUEST_ERRORS);
    for (uint32_t i = 0; i < m->n_errors; i++) {
        request_label(m->errors[i].api_key, api, sizeof(api));
        rw_buf_printf(t->out, "%s_total{rollway_request=\"%s\",rollway_error=\"%s\"} %" PRIu64 "\n",
                      name, api, rw_kerr_name(m->errors[i].error), m->errors[i].count);
    }
    name = begin_family(t, RW_SCRAPED_FLUSH_LATENCY);
    hist_lines(t, name, "", &m->flush);
}

static void topic_line(struct rw_metrics_text *t, const char *metric, const char *topic,
                       const char *request, uint64_t v)
{
    rw_buf_printf(t->out, "%s_total{rollway_namespace=\"kafka\",rollway_topic=\"", metric);
    rw_metrics_escaped(t->out, topic);
    rw_buf_add_str(t->out, "\"");
    if (request)
        rw_buf_printf(t->out, ",rollway_request=\"%s\"", request);
    rw_buf_printf(t->out, "} %" PRIu64 "\n", v);
}

static void render_topics(struct rw_metrics_text *t, const struct rw_metrics *m)
{
    const char *name = begin_family(t, RW_SCRAPED_TOPIC_BYTES);
    for (int i = 0; i < RW_METRICS_TOPIC_CHAINS; i++)
        RW_LIST_EACH (it, &m->topics[i]) {
            const struct rw_topic_metrics *topic = RW_CONTAINER(it, struct rw_topic_metrics, link);
            topic_line(t, name, topic->name, "produce", topic->produce_bytes);
            topic_line(t, name, topic->name, "consume", topic->fetch_bytes);
        }
    name = begin_family(t, RW_SCRAPED_TOPIC_RECORDS);
    for (int i = 0; i < RW_METRICS_TOPIC_CHAINS; i++)
        RW_LIST_EACH (it, &m->topics[i]) {
            const struct rw_topic_metrics *topic = RW_CONTAINER(it, struct rw_topic_metrics, link);
            topic_line(t, name, topic->name, NULL, topic->records);
        }
}

static void gauge(struct rw_metrics_text *t, enum rw_scraped_metric metric, uint64_t v)
{
    const char *name = begin_family(t, metric);
    rw_buf_printf(t->out, "%s %" PRIu64 "\n", name, v);
}

static void render_troubles(struct rw_metrics_text *t, const int32_t *counts)
{
    const char *name = begin_family(t, RW_SCRAPED_TROUBLES);
    for (int i = 0; i < RW_TROUBLE_COUNT; i++)
        rw_buf_printf(t->out, "%s{rollway_cause=\"%s\"} %" PRId32 "\n", name,
                      rw_trouble_causes[i].name, counts[i]);
}

static void render_host(struct rw_metrics_text *t, const struct rw_metrics_host *host)
{
    const char *name = begin_family(t, RW_SCRAPED_UPTIME);
    rw_buf_printf(t->out, "%s_total %.3f\n", name, (double)host->uptime_ms / 1e3);
    name = begin_family(t, RW_SCRAPED_BUILD);
    rw_buf_printf(t->out, "%s{rollway_version=\"%s\"} 1\n", name, host->version);
    if (host->troubles)
        render_troubles(t, host->troubles);
    if (host->disk_total) {
        gauge(t, RW_SCRAPED_DISK_TOTAL, host->disk_total);
        gauge(t, RW_SCRAPED_DISK_FREE, host->disk_free);
    }
    if (host->memory_resident)
        gauge(t, RW_SCRAPED_MEMORY_RESIDENT, host->memory_resident);
}

/* As every exporter names them. */
static void render_process(struct rw_metrics_text *t, const struct rw_metrics_host *host)
{
    const struct {
        enum rw_scraped_metric metric;
        uint64_t value;
    } gauges[] = {
        {RW_SCRAPED_PROCESS_RESIDENT, host->memory_resident},
        {RW_SCRAPED_PROCESS_VIRTUAL, host->memory_virtual},
        {RW_SCRAPED_PROCESS_FILES, host->open_files},
        {RW_SCRAPED_PROCESS_FILES_MAX, host->open_files_max},
    };
    for (size_t i = 0; i < RW_COUNT(gauges); i++)
        if (gauges[i].value)
            gauge(t, gauges[i].metric, gauges[i].value);
    if (host->cpu_seconds >= 0) {
        const char *name = begin_family(t, RW_SCRAPED_PROCESS_CPU);
        rw_buf_printf(t->out, "%s_total %.2f\n", name, host->cpu_seconds);
    }
    if (host->started_ms > 0) {
        const char *name = begin_family(t, RW_SCRAPED_PROCESS_START);
        rw_buf_printf(t->out, "%s %.3f\n", name, (double)host->started_ms / 1e3);
    }
}

static void render_own(struct rw_metrics_text *t, const struct rw_metrics *sum,
                       const struct rw_metrics_host *host, bool partitions)
{
    render_host(t, host);
    render_words(t, sum);
    render_old_names(t, sum);
    render_requests(t, sum);
    render_topics(t, sum);
    rw_metrics_render_prefixes(t, sum);
    rw_metrics_render_users(t, sum);
    if (partitions)
        rw_metrics_render_partitions(t, sum);
    const char *name = begin_family(t, RW_SCRAPED_DROPPED);
    rw_buf_printf(t->out, "%s_total %" PRIu64 "\n", name,
                  sum->errors_uncounted + sum->rows_dropped);
}

void rw_metrics_render_host(struct rw_buf *out, const struct rw_metrics_host *host,
                            bool openmetrics)
{
    struct rw_metrics_text t = {out, openmetrics};
    render_host(&t, host);
    render_process(&t, host);
    if (openmetrics)
        rw_buf_add_str(out, "# EOF\n");
}

void rw_metrics_render(struct rw_buf *out, struct rw_metrics *sum,
                       const struct rw_metrics_host *host, enum rw_metrics_form form,
                       bool openmetrics)
{
    struct rw_metrics_text t = {out, openmetrics};
    rw_metrics_sort(sum);
    rw_metrics_render_groups(&t, sum, form);
    if (form == RW_METRICS_KAFKA)
        rw_metrics_render_kafka(&t, sum);
    else
        render_own(&t, sum, host, form == RW_METRICS_OWN_PARTITIONS);
    render_process(&t, host);
    if (openmetrics)
        rw_buf_add_str(out, "# EOF\n");
}
