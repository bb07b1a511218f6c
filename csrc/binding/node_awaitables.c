/* The methods `sleep`, `until` and `call` of dl.Node, and the type Wait.
 *
 * Each method returns a Wait that behaves like the coroutine of an `async def`, at a fraction of its cost: it
 * begins only when it is awaited, it can be a task, and it is a mistake to drop it before. */
#include "binding/node_tasks.h"

static const char *const method_names[] = { [DLAB_PY_BEGUN] = "wait",
                                            [DLAB_PY_SLEEP] = "sleep",
                                            [DLAB_PY_UNTIL] = "until",
                                            [DLAB_PY_CALL_ONE] = "call" };

/* The running Python code and its line, or None. */
static PyObject *find_origin(void)
{
    PyFrameObject *frame = PyEval_GetFrame();
    if (frame == NULL) Py_RETURN_NONE;
    return Py_BuildValue("(Ni)", PyFrame_GetCode(frame), PyFrame_GetLineNumber(frame));
}

static dlab_py_wait *new_wait(PyTypeObject *base, PyObject *node, dlab_py_method method, PyObject *time)
{
    dlab_py_state *state = PyType_GetModuleState(base);
    dlab_py_wait *wait = dlab_py_allocate(state->wait);
    if (wait == NULL) return NULL;
    wait->state = state;
    wait->node = Py_NewRef(node);
    wait->time = Py_NewRef(time != NULL ? time : Py_None);
    const dlab_py_stage *stage = dlab_py_stage_of(state, node);
    if ((stage == NULL || !stage->forgets_origins) && (wait->origin = find_origin()) == NULL) Py_CLEAR(wait);
    else wait->method = method;
    return wait;
}

PyObject *dlab_py_node_sleep(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                             PyObject *keywords)
{
    static const char *const names[] = { "time", NULL };
    PyObject *time;
    if (dlab_py_bind_arguments("sleep(time)", names, args, count, keywords, &time) < 0) return NULL;
    return (PyObject *)new_wait(base, self, DLAB_PY_SLEEP, time);
}

PyObject *dlab_py_node_until(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                             PyObject *keywords)
{
    static const char *const names[] = { "condition", "timeout", NULL };
    PyObject *values[2];
    if (dlab_py_bind_optional("until(condition, timeout=None)", names, 1, args, count, keywords, values) < 0)
        return NULL;
    dlab_py_wait *wait = new_wait(base, self, DLAB_PY_UNTIL, values[1]);
    if (wait != NULL) wait->condition = Py_NewRef(values[0]);
    return (PyObject *)wait;
}

PyObject *dlab_py_node_call(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                            PyObject *keywords)
{
    if (count != 2) return dlab_py_refuse_arguments("call", "dest", count);
    dlab_py_wait *wait = new_wait(base, self, DLAB_PY_CALL_ONE, NULL);
    if (wait == NULL) return NULL;
    wait->type = Py_NewRef(args[1]);
    int code =
        (wait->dests = PyTuple_Pack(1, args[0])) != NULL && (wait->fields = PyDict_New()) != NULL ? 0 : -1;
    for (Py_ssize_t k = 0; code == 0 && keywords != NULL && k < Py_SIZE(keywords); k++) {
        PyObject *name = dlab_py_item(keywords, k);
        if (PyUnicode_CompareWithASCIIString(name, "timeout") == 0)
            dlab_py_replace(&wait->time, Py_NewRef(args[2 + k]));
        else code = PyDict_SetItem(wait->fields, name, args[2 + k]);
    }
    if (code == 0) return (PyObject *)wait;
    wait->method = DLAB_PY_BEGUN;
    Py_DECREF((PyObject *)wait);
    return NULL;
}

/* Beginning. */

