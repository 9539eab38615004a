/* A block stores each number as its distance from a line, base + step * row, so that offsets take
 * no bits and timestamps few. Stored bytes are not trusted: they may give wrong values, which the
 * stripe's checksums prevent, but never an access out of bounds. */
#include "search/index/column.h"

#include <math.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "line/text.h"
#include "search/index/bits.h"

#define NUMBER_LIMIT INT64_C(100000000000000000)

enum { SCALE_MAX = 22 }; /* larger powers of ten are no exact doubles */
enum { BLOCK_BYTES_MIN = 6, LOW_BITS = 32 };

const double rw_datum_divisors[1U << RW_DATUM_TAG_BITS] = {
    1,    1,    1,    1,    1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,  1e10, 1e11, 1e12,
    1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22, 1e23, 1e24, 1e25, 1e26, 1e27, 1e28};

int64_t rw_datum_of_integer(int64_t v)
{
    return v > -NUMBER_LIMIT && v < NUMBER_LIMIT ? rw_datum(v, RW_DATUM_DECIMAL) : RW_DATUM_UNKNOWN;
}

bool rw_datum_of_decimal(struct rw_str text, int64_t *ret_datum)
{
    const bool is_negative = text.n > 0 && text.p[0] == '-';
    const char *first = text.p + is_negative;
    const char *end = text.p + text.n;
    const char *point = NULL;
    int64_t number = 0;
    for (const char *p = first; p < end; p++) {
        if (rw_text_is_digit(*p) && number < NUMBER_LIMIT / 10)
            number = number * 10 + (*p - '0');
        else if (*p == '.' && !point && p > first && p + 1 < end)
            point = p;
        else
            return false;
    }
    const ptrdiff_t whole = (point ? point : end) - first;
    const ptrdiff_t scale = point ? end - point - 1 : 0;
    if (whole == 0 || (whole > 1 && *first == '0') || scale > SCALE_MAX ||
        (is_negative && number == 0))
        return false;
    *ret_datum = rw_datum(is_negative ? -number : number, RW_DATUM_DECIMAL + (unsigned)scale);
    return true;
}

static struct rw_str decimal_text(int64_t datum, char room[RW_DATUM_TEXT_SIZE])
{
    const int64_t number = rw_datum_number(datum);
    const unsigned scale = rw_datum_tag(datum) - RW_DATUM_DECIMAL;
    uint64_t rest = (uint64_t)(number < 0 ? -number : number);
    char *at = room + RW_DATUM_TEXT_SIZE;
    for (unsigned digits = 0; rest > 0 || digits <= scale; digits++, rest /= 10) {
        if (digits == scale && scale > 0)
            *--at = '.';
        *--at = (char)('0' + rest % 10);
    }
    if (number < 0)
        *--at = '-';
    return rw_text_between(at, room + RW_DATUM_TEXT_SIZE);
}

/* ---- writing ---- */

struct frame {
    int64_t base, step;
    unsigned bits;
};

static struct frame frame_with_step(const int64_t *data, size_t n, int64_t step)
{
    int64_t min = INT64_MAX;
    int64_t max = INT64_MIN;
    for (size_t i = 0; i < n; i++) {
        const int64_t distance = rw_datum_number(data[i]) - step * (int64_t)i;
        if (data[i] != RW_DATUM_MISSING && data[i] != RW_DATUM_UNKNOWN) {
            min = rw_min(min, distance);
            max = rw_max(max, distance);
        }
    }
    return min > max ? (struct frame){0}
                     : (struct frame){min, step, rw_bits_width((uint64_t)(max - min))};
}

/* Of a block with several tags, or with long decimals. */
static void find_extremes(const int64_t *data, size_t n, struct rw_column_block *b)
{
    char room[RW_DATUM_TEXT_SIZE];
    b->min = INFINITY;
    b->max = -INFINITY;
    for (size_t i = 0; i < n; i++) {
        if (rw_datum_tag(data[i]) < RW_DATUM_DECIMAL)
            continue;
        const double v = rw_datum_is_short(data[i]) ? rw_datum_double(data[i])
                                                    : rw_text_number(decimal_text(data[i], room));
        b->min = v < b->min ? v : b->min;
        b->max = v > b->max ? v : b->max;
    }
}

