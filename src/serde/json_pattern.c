/* See json_pattern.h. */
#include "serde/json_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include "base/regex_syntax.h"
#include "base/assert.h"
#include "base/text.h"
#include "serde/json_repeats.h"

enum { COMPILED_BYTES_MAX = 16 << 20, HEAP_KIB_MAX = 64 << 10, CLASS_DEPTH_MAX = 32 };

static pcre2_code *compile_text(const void *text, size_t n, int *ret_error)
{
    const uint32_t options = PCRE2_UTF | PCRE2_DOLLAR_ENDONLY | PCRE2_ALT_BSUX |
                             PCRE2_ALLOW_EMPTY_CLASS | PCRE2_MATCH_UNSET_BACKREF |
                             PCRE2_NEVER_BACKSLASH_C | PCRE2_AUTO_CALLOUT;
    PCRE2_SIZE at;
    pcre2_code *code = pcre2_compile(text, n, options, ret_error, &at, NULL);
    if (code || *ret_error != PCRE2_ERROR_PATTERN_TOO_LARGE)
        return code;
    struct rw_buf smaller = {0};
    int error = PCRE2_ERROR_HEAP_FAILED;
    const int rc = rw_json_repeats_rewrite((struct rw_str){text, (int32_t)n}, &smaller);
    if (!rc)
        code = pcre2_compile(smaller.p, smaller.n, options, &error, &at, NULL);
    if (rc != RW_E_UNSUPPORTED && error == PCRE2_ERROR_HEAP_FAILED)
        *ret_error = error;
    rw_buf_deinit(&smaller);
    return code;
}

/* Java's names for classes of ASCII, which are POSIX's. Alpha, Lower, Space and Upper are also
 * properties of Unicode, and keep that meaning. */
static const char *const ascii_classes[] = {"Alnum", "ASCII", "Blank", "Cntrl", "Digit",
                                            "Graph", "Print", "Punct", "XDigit"};
static const char *const property_names[][2] = {{"Letter", "L"},
                                                {"Lowercase_Letter", "Ll"},
                                                {"Uppercase_Letter", "Lu"},
                                                {"Mark", "M"},
                                                {"Number", "N"},
                                                {"Decimal_Number", "Nd"},
                                                {"Digit", "Nd"},
                                                {"Punctuation", "P"},
                                                {"Symbol", "S"},
                                                {"Separator", "Z"},
                                                {"Control", "Cc"}};

static void add_property(struct rw_buf *out, struct rw_str name, bool is_negated, bool is_in_class)
{
    for (size_t i = 0; i < RW_COUNT(ascii_classes); i++) {
        if (!rw_str_is(name, ascii_classes[i]))
            continue;
        rw_buf_printf(out, "%s[:%s", is_in_class ? "" : "[", is_negated ? "^" : "");
        for (int32_t k = 0; k < name.n; k++)
            rw_buf_add_u8(out, (uint8_t)rw_text_lower(name.p[k]));
        rw_buf_add_str(out, is_in_class ? ":]" : ":]]");
        return;
    }
    (void)(rw_text_skip(&name, "Is") || rw_text_skip(&name, "java") || rw_text_skip(&name, "gc=") ||
           rw_text_skip(&name, "General_Category="));
    for (size_t i = 0; i < RW_COUNT(property_names); i++)
        if (rw_str_is(name, property_names[i][0]))
            name = rw_str(property_names[i][1]);
    rw_buf_printf(out, "\\%c{%.*s}", is_negated ? 'P' : 'p', name.n, name.p);
}

/* Gives each \p{NAME} the name that it has in PCRE2. False: the pattern nests or intersects classes
 * as Java does, which PCRE2 would take for characters. */
static bool rename_properties(struct rw_str rest, struct rw_buf *out)
{
    bool is_in_class = false, is_quoted = false;
    while (rest.n > 0) {
        const bool is_negated = !is_quoted && rw_text_skip(&rest, "\\P{");
        if (is_negated || (!is_quoted && rw_text_skip(&rest, "\\p{"))) {
            add_property(out, rw_text_cut(&rest, '}'), is_negated, is_in_class);
            if (rw_text_skip(&rest, "-")) /* behind a class it begins no range */
                rw_buf_add_str(out, "\\-");
            continue;
        }
        is_quoted = is_quoted ? !rw_text_begins(rest, "\\E") : rw_text_begins(rest, "\\Q");
        if (!is_quoted && is_in_class && (rest.p[0] == '[' || rw_text_begins(rest, "&&")))
            return false;
        if (!is_quoted && rw_text_is_among(rest.p[0], "[]"))
            is_in_class = rest.p[0] == '[';
        const int32_t n = !is_quoted && rest.p[0] == '\\' && rest.n > 1 ? 2 : 1;
        rw_buf_add(out, rest.p, (size_t)n);
        rest = (struct rw_str){rest.p + n, rest.n - n};
    }
    return true;
}

