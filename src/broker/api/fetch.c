/*
 * Fetch: whole batches, as ranges of log files that leave by sendfile. The file reads in the order
 * in which things happen.
 *
 *   step                    runs on            called by
 *   1 rw_handle_fetch       request's shard    connection/pipeline.c, with the decoded request
 *   2 fetch_on_shard        partition's shard  partition/fan_out.c, once for each shard and round
 *   3 fetch_read_leg        partition's shard  steps 2 and 5; data not in memory is read by a job
 *   4 fetch_round_finished  request's shard    partition/fan_out.c; with too little, back to 2
 *   5 fetch_woken           partition's shard  partition/partition.c, when there are new records
 *   6 fetch_answer          request's shard    step 4
 *
 * The request waits until its partitions have min_bytes, one has an error, or max_wait_ms is over.
 * Meanwhile only the partition that grew is measured; all are read again when the sum is enough.
 *
 * fetch_session.c turns incremental requests into full ones at step 1, and shortens the answer
 * at 6.
 *
 * A partition gives the batch that contains the offset, whole; the first partition with data gives
 * at least one batch whatever the limits (KIP-74).
 */
#include <stdatomic.h>
#include <string.h>
#include "base/same.h"
#include "broker/api/api.h"
#include "broker/api/fetch_session.h"
#include "broker/partition/fan_out.h"
#include "broker/metrics/metrics.h"
#include "log/txn.h"

struct fetch_item {
    struct rw_fan_item base;
    struct fetch_item *next; /* in the order of the request */
    struct rw_fan_leg *leg;
    struct rw_waiter waiter;
    struct rw_fetch_response_partition *out;
    int64_t offset;
    int32_t max_bytes, last_epoch;
    /* Found by the owner: */
    struct rw_log_range range;   /* file NULL: nothing */
    struct rw_txn_index aborted; /* read_committed: the transactions to skip in it */
    int64_t high_watermark, last_stable, log_start;
    int64_t readable; /* -1: not looked at yet */
    int code;         /* of reading */
    bool more;        /* there is more to read than the limits let through */
    size_t found;     /* bytes, when it was looked at last: while the request waits */
    size_t warm;      /* so many bytes from there on are in the page cache */
    bool diverges;
    int32_t diverging_epoch;
    int64_t diverging_end;
};

struct fetch {
    struct rw_fan fan;
    bool committed;                  /* read_committed */
    bool wait;                       /* this round waits for news */
    struct fetch_item *first, **end; /* in the order of the request, which the limits go by */
    int32_t max_bytes, min_bytes;
    int64_t deadline_us;
    /* In all partitions. Owners add to it; the one who makes it enough ends the wait. */
    _Atomic int64_t found;
    int16_t version;
    struct rw_fetch_ticket session;
    int32_t *same;   /* by topic of the request: rw_find_same(); NULL: there is one only */
    uint64_t **seen; /* by topic of the request, the first of its name */
};

struct tally {
    int64_t bytes;
    bool answer_now; /* an error, a divergence, or no room for more than there is */
};

static void fetch_on_shard(struct rw_shard *owner, struct rw_fan_leg *leg);
static void fetch_read_leg(struct rw_shard *owner, struct rw_fan_leg *leg);
static void fetch_read_items(struct rw_fan_leg *leg);
static void fetch_read_finished(struct rw_shard *owner, struct rw_fan_leg *leg);
static void fetch_round_finished(struct rw_fan *fan);
static void fetch_woken(struct rw_waiter *w);
static void fetch_hurry(struct rw_request *req);
static void fetch_answer(struct fetch *f);

static struct fetch *fetch_of(struct rw_fan_leg *leg)
{
    return RW_CONTAINER(leg->fan, struct fetch, fan);
}

static void for_each_item(struct rw_fan *fan,
                          void (*each)(struct fetch *f, struct fetch_item *item))
{
    struct fetch *f = RW_CONTAINER(fan, struct fetch, fan);
    for (int s = 0; s < fan->req->shard->broker->n_shards; s++)
        for (struct rw_fan_item *i = fan->legs[s].first; i; i = i->next)
            each(f, RW_CONTAINER(i, struct fetch_item, base));
}

static void drop_range(struct fetch *f, struct fetch_item *item)
{
    (void)f;
    if (item->range.file)
        rw_log_range_release(&item->range);
    if (item->aborted.at)
        rw_txn_index_deinit(&item->aborted);
    item->range = (struct rw_log_range){0};
}

