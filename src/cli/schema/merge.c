/* See merge.h. */
#include "cli/schema/merge.h"

#include <inttypes.h>
#include <stdlib.h>
#include "base/mem.h"
#include "cli/schema/registry.h"

enum { CONFLICTS_TOLD = 10 };

int rw_schemas_export(struct rw_cli_client *client, struct rw_schema_set *into)
{
    struct rw_arena arena = {0};
    struct rw_registry_reply reply;
    struct rw_err err;
    int rc = rw_cli_registry_call(client, "GET", "/schemas/export", RW_STR_NULL, &arena, &reply);
    if (!rc && (rc = rw_schema_set_read(into, reply.body, &err)))
        rw_client_fail(&client->err, rc, "the registry's export cannot be read: %s", err.text);
    rw_arena_deinit(&arena);
    return rc;
}

/* ---- the plan ---- */

struct planning {
    struct rw_schema_merge *merge;
    struct rw_subjects source, target;
    int32_t highest_id; /* of the target */
    size_t n_conflicts;
    struct rw_arena arena;
};

__attribute__((format(printf, 3, 4))) static void conflict(struct planning *p,
                                                           const struct rw_schema_set_version *v,
                                                           const char *format, ...)
{
    char why[200];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(why, sizeof(why), format, args);
    va_end(args);
    if (p->n_conflicts++ < CONFLICTS_TOLD)
        rw_cli_fail(p->merge->client->cli, RW_EXIT_EXISTS, NULL,
                    "id %d, version %d of subject '%s': %s", v->id, v->number, v->subject.p, why);
}

static bool is_linked(struct rw_subjects *s, struct rw_stored_schema *schema)
{
    return rw_subjects_link(s, schema, NULL) == RW_OK;
}

/* Registries spell one schema differently. `ours` is of the source. 1, 0 or RW_E_NOMEM. */
static int is_alike(struct planning *p, struct rw_stored_schema *ours, struct rw_subjects *of,
                    struct rw_stored_schema *other)
{
    struct rw_schema_source normal = ours->source;
    struct rw_schema *parsed = NULL;
    struct rw_buf text = {0};
    if (rw_source_is_same(&ours->source, &other->source))
        return 1;
    if (!is_linked(&p->source, ours) || !is_linked(of, other))
        return 0;
    int rc = rw_stored_schema_parse(ours, &parsed, NULL);
    rc = rc ? rc : rw_schema_print(parsed, RW_SCHEMA_NORMALIZED, &text, NULL);
    normal.text = (struct rw_str){(const char *)text.p, (int32_t)text.n};
    rc = rc ? rc : rw_stored_schema_prints_as(other, RW_SCHEMA_NORMALIZED, &normal);
    rw_buf_deinit(&text);
    return rc < 0 && rc != RW_E_NOMEM ? 0 : rc;
}

static struct rw_subject_version *version_in(struct rw_subjects *s, struct rw_str subject,
                                             int32_t number)
{
    return rw_subject_version(rw_subjects_find(s, subject), number, true);
}

/* Moves that place of the source aside, if the target has another id there. False: no memory. */
static bool displace(struct planning *p, struct rw_str *subject, int32_t *number)
{
    const struct rw_subject_version *ours = version_in(&p->source, *subject, *number);
    const struct rw_subject_version *theirs = version_in(&p->target, *subject, *number);
    if (!p->merge->displaces || !ours || !theirs || ours->id->number == theirs->id->number ||
        ours->id->number == 0)
        return true;
    *number = ours->id->number;
    *subject = rw_str(rw_arena_printf(&p->arena, "%.*s.replaced", subject->n, subject->p));
    return subject->p;
}

/* With its references displaced too; the caller releases it. NULL: no memory. */
static struct rw_stored_schema *follow_displaced(struct planning *p, struct rw_stored_schema *s)
{
    struct rw_schema_source moved = s->source;
    moved.references = rw_arena_array(&p->arena, moved.n_references + 1, sizeof(*moved.references));
    for (size_t i = 0; moved.references && i < moved.n_references; i++) {
        moved.references[i] = s->source.references[i];
        if (!displace(p, &moved.references[i].subject, &moved.references[i].version))
            return NULL;
    }
    if (!moved.references)
        return NULL;
    return rw_source_is_same(&moved, &s->source) ? rw_stored_schema_hold(s)
                                                 : rw_stored_schema_new(&moved);
}

static int plan_place(struct planning *p, struct rw_schema_set_version v, bool has_id)
{
    struct rw_schema_merge *m = p->merge;
    const char *subject = v.subject.p;
    if (!displace(p, &v.subject, &v.number))
        return RW_E_NOMEM;
    v.is_deleted |= v.subject.p != subject;
    const struct rw_subject_version *theirs = version_in(&p->target, v.subject, v.number);
    if (theirs && theirs->id->number != v.id) {
        conflict(p, &v, "this registry has the id %d there", theirs->id->number);
        return RW_OK;
    }
    if (theirs && (theirs->is_deleted == v.is_deleted || !m->updates)) {
        m->n_present++;
        m->n_differing += theirs->is_deleted != v.is_deleted;
        return RW_OK;
    }
    m->n_displaced += v.subject.p != subject;
    m->n_below += !has_id && v.id <= p->highest_id;
    m->n_dangling +=
        !is_linked(&p->source, v.schema) && !is_linked(&p->target, v.schema) && m->n_displaced == 0;
    return rw_schema_set_add_version(&m->lacking, v);
}

