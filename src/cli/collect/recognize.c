/*
 * Decides what a file is that no trail has. Its inode is new, but its lines need not be:
 *
 *   it has                                            example                     it is
 *   1. the mark of a trail that has lost its file     app.log.2.gz of app.log.1   that one's sequel
 *   2. that trail's first line, and ends before the   copytruncate, when we read  the same, with
 *      mark without having been written to later      what came after the copy    nothing to read
 *   3. nothing but what another trail's file has      copytruncate before it      a copy, while
 *                                                     truncates; gzip at work     that lasts
 *   4. been rotated before its log was collected      app.log.7.gz                history
 *   5. none of these                                  two rotations while down    read whole
 *
 * Logs begin alike, so only files with related names are compared, and a trail has one sequel. What
 * can not be told now stays undecided, and is not read.
 */
#include <time.h>
#include <unistd.h>
#include "base/mem.h"
#include "cli/collect/collect.h"
#include "log/path.h"

enum {
    COPY_LATER_MS = 2000,        /* a copy may be finished so long after the last write it lacks */
    SMALL_MARK_MS = 60000,       /* a few bytes say too little to be matched later than this */
    SOUGHT_MS = 2000,            /* a listing may miss a file that is being renamed */
    REMEMBERED_MS = 7 * 86400000 /* its disk may be mounted again */
};

static bool is_small(const struct rw_collect_mark *mark)
{
    return mark->position < RW_COLLECT_MARK_BYTES;
}

static bool is_related(const struct rw_collect_trail *older, const struct rw_collect_trail *t)
{
    return older->log == t->log ||
           ((t->at.is_rotated ||
             rw_str_eq(rw_collect_folder_of(older->log->path), rw_collect_folder_of(t->path))) &&
            rw_collect_is_related(rw_collect_name_of(older->log->path),
                                  rw_collect_name_of(t->path)));
}

static void follow(struct rw_collector *c, struct rw_collect_trail *t)
{
    t->role = RW_COLLECT_FOLLOWED;
    t->read = t->at.file;
    t->due_ms = c->now_ms;
    t->problem = NULL;
    t->is_unverified = false;
    rw_collect_changed(c, t);
}

/* ---- trails that were not listed, or have changed ---- */

static void miss(struct rw_collector *c, struct rw_collect_trail *t)
{
    if (t->is_gone && t->role == RW_COLLECT_FOLLOWED)
        return;
    t->was_deleted = rw_collect_was_deleted(c, t->path);
    if (!t->content.is_open || t->role != RW_COLLECT_FOLLOWED) {
        rw_collect_lose(c, t);
        return;
    }
    t->is_gone = t->at.is_rotated = c->is_unsorted = true;
    t->grown_ms = t->due_ms = c->now_ms;
    t->end_scan = c->scan;
}

/* RW_E_AGAIN: it has not, and is undecided again. */
static int verify(struct rw_collector *c, struct rw_collect_trail *t)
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

static void check_known(struct rw_collector *c)
{
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (!rw_collect_has_file(t) || !t->log->is_wanted)
            continue;
        if (t->seen_scan != c->scan)
            miss(c, t);
        else if (t->is_unverified && t->role == RW_COLLECT_FOLLOWED)
            (void)verify(c, t); /* the reading tells what is wrong */
    }
    for (size_t i = 0; i < c->n_trails && c->has_stale_copies; i++)
        if (c->trails[i]->role == RW_COLLECT_COPY)
            c->trails[i]->role = RW_COLLECT_UNDECIDED;
    c->has_stale_copies = false;
}

/* ---- sequels: 1 and 2 ---- */

int rw_collect_continues(const struct rw_collect_trail *lost, struct rw_collect_content *content,
                         const struct rw_collect_file *file, struct rw_collect_mark *ret_mark,
                         bool *ret_continues)
{
    struct rw_collect_mark mark = lost->at.mark;
    const struct rw_collect_mark first = {.first_n = mark.first_n, .first_crc = mark.first_crc};
    bool begins = false, continues = false;
    int rc = mark.first_n ? rw_collect_content_has(content, &first, &begins) : RW_OK;
    if (!rc && begins)
        rc = rw_collect_content_has(content, &mark, &continues);
    if (!rc && begins && !continues && !lost->at.is_finished &&
        file->changed_ns / 1000000 <= lost->at.file.changed_ns / 1000000 + COPY_LATER_MS) {
        rc = rw_collect_content_end(content, &mark);
        continues = mark.position < lost->at.mark.position;
    }
    if (!rc) {
        *ret_mark = mark;
        *ret_continues = continues;
    }
    return rc;
}

