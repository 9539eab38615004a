/* What a replica does next, and what a leader concludes from a listing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include "base/mem.h"
#include "cold/notes.h"
#include "cold/prefixes.h"
#include "cold/tiering.h"

enum { INTERVAL_US = 1000 };

static struct rw_tiering machine;
static struct rw_tiering_facts facts;
static const struct rw_uuid own = {{1}}, source = {{2}};
static struct rw_cold_listing listing;
static struct rw_cold_sources sources;
static struct rw_cold_surveyor surveyor;

static int begin(void **state)
{
    (void)state;
    machine = (struct rw_tiering){0};
    facts = (struct rw_tiering_facts){.term.role = RW_TIERING_LEADS, .interval_us = INTERVAL_US};
    sources = (struct rw_cold_sources){.ids = {source}, .n = 1};
    surveyor = (struct rw_cold_surveyor){.topic_id = own, .sources = &sources, .stamp = 50};
    return 0;
}

static int end(void **state)
{
    (void)state;
    rw_cold_listing_deinit(&listing);
    return 0;
}

/* ---- the machine ---- */

static enum rw_tiering_action after(enum rw_tiering_event_kind kind, int64_t offset)
{
    const struct rw_tiering_event event = {.kind = kind, .pages = 1, .offset = offset};
    return rw_tiering_step(&machine, &event, &facts);
}

static void an_idle_leader_asks_the_store_nothing(void **state)
{
    (void)state;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_WAIT);
}

static void a_listing_precedes_the_first_upload_and_follows_a_failed_one(void **state)
{
    (void)state;
    facts.is_upload_due = true;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SURVEY);
    assert_int_equal(after(RW_TIERING_DONE, INT64_MAX), RW_TIERING_UPLOAD);
    assert_int_equal(after(RW_TIERING_DONE, 10), RW_TIERING_UPLOAD);
    assert_int_equal(after(RW_TIERING_FAILED, 0), RW_TIERING_WAIT);
    facts.now_us += INTERVAL_US;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SURVEY);
}

/* Retention may delete its records meanwhile, and then nothing else would find the object. */
static void a_failed_upload_is_looked_for_when_nothing_is_due_any_more(void **state)
{
    (void)state;
    facts.is_upload_due = true;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SURVEY);
    assert_int_equal(after(RW_TIERING_DONE, INT64_MAX), RW_TIERING_UPLOAD);
    assert_int_equal(after(RW_TIERING_FAILED, 0), RW_TIERING_WAIT);
    facts.is_upload_due = false;
    facts.now_us += INTERVAL_US;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SURVEY);
    assert_int_equal(after(RW_TIERING_DONE, INT64_MAX), RW_TIERING_WAIT);
}

static void the_file_of_rows_is_written_before_the_first_upload(void **state)
{
    (void)state;
    facts.lacks_file = true;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_WAIT);
    facts.is_upload_due = true;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SURVEY);
    assert_int_equal(after(RW_TIERING_DONE, INT64_MAX), RW_TIERING_SAVE);
    facts.lacks_file = false;
    assert_int_equal(after(RW_TIERING_DONE, 0), RW_TIERING_UPLOAD);
}

static void an_upload_does_not_wait_for_a_file_that_cannot_be_written(void **state)
{
    (void)state;
    facts.lacks_file = facts.is_upload_due = true;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SURVEY);
    assert_int_equal(after(RW_TIERING_DONE, INT64_MAX), RW_TIERING_SAVE);
    assert_int_equal(after(RW_TIERING_FAILED, 0), RW_TIERING_UPLOAD);
}

static void a_listing_of_an_earlier_term_does_not_count(void **state)
{
    (void)state;
    facts.is_upload_due = true;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SURVEY);
    facts.term.leader_epoch++;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_CANCEL);
    assert_int_equal(after(RW_TIERING_DONE, INT64_MAX), RW_TIERING_SURVEY);
}

static void the_start_is_stored_before_objects_go(void **state)
{
    (void)state;
    facts.trimmed = 20;
    assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SAVE);
    assert_int_equal(rw_tiering_removable(&machine, &facts), 0);
    assert_int_equal(after(RW_TIERING_DONE, 30), RW_TIERING_SURVEY);
    assert_int_equal(rw_tiering_removable(&machine, &facts), 20);
}

