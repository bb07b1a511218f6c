/* Tracks how many leading items of a list are unchanged since the last call, without visiting the contents of
 * its dicts.
 *
 * The tracker holds the items, and a mark for each dict and list inside them, parents first. A dict's mark is
 * the version that CPython gives it at every change, and a list's mark is its items. Any other mutable object
 * counts as changed, and so do dicts in Pythons that have no such version (from 3.13 on). */
#include "binding/node.h"

#include <string.h>

#include "engine/containers/rows.h"

static const char *const CHANGES = "distlab._core.change_tracker";
enum { DEPTH_MAX = 64, BLOCK = 256 };

typedef struct mark {
    PyObject *object; /* borrowed, and alive while the earlier marks are valid; NULL: changed */
    PyObject *items;  /* of a list, as a tuple */
    uint64_t version; /* of a dict */
    Py_ssize_t owner; /* the index of the top-level item that contains it */
} mark;

typedef struct changes {
    PyObject *items; /* list */
    DLAB_TYPED_ROWS(mark) marks;
    dlab_memory memory;
} changes;

static void forget(changes *tracker, Py_ssize_t from)
{
    while (tracker->marks.count > 0 && tracker->marks.rows[tracker->marks.count - 1].owner >= from)
        Py_XDECREF(tracker->marks.rows[--tracker->marks.count].items);
}

static void changes_release(PyObject *capsule)
{
    changes *tracker = PyCapsule_GetPointer(capsule, CHANGES);
    forget(tracker, 0);
    dlab_rows_free(&tracker->marks, &tracker->memory);
    Py_XDECREF(tracker->items);
    PyMem_Free(tracker);
}

static int push(changes *tracker, mark one)
{
    dlab_error err = { 0 };
    if (dlab_rows_push(&tracker->marks, &tracker->memory, &err, one) == DLAB_OK) return 0;
    Py_XDECREF(one.items);
    PyErr_NoMemory();
    return -1;
}

static int remember(changes *tracker, PyObject *value, Py_ssize_t owner, int depth)
{
    if (dlab_py_is_scalar(value) || PyFrozenSet_CheckExact(value)) return 0;
    if (depth < DEPTH_MAX && PyDict_CheckExact(value) && dlab_py_dicts_have_versions()) {
        PyObject *item;
        if (push(tracker, (mark){ value, NULL, dlab_py_dict_version(value), owner }) < 0) return -1;
        for (Py_ssize_t at = 0; PyDict_Next(value, &at, NULL, &item);)
            if (remember(tracker, item, owner, depth + 1) < 0) return -1;
        return 0;
    }
    if (depth < DEPTH_MAX && PyList_CheckExact(value)) {
        PyObject *items = PyList_AsTuple(value);
        if (items == NULL || push(tracker, (mark){ value, items, 0, owner }) < 0) return -1;
        value = items;
    }
    if (depth >= DEPTH_MAX || !PyTuple_CheckExact(value)) return push(tracker, (mark){ .owner = owner });
    for (Py_ssize_t k = 0; k < Py_SIZE(value); k++)
        if (remember(tracker, dlab_py_item(value, k), owner, depth + 1) < 0) return -1;
    return 0;
}

/* The number of leading items that are the same objects in a list and in a list or tuple. */
static Py_ssize_t common(PyObject *list, PyObject *other)
{
    const Py_ssize_t count = Py_MIN(Py_SIZE(list), Py_SIZE(other));
    PyObject **a = dlab_py_items(list), **b = dlab_py_items(other);
    Py_ssize_t k = 0;
    if (a == NULL || b == NULL) {
        while (k < count && dlab_py_item(list, k) == dlab_py_item(other, k)) k++;
        return k;
    }
    while (k + BLOCK <= count && memcmp(a + k, b + k, BLOCK * sizeof *a) == 0) k += BLOCK;
    while (k < count && a[k] == b[k]) k++;
    return k;
}

static bool holds(const mark *m)
{
    if (m->object == NULL) return false;
    if (m->items == NULL) return dlab_py_dict_version(m->object) == m->version;
    const Py_ssize_t count = Py_SIZE(m->items);
    return Py_SIZE(m->object) == count && common(m->object, m->items) == count;
}

static PyObject *core_unchanged_prefix(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *capsule, *list;
    if (!PyArg_ParseTuple(args, "OO!:unchanged_prefix", &capsule, &PyList_Type, &list)) return NULL;
    if (!PyList_CheckExact(list)) return PyErr_Format(PyExc_TypeError, "expected a list, not a subclass");
    changes *tracker = PyCapsule_GetPointer(capsule, CHANGES);
    if (tracker == NULL) return NULL;
    Py_ssize_t same = common(list, tracker->items);
    const mark *marks = tracker->marks.rows;
    for (size_t k = 0; k < tracker->marks.count && marks[k].owner < same; k++)
        if (!holds(&marks[k])) same = marks[k].owner;
    forget(tracker, same);
    if (PyList_SetSlice(tracker->items, same, PY_SSIZE_T_MAX, NULL) < 0) return NULL;
    for (Py_ssize_t k = same; k < Py_SIZE(list); k++) {
        PyObject *item = Py_NewRef(dlab_py_item(list, k));
        const bool failed = remember(tracker, item, k, 0) < 0 || PyList_Append(tracker->items, item) < 0;
        Py_DECREF(item);
        if (failed) return NULL;
    }
    return PyLong_FromSsize_t(same);
}

static PyObject *core_change_tracker(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(ignored))
{
    changes *tracker = PyMem_Calloc(1, sizeof *tracker);
    if (tracker == NULL) return PyErr_NoMemory();
    PyObject *capsule = PyCapsule_New(tracker, CHANGES, changes_release);
    if (capsule == NULL) PyMem_Free(tracker);
    else if ((tracker->items = PyList_New(0)) == NULL) Py_CLEAR(capsule);
    return capsule;
}

PyMethodDef dlab_py_changes_methods[] = {
    { "change_tracker", core_change_tracker, METH_NOARGS,
      PyDoc_STR("change_tracker()\n--\n\nAn empty tracker of changes, for unchanged_prefix.") },
    { "unchanged_prefix", core_unchanged_prefix, METH_VARARGS,
      PyDoc_STR("unchanged_prefix(tracker, items, /)\n--\n\n"
                "How many leading items of a list have certainly not changed since the last call.") },
    { NULL, NULL, 0, NULL },
};
