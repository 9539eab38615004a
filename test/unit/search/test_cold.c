/* A log whose records move into a bucket gives the answers that it gave on its disk. */
#include "simulated.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/hash.h"
#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "os/os.h"

enum { LINES = 1200, PER_BATCH = 10, PER_OBJECT = 200, OBJECTS = LINES / PER_OBJECT };

static const char *const queries[] = {
    "timeout",
    "* | limit 25",
    "level:error | sort by (_time) | limit 30",
    "host:=web3 failed",
    "took:>990 | context 12 3",
    "*a7f* OR *imeo* | count",
    "* | count by level",
    "* | count by host",
    "failed | count by _time:1s",
    "~\"took=9[0-9]7\" | count",
    "_time:[1970-01-01T00:00:03Z, 1970-01-01T00:00:04.5Z) level:warn",
    "took:>950 | sort by (took desc) | limit 20"};

static char *answers[RW_COUNT(queries)];
static const char *frozen_object;

static void id_of(int line, char id[17])
{
    snprintf(id, 17, "%016" PRIx64, rw_hash_int(2, line));
}

static void open_empty(void)
{
    open_rig(NULL);
    rig.run.no_cache = true;
    rig.run.page_rows = 60;
}

/* Every 50th line is late, so objects overlap in time. */
static int set_up(void **state)
{
    static const char *const levels[] = {"info", "info", "warn", "error"}, *const words[] = {
                                                                               "done", "timeout",
                                                                               "failed", "opened",
                                                                               "closed"};
    struct rw_index_state indexed;
    char line[200], id[17];
    (void)state;
    open_empty();
    rig.build.granule_bytes = 2048;
    for (int i = 0; i < LINES; i++) {
        const uint64_t r = rw_hash_int(1, i);
        id_of(i, id);
        snprintf(line, sizeof(line), "level=%s host=web%d took=%d msg=\"job %s\" id=%s",
                 levels[r % 4], (int)(r >> 8 & 3), (int)(r >> 16) % 500 + 500, words[(r >> 40) % 5],
                 id);
        search_rig_add(&rig, i % 50 == 7 && i > 300 ? i * 10 - 2500 : i * 10, rw_str(line));
        if (i % PER_BATCH == PER_BATCH - 1)
            search_rig_end_batch(&rig);
    }
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    for (size_t i = 0; i < RW_COUNT(queries); i++)
        if (!answers[i])
            assert_true(*(answers[i] = rw_strdup(answer(queries[i]))));
    return 0;
}

static void upload(int objects, enum rw_object_index index)
{
    while (objects-- > 0)
        assert_int_equal(search_rig_upload(&rig, ((int64_t)rig.n_objects + 1) * PER_OBJECT, index),
                         RW_OK);
}

static void check(size_t i)
{
    if (strcmp(answer(queries[i]), answers[i]) != 0)
        fail_msg("%s: %s, not %s", queries[i], rw_buf_cstr(&rig.answer), answers[i]);
}

static void check_all(void)
{
    for (size_t i = 0; i < RW_COUNT(queries); i++)
        check(i);
}

static void answers_are_the_same_wherever_the_disk_begins(void **state)
{
    (void)state;
    upload(2, RW_INDEX_ALWAYS);
    upload(1, RW_INDEX_NEVER);
    upload(3, RW_INDEX_IF_LOGS);
    assert_true(rig.rows->at[5].object.is_indexed && !rig.rows->at[2].object.is_indexed);
    check_all();
    assert_int_equal(rig.gets, 0);
    search_rig_drop(&rig, 735); /* inside an object, a block, a stripe and a batch */
    check_all();
    search_rig_drop(&rig, LINES);
    rig.run.no_cache = false;
    check_all();
    check_all();
}

static void nothing_depends_on_the_cache(void **state)
{
    (void)state;
    upload(OBJECTS, RW_INDEX_ALWAYS);
    search_rig_drop(&rig, 1000);
    rw_cache_free(rig.source.cache);
    rig.source.cache = rig.run.cache = rw_cache_new(&sim.env, 0);
    check_all();
}

