/* The inputs of a policy's method as Python objects.
 *
 * A sequence is a read-only view that computes only the values that are read, so sampling two of 100 replicas
 * costs two reads. A view that outlives its call takes a copy of the values. */
#include "binding/policy.h"

typedef struct view {
    PyObject ob_base;
    dlab_sequence values;
    const dlab_policy_input *input;
    PyObject *names;
    double *copy;
} view;

static PyObject *input_value(const dlab_policy_input *input, PyObject *names, double x)
{
    if (input->optional && !(x >= 0)) Py_RETURN_NONE;
    if (input->type == DLAB_DOUBLE || !(fabs(x) < 0x1p63)) return PyFloat_FromDouble(x);
    if (input->type == DLAB_BOOL) return Py_NewRef(x != 0 ? Py_True : Py_False);
    if (input->type == DLAB_CHOICE) return Py_XNewRef(PyList_GetItem(names, (Py_ssize_t)x));
    return PyLong_FromLongLong((long long)x);
}

PyObject *dlab_py_policy_input(dlab_py_state *state, const dlab_policy_input *input, PyObject *names,
                               const void *inputs)
{
    if (inputs == NULL) Py_RETURN_NONE;
    const void *at = (const char *)inputs + input->offset;
    if (input->many) {
        view *v = PyObject_New(view, (PyTypeObject *)state->sequence);
        if (v == NULL) return NULL;
        v->values = *(const dlab_sequence *)at;
        v->input = input;
        v->names = Py_NewRef(names);
        v->copy = NULL;
        return (PyObject *)v;
    }
    if (input->type == DLAB_DOUBLE) return input_value(input, names, *(const double *)at);
    if (input->type == DLAB_BOOL) return input_value(input, names, *(const bool *)at);
    if (input->type == DLAB_CHOICE) return input_value(input, names, *(const int32_t *)at);
    const int64_t whole = *(const int64_t *)at;
    return input->optional && whole < 0 ? Py_NewRef(Py_None) : PyLong_FromLongLong(whole);
}

static double read_copy(const void *source, int64_t index) { return ((const double *)source)[index]; }

int dlab_py_sequence_detach(PyObject *self)
{
    view *v = (view *)self;
    if (v->copy != NULL) return 0;
    v->copy = PyMem_Calloc((size_t)v->values.count, sizeof(double));
    const int64_t count = v->copy != NULL ? v->values.count : 0;
    for (int64_t i = 0; i < count; i++) v->copy[i] = dlab_sequence_at(&v->values, i);
    v->values = (dlab_sequence){ count, read_copy, v->copy };
    return v->copy != NULL ? 0 : -1;
}

static void view_free(PyObject *self)
{
    PyTypeObject *type = Py_TYPE(self);
    PyMem_Free(((view *)self)->copy);
    Py_DECREF(((view *)self)->names);
    PyObject_Free(self);
    Py_DECREF(type);
}

static Py_ssize_t view_length(PyObject *self) { return (Py_ssize_t)((view *)self)->values.count; }

static PyObject *view_item(PyObject *self, Py_ssize_t index)
{
    const view *v = (view *)self;
    if (index < 0 || index >= v->values.count)
        return PyErr_Format(PyExc_IndexError, "%s has %zd values, so the index %zd is out of range",
                            v->input->name, view_length(self), index);
    return input_value(v->input, v->names, v->values.read(v->values.source, index));
}

static PyObject *list_of(PyObject *self, Py_ssize_t start, Py_ssize_t step, Py_ssize_t count)
{
    PyObject *list = PyList_New(count);
    for (Py_ssize_t i = 0; list != NULL && i < count; i++) {
        PyObject *item = view_item(self, start + i * step);
        if (item == NULL) Py_CLEAR(list);
        else dlab_py_fill(list, i, item);
    }
    return list;
}

bool dlab_py_is_view(PyObject *object)
{
    return PyType_GetSlot(Py_TYPE(object), Py_tp_dealloc) == DLAB_PY_SLOT(view_free);
}

/* A view as a list; any other object as it is. */
static PyObject *plain(PyObject *object)
{
    return dlab_py_is_view(object) ? list_of(object, 0, 1, view_length(object)) : Py_NewRef(object);
}

static PyObject *view_subscript(PyObject *self, PyObject *key)
{
    const Py_ssize_t length = view_length(self);
    Py_ssize_t start, stop, step;
    if (PySlice_Check(key)) {
        if (PySlice_Unpack(key, &start, &stop, &step) < 0) return NULL;
        const Py_ssize_t count = PySlice_AdjustIndices(length, &start, &stop, step);
        return list_of(self, start, step, count);
    }
    const Py_ssize_t index = PyNumber_AsSsize_t(key, PyExc_IndexError);
    if (index == -1 && PyErr_Occurred()) return NULL;
    return view_item(self, index < 0 && index >= -length ? index + length : index);
}

