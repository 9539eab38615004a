/*
 * What was committed, as no node knows it: for each partition that ever was, the records that some
 * replica has had below its high watermark. Every replica and every client is compared with it.
 */
#pragma once

#include "base/uuid.h"
#include "batch/batch.h"
#include "sim/plan.h"

/* The one header of each record that a client writes. */
struct rw_sim_tag {
    int32_t serial; /* grows with each record that anybody makes; 0: the brokers wrote it */
    int32_t txn;    /* 0: none */
    int64_t copied; /* the offset in RW_SIM_SOURCE that it stands for */
};

enum rw_sim_fate { RW_SIM_OPEN, RW_SIM_COMMITTED, RW_SIM_ABORTED };

struct rw_sim_entry {
    bool is_known; /* false: it was trimmed in the turn that committed it */
    bool is_marker, is_tombstone;
    bool is_damaged, is_given_up; /* on a lone broker; after that has reported it */
    enum rw_sim_fate fate;
    int32_t leader_epoch;
    int64_t producer_id, timestamp;
    uint64_t key, content; /* hashes */
    struct rw_sim_tag tag;
};

/* What was last seen of a replica. (replicas.c) */
struct rw_sim_replica {
    int incarnation;
    int32_t led_epoch, leader_epoch; /* the latest that it has led in, and that it has known */
    int64_t compared;                /* its log is as the history's below this */
    int64_t durable;
    int64_t start;       /* the highest */
    int64_t local_start; /* when its rows were last compared with the bucket */
    int64_t end;
    int32_t followed_epoch; /* -1: it did not follow */
    bool was_open;          /* its files, by this incarnation */
    int64_t found_end;      /* this incarnation has written what lies above */
    int64_t promised; /* what it had before its disk could lie, until it has that much again */
    int64_t proposed_epoch; /* the highest broker epoch with which a leader wanted it in sync */
    int32_t states_seen[RW_SIM_SHARDS]; /* by its node's shards: partition epoch + 1 */
};

/* What the controller has decided. Sets have a bit for each broker id. */
struct rw_sim_state {
    int32_t partition_epoch, leader, leader_epoch;
    unsigned replicas, isr;
    unsigned eligible, last_known; /* KIP-966 */
    unsigned removing;             /* by a reassignment in progress */
};

enum { RW_SIM_EPOCHS = 256 };

struct rw_sim_history {
    struct rw_sim_history *next, *next_in_bucket;
    struct rw_uuid topic_id;
    enum rw_sim_topic topic;
    int32_t index;
    char name[32];
    struct rw_sim_entry *entries; /* by offset */
    int64_t end;
    int64_t mended_below; /* synced while a repair had the log, so it could not be read */
    size_t cap;
    int32_t epoch;              /* the latest in which something was committed */
    int32_t first_epoch;        /* of the last unclean election, which began the history anew */
    int64_t decided;            /* no transaction is open below this */
    int64_t n_copied;           /* RW_SIM_COPY: committed records below `decided` */
    int64_t start;              /* the highest log start of any replica */
    int64_t deleted_below;      /* by a DeleteRecords that was answered */
    int32_t deleted_from_epoch; /* what earlier leaders have answered does not count */
    int64_t floor;             /* the highest of any replica: objects with a lower stamp are void */
    unsigned corrupted;        /* the nodes on which decay.c has corrupted this log, as a set */
    bool is_doomed;            /* a client has asked for the deletion of its topic */
    struct rw_sim_state state; /* the latest that a broker has seen */
    uint64_t states[RW_SIM_EPOCHS];  /* hashes, by partition epoch */
    uint8_t proposed[RW_SIM_EPOCHS]; /* whom leaders wanted in sync, by partition epoch */
    bool is_refused[RW_SIM_EPOCHS];  /* a controller has refused a proposal, by partition epoch */
    int8_t leaders[RW_SIM_EPOCHS];
    int64_t inherited[RW_SIM_EPOCHS]; /* by leader epoch: where its leader's log ended at first */
    struct rw_sim_replica replicas[RW_SIM_NODES + 1];
};

void rw_sim_histories_begin(void);
/* Made when first asked for. */
struct rw_sim_history *rw_sim_history(enum rw_sim_topic topic, struct rw_uuid id, int32_t index);
struct rw_sim_history *rw_sim_history_named(const char *topic, struct rw_uuid id, int32_t index);
/* NULL: nobody has had it. */
struct rw_sim_history *rw_sim_history_known(struct rw_uuid id, int32_t index);
/* Of a topic that is made once. NULL: nobody has it yet. */
struct rw_sim_history *rw_sim_history_find(enum rw_sim_topic topic, int32_t index);
/* NULL also if its topic comes and goes, or the directory is not a partition's. */
struct rw_sim_history *rw_sim_history_in(const char *dir);

/* A record below somebody's high watermark: it must be the history's, or becomes its next. */
void rw_sim_history_meet(struct rw_sim_history *h, const struct rw_batch *b,
                         const struct rw_record *r);
/* Somebody has no records in [from, to): compaction must have been allowed to remove them. */
void rw_sim_history_miss(const struct rw_sim_history *h, int64_t from, int64_t to);
/* Records up to `end` were committed and trimmed unseen. */
void rw_sim_history_skip(struct rw_sim_history *h, int64_t end);
/* An unclean election: what its leader has counts, and nothing else. */
void rw_sim_history_begin_anew(struct rw_sim_history *h, int32_t leader_epoch);
/* A producer was told that this record is committed there. */
void rw_sim_history_acked(const struct rw_sim_history *h, int64_t offset, int32_t serial);

int32_t rw_sim_next_serial(void);
/* Each must be new. */
void rw_sim_producer_id_given(int64_t id);
/* Transactions get a number from the client that begins them. */
int32_t rw_sim_txn_begin(void);
void rw_sim_txn_ask_commit(int32_t txn);
/* By a marker, or by the answer to EndTxn: all must agree. */
void rw_sim_txn_decided(int32_t txn, enum rw_sim_fate fate);
