/* Records as JSON, both ways:
 * {"topic","partition","offset","timestamp","timestamp_type","key","value","headers"}. */
#pragma once

#include "cli/record/format.h"
#include "base/json.h"

/* meta_only: "key_size" and "value_size" (-1: null) instead of contents. indent 0: one line. */
void rw_record_json(struct rw_buf *out, const struct rw_format_record *r, bool meta_only,
                    unsigned indent);
/* "key", "value" and "headers", into an open object. */
void rw_contents_json(struct rw_json *j, const struct rw_record *record);
/* An element of "headers". Its key is never null. */
void rw_header_json(struct rw_json *j, struct rw_slice key, struct rw_slice value);

/* A record that was read. Views into `scratch`; p NULL: null or not there. */
struct rw_record_line {
    bool key_is_json, value_is_json; /* the caller's: that member is taken as it is written */
    struct rw_slice key, value;
    struct rw_decoded decoded; /* without an error */
    bool has_timestamp;
    int64_t timestamp;
    struct rw_record_header *headers; /* room for headers_max; key.n >= 0 */
    size_t headers_max, n_headers;
    /* a member that was stepped over, as it is written in the text; p NULL: none */
    struct rw_str unknown;
};

/*
 * Reads one line (record_read.c): what rw_record_json(), `rollway log export -f json` and `kcat -J`
 * write. A value is required, null or not; so are names without mistakes. Appends to scratch, first
 * making room for twice the line: it does not move when there was that much room already.
 * RW_E_NOT_FOUND: a blank line; RW_E_INVAL with words that say what is wrong.
 */
RW_MUST int rw_record_json_read(struct rw_str text, struct rw_buf *scratch,
                                struct rw_record_line *line, struct rw_err *ret_err);
/* What to tell somebody whose line was refused, and once, with the line's number, when `unknown` is
 * there. */
extern const char rw_record_json_hint[];
#define RW_RECORD_JSON_UNKNOWN "line %lld: \"%.*s\" is not a record field, and is ignored"
