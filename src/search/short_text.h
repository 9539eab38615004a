/* Compares short texts, such as names and values of fields, without a call. Pure. */
#pragma once

#include "base/slice.h"

enum { RW_SHORT_TEXT_MAX = 16 };

/* Together with its length, these identify a text of up to RW_SHORT_TEXT_MAX bytes. */
struct rw_short_text {
    uint64_t head, tail;
};

static inline uint64_t rw_four_bytes_of_each(const char *p, const char *q)
{
    uint32_t high, low;
    memcpy(&high, p, sizeof(high));
    memcpy(&low, q, sizeof(low));
    return (uint64_t)high << 32 | low;
}

/* From four bytes on, overlapping loads avoid a branch on the length. */
static inline struct rw_short_text rw_short_text(struct rw_str text)
{
    const char *p = text.p;
    if (text.n <= 0)
        return (struct rw_short_text){0};
    if (text.n < 4)
        return (struct rw_short_text){(uint8_t)p[0] * 256u + (uint8_t)p[text.n / 2],
                                      (uint8_t)p[text.n - 1]};
    const char *last = p + text.n - 4;
    const size_t step = (size_t)text.n / 8 * 4;
    return (struct rw_short_text){rw_four_bytes_of_each(p, p + step),
                                  rw_four_bytes_of_each(last, last - step)};
}

/* Of a text and its rw_short_text(), and another. Unlike rw_short_text_eq(), it has no loop whose
 * length could be mispredicted. */
static inline bool rw_short_text_is(struct rw_str a, struct rw_short_text key, struct rw_str b)
{
    const struct rw_short_text other = rw_short_text(b);
    return a.n == b.n && key.head == other.head && key.tail == other.tail &&
           (a.n <= RW_SHORT_TEXT_MAX || memcmp(a.p, b.p, (size_t)a.n) == 0);
}

static inline bool rw_short_text_eq(struct rw_str a, struct rw_str b)
{
    if (a.n != b.n || a.n > RW_SHORT_TEXT_MAX)
        return rw_str_eq(a, b);
    if (a.n >= 8)
        return memcmp(a.p, b.p, 8) == 0 && memcmp(a.p + a.n - 8, b.p + a.n - 8, 8) == 0;
    for (int32_t i = 0; i < a.n; i++)
        if (a.p[i] != b.p[i])
            return false;
    return true;
}
