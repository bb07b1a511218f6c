/* A ledger says how much of a list is as it was at the last look, without visiting the contents of its dicts.
 *
 * It holds the items, and a mark for each dict and list inside them, parents first: the version that CPython
 * gives a dict at every change, or the items of a list. Anything else that can change counts as changed, and
 * so do dicts where they have no version (Python 3.14). */
#include "binding/node.h"

#include <string.h>

static const char *const CHANGES = "distlab._core.ledger";
enum { DEPTH_MAX = 64, BLOCK = 256 };

typedef struct mark {
    PyObject *object; /* borrowed: alive as long as the marks before it hold. NULL: counts as changed */
    PyObject *items;  /* of a list, as a tuple */
    uint64_t version; /* of a dict */
    Py_ssize_t owner; /* the position in the whole list */
} mark;

typedef struct changes {
    PyObject *items; /* list */
    dlab_buffer marks;
    dlab_memory memory;
} changes;

#if PY_VERSION_HEX < 0x030E0000 && !defined(Py_GIL_DISABLED)
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
static uint64_t version_of(PyObject *dict) { return ((PyDictObject *)dict)->ma_version_tag; }
#else
static uint64_t version_of(PyObject *Py_UNUSED(dict)) { return 0; }
#endif

static mark *marks_of(const changes *l) { return (mark *)(void *)l->marks.rows; }

static void forget(changes *l, Py_ssize_t from)
{
    while (l->marks.count > 0 && marks_of(l)[l->marks.count - 1].owner >= from)
        Py_XDECREF(marks_of(l)[--l->marks.count].items);
}

static void release(PyObject *capsule)
{
    changes *l = PyCapsule_GetPointer(capsule, CHANGES);
    forget(l, 0);
    dlab_buffer_free(&l->marks, &l->memory);
    Py_XDECREF(l->items);
    PyMem_Free(l);
}

static int push(changes *l, mark one)
{
    dlab_error err = { 0 };
    if (dlab_buffer_push(&l->marks, &l->memory, &one, 1, &err) == DLAB_OK) return 0;
    Py_XDECREF(one.items);
    PyErr_NoMemory();
    return -1;
}

static int remember(changes *l, PyObject *value, Py_ssize_t owner, int depth)
{
    if (dlab_py_is_scalar(value) || PyFrozenSet_CheckExact(value)) return 0;
    if (depth < DEPTH_MAX && PyDict_CheckExact(value) && version_of(value) != 0) {
        PyObject *item;
        if (push(l, (mark){ value, NULL, version_of(value), owner }) < 0) return -1;
        for (Py_ssize_t at = 0; PyDict_Next(value, &at, NULL, &item);)
            if (remember(l, item, owner, depth + 1) < 0) return -1;
        return 0;
    }
    if (depth < DEPTH_MAX && PyList_CheckExact(value)) {
        PyObject *items = PyList_AsTuple(value);
        if (items == NULL || push(l, (mark){ value, items, 0, owner }) < 0) return -1;
        value = items;
    }
    if (depth >= DEPTH_MAX || !PyTuple_CheckExact(value)) return push(l, (mark){ .owner = owner });
    for (Py_ssize_t k = 0; k < PyTuple_GET_SIZE(value); k++)
        if (remember(l, PyTuple_GET_ITEM(value, k), owner, depth + 1) < 0) return -1;
    return 0;
}

/* The number of leading items that are the same objects in a list and in a list or tuple. */
static Py_ssize_t common(PyObject *list, PyObject *other)
{
    const Py_ssize_t count = Py_MIN(PyList_GET_SIZE(list), PySequence_Fast_GET_SIZE(other));
    PyObject **a = PySequence_Fast_ITEMS(list), **b = PySequence_Fast_ITEMS(other);
    Py_ssize_t k = 0;
    while (k + BLOCK <= count && memcmp(a + k, b + k, BLOCK * sizeof *a) == 0) k += BLOCK;
    while (k < count && a[k] == b[k]) k++;
    return k;
}

static bool holds(const mark *m)
{
    if (m->object == NULL) return false;
    if (m->items == NULL) return version_of(m->object) == m->version;
    const Py_ssize_t count = PyTuple_GET_SIZE(m->items);
    return PyList_GET_SIZE(m->object) == count && common(m->object, m->items) == count;
}

static PyObject *core_changes_look(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *capsule, *list;
    if (!PyArg_ParseTuple(args, "OO!:ledger_look", &capsule, &PyList_Type, &list)) return NULL;
    changes *l = PyCapsule_GetPointer(capsule, CHANGES);
    if (l == NULL) return NULL;
    Py_ssize_t same = common(list, l->items);
    const mark *marks = marks_of(l);
    for (size_t k = 0; k < l->marks.count && marks[k].owner < same; k++)
        if (!holds(&marks[k])) same = marks[k].owner;
    forget(l, same);
    if (PyList_SetSlice(l->items, same, PY_SSIZE_T_MAX, NULL) < 0) return NULL;
    for (Py_ssize_t k = same; k < PyList_GET_SIZE(list); k++) {
        PyObject *item = Py_NewRef(PyList_GET_ITEM(list, k));
        const bool failed = remember(l, item, k, 0) < 0 || PyList_Append(l->items, item) < 0;
        Py_DECREF(item);
        if (failed) return NULL;
    }
    return PyLong_FromSsize_t(same);
}

static PyObject *core_changes(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(ignored))
{
    changes *l = PyMem_Calloc(1, sizeof *l);
    if (l == NULL) return PyErr_NoMemory();
    l->marks.row_size = sizeof(mark);
    PyObject *capsule = PyCapsule_New(l, CHANGES, release);
    if (capsule == NULL) PyMem_Free(l);
    else if ((l->items = PyList_New(0)) == NULL) Py_CLEAR(capsule);
    return capsule;
}

PyMethodDef dlab_py_changes_methods[] = {
    { "ledger", core_changes, METH_NOARGS, PyDoc_STR("ledger()\n--\n\nAn empty ledger, for ledger_look.") },
    { "ledger_look", core_changes_look, METH_VARARGS,
      PyDoc_STR("ledger_look(ledger, items, /)\n--\n\n"
                "How many leading items of a list have certainly not changed since the last look.") },
    { NULL, NULL, 0, NULL },
};