static int plan_version(struct planning *p, struct rw_schema_set_version v)
{
    const struct rw_schema_key key = {.id = v.id};
    const struct rw_schema_id *ours = rw_subjects_id(&p->source, key);
    const struct rw_schema_id *theirs = rw_subjects_id(&p->target, key);
    int rc = ours && version_in(&p->source, v.subject, v.number)->id == ours
                 ? is_alike(p, v.schema, &p->source, ours->schema)
                 : 0;
    if (rc == 0)
        conflict(p, &v, "%s itself has two meanings for the id or the version", p->merge->source);
    if (rc <= 0)
        return rc;
    if (ours->schema->source.text.n > RW_SCHEMA_TEXT_MAX) {
        conflict(p, &v, "it has more than %d bytes", RW_SCHEMA_TEXT_MAX);
        return RW_OK;
    }
    struct rw_stored_schema *schema = follow_displaced(p, ours->schema);
    rc = !schema ? RW_E_NOMEM : theirs ? is_alike(p, schema, &p->target, theirs->schema) : 1;
    v.schema = theirs ? theirs->schema : schema;
    if (rc == 0)
        conflict(p, &v, "this registry has another schema with that id");
    else if (rc > 0)
        rc = plan_place(p, v, theirs != NULL);
    rw_stored_schema_release(schema);
    return rc;
}

/* What is to be written of one setting: 0, or the source's value. */
static int choose(struct rw_schema_merge *m, int wanted, int own, int otherwise)
{
    if (!wanted || wanted == (own ? own : otherwise))
        return 0;
    m->n_differing += own && !m->updates;
    return own && !m->updates ? 0 : wanted;
}

static int plan_settings(struct planning *p, struct rw_schema_set_settings of)
{
    struct rw_schema_merge *m = p->merge;
    const struct rw_subject *subject = rw_subjects_find(&p->target, of.subject);
    const struct rw_subject_settings none = {0}, own = subject ? subject->settings : none;
    const struct rw_subject_settings usual =
        of.subject.n < 0 ? rw_subjects_settings(&p->target, NULL) : none;
    of.own = (struct rw_subject_settings){
        (enum rw_compatibility)choose(m, (int)of.own.level, (int)own.level, (int)usual.level),
        (enum rw_normalizing)choose(m, (int)of.own.normalizing, (int)own.normalizing,
                                    (int)usual.normalizing),
        (enum rw_subject_mode)choose(m, (int)of.own.mode, (int)own.mode, (int)usual.mode)};
    return rw_schema_set_add_settings(&m->lacking, of);
}

/* References come first, and a schema whose references are missing comes last. */
static int compare_depths(const void *left, const void *right)
{
    const struct rw_schema_set_version *a = left, *b = right;
    const unsigned x = (unsigned)a->schema->depth - 1, y = (unsigned)b->schema->depth - 1;
    return x != y ? (x > y) - (x < y) : (a->number > b->number) - (a->number < b->number);
}

static int plan_all(struct planning *p, const struct rw_schema_set *source,
                    const struct rw_schema_set *target)
{
    struct rw_schema_set *lacking = &p->merge->lacking;
    int rc = rw_schema_set_put(source, &p->source);
    rc = rc ? rc : rw_schema_set_put(target, &p->target);
    p->highest_id = target->highest_id;
    for (size_t i = 0; !rc && i < source->n_versions; i++) {
        rc = plan_version(p, source->versions[i]);
        rw_arena_reset(&p->arena);
    }
    for (size_t i = 0; !rc && i < source->n_settings; i++)
        rc = plan_settings(p, source->settings[i]);
    if (lacking->n_versions > 1)
        qsort(lacking->versions, lacking->n_versions, sizeof(*lacking->versions), compare_depths);
    lacking->highest_id = source->highest_id;
    p->merge->raises_highest_id = source->highest_id > target->highest_id;
    return rc ? rc : rw_schema_set_put(lacking, &p->target);
}

int rw_schema_merge_plan(struct rw_schema_merge *m, const struct rw_schema_set *source)
{
    struct rw_cli *cli = m->client->cli;
    struct rw_schema_set target = {0};
    struct planning p = {.merge = m};
    rw_schema_merge_deinit(m);
    const int rc = rw_schemas_export(m->client, &target);
    int status = rc                              ? rw_cli_client_fail(m->client, rc)
                 : plan_all(&p, source, &target) ? rw_cli_out_of_memory(cli)
                                                 : RW_EXIT_OK;
    if (!status && p.n_conflicts > 0)
        status = rw_cli_fail(cli, RW_EXIT_EXISTS, m->hint,
                             "no schema was changed, because %zu versions of %s are in conflict",
                             p.n_conflicts, m->source);
    else if (!status && m->lacking.n_versions > 0 && p.target.by_use.n > RW_VERSIONS_MAX)
        status =
            rw_cli_fail(cli, RW_EXIT_FAILED, NULL,
                        "no schema was changed: there would be %zu versions, and %d are allowed",
                        p.target.by_use.n, RW_VERSIONS_MAX);
    rw_subjects_deinit(&p.source);
    rw_subjects_deinit(&p.target);
    rw_arena_deinit(&p.arena);
    rw_schema_set_deinit(&target);
    return status;
}

