/* Distributes the next records of the log over the batches of a round, and plans their delivery. */
#include "cli/ship/shipment.h"

#include <inttypes.h>
#include "base/datetime.h"
#include "base/mem.h"
#include "base/murmur2.h"
#include "base/order.h"
#include "batch/record.h"
#include "client/retention.h"
#include "os/os.h"

/* Of all batches together. Only a batch that has needed more than its share frees its memory. */
enum { ROUND_BYTES = 16 << 20, HEADER_OVERHEAD = 10, RENEWAL_BYTES = 64 };
enum { DEFAULT_RETENTION_MS = 7 * 24 * 60 * 60 * 1000, OUTDATED_MIN_MS = 2000 };

static void free_batches(struct rw_ship_round *r)
{
    for (int32_t i = 0; i < r->n; i++)
        rw_builder_deinit(&r->batches[i].builder);
    rw_free(r->batches);
}

void rw_ship_round_deinit(struct rw_ship_round *r)
{
    free_batches(r);
    rw_free(r->headers);
    rw_codecs_free(r->codecs);
}

static void clear_batches(struct rw_ship_round *r, int32_t n)
{
    if (r->n != n) {
        free_batches(r);
        r->batches = rw_zalloc((size_t)n * sizeof(*r->batches));
        r->n = n;
    }
    for (struct rw_ship_batch *b = r->batches; b < r->batches + n; b++) {
        if (b->builder.records.n == 0 || b->builder.records.n > 2 * (size_t)(ROUND_BYTES / n)) {
            rw_builder_deinit(&b->builder);
            rw_builder_init(&b->builder);
        }
        rw_builder_reset(&b->builder, 0);
        b->state = RW_SHIP_IDLE;
    }
}

/* Records without a key keep their order, and different logs spread over the partitions. */
static int32_t partition_of(const struct rw_shipment *s, const struct rollway_record *r)
{
    const struct rw_ship_progress *p = &s->progress;
    const struct rw_slice key =
        r->key ? rw_slice(r->key, r->key_size) : rw_slice(p->log_id.b, sizeof(p->log_id.b));
    return p->n == 1 ? 0 : rw_murmur2_partition(key, p->n);
}

/* At most what the record adds to a batch. */
static size_t size_of(const struct rw_shipment *s, const struct rollway_record *r)
{
    size_t n = RW_RECORD_OVERHEAD_MAX + r->key_size + r->value_size;
    for (size_t i = 0; i < r->headers_count; i++)
        n += HEADER_OVERHEAD + r->headers[i].key_size + r->headers[i].value_size;
    return s->renews_timestamps ? n + RENEWAL_BYTES : n;
}

static int64_t age_limit_ms(const struct rw_shipment *s)
{
    const struct rw_renewal *renewal = &s->destination.renewal;
    return renewal->is_guessed ? DEFAULT_RETENTION_MS : renewal->limit_ms;
}

bool rw_ship_round_is_outdated(const struct rw_shipment *s)
{
    const int64_t waited_ms = rw_wall_ms(rw_os_env()->clock) - s->round.filled_ms;
    return age_limit_ms(s) >= 0 && waited_ms > rw_max(age_limit_ms(s) / 4, OUTDATED_MIN_MS);
}

/* Once it is committed, the log may delete the record too. */
static int check_age(struct rw_shipment *s, const struct rollway_record *r)
{
    if (s->renews_timestamps ||
        !rw_record_expires_soon(age_limit_ms(s), r->timestamp_ms, s->round.filled_ms))
        return RW_OK;
    char time[RW_TIME_SIZE];
    rw_client_fail(
        &s->err, RW_E_TIMESTAMP,
        "shipping stops at offset %" PRId64
        ": its timestamp is %s, so the retention of %s could delete it before it is read",
        r->offset, rw_time_format(time, r->timestamp_ms), s->topic);
    rw_client_hint(&s->err, "%s, or give --renew-timestamps",
                   s->destination.renewal.is_guessed
                       ? "the default of 7 days was assumed: allow DescribeConfigs on the topic"
                       : "raise the topic's retention.ms to twice the record's age");
    return RW_E_TIMESTAMP;
}

