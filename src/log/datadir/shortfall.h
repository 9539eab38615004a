/*
 * How much of a disk is to be freed by deleting records early. Pure.
 *
 * A file system shows deleted files as free only after a while: btrfs at its next commit, and any
 * when the last reader has closed them. The same shortfall must not be answered twice meanwhile.
 * What the logs may have in all, their size less the shortfall, does not change when they grow, but
 * it seems to fall by what is deleted and not yet free:
 *
 *   shortfall  logs  deleted  allowance  awaited  to delete
 *      10      100      0        90         0        10
 *      10       90     10        80        10         0       nothing shows yet
 *      14       94      0        80        10         4       4 were appended
 *       4       90      4        86         4         0       the first 10 show
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Longer than btrfs takes to commit. After that, another program is taken to have the space. */
enum { RW_DISK_SHORTFALL_PATIENCE_US = 35000000 };

/* All zero while there is none. */
struct rw_disk_shortfall {
    int64_t rounds;
    int64_t allowance;
    int64_t awaited, awaited_since_us;
};

struct rw_disk_shortfall_facts {
    int64_t now_us;
    int64_t shortfall;     /* by the file system */
    int64_t log_bytes;     /* of all logs on it */
    int64_t deleted_bytes; /* of these, for any reason, since the last step */
};

/* By how much the disk is too full; 0: it is not. room: of rw_pressure_room(). The margin lets
 * deletions take effect before any producer is slowed down. */
int64_t rw_disk_shortfall_of(uint64_t total, int64_t room);
/* Returns the bytes to delete now. */
int64_t rw_disk_shortfall_step(struct rw_disk_shortfall *s,
                               const struct rw_disk_shortfall_facts *facts);

/* For producers of topics that delete early, when deleting does not keep up. Both measures begin
 * within the margin, so before other topics are affected. All zero at first. */
struct rw_disk_brake {
    int32_t throttle_ms;
    bool rejects;
};

void rw_disk_brake_step(struct rw_disk_brake *b, uint64_t total, int64_t shortfall);
/* The size at which such a topic rolls, because only whole segments can be deleted. */
int64_t rw_disk_segment_bytes(uint64_t total, int64_t configured);
