/* See json_repeats.h. */
#include "serde/json_repeats.h"

#include "base/text.h"

enum { BLOCK = 32, COUNT_MAX = 65535, DEPTH_MAX = 64, PATTERN_BYTES_MAX = 64 << 10 };

struct rewriter {
    struct rw_str rest;
    int n_repeats; /* they number the new groups */
};

struct repeat {
    int min, max; /* max -1: unbounded */
};

/* The length of the escape, quotation, character class or byte with which the text begins. */
static int32_t token_length(struct rw_str text)
{
    int32_t n = 0;
    bool is_in_class = false;
    do {
        const struct rw_str at = {text.p + n, text.n - n};
        const bool is_posix = is_in_class && rw_text_begins(at, "[:");
        const char *closing = rw_text_begins(at, "\\Q") ? "\\E" : is_posix ? ":]" : NULL;
        if (closing) {
            const char *end = memmem(at.p, (size_t)at.n, closing, 2);
            n += end ? (int32_t)(end - at.p) + 2 : at.n;
            continue;
        }
        if (rw_text_is_among(at.p[0], "[]"))
            is_in_class = at.p[0] == '[';
        n += at.p[0] == '\\' && at.n > 1 ? 2 : 1;
    } while (is_in_class && n < text.n);
    return n;
}

/* Back references, subroutine calls, conditions, comments and atomic groups. */
static bool begins_unsupported(struct rw_str text)
{
    if (rw_text_skip(&text, "\\"))
        return text.n > 0 && rw_text_is_among(text.p[0], "123456789gk");
    if (rw_text_skip(&text, "(?"))
        return text.n > 0 && !rw_text_is_among(text.p[0], ":=!<ims");
    return rw_text_begins(text, "(*");
}

/* -1: there are no digits. */
static int take_count(struct rw_str *rest)
{
    int n = -1;
    for (; rest->n > 0 && rw_text_is_digit(rest->p[0]) && n <= COUNT_MAX; rest->p++, rest->n--)
        n = (n < 0 ? 0 : 10 * n) + (rest->p[0] - '0');
    return n;
}

/* Takes {m}, {m,} or {m,n}. */
static bool take_counts(struct rw_str *rest, struct repeat *ret_repeat)
{
    struct rw_str behind = *rest;
    const int min = rw_text_skip(&behind, "{") ? take_count(&behind) : -1;
    const int max = rw_text_skip(&behind, ",") ? take_count(&behind) : min;
    if (min < 0 || !rw_text_skip(&behind, "}"))
        return false;
    *rest = behind;
    *ret_repeat = (struct repeat){min, max};
    return true;
}

static bool is_possessive(struct rw_str quantifier)
{
    struct repeat r;
    if (take_counts(&quantifier, &r))
        return rw_text_begins(quantifier, "+");
    return quantifier.n > 1 && rw_text_is_among(quantifier.p[0], "*+?") && quantifier.p[1] == '+';
}

/*
 * Calls are copied too, so they are counted in blocks. With g for one X and b for 32 of them,
 * X{33,103} becomes b{1} g{1} (?: b{2} g{0,6} | b{0,1} g{0,31} ). Each count has one such form, so
 * there is no new ambiguity to backtrack through.
 */
static void add_calls(struct rw_buf *out, const struct rw_buf *group, int id, struct repeat r)
{
    const int more = r.max - r.min;
    rw_buf_printf(out, "(?(DEFINE)(?<rw_g%d>", id);
    rw_buf_add(out, group->p, group->n);
    rw_buf_printf(out, ")(?<rw_b%d>(?&rw_g%d){%d}))", id, id, BLOCK);
    rw_buf_printf(out, "(?&rw_b%d){%d}(?&rw_g%d){%d}", id, r.min / BLOCK, id, r.min % BLOCK);
    if (r.max < 0) {
        rw_buf_printf(out, "(?&rw_g%d)*", id);
        return;
    }
    rw_buf_printf(out, "(?:(?&rw_b%d){%d}(?&rw_g%d){0,%d}", id, more / BLOCK, id, more % BLOCK);
    if (more >= BLOCK)
        rw_buf_printf(out, "|(?&rw_b%d){0,%d}(?&rw_g%d){0,%d}", id, more / BLOCK - 1, id,
                      BLOCK - 1);
    rw_buf_add_u8(out, ')');
}

static int add_sequence(struct rewriter *w, int depth, struct rw_buf *out);

/* Its opening parenthesis has been taken. */
static int add_group(struct rewriter *w, int depth, struct rw_buf *out)
{
    struct rw_buf group = {0};
    struct repeat r;
    rw_buf_add_u8(&group, '(');
    int rc = depth < DEPTH_MAX ? add_sequence(w, depth + 1, &group) : RW_E_UNSUPPORTED;
    rw_buf_add_u8(&group, ')');
    if (!rc && (!rw_text_skip(&w->rest, ")") || is_possessive(w->rest)))
        rc = RW_E_UNSUPPORTED;
    if (take_counts(&w->rest, &r)) {
        (void)rw_text_skip(&w->rest, "?"); /* laziness does not change whether it matches */
        add_calls(out, &group, w->n_repeats++, r);
    } else {
        rw_buf_add(out, group.p, group.n);
    }
    out->failed |= group.failed;
    rw_buf_deinit(&group);
    return rc;
}

static int add_sequence(struct rewriter *w, int depth, struct rw_buf *out)
{
    int rc = RW_OK;
    while (!rc && w->rest.n > 0 && w->rest.p[0] != ')') {
        if (begins_unsupported(w->rest))
            return RW_E_UNSUPPORTED;
        if (rw_text_skip(&w->rest, "(")) {
            rc = add_group(w, depth, out);
            continue;
        }
        const int32_t n = token_length(w->rest);
        rw_buf_add(out, w->rest.p, (size_t)n);
        w->rest = (struct rw_str){w->rest.p + n, w->rest.n - n};
    }
    return rc;
}

int rw_json_repeats_rewrite(struct rw_str pattern, struct rw_buf *out)
{
    struct rewriter w = {.rest = pattern};
    const int rc = pattern.n <= PATTERN_BYTES_MAX ? add_sequence(&w, 0, out) : RW_E_UNSUPPORTED;
    return out->failed ? RW_E_NOMEM : w.rest.n > 0 ? RW_E_UNSUPPORTED : rc;
}
