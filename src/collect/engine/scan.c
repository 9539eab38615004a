/* A scan: lists the files, notices which trails have lost theirs, has the new ones decided, and
 * tells what is not found again. */
#include <time.h>
#include "collect/engine/collect.h"

enum {
    SEEKS_MAX = 3,               /* what one finds may be the reason for another */
    SOUGHT_MS = 2000,            /* a listing may miss a file that is being renamed */
    REMEMBERED_MS = 7 * 86400000 /* its disk may be mounted again */
};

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

static void check_known(struct rw_collector *c)
{
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (!rw_collect_has_file(t) || !t->log->is_wanted)
            continue;
        if (t->seen_scan != c->scan)
            miss(c, t);
        else if (t->is_unverified && t->role == RW_COLLECT_FOLLOWED)
            (void)rw_collect_verify(c, t); /* the reading tells what is wrong */
    }
    for (size_t i = 0; i < c->n_trails && c->has_stale_copies; i++)
        if (c->trails[i]->role == RW_COLLECT_COPY)
            c->trails[i]->role = RW_COLLECT_UNDECIDED;
    c->has_stale_copies = false;
}

/* ---- trails without a sequel ---- */

/* It went while it was empty, or from a passing name, and no rotated file of its log is known. */
static bool has_left_no_trace(const struct rw_collector *c, const struct rw_collect_trail *t)
{
    char origins[RW_COLLECT_ORIGINS][RW_COLLECT_NAME];
    if (t->at.is_finished || rw_collect_origins(rw_collect_name_of(t->path), origins) > 0)
        return false;
    return !rw_collect_has_rotated_file(c, t->log);
}

static void give_up(struct rw_collector *c, struct rw_collect_trail *t)
{
    const bool may_have_grown = rw_collect_was_live(t) && t->at.mark.first_n;
    const unsigned long long position = t->at.mark.position;
    t->is_sought = false;
    rw_collect_changed(c, t);
    if (rw_collect_behind(t)) {
        c->files_lost++;
        c->has_skipped = true;
        rw_collect_note(c,
                        "%s was deleted or truncated, and no copy is found: it was read only up to "
                        "byte %llu",
                        t->path, position);
    } else if (may_have_grown && t->end_scan == 1) {
        rw_collect_note(c,
                        "%s was deleted or truncated while no collector ran: all %llu bytes of its "
                        "last known size were read",
                        t->path, position);
    } else if (rw_collect_exists(t->log->path) && (may_have_grown || has_left_no_trace(c, t))) {
        rw_collect_tell(c,
                        "%s was truncated or replaced, and no copy of it is found: if it is "
                        "rotated, collect its rotated files too, or lines may be missed",
                        t->log->path);
    }
}

/* True: a file was found that has to be listed and decided. */
static bool seek(struct rw_collector *c, uint64_t lost_since_scan)
{
    bool has_found = false;
    for (size_t i = 0; i < c->n_trails; i++) {
        const struct rw_collect_trail *t = c->trails[i];
        if (!t->log || t->role != RW_COLLECT_FOLLOWED)
            continue;
        /* All that a log has rotated since its oldest stray has to be accounted for. */
        if (t->at.lost_ms
                ? t->is_sought && !t->at.is_finished && t->end_scan >= lost_since_scan
                : t->is_stray && t->at.mark.first_n && (t->log->has_rotated || c->scan == 1))
            rw_collect_want_seek(t);
    }
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_log *log = c->trails[i]->log;
        if (log)
            log->has_rotated = false;
        if (log && log->wish.sequels_ns)
            has_found |= rw_collect_seek(c, log);
    }
    return has_found;
}

static void look_after_lost(struct rw_collector *c)
{
    const int64_t wall_ms = rw_collect_wall_ms();
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (!t->log || !t->at.lost_ms)
            continue;
        if (t->is_sought &&
            ((c->o.exits && !c->wants_scan) || c->now_ms - t->grown_ms >= SOUGHT_MS))
            give_up(c, t);
        else if (!t->is_sought && (!t->at.mark.first_n || wall_ms - t->at.lost_ms > REMEMBERED_MS))
            rw_collect_forget(c, t);
        c->is_unsettled |= t->is_sought;
    }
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
    c->wants_scan = c->is_unsettled = false;
    rw_collect_list(c);
    const int64_t listing_us = processor_us() - began_us;
    rw_collect_take_events(c);
    check_known(c);
    if (c->watch.n_deleted == deletions) /* else the listing may not have seen the last ones */
        c->watch.n_deleted = 0;
    rw_collect_sort_trails(c);
    rw_collect_decide_all(c);
    for (size_t at = 0; (log = rw_map_next(&c->logs, &at));)
        log->is_new = false;
    return listing_us;
}

int64_t rw_collect_scan(struct rw_collector *c)
{
    const int64_t listing_us = list_and_decide(c);
    for (int i = 0; i < SEEKS_MAX && seek(c, i == 0 ? c->scan - 1 : c->scan); i++)
        (void)list_and_decide(c);
    look_after_lost(c);
    rw_collect_sort_trails(c);
    rw_collect_drop_empty_logs(c);
    return listing_us;
}
