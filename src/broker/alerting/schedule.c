/* Which rule is evaluated next, with whose rights, and what its watch makes of the result. */
#include <stdlib.h>
#include "base/bisect.h"
#include "base/human.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/alerting/evaluation.h"
#include "broker/alerting/ruler.h"
#include "broker/alerting/topics.h"
#include "broker/authorization/access.h"
#include "broker/metrics/metrics.h"
#include "meta/alerts.h"

enum { EVALUATIONS_MAX = 4, RETRY_MS = 500, RETRY_MS_MAX = 10000, DELAY_MS = 60000 };

struct run {
    struct rw_ruler *ruler;
    struct rw_book_watch *w;
    struct rw_evaluation *evaluation;
    int64_t at_ms, began_ms;
};

/* ---- the author's rights ---- */

static int compare_hashes(const void *a, const void *b)
{
    return (*(const int32_t *)a > *(const int32_t *)b) -
           (*(const int32_t *)a < *(const int32_t *)b);
}

static int32_t hash_of(const char *topic)
{
    return (int32_t)(rw_hash_str(rw_str(topic)) & INT32_MAX);
}

/* That a search has taken some or all of a topic for logs is kept among those, below zero. */
enum extent { SOME, ALL, EXTENTS };

static int32_t hash_of_taken(struct rw_uuid topic_id, enum extent extent)
{
    return ~(int32_t)((rw_hash(topic_id.b, sizeof(topic_id.b)) + extent) & INT32_MAX);
}

static bool has_hash(const struct rw_book_group *g, int32_t hash)
{
    const size_t place = RW_BISECT(i, g->n_topics, g->topics[i] < hash);
    return place < g->n_topics && g->topics[place] == hash;
}

static bool could_search(const struct rw_book_group *g, const char *topic)
{
    return has_hash(g, hash_of(topic));
}

/*
 * A search passes over the topics that its user may not read. So a rule whose author has lost one
 * would find less, and look well. It remembers which they could search.
 */
static void check_topics(const struct rw_shard *s, struct rw_book_group *g)
{
    const struct rw_map *all = &s->view->meta.by_name;
    int32_t *topics = rw_alloc_array(all->n * (1 + EXTENTS) + 1, sizeof(*topics));
    size_t n = 0, at = 0;
    if (!topics) {
        rw_err_set(&g->rights, RW_E_NOMEM, "out of memory");
        return;
    }
    for (const struct rw_meta_topic *t; (t = rw_map_next(all, &at));) {
        const bool could = could_search(g, t->name);
        if (strncmp(t->name, "__", 2) == 0)
            continue;
        const bool may = rw_may_quietly(s, &g->author, RW_OP_READ, RW_ON_TOPIC, rw_str(t->name));
        if (could && !may)
            rw_err_set(&g->rights, RW_E_AUTH,
                       "its author %.100s may no longer read %.150s: give the right back, or load "
                       "the group again to do without",
                       rw_principal_name(&g->author), t->name);
        if (could || (may && !rw_alerting_topic_is_off(s, t)))
            topics[n++] = hash_of(t->name);
        for (enum extent extent = SOME; extent < EXTENTS; extent++)
            if (has_hash(g, hash_of_taken(t->id, extent)))
                topics[n++] = hash_of_taken(t->id, extent);
    }
    qsort(topics, n, sizeof(*topics), compare_hashes);
    g->is_changed |= n != g->n_topics || memcmp(topics, g->topics, n * sizeof(*topics)) != 0;
    rw_free(g->topics);
    g->topics = topics;
    g->n_topics = n;
    if (n == 0 && rw_access_is_checked(s) && !rw_may_on_any(s, &g->author, RW_OP_READ, RW_ON_TOPIC))
        rw_err_set(&g->rights, RW_E_AUTH, "its author %.100s may read no topic",
                   rw_principal_name(&g->author));
}

/* NULL: the author has all that they had. */
static const struct rw_err *lost_rights(const struct rw_ruler *r, struct rw_book_group *g)
{
    if (g->rights_image != r->image || g->rights.code == RW_E_NOMEM) {
        g->rights_image = r->image;
        g->rights.code = RW_OK;
        check_topics(r->shard, g);
    }
    return g->rights.code ? &g->rights : NULL;
}