/* ---- 1. Group the partitions by shard ---- */

static bool find_same_topics(struct rw_request *req, struct fetch *f)
{
    const struct rw_fetch_request *in = req->in;
    bool by_id = req->header.api_version >= 13;
    struct rw_str *keys = NULL;
    f->seen = rw_api_array(req, in->n_topics, sizeof(*f->seen));
    if (f->seen && in->n_topics < 2)
        return true;
    keys = rw_api_array(req, in->n_topics, sizeof(*keys));
    for (int32_t i = 0; keys && i < in->n_topics; i++)
        keys[i] = by_id ? (struct rw_str){(const char *)in->topics[i].topic_id.b,
                                          sizeof(in->topics[i].topic_id.b)}
                        : in->topics[i].topic;
    return f->seen && keys && rw_find_same(keys, in->n_topics, &req->arena, &f->same) == RW_OK;
}

/* What was seen of this topic: a topic may be named twice too, and shares it then. */
static uint64_t *seen_of(struct rw_request *req, const struct fetch *f, int32_t i,
                         const struct rw_meta_topic *topic)
{
    int32_t first = f->same && f->same[i] >= 0 && f->same[i] < i ? f->same[i] : i;
    if (!f->seen[first])
        f->seen[first] = rw_arena_zalloc(
            &req->arena, topic ? ((size_t)topic->n_partitions / 64 + 1) * sizeof(uint64_t) : 8);
    return f->seen[first];
}

/* A partition is read once, however often it is named: each time would be read anew with every
 * batch that comes. As in Kafka there is one row for it. `seen` has a bit for each partition of the
 * topic. */
static bool is_first_mention(uint64_t *seen, const struct rw_meta_topic *topic, int32_t partition)
{
    if (!topic || partition < 0 || partition >= topic->n_partitions)
        return true; /* an error for each */
    uint64_t bit = UINT64_C(1) << (partition % 64);
    bool first = !(seen[partition / 64] & bit);
    seen[partition / 64] |= bit;
    return first;
}

static bool fetch_add_item(struct rw_request *req, struct fetch *f,
                           const struct rw_fetch_request_partition *in, struct rw_api_topic topic,
                           struct rw_fetch_response_partition *out)
{
    rw_fetch_response_partition_init(out);
    out->partition_index = in->partition;
    out->records = (struct rw_wire_records){.p = (const uint8_t *)"", .n = 0}; /* not null */
    out->n_aborted_transactions = -1;
    if (topic.error) {
        out->error_code = topic.error;
        out->high_watermark = -1;
        rw_metric_error(req->shard->metrics, RW_API_FETCH, topic.error);
        return true;
    }
    struct fetch_item *item = rw_fan_new_item(&f->fan, sizeof(*item), topic.meta->id, in->partition,
                                              in->current_leader_epoch);
    if (!item)
        return false;
    item->offset = in->fetch_offset;
    item->max_bytes = in->partition_max_bytes;
    item->last_epoch = in->last_fetched_epoch;
    item->readable = -1;
    item->out = out;
    *f->end = item;
    f->end = &item->next;
    return true;
}

static bool fetch_add_items(struct rw_request *req, struct fetch *f, int32_t at,
                            struct rw_fetch_response_topic *out)
{
    const struct rw_fetch_request *request = req->in;
    const struct rw_fetch_request_topic *in = &request->topics[at];
    bool by_id = req->header.api_version >= 13;
    struct rw_api_topic topic = rw_api_find_topic(req, in->topic, by_id ? &in->topic_id : NULL);
    rw_fetch_response_topic_init(out);
    out->topic = in->topic;
    out->topic_id = in->topic_id;
    out->partitions = rw_api_array(req, in->n_partitions, sizeof(*out->partitions));
    uint64_t *seen = seen_of(req, f, at, topic.meta);
    if (!out->partitions || !seen)
        return false;
    for (int32_t i = 0; i < in->n_partitions; i++)
        if (is_first_mention(seen, topic.meta, in->partitions[i].partition) &&
            !fetch_add_item(req, f, &in->partitions[i], topic,
                            &out->partitions[out->n_partitions++]))
            return false;
    return true;
}

