/* The meta-schemas of drafts 4 to 2020-12, to which a schema may refer without a reference. */
#pragma once

#include "base/buf.h"
#include "base/slice.h"

/* The draft whose meta-schema has that address, which is without a fragment; 0: none. */
int rw_json_meta_draft(struct rw_str address);
/* Adds a schema that accepts the same values as that meta-schema, and has the address as its $id.
 */
void rw_json_meta_write(struct rw_str address, struct rw_buf *out);
