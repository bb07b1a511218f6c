/* The types TasksBase and Runner: a step of a node resumes coroutines until all of them wait. How a task
 * fails, is cancelled or awaits another is left to the subclass in _nodes/tasks.py. */
#include "binding/node_tasks.h"

/* Running a task. */

dlab_py_tasks *dlab_py_tasks_of(dlab_py_state *state, PyObject *object)
{
    dlab_py_node *node = (dlab_py_node *)object;
    if (!dlab_py_is_set(node->tasks) &&
        dlab_py_discard(PyObject_CallMethod(object, "_dl_tasks_of", NULL)) < 0)
        return NULL;
    return dlab_py_instance_of(state->tasks, node->tasks);
}

/* Return a new runner for a coroutine. The creator is a runner or None. */
static PyObject *add_runner(dlab_py_tasks *tasks, PyObject *coroutine, PyObject *creator)
{
    dlab_py_runner *runner = dlab_py_allocate(tasks->state->runner);
    if (runner == NULL) return NULL;
    runner->coroutine = Py_NewRef(coroutine);
    runner->creator = Py_NewRef(creator);
    runner->name = PyObject_GetAttr(coroutine, DLAB_PY_NAME(tasks->state, dunder_name));
    if (runner->name == NULL && PyErr_ExceptionMatches(PyExc_AttributeError)) {
        PyErr_Clear();
        runner->name = PyUnicode_FromString("a task");
    }
    if (runner->name == NULL || PyDict_SetItem(tasks->runners, (PyObject *)runner, Py_None) < 0)
        Py_CLEAR(runner);
    return (PyObject *)runner;
}

/* Record how a task has ended. The subclass's `_finish` deals with errors and cancellations. */
static int finish(dlab_py_tasks *tasks, dlab_py_runner *runner, PyObject *value, PyObject *error)
{
    if (PyDict_DelItem(tasks->runners, (PyObject *)runner) < 0) return -1;
    runner->is_done = true;
    dlab_py_replace(&runner->value, Py_NewRef(value));
    PyObject *awaiters = runner->awaiters;
    for (Py_ssize_t k = 0; awaiters != NULL && PyList_CheckExact(awaiters) && k < Py_SIZE(awaiters); k++)
        if (dlab_py_wake(tasks, dlab_py_item(awaiters, k), Py_None) < 0) return -1;
    if (error != Py_None || runner->must_cancel || dlab_py_is_set(runner->failed_children))
        return dlab_py_discard(DLAB_PY_CALL(tasks->state, tasks, finish, runner, error));
    Py_CLEAR(runner->creator); /* or a chain of tasks that each start the next would never be freed */
    return 0;
}

/* Resuming a task has raised an exception. The subclass's `_catch` raises it again unless it only ends the
 * task, and returns the task's value and error. */
static int finish_with_exception(dlab_py_tasks *tasks, dlab_py_runner *runner, PyObject *raised)
{
    PyObject *value, *error;
    PyObject *pair = PyObject_CallMethod((PyObject *)tasks, "_catch", "(O)", raised);
    const bool is_pair = pair != NULL && PyArg_ParseTuple(pair, "OO", &value, &error);
    const int code = is_pair ? finish(tasks, runner, value, error) : -1;
    Py_XDECREF(pair);
    return code;
}

/* Record what a coroutine has yielded. The subclass's `_suspend` handles all but a wait. */
static int suspend(dlab_py_tasks *tasks, dlab_py_runner *runner, PyObject *awaited)
{
    if (!PyObject_TypeCheck(awaited, (PyTypeObject *)tasks->state->wait))
        return dlab_py_discard(PyObject_CallMethod((PyObject *)tasks, "_suspend", "OO", runner, awaited));
    dlab_py_replace(&((dlab_py_wait *)awaited)->runner, Py_NewRef((PyObject *)runner));
    dlab_py_replace(&runner->waits_for, Py_NewRef(awaited));
    if (!runner->must_cancel) return 0;
    return dlab_py_discard(DLAB_PY_CALL(tasks->state, tasks, cancel, runner)); /* it has cancelled itself */
}

/* Run a coroutine until it waits or ends. An error that is not NULL is raised in it first. */
static int resume(dlab_py_tasks *tasks, dlab_py_runner *runner, PyObject *error)
{
    PyObject *coroutine = Py_NewRef(runner->coroutine != NULL ? runner->coroutine : Py_None);
    PyObject *result = NULL;
    PySendResult status = PYGEN_ERROR;
    if (error == NULL) status = PyIter_Send(coroutine, Py_None, &result);
    else if ((result = PyObject_CallMethod(coroutine, "throw", "(O)", error)) != NULL) status = PYGEN_NEXT;
    if (status == PYGEN_ERROR) result = dlab_py_take_exception();
    Py_DECREF(coroutine);

    int code;
    if (status == PYGEN_NEXT) code = suspend(tasks, runner, result);
    else if (status == PYGEN_RETURN) code = finish(tasks, runner, result, Py_None);
    else code = finish_with_exception(tasks, runner, result);
    Py_XDECREF(result);
    return code;
}

