/* A line as Loki's agents would have sent it: without the wrapper (wrapper.h) of a container's
 * runtime, a shipper or the journal. They leave syslog's header and other prefixes of text. Pure.
 */
#pragma once

#include "line/record.h"

/* A filter for text on the field _line has these bits as its `order`, where brokers that do not
 * know them pass over them. So the numbers stay. 2 is RW_EQUAL, which such a filter may have. */
enum {
    RW_WRAPPERS_OF_CONTAINERS = 1, /* the prefix of CRI, and the JSON of Docker and of shippers */
    RW_WRAPPERS_OF_JOURNAL = 4,
    RW_WRAPPERS_ALL = 5
};

struct rw_line_written {
    struct rw_str text;   /* a view of the line, or in the arena */
    struct rw_str stream; /* stdout or stderr; may be null */
    struct rw_str json;   /* the whole line, if its wrapper is JSON; else null */
    struct rw_str kept;   /* the line inside a wrapper of JSON that was not taken off; else null */
    const struct rw_line_field *members; /* of `json`, in the arena */
    size_t n_members;
};

/* Takes off one of these wrappers, if it has one. False: no memory. */
bool rw_line_as_written(struct rw_str line, unsigned wrappers, struct rw_arena *arena,
                        struct rw_line_written *written);
/* What follows syslog's header or another prefix of text; null if the line has none. It may be a
 * view of `scratch`. RW_E_NOMEM. */
RW_MUST int rw_line_behind_head(struct rw_str line, struct rw_line_record *scratch,
                                struct rw_str *ret_text);
