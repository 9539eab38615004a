/* Base64, both alphabets. The JSON API sends every record through here, so the output is reserved
 * once, and each group of three bytes and four digits is converted by tables. */
#include "base/base64.h"

#include <string.h>
#include "base/bytes.h"

/* The two digits of the standard alphabet for each twelve bits. */
/* clang-format off */
#define BEHIND(d)                                                                                  \
    d"A" d"B" d"C" d"D" d"E" d"F" d"G" d"H" d"I" d"J" d"K" d"L" d"M" d"N" d"O" d"P"                \
    d"Q" d"R" d"S" d"T" d"U" d"V" d"W" d"X" d"Y" d"Z" d"a" d"b" d"c" d"d" d"e" d"f"                \
    d"g" d"h" d"i" d"j" d"k" d"l" d"m" d"n" d"o" d"p" d"q" d"r" d"s" d"t" d"u" d"v"                \
    d"w" d"x" d"y" d"z" d"0" d"1" d"2" d"3" d"4" d"5" d"6" d"7" d"8" d"9" d"+" d"/"
#define ROWS(a, b, c, d, e, f, g, h)                                                               \
    BEHIND(a) BEHIND(b) BEHIND(c) BEHIND(d) BEHIND(e) BEHIND(f) BEHIND(g) BEHIND(h)

static const char pairs[] =
    ROWS("A", "B", "C", "D", "E", "F", "G", "H") ROWS("I", "J", "K", "L", "M", "N", "O", "P")
    ROWS("Q", "R", "S", "T", "U", "V", "W", "X") ROWS("Y", "Z", "a", "b", "c", "d", "e", "f")
    ROWS("g", "h", "i", "j", "k", "l", "m", "n") ROWS("o", "p", "q", "r", "s", "t", "u", "v")
    ROWS("w", "x", "y", "z", "0", "1", "2", "3") ROWS("4", "5", "6", "7", "8", "9", "+", "/");
/* clang-format on */

/* The value of each digit. Its entry has the upper bits set, so that one AND checks a group. */
#define DIGIT(c, value) [c] = (0xc0 | (value))
#define TWO(c, value)   DIGIT(c, value), DIGIT((c) + 1, (value) + 1)
#define EIGHT(c, value)                                                                            \
    TWO(c, value), TWO((c) + 2, (value) + 2), TWO((c) + 4, (value) + 4), TWO((c) + 6, (value) + 6)
#define LETTERS_AND_NUMBERS                                                                        \
    EIGHT('A', 0), EIGHT('I', 8), EIGHT('Q', 16), TWO('Y', 24), EIGHT('a', 26), EIGHT('i', 34),    \
        EIGHT('q', 42), TWO('y', 50), EIGHT('0', 52), TWO('8', 60)

static const uint8_t values[2][256] = {{LETTERS_AND_NUMBERS, DIGIT('+', 62), DIGIT('/', 63)},
                                       {LETTERS_AND_NUMBERS, DIGIT('-', 62), DIGIT('_', 63)}};

/* Of the lowest 24 bits. */
static inline void encode_group(uint64_t bits, uint8_t to[4])
{
    memcpy(to, pairs + 2 * (bits >> 12 & 0xfff), 2);
    memcpy(to + 2, pairs + 2 * (bits & 0xfff), 2);
}

void rw_base64_encode(enum rw_base64 alphabet, struct rw_slice in, struct rw_buf *out)
{
    const size_t padding = (3 - in.n % 3) % 3;
    uint8_t *const first = in.n ? rw_buf_extend(out, (in.n + padding) / 3 * 4) : NULL, *to = first;
    if (!first)
        return;
    size_t at = 0;
    for (; at + 8 <= in.n; at += 6, to += 8) {
        const uint64_t bits = rw_load_be64(in.p + at);
        encode_group(bits >> 40, to);
        encode_group(bits >> 16, to + 4);
    }
    for (; at < in.n; at += 3, to += 4) {
        const uint32_t second = at + 1 < in.n ? in.p[at + 1] : 0;
        const uint32_t third = at + 2 < in.n ? in.p[at + 2] : 0;
        encode_group((uint32_t)in.p[at] << 16 | second << 8 | third, to);
    }
    if (alphabet == RW_BASE64_STANDARD)
        memset(to - padding, '=', padding);
    else
        out->n -= padding;
    for (uint8_t *p = first; alphabet == RW_BASE64_URL && p < to; p++)
        *p = *p == '+' ? '-' : *p == '/' ? '_' : *p;
}

/* Returns less than 0xc0 if one of the four is no digit. */
static inline uint32_t decode_group(const uint8_t *value, const uint8_t from[4], uint8_t to[3])
{
    const uint32_t a = value[from[0]], b = value[from[1]], c = value[from[2]], d = value[from[3]];
    const uint32_t v = (a << 18) + (b << 12) + (c << 6) + d - 0xc0 * 0x41041;
    to[0] = (uint8_t)(v >> 16);
    to[1] = (uint8_t)(v >> 8);
    to[2] = (uint8_t)v;
    return a & b & c & d;
}

int rw_base64_decode(enum rw_base64 alphabet, struct rw_str in, struct rw_buf *out)
{
    const uint8_t *value = values[alphabet == RW_BASE64_URL], *p = (const uint8_t *)in.p;
    size_t n = in.n > 0 ? (size_t)in.n : 0;
    if (n >= 4 && n % 4 == 0 && p[n - 1] == '=')
        n -= p[n - 2] == '=' ? 2 : 1;
    else if (alphabet == RW_BASE64_STANDARD && n % 4)
        return RW_E_INVAL;
    const size_t rest = n % 4;
    if (rest == 1)
        return RW_E_INVAL;
    if (n == 0)
        return out->failed ? RW_E_NOMEM : RW_OK;
    if (!rw_buf_reserve(out, (n + 3) / 4 * 3))
        return RW_E_NOMEM;
    uint8_t *to = out->p + out->n;
    uint32_t all = 0xc0;
    for (const uint8_t *end = p + n - rest; p < end; p += 4, to += 3)
        all &= decode_group(value, p, to);
    if (rest > 0) {
        const uint8_t last[4] = {p[0], p[1], rest == 3 ? p[2] : 'A', 'A'};
        all &= decode_group(value, last, to);
        to += rest - 1;
    }
    const bool has_stray_bits = rest > 0 && *to != 0;
    if (all != 0xc0 || has_stray_bits)
        return RW_E_INVAL;
    out->n = (size_t)(to - out->p);
    return RW_OK;
}
