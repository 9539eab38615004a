/*
 * Lends the batches of a round to the spool's shipper, which sends and retries them. Before each
 * retry the shipper calls settle_batches(), which takes out those that must not be sent again.
 */
#include "cli/ship/shipment.h"

#include <inttypes.h>
#include "base/mem.h"
#include "base/order.h"
#include "base/out_of_memory.h"
#include "os/os.h"
#include "wire/produce_error.h"

enum {
    RETRY_MAX_US = 2 * 1000 * 1000,
    PATIENCE_US = RW_CLI_TIMEOUT_MS * 1000, /* with an outage, unless it follows the log */
    GRACE_US = 5 * 1000 * 1000              /* for the responses that a signal finds under way */
};

/* ---- what becomes of a batch ---- */

static bool is_acknowledged(const struct rw_ship_batch *b)
{
    return b->lane.at.acked == b->lane.ready;
}

static void take_stored(struct rw_shipment *s, int32_t partition)
{
    struct rw_ship_partition *p = &s->progress.partitions[partition];
    struct rw_ship_batch *b = &s->round.batches[partition];
    p->next = p->end;
    p->sequence = rw_sequence_add(p->sequence, b->builder.count);
    p->earliest += b->builder.count;
    s->shipped += b->builder.count;
    b->state = RW_SHIP_IDLE;
    b->lane.ready = b->lane.at.acked;
}

/* Its records go into a later round. */
static void withdraw(struct rw_shipment *s, int32_t partition)
{
    struct rw_ship_batch *b = &s->round.batches[partition];
    s->progress.partitions[partition].end = s->progress.partitions[partition].next;
    b->state = RW_SHIP_IDLE;
    b->lane.ready = b->lane.at.acked;
}

static int fail_unknown(struct rw_shipment *s, int32_t partition, const char *why,
                        struct rw_client_err *err)
{
    const struct rw_ship_partition *p = &s->progress.partitions[partition];
    s->exit_code = RW_EXIT_UNHEALTHY;
    rw_client_fail(err, RW_E_BROKER,
                   "cannot tell whether partition %d of %s has its records from offsets %" PRId64
                   " to %" PRId64 " of %s: %s",
                   partition, s->topic, p->next, p->end - 1, s->dir, why);
    rw_client_hint(err,
                   "run this command once with --reset-to committed, which may duplicate records, "
                   "or with --reset-to %" PRId64 ", which may lose them",
                   rw_ship_progress_high(&s->progress));
    return RW_E_BROKER;
}

static int settle_doubt(struct rw_shipment *s, int32_t partition, struct rw_client_err *err)
{
    const int64_t earliest = s->progress.partitions[partition].earliest;
    enum rw_ship_finding finding;
    const int rc = rw_ship_read_back(s, partition, &finding, err);
    if (rc)
        return rc;
    if (finding == RW_SHIP_DELETED)
        return fail_unknown(s, partition,
                            "the topic has deleted records since they were sent, and the broker "
                            "does not know their producer",
                            err);
    if (finding == RW_SHIP_DENIED)
        return fail_unknown(s, partition,
                            "their producer id may have expired; with permission to read the "
                            "topic, this command would look for them",
                            err);
    if (finding == RW_SHIP_FOUND)
        take_stored(s, partition);
    else
        s->round.batches[partition].state =
            finding == RW_SHIP_ABSENT ? RW_SHIP_PLANNED : RW_SHIP_UNSURE;
    /* The partition has lost its end, and the next process has to search from lower down. */
    if (s->progress.partitions[partition].earliest < earliest && rw_ship_save(s)) {
        *err = s->err;
        s->progress.partitions[partition].earliest = earliest;
        return err->code;
    }
    return RW_OK;
}

/* Smaller batches narrow a rejection down to one record. */
static int settle_rejection(struct rw_shipment *s, int32_t partition, struct rw_client_err *err)
{
    struct rw_ship_partition *p = &s->progress.partitions[partition];
    const struct rw_ship_batch *b = &s->round.batches[partition];
    const struct rw_lg_flight *f = &b->flight;
    const bool is_too_large = rw_produce_is_too_large(f->refused);
    char what[RW_SHIP_TOPIC_BYTES + 64];
    withdraw(s, partition);
    if (b->builder.count > 1) {
        if (is_too_large)
            s->round.bytes_max = rw_builder_size(&b->builder) / 2;
        s->round.records_max = b->builder.count / 2;
        return RW_OK;
    }
    snprintf(what, sizeof(what), "topic %s rejects the record at offset %" PRId64, s->topic,
             b->first);
    const int rc = rw_client_fail_kafka(err, f->refused, f->refusal, rw_str(f->refusal).n, what);
    if (s->skips_bad_records) {
        rw_cli_note(s->cli, "skipped: %s", err->text);
        p->next = p->end = b->first + 1;
        return RW_OK;
    }
    s->exit_code = RW_EXIT_FAILED;
    rw_client_hint(err, "%s; --on-error skip leaves such records out",
                   is_too_large ? "raise the topic's max.message.bytes"
                                : "change the topic's settings so that it accepts the record");
    return rc;
}

