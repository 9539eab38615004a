/* Which parser a line belongs to. A line that only looks like JSON, syslog or logfmt is text to
 * RW_LINE_AUTO, not a mistake. */
#include "line/parse.h"

#include "line/auto.h"
#include "line/json.h"
#include "line/mend.h"

bool rw_line_parser_named(const char *name, enum rw_line_parser *ret)
{
    static const char *const names[] = {"auto", "text", "json", "logfmt", "syslog", NULL, "access"};
    for (int i = 0; i <= RW_LINE_ACCESS; i++)
        if (names[i] && strcmp(name, names[i]) == 0) {
            *ret = (enum rw_line_parser)i;
            return true;
        }
    return false;
}

static int text(struct rw_str line, struct rw_line_record *r)
{
    r->text = true;
    return rw_line_record_add(r, RW_STR_LIT("message"), RW_LINE_STRING, line);
}

bool rw_line_is_blank(struct rw_str line)
{
    int32_t i = 0;
    while (i < line.n && (line.p[i] == ' ' || line.p[i] == '\t'))
        i++;
    return i == line.n;
}

bool rw_line_has_form(struct rw_str line)
{
    return (line.n > 1 && line.p[0] == '{' && line.p[1] == '"') || rw_line_is_logfmt(line);
}

enum rw_line_parser rw_line_guess(struct rw_str line)
{
    int32_t i = 0;
    while (i < line.n && (line.p[i] == ' ' || line.p[i] == '\t'))
        i++;
    if (i < line.n && line.p[i] == '{')
        return RW_LINE_JSON;
    if (i + 1 < line.n && line.p[i] == '<' && line.p[i + 1] >= '0' && line.p[i + 1] <= '9')
        return RW_LINE_SYSLOG;
    if (rw_line_is_logfmt(line))
        return RW_LINE_LOGFMT;
    return rw_line_is_syslog_file(line) ? RW_LINE_SYSLOG : RW_LINE_TEXT;
}

static int parse_loose_json(struct rw_str line, struct rw_line_record *r)
{
    struct rw_line_mended mended;
    const size_t before = r->n;
    const int rc = rw_line_json_object(line, r, NULL);
    if (rc != RW_E_INVAL || !rw_line_mend_json(line, &r->arena, &mended) || mended.is_cut ||
        !rw_line_is_blank((struct rw_str){line.p + mended.used, line.n - mended.used}))
        return rc;
    r->n = before;
    return rw_line_json_object(mended.json, r, NULL);
}

int rw_line_add_guessed(enum rw_line_parser guess, struct rw_str line, struct rw_line_record *r)
{
    const size_t before = r->n;
    const int rc = guess == RW_LINE_JSON ? parse_loose_json(line, r)
                   : guess == RW_LINE_LOGFMT
                       ? rw_line_parse_logfmt(line, RW_LINE_LOGFMT_STRICT, r, NULL)
                   : guess == RW_LINE_SYSLOG ? rw_line_parse_syslog(line, r, NULL)
                                             : RW_E_INVAL;
    if (rc == RW_OK || rc == RW_E_NOMEM)
        return rc;
    r->n = before;
    return RW_E_INVAL;
}

static int parse_automatically(struct rw_str line, struct rw_line_record *r)
{
    r->form = rw_line_guess(line);
    if (r->form == RW_LINE_TEXT)
        return text(line, r);
    const int rc = rw_line_add_guessed(r->form, line, r);
    if (rc != RW_E_INVAL)
        return rc;
    rw_line_record_clear(r);
    return text(line, r);
}

int rw_line_parse(enum rw_line_parser parser, const struct rw_line_pattern *pattern,
                  struct rw_str line, struct rw_line_record *r, struct rw_err *err)
{
    if (line.n >= 3 && memcmp(line.p, "\xef\xbb\xbf", 3) == 0) /* the mark of a file's encoding */
        line = (struct rw_str){line.p + 3, line.n - 3};
    rw_line_record_clear(r);
    r->form = parser;
    switch (parser) {
    case RW_LINE_AUTO:
        break;
    case RW_LINE_TEXT:
        r->looked = true; /* as it was asked for, and nothing else */
        return text(line, r);
    case RW_LINE_JSON:
        return rw_line_json_object(line, r, err);
    case RW_LINE_LOGFMT:
        return rw_line_parse_logfmt(line, RW_LINE_LOGFMT_LOOSE, r, err);
    case RW_LINE_SYSLOG:
        return rw_line_parse_syslog(line, r, err);
    case RW_LINE_ACCESS:
        return rw_line_parse_access(line, r, err);
    case RW_LINE_PATTERN:
        return rw_line_parse_pattern(pattern, line, r, err);
    }
    return parse_automatically(line, r);
}
