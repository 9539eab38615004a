/* See xml.h. Matching every tag is what notices a damaged one: else its entry would be missing
 * from a listing without a word. */
#include "s3/xml.h"

#include "base/assert.h"
#include "base/text.h"
#include "base/utf8.h"

#define BLANKS " \t\r\n"

enum { DEPTH_MAX = 16 };
enum tag { BROKEN, OPENS, CLOSES, EMPTY, REMARK };

static bool skip_past(struct rw_str *rest, const char *end)
{
    const char *at = rest->n > 0 ? memmem(rest->p, (size_t)rest->n, end, strlen(end)) : NULL;
    if (at)
        *rest = (struct rw_str){at, rest->n - (int32_t)(at - rest->p)};
    return at && rw_text_skip(rest, end);
}

/* *rest is just behind a '<'. */
static enum tag take_tag(struct rw_str *rest, struct rw_str *ret_name)
{
    if (rw_text_skip(rest, "?"))
        return skip_past(rest, "?>") ? REMARK : BROKEN;
    if (rw_text_skip(rest, "!"))
        return rw_text_skip(rest, "--") && skip_past(rest, "-->") ? REMARK : BROKEN;
    const bool closes = rw_text_skip(rest, "/");
    const struct rw_str tag = rw_text_cut(rest, '>');
    int32_t n = 0;
    while (n < tag.n && !rw_text_is_among(tag.p[n], BLANKS "/"))
        n++;
    *ret_name = (struct rw_str){tag.p, n};
    if (rest->n < 0 || n == 0 || memchr(tag.p, '<', (size_t)tag.n))
        return BROKEN;
    return closes ? CLOSES : tag.p[tag.n - 1] == '/' ? EMPTY : OPENS;
}

int rw_xml_next(struct rw_str *rest, struct rw_xml_element *ret_element)
{
    struct rw_str open[DEPTH_MAX], name = {0};
    const char *inside = NULL;
    for (int depth = 0;;) {
        while (rest->n > 0 && rw_text_is_among(rest->p[0], BLANKS))
            *rest = (struct rw_str){rest->p + 1, rest->n - 1};
        if (depth == 0 && rest->n <= 0)
            return RW_E_NOT_FOUND;
        if (depth == 0 ? !rw_text_skip(rest, "<") : !skip_past(rest, "<"))
            return RW_E_CORRUPT;
        const char *before = rest->p - 1;
        const enum tag tag = take_tag(rest, &name);
        if (tag == BROKEN || (tag == OPENS && depth == DEPTH_MAX) ||
            (tag == CLOSES && (depth == 0 || !rw_str_eq(name, open[--depth]))))
            return RW_E_CORRUPT;
        if (tag == OPENS && depth == 0)
            inside = rest->p;
        if (tag == OPENS)
            open[depth++] = name;
        if (depth > 0 || tag == REMARK)
            continue;
        inside = inside ? inside : before;
        *ret_element = (struct rw_xml_element){name, {inside, (int32_t)(before - inside)}};
        return RW_OK;
    }
}

struct rw_str rw_xml_child(struct rw_str inside, const char *name)
{
    struct rw_xml_element e;
    while (rw_xml_next(&inside, &e) == RW_OK)
        if (rw_str_is(e.name, name))
            return e.inside;
    return RW_STR_NULL;
}

/* What stands between & and ;. 0: no character. */
static uint32_t character_of(struct rw_str entity)
{
    static const char *const names[] = {"&amp", "<lt", ">gt", "\"quot", "'apos"};
    for (size_t i = 0; i < RW_COUNT(names); i++)
        if (rw_str_is(entity, names[i] + 1))
            return (uint8_t)names[i][0];
    if (!rw_text_skip(&entity, "#") || entity.n > 8)
        return 0;
    const int base = rw_text_skip(&entity, "x") ? 16 : 10;
    uint32_t c = 0;
    for (int32_t i = 0; i < entity.n; i++) {
        const int digit = rw_text_hex_digit(entity.p[i]);
        if (digit < 0 || digit >= base)
            return 0;
        c = c * (uint32_t)base + (uint32_t)digit;
    }
    return c <= 0x10ffff && (c < 0xd800 || c > 0xdfff) ? c : 0;
}

bool rw_xml_decode(struct rw_str text, char *out)
{
    while (text.n > 0) {
        if (rw_text_skip(&text, "&")) {
            const uint32_t c = character_of(rw_text_cut(&text, ';'));
            if (!c || text.n < 0)
                return false;
            out += rw_utf8_put((uint8_t *)out, c);
        } else if (text.p[0] == '<' || text.p[0] == 0) {
            return false;
        } else {
            *out++ = *text.p++;
            text.n--;
        }
    }
    *out = 0;
    return text.n == 0;
}
