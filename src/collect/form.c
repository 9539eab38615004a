/* A file is judged by its first bytes. */
#include "collect/form.h"

#include "base/encoding.h"
#include "ingest/formats.h"

enum {
    SAMPLE_BYTES = RW_COLLECT_JUDGED_BYTES / 2,
    TEXT_MIN = 256,
    ODD_MIN = 4,
    ODD_SHARE = 32,
    UTF16_HOLE_MIN = 2
};

/* Text has ESC for colors. SOH and the four bytes after ESC separate fields, as in FIX and HL7. */
static bool is_odd(uint8_t c)
{
    return (c < '\a' && c != '\x01') || (c > '\r' && c < '\x1b');
}

/* The first line may quote what a client has sent to the wrong port. */
static bool is_text_behind_first_line(struct rw_slice bytes)
{
    const size_t n = bytes.n < RW_COLLECT_JUDGED_BYTES ? bytes.n : RW_COLLECT_JUDGED_BYTES;
    const uint8_t *end = bytes.p + n, *p = memchr(bytes.p, '\n', n);
    if (!p || end - p < TEXT_MIN)
        return false;
    while (p < end && !is_odd(*p))
        p++;
    return p == end;
}

/* A run of NULs counts once: text has one where a crash has lost a block. */
static bool looks_binary(struct rw_slice bytes)
{
    size_t odd = 0, counted = 0;
    for (size_t i = 0; i < bytes.n && i < SAMPLE_BYTES; i++) {
        const uint8_t c = bytes.p[i];
        if (c == 0 && i > 0 && bytes.p[i - 1] == 0)
            continue;
        counted++;
        odd += is_odd(c);
    }
    return odd >= ODD_MIN && odd * ODD_SHARE > counted;
}

bool rw_collect_is_archive(struct rw_slice head)
{
    return rw_ingest_is_tar(head) || (head.n >= 4 && (!memcmp(head.p, "\x1f\x8b\x08", 3) ||
                                                      !memcmp(head.p, "PK\x03\x04", 4)));
}

enum rw_collect_form rw_collect_judge(enum rw_collect_form before, struct rw_slice bytes,
                                      bool is_all, bool is_text)
{
    if (before > RW_COLLECT_WITHOUT_LF || bytes.n == 0)
        return before;
    if (rw_collect_is_archive(bytes))
        return RW_COLLECT_BINARY;
    const bool has_lf = memchr(bytes.p, '\n', bytes.n);
    const enum rw_encoding encoding = before ? RW_ENCODING_BYTES : rw_encoding_of(bytes, is_all);
    if (encoding == RW_ENCODING_UNKNOWN)
        return RW_COLLECT_UNJUDGED;
    if (encoding != RW_ENCODING_BYTES)
        return encoding == RW_ENCODING_UTF16LE   ? RW_COLLECT_UTF16LE
               : encoding == RW_ENCODING_UTF16BE ? RW_COLLECT_UTF16BE
                                                 : RW_COLLECT_UTF32;
    if (!is_text && looks_binary(bytes) && !is_text_behind_first_line(bytes))
        return RW_COLLECT_BINARY;
    return has_lf ? RW_COLLECT_WITH_LF : RW_COLLECT_WITHOUT_LF;
}

size_t rw_collect_hole(enum rw_collect_form form, struct rw_slice bytes)
{
    size_t n = 0;
    while (n < bytes.n && bytes.p[n] == 0)
        n++;
    if (rw_collect_is_utf16(form))
        return n - n % 2;
    return form == RW_COLLECT_UNJUDGED && n < UTF16_HOLE_MIN ? 0 : n;
}

static unsigned unit_at(enum rw_collect_form form, const uint8_t *p)
{
    return form == RW_COLLECT_UTF16BE ? (unsigned)p[0] << 8 | p[1] : (unsigned)p[1] << 8 | p[0];
}

size_t rw_collect_whole_lines(enum rw_collect_form form, struct rw_slice bytes)
{
    if (rw_collect_is_utf16(form)) {
        size_t n = bytes.n - bytes.n % 2;
        while (n > 0 && unit_at(form, bytes.p + n - 2) != '\n')
            n -= 2;
        return n;
    }
    const uint8_t *end = memrchr(bytes.p, form == RW_COLLECT_WITHOUT_LF ? '\r' : '\n', bytes.n);
    return end ? (size_t)(end + 1 - bytes.p) : 0;
}

bool rw_collect_ends_inside(enum rw_collect_form form, struct rw_slice bytes)
{
    if (bytes.n < (rw_collect_is_utf16(form) ? 2U : 1U))
        return false;
    const uint8_t *end = bytes.p + bytes.n;
    const unsigned last = rw_collect_is_utf16(form) ? unit_at(form, end - 2) : end[-1];
    return last != '\n' && last != 0 && (last != '\r' || form == RW_COLLECT_WITH_LF);
}

size_t rw_collect_whole_characters(enum rw_collect_form form, struct rw_slice bytes)
{
    size_t n = bytes.n;
    if (rw_collect_is_utf16(form)) {
        n -= n % 2;
        return n > 2 && unit_at(form, bytes.p + n - 2) >> 10 == 0xd800 >> 10 ? n - 2 : n;
    }
    while (n > 1 && bytes.n - n < 3 && bytes.p[n - 1] >> 6 == 2)
        n--;
    return n > 1 && bytes.p[n - 1] >= 0xc0 ? n - 1 : bytes.n;
}