/* Only a pattern that PCRE2 refuses is rewritten. */
static pcre2_code *compile_or_rewrite(struct rw_str text, int *ret_error)
{
    struct rw_buf escaped = {0}, renamed = {0};
    pcre2_code *code = compile_text(text.p, (size_t)text.n, ret_error);
    if (code || *ret_error == PCRE2_ERROR_HEAP_FAILED)
        return code;
    rw_regex_escape_hyphens(&escaped, text.p, (size_t)text.n);
    if (!escaped.failed && *ret_error == PCRE2_ERROR_CLASS_INVALID_RANGE)
        code = compile_text(escaped.p, escaped.n, ret_error);
    if (!code && !escaped.failed &&
        (*ret_error == PCRE2_ERROR_UNKNOWN_UNICODE_PROPERTY ||
         *ret_error == PCRE2_ERROR_CLASS_INVALID_RANGE) &&
        rename_properties((struct rw_str){(const char *)escaped.p, (int32_t)escaped.n}, &renamed) &&
        !renamed.failed)
        code = compile_text(renamed.p, renamed.n, ret_error);
    if (escaped.failed || renamed.failed)
        *ret_error = PCRE2_ERROR_HEAP_FAILED;
    rw_buf_deinit(&escaped);
    rw_buf_deinit(&renamed);
    return code;
}

/* Copies a byte, an escape, or all of \Q...\E. */
static void copy_token(struct rw_str *rest, struct rw_buf *out)
{
    int32_t n = rest->p[0] == '\\' && rest->n > 1 ? 2 : 1;
    if (rw_text_begins(*rest, "\\Q")) {
        const char *end = memmem(rest->p, (size_t)rest->n, "\\E", 2);
        n = end ? (int32_t)(end - rest->p) + 2 : rest->n;
    }
    rw_buf_add(out, rest->p, (size_t)n);
    *rest = (struct rw_str){rest->p + n, rest->n - n};
}

static bool begins_with_class(struct rw_str text)
{
    return text.n > 1 &&
           (text.p[0] == '[' || (text.p[0] == '\\' && rw_text_is_among(text.p[1], "pPdDsSwW")));
}

/* Reads what follows a [ as Java does, and writes a look-ahead for each side of &&. Returns how
 * many && stand before a class, or -1 if the class does not end. */
static int add_java_class(struct rw_str *rest, struct rw_buf *out, int depth)
{
    int intersections = 0;
    rw_buf_add_str(out, rw_text_skip(rest, "^") ? "(?:(?!(?=[" : "(?:(?:(?=[");
    while (!rw_text_skip(rest, "]")) {
        if (rest->n <= 0 || depth == CLASS_DEPTH_MAX)
            return -1;
        if (rw_text_skip(rest, "&&")) {
            intersections += begins_with_class(*rest);
            rw_buf_add_str(out, "])(?=[");
        } else if (rw_text_skip(rest, "[")) {
            rw_buf_add_str(out, "]|");
            const int inner = add_java_class(rest, out, depth + 1);
            if (inner < 0)
                return inner;
            intersections += inner;
            rw_buf_add_str(out, "|[");
        } else {
            if (rw_text_is_among(rest->p[0], "^:.")) /* these are special behind a new [ */
                rw_buf_add_u8(out, '\\');
            copy_token(rest, out);
        }
    }
    rw_buf_add_str(out, "]))(?s:.))");
    return intersections;
}

/* PCRE2 has no intersections. Other classes stay, since [ and & in them may be characters. */
static void expand_intersections(struct rw_str rest, struct rw_buf *out)
{
    for (bool is_in_class = false; rest.n > 0;) {
        struct rw_str behind = rest;
        const size_t n_before = out->n;
        if (!is_in_class && rw_text_skip(&behind, "[") && add_java_class(&behind, out, 0) > 0) {
            rest = behind;
            continue;
        }
        out->n = n_before;
        if (rw_text_is_among(rest.p[0], "[]"))
            is_in_class = rest.p[0] == '[';
        copy_token(&rest, out);
    }
}

