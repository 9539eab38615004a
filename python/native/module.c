/* The module's table of functions, and those that pass only numbers and names to the library and
 * back. */
#include "native.h"

static bool enter(PyObject *capsule, struct rw_py_call *ret_call)
{
    struct rw_py_handle *handle;
    return rw_py_to_handle(capsule, &handle) && rw_py_enter(handle, ret_call);
}

static PyObject *leave_with(const struct rw_py_call *call, int code, int64_t result)
{
    return rw_py_leave(call, code) ? PyLong_FromLongLong(result) : NULL;
}

static PyObject *log_start_offset(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    if (!enter(capsule, &call))
        return NULL;
    return leave_with(&call, ROLLWAY_OK, rollway_log_start_offset(call.log));
}

static PyObject *log_end_offset(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    if (!enter(capsule, &call))
        return NULL;
    return leave_with(&call, ROLLWAY_OK, rollway_log_end_offset(call.log));
}

static PyObject *log_durable_offset(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    if (!enter(capsule, &call))
        return NULL;
    return leave_with(&call, ROLLWAY_OK, rollway_log_durable_offset(call.log));
}

static PyObject *log_size(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    if (!enter(capsule, &call))
        return NULL;
    return leave_with(&call, ROLLWAY_OK, (int64_t)rollway_log_size(call.log));
}

static PyObject *log_cut_bytes(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    if (!enter(capsule, &call))
        return NULL;
    return leave_with(&call, ROLLWAY_OK, (int64_t)rollway_log_cut_bytes(call.log));
}

static PyObject *log_find_time(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    int64_t timestamp_ms, offset = 0;
    PyObject *capsule;
    if (!PyArg_ParseTuple(args, "OO&", &capsule, rw_py_to_int64, &timestamp_ms) ||
        !enter(capsule, &call))
        return NULL;
    const int code = rollway_log_find_time(call.log, timestamp_ms, &offset);
    if (code == ROLLWAY_E_NOT_FOUND)
        return rw_py_leave(&call, ROLLWAY_OK) ? rw_py_none() : NULL;
    return leave_with(&call, code, offset);
}

static PyObject *log_find_intact(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    int64_t offset;
    PyObject *capsule;
    if (!PyArg_ParseTuple(args, "OO&", &capsule, rw_py_to_int64, &offset) || !enter(capsule, &call))
        return NULL;
    const int code = rollway_log_find_intact(call.log, offset, &offset);
    return leave_with(&call, code, offset);
}

static PyObject *log_refresh(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    if (!enter(capsule, &call))
        return NULL;
    return rw_py_leave(&call, rollway_log_refresh(call.log)) ? rw_py_none() : NULL;
}

static PyObject *log_commit(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    const char *reader;
    int64_t offset;
    PyObject *capsule;
    if (!PyArg_ParseTuple(args, "OsO&", &capsule, &reader, rw_py_to_int64, &offset) ||
        !enter(capsule, &call))
        return NULL;
    return rw_py_leave(&call, rollway_log_commit(call.log, reader, offset)) ? rw_py_none() : NULL;
}

static PyObject *log_committed(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    const char *reader;
    int64_t offset = 0;
    PyObject *capsule;
    if (!PyArg_ParseTuple(args, "Os", &capsule, &reader) || !enter(capsule, &call))
        return NULL;
    const int code = rollway_log_committed(call.log, reader, &offset);
    if (code == ROLLWAY_E_NOT_FOUND)
        return rw_py_leave(&call, ROLLWAY_OK) ? rw_py_none() : NULL;
    return leave_with(&call, code, offset);
}

static PyObject *log_forget(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    const char *reader;
    PyObject *capsule;
    if (!PyArg_ParseTuple(args, "Os", &capsule, &reader) || !enter(capsule, &call))
        return NULL;
    return rw_py_leave(&call, rollway_log_forget(call.log, reader)) ? rw_py_none() : NULL;
}

static PyObject *log_flush(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    if (!enter(capsule, &call))
        return NULL;
    return rw_py_leave(&call, rollway_log_flush(call.log)) ? rw_py_none() : NULL;
}

static PyObject *log_truncate(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    int64_t offset;
    PyObject *capsule;
    if (!PyArg_ParseTuple(args, "OO&", &capsule, rw_py_to_int64, &offset) || !enter(capsule, &call))
        return NULL;
    return rw_py_leave(&call, rollway_log_truncate(call.log, offset)) ? rw_py_none() : NULL;
}

