/* Which requests may be sent again after their answer was lost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "batch/batch.h"
#include "meta/written.h"
#include "wire/messages.h"

/* A record is its frame version, type and version; its fields are not looked at. */
static void note(struct rw_meta_written *w, int64_t offset, uint8_t frame, uint8_t type)
{
    const uint8_t value[] = {frame, type, 0};
    const struct rw_record record = {.offset = offset, .value = {value, sizeof(value)}};
    struct rw_builder b;
    struct rw_slice batch;
    rw_builder_init(&b);
    rw_builder_reset(&b, offset);
    assert_int_equal(rw_builder_add(&b, &record, NULL, 0), RW_OK);
    assert_int_equal(rw_builder_finish(&b, &batch), RW_OK);
    rw_meta_written_note(w, batch);
    rw_builder_deinit(&b);
}

static void other_changes_leave_no_doubt(void **state)
{
    (void)state;
    struct rw_meta_written w = {0};
    note(&w, 5, 1, RW_TOPIC_RECORD);
    note(&w, 6, 1, RW_PARTITION_CHANGE_RECORD);
    note(&w, 7, 1, RW_NO_OP_RECORD);
    assert_true(rw_meta_written_may_answer(&w, RW_API_CREATE_TOPICS, 5));
    assert_false(rw_meta_written_may_answer(&w, RW_API_CREATE_TOPICS, 6));
    assert_false(rw_meta_written_may_answer(&w, RW_API_DELETE_TOPICS, 0));
    assert_true(rw_meta_written_may_answer(&w, RW_API_ELECT_LEADERS, 6));
    assert_false(rw_meta_written_may_answer(&w, RW_API_ELECT_LEADERS, 7));
}

static void a_record_that_cannot_be_read_may_be_anything(void **state)
{
    (void)state;
    struct rw_meta_written w = {0};
    note(&w, 5, 9, RW_NO_OP_RECORD);
    assert_true(rw_meta_written_may_answer(&w, RW_API_DELETE_TOPICS, 5));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(other_changes_leave_no_doubt),
        cmocka_unit_test(a_record_that_cannot_be_read_may_be_anything),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
