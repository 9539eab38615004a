/*
 * JSON as a tree, for schemas and for records that are checked or encoded. Numbers stay the text
 * they are. Of members with one name, the last value counts, in the place of the first.
 */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/json_scan.h"

struct rw_tree {
    enum rw_json_kind kind;
    uint32_t n;         /* members or elements */
    struct rw_str name; /* as a member; else null */
    struct rw_str text; /* what a string says; the spelling of a number, true, false or null */
    struct rw_tree *items;
    const struct rw_tree **by_name; /* an object's items, sorted */
};

enum rw_tree_dialect { RW_TREE_STRICT, RW_TREE_WITH_COMMENTS };

/* The tree lies in the arena, and points into the text. RW_E_INVAL, also for more than
 * RW_SCHEMA_DEPTH_MAX levels and for what is not UTF-8; RW_E_NOMEM. */
RW_MUST int rw_tree_parse(struct rw_arena *arena, struct rw_str text, enum rw_tree_dialect dialect,
                          const struct rw_tree **ret_tree, struct rw_err *ret_err);

/* NULL if there is no such member, or `object` is NULL or no object. */
const struct rw_tree *rw_tree_find(const struct rw_tree *object, struct rw_str name);

static inline const struct rw_tree *rw_tree_get(const struct rw_tree *object, const char *name)
{
    return rw_tree_find(object, rw_str(name));
}

static inline bool rw_tree_is(const struct rw_tree *t, enum rw_json_kind kind)
{
    return t && t->kind == kind;
}

static inline bool rw_tree_is_true(const struct rw_tree *t)
{
    return t && t->kind == RW_JSON_BOOL && rw_str_is(t->text, "true");
}

/* Null unless that member is a string. */
struct rw_str rw_tree_string(const struct rw_tree *object, const char *name);
/* "a string", "an object" */
const char *rw_tree_kind_text(const struct rw_tree *t);

/* Without blanks. */
void rw_tree_print(const struct rw_tree *t, bool sorted, struct rw_buf *out);
/* A total order, in which 1.0 equals 1 and the order of members does not count. */
int rw_tree_compare(const struct rw_tree *a, const struct rw_tree *b);
/* The same for qsort() on pointers. */
int rw_tree_order(const void *a, const void *b);
