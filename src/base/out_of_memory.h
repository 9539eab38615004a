/*
 * A process may choose to end when an allocation fails, as every command but the server does. Then
 * the functions of mem.h, buffers, maps and arenas without a limit never fail, not even for a size
 * that overflows. These still need their checks: an arena with a limit, the copy of a null string,
 * and whatever another library allocates.
 */
#pragma once

#include "base/assert.h"
#include "base/code.h"

/* Before threads start. The thread whose allocation fails calls end(), which must neither allocate
 * nor return. NULL, the default: allocations return NULL. */
void rw_on_out_of_memory(void (*end)(void));

/* For allocators: ends the process if it has chosen that, and otherwise returns NULL. */
void *rw_out_of_memory(void);

/* In such a process, takes the result of a function that fails only when an allocation does. */
static inline void rw_assert_allocated(int rc)
{
    RW_ASSERT(rc == RW_OK);
}
