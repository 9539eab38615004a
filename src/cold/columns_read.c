/* Every column becomes spans of one buffer, whatever its kind, so that putting records together is
 * nothing but copying. */
#include "cold/columns.h"

uint64_t rw_varint_read(struct rw_columns_in *in)
{
    uint64_t v = 0;
    const size_t n = in->code ? 0 : rw_uvarint64_get(in->bytes + in->plan.at, in->plan.n, &v);
    rw_columns_check(in, n > 0);
    rw_bytes_read(in, &in->plan, n);
    return v;
}

uint32_t rw_count_read(struct rw_columns_in *in, size_t max)
{
    const uint64_t v = rw_varint_read(in);
    return rw_columns_check(in, v <= max) ? (uint32_t)v : 0;
}

struct rw_span32 rw_bytes_read(struct rw_columns_in *in, struct rw_span32 *section, uint64_t n)
{
    if (!rw_columns_check(in, n <= section->n))
        return (struct rw_span32){0};
    section->at += (uint32_t)n;
    section->n -= (uint32_t)n;
    return (struct rw_span32){section->at - (uint32_t)n, (uint32_t)n};
}

struct rw_numbers rw_numbers_read(struct rw_columns_in *in, uint32_t n)
{
    const uint32_t form = rw_count_read(in, RW_NUMBERS_PLANES | RW_NUMBERS_DIFFERENCES);
    const uint8_t n_planes = form & RW_NUMBERS_PLANES;
    const uint64_t base = (uint64_t)rw_unzigzag64(rw_varint_read(in));
    const struct rw_span32 planes = rw_bytes_read(in, &in->planes, (uint64_t)n * n_planes);
    if (!rw_columns_check(in, n_planes <= sizeof(uint64_t)))
        return (struct rw_numbers){.n = n};
    return (struct rw_numbers){
        in->bytes + planes.at, base, n, 0, n_planes, (form & RW_NUMBERS_DIFFERENCES) != 0};
}

/* ---- values ---- */

/* Of a number below 10^8, one in each byte, the first lowest. Each step halves all groups of digits
 * at once, dividing by multiplication. */
static inline uint64_t eight_digits(uint32_t v)
{
    uint64_t x = v / 10000 | (uint64_t)(v % 10000) << 32;
    uint64_t high = (x * 10486 >> 20) & 0x0000007f0000007f;
    x = (x - 100 * high) << 16 | high;
    high = (x * 103 >> 10) & 0x000f000f000f000f;
    return (x - 10 * high) << 8 | high;
}

/* With zeros in front up to `width`, 1 to 8. Writes up to 7 bytes too many. */
static inline uint8_t *put_short_decimal(uint8_t *p, uint32_t v, unsigned width)
{
    uint64_t digits = eight_digits(v);
    const unsigned left_out =
        (unsigned)__builtin_ctzll(digits | UINT64_C(1) << 8 * (8 - width)) / 8;
    digits = (digits | 0x3030303030303030) >> 8 * left_out;
    memcpy(p, &digits, 8);
    return p + 8 - left_out;
}

static uint8_t *put_decimal(uint8_t *p, uint64_t v, unsigned width)
{
    if (v < 100000000 && width <= 8)
        return put_short_decimal(p, (uint32_t)v, width);
    p = put_decimal(p, v / 100000000, width > 8 ? width - 8 : 1);
    return put_short_decimal(p, (uint32_t)(v % 100000000), 8);
}

static void read_decimals(struct rw_columns_in *in, uint32_t n, struct rw_span32 *values)
{
    const uint32_t width = rw_count_read(in, RW_DECIMAL_DIGITS_MAX);
    struct rw_numbers numbers = rw_numbers_read(in, n);
    uint8_t *const bytes = in->bytes, *const first = bytes + in->room.at, *p = first;
    const uint8_t *end = first + in->room.n;
    if (!rw_columns_check(in, width > 0))
        return;
    for (uint32_t i = 0; i < n && p <= end; i++) {
        const uint8_t *start = p;
        const uint64_t v = rw_numbers_next(&numbers);
        p = v < 100000000 && width <= 8 ? put_short_decimal(p, (uint32_t)v, width)
                                        : put_decimal(p, v, width);
        values[i] = (struct rw_span32){(uint32_t)(start - bytes), (uint32_t)(p - start)};
    }
    rw_bytes_read(in, &in->room, (size_t)(p - first));
}

