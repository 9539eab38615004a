/* A fetcher's members, and when its next request is due: see fetcher.h. */
#include "broker/replica/fetcher.h"

#include "base/assert.h"
#include "base/mem.h"

/* A round waits so long for its syncs, so that the next one is large. A sync that takes longer
 * costs its writers a second round trip. */
enum { PATIENCE_US = 200000 };

static void timer_fired(struct rw_timer *t);

static bool fits(const struct rw_fetcher *f, const struct rw_replica *r, int32_t leader)
{
    return f->leader == leader && f->catches_up == !r->fitness.is_in_sync;
}

static struct rw_fetcher *find_or_make_fetcher(const struct rw_replica *r, int32_t leader)
{
    struct rw_shard *s = r->partition->shard;
    RW_LIST_EACH (it, &s->replicas->fetchers)
        if (fits(RW_CONTAINER(it, struct rw_fetcher, link), r, leader))
            return RW_CONTAINER(it, struct rw_fetcher, link);
    struct rw_fetcher *f = rw_alloc(sizeof(*f));
    struct rw_peer *peer = f ? rw_peer_new(s, "follower") : NULL;
    if (!peer) {
        rw_free(f);
        return NULL;
    }
    *f = (struct rw_fetcher){.shard = s,
                             .leader = leader,
                             .catches_up = !r->fitness.is_in_sync,
                             .budget = rw_copy_budget_new(),
                             .round_bytes = -1,
                             .window = rw_window_new(),
                             .peer = peer,
                             .timer.fire = timer_fired};
    rw_list_init(&f->members);
    rw_list_init(&f->changed);
    rw_list_init(&f->throttled);
    rw_list_init(&f->lost);
    rw_list_init(&f->acknowledging);
    rw_list_init(&f->fetches);
    rw_arena_init(&f->arena, 0);
    rw_arena_init(&f->nudge_arena, 0);
    rw_list_push(&s->replicas->fetchers, &f->link);
    return f;
}

static void free_fetcher(struct rw_fetcher *f)
{
    rw_list_remove(&f->link);
    rw_timer_stop(f->shard->loop, &f->timer);
    rw_timer_stop(f->shard->loop, &f->patience);
    rw_fetcher_drop_calls(f);
    rw_arena_deinit(&f->arena);
    rw_arena_deinit(&f->nudge_arena);
    rw_buf_deinit(&f->frame);
    rw_free(f->departed);
    rw_free(f);
}

void rw_fetchers_free(struct rw_replicas *rs)
{
    RW_LIST_EACH_SAFE (it, next, &rs->fetchers)
        free_fetcher(RW_CONTAINER(it, struct rw_fetcher, link));
}

void rw_fetcher_look_soon(struct rw_fetcher *f)
{
    if (!f->timer.armed && !f->is_taking && !f->syncing)
        rw_timer_start_in(f->shard->loop, &f->timer, 0);
}

void rw_fetcher_changed(struct rw_replica *r)
{
    if (rw_list_empty(&r->changed))
        rw_list_push(&r->fetcher->changed, &r->changed);
    rw_fetcher_look_soon(r->fetcher);
}

void rw_fetcher_leave_session(struct rw_fetcher *f, struct rw_replica *r)
{
    if (!r->in_session)
        return;
    r->in_session = false;
    struct rw_departed *grown =
        rw_array_grow(f->departed, f->n_departed, &f->departed_cap, sizeof(*grown));
    if (!grown) {
        rw_peer_reset(f->peer); /* the session ends with its connection */
        return;
    }
    f->departed = grown;
    f->departed[f->n_departed++] =
        (struct rw_departed){r->partition->topic_id, r->partition->index};
}

void rw_fetcher_leave(struct rw_replica *r)
{
    struct rw_fetcher *f = r->fetcher;
    if (!f)
        return;
    rw_copy_reset(r);
    rw_fetcher_leave_session(f, r);
    rw_list_remove(&r->member);
    rw_list_remove(&r->changed);
    rw_list_remove(&r->throttled);
    r->fetcher = NULL;
    f->n_members--;
    rw_fetcher_look_soon(f);
}

