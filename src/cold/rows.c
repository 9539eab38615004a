/* See rows.h. */
#include "cold/rows.h"

#include "base/assert.h"
#include "base/bisect.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/order.h"

/* Rows below `used` never change once a set that has them is shared. */
struct rw_cold_array {
    atomic_uint refs;
    size_t used, room;
    struct rw_cold_row rows[];
};

struct rw_cold_rows *rw_cold_rows_ref(struct rw_cold_rows *rows)
{
    if (rows)
        atomic_fetch_add(&rows->refs, 1);
    return rows;
}

void rw_cold_rows_unref(struct rw_cold_rows *rows)
{
    if (!rows || atomic_fetch_sub(&rows->refs, 1) != 1)
        return;
    if (atomic_fetch_sub(&rows->array->refs, 1) == 1)
        rw_free(rows->array);
    rw_free(rows);
}

/* ---- look-ups ---- */

size_t rw_cold_rows_seek(const struct rw_cold_rows *rows, int64_t offset)
{
    return RW_BISECT(i, rw_cold_rows_count(rows), rows->at[i].to <= offset);
}

const struct rw_cold_row *rw_cold_rows_find(const struct rw_cold_rows *rows, int64_t offset)
{
    const size_t i = rw_cold_rows_seek(rows, offset);
    return rows && i < rows->n && rows->at[i].from <= offset ? &rows->at[i] : NULL;
}

int64_t rw_cold_rows_reach(const struct rw_cold_rows *rows, int64_t from)
{
    const struct rw_cold_row *row = rw_cold_rows_find(rows, from);
    return row ? rows->at[RW_BISECT(i, rows->n, rows->at[i].gaps <= row->gaps) - 1].to : from;
}

static bool has_same_object(const struct rw_cold_row *a, const struct rw_cold_row *b)
{
    return rw_cold_name_eq(&a->object.name, &b->object.name);
}

static bool is_same_row(const struct rw_cold_row *a, const struct rw_cold_row *b)
{
    return a->from == b->from && a->to == b->to && a->is_foreign == b->is_foreign &&
           has_same_object(a, b);
}

size_t rw_cold_rows_known(const struct rw_cold_rows *rows, const struct rw_cold_row *more,
                          size_t n_more)
{
    const size_t first = n_more ? rw_cold_rows_seek(rows, more->from) : 0;
    size_t n = 0;
    while (rows && n < n_more && first + n < rows->n && is_same_row(&rows->at[first + n], &more[n]))
        n++;
    return n;
}

bool rw_cold_rows_eq(const struct rw_cold_rows *a, const struct rw_cold_rows *b)
{
    if (!a || !b || a->n != b->n)
        return rw_cold_rows_count(a) == rw_cold_rows_count(b);
    return a->at == b->at || rw_cold_rows_known(a, b->at, b->n) == a->n;
}

bool rw_cold_rows_continue(const struct rw_cold_rows *later, const struct rw_cold_rows *earlier)
{
    return later && earlier && later->array == earlier->array && later->at >= earlier->at &&
           later->at + later->n >= earlier->at + earlier->n;
}

/* ---- new sets ---- */

static struct rw_cold_rows *rows_in(struct rw_cold_array *array, int64_t floor)
{
    struct rw_cold_rows *rows = rw_alloc(sizeof(*rows));
    if (!rows)
        return NULL;
    *rows = (struct rw_cold_rows){.at = array->rows, .array = array, .floor = floor};
    atomic_init(&rows->refs, 1);
    atomic_fetch_add(&array->refs, 1);
    return rows;
}

/* With half as much to spare, so that a growing set is copied ever more rarely. */
static struct rw_cold_rows *rows_new(size_t needed, int64_t floor)
{
    const size_t room = needed + needed / 2;
    struct rw_cold_array *array = rw_alloc(sizeof(*array) + room * sizeof(array->rows[0]));
    if (!array)
        return NULL;
    atomic_init(&array->refs, 0);
    array->used = 0;
    array->room = room;
    struct rw_cold_rows *rows = rows_in(array, floor);
    if (!rows)
        rw_free(array);
    return rows;
}

static void add_row(struct rw_cold_rows *rows, const struct rw_cold_row *row)
{
    RW_ASSERT(rows->at);
    struct rw_cold_row *last = rows->n ? &rows->at[rows->n - 1] : NULL;
    if (last && last->to == row->from && has_same_object(last, row)) {
        last->to = row->to;
        return;
    }
    rows->at[rows->n] = *row;
    rows->at[rows->n++].gaps = last ? last->gaps + (last->to < row->from) : 0;
    rows->array->used++;
    rows->bytes += row->object.size;
}

