/*
 * ListOffsets: the offset for a timestamp, or for one of the special ones: -1 latest (the
 * last stable offset for read_committed, else the high watermark), -2 earliest, -3 the record with
 * the largest timestamp, -4 earliest on the disk, -5 the last that the bucket has, and -6 the first
 * that it is still to get.
 *
 * Version 0 answers with a descending list of offsets to start from. Kafka listed the starts of
 * segments; here it is the exact offset (the end if no record is that new), then the log start.
 */
#include "base/order.h"
#include "base/same.h"
#include "broker/api/api.h"
#include "broker/partition/cold.h"
#include "broker/cold/find_time.h"
#include "broker/partition/fan_out.h"
#include "broker/partition/shared_start.h"
#include "broker/metrics/metrics.h"

enum {
    LATEST = -1,
    EARLIEST = -2,
    MAX_TIME = -3,
    EARLIEST_LOCAL = -4,
    LATEST_TIERED = -5,
    EARLIEST_PENDING = -6
};

enum { COLD_POLL_US = 10000 };

struct offset_item {
    struct rw_fan_item base;
    struct rw_list_offsets_response_partition *out;
    int64_t timestamp;
    int64_t readable;
    struct rw_log_position found;
    int64_t list[2]; /* version 0 */
    struct rw_cold_search search;
    struct rw_cold_view cold; /* while a job searches */
    int32_t list_max;
    bool is_pending; /* the search waits for the bucket */
    bool is_answered;
};

struct offsets {
    struct rw_fan fan;
    struct rw_timer poll;
    int64_t deadline_us; /* for the bucket */
    bool committed;
};

/* The epoch of the leader that wrote the record at `offset`, the log's start; -1 when there is
 * none. */
static int32_t epoch_at(const struct rw_partition *p, int64_t offset)
{
    if (!p->log)
        return p->summary.start_epoch;
    int32_t epoch = rw_log_latest_epoch(p->log);
    for (int64_t start = INT64_MAX, end; epoch > 0; start = end) {
        int32_t before;
        rw_log_epoch_end(p->log, epoch - 1, &before, &end);
        if (before < 0 || offset >= end)
            break;
        if (end == start) /* below the first epoch, which may be in the millions */
            return -1;
        epoch = before;
    }
    return epoch;
}

/* Rows know only the epoch of their last batch. */
static int32_t cold_epoch_at(const struct rw_partition *p, int64_t offset)
{
    const struct rw_cold_row *row = rw_cold_rows_find(p->rows, offset);
    if (!row || row->is_foreign)
        return row ? 0 : -1;
    return row->object.name.epoch == 0 || offset == row->object.name.to - 1 ? row->object.name.epoch
                                                                            : -1;
}

static struct rw_log_position position_at(const struct rw_partition *p, int64_t offset)
{
    const bool is_known = offset == p->part.local_start || (p->log && offset > p->part.local_start);
    return (struct rw_log_position){offset, -1,
                                    is_known ? epoch_at(p, offset) : cold_epoch_at(p, offset)};
}

static void begin_search(struct offset_item *item, struct rw_partition *p)
{
    item->is_pending = !rw_cold_search_is_ready(&item->search, p);
    item->base.reads = !item->is_pending && p->log; /* else it has no records (rests) */
    if (item->base.reads)
        rw_cold_view_init(&item->cold, p);
}

/* What the positions alone tell; the rest is left to offsets_search_by_time(). */
static void offsets_from_positions(struct offset_item *item, struct rw_partition *p)
{
    item->found = (struct rw_log_position){-1, -1, -1};
    switch (item->timestamp) {
    case LATEST:
        item->found.offset = item->readable;
        item->found.leader_epoch = p->part.leader_epoch;
        return;
    case EARLIEST:
        item->found = position_at(p, p->part.start);
        return;
    case EARLIEST_LOCAL:
        item->found = position_at(p, p->part.local_start);
        return;
    case LATEST_TIERED:
        if (rw_partition_uncopied(p) > p->part.start)
            item->found = position_at(p, rw_partition_uncopied(p) - 1);
        return;
    case EARLIEST_PENDING:
        if (p->config.tier.is_enabled)
            item->found = position_at(p, rw_partition_uncopied(p));
        return;
    default:
        begin_search(item, p);
    }
}

static bool offsets_need_no_log(struct rw_fan *fan, struct rw_fan_item *i)
{
    (void)fan;
    const struct offset_item *item = RW_CONTAINER(i, struct offset_item, base);
    const struct rw_partition *p = i->partition;
    return (rw_partition_is_resting(p) && p->summary.bytes == 0 &&
            p->part.start == p->part.local_start) ||
           (item->timestamp < 0 && item->timestamp != MAX_TIME);
}