static void a_start_within_an_object_is_noted_now_and_then(void **state)
{
    (void)state;
    for (facts.trimmed = 20; facts.trimmed < 23; facts.now_us += INT64_C(2) * INTERVAL_US) {
        assert_int_equal(after(RW_TIERING_LOOK, 0), RW_TIERING_SAVE);
        assert_int_equal(after(RW_TIERING_DONE, facts.trimmed), RW_TIERING_SURVEY);
        facts.trimmed++;
        assert_int_equal(after(RW_TIERING_DONE, 100), RW_TIERING_WAIT);
    }
}

static void switching_off_lists_several_times_and_ends(void **state)
{
    (void)state;
    int surveys = 0;
    facts.term = (struct rw_tiering_term){.role = RW_TIERING_OFF, .floor = 7};
    for (; after(RW_TIERING_LOOK, 0) == RW_TIERING_SURVEY; facts.now_us += INT32_MAX, surveys++)
        (void)after(RW_TIERING_DONE, INT64_MAX);
    assert_in_range(surveys, 2, 9);
    assert_int_equal(machine.busy, RW_TIERING_FORGET);
}

/* ---- listings ---- */

static struct rw_cold_name name_of(struct rw_uuid id, int64_t from, int64_t to, int64_t stamp)
{
    return (struct rw_cold_name){id, from, to, .random = rw_cold_stamped(stamp, 0)};
}

static void list(struct rw_uuid id, int64_t from, int64_t to, int64_t stamp)
{
    const struct rw_cold_name name = name_of(id, from, to, stamp);
    assert_int_equal(rw_cold_listing_add(&listing, &name), RW_OK);
    rw_cold_listing_sort(&listing);
}

static bool is_garbage(struct rw_uuid id, int64_t from, int64_t to, int64_t stamp)
{
    const struct rw_cold_name name = name_of(id, from, to, stamp);
    return rw_cold_is_garbage(&name, &surveyor);
}

static void garbage_is_known_by_its_name(void **state)
{
    (void)state;
    surveyor.start = 30;
    surveyor.removable = 20;
    assert_true(is_garbage(own, 0, 20, 50));
    assert_false(is_garbage(own, 0, 21, 50));
    assert_false(is_garbage(own, 0, 20, 51));
    assert_false(is_garbage(source, 0, 20, 1));
    surveyor.takes_over = true;
    assert_true(is_garbage(source, 0, 20, 99));
    surveyor.floor = 10;
    assert_true(is_garbage(own, 90, 99, 9));
    assert_false(is_garbage(own, 90, 99, 10));
}

static void a_hole_gets_the_latest_objects_and_gaps_are_told(void **state)
{
    (void)state;
    struct rw_cold_findings f;
    surveyor.local_start = 50;
    list(source, 5, 10, 99);
    list(own, 20, 50, 1);
    list(own, 30, 60, 2);
    assert_int_equal(rw_cold_survey(&listing, &surveyor, &f), RW_OK);
    assert_int_equal(f.n_found, 3);
    assert_true(f.found[0].is_foreign && f.lacks_more);
    assert_true(f.found[1].from == 20 && f.found[1].to == 30);
    assert_true(f.found[2].from == 30 && f.found[2].to == 50);
    assert_int_equal(f.first_present, 5);
    rw_free(f.found);
}

/* ---- notes ---- */

static void list_note(struct rw_uuid id, enum rw_cold_note note, int64_t to, int64_t stamp)
{
    struct rw_cold_name name = name_of(id, 0, to, stamp);
    name.note = (uint8_t)note;
    assert_int_equal(rw_cold_listing_add(&listing, &name), RW_OK);
    rw_cold_listing_sort(&listing);
}

static bool is_key(struct rw_str key)
{
    struct rw_cold_name name;
    return rw_cold_key_parse(key, &name);
}

