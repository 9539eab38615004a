/*
 * The identity of a standalone log, which tells it from another log at the same path.
 *
 * The file "log-id" holds a random id in Kafka's text form, and a newline. A backup leaves it out,
 * so a restored log gets a new id, whereas a copy of the directory keeps it. An open handle
 * compares the file itself rather than the id, and so also notices that a copy has replaced its
 * log. It keeps the file open, so that no other file can get the same inode.
 *
 * Logs of earlier releases lack the file until a writer opens them or a reader commits. Until then,
 * the directory's inode stands in for it.
 */
#pragma once

#include "base/uuid.h"
#include "env/env.h"

struct rollway_log;

/* Of a handle. With `append`. */
struct rollway_identity {
    uint64_t dir_id, file_id;
    struct rw_file *file; /* NULL: the log had none when the handle last looked */
};

/* Remembers which log the handle is about to open. */
RW_MUST int rollway_identity_open(struct rollway_log *log);
/* RW_E_FENCED: another log is in the directory now, or none. */
RW_MUST int rollway_identity_check(struct rollway_log *log);
/* Gives the log an id if it has none, which a full disk may postpone. Then checks as above. */
RW_MUST int rollway_identity_assign(struct rollway_log *log);
/* The same for a caller that stores the id: it is durable when this returns. */
RW_MUST int rollway_identity_fetch(struct rollway_log *log, struct rw_uuid *ret_id);
