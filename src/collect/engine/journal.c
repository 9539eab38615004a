/*
 * The journal, by `journalctl -o json`. The cursor of the last entry that was taken is committed
 * like a position. journalctl is asked for that entry again: if another comes first, the journal
 * has dropped entries that were never read. journalctl would then go by the cursor's time, and a
 * later boot may have an earlier clock. So the whole journal is reviewed for entries that are new.
 * The old cursor stays until that has ended, so that a start in between reviews it again.
 * Several machines take turns at all this, and none is followed (collect/machines.h).
 */
#include <errno.h>
#include <unistd.h>
#include "collect/engine/collect.h"
#include "line/text.h"

enum { RESTART_MS = 5000, RESTART_AFTER_CHANGE_MS = 200 };
/* Between its turns a machine pauses for a part of the time that it has been silent. */
enum { PAUSE_MIN_MS = 1000, PAUSE_MAX_MS = 30000, PAUSE_SHARE = 4 };

static struct rw_str text_in(const struct rw_buf *b)
{
    return rw_text_of(rw_slice(b->p, b->n));
}

static void set_cursor(struct rw_buf *cursor, struct rw_str text)
{
    if (text.n <= 0)
        return;
    rw_buf_clear(cursor);
    rw_buf_add(cursor, text.p, (size_t)text.n);
}

/* ---- journalctl ---- */

static void fail_journal(struct rw_collector *c, int rc)
{
    struct rw_collect_journal *j = &c->journal;
    rw_collect_tell(c, "the journal cannot be read: %s",
                    rc == RW_E_NOT_FOUND ? "journalctl is not installed" : "journalctl has exited");
    j->has_failed = c->has_skipped = true;
}

/* --follow alone would keep to the last lines of this boot. Versions 250 to 253 refuse it beside
 * --merge unless --boot=all comes later, which version 239 does not know. */
static void start_journalctl(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    const char *argv[16] = {"journalctl", "--output=json", "--all", "--no-pager", "--merge"};
    size_t n = 5;
    char match[sizeof("_MACHINE_ID=") + RW_COLLECT_MACHINE_CHARS];
    /* One that follows would only be silent if it had no entry for the cursor. */
    j->follows = !c->o.exits && !j->machine->id[0] &&
                 (j->has_caught_up || !rw_collect_names_boot(text_in(&j->machine->cursor)));
    j->has_caught_up = j->has_written = false;
    j->repeats_cursor = j->machine->cursor.n > 0 && !j->machine->is_in_review;
    j->review.before = j->machine->boots;
    j->review.seen = (struct rw_collect_boots){0};
    rw_buf_clear(&j->review.cursor);
    if (j->follows) {
        argv[n++] = "--follow";
        argv[n++] = "--no-tail";
    }
    if (j->follows && !j->lacks_boot_all)
        argv[n++] = "--boot=all";
    if (c->o.journal_folder) {
        argv[n++] = "--directory";
        argv[n++] = c->o.journal_folder;
    }
    if (j->repeats_cursor) {
        argv[n++] = "--cursor";
        argv[n++] = rw_buf_cstr(&j->machine->cursor);
    }
    if (j->machine->id[0]) {
        snprintf(match, sizeof(match), "_MACHINE_ID=%s", j->machine->id);
        argv[n++] = match;
    }
    rw_buf_clear(&j->text);
    j->start_ms = c->now_ms + RESTART_MS;
    if (!rw_collect_check_journal_folder(c, &j->stamp)) {
        j->has_failed = c->has_skipped = true;
        j->has_ended = c->o.exits;
        return;
    }
    const int rc = rw_collect_child_start(&j->child, argv, -1);
    if (rc)
        fail_journal(c, rc);
    j->has_ended = rc && c->o.exits;
}

/* What journalctl has just written may have come through a link that was not judged. Then it is
 * dropped, and another journalctl goes on from the cursor. */
static bool drop_if_folder_changed(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    uint64_t stamp;
    if (rw_collect_check_journal_folder(c, &stamp) && stamp == j->stamp)
        return false;
    rw_collect_child_kill(&j->child);
    rw_buf_clear(&j->text);
    j->start_ms = c->now_ms + RESTART_AFTER_CHANGE_MS;
    return true;
}

