/* What a stripe keeps in short form or counts ahead: answers stay exact, and little is read. */
#include "simulated.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/hash.h"
#include "log/state/damage.h"
#include "log/format/path.h"
#include "log/repair/reopen.h"
#include "log/write/txn.h"
#include "search/index/dictionary.h"
#include "search/index/precision.h"

enum { LINES = 3000, LINES_PER_GRANULE = 30, LINE_SIZE = 200 };

static uint64_t random_of(int i)
{
    return rw_hash_int(1, i);
}

static void open_with_lines(void (*format)(char *line, int i))
{
    struct rw_index_state indexed;
    char line[LINE_SIZE];
    open_rig(NULL);
    rig.build.stripe_bytes = 1 << 20;
    for (int i = 0; i < LINES; i++) {
        format(line, i);
        search_rig_add(&rig, i * 10, rw_str(line));
        if (i % LINES_PER_GRANULE == LINES_PER_GRANULE - 1)
            search_rig_end_batch(&rig);
    }
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
}

/* Returns how many granules were read. */
static uint64_t compare_with_scan(const char *query)
{
    rig.run.no_cache = rig.run.no_index = true;
    assert_int_equal(search_rig_search(&rig, rw_str(query)), RW_OK);
    struct rw_buf scanned = rig.answer;
    rig.answer = (struct rw_buf){0};
    rig.run.no_index = false;
    assert_int_equal(search_rig_search(&rig, rw_str(query)), RW_OK);
    if (!rig.progress.matches || strcmp(rw_buf_cstr(&scanned), rw_buf_cstr(&rig.answer)) != 0)
        fail_msg("%s: %s, not %s", query, rw_buf_cstr(&rig.answer), rw_buf_cstr(&scanned));
    rw_buf_deinit(&scanned);
    return rig.progress.granules_read;
}

static void span_id(char *line, int i)
{
    sprintf(line, "%016" PRIx64, random_of(i));
}

static void trace_id(char *line, int i)
{
    sprintf(line, "%016" PRIx64 "%016" PRIx64, random_of(i), random_of(-i));
}

static void clock_ms(char *line, int i)
{
    sprintf(line, "1766000%06d", i * 37);
}

static void counter_of_a_host(char *line, int i)
{
    sprintf(line, "%08" PRIx32 "%08x", (uint32_t)random_of(i % 50), i / 50);
}

static void check_numbers(void (*format)(char *line, int i), unsigned class,
                          enum rw_precision precision)
{
    char line[LINE_SIZE], query[2 * LINE_SIZE];
    struct rw_stripe s;
    open_with_lines(format);
    rw_stripe_open(&s, &rig.source, 0, LINES);
    assert_int_equal(
        rw_stripe_section(&s, RW_SECTION_DIRECTORY).p[RW_DIRECTORY_PRECISIONS_AT + class],
        precision);
    assert_int_equal(rw_stripe_close(&s), RW_OK);
    for (int from = 0; from < 11; from++) {
        format(line, from * 271);
        assert_in_range(compare_with_scan(line), 1, 2);
        for (int to = from + 3; line[to - 1] && to <= 18; to++) {
            sprintf(query, "%s%.*s%s | count", from ? "*" : "", to - from, line + from,
                    line[to] ? "*" : "");
            const uint64_t read = compare_with_scan(query);
            assert_true(read <= 3 || format != span_id || to - from < 8);
        }
    }
    close_rig(NULL);
}

static void long_numbers_are_found_by_every_part(void **state)
{
    (void)state;
    check_numbers(span_id, 16, RW_THINNED);
    check_numbers(trace_id, RW_CLASS_LONG_NUMBER, RW_THINNED);
    check_numbers(clock_ms, 13, RW_ROUNDED);
    check_numbers(counter_of_a_host, 16, RW_EXACT);
}

/* The host is in turn nested in a message, given twice, absent, and escaped. */
static void request(char *line, int i)
{
    static const char *const hosts[] = {"\"host\":\"a\"", "\"msg\":\"to host=b\"",
                                        "\"host\":\"c\",\"host\":\"a\"", "\"host\":null",
                                        "\"host\":\"\\u0061\""};
    const uint64_t r = i ? random_of(i) : 0;
    sprintf(line, "{\"_bytes\":1,%s,\"level\":\"%s\",\"http\":{\"status\":%d},\"id\":\"r%d\"%s}",
            hosts[r % 5],
            i == 2999 ? "fatal"
            : r % 7   ? "info"
                      : "error",
            i / 10 == 150 ? 503 : 200, i, i >= 45 ? ",\"late\":true" : "");
}

