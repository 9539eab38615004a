/* See write.h. */
#include "serde/write.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/base64.h"
#include "base/bytes.h"
#include "base/calendar.h"
#include "base/datetime.h"
#include "base/text.h"

enum { DAY_SECONDS = 86400 };

__extension__ typedef unsigned __int128 wide;

static const uint64_t tens[] = {1U,
                                10U,
                                100U,
                                1000U,
                                10000U,
                                100000U,
                                1000000U,
                                10000000U,
                                100000000U,
                                1000000000U,
                                10000000000U,
                                100000000000U,
                                1000000000000U,
                                10000000000000U,
                                100000000000000U,
                                1000000000000000U,
                                10000000000000000U,
                                100000000000000000U,
                                1000000000000000000U,
                                10000000000000000000U};

/* ---- numbers ---- */

/* The last n digits of v. Returns their end. */
static inline uint8_t *put_digits(uint8_t *to, uint64_t v, int n)
{
    int i = n;
    for (; i > 1; i -= 2, v /= 100) {
        const unsigned two = (unsigned)(v % 100);
        to[i - 1] = (uint8_t)('0' + two % 10);
        to[i - 2] = (uint8_t)('0' + two / 10);
    }
    if (i)
        to[0] = (uint8_t)('0' + v % 10);
    return to + n;
}

static inline int count_digits(uint64_t v)
{
    const int about = (64 - __builtin_clzll(v | 1)) * 1233 >> 12; /* times log10(2) */
    return about + ((v | 1) >= tens[about]);
}

/* The eight digits of v < 10^8, the first in the lowest byte. All parts are halved at once:
 * 10486 / 2^20 divides by 100, and 103 / 2^10 by 10. */
static inline uint64_t eight_digits(uint64_t v)
{
    const uint64_t fours = v / 10000 | v % 10000 << 32;
    const uint64_t hundreds = fours * 10486 >> 20 & 0x7f0000007f;
    const uint64_t twos = hundreds | (fours - 100 * hundreds) << 16;
    const uint64_t first = twos * 103 >> 10 & 0x000f000f000f000f;
    return first | (twos - 10 * first) << 8;
}

/* Without the first `skipped` digits. It needs room for eight. */
static inline uint8_t *put_eight(uint8_t *to, uint64_t digits, int skipped)
{
    rw_store_be64(to, __builtin_bswap64((digits | 0x3030303030303030) >> 8 * skipped));
    return to + 8 - skipped;
}

void rw_write_uint(struct rw_buf *out, uint64_t v)
{
    const uint64_t e8 = 100000000, e16 = e8 * e8;
    uint8_t *to = rw_write_room(out, 20);
    if (!to)
        return;
    const uint64_t first = eight_digits(v < e8 ? v : v < e16 ? v / e8 : v / e16);
    to = put_eight(to, first, __builtin_ctzll(first | UINT64_C(1) << 56) / 8);
    if (v >= e16)
        to = put_eight(to, eight_digits(v / e8 % e8), 0);
    if (v >= e8)
        to = put_eight(to, eight_digits(v % e8), 0);
    out->n = (size_t)(to - out->p);
}

void rw_write_int(struct rw_buf *out, int64_t v)
{
    if (v < 0)
        rw_write_char(out, '-');
    rw_write_uint(out, v < 0 ? 0 - (uint64_t)v : (uint64_t)v);
}

/* digits / 10^places */
static void write_fixed_point(struct rw_buf *out, uint64_t digits, int places)
{
    for (; places >= 4 && digits % 10000 == 0; places -= 4)
        digits /= 10000;
    for (; places > 0 && digits % 10 == 0; places--)
        digits /= 10;
    rw_write_uint(out, digits / tens[places]);
    uint8_t *to = places ? rw_write_room(out, 21) : NULL;
    if (to) {
        *to = '.';
        out->n = (size_t)(put_digits(to + 1, digits, places) - out->p);
    }
}

/* Numbers of everyday size, mantissa / 2^shift, in exact integers: digits are added until the text
 * is nearer to the number than to its neighbours. The mantissa has `bits` bits, and any number of
 * `safe_digits` digits survives being stored in it. */
static bool write_everyday(struct rw_buf *out, uint64_t mantissa, int shift, int bits,
                           int safe_digits)
{
    if (shift < 1 || shift > bits + 13)
        return false;
    const uint64_t whole = shift < 64 ? mantissa >> shift : 0;
    const int first = safe_digits - (whole ? count_digits(whole) : 0);
    /* Below a power of two, the neighbour is half as far. */
    const unsigned parts = mantissa & (mantissa - 1) ? 2 : 4;
    for (int places = first > 0 ? first : 0; places < 20; places++) {
        const wide exact = (wide)mantissa * tens[places];
        const wide digits = (exact + ((wide)1 << (shift - 1))) >> shift, back = digits << shift;
        if ((back > exact ? back - exact : exact - back) * parts < tens[places]) {
            write_fixed_point(out, (uint64_t)digits, places);
            return true;
        }
    }
    return false;
}

