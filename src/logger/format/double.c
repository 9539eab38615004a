/*
 * Floating point into text, whatever the locale of the program says. A double gets the first of
 * %.15g, %.16g and %.17g that reads back as the same number. From 1e-10 to 1e15 those digits are
 * computed in integers. Other numbers go through snprintf and strtod, of which only the digits are
 * taken.
 */
#include "logger/format/out.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "logger/format/digits.h"

static const double powers[] = {1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9};
static const uint64_t integers[] = {1,      10,      100,      1000,      10000,
                                    100000, 1000000, 10000000, 100000000, 1000000000};

/* As %.<precision>g would arrange these digits. */
static void arrange(struct rw_lg_out *o, const char *digits, int n, int exponent, int precision)
{
    while (n > 1 && digits[n - 1] == '0')
        n--;
    if (exponent < -4 || exponent >= precision) {
        rw_lg_put_char(o, digits[0]);
        if (n > 1)
            rw_lg_put_char(o, '.');
        rw_lg_put(o, digits + 1, (size_t)n - 1);
        rw_lg_put(o, exponent < 0 ? "e-" : "e+", 2);
        unsigned e = (unsigned)abs(exponent);
        rw_lg_put_digits(o, e, e < 100 ? 2 : 3);
    } else if (exponent < 0) {
        rw_lg_put_lit(o, "0.");
        rw_lg_put_repeat(o, '0', (size_t)(-exponent - 1));
        rw_lg_put(o, digits, (size_t)n);
    } else if (n <= exponent + 1) {
        rw_lg_put(o, digits, (size_t)n);
        rw_lg_put_repeat(o, '0', (size_t)(exponent + 1 - n));
    } else {
        rw_lg_put(o, digits, (size_t)exponent + 1);
        rw_lg_put_char(o, '.');
        rw_lg_put(o, digits + exponent + 1, (size_t)(n - exponent - 1));
    }
}

/* A number times 10^k, in units of its 17th digit. */
struct scaled {
    uint64_t whole, fraction; /* the latter in units of 2^-64 */
    uint64_t least, most;     /* the integers that are nearer to it than to any other double */
};

static inline uint64_t power_of_five(int k)
{
    static const uint64_t fives[] = {1, 5, 25, 125, 625, 3125, 15625, 78125};
    static const uint64_t fives_by_8[] = {1, 390625, 152587890625, 59604644775390625};
    return fives_by_8[(unsigned)k / 8] * fives[(unsigned)k % 8];
}

/* m * 2^e * 10^k is m * 5^k / 2^shift, and the next double is 5^k / 2^shift away, or half of that
 * below a power of two. No integer lies midway, because 5^k is odd. For put_exact(), k <= 27 and
 * 1 <= shift <= 60. */
static inline struct scaled scale(uint64_t m, int e, int k)
{
    const uint64_t gap = power_of_five(k), below = m & (m - 1) ? gap / 2 : gap / 4;
    const unsigned shift = (unsigned)(-e - k) & 63;
    const unsigned __int128 product = (unsigned __int128)m * gap;
    return (struct scaled){.whole = (uint64_t)(product >> shift),
                           .fraction = (uint64_t)product << (64 - shift),
                           .least = (uint64_t)((product - below - 1) >> shift) + 1,
                           .most = (uint64_t)((product + gap / 2) >> shift)};
}

/* Rounds half to even as printf does, to the first of 15, 16 and 17 digits that reads back. It has
 * no branches, since measured numbers make them unpredictable. */
static inline uint64_t round_digits(struct scaled s)
{
    const uint64_t by_15 = (s.whole + 50) / 100 * 100; /* a tie is too far away to read back */
    const uint64_t by_16 = (s.whole + 4 + ((s.fraction != 0) | (s.whole / 10 & 1))) / 10 * 10;
    const uint64_t by_17 = s.whole + ((s.fraction | (s.whole & 1)) > UINT64_C(1) << 63);
    const uint64_t longer = by_16 - s.least <= s.most - s.least ? by_16 : by_17;
    return by_15 - s.least <= s.most - s.least ? by_15 : longer;
}

/* Sixteen digits that are not all 0, without the zeros at their end. */
static inline void put_decimals(struct rw_lg_out *o, uint64_t decimals)
{
    const uint64_t first = rw_lg_eight_digits((uint32_t)(decimals / RW_LG_NINE_DIGITS));
    const uint64_t last = rw_lg_eight_digits((uint32_t)(decimals % RW_LG_NINE_DIGITS));
    char text[16];
    rw_lg_write_digits(rw_lg_write_digits(text, first, 0), last, 0);
    rw_lg_put(o, text, (last ? 16U : 8U) - (unsigned)__builtin_clzll(last ? last : first) / 8);
}

