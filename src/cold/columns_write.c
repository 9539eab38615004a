/* Each list and column takes the form that a count of bits says is the shortest. zstd does the
 * rest, and a plane is what it can code best: bytes of one distribution. */
#include "base/text.h"
#include "cold/columns.h"

enum {
    OWN_TABLE_BYTES = 1024, /* shorter planes gain more from their neighbours than from a table */
    PROBES_MAX = 8
};

void rw_columns_out_clear(struct rw_columns_out *o)
{
    rw_buf_clear(&o->plan);
    rw_buf_clear(&o->planes);
    rw_buf_clear(&o->texts);
    rw_buf_clear(&o->cuts);
}

void rw_columns_out_deinit(struct rw_columns_out *o)
{
    struct rw_buf *const all[] = {&o->plan,    &o->planes, &o->texts, &o->cuts,
                                  &o->numbers, &o->codes,  &o->slots, NULL};
    for (struct rw_buf *const *b = all; *b; b++)
        rw_buf_deinit(*b);
}

bool rw_columns_out_failed(const struct rw_columns_out *o)
{
    return o->plan.failed || o->planes.failed || o->texts.failed || o->cuts.failed;
}

static void *scratch(struct rw_columns_out *o, struct rw_buf *b, size_t bytes)
{
    rw_buf_clear(b);
    o->plan.failed |= !rw_buf_reserve(b, bytes);
    return o->plan.failed ? NULL : b->p;
}

void rw_count_write(struct rw_columns_out *o, uint64_t count)
{
    uint8_t bytes[RW_VARINT64_MAX];
    rw_buf_add(&o->plan, bytes, rw_uvarint_put(bytes, count));
}

static uint8_t *add_plane(struct rw_columns_out *o, size_t n)
{
    const uint32_t ends[] = {(uint32_t)o->planes.n, (uint32_t)(o->planes.n + n)};
    if (n >= OWN_TABLE_BYTES)
        rw_buf_add(&o->cuts, ends, sizeof(ends));
    return rw_buf_extend(&o->planes, n);
}

/* ---- numbers ---- */

static unsigned width_of(uint64_t v)
{
    return v ? 64 - (unsigned)__builtin_clzll(v) : 0;
}

struct form {
    uint64_t base, bits;
    unsigned planes;
    bool differences;
};

static uint64_t difference_at(const uint64_t *numbers, size_t i)
{
    return i ? rw_zigzag64((int64_t)(numbers[i] - numbers[i - 1])) : 0;
}

static struct form choose_form(const uint64_t *numbers, size_t n)
{
    struct form plain = {n ? numbers[0] : 0, 0, 0, false}, stepped = {plain.base, 0, 0, true};
    uint64_t any_plain = 0, any_stepped = 0;
    for (size_t i = 0; i < n; i++)
        plain.base = (int64_t)numbers[i] < (int64_t)plain.base ? numbers[i] : plain.base;
    for (size_t i = 0; i < n; i++) {
        any_plain |= numbers[i] - plain.base;
        plain.bits += width_of(numbers[i] - plain.base);
        any_stepped |= difference_at(numbers, i);
        stepped.bits += width_of(difference_at(numbers, i));
    }
    plain.planes = (width_of(any_plain) + 7) / 8;
    stepped.planes = (width_of(any_stepped) + 7) / 8;
    /* Differences of a few values that come in runs look short, but are more kinds of bytes. */
    return stepped.bits + n < plain.bits - plain.bits / 4 ? stepped : plain;
}

static void write_form(struct rw_columns_out *o, const uint64_t *numbers, size_t n, struct form f)
{
    rw_count_write(o, f.planes | (f.differences ? RW_NUMBERS_DIFFERENCES : 0));
    rw_count_write(o, rw_zigzag64((int64_t)f.base));
    for (unsigned plane = 0; plane < f.planes; plane++) {
        uint8_t *p = add_plane(o, n);
        for (size_t i = 0; p && i < n; i++)
            p[i] = (uint8_t)((f.differences ? difference_at(numbers, i) : numbers[i] - f.base) >>
                             8 * plane);
    }
}

