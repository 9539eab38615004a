/* Whether a partition's records are the beginning of the saved ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "backup/plan/comparison.h"
#include "base/text.h"

/* A letter is a record's key, a capital a tombstone, and a dot an empty offset. */
static enum rw_match compare(bool is_compacted, const char *cluster, const char *saved)
{
    struct rw_matching c = {.is_compacted = is_compacted};
    for (size_t i = 0; saved[i]; i++) {
        const char *letter = saved[i] == '.' ? &cluster[i] : &saved[i];
        const char key = rw_text_lower(*letter);
        const struct rw_record record = {.key = rw_slice(&key, 1),
                                         .value = rw_slice(key == *letter ? "" : NULL, 0)};
        const enum rw_compared where = i >= strlen(cluster)     ? RW_YET_TO_BE_WRITTEN
                                       : saved[i] == '.'        ? RW_ONLY_IN_CLUSTER
                                       : cluster[i] == '.'      ? RW_ONLY_SAVED
                                       : cluster[i] == saved[i] ? RW_IN_BOTH
                                                                : RW_IN_BOTH_BUT_DIFFERENT;
        rw_matching_see(&c, &record, where);
    }
    return rw_matching_end(&c);
}

static void without_compaction_every_record_counts(void **state)
{
    (void)state;
    assert_int_equal(compare(false, "ab", "abc"), RW_MATCH_SAME);
    assert_int_equal(compare(false, "", "abc"), RW_MATCH_UNKNOWN);
    assert_int_equal(compare(false, "xb", "abc"), RW_MATCH_OTHER);
    assert_int_equal(compare(false, "ab", ".ba"), RW_MATCH_OTHER);
    assert_int_equal(compare(false, ".b", "aba"), RW_MATCH_LACKING);
}

static void with_compaction_only_the_last_of_a_key_counts(void **state)
{
    (void)state;
    assert_int_equal(compare(true, "abc", "..cab"), RW_MATCH_SAME);
    assert_int_equal(compare(true, "abc", "..ca"), RW_MATCH_STALE);
    assert_int_equal(compare(true, "bBc", "..ca"), RW_MATCH_SAME);
    assert_int_equal(compare(true, "..c", "bBca"), RW_MATCH_SAME);
    assert_int_equal(compare(true, "b.c", ".Bca"), RW_MATCH_STALE);
    assert_int_equal(compare(true, ".bc", "bbca"), RW_MATCH_SAME);
    assert_int_equal(compare(true, ".bc", "abc"), RW_MATCH_LACKING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_compaction_every_record_counts),
        cmocka_unit_test(with_compaction_only_the_last_of_a_key_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