/* ---- an evaluation ---- */

/* The same time is tried again after these, so that its lines are not passed over. */
static bool may_pass(int code)
{
    return code == RW_E_AGAIN || code == RW_E_CANCELED || code == RW_E_NOMEM ||
           code == RW_E_OFFLINE;
}

static void note_outcome(struct rw_ruler *r, struct rw_rule_watch *w, int64_t at_ms,
                         const struct rw_err *err)
{
    const int64_t now_ms = rw_shard_wall_ms(r->shard);
    const int64_t interval_ms = rw_rules_interval_ms(w->place.group);
    rw_metric_add(r->shard->metrics, RW_METRIC_ALERT_EVALUATIONS, 1);
    rw_metric_add(r->shard->metrics, RW_METRIC_ALERT_EVALUATIONS_FAILED, err != NULL);
    if (err && may_pass(err->code)) {
        w->retry_ms = now_ms + (w->err.code ? rw_min(interval_ms / 2, RETRY_MS_MAX) : RETRY_MS);
        if (!w->evaluated_ms)
            w->evaluated_ms = at_ms - interval_ms;
    } else {
        w->evaluated_ms = at_ms;
    }
    w->ended_ms = now_ms;
    rw_rule_watch_judge(w, err, now_ms);
    rw_ruler_wake(r);
}

static void end_run(struct run *run)
{
    run->w->evaluation = NULL;
    run->ruler->evaluations--;
    rw_free(run);
}

void rw_ruler_interrupt(struct rw_book_watch *w)
{
    struct run *run = w->evaluation;
    if (!run)
        return;
    rw_evaluation_cancel(run->evaluation);
    end_run(run);
}

static bool wants_lines(void *arg, struct rw_str labels)
{
    const struct run *run = arg;
    return rw_rule_watch_wants_lines(&run->w->watch, labels, run->at_ms);
}

static bool knows_topic(void *arg, const char *topic)
{
    const struct run *run = arg;
    return could_search(run->w->group, topic);
}

/* False: no memory. */
static bool add_hash(struct rw_book_group *g, int32_t hash)
{
    if (has_hash(g, hash))
        return true;
    const size_t place = RW_BISECT(i, g->n_topics, g->topics[i] < hash);
    int32_t *topics = rw_realloc_array(g->topics, g->n_topics + 1, sizeof(*topics));
    if (!topics)
        return false;
    memmove(topics + place + 1, topics + place, (g->n_topics++ - place) * sizeof(*topics));
    topics[place] = hash;
    g->topics = topics;
    g->is_changed = true;
    return true;
}

static int has_lost_topic(void *arg, const struct rw_topic_guess *guess)
{
    struct rw_book_group *g = ((const struct run *)arg)->w->group;
    const int32_t some = hash_of_taken(guess->topic_id, SOME);
    const int32_t all = hash_of_taken(guess->topic_id, ALL);
    if (!(guess->bits & RW_GUESS_TAKEN))
        return has_hash(g, some);
    if (!add_hash(g, some))
        return RW_E_NOMEM;
    if (guess->bits & RW_GUESS_PASSED_OVER)
        return has_hash(g, all);
    return add_hash(g, all) ? 0 : RW_E_NOMEM;
}

static const struct rw_err no_memory = {RW_E_NOMEM, "out of memory"};

/* ---- delay ---- */

/* False: it keeps up. */
static bool is_behind(const struct rw_book_watch *w, int64_t done_ms, int64_t now_ms,
                      struct rw_err *ret_err)
{
    char lag[RW_HUMAN_SIZE];
    if (!done_ms || now_ms - done_ms <= 2 * rw_rules_interval_ms(&w->group->rules) + DELAY_MS)
        return false;
    rw_err_set(ret_err, RW_E_TIMEOUT,
               "it is %s behind: it catches up after a pause, or the rules need longer intervals",
               rw_human_ms(lag, now_ms - done_ms));
    return true;
}

void rw_ruler_check_delay(struct rw_book_watch *w, int64_t now_ms)
{
    struct rw_err err;
    if (!w->watch.evaluated_ms && !w->began_ms)
        w->began_ms = now_ms;
    if ((!w->watch.err.code || w->is_behind) &&
        is_behind(w, rw_max(w->watch.evaluated_ms, w->began_ms), now_ms, &err)) {
        w->is_behind = true;
        rw_rule_watch_judge(&w->watch, &err, now_ms);
    }
}

