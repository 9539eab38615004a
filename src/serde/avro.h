/* A parsed Avro schema, for the files avro_*.c. Sections of the specification are named in quotes.
 */
#pragma once

#include "base/map.h"
#include "serde/format.h"
#include "serde/tree.h"
#include "serde/write.h"

enum rw_avro_kind {
    RW_AVRO_NULL,
    RW_AVRO_BOOLEAN,
    RW_AVRO_INT, /* this and the next three widen in their order */
    RW_AVRO_LONG,
    RW_AVRO_FLOAT,
    RW_AVRO_DOUBLE,
    RW_AVRO_BYTES,
    RW_AVRO_STRING,
    RW_AVRO_ARRAY,
    RW_AVRO_MAP,
    RW_AVRO_UNION,
    RW_AVRO_RECORD, /* from here on they have names */
    RW_AVRO_ENUM,
    RW_AVRO_FIXED
};

extern const char *const rw_avro_kind_names[];

/* Logical types that have a form of their own in JSON. */
enum rw_avro_meaning { RW_AVRO_PLAIN, RW_AVRO_TIME, RW_AVRO_DECIMAL, RW_AVRO_UUID };

enum { RW_AVRO_LABEL_MIN = 32 };

struct rw_avro_name {
    struct rw_str space, name; /* the space may be empty */
};

/* For printf. */
#define RW_AVRO_NAME(x) (x).space.n, (x).space.p, (x).space.n ? "." : "", (x).name.n, (x).name.p

/* A field, a symbol, a branch, or the one type of the items of an array or map. */
struct rw_avro_member {
    const struct rw_avro_type *type;
    struct rw_str name;
    struct rw_str label; /* `,"name":` or `"name"`, in at least RW_AVRO_LABEL_MIN bytes */
    const struct rw_tree *source, *fallback; /* a field's object, and its default */
};

struct rw_avro_type {
    enum rw_avro_kind kind;
    enum rw_avro_meaning meaning;
    enum rw_time_shape shape;
    int32_t digits;    /* behind the point of a time or decimal */
    int32_t precision; /* of a decimal */
    uint32_t size;     /* of a fixed */
    uint32_t number;   /* among its owner's named types */
    uint32_t n;
    struct rw_avro_member *members;
    const struct rw_avro_member **by_name;
    struct rw_avro_name name;
    const struct rw_tree *source; /* NULL for a primitive that is only named */
    const struct rw_avro *owner;
};

struct rw_avro {
    struct rw_arena arena;
    const struct rw_avro_type *top;
    struct rw_map named;
    uint32_t n_named;
    const struct rw_avro **references;
    size_t n_references;
    const char *flaw;
};

/* A name with a dot has its own space. */
struct rw_avro_name rw_avro_name_in(struct rw_str space, struct rw_str name);
bool rw_avro_name_eq(struct rw_avro_name a, struct rw_avro_name b);
/* A named type's name, or that of its kind. */
struct rw_avro_name rw_avro_name_of(const struct rw_avro_type *t);
const struct rw_avro_member *rw_avro_member(const struct rw_avro_type *t, struct rw_str name);

static inline int64_t rw_avro_units_per_second(const struct rw_avro_type *t)
{
    return t->digits == 3 ? 1000 : t->digits == 6 ? 1000000 : 1000000000;
}

/* Confluent's serializers write a key or value of the type bytes without its length. */
static inline bool rw_avro_is_raw(const struct rw_avro *avro)
{
    return avro->top->kind == RW_AVRO_BYTES;
}

/* As lenient as Apache Avro's parser. It takes its work from *steps. */
RW_MUST int rw_avro_check_default(const struct rw_avro_member *field, int64_t *steps,
                                  struct rw_err *ret_err);

int rw_avro_print(const void *parsed, enum rw_schema_spelling spelling, struct rw_buf *out,
                  struct rw_err *ret_err);
int rw_avro_reads(const void *reader, const void *writer, struct rw_buf *reasons,
                  struct rw_err *ret_err);
int rw_avro_to_json(const void *parsed, struct rw_slice data, struct rw_buf *out,
                    struct rw_err *ret_err);
int rw_avro_from_json(const void *parsed, struct rw_str message, struct rw_str json,
                      struct rw_buf *out, struct rw_err *ret_err);

/* The last two, also for JSON in which each value of a union but null is {"BRANCH": value}. In
 * *ret_has_choice: the data has a union with several branches besides null. */
RW_MUST int rw_avro_decode_named(const struct rw_avro *avro, struct rw_slice data,
                                 struct rw_buf *out, bool *ret_has_choice);
RW_MUST int rw_avro_encode(const struct rw_avro *avro, struct rw_str json, bool names_branches,
                           struct rw_buf *out, struct rw_err *ret_err);
/* For an edit of the data that decodes to `bare`, and with the names of its branches to `named`. */
RW_MUST int rw_avro_encode_edit(const struct rw_avro *avro, struct rw_str json,
                                const struct rw_tree *bare, const struct rw_tree *named,
                                struct rw_buf *out, struct rw_err *ret_err);
/* See rw_schema_from_edit(), rw_schema_name_branches() and rw_schema_from_branches(). */
RW_MUST int rw_avro_from_edit(const struct rw_avro *avro, struct rw_str json,
                              struct rw_slice original, struct rw_buf *out, struct rw_err *ret_err);
RW_MUST int rw_avro_name_branches(const struct rw_avro *avro, struct rw_slice data,
                                  struct rw_str json, struct rw_buf *out);
RW_MUST int rw_avro_from_branches(const struct rw_avro *avro, struct rw_str branches,
                                  struct rw_str json, struct rw_buf *out);
