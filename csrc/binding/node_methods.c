/* The type NodeBase has the methods of dl.Node that run for every message: `on_message`, `set_timer` and
 * those of node_sending.c. */
#include "binding/node_tasks.h"

/* The handler of a message. The node's `_dl_find_handler` deals with a new type and a missing handler. */
static PyObject *find_handler(dlab_py_state *state, PyObject *node, PyObject *message)
{
    PyObject *body =
        PyObject_TypeCheck(message, (PyTypeObject *)state->message) ? dlab_py_message_body(message) : NULL;
    PyObject *type = body != NULL && PyDict_CheckExact(body)
                         ? Py_XNewRef(PyDict_GetItemWithError(body, DLAB_PY_NAME(state, type)))
                         : NULL;
    if (type == NULL && !PyErr_Occurred()) type = PyObject_GetItem(message, DLAB_PY_NAME(state, type));
    PyObject *name = type != NULL ? PyDict_GetItemWithError(state->handler_names, type) : NULL;
    Py_XDECREF(type);
    if (name == NULL && PyErr_Occurred()) return NULL;
    PyObject *handler = name != NULL ? PyObject_GetAttr(node, name) : Py_NewRef(Py_None);
    if (handler != NULL && handler != Py_None) return handler;
    if (handler == NULL && !PyErr_ExceptionMatches(PyExc_AttributeError)) return NULL;
    Py_XDECREF(handler);
    PyErr_Clear();
    return PyObject_CallMethod(node, "_dl_find_handler", "(O)", message);
}

static PyObject *call_handler_of(dlab_py_state *state, PyObject *node, PyObject *message)
{
    PyObject *handler = find_handler(state, node, message);
    PyObject *values[] = { NULL, message };
    PyObject *result = handler != NULL ? dlab_py_vectorcall(handler, values + 1, 1, NULL) : NULL;
    Py_XDECREF(handler);
    return result;
}

/* Call the handler. If tasks are involved, the node's `_dl_start_handler` decides on the result. */
static PyObject *dispatch(dlab_py_state *state, PyObject *node, PyObject *message)
{
    PyObject *result = call_handler_of(state, node, message);
    if (result == NULL) return NULL;
    PyObject *tasks = ((dlab_py_node *)node)->tasks;
    const bool is_in_task = dlab_py_is_set(tasks) &&
                            PyObject_TypeCheck(tasks, (PyTypeObject *)state->tasks) &&
                            ((dlab_py_tasks *)tasks)->current != NULL;
    if (is_in_task || result != Py_None)
        dlab_py_replace(&result, DLAB_PY_CALL(state, node, start_handler, result));
    return result;
}

static PyObject *node_on_message(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                                 PyObject *keywords)
{
    static const char *const names[] = { "message", NULL };
    PyObject *message;
    if (dlab_py_bind_arguments("on_message(message)", names, args, count, keywords, &message) < 0)
        return NULL;
    return dispatch(PyType_GetModuleState(base), self, message);
}

PyObject *dlab_py_handle_message(dlab_py_state *state, PyObject *node, PyObject *message)
{
    PyObject *method = PyObject_GetAttr(node, DLAB_PY_NAME(state, on_message));
    if (method == NULL) return NULL;
    PyObject *values[] = { NULL, message };
    PyObject *result = dlab_py_is_method_of(method, node, DLAB_PY_FAST_METHOD(node_on_message))
                           ? call_handler_of(state, node, message)
                           : dlab_py_vectorcall(method, values + 1, 1, NULL);
    Py_DECREF(method);
    return result;
}

/* The host of a node if it is that of a simulation, borrowed; otherwise NULL. */
static PyObject *find_core_host(const dlab_py_state *state, PyObject *node)
{
    const dlab_py_stage *stage = dlab_py_stage_of(state, node);
    PyObject *host = stage != NULL ? stage->host : NULL;
    return host != NULL && Py_IS_TYPE(host, (PyTypeObject *)state->host) ? host : NULL;
}

/* Clocks. */

static dlab_py_state *find_state(PyObject *self)
{
    dlab_py_node *node = (dlab_py_node *)self;
    if (node->state == NULL) node->state = dlab_py_state_of_subclass(Py_TYPE(self));
    return node->state;
}