static struct rw_cold_rows *null_if_empty(struct rw_cold_rows *rows)
{
    if (rows->n)
        return rows;
    rw_cold_rows_unref(rows);
    return NULL;
}

int64_t rw_cold_rows_stamp(const struct rw_cold_rows *rows)
{
    const struct rw_cold_row *last = rows ? &rows->at[rows->n - 1] : NULL;
    return last && !last->is_foreign ? rw_cold_stamp(&last->object.name) : 0;
}

bool rw_cold_row_is_void(const struct rw_cold_row *row, int64_t floor)
{
    return row->is_foreign ? floor > 0 : rw_cold_stamp(&row->object.name) < floor;
}

static void add_kept(struct rw_cold_rows *to, struct rw_cold_row row, int64_t from, int64_t below,
                     struct rw_cold_keep keep)
{
    row.from = rw_max(row.from, from);
    row.to = rw_min(row.to, rw_min(below, keep.end));
    if (row.from < row.to && row.to > keep.start && !rw_cold_row_is_void(&row, keep.floor))
        add_row(to, &row);
}

static void add_between(struct rw_cold_rows *to, const struct rw_cold_rows *rows, int64_t from,
                        int64_t below, struct rw_cold_keep keep)
{
    for (size_t i = rw_cold_rows_seek(rows, from); rows && i < rows->n && rows->at[i].from < below;
         i++)
        add_kept(to, rows->at[i], from, below, keep);
}

/* No row that stays changes, and the array is neither full nor mostly given up. */
static bool can_share(const struct rw_cold_rows *rows, const struct rw_cold_row *more,
                      size_t n_more, struct rw_cold_keep keep)
{
    if (!rows)
        return false;
    const struct rw_cold_array *array = rows->array;
    const struct rw_cold_row *last = &rows->at[rows->n - 1];
    if (keep.floor > rows->floor || keep.end < last->to ||
        rows->n - rw_cold_rows_seek(rows, keep.start) <= array->used / 4)
        return false;
    for (size_t i = 0; i < n_more; i++)
        if (more[i].from < last->to || has_same_object(last, &more[i]))
            return false;
    return n_more == 0 ||
           (last + 1 == array->rows + array->used && n_more <= array->room - array->used);
}

static int merge_in_place(const struct rw_cold_rows *rows, const struct rw_cold_row *more,
                          size_t n_more, struct rw_cold_keep keep, struct rw_cold_rows **ret_rows)
{
    const size_t first = rw_cold_rows_seek(rows, keep.start);
    struct rw_cold_rows *merged = rows_in(rows->array, keep.floor);
    if (!merged)
        return RW_E_NOMEM;
    merged->at = rows->at + first;
    merged->n = rows->n - first;
    merged->bytes = rows->bytes;
    for (size_t i = 0; i < first; i++)
        merged->bytes -= rows->at[i].object.size;
    for (size_t i = 0; i < n_more; i++)
        add_kept(merged, more[i], rw_cold_rows_end(merged), INT64_MAX, keep);
    *ret_rows = merged;
    return RW_OK;
}

int rw_cold_rows_merge(const struct rw_cold_rows *rows, const struct rw_cold_row *more,
                       size_t n_more, struct rw_cold_keep keep, struct rw_cold_rows **ret_rows)
{
    if (can_share(rows, more, n_more, keep))
        return merge_in_place(rows, more, n_more, keep, ret_rows);
    const size_t n_kept = rw_cold_rows_count(rows) - rw_cold_rows_seek(rows, keep.start);
    const size_t n_splits = n_kept ? n_more : 0;
    struct rw_cold_rows *merged = rows_new(n_kept + n_more + n_splits, keep.floor);
    int64_t at = 0;
    if (!merged)
        return RW_E_NOMEM;
    for (size_t i = 0; i < n_more; i++) {
        if (rw_cold_row_is_void(&more[i], keep.floor))
            continue;
        add_between(merged, rows, at, more[i].from, keep);
        add_kept(merged, more[i], at, INT64_MAX, keep);
        at = rw_max(at, more[i].to);
    }
    add_between(merged, rows, at, INT64_MAX, keep);
    *ret_rows = null_if_empty(merged);
    return RW_OK;
}

/* ---- retention ---- */

