/* The fast path of `| json`: validates a line and picks a projection's members in one pass. Lines
 * with a recurring shape (search/shape.h) are compared with it instead of being parsed. */
#pragma once

#include "base/json_scan.h"
#include "logql/projection.h"
#include "search/shape.h"

struct rw_logql_picks {
    struct rw_logql_pick {
        struct rw_str name; /* of the label */
        struct rw_str text; /* without quotes; empty for null */
        bool escapes;       /* the text needs rw_json_decode() */
        bool is_null, is_array;
        size_t field; /* position in the line's shape, unless it is null */
    } at[RW_LOGQL_PROJECTION_MAX];
    size_t n;
    size_t n_skipped;
};

/* Starts zeroed, and serves one projection. */
struct rw_logql_picker {
    struct rw_logql_picks parsed, of_shape;
    struct rw_shape *shape;
    unsigned misses;     /* lines without the shape, minus those with it */
    bool is_bare;        /* no line of the shape is a wrapper (line/wrapper.h) */
    struct rw_str ahead; /* the line that of_shape was read from in advance; may be empty */
    struct rw_search_field fields[RW_SHAPE_FIELDS_MAX];
    size_t n_fields; /* may exceed the array */
};

void rw_logql_picker_deinit(struct rw_logql_picker *p);
/* Call it for each new line, before rw_logql_pick(), which then need not read it again. True: it
 * has the shape of earlier lines that are no wrappers. */
bool rw_logql_picker_look_ahead(struct rw_logql_picker *p, struct rw_str line);
/* The picks are in the line's order, and valid until the next call. NULL: the line needs the
 * general parser, because it is malformed, is nested deeply, or has an empty, long or escaped key.
 */
const struct rw_logql_picks *rw_logql_pick(struct rw_logql_picker *p,
                                           const struct rw_logql_projection *projection,
                                           struct rw_str line);
