/* Writes log entries into a topic and those of its routes, as a producer with acks=all would. */
#pragma once

#include "broker/authorization/quota.h"
#include "broker/route/append.h"
#include "ingest/batches.h"

/* Zero-initialise and set the first group. */
struct rw_ingest_write {
    struct rw_shard *shard;
    struct rw_str topic;
    struct rw_ingest_options options; /* the topic sets rules, retention, codec, partitions */
    /* It waits for a leader without end, because a new write could store lines twice; unless the
     * partition stays without one and others could take the lines. */
    bool patient;
    /* NULL: a topic that validates schemas refuses the lines. Else nobody could be told of that, so
     * they are wrapped; it keeps from write to write whether they were, for one warning. */
    bool *wraps_lines;
    bool always_creates; /* the topic, whatever auto.create.topics.enable says */
    struct rw_principal
        by; /* whose rights routes go by; the audit log names them for a new topic */
    /* For entries of several senders: on `shard`, once rw_ingest_denied_topics() can be asked.
     * decode() then sets in.denied for each entry. May be NULL. */
    void (*judge_senders)(struct rw_ingest_write *w);
    /* On a worker: adds the entries to `in`. */
    void (*decode)(struct rw_ingest_write *w);
    /* On `shard`, never from inside start. in.err has the result: RW_E_AGAIN and RW_E_NOMEM are
     * worth another try. Must call rw_ingest_write_deinit(). */
    void (*done)(struct rw_ingest_write *w);

    struct rw_ingest in;
    struct rw_arena arena;
    struct rw_job job;
    struct rw_msg msg;
    struct rw_timer patience;
    /* By the numbers of ingest/router.h. */
    struct rw_uuid topic_ids[1 + RW_ROUTE_TOPICS_MAX];
    struct rw_schema_rules passed[1 + RW_ROUTE_TOPICS_MAX];
    int n_targets;
    uint16_t denied;
    bool is_hurried;
    struct rw_ingest_part *parts; /* one for each partition that gets something */
    size_t n_parts, n_appending;
};

/* Words that say why nothing can be written to a topic of this name; NULL: it can. */
const char *rw_ingest_topic_problem(struct rw_str topic);
/* For the door, before a write: Write on the topic, and the right to create it if it is missing.
 * RW_E_AUTH. */
RW_MUST int rw_ingest_check_rights(struct rw_shard *s, const struct rw_principal *who,
                                   struct rw_str topic, struct rw_err *ret_err);
/* The routes' topics that this sender may not write to, as rw_ingest.denied has them. */
uint16_t rw_ingest_denied_topics(const struct rw_ingest_write *w, const struct rw_principal *who);
void rw_ingest_write_start(struct rw_ingest_write *w);
/* The broker stops: it is tried for a few seconds at most. */
void rw_ingest_write_hurry(struct rw_ingest_write *w);
void rw_ingest_write_deinit(struct rw_ingest_write *w);
