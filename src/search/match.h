/* A filter, compiled. One for each thread. */
#pragma once

#include <stdatomic.h>
#include "search/query.h"

struct rw_matcher;

enum rw_verdict { RW_VERDICT_NO, RW_VERDICT_MAYBE, RW_VERDICT_YES };

/* Keeps the filter. RW_E_INVAL: a bad regular expression or comparison, or a subquery that is not
 * resolved. */
RW_MUST int rw_matcher_new(const struct rw_filter *filter, struct rw_matcher **ret_matcher,
                           struct rw_err *ret_err);
/* For another thread, without compiling again. `m` has to outlive the copy. *stop makes regular
 * expressions give up. */
RW_MUST int rw_matcher_copy(const struct rw_matcher *m, const atomic_bool *stop,
                            struct rw_matcher **ret_matcher, struct rw_err *ret_err);
size_t rw_matcher_bytes(const struct rw_matcher *m);
void rw_matcher_free(struct rw_matcher *m); /* NULL is fine */
/* Its tree: the filter that it tests, its first operand, and its parent's next one. */
const struct rw_filter *rw_matcher_filter(const struct rw_matcher *m);
const struct rw_matcher *rw_matcher_child(const struct rw_matcher *m);
const struct rw_matcher *rw_matcher_next(const struct rw_matcher *m);
/* For all the records that r stands for. With RW_SAME_RECORD, "maybe" means that a regular
 * expression was too much work. */
enum rw_verdict rw_matcher_test(const struct rw_matcher *m, struct rw_search_record *r,
                                enum rw_search_extent extent);