static bool any_error(const struct rw_fetch_response *out)
{
    for (int32_t i = 0; i < out->n_responses; i++)
        for (int32_t k = 0; k < out->responses[i].n_partitions; k++)
            if (out->responses[i].partitions[k].error_code)
                return true;
    return false;
}

void rw_handle_fetch(struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    struct rw_fetch_response *out = req->out;
    struct rw_fetch_ticket session;
    out->error_code = rw_fetch_session_expand(req, &session);
    if (out->error_code) {
        rw_metric_error(req->shard->metrics, RW_API_FETCH, out->error_code);
        rw_request_done(req);
        return;
    }
    struct fetch *f = rw_arena_zalloc(&req->arena, sizeof(*f));
    out->responses = rw_api_array(req, in->n_topics, sizeof(*out->responses));
    bool fine = f && out->responses && rw_fan_init(&f->fan, req) == RW_OK;
    if (fine) {
        f->end = &f->first;
        fine = find_same_topics(req, f);
    }
    for (int32_t i = 0; fine && i < in->n_topics; i++)
        fine = fetch_add_items(req, f, i, &out->responses[out->n_responses++]);
    if (!fine) {
        rw_api_no_memory(req);
        return;
    }
    int64_t limit = rw_api_config(req)->fetch_bytes_max;
    f->committed = in->isolation_level == 1;
    f->max_bytes = in->max_bytes < 0 ? 0 : in->max_bytes < limit ? in->max_bytes : (int32_t)limit;
    f->min_bytes = in->min_bytes < f->max_bytes ? in->min_bytes : f->max_bytes;
    f->session = session;
    f->version = req->header.api_version;
    /* A peer that says nothing for connections.max.idle.ms is gone; not while it waits for us. */
    int64_t wait_us =
        in->max_wait_ms > 0 && f->first && !any_error(out) ? in->max_wait_ms * 1000ll : 0;
    if (wait_us > req->shard->conns->limits->idle_us)
        wait_us = req->shard->conns->limits->idle_us;
    f->deadline_us = rw_shard_now_us(req->shard) + wait_us;
    f->fan.run = fetch_on_shard;
    f->fan.halt = fetch_read_leg;
    f->fan.done = fetch_round_finished;
    req->hurry = fetch_hurry;
    rw_fan_start(&f->fan, -1);
}

/* ---- 2. On the partitions' shards: read now, or wait ---- */

/* True when the partition has something that the last round did not have. */
static bool has_news(struct rw_shard *owner, const struct fetch *fetch, struct fetch_item *item)
{
    if (!rw_fan_resolve(owner, &item->base))
        return true;
    const struct rw_partition *p = item->base.partition;
    return rw_part_readable(&p->part, fetch->committed) != item->readable ||
           p->part.start != item->log_start;
}

static void fetch_on_shard(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    struct fetch *fetch = fetch_of(leg);
    bool news = !fetch->wait;
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct fetch_item *item = RW_CONTAINER(i, struct fetch_item, base);
        rw_list_init(&item->waiter.link);
        item->leg = leg;
        item->waiter.wake = fetch_woken;
        news |= fetch->wait && has_news(owner, fetch, item);
    }
    if (news) {
        fetch_read_leg(owner, leg);
        return;
    }
    rw_metric_add(owner->metrics, RW_METRIC_WAITS, 1);
    leg->state = fetch;
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct fetch_item *item = RW_CONTAINER(i, struct fetch_item, base);
        rw_partition_wait_readable(item->base.partition, &item->waiter);
    }
}

/* ---- 3. Read ---- */

static void note_positions(struct fetch_item *item, const struct rw_partition *p, bool committed)
{
    item->high_watermark = p->part.high_watermark;
    item->last_stable = rw_part_last_stable(&p->part);
    item->log_start = p->part.start;
    item->readable = rw_part_readable(&p->part, committed);
}

/* KIP-595 style: the client's last epoch ended elsewhere in our log. True: there is nothing to
 * read. */
static bool check_divergence(struct fetch_item *item, const struct rw_partition *p)
{
    if (item->last_epoch < 0)
        return false;
    rw_partition_epoch_end(p, item->last_epoch, &item->diverging_epoch, &item->diverging_end);
    if (item->diverging_epoch < 0) { /* never heard of it: nothing to compare with */
        item->base.error = RW_KERR_OFFSET_OUT_OF_RANGE;
        return true;
    }
    item->diverges = item->diverging_end < item->offset || item->diverging_epoch < item->last_epoch;
    return item->diverges;
}

