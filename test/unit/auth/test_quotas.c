/* Which quota counts, who shares a budget, and how budgets fill and empty. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "auth/budgets.h"

static struct rw_quotas set;
static struct rw_budgets budgets;

/* NULL: no such part; "": the default. */
static void put(const char *user, const char *client_id, double rate)
{
    const struct rw_quota_entity e = {{user != NULL, client_id != NULL},
                                      {user && *user ? rw_str(user) : RW_STR_NULL,
                                       client_id && *client_id ? rw_str(client_id) : RW_STR_NULL}};
    assert_int_equal(rw_quotas_set(&set, &e, RW_QUOTA_FETCH, rate), RW_OK);
}

static struct rw_limit limit(const char *user, const char *client_id)
{
    return rw_quotas_limit(&set, RW_QUOTA_FETCH, rw_str(user), rw_str(client_id));
}

static void test_the_order_is_kafkas(void **state)
{
    static const char *const order[][2] = {{"u", "c"}, {"u", ""},  {"u", NULL}, {"", "c"},
                                           {"", ""},   {"", NULL}, {NULL, "c"}, {NULL, ""}};
    (void)state;
    for (int i = 0; i < 8; i++)
        put(order[i][0], order[i][1], i + 1);
    assert_true(rw_quotas_limit(&set, RW_QUOTA_PRODUCE, rw_str("u"), rw_str("c")).rate == 0);
    for (int i = 0; i < 8; i++) {
        assert_true(limit("u", "c").rate == i + 1);
        put(order[i][0], order[i][1], 0);
    }
    assert_true(limit("u", "c").rate == 0);
    assert_int_equal(set.by_entity.n, 0);
    rw_quotas_deinit(&set);
}

static void test_a_budget_is_shared_along_the_part_that_the_quota_lacks(void **state)
{
    (void)state;
    put(NULL, "", 1);
    assert_true(limit("u", "c").budget == limit("v", "c").budget);
    assert_true(limit("u", "c").budget != limit("u", "d").budget);
    assert_true(limit("u", NULL).budget == limit("u", "").budget);
    put("", NULL, 1);
    assert_true(limit("u", "c").budget == limit("u", "d").budget);
    assert_true(limit("u", "c").budget != limit("v", "c").budget);
    rw_quotas_deinit(&set);
}

static void test_budgets_empty_with_time_and_never_forget_a_debt(void **state)
{
    const struct rw_limit mine = {1000, 7};
    (void)state;
    assert_int_equal(rw_budgets_spend(&budgets, mine, 5000, 1), 5000000);
    assert_int_equal(rw_budgets_spend(&budgets, mine, 1000, 2000001), 4000000);
    for (uint64_t name = 9; name < UINT64_C(8) * RW_BUDGETS; name += 2)
        assert_true(rw_budgets_spend(&budgets, (struct rw_limit){1000, name}, 1, 2000001) >= 1000);
    assert_true(rw_budgets_spend(&budgets, mine, 0, 2000001) >= 4000000);
    assert_int_equal(rw_budgets_spend(&budgets, mine, 0, 9000000), 0);
    assert_true(rw_budgets_spend(&budgets, (struct rw_limit){1e-300, 1}, 1e9, 9000000) > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_order_is_kafkas),
        cmocka_unit_test(test_a_budget_is_shared_along_the_part_that_the_quota_lacks),
        cmocka_unit_test(test_budgets_empty_with_time_and_never_forget_a_debt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
