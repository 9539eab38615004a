/*
 * What a coordinator's state machine (groups, transactions, share groups) sees of the world. One
 * machine runs on each partition of an internal topic; broker/coordinator/cell.h drives it, and so
 * can a test.
 *
 * A decision (an ask's decide(), a deadline's fire(), loaded(), metadata_changed()) reads the state
 * and writes records. Each record is applied as it is written, by the same apply() that replays the
 * log, so the next line of the decision sees it. The records of one decision reach the log in one
 * batch. Answers and effects leave only when everything written before them is committed.
 *
 * There is no rollback. After a failure (m->code, or the log's) the state is freed and replayed,
 * and every ask that was not committed gets an error: a decision that meets one just returns.
 */
#pragma once

#include "auth/principal.h"
#include "base/list.h"
#include "base/timers.h"
#include "batch/batch.h"
#include "meta/image.h"
#include "wire/message.h"

struct rw_machine;

/* A record of the machine's log. The bytes are valid during apply() only. */
struct rw_machine_record {
    struct rw_slice key, value; /* value.p == NULL: a tombstone */
    int64_t offset;
    int64_t producer_id; /* of a transactional batch; else RW_NO_PRODUCER_ID */
    int64_t timestamp;
    struct rw_record_header header; /* its first one; all zero: none */
};

struct rw_machine_type {
    size_t state_size; /* m->state starts as this many zero bytes */
    /* Frees what the state owns. Deadlines and parked asks need no care. */
    void (*deinit)(struct rw_machine *m);
    /* The only function that changes stored state. Replay runs it on a worker thread, where it has
     * m->state, m->scratch and m->seed, and may stop deadlines but not start them. Any record may
     * come first (compaction); unknown types are skipped. RW_E_NOMEM, RW_E_CORRUPT. */
    int (*apply)(struct rw_machine *m, const struct rw_machine_record *r);
    /* A transaction marker in this log, under the rules of apply(). May be NULL. */
    int (*end_txn)(struct rw_machine *m, int64_t producer_id, bool commit);
    /* The first decision after replay: start deadlines, emit unfinished effects again. */
    void (*loaded)(struct rw_machine *m);
    /* A decision after m->meta has changed. May be NULL. */
    void (*metadata_changed)(struct rw_machine *m, const struct rw_meta_delta *delta);
    /* Ends each decision that has not failed: asserts, cheaply, what must hold between decisions
     * whatever requests and records have said. May be NULL. */
    void (*check)(const struct rw_machine *m);
};

struct rw_machine {
    const struct rw_machine_type *type;
    void *state;
    struct rw_arena scratch; /* reset after each decision */
    uint64_t seed;           /* for rw_hash_seeded() */
    int code;                /* the first failure */

    /* Set by the driver before each decision. */
    const struct rw_meta *meta;
    int64_t wall_ms;  /* Unix time, for records */
    int64_t doubt_ms; /* by how much that may be ahead; see rw_machine_passed_ms() */
    int64_t now_ms;   /* monotonic, for deadlines */
    int32_t epoch;    /* leader epoch of the partition: the coordinator epoch */
    int32_t index;    /* of the partition */
    size_t ids_max;   /* groups or transactional ids; 0: no limit */

    /* Output; the driver's to take. */
    int64_t end;                /* offset of the next record */
    struct rw_buf batches;      /* finished and not yet appended */
    struct rw_link answered;    /* struct rw_ask, by `offset` */
    struct rw_link effects;     /* struct rw_effect, by `offset` */
    bool refused_id, forgot_id; /* for ids_max */

    /* machine.c's */
    struct rw_link parked;
    struct rw_timers deadlines;
    struct rw_builder builder;
    struct rw_writer writer;
    int64_t ids_made;
};

/* The Unix time by which things expire. */
static inline int64_t rw_machine_passed_ms(const struct rw_machine *m)
{
    return m->wall_ms - m->doubt_ms;
}

/* ---- records ---- */

/* A key or value as Kafka's coordinators store it: an int16 (a key's type, a value's version), then
 * the fields of a message of schema/data/ in `version`. */
struct rw_stored {
    int16_t prefix, version;
    const struct rw_desc *desc;
    const void *fields;
};

/* Writes and applies a record; value NULL: a tombstone. False: m->code is set. */
bool rw_machine_write(struct rw_machine *m, const struct rw_stored *key,
                      const struct rw_stored *value);
/* The same with a header, for what Kafka's formats have no field for. */
bool rw_machine_write_with_header(struct rw_machine *m, const struct rw_stored *key,
                                  const struct rw_stored *value, struct rw_record_header header);
