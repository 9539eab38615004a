/*
 * A fetch by which another replica repairs its damage (replica/repair_fetch.c). Any replica answers
 * it, also with records that it does not know to be committed: the asker takes only those that have
 * the leader epoch of its own. `from_offset` is the rw_log_dropped_below() of the copy that was
 * read.
 */
#include "broker/api/fetch.h"
#include "log/state/damage.h"
#include "log/segment/file_cache.h"
#include "log/repair/reopen.h"

struct repair_fetch {
    struct rw_fan_item base;
    struct rw_fan fan;
    struct rw_fetch_response_partition row;
    int64_t offset;
    size_t max_bytes;
    bool has_former;
    struct rw_log_range range;
};

static struct repair_fetch *repair_fetch_of(struct rw_fan_item *item)
{
    return RW_CONTAINER(item, struct repair_fetch, base);
}

static void note_positions(struct rw_fan *fan, struct rw_fan_item *item)
{
    struct repair_fetch *f = repair_fetch_of(item);
    const struct rw_partition *p = item->partition;
    (void)fan;
    f->row.high_watermark = p->part.high_watermark;
    f->row.log_start_offset = p->part.start;
    f->has_former = p->damage.has_former;
    if (f->offset < p->part.local_start)
        item->error = (int16_t)(f->offset < p->part.start ? RW_KERR_OFFSET_OUT_OF_RANGE
                                                          : RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE);
    item->reads = !item->error;
}

/* On a worker. */
static void read_batches(struct rw_fan *fan, struct rw_fan_item *item)
{
    struct repair_fetch *f = repair_fetch_of(item);
    struct rw_log *log = item->partition->log;
    int64_t former_dropped_below = 0;
    (void)fan;
    int rc = f->offset < rw_log_end(log)
                 ? rw_log_read(log, f->offset, INT64_MAX, f->max_bytes, true, &f->range)
                 : RW_OK;
    if (rc == RW_E_CORRUPT && rw_log_skip_damage(log, f->offset, &f->row.intact_from))
        rc = RW_E_IO;
    f->row.from_offset = rw_log_dropped_below(log); /* after the read: a pass may have run */
    const int former_rc =
        f->range.n == 0 && f->has_former
            ? rw_log_read_former(log, f->offset, f->max_bytes, &f->range, &former_dropped_below)
            : RW_E_NOT_FOUND;
    if (former_rc != RW_E_NOT_FOUND && rw_read_has_failed(former_rc)) {
        rc = former_rc; /* it may have the batches */
    } else if (former_rc == RW_OK && f->range.n) {
        f->row.is_former_copy = true;
        f->row.from_offset = former_dropped_below;
        f->row.high_watermark = 0;
        rc = RW_OK;
    }
    if (rc)
        item->error =
            (int16_t)(rc == RW_E_CORRUPT ? RW_KERR_CORRUPT_MESSAGE : RW_KERR_KAFKA_STORAGE_ERROR);
}

static void fill_row(struct rw_fan *fan, struct rw_fan_item *item)
{
    struct repair_fetch *f = repair_fetch_of(item);
    const size_t n = f->range.n;
    void *ext = n ? rw_request_add_range(fan->req, &f->range, false) : NULL;
    f->row.error_code = (int16_t)(n && !ext ? RW_KERR_KAFKA_STORAGE_ERROR : item->error);
    if (ext)
        f->row.records = (struct rw_wire_records){.n = n, .ext = ext};
}

void rw_fetch_for_repair(struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    const struct rw_fetch_request_topic *topic = in->topics;
    const struct rw_fetch_request_partition *wanted = topic->partitions;
    struct rw_fetch_response *out = req->out;
    struct repair_fetch *f = rw_arena_zalloc(&req->arena, sizeof(*f));
    out->responses = rw_api_array(req, 1, sizeof(*out->responses));
    if (!f || !out->responses || rw_fan_init(&f->fan, req) != RW_OK) {
        rw_api_no_memory(req);
        return;
    }
    rw_fetch_response_partition_init(&f->row);
    f->row.partition_index = wanted->partition;
    out->responses[out->n_responses++] = (struct rw_fetch_response_topic){
        .topic_id = topic->topic_id, .n_partitions = 1, .partitions = &f->row};
    f->base = (struct rw_fan_item){.topic_id = topic->topic_id,
                                   .index = wanted->partition,
                                   .leader_epoch = wanted->current_leader_epoch,
                                   .any_role = true};
    f->offset = wanted->fetch_offset;
    f->max_bytes = wanted->partition_max_bytes > 0 ? (size_t)wanted->partition_max_bytes : 0;
    rw_fan_add(&f->fan, &f->base);
    rw_fan_each(&f->fan, note_positions, read_batches, fill_row);
}
