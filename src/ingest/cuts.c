/* See cuts.h. */
#include "ingest/cuts.h"

#include "base/mem.h"
#include "line/nested.h"
#include "line/text.h"

/* ---- a last piece whose first is not known ---- */

/* The comma of the first `,"name":`, or the first object. Only these are surely outside of a
 * string. NULL: there is neither. */
static const char *first_foothold(struct rw_str text)
{
    const char *object = rw_line_find_object(text), *end = object ? object : text.p + text.n;
    for (const char *p = text.p; (p = memchr(p, ',', (size_t)(end - p))); p++) {
        const char *quote = p + 1 + (p + 1 < end && p[1] == ' ');
        if (end - quote < 4 || *quote != '"')
            continue;
        quote = memchr(quote + 1, '"', (size_t)(end - quote - 2));
        if (quote && quote[1] == ':')
            return p;
    }
    return object;
}

/* As in up{job="a"} or User{roles: {"admin":true}}. Before a quote without a partner, the brace is
 * inside a string that was cut. */
static bool opens_own_brace(const char *p, const char *end)
{
    bool has_brace = false, is_odd = false;
    for (; p < end; p += *p == '\\' && p + 1 < end ? 2 : 1) {
        has_brace |= *p == '{' && !is_odd;
        is_odd ^= *p == '"';
    }
    return has_brace && !is_odd;
}

/* `CRET"}` or `d": 1234}`, but no sentence, nor the brace that ends indented JSON. */
static bool is_last_member(struct rw_str text)
{
    int32_t n = text.n;
    while (n > 0 && rw_text_is_among(text.p[n - 1], "}]"))
        n--;
    return n > 0 && (memchr(text.p, '"', (size_t)n) || !memchr(text.p, ' ', (size_t)n));
}

/* Whether every string and bracket that opens in the text closes in it. */
static bool closes_all(const char *p, const char *end)
{
    bool is_in_string = false;
    size_t depth = 0;
    for (; p < end; p += is_in_string && *p == '\\' && p + 1 < end ? 2 : 1)
        if (*p == '"')
            is_in_string = !is_in_string;
        else if (!is_in_string && rw_text_is_among(*p, "{["))
            depth++;
        else if (!is_in_string && rw_text_is_among(*p, "}]") && depth > 0)
            depth--;
    return !is_in_string && depth == 0;
}

bool rw_ingest_is_json_tail(struct rw_str text)
{
    if (text.n < 2 || text.p[text.n - 1] != '}')
        return false;
    const char *first = first_foothold(text), *last = text.p + text.n - 1;
    if (opens_own_brace(text.p, first ? first : last))
        return false;
    return first ? closes_all(first, last) : is_last_member(text);
}

/* ---- from request to request ---- */

static void remove_entry(struct rw_ingest_cuts *cuts, size_t i)
{
    memmove(&cuts->at[i], &cuts->at[i + 1], (--cuts->n - i) * sizeof(cuts->at[0]));
}

static void forget(struct rw_ingest_cuts *cuts, uint64_t stream)
{
    for (size_t i = cuts->n; i-- > 0;)
        if (cuts->at[i].stream == stream)
            remove_entry(cuts, i);
}

bool rw_ingest_cuts_take(struct rw_ingest_cuts *cuts, uint64_t stream)
{
    for (struct rw_ingest_cuts_entry *e = cuts->at; e < cuts->at + cuts->n; e++)
        if (e->stream == stream && !e->is_over) {
            e->is_changed = e->is_over = true;
            return true;
        }
    return false;
}

void rw_ingest_cuts_put(struct rw_ingest_cuts *cuts, uint64_t stream)
{
    forget(cuts, stream);
    if (cuts->n == RW_INGEST_CUTS_MAX)
        remove_entry(cuts, 0);
    cuts->at[cuts->n++] = (struct rw_ingest_cuts_entry){stream, .is_changed = true};
}

struct rw_ingest_cuts *rw_ingest_cuts_copy(const struct rw_ingest_cuts *cuts)
{
    struct rw_ingest_cuts *copy = rw_alloc(sizeof(*copy));
    if (!copy)
        return NULL;
    for (copy->n = 0; copy->n < cuts->n; copy->n++) {
        copy->at[copy->n] = cuts->at[copy->n];
        copy->at[copy->n].is_changed = false;
    }
    return copy;
}

void rw_ingest_cuts_merge(struct rw_ingest_cuts *cuts, const struct rw_ingest_cuts *copy)
{
    for (const struct rw_ingest_cuts_entry *e = copy->at; e < copy->at + copy->n; e++)
        if (e->is_over)
            forget(cuts, e->stream);
        else if (e->is_changed)
            rw_ingest_cuts_put(cuts, e->stream);
}
