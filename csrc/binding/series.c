/* Series of a sweep on a common grid of times. */
#include "binding/binding.h"

#include <string.h>

/* Find a numeric column by its expanded name, such as latency_p99; NULL with an exception. */
static const dlab_column *column_named(dlab_py_state *state, const dlab_py_view *view, const char *name)
{
    const char *names[DLAB_COLUMNS_MAX];
    int count = 0;
    for (int i = 0; i < view->column_count; i++) {
        const dlab_type type = view->layout.fields[view->columns[i].field].type;
        if (type == DLAB_DISTRIBUTION || type == DLAB_TABLE || type > DLAB_HISTOGRAM) continue;
        if (strcmp(view->columns[i].name, name) == 0) return &view->columns[i];
        names[count++] = view->columns[i].name;
    }
    dlab_error err = { 0 };
    const char *near = dlab_nearest_name(name, names, count);
    (void)dlab_fail(&err, DLAB_ENAME, "table '%s' has no column of numbers '%s'%s%s%s", view->name, name,
                    near ? "; did you mean '" : "", near ? near : "", near ? "'?" : "");
    return (const dlab_column *)dlab_py_raise(state, &err);
}

static int offsets_check(const uint64_t *offsets, npy_intp count, uint64_t rows)
{
    if (count < 1) {
        PyErr_SetString(PyExc_ValueError, "offsets must have one entry more than the sweep has rows");
        return -1;
    }
    for (npy_intp i = 0; i < count; i++) {
        const uint64_t least = i == 0 ? 0 : offsets[i - 1];
        if (offsets[i] >= least && offsets[i] <= rows) continue;
        PyErr_Format(PyExc_ValueError, "offsets[%zd] = %llu is outside [%llu, %llu]", (Py_ssize_t)i,
                     (unsigned long long)offsets[i], (unsigned long long)least, (unsigned long long)rows);
        return -1;
    }
    return 0;
}

/* Must the rows be copied? Histograms and bools are validated before C reads them, in a copy that Python
 * cannot change. */
static bool needs_copy(const dlab_py_view *view)
{
    for (int i = 0; i < view->layout.count; i++)
        if (view->layout.fields[i].type == DLAB_HISTOGRAM || view->layout.fields[i].type == DLAB_BOOL)
            return true;
    return false;
}

static PyObject *resample(const dlab_py_metrics *m, const dlab_column *column, PyArrayObject *offsets,
                          PyArrayObject *times)
{
    const npy_intp dims[] = { PyArray_SIZE(offsets) - 1, PyArray_SIZE(times) };
    const size_t count = (size_t)PyArray_SIZE(m->rows), size = m->view->row_size;
    const bool copy = needs_copy(m->view);
    dlab_error err = { 0 };
    if (offsets_check(PyArray_DATA(offsets), PyArray_SIZE(offsets), count) < 0) return NULL;
    PyArrayObject *result = (PyArrayObject *)PyArray_SimpleNew(2, dims, NPY_DOUBLE);
    char *rows = copy ? PyMem_Malloc(count * size + 1) : PyArray_DATA(m->rows);
    if (result == NULL || rows == NULL) {
        if (copy) PyMem_Free(rows);
        Py_XDECREF((PyObject *)result);
        return PyErr_NoMemory();
    }
    double *values = (double *)PyArray_DATA(result);
    PyThreadState *thread = PyEval_SaveThread();
    int code = DLAB_OK;
    for (size_t i = 0; copy && i < count && code == DLAB_OK; i++)
        code = dlab_py_metrics_load(m, i, rows + i * size, &err);
    const dlab_kept output = { .rows = { rows, count, count, size },
                               .offsets = PyArray_DATA(offsets),
                               .cells = { .rows = PyArray_DATA(m->buckets) } };
    if (code == DLAB_OK)
        code = dlab_series_column(&m->view->layout, column, &output, (size_t)dims[0], dlab_py_doubles(times),
                                  (size_t)dims[1], values, &err);
    PyEval_RestoreThread(thread);
    if (copy) PyMem_Free(rows);
    if (code == DLAB_OK) return (PyObject *)result;
    Py_DECREF(result);
    return dlab_py_raise(m->state, &err);
}

static PyObject *core_resample(PyObject *module, PyObject *args)
{
    const char *model, *name, *column_name;
    PyObject *rows, *offsets_in, *times_in, *cells = NULL, *result = NULL;
    dlab_py_metrics m;
    if (!PyArg_ParseTuple(args, "ssOOsO|O:resample", &model, &name, &rows, &offsets_in, &column_name,
                          &times_in, &cells))
        return NULL;
    PyObject *buckets = cells != NULL ? Py_NewRef(cells) : PyList_New(0);
    if (buckets == NULL || dlab_py_metrics_open(&m, module, model, name, rows, buckets) < 0) {
        Py_XDECREF(buckets);
        return NULL;
    }
    const dlab_column *column = m.view->series ? column_named(m.state, m.view, column_name) : NULL;
    if (!m.view->series) PyErr_Format(PyExc_TypeError, "table '%s' is not a series", name);
    PyArrayObject *offsets = column != NULL ? dlab_py_copied(offsets_in, NPY_UINT64, "offsets") : NULL;
    PyArrayObject *times = offsets != NULL ? dlab_py_vector(times_in, NPY_DOUBLE, "times") : NULL;
    if (times != NULL) result = resample(&m, column, offsets, times);
    Py_XDECREF((PyObject *)offsets);
    Py_XDECREF((PyObject *)times);
    Py_DECREF(buckets);
    dlab_py_metrics_close(&m);
    return result;
}

PyMethodDef dlab_py_series_methods[] = {
    { "resample", core_resample, METH_VARARGS,
      PyDoc_STR("resample(model, output, rows, offsets, column, times, cells=(), /)\n--\n\n"
                "(rows of the sweep, len(times)): a series held on a common grid.") },
    { NULL, NULL, 0, NULL },
};
