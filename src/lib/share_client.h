/* Opens and closes a shared handle, and sends its requests to whichever process is the host. */
#pragma once

#include "lib/lib.h"

/* Takes a new handle, and frees it if it fails. */
RW_MUST int rollway_shared_open(struct rollway_log *log);
RW_MUST int rollway_shared_close(struct rollway_log *log);
