/* Who writes for a child (fork.h): what a process notes at fork(), and what its child makes of it.
 */
#include "logger/fork.h"

#include <string.h>
#include "logger/await.h"
#include "logger/process.h"
#include "os/confined.h"
#include "os/console.h"
#include "os/task.h"

/* Lines that another process can not write for this one: for a callback or memory of its own, into
 * a file that has its number, or to where its standard output leads by now. */
static bool is_private(const struct rw_lg_engine *parents, const struct rw_lg_config_appender *a)
{
    if (strcmp(a->type, "callback") == 0 || strcmp(a->type, "memory") == 0)
        return true;
    if (strcmp(a->type, "console") == 0)
        for (int i = 0; i < 2; i++)
            if (parents->streams[i] != rw_os_console_identity(1 + i))
                return true;
    for (unsigned i = 0; i < a->n_settings; i++)
        if (strcmp(a->settings[i].key, "path") == 0 && strstr(a->settings[i].value, "%p"))
            return true;
    return false;
}

static bool has_private_appender(const struct rw_lg_engine *parents, const struct rw_lg_config *c)
{
    for (unsigned i = 0; i < c->n_appenders; i++)
        if (is_private(parents, &c->appenders[i]))
            return true;
    return false;
}

bool rw_lg_writer_has_ended(const struct rw_lg_writer *w)
{
    return w->pid && (!rw_os_process_exists(w->pid) || rw_os_process_is_zombie(w->pid));
}

bool rw_lg_writer_has_closed(const struct rw_lg_writer *w)
{
    const struct rw_lg_shared *header = w->header;
    return header && atomic_load(&header->has_left);
}

bool rw_lg_writer_lives(const struct rw_lg_writer *w)
{
    return w->number && !rw_lg_writer_has_closed(w) && !rw_lg_writer_has_ended(w);
}

void rw_lg_writer_deinit(struct rw_lg_writer *w)
{
    rw_os_shared_end_view(atomic_exchange(&w->header, NULL));
    rw_lg_claim_free(atomic_exchange(&w->claim, NULL));
}

void rw_lg_fork_prepare(struct rw_lg_engine *e)
{
    struct rw_lg_writer *self = &e->family.self;
    e->forked_by = rw_os_process_id();
    for (int i = 0; i < 2; i++)
        e->streams[i] = rw_os_console_identity(1 + i);
    e->forks_confined = rw_os_is_confined();
    if (!rw_lg_running() || e->config.sync || self->bell || e->forks_confined ||
        !(self->bell = rw_os_shared_page()))
        return;
    self->number = e->number;
    self->pid = e->pid;
    self->session = rw_os_session_id();
    rw_lg_fork_prepare_as_root(e);
    if (!self->header)
        self->header = rw_os_shared_view(e->collector.map->path);
    rw_lg_set_wake_word(&self->bell->wake_word);
}

void rw_lg_fork_begin_child(struct rw_lg_engine *parents)
{
    struct rw_lg_family *f = &parents->family;
    rw_lg_fork_set_no_writer();
    if (!parents->forks_confined &&
        rw_os_parent_id() == 0) /* the first process of a new pid namespace */
        f->writer.pid = f->successor.pid = f->self.pid = 0;
}

static const struct rw_lg_writer *writer_for_children(const struct rw_lg_family *f)
{
    return f->writer.number ? &f->writer : &f->self;
}

static const struct rw_lg_writer *successor_for_children(const struct rw_lg_family *f)
{
    static const struct rw_lg_writer none;
    if (rw_lg_writer_lives(&f->successor))
        return &f->successor;
    return f->writer.number && rw_lg_writer_lives(&f->self) ? &f->self : &none;
}

static bool could_be_successor(const struct rw_lg_engine *parents)
{
    return !successor_for_children(&parents->family)->number &&
           !has_private_appender(parents, &parents->config);
}

bool rw_lg_fork_needs_writer(const struct rw_lg_engine *parents)
{
    const struct rw_lg_writer *writer = writer_for_children(&parents->family);
    return rw_os_parent_id() != writer->pid && rw_lg_writer_has_ended(writer) &&
           could_be_successor(parents);
}

bool rw_lg_fork_is_daemon(const struct rw_lg_engine *parents)
{
    const struct rw_lg_writer *writer = writer_for_children(&parents->family);
    return writer->pid && rw_os_session_id() != writer->session && could_be_successor(parents);
}

bool rw_lg_has_rings_in_usual_folder(const struct rw_lg_engine *e)
{
    const char *path = e->collector.map->path;
    size_t n = strlen(e->config.dir);
    return strncmp(path, e->config.dir, n) == 0 && path[n] == '/';
}

/* Forked after a setuid(), it has its rings in a folder of the new user, where a writer of another
 * user does not look. */
static bool is_hidden_from(const struct rw_lg_engine *e, uint32_t writer_pid)
{
    return !rw_lg_has_rings_in_usual_folder(e) && writer_pid &&
           rw_os_process_is_foreign(writer_pid);
}

void rw_lg_fork_choose_writer(struct rw_lg_engine *e)
{
    const struct rw_lg_family *of = &e->parents->family;
    struct rw_lg_writer writer = *writer_for_children(of);
    bool is_unreadable = !e->number || is_hidden_from(e, writer.pid);
    if (is_unreadable)
        rw_lg_write_through(RW_LG_FIRST_CALLS);
    if (!writer.number || is_unreadable || has_private_appender(e->parents, &e->config)) {
        rw_lg_writer_deinit(&writer);
        return;
    }
    rw_lg_fork_set_writer(e, &writer);
    e->family.successor = *successor_for_children(of);
}
