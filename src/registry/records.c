/* See records.h. Inside this file, RW_E_INVAL means that a record is not understood. */
#include "registry/records.h"

#include "base/mem.h"
#include "base/text.h"
#include "registry/members.h"

static const char *const key_types[] = {"SCHEMA",         "CONFIG",        "MODE", "NOOP",
                                        "DELETE_SUBJECT", "CLEAR_SUBJECT", NULL};

bool rw_subject_leave_context(struct rw_str *name)
{
    /* What is left is stored, and must mean the same when its record is read. */
    (void)rw_text_skip(name, ":.:");
    return !rw_text_begins(*name, ":.");
}

/* ---- writing ---- */

void rw_registry_key_write(const struct rw_registry_key *key, struct rw_buf *out)
{
    rw_buf_add_str(out, "{\"keytype\":\"");
    rw_buf_add_str(out, key_types[key->type]);
    rw_buf_add_str(out, key->type == RW_KEY_NOOP ? "\"" : "\",\"subject\":");
    if (key->type != RW_KEY_NOOP)
        rw_member_quote(key->subject, out);
    if (key->type == RW_KEY_SCHEMA)
        rw_buf_printf(out, ",\"version\":%d,\"magic\":1}", key->version);
    else
        rw_buf_add_str(out, ",\"magic\":0}");
}

void rw_version_value_write(const struct rw_registry_key *key, int32_t id,
                            const struct rw_schema_source *source, bool is_deleted,
                            struct rw_buf *out)
{
    rw_buf_add_str(out, "{\"subject\":");
    rw_member_quote(key->subject, out);
    rw_buf_printf(out, ",\"version\":%d,\"id\":%d,", key->version, id);
    rw_source_write(source, out);
    if (!rw_uuid_is_zero(source->guid)) {
        rw_buf_add_str(out, ",\"guid\":");
        rw_guid_write(source->guid, out);
    }
    rw_buf_add_str(out, is_deleted ? ",\"deleted\":true}" : ",\"deleted\":false}");
}

bool rw_settings_value_write(enum rw_key_type type, struct rw_subject_settings settings,
                             struct rw_buf *out)
{
    if (type == RW_KEY_MODE) {
        rw_buf_printf(out, "{\"mode\":\"%s\"}", rw_subject_mode_names[settings.mode]);
        return settings.mode;
    }
    rw_buf_add_u8(out, '{');
    if (settings.level)
        rw_buf_printf(out, "\"compatibilityLevel\":\"%s\"", rw_compatibility_names[settings.level]);
    if (settings.normalizing)
        rw_buf_printf(out, "%s\"normalize\":%s", settings.level ? "," : "",
                      settings.normalizing == RW_NORMALIZING_ON ? "true" : "false");
    rw_buf_add_u8(out, '}');
    return settings.level || settings.normalizing;
}

void rw_noop_value_write(int32_t highest_id, struct rw_buf *out)
{
    rw_buf_printf(out, "{\"highestId\":%d}", highest_id);
}

void rw_erased_key_write(int32_t id, struct rw_buf *out)
{
    rw_buf_printf(out, "{\"keytype\":\"NOOP\",\"subject\":\"erased-id-%d\",\"magic\":0}", id);
}

void rw_erased_value_write(struct rw_erased_id id, struct rw_buf *out)
{
    rw_buf_printf(out, "{\"erasedId\":%d,\"digest\":", id.number);
    rw_guid_write(id.meaning, out);
    if (!rw_uuid_eq(id.guid, id.meaning)) {
        rw_buf_add_str(out, ",\"guid\":");
        rw_guid_write(id.guid, out);
    }
    rw_buf_add_u8(out, '}');
}

/* ---- reading ---- */

bool rw_erased_value_read(struct rw_str object, struct rw_erased_id *ret_id)
{
    struct rw_json_value number, digest, guid;
    const struct rw_json_member members[] = {
        {"erasedId", &number}, {"digest", &digest}, {"guid", &guid}, {0}};
    struct rw_erased_id id = {0};
    if (rw_members_read(object, members, NULL) || !rw_member_int(number.text, &id.number) ||
        id.number < 0 || !rw_guid_parse(digest.text, &id.meaning))
        return false;
    id.guid = id.meaning;
    if (guid.kind != RW_JSON_NULL && !rw_guid_parse(guid.text, &id.guid))
        return false;
    *ret_id = id;
    return true;
}

