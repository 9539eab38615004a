/* A topic's masks, compiled from its settings. Constant and shared between threads. */
#pragma once

#include "base/code.h"
#include "base/slice.h"

struct rw_masks;

/* `fields` has names with commas between them, `patterns` a regular expression on each line; either
 * may be empty. RW_E_INVAL with words, RW_E_NOMEM. */
RW_MUST int rw_masks_new(struct rw_str fields, struct rw_str patterns, struct rw_masks **ret_masks,
                         struct rw_err *ret_err);
/* For settings that are to be stored. Two that pass can be compiled together. */
RW_MUST int rw_masks_check(struct rw_str fields, struct rw_str patterns, struct rw_err *ret_err);
/* Counts one more user. */
struct rw_masks *rw_masks_hold(struct rw_masks *m);
/* The last user frees them. NULL is fine. */
void rw_masks_release(struct rw_masks *m);
