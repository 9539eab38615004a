/*
 * The extension module behind rollway.Log: include/rollway/log.h for Python's objects.
 *
 * The library is called without the GIL, between rw_py_enter() and rw_py_leave(). No Python code
 * runs there, so a signal handler or a finalizer that closes the log never waits for its own
 * thread. The module keeps no object in a global, so every subinterpreter can load it.
 *
 * A function that returns NULL or false has raised an exception.
 */
#pragma once

/* The stable ABI of 3.9 serves all later versions. Free-threaded builds do not have it. */
#include <pyconfig.h>
#ifndef Py_GIL_DISABLED
#define Py_LIMITED_API 0x03090000
#endif
#include <Python.h>

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include "rollway/log.h"

/* ---- handle.c ---- */

struct rw_py_handle {
    pthread_rwlock_t lock;   /* calls share it, and closing takes it alone; never with the GIL */
    struct rollway_log *log; /* with `lock`; NULL when closed */
    atomic_bool is_closing;  /* turns new calls away, so that closing gets its turn */
    atomic_uint forks;       /* tells the process that opened the log from its children */
    /* With these, a child opens a shared log again. */
    PyObject *directory;
    struct rollway_log_options options;
    PyObject *make_error, *record_class, *mapping_class;
};

struct rw_py_call {
    struct rw_py_handle *handle;
    struct rollway_log *log;
    PyThreadState *thread;
};

PyObject *rw_py_open(PyObject *module, PyObject *args);
PyObject *rw_py_close(PyObject *module, PyObject *capsule);
/* A converter for "O&": from the capsule that rw_py_open() returned. */
int rw_py_to_handle(PyObject *capsule, struct rw_py_handle **ret_handle);
bool rw_py_is_inherited(const struct rw_py_handle *handle);
/* Gives up the GIL, and keeps the log open. */
bool rw_py_enter(struct rw_py_handle *handle, struct rw_py_call *ret_call);
/* Takes the GIL back. A negative `code` is raised as rollway.Error. */
bool rw_py_leave(const struct rw_py_call *call, int code);

/* ---- arguments.c: converters for "O&"; options come as a dict ---- */

int rw_py_to_int64(PyObject *object, int64_t *ret_number);
int rw_py_to_log_options(PyObject *given, struct rollway_log_options *options);
int rw_py_to_compact_options(PyObject *given, struct rollway_compact_options *options);

/* ---- append.c ---- */

PyObject *rw_py_append(PyObject *module, PyObject *args);
PyObject *rw_py_extend(PyObject *module, PyObject *args);

/* ---- cursor.c ---- */

PyObject *rw_py_cursor_new(PyObject *module, PyObject *args);
PyObject *rw_py_cursor_next(PyObject *module, PyObject *capsule);
PyObject *rw_py_cursor_wait(PyObject *module, PyObject *args);
PyObject *rw_py_cursor_offset(PyObject *module, PyObject *capsule);

/* Py_RETURN_NONE of newer headers counts no reference, which Pythons before 3.12 need. */
static inline PyObject *rw_py_none(void)
{
    Py_INCREF(Py_None);
    return Py_None;
}
