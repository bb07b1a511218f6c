/* The type Host. The core calls the methods of a Python object, the stage, for each step of a server, and the
 * step calls the methods of the Host to send, set timers and persist. */
#include "binding/node_objects.h"

#include <math.h>

#include "engine/protocol/hosted/hosted_clock.h"
#include "binding/node_promises.h"
#include "engine/protocol/hosted/store.h"

/* Calls from the core to the stage. */

/* Release the result of a callback, and convert an exception to an error code. */
static int returned(dlab_hosted *h, PyObject *result)
{
    if (result == NULL) return dlab_py_node_failed(h);
    Py_DECREF(result);
    return dlab_hosted_error(h)->code;
}

static PyObject *bytes_of(dlab_bytes bytes)
{
    if (bytes.at == NULL) Py_RETURN_NONE;
    return PyBytes_FromStringAndSize(bytes.at, (Py_ssize_t)bytes.length);
}

static int on_begin(void *arg, dlab_hosted *h, uint32_t servers)
{
    dlab_py_host *host = arg;
    if (PyErr_Occurred()) return returned(h, NULL);
    host->begun = true;
    PyObject *names = PyTuple_New((Py_ssize_t)dlab_hosted_nodes(h));
    for (uint32_t k = 0; names != NULL && k < dlab_hosted_nodes(h); k++) {
        PyObject *name = PyUnicode_InternFromString(dlab_hosted_name(h, k));
        if (name == NULL) Py_CLEAR(names);
        else dlab_py_fill(names, (Py_ssize_t)k, name);
    }
    return returned(h,
                    names != NULL ? PyObject_CallMethod(host->stage, "begin", "NI", names, servers) : NULL);
}

/* Call the stage's method `step`, whatever it is. */
static PyObject *call_step(const dlab_py_host *host, const dlab_hosted_input *in)
{
    const bool text = in->event == DLAB_HOSTED_MESSAGE || in->event == DLAB_HOSTED_TIMER;
    PyObject *data =
        text ? PyUnicode_DecodeUTF8(in->data.at, (Py_ssize_t)in->data.length, "replace") : bytes_of(in->data);
    PyObject *values[] = { NULL, /* for the callee's own use */
                           PyLong_FromLong(in->event), PyLong_FromUnsignedLong(in->node), data,
                           PyLong_FromUnsignedLong(in->from) };
    PyObject *result = NULL;
    if (values[1] != NULL && values[2] != NULL && values[3] != NULL && values[4] != NULL)
        result = dlab_py_vectorcall(host->step, values + 1, 4, NULL);
    for (int k = 1; k <= 4; k++) Py_XDECREF(values[k]);
    return result;
}

static int on_step(void *arg, dlab_hosted *h, const dlab_hosted_input *in)
{
    dlab_py_host *host = arg;
    if (PyErr_Occurred()) return returned(h, NULL);
    host->input = in;
    const bool has_text = in->event == DLAB_HOSTED_MESSAGE || in->event == DLAB_HOSTED_TIMER;
    PyObject *result = has_text && host->own_stage != NULL ? dlab_py_stage_receive(host->own_stage, in)
                                                           : call_step(host, in);
    host->input = NULL;
    return returned(h, result);
}

static int on_crash(void *arg, dlab_hosted *h, uint32_t node)
{
    const dlab_py_host *host = arg;
    return returned(h, PyErr_Occurred() ? NULL : PyObject_CallMethod(host->stage, "crash", "I", node));
}

static int on_check(void *arg, dlab_hosted *h, const dlab_hosted_view *view, int *broken)
{
    const dlab_py_host *host = arg;
    if (PyErr_Occurred()) return returned(h, NULL);
    (void)view; /* the stage has heard of each start and crash */
    PyObject *result = PyObject_CallMethod(host->stage, "check", NULL);
    if (result != NULL && !PyArg_Parse(result, "i", broken)) Py_CLEAR(result);
    if (result != NULL && (*broken < -1 || *broken >= PyTuple_Size(PyTuple_GetItem(host->held, 0)))) {
        PyErr_Format(PyExc_ValueError, "there is no invariant %d", *broken);
        Py_CLEAR(result);
    }
    return returned(h, result);
}

