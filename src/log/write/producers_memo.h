/*
 * The producer state that exists only in memory. A broker carries it from a log that it closes to
 * the same log when that is opened again. [W]: log.h.
 */
#pragma once

#include "log/log.h"

struct rw_producers_memo;

/* [W] *ret_memo is NULL if there is no such state; else free it with rw_free(). RW_E_NOMEM. */
RW_MUST int rw_producers_memo_new(struct rw_log *log, struct rw_producers_memo **ret_memo);
/* [W] Does nothing if the log's end has changed: a marker that was truncated is sent again, and
 * must be accepted then. */
void rw_producers_memo_apply(const struct rw_producers_memo *memo, struct rw_log *log);
