/* See leaders.h. This broker is asked like the others, but by message. */
#include "broker/search/leaders.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/mem.h"
#include "broker/route/versions.h"
#include "line/text.h"

enum { ANSWER_US = 10000000, FAREWELL_US = 1000000 };

#define NOT_OURS        "it is Apache Kafka's; only partitions that Rollway leads can be searched"
#define UNKNOWN_OUTCOME "its answer is of a later release; run the same on all brokers"

static bool is_this_broker(const struct rw_leader_share *l)
{
    return l->id == rw_config_broker(l->search->shard->broker->config)->node_id;
}

static void free_leader(struct rw_leader_share *l)
{
    rw_arena_deinit(&l->plan);
    rw_arena_deinit(&l->answer);
    rw_arena_deinit(&l->keeping);
    rw_buf_deinit(&l->totals);
    rw_account_subtract(l->search->memory.account, l->charged_bytes);
    rw_free(l);
}

/* ---- answers ---- */

static void note_failure(struct rw_leader_share *l, int code, const char *why, int why_n)
{
    if (code == RW_E_AGAIN || code == RW_E_IO)
        rw_err_set(&l->err, code, "cannot search %s on broker %" PRId32 ": %.*s", l->partitions,
                   l->id, why_n, why);
    else
        rw_err_set(&l->err, code, "%.*s (on broker %" PRId32 ")", why_n, why, l->id);
}

/* False: no memory. */
static bool keep_result(struct rw_leader_share *l, struct rw_slice result)
{
    struct rw_account *account = l->search->memory.account;
    const size_t ceiling = rw_search_limits(l->search->shard).high_ceiling;
    rw_account_subtract(account, l->charged_bytes);
    l->charged_bytes = 0;
    if (!rw_account_add(account, result.n, ceiling))
        return false;
    l->charged_bytes = result.n;
    const struct rw_account_scope outer = rw_account_enter(account, ceiling);
    if (l->search->has_rows)
        l->rows.packed = rw_unpack(result);
    else if (result.n > 0)
        rw_buf_add(&l->totals, result.p, result.n);
    rw_account_leave(outer);
    return !l->totals.failed;
}

static void take_answer(struct rw_leader_share *l, const struct rw_search_share_response *m)
{
    static const int codes[] = {[RW_SHARE_DAMAGED] = RW_E_CORRUPT,
                                [RW_SHARE_ELSEWHERE] = RW_E_AGAIN,
                                [RW_SHARE_REFUSED] = RW_E_INVAL,
                                [RW_SHARE_TOO_BIG] = RW_E_TOO_BIG,
                                [RW_SHARE_TIMED_OUT] = RW_E_TIMEOUT};
    const int code = m->outcome >= 0 && m->outcome < RW_SHARE_FAILED ? codes[m->outcome] : RW_E_IO;
    const size_t progress_bytes = (size_t)m->n_progress * sizeof(*m->progress);
    l->rows.is_last = m->outcome != RW_SHARE_GOES_ON;
    if (m->outcome < RW_SHARE_GOES_ON || m->outcome > RW_SHARE_FAILED)
        note_failure(l, code, UNKNOWN_OUTCOME, (int)strlen(UNKNOWN_OUTCOME));
    else if (code)
        note_failure(l, code, m->error_message.p, m->error_message.n);
    if (l->request.step == RW_SHARE_KEEP)
        return;
    if (progress_bytes > 0) /* another release may count more, or less */
        memcpy(&l->progress, m->progress,
               progress_bytes < sizeof(l->progress) ? progress_bytes : sizeof(l->progress));
    if (!keep_result(l, m->result)) {
        rw_err_set(&l->err, RW_E_NOMEM, "out of memory");
        rw_search_explain_refusal(l->search, &l->err);
    }
    if (l->search->has_rows)
        l->position = rw_text_of(m->position);
    l->has_answered_in_full |= l->position.n > 0;
}

static void send_step(struct rw_leader_share *l, enum rw_share_step step);

