/* The names that logrotate, Docker, the kubelet and logging libraries give to rotated files. */
#include "collect/names.h"

#include <stdio.h>
#include "base/assert.h"
#include "line/text.h"

enum { DATE_DIGITS = 8, COUNTER_DIGITS_MAX = 4 };

static bool ends_with(struct rw_str text, const char *end)
{
    const int32_t n = (int32_t)strlen(end);
    return text.n > n && !memcmp(text.p + text.n - n, end, (size_t)n);
}

struct rw_str rw_collect_unpacked_name(struct rw_str name)
{
    static const char *const endings[] = {".gz", ".zst", ".xz", ".bz2", ".lz4"};
    for (size_t i = 0; i < RW_COUNT(endings); i++)
        if (ends_with(name, endings[i]))
            return (struct rw_str){name.p, name.n - (int32_t)strlen(endings[i])};
    return name;
}

static bool is_separator(char c)
{
    return c == '.' || c == '-' || c == '_';
}

/* Where the numbers begin that the name ends with; name.n if there are none. */
static int32_t start_of_numbers(struct rw_str name)
{
    int32_t at = name.n;
    while (at > 1 && (rw_text_is_digit(name.p[at - 1]) || is_separator(name.p[at - 1]) ||
                      rw_text_is_among(name.p[at - 1], "T:Z")))
        at--;
    return at;
}

static int digits_in(const char *p, const char *end)
{
    int n = 0;
    for (; p < end; p++)
        n += rw_text_is_digit(*p);
    return n;
}

/* Before an extension, worker-1.log is a log of its own; worker.1.log and a date are not. */
static int cut_numbers(struct rw_str stem, struct rw_str extension, int n,
                       char names[RW_COLLECT_ORIGINS][RW_COLLECT_NAME])
{
    for (int32_t at = start_of_numbers(stem); at + 1 < stem.n && n < RW_COLLECT_ORIGINS; at++) {
        const char *p = stem.p + at;
        if (is_separator(*p) && rw_text_is_digit(p[1]) &&
            (extension.n == 0 || *p == '.' || digits_in(p, stem.p + stem.n) >= DATE_DIGITS))
            snprintf(names[n++], RW_COLLECT_NAME, "%.*s%.*s", at, stem.p, extension.n, extension.p);
    }
    return n;
}

int rw_collect_origins(struct rw_str name, char ret_names[RW_COLLECT_ORIGINS][RW_COLLECT_NAME])
{
    const struct rw_str plain = rw_collect_unpacked_name(name);
    const char *end = plain.p + plain.n;
    const char *dot = plain.n > 1 ? memrchr(plain.p + 1, '.', (size_t)plain.n - 1) : NULL;
    /* logrotate's name for a file that the program has made before `create` could. */
    if (dot && ends_with(plain, ".backup"))
        return cut_numbers(rw_text_between(plain.p, dot), RW_STR_LIT(""), 0, ret_names);
    if (dot && ends_with(plain, ".old")) {
        snprintf(ret_names[0], RW_COLLECT_NAME, "%.*s", (int)(dot - plain.p), plain.p);
        return 1;
    }
    const int n = cut_numbers(plain, RW_STR_LIT(""), 0, ret_names);
    return n > 0 || !dot ? n
                         : cut_numbers(rw_text_between(plain.p, dot), rw_text_between(dot, end), 0,
                                       ret_names);
}

bool rw_collect_is_rotated_name(struct rw_str log, struct rw_str name)
{
    char origins[RW_COLLECT_ORIGINS][RW_COLLECT_NAME];
    for (int i = rw_collect_origins(name, origins); i-- > 0;)
        if (rw_str_is(log, origins[i]))
            return true;
    return false;
}

bool rw_collect_is_related(struct rw_str log, struct rw_str name)
{
    const char *dot = log.n > 1 ? memrchr(log.p + 1, '.', (size_t)log.n - 1) : NULL;
    const int32_t stem = dot ? (int32_t)(dot - log.p) : log.n;
    return name.n >= stem && !memcmp(name.p, log.p, (size_t)stem) &&
           (name.n == stem || is_separator(name.p[stem]));
}

bool rw_collect_differ_in_digits(struct rw_str a, struct rw_str b)
{
    for (int32_t i = 0, k = 0;; i++, k++) {
        while (i < a.n && rw_text_is_digit(a.p[i]))
            i++;
        while (k < b.n && rw_text_is_digit(b.p[k]))
            k++;
        if (i == a.n || k == b.n || a.p[i] != b.p[k])
            return i == a.n && k == b.n;
    }
}

/* Counters grow with age, and dates shrink. */
int rw_collect_compare_age(struct rw_str a, struct rw_str b)
{
    int32_t at = 0;
    while (at < a.n && at < b.n && a.p[at] == b.p[at])
        at++;
    const int digits_a = digits_in(a.p + at, a.p + a.n), digits_b = digits_in(b.p + at, b.p + b.n);
    const int order = digits_a != digits_b ? digits_a - digits_b : rw_text_compare(a, b);
    int shared = 0;
    while (at > 0 && (rw_text_is_digit(a.p[at - 1]) || a.p[at - 1] == '-'))
        shared += rw_text_is_digit(a.p[--at]);
    return shared + digits_a <= COUNTER_DIGITS_MAX ? -order : order;
}

struct rw_str rw_collect_folder_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return rw_text_between(path, slash ? slash : path);
}

struct rw_str rw_collect_name_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return rw_str(slash ? slash + 1 : path);
}
