/* The type StageBase: its method `step` turns an event of the core, or of a search, into a handler call. The
 * subclass in _nodes/stage.py creates the nodes and explains their exceptions. */
#include "binding/node_tasks.h"

typedef struct stage_event {
    long kind; /* a dlab_hosted_event */
    Py_ssize_t node;
    long long sender;
    const char *body; /* of a message */
    PyObject *data;   /* the timer's name or the disk's content */
} stage_event;

static PyObject *read_message(const dlab_py_stage *stage, const stage_event *event)
{
    PyObject *src = PySequence_GetItem(stage->senders, (Py_ssize_t)event->sender);
    PyObject *dest = src != NULL ? PySequence_GetItem(stage->senders, event->node) : NULL;
    PyObject *message =
        dest != NULL ? dlab_py_read_message(stage->message_type, src, dest, event->body, stage->strings)
                     : NULL;
    Py_XDECREF(dest);
    Py_XDECREF(src);
    return message;
}

static int note_type(const dlab_py_stage *stage, PyObject *message)
{
    PyObject *type = PyObject_GetItem(message, DLAB_PY_NAME(stage->state, type));
    const int code = type != NULL ? PySet_Add(stage->delivered, type) : -1;
    Py_XDECREF(type);
    return code;
}

/* Return the result of the event's handler. If the node has tasks, they see messages and timers first. */
static PyObject *call_handler(dlab_py_stage *stage, const stage_event *event, PyObject *node,
                              dlab_py_tasks *tasks)
{
    dlab_py_state *state = stage->state;
    const bool asks_tasks = tasks != NULL && !tasks->is_enclosed;
    if (event->kind == DLAB_HOSTED_TIMER && stage->fired != NULL && PySet_Add(stage->fired, event->data) < 0)
        return NULL;
    if (event->kind == DLAB_HOSTED_TIMER)
        return asks_tasks ? dlab_py_tasks_fire((PyObject *)tasks, event->data)
                          : DLAB_PY_CALL(state, node, on_timer, event->data);
    if (event->kind != DLAB_HOSTED_MESSAGE)
        return PyObject_CallMethod((PyObject *)stage, "_start", "lnO", event->kind, event->node, event->data);
    PyObject *message = read_message(stage, event);
    if (message != NULL && stage->delivered != NULL && note_type(stage, message) < 0) Py_CLEAR(message);
    if (message == NULL) return NULL;
    PyObject *result = asks_tasks ? dlab_py_tasks_deliver((PyObject *)tasks, message)
                                  : dlab_py_handle_message(state, node, message);
    Py_DECREF(message);
    return result;
}

static PyObject *tasks_or_none(PyObject *node)
{
    PyObject *tasks = ((dlab_py_node *)node)->tasks;
    return Py_NewRef(tasks != NULL ? tasks : Py_None);
}

/* The step of a node that has no tasks. If it begins to use them, they finish the step. */
static int step_without_tasks(dlab_py_stage *stage, const stage_event *event, PyObject *node)
{
    dlab_py_state *state = stage->state;
    PyObject *result = call_handler(stage, event, node, NULL);
    if (result == NULL) return -1;
    PyObject *tasks = dlab_py_is_coroutine(state, result)
                          ? Py_XNewRef((PyObject *)dlab_py_tasks_of(state, node))
                          : tasks_or_none(node);
    int code = tasks == Py_None ? 0 : -1;
    if (dlab_py_is_set(tasks) && dlab_py_instance_of(state->tasks, tasks) != NULL)
        code = dlab_py_end_step((dlab_py_tasks *)tasks, Py_NewRef(result));
    Py_XDECREF(tasks);
    Py_DECREF(result);
    return code;
}

static int step_node(dlab_py_stage *stage, const stage_event *event, PyObject *node)
{
    if (dlab_py_instance_of(stage->state->node, node) == NULL) return -1;
    PyObject *object = tasks_or_none(node);
    int code = -1;
    dlab_py_tasks *tasks = NULL;
    if (object == Py_None) code = step_without_tasks(stage, event, node);
    else tasks = dlab_py_instance_of(stage->state->tasks, object);
    if (tasks != NULL) code = dlab_py_end_step(tasks, call_handler(stage, event, node, tasks));
    Py_DECREF(object);
    return code;
}

