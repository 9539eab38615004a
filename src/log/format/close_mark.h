/* The library's mark of a clean close. */
#pragma once

#include "env/env.h"

#define RW_CLOSE_MARK_NAME ".rollway-clean"

struct rw_close_mark {
    int64_t end;
    uint64_t bytes; /* of all segments */
};

/* RW_E_NOT_FOUND, RW_E_CORRUPT, or a failed read. */
RW_MUST int rw_close_mark_load(const struct rw_env *env, const char *dir,
                               struct rw_close_mark *ret_mark);
