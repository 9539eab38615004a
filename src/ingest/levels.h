/* The level of a line whose sender has named the level's field or scale. */
#pragma once

#include "ingest/batches.h"

static inline bool rw_ingest_names_level(const struct rw_ingest *in)
{
    return in->options.level_field.n > 0 || in->options.level_scale.n > 0;
}

/* Of the line that is parsed into in->fields: a name that lasts, which is "unknown" if the field
 * holds no level. Null: the line lacks the field, and the usual rules apply. */
struct rw_str rw_ingest_named_level(struct rw_ingest *in);
