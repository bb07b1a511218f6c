/* Returns the row of parameters and the tables of a setup to Python: of one that is given as text, or of the
 * design that a host such as lab.testbed runs. */
#include "binding/binding.h"

#include <distlab/setup.h>

#include "binding/rows.h"
#include "engine/frame/setup_internal.h"

/* Each table as (bytes, size of a row). */
static PyObject *tables_of(const dlab_pool *pool)
{
    PyObject *list = PyList_New((Py_ssize_t)pool->count);
    for (size_t i = 0; list != NULL && i < pool->count; i++) {
        const dlab_rows *t = &pool->tables[i];
        PyObject *item = Py_BuildValue("(y#n)", t->count > 0 ? t->rows : "",
                                       (Py_ssize_t)(t->count * t->row_size), (Py_ssize_t)t->row_size);
        if (item == NULL) Py_CLEAR(list);
        else dlab_py_fill(list, (Py_ssize_t)i, item);
    }
    return list;
}

PyObject *dlab_py_describe_row(dlab_py_state *state, const char *model, const void *row,
                               const dlab_pool *pool)
{
    const dlab_py_model_info *info = dlab_py_model_info_of(state, model);
    PyObject *tables = info != NULL ? tables_of(pool) : NULL;
    if (tables == NULL) return NULL;
    return Py_BuildValue("(sNN)", info->model->name, dlab_py_scalar(info->params_dtype, row), tables);
}

static PyObject *describe_setup(dlab_py_state *state, const dlab_setup *setup)
{
    dlab_pool pool;
    const void *row = dlab_setup_params(setup, &pool);
    return dlab_py_describe_row(state, dlab_setup_model(setup)->name, row, &pool);
}

static PyObject *core_setup(PyObject *module, PyObject *args)
{
    dlab_py_state *state = dlab_py_state_of(module);
    const char *text;
    dlab_error err = { .code = DLAB_OK };
    if (!PyArg_ParseTuple(args, "s:setup", &text)) return NULL;
    const dlab_model **own = dlab_py_registered(state);
    if (own == NULL) return NULL;
    dlab_setup *setup = dlab_setup_open(text, &(dlab_catalogue){ .built_in = dlab_models, .own = own }, &err);
    PyObject *result = setup != NULL ? describe_setup(state, setup) : dlab_py_raise(state, &err);
    dlab_setup_close(setup);
    PyMem_Free(own);
    return result;
}

static PyObject *core_component_setup(PyObject *module, PyObject *args)
{
    dlab_py_state *state = dlab_py_state_of(module);
    const char *text;
    int has_callees, cold;
    if (!PyArg_ParseTuple(args, "spp:component_setup", &text, &has_callees, &cold)) return NULL;
    const dlab_model **own = dlab_py_registered(state);
    if (own == NULL) return NULL;
    /* Any small load will do, because it sets only the parameters that the adapter calls replaced. */
    const dlab_demand demand = { .keys = 2,
                                 .users = 1,
                                 .connections = 1,
                                 .read_rate = 1,
                                 .write_rate = 1,
                                 .duration = 10,
                                 .has_callees = has_callees != 0,
                                 .cold = cold != 0 };
    dlab_error err = { .code = DLAB_OK };
    dlab_setup *given = dlab_setup_open(text, &(dlab_catalogue){ .built_in = dlab_models, .own = own }, &err);
    dlab_setup *fitted = given != NULL ? dlab_setup_fit(given, "", &demand, &err) : NULL;
    PyObject *result = fitted != NULL ? describe_setup(state, fitted) : dlab_py_raise(state, &err);
    dlab_setup_close(fitted);
    dlab_setup_close(given);
    PyMem_Free(own);
    return result;
}

/* The names of the parameters that have this origin. */
static PyObject *list_names(const dlab_layout *params, const dlab_origin *origins, dlab_origin wanted)
{
    PyObject *list = PyList_New(0);
    for (int k = 0; list != NULL && k < params->count; k++)
        if (origins[k] == wanted && dlab_py_append(list, dlab_py_text(params->names[k])) < 0) Py_CLEAR(list);
    return list;
}

/* Fit the design of the row that the call has prepared, and describe it. */
static PyObject *describe_design(rows_call *call)
{
    dlab_origin origins[DLAB_FIELDS_MAX];
    dlab_setup *design =
        call->info->model->fit_design(call->ready.row, &call->ready.pool, origins, &call->err);
    if (design == NULL) return dlab_py_raise(call->state, &call->err);
    PyObject *setup = describe_setup(call->state, design);
    PyObject *defaults = setup != NULL ? list_names(&design->params, origins, DLAB_ORIGIN_DEFAULT) : NULL;
    PyObject *imposed = defaults != NULL ? list_names(&design->params, origins, DLAB_ORIGIN_IMPOSED) : NULL;
    PyObject *result = imposed != NULL ? PyTuple_Pack(3, setup, defaults, imposed) : NULL;
    Py_XDECREF(setup);
    Py_XDECREF(defaults);
    Py_XDECREF(imposed);
    dlab_setup_close(design);
    return result;
}

static PyObject *core_fitted_design(PyObject *module, PyObject *args)
{
    rows_call call;
    if (dlab_py_rows_open(&call, module, args) < 0) return NULL;
    /* The host's check refuses the chosen values that it overrides, and callers ask which these are. */
    call.skips_check = true;
    PyObject *result = NULL;
    if (call.info->model->fit_design == NULL || call.count != 1)
        PyErr_SetString(PyExc_ValueError, "expected one row of parameters of lab.testbed");
    else if (dlab_py_rows_each(&call, NULL, NULL) == 0) result = describe_design(&call);
    dlab_py_rows_close(&call);
    return result;
}

PyMethodDef dlab_py_setup_methods[] = {
    { "component_setup", core_component_setup, METH_VARARGS,
      PyDoc_STR("component_setup(text, has_callees, cold, /)\n--\n\n"
                "Like setup, but with the parameters that the model has as a component of a graph.") },
    { "fitted_design", core_fitted_design, METH_VARARGS,
      PyDoc_STR("fitted_design(model, params, pool=(), /)\n--\n\n"
                "The design that one row of lab.testbed runs: (its setup, names of defaults, names of "
                "imposed values).") },
    { "setup", core_setup, METH_VARARGS,
      PyDoc_STR(
          "setup(text, /)\n--\n\n"
          "Read and check a model with parameters: (model, row, [(bytes, size of a row) per table]).") },
    { NULL, NULL, 0, NULL },
};
