/* Texts that look the same and have other bytes: blanks from a web page, accents from macOS. */
#include <utf8proc.h>
#include "search/language/parser.h"
#include "search/unicode.h"

static bool is_other_blank(int32_t code)
{
    return code >= 0x80 && utf8proc_category(code) >= UTF8PROC_CATEGORY_ZS &&
           utf8proc_category(code) <= UTF8PROC_CATEGORY_ZP;
}

/* Not the joiners, which belong to emoji and to Persian words. */
static bool is_invisible(int32_t code)
{
    enum {
        SOFT_HYPHEN = 0xad,
        ZERO_WIDTH = 0x200b,
        TO_RIGHT = 0x200e,
        TO_LEFT = 0x200f,
        WORD_JOINER = 0x2060,
        MARK = 0xfeff
    };
    return code == SOFT_HYPHEN || code == ZERO_WIDTH || code == TO_RIGHT || code == TO_LEFT ||
           code == WORD_JOINER || code == MARK;
}

struct rw_str rw_parser_plain_blanks(struct rw_str text, bool in_quotes_too, char *out)
{
    int32_t n = 0;
    char quote = 0;
    for (int32_t i = 0, length; i < text.n; i += length) {
        const int32_t code = rw_unicode_at(text, i).code;
        const bool is_kept = quote && !in_quotes_too;
        length =
            rw_unicode_at(text, i).n + (code == '\\' && i + 1 < text.n && text.p[i + 1] == '"');
        if (quote && code == quote)
            quote = 0;
        else if (!quote && rw_text_is_among(text.p[i], "\"'`") &&
                 (n == 0 || !rw_text_is_word(out[n - 1])))
            quote = text.p[i];
        if (!is_kept && is_other_blank(code)) {
            out[n++] = ' ';
        } else if (is_kept || !is_invisible(code)) {
            memcpy(out + n, text.p + i, (size_t)length);
            n += length;
        }
    }
    out[n] = 0;
    return (struct rw_str){out, n};
}

/* The text itself if it is not UTF-8. */
static struct rw_str normalized(struct rw_parser *p, struct rw_str text, utf8proc_option_t form)
{
    const uint8_t *bytes = (const uint8_t *)text.p;
    form |= UTF8PROC_STABLE;
    utf8proc_ssize_t n = utf8proc_decompose(bytes, text.n, NULL, 0, form);
    if (n <= 0)
        return text;
    int32_t *codes = rw_arena_array(&p->query->arena, (size_t)n + 1, sizeof(*codes));
    if (!rw_parser_got(p, codes))
        return text;
    n = utf8proc_reencode(codes, utf8proc_decompose(bytes, text.n, codes, n, form), form);
    return n > 0 ? (struct rw_str){(const char *)codes, (int32_t)n} : text;
}

size_t rw_parser_spellings(struct rw_parser *p, struct rw_str text,
                           struct rw_str ret_texts[RW_PARSER_SPELLINGS_MAX])
{
    size_t n = 1;
    int32_t ascii = 0;
    ret_texts[0] = text;
    while (ascii < text.n && (uint8_t)text.p[ascii] < 0x80)
        ascii++;
    char *room = ascii < text.n ? rw_arena_alloc(&p->query->arena, (size_t)text.n + 1) : NULL;
    if (ascii >= text.n || !rw_parser_got(p, room))
        return n;
    const struct rw_str plain = rw_parser_plain_blanks(text, true, room);
    const struct rw_str forms[] = {normalized(p, plain, UTF8PROC_COMPOSE),
                                   normalized(p, plain, UTF8PROC_DECOMPOSE)};
    for (size_t i = 0; i < 2; i++)
        if (forms[i].n > 0 && !rw_str_eq(forms[i], text) && !rw_str_eq(forms[i], ret_texts[n - 1]))
            ret_texts[n++] = forms[i];
    return n;
}