void rw_schema_merge_tell(const struct rw_schema_merge *m, const struct rw_schema_set *source)
{
    struct rw_cli *cli = m->client->cli;
    if (m->n_differing > 0)
        rw_cli_note(cli, "%zu levels, modes or soft deletions differ from %s, and stay as they are",
                    m->n_differing, m->source);
    if (m->n_displaced > 0)
        rw_cli_note(cli,
                    "%zu versions were erased and their numbers given again; their ids answer from "
                    "soft-deleted subjects whose names end in .replaced",
                    m->n_displaced);
    if (m->n_below > 0)
        rw_cli_note(
            cli,
            "%zu versions have ids below this registry's highest. That is harmless after an "
            "interrupted run; but if it has erased other schemas with these ids, their records "
            "will "
            "be misread",
            m->n_below);
    if (m->n_dangling > 0)
        rw_cli_note(cli, "%zu versions refer to versions that %s lacks, and may not decode",
                    m->n_dangling, m->source);
    if (source->n_left_out > 0)
        rw_cli_note(cli,
                    "%" PRIu64 " entries of %s are left out, such as contexts, aliases, or ids "
                    "that it has given twice",
                    source->n_left_out, m->source);
}

/* ---- carrying it out ---- */

static int send_piece(struct rw_cli_client *client, const struct rw_schema_set *piece)
{
    struct rw_arena arena = {0};
    struct rw_registry_reply reply;
    struct rw_buf body = {0};
    rw_schema_set_write(piece, &body);
    const int rc =
        body.failed ? rw_client_no_memory(&client->err)
                    : rw_cli_registry_call(client, "POST", "/schemas/import",
                                           (struct rw_str){(const char *)body.p, (int32_t)body.n},
                                           &arena, &reply);
    rw_buf_deinit(&body);
    rw_arena_deinit(&arena);
    return rc;
}

/* Each piece has the highest id, so from the first on no new schema takes an id of the others. */
int rw_schema_merge_carry_out(struct rw_schema_merge *m)
{
    const struct rw_schema_set *all = &m->lacking;
    size_t versions = 0, settings = 0;
    int rc = RW_OK;
    for (bool is_due = m->raises_highest_id;
         !rc && (is_due || versions < all->n_versions || settings < all->n_settings);
         is_due = false) {
        struct rw_schema_set piece = {.highest_id = all->highest_id};
        piece.versions = versions < all->n_versions ? &all->versions[versions] : NULL;
        piece.settings = settings < all->n_settings ? &all->settings[settings] : NULL;
        for (int64_t bytes = 0;
             versions < all->n_versions && bytes < RW_SCHEMA_SET_PIECE_BYTES / 4 &&
             piece.n_versions < RW_SCHEMA_SET_PIECE_ROWS;
             piece.n_versions++)
            bytes += all->versions[versions++].schema->source.text.n;
        for (; versions == all->n_versions && settings < all->n_settings &&
               piece.n_versions + piece.n_settings < RW_SCHEMA_SET_PIECE_ROWS;
             settings++)
            piece.n_settings++;
        rc = send_piece(m->client, &piece);
    }
    return rc ? rw_cli_client_fail(m->client, rc) : RW_EXIT_OK;
}

void rw_schema_merge_deinit(struct rw_schema_merge *m)
{
    rw_schema_set_deinit(&m->lacking);
    *m = (struct rw_schema_merge){m->client, m->source, m->hint, m->updates,
                                  .displaces = m->displaces};
}

int rw_schemas_restore(struct rw_cli_client *client, const char *name,
                       const struct rw_schema_set *source, bool is_dry)
{
    struct rw_schema_merge m = {client, name,
                                "restore into another cluster; with --no-schemas the records come "
                                "back, and are read by this registry's schemas",
                                .displaces = true};
    if (source->highest_id == 0 && source->n_versions + source->n_settings == 0)
        return RW_EXIT_OK;
    int status = rw_schema_merge_plan(&m, source);
    if (!status && is_dry) {
        rw_cli_note(client->cli,
                    "schemas: %s adds %zu versions, and the registry has %zu already; new ids will "
                    "be above %d",
                    name, m.lacking.n_versions, m.n_present, source->highest_id);
        rw_schema_merge_tell(&m, source);
    }
    status = status || is_dry ? status : rw_schema_merge_carry_out(&m);
    if (status && status != RW_EXIT_EXISTS)
        rw_cli_note(client->cli, "the schemas of %s are not restored; --no-schemas leaves them out",
                    name);
    rw_schema_merge_deinit(&m);
    return status;
}
