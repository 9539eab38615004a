/*
 * backup/mirror/transcript.h. A log is a text with a character for each offset: a small letter is a
 * record, a capital one a record of a transaction, + and - are its markers, and . is nothing. A
 * marker also spans the _ before it, as a gap marker does.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "backup/mirror/transcript.h"
#include "base/assert.h"
#include "batch/gap_marker.h"
#include "wire/backup.h"

enum { ROOM = 32, PRODUCER = 7, LARGE = 200000, DAY_MS = 86400000 };

struct marker {
    int64_t offset, timestamp;
    char type;
};

static struct {
    struct marker marker; /* the copy's last */
    int n_empty;
    char copy[ROOM];
    size_t value_size;
    struct rw_transcript transcript;
    struct rw_buf bytes;
    struct rw_fetch_aborted aborted[ROOM];
    struct rw_fetch_cursor batches;
    int64_t stable_end;
} m;

static struct rw_record record_at(const char *log, int64_t offset)
{
    static const char value[LARGE];
    return (struct rw_record){offset, 100 + offset, rw_slice(log + offset, 1),
                              .value = rw_slice(value, m.value_size)};
}

/* As a leader does. */
static int append(struct rw_batcher *b, struct rw_slice batch)
{
    struct rw_records all = {0};
    struct rw_record r;
    struct rw_batch header;
    (void)b;
    assert_int_equal(rw_batch_check(batch.p, batch.n, &header), RW_OK);
    assert_int_equal(header.base_offset, strlen(m.copy));
    assert_true(header.leader_epoch == RW_RESTORED_BATCH_EPOCH);
    assert_true(rw_batch_is_gap_marker(&header, batch.p) ||
                (header.attributes == 0 && header.producer_id == RW_NO_PRODUCER_ID));
    m.n_empty += header.records_count == 0;
    memset(m.copy + header.base_offset, '.', (size_t)header.last_offset_delta + 1);
    assert_int_equal(rw_records_open(&all, batch.p, batch.n), RW_OK);
    while (rw_records_next(&all, &r) == 1)
        if (rw_batch_is_control(&header))
            m.marker = (struct marker){r.offset, r.timestamp, "-+"[r.key.p[3]]};
        else
            m.copy[r.offset] = (char)r.key.p[0];
    rw_records_deinit(&all);
    return RW_OK;
}

static void add_batch(const char *log, int64_t offset)
{
    const struct rw_record r = record_at(log, offset);
    const char c = log[offset];
    struct rw_builder b;
    struct rw_slice batch;
    rw_builder_init(&b);
    rw_builder_reset(&b, offset);
    b.producer_id = PRODUCER;
    b.attributes = c < 'a' ? RW_ATTR_TRANSACTIONAL : 0;
    b.base_offset -= offset > 0 && log[offset - 1] == '_';
    assert_int_equal(c >= 'A' ? rw_builder_copy(&b, &r)
                     : b.base_offset < offset
                         ? rw_gap_marker_build(&b, offset, RW_CONTROL_COMMIT, r.timestamp, 0)
                         : rw_control_build(&b, c == '+' ? RW_CONTROL_COMMIT : RW_CONTROL_ABORT,
                                            r.timestamp, PRODUCER, 0, 0),
                     RW_OK);
    assert_int_equal(rw_builder_finish(&b, &batch), RW_OK);
    rw_buf_add(&m.bytes, batch.p, batch.n);
    rw_builder_deinit(&b);
}

static void fetch(const char *log)
{
    m.stable_end = (int64_t)strlen(log);
    m.batches = (struct rw_fetch_cursor){.aborted = m.aborted};
    for (int64_t i = 0, first = 0; log[i]; i++) {
        if (i >= m.transcript.at && log[i] != '.' && log[i] != '_')
            add_batch(log, i);
        if (i >= m.transcript.at && log[i] == '-')
            m.aborted[m.batches.n_aborted++] = (struct rw_fetch_aborted){PRODUCER, first};
        first = log[i] == '+' || log[i] == '-' ? i + 1 : first;
    }
    m.batches.left = rw_slice(m.bytes.p, m.bytes.n);
}

static void resume(const char *copy, const char *source, int64_t start,
                   struct rw_mirror_rules rules)
{
    struct rw_transcript *t = &m.transcript;
    *t = (struct rw_transcript){rules, .last.offset = -1, .end = (int64_t)strlen(copy)};
    m.marker = (struct marker){0};
    m.n_empty = 0;
    memset(m.copy, 0, sizeof(m.copy));
    for (int64_t i = 0; copy[i]; i++) {
        const struct rw_record r = record_at(copy, i);
        if ((m.copy[i] = copy[i]) != '.')
            t->last = (struct rw_last_record){i, r.timestamp, rw_backup_record_crc(&r)};
    }
    rw_transcript_resume(t, start, (int64_t)strlen(source), DAY_MS);
    fetch(source);
}

static void check_copy(const char *expected, enum rw_mirror_stop stop)
{
    struct rw_transcriber by = {.batcher.take = append, .now_ms = DAY_MS + 10};
    struct rw_transcript *t = &m.transcript;
    rw_builder_init(&by.batcher.builder);
    if (!t->stop)
        assert_int_equal(rw_transcript_add(t, &by, m.batches,
                                           rw_fetch_cursor_end(&m.batches, t->at), m.stable_end),
                         RW_OK);
    rw_builder_deinit(&by.batcher.builder);
    rw_records_deinit(&by.records);
    rw_buf_deinit(&m.bytes);
    assert_string_equal(m.copy, expected);
    assert_int_equal(t->end, strlen(expected));
    assert_int_equal(t->stop, stop);
    assert_true(stop == RW_MIRROR_DIVERGED ? !rw_transcript_agrees(t)
                                           : stop || rw_transcript_agrees(t));
}

