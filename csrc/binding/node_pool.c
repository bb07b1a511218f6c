/* The types NodePool and Places, and the method `pool` of dl.Node.
 *
 * Places are what one name and key have on one incarnation of a node. A NodePool only says which places it
 * means, and how long to wait for one, so several tasks can use it at once. */
#include "binding/node_tasks.h"

#include "engine/protocol/hosted/hosted_pools.h"

typedef struct pool_places {
    PyObject_HEAD PyObject *name, *key;
    PyObject *queue; /* list: the waits in order, from `first` on. One that has ended stays until its turn */
    Py_ssize_t first, size, busy, waiting;
    int64_t meter; /* for the table "pools"; 0: none */
} pool_places;

typedef struct pool_request {
    PyObject_HEAD dlab_py_tasks *tasks;
    PyObject *name, *key, *timeout;
    pool_places *places; /* NULL until they are known to exist */
    Py_ssize_t size;
} pool_request;

/* The table "pools". Only the core's host has one. */

static dlab_hosted *core_of(const dlab_py_tasks *tasks)
{
    return dlab_py_input_of(tasks->state, tasks->host) != NULL ? ((dlab_py_host *)tasks->host)->hosted : NULL;
}

static void count_busy(const dlab_py_tasks *tasks, pool_places *places, int change)
{
    places->busy += change;
    if (places->meter > 0 && core_of(tasks) != NULL)
        dlab_hosted_count_busy(core_of(tasks), places->meter, change);
}

static void count_wait(const dlab_py_tasks *tasks, const pool_places *places, const dlab_py_wait *wait,
                       bool is_served)
{
    if (places->meter > 0 && core_of(tasks) != NULL)
        dlab_hosted_count_wait(core_of(tasks), places->meter, wait->asked_at_ns, is_served);
}

static int open_meter(const dlab_py_tasks *tasks, pool_places *places)
{
    dlab_hosted *hosted = core_of(tasks);
    Py_ssize_t length;
    const char *name = PyUnicode_AsUTF8AndSize(places->name, &length);
    if (name == NULL) return -1;
    if (length >= DLAB_TEXT_BYTES) {
        PyErr_Format(PyExc_ValueError, "the name of a pool has at most %d bytes, but %R has %zd",
                     DLAB_TEXT_BYTES - 1, places->name, length);
        return -1;
    }
    places->meter = hosted != NULL ? dlab_hosted_add_places(hosted, name, (size_t)length, places->size) : 0;
    if (places->meter < 0) (void)dlab_py_raise(tasks->state, dlab_hosted_error(hosted));
    return places->meter < 0 ? -1 : 0;
}

/* The queue. */

/* The oldest wait that has not ended, borrowed, or NULL. The list drops the others once they fill half. */
static dlab_py_wait *find_first_waiter(pool_places *places)
{
    const Py_ssize_t count = Py_SIZE(places->queue);
    while (places->first < count &&
           ((dlab_py_wait *)dlab_py_item(places->queue, places->first))->places == NULL)
        places->first++;
    const Py_ssize_t ended = places->first;
    if (ended >= 8 && 2 * ended >= count) {
        places->first = 0;
        if (PyList_SetSlice(places->queue, 0, ended, NULL) < 0) return NULL;
    }
    if (places->first == Py_SIZE(places->queue)) return NULL;
    return (dlab_py_wait *)dlab_py_item(places->queue, places->first);
}

int dlab_py_leave_queue(dlab_py_wait *wait)
{
    pool_places *places = (pool_places *)wait->places;
    wait->places = NULL;
    places->waiting--;
    const int code = find_first_waiter(places) == NULL && PyErr_Occurred() ? -1 : 0;
    Py_DECREF((PyObject *)places);
    return code;
}

void dlab_py_count_timeout(const dlab_py_tasks *tasks, const dlab_py_wait *wait)
{
    count_wait(tasks, (pool_places *)wait->places, wait, false);
}

/* A free place goes straight to the oldest waiter, so that no later task can take it first. */
int dlab_py_free_place(dlab_py_tasks *tasks, PyObject *object)
{
    pool_places *places = (pool_places *)object;
    if (places->waiting == 0) {
        count_busy(tasks, places, -1);
        return 0;
    }
    dlab_py_wait *wait = find_first_waiter(places);
    if (wait == NULL) return PyErr_Occurred() ? -1 : 0;
    count_wait(tasks, places, wait, true);
    Py_INCREF((PyObject *)wait);
    if (wait->runner != NULL) dlab_py_replace(&((dlab_py_runner *)wait->runner)->granted, Py_NewRef(object));
    const int code = dlab_py_end_wait(tasks, wait, wait->value, Py_None);
    Py_DECREF((PyObject *)wait);
    return code;
}

