/* What a Host knows after a run: the verdict, the history, and the names and bodies behind the trace. */
#include "binding/node.h"

#include "binding/history.h"
#include "engine/protocol/workloads/workload.h"

static dlab_hosted *results_finished(PyObject *self)
{
    const dlab_py_host *host = (const dlab_py_host *)self;
    if (host->hosted != NULL && host->begun && host->input == NULL) return host->hosted;
    PyErr_SetString(PyExc_ValueError, "this host has no results: it is closed, or its run has not ended");
    return NULL;
}

PyObject *dlab_py_cited_calls(const dlab_cited_calls *cited)
{
    PyObject *list = PyList_New(0);
    for (int32_t k = 0; k < cited->count && list != NULL; k++) {
        PyObject *call = Py_BuildValue("(iid)", cited->calls[k].client, cited->calls[k].number,
                                       (double)cited->calls[k].sent_ns / 1e9);
        if (call == NULL || PyList_Append(list, call) < 0) Py_CLEAR(list);
        Py_XDECREF(call);
    }
    return list;
}

/* (name, tried, succeeded, enough) of each tally of requests. */
static PyObject *list_tallies(const dlab_workload_run_verdict *verdict)
{
    PyObject *list = PyList_New(0);
    for (int32_t k = 0; list != NULL && verdict != NULL && k < verdict->tally_count; k++) {
        const dlab_request_tally *tally = &verdict->tallies[k];
        PyObject *row = Py_BuildValue("(Nnnn)", dlab_py_text(tally->name), (Py_ssize_t)tally->tried,
                                      (Py_ssize_t)tally->succeeded, (Py_ssize_t)tally->enough);
        if (dlab_py_append(list, row) < 0) Py_CLEAR(list);
    }
    return list;
}

PyObject *dlab_py_host_outcome(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    const dlab_hosted *h = results_finished(self);
    if (h == NULL) return NULL;
    const dlab_hosted_outcome *o = dlab_hosted_outcome_of(h);
    PyObject *stopped_at = o->stopped_at_ns == DLAB_NEVER
                               ? Py_NewRef(Py_None)
                               : PyFloat_FromDouble((double)o->stopped_at_ns / 1e9);
    return Py_BuildValue(
        "{s:i,s:i,s:N,s:y#,s:n,s:n,s:N,s:N,s:N}", "broken", o->broken, "valid", (int)o->valid, "why",
        dlab_py_text(o->why != NULL ? o->why : ""), "results", o->results.at, (Py_ssize_t)o->results.length,
        "peak_bytes", (Py_ssize_t)o->peak_bytes, "subjects", (Py_ssize_t)o->subjects, "stopped_at",
        stopped_at, "cited", dlab_py_cited_calls(&o->cited), "tallies", list_tallies(o->verdict));
}

PyObject *dlab_py_host_schema(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    dlab_hosted *h = results_finished(self);
    return h != NULL ? dlab_py_trace_schema(dlab_hosted_schema(h)) : NULL;
}

PyObject *dlab_py_host_bytes(PyObject *self, PyObject *key)
{
    const dlab_hosted *h = results_finished(self);
    if (h == NULL) return NULL;
    const uint64_t number = PyLong_AsUnsignedLongLongMask(key);
    if (PyErr_Occurred()) return NULL;
    const dlab_bytes found = dlab_hosted_bytes(h, number);
    return Py_BuildValue("y#", found.at, (Py_ssize_t)found.length);
}

PyObject *dlab_py_host_history(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    const dlab_hosted *h = results_finished(self);
    if (h == NULL) return NULL;
    const dlab_history *history = dlab_hosted_outcome_of(h)->history;
    if (history == NULL) Py_RETURN_NONE;
    const dlab_py_history borrowed = { .history = *history, .timed = true };
    return dlab_py_history_parts(&borrowed);
}

static PyObject *core_node_workloads(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(ignored))
{
    PyObject *all = PyDict_New();
    for (const dlab_node_workload *const *w = dlab_node_workloads; all != NULL && *w != NULL; w++) {
        PyObject *options = dlab_py_names((*w)->options, UINT32_MAX);
        if (options == NULL || PyDict_SetItemString(all, (*w)->name, options) < 0) Py_CLEAR(all);
        Py_XDECREF(options);
    }
    return all;
}

PyMethodDef dlab_py_node_methods[] = {
    { "node_workloads", core_node_workloads, METH_NOARGS,
      PyDoc_STR(
          "node_workloads()\n--\n\nThe workloads of written nodes, each with the names of its options.") },
    { NULL, NULL, 0, NULL },
};
