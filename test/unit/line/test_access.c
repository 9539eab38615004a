/* Access logs. */
#include "unit.h"

#define AT   "[23/Nov/2026:06:32:30 +0000] "
#define TIME "time:s=23/Nov/2026:06:32:30 +0000 "

static void test_forms(void **state)
{
    (void)state;
    unit_parses(RW_LINE_ACCESS,
                "::1 - bob " AT "\"GET /a?b=1 HTTP/1.1\" 503 12 \"-\" \"x \\\"y\\\"\" rt=0.5",
                "ip:s=::1 user:s=bob " TIME
                "method:s=GET path:s=/a query:s=b=1 protocol:s=HTTP/1.1 "
                "status:n=503 bytes:n=12 user_agent:s=x \\\"y\\\" rt:n=0.5");
    unit_parses(RW_LINE_ACCESS, "shop:443 10.0.0.1, 10.0.0.2 - - " AT "\"GET /\" 304 -",
                "host:s=shop:443 ip:s=10.0.0.1 " TIME "method:s=GET path:s=/ status:n=304");
    unit_parses(RW_LINE_ACCESS, "10.0.0.1 - - " AT "\"\\x16\\x03\" 400 0",
                "ip:s=10.0.0.1 " TIME "request:s=\\x16\\x03 status:n=400 bytes:n=0");
    unit_refuses(RW_LINE_ACCESS, "[main] \"GET /\" 200",
                 "expected [TIME] \"REQUEST\" STATUS of an access log");
}

static void test_found_in_text(void **state)
{
    (void)state;
    assert_true(unit_finds("10.0.0.1 - - " AT "\"GET /ERROR HTTP/1.1\" 200 1", "status", "200"));
    assert_false(unit_finds("10.0.0.1 - - " AT "\"GET /ERROR HTTP/1.1\" 200 1", "level", "ERROR"));
    assert_true(unit_finds("{\"log\":\"10.0.0.1 - - " AT "\\\"GET / HTTP/1.1\\\" 500 1\\n\"}",
                           "bytes", "1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_forms),
                                       cmocka_unit_test(test_found_in_text)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
