/* Converts Python's numbers and keyword arguments to the library's integers and options. */
#include "native.h"

/* A field of a struct of options: an int or an int64_t. A table ends with one without a name. */
struct option {
    const char *name;
    size_t at, size;
};

#define FIELD(type, name) #name, offsetof(type, name), sizeof((type){0}.name)
#define OF_LOG(name)      FIELD(struct rollway_log_options, name)
#define OF_COMPACT(name)  FIELD(struct rollway_compact_options, name)

static const struct option log_options[] = {
    {OF_LOG(read_only)},
    {OF_LOG(must_exist)},
    {OF_LOG(durability)},
    {OF_LOG(flush_records)},
    {OF_LOG(flush_interval_ms)},
    {OF_LOG(segment_bytes)},
    {OF_LOG(segment_ms)},
    {OF_LOG(index_interval_bytes)},
    {OF_LOG(index_bytes)},
    {OF_LOG(retention_bytes)},
    {OF_LOG(retention_ms)},
    {OF_LOG(batch_bytes_max)},
    {OF_LOG(compression)},
    {OF_LOG(buffer_bytes)},
    {OF_LOG(no_cut)},
    {OF_LOG(lock_timeout_ms)},
    {OF_LOG(retention_check_ms)},
    {OF_LOG(retention_committed)},
    {OF_LOG(shared)},
    {OF_LOG(write_timeout_ms)},
    {OF_LOG(map_segments)},
    {0},
};

static const struct option compact_options[] = {
    {OF_COMPACT(delete_retention_ms)},
    {OF_COMPACT(min_lag_ms)},
    {OF_COMPACT(memory_bytes)},
    {0},
};

int rw_py_to_int64(PyObject *object, int64_t *ret_number)
{
    /* Without this step, Python 3.9 would round a float. */
    PyObject *integer = PyNumber_Index(object);
    if (!integer)
        return false;
    int overflow;
    const int64_t number = PyLong_AsLongLongAndOverflow(integer, &overflow);
    Py_DECREF(integer);
    if (overflow)
        PyErr_Format(PyExc_OverflowError, "%S does not fit into 64 bits", object);
    else
        *ret_number = number;
    return !overflow;
}

static const struct option *find_option(const struct option *table, PyObject *name)
{
    for (const struct option *option = table; option->name; option++)
        if (PyUnicode_CompareWithASCIIString(name, option->name) == 0)
            return option;
    PyObject *message = PyUnicode_FromFormat("unknown option %R; there are %s", name, table->name);
    for (const struct option *option = table + 1; message && option->name; option++) {
        PyObject *longer = PyUnicode_FromFormat("%U, %s", message, option->name);
        Py_DECREF(message);
        message = longer;
    }
    if (message)
        PyErr_SetObject(PyExc_TypeError, message);
    Py_XDECREF(message);
    return NULL;
}

static bool set_options(const struct option *table, PyObject *given, void *options)
{
    PyObject *name, *value;
    for (Py_ssize_t position = 0; PyDict_Next(given, &position, &name, &value);) {
        int64_t number;
        const struct option *option = find_option(table, name);
        if (option && !PyIndex_Check(value)) {
            PyErr_Format(PyExc_TypeError, "option %U must be an integer, not %R", name, value);
            return false;
        }
        if (!option || !rw_py_to_int64(value, &number))
            return false;
        void *field = (char *)options + option->at;
        if (option->size == sizeof(int))
            *(int *)field = (int)number;
        else
            *(int64_t *)field = number;
    }
    return true;
}

int rw_py_to_log_options(PyObject *given, struct rollway_log_options *options)
{
    *options = (struct rollway_log_options){.size = sizeof(*options)};
    return set_options(log_options, given, options);
}

int rw_py_to_compact_options(PyObject *given, struct rollway_compact_options *options)
{
    *options = (struct rollway_compact_options){.size = sizeof(*options)};
    return set_options(compact_options, given, options);
}
