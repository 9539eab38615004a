/* A range is kept until its task drops it, so a step that is begun again gets further each time.
 * Nothing goes into a cache before it was checked. */
#include "search/fetched.h"

#include <inttypes.h>
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/order.h"

enum {
    GET_BYTES = 4 << 20,
    GUESSED_BYTES_MAX = 4 << 20,
    GUESSED_RANGES_MAX = 32, /* wanted at a time */
    TERMS_RANGES_MAX = 12    /* of one object; after so many round trips all its terms are got */
};

void rw_fetched_deinit(struct rw_fetched *f)
{
    rw_fetched_drop(f, NULL);
    rw_free(f->ranges);
    rw_cold_unpacker_free(f->unpacker);
    rw_buf_deinit(&f->batches);
}

static void remove_range(struct rw_fetched *f, size_t i)
{
    rw_buf_deinit(&f->ranges[i].bytes);
    f->ranges[i] = f->ranges[--f->n];
}

void rw_fetched_drop(struct rw_fetched *f, const struct rw_cold_name *name)
{
    for (size_t i = f->n; i-- > 0;)
        if (!name || rw_cold_name_eq(&f->ranges[i].name, name))
            remove_range(f, i);
}

void rw_fetched_drop_used_blocks(struct rw_fetched *f)
{
    for (size_t i = f->n; i-- > 0;)
        if (f->ranges[i].kind == RW_RANGE_BLOCKS && f->ranges[i].was_used)
            remove_range(f, i);
}

size_t rw_fetched_bytes(const struct rw_fetched *f)
{
    size_t bytes = 0;
    for (size_t i = 0; i < f->n; i++)
        bytes += f->ranges[i].n;
    return bytes;
}

bool rw_fetched_has_room(const struct rw_fetched *f)
{
    size_t wanted = 0;
    for (size_t i = 0; i < f->n; i++)
        wanted += f->ranges[i].is_wanted;
    return wanted < GUESSED_RANGES_MAX && rw_fetched_bytes(f) < GUESSED_BYTES_MAX;
}

/* ---- ranges ---- */

static struct rw_fetched_range *find_range(const struct rw_fetched *f,
                                           const struct rw_cold_object *o, uint64_t at, size_t n)
{
    for (size_t i = 0; i < f->n; i++) {
        struct rw_fetched_range *r = &f->ranges[i];
        if (r->at <= at && at + n <= r->at + r->n && rw_cold_name_eq(&r->name, &o->name))
            return r;
    }
    return NULL;
}

/* NULL: no memory. */
static struct rw_fetched_range *want(struct rw_fetched *f, const struct rw_cold_object *o,
                                     enum rw_range_kind kind, uint64_t at, size_t n)
{
    struct rw_fetched_range *grown = rw_array_grow(f->ranges, f->n, &f->cap, sizeof(*grown));
    if (!grown)
        return NULL;
    f->ranges = grown;
    grown[f->n] = (struct rw_fetched_range){o->name, at, n, .is_wanted = true, .kind = kind};
    return &grown[f->n++];
}

static int fail_for_object(const struct rw_search_source *source, const struct rw_cold_object *o,
                           const char *why)
{
    char name[RW_COLD_NAME_SIZE];
    rw_cold_name_format(&o->name, name);
    rw_err_set(&source->fetched->err, RW_E_IO,
               "cannot search %.*s-%" PRId32 " in tiered storage: %s (%s)", source->topic.n,
               source->topic.p, source->partition, why, name);
    return RW_E_AGAIN;
}

static int fail_to_read(const struct rw_search_source *source, const struct rw_cold_object *o,
                        int code)
{
    return code == RW_E_NOMEM
               ? code
               : fail_for_object(source, o,
                                 code == RW_E_UNSUPPORTED ? "a later version wrote the object"
                                                          : "the object store sent corrupt data");
}

