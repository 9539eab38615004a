/* See merge.h. */
#include "backup/schemas/merge.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "backup/schemas/call.h"
#include "base/assert.h"
#include "registry/clashes.h"
#include "registry/spelling.h"

enum { CONFLICTS_TOLD = 10, PARSED_BYTES_MAX = 32 << 20 };

int rw_schemas_export(struct rw_admin *a, struct rw_schema_set *into)
{
    struct rw_arena arena = {0};
    struct rw_registry_reply reply;
    struct rw_err err;
    int rc = rw_schemas_call(a, "GET", "/schemas/export", RW_STR_NULL, &arena, &reply);
    if (!rc && (rc = rw_schema_set_read(into, reply.body, &err)))
        rw_client_fail(a->err, rc, "the registry's export cannot be read: %s", err.text);
    rw_arena_deinit(&arena);
    return rc;
}

/* ---- the plan ---- */

struct planning {
    struct rw_schema_merge *merge;
    struct rw_subjects source, target;
    struct rw_parsed_schemas parsed;
    int32_t highest_id; /* of the target */
    size_t n_conflicts;
    struct rw_arena arena;
};

static void count_conflict(struct planning *p, const char *text)
{
    if (p->n_conflicts++ < CONFLICTS_TOLD && text)
        p->merge->tell_conflict(p->merge->admin->tell_arg, text, NULL);
}

__attribute__((format(printf, 3, 4))) static void conflict(struct planning *p,
                                                           const struct rw_schema_set_version *v,
                                                           const char *format, ...)
{
    char why[200];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(why, sizeof(why), format, args);
    va_end(args);
    count_conflict(p, rw_arena_printf(&p->arena, "id %d, version %d of subject '%s': %s", v->id,
                                      v->number, v->subject.p, why));
}

static void add_id(struct rw_some_ids *ids, int32_t id)
{
    for (size_t i = 0; i < ids->n && i < RW_COUNT(ids->first); i++)
        if (ids->first[i] == id)
            return;
    if (ids->n < RW_COUNT(ids->first))
        ids->first[ids->n] = id;
    ids->n++;
}

static bool is_linked(struct rw_subjects *s, struct rw_stored_schema *schema)
{
    return rw_subjects_link(s, schema, NULL) == RW_OK;
}

/* Registries spell one schema differently. `ours` is of the source. 1, 0 or RW_E_NOMEM. */
static int is_alike(struct planning *p, struct rw_stored_schema *ours, struct rw_subjects *of,
                    struct rw_stored_schema *other)
{
    struct rw_schema *parsed = NULL;
    struct rw_buf text = {0};
    if (rw_source_is_same(&ours->source, &other->source))
        return 1;
    if (!is_linked(&p->source, ours) || !is_linked(of, other))
        return 0;
    int rc = rw_parsed_schemas_get_once(&p->parsed, ours, &parsed, NULL);
    rc = rc ? rc : rw_schema_print(parsed, RW_SCHEMA_NORMALIZED, &text, NULL);
    if (!rc) {
        const struct rw_str printed = {(const char *)text.p, (int32_t)text.n};
        const struct rw_spelled normal = rw_spelled(ours, printed, RW_SCHEMA_NORMALIZED);
        rc = rw_spelled_is(&normal, other, &p->parsed);
    }
    rw_schema_release(parsed);
    rw_buf_deinit(&text);
    return rc < 0 && rc != RW_E_NOMEM ? 0 : rc;
}

static struct rw_subject_version *version_in(struct rw_subjects *s, struct rw_str subject,
                                             int32_t number)
{
    return rw_subject_version(rw_subjects_find(s, subject), number, true);
}

static bool has_versions(const struct rw_subject *subject)
{
    return subject && subject->n_versions > 0;
}

/*
 * Whether a restore keeps a version of the source out of its subject. Soft-deleted there, it would
 * still pass validation. If its number is free:
 *
 *   the subject   a version with its id   under the topics' names    beside them
 *   is here       was erased here         aside                      aside
 *   is here       was not                 added: this one is behind  aside
 *   is not        was erased here         added                      aside
 *   is not        was not                 added                      added
 */
static bool goes_aside(struct planning *p, const struct rw_subject_version *ours)
{
    const struct rw_subject *subject = rw_subjects_find(&p->target, ours->subject->name);
    const struct rw_subject_version *theirs = rw_subject_version(subject, ours->number, true);
    const bool was_erased = rw_subjects_erased_id(&p->target, ours->id->number);
    if (!p->merge->displaces || ours->id->number == 0)
        return false;
    if (theirs)
        return theirs->id->number != ours->id->number;
    return p->merge->is_beside ? was_erased || has_versions(subject)
                               : was_erased && has_versions(subject);
}

