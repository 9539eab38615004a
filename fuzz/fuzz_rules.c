/* A file of alert rules: read, checked, written and read again, and its templates expanded. */
#include "alert/findings.h"
#include "base/assert.h"
#include "fuzz.h"

#define SERIES RW_STR_LIT("{\"a\":\"x\\\"y\",\"b.c\":\"1\"}")

/* What is stored has to say the same. */
static void write_and_read(const struct rw_rule_group *group, struct rw_arena *arena)
{
    struct rw_buf first = {0}, second = {0};
    struct rw_rule_file again;
    struct rw_err err;
    rw_rules_write(group, &first);
    RW_ASSERT(!first.failed);
    const int rc = rw_rules_read(rw_slice(first.p, first.n), arena, &again, &err);
    RW_ASSERT(rc == RW_OK && again.n_groups == 1 && again.groups->n_rules == group->n_rules);
    for (size_t i = 0; i < group->n_rules; i++)
        RW_ASSERT(rw_str_eq(again.groups->rules[i].expr, group->rules[i].expr));
    rw_rules_write(again.groups, &second);
    RW_ASSERT(rw_slice_eq(rw_slice(first.p, first.n), rw_slice(second.p, second.n)));
    rw_buf_deinit(&first);
    rw_buf_deinit(&second);
}

static void evaluate(const struct rw_rule_place *place, struct rw_arena *arena)
{
    enum { AT_MS = 1000000000 };
    struct rw_logql_bucket bucket = {SERIES, AT_MS - 1, 2, 3, 5};
    struct rw_condition c;
    struct rw_buf link = {0};
    if (rw_condition_init(&c, place->rule->expr, AT_MS, arena))
        return;
    for (size_t i = 0; i < c.n_searches; i++) {
        c.v.buckets[i] = (struct rw_logql_buckets){&bucket, 1};
        rw_query_free(rw_condition_lines(&c, i, SERIES));
    }
    (void)rw_findings_make(&c, place);
    rw_finding_put_link(&link, place, &c, SERIES);
    rw_buf_deinit(&link);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rw_arena arena;
    struct rw_rule_file file = {0};
    struct rw_err err;
    rw_arena_init(&arena, 0);
    const bool is_sound =
        !rw_rules_read(rw_slice(data, size), &arena, &file, &err) && !rw_rules_check(&file, &err);
    for (size_t i = 0; i < file.n_groups; i++) {
        const struct rw_rule_group *g = &file.groups[i];
        write_and_read(g, &arena);
        for (size_t k = 0; is_sound && k < g->n_rules; k++)
            evaluate(&(struct rw_rule_place){&g->rules[k], g, RW_STR_LIT(""), "http://a"}, &arena);
    }
    rw_arena_deinit(&arena);
    return 0;
}
