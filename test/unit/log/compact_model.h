/* A log on the simulated disk, beside a plain list of all that was ever written to it. */
#pragma once

#include "log/compact/compact.h"
#include "log_test.h"
#include "sim/env.h"

enum { KEYS = 24, PRODUCERS = 3, OFFSETS_MAX = 8192, PLAIN = -1, RETENTION_MS = 10000 };

enum fate { COMMITTED, OPEN, ABORTED, MARKER };

struct model {
    struct rw_sim_env sim;
    struct rw_log_config config;
    struct rw_compaction_args args;
    struct rw_compaction_stats stats; /* of the last pass */
    struct rw_log *log;
    struct written {
        int key, producer;
        bool tombstone;
        enum fate fate;
        int64_t timestamp;
    } written[OFFSETS_MAX];
    int32_t sequence[PRODUCERS], leader_epoch;
    void (*between_steps)(struct model *m);
};

/* What a consumer met. */
struct view {
    int records, tombstones, markers, empty_batches;
};

struct model *model_new(uint64_t seed);
void model_free(struct model *m);
int model_random(struct model *m, int below);
int64_t model_now(struct model *m);
void model_wait(struct model *m, int64_t ms);
struct rw_log *model_open(struct model *m, struct rw_log_open_args args);

/* One batch, a letter for each record: 'a' writes key 0, 'A' deletes it. */
void model_write(struct model *m, int producer, const char *keys);
void model_end_txn(struct model *m, int producer, bool commit);
void model_write_something(struct model *m);
void model_roll(struct model *m);
struct rw_compaction_backlog model_backlog(struct model *m);
int model_compact(struct model *m);
/* Reads `log` as a read_committed consumer does, and compares with the list. */
struct view model_check(struct model *m, struct rw_log *log);
