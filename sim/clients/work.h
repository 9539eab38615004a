/* What clients do, and the parts that they share. Each checks the answers that it gets. */
#pragma once

#include "sim/clients/client.h"

/* Forgets what the last seed's clients knew, chooses this one's, and adds one that makes topics. */
void rw_sim_work_begin(void);
/* Adds those that were chosen. */
void rw_sim_work_add(void);
bool rw_sim_is_used(enum rw_sim_topic topic);

void rw_sim_make_topics(struct rw_sim_client *c);    /* admin.c */
void rw_sim_administer(struct rw_sim_client *c);     /* admin.c */
void rw_sim_produce(struct rw_sim_client *c);        /* producer.c */
void rw_sim_consume(struct rw_sim_client *c);        /* consumer.c */
void rw_sim_browse(struct rw_sim_client *c);         /* browser.c */
void rw_sim_commit_offsets(struct rw_sim_client *c); /* offsets.c */
void rw_sim_transact(struct rw_sim_client *c);       /* transactions.c */
void rw_sim_copy(struct rw_sim_client *c);           /* copy.c */
void rw_sim_work_off_queue(struct rw_sim_client *c); /* queue.c */
void rw_sim_change_voters(struct rw_sim_client *c);  /* voters.c */

/* admin.c. Does not return before the topic is there. */
void rw_sim_make_scratch(struct rw_sim_client *c);
/* Returns when no topic has this id. */
void rw_sim_delete_scratch(struct rw_sim_client *c, struct rw_uuid id);
/* Deletes the scratch topic, and mostly undeletes it. (undelete.c) */
void rw_sim_delete_and_undelete(struct rw_sim_client *c);

/* An answer's error, told in the story. `answer` NULL: REQUEST_TIMED_OUT. */
#define RW_SIM_ERROR(what, answer, field)                                                          \
    rw_sim_error(what, (int16_t)((answer) ? (answer)->field : RW_KERR_REQUEST_TIMED_OUT))
int16_t rw_sim_error(const char *what, int16_t error);

/* ---- producer.c ---- */

struct rw_sim_identity {
    int64_t id;
    int16_t epoch;
    const char *txn_id; /* NULL: none */
    int32_t sequences[RW_SIM_TOPICS][RW_SIM_PARTITIONS];
};

/* A request with one batch. It points into itself. */
struct rw_sim_batch {
    enum rw_sim_topic topic;
    int32_t first_serial, count;
    int32_t leader_epoch; /* as the client knew it when it made the batch */
    struct rw_produce_request request;
    struct rw_produce_request_topic topic_data;
    struct rw_produce_request_partition data;
};

/* Asks once for a new id, or the next epoch of who->txn_id. */
bool rw_sim_identify(struct rw_sim_client *c, struct rw_sim_identity *who);
/* `count` records with `tag`, whose serial and `copied` count up. Takes their sequence numbers. */
void rw_sim_batch_init(struct rw_sim_batch *b, struct rw_sim_client *c, struct rw_sim_identity *who,
                       enum rw_sim_topic topic, int32_t partition, struct rw_sim_tag tag,
                       int32_t count);
/* The error of the answer (may be NULL) to it. Without one, the history must have the batch. */
int16_t rw_sim_batch_answered(const struct rw_sim_batch *b, const struct rw_produce_response *r);

/* ---- consumer.c ---- */

struct rw_sim_reader {
    enum rw_sim_topic topic;
    int32_t partition;
    bool is_read_committed, wants_session;
    int32_t session_id, session_epoch;
    struct rw_uuid topic_id;
    int32_t first_epoch; /* of the history that the position is in */
    int64_t position;
};

/* Fetches once, and moves the position. False: no answer, or an error. */
bool rw_sim_read(struct rw_sim_client *c, struct rw_sim_reader *r);

/* ---- offsets.c ---- */

void rw_sim_offsets_begin(void);
/* Of a partition of RW_SIM_SOURCE, -1: none. False: no answer that counts. */
bool rw_sim_fetch_offset(struct rw_sim_client *c, const char *group, int32_t partition,
                         int64_t *ret_offset);

/* ---- queue.c ---- */

void rw_sim_queue_begin(void);

/* ---- schemas.c ---- */

void rw_sim_schemas_begin(void);
void rw_sim_register_schemas(struct rw_sim_client *c);

/* ---- member.c ---- */

struct rw_sim_member {
    const char *group;
    struct rw_str id;
    int32_t generation;  /* or member epoch; 0: it has to join */
    unsigned owned;      /* a bit for each partition of RW_SIM_SOURCE */
    unsigned n_changes;  /* of `owned`, and of what it may have lost and got back */
    unsigned n_removals; /* how often the coordinator did not know it any more */
};

void rw_sim_members_begin(void);
/* Joins or sends a heartbeat. True: `owned` holds. */
bool rw_sim_stay_member(struct rw_sim_client *c, struct rw_sim_member *m);

/* ---- transactions.c ---- */

struct rw_sim_txn {
    struct rw_sim_identity who;
    bool is_identified;
    unsigned n_unanswered; /* the client's, when it got its epoch */
    int32_t number;
};

/* After one of these has returned false, the next prepare or open aborts the transaction. */
bool rw_sim_txn_prepare(struct rw_sim_client *c, struct rw_sim_txn *t);
bool rw_sim_txn_open(struct rw_sim_client *c, struct rw_sim_txn *t);
bool rw_sim_txn_write(struct rw_sim_client *c, struct rw_sim_txn *t, enum rw_sim_topic topic,
                      int32_t partition, int64_t copied, int32_t count);
bool rw_sim_txn_add_offset(struct rw_sim_client *c, struct rw_sim_txn *t,
                           const struct rw_sim_member *m, int32_t partition, int64_t offset);
bool rw_sim_txn_end(struct rw_sim_client *c, struct rw_sim_txn *t, bool commit);
