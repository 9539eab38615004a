/* Carries out a plan's steps. */
#pragma once

#include "cli/declared/fetch.h"
#include "cli/declared/plan.h"

/* The step is no conflict. An exit code, after printing a failure. */
int rw_step_take(struct rw_declared_cluster *c, const struct rw_step *s, struct rw_arena *arena);
