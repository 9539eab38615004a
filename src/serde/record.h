/*
 * How a key or value names its schema. The name is byte 0 and an id (4 bytes, big-endian), or byte
 * 1 and a GUID (16 bytes). It stands in the header `__key_schema_id` or `__value_schema_id`, or
 * else before the data. With Protobuf, the path to the message follows it in either place.
 */
#pragma once

#include "base/uuid.h"
#include "batch/batch.h"
#include "serde/schema.h"

enum rw_record_part { RW_RECORD_KEY, RW_RECORD_VALUE };

/* Its slices are views into the record. */
struct rw_framed {
    bool by_guid;
    int32_t id; /* if not by_guid; never negative */
    struct rw_uuid guid;
    struct rw_slice path; /* what follows the name in a header */
    struct rw_slice data;
};

/* False: that part is null, or names no schema. */
bool rw_framed_find(const struct rw_record *record, enum rw_record_part part,
                    struct rw_framed *ret_framed);
/* The same for who also meets lines of text, which may begin with the separator of FIX, or with the
 * NULs that a log file has after copytruncate. */
bool rw_framed_find_unless_text(const struct rw_record *record, enum rw_record_part part,
                                struct rw_framed *ret_framed);
/* As rw_framed_find(), for a key or value alone. */
bool rw_framed_by_prefix(struct rw_slice bytes, struct rw_framed *ret_framed);
/* The same with the value of its header, which may be null. */
bool rw_framed_by_header(struct rw_slice bytes, struct rw_slice header,
                         struct rw_framed *ret_framed);
struct rw_str rw_framed_header_name(enum rw_record_part part);
/* A 64-bit number looks like an id and three bytes. For an id that no schema has: whether it is
 * rather such a number, and so no fault. */
bool rw_framed_is_number(const struct rw_framed *framed, enum rw_record_part part);
/* rw_schema_to_json() of its data, wherever the path is. */
RW_MUST int rw_framed_to_json(const struct rw_framed *framed, const struct rw_schema *s,
                              struct rw_buf *out, struct rw_err *ret_err);
/* See rw_schema_to_searched_json(). */
RW_MUST int rw_framed_to_searched_json(const struct rw_framed *framed, const struct rw_schema *s,
                                       struct rw_buf *out);
/* rw_schema_record_name(), wherever the path is. RW_E_NOT_FOUND, RW_E_NOMEM. */
RW_MUST int rw_framed_record_name(const struct rw_framed *framed, const struct rw_schema *s,
                                  struct rw_record_name *ret_name);
/* Checks that newly encoded bytes, which begin with their id, decode again. Some do not, such as a
 * Protobuf record whose path may name two messages. */
RW_MUST int rw_framed_check_readable(struct rw_slice bytes, const struct rw_schema *s,
                                     struct rw_buf *scratch, struct rw_err *ret_err);
/* What rw_schema_from_json() adds goes behind it. */
void rw_framed_add_prefix(struct rw_buf *out, int32_t id);
