/* Windows writes UTF-16, with a mark before it (PowerShell's >) or without. */
#include "base/encoding.h"

#include "base/utf8.h"

enum { MARK = 0xfeff, NO_CHARACTER = 0xfffd, TELLING = 4 };

static bool is_letter(uint8_t c)
{
    return c >= ' ' && c < 127;
}

enum rw_encoding rw_encoding_of(struct rw_slice s, bool end)
{
    if (s.n == 0)
        return end ? RW_ENCODING_BYTES : RW_ENCODING_UNKNOWN;
    bool marked = s.p[0] >= 0xfe && (s.n < 2 || (s.p[1] ^ s.p[0]) == 1);
    bool nul = s.p[0] == 0 || (s.n > 1 && s.p[1] == 0);
    if (!marked && !nul && (s.n > 1 || !is_letter(s.p[0])))
        return RW_ENCODING_BYTES;
    if (s.n < TELLING && !end)
        return RW_ENCODING_UNKNOWN;
    if (marked && s.n >= 2) {
        if (s.p[0] == 0xfe)
            return RW_ENCODING_UTF16BE;
        return s.n >= 4 && s.p[2] == 0 && s.p[3] == 0 ? RW_ENCODING_UTF32 : RW_ENCODING_UTF16LE;
    }
    if (s.n < TELLING)
        return RW_ENCODING_BYTES;
    if (is_letter(s.p[0]) && !s.p[1] && is_letter(s.p[2]) && !s.p[3])
        return RW_ENCODING_UTF16LE;
    return !s.p[0] && is_letter(s.p[1]) && !s.p[2] && is_letter(s.p[3]) ? RW_ENCODING_UTF16BE
                                                                        : RW_ENCODING_BYTES;
}

size_t rw_utf16_to_utf8(enum rw_encoding encoding, struct rw_slice in, bool end, struct rw_buf *out)
{
    unsigned high = encoding == RW_ENCODING_UTF16BE ? 0 : 1;
    size_t at = 0;
    for (; in.n - at >= 2; at += 2) {
        const uint8_t *p = in.p + at;
        uint32_t c = (uint32_t)p[high] << 8 | p[!high], low;
        uint8_t bytes[4];
        if (c >= 0xd800 && c < 0xdc00) {
            if (in.n - at < 4 && !end)
                break;
            low = in.n - at < 4 ? 0 : (uint32_t)p[2 + high] << 8 | p[2 + !high];
            if (low >= 0xdc00 && low < 0xe000) {
                c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
                at += 2;
            }
        }
        if (c == MARK)
            continue;
        size_t n = rw_utf8_put(bytes, c);
        if (!n)
            n = rw_utf8_put(bytes, NO_CHARACTER);
        rw_buf_add(out, bytes, n);
    }
    return end ? in.n : at;
}

static bool is_ascii_letter(struct rw_slice all, size_t at)
{
    return at < all.n && (all.p[at] | 0x20) >= 'a' && (all.p[at] | 0x20) <= 'z';
}

bool rw_looks_like_latin(struct rw_slice all)
{
    bool has_word = false;
    if (rw_utf8_valid(all.p, all.n))
        return false;
    for (size_t i = 0, run = 0; i < all.n; i++) {
        const uint8_t c = all.p[i];
        run = c < 0x80 ? 0 : run + 1;
        if (c == 0 || run > 2 || (run && rw_utf8_prefix(all.p + i, all.n - i < 4 ? all.n - i : 4)))
            return false;
        has_word |=
            c >= 0xc0 && c < 0xfe && (is_ascii_letter(all, i - 1) || is_ascii_letter(all, i + 1));
    }
    return has_word;
}

void rw_latin_to_utf8(struct rw_slice in, struct rw_buf *out)
{
    static const uint16_t from_0x80[32] = {
        0x20ac, 0x0081, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
        0x2039, 0x0152, 0x008d, 0x017d, 0x008f, 0x0090, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
        0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0x009d, 0x017e, 0x0178};
    for (size_t i = 0; i < in.n; i++) {
        uint8_t bytes[4];
        const uint8_t c = in.p[i];
        rw_buf_add(out, bytes, rw_utf8_put(bytes, c >= 0x80 && c < 0xa0 ? from_0x80[c - 0x80] : c));
    }
}
