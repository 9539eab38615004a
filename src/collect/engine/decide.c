/* Asks collect/kinship.h what each undecided file is, and acts on the answer. What can not be told
 * now stays undecided, and is not read. */
#include <stdlib.h>
#include "base/mem.h"
#include "collect/engine/collect.h"
#include "log/format/path.h"

struct inquiry {
    struct rw_collector *c;
    struct rw_collect_trail *t;
    struct rw_collect_known *known;
    size_t n_known, known_cap;
};

/* ---- the probe ---- */

/* The answer "no" counts only if the original was not truncated before it was given. */
static int original_has(struct rw_collector *c, struct rw_collect_trail *original,
                        const struct rw_collect_mark *mark, bool *ret_has)
{
    int rc = rw_collect_open(c, original);
    if (!rc)
        rc = rw_collect_content_has(&original->content, mark, ret_has);
    if (!rc && !*ret_has && !original->content.ending)
        rc = rw_collect_verify(c, original);
    if (rc)
        rw_collect_trouble(c, original, rc);
    rw_collect_put_down(c, original);
    return rc ? RW_E_SHORT : RW_OK;
}

static int probe_has(void *arg, const struct rw_collect_known *known,
                     const struct rw_collect_mark *mark, bool *ret_has)
{
    struct inquiry *q = arg;
    if (known)
        return original_has(q->c, known->trail, mark, ret_has);
    if (!rw_collect_mark_is(&q->t->end, mark))
        return rw_collect_content_has(&q->t->content, mark, ret_has);
    *ret_has = true;
    return RW_OK;
}

static int probe_end(void *arg, struct rw_collect_mark *ret_mark)
{
    struct rw_collect_trail *t = ((struct inquiry *)arg)->t;
    if (t->end.position) {
        *ret_mark = t->end;
        return RW_OK;
    }
    const int rc = rw_collect_content_end(&t->content, ret_mark);
    if (!rc && t->content.ending && !t->content.is_cut)
        t->end = *ret_mark;
    return rc;
}

static bool probe_exists(void *arg, const char *path)
{
    (void)arg;
    return rw_collect_exists(path);
}

/* ---- the question ---- */

static bool is_comparable(const struct rw_collect_trail *other, const struct rw_collect_trail *t)
{
    if (other == t || !other->log || other->role != RW_COLLECT_FOLLOWED)
        return false;
    if (!other->at.mark.first_n)
        return other->log == t->log && !other->at.is_finished;
    /* A file that can not be read holds up only its own log. */
    return other->log == t->log || other->at.lost_ms || (other->log->is_wanted && !other->problem);
}

/* A file that fails here is compared the slow way, which tells its fault. */
static const struct rw_collect_opening *opening_of(struct rw_collector *c,
                                                   struct rw_collect_trail *t)
{
    struct rw_buf head = {0};
    bool has_mark = true;
    const bool is_compressed = t->at.is_finished || t->content.ending;
    if (t->at.lost_ms || t->content.unpacking ||
        t->opening.bytes >= (is_compressed ? 1 : rw_collect_tail_bytes(t->at.file.size)))
        return &t->opening;
    if (!rw_collect_open(c, t) &&
        !rw_collect_content_read(&t->content, 0, RW_COLLECT_MARK_BYTES, &head) &&
        (t->content.ending || !rw_collect_content_has(&t->content, &t->at.mark, &has_mark)) &&
        has_mark)
        t->opening = rw_collect_opening_of(rw_slice(head.p, head.n));
    rw_collect_put_down(c, t);
    rw_buf_deinit(&head);
    return &t->opening;
}

/* A copy that is under way may end within the first line. */
static bool begins_alike(const struct rw_collect_trail *other, const struct rw_collect_mark *own,
                         struct rw_slice head)
{
    const struct rw_collect_mark *mark = &other->at.mark;
    if (mark->first_n == own->first_n)
        return mark->first_crc == own->first_crc;
    if (mark->first_n < own->first_n)
        return rw_collect_mark_begins(mark, head);
    return !other->at.lost_ms && head.p[own->first_n - 1] != '\n';
}

