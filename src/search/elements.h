/* The values that a field has inside JSON arrays: "tags" in {"tags":["a","b"]}, and "errors.code"
 * in {"errors":[{"code":7},{"code":9}]}. */
#pragma once

#include "search/record.h"

struct rw_elements {
    struct rw_search_record *record;
    bool (*visit)(struct rw_elements *e, struct rw_str value); /* true: stop */
    size_t visited;
};

/* Of a field's value; there are none unless it is an array. */
void rw_elements_of_value(struct rw_elements *e, struct rw_str value);
/* Of a dotted name that the record has no field for. */
void rw_elements_of_path(struct rw_elements *e, struct rw_str name);
/* As rw_search_record_get(); such a name has its values with commas between them. */
struct rw_str rw_elements_get(struct rw_search_record *r, struct rw_str name);