static void only_committed_records_are_copied_wherever_it_resumes(void **state)
{
    const char source[] = "aBcD-EF+G-H+I-", whole[] = "a.c..EF...H...";
    (void)state;
    for (size_t i = 0; i < 2 * sizeof(whole); i++) {
        char copy[ROOM] = "";
        memcpy(copy, whole, i / 2);
        m.value_size = i % 2 ? 1 : LARGE;
        resume(copy, source, 0, (struct rw_mirror_rules){0});
        check_copy(whole, RW_MIRROR_GOES_ON);
        assert_int_equal(m.n_empty, 0);
    }
}

static void a_gap_gets_a_marker_only_from_a_transaction(void **state)
{
    const struct {
        const char *source, *expected;
        int64_t fetched_end, stable_end;
        struct marker marker;
    } cases[] = {
        {"A+", "A.", 2, 2, {1, 101, '+'}}, {"A+BC-", "A....", 5, 5, {4, 104, '-'}},
        {"A+BC-", "A", 4, 5, {0}},         {"A+BC-", "A...", 4, 4, {3, RW_NO_TIMESTAMP, '-'}},
        {"a..b", "a..b", 4, 4, {0}},
    };
    (void)state;
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        resume("", cases[i].source, 0, (struct rw_mirror_rules){0});
        m.batches.left.n -= cases[i].source[cases[i].fetched_end] != 0;
        m.stable_end = cases[i].stable_end;
        check_copy(cases[i].expected, RW_MIRROR_GOES_ON);
        assert_int_equal(m.marker.type, cases[i].marker.type);
        assert_int_equal(m.marker.offset, cases[i].marker.offset);
        assert_int_equal(m.marker.timestamp, cases[i].marker.timestamp);
        assert_int_equal(m.n_empty, 0);
    }
}

static void it_stops_where_the_copy_would_differ(void **state)
{
    const struct rw_mirror_rules plain = {0}, masked = {.has_masks = true};
    const struct rw_mirror_rules compacted = {true, .tombstone_ms = 100, .safe_ms = DAY_MS};
    const struct rw_mirror_rules away = {true, .tombstone_ms = 1};
    const struct {
        const char *copy, *source;
        int64_t start;
        struct rw_mirror_rules rules;
        const char *expected;
        enum rw_mirror_stop stop;
    } cases[] = {
        {"abc", "ab", 0, plain, "abc", RW_MIRROR_TRUNCATED},
        {"abc", "abxy", 0, plain, "abc", RW_MIRROR_DIVERGED},
        {"abc", "abxy", 0, compacted, "abc", RW_MIRROR_DIVERGED},
        {"abc", "abxy", 0, masked, "abcy", RW_MIRROR_GOES_ON},
        {"aB.", "aB-c", 0, plain, "aB.", RW_MIRROR_DIVERGED},
        {"a..", "a.xy", 0, plain, "a..", RW_MIRROR_DIVERGED},
        {"ab", "abcd", 3, plain, "ab.d", RW_MIRROR_GOES_ON},
        {"ab", "abcd", 3, {.keeps_start = true}, "ab", RW_MIRROR_OVERTAKEN},
        {"ab", "abcd", 2, plain, "abcd", RW_MIRROR_GOES_ON},
        {"ab", "axyz", 3, {.has_diverged = true}, "ab", RW_MIRROR_DIVERGED},
        {"ab", "axyz", 2, {.has_diverged = true}, "ab", RW_MIRROR_DIVERGED},
        {"ab", "a.yz", 0, {true, .has_diverged = true}, "ab", RW_MIRROR_DIVERGED},
        {"ab", "abcd", 1, {.has_diverged = true}, "abcd", RW_MIRROR_GOES_ON},
        {".", "abcd", 3, plain, "...d", RW_MIRROR_GOES_ON},
        {"ab", "a.c.e", 0, compacted, "abc.e", RW_MIRROR_GOES_ON},
        {"ab", "a.c.e", 0, away, "abc", RW_MIRROR_MISSED_TOMBSTONES},
        {"ab", "abc_+e", 0, away, "abc", RW_MIRROR_MISSED_TOMBSTONES},
        {"ab", "..cD-e", 0, away, "abc..e", RW_MIRROR_GOES_ON},
        {"", "a.c.e", 0, away, "a.c.e", RW_MIRROR_GOES_ON},
    };
    (void)state;
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        resume(cases[i].copy, cases[i].source, cases[i].start, cases[i].rules);
        check_copy(cases[i].expected, cases[i].stop);
    }
}

static void a_batch_that_is_cut_off_waits_and_a_bad_one_stops(void **state)
{
    (void)state;
    resume("", "ab", 0, (struct rw_mirror_rules){0});
    m.batches.left.n--;
    check_copy("a", RW_MIRROR_GOES_ON);
    resume("", "ab", 0, (struct rw_mirror_rules){0});
    m.bytes.p[m.bytes.n - 2] ^= 1;
    check_copy("a", RW_MIRROR_DAMAGED);
    resume("", "ab", 0, (struct rw_mirror_rules){0});
    m.bytes.p[m.bytes.n / 2 + RW_BATCH_MAGIC_AT] = 1;
    check_copy("a", RW_MIRROR_OLD_FORMAT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_committed_records_are_copied_wherever_it_resumes),
        cmocka_unit_test(a_gap_gets_a_marker_only_from_a_transaction),
        cmocka_unit_test(it_stops_where_the_copy_would_differ),
        cmocka_unit_test(a_batch_that_is_cut_off_waits_and_a_bad_one_stops),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
