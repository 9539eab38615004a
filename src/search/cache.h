/* Byte strings by key; the least recently used go when their sum exceeds a limit. Thread-safe. */
#pragma once

#include <stdatomic.h>
#include "base/list.h"
#include "base/slice.h"
#include "env/env.h"

struct rw_cache;

/* Reference-counted; constant once it is in the cache. */
struct rw_cached {
    uint8_t *p;
    size_t n;
    /* For a value that owns more memory: */
    size_t owned_bytes;
    void (*free_owned)(void *value);
    /* The rest is the cache's. */
    atomic_int references;
    struct rw_link link;
    struct rw_slice key;
    uint64_t hash;
    int64_t expires_us;
};

/* The first byte of each key. */
enum rw_cache_kind {
    RW_CACHE_HEADER,
    RW_CACHE_SECTION,
    RW_CACHE_POSTINGS,
    RW_CACHE_BATCH,
    RW_CACHE_RESULT,
    RW_CACHE_PLAN,
    RW_CACHE_HEAD, /* of a cold object */
    RW_CACHE_BLOCK,
    RW_CACHE_SAMPLE, /* of a log's first batch */
    RW_CACHE_PLAIN,  /* no record of a piece names a schema */
    RW_CACHE_COLUMN
};

struct rw_cache_usage {
    uint64_t bytes, hits, misses;
};

/* NULL: no memory. */
struct rw_cache *rw_cache_new(const struct rw_env *env, size_t bytes_max);
void rw_cache_free(struct rw_cache *c); /* NULL is fine */

/* Room for a value of n bytes, not yet in any cache. NULL: no memory. */
struct rw_cached *rw_cached_new(struct rw_slice key, size_t n);
void rw_cached_release(struct rw_cached *entry); /* NULL is fine */

/* To be released. NULL: it is not there. */
struct rw_cached *rw_cache_get(struct rw_cache *c, struct rw_slice key);
/* The caller keeps its reference. ttl_ms 0: no time limit. What does not fit is not kept. */
void rw_cache_insert(struct rw_cache *c, struct rw_cached *entry, int64_t ttl_ms);
/* The same for a copy of the value. */
void rw_cache_put(struct rw_cache *c, struct rw_slice key, struct rw_slice value, int64_t ttl_ms);
void rw_cache_remove(struct rw_cache *c, struct rw_slice key);
void rw_cache_clear(struct rw_cache *c);
bool rw_cache_is_half_full(struct rw_cache *c);
struct rw_cache_usage rw_cache_usage(struct rw_cache *c);
