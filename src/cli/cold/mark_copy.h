/* A data directory that was restored from a backup has the topic ids of a cluster that may live. */
#pragma once

#include <stdbool.h>
#include "base/code.h"

/* Notes in its metadata log that it only reads the bucket until it takes over, and where its tiered
 * partitions end. Their logs are in place, and nobody has them open. *ret_is_tiered: it has some.
 */
RW_MUST int rw_restore_mark_copy(const char *data_dir, bool *ret_is_tiered);
/* The same for one of several controllers, but without the ends: its brokers' logs lie elsewhere.
 */
RW_MUST int rw_restore_mark_member(const char *data_dir);
