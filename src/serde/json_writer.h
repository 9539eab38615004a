/*
 * What a writer may write at one place, while two JSON Schemas are compared: the *parts*, rules
 * that all hold there. They are closed under $ref and allOf. An anyOf or oneOf is *open* until one
 * of its branches has become a part. Equal writers are one object, so that pairs can be remembered.
 *
 * When the comparison has been given up, these functions return a writer without parts.
 */
#pragma once

#include "serde/json_schema.h"

struct rw_json_comparison {
    struct rw_comparison c; /* first: callbacks get this */
    struct rw_map writers;
    struct rw_json_work work;
};

struct rw_json_writer {
    unsigned types; /* bits */
    uint32_t n;
    const struct rw_rules_of *open; /* the first; NULL */
    const struct rw_json_rule *parts[];
};

extern const struct rw_json_writer rw_json_any_writer;

/* One more rule holds, unless it is NULL. */
const struct rw_json_writer *rw_json_writer_and(struct rw_json_comparison *j,
                                                const struct rw_json_writer *w,
                                                const struct rw_json_rule *r);
const struct rw_json_writer *rw_json_writer_of_type(struct rw_json_comparison *j,
                                                    const struct rw_json_writer *w,
                                                    enum rw_rule_type type);

/* The rules that may apply to the same value as `r`, by number; NULL ends. */
const struct rw_json_rule *rw_json_rule_beside(const struct rw_json_rule *r, uint32_t i);

/* An item of an array or a property; with a null name, one that no rule names or matches. */
struct rw_json_slot {
    bool is_item;
    uint32_t index;
    struct rw_str name;
};

/* The rules that `r` itself has for the slot, one by one: begin with *at = 0; NULL ends. */
const struct rw_json_rule *rw_json_slot_next(struct rw_json_comparison *j,
                                             const struct rw_json_rule *r, struct rw_json_slot slot,
                                             uint32_t *at);
/* Its rule "unevaluated...", unless another may apply to the slot; NULL. */
const struct rw_json_rule *rw_json_slot_unevaluated(struct rw_json_comparison *j,
                                                    const struct rw_json_rule *r,
                                                    struct rw_json_slot slot);
/* What is written into that slot. */
const struct rw_json_writer *rw_json_writer_in(struct rw_json_comparison *j,
                                               const struct rw_json_writer *w,
                                               struct rw_json_slot slot);
/* Whether a result of json_pattern.h or rw_rule_check() is a verdict. If not, it gives up. */
bool rw_json_comparison_takes(struct rw_json_comparison *j, int rc);