/* Calls from a step to the core. */

/* The Host if one of its steps is running; otherwise NULL with an exception. */
static dlab_py_host *stepping(PyObject *self)
{
    if (((dlab_py_host *)self)->input != NULL) return (dlab_py_host *)self;
    PyErr_SetString(PyExc_RuntimeError,
                    "a node can act only inside one of its handlers, while its cluster runs");
    return NULL;
}

static PyObject *done(dlab_py_host *host, int code)
{
    if (code == DLAB_OK) Py_RETURN_NONE;
    return dlab_py_raise(PyType_GetModuleState(Py_TYPE((PyObject *)host)), dlab_hosted_error(host->hosted));
}

/* The arguments are the number of the receiver, the body, and optionally its size or None. */
PyObject *dlab_py_host_send(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    dlab_py_host *host = stepping(self);
    if (host == NULL) return NULL;
    if (count < 2 || count > 3 || !PyDict_Check(args[1]))
        return PyErr_Format(PyExc_TypeError,
                            "send takes the number of a node, a dict, and optionally a size");
    const long long receiver = PyLong_AsLongLong(args[0]);
    if (receiver == -1 && PyErr_Occurred()) return NULL;
    const long long size = count == 3 && args[2] != Py_None ? PyLong_AsLongLong(args[2]) : -1;
    if (size == -1 && PyErr_Occurred()) return NULL;
    if (receiver < 0 || receiver > dlab_hosted_nodes(host->hosted)) /* the setup's client follows the nodes */
        return PyErr_Format(PyExc_ValueError, "there is no node %lld", receiver);
    const uint32_t to = (uint32_t)receiver;
    dlab_json_clear(&host->body);
    if (dlab_py_json(&host->body, args[1]) < 0) return NULL;
    const dlab_buffer *text = &host->body.text;
    if (size < 0) return done(host, dlab_hosted_send(host->hosted, to, text->rows, text->count));
    const uint32_t bytes = size < UINT32_MAX ? (uint32_t)size : UINT32_MAX;
    return done(host, dlab_hosted_send_sized(host->hosted, to, text->rows, text->count, bytes));
}

static PyObject *host_work(PyObject *self, PyObject *time)
{
    dlab_py_host *host = stepping(self);
    if (host == NULL) return NULL;
    const double seconds = PyFloat_AsDouble(time);
    if (PyErr_Occurred()) return NULL;
    if (!(0 <= seconds && seconds * 1e9 <= (double)DLAB_TIME_MAX))
        return PyErr_Format(PyExc_ValueError, "the time of work is out of range");
    return done(host, dlab_hosted_work(host->hosted, llround(seconds * 1e9)));
}

/* The UTF-8 bytes of a str, or the content of bytes; NULL with an exception. */
static const char *read_text(PyObject *value, Py_ssize_t *length)
{
    if (PyUnicode_CheckExact(value)) return PyUnicode_AsUTF8AndSize(value, length);
    const char *text;
    return PyArg_Parse(value, "s#", &text, length) ? text : NULL;
}

PyObject *dlab_py_host_start_timer(PyObject *self, PyObject *name, double least, double most)
{
    dlab_py_host *host = stepping(self);
    Py_ssize_t length;
    const char *text = host != NULL ? read_text(name, &length) : NULL;
    if (text == NULL) return NULL;
    if (!(0 <= least && least <= most && most * 1e9 <= (double)DLAB_TIME_MAX))
        return PyErr_Format(PyExc_ValueError, "the time of the timer %s is out of range", text);
    const int64_t least_ns = llround(least * 1e9);
    const int64_t most_ns = most == least ? least_ns : llround(most * 1e9);
    return done(host, dlab_hosted_set_timer(host->hosted, text, (size_t)length, least_ns, most_ns));
}

