/*
 * See repeats.h. A log is read forwards, and the batch is near its end. So it is read in stretches,
 * each before the last and four times as long, until the producer's earlier batches come.
 */
#include "broker/rpc/repeats.h"

#include "base/assert.h"
#include "broker/route/masks.h"
#include "mask/masker.h"

enum { FETCH_BYTES = 128 << 10, BYTES_MAX = 256 << 20, FIRST_WIDTH = 64 };

void rw_rpc_lookup_begin(struct rw_rpc_call *call, struct rw_rpc_lookup *r, const char *topic,
                         int32_t partition, struct rw_builder *batch, int64_t named)
{
    r->finding = RW_RPC_LOOKING;
    r->batch = batch;
    r->named = named;
    r->width = r->bytes = r->failing_since_us = 0;
    rw_rpc_spans_begin(call, &r->spans, topic, &partition, 1, NULL, false);
}

void rw_rpc_lookup_deinit(struct rw_rpc_lookup *r)
{
    rw_rpc_spans_deinit(&r->spans);
}

/* ---- where to read ---- */

static struct rw_rpc_trail *trail_of(struct rw_rpc_lookup *r)
{
    return &r->trails[(size_t)r->spans.of->partition % RW_COUNT(r->trails)];
}

static void set_stretch(struct rw_rpc_lookup *r, int64_t from, int64_t to)
{
    r->is_last_stretch = from <= r->spans.of->start || r->named >= 0;
    r->at = r->from = from > r->spans.of->start ? from : r->spans.of->start;
    r->to = to;
}

static void set_first_stretch(struct rw_rpc_lookup *r)
{
    const struct rw_rpc_trail *trail = trail_of(r);
    const struct rw_rpc_span *span = r->spans.of;
    r->width = FIRST_WIDTH;
    if (r->named >= 0)
        set_stretch(r, r->named, r->named + 1);
    else if (trail->partition == span->partition && rw_uuid_eq(trail->topic_id, r->spans.topic_id))
        set_stretch(r, trail->next, span->end);
    else
        set_stretch(r, span->end - r->width, span->end);
}

/* What retention or compaction has removed cannot be compared: the leader's word counts. */
static void give_up(struct rw_rpc_lookup *r)
{
    r->finding = r->named >= 0 ? RW_RPC_FOUND : RW_RPC_NOT_THERE;
    r->offset = r->named;
}

/* ---- comparing ---- */

static bool is_same(const struct rw_record *a, const struct rw_record *b)
{
    return rw_slice_eq(a->key, b->key) && rw_slice_eq(a->value, b->value) &&
           rw_slice_eq(a->headers, b->headers);
}

/* Times do not count, since a record without one gets that of its attempt. Compaction may have
 * removed some of the stored ones. 1: they are the same; 0: not; or an error. */
static int compare_records(struct rw_records *stored, struct rw_records *sent,
                           struct rw_masker *masker)
{
    struct rw_record old, again;
    int code;
    while ((code = rw_records_next(stored, &old)) == 1) {
        while ((code = rw_records_next(sent, &again)) == 1 &&
               again.offset - sent->batch.base_offset < old.offset - stored->batch.base_offset)
            ;
        if (code != 1)
            return code;
        if (!is_same(&old, &again) && masker->masks && rw_mask_record(masker, &again) == RW_E_NOMEM)
            return RW_E_NOMEM;
        if (!is_same(&old, &again))
            return 0;
    }
    return code ? code : stored->batch.last_offset_delta == sent->batch.last_offset_delta;
}

