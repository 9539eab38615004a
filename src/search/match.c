/* Three-valued logic lets the same code judge a record, a stored count and a whole partition. */
#include "search/match.h"

#include "base/list.h"
#include "base/mem.h"
#include "base/units.h"
#include "line/runtime.h"
#include "search/choices.h"
#include "search/compare.h"
#include "search/elements.h"
#include "search/key.h"
#include "search/needle.h"
#include "search/regex.h"

struct rw_matcher {
    const struct rw_filter *filter;
    struct rw_matcher *child, *next; /* the cheapest operand first */
    int cost;
    bool is_on_host, is_copy;
    struct rw_needle needle, otherwise;
    struct rw_regex *regex;
    struct rw_choices *values; /* a copy shares them */
    struct rw_bound bound;
};

void rw_matcher_free(struct rw_matcher *m)
{
    while (m) {
        struct rw_matcher *next = m->next;
        rw_matcher_free(m->child);
        rw_regex_free(m->regex);
        if (!m->is_copy)
            rw_free(m->values);
        rw_free(m);
        m = next;
    }
}

static int compile_leaf(struct rw_matcher *m, struct rw_err *err)
{
    const struct rw_filter *f = m->filter;
    const struct rw_str text = f->text.n > 0 ? f->text : RW_STR_LIT("");
    const bool parses =
        f->field.n > 0 && !rw_str_is(f->field, "_line") && !rw_str_is(f->field, "topic");
    char why[RW_REGEX_WHY];
    m->cost = 2 * parses + (f->kind == RW_FILTER_REGEX);
    if (f->kind == RW_FILTER_TEXT) {
        m->needle = rw_needle(text, f->ignore_case);
        m->otherwise = rw_needle(f->otherwise, true);
    } else if (f->kind == RW_FILTER_REGEX) {
        int rc = rw_regex_new(text.p, (size_t)text.n,
                              f->left == RW_EDGE_VALUE ? RW_REGEX_WHOLE : RW_REGEX_ANYWHERE,
                              &m->regex, why);
        if (rc)
            return rw_err_set(err, rc, "bad regular expression: %s of \"%.*s\"", why,
                              text.n < 200 ? text.n : 200, text.p);
    } else if (f->kind == RW_FILTER_IN) {
        if (!(m->values = rw_choices_of_packed(rw_unpack(rw_slice(text.p, (size_t)text.n)))))
            return rw_err_set(err, RW_E_NOMEM, "out of memory");
    } else if (f->kind == RW_FILTER_SUBQUERY) {
        return rw_err_set(err, RW_E_INVAL,
                          "a subquery cannot be used here: it works only in a search, before any "
                          "extract or stats");
    } else if (f->kind == RW_FILTER_COMPARE && !rw_bound_parse(f, &m->bound)) {
        return rw_err_set(err, RW_E_INVAL, "not a %s: \"%.*s\"",
                          rw_search_field_is_level(f->field) ? "level" : "number", text.n, text.p);
    }
    return RW_OK;
}

static void add_operand(struct rw_matcher *m, struct rw_matcher *operand)
{
    struct rw_matcher **at = &m->child;
    operand->is_on_host &= !m->is_on_host;
    while (*at && (*at)->cost <= operand->cost)
        at = &(*at)->next;
    operand->next = *at;
    *at = operand;
    m->cost += operand->cost;
}

/* One value has to pass both ends of a range or network, so these are one condition. */
static bool is_on_host(const struct rw_filter *f)
{
    if (f->kind != RW_FILTER_AND)
        return !f->label && rw_str_is(f->field, "host");
    const struct rw_filter *from = f->child, *to = from ? from->next : NULL;
    return to && !to->next && from->kind == RW_FILTER_COMPARE && to->kind == RW_FILTER_COMPARE &&
           is_on_host(from) && is_on_host(to);
}

int rw_matcher_new(const struct rw_filter *filter, struct rw_matcher **ret_matcher,
                   struct rw_err *ret_err)
{
    struct rw_matcher *m = rw_zalloc(sizeof(*m)), *operand = NULL;
    if (!m)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    m->filter = filter;
    m->is_on_host = is_on_host(filter);
    int rc = compile_leaf(m, ret_err);
    for (const struct rw_filter *c = filter->child; !rc && c; c = c->next)
        if ((rc = rw_matcher_new(c, &operand, ret_err)) == RW_OK)
            add_operand(m, operand);
    if (rc)
        rw_matcher_free(m);
    else
        *ret_matcher = m;
    return rc;
}

