/* Keys that DescribeConfigs returns only when the request names them, even if they are set. */
#pragma once

#include "base/slice.h"

/* AlterConfigs keeps such a key when the request omits it, because tools send back what
 * DescribeConfigs has returned. resource_type: as in these requests. */
bool rw_config_is_hidden(int8_t resource_type, struct rw_str name);
