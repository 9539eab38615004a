/* See reader.h. */
#include "cli/declared/reader.h"

#include <stdarg.h>
#include <stdio.h>
#include "base/trim.h"

void rw_declared_reject(struct rw_declared_reader *r, int line, const char *format, ...)
{
    char words[sizeof(r->err.text)];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(words, sizeof(words), format, args);
    va_end(args);
    if (!r->err.code)
        rw_err_set(&r->err, RW_E_INVAL, "line %d: %s", line, words);
}

struct rw_str rw_declared_text(struct rw_declared_reader *r, const struct rw_yaml *map,
                               const char *key)
{
    const struct rw_yaml *value = rw_yaml_get(map, rw_str(key));
    if (value && value->kind != RW_YAML_TEXT)
        rw_declared_reject(r, value->line, "%.100s needs a single value", key);
    else if (value && value->text.n > INT16_MAX)
        rw_declared_reject(r, value->line, "%.100s is longer than %d bytes", key, INT16_MAX);
    else if (value)
        return value->text;
    return RW_STR_NULL;
}

void rw_declared_check_keys(struct rw_declared_reader *r, const struct rw_yaml *map,
                            const char *what, const char *keys)
{
    for (const struct rw_yaml_item *item = map->first; item; item = item->next) {
        bool is_known = false;
        for (struct rw_str rest = rw_str(keys); rest.n > 0;)
            is_known |= rw_str_eq(rw_trim(rw_text_cut(&rest, ','), " "), item->key);
        if (!is_known)
            rw_declared_reject(r, item->line, "unknown key '%.100s': %s has %s", item->key.p, what,
                               keys);
    }
}