/* Let a task go on, with its pending error or its cancellation. The caller holds a reference to it. */
static int advance(dlab_py_tasks *tasks, PyObject *object)
{
    dlab_py_runner *runner = dlab_py_instance_of(tasks->state->runner, object);
    if (runner == NULL) return -1;
    PyObject *error = runner->pending_error;
    runner->pending_error = NULL;
    if (runner->must_cancel) {
        runner->must_cancel = false;
        dlab_py_replace(&error, PyObject_CallMethod((PyObject *)tasks, "_make_cancellation", NULL));
        if (error == NULL) return -1;
    }
    /* A task that is cancelled after it has got a place never enters the block that would free it. */
    if (runner->granted != NULL && dlab_py_is_set(error) && dlab_py_free_place(tasks, runner->granted) < 0) {
        Py_DECREF(error);
        return -1;
    }
    Py_CLEAR(runner->granted);

    PyObject *outer = tasks->current;
    tasks->current = Py_NewRef(object);
    const int code = resume(tasks, runner, dlab_py_is_set(error) ? error : NULL);
    dlab_py_replace(&tasks->current, outer);
    Py_XDECREF(error);
    return code;
}

int dlab_py_wake(dlab_py_tasks *tasks, PyObject *object, PyObject *error)
{
    dlab_py_runner *runner = dlab_py_instance_of(tasks->state->runner, object);
    if (runner == NULL || PyList_Append(tasks->ready, object) < 0) return -1;
    dlab_py_replace(&runner->pending_error, Py_NewRef(error));
    Py_CLEAR(runner->waits_for);
    return 0;
}

/* Steps. */

/* End the oldest wait whose condition holds or raises an exception, and run its task at once, so that the
 * condition still holds. Returns 1 if there was one, 0 if not, and -1 with an exception. */
static int resume_first_satisfied(dlab_py_tasks *tasks)
{
    for (Py_ssize_t k = 0; k < Py_SIZE(tasks->conditions); k++) {
        dlab_py_wait *wait = (dlab_py_wait *)Py_NewRef(dlab_py_item(tasks->conditions, k));
        PyObject *condition = Py_NewRef(wait->condition);
        int code = wait->runner != NULL ? dlab_py_test_condition(tasks, condition) : 0;
        Py_DECREF(condition);
        if (code != 0 && wait->runner != NULL) { /* the condition has not cancelled its own task */
            dlab_py_runner *runner = (dlab_py_runner *)wait->runner;
            wait->runner = NULL;
            dlab_py_replace(&runner->pending_error, code < 0 ? dlab_py_take_exception() : NULL);
            Py_CLEAR(runner->waits_for);
            const bool has_failed =
                dlab_py_end_wait(tasks, wait, Py_None, Py_None) < 0 || advance(tasks, (PyObject *)runner) < 0;
            code = has_failed ? -1 : 1;
            Py_DECREF((PyObject *)runner);
        }
        Py_DECREF((PyObject *)wait);
        if (code != 0) return code;
    }
    return 0;
}

/* Run the ready tasks in order, also those that become ready meanwhile, until there is a mistake. The
 * conditions are tested before each of them, and at the end. */
static int run_ready(dlab_py_tasks *tasks)
{
    int code = 0;
    Py_ssize_t done = 0;
    while (code >= 0 && !dlab_py_is_set(tasks->mistake)) {
        if ((code = resume_first_satisfied(tasks)) != 0) continue;
        if (done >= Py_SIZE(tasks->ready)) break;
        /* The list lets go of the runner now, so that a long step does not keep finished tasks. */
        PyObject *runner = Py_NewRef(dlab_py_item(tasks->ready, done));
        (void)PyList_SetItem(tasks->ready, done++, Py_NewRef(Py_None));
        code = advance(tasks, runner);
        Py_DECREF(runner);
    }
    if (done > 0 && PyList_SetSlice(tasks->ready, 0, done, NULL) < 0) return -1;
    return code < 0 ? -1 : 0;
}

