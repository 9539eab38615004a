/* The child's side of fork.h: announces itself to its writer, watches it and asks it to flush. */
#include "logger/fork.h"

#include <time.h>
#include "logger/await.h"
#include "logger/process.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

enum { CLAIM_TRIES = 100 };
#define MS         1000000ll
#define LOOK_NS    (250 * MS)
#define AGAIN_NS   (20 * MS)
#define FOUND_NS   (100 * MS)
#define SUSPECT_NS (200 * MS)
#define DOUBT_NS   (500 * MS)
#define SILENCE_NS (2000 * MS)

/* For calls, which may look at nothing that is freed. */
static struct rw_lg_bell *_Atomic writers_bell;

void rw_lg_fork_set_writer(struct rw_lg_engine *e, const struct rw_lg_writer *w)
{
    struct rw_lg_shared *h = rw_lg_engine_header(e);
    e->family.writer = *w;
    e->family.writer_is_parent = e->parents->forked_by == w->pid;
    atomic_store(&h->beat, 0);
    atomic_store(&h->writer, w->number);
    atomic_store(&writers_bell, w->number ? w->bell : NULL);
}

/* With `lock` held. */
static void ring_bell(struct rw_lg_family *f)
{
    f->birth = atomic_fetch_add(&f->writer.bell->births, 1) + 1;
    f->has_rung = true;
    rw_os_word_ring(&f->writer.bell->wake_word);
}

/* The writer has looked for this process, and has not found it. */
static bool was_overlooked(const struct rw_lg_engine *e)
{
    const struct rw_lg_family *f = &e->family;
    return f->has_rung &&
           (int32_t)(atomic_load(&f->writer.bell->births_given_up) - f->birth) >= 0 &&
           !atomic_load(&rw_lg_engine_header(e)->beat);
}

/* A writer that began as root may have given up the right to read this process's rings by now.
 * The first call finds out, since an exec or _exit() may follow it. */
static void wait_to_be_found(struct rw_lg_engine *e)
{
    int64_t until = rw_os_mono_ns() + FOUND_NS;
    while (e->family.writer.number && rw_os_mono_ns() < until) {
        _Atomic uint32_t *looks = &e->family.writer.bell->looks;
        uint32_t seen = atomic_load(looks);
        if (atomic_load(&rw_lg_engine_header(e)->beat))
            return;
        if (was_overlooked(e))
            rw_lg_wake_collector();
        pthread_mutex_unlock(&rw_lg_process.lock);
        rw_os_word_wait(looks, seen, rw_os_mono_ns() + MS);
        pthread_mutex_lock(&rw_lg_process.lock);
    }
}

void rw_lg_fork_announce_child(struct rw_lg_engine *e)
{
    if (e->config.sync)
        return; /* it has no writer, and a signal handler's call would need `lock` */
    pthread_mutex_lock(&rw_lg_process.lock);
    if (e->family.writer.number)
        ring_bell(&e->family);
    if (e->user == 0)
        wait_to_be_found(e);
    if (e->family.is_overlooked)
        rw_lg_write_through(RW_LG_FIRST_CALLS);
    pthread_mutex_unlock(&rw_lg_process.lock);
}

bool rw_lg_fork_has_writer(void)
{
    return atomic_load(&writers_bell) != NULL;
}

void rw_lg_fork_set_no_writer(void)
{
    atomic_store(&writers_bell, NULL);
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
    return rw_os_user_id() == e->user && rw_lg_has_rings_in_usual_folder(e) &&
           !rw_lg_map_lives(e->config.dir, e->config.name, e->family.writer.number) &&
           rw_os_shared_is_owned(e->collector.map->path);
}

static bool is_orphan(const struct rw_lg_family *f)
{
    return f->writer_is_parent && rw_os_parent_id() != f->writer.pid;
}

/* Less where the writer's end may show in no other way: it has no pid here, or is a successor that
 * may have become another program before its turn. */
static int64_t patience_ns(const struct rw_lg_family *f, uint32_t beat)
{
    return !f->writer.pid || (f->writer_is_successor && !beat) ? DOUBT_NS : SILENCE_NS;
}

