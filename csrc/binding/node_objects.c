/* See node_objects.h. */
#include "binding/node_objects.h"

#include "binding/node_tasks.h"

int dlab_py_node_objects_init(PyObject *module, dlab_py_state *state)
{
    static const char *const texts[] = {
#define X(name, text) text,
        DLAB_PY_NODE_NAMES(X)
#undef X
    };
    const Py_ssize_t count = sizeof texts / sizeof *texts;
    if ((state->node_names = PyTuple_New(count)) == NULL) return -1;
    for (Py_ssize_t k = 0; k < count; k++) {
        PyObject *name = PyUnicode_InternFromString(texts[k]);
        if (name == NULL) return -1;
        dlab_py_fill(state->node_names, k, name);
    }
    PyObject *types = PyImport_ImportModule("types");
    state->coroutine = types != NULL ? PyObject_GetAttrString(types, "CoroutineType") : NULL;
    Py_XDECREF(types);
    if (state->coroutine == NULL || dlab_py_message_init(module, state) < 0 ||
        dlab_py_methods_init(module, state) < 0 || dlab_py_wait_init(module, state) < 0 ||
        dlab_py_tasks_init(module, state) < 0 || dlab_py_places_init(module, state) < 0 ||
        dlab_py_times_init(module, state) < 0 || dlab_py_tally_init(module, state) < 0)
        return -1;
    return dlab_py_stage_init(module, state);
}

static PyObject *add_type(PyObject *module, const char *name, size_t size, PyType_Slot *slots, unsigned flags)
{
    PyType_Spec spec = {
        .name = name,
        .basicsize = (int)size,
        .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_IMMUTABLETYPE | Py_TPFLAGS_HAVE_GC | flags,
        .slots = slots,
    };
    PyObject *type = PyType_FromModuleAndSpec(module, &spec, NULL);
    const int result = PyModule_AddObjectRef(module, strrchr(name, '.') + 1, type);
    Py_XDECREF(type);
    return result == 0 ? type : NULL;
}

PyObject *dlab_py_add_base_type(PyObject *module, const char *name, size_t size, PyType_Slot *slots)
{
    return add_type(module, name, size, slots, Py_TPFLAGS_BASETYPE);
}

PyObject *dlab_py_add_final_type(PyObject *module, const char *name, size_t size, PyType_Slot *slots)
{
    return add_type(module, name, size, slots, Py_TPFLAGS_DISALLOW_INSTANTIATION);
}

int dlab_py_visit_members(PyObject *self, const PyMemberDef *members, visitproc visit, void *arg)
{
    Py_VISIT(Py_TYPE(self));
    for (const PyMemberDef *member = members; member->name != NULL; member++)
        if (dlab_py_holds_object(member)) Py_VISIT(*dlab_py_member(self, member));
    return 0;
}

dlab_py_state *dlab_py_state_of_subclass(PyTypeObject *type)
{
    while (!PyType_HasFeature(type, Py_TPFLAGS_IMMUTABLETYPE)) type = PyType_GetSlot(type, Py_tp_base);
    return PyType_GetModuleState(type);
}

PyObject *dlab_py_take_exception(void)
{
    PyObject *type, *error, *trace;
    PyErr_Fetch(&type, &error, &trace);
    PyErr_NormalizeException(&type, &error, &trace);
    if (trace != NULL) (void)PyException_SetTraceback(error, trace);
    Py_XDECREF(type);
    Py_XDECREF(trace);
    return error;
}

int dlab_py_require_count(Py_ssize_t count, Py_ssize_t wanted)
{
    if (count == wanted) return 0;
    PyErr_Format(PyExc_TypeError, "expected %zd arguments, got %zd", wanted, count);
    return -1;
}

int dlab_py_bind_keywords(const char *usage, const char *const *names, Py_ssize_t required,
                          PyObject *const *args, Py_ssize_t count, PyObject *keywords, PyObject **values)
{
    const Py_ssize_t named = keywords != NULL ? Py_SIZE(keywords) : 0;
    Py_ssize_t bound = 0;
    bool is_complete = true;
    for (Py_ssize_t place = 0; names[place] != NULL; place++) {
        values[place] = place < count ? args[place] : NULL;
        for (Py_ssize_t k = 0; values[place] == NULL && k < named; k++)
            if (PyUnicode_CompareWithASCIIString(dlab_py_item(keywords, k), names[place]) == 0)
                values[place] = args[count + k];
        if (values[place] != NULL) bound++;
        else if (place < required) is_complete = false;
    }
    if (is_complete && bound == count + named) return 0;
    PyErr_Format(PyExc_TypeError, "the arguments do not fit %s", usage);
    return -1;
}
