/* See set.h. */
#include "registry/set.h"

#include <inttypes.h>
#include <stdlib.h>
#include "base/mem.h"
#include "base/text.h"
#include "registry/members.h"
#include "registry/records.h"

void rw_schema_set_deinit(struct rw_schema_set *s)
{
    for (size_t i = 0; i < s->n_versions; i++)
        rw_stored_schema_release(s->versions[i].schema);
    rw_free(s->versions);
    rw_free(s->settings);
    rw_free(s->erased);
    rw_arena_deinit(&s->arena);
    *s = (struct rw_schema_set){0};
}

static bool copy_name(struct rw_schema_set *s, struct rw_str *name)
{
    name->p = rw_arena_cstr(&s->arena, *name);
    return name->p || name->n < 0;
}

int rw_schema_set_add_version(struct rw_schema_set *s, struct rw_schema_set_version v)
{
    struct rw_schema_set_version *all =
        rw_array_grow(s->versions, s->n_versions, &s->cap_versions, sizeof(*all));
    s->versions = all ? all : s->versions;
    if (!all || !copy_name(s, &v.subject))
        return RW_E_NOMEM;
    rw_stored_schema_hold(v.schema);
    all[s->n_versions++] = v;
    s->highest_id = v.id > s->highest_id ? v.id : s->highest_id;
    return RW_OK;
}

int rw_schema_set_add_settings(struct rw_schema_set *s, struct rw_schema_set_settings settings)
{
    if (!settings.own.level && !settings.own.normalizing && !settings.own.mode)
        return RW_OK;
    struct rw_schema_set_settings *all =
        rw_array_grow(s->settings, s->n_settings, &s->cap_settings, sizeof(*all));
    s->settings = all ? all : s->settings;
    if (!all || !copy_name(s, &settings.subject))
        return RW_E_NOMEM;
    all[s->n_settings++] = settings;
    return RW_OK;
}

int rw_schema_set_add_erased(struct rw_schema_set *s, struct rw_erased_id id)
{
    struct rw_erased_id *all = rw_array_grow(s->erased, s->n_erased, &s->cap_erased, sizeof(*all));
    if (!all)
        return RW_E_NOMEM;
    s->erased = all;
    all[s->n_erased++] = id;
    s->highest_id = id.number > s->highest_id ? id.number : s->highest_id;
    return RW_OK;
}

/* ---- from and into a state ---- */

/* Where another registry has given an id twice, what the id answers is what records mean. */
int rw_schema_set_take(struct rw_schema_set *s, const struct rw_subjects *from)
{
    const struct rw_subject *subject;
    int rc = rw_schema_set_add_settings(
        s, (struct rw_schema_set_settings){RW_STR_NULL, from->global.settings});
    s->highest_id = from->highest_id > s->highest_id ? from->highest_id : s->highest_id;
    s->n_left_out += from->n_skipped;
    for (size_t at = 0; !rc && (subject = rw_map_next(&from->by_name, &at));) {
        rc = rw_schema_set_add_settings(
            s, (struct rw_schema_set_settings){subject->name, subject->settings});
        for (size_t i = 0; !rc && i < subject->n_versions; i++) {
            const struct rw_subject_version *v = subject->versions[i];
            s->n_left_out += v->schema != v->id->schema;
            rc = rw_schema_set_add_version(
                s, (struct rw_schema_set_version){subject->name, v->number, v->id->number,
                                                  v->is_deleted, .schema = v->id->schema});
        }
    }
    const struct rw_erased_id *erased;
    for (size_t at = 0; !rc && (erased = rw_map_next(&from->erased, &at));)
        rc = rw_schema_set_add_erased(s, *erased);
    return rc;
}

