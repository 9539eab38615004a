/*
 * Regular expressions by PCRE2, compiled to machine code where that can be.
 *
 * A call into PCRE2 can not be interrupted, and its limit counts neither the places where a match
 * may begin nor the bytes that one step passes over. A search that can be stopped therefore tries a
 * few thousand places in each call.
 *
 * A repeated lookahead can pass over the whole text in each step, so that one place takes minutes.
 * Only such patterns use callouts, which would make everyday ones quadratic.
 */
#include "search/regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include "base/buf.h"
#include "base/mem.h"
#include "base/regex_syntax.h"
#include "search/choices.h"
#include "search/one_pass.h"

enum { STEPS_MAX = 1000000, STACK_FIRST = 32 * 1024, STACK_MAX = 1024 * 1024 };
/* What a long text gets on top: (.|\n)* needs some of both for each character. */
enum { STEPS_PER_BYTE = 16, STACK_PER_BYTE = 64, LONG_TEXT_MAX = 1024 * 1024 };
enum { SLOW_STEPS_PER_BYTE = 1024 }; /* callouts turn off some of PCRE2's shortcuts */
enum { LONG_LIST_BYTES = 8192 };
enum { STOPPABLE_FROM_BYTES = 65536, PLACES_PER_CALL = 4096 };

struct rw_regex {
    struct rw_buf pattern; /* these five are shared with copies */
    uint32_t options;
    pcre2_code *code;
    enum rw_regex_at at;
    struct rw_choices *choices; /* of a long list; then there is no code */
    pcre2_code *with_callouts;  /* compiled when it is first needed */
    bool is_copy;
    bool may_repeat_lookahead;
    bool can_resume; /* a search in parts finds the same, and takes no longer */
    const atomic_bool *stop;
    pcre2_match_data *found;
    pcre2_match_context *context;
    pcre2_jit_stack *stack;
};

static bool prepare_matching(struct rw_regex *r)
{
    r->found = pcre2_match_data_create_from_pattern(r->code, NULL);
    r->context = pcre2_match_context_create(NULL);
    r->stack = pcre2_jit_stack_create(STACK_FIRST, STACK_MAX, NULL);
    if (!r->found || !r->context || !r->stack)
        return false;
    pcre2_jit_stack_assign(r->context, NULL, r->stack);
    return true;
}

/* NULL: see *error and *where. */
static pcre2_code *compile_pattern(const struct rw_regex *r, uint32_t more_options, int *error,
                                   size_t *where)
{
    *error = PCRE2_ERROR_HEAP_FAILED;
    *where = 0;
    if (r->pattern.failed)
        return NULL;
    pcre2_code *code = pcre2_compile(r->pattern.n ? r->pattern.p : (PCRE2_SPTR) "", r->pattern.n,
                                     r->options | more_options, error, where, NULL);
    if (code)
        (void)pcre2_jit_compile(code, PCRE2_JIT_COMPLETE); /* without it, it is slower */
    return code;
}

bool rw_regex_lacks_jit(void)
{
    int error;
    size_t where;
    pcre2_code *code = pcre2_compile((PCRE2_SPTR) "a+", 2, 0, &error, &where, NULL);
    const bool lacks_jit = code && pcre2_jit_compile(code, PCRE2_JIT_COMPLETE) != 0;
    pcre2_code_free(code);
    return lacks_jit;
}

/* As in error.*full: when this fails, PCRE2's machine code skips the line's other "error"s. */
static bool begins_with_text_and_gap(const char *pattern, size_t n)
{
    size_t i = n >= 4 && memcmp(pattern, "(?i)", 4) == 0 ? 4 : 0;
    while (i < n && !strchr("\\^$.|?*+()[{", pattern[i]))
        i++;
    return n - i > 2 && memcmp(pattern + i, ".*", 2) == 0 && pattern[i + 2] != '?' &&
           !memchr(pattern, '|', n);
}

static bool may_repeat_lookahead(const char *p, size_t n)
{
    return (memmem(p, n, "(?=", 3) || memmem(p, n, "(?!", 3)) &&
           (memmem(p, n, ")*", 2) || memmem(p, n, ")+", 2) || memmem(p, n, "){", 2));
}