static int join_queue(pool_request *pool, dlab_py_wait *wait)
{
    if (PyList_Append(pool->places->queue, (PyObject *)wait) < 0) return -1;
    wait->places = Py_NewRef((PyObject *)pool->places);
    pool->places->waiting++;
    if (pool->timeout == Py_None) return 0;
    PyObject *subject = PyUnicode_FromFormat("pool %U", pool->name);
    const int code = subject != NULL ? dlab_py_limit_wait(pool->tasks, wait, subject, pool->timeout) : -1;
    Py_XDECREF(subject);
    if (code < 0 && wait->places != NULL) { /* the time is invalid */
        pool->places->waiting--;
        Py_CLEAR(wait->places);
    }
    return code;
}

/* Finding the places. */

/* Set `pool->places` if they exist. */
static int find_places(pool_request *pool)
{
    if (pool->places != NULL) return 0;
    PyObject *by_key = PyDict_GetItemWithError(pool->tasks->pools, pool->name);
    PyObject *places = by_key != NULL ? PyDict_GetItemWithError(by_key, pool->key) : NULL;
    if (places == NULL) return PyErr_Occurred() ? -1 : 0;
    pool->places = dlab_py_instance_of(pool->tasks->state->places, places);
    return Py_XNewRef((PyObject *)pool->places) != NULL ? 0 : -1;
}

static int create_places(pool_request *pool)
{
    PyObject *empty = PyDict_New();
    PyObject *by_key = empty != NULL ? dlab_py_set_default(pool->tasks->pools, pool->name, empty) : NULL;
    Py_XDECREF(empty);
    pool_places *places = by_key != NULL ? dlab_py_allocate(pool->tasks->state->places) : NULL;
    if (places == NULL) return -1;
    places->name = Py_NewRef(pool->name);
    places->key = Py_NewRef(pool->key);
    places->size = pool->size;
    places->queue = PyList_New(0);
    const int code = places->queue != NULL && open_meter(pool->tasks, places) == 0
                         ? PyDict_SetItem(by_key, pool->key, (PyObject *)places)
                         : -1;
    Py_DECREF((PyObject *)places);
    return code < 0 ? -1 : find_places(pool);
}

/* The type NodePool. */

/* Most tasks get a place at once, so one wait that has ended serves them all, unless somebody has kept it. */
static dlab_py_wait *take_spare_wait(dlab_py_tasks *tasks)
{
    if (tasks->spare_wait == NULL || Py_REFCNT(tasks->spare_wait) > 1)
        dlab_py_replace(&tasks->spare_wait, dlab_py_allocate(tasks->state->wait));
    return (dlab_py_wait *)Py_XNewRef(tasks->spare_wait);
}

static PyObject *pool_enter(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    pool_request *pool = (pool_request *)self;
    dlab_py_tasks *tasks = pool->tasks;
    if (find_places(pool) < 0 || (pool->places == NULL && create_places(pool) < 0)) return NULL;
    pool_places *places = pool->places;
    if (places->size != pool->size)
        return PyErr_Format(PyExc_ValueError,
                            "the pool %R has size=%zd, not %zd; give the same size wherever you enter it",
                            pool->name, places->size, pool->size);
    const bool is_free = places->busy < places->size && !tasks->has_ended;
    dlab_py_wait *wait = is_free ? take_spare_wait(tasks) : dlab_py_allocate(tasks->state->wait);
    if (wait == NULL) return NULL;
    dlab_py_replace(&wait->value, Py_NewRef(self));
    const dlab_hosted_input *input = dlab_py_input_of(tasks->state, tasks->host);
    if (input != NULL) wait->asked_at_ns = input->true_time;
    if (tasks->has_ended) return (PyObject *)wait; /* it waits for good */
    if (is_free) {
        count_busy(tasks, places, 1);
        count_wait(tasks, places, wait, true);
        wait->is_awaited = true;
    } else if (join_queue(pool, wait) < 0) {
        Py_CLEAR(wait);
    }
    return (PyObject *)wait;
}

static PyObject *pool_exit(PyObject *self, PyObject *const *Py_UNUSED(args), Py_ssize_t Py_UNUSED(count))
{
    pool_request *pool = (pool_request *)self;
    if (pool->tasks->has_ended) return Py_NewRef(pool->tasks->state->no_wait);
    if (find_places(pool) < 0) return NULL;
    if (pool->places == NULL || pool->places->busy == 0)
        return PyErr_Format(PyExc_RuntimeError, "no place of the pool %R is taken", pool->name);
    if (dlab_py_free_place(pool->tasks, (PyObject *)pool->places) < 0) return NULL;
    return Py_NewRef(pool->tasks->state->no_wait);
}

static PyObject *pool_busy(PyObject *self, void *Py_UNUSED(closure))
{
    pool_request *pool = (pool_request *)self;
    return find_places(pool) < 0 ? NULL : PyLong_FromSsize_t(pool->places ? pool->places->busy : 0);
}

static PyObject *pool_waiting(PyObject *self, void *Py_UNUSED(closure))
{
    pool_request *pool = (pool_request *)self;
    return find_places(pool) < 0 ? NULL : PyLong_FromSsize_t(pool->places ? pool->places->waiting : 0);
}

