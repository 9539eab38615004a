/* See members.h. */
#include "registry/members.h"

#include <strings.h>
#include "base/json.h"
#include "base/text.h"

const char *const rw_schema_type_names[] = {"AVRO", "PROTOBUF", "JSON", NULL};

int rw_members_read(struct rw_str object, const struct rw_json_member *members,
                    struct rw_err *ret_err)
{
    struct rw_json_scan s = rw_json_scan(object, ret_err);
    struct rw_json_value name, value;
    for (const struct rw_json_member *m = members; m->name; m++)
        *m->value = (struct rw_json_value){RW_JSON_NULL, false, RW_STR_LIT("null")};
    int rc;
    while ((rc = rw_json_next_member(&s, &name, &value)) == RW_OK)
        for (const struct rw_json_member *m = members; m->name; m++)
            if (name.text.n > 0 && name.text.p[0] == m->name[0] && rw_str_is(name.text, m->name))
                *m->value = value;
    return rc == RW_E_NOT_FOUND ? rw_json_end_of_text(&s) : rc;
}

int rw_member_text(const struct rw_json_value *v, struct rw_arena *arena, struct rw_str *ret_text)
{
    if (v->kind != RW_JSON_STRING)
        return RW_E_INVAL;
    uint8_t *plain = v->escapes ? rw_arena_alloc(arena, (size_t)v->text.n) : NULL;
    if (v->escapes && !plain)
        return RW_E_NOMEM;
    *ret_text = plain
                    ? (struct rw_str){(char *)plain, (int32_t)rw_json_decode(v->text, plain, NULL)}
                    : v->text;
    return RW_OK;
}

bool rw_member_number(struct rw_str text, int64_t *ret_number)
{
    const bool is_negative = rw_text_skip(&text, "-");
    int64_t number = 0;
    if (text.n <= 0 || text.n > 18)
        return false;
    for (int32_t i = 0; i < text.n; i++) {
        if (!rw_text_is_digit(text.p[i]))
            return false;
        number = number * 10 + text.p[i] - '0';
    }
    *ret_number = is_negative ? -number : number;
    return true;
}

bool rw_member_int(struct rw_str text, int32_t *ret_number)
{
    int64_t number = 0;
    if (!rw_member_number(text, &number) || number < INT32_MIN || number > INT32_MAX)
        return false;
    *ret_number = (int32_t)number;
    return true;
}

bool rw_member_says_nothing(const struct rw_json_value *v)
{
    if (v->kind != RW_JSON_OBJECT && v->kind != RW_JSON_ARRAY)
        return v->kind == RW_JSON_NULL || v->text.n == 0 || rw_str_is(v->text, "false");
    struct rw_json_scan s = rw_json_scan(v->text, NULL);
    struct rw_json_value name, inner;
    s = rw_json_inside(&s, v);
    while ((v->kind == RW_JSON_OBJECT ? rw_json_next_member(&s, &name, &inner)
                                      : rw_json_next_element(&s, &inner)) == RW_OK)
        if (!rw_member_says_nothing(&inner))
            return false;
    return true;
}

int rw_member_choice(struct rw_str text, const char *const *choices)
{
    for (int i = 0; text.n > 0 && choices[i]; i++)
        if (strlen(choices[i]) == (size_t)text.n &&
            strncasecmp(text.p, choices[i], (size_t)text.n) == 0)
            return i;
    return -1;
}

void rw_member_quote(struct rw_str text, struct rw_buf *out)
{
    if (text.n < 0)
        rw_buf_add_str(out, "null");
    else
        rw_json_quote(out, text.p, (size_t)text.n);
}

/* ---- GUIDs ---- */

bool rw_guid_parse(struct rw_str text, struct rw_uuid *ret_guid)
{
    struct rw_uuid guid = {0};
    int n = 0;
    for (int32_t i = 0; i < text.n; i++) {
        const int digit = rw_text_hex_digit(text.p[i]);
        if (text.p[i] == '-')
            continue;
        if (digit < 0 || n == 32)
            return false;
        guid.b[n / 2] = (uint8_t)(guid.b[n / 2] << 4 | digit);
        n++;
    }
    if (n == 32)
        *ret_guid = guid;
    return n == 32;
}

void rw_guid_write(struct rw_uuid guid, struct rw_buf *out)
{
    static const char digits[] = "0123456789abcdef";
    char text[] = "\"xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx\"";
    int n = 0;
    for (char *at = text; *at; at++)
        if (*at == 'x') {
            *at = digits[n % 2 ? guid.b[n / 2] & 15 : guid.b[n / 2] >> 4];
            n++;
        }
    rw_buf_add_str(out, text);
}

/* ---- a schema with its references ---- */

