/*
 * Maintenance (maintenance.h) under a controller that does not know it. Such a controller elects by
 * the order of a partition's replicas, so the broker goes to the end of each list that it heads.
 * That copies nothing, and a preferred election never leaves a partition without a leader.
 *
 * The old order is not stored. A mark on the broker says that it is owed first places, and after
 * its maintenance it gets its share of them by the rules of layout.h.
 */
#pragma once

#include "meta/image.h"
#include "meta/orders.h"

/* Cheap. False: rw_demotion_decide() would order nothing. */
bool rw_demotion_is_at_work(const struct rw_meta *meta, bool controller_knows);
/* The next step; it is asked again until it orders nothing. */
void rw_demotion_decide(const struct rw_meta *meta, bool controller_knows, struct rw_orders *o);