static PyObject *read_clock(PyObject *self, bool is_wall)
{
    const dlab_py_node *node = (dlab_py_node *)self;
    dlab_py_state *state = find_state(self);
    PyObject *name = is_wall ? DLAB_PY_NAME(state, wall) : DLAB_PY_NAME(state, now);
    if (dlab_py_is_set(node->tasks) && PyObject_TypeCheck(node->tasks, (PyTypeObject *)state->tasks) &&
        ((dlab_py_tasks *)node->tasks)->is_testing)
        return PyErr_Format(PyExc_RuntimeError,
                            "the condition of until reads self.%U, but is not tested when time passes; give "
                            "until a timeout, or use sleep",
                            name);
    if (node->stage == NULL) return PyErr_Format(PyExc_AttributeError, "a node has clocks only in a cluster");
    const dlab_hosted_input *input = is_wall ? NULL : dlab_py_input_of(state, find_core_host(state, self));
    return input != NULL ? PyFloat_FromDouble((double)input->now / 1e9) : PyObject_GetAttr(node->stage, name);
}

static PyObject *node_now(PyObject *self, void *Py_UNUSED(name)) { return read_clock(self, false); }
static PyObject *node_wall(PyObject *self, void *Py_UNUSED(name)) { return read_clock(self, true); }

static int refuse_clock(PyObject *Py_UNUSED(self), PyObject *Py_UNUSED(value), void *name)
{
    PyErr_Format(PyExc_AttributeError,
                 "self.%s is set by the cluster; choose another name for your attribute", (const char *)name);
    return -1;
}

static PyGetSetDef node_properties[] = {
    { "now", node_now, refuse_clock,
      PyDoc_STR("The monotonic clock of this node in s. It drifts but never jumps."), DLAB_PY_SLOT("now") },
    { "wall", node_wall, refuse_clock,
      PyDoc_STR("The wall clock of this node in s. It can be off and can jump."), DLAB_PY_SLOT("wall") },
    { NULL, NULL, NULL, NULL, NULL },
};

/* Set a timer for a usual time. The node's `_dl_set_timer` deals with all other cases. */
static PyObject *node_set_timer(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                                PyObject *keywords)
{
    static const char *const names[] = { "name", "after", NULL };
    PyObject *values[2];
    if (dlab_py_bind_arguments("set_timer(name, after)", names, args, count, keywords, values) < 0)
        return NULL;
    dlab_py_state *state = PyType_GetModuleState(base);
    PyObject *name = values[0], *after = values[1];
    PyObject *host = find_core_host(state, self);
    const bool has_name = PyUnicode_CheckExact(name) && PyUnicode_GetLength(name) > 0;
    double range[2];
    const int is_read = host != NULL && has_name ? dlab_py_read_time(state, host, after, range) : 0;
    if (is_read != 0) return is_read > 0 ? dlab_py_host_start_timer(host, name, range[0], range[1]) : NULL;
    return DLAB_PY_CALL(state, self, set_any_timer, name, after);
}

enum { NODE_METHOD = METH_METHOD | METH_FASTCALL | METH_KEYWORDS };

