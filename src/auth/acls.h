/*
 * A cluster's ACLs, arranged for the question "who may do what with this name?". Those of one
 * resource pattern lie together, sorted by principal. Not thread-safe.
 */
#pragma once

#include "auth/acl.h"
#include "base/arena.h"
#include "base/map.h"
#include "base/uuid.h"

struct rw_acl_entry {
    struct rw_acl acl; /* its strings follow the entry */
    struct rw_uuid id;
    struct rw_acl_hosts hosts;
};

/* The entries with the same kind of resource, pattern and name; never none. */
struct rw_acl_list {
    size_t n, cap;
    struct rw_acl_entry **entries; /* by rw_acl_compare() */
};

/* How many prefixes have this length: only such beginnings of a name are looked up. */
struct rw_acl_length {
    int32_t length;
    size_t n_lists;
};

/* All zero is an empty set. */
struct rw_acls {
    struct rw_map by_id, lists;
    struct rw_acl_length *lengths; /* ascending */
    size_t n_lengths, cap_lengths;
};

void rw_acls_deinit(struct rw_acls *set);
/* Copies it. An id that is there changes nothing. RW_E_NOMEM, and the set is as it was. */
RW_MUST int rw_acls_add(struct rw_acls *set, struct rw_uuid id, const struct rw_acl *acl);
void rw_acls_remove(struct rw_acls *set, struct rw_uuid id);

/* NULL: there is none. */
const struct rw_acl_list *rw_acls_of(const struct rw_acls *set, int resource, int pattern,
                                     struct rw_str name);
bool rw_acls_has(const struct rw_acls *set, const struct rw_acl *acl);
/* Those that pass the filter, in order, in the arena. NULL: no memory. */
const struct rw_acl_entry **rw_acls_select(const struct rw_acls *set, const struct rw_acl *filter,
                                           struct rw_arena *arena, size_t *ret_n);