static int gather_known(struct inquiry *q, struct rw_slice head)
{
    struct rw_collect_mark own = {0};
    rw_collect_mark_first(&own, head);
    q->t->opening = rw_collect_opening_of(head);
    for (size_t i = 0; i < q->c->n_trails; i++) {
        struct rw_collect_trail *other = q->c->trails[i];
        const struct rw_collect_place *at = &other->at;
        if (!is_comparable(other, q->t) || !begins_alike(other, &own, head))
            continue;
        if (other->log != q->t->log &&
            rw_collect_openings_differ(&q->t->opening, opening_of(q->c, other)))
            continue;
        q->known = rw_array_grow(q->known, q->n_known, &q->known_cap, sizeof(*q->known));
        q->known[q->n_known++] = (struct rw_collect_known){
            .path = other->path,
            .log = other->log->path,
            .file = at->file,
            .mark = at->mark,
            .lost_ms = at->lost_ms,
            .is_rotated = at->is_rotated,
            .is_finished = at->is_finished,
            .is_gone = other->is_gone,
            .was_replaced = other->end_scan == q->c->scan && !other->was_deleted,
            .trail = other};
    }
    return RW_OK;
}

static int ask_kinship(struct inquiry *q, enum rw_collect_step step, struct rw_slice head,
                       struct rw_collect_verdict *ret_verdict)
{
    const struct rw_collect_trail *t = q->t;
    const int rc = head.n > 0 ? gather_known(q, head) : RW_OK;
    const struct rw_collect_probe probe = {probe_has, probe_end, probe_exists, q};
    const struct rw_collect_found found = {
        .path = t->path,
        .log = t->log->path,
        .file = t->at.file,
        .now_ms = rw_collect_wall_ms(),
        .is_rotated = t->at.is_rotated,
        .is_quiet = rw_collect_is_quiet(q->c, t),
        .is_stray = t->is_stray,
        .is_excluded = t->is_stray && rw_collect_is_barred(q->c, t->log, t->path),
        .is_fresh = (q->c->now_ms - t->found_ms < RW_COLLECT_QUIET_MS),
        .has_waited = t->has_waited,
        .was_empty = t->was_empty,
        .is_on_overlay = q->n_known > 0 && rw_collect_content_is_on_overlay(&t->content)};
    return rc ? rc : rw_collect_recognize(step, &found, q->known, q->n_known, &probe, ret_verdict);
}

/* ---- what follows from the answer ---- */

static void follow(struct rw_collector *c, struct rw_collect_trail *t)
{
    t->role = RW_COLLECT_FOLLOWED;
    t->log->has_rotated |= !t->was_empty;
    t->read = t->at.file;
    t->due_ms = c->now_ms;
    t->problem = NULL;
    t->is_unverified = t->was_empty = t->has_waited = t->may_be_missed = false;
    rw_collect_changed(c, t);
}

/* Asked while it is decompressed up to there, since most have nothing more to read. */
static bool ends_at(struct rw_collector *c, struct rw_collect_trail *t, uint64_t position)
{
    if (t->end.position)
        return t->end.position == position;
    rw_buf_clear(&c->bytes);
    return rw_collect_content_read(&t->content, position, 1, &c->bytes) == RW_OK &&
           c->bytes.n == 0 && !t->content.is_cut;
}

/* It is opened anew, because the rule on links depends on the log. */
static void join_log(struct rw_collector *c, struct rw_collect_trail *t, struct rw_collect_log *log)
{
    if (log != t->log)
        rw_collect_close(c, t);
    rw_collect_move_trail(c, t, log, t->path);
}

static void take_over(struct rw_collector *c, struct rw_collect_trail *t,
                      struct rw_collect_trail *old, struct rw_collect_mark mark)
{
    /* A first line is too little proof to read on in a file that nobody has named. */
    const bool is_unproven = t->is_stray && mark.position < old->at.mark.position;
    t->at.mark = mark;
    t->at.form = is_unproven ? RW_COLLECT_UNJUDGED : old->at.form;
    t->at.is_finished = is_unproven || (t->content.ending && ends_at(c, t, mark.position));
    if (t->is_stray)
        join_log(c, t, old->log);
    if (t->is_stray && rw_collect_was_live(old))
        rw_collect_want_seek(old);
    rw_collect_forget(c, old);
    follow(c, t);
}