static void fields_with_few_values_are_counted_without_reading(void **state)
{
    (void)state;
    static const struct {
        const char *query;
        uint64_t read_max;
    } cases[] = {{"| count by host", 0},
                 {"level:error -host:=a | count by host, level", 0},
                 {"host:\"\" | count", 0},
                 {"http.status:>=500 | count", 0},
                 {"http.status:>=500", 5},
                 {"http.status:>=500 | count by host", 5},
                 {"| count by late", 2},
                 {"_offset:[100, 2900) | count by host", 20},
                 {"| count by _time:20s, host", 10},
                 {"http.status:200 OR late:true | count", 5},
                 {"| count by host, http.status", 100},
                 {"| count by _bytes", 100},
                 {"| count by id", 100},
                 {"level:>=error | count by id", 100},
                 {"level:error OR r7 | limit 1000", 1000}};
    open_with_lines(request);
    for (size_t i = 0; i < RW_COUNT(cases); i++)
        if (compare_with_scan(cases[i].query) > cases[i].read_max)
            fail_msg("%s reads %" PRIu64, cases[i].query, rig.progress.granules_read);
    close_rig(NULL);
}

/* With `often`, the first line of a granule has a host too, which makes that field a facet. */
static void check_hidden_hosts(bool often)
{
    struct rw_index_state indexed;
    open_rig(NULL);
    rig.build.stripe_bytes = 1 << 20;
    for (int i = 0; i < LINES; i++) {
        const bool names_one = i == 1501 || (often && i == 0);
        search_rig_add_labelled(&rig, "host", i % 2 ? "web" : "db",
                                names_one ? "msg=\"no answer from host=db\"" : "msg=\"db is up\"");
        if (i % LINES_PER_GRANULE == LINES_PER_GRANULE - 1)
            search_rig_end_batch(&rig);
    }
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    assert_int_equal(compare_with_scan("host:=db | count"), 1);
    assert_string_equal(rw_buf_cstr(&rig.answer), "1501 ");
    assert_int_equal(compare_with_scan("-host:=db | count"), 1);
    assert_string_equal(rw_buf_cstr(&rig.answer), "1499 ");
    assert_int_equal(compare_with_scan("| count by host"), 0);
    close_rig(NULL);
}

static void only_granules_with_a_hidden_host_are_read_for_it(void **state)
{
    (void)state;
    check_hidden_hosts(false);
    check_hidden_hosts(true);
}

static void array_in_a_message(char *line, int i)
{
    strcpy(line,
           i == 77 ? "{\"log\":\"{\\\"errors\\\":[{\\\"m\\\":\\\"x\\\\nzebra\\\"}]}\"}" : "-");
}

static void text_that_is_escaped_twice_is_indexed(void **state)
{
    (void)state;
    open_with_lines(array_in_a_message);
    assert_int_equal(compare_with_scan("errors.m:zebra"), 1);
    close_rig(NULL);
}

static void short_decimal(char *line, int i)
{
    strcpy(line, i % 100 ? "7 42" : &"90807042"[i / 100 % 8]);
}

static void short_numbers_are_found_by_their_length(void **state)
{
    (void)state;
    open_with_lines(short_decimal);
    for (const char *number = "90807042"; strlen(number) >= 3; number++)
        assert_int_equal(compare_with_scan(number), 4);
    close_rig(NULL);
}

static void add_numbers(struct rw_terms *t, int digits, int n)
{
    char line[LINE_SIZE];
    for (int i = 0; i < n; i++)
        rw_terms_add(t, (struct rw_str){line, sprintf(line, "%0*d", digits, i)}, true);
    assert_int_equal(t->classes[digits].n, n);
}

static void inherited_memory_is_given_back_before_more_is_taken(void **state)
{
    (void)state;
    struct rw_terms *old = rw_terms_new(1, NULL), *t = rw_terms_new(1, NULL);
    add_numbers(old, 6, 40000);
    rw_terms_inherit(t, old);
    add_numbers(t, 6, 100);
    assert_true(t->classes[6].cap >= 40000);
    add_numbers(t, 7, 40000);
    assert_int_equal(t->classes[6].cap, 100);
    assert_int_equal(t->classes[6].at[99].term, 0x99);
    rw_terms_free(t);
}

