/* The tables of logs and trails, and what can happen to a trail. */
#include <stdlib.h>
#include "base/mem.h"
#include "collect/engine/collect.h"
#include "log/format/path.h"
#include "base/out_of_memory.h"

void rw_collect_fail(struct rw_collector *c, int rc)
{
    c->failure = c->failure ? c->failure : rc;
}

void rw_collect_note(const struct rw_collector *c, const char *format, ...)
{
    char text[1000];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    c->o.note(c->o.arg, text);
}

int rw_collect_give_up(struct rw_collector *c, int code, const char *hint, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(c->o.err->text, sizeof(c->o.err->text), format, args);
    va_end(args);
    snprintf(c->o.err->hint, sizeof(c->o.err->hint), "%s", hint ? hint : "");
    return code;
}

static bool is_any(const void *item, const void *key)
{
    (void)item;
    (void)key;
    return true;
}

bool rw_collect_has_hash(const struct rw_map *map, uint64_t hash)
{
    return rw_map_get(map, hash, is_any, NULL);
}

bool rw_collect_tell(struct rw_collector *c, const char *format, ...)
{
    enum { TOLD_MAX = 100000 };
    char text[1000];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    const uint64_t hash = rw_hash_str(rw_str(text));
    if (rw_collect_has_hash(&c->told, hash))
        return false;
    if (c->told.n == TOLD_MAX)
        rw_map_deinit(&c->told);
    rw_collect_fail(c, rw_map_put(&c->told, hash, c));
    c->o.note(c->o.arg, text);
    return true;
}

/* ---- logs ---- */

static bool is_log(const void *item, const void *path)
{
    return !strcmp(((const struct rw_collect_log *)item)->path, path);
}

struct rw_collect_log *rw_collect_find_log(struct rw_collector *c, const char *path)
{
    return rw_map_get(&c->logs, rw_hash_str(rw_str(path)), is_log, path);
}

void rw_collect_log_deinit(struct rw_collect_log *log)
{
    rw_free(log->path);
    rw_free(log->label);
    rw_buf_deinit(&log->labels);
    rw_collect_context_deinit(&log->context);
}

struct rw_collect_log *rw_collect_add_log(struct rw_collector *c, const char *path,
                                          const char *label)
{
    struct rw_collect_log *log = rw_zalloc(sizeof(*log));
    log->path = rw_strdup(path);
    log->label = rw_strdup(label);
    rw_assert_allocated(rw_map_put(&c->logs, rw_hash_str(rw_str(path)), log));
    return log;
}

void rw_collect_drop_empty_logs(struct rw_collector *c)
{
    struct rw_collect_log *log;
    for (size_t at = 0; (log = rw_map_next(&c->logs, &at));) {
        if (log->n_trails > 0)
            continue;
        rw_map_remove(&c->logs, rw_hash_str(rw_str(log->path)), log);
        rw_collect_log_deinit(log);
        rw_free(log);
        at--; /* another may have moved into its slot */
    }
}

/* ---- trails ---- */

struct identity {
    const struct rw_collect_file *file;
    uint64_t device;
    bool trusts_open; /* the inode of an open file is no other's, whatever its time of birth says */
};

static uint64_t hash_of(uint64_t inode)
{
    return rw_hash(&inode, sizeof(inode));
}

static bool is_same_incarnation(const struct rw_collect_file *a, const struct rw_collect_file *b)
{
    return a->born_ns == b->born_ns &&
           (!a->generation || !b->generation || a->generation == b->generation);
}

/* Device numbers may change when the machine starts, so they are not stored. */
static bool is_trail(const void *item, const void *key)
{
    const struct rw_collect_trail *t = item;
    const struct identity *id = key;
    return t->at.file.inode == id->file->inode &&
           (is_same_incarnation(&t->at.file, id->file) ||
            (id->trusts_open && t->content.is_open &&
             rw_collect_content_is_on_overlay(&t->content))) &&
           (!t->device || t->device == id->device);
}

/* 0 if the path cannot be opened, or has another inode by now. Reading it reports that. */
static uint32_t generation_at(const char *path, uint64_t inode)
{
    struct rw_collect_content content;
    struct rw_collect_file file;
    uint64_t device;
    if (rw_collect_content_open(&content, path, 0))
        return 0;
    const bool is_same =
        rw_collect_stat(content.fd, "", &file, &device) == RW_OK && file.inode == inode;
    const uint32_t generation = is_same ? rw_collect_content_generation(&content) : 0;
    rw_collect_content_close(&content);
    return generation;
}