static PyObject *host_set_timer(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    if (dlab_py_require_count(count, 3) < 0) return NULL;
    const double least = PyFloat_AsDouble(args[1]);
    if (least == -1 && PyErr_Occurred()) return NULL;
    const double most = PyFloat_AsDouble(args[2]);
    if (most == -1 && PyErr_Occurred()) return NULL;
    return dlab_py_host_start_timer(self, args[0], least, most);
}

/* Call an action of the core that takes one str or bytes argument. */
static PyObject *act(PyObject *self, PyObject *value, int (*action)(dlab_hosted *, const char *, size_t))
{
    dlab_py_host *host = stepping(self);
    Py_ssize_t length;
    const char *text = host != NULL ? read_text(value, &length) : NULL;
    if (text == NULL) return NULL;
    return done(host, action(host->hosted, text, (size_t)length));
}

PyObject *dlab_py_host_cancel(PyObject *self, PyObject *x) { return act(self, x, dlab_hosted_cancel_timer); }
static PyObject *host_persist(PyObject *self, PyObject *x) { return act(self, x, dlab_hosted_persist); }
static PyObject *host_note(PyObject *self, PyObject *x) { return act(self, x, dlab_hosted_note); }
static PyObject *host_agree(PyObject *self, PyObject *x) { return act(self, x, dlab_hosted_agree); }
static PyObject *host_show(PyObject *self, PyObject *x) { return act(self, x, dlab_hosted_show); }

static PyObject *host_stop(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    dlab_py_host *host = stepping(self);
    return host != NULL ? done(host, dlab_hosted_stop(host->hosted)) : NULL;
}

static PyObject *host_persisted(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    const dlab_py_host *host = stepping(self);
    return host != NULL ? bytes_of(dlab_hosted_persisted(host->hosted)) : NULL;
}

static PyObject *host_true_time(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    const dlab_py_host *host = stepping(self);
    return host != NULL ? PyFloat_FromDouble((double)host->input->true_time / 1e9) : NULL;
}

static PyObject *host_now(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    const dlab_py_host *host = stepping(self);
    return host != NULL ? PyFloat_FromDouble((double)host->input->now / 1e9) : NULL;
}

static PyObject *host_wall(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    const dlab_py_host *host = stepping(self);
    if (host == NULL) return NULL;
    dlab_hosted_read_wall_clock(host->hosted);
    return PyFloat_FromDouble((double)host->input->wall / 1e9);
}

static PyObject *host_random(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    const dlab_py_host *host = stepping(self);
    return host != NULL ? PyFloat_FromDouble(dlab_rng_unit(host->input->rng)) : NULL;
}

static PyObject *host_below(PyObject *self, PyObject *bound)
{
    uint64_t n = 0;
    if (dlab_py_u64(bound, "the number of values", &n) < 0) return NULL;
    if (n == 0) return PyErr_Format(PyExc_ValueError, "there is no value to choose from");
    const dlab_py_host *host = stepping(self);
    return host != NULL ? PyLong_FromUnsignedLongLong(dlab_rng_below(host->input->rng, n)) : NULL;
}

/* Creating and destroying a Host. */

static int host_clear(PyObject *self)
{
    dlab_py_host *host = (dlab_py_host *)self;
    if (host->hosted != NULL) dlab_hosted_close(host->hosted);
    host->hosted = NULL;
    dlab_json_release(&host->body);
    PyMem_Free(host->invariants);
    host->invariants = NULL;
    host->own_stage = NULL;
    Py_CLEAR(host->stage);
    Py_CLEAR(host->step);
    Py_CLEAR(host->held);
    return 0;
}

static PyObject *host_close(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    const dlab_py_host *host = (dlab_py_host *)self;
    if (host->busy || host->input != NULL)
        return PyErr_Format(PyExc_RuntimeError, "a host cannot be closed while it runs");
    (void)host_clear(self);
    Py_RETURN_NONE;
}

