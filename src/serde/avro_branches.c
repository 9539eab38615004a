/* Bare values of unions may not tell their branches. A copy then needs the JSON a second time, with
 * the branches named. */
#include "serde/avro.h"

static struct rw_str text_of(const struct rw_buf *b)
{
    return (struct rw_str){(const char *)b->p, (int32_t)b->n};
}

/* RW_E_INVAL: it encodes to other data, or to none. */
static int check_way_back(const struct rw_avro *avro, struct rw_str json, struct rw_slice data)
{
    struct rw_buf again = {0};
    int rc = rw_avro_encode(avro, json, false, &again, NULL);
    if (again.failed)
        rc = RW_E_NOMEM;
    else if (!rc && !rw_slice_eq(rw_slice(again.p, again.n), data))
        rc = RW_E_INVAL;
    rw_buf_deinit(&again);
    return rc;
}

int rw_avro_name_branches(const struct rw_avro *avro, struct rw_slice data, struct rw_str json,
                          struct rw_buf *out)
{
    const size_t before = out->n;
    bool has_choice = false;
    /* If the names make it too large, encoding refuses what it would have to guess. */
    const bool is_named = rw_avro_decode_named(avro, data, out, &has_choice) == RW_OK;
    const int rc = is_named && has_choice ? check_way_back(avro, json, data) : RW_OK;
    if (rc != RW_E_INVAL)
        out->n = before;
    return rc == RW_E_NOMEM || out->failed ? RW_E_NOMEM : RW_OK;
}

/* RW_E_INVAL: the data decodes to other JSON. */
static int check_meaning(const struct rw_avro *avro, struct rw_slice data, struct rw_str json)
{
    struct rw_arena arena = {0};
    struct rw_buf decoded = {0};
    const struct rw_tree *a, *b;
    int rc = rw_avro_to_json(avro, data, &decoded, NULL);
    rc = decoded.failed ? RW_E_NOMEM : rc;
    rc = rc ? rc : rw_tree_parse(&arena, text_of(&decoded), RW_TREE_STRICT, &a, NULL);
    rc = rc ? rc : rw_tree_parse(&arena, json, RW_TREE_STRICT, &b, NULL);
    if (!rc && rw_tree_compare(a, b) != 0)
        rc = RW_E_INVAL;
    rw_arena_deinit(&arena);
    rw_buf_deinit(&decoded);
    return rc;
}

int rw_avro_from_branches(const struct rw_avro *avro, struct rw_str branches, struct rw_str json,
                          struct rw_buf *out)
{
    struct rw_buf data = {0};
    int rc = rw_avro_encode(avro, branches, true, &data, NULL);
    rc = data.failed ? RW_E_NOMEM : rc;
    rc = rc ? rc : check_meaning(avro, rw_slice(data.p, data.n), json);
    if (!rc && data.n)
        rw_buf_add(out, data.p, data.n);
    rw_buf_deinit(&data);
    return out->failed ? RW_E_NOMEM : rc;
}

int rw_avro_from_edit(const struct rw_avro *avro, struct rw_str json, struct rw_slice original,
                      struct rw_buf *out, struct rw_err *ret_err)
{
    struct rw_arena arena = {0};
    struct rw_buf bare = {0}, named = {0};
    const struct rw_tree *a = NULL, *b = NULL;
    bool has_choice = false;
    int rc = rw_avro_to_json(avro, original, &bare, NULL);
    rc = rc ? rc : rw_avro_decode_named(avro, original, &named, &has_choice);
    rc = bare.failed || named.failed ? RW_E_NOMEM : rc;
    if (!rc && has_choice) {
        rc = rw_tree_parse(&arena, text_of(&bare), RW_TREE_STRICT, &a, NULL);
        rc = rc ? rc : rw_tree_parse(&arena, text_of(&named), RW_TREE_STRICT, &b, NULL);
    }
    rc = rc ? rw_err_set(ret_err, rc, "the original does not decode")
            : rw_avro_encode_edit(avro, json, a, b, out, ret_err);
    rw_arena_deinit(&arena);
    rw_buf_deinit(&bare);
    rw_buf_deinit(&named);
    return rc;
}