/* The whole journal has got a second machine, of which journalctl may have passed over entries. */
static bool drop_if_merged(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    if (j->machine->id[0] || !rw_collect_machines_are_several(&j->machines))
        return false;
    rw_collect_child_kill(&j->child);
    rw_buf_clear(&j->text);
    j->start_ms = c->now_ms;
    return true;
}

/* ---- entries ---- */

/* True: a review begins. */
static bool miss_cursor(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    c->files_lost++;
    rw_collect_note(c, "the journal no longer has the last entry that was read; any later entries "
                       "that it has removed are lost");
    /* One that follows has just caught up: another review could go round in a circle. */
    if (j->follows || !rw_collect_names_boot(text_in(&j->machine->cursor)))
        return false;
    rw_collect_child_kill(&j->child);
    rw_buf_clear(&j->text);
    j->machine->is_in_review = true;
    j->start_ms = c->now_ms;
    return true;
}

/* False: it has not come yet, or journalctl has to start again. */
static bool skip_repeated_entry(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    struct rw_str rest = text_in(&j->text);
    const struct rw_str line = rw_text_cut(&rest, '\n');
    if (!rest.p)
        return false;
    j->repeats_cursor = false;
    if (!rw_str_eq(rw_collect_cursor_of(line), text_in(&j->machine->cursor)))
        return !miss_cursor(c);
    rw_buf_consume(&j->text, (size_t)line.n + 1);
    return true;
}

/* True: the entry was taken before. */
static bool review_entry(struct rw_collector *c, struct rw_str line)
{
    struct rw_collect_review *r = &c->journal.review;
    const struct rw_str cursor = rw_collect_cursor_of(line);
    rw_collect_boots_add(&r->seen, cursor);
    set_cursor(&r->cursor, cursor);
    const struct rw_buf *own = &c->journal.machine->cursor;
    return rw_collect_boots_have(
        &r->before, text_in(own->n > 0 ? own : &c->journal.machines.whole.cursor), cursor);
}

/* Removes what is not to be stored from the lines that the last `added` bytes have completed. */
static void sift_entries(struct rw_collector *c, size_t added)
{
    struct rw_buf *text = &c->journal.text;
    char *begin = (char *)text->p, *end = begin + text->n;
    if (!memchr(end - added, '\n', added))
        return;
    char *before = memrchr(begin, '\n', text->n - added);
    char *from = before ? before + 1 : begin, *to = from;
    for (char *lf; (lf = memchr(from, '\n', (size_t)(end - from))); from = lf + 1) {
        if (c->o.journal_folder && !c->journal.machine->id[0])
            rw_collect_see_machine(c, rw_collect_machine_of(rw_text_between(from, lf)));
        if (c->journal.machine->is_in_review && review_entry(c, rw_text_between(from, lf)))
            continue;
        const size_t n = rw_collect_strip_core(from, (size_t)(lf + 1 - from));
        to = (char *)memmove(to, from, n) + n;
    }
    memmove(to, from, (size_t)(end - from));
    text->n -= (size_t)(from - to);
}

/* Only whole entries, however long: a cursor can not point into one. */
static void take_entries(struct rw_collector *c, bool are_last)
{
    struct rw_collect_journal *j = &c->journal;
    if (j->text.n == 0 || (j->repeats_cursor && !skip_repeated_entry(c)))
        return;
    const size_t n = rw_collect_whole_lines(RW_COLLECT_WITH_LF, rw_slice(j->text.p, j->text.n));
    const bool ends_pieces =
        are_last || n > rw_collect_long_read(c) || c->now_ms - j->grown_ms >= RW_COLLECT_QUIET_MS;
    if (n == 0)
        return;
    const struct rw_collect_taken taken =
        rw_collect_feed(c, &j->log,
                        (struct rw_collect_text){rw_slice(j->text.p, n), RW_COLLECT_WITH_LF,
                                                 .ends_pieces = ends_pieces});
    for (struct rw_str rest = rw_text_of(rw_slice(j->text.p, taken.bytes)); rest.n > 0;) {
        const struct rw_str cursor = rw_collect_cursor_of(rw_text_cut(&rest, '\n'));
        rw_collect_boots_add(&j->machine->boots, cursor);
        if (!j->machine->is_in_review)
            set_cursor(&j->machine->cursor, cursor);
        j->machine->taken_ms = c->now_ms;
        j->machine->waiting_ms = 0;
        c->store.is_dirty = true;
    }
    rw_buf_consume(&j->text, taken.bytes);
}

