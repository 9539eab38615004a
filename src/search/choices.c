/* The texts of a pattern lie behind the array that points to them. */
#include "search/choices.h"

#include <stdlib.h>
#include "base/mem.h"
#include "line/text.h"

static int by_bytes(const void *a, const void *b)
{
    return rw_text_compare(*(const struct rw_str *)a, *(const struct rw_str *)b);
}

/* 0: it is no list. */
static size_t count_texts(struct rw_str list)
{
    size_t n = 1;
    for (int32_t i = 0; i < list.n; i++) {
        if (list.p[i] == '\\' && i + 1 < list.n && !rw_text_is_word(list.p[i + 1]))
            i++;
        else if (strchr("\\^$.?*+()[]{}", list.p[i]))
            return 0;
        else
            n += list.p[i] == '|';
    }
    return n;
}

struct rw_choices *rw_choices_new(struct rw_str pattern)
{
    if (pattern.n >= 2 && pattern.p[0] == '(' && pattern.p[pattern.n - 1] == ')')
        pattern = (struct rw_str){pattern.p + 1, pattern.n - 2};
    const size_t n = count_texts(pattern);
    const size_t bytes = sizeof(struct rw_choices) + n * sizeof(struct rw_str) + (size_t)pattern.n;
    struct rw_choices *c = n ? rw_alloc(bytes) : NULL;
    if (!c)
        return NULL;
    char *to = (char *)(c->texts + n);
    *c = (struct rw_choices){.bytes = bytes};
    for (int32_t i = 0; c->n < n; i++) {
        const char *from = to;
        for (; i < pattern.n && pattern.p[i] != '|'; i++)
            *to++ = pattern.p[i += pattern.p[i] == '\\'];
        c->texts[c->n++] = rw_text_between(from, to);
    }
    qsort(c->texts, n, sizeof(*c->texts), by_bytes);
    return c;
}

size_t rw_choices_count(struct rw_unpack texts)
{
    size_t n = 0;
    for (; texts.n > 0; n++)
        rw_unpack_text(&texts);
    return n;
}

struct rw_choices *rw_choices_of_packed(struct rw_unpack texts)
{
    const size_t n = rw_choices_count(texts);
    const size_t bytes = sizeof(struct rw_choices) + n * sizeof(struct rw_str);
    struct rw_choices *c = rw_alloc(bytes);
    if (!c)
        return NULL;
    *c = (struct rw_choices){n, bytes};
    for (size_t i = 0; i < n; i++)
        c->texts[i] = rw_unpack_text(&texts);
    qsort(c->texts, n, sizeof(*c->texts), by_bytes);
    return c;
}

bool rw_choices_have(const struct rw_choices *c, struct rw_str text)
{
    return bsearch(&text, c->texts, c->n, sizeof(*c->texts), by_bytes) != NULL;
}
