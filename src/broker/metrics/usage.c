/*
 * See usage.h. The table needs no timer: a flow's steps are shifted when it is next used or read.
 * The hashes are not seeded, because the limits bound what colliding names can cost.
 */
#include "broker/metrics/usage.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/utf8.h"

enum { SECOND_US = 1000000, RECENT_US = (RW_USAGE_STEPS - 1) * RW_USAGE_STEP_US };

static struct rw_str truncated(struct rw_str name)
{
    return name.n > 0 ? (struct rw_str){name.p, (int32_t)rw_min(name.n, RW_CLIENT_NAME_MAX)}
                      : RW_STR_LIT("");
}

/* ---- flows ---- */

static int64_t step_end(int64_t now_us)
{
    return now_us - now_us % RW_USAGE_STEP_US + RW_USAGE_STEP_US;
}

static void advance_steps(struct rw_usage_flow *f, int64_t end_us)
{
    if (end_us <= f->step_end_us)
        return;
    const size_t passed =
        (size_t)rw_min((end_us - f->step_end_us) / RW_USAGE_STEP_US, RW_USAGE_STEPS);
    memmove(f->recent + passed, f->recent, (RW_USAGE_STEPS - passed) * sizeof(f->recent[0]));
    memset(f->recent, 0, passed * sizeof(f->recent[0]));
    f->step_end_us = end_us;
}

static void add_flow(struct rw_usage_flow *to, struct rw_usage_flow from)
{
    advance_steps(to, from.step_end_us);
    advance_steps(&from, to->step_end_us);
    to->active_us = rw_max(to->active_us, from.active_us);
    for (int d = 0; d < RW_USAGE_DIRECTIONS; d++) {
        to->total[d] += from.total[d];
        for (int step = 0; step < RW_USAGE_STEPS; step++)
            to->recent[step][d] += from.recent[step][d];
    }
}

static bool is_empty(const struct rw_usage_flow *f)
{
    return f->total[RW_USAGE_IN] == 0 && f->total[RW_USAGE_OUT] == 0;
}

struct use {
    struct rw_usage_connection *connection;
    struct rw_usage_flow *flow;
    struct rw_link of_connection, of_flow;
    uint64_t hash;
};

static void free_use(struct use *use)
{
    struct rw_usage_client *c = use->flow->client;
    use->connection->last = NULL;
    rw_list_remove(&use->of_connection);
    rw_list_remove(&use->of_flow);
    rw_map_remove(&c->table->uses, use->hash, use);
    rw_free(use);
}

static void free_uses_of(struct rw_usage_flow *f)
{
    RW_LIST_EACH_SAFE (it, next, &f->uses)
        free_use(RW_CONTAINER(it, struct use, of_flow));
}

static void free_flow(struct rw_usage_flow *f)
{
    struct rw_usage_client *c = f->client;
    RW_ASSERT(f != &c->other_topics);
    free_uses_of(f);
    rw_list_remove(&f->of_client);
    rw_list_remove(&f->by_age);
    rw_map_remove(&c->table->flows, f->hash, f);
    rw_free(f);
}

/* A flow that is in use stays, or a full table would allocate on every request. */
static bool make_room_for_flow(struct rw_usage *u, int64_t now_us)
{
    if (u->flows.n < RW_USAGE_FLOWS_MAX)
        return true;
    struct rw_usage_flow *oldest = RW_CONTAINER(u->flows_by_age.next, struct rw_usage_flow, by_age);
    if (now_us - oldest->step_end_us < RECENT_US)
        return false;
    add_flow(&oldest->client->other_topics, *oldest);
    free_flow(oldest);
    return true;
}

struct flow_key {
    const struct rw_usage_client *client;
    struct rw_str topic;
};

static bool is_flow(const void *item, const void *key)
{
    const struct rw_usage_flow *f = item;
    const struct flow_key *k = key;
    return f->client == k->client && rw_str_eq(f->topic, k->topic);
}

static struct rw_usage_flow *find_flow(struct rw_usage_client *c, struct rw_str topic,
                                       int64_t now_us)
{
    struct rw_usage *u = c->table;
    const uint64_t hash = c->hash ^ rw_hash_str(topic);
    struct rw_usage_flow *f = rw_map_get(&u->flows, hash, is_flow, &(struct flow_key){c, topic});
    if (f)
        return f;
    if (rw_str_eq(topic, c->other_topics.topic) || !make_room_for_flow(u, now_us))
        return &c->other_topics;
    f = rw_zalloc(sizeof(*f) + (size_t)topic.n);
    if (!f || rw_map_put(&u->flows, hash, f) != RW_OK) {
        rw_free(f);
        return &c->other_topics;
    }
    char *text = (char *)(f + 1);
    f->topic = rw_text_move(topic, &text);
    f->client = c;
    f->hash = hash;
    rw_list_init(&f->uses);
    rw_list_push(&c->flows, &f->of_client);
    rw_list_push(&u->flows_by_age, &f->by_age);
    return f;
}

