/*
 * Lays out, creates and validates the shared file. No logging call waits for this, except to get
 * more pages for its ring.
 */
#include "logger/shared_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "env/env.h"
#include "logger/claim.h"
#include "os/os.h"

enum { HEADER = 4096, PAGE_MAX = 1024 * 1024, OLDEST_VERSION = 3 };

static uint64_t pages(uint64_t page, uint64_t n)
{
    return (n + page - 1) / page * page;
}

/* Where everything lies, from the sizes and that of a page alone: the finder computes it again to
 * check a file. */
static void lay_out(struct rw_lg_shared *h, uint64_t page)
{
    h->controls_at = page;
    h->loggers_at = h->controls_at + pages(page, (uint64_t)h->rings * RW_LG_RING_CONTROL);
    h->dictionary_at = h->loggers_at + pages(page, (uint64_t)RW_LG_LOGGERS * RW_LG_NAME);
    h->journal_at = h->dictionary_at + pages(page, h->dictionary_bytes);
    h->rings_at = h->journal_at + pages(page, h->journal_bytes);
    h->file_bytes = h->rings_at + h->rings * pages(page, h->ring_bytes);
}

uint64_t rw_lg_ring_at(const struct rw_lg_shared *h, unsigned i)
{
    return h->rings_at + i * pages(h->controls_at, h->ring_bytes);
}

static void set_up_rings(struct rw_lg_map *m)
{
    struct rw_lg_shared *h = rw_lg_header(m);
    for (unsigned i = 0; i < h->rings; i++) {
        struct rw_lg_ring *r = rw_lg_ring(m, i);
        r->index = (uint16_t)i;
        r->bytes = h->ring_bytes;
        r->data = m->mem.p + rw_lg_ring_at(h, i);
    }
}

static int path_of(char *ret, size_t size, const char *dir, const char *name, uint32_t pid,
                   uint32_t n)
{
    int written = snprintf(ret, size, "%s/%s.%u.%u.rings", dir, name, pid, n);
    return written < 0 || (size_t)written >= size ? RW_E_TOO_BIG : RW_OK;
}

static struct rw_lg_shared header_of(const struct rw_lg_shape *shape, uint32_t pid)
{
    struct rw_lg_shared h = {.magic = RW_LG_MAGIC,
                             .version = RW_LG_VERSION,
                             .pid = pid,
                             .ring_bytes = shape->ring_bytes,
                             .journal_bytes = shape->journal_bytes,
                             .dictionary_bytes = shape->dictionary_bytes,
                             .rings = shape->rings,
                             .dictionary_used = 8, /* 0 is no call site */
                             .rings_used = 1};
    snprintf(h.name, sizeof(h.name), "%s", shape->name);
    uint64_t page = shape->page_bytes ? shape->page_bytes : rw_os_page_bytes();
    lay_out(&h, page > HEADER ? page : HEADER);
    return h;
}

/* A name that nobody has: processes come and go with the same id, in containers too. */
int rw_lg_map_reserve(const struct rw_lg_shape *shape, uint32_t pid, struct rw_lg_map *ret_map)
{
    uint64_t bytes = header_of(shape, pid).file_bytes;
    struct rw_lg_map m = {.path = ""};
    int rc = shape->dir ? RW_E_EXISTS : rw_os_shared_create(NULL, bytes, &m.mem);
    for (uint32_t n = 0; rc == RW_E_EXISTS && n < 1000; n++) {
        rc = path_of(m.path, sizeof(m.path), shape->dir, shape->name, pid, n);
        if (!rc)
            rc = rw_os_shared_create(m.path, bytes, &m.mem);
        m.number = (uint64_t)pid << 32 | (n + 1);
    }
    if (!rc)
        *ret_map = m;
    return rc;
}

int rw_lg_map_begin(const struct rw_lg_shape *shape, uint32_t pid, struct rw_lg_map *m)
{
    struct rw_lg_shared h = header_of(shape, pid);
    if (!rw_os_shared_populate(&m->mem, 0, h.dictionary_at))
        return RW_E_FULL;
    h.number = m->number;
    memcpy(m->mem.p, &h, sizeof(h));
    set_up_rings(m);
    return RW_OK;
}