struct reading {
    struct rw_subjects *all;
    struct rw_arena *scratch;
    struct rw_registry_key key;
    struct rw_slice key_bytes;
    struct rw_str value; /* Karapace has written empty values for tombstones */
    struct rw_subject *subject;
};

static struct rw_str text_of(struct rw_slice bytes)
{
    return (struct rw_str){(const char *)bytes.p, (int32_t)bytes.n};
}

static int read_key(struct reading *r, int64_t offset)
{
    struct rw_json_value type, subject, version, seq;
    const struct rw_json_member members[] = {
        {"keytype", &type}, {"subject", &subject}, {"version", &version}, {"seq", &seq}, {0}};
    int64_t expected_offset = offset;
    if (r->key_bytes.n == 0 || rw_members_read(text_of(r->key_bytes), members, NULL))
        return RW_E_INVAL;
    const int choice = rw_member_choice(type.text, key_types);
    /* Redpanda's nodes all write, and the record that lands where it was meant to wins. */
    (void)rw_member_number(seq.text, &expected_offset);
    if (choice < 0 || (expected_offset != offset && r->value.n > 0))
        return RW_E_INVAL;
    r->key = (struct rw_registry_key){.type = (enum rw_key_type)choice, .subject = RW_STR_NULL};
    const int rc = subject.kind == RW_JSON_NULL
                       ? RW_OK
                       : rw_member_text(&subject, r->scratch, &r->key.subject);
    if (rc)
        return rc;
    if (r->key.type == RW_KEY_SCHEMA &&
        (r->key.subject.n <= 0 || !rw_member_int(version.text, &r->key.version) ||
         r->key.version <= 0))
        return RW_E_INVAL;
    return rw_subject_leave_context(&r->key.subject) ? RW_OK : RW_E_INVAL;
}

static int remember_spelling(const struct reading *r, struct rw_key_spelling **list)
{
    struct rw_buf ours = {0};
    rw_registry_key_write(&r->key, &ours);
    bool is_known = !ours.failed && rw_slice_eq(rw_slice(ours.p, ours.n), r->key_bytes);
    rw_buf_deinit(&ours);
    for (const struct rw_key_spelling *k = *list; k && !is_known; k = k->next)
        is_known = rw_slice_eq(rw_slice(k->bytes, k->n), r->key_bytes);
    if (is_known)
        return RW_OK;
    struct rw_key_spelling *k = rw_alloc(sizeof(*k) + r->key_bytes.n);
    if (!k)
        return RW_E_NOMEM;
    k->next = *list;
    k->n = r->key_bytes.n;
    memcpy(k->bytes, r->key_bytes.p, k->n);
    *list = k;
    return RW_OK;
}

static int apply_version(struct reading *r)
{
    struct rw_subject_version *v = rw_subject_version(r->subject, r->key.version, true);
    if (r->value.n == 0) {
        if (v)
            rw_subjects_erase(r->all, v);
        return RW_OK;
    }
    struct rw_source_members m;
    struct rw_json_value number, deleted;
    const struct rw_json_member members[] = {
        {"id", &number}, {"deleted", &deleted}, RW_SOURCE_MEMBERS(m), {0}};
    struct rw_schema_source source;
    int32_t id = 0;
    if (rw_members_read(r->value, members, NULL) || !rw_member_int(number.text, &id) || id < 0)
        return RW_E_INVAL;
    if (id > r->all->highest_id) /* also if its format is unknown here */
        r->all->highest_id = id;
    const int rc = rw_source_read(&m, r->scratch, &source, NULL);
    if (rc)
        return rc;
    v = rw_subjects_put(r->all, r->subject, r->key.version, id, &source);
    if (!v)
        return RW_E_NOMEM;
    if (v->is_deleted != rw_str_is(deleted.text, "true"))
        rw_subjects_set_deleted(r->all, v, !v->is_deleted);
    return remember_spelling(r, &v->keys);
}

