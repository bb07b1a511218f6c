/* How the tasks of a node begin and end a wait: its timer, requests or condition. */
#include "binding/node_tasks.h"

/* Timers. A wait takes the free timer of its purpose with the lowest number. So the names stay few, and
 * mostly stay the same when a swarm, which knows a timer by its name, deletes other steps from a schedule. */

/* Whether the host is the core's, whose methods need no lookup. */
static bool has_core_host(const dlab_py_tasks *tasks)
{
    return tasks->host != NULL && Py_IS_TYPE(tasks->host, (PyTypeObject *)tasks->state->host);
}

static int cancel_timer(dlab_py_tasks *tasks, PyObject *name)
{
    return dlab_py_discard(has_core_host(tasks) ? dlab_py_host_cancel(tasks->host, name)
                                                : DLAB_PY_CALL(tasks->state, tasks->host, cancel, name));
}

typedef struct timer_place {
    PyObject *taken, *name; /* borrowed: the bytearray of its pool, and its name */
    Py_ssize_t number;
} timer_place;

/* Find the first free timer of a purpose. Returns 0 if there is none, and -1 with an exception. */
static int find_free_timer(dlab_py_tasks *tasks, PyObject *purpose, timer_place *place)
{
    PyObject *pool = PyDict_GetItemWithError(tasks->timer_pools, purpose);
    if (pool == NULL) return PyErr_Occurred() ? -1 : 0;
    PyObject *names = PyTuple_GetItem(pool, 1);
    if (names == NULL) return -1;
    place->taken = PyTuple_GetItem(pool, 0);
    if (dlab_py_instance_of((PyObject *)&PyByteArray_Type, place->taken) == NULL) return -1;
    const char *flags = PyByteArray_AsString(place->taken);
    const char *free_flag = memchr(flags, 0, (size_t)PyByteArray_Size(place->taken));
    if (free_flag == NULL) return 0;
    place->number = free_flag - flags;
    place->name = PyList_GetItem(names, place->number);
    return place->name != NULL ? 1 : -1;
}

/* Set a timer for a range of seconds. The subclass's `_add_timer` enlarges a full pool. */
static int take_timer(dlab_py_tasks *tasks, dlab_py_wait *wait, PyObject *purpose, const double range[2])
{
    timer_place place;
    int is_free;
    while ((is_free = find_free_timer(tasks, purpose, &place)) == 0)
        if (dlab_py_discard(PyObject_CallMethod((PyObject *)tasks, "_add_timer", "(O)", purpose)) < 0)
            return -1;
    if (is_free < 0 || PyDict_SetItem(tasks->timers, place.name, (PyObject *)wait) < 0) return -1;
    PyByteArray_AsString(place.taken)[place.number] = 1;
    wait->timer_number = place.number;
    dlab_py_replace(&wait->taken_timers, Py_NewRef(place.taken));
    dlab_py_replace(&wait->timer, Py_NewRef(place.name));
    if (has_core_host(tasks))
        return dlab_py_discard(dlab_py_host_start_timer(tasks->host, wait->timer, range[0], range[1]));
    return dlab_py_discard(
        PyObject_CallMethod(tasks->host, "set_timer", "Odd", wait->timer, range[0], range[1]));
}

/* Read a time as a range of seconds. The subclass's `_draw_range` deals with the unusual ones. */
static int draw_range(dlab_py_tasks *tasks, PyObject *time, double range[2])
{
    const int is_read = dlab_py_read_time(tasks->state, tasks->host, time, range);
    if (is_read != 0) return is_read < 0 ? -1 : 0;
    PyObject *pair = DLAB_PY_CALL(tasks->state, tasks, draw_range, time);
    const bool is_pair = pair != NULL && PyArg_ParseTuple(pair, "dd", &range[0], &range[1]);
    Py_XDECREF(pair);
    return is_pair ? 0 : -1;
}

/* The purpose of a timer, borrowed from `known`, which keeps the concatenation for each subject. */
static PyObject *name_purpose(PyObject *known, PyObject *prefix, PyObject *subject)
{
    PyObject *purpose = PyDict_GetItemWithError(known, subject);
    if (purpose != NULL || PyErr_Occurred()) return purpose;
    purpose = PyUnicode_FromFormat("%U%S", prefix, subject);
    const int code = purpose != NULL ? PyDict_SetItem(known, subject, purpose) : -1;
    Py_XDECREF(purpose);
    return code == 0 ? purpose : NULL;
}

