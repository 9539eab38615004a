/* Where the value of a field lies, in the forms that programs write. */
#pragma once

#include "mask/spans.h"

/* Set `text`, and zero the rest. */
struct rw_value_finder {
    struct rw_str text;
    int32_t counted, brackets; /* so many are open before that offset */
    int64_t walked;            /* bytes around the last name that were searched for its value */
};

/* `name` is a part of the text, behind those of earlier calls. Empty: it names no value here. */
struct rw_span rw_value_of(struct rw_value_finder *f, struct rw_str name);