static int settle_batch(struct rw_shipment *s, int32_t partition, struct rw_client_err *err)
{
    const struct rw_ship_batch *b = &s->round.batches[partition];
    /* The shipper drops a producer id whose sequence number the broker does not accept. */
    const bool has_lost_identity = b->lane.at.producer_id == RW_NO_PRODUCER_ID;
    if (b->state == RW_SHIP_IDLE || is_acknowledged(b))
        return RW_OK;
    if (!b->flight.refused && !has_lost_identity)
        return b->flight.doubtful ? settle_doubt(s, partition, err) : RW_OK;
    if (b->state == RW_SHIP_UNSURE)
        return fail_unknown(s, partition, "they cannot be read back, and a retry was rejected",
                            err);
    if (b->flight.refused)
        return settle_rejection(s, partition, err);
    s->delivery.has_own_identity = false;
    withdraw(s, partition);
    return RW_OK;
}

static int settle_batches(void *shipment, struct rw_client_err *err)
{
    struct rw_shipment *s = shipment;
    int rc = rw_ship_destination_check(s, err);
    for (int32_t i = 0; i < s->round.n && !rc; i++)
        rc = settle_batch(s, i, err);
    if (!rc && rw_ship_round_is_outdated(s))
        return rw_client_fail(err, RW_E_FENCED, "the batches have to be built again");
    return rc;
}

/* ---- waiting and giving up ---- */

static int64_t now_us(void)
{
    return rw_mono_us(rw_os_env()->clock);
}

/* A round that ends in order leaves nothing in doubt. */
static bool is_canceled(void *delivery)
{
    struct rw_ship_delivery *d = delivery;
    if (!rw_cli_interrupted())
        return false;
    if (!d->interrupted_us)
        d->interrupted_us = now_us();
    return !d->is_sending || d->failing_us || now_us() - d->interrupted_us > GRACE_US;
}

static bool may_retry(const struct rw_shipment *s, const struct rw_client_err *err)
{
    const struct rw_ship_delivery *d = &s->delivery;
    const bool is_lasting = err->code == RW_E_AUTH || err->code == RW_E_UNSUPPORTED ||
                            err->code == RW_E_FENCED || err->code == RW_E_CANCELED ||
                            (rw_produce_outcome(err->kafka) == RW_PRODUCE_REFUSED &&
                             err->kafka != RW_KERR_OFFSET_OUT_OF_RANGE);
    if (s->exit_code || is_lasting || now_us() >= d->shipper.cluster->deadline_us)
        return false;
    return s->follows || (s->destination.topic && err->code != RW_E_NOT_FOUND &&
                          (!d->failing_us || now_us() - d->failing_us < PATIENCE_US));
}

/* Handles the shipper's last failure, if there is a new one. */
static int take_failure(struct rw_shipment *s)
{
    struct rw_ship_delivery *d = &s->delivery;
    const struct rw_client_err *failure = &d->shipper.failure;
    if (d->failures == d->shipper.counts.failures)
        return RW_OK;
    d->failures = d->shipper.counts.failures;
    if (!may_retry(s, failure)) {
        s->err = *failure;
        if (!s->exit_code && failure->code == RW_E_CORRUPT) /* a response, not the log */
            s->exit_code = RW_EXIT_FAILED;
        return failure->code;
    }
    if (!d->failing_us) {
        d->failing_us = now_us();
        rw_cli_note(s->cli, "%s; retrying", failure->text);
    }
    return RW_OK;
}

static void take_success(struct rw_shipment *s)
{
    if (s->delivery.failing_us)
        rw_cli_note(s->cli, "shipping to %s continues", s->topic);
    s->delivery.failing_us = 0;
    rw_lg_breaker_succeeded(&s->delivery.shipper.breaker);
}

static int pause_for(struct rw_ship_delivery *d, int64_t us)
{
    size_t unused;
    const int rc = us > 0 ? rw_dial_wait(d->shipper.dialer, NULL, 0, us, &unused) : RW_OK;
    return rc == RW_E_CANCELED || is_canceled(d) ? RW_E_CANCELED : RW_OK;
}

/* ---- a round ---- */