/* With its siblings. False: no memory, and *to has what is to be freed. */
static bool copy_into(const struct rw_matcher *m, const atomic_bool *stop, struct rw_matcher **to)
{
    for (; m; m = m->next, to = &(*to)->next) {
        struct rw_matcher *copy = *to = rw_alloc(sizeof(*copy));
        if (!copy)
            return false;
        *copy = *m;
        copy->child = copy->next = NULL;
        copy->is_copy = true;
        if ((m->regex && !(copy->regex = rw_regex_copy(m->regex, stop))) ||
            !copy_into(m->child, stop, &copy->child))
            return false;
    }
    return true;
}

int rw_matcher_copy(const struct rw_matcher *m, const atomic_bool *stop,
                    struct rw_matcher **ret_matcher, struct rw_err *ret_err)
{
    struct rw_matcher *copy = NULL;
    if (!copy_into(m, stop, &copy)) {
        rw_matcher_free(copy);
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    }
    *ret_matcher = copy;
    return RW_OK;
}

size_t rw_matcher_bytes(const struct rw_matcher *m)
{
    size_t bytes = 0;
    for (; m; m = m->next)
        bytes += sizeof(*m) + rw_matcher_bytes(m->child) +
                 (m->regex ? rw_regex_bytes(m->regex) : 0) + (m->values ? m->values->bytes : 0);
    return bytes;
}

const struct rw_filter *rw_matcher_filter(const struct rw_matcher *m)
{
    return m->filter;
}

const struct rw_matcher *rw_matcher_child(const struct rw_matcher *m)
{
    return m->child;
}

const struct rw_matcher *rw_matcher_next(const struct rw_matcher *m)
{
    return m->next;
}

static bool has_word_edges(const struct rw_matcher *m, struct rw_str value, const char *p)
{
    return (m->filter->left != RW_EDGE_WORD || rw_text_is_edge(value, p)) &&
           (m->filter->right != RW_EDGE_WORD || rw_text_is_edge(value, p + m->needle.text.n));
}

static bool contains(const struct rw_matcher *m, struct rw_str value)
{
    const int32_t n = m->needle.text.n;
    const char *end = value.p + value.n;
    if (value.n < n)
        return false;
    if (m->filter->right == RW_EDGE_NUMBER)
        return rw_str_eq(m->needle.text, rw_text_shortest_decimal(value));
    const char *p = m->filter->right == RW_EDGE_VALUE ? end - n : value.p;
    const char *limit = m->filter->left == RW_EDGE_VALUE ? value.p + n : end;
    if (m->filter->left == RW_EDGE_VALUE && m->filter->right == RW_EDGE_VALUE)
        return value.n == n && rw_needle_is_at(&m->needle, p);
    while ((p = rw_needle_find(&m->needle, p, limit))) {
        if (has_word_edges(m, value, p))
            return true;
        /* Inside a long word, comparing the needle at every place would take quadratic time. */
        do
            p++;
        while (limit - p >= n && !has_word_edges(m, value, p));
    }
    return false;
}

static enum rw_verdict test_value(const struct rw_matcher *m, struct rw_str value)
{
    const int found = m->regex    ? rw_regex_test(m->regex, value.p, (size_t)value.n)
                      : m->values ? rw_choices_have(m->values, value)
                      : m->filter->kind == RW_FILTER_TEXT
                          ? contains(m, value)
                          : (rw_bound_order(&m->bound, value) & m->filter->order) != 0;
    return found < 0 ? RW_VERDICT_MAYBE : found ? RW_VERDICT_YES : RW_VERDICT_NO;
}

static enum rw_verdict test_all_texts(const struct rw_matcher *m, struct rw_search_record *r)
{
    struct rw_slice headers = r->raw.headers;
    struct rw_str text;
    enum rw_verdict verdict = test_value(m, r->line);
    for (size_t i = 0; !verdict && (text = rw_search_record_unescaped(r)[i]).p; i++)
        verdict = test_value(m, text);
    if (!verdict && r->raw.key.n)
        verdict = test_value(m, rw_text_of(r->raw.key));
    while (!verdict && rw_search_next_header_value(&headers, &text))
        verdict = test_value(m, text);
    return verdict;
}

struct element_test {
    struct rw_elements elements;
    const struct rw_matcher *matcher;
    enum rw_verdict verdict;
};

static bool test_element(struct rw_elements *e, struct rw_str value)
{
    struct element_test *t = RW_CONTAINER(e, struct element_test, elements);
    t->verdict = value.n > 0 ? test_value(t->matcher, value) : RW_VERDICT_NO;
    return t->verdict != RW_VERDICT_NO;
}

