/*
 * Creates the topic as ingestion does, so that it is searched, and reads its routes and the
 * settings that decide which time a line may keep. A thread asks again, because reading must not
 * wait for a broker.
 */
#include <stdatomic.h>
#include "admin/topics.h"
#include "base/mem.h"
#include "base/units.h"
#include "collect/engine/collect.h"
#include "client/admin/configure.h"
#include "logger/process.h"
#include "meta/routing.h"
#include "wire/error.h"

enum { FIRST_AGAIN_S = 1, AGAIN_S = 10, BATCH_BYTES_DEFAULT = 1000000 };

struct rw_collect_topic {
    const struct rw_collector *c; /* only its options, which the thread may read */
    const char *name;
    struct rw_admin admin;
    struct rw_client_err err;
    pthread_t thread;
    bool has_thread, has_existed;
    _Atomic bool stops;
    pthread_mutex_t lock;
    pthread_cond_t stopping;
    bool is_reached; /* this and what follows: under `lock` */
    struct rw_collect_rules rules;
    struct rw_collect_routes routes;
};

/* Without the right to create, the broker may still do so by itself. */
static int create(struct rw_collect_topic *t, struct rw_arena *arena)
{
    struct rw_pair search = {RW_STR_LIT("rollway.search"), RW_STR_LIT("on")};
    const struct rw_topic_spec topic = {rw_str(t->name), -1, -1, &search, 1};
    struct rw_topic *made;
    void *response;
    int rc = rw_admin_ask(&t->admin, RW_CONTROLLER, rw_build_create_topics(arena, &topic, 1, false),
                          &response);
    const struct rw_create_topics_response *m = rc ? NULL : response;
    if (m && m->n_topics == 1 && m->topics->error_code && rw_kerr_retriable(m->topics->error_code))
        return rw_client_fail(&t->err, RW_E_TIMEOUT, "topic %s cannot be created yet: %s", t->name,
                              rw_kerr_name(m->topics->error_code));
    if (rc || (rc = rw_cluster_get_topic(t->admin.cluster, t->name, true, &made, &t->err)))
        return rc;
    if (m && m->n_topics == 1 && m->topics->error_code != RW_KERR_TOPIC_ALREADY_EXISTS)
        rw_collect_note(t->c, "created the topic %s, which has no masking rules", t->name);
    return RW_OK;
}

/* Made again, it would lack its masks, and stand in the way of its restore. */
static int miss(struct rw_collect_topic *t)
{
    t->err = (struct rw_client_err){0};
    return rw_client_fail(
        &t->err, RW_E_NOT_FOUND,
        "topic %s no longer exists: restore it, or recreate it with its masking rules", t->name);
}

static void take_setting(struct rw_str name, struct rw_str text, struct rw_collect_rules *rules)
{
    int64_t value;
    if (text.n <= 0 || !rw_units_parse_int(text, &value))
        return;
    value = value < 0 ? -1 : value;
    if (rw_str_is(name, "retention.ms"))
        rules->retention_ms = value;
    else if (rw_str_is(name, "message.timestamp.before.max.ms"))
        rules->before_max_ms = value;
    else if (rw_str_is(name, "message.timestamp.after.max.ms"))
        rules->after_max_ms = value;
    else if (rw_str_is(name, "max.message.bytes") && value > 0) /* a restore sets 0 */
        rules->batch_bytes_max = value;
}

/* If the broker refuses for good, *ret_all has no settings. */
static int ask_settings(struct rw_collect_topic *t, struct rw_settings_query query,
                        struct rw_arena *arena,
                        const struct rw_describe_configs_response_resource **ret_all)
{
    const int rc = rw_admin_ask_settings(&t->admin, RW_ANY_NODE, query, arena, ret_all);
    if (!rc && (*ret_all)->error_code && rw_kerr_retriable((*ret_all)->error_code))
        return rw_client_fail(&t->err, RW_E_TIMEOUT, "topic %s is not known yet", t->name);
    return rc;
}

static int describe(struct rw_collect_topic *t, const char *topic, struct rw_arena *arena,
                    struct rw_collect_rules *ret_rules)
{
    struct rw_str keys[] = {RW_STR_LIT("cleanup.policy"), RW_STR_LIT("retention.ms"),
                            RW_STR_LIT("message.timestamp.before.max.ms"),
                            RW_STR_LIT("message.timestamp.after.max.ms"),
                            RW_STR_LIT("max.message.bytes")};
    const struct rw_settings_query query = {RW_OF_TOPIC(topic), keys, sizeof(keys) / sizeof(*keys)};
    const struct rw_describe_configs_response_resource *all = NULL;
    /* A route's topic may be missing: its lines then wait in the spool. */
    const int rc = topic == t->name
                       ? ask_settings(t, query, arena, &all)
                       : rw_admin_ask_settings(&t->admin, RW_ANY_NODE, query, arena, &all);
    if (rc)
        return rc;
    const struct rw_str policy = rw_settings_value(all, "cleanup.policy");
    if (policy.n > 0 && memmem(policy.p, (size_t)policy.n, "compact", strlen("compact")))
        return rw_client_fail(&t->err, RW_E_INVAL, "topic %s is compacted, and lines have no key",
                              topic);
    *ret_rules =
        (struct rw_collect_rules){.batch_bytes_max = BATCH_BYTES_DEFAULT, .has_existed = 1};
    for (int32_t i = 0; i < all->n_configs; i++)
        take_setting(all->configs[i].name, all->configs[i].value, ret_rules);
    return RW_OK;
}

