/* Opens and closes a log, and keeps calls away from one that is closed or was inherited by fork. A
 * child opens a shared log again instead. */
#include "native.h"

#define CAPSULE_NAME "rollway.log"

/* It grows in each child. Asking getpid() would cost every record a system call. */
static unsigned forks;
static pthread_mutex_t reopening = PTHREAD_MUTEX_INITIALIZER;

static void count_fork(void)
{
    forks++;
    reopening = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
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
    int code = ROLLWAY_OK;
    handle->is_closing = true;
    PyThreadState *thread = PyEval_SaveThread();
    if (rw_py_is_inherited(handle)) { /* another thread may be opening it again */
        pthread_mutex_lock(&reopening);
        pthread_mutex_unlock(&reopening);
    }
    if (!rw_py_is_inherited(handle)) {
        pthread_rwlock_wrlock(&handle->lock);
        code = rollway_log_close(handle->log);
        handle->log = NULL;
        pthread_rwlock_unlock(&handle->lock);
    }
    PyEval_RestoreThread(thread);
    return code;
}

static void free_handle(PyObject *capsule)
{
    struct rw_py_handle *handle = PyCapsule_GetPointer(capsule, CAPSULE_NAME);
    /* Log.__del__() closes and reports. This is for a Log.__init__() that was interrupted. */
    if (handle->log)
        (void)close_log(handle);
    Py_DECREF(handle->directory);
    Py_DECREF(handle->make_error);
    Py_DECREF(handle->record_class);
    Py_DECREF(handle->mapping_class);
    PyMem_Free(handle);
}

PyObject *rw_py_open(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct rw_py_handle *handle = watch_forks() ? PyMem_Malloc(sizeof(*handle)) : NULL;
    if (!handle)
        return PyErr_NoMemory();
    *handle = (struct rw_py_handle){.lock = PTHREAD_RWLOCK_INITIALIZER, .forks = forks};
    PyObject *capsule = NULL;
    if (PyArg_ParseTuple(args, "SO&OO!O", &handle->directory, rw_py_to_log_options,
                         &handle->options, &handle->make_error, &PyType_Type, &handle->record_class,
                         &handle->mapping_class))
        capsule = PyCapsule_New(handle, CAPSULE_NAME, free_handle);
    if (!capsule) {
        PyMem_Free(handle);
        return NULL;
    }
    Py_INCREF(handle->directory);
    Py_INCREF(handle->make_error);
    Py_INCREF(handle->record_class);
    Py_INCREF(handle->mapping_class);

    const char *directory = PyBytes_AsString(handle->directory);
    PyThreadState *thread = PyEval_SaveThread();
    const int code = rollway_log_open(directory, &handle->options, &handle->log);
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

/* The parent's handle is left as it is, because its threads may have been changing it. */
static bool reopen_in_child(struct rw_py_handle *handle)
{
    int code = ROLLWAY_OK;
    const char *directory = PyBytes_AsString(handle->directory);
    PyThreadState *thread = PyEval_SaveThread();
    pthread_mutex_lock(&reopening);
    if (rw_py_is_inherited(handle) && !handle->is_closing) {
        handle->options.must_exist = 1;
        code = rollway_log_open(directory, &handle->options, &handle->log);
        if (!code) {
            handle->lock = (pthread_rwlock_t)PTHREAD_RWLOCK_INITIALIZER;
            handle->forks = forks;
        }
    }
    pthread_mutex_unlock(&reopening);
    PyEval_RestoreThread(thread);
    if (code)
        raise_error(handle->make_error, code, rollway_log_error(NULL));
    return !code;
}

bool rw_py_enter(struct rw_py_handle *handle, struct rw_py_call *ret_call)
{
    if (rw_py_is_inherited(handle)) {
        if (!handle->options.shared)
            return refuse("the log belongs to the process that opened it; with shared=True its "
                          "children can use it too");
        if (!reopen_in_child(handle))
            return false;
    }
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