int rw_schema_set_put(const struct rw_schema_set *s, struct rw_subjects *into)
{
    for (size_t i = 0; i < s->n_versions; i++) {
        const struct rw_schema_set_version *v = &s->versions[i];
        struct rw_subject *subject = rw_subjects_obtain(into, v->subject);
        struct rw_subject_version *put =
            subject ? rw_subjects_put(into, subject, v->number, v->id, &v->schema->source) : NULL;
        if (!put)
            return RW_E_NOMEM;
        rw_subjects_set_deleted(into, put, v->is_deleted);
    }
    for (size_t i = 0; i < s->n_settings; i++) {
        struct rw_subject *subject = rw_subjects_obtain(into, s->settings[i].subject);
        if (!subject)
            return RW_E_NOMEM;
        rw_subjects_configure(into, subject, s->settings[i].own);
    }
    for (size_t i = 0; i < s->n_erased; i++)
        if (rw_subjects_note_erased(into, s->erased[i]))
            return RW_E_NOMEM;
    return RW_OK;
}

bool rw_schema_set_version_fits(const struct rw_schema_set_version *v, struct rw_subjects *there)
{
    const struct rw_schema_id *id = rw_subjects_id(there, (struct rw_schema_key){.id = v->id});
    const struct rw_subject_version *own =
        rw_subject_version(rw_subjects_find(there, v->subject), v->number, true);
    if (id && !v->lacks_guid && !rw_uuid_eq(id->schema->source.guid, v->schema->source.guid))
        return false;
    return (!id || rw_source_is_same(&id->schema->source, &v->schema->source)) &&
           (!own || own->id->number == v->id);
}

/* ---- writing ---- */

static int compare_versions(const void *left, const void *right)
{
    const struct rw_schema_set_version *a = left, *b = right;
    const int order = rw_text_compare(a->subject, b->subject);
    return order ? order : (a->number > b->number) - (a->number < b->number);
}

static int compare_settings(const void *a, const void *b)
{
    return rw_text_compare(((const struct rw_schema_set_settings *)a)->subject,
                           ((const struct rw_schema_set_settings *)b)->subject);
}

static int compare_erased(const void *left, const void *right)
{
    const struct rw_erased_id *a = left, *b = right;
    return (a->number > b->number) - (a->number < b->number);
}

void rw_schema_set_sort(struct rw_schema_set *s)
{
    if (s->n_erased > 1)
        qsort(s->erased, s->n_erased, sizeof(*s->erased), compare_erased);
    if (s->n_versions > 1)
        qsort(s->versions, s->n_versions, sizeof(*s->versions), compare_versions);
    if (s->n_settings > 1)
        qsort(s->settings, s->n_settings, sizeof(*s->settings), compare_settings);
}

static void write_settings(const struct rw_schema_set_settings *of, struct rw_buf *out)
{
    rw_buf_add_str(out, "{\"subject\":");
    rw_member_quote(of->subject, out);
    if (of->own.level)
        rw_buf_printf(out, ",\"compatibilityLevel\":\"%s\"", rw_compatibility_names[of->own.level]);
    if (of->own.normalizing)
        rw_buf_printf(out, ",\"normalize\":%s",
                      of->own.normalizing == RW_NORMALIZING_ON ? "true" : "false");
    if (of->own.mode)
        rw_buf_printf(out, ",\"mode\":\"%s\"", rw_subject_mode_names[of->own.mode]);
    rw_buf_add_u8(out, '}');
}

void rw_schema_set_write(const struct rw_schema_set *s, struct rw_buf *out)
{
    rw_buf_printf(out, RW_SCHEMA_SET_BEGINNING ",\"highestId\":%d,", s->highest_id);
    if (s->n_left_out > 0)
        rw_buf_printf(out, "\"leftOut\":%" PRIu64 ",", s->n_left_out);
    rw_buf_add_str(out, "\n\"settings\":[");
    for (size_t i = 0; i < s->n_settings; i++) {
        rw_buf_add_str(out, i ? ",\n" : "\n");
        write_settings(&s->settings[i], out);
    }
    rw_buf_add_str(out, "],\n\"erased\":[");
    for (size_t i = 0; i < s->n_erased; i++) {
        rw_buf_add_str(out, i ? ",\n" : "\n");
        rw_erased_value_write(s->erased[i], out);
    }
    rw_buf_add_str(out, "],\n\"versions\":[");
    for (size_t i = 0; i < s->n_versions; i++) {
        const struct rw_schema_set_version *v = &s->versions[i];
        rw_buf_add_str(out, i ? ",\n" : "\n");
        rw_version_value_write(&(struct rw_registry_key){RW_KEY_SCHEMA, v->subject, v->number},
                               v->id, &v->schema->source, v->is_deleted, out);
    }
    rw_buf_add_str(out, "]}\n");
}

