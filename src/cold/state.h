/*
 * The state of a cluster in its bucket: what a restore needs besides the objects. Pure.
 *
 * Its key is state/LIFE/TIME. A life is the id of the cluster's __consumer_offsets, which a cluster
 * that starts on empty disks gets anew whatever its settings are, so it overwrites nothing. A
 * cluster that was restored with that id has the time of the restore mixed into its second half.
 */
#pragma once

#include "base/buf.h"
#include "wire/messages.h"

#define RW_COLD_STATES_FOLDER "state/"

enum { RW_COLD_STATE_KEY_SIZE = 64, RW_COLD_STATE_BYTES_MAX = 64 << 20 };

struct rw_cold_state_name {
    struct rw_uuid life;
    int64_t time_ms; /* rises within a life, whatever the clocks say */
    int64_t bytes;   /* of the object, where a listing has told */
};

/* restored_ms: rollway.cold.restored.ms */
struct rw_uuid rw_cold_life_of(struct rw_uuid offsets_topic_id, int64_t restored_ms);
/* Whether both come from the same __consumer_offsets. */
bool rw_cold_lives_are_related(struct rw_uuid a, struct rw_uuid b);
/* Whether a state of `life` shows that the cluster of a backup has used this prefix. of_backup
 * zero: that had no __consumer_offsets yet, so any state does. */
bool rw_cold_life_may_be_origin(struct rw_uuid life, struct rw_uuid of_backup);

void rw_cold_state_key(const struct rw_cold_state_name *name, char ret_key[RW_COLD_STATE_KEY_SIZE]);
/* False for anything that rw_cold_state_key() does not write. */
bool rw_cold_state_key_parse(struct rw_str key, struct rw_cold_state_name *ret_name);
/* By life, and then by time. */
void rw_cold_state_names_sort(struct rw_cold_state_name *names, size_t n);

/* Appends it, with a checksum. A failure sticks to the buffer. */
void rw_cold_state_encode(const struct rw_cold_state *state, struct rw_buf *out);
/* The state lives in the arena. RW_E_CORRUPT, RW_E_NOMEM; RW_E_UNSUPPORTED: of a later version. */
RW_MUST int rw_cold_state_decode(struct rw_slice bytes, struct rw_arena *arena,
                                 struct rw_cold_state *ret_state);

/* The states of one life. */
struct rw_cold_life {
    int64_t first_ms;
    struct rw_cold_state_name newest;
};

/* Of sorted names, all lives but `own`; ret_lives has room for n. Returns how many. */
size_t rw_cold_lives(const struct rw_cold_state_name *names, size_t n, struct rw_uuid own,
                     struct rw_cold_life *ret_lives);
/* The life that began after all others had written their last state, as when a restored cluster has
 * taken the place of a lost one. NULL: lives overlap, as after a drill, and a person must choose.
 */
const struct rw_cold_life *rw_cold_latest_life(const struct rw_cold_life *lives, size_t n);
