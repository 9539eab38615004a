/* Our own routes, by which a set of schemas leaves and comes in. They take no notice of modes, so
 * an import that is killed leaves none behind. */
#include "registry/call_private.h"

#include "base/mem.h"
#include "registry/set.h"

static enum rw_registry_next write_export(struct rw_registry_call *c)
{
    rw_schema_set_sort(c->change.set);
    rw_schema_set_write(c->change.set, &c->answer);
    if (c->answer.n > RW_SCHEMA_SET_BYTES_MAX)
        return rw_call_refuse(c, RW_REGISTRY_TOO_LARGE, "The schemas have more than %d MiB",
                              RW_SCHEMA_SET_BYTES_MAX >> 20);
    return RW_CALL_IS_ANSWERED;
}

enum rw_registry_next rw_look_to_export(struct rw_registry_call *c, struct rw_subjects *s)
{
    c->change.set = rw_zalloc(sizeof(*c->change.set));
    if (!c->change.set || rw_schema_set_take(c->change.set, s))
        return rw_call_no_memory(c);
    c->work = write_export;
    return RW_CALL_WORKS;
}

/* The writer compares it with the registry, but not with itself. */
static int check_piece(const struct rw_schema_set *piece, struct rw_err *ret_err)
{
    struct rw_subjects own = {0};
    if (piece->n_versions + piece->n_settings + piece->n_erased > RW_SCHEMA_SET_PIECE_ROWS ||
        piece->n_left_out > 0)
        return rw_err_set(ret_err, RW_E_INVAL, "it has contexts, or more than %d entries",
                          RW_SCHEMA_SET_PIECE_ROWS);
    int rc = rw_schema_set_put(piece, &own);
    for (size_t i = 0; !rc && i < piece->n_versions; i++) {
        const struct rw_schema_set_version *v = &piece->versions[i];
        if (!rw_schema_set_version_fits(v, &own) || v->schema->source.text.n > RW_SCHEMA_TEXT_MAX)
            rc = rw_err_set(ret_err, RW_E_INVAL,
                            "the id %d is too large, or it or its version has two meanings", v->id);
    }
    rw_subjects_deinit(&own);
    return rc;
}

static enum rw_registry_next read_import(struct rw_registry_call *c)
{
    struct rw_schema_set *piece = c->change.set = rw_zalloc(sizeof(*piece));
    struct rw_err err = {0};
    int rc = piece ? rw_schema_set_read(piece, c->body, &err) : RW_E_NOMEM;
    rc = rc ? rc : check_piece(piece, &err);
    if (rc == RW_E_NOMEM)
        return rw_call_no_memory(c);
    if (rc)
        return rw_call_refuse(c, RW_REGISTRY_BAD_SCHEMA, "That cannot be imported: %s", err.text);
    c->change.kind = RW_ADD_SET;
    rw_buf_printf(&c->answer, "{\"versions\":%zu,\"settings\":%zu,\"highestId\":%d}",
                  piece->n_versions, piece->n_settings, piece->highest_id);
    return RW_CALL_CHANGES;
}

enum rw_registry_next rw_look_to_import(struct rw_registry_call *c, struct rw_subjects *s)
{
    (void)s;
    if (c->body.n > RW_SCHEMA_SET_PIECE_BYTES * 4)
        return rw_call_refuse(c, RW_REGISTRY_TOO_LARGE,
                              "That is too much for one request: use `rollway schema import`");
    c->work = read_import;
    return RW_CALL_WORKS;
}
