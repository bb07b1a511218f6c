/* Copies of plain data for the disk of a node. A copy shares with the copy before it whatever has not
 * changed, so that persisting a long log costs a comparison, and memory only for what is new. */
#include "binding/node.h"

enum { COPY_DEPTH_MAX = 200 };

static PyObject *deep_copy(PyObject *value, PyObject *before, PyObject *other, int depth);

static bool is_sequence(PyObject *value) { return PyList_CheckExact(value) || PyTuple_CheckExact(value); }

/* Does `copy` still equal the value? A copy shares only immutable objects with it, so identical objects have
 * equal contents. False is always a safe answer. */
static bool unchanged(PyObject *value, PyObject *copy, int depth)
{
    if (value == copy) return true;
    if (Py_TYPE(value) != Py_TYPE(copy) || depth > COPY_DEPTH_MAX) return false;
    if (is_sequence(value)) {
        const Py_ssize_t count = Py_SIZE(value);
        if (count != Py_SIZE(copy)) return false;
        PyObject **a = dlab_py_items(value), **b = dlab_py_items(copy);
        if (a != NULL && b != NULL) {
            for (Py_ssize_t k = 0; k < count; k++)
                if (a[k] != b[k] && !unchanged(a[k], b[k], depth + 1)) return false;
            return true;
        }
        for (Py_ssize_t k = 0; k < count; k++)
            if (!unchanged(dlab_py_item(value, k), dlab_py_item(copy, k), depth + 1)) return false;
        return true;
    }
    if (!PyDict_CheckExact(value)) return false;
    const Py_ssize_t size = PyDict_Size(value);
    if (size != PyDict_Size(copy)) return false;
    PyObject *key, *item, *old_key, *old;
    for (Py_ssize_t at = 0, old_at = 0, left = size; left > 0; left--) {
        if (!PyDict_Next(value, &at, &key, &item) || !PyDict_Next(copy, &old_at, &old_key, &old))
            return false;
        if (key != old_key || (item != old && !unchanged(item, old, depth + 1))) return false;
    }
    return true;
}

static PyObject *copy_sequence(PyObject *value, PyObject *before, PyObject *other, int depth)
{
    const bool list = PyList_CheckExact(value);
    const Py_ssize_t count = Py_SIZE(value);
    const Py_ssize_t known = before != NULL ? Py_SIZE(before) : 0;
    PyObject *copy = list ? PyList_New(count) : PyTuple_New(count);
    bool shared = !list;
    for (Py_ssize_t k = 0; copy != NULL && k < count; k++) {
        /* `other` is Python code, and so may have shortened the list. */
        PyObject *item = k < Py_SIZE(value) ? dlab_py_item(value, k) : Py_None;
        PyObject *old = k < known ? dlab_py_item(before, k) : NULL;
        PyObject *made = item == old ? Py_NewRef(item) : deep_copy(item, old, other, depth + 1);
        shared = shared && made == item;
        if (made == NULL) Py_CLEAR(copy);
        else dlab_py_fill(copy, k, made);
    }
    if (copy != NULL && shared) dlab_py_replace(&copy, Py_NewRef(value));
    return copy;
}

/* Check that a key or a member of a set is plain data. It is immutable, so it needs no copy. */
static int check_key(PyObject *key, PyObject *other, int depth)
{
    if (dlab_py_is_scalar(key)) return 0;
    PyObject *copy = deep_copy(key, NULL, other, depth + 1);
    Py_XDECREF(copy);
    return copy != NULL ? 0 : -1;
}

static PyObject *copy_dict(PyObject *value, PyObject *before, PyObject *other, int depth)
{
    PyObject *copy = PyDict_Copy(value), *key, *item, *old_key = NULL, *old = NULL;
    for (Py_ssize_t at = 0, old_at = 0; copy != NULL && PyDict_Next(copy, &at, &key, &item);) {
        const bool paired = before != NULL && PyDict_Next(before, &old_at, &old_key, &old) && key == old_key;
        if (paired && item == old) continue;
        PyObject *made = NULL;
        if (paired || check_key(key, other, depth) == 0)
            made = deep_copy(item, paired ? old : NULL, other, depth + 1);
        if (made == NULL || (made != item && PyDict_SetItem(copy, key, made) < 0)) Py_CLEAR(copy);
        Py_XDECREF(made);
    }
    return copy;
}

static PyObject *copy_set(PyObject *value, PyObject *other, int depth)
{
    PyObject *members = PyObject_GetIter(value), *member;
    if (members == NULL) return NULL;
    for (int failed = 0; !failed && (member = PyIter_Next(members)) != NULL; Py_DECREF(member))
        failed = check_key(member, other, depth);
    Py_DECREF(members);
    if (PyErr_Occurred()) return NULL;
    return PyFrozenSet_CheckExact(value) ? Py_NewRef(value) : PySet_New(value);
}

static PyObject *deep_copy(PyObject *value, PyObject *before, PyObject *other, int depth)
{
    if (dlab_py_is_scalar(value)) return Py_NewRef(value);
    if (depth > COPY_DEPTH_MAX)
        return PyErr_Format(PyExc_ValueError, "the data has more than %d levels", COPY_DEPTH_MAX);
    if (before != NULL && Py_TYPE(before) != Py_TYPE(value)) before = NULL;
    if (before != NULL && unchanged(value, before, depth)) return Py_NewRef(before);
    Py_INCREF(value);
    PyObject *copy = is_sequence(value)           ? copy_sequence(value, before, other, depth)
                     : PyDict_CheckExact(value)   ? copy_dict(value, before, other, depth)
                     : PyAnySet_CheckExact(value) ? copy_set(value, other, depth)
                                                  : dlab_py_call_one(other, value);
    Py_DECREF(value);
    return copy;
}

static PyObject *core_plain_copy(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *value, *before, *other;
    if (!PyArg_ParseTuple(args, "OOO:plain_copy", &value, &before, &other)) return NULL;
    return deep_copy(value, before, other, 0);
}

PyMethodDef dlab_py_copy_methods[] = {
    { "plain_copy", core_plain_copy, METH_VARARGS,
      PyDoc_STR("plain_copy(value, before, other, /)\n--\n\n"
                "A deep copy of plain data that shares its unchanged parts with an earlier copy, or None.\n"
                "other(value) copies anything else.") },
    { NULL, NULL, 0, NULL },
};
