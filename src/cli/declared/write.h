/* From items to the YAML that read.h reads. */
#pragma once

#include "cli/declared/items.h"

/* The items are sorted. A section without items is left out, so that the file cannot prune it. */
void rw_declared_write(const struct rw_items *all, struct rw_buf *out);