struct rw_collect_trail *rw_collect_find_trail(struct rw_collector *c, const char *path,
                                               struct rw_collect_file *file, uint64_t device)
{
    const struct identity id = {file, device, true};
    struct rw_collect_trail *t = rw_map_get(&c->inodes, hash_of(file->inode), is_trail, &id);
    if (!t || file->born_ns)
        return t;
    /* The inode of an open file is not reused. */
    const uint32_t known = t->at.file.generation;
    const uint32_t found = known && !t->content.is_open ? generation_at(path, file->inode) : 0;
    file->generation = found ? found : known;
    return rw_map_get(&c->inodes, hash_of(file->inode), is_trail, &id);
}

void rw_collect_release_inode(struct rw_collector *c, struct rw_collect_trail *t)
{
    rw_map_remove(&c->inodes, hash_of(t->at.file.inode), t);
    t->at.file.inode = 0;
    rw_collect_changed(c, t);
}

bool rw_collect_knows_inode(struct rw_collector *c, uint64_t inode)
{
    return rw_collect_has_hash(&c->inodes, hash_of(inode));
}

static bool is_missed(const void *item, const void *key)
{
    const struct rw_collect_trail *t = item;
    (void)key;
    return t->is_sought || t->is_gone;
}

bool rw_collect_misses_inode(struct rw_collector *c, uint64_t inode)
{
    return rw_map_get(&c->inodes, hash_of(inode), is_missed, NULL);
}

struct rw_collect_trail *rw_collect_add_trail(struct rw_collector *c, struct rw_collect_log *log,
                                              const char *path, const struct rw_collect_file *file)
{
    c->trails = (struct rw_collect_trail **)rw_array_grow(
        (void *)c->trails, c->n_trails, &c->trails_cap, sizeof(struct rw_collect_trail *));
    struct rw_collect_trail *t = rw_zalloc(sizeof(*t));
    t->path = rw_strdup(path);
    if (file->inode)
        rw_assert_allocated(rw_map_put(&c->inodes, hash_of(file->inode), t));
    t->at = (struct rw_collect_place){.serial = ++c->last_serial, .file = *file};
    t->read = *file;
    t->log = log;
    t->grown_ms = t->found_ms = c->now_ms;
    log->n_trails++;
    c->is_unsorted = true;
    return c->trails[c->n_trails++] = t;
}

void rw_collect_changed(struct rw_collector *c, struct rw_collect_trail *t)
{
    t->is_dirty = true;
    c->store.is_dirty |= t->role == RW_COLLECT_FOLLOWED;
}

void rw_collect_move_trail(struct rw_collector *c, struct rw_collect_trail *t,
                           struct rw_collect_log *log, const char *path)
{
    if (log == t->log && !strcmp(path, t->path))
        return;
    char *copy = rw_strdup(path);
    rw_free(t->path);
    t->path = copy;
    t->log->n_trails--;
    log->n_trails++;
    t->log = log;
    c->is_unsorted = c->has_stale_copies = true;
    rw_collect_changed(c, t);
}

static void unstore(struct rw_collector *c, struct rw_collect_trail *t)
{
    if (t->is_stored)
        rw_collect_put_place(&c->store.forgotten,
                             &(struct rw_collect_place){.serial = t->at.serial});
    c->store.is_dirty |= t->is_stored;
    t->is_stored = false;
}

void rw_collect_forget(struct rw_collector *c, struct rw_collect_trail *t)
{
    if (!t->log)
        return;
    rw_collect_close(c, t);
    rw_collect_unwatch(c, t);
    rw_map_remove(&c->inodes, hash_of(t->at.file.inode), t);
    unstore(c, t);
    t->log->n_trails--;
    t->log = NULL;
    c->is_unsorted = true;
}