static void a_note_is_no_object_and_a_foreign_file_is_not_garbled(void **state)
{
    (void)state;
    const struct rw_cold_name note = {.to = 7, .note = RW_COLD_CLAIM};
    char key[RW_COLD_NAME_SIZE];
    struct rw_cold_name read;
    rw_cold_name_format(&note, key);
    assert_string_equal(key,
                        "AAAAAAAAAAAAAAAAAAAAAA/0/.00000000000000000000-00000000000000000007-0-"
                        "0000000000000000.owner");
    assert_true(rw_cold_key_parse(rw_str(key), &read) && rw_cold_name_eq(&read, &note));
    assert_false(rw_cold_name_parse(rw_str(key), &read));
    key[30] = 'x';
    assert_true(rw_cold_key_is_garbled(rw_str(key), is_key));
    assert_false(rw_cold_key_is_garbled(rw_str("AAAAAAAAAAAAAAAAAAAAAA/0/notes.txt"), is_key));
}

static void a_start_is_noted_when_it_has_moved(void **state)
{
    (void)state;
    struct rw_cold_listing due = {0}, garbage = {0};
    list(own, 10, 20, 1);
    list(own, 20, 30, 1);
    list_note(own, RW_COLD_START, 10, 1);
    surveyor.end = 40;
    surveyor.removable = 10;
    assert_int_equal(rw_cold_notes_plan(&listing, &surveyor, 0, 0, &due, &garbage), RW_OK);
    assert_true(due.n == 0 && garbage.n == 0);
    surveyor.removable = 19;
    assert_int_equal(rw_cold_notes_plan(&listing, &surveyor, 0, 0, &due, &garbage), RW_OK);
    assert_true(due.n == 1 && due.names->to == 19 && garbage.n == 1 && garbage.names->to == 10);
    rw_cold_listing_deinit(&due);
    rw_cold_listing_deinit(&garbage);
}

static void a_start_is_noted_before_void_objects_are_removed(void **state)
{
    (void)state;
    struct rw_cold_listing due = {0}, garbage = {0};
    list(own, 10, 20, 1);
    list(own, 20, 30, 5);
    surveyor.start = 25;
    surveyor.end = 40;
    surveyor.removable = 0;
    surveyor.floor = 5;
    assert_int_equal(rw_cold_notes_plan(&listing, &surveyor, 0, 0, &due, &garbage), RW_OK);
    assert_true(due.n == 1 && due.names->to == 20);
    rw_cold_listing_deinit(&due);
    rw_cold_listing_deinit(&garbage);
}

static void a_new_leader_repeats_the_start_that_it_agrees_with(void **state)
{
    (void)state;
    struct rw_cold_listing due = {0}, garbage = {0};
    list_note(own, RW_COLD_START, 15, 1);
    surveyor.end = 40;
    surveyor.leader_epoch = 1;
    surveyor.removable = 0;
    for (surveyor.start = 14; surveyor.start <= 15; surveyor.start++) {
        assert_int_equal(due.n, 0);
        assert_int_equal(rw_cold_notes_plan(&listing, &surveyor, 0, 0, &due, &garbage), RW_OK);
    }
    assert_true(due.n == 1 && due.names->to == 15 && due.names->epoch == 1 && garbage.n == 1);
    rw_cold_listing_deinit(&due);
    rw_cold_listing_deinit(&garbage);
}

static void a_start_hides_no_records_of_a_later_leader(void **state)
{
    (void)state;
    list_note(own, RW_COLD_START, 15, 1);
    list(own, 10, 20, 1);
    assert_int_equal(rw_cold_certain_start(&listing, own), 15);
    assert_int_equal(rw_cold_certain_start(&listing, source), 0);
    listing.names[1].epoch = 1;
    assert_int_equal(rw_cold_certain_start(&listing, own), 0);
}

static void what_a_new_owner_has_put_outranks_later_epochs_of_the_old_one(void **state)
{
    (void)state;
    list(source, 0, 30, 8);
    listing.names[0].epoch = 5;
    list(source, 10, 20, 9);
    assert_int_equal(rw_cold_sources_end(&listing, &surveyor), 30);
    list_note(source, RW_COLD_CLAIM, 1000, 9);
    assert_int_equal(rw_cold_sources_end(&listing, &surveyor), 20);
    assert_true(rw_cold_is_claimed_by_other(&listing, source, 999));
    assert_false(rw_cold_is_claimed_by_other(&listing, source, 1000));
}

/* ---- rows ---- */

static struct rw_cold_row row_of(int64_t from, int64_t to, int64_t stamp)
{
    return (struct rw_cold_row){
        .object.name = name_of(own, from, to, stamp), .from = from, .to = to};
}

