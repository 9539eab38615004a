/* The decision: Kafka's rules one by one, then the index against a plain scan of all ACLs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "auth/diversion.h"
#include "auth/rights.h"
#include "base/mem.h"
#include "random.h"

static struct rw_acls set;
static struct rw_rules rules;
static uint32_t n_ids;

static struct rw_uuid id_of(uint32_t n)
{
    struct rw_uuid id = {0};
    memcpy(id.b, &n, sizeof(n));
    return id;
}

static int begin(void **state)
{
    (void)state;
    rw_acls_deinit(&set);
    rules = (struct rw_rules){.acls = &set};
    n_ids = 0;
    return 0;
}

static struct rw_acl on_topic(int8_t permission, const char *principal, int8_t operation,
                              int8_t pattern, const char *name, const char *host)
{
    return (struct rw_acl){RW_ON_TOPIC,  pattern,           operation,   permission,
                           rw_str(name), rw_str(principal), rw_str(host)};
}

static void add(int8_t permission, const char *principal, int8_t operation, int8_t pattern,
                const char *name)
{
    const struct rw_acl acl = on_topic(permission, principal, operation, pattern, name, "*");
    assert_int_equal(rw_acls_add(&set, id_of(n_ids++), &acl), RW_OK);
}

static bool may(const char *user, enum rw_acl_operation operation, const char *topic)
{
    return rw_rights_decide(&rules, &(struct rw_principal){.name = user}, operation, RW_ON_TOPIC,
                            rw_str(topic))
        .is_allowed;
}

static void test_deny_wins_and_only_allow_implies(void **state)
{
    (void)state;
    add(RW_ACL_ALLOW, "User:ann", RW_OP_READ, RW_ACL_LITERAL, "shop.a");
    add(RW_ACL_ALLOW, "User:ann", RW_OP_ALTER_CONFIGS, RW_ACL_LITERAL, "b");
    assert_true(may("ann", RW_OP_READ, "shop.a") && may("ann", RW_OP_DESCRIBE_CONFIGS, "b"));
    assert_false(may("an", RW_OP_READ, "shop.a") || may("ann", RW_OP_DESCRIBE, "b"));
    add(RW_ACL_DENY, "User:*", RW_OP_READ, RW_ACL_PREFIXED, "shop");
    assert_false(may("ann", RW_OP_READ, "shop.a"));
    assert_true(may("ann", RW_OP_DESCRIBE, "shop.a"));
    rules.super_users = " User:CN=a,O=b ;;User:ann";
    assert_true(may("ann", RW_OP_READ, "shop.a") && may("CN=a,O=b", RW_OP_READ, "x"));
    assert_false(may("CN=a", RW_OP_READ, "x") || may(NULL, RW_OP_READ, "x") ||
                 may("", RW_OP_READ, "x"));
}

static void test_a_star_is_a_wildcard_only_alone_and_within_its_kind(void **state)
{
    (void)state;
    add(RW_ACL_ALLOW, "User:ann", RW_OP_ALL, RW_ACL_LITERAL, "shop*");
    add(RW_ACL_ALLOW, "User:ann", RW_OP_ALL, RW_ACL_PREFIXED, "*");
    add(RW_ACL_ALLOW, "Group:ann", RW_OP_ALL, RW_ACL_LITERAL, "*");
    assert_false(may("ann", RW_OP_READ, "shops"));
    add(RW_ACL_ALLOW, "User:*", RW_OP_ALL, RW_ACL_LITERAL, "*");
    assert_true(may(NULL, RW_OP_READ, "shops"));
    assert_false(rw_rights_decide(&rules, &(struct rw_principal){0}, RW_OP_READ, RW_ON_GROUP,
                                  RW_STR_LIT("shops"))
                     .is_allowed);
}

static bool member_may(const char *groups, const char *topic)
{
    return rw_rights_decide(&rules, &(struct rw_principal){.name = "ann", .groups = groups},
                            RW_OP_READ, RW_ON_TOPIC, rw_str(topic))
        .is_allowed;
}

static void test_groups_allow_and_deny(void **state)
{
    (void)state;
    add(RW_ACL_ALLOW, "Group:devs", RW_OP_READ, RW_ACL_PREFIXED, "shop");
    add(RW_ACL_ALLOW, "Group:*", RW_OP_READ, RW_ACL_LITERAL, "news");
    add(RW_ACL_ALLOW, "User:ann", RW_OP_READ, RW_ACL_LITERAL, "shop.wages");
    add(RW_ACL_ALLOW, "User:ops", RW_OP_READ, RW_ACL_LITERAL, "*");
    add(RW_ACL_DENY, "Group:temps", RW_OP_ALL, RW_ACL_LITERAL, "shop.wages");
    assert_true(member_may("a\ndevs\nz", "shop.a") && member_may("a", "news"));
    assert_false(member_may("dev\nops", "shop.a") || member_may(NULL, "news"));
    assert_true(member_may("devs", "shop.wages"));
    assert_false(member_may("devs\ntemps", "shop.wages"));
    assert_false(member_may(RW_GROUPS_UNKNOWN, "shop.wages") ||
                 member_may(RW_GROUPS_UNKNOWN, "news"));
    rules.super_users = "Group:ops";
    assert_true(member_may("ops\ntemps", "shop.wages"));
    assert_false(may("ops", RW_OP_WRITE, "x"));
}

static void test_any_groups_together_can_divert_dead_letters(void **state)
{
    const struct rw_diversion d = {
        .group = RW_STR_LIT("queue"), .source = RW_STR_LIT("in"), .target = RW_STR_LIT("out")};
    struct rw_acl acl =
        on_topic(RW_ACL_ALLOW, "Group:a", RW_OP_ALTER_CONFIGS, RW_ACL_LITERAL, "queue", "*");
    struct rw_str user;
    (void)state;
    acl.resource = RW_ON_GROUP;
    assert_int_equal(rw_acls_add(&set, id_of(n_ids++), &acl), RW_OK);
    assert_int_equal(rw_diversion_find_user(&rules, &d, &user), 0);
    add(RW_ACL_ALLOW, "Group:b", RW_OP_READ, RW_ACL_LITERAL, "out");
    assert_int_equal(rw_diversion_find_user(&rules, &d, &user), 1);
    add(RW_ACL_ALLOW, "Group:a", RW_OP_READ, RW_ACL_LITERAL, "in");
    assert_int_equal(rw_diversion_find_user(&rules, &d, &user), 0);
    add(RW_ACL_DENY, "Group:c", RW_OP_READ, RW_ACL_LITERAL, "in");
    assert_int_equal(rw_diversion_find_user(&rules, &d, &user), 1);
    assert_true(rw_str_is(user, "Group:c"));
}

static void test_any_acl_closes_what_is_open_without_one(void **state)
{
    (void)state;
    rules.is_open_without_acl = true;
    add(RW_ACL_DENY, "User:bob", RW_OP_WRITE, RW_ACL_PREFIXED, "shop");
    assert_true(may("ann", RW_OP_READ, "sho"));
    assert_false(may("ann", RW_OP_READ, "shop"));
    rules.acls = NULL;
    assert_false(may("ann", RW_OP_READ, "sho"));
}

static bool may_from(const char *host, const char *address)
{
    const struct rw_acl acl =
        on_topic(RW_ACL_ALLOW, "User:*", RW_OP_ALL, RW_ACL_LITERAL, "*", host);
    struct rw_principal who = {0};
    struct rw_acl_hosts one;
    begin(NULL);
    assert_true(rw_acl_hosts(rw_str(address), &one));
    memcpy(who.ip, one.first, sizeof(who.ip));
    assert_int_equal(rw_acls_add(&set, id_of(1), &acl), RW_OK);
    return rw_rights_decide(&rules, &who, RW_OP_READ, RW_ON_TOPIC, RW_STR_LIT("t")).is_allowed;
}

static void test_hosts(void **state)
{
    (void)state;
    assert_true(may_from("0:0:0:0:0:0:0:1", "::1") && may_from("10.0.0.0/9", "10.127.255.255"));
    assert_true(may_from("fd00::/8", "fdff::1") && may_from("0.0.0.0/0", "1.2.3.4"));
    assert_false(may_from("10.0.0.0/9", "10.128.0.0") || may_from("0.0.0.0/0", "::1"));
    assert_false(may_from("localhost", "127.0.0.1") || may_from("10.0.0.0/33", "10.0.0.0"));
    assert_false(may_from("", "::") || may_from("10.0.0.0/", "10.0.0.0"));
}

static void test_a_right_on_any_topic(void **state)
{
    const struct rw_principal ann = {.name = "ann"};
    (void)state;
    add(RW_ACL_ALLOW, "User:ann", RW_OP_WRITE, RW_ACL_LITERAL, "shop.a");
    add(RW_ACL_DENY, "User:ann", RW_OP_WRITE, RW_ACL_PREFIXED, "shop");
    add(RW_ACL_DENY, "User:ann", RW_OP_WRITE, RW_ACL_LITERAL, "log");
    assert_false(rw_rights_on_any(&rules, &ann, RW_OP_WRITE, RW_ON_TOPIC));
    add(RW_ACL_ALLOW, "User:ann", RW_OP_WRITE, RW_ACL_PREFIXED, "log");
    assert_true(rw_rights_on_any(&rules, &ann, RW_OP_WRITE, RW_ON_TOPIC));
    assert_false(rw_rights_on_any(&rules, &ann, RW_OP_WRITE, RW_ON_GROUP));
}

static void test_the_index_agrees_with_a_scan_through_changes_and_lack_of_memory(void **state)
{
    enum { PLACES = 24 };
    static const char *const names[] = {"a", "ab", "abc", "abd", "b", "ba", "*"};
    static const char *const users[] = {"User:u", "User:uu", "User:v", "User:*"};
    struct rw_acl acls[PLACES];
    bool is_there[PLACES] = {0};
    (void)state;
    for (int round = 0; round < 20000; round++) {
        const uint32_t at = random_below(PLACES);
        if (is_there[at]) {
            rw_acls_remove(&set, id_of(at));
            is_there[at] = false;
        } else {
            acls[at] =
                on_topic(random_below(5) ? RW_ACL_ALLOW : RW_ACL_DENY, users[random_below(4)],
                         (int8_t)(RW_OP_READ + random_below(2)),
                         (int8_t)(RW_ACL_LITERAL + random_below(2)), names[random_below(7)], "*");
            rw_mem_fail_at(random_below(12), 0);
            is_there[at] = rw_acls_add(&set, id_of(at), &acls[at]) == RW_OK;
            rw_mem_fail_at(0, 0);
        }
        const char *name = names[random_below(6)], *user = users[random_below(3)];
        const struct rw_acl filter = {RW_ON_TOPIC,  RW_ACL_MATCH, RW_OP_READ, RW_ACL_ANY,
                                      rw_str(name), RW_STR_NULL,  RW_STR_NULL};
        bool allows = false, denies = false;
        for (int i = 0; i < PLACES; i++)
            if (is_there[i] && rw_acl_passes(&acls[i], &filter) &&
                (rw_str_is(acls[i].principal, user) || rw_str_is(acls[i].principal, "User:*")))
                *(acls[i].permission == RW_ACL_ALLOW ? &allows : &denies) = true;
        assert_int_equal(may(user + 5, RW_OP_READ, name), allows && !denies);
    }
    for (uint32_t i = 0; i < PLACES; i++)
        rw_acls_remove(&set, id_of(i));
    assert_int_equal(set.lists.n + set.by_id.n + set.n_lengths, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_deny_wins_and_only_allow_implies, begin),
        cmocka_unit_test_setup(test_a_star_is_a_wildcard_only_alone_and_within_its_kind, begin),
        cmocka_unit_test_setup(test_groups_allow_and_deny, begin),
        cmocka_unit_test_setup(test_any_groups_together_can_divert_dead_letters, begin),
        cmocka_unit_test_setup(test_any_acl_closes_what_is_open_without_one, begin),
        cmocka_unit_test_setup(test_hosts, begin),
        cmocka_unit_test_setup(test_a_right_on_any_topic, begin),
        cmocka_unit_test_setup(test_the_index_agrees_with_a_scan_through_changes_and_lack_of_memory,
                               begin),
    };
    return cmocka_run_group_tests(tests, NULL, begin);
}
