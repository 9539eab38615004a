/* Members and lag of consumer groups, under our names and under those of kafka_exporter. */
#include <inttypes.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/metrics/metrics_private.h"
#include "wire/offsets.h"

static int add_position(struct rw_position_rows *to, struct rw_position_row row)
{
    struct rw_position_row *grown = rw_array_grow(to->rows, to->n, &to->cap, sizeof(row));
    if (!grown)
        return RW_E_NOMEM;
    to->rows = grown;
    to->rows[to->n++] = row;
    return RW_OK;
}

int rw_metrics_group(struct rw_metrics *sum, struct rw_group_row row)
{
    struct rw_group_rows *all = &sum->groups;
    row.id = rw_arena_str(&sum->names, row.id).p;
    row.first = all->commits.n;
    struct rw_group_row *grown =
        row.id ? rw_array_grow(all->rows, all->n, &all->cap, sizeof(row)) : NULL;
    if (!grown)
        return RW_E_NOMEM;
    all->rows = grown;
    all->rows[all->n++] = row;
    return RW_OK;
}

int rw_metrics_commit(struct rw_metrics *sum, struct rw_position_row row)
{
    row.topic = rw_arena_str(&sum->names, row.topic).p;
    row.lag = row.lag_seconds = -1;
    if (!row.topic || add_position(&sum->groups.commits, row))
        return RW_E_NOMEM;
    sum->groups.rows[sum->groups.n - 1].n++;
    return RW_OK;
}

/* ---- lag ---- */

/* A queue counts its expired records itself. */
int64_t rw_position_measure(struct rw_position_row *c, int64_t start, int64_t end)
{
    const int64_t readable = rw_lag(c->offset, start, end);
    c->deleted = readable < 0 || c->is_of_queue ? 0 : rw_lag_deleted(c->offset, start);
    c->lag = readable + c->deleted;
    return readable;
}

