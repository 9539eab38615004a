/* Whether a broker that serves is in step with its cluster. On shard 0, but for the last two. */
#pragma once

#include "base/buf.h"
#include "broker/shard.h"

/* When the shard has its routes. Sets broker->standing, in a cluster. RW_E_NOMEM. */
RW_MUST int rw_standing_start(struct rw_shard *zero);
/* Before the link stops. Also when the start was not made. */
void rw_standing_stop(struct rw_shard *zero);
void rw_standing_free(struct rw_broker *b);

/* One line of words for each reason to send clients elsewhere. */
void rw_standing_unready(const struct rw_shard *zero, struct rw_buf *reasons);
/* RW_OK: the image names the leaders of now. RW_E_AGAIN: that is in doubt, as for a moment after a
 * controller has died. RW_E_OFFLINE: this broker is cut off. */
RW_MUST int rw_standing_check_image(const struct rw_shard *s, struct rw_err *ret_err);
/* The process has just stood still for long enough to be replaced, and may not know of that yet. */
bool rw_standing_is_waking(const struct rw_shard *s);
