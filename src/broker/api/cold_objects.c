/* ColdObjects: a leader tells a follower its rows, and where it can begin anew (cold/follow.c). */
#include "base/order.h"
#include "broker/api/api.h"
#include "broker/cold/tier.h"
#include "broker/partition/cold.h"
#include "broker/partition/fan_out.h"
#include "log/retention/tiered.h"

enum { ANSWER_BYTES = 16 << 20 }; /* partitions that come after so many are asked for again */

struct rows_item {
    struct rw_fan_item base;
    const struct rw_cold_objects_request_partition *in;
    struct rw_cold_objects_response_partition *out;
    struct rw_cold_rows *rows; /* a reference */
    struct rw_buf snapshot;
};

struct question {
    struct rw_fan fan;
    size_t bytes;
};

static struct rows_item *item_of(struct rw_fan_item *i)
{
    return RW_CONTAINER(i, struct rows_item, base);
}

static int64_t latest_beginning(const struct rw_partition *p)
{
    return rw_max(rw_min(rw_tier_vouches_below(p), rw_part_last_stable(&p->part)),
                  p->part.local_start);
}

static bool rows_need_no_log(struct rw_fan *fan, struct rw_fan_item *i)
{
    (void)fan;
    return !item_of(i)->in->begins_anew ||
           latest_beginning(i->partition) == i->partition->part.start;
}

static void rows_on_shard(struct rw_fan *fan, struct rw_fan_item *i)
{
    const struct rw_cold_objects_request *in = fan->req->in;
    const struct rw_partition *p = i->partition;
    struct rw_part_follower *f = rw_isr_follower(&p->part.isr, in->replica_id);
    struct rows_item *item = item_of(i);
    if (!f) {
        i->error = RW_KERR_UNKNOWN_LEADER_EPOCH;
        return;
    }
    f->hole_below = item->in->hole_below;
    item->rows = rw_cold_rows_ref(p->rows);
    item->out->edition = (int64_t)p->part.leader_epoch << 32 | p->cold.edition;
    item->out->stamp = rw_tier_stamp(p);
    item->out->floor = p->cold.floor;
    item->out->log_start = p->part.start;
    item->out->agreed_end = f->end;
    item->out->copied_below = rw_tier_vouches_below(p);
    item->out->intact_below = rw_tier_vouches_behind_gaps(p, &item->out->missing_below);
    rw_partition_note_void(i->partition, item->in->void_below);
    item->out->first_offset = latest_beginning(p);
    if (!rows_need_no_log(fan, i) && p->log &&
        rw_log_find_beginning(p->log, item->out->first_offset, &item->snapshot,
                              &item->out->first_offset))
        i->error = RW_KERR_KAFKA_STORAGE_ERROR;
}

/* False: no memory. */
static bool copy_bytes(struct question *q, const struct rw_buf *from, struct rw_slice *ret_slice)
{
    void *p = from->failed ? NULL : rw_arena_alloc(&q->fan.req->arena, from->n + 1);
    if (p && from->n)
        memcpy(p, from->p, from->n);
    *ret_slice = rw_slice(p, p ? from->n : 0);
    q->bytes += from->n;
    return p != NULL;
}

static void rows_answer(struct rw_fan *fan, struct rw_fan_item *i)
{
    struct question *q = RW_CONTAINER(fan, struct question, fan);
    struct rows_item *item = item_of(i);
    const bool goes_on = item->in->edition == item->out->edition && !item->in->begins_anew;
    struct rw_buf rows = {0};
    if (!i->error && q->bytes > ANSWER_BYTES)
        i->error = RW_KERR_THROTTLING_QUOTA_EXCEEDED;
    if (!i->error) {
        const struct rw_cold_objects_request *in = fan->req->in;
        const size_t most = in->rows_max > 0 ? (size_t)in->rows_max : SIZE_MAX;
        const size_t first = goes_on ? rw_cold_rows_seek(item->rows, item->in->rows_end) : 0;
        rw_cold_rows_encode(item->rows, first, most, &rows);
        item->out->has_more = rw_cold_rows_count(item->rows) - first > most;
        if (!copy_bytes(q, &rows, &item->out->rows) ||
            !copy_bytes(q, &item->snapshot, &item->out->snapshot))
            i->error = RW_KERR_KAFKA_STORAGE_ERROR;
    }
    item->out->error_code = i->error;
    rw_buf_deinit(&rows);
    rw_buf_deinit(&item->snapshot);
    rw_cold_rows_unref(item->rows);
}

void rw_handle_cold_objects(struct rw_request *req)
{
    const struct rw_cold_objects_request *in = req->in;
    struct rw_cold_objects_response *out = req->out;
    struct question *q = rw_arena_zalloc(&req->arena, sizeof(*q));
    out->partitions = rw_api_array(req, in->n_partitions, sizeof(*out->partitions));
    bool fine = q && out->partitions && rw_fan_init(&q->fan, req) == RW_OK;
    for (int32_t i = 0; fine && i < in->n_partitions; i++) {
        const struct rw_cold_objects_request_partition *asked = &in->partitions[i];
        struct rows_item *item = rw_fan_new_item(&q->fan, sizeof(*item), asked->topic_id,
                                                 asked->partition_index, asked->leader_epoch);
        fine = item != NULL;
        if (!fine)
            break;
        item->in = asked;
        item->out = &out->partitions[out->n_partitions++];
        rw_cold_objects_response_partition_init(item->out);
    }
    if (!fine) {
        rw_api_no_memory(req);
        return;
    }
    q->fan.rests = rows_need_no_log;
    rw_fan_each(&q->fan, rows_on_shard, NULL, rows_answer);
}
