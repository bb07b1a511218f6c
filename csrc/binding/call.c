/* Hands the rows of a call to the frame, with the parameters that the user chose; see engine/frame/call.h. */
#include "binding/binding.h"

#include "binding/rows.h"
#include "engine/frame/call.h"

/* Mark the parameters with these names. Returns 0, or -1 with an exception. */
static int read_chosen(const dlab_py_model_info *info, PyObject *names, bool *chosen)
{
    for (Py_ssize_t i = 0; i < PyTuple_Size(names); i++) {
        const char *name = dlab_py_utf8(PyTuple_GetItem(names, i));
        if (name == NULL) return -1;
        dlab_mark_chosen(chosen, info->model, &info->params, name);
    }
    return 0;
}

/* Check a call without the GIL, so that Ctrl-C can stop it. Returns 0, or -1 with an exception. */
static int check_without_gil(dlab_py_state *state, dlab_call call)
{
    dlab_py_gil gil = { 0 };
    const dlab_host host = { dlab_py_poll, &gil };
    atomic_int stop = 0;
    atomic_size_t rows_done = 0;
    struct dlab_watch watch = { .host = &host, .stop = &stop, .rows_done = &rows_done };
    dlab_error err = { .code = DLAB_OK };
    call.watch = &watch;
    dlab_py_release_gil(&gil);
    (void)dlab_call_check(&call, &err);
    dlab_py_acquire_gil(&gil);
    if (err.code != DLAB_OK && !gil.raised) (void)dlab_py_raise(state, &err);
    return err.code != DLAB_OK || gil.raised ? -1 : 0;
}

PyObject *dlab_py_check_call(PyObject *module, PyObject *args)
{
    dlab_py_state *state = dlab_py_state_of(module);
    const char *model;
    PyObject *params, *tables, *names;
    if (!PyArg_ParseTuple(args, "sOOO!:check_call", &model, &params, &tables, &PyTuple_Type, &names))
        return NULL;
    const dlab_py_model_info *info = dlab_py_model_info_of(state, model);
    bool chosen[DLAB_FIELDS_MAX] = { false };
    if (info == NULL || read_chosen(info, names, chosen) < 0) return NULL;

    /* Most calls are checked without a look at their rows, so these are not searched for stray padding. */
    PyArrayObject *rows = dlab_py_structs(params, info->params_dtype, "params");
    if (rows == NULL) return NULL;
    dlab_py_pool pool;
    int result = dlab_py_pool_open(&pool, state, info, tables);
    if (result == 0) {
        result = check_without_gil(state, (dlab_call){ .model = info->model,
                                                       .params = &info->params,
                                                       .rows = PyArray_DATA(rows),
                                                       .row_count = (size_t)PyArray_SIZE(rows),
                                                       .pool = pool.pool,
                                                       .chosen = chosen,
                                                       .catalogue = dlab_catalogue_with(pool.models) });
        dlab_py_pool_close(&pool);
    }
    Py_DECREF(rows);
    return result < 0 ? NULL : Py_NewRef(Py_None);
}