static void answer_came(struct rw_leader_share *l, int code,
                        const struct rw_search_share_response *m)
{
    struct rw_search *search = l->search;
    l->is_asking = false;
    if (!l->is_dropped && code == RW_E_UNSUPPORTED)
        note_failure(l, RW_E_IO, NOT_OURS, (int)strlen(NOT_OURS));
    else if (!l->is_dropped && code)
        note_failure(l, RW_E_AGAIN, rw_code_text(code), (int)strlen(rw_code_text(code)));
    else if (!l->is_dropped)
        take_answer(l, m);
    else if (l->request.step != RW_SHARE_END && (code || m->outcome == RW_SHARE_GOES_ON))
        send_step(l, RW_SHARE_END);
    else
        free_leader(l);
    rw_search_returned(search);
}

static void other_answered(struct rw_node_request *a)
{
    answer_came(RW_CONTAINER(a, struct rw_leader_share, ask.base), a->code, a->response);
}

static void own_answered(struct rw_share_call *c)
{
    answer_came(RW_CONTAINER(c, struct rw_leader_share, own_call), RW_OK, c->response);
}

/* ---- requests ---- */

static void send_step(struct rw_leader_share *l, enum rw_share_step step)
{
    struct rw_shard *s = l->search->shard;
    struct rw_arena *arena = step == RW_SHARE_MORE ? &l->answer : &l->keeping;
    if (step == RW_SHARE_BEGIN) {
        arena = &l->answer;
    } else {
        const struct rw_uuid session = l->request.session_id;
        rw_search_share_request_init(&l->request);
        l->request.session_id = session;
    }
    rw_arena_reset(arena);
    l->request.step = (int8_t)step;
    l->is_asking = true;
    l->asked_us = rw_shard_now_us(s) + 1;
    l->search->away++;
    if (is_this_broker(l)) {
        rw_search_share_response_init(&l->own_response);
        l->own_call =
            (struct rw_share_call){&l->request, &l->own_response, arena, .done = own_answered};
        rw_search_serve_share(s, &l->own_call);
        return;
    }
    l->ask = (struct rw_route_request){
        .base = {RW_API_SEARCH_SHARE,
                 rw_route_version(rw_meta_broker(&s->view->meta, l->id), RW_API_SEARCH_SHARE),
                 &l->request, arena, step == RW_SHARE_END ? FAREWELL_US : ANSWER_US,
                 .done = other_answered},
        .broker = l->id,
        .lane = RW_LANE_ALONE};
    rw_route_ask(s, &l->ask);
}

void rw_leader_ask(struct rw_leader_share *l)
{
    if (l->is_asking || l->rows.is_last || l->err.code)
        return;
    if (!l->asked_us)
        send_step(l, RW_SHARE_BEGIN);
    else if (l->rows.packed.n == 0 && l->position.n <= 0)
        send_step(l, RW_SHARE_MORE);
    else if (rw_shard_now_us(l->search->shard) - l->asked_us > RW_SHARE_SILENCE_US / 4)
        send_step(l, RW_SHARE_KEEP);
}

void rw_leaders_drop(struct rw_leaders *all)
{
    for (size_t i = 0; i < all->n; i++) {
        struct rw_leader_share *l = all->at[i];
        l->is_dropped = true;
        if (l->is_asking && !is_this_broker(l))
            rw_route_cancel(&l->ask);
        else if (!l->is_asking && l->asked_us && !l->rows.is_last)
            send_step(l, RW_SHARE_END);
        else if (!l->is_asking)
            free_leader(l);
    }
    rw_free(all->at);
    *all = (struct rw_leaders){0};
}

/* ---- who leads what ---- */

struct planning {
    struct rw_leaders *all;
    struct rw_search *search;
    const struct rw_search_share_request *begin;
    size_t topics_left;
};

