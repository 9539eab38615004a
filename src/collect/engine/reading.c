/*
 * Reads the files that are due, one turn each, and a log's older files first. Every read begins
 * with the bytes before the position, so it proves by itself that the file was not truncated.
 */
#include "collect/engine/collect.h"
#include "log/format/path.h"

enum { REVIEW_BYTES = 16 << 10, PARTS_MAX = 64, RECHECK_MS = 1000 };

/* A file's share of c->bytes. There are several when a rotation came between a line's pieces. */
struct part {
    struct rw_collect_trail *trail;
    size_t before, begin, end; /* where the file's bytes begin, its position is, and they end */
};

struct turn {
    struct part parts[PARTS_MAX];
    size_t n;
    bool is_at_end; /* of the last part's file */
};

static bool is_readable(const struct rw_collect_trail *t)
{
    return rw_collect_has_file(t) && t->log->is_wanted && t->role == RW_COLLECT_FOLLOWED;
}

static bool is_same_log(const struct rw_collect_trail *a, const struct rw_collect_trail *b)
{
    return !a->log || !b->log || a->log == b->log || !strcmp(a->log->label, b->log->label);
}

/* ---- bytes ---- */

/* Zeros at the end of a file are room that its writer has made, and may fill later. */
static int leave_out_room(struct rw_collector *c, struct turn *turn, struct part *p)
{
    enum { ROOM_MIN = 4 };
    struct rw_collect_trail *t = p->trail;
    const uint64_t read_to = t->at.mark.position + (p->end - p->begin);
    size_t end = p->end;
    while (end > p->begin && c->bytes.p[end - 1] == 0)
        end--;
    if (p->end - end < ROOM_MIN || t->content.ending || t->data_at >= read_to)
        return RW_OK;
    uint64_t data_at = UINT64_MAX;
    const int rc = rw_collect_content_find_data(&t->content, read_to, &data_at);
    if (rc || data_at != UINT64_MAX) {
        t->data_at = rc ? 0 : data_at;
        return rc;
    }
    end += rw_collect_is_utf16(t->at.form) && (end - p->begin) % 2;
    c->bytes.n = p->end = end;
    turn->is_at_end = true;
    return RW_OK;
}

/* RW_E_AGAIN: the file has other content, or another path. */
static int add_part(struct rw_collector *c, struct turn *turn, struct rw_collect_trail *t, size_t n)
{
    struct rw_collect_mark *mark = &t->at.mark;
    const size_t before = c->bytes.n, tail = rw_collect_tail_bytes(mark->position);
    int rc = rw_collect_open(c, t);
    if (!rc)
        rc = rw_collect_content_read(&t->content, mark->position - tail, tail + n, &c->bytes);
    if (rc)
        return rc;
    const struct rw_slice got = rw_slice(c->bytes.p + before, c->bytes.n - before);
    const bool is_from_start = mark->position == tail;
    if (got.n < tail || !rw_collect_mark_follows(mark, rw_slice(got.p, tail)) ||
        (is_from_start && !rw_collect_mark_begins(mark, got))) {
        rw_collect_start_over(c, t);
        return RW_E_AGAIN;
    }
    if (is_from_start && !mark->first_n && got.n > 0)
        rw_collect_changed(c, t);
    if (is_from_start) {
        rw_collect_mark_first(mark, got);
        t->opening = rw_collect_opening_of(got);
    }
    t->read = t->at.file;
    t->problem = NULL;
    turn->parts[turn->n] = (struct part){t, before, before + tail, c->bytes.n};
    turn->is_at_end = got.n < tail + n;
    rc = leave_out_room(c, turn, &turn->parts[turn->n]);
    turn->n += !rc;
    return rc;
}

static int begin_turn(struct rw_collector *c, struct turn *turn, struct rw_collect_trail *t,
                      size_t n)
{
    rw_buf_clear(&c->bytes);
    turn->n = 0;
    return add_part(c, turn, t, n);
}

static struct rw_slice unread(const struct rw_collector *c, const struct turn *turn)
{
    return rw_slice(c->bytes.p + turn->parts->begin, c->bytes.n - turn->parts->begin);
}

static void advance(struct rw_collector *c, struct turn *turn, size_t n)
{
    const enum rw_collect_form form = turn->parts->trail->at.form;
    for (struct part *p = turn->parts; p < turn->parts + turn->n && n > 0; p++) {
        struct rw_collect_place *at = &p->trail->at;
        const size_t own = n < p->end - p->begin ? n : p->end - p->begin;
        p->begin += own;
        n -= own;
        rw_collect_mark_move(&at->mark, at->mark.position + own,
                             rw_slice(c->bytes.p + p->before, p->begin - p->before));
        at->form = form;
        rw_collect_changed(c, p->trail);
    }
}