static int host_traverse(PyObject *self, visitproc visit, void *arg)
{
    const dlab_py_host *host = (dlab_py_host *)self;
    Py_VISIT(Py_TYPE(self));
    Py_VISIT(host->stage);
    Py_VISIT(host->step);
    return 0;
}

static void host_dealloc(PyObject *self)
{
    PyObject_GC_UnTrack(self);
    (void)host_clear(self);
    dlab_py_free_instance(self);
}

static int host_open(dlab_py_host *host, PyObject *invariants, PyObject *workload, PyObject *options,
                     bool as_maelstrom, PyObject *promises)
{
    dlab_py_state *state = PyType_GetModuleState(Py_TYPE((PyObject *)host));
    dlab_hosted_host given = { .arg = host, .step = on_step, .begin = on_begin, .crash = on_crash };
    PyObject *names = invariants != NULL ? PySequence_Tuple(invariants) : PyTuple_New(0);
    if (names == NULL || (host->held = Py_BuildValue("(NOOO)", names, workload, options, promises)) == NULL)
        return -1;
    const Py_ssize_t count = PyTuple_Size(names);
    given.invariants = host->invariants = PyMem_Calloc((size_t)count + 1, sizeof(const char *));
    if (host->invariants == NULL) {
        PyErr_NoMemory();
        return -1;
    }
    for (Py_ssize_t k = 0; k < count; k++)
        if ((host->invariants[k] = dlab_py_utf8(PyTuple_GetItem(names, k))) == NULL) return -1;
    if (count > 0 || promises != Py_None) given.check = on_check;
    given.as_maelstrom = as_maelstrom;
    if (dlab_py_read_promises(promises, &given) < 0) return -1;
    if ((workload != Py_None && (given.workload = dlab_py_utf8(workload)) == NULL) ||
        (options != Py_None && (given.options = dlab_py_utf8(options)) == NULL))
        return -1;
    dlab_error err = { 0 };
    if ((host->hosted = dlab_hosted_open(&given, &err)) != NULL) return 0;
    (void)dlab_py_raise(state, &err);
    return -1;
}

static PyObject *host_new(PyTypeObject *type, PyObject *args, PyObject *kwargs)
{
    char *names[] = { "stage", "invariants", "workload", "options", "as_maelstrom", "promises", NULL };
    PyObject *stage, *invariants = NULL, *workload = Py_None, *options = Py_None, *promises = Py_None;
    int as_maelstrom = 0;
    if (!PyArg_ParseTupleAndKeywords(args, kwargs, "O|OOOpO:Host", names, &stage, &invariants, &workload,
                                     &options, &as_maelstrom, &promises))
        return NULL;
    dlab_py_host *host = (dlab_py_host *)PyType_GenericAlloc(type, 0);
    if (host == NULL) return NULL;
    host->body = dlab_json_writer(&host->memory, &host->error);
    host->stage = Py_NewRef(stage);
    host->step = PyObject_GetAttrString(stage, "step");
    if (host->step != NULL && dlab_py_is_own_step(host->step))
        host->own_stage = PyCFunction_GetSelf(host->step);
    if (host->step == NULL || host_open(host, invariants, workload, options, as_maelstrom, promises) < 0)
        Py_CLEAR(host);
    return (PyObject *)host;
}

