/* Releasing the GIL for a long loop, and polling for signals during it.
 *
 * Only the thread that released the GIL may poll. PyErr_CheckSignals can run any Python code (a handler, the
 * garbage collector), so no half-built object may be alive across it. Outside the main thread it does
 * nothing, which is why sweeps also take tokens. */
#include "binding/binding.h"

/* Emscripten defines the coarse clock, but cannot read it. */
#if defined(CLOCK_MONOTONIC_COARSE) && !defined(__EMSCRIPTEN__)
#define POLL_CLOCK CLOCK_MONOTONIC_COARSE
#else
#define POLL_CLOCK CLOCK_MONOTONIC
#endif

enum { POLL_NS = 50 * 1000 * 1000 };

void dlab_py_release_gil(dlab_py_gil *gil)
{
    gil->raised = false;
    (void)clock_gettime(POLL_CLOCK, &gil->last);
    if (!gil->held) gil->thread = PyEval_SaveThread();
}

void dlab_py_acquire_gil(dlab_py_gil *gil)
{
    if (!gil->held) PyEval_RestoreThread(gil->thread);
    gil->thread = NULL;
}

int dlab_py_report(dlab_py_gil *gil, size_t done)
{
    if (gil->progress == NULL) return 0;
    PyObject *result = PyObject_CallFunction(gil->progress, "nn", (Py_ssize_t)done, gil->total);
    if (result == NULL) return -1;
    Py_DECREF(result);
    return 0;
}

bool dlab_py_poll(void *arg, size_t done)
{
    dlab_py_gil *gil = arg;
    struct timespec now;
    if (gil->held && PyErr_Occurred()) gil->raised = true;
    if (gil->raised) return true;
    if (clock_gettime(POLL_CLOCK, &now) != 0) return false;
    const int64_t passed =
        (int64_t)(now.tv_sec - gil->last.tv_sec) * 1000000000 + (now.tv_nsec - gil->last.tv_nsec);
    if (passed < POLL_NS) return false;
    if (gil->held) gil->thread = PyEval_SaveThread(); /* let other threads run */
    PyEval_RestoreThread(gil->thread);
    gil->raised = PyErr_CheckSignals() < 0 || dlab_py_report(gil, done) < 0;
    if (!gil->held) gil->thread = PyEval_SaveThread();
    (void)clock_gettime(POLL_CLOCK, &gil->last);
    return gil->raised;
}
