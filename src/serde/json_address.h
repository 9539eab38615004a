/* The addresses in JSON Schema's $id and $ref. They are only compared, never fetched. */
#pragma once

#include "serde/tree.h"

/* `relative` as seen from `base` (RFC 3986, section 5.2); neither has a fragment. Null: no memory.
 */
struct rw_str rw_json_address_resolve(struct rw_arena *arena, struct rw_str base,
                                      struct rw_str relative);
/* Takes the first step off a JSON pointer in a fragment (RFC 6901), which has lost its first slash.
 * RW_E_NOT_FOUND, RW_E_NOMEM. */
RW_MUST int rw_json_address_step(struct rw_str *pointer, const struct rw_tree **at);