void rw_usage_begin_step(struct rw_usage_flow *f, int64_t now_us)
{
    advance_steps(f, step_end(now_us));
    if (f != &f->client->other_topics) {
        rw_list_remove(&f->by_age);
        rw_list_push(&f->client->table->flows_by_age, &f->by_age);
    }
}

struct use_key {
    const struct rw_usage_connection *connection;
    const struct rw_uuid *id;
};

/* Topic ids are random already. */
static uint64_t hash_of_use(const struct rw_usage_connection *c, const struct rw_uuid *id)
{
    return c->hash ^ rw_load_be64(id->b + 8);
}

static bool is_use(const void *item, const void *key)
{
    const struct use *use = item;
    const struct use_key *k = key;
    return use->connection == k->connection &&
           memcmp(&use->flow->topic_id, k->id, sizeof(*k->id)) == 0;
}

struct rw_usage_flow *rw_usage_find_use(struct rw_usage_connection *c, const struct rw_uuid *id)
{
    const struct use *use =
        rw_map_get(&c->client->table->uses, hash_of_use(c, id), is_use, &(struct use_key){c, id});
    return c->last = use ? use->flow : NULL;
}

static void add_use(struct rw_usage_connection *c, struct rw_usage_flow *f,
                    const struct rw_uuid *id)
{
    struct rw_map *uses = &c->client->table->uses;
    if (!rw_uuid_eq(f->topic_id, *id)) /* the topic was recreated */
        free_uses_of(f);
    f->topic_id = *id;
    struct use *use = uses->n < RW_USAGE_USES_MAX ? rw_alloc(sizeof(*use)) : NULL;
    if (!use || rw_map_put(uses, hash_of_use(c, id), use) != RW_OK) {
        rw_free(use);
        return;
    }
    *use = (struct use){c, f, .hash = hash_of_use(c, id)};
    rw_list_push(&c->uses, &use->of_connection);
    rw_list_push(&f->uses, &use->of_flow);
}

struct rw_usage_flow *rw_usage_open_flow(struct rw_usage_connection *c, struct rw_str topic,
                                         const struct rw_uuid *id, int64_t now_us)
{
    struct rw_usage_flow *f = find_flow(c->client, truncated(topic), now_us);
    if (id && f != &c->client->other_topics)
        add_use(c, f, id);
    return f;
}

/* ---- clients ---- */

static uint64_t hash_of(const struct rw_usage_name *name)
{
    return (rw_hash_str(name->user) * 31 + rw_hash_str(name->client_id)) * 31 +
           rw_hash_str(name->software);
}

static bool is_client(const void *item, const void *key)
{
    const struct rw_usage_name *a = &((const struct rw_usage_client *)item)->name, *b = key;
    return rw_str_eq(a->user, b->user) && rw_str_eq(a->client_id, b->client_id) &&
           rw_str_eq(a->software, b->software);
}

static struct rw_usage_client *new_client(struct rw_usage *u, const struct rw_usage_name *name,
                                          int64_t now_us)
{
    struct rw_usage_client *c =
        rw_zalloc(sizeof(*c) + (size_t)(name->user.n + name->client_id.n + name->software.n));
    if (!c || rw_map_put(&u->clients, hash_of(name), c) != RW_OK) {
        rw_free(c);
        return NULL;
    }
    char *text = (char *)(c + 1);
    c->name.user = rw_text_move(name->user, &text);
    c->name.client_id = rw_text_move(name->client_id, &text);
    c->name.software = rw_text_move(name->software, &text);
    c->table = u;
    c->hash = hash_of(name);
    c->first_us = now_us;
    c->other_topics = (struct rw_usage_flow){.topic = RW_STR_LIT(RW_CLIENT_OTHER), .client = c};
    rw_list_init(&c->open);
    rw_list_init(&c->disconnected);
    rw_list_init(&c->flows);
    rw_list_push(&c->flows, &c->other_topics.of_client);
    return c;
}

