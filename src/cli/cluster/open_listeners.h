/* Which of a broker's listeners let in whoever reaches them, going by its settings. */
#pragma once

#include "base/buf.h"
#include "wire/messages.h"

/* Appends them as NAME://HOST:PORT with commas. Those on a loopback address do not count. */
void rw_open_listeners(const struct rw_describe_configs_response_resource *settings,
                       struct rw_buf *out);
