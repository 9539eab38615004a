/* What all searches of a broker share, from its start to its stop. */
#include "broker/search/engine.h"

#include "base/mem.h"
#include "config/memory.h"
#include "broker/metrics/metrics.h"
#include "search/regex.h"
#include "search/result_store.h"

#define IDLE_US (600 * INT64_C(1000000)) /* without a search, after which the cache is emptied */

static struct rw_result_store *new_store(const struct rw_broker *b)
{
    const struct rw_broker_config *c = rw_config_broker(b->config);
    const struct rw_redis_args args = {b->env, b->dialer, c->search_redis_host,
                                       c->search_redis_password, (uint16_t)c->search_redis_port};
    struct rw_redis *redis = NULL;
    if (args.dialer && args.host && *args.host && !(redis = rw_redis_new(&args)))
        return NULL;
    return rw_result_store_new(b->env, c->log_dirs, (uint64_t)c->search_disk_cache_bytes, redis);
}

static void empty_cache(struct rw_timer *timer)
{
    rw_cache_clear(RW_CONTAINER(timer, struct rw_search_engine, idle_timer)->cache);
}

struct rw_search_engine *rw_search_engine_new(struct rw_broker *b)
{
    struct rw_search_engine *e = rw_zalloc(sizeof(*e) + (size_t)b->n_shards * sizeof(*e->indexers));
    if (!e)
        return NULL;
    e->broker = b;
    e->schemas = rw_search_finder_of(b);
    e->idle_timer.fire = empty_cache;
    rw_list_init(&e->searches);
    rw_list_init(&e->sessions);
    for (int i = 0; i < b->n_shards; i++) {
        e->indexers[i].shard = e->indexers[i].marker.shard = b->shards[i];
        rw_list_init(&e->indexers[i].rounds);
        e->indexers[i].backlog = (struct rw_backlog_watch){.shard = b->shards[i],
                                                           .cause = RW_TROUBLE_INDEX_BEHIND,
                                                           .sum = &e->backlog,
                                                           .look = rw_indexer_look_at_backlog};
    }
    e->cache =
        rw_cache_new(b->env, (size_t)rw_config_memory_share(b->config, RW_MEMORY_SEARCH_CACHE));
    e->store = new_store(b);
    if (rw_regex_lacks_jit())
        rw_diag(b->env->diag, RW_WARN, "search",
                "PCRE2's JIT compiler is not available, so regular expressions take several times "
                "the CPU time; allow executable memory (systemd: MemoryDenyWriteExecute=no)");
    if (e->cache && e->store)
        return e;
    rw_search_engine_free(e);
    return NULL;
}

void rw_search_engine_free(struct rw_search_engine *e)
{
    if (!e)
        return;
    rw_stripe_free_spare(&e->spare_terms);
    rw_result_store_free(e->store);
    rw_cache_free(e->cache);
    rw_free(e);
}

void rw_search_engine_measure(struct rw_shard *s, struct rw_metrics *sum)
{
    if (!s->partitions)
        return;
    rw_indexer_measure(s, sum);
    if (s != s->broker->front)
        return;
    const struct rw_search_engine *e = rw_search_engine_of(s);
    const struct rw_cache_usage cache = rw_cache_usage(e->cache);
    rw_metric_set(sum, RW_METRIC_SEARCHES, (int64_t)e->n_searches);
    rw_metric_set(sum, RW_METRIC_USED_BY_SEARCHES, (int64_t)rw_accounts_total());
    rw_metric_set(sum, RW_METRIC_USED_BY_SEARCH_CACHE, (int64_t)cache.bytes);
    rw_metric_set(sum, RW_METRIC_SEARCH_CACHE_BYTES, (int64_t)cache.bytes);
    rw_metric_set(sum, RW_METRIC_SEARCH_CACHE_HITS, (int64_t)cache.hits);
    rw_metric_set(sum, RW_METRIC_SEARCH_CACHE_MISSES, (int64_t)cache.misses);
}

void rw_search_engine_left(struct rw_search_engine *e)
{
    struct rw_shard *front = e->broker->front;
    e->n_searches--;
    if (!e->indexers[front->index].is_stopped)
        rw_timer_start_in(front->loop, &e->idle_timer, IDLE_US);
    else if (e->drained && e->n_searches == 0)
        e->drained(front);
}

void rw_search_engine_stop(struct rw_shard *s)
{
    struct rw_search_engine *e = rw_search_engine_of(s);
    e->indexers[s->index].is_stopped = true;
    rw_timer_stop(s->loop, &e->indexers[s->index].timer);
    rw_timer_stop(s->loop, &e->indexers[s->index].backlog.timer);
    rw_marker_stop(&e->indexers[s->index].marker);
    if (s != s->broker->front)
        return;
    rw_timer_stop(s->loop, &e->idle_timer);
    rw_search_end_sessions(e);
    RW_LIST_EACH (it, &e->searches)
        rw_search_wake(RW_CONTAINER(it, struct rw_search, link));
}

static void drain_again(struct rw_shard *s)
{
    rw_search_engine_drain(s, rw_search_engine_of(s)->indexers[s->index].drained);
}

void rw_search_engine_drain(struct rw_shard *s, void (*drained)(struct rw_shard *s))
{
    struct rw_search_engine *e = rw_search_engine_of(s);
    struct rw_indexer *x = &e->indexers[s->index];
    if (x->is_freeing_spare || x->marker.is_asking) {
        x->drained = drained;
        x->marker.answered = drain_again;
        return;
    }
    if (s == s->broker->front && e->n_searches > 0)
        e->drained = drained;
    else
        drained(s);
}
