/*
 * A replica may lack the oldest records of its partition: it has deleted them early, has lost its
 * first segments, or had them only in the bucket when tiering was disabled. Such a replica asks the
 * others where their segments begin.
 *
 *   it         and                                        then
 *   leads      an in-sync follower has older records      it steps back
 *   leads      no replica has records of deleted objects  it moves the log start past them
 *   leads      one that may have those cannot lead yet    readers wait, and health says why
 *   follows    its leader has older records               it steps back, and is copied again
 *
 * The old log stays until the new one is whole (former.c). So a follower waits until its disk has
 * room for both, and until the ISR can do without it.
 */
#include "broker/replica/replicas_private.h"

#include <inttypes.h>
#include "base/mem.h"
#include "base/order.h"
#include "broker/partition/cold.h"
#include "broker/partition/disk_room.h"
#include "broker/partition/early_deletion.h"
#include "broker/partition/shared_start.h"
#include "broker/partition/troubles.h"
#include "broker/route/route.h"
#include "part/pace.h"
#include "wire/error.h"

enum { FETCH_VERSION = 17, ANY_REPLICA = -2, TIMEOUT_US = 3000000, AGAIN_US = 2000000 };

struct rw_prefix_round {
    struct rw_shard *shard;
    struct rw_replica *replica; /* NULL: it has gone */
    struct rw_route_request route;
    struct rw_arena arena;
    int32_t partition_epoch;
    int32_t next; /* the place in the list of replicas */
    int64_t least_start, least_in_sync_start;
    int32_t silent; /* -1: all have answered */
};

static void ask_next(struct rw_prefix_round *round);

static const struct rw_meta_partition *metadata_of(const struct rw_partition *p)
{
    return rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
}

static bool awaits_void(const struct rw_partition *p)
{
    return p->cold.awaited_void > p->part.start && rw_partition_lacks_rows(p);
}

static bool lacks_prefix(const struct rw_partition *p)
{
    if (p->part.role == RW_PART_LEADER)
        return !rw_shared_start_follows(p) || awaits_void(p);
    return p->part.role == RW_PART_FOLLOWER && !p->part.has_hole && !p->damage.has_former &&
           (rw_shared_start(p) < p->part.start ||
            (rw_partition_has_cold(p) && !p->config.tier.is_enabled && !p->rows));
}

static void note_settled(struct rw_replica *r, const struct rw_meta_partition *m)
{
    r->prefix.settled_epoch = m->partition_epoch;
    r->prefix.settled_start = r->partition->part.local_start;
}

/* ---- a follower ---- */

static void release_room(struct rw_replica *r)
{
    if (r->prefix.holds_room)
        atomic_store(&r->partition->shard->broker->store->is_refilling, false);
    r->prefix.holds_room = false;
}

/* The size of the older records is estimated from its own, and doubled for safety. */
static bool has_room_from(const struct rw_partition *p, int64_t start)
{
    const int64_t own = p->part.end - p->part.local_start;
    if (own == 0)
        return !rw_partition_is_short_of_room(p) && rw_partition_pressure_retention_ms(p) < 0;
    const double bytes =
        2.0 * (double)rw_partition_bytes(p) * (double)(p->part.end - start) / (double)own;
    return bytes < (double)(INT64_MAX / 2) && rw_partitions_have_room_for(p->shard, (int64_t)bytes);
}

static bool can_refill_from(const struct rw_partition *p, const struct rw_meta_partition *m,
                            int64_t start)
{
    const int32_t enough = rw_pace_enough(p->part.in_sync_min, m->n_replicas - m->n_adding);
    return (p->part.is_outside || m->n_isr > enough) && has_room_from(p, start);
}

/* Only the controller knows whether the ISR can spare it, so it leaves before it begins anew. */
static void refill(struct rw_replica *r, const struct rw_meta_partition *m, int64_t start)
{
    struct rw_partition *p = r->partition;
    if (!can_refill_from(p, m, start)) {
        release_room(r);
        return;
    }
    if (!r->prefix.holds_room && atomic_exchange(&p->shard->broker->store->is_refilling, true))
        return;
    r->prefix.holds_room = true;
    if (!p->part.is_outside) {
        rw_fitness_ail(r, RW_AILMENT_SHORTENED);
        return;
    }
    rw_diag(p->shard->env->diag, RW_INFO, "replica",
            "copying a log again, because its leader has older records", rw_kv_str("dir", p->dir),
            rw_kv_int("start", p->part.local_start), rw_kv_int("leaders_start", start));
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_HOLE_FOUND});
    if (r->fetcher)
        rw_fetcher_changed(r);
}