void rw_numbers_write(struct rw_columns_out *o, const uint64_t *numbers, size_t n)
{
    write_form(o, numbers, n, choose_form(numbers, n));
}

/* ---- what kind the values of a column are ---- */

struct column {
    const uint8_t *bytes;
    struct rw_span32 *values;
    size_t n;
    enum rw_column_kind kind;
    uint32_t width; /* of the shortest value */
};

static bool is_decimal(const struct column *c, struct rw_span32 v)
{
    const char *p = (const char *)c->bytes + v.at;
    for (size_t i = 0; i < v.n; i++)
        if (!rw_text_is_digit(p[i]))
            return false;
    return v.n > 0 && v.n <= RW_DECIMAL_DIGITS_MAX && (v.n == c->width || p[0] != '0');
}

static bool is_hex(const struct column *c, struct rw_span32 v)
{
    const uint8_t *p = c->bytes + v.at, ten = c->kind == RW_COLUMN_HEX ? 'a' : 'A';
    bool all = v.n > 0 && v.n == c->width;
    for (size_t i = 0; i < v.n; i++)
        all &= ((uint8_t)(p[i] - '0') < 10) | ((uint8_t)(p[i] - ten) < 6);
    return all;
}

static bool has_no_zero(const struct column *c, struct rw_span32 v)
{
    return !memchr(c->bytes + v.at, 0, v.n);
}

static bool try_kind(struct column *c, enum rw_column_kind kind,
                     bool (*fits)(const struct column *c, struct rw_span32 v))
{
    c->kind = kind;
    for (size_t i = 0; i < c->n; i++)
        if (!fits(c, c->values[i]))
            return false;
    return true;
}

static void choose_kind(struct column *c)
{
    c->width = UINT32_MAX;
    for (size_t i = 0; i < c->n; i++)
        c->width = c->values[i].n < c->width ? c->values[i].n : c->width;
    if (!try_kind(c, RW_COLUMN_DECIMAL, is_decimal) && !try_kind(c, RW_COLUMN_HEX, is_hex) &&
        !try_kind(c, RW_COLUMN_CAPITAL_HEX, is_hex) && !try_kind(c, RW_COLUMN_ENDED, has_no_zero))
        c->kind = RW_COLUMN_COUNTED;
}

/* Their values if they are decimal, else their lengths. */
static uint64_t *numbers_of(struct rw_columns_out *o, const struct column *c)
{
    uint64_t *numbers = scratch(o, &o->numbers, c->n * sizeof(*numbers));
    for (size_t i = 0; numbers && i < c->n; i++) {
        const struct rw_span32 v = c->values[i];
        uint64_t number = c->kind == RW_COLUMN_DECIMAL ? 0 : v.n;
        for (size_t k = 0; c->kind == RW_COLUMN_DECIMAL && k < v.n; k++)
            number = number * 10 + (uint8_t)(c->bytes[v.at + k] - '0');
        numbers[i] = number;
    }
    return numbers;
}

/* ---- repeats ---- */

/* For each value 0 if it is new, else the number of the distinct one that it repeats, from 1.
 * Returns how many are distinct. */
static size_t find_repeats(struct rw_columns_out *o, const struct column *c, uint64_t *ret_codes)
{
    const unsigned bits = width_of(c->n) + 1;
    struct slot {
        uint32_t value, number;
    } *slots = scratch(o, &o->slots, sizeof(*slots) << bits);
    uint32_t distinct = 0;
    if (!slots)
        return c->n;
    memset(slots, 0, sizeof(*slots) << bits);
    for (uint32_t i = 0; i < c->n; i++) {
        const struct rw_span32 v = c->values[i];
        const uint64_t hash = rw_span_hash(0, c->bytes + v.at, v.n) >> (64 - bits);
        struct slot *slot = &slots[hash];
        ret_codes[i] = 0;
        for (unsigned probe = 1; slot->number && probe <= PROBES_MAX; probe++) {
            const struct rw_span32 other = c->values[slot->value];
            if (other.n == v.n && memcmp(c->bytes + other.at, c->bytes + v.at, v.n) == 0) {
                ret_codes[i] = slot->number;
                break;
            }
            slot = &slots[(hash + probe) & ((UINT64_C(1) << bits) - 1)];
        }
        if (!ret_codes[i])
            *slot = (struct slot){i, ++distinct};
    }
    return distinct;
}

