/* Packing offsets of a log into a cold object (cold/packer.h), together with their index: a stripe
 * with one granule for each block. Blocks; uses the log's [R] functions only.
 * It takes up to 80 MB, the object included. */
#pragma once

#include <stdatomic.h>
#include "cold/packer.h"
#include "log/log.h"

struct rw_schema_finder;
struct rw_terms;

enum { RW_OBJECT_TERMS_BYTES = 34 << 20 };

enum rw_object_index {
    RW_INDEX_NEVER,
    RW_INDEX_IF_LOGS, /* rollway.search=auto: if the name or the first records say so */
    RW_INDEX_ALWAYS
};

struct rw_pack_log_args {
    struct rw_cold_packer_args object;
    int64_t below;                     /* a batch's end, at most the last stable offset */
    uint64_t seed;                     /* random */
    const atomic_bool *stop;           /* once it is set: RW_E_CANCELED. May be NULL. */
    _Atomic(struct rw_terms *) *spare; /* it uses up what the indexer keeps there; may be NULL */
    enum rw_object_index index;
    size_t terms_bytes; /* the object is full when its terms take so much; 0: the default */
    const struct rw_schema_finder *schemas; /* may be NULL */
};

/*
 * The object begins at args->object.name.from and ends at `below`, or earlier when it is full. The
 * caller frees *ret_bytes. RW_E_INVAL: no batch lies there. RW_E_CORRUPT: the log is damaged at
 * `from`; an object ends before damage, and before a batch that is in doubt (batches.h). The same
 * batches, schemas and arguments give the same bytes. RW_E_RANGE, RW_E_IO, RW_E_NOMEM.
 */
RW_MUST int rw_pack_log(struct rw_log *log, const struct rw_pack_log_args *args,
                        struct rw_cold_object *ret_object, struct rw_buf *ret_bytes);
