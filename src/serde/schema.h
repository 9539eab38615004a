/*
 * A parsed schema of Avro, Protobuf or JSON Schema, and the four things that it is good for: it is
 * printed, compared with another, and turns data into JSON and back.
 *
 * A schema never changes and is counted, so any thread may use one that it holds. Parsing and
 * comparing may take long: they belong in a job. Errors are RW_E_INVAL for bad input and for input
 * past a limit, with words that name the cause.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include "base/buf.h"
#include "base/code.h"
#include "base/slice.h"

enum rw_schema_format { RW_SCHEMA_AVRO, RW_SCHEMA_PROTOBUF, RW_SCHEMA_JSON };

enum {
    RW_SCHEMA_TEXT_MAX = 1 << 20,
    RW_SCHEMA_DEPTH_MAX = 256,
    RW_SCHEMA_REFERENCES_MAX = 1000,
    RW_SCHEMA_DECODED_MAX = 16 << 20
};

struct rw_schema;

/* Another schema that a text names: by Avro's full name, the path of an import, or a `$ref`. */
struct rw_schema_reference {
    struct rw_str name;
    struct rw_schema *schema;
};

/* The new schema holds its references, and needs neither the text nor the array afterwards. */
RW_MUST int rw_schema_parse(enum rw_schema_format format, struct rw_str text,
                            const struct rw_schema_reference *references, size_t n_references,
                            struct rw_schema **ret_schema, struct rw_err *ret_err);
struct rw_schema *rw_schema_hold(struct rw_schema *s);
/* Takes NULL too. */
void rw_schema_release(struct rw_schema *s);
/* Whether it has more than one holder. */
bool rw_schema_is_shared(const struct rw_schema *s);
/* About the memory that it takes, without its references. */
size_t rw_schema_bytes(const struct rw_schema *s);
enum rw_schema_format rw_schema_format(const struct rw_schema *s);
/* NULL, or words for a fault that other registries let pass, such as a default of the wrong type.
 * Such a schema works, and may be imported, but should not become a new version. */
const char *rw_schema_flaw(const struct rw_schema *s);

enum rw_schema_spelling {
    RW_SCHEMA_PLAIN,      /* what a registry stores; two schemas are equal if this is */
    RW_SCHEMA_NORMALIZED, /* also sorted and qualified, for `normalize=true` */
    /* For Protobuf alone: those two, grouped as Confluent's Java client prints a text again. */
    RW_SCHEMA_GROUPED,
    RW_SCHEMA_NORMALIZED_GROUPED,
    RW_SCHEMA_SERIALIZED /* Protobuf's descriptor in base64; plain for the other formats */
};

RW_MUST int rw_schema_print(const struct rw_schema *s, enum rw_schema_spelling spelling,
                            struct rw_buf *out, struct rw_err *ret_err);
/* A hash that a text shares with all of its prints, and that takes no parsing. 0: there is none. */
uint64_t rw_schema_outline(enum rw_schema_format format, struct rw_str text);

/* Adds a line to `reasons` for each way in which `reader` cannot read what `writer` writes: none
 * if it can. */
RW_MUST int rw_schema_reads(const struct rw_schema *reader, const struct rw_schema *writer,
                            struct rw_buf *reasons, struct rw_err *ret_err);

/* `data` is what follows a record's id, so with Protobuf it begins with the path to its message.
 * On an error both leave `out` as it was. */
RW_MUST int rw_schema_to_json(const struct rw_schema *s, struct rw_slice data, struct rw_buf *out,
                              struct rw_err *ret_err);
/* Whether its records can have a google.protobuf.Any. */
bool rw_schema_has_packed_values(const struct rw_schema *s);
/* As rw_schema_to_json(), but each Any also has the member `unpacked`: its message, or the list of
 * its strings where the schema has no type that fits. */
RW_MUST int rw_schema_to_searched_json(const struct rw_schema *s, struct rw_slice data,
                                       struct rw_buf *out, struct rw_err *ret_err);
/* What serializers call a record's type: `space.name`, or `name` if the space is empty. */
struct rw_record_name {
    struct rw_str space, name; /* they lie in the schema */
};

/* Avro's full name, JSON Schema's title, or the Protobuf message to which `path` leads; the data
 * may follow it. False: there is none. */
bool rw_schema_record_name(const struct rw_schema *s, struct rw_slice path,
                           struct rw_record_name *ret_name);
/* `message` is the name of one of Protobuf's messages, or null for the first. */
RW_MUST int rw_schema_from_json(const struct rw_schema *s, struct rw_str message,
                                struct rw_str json, struct rw_buf *out, struct rw_err *ret_err);
/* The same for JSON that was decoded from `original` and then edited. Each value of an Avro union
 * stays in its branch if that still takes it. */
RW_MUST int rw_schema_from_edit(const struct rw_schema *s, struct rw_str message,
                                struct rw_str json, struct rw_slice original, struct rw_buf *out,
                                struct rw_err *ret_err);

/* `json` is what `data` has decoded to. If it does not tell the branches of Avro's unions, this
 * adds it again with {"BRANCH": value} for their values; else nothing. RW_E_NOMEM. */
RW_MUST int rw_schema_name_branches(const struct rw_schema *s, struct rw_slice data,
                                    struct rw_str json, struct rw_buf *out);
/* Encodes that second form. RW_E_INVAL: by this schema it does not say what `json` says, which may
 * have been edited, and nothing was added. RW_E_NOMEM. */
RW_MUST int rw_schema_from_branches(const struct rw_schema *s, struct rw_str branches,
                                    struct rw_str json, struct rw_buf *out);