/* ---- reading ---- */

struct reading {
    struct rw_schema_set *into;
    struct rw_arena scratch;
    struct rw_err *err;
};

static int read_version(struct reading *r, struct rw_str object)
{
    struct rw_source_members m;
    struct rw_json_value subject, number, id, deleted;
    const struct rw_json_member members[] = {{"subject", &subject}, {"version", &number},
                                             {"id", &id},           {"deleted", &deleted},
                                             RW_SOURCE_MEMBERS(m),  {0}};
    struct rw_schema_set_version v = {0};
    struct rw_schema_source source;
    struct rw_err why = {0};
    int rc = rw_members_read(object, members, NULL);
    rc = rc ? rc : rw_member_text(&subject, &r->scratch, &v.subject);
    if (rc == RW_E_NOMEM)
        return rc;
    if (!rc && !rw_subject_leave_context(&v.subject)) {
        r->into->n_left_out++;
        return RW_OK;
    }
    if (rc || v.subject.n <= 0 || !rw_member_int(number.text, &v.number) || v.number <= 0 ||
        !rw_member_int(id.text, &v.id) || v.id < 0)
        return rw_err_set(r->err, RW_E_INVAL,
                          "entry %zu needs a \"subject\", a \"version\" from 1 and an \"id\"",
                          r->into->n_versions + 1);
    if ((rc = rw_source_read(&m, &r->scratch, &source, &why)))
        return rw_err_set(r->err, rc, "version %d of subject '%.*s': %s", v.number, v.subject.n,
                          v.subject.p, why.text);
    v.is_deleted = rw_str_is(deleted.text, "true");
    v.lacks_guid = rw_uuid_is_zero(source.guid);
    v.schema = rw_stored_schema_new(&source);
    rc = v.schema ? rw_schema_set_add_version(r->into, v) : RW_E_NOMEM;
    rw_stored_schema_release(v.schema);
    return rc;
}

int rw_schema_set_read_settings(struct rw_str object, struct rw_subject_settings *settings,
                                struct rw_err *ret_err)
{
    struct rw_json_value level, normalize, mode;
    const struct rw_json_member members[] = {
        {"compatibilityLevel", &level}, {"normalize", &normalize}, {"mode", &mode}, {0}};
    if (rw_members_read(object, members, ret_err))
        return RW_E_INVAL;
    const int levels = rw_member_choice(level.text, rw_compatibility_names);
    const int modes = rw_member_choice(mode.text, rw_subject_mode_names);
    if (levels < 0 && level.kind != RW_JSON_NULL)
        return rw_err_set(ret_err, RW_E_INVAL, "%.*s is no level of compatibility", level.text.n,
                          level.text.p);
    if (modes < 0 && mode.kind != RW_JSON_NULL)
        return rw_err_set(ret_err, RW_E_INVAL, "%.*s is no mode", mode.text.n, mode.text.p);
    settings->level = levels > 0 ? (enum rw_compatibility)levels : settings->level;
    settings->mode = modes > 0 ? (enum rw_subject_mode)modes : settings->mode;
    if (normalize.kind == RW_JSON_BOOL)
        settings->normalizing =
            rw_str_is(normalize.text, "true") ? RW_NORMALIZING_ON : RW_NORMALIZING_OFF;
    return RW_OK;
}

static int read_settings(struct reading *r, struct rw_str object)
{
    struct rw_json_value subject;
    struct rw_schema_set_settings of = {.subject = RW_STR_NULL};
    int rc = rw_members_read(object, (struct rw_json_member[]){{"subject", &subject}, {0}}, r->err);
    if (!rc && subject.kind != RW_JSON_NULL &&
        (rc = rw_member_text(&subject, &r->scratch, &of.subject)))
        return rw_err_set(r->err, rc, "the \"subject\" of settings is a string, or null");
    if (rc || (rc = rw_schema_set_read_settings(object, &of.own, r->err)))
        return rc;
    if (rw_subject_leave_context(&of.subject))
        return rw_schema_set_add_settings(r->into, of);
    r->into->n_left_out++;
    return RW_OK;
}

