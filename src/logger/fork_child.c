/* The child's side of fork.h: chooses a writer, watches it and asks it to flush. */
#include "logger/fork.h"

#include <string.h>
#include <time.h>
#include "logger/await.h"
#include "logger/process.h"
#include "os/console.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { CLAIM_TRIES = 100 };
#define MS         1000000ll
#define LOOK_NS    (250 * MS)
#define AGAIN_NS   (20 * MS)
#define SUSPECT_NS (200 * MS)
#define SILENCE_NS (2000 * MS)

/* Memory that the writer shares with all that come of it. */
struct rw_lg_bell {
    _Atomic uint32_t births;
    _Atomic uint32_t wake_word; /* the writer's collector waits here */
};

/* For calls, which may look at nothing that is freed. */
static struct rw_lg_bell *_Atomic writers_bell;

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

void rw_lg_fork_prepare(struct rw_lg_engine *e)
{
    e->forked_by = rw_os_process_id();
    for (int i = 0; i < 2; i++)
        e->streams[i] = rw_os_console_identity(1 + i);
    if (!rw_lg_running() || !atomic_load(&e->writes) || e->config.sync)
        return;
    if (!e->family.bell && (e->family.bell = rw_os_shared_page()) && !e->family.writers_header)
        e->family.writers_header = rw_os_shared_view(e->collector.map->path);
    if (e->family.bell && rw_lg_collector_wake_word() != &e->family.bell->wake_word)
        rw_lg_set_wake_word(&e->family.bell->wake_word);
}

/* From another pid namespace, a writer that lives can not be told from one that has ended. */
void rw_lg_fork_begin_child(struct rw_lg_engine *parents)
{
    if (rw_os_parent_id() == 0)
        rw_lg_claim_free(atomic_exchange(&parents->family.claim, NULL));
}

bool rw_lg_fork_needs_writer(const struct rw_lg_engine *parents)
{
    uint32_t writer = parents->family.writer ? parents->family.writer_pid : parents->pid;
    uint32_t parent = rw_os_parent_id(); /* 0: in another namespace, where pids say nothing */
    return parents->family.bell && parent && parent != writer &&
           (!rw_os_process_exists(writer) || rw_os_process_is_zombie(writer)) &&
           !has_private_appender(parents, &parents->config);
}

static bool has_rings_in_usual_folder(const struct rw_lg_engine *e)
{
    const char *path = e->collector.map->path;
    size_t n = strlen(e->config.dir);
    return strncmp(path, e->config.dir, n) == 0 && path[n] == '/';
}

/* Forked after a setuid(), it has its rings in a folder of the new user, where a writer of another
 * user does not look. */
static bool is_hidden_from(const struct rw_lg_engine *e, uint32_t writer_pid)
{
    return !has_rings_in_usual_folder(e) && rw_os_process_is_foreign(writer_pid);
}

void rw_lg_fork_choose_writer(struct rw_lg_engine *e)
{
    const struct rw_lg_engine *parents = e->parents;
    struct rw_lg_family f = {.writer = parents->family.writer,
                             .writer_pid = parents->family.writer_pid,
                             .bell = parents->family.bell,
                             .writers_header = parents->family.writers_header,
                             .claim = parents->family.claim};
    if (!f.writer) {
        f.writer = parents->number;
        f.writer_pid = parents->pid;
    }
    f.writer_is_parent = parents->forked_by == f.writer_pid;
    bool is_unreadable = !e->number || is_hidden_from(e, f.writer_pid);
    bool alone =
        !f.bell || is_unreadable || e->config.sync || has_private_appender(parents, &e->config);
    if (is_unreadable)
        rw_lg_write_through(RW_LG_FIRST_CALLS);
    if (alone) {
        rw_os_shared_end_view(f.writers_header);
        rw_lg_claim_free(f.claim);
    }
    e->family = alone ? (struct rw_lg_family){.writer = 0} : f;
    atomic_store(&writers_bell, e->family.bell);
    atomic_store(&rw_lg_engine_header(e)->writer, e->family.writer);
}

void rw_lg_fork_announce_child(const struct rw_lg_engine *e)
{
    if (e->family.writer)
        atomic_fetch_add(&e->family.bell->births, 1);
}

uint32_t rw_lg_fork_births(const struct rw_lg_engine *e)
{
    return atomic_load(&e->family.bell->births);
}

bool rw_lg_fork_is_first(const struct rw_lg_engine *e)
{
    return atomic_load(&e->writes) && (!e->parents || rw_os_parent_id() != e->parents->forked_by);
}

/* ---- as long as somebody writes ---- */

struct pulse {
    uint32_t beat;
    int64_t since_ns; /* when it was seen to move */
    bool missed;      /* it has not moved since the look before */
};

/* Its process lives, but has closed the logger or become another program. Only a child that can
 * still open the files of rings can tell. */
