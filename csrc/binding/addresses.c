/* Tells Python what a name with dots addresses. Python asks before it has any rows, so it passes what it
 * knows of the call: the models in its rows, and the arguments of its policies. */
#include "binding/binding.h"

#include "engine/base/distribution_arguments.h"
#include "engine/frame/address.h"

typedef struct call_facts {
    dlab_py_state *state;
    PyObject *models;       /* {row: [name of a model]} */
    PyObject *has_argument; /* a function of (row, field, argument) */
} call_facts;

static const dlab_model *find_model_of_call(const void *values, const dlab_address *address,
                                            const dlab_field *column, int k, dlab_error *err)
{
    (void)column;
    const call_facts *call = values;
    PyObject *row = PyUnicode_FromStringAndSize(address->row, address->row_length);
    PyObject *names = row != NULL ? PyDict_GetItemWithError(call->models, row) : NULL;
    Py_XDECREF(row);
    const char *name = NULL;
    if (names != NULL && k < PyList_Size(names))
        name = PyUnicode_AsUTF8AndSize(PyList_GetItem(names, k), NULL);
    const dlab_py_model_info *info = name != NULL ? dlab_py_model_info_of(call->state, name) : NULL;
    if (PyErr_Occurred()) (void)dlab_fail(err, DLAB_ESTOP, "an exception is set");
    return info != NULL ? info->model : NULL;
}

static bool call_has_argument(const void *values, const dlab_address *address)
{
    const call_facts *call = values;
    if (PyErr_Occurred()) return false;
    PyObject *answer =
        PyObject_CallFunction(call->has_argument, "s#ss", address->row, (Py_ssize_t)address->row_length,
                              address->field.name, address->part);
    const bool has_argument = answer == Py_True;
    Py_XDECREF(answer);
    return has_argument;
}

static PyObject *core_address(PyObject *module, PyObject *args)
{
    static const char *const kinds[] = {
#define X(kind, text) text,
        DLAB_ADDRESS_KINDS(X)
#undef X
    };
    call_facts call = { .state = dlab_py_state_of(module) };
    const char *model, *name;
    if (!PyArg_ParseTuple(args, "ssO!O:address", &model, &name, &PyDict_Type, &call.models,
                          &call.has_argument))
        return NULL;
    const dlab_py_model_info *info = dlab_py_model_info_of(call.state, model);
    if (info == NULL) return NULL;
    const dlab_name_facts facts = { .model = info->model,
                                    .params = &info->params,
                                    .values = &call,
                                    .find_model = find_model_of_call,
                                    .has_argument = call_has_argument };
    dlab_address address;
    dlab_error err = { .code = DLAB_OK };
    const bool is_unknown = dlab_address_find(&facts, name, "", &address, &err) == DLAB_ENAME;
    if (PyErr_Occurred() || (err.code != DLAB_OK && !is_unknown)) return dlab_py_raise(call.state, &err);

    PyObject *tables = PyTuple_New(address.table_count);
    for (int k = 0; tables != NULL && k < address.table_count; k++) {
        PyObject *table = dlab_py_text(address.tables[k]->name);
        if (table == NULL) Py_CLEAR(tables);
        else dlab_py_fill(tables, k, table);
    }
    const dlab_field value =
        is_unknown ? (dlab_field){ .type = DLAB_DOUBLE } : dlab_address_describe(&address);
    return Py_BuildValue("(sNs#Nssz)", is_unknown ? "unknown" : kinds[address.kind], tables, address.row,
                         (Py_ssize_t)address.row_length, dlab_py_text(address.word.text),
                         address.part != NULL ? address.part : "", dlab_py_type_names[value.type],
                         value.unit);
}

static PyObject *core_replace_argument(PyObject *module, PyObject *args)
{
    const char *text, *name, *value;
    if (!PyArg_ParseTuple(args, "sss:replace_argument", &text, &name, &value)) return NULL;
    const size_t size = strlen(text) + strlen(value) + 1;
    char *changed = PyMem_Malloc(size);
    if (changed == NULL) return PyErr_NoMemory();
    dlab_appender to = dlab_appender_of(changed, size);
    dlab_error err = { .code = DLAB_OK };
    (void)dlab_argument_replace(&to, text, name, value, &err);
    PyObject *result =
        err.code == DLAB_OK ? dlab_py_text(changed) : dlab_py_raise(dlab_py_state_of(module), &err);
    PyMem_Free(changed);
    return result;
}

PyMethodDef dlab_py_address_methods[] = {
    { "address", core_address, METH_VARARGS,
      PyDoc_STR("address(model, name, models, has_argument, /)\n--\n\n"
                "What a name addresses: (kind, tables, row, field, part, type of its value, unit).") },
    { "replace_argument", core_replace_argument, METH_VARARGS,
      PyDoc_STR("replace_argument(text, name, value, /)\n--\n\n"
                "The text of a distribution with another value for an argument such as service.sigma.") },
    { NULL, NULL, 0, NULL },
};
