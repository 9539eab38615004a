/* What the transaction machine needs from the broker: settings, its markers sent, metrics. */
#include "broker/coordinator/transactions.h"

#include <stdio.h>
#include "base/mem.h"
#include "broker/metrics/metrics.h"
#include "wire/error.h"

/* Beyond the longest time-out, as Kafka's PartitionsWithLateTransactionsCount. */
enum { LATE_AFTER_MS = 5 * 60 * 1000 };

void rw_txn_cell_configure(struct rw_machine *m, const struct rw_config *config)
{
    const struct rw_broker_config *c = rw_config_broker(config);
    rw_txn_configure(m, &(struct rw_txn_settings){.timeout_max_ms = c->txn_timeout_max_ms,
                                                  .timeout_check_ms = c->txn_timeout_check_ms,
                                                  .id_expiry_ms = c->txn_id_expiry_ms,
                                                  .expiry_check_ms = c->txn_expiry_check_ms});
}

/* ---- one attempt to write a transaction's markers ---- */

struct attempt {
    struct rw_shard *shard;
    struct rw_txn_markers *markers;
    size_t pending;
    struct rw_cell_ask report;
    struct rw_marker_write writes[];
};

static void warn_about(struct rw_shard *s, const struct rw_txn_producer *p, const char *what)
{
    char id[256];
    (void)snprintf(id, sizeof(id), "%.*s", p->transactional_id.n, p->transactional_id.p);
    rw_diag(s->env->diag, RW_WARN, "txn", what, rw_kv_str("transactional_id", id),
            rw_kv_int("producer_id", p->id));
}

/* A report that fails is not repeated: the machine makes another attempt. */
static void free_attempt(struct rw_cell_ask *report)
{
    struct attempt *attempt = RW_CONTAINER(report, struct attempt, report);
    rw_free(attempt->markers);
    rw_free(attempt);
}

static void report_attempt(struct attempt *attempt)
{
    const struct rw_str id = attempt->markers->producer.transactional_id;
    attempt->report =
        (struct rw_cell_ask){.ask = {.decide = rw_txn_markers_attempted, .in = attempt->markers},
                             .kind = RW_COORDINATOR_TXN,
                             .index = rw_cell_index(attempt->shard, RW_COORDINATOR_TXN, id),
                             .done = free_attempt};
    rw_cell_ask(attempt->shard, &attempt->report);
}

static void marker_finished(struct rw_marker_write *w)
{
    struct attempt *attempt = w->arg;
    struct rw_txn_target *target = &attempt->markers->targets[w - attempt->writes];
    const bool fenced = w->error == RW_KERR_INVALID_PRODUCER_EPOCH ||
                        w->error == RW_KERR_TRANSACTION_COORDINATOR_FENCED;
    /* A coordinator's image has all partitions that were ever added to its transactions: it is no
     * older than the record that made this broker the leader. */
    target->settled = !w->error || fenced || w->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (!target->settled)
        rw_metric_add(attempt->shard->metrics, RW_METRIC_TXN_MARKER_RETRIES, 1);
    if (fenced)
        warn_about(attempt->shard, &attempt->markers->producer,
                   "a partition refused a marker as outdated; see rollway txn find-hanging");
    if (--attempt->pending == 0)
        report_attempt(attempt);
}

void rw_txn_cell_effect(struct rw_shard *s, struct rw_effect *take_effect)
{
    struct rw_txn_markers *k = RW_CONTAINER(take_effect, struct rw_txn_markers, effect);
    if (k->timed_out)
        warn_about(s, &k->producer, "a transaction has timed out and is aborted");
    struct attempt *attempt = rw_zalloc(sizeof(*attempt) + k->n * sizeof(attempt->writes[0]));
    if (!attempt) { /* the machine tries again when it gets no report */
        rw_free(k);
        return;
    }
    attempt->shard = s;
    attempt->markers = k;
    attempt->pending = k->n;
    for (size_t i = 0; i < k->n; i++) {
        struct rw_marker_write *w = &attempt->writes[i];
        w->marker = (struct rw_txn_marker){k->producer.id, k->producer.epoch, k->coordinator_epoch,
                                           k->commit,      k->raises_epoch,   k->effect.offset};
        w->done = marker_finished;
        w->arg = attempt;
        rw_marker_send(s, k->targets[i].partition, w);
    }
    if (k->n == 0)
        report_attempt(attempt);
}

/* ---- metrics ---- */

void rw_txn_measure(struct rw_shard *s, struct rw_metrics *sum)
{
    const struct rw_machine *m;
    for (size_t at = 0; (m = rw_cells_next(s, RW_COORDINATOR_TXN, &at));) {
        const struct rw_txn_counts counts = rw_txn_count(m);
        rw_metric_add(sum, RW_METRIC_TXN_IDS, counts.ids);
        rw_metric_add(sum, RW_METRIC_TXN_OPEN, counts.open);
        rw_metric_add(sum, RW_METRIC_TXN_COMMITTED, counts.committed);
        rw_metric_add(sum, RW_METRIC_TXN_ABORTED, counts.aborted);
        rw_metric_add(sum, RW_METRIC_TXN_TIMED_OUT, counts.timed_out);
    }
    const int64_t late_ms =
        rw_shard_wall_ms(s) - rw_config_broker(s->config)->txn_timeout_max_ms - LATE_AFTER_MS;
    const struct rw_partition *p;
    for (size_t at = 0; s->partitions && (p = rw_partitions_next(s, &at));) {
        const struct rw_producer *oldest = p->log ? rw_log_producers(p->log)->oldest_txn : NULL;
        if (oldest && oldest->last_seen_ms < late_ms)
            rw_metric_add(sum, RW_METRIC_TXN_LATE_PARTITIONS, 1);
    }
}
