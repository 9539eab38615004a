/*
 * The host of a shared log holds the lock, and writes for all processes, its own too. Each shared
 * handle has a host, which tries to take over when nobody answers on the log's socket. It then
 * serves until its handle is closed.
 */
#pragma once

#include "lib/lib.h"

struct rollway_host;

/* `log` is a shared handle, and outlives the host. */
RW_MUST int rollway_host_new(const struct rollway_log *log, struct rollway_host **ret_host);
/* Starts an attempt to take over, on a thread, so that recovery does not delay the caller's
 * timeout. RW_OK: it is under way or has succeeded. Otherwise this is the failure of the previous
 * attempt, such as RW_E_LOCKED. */
RW_MUST int rollway_host_try(struct rollway_host *host, bool may_create);
/* What its recovery has cut off; 0 if it does not serve. */
uint64_t rollway_host_cut_bytes(struct rollway_host *host);
/* Finishes the requests that it has received, and closes its writer. host may be NULL. A failure's
 * words are for the NULL log. */
RW_MUST int rollway_host_close(struct rollway_host *host);
