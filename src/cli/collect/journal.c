/*
 * The journal, by `journalctl -o json`. The cursor of the last entry that was taken is committed
 * like a position. journalctl is asked for that entry again: if another comes first, the journal
 * has dropped entries that were never read.
 */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include "base/json_scan.h"
#include "cli/collect/collect.h"
#include "line/text.h"

enum { RESTART_MS = 5000 };

/* Null: the line has none. */
static struct rw_str cursor_of(struct rw_str line)
{
    struct rw_json_scan scan = rw_json_scan(line, NULL);
    struct rw_json_value name, value;
    while (rw_json_next_member(&scan, &name, &value) == RW_OK)
        if (rw_str_is(name.text, "__CURSOR") && value.kind == RW_JSON_STRING)
            return value.text;
    return RW_STR_NULL;
}

/* ---- journalctl ---- */

static void fail_journal(struct rw_collector *c, int rc)
{
    struct rw_collect_journal *j = &c->journal;
    rw_collect_tell(c, "the journal can not be read: %s",
                    rc == RW_E_NOT_FOUND ? "journalctl is not installed" : "journalctl has ended");
    j->has_failed = c->has_skipped = true;
}

/* --follow alone would keep to the last lines of this boot, even with --boot=all. */
static void start_journalctl(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    const char *argv[16] = {"journalctl", "--output=json", "--all", "--no-pager", "--merge"};
    size_t n = 5;
    if (!c->exits) {
        argv[n++] = "--follow";
        argv[n++] = "--no-tail";
    }
    if (j->folder) {
        argv[n++] = "--directory";
        argv[n++] = j->folder;
    }
    if (j->cursor.n > 0) {
        argv[n++] = "--cursor";
        argv[n++] = rw_buf_cstr(&j->cursor);
    }
    rw_buf_clear(&j->text);
    j->repeats_cursor = j->cursor.n > 0;
    j->start_ms = c->now_ms + RESTART_MS;
    const int rc = rw_collect_child_start(&j->child, argv, -1);
    if (rc)
        fail_journal(c, rc);
    else
        (void)fcntl(j->child.output, F_SETFL, O_NONBLOCK);
    j->has_ended = rc && c->exits;
}

/* True: there may be more. */
static bool receive(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    if (!rw_buf_reserve(&j->text, RW_COLLECT_READ_BYTES)) {
        rw_collect_fail(c, RW_E_NOMEM);
        return false;
    }
    const ssize_t n = read(j->child.output, j->text.p + j->text.n, RW_COLLECT_READ_BYTES);
    if (n > 0) {
        j->text.n += (size_t)n;
        j->grown_ms = c->now_ms;
        j->has_failed = false;
    } else if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
        const int rc = rw_collect_child_wait(&j->child);
        if (rc || !c->exits)
            fail_journal(c, rc);
        j->has_ended = c->exits;
    }
    return n == RW_COLLECT_READ_BYTES;
}

/* ---- entries ---- */

/* False: it has not come yet. */
static bool skip_repeated_entry(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    struct rw_str rest = rw_text_of(rw_slice(j->text.p, j->text.n));
    const struct rw_str line = rw_text_cut(&rest, '\n');
    if (!rest.p)
        return false;
    j->repeats_cursor = false;
    if (rw_str_is(cursor_of(line), rw_buf_cstr(&j->cursor))) {
        rw_buf_consume(&j->text, (size_t)line.n + 1);
        return true;
    }
    c->files_lost++;
    rw_cli_note(c->cli, "the journal no longer has the last entry that was read; those that it has "
                        "removed since are lost");
    return true;
}

/* Of the last of these lines that has one. */
static void take_cursor(struct rw_collector *c, struct rw_str lines)
{
    struct rw_buf *cursor = &c->journal.cursor;
    struct rw_str found = RW_STR_NULL;
    while (lines.n > 0 && !found.p) {
        const char *before = memrchr(lines.p, '\n', (size_t)lines.n - 1);
        const char *last = before ? before + 1 : lines.p;
        found = cursor_of(rw_text_between(last, lines.p + lines.n));
        lines = rw_text_between(lines.p, last);
    }
    if (!found.p)
        return;
    rw_buf_clear(cursor);
    rw_buf_add(cursor, found.p, (size_t)found.n);
    rw_collect_fail(c, cursor->failed ? RW_E_NOMEM : RW_OK);
    c->store.is_dirty = true;
}

/* Only whole entries, however long: a cursor can not point into one. */
static void take_entries(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    const size_t n = rw_collect_whole_lines(RW_COLLECT_WITH_LF, rw_slice(j->text.p, j->text.n));
    const bool ends_pieces = j->has_ended || n > rw_collect_long_read(c) ||
                             c->now_ms - j->grown_ms >= RW_COLLECT_QUIET_MS;
    if (n == 0)
        return;
    const struct rw_collect_taken taken =
        rw_collect_feed(c, &j->log,
                        (struct rw_collect_text){rw_slice(j->text.p, n), RW_COLLECT_WITH_LF,
                                                 .ends_pieces = ends_pieces});
    take_cursor(c, rw_text_of(rw_slice(j->text.p, taken.bytes)));
    rw_buf_consume(&j->text, taken.bytes);
}

int64_t rw_collect_read_journal(struct rw_collector *c)
{
    struct rw_collect_journal *j = &c->journal;
    if (!j->is_wanted || j->has_ended)
        return INT64_MAX;
    if (!j->child.pid && c->now_ms >= j->start_ms)
        start_journalctl(c);
    if (!j->child.pid)
        return j->start_ms;
    if (!rw_collect_has_room(c))
        return c->now_ms;
    const bool has_more = receive(c);
    if (j->text.n > 0 && (!j->repeats_cursor || skip_repeated_entry(c)))
        take_entries(c);
    if (has_more || !j->child.pid)
        return c->now_ms;
    return j->text.n > 0 || c->exits ? c->now_ms + RW_COLLECT_QUIET_MS : INT64_MAX;
}

void rw_collect_journal_close(struct rw_collector *c)
{
    rw_collect_child_kill(&c->journal.child);
    rw_buf_deinit(&c->journal.text);
    rw_buf_deinit(&c->journal.cursor);
    rw_collect_log_deinit(&c->journal.log);
}
