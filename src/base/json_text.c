/* Text is copied sixteen bytes at a time, up to the next byte that needs a decision. The buffer is
 * never grown for the worst case of a whole string, which is six times its size. */
#include "base/json_text.h"

#include "base/json.h"
#include "base/utf8.h"

/* A longer text is escaped in pieces of this size, each with room for its worst case. */
enum { PIECE_BYTES = 128, ESCAPE_BYTES_MAX = 6 };

/* The letter behind the backslash. */
static const char letters[128] = {['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f',
                                  ['\r'] = 'r', ['"'] = '"',  ['\\'] = '\\'};

struct escaper {
    const uint8_t *begin, *at, *end;
    uint8_t *to;
    bool is_utf8;
};

static inline bool is_plain(uint8_t c)
{
    return c >= ' ' && c <= '~' && !letters[c];
}

/* Copies up to RW_LANES plain bytes, and may write beyond them. False: another byte is next. */
static inline bool copy_plain(struct escaper *e)
{
    const ptrdiff_t left = e->end - e->at;
    if (left >= RW_LANES) {
        const rw_lanes v = rw_lanes_load(e->at);
        const uint32_t others = rw_json_unplain_lanes(v);
        const int n = others ? __builtin_ctz(others) : RW_LANES;
        memcpy(e->to, &v, sizeof(v));
        e->at += n;
        e->to += n;
        return !others;
    }
    if (e->end - e->begin >= RW_LANES && !rw_json_unplain_lanes(rw_lanes_load(e->end - RW_LANES))) {
        memcpy(e->to + left - RW_LANES, e->end - RW_LANES, RW_LANES); /* partly a second time */
        e->to += left;
        e->at = e->end;
    }
    while (e->at < e->end && is_plain(*e->at))
        *e->to++ = *e->at++;
    return e->at == e->end;
}

static inline void escape_ascii(struct escaper *e)
{
    static const char hex[] = "0123456789abcdef";
    const uint8_t c = *e->at++;
    *e->to++ = '\\';
    if (letters[c]) {
        *e->to++ = (uint8_t)letters[c];
        return;
    }
    const char code[] = {'u', '0', '0', hex[c >> 4], hex[c & 15]};
    memcpy(e->to, code, sizeof(code));
    e->to += sizeof(code);
}

/* Copies up to RW_LANES bytes of characters that are not ASCII, or replaces one bad byte. */
static inline void copy_characters(struct escaper *e)
{
    const uint8_t *p = e->at + 1;
    while (p < e->end && p - e->at < RW_LANES && *p >= 0x80)
        p++;
    const size_t n = rw_utf8_prefix(e->at, (size_t)(p - e->at));
    memcpy(e->to, e->at, n);
    e->to += n ? n : rw_utf8_put(e->to, 0xfffd);
    e->at += n ? n : 1;
    e->is_utf8 &= n > 0;
}

static bool add_escaped(struct rw_buf *out, const uint8_t *p, size_t n, bool quotes)
{
    p = n ? p : (const uint8_t *)"";
    struct escaper e = {p, p, p + n, NULL, true};
    do {
        const size_t left = (size_t)(e.end - e.at), piece = left < PIECE_BYTES ? left : PIECE_BYTES;
        const size_t room = ESCAPE_BYTES_MAX * piece + (size_t)2 * RW_LANES;
        if (out->failed || (room >= out->cap - out->n && !rw_buf_reserve(out, room)))
            break;
        e.to = out->p + out->n;
        if (quotes && e.at == e.begin)
            *e.to++ = '"';
        for (const uint8_t *stop = e.at + piece; e.at < stop;) {
            if (copy_plain(&e) || e.at >= stop)
                continue;
            if (*e.at < 0x80)
                escape_ascii(&e);
            else
                copy_characters(&e);
        }
        if (quotes && e.at == e.end)
            *e.to++ = '"';
        out->n = (size_t)(e.to - out->p);
    } while (e.at != e.end);
    return e.is_utf8;
}

/* Such as a key. False: nothing was added. */
static inline bool add_if_short_and_plain(struct rw_buf *out, const uint8_t *p, size_t n)
{
    if (n >= RW_LANES || out->failed || out->cap - out->n <= n + 2)
        return false;
    uint8_t *to = out->p + out->n;
    for (size_t i = 0; i < n; i++) {
        if (!is_plain(p[i]))
            return false;
        to[1 + i] = p[i];
    }
    to[0] = to[1 + n] = '"';
    out->n += n + 2;
    return true;
}

bool rw_json_add_string(struct rw_buf *out, const void *p, size_t n)
{
    return add_if_short_and_plain(out, p, n) || add_escaped(out, p, n, true);
}

void rw_json_quote(struct rw_buf *out, const void *p, size_t n)
{
    (void)rw_json_add_string(out, p, n);
}

void rw_json_escape(struct rw_buf *out, const void *p, size_t n)
{
    if (n > 0)
        (void)add_escaped(out, p, n, false);
}

static inline struct rw_str text_of(uint64_t v, bool is_negative, char room[RW_INT_TEXT_SIZE])
{
    char *const end = room + RW_INT_TEXT_SIZE, *p = end;
    do
        *--p = (char)('0' + v % 10);
    while (v /= 10);
    if (is_negative)
        *--p = '-';
    return (struct rw_str){p, (int32_t)(end - p)};
}

struct rw_str rw_json_int_text(int64_t v, char room[RW_INT_TEXT_SIZE])
{
    return text_of(v < 0 ? 0 - (uint64_t)v : (uint64_t)v, v < 0, room);
}

void rw_json_add_int(struct rw_buf *out, int64_t v)
{
    char room[RW_INT_TEXT_SIZE];
    const struct rw_str text = rw_json_int_text(v, room);
    rw_buf_add(out, text.p, (size_t)text.n);
}

void rw_json_add_uint(struct rw_buf *out, uint64_t v)
{
    char room[RW_INT_TEXT_SIZE];
    const struct rw_str text = text_of(v, false, room);
    rw_buf_add(out, text.p, (size_t)text.n);
}