static void offsets_on_shard(struct rw_fan *fan, struct rw_fan_item *i)
{
    struct offset_item *item = RW_CONTAINER(i, struct offset_item, base);
    item->readable =
        rw_part_readable(&i->partition->part, RW_CONTAINER(fan, struct offsets, fan)->committed);
    const bool is_start = item->timestamp == EARLIEST || item->timestamp == EARLIEST_LOCAL;
    if (!is_start && !rw_part_knows_high_watermark(&i->partition->part)) { /* KIP-207 */
        i->error = fan->req->header.api_version >= 5 ? RW_KERR_OFFSET_NOT_AVAILABLE
                                                     : RW_KERR_LEADER_NOT_AVAILABLE;
        return;
    }
    if (item->timestamp != LATEST && rw_shared_start_is_unsure(i->partition)) {
        i->error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
        return;
    }
    item->list[1] = i->partition->part.start;
    offsets_from_positions(item, i->partition);
}

/* By time: in a job, since it reads batches from anywhere in the log. */
static void offsets_search_by_time(struct rw_fan *fan, struct rw_fan_item *i)
{
    (void)fan;
    struct offset_item *item = RW_CONTAINER(i, struct offset_item, base);
    const int rc = rw_cold_search_run(&item->search, &item->cold, i->partition->log, item->readable,
                                      &item->found);
    rw_cold_view_deinit(&item->cold);
    item->is_pending = rc == RW_E_AGAIN;
    if (rc && !item->is_pending)
        i->error = rw_kerr_from_code(rc);
}

static void answer_version_0(struct offset_item *item)
{
    item->list[0] = item->found.offset >= 0 ? item->found.offset : item->readable;
    item->out->old_style_offsets = item->list;
    item->out->n_old_style_offsets =
        (item->list_max > 0) + (item->list_max > 1 && item->list[1] < item->list[0]);
}

static bool may_wait_for_cold(const struct offsets *o)
{
    return !o->fan.given_up && rw_shard_now_us(o->fan.req->shard) < o->deadline_us;
}

/* After each round. */
static void offsets_answer(struct rw_fan *fan, struct rw_fan_item *i)
{
    struct offsets *o = RW_CONTAINER(fan, struct offsets, fan);
    struct offset_item *item = RW_CONTAINER(i, struct offset_item, base);
    if (item->is_answered)
        return;
    if (item->is_pending && may_wait_for_cold(o)) {
        item->is_pending = i->worked = false;
        rw_timer_start_in(fan->req->shard->loop, &o->poll, COLD_POLL_US);
        return;
    }
    if (item->is_pending)
        i->error = RW_KERR_REQUEST_TIMED_OUT;
    item->is_answered = true;
    rw_metric_error(fan->req->shard->metrics, RW_API_LIST_OFFSETS, i->error);
    item->out->error_code = i->error;
    if (i->error)
        return;
    if (fan->req->header.api_version == 0)
        answer_version_0(item);
    item->out->offset = item->found.offset;
    item->out->timestamp = item->found.timestamp;
    item->out->leader_epoch = item->found.leader_epoch;
}

static void offsets_poll(struct rw_timer *t)
{
    struct offsets *o = RW_CONTAINER(t, struct offsets, poll);
    rw_fan_each(&o->fan, offsets_on_shard, offsets_search_by_time, offsets_answer);
}

static void offsets_round_finished(struct rw_fan *fan)
{
    if (!RW_CONTAINER(fan, struct offsets, fan)->poll.armed)
        rw_request_done(fan->req);
}

/* Special timestamps came one version at a time, and more will come: clients that are told so do
 * without. */
static bool is_known_in(int64_t timestamp, int16_t version)
{
    return timestamp >= EARLIEST || (timestamp == MAX_TIME && version >= 7) ||
           (timestamp == EARLIEST_LOCAL && version >= 8) ||
           (timestamp == LATEST_TIERED && version >= 9) ||
           (timestamp == EARLIEST_PENDING && version >= 11);
}

static int16_t error_of(struct rw_api_topic topic, int64_t timestamp, int16_t version,
                        bool is_twice)
{
    if (topic.error)
        return topic.error;
    if (is_twice)
        return RW_KERR_INVALID_REQUEST;
    return is_known_in(timestamp, version) ? (int16_t)RW_KERR_NONE
                                           : (int16_t)RW_KERR_UNSUPPORTED_VERSION;
}

