/* YAML as a tree of texts, lists and maps. Aliases share their node, and `<<` is merged. */
#pragma once

#include "base/arena.h"
#include "base/code.h"

struct rw_yaml_item {
    struct rw_yaml_item *next;
    struct rw_str key; /* in a map */
    int line;
    const struct rw_yaml *value;
};

struct rw_yaml {
    enum { RW_YAML_NULL, RW_YAML_TEXT, RW_YAML_LIST, RW_YAML_MAP } kind;
    int line;
    struct rw_str text; /* with a NUL behind it; empty unless it is a text */
    struct rw_yaml_item *first, *last;
    size_t n;
};

/* Reads UTF-8, UTF-16 or Windows-1252 into a list of its documents. RW_E_INVAL names the line. */
RW_MUST int rw_yaml_read(struct rw_slice bytes, struct rw_arena *arena, struct rw_yaml *ret_list,
                         struct rw_err *ret_err);
/* NULL: the map has no such key. */
const struct rw_yaml *rw_yaml_get(const struct rw_yaml *map, struct rw_str key);
