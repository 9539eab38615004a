/* A text is read in steps: a run that stands for itself, or one escape. No table of positions is
 * kept; the few texts that have spans are read a second time. */
#include "mask/layers.h"

#include "base/lanes.h"
#include "base/utf8.h"
#include "line/text.h"
#include "mask/ends.h"

struct reader {
    enum rw_layer layer;
    struct rw_str text, string; /* the next one, for RW_LAYER_OUTSIDE */
    const char *at, *end;
    struct rw_str written, meant; /* of the last step */
    uint8_t bytes[4];
};

/* ---- strings ---- */

/* In JSON the next quote is mostly so near that a call would take longer than the search. */
static inline const char *next_quote(const char *p, const char *end)
{
    const uint32_t near =
        end - p >= RW_LANES ? rw_lanes_mask((rw_lanes)(rw_lanes_load(p) == '"')) : 0;
    return near ? p + __builtin_ctz(near) : memchr(p, '"', (size_t)(end - p));
}

static const char *closing_quote(const char *p, const char *end)
{
    for (const char *from = p; (p = next_quote(p, end)); p++) {
        const char *backslashes = p;
        while (backslashes > from && backslashes[-1] == '\\')
            backslashes--;
        if ((p - backslashes) % 2 == 0)
            return p;
    }
    return NULL;
}

struct rw_str rw_layer_next_string(struct rw_str text, const char *from)
{
    const char *end = text.p + text.n;
    for (const char *p = from; p < end && (p = next_quote(p, end)); p++) {
        if (p > text.p && (uint8_t)p[-1] > ' ' && !rw_is_at(p - 1, end, ":,={[(>"))
            continue;
        const char *last = closing_quote(p + 1, end);
        if (!last)
            break;
        if (last + 1 == end || (uint8_t)last[1] <= ' ' || rw_is_at(last + 1, end, ":,}]);="))
            return rw_text_between(p + 1, last);
    }
    return RW_STR_NULL;
}

/* ---- steps; those that return a bool say whether an escape is at r->at ---- */

static bool take_escape(struct reader *r, const char *behind, size_t n_bytes)
{
    r->written = rw_text_between(r->at, behind);
    r->meant = (struct rw_str){(const char *)r->bytes, (int32_t)n_bytes};
    r->at = behind;
    return true;
}

static bool take_byte(struct reader *r, const char *behind, int64_t byte)
{
    r->bytes[0] = (uint8_t)byte;
    return byte >= 0 && take_escape(r, behind, 1);
}

static void take_run(struct reader *r, const char *behind)
{
    r->meant = r->written = rw_text_between(r->at, behind);
    r->at = behind;
}

static bool take_backslash(struct reader *r)
{
    static const char letters[] = "\"'\\/bfnrt", meanings[] = "\"'\\/\b\f\n\r\t";
    const char *p = r->at;
    if (*p != '\\' || r->end - p < 2)
        return false;
    if (rw_text_is_among(p[1], letters))
        return take_byte(r, p + 2, meanings[strchr(letters, p[1]) - letters]);
    if (rw_text_escaped_byte(p, r->end) >= 0)
        return take_byte(r, p + 4, rw_text_escaped_byte(p, r->end));
    const int64_t code = p[1] == 'u' ? rw_text_hex(p + 2, r->end, 4) : -1;
    if (code < 0)
        return false;
    p += 6;
    const size_t n = rw_utf8_put(r->bytes, rw_text_join_halves((uint32_t)code, &p, r->end));
    return take_escape(r, p, n ? n : rw_utf8_put(r->bytes, 0xfffd));
}

static bool take_percent(struct reader *r)
{
    return *r->at == '%' && r->end - r->at >= 3 &&
           take_byte(r, r->at + 3, rw_text_hex(r->at + 1, r->end, 2));
}

static bool take_noise(struct reader *r)
{
    const char *p = r->at;
    if (*p == 0) /* one by itself sets words apart */
        return ((r->end - p > 2 && !p[2]) || (p - r->text.p >= 2 && !p[-2])) &&
               take_escape(r, p + 1, 0);
    if (*p == RW_TEXT_ESC && r->end - p > 2 && p[1] == '[') {
        for (p += 2; p < r->end && (rw_text_is_digit(*p) || *p == ';' || *p == ':');)
            p++;
        return p < r->end && (*p == 'm' || *p == 'K') && take_escape(r, p + 1, 0);
    }
    return rw_utf8_prefix(p, r->end - p < 4 ? (size_t)(r->end - p) : 4) == 0 &&
           take_escape(r, p + 1, rw_utf8_put(r->bytes, (uint8_t)*p));
}