static int compare_trails(const void *x, const void *y)
{
    const struct rw_collect_trail *a = *(const struct rw_collect_trail *const *)x;
    const struct rw_collect_trail *b = *(const struct rw_collect_trail *const *)y;
    const bool is_a_past = a->at.lost_ms && !a->is_sought,
               is_b_past = b->at.lost_ms && !b->is_sought;
    if (is_a_past || is_b_past) /* there may be thousands, whose order does not matter */
        return is_a_past - is_b_past;
    const int by_label = strcmp(a->log->label, b->log->label);
    if (by_label)
        return by_label;
    if (a->log != b->log) /* the targets of one link count up */
        return strverscmp(a->log->path, b->log->path);
    if (a->at.is_rotated != b->at.is_rotated)
        return b->at.is_rotated - a->at.is_rotated;
    if (a->is_gone || b->is_gone) /* its name is out of date */
        return (a->at.file.changed_ns > b->at.file.changed_ns) -
               (a->at.file.changed_ns < b->at.file.changed_ns);
    return rw_collect_compare_age(rw_collect_unpacked_name(rw_collect_name_of(a->path)),
                                  rw_collect_unpacked_name(rw_collect_name_of(b->path)));
}

void rw_collect_sort_trails(struct rw_collector *c)
{
    size_t n = 0;
    if (!c->is_unsorted)
        return;
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (t->log) {
            c->trails[n++] = t;
            continue;
        }
        rw_free(t->path);
        rw_free(t);
    }
    c->n_trails = n;
    c->is_unsorted = false;
    if (n > 1)
        qsort((void *)c->trails, n, sizeof(struct rw_collect_trail *), compare_trails);
}

void rw_collect_free_trails(struct rw_collector *c)
{
    for (size_t i = 0; i < c->n_trails; i++)
        rw_collect_forget(c, c->trails[i]);
    rw_collect_sort_trails(c);
    while (c->logs.n > 0)
        rw_collect_drop_empty_logs(c);
    rw_free((void *)c->trails);
    rw_map_deinit(&c->logs);
    rw_map_deinit(&c->inodes);
}

/* ---- their files ---- */

int rw_collect_open(struct rw_collector *c, struct rw_collect_trail *t)
{
    struct rw_collect_file file;
    uint64_t device;
    const bool was_open = t->content.is_open;
    int rc = was_open ? RW_OK : rw_collect_content_open(&t->content, t->path, t->log->linked_by);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_E_AGAIN : rc;
    c->n_open += !was_open;
    rc = rw_collect_stat(t->content.fd, "", &file, &device);
    if (!rc && !file.born_ns)
        file.generation =
            was_open ? t->at.file.generation : rw_collect_content_generation(&t->content);
    if (rc == RW_E_INVAL ||
        (!rc && !was_open && !is_trail(t, &(struct identity){&file, device, false})))
        rc = RW_E_AGAIN;
    if (rc) {
        rw_collect_close(c, t);
        return rc;
    }
    if (!t->watch && !t->content.ending)
        rw_collect_watch_trail(c, t);
    if (file.size != t->at.file.size || file.changed_ns != t->at.file.changed_ns) {
        t->grown_ms = c->now_ms;
        t->end = (struct rw_collect_mark){0};
    }
    if (file.generation != t->at.file.generation)
        rw_collect_changed(c, t);
    file.inode = t->at.file.inode;
    t->at.file = file;
    return RW_OK;
}

void rw_collect_close(struct rw_collector *c, struct rw_collect_trail *t)
{
    c->n_open -= t->content.is_open;
    rw_collect_content_close(&t->content);
}

/* An open file can still be read when it has been deleted. */
void rw_collect_put_down(struct rw_collector *c, struct rw_collect_trail *t)
{
    const bool is_needed = t->role == RW_COLLECT_FOLLOWED && rw_collect_is_text(t->at.form) &&
                           (!t->at.is_rotated || t->due_ms);
    rw_collect_content_rest(&t->content);
    if (!t->is_gone && (!is_needed || c->n_open > c->open_max))
        rw_collect_close(c, t);
}

void rw_collect_lose(struct rw_collector *c, struct rw_collect_trail *t)
{
    if (t->role != RW_COLLECT_FOLLOWED || (t->at.is_finished && !t->at.mark.first_n)) {
        rw_collect_forget(c, t);
        return;
    }
    rw_collect_close(c, t);
    rw_collect_unwatch(c, t);
    t->at.lost_ms = rw_collect_wall_ms();
    t->end_scan = c->scan;
    t->grown_ms = c->now_ms;
    t->due_ms = 0;
    t->is_gone = t->waits_for_piece = false;
    t->is_sought = c->wants_scan = c->has_stale_copies = true;
    rw_collect_changed(c, t);
}

