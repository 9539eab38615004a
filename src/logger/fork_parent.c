/*
 * The writer's side of fork.h: moves children's records into its journal.
 *
 * Each record is in the journal before the child's tail passes it. After a kill in between, the
 * child or whoever finds this process's file moves the tail (struct rw_lg_handover).
 */
#include <string.h>
#include "base/mem.h"
#include "logger/await.h"
#include "logger/process.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/word.h"

#define LOOK_NS 250000000ll

struct rw_lg_child {
    struct rw_lg_child *next;
    struct rw_lg_rescue rescue;
    struct rw_lg_translation names;
    int64_t look_ns; /* when to see whether it lives */
    uint32_t asked;  /* what is to be answered, once the journal is written up to `upto` */
    uint64_t upto;
    uint64_t dropped[RW_LG_LEVELS]; /* by its rings, and counted here */
    uint64_t lost;                  /* by the appenders, as far as it is not news to the child */
};

void rw_lg_fork_prepare_as_root(struct rw_lg_engine *e)
{
    if (rw_os_user_id() != 0 || e->config.sync || !e->number)
        return;
    if (!e->family.self.header)
        e->family.self.header = rw_os_shared_view(e->collector.map->path);
    if (!e->family.self.claim)
        e->family.self.claim = rw_lg_claim_new(e->collector.map);
}

/* ---- who there is ---- */

bool rw_lg_fork_is_attached(const struct rw_lg_engine *e, const char *path)
{
    const struct rw_lg_child *c = e->family.children;
    while (c && strcmp(c->rescue.map.path, path) != 0)
        c = c->next;
    return c;
}

bool rw_lg_fork_attach_child(struct rw_lg_engine *e, const char *path)
{
    if (!e->family.self.bell)
        return false;
    struct rw_lg_child *c = rw_zalloc(sizeof(*c));
    if (!c || rw_lg_rescue_attach(path, e->number, &c->rescue) != RW_OK) {
        rw_free(c);
        return false;
    }
    rw_lg_translation_init(&c->names, &c->rescue.map, e->collector.map, &e->sites);
    c->lost = rw_lg_lost_by_appenders(e);
    c->next = e->family.children;
    e->family.children = c;
    return true;
}

/* What its rings have dropped is told by who writes. */
static void add_dropped(struct rw_lg_child *c)
{
    for (unsigned l = 0; l < RW_LG_LEVELS; l++) {
        uint64_t n = 0;
        for (unsigned i = 0; i < atomic_load(&c->rescue.live->rings_used) &&
                             i < rw_lg_header(&c->rescue.map)->rings;
             i++)
            n += atomic_load(&rw_lg_ring(&c->rescue.map, i)->dropped[l]);
        if (n > c->dropped[l])
            atomic_fetch_add(&rw_lg_counts.dropped[l], n - c->dropped[l]);
        c->dropped[l] = n;
    }
}

/* `remove`: its process is gone, and everything was read. */
static void part(struct rw_lg_engine *e, struct rw_lg_child *c, bool remove)
{
    struct rw_lg_child **at = &e->family.children;
    while (*at != c)
        at = &(*at)->next;
    *at = c->next;
    add_dropped(c);
    rw_lg_translation_deinit(&c->names);
    rw_lg_rescue_close(&c->rescue, remove);
    rw_free(c);
}

/* ---- what they have ---- */

/* False: there was no room for all of it. */
static bool collect_child(struct rw_lg_engine *e, struct rw_lg_child *c, bool *ret_some)
{
    const struct rw_lg_clock *clock = &rw_lg_engine_header(e)->clock;
    const struct rw_lg_entry *entry;
    int64_t ns;
    uint8_t done;
    bool room = true;
    if (!rw_lg_rescue_refresh(&c->rescue))
        return true;
    while (atomic_load(&c->rescue.live->writer) == e->number &&
           (entry = rw_lg_rescue_next(&c->rescue, &ns, &done))) {
        uint32_t site = rw_lg_translate_site(&c->names, entry);
        struct rw_lg_entry *to =
            site ? rw_lg_room(e, rw_lg_translated_size(&c->names, entry)) : NULL;
        if (site && !to) {
            rw_lg_rescue_put_back(&c->rescue);
            room = false;
            break;
        }
        if (to) {
            ns = rw_lg_clock_ns(clock, entry->ticks);
            rw_lg_translate(&c->names, entry, site, ns, 0, to);
            rw_lg_rescue_hand_over(&c->rescue, &e->collector, to->size);
            e->family.taken++;
        } else {
            rw_lg_rescue_settle(&c->rescue);
        }
        *ret_some = true;
    }
    rw_lg_rescue_pause(&c->rescue);
    return room;
}