/* Rotation only makes a file older. A job may write the same lines again, into a younger one. */
static bool is_younger(const struct rw_collect_trail *t, const struct rw_collect_trail *old)
{
    char origins[RW_COLLECT_ORIGINS][RW_COLLECT_NAME];
    const struct rw_str name = rw_collect_unpacked_name(rw_collect_name_of(old->path));
    if (t->at.file.changed_ns <= old->at.file.changed_ns || !strcmp(old->path, old->log->path) ||
        rw_collect_origins(name, origins) == 0)
        return false;
    return !t->at.is_rotated ||
           rw_collect_compare_age(name, rw_collect_unpacked_name(rw_collect_name_of(t->path))) < 0;
}

/* A live file goes on with another only if it has replaced it, as editors and rsync do. */
static bool may_continue(const struct rw_collector *c, const struct rw_collect_trail *old,
                         const struct rw_collect_trail *t)
{
    if (!old->log || !is_related(old, t) || is_younger(t, old))
        return false;
    if (t->at.is_rotated)
        return old->at.lost_ms &&
               (!is_small(&old->at.mark) ||
                (!old->at.is_finished && rw_collect_wall_ms() - old->at.lost_ms < SMALL_MARK_MS));
    if (old->is_gone && old->log != t->log)
        return false;
    return !is_small(&old->at.mark) ||
           (old->end_scan == c->scan && !old->was_deleted && old->at.file.inode &&
            old->at.file.inode != t->at.file.inode);
}

struct ended {
    struct rw_collect_trail **trails; /* lost or gone */
    size_t n;
};

static void take_over(struct rw_collector *c, struct rw_collect_trail *t,
                      struct rw_collect_trail *old, struct rw_collect_mark mark)
{
    t->at.mark = mark;
    t->at.form = old->at.form;
    rw_collect_forget(c, old);
    follow(c, t);
}

/* Asked while it is decompressed up to there, since most have nothing more to read. */
static bool ends_at(struct rw_collector *c, struct rw_collect_trail *t, uint64_t position)
{
    rw_buf_clear(&c->bytes);
    return rw_collect_content_read(&t->content, position, 1, &c->bytes) == RW_OK &&
           c->bytes.n == 0 && !t->content.is_cut;
}

static int find_sequel(struct rw_collector *c, struct rw_collect_trail *t, struct ended ended)
{
    struct rw_collect_trail *best = NULL;
    struct rw_collect_mark best_mark = {0}, mark;
    bool is_best_whole = false;
    for (size_t i = 0; i < ended.n; i++) {
        struct rw_collect_trail *old = ended.trails[i];
        bool continues = false;
        int rc = RW_OK;
        if (!may_continue(c, old, t))
            continue;
        if (t->end.position && rw_collect_mark_is(&t->end, &old->at.mark)) {
            t->at.is_finished = true;
            take_over(c, t, old, t->end);
            return RW_OK;
        }
        if (!(rc = rw_collect_open(c, t)))
            rc = rw_collect_continues(old, &t->content, &t->at.file, &mark, &continues);
        if (rc)
            return rc;
        const bool is_whole = continues && mark.position == old->at.mark.position;
        if (is_whole ? !is_best_whole || mark.position > best_mark.position
                     : continues && !best && t->at.is_rotated) {
            best = old;
            best_mark = mark;
            is_best_whole = is_whole;
        }
    }
    if (t->content.is_cut && !rw_collect_is_quiet(c, t))
        return RW_E_SHORT;
    if (best) {
        t->at.is_finished = t->content.ending && ends_at(c, t, best_mark.position);
        take_over(c, t, best, best_mark);
    }
    return RW_OK;
}

/* ---- copies: 3 ---- */

/* Equal content proves nothing, since a job may log the same each day. A copy is made after its
 * original, and a rotated file is copied only by a compressor, which keeps its name or its time. */
static bool may_be_copy(const struct rw_collect_trail *original, const struct rw_collect_trail *t,
                        const struct rw_collect_mark *end)
{
    const struct rw_collect_file *from = &original->at.file, *to = &t->at.file;
    if (!original->at.is_rotated)
        return to->changed_ns >= from->born_ns && (!to->born_ns || to->born_ns >= from->born_ns);
    return original->is_gone ||
           rw_str_eq(rw_collect_unpacked_name(rw_str(original->path)),
                     rw_collect_unpacked_name(rw_str(t->path))) ||
           (!is_small(end) && t->content.ending && to->changed_ns == from->changed_ns);
}