static struct rw_usage_client *remainder_of(struct rw_usage *u, struct rw_str user, int64_t now_us)
{
    struct rw_usage_name name = {user, RW_STR_LIT(RW_CLIENT_OTHER), RW_STR_LIT("")};
    struct rw_usage_client *c = rw_map_get(&u->clients, hash_of(&name), is_client, &name);
    if (!c && u->n_remainders >= RW_USAGE_USERS_MAX) {
        name.user = RW_STR_LIT(RW_CLIENT_OTHER);
        c = rw_map_get(&u->clients, hash_of(&name), is_client, &name);
    }
    if (!c && (c = new_client(u, &name, now_us))) {
        c->remainder = c;
        u->n_remainders++;
    }
    return c;
}

static void evict_client(struct rw_usage_client *c, int64_t now_us)
{
    struct rw_usage_client *to = c->remainder;
    RW_ASSERT(c->connections == 0 && to != c);
    while (c->flows.prev != &c->other_topics.of_client) { /* which is the first */
        struct rw_usage_flow *f = RW_CONTAINER(c->flows.prev, struct rw_usage_flow, of_client);
        char topic[RW_CLIENT_NAME_MAX], *at = topic;
        struct rw_usage_flow copy = *f;
        copy.topic = rw_text_move(f->topic, &at);
        free_flow(f); /* first, to make room for the remainder's */
        struct rw_usage_flow *sum = find_flow(to, copy.topic, now_us);
        rw_usage_begin_step(sum, now_us);
        add_flow(sum, copy);
    }
    add_flow(&to->other_topics, c->other_topics);
    to->throttles += c->throttles;
    for (int key = 0; key < RW_QUOTA_KEYS; key++)
        to->paused_until_us[key] = rw_max(to->paused_until_us[key], c->paused_until_us[key]);
    rw_list_remove(&c->disconnected);
    rw_map_remove(&c->table->clients, c->hash, c);
    rw_free(c);
}

static struct rw_usage_client *add_client(struct rw_usage *u, const struct rw_usage_name *name,
                                          int64_t now_us)
{
    struct rw_usage_client *remainder = remainder_of(u, name->user, now_us);
    if (!remainder || rw_str_is(name->client_id, RW_CLIENT_OTHER))
        return remainder;
    if (u->clients.n - u->n_remainders == RW_USAGE_CLIENTS_MAX) {
        if (rw_list_empty(&u->disconnected))
            return remainder;
        evict_client(RW_CONTAINER(u->disconnected.next, struct rw_usage_client, disconnected),
                     now_us);
    }
    struct rw_usage_client *c = new_client(u, name, now_us);
    if (!c)
        return remainder;
    c->remainder = remainder;
    return c;
}

struct rw_usage_connection *rw_usage_connect(struct rw_usage *u, struct rw_usage_name name,
                                             int64_t now_us)
{
    name = (struct rw_usage_name){truncated(name.user), truncated(name.client_id),
                                  truncated(name.software)};
    /* It becomes a label, and Prometheus rejects a scrape that is not UTF-8. */
    name.user.n = (int32_t)rw_utf8_prefix(name.user.p, (size_t)name.user.n);
    struct rw_usage_connection *conn = rw_alloc(sizeof(*conn));
    struct rw_usage_client *c = rw_map_get(&u->clients, hash_of(&name), is_client, &name);
    if (!conn || (!c && !(c = add_client(u, &name, now_us)))) {
        rw_free(conn);
        return NULL;
    }
    u->n_connects++;
    *conn = (struct rw_usage_connection){.client = c,
                                         .hash = rw_hash(&u->n_connects, sizeof(u->n_connects))};
    rw_list_init(&conn->uses);
    rw_list_push(&c->open, &conn->of_client);
    c->connections++;
    rw_list_remove(&c->disconnected);
    return conn;
}

static bool has_counted(const struct rw_usage_client *c)
{
    return c->throttles > 0 || c->flows.next != c->flows.prev || !is_empty(&c->other_topics);
}

void rw_usage_disconnect(struct rw_usage_connection *conn, int64_t now_us)
{
    struct rw_usage_client *c = conn->client;
    RW_ASSERT(c->connections > 0);
    RW_LIST_EACH_SAFE (it, next, &conn->uses)
        free_use(RW_CONTAINER(it, struct use, of_connection));
    rw_list_remove(&conn->of_client);
    rw_free(conn);
    c->active_us = now_us;
    if (--c->connections > 0 || c->remainder == c)
        return;
    if (has_counted(c))
        rw_list_push(&c->table->disconnected, &c->disconnected);
    else /* tools and probes must not displace the history of applications */
        evict_client(c, now_us);
}

