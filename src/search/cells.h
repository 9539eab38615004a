/*
 * Rows as `rollway search` asks for them with cells=1. Such a row takes the place of a "record"
 * object among the response's lines of JSON, and needs neither escaping nor parsing. A broker that
 * ignores the parameter sends the objects.
 *
 * In the context of streams, the object {"type":"gap"} separates rows that are no neighbours.
 *
 * A row is one cell with the line, or one cell for each field of the query. With details=1, the
 * cells of enum rw_detail come first, each with the text of the object's member. A cell is:
 *
 *     0    u8    RW_CELL_LAST in the row's last cell, else RW_CELL; no line of JSON begins so
 *     1    u32   the length, big-endian; 0 also for a missing field
 *     5          the value's bytes as they are stored
 */
#pragma once

#include "base/buf.h"
#include "base/bytes.h"

enum { RW_CELL_LAST = 0x1e, RW_CELL = 0x1f, RW_CELL_HEAD_BYTES = 5 };

enum rw_detail {
    RW_DETAIL_TIME,
    RW_DETAIL_LEVEL,
    RW_DETAIL_TOPIC,
    RW_DETAIL_PARTITION,
    RW_DETAIL_OFFSET,
    RW_DETAIL_CONTEXT, /* empty for a match */
    RW_DETAILS
};

static inline void rw_cell_write(struct rw_buf *out, struct rw_str value, bool is_last)
{
    const size_t n = value.n > 0 ? (size_t)value.n : 0;
    uint8_t *p = rw_buf_extend(out, RW_CELL_HEAD_BYTES + n);
    if (!p)
        return;
    p[0] = is_last ? RW_CELL_LAST : RW_CELL;
    rw_store_be32(p + 1, (uint32_t)n);
    if (n > 0)
        memcpy(p + RW_CELL_HEAD_BYTES, value.p, n);
}

static inline bool rw_cell_begins(struct rw_slice rest)
{
    return rest.n > 0 && (rest.p[0] == RW_CELL || rest.p[0] == RW_CELL_LAST);
}

/* Takes the cell that *rest begins with. False: it has not arrived completely. */
static inline bool rw_cell_read(struct rw_slice *rest, struct rw_str *ret_value, bool *ret_is_last)
{
    if (rest->n < RW_CELL_HEAD_BYTES)
        return false;
    const size_t length = rw_load_be32(rest->p + 1), n = RW_CELL_HEAD_BYTES + length;
    if (n > rest->n)
        return false;
    *ret_value = (struct rw_str){(const char *)rest->p + RW_CELL_HEAD_BYTES, (int32_t)length};
    *ret_is_last = rest->p[0] == RW_CELL_LAST;
    *rest = rw_slice(rest->p + n, rest->n - n);
    return true;
}
