/* JSON as programs get it wrong, made readable. Pure. */
#pragma once

#include "base/arena.h"
#include "base/slice.h"

struct rw_line_mended {
    struct rw_str json; /* in the arena; it may still be no JSON */
    int32_t used;       /* bytes of the text that it stands for */
    bool is_cut;        /* the text ended early: the unfinished member is left out */
};

/* Of the object that `text` begins with. Bare words such as NaN become strings, a missing value
 * null; nginx's \x22, unknown escapes and raw tabs are read. False: no memory, or too deep. */
bool rw_line_mend_json(struct rw_str text, struct rw_arena *arena, struct rw_line_mended *ret);
