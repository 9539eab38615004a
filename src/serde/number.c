/* See number.h. */
#include "serde/number.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/order.h"
#include "base/text.h"

#define EXPONENT_MAX INT64_C(1000000000000000)

static int64_t exponent_of(const char *p, const char *end)
{
    int64_t value = 0;
    bool is_negative = false;
    for (; p < end; p++)
        if (rw_text_is_digit(*p))
            value = rw_min(value * 10 + (*p - '0'), EXPONENT_MAX);
        else
            is_negative = *p == '-';
    return is_negative ? -value : value;
}

struct rw_number rw_number_of(struct rw_str text)
{
    const char *p = text.p, *end = p + text.n, *point = NULL, *first = NULL, *last = NULL;
    for (; p < end && (*p | 32) != 'e'; p++)
        if (*p == '.') {
            point = p;
        } else if (*p > '0') {
            first = first ? first : p;
            last = p;
        }
    if (!first)
        return (struct rw_number){0};
    point = point ? point : p;
    const bool is_split = first < point && point < last;
    return (struct rw_number){.is_negative = text.p[0] == '-',
                              .n = (int32_t)(last - first) + !is_split,
                              .exponent = exponent_of(p, end) + (point - last) - (last < point),
                              .digits = first,
                              .before_point = is_split ? (int32_t)(point - first) : INT32_MAX};
}

static int sign_of(const struct rw_number *x)
{
    return x->is_negative ? -1 : x->n > 0;
}

int rw_number_compare(struct rw_str a, struct rw_str b)
{
    const struct rw_number x = rw_number_of(a), y = rw_number_of(b);
    if (sign_of(&x) != sign_of(&y))
        return sign_of(&x) < sign_of(&y) ? -1 : 1;
    int64_t more = (x.n + x.exponent) - (y.n + y.exponent);
    for (int32_t i = 0; !more && (i < x.n || i < y.n); i++)
        more = (int64_t)rw_number_digit(&x, i) - rw_number_digit(&y, i);
    return ((more > 0) - (more < 0)) * sign_of(&x);
}

bool rw_number_is_integer(struct rw_str text)
{
    return rw_number_of(text).exponent >= 0;
}

static bool magnitude(const struct rw_number *x, uint64_t *ret_value)
{
    uint64_t v = 0;
    if (x->exponent < 0)
        return false;
    for (int64_t i = 0; i < x->n + x->exponent; i++)
        if (__builtin_mul_overflow(v, 10, &v) ||
            __builtin_add_overflow(v, rw_number_digit(x, i), &v))
            return false;
    *ret_value = v;
    return true;
}

bool rw_number_to_int(struct rw_str text, int64_t *ret_value)
{
    const struct rw_number x = rw_number_of(text);
    uint64_t v;
    if (!magnitude(&x, &v) || v > (uint64_t)INT64_MAX + x.is_negative)
        return false;
    *ret_value = (int64_t)(x.is_negative ? 0 - v : v);
    return true;
}

bool rw_number_to_uint(struct rw_str text, uint64_t *ret_value)
{
    const struct rw_number x = rw_number_of(text);
    return !x.is_negative && magnitude(&x, ret_value);
}

double rw_number_to_double(struct rw_str text)
{
    enum { DIGITS_MAX = 770 }; /* later ones cannot change the rounding, if one stands for them */
    char plain[DIGITS_MAX + 32];
    const struct rw_number x = rw_number_of(text);
    const int32_t n = (int32_t)rw_min(x.n, DIGITS_MAX);
    for (int32_t i = 0; i < n; i++)
        plain[i] = (char)('0' + rw_number_digit(&x, i));
    snprintf(plain + n, sizeof(plain) - (size_t)n, "%de%lld", n < x.n,
             (long long)(x.exponent + x.n - n - 1));
    return text.p[0] == '-' ? -strtod(plain, NULL) : strtod(plain, NULL);
}

bool rw_number_is_multiple(struct rw_str text, struct rw_str divisor)
{
    enum { ZEROS_MAX = 128 }; /* the divisor has fewer factors of 2 and 5 */
    const struct rw_number x = rw_number_of(text), d = rw_number_of(divisor);
    __extension__ unsigned __int128 by = 0, rest = 0;
    if (x.exponent < d.exponent || d.n == 0)
        return x.n == 0;
    for (int32_t i = 0; i < d.n; i++)
        by = by * 10 + rw_number_digit(&d, i);
    for (int64_t i = 0; by && i < x.n + rw_min(x.exponent - d.exponent, ZEROS_MAX); i++)
        rest = (rest * 10 + rw_number_digit(&x, i)) % by;
    return rest == 0;
}
