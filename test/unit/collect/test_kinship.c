/* Recognition against generated rotations. test/collect/schemes.py plays whole rows of them. */
#include <stdio.h>
#include "collect/kinship.h"
#include "base/map.h"
#include "../line/unit.h"

enum { SEEDS = 5000, LINE_BYTES = 32, LINES_MAX = 100 };
#define LOG       "/var/shop/app.log"
#define SECOND_NS INT64_C(1000000000)

struct text {
    char bytes[LINES_MAX * LINE_BYTES + 1];
    size_t n;
};

/* A log, and a file that is made a second after the log's last write. */
struct world {
    uint64_t seed, chance;
    struct text old_text, new_text;
    struct rw_collect_known old;
    struct rw_collect_found found;
    char path[100], log[90];
    bool keeps_stem, is_compressed;
};

static size_t below(struct world *w, size_t n)
{
    w->chance++;
    return rw_hash((const uint64_t[]){w->seed, w->chance}, 2 * sizeof(uint64_t)) % n;
}

/* All have the same first line. */
static void write_text(struct text *t, int writer, size_t lines)
{
    for (t->n = 0; t->n < lines * LINE_BYTES; t->n += LINE_BYTES)
        snprintf(t->bytes + t->n, LINE_BYTES + 1, "%15d %15d\n", t->n ? writer : 0, (int)t->n);
}

static struct rw_collect_mark mark_at(const struct text *t, size_t position)
{
    struct rw_collect_mark mark;
    rw_collect_mark_first(&mark, rw_slice(t->bytes, t->n));
    rw_collect_mark_move(&mark, position, rw_slice(t->bytes, position));
    return mark;
}

static void generate(struct world *w, uint64_t seed)
{
    static const char *const folders[] = {"shop", "shop/old", "archive"};
    *w = (struct world){.seed = seed};
    char word[7] = "";
    for (size_t i = 1 + below(w, sizeof(word) - 1); i-- > 0;)
        word[i] = "0123uvw.-_"[below(w, 10)];
    w->keeps_stem = below(w, 2);
    w->is_compressed = below(w, 2);
    snprintf(w->log, sizeof(w->log), "/var/%s/%s%s", folders[below(w, 3)],
             w->keeps_stem ? "app-" : "x", word);
    snprintf(w->path, sizeof(w->path), "%s%s", w->log, w->is_compressed ? ".gz" : "");
    const size_t lines = 2 + below(w, LINES_MAX - 1);
    const int64_t written_ns = (int64_t)(10 + below(w, 100000)) * SECOND_NS,
                  copied_ns = written_ns + SECOND_NS;
    write_text(&w->old_text, 1, lines);
    w->new_text = w->old_text;
    w->old = (struct rw_collect_known){
        LOG,
        LOG,
        {1, SECOND_NS, w->old_text.n, written_ns, 0},
        .mark = mark_at(&w->old_text, (2 + below(w, lines - 1)) * LINE_BYTES)};
    w->found = (struct rw_collect_found){
        w->path,
        w->log,
        {2, copied_ns, w->new_text.n, below(w, 2) ? written_ns : copied_ns, 0},
        .now_ms = copied_ns / 1000000 + 1,
        .is_rotated = w->is_compressed,
        .is_fresh = true};
}

/* It is truncated or deleted. The collector notices at once, or a day later. */
static void lose_original(struct world *w)
{
    w->found.is_quiet = below(w, 2);
    w->old.lost_ms = w->found.now_ms += w->found.is_quiet ? 86400000 : 0;
    w->old.file.inode = below(w, 2);
}

static int has(void *arg, const struct rw_collect_known *known, const struct rw_collect_mark *mark,
               bool *ret_has)
{
    const struct world *w = arg;
    const struct text *t = known ? &w->old_text : &w->new_text;
    *ret_has =
        mark->position <= t->n && rw_collect_mark_follows(mark, rw_slice(t->bytes, mark->position));
    return RW_OK;
}

static int end(void *arg, struct rw_collect_mark *ret_mark)
{
    const struct world *w = arg;
    *ret_mark = mark_at(&w->new_text, w->new_text.n);
    return RW_OK;
}

static bool exists(void *arg, const char *path)
{
    return !strcmp(path, LOG) || !strcmp(path, ((const struct world *)arg)->path);
}