/* What can be said without the log's files. True: there is something to read. */
static bool fetch_check_position(struct rw_shard *owner, struct fetch *fetch,
                                 struct fetch_item *item)
{
    item->high_watermark = item->last_stable = item->log_start = -1;
    item->diverges = item->more = false;
    item->warm = 0;
    item->code = RW_OK;
    if (!rw_fan_resolve(owner, &item->base))
        return false;
    struct rw_partition *p = item->base.partition;
    note_positions(item, p, fetch->committed);
    if (p->config.compression == RW_COMPRESSION_ZSTD && fetch->version < 10) {
        item->base.error = RW_KERR_UNSUPPORTED_COMPRESSION_TYPE;
        return false;
    }
    if (!p->log && item->last_epoch >= 0 && !rw_partition_is_late_epoch(p, item->last_epoch))
        return true; /* its epochs have to be read first */
    /* First of all: an offset beyond the end may be one that was cut off, which the epoch tells. */
    if (check_divergence(item, p))
        return false;
    if (item->offset < p->part.start || item->offset > p->part.end) {
        item->base.error = RW_KERR_OFFSET_OUT_OF_RANGE;
        return false;
    }
    return item->offset < item->readable;
}

static size_t byte_limit(const struct fetch_item *item, size_t budget)
{
    size_t max = item->max_bytes > 0 ? (size_t)item->max_bytes : 0;
    return max < budget ? max : budget;
}

static void fetch_read_leg(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    struct fetch *fetch = fetch_of(leg);
    size_t budget = (size_t)fetch->max_bytes;
    bool warm = true;
    if (leg->state) { /* it waited */
        leg->state = NULL;
        rw_metric_add(owner->metrics, RW_METRIC_WAITS, -1);
    }
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct fetch_item *item = RW_CONTAINER(i, struct fetch_item, base);
        if (!rw_list_empty(&item->waiter.link))
            rw_list_remove(&item->waiter.link);
        i->reads = fetch_check_position(owner, fetch, item);
    }
    if (rw_fan_leg_open(leg, fetch_read_leg))
        return;
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct fetch_item *item = RW_CONTAINER(i, struct fetch_item, base);
        if (i->reads)
            rw_metric_add(owner->metrics, RW_METRIC_FETCH_READS, 1);
        else if (i->error == 0 && i->partition && !i->partition->log)
            item->more =
                item->offset < item->readable; /* too many logs to open at once: in its turn */
        if (!i->reads || !warm)
            continue;
        size_t max = byte_limit(item, budget);
        warm = rw_log_is_warm(i->partition->log, item->offset, max);
        item->warm = warm ? max : 0;
        /* As if it took all that it may: what others give is seldom looked at twice. */
        budget -= max;
    }
    if (!warm) {
        rw_fan_leg_read(owner, leg, fetch_read_items, fetch_read_finished);
        return;
    }
    fetch_read_items(leg);
    fetch_read_finished(owner, leg);
}

/* A limit that is smaller than the batch gives the beginning of it: of no use to anybody. */
static int drop_partial(struct rw_log_range *range, size_t max)
{
    uint8_t head[RW_BATCH_PREFIX_SIZE];
    size_t got = 0;
    if (range->n < max || !range->file)
        return RW_OK; /* whole batches end below the limit */
    int rc = rw_file_read_at(range->file, range->at, head, sizeof(head), &got);
    bool whole = rc == RW_OK && got == sizeof(head) && range->n >= sizeof(head) &&
                 (size_t)rw_load_be32(head + 8) + sizeof(head) <= range->n;
    if (whole)
        return RW_OK;
    rw_log_range_release(range);
    *range = (struct rw_log_range){0};
    return rc;
}

/* On the owner's shard, or in a job when that may wait for the disk. */
static void fetch_read_items(struct rw_fan_leg *leg)
{
    size_t budget = (size_t)fetch_of(leg)->max_bytes;
    bool first = true;
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct fetch_item *item = RW_CONTAINER(i, struct fetch_item, base);
        size_t max = byte_limit(item, budget);
        if (!i->reads)
            continue;
        item->more = max == 0 && !first;
        if (item->more)
            continue;
        item->code = rw_log_read_records(i->partition->log, item->offset, item->readable, max,
                                         first, &item->range);
        item->more = item->code == RW_OK && item->range.more;
        if (item->range.first_offset > item->offset)
            item->warm = 0; /* behind a gap: it may be another file */
        if (item->code == RW_OK && !first)
            item->code = drop_partial(&item->range, max);
        if (item->code == RW_OK && item->range.n && fetch_of(leg)->committed)
            item->code =
                rw_log_aborted_in(i->partition->log, &item->range, item->readable, &item->aborted);
        if (item->code)
            drop_range(fetch_of(leg), item);
        budget -= item->range.n < budget ? item->range.n : budget;
        first &= item->range.n == 0;
    }
}