static int start_timeout(dlab_py_tasks *tasks, dlab_py_wait *wait, PyObject *subject, const double range[2])
{
    PyObject *purpose =
        name_purpose(tasks->timeout_purposes, DLAB_PY_NAME(tasks->state, timeout_of), subject);
    return purpose != NULL ? take_timer(tasks, wait, purpose, range) : -1;
}

static int free_timer(dlab_py_tasks *tasks, dlab_py_wait *wait)
{
    if (wait->timer == NULL) return 0;
    if (wait->timer_number < PyByteArray_Size(wait->taken_timers))
        PyByteArray_AsString(wait->taken_timers)[wait->timer_number] = 0;
    const int code = PyDict_SetItem(tasks->timers, wait->timer, Py_None);
    Py_CLEAR(wait->timer);
    return code;
}

/* The name of the running task, as a new reference. */
static PyObject *name_current(const dlab_py_tasks *tasks)
{
    if (tasks->current == NULL) return PyUnicode_FromString("a task");
    return Py_NewRef(((dlab_py_runner *)tasks->current)->name);
}

int dlab_py_begin_sleep(dlab_py_tasks *tasks, dlab_py_wait *wait)
{
    double range[2];
    PyObject *name = draw_range(tasks, wait->time, range) == 0 ? name_current(tasks) : NULL;
    if (name == NULL) return -1;
    PyObject *purpose = name_purpose(tasks->sleep_purposes, DLAB_PY_NAME(tasks->state, sleep_in), name);
    Py_DECREF(name);
    return purpose != NULL ? take_timer(tasks, wait, purpose, range) : -1;
}

/* Timeouts. */

/* The subclass's `_expire` returns the TimeoutError of a wait. */
static PyObject *make_timeout(dlab_py_tasks *tasks, dlab_py_wait *wait)
{
    if (wait->places != NULL) dlab_py_count_timeout(tasks, wait);
    return DLAB_PY_CALL(tasks->state, tasks, expire, wait);
}

int dlab_py_limit_wait(dlab_py_tasks *tasks, dlab_py_wait *wait, PyObject *subject, PyObject *timeout)
{
    double range[2];
    if (draw_range(tasks, timeout, range) < 0) return -1;
    if (range[1] > 0) return start_timeout(tasks, wait, subject, range);
    PyObject *error = make_timeout(tasks, wait);
    if (error != NULL && dlab_py_end_wait(tasks, wait, Py_None, Py_None) == 0)
        PyErr_SetObject((PyObject *)Py_TYPE(error), error);
    Py_XDECREF(error);
    return -1;
}

PyObject *dlab_py_tasks_fire(PyObject *self, PyObject *name)
{
    dlab_py_tasks *tasks = (dlab_py_tasks *)self;
    PyObject *object = PyDict_GetItemWithError(tasks->timers, name);
    if (object == NULL)
        return PyErr_Occurred() ? NULL : DLAB_PY_CALL(tasks->state, tasks->node, on_timer, name);
    if (object == Py_None) Py_RETURN_NONE;
    dlab_py_wait *wait = dlab_py_instance_of(tasks->state->wait, object);
    if (wait == NULL) return NULL;

    Py_INCREF(object);
    const bool is_sleep = wait->dests == NULL && wait->condition == NULL && wait->places == NULL;
    PyObject *error = NULL;
    if (free_timer(tasks, wait) == 0) error = is_sleep ? Py_NewRef(Py_None) : make_timeout(tasks, wait);
    const int code = error != NULL ? dlab_py_end_wait(tasks, wait, Py_None, error) : -1;
    Py_XDECREF(error);
    Py_DECREF(object);
    return code == 0 ? Py_NewRef(Py_None) : NULL;
}

/* Conditions. */

