/*
 * The rows of a replica: which object in the bucket has which of its offsets. Pure.
 *
 *   start                       local start                   end
 *     |   row   |   row   |   row   |   row   |                 |
 *                              | segment | segment |  segment   |
 *
 * Rows ascend and do not overlap. The first may begin below the log start, and the last ones reach
 * into the segments. Offsets below the local start that no row has are a hole: the rows were lost
 * and are being found again, or an object is missing. A hole is an error, never an empty stretch.
 *
 * A set does not change once it is shared, so a job or another shard may keep a reference. Sets
 * that differ only at their ends share an array, so one more row costs the same after millions.
 * That is why only one thread may derive sets from a set.
 */
#pragma once

#include <stdatomic.h>
#include "base/buf.h"
#include "cold/object.h"

struct rw_cold_row {
    struct rw_cold_object object;
    int64_t from, to; /* it counts for these offsets only; the object may have more on both sides */
    int64_t put_ms;   /* about when it was put: the age of records that have no time */
    uint32_t gaps;    /* between the rows before it in its set; rows.c's */
    bool is_foreign;  /* another topic has put it: its batches are served with leader epoch 0 */
};

struct rw_cold_array;

struct rw_cold_rows {
    atomic_uint refs;
    uint64_t bytes; /* of their objects */
    size_t n;
    struct rw_cold_row *at;
    struct rw_cold_array *array; /* rows.c's */
    int64_t floor;               /* none is void by it */
};

/*
 * The stamp of an object is the offset of the metadata by which its writer led a tiered partition.
 * It lies in the random part of the name, and tells what was put before tiering was switched off,
 * or before a leader was deposed, from what was put since.
 */
static inline int64_t rw_cold_stamp(const struct rw_cold_name *name)
{
    return (int64_t)(name->random >> 24);
}
static inline uint64_t rw_cold_stamped(int64_t stamp, uint64_t random)
{
    return (uint64_t)stamp << 24 | (random & 0xffffff);
}

/* Tiering was switched off after its object was put: `floor` is the stamp of that time, or 0. */
bool rw_cold_row_is_void(const struct rw_cold_row *row, int64_t floor);

/* Everywhere below, NULL is a set without rows. */

struct rw_cold_rows *rw_cold_rows_ref(struct rw_cold_rows *rows);
void rw_cold_rows_unref(struct rw_cold_rows *rows);

static inline size_t rw_cold_rows_count(const struct rw_cold_rows *rows)
{
    return rows ? rows->n : 0;
}
/* Of the last row; 0: there is none, or it is foreign. */
int64_t rw_cold_rows_stamp(const struct rw_cold_rows *rows);
/* Behind the last row; -1: there is none. */
static inline int64_t rw_cold_rows_end(const struct rw_cold_rows *rows)
{
    return rows && rows->n ? rows->at[rows->n - 1].to : -1;
}
/* Index of the first row that ends behind `offset`; the count if there is none. */
size_t rw_cold_rows_seek(const struct rw_cold_rows *rows, int64_t offset);
/* NULL: no row has it. */
const struct rw_cold_row *rw_cold_rows_find(const struct rw_cold_rows *rows, int64_t offset);
/* The first offset from `from` on that no row has. */
int64_t rw_cold_rows_reach(const struct rw_cold_rows *rows, int64_t from);

/* What a new set keeps of its sources. */
struct rw_cold_keep {
    int64_t start; /* rows that end behind it */
    int64_t end;   /* their offsets below it */
    int64_t floor; /* rows that are not void by it */
};

/* A new set: `more`, which ascend like a set's, and `rows` for the other offsets. RW_E_NOMEM. */
RW_MUST int rw_cold_rows_merge(const struct rw_cold_rows *rows, const struct rw_cold_row *more,
                               size_t n_more, struct rw_cold_keep keep,
                               struct rw_cold_rows **ret_rows);
bool rw_cold_rows_eq(const struct rw_cold_rows *a, const struct rw_cold_rows *b);
/* True: `later` is `earlier` without some first rows and with some more at its end. It may say no
 * although that is so. */
bool rw_cold_rows_continue(const struct rw_cold_rows *later, const struct rw_cold_rows *earlier);
/* How many of `more`, from the first on, the set has just so. */
size_t rw_cold_rows_known(const struct rw_cold_rows *rows, const struct rw_cold_row *more,
                          size_t n_more);

/* The log start that retention allows, at most `local_start`. */
struct rw_cold_retention {
    int64_t start, local_start;
    uint64_t local_bytes;
    int64_t bytes_max, age_max_ms; /* -1: no limit */
    int64_t now_ms;
};
int64_t rw_cold_rows_retain(const struct rw_cold_rows *rows, const struct rw_cold_retention *r);

/* ---- as bytes (docs/formats/cold-rows.md) ---- */

enum { RW_COLD_ROW_SIZE = RW_COLD_HEADER_SIZE + 28, RW_COLD_FILE_FRAME_SIZE = 56 };

/* Appends the rows from index `first` on, but at most `most`. */
void rw_cold_rows_encode(const struct rw_cold_rows *rows, size_t first, size_t most,
                         struct rw_buf *out);
/* RW_E_CORRUPT, RW_E_UNSUPPORTED, RW_E_NOMEM. */
RW_MUST int rw_cold_rows_decode(struct rw_slice bytes, struct rw_cold_rows **ret_rows);

/* What a replica stores. */
struct rw_cold_file {
    struct rw_uuid topic_id;
    int64_t start;
    int64_t floor;    /* objects with a lower stamp are void: tiering was switched off since */
    int64_t off_seen; /* the offset of the last such change that this replica has acted on */
    struct rw_cold_rows *rows;
    int32_t partition;
};

void rw_cold_file_encode(const struct rw_cold_file *f, struct rw_buf *out);
/* The same with only some of its rows, as rw_cold_rows_encode() takes them. */
void rw_cold_file_encode_some(const struct rw_cold_file *f, size_t first, size_t most,
                              struct rw_buf *out);
/* Codes of rw_cold_rows_decode(). */
RW_MUST int rw_cold_file_decode(struct rw_slice bytes, struct rw_cold_file *ret_file);

/* An addition to the file whose last four bytes are `file_crc`: the start, and the rows from index
 * `first` on. */
void rw_cold_addition_encode(const struct rw_cold_file *f, uint32_t file_crc, size_t first,
                             struct rw_buf *out);
/* Applies additions up to the first that is torn, damaged or for another file. RW_E_NOMEM. */
RW_MUST int rw_cold_additions_apply(struct rw_slice bytes, uint32_t file_crc,
                                    struct rw_cold_file *file);
