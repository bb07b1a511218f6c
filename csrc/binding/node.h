/* Nodes written in Python: a Host is a dlab_hosted whose callbacks are the methods of a Python object.
 *
 * Whoever runs it holds the GIL. An exception of a callback stays set while the core returns its error, and
 * no Python code runs in between. */
#ifndef DISTLAB_BINDING_NODE_H
#define DISTLAB_BINDING_NODE_H
#include "binding/binding.h"

#include "engine/protocol/hosted/hosted.h"
#include "engine/protocol/workloads/body.h"

typedef struct dlab_py_host {
    PyObject_HEAD dlab_hosted *hosted; /* NULL: closed */
    const dlab_hosted_input *input;    /* of the step under way; NULL between steps */
    PyObject *stage, *step;            /* the object with the callbacks, and its method `step` */
    PyObject *own_stage; /* borrowed: the stage, if `step` is that of StageBase; otherwise NULL */
    PyObject *held;      /* tuple: the invariants, the workload and its options */
    PyObject *adapter;   /* borrowed, while it runs in a row of a sweep; otherwise NULL */
    const char **invariants;
    dlab_memory memory;
    dlab_error error;
    dlab_json_out body;
    bool begun, busy; /* a run has begun; a run is in progress */
} dlab_py_host;

/* node.c: creates the type Host. */
int dlab_py_host_init(PyObject *module, dlab_py_state *state);

/* The methods `cancel`, `set_timer` and `send` of a Host. */
PyObject *dlab_py_host_cancel(PyObject *self, PyObject *name);
PyObject *dlab_py_host_start_timer(PyObject *self, PyObject *name, double least, double most);
PyObject *dlab_py_host_send(PyObject *self, PyObject *const *args, Py_ssize_t count);

/* Cast a function with the convention METH_FASTCALL for a table of methods. */
#define DLAB_PY_FAST_METHOD(function) ((PyCFunction)(void (*)(void))(function))

/* The object as a Host that is open and idle; NULL with an exception. */
dlab_py_host *dlab_py_host_of(dlab_py_state *state, PyObject *object);

/* Is the value None, a bool, a number, a str or bytes? */
static inline bool dlab_py_is_scalar(PyObject *value)
{
    return PyLong_CheckExact(value) || PyUnicode_CheckExact(value) || value == Py_None ||
           PyBool_Check(value) || PyFloat_CheckExact(value) || PyBytes_CheckExact(value);
}

/* node_body.c: append a body, which must have a "type", as canonical JSON; -1 with an exception. */
int dlab_py_json(dlab_json_out *out, PyObject *value);
/* The same for a body that has no dict: its type, `in_reply_to` unless NULL, and the values of the keywords.
 * Returns 1 if it is written, and 0, without an exception, for any body that is invalid or unusual. */
int dlab_py_json_fields(dlab_json_out *out, PyObject *type, PyObject *in_reply_to, PyObject *keywords,
                        PyObject *const *values);

extern PyMethodDef dlab_py_copy_methods[], dlab_py_changes_methods[], dlab_py_node_methods[];

/* node_design.c: end the run because of the exception that is set; and a method of a Host. */
int dlab_py_node_failed(dlab_hosted *h);
PyObject *dlab_py_host_pending_writes(PyObject *self, PyObject *ignored);

/* node_results.c: the cited calls as a list of (client, msg_id, time in s at which it sent the request). */
struct dlab_cited_calls;
PyObject *dlab_py_cited_calls(const struct dlab_cited_calls *cited);

/* node_results.c: methods of a Host. */
PyObject *dlab_py_host_outcome(PyObject *self, PyObject *ignored);
PyObject *dlab_py_host_schema(PyObject *self, PyObject *ignored);
PyObject *dlab_py_host_bytes(PyObject *self, PyObject *key);
PyObject *dlab_py_host_history(PyObject *self, PyObject *ignored);

#endif
