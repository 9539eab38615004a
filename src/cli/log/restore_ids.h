/* A restored broker must not hand out the producer ids again that came after its backup. */
#pragma once

#include "base/code.h"

/* In the metadata log of the data directory, which nobody has open. */
RW_MUST int rw_restore_skip_producer_ids(const char *data_dir);