static struct rw_collect_verdict expect(struct world *w, enum rw_collect_kinship one,
                                        enum rw_collect_kinship other)
{
    const struct rw_collect_probe probe = {has, end, exists, w};
    struct rw_collect_verdict v = {0};
    for (enum rw_collect_step step = 0; step <= RW_COLLECT_COPIES && !v.of; step++)
        assert_int_equal(rw_collect_recognize(step, &w->found, &w->old, 1, &probe, &v), RW_OK);
    if (v.kinship != one && v.kinship != other)
        fail_msg("seed %d: %s is of kinship %d", (int)w->seed, w->path, (int)v.kinship);
    return v;
}

/* After `cp -p` and `gzip`, both files have a modification time from before their birth. */
static void the_compressed_form_of_a_file_with_a_preserved_time_is_a_copy(void **state)
{
    struct world w;
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        generate(&w, seed);
        w.old.file.born_ns = w.old.file.changed_ns + 1;
        w.found.file.changed_ns = w.old.file.changed_ns;
        w.found.path = LOG ".gz";
        w.found.log = LOG;
        w.found.is_rotated = true;
        expect(&w, RW_COLLECT_WAITS, RW_COLLECT_IS_COPY);
    }
}

static void a_copy_is_held_back_and_then_goes_on_at_the_mark(void **state)
{
    struct world w;
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        generate(&w, seed);
        expect(&w, RW_COLLECT_WAITS, RW_COLLECT_IS_COPY);
        lose_original(&w);
        const bool is_sure = w.keeps_stem || w.is_compressed || strpbrk(w.path, "0123") ||
                             w.old.mark.position >= RW_COLLECT_MARK_BYTES;
        const struct rw_collect_verdict v =
            expect(&w, RW_COLLECT_IS_SEQUEL, is_sure ? RW_COLLECT_IS_SEQUEL : RW_COLLECT_IS_ALIKE);
        assert_true(rw_collect_mark_is(&v.mark, &w.old.mark));
    }
}

static void a_copy_that_lacks_the_last_write_has_nothing_to_read(void **state)
{
    struct world w;
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        generate(&w, seed);
        w.new_text.n = w.old.mark.position - LINE_BYTES;
        w.found.file.born_ns = w.found.file.changed_ns = w.old.file.changed_ns - 1;
        lose_original(&w);
        const enum rw_collect_kinship wanted =
            w.keeps_stem ? RW_COLLECT_IS_SEQUEL : RW_COLLECT_IS_ALIKE;
        assert_int_equal(expect(&w, wanted, wanted).mark.position, w.new_text.n);
    }
}

static void a_later_file_with_the_same_first_line_is_new(void **state)
{
    struct world w;
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        generate(&w, seed);
        write_text(&w.new_text, 2, 2 + below(&w, LINES_MAX - 1));
        w.found.file.changed_ns = w.found.file.born_ns + (w.is_compressed ? 2 * SECOND_NS : 0);
        expect(&w, RW_COLLECT_IS_NEW, RW_COLLECT_IS_NEW);
        lose_original(&w);
        expect(&w, RW_COLLECT_IS_NEW, RW_COLLECT_IS_NEW);
    }
}

static void an_unnamed_log_that_has_grown_alongside_is_no_sequel(void **state)
{
    struct world w;
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        generate(&w, seed);
        w.found.path = w.log;
        w.found.log = LOG;
        w.found.is_stray = w.found.is_rotated = true;
        w.found.file.born_ns = (int64_t)(1 + below(&w, 3)) * SECOND_NS;
        lose_original(&w);
        expect(&w, RW_COLLECT_IS_NEW, RW_COLLECT_IS_NEW);
    }
}

static void a_second_workers_log_with_the_same_banner_is_read_whole(void **state)
{
    struct world w;
    (void)state;
    generate(&w, 0);
    w.old.mark = mark_at(&w.old_text, 2UL * LINE_BYTES);
    snprintf(w.path, sizeof(w.path), "/var/shop/worker-1.log");
    w.old.path = w.old.log = w.path;
    w.found.path = w.found.log = "/var/shop/worker-2.log";
    w.found.file.changed_ns = w.found.file.born_ns;
    w.found.is_rotated = false;
    lose_original(&w);
    expect(&w, RW_COLLECT_IS_ALIKE, RW_COLLECT_IS_ALIKE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_compressed_form_of_a_file_with_a_preserved_time_is_a_copy),
        cmocka_unit_test(a_copy_is_held_back_and_then_goes_on_at_the_mark),
        cmocka_unit_test(a_copy_that_lacks_the_last_write_has_nothing_to_read),
        cmocka_unit_test(a_second_workers_log_with_the_same_banner_is_read_whole),
        cmocka_unit_test(a_later_file_with_the_same_first_line_is_new),
        cmocka_unit_test(an_unnamed_log_that_has_grown_alongside_is_no_sequel)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
