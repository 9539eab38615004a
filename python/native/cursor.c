/*
 * Reads records as Python's objects. Each cursor belongs to one generator of Log.read(), which
 * Python lets only one thread run at a time. Closing the log leaves the cursor's memory alone, so a
 * record can be copied from there after the call.
 */
#include "native.h"

#define CAPSULE_NAME "rollway.cursor"

struct reader {
    PyObject *owner; /* the capsule of `handle` */
    struct rw_py_handle *handle;
    struct rollway_cursor *cursor;
    unsigned forks; /* of the handle, when the cursor was made */
};

static bool is_inherited(const struct reader *reader)
{
    return rw_py_is_inherited(reader->handle) || reader->forks != reader->handle->forks;
}

static bool enter(const struct reader *reader, struct rw_py_call *ret_call)
{
    if (!is_inherited(reader))
        return rw_py_enter(reader->handle, ret_call);
    PyErr_SetString(PyExc_ValueError, "the iterator belongs to the process that started it");
    return false;
}

static void free_reader(PyObject *capsule)
{
    struct reader *reader = PyCapsule_GetPointer(capsule, CAPSULE_NAME);
    /* At the fork, a thread of the parent may have been changing the cursor. */
    if (!is_inherited(reader))
        rollway_cursor_free(reader->cursor);
    Py_DECREF(reader->owner);
    PyMem_Free(reader);
}

static bool start_reader(struct reader *reader, int64_t offset)
{
    struct rw_py_call call;
    if (!rw_py_enter(reader->handle, &call))
        return false;
    reader->forks = reader->handle->forks;
    return rw_py_leave(&call, rollway_cursor_new(call.log, offset, &reader->cursor));
}

PyObject *rw_py_cursor_new(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *owner;
    struct rw_py_handle *handle;
    int64_t offset;
    if (!PyArg_ParseTuple(args, "OO&", &owner, rw_py_to_int64, &offset) ||
        !rw_py_to_handle(owner, &handle))
        return NULL;
    struct reader *reader = PyMem_Malloc(sizeof(*reader));
    PyObject *capsule = reader ? PyCapsule_New(reader, CAPSULE_NAME, free_reader) : NULL;
    if (!capsule) {
        PyMem_Free(reader);
        return PyErr_NoMemory();
    }
    Py_INCREF(owner);
    *reader = (struct reader){.owner = owner, .handle = handle};
    if (!start_reader(reader, offset))
        Py_CLEAR(capsule);
    return capsule;
}

/* `take_item` may be the NULL of a failed call. */
static bool put(PyObject *tuple, size_t index, PyObject *take_item)
{
    return take_item && PyTuple_SetItem(tuple, (Py_ssize_t)index, take_item) == 0;
}

static PyObject *copy_bytes(const void *bytes, size_t size)
{
    return bytes ? PyBytes_FromStringAndSize(bytes, (Py_ssize_t)size) : rw_py_none();
}

static PyObject *copy_header(const struct rollway_header *header)
{
    PyObject *pair = PyTuple_New(2);
    if (pair &&
        put(pair, 0, PyUnicode_DecodeUTF8(header->key, (Py_ssize_t)header->key_size, "replace")) &&
        put(pair, 1, copy_bytes(header->value, header->value_size)))
        return pair;
    Py_XDECREF(pair);
    return NULL;
}

static PyObject *copy_headers(const struct rollway_record *record)
{
    PyObject *headers = PyTuple_New((Py_ssize_t)record->headers_count);
    for (size_t i = 0; headers && i < record->headers_count; i++)
        if (!put(headers, i, copy_header(&record->headers[i])))
            Py_CLEAR(headers);
    return headers;
}

static PyObject *copy_fields(const struct rollway_record *record)
{
    PyObject *fields = PyTuple_New(5);
    if (fields && put(fields, 0, copy_bytes(record->value, record->value_size)) &&
        put(fields, 1, copy_bytes(record->key, record->key_size)) &&
        put(fields, 2, copy_headers(record)) &&
        put(fields, 3, PyLong_FromLongLong(record->timestamp_ms)) &&
        put(fields, 4, PyLong_FromLongLong(record->offset)))
        return fields;
    Py_XDECREF(fields);
    return NULL;
}

/* Python 3.9 tells the slots only of classes that are made at run time, so one is made to ask. */
static newfunc find_tuple_new(void)
{
    PyObject *subclass =
        PyObject_CallFunction((PyObject *)&PyType_Type, "s(O){}", "subclass", &PyTuple_Type);
    const newfunc found =
        subclass ? (newfunc)PyType_GetSlot((PyTypeObject *)subclass, Py_tp_new) : NULL;
    Py_XDECREF(subclass);
    return found;
}

/* This is tuple.__new__(Record, fields). Record's own constructor is slow, being Python code, and
 * filling an instance by hand would miss the cached hash of newer Pythons. */
static PyObject *copy_record(const struct reader *reader, const struct rollway_record *record)
{
    static _Atomic newfunc tuple_new;
    if (!tuple_new)
        tuple_new = find_tuple_new();
    PyObject *args = tuple_new ? PyTuple_New(1) : NULL, *copy = NULL;
    if (args && put(args, 0, copy_fields(record)))
        copy = tuple_new((PyTypeObject *)reader->handle->record_class, args, NULL);
    Py_XDECREF(args);
    return copy;
}

PyObject *rw_py_cursor_next(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_call call;
    struct rollway_record record;
    const struct reader *reader = PyCapsule_GetPointer(capsule, CAPSULE_NAME);
    if (!reader || !enter(reader, &call))
        return NULL;
    const int found = rollway_cursor_next(reader->cursor, &record);
    if (!rw_py_leave(&call, found))
        return NULL;
    return found ? copy_record(reader, &record) : rw_py_none();
}

PyObject *rw_py_cursor_wait(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_call call;
    PyObject *capsule;
    int timeout_ms;
    if (!PyArg_ParseTuple(args, "Oi", &capsule, &timeout_ms))
        return NULL;
    const struct reader *reader = PyCapsule_GetPointer(capsule, CAPSULE_NAME);
    if (!reader || !enter(reader, &call))
        return NULL;
    return rw_py_leave(&call, rollway_cursor_wait(reader->cursor, timeout_ms)) ? rw_py_none()
                                                                               : NULL;
}

PyObject *rw_py_cursor_offset(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    const struct reader *reader = PyCapsule_GetPointer(capsule, CAPSULE_NAME);
    return reader ? PyLong_FromLongLong(rollway_cursor_offset(reader->cursor)) : NULL;
}