/* ---- its output ---- */

/* A journal that shows nothing may only be unmounted: what was read is then not forgotten. */
static void end_review(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    if (j->review.cursor.n == 0)
        return;
    set_cursor(&j->machine->cursor, text_in(&j->review.cursor));
    j->machine->boots = j->review.seen;
    j->machine->is_in_review = false;
    c->store.is_dirty = true;
}

/* A piece that is left is shown again in the machine's next turn. */
static void end_turn(struct rw_collector *c)
{
    struct rw_collect_machine *m = c->journal.machine;
    if (m->waiting_ms && c->now_ms - m->waiting_ms >= RW_COLLECT_QUIET_MS)
        take_entries(c, true);
    if (!m->waiting_ms && c->journal.text.n > 0)
        m->waiting_ms = c->now_ms;
    if (!m->taken_ms)
        m->taken_ms = c->now_ms;
    const int64_t pause_ms = PAUSE_MIN_MS + (c->now_ms - m->taken_ms) / PAUSE_SHARE;
    m->due_ms = c->now_ms + (pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
}

static void take_end(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    const int rc = rw_collect_child_wait(&j->child);
    const bool may_be_refused = j->follows && rc == RW_E_IO && !j->has_written;
    j->lacks_boot_all ^= may_be_refused;
    if (may_be_refused && j->lacks_boot_all) {
        j->start_ms = c->now_ms;
        return;
    }
    take_entries(c, c->o.exits || (!rc && j->machine->is_in_review));
    if (rc || j->follows) {
        fail_journal(c, rc);
    } else if (j->repeats_cursor && miss_cursor(c)) {
        return;
    } else {
        end_review(c);
        j->has_caught_up = !j->machine->is_in_review;
        j->start_ms = j->has_caught_up ? c->now_ms : j->start_ms;
    }
    if (c->o.exits) {
        j->machine->due_ms = INT64_MAX;
        j->start_ms = c->now_ms;
    } else if (j->machine->id[0]) {
        end_turn(c);
    }
}

/* True: there may be more. */
static bool receive(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    (void)rw_buf_reserve(&j->text, RW_COLLECT_READ_BYTES);
    const ssize_t n = read(j->child.output, j->text.p + j->text.n, RW_COLLECT_READ_BYTES);
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) {
        take_end(c);
        return false;
    }
    if (n > 0 && drop_if_folder_changed(c))
        return false;
    if (n > 0) {
        j->text.n += (size_t)n;
        j->grown_ms = c->now_ms;
        j->has_failed = false;
        j->has_written = true;
        sift_entries(c, (size_t)n);
    }
    if (drop_if_merged(c))
        return false;
    take_entries(c, false);
    return n == RW_COLLECT_READ_BYTES || (n > 0 && !j->follows);
}

static int64_t read_entries(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    if (!j->child.pid && c->now_ms >= j->start_ms) {
        j->machine = rw_collect_machines_next(&j->machines);
        if (!j->machine || j->machine->due_ms > c->now_ms)
            return j->machine ? j->machine->due_ms : INT64_MAX;
        start_journalctl(c);
    }
    if (!j->child.pid)
        return j->start_ms;
    if (!rw_collect_has_room(c) || receive(c) || !j->child.pid)
        return c->now_ms;
    return j->text.n > 0 || c->o.exits ? c->now_ms + RW_COLLECT_QUIET_MS : INT64_MAX;
}

int64_t rw_collect_read_journal(struct rw_collector *c)
{
    if (!c->o.reads_journal || c->journal.has_ended)
        return INT64_MAX;
    const int64_t census_ms = rw_collect_take_census(c);
    const int64_t entries_ms = c->journal.census.due_ms ? read_entries(c) : INT64_MAX;
    return census_ms < entries_ms ? census_ms : entries_ms;
}

void rw_collect_journal_close(struct rw_collector *c)
{
    rw_collect_child_kill(&c->journal.child);
    rw_buf_deinit(&c->journal.text);
    rw_collect_child_kill(&c->journal.census.child);
    rw_buf_deinit(&c->journal.census.text);
    rw_collect_machines_deinit(&c->journal.machines);
    rw_buf_deinit(&c->journal.review.cursor);
    rw_collect_log_deinit(&c->journal.log);
}