static int add_record(struct rw_shipment *s, struct rw_ship_batch *b,
                      const struct rollway_record *r)
{
    struct rw_ship_round *round = &s->round;
    struct rw_record record = {.offset = -1,
                               .timestamp = r->timestamp_ms,
                               .key = rw_slice(r->key, r->key_size),
                               .value = rw_slice(r->value, r->value_size)};
    size_t n = r->headers_count;
    if (n >= round->headers_cap) {
        round->headers_cap = n + 1;
        round->headers = rw_realloc_array(round->headers, n + 1, sizeof(*round->headers));
    }
    for (size_t i = 0; i < n; i++) {
        const struct rollway_header *h = &r->headers[i];
        round->headers[i] = (struct rw_record_header){{h->key, (int32_t)h->key_size},
                                                      rw_slice(h->value, h->value_size)};
    }
    if (s->renews_timestamps)
        rw_renewal_apply(&s->destination.renewal, s->cli, s->topic, &record, round->headers, &n);
    if (b->builder.count == 0)
        b->first = r->offset;
    const int rc = rw_builder_add(&b->builder, &record, round->headers, n);
    return rc ? rw_client_fail(&s->err, rc, "offset %" PRId64 ": %s", r->offset, rw_code_text(rc))
              : RW_OK;
}

static bool is_full(const struct rw_ship_round *r, const struct rw_builder *b, size_t more)
{
    return b->count > 0 && (b->count >= r->records_max || rw_builder_size(b) + more > r->bytes_max);
}

/* Lowers *end if the batches are full before it. A retry has to take all records of its batches. */
static int read_records(struct rw_shipment *s, bool is_retry, int64_t *end)
{
    const int64_t from = rw_ship_progress_low(&s->progress);
    struct rollway_record r;
    size_t bytes = 0;
    int rc = rw_ship_source_seek(s, from);
    while (!rc && (rc = rw_ship_source_next(s, *end, &r)) == 1) {
        const int32_t i = partition_of(s, &r);
        const struct rw_ship_partition *p = &s->progress.partitions[i];
        struct rw_ship_batch *b = &s->round.batches[i];
        rc = RW_OK;
        if (r.offset < p->next || (is_retry && r.offset >= p->end))
            continue;
        const size_t size = size_of(s, &r);
        rc = check_age(s, &r);
        if (!is_retry && bytes > 0 &&
            (rc || bytes >= ROUND_BYTES || is_full(&s->round, &b->builder, size))) {
            *end = r.offset;
            return RW_OK;
        }
        bytes += size;
        rc = rc ? rc : add_record(s, b, &r);
    }
    /* The records before a corrupt batch are shipped first. */
    if (rc != RW_E_CORRUPT || is_retry || rollway_cursor_offset(s->source.cursor) == from)
        return rc;
    *end = rollway_cursor_offset(s->source.cursor);
    return RW_OK;
}

static int finish_batch(struct rw_shipment *s, struct rw_ship_batch *b)
{
    b->builder.codec = s->codec;
    b->builder.codecs = s->round.codecs;
    const int rc = rw_builder_finish(&b->builder, &b->lane.batch);
    s->round.codecs = b->builder.codecs;
    b->builder.codecs = NULL;
    b->state = RW_SHIP_PLANNED;
    return rc ? rw_client_fail(&s->err, rc, "building a batch: %s", rw_code_text(rc)) : RW_OK;
}

int rw_ship_round_fill(struct rw_shipment *s, int64_t end)
{
    struct rw_ship_progress *progress = &s->progress;
    const bool is_retry = rw_ship_progress_is_in_doubt(progress);
    clear_batches(&s->round, progress->n);
    s->round.filled_ms = rw_wall_ms(rw_os_env()->clock);
    int rc = read_records(s, is_retry, &end);
    for (int32_t i = 0; i < progress->n && !rc; i++)
        if (s->round.batches[i].builder.count > 0)
            rc = finish_batch(s, &s->round.batches[i]);
    /* A log that was truncated meanwhile has given other records, or too few. */
    if (!rc)
        rc = rw_ship_check_fence(s);
    if (rc)
        return rc;
    for (int32_t i = 0; i < progress->n; i++) {
        struct rw_ship_partition *p = &progress->partitions[i];
        const struct rw_ship_batch *b = &s->round.batches[i];
        if (!is_retry)
            p->end = rw_max(p->end, end);
        p->next = b->state == RW_SHIP_PLANNED ? b->first : p->end;
    }
    if (!is_retry)
        progress->planned_ms = rw_wall_ms(rw_os_env()->clock);
    return RW_OK;
}
