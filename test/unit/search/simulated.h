/* The rig of a unit test, on a simulated disk. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include "rig.h"
#include "sim/env.h"

#define DIR "/logs-0"

static struct rw_sim_env sim;
static struct search_rig rig;

static inline int open_rig(void **state)
{
    (void)state;
    rw_sim_env_init(&sim, 1, NULL);
    search_rig_open(&rig, &sim.env, DIR);
    return 0;
}

static inline int close_rig(void **state)
{
    (void)state;
    search_rig_close(&rig);
    rw_sim_env_deinit(&sim);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_rig, close_rig)

static inline const char *answer(const char *query)
{
    if (search_rig_search(&rig, rw_str(query)) != RW_OK)
        fail_msg("%s fails", query);
    return rw_buf_cstr(&rig.answer);
}