/* The subclass's `_refuse_condition` explains one that is no function, or whose result is always true. */
int dlab_py_test_condition(dlab_py_tasks *tasks, PyObject *condition)
{
    const bool was_testing = tasks->is_testing;
    tasks->is_testing = true;
    PyObject *values[] = { NULL };
    PyObject *result = PyCallable_Check(condition) ? dlab_py_vectorcall(condition, values + 1, 0, NULL)
                                                   : Py_NewRef(condition);
    if (result != NULL &&
        (result == condition || PyCallable_Check(result) || dlab_py_is_coroutine(tasks->state, result)))
        dlab_py_replace(&result,
                        PyObject_CallMethod((PyObject *)tasks, "_refuse_condition", "OO", condition, result));
    const int truth = result != NULL ? PyObject_IsTrue(result) : -1;
    tasks->is_testing = was_testing;
    Py_XDECREF(result);
    return truth;
}

int dlab_py_begin_until(dlab_py_tasks *tasks, dlab_py_wait *wait)
{
    const int holds = dlab_py_test_condition(tasks, wait->condition);
    wait->is_awaited = holds > 0;
    if (holds != 0) return holds > 0 ? 0 : -1;
    int code = 0;
    if (wait->time != Py_None) {
        PyObject *name = name_current(tasks);
        PyObject *subject = name != NULL ? PyUnicode_FromFormat("until in %S", name) : NULL;
        code = subject != NULL ? dlab_py_limit_wait(tasks, wait, subject, wait->time) : -1;
        Py_XDECREF(subject);
        Py_XDECREF(name);
    }
    return code < 0 ? -1 : PyList_Append(tasks->conditions, (PyObject *)wait);
}

static int forget_condition(dlab_py_tasks *tasks, dlab_py_wait *wait)
{
    Py_CLEAR(wait->condition);
    for (Py_ssize_t k = 0; k < Py_SIZE(tasks->conditions); k++)
        if (dlab_py_item(tasks->conditions, k) == (PyObject *)wait)
            return PyList_SetSlice(tasks->conditions, k, k + 1, NULL);
    return 0;
}

/* Requests. */

/* Send the body to each destination under an id of its own, and return the ids as a tuple. The last request
 * is the body itself, and the others are copies. */
static PyObject *send_each(dlab_py_tasks *tasks, PyObject *dests, PyObject *body)
{
    const Py_ssize_t count = Py_SIZE(dests);
    const long long first = tasks->next_id;
    tasks->next_id += count * tasks->id_step;
    PyObject *ids = PyTuple_New(count);
    for (Py_ssize_t k = 0; ids != NULL && k < count; k++) {
        PyObject *id = PyLong_FromLongLong(first + k * tasks->id_step);
        if (id == NULL) Py_CLEAR(ids);
        else dlab_py_fill(ids, k, id);
    }
    for (Py_ssize_t k = 0; ids != NULL && k < count; k++) {
        PyObject *request = k == count - 1 ? Py_NewRef(body) : PyDict_Copy(body);
        if (request == NULL ||
            PyDict_SetItem(request, DLAB_PY_NAME(tasks->state, msg_id), dlab_py_item(ids, k)) < 0 ||
            dlab_py_discard(
                DLAB_PY_CALL(tasks->state, tasks->node, send_body, dlab_py_item(dests, k), request)) < 0)
            Py_CLEAR(ids);
        Py_XDECREF(request);
    }
    return ids;
}

int dlab_py_send_requests(dlab_py_tasks *tasks, dlab_py_wait *wait, PyObject *dests, PyObject *body,
                          PyObject *timeout)
{
    if (!PyTuple_CheckExact(dests) || !PyDict_CheckExact(body)) {
        PyErr_SetString(PyExc_TypeError, "expected a tuple of destinations and a dict");
        return -1;
    }
    dlab_py_replace(&wait->dests, Py_NewRef(dests));
    dlab_py_replace(&wait->type, Py_XNewRef(PyDict_GetItemWithError(body, DLAB_PY_NAME(tasks->state, type))));
    dlab_py_replace(&wait->ids, send_each(tasks, dests, body));
    if (wait->ids == NULL) return -1;
    double range[2];
    if (timeout != Py_None &&
        (draw_range(tasks, timeout, range) < 0 ||
         start_timeout(tasks, wait, wait->type != NULL ? wait->type : Py_None, range) < 0))
        return -1;
    for (Py_ssize_t k = 0; k < Py_SIZE(wait->ids); k++)
        if (PyDict_SetItem(tasks->calls, dlab_py_item(wait->ids, k), (PyObject *)wait) < 0) return -1;
    return 0;
}

