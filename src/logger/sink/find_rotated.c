/*
 * Finds a log that was moved, by its inode, and a copy of a log, by its contents.
 *
 * Names, sizes and times only select candidates for the copy: logrotate renames all older files in
 * the same run, and the next folder may hold another log of the same name.
 */
#include "logger/sink/find_rotated.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/mem.h"
#include "base/text.h"
#include "logger/sink/rotated.h"
#include "os/ticks.h"

enum { GZIP_LEAST = 18, FOLDERS_MAX = 256, LOOKS = 4 };
#define FRESH_NS     60000000000ll   /* from a copy's last change until we look for it */
#define STAMP_LAG_NS 1000000000ll    /* of a file's times behind the clock */
#define COPY_MAX_NS  3600000000000ll /* from its creation to its last change */

/* One folder. True: found, no other need be looked at. */
typedef bool look_fn(void *arg, const struct rw_os_folder *folder);

static bool below(const struct rw_os_folder *top, int64_t since_ns, look_fn *look, void *arg)
{
    struct rw_os_listing l;
    if (rw_os_folder_list(top, "", true, &l))
        return false;
    bool found = false;
    for (size_t i = 0, opened = 0; i < l.n && opened < FOLDERS_MAX && !found; i++) {
        struct rw_os_folder folder;
        if (l.files[i].device != top->device || l.files[i].changed_ns < since_ns ||
            rw_os_folder_open(top, l.files[i].name, &folder))
            continue;
        opened++;
        found = look(arg, &folder);
        rw_os_folder_close(&folder);
    }
    rw_os_listing_free(&l);
    return found;
}

/* The folder, then those below and beside it that have changed since `since_ns`. */
static bool look_around(const struct rw_os_folder *folder, int64_t since_ns, look_fn *look,
                        void *arg)
{
    struct rw_os_folder up;
    if (look(arg, folder) || below(folder, since_ns, look, arg))
        return true;
    if (rw_os_folder_open(folder, "..", &up))
        return false;
    bool top = up.device == up.root_device && up.inode == up.root_inode;
    bool found = !top && below(&up, since_ns, look, arg);
    rw_os_folder_close(&up);
    return found;
}

/* ---- moved ---- */

struct moved {
    uint64_t device, inode;
    uint64_t folder_device; /* in an overlay file system, folders have another than their files */
    struct rw_os_append file;
    int rc;
};

static bool look_for_moved(void *arg, const struct rw_os_folder *folder)
{
    struct moved *m = arg;
    struct rw_os_listing l;
    if (folder->device != m->folder_device || rw_os_folder_list(folder, "", false, &l))
        return false;
    for (size_t i = 0; i < l.n && m->rc == RW_E_NOT_FOUND; i++)
        if (l.files[i].device == m->device && l.files[i].inode == m->inode)
            m->rc = rw_os_append_open_in(folder, l.files[i].name, NULL, &m->file);
    rw_os_listing_free(&l);
    return m->rc != RW_E_NOT_FOUND;
}

int rw_lg_open_moved(const struct rw_os_folder *folder, uint64_t device, uint64_t inode,
                     struct rw_os_append *ret_file)
{
    struct moved m = {device, inode, folder->device, .rc = RW_E_NOT_FOUND};
    (void)look_around(folder, 0, look_for_moved, &m);
    if (!m.rc)
        *ret_file = m.file;
    return m.rc;
}

/* ---- copied ---- */

struct copy_search {
    const char *name;
    const struct rw_lg_recent *recent;
    const struct rw_os_append *live; /* NULL: the log was truncated */
    int64_t since_ns;
    uint64_t bytes;  /* of the copy that was found */
    bool unverified; /* a candidate could not be compared */
};

static size_t stem_length(const char *log)
{
    const char *dot = strrchr(log, '.');
    return dot && dot > log ? (size_t)(dot - log) : strlen(log);
}

/* app.log.1, app.log-20261123.gz, app-20261123.log.gz of app.log; not app-errors.log, and not what
 * we have rotated ourselves. */