int rw_lg_map_new(const struct rw_lg_shape *shape, uint32_t pid, struct rw_lg_map *ret_map,
                  struct rw_err *ret_err)
{
    const char *where = shape->dir ? shape->dir : "memory";
    struct rw_lg_map m;
    int rc = rw_lg_map_reserve(shape, pid, &m);
    if (rc)
        return rw_err_set(ret_err, rc, "the file of the rings in %s: %s", where, rw_code_text(rc));
    rc = rw_lg_map_begin(shape, pid, &m);
    if (rc) {
        rw_lg_map_unlink(&m);
        rw_lg_map_free(&m);
        return rw_err_set(ret_err, rc, "no room for the rings in %s", where);
    }
    *ret_map = m;
    return RW_OK;
}

static bool test_file(const char *dir, const char *name, uint64_t number,
                      bool (*test)(const char *path))
{
    char path[sizeof(((struct rw_lg_map *)NULL)->path)];
    return number &&
           path_of(path, sizeof(path), dir, name, (uint32_t)(number >> 32), (uint32_t)number - 1) ==
               RW_OK &&
           test(path);
}

bool rw_lg_map_lives(const char *dir, const char *name, uint64_t number)
{
    return test_file(dir, name, number, rw_os_shared_is_owned);
}

bool rw_lg_map_is_out_of_reach(const char *dir, const char *name, uint64_t number)
{
    return test_file(dir, name, number, rw_os_shared_is_out_of_reach);
}

bool rw_lg_map_has_number(const struct rw_lg_map *m, uint64_t number)
{
    char end[32];
    size_t all = strlen(m->path);
    size_t n = (size_t)snprintf(end, sizeof(end), ".%u.%u.rings", (uint32_t)(number >> 32),
                                (uint32_t)number - 1);
    return number && all > n && strcmp(m->path + all - n, end) == 0;
}

/* A file that lies there may be anything. */
static bool makes_sense(const struct rw_lg_shared *h, size_t bytes)
{
    if (memcmp(h->magic, RW_LG_MAGIC, sizeof(h->magic)) != 0)
        return false;
    uint64_t page = h->controls_at;
    if (page < HEADER || page > PAGE_MAX || (page & (page - 1)))
        return false;
    if (h->rings < 1 || h->rings > UINT16_MAX || h->ring_bytes < HEADER ||
        h->journal_bytes < HEADER || (h->ring_bytes & (h->ring_bytes - 1)) ||
        (h->journal_bytes & (h->journal_bytes - 1)) || h->ring_bytes > bytes ||
        h->journal_bytes > bytes || h->dictionary_bytes > bytes)
        return false;
    struct rw_lg_shared again = *h;
    lay_out(&again, page);
    return again.file_bytes == h->file_bytes && h->file_bytes == bytes &&
           again.rings_at == h->rings_at && again.loggers_at == h->loggers_at &&
           again.dictionary_at == h->dictionary_at && again.journal_at == h->journal_at &&
           h->loggers <= RW_LG_LOGGERS && h->dictionary_used <= h->dictionary_bytes &&
           h->rings_used <= h->rings && memchr(h->name, 0, sizeof(h->name));
}

/* Whether this version can read what is mapped, with words. */
static int check_header(struct rw_lg_map *m, const char *path, struct rw_err *ret_err)
{
    struct rw_lg_shared *h = rw_lg_header(m);
    uint32_t version = h->version;
    if (memcmp(h->magic, RW_LG_MAGIC, sizeof(h->magic)) == 0 &&
        (version < OLDEST_VERSION || version > RW_LG_VERSION))
        return rw_err_set(ret_err, RW_E_UNSUPPORTED,
                          "%s: rings of format %u, this is %u; the version of Rollway that wrote "
                          "them can read them",
                          path, version, RW_LG_VERSION);
    if (!makes_sense(h, m->mem.n))
        return rw_err_set(ret_err, RW_E_CORRUPT, "%s: not a file of rings, or damaged", path);
    if (version == OLDEST_VERSION)
        h->rings_used = h->rings;
    return RW_OK;
}