static PyMethodDef node_methods[] = {
    { "on_message", DLAB_PY_FAST_METHOD(node_on_message), NODE_METHOD,
      PyDoc_STR(
          "on_message($self, /, message)\n--\n\n"
          "Called for each message. By default, it calls ``on_TYPE(message)``; - in a type becomes _.") },
    { "send", DLAB_PY_FAST_METHOD(dlab_py_node_send), NODE_METHOD,
      PyDoc_STR("send($self, dest, type, /, **fields)\n--\n\n"
                "Send a message of this type to a node, a client or a service such as \"lin-kv\".\n\n"
                "The fields must be JSON data. Add ``msg_id=`` if the reply is to have ``in_reply_to``.") },
    { "send_body", DLAB_PY_FAST_METHOD(dlab_py_node_send_body), NODE_METHOD,
      PyDoc_STR(
          "send_body($self, /, dest, body)\n--\n\n"
          "Send a message that is given as a dict with the key \"type\", for example to forward one.") },
    { "reply", DLAB_PY_FAST_METHOD(dlab_py_node_reply), NODE_METHOD,
      PyDoc_STR("reply($self, message, type, /, **fields)\n--\n\n"
                "Answer a message, now or later. Instead of the message, its ``address`` can be given.") },
    { "set_timer", DLAB_PY_FAST_METHOD(node_set_timer), NODE_METHOD,
      PyDoc_STR("set_timer($self, /, name, after)\n--\n\n"
                "Call ``on_timer(name)`` after a time, given in s or as text such as \"50ms\".\n\n"
                "A pair (least, most) means a random time between the two. A distribution, or its text "
                "such as\n\"exponential(10ms)\", is drawn anew at each call. A timer of this name that is "
                "already set is replaced.") },
    { "sleep", DLAB_PY_FAST_METHOD(dlab_py_node_sleep), NODE_METHOD,
      PyDoc_STR("sleep($self, /, time)\n--\n\n"
                "Wait for a time, as in ``await self.sleep(\"50ms\")``. It takes any time that ``set_timer`` "
                "takes.") },
    { "until", DLAB_PY_FAST_METHOD(dlab_py_node_until), NODE_METHOD,
      PyDoc_STR(
          "until($self, /, condition, timeout=None)\n--\n\n"
          "Wait until a function returns true, as in ``await self.until(lambda: self.is_ready)``.\n\n"
          "The node tests it after each of its handlers and task steps, oldest waiter first, so it holds\n"
          "when the task goes on. It must not read a clock. After ``timeout``, this raises TimeoutError.") },
    { "call", DLAB_PY_FAST_METHOD(dlab_py_node_call), NODE_METHOD,
      PyDoc_STR(
          "call($self, dest, type, /, *, timeout=None, **fields)\n--\n\n"
          "Send a request and wait for its reply, as in ``reply = await self.call(\"n0\", \"get\", "
          "key=1)``.\n\n"
          "The receiver answers with ``reply``. A reply of the type \"error\" is returned like any other.\n"
          "After ``timeout``, the call raises TimeoutError. A whole body can take the place of the type.") },
    { "record", DLAB_PY_FAST_METHOD(dlab_py_node_record), NODE_METHOD,
      PyDoc_STR(
          "record($self, /, name, value=1)\n--\n\n"
          "Add a value to a result that the class declares in ``RESULTS``. A crash does not undo it.\n\n"
          "``RESULTS = {\"resends [count]\": 0, \"round_trip [s]\": []}`` declares a sum and samples. (0, "
          "0)\n"
          "declares a share, to which you give True or False; ([], []) a series over time; and None the\n"
          "latest value. All nodes add to the same results, which become columns of runs and sweeps. Like\n"
          "the built-in metrics, they cover the time from ``warmup`` to ``duration``; only a series covers\n"
          "the whole run.") },
    { "pool", DLAB_PY_FAST_METHOD(dlab_py_node_pool), NODE_METHOD,
      PyDoc_STR(
          "pool($self, /, name, size=1, key=None, timeout=None)\n--\n\n"
          "Hold one of ``size`` places, as in ``async with self.pool(\"connections\", 10):``.\n\n"
          "Tasks get their places in order, or TimeoutError after ``timeout``. Each ``key`` has its own\n"
          "places, such as a lock for each row. A pool belongs to its node, and a crash resets it.\n"
          "The returned object has ``busy`` and ``waiting``.") },
    { NULL, NULL, 0, NULL },
};

static const PyMemberDef node_members[] = {
    { "_dl_stage", T_OBJECT_EX, offsetof(dlab_py_node, stage), 0, NULL },
    { "_dl_tasks", T_OBJECT_EX, offsetof(dlab_py_node, tasks), 0, NULL },
    { "_dl_has_sizes", T_BOOL, offsetof(dlab_py_node, has_sizes), 0, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(node)

int dlab_py_methods_init(PyObject *module, dlab_py_state *state)
{
    state->handler_names = PyDict_New();
    if (PyModule_AddObjectRef(module, "HANDLER_NAMES", state->handler_names) < 0) return -1;
    PyType_Slot slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("The methods of a node that run for every message.") },
        { Py_tp_methods, node_methods },
        { Py_tp_getset, node_properties },
        DLAB_PY_LIFETIME_SLOTS(node),
        { 0, NULL },
    };
    state->node =
        Py_XNewRef(dlab_py_add_base_type(module, "distlab._core.NodeBase", sizeof(dlab_py_node), slots));
    return state->node != NULL ? 0 : -1;
}