/* The live file may have been truncated since the copy, and have got the same bytes again: it was
 * written without growing, or they are few. Only a truncation that follows at once disproves it. */
static bool may_be_refilled(const struct rw_collect_trail *original,
                            const struct rw_collect_trail *t, const struct rw_collect_mark *end)
{
    const struct rw_collect_file *from = &original->at.file;
    if (original->at.is_rotated)
        return false;
    return is_small(end) ? from->changed_ns >= t->at.file.changed_ns
                         : from->changed_ns > t->at.file.changed_ns && from->size == end->position;
}

/* The answer "no" counts only if the original was not truncated before it was given. */
static int is_copy_of(struct rw_collector *c, struct rw_collect_trail *original,
                      const struct rw_collect_mark *end, bool *ret_is)
{
    int rc = rw_collect_open(c, original);
    if (!rc)
        rc = rw_collect_content_has(&original->content, end, ret_is);
    if (!rc && !*ret_is && !original->content.ending)
        return verify(c, original);
    rw_collect_put_down(c, original);
    return rc;
}

static int find_original(struct rw_collector *c, struct rw_collect_trail *t, struct rw_slice head)
{
    struct rw_collect_mark end = {0};
    bool is_copy = false;
    int rc = RW_OK;
    for (size_t i = 0; i < c->n_trails && !rc && !is_copy; i++) {
        struct rw_collect_trail *other = c->trails[i];
        const struct rw_collect_mark *mark = &other->at.mark;
        if (other->role != RW_COLLECT_FOLLOWED || !rw_collect_has_file(other) ||
            (!mark->first_n && other->at.is_finished) || !is_related(other, t) ||
            (head.n >= mark->first_n && !rw_collect_mark_begins(mark, head)))
            continue;
        if (!end.position)
            rc = rw_collect_content_end(&t->content, &end);
        if (!rc && may_be_copy(other, t, &end) && is_copy_of(c, other, &end, &is_copy))
            return RW_E_SHORT; /* the trouble is the other's */
        if (is_copy && may_be_refilled(other, t, &end)) {
            is_copy = false;
            if (!rw_collect_is_quiet(c, t)) {
                c->wants_scan |= c->exits;
                return RW_E_SHORT;
            }
        }
    }
    if (!rc && t->content.is_cut && !rw_collect_is_quiet(c, t))
        return RW_E_SHORT;
    if (is_copy)
        t->role = RW_COLLECT_COPY;
    if (is_copy && t->content.ending && !t->content.is_cut)
        t->end = end;
    return rc;
}

/* ---- the rest: 4 and 5 ---- */

/* RW_E_SHORT: too little of it is there yet. */
static int decide(struct rw_collector *c, struct rw_collect_trail *t)
{
    if (t->is_history && rw_collect_ending_of(t->path)) {
        t->at.is_finished = true;
        follow(c, t);
        return RW_OK;
    }
    int rc = rw_collect_open(c, t);
    rw_buf_clear(&c->bytes);
    if (!rc)
        rc = rw_collect_content_read(&t->content, 0, RW_COLLECT_MARK_BYTES, &c->bytes);
    const struct rw_slice head = rw_slice(c->bytes.p, c->bytes.n);
    if (!rc && t->at.is_rotated && head.n == 0 && !(t->content.ending && rw_collect_is_quiet(c, t)))
        return RW_E_SHORT;
    if (!rc && t->at.is_rotated && head.n > 0)
        rc = find_original(c, t, head);
    if (rc || t->role == RW_COLLECT_COPY)
        return rc;
    if (t->is_history && (rc = rw_collect_content_end(&t->content, &t->at.mark)))
        return rc;
    if (t->is_history)
        t->at.form = rw_collect_judge(RW_COLLECT_UNJUDGED, head, true);
    rw_collect_mark_first(&t->at.mark, head);
    follow(c, t);
    return RW_OK;
}

/* It would be decompressed again and again. */
static bool is_being_compressed(const struct rw_collector *c, const struct rw_collect_trail *t)
{
    struct rw_path plain;
    const struct rw_str name = rw_collect_unpacked_name(rw_str(t->path));
    snprintf(plain.s, sizeof(plain.s), "%.*s", name.n, name.p);
    return t->path[name.n] && !rw_collect_is_quiet(c, t) && access(plain.s, F_OK) == 0;
}

enum step { SEQUELS, LIVE_FILES, ROTATED_FILES };

