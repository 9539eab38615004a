/* Exact arithmetic on the text of numbers, which must be as JSON writes them. */
#pragma once

#include "base/slice.h"

/* Its value is the n digits, as an integer, times 10^exponent. Zero has no digits; otherwise
 * neither the first nor the last is 0. */
struct rw_number {
    bool is_negative;
    int32_t n;
    int64_t exponent;
    const char *digits;
    int32_t before_point; /* so many digits are followed by the point, if it is among them */
};

struct rw_number rw_number_of(struct rw_str text);

static inline unsigned rw_number_digit(const struct rw_number *x, int64_t i)
{
    return i < x->n ? (unsigned)(x->digits[i + (i >= x->before_point)] - '0') : 0;
}

int rw_number_compare(struct rw_str a, struct rw_str b);
/* 1.0 and 1e2 are. */
bool rw_number_is_integer(struct rw_str text);
/* False: it has a fraction, or does not fit. */
bool rw_number_to_int(struct rw_str text, int64_t *ret_value);
bool rw_number_to_uint(struct rw_str text, uint64_t *ret_value);
/* The nearest; infinite if it is too large. */
double rw_number_to_double(struct rw_str text);

enum { RW_NUMBER_DIVISOR_DIGITS_MAX = 36 };
/* The divisor is not zero, and has no more digits than that. */
bool rw_number_is_multiple(struct rw_str text, struct rw_str divisor);
