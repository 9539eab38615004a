/*
 * A simulated disk as the processes of one machine use it, one after the other: it outlasts them,
 * closes the files of one that was killed, and kills the one in whose operation the power fails
 * (cut_at of sim/disk.h).
 */
#pragma once

#include "sim/world/world.h"

struct rw_sim_volume {
    struct rw_vfs vfs; /* first: the interface */
    struct rw_sim_disk *disk;
    struct rw_link files;  /* that are open */
    unsigned cold_percent; /* how often it says that bytes are not in the cache */
    int64_t sync_us;       /* what a sync takes, roughly */
    uint64_t n_syncs;
    bool refuses_syncs; /* but those of jobs: they would hold up an event loop */
    bool hangs;         /* a job that has synced does not end */
    bool fails_reads;
    /* The checks read through the broker's files, and must not meet or use up its faults. */
    enum { RW_SIM_AS_PROCESS, RW_SIM_AS_STORED, RW_SIM_AS_WRITTEN } reads;
};

void rw_sim_volume_init(struct rw_sim_volume *v);
/* Its process is gone; with the power, so is a part of what was not synced. Returns how many files
 * were open. */
size_t rw_sim_volume_release(struct rw_sim_volume *v, bool lost_power);
