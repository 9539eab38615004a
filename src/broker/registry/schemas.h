/*
 * This broker's copy of the schema registry, for those who decode or check records.
 *
 * The functions of the first part may be called on any thread, shards and jobs alike. Each costs a
 * mutex and a hash look-up or two, so ask once for a batch and id, not for every record. They tell
 * what the copy has now. It follows the writer within milliseconds, but a producer can be faster:
 * before calling an id unknown, wait once with rw_schemas_wait() and ask again.
 *
 * They check no rights, and do not depend on rollway.http.schemas.
 */
#pragma once

#include "broker/shard.h"
#include "registry/subjects.h"
#include "serde/record.h"

static inline struct rw_schema_key rw_schema_key_of(const struct rw_framed *framed)
{
    return framed->by_guid ? (struct rw_schema_key){-1, framed->guid}
                           : (struct rw_schema_key){.id = framed->id};
}

/* ---- from any thread ---- */

/*
 * The parsed schema of an id or GUID, which the caller releases. Soft-deleted versions count.
 * It may have to parse, so it is for jobs.
 *
 * RW_E_NOT_FOUND: the copy has no such schema. RW_E_INVAL: it is stored, but does not parse.
 * RW_E_NOMEM. Each comes with words.
 */
RW_MUST int rw_schemas_parse(const struct rw_broker *b, struct rw_schema_key key,
                             struct rw_schema **ret_schema, struct rw_err *ret_err);
/* The same without words. The fingerprint is not 0, and tells the schema from others that have its
 * id in another registry, or after a restore. */
RW_MUST int rw_schemas_identify(const struct rw_broker *b, struct rw_schema_key key,
                                struct rw_schema **ret_schema, uint64_t *ret_fingerprint);
/* As rw_schemas_parse(), for event loops. RW_E_AGAIN: it would have to parse. */
RW_MUST int rw_schemas_peek(const struct rw_broker *b, struct rw_schema_key key,
                            struct rw_schema **ret_schema, struct rw_err *ret_err);
/* Whether the copy has it. Parses nothing. */
bool rw_schemas_knows(const struct rw_broker *b, struct rw_schema_key key);
/* The id of the schema that an id or GUID names; -1: the copy lacks it. */
int32_t rw_schemas_id(const struct rw_broker *b, struct rw_schema_key key);

enum rw_schema_use { RW_SCHEMA_NOT_IN_SUBJECT, RW_SCHEMA_SOFT_DELETED, RW_SCHEMA_IN_SUBJECT };

/* Whether a version of the subject has this schema. */
enum rw_schema_use rw_schemas_use(const struct rw_broker *b, struct rw_str subject,
                                  struct rw_schema_key key);
/* The same for the subject TOPIC-key or TOPIC-value. */
enum rw_schema_use rw_schemas_use_in_topic(const struct rw_broker *b, struct rw_str topic,
                                           enum rw_record_part part, struct rw_schema_key key);
/* The id of that subject's latest version; -1: it has none. */
int32_t rw_schemas_latest_in_topic(const struct rw_broker *b, struct rw_str topic,
                                   enum rw_record_part part);
/* Whether one of these two subjects has a version, soft-deleted or not. */
bool rw_schemas_topic_has_subjects(const struct rw_broker *b, struct rw_str topic);
bool rw_schemas_topic_has_key_subject(const struct rw_broker *b, struct rw_str topic);

struct rw_schemas_state {
    /* Grows with every change of the copy, and is never 0. It counts for this process only: keep an
     * answer while it stays the same. */
    uint64_t generation;
    struct rw_uuid topic_id; /* of _schemas; zero: there is none */
    int64_t offset;          /* the copy has that topic's records below it */
    size_t n_ids;
    bool is_loading;   /* after a start: it is empty, or old, for that reason alone */
    uint64_t checksum; /* of its versions and settings, on any broker */
};

struct rw_schemas_state rw_schemas_state(const struct rw_broker *b);
struct rw_schema_set;
/* For jobs: all of the copy, and its state at that moment. RW_E_NOMEM. */
RW_MUST int rw_schemas_take_all(const struct rw_broker *b, struct rw_schema_set *into,
                                struct rw_schemas_state *ret_state);
/* Without the mutex: one load. */
uint64_t rw_schemas_generation(const struct rw_broker *b);

/* ---- from any shard ---- */

enum { RW_SCHEMAS_PATIENCE_US = 8000000 };

/* The room's own: a wait on the front shard. */
struct rw_schemas_catch_up {
    void (*done)(struct rw_schemas_catch_up *w);
    bool asks_controller; /* first, who leads: for those who will say that something is missing */
    int code;
    struct rw_link link;
    struct rw_timer patience;
    int64_t end;
};

/* Zero-initialise and set the first group. It cannot be canceled, and must stay until done(). */
struct rw_schemas_wait {
    int64_t patience_us;                     /* for catching up; 0: RW_SCHEMAS_PATIENCE_US */
    void (*done)(struct rw_schemas_wait *w); /* on the asking shard; always later */

    /* RW_OK: what the copy lacks now did not exist when the wait began. RW_E_TIMEOUT: the writer
     * was not reached, so nothing is known; RW_E_CANCELED: the broker starts or stops. */
    int code;

    /* The room's. */
    struct rw_shard *origin;
    struct rw_msg msg;
    struct rw_schemas_catch_up catch_up;
};

/*
 * Waits until the copy has everything that was acknowledged to anybody before this call. Waits that
 * come together share one question to the writer. The asking shard must not finish stopping before
 * done() was called: a parked request sees to that, and so does rw_cells_hold().
 */
void rw_schemas_wait(struct rw_shard *s, struct rw_schemas_wait *w);
