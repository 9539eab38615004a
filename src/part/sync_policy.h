/*
 * Chooses how a partition's appends become durable: by a sync of its own log, or by a copy in the
 * broker's journal. Both are equally safe. The journal needs fewer device writes, but every byte is
 * written twice. Pure; docs/internals/design/storage.md has the reasoning.
 *
 * Which is faster depends on the disk, the file system and the load, so the policy measures it. It
 * prefers one target at a time, compares that target's rounds with the last measurement of the
 * other, and occasionally tries the other again.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum rw_sync_target { RW_SYNC_LOG, RW_SYNC_JOURNAL, RW_SYNC_TARGETS };

/* About what a disk transfers during one latency. A smaller sync is hardly any faster. */
enum { RW_SYNC_TRANSFER_BYTES = 128 << 10 };

/* One sync of the journal, or the syncs of logs that started together. */
struct rw_sync_round {
    int64_t bytes; /* that it made durable */
    int64_t took_us;
};

struct rw_sync_policy {
    enum rw_sync_target preferred;
    /* private */
    struct {
        int64_t cost_us;       /* per MiB, when it was last preferred */
        int64_t round_bytes;   /* on average, at that time */
        int64_t retry_periods; /* of the other target, after which this one is tried again */
    } targets[RW_SYNC_TARGETS];
    struct {
        int64_t rounds, bytes, took_us;
    } period;
    int64_t rounds_to_skip;
    /* Since `preferred` changed: */
    int64_t periods;
    int64_t first_round_bytes, first_cost_us; /* the averages of the first period */
};

struct rw_sync_policy rw_sync_policy_new(void);
void rw_sync_policy_note(struct rw_sync_policy *p, enum rw_sync_target target,
                         struct rw_sync_round round);

/* A partition's average backlog after an append, with which `waiting` bytes await durability. */
int64_t rw_sync_backlog(int64_t average, int64_t appended, int64_t waiting);
/* is_alone: no other partition needs syncs. */
enum rw_sync_target rw_sync_choose(enum rw_sync_target preferred, int64_t backlog, bool is_alone);
/* Whether a log should sync in the background, when so many bytes are durable only in the journal.
 */
bool rw_sync_is_writeback_due(int64_t bytes);
