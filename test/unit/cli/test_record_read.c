/* Records out of JSON: exact numbers, null and empty, bytes that are no text, and what is
 * refused. */
#include "test_support.h"
#include "cli/record/record_json.h"

static struct rw_buf scratch;
static struct rw_record_header headers[2];
static struct rw_err err;

static int read_line(const char *text, struct rw_record_line *line)
{
    rw_buf_clear(&scratch);
    *line = (struct rw_record_line){.headers = headers, .headers_max = RW_COUNT(headers)};
    return rw_record_json_read(rw_str(text), &scratch, line, &err);
}

static int teardown(void **state)
{
    (void)state;
    rw_buf_deinit(&scratch);
    return 0;
}

static void expect(struct rw_slice v, const char *bytes, size_t n)
{
    assert_non_null(v.p);
    assert_int_equal(v.n, n);
    assert_memory_equal(v.p, bytes, n);
}

static void all_members(void **state)
{
    (void)state;
    struct rw_record_line r;
    assert_int_equal(read_line(" { \"offset\" : 7, \"key\":{\"base64\":\"\\/wD+\"} ,"
                               "\"value\":\"a\\u0000\\u00e9\\ud83d\\ude00\\n\","
                               "\"headers\":[{\"key\":\"h\",\"value\":null},{\"value\":\"\","
                               "\"key\":\"\"}],\"timestamp\":-9223372036854775808,"
                               "\"deep\":[[{\"x\":[\"]\"]}],false]}\r",
                               &r),
                     RW_OK);
    expect(r.key, "\xff\x00\xfe", 3);
    expect(r.value, "a\0\xc3\xa9\xf0\x9f\x98\x80\n", 9);
    assert_true(r.has_timestamp && r.timestamp == INT64_MIN);
    assert_int_equal(r.n_headers, 2);
    assert_true(rw_str_is(headers[0].key, "h"));
    assert_null(headers[0].value.p);
    assert_int_equal(headers[1].key.n, 0);
    assert_true(rw_str_is(r.unknown, "deep"));
    expect(headers[1].value, "", 0);
}

static void null_is_not_empty(void **state)
{
    (void)state;
    struct rw_record_line r;
    assert_int_equal(read_line("{\"key\":null,\"value\":\"\"}", &r), RW_OK);
    assert_null(r.key.p);
    expect(r.value, "", 0);
    assert_false(r.has_timestamp);
    assert_int_equal(read_line("{\"value\":null}", &r), RW_OK);
    assert_null(r.value.p);
    assert_int_equal(read_line("{\"value\":{\"base64\":\"\"}}", &r), RW_OK);
    expect(r.value, "", 0);
}

/* Several records in one buffer: what was read first stays where it is when there was room. */
static void views_stay(void **state)
{
    (void)state;
    struct rw_record_line a = {.headers = headers}, b = a;
    rw_buf_clear(&scratch);
    assert_non_null(rw_buf_reserve(&scratch, 1000));
    struct rw_str text = rw_str("{\"value\":\"first\"}");
    assert_int_equal(rw_record_json_read(text, &scratch, &a, &err), RW_OK);
    assert_int_equal(rw_record_json_read(rw_str("{\"value\":\"second\"}"), &scratch, &b, &err),
                     RW_OK);
    expect(a.value, "first", 5);
    expect(b.value, "second", 6);
}

/* `kcat -C -J`: other names, headers in turn, and bytes that are no text as they are. */
static void of_kcat(void **state)
{
    (void)state;
    struct rw_record_line r;
    assert_int_equal(
        read_line("{\"topic\":\"t\",\"partition\":0,\"offset\":1,\"tstype\":\"create\",\"ts\":"
                  "1797637301074,"
                  "\"broker\":1,\"headers\":[\"n\",null,\"b\",\"\xff\\u0000\"],\"key\":null,"
                  "\"payload\":\"\xff\xfe\\u0001\x7f/\\\"\"}",
                  &r),
        RW_OK);
    assert_null(r.key.p);
    expect(r.value, "\xff\xfe\x01\x7f/\"", 6);
    assert_true(r.has_timestamp && r.timestamp == 1797637301074);
    assert_int_equal(r.n_headers, 2);
    assert_true(rw_str_is(headers[0].key, "n") && rw_str_is(headers[1].key, "b"));
    assert_null(headers[0].value.p);
    expect(headers[1].value, "\xff\0", 2);
    assert_int_equal(read_line("{\"key\":\"k\",\"payload\":null}", &r), RW_OK);
    assert_null(r.value.p);
}

