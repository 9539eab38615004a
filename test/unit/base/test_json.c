/* json.c: whole documents, escapes, numbers that read back, bytes that are no text. */
#include "unit.h"
#include <math.h>
#include "base/json.h"
#include "base/json_text.h"
#include "base/mem.h"

static void documents(void **state)
{
    (void)state;
    for (unsigned indent = 0; indent <= 2; indent += 2) {
        struct rw_buf b = {0};
        struct rw_json j;
        rw_json_init(&j, &b, indent);
        rw_json_object(&j, NULL);
        rw_json_array(&j, "a");
        rw_json_int(&j, NULL, -1);
        rw_json_uint(&j, NULL, UINT64_MAX);
        rw_json_bool(&j, NULL, true);
        rw_json_bool(&j, NULL, false);
        rw_json_null(&j, NULL);
        rw_json_object(&j, NULL);
        rw_json_end(&j);
        rw_json_array(&j, NULL);
        rw_json_end(&j);
        rw_json_end(&j);
        rw_json_cstr(&j, "b", NULL);
        rw_json_str(&j, "c", RW_STR_LIT("x"));
        rw_json_end(&j);
        assert_string_equal(
            rw_buf_cstr(&b),
            indent ? "{\n  \"a\": [\n    -1,\n    18446744073709551615,\n    true,\n    false,\n"
                     "    null,\n    {},\n    []\n  ],\n  \"b\": null,\n  \"c\": \"x\"\n}"
                   : "{\"a\":[-1,18446744073709551615,true,false,null,{},[]],\"b\":null,\"c\":"
                     "\"x\"}");
        rw_buf_deinit(&b);
    }
}

static void escapes(void **state)
{
    (void)state;
    static const char in[] = "q\" b\\ \n\r\t\b\f \x01\x1f\x7f \xc3\xa9 \xff\xfe \xe2\x82";
    struct rw_buf b = {0};
    struct rw_json j;
    rw_json_init(&j, &b, 0);
    rw_json_cstr(&j, NULL, in);
    assert_string_equal(rw_buf_cstr(&b),
                        "\"q\\\" b\\\\ \\n\\r\\t\\b\\f \\u0001\\u001f\\u007f \xc3\xa9 "
                        "\xef\xbf\xbd\xef\xbf\xbd \xef\xbf\xbd\xef\xbf\xbd\"");
    rw_buf_deinit(&b);
}

/* Every piece, repeated, at every position of a text that is longer than the escaper's steps. */
static void escapes_at_any_position(void **state)
{
    (void)state;
    static const struct {
        const char *stored, *written;
    } pieces[] = {{"\"", "\\\""},
                  {"\\", "\\\\"},
                  {"\n", "\\n"},
                  {"\v", "\\u000b"},
                  {"\x7f", "\\u007f"},
                  {"\xe2\x82\xac", "\xe2\x82\xac"},
                  {"\xf0\x9f\x98\x80", "\xf0\x9f\x98\x80"},
                  {"\xff", "\xef\xbf\xbd"},
                  {"\xe2\x82", "\xef\xbf\xbd\xef\xbf\xbd"}};
    static const int repeats[] = {1, 7, 150}, behind[] = {0, 1, 15, 16, 17, 33};
    for (size_t k = 0; k < RW_COUNT(pieces) * RW_COUNT(repeats) * RW_COUNT(behind); k++)
        for (int before = 0; before < 140; before++) {
            const size_t piece = k % RW_COUNT(pieces), rest = k / RW_COUNT(pieces);
            struct rw_buf in = {0}, wanted = {0}, got = {0};
            rw_buf_printf(&in, "%*s", before, "");
            rw_buf_printf(&wanted, "\"%*s", before, "");
            for (int i = 0; i < repeats[rest % RW_COUNT(repeats)]; i++) {
                rw_buf_add_str(&in, pieces[piece].stored);
                rw_buf_add_str(&wanted, pieces[piece].written);
            }
            rw_buf_printf(&in, "%*s", behind[rest / RW_COUNT(repeats)], "");
            rw_buf_printf(&wanted, "%*s\"", behind[rest / RW_COUNT(repeats)], "");
            uint8_t *exact = memcpy(rw_alloc(in.n), in.p, in.n); /* a sanitizer sees a long read */
            assert_int_equal(rw_json_add_string(&got, exact, in.n),
                             !strstr(pieces[piece].written, "\xef\xbf\xbd"));
            assert_true(got.n < got.cap);
            assert_string_equal(rw_buf_cstr(&got), rw_buf_cstr(&wanted));
            rw_free(exact);
            rw_buf_deinit(&in);
            rw_buf_deinit(&wanted);
            rw_buf_deinit(&got);
        }
}

static void numbers(void **state)
{
    (void)state;
    static const double values[] = {0,   -0.5,  0.1, 1e300, 5e-324, 1.0 / 3, 123456789012345678.0,
                                    1e6, 1.5e-7};
    struct rw_buf b = {0};
    struct rw_json j;
    for (size_t i = 0; i < RW_COUNT(values); i++) {
        rw_buf_clear(&b);
        rw_json_init(&j, &b, 0);
        rw_json_double(&j, NULL, values[i]);
        assert_true(strtod(rw_buf_cstr(&b), NULL) == values[i]);
    }
    rw_buf_clear(&b);
    rw_json_init(&j, &b, 0);
    rw_json_array(&j, NULL);
    rw_json_int(&j, NULL, INT64_MIN);
    rw_json_int(&j, NULL, 0);
    rw_json_double(&j, NULL, 0.1);
    rw_json_double(&j, NULL, (double)NAN);
    rw_json_double(&j, NULL, (double)-INFINITY);
    rw_json_end(&j);
    assert_string_equal(rw_buf_cstr(&b), "[-9223372036854775808,0,0.1,null,null]");
    rw_buf_deinit(&b);
}

static void message_bytes(void **state)
{
    (void)state;
    struct rw_buf b = {0};
    struct rw_json j;
    rw_json_init(&j, &b, 0);
    rw_json_array(&j, NULL);
    rw_json_bytes(&j, NULL, (struct rw_slice){NULL, 0});
    rw_json_bytes(&j, NULL, text(""));
    rw_json_bytes(&j, NULL, text("caf\xc3\xa9"));
    rw_json_bytes(&j, NULL, rw_slice("a\0b", 3));
    rw_json_bytes(&j, NULL, rw_slice("\xff\x00\xfe", 3));
    rw_json_int(&j, NULL, 1);
    rw_json_end(&j);
    assert_string_equal(rw_buf_cstr(&b),
                        "[null,\"\",\"caf\xc3\xa9\",\"a\\u0000b\",{\"base64\":\"/wD+\"},1]");
    rw_buf_deinit(&b);
}

static void memory_runs_out(void **state)
{
    (void)state;
    for (uint64_t fail = 1; fail < 4; fail++) {
        struct rw_buf b = {0};
        struct rw_json j;
        rw_mem_fail_at(fail, 1);
        rw_json_init(&j, &b, 1);
        rw_json_array(&j, NULL);
        for (int i = 0; i < 200; i++)
            rw_json_cstr(&j, NULL, "text");
        rw_json_end(&j);
        rw_mem_fail_at(0, 0);
        assert_true(b.failed);
        rw_buf_deinit(&b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(documents),       cmocka_unit_test(escapes),
        cmocka_unit_test(numbers),         cmocka_unit_test(message_bytes),
        cmocka_unit_test(memory_runs_out), cmocka_unit_test(escapes_at_any_position),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
