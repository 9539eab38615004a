/*
 * An entry is its CRC32C, its length, the key and the value. In the file it lies at the page that
 * its key hashes to and overwrites whatever was there, so the file needs no lock, no eviction and
 * no recovery: an entry that was overwritten or torn fails its checksum.
 */
#include "search/result_store.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/version.h"
#include "log/format/path.h"
#include "search/pack.h"

#define FILE_NAME ".rollway-search-cache"

enum { PAGE = 4096, HEAD = 8, ENTRY_MAX = 256 << 10, NAME_SIZE = 40, REDIS_TTL_S = 86400 };

struct rw_result_store {
    const struct rw_env *env;
    uint64_t pages; /* at which an entry may begin */
    struct rw_redis *redis;
    struct rw_path path;
};

struct rw_result_store *rw_result_store_new(const struct rw_env *env, const char *dir,
                                            uint64_t file_bytes, struct rw_redis *take_redis)
{
    struct rw_result_store *s = rw_zalloc(sizeof(*s));
    if (!s) {
        rw_redis_free(take_redis);
        return NULL;
    }
    s->env = env;
    s->redis = take_redis;
    if (file_bytes > ENTRY_MAX && rw_path_join(&s->path, dir, FILE_NAME, NULL) == RW_OK)
        s->pages = (file_bytes - ENTRY_MAX) / PAGE;
    return s;
}

void rw_result_store_free(struct rw_result_store *s)
{
    if (s)
        rw_redis_free(s->redis);
    rw_free(s);
}

/* Another version may give other answers, so its entries do not count. */
static uint32_t checksum(const struct rw_buf *entry)
{
    return rw_crc32c(rw_crc32c(0, ROLLWAY_VERSION, sizeof(ROLLWAY_VERSION)), entry->p + 4,
                     entry->n - 4);
}

static bool unwrap(struct rw_buf *entry, struct rw_slice key)
{
    if (entry->n < HEAD + key.n || rw_load_be32(entry->p) != checksum(entry) ||
        memcmp(entry->p + HEAD, key.p, key.n) != 0)
        return false;
    rw_buf_consume(entry, HEAD + key.n);
    return true;
}

static uint64_t place_of(const struct rw_result_store *s, struct rw_slice key)
{
    return rw_hash(key.p, key.n) % s->pages * PAGE;
}

static const char *redis_name(char name[NAME_SIZE], struct rw_slice key)
{
    snprintf(name, NAME_SIZE, "rollway:search:%016" PRIx64, rw_hash(key.p, key.n));
    return name;
}

static bool read_entry(struct rw_result_store *s, uint64_t at, struct rw_buf *entry)
{
    struct rw_file *f = NULL;
    uint8_t head[HEAD] = {0};
    size_t n;
    rw_buf_clear(entry);
    const bool found = !rw_vfs_open(s->env->vfs, s->path.s, RW_OPEN_READ, &f) &&
                       !rw_file_read_at(f, at, head, HEAD, &n) &&
                       (n = rw_load_be32(head + 4)) > HEAD && n <= ENTRY_MAX &&
                       rw_buf_reserve(entry, n) && !rw_file_read_at(f, at, entry->p, n, &entry->n);
    rw_file_close(f);
    return found;
}

bool rw_result_store_get(struct rw_result_store *s, struct rw_slice key, struct rw_buf *value)
{
    char name[NAME_SIZE];
    return (s->pages && read_entry(s, place_of(s, key), value) && unwrap(value, key)) ||
           (s->redis && rw_redis_get(s->redis, redis_name(name, key), value) && unwrap(value, key));
}

static void write_entry(struct rw_result_store *s, uint64_t at, const struct rw_buf *entry)
{
    struct rw_file *f = NULL;
    int rc = rw_vfs_open(s->env->vfs, s->path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    if (!rc)
        rc = rw_file_write_at(f, at, entry->p, entry->n);
    rw_file_close(f);
    if (rc)
        rw_diag(s->env->diag, RW_DEBUG, "search", "a result was not cached on disk",
                rw_kv_code("error", rc));
}

void rw_result_store_put(struct rw_result_store *s, struct rw_slice key, struct rw_slice value)
{
    const size_t n = HEAD + key.n + value.n;
    struct rw_buf entry = {0};
    char name[NAME_SIZE];
    if (n > ENTRY_MAX || !rw_buf_reserve(&entry, n))
        return;
    rw_buf_add_be64(&entry, n);
    rw_buf_add(&entry, key.p, key.n);
    rw_buf_add(&entry, value.p, value.n);
    rw_store_be32(entry.p, checksum(&entry));
    if (s->pages)
        write_entry(s, place_of(s, key), &entry);
    if (s->redis)
        rw_redis_set(s->redis, redis_name(name, key), rw_packed(&entry), REDIS_TTL_S);
    rw_buf_deinit(&entry);
}
