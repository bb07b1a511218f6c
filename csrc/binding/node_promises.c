/* What a cluster assumes and promises, on its way to a Host. */
#include "binding/node_promises.h"

static int on_check_settled(void *arg, dlab_hosted *hosted, int *unsettled)
{
    const dlab_py_host *host = arg;
    PyObject *result = PyErr_Occurred() ? NULL : PyObject_CallMethod(host->stage, "check_settled", NULL);
    const bool is_read = result != NULL && PyArg_Parse(result, "i", unsettled);
    Py_XDECREF(result);
    if (is_read && (*unsettled < -1 || *unsettled >= PyTuple_Size(PyTuple_GetItem(host->held, 0))))
        PyErr_Format(PyExc_ValueError, "there is no invariant %d", *unsettled);
    if (!PyErr_Occurred()) return DLAB_OK;
    *unsettled = -1;
    return dlab_py_node_failed(hosted);
}

static int on_describe_gap(void *arg, dlab_hosted *hosted, bool has_handled, char *gap, size_t size)
{
    const dlab_py_host *host = arg;
    PyObject *result =
        PyErr_Occurred() ? NULL : PyObject_CallMethod(host->stage, "describe_gap", "i", has_handled);
    const char *text = result != NULL ? dlab_py_utf8(result) : NULL;
    if (text != NULL) (void)PyOS_snprintf(gap, size, "%s", text);
    Py_XDECREF(result);
    return text != NULL ? DLAB_OK : dlab_py_node_failed(hosted);
}

int dlab_py_read_promises(PyObject *promises, dlab_hosted_host *host)
{
    dlab_assumptions *assumed = &host->assumptions;
    PyObject *never_fail;
    int settled_count, promises_majority, has_sometimes;
    host->describe_gap = on_describe_gap;
    if (promises == Py_None) return 0;
    if (!PyArg_Parse(promises, "(IO!ipp)", &assumed->down_max, &PyBytes_Type, &never_fail, &settled_count,
                     &promises_majority, &has_sometimes))
        return -1;
    assumed->never_fail = (const unsigned char *)PyBytes_AsString(never_fail);
    assumed->never_fail_length = (size_t)PyBytes_Size(never_fail);
    host->promises_majority = promises_majority != 0;
    if (settled_count > 0) host->check_settled = on_check_settled;
    const dlab_py_host *owner = host->arg;
    if (!has_sometimes && settled_count == PyTuple_Size(PyTuple_GetItem(owner->held, 0))) host->check = NULL;
    return 0;
}

PyObject *dlab_py_host_clocks(PyObject *self, PyObject *server)
{
    const dlab_py_host *host = (const dlab_py_host *)self;
    dlab_hosted_clocks clocks;
    unsigned number;
    if (!PyArg_Parse(server, "I", &number)) return NULL;
    if (host->hosted == NULL || !dlab_hosted_read_clocks(host->hosted, number, &clocks))
        return PyErr_Format(PyExc_RuntimeError, "the time can be read only while the cluster runs");
    return Py_BuildValue("(ddd)", (double)clocks.true_time / 1e9, (double)clocks.now / 1e9,
                         (double)clocks.wall / 1e9);
}
