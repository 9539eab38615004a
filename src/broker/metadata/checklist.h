/*
 * Compares a node's settings with docs/operations/production.md, for `rollway cluster health`.
 * The files of `rollway secure --production` pass. A cluster with fewer than three brokers, or
 * entirely on loopback addresses, is taken for a development cluster and is not checked.
 */
#pragma once

#include "config/config.h"
#include "meta/image.h"

/* Appends one sentence, or nothing. `file` is without the cluster's stored settings; `image` may be
 * NULL. Out of memory: warning->failed. */
void rw_checklist_print(const struct rw_config *file, const struct rw_meta *image,
                        struct rw_buf *warning);
