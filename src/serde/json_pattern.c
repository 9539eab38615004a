/* See json_pattern.h. */
#include "serde/json_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include "base/regex_syntax.h"

enum { COMPILED_BYTES_MAX = 16 << 20, HEAP_KIB_MAX = 64 << 10 };

static pcre2_code *compile_text(const void *text, size_t n, int *ret_error)
{
    const uint32_t options = PCRE2_UTF | PCRE2_DOLLAR_ENDONLY | PCRE2_ALT_BSUX |
                             PCRE2_ALLOW_EMPTY_CLASS | PCRE2_MATCH_UNSET_BACKREF |
                             PCRE2_NEVER_BACKSLASH_C | PCRE2_AUTO_CALLOUT;
    PCRE2_SIZE at;
    return pcre2_compile(text, n, options, ret_error, &at, NULL);
}

int rw_json_pattern_add(struct rw_json_patterns *patterns, struct rw_arena *arena,
                        struct rw_str text, const struct rw_json_pattern **ret_pattern,
                        struct rw_err *ret_err)
{
    struct rw_json_pattern *pattern = rw_arena_alloc(arena, sizeof(*pattern));
    PCRE2_UCHAR why[160];
    size_t size = 0;
    int error = PCRE2_ERROR_HEAP_FAILED;
    pcre2_code *code = pattern ? compile_text(text.p, (size_t)text.n, &error) : NULL;
    if (error == PCRE2_ERROR_CLASS_INVALID_RANGE) {
        struct rw_buf escaped = {0};
        rw_regex_escape_hyphens(&escaped, text.p, (size_t)text.n);
        error = PCRE2_ERROR_HEAP_FAILED;
        code = escaped.failed ? NULL : compile_text(escaped.p, escaped.n, &error);
        rw_buf_deinit(&escaped);
    }
    if (!code) {
        pcre2_get_error_message(error, why, sizeof(why));
        return rw_err_set(ret_err, error == PCRE2_ERROR_HEAP_FAILED ? RW_E_NOMEM : RW_E_INVAL,
                          "a pattern is no regular expression (%s): %.*s", (char *)why, text.n,
                          text.p);
    }
    *pattern = (struct rw_json_pattern){text, code, patterns->last};
    patterns->last = pattern;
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