static PyMethodDef host_methods[] = {
    { "send", DLAB_PY_FAST_METHOD(dlab_py_host_send), METH_FASTCALL,
      PyDoc_STR("Send a dict to the node with this number; optionally its size.") },
    { "work", host_work, METH_O, PyDoc_STR("Keep the processor busy for this time in s.") },
    { "set_timer", DLAB_PY_FAST_METHOD(host_set_timer), METH_FASTCALL,
      PyDoc_STR("The named timer fires in least to most s.") },
    { "cancel", dlab_py_host_cancel, METH_O, PyDoc_STR("The named timer does not fire.") },
    { "persist", host_persist, METH_O, PyDoc_STR("These bytes replace what the disk holds.") },
    { "persisted", host_persisted, METH_NOARGS, PyDoc_STR("The bytes that were persisted last, or None.") },
    { "pending_writes", dlab_py_host_pending_writes, METH_NOARGS,
      PyDoc_STR("The number of writes of the node's earlier steps that may not be durable yet.") },
    { "note", host_note, METH_O, PyDoc_STR("A remark for the trace.") },
    { "agree", host_agree, METH_O, PyDoc_STR("Say a subject, a zero byte and its value.") },
    { "stop", host_stop, METH_NOARGS, PyDoc_STR("End the run.") },
    { "show", host_show, METH_O, PyDoc_STR("The state that the diagram shows from now on.") },
    { "now", host_now, METH_NOARGS, PyDoc_STR("The node's monotonic clock, in s.") },
    { "true_time", host_true_time, METH_NOARGS, PyDoc_STR("The simulated time, in s.") },
    { "wall", host_wall, METH_NOARGS, PyDoc_STR("The node's wall clock, in s.") },
    { "clocks", dlab_py_host_clocks, METH_O,
      PyDoc_STR("For an invariant: true_time, now and wall of a node.") },
    { "random", host_random, METH_NOARGS, PyDoc_STR("A random number from 0 to below 1.") },
    { "below", host_below, METH_O, PyDoc_STR("A random integer from 0 to below this one.") },
    { "outcome", dlab_py_host_outcome, METH_NOARGS,
      PyDoc_STR("broken valid why results peak_bytes subjects stopped_at tallies.") },
    { "schema", dlab_py_host_schema, METH_NOARGS, PyDoc_STR("As trace_schema, with the names of the run.") },
    { "bytes", dlab_py_host_bytes, METH_O, PyDoc_STR("The bytes of a key in a table, or None.") },
    { "history", dlab_py_host_history, METH_NOARGS, PyDoc_STR("As history_parts, or None.") },
    { "close", host_close, METH_NOARGS, PyDoc_STR("Release the memory and the stage.") },
    { NULL, NULL, 0, NULL },
};

int dlab_py_host_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("Host(stage, invariants=(), workload=None, options=None, "
                                  "as_maelstrom=False, promises=None)\n--\n\n"
                                  "Servers whose steps are the methods begin, step, crash and check of the "
                                  "stage.") },
        { Py_tp_new, DLAB_PY_SLOT(host_new) },
        { Py_tp_dealloc, DLAB_PY_SLOT(host_dealloc) },
        { Py_tp_traverse, DLAB_PY_SLOT(host_traverse) },
        { Py_tp_clear, DLAB_PY_SLOT(host_clear) },
        { Py_tp_methods, host_methods },
        { 0, NULL },
    };
    PyType_Spec spec = {
        .name = "distlab._core.Host",
        .basicsize = sizeof(dlab_py_host),
        .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_IMMUTABLETYPE | Py_TPFLAGS_HAVE_GC,
        .slots = slots,
    };
    state->host = PyType_FromModuleAndSpec(module, &spec, NULL);
    if (PyModule_AddObjectRef(module, "Host", state->host) < 0 ||
        dlab_py_node_objects_init(module, state) < 0)
        return -1;
    return PyModule_AddStringConstant(module, "HOSTED", dlab_hosted_descriptor()->name);
}

dlab_py_host *dlab_py_host_of(dlab_py_state *state, PyObject *object)
{
    dlab_py_host *host = (dlab_py_host *)object;
    if (!Py_IS_TYPE(object, (PyTypeObject *)state->host))
        PyErr_Format(PyExc_TypeError, "host must be a Host, not %R", (PyObject *)Py_TYPE(object));
    else if (host->hosted == NULL || host->busy)
        PyErr_SetString(PyExc_ValueError, "this host is closed or runs");
    else return host;
    return NULL;
}
