/* Zones, from a file that is made here: one listed change, then a rule. */
#include "line/zone.h"
#include "unit.h"

static void put_header(struct rw_buf *out, uint32_t times, uint32_t kinds)
{
    static const uint8_t zeros[27];
    rw_buf_add_str(out, "TZif2");
    rw_buf_add(out, zeros, sizeof(zeros));
    rw_buf_add_be32(out, times);
    rw_buf_add_be32(out, kinds);
    rw_buf_add_be32(out, 0);
}

static int read_zone(const void *rule, const char *name, struct rw_buf *out)
{
    if (strcmp(name, "Some/Where") != 0)
        return RW_E_NOT_FOUND;
    put_header(out, 0, 1);
    rw_buf_add(out, "\0\0\0\0\0\0", 6);
    put_header(out, 1, 2);
    rw_buf_add_be64(out, 1000000);
    rw_buf_add(out,
               "\1"
               "\0\0\0\x3c\0\0"
               "\0\0\x0e\x10\0\0",
               13);
    rw_buf_printf(out, "\n%s\n", (const char *)rule);
    return RW_OK;
}

static void test_changes(void **state)
{
    (void)state;
    enum { SPRING = 1774746000, AUTUMN = 1792890000 }; /* 2026-03-29 and 2026-10-25, 01:00 UTC */
    struct rw_zone z;
    assert_int_equal(rw_zone_init(&z, RW_STR_LIT("Some/Where"),
                                  (struct rw_zone_files){read_zone, "CET-1CEST,M3.5.0,M10.5.0/3"},
                                  NULL),
                     RW_OK);
    assert_int_equal(rw_zone_offset_s(&z, 999999), 60);
    assert_int_equal(rw_zone_offset_s(&z, SPRING - 1), 3600);
    assert_int_equal(rw_zone_offset_s(&z, SPRING), 7200);
    assert_int_equal(rw_zone_offset_s(&z, AUTUMN - 1), 7200);
    assert_int_equal(rw_zone_offset_s(&z, AUTUMN), 3600);
    assert_int_equal(rw_zone_unix_s(&z, SPRING + 7200), SPRING);
    assert_int_equal(rw_zone_unix_s(&z, AUTUMN + 5400), AUTUMN - 1800); /* 02:30 comes twice */
    rw_zone_deinit(&z);
    assert_int_equal(
        rw_zone_init(&z, RW_STR_LIT("Some/Where"),
                     (struct rw_zone_files){read_zone, "<+0930>-9:30ACDT,M10.1.0,M4.1.0/3"}, NULL),
        RW_OK);
    assert_int_equal(rw_zone_offset_s(&z, SPRING), 37800);
    assert_int_equal(rw_zone_offset_s(&z, SPRING + 30 * 86400), 34200);
    rw_zone_deinit(&z);
}

static void test_names(void **state)
{
    (void)state;
    const struct rw_zone_files files = {read_zone, "no rule,"};
    struct rw_zone z;
    assert_int_equal(rw_zone_init(&z, RW_STR_LIT("-03:30"), files, NULL), RW_OK);
    assert_int_equal(rw_zone_offset_s(&z, 0), -12600);
    assert_int_equal(rw_zone_init(&z, RW_STR_LIT("CST"), files, NULL), RW_E_INVAL);
    assert_int_equal(rw_zone_init(&z, RW_STR_LIT("Some/Where"), files, NULL), RW_E_INVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_changes),
                                       cmocka_unit_test(test_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
