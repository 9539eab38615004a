/* See cache.h. The mutex is never held while the disk is used, so shards may take it. */
#include "broker/cold/cache.h"

#include "base/crc32c.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/order.h"
#include "log/format/path.h"

enum {
    PAGE_BYTES = 4096,
    MEMORY_SHARE_MIN = 4 << 20, /* with less a load waits: smaller GETs cost more */
    SQUEEZED_BYTES = 16 << 20,
    WANTED_US = 3000000,  /* a queue comes back for a record after one second */
    UNREAD_US = 60000000, /* then the reader that it was loaded for has left */
    SQUEEZED_US = 600000000
};

enum shelf { USED, UNREAD, HEADS, SHELVES };

struct object {
    struct rw_cold_key key;
    struct rw_link entries;
};

struct entry {
    struct rw_cold_piece piece;
    struct object *object;
    struct rw_link of_object;
    struct rw_link link; /* on its shelf, by touched_us; or among the doomed */
    int64_t touched_us;
    int64_t number; /* of its file */
    size_t size;
    uint32_t crc;
    enum shelf shelf;
    bool is_wanted;
};

struct rw_cold_cache {
    const struct rw_env *env;
    struct rw_path dir;
    uint64_t capacity;
    uint64_t memory_max;    /* of all downloads together */
    struct rw_mutex *mutex; /* of the rest */
    struct rw_map objects;
    struct rw_link shelves[SHELVES], doomed;
    uint64_t bytes[SHELVES];
    struct rw_cold_room reserved;
    int64_t next_number;
    int64_t now_us, squeezed_until_us;
    int64_t download_us, download_bytes; /* of the last one that began */
    int unpackers_left;
    bool is_doubted; /* a file could not be read, and no new one has been read back since */
};

static void lock(struct rw_cold_cache *c)
{
    c->env->sync->lock(c->env->sync, c->mutex);
    c->now_us = rw_mono_us(c->env->clock);
}

static void unlock(struct rw_cold_cache *c)
{
    c->env->sync->unlock(c->env->sync, c->mutex);
}

/* ---- entries; with the mutex ---- */

