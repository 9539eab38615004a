/*
 * Who leads when no replica can be taken at its word: the controller chooses by the reports of the
 * logs. test/model/leaders.pml checks these rules. For plan.c.
 */
#pragma once

#include "meta/plan.h"
#include "meta/reports.h"

enum { RW_RECOVERY_WAITS = -2 }; /* for more reports */

/* A replica that has every committed record, unless two disks are faulty; RW_RECOVERY_WAITS; or
 * RW_NO_BROKER, until another candidate reports or an unclean election decides. */
int32_t rw_recovery_choose(const struct rw_plan *p);
/* Another replica may have committed records that the chosen one has lost: it has not reported and
 * no second intact candidate stands in for it, it lost because it is unfit, or the chosen log
 * cannot prove itself complete. Followers then keep a copy of what they truncate. */
bool rw_recovery_is_in_doubt(const struct rw_plan *p, int32_t chosen);
/* The replica that loses least; RW_NO_BROKER; or RW_RECOVERY_WAITS. */
int32_t rw_recovery_choose_unclean(const struct rw_plan *p);
