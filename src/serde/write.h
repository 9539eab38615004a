/*
 * The values of a decoded record as JSON text. Search decodes every record that it scans, so the
 * common cases make no call to printf. Errors of memory are sticky in the buffer.
 */
#pragma once

#include "base/buf.h"
#include "base/json_text.h"
#include "base/slice.h"

/* Where n more bytes can be written, which the caller then adds to out->n; or NULL. */
static inline uint8_t *rw_write_room(struct rw_buf *out, size_t n)
{
    return n < out->cap - out->n || rw_buf_reserve(out, n) ? out->p + out->n : NULL;
}

static inline void rw_write(struct rw_buf *out, const void *p, size_t n)
{
    uint8_t *to = rw_write_room(out, n);
    if (to) {
        memcpy(to, p, n);
        out->n += n;
    }
}

static inline void rw_write_char(struct rw_buf *out, char c)
{
    rw_write(out, &c, 1);
}

void rw_write_int(struct rw_buf *out, int64_t v);
void rw_write_uint(struct rw_buf *out, uint64_t v);
/* Few digits that read back as the same number, or "NaN", "Infinity" or "-Infinity" in quotes. */
void rw_write_double(struct rw_buf *out, double v);
void rw_write_float(struct rw_buf *out, float v);

/* The rest are written in quotes. */

/* rw_json_add_string() without a loop. It may read up to `readable_end`. False: not written. */
static inline bool rw_write_if_short_and_plain(struct rw_buf *out, struct rw_slice text,
                                               const uint8_t *readable_end)
{
    if (text.n > RW_LANES || readable_end - text.p < RW_LANES)
        return false;
    const rw_lanes v = rw_lanes_load(text.p);
    uint8_t *to = rw_write_room(out, RW_LANES + 2);
    if (!to || rw_json_unplain_lanes(v) & ((1U << text.n) - 1))
        return false;
    out->n += text.n + 2;
    memcpy(to + 1, &v, sizeof(v));
    to[0] = to[text.n + 1] = '"';
    return true;
}

void rw_write_base64(struct rw_buf *out, struct rw_slice bytes);

enum rw_time_shape {
    RW_TIME_UTC,   /* 2026-01-31T12:00:00.000Z */
    RW_TIME_LOCAL, /* without the Z */
    RW_TIME_DATE,
    RW_TIME_OF_DAY
};

/* Seconds since 1970, or since midnight, and a fraction of `digits` digits, 0 to 9. False: it is
 * outside the years 0 to 9999, or the day, and nothing was written. */
bool rw_write_time(struct rw_buf *out, enum rw_time_shape shape, int64_t seconds, uint32_t fraction,
                   int digits);
/* The reverse, of a text without quotes. It also takes offsets from UTC. */
bool rw_read_time(struct rw_str text, enum rw_time_shape shape, int64_t *ret_seconds,
                  uint32_t *ret_nanoseconds);