/* In a request of its own, which the right to write is enough for. */
static int describe_routes(struct rw_collect_topic *t, struct rw_arena *arena,
                           struct rw_collect_routes *routes)
{
    struct rw_str key = RW_STR_LIT(RW_ROUTES_KEY);
    const struct rw_describe_configs_response_resource *all = NULL;
    int rc =
        ask_settings(t, (struct rw_settings_query){RW_OF_TOPIC(t->name), &key, 1}, arena, &all);
    const struct rw_str text = rc ? RW_STR_NULL : rw_settings_value(all, RW_ROUTES_KEY);
    const struct rw_route_topics topics = rw_route_topics_of(text, rw_str(t->name));
    if (text.n > 0)
        rw_buf_add(&routes->text, text.p, (size_t)text.n);
    for (int i = 0; !rc && i < topics.n; i++)
        rc = describe(t, rw_arena_cstr(arena, topics.names[i]), arena, &routes->rules[i]);
    return rc;
}

static int ask_broker(struct rw_collect_topic *t)
{
    struct rw_collect_rules rules = {0};
    struct rw_collect_routes routes = {0};
    struct rw_cluster *cluster = t->admin.cluster;
    struct rw_topic *topic;
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    t->err = (struct rw_client_err){0};
    int rc = t->has_existed ? rw_cluster_refresh(cluster, &t->name, 1, false, &t->err) : RW_OK;
    if (!rc)
        rc = rw_cluster_get_topic(cluster, t->name, false, &topic, &t->err);
    if (rc == RW_E_NOT_FOUND)
        rc = t->has_existed ? miss(t) : create(t, &arena);
    t->has_existed |= !rc;
    if (!rc)
        rc = describe(t, t->name, &arena, &rules);
    if (!rc)
        rc = describe_routes(t, &arena, &routes);
    rw_arena_deinit(&arena);
    pthread_mutex_lock(&t->lock);
    if (!rc) {
        t->is_reached = true;
        t->rules = rules;
        rw_collect_routes_copy(&t->routes, &routes);
    }
    pthread_mutex_unlock(&t->lock);
    rw_buf_deinit(&routes.text);
    return rc;
}

/* ---- the thread ---- */

static bool stops(void *arg)
{
    return atomic_load(&((struct rw_collect_topic *)arg)->stops);
}

/* False: it is to end. */
static bool pause_asking(struct rw_collect_topic *t)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    pthread_mutex_lock(&t->lock);
    until.tv_sec += t->is_reached ? AGAIN_S : FIRST_AGAIN_S;
    while (!stops(t) && pthread_cond_timedwait(&t->stopping, &t->lock, &until) == 0)
        ;
    pthread_mutex_unlock(&t->lock);
    return !stops(t);
}

/* The shipper tells of a broker that goes away later. */
static void *keep_asking(void *arg)
{
    struct rw_collect_topic *t = arg;
    for (int told = RW_OK; pause_asking(t);) {
        const int rc = ask_broker(t);
        if (rc && rc != told && rc != RW_E_CANCELED && !rw_code_is_connection(rc))
            rw_collect_note(t->c, "%s", t->err.text);
        told = rc;
    }
    return NULL;
}

int rw_collect_topic_open(struct rw_collector *c, struct rw_cluster *cluster)
{
    pthread_condattr_t monotonic;
    struct rw_collect_topic *t = c->asker = rw_zalloc(sizeof(*t));
    t->c = c;
    t->name = c->o.topic;
    t->admin = (struct rw_admin){cluster, &t->err, c->o.note, .tell_arg = c->o.arg};
    pthread_mutex_init(&t->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&t->stopping, &monotonic);
    pthread_condattr_destroy(&monotonic);
    cluster->deadline_us = INT64_MAX; /* --timeout is for each request */
    t->has_existed = c->rules.has_existed;
    const int rc = ask_broker(t);
    const bool is_lasting =
        rc == RW_E_AUTH || rc == RW_E_INVAL || (rc == RW_E_NOT_FOUND && !t->has_existed);
    if (is_lasting || rc == RW_E_CANCELED || (rc && c->o.exits))
        return rw_collect_give_up(c, rc, t->err.hint, "%s", t->err.text);
    if (rc)
        rw_collect_note(c, "lines wait in the spool: %s", t->err.text);
    t->admin.tell = NULL; /* the thread tells of each failure only once */
    cluster->dialer->canceled = stops;
    cluster->dialer->canceled_arg = t;
    t->has_thread = rw_lg_start_thread(&t->thread, keep_asking, t) == RW_OK;
    return t->has_thread ? RW_OK : rw_collect_give_up(c, RW_E_LIMIT, NULL, "cannot start a thread");
}

bool rw_collect_topic_rules(struct rw_collector *c, struct rw_collect_rules *ret_rules,
                            struct rw_collect_routes *routes)
{
    struct rw_collect_topic *t = c->asker;
    pthread_mutex_lock(&t->lock);
    const bool is_reached = t->is_reached;
    *ret_rules = t->rules;
    rw_collect_routes_copy(routes, &t->routes);
    pthread_mutex_unlock(&t->lock);
    return is_reached;
}

void rw_collect_topic_close(struct rw_collector *c)
{
    struct rw_collect_topic *t = c->asker;
    if (!t)
        return;
    pthread_mutex_lock(&t->lock);
    atomic_store(&t->stops, true);
    pthread_cond_signal(&t->stopping);
    pthread_mutex_unlock(&t->lock);
    if (t->has_thread)
        pthread_join(t->thread, NULL);
    t->admin.cluster->dialer->canceled = c->o.should_stop;
    t->admin.cluster->dialer->canceled_arg = c->o.arg;
    pthread_cond_destroy(&t->stopping);
    pthread_mutex_destroy(&t->lock);
    rw_buf_deinit(&t->routes.text);
    rw_free(t);
}