/* The node's `_dl_make_body` deals with a whole body and a msg_id, and `_dl_fail_to_call` with errors. */
static int begin_call(dlab_py_tasks *tasks, dlab_py_wait *wait)
{
    PyObject *body = Py_NewRef(wait->fields);
    if (!PyUnicode_CheckExact(wait->type) || PyDict_Contains(body, DLAB_PY_NAME(tasks->state, msg_id)) != 0)
        dlab_py_replace(&body, PyObject_CallMethod(wait->node, "_dl_make_body", "OO", wait->type, body));
    else if (PyDict_SetItem(body, DLAB_PY_NAME(tasks->state, type), wait->type) < 0) Py_CLEAR(body);
    const int code = body != NULL ? dlab_py_send_requests(tasks, wait, wait->dests, body, wait->time) : -1;
    Py_XDECREF(body);
    Py_CLEAR(wait->fields);
    if (code == 0) return 0;
    return dlab_py_discard(PyObject_CallMethod(wait->node, "_dl_fail_to_call", "NO", dlab_py_take_exception(),
                                               dlab_py_item(wait->dests, 0)));
}

static int begin_wait(dlab_py_wait *wait)
{
    const dlab_py_method method = wait->method;
    wait->method = DLAB_PY_BEGUN;
    dlab_py_tasks *tasks = dlab_py_tasks_of(wait->state, wait->node);
    if (tasks == NULL) return -1;
    if (method == DLAB_PY_SLEEP) return dlab_py_begin_sleep(tasks, wait);
    return method == DLAB_PY_UNTIL ? dlab_py_begin_until(tasks, wait) : begin_call(tasks, wait);
}

/* The type. A wait is its own iterator: it yields itself once unless it need not wait, and then ends. */

static PySendResult wait_resume(PyObject *self, PyObject *Py_UNUSED(argument), PyObject **result)
{
    dlab_py_wait *wait = (dlab_py_wait *)self;
    *result = NULL;
    if (wait->method != DLAB_PY_BEGUN && begin_wait(wait) < 0) return PYGEN_ERROR;
    if (wait->is_awaited) {
        *result = wait->value != NULL ? wait->value : Py_NewRef(Py_None);
        wait->value = NULL;
        return PYGEN_RETURN;
    }
    wait->is_awaited = true;
    *result = Py_NewRef(self);
    return PYGEN_NEXT;
}

/* Like a coroutine, the result of a method serves one `await`. */
static PyObject *wait_await(PyObject *self)
{
    const dlab_py_wait *wait = (dlab_py_wait *)self;
    if (wait->node == NULL || wait->method != DLAB_PY_BEGUN) return Py_NewRef(self);
    return PyErr_Format(PyExc_RuntimeError, "cannot reuse already awaited coroutine");
}

static PyObject *wait_next(PyObject *self)
{
    PyObject *result;
    if (wait_resume(self, Py_None, &result) != PYGEN_RETURN) return result;
    if (result != Py_None) PyErr_SetObject(PyExc_StopIteration, result); /* no value is a tuple */
    Py_DECREF(result);
    return NULL;
}

static PyObject *wait_send(PyObject *self, PyObject *Py_UNUSED(value))
{
    PyObject *yielded = wait_next(self);
    if (yielded == NULL && !PyErr_Occurred()) PyErr_SetNone(PyExc_StopIteration);
    return yielded;
}

static PyObject *wait_close(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    ((dlab_py_wait *)self)->method = DLAB_PY_BEGUN;
    Py_RETURN_NONE;
}

static PyObject *wait_throw(PyObject *self, PyObject *error)
{
    ((dlab_py_wait *)self)->method = DLAB_PY_BEGUN;
    if (PyExceptionInstance_Check(error)) PyErr_SetObject((PyObject *)Py_TYPE(error), error);
    else PyErr_SetNone(error);
    return NULL;
}

static PyObject *wait_name(PyObject *self, void *Py_UNUSED(closure))
{
    return PyUnicode_FromString(method_names[((dlab_py_wait *)self)->method]);
}

static PyObject *wait_is_unstarted(PyObject *self, void *Py_UNUSED(closure))
{
    return PyBool_FromLong(((dlab_py_wait *)self)->method != DLAB_PY_BEGUN);
}