static void new_rows_win_and_void_ones_go(void **state)
{
    (void)state;
    const struct rw_cold_row old[] = {row_of(0, 10, 1), row_of(10, 30, 5)}, new = row_of(20, 40, 6);
    struct rw_cold_rows *before, *rows;
    assert_int_equal(rw_cold_rows_merge(NULL, old, 2, (struct rw_cold_keep){0, 99, 0}, &before), 0);
    assert_int_equal(rw_cold_rows_merge(before, &new, 1, (struct rw_cold_keep){0, 35, 5}, &rows),
                     0);
    assert_null(rw_cold_rows_find(rows, 9));
    assert_int_equal(rw_cold_rows_find(rows, 19)->to, 20);
    assert_int_equal(rw_cold_rows_reach(rows, 10), 35);
    rw_cold_rows_unref(before);
    rw_cold_rows_unref(rows);
}

static struct rw_cold_rows *with_row(const struct rw_cold_rows *rows, int64_t from, int64_t stamp,
                                     int64_t start)
{
    struct rw_cold_row row = row_of(from, from + 1, stamp);
    struct rw_cold_rows *more;
    row.object.size = 1000;
    row.object.head_size = 500;
    assert_int_equal(
        rw_cold_rows_merge(rows, &row, 1, (struct rw_cold_keep){start, INT64_MAX, 0}, &more),
        RW_OK);
    return more;
}

static void a_set_grows_in_place_and_its_earlier_forms_stay(void **state)
{
    (void)state;
    struct rw_cold_rows *rows = NULL;
    int copies = 0;
    for (int64_t i = 0; i < 1000; i++) {
        struct rw_cold_rows *more = with_row(rows, i, 1, i / 10), *other = with_row(rows, i, 2, 0);
        copies += !rw_cold_rows_continue(more, rows);
        assert_int_equal(rw_cold_rows_end(rows), i ? i : -1);
        assert_int_equal(rw_cold_stamp(&rw_cold_rows_find(more, i)->object.name), 1);
        assert_int_equal(more->bytes, 1000 * (i + 1 - i / 10));
        rw_cold_rows_unref(rows);
        rw_cold_rows_unref(other);
        rows = more;
    }
    assert_in_range(copies, 1, 20);
    struct rw_cold_rows *with_gap = with_row(rows, 1001, 1, 0);
    assert_int_equal(rw_cold_rows_reach(with_gap, 500), 1000);
    assert_int_equal(rw_cold_rows_reach(with_gap, 1000), 1000);
    assert_int_equal(rw_cold_rows_reach(with_gap, 1001), 1002);
    rw_cold_rows_unref(with_gap);
    rw_cold_rows_unref(rows);
}

static void additions_count_up_to_a_torn_one_and_only_for_their_file(void **state)
{
    (void)state;
    struct rw_cold_rows *one = with_row(NULL, 0, 1, 0), *two = with_row(one, 1, 1, 0);
    struct rw_buf bytes = {0};
    rw_cold_addition_encode(&(struct rw_cold_file){.rows = one}, 7, 0, &bytes);
    const size_t first_end = bytes.n;
    rw_cold_addition_encode(&(struct rw_cold_file){.start = 1, .rows = two}, 7, 1, &bytes);
    for (size_t n = 0; n <= bytes.n; n++) {
        struct rw_cold_file file = {0};
        assert_int_equal(rw_cold_additions_apply(rw_slice(bytes.p, n), 8, &file), RW_OK);
        assert_null(file.rows);
        assert_int_equal(rw_cold_additions_apply(rw_slice(bytes.p, n), 7, &file), RW_OK);
        assert_int_equal(rw_cold_rows_end(file.rows), n == bytes.n ? 2 : n >= first_end ? 1 : -1);
        assert_int_equal(file.start, n == bytes.n);
        rw_cold_rows_unref(file.rows);
    }
    rw_cold_rows_unref(one);
    rw_cold_rows_unref(two);
    rw_buf_deinit(&bytes);
}

