/* One pass that only tells strings, brackets and the words between them apart. Whether the result
 * is JSON is left to the scanner. */
#include "line/mend.h"

#include "base/buf.h"
#include "base/json_scan.h"
#include "line/text.h"

struct mender {
    const char *at, *end;
    struct rw_buf out;
    size_t whole; /* so much of `out` needs only the closing brackets */
    char closers[RW_JSON_SCAN_DEPTH];
    int depth;
    char last; /* the punctuation before the current token */
};

static void put_byte_of_string(struct rw_buf *out, uint8_t byte)
{
    if (byte < ' ' || byte == '"' || byte == '\\')
        rw_buf_printf(out, "\\u%04x", byte);
    else
        rw_buf_add_u8(out, byte);
}

/* False: it has no end. */
static bool copy_string(struct mender *m)
{
    rw_buf_add(&m->out, m->at++, 1);
    while (m->at < m->end && *m->at != '"') {
        const int escape = rw_text_escape_length(m->at, m->end);
        const int byte = rw_text_escaped_byte(m->at, m->end);
        if (escape)
            rw_buf_add(&m->out, m->at, (size_t)escape);
        else
            put_byte_of_string(&m->out, (uint8_t)(byte < 0 ? *m->at : byte));
        m->at += escape ? escape : byte < 0 ? 1 : 4;
    }
    if (m->at == m->end)
        return false;
    rw_buf_add(&m->out, m->at++, 1);
    return true;
}

static bool at_value(const struct mender *m)
{
    return m->last == ':' || m->closers[m->depth - 1] == ']';
}

static void copy_word(struct mender *m)
{
    static const char *const literals[] = {"true", "false", "null", NULL};
    const char *from = m->at++;
    while (m->at < m->end && (uint8_t)*m->at > ' ' && !strchr("{}[],:\"", *m->at))
        m->at++;
    const struct rw_str word = rw_text_between(from, m->at);
    const char *quote =
        at_value(m) && !rw_json_is_number(word) && !rw_text_is_one_of(word, literals) ? "\"" : "";
    rw_buf_add_str(&m->out, quote);
    rw_buf_add(&m->out, word.p, (size_t)word.n);
    rw_buf_add_str(&m->out, quote);
}

static bool copy_punctuation(struct mender *m)
{
    const char c = *m->at++;
    const bool opens = c == '{' || c == '[', closes = c == '}' || c == ']';
    if (opens && m->depth == RW_JSON_SCAN_DEPTH)
        return false;
    if (m->last == ':' && (closes || c == ','))
        rw_buf_add_str(&m->out, "null");
    else if (m->last == ',' && closes)
        m->out.n = m->whole;
    if (c == ',')
        m->whole = m->out.n;
    rw_buf_add(&m->out, &c, 1);
    if (opens)
        m->closers[m->depth++] = c == '{' ? '}' : ']';
    m->depth -= closes;
    if (opens || closes)
        m->whole = m->out.n;
    m->last = c;
    return true;
}

static bool copy_token(struct mender *m)
{
    if ((uint8_t)*m->at <= ' ') {
        rw_buf_add(&m->out, m->at++, 1);
        return true;
    }
    if (strchr("{}[],:", *m->at))
        return copy_punctuation(m);
    if (*m->at != '"')
        copy_word(m);
    else if (copy_string(m) && at_value(m))
        m->whole = m->out.n;
    m->last = 0;
    return true;
}

bool rw_line_mend_json(struct rw_str text, struct rw_arena *arena, struct rw_line_mended *ret)
{
    struct mender m = {.at = text.p, .end = text.p + text.n};
    while (m.at < m.end && (uint8_t)*m.at <= ' ')
        m.at++;
    bool is_fine = m.at < m.end && *m.at == '{' && copy_punctuation(&m);
    while (is_fine && m.depth > 0 && m.at < m.end)
        is_fine = copy_token(&m);
    const bool is_cut = m.depth > 0;
    m.out.n = m.whole;
    while (m.depth > 0)
        rw_buf_add(&m.out, &m.closers[--m.depth], 1);
    struct rw_str json = rw_text_of(rw_slice(m.out.p, m.out.n));
    json.p = is_fine && !m.out.failed ? rw_arena_cstr(arena, json) : NULL;
    rw_buf_deinit(&m.out);
    if (json.p)
        *ret = (struct rw_line_mended){json, (int32_t)(m.at - text.p), is_cut};
    return json.p != NULL;
}