static int order_positions(const void *a, const void *b)
{
    const struct rw_position_row *x = a, *y = b;
    int order = memcmp(&x->topic_id, &y->topic_id, sizeof(x->topic_id));
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static int64_t count_committed_topics(const struct rw_position_row *sorted, size_t n)
{
    const struct rw_position_row *last = NULL;
    int64_t topics = 0;
    for (size_t i = 0; i < n; i++)
        if (sorted[i].offset >= 0) {
            topics += !last || !rw_uuid_eq(sorted[i].topic_id, last->topic_id);
            last = &sorted[i];
        }
    return topics;
}

static void sum_up_group(const struct rw_group_rows *all, struct rw_group_row *g)
{
    struct rw_position_row *first = g->n ? &all->commits.rows[g->first] : NULL;
    bool lacks_times = g->n == 0, lacks_records = g->n == 0;
    if (g->n > 1)
        qsort(first, g->n, sizeof(*first), order_positions);
    g->topics = count_committed_topics(first, g->n);
    for (struct rw_position_row *c = first; c && c < first + g->n; c++) {
        if (g->topics == 0) /* it may be one that never commits */
            c->lag = c->lag_seconds = -1;
        g->lag_sum += c->lag > 0 ? c->lag : 0;
        g->deleted += c->deleted;
        g->lag_max = c->lag > g->lag_max ? c->lag : g->lag_max;
        g->lag_seconds = c->lag_seconds > g->lag_seconds ? c->lag_seconds : g->lag_seconds;
        g->committed_ms = rw_max(g->committed_ms, c->committed_ms);
        lacks_records |= c->lag < 0;
        lacks_times |= c->lag_seconds < 0;
    }
    if (lacks_records) /* a part of it would pass for the whole */
        g->lag_sum = g->lag_max = -1;
    if (lacks_times && g->lag_seconds == 0) /* it would look caught up */
        g->lag_seconds = -1;
}

/* A consumer that assigns partitions to itself is no member, but it commits. */
static int order_living_first(const void *a, const void *b)
{
    const struct rw_group_row *x = a, *y = b;
    if ((x->members > 0) != (y->members > 0))
        return x->members > 0 ? -1 : 1;
    if (x->members == 0 && x->committed_ms != y->committed_ms)
        return x->committed_ms > y->committed_ms ? -1 : 1;
    return strcmp(x->id, y->id);
}

void rw_metrics_sum_up_groups(struct rw_metrics *sum)
{
    for (size_t i = 0; i < sum->groups.n; i++)
        sum_up_group(&sum->groups, &sum->groups.rows[i]);
    if (sum->groups.n > 1)
        qsort(sum->groups.rows, sum->groups.n, sizeof(*sum->groups.rows), order_living_first);
}

/* ---- text ---- */

enum scope { GROUP, TOPIC, PARTITION };

static const struct gauge {
    const struct rw_metric_row *metric;
    enum scope scope;
    size_t field; /* an int64_t in the row of the group, or else of the commit */
} gauges[] = {
#define EXPORTER(called, text) (&(const struct rw_metric_row){.name = (called), .help = (text)})
#define OF_GROUP(f)            GROUP, offsetof(struct rw_group_row, f)
#define OF_COMMIT(f)           offsetof(struct rw_position_row, f)
    {&rw_metric_rows[RW_SCRAPED_GROUP_MEMBERS], OF_GROUP(members)},
    {&rw_metric_rows[RW_SCRAPED_GROUP_TOPICS], OF_GROUP(topics)},
    {&rw_metric_rows[RW_SCRAPED_GROUP_GENERATION], OF_GROUP(generation)},
    {&rw_metric_rows[RW_SCRAPED_GROUP_REBALANCING], OF_GROUP(rebalancing)},
    {&rw_metric_rows[RW_SCRAPED_GROUP_LAG], OF_GROUP(lag_sum)},
    {&rw_metric_rows[RW_SCRAPED_GROUP_LAG_MAX], OF_GROUP(lag_max)},
    {&rw_metric_rows[RW_SCRAPED_GROUP_LAG_SECONDS], OF_GROUP(lag_seconds)},
    {&rw_metric_rows[RW_SCRAPED_GROUP_DELETED], OF_GROUP(deleted)},
    {&rw_metric_rows[RW_SCRAPED_COMMIT_OFFSET], PARTITION, OF_COMMIT(offset)},
    {&rw_metric_rows[RW_SCRAPED_COMMIT_LAG], PARTITION, OF_COMMIT(lag)},
    {&rw_metric_rows[RW_SCRAPED_COMMIT_LAG_SECONDS], PARTITION, OF_COMMIT(lag_seconds)},
    {EXPORTER("kafka_consumergroup_members", "Members of the group."), OF_GROUP(members)},
    {EXPORTER("kafka_consumergroup_current_offset", "Committed offset."), PARTITION,
     OF_COMMIT(offset)},
    {EXPORTER("kafka_consumergroup_current_offset_sum", "Sum over the topic."), TOPIC,
     OF_COMMIT(offset)},
    {EXPORTER("kafka_consumergroup_lag", "Consumer lag in records."), PARTITION, OF_COMMIT(lag)},
    {EXPORTER("kafka_consumergroup_lag_sum", "Sum over the topic."), TOPIC, OF_COMMIT(lag)},
};

static bool is_exporters(const struct gauge *gauge)
{
    return strncmp(gauge->metric->name, "kafka_", 6) == 0;
}

static int64_t value_of(const struct gauge *gauge, const void *row)
{
    return *(const int64_t *)((const char *)row + gauge->field);
}

static void write_sample(struct rw_buf *out, const struct gauge *gauge, const char *group,
                         const struct rw_position_row *c, double value)
{
    const char *prefix = is_exporters(gauge) ? "" : "rollway_";
    rw_buf_printf(out, "%s{%sgroup=\"", gauge->metric->name,
                  is_exporters(gauge) ? "consumer" : prefix);
    rw_metrics_escaped(out, group);
    if (gauge->scope != GROUP)
        rw_buf_printf(out, "\",%stopic=\"%s", prefix, c->topic);
    if (gauge->scope == PARTITION)
        rw_buf_printf(out, "\",%spartition=\"%" PRId32, prefix, c->partition);
    rw_buf_printf(out, "\"} %.0f\n", value);
}

static void write_group(struct rw_buf *out, const struct gauge *gauge,
                        const struct rw_group_rows *all, const struct rw_group_row *g,
                        size_t commits_before)
{
    double sum = 0;
    bool has_sum = false;
    if (gauge->scope == GROUP) {
        if (value_of(gauge, g) >= 0)
            write_sample(out, gauge, g->id, NULL, (double)value_of(gauge, g));
        return;
    }
    for (size_t i = g->first; i < g->first + g->n; i++) {
        const struct rw_position_row *c = &all->commits.rows[i];
        const int64_t value = value_of(gauge, c);
        if (value >= 0 || gauge->field != OF_COMMIT(offset)) { /* no commit adds nothing */
            sum = value < 0 || sum < 0 ? -1 : sum + (double)value;
            has_sum = true;
        }
        if (gauge->scope == PARTITION && value >= 0 && c->offset >= 0 &&
            commits_before + (i - g->first) < RW_METRICS_PARTITIONS_MAX)
            write_sample(out, gauge, g->id, c, (double)value);
        if (gauge->scope == TOPIC &&
            (i + 1 == g->first + g->n || !rw_uuid_eq(c->topic_id, c[1].topic_id))) {
            if (has_sum && sum >= 0)
                write_sample(out, gauge, g->id, c, sum);
            sum = 0;
            has_sum = false;
        }
    }
}

void rw_metrics_render_groups(struct rw_metrics_text *t, struct rw_metrics *sum,
                              enum rw_metrics_form form)
{
    const struct rw_group_rows *all = &sum->groups;
    if (all->n == 0)
        return;
    rw_metrics_sum_up_groups(sum);
    if (form != RW_METRICS_OWN && all->commits.n > RW_METRICS_PARTITIONS_MAX)
        sum->rows_dropped += all->commits.n - RW_METRICS_PARTITIONS_MAX;
    for (const struct gauge *gauge = gauges; gauge < gauges + RW_COUNT(gauges); gauge++) {
        if (is_exporters(gauge) != (form == RW_METRICS_KAFKA) ||
            (form == RW_METRICS_OWN && gauge->scope != GROUP))
            continue;
        rw_metrics_head(t, gauge->metric->name, gauge->metric->help, RW_GAUGE);
        for (size_t i = 0, commits = 0; i < all->n; commits += all->rows[i++].n)
            write_group(t->out, gauge, all, &all->rows[i], commits);
    }
}
