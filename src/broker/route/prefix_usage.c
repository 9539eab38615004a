/*
 * See prefix_usage.h. In each round, shard 0 asks all brokers for the sizes of the limited topics,
 * and sends every shard its own copy of the sums. No timer runs without a limit on bytes.
 */
#include "broker/route/prefix_usage.h"

#include "admin/nodes.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/connection/inner.h"
#include "broker/metadata/view.h"
#include "broker/route/routes_private.h"
#include "meta/prefix_bytes.h"

enum {
    PAUSE_US = 1000000,
    BROKERS_PER_PAUSE = 10, /* so that a broker answers about ten requests a second at most */
    ANSWER_US = 2000000
};

/* A shard's copy. */
struct rw_prefix_usage {
    struct rw_msg msg;
    struct rw_arena arena;
    struct rw_limit_set set;
    bool is_any_full;
};

struct question {
    struct rw_route_request ask;
    struct rw_prefix_meter *meter;
};

struct rw_prefix_meter {
    struct rw_shard *zero;
    struct rw_timer timer;
    struct rw_conn local;
    bool is_busy;

    /* Of a round. */
    struct rw_arena arena;
    struct rw_limit_set set;
    struct question *questions;
    size_t n_questions, awaited;
    struct rw_msg ending;
};

/* ---- on each shard ---- */

static const struct rw_prefix_usage *usage_of(const struct rw_shard *s)
{
    return s->routes ? s->routes->prefix_usage : NULL;
}

bool rw_topic_is_over_byte_limit(const struct rw_shard *s, struct rw_uuid topic_id)
{
    const struct rw_prefix_usage *u = usage_of(s);
    const struct rw_meta_topic *t =
        u && u->is_any_full ? rw_meta_topic_by_id(&s->view->meta, topic_id) : NULL;
    const struct rw_prefix_limits *p = t ? rw_limits_of_topic(&u->set, rw_str(t->name)) : NULL;
    while (p && !rw_prefix_is_full(p))
        p = p->parent;
    return p != NULL;
}

/* Raises the bytes of each prefix that has a limit on them to what `from` says. */
static void take_bytes(struct rw_limit_set *set, const struct rw_limit_set *from)
{
    for (size_t i = 0; i < set->n; i++) {
        const struct rw_prefix_limits *p = rw_limits_of_prefix(from, set->at[i].prefix);
        if (p && set->at[i].of[RW_LIMIT_BYTES] >= 0)
            set->at[i].bytes = rw_max(set->at[i].bytes, p->bytes);
    }
}

int rw_prefix_usage_of(const struct rw_shard *s, struct rw_arena *arena,
                       struct rw_limit_set *ret_set)
{
    if (rw_limit_set_of(&s->view->meta, arena, ret_set))
        return RW_E_NOMEM;
    rw_limit_set_count_partitions(ret_set, &s->view->meta);
    if (usage_of(s))
        take_bytes(ret_set, &usage_of(s)->set);
    return RW_OK;
}

static void free_usage(struct rw_prefix_usage *u)
{
    if (u)
        rw_arena_deinit(&u->arena);
    rw_free(u);
}

static void usage_arrived(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_prefix_usage *u = RW_CONTAINER(m, struct rw_prefix_usage, msg);
    free_usage(s->routes ? s->routes->prefix_usage : u);
    if (s->routes)
        s->routes->prefix_usage = u;
}

/* ---- the end of a round ---- */

/* False: no memory, and the shard keeps what it has until the next round. */
static bool send_usage(const struct rw_prefix_meter *m, struct rw_shard *to)
{
    struct rw_prefix_usage *u = rw_zalloc(sizeof(*u));
    if (!u || rw_limit_set_of(&m->zero->view->meta, &u->arena, &u->set)) {
        free_usage(u);
        return false;
    }
    take_bytes(&u->set, &m->set);
    for (size_t i = 0; i < u->set.n; i++)
        u->is_any_full |= rw_prefix_is_full(&u->set.at[i]);
    u->msg.run = usage_arrived;
    rw_shard_send(to, &u->msg);
    return true;
}

/* A broker that did not respond may hold the only copy of a partition, so the sums cannot fall
 * until it responds or is fenced. False: no memory. */
static bool add_up(struct rw_prefix_meter *m)
{
    const struct rw_describe_log_dirs_response **told =
        rw_arena_array(&m->arena, m->n_questions + 1, sizeof(void *));
    bool is_whole = true;
    for (size_t i = 0; told && i < m->n_questions; i++) {
        const struct rw_node_request *r = &m->questions[i].ask.base;
        told[i] = r->code ? NULL : r->response;
        is_whole &= told[i] && !told[i]->error_code;
    }
    if (!told || rw_limit_set_count_bytes(&m->set, told, m->n_questions))
        return false;
    if (!is_whole && usage_of(m->zero))
        take_bytes(&m->set, &usage_of(m->zero)->set);
    return true;
}

static bool has_byte_limit(const struct rw_limit_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        if (set->at[i].of[RW_LIMIT_BYTES] >= 0)
            return true;
    return false;
}

/* Whether another round is needed: also to tell the shards what this round could not. */
static bool publish(struct rw_prefix_meter *m)
{
    const struct rw_broker *b = m->zero->broker;
    struct rw_limit_set now;
    bool is_sent = add_up(m);
    for (int i = 0; is_sent && i < b->n_shards; i++)
        is_sent = send_usage(m, b->shards[i]);
    return !is_sent || rw_limit_set_of(&m->zero->view->meta, &m->arena, &now) ||
           has_byte_limit(&now);
}