static void conclude_as_follower(const struct rw_prefix_round *round,
                                 const struct rw_meta_partition *m)
{
    struct rw_replica *r = round->replica;
    if (round->least_start < r->partition->part.local_start) {
        refill(r, m, round->least_start);
        return;
    }
    release_room(r);
    if (round->silent < 0)
        note_settled(r, m);
}

/* ---- a leader ---- */

static void end_report(struct rw_replica *r)
{
    if (r->prefix.is_reported)
        rw_partition_trouble_end(r->partition, RW_TROUBLE_LEADER_LACKS_RECORDS);
    r->prefix.is_reported = false;
}

/* It leaves the ISR for a moment, which a degraded partition cannot afford. A predecessor that has
 * just resigned does not degrade it, because it returns when it is needed. Waiting for it would
 * pass the lead between the two for ever. */
static bool can_resign(const struct rw_prefix_round *round, const struct rw_meta_partition *m)
{
    int32_t at_hand = m->n_isr;
    for (int32_t i = 0; i < m->n_replicas && round->silent < 0; i++)
        at_hand += rw_directory_is_lost(m, i);
    return m->n_isr > rw_part_in_sync_min(&round->replica->partition->part) ||
           at_hand >= m->n_replicas;
}

static void conclude_as_leader(const struct rw_prefix_round *round,
                               const struct rw_meta_partition *m)
{
    struct rw_replica *r = round->replica;
    struct rw_partition *p = r->partition;
    /* What it deletes later does not count, or full disks would pass the lead around. */
    if (r->prefix.led_epoch != p->part.leader_epoch)
        r->prefix.led_from = p->part.local_start;
    r->prefix.led_epoch = p->part.leader_epoch;
    if (awaits_void(p) && round->silent < 0)
        rw_partition_trim_cold(
            p, rw_min(rw_min(round->least_start, p->cold.awaited_void), p->part.local_start));
    const int64_t lacked_below = awaits_void(p)               ? p->cold.awaited_void
                                 : rw_shared_start_follows(p) ? 0
                                                              : r->prefix.led_from;
    if (round->least_in_sync_start < lacked_below && can_resign(round, m)) {
        p->start_compared_epoch = -1;
        rw_fitness_ail(r, RW_AILMENT_SHORTENED);
        return;
    }
    p->start_compared_epoch = p->part.leader_epoch;
    if (awaits_void(p)) {
        r->prefix.is_reported = true;
        rw_partition_trouble_begin(p, RW_TROUBLE_LEADER_LACKS_RECORDS,
                                   "readers of offsets %" PRId64 "-%" PRId64
                                   " wait for a replica that may have them and cannot lead yet",
                                   p->part.start, p->cold.awaited_void - 1);
    } else if (round->silent < 0) {
        note_settled(r, m);
    }
}

/* ---- asking ---- */

static void end_round(struct rw_prefix_round *round, const struct rw_meta_partition *m)
{
    struct rw_replica *r = round->replica;
    struct rw_shard *s = round->shard;
    if (m && r->partition->part.role == RW_PART_LEADER)
        conclude_as_leader(round, m);
    else if (m)
        conclude_as_follower(round, m);
    if (r) {
        r->prefix.round = NULL;
        rw_timer_start_in(s->loop, &r->prefix.timer, m ? AGAIN_US : 0);
    }
    rw_arena_deinit(&round->arena);
    rw_free(round);
    rw_shard_release(s);
}

/* NULL: the round is outdated. */
static const struct rw_meta_partition *current_metadata(const struct rw_prefix_round *round)
{
    const struct rw_partition *p = round->replica ? round->replica->partition : NULL;
    const struct rw_meta_partition *m = p ? metadata_of(p) : NULL;
    return m && m->partition_epoch == round->partition_epoch &&
                   m->leader_epoch == p->part.leader_epoch && !rw_partition_log_error(p) &&
                   lacks_prefix(p)
               ? m
               : NULL;
}

/* -1: it has not said. A replica of Apache Kafka never does. */
static int64_t start_in(const struct rw_node_request *call)
{
    const struct rw_fetch_response *answer = call->response;
    if (call->code || answer->n_responses != 1 || answer->responses->n_partitions != 1)
        return -1;
    const struct rw_fetch_response_partition *row = answer->responses->partitions;
    return row->error_code == RW_KERR_OFFSET_OUT_OF_RANGE ? row->log_start_offset : -1;
}