static bool writer_is_gone(const struct rw_lg_engine *e, struct pulse *p)
{
    const struct rw_lg_shared *h = rw_lg_engine_header(e);
    const struct rw_lg_family *f = &e->family;
    int64_t now = rw_os_mono_ns();
    uint32_t beat = atomic_load(&h->beat);
    p->missed = true;
    if (beat != p->beat || !p->since_ns)
        *p = (struct pulse){.beat = beat, .since_ns = now};
    if (!atomic_load(&h->writer) || rw_lg_writer_has_closed(&f->writer) ||
        now - p->since_ns > patience_ns(f, beat) || was_overlooked(e) || is_orphan(f) ||
        (f->writer.pid && !rw_os_process_exists(f->writer.pid)))
        return true;
    /* Only on suspicion: these take a descriptor, and children rearrange theirs. */
    if (p->missed && !f->writer_is_parent && rw_lg_writer_has_ended(&f->writer))
        return true;
    return now - p->since_ns > SUSPECT_NS && writer_has_left(e);
}

/* For certain: one that is only silent may be stopped, and go on. */
static bool writer_has_ended(const struct rw_lg_family *f)
{
    return rw_lg_writer_has_closed(&f->writer) || is_orphan(f) ||
           rw_lg_writer_has_ended(&f->writer);
}

/* What the writer has not written is adopted from its file as usual, if that can be opened. */
static void inherit_journal(struct rw_lg_engine *e)
{
    struct rw_lg_writer *w = &e->family.writer;
    if (w->claim && w->header &&
        rw_lg_map_is_out_of_reach(e->config.dir, e->config.name, w->number) &&
        rw_lg_map_inherit(w->header, &e->inherited.map) == RW_OK)
        e->inherited.claim = atomic_exchange(&w->claim, NULL);
}

/* It may be reading just now, although it was slow; or has died while it did. */
static void take_rings_back(struct rw_lg_engine *e)
{
    struct rw_lg_shared *h = rw_lg_engine_header(e);
    if (e->family.writer.header)
        rw_lg_rescue_finish_own_handover(e->family.writer.header, e->collector.map);
    atomic_store(&h->writer, 0);
    for (unsigned i = 0, tries = 0; i < atomic_load(&h->rings_used); i++) {
        struct rw_lg_ring *r = rw_lg_ring(e->collector.map, i);
        for (; atomic_load(&r->claimed) && tries < CLAIM_TRIES; tries++)
            rw_os_pause(MS);
        rw_lg_ring_unclaim(r);
    }
}

/* The successor becomes the writer; without one, this process writes for itself. */
static void change_writer(struct rw_lg_engine *e)
{
    struct rw_lg_family *f = &e->family;
    struct rw_lg_writer next = {.number = 0};
    f->is_overlooked = was_overlooked(e);
    bool ended = writer_has_ended(f);
    if (ended && rw_lg_writer_lives(&f->successor))
        next = f->successor;
    else
        rw_lg_writer_deinit(&f->successor);
    if (ended && !next.number)
        inherit_journal(e);
    take_rings_back(e);
    rw_lg_writer_deinit(&f->writer);
    f->successor = (struct rw_lg_writer){.number = 0};
    rw_lg_fork_set_writer(e, &next);
    f->writer_is_successor = next.number != 0;
    if (next.number)
        ring_bell(f);
    rw_os_word_wake(&rw_lg_engine_header(e)->answered);
}

bool rw_lg_fork_watch_writer(struct rw_lg_engine *e)
{
    struct pulse pulse = {0};
    while (!e->stop_collector && e->family.writer.number) {
        _Atomic uint32_t *wake_word = rw_lg_collector_wake_word();
        uint32_t seen = atomic_load(wake_word);
        if (writer_is_gone(e, &pulse)) {
            change_writer(e);
            pulse = (struct pulse){0};
            continue;
        }
        /* For who finds the file when both have been killed. */
        rw_lg_clock_correct(&rw_lg_engine_header(e)->clock, &e->collector.calibration,
                            rw_os_mono_ns());
        pthread_mutex_unlock(&rw_lg_process.lock);
        rw_os_word_wait(wake_word, seen,
                        rw_os_mono_ns() + (pulse.beat && !pulse.missed ? LOOK_NS : AGAIN_NS));
        pthread_mutex_lock(&rw_lg_process.lock);
    }
    return !e->stop_collector;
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
        if (!rw_lg_fork_has_writer())
            return RW_E_NOT_FOUND;
        if (!atomic_load(&h->writer))
            rw_lg_wake_collector(); /* it finds out who writes now */
        int64_t now = rw_os_mono_ns();
        if (now >= deadline_ns)
            return RW_E_TIMEOUT;
        rw_os_word_wait(&h->answered, answered,
                        deadline_ns - now < AGAIN_NS ? deadline_ns : now + AGAIN_NS);
        if (atomic_load(&h->answered) == answered)
            rw_lg_wake_collector(); /* to see whether the writer still lives */
    }
}