static int compile(struct rw_regex *r, const char *pattern, size_t n, enum rw_regex_at at,
                   char ret_why[RW_REGEX_WHY])
{
    enum { AT_LINE_STARTS = 2 };
    int error;
    size_t where;
    uint32_t options, begins;
    r->options = PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | PCRE2_DOLLAR_ENDONLY | PCRE2_DUPNAMES |
                 PCRE2_USE_OFFSET_LIMIT;
    if (at != RW_REGEX_ANYWHERE)
        r->options |= PCRE2_ANCHORED;
    if (at == RW_REGEX_WHOLE)
        r->options |= PCRE2_ENDANCHORED | PCRE2_DOTALL;
    r->at = at;
    if (at == RW_REGEX_WHOLE && n > LONG_LIST_BYTES &&
        (r->choices = rw_choices_new((struct rw_str){pattern, (int32_t)n})))
        return RW_OK;
    rw_buf_add(&r->pattern, pattern, n);
    r->code = compile_pattern(r, 0, &error, &where);
    if (error == PCRE2_ERROR_CLASS_INVALID_RANGE) {
        rw_regex_escape_hyphens(&r->pattern, pattern, n);
        r->code = compile_pattern(r, 0, &error, &where);
    }
    if (!r->code) {
        PCRE2_UCHAR text[80];
        (void)pcre2_get_error_message(error, text, sizeof(text));
        snprintf(ret_why, RW_REGEX_WHY, "%s, at character %zu", (const char *)text, where + 1);
        return error == PCRE2_ERROR_HEAP_FAILED ? RW_E_NOMEM : RW_E_INVAL;
    }
    if (!prepare_matching(r)) {
        snprintf(ret_why, RW_REGEX_WHY, "out of memory");
        return RW_E_NOMEM;
    }
    pcre2_pattern_info(r->code, PCRE2_INFO_ALLOPTIONS, &options);
    pcre2_pattern_info(r->code, PCRE2_INFO_FIRSTCODETYPE, &begins);
    r->may_repeat_lookahead = may_repeat_lookahead(pattern, n);
    r->can_resume = !(options & PCRE2_ANCHORED) && !begins_with_text_and_gap(pattern, n) &&
                    begins != AT_LINE_STARTS && !memmem(pattern, n, "(*", 2) &&
                    !memmem(pattern, n, "\\G", 2);
    return RW_OK;
}

int rw_regex_new(const char *pattern, size_t n, enum rw_regex_at at, struct rw_regex **ret_regex,
                 char ret_why[RW_REGEX_WHY])
{
    struct rw_regex *r = rw_zalloc(sizeof(*r));
    if (!r) {
        snprintf(ret_why, RW_REGEX_WHY, "out of memory");
        return RW_E_NOMEM;
    }
    int rc = compile(r, pattern, n, at, ret_why);
    if (rc)
        rw_regex_free(r);
    else
        *ret_regex = r;
    return rc;
}

void rw_regex_watch(struct rw_regex *r, const atomic_bool *stop)
{
    r->stop = stop;
}

struct rw_regex *rw_regex_copy(const struct rw_regex *r, const atomic_bool *stop)
{
    struct rw_regex *copy = rw_alloc(sizeof(*copy));
    if (!copy)
        return NULL;
    *copy = (struct rw_regex){r->pattern,
                              r->options,
                              r->code,
                              r->at,
                              r->choices,
                              .is_copy = true,
                              .may_repeat_lookahead = r->may_repeat_lookahead,
                              .can_resume = r->can_resume,
                              .stop = stop};
    if (r->choices || prepare_matching(copy))
        return copy;
    rw_regex_free(copy);
    return NULL;
}

size_t rw_regex_bytes(const struct rw_regex *r)
{
    size_t code = 0, machine_code = 0;
    if (r->choices)
        return r->choices->bytes;
    pcre2_pattern_info(r->code, PCRE2_INFO_SIZE, &code);
    pcre2_pattern_info(r->code, PCRE2_INFO_JITSIZE, &machine_code);
    return r->pattern.cap + code + machine_code + STACK_FIRST;
}

void rw_regex_free(struct rw_regex *r)
{
    if (!r)
        return;
    pcre2_jit_stack_free(r->stack);
    pcre2_match_context_free(r->context);
    pcre2_match_data_free(r->found);
    pcre2_code_free(r->with_callouts);
    if (!r->is_copy) {
        pcre2_code_free(r->code);
        rw_free(r->choices);
        rw_buf_deinit(&r->pattern);
    }
    rw_free(r);
}

/* ---- matching; the static functions return PCRE2's codes ---- */

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Tries the matches that begin in [from, to]. */
static int match_between(struct rw_regex *r, const pcre2_code *code, const uint8_t *text, size_t n,
                         size_t from, size_t to)
{
    const uint32_t bytes = (uint32_t)least(n, LONG_TEXT_MAX);
    const uint32_t steps_per_byte = code == r->code ? STEPS_PER_BYTE : SLOW_STEPS_PER_BYTE;
    pcre2_set_offset_limit(r->context, to < n ? to : PCRE2_UNSET);
    pcre2_set_match_limit(r->context, STEPS_MAX + bytes * steps_per_byte);
    int rc = pcre2_match(code, text, n, from, 0, r->found, r->context);
    if (rc != PCRE2_ERROR_JIT_STACKLIMIT)
        return rc;
    pcre2_jit_stack *larger =
        pcre2_jit_stack_create(STACK_FIRST, STACK_MAX + bytes * STACK_PER_BYTE, NULL);
    if (!larger)
        return PCRE2_ERROR_NOMEMORY;
    pcre2_jit_stack_assign(r->context, NULL, larger);
    rc = pcre2_match(code, text, n, from, 0, r->found, r->context);
    pcre2_jit_stack_assign(r->context, NULL, r->stack);
    pcre2_jit_stack_free(larger);
    return rc;
}

