/* Decodes the batches of a fetcher into records. See consumer.h. */
#include "client/consumer.h"

#include <stdio.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "client/fetcher.h"
#include "client/old_format.h"
#include "wire/error.h"

struct part {
    struct rw_consumer_partition pub;
    int i;
    struct rw_fetch_partition *fetched;
};

struct rw_consumer {
    struct rw_cluster *cluster;
    struct rw_fetcher *fetcher;
    bool control_records;
    struct part **parts;
    int n_parts;
    size_t parts_cap;
    /* What is being handed out: the rest of one partition's batches, and the batch opened last. */
    struct part *current;
    struct rw_fetch_cursor batches;
    bool in_batch;
    struct rw_records records;
};

void rw_consumer_options_init(struct rw_consumer_options *o)
{
    *o = (struct rw_consumer_options){.max_wait_ms = 500,
                                      .min_bytes = 1,
                                      .max_bytes = 8 << 20,
                                      .partition_max_bytes = 2 << 20,
                                      .check_crcs = true};
}

int rw_consumer_new(struct rw_cluster *cluster, const struct rw_consumer_options *options,
                    struct rw_consumer **ret_consumer)
{
    const struct rw_fetcher_options fetching = {.max_bytes = options->max_bytes,
                                                .partition_max_bytes = options->partition_max_bytes,
                                                .max_wait_ms = options->max_wait_ms,
                                                .min_bytes = options->min_bytes,
                                                .read_committed = options->read_committed,
                                                .skips_crcs = !options->check_crcs,
                                                .prefetches = true};
    struct rw_consumer *c = rw_zalloc(sizeof(*c));
    if (!c || rw_fetcher_new(cluster, &fetching, &c->fetcher, NULL)) {
        rw_free(c);
        return RW_E_NOMEM;
    }
    c->cluster = cluster;
    c->control_records = options->control_records;
    *ret_consumer = c;
    return RW_OK;
}

void rw_consumer_free(struct rw_consumer *c)
{
    if (!c)
        return;
    rw_fetcher_free(c->fetcher);
    rw_records_deinit(&c->records);
    for (int i = 0; i < c->n_parts; i++)
        rw_free(c->parts[i]);
    rw_free(c->parts);
    rw_free(c);
}

int rw_consumer_assign(struct rw_consumer *c, const char *topic, int32_t partition, int64_t offset,
                       struct rw_client_err *err)
{
    /* Getting a topic checks all its partitions, so it is not repeated for each of them. */
    struct rw_topic *t = c->n_parts > 0 ? c->parts[c->n_parts - 1]->fetched->range.topic : NULL;
    const bool is_known = t && !t->error && strcmp(t->name, topic) == 0;
    int rc = is_known ? RW_OK : rw_cluster_get_topic(c->cluster, topic, false, &t, err);
    if (rc != RW_OK)
        return rc;
    struct part **parts =
        rw_array_grow(c->parts, (size_t)c->n_parts, &c->parts_cap, sizeof(*parts));
    if (!parts)
        return rw_client_no_memory(err);
    c->parts = parts;
    struct part *p = rw_alloc(sizeof(*p));
    if (!p)
        return rw_client_no_memory(err);
    *p = (struct part){.pub = {t->name, partition, .position = offset}, .i = c->n_parts};
    p->pub.high_watermark = p->pub.last_stable_offset = p->pub.log_start_offset = -1;
    const struct rw_fetch_range range = {t, partition, offset, RW_FETCH_NO_END, p};
    rc = rw_fetcher_assign(c->fetcher, &range, &p->fetched, err);
    if (rc == RW_OK)
        parts[c->n_parts++] = p;
    else
        rw_free(p);
    return rc;
}

int rw_consumer_count(const struct rw_consumer *c)
{
    return c->n_parts;
}

const struct rw_consumer_partition *rw_consumer_partition(const struct rw_consumer *c, int i)
{
    RW_ASSERT(i >= 0 && i < c->n_parts);
    return &c->parts[i]->pub;
}

void rw_consumer_pause(struct rw_consumer *c, int i)
{
    RW_ASSERT(i >= 0 && i < c->n_parts);
    c->parts[i]->pub.paused = true;
    rw_fetcher_pause(c->parts[i]->fetched);
    if (c->current == c->parts[i])
        c->current = NULL;
}

bool rw_consumer_has_buffered(const struct rw_consumer *c)
{
    return c->current && (c->in_batch || c->batches.left.n > 0);
}

