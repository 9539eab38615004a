/* Which generations a rule keeps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "backup/generations.h"
#include "backup/keep.h"
#include "base/datetime.h"

static const char *const times[] = {
    "2026-10-31T23:59", "2026-11-01T00:00", "2026-11-22T01:00", /* a Sunday */
    "2026-11-23T01:00", "2026-11-23T13:00", "2026-11-30T01:00"};

enum { N = sizeof(times) / sizeof(*times) };

/* wanted: 'k' for each that stays. */
static void check_kept(struct rw_keep_rule rule, int reports_loss, const char *wanted)
{
    struct rw_keep_item items[N] = {0};
    char got[N + 1] = "";
    for (int i = 0; i < N; i++) {
        assert_true(rw_time_parse(rw_str(times[i]), &items[i].made_ms));
        items[i].reports_loss = i == reports_loss;
    }
    rw_keep_decide(&rule, items, N);
    for (int i = 0; i < N; i++)
        got[i] = items[i].why ? 'k' : '-';
    assert_string_equal(got, wanted);
}

static void each_part_keeps_its_own(void **state)
{
    (void)state;
    check_kept((struct rw_keep_rule){0}, -1, "-----k");
    check_kept((struct rw_keep_rule){.last = 2}, -1, "----kk");
    check_kept((struct rw_keep_rule){.within_ms = INT64_C(7) * 86400000 + 1}, -1, "---kkk");
    check_kept((struct rw_keep_rule){.daily = 3}, -1, "--k-kk");
    check_kept((struct rw_keep_rule){.weekly = 9}, -1, "-kk-kk");
    check_kept((struct rw_keep_rule){.monthly = 2}, -1, "k----k");
    check_kept((struct rw_keep_rule){.last = 2, .monthly = 2}, -1, "k---kk");
}

static void both_sides_of_a_loss_stay(void **state)
{
    (void)state;
    check_kept((struct rw_keep_rule){.last = 1}, 2, "-kk--k");
    check_kept((struct rw_keep_rule){.last = 1}, 0, "-----k");
}

static void check_deleted(struct rw_keep_rule rule, int64_t span_days)
{
    const int64_t noticed_ms = INT64_C(20000) * 86400000 + 5000,
                  end_ms = noticed_ms + span_days * 86400000;
    struct rw_keep_item items[] = {
        {noticed_ms - 1000, .has_deleted = true}, {.made_ms = noticed_ms}, {.made_ms = end_ms - 1}};
    rw_keep_decide(&rule, items, 3);
    assert_true(items[0].why && items[1].why);
    items[2].made_ms = end_ms;
    rw_keep_decide(&rule, items, 3);
    assert_null(items[0].why);
    items[0].has_unseen_topics = true;
    rw_keep_decide(&rule, items, 3);
    assert_true(items[0].why && items[1].why);
}

static void a_deleted_topic_stays_for_the_span_and_an_unseen_one_beyond(void **state)
{
    (void)state;
    check_deleted((struct rw_keep_rule){.within_ms = 86400000}, 1);
    check_deleted((struct rw_keep_rule){.daily = 14}, 14);
    check_deleted((struct rw_keep_rule){.daily = 14, .weekly = 8}, 56);
    check_deleted((struct rw_keep_rule){.monthly = 1}, 31);
}

/* A letter and a digit are a topic and its id. U: it has users. u, h: it leaves out the users, or
 * hidden topics. */
static struct rw_backup manifest_of(const char *text)
{
    struct rw_backup m = {.is_generation = true};
    for (const char *c = text; *c; c++) {
        if (*c == 'U') {
            m.users.name[0] = *c;
        } else if (*c == 'u' || *c == 'h') {
            assert_int_equal(rw_backup_add_fact(&m, RW_FACT_LEFT_OUT, "%s",
                                                *c == 'u' ? RW_LEFT_OUT_USERS : RW_LEFT_OUT_HIDDEN),
                             RW_OK);
        } else {
            struct rw_backup_log log = {.name = {*c++, '-', '0'}, .end = 1};
            memset(&log.topic_id, *c, sizeof(log.topic_id));
            assert_int_equal(rw_backup_add_fact(&m, RW_FACT_TOPIC, "%c %c 1", c[-1], *c), RW_OK);
            rw_backup_add_log(&m, &log);
        }
    }
    return m;
}

static void manifests_show_what_only_one_has(void **state)
{
    /* Its own, the next, a later one, and then: deleted, unseen topics, unseen users. */
    static const char *const rows[][4] = {
        {"a1b1", "a1b1", "a1", "---"},   {"a1b1", "a1", "a1", "d--"},
        {"a1b1", "a1b2", "a1b2", "d--"}, {"a1b1", "a1h", "a1h", "dt-"},
        {"a1b1", "a1h", "a1b1h", "d--"}, {"a1b1", "a1h", "a1", "d--"},
        {"a1b1", "a1h", "a2", "dt-"},    {"a1U", "a1u", "a1u", "--u"},
        {"a1U", "a1u", "a1U", "---"},    {"a1U", "a1", "a1", "---"},
        {"a1U", "a2", "a2", "d-u"}};
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        struct rw_backup m[] = {manifest_of(rows[i][0]), manifest_of(rows[i][1]),
                                manifest_of(rows[i][2])};
        struct rw_keep_item item;
        rw_keep_compare(&item, &m[0], &m[1]);
        rw_keep_compare_later(&item, &m[0], &m[1], &m[2]);
        const char got[] = {item.has_deleted ? 'd' : '-', item.has_unseen_topics ? 't' : '-',
                            item.has_unseen_users ? 'u' : '-', 0};
        assert_string_equal(got, rows[i][3]);
        for (int k = 0; k < 3; k++)
            rw_backup_deinit(&m[k]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_part_keeps_its_own), cmocka_unit_test(both_sides_of_a_loss_stay),
        cmocka_unit_test(a_deleted_topic_stays_for_the_span_and_an_unseen_one_beyond),
        cmocka_unit_test(manifests_show_what_only_one_has)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
