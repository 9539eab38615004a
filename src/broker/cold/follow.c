/*
 * ASK: followers get their rows from their leaders, by one ColdObjects request for each leader. So
 * they need no bucket to drop segments, or to begin anew behind what the bucket has. A long history
 * comes in pages; a new replica begins with the first, and has a hole until the last has come.
 */
#include "broker/cold/tier_private.h"

#include "base/mem.h"
#include "base/order.h"
#include "broker/metadata/view.h"
#include "broker/route/route.h"
#include "wire/messages.h"

enum { PARTITIONS_MAX = 256, ROWS_MAX = 16384 /* of each, in one answer */, TIMEOUT_US = 10000000 };

typedef struct rw_cold_objects_request_partition question;
typedef struct rw_cold_objects_response_partition answer;

struct rw_cold_ask {
    struct rw_shard *shard;
    struct rw_route_request route;
    struct rw_arena arena;
    struct rw_cold_objects_request request;
    question questions[PARTITIONS_MAX];
};

/* ---- seeds ---- */

void rw_tier_fell_behind(struct rw_partition *p)
{
    struct rw_tier *t = rw_tier_of(p);
    if (t)
        t->behind_epoch = p->part.leader_epoch;
}

/* An empty log has no epoch by which a leader could tell that its rows are of another history. And
 * one that is new need not copy what the bucket has. */
bool rw_tier_needs_seed(const struct rw_partition *p)
{
    const struct rw_tier *t = p->cold.tier;
    if (!t || p->part.role != RW_PART_FOLLOWER)
        return false;
    const bool has_reported_end = p->cold.fetch_offset > 0 && p->cold.fetch_offset == p->part.end &&
                                  p->cold.fetch_epoch == p->part.leader_epoch;
    return t->behind_epoch == p->part.leader_epoch ||
           (p->part.local_start == p->part.end && p->part.is_outside && !has_reported_end &&
            p->cold.seedable_from != p->part.leader_epoch + 1 &&
            (p->config.tier.is_enabled || rw_partition_has_cold(p)));
}

void rw_tier_keep_log(struct rw_partition *p)
{
    p->cold.seedable_from = p->part.leader_epoch + 1;
}

void rw_tier_note_fetch(struct rw_partition *p)
{
    if (p->part.local_start == p->part.end) {
        rw_tier_keep_log(p);
    } else {
        p->cold.fetch_epoch = p->part.leader_epoch;
        p->cold.fetch_offset = p->part.end;
    }
}

bool rw_tier_take_seed(struct rw_partition *p, struct rw_cut *ret_cut)
{
    struct rw_tier *t = p->cold.tier;
    struct rw_cold_seed *seed = t->seed;
    t->seed = NULL;
    if (!seed || t->seed_epoch != p->part.leader_epoch) {
        rw_cold_seed_free(seed);
        rw_tier_ask(t);
        return false;
    }
    t->behind_epoch = -1;
    rw_tier_keep_log(p);
    if (p->part.start == p->part.end && seed->start == p->part.end && seed->offset == p->part.end) {
        rw_cold_seed_free(seed);
        return false;
    }
    p->cold.work.seed = seed;
    *ret_cut = (struct rw_cut){.everything = true, .offset = seed->offset};
    return true;
}

static bool keep_seed(struct rw_tier *t, const answer *a, struct rw_cold_rows *rows)
{
    struct rw_cold_seed *seed =
        a->log_start >= 0 && a->first_offset >= a->log_start ? rw_alloc(sizeof(*seed)) : NULL;
    if (!seed)
        return false;
    *seed = (struct rw_cold_seed){.rows = rw_cold_rows_ref(rows),
                                  .start = a->log_start,
                                  .floor = a->floor,
                                  .offset = a->first_offset};
    if (a->snapshot.n > 0)
        rw_buf_add(&seed->snapshot, a->snapshot.p, a->snapshot.n);
    if (seed->snapshot.failed) {
        rw_cold_seed_free(seed);
        return false;
    }
    rw_cold_seed_free(t->seed);
    t->seed = seed;
    t->seed_epoch = t->ask_epoch;
    return true;
}

/* ---- the answer ---- */

/* Only as far as the leader knows this log to be its own. `rows` are not shared yet. */
static bool take_rows(struct rw_tier *t, const question *q, const answer *a,
                      struct rw_cold_rows *rows)
{
    struct rw_partition *p = t->partition;
    const int64_t end = rw_min(a->agreed_end, p->part.high_watermark);
    size_t n = 0;
    for (; rows && n < rows->n && rows->at[n].from < end; n++)
        rows->at[n].to = rw_min(rows->at[n].to, end);
    if (t->told.own_edition != p->cold.edition || end < 0)
        return false;
    rw_partition_set_floor(p, a->floor);
    if (n > 0 && rw_partition_add_rows(p, rows->at, n))
        return false;
    t->told.end = n > 0 ? rows->at[n - 1].to : a->edition == q->edition ? t->told.end : 0;
    t->told.edition = a->edition;
    t->told.own_edition = p->cold.edition;
    t->told.has_more = a->has_more && n == rw_cold_rows_count(rows);
    t->told.has_same_hole = a->missing_below > 0;
    /* Segments that have what the bucket lacks are the last copy. */
    const int64_t intact_below = p->part.local_start >= a->missing_below ? a->intact_below : 0;
    t->told.copied_below = rw_min(rw_max(a->copied_below, intact_below), t->told.end);
    return true;
}