/* Of the batches that only the bucket has, as if all offsets of the object were equally large. */
static uint64_t cold_bytes(const struct rw_cold_row *row, const struct rw_cold_retention *r)
{
    const struct rw_cold_name *name = &row->object.name;
    const int64_t offsets = rw_min(row->to, r->local_start) - rw_max(row->from, r->start);
    return (uint64_t)((double)row->object.log_bytes * (double)offsets /
                      (double)(name->to - name->from));
}

static bool is_too_old(const struct rw_cold_row *row, const struct rw_cold_retention *r)
{
    const int64_t newest = row->object.max_ms >= 0 ? row->object.max_ms : row->put_ms;
    return r->age_max_ms >= 0 && newest < r->now_ms && r->now_ms - newest > r->age_max_ms;
}

/* As Kafka does with segments: a row goes for the size only if the rest is still at the limit. */
int64_t rw_cold_rows_retain(const struct rw_cold_rows *rows, const struct rw_cold_retention *r)
{
    const size_t first = rw_cold_rows_seek(rows, r->start);
    uint64_t total = r->local_bytes;
    int64_t start = r->start;
    const size_t end = start < r->local_start ? RW_BISECT(i, rw_cold_rows_count(rows),
                                                          rows->at[i].from < r->local_start)
                                              : 0;
    for (size_t i = first; r->bytes_max >= 0 && i < end; i++)
        total += cold_bytes(&rows->at[i], r);
    for (size_t i = first; i < end; i++) {
        total -= r->bytes_max >= 0 ? cold_bytes(&rows->at[i], r) : 0;
        if ((r->bytes_max < 0 || total < (uint64_t)r->bytes_max) && !is_too_old(&rows->at[i], r))
            break;
        start = rw_min(rows->at[i].to, r->local_start);
    }
    return start;
}

/*
 * ---- as bytes, big-endian ----
 *
 *   a row                          the file
 *     0  128  the object's header     0   6  "RWROWS"          28   8  start
 *   128    8  from                    6   2  version, 1        36   8  floor
 *   136    8  to                      8  16  topic id          44   8  off_seen
 *   144    8  put_ms                 24   4  partition         52      rows, then the CRC32C of all
 *   152    4  flags: 1 is_foreign
 *
 *   an addition: 4 the file's CRC32C, 4 a size, and so many bytes in the form of a file
 */

enum { ROW_SIZE = RW_COLD_ROW_SIZE, FILE_HEADER_SIZE = 52, ADDITION_HEADER_SIZE = 8 };
enum { VERSION = 1, FOREIGN = 1 };
static const char magic[6] = {'R', 'W', 'R', 'O', 'W', 'S'};

void rw_cold_rows_encode(const struct rw_cold_rows *rows, size_t first, size_t most,
                         struct rw_buf *out)
{
    for (size_t i = first; rows && i < rows->n && i - first < most; i++) {
        const struct rw_cold_row *row = &rows->at[i];
        uint8_t header[RW_COLD_HEADER_SIZE];
        rw_cold_header_write(&row->object, header);
        rw_buf_add(out, header, sizeof(header));
        rw_buf_add_be64(out, (uint64_t)row->from);
        rw_buf_add_be64(out, (uint64_t)row->to);
        rw_buf_add_be64(out, (uint64_t)row->put_ms);
        rw_buf_add_be32(out, row->is_foreign ? FOREIGN : 0);
    }
}

static int decode_row(const uint8_t *p, int64_t least, struct rw_cold_row *ret_row)
{
    const uint8_t *rest = p + RW_COLD_HEADER_SIZE;
    struct rw_cold_row row = {.from = (int64_t)rw_load_be64(rest),
                              .to = (int64_t)rw_load_be64(rest + 8),
                              .put_ms = (int64_t)rw_load_be64(rest + 16),
                              .is_foreign = rw_load_be32(rest + 24) & FOREIGN};
    const int rc = rw_cold_header_read(rw_slice(p, RW_COLD_HEADER_SIZE), &row.object);
    if (rc)
        return rc;
    if (row.from < rw_max(least, row.object.name.from) || row.from >= row.to ||
        row.to > row.object.name.to || row.put_ms < 0)
        return RW_E_CORRUPT;
    *ret_row = row;
    return RW_OK;
}

int rw_cold_rows_decode(struct rw_slice bytes, struct rw_cold_rows **ret_rows)
{
    if (bytes.n % ROW_SIZE)
        return RW_E_CORRUPT;
    struct rw_cold_rows *rows = rows_new(bytes.n / ROW_SIZE, 0);
    if (!rows)
        return RW_E_NOMEM;
    for (size_t at = 0; at < bytes.n; at += ROW_SIZE) {
        struct rw_cold_row row;
        const int rc = decode_row(bytes.p + at, rw_max(rw_cold_rows_end(rows), 0), &row);
        if (rc) {
            rw_cold_rows_unref(rows);
            return rc;
        }
        add_row(rows, &row);
    }
    *ret_rows = null_if_empty(rows);
    return RW_OK;
}