/* A file that has failed one step waits for the next scan. */
static void take_step(struct rw_collector *c, enum step step, struct ended ended)
{
    for (size_t i = 0; i < c->n_trails && !c->failure; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (!t->log || t->role != RW_COLLECT_UNDECIDED || t->end_scan == c->scan ||
            (step != SEQUELS && t->at.is_rotated != (step == ROTATED_FILES)))
            continue;
        const int rc = step != SEQUELS             ? decide(c, t)
                       : is_being_compressed(c, t) ? RW_E_SHORT
                                                   : find_sequel(c, t, ended);
        if (rc)
            t->end_scan = c->scan;
        /* A run with --exit has no later scan to leave it to. */
        c->wants_scan |= c->exits && rc == RW_E_SHORT && rw_collect_ending_of(t->path) &&
                         !rw_collect_is_quiet(c, t);
        if (rc && rc != RW_E_SHORT)
            rw_collect_trouble(c, t, rc);
        rw_collect_put_down(c, t);
    }
}

static void decide_all(struct rw_collector *c)
{
    struct ended ended = {.trails = (struct rw_collect_trail **)rw_alloc_array(
                              c->n_trails + 1, sizeof(struct rw_collect_trail *))};
    if (!ended.trails) {
        rw_collect_fail(c, RW_E_NOMEM);
        return;
    }
    for (size_t i = 0; i < c->n_trails; i++)
        if (c->trails[i]->at.lost_ms || c->trails[i]->is_gone)
            ended.trails[ended.n++] = c->trails[i];
    take_step(c, SEQUELS, ended);
    take_step(c, LIVE_FILES, ended);
    take_step(c, ROTATED_FILES, ended);
    rw_free((void *)ended.trails);
}

/* ---- trails without a sequel ---- */

static void give_up(struct rw_collector *c, struct rw_collect_trail *t)
{
    const bool may_have_grown = !t->at.is_rotated && t->end_scan == 1 && t->at.mark.first_n;
    const unsigned long long position = t->at.mark.position;
    t->is_sought = false;
    rw_collect_changed(c, t);
    if (rw_collect_behind(t)) {
        c->files_lost++;
        rw_cli_note(c->cli,
                    "%s was deleted or truncated, and no copy is found: it was read only up to "
                    "byte %llu",
                    t->path, position);
    } else if (may_have_grown) {
        rw_cli_note(c->cli,
                    "%s was deleted or truncated while no collector ran: all %llu bytes that it "
                    "was last seen with were read",
                    t->path, position);
    }
}

/* True: a file was found that has to be listed and decided. */
static bool look_after_lost(struct rw_collector *c, bool may_seek)
{
    bool has_found = false;
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (!t->log || !t->at.lost_ms)
            continue;
        if (t->is_sought && may_seek && c->scan - t->end_scan <= 1 && rw_collect_seek(c, t))
            has_found = true;
        else if (t->is_sought && (c->now_ms - t->grown_ms >= SOUGHT_MS || c->exits))
            give_up(c, t);
        else if (!t->is_sought &&
                 (!t->at.mark.first_n || rw_collect_wall_ms() - t->at.lost_ms > REMEMBERED_MS))
            rw_collect_forget(c, t);
    }
    return has_found;
}

/* ---- the scan ---- */

static int64_t processor_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

static int64_t list_and_decide(struct rw_collector *c)
{
    struct rw_collect_log *log;
    const int64_t began_us = processor_us();
    const size_t deletions = c->watch.n_deleted;
    c->scan++;
    c->wants_scan = false;
    rw_collect_list(c);
    const int64_t listing_us = processor_us() - began_us;
    rw_collect_take_events(c);
    check_known(c);
    if (c->watch.n_deleted == deletions) /* else the listing may not have seen the last ones */
        c->watch.n_deleted = 0;
    rw_collect_sort_trails(c);
    decide_all(c);
    for (size_t at = 0; (log = rw_map_next(&c->logs, &at));)
        log->history_ns = 0;
    rw_buf_clear(&c->earlier_patterns);
    rw_buf_add(&c->earlier_patterns, c->patterns.p, c->patterns.n);
    rw_collect_fail(c, c->earlier_patterns.failed ? RW_E_NOMEM : RW_OK);
    return listing_us;
}

int64_t rw_collect_scan(struct rw_collector *c)
{
    const int64_t listing_us = list_and_decide(c);
    if (look_after_lost(c, true)) {
        (void)list_and_decide(c);
        (void)look_after_lost(c, false);
    }
    rw_collect_sort_trails(c);
    rw_collect_drop_empty_logs(c);
    return listing_us;
}