/* The journal does not say whose lines an appender has lost, so each child hears of all. */
static void report_losses(const struct rw_lg_engine *e, struct rw_lg_child *c)
{
    const uint64_t lost = rw_lg_lost_by_appenders(e);
    if (lost <= c->lost)
        return;
    atomic_fetch_add(&c->rescue.live->writer_lost, lost - c->lost);
    c->lost = lost;
}

/* Everything up to its question is in the journal. True: the question is new. */
static bool answer_flush_request(struct rw_lg_engine *e, struct rw_lg_child *c, uint32_t asked)
{
    bool is_new = asked != c->asked;
    if (is_new) {
        c->asked = asked;
        c->upto = atomic_load(&rw_lg_engine_header(e)->head);
        atomic_store(&e->want, c->upto);
    }
    if (atomic_load(&c->rescue.live->answered) != c->asked && rw_lg_all_flushed(e, c->upto)) {
        report_losses(e, c);
        rw_os_word_set(&c->rescue.live->answered, c->asked);
    }
    return is_new;
}

enum life { LIVES, ENDED, PROBABLY_ENDED };

/* Only its lock is certain. That may be out of reach, after a setuid() or chroot() of the writer
 * or without a free descriptor; and a pid may be of another namespace. */
static enum life life_of(const struct rw_lg_child *c)
{
    const struct rw_lg_map *m = &c->rescue.map;
    if (rw_os_shared_is_owned(m->path))
        return LIVES;
    if (rw_os_shared_is_abandoned(m->path))
        return ENDED;
    return rw_os_process_exists(rw_lg_header(m)->pid) ? LIVES : PROBABLY_ENDED;
}

/* *ret_full as below. False: there is nothing new. */
static bool visit(struct rw_lg_engine *e, struct rw_lg_child *c, int64_t now, bool *ret_full)
{
    struct rw_lg_shared *live = c->rescue.live;
    bool some = false;
    enum life life = LIVES;
    uint32_t asked = atomic_load(&live->asked);
    if (now >= c->look_ns) {
        life = life_of(c);
        c->look_ns = now + LOOK_NS;
    }
    atomic_fetch_add(&live->beat, 1);
    bool all = collect_child(e, c, &some);
    *ret_full |= !all;
    atomic_store(&live->progress, atomic_load(&rw_lg_engine_header(e)->progress));
    report_losses(e, c);
    if (some)
        add_dropped(c);
    if (all)
        some |= answer_flush_request(e, c, asked);
    if (atomic_load(&live->writer) != e->number)
        part(e, c, false); /* it has lost patience */
    else if (life != LIVES && all)
        part(e, c, life == ENDED);
    return some;
}

/* Those that were found have a beat by now. The others wait for the next look, unless this process
 * has lost the right to look. */
static void answer_births(struct rw_lg_engine *e, uint32_t births)
{
    struct rw_lg_bell *bell = e->family.self.bell;
    if (rw_os_shared_is_out_of_reach(e->collector.map->path))
        atomic_store(&bell->births_given_up, births);
    rw_os_word_ring(&bell->looks);
}

bool rw_lg_fork_collect(struct rw_lg_engine *e, bool *ret_full)
{
    struct rw_lg_family *f = &e->family;
    if (!f->self.bell || !atomic_load(&e->writes))
        return false;
    int64_t now = rw_os_mono_ns();
    uint32_t births = atomic_load(&f->self.bell->births);
    bool looks = births != f->births || now >= f->look_ns;
    if (looks) {
        f->births = births;
        f->look_ns = now + 4 * LOOK_NS;
        rw_lg_leftovers(e, rw_lg_adopt_settled);
    }
    bool some = false, wait = false;
    for (struct rw_lg_child *c = f->children, *next; c; c = next) {
        next = c->next;
        some |= visit(e, c, now, ret_full);
    }
    for (const struct rw_lg_child *c = f->children; c; c = c->next)
        wait |= atomic_load(&c->rescue.live->answered) != c->asked;
    atomic_store(&rw_lg_await.children, wait);
    if (looks)
        answer_births(e, births);
    return some;
}

void rw_lg_fork_leave(struct rw_lg_engine *e)
{
    rw_lg_fork_set_no_writer();
    rw_lg_writer_deinit(&e->family.writer);
    rw_lg_writer_deinit(&e->family.successor);
    rw_lg_writer_deinit(&e->family.self);
    for (struct rw_lg_child *c = e->family.children, *next; c; c = next) {
        next = c->next;
        uint64_t me = e->number;
        bool gone = rw_os_shared_is_abandoned(c->rescue.map.path);
        (void)atomic_compare_exchange_strong(&c->rescue.live->writer, &me, 0);
        part(e, c, gone && !rw_lg_rescue_refresh(&c->rescue));
    }
}