static void free_meter(struct rw_prefix_meter *m)
{
    rw_timer_stop(m->zero->loop, &m->timer);
    rw_inner_close(&m->local);
    rw_free(m);
}

static void round_ended(struct rw_shard *zero, struct rw_msg *msg)
{
    struct rw_prefix_meter *m = RW_CONTAINER(msg, struct rw_prefix_meter, ending);
    if (zero->routes && publish(m))
        rw_timer_start_in(zero->loop, &m->timer,
                          PAUSE_US * (1 + (int64_t)m->n_questions / BROKERS_PER_PAUSE));
    for (size_t i = 0; i < m->n_questions; i++)
        rw_route_release(&m->questions[i].ask);
    rw_arena_deinit(&m->arena);
    m->is_busy = false;
    if (!zero->routes)
        free_meter(m);
    rw_shard_release(zero);
}

/* By a message, because a request may be released only after its done() has returned. */
static void count_answer(struct rw_prefix_meter *m)
{
    if (--m->awaited == 0)
        rw_shard_send(m->zero, &m->ending);
}

static void sizes_told(struct rw_node_request *r)
{
    count_answer(RW_CONTAINER(r, struct question, ask.base)->meter);
}

/* ---- its beginning ---- */

/* NULL: no memory. */
static struct rw_topic_spec *list_limited_topics(struct rw_prefix_meter *m, int32_t *ret_n)
{
    const struct rw_meta *meta = &m->zero->view->meta;
    const struct rw_meta_topic *t;
    struct rw_topic_spec *all = rw_arena_array(&m->arena, meta->by_id.n + 1, sizeof(*all));
    *ret_n = 0;
    for (size_t at = 0; all && (t = rw_map_next(&meta->by_id, &at));)
        if (rw_topic_has_byte_limit(&m->set, rw_str(t->name)))
            all[(*ret_n)++] =
                (struct rw_topic_spec){rw_str(t->name), .partitions = t->n_partitions};
    return all;
}

/* False: no memory, and nothing was asked. */
static bool ask_for_sizes(struct rw_prefix_meter *m)
{
    const struct rw_meta *meta = &m->zero->view->meta;
    int32_t n;
    const struct rw_topic_spec *topics = list_limited_topics(m, &n);
    if (!topics || n == 0)
        return topics != NULL;
    const struct rw_admin_request r = rw_build_describe_sizes_of(&m->arena, topics, n);
    m->questions = rw_arena_array(&m->arena, meta->n_brokers + 1, sizeof(*m->questions));
    if (!r.body || !m->questions)
        return false;
    for (const struct rw_meta_broker *b = meta->brokers; b < meta->brokers + meta->n_brokers; b++) {
        if (b->fenced && b->id != rw_config_broker(m->zero->config)->node_id)
            continue;
        struct question *q = &m->questions[m->n_questions++];
        *q = (struct question){.ask = {.base = {r.api_key, r.version, r.body, &m->arena, ANSWER_US,
                                                .done = sizes_told},
                                       .broker = b->id,
                                       .lane = RW_LANE_ALONE,
                                       .local = &m->local},
                               .meter = m};
        m->awaited++;
        rw_route_ask(m->zero, &q->ask);
    }
    return true;
}

static void begin_round(struct rw_timer *timer)
{
    struct rw_prefix_meter *m = RW_CONTAINER(timer, struct rw_prefix_meter, timer);
    rw_arena_init(&m->arena, 0);
    m->n_questions = 0;
    m->awaited = 1;
    if (rw_limit_set_of(&m->zero->view->meta, &m->arena, &m->set) ||
        (has_byte_limit(&m->set) && !ask_for_sizes(m))) {
        rw_arena_deinit(&m->arena);
        rw_timer_start_in(m->zero->loop, &m->timer, PAUSE_US);
        return;
    }
    m->is_busy = true;
    rw_shard_hold(m->zero);
    count_answer(m);
}

/* ---- start and stop ---- */

static bool has_any_limits(const struct rw_meta *meta)
{
    const struct rw_meta_broker_configs *all = rw_meta_broker_configs(meta, RW_META_ALL_BROKERS);
    for (size_t i = 0; all && i < all->n_configs; i++)
        if (rw_key_is_limits(all->configs[i].name))
            return true;
    return false;
}

/* A round that is under way reads the limits again when it ends. */
void rw_prefix_meter_limits_changed(struct rw_shard *zero)
{
    struct rw_prefix_meter *m = zero->routes ? zero->routes->prefix_meter : NULL;
    if (!m || m->is_busy || (!m->timer.armed && !has_any_limits(&zero->view->meta)))
        return;
    rw_timer_stop(zero->loop, &m->timer);
    rw_timer_start_in(zero->loop, &m->timer, 0);
}

int rw_prefix_meter_start(struct rw_shard *zero)
{
    struct rw_prefix_meter *m = zero->routes->prefix_meter = rw_zalloc(sizeof(*m));
    if (!m)
        return RW_E_NOMEM;
    m->zero = zero;
    m->timer.fire = begin_round;
    m->ending.run = round_ended;
    rw_inner_open(&m->local, zero, &(struct rw_net_peer){0});
    rw_prefix_meter_limits_changed(zero);
    return RW_OK;
}

void rw_routes_forget_prefix_usage(struct rw_routes *r)
{
    free_usage(r->prefix_usage);
    if (r->prefix_meter && !r->prefix_meter->is_busy)
        free_meter(r->prefix_meter);
}
