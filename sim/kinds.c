/* The names of the kinds, and how many seeds have each. */
#include "sim/kinds.h"

#include <string.h>
#include "sim/world/world.h"

static const struct {
    const char *name;
    unsigned percent;
} table[RW_SIM_KINDS] = {
    [RW_SIM_WRONG_BYTES] = {"wrong-bytes", 5},
    [RW_SIM_WRONG_HEADERS] = {"wrong-headers", 3},
    [RW_SIM_CUT_FILES] = {"cut-files", 3},
    [RW_SIM_LOST_FOLDERS] = {"lost-folders", 3},
    [RW_SIM_BAD_METADATA] = {"bad-metadata", 3},
    [RW_SIM_BAD_SIDE_FILES] = {"bad-side-files", 3},
    [RW_SIM_EMPTIED_DISKS] = {"emptied-disks", 4},
    [RW_SIM_OLD_SNAPSHOTS] = {"old-snapshots", 5},
    [RW_SIM_SCRUBBING] = {"scrubbing", 3},
    [RW_SIM_IO_ERRORS] = {"io-errors", 4},
    [RW_SIM_LAZY_FLUSH] = {"lazy-flush", 4},
    [RW_SIM_STAYS_DOWN] = {"stays-down", 3},
    [RW_SIM_SYNCS_HANG] = {"syncs-hang", 3},
    [RW_SIM_STAYS_FULL] = {"stays-full", 3},
    [RW_SIM_READS_FAIL] = {"reads-fail", 3},
    [RW_SIM_ONE_WAY] = {"one-way", 3},
    [RW_SIM_BROKEN_LINKS] = {"broken-links", 3},
    [RW_SIM_COMPRESSION] = {"compression", 8},
    [RW_SIM_UNCLEAN_ELECTIONS] = {"unclean-elections", 10},
    [RW_SIM_EAGER_PRODUCERS] = {"eager-producers", 30},
    [RW_SIM_DELETIONS] = {"deletions", 8},
    [RW_SIM_BALANCING] = {"balancing", 0},       /* plan.c chooses it */
    [RW_SIM_TIERED] = {"tiered", 0},             /* this too */
    [RW_SIM_METADATA_ROT] = {"metadata-rot", 0}, /* and this */
    [RW_SIM_ALL_DISKS] = {"all-disks", 12},
    [RW_SIM_LONE_DISK] = {"lone-disk", 5},
    [RW_SIM_FAR] = {"far", 15},
    [RW_SIM_REGISTRY] = {"schemas", 0},        /* plan.c chooses it */
    [RW_SIM_MANY_CORES] = {"many-cores", 0},   /* this too */
    [RW_SIM_SWITCHING] = {"switching", 0},     /* and this */
    [RW_SIM_UNDELETIONS] = {"undeletions", 0}, /* and this */
};

const char *rw_sim_kind_name(enum rw_sim_kind kind)
{
    return table[kind].name;
}

bool rw_sim_kinds_parse(const char *text, unsigned *ret_kinds)
{
    unsigned kinds = 0;
    for (const char *at = strcmp(text, "none") == 0 ? NULL : text; at;) {
        const struct rw_str name = {at, (int32_t)strcspn(at, ",")};
        enum rw_sim_kind kind = 0;
        while (kind < RW_SIM_KINDS && !rw_str_is(name, table[kind].name))
            kind++;
        if (kind == RW_SIM_KINDS)
            return false;
        kinds |= 1u << kind;
        at = at[name.n] ? at + name.n + 1 : NULL;
    }
    *ret_kinds = kinds;
    return true;
}

unsigned rw_sim_kinds_choose(void)
{
    unsigned kinds = 0;
    for (enum rw_sim_kind kind = 0; kind < RW_SIM_KINDS; kind++)
        kinds |= (unsigned)(table[kind].percent > 0 && rw_sim_chance(table[kind].percent)) << kind;
    return kinds;
}

enum rw_sim_kind rw_sim_kinds_any(unsigned kinds)
{
    enum rw_sim_kind kind;
    do
        kind = (enum rw_sim_kind)rw_sim_below(RW_SIM_REGISTRY);
    while (!(kinds >> kind & 1));
    return kind;
}