static int view_assign(PyObject *self, PyObject *Py_UNUSED(key), PyObject *Py_UNUSED(value))
{
    const char *name = ((view *)self)->input->name;
    PyErr_Format(PyExc_TypeError, "%s is read-only; list(%s) is a copy that you can change", name, name);
    return -1;
}

static PyObject *on_lists(binaryfunc operation, PyObject *a, PyObject *b)
{
    PyObject *left = plain(a), *right = left != NULL ? plain(b) : NULL;
    PyObject *result = right != NULL ? operation(left, right) : NULL;
    Py_XDECREF(left);
    Py_XDECREF(right);
    return result;
}

static PyObject *view_add(PyObject *a, PyObject *b) { return on_lists(PyNumber_Add, a, b); }
static PyObject *view_multiply(PyObject *a, PyObject *b) { return on_lists(PyNumber_Multiply, a, b); }

static PyObject *view_compare(PyObject *self, PyObject *other, int operation)
{
    PyObject *list = plain(self);
    if (list != NULL) dlab_py_replace(&list, PyObject_RichCompare(list, other, operation));
    return list;
}

static PyObject *view_repr(PyObject *self)
{
    PyObject *list = plain(self);
    if (list != NULL) dlab_py_replace(&list, PyObject_Repr(list));
    return list;
}

/* The end of a lazy iteration costs an exception, which is as much as many values. */
static PyObject *view_iterate(PyObject *self)
{
    enum { LAZY_FROM = 128 };
    if (view_length(self) >= LAZY_FROM) return PySeqIter_New(self);
    PyObject *list = plain(self);
    if (list != NULL) dlab_py_replace(&list, PyObject_GetIter(list));
    return list;
}

static PyObject *list_method(PyObject *self, const char *name, PyObject *args)
{
    PyObject *result = plain(self);
    if (result != NULL) dlab_py_replace(&result, PyObject_GetAttrString(result, name));
    if (result != NULL) dlab_py_replace(&result, PyObject_Call(result, args, NULL));
    return result;
}

static PyObject *view_index(PyObject *self, PyObject *args) { return list_method(self, "index", args); }
static PyObject *view_count(PyObject *self, PyObject *args) { return list_method(self, "count", args); }
static PyObject *view_copy(PyObject *self, PyObject *Py_UNUSED(ignored)) { return plain(self); }

static PyObject *view_reduce(PyObject *self, PyObject *Py_UNUSED(ignored))
{
    return Py_BuildValue("(O(N))", (PyObject *)&PyList_Type, plain(self));
}

static PyMethodDef view_methods[] = {
    { "index", view_index, METH_VARARGS, PyDoc_STR("The first position of a value.") },
    { "count", view_count, METH_VARARGS, PyDoc_STR("The number of times that a value occurs.") },
    { "copy", view_copy, METH_NOARGS, PyDoc_STR("The values as a list.") },
    { "__reduce__", view_reduce, METH_NOARGS, NULL },
    { NULL, NULL, 0, NULL },
};

int dlab_py_sequence_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("An input of a policy with many values, as they were during the call.") },
        { Py_tp_dealloc, DLAB_PY_SLOT(view_free) },
        { Py_tp_repr, DLAB_PY_SLOT(view_repr) },
        { Py_tp_iter, DLAB_PY_SLOT(view_iterate) },
        { Py_tp_richcompare, DLAB_PY_SLOT(view_compare) },
        { Py_tp_methods, view_methods },
        { Py_sq_length, DLAB_PY_SLOT(view_length) },
        { Py_sq_item, DLAB_PY_SLOT(view_item) },
        { Py_mp_subscript, DLAB_PY_SLOT(view_subscript) },
        { Py_mp_ass_subscript, DLAB_PY_SLOT(view_assign) },
        { Py_nb_add, DLAB_PY_SLOT(view_add) },
        { Py_nb_multiply, DLAB_PY_SLOT(view_multiply) },
        { 0, NULL },
    };
    PyType_Spec spec = {
        .name = "distlab._core.ReadOnlyList",
        .basicsize = sizeof(view),
        /* Not immutable: Sequence.register has to mark it as a sequence for `match`. */
        .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_DISALLOW_INSTANTIATION,
        .slots = slots,
    };
    state->sequence = PyType_FromModuleAndSpec(module, &spec, NULL);
    return PyModule_AddObjectRef(module, "ReadOnlyList", state->sequence);
}