static struct rw_leader_share *leader_by_id(const struct planning *p, int32_t id)
{
    struct rw_leaders *all = p->all;
    struct rw_rand *rand = p->search->shard->env->rand;
    for (size_t i = 0; i < all->n; i++)
        if (all->at[i]->id == id)
            return all->at[i];
    struct rw_leader_share **grown =
        rw_realloc_array(all->at, all->n + 1, sizeof(struct rw_leader_share *));
    all->at = grown ? grown : all->at;
    struct rw_leader_share *l = grown ? rw_alloc(sizeof(*l)) : NULL;
    if (!l)
        return NULL;
    *l = (struct rw_leader_share){.search = p->search, .id = id, .request = *p->begin};
    all->at[all->n++] = l;
    rw_arena_init(&l->plan, 0);
    rw_arena_init(&l->answer, 0);
    rw_arena_init(&l->keeping, 0);
    rand->fill(rand, &l->request.session_id, sizeof(l->request.session_id));
    l->request.topics = rw_arena_array(&l->plan, p->topics_left, sizeof(*l->request.topics));
    /* The own broker reads it later, when the search may have a new one. */
    l->request.position.p =
        (const uint8_t *)rw_arena_cstr(&l->plan, rw_text_of(p->begin->position));
    return l->request.topics && l->request.position.p ? l : NULL;
}

static bool add_partition(const struct planning *p, const struct rw_meta_topic *t, int32_t index)
{
    struct rw_leader_share *l = leader_by_id(p, t->partitions[index].leader);
    if (!l)
        return false;
    struct rw_search_share_request_topic *end = l->request.topics + l->request.n_topics;
    if (l->request.n_topics == 0 || !rw_uuid_eq(end[-1].topic_id, t->id)) {
        *end = (struct rw_search_share_request_topic){.topic_id = t->id};
        end->partitions =
            rw_arena_array(&l->plan, (size_t)(t->n_partitions - index), sizeof(int32_t));
        if (!end++->partitions)
            return false;
        l->request.n_topics++;
    }
    end[-1].partitions[end[-1].n_partitions++] = index;
    if (l->n_partitions++ == 0)
        snprintf(l->partitions, sizeof(l->partitions), "%.100s-%" PRId32, t->name, index);
    return true;
}

static int add_topic(const struct planning *p, const struct rw_meta_topic *t, struct rw_err *err)
{
    struct rw_topic_config config;
    if (rw_topic_config_of(p->search->shard->config, t, &config))
        return rw_err_set(err, RW_E_NOMEM, "out of memory");
    for (int32_t i = 0; i < t->n_partitions; i++) {
        struct rw_run_partition wanted = {rw_str(t->name), t->id, .index = i};
        if (!rw_run_wants(p->search->run, &wanted))
            continue;
        if (!rw_topic_may_be_searched(t->name, &config, wanted.named) ||
            !rw_search_takes_topic(p->search, p->search->shard, t->name))
            continue;
        if (t->partitions[i].leader == RW_META_NO_LEADER)
            return rw_err_set(err, RW_E_OFFLINE,
                              "cannot search %s-%" PRId32 ": it has no leader; bring one of its "
                              "brokers back, or leave it out with -topic:%.100s",
                              t->name, i, t->name);
        if (!add_partition(p, t, i))
            return rw_err_set(err, RW_E_NOMEM, "out of memory");
    }
    return RW_OK;
}

int rw_leaders_plan(struct rw_leaders *all, struct rw_search *search,
                    const struct rw_search_share_request *begin, struct rw_err *ret_err)
{
    struct rw_arena scratch;
    size_t n;
    rw_arena_init(&scratch, 0);
    struct rw_meta_topic **topics = rw_meta_topics(&search->shard->view->meta, &scratch, &n);
    int rc = topics || n == 0 ? RW_OK : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    for (size_t i = 0; topics && !rc && i < n; i++)
        rc = add_topic(&(struct planning){all, search, begin, n - i}, topics[i], ret_err);
    for (size_t i = 0; i < all->n; i++) {
        char *text = all->at[i]->partitions;
        if (all->at[i]->n_partitions > 1)
            snprintf(text + strlen(text), sizeof(all->at[i]->partitions) - strlen(text),
                     " and %zu more", all->at[i]->n_partitions - 1);
    }
    rw_arena_deinit(&scratch);
    return rc;
}