PyObject *dlab_py_tasks_send_requests(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    dlab_py_tasks *tasks = (dlab_py_tasks *)self;
    if (dlab_py_require_count(count, 4) < 0) return NULL;
    dlab_py_wait *wait = dlab_py_instance_of(tasks->state->wait, args[0]);
    if (wait == NULL || dlab_py_send_requests(tasks, wait, args[1], args[2], args[3]) < 0) return NULL;
    Py_RETURN_NONE;
}

/* The end of a wait. */

int dlab_py_end_wait(dlab_py_tasks *tasks, dlab_py_wait *wait, PyObject *value, PyObject *error)
{
    if (wait->timer != NULL && (cancel_timer(tasks, wait->timer) < 0 || free_timer(tasks, wait) < 0))
        return -1;
    for (Py_ssize_t k = 0; wait->ids != NULL && k < Py_SIZE(wait->ids) && PyDict_Size(tasks->calls) > 0;
         k++) {
        PyObject *id = dlab_py_item(wait->ids, k);
        if (PyDict_Contains(tasks->calls, id) == 1 && PyDict_DelItem(tasks->calls, id) < 0) return -1;
    }
    if (wait->condition != NULL && forget_condition(tasks, wait) < 0) return -1;
    if (wait->places != NULL && dlab_py_leave_queue(wait) < 0) return -1;
    dlab_py_replace(&wait->value, Py_NewRef(value));
    const int code = wait->runner != NULL ? dlab_py_wake(tasks, wait->runner, error) : 0;
    Py_CLEAR(wait->runner);
    return code;
}

PyObject *dlab_py_tasks_end_wait(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    dlab_py_tasks *tasks = (dlab_py_tasks *)self;
    if (dlab_py_require_count(count, 3) < 0) return NULL;
    dlab_py_wait *wait = dlab_py_instance_of(tasks->state->wait, args[0]);
    return wait == NULL || dlab_py_end_wait(tasks, wait, args[1], args[2]) < 0 ? NULL : Py_NewRef(Py_None);
}

/* The id of this node's call that a message answers, in time or not; borrowed. NULL if there is none. */
static PyObject *find_call_id(const dlab_py_tasks *tasks, PyObject *message)
{
    const bool is_message = PyObject_TypeCheck(message, (PyTypeObject *)tasks->state->message);
    PyObject *body = is_message ? dlab_py_message_body(message) : NULL;
    PyObject *id =
        body != NULL ? PyDict_GetItemWithError(body, DLAB_PY_NAME(tasks->state, in_reply_to)) : NULL;
    if (id == NULL || !PyLong_CheckExact(id) || tasks->id_step <= 0) return NULL;
    int overflow;
    const long long number = PyLong_AsLongLongAndOverflow(id, &overflow);
    if (number < tasks->first_id || number >= tasks->next_id) return NULL;
    return (number - tasks->first_id) % tasks->id_step == 0 ? id : NULL;
}

PyObject *dlab_py_tasks_is_reply(PyObject *self, PyObject *message)
{
    return PyBool_FromLong(find_call_id((dlab_py_tasks *)self, message) != NULL);
}

PyObject *dlab_py_tasks_deliver(PyObject *self, PyObject *message)
{
    dlab_py_tasks *tasks = (dlab_py_tasks *)self;
    dlab_py_state *state = tasks->state;
    PyObject *id = find_call_id(tasks, message);
    if (id == NULL) return dlab_py_handle_message(state, tasks->node, message);

    PyObject *wait = Py_XNewRef(PyDict_GetItemWithError(tasks->calls, id));
    if (wait == NULL) return PyErr_Occurred() ? NULL : Py_NewRef(Py_None); /* it is late, or a copy */
    int code = PyDict_DelItem(tasks->calls, id);
    if (code == 0 && dlab_py_instance_of(state->wait, wait) == NULL) code = -1;
    if (code == 0 && ((dlab_py_wait *)wait)->gathers)
        code = dlab_py_discard(DLAB_PY_CALL(state, wait, receive, self, id, message));
    else if (code == 0) code = dlab_py_end_wait(tasks, (dlab_py_wait *)wait, message, Py_None);
    Py_DECREF(wait);
    return code == 0 ? Py_NewRef(Py_None) : NULL;
}