static int explain_failure(const struct part *p, struct rw_client_err *err)
{
    const struct rw_client_err *why = &p->fetched->err;
    char what[300];
    if (why->kafka == RW_KERR_OFFSET_OUT_OF_RANGE) {
        rw_client_fail(err, RW_E_RANGE,
                       "offset %lld of %s, partition %d, does not exist (any more)",
                       (long long)p->pub.position, p->pub.topic, p->pub.partition);
        rw_client_hint(err, "-o start begins with the oldest record");
        return RW_E_RANGE;
    }
    if (why->kafka == RW_KERR_CORRUPT_MESSAGE) {
        rw_client_fail(err, RW_E_CORRUPT, "%s, partition %d, is corrupt at offset %lld",
                       p->pub.topic, p->pub.partition, (long long)p->pub.position);
        rw_client_hint(
            err, "`rollway cluster health` shows the affected offsets and how to repair them");
        return RW_E_CORRUPT;
    }
    snprintf(what, sizeof(what), "reading %s, partition %d", p->pub.topic, p->pub.partition);
    if (why->kafka && why->kafka == p->pub.error)
        return rw_client_fail_kafka(err, why->kafka, NULL, 0, what);
    if (why->code == RW_E_NOT_FOUND && !p->fetched->range.topic->error)
        return rw_client_fail(err, RW_E_RANGE, "%s was deleted and created again", p->pub.topic);
    if (err)
        *err = *why;
    return why->code;
}

static int unreadable(const struct part *p, int rc, const char *why, struct rw_client_err *err)
{
    return rw_client_fail(err, rc, "%s, partition %d, near offset %lld: %s", p->pub.topic,
                          p->pub.partition, (long long)p->pub.position, why);
}

static bool open_partition(struct rw_consumer *c)
{
    const struct rw_fetch_partition *fetched = rw_fetcher_take(c->fetcher, &c->batches);
    if (!fetched)
        return false;
    struct part *p = c->current = fetched->range.tag;
    c->in_batch = false;
    p->pub.error = fetched->kafka_error;
    p->pub.high_watermark = fetched->high_watermark;
    p->pub.last_stable_offset = fetched->last_stable_offset;
    p->pub.log_start_offset = fetched->log_start_offset;
    return true;
}

/* Opens the next batch of the current partition, or leaves the partition when there is none. */
static int open_batch(struct rw_consumer *c, struct rw_client_err *err)
{
    struct part *p = c->current;
    struct rw_fetched_batch b;
    int rc;
    while ((rc = rw_fetch_cursor_next(&c->batches, &b)) == 1) {
        const int64_t end = rw_batch_last_offset(&b.header) + 1;
        if (end <= p->pub.position)
            continue;
        if (b.kind == RW_FETCHED_COMMITTED ||
            (b.kind == RW_FETCHED_CONTROL && c->control_records)) {
            rc = rw_records_open(&c->records, b.bytes.p, b.bytes.n);
            c->in_batch = rc == RW_OK;
            return rc ? unreadable(p, rc, rw_code_text(rc), err) : RW_OK;
        }
        p->pub.position = end;
    }
    if (rc < 0)
        return unreadable(p, rc, rc == RW_E_UNSUPPORTED ? RW_OLD_FORMAT_TEXT : rw_code_text(rc),
                          err);
    if (p->fetched->err.code)
        return explain_failure(p, err);
    p->pub.position = rw_max(p->pub.position, p->fetched->position);
    c->current = NULL;
    return RW_OK;
}

int rw_consumer_next_buffered(struct rw_consumer *c, struct rw_consumed *ret,
                              struct rw_client_err *err)
{
    while (c->current || open_partition(c)) {
        struct part *p = c->current;
        while (c->in_batch) {
            int rc = rw_records_next(&c->records, &ret->record);
            if (rc < 0)
                return unreadable(p, rc, rw_code_text(rc), err);
            if (rc == 0) {
                p->pub.position =
                    rw_max(p->pub.position, rw_batch_last_offset(&c->records.batch) + 1);
                c->in_batch = false;
            } else if (ret->record.offset >= p->pub.position) {
                p->pub.position = ret->record.offset + 1;
                ret->i = p->i;
                ret->partition = &p->pub;
                ret->batch = &c->records.batch;
                return 1;
            }
        }
        int rc = open_batch(c, err);
        if (rc != RW_OK)
            return rc;
    }
    return 0;
}

int rw_consumer_next(struct rw_consumer *c, int64_t timeout_us, struct rw_consumed *ret,
                     struct rw_client_err *err)
{
    int rc = rw_consumer_next_buffered(c, ret, err);
    if (rc != 0)
        return rc;
    const int64_t deadline = rw_cluster_now(c->cluster) + timeout_us;
    do {
        if ((rc = rw_fetcher_poll(c->fetcher, timeout_us, err)) == 1)
            rc = rw_consumer_next_buffered(c, ret, err);
        timeout_us = deadline - rw_cluster_now(c->cluster);
    } while (rc == 0 && timeout_us > 0);
    return rc;
}
