/* See schema.h. */
#include "serde/schema.h"

#include <stdatomic.h>
#include "base/mem.h"
#include "base/text.h"
#include "serde/avro.h"
#include "serde/format.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

struct rw_schema {
    atomic_size_t holders;
    enum rw_schema_format format;
    void *parsed;
    struct rw_schema *next_to_free;
    size_t n_references;
    struct rw_schema *references[];
};

static const struct rw_format *const formats[] = {
    [RW_SCHEMA_AVRO] = &rw_avro_format,
    [RW_SCHEMA_PROTOBUF] = &rw_protobuf_format,
    [RW_SCHEMA_JSON] = &rw_json_schema_format,
};
static const char *const format_names[] = {"Avro", "Protobuf", "JSON Schema"};

static int check_input(enum rw_schema_format format, struct rw_str text,
                       const struct rw_schema_reference *references, size_t n_references,
                       struct rw_err *ret_err)
{
    if (text.n <= 0)
        return rw_err_set(ret_err, RW_E_INVAL, "the schema is empty");
    if (text.n > RW_SCHEMA_TEXT_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "the schema has %d bytes, and %d are allowed",
                          text.n, RW_SCHEMA_TEXT_MAX);
    if (n_references > RW_SCHEMA_REFERENCES_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "the schema has %zu references, and %d are allowed",
                          n_references, RW_SCHEMA_REFERENCES_MAX);
    for (size_t i = 0; i < n_references; i++)
        if (references[i].schema->format != format)
            return rw_err_set(ret_err, RW_E_INVAL, "the reference %.*s is %s, not %s",
                              references[i].name.n, references[i].name.p,
                              format_names[references[i].schema->format], format_names[format]);
    return RW_OK;
}

static int no_memory(struct rw_err *ret_err)
{
    return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
}

int rw_schema_parse(enum rw_schema_format format, struct rw_str text,
                    const struct rw_schema_reference *references, size_t n_references,
                    struct rw_schema **ret_schema, struct rw_err *ret_err)
{
    (void)rw_text_skip(&text, BYTE_ORDER_MARK);
    int rc = check_input(format, text, references, n_references, ret_err);
    if (rc)
        return rc;
    struct rw_schema *s = rw_zalloc(sizeof(*s) + n_references * sizeof(struct rw_schema *));
    struct rw_parsed_reference *parsed = rw_alloc_array(n_references + 1, sizeof(*parsed));
    rc = RW_E_NOMEM;
    if (s && parsed) {
        for (size_t i = 0; i < n_references; i++)
            parsed[i] =
                (struct rw_parsed_reference){references[i].name, references[i].schema->parsed};
        rc = formats[format]->parse(text, parsed, n_references, &s->parsed, ret_err);
    }
    rw_free(parsed);
    if (rc) {
        rw_free(s);
        return rc == RW_E_NOMEM ? no_memory(ret_err) : rc;
    }
    atomic_init(&s->holders, 1);
    s->format = format;
    s->n_references = n_references;
    for (size_t i = 0; i < n_references; i++)
        s->references[i] = rw_schema_hold(references[i].schema);
    *ret_schema = s;
    return RW_OK;
}

struct rw_schema *rw_schema_hold(struct rw_schema *s)
{
    atomic_fetch_add_explicit(&s->holders, 1, memory_order_relaxed);
    return s;
}

static void let_go(struct rw_schema *s, struct rw_schema **to_free)
{
    if (s && atomic_fetch_sub_explicit(&s->holders, 1, memory_order_acq_rel) == 1) {
        s->next_to_free = *to_free;
        *to_free = s;
    }
}

/* Without recursion, since a chain of references can be as long as the registry. */
void rw_schema_release(struct rw_schema *s)
{
    struct rw_schema *to_free = NULL;
    let_go(s, &to_free);
    while ((s = to_free)) {
        to_free = s->next_to_free;
        formats[s->format]->free(s->parsed);
        for (size_t i = 0; i < s->n_references; i++)
            let_go(s->references[i], &to_free);
        rw_free(s);
    }
}

bool rw_schema_is_shared(const struct rw_schema *s)
{
    return s->holders > 1;
}

size_t rw_schema_bytes(const struct rw_schema *s)
{
    return sizeof(*s) + formats[s->format]->bytes(s->parsed);
}

enum rw_schema_format rw_schema_format(const struct rw_schema *s)
{
    return s->format;
}

const char *rw_schema_flaw(const struct rw_schema *s)
{
    return formats[s->format]->flaw ? formats[s->format]->flaw(s->parsed) : NULL;
}

bool rw_schema_record_name(const struct rw_schema *s, struct rw_slice path,
                           struct rw_record_name *ret_name)
{
    *ret_name = formats[s->format]->record_name(s->parsed, path);
    return ret_name->name.n > 0;
}

