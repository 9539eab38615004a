/* See removal.h. */
#include "part/removal.h"

#include <stddef.h>
#include "base/assert.h"

#define BEGAN_ANEW "began a log anew to follow its leader"
#define SET_ASIDE  BEGAN_ANEW "; the old one stays in a directory *-stray until this one is whole"

static const struct rw_cut_rule rules[RW_CUT_REASONS] = {
    [RW_CUT_UNCOMMITTED] = {RW_KEEPS_NOTHING, "cut a log to follow its leader"},
    [RW_CUT_IN_DOUBT] = {RW_KEEPS_A_COPY,
                         "cut records that may have been committed, because the leader was elected "
                         "while a replica was away; a copy is in a directory *-stray"},
    [RW_CUT_GIVEN_UP] = {RW_KEEPS_A_COPY,
                         "cut committed records that the leader lacks, after an unclean election "
                         "or a lazy flush; a copy is in a directory *-stray"},
    [RW_CUT_OUT_OF_RANGE] = {RW_KEEPS_NOTHING, BEGAN_ANEW},
    [RW_CUT_EMPTY] = {RW_KEEPS_NOTHING, BEGAN_ANEW},
    [RW_CUT_IN_BUCKET] = {RW_KEEPS_NOTHING, BEGAN_ANEW},
    [RW_CUT_TOMBSTONES] = {RW_KEEPS_FORMER_COPY, SET_ASIDE},
    [RW_CUT_ANEW] = {RW_KEEPS_FORMER_COPY, SET_ASIDE},
    [RW_CUT_PUT_OFF] = {RW_KEEPS_ALL, NULL},
    [RW_CUT_MENDING] = {RW_KEEPS_ALL, NULL},
};

struct rw_cut_rule rw_cut_rule(enum rw_cut_reason reason)
{
    RW_ASSERT(reason > RW_CUT_NONE && reason < RW_CUT_REASONS);
    return rules[reason];
}
