/*
 * See troubles.h. The troubles are shared by all shards, behind a mutex: a message would wait for
 * the very shard that hangs. Whoever holds the mutex touches nothing but memory.
 */
#include "broker/health/troubles.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include "base/map.h"
#include "base/mem.h"
#include "broker/shard.h"

/* A bad disk troubles thousands of partitions at once; of one cause so many get a line. */
enum { LOGGED_MAX = 20, DETAIL_SIZE = 600 };

struct trouble {
    struct rw_link link;
    int64_t began_us;
    bool is_logged;
    char detail[DETAIL_SIZE];
    char subject[];
};

struct of_cause {
    struct rw_link by_age;
    struct rw_map by_subject;
    atomic_int count; /* read without the mutex */
    int logged;
};

struct rw_troubles {
    const struct rw_env *env;
    struct rw_mutex *mutex;
    struct of_cause causes[RW_TROUBLE_COUNT];
};

struct rw_troubles *rw_troubles_new(const struct rw_env *env)
{
    struct rw_troubles *all = rw_zalloc(sizeof(*all));
    if (!all || env->sync->mutex_new(env->sync, &all->mutex) != RW_OK) {
        rw_free(all);
        return NULL;
    }
    all->env = env;
    for (int i = 0; i < RW_TROUBLE_COUNT; i++)
        rw_list_init(&all->causes[i].by_age);
    return all;
}

void rw_troubles_free(struct rw_troubles *all)
{
    if (!all)
        return;
    for (int i = 0; i < RW_TROUBLE_COUNT; i++) {
        struct rw_link *it;
        while ((it = rw_list_pop(&all->causes[i].by_age)))
            rw_free(RW_CONTAINER(it, struct trouble, link));
        rw_map_deinit(&all->causes[i].by_subject);
    }
    all->env->sync->mutex_free(all->env->sync, all->mutex);
    rw_free(all);
}

static void lock(struct rw_troubles *all)
{
    all->env->sync->lock(all->env->sync, all->mutex);
}

static void unlock(struct rw_troubles *all)
{
    all->env->sync->unlock(all->env->sync, all->mutex);
}

static bool has_subject(const void *item, const void *subject)
{
    return !strcmp(((const struct trouble *)item)->subject, subject);
}

static uint64_t hash_of(const char *subject)
{
    return rw_hash(subject, strlen(subject));
}

static struct trouble *find_trouble(const struct of_cause *c, const char *subject)
{
    return rw_map_get(&c->by_subject, hash_of(subject), has_subject, subject);
}

/* NULL: out of memory. */
static struct trouble *add_trouble(struct of_cause *c, const char *subject, int64_t now_us)
{
    const size_t size = strlen(subject) + 1;
    struct trouble *t = rw_zalloc(sizeof(*t) + size);
    if (!t || rw_map_put(&c->by_subject, hash_of(subject), t) != RW_OK) {
        rw_free(t);
        return NULL;
    }
    memcpy(t->subject, subject, size);
    t->began_us = now_us;
    t->is_logged = c->logged < LOGGED_MAX;
    c->logged += t->is_logged;
    rw_list_push(&c->by_age, &t->link);
    atomic_fetch_add(&c->count, 1);
    return t;
}

void rw_trouble_vbegin(const struct rw_broker *b, enum rw_trouble cause, const char *subject,
                       const char *format, va_list args)
{
    struct rw_troubles *all = b->troubles;
    const struct rw_trouble_cause *row = &rw_trouble_causes[cause];
    const int64_t now_us = rw_mono_us(b->env->clock);
    char detail[DETAIL_SIZE] = "";
    vsnprintf(detail, sizeof(detail), format, args);

    lock(all);
    struct trouble *t = find_trouble(&all->causes[cause], subject);
    const bool is_new = !t;
    if (is_new)
        t = add_trouble(&all->causes[cause], subject, now_us);
    if (t)
        memcpy(t->detail, detail, sizeof(detail));
    const bool gets_line = is_new && (!t || t->is_logged);
    unlock(all);

    if (gets_line)
        rw_diag(b->env->diag, row->level, "health", row->words, rw_kv_str("cause", row->name),
                rw_kv_str("subject", subject), rw_kv_str("detail", detail),
                rw_kv_str("advice", row->advice));
}

void rw_trouble_begin(const struct rw_broker *b, enum rw_trouble cause, const char *subject,
                      const char *format, ...)
{
    va_list args;
    va_start(args, format);
    rw_trouble_vbegin(b, cause, subject, format, args);
    va_end(args);
}

/* The caller frees it. NULL: there is none. */
static struct trouble *take_trouble(const struct rw_broker *b, enum rw_trouble cause,
                                    const char *subject)
{
    if (rw_troubles_count(b, cause) == 0)
        return NULL;
    struct of_cause *c = &b->troubles->causes[cause];
    lock(b->troubles);
    struct trouble *t = find_trouble(c, subject);
    if (t) {
        rw_map_remove(&c->by_subject, hash_of(subject), t);
        rw_list_remove(&t->link);
        c->logged -= t->is_logged;
        atomic_fetch_sub(&c->count, 1);
    }
    unlock(b->troubles);
    return t;
}

void rw_trouble_end(const struct rw_broker *b, enum rw_trouble cause, const char *subject)
{
    struct trouble *t = take_trouble(b, cause, subject);
    if (t && t->is_logged)
        rw_diag(b->env->diag, RW_INFO, "health", "a trouble has ended",
                rw_kv_str("ended", rw_trouble_causes[cause].name), rw_kv_str("subject", subject),
                rw_kv_int("lasted_ms", (rw_mono_us(b->env->clock) - t->began_us) / 1000));
    rw_free(t);
}

void rw_troubles_forget(const struct rw_broker *b, const char *subject)
{
    for (int i = 0; i < RW_TROUBLE_COUNT; i++)
        rw_free(take_trouble(b, (enum rw_trouble)i, subject));
}

int32_t rw_troubles_count(const struct rw_broker *b, enum rw_trouble cause)
{
    return atomic_load_explicit(&b->troubles->causes[cause].count, memory_order_relaxed);
}

int32_t rw_troubles_list(const struct rw_broker *b, enum rw_trouble cause, struct rw_arena *arena,
                         int32_t max, struct rw_trouble_report *ret_reports)
{
    int32_t n = 0;
    lock(b->troubles);
    const int64_t now_us = rw_mono_us(b->env->clock);
    RW_LIST_EACH (it, &b->troubles->causes[cause].by_age) {
        if (n == max)
            break;
        const struct trouble *t = RW_CONTAINER(it, struct trouble, link);
        const struct rw_trouble_report report = {cause, rw_arena_str(arena, t->subject).p,
                                                 rw_arena_str(arena, t->detail).p,
                                                 (now_us - t->began_us) / 1000};
        if (report.subject && report.detail)
            ret_reports[n++] = report;
    }
    unlock(b->troubles);
    return n;
}
