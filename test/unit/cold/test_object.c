/* Whatever goes into an object comes back the same, and whatever is changed in it is noticed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/hash.h"
#include "base/mem.h"
#include "cold/open.h"
#include "samples.h"

static struct rw_buf batches, object;
static struct rw_builder builder;
static int64_t offset;

static struct rw_slice view(const struct rw_buf *b)
{
    return rw_slice(b->p, b->n);
}

static int forget(void **state)
{
    (void)state;
    rw_buf_deinit(&batches);
    rw_buf_deinit(&object);
    rw_builder_deinit(&builder);
    rw_builder_init(&builder);
    offset = 0;
    return 0;
}

static void add(int64_t ms, const void *value, size_t n)
{
    const struct rw_record r = {.timestamp = ms, .value = rw_slice(value, n)};
    assert_int_equal(rw_builder_add(&builder, &r, NULL, 0), RW_OK);
}

static struct rw_slice end_batch(void)
{
    struct rw_slice bytes;
    assert_int_equal(rw_builder_finish(&builder, &bytes), RW_OK);
    rw_buf_add(&batches, bytes.p, bytes.n);
    rw_builder_reset(&builder, builder.last_offset + 1);
    return rw_slice(batches.p + batches.n - bytes.n, bytes.n);
}

/* Returns the blocks of columns. */
static size_t there_and_back(size_t block_bytes)
{
    assert_int_equal(sample_pack(view(&batches), block_bytes, &object), RW_OK);
    return sample_compare(view(&batches), view(&object));
}

static void any_records_come_back(void **state)
{
    for (uint64_t seed = 0; seed < 8; seed++, forget(state)) {
        for (uint64_t i = 0; i < 48; i++)
            sample_batch(seed * 48 + i, &offset, &batches);
        assert_true(there_and_back(seed % 2 ? 20000 : 0) > 0);
    }
}

static void keep_going(void)
{
}

/* The packer would hide a fault of these two by storing the block as it is. */
static void columns_can_express_any_records(void **state)
{
    struct rw_splitter splitter = {.give_way = keep_going};
    struct rw_joiner joiner = {0};
    struct rw_records r = {0};
    for (uint64_t seed = 0; seed < 60; seed++, forget(state)) {
        struct rw_buf open = {0}, again = {0};
        for (uint64_t i = 0; i <= seed % 12; i++, batches.n = 0) {
            sample_batch(1000 + seed * 16 + i, &offset, &batches);
            assert_int_equal(rw_records_open(&r, batches.p, batches.n), RW_OK);
            rw_store_be32(batches.p + 8, (uint32_t)(RW_BATCH_HEADER_SIZE - 12 + r.end - r.at));
            rw_store_be32(batches.p + RW_BATCH_CRC_AT, 0);
            rw_buf_add(&open, batches.p, RW_BATCH_HEADER_SIZE);
            rw_buf_add(&open, r.at, (size_t)(r.end - r.at));
        }
        rw_buf_add(&open, (char[RW_COLUMNS_SLACK]){0}, RW_COLUMNS_SLACK);
        open.n -= RW_COLUMNS_SLACK;
        assert_int_equal(rw_split(&splitter, view(&open), &object), RW_OK);
        assert_int_equal(rw_join(&joiner, view(&object), &again), RW_OK);
        assert_true(rw_slice_eq(view(&open), view(&again)));
        rw_buf_deinit(&open);
        rw_buf_deinit(&again);
    }
    rw_records_deinit(&r);
    rw_splitter_deinit(&splitter);
    rw_joiner_deinit(&joiner);
}

/* These have 12.3 random bytes each. */
static void lines_take_little_more_than_their_entropy(void **state)
{
    char line[200];
    (void)state;
    builder.codec = RW_CODEC_ZSTD;
    for (int i = 0; i < 6000; i++) {
        const uint64_t r = rw_hash_int(1, i);
        const int n =
            snprintf(line, sizeof(line),
                     "{\"_time\":%" PRId64 ",\"level\":\"%s\",\"host\":\"web%d\","
                     "\"_msg\":\"job done id=%016" PRIx64 " user=%d took %d ms\"}",
                     1766000000000 + 20L * i, r & 1 ? "info" : "error", (int)(r >> 1 & 31),
                     rw_hash_int(2, i), (int)(r >> 8 & 0xffff), (int)(r >> 32 & 0xfff));
        add(1766000000000 + 20L * i, line, (size_t)n);
        if (i % 400 == 399)
            end_batch();
    }
    assert_int_equal(there_and_back(0), 1);
    assert_in_range(object.n, 6000 * 12, 6000 * 25 / 2);
}

