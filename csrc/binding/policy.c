/* Decisions and compiled classes of policies as Python data, and the list of classes for a call. */
#include "binding/policy.h"

#include "engine/frame/policy.h"
#include "engine/protocol/hosted/hosted.h"

static PyObject *describe_inputs(const dlab_policy_input *input)
{
    PyObject *list = PyList_New(0);
    for (; list != NULL && input != NULL && input->name != NULL; input++) {
        PyObject *item = Py_BuildValue(
            "{s:s,s:z,s:z,s:s,s:N,s:N,s:N}", "name", input->name, "doc", input->doc, "unit", input->unit,
            "type", dlab_py_type_names[input->type], "choices", dlab_py_names(input->choices, UINT32_MAX),
            "many", PyBool_FromLong(input->many), "optional", PyBool_FromLong(input->optional));
        if (dlab_py_append(list, item) < 0) Py_CLEAR(list);
    }
    return list;
}

static PyObject *describe_decision(const dlab_decision *decision)
{
#define X(code, name) name,
    static const char *const answers[] = { DLAB_ANSWERS(X) };
#undef X
    PyObject *list = PyList_New(0);
    for (int k = 0; list != NULL && k < DLAB_POLICY_METHODS_MAX && decision->methods[k].name != NULL; k++) {
        const dlab_policy_method *m = &decision->methods[k];
        PyObject *item = Py_BuildValue("{s:s,s:z,s:s,s:z,s:N,s:d,s:N,s:N,s:N}", "name", m->name, "doc",
                                       m->doc, "answer", answers[m->answer], "returns", m->returns, "choices",
                                       dlab_py_names(m->choices, UINT32_MAX), "max", m->max, "optional",
                                       PyBool_FromLong(m->optional), "required", PyBool_FromLong(m->required),
                                       "inputs", describe_inputs(m->inputs));
        if (dlab_py_append(list, item) < 0) Py_CLEAR(list);
    }
    return Py_BuildValue("{s:s,s:z,s:N}", "name", decision->name, "doc", decision->doc, "methods", list);
}

static int add_decisions(dlab_py_state *state, PyObject *found, const dlab_field *fields, int depth)
{
    dlab_error err = { 0 };
    dlab_layout *layout = PyMem_Malloc(sizeof(dlab_layout));
    if (layout == NULL) PyErr_NoMemory();
    else if (dlab_layout_init(layout, fields, &err)) (void)dlab_py_raise(state, &err);
    int code = layout == NULL || err.code != DLAB_OK ? -1 : 0;
    for (int i = 0; code == 0 && i < layout->count; i++) {
        const dlab_field *f = &layout->fields[i];
        if (f->type == DLAB_TABLE && f->table != NULL && depth < DLAB_PY_TABLE_DEPTH_MAX)
            code = add_decisions(state, found, f->table->columns, depth + 1);
        if (f->decision == NULL || PyDict_GetItemString(found, f->decision->name) != NULL) continue;
        PyObject *item = describe_decision(f->decision);
        code = item != NULL ? PyDict_SetItemString(found, f->decision->name, item) : -1;
        Py_XDECREF(item);
    }
    PyMem_Free(layout);
    return code;
}

static PyObject *core_decisions(PyObject *module, PyObject *Py_UNUSED(ignored))
{
    dlab_py_state *state = dlab_py_state_of(module);
    const dlab_model **registered = dlab_py_registered(state);
    const dlab_model *const *const lists[] = { dlab_models, registered };
    PyObject *found = registered != NULL ? PyDict_New() : NULL;
    for (int k = 0; k < 2; k++)
        for (const dlab_model *const *model = lists[k]; found != NULL && *model != NULL; model++)
            if (*model != dlab_hosted_descriptor() && add_decisions(state, found, (*model)->params, 0) < 0)
                Py_CLEAR(found);
    PyMem_Free(registered);
    return found;
}

/* The checked class at an address; NULL with an exception. */
static const dlab_policy_class *class_at(dlab_py_state *state, PyObject *address)
{
    dlab_error err = { 0 };
    uint64_t number = 0;
    if (dlab_py_u64(address, "address", &number) < 0) return NULL;
    const dlab_policy_class *of = (const dlab_policy_class *)(uintptr_t)number;
    if (of == NULL || number % _Alignof(dlab_policy_class) != 0)
        PyErr_SetString(PyExc_ValueError, "this is not a dlab_policy_class");
    else if (dlab_policy_class_check(of, &err) == DLAB_OK) return of;
    else (void)dlab_py_raise(state, &err);
    return NULL;
}

/* The arguments or the counters of a class. */
static PyObject *describe_members(dlab_py_state *state, const dlab_policy_class *of, bool counters)
{
    PyObject *list = PyList_New(0);
    const dlab_field *f = counters ? of->counters : of->arguments;
    for (; list != NULL && f != NULL && f->name != NULL; f++) {
        dlab_field member = *f;
        if (!counters) (void)dlab_policy_argument_find(of, f->name, &member, NULL);
        if (dlab_py_append(list, dlab_py_describe_field(state, &member, counters, 0)) < 0) Py_CLEAR(list);
    }
    return list;
}