static int finish_step(dlab_py_tasks *tasks, PyObject *result)
{
    if (dlab_py_is_coroutine(tasks->state, result)) {
        PyObject *runner = add_runner(tasks, result, Py_None);
        const int code = runner != NULL ? advance(tasks, runner) : -1;
        Py_XDECREF(runner);
        if (code < 0) return -1;
    }
    if (run_ready(tasks) < 0) return -1;
    if (!dlab_py_is_set(tasks->mistake)) return 0;
    PyErr_SetObject((PyObject *)Py_TYPE(tasks->mistake), tasks->mistake);
    Py_CLEAR(tasks->mistake);
    return -1;
}

int dlab_py_end_step(dlab_py_tasks *tasks, PyObject *result)
{
    const int code = result != NULL ? finish_step(tasks, result) : -1;
    Py_XDECREF(result);
    return code;
}

/* The types. */

static PyObject *tasks_step(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    dlab_py_tasks *tasks = (dlab_py_tasks *)self;
    if (count == 0) return PyErr_Format(PyExc_TypeError, "expected a function and its arguments");
    PyObject *result = dlab_py_call(args[0], args + 1, count - 1, NULL);
    return dlab_py_end_step(tasks, result) < 0 ? NULL : Py_NewRef(Py_None);
}

static PyObject *tasks_add(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    return dlab_py_require_count(count, 2) < 0 ? NULL : add_runner((dlab_py_tasks *)self, args[0], args[1]);
}

static PyObject *tasks_advance(PyObject *self, PyObject *runner)
{
    return advance((dlab_py_tasks *)self, runner) < 0 ? NULL : Py_NewRef(Py_None);
}

static PyObject *tasks_wake(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    if (dlab_py_require_count(count, 2) < 0 || dlab_py_wake((dlab_py_tasks *)self, args[0], args[1]) < 0)
        return NULL;
    Py_RETURN_NONE;
}

static PyObject *tasks_new(PyTypeObject *type, PyObject *Py_UNUSED(args), PyObject *Py_UNUSED(kwargs))
{
    dlab_py_tasks *tasks = (dlab_py_tasks *)PyType_GenericAlloc(type, 0);
    if (tasks == NULL) return NULL;
    tasks->state = dlab_py_state_of_subclass(type);
    tasks->node = Py_NewRef(Py_None);
    tasks->host = Py_NewRef(Py_None);
    PyObject **dicts[] = { &tasks->calls, &tasks->timers,         &tasks->timer_pools,     &tasks->runners,
                           &tasks->pools, &tasks->sleep_purposes, &tasks->timeout_purposes };
    bool is_made = (tasks->ready = PyList_New(0)) != NULL && (tasks->conditions = PyList_New(0)) != NULL;
    for (size_t k = 0; is_made && k < sizeof dicts / sizeof *dicts; k++)
        is_made = (*dicts[k] = PyDict_New()) != NULL;
    if (!is_made) Py_CLEAR(tasks);
    return (PyObject *)tasks;
}

