/* Numbers and hashes may begin as the name of a schema does. Only a registry can tell them apart.
 */
#pragma once

#include "base/slice.h"

struct rw_framed;

/* All zero: no key has a schema. */
struct rw_key_judge {
    /* For a key with that prefix. 1, 0, or RW_E_OFFLINE: the schemas are not loaded. Any thread. */
    int (*has_schema)(const struct rw_key_judge *j, const struct rw_framed *key);
    void *registry;
    struct rw_str topic;
};
