/* Closed logs: what their summaries say, and when they stop being true. */
#include "log_test.h"

#include <string.h>

#include "log/datadir/summary.h"

/* Opened, written to, and closed with a summary. */
static void close_one(struct log_test *t, struct rw_log_summary *ret_summary)
{
    log_test_init_sim(t, 1, false);
    t->config.segment_bytes = 1000;
    assert_int_equal(log_test_open(t, false, 0), RW_OK);
    for (int i = 0; i < 10; i++)
        log_test_append(t, 5, 1000 + i * 10, 50);
    rw_log_summarize(t->log, ret_summary);
    assert_int_equal(rw_log_close_traced(t->log, &ret_summary->traces), RW_OK);
    t->log = NULL;
}

static void says_what_the_log_would(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_log_summary s;
    close_one(&t, &s);
    assert_int_equal(s.start, 0);
    assert_int_equal(s.end, 50);
    assert_int_equal(log_test_open(&t, true, 50), RW_OK);
    assert_int_equal(s.bytes, rw_log_bytes(t.log));
    assert_int_equal(s.latest_epoch, rw_log_latest_epoch(t.log));
    assert_true(s.oldest_bytes > 0 && s.oldest_bytes < s.bytes);
    /* Retention agrees with it, on both sides of both limits. */
    for (int64_t now = 1000; now < 1400; now++) {
        t.config.retention_ms = 100;
        t.config.retention_bytes = -1;
        rw_log_configure(t.log, &t.config);
        int deleted = 0;
        bool is_due = rw_log_summary_is_due(&s, &t.config, now);
        assert_int_equal(rw_log_retain(t.log, now, INT64_MAX, &deleted), RW_OK);
        assert_int_equal(is_due, deleted > 0);
        if (deleted)
            break;
        assert_true(now < 1399);
    }
    t.config.retention_ms = -1;
    t.config.retention_bytes = (int64_t)(s.bytes - s.oldest_bytes);
    assert_true(rw_log_summary_is_due(&s, &t.config, 0));
    t.config.retention_bytes++;
    assert_false(rw_log_summary_is_due(&s, &t.config, 0));
    t.config.retention_bytes = 0;
    t.config.cleanup_delete = false;
    assert_false(rw_log_summary_is_due(&s, &t.config, INT64_MAX));
    log_test_deinit(&t);
}

static void an_empty_log_has_nothing_to_delete(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_log_summary s;
    log_test_init_sim(&t, 1, false);
    assert_int_equal(log_test_open(&t, false, 0), RW_OK);
    rw_log_summarize(t.log, &s);
    t.config.retention_ms = t.config.retention_bytes = 0;
    assert_false(rw_log_summary_is_due(&s, &t.config, INT64_MAX));
    rw_log_summary_init(&s);
    assert_false(rw_log_summary_is_due(&s, &t.config, INT64_MAX));
    log_test_deinit(&t);
}

static void is_stale_after_any_change(void **state)
{
    (void)state;
    for (int change = 0; change < 5; change++) {
        struct log_test t;
        struct rw_log_summary s;
        int deleted;
        close_one(&t, &s);
        assert_true(rw_log_is_untouched(&t.env, t.dir, &s.traces));
        t.config.retention_ms = 100;
        assert_int_equal(log_test_open(&t, true, s.end), RW_OK);
        if (change == 1)
            log_test_append(&t, 1, 2000, 1);
        if (change == 2)
            assert_int_equal(rw_log_truncate(t.log, 45), RW_OK);
        if (change == 3)
            assert_int_equal(rw_log_trim(t.log, 30), RW_OK);
        if (change == 4)
            assert_int_equal(rw_log_retain(t.log, 9000, INT64_MAX, &deleted), RW_OK);
        log_test_close(&t, change % 2);
        assert_int_equal(rw_log_is_untouched(&t.env, t.dir, &s.traces), change == 0);
        log_test_deinit(&t);
    }
}

static void as_text_and_back(void **state)
{
    (void)state;
    const struct rw_log_summary in = {.start = 3,
                                      .end = INT64_MAX,
                                      .start_epoch = -1,
                                      .latest_epoch = 7,
                                      .bytes = 11,
                                      .oldest_bytes = 5,
                                      .oldest_ms = INT64_MAX,
                                      .traces = {UINT64_MAX, -5, 42, 43, 44, 45}};
    struct rw_log_summary out;
    struct rw_uuid id;
    int32_t partition;
    struct rw_buf text;
    rw_buf_init(&text);
    rw_log_summary_format(&text, (struct rw_uuid){{9, 8}}, 12, &in);
    assert_int_equal(text.p[text.n - 1], '\n');
    text.p[text.n - 1] = 0;
    char *line = (char *)text.p;
    assert_int_equal(rw_log_summary_parse(line, &id, &partition, &out), RW_OK);
    assert_int_equal(partition, 12);
    assert_true(rw_uuid_eq(id, (struct rw_uuid){{9, 8}}));
    assert_memory_equal(&in, &out, sizeof(in));
    for (size_t i = 0; i < text.n - 1; i++) { /* no byte of it can change unnoticed */
        line[i] ^= 1;
        assert_int_equal(rw_log_summary_parse(line, &id, &partition, &out), RW_E_CORRUPT);
        line[i] ^= 1;
    }
    while (text.n-- > 1) {
        line[text.n - 1] = 0;
        assert_int_equal(rw_log_summary_parse(line, &id, &partition, &out), RW_E_CORRUPT);
    }
    text.n = 0;
    rw_buf_deinit(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(says_what_the_log_would),
        cmocka_unit_test(an_empty_log_has_nothing_to_delete),
        cmocka_unit_test(is_stale_after_any_change),
        cmocka_unit_test(as_text_and_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
