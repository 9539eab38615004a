/* Masks and their masker for one test. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "mask/masker.h"

struct unit {
    struct rw_masks *masks;
    struct rw_masker masker;
};

static inline void unit_begin(struct unit *u, const char *fields, const char *patterns)
{
    struct rw_err err;
    if (rw_masks_new(rw_str(fields), rw_str(patterns), &u->masks, &err))
        fail_msg("%s", err.text);
    rw_masker_init(&u->masker, u->masks, false);
}

static inline void unit_end(struct unit *u)
{
    rw_masker_deinit(&u->masker);
    rw_masks_release(u->masks);
}