static void drop_more(struct search_rig *r)
{
    const int64_t below = r->cold.local_start + 130;
    if (below > LINES)
        return;
    if (below > rw_cold_rows_end(r->rows))
        upload(1, RW_INDEX_ALWAYS);
    search_rig_drop(r, below);
}

static void segments_leave_during_a_search(void **state)
{
    for (size_t i = 0; i < RW_COUNT(queries); i++) {
        rig.meanwhile = drop_more;
        check(i);
        assert_true(rig.cold.local_start > 0);
        close_rig(state);
        set_up(state);
    }
}

static void deleted_records_are_not_found(void **state)
{
    (void)state;
    upload(OBJECTS, RW_INDEX_ALWAYS);
    search_rig_drop(&rig, 1000);
    rig.cold.start = 333;
    assert_string_equal(answer("* | count"), "867 ");
    assert_string_equal(answer("job | count"), "867 ");
}

static void the_index_spares_requests(void **state)
{
    char id[17];
    (void)state;
    upload(OBJECTS, RW_INDEX_ALWAYS);
    search_rig_drop(&rig, 1000);
    assert_string_equal(answer("_time:>=1970-01-01T00:00:11.99Z"), "1199 ");
    assert_int_equal(rig.gets, 0);
    answer("* | limit 25");
    assert_int_equal(rig.gets, 0);
    id_of(450, id);
    assert_string_equal(answer(id), "450 ");
    assert_in_range(rig.gets, 1, 2 * 5 + 1);
    assert_int_equal(rig.rounds, 3); /* heads, terms, the block */
    id_of(50, id);
    assert_string_equal(answer(id), "50 ");
    assert_in_range(rig.gets, 1, 5 + 1);
    answer("* | count by level");
    assert_int_equal(rig.gets, 0);
    answer("* | count by host");
    assert_int_equal(rig.gets, 0);
}

static size_t spoiled_get;

static void refuse(struct search_rig *r, struct rw_fetched_range *range)
{
    if (r->gets == spoiled_get)
        rw_err_set(&range->err, RW_E_TIMEOUT, "no answer");
}

static void flip(struct search_rig *r, struct rw_fetched_range *range)
{
    if (r->gets == spoiled_get)
        range->bytes.p[range->n / 2] ^= 4;
}

static void a_wrong_store_gives_an_error_or_the_right_answer(void **state)
{
    size_t errors = 0;
    (void)state;
    upload(3, RW_INDEX_ALWAYS);
    search_rig_drop(&rig, 600);
    for (size_t i = 3; i < 10; i++)
        for (size_t round = 0; round == 0 || spoiled_get < rig.gets; round++) {
            spoiled_get = round / 2;
            rig.spoil = round % 2 ? flip : refuse;
            rw_cache_clear(rig.source.cache);
            const int rc = search_rig_search(&rig, rw_str(queries[i]));
            errors += rc == RW_E_IO;
            if (rc != RW_E_IO)
                assert_string_equal(rw_buf_cstr(&rig.answer), answers[i]);
        }
    assert_true(errors > 50);
    rig.spoil = NULL;
    check_all(); /* nothing wrong was kept */
}

static void offsets_without_a_row_are_an_error(void **state)
{
    (void)state;
    upload(2, RW_INDEX_ALWAYS);
    search_rig_drop(&rig, 500);
    assert_int_equal(search_rig_search(&rig, RW_STR_LIT("* | count")), RW_E_IO);
}

static void append_transaction(int64_t producer, bool commit, bool ends)
{
    const struct rw_txn_marker marker = {.producer_id = producer, .commit = commit};
    if (ends) {
        assert_int_equal(rw_log_append_marker(rig.source.log, &marker, 0, 1), RW_OK);
        return;
    }
    rig.batch.producer_id = producer;
    rig.batch.producer_epoch = 0;
    rig.batch.base_sequence = 0;
    rig.batch.attributes = RW_ATTR_TRANSACTIONAL;
    search_rig_add(&rig, 1, RW_STR_LIT("paid"));
    search_rig_end_batch(&rig);
}