/* Gives the place that a version of the source gets. */
static void displace(struct planning *p, struct rw_str *subject, int32_t *number)
{
    const struct rw_subject_version *ours = version_in(&p->source, *subject, *number);
    if (!ours || !goes_aside(p, ours))
        return;
    *number = ours->id->number;
    *subject = rw_str(rw_arena_printf(&p->arena, "%.*s.replaced", subject->n, subject->p));
}

/* With its references displaced too; the caller releases it. */
static struct rw_stored_schema *follow_displaced(struct planning *p, struct rw_stored_schema *s)
{
    struct rw_schema_source moved = s->source;
    moved.references = rw_arena_array(&p->arena, moved.n_references + 1, sizeof(*moved.references));
    for (size_t i = 0; i < moved.n_references; i++) {
        moved.references[i] = s->source.references[i];
        displace(p, &moved.references[i].subject, &moved.references[i].version);
    }
    return rw_source_is_same(&moved, &s->source) ? rw_stored_schema_hold(s)
                                                 : rw_stored_schema_new(&moved);
}

static int plan_place(struct planning *p, struct rw_schema_set_version v, bool has_id)
{
    struct rw_schema_merge *m = p->merge;
    const char *subject = v.subject.p;
    displace(p, &v.subject, &v.number);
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
    m->n_continuing += m->displaces && v.subject.p == subject &&
                       has_versions(rw_subjects_find(&p->target, v.subject));
    m->n_below += !has_id && v.id <= p->highest_id && !rw_subjects_erased_id(&p->target, v.id);
    return rw_schema_set_add_version(&m->lacking, v);
}

/* Earlier restores may have put what it refers to into other places than this one would. */
static bool means_the_same(struct planning *p, struct rw_stored_schema *ours,
                           struct rw_stored_schema *theirs)
{
    return rw_uuid_eq(rw_subjects_meaning(&p->source, ours),
                      rw_subjects_meaning(&p->target, theirs));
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
        conflict(p, &v, "%s itself has two different schemas for the id or the version",
                 p->merge->source);
    if (rc <= 0)
        return rc;
    if (ours->schema->source.text.n > RW_SCHEMA_TEXT_MAX) {
        conflict(p, &v, "it has more than %d bytes", RW_SCHEMA_TEXT_MAX);
        return RW_OK;
    }
    struct rw_stored_schema *schema = follow_displaced(p, ours->schema);
    if (theirs && !means_the_same(p, ours->schema, theirs->schema))
        rc = is_alike(p, schema, &p->target, theirs->schema);
    const struct rw_uuid guid = v.schema->source.guid;
    v.schema = theirs ? theirs->schema : schema;
    if (!v.lacks_guid && !rw_uuid_eq(guid, v.schema->source.guid)) {
        add_id(&p->merge->with_other_guid, v.id);
        v.lacks_guid = true;
    }
    if (rc == 0)
        conflict(p, &v, "this registry has another schema with that id");
    else if (rc > 0)
        rc = plan_place(p, v, theirs != NULL);
    rw_stored_schema_release(schema);
    return rc;
}

/* What is to be written of one setting: 0, or the source's value. */
static int choose(struct rw_schema_merge *m, int wanted, int own, int otherwise, bool stays)
{
    if (!wanted || wanted == (own ? own : otherwise))
        return 0;
    stays |= own && !m->updates;
    m->n_differing += stays;
    return stays ? 0 : wanted;
}

/* Settings are sent before versions, so an interrupted restore has not left them out. */
static bool keeps_settings(struct planning *p, struct rw_str name)
{
    const struct rw_subject *ours = rw_subjects_find(&p->source, name);
    if (name.n < 0)
        return p->merge->displaces && p->target.by_id.n > 0;
    return (p->merge->displaces && has_versions(rw_subjects_find(&p->target, name))) ||
           (has_versions(ours) && goes_aside(p, ours->versions[0]));
}

static int plan_settings(struct planning *p, struct rw_schema_set_settings of)
{
    struct rw_schema_merge *m = p->merge;
    const struct rw_subject *subject = rw_subjects_find(&p->target, of.subject);
    const struct rw_subject_settings none = {0}, own = subject ? subject->settings : none;
    const struct rw_subject_settings usual =
        of.subject.n < 0 ? rw_subjects_settings(&p->target, NULL) : none;
    const bool stays = keeps_settings(p, of.subject);
    of.own = (struct rw_subject_settings){
        (enum rw_compatibility)choose(m, (int)of.own.level, (int)own.level, (int)usual.level,
                                      stays),
        (enum rw_normalizing)choose(m, (int)of.own.normalizing, (int)own.normalizing,
                                    (int)usual.normalizing, stays),
        (enum rw_subject_mode)choose(m, (int)of.own.mode, (int)own.mode, (int)usual.mode, stays)};
    return rw_schema_set_add_settings(&m->lacking, of);
}