static int apply_settings(struct reading *r)
{
    struct rw_json_value level, normalize, mode;
    const struct rw_json_member members[] = {
        {"compatibilityLevel", &level}, {"normalize", &normalize}, {"mode", &mode}, {0}};
    if (rw_members_read(r->value.n ? r->value : RW_STR_LIT("{}"), members, NULL))
        return RW_E_INVAL;
    const bool is_mode = r->key.type == RW_KEY_MODE;
    const struct rw_json_value *told = is_mode ? &mode : &level;
    const int choice = told->kind == RW_JSON_NULL
                           ? 0
                           : rw_member_choice(told->text, is_mode ? rw_subject_mode_names
                                                                  : rw_compatibility_names);
    struct rw_subject_settings settings = r->subject->settings;
    if (choice < 0)
        return RW_E_INVAL;
    if (is_mode) {
        settings.mode = (enum rw_subject_mode)choice;
    } else {
        settings.level = (enum rw_compatibility)choice;
        settings.normalizing = normalize.kind != RW_JSON_BOOL      ? RW_NORMALIZING_UNSET
                               : rw_str_is(normalize.text, "true") ? RW_NORMALIZING_ON
                                                                   : RW_NORMALIZING_OFF;
    }
    rw_subjects_configure(r->all, r->subject, settings);
    struct rw_key_spelling **keys = is_mode ? &r->subject->mode_keys : &r->subject->config_keys;
    if (r->value.n > 0)
        return remember_spelling(r, keys);
    rw_key_spellings_free(keys);
    return RW_OK;
}

static bool read_number(const struct reading *r, const char *name, int32_t *ret_number)
{
    struct rw_json_value v;
    return r->value.n > 0 &&
           !rw_members_read(r->value, (struct rw_json_member[]){{name, &v}, {0}}, NULL) &&
           rw_member_int(v.text, ret_number);
}

static int apply_noop(struct reading *r)
{
    struct rw_subjects *all = r->all;
    struct rw_erased_id erased;
    if (read_number(r, "erasedId", &erased.number))
        return rw_erased_value_read(r->value, &erased) ? rw_subjects_note_erased(all, erased)
                                                       : RW_E_INVAL;
    if (!read_number(r, "highestId", &all->noted_id))
        all->noted_id = 0; /* another registry's has replaced ours */
    if (all->noted_id > all->highest_id)
        all->highest_id = all->noted_id;
    return RW_OK;
}

static int apply_deletion(struct reading *r)
{
    int32_t last = 0;
    if (r->value.n > 0 && !read_number(r, "version", &last))
        return RW_E_INVAL;
    for (size_t i = 0; i < r->subject->n_versions && r->subject->versions[i]->number <= last; i++)
        rw_subjects_set_deleted(r->all, r->subject->versions[i], true);
    return RW_OK;
}

static void erase_deleted(struct rw_subjects *all, struct rw_subject *subject)
{
    for (size_t i = subject->n_versions; i-- > 0;)
        if (subject->versions[i]->is_deleted)
            rw_subjects_erase(all, subject->versions[i]);
}

static int apply_clearing(struct reading *r)
{
    struct rw_subject *subject;
    if (r->value.n > 0)
        erase_deleted(r->all, r->subject);
    for (size_t at = 0;
         r->value.n > 0 && r->key.subject.n < 0 && (subject = rw_map_next(&r->all->by_name, &at));)
        erase_deleted(r->all, subject);
    return RW_OK;
}

int rw_subjects_apply(struct rw_subjects *s, const struct rw_machine_record *record,
                      struct rw_arena *scratch)
{
    static int (*const appliers[])(struct reading * r) = {
        [RW_KEY_SCHEMA] = apply_version,          [RW_KEY_CONFIG] = apply_settings,
        [RW_KEY_MODE] = apply_settings,           [RW_KEY_NOOP] = apply_noop,
        [RW_KEY_DELETE_SUBJECT] = apply_deletion, [RW_KEY_CLEAR_SUBJECT] = apply_clearing};
    struct reading r = {s, scratch, .key_bytes = record->key, .value = text_of(record->value)};
    s->at = record->offset + 1;
    int rc = read_key(&r, record->offset);
    if (!rc && !(r.subject = rw_subjects_obtain(s, r.key.subject)))
        rc = RW_E_NOMEM;
    if (!rc)
        rc = appliers[r.key.type](&r);
    if (r.subject)
        rw_subjects_tidy(s, r.subject);
    s->n_skipped += rc == RW_E_INVAL;
    return rc == RW_E_INVAL ? RW_OK : rc;
}