static void put_numbers(const int64_t *data, size_t n, struct frame f, struct rw_buf *buf)
{
    struct rw_bits_out out = {.buf = buf};
    for (size_t i = 0; i < n; i++) {
        const bool has_number = data[i] != RW_DATUM_MISSING && data[i] != RW_DATUM_UNKNOWN;
        const uint64_t v =
            has_number ? (uint64_t)(rw_datum_number(data[i]) - f.step * (int64_t)i - f.base) : 0;
        if (f.bits <= RW_BITS_PUT_MAX) {
            rw_bits_put(&out, v, f.bits);
        } else {
            rw_bits_put(&out, v >> LOW_BITS, f.bits - LOW_BITS);
            rw_bits_put(&out, (uint32_t)v, LOW_BITS);
        }
    }
    rw_bits_flush(&out);
}

static void put_tags(const int64_t *data, size_t n, const struct rw_column_block *b,
                     struct rw_buf *buf)
{
    struct rw_bits_out out = {.buf = buf};
    for (size_t i = 0; i < n; i++)
        rw_bits_put(&out, rw_datum_tag(data[i]) - b->first_tag, b->tag_bits);
    rw_bits_flush(&out);
}

void rw_column_write_block(const int64_t *data, size_t n, struct rw_buf *out)
{
    uint32_t tags = 1U << rw_datum_tag(data[0]);
    int64_t extremes[] = {data[0], data[0]};
    for (size_t i = 1; i < n; i++) {
        tags |= 1U << rw_datum_tag(data[i]);
        extremes[0] = rw_min(extremes[0], data[i]);
        extremes[1] = rw_max(extremes[1], data[i]);
    }
    const bool has_decimals = tags >> RW_DATUM_DECIMAL != 0;
    struct rw_column_block b = {.first_tag = (uint8_t)__builtin_ctz(tags)};
    b.kinds = tags % (1U << RW_DATUM_DECIMAL) | (unsigned)has_decimals << RW_DATUM_DECIMAL;
    b.tag_bits = (uint8_t)rw_bits_width(rw_bits_width(tags) - 1 - b.first_tag);

    const int64_t min = rw_datum_number(extremes[0]);
    const struct frame flat = {min, 0,
                               rw_bits_width((uint64_t)(rw_datum_number(extremes[1]) - min))};
    const int64_t rise = rw_datum_number(data[n - 1]) - rw_datum_number(data[0]);
    const int64_t step = b.tag_bits || n == 1 ? 0 : rise / (int64_t)(n - 1);
    const struct frame fitted = b.tag_bits || step ? frame_with_step(data, n, step) : flat;
    const struct frame f = fitted.bits < flat.bits ? fitted : flat;

    const uint8_t how[] = {(uint8_t)b.kinds, b.first_tag, b.tag_bits, (uint8_t)f.bits};
    rw_buf_add(out, how, sizeof(how));
    rw_pack_number(out, rw_zigzag64(f.base));
    rw_pack_number(out, rw_zigzag64(f.step));
    if (has_decimals) {
        find_extremes(b.tag_bits ? data : extremes, b.tag_bits ? n : RW_COUNT(extremes), &b);
        rw_pack_double(out, b.min);
        rw_pack_double(out, b.max);
    }
    if (b.tag_bits)
        put_tags(data, n, &b, out);
    if (f.bits)
        put_numbers(data, n, f, out);
}

/* ---- reading ---- */

static const uint8_t *take_bytes(struct rw_unpack *in, size_t n)
{
    const uint8_t *p = in->p;
    if (n > in->n) {
        rw_unpack_fail(in);
    } else {
        in->p += n;
        in->n -= n;
    }
    return p;
}

static struct rw_column_block read_block(struct rw_unpack *in, size_t rows)
{
    const uint8_t *how = take_bytes(in, 4); /* after an error it lies in the padding */
    struct rw_column_block b = {how[0], .first_tag = how[1], .tag_bits = how[2],
                                .number_bits = how[3]};
    b.base = (uint64_t)rw_unzigzag64(rw_unpack_number(in));
    b.step = (uint64_t)rw_unzigzag64(rw_unpack_number(in));
    if (b.kinds >> RW_DATUM_DECIMAL) {
        b.min = rw_unpack_double(in);
        b.max = rw_unpack_double(in);
    }
    b.tags = take_bytes(in, (rows * b.tag_bits + 7) / 8);
    b.numbers = take_bytes(in, (rows * b.number_bits + 7) / 8);
    if (b.first_tag >> RW_DATUM_TAG_BITS || b.tag_bits > RW_DATUM_TAG_BITS || b.number_bits > 63)
        rw_unpack_fail(in);
    return b;
}

