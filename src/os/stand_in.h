/* Functions that stand in for those of a library, and load the library when first called. */
#pragma once

#include <dlfcn.h>
#include <stdatomic.h>
#include <stddef.h>

struct rw_library {
    const char *name;
    _Atomic(void *) handle;
};

/* `found` remembers the result. NULL: there is no such library. */
static inline void *rw_library_find(struct rw_library *l, const char *name, _Atomic(void *) *found)
{
    void *f = atomic_load_explicit(found, memory_order_acquire);
    if (f)
        return f;
    void *handle = atomic_load(&l->handle);
    if (!handle) {
        handle = dlopen(l->name, RTLD_NOW | RTLD_LOCAL);
        atomic_store(&l->handle, handle);
    }
    f = handle ? dlsym(handle, name) : NULL;
    atomic_store_explicit(found, f, memory_order_release);
    return f;
}

/* Defines `name`. `without`: its result when there is no library. */
#define CALL(library, without, type, name, parameters, arguments)                                  \
    type name parameters                                                                           \
    {                                                                                              \
        static _Atomic(void *) found;                                                              \
        __typeof__(&(name)) f = (__typeof__(&(name)))rw_library_find(&(library), #name, &found);   \
        return f ? f arguments : (without);                                                        \
    }