void rw_collect_start_over(struct rw_collector *c, struct rw_collect_trail *t)
{
    struct rw_collect_trail *lost =
        rw_collect_add_trail(c, t->log, t->path, &(struct rw_collect_file){0});
    const uint64_t serial = lost->at.serial;
    lost->at = t->at;
    lost->at.serial = serial;
    lost->opening = t->opening;
    lost->at.file = t->read;
    lost->at.file.inode = 0;
    lost->role = RW_COLLECT_FOLLOWED;
    rw_collect_lose(c, lost);
    unstore(c, t);
    t->at = (struct rw_collect_place){t->at.serial, t->at.file, .is_rotated = t->at.is_rotated};
    t->role = RW_COLLECT_UNDECIDED;
    t->problem = NULL;
    t->data_at = 0;
    t->found_ms = c->now_ms;
    t->is_history = t->waits_for_piece = false;
    t->zone_samples = 0;
}

int rw_collect_verify(struct rw_collector *c, struct rw_collect_trail *t)
{
    bool has = true;
    int rc = rw_collect_open(c, t);
    if (!rc)
        rc = rw_collect_content_has(&t->content, &t->at.mark, &has);
    if (!rc && !has)
        rw_collect_start_over(c, t);
    t->is_unverified &= rc != RW_OK;
    rw_collect_put_down(c, t);
    return rc ? rc : has ? RW_OK : RW_E_AGAIN;
}

static void tell_blame(struct rw_collector *c, const char *path, const struct rw_collect_blame *b)
{
    rw_collect_tell(c, "%s cannot be read: %s%s%s", path, b->why,
                    b->link[0] ? "; to allow that, use `chown -h root` on " : "", b->link);
}

void rw_collect_refuse(struct rw_collector *c, const char *path)
{
    struct rw_collect_blame blame;
    rw_collect_find_blame(path, NULL, &blame);
    tell_blame(c, path, &blame);
    c->has_skipped = true;
}

void rw_collect_trouble(struct rw_collector *c, struct rw_collect_trail *t, int rc)
{
    const char *before = t->problem;
    c->wants_scan |= rc == RW_E_AGAIN;
    if (rc == RW_E_NOMEM)
        rw_collect_fail(c, rc);
    if (rc == RW_E_AGAIN || rc == RW_E_NOMEM)
        return;
    struct rw_collect_blame blame = {.why = rw_code_text(rc)};
    if (rc == RW_E_UNSUPPORTED)
        blame.why = "the program that decompresses it is not installed";
    if (rc == RW_COLLECT_REFUSED)
        rw_collect_find_blame(t->path, t->log ? t->log->label : NULL, &blame);
    t->problem = blame.why;
    c->has_skipped = true;
    if (t->problem != before)
        tell_blame(c, t->path, &blame);
}

bool rw_collect_has_rotated_file(const struct rw_collector *c, const struct rw_collect_log *log)
{
    for (size_t i = 0; i < c->n_trails; i++) {
        const struct rw_collect_trail *t = c->trails[i];
        if (t->log == log && t->role == RW_COLLECT_FOLLOWED && t->at.is_rotated && !t->at.lost_ms &&
            !t->is_gone && !rw_name_ends(t->path, ".tmp"))
            return true;
    }
    return false;
}

bool rw_collect_is_quiet(const struct rw_collector *c, const struct rw_collect_trail *t)
{
    return c->now_ms - t->grown_ms >= RW_COLLECT_QUIET_MS ||
           (!t->is_gone &&
            rw_collect_wall_ms() - t->at.file.changed_ns / 1000000 >= RW_COLLECT_QUIET_MS);
}

uint64_t rw_collect_behind(const struct rw_collect_trail *t)
{
    const struct rw_collect_place *at = &t->at;
    if (t->role == RW_COLLECT_COPY || at->is_finished || !rw_collect_is_text(at->form))
        return 0;
    if (rw_collect_ending_of(t->path))
        return at->file.size;
    return at->file.size > at->mark.position ? at->file.size - at->mark.position : 0;
}
