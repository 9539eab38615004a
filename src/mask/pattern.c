/*
 * PCRE2's own limit counts neither the places where a match may begin nor the bytes that one step
 * passes over. It is enough for a short text; all others are searched by code with callouts.
 */
#include "mask/pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include "base/buf.h"
#include "base/regex_syntax.h"
#include "mask/clues.h"

enum { SHORT_BYTES = 2048, SHORT_STEPS = 300, STEP_COST = 16 };
enum { STACK_FIRST = 32 << 10, STACK_MAX = 64 << 20 };

static pcre2_code *compile(struct rw_str text, uint32_t more_options, int *ret_error,
                           size_t *ret_where)
{
    pcre2_compile_context *context = pcre2_compile_context_create(NULL);
    *ret_error = PCRE2_ERROR_HEAP_FAILED;
    if (!context)
        return NULL;
    pcre2_set_newline(context, PCRE2_NEWLINE_ANYCRLF);
    pcre2_code *code = pcre2_compile((PCRE2_SPTR)text.p, (size_t)text.n,
                                     PCRE2_UTF | PCRE2_MULTILINE | PCRE2_NEVER_BACKSLASH_C |
                                         PCRE2_DUPNAMES | more_options,
                                     ret_error, ret_where, context);
    pcre2_compile_context_free(context);
    if (code)
        (void)pcre2_jit_compile(code, PCRE2_JIT_COMPLETE); /* without it, it is slower */
    return code;
}

/* If \w+@ fails at a word's first letter it fails at all others, which the machine code without
 * callouts knows by itself. Untold, this one would take the square of the word's length. */
static pcre2_code *compile_counting(struct rw_str text, int *ret_error, size_t *ret_where)
{
    const struct rw_str run = rw_pattern_first_run(text);
    struct rw_buf guarded = {0};
    if (run.n <= 0)
        return compile(text, PCRE2_AUTO_CALLOUT, ret_error, ret_where);
    const int before = (int)(run.p - text.p);
    rw_buf_printf(&guarded, "%.*s(?:\\G|(?<!%.*s))%.*s", before, text.p, run.n, run.p,
                  text.n - before, run.p);
    *ret_error = PCRE2_ERROR_HEAP_FAILED;
    pcre2_code *code = guarded.failed
                           ? NULL
                           : compile((struct rw_str){(const char *)guarded.p, (int32_t)guarded.n},
                                     PCRE2_AUTO_CALLOUT, ret_error, ret_where);
    rw_buf_deinit(&guarded);
    return code;
}

int rw_pattern_compile(struct rw_pattern *p, struct rw_str text, bool is_linear,
                       struct rw_err *ret_err)
{
    struct rw_buf escaped = {0};
    PCRE2_UCHAR words[100];
    size_t where = 0;
    int error;
    *p = (struct rw_pattern){.fast = compile(text, 0, &error, &where)};
    if (!p->fast && error == PCRE2_ERROR_CLASS_INVALID_RANGE) {
        rw_regex_escape_hyphens(&escaped, text.p, (size_t)text.n);
        text = (struct rw_str){(const char *)escaped.p, (int32_t)escaped.n};
        error = PCRE2_ERROR_HEAP_FAILED;
        p->fast = escaped.failed ? NULL : compile(text, 0, &error, &where);
    }
    if (p->fast && !is_linear)
        p->counting = compile_counting(text, &error, &where);
    rw_buf_deinit(&escaped);
    if (is_linear ? p->fast : p->counting)
        return RW_OK;
    (void)pcre2_get_error_message(error, words, sizeof(words));
    return rw_err_set(ret_err, error == PCRE2_ERROR_HEAP_FAILED ? RW_E_NOMEM : RW_E_INVAL,
                      "%s, at character %zu", (const char *)words, where + 1);
}

void rw_pattern_deinit(struct rw_pattern *p)
{
    pcre2_code_free(p->fast);
    pcre2_code_free(p->counting);
}

static int pay_for_step(pcre2_callout_block *step, void *runner)
{
    struct rw_pattern_runner *r = runner;
    const int64_t passed = (int64_t)step->current_position - (int64_t)r->position;
    r->position = step->current_position;
    r->credit -= STEP_COST + (passed < 0 ? -passed : passed);
    return r->credit < 0 ? PCRE2_ERROR_CALLOUT : 0;
}

static int run_code(const pcre2_code *code, struct rw_pattern_runner *r, struct rw_str text,
                    int32_t from, uint32_t steps_max)
{
    r->position = (size_t)from;
    pcre2_set_match_limit(r->context, steps_max);
    return pcre2_match(code, (PCRE2_SPTR)text.p, (size_t)text.n, (size_t)from,
                       PCRE2_NO_UTF_CHECK | PCRE2_NOTEMPTY, r->found, r->context);
}

static bool prepare(struct rw_pattern_runner *r)
{
    if (!r->found)
        r->found = pcre2_match_data_create(1, NULL);
    if (!r->context && (r->context = pcre2_match_context_create(NULL)))
        pcre2_set_callout(r->context, pay_for_step, r);
    return r->found && r->context;
}

int rw_pattern_find(const struct rw_pattern *p, struct rw_pattern_runner *r, struct rw_str text,
                    int32_t from, struct rw_str *ret_match)
{
    int rc = PCRE2_ERROR_MATCHLIMIT;
    if (!prepare(r))
        return RW_E_NOMEM;
    if (text.n <= SHORT_BYTES || !p->counting)
        rc = run_code(p->fast, r, text, from, p->counting ? SHORT_STEPS : UINT32_MAX);
    if (rc < 0 && rc != PCRE2_ERROR_NOMATCH && p->counting)
        rc = run_code(p->counting, r, text, from, UINT32_MAX);
    if (rc == PCRE2_ERROR_JIT_STACKLIMIT && p->counting && !r->stack) {
        if (!(r->stack = pcre2_jit_stack_create(STACK_FIRST, STACK_MAX, NULL)))
            return RW_E_NOMEM;
        pcre2_jit_stack_assign(r->context, NULL, r->stack);
        rc = run_code(p->counting, r, text, from, UINT32_MAX);
    }
    if (rc < 0)
        return rc == PCRE2_ERROR_NOMATCH ? 0 : rc == PCRE2_ERROR_NOMEMORY ? RW_E_NOMEM : RW_E_LIMIT;
    const size_t *span = pcre2_get_ovector_pointer(r->found);
    *ret_match = (struct rw_str){text.p + span[0], (int32_t)(span[1] - span[0])};
    return 1;
}

void rw_pattern_runner_deinit(struct rw_pattern_runner *r)
{
    pcre2_jit_stack_free(r->stack);
    pcre2_match_context_free(r->context);
    pcre2_match_data_free(r->found);
}