/* ---- lines ---- */

/* After a start, the lines before the position tell which entry the next one belongs to, and the
 * file's first lines may name its columns. */
static void review(struct rw_collector *c, struct rw_collect_trail *t, uint64_t from, uint64_t to)
{
    rw_buf_clear(&c->bytes);
    if (rw_collect_content_read(&t->content, from, (size_t)(to - from), &c->bytes) || !c->bytes.n)
        return; /* the reading itself meets the same trouble */
    const uint8_t *end = c->bytes.p + c->bytes.n;
    const uint8_t *first = from > 0 ? memchr(c->bytes.p, '\n', c->bytes.n) : c->bytes.p;
    if (first)
        (void)rw_collect_feed(c, t->log,
                              (struct rw_collect_text){rw_slice(first, (size_t)(end - first)),
                                                       t->at.form, .is_review = true});
}

static void restore_context(struct rw_collector *c, struct rw_collect_trail *t)
{
    const uint64_t position = t->at.mark.position;
    if (t->at.form != RW_COLLECT_WITH_LF || position == 0)
        return;
    if (position > REVIEW_BYTES)
        review(c, t, 0, RW_COLLECT_MARK_BYTES);
    review(c, t, position > REVIEW_BYTES ? position - REVIEW_BYTES : 0, position);
}

/* Nothing more will be written to it. */
static bool is_complete(const struct rw_collector *c, const struct rw_collect_trail *t)
{
    if (t->content.ending)
        return !t->content.is_cut || rw_collect_is_quiet(c, t);
    return (t->at.is_rotated || c->o.exits) && rw_collect_is_quiet(c, t) &&
           !rw_collect_content_has_writer(&t->content);
}

static struct rw_collect_taken take_lines(struct rw_collector *c, struct turn *turn,
                                          bool ends_pieces, bool ends_line)
{
    const struct rw_collect_trail *t = turn->parts->trail;
    const struct rw_slice before = rw_slice(c->bytes.p, turn->parts->begin);
    const struct rw_collect_taken taken = rw_collect_feed(
        c, t->log,
        (struct rw_collect_text){unread(c, turn), t->at.form, .ends_pieces = ends_pieces,
                                 .ends_line = ends_line,
                                 .begins_inside = rw_collect_ends_inside(t->at.form, before)});
    advance(c, turn, taken.bytes);
    return taken;
}

/* Adds the log's next files, for as long as each before is read to its end. */
static void add_successors(struct rw_collector *c, struct turn *turn, size_t index)
{
    const size_t limit = turn->parts->begin + rw_collect_long_read(c);
    for (size_t i = index + 1; i < c->n_trails && is_same_log(c->trails[index], c->trails[i]);
         i++) {
        struct rw_collect_trail *next = c->trails[i];
        if (!is_readable(next) || next->at.is_finished)
            continue;
        if (!turn->is_at_end || turn->n == PARTS_MAX || c->bytes.n >= limit ||
            c->bytes.p[c->bytes.n - 1] != '\n' || next->at.mark.position > 0)
            return;
        const size_t before = c->bytes.n;
        const int rc = add_part(c, turn, next, limit - c->bytes.n);
        rw_collect_put_down(c, next);
        if (rc) {
            c->bytes.n = before;
            return;
        }
    }
}

/* An ordinary read has given no whole line, or only pieces. */
static int take_long(struct rw_collector *c, struct turn *turn, size_t index,
                     struct rw_collect_taken *taken)
{
    struct rw_collect_trail *t = turn->parts->trail;
    const int rc = turn->is_at_end ? RW_OK : begin_turn(c, turn, t, rw_collect_long_read(c));
    if (rc)
        return rc;
    t->at.form =
        rw_collect_judge(t->at.form, unread(c, turn), false, rw_collect_is_declared_text(c, t));
    if (taken->waits_for_piece && t->at.is_rotated)
        add_successors(c, turn, index);
    if (turn->n > 1 || unread(c, turn).n > RW_COLLECT_READ_BYTES)
        *taken = take_lines(c, turn, false, false);
    if (taken->bytes > 0)
        return RW_OK;
    const struct rw_collect_trail *last = turn->parts[turn->n - 1].trail;
    const bool ends_line = turn->n == 1 && turn->is_at_end && is_complete(c, t);
    if (ends_line && !taken->waits_for_piece)
        *taken = take_lines(c, turn, true, true);
    else if (!turn->is_at_end || turn->n == PARTS_MAX || rw_collect_is_quiet(c, last))
        *taken = take_lines(c, turn, true, false);
    return RW_OK;
}

/* ---- a turn ---- */