/* Take a step. The subclass's `_renew` creates a node that starts, and its `_fail` raises any exception. */
static PyObject *take_step(PyObject *self, const stage_event *event)
{
    dlab_py_stage *stage = (dlab_py_stage *)self;
    if (stage->nodes == NULL || stage->senders == NULL || stage->message_type == NULL ||
        stage->strings == NULL)
        return PyErr_Format(PyExc_RuntimeError, "the run has not begun");
    const bool starts = event->kind == DLAB_HOSTED_START || event->kind == DLAB_HOSTED_RESTART;
    if (starts && dlab_py_discard(PyObject_CallMethod(self, "_renew", "ln", event->kind, event->node)) < 0)
        return NULL;
    PyObject *node = PySequence_GetItem(stage->nodes, event->node);
    if (node == NULL) return NULL;

    if (++stage->calls == DLAB_PY_STEPS_WITH_ORIGINS &&
        dlab_py_discard(PyObject_CallMethod(self, "_forget_origins", NULL)) < 0) {
        Py_DECREF(node);
        return NULL;
    }
    dlab_py_replace(&stage->stepping, Py_NewRef(node));
    const int code = step_node(stage, event, node);
    Py_CLEAR(stage->stepping);
    Py_DECREF(node);
    if (code == 0) Py_RETURN_NONE;
    PyObject *error = dlab_py_take_exception();
    PyObject *data = event->body != NULL ? dlab_py_text(event->body) : Py_NewRef(event->data);
    return PyObject_CallMethod(self, "_fail", "NlnNL", error, event->kind, event->node, data, event->sender);
}

/* The arguments are the kind of the event, the number of the node, the data and the number of the sender. */
static PyObject *stage_step(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    if (dlab_py_require_count(count, 4) < 0) return NULL;
    stage_event event = { .kind = PyLong_AsLong(args[0]), .data = args[2] };
    if (!PyErr_Occurred()) event.node = PyLong_AsSsize_t(args[1]);
    if (!PyErr_Occurred()) event.sender = PyLong_AsLongLong(args[3]);
    if (!PyErr_Occurred() && event.kind == DLAB_HOSTED_MESSAGE) event.body = dlab_py_utf8(args[2]);
    return PyErr_Occurred() ? NULL : take_step(self, &event);
}

bool dlab_py_is_own_step(PyObject *step)
{
    return PyCFunction_Check(step) && PyCFunction_GetFunction(step) == DLAB_PY_FAST_METHOD(stage_step);
}

PyObject *dlab_py_stage_receive(PyObject *stage, const dlab_hosted_input *input)
{
    stage_event event = { .kind = input->event, .node = (Py_ssize_t)input->node, .sender = input->from };
    PyObject *strings = ((dlab_py_stage *)stage)->strings;
    if (input->event == DLAB_HOSTED_MESSAGE) event.body = input->data.at;
    else if (strings != NULL &&
             (event.data = dlab_py_shared_string(strings, input->data.at, input->data.length)) == NULL)
        return NULL;
    PyObject *result = take_step(stage, &event);
    Py_XDECREF(event.data);
    return result;
}

static PyObject *stage_new(PyTypeObject *type, PyObject *Py_UNUSED(args), PyObject *Py_UNUSED(kwargs))
{
    dlab_py_stage *stage = (dlab_py_stage *)PyType_GenericAlloc(type, 0);
    if (stage != NULL) stage->state = dlab_py_state_of_subclass(type);
    return (PyObject *)stage;
}

static const PyMemberDef stage_members[] = {
    { "host", T_OBJECT_EX, offsetof(dlab_py_stage, host), 0, NULL },
    { "numbers", T_OBJECT_EX, offsetof(dlab_py_stage, numbers), 0, NULL },
    { "nodes", T_OBJECT_EX, offsetof(dlab_py_stage, nodes), 0, NULL },
    { "senders", T_OBJECT_EX, offsetof(dlab_py_stage, senders), 0, NULL },
    { "_message_type", T_OBJECT_EX, offsetof(dlab_py_stage, message_type), 0, NULL },
    { "_strings", T_OBJECT_EX, offsetof(dlab_py_stage, strings), 0, NULL },
    { "_tallies", T_OBJECT, offsetof(dlab_py_stage, tallies), 0, NULL },
    { "stepping", T_OBJECT, offsetof(dlab_py_stage, stepping), 0, NULL },
    { "delivered", T_OBJECT_EX, offsetof(dlab_py_stage, delivered), 0, NULL },
    { "fired", T_OBJECT_EX, offsetof(dlab_py_stage, fired), 0, NULL },
    { "_forgets_origins", T_BOOL, offsetof(dlab_py_stage, forgets_origins), 0, NULL },
    { "calls", T_LONGLONG, offsetof(dlab_py_stage, calls), 0, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(stage)

static PyMethodDef stage_methods[] = {
    { "step", DLAB_PY_FAST_METHOD(stage_step), METH_FASTCALL,
      PyDoc_STR("Call a handler. The data is the message's body, the timer's name or the disk's content.") },
    { NULL, NULL, 0, NULL },
};

int dlab_py_stage_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("The steps of the nodes of a run.") },
        { Py_tp_new, DLAB_PY_SLOT(stage_new) },
        { Py_tp_methods, stage_methods },
        DLAB_PY_LIFETIME_SLOTS(stage),
        { 0, NULL },
    };
    state->stage =
        Py_XNewRef(dlab_py_add_base_type(module, "distlab._core.StageBase", sizeof(dlab_py_stage), slots));
    return state->stage != NULL ? 0 : -1;
}