static bool is_rotated(const struct rw_os_folder *folder, const struct rw_os_listed *e,
                       const char *log)
{
    const char *name = e->name;
    struct rw_lg_rotated own;
    size_t n = strlen(log), stem = stem_length(log);
    if (strncmp(name, log, n) == 0)
        name += n;
    else if (strncmp(name, log, stem) == 0)
        name += stem;
    else
        return false;
    return (*name == '.' || *name == '-' || *name == '_') && rw_text_is_digit(name[1]) &&
           !rw_lg_is_rotated(folder, e, &own);
}

static bool starts_with(const struct rw_os_append *f, const char *magic)
{
    struct rw_lg_sample sample = {.end = strlen(magic), .n = strlen(magic)};
    memcpy(sample.bytes, magic, sample.n);
    return rw_lg_sample_is_in(&sample, f);
}

/* xz, zstd, bzip2 or lz4, from logrotate's compresscmd. */
static bool has_other_compression(const struct rw_os_append *f)
{
    return starts_with(f, "\3757zXZ") || starts_with(f, "\x28\xb5\x2f\xfd") ||
           starts_with(f, "BZh") || starts_with(f, "\x04\x22\x4d\x18");
}

/* A gzip file ends with the low 32 bits of its original size (RFC 1952, ISIZE). The answer is the
 * size with these bits that is closest to `near`. */
static bool gzip_size(const struct rw_os_append *f, uint64_t size, uint64_t near,
                      uint64_t *ret_size)
{
    unsigned char tail[4];
    size_t n;
    if (size < GZIP_LEAST || rw_os_append_read(f, size - 4, (char *)tail, 4, &n) || n != 4)
        return false;
    uint32_t low =
        tail[0] | (uint32_t)tail[1] << 8 | (uint32_t)tail[2] << 16 | (uint32_t)tail[3] << 24;
    int64_t closest = (int64_t)near + (int32_t)(low - (uint32_t)near);
    *ret_size = closest < 0 ? low : (uint64_t)closest;
    return true;
}

static bool is_pending_copy(const struct copy_search *c, const struct rw_os_append *f)
{
    struct rw_lg_sample sample = {.end = c->bytes};
    size_t want = c->bytes < RW_LG_SAMPLE ? (size_t)c->bytes : RW_LG_SAMPLE;
    if (!want) /* just begun, and will get everything; or finished while the log was empty */
        return rw_lg_recent_start(c->recent) == 0;
    return rw_os_append_read(f, c->bytes - want, sample.bytes, want, &sample.n) == RW_OK &&
           sample.n == want && rw_lg_sample_is_in(&sample, c->live);
}

static bool is_finished_copy(struct copy_search *c, const struct rw_os_listed *e,
                             struct rw_os_append *f)
{
    struct rw_lg_sample sample;
    char there[RW_LG_SAMPLE];
    bool gzip = starts_with(f, "\x1f\x8b");
    if (gzip && !gzip_size(f, c->bytes, rw_lg_recent_end(c->recent), &c->bytes))
        return false;
    if (has_other_compression(f) || !rw_lg_recent_sample(c->recent, c->bytes, &sample)) {
        c->unverified = true;
        return false;
    }
    if (!gzip)
        return rw_lg_sample_is_in(&sample, f);
    /* Older archives were only renamed, and unpacking them all would take long. */
    int rc = e->modified_ns < c->since_ns
                 ? RW_E_NOT_FOUND
                 : rw_lg_gunzip_at(f, sample.end - sample.n, there, sample.n);
    c->unverified |= rc != RW_OK;
    return !rc && memcmp(there, sample.bytes, sample.n) == 0;
}

/* NAME.gz is incomplete while NAME exists. */
static bool is_being_compressed(const struct rw_os_listing *l, const char *name)
{
    size_t stem = stem_length(name);
    if (strcmp(name + stem, ".gz") != 0)
        return false;
    for (size_t i = 0; i < l->n; i++)
        if (strncmp(l->files[i].name, name, stem) == 0 && !l->files[i].name[stem])
            return true;
    return false;
}

