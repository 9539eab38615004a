/* Which lines have a runtime's wrapper. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include "line/runtime.h"

static void expect(const char *line, unsigned wrappers, const char *text)
{
    struct rw_arena arena;
    struct rw_line_written w;
    rw_arena_init(&arena, 0);
    assert_true(rw_line_as_written(rw_str(line), wrappers, &arena, &w));
    assert_string_equal(rw_arena_cstr(&arena, w.text), text ? text : line);
    rw_arena_deinit(&arena);
}

static void wrappers_go_if_they_are_named(void **state)
{
    (void)state;
    expect("2026-01-01T00:00:00Z stdout F a", RW_WRAPPERS_OF_CONTAINERS, "a");
    expect("2026-01-01T00:00:00Z stdout F", RW_WRAPPERS_OF_CONTAINERS, "");
    expect("2026-01-01T00:00:00Z stdout F a", RW_WRAPPERS_OF_JOURNAL, NULL);
    expect("{\"log\":\"\\u003c\\r\\n\",\"stream\":\"stdout\",\"attrs\":{}}", RW_WRAPPERS_ALL, "<");
    expect("{\"MESSAGE\":[27,91,109,104,105],\"__CURSOR\":\"c\"}", RW_WRAPPERS_OF_JOURNAL, "hi");
    expect("{\"MESSAGE\":\"a\",\"__CURSOR\":\"c\"}", RW_WRAPPERS_OF_CONTAINERS, NULL);
}

static void documents_of_shippers_are_wrappers(void **state)
{
    (void)state;
    static const char *const documents[] = {
        "{\"log\":\"a\"}",
        "{\"log_file_path\": \"/var/log/app/a.log\", \"log\" : \"a\", \"host\": \"web1\"}",
        "{\"log\":\"a\",\"stream\":\"stdout\",\"kubernetes\":{}}",
        "{\"agent\":{},\"log\":{\"offset\":1},\"message\":\"2026-01-01T00:00:00Z stdout F a\"}",
        "{\"textPayload\":\"a\",\"severity\":\"ERROR\",\"resource\":{}}",
        "{\"message\":\"a\",\"_p\":\"F\"}",
        "{\"_p\" :\"F\",\"message\"\t:\"a\"}",
        "{\"message\":\"a\",\"user\":\"bob\",\"input\":{}}",
        "{\"short_message\":\"a\",\"_container_id\":\"1\"}",
        "{\"log\":\"{\\\"log\\\":\\\"a\\\\n\\\",\\\"stream\\\":\\\"stdout\\\"}\"}"};
    for (size_t i = 0; i < sizeof(documents) / sizeof(documents[0]); i++) {
        expect(documents[i], RW_WRAPPERS_OF_CONTAINERS, "a");
        expect(documents[i], RW_WRAPPERS_OF_JOURNAL, NULL);
    }
}

static void what_only_resembles_one_stays(void **state)
{
    (void)state;
    expect("", RW_WRAPPERS_ALL, NULL);
    expect("2026-01-01T00:00:00.123456789Z INFO a", RW_WRAPPERS_ALL, NULL);
    expect("{\"level\":\"info\",\"log\":\"a\"}", RW_WRAPPERS_ALL, NULL);
    expect("{\"message\":\"a\",\"user\":\"bob\"}", RW_WRAPPERS_ALL, NULL);
    expect("{\"log\":\"a\",\"msg\":\"b\",\"kubernetes\":{}}", RW_WRAPPERS_ALL, NULL);
    expect("{\"log\":[104,105]}", RW_WRAPPERS_ALL, NULL);
    expect("{\"log\":\"cut", RW_WRAPPERS_ALL, NULL);
    expect("{\"MESSAGE\":null,\"__CURSOR\":\"c\"}", RW_WRAPPERS_ALL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(wrappers_go_if_they_are_named),
                                       cmocka_unit_test(documents_of_shippers_are_wrappers),
                                       cmocka_unit_test(what_only_resembles_one_stays)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