static int compare_batch(struct rw_rpc_call *call, struct rw_rpc_lookup *r, const uint8_t *p,
                         const struct rw_batch *batch)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(rw_rpc_meta(call), r->spans.topic_id);
    struct rw_records stored = {0}, sent = {0};
    struct rw_masks *masks = NULL;
    struct rw_masker masker;
    struct rw_slice bytes;
    int code = t ? rw_topic_masks(call->shard, t, &masks) : RW_OK;
    rw_masker_init(&masker, masks, false);
    if (code == RW_OK)
        code = rw_builder_finish(r->batch, &bytes);
    if (code == RW_OK)
        code = rw_records_open(&sent, bytes.p, bytes.n);
    if (code == RW_OK)
        code = rw_records_open(&stored, p, rw_batch_size(batch));
    if (code == RW_OK)
        code = compare_records(&stored, &sent, &masker);
    rw_masker_deinit(&masker);
    rw_masks_release(masks);
    rw_records_deinit(&stored);
    rw_records_deinit(&sent);
    if (code < 0)
        return code;
    r->finding = code ? RW_RPC_FOUND : RW_RPC_FOUND_OTHERS;
    r->offset = batch->base_offset;
    *trail_of(r) = (struct rw_rpc_trail){r->spans.topic_id, r->spans.of->partition, r->at};
    return RW_OK;
}

static int look_through(struct rw_rpc_call *call, struct rw_rpc_lookup *r, const uint8_t *p,
                        size_t n)
{
    struct rw_batch batch;
    for (size_t at = 0; at < n && r->at < r->to; at += rw_batch_size(&batch)) {
        const int code = rw_batch_check(p + at, n - at, &batch);
        if (code)
            return code == RW_E_SHORT ? RW_OK : code;
        r->at = rw_batch_last_offset(&batch) + 1;
        if (batch.producer_id != r->batch->producer_id)
            continue;
        r->is_last_stretch |= batch.producer_epoch < r->batch->producer_epoch;
        if (batch.producer_epoch == r->batch->producer_epoch &&
            batch.base_sequence == r->batch->base_sequence)
            return compare_batch(call, r, p + at, &batch);
    }
    return RW_OK;
}

/* ---- fetching ---- */

static void take_answer(struct rw_rpc_call *call, struct rw_rpc_lookup *r)
{
    struct rw_slice records;
    const int16_t error = rw_rpc_fetched(r->ask, &records);
    const int64_t before = r->at;
    const int code = error ? RW_OK : look_through(call, r, records.p, records.n);
    if (code == RW_E_NOMEM) {
        rw_rpc_no_memory(call);
    } else if (code) {
        rw_rpc_fail(call, RW_RPC_DATA_LOSS, "partition %d cannot be read to check a repeat: %s",
                    r->spans.of->partition, rw_code_text(code));
    } else if (error == RW_KERR_OFFSET_OUT_OF_RANGE) {
        give_up(r);
    } else if (r->at > before) {
        r->bytes += (int64_t)records.n;
        r->failing_since_us = 0;
    } else { /* without an error, a new leader does not yet know what is committed */
        rw_rpc_bears(call, (int16_t)(error ? error : RW_KERR_OFFSET_NOT_AVAILABLE), RW_STR_NULL,
                     &r->failing_since_us);
        r->ask_at_us = rw_rpc_now_us(call) + RW_RPC_PAUSE_US;
    }
    rw_rpc_drop(&r->ask);
}

enum rw_rpc_finding rw_rpc_lookup_look(struct rw_rpc_call *call, struct rw_rpc_lookup *r)
{
    if (call->has_ended || !rw_rpc_spans_are_ready(call, &r->spans))
        return RW_RPC_LOOKING;
    if (!r->width)
        set_first_stretch(r);
    if (r->ask && r->ask->is_done)
        take_answer(call, r);
    while (!r->finding && (r->at >= r->to || r->bytes > BYTES_MAX)) {
        if (r->is_last_stretch || r->bytes > BYTES_MAX) {
            give_up(r);
        } else {
            r->width = r->width < r->from / 4 ? 4 * r->width : r->from;
            set_stretch(r, r->from - r->width, r->from);
        }
    }
    if (!r->finding && !r->ask && rw_rpc_is_time(call, r->ask_at_us))
        r->ask = rw_rpc_fetch_at(call, rw_rpc_same_topic(call, r->spans.topic, r->spans.topic_id),
                                 r->spans.of->partition, r->at, FETCH_BYTES, RW_RPC_WRITE_US);
    return r->finding;
}