/* RW_OK: its bytes are there. r may be NULL, for lack of memory. */
static int need(const struct rw_search_source *source, const struct rw_cold_object *o,
                const struct rw_fetched_range *r)
{
    if (!r)
        return RW_E_NOMEM;
    source->fetched->is_waiting |= r->is_wanted;
    return r->is_wanted  ? RW_E_AGAIN
           : r->err.code ? fail_for_object(source, o, r->err.text)
                         : RW_OK;
}

int rw_fetched_row(const struct rw_search_source *source, int64_t offset,
                   const struct rw_cold_row **ret_row)
{
    struct rw_fetched *f = source->fetched;
    const struct rw_cold_row *row = rw_cold_rows_find(f->view->rows, offset);
    const struct rw_cold_rows *rows = f->view->rows;
    const size_t next = rw_cold_rows_seek(rows, offset);
    if (row)
        *ret_row = row;
    else if (offset >= f->view->local_start)
        f->is_waiting = true;
    else
        rw_err_set(&f->err, RW_E_IO,
                   "cannot search %.*s-%" PRId32 ": the offsets from %" PRId64 " to below %" PRId64
                   " are no longer on local disk, and this broker knows of no object in tiered "
                   "storage that contains them",
                   source->topic.n, source->topic.p, source->partition,
                   next > 0 ? rows->at[next - 1].to : f->view->start,
                   next < rw_cold_rows_count(rows) ? rows->at[next].from : f->view->local_start);
    return row ? RW_OK : RW_E_AGAIN;
}

/* ---- heads and terms ---- */

static struct rw_slice head_key(struct rw_source_key *room, const struct rw_search_source *source,
                                const struct rw_cold_object *o)
{
    return rw_source_key(room, source, RW_CACHE_HEAD, o->name.from, o->name.to,
                         o->name.random ^ o->tables_crc);
}

static void keep_head(const struct rw_search_source *source, const struct rw_cold_object *o)
{
    struct rw_fetched_range *r = find_range(source->fetched, o, 0, o->head_size);
    struct rw_source_key room;
    if (!r->is_kept)
        rw_cache_put(source->cache, head_key(&room, source, o), rw_slice(r->bytes.p, r->n), 0);
    r->is_kept = true;
}

/* Where room is short, a head is kept only once a block is read. The sections of its index that
 * were used are kept anyway, and are a fraction of it. */
int rw_fetched_head(const struct rw_search_source *source, const struct rw_cold_object *o,
                    struct rw_cold_head *ret_head)
{
    struct rw_fetched_range *r = find_range(source->fetched, o, 0, o->head_size);
    if (!r && (r = want(source->fetched, o, RW_RANGE_HEAD, 0, o->head_size))) {
        struct rw_source_key room;
        struct rw_cached *cached = rw_cache_get(source->cache, head_key(&room, source, o));
        if (cached)
            rw_buf_add(&r->bytes, cached->p, cached->n);
        r->is_kept = cached != NULL;
        r->is_wanted = !cached;
        rw_cached_release(cached);
    }
    int rc = r && r->bytes.failed ? RW_E_NOMEM : need(source, o, r);
    if (rc)
        return rc;
    if (!r->was_used && (rc = rw_cold_head_read(rw_slice(r->bytes.p, r->bytes.n), o, &r->head)))
        return fail_to_read(source, o, rc);
    r->was_used = true;
    *ret_head = r->head;
    if (!r->is_kept && !rw_cache_is_half_full(source->cache))
        keep_head(source, o);
    return RW_OK;
}

