/*
 * A sync on an event loop stops all partitions of its shard, so the volume of a node that serves
 * refuses it. These are the exceptions, which the linker puts in between. All follow a full or bad
 * disk: the roll of a log that has damage at its end, the cut after a write that has failed, and
 * the restoration of a corrupt header.
 */
#include "log/write/gather.h"
#include "log/recovery/recovery.h"
#include "sim/cluster/node.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_log_roll) __real_rw_log_roll, __wrap_rw_log_roll;
__typeof__(rw_log_roll_at) __real_rw_log_roll_at, __wrap_rw_log_roll_at;
__typeof__(rw_log_roll_with_reserve) __real_rw_log_roll_with_reserve,
    __wrap_rw_log_roll_with_reserve;
__typeof__(rw_log_save_aborted_of) __real_rw_log_save_aborted_of, __wrap_rw_log_save_aborted_of;
__typeof__(rw_batch_index_restore_header) __real_rw_batch_index_restore_header,
    __wrap_rw_batch_index_restore_header;
__typeof__(rw_gather_write) __real_rw_gather_write, __wrap_rw_gather_write;
/* NOLINTEND(bugprone-reserved-identifier) */

/* Returns the former value. */
static bool refuse_syncs(bool refuses)
{
    struct rw_sim_volume *v = &rw_sim_node(rw_sim_running()->host)->volume;
    const bool refused = v->refuses_syncs;
    v->refuses_syncs = refuses;
    return refused;
}

static bool refuse_syncs_of_sound_disk(void)
{
    const struct rw_sim_node *n = rw_sim_node(rw_sim_running()->host);
    return refuse_syncs(n->volume.refuses_syncs && !n->was_starved && !n->has_bad_disk);
}

static bool refuse_syncs_of_roll(const struct rw_log *log)
{
    return rw_log_active(log)->keep_tail ? refuse_syncs(false) : refuse_syncs_of_sound_disk();
}

int __wrap_rw_log_roll(struct rw_log *log)
{
    const bool refused = refuse_syncs_of_roll(log);
    const int code = __real_rw_log_roll(log);
    refuse_syncs(refused);
    return code;
}

int __wrap_rw_log_roll_at(struct rw_log *log, int64_t base)
{
    const bool refused = refuse_syncs_of_roll(log);
    const int code = __real_rw_log_roll_at(log, base);
    refuse_syncs(refused);
    return code;
}

int __wrap_rw_log_roll_with_reserve(struct rw_log *log, int64_t base)
{
    const bool refused = refuse_syncs_of_roll(log);
    const int code = __real_rw_log_roll_with_reserve(log, base);
    refuse_syncs(refused);
    return code;
}

/* A compaction begins with what a roll has left undone on a full disk. */
int __wrap_rw_log_save_aborted_of(struct rw_log *log, struct rw_segment *s)
{
    const bool refused = refuse_syncs_of_sound_disk();
    const int code = __real_rw_log_save_aborted_of(log, s);
    refuse_syncs(refused);
    return code;
}

int __wrap_rw_batch_index_restore_header(struct rw_log *log, struct rw_segment *s,
                                         const struct rw_entry *e, const uint8_t *header)
{
    const bool refused = refuse_syncs_of_sound_disk();
    const int code = __real_rw_batch_index_restore_header(log, s, e, header);
    refuse_syncs(refused);
    return code;
}

void __wrap_rw_gather_write(struct rw_gather *g)
{
    const bool refused = refuse_syncs_of_sound_disk();
    __real_rw_gather_write(g);
    refuse_syncs(refused);
}