/* The same for bytes of another format; value.p NULL: a tombstone. */
bool rw_machine_write_bytes(struct rw_machine *m, struct rw_slice key, struct rw_slice value);
/* The further records of this decision go into a transactional batch of this producer. */
void rw_machine_begin_txn(struct rw_machine *m, int64_t producer_id, int16_t producer_epoch);
/* For long decisions: the records so far are a valid state, so a batch may end here. */
void rw_machine_may_split(struct rw_machine *m);
/* The decision can not be finished (RW_E_NOMEM). */
void rw_machine_fail(struct rw_machine *m, int code);
/* May a machine that has n ids take one more? At the limit forget_one() is to remove the id that
 * has been out of use longest, or return false. If not, answer POLICY_VIOLATION. */
bool rw_machine_admit_id(struct rw_machine *m, size_t n, bool (*forget_one)(struct rw_machine *m));
/* Makes an id the last of a list by time of use. Head and link may still be zero. */
void rw_machine_note_use(struct rw_link *by_use, struct rw_link *id);
/* The first of such a list that is out of use; NULL: none. Those before it are in use now. */
struct rw_link *rw_machine_find_unused(struct rw_link *by_use,
                                       bool (*is_unused)(struct rw_link *id));
/* An id that does not repeat, also over restarts. */
struct rw_uuid rw_machine_new_id(struct rw_machine *m);

/* ---- asks: requests to a machine ---- */

struct rw_ask {
    /* Fills `out`; that is the answer, unless it parks the ask. */
    void (*decide)(struct rw_machine *m, struct rw_ask *a);
    const void *in;
    void *out;              /* must not point into the state: copy with rw_ask_str() */
    struct rw_arena *arena; /* for what `out` points to */
    int16_t version;
    int32_t item; /* which of the request's keys, when it has many */
    struct rw_str client_id, client_host;
    const struct rw_principal *principal; /* of a client's request; else NULL */
    /* Not 0: a Kafka error of the runtime. `out` is void then, and may be half filled. */
    int16_t error;

    /* machine.c's */
    struct rw_link link;
    struct rw_ask **slot;
    int64_t offset; /* it may leave when everything below is committed */
};

/* Holds the answer back. *slot, which lies in the state, points to the ask until it is answered or
 * its client is gone, and is NULL then. Answer before freeing a slot. */
void rw_ask_park(struct rw_machine *m, struct rw_ask *a, struct rw_ask **slot);
/* Ends the parking; `out` may be filled until the decision ends. */
void rw_ask_answer(struct rw_machine *m, struct rw_ask *a);
/* Memory for the answer, zeroed or copied. Where there is none: NULL or empty, and a->error. */
void *rw_ask_array(struct rw_ask *a, size_t count, size_t size);
struct rw_str rw_ask_str(struct rw_ask *a, struct rw_str s);
struct rw_slice rw_ask_bytes(struct rw_ask *a, struct rw_slice s);

/* ---- deadlines: embedded in the state, zero at first; stop one before freeing it ---- */

struct rw_deadline {
    struct rw_timer timer; /* timer.armed: it is running */
    void (*fire)(struct rw_machine *m, struct rw_deadline *d);
};

/* Restarts one that is running. */
void rw_deadline_start(struct rw_machine *m, struct rw_deadline *d, int64_t in_ms,
                       void (*fire)(struct rw_machine *m, struct rw_deadline *d));
void rw_deadline_stop(struct rw_machine *m, struct rw_deadline *d);

/* ---- effects: work for the shell, such as sending transaction markers ---- */

/* The first member of one block from rw_alloc(), which is freed if the machine is dropped first. */
struct rw_effect {
    struct rw_link link;
    int64_t offset;
};

void rw_machine_emit(struct rw_machine *m, struct rw_effect *take_effect);

/* ---- for the driver ---- */

RW_MUST int rw_machine_init(struct rw_machine *m, const struct rw_machine_type *type,
                            uint64_t seed);
/* Parked and answered asks move to the list `orphans`. */
void rw_machine_deinit(struct rw_machine *m, struct rw_link *orphans);
/* Applies whole batches of the log, markers too, and moves m->end behind them. */
RW_MUST int rw_machine_replay(struct rw_machine *m, struct rw_slice batches);
/* The decisions. */
void rw_machine_loaded(struct rw_machine *m);
void rw_machine_ask(struct rw_machine *m, struct rw_ask *a);
void rw_machine_metadata_changed(struct rw_machine *m, const struct rw_meta_delta *delta);
/* Fires the deadlines up to m->now_ms. */
void rw_machine_tick(struct rw_machine *m);
/* INT64_MAX: there is none. */
int64_t rw_machine_next_deadline(const struct rw_machine *m);
/* Takes a parked ask back without an answer. False: it is not parked. */
bool rw_ask_withdraw(struct rw_ask *a);
/* Finishes the open batch: m->batches has everything that was written. */
void rw_machine_seal(struct rw_machine *m);