static int plan_erased(struct planning *p, struct rw_erased_id id)
{
    const struct rw_schema_key key = {.id = id.number};
    const struct rw_schema_id *theirs = rw_subjects_id(&p->target, key);
    const struct rw_erased_id *noted = rw_subjects_erased_id(&p->target, id.number);
    const struct rw_uuid here = theirs  ? rw_subjects_meaning(&p->target, theirs->schema)
                                : noted ? noted->meaning
                                        : id.meaning;
    if (rw_uuid_eq(here, id.meaning) || rw_subjects_id(&p->source, key))
        return noted ? RW_OK : rw_schema_set_add_erased(&p->merge->lacking, id);
    if (!p->merge->displaces) /* an import brings no records */
        add_id(&p->merge->misread, id.number);
    else
        count_conflict(p, rw_arena_printf(&p->arena,
                                          "id %d, which %s has permanently deleted: this registry "
                                          "has given it to another schema",
                                          id.number, p->merge->source));
    return RW_OK;
}

/* As the writer will, but before any piece is sent. */
static int judge_lacking(struct planning *p)
{
    struct rw_schema_set *lacking = &p->merge->lacking;
    const int rc = rw_schema_set_judge(lacking, &p->target);
    for (size_t i = 0; !rc && i < lacking->n_versions; i++) {
        const struct rw_schema_set_version *v = &lacking->versions[i];
        p->merge->n_dangling += v->schema->depth == 0;
        if (v->clash == RW_ID_WAS_ANOTHERS)
            conflict(p, v, "this registry has permanently deleted another schema with that id");
        else if (v->clash == RW_GUID_IS_ANOTHERS)
            conflict(p, v, "another schema has its GUID");
    }
    return rc;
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
    for (size_t i = 0; !rc && i < source->n_erased; i++)
        rc = plan_erased(p, source->erased[i]);
    rc = rc || p->n_conflicts > 0 ? rc : judge_lacking(p);
    if (lacking->n_versions > 1)
        qsort(lacking->versions, lacking->n_versions, sizeof(*lacking->versions), compare_depths);
    lacking->highest_id = source->highest_id;
    p->merge->raises_highest_id = source->highest_id > target->highest_id;
    return rc ? rc : rw_schema_set_put(lacking, &p->target);
}

/* They are imported all the same, since their clients may read them. Those that lack a reference
 * are counted as dangling. */
static int name_unparsed(struct planning *p)
{
    const struct rw_schema_set *lacking = &p->merge->lacking;
    for (size_t i = 0; i < lacking->n_versions; i++) {
        const struct rw_schema_set_version *v = &lacking->versions[i];
        struct rw_stored_schema *stored = version_in(&p->target, v->subject, v->number)->schema;
        struct rw_schema *parsed = NULL;
        struct rw_err err;
        if (!is_linked(&p->target, stored))
            continue;
        const int rc = rw_parsed_schemas_get_once(&p->parsed, stored, &parsed, &err);
        rw_schema_release(parsed);
        if (rc == RW_E_NOMEM)
            return rw_client_no_memory(p->merge->admin->err);
        if (rc)
            rw_admin_tell(p->merge->admin,
                          "warning: id %d, version %d of subject '%s' does not parse, so its "
                          "records will not decode: %s",
                          v->id, v->number, v->subject.p, err.text);
    }
    return RW_OK;
}

int rw_schema_merge_plan(struct rw_schema_merge *m, const struct rw_schema_set *source)
{
    struct rw_schema_set target = {0};
    struct planning p = {.merge = m};
    rw_parsed_schemas_init(&p.parsed, PARSED_BYTES_MAX, NULL, NULL);
    rw_schema_merge_deinit(m);
    int rc = rw_schemas_export(m->admin, &target);
    if (!rc && plan_all(&p, source, &target))
        rc = rw_client_no_memory(m->admin->err);
    if (!rc && p.n_conflicts > 0)
        rc = rw_admin_refuse(m->admin, RW_E_EXISTS, m->hint,
                             "no schema was changed, because %zu versions of %s are in conflict",
                             p.n_conflicts, m->source);
    else if (!rc && m->lacking.n_versions > 0 && p.target.by_use.n > RW_VERSIONS_MAX)
        rc =
            rw_client_fail(m->admin->err, RW_E_TOO_BIG,
                           "no schema was changed: there would be %zu versions, and %d are allowed",
                           p.target.by_use.n, RW_VERSIONS_MAX);
    if (!rc && m->names_unparsed)
        rc = name_unparsed(&p);
    rw_parsed_schemas_deinit(&p.parsed);
    rw_subjects_deinit(&p.source);
    rw_subjects_deinit(&p.target);
    rw_arena_deinit(&p.arena);
    rw_schema_set_deinit(&target);
    return rc;
}

