/* How the cores, the memory and the settings size the pools. */
#include "../base/unit.h"
#include "config/config.h"
#include "config/memory.h"
#include "config/threads.h"

#define MIB (INT64_C(1) << 20)

static struct rw_config *node_with(int cores, int64_t bytes, const char *settings)
{
    static const char cold[] = "remote.log.storage.system.enable=true\nrollway.cold.bucket=b";
    struct rw_config *c;
    struct rw_err err = {0};
    assert_int_equal(rw_config_new(RW_PROFILE_SERVER, &c), RW_OK);
    rw_config_grant_cores(c, cores);
    rw_config_grant_memory(c, (uint64_t)bytes);
    if (rw_config_load_text(c, "cold", rw_str(cold), &err) ||
        rw_config_load_text(c, "own", rw_str(settings), &err) || rw_config_finish(c, &err))
        fail_msg("%s", err.text);
    return c;
}

static void pools_follow_cores_memory_and_settings(void **state)
{
    (void)state;
    static const enum rw_threads kinds[] = {RW_THREADS_SHARDS, RW_THREADS_SEARCH,
                                            RW_THREADS_INDEXING, RW_THREADS_PACKING,
                                            RW_THREADS_COMPACTION};
    static const struct {
        int cores, mib;
        const char *settings;
        int threads[RW_COUNT(kinds)];
    } rows[] = {
        {1, 65536, "", {1, 1, 1, 1, 1}},
        {2, 65536, "", {2, 2, 1, 1, 1}},
        {8, 65536, "", {4, 8, 4, 4, 2}},
        {32, 65536, "", {8, 32, 16, 16, 8}},
        {2, 65536, "rollway.cores=32", {8, 32, 16, 16, 8}},
        {32, 4096, "", {8, 32, 5, 6, 2}},
        {32, 65536, "rollway.memory.bytes=256MiB", {8, 32, 1, 1, 1}},
        {32, 65536, "rollway.shards=1\nrollway.search.index.threads=1", {1, 32, 1, 16, 8}},
        {32, 65536, "rollway.search.threads=3\nlog.cleaner.threads=0", {8, 3, 16, 16, 0}},
        {32, 65536, "log.cleaner.dedupe.buffer.size=256MiB", {8, 32, 16, 16, 2}},
    };
    for (size_t i = 0; i < RW_COUNT(rows); i++) {
        struct rw_config *c = node_with(rows[i].cores, rows[i].mib * MIB, rows[i].settings);
        for (size_t k = 0; k < RW_COUNT(kinds); k++)
            if (rw_config_threads(c, kinds[k]) != rows[i].threads[k])
                fail_msg("row %zu, column %zu: %d", i, k, rw_config_threads(c, kinds[k]));
        rw_config_free(c);
    }
}

static void every_machine_has_all_pools_and_stays_within_its_memory(void **state)
{
    (void)state;
    for (int cores = 1; cores <= 4096; cores *= 8)
        for (int64_t bytes = 64 * MIB; bytes <= MIB * MIB; bytes *= 4) {
            struct rw_config *c = node_with(cores, bytes, "");
            int64_t shared = 0;
            for (enum rw_memory_share share = 0; share < RW_MEMORY_SHARES; share++)
                shared += rw_config_memory_share(c, share);
            assert_true(shared < bytes);
            for (enum rw_threads kind = 0; kind < RW_THREADS_KINDS; kind++)
                assert_true(rw_config_threads(c, kind) >= 1);
            assert_true(rw_config_threads(c, RW_THREADS_SHARDS) <= RW_SHARDS_MAX);
            assert_true(rw_config_threads(c, RW_THREADS_FRONT_SHARDS) <= RW_FRONT_SHARDS_MAX);
            rw_config_free(c);
        }
}

static void a_live_setting_changes_only_its_own_pool(void **state)
{
    (void)state;
    struct rw_config *base = node_with(32, 65536 * MIB, ""), *c;
    const struct rw_pair set = {rw_str("log.cleaner.threads"), rw_str("3")};
    assert_int_equal(rw_config_overlay(base, &set, 1, NULL, 0, &c), RW_OK);
    for (enum rw_threads kind = 0; kind < RW_THREADS_KINDS; kind++)
        assert_int_equal(rw_config_threads(c, kind),
                         kind == RW_THREADS_COMPACTION ? 3 : rw_config_threads(base, kind));
    assert_int_equal(rw_config_memory_share(base, RW_MEMORY_COMPACTION), 1024 * MIB);
    assert_int_equal(rw_config_memory_share(c, RW_MEMORY_COMPACTION), 128 * MIB);
    rw_config_free(c);
    rw_config_free(base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pools_follow_cores_memory_and_settings),
        cmocka_unit_test(every_machine_has_all_pools_and_stays_within_its_memory),
        cmocka_unit_test(a_live_setting_changes_only_its_own_pool)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