static void what_gains_nothing_or_is_odd_is_stored_as_it_is(void **state)
{
    static uint64_t bytes[(5 << 20) / 8];
    for (size_t i = 0; i < 4000; i++)
        bytes[i] = rw_hash_int(3, (int64_t)i);
    for (size_t i = 0; i < 40; i++)
        add(1, bytes + 100 * i, 800);
    end_batch();
    assert_int_equal(there_and_back(0), 0);
    forget(state);

    builder.codec = RW_CODEC_LZ4;
    add(1, bytes, sizeof(bytes));
    end_batch();
    assert_int_equal(there_and_back(0), 0);
    forget(state);

    for (size_t i = 0; i < 100; i++)
        add(1, "the same line", 13);
    const size_t size = end_batch().n;
    batches.p[RW_BATCH_HEADER_SIZE + 1] = 1; /* the attributes of a record */
    rw_batch_set_max_timestamp(batches.p, size, 1);
    assert_int_equal(there_and_back(0), 0);
    rw_buf_deinit(&object);
    batches.p[RW_BATCH_HEADER_SIZE] = 1; /* and its length: they are no records at all */
    rw_batch_set_max_timestamp(batches.p, size, 1);
    assert_int_equal(there_and_back(0), 0);
}

static void the_head_tells_where_things_are(void **state)
{
    const struct rw_cold_packer_args args = {.name = {.from = 1, .random = 9, .partition = 4},
                                             .topic = RW_STR_LIT("t"),
                                             .block_bytes = 1};
    const struct rw_cold_aborted txns[] = {
        {5, 3, 20, 21}, {6, 0, 4, 3}, {5, 3, 20, 21}, {7, 0, 0, 0}, {8, 9, 30, 31}};
    const int64_t times[] = {100, 300, 200};
    struct rw_cold_packer *p = rw_cold_packer_new(&args);
    struct rw_cold_object o;
    struct rw_cold_head h;
    (void)state;
    for (size_t i = 0; i < RW_COUNT(txns); i++)
        assert_int_equal(rw_cold_packer_abort(p, &txns[i]), RW_OK);
    for (int i = 0; i < 3; i++) {
        builder.leader_epoch = i ? 7 : 2;
        add(times[i] - 50, "a", 1);
        add(times[i], "b", 1);
        const struct rw_slice batch = end_batch();
        assert_int_equal(rw_cold_packer_add(p, batch), RW_OK);
        assert_int_equal(rw_cold_packer_add(p, batch), RW_E_CORRUPT);
    }
    const struct rw_cold_index index = {rw_slice("index", 5), rw_slice("terms!", 6)};
    assert_int_equal(rw_cold_packer_finish(p, 9, index, &o, &object), RW_OK);
    rw_cold_packer_free(p);
    assert_int_equal(rw_cold_head_read(rw_slice(object.p, o.head_size), &o, &h), RW_OK);
    assert_true(o.name.to == 9 && o.name.epoch == 7 && o.min_ms == 50 && o.max_ms == 300);
    assert_true(h.n_blocks == 3 && h.terms_size == 6 && rw_slice_eq(h.index, index.in_head));
    assert_true(h.n_epochs == 2 && rw_cold_head_epoch(&h, 1).start == 2);
    assert_true(h.n_aborted == 2 && rw_cold_head_aborted(&h, 1).last_offset == 20);
    assert_true(rw_cold_find_offset(&h, 1) == 0 && rw_cold_find_offset(&h, 2) == 1);
    assert_true(rw_cold_find_offset(&h, 8) == 2 && rw_cold_find_offset(&h, 9) == 3);
    assert_true(rw_cold_find_time(&h, 0, 101) == 1 && rw_cold_find_time(&h, 4, 200) == 2);
    assert_true(rw_cold_find_time(&h, 4, 201) == 3 && rw_cold_blocks_within(&h, 1, 1) == 2);
    o.name.random++;
    assert_int_equal(rw_cold_head_read(view(&object), &o, &h), RW_E_CORRUPT);
    assert_int_equal(rw_cold_head_read(rw_slice(object.p, o.head_size - 1), NULL, &h), RW_E_SHORT);
}