static void tell_ids(const struct rw_schema_merge *m, const struct rw_some_ids *ids,
                     const char *what, const char *consequence)
{
    struct rw_buf list = {0};
    for (size_t i = 0; i < ids->n && i < RW_COUNT(ids->first); i++)
        rw_buf_printf(&list, "%s%d", i ? ", " : "", ids->first[i]);
    if (ids->n > 0)
        rw_admin_tell(m->admin, "warning: ids that %s %s: %s%s. %s", m->source, what,
                      rw_buf_cstr(&list), ids->n > RW_COUNT(ids->first) ? " and more" : "",
                      consequence);
    rw_buf_deinit(&list);
}

void rw_schema_merge_tell(const struct rw_schema_merge *m, const struct rw_schema_set *source)
{
    if (m->n_differing > 0)
        rw_admin_tell(m->admin,
                      "%zu compatibility levels, modes or soft deletions differ from %s, and stay "
                      "as they are",
                      m->n_differing, m->source);
    if (m->n_displaced > 0)
        rw_admin_tell(
            m->admin,
            "%zu versions are not added to their subjects, which have changed or are in use here; "
            "their ids are served from soft-deleted subjects whose names end in .replaced",
            m->n_displaced);
    if (m->n_continuing > 0)
        rw_admin_tell(
            m->admin,
            "%zu versions that this registry has never had are added to subjects that it has",
            m->n_continuing);
    if (m->n_below > 0)
        rw_admin_tell(m->admin,
                      "%zu versions have ids below this registry's highest. That is harmless, "
                      "unless a registry that ran here before Rollway's has permanently deleted "
                      "other schemas with those ids",
                      m->n_below);
    tell_ids(m, &m->misread,
             "has permanently deleted, and that this registry has given to other schemas",
             "Its records with these ids would be misread here");
    tell_ids(m, &m->with_other_guid, "has with other GUIDs than this registry keeps",
             "Records that use its GUIDs will not decode here");
    if (m->n_dangling > 0)
        rw_admin_tell(m->admin, "%zu versions refer to versions that %s lacks, and may not decode",
                      m->n_dangling, m->source);
    if (source->n_left_out > 0)
        rw_admin_tell(m->admin,
                      "%" PRIu64 " entries of %s are skipped, such as contexts, aliases, or ids "
                      "that it has assigned twice",
                      source->n_left_out, m->source);
}

/* ---- carrying it out ---- */

static int send_piece(struct rw_admin *a, const struct rw_schema_set *piece)
{
    struct rw_arena arena = {0};
    struct rw_registry_reply reply;
    struct rw_buf body = {0};
    rw_schema_set_write(piece, &body);
    const int rc =
        rw_schemas_call(a, "POST", "/schemas/import",
                        (struct rw_str){(const char *)body.p, (int32_t)body.n}, &arena, &reply);
    rw_buf_deinit(&body);
    rw_arena_deinit(&arena);
    return rc;
}

/* Each piece has the highest id, so from the first on no new schema takes an id of the others.
 * Erased ids come last, or the next plan would take them for erased here. */
int rw_schema_merge_carry_out(struct rw_schema_merge *m)
{
    const struct rw_schema_set *all = &m->lacking;
    size_t versions = 0, settings = 0, erased = 0;
    int rc = RW_OK;
    for (bool is_due = m->raises_highest_id;
         !rc && (is_due || versions < all->n_versions || settings < all->n_settings ||
                 erased < all->n_erased);
         is_due = false) {
        struct rw_schema_set piece = {.highest_id = all->highest_id};
        size_t room = RW_SCHEMA_SET_PIECE_ROWS;
        piece.settings = settings < all->n_settings ? &all->settings[settings] : NULL;
        piece.versions = versions < all->n_versions ? &all->versions[versions] : NULL;
        piece.erased = erased < all->n_erased ? &all->erased[erased] : NULL;
        for (; settings < all->n_settings && room > 0; room--, settings++)
            piece.n_settings++;
        for (int64_t bytes = 0;
             versions < all->n_versions && bytes < RW_SCHEMA_SET_PIECE_BYTES / 4 && room > 0;
             room--, piece.n_versions++)
            bytes += all->versions[versions++].schema->source.text.n;
        for (; versions == all->n_versions && erased < all->n_erased && room > 0; room--, erased++)
            piece.n_erased++;
        rc = send_piece(m->admin, &piece);
    }
    return rc;
}

void rw_schema_merge_deinit(struct rw_schema_merge *m)
{
    rw_schema_set_deinit(&m->lacking);
    *m = (struct rw_schema_merge){
        m->admin,   m->tell_conflict, m->source,    m->hint,
        m->updates, m->displaces,     m->is_beside, .names_unparsed = m->names_unparsed};
}
