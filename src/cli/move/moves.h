/* Carrying out the plan of a survey. */
#pragma once

#include "cli/move/survey.h"

/* Of every command that calls rw_moves_carry_out(). */
#define RW_OPTION_LIMIT                                                                            \
    {                                                                                              \
        "limit", 0, RW_OPT_BYTES, "BYTES",                                                         \
            "throttle replication to or from each broker, in bytes per second, e.g. 50MiB; 0 "     \
            "removes the throttle",                                                                \
            NULL                                                                                   \
    }
#define RW_OPTION_DRY_MOVES                                                                        \
    {                                                                                              \
        "dry", 0, RW_OPT_FLAG, NULL, "only show what would move", NULL                             \
    }
#define RW_MOVES_TEXT                                                                              \
    "Clients keep working: an old replica is removed only when the new ones are in sync. The "     \
    "controller runs the reassignments, so you may interrupt the command. Run it again to wait "   \
    "for the rest, to change the throttle, and to remove the throttle at the end; `rollway "       \
    "cluster rebalance --cancel` cancels unfinished reassignments."

/* These return exit codes. */

/* Gives every partition of these topics the replicas that it wants, off the hosts that leave. */
int rw_moves_plan(struct rw_survey *s, struct rw_placed_topic *topics, int32_t n_topics);
/* The same for all topics. Refuses if the user does not see them all. */
int rw_moves_plan_all(struct rw_survey *s);
/* Awaits, too, what is planned to change; refuses a plan that cannot end. */
int rw_moves_check(struct rw_survey *s);
/* After that: shows the plan and, without --dry, makes it so. */
int rw_moves_carry_out(struct rw_survey *s);
/* Plans and awaits this number of replicas for the topics that the operands name. */
int rw_moves_plan_replicas(struct rw_survey *s, int64_t replicas);
int rw_moves_cancel(struct rw_survey *s);

/* show.c */
void rw_moves_show(const struct rw_survey *s);
void rw_moves_show_canceled(const struct rw_survey *s);

/* limit.c. These return result codes. */
RW_MUST int rw_limit_set(struct rw_survey *s, int64_t bytes_per_second);
RW_MUST int rw_limit_lift(struct rw_survey *s);
