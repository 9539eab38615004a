/* Finds the machines in a folder of journals, by `journalctl --field`. */
#include "collect/engine/collect.h"

#include <errno.h>
#include <unistd.h>
#include "line/text.h"

enum { CENSUS_MS = 5000, TEXT_BYTES_MAX = 1 << 20 };

void rw_collect_see_machine(struct rw_collector *c, struct rw_str id)
{
    const int rc = rw_collect_machines_see(&c->journal.machines, id);
    if (rc != RW_E_FULL) {
        rw_collect_fail(c, rc);
        return;
    }
    rw_collect_tell(
        c, "only %d machines of %s are read: use another directory and collector for the rest",
        RW_COLLECT_MACHINES, c->o.journal_folder);
    c->has_skipped = true;
}

static int start_census(struct rw_collector *c)
{
    const char *const argv[] = {
        "journalctl", "--field=_MACHINE_ID", "--quiet",           "--no-pager",
        "--merge",    "--directory",         c->o.journal_folder, NULL};
    uint64_t stamp;
    return rw_collect_check_journal_folder(c, &stamp)
               ? rw_collect_child_start(&c->journal.census.child, argv, -1)
               : RW_COLLECT_REFUSED;
}

/* RW_E_AGAIN: more will come. */
static int receive_ids(struct rw_collect_census *census)
{
    char bytes[4096];
    ssize_t n;
    while ((n = read(census->child.output, bytes, sizeof(bytes))) > 0) {
        rw_buf_add(&census->text, bytes, (size_t)n);
        if (census->text.failed || census->text.n > TEXT_BYTES_MAX)
            return RW_E_NOMEM;
    }
    return n < 0 && (errno == EAGAIN || errno == EINTR) ? RW_E_AGAIN
                                                        : rw_collect_child_wait(&census->child);
}

static bool is_listed(const struct rw_collect_census *census, const struct rw_collect_machine *m)
{
    return census->text.n > 0 &&
           memmem(census->text.p, census->text.n, m->id, RW_COLLECT_MACHINE_CHARS);
}

/* Its cursor is kept, for its files may come back. */
static void miss_machine(struct rw_collector *c, struct rw_collect_machine *m)
{
    m->is_present = false;
    c->store.is_dirty = true;
    if (rw_collect_machines_are_several(&c->journal.machines))
        rw_collect_note(
            c,
            "the journal no longer has entries of the machine %s; any that were not read "
            "yet are lost",
            m->id);
}

static void end_census(struct rw_collector *c, int rc)
{
    struct rw_collect_journal *j = &c->journal;
    struct rw_collect_census *census = &j->census;
    if (rc && rc != RW_COLLECT_REFUSED)
        rw_collect_tell(c,
                        "cannot list the machines in %s: check the output of `journalctl "
                        "--field=_MACHINE_ID` for that directory",
                        c->o.journal_folder);
    c->has_skipped |= rc != RW_OK;
    for (struct rw_str rest = rw_text_of(rw_slice(census->text.p, census->text.n)); rest.n > 0;)
        rw_collect_see_machine(c, rw_text_cut(&rest, '\n'));
    for (size_t i = 0; i < j->machines.n && !rc; i++)
        if (j->machines.each[i]->is_present && !is_listed(census, j->machines.each[i]))
            miss_machine(c, j->machines.each[i]);
    rw_collect_child_kill(&census->child);
    rw_buf_clear(&census->text);
    census->due_ms = c->o.exits ? INT64_MAX : c->now_ms + CENSUS_MS;
}

int64_t rw_collect_take_census(struct rw_collector *c)
{
    struct rw_collect_census *census = &c->journal.census;
    if (!c->o.journal_folder)
        census->due_ms = INT64_MAX;
    if (c->now_ms < census->due_ms)
        return census->due_ms;
    int rc = census->child.pid ? RW_OK : start_census(c);
    if (!rc)
        rc = receive_ids(census);
    if (rc == RW_E_AGAIN)
        return c->now_ms + 1;
    end_census(c, rc);
    return census->due_ms;
}
