/* Three lines: a schema, another that may refer to it as "first", and a record as data and as JSON.
 */
#include "base/text.h"
#include "fuzz.h"
#include "serde/record.h"
#include "serde/tree.h"

static struct rw_str text_of(const struct rw_buf *b)
{
    return (struct rw_str){(const char *)b->p, (int32_t)b->n};
}

static void check_print(const struct rw_schema *s, enum rw_schema_spelling spelling)
{
    struct rw_buf first = {0}, second = {0};
    struct rw_schema *again;
    if (!rw_schema_print(s, spelling, &first, NULL)) {
        RW_ASSERT(!rw_schema_parse(FUZZ_FORMAT, text_of(&first), NULL, 0, &again, NULL));
        RW_ASSERT(!rw_schema_print(again, spelling, &second, NULL));
        RW_ASSERT(rw_str_eq(text_of(&first), text_of(&second)));
        rw_schema_release(again);
    }
    rw_buf_deinit(&first);
    rw_buf_deinit(&second);
}

static void check_decoding(const struct rw_schema *s, struct rw_slice data)
{
    struct rw_buf json = {0};
    struct rw_arena arena = {0};
    struct rw_buf branches = {0}, again = {0};
    const struct rw_tree *tree;
    struct rw_err err = {0};
    uint8_t *copy = fuzz_copy(data.p, data.n);
    if (rw_schema_to_json(s, rw_slice(copy, data.n), &json, &err))
        RW_ASSERT(json.n == 0 && err.text[0]);
    else
        RW_ASSERT(!rw_tree_parse(&arena, text_of(&json), RW_TREE_STRICT, &tree, NULL));
    if (json.n)
        RW_ASSERT(!rw_schema_name_branches(s, rw_slice(copy, data.n), text_of(&json), &branches));
    if (branches.n)
        RW_ASSERT(rw_schema_from_branches(s, text_of(&branches), text_of(&json), &again) !=
                  RW_E_NOMEM);
    rw_buf_deinit(&branches);
    rw_buf_deinit(&again);
    free(copy);
    rw_arena_deinit(&arena);
    rw_buf_deinit(&json);
}

static void check_record(const struct rw_schema *s, struct rw_str record)
{
    struct rw_slice data = rw_slice(record.p, record.n > 0 ? (size_t)record.n : 0);
    struct rw_buf encoded = {0};
    struct rw_framed framed;
    struct rw_err err;
    check_decoding(s, rw_framed_by_prefix(data, &framed) ? framed.data : data);
    if (!rw_schema_from_json(s, RW_STR_NULL, record, &encoded, &err))
        check_decoding(s, rw_slice(encoded.p, encoded.n));
    rw_buf_deinit(&encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rw_str rest = {(const char *)data, (int32_t)size};
    struct rw_schema_reference first = {.name = RW_STR_LIT("first")};
    struct rw_schema *second = NULL;
    struct rw_buf reasons = {0};
    struct rw_err err;
    if (rw_schema_parse(FUZZ_FORMAT, rw_text_cut(&rest, '\n'), NULL, 0, &first.schema, &err))
        return 0;
    check_print(first.schema, RW_SCHEMA_PLAIN);
    check_print(first.schema, RW_SCHEMA_NORMALIZED);
    if (!rw_schema_parse(FUZZ_FORMAT, rw_text_cut(&rest, '\n'), &first, 1, &second, &err)) {
        RW_ASSERT(!rw_schema_reads(first.schema, second, &reasons, &err) || reasons.n == 0);
        check_record(second, rest);
    }
    check_record(first.schema, rest);
    rw_buf_deinit(&reasons);
    rw_schema_release(first.schema);
    rw_schema_release(second);
    return 0;
}