static const PyMemberDef tasks_members[] = {
    { "node", T_OBJECT, offsetof(dlab_py_tasks, node), 0, NULL },
    { "host", T_OBJECT, offsetof(dlab_py_tasks, host), 0, NULL },
    { "calls", T_OBJECT, offsetof(dlab_py_tasks, calls), READONLY, NULL },
    { "timers", T_OBJECT, offsetof(dlab_py_tasks, timers), READONLY, NULL },
    { "timer_pools", T_OBJECT, offsetof(dlab_py_tasks, timer_pools), READONLY, NULL },
    { "ready", T_OBJECT, offsetof(dlab_py_tasks, ready), READONLY, NULL },
    { "current", T_OBJECT, offsetof(dlab_py_tasks, current), READONLY, NULL },
    { "mistake", T_OBJECT, offsetof(dlab_py_tasks, mistake), 0, NULL },
    { "runners", T_OBJECT, offsetof(dlab_py_tasks, runners), READONLY, NULL },
    { "conditions", T_OBJECT, offsetof(dlab_py_tasks, conditions), READONLY, NULL },
    { "pools", T_OBJECT, offsetof(dlab_py_tasks, pools), READONLY, NULL },
    { "_sleep_purposes", T_OBJECT, offsetof(dlab_py_tasks, sleep_purposes), READONLY, NULL },
    { "_timeout_purposes", T_OBJECT, offsetof(dlab_py_tasks, timeout_purposes), READONLY, NULL },
    { "_spare_wait", T_OBJECT, offsetof(dlab_py_tasks, spare_wait), READONLY, NULL },
    { "has_ended", T_BOOL, offsetof(dlab_py_tasks, has_ended), 0, NULL },
    { "is_enclosed", T_BOOL, offsetof(dlab_py_tasks, is_enclosed), 0, NULL },
    { "first_id", T_LONGLONG, offsetof(dlab_py_tasks, first_id), 0, NULL },
    { "next_id", T_LONGLONG, offsetof(dlab_py_tasks, next_id), 0, NULL },
    { "id_step", T_LONGLONG, offsetof(dlab_py_tasks, id_step), 0, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(tasks)

static PyMethodDef tasks_methods[] = {
    { "step", DLAB_PY_FAST_METHOD(tasks_step), METH_FASTCALL,
      PyDoc_STR("Call a function with these arguments, and then run tasks until all of them wait.") },
    { "advance", tasks_advance, METH_O, PyDoc_STR("Run a task until it waits or ends.") },
    { "wake", DLAB_PY_FAST_METHOD(tasks_wake), METH_FASTCALL,
      PyDoc_STR("Let a task go on in this step, with an exception or None.") },
    { "add", DLAB_PY_FAST_METHOD(tasks_add), METH_FASTCALL,
      PyDoc_STR("Return a runner for a coroutine, whose creator is a runner or None.") },
    { "fire", dlab_py_tasks_fire, METH_O,
      PyDoc_STR("End the wait that has this timer, or handle a timer of the user.") },
    { "send_requests", DLAB_PY_FAST_METHOD(dlab_py_tasks_send_requests), METH_FASTCALL,
      PyDoc_STR("Let a wait ask these destinations with this body, with a timeout or None.") },
    { "is_reply", dlab_py_tasks_is_reply, METH_O,
      PyDoc_STR("Whether a message answers a call of this node, in time or not.") },
    { "deliver", dlab_py_tasks_deliver, METH_O,
      PyDoc_STR("Give a reply to its wait, drop a late one, and handle any other message.") },
    { "end_wait", DLAB_PY_FAST_METHOD(dlab_py_tasks_end_wait), METH_FASTCALL,
      PyDoc_STR("End a wait with a value, and an exception or None.") },
    { NULL, NULL, 0, NULL },
};

static const PyMemberDef runner_members[] = {
    { "coroutine", T_OBJECT_EX, offsetof(dlab_py_runner, coroutine), 0, NULL },
    { "waits_for", T_OBJECT, offsetof(dlab_py_runner, waits_for), 0, NULL },
    { "pending_error", T_OBJECT, offsetof(dlab_py_runner, pending_error), 0, NULL },
    { "granted", T_OBJECT, offsetof(dlab_py_runner, granted), READONLY, NULL },
    { "name", T_OBJECT, offsetof(dlab_py_runner, name), READONLY, NULL },
    { "creator", T_OBJECT, offsetof(dlab_py_runner, creator), 0, NULL },
    { "awaiters", T_OBJECT, offsetof(dlab_py_runner, awaiters), 0, NULL },
    { "failed_children", T_OBJECT, offsetof(dlab_py_runner, failed_children), 0, NULL },
    { "value", T_OBJECT, offsetof(dlab_py_runner, value), 0, NULL },
    { "error", T_OBJECT, offsetof(dlab_py_runner, error), 0, NULL },
    { "failed_at", T_DOUBLE, offsetof(dlab_py_runner, failed_at), 0, NULL },
    { "must_cancel", T_BOOL, offsetof(dlab_py_runner, must_cancel), 0, NULL },
    { "is_cancel_requested", T_BOOL, offsetof(dlab_py_runner, is_cancel_requested), 0, NULL },
    { "is_done", T_BOOL, offsetof(dlab_py_runner, is_done), 0, NULL },
    { "is_held", T_BOOL, offsetof(dlab_py_runner, is_held), 0, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(runner)

int dlab_py_tasks_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot tasks_slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("The steps and the waits of the tasks of a node.") },
        { Py_tp_new, DLAB_PY_SLOT(tasks_new) },
        { Py_tp_methods, tasks_methods },
        DLAB_PY_LIFETIME_SLOTS(tasks),
        { 0, NULL },
    };
    PyType_Slot runner_slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("A coroutine and its progress.") },
        DLAB_PY_LIFETIME_SLOTS(runner),
        { 0, NULL },
    };
    state->tasks = Py_XNewRef(
        dlab_py_add_base_type(module, "distlab._core.TasksBase", sizeof(dlab_py_tasks), tasks_slots));
    if (state->tasks == NULL) return -1;
    state->runner = Py_XNewRef(
        dlab_py_add_final_type(module, "distlab._core.Runner", sizeof(dlab_py_runner), runner_slots));
    return state->runner != NULL ? 0 : -1;
}
