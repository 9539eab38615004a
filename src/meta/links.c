/*
 * See links.h. The broker with the most broken links is avoided first, then the next, until none is
 * left between the others. An arrow says "cannot reach":
 *
 *   broken                      avoided   why
 *   1 -> 3, 2 -> 3              3         nobody could follow it
 *   3 -> 1, 3 -> 2              3         as a coordinator it could end no transaction
 *   1 -> 3                      3         it can still follow 1, but 1 could not follow it
 *   1 -> 3, 3 -> 1              either    the one that was before, else the higher id
 *   all six of three brokers    nobody    more than half would have to be, and that helps nobody
 */
#include "meta/links.h"

#include "meta/plan.h"

enum {
    SEEKS_US = 2000000,   /* a broker that starts asks too, but finds the leader at once */
    MISSED_US = 10000000, /* another replica may catch up meanwhile */
    /* A seeker asks the voters in turn, and after each waits for the leader in vain. */
    SEEKER_SILENT_US = 10000000
};

/* ---- between brokers ---- */

void rw_links_take(struct rw_session *from, const int32_t *unreached, int32_t n)
{
    from->n_unreached = 0;
    for (int32_t i = 0; i < n && i < RW_UNREACHED_MAX; i++)
        from->unreached[from->n_unreached++] = unreached[i];
}

static bool cannot_reach(const struct rw_session *from, const struct rw_session *to)
{
    return from != to && rw_meta_has_id(from->unreached, from->n_unreached, to->id);
}

static bool may_lead(const struct rw_session *s, const struct rw_meta *meta)
{
    return !s->is_avoided && rw_meta_is_active(rw_meta_broker(meta, s->id));
}

/* Among the brokers that may lead. */
struct blame {
    int32_t links;    /* that are broken in either direction */
    int32_t reaching; /* of them, towards this broker */
    struct rw_session *session;
};

static struct blame blame_of(const struct rw_sessions *all, const struct rw_meta *meta,
                             struct rw_session *s)
{
    struct blame b = {.session = s};
    for (const struct rw_session *other = all->items; other < all->items + all->n; other++) {
        if ((!cannot_reach(s, other) && !cannot_reach(other, s)) || !may_lead(other, meta))
            continue;
        b.links++;
        b.reaching += cannot_reach(other, s);
    }
    return b;
}

static bool is_worse(struct blame a, struct blame b)
{
    if (a.links != b.links)
        return a.links > b.links;
    if (a.reaching != b.reaching)
        return a.reaching > b.reaching;
    if (a.session->was_avoided != b.session->was_avoided)
        return a.session->was_avoided;
    return a.session->id > b.session->id;
}

/* NULL: those that may lead all reach each other. */
static struct rw_session *find_worst(const struct rw_sessions *all, const struct rw_meta *meta)
{
    struct blame worst = {0};
    for (size_t i = 0; i < all->n; i++) {
        const struct blame b = blame_of(all, meta, &all->items[i]);
        if (b.links > 0 && may_lead(b.session, meta) && (!worst.session || is_worse(b, worst)))
            worst = b;
    }
    return worst.session;
}

static void avoid_nobody(struct rw_sessions *all)
{
    for (size_t i = 0; i < all->n; i++)
        all->items[i].is_avoided = false;
    all->n_avoided = 0;
}

bool rw_links_review(struct rw_sessions *all, const struct rw_meta *meta)
{
    size_t serving = 0;
    bool is_any_broken = false;
    for (size_t i = 0; i < all->n; i++) {
        struct rw_session *s = &all->items[i];
        const bool serves = rw_meta_is_active(rw_meta_broker(meta, s->id));
        s->was_avoided = s->is_avoided;
        serving += serves;
        is_any_broken |= serves && s->n_unreached > 0;
    }
    avoid_nobody(all);
    for (struct rw_session *worst; is_any_broken && (worst = find_worst(all, meta));) {
        worst->is_avoided = true;
        if (2 * ++all->n_avoided > serving) {
            avoid_nobody(all);
            break;
        }
    }
    return is_any_broken;
}

bool rw_links_avoid(const struct rw_sessions *all, int32_t id)
{
    const struct rw_session *s = all && all->n_avoided > 0 ? rw_session_of(all, id) : NULL;
    return s && s->is_avoided;
}

/* ---- to the controller ---- */

static bool still_seeks(const struct rw_session *s, int64_t now_us)
{
    return s->seeks && now_us - s->seeks_us < SEEKER_SILENT_US;
}

int rw_links_take_seeker(struct rw_sessions *all, const struct rw_meta *meta, int32_t id,
                         int64_t now_us)
{
    const struct rw_meta_broker *b = rw_meta_broker(meta, id);
    struct rw_session *s = rw_session_of(all, id);
    if (!b || !b->fenced)
        return RW_OK;
    if (!s && !(s = rw_session_renew(all, id, now_us))) /* one that has ended */
        return RW_E_NOMEM;
    if (!still_seeks(s, now_us))
        s->seeks_since_us = now_us;
    s->seeks = true;
    s->seeks_us = now_us;
    return RW_OK;
}

static bool is_seeker(const struct rw_session *s, int64_t now_us)
{
    return still_seeks(s, now_us) && s->seeks_us - s->seeks_since_us >= SEEKS_US;
}

int32_t rw_links_count_seekers(const struct rw_sessions *all, int64_t now_us)
{
    int32_t n = 0;
    for (size_t i = 0; i < all->n; i++)
        n += is_seeker(&all->items[i], now_us);
    return n;
}

/* A fenced broker stays a candidate only while too few others are in sync. One that has fallen
 * behind meanwhile is needed too, when another replica fails. */
static bool is_missed_by(const struct rw_plan *p, int32_t id)
{
    return rw_meta_is_candidate(p->was, id) || rw_plan_has_too_few(p);
}

static bool is_missed(const struct rw_meta *meta, const struct rw_meta_policy *policy, int32_t id)
{
    const struct rw_meta_topic *t;
    struct rw_plan plan;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));) {
        for (int32_t i = 0; i < t->n_partitions; i++) {
            if (!rw_meta_has_id(t->partitions[i].replicas, t->partitions[i].n_replicas, id))
                continue;
            rw_plan_begin(&plan, meta, policy, t, i);
            if (is_missed_by(&plan, id))
                return true;
        }
    }
    return false;
}

bool rw_links_is_seeker_missed(const struct rw_sessions *all, const struct rw_meta *meta,
                               const struct rw_meta_policy *policy, int64_t now_us)
{
    for (size_t i = 0; i < all->n; i++) {
        const struct rw_session *s = &all->items[i];
        const int64_t sought_us = s->seeks_us - s->seeks_since_us;
        if (still_seeks(s, now_us) && sought_us >= MISSED_US && is_missed(meta, policy, s->id))
            return true;
    }
    return false;
}
