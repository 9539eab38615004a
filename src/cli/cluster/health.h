/* What is wrong with a cluster, found out with Kafka's requests alone. */
#pragma once

#include "cli/connect.h"
#include "health/judge.h"

/* Fails only if no broker answers. is_between_restarts: see health/facts.h. */
RW_MUST int rw_health_examine(struct rw_cli_client *c, struct rw_arena *arena,
                              bool is_between_restarts, struct rw_health *ret_health);
/* For people. (cmd_health.c) */
void rw_health_print(struct rw_buf *out, const struct rw_health *h);
