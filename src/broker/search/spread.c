/*
 * A search of a cluster: each leader searches its partitions, and this broker's run puts their
 * results together. When a leader is lost, it all begins again with those that lead then: from the
 * start while no row has been handed out, from its position if it follows. Otherwise it fails.
 *
 * It also fails where the image may be old: a deposed leader would answer without the newest
 * records.
 */
#include "base/mem.h"
#include "broker/search/leaders.h"
#include "broker/standing/standing.h"
#include "search/query_pack.h"

enum { RETRY_US = 200000, LOOK_US = 500000 };

struct rw_search_spread {
    struct rw_buf query;
    struct rw_leaders leaders;
    bool is_planned, has_position, has_handed_out, is_merged;
    int64_t failing_since_us; /* 0: it does not */
    int64_t next_us;          /* for another try; if it follows, for a look at the image */
    uint64_t leadership;      /* that the plan was made for */
};

struct rw_search_spread *rw_spread_new(const struct rw_query *q, const struct rw_search_args *args)
{
    struct rw_search_spread *x = rw_zalloc(sizeof(*x));
    if (!x)
        return NULL;
    x->has_position = args->follow && args->position.n > 0;
    rw_query_pack(q, &x->query);
    if (!x->query.failed)
        return x;
    rw_spread_free(x);
    return NULL;
}

void rw_spread_free(struct rw_search_spread *x)
{
    if (x)
        rw_buf_deinit(&x->query);
    rw_free(x);
}

/* Changes when a partition comes, goes or gets another leader, and when a topic's settings or
 * rights do. */
static uint64_t leadership_of(const struct rw_meta *meta)
{
    const struct rw_meta_topic *t;
    uint64_t sum = meta->security_changes;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));) {
        uint64_t hash = rw_hash(t->id.b, sizeof(t->id.b));
        for (int32_t i = 0; i < t->n_partitions; i++)
            hash = hash * 1000003 + (uint32_t)t->partitions[i].leader;
        for (size_t i = 0; i < t->n_configs; i++)
            hash = hash * 1000003 + rw_hash(t->configs[i].value.p, (size_t)t->configs[i].value.n);
        sum += hash;
    }
    return sum;
}

/* Long enough for the controller to notice a dead broker and elect others. */
static int64_t patience_us(const struct rw_search *search)
{
    return (rw_config_broker(search->shard->broker->config)->session_ms + 5000) * 1000;
}

static void try_again_or_fail(struct rw_search *search, struct rw_err err)
{
    struct rw_search_spread *x = search->spread;
    const int64_t now = rw_shard_now_us(search->shard);
    const bool may_pass = search->args.follow ? err.code == RW_E_AGAIN || err.code == RW_E_OFFLINE
                                              : err.code == RW_E_AGAIN && !x->has_handed_out;
    rw_leaders_drop(&x->leaders);
    x->is_planned = false;
    x->next_us = now + RETRY_US;
    x->failing_since_us = x->failing_since_us ? x->failing_since_us : now;
    if (may_pass && now - x->failing_since_us < patience_us(search))
        return;
    err.code = err.code == RW_E_OFFLINE ? RW_E_AGAIN : err.code;
    rw_run_fail(search->run, &err);
}

static void plan_shares(struct rw_search *search)
{
    struct rw_search_spread *x = search->spread;
    struct rw_search_share_request begin;
    struct rw_buf position = {0};
    struct rw_err err = {RW_E_NOMEM, "out of memory"};
    if (x->has_position)
        rw_run_position(search->run, &position);
    rw_search_share_request_init(&begin);
    begin.query = rw_packed(&x->query);
    begin.position = rw_packed(&position);
    begin.follow = search->args.follow;
    begin.no_cache = search->args.no_cache;
    begin.no_index = search->args.no_index;
    x->leadership = search->args.follow ? leadership_of(&search->shard->view->meta) : 0;
    x->is_planned = search->has_begun = true;
    if (position.failed || rw_standing_check_image(search->shard, &err) ||
        rw_leaders_plan(&x->leaders, search, &begin, &err))
        try_again_or_fail(search, err);
    rw_buf_deinit(&position);
}

static void follow_leadership(struct rw_search *search)
{
    struct rw_search_spread *x = search->spread;
    x->next_us = rw_shard_now_us(search->shard) + LOOK_US;
    struct rw_err err;
    if (x->leadership == leadership_of(&search->shard->view->meta) &&
        rw_standing_check_image(search->shard, &err) == RW_OK)
        return;
    rw_leaders_drop(&x->leaders);
    plan_shares(search);
}