static int map_found(const char *path, bool copy, struct rw_lg_map *ret_map, struct rw_err *ret_err)
{
    struct rw_lg_map m;
    if (snprintf(m.path, sizeof(m.path), "%s", path) >= (int)sizeof(m.path))
        return rw_err_set(ret_err, RW_E_TOO_BIG, "%s: the path is too long", path);
    int rc =
        copy ? rw_os_shared_copy(path, HEADER, &m.mem) : rw_os_shared_open(path, HEADER, &m.mem);
    if (rc == RW_E_LOCKED)
        return rw_err_set(ret_err, rc, "%s: its process is alive", path);
    if (rc == RW_E_SHORT)
        return rw_err_set(ret_err, RW_E_CORRUPT, "%s: not a file of rings, or damaged", path);
    if (rc)
        return rw_err_set(ret_err, rc, "%s: %s", path, rw_code_text(rc));
    rc = check_header(&m, path, ret_err);
    if (rc) {
        rw_os_shared_close(&m.mem);
        return rc;
    }
    rw_lg_claim_apply(&m, path);
    if (copy)
        m.path[0] = 0;
    *ret_map = m;
    return RW_OK;
}

int rw_lg_map_open(const char *path, struct rw_lg_map *ret_map, struct rw_err *ret_err)
{
    return map_found(path, false, ret_map, ret_err);
}

int rw_lg_map_copy(const char *path, struct rw_lg_map *ret_map, struct rw_err *ret_err)
{
    return map_found(path, true, ret_map, ret_err);
}

int rw_lg_map_attach(const char *path, struct rw_lg_map *ret_map, struct rw_lg_shared **ret_live)
{
    struct rw_lg_map m;
    void *live;
    if (snprintf(m.path, sizeof(m.path), "%s", path) >= (int)sizeof(m.path))
        return RW_E_TOO_BIG;
    int rc = rw_os_shared_attach(path, HEADER, &m.mem, &live);
    if (rc)
        return rc;
    rc = check_header(&m, path, NULL);
    if (rc) {
        rw_lg_map_detach(&m, live);
        return rc;
    }
    *ret_map = m;
    *ret_live = live;
    return RW_OK;
}

int rw_lg_map_inherit(const struct rw_lg_shared *view, struct rw_lg_map *ret_map)
{
    struct rw_lg_map m = {.path = ""};
    int rc = rw_os_shared_widen_view(view, view->file_bytes, &m.mem);
    if (rc)
        return rc;
    rc = check_header(&m, "", NULL);
    if (rc)
        rw_lg_map_free(&m);
    else
        *ret_map = m;
    return rc;
}

void rw_lg_map_detach(struct rw_lg_map *m, struct rw_lg_shared *live)
{
    rw_os_shared_detach(&m->mem, live);
}

void rw_lg_map_unlink(struct rw_lg_map *m)
{
    if (m->path[0] && rw_os_env()->vfs->ops->unlink(rw_os_env()->vfs, m->path) == RW_OK)
        rw_lg_claim_remove(m->path);
    m->path[0] = 0;
}

void rw_lg_map_free(struct rw_lg_map *m)
{
    rw_os_shared_close(&m->mem);
}

void rw_lg_map_retire(struct rw_lg_map *m)
{
    const struct rw_lg_shared *h = rw_lg_header(m);
    rw_os_shared_withdraw(&m->mem, h->controls_at + (size_t)h->rings_used * RW_LG_RING_CONTROL);
}

bool rw_lg_ring_populate(struct rw_lg_map *m, struct rw_lg_ring *r, uint64_t bytes)
{
    if (bytes <= r->there)
        return true;
    uint64_t at = rw_lg_ring_at(rw_lg_header(m), r->index) + r->there;
    const int saved = errno; /* of the program, whose logging call this is */
    const bool has_pages = rw_os_shared_populate(&m->mem, at, bytes - r->there);
    errno = saved;
    if (has_pages)
        r->there = bytes;
    return has_pages;
}
