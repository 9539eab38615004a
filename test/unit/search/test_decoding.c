/* Records with schemas, and a registry whose copy lags until a task asks for it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/varint.h"
#include "os/os.h"
#include "rig.h"
#include "search/decoding.h"

enum { RECORDS = 120, LATE_ID = 2, UNKNOWN_ID = 3 };

static struct search_rig rig;
static struct rw_schema *order;
static int32_t highest_id; /* in the copy */

static int find(const void *arg, const struct rw_framed *name, struct rw_schema **ret_schema,
                uint64_t *ret_fingerprint)
{
    (void)arg;
    if (name->id > highest_id)
        return RW_E_NOT_FOUND;
    *ret_schema = rw_schema_hold(order);
    *ret_fingerprint = 1;
    return RW_OK;
}

static struct rw_registry_facts facts(const void *arg, struct rw_str topic)
{
    (void)arg, (void)topic;
    return (struct rw_registry_facts){.exists = true};
}

static const struct rw_schema_finder finder = {find, facts, NULL};

static void catch_up(struct search_rig *r)
{
    (void)r;
    highest_id = LATE_ID;
}

/* Record i has the amount i. Every tenth never decodes, and the others from 50 on only late. */
static int set_up(void **state)
{
    (void)state;
    const char *text = "{\"type\":\"record\",\"name\":\"Order\",\"fields\":"
                       "[{\"name\":\"amount\",\"type\":\"int\"}]}";
    assert_int_equal(rw_schema_parse(RW_SCHEMA_AVRO, rw_str(text), NULL, 0, &order, NULL), RW_OK);
    char dir[] = "/tmp/rollway-search-XXXXXX"; /* the simulated disk can not run out of memory */
    assert_non_null(mkdtemp(dir));
    search_rig_open(&rig, rw_os_env(), dir);
    rig.run.schemas = &finder;
    rig.catch_up = catch_up;
    rig.build.stripe_bytes = 1000;
    highest_id = 1;
    for (int32_t i = 0; i < RECORDS; i++) {
        uint8_t value[16] = {[4] = i % 10 == 9 ? UNKNOWN_ID : i >= 50 ? LATE_ID : 1};
        const size_t n = 5 + rw_uvarint_put(value + 5, rw_zigzag32(i));
        search_rig_add(&rig, i * 37 % RECORDS, (struct rw_str){(const char *)value, (int32_t)n});
        if (i % 8 == 7)
            search_rig_end_batch(&rig);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    search_rig_close(&rig);
    rw_schema_release(order);
    return 0;
}

static int build_index(void)
{
    struct rw_decoding d = {0};
    struct rw_index_state indexed;
    rig.source.decoding = rw_decoding_begin(&d, &finder, rig.source.topic, true);
    const int rc = search_rig_index(&rig, &indexed);
    rig.source.decoding = NULL;
    rw_decoding_deinit(&d);
    return rc;
}

/* The lines take many pages, which read the same records again. */
static void check_queries(bool may_fail)
{
    static const char *const queries[] = {"amount:>=40", "amount:>=40 | count", "* | count",
                                          "amount:=45 | context 9"};
    static const uint64_t matches[] = {72, 72, RECORDS, 1};
    for (size_t i = 0; i < 2 * RW_COUNT(queries); i++) {
        highest_id = 1;
        const int rc = search_rig_search(&rig, rw_str(queries[i / 2]));
        if (rc && may_fail)
            continue;
        assert_int_equal(rc, RW_OK);
        assert_int_equal(rig.progress.matches, matches[i / 2]);
        assert_int_equal(rig.progress.records_undecoded, RECORDS / 10);
    }
}

static void a_scan_goes_on_where_it_has_waited(void **state)
{
    (void)state;
    check_queries(false);
    assert_int_equal(rig.progress.partitions, 1);
}

static void a_stripe_that_has_missed_a_schema_is_replaced(void **state)
{
    (void)state;
    assert_int_equal(build_index(), RW_OK);
    check_queries(false);
    assert_true(rig.progress.records_unindexed > 0);
    assert_int_equal(build_index(), RW_OK);
    check_queries(false);
    assert_int_equal(rig.progress.records_unindexed, 0);
    assert_int_equal(rig.progress.partitions, 1);
}

static void a_split_stripe_is_decoded_and_cached(void **state)
{
    (void)state;
    rig.build.stripe_bytes = 1 << 20;
    catch_up(&rig);
    assert_int_equal(build_index(), RW_OK);
    search_rig_make_long(&rig, 8);
    for (uint64_t cached = 0; cached < 2; cached++) {
        assert_int_equal(search_rig_search(&rig, rw_str("-absent | stats sum(amount)")), RW_OK);
        assert_int_equal(rig.progress.stripes_cached, cached);
        assert_true(cached || rig.most_tasks > 1);
    }
    check_queries(false);
}

static void objects_are_right_whatever_their_packer_knew(void **state)
{
    (void)state;
    rig.run.schemas = NULL; /* as an older release */
    assert_int_equal(search_rig_upload(&rig, 32, RW_INDEX_ALWAYS), RW_OK);
    rig.run.schemas = &finder;
    assert_int_equal(search_rig_upload(&rig, 64, RW_INDEX_ALWAYS), RW_OK);
    catch_up(&rig);
    assert_int_equal(search_rig_upload(&rig, 96, RW_INDEX_ALWAYS), RW_OK);
    search_rig_drop(&rig, 96);
    check_queries(false);
    assert_int_equal(rig.progress.records_unindexed, RECORDS - 32);
}

static void without_memory_a_search_fails_or_is_right(void **state)
{
    (void)state;
    for (uint64_t n = 1, made = 1; n <= made; n += 1 + n / 50) {
        assert_int_equal(rw_catalog_prune(rw_os_env(), rw_log_dir(rig.source.log), INT64_MAX),
                         RW_OK);
        rw_cache_clear(rig.source.cache);
        highest_id = 1;
        rw_mem_fail_at(n, 0);
        build_index();
        check_queries(true);
        made = rw_mem_count();
        rw_mem_fail_at(0, 0);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_scan_goes_on_where_it_has_waited),
        TEST(a_stripe_that_has_missed_a_schema_is_replaced),
        TEST(a_split_stripe_is_decoded_and_cached),
        TEST(objects_are_right_whatever_their_packer_knew),
        TEST(without_memory_a_search_fails_or_is_right),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
