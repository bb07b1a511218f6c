/* The allowance of each point for rare, large values that its runs may have missed. */
#include "binding/binding.h"

#include "binding/rows.h"
#include "engine/frame/chance.h"

typedef struct tails_call {
    const char *runs; /* `reps` rows of metrics for each row of parameters */
    size_t reps;
    double confidence;
    dlab_tail *out;
} tails_call;

static int visit_tails(rows_call *call, size_t index, void *data)
{
    const tails_call *wanted = data;
    const dlab_model *model = call->info->model;
    dlab_run_counts counts = { 0 };
    for (size_t i = index * wanted->reps; i < (index + 1) * wanted->reps; i++)
        dlab_run_counts_add(&counts, &call->info->metrics.layout, wanted->runs + i * model->metrics_size);
    wanted->out[index] =
        dlab_tail_of_point(model, call->ready.row, &call->ready.pool, counts, wanted->confidence);
    return 0;
}

PyObject *dlab_py_tails(PyObject *module, PyObject *args)
{
    PyObject *model, *params, *pool, *given;
    tails_call wanted = { .out = NULL };
    if (!PyArg_ParseTuple(args, "OOOOd:tails", &model, &params, &pool, &given, &wanted.confidence) ||
        dlab_py_inside(wanted.confidence, 0, 1, "confidence") < 0)
        return NULL;
    PyObject *rows = PyTuple_Pack(3, model, params, pool);
    rows_call call;
    const int opened = rows != NULL ? dlab_py_rows_open(&call, module, rows) : -1;
    Py_XDECREF(rows);
    if (opened < 0) return NULL;
    PyArrayObject *metrics = dlab_py_structs(given, call.info->metrics.dtype, "metrics");
    const npy_intp dims[] = { (npy_intp)call.count, DLAB_PY_TAIL_NUMBERS };
    PyObject *result = metrics != NULL ? PyArray_ZEROS(2, dims, NPY_DOUBLE, 0) : NULL;
    if (result != NULL) {
        wanted.runs = PyArray_DATA(metrics);
        wanted.reps = call.count > 0 ? (size_t)PyArray_SIZE(metrics) / call.count : 0;
        wanted.out = PyArray_DATA((PyArrayObject *)result);
        call.skips_invalid = true;
        if (dlab_py_rows_each(&call, visit_tails, &wanted) < 0) Py_CLEAR(result);
    }
    Py_XDECREF((PyObject *)metrics);
    dlab_py_rows_close(&call);
    return result;
}
