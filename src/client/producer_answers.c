/*
 * The producer: what becomes of a batch that was sent.
 *
 * Three things may be known of it. It is stored: reported and freed. It is surely not stored: tried
 * again, also under another identity, or given up. Or nobody knows (`unknown`): no answer came, or
 * one that may have been given after the append. Such a batch is only ever sent again under the
 * identity and the sequence number that it had, so that the broker can tell a repetition.
 *
 * OUT_OF_ORDER_SEQUENCE_NUMBER for the first in line is no answer for an unknown batch: the broker
 * may have stored it and remember only younger ones (after a clean restart it knows one batch for
 * each producer). It is `doubted`, and the unknown ones behind it are asked for: a sequence number
 * is only ever taken after the one before it, so that if one of them is stored, all before it are.
 * Doubted batches are always the first of their queue.
 */
#include "base/json.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "client/produce_rows.h"
#include "client/producer_private.h"
#include "wire/produce_error.h"

#define SHOWN_MAX 40 /* bytes of a record that is named */
#define ANSWER_MIN_US                                                                              \
    1000000 /* an answer has this long, also when the time of its batch is over                    \
             */

void rw_producer_give_up_late(struct rw_client_producer *p, struct batch *b)
{
    struct rw_client_err err;
    const struct rw_client_err *why = b->part->why.text[0] ? &b->part->why : &p->last_err;
    rw_client_fail(&err, RW_E_TIMEOUT,
                   "writing to %s, partition %d: not acknowledged in time%s%s%s",
                   b->part->topic->name, b->part->index,
                   may_be_stored(b) ? ", it may or may not be stored" : "",
                   why->text[0] ? ": " : "", why->text);
    err.kafka = why->kafka;
    rw_producer_finish(p, b, -1, RW_E_TIMEOUT, &err);
}

/* A batch comes back: try again, or give it up. */
static void came_back(struct rw_client_producer *p, struct batch *b,
                      const struct rw_client_err *err)
{
    b->part->retrying = true;
    p->stale = true;
    if (err)
        b->part->why = *err;
    if (rw_producer_now(p) - b->created_us > p->options.delivery_timeout_us)
        rw_producer_give_up_late(p, b);
    else
        rw_producer_enqueue(p, b);
}

void rw_producer_delay_retry(struct rw_client_producer *p)
{
    p->retry_at_us = rw_producer_now(p) + rw_cluster_pause_us(p->cluster, p->failures++);
}

/* Nothing before it can still change what the broker says to it. */
static bool first_in_line(const struct batch *b)
{
    if (b->part->in_flight > 0)
        return false;
    RW_LIST_EACH (link, &b->part->queue)
        if (!batch_of(link)->doubted)
            return batch_of(link)->first_number > b->first_number;
    return true;
}

/* The broker waits for another sequence number. */
static void out_of_order(struct rw_client_producer *p, struct batch *b,
                         const struct rw_client_err *err)
{
    if (first_in_line(b)) {
        if (may_be_stored(b)) {
            b->doubted = true;
        } else {
            /* What comes before it will not come: it goes under a new identity. */
            b->part->broken_at =
                b->first_number < b->part->broken_at ? b->first_number : b->part->broken_at;
            p->renew = true;
        }
    }
    if (!b->doubted)
        rw_producer_delay_retry(p);
    came_back(p, b, err);
}

/* b is stored, and so is all before it. */
static void stored(struct rw_client_producer *p, struct batch *b, int64_t base_offset)
{
    struct rw_link *queue = &b->part->queue;
    p->failures = 0;
    while (!rw_list_empty(queue) && batch_of(queue->next)->doubted) {
        struct batch *before = batch_of(rw_list_pop(queue));
        p->n_queued--;
        rw_producer_finish(p, before, -1, RW_OK, NULL);
    }
    rw_producer_finish(p, b, base_offset, RW_OK, NULL);
}