static PyObject *pool_repr(PyObject *self)
{
    return PyUnicode_FromFormat("<pool %R>", ((pool_request *)self)->name);
}

static PyObject *pool_copy(PyObject *self, PyObject *Py_UNUSED(memo)) { return Py_NewRef(self); }

/* The subclass's `_check_pool` refuses a name or a size, or converts a size such as 2.0. */
static Py_ssize_t read_size(dlab_py_tasks *tasks, PyObject *name, PyObject *given)
{
    int overflow;
    const long size = given == NULL              ? 1
                      : PyLong_CheckExact(given) ? PyLong_AsLongAndOverflow(given, &overflow)
                                                 : 0;
    if (size >= 1 && PyUnicode_CheckExact(name)) return size;
    PyObject *checked = given != NULL
                            ? PyObject_CallMethod((PyObject *)tasks, "_check_pool", "OO", name, given)
                            : PyObject_CallMethod((PyObject *)tasks, "_check_pool", "Oi", name, 1);
    const Py_ssize_t result = checked != NULL ? PyLong_AsSsize_t(checked) : -1;
    Py_XDECREF(checked);
    return result;
}

PyObject *dlab_py_node_pool(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                            PyObject *keywords)
{
    static const char *const names[] = { "name", "size", "key", "timeout", NULL };
    PyObject *values[4];
    if (dlab_py_bind_optional("pool(name, size=1, key=None, timeout=None)", names, 1, args, count, keywords,
                              values) < 0)
        return NULL;
    dlab_py_state *state = PyType_GetModuleState(base);
    dlab_py_tasks *tasks = dlab_py_tasks_of(state, self);
    const Py_ssize_t size = tasks != NULL ? read_size(tasks, values[0], values[1]) : -1;
    pool_request *pool = size > 0 ? dlab_py_allocate(state->pool) : NULL;
    if (pool == NULL) return NULL;
    pool->tasks = (dlab_py_tasks *)Py_NewRef((PyObject *)tasks);
    pool->name = Py_NewRef(values[0]);
    pool->size = size;
    pool->key = Py_NewRef(values[2] != NULL ? values[2] : Py_None);
    pool->timeout = Py_NewRef(values[3] != NULL ? values[3] : Py_None);
    return (PyObject *)pool;
}

static const PyMemberDef pool_members[] = {
    { "_tasks", T_OBJECT, offsetof(pool_request, tasks), READONLY, NULL },
    { "_name", T_OBJECT, offsetof(pool_request, name), READONLY, NULL },
    { "_key", T_OBJECT, offsetof(pool_request, key), READONLY, NULL },
    { "_timeout", T_OBJECT, offsetof(pool_request, timeout), READONLY, NULL },
    { "_places", T_OBJECT, offsetof(pool_request, places), READONLY, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(pool)

static PyMethodDef pool_methods[] = {
    { "__aenter__", pool_enter, METH_NOARGS, PyDoc_STR("Wait for a place, and take it.") },
    { "__aexit__", DLAB_PY_FAST_METHOD(pool_exit), METH_FASTCALL, PyDoc_STR("Free the place.") },
    { "__deepcopy__", pool_copy, METH_O, NULL },
    { NULL, NULL, 0, NULL },
};

static PyGetSetDef pool_properties[] = {
    { "busy", pool_busy, NULL, PyDoc_STR("The number of places that are taken."), NULL },
    { "waiting", pool_waiting, NULL, PyDoc_STR("The number of tasks that wait for a place."), NULL },
    { NULL, NULL, NULL, NULL, NULL },
};

static const PyMemberDef places_members[] = {
    { "name", T_OBJECT, offsetof(pool_places, name), READONLY, NULL },
    { "key", T_OBJECT, offsetof(pool_places, key), READONLY, NULL },
    { "_queue", T_OBJECT, offsetof(pool_places, queue), READONLY, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(places)

int dlab_py_places_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot pool_slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("What `self.pool` returns. `async with` holds one of its places.") },
        { Py_tp_methods, pool_methods },
        { Py_tp_getset, pool_properties },
        { Py_tp_repr, DLAB_PY_SLOT(pool_repr) },
        DLAB_PY_LIFETIME_SLOTS(pool),
        { 0, NULL },
    };
    PyType_Slot places_slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("The places that a pool has for one key.") },
        DLAB_PY_LIFETIME_SLOTS(places),
        { 0, NULL },
    };
    state->pool = Py_XNewRef(
        dlab_py_add_final_type(module, "distlab._core.NodePool", sizeof(pool_request), pool_slots));
    if (state->pool == NULL) return -1;
    state->places =
        Py_XNewRef(dlab_py_add_final_type(module, "distlab._core.Places", sizeof(pool_places), places_slots));
    return state->places != NULL ? 0 : -1;
}