/* A partition as a text, for rw_find_same(). */
struct partition_key {
    struct rw_uuid topic_id;
    int32_t index;
};

/* Which partitions of the request are the same, counted through all its topics. NULL: no memory. */
static int32_t *find_same(struct rw_request *req, const struct rw_list_offsets_request *in)
{
    int32_t n = 0, at = 0, *same = NULL;
    for (int32_t i = 0; i < in->n_topics; i++)
        n += in->topics[i].n_partitions;
    struct partition_key *keys = rw_api_array(req, n, sizeof(*keys));
    struct rw_str *texts = rw_api_array(req, n, sizeof(*texts));
    for (int32_t i = 0; keys && texts && i < in->n_topics; i++) {
        const struct rw_meta_topic *topic = rw_api_find_topic(req, in->topics[i].name, NULL).meta;
        for (int32_t k = 0; k < in->topics[i].n_partitions; k++, at++) {
            if (topic)
                keys[at] =
                    (struct partition_key){topic->id, in->topics[i].partitions[k].partition_index};
            texts[at] =
                (struct rw_str){(const char *)&keys[at], topic ? (int32_t)sizeof(*keys) : -1};
        }
    }
    if (keys && texts && rw_find_same(texts, n, &req->arena, &same))
        return NULL;
    return same;
}

/* `same` and `at` as find_same() counts: a partition that is named twice has one answer, an
 * error. */
static bool offsets_add_items(struct rw_request *req, struct offsets *o, const int32_t *same,
                              int32_t at, const struct rw_list_offsets_request_topic *in,
                              struct rw_list_offsets_response_topic *out)
{
    struct rw_api_topic topic = rw_api_find_topic(req, in->name, NULL);
    rw_list_offsets_response_topic_init(out);
    out->name = in->name;
    out->partitions = rw_api_array(req, in->n_partitions, sizeof(*out->partitions));
    if (!out->partitions)
        return false;
    for (int32_t i = 0; i < in->n_partitions; i++, at++) {
        if (same[at] >= 0 && same[at] < at)
            continue;
        struct rw_list_offsets_response_partition *p = &out->partitions[out->n_partitions++];
        const struct rw_list_offsets_request_partition *asked = &in->partitions[i];
        rw_list_offsets_response_partition_init(p);
        p->partition_index = asked->partition_index;
        p->error_code = error_of(topic, asked->timestamp, req->header.api_version, same[at] >= 0);
        if (p->error_code) {
            rw_metric_error(req->shard->metrics, RW_API_LIST_OFFSETS, p->error_code);
            continue;
        }
        struct offset_item *item =
            rw_fan_new_item(&o->fan, sizeof(*item), topic.meta->id, asked->partition_index,
                            asked->current_leader_epoch);
        if (!item)
            return false;
        item->timestamp = asked->timestamp;
        item->search = (struct rw_cold_search){.ms = asked->timestamp,
                                               .is_newest = asked->timestamp == MAX_TIME};
        item->list_max = asked->max_num_offsets;
        item->out = p;
    }
    return true;
}

void rw_handle_list_offsets(struct rw_request *req)
{
    const struct rw_list_offsets_request *in = req->in;
    struct rw_list_offsets_response *out = req->out;
    struct offsets *o = rw_arena_zalloc(&req->arena, sizeof(*o));
    out->topics = rw_api_array(req, in->n_topics, sizeof(*out->topics));
    const int32_t *same = find_same(req, in);
    bool fine = o && out->topics && same && rw_fan_init(&o->fan, req) == RW_OK;
    for (int32_t i = 0, at = 0; fine && i < in->n_topics; at += in->topics[i++].n_partitions)
        fine = offsets_add_items(req, o, same, at, &in->topics[i], &out->topics[out->n_topics++]);
    if (!fine) {
        rw_api_no_memory(req);
        return;
    }
    o->committed = in->isolation_level == 1;
    o->fan.rests = offsets_need_no_log;
    o->fan.finish = offsets_round_finished;
    o->poll.fire = offsets_poll;
    const int64_t wait_ms =
        in->timeout_ms > 0 ? in->timeout_ms
                           : rw_min(rw_api_config(req)->cold.list_offsets_timeout_ms, INT32_MAX);
    o->deadline_us = rw_shard_now_us(req->shard) + wait_ms * 1000;
    rw_fan_each(&o->fan, offsets_on_shard, offsets_search_by_time, offsets_answer);
}
