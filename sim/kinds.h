/* What only some seeds have. cluster/README.md says what each kind does. */
#pragma once

#include <stdbool.h>

enum rw_sim_kind {
    /* One node's disk lies. (cluster/lies.c) */
    RW_SIM_WRONG_BYTES,
    RW_SIM_WRONG_HEADERS,
    RW_SIM_CUT_FILES,
    RW_SIM_LOST_FOLDERS,
    RW_SIM_BAD_METADATA,
    RW_SIM_BAD_SIDE_FILES,
    RW_SIM_EMPTIED_DISKS,
    RW_SIM_OLD_SNAPSHOTS,
    RW_SIM_SCRUBBING,
    RW_SIM_IO_ERRORS,
    RW_SIM_LAZY_FLUSH,
    /* One node stays sick. (cluster/sickness.c) */
    RW_SIM_STAYS_DOWN,
    RW_SIM_SYNCS_HANG,
    RW_SIM_STAYS_FULL,
    RW_SIM_READS_FAIL,
    RW_SIM_ONE_WAY,
    RW_SIM_BROKEN_LINKS,
    /* Clients. */
    RW_SIM_COMPRESSION,
    RW_SIM_UNCLEAN_ELECTIONS,
    RW_SIM_EAGER_PRODUCERS,
    RW_SIM_DELETIONS,
    RW_SIM_BALANCING,
    RW_SIM_TIERED,
    /* Every voter's disk damages other records. (cluster/metadata_rot.c) */
    RW_SIM_METADATA_ROT,
    /* Several disks lie, or the only one. (cluster/decay.c) */
    RW_SIM_ALL_DISKS,
    RW_SIM_LONE_DISK,
    /* Slow links, slow syncs and a slow resolver. (cluster/faults.c) */
    RW_SIM_FAR,
    /* Clients of the schema registry. (clients/schemas.c) */
    RW_SIM_REGISTRY,
    /* More shards and workers. (cluster/node.c) */
    RW_SIM_MANY_CORES,
    /* Partitions alternate between the journal and their own syncs. (cluster/switching.c) */
    RW_SIM_SWITCHING,
    /* Deleted topics are kept, and come back. (clients/undelete.c) */
    RW_SIM_UNDELETIONS,
    RW_SIM_KINDS
};

/* Sets have a bit for each kind. */
enum {
    RW_SIM_LIES = (1 << RW_SIM_STAYS_DOWN) - 1,
    RW_SIM_SICKNESSES = (1 << RW_SIM_COMPRESSION) - 1 - RW_SIM_LIES
};

const char *rw_sim_kind_name(enum rw_sim_kind kind);
/* Names with commas between them, or "none". */
bool rw_sim_kinds_parse(const char *text, unsigned *ret_kinds);
/* Those of a seed for which nobody has wished any. */
unsigned rw_sim_kinds_choose(void);
/* Of a set of faults that is not empty. */
enum rw_sim_kind rw_sim_kinds_any(unsigned kinds);