/* True: it has moved past one. */
static bool skip_hole(struct rw_collector *c, struct turn *turn)
{
    struct rw_collect_trail *t = turn->parts->trail;
    const size_t n = rw_collect_hole(t->at.form, unread(c, turn));
    const bool is_all = n == unread(c, turn).n;
    if (is_all && turn->is_at_end)
        return false;
    advance(c, turn, n);
    if (is_all && t->data_at > t->at.mark.position) /* the mark is of zeros there too */
        t->at.mark.position = t->data_at - t->data_at % 2;
    return n > 0;
}

static void refuse(struct rw_collector *c, struct turn *turn)
{
    struct rw_collect_trail *t = turn->parts->trail;
    const char *advice = rw_collect_is_archive(unread(c, turn)) ? " (an archive)"
                         : t->at.form == RW_COLLECT_BINARY
                             ? "; if it is a text log, specify it with --text"
                             : "";
    advance(c, turn, unread(c, turn).n); /* so that other content is noticed */
    t->at.is_finished = t->content.ending != NULL;
    rw_collect_tell(c, "%s is not read: %s%s", t->path, rw_collect_refusal(t->at.form), advice);
    c->has_skipped = true;
}

static void rewind_trail(struct rw_collect_trail *t)
{
    t->at.form = RW_COLLECT_UNJUDGED;
    t->at.is_finished = false;
    rw_collect_mark_move(&t->at.mark, 0, rw_slice("", 0));
}

/* It was refused, and has grown. False: the judgement stands. */
static bool judge_again(struct rw_collect_trail *t)
{
    if (t->at.form != RW_COLLECT_BINARY || t->at.mark.position >= RW_COLLECT_JUDGED_BYTES)
        return false;
    rewind_trail(t);
    return true;
}

/* An earlier process has rejected it as binary, perhaps by an older rule or without --text. */
static int check_form(struct rw_collector *c, struct rw_collect_trail *t)
{
    const bool is_declared = rw_collect_is_declared_text(c, t);
    rw_buf_clear(&c->bytes);
    int rc = rw_collect_open(c, t);
    if (!rc)
        rc = rw_collect_content_read(&t->content, 0, RW_COLLECT_READ_BYTES, &c->bytes);
    if (rc)
        return rc;
    const size_t hole = rw_collect_hole(RW_COLLECT_UNJUDGED, rw_slice(c->bytes.p, c->bytes.n));
    const enum rw_collect_form form = rw_collect_judge(
        RW_COLLECT_UNJUDGED, rw_slice(c->bytes.p + hole, c->bytes.n - hole), true, is_declared);
    if (form == RW_COLLECT_WITH_LF || (is_declared && rw_collect_is_text(form)))
        rewind_trail(t);
    return RW_OK;
}

/* *ret_has_more: it may have more to take right now. */
static int take_turn(struct rw_collector *c, size_t index, bool *ret_has_more, bool *ret_has_rest)
{
    struct rw_collect_trail *t = c->trails[index];
    struct turn turn;
    int rc = rw_collect_decide_late(c, t);
    if (rc || rw_collect_is_blank(t))
        return rc;
    rc = begin_turn(c, &turn, t, RW_COLLECT_READ_BYTES);
    if (rc || unread(c, &turn).n == 0)
        return rc;
    if (!rw_collect_is_text(t->at.form)) {
        *ret_has_more = judge_again(t);
        return RW_OK;
    }
    rw_collect_check_zone(c, index, unread(c, &turn));
    if (!t->log->has_context) {
        t->log->has_context = *ret_has_more = true;
        restore_context(c, t);
        return RW_OK;
    }
    if ((*ret_has_more = skip_hole(c, &turn)))
        return RW_OK;
    t->at.form = rw_collect_judge(t->at.form, unread(c, &turn), rw_collect_is_quiet(c, t),
                                  rw_collect_is_declared_text(c, t));
    if (!rw_collect_is_text(t->at.form)) {
        refuse(c, &turn);
        return RW_OK;
    }
    struct rw_collect_taken taken = {0};
    if (t->at.form != RW_COLLECT_UNJUDGED) {
        taken = take_lines(c, &turn, false, false);
        rc = taken.bytes > 0 ? RW_OK : take_long(c, &turn, index, &taken);
    }
    if (rc)
        return rc;
    t->waits_for_piece = taken.waits_for_piece;
    *ret_has_rest = turn.parts->begin < turn.parts->end;
    *ret_has_more = taken.bytes > 0 && (!turn.is_at_end || *ret_has_rest);
    return RW_OK;
}

static void finish_compressed(struct rw_collector *c, struct rw_collect_trail *t)
{
    if (t->content.is_cut) {
        rw_collect_tell(c, "%s is corrupt or truncated: it was read up to byte %llu", t->path,
                        (unsigned long long)t->at.mark.position);
        c->has_skipped = true;
    }
    t->at.is_finished = true;
    rw_collect_changed(c, t);
}