int rw_fetched_terms(const struct rw_search_source *source, const struct rw_cold_object *o,
                     struct rw_terms_range needed, struct rw_terms_range near, size_t terms_size,
                     void *ret_bytes)
{
    struct rw_fetched *f = source->fetched;
    const uint64_t at = o->head_size + needed.from;
    const struct rw_fetched_range *r = find_range(f, o, at, needed.to - needed.from);
    if (!r) {
        size_t had = 0;
        for (size_t i = 0; i < f->n; i++)
            had += f->ranges[i].kind == RW_RANGE_TERMS &&
                   rw_cold_name_eq(&f->ranges[i].name, &o->name);
        if (had >= TERMS_RANGES_MAX)
            near = (struct rw_terms_range){0, terms_size};
        if (near.from > needed.from || near.to < needed.to || near.to > terms_size)
            near = needed;
        r = want(f, o, RW_RANGE_TERMS, o->head_size + near.from, near.to - near.from);
    }
    const int rc = need(source, o, r);
    if (!rc)
        memcpy(ret_bytes, r->bytes.p + (at - r->at), needed.to - needed.from);
    return rc;
}

/* ---- blocks ---- */

static struct rw_slice key_of(struct rw_source_key *room, const struct rw_search_source *source,
                              const struct rw_cold_block *b)
{
    return rw_source_key(room, source, RW_CACHE_BLOCK, b->from, b->to,
                         (uint64_t)b->size << 32 | b->crc);
}

static bool is_at_hand(const struct rw_search_source *source, const struct rw_cold_object *o,
                       const struct rw_cold_block *b)
{
    struct rw_source_key room;
    if (find_range(source->fetched, o, b->at, b->size))
        return true;
    struct rw_cached *cached = rw_cache_get(source->cache, key_of(&room, source, b));
    rw_cached_release(cached);
    return cached != NULL;
}

/* With its neighbour, if that is wanted too. NULL: no memory. */
static struct rw_fetched_range *want_block(struct rw_fetched *f, const struct rw_cold_object *o,
                                           const struct rw_cold_block *b)
{
    for (size_t i = 0; i < f->n; i++) {
        struct rw_fetched_range *r = &f->ranges[i];
        if (r->is_wanted && r->kind == RW_RANGE_BLOCKS && r->n + b->size <= GET_BYTES &&
            (r->at + r->n == b->at || b->at + b->size == r->at) &&
            rw_cold_name_eq(&r->name, &o->name)) {
            r->at = b->at < r->at ? b->at : r->at;
            r->n += b->size;
            return r;
        }
    }
    return want(f, o, RW_RANGE_BLOCKS, b->at, b->size);
}

static void want_blocks(const struct rw_search_source *source, const struct rw_cold_head *head,
                        size_t first, int64_t to)
{
    const size_t end = rw_cold_blocks_within(head, first, GET_BYTES);
    for (size_t i = first; i < end && rw_fetched_has_room(source->fetched); i++) {
        const struct rw_cold_block b = rw_cold_head_block(head, i);
        if (b.from >= to)
            break;
        if (!is_at_hand(source, &head->object, &b))
            want_block(source->fetched, &head->object, &b);
    }
}

void rw_fetched_want_blocks(const struct rw_search_source *source, int64_t from, int64_t to)
{
    const struct rw_cold_row *row = rw_cold_rows_find(source->fetched->view->rows, from);
    struct rw_cold_head head;
    if (row && from < rw_log_start(source->log) && !rw_fetched_head(source, &row->object, &head))
        want_blocks(source, &head, rw_cold_find_offset(&head, from), rw_min(to, row->to));
}

/* The next page of rows begins in these blocks. */
static void keep_blocks(const struct rw_search_source *source, const struct rw_cold_head *head,
                        const struct rw_fetched_range *r)
{
    struct rw_source_key room;
    for (size_t i = 0; i < head->n_blocks; i++) {
        const struct rw_cold_block b = rw_cold_head_block(head, i);
        if (b.at < r->at || b.at + b.size > r->at + r->n)
            continue;
        const struct rw_slice stored = rw_slice(r->bytes.p + (b.at - r->at), b.size);
        if (rw_crc32c(0, stored.p, stored.n) == b.crc)
            rw_cache_put(source->cache, key_of(&room, source, &b), stored, 0);
    }
}

