/* Go's printf. Values are texts here, so one that spells a number counts as that number. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/json.h"
#include "base/units.h"
#include "base/utf8.h"
#include "line/text.h"
#include "logql/template/functions.h"

enum { WIDTH_MAX = 1000, PLACES_MAX = 60, DOUBLE_DIGITS = 17 };

struct spec {
    bool plus, minus, sharp, zero, blank;
    int width, precision; /* precision -1: none */
    char verb;
};

static int take_count(const char **p)
{
    int n = 0;
    for (; rw_text_is_digit(**p); ++*p)
        n = n < WIDTH_MAX ? n * 10 + (**p - '0') : n;
    return n < WIDTH_MAX ? n : WIDTH_MAX;
}

/* From behind the "%" up to the verb. */
static struct spec take_spec(const char **p)
{
    const size_t flags = strspn(*p, "+-#0 ");
    struct spec s = {memchr(*p, '+', flags), memchr(*p, '-', flags), memchr(*p, '#', flags),
                     memchr(*p, '0', flags), memchr(*p, ' ', flags), .precision = -1};
    *p += flags;
    s.width = take_count(p);
    if (**p == '.') {
        ++*p;
        s.precision = take_count(p);
    }
    s.verb = **p;
    return s;
}

static void put_repeated(struct rw_buf *out, char c, int n)
{
    while (n-- > 0)
        rw_buf_add(out, &c, 1);
}

/* Zeros go between the sign and the digits. */
static void put_padded(struct rw_buf *out, struct spec s, const char *sign, struct rw_str text)
{
    int missing = s.width - (int)strlen(sign);
    for (int32_t i = 0; i < text.n && missing > 0; i++)
        missing -= (text.p[i] & 0xc0) != 0x80;
    put_repeated(out, ' ', s.minus || s.zero ? 0 : missing);
    rw_buf_add_str(out, sign);
    put_repeated(out, '0', s.zero && !s.minus ? missing : 0);
    rw_logql_put_text(out, text);
    put_repeated(out, ' ', s.minus ? missing : 0);
}

static const char *sign_of(struct spec s, bool is_negative)
{
    return is_negative ? "-" : s.plus ? "+" : s.blank ? " " : "";
}

static void put_integer(struct rw_buf *out, struct spec s, int64_t value)
{
    const uint64_t base = s.verb == 'b' ? 2 : s.verb == 'o' ? 8 : s.verb == 'd' ? 10 : 16;
    const char *digits = s.verb == 'X' ? "0123456789ABCDEF" : "0123456789abcdef";
    char text[64], *end = text + sizeof(text), *p = end, sign[4];
    for (uint64_t rest = value < 0 ? -(uint64_t)value : (uint64_t)value;
         p > text && (rest || p == end || end - p < s.precision); rest /= base)
        *--p = digits[rest % base];
    snprintf(sign, sizeof(sign), "%s%.*s%.*s", sign_of(s, value < 0), s.sharp && base != 10, "0",
             s.sharp && base != 10 && base != 8, &s.verb);
    put_padded(out, s, sign, rw_text_between(p, end));
}

/* %g has as few digits as tell the number, and an exponent from 1e21 on. */
static void write_shortest(char *text, size_t size, double value)
{
    int digits = 0;
    do
        snprintf(text, size, "%.*e", digits++, value);
    while (digits < DOUBLE_DIGITS && strtod(text, NULL) != value);
    const int exponent = isfinite(value) ? (int)strtol(strchr(text, 'e') + 1, NULL, 10) : INT16_MAX;
    if (exponent >= -4 && exponent < 21)
        snprintf(text, size, "%.*f", digits - 1 > exponent ? digits - 1 - exponent : 0, value);
}

static void put_real(struct rw_buf *out, struct spec s, double value)
{
    const int places = s.precision < 0 ? 6 : s.precision < PLACES_MAX ? s.precision : PLACES_MAX;
    const char verb = rw_text_lower(s.verb);
    char text[320 + PLACES_MAX];
    if (verb == 'g' && s.precision < 0)
        write_shortest(text, sizeof(text), fabs(value));
    else
        snprintf(text, sizeof(text),
                 verb == 'f'   ? "%.*f"
                 : verb == 'e' ? "%.*e"
                               : "%.*g",
                 places, fabs(value));
    if (verb != s.verb && strchr(text, 'e'))
        *strchr(text, 'e') = 'E';
    put_padded(out, s, sign_of(s, value < 0), rw_str(text));
}

static void put_string(struct rw_buf *out, struct spec s, struct rw_str text)
{
    struct rw_buf made = {0};
    int32_t n = 0;
    for (int left = s.precision; n < text.n && ((text.p[n] & 0xc0) == 0x80 || left-- != 0);)
        n++;
    if (s.verb == 'q')
        rw_json_quote(&made, text.p, (size_t)n);
    else if (s.verb == 'x' || s.verb == 'X')
        for (int32_t i = 0; i < n; i++)
            rw_buf_printf(&made, s.verb == 'x' ? "%02x" : "%02X", (uint8_t)text.p[i]);
    else if (strchr("svtd", s.verb))
        rw_buf_add(&made, text.p, (size_t)n);
    else
        rw_buf_printf(&made, "%%!%c(string=%.*s)", s.verb, text.n, text.p);
    put_padded(out, s, "", rw_text_of(rw_slice(made.p, made.n)));
    out->failed |= made.failed;
    rw_buf_deinit(&made);
}

static void put_by_verb(struct rw_buf *out, struct spec s, struct rw_str text)
{
    int64_t whole;
    uint8_t bytes[4];
    const bool is_whole = rw_units_parse_int(text, &whole);
    if (is_whole && strchr("dboxX", s.verb))
        put_integer(out, s, whole);
    else if (is_whole && s.verb == 'c' && whole >= 0 && whole <= INT32_MAX)
        put_padded(out, s, "", rw_text_of(rw_slice(bytes, rw_utf8_put(bytes, (uint32_t)whole))));
    else if (strchr("fFeEgG", s.verb))
        put_real(out, s, rw_template_number(text));
    else
        put_string(out, s, text);
}

void rw_template_printf(struct rw_template_call *c)
{
    const char *p = rw_arena_cstr(&c->pipeline->arena, c->args[0]);
    c->out.failed = !p;
    for (int used = 1; p && *p && c->out.n <= RW_LOGQL_TEXT_MAX; p += *p != 0) {
        if (*p != '%' || *++p == '%') {
            rw_buf_add(&c->out, p, 1);
            continue;
        }
        const struct spec s = take_spec(&p);
        if (s.verb)
            put_by_verb(&c->out, s, used < c->n ? c->args[used++] : RW_STR_LIT(""));
    }
}
