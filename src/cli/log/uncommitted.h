/* The offsets of a log that belong to aborted or open transactions. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include "client/error.h"

struct rw_uncommitted {
    struct rw_txn_batch *batches; /* all of transactions, by offset */
    size_t n, cap, at;
    int64_t unstable; /* from here on the log was not read */
};

/* Reads all of the log. */
RW_MUST int rw_uncommitted_find(struct rw_uncommitted *u, const char *dir,
                                struct rw_client_err *err);
/* To be asked in ascending order. */
bool rw_uncommitted_has(struct rw_uncommitted *u, int64_t offset);
void rw_uncommitted_deinit(struct rw_uncommitted *u);