static void read_hex(struct rw_columns_in *in, const char *digits, uint32_t n,
                     struct rw_span32 *values)
{
    const uint32_t width = rw_count_read(in, in->room.n), size = (width + 1) / 2;
    const uint8_t *packed = in->bytes + rw_bytes_read(in, &in->planes, (uint64_t)n * size).at;
    const uint32_t first = rw_bytes_read(in, &in->room, (uint64_t)n * width).at;
    for (uint32_t i = 0; !in->code && i < n; i++) {
        values[i] = (struct rw_span32){first + i * width, width};
        uint8_t *p = in->bytes + values[i].at;
        for (const uint8_t *end = packed + size; packed < end; p += 2) {
            const uint8_t both = *packed++;
            p[0] = (uint8_t)digits[both >> 4];
            p[1] = (uint8_t)digits[both & 15];
        }
    }
}

static void read_ended(struct rw_columns_in *in, uint32_t n, struct rw_span32 *values)
{
    for (uint32_t i = 0; !in->code && i < n; i++) {
        const uint8_t *p = in->bytes + in->texts.at, *end = memchr(p, 0, in->texts.n);
        values[i] = rw_bytes_read(in, &in->texts, end ? (size_t)(end - p) : 0);
        rw_bytes_read(in, &in->texts, end ? 1 : UINT64_MAX);
    }
}

static void read_counted(struct rw_columns_in *in, uint32_t n, struct rw_span32 *values)
{
    struct rw_numbers lengths = rw_numbers_read(in, n);
    for (uint32_t i = 0; !in->code && i < n; i++)
        values[i] = rw_bytes_read(in, &in->texts, rw_numbers_next(&lengths));
}

static void read_values(struct rw_columns_in *in, uint32_t n, struct rw_span32 *values)
{
    switch ((enum rw_column_kind)rw_count_read(in, RW_COLUMN_CAPITAL_HEX)) {
    case RW_COLUMN_ENDED:
        read_ended(in, n, values);
        break;
    case RW_COLUMN_COUNTED:
        read_counted(in, n, values);
        break;
    case RW_COLUMN_DECIMAL:
        read_decimals(in, n, values);
        break;
    case RW_COLUMN_HEX:
        read_hex(in, "0123456789abcdef", n, values);
        break;
    case RW_COLUMN_CAPITAL_HEX:
        read_hex(in, "0123456789ABCDEF", n, values);
        break;
    }
}

void rw_column_read(struct rw_columns_in *in, uint32_t n, struct rw_span32 *ret_values)
{
    const uint32_t repeats = rw_count_read(in, RW_REPEATS_BY_DISTANCE);
    if (repeats == RW_REPEATS_NONE) {
        read_values(in, n, ret_values);
        return;
    }
    const uint32_t n_distinct = rw_count_read(in, n);
    struct rw_numbers codes = rw_numbers_read(in, n);
    rw_buf_clear(in->distinct);
    struct rw_span32 *distinct =
        (void *)rw_buf_extend(in->distinct, n_distinct * sizeof(*distinct));
    if (!distinct) {
        in->code = RW_E_NOMEM;
        return;
    }
    read_values(in, n_distinct, distinct);
    for (uint32_t i = 0, seen = 0; !in->code && i < n; i++) {
        const uint64_t code = rw_numbers_next(&codes);
        const uint64_t which = !code                             ? seen++
                               : repeats == RW_REPEATS_BY_NUMBER ? code - 1
                                                                 : seen - code;
        if (rw_columns_check(in, which < seen && seen <= n_distinct))
            ret_values[i] = distinct[which];
    }
}