static void sum_up_progress(struct rw_search *search)
{
    const struct rw_leaders *all = &search->spread->leaders;
    struct rw_search_progress sum = {0};
    for (size_t i = 0; i < all->n; i++)
        rw_search_progress_add(&sum, &all->at[i]->progress);
    rw_run_set_progress(search->run, &sum);
}

/* Damage ends a search that follows when the rows before it are out; others go on to their end. */
static const struct rw_err *first_failure(const struct rw_search *search)
{
    const struct rw_leaders *all = &search->spread->leaders;
    for (size_t i = 0; i < all->n; i++) {
        const struct rw_leader_share *l = all->at[i];
        const bool is_damaged = l->err.code == RW_E_CORRUPT;
        if (is_damaged ? search->args.follow && l->position.n <= 0 : l->err.code != RW_OK)
            return &l->err;
    }
    return NULL;
}

static bool has_everything(const struct rw_search *search)
{
    const struct rw_leaders *all = &search->spread->leaders;
    for (size_t i = 0; i < all->n; i++)
        if (!all->at[i]->rows.is_last || all->at[i]->rows.packed.n > 0)
            return rw_run_has_enough_rows(search->run);
    return !search->args.follow;
}

/* The run, which has no partitions, goes on to sum up the totals, or to its end. */
static void finish_merging(struct rw_search *search)
{
    struct rw_search_spread *x = search->spread;
    for (size_t i = 0; i < x->leaders.n; i++) {
        struct rw_leader_share *l = x->leaders.at[i];
        if (l->err.code)
            rw_run_note_damage(search->run, &l->err);
        if (l->totals.n > 0)
            rw_run_add_totals(search->run, &l->totals);
    }
    x->is_merged = true;
    rw_run_begin(search->run);
}

void rw_spread_proceed(struct rw_search *search)
{
    struct rw_search_spread *x = search->spread;
    if (x->is_merged || rw_run_is_over(search->run))
        return;
    const bool is_due = rw_shard_now_us(search->shard) >= x->next_us;
    if (is_due && !x->is_planned)
        plan_shares(search);
    else if (is_due && search->args.follow)
        follow_leadership(search);
    const struct rw_err *failure = first_failure(search);
    if (failure)
        try_again_or_fail(search, *failure);
    if (!x->is_planned)
        return;
    sum_up_progress(search);
    if (has_everything(search))
        finish_merging(search);
    for (size_t i = 0; !x->is_merged && i < x->leaders.n; i++)
        rw_leader_ask(x->leaders.at[i]);
}

void rw_spread_end(struct rw_search *search)
{
    rw_leaders_drop(&search->spread->leaders);
}

/* ---- rows ---- */

/* The backlog needs the first answer of every leader. False: there is nothing to hand out. */
static bool take_positions(struct rw_search *search)
{
    struct rw_search_spread *x = search->spread;
    bool has_news = !x->has_handed_out, have_all = true;
    for (size_t i = 0; i < x->leaders.n; i++) {
        has_news |= x->leaders.at[i]->position.n > 0;
        have_all &= x->leaders.at[i]->has_answered_in_full;
    }
    if (have_all)
        x->failing_since_us = 0;
    if (!has_news || (!have_all && !x->has_position))
        return false;
    for (size_t i = 0; i < x->leaders.n; i++) {
        if (x->leaders.at[i]->position.n > 0)
            rw_run_add_position(search->run, x->leaders.at[i]->position);
        x->leaders.at[i]->position = RW_STR_NULL;
    }
    return true;
}

bool rw_spread_take_rows(struct rw_search *search, const struct rw_search_row **ret_rows,
                         size_t *ret_n)
{
    struct rw_search_spread *x = search->spread;
    const bool follows = search->args.follow;
    if (!x->is_planned || x->is_merged || !search->has_rows || rw_run_is_over(search->run) ||
        first_failure(search) || (follows && !take_positions(search)))
        return false;
    struct rw_share_rows **shares =
        rw_alloc_array(x->leaders.n + 1, sizeof(struct rw_share_rows *));
    if (!shares) {
        rw_run_fail(search->run, &(struct rw_err){RW_E_NOMEM, "out of memory"});
        return false;
    }
    for (size_t i = 0; i < x->leaders.n; i++)
        shares[i] = &x->leaders.at[i]->rows;
    sum_up_progress(search); /* what is held back is told with the first rows */
    *ret_n =
        rw_run_merge_rows(search->run, shares, x->leaders.n, follows && !x->has_position, ret_rows);
    rw_free(shares);
    x->has_position = follows;
    x->has_handed_out |= follows || *ret_n > 0;
    return (follows || *ret_n > 0) && !rw_run_is_over(search->run);
}