static void report_read_error(struct rw_shard *owner, struct fetch_item *item)
{
    int rc = item->code;
    item->base.error = rc == RW_E_CORRUPT ? (int16_t)RW_KERR_CORRUPT_MESSAGE
                       : rc == RW_E_RANGE ? (int16_t)RW_KERR_OFFSET_OUT_OF_RANGE
                                          : (int16_t)RW_KERR_KAFKA_STORAGE_ERROR;
    const struct rw_partition *p = item->base.partition;
    if (rc == RW_E_RANGE || !p)
        return; /* trimmed or deleted meanwhile */
    rw_diag(owner->env->diag, RW_ERROR, "fetch", "cannot read", rw_kv_str("topic", p->topic),
            rw_kv_int("partition", p->index), rw_kv_int("offset", item->offset),
            rw_kv_code("error", rc));
}

static void fetch_read_finished(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    for (struct rw_fan_item *i = leg->first; i; i = i->next) {
        struct fetch_item *item = RW_CONTAINER(i, struct fetch_item, base);
        i->reads = false;
        if (item->code)
            report_read_error(owner, item);
        else if (item->range.n && i->partition && i->partition->metrics)
            i->partition->metrics->fetch_bytes += item->range.n;
    }
    rw_fan_leg_done(owner, leg);
}

/* ---- 4. Back on the request's shard: is it enough? ---- */

static struct tally tally_round(struct rw_fan *fan)
{
    struct tally t = {0, false};
    for (int s = 0; s < fan->req->shard->broker->n_shards; s++)
        for (struct rw_fan_item *i = fan->legs[s].first; i; i = i->next) {
            const struct fetch_item *item = RW_CONTAINER(i, struct fetch_item, base);
            t.bytes += (int64_t)item->range.n;
            /* min_bytes is not reached when whole batches only nearly fill the limits, and at the
             * end of a segment: waiting would not bring more. */
            t.answer_now |= item->base.error != 0 || item->diverges || item->more;
        }
    return t;
}

static void note_found(struct fetch *f, struct fetch_item *item)
{
    item->found = item->range.n;
    drop_range(f, item);
}

/* While it waits, often for long, only the names of the topics are needed of the frame: a consumer
 * that has nothing to read holds no chunk. Without memory for them the frame stays. */
static void drop_frame(struct rw_request *req)
{
    struct rw_fetch_response *out = req->out;
    if (!req->in)
        return; /* it has waited before */
    for (int32_t i = 0; i < out->n_responses; i++) {
        struct rw_str *name = &out->responses[i].topic;
        char *copy = name->n > 0 ? rw_arena_alloc(&req->arena, (size_t)name->n) : NULL;
        if (name->n <= 0)
            continue;
        if (!copy)
            return;
        memcpy(copy, name->p, (size_t)name->n);
        name->p = copy;
    }
    rw_request_drop_frame(req);
}

static void fetch_round_finished(struct rw_fan *fan)
{
    struct fetch *f = RW_CONTAINER(fan, struct fetch, fan);
    struct rw_shard *s = fan->req->shard;
    struct tally t = tally_round(fan);
    int64_t left_us = f->deadline_us - rw_shard_now_us(s);
    if (t.bytes < f->min_bytes && !t.answer_now && !fan->given_up && left_us > 0) {
        for_each_item(fan, note_found);
        atomic_store(&f->found, t.bytes);
        f->wait = fan->first_ends = true;
        drop_frame(fan->req);
        rw_fan_again(fan, left_us);
        return;
    }
    fetch_answer(f);
}

/* ---- 5. While the request waits ---- */

