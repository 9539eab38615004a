/* Which listed files are read, and which earlier targets of a link. */
#include "collect/claims.h"
#include "../line/unit.h"

static void a_links_target_outranks_its_rotated_name(void **state)
{
    const struct rw_collect_listed ascending[] = {
        {.has_log = true, .is_rotated = true, .is_excluded = true},
        {.has_log = true, .is_rotated = true},
        {.has_log = true, .is_rotated = true, .is_matched = true},
        {.has_log = true, .is_matched = true, .is_behind_link = true}};
    (void)state;
    for (size_t i = 1; i < sizeof(ascending) / sizeof(*ascending); i++)
        assert_true(rw_collect_claim_of(ascending[i - 1]) < rw_collect_claim_of(ascending[i]));
}

static void an_excluded_file_is_finished_but_not_begun(void **state)
{
    const struct rw_collect_listed file = {
        .has_log = true, .is_rotated = true, .is_excluded = true};
    (void)state;
    assert_false(rw_collect_is_wanted(file, RW_COLLECT_UNTRACKED));
    assert_false(rw_collect_is_wanted(file, RW_COLLECT_UNREAD));
    assert_true(rw_collect_is_wanted(file, RW_COLLECT_BEGUN));
}

static void only_newer_files_between_two_targets_are_read(void **state)
{
    const char *before = "/log/app.8", *now = "/log/app.11";
    (void)state;
    assert_int_equal(rw_collect_judge_target(before, now, "/log/app.9", true),
                     RW_COLLECT_MISSED_TARGET);
    assert_int_equal(rw_collect_judge_target(before, now, "/log/app.12", true),
                     RW_COLLECT_POSSIBLE_TARGET);
    assert_int_equal(rw_collect_judge_target(before, now, "/log/app.9", false),
                     RW_COLLECT_NO_TARGET);
    assert_int_equal(rw_collect_judge_target(before, now, "/log/app.9.key", true),
                     RW_COLLECT_NO_TARGET);
}

static void the_pattern_stays_in_the_common_directory(void **state)
{
    struct rw_buf pattern = {0};
    (void)state;
    rw_collect_put_target_pattern(&pattern, "/web[1]/11/30.log", "/web[1]/12/02.log");
    assert_string_equal(rw_buf_cstr(&pattern), "/web\\[1]/[0-9]*/[0-9]*.log*");
    rw_buf_deinit(&pattern);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_links_target_outranks_its_rotated_name),
        cmocka_unit_test(an_excluded_file_is_finished_but_not_begun),
        cmocka_unit_test(only_newer_files_between_two_targets_are_read),
        cmocka_unit_test(the_pattern_stays_in_the_common_directory)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