void rw_usage_throttle(struct rw_usage_connection *conn, enum rw_quota_key quota, int32_t pause_ms,
                       int64_t now_us)
{
    struct rw_usage_client *c = conn->client;
    c->throttles++;
    c->paused_until_us[quota] =
        rw_max(c->paused_until_us[quota], now_us + pause_ms * INT64_C(1000));
}

/* ---- the table ---- */

void rw_usage_init(struct rw_usage *u)
{
    *u = (struct rw_usage){0};
    rw_list_init(&u->disconnected);
    rw_list_init(&u->flows_by_age);
}

void rw_usage_deinit(struct rw_usage *u)
{
    void *item;
    for (size_t at = 0; (item = rw_map_next(&u->flows, &at));)
        rw_free(item);
    for (size_t at = 0; (item = rw_map_next(&u->uses, &at));)
        rw_free(item);
    for (size_t at = 0; (item = rw_map_next(&u->clients, &at));) {
        RW_LIST_EACH_SAFE (it, next, &((struct rw_usage_client *)item)->open)
            rw_free(RW_CONTAINER(it, struct rw_usage_connection, of_client));
        rw_free(item);
    }
    rw_map_deinit(&u->uses);
    rw_map_deinit(&u->flows);
    rw_map_deinit(&u->clients);
}

static rw_client_row row_of_flow(const rw_client_row *client, struct rw_usage_flow f,
                                 int64_t window_us, int64_t now_us)
{
    rw_client_row row = *client;
    const double seconds = (double)window_us / SECOND_US;
    advance_steps(&f, step_end(now_us));
    row.topic = f.topic;
    row.bytes_in = f.total[RW_USAGE_IN];
    row.bytes_out = f.total[RW_USAGE_OUT];
    row.idle_ms = (now_us - f.active_us) / 1000;
    for (int step = 0; step < RW_USAGE_STEPS; step++) {
        row.rate_in += (double)f.recent[step][RW_USAGE_IN] / seconds;
        row.rate_out += (double)f.recent[step][RW_USAGE_OUT] / seconds;
    }
    return row;
}

static rw_client_row row_of_client(const struct rw_usage_client *c, int64_t now_us)
{
    rw_client_row row = {.user = c->name.user,
                         .client_id = c->name.client_id,
                         .software = c->name.software,
                         .topic = RW_STR_LIT(""),
                         .throttles = c->throttles,
                         .idle_ms = (now_us - rw_max(c->first_us, c->active_us)) / 1000};
    for (int key = 0; key < RW_QUOTA_KEYS; key++)
        if (c->paused_until_us[key] && now_us - c->paused_until_us[key] < RECENT_US)
            row.throttled_by |= 1 << key;
    return row;
}

/* One by one where topics matter, so that each counts once in every row that it has a use for. */
static void add_connections(const struct rw_usage_client *c, rw_client_row row,
                            struct rw_client_summary *summary)
{
    row.throttles = 0;
    if (!rw_client_query_has_topics(&summary->query)) {
        row.connections = c->connections;
        rw_client_summary_begin_client(summary, &row);
        return;
    }
    row.connections = 1;
    row.idle_ms = INT64_MAX;
    RW_LIST_EACH (it, &c->open) {
        const struct rw_usage_connection *conn =
            RW_CONTAINER(it, struct rw_usage_connection, of_client);
        rw_client_summary_begin_client(summary, &row);
        RW_LIST_EACH (one, &conn->uses) {
            row.topic = RW_CONTAINER(one, struct use, of_connection)->flow->topic;
            rw_client_summary_add_flow(summary, &row);
        }
    }
}

void rw_usage_summarize(const struct rw_usage *u, int64_t started_us, int64_t now_us,
                        struct rw_client_summary *summary)
{
    const int64_t window_us =
        rw_max(rw_min(RECENT_US + now_us % RW_USAGE_STEP_US, now_us - started_us), SECOND_US);
    const struct rw_usage_client *c;
    for (size_t at = 0; (c = rw_map_next(&u->clients, &at));) {
        if (c->connections == 0 && !has_counted(c))
            continue; /* an unused remainder */
        const rw_client_row client = row_of_client(c, now_us);
        add_connections(c, client, summary);
        rw_client_summary_begin_client(summary, &client);
        RW_LIST_EACH (it, &c->flows) {
            const struct rw_usage_flow *f = RW_CONTAINER(it, struct rw_usage_flow, of_client);
            if (f == &c->other_topics && is_empty(f))
                continue;
            const rw_client_row row = row_of_flow(&client, *f, window_us, now_us);
            rw_client_summary_add_flow(summary, &row);
        }
    }
}
