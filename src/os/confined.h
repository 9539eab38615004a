/* Programs that filter their own system calls (seccomp(2)), by a list that was made without us. */
#pragma once

#include <stdbool.h>

/* The calling thread has more filters than the program was started with. Those of a container or a
 * service manager do not count: they are made for any program. False where /proc is missing.
 * Signal-safe; leaves errno alone. */
bool rw_os_is_confined(void);
