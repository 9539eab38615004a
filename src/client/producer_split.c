/*
 * Splits a refused batch, so that the records that are not at fault are still delivered.
 *
 * Larger than the topic takes: only the broker knows max.message.bytes. The batch becomes several
 * of half the size, and no later one of the topic is larger, as in Kafka's Java producer (KIP-126).
 * What is refused with a single record in it can not become smaller.
 *
 * Some records are wrong, and the answer names them (KIP-467): they are given up, and the others
 * are sent again.
 *
 * The records keep their sequence numbers: the first of the new batches is the one that the broker
 * waits for. When nobody knows whether an earlier try was stored, nobody knows it of the new
 * batches; producer_answers.c finds out in the same way.
 */
#include "base/mem.h"
#include "client/topic_setting.h"
#include "client/producer_private.h"

/* A full batch may be larger by the imprecision of its last record's estimate. */
#define ESTIMATE 64

struct split {
    struct rw_builder builder;
    struct rw_link batches; /* those that are done */
    struct rw_link refused; /* of records that the answer names */
    int n_batches;
    int64_t first_number;
    size_t size;                                                  /* of a batch */
    const struct rw_produce_response_record_error *bad, *bad_end; /* ascending */
};

static int finish_one(struct split *s, const struct batch *whole, const struct rw_batch *header,
                      bool bad)
{
    struct rw_slice finished;
    struct rw_builder *builder = &s->builder;
    struct batch *b = rw_alloc(sizeof(*b));
    if (!b)
        return RW_E_NOMEM;
    *b = *whole;
    b->size = rw_builder_size(builder);
    b->count = builder->count;
    b->first_number = s->first_number;
    builder->producer_id = header->producer_id;
    builder->producer_epoch = header->producer_epoch;
    if (header->producer_id >= 0)
        builder->base_sequence = rw_sequence_add(header->base_sequence,
                                                 (int32_t)(b->first_number - whole->first_number));
    int rc = rw_builder_finish(builder, &finished);
    if (rc != RW_OK) {
        rw_free(b);
        return rc;
    }
    b->bytes = *builder->finished;
    rw_buf_init(builder->finished);
    rw_builder_reset(builder, 0);
    s->first_number += b->count;
    rw_list_push(bad ? &s->refused : &s->batches, &b->link);
    s->n_batches++;
    return RW_OK;
}

static bool is_bad(struct split *s, int32_t index)
{
    while (s->bad != s->bad_end && s->bad->batch_index < index)
        s->bad++;
    return s->bad != s->bad_end && s->bad->batch_index == index;
}

static int copy_records(struct split *s, const struct batch *whole)
{
    struct rw_records records = {.at = NULL};
    struct rw_record r;
    bool before = false;
    int more = 0, rc = rw_records_open(&records, whole->bytes.p, whole->bytes.n);
    while (rc == RW_OK && (more = rw_records_next(&records, &r)) == 1) {
        size_t n = r.key.n + r.value.n + r.headers.n;
        bool bad = is_bad(s, (int32_t)r.offset);
        if (s->builder.count > 0 && (bad != before || rw_builder_size(&s->builder) + n > s->size))
            rc = finish_one(s, whole, &records.batch, before);
        before = bad;
        r.offset = -1; /* the next */
        if (rc == RW_OK)
            rc = rw_builder_copy(&s->builder, &r);
    }
    if (rc == RW_OK)
        rc = more < 0 ? more : finish_one(s, whole, &records.batch, before);
    rw_records_deinit(&records);
    return rc;
}

static void free_all(struct rw_link *batches)
{
    struct rw_link *link;
    while ((link = rw_list_pop(batches))) {
        rw_buf_deinit(&batch_of(link)->bytes);
        rw_free(batch_of(link));
    }
}

/* In the place of b, when there are several; else all stays as it was. */
static bool replace(struct rw_client_producer *p, struct batch *b, struct split *s)
{
    struct rw_link *link;
    s->first_number = b->first_number;
    rw_list_init(&s->batches);
    rw_list_init(&s->refused);
    rw_builder_init(&s->builder);
    s->builder.codec = p->options.codec;
    s->builder.level = p->options.level;
    bool done = copy_records(s, b) == RW_OK && s->n_batches > 1;
    rw_builder_deinit(&s->builder);
    if (!done) {
        free_all(&s->batches);
        free_all(&s->refused);
        return false;
    }
    while ((link = rw_list_pop(&s->batches))) {
        p->buffered += batch_of(link)->bytes.n;
        rw_producer_enqueue(p, batch_of(link));
    }
    RW_LIST_EACH (it, &s->refused)
        p->buffered += batch_of(it)->bytes.n;
    p->buffered -= b->bytes.n;
    rw_buf_deinit(&b->bytes);
    rw_free(b);
    return true;
}

bool rw_producer_is_too_large(const struct rw_client_producer *p, const struct batch *b)
{
    return b->count > 1 && !b->unknown && b->size > p->topics[b->part->at].batch_bytes + ESTIMATE;
}

bool rw_producer_split(struct rw_client_producer *p, struct batch *b)
{
    size_t *limit = &p->topics[b->part->at].batch_bytes;
    struct split s = {.size = b->size / 2 < *limit ? b->size / 2 : *limit};
    if (b->count < 2 || !replace(p, b, &s))
        return false;
    *limit = s.size;
    return true;
}

bool rw_producer_split_bad(struct rw_client_producer *p, struct batch *b,
                           const struct rw_produce_response_partition *m, struct rw_link *refused)
{
    struct split s = {.size = SIZE_MAX,
                      .bad = m->record_errors,
                      .bad_end = m->record_errors + m->n_record_errors};
    if (m->n_record_errors == 0 || !replace(p, b, &s))
        return false;
    rw_list_push_all(refused, &s.refused);
    return true;
}

void rw_producer_ask_limit(struct rw_client_producer *p, struct topic_parts *t)
{
    int64_t limit;
    if (rw_topic_setting(p->cluster, t->topic->name, "max.message.bytes", &limit) && limit > 0 &&
        (uint64_t)limit < t->batch_bytes)
        t->batch_bytes = (size_t)limit;
}