static void codes_of_every_length_are_read_back(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 64; k++) {
        const unsigned least_shift = k < 8 ? 8 - k : 0;
        struct rw_buf buf = {0};
        struct rw_bits_out out = {.buf = &buf};
        for (unsigned shift = least_shift; shift < 64; shift++)
            rw_bits_put_code(&out, random_of((int)k) >> shift, k);
        rw_bits_flush(&out);
        const size_t size = buf.n;
        rw_buf_add(&buf, (char[RW_BITS_PADDING]){0}, RW_BITS_PADDING);
        struct rw_bits_in in = {buf.p, 0, size * 8};
        for (unsigned shift = least_shift; shift < 64; shift++)
            assert_int_equal(rw_bits_get_code(&in, k), random_of((int)k) >> shift);
        assert_int_equal((in.at + 7) / 8, size);
        rw_buf_deinit(&buf);
    }
}

static void tokens_are_the_same_at_every_place(void **state)
{
    (void)state;
    struct rw_tokens t = {0};
    char line[LINE_SIZE], got[LINE_SIZE];
    for (int blanks = 0; blanks < 40; blanks++) {
        sprintf(line, "%*sÄrger日本X€ a.b.c.d.e.f.g.h.i.j.k.l.m.n.o.p A_1 語", blanks, "");
        assert_true(rw_tokens_split(&t, rw_str(line)));
        for (size_t i = 0, n = 0; i < t.n; i++)
            n += (size_t)sprintf(got + n, "%.*s|", rw_token(&t, i).n, rw_token(&t, i).p);
        assert_string_equal(got, "ärger|日本|x|€|a|b|c|d|e|f|g|h|i|j|k|l|m|n|o|p|a_1|語|");
    }
    rw_tokens_deinit(&t);
}

static void add_transaction(const char *line, bool commit)
{
    const struct rw_txn_marker marker = {.producer_id = 7, .commit = commit};
    const struct rw_append_args args = {.as_leader = true, .internal = true};
    struct rw_append_info info;
    struct rw_slice bytes;
    rig.batch.producer_id = marker.producer_id;
    rig.batch.producer_epoch = 0;
    rig.batch.attributes = RW_ATTR_TRANSACTIONAL;
    search_rig_add(&rig, 0, rw_str(line));
    assert_int_equal(rw_builder_finish(&rig.batch, &bytes), RW_OK);
    assert_int_equal(rw_log_append(rig.source.log, rig.batch.finished->p, bytes.n, &args, &info),
                     RW_OK);
    rw_builder_reset(&rig.batch, 0);
    assert_int_equal(rw_log_append_marker(rig.source.log, &marker, 0, 0), RW_OK);
}

static void a_corrupt_marker_affects_only_earlier_batches_and_only_until_its_repair(void **state)
{
    (void)state;
    const struct rw_log_open_args args = {.resumes = true, .recovery_point = 4};
    struct rw_log_config config;
    struct rw_index_state indexed;
    struct rw_path segment;
    open_rig(NULL);
    add_transaction("aborted", false);
    const uint64_t in_marker = rw_log_bytes(rig.source.log) - 1;
    add_transaction("committed", true);
    assert_int_equal(search_rig_upload(&rig, 2, RW_INDEX_NEVER), RW_OK);
    assert_int_equal(rw_path_of(&segment, DIR, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    assert_int_equal(rw_log_flush_now(rig.source.log, NULL), RW_OK);
    assert_int_equal(rw_log_close(rig.source.log, false), RW_OK);
    assert_int_equal(rw_sim_disk_rot(sim.disk, segment.s, in_marker, 1), RW_OK);
    rw_log_config_init(&config);
    assert_int_equal(rw_log_open(rig.source.env, DIR, &config, &args, &rig.source.log), RW_OK);
    assert_true(rw_log_has_unread_producers(rig.source.log));
    assert_int_equal(search_rig_upload(&rig, 4, RW_INDEX_NEVER), RW_OK);
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);

    assert_int_equal(rw_sim_disk_rot(sim.disk, segment.s, in_marker, 1), RW_OK);
    rw_log_forget_damage(rig.source.log, (struct rw_range){1, 2});
    assert_int_equal(rw_log_mend(&rig.source.log, NULL), RW_OK);
    compare_with_scan("| count");
    close_rig(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_numbers_are_found_by_every_part),
        cmocka_unit_test(short_numbers_are_found_by_their_length),
        cmocka_unit_test(inherited_memory_is_given_back_before_more_is_taken),
        cmocka_unit_test(codes_of_every_length_are_read_back),
        cmocka_unit_test(tokens_are_the_same_at_every_place),
        cmocka_unit_test(text_that_is_escaped_twice_is_indexed),
        cmocka_unit_test(fields_with_few_values_are_counted_without_reading),
        cmocka_unit_test(only_granules_with_a_hidden_host_are_read_for_it),
        cmocka_unit_test(a_corrupt_marker_affects_only_earlier_batches_and_only_until_its_repair),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
