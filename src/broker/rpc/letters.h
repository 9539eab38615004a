/* Dead letters in the messages of Read and Consume. batch/letter.h decides what they mean. */
#pragma once

#include "broker/rpc/call.h"
#include "broker/rpc/records.h"

/* Adds the field dead_letter if the message Record is one. `scratch` is kept between calls. Any
 * thread may call it. A lack of memory marks `out` as failed. */
void rw_rpc_put_dead_letter(struct rw_buf *out, struct rw_slice record,
                            struct rw_rpc_record *scratch);
/* Adds the field replays for each record of a page of that topic. */
void rw_rpc_put_replays(struct rw_rpc_call *call, const char *topic, struct rw_slice page,
                        struct rw_buf *out);