static pcre2_code *compile_pattern(struct rw_str text, int *ret_error)
{
    struct rw_buf expanded = {0};
    if (text.n > 0 && memmem(text.p, (size_t)text.n, "&&", 2)) {
        expand_intersections(text, &expanded);
        text = (struct rw_str){(const char *)expanded.p, (int32_t)expanded.n};
    }
    *ret_error = PCRE2_ERROR_HEAP_FAILED;
    pcre2_code *code = expanded.failed ? NULL : compile_or_rewrite(text, ret_error);
    rw_buf_deinit(&expanded);
    return code;
}

int rw_json_pattern_add(struct rw_json_patterns *patterns, struct rw_arena *arena,
                        struct rw_str text, const struct rw_json_pattern **ret_pattern,
                        struct rw_err *ret_err)
{
    struct rw_json_pattern *pattern = rw_arena_alloc(arena, sizeof(*pattern));
    PCRE2_UCHAR why[160];
    size_t size = 0;
    int error = PCRE2_ERROR_HEAP_FAILED;
    pcre2_code *code = pattern ? compile_pattern(text, &error) : NULL;
    /* These are valid elsewhere, so only a record that needs the pattern fails. */
    if (!code && error != PCRE2_ERROR_UNKNOWN_UNICODE_PROPERTY &&
        error != PCRE2_ERROR_PATTERN_TOO_LARGE && error != PCRE2_ERROR_QUANTIFIER_TOO_BIG &&
        error != PCRE2_ERROR_LOOKBEHIND_NOT_FIXED_LENGTH) {
        pcre2_get_error_message(error, why, sizeof(why));
        return rw_err_set(ret_err, error == PCRE2_ERROR_HEAP_FAILED ? RW_E_NOMEM : RW_E_INVAL,
                          "a pattern is not a valid regular expression (%s): %.*s", (char *)why,
                          text.n, text.p);
    }
    *pattern = (struct rw_json_pattern){text, code, patterns->last};
    patterns->last = pattern;
    if (code)
        pcre2_pattern_info(code, PCRE2_INFO_SIZE, &size);
    if ((patterns->bytes += size) > COMPILED_BYTES_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "the patterns need more than 16 MiB");
    *ret_pattern = pattern;
    return RW_OK;
}

void rw_json_patterns_deinit(struct rw_json_patterns *patterns)
{
    for (; patterns->last; patterns->last = patterns->last->next)
        pcre2_code_free(patterns->last->code);
}

/* PCRE2's own limit begins anew at each start, and does not count the characters of a repeat. */
static int count_step(pcre2_callout_block *at, void *context)
{
    struct rw_json_work *work = context;
    const size_t now = at->current_position, before = work->position;
    work->position = now;
    work->steps_left -= 1 + (int64_t)(now > before ? now - before : before - now) / 16;
    return work->steps_left < 0 ? PCRE2_ERROR_CALLOUT : 0;
}

int rw_json_pattern_find(const struct rw_json_pattern *pattern, struct rw_str text,
                         struct rw_json_work *work)
{
    if (!pattern->code)
        return RW_E_UNSUPPORTED;
    if (!work->match_data)
        work->match_data = pcre2_match_data_create(1, NULL);
    if (!work->match_context)
        work->match_context = pcre2_match_context_create(NULL);
    if (!work->match_data || !work->match_context)
        return RW_E_NOMEM;
    work->position = 0;
    if ((work->steps_left -= 1 + text.n / 16) < 0)
        return RW_E_TOO_BIG;
    pcre2_set_callout(work->match_context, count_step, work);
    pcre2_set_heap_limit(work->match_context, HEAP_KIB_MAX);
    const int rc = pcre2_match(pattern->code, (PCRE2_SPTR)text.p, (size_t)text.n, 0, 0,
                               work->match_data, work->match_context);
    if (rc >= PCRE2_ERROR_NOMATCH)
        return rc >= 0;
    return rc == PCRE2_ERROR_NOMEMORY ? RW_E_NOMEM : RW_E_TOO_BIG;
}

void rw_json_work_deinit(struct rw_json_work *work)
{
    pcre2_match_data_free(work->match_data);
    pcre2_match_context_free(work->match_context);
}