static void lines_as_they_come(void **state)
{
    (void)state;
    struct rw_record_line r;
    assert_int_equal(read_line("\xef\xbb\xbf{\"value\":\"x\"}\r", &r), RW_OK);
    expect(r.value, "x", 1);
    static const char *const blank[] = {"", "\r", " \t ", "\xef\xbb\xbf\r"};
    for (size_t i = 0; i < RW_COUNT(blank); i++)
        assert_int_equal(read_line(blank[i], &r), RW_E_NOT_FOUND);
}

/* A record without a value deletes its key: it is never what is left when something else was
 * written. */
static void no_record(void **state)
{
    (void)state;
    static const struct {
        const char *line, *words;
    } lines[] = {
        {"{}", "there is no \"value\""},
        {"{\"key\":\"k\"}", "there is no \"value\""},
        {"{\"msg\":\"x\"}", "there is no \"value\" field; found \"msg\" instead"},
        {"{\"key\":\"k\",\"valeu\":\"x\"}",
         "\"valeu\" is not a record field: did you mean \"value\"?"},
        {"{\"key\":\"k\",\"VALUE\":\"x\"}",
         "\"VALUE\" is not a record field: did you mean \"value\"?"},
        {"{\"value_size\":3}", "found \"value_size\""},
        {"{\"kye\":\"k\",\"value\":\"x\"}", "\"kye\" is not a record field: did you mean \"key\"?"},
        {"{\"a\":1,\"header\":[],\"value\":\"x\"}", "did you mean \"headers\"?"},
        {"{\"payload\":null,\"payload_error\":\"no schema\"}", "could not decode"},
        {"{\"value\":\"x\",\"value\":\"y\"}", "given twice"},
        {"{\"value\":\"x\",\"payload\":null}", "given twice"},
        {"{\"value\":{\"a\":1}}", "tojson"},
        {"{\"value\":[1]}", "tojson"},
        {"{\"value\":1}", "character 10: expected a string"},
        {"{\"value\":\"x\",\"headers\":[\"a\"]}", "without a value"},
        {"{\"value\":\"x\",\"headers\":[{\"key\":\"a\"}]}", "a header must be"},
        {"{\"value\":\"x\",\"headers\":[{\"key\":\"a\",\"vlue\":\"\"}]}", "a header must be"},
        {"[{\"value\":\"x\"}]", "jq -c '.[]'"},
        {"{", "jq -c ."},
        {"{\"value\":", "jq -c ."},
        {"\"value\"", "an object was expected"},
    };
    struct rw_record_line r;
    for (size_t i = 0; i < RW_COUNT(lines); i++) {
        err = (struct rw_err){0};
        if (read_line(lines[i].line, &r) != RW_E_INVAL || !strstr(err.text, lines[i].words))
            fail_msg("%s: %s", lines[i].line, err.text);
    }
}

static void refused(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "[]",
        "{\"key\"}",
        "{\"key\":}",
        "{\"key\":1}",
        "{\"key\":\"x\"}}",
        "{\"key\":\"\x01\"}",
        "{\"key\":\"\\x\"}",
        "{\"key\":\"\\u12g4\"}",
        "{\"key\":\"\\ud800\"}",
        "{\"key\":\"\\ud800\\u0041\"}",
        "{\"key\":\"\xff\"}",
        "{\"key\":{}}",
        "{\"key\":{\"base64\":\"a\"}}",
        "{\"key\":{\"hex\":\"00\"}}",
        "{\"timestamp\":1.5}",
        "{\"timestamp\":\"1\"}",
        "{\"timestamp\":9223372036854775808}",
        "{\"headers\":{}}",
        "{\"headers\":[{}]}",
        "{\"headers\":[{\"key\":\"1\"},{\"key\":\"2\"},{\"key\":\"3\"}]}",
        "{\"x\":1,}",
        "{\"x\":[1}",
        "{} {}"};
    struct rw_record_line r;
    for (size_t i = 0; i < RW_COUNT(bad); i++) {
        err = (struct rw_err){0};
        if (read_line(bad[i], &r) != RW_E_INVAL || !strstr(err.text, "character "))
            fail_msg("%s: %s", bad[i], err.text);
    }
    char deep[200] = "{\"x\":";
    memset(deep + 5, '[', 100);
    deep[105] = '}';
    assert_int_equal(read_line(deep, &r), RW_E_INVAL);
    assert_non_null(strstr(err.text, "too deeply"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(all_members, teardown),
        cmocka_unit_test_teardown(null_is_not_empty, teardown),
        cmocka_unit_test_teardown(views_stay, teardown),
        cmocka_unit_test_teardown(of_kcat, teardown),
        cmocka_unit_test_teardown(lines_as_they_come, teardown),
        cmocka_unit_test_teardown(no_record, teardown),
        cmocka_unit_test_teardown(refused, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
