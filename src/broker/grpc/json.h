/* Between Protocol Buffers and their standard JSON, by a message's descriptor. Pure. */
#pragma once

#include "base/json.h"
#include "base/json_scan.h"
#include "broker/rpc/pb.h"

/* Adds the message that `value` stands for. Fields may have either of their names, and integers may
 * be in quotes. Unknown fields are refused. RW_E_INVAL with words in s->err; RW_E_NOMEM. */
RW_MUST int rw_grpc_from_json(const ProtobufCMessageDescriptor *d, const struct rw_json_scan *s,
                              const struct rw_json_value *value, struct rw_buf *out);
/* Writes all fields, also those at their defaults, except what can be absent and is. */
void rw_grpc_to_json(struct rw_json *j, const char *key, const ProtobufCMessage *message);
