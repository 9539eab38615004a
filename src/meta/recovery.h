/*
 * Who leads when no replica can be taken at its word: the controller chooses by the reports of the
 * logs. test/model/leaders.pml checks these rules. For plan.c.
 */
#pragma once

#include "meta/plan.h"
#include "meta/reports.h"

enum { RW_RECOVERY_WAITS = -2 }; /* for more reports */

/* A replica that has every committed record, as far as any report shows; RW_NO_BROKER; or
 * RW_RECOVERY_WAITS. */
int32_t rw_recovery_choose(const struct rw_plan *p);
/* Another replica may have committed records that the chosen one has lost: it has not reported, it
 * lost because it is unfit, or the chosen log cannot prove itself complete. Followers then keep a
 * copy of what they truncate. */
bool rw_recovery_is_in_doubt(const struct rw_plan *p, int32_t chosen);
/* This log has no record from after the last election that could not compare all replicas. */
bool rw_recovery_is_unconfirmed(const struct rw_plan *p, const rw_log_report *log);
/* The replica that loses least; RW_NO_BROKER; or RW_RECOVERY_WAITS. */
int32_t rw_recovery_choose_unclean(const struct rw_plan *p);
