/*
 * CATALOG: puts a copy of the latest rows, so that whoever has to find them again needs one GET for
 * many objects. The last catalog is replaced by a longer one until it is full. A catalog is only a
 * short cut: an object that is in none has its header read, so none is read back.
 */
#include "broker/cold/tier_private.h"

#include "base/mem.h"
#include "base/order.h"
#include "broker/cold/folder.h"

enum { ROWS_MIN = 8 }; /* the GETs for fewer cost less than a PUT */

struct rw_cold_catalog {
    struct rw_tier *tier;
    struct rw_folder folder;
    struct rw_cold_name name, replaced;
    struct rw_buf bytes;
};

static int64_t catalogs_end(const struct rw_tier *t)
{
    return rw_max(t->catalogs.last.to, t->partition->part.start);
}

void rw_catalogs_see(struct rw_tier *t, const struct rw_cold_name *catalog)
{
    if (catalog->from <= catalogs_end(t) && catalog->to > catalogs_end(t) &&
        catalog->to <= rw_cold_rows_end(t->partition->rows))
        t->catalogs.last = *catalog;
}

bool rw_catalogs_are_due(struct rw_tier *t)
{
    const struct rw_partition *p = t->partition;
    const int64_t now_us = rw_max(rw_shard_now_us(p->shard), 1);
    const size_t n = rw_cold_rows_count(p->rows) - rw_cold_rows_seek(p->rows, catalogs_end(t));
    if (n < ROWS_MIN || !rw_partition_copies(p)) {
        t->catalogs.since_us = 0;
        return false;
    }
    t->catalogs.since_us = t->catalogs.since_us ? t->catalogs.since_us : now_us;
    return n >= RW_CATALOG_ROWS || t->flush_below > 0 ||
           (now_us - t->catalogs.since_us) / 1000 >=
               rw_config_broker(p->shard->config)->cold.lag_ms;
}

/* why NULL: the catalog was put. */
static void end_catalog(struct rw_cold_catalog *c, const char *why)
{
    struct rw_tier *t = c->tier;
    t->catalog = NULL;
    if (why)
        rw_tier_failed(t, why);
    else
        rw_tier_done(t, (struct rw_tiering_event){.kind = RW_TIERING_DONE});
    rw_buf_deinit(&c->bytes);
    rw_free(c);
}

/* One that stays goes with the objects that it names. */
static void replaced_was_removed(struct rw_folder *f)
{
    end_catalog(RW_CONTAINER(f, struct rw_cold_catalog, folder), NULL);
}

static void catalog_was_put(struct rw_folder *f)
{
    struct rw_cold_catalog *c = RW_CONTAINER(f, struct rw_cold_catalog, folder);
    struct rw_tier *t = c->tier;
    if (f->err.code || !rw_tier_is_current(t)) {
        end_catalog(c, f->err.code ? f->err.text : "canceled");
        return;
    }
    t->catalogs.last = c->name;
    t->catalogs.since_us = 0;
    rw_folder_remove(f, &c->replaced, c->replaced.to > 0, replaced_was_removed);
}

static void make_catalog(struct rw_cold_catalog *c)
{
    const struct rw_tier *t = c->tier;
    const struct rw_partition *p = t->partition;
    const struct rw_cold_name *last = &t->catalogs.last;
    const size_t next = rw_cold_rows_seek(p->rows, catalogs_end(t));
    const bool replaces =
        last->to > p->part.start && next - rw_cold_rows_seek(p->rows, last->from) < RW_CATALOG_ROWS;
    const int64_t from = replaces ? last->from : catalogs_end(t);
    const size_t first = rw_cold_rows_seek(p->rows, from);
    const size_t n = (size_t)rw_min((int64_t)(p->rows->n - first), RW_CATALOG_ROWS);
    const struct rw_cold_file file = {
        .topic_id = p->topic_id, .partition = p->index, .start = from, .rows = p->rows};
    if (replaces)
        c->replaced = *last;
    c->name = (struct rw_cold_name){
        .topic_id = p->topic_id,
        .partition = p->index,
        .from = from,
        .to = p->rows->at[first + n - 1].to,
        .random = rw_cold_stamped(rw_tier_stamp(p), rw_rand_u64(p->shard->env->rand)),
        .note = RW_COLD_CATALOG};
    rw_cold_file_encode_some(&file, first, n, &c->bytes);
}

void rw_tier_put_catalog(struct rw_tier *t)
{
    struct rw_cold_catalog *c = t->catalog = rw_zalloc(sizeof(*c));
    if (!c) {
        rw_tier_failed(t, "out of memory");
        return;
    }
    c->tier = t;
    c->folder.shard = t->home->shard;
    make_catalog(c);
    if (c->bytes.failed)
        end_catalog(c, "out of memory");
    else
        rw_folder_put(&c->folder, &c->name, 1, rw_slice(c->bytes.p, c->bytes.n), catalog_was_put);
}

void rw_tier_cancel_catalog(struct rw_tier *t)
{
    rw_folder_cancel(&t->catalog->folder);
}