static bool writer_has_left(const struct rw_lg_engine *e)
{
    return rw_os_user_id() == e->user && has_rings_in_usual_folder(e) &&
           !rw_lg_map_lives(e->config.dir, e->config.name, e->family.writer) &&
           rw_os_shared_is_owned(e->collector.map->path);
}

static bool writer_is_gone(const struct rw_lg_engine *e, struct pulse *p)
{
    const struct rw_lg_shared *h = rw_lg_engine_header(e);
    int64_t now = rw_os_mono_ns();
    uint32_t beat = atomic_load(&h->beat);
    p->missed = true;
    if (beat != p->beat || !p->since_ns)
        *p = (struct pulse){.beat = beat, .since_ns = now};
    if (!atomic_load(&h->writer) || now - p->since_ns > SILENCE_NS ||
        !rw_os_process_exists(e->family.writer_pid))
        return true;
    if (e->family.writer_is_parent && rw_os_parent_id() != e->family.writer_pid)
        return true;
    /* Only on suspicion: these take a descriptor, and children rearrange theirs. */
    if (p->missed && !e->family.writer_is_parent && rw_os_process_is_zombie(e->family.writer_pid))
        return true;
    return now - p->since_ns > SUSPECT_NS && writer_has_left(e);
}

/* For certain: one that is only silent may be stopped, and go on. */
static bool writer_has_ended(const struct rw_lg_family *f)
{
    return atomic_load(&f->writers_header->has_left) ||
           (f->writer_is_parent && rw_os_parent_id() != f->writer_pid) ||
           !rw_os_process_exists(f->writer_pid) || rw_os_process_is_zombie(f->writer_pid);
}

/* What the writer has not written is adopted from its file as usual, if that can be opened. */
static void inherit_journal(struct rw_lg_engine *e)
{
    const struct rw_lg_family *f = &e->family;
    if (f->claim && f->writers_header && writer_has_ended(f) &&
        !rw_lg_map_can_open(e->config.dir, e->config.name, f->writer) &&
        rw_lg_map_inherit(f->writers_header, &e->inherited.map) == RW_OK)
        e->inherited.claim = f->claim;
    else
        rw_lg_claim_free(f->claim);
}

/* It may be reading just now, although it was slow; or has died while it did. */
static void take_rings_back(struct rw_lg_engine *e)
{
    struct rw_lg_shared *h = rw_lg_engine_header(e);
    if (e->family.writers_header)
        rw_lg_rescue_finish_own_handover(e->family.writers_header, e->collector.map);
    rw_os_shared_end_view(e->family.writers_header);
    atomic_store(&h->writer, 0);
    for (unsigned i = 0, tries = 0; i < atomic_load(&h->rings_used); i++) {
        struct rw_lg_ring *r = rw_lg_ring(e->collector.map, i);
        for (; atomic_load(&r->claimed) && tries < CLAIM_TRIES; tries++)
            nanosleep(&(struct timespec){.tv_nsec = MS}, NULL);
        rw_lg_ring_unclaim(r);
    }
}

bool rw_lg_fork_watch_writer(struct rw_lg_engine *e)
{
    struct pulse pulse = {0};
    while (!e->stop_collector) {
        _Atomic uint32_t *wake_word = rw_lg_collector_wake_word();
        uint32_t seen = atomic_load(wake_word);
        if (writer_is_gone(e, &pulse)) {
            inherit_journal(e);
            take_rings_back(e);
            e->family = (struct rw_lg_family){.writer = 0};
            return true;
        }
        /* For who finds the file when both have been killed. */
        rw_lg_clock_correct(&rw_lg_engine_header(e)->clock, &e->collector.calibration,
                            rw_os_mono_ns());
        pthread_mutex_unlock(&rw_lg_process.lock);
        rw_os_word_wait(wake_word, seen,
                        rw_os_mono_ns() + (pulse.beat && !pulse.missed ? LOOK_NS : AGAIN_NS));
        pthread_mutex_lock(&rw_lg_process.lock);
    }
    return false;
}

int rw_lg_fork_request_flush(int64_t deadline_ns)
{
    struct rw_lg_shared *h = rw_lg_header(&rw_lg_caller.map);
    struct rw_lg_bell *bell = atomic_load(&writers_bell);
    uint32_t mine = atomic_fetch_add(&h->asked, 1) + 1;
    if (bell)
        rw_os_word_ring(&bell->wake_word);
    for (;;) {
        uint32_t answered = atomic_load(&h->answered);
        if ((int32_t)(answered - mine) >= 0)
            return RW_OK;
        if (!atomic_load(&h->writer))
            return RW_E_NOT_FOUND;
        int64_t now = rw_os_mono_ns();
        if (now >= deadline_ns)
            return RW_E_TIMEOUT;
        rw_os_word_wait(&h->answered, answered,
                        deadline_ns - now < AGAIN_NS ? deadline_ns : now + AGAIN_NS);
        if (atomic_load(&h->answered) == answered)
            rw_lg_wake_collector(); /* to see whether the writer still lives */
    }
}