static PyObject *log_trim(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    int64_t offset;
    PyObject *capsule;
    if (!PyArg_ParseTuple(args, "OO&", &capsule, rw_py_to_int64, &offset) || !enter(capsule, &call))
        return NULL;
    return rw_py_leave(&call, rollway_log_trim(call.log, offset)) ? rw_py_none() : NULL;
}

static PyObject *log_retain(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    int segments = 0;
    if (!enter(capsule, &call))
        return NULL;
    const int code = rollway_log_retain(call.log, &segments);
    return leave_with(&call, code, segments);
}

static PyObject *log_compact(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    struct rollway_compact_options options;
    int64_t bytes_freed = 0;
    PyObject *capsule;
    if (!PyArg_ParseTuple(args, "OO&", &capsule, rw_py_to_compact_options, &options) ||
        !enter(capsule, &call))
        return NULL;
    const int code = rollway_log_compact(call.log, &options, &bytes_freed);
    return leave_with(&call, code, bytes_freed);
}

static PyObject *log_verify(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    struct rollway_verify_result found;
    if (!enter(capsule, &call) || !rw_py_leave(&call, rollway_log_verify(call.log, &found)))
        return NULL;
    return Py_BuildValue("{sKsKsKsKsLsKsK}", "batches", found.batches, "records", found.records,
                         "bytes", found.bytes, "bad_batches", found.bad_batches, "first_bad_offset",
                         found.first_bad_offset, "bad_index_entries", found.bad_index_entries,
                         "checksum", found.checksum);
}

/* python/rollway/_native.pyi has their signatures. */
static PyMethodDef functions[] = {
    {"open", rw_py_open, METH_VARARGS, NULL},
    {"close", rw_py_close, METH_O, NULL},
    {"append", rw_py_append, METH_VARARGS, NULL},
    {"extend", rw_py_extend, METH_VARARGS, NULL},
    {"cursor_new", rw_py_cursor_new, METH_VARARGS, NULL},
    {"cursor_next", rw_py_cursor_next, METH_O, NULL},
    {"cursor_wait", rw_py_cursor_wait, METH_VARARGS, NULL},
    {"cursor_offset", rw_py_cursor_offset, METH_O, NULL},
    {"start_offset", log_start_offset, METH_O, NULL},
    {"end_offset", log_end_offset, METH_O, NULL},
    {"durable_offset", log_durable_offset, METH_O, NULL},
    {"size", log_size, METH_O, NULL},
    {"cut_bytes", log_cut_bytes, METH_O, NULL},
    {"find_time", log_find_time, METH_VARARGS, NULL},
    {"find_intact", log_find_intact, METH_VARARGS, NULL},
    {"refresh", log_refresh, METH_O, NULL},
    {"commit", log_commit, METH_VARARGS, NULL},
    {"committed", log_committed, METH_VARARGS, NULL},
    {"forget", log_forget, METH_VARARGS, NULL},
    {"flush", log_flush, METH_O, NULL},
    {"truncate", log_truncate, METH_VARARGS, NULL},
    {"trim", log_trim, METH_VARARGS, NULL},
    {"retain", log_retain, METH_O, NULL},
    {"compact", log_compact, METH_VARARGS, NULL},
    {"verify", log_verify, METH_O, NULL},
    {0},
};

/* These are in the stable ABI since 3.12. Older versions reject the slot, and get the rest. */
#define SLOT_MULTIPLE_INTERPRETERS    3
#define PER_INTERPRETER_GIL_SUPPORTED ((void *)2)
#define PYTHON_3_12                   0x030c0000

static PyModuleDef_Slot slots[] = {
    {SLOT_MULTIPLE_INTERPRETERS, PER_INTERPRETER_GIL_SUPPORTED},
#ifdef Py_GIL_DISABLED
    {Py_mod_gil, Py_MOD_GIL_NOT_USED},
#endif
    {0},
};

PyMODINIT_FUNC PyInit__native(void);

PyMODINIT_FUNC PyInit__native(void)
{
    static PyModuleDef definition = {PyModuleDef_HEAD_INIT, .m_name = "rollway._native",
                                     .m_methods = functions, .m_slots = slots};
    static PyModuleDef before_3_12 = {PyModuleDef_HEAD_INIT, .m_name = "rollway._native",
                                      .m_methods = functions, .m_slots = slots + 1};
    const long version = PyLong_AsLong(PySys_GetObject("hexversion"));
    if (version < 0)
        return NULL;
    return PyModuleDef_Init(version >= PYTHON_3_12 ? &definition : &before_3_12);
}