static void evaluation_ended(void *arg, const struct rw_evaluation_result *result)
{
    struct run *run = arg;
    struct rw_rule_watch *w = &run->w->watch;
    const int64_t now_ms = rw_shard_wall_ms(run->ruler->shard);
    const struct rw_err *lost = lost_rights(run->ruler, run->w->group);
    if (!lost && result->gap.code)
        lost = &result->gap;
    const struct rw_err *err = result->err.code ? &result->err : lost;
    struct rw_err delay;
    if (!result->err.code && rw_rule_watch_see(w, result->found, run->at_ms, !lost))
        err = &no_memory;
    run->w->is_behind = !err && is_behind(run->w, run->at_ms, now_ms, &delay);
    w->took_ms = now_ms - run->began_ms;
    w->window_ms = result->window_ms;
    w->warning = result->warning;
    note_outcome(run->ruler, w, run->at_ms, run->w->is_behind ? &delay : err);
    end_run(run);
}

static void note_skip(const struct rw_ruler *r, const struct rw_book_watch *w, int64_t until_ms)
{
    rw_metric_add(r->shard->metrics, RW_METRIC_ALERT_GAPS, 1);
    rw_diag(r->shard->env->diag, RW_WARN, "alerts",
            "a rule was not evaluated for too long to catch up with all lines",
            rw_kv_str("namespace", w->group->key.space.p),
            rw_kv_str("rule", w->watch.place.rule->name.p),
            rw_kv_int("skipped_ms", until_ms - w->watch.evaluated_ms));
}

static void begin_run(struct rw_ruler *r, struct rw_book_watch *w, int64_t now_ms)
{
    const struct rw_principal *author = &w->group->author;
    struct rw_err err = no_memory;
    bool skips;
    const int64_t at_ms = rw_rule_watch_next_ms(&w->watch, now_ms, &skips);
    if (skips) {
        note_skip(r, w, at_ms);
        w->watch.evaluated_ms = at_ms - rw_rules_interval_ms(&w->group->rules);
    }
    (void)lost_rights(r, w->group); /* it notes the topics that this search will read */
    const bool may =
        rw_may_quietly(r->shard, author, RW_OP_WRITE, RW_ON_TOPIC, RW_STR_LIT(RW_ALERTS_TOPIC));
    struct run *run = may ? rw_alloc(sizeof(*run)) : NULL;
    const struct rw_evaluation_args args = {
        w->watch.place, author,           at_ms,       run,
        wants_lines,    evaluation_ended, knows_topic, has_lost_topic};
    if (run)
        *run = (struct run){r, w, rw_evaluation_begin(r->shard, &args), at_ms, now_ms};
    if (run && run->evaluation) {
        w->evaluation = run;
        r->evaluations++;
        return;
    }
    rw_free(run);
    if (!may)
        rw_err_set(&err, RW_E_AUTH, "its author %.100s lacks Write on the topic " RW_ALERTS_TOPIC,
                   rw_principal_name(author));
    w->is_behind = false;
    note_outcome(r, &w->watch, at_ms, &err);
}

/* The rule that has waited longest for its turn goes first, so one that catches up holds up none.
 */
int64_t rw_ruler_evaluate(struct rw_ruler *r)
{
    const int64_t now_ms = rw_shard_wall_ms(r->shard);
    for (int i = r->evaluations; i < EVALUATIONS_MAX; i++) {
        struct rw_book_watch *first = NULL;
        int64_t first_ms = INT64_MAX;
        RW_BOOK_EACH (w, &r->book) {
            if (!w->group || w->evaluation)
                continue;
            const int64_t due_ms =
                rw_max(rw_rule_watch_due_ms(&w->watch, now_ms), rw_min(w->watch.ended_ms, now_ms));
            first = due_ms < first_ms ? w : first;
            first_ms = rw_min(due_ms, first_ms);
        }
        if (!first || first_ms > now_ms)
            return first_ms;
        begin_run(r, first, now_ms);
    }
    return INT64_MAX;
}