/* A failure takes back what was added behind `before`. */
static int end_output(int rc, struct rw_buf *out, size_t before, struct rw_err *ret_err)
{
    if (out->failed || rc == RW_E_NOMEM)
        rc = no_memory(ret_err);
    if (rc)
        out->n = before;
    return rc;
}

int rw_schema_print(const struct rw_schema *s, enum rw_schema_spelling spelling, struct rw_buf *out,
                    struct rw_err *ret_err)
{
    const size_t before = out->n;
    int rc = formats[s->format]->print(s->parsed, spelling, out, ret_err);
    /* What is stored must parse again. */
    if (!rc && spelling != RW_SCHEMA_SERIALIZED && out->n - before > RW_SCHEMA_TEXT_MAX)
        rc = rw_err_set(ret_err, RW_E_INVAL, "the schema has more than 1 MiB when it is printed");
    return end_output(rc, out, before, ret_err);
}

uint64_t rw_schema_outline(enum rw_schema_format format, struct rw_str text)
{
    (void)rw_text_skip(&text, BYTE_ORDER_MARK);
    return formats[format]->outline && text.n > 0 ? formats[format]->outline(text) : 0;
}

int rw_schema_reads(const struct rw_schema *reader, const struct rw_schema *writer,
                    struct rw_buf *reasons, struct rw_err *ret_err)
{
    const size_t before = reasons->n;
    int rc = RW_OK;
    if (reader->format == writer->format)
        rc = formats[reader->format]->reads(reader->parsed, writer->parsed, reasons, ret_err);
    else
        rw_buf_printf(reasons, "the reader's schema is %s, and the writer's is %s\n",
                      format_names[reader->format], format_names[writer->format]);
    return end_output(rc, reasons, before, ret_err);
}

int rw_schema_to_json(const struct rw_schema *s, struct rw_slice data, struct rw_buf *out,
                      struct rw_err *ret_err)
{
    const size_t before = out->n;
    int rc = formats[s->format]->to_json(s->parsed, data, out, ret_err);
    if (!rc && out->n - before > RW_SCHEMA_DECODED_MAX)
        rc = rw_err_set(ret_err, RW_E_INVAL, "the record has more than 16 MiB as JSON");
    return end_output(rc, out, before, ret_err);
}

bool rw_schema_has_packed_values(const struct rw_schema *s)
{
    return formats[s->format]->has_packed_values &&
           formats[s->format]->has_packed_values(s->parsed);
}

int rw_schema_to_searched_json(const struct rw_schema *s, struct rw_slice data, struct rw_buf *out,
                               struct rw_err *ret_err)
{
    if (!rw_schema_has_packed_values(s))
        return rw_schema_to_json(s, data, out, ret_err);
    const size_t before = out->n;
    const int rc = formats[s->format]->to_searched_json(s->parsed, data, out, ret_err);
    return end_output(rc, out, before, ret_err);
}

int rw_schema_from_json(const struct rw_schema *s, struct rw_str message, struct rw_str json,
                        struct rw_buf *out, struct rw_err *ret_err)
{
    const size_t before = out->n;
    if (json.n > RW_SCHEMA_DECODED_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "the record has more than 16 MiB as JSON");
    const int rc = formats[s->format]->from_json(s->parsed, message, json, out, ret_err);
    return end_output(rc, out, before, ret_err);
}

int rw_schema_from_edit(const struct rw_schema *s, struct rw_str message, struct rw_str json,
                        struct rw_slice original, struct rw_buf *out, struct rw_err *ret_err)
{
    const size_t before = out->n;
    /* That also rejects a message for Avro, and too much JSON. */
    if (s->format != RW_SCHEMA_AVRO || message.n >= 0 || json.n > RW_SCHEMA_DECODED_MAX)
        return rw_schema_from_json(s, message, json, out, ret_err);
    const int rc = rw_avro_from_edit(s->parsed, json, original, out, ret_err);
    return end_output(rc, out, before, ret_err);
}

int rw_schema_name_branches(const struct rw_schema *s, struct rw_slice data, struct rw_str json,
                            struct rw_buf *out)
{
    return s->format == RW_SCHEMA_AVRO ? rw_avro_name_branches(s->parsed, data, json, out) : RW_OK;
}

int rw_schema_from_branches(const struct rw_schema *s, struct rw_str branches, struct rw_str json,
                            struct rw_buf *out)
{
    if (s->format != RW_SCHEMA_AVRO || branches.n > RW_SCHEMA_DECODED_MAX ||
        json.n > RW_SCHEMA_DECODED_MAX)
        return RW_E_INVAL;
    return rw_avro_from_branches(s->parsed, branches, json, out);
}
