/* Settings by Kafka's names, wherever they are kept: a listener's, a client's file, the logger's.
 */
#pragma once

#include <stddef.h>

/* Embedded as the first member. */
struct rw_settings {
    const char *(*get)(const struct rw_settings *s, const char *key); /* NULL: not set */
};

/* NULL also when it is empty. */
static inline const char *rw_setting(const struct rw_settings *s, const char *key)
{
    const char *value = s->get(s, key);
    return value && *value ? value : NULL;
}