static int take_as_new(struct rw_collector *c, struct rw_collect_trail *t, struct rw_slice head)
{
    if (t->is_stray && !t->was_empty) {
        struct rw_collect_log *log = rw_collect_owner_of_stray(c, t);
        if (!log) {
            rw_collect_drop_stray(c, t);
            return RW_OK;
        }
        join_log(c, t, log);
    } else if (t->is_history) {
        const int rc = rw_collect_content_end(&t->content, &t->at.mark);
        if (rc)
            return rc;
        t->at.form =
            rw_collect_judge(RW_COLLECT_UNJUDGED, head, true, rw_collect_is_declared_text(c, t));
    }
    rw_collect_mark_first(&t->at.mark, head);
    follow(c, t);
    return RW_OK;
}

/* A new live file with the old one's banner looks like an editor's work, unless the old one is
 * found. */
static bool is_found_elsewhere(struct rw_collector *c, const struct rw_collect_trail *t,
                               struct rw_collect_trail *old)
{
    if (t->log != old->log || t->at.is_rotated)
        return false;
    rw_collect_want_seek(old);
    c->wants_scan |= rw_collect_seek(c, old->log);
    return !old->at.lost_ms && !old->is_gone;
}

static int act_on_verdict(struct rw_collector *c, struct rw_collect_trail *t,
                          enum rw_collect_step step, const struct rw_collect_verdict *v,
                          struct rw_slice head)
{
    if (v->kinship == RW_COLLECT_WAITS || (t->content.is_cut && !rw_collect_is_quiet(c, t))) {
        c->is_unsettled = true;
        t->has_waited |= v->kinship == RW_COLLECT_WAITS;
        c->wants_scan |= c->o.exits; /* such a run has no later scan to leave it to */
        return RW_E_SHORT;
    }
    if (v->kinship == RW_COLLECT_IS_ALIKE && !t->is_stray && !t->is_history)
        rw_collect_tell(c, "%s begins like %s, but may not be a copy of it: the whole file is read",
                        t->path, v->of->path);
    if (v->kinship == RW_COLLECT_IS_SEQUEL && !is_found_elsewhere(c, t, v->of->trail))
        take_over(c, t, v->of->trail, v->mark);
    else if (v->kinship == RW_COLLECT_IS_COPY)
        t->role = RW_COLLECT_COPY;
    else if (step == RW_COLLECT_COPIES)
        return take_as_new(c, t, head);
    return RW_OK;
}

/* ---- steps ---- */

/* Into c->bytes. */
static int read_head(struct rw_collector *c, struct rw_collect_trail *t)
{
    const int rc = rw_collect_open(c, t);
    rw_buf_clear(&c->bytes);
    return rc ? rc : rw_collect_content_read(&t->content, 0, RW_COLLECT_MARK_BYTES, &c->bytes);
}

/* After read_head(). RW_E_SHORT: it can not be told yet. */
static int take_step(struct rw_collector *c, struct rw_collect_trail *t, enum rw_collect_step step)
{
    struct inquiry q = {.c = c, .t = t};
    struct rw_collect_verdict verdict;
    const struct rw_slice head = rw_slice(c->bytes.p, c->bytes.n);
    int rc = ask_kinship(&q, step, head, &verdict);
    if (!rc)
        rc = act_on_verdict(c, t, step, &verdict, head);
    rw_free(q.known);
    return rc;
}

/* It would be decompressed again and again. */
static bool is_being_compressed(const struct rw_collector *c, const struct rw_collect_trail *t)
{
    struct rw_path plain;
    const struct rw_str name = rw_collect_unpacked_name(rw_str(t->path));
    snprintf(plain.s, sizeof(plain.s), "%.*s", name.n, name.p);
    return t->path[name.n] && !rw_collect_is_quiet(c, t) && rw_collect_exists(plain.s);
}

static int look_at(struct rw_collector *c, struct rw_collect_trail *t, enum rw_collect_step step)
{
    const bool is_compressed = rw_collect_ending_of(t->path);
    if (t->is_history && is_compressed) {
        t->at.is_finished = true;
        follow(c, t);
        return RW_OK;
    }
    int rc = is_being_compressed(c, t) ? RW_E_SHORT : read_head(c, t);
    if (!rc && c->bytes.n == 0 && t->at.is_rotated &&
        !((is_compressed || t->is_stray) && rw_collect_is_quiet(c, t)))
        rc = RW_E_SHORT;
    c->wants_scan |= c->o.exits && rc == RW_E_SHORT && is_compressed;
    return rc ? rc : take_step(c, t, step);
}