static void replica_answered(struct rw_node_request *call)
{
    struct rw_prefix_round *round = RW_CONTAINER(call, struct rw_prefix_round, route.base);
    const struct rw_meta_partition *m = current_metadata(round);
    const int64_t start = start_in(call);
    if (start < 0)
        round->silent = round->route.broker;
    else
        round->least_start = rw_min(round->least_start, start);
    if (start >= 0 && m && rw_meta_has_id(m->isr, m->n_isr, round->route.broker))
        round->least_in_sync_start = rw_min(round->least_in_sync_start, start);
    ask_next(round);
}

/* A fetch beyond the end reads nothing, and is answered with the replica's local start. It names
 * no leader epoch, because the replica may not know the new one yet. */
static void ask_for_start(struct rw_prefix_round *round, int32_t broker)
{
    const struct rw_partition *p = round->replica->partition;
    struct rw_fetch_request q;
    struct rw_fetch_request_topic topic;
    struct rw_fetch_request_partition row;
    rw_fetch_request_init(&q);
    rw_fetch_request_topic_init(&topic);
    rw_fetch_request_partition_init(&row);
    row.partition = p->index;
    row.fetch_offset = INT64_MAX;
    topic.topic_id = p->topic_id;
    topic.n_partitions = q.n_topics = 1;
    topic.partitions = &row;
    q.topics = &topic;
    q.replica_state.replica_id = ANY_REPLICA;
    round->route =
        (struct rw_route_request){.base = {RW_API_FETCH, FETCH_VERSION, &q, &round->arena,
                                           TIMEOUT_US, .done = replica_answered},
                                  .broker = broker,
                                  .lane = RW_LANE_QUICK};
    rw_route_ask(round->shard, &round->route);
}

static void ask_next(struct rw_prefix_round *round)
{
    const struct rw_meta_partition *m = current_metadata(round);
    while (m && round->next < m->n_replicas) {
        const int32_t self = round->shard->replicas->self, id = m->replicas[round->next++];
        if (id != self && (m->leader == self || m->leader == id)) {
            ask_for_start(round, id);
            return;
        }
    }
    end_round(round, m);
}

static bool has_to_ask(const struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    const struct rw_meta_partition *m = lacks_prefix(p) ? metadata_of(p) : NULL;
    return m && !rw_partition_log_error(p) &&
           (r->prefix.settled_epoch != m->partition_epoch ||
            r->prefix.settled_start != p->part.local_start || awaits_void(p));
}

static void round_due(struct rw_timer *t)
{
    struct rw_replica *r = RW_CONTAINER(t, struct rw_replica, prefix.timer);
    struct rw_partition *p = r->partition;
    if (!has_to_ask(r))
        return;
    const struct rw_meta_partition *m = metadata_of(p);
    const bool is_of_use =
        p->part.role == RW_PART_LEADER || can_refill_from(p, m, p->part.local_start);
    struct rw_prefix_round *round = is_of_use ? rw_alloc(sizeof(*round)) : NULL;
    if (!round) {
        release_room(r);
        rw_timer_start_in(p->shard->loop, t, AGAIN_US);
        return;
    }
    *round = (struct rw_prefix_round){.shard = p->shard,
                                      .replica = r,
                                      .partition_epoch = m->partition_epoch,
                                      .least_start = INT64_MAX,
                                      .least_in_sync_start = INT64_MAX,
                                      .silent = -1};
    rw_arena_init(&round->arena, 0);
    r->prefix.round = round;
    rw_shard_hold(p->shard);
    ask_next(round);
}

void rw_prefix_check(struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    const bool is_follower = p->part.role == RW_PART_FOLLOWER;
    const bool is_copied = p->part.has_hole || p->damage.has_former || !p->part.recovered;
    if (r->prefix.holds_room && !(is_follower && (is_copied || lacks_prefix(p))))
        release_room(r);
    if (r->prefix.is_reported && !awaits_void(p))
        end_report(r);
    /* The readers of a new leader are waiting. */
    const bool is_urgent = !is_follower && r->prefix.led_epoch != p->part.leader_epoch;
    if (r->prefix.round || (r->prefix.timer.armed && !is_urgent) || !has_to_ask(r))
        return;
    r->prefix.timer.fire = round_due;
    rw_timer_start_in(p->shard->loop, &r->prefix.timer, is_follower ? AGAIN_US : 0);
}

void rw_prefix_forget(struct rw_replica *r)
{
    release_room(r);
    rw_timer_stop(r->partition->shard->loop, &r->prefix.timer);
    if (r->prefix.round)
        r->prefix.round->replica = NULL;
}