static int newest_first(const void *a, const void *b)
{
    const struct rw_os_listed *x = a, *y = b;
    if (x->modified_ns == y->modified_ns)
        return (x->changed_ns < y->changed_ns) - (x->changed_ns > y->changed_ns);
    return (x->modified_ns < y->modified_ns) - (x->modified_ns > y->modified_ns);
}

/* The files that may be the log or its copies. */
static int list_candidates(const struct rw_os_folder *folder, const char *log,
                           struct rw_os_listing *ret_listing)
{
    char stem[RW_OS_NAME] = "";
    memcpy(stem, log, stem_length(log));
    int rc = rw_os_folder_list(folder, stem, false, ret_listing);
    if (!rc && ret_listing->n)
        qsort(ret_listing->files, ret_listing->n, sizeof(*ret_listing->files), newest_first);
    return rc;
}

static bool look_for_copy(void *arg, const struct rw_os_folder *folder)
{
    struct copy_search *c = arg;
    struct rw_os_listing l;
    bool found = false;
    if (list_candidates(folder, c->name, &l))
        return false;
    for (size_t i = 0; i < l.n && !found; i++) {
        const struct rw_os_listed *e = &l.files[i];
        struct rw_os_append f;
        if (e->changed_ns < c->since_ns || !is_rotated(folder, e, c->name) ||
            is_being_compressed(&l, e->name) || rw_os_append_open_in(folder, e->name, NULL, &f))
            continue;
        if (rw_os_append_size(&f, &c->bytes, NULL) == RW_OK)
            found = c->live ? is_pending_copy(c, &f) : is_finished_copy(c, e, &f);
        rw_os_append_close(&f);
    }
    rw_os_listing_free(&l);
    return found;
}

static bool find_copy(const struct rw_lg_log *log, struct copy_search *c, uint64_t *ret_bytes)
{
    c->name = log->name;
    if (log->folder.fd < 0 ||
        !look_around(&log->folder, c->since_ns - COPY_MAX_NS, look_for_copy, c))
        return false;
    *ret_bytes = c->bytes;
    return true;
}

bool rw_lg_find_finished_copy(const struct rw_lg_log *log, const struct rw_lg_recent *recent,
                              uint64_t *ret_bytes)
{
    struct copy_search c = {.recent = recent, .since_ns = rw_os_wall_ns() - FRESH_NS};
    /* A look misses a copy that is renamed or compressed at that moment. */
    for (int i = 0; i < LOOKS; i++)
        if (find_copy(log, &c, ret_bytes))
            return true;
    if (c.unverified) /* better twice than never: all that is kept is written again */
        *ret_bytes = 0;
    return c.unverified;
}

bool rw_lg_find_pending_copy(const struct rw_lg_log *log, const struct rw_lg_recent *recent,
                             const struct rw_os_append *live, int64_t within_ms,
                             uint64_t *ret_bytes)
{
    struct copy_search c = {
        .recent = recent, .live = live, .since_ns = rw_os_wall_ns() - within_ms * 1000000};
    return find_copy(log, &c, ret_bytes);
}

/* ---- moved, then copied ---- */

struct late_search {
    const struct rw_lg_late_write *write;
    int64_t since_ns;
    char moved_to[RW_OS_NAME];
    uint64_t log_bytes;
    uint64_t found_bytes;
};

static bool is_same_file(const struct rw_os_listed *e, const struct rw_os_append *f)
{
    return e->device == f->device && e->inode == f->inode;
}

static bool is_named(const char *name, const char *base, const char *suffix)
{
    size_t n = strlen(base);
    return strncmp(name, base, n) == 0 && strcmp(name + n, suffix) == 0;
}