/* One of the partitions has more: with it there is not enough yet, and nothing else to tell. */
static bool keeps_waiting(struct rw_shard *owner, struct fetch *fetch, struct fetch_item *item)
{
    struct rw_log_range range;
    if (fetch->min_bytes <= 1)
        return false; /* all is enough: it is read only once */
    if (!fetch_check_position(owner, fetch, item))
        return item->base.error == 0 && !item->diverges;
    struct rw_log *log = item->base.partition->log;
    size_t max = byte_limit(item, (size_t)fetch->max_bytes);
    if (!log || !rw_log_is_warm(log, item->offset, max) ||
        rw_log_read_records(log, item->offset, item->readable, max, true, &range))
        return false; /* a job's work, or a failure that reading all of them will report */
    rw_metric_add(owner->metrics, RW_METRIC_FETCH_READS, 1);
    int64_t grown = (int64_t)range.n - (int64_t)item->found;
    bool more = range.more;
    item->found = range.n;
    rw_log_range_release(&range);
    return atomic_fetch_add(&fetch->found, grown) + grown < fetch->min_bytes && !more;
}

static void fetch_woken(struct rw_waiter *w)
{
    struct fetch_item *item = RW_CONTAINER(w, struct fetch_item, waiter);
    struct rw_fan_leg *leg = item->leg;
    struct rw_shard *owner = leg->owner;
    if (keeps_waiting(owner, fetch_of(leg), item))
        rw_partition_wait_readable(item->base.partition, w);
    else
        fetch_read_leg(owner, leg);
}

/* The answer with what there is instead of the rest of the wait. */
static void fetch_hurry(struct rw_request *req)
{
    struct rw_fan *fan = req->state;
    fan->given_up = true;
    rw_fan_stop(fan);
}

/* ---- 6. Answer ---- */

/* Several shards together may have read more than max_bytes: who was asked for first goes first, or
 * one shard's partitions would starve the others'. */
static void apply_max_bytes(struct fetch *f)
{
    int64_t left = f->max_bytes;
    bool any = false;
    for (struct fetch_item *item = f->first; item; item = item->next) {
        if (item->range.n == 0)
            continue;
        if (any && (int64_t)item->range.n > left)
            drop_range(f, item);
        else
            left -= (int64_t)item->range.n;
        any = true;
    }
}

static void fill_aborted(struct fetch *f, struct fetch_item *item)
{
    struct rw_fetch_response_partition *out = item->out;
    const size_t n = item->aborted.n;
    out->n_aborted_transactions = 0;
    if (n == 0)
        return;
    out->aborted_transactions =
        rw_arena_array(&f->fan.req->arena, n, sizeof(*out->aborted_transactions));
    if (!out->aborted_transactions) {
        drop_range(f, item); /* not without them: the client asks again */
        return;
    }
    out->n_aborted_transactions = (int32_t)n;
    for (size_t i = 0; i < n; i++) {
        out->aborted_transactions[i].producer_id = item->aborted.at[i].producer_id;
        out->aborted_transactions[i].first_offset = item->aborted.at[i].first_offset;
    }
    rw_txn_index_deinit(&item->aborted);
}

static void fetch_fill_row(struct fetch *f, struct fetch_item *item)
{
    struct rw_request *req = f->fan.req;
    struct rw_fetch_response_partition *out = item->out;
    out->partition_index = item->base.index;
    out->error_code = item->base.error;
    out->high_watermark = item->high_watermark;
    out->last_stable_offset = item->last_stable;
    out->log_start_offset = item->log_start;
    rw_metric_error(req->shard->metrics, RW_API_FETCH, item->base.error);
    if (item->diverges) {
        out->diverging_epoch.epoch = item->diverging_epoch;
        out->diverging_epoch.end_offset = item->diverging_end;
    }
    if (f->committed)
        fill_aborted(f, item);
    if (!item->range.file || item->range.n == 0) {
        drop_range(f, item);
        return;
    }
    size_t n = item->range.n;
    void *ext = rw_request_add_range(req, &item->range, n <= item->warm);
    item->range = (struct rw_log_range){0};
    if (ext)
        out->records = (struct rw_wire_records){.n = n, .ext = ext};
    else
        out->error_code = RW_KERR_KAFKA_STORAGE_ERROR; /* retriable */
}

static void fetch_answer(struct fetch *f)
{
    apply_max_bytes(f);
    for_each_item(&f->fan, fetch_fill_row);
    rw_fetch_session_reduce(f->fan.req, f->session);
    rw_request_done(f->fan.req);
}
