/* See json_address.h. */
#include "serde/json_address.h"

#include "base/mem.h"
#include "base/text.h"
#include "serde/number.h"

/* With its colon; 0 if there is none. */
static int32_t scheme_length(struct rw_str address)
{
    for (int32_t i = 0; i < address.n && address.p[i] != '/'; i++)
        if (address.p[i] == ':')
            return i + 1;
    return 0;
}

static int32_t path_start(struct rw_str address)
{
    int32_t at = scheme_length(address);
    if (rw_text_begins((struct rw_str){address.p + at, address.n - at}, "//"))
        for (at += 2; at < address.n && address.p[at] != '/';)
            at++;
    return at;
}

struct rw_str rw_json_address_resolve(struct rw_arena *arena, struct rw_str base,
                                      struct rw_str relative)
{
    if (relative.n == 0 || scheme_length(relative))
        return relative.n ? relative : base;
    char *text = rw_arena_alloc(arena, (size_t)base.n + (size_t)relative.n + 1);
    if (!text)
        return RW_STR_NULL;
    const int32_t root = path_start(base);
    int32_t n = rw_text_begins(relative, "//") ? scheme_length(base)
                : relative.p[0] == '/'         ? root
                                               : base.n;
    memcpy(text, base.p, (size_t)n);
    while (n > root && text[n - 1] != '/')
        n--;
    if (n == root && root > scheme_length(base) && relative.p[0] != '/')
        text[n++] = '/';
    while (relative.n >= 0) {
        const struct rw_str step = rw_text_cut(&relative, '/');
        if (rw_str_is(step, "..") && n > root + 1) {
            for (n--; n > root && text[n - 1] != '/';)
                n--;
        } else if (!rw_str_is(step, ".")) {
            memcpy(text + n, step.p, (size_t)step.n);
            n += step.n;
            if (relative.n >= 0)
                text[n++] = '/';
        }
    }
    return (struct rw_str){text, n};
}

int rw_json_address_step(struct rw_str *pointer, const struct rw_tree **at)
{
    const struct rw_str step = rw_text_cut(pointer, '/');
    char *plain = rw_alloc((size_t)step.n + 1);
    struct rw_str name = {plain, 0};
    uint64_t index;
    if (!plain)
        return RW_E_NOMEM;
    for (const char *p = step.p, *end = p + step.n; p < end; p++) {
        const int64_t byte = *p == '%' ? rw_text_hex(p + 1, end, 2) : -1;
        if (*p == '~' && p + 1 < end && (p[1] == '0' || p[1] == '1'))
            plain[name.n++] = *++p == '0' ? '~' : '/';
        else
            plain[name.n++] = (char)(byte < 0 ? *p : byte);
        p += byte < 0 ? 0 : 2;
    }
    if ((*at)->kind == RW_JSON_ARRAY && rw_json_is_number(name) && rw_number_to_uint(name, &index))
        *at = index < (*at)->n ? &(*at)->items[index] : NULL;
    else
        *at = rw_tree_find(*at, name);
    rw_free(plain);
    return *at ? RW_OK : RW_E_NOT_FOUND;
}