/* A file that has failed one step waits for the next scan. */
static void decide(struct rw_collector *c, struct rw_collect_trail *t, enum rw_collect_step step)
{
    if (!t->log || t->role != RW_COLLECT_UNDECIDED || t->end_scan == c->scan)
        return;
    const int rc = look_at(c, t, step);
    if (rc)
        t->end_scan = c->scan;
    if (t->is_stray && rc && rc != RW_E_SHORT && rc != RW_E_AGAIN && rc != RW_E_NOMEM)
        rw_collect_drop_stray(c, t);
    else if (rc && rc != RW_E_SHORT)
        rw_collect_trouble(c, t, rc);
    rw_collect_put_down(c, t);
}

/* An original has to be followed before its copy is looked at. */
static int compare_births(const void *x, const void *y)
{
    const struct rw_collect_trail *a = *(const struct rw_collect_trail *const *)x;
    const struct rw_collect_trail *b = *(const struct rw_collect_trail *const *)y;
    if (a->at.is_rotated != b->at.is_rotated)
        return a->at.is_rotated - b->at.is_rotated;
    if (a->at.file.born_ns != b->at.file.born_ns)
        return a->at.file.born_ns < b->at.file.born_ns ? -1 : 1;
    return (int)strlen(a->path) - (int)strlen(b->path);
}

/* They are older than the undecided files, which may be their copies. */
static void decide_blank_files(struct rw_collector *c)
{
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (!rw_collect_has_file(t) || !t->log->is_wanted || !rw_collect_is_blank(t) ||
            (t->at.file.size == 0 && !t->is_gone))
            continue;
        const int rc = rw_collect_decide_late(c, t);
        if (rc)
            rw_collect_trouble(c, t, rc);
        rw_collect_put_down(c, t);
    }
}

void rw_collect_decide_all(struct rw_collector *c)
{
    decide_blank_files(c);
    struct rw_collect_trail **undecided = (struct rw_collect_trail **)rw_alloc_array(
        c->n_trails + 1, sizeof(struct rw_collect_trail *));
    size_t n = 0;
    enum rw_collect_step step = RW_COLLECT_COPIES;
    for (size_t i = 0; i < c->n_trails; i++) {
        if (c->trails[i]->role == RW_COLLECT_UNDECIDED)
            undecided[n++] = c->trails[i];
        if (c->trails[i]->at.lost_ms || c->trails[i]->is_gone)
            step = RW_COLLECT_SEQUELS_BY_NAME;
    }
    /* A trail that is added meanwhile, as by a truncation, changes the answers: they wait for the
     * next scan. */
    const size_t n_trails = c->n_trails;
    for (; step <= RW_COLLECT_COPIES; step++) {
        if (step == RW_COLLECT_COPIES)
            qsort((void *)undecided, n, sizeof(struct rw_collect_trail *), compare_births);
        for (size_t i = 0; i < n && !c->failure && c->n_trails == n_trails; i++)
            decide(c, undecided[i], step);
    }
    rw_free((void *)undecided);
}

int rw_collect_decide_late(struct rw_collector *c, struct rw_collect_trail *t)
{
    if (!rw_collect_is_blank(t))
        return RW_OK;
    int rc = read_head(c, t);
    if (rc)
        return rc;
    t->read = t->at.file;
    t->problem = NULL;
    if (c->bytes.n == 0)
        return RW_OK;
    t->was_empty = true;
    t->is_history = false;
    t->found_ms = c->now_ms;
    for (enum rw_collect_step step = 0; step <= RW_COLLECT_COPIES && !rc && t->was_empty; step++)
        rc = take_step(c, t, step);
    if (rc == RW_E_SHORT && t->is_gone) /* it can not wait, for it would be forgotten */
        rc = take_as_new(c, t, rw_slice(c->bytes.p, c->bytes.n));
    if (rc == RW_E_SHORT)
        t->role = RW_COLLECT_UNDECIDED;
    return t->role == RW_COLLECT_FOLLOWED ? rc : RW_E_AGAIN;
}