static void aborted_records_stay_hidden(void **state)
{
    open_empty();
    append_transaction(1, false, false);
    append_transaction(2, true, false);
    append_transaction(3, false, false);
    for (int producer = 1; producer <= 3; producer++)
        append_transaction(producer, producer == 2, true);
    assert_int_equal(search_rig_upload(&rig, 2, RW_INDEX_ALWAYS), RW_OK); /* without the markers */
    assert_int_equal(search_rig_upload(&rig, 6, RW_INDEX_ALWAYS), RW_OK);
    search_rig_drop(&rig, 6);
    assert_string_equal(answer("paid"), "1 ");
    assert_string_equal(answer("* | count"), "1 ");
    rig.run.no_index = true;
    assert_string_equal(answer("* | count"), "1 ");
    close_rig(state);
}

static void a_batch_too_large_for_columns_is_indexed(void **state)
{
    static char line[1 << 16];
    open_empty();
    rig.batch.codec = RW_CODEC_ZSTD;
    memset(line, ' ', sizeof(line));
    for (int i = 0; i < 70; i++) {
        id_of(i, line);
        line[16] = ' ';
        search_rig_add(&rig, i, (struct rw_str){line, sizeof(line)});
    }
    search_rig_end_batch(&rig);
    assert_int_equal(search_rig_upload(&rig, 70, RW_INDEX_ALWAYS), RW_OK);
    search_rig_drop(&rig, 70);
    id_of(69, line);
    assert_string_equal(answer(line), "69 ");
    assert_string_equal(answer("* | count"), "70 ");
    assert_int_equal(rig.progress.granules_read, 0);
    close_rig(state);
}

/* When the version of stripes changes, this one must still be read, or all old objects would be
 * scanned. */
static void the_index_of_a_frozen_object_is_used(void **state)
{
    struct rw_cold_row row = {0};
    open_empty();
    assert_int_equal(rw_file_load(rw_os_env(), frozen_object, &rig.objects[rig.n_objects++]),
                     RW_OK);
    assert_int_equal(rw_cold_header_read(rw_slice(rig.objects->p, rig.objects->n), &row.object),
                     RW_OK);
    row.to = row.object.name.to;
    assert_int_equal(
        rw_cold_rows_merge(NULL, &row, 1, (struct rw_cold_keep){.end = INT64_MAX}, &rig.rows),
        RW_OK);
    assert_int_equal(rw_log_reset(rig.source.log, row.to), RW_OK);
    rig.cold = (struct rw_cold_view){rig.rows, 0, row.to};
    assert_string_equal(answer("needle"), "123 ");
    assert_int_equal(rig.progress.granules_read, 1);
    assert_int_equal(rig.progress.stripes_damaged, 0);
    answer("* | count");
    assert_int_equal(rig.progress.granules_read, 0);
    /* Its levels, labels and fields are those of an older parser. */
    const uint64_t records = rig.progress.matches;
    static const char *const derived[] = {"| count by level", "| count by service_name",
                                          "-level:fatal | count", "new_field:=unindexed | count",
                                          "new_field:~\"unindexed\" | count"};
    for (size_t i = 0; i < RW_COUNT(derived); i++) {
        answer(derived[i]);
        assert_int_equal(rig.progress.records_scanned, records);
    }
    close_rig(state);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(answers_are_the_same_wherever_the_disk_begins, set_up,
                                        close_rig),
        cmocka_unit_test_setup_teardown(nothing_depends_on_the_cache, set_up, close_rig),
        cmocka_unit_test_setup_teardown(segments_leave_during_a_search, set_up, close_rig),
        cmocka_unit_test_setup_teardown(deleted_records_are_not_found, set_up, close_rig),
        cmocka_unit_test_setup_teardown(the_index_spares_requests, set_up, close_rig),
        cmocka_unit_test_setup_teardown(a_wrong_store_gives_an_error_or_the_right_answer, set_up,
                                        close_rig),
        cmocka_unit_test_setup_teardown(offsets_without_a_row_are_an_error, set_up, close_rig),
        cmocka_unit_test(aborted_records_stay_hidden),
        cmocka_unit_test(a_batch_too_large_for_columns_is_indexed),
        cmocka_unit_test(the_index_of_a_frozen_object_is_used)};
    frozen_object = argc > 1 ? argv[1] : "";
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    for (size_t i = 0; i < RW_COUNT(answers); i++)
        rw_free(answers[i]);
    return failed;
}
