/* Hands the rows of a call to the frame, with the parameters that the user chose; see engine/frame/call.h. */
#include "binding/binding.h"

#include "binding/rows.h"
#include "engine/containers/rows.h"
#include "engine/frame/call.h"
#include "engine/frame/warning.h"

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

/* The idle settings of a call, or what the frame says of its lengths. They are collected without the GIL. */
typedef struct idle_list {
    DLAB_TYPED_ROWS(dlab_warning) warnings;
    dlab_memory memory;
    dlab_error err;
} idle_list;

static void collect_idle(void *arg, const dlab_warning *warning)
{
    idle_list *list = arg;
    (void)dlab_rows_push(&list->warnings, &list->memory, &list->err, *warning);
}

/* Settle a call without the GIL, so that Ctrl-C can stop it. Returns 0, or -1 with an exception. */
static int settle_without_gil(dlab_py_state *state, dlab_call call, idle_list *idle)
{
    dlab_py_gil gil = { 0 };
    const dlab_host host = { dlab_py_poll, &gil };
    atomic_int stop = 0;
    atomic_size_t rows_done = 0;
    struct dlab_watch watch = { .host = &host, .stop = &stop, .rows_done = &rows_done };
    call.watch = &watch;
    call.idle = &(dlab_warnings){ collect_idle, idle };
    dlab_py_release_gil(&gil);
    (void)dlab_call_settle(&call, &idle->err);
    dlab_py_acquire_gil(&gil);
    if (idle->err.code != DLAB_OK && !gil.raised) (void)dlab_py_raise(state, &idle->err);
    return idle->err.code != DLAB_OK || gil.raised ? -1 : 0;
}

static PyObject *list_switched(const dlab_layout *params, const bool *switched)
{
    PyObject *names = PyList_New(0);
    for (int k = 0; names != NULL && k < params->count; k++)
        if (switched[k] && dlab_py_append(names, PyUnicode_FromString(params->names[k])) < 0) Py_CLEAR(names);
    return names;
}

/* A list of (setting, condition). A text that was cut within a character loses that character. */
static PyObject *list_idle(const idle_list *idle)
{
    PyObject *pairs = PyList_New(0);
    for (size_t i = 0; pairs != NULL && i < idle->warnings.count; i++) {
        const dlab_warning *warning = &idle->warnings.rows[i];
        PyObject *name =
            PyUnicode_DecodeUTF8(warning->subject, (Py_ssize_t)strlen(warning->subject), "ignore");
        if (dlab_py_append(pairs, Py_BuildValue("(Ns)", name, warning->text + warning->condition)) < 0)
            Py_CLEAR(pairs);
    }
    return pairs;
}

PyObject *dlab_py_settle_call(PyObject *module, PyObject *args)
{
    dlab_py_state *state = dlab_py_state_of(module);
    const char *model;
    PyObject *params, *tables, *names;
    int is_exact, with_lengths;
    if (!PyArg_ParseTuple(args, "sOOO!pp:settle_call", &model, &params, &tables, &PyTuple_Type, &names,
                          &is_exact, &with_lengths))
        return NULL;
    const dlab_py_model_info *info = dlab_py_model_info_of(state, model);
    bool chosen[DLAB_FIELDS_MAX] = { false }, switched[DLAB_FIELDS_MAX] = { false };
    bool derived[DLAB_FIELDS_MAX] = { false };
    const char *capped = NULL;
    if (info == NULL || read_chosen(info, names, chosen) < 0) return NULL;

    /* No run gets these rows yet, so they are not searched for stray padding. */
    PyArrayObject *rows = dlab_py_structs(params, info->params_dtype, "params");
    if (rows == NULL) return NULL;
    PyObject *result = NULL;
    dlab_py_pool pool; /* it holds copies of all structured tables */
    if (PyArray_FailUnlessWriteable(rows, "params") == 0 &&
        dlab_py_pool_open(&pool, state, info, tables) == 0) {
        const dlab_call call = { .model = info->model,
                                 .params = &info->params,
                                 .rows = PyArray_DATA(rows),
                                 .row_count = (size_t)PyArray_SIZE(rows),
                                 .pool = pool.pool,
                                 .chosen = chosen,
                                 .catalogue = dlab_catalogue_with(pool.models),
                                 .switched = is_exact ? NULL : switched,
                                 .keeps_lengths = is_exact || !with_lengths,
                                 .derived = with_lengths ? derived : NULL,
                                 .capped = &capped };
        idle_list idle = { .err.code = DLAB_OK };
        if (settle_without_gil(state, call, &idle) == 0)
            result = Py_BuildValue("(OONNNz)", rows, pool.held, list_switched(&info->params, switched),
                                   list_idle(&idle), list_switched(&info->params, derived), capped);
        dlab_rows_free(&idle.warnings, &idle.memory);
        dlab_py_pool_close(&pool);
    }
    Py_DECREF(rows);
    return result;
}
