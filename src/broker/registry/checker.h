/* Judges the records of one batch by their topic's rules and this broker's copy of the schemas. */
#pragma once

#include "batch/watch.h"
#include "broker/registry/schemas.h"
#include "meta/validation.h"

enum { RW_CHECKER_MEMORY = 8 };

struct rw_accepted_id {
    enum rw_record_part part;
    struct rw_schema_key key;
    struct rw_schema *schema; /* held; NULL: the rules need none */
    const char *name;         /* of the type, in the schema; NULL: the rules need none */
};

struct rw_schema_checker {
    struct rw_record_watch watch; /* for rw_partition_precheck(), on an event loop */
    bool has_no_doubt;            /* all that the watch has seen is fine */
    const struct rw_broker *broker;
    struct rw_str topic;
    struct rw_schema_rules rules;
    bool is_in_job;
    struct rw_accepted_id accepted[RW_CHECKER_MEMORY];
    size_t n_accepted; /* ever; the latest are kept */
    struct rw_buf subject, json;
    size_t json_bytes, n_undecoded;
    struct rw_err why;
};

void rw_schema_checker_init(struct rw_schema_checker *c, const struct rw_broker *b,
                            struct rw_str topic, struct rw_schema_rules rules, bool is_in_job);
/*
 * RW_E_RECORD: it is refused. RW_E_NOT_FOUND: the same, unless the copy is behind. RW_E_LIMIT: the
 * same, and the rest of the batch is not worth the time. These set c->why.
 * RW_E_AGAIN: it takes a job to tell. RW_E_NOMEM.
 */
RW_MUST int rw_schema_checker_judge(struct rw_schema_checker *c, const struct rw_record *record);
void rw_schema_checker_deinit(struct rw_schema_checker *c);