void rw_producer_give_up_doubted(struct rw_client_producer *p, struct part *part)
{
    struct rw_client_err err;
    if (part->in_flight > 0)
        return;
    RW_LIST_EACH (link, &part->queue)
        if (!batch_of(link)->doubted && may_be_stored(batch_of(link)))
            return;
    while (!rw_list_empty(&part->queue) && batch_of(part->queue.next)->doubted) {
        struct batch *b = batch_of(rw_list_pop(&part->queue));
        p->n_queued--;
        rw_client_fail(
            &err, RW_E_BROKER,
            "writing to %s, partition %d: the broker can no longer determine whether it is stored",
            part->topic->name, part->index);
        err.kafka = RW_KERR_OUT_OF_ORDER_SEQUENCE_NUMBER;
        rw_producer_finish(p, b, -1, RW_E_BROKER, &err);
    }
}

/* What was refused: records by their numbers, one alone also by its key, or else what its value
 * begins with. */
static void name_refused(const struct batch *b, struct rw_buf *out)
{
    struct rw_records records = {.at = NULL};
    struct rw_record r;
    rw_buf_printf(out, "writing to %s, partition %d", b->part->topic->name, b->part->index);
    if (b->count > 1)
        rw_buf_printf(out, ", records %lld to %lld", (long long)b->first_number + 1,
                      (long long)b->first_number + b->count);
    if (b->count == 1 && rw_records_open(&records, b->bytes.p, b->bytes.n) == RW_OK &&
        rw_records_next(&records, &r) == 1) {
        struct rw_slice s = r.key.n ? r.key : r.value;
        size_t n = s.n < SHOWN_MAX ? s.n : rw_utf8_prefix(s.p, SHOWN_MAX);
        rw_buf_printf(out, ", record %lld, %s ", (long long)b->first_number + 1,
                      r.key.n ? "key" : "value");
        rw_json_quote(out, n ? s.p : (const uint8_t *)"", n);
        rw_buf_add_str(out, n < s.n ? "..." : "");
    }
    rw_records_deinit(&records);
}

static void refused(struct rw_client_producer *p, struct batch *b,
                    const struct rw_produce_response_partition *m)
{
    struct rw_client_err err;
    struct rw_buf what;
    struct rw_str why = RW_STR_NULL;
    if (m->n_record_errors > 0)
        why = m->record_errors[0].batch_index_error_message;
    if (why.n <= 0)
        why = m->error_message;
    rw_buf_init(&what);
    name_refused(b, &what);
    int code = rw_client_fail_kafka(&err, m->error_code, why.p, why.n, rw_buf_cstr(&what));
    rw_buf_deinit(&what);
    if (m->error_code == RW_KERR_MESSAGE_TOO_LARGE)
        rw_client_hint(&err,
                       "rollway topic alter %s -s max.message.bytes=%zu raises the topic's limit",
                       b->part->topic->name, b->bytes.n);
    rw_producer_finish(p, b, -1, code, &err);
}

static void answer_batch(struct rw_client_producer *p, struct batch *b,
                         const struct rw_produce_response_partition *m)
{
    struct rw_client_err err;
    int16_t error = m->error_code;
    const enum rw_produce_outcome outcome = rw_produce_outcome(error);
    if (outcome == RW_PRODUCE_STORED) {
        stored(p, b, error == 0 ? m->base_offset : -1);
        return;
    }
    struct part *part = b->part;
    struct rw_link *link, bad;
    rw_list_init(&bad);
    if (rw_produce_is_too_large(error) ? rw_producer_split(p, b)
                                       : rw_producer_split_bad(p, b, m, &bad)) {
        part->retrying = true;
        while ((link = rw_list_pop(&bad)))
            refused(p, batch_of(link), m);
        return;
    }
    b->unknown |= outcome == RW_PRODUCE_UNKNOWN;
    bool sequence = error == RW_KERR_OUT_OF_ORDER_SEQUENCE_NUMBER && p->options.idempotent;
    if (!sequence && (!rw_kerr_retriable(error) || p->options.acks == 0)) {
        refused(p, b, m);
        return;
    }
    (void)rw_client_fail_kafka(&err, error, m->error_message.p, m->error_message.n,
                               "the broker returned");
    if (sequence) {
        out_of_order(p, b, &err);
    } else {
        rw_producer_delay_retry(p);
        came_back(p, b, &err);
    }
}