/* For 1e-10 <= v < 1e15, if it is no integer. */
static void put_exact(struct rw_lg_out *o, double v)
{
    const uint64_t one = UINT64_C(1) << 52, e16 = UINT64_C(10000000000000000);
    uint64_t bits;
    memcpy(&bits, &v, sizeof(bits));
    const uint64_t m = (bits & (one - 1)) | one;
    const int e = (int)(bits >> 52) - 1075;
    int exponent = (e + 52) * 1233 >> 12; /* 1233 / 4096 is log10(2); it may be one too low */
    struct scaled s = scale(m, e, 16 - exponent);
    if (s.most >= 10 * e16) /* it has 18 digits, or is rounded up to them */
        s = scale(m, e, 16 - ++exponent);
    const uint64_t digits = round_digits(s);
    if (exponent >= 0) {
        /* The product wraps around, but the difference is below 10^16. */
        rw_lg_put_uint(o, (uint64_t)v);
        rw_lg_put_char(o, '.');
        put_decimals(o, (digits * power_of_five(exponent) << exponent) - (uint64_t)v * e16);
        return;
    }
    if (exponent >= -4)
        rw_lg_put(o, "0.000", (unsigned)(1 - exponent));
    rw_lg_put_char(o, (char)('0' + digits / e16));
    if (exponent < -4 && digits % e16)
        rw_lg_put_char(o, '.');
    if (digits % e16)
        put_decimals(o, digits % e16);
    if (exponent < -4) {
        rw_lg_put_lit(o, "e-");
        rw_lg_put_digits(o, (unsigned)-exponent, 2);
    }
}

static void put_long(struct rw_lg_out *o, double v)
{
    char text[48], digits[64];
    int precision = 15, n = 0;
    for (;; precision++) {
        snprintf(text, sizeof(text), "%.*e", precision - 1, v);
        if (precision == 17 || strtod(text, NULL) == v)
            break;
    }
    const char *p = text;
    for (; *p && *p != 'e'; p++) /* between the digits stands the point of the locale */
        if (*p >= '0' && *p <= '9' && n < (int)sizeof(digits))
            digits[n++] = *p;
    arrange(o, digits, n, *p ? (int)strtol(p + 1, NULL, 10) : 0, precision);
}

void rw_lg_put_double(struct rw_lg_out *o, double v)
{
    if (isnan(v)) {
        rw_lg_put_lit(o, "nan");
        return;
    }
    if (signbit(v)) {
        rw_lg_put_char(o, '-');
        v = -v;
    }
    if (isinf(v))
        rw_lg_put_lit(o, "inf");
    else if (v < 1e15 && (double)(uint64_t)v == v)
        rw_lg_put_uint(o, (uint64_t)v);
    else if (v >= 1e-10 && v < 1e15)
        put_exact(o, v);
    else
        put_long(o, v);
}

static double shortest_float(float v)
{
    for (unsigned k = 0; k < 10; k++) {
        double t = fabs((double)v) * powers[k];
        if (t >= 1e9)
            break;
        double d = copysign((double)(uint64_t)(t + 0.5) / powers[k], (double)v);
        if ((float)d == v)
            return d;
    }
    char text[32];
    for (int precision = 1; isfinite(v); precision++) {
        snprintf(text, sizeof(text), "%.*e", precision - 1, (double)v);
        if (precision == 9 || strtof(text, NULL) == v)
            return strtod(text, NULL);
    }
    return (double)v;
}

uint64_t rw_lg_float_bits(uint64_t bits)
{
    double d;
    memcpy(&d, &bits, sizeof(d));
    d = shortest_float((float)d);
    memcpy(&bits, &d, sizeof(bits));
    return bits;
}

/* The number is whole + f / 2^shift, all exact; f * 10^digits has at most 83 bits. */
bool rw_lg_put_fixed(struct rw_lg_out *o, double v, unsigned digits)
{
    uint64_t bits, rounded = 0;
    double a = fabs(v);
    if (!(a < 1e18) || digits > 9)
        return false;
    uint64_t whole = (uint64_t)a;
    double fraction = a - (double)whole;
    memcpy(&bits, &fraction, sizeof(bits));
    unsigned exponent = (unsigned)(bits >> 52);
    if (fraction != 0 && exponent > 1075 - 120) { /* below, it rounds to nothing */
        unsigned shift = 1075 - exponent;
        unsigned __int128 product = (bits & ((UINT64_C(1) << 52) - 1)) | UINT64_C(1) << 52;
        product *= integers[digits];
        unsigned __int128 rest = product & (((unsigned __int128)1 << shift) - 1);
        unsigned __int128 half = (unsigned __int128)1 << (shift - 1);
        rounded = (uint64_t)(product >> shift);
        uint64_t last = digits ? rounded : whole;
        if (rest > half || (rest == half && (last & 1)))
            rounded++;
        if (rounded == integers[digits]) {
            rounded = 0;
            whole++;
        }
    }
    if (signbit(v))
        rw_lg_put_char(o, '-');
    rw_lg_put_uint(o, whole);
    if (digits) {
        rw_lg_put_char(o, '.');
        rw_lg_put_digits(o, rounded, digits);
    }
    return true;
}
