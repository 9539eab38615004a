/* A topic that validates schemas takes null keys and values. So a dead letter that it refuses goes
 * there with both in headers, and neither holds up its queue nor is lost. */
#pragma once

#include "broker/partition/recompress.h"

/* Replaces the batch. `refused` ascends. RW_E_NOMEM. */
RW_MUST int rw_share_wrap_refused_letters(struct rw_buf *batch,
                                          const struct rw_refused_record *refused, int32_t n);