static void any_change_of_the_file_is_noticed(void **state)
{
    (void)state;
    struct rw_cold_file file = {.topic_id = own, .start = 3, .floor = 4}, read;
    struct rw_buf bytes = {0};
    rw_cold_file_encode(&file, &bytes);
    assert_int_equal(rw_cold_file_decode(rw_slice(bytes.p, bytes.n), &read), RW_OK);
    assert_true(read.start == 3 && read.floor == 4 && rw_uuid_eq(read.topic_id, own));
    for (size_t i = 0; i < bytes.n; i++) {
        assert_int_equal(rw_cold_file_decode(rw_slice(bytes.p, i), &read), RW_E_CORRUPT);
        bytes.p[i] ^= 1;
        assert_int_equal(rw_cold_file_decode(rw_slice(bytes.p, bytes.n), &read), RW_E_CORRUPT);
        bytes.p[i] ^= 1;
    }
    rw_buf_deinit(&bytes);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

static void prefixes_cover_their_offsets_once_and_few_others(void **state)
{
    (void)state;
    for (int from = 880; from < 1010; from += 17)
        for (int n = 0; n < 130; n += n / 8 + 1) {
            struct rw_cold_prefixes p = {0};
            int listed = 0;
            rw_cold_prefixes_add_range(&p, 999, 1001);
            rw_cold_prefixes_add_range(&p, from, from + n);
            for (int at = 0; at < 3000; at += at < 800 || at > 1200 ? 7 : 1) {
                char key[RW_COLD_NAME_SIZE];
                int times = 0;
                rw_cold_name_format(&(struct rw_cold_name){.from = at}, key);
                for (size_t i = 0; i < p.n; i++)
                    times += strncmp(strrchr(key, '/') + 1, p.at[i], strlen(p.at[i])) == 0;
                assert_in_range(times, (at >= from && at < from + n) || at == 999 || at == 1000, 1);
                listed += times;
            }
            assert_true(listed < 20 * (n + 2));
        }
}

static void void_objects_prove_a_deletion_up_to_the_first_row(void **state)
{
    (void)state;
    const struct rw_cold_row uploaded_again = row_of(15, 30, 6);
    struct rw_cold_rows *rows;
    list(own, 0, 20, 4);
    list(own, 30, 40, 5);
    assert_int_equal(rw_cold_void_below(&listing, &surveyor), 0);
    surveyor.floor = 5;
    assert_int_equal(rw_cold_void_below(&listing, &surveyor), 20);
    assert_int_equal(
        rw_cold_rows_merge(NULL, &uploaded_again, 1, (struct rw_cold_keep){0, 99, 0}, &rows),
        RW_OK);
    surveyor.rows = rows;
    assert_int_equal(rw_cold_void_below(&listing, &surveyor), 15);
    rw_cold_rows_unref(rows);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_idle_leader_asks_the_store_nothing),
        TEST(a_listing_precedes_the_first_upload_and_follows_a_failed_one),
        TEST(a_failed_upload_is_looked_for_when_nothing_is_due_any_more),
        TEST(the_file_of_rows_is_written_before_the_first_upload),
        TEST(an_upload_does_not_wait_for_a_file_that_cannot_be_written),
        TEST(a_listing_of_an_earlier_term_does_not_count),
        TEST(the_start_is_stored_before_objects_go),
        TEST(switching_off_lists_several_times_and_ends),
        TEST(prefixes_cover_their_offsets_once_and_few_others),
        TEST(garbage_is_known_by_its_name),
        TEST(a_hole_gets_the_latest_objects_and_gaps_are_told),
        TEST(a_note_is_no_object_and_a_foreign_file_is_not_garbled),
        TEST(a_start_is_noted_when_it_has_moved),
        TEST(a_start_is_noted_before_void_objects_are_removed),
        TEST(a_new_leader_repeats_the_start_that_it_agrees_with),
        TEST(a_start_hides_no_records_of_a_later_leader),
        TEST(a_start_within_an_object_is_noted_now_and_then),
        TEST(what_a_new_owner_has_put_outranks_later_epochs_of_the_old_one),
        TEST(new_rows_win_and_void_ones_go),
        TEST(a_set_grows_in_place_and_its_earlier_forms_stay),
        TEST(additions_count_up_to_a_torn_one_and_only_for_their_file),
        TEST(any_change_of_the_file_is_noticed),
        TEST(void_objects_prove_a_deletion_up_to_the_first_row),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