void rw_cold_file_encode(const struct rw_cold_file *f, struct rw_buf *out)
{
    rw_cold_file_encode_some(f, 0, SIZE_MAX, out);
}

void rw_cold_file_encode_some(const struct rw_cold_file *f, size_t first, size_t most,
                              struct rw_buf *out)
{
    const size_t begin = out->n;
    rw_buf_add(out, magic, sizeof(magic));
    rw_buf_add_be16(out, VERSION);
    rw_buf_add(out, f->topic_id.b, sizeof(f->topic_id.b));
    rw_buf_add_be32(out, (uint32_t)f->partition);
    rw_buf_add_be64(out, (uint64_t)f->start);
    rw_buf_add_be64(out, (uint64_t)f->floor);
    rw_buf_add_be64(out, (uint64_t)f->off_seen);
    rw_cold_rows_encode(f->rows, first, most, out);
    if (!out->failed)
        rw_buf_add_be32(out, rw_crc32c(0, out->p + begin, out->n - begin));
}

int rw_cold_file_decode(struct rw_slice bytes, struct rw_cold_file *ret_file)
{
    const size_t n = bytes.n - sizeof(uint32_t);
    if (bytes.n < FILE_HEADER_SIZE + sizeof(uint32_t) ||
        memcmp(bytes.p, magic, sizeof(magic)) != 0 ||
        rw_load_be32(bytes.p + n) != rw_crc32c(0, bytes.p, n))
        return RW_E_CORRUPT;
    if (rw_load_be16(bytes.p + 6) != VERSION)
        return RW_E_UNSUPPORTED;
    struct rw_cold_file f = {.partition = (int32_t)rw_load_be32(bytes.p + 24),
                             .start = (int64_t)rw_load_be64(bytes.p + 28),
                             .floor = (int64_t)rw_load_be64(bytes.p + 36),
                             .off_seen = (int64_t)rw_load_be64(bytes.p + 44)};
    memcpy(f.topic_id.b, bytes.p + 8, sizeof(f.topic_id.b));
    const int rc =
        rw_cold_rows_decode(rw_slice(bytes.p + FILE_HEADER_SIZE, n - FILE_HEADER_SIZE), &f.rows);
    if (!rc)
        *ret_file = f;
    return rc;
}

void rw_cold_addition_encode(const struct rw_cold_file *f, uint32_t file_crc, size_t first,
                             struct rw_buf *out)
{
    const size_t n = rw_cold_rows_count(f->rows) - first;
    rw_buf_add_be32(out, file_crc);
    rw_buf_add_be32(out, (uint32_t)(RW_COLD_FILE_FRAME_SIZE + n * ROW_SIZE));
    rw_cold_file_encode_some(f, first, n, out);
}

static int apply_addition(struct rw_slice bytes, struct rw_cold_file *file)
{
    struct rw_cold_file more;
    struct rw_cold_rows *merged;
    int rc = rw_cold_file_decode(bytes, &more);
    if (rc)
        return rc;
    rc = rw_cold_rows_merge(file->rows, more.rows ? more.rows->at : NULL,
                            rw_cold_rows_count(more.rows),
                            (struct rw_cold_keep){more.start, INT64_MAX, 0}, &merged);
    rw_cold_rows_unref(more.rows);
    if (rc)
        return rc;
    rw_cold_rows_unref(file->rows);
    file->rows = merged;
    file->start = more.start;
    return RW_OK;
}

int rw_cold_additions_apply(struct rw_slice bytes, uint32_t file_crc, struct rw_cold_file *file)
{
    int rc = RW_OK;
    while (!rc && bytes.n >= ADDITION_HEADER_SIZE && rw_load_be32(bytes.p) == file_crc) {
        const size_t n = rw_load_be32(bytes.p + 4), left = bytes.n - ADDITION_HEADER_SIZE;
        if (n > left)
            break;
        rc = apply_addition(rw_slice(bytes.p + ADDITION_HEADER_SIZE, n), file);
        bytes = rw_slice(bytes.p + ADDITION_HEADER_SIZE + n, left - n);
    }
    return rc == RW_E_NOMEM ? rc : RW_OK;
}