static const PyMemberDef wait_members[] = {
    { "runner", T_OBJECT, offsetof(dlab_py_wait, runner), READONLY, NULL },
    { "_value", T_OBJECT, offsetof(dlab_py_wait, value), READONLY, NULL },
    { "timer", T_OBJECT, offsetof(dlab_py_wait, timer), READONLY, NULL },
    { "_taken_timers", T_OBJECT, offsetof(dlab_py_wait, taken_timers), READONLY, NULL },
    { "condition", T_OBJECT, offsetof(dlab_py_wait, condition), READONLY, NULL },
    { "places", T_OBJECT, offsetof(dlab_py_wait, places), READONLY, NULL },
    { "gathers", T_BOOL, offsetof(dlab_py_wait, gathers), 0, NULL },
    { "dests", T_OBJECT, offsetof(dlab_py_wait, dests), READONLY, NULL },
    { "ids", T_OBJECT, offsetof(dlab_py_wait, ids), READONLY, NULL },
    { "type", T_OBJECT, offsetof(dlab_py_wait, type), READONLY, NULL },
    { "_node", T_OBJECT, offsetof(dlab_py_wait, node), READONLY, NULL },
    { "_time", T_OBJECT, offsetof(dlab_py_wait, time), READONLY, NULL },
    { "_fields", T_OBJECT, offsetof(dlab_py_wait, fields), READONLY, NULL },
    { "_origin", T_OBJECT, offsetof(dlab_py_wait, origin), READONLY, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(wait)

/* If a wait is dropped before it has begun, its node's `_dl_drop_wait` fails the step. */
static void wait_drop(PyObject *self)
{
    const dlab_py_wait *wait = (dlab_py_wait *)self;
    if (wait->method != DLAB_PY_BEGUN && wait->node != NULL) {
        PyObject *type, *error, *trace;
        PyObject_GC_UnTrack(self);
        PyErr_Fetch(&type, &error, &trace);
        if (dlab_py_discard(PyObject_CallMethod(wait->node, "_dl_drop_wait", "sO", method_names[wait->method],
                                                wait->origin != NULL ? wait->origin : Py_None)) < 0)
            PyErr_Clear(); /* the garbage collector has begun to take the node apart */
        PyErr_Restore(type, error, trace);
    }
    wait_dealloc(self);
}

static PyMethodDef wait_methods[] = {
    { "send", wait_send, METH_O, NULL },
    { "throw", wait_throw, METH_O, NULL },
    { "close", wait_close, METH_NOARGS, NULL },
    { NULL, NULL, 0, NULL },
};

static PyGetSetDef wait_properties[] = {
    { "__name__", wait_name, NULL, NULL, NULL },
    { "is_unstarted", wait_is_unstarted, NULL, NULL, NULL },
    { NULL, NULL, NULL, NULL, NULL },
};

int dlab_py_wait_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("What a task waits for.") },
        { Py_am_await, DLAB_PY_SLOT(wait_await) },
        { Py_am_send, DLAB_PY_SLOT(wait_resume) },
        { Py_tp_iternext, DLAB_PY_SLOT(wait_next) },
        { Py_tp_methods, wait_methods },
        { Py_tp_getset, wait_properties },
        { Py_tp_traverse, DLAB_PY_SLOT(wait_traverse) },
        { Py_tp_clear, DLAB_PY_SLOT(wait_clear) },
        { Py_tp_dealloc, DLAB_PY_SLOT(wait_drop) },
        { Py_tp_members, DLAB_PY_SLOT(wait_members) },
        { 0, NULL },
    };
    state->wait =
        Py_XNewRef(dlab_py_add_base_type(module, "distlab._core.Wait", sizeof(dlab_py_wait), slots));
    if (state->wait == NULL || (state->no_wait = dlab_py_allocate(state->wait)) == NULL) return -1;
    ((dlab_py_wait *)state->no_wait)->is_awaited = true;
    return 0;
}