void rw_producer_take_answer(struct rw_client_producer *p, struct request *r,
                             const struct rw_produce_response *m)
{
    struct rw_produce_cursor at = {0};
    struct rw_link *link;
    while ((link = rw_list_pop(&r->batches))) {
        struct batch *b = batch_of(link);
        const struct rw_topic *t = b->part->topic;
        const struct rw_produce_response_partition *a =
            m ? rw_produce_find_row(m, &at, rw_str(t->name), t->id, b->part->index) : NULL;
        struct rw_produce_response_partition none = {.base_offset = -1};
        p->n_in_flight--;
        b->part->in_flight--;
        if (m && !a)
            none.error_code = RW_KERR_UNKNOWN_SERVER_ERROR;
        answer_batch(p, b, a ? a : &none);
    }
    rw_free(r);
}

/* All that was under way on a connection comes back. */
static void take_back(struct rw_client_producer *p, struct rw_client_conn *c,
                      const struct rw_client_err *err)
{
    rw_producer_delay_retry(p);
    for (; c->sent_n > 0; c->sent_n--) {
        struct request *r = c->sent[c->sent_head].tag;
        struct rw_link *link;
        while ((link = rw_list_pop(&r->batches))) {
            struct batch *b = batch_of(link);
            p->n_in_flight--;
            b->part->in_flight--;
            b->unknown = true;
            came_back(p, b, err);
        }
        rw_free(r);
        c->sent_head = (c->sent_head + 1) % RW_CONN_PIPELINE_MAX;
    }
}

void rw_producer_lost_connection(struct rw_client_producer *p, struct rw_client_conn *c,
                                 const struct rw_client_err *err)
{
    take_back(p, c, err);
    rw_cluster_drop(p->cluster, c);
}

void rw_producer_broker_left(void *arg, struct rw_client_conn *c)
{
    struct rw_client_err err;
    rw_client_fail(&err, RW_E_CLOSED, "%s is no longer a broker of the cluster", c->address);
    take_back(arg, c, &err);
}

int64_t rw_producer_check_overdue(struct rw_client_producer *p, struct rw_client_conn *c)
{
    struct rw_client_err err;
    const struct rw_conn_sent *sent = &c->sent[c->sent_head];
    const struct request *r = sent->tag;
    int64_t created = INT64_MAX;
    if (c->sent_n == 0)
        return INT64_MAX;
    RW_LIST_EACH (link, &r->batches)
        if (batch_of(link)->created_us < created)
            created = batch_of(link)->created_us;
    int64_t at = created + p->options.delivery_timeout_us + 1;
    if (at < sent->sent_us + ANSWER_MIN_US)
        at = sent->sent_us + ANSWER_MIN_US;
    if (at > sent->sent_us + p->cluster->options.request_timeout_us)
        at = sent->sent_us + p->cluster->options.request_timeout_us;
    if (at > rw_producer_now(p))
        return at;
    rw_client_fail(&err, RW_E_TIMEOUT, "%s has not responded", c->address);
    rw_producer_lost_connection(p, c, &err);
    return INT64_MAX;
}

int rw_producer_receive(struct rw_client_producer *p, struct rw_client_conn *c,
                        struct rw_client_err *err)
{
    struct rw_conn_reply reply;
    void *response;
    rw_arena_reset(&p->arena);
    int rc = rw_conn_receive(c, &p->arena, rw_cluster_request_us(p->cluster), &reply, err);
    if (rc == RW_E_CANCELED)
        return rc;
    if (rc == RW_OK) {
        rc = rw_conn_decode(c, &reply, &response, err);
        if (rc == RW_OK) {
            rw_producer_take_answer(p, reply.request.tag, response);
            return RW_OK;
        }
        /* It can not be told what happened: it is as if the connection had broken before. */
        c->sent_head = (c->sent_head + RW_CONN_PIPELINE_MAX - 1) % RW_CONN_PIPELINE_MAX;
        c->sent_n++;
    }
    rw_producer_lost_connection(p, c, err);
    return RW_OK;
}