static int fetch_block(const struct rw_search_source *source, const struct rw_cold_head *head,
                       size_t i, int64_t to, struct rw_slice *ret_stored)
{
    struct rw_fetched *f = source->fetched;
    const struct rw_cold_block b = rw_cold_head_block(head, i);
    struct rw_fetched_range *r = find_range(f, &head->object, b.at, b.size);
    if (!r) {
        if (!want_block(f, &head->object, &b))
            return RW_E_NOMEM;
        want_blocks(source, head, i, to);
        r = find_range(f, &head->object, b.at, b.size);
    }
    const int rc = need(source, &head->object, r);
    if (rc)
        return rc;
    if (!r->was_used && f->keeps_blocks)
        keep_blocks(source, head, r);
    r->was_used = true;
    *ret_stored = rw_slice(r->bytes.p + (b.at - r->at), b.size);
    return RW_OK;
}

/* Into f->batches. */
static int unpack_block(const struct rw_search_source *source, const struct rw_cold_head *head,
                        size_t i, int64_t to)
{
    struct rw_fetched *f = source->fetched;
    const struct rw_cold_block b = rw_cold_head_block(head, i);
    struct rw_source_key room;
    const struct rw_slice key = key_of(&room, source, &b);
    if (f->batches.n && memcmp(key.p, f->batches_key.bytes, key.n) == 0)
        return RW_OK;
    if (!f->unpacker && !(f->unpacker = rw_cold_unpacker_new()))
        return RW_E_NOMEM;
    struct rw_cached *cached =
        find_range(f, &head->object, b.at, b.size) ? NULL : rw_cache_get(source->cache, key);
    struct rw_slice stored = cached ? rw_slice(cached->p, cached->n) : rw_slice(NULL, 0);
    int rc = cached ? RW_OK : fetch_block(source, head, i, to, &stored);
    if (rc)
        return rc;
    rw_buf_clear(&f->batches);
    f->batches_key = room;
    rc = rw_cold_unpack(f->unpacker, &b, stored, RW_COLD_UNCOMPRESSED, &f->batches);
    rw_cached_release(cached);
    return rc ? fail_to_read(source, &head->object, rc) : RW_OK;
}

static int add_aborted(const struct rw_cold_head *head, int64_t from, int64_t to,
                       struct rw_txn_index *out)
{
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < head->n_aborted; i++) {
        const struct rw_cold_aborted a = rw_cold_head_aborted(head, i);
        if (a.last_offset >= from && a.first_offset < to)
            rc = rw_txn_index_add(out, &(struct rw_aborted_txn){a.producer_id, a.first_offset,
                                                                a.last_offset, a.last_stable});
    }
    return rc;
}

int rw_fetched_batches(const struct rw_search_source *source, int64_t from, int64_t to,
                       struct rw_buf *out, struct rw_txn_index *aborted, int64_t *ret_end)
{
    const struct rw_buf *all = &source->fetched->batches;
    const struct rw_cold_row *row = NULL;
    struct rw_cold_head head;
    struct rw_batch b;
    int rc = rw_fetched_row(source, from, &row);
    if (rc || (rc = rw_fetched_head(source, &row->object, &head)) != RW_OK)
        return rc;
    keep_head(source, &row->object);
    const size_t i = rw_cold_find_offset(&head, from);
    if ((rc = unpack_block(source, &head, i, rw_min(to, row->to))) != RW_OK)
        return rc;
    const int64_t end = rw_min(rw_min(to, row->to), rw_cold_head_block(&head, i).to);
    for (size_t at = 0; at < all->n && !rw_batch_decode(all->p + at, all->n - at, &b);
         at += rw_batch_size(&b))
        if (b.base_offset < end && rw_batch_last_offset(&b) >= from)
            rw_buf_add(out, all->p + at, rw_batch_size(&b));
    *ret_end = end;
    return out->failed ? RW_E_NOMEM : add_aborted(&head, from, end, aborted);
}
