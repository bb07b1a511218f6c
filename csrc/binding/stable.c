/* What the binding needs and the stable ABI of Python 3.11 lacks. */
#include "binding/stable.h"

typedef PyObject *(*vector_function)(PyObject *, PyObject *const *, size_t, PyObject *);

PyObject *dlab_py_call(PyObject *function, PyObject *const *values, Py_ssize_t positional, PyObject *keywords)
{
    PyObject *args = PyTuple_New(positional), *result = NULL;
    if (args == NULL) return NULL;
    for (Py_ssize_t k = 0; k < positional; k++) dlab_py_fill(args, k, Py_NewRef(values[k]));
    PyObject *named = keywords != NULL ? PyDict_New() : NULL;
    for (Py_ssize_t k = 0; named != NULL && k < PyTuple_Size(keywords); k++)
        if (PyDict_SetItem(named, PyTuple_GetItem(keywords, k), values[positional + k]) < 0) Py_CLEAR(named);
    if (keywords == NULL || named != NULL) result = PyObject_Call(function, args, named);
    Py_XDECREF(named);
    Py_DECREF(args);
    return result;
}

PyObject *dlab_py_vectorcall(PyObject *function, PyObject **values, Py_ssize_t positional, PyObject *keywords)
{
    PyTypeObject *type = Py_TYPE(function);
    vector_function call = NULL;
    if (dlab_py_layouts_known() && PyType_HasFeature(type, DLAB_PY_TYPE_HAS_VECTORCALL))
        memcpy(&call, (char *)function + ((dlab_py_type_layout *)type)->tp_vectorcall_offset, sizeof call);
    if (call == NULL) return dlab_py_call(function, values, positional, keywords);
    return call(function, values, (size_t)positional | DLAB_PY_ARGUMENTS_OFFSET, keywords);
}

PyObject *dlab_py_call_one(PyObject *function, PyObject *value)
{
    return PyObject_CallFunctionObjArgs(function, value, NULL);
}

PyObject *dlab_py_set_default(PyObject *dict, PyObject *key, PyObject *value)
{
    PyObject *found = PyDict_GetItemWithError(dict, key);
    if (found != NULL || PyErr_Occurred()) return found;
    return PyDict_SetItem(dict, key, value) < 0 ? NULL : value;
}

PyObject *dlab_py_type_name(PyObject *value)
{
    PyTypeObject *type = Py_TYPE(value);
    PyObject *name = PyType_GetName(type);
    if (name == NULL || !PyType_HasFeature(type, Py_TPFLAGS_IMMUTABLETYPE)) return name;
    PyObject *module = PyObject_GetAttrString((PyObject *)type, "__module__");
    if (module == NULL) PyErr_Clear();
    else if (PyUnicode_Check(module) && PyUnicode_CompareWithASCIIString(module, "builtins") != 0)
        dlab_py_replace(&name, PyUnicode_FromFormat("%U.%U", module, name));
    Py_XDECREF(module);
    return name;
}

void dlab_py_free_instance(PyObject *self)
{
    PyTypeObject *type = Py_TYPE(self);
    if (PyType_IS_GC(type)) PyObject_GC_Del(self);
    else PyObject_Free(self);
    Py_DECREF((PyObject *)type);
}

/* Later headers assume, for example, that None needs no reference count. A wheel's tag keeps it from older
 * Pythons, but a build in a checkout has no tag. */
int dlab_py_check_version(void)
{
    if (Py_Version >> 16 >= PY_VERSION_HEX >> 16) return 0;
    PyErr_Format(PyExc_ImportError, "distlab was built for Python %d.%d or later: build it with this Python",
                 PY_MAJOR_VERSION, PY_MINOR_VERSION);
    return -1;
}
