/* Opens and closes a log, and keeps calls away from one that is closed or was inherited by fork. */
#include "native.h"

#define CAPSULE_NAME "rollway.log"

/* It grows in each child. Asking getpid() would cost every record a system call. */
static unsigned forks;

static void count_fork(void)
{
    forks++;
}

static bool watch_forks(void)
{
    static atomic_bool is_watching;
    is_watching = is_watching || pthread_atfork(NULL, NULL, count_fork) == 0;
    return is_watching;
}

bool rw_py_is_inherited(const struct rw_py_handle *handle)
{
    return handle->forks != forks;
}

static PyObject *raise_error(PyObject *make_error, int code, const char *why)
{
    PyObject *message = PyUnicode_DecodeFSDefault(*why ? why : rollway_strerror(code));
    PyObject *error = PyObject_CallFunction(make_error, "Ni", message, code);
    if (error)
        PyErr_SetObject((PyObject *)Py_TYPE(error), error);
    Py_XDECREF(error);
    return NULL;
}

static int close_log(struct rw_py_handle *handle)
{
    if (rw_py_is_inherited(handle))
        return ROLLWAY_OK;
    handle->is_closing = true;
    PyThreadState *thread = PyEval_SaveThread();
    pthread_rwlock_wrlock(&handle->lock);
    const int code = rollway_log_close(handle->log);
    handle->log = NULL;
    pthread_rwlock_unlock(&handle->lock);
    PyEval_RestoreThread(thread);
    return code;
}

static void free_handle(PyObject *capsule)
{
    struct rw_py_handle *handle = PyCapsule_GetPointer(capsule, CAPSULE_NAME);
    /* Log.__del__() closes and reports. This is for a Log.__init__() that was interrupted. */
    if (handle->log)
        (void)close_log(handle);
    Py_DECREF(handle->make_error);
    Py_DECREF(handle->record_class);
    Py_DECREF(handle->mapping_class);
    PyMem_Free(handle);
}

PyObject *rw_py_open(PyObject *Py_UNUSED(module), PyObject *args)
{
    const char *directory;
    struct rollway_log_options options;
    struct rw_py_handle *handle = watch_forks() ? PyMem_Malloc(sizeof(*handle)) : NULL;
    if (!handle)
        return PyErr_NoMemory();
    *handle = (struct rw_py_handle){.lock = PTHREAD_RWLOCK_INITIALIZER, .forks = forks};
    PyObject *capsule = NULL;
    if (PyArg_ParseTuple(args, "yO&OO!O", &directory, rw_py_to_log_options, &options,
                         &handle->make_error, &PyType_Type, &handle->record_class,
                         &handle->mapping_class))
        capsule = PyCapsule_New(handle, CAPSULE_NAME, free_handle);
    if (!capsule) {
        PyMem_Free(handle);
        return NULL;
    }
    Py_INCREF(handle->make_error);
    Py_INCREF(handle->record_class);
    Py_INCREF(handle->mapping_class);

    PyThreadState *thread = PyEval_SaveThread();
    const int code = rollway_log_open(directory, &options, &handle->log);
    PyEval_RestoreThread(thread);
    if (code) {
        raise_error(handle->make_error, code, rollway_log_error(NULL));
        Py_CLEAR(capsule);
    }
    return capsule;
}

int rw_py_to_handle(PyObject *capsule, struct rw_py_handle **ret_handle)
{
    struct rw_py_handle *handle = PyCapsule_GetPointer(capsule, CAPSULE_NAME);
    if (handle)
        *ret_handle = handle;
    return handle != NULL;
}

static bool refuse(const char *why)
{
    PyErr_SetString(PyExc_ValueError, why);
    return false;
}

bool rw_py_enter(struct rw_py_handle *handle, struct rw_py_call *ret_call)
{
    if (rw_py_is_inherited(handle))
        return refuse("the log belongs to the process that opened it");
    if (!handle->is_closing) {
        PyThreadState *thread = PyEval_SaveThread();
        pthread_rwlock_rdlock(&handle->lock);
        if (handle->log) {
            *ret_call = (struct rw_py_call){handle, handle->log, thread};
            return true;
        }
        pthread_rwlock_unlock(&handle->lock);
        PyEval_RestoreThread(thread);
    }
    return refuse("the log is closed");
}

bool rw_py_leave(const struct rw_py_call *call, int code)
{
    const char *why = code < 0 ? rollway_log_error(call->log) : NULL;
    /* Unlock first: at the interpreter's end, a daemon thread never gets the GIL back. */
    pthread_rwlock_unlock(&call->handle->lock);
    PyEval_RestoreThread(call->thread);
    if (why)
        raise_error(call->handle->make_error, code, why);
    return !why;
}

PyObject *rw_py_close(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    struct rw_py_handle *handle;
    if (!rw_py_to_handle(capsule, &handle))
        return NULL;
    const int code = close_log(handle);
    return code ? raise_error(handle->make_error, code, rollway_log_error(NULL)) : rw_py_none();
}