static int read_all(void)
{
    struct rw_cold_unpacker *u = rw_cold_unpacker_new();
    struct rw_cold_head head;
    struct rw_buf out = {0};
    int rc = u ? rw_cold_head_read(view(&object), NULL, &head) : RW_E_NOMEM;
    for (size_t i = 0; !rc && i < head.n_blocks; i++) {
        const struct rw_cold_block b = rw_cold_head_block(&head, i);
        rc = rw_cold_unpack(u, &b, rw_slice(object.p + b.at, b.size), RW_COLD_RECOMPRESSED, &out);
    }
    rw_buf_deinit(&out);
    rw_cold_unpacker_free(u);
    return rc;
}

static void make_small_object(void)
{
    for (int i = 0; i < 60; i++) {
        char line[40];
        add(i, line,
            (size_t)snprintf(line, sizeof(line), "user=%d is %s", i, i % 3 ? "in" : "out"));
    }
    end_batch();
    assert_int_equal(there_and_back(0), 1);
}

static void every_changed_byte_is_noticed(void **state)
{
    (void)state;
    make_small_object();
    for (size_t i = 0; i < object.n; i++) {
        object.p[i] ^= 0x10;
        assert_int_equal(read_all(), RW_E_CORRUPT);
        object.p[i] ^= 0x10;
    }
}

static void any_allocation_may_fail(void **state)
{
    (void)state;
    make_small_object();
    for (uint64_t n = 1, made = 1; n <= made + 1; n++) {
        rw_buf_deinit(&object);
        rw_mem_fail_at(n, 0);
        int rc = sample_pack(view(&batches), 0, &object);
        rc = rc ? rc : read_all();
        made = rw_mem_count();
        rw_mem_fail_at(0, 0);
        assert_true(rc == RW_E_NOMEM || (!rc && sample_compare(view(&batches), view(&object))));
    }
}

static void a_name_has_one_spelling(void **state)
{
    static const char *const others[] = {
        "",
        "state/x/1",
        "AAAAAAAAAAAAAAAAAAAAAA/1/",
        "AAAAAAAAAAAAAAAAAAAAAA/1/0-5-0-0000000000000000",
        "AAAAAAAAAAAAAAAAAAAAAA/1/00000000000000000005-00000000000000000005-0-0000000000000000",
        "AAAAAAAAAAAAAAAAAAAAAA/1/00000000000000000000-99999999999999999999-0-0000000000000000",
        "AAAAAAAAAAAAAAAAAAAAAA/1/00000000000000000000-00000000000000000005-0-000000000000000x",
        "AAAAAAAAAAAAAAAAAAAAAA/1/00000000000000000000-00000000000000000005-0-0000000000000000.t"};
    const struct rw_cold_name names[] = {
        {.to = 5, .epoch = -1},
        {{{0xf8}}, INT64_MAX - 1, INT64_MAX, UINT64_MAX, INT32_MAX, INT32_MAX, true, 0}};
    char text[RW_COLD_NAME_SIZE];
    struct rw_cold_name name;
    (void)state;
    for (size_t i = 0; i < RW_COUNT(names); i++) {
        rw_cold_name_format(&names[i], text);
        assert_true(rw_cold_name_parse(rw_str(text), &name) && rw_cold_name_eq(&name, &names[i]));
    }
    for (size_t i = 0; i < RW_COUNT(others); i++)
        assert_false(rw_cold_name_parse(rw_str(others[i]), &name));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(any_records_come_back, forget),
        cmocka_unit_test_teardown(columns_can_express_any_records, forget),
        cmocka_unit_test_teardown(lines_take_little_more_than_their_entropy, forget),
        cmocka_unit_test_teardown(what_gains_nothing_or_is_odd_is_stored_as_it_is, forget),
        cmocka_unit_test_teardown(the_head_tells_where_things_are, forget),
        cmocka_unit_test_teardown(every_changed_byte_is_noticed, forget),
        cmocka_unit_test_teardown(any_allocation_may_fail, forget),
        cmocka_unit_test(a_name_has_one_spelling)};
    rw_builder_init(&builder);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