int rw_column_init(struct rw_column *c, struct rw_slice stored, size_t rows)
{
    struct rw_unpack in = rw_unpack(stored);
    *c = (struct rw_column){.stored = stored};
    const uint64_t n_texts = rw_unpack_number(&in);
    const size_t n_blocks = rows / RW_COLUMN_BLOCK_ROWS + (rows % RW_COLUMN_BLOCK_ROWS > 0);
    if (n_texts > in.n || n_blocks > in.n / BLOCK_BYTES_MIN || stored.n > UINT32_MAX)
        return RW_E_CORRUPT;
    c->texts_at = rw_alloc_array(n_texts + 1, sizeof(*c->texts_at));
    c->blocks = rw_alloc_array(n_blocks + 1, sizeof(*c->blocks));
    if (!c->texts_at || !c->blocks)
        return RW_E_NOMEM;
    for (; c->n_texts < n_texts; c->n_texts++) {
        c->texts_at[c->n_texts] = (uint32_t)(in.p - stored.p);
        rw_unpack_text(&in);
    }
    for (size_t row = 0; row < rows; row += RW_COLUMN_BLOCK_ROWS)
        c->blocks[c->n_blocks++] = read_block(&in, rw_column_rows_in_block(row, rows));
    return in.failed || in.n > 0 ? RW_E_CORRUPT : RW_OK;
}

void rw_column_deinit(struct rw_column *c)
{
    rw_free(c->texts_at);
    rw_free(c->blocks);
}

static void add_tags(const struct rw_column_block *b, size_t first, size_t n, int64_t *data)
{
    struct rw_bits_in tags = {.p = b->tags, .at = first * b->tag_bits};
    const unsigned bits = b->tag_bits;
    const unsigned first_tag = b->first_tag;
    for (size_t i = 0; i < n; i++) {
        const unsigned tag = rw_datum_tag((int64_t)(first_tag + rw_bits_get(&tags, bits)));
        data[i] = rw_datum(tag >= RW_DATUM_TEXT ? rw_datum_number(data[i]) : 0, tag);
    }
}

void rw_column_unpack(const struct rw_column *c, size_t row, size_t n, int64_t *ret_data)
{
    const struct rw_column_block b = c->blocks[row / RW_COLUMN_BLOCK_ROWS];
    const size_t first = row % RW_COLUMN_BLOCK_ROWS;
    struct rw_bits_in numbers = {.p = b.numbers, .at = first * b.number_bits};
    uint64_t line = b.base + b.step * first;
    const unsigned bits = b.number_bits;
    if (bits > 0 && bits <= RW_BITS_PUT_MAX) { /* without a branch for each row */
        for (size_t i = 0; i < n; i++, line += b.step, numbers.at += bits)
            ret_data[i] =
                rw_datum((int64_t)(line + (rw_bits_peek(&numbers) >> (64 - bits))), b.first_tag);
    } else {
        for (size_t i = 0; i < n; i++, line += b.step)
            ret_data[i] =
                rw_datum((int64_t)(line + (bits ? rw_bits_get(&numbers, bits) : 0)), b.first_tag);
    }
    if (b.tag_bits)
        add_tags(&b, first, n, ret_data);
}

struct rw_str rw_column_text(const struct rw_column *c, int64_t datum,
                             char room[RW_DATUM_TEXT_SIZE])
{
    const uint64_t position = (uint64_t)rw_datum_number(datum);
    if (rw_datum_tag(datum) >= RW_DATUM_DECIMAL)
        return decimal_text(datum, room);
    if (rw_datum_tag(datum) != RW_DATUM_TEXT || position >= c->n_texts)
        return RW_STR_NULL;
    const size_t at = c->texts_at[position];
    struct rw_unpack in = rw_unpack(rw_slice(c->stored.p + at, c->stored.n - at));
    return rw_unpack_text(&in);
}