/* Leaves the distinct values in the column. */
static void write_repeats(struct rw_columns_out *o, struct column *c, uint64_t *codes)
{
    uint64_t bits_by_number = 0, bits_by_distance = 0;
    size_t distinct = 0;
    for (size_t i = 0; i < c->n; i++) {
        distinct += !codes[i];
        bits_by_number += width_of(codes[i]);
        bits_by_distance += codes[i] ? width_of(distinct + 1 - codes[i]) : 0;
    }
    const bool by_distance = bits_by_distance < bits_by_number - bits_by_number / 4;
    distinct = 0;
    for (size_t i = 0; i < c->n; i++) {
        if (!codes[i])
            c->values[distinct++] = c->values[i];
        else if (by_distance)
            codes[i] = distinct + 1 - codes[i];
    }
    rw_count_write(o, by_distance ? RW_REPEATS_BY_DISTANCE : RW_REPEATS_BY_NUMBER);
    rw_count_write(o, distinct);
    rw_numbers_write(o, codes, c->n);
    c->n = distinct;
}

/* False: they are not worth it, and nothing was written. */
static bool try_repeats(struct rw_columns_out *o, struct column *c)
{
    uint64_t *codes = scratch(o, &o->codes, c->n * sizeof(*codes));
    const uint64_t *numbers = c->kind == RW_COLUMN_DECIMAL ? numbers_of(o, c) : NULL;
    const struct form f = numbers ? choose_form(numbers, c->n) : (struct form){0};
    if (!codes || (numbers && f.planes <= 1))
        return false;
    const size_t distinct = find_repeats(o, c, codes);
    if (distinct > c->n - c->n / 8 - 1 ||
        (numbers && distinct * 8 * f.planes + c->n * width_of(distinct) > f.bits))
        return false;
    write_repeats(o, c, codes);
    return true;
}

/* ---- values ---- */

static uint8_t nibble_of(uint8_t digit)
{
    return (uint8_t)((digit & 15) + (digit >> 6) * 9);
}

static void write_hex(struct rw_columns_out *o, const struct column *c)
{
    uint8_t *p = add_plane(o, c->n * ((c->width + 1) / 2));
    for (size_t i = 0; p && i < c->n; i++) {
        const uint8_t *digits = c->bytes + c->values[i].at;
        for (size_t k = 0; k < c->width; k += 2)
            *p++ = (uint8_t)(nibble_of(digits[k]) << 4 |
                             (k + 1 < c->width ? nibble_of(digits[k + 1]) : 0));
    }
}

static void write_values(struct rw_columns_out *o, const struct column *c)
{
    const bool is_text = c->kind == RW_COLUMN_ENDED || c->kind == RW_COLUMN_COUNTED;
    rw_count_write(o, c->kind);
    if (!is_text)
        rw_count_write(o, c->width);
    if (c->kind == RW_COLUMN_DECIMAL || c->kind == RW_COLUMN_COUNTED) {
        const uint64_t *numbers = numbers_of(o, c);
        if (numbers)
            rw_numbers_write(o, numbers, c->n);
    } else if (!is_text) {
        write_hex(o, c);
    }
    for (size_t i = 0; is_text && i < c->n; i++) {
        rw_buf_add(&o->texts, c->bytes + c->values[i].at, c->values[i].n);
        if (c->kind == RW_COLUMN_ENDED)
            rw_buf_add_u8(&o->texts, 0);
    }
}

void rw_column_write(struct rw_columns_out *o, const uint8_t *bytes, struct rw_span32 *values,
                     size_t n)
{
    struct column c = {.bytes = bytes, .values = values, .n = n};
    choose_kind(&c);
    if (!try_repeats(o, &c))
        rw_count_write(o, RW_REPEATS_NONE);
    write_values(o, &c);
}
