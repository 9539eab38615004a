/* A restored broker must not hand out the producer ids again that came after its backup. */
#pragma once

#include "base/code.h"

/* What follows a restore or a recovery that leaves one voter. */
#define RW_RESTORE_NEXT_STEPS                                                                      \
    "For a cluster: start it first, then the others with empty folders, and run "                  \
    "'rollway cluster grow'"

/* For a metadata log that must stay as it is: the node skips them once it is the active controller.
 */
RW_MUST int rw_restore_leave_producer_floor(const char *data_dir);
/* In the metadata log of the data directory, which nobody has open. */
RW_MUST int rw_restore_skip_producer_ids(const char *data_dir);