/* A pod's log goes with its folder. Neither a line nor a copy can follow then, so its descriptor
 * and its room on the disk are given back at once. */
static bool is_removed_for_good(const struct rw_collect_trail *t)
{
    struct rw_path folder;
    const struct rw_str own = rw_collect_folder_of(t->log->path);
    snprintf(folder.s, sizeof(folder.s), "%.*s/", own.n, own.p);
    return !t->content.ending && !rw_collect_exists(folder.s) &&
           rw_collect_content_is_spent(&t->content, t->at.mark.position);
}

/* It is read as far as it can be now. */
static void pause_reading(struct rw_collector *c, struct rw_collect_trail *t, bool has_rest)
{
    const bool is_quiet = rw_collect_is_quiet(c, t);
    t->waits_for_piece &= has_rest;
    t->due_ms = 0;
    if (!t->log->idle_ms)
        t->log->idle_ms = c->now_ms;
    if (t->content.ending && !has_rest && is_complete(c, t))
        finish_compressed(c, t);
    if (t->is_gone && !has_rest && (is_complete(c, t) || is_removed_for_good(t))) {
        rw_collect_lose(c, t);
    } else if (t->at.is_finished) {
        rw_collect_put_down(c, t);
    } else {
        const bool may_end = t->at.is_rotated || (c->o.exits && has_rest);
        if (t->waits_for_piece || (may_end && !is_quiet))
            t->due_ms = c->now_ms + RECHECK_MS;
        else if (t->at.is_rotated && (has_rest || t->is_gone) && !c->o.exits)
            t->due_ms = c->now_ms + RW_COLLECT_QUIET_MS;
        if (c->o.exits && !has_rest)
            t->due_ms = 0;
        rw_collect_put_down(c, t);
    }
}

static void read_trail(struct rw_collector *c, size_t index)
{
    struct rw_collect_trail *t = c->trails[index];
    bool has_more = false, has_rest = false;
    if (!t->is_form_checked)
        t->is_form_checked =
            t->at.form != RW_COLLECT_BINARY || t->is_history || check_form(c, t) == RW_OK;
    if (t->at.is_finished) {
        t->due_ms = 0;
        if (t->is_gone)
            rw_collect_lose(c, t);
        rw_collect_put_down(c, t);
        return;
    }
    const int rc = take_turn(c, index, &has_more, &has_rest);
    if (rc) {
        t->due_ms = 0; /* the next scan tries again */
        t->waits_for_piece = false;
        t->is_unverified = true;
        rw_collect_trouble(c, t, rc);
        if (t->is_gone)
            rw_collect_lose(c, t);
        rw_collect_put_down(c, t);
    } else if (!has_more) {
        pause_reading(c, t, has_rest);
    } else if (c->n_open > c->open_max && !t->content.ending) {
        rw_collect_put_down(c, t);
    }
}

static bool is_due(const struct rw_collector *c, const struct rw_collect_trail *t)
{
    return t->due_ms && t->due_ms <= c->now_ms && is_readable(t);
}

/* It is being renamed or compressed, and one of the next scans tells where its lines are. */
static bool is_moving(const struct rw_collector *c, const struct rw_collect_trail *t)
{
    if (!t->log || t->problem || !rw_collect_behind(t))
        return false;
    if (t->at.lost_ms)
        return t->is_sought;
    return c->wants_scan && t->at.is_rotated &&
           (t->is_unverified || t->role == RW_COLLECT_UNDECIDED);
}

static bool waits_for_older(struct rw_collector *c, size_t index)
{
    for (size_t i = index; i-- > 0 && is_same_log(c->trails[index], c->trails[i]);) {
        struct rw_collect_trail *older = c->trails[i];
        if (is_moving(c, older)) {
            c->trails[index]->due_ms = c->now_ms + 1;
            return true;
        }
        if (!is_due(c, older) && !(is_readable(older) && older->waits_for_piece))
            continue;
        if (!is_due(c, older)) /* this file may have the rest of its line */
            c->trails[index]->due_ms = older->due_ms;
        return true;
    }
    return false;
}

int64_t rw_collect_read_files(struct rw_collector *c)
{
    int64_t next_ms = INT64_MAX;
    for (; c->turn < c->n_trails; c->turn++) {
        if (!is_due(c, c->trails[c->turn]) || waits_for_older(c, c->turn))
            continue;
        if (!rw_collect_has_room(c))
            return c->now_ms;
        read_trail(c, c->turn);
    }
    c->turn = 0;
    for (size_t i = 0; i < c->n_trails; i++)
        if (c->trails[i]->due_ms && c->trails[i]->due_ms < next_ms && is_readable(c->trails[i]))
            next_ms = c->trails[i]->due_ms;
    return next_ms;
}