static PyObject *core_policy_class(PyObject *module, PyObject *address)
{
    dlab_py_state *state = dlab_py_state_of(module);
    const dlab_policy_class *of = class_at(state, address);
    PyObject *arguments = of != NULL ? describe_members(state, of, false) : NULL;
    if (arguments == NULL) return NULL;
    return Py_BuildValue("{s:s,s:s,s:N,s:N}", "name", of->name, "decision", of->decision, "arguments",
                         arguments, "counters", describe_members(state, of, true));
}

/* From (name, address). */
static int compiled_class(dlab_py_policy_class *c, PyObject *item)
{
    const char *name;
    PyObject *address;
    if (!PyArg_ParseTuple(item, "sO:policies", &name, &address)) return -1;
    const dlab_policy_class *of = class_at(c->state, address);
    if (of == NULL) return -1;
    c->of = *of;
    c->of.name = name;
    return 0;
}

/* From (name, decision, methods, counters, adapter). */
static int python_class(dlab_py_policy_class *c, PyObject *item)
{
    PyObject *methods, *counters;
    c->of = (dlab_policy_class){ .abi = DLAB_ABI,
                                 .state_size = offsetof(dlab_py_policy, counters),
                                 .counters = c->counters,
                                 .close = dlab_py_policy_close,
                                 .begin = dlab_py_policy_begin,
                                 .end = dlab_py_policy_end,
                                 .data = c };
    if (!PyArg_ParseTuple(item, "ssO!O!O:policies", &c->of.name, &c->of.decision, &PyTuple_Type, &methods,
                          &PyTuple_Type, &counters, &c->adapter))
        return -1;
    if (PyTuple_Size(methods) > DLAB_POLICY_METHODS_MAX ||
        PyTuple_Size(counters) > DLAB_POLICY_COUNTERS_MAX) {
        PyErr_Format(PyExc_ValueError, "a policy can have %d methods and %d counters",
                     DLAB_POLICY_METHODS_MAX, DLAB_POLICY_COUNTERS_MAX);
        return -1;
    }
    for (Py_ssize_t k = 0; k < PyTuple_Size(methods); k++) {
        c->of.methods[k].function = dlab_py_policy_call;
        if ((c->of.methods[k].name = dlab_py_utf8(PyTuple_GetItem(methods, k))) == NULL) return -1;
    }
    for (Py_ssize_t k = 0; k < PyTuple_Size(counters); k++) {
        c->counters[k] = (dlab_field){ .type = DLAB_DOUBLE, .offset = c->of.state_size };
        c->of.state_size += sizeof(double);
        if ((c->counters[k].name = dlab_py_utf8(PyTuple_GetItem(counters, k))) == NULL) return -1;
    }
    return 0;
}

/* From (name, decision, adapter). */
static int node_class(dlab_py_policy_class *c, PyObject *item)
{
    c->of = (dlab_policy_class){
        .abi = DLAB_ABI, .begin = dlab_py_design_begin, .end = dlab_py_design_end, .data = c
    };
    return PyArg_ParseTuple(item, "ssO:policies", &c->of.name, &c->of.decision, &c->adapter) ? 0 : -1;
}

static int read_class(dlab_py_policy_class *c, PyObject *item)
{
    switch (PyTuple_Size(item)) {
    case 2: return compiled_class(c, item);
    case 3: return node_class(c, item);
    default: return python_class(c, item);
    }
}

int dlab_py_policies_open(dlab_py_policies *policies, dlab_py_state *state, PyObject *given, dlab_py_gil *gil)
{
    if (given == NULL) return 0;
    if ((policies->held = PySequence_Tuple(given)) == NULL) return -1;
    const Py_ssize_t count = PyTuple_Size(policies->held);
    policies->list = PyMem_Calloc((size_t)count + 1, sizeof(const dlab_policy_class *));
    policies->classes = PyMem_Calloc((size_t)count, sizeof(dlab_py_policy_class));
    if (policies->list == NULL || policies->classes == NULL) {
        PyErr_NoMemory();
        return -1;
    }
    for (Py_ssize_t i = 0; i < count; i++) {
        PyObject *item = PyTuple_GetItem(policies->held, i);
        dlab_py_policy_class *c = &policies->classes[i];
        if (!PyTuple_Check(item)) {
            PyErr_Format(PyExc_TypeError, "policies must be tuples, not %R", (PyObject *)Py_TYPE(item));
            return -1;
        }
        c->state = state;
        if (read_class(c, item) < 0) return -1;
        policies->list[i] = &c->of;
        gil->held |= c->adapter != NULL;
    }
    return 0;
}

void dlab_py_policies_close(dlab_py_policies *policies)
{
    PyMem_Free(policies->list);
    PyMem_Free(policies->classes);
    Py_XDECREF(policies->held);
}

PyMethodDef dlab_py_policy_methods[] = {
    { "decisions", core_decisions, METH_NOARGS,
      PyDoc_STR("decisions()\n--\n\nThe decisions of all models by name, with their methods and inputs.") },
    { "policy_class", core_policy_class, METH_O,
      PyDoc_STR("policy_class(address, /)\n--\n\nCheck the dlab_policy_class at this address; returns its "
                "name, decision, arguments and counters.") },
    { NULL, NULL, 0, NULL },
};