static void write_real(struct rw_buf *out, double v, bool is_float)
{
    const int bits = is_float ? 24 : 53, safe_digits = is_float ? 6 : 15;
    char text[32];
    uint64_t raw;
    if (!isfinite(v)) {
        rw_buf_add_str(out, isnan(v) ? "\"NaN\"" : v > 0 ? "\"Infinity\"" : "\"-Infinity\"");
        return;
    }
    if (signbit(v)) {
        rw_write_char(out, '-');
        v = -v;
    }
    if (v == 0) {
        rw_write_char(out, '0');
        return;
    }
    memcpy(&raw, &v, sizeof(raw));
    const uint64_t one = UINT64_C(1) << 52, mantissa = (raw % one + one) >> (53 - bits);
    if (write_everyday(out, mantissa, 1022 + bits - (int)(raw >> 52), bits, safe_digits))
        return;
    for (int digits = safe_digits; digits <= 17; digits++) {
        snprintf(text, sizeof(text), "%.*g", digits, v);
        const double back = strtod(text, NULL);
        if (is_float ? (float)back == (float)v : back == v)
            break;
    }
    rw_buf_add_str(out, text);
}

void rw_write_double(struct rw_buf *out, double v)
{
    write_real(out, v, false);
}

void rw_write_float(struct rw_buf *out, float v)
{
    write_real(out, v, true);
}

/* ---- strings ---- */

void rw_write_base64(struct rw_buf *out, struct rw_slice bytes)
{
    rw_write_char(out, '"');
    rw_base64_encode(RW_BASE64_STANDARD, bytes, out);
    rw_write_char(out, '"');
}

/* ---- times ---- */

static inline uint8_t *put_part(uint8_t *to, char before, uint64_t v, int digits)
{
    *to = (uint8_t)before;
    return put_digits(to + 1, v, digits);
}

bool rw_write_time(struct rw_buf *out, enum rw_time_shape shape, int64_t seconds, uint32_t fraction,
                   int digits)
{
    const bool has_date = shape != RW_TIME_OF_DAY;
    const int64_t first_day = has_date ? rw_days_of(0, 1, 1) : 0;
    const int64_t end_day = has_date ? rw_days_of(10000, 1, 1) : 1;
    if (seconds < first_day * DAY_SECONDS || seconds >= end_day * DAY_SECONDS)
        return false;
    const uint64_t since = (uint64_t)(seconds - first_day * DAY_SECONDS);
    const uint64_t of_day = since % DAY_SECONDS;
    uint8_t *to = rw_write_room(out, 40);
    if (!to)
        return true;
    if (has_date) {
        const struct rw_date d = rw_date_of((int64_t)(since / DAY_SECONDS) + first_day);
        to = put_part(to, '"', (uint64_t)d.year, 4);
        to = put_part(to, '-', (uint64_t)d.month, 2);
        to = put_part(to, '-', (uint64_t)d.day, 2);
    }
    if (shape != RW_TIME_DATE) {
        to = put_part(to, has_date ? 'T' : '"', of_day / 3600, 2);
        to = put_part(to, ':', of_day / 60 % 60, 2);
        to = put_part(to, ':', of_day % 60, 2);
        if (digits)
            to = put_part(to, '.', fraction, digits);
    }
    if (shape == RW_TIME_UTC)
        *to++ = 'Z';
    *to++ = '"';
    out->n = (size_t)(to - out->p);
    return true;
}

static bool has_zone(struct rw_str time)
{
    for (int32_t i = 0; i < time.n; i++)
        if (rw_text_is_among(time.p[i], "Z+-"))
            return true;
    return false;
}

bool rw_read_time(struct rw_str text, enum rw_time_shape shape, int64_t *ret_seconds,
                  uint32_t *ret_nanoseconds)
{
    enum { DATE = 10 };
    char whole[64] = "1970-01-01T";
    uint32_t nanoseconds = 0, unit = 100000000;
    int64_t ms;
    if (shape == RW_TIME_OF_DAY && text.n > 0 && text.n < 50) {
        memcpy(whole + DATE + 1, text.p, (size_t)text.n);
        text = (struct rw_str){whole, DATE + 1 + text.n};
    }
    if (!rw_time_parse(text, &ms) || (shape == RW_TIME_DATE && text.n != DATE) ||
        (shape == RW_TIME_OF_DAY && text.p != whole) ||
        (shape != RW_TIME_UTC && has_zone((struct rw_str){text.p + DATE, text.n - DATE})))
        return false;
    const char *p = memchr(text.p, '.', (size_t)text.n);
    for (; p && ++p < text.p + text.n && rw_text_is_digit(*p); unit /= 10)
        nanoseconds += (uint32_t)(*p - '0') * unit;
    *ret_seconds = (ms - nanoseconds / 1000000) / 1000;
    *ret_nanoseconds = nanoseconds;
    return true;
}
