/* The steps that take a cluster from what it has to what the files declare. No I/O. */
#pragma once

#include "cli/declared/items.h"

enum rw_step_action {
    RW_STEP_CREATE,
    RW_STEP_CHANGE,
    RW_STEP_DELETE,
    RW_STEP_CONFLICT /* a difference that apply does not resolve */
};

struct rw_difference {
    struct rw_str name, was, is; /* null: the value is absent */
};

struct rw_step {
    enum rw_step_action action;
    const struct rw_item *item;        /* the declared one, or the cluster's if it is deleted */
    const struct rw_item *was;         /* NULL: it is created */
    struct rw_difference *differences; /* of the values */
    size_t n_differences;
    bool adds_partitions;
    const char *conflict; /* with its remedy */
};

struct rw_apply_plan {
    struct rw_step *steps; /* deletions last */
    size_t n, n_conflicts;
    size_t n_removals; /* items and values that would be deleted */
};

/* Both lists are sorted. Only an item that matches `prune` is deleted, or loses values. */
struct rw_apply_plan rw_apply_plan_make(const struct rw_items *declared,
                                        const struct rw_items *current, struct rw_patterns prune);
