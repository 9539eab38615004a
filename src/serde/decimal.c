/* See decimal.h. */
#include "serde/decimal.h"

#include "serde/number.h"
#include "serde/write.h"

enum { BYTES = RW_DECIMAL_BYTES_MAX, DIGITS = BYTES * 5 / 2 };

static void negate(uint8_t *bytes, size_t n)
{
    unsigned carry = 1;
    while (n--) {
        carry += (uint8_t)~bytes[n];
        bytes[n] = (uint8_t)carry;
        carry >>= 8;
    }
}

/* Puts the digits before `at`, and returns the first; zero has none. The bytes are used up. */
static char *put_digits_before(char *at, uint8_t *bytes, size_t n)
{
    uint64_t rest = 0;
    for (; n > sizeof(rest) && !*bytes; n--)
        bytes++;
    while (n > sizeof(rest)) {
        for (size_t i = 0; i < n; i++) {
            rest = rest << 8 | bytes[i];
            bytes[i] = (uint8_t)(rest / 1000000000);
            rest %= 1000000000;
        }
        for (int i = 0; i < 9; i++, rest /= 10)
            *--at = (char)('0' + rest % 10);
        for (; n > sizeof(rest) && !*bytes; n--)
            bytes++;
    }
    for (size_t i = 0; i < n; i++)
        rest = rest << 8 | bytes[i];
    for (; rest; rest /= 10)
        *--at = (char)('0' + rest % 10);
    return at;
}

bool rw_decimal_write(struct rw_slice bytes, int32_t scale, struct rw_buf *out)
{
    uint8_t magnitude[BYTES];
    char digits[DIGITS], *const end = digits + DIGITS;
    if (bytes.n > BYTES)
        return false;
    memcpy(magnitude, bytes.p, bytes.n);
    if (bytes.n && bytes.p[0] & 0x80) {
        rw_write_char(out, '-');
        negate(magnitude, bytes.n);
    }
    char *at = put_digits_before(end, magnitude, bytes.n);
    while (end - at <= scale)
        *--at = '0';
    rw_write(out, at, (size_t)(end - at - scale));
    if (scale) {
        rw_write_char(out, '.');
        rw_write(out, end - scale, (size_t)scale);
    }
    return true;
}

size_t rw_decimal_read(struct rw_str number, int32_t scale, int64_t precision, uint8_t bytes[BYTES])
{
    const struct rw_number x = rw_number_of(number);
    const int64_t n_digits = x.n ? x.n + x.exponent + scale : 0;
    size_t from = BYTES;
    if (n_digits < x.n || n_digits > precision || n_digits > RW_DECIMAL_DIGITS_MAX)
        return 0;
    memset(bytes, 0, BYTES);
    for (int64_t d = 0; d < n_digits; d++) {
        unsigned carry = rw_number_digit(&x, d);
        size_t i = BYTES;
        for (; i > from || carry; carry >>= 8) {
            carry += bytes[--i] * 10U;
            bytes[i] = (uint8_t)carry;
        }
        from = i;
    }
    if (x.is_negative)
        negate(bytes, BYTES);
    /* A byte is left out if the next one's first bit says the same. */
    for (from--; from < BYTES - 1 && bytes[from] == (bytes[from + 1] & 0x80 ? 0xff : 0);)
        from++;
    return BYTES - from;
}
