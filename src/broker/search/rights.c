/*
 * A search reads only topics that its user may read. They are chosen before anything is planned, so
 * that totals, progress and caches tell nothing of the others. It ends when it loses the right to
 * one that it was given.
 */
#include "base/mem.h"
#include "broker/authorization/needs.h"
#include "broker/authorization/quota.h"
#include "broker/search/engine.h"

static int refuse_topic(const struct rw_principal *who, struct rw_str topic, struct rw_err *err)
{
    return rw_err_set(err, RW_E_AUTH, "user %.100s may not read topic '%.*s'",
                      rw_principal_name(who), topic.n > 250 ? 250 : topic.n, topic.p);
}

int rw_search_check_topic(struct rw_shard *s, const struct rw_principal *who, struct rw_str topic,
                          struct rw_err *ret_err)
{
    return rw_may_ask(s, who, &rw_needs[RW_API_FETCH], RW_ON_TOPIC, topic)
               ? RW_OK
               : refuse_topic(who, topic, ret_err);
}

bool rw_search_may_read(const struct rw_shard *s, const struct rw_principal *who,
                        struct rw_str topic)
{
    return !who || who->is_broker ||
           rw_may_ask_quietly(s, who, &rw_needs[RW_API_FETCH], RW_ON_TOPIC, topic);
}

/* To exclude a topic needs no right. */
static int check_named(struct rw_shard *s, const struct rw_principal *who,
                       const struct rw_filter *f, struct rw_err *err)
{
    int rc = RW_OK;
    for (; f && rc == RW_OK; f = f->next)
        if (f->kind == RW_FILTER_AND || f->kind == RW_FILTER_OR)
            rc = check_named(s, who, f->child, err);
        else if (f->kind == RW_FILTER_TEXT && rw_str_is(f->field, "topic") && f->text.n > 0 &&
                 f->left == RW_EDGE_VALUE && f->right >= RW_EDGE_VALUE && !f->ignore_case)
            rc = rw_search_check_topic(s, who, f->text, err);
    return rc;
}

int rw_reading_begin(struct rw_reading *r, struct rw_shard *s, const struct rw_principal *who,
                     const struct rw_query *q, struct rw_err *ret_err)
{
    *r = (struct rw_reading){.who = *who,
                             .began_us = rw_shard_now_us(s),
                             .time = rw_quota_of(s, who, RW_STR_NULL, RW_QUOTA_TIME)};
    r->who.is_broker |= !rw_access_is_checked(s);
    r->who.name = r->who.groups = NULL;
    if (r->who.is_broker)
        return RW_OK;
    const int rc = check_named(s, who, q->filter, ret_err);
    if (rc)
        return rc;
    if (!(r->texts = rw_alloc(rw_principal_text_bytes(who) + 1)))
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    r->who = rw_principal_move(who, r->texts);
    return RW_OK;
}

void rw_reading_count_time(struct rw_reading *r, struct rw_shard *s)
{
    rw_quota_count(s, r->time, (double)(rw_shard_now_us(s) - r->began_us));
    r->time = (struct rw_limit){0};
}

void rw_reading_deinit(struct rw_reading *r)
{
    char *topic;
    for (size_t at = 0; (topic = rw_map_next(&r->topics, &at));)
        rw_free(topic);
    rw_map_deinit(&r->topics);
    rw_free(r->texts);
}

static bool is_named(const void *item, const void *key)
{
    return strcmp(item, key) == 0;
}

bool rw_search_takes_topic(struct rw_search *search, const struct rw_shard *s, const char *topic)
{
    struct rw_reading *r = &search->reading;
    const uint64_t hash = rw_hash_str(rw_str(topic));
    if (r->who.is_broker || rw_map_get(&r->topics, hash, is_named, topic))
        return true;
    if (!rw_search_may_read(s, &r->who, rw_str(topic)))
        return false;
    char *copy = rw_strdup(topic);
    if (!copy || rw_map_put(&r->topics, hash, copy)) {
        rw_free(copy);
        rw_run_fail(search->run, &(struct rw_err){RW_E_NOMEM, "out of memory"});
        return false;
    }
    r->checked_at = 0; /* that shard's ACLs may be older than the front shard's */
    return true;
}

int rw_reading_check(struct rw_reading *r, struct rw_shard *front, struct rw_err *ret_err)
{
    const char *topic;
    int rc = RW_OK;
    if (r->who.is_broker || r->checked_at == rw_access_changes(front))
        return RW_OK;
    r->checked_at = rw_access_changes(front);
    for (size_t at = 0; rc == RW_OK && (topic = rw_map_next(&r->topics, &at));)
        rc = rw_search_check_topic(front, &r->who, rw_str(topic), ret_err);
    return rc;
}
