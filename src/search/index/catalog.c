/* A merge writes the larger stripe before it removes the smaller ones, so a crash or a concurrent
 * search finds one or the other. Whatever it does not find, it scans. */
#include "search/index/catalog.h"

#include <stdlib.h>
#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "search/decoding.h"

enum { SHORT_TAIL_BYTES = 256 << 10 };

void rw_catalog_deinit(struct rw_catalog *c)
{
    rw_free(c->at);
    *c = (struct rw_catalog){0};
}

static int add_name(void *arg, const char *name)
{
    struct rw_catalog *c = arg;
    struct rw_stripe_header h = {0};
    if (!rw_stripe_name_parse(name, &h.from, &h.to))
        return RW_OK;
    struct rw_stripe_header *grown = rw_array_grow(c->at, c->n, &c->cap, sizeof(h));
    if (!grown)
        return RW_E_NOMEM;
    c->at = grown;
    c->at[c->n++] = h;
    return RW_OK;
}

static int by_start_longest_first(const void *a, const void *b)
{
    const struct rw_stripe_header *x = a, *y = b;
    return x->from != y->from ? (x->from < y->from ? -1 : 1) : (x->to < y->to) - (x->to > y->to);
}

static int list_names(struct rw_catalog *c, const struct rw_env *env, const char *dir)
{
    c->n = c->unreadable = 0;
    int rc = env->vfs->ops->list(env->vfs, dir, add_name, c);
    if (c->n > 1)
        qsort(c->at, c->n, sizeof(*c->at), by_start_longest_first);
    return rc;
}

/* Else it would push out the shorter stripes that are built in its place. */
static int remove_outdated(const struct rw_search_source *source, const struct rw_stripe_header *h)
{
    struct rw_path path;
    if (source->decoding && source->decoding->facts.is_loading)
        return RW_E_AGAIN;
    const int rc = rw_stripe_path(&path, rw_log_dir(source->log), h->from, h->to);
    return rc ? rc : rw_file_remove(source->env, path.s);
}

static int load_headers(struct rw_catalog *c, const struct rw_search_source *source, bool to_build)
{
    int rc = list_names(c, source->env, rw_log_dir(source->log));
    int64_t covered = rw_log_start(source->log);
    size_t n = 0;
    for (size_t i = 0; !rc && i < c->n; i++) {
        struct rw_stripe s;
        if (c->at[i].to <= covered)
            continue;
        rw_stripe_open(&s, source, c->at[i].from, c->at[i].to);
        const int code = rw_stripe_close(&s);
        if (code == RW_E_AGAIN && source->decoding && source->decoding->wants_current) {
            rc = code;
        } else if (s.is_outdated) {
            rc = to_build ? remove_outdated(source, &s.header) : RW_OK;
        } else if (code) {
            c->unreadable++;
        } else {
            c->at[n++] = s.header;
            covered = s.header.to;
        }
    }
    c->n = n;
    return rc;
}

int rw_catalog_load(struct rw_catalog *c, const struct rw_search_source *source)
{
    return load_headers(c, source, false);
}

int rw_catalog_load_to_build(struct rw_catalog *c, const struct rw_search_source *source)
{
    return load_headers(c, source, true);
}

int rw_catalog_prune(const struct rw_env *env, const char *dir, int64_t start)
{
    struct rw_catalog c = {0};
    struct rw_path path;
    int64_t covered = start;
    int rc = list_names(&c, env, dir);
    for (size_t i = 0; !rc && i < c.n; i++) {
        if (c.at[i].to > covered)
            covered = c.at[i].to;
        else if ((rc = rw_stripe_path(&path, dir, c.at[i].from, c.at[i].to)) == RW_OK)
            rc = rw_file_remove(env, path.s);
    }
    rw_catalog_deinit(&c);
    return rc;
}

int rw_catalog_drop_above(const struct rw_env *env, const char *dir, int64_t end)
{
    struct rw_catalog c = {0};
    struct rw_path path;
    int rc = list_names(&c, env, dir);
    for (size_t i = 0; !rc && i < c.n; i++)
        if (c.at[i].to > end &&
            (rc = rw_stripe_path(&path, dir, c.at[i].from, c.at[i].to)) == RW_OK)
            rc = rw_file_remove(env, path.s);
    rw_catalog_deinit(&c);
    return rc;
}

static struct rw_index_state measure(const struct rw_catalog *c, int64_t start)
{
    struct rw_index_state state = {.tail = start};
    for (size_t i = 0; i < c->n; i++) {
        const struct rw_stripe_header *h = &c->at[i];
        if (h->from > state.tail)
            state.holes += h->from - state.tail;
        state.tail = h->to > state.tail ? h->to : state.tail;
        for (size_t section = 0; section < RW_SECTIONS; section++)
            state.bytes += h->sizes[section];
    }
    return state;
}

static int64_t latest_in_batches(const struct rw_search_source *source, int64_t from, int64_t to)
{
    struct rw_batches batches = {0};
    int64_t latest = INT64_MIN;
    int rc = RW_OK;
    rw_batches_seek(&batches, source, from, to);
    for (size_t bytes = 0; bytes < SHORT_TAIL_BYTES && (rc = rw_batches_next(&batches)) == 1;) {
        const int64_t own = rw_batches_latest_ms(&batches);
        latest = own > latest ? own : latest;
        bytes += rw_batch_size(&batches.batch);
    }
    rw_batches_deinit(&batches);
    return rc || batches.damaged ? INT64_MAX : latest;
}

int64_t rw_catalog_latest_ms(const struct rw_search_source *source, int64_t end)
{
    struct rw_catalog c = {0};
    const int rc = rw_catalog_load(&c, source);
    const struct rw_index_state state = measure(&c, rw_log_start(source->log));
    int64_t latest = rc || state.holes ? INT64_MAX : latest_in_batches(source, state.tail, end);
    for (size_t i = 0; i < c.n; i++)
        latest = c.at[i].max_ms > latest ? c.at[i].max_ms : latest;
    rw_catalog_deinit(&c);
    return latest;
}

int rw_catalog_settle(const struct rw_search_source *source, struct rw_index_state *ret_state)
{
    struct rw_catalog c = {0};
    int rc = rw_catalog_prune(source->env, rw_log_dir(source->log), rw_log_start(source->log));
    if (!rc)
        rc = rw_catalog_load(&c, source);
    if (!rc && c.unreadable) /* to go on at once would not get further */
        rc = RW_E_AGAIN;
    if (!rc)
        *ret_state = measure(&c, rw_log_start(source->log));
    rw_catalog_deinit(&c);
    return rc;
}
