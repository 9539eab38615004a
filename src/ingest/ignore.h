/* The option ignore_fields: what it names is never stored. */
#pragma once

#include "ingest/batches.h"

#define RW_INGEST_FIELD_BY_PLACE                                                                   \
    "a field of ignore_fields can only be cut out of JSON and name=value pairs"
#define RW_INGEST_PIECE                                                                            \
    "ignore_fields cannot be applied to a piece of a longer line; have the shipper join the "      \
    "pieces"

bool rw_ingest_ignores_name(struct rw_str list, struct rw_str name);
/* In the name of a header, "_" stands for "." too. */
bool rw_ingest_ignores_header(const struct rw_ingest *in, struct rw_str name);
/* For a name outside of whole JSON: what objects it lies in is not known, so the last part of a
 * listed name is enough. */
bool rw_ingest_ignores_leaf(struct rw_str list, struct rw_str name);
/* Both return a view of the text or of `out`; null: a field can not be taken out of it. */
struct rw_str rw_ingest_clean_line(struct rw_ingest *in, struct rw_str line, struct rw_buf *out);
/* A header's value may be JSON, whose members count as NAME.MEMBER. */
struct rw_str rw_ingest_clean_header(struct rw_ingest *in, struct rw_str name, struct rw_str value,
                                     struct rw_buf *out);
