/* The word of a claim: a position in the journal, a multiple of 8, and three flags below it. */
#include "logger/claim.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include "env/env.h"
#include "os/os.h"
#include "os/word.h"

enum { AT_WORK = 1, ADVANCED = 2, STOPPED = 4, FLAGS = 7 };
enum { PATIENCE_MS = 200 };

struct rw_lg_claim {
    _Atomic uint64_t word;
};

struct path {
    char s[sizeof(((struct rw_lg_map *)NULL)->path) + sizeof("..claim")];
};

/* Hidden, so that `rollway logger rescue DIR/...` with a wildcard gets only rings. */
static struct path path_of(const char *rings_path)
{
    struct path path;
    const char *slash = strrchr(rings_path, '/'), *name = slash ? slash + 1 : rings_path;
    snprintf(path.s, sizeof(path.s), "%.*s.%s.claim", (int)(name - rings_path), rings_path, name);
    return path;
}

struct rw_lg_claim *rw_lg_claim_new(struct rw_lg_map *m)
{
    rw_lg_claim_remove(m->path); /* of an earlier process with this id */
    struct rw_lg_claim *c = rw_os_shared_word_new(path_of(m->path).s);
    rw_lg_header(m)->has_claim = c != NULL;
    return c;
}

void rw_lg_claim_free(struct rw_lg_claim *c)
{
    rw_os_shared_end_view(c);
}

void rw_lg_claim_remove(const char *rings_path)
{
    (void)rw_os_env()->vfs->ops->unlink(rw_os_env()->vfs, path_of(rings_path).s);
}

bool rw_lg_claim_take(struct rw_lg_claim *c)
{
    uint64_t untouched = 0;
    return atomic_compare_exchange_strong(&c->word, &untouched, AT_WORK);
}

bool rw_lg_claim_advance(struct rw_lg_claim *c, uint64_t upto)
{
    uint64_t word = atomic_load(&c->word);
    while (!atomic_compare_exchange_weak(&c->word, &word, upto | (word & FLAGS) | ADVANCED))
        ;
    return !(word & STOPPED);
}

void rw_lg_claim_finish(struct rw_lg_claim *c)
{
    atomic_fetch_or(&c->word, STOPPED);
    atomic_fetch_and(&c->word, ~(uint64_t)AT_WORK);
}

static struct rw_lg_claim *open_claim(const struct rw_lg_map *dead, const char *rings_path)
{
    return rw_lg_header(dead)->has_claim ? rw_os_shared_word_open(path_of(rings_path).s) : NULL;
}

void rw_lg_claim_stop(const struct rw_lg_map *dead)
{
    struct rw_lg_claim *c = open_claim(dead, dead->path);
    if (!c)
        return;
    for (int i = 0; atomic_fetch_or(&c->word, STOPPED) & AT_WORK && i < PATIENCE_MS; i++)
        rw_os_pause(1000000);
    rw_lg_claim_finish(c); /* for a child that was killed */
    rw_lg_claim_free(c);
}

void rw_lg_claim_apply(struct rw_lg_map *dead, const char *rings_path)
{
    struct rw_lg_shared *h = rw_lg_header(dead);
    struct rw_lg_claim *c = open_claim(dead, rings_path);
    uint64_t word = c ? atomic_load(&c->word) : 0, upto = word & ~(uint64_t)FLAGS;
    rw_lg_claim_free(c);
    if (!(word & ADVANCED) || upto > h->head)
        return;
    for (unsigned i = 0; i < RW_LG_APPENDERS; i++) {
        h->cursors[i].intent = 0; /* the child has looked that write up, and has written since */
        if (h->cursors[i].done < upto)
            h->cursors[i].done = upto;
    }
}