/* False: no memory, and it stays where it is. */
static bool move_to_fitting(struct rw_replica *r, int32_t leader)
{
    struct rw_fetcher *f = find_or_make_fetcher(r, leader);
    if (!f)
        return false;
    rw_fetcher_leave(r);
    r->fetcher = f;
    rw_list_push(&f->members, &r->member);
    f->n_members++;
    rw_fetcher_changed(r);
    return true;
}

bool rw_fetcher_pass_on(struct rw_replica *r)
{
    const int32_t leader = r->fetcher->leader;
    return !fits(r->fetcher, r, leader) && move_to_fitting(r, leader);
}

void rw_fetcher_review(struct rw_replica *r)
{
    /* For one that is not in sync, the leader may have an older end: see copy.c. */
    if (!r->fitness.is_in_sync || r->fetcher->catches_up)
        rw_fetcher_changed(r);
}

int rw_fetcher_follow(struct rw_replica *r, int32_t leader)
{
    if (!(r->fetcher && fits(r->fetcher, r, leader)) && !move_to_fitting(r, leader)) {
        rw_fetcher_leave(r);
        return RW_E_NOMEM;
    }
    if (r->fetcher->pause_us) { /* the controller has just chosen it, so it may be back */
        r->fetcher->pause_us = 0;
        rw_timer_stop(r->partition->shard->loop, &r->fetcher->timer);
    }
    rw_fetcher_changed(r);
    return RW_OK;
}

void rw_fetcher_throttle(struct rw_replica *r, bool is_throttled)
{
    rw_list_remove(&r->throttled);
    if (is_throttled && r->fetcher)
        rw_list_push(&r->fetcher->throttled, &r->throttled);
}

void rw_fetcher_ask_start(struct rw_replica *r)
{
    if (rw_list_empty(&r->lost))
        rw_list_push(&r->fetcher->lost, &r->lost);
}

/* ---- when the next request is due ---- */

/* Those that still sync go on waiting, as any member that is not ready. */
static void patience_ended(struct rw_timer *t)
{
    struct rw_fetcher *f = RW_CONTAINER(t, struct rw_fetcher, patience);
    if (f->syncing == f->n_members) { /* nobody is held up */
        rw_timer_start_in(f->shard->loop, t, PATIENCE_US);
        return;
    }
    RW_LIST_EACH (it, &f->changed)
        RW_CONTAINER(it, struct rw_replica, changed)->is_syncing = false;
    f->syncing = 0;
    rw_fetcher_look_soon(f);
}

void rw_fetcher_begin_sync(struct rw_replica *r)
{
    struct rw_fetcher *f = r->fetcher;
    if (f->streams)
        return; /* it has no rounds */
    RW_ASSERT(!rw_list_empty(&r->changed));
    r->is_syncing = true;
    f->patience.fire = patience_ended;
    if (f->syncing++ == 0)
        rw_timer_start_in(f->shard->loop, &f->patience, PATIENCE_US);
}

void rw_fetcher_end_sync(struct rw_replica *r)
{
    struct rw_fetcher *f = r->fetcher;
    r->is_syncing = false;
    if (--f->syncing == 0)
        rw_timer_stop(f->shard->loop, &f->patience);
    rw_fetcher_changed(r);
}

void rw_fetcher_show_life(struct rw_replica *r)
{
    struct rw_fetcher *f = r->fetcher;
    if (f->n_sent > 0 && !rw_fetcher_is_busy(f) && !f->is_nudging)
        rw_fetcher_nudge(f);
}

static void timer_fired(struct rw_timer *t)
{
    struct rw_fetcher *f = RW_CONTAINER(t, struct rw_fetcher, timer);
    if (rw_list_empty(&f->members))
        free_fetcher(f);
    else if (f->streams)
        rw_stream_go_on(f);
    else if (!rw_fetcher_is_busy(f) && !f->syncing)
        rw_fetcher_begin_round(f);
    else if (rw_fetcher_is_busy(f) && !f->is_nudging && !rw_list_empty(&f->changed))
        rw_fetcher_nudge(f);
}
