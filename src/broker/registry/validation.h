/*
 * Checks in a job that batches have their topics' schemas. An id that the copy lacks is refused
 * only after one catching up, and a second job.
 */
#pragma once

#include "broker/partition/recompress.h"
#include "broker/registry/schemas.h"
#include "meta/validation.h"

#define RW_SCHEMAS_UNSURE                                                                          \
    "a record's schema id is not known here, and the schema registry cannot be asked"

struct rw_validated_batch {
    struct rw_validated_batch *next;
    struct rw_str topic;
    struct rw_schema_rules rules;
    struct rw_slice bytes; /* an intact batch; empty: it is passed over */

    /* RW_OK; RW_E_RECORD: it is refused; otherwise nothing is known, and it should come again. */
    int code;
    struct rw_refused_record *refused; /* with RW_E_RECORD: one at least */
    int32_t n_refused;
};

/* Zero-initialise and set the first group. */
struct rw_validation {
    struct rw_validated_batch *first;
    struct rw_arena *arena;                /* for the refusals; nobody else may use it meanwhile */
    void (*done)(struct rw_validation *v); /* always later */

    struct rw_shard *shard;
    struct rw_job job;
    struct rw_schemas_wait wait;
    bool has_caught_up;
};

/* The shard must not finish stopping before done(). */
void rw_validation_begin(struct rw_shard *s, struct rw_validation *v);