static int check_stop(pcre2_callout_block *block, void *regex)
{
    (void)block;
    const struct rw_regex *r = regex;
    return atomic_load_explicit(r->stop, memory_order_relaxed) ? PCRE2_ERROR_CALLOUT : 0;
}

static int match_with_callouts(struct rw_regex *r, const uint8_t *text, size_t n, size_t from)
{
    int error;
    size_t where;
    if (!r->with_callouts)
        r->with_callouts = compile_pattern(r, PCRE2_AUTO_CALLOUT, &error, &where);
    if (!r->with_callouts) /* they make a pattern of many kilobytes too large */
        r->with_callouts = compile_pattern(r, 0, &error, &where);
    if (!r->with_callouts)
        return PCRE2_ERROR_NOMEMORY;
    pcre2_set_callout(r->context, check_stop, r);
    return match_between(r, r->with_callouts, text, n, from, n);
}

static int match_unless_stopped(struct rw_regex *r, const uint8_t *text, size_t n, size_t from)
{
    if (r->may_repeat_lookahead && n > PLACES_PER_CALL)
        return match_with_callouts(r, text, n, from);
    const size_t places = r->can_resume && n > STOPPABLE_FROM_BYTES ? PLACES_PER_CALL : n;
    for (size_t to; !check_stop(NULL, r); from = to) {
        to = least(from + places, n);
        while (to < n && (text[to] & 0xc0) == 0x80)
            to++;
        const int rc = match_between(r, r->code, text, n, from, to);
        if (rc != PCRE2_ERROR_NOMATCH || to == n)
            return rc;
    }
    return PCRE2_ERROR_CALLOUT;
}

int rw_regex_find(struct rw_regex *r, const void *text, size_t n, size_t from)
{
    text = n ? text : "";
    if (r->choices) /* it has no groups to give */
        return RW_E_TOO_BIG;
    const int rc = r->stop ? match_unless_stopped(r, text, n, from)
                           : match_between(r, r->code, text, n, from, n);
    return rc >= 0 ? 1 : rc == PCRE2_ERROR_NOMATCH ? 0 : RW_E_TOO_BIG;
}

int rw_regex_test(struct rw_regex *r, const void *text, size_t n)
{
    if (r->choices)
        return rw_choices_have(r->choices, (struct rw_str){text, (int32_t)n});
    const int rc = rw_regex_find(r, text, n, 0);
    if (rc >= 0 || (r->stop && check_stop(NULL, r)))
        return rc;
    return rw_regex_test_in_one_pass((const char *)r->pattern.p, r->pattern.n, r->at, text, n);
}

int rw_regex_match(struct rw_regex *r, const void *text, size_t n, size_t *ret_n)
{
    const int rc = rw_regex_find(r, text, n, 0);
    if (rc == 1)
        *ret_n = pcre2_get_ovector_pointer(r->found)[1];
    return rc;
}

void rw_regex_span(const struct rw_regex *r, size_t number, size_t *ret_from, size_t *ret_to)
{
    const size_t *spans = pcre2_get_ovector_pointer(r->found);
    int is_set = number < pcre2_get_ovector_count(r->found) && spans[2 * number] != PCRE2_UNSET;
    *ret_from = is_set ? spans[2 * number] : 0;
    *ret_to = is_set ? spans[2 * number + 1] : 0;
}

const char *rw_regex_group(const struct rw_regex *r, size_t index, size_t *ret_from, size_t *ret_to)
{
    uint32_t count, size;
    PCRE2_SPTR table; /* of each name: its group's number in two bytes, and its text */
    pcre2_pattern_info(r->code, PCRE2_INFO_NAMECOUNT, &count);
    pcre2_pattern_info(r->code, PCRE2_INFO_NAMEENTRYSIZE, &size);
    pcre2_pattern_info(r->code, PCRE2_INFO_NAMETABLE, &table);
    if (index >= count)
        return NULL;
    PCRE2_SPTR entry = table + index * size;
    rw_regex_span(r, (size_t)(entry[0] << 8 | entry[1]), ret_from, ret_to);
    return (const char *)entry + 2;
}