/* Where only one of the two has heard that tiering was switched off, the other is waited for. */
static bool take_answer(struct rw_tier *t, const question *q, const answer *a)
{
    const struct rw_partition *p = t->partition;
    struct rw_cold_rows *rows;
    if (a->error_code || q->leader_epoch != p->part.leader_epoch || rw_partition_log_error(p) ||
        a->stamp < p->cold.floor || a->floor > p->shard->view->offset ||
        rw_cold_rows_decode(a->rows, &rows))
        return false;
    const bool is_taken = q->begins_anew ? keep_seed(t, a, rows) : take_rows(t, q, a, rows);
    rw_cold_rows_unref(rows);
    return is_taken;
}

static void end_asking(struct rw_tier *t, bool went_well)
{
    t->ask = NULL;
    if (t->machine.busy == RW_TIERING_ASK)
        rw_tier_done(
            t, (struct rw_tiering_event){.kind = went_well ? RW_TIERING_DONE : RW_TIERING_FAILED,
                                         .has_more = went_well && t->told.has_more});
}

static void leader_answered(struct rw_node_request *r)
{
    struct rw_cold_ask *ask = RW_CONTAINER(r, struct rw_cold_ask, route.base);
    struct rw_shard *s = ask->shard;
    const struct rw_cold_objects_response *told = r->response;
    const bool is_whole = !r->code && told->n_partitions == ask->request.n_partitions;
    for (int32_t i = 0; i < ask->request.n_partitions && !s->cold->is_stopped; i++) {
        const question *q = &ask->questions[i];
        const struct rw_partition *p = rw_partition_find(s, q->topic_id, q->partition_index);
        struct rw_tier *t = p ? p->cold.tier : NULL;
        if (!t || t->ask != ask)
            continue;
        if (r->code == RW_E_UNSUPPORTED && q->leader_epoch == p->part.leader_epoch)
            rw_tier_keep_log(t->partition); /* a leader of Apache Kafka has no rows */
        end_asking(t, is_whole && take_answer(t, q, &told->partitions[i]));
    }
    rw_arena_deinit(&ask->arena);
    rw_free(ask);
    rw_shard_release(s);
}

/* ---- the question ---- */

static void add_question(struct rw_cold_ask *ask, struct rw_tier *t)
{
    const struct rw_partition *p = t->partition;
    const bool begins_anew = rw_tier_needs_seed(p);
    if (begins_anew || t->told.own_edition != p->cold.edition ||
        (rw_partition_lacks_rows(p) && !t->told.has_more && !t->told.has_same_hole)) {
        t->told.edition = -1;
        t->told.has_more = false;
        t->told.copied_below = 0;
    }
    t->told.own_edition = p->cold.edition;
    t->ask = ask;
    t->ask_epoch = p->part.leader_epoch;
    ask->questions[ask->request.n_partitions++] =
        (question){.topic_id = p->topic_id,
                   .partition_index = p->index,
                   .leader_epoch = p->part.leader_epoch,
                   .edition = t->told.edition,
                   .rows_end = t->told.end,
                   .begins_anew = begins_anew,
                   .hole_below = rw_partition_hole_below(p),
                   .void_below = rw_partition_void_below(p)};
}

static void ask_leader(struct rw_cold_shard *home, struct rw_cold_ask *ask, int32_t leader)
{
    struct rw_shard *s = ask->shard = home->shard;
    rw_arena_init(&ask->arena, 0);
    ask->request.replica_id = rw_config_broker(s->config)->node_id;
    ask->request.partitions = ask->questions;
    ask->request.rows_max = ROWS_MAX;
    RW_LIST_EACH_SAFE (it, next, &home->to_ask) {
        struct rw_tier *t = RW_CONTAINER(it, struct rw_tier, to_ask);
        if (t->partition->part.leader != leader)
            continue;
        rw_list_remove(it);
        add_question(ask, t);
        if (ask->request.n_partitions == PARTITIONS_MAX)
            break;
    }
    ask->route =
        (struct rw_route_request){.base = {RW_API_COLD_OBJECTS, 0, &ask->request, &ask->arena,
                                           TIMEOUT_US, .done = leader_answered},
                                  .broker = leader,
                                  .lane = RW_LANE_ALONE};
    rw_shard_hold(s);
    rw_route_ask(s, &ask->route);
}

static void ask_leaders(struct rw_timer *timer)
{
    struct rw_cold_shard *home = RW_CONTAINER(timer, struct rw_cold_shard, ask);
    while (!rw_list_empty(&home->to_ask)) {
        struct rw_tier *t = RW_CONTAINER(home->to_ask.next, struct rw_tier, to_ask);
        const struct rw_part *part = &t->partition->part;
        struct rw_cold_ask *ask = part->role == RW_PART_FOLLOWER ? rw_zalloc(sizeof(*ask)) : NULL;
        if (ask) {
            ask_leader(home, ask, part->leader);
        } else {
            rw_list_remove(&t->to_ask);
            end_asking(t, false);
        }
    }
}

void rw_tier_ask(struct rw_tier *t)
{
    struct rw_cold_shard *home = t->home;
    if (!rw_list_empty(&t->to_ask) || home->is_stopped ||
        (t->ask && t->ask_epoch == t->partition->part.leader_epoch))
        return;
    rw_list_push(&home->to_ask, &t->to_ask);
    home->ask.fire = ask_leaders;
    if (!home->ask.armed)
        rw_timer_start_in(home->shard->loop, &home->ask, 0);
}