static uint64_t space_of(size_t size)
{
    return (size + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
}

static uint64_t hash_of(const struct rw_cold_key *key)
{
    return rw_hash_int(key->name.random, key->name.from);
}

static bool is_of(const struct object *o, struct rw_uuid topic_id, int32_t partition)
{
    return o->key.partition == partition && rw_uuid_eq(o->key.topic_id, topic_id);
}

static bool has_key(const void *item, const void *wanted)
{
    const struct object *o = item;
    const struct rw_cold_key *key = wanted;
    return is_of(o, key->topic_id, key->partition) && rw_cold_name_eq(&o->key.name, &key->name);
}

static struct entry *find_entry(const struct rw_cold_cache *c, const struct rw_cold_key *key,
                                int64_t offset)
{
    const struct object *o = rw_map_get(&c->objects, hash_of(key), has_key, key);
    if (!o)
        return NULL;
    RW_LIST_EACH (it, &o->entries) {
        struct entry *e = RW_CONTAINER(it, struct entry, of_object);
        if (e->piece.from <= offset && offset < e->piece.to)
            return e;
    }
    return NULL;
}

static struct entry *oldest(const struct rw_cold_cache *c, enum shelf shelf)
{
    return rw_list_empty(&c->shelves[shelf])
               ? NULL
               : RW_CONTAINER(c->shelves[shelf].next, struct entry, link);
}

static void take_off_shelf(struct rw_cold_cache *c, struct entry *e)
{
    c->bytes[e->shelf] -= space_of(e->size);
    rw_list_remove(&e->link);
}

static void put_on_shelf(struct rw_cold_cache *c, struct entry *e, enum shelf shelf, bool is_wanted)
{
    e->shelf = e->piece.from == RW_COLD_HEAD ? HEADS : shelf;
    e->is_wanted = is_wanted;
    e->touched_us = c->now_us;
    c->bytes[e->shelf] += space_of(e->size);
    rw_list_push(&c->shelves[e->shelf], &e->link);
}

static void reshelve(struct rw_cold_cache *c, struct entry *e, enum shelf shelf, bool is_wanted)
{
    take_off_shelf(c, e);
    put_on_shelf(c, e, shelf, is_wanted);
}

static void doom(struct rw_cold_cache *c, struct entry *e)
{
    take_off_shelf(c, e);
    rw_list_push(&c->doomed, &e->link);
    rw_list_remove(&e->of_object);
    if (!rw_list_empty(&e->object->entries))
        return;
    rw_map_remove(&c->objects, hash_of(&e->object->key), e->object);
    rw_free(e->object);
}

static int add_entry(struct rw_cold_cache *c, const struct rw_cold_key *key, struct entry *e)
{
    struct object *o = rw_map_get(&c->objects, hash_of(key), has_key, key);
    if (!o) {
        if (!(o = rw_alloc(sizeof(*o))) || rw_map_put(&c->objects, hash_of(key), o)) {
            rw_free(o);
            return RW_E_NOMEM;
        }
        o->key = *key;
        rw_list_init(&o->entries);
    }
    e->object = o;
    rw_list_push(&o->entries, &e->of_object);
    put_on_shelf(c, e, UNREAD, e->is_wanted);
    return RW_OK;
}

/* ---- room; with the mutex ---- */

static uint64_t capacity(const struct rw_cold_cache *c)
{
    return c->now_us < c->squeezed_until_us && c->capacity > SQUEEZED_BYTES ? SQUEEZED_BYTES
                                                                            : c->capacity;
}

static uint64_t bytes_kept(const struct rw_cold_cache *c)
{
    return c->bytes[USED] + c->bytes[UNREAD] + c->bytes[HEADS];
}

static void give_up_on_readers(struct rw_cold_cache *c)
{
    for (struct entry *e; (e = oldest(c, UNREAD)) && c->now_us - e->touched_us > UNREAD_US;)
        reshelve(c, e, USED, false);
}

static struct entry *oldest_unwanted(const struct rw_cold_cache *c, enum shelf shelf)
{
    RW_LIST_EACH (it, &c->shelves[shelf]) {
        struct entry *e = RW_CONTAINER(it, struct entry, link);
        if (!e->is_wanted || c->now_us - e->touched_us > WANTED_US)
            return e;
    }
    return NULL;
}

/* Waiting brings no more room. */
static bool is_alone(const struct rw_cold_cache *c)
{
    return c->reserved.disk == 0 && c->bytes[UNREAD] == 0;
}

static bool make_room(struct rw_cold_cache *c, uint64_t bytes, bool is_wanted)
{
    give_up_on_readers(c);
    while (bytes_kept(c) + c->reserved.disk + bytes > capacity(c)) {
        struct entry *e = c->bytes[HEADS] > capacity(c) / 4 ? oldest_unwanted(c, HEADS) : NULL;
        e = e ? e : oldest(c, USED);
        e = e || !is_wanted ? e : oldest_unwanted(c, UNREAD);
        e = e || !is_wanted || !is_alone(c) ? e : oldest_unwanted(c, HEADS);
        if (!e)
            return is_wanted && is_alone(c);
        doom(c, e);
    }
    return true;
}

/* ---- reading ---- */

int64_t rw_cold_cache_find(struct rw_cold_cache *c, const struct rw_cold_key *key, int64_t offset,
                           bool is_wanted)
{
    lock(c);
    struct entry *e = find_entry(c, key, offset);
    const int64_t to = e ? e->piece.to : offset;
    if (e && is_wanted)
        reshelve(c, e, UNREAD, true);
    unlock(c);
    return to;
}

void rw_cold_cache_done(struct rw_cold_cache *c, const struct rw_cold_key *key, int64_t offset)
{
    lock(c);
    struct entry *e = find_entry(c, key, offset);
    if (e)
        reshelve(c, e, USED, false);
    unlock(c);
}

static int read_file(const struct rw_cold_cache *c, const struct entry *e, struct rw_buf *out,
                     struct rw_file **ret_file)
{
    struct rw_path path;
    struct rw_file *file = NULL;
    rw_buf_clear(out);
    int rc = rw_path_of(&path, c->dir.s, e->number, "", NULL);
    if (rc == RW_OK && (rc = rw_vfs_open(c->env->vfs, path.s, RW_OPEN_READ, &file)) == RW_OK)
        rc = rw_buf_reserve(out, e->size) ? rw_file_read_at(file, 0, out->p, e->size, &out->n)
                                          : RW_E_NOMEM;
    if (rc == RW_OK && (out->n != e->size || rw_crc32c(0, out->p, out->n) != e->crc))
        rc = RW_E_CORRUPT;
    if (rc == RW_OK && ret_file)
        *ret_file = file;
    else
        rw_file_close(file);
    return rc;
}

int rw_cold_cache_read(struct rw_cold_cache *c, const struct rw_cold_key *key, int64_t offset,
                       struct rw_buf *out, struct rw_cold_piece *ret_piece,
                       struct rw_file **ret_file)
{
    lock(c);
    struct entry *e = find_entry(c, key, offset);
    const struct entry copy = e ? *e : (struct entry){0};
    unlock(c);
    if (!e)
        return RW_E_AGAIN;
    const int rc = read_file(c, &copy, out, ret_file);
    if (rc == RW_OK)
        *ret_piece = copy.piece;
    if (rc == RW_OK || rc == RW_E_LIMIT || rc == RW_E_NOMEM)
        return rc;
    lock(c);
    if ((e = find_entry(c, key, offset)) && e->number == copy.number)
        doom(c, e);
    c->is_doubted |= rc != RW_E_NOT_FOUND;
    unlock(c);
    return RW_E_AGAIN;
}

/* ---- loading ---- */

struct rw_cold_room rw_cold_cache_share(struct rw_cold_cache *c)
{
    lock(c);
    give_up_on_readers(c);
    const int64_t all = (int64_t)capacity(c);
    const int64_t disk = all - (int64_t)(c->reserved.disk + c->bytes[UNREAD]) -
                         rw_min((int64_t)c->bytes[HEADS], all / 4);
    const int64_t memory = (int64_t)c->memory_max - (int64_t)c->reserved.memory;
    unlock(c);
    return (struct rw_cold_room){(uint64_t)rw_max(rw_min(disk / 2, all / 4), 0),
                                 (uint64_t)rw_max(memory - MEMORY_SHARE_MIN, MEMORY_SHARE_MIN)};
}

bool rw_cold_cache_reserve(struct rw_cold_cache *c, struct rw_cold_room room, bool is_wanted,
                           int64_t bytes_per_second)
{
    lock(c);
    const bool has_memory =
        !c->reserved.memory || c->reserved.memory + room.memory <= c->memory_max;
    const bool is_paid =
        c->now_us - c->download_us >= c->download_bytes * 1000000 / bytes_per_second;
    const bool may = (!room.memory || (has_memory && is_paid)) &&
                     (!room.disk || make_room(c, room.disk, is_wanted));
    if (may) {
        c->reserved.disk += room.disk;
        c->reserved.memory += room.memory;
    }
    if (may && room.memory) {
        c->download_us = c->now_us;
        c->download_bytes = (int64_t)room.memory;
    }
    unlock(c);
    return may;
}

void rw_cold_cache_release(struct rw_cold_cache *c, struct rw_cold_room room)
{
    lock(c);
    c->reserved.disk -= room.disk;
    c->reserved.memory -= room.memory;
    unlock(c);
}

bool rw_cold_cache_begin_unpacking(struct rw_cold_cache *c)
{
    lock(c);
    const bool may = c->unpackers_left > 0;
    c->unpackers_left -= may;
    unlock(c);
    return may;
}

void rw_cold_cache_end_unpacking(struct rw_cold_cache *c)
{
    lock(c);
    c->unpackers_left++;
    unlock(c);
}

/* The directory is made when it is needed, also after somebody has deleted it. */
static int write_file(const struct rw_cold_cache *c, int64_t number, struct rw_slice bytes)
{
    const unsigned flags = RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC;
    struct rw_vfs *vfs = c->env->vfs;
    struct rw_file *file = NULL;
    struct rw_path path;
    int rc = rw_path_of(&path, c->dir.s, number, "", NULL);
    if (rc == RW_OK && (rc = rw_vfs_open(vfs, path.s, flags, &file)) == RW_E_NOT_FOUND &&
        ((rc = vfs->ops->mkdir(vfs, c->dir.s)) == RW_OK || rc == RW_E_EXISTS))
        rc = rw_vfs_open(vfs, path.s, flags, &file);
    if (rc == RW_OK)
        rc = rw_file_write_at(file, 0, bytes.p, bytes.n);
    rw_file_close(file);
    return rc;
}

/* A reader loads again whatever it cannot read. On a disk that takes writes and fails reads it
 * would do so without end, so the load has to fail. */
static int read_back(struct rw_cold_cache *c, const struct entry *e)
{
    struct rw_buf bytes = {0};
    const int rc = read_file(c, e, &bytes, NULL);
    rw_buf_deinit(&bytes);
    lock(c);
    c->is_doubted = rc != RW_OK;
    unlock(c);
    return rc;
}

int rw_cold_cache_keep(struct rw_cold_cache *c, const struct rw_cold_key *key,
                       struct rw_cold_piece piece, struct rw_slice bytes, bool is_wanted,
                       struct rw_cold_room *reserved)
{
    const uint64_t space = space_of(bytes.n);
    const uint64_t covered = space < reserved->disk ? space : reserved->disk;
    struct entry *e = rw_alloc(sizeof(*e));
    if (!e)
        return RW_E_NOMEM;
    *e = (struct entry){piece, .size = bytes.n, .crc = rw_crc32c(0, bytes.p, bytes.n),
                        .is_wanted = is_wanted};
    reserved->disk -= covered;
    lock(c);
    e->number = c->next_number++;
    c->reserved.disk += space - covered;
    /* A block has reserved about its size, and is kept even if that was too little. */
    const bool is_kept = make_room(c, 0, true) || is_wanted || piece.from != RW_COLD_HEAD;
    const bool is_doubted = c->is_doubted;
    unlock(c);
    rw_cold_cache_sweep(c);
    int rc = is_kept ? write_file(c, e->number, bytes) : RW_OK;
    if (rc == RW_OK && is_kept && is_doubted)
        rc = read_back(c, e);
    lock(c);
    c->reserved.disk -= space;
    const bool is_spare =
        !is_kept || rc || find_entry(c, key, piece.from) || (rc = add_entry(c, key, e));
    if (is_spare)
        rw_list_push(&c->doomed, &e->link);
    unlock(c);
    if (is_spare)
        rw_cold_cache_sweep(c);
    return rc;
}

/* ---- giving up ---- */

void rw_cold_cache_forget(struct rw_cold_cache *c, struct rw_uuid topic_id, int32_t partition,
                          int64_t below)
{
    lock(c);
    for (int shelf = 0; shelf < SHELVES; shelf++)
        RW_LIST_EACH_SAFE (it, next, &c->shelves[shelf]) {
            struct entry *e = RW_CONTAINER(it, struct entry, link);
            if (is_of(e->object, topic_id, partition) && e->object->key.name.to <= below)
                doom(c, e);
        }
    unlock(c);
}

void rw_cold_cache_squeeze(struct rw_cold_cache *c)
{
    lock(c);
    c->squeezed_until_us = c->now_us + SQUEEZED_US;
    (void)make_room(c, 0, true);
    unlock(c);
}

void rw_cold_cache_sweep(struct rw_cold_cache *c)
{
    for (;;) {
        lock(c);
        struct rw_link *it = rw_list_pop(&c->doomed);
        unlock(c);
        if (!it)
            return;
        struct entry *e = RW_CONTAINER(it, struct entry, link);
        struct rw_path path;
        if (rw_path_of(&path, c->dir.s, e->number, "", NULL) == RW_OK)
            (void)c->env->vfs->ops->unlink(c->env->vfs, path.s);
        rw_free(e);
    }
}

uint64_t rw_cold_cache_bytes(struct rw_cold_cache *c)
{
    lock(c);
    const uint64_t bytes = bytes_kept(c);
    unlock(c);
    return bytes;
}

uint64_t rw_cold_cache_memory(struct rw_cold_cache *c)
{
    lock(c);
    const uint64_t bytes = c->reserved.memory;
    unlock(c);
    return bytes;
}

/* ---- new and free ---- */

static int remove_file(void *arg, const char *name)
{
    const struct rw_cold_cache *c = arg;
    struct rw_path path;
    if (rw_path_join(&path, c->dir.s, name, NULL) == RW_OK)
        (void)c->env->vfs->ops->unlink(c->env->vfs, path.s);
    return RW_OK;
}

static void remove_dir(struct rw_cold_cache *c)
{
    struct rw_vfs *vfs = c->env->vfs;
    if (vfs->ops->list(vfs, c->dir.s, remove_file, c) == RW_OK)
        (void)vfs->ops->rmdir(vfs, c->dir.s);
}

struct rw_cold_cache *rw_cold_cache_new(const struct rw_env *env, const char *data_dir,
                                        uint64_t capacity, uint64_t memory_max, int unpackers_max)
{
    struct rw_cold_cache *c = rw_alloc(sizeof(*c));
    if (!c)
        return NULL;
    *c = (struct rw_cold_cache){.env = env,
                                .capacity = capacity,
                                .memory_max = memory_max,
                                .unpackers_left = unpackers_max};
    if (rw_path_join(&c->dir, data_dir, RW_COLD_CACHE_NAME, NULL) ||
        env->sync->mutex_new(env->sync, &c->mutex)) {
        rw_free(c);
        return NULL;
    }
    for (int shelf = 0; shelf < SHELVES; shelf++)
        rw_list_init(&c->shelves[shelf]);
    rw_list_init(&c->doomed);
    remove_dir(c);
    return c;
}

void rw_cold_cache_free(struct rw_cold_cache *c)
{
    if (!c)
        return;
    for (enum shelf shelf = 0; shelf < SHELVES; shelf++)
        while (oldest(c, shelf))
            doom(c, oldest(c, shelf));
    rw_cold_cache_sweep(c);
    remove_dir(c);
    rw_map_deinit(&c->objects);
    c->env->sync->mutex_free(c->env->sync, c->mutex);
    rw_free(c);
}
