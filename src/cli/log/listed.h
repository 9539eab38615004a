/* The partitions that a checkpoint of a data directory lists with records, read once for all. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include "base/code.h"

#define RW_LISTED_NAME_BYTES 272

struct rw_listed_log {
    char name[RW_LISTED_NAME_BYTES]; /* of its directory */
    int64_t offset;
};

/* Starts as zeros. */
struct rw_listed {
    struct rw_listed_log *at; /* by name */
    size_t n, cap;
};

/* A checkpoint that is missing or damaged lists nothing, as it does to a broker. RW_E_NOMEM. */
RW_MUST int rw_listed_read(struct rw_listed *listed, const char *data_dir, const char *checkpoint);
/* 0 for one that is not listed. */
int64_t rw_listed_offset(const struct rw_listed *listed, const char *name);
void rw_listed_deinit(struct rw_listed *listed);
