/* The sieve must never hold back a text that its pattern matches. */
#include "unit.h"

#include "base/assert.h"
#include "mask/masks_private.h"

static uint32_t below(uint64_t *seed, size_t n)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)((*seed >> 33) % n);
}

static void add_pattern(uint64_t *seed, int depth, struct rw_buf *out)
{
    static const char *const atoms[] = {"a",    "b",     "A",      "1",    "-",   "\\.",
                                        "é",    ".",     "\\d",    "\\W",  "\\s", "[ab]",
                                        "[^a]", "[A-b]", "[\\d-]", "[]é]", "ab",  "b1"};
    static const char *const marks[] = {"\\b", "^", "$", "(?i)", "\\K", "(?<=a)", "(?!b)", "|"};
    static const char *const groups[] = {"(", "(?:", "(?i:", "(?>", "(?=", "(?<n>"};
    static const char *const repeats[] = {"",  "",    "",      "",     "?", "*",
                                          "+", "{2}", "{1,3}", "{2,}", "+?"};
    for (uint32_t n = 1 + below(seed, 4); n > 0; n--) {
        if (below(seed, 6) == 0) {
            rw_buf_add_str(out, marks[below(seed, RW_COUNT(marks))]);
            continue;
        }
        if (depth < 2 && below(seed, 5) == 0) {
            rw_buf_add_str(out, groups[below(seed, RW_COUNT(groups))]);
            add_pattern(seed, depth + 1, out);
            rw_buf_add_u8(out, ')');
        } else {
            rw_buf_add_str(out, atoms[below(seed, RW_COUNT(atoms))]);
        }
        rw_buf_add_str(out, repeats[below(seed, RW_COUNT(repeats))]);
    }
}

/* A few letters anywhere in a text of any length, so that each edge of a block is met. */
static struct rw_str make_text(uint64_t *seed, struct rw_buf *out)
{
    static const char *const letters[] = {"a", "b", "a", "b", "A", "B",
                                          "1", "-", ".", " ", "é", "]"};
    rw_buf_clear(out);
    for (int part = 0; part < 3; part++)
        for (uint32_t n = part == 1 ? 1 + below(seed, 8) : below(seed, 2) * below(seed, 70); n > 0;
             n--)
            rw_buf_add_str(out, part == 1 ? letters[below(seed, RW_COUNT(letters))] : "z");
    return (struct rw_str){(const char *)out->p, (int32_t)out->n};
}

static void test_no_match_is_held_back(void **state)
{
    enum { PATTERNS = 14 }; /* some share a bucket, and some a second table */
    struct rw_buf patterns = {0}, bytes = {0};
    uint64_t seed = 1;
    int matched = 0, held_back = 0;
    (void)state;
    for (int round = 0; round < 1000; round++) {
        struct rw_pattern_runner runner = {0};
        struct rw_masks *m;
        struct rw_str match;
        rw_buf_clear(&patterns);
        const int n_patterns = round % 8 ? 1 : PATTERNS;
        for (int i = 0; i < n_patterns; i++) {
            add_pattern(&seed, 0, &patterns);
            rw_buf_add_u8(&patterns, '\n');
        }
        if (rw_masks_new(RW_STR_NULL, rw_str(rw_buf_cstr(&patterns)), &m, NULL))
            continue; /* \K in a lookahead */
        for (int n = 0; n < 100; n++) {
            const struct rw_str text = make_text(&seed, &bytes);
            const struct rw_sifted found = rw_masks_sift(m, text);
            for (int i = 0; i < n_patterns; i++) {
                const bool passes = found.tags >> i & 1;
                held_back += !passes;
                matched += passes;
                runner.credit = 100000;
                if (rw_pattern_find(&m->patterns[i], &runner, text, 0, &match) == 1 &&
                    (!passes || match.p < text.p + found.from))
                    fail_msg("pattern %d of\n%s\nin %.*s", i + 1, patterns.p, text.n, text.p);
            }
        }
        rw_pattern_runner_deinit(&runner);
        rw_masks_release(m);
    }
    assert_true(matched > 20000 && held_back > 20000);
    rw_buf_deinit(&patterns);
    rw_buf_deinit(&bytes);
}

static void test_plain_lines_meet_no_pattern(void **state)
{
    struct unit u;
    (void)state;
    unit_begin(&u, "password,api_key",
               "[\\w.+-]+@[\\w-]+\\.[\\w.]+\n\\b(?:\\d[ -]?){13,16}\\b\n(?<=Bearer )\\S+\n"
               "AKIA[0-9A-Z]{16}|gh[po]_\\w{36}");
    assert_int_equal(
        rw_masks_sift(u.masks, rw_str("{\"@timestamp\":\"2026-11-23T06:32:30.123456Z\","
                                      "\"log\":\"\\\"GET /api\\\" 50% done\\n\"}"))
            .tags,
        0);
    unit_end(&u);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_match_is_held_back),
        cmocka_unit_test(test_plain_lines_meet_no_pattern),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
