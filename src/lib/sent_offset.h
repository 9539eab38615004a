/*
 * For a named reader that cannot take back what it has passed on, such as `rollway log ship`.
 *
 * Before it passes records on, it stores an offset above them, its sent offset. A truncation lowers
 * that offset as it lowers committed ones. So the reader learns, also after a crash, which of the
 * offsets that it has passed on now belong to other records. The sent offset is stored like a
 * committed offset, in "reader-NAME.sent", but it does not count as a reader.
 */
#pragma once

#include "base/code.h"
#include "rollway/log.h"

/* Errors: those of rollway_log_commit(). */
RW_MUST int rollway_sent_offset_store(struct rollway_log *log, const char *reader, int64_t offset);
/* The log's end offset if that is lower, or if no valid sent offset is stored. */
RW_MUST int rollway_sent_offset_load(struct rollway_log *log, const char *reader,
                                     int64_t *ret_offset);
/* RW_E_FENCED, if a commit of this reader would fail with it. */
RW_MUST int rollway_reader_check_fence(struct rollway_log *log, const char *reader);