static int read_erased(struct reading *r, struct rw_str object)
{
    struct rw_erased_id id;
    return rw_erased_value_read(object, &id)
               ? rw_schema_set_add_erased(r->into, id)
               : rw_err_set(r->err, RW_E_INVAL,
                            "what is erased has an \"erasedId\" and a \"digest\"");
}

static int read_list(struct reading *r, const struct rw_json_value *list,
                     int (*read_one)(struct reading *r, struct rw_str object))
{
    if (list->kind != RW_JSON_ARRAY)
        return list->kind == RW_JSON_NULL
                   ? RW_OK
                   : rw_err_set(r->err, RW_E_INVAL,
                                "\"versions\", \"settings\" and \"erased\" are lists");
    const struct rw_json_scan outside = rw_json_scan(list->text, NULL);
    struct rw_json_scan s = rw_json_inside(&outside, list);
    struct rw_json_value v;
    int rc = RW_OK;
    while (!rc && rw_json_next_element(&s, &v) == RW_OK) {
        rw_arena_reset(&r->scratch);
        rc = v.kind == RW_JSON_OBJECT
                 ? read_one(r, v.text)
                 : rw_err_set(r->err, RW_E_INVAL, "a list has something else than objects");
    }
    return rc;
}

static int read_object(struct reading *r, struct rw_str object)
{
    struct rw_json_value format, highest, left_out, settings, erased, versions;
    const struct rw_json_member members[] = {{"rollwaySchemas", &format},
                                             {"highestId", &highest},
                                             {"leftOut", &left_out},
                                             {"settings", &settings},
                                             {"erased", &erased},
                                             {"versions", &versions},
                                             {0}};
    int32_t highest_id = 0, n_left_out = 0;
    int rc = rw_members_read(object, members, r->err);
    rw_arena_reset(&r->scratch);
    if (rc || format.kind == RW_JSON_NULL)
        return rc ? rc : read_version(r, object);
    if (!rw_str_is(format.text, "1"))
        return rw_err_set(r->err, RW_E_INVAL, "a newer Rollway has written it");
    if (highest.kind != RW_JSON_NULL && !rw_member_int(highest.text, &highest_id))
        return rw_err_set(r->err, RW_E_INVAL, "\"highestId\" is a number up to %d", INT32_MAX);
    if (highest_id > r->into->highest_id)
        r->into->highest_id = highest_id;
    if (rw_member_int(left_out.text, &n_left_out) && n_left_out > 0)
        r->into->n_left_out += (uint64_t)n_left_out;
    rc = read_list(r, &settings, read_settings);
    rc = rc ? rc : read_list(r, &erased, read_erased);
    return rc ? rc : read_list(r, &versions, read_version);
}

static bool is_at_end(struct rw_json_scan s)
{
    s.err = NULL;
    return rw_json_end_of_text(&s) == RW_OK;
}

int rw_schema_set_read(struct rw_schema_set *s, struct rw_str text, struct rw_err *ret_err)
{
    struct reading r = {s, .err = ret_err};
    struct rw_json_scan scan = rw_json_scan(text, ret_err);
    int rc =
        text.n <= 0 || is_at_end(scan) ? rw_err_set(ret_err, RW_E_INVAL, "it is empty") : RW_OK;
    while (!rc && !is_at_end(scan)) {
        struct rw_json_value v;
        if ((rc = rw_json_next(&scan, &v)))
            break;
        rc = v.kind == RW_JSON_ARRAY    ? read_list(&r, &v, read_version)
             : v.kind == RW_JSON_OBJECT ? read_object(&r, v.text)
                                        : rw_json_wrong(&scan, "an object or a list is expected");
    }
    rw_arena_deinit(&r.scratch);
    return rc == RW_E_NOMEM ? rw_err_set(ret_err, rc, "out of memory") : rc;
}