void rw_ship_delivery_init(struct rw_shipment *s, struct rw_cli_client *client)
{
    struct rw_ship_delivery *d = &s->delivery;
    const int64_t timeout_us = client->cluster->options.request_timeout_us;
    const struct rw_lg_ship_options options = {.target = RW_LG_BY_NUMBER,
                                               .acks = -1,
                                               .request_timeout_us = timeout_us,
                                               .breaker_failures = INT32_MAX,
                                               .retry_max_us = RETRY_MAX_US,
                                               .cluster = client->cluster,
                                               .prepare = settle_batches,
                                               .prepare_arg = s};
    client->dialer.canceled = is_canceled;
    client->dialer.canceled_arg = d;
    d->spool.lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    rw_assert_allocated(rw_lg_ship_init(&d->shipper, rw_os_env(), &client->dialer, &options));
}

void rw_ship_delivery_deinit(struct rw_ship_delivery *d)
{
    rw_free(d->shipper.lent);
    rw_lg_ship_deinit(&d->shipper);
}

static int try_connect(struct rw_shipment *s, struct rw_client_err *err)
{
    struct rw_ship_progress *p = &s->progress;
    if (rw_ship_progress_is_in_doubt(p))
        return rw_ship_destination_check(s, err);
    int rc = rw_ship_destination_survey(s, err);
    if (rc || s->delivery.has_own_identity)
        return rc;
    rc = rw_lg_ship_ask_identity(&s->delivery.shipper, &p->producer_id, &p->producer_epoch, err);
    for (int32_t i = 0; i < p->n && !rc; i++)
        p->partitions[i].sequence = 0;
    s->delivery.has_own_identity = !rc;
    return rc;
}

int rw_ship_connect(struct rw_shipment *s)
{
    struct rw_ship_delivery *d = &s->delivery;
    struct rw_client_err err = {0};
    while ((err.code = try_connect(s, &err)) != RW_OK) {
        rw_lg_ship_failed(&d->shipper, &err);
        int rc = take_failure(s);
        if (!rc)
            rc = pause_for(d, d->shipper.breaker.retry_us - now_us());
        if (rc)
            return rc;
    }
    take_success(s);
    return RW_OK;
}

static void lend_lanes(struct rw_shipment *s, bool is_retry)
{
    struct rw_lg_ship *shipper = &s->delivery.shipper;
    const struct rw_ship_progress *p = &s->progress;
    shipper->lent = rw_realloc_array(shipper->lent, (size_t)p->n, sizeof(struct rw_lg_lane *));
    shipper->n_lent = 0;
    shipper->stale |= is_retry;
    for (int32_t i = 0; i < p->n; i++) {
        struct rw_ship_batch *b = &s->round.batches[i];
        if (b->state == RW_SHIP_IDLE)
            continue;
        b->flight = (struct rw_lg_flight){.doubtful = is_retry};
        b->lane.spool = &s->delivery.spool;
        b->lane.flight = &b->flight;
        b->lane.ready = b->builder.count;
        b->lane.at = (struct rw_lg_shipped){.producer_id = p->producer_id,
                                            .epoch = p->producer_epoch,
                                            .base = -(int64_t)p->partitions[i].sequence,
                                            .partition = i};
        snprintf(b->lane.topic, sizeof(b->lane.topic), "%s", s->topic);
        shipper->lent[shipper->n_lent++] = &b->lane;
    }
}

static int run_shipper(struct rw_shipment *s)
{
    struct rw_ship_delivery *d = &s->delivery;
    int rc = RW_OK;
    for (int64_t us; !rc && (us = rw_lg_ship_step(&d->shipper)) >= 0;) {
        rc = take_failure(s);
        if (!rc)
            rc = pause_for(d, us);
        if (!rc && now_us() >= d->shipper.cluster->deadline_us)
            rc = rw_client_fail(&s->err, RW_E_TIMEOUT, "the timeout expired");
    }
    return rc;
}

int rw_ship_deliver(struct rw_shipment *s, bool is_retry)
{
    struct rw_ship_round *round = &s->round;
    /* It grows back, unless this round is rejected too. */
    round->records_max = (int32_t)rw_min(2 * (int64_t)round->records_max, INT32_MAX);
    lend_lanes(s, is_retry);
    s->delivery.is_sending = true;
    const int rc = run_shipper(s);
    s->delivery.is_sending = false;
    s->delivery.shipper.n_lent = 0;
    for (int32_t i = 0; i < round->n; i++)
        if (round->batches[i].state != RW_SHIP_IDLE && is_acknowledged(&round->batches[i]))
            take_stored(s, i);
    if (!rc)
        take_success(s);
    return rc;
}