static int read_reference(const struct rw_json_value *v, struct rw_arena *arena,
                          struct rw_version_reference *r)
{
    struct rw_json_value name, subject, version;
    const struct rw_json_member members[] = {
        {"name", &name}, {"subject", &subject}, {"version", &version}, {0}};
    if (v->kind != RW_JSON_OBJECT || rw_members_read(v->text, members, NULL) ||
        !rw_member_int(version.text, &r->version))
        return RW_E_INVAL;
    const int rc = rw_member_text(&name, arena, &r->name);
    return rc ? rc : rw_member_text(&subject, arena, &r->subject);
}

static int read_references(const struct rw_json_value *list, struct rw_arena *arena,
                           struct rw_schema_source *source, struct rw_err *ret_err)
{
    if (list->kind == RW_JSON_NULL)
        return RW_OK;
    if (list->kind != RW_JSON_ARRAY)
        return rw_err_set(ret_err, RW_E_INVAL, "\"references\" must be a list");
    const struct rw_json_scan outside = rw_json_scan(list->text, NULL);
    struct rw_json_scan s = rw_json_inside(&outside, list);
    struct rw_json_value v;
    size_t n = 0;
    while (rw_json_next_element(&s, &v) == RW_OK)
        n++;
    if (n > RW_SCHEMA_REFERENCES_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "it has %zu references, and %d are allowed", n,
                          RW_SCHEMA_REFERENCES_MAX);
    source->references = rw_arena_array(arena, n + 1, sizeof(*source->references));
    int rc = source->references ? RW_OK : RW_E_NOMEM;
    s = rw_json_inside(&outside, list);
    while (!rc && rw_json_next_element(&s, &v) == RW_OK)
        rc = read_reference(&v, arena, &source->references[source->n_references++]);
    return rc == RW_E_INVAL
               ? rw_err_set(ret_err, rc, "each reference needs a name, a subject and a version")
               : rc;
}

int rw_source_read(const struct rw_source_members *m, struct rw_arena *arena,
                   struct rw_schema_source *ret_source, struct rw_err *ret_err)
{
    struct rw_schema_source source = {0};
    const int format = rw_member_says_nothing(&m->type)
                           ? RW_SCHEMA_AVRO
                           : rw_member_choice(m->type.text, rw_schema_type_names);
    if (format < 0)
        return rw_err_set(ret_err, RW_E_INVAL, "\"schemaType\" must be AVRO, PROTOBUF or JSON");
    source.format = (enum rw_schema_format)format;
    if (!rw_member_says_nothing(&m->guid) && !rw_guid_parse(m->guid.text, &source.guid))
        return rw_err_set(ret_err, RW_E_INVAL, "\"guid\" must have 32 hexadecimal digits");
    int rc = rw_member_text(&m->schema, arena, &source.text);
    if (rc == RW_E_INVAL)
        return rw_err_set(ret_err, rc, "\"schema\" must be a string that holds the schema's text");
    if (!rc)
        rc = read_references(&m->references, arena, &source, ret_err);
    if (!rc && !(rw_member_says_nothing(&m->metadata) && rw_member_says_nothing(&m->rules))) {
        const struct rw_str metadata =
            m->metadata.kind == RW_JSON_OBJECT ? m->metadata.text : RW_STR_LIT("null");
        const struct rw_str rules =
            m->rules.kind == RW_JSON_OBJECT ? m->rules.text : RW_STR_LIT("null");
        source.extra = rw_str(rw_arena_printf(arena, ",\"metadata\":%.*s,\"ruleSet\":%.*s",
                                              metadata.n, metadata.p, rules.n, rules.p));
        rc = source.extra.p ? RW_OK : RW_E_NOMEM;
    }
    if (!rc)
        *ret_source = source;
    return rc;
}

void rw_source_write(const struct rw_schema_source *source, struct rw_buf *out)
{
    if (source->format != RW_SCHEMA_AVRO)
        rw_buf_printf(out, "\"schemaType\":\"%s\",", rw_schema_type_names[source->format]);
    for (size_t i = 0; i < source->n_references; i++) {
        const struct rw_version_reference *r = &source->references[i];
        rw_buf_add_str(out, i ? ",{\"name\":" : "\"references\":[{\"name\":");
        rw_member_quote(r->name, out);
        rw_buf_add_str(out, ",\"subject\":");
        rw_member_quote(r->subject, out);
        rw_buf_printf(out, ",\"version\":%d}%s", r->version,
                      i + 1 == source->n_references ? "]," : "");
    }
    rw_buf_add_str(out, "\"schema\":");
    rw_member_quote(source->text, out);
    if (source->extra.n > 0)
        rw_buf_add(out, source->extra.p, (size_t)source->extra.n);
}
