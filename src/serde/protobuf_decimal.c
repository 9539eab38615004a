/* confluent.type.Decimal as a number of JSON: bytes of two's complement, big-endian, over 10^scale.
 */
#include "serde/number.h"
#include "serde/protobuf.h"
#include "serde/write.h"

enum { BYTES_MAX = 128, DIGITS_MAX = 300, SCALE_MAX = 1000 };

static void negate(uint8_t *p, size_t n)
{
    for (unsigned carry = 1; n--; carry >>= 8) {
        carry += (uint8_t)~p[n];
        p[n] = (uint8_t)carry;
    }
}

bool rw_proto_write_decimal(struct rw_buf *out, struct rw_slice bytes, int32_t scale)
{
    uint8_t rest[BYTES_MAX];
    char digits[3 * BYTES_MAX];
    int32_t n = 0;
    if (bytes.n > BYTES_MAX || scale < -SCALE_MAX || scale > SCALE_MAX)
        return false;
    memcpy(rest, bytes.p, bytes.n);
    const bool is_negative = bytes.n && rest[0] >= 0x80;
    if (is_negative)
        negate(rest, bytes.n);
    size_t first = 0;
    do {
        unsigned remainder = 0;
        for (size_t i = first; i < bytes.n; i++, remainder %= 10) {
            remainder = remainder << 8 | rest[i];
            rest[i] = (uint8_t)(remainder / 10);
        }
        digits[n++] = (char)('0' + remainder);
        while (first < bytes.n && !rest[first])
            first++;
    } while (first < bytes.n);
    rw_write(out, "-", is_negative);
    for (int32_t i = scale < n ? n - 1 : scale; i >= 0; i--) {
        rw_write_char(out, (char)(i < n ? digits[i] : '0'));
        rw_write(out, ".", i && i == scale);
    }
    if (scale < 0)
        rw_buf_printf(out, "e%d", -scale);
    return true;
}

bool rw_proto_put_decimal(struct rw_buf *out, struct rw_str number)
{
    const struct rw_number x = rw_number_of(number);
    const char *point = memchr(number.p, '.', (size_t)number.n);
    int64_t scale = point ? number.p + number.n - point - 1 : 0; /* 1.50 keeps its last digit */
    if (memchr(number.p, 'e', (size_t)number.n) || memchr(number.p, 'E', (size_t)number.n))
        scale = x.n ? -x.exponent : 0;
    const int64_t n_digits = x.n ? x.n + x.exponent + scale : 0;
    uint8_t bytes[BYTES_MAX] = {0};
    if (n_digits > DIGITS_MAX || scale < -SCALE_MAX || scale > SCALE_MAX)
        return false;
    for (int64_t d = 0; d < n_digits; d++) {
        unsigned carry = rw_number_digit(&x, d);
        for (size_t i = BYTES_MAX; i--; carry >>= 8) {
            carry += bytes[i] * 10U;
            bytes[i] = (uint8_t)carry;
        }
    }
    if (x.is_negative)
        negate(bytes, BYTES_MAX);
    size_t first = 0;
    while (first < BYTES_MAX - 1 && bytes[first] == (bytes[first + 1] >= 0x80 ? 0xff : 0))
        first++;
    rw_pb_put_bytes(out, 1, rw_slice(bytes + first, BYTES_MAX - first));
    if (scale)
        rw_pb_put_int(out, 3, scale);
    return true;
}