/* renamecopy copies LOG.tmp to the rotated name; compress copies NAME to NAME.gz. */
static bool is_growing_copy(const struct late_search *s, const struct rw_os_folder *folder,
                            const struct rw_os_listed *e)
{
    const char *log = s->write->log->name;
    if (is_named(s->moved_to, log, ".tmp"))
        return is_rotated(folder, e, log) && e->modified_ns >= s->since_ns;
    return is_named(e->name, s->moved_to, ".gz");
}

static bool look_for_growing_copy(void *arg, const struct rw_os_folder *folder)
{
    struct late_search *s = arg;
    struct rw_os_listing l;
    bool found = false;
    if (list_candidates(folder, s->write->log->name, &l))
        return false;
    for (size_t i = 0; i < l.n; i++)
        if (is_same_file(&l.files[i], s->write->file))
            snprintf(s->moved_to, sizeof(s->moved_to), "%s", l.files[i].name);
    for (size_t i = 0; i < l.n && !found; i++) {
        found = is_growing_copy(s, folder, &l.files[i]);
        s->found_bytes = l.files[i].size;
    }
    rw_os_listing_free(&l);
    return found;
}

static bool search_around(struct late_search *s, look_fn *look)
{
    const struct rw_os_folder *folder = &s->write->log->folder;
    s->since_ns = s->write->moved_after_ns - STAMP_LAG_NS;
    return folder->fd >= 0 && look_around(folder, s->since_ns, look, s);
}

bool rw_lg_find_growing_copy(const struct rw_lg_late_write *w, uint64_t *ret_bytes)
{
    struct late_search s = {.write = w};
    if (!search_around(&s, look_for_growing_copy))
        return false;
    *ret_bytes = s.found_bytes;
    return true;
}

static size_t common_lines(const char *a, const char *b, size_t n)
{
    size_t bytes = 0;
    for (size_t i = 0; i < n && a[i] == b[i]; i++)
        if (a[i] == '\n')
            bytes = i + 1;
    return bytes;
}

/* False: by its size this is no copy of the moved log, or it can not be read. */
static bool compare_with_write(struct late_search *s, struct rw_os_append *copy)
{
    const struct rw_lg_late_write *w = s->write;
    bool gzip = starts_with(copy, "\x1f\x8b");
    uint64_t size;
    if (rw_os_append_size(copy, &size, NULL) || size == 0 ||
        (gzip && !gzip_size(copy, size, w->offset, &size)) || size < w->offset ||
        size > s->log_bytes)
        return false;
    size_t n = size - w->offset < w->n ? (size_t)(size - w->offset) : w->n;
    if (n == 0)
        return true;
    char *there = rw_alloc(n);
    if (!there)
        return false;
    int rc = gzip ? rw_lg_gunzip_at(copy, w->offset, there, n)
                  : rw_os_append_read(copy, w->offset, there, n, &n);
    if (!rc)
        s->found_bytes = common_lines(w->text, there, n);
    rw_free(there);
    return !rc;
}

/* The newest that fits decides: an older archive may have the same lines. */
static bool look_for_copied_lines(void *arg, const struct rw_os_folder *folder)
{
    struct late_search *s = arg;
    const char *log = s->write->log->name;
    struct rw_os_listing l;
    bool found = false;
    if (list_candidates(folder, log, &l))
        return false;
    for (size_t i = 0; i < l.n && !found; i++) {
        const struct rw_os_listed *e = &l.files[i];
        struct rw_os_append copy;
        if (e->changed_ns < s->since_ns || !is_rotated(folder, e, log) ||
            is_same_file(e, s->write->file) || rw_os_append_open_in(folder, e->name, NULL, &copy))
            continue;
        found = compare_with_write(s, &copy);
        rw_os_append_close(&copy);
    }
    rw_os_listing_free(&l);
    return found;
}

size_t rw_lg_find_copied_lines(const struct rw_lg_late_write *w, uint64_t log_bytes)
{
    struct late_search s = {.write = w, .log_bytes = log_bytes};
    for (int i = 0; i < LOOKS && !s.found_bytes; i++)
        (void)search_around(&s, look_for_copied_lines);
    return (size_t)s.found_bytes;
}