static enum rw_verdict test_missing_field(const struct rw_matcher *m, struct rw_search_record *r,
                                          enum rw_search_extent extent)
{
    const struct rw_filter *f = m->filter;
    const bool is_path = f->in_arrays && memchr(f->field.p, '.', (size_t)f->field.n);
    struct element_test t = {{r, .visit = test_element}, .matcher = m};
    if (extent != RW_SAME_RECORD && (is_path || f->otherwise.n > 0))
        return RW_VERDICT_MAYBE;
    if (is_path)
        rw_elements_of_path(&t.elements, f->field);
    if (t.elements.visited)
        return t.verdict;
    if (f->otherwise.n > 0)
        return test_all_texts(&(struct rw_matcher){f, .needle = m->otherwise}, r);
    return test_value(m, RW_STR_LIT(""));
}

/* _key is either text or a number, but the bytes "ABCD" are also 1094861636, and four bytes of
 * Latin-1 are also text. A filter finds them in the form that it is written in. */
static bool is_other_form_of_key(const struct rw_matcher *m, struct rw_slice key)
{
    const struct rw_filter *f = m->filter;
    int64_t number, wanted;
    if (!rw_key_number(key, &number) || f->kind != RW_FILTER_TEXT || !rw_str_is(f->field, "_key"))
        return false;
    if (!rw_key_may_spell(f->text))
        return contains(m, rw_text_of(key));
    return f->text.n > 0 && rw_units_parse_int(f->text, &wanted) && wanted == number;
}

static enum rw_verdict test_as_written(const struct rw_matcher *m, struct rw_search_record *r)
{
    struct rw_line_written w;
    r->failed |= !rw_line_as_written(r->line, m->filter->order, &r->arena, &w);
    return test_value(m, w.text);
}

static enum rw_verdict test_leaf(const struct rw_matcher *m, struct rw_search_record *r,
                                 enum rw_search_extent extent)
{
    const struct rw_filter *f = m->filter;
    if (extent != RW_SAME_RECORD && !rw_search_record_tells(r, extent, f->field, f->label))
        return RW_VERDICT_MAYBE;
    if (f->field.n <= 0)
        return test_all_texts(m, r);
    if (f->order & RW_WRAPPERS_ALL && f->kind != RW_FILTER_COMPARE && rw_str_is(f->field, "_line"))
        return test_as_written(m, r);
    const struct rw_str value =
        f->label ? rw_search_record_label(r, f->field) : rw_search_record_get(r, f->field);
    if (value.n <= 0)
        return test_missing_field(m, r, extent);
    if (is_other_form_of_key(m, r->raw.key))
        return RW_VERDICT_YES;
    struct element_test t = {{r, .visit = test_element}, m, test_value(m, value)};
    if (t.verdict == RW_VERDICT_NO && f->in_arrays)
        rw_elements_of_value(&t.elements, value);
    return t.verdict;
}

static enum rw_verdict test_node(const struct rw_matcher *m, struct rw_search_record *r,
                                 enum rw_search_extent extent)
{
    const enum rw_filter_kind kind = m->filter->kind;
    if (kind > RW_FILTER_NOT)
        return test_leaf(m, r, extent);
    const enum rw_verdict decisive = kind == RW_FILTER_OR ? RW_VERDICT_YES : RW_VERDICT_NO;
    enum rw_verdict verdict = RW_VERDICT_YES - decisive;
    for (const struct rw_matcher *c = m->child; c && verdict != decisive; c = c->next) {
        const enum rw_verdict own = rw_matcher_test(c, r, extent);
        if (own == decisive || own == RW_VERDICT_MAYBE)
            verdict = own;
    }
    return kind == RW_FILTER_NOT ? RW_VERDICT_YES - verdict : verdict;
}

/*
 * Senders add the label "host" unasked, while a line means by it the machine that it talks to. So
 * either may pass. Other labels hide the line's field: their senders have chosen them, and queries
 * rely on `env:=prod` not finding a line of a test system that mentions env=prod.
 */
enum rw_verdict rw_matcher_test(const struct rw_matcher *m, struct rw_search_record *r,
                                enum rw_search_extent extent)
{
    const enum rw_verdict verdict = test_node(m, r, extent);
    if (verdict != RW_VERDICT_NO || !m->is_on_host)
        return verdict;
    if (extent != RW_SAME_RECORD)
        return r->may_hide_host ? RW_VERDICT_MAYBE : RW_VERDICT_NO;
    const struct rw_str own = rw_search_record_hidden_host(r);
    if (!own.p)
        return RW_VERDICT_NO;
    const size_t n_added = r->added.n;
    rw_search_record_put(r, RW_STR_LIT("host"), own);
    const enum rw_verdict of_line = test_node(m, r, extent);
    r->added.n = n_added;
    return of_line;
}