static void step_noise(struct reader *r)
{
    const char *p = r->at + 1;
    if (take_noise(r))
        return;
    if ((uint8_t)*r->at >= 0x80)
        p = r->at + ((uint8_t)*r->at < 0xe0 ? 2 : (uint8_t)*r->at < 0xf0 ? 3 : 4);
    while (p < r->end && (int8_t)*p > 0 && *p != RW_TEXT_ESC)
        p++;
    take_run(r, p);
}

static void step_string(struct reader *r)
{
    if (take_backslash(r))
        return;
    const char *next = memchr(r->at + 1, '\\', (size_t)(r->end - r->at - 1));
    take_run(r, next ? next : r->end);
}

static void step_outside(struct reader *r)
{
    const char *limit = r->string.p ? r->string.p : r->end, *p = r->at + 1;
    if (r->at == r->string.p) {
        take_run(r, r->string.p + r->string.n + 1);
        r->string = rw_layer_next_string(r->text, r->at);
    } else if (!take_backslash(r) && !take_percent(r)) {
        while (p < limit && *p != '\\' && *p != '%')
            p++;
        take_run(r, p);
    }
}

static void step_numbers(struct reader *r)
{
    const char *p = r->at;
    unsigned byte = 0;
    for (; p < r->end && rw_text_is_digit(*p); p++)
        byte = byte * 10 + (unsigned)(*p - '0');
    (void)(p > r->at ? take_byte(r, p, byte & 0xff) : take_escape(r, p + 1, 0));
}

static struct reader begin_reading(enum rw_layer layer, struct rw_str text)
{
    return (struct reader){
        layer, text, layer == RW_LAYER_OUTSIDE ? rw_layer_next_string(text, text.p) : RW_STR_NULL,
        text.p, .end = text.p + text.n};
}

static bool read_step(struct reader *r)
{
    static void (*const steps[])(struct reader *) = {[RW_LAYER_NOISE] = step_noise,
                                                     [RW_LAYER_STRING] = step_string,
                                                     [RW_LAYER_OUTSIDE] = step_outside,
                                                     [RW_LAYER_NUMBERS] = step_numbers};
    if (r->at == r->end)
        return false;
    steps[r->layer](r);
    return true;
}

/* ---- off, and back ---- */

bool rw_layer_take_off(enum rw_layer layer, struct rw_str text, struct rw_buf *out)
{
    struct reader r = begin_reading(layer, text);
    bool has_layer = false;
    while (read_step(&r)) {
        if (!has_layer && r.meant.p == r.written.p)
            continue;
        if (!has_layer)
            rw_buf_add(out, text.p, (size_t)(r.written.p - text.p));
        has_layer = true;
        rw_buf_add(out, r.meant.p, (size_t)r.meant.n);
    }
    return has_layer;
}

/* Quotes around the stars are written like the last quote before them. */
struct place {
    struct reader reader;
    int32_t meant_end; /* of the last step */
    int quote_bytes;
};

/* Where the byte at this offset of the meant text is written. Offsets must not fall. */
static struct rw_str find_written(struct place *p, int32_t offset)
{
    struct reader *r = &p->reader;
    while (p->meant_end <= offset && read_step(r)) {
        p->meant_end += r->meant.n;
        if (r->meant.n == 1 && r->meant.p[0] == '"')
            p->quote_bytes = r->written.n;
    }
    if (r->meant.p != r->written.p)
        return r->written;
    return (struct rw_str){r->at - (p->meant_end - offset), 1};
}

void rw_layer_put_back(enum rw_layer layer, struct rw_str text, struct rw_spans *spans,
                       size_t first)
{
    struct place place = {begin_reading(layer, text), .quote_bytes = 1};
    for (struct rw_span *s = spans->at + first; s < spans->at + spans->n; s++) {
        s->from = (int32_t)(find_written(&place, s->from).p - text.p);
        s->is_numbers |= layer == RW_LAYER_NUMBERS;
        if (s->is_numbers || place.quote_bytes > 2)
            s->quoting = 0;
        s->quoting = (uint8_t)(s->quoting + (s->quoting && place.quote_bytes == 2));
        const struct rw_str last = find_written(&place, s->to - 1);
        s->to = (int32_t)(last.p + last.n - text.p);
    }
}
