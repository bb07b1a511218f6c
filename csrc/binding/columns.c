/* Metrics as columns: expanded, merged over repetitions, read as quantiles and as bucket counts. The core
 * does the computing; this file makes the arrays and releases the GIL for long loops. */
#include "binding/binding.h"

#include <string.h>

#include "app/app.h"
#include "app/failed_requests.h"
#include "binding/rows.h"
#include "engine/base/listed.h"
#include "engine/containers/rows.h"

/* Rows copied out of the metrics for one group at a time. */
typedef struct copies {
    char *rows;
    const void **pointers;
} copies;

static int copies_open(copies *c, size_t longest, size_t size)
{
    c->rows = PyMem_Malloc(longest > 0 && size > SIZE_MAX / longest ? SIZE_MAX : longest * size + 1);
    c->pointers = PyMem_Calloc(longest + 1, sizeof *c->pointers);
    if (c->rows != NULL && c->pointers != NULL) return 0;
    PyErr_NoMemory();
    return -1;
}

static void copies_close(copies *c)
{
    PyMem_Free(c->rows);
    PyMem_Free(c->pointers);
}

static int copies_load(const copies *c, const dlab_py_metrics *m, const int64_t *index, size_t n,
                       dlab_error *err)
{
    const size_t size = m->view->row_size;
    for (size_t i = 0; i < n; i++) {
        const int code = dlab_py_metrics_load(m, (size_t)index[i], c->rows + i * size, err);
        if (code != DLAB_OK) return code;
        c->pointers[i] = c->rows + i * size;
    }
    return DLAB_OK;
}

/* After a loop without the GIL, return the result, or release it and raise the error. */
static PyObject *finished(const dlab_py_metrics *m, PyArrayObject *result, const dlab_error *err, bool raised)
{
    if (err->code == DLAB_OK && !raised) return (PyObject *)result;
    Py_DECREF(result);
    return raised ? NULL : dlab_py_raise(m->state, err);
}

static PyObject *expand(const dlab_py_metrics *m, void *row)
{
    const dlab_py_view *view = m->view;
    Py_INCREF((PyObject *)view->columns_dtype); /* stolen by the call */
    PyArrayObject *result =
        (PyArrayObject *)PyArray_Zeros(PyArray_NDIM(m->rows), PyArray_DIMS(m->rows), view->columns_dtype, 0);
    if (result == NULL) return NULL;
    const size_t rows = (size_t)PyArray_SIZE(m->rows);
    double *out = (double *)PyArray_DATA(result);
    dlab_error err = { 0 };
    dlab_py_gil gil = { 0 };
    dlab_py_release_gil(&gil);
    for (size_t i = 0; i < rows && !dlab_py_poll(&gil, i); i++) {
        if (dlab_py_metrics_load(m, i, row, &err) != DLAB_OK) break;
        for (int c = 0; c < view->column_count; c++)
            *out++ = dlab_column_value(&view->layout, &view->columns[c], row, dlab_py_metrics_buckets(m));
    }
    dlab_py_acquire_gil(&gil);
    return finished(m, result, &err, gil.raised);
}

static PyObject *core_columns(PyObject *module, PyObject *args)
{
    const char *model, *output = NULL;
    PyObject *rows, *buckets, *result = NULL;
    dlab_py_metrics m;
    if (!PyArg_ParseTuple(args, "sOO|z:columns", &model, &rows, &buckets, &output)) return NULL;
    if (dlab_py_metrics_open(&m, module, model, output, rows, buckets) < 0) return NULL;
    void *row = PyMem_Malloc(m.view->row_size);
    if (row == NULL) PyErr_NoMemory();
    if (row != NULL) result = expand(&m, row);
    PyMem_Free(row);
    dlab_py_metrics_close(&m);
    return result;
}

/* The columns first .. first + count - 1, and how they are merged. */
typedef struct merging {
    int first, count;
    int per_run;
    const int8_t *variations; /* `count` for each group, from the current one on; NULL: all may vary */
    const double *pieces;     /* like `variations`; NULL: each run counts as a whole */
    const dlab_tail *tails;   /* one for each group; NULL: none */
    double *influence;        /* of the runs of the current group on the last column; NULL: not wanted */
    dlab_merged merged;
} merging;

/* Merge one group of rows, and write mean, low, high, se and n for each column. */
static int merge_group(const dlab_py_metrics *m, const copies *c, size_t n, merging *how, dlab_py_gil *gil,
                       double *out, dlab_error *err)
{
    const dlab_py_view *view = m->view;
    int code = DLAB_OK;
    dlab_repetitions rows = { .metrics = &view->layout,
                              .rows = c->pointers,
                              .n = n,
                              .buckets = dlab_py_metrics_buckets(m),
                              .per_run = how->per_run != 0 };
    if (how->tails != NULL) rows.tail = *how->tails++;
    dlab_merged_forget(&how->merged);
    for (int i = 0; i < how->count && code == DLAB_OK && (n == 1 || !dlab_py_poll(gil, 0)); i++) {
        dlab_interval v;
        const dlab_variation variation =
            how->variations != NULL ? (dlab_variation)*how->variations++ : DLAB_MAY_VARY;
        rows.pieces = how->pieces != NULL ? *how->pieces++ : 0;
        code =
            dlab_column_merge_next(&view->columns[how->first + i], &rows, variation, &how->merged, &v, err);
        const double five[] = { v.mean, v.low, v.high, v.se, (double)v.n };
        memcpy(out + 5 * i, five, sizeof five);
    }
    if (how->influence != NULL && code == DLAB_OK && !gil->raised && n > 0 && how->count > 0) {
        memcpy(how->influence, how->merged.values.rows, n * sizeof(double));
        how->influence += n;
    }
    return code;
}

/* Check the range of columns, and note which histograms' cells are read: only quantiles need them. */
static int choose_columns(dlab_py_metrics *m, merging *how)
{
    const dlab_py_view *view = m->view;
    if (how->count == -1) how->count = view->column_count - (how->first > 0 ? how->first : 0);
    if (how->first < 0 || how->count < 0 || how->count > view->column_count - how->first) {
        PyErr_Format(PyExc_ValueError, "%s has %d columns, not %d from number %d on", view->name,
                     view->column_count, how->count, how->first);
        return -1;
    }
    for (int i = 0; i < view->layout.count; i++) m->unread[i] = true;
    for (int i = how->first; i < how->first + how->count; i++)
        if (view->columns[i].part == DLAB_QUANTILE) m->unread[view->columns[i].field] = false;
    return 0;
}

static PyObject *merge(const dlab_py_metrics *m, const dlab_py_groups *groups, merging *how)
{
    const size_t size = m->view->row_size, stride = 5 * (size_t)how->count;
    const npy_intp dims[] = { (npy_intp)groups->count, how->count, 5 };
    PyArrayObject *result = (PyArrayObject *)PyArray_ZEROS(3, dims, NPY_DOUBLE, 0);
    copies c = { NULL, NULL };
    dlab_error err = { 0 };
    dlab_py_gil gil = { 0 };
    if (result == NULL || copies_open(&c, groups->longest, size) < 0) {
        copies_close(&c);
        Py_XDECREF((PyObject *)result);
        return NULL;
    }
    double *out = (double *)PyArray_DATA(result);
    dlab_py_release_gil(&gil);
    for (size_t g = 0; g < groups->count && !dlab_py_poll(&gil, g); g++) {
        const size_t n = (size_t)(groups->offsets[g + 1] - groups->offsets[g]);
        if (copies_load(&c, m, groups->index + groups->offsets[g], n, &err) != DLAB_OK ||
            merge_group(m, &c, n, how, &gil, out + g * stride, &err) != DLAB_OK)
            break;
    }
    dlab_merged_free(&how->merged);
    dlab_py_acquire_gil(&gil);
    copies_close(&c);
    return finished(m, result, &err, gil.raised);
}

/* The data of an optional array with this type and size; false with an exception if it is another. */
static bool data_of(PyObject *given, int type, size_t size, const char *what, void **data)
{
    PyArrayObject *array = (PyArrayObject *)given;
    *data = NULL;
    if (given == Py_None) return true;
    if (PyArray_Check(given) && PyArray_TYPE(array) == type && PyArray_ISCARRAY(array) &&
        (size_t)PyArray_SIZE(array) == size) {
        *data = PyArray_DATA(array);
        return true;
    }
    PyErr_Format(PyExc_ValueError, "%s must be a contiguous array of the right type with %zu values", what,
                 size);
    return false;
}

static PyObject *core_merge(PyObject *module, PyObject *args)
{
    const char *model, *output = NULL;
    PyObject *rows, *buckets, *index, *offsets, *variations = Py_None, *influence = Py_None, *result = NULL;
    PyObject *pieces = Py_None, *tails = Py_None;
    merging how = { .count = -1 };
    dlab_py_metrics m;
    dlab_py_groups groups;
    if (!PyArg_ParseTuple(args, "sOOOOd|ziiOpOOO:merge", &model, &rows, &buckets, &index, &offsets,
                          &how.merged.level.confidence, &output, &how.first, &how.count, &variations,
                          &how.per_run, &influence, &pieces, &tails))
        return NULL;
    if (dlab_py_inside(how.merged.level.confidence, 0, 1, "confidence") < 0) return NULL;
    if (dlab_py_metrics_open(&m, module, model, output, rows, buckets) < 0) return NULL;
    if (choose_columns(&m, &how) == 0 &&
        dlab_py_groups_open(&groups, index, offsets, (size_t)PyArray_SIZE(m.rows)) == 0) {
        const size_t runs = (size_t)(groups.offsets[groups.count] - groups.offsets[0]);
        void *known, *effects, *piece_counts, *allowances;
        if (data_of(variations, NPY_INT8, groups.count * (size_t)how.count, "variations", &known) &&
            data_of(pieces, NPY_DOUBLE, groups.count * (size_t)how.count, "pieces", &piece_counts) &&
            data_of(tails, NPY_DOUBLE, groups.count * DLAB_PY_TAIL_NUMBERS, "tails", &allowances) &&
            data_of(influence, NPY_DOUBLE, runs, "influence", &effects)) {
            how.variations = known;
            how.pieces = piece_counts;
            how.tails = allowances;
            how.influence = effects;
            result = merge(&m, &groups, &how);
        }
        dlab_py_groups_close(&groups);
    }
    dlab_py_metrics_close(&m);
    return result;
}

/* Merge one column of each group, whose runs have the shares `failed`, and write five numbers for each. */
static PyObject *merge_failed(const dlab_py_metrics *m, const dlab_py_groups *groups, merging *how,
                              const double *failed)
{
    const npy_intp dims[] = { (npy_intp)groups->count, 5 };
    PyArrayObject *result = (PyArrayObject *)PyArray_ZEROS(2, dims, NPY_DOUBLE, 0);
    copies c = { NULL, NULL };
    if (result == NULL || copies_open(&c, groups->longest, m->view->row_size) < 0) {
        copies_close(&c);
        Py_XDECREF((PyObject *)result);
        return NULL;
    }
    dlab_repetitions runs = { .metrics = &m->view->layout,
                              .rows = c.pointers,
                              .buckets = dlab_py_metrics_buckets(m) };
    dlab_error err = { 0 };
    dlab_py_gil gil = { 0 };
    dlab_py_release_gil(&gil);
    for (size_t g = 0; g < groups->count && !dlab_py_poll(&gil, g); g++) {
        const int64_t first = groups->offsets[g] - groups->offsets[0];
        runs.n = (size_t)(groups->offsets[g + 1] - groups->offsets[g]);
        const dlab_variation variation =
            how->variations != NULL ? (dlab_variation)how->variations[g] : DLAB_MAY_VARY;
        dlab_interval v;
        dlab_merged_forget(&how->merged);
        if (copies_load(&c, m, groups->index + groups->offsets[g], runs.n, &err) ||
            dlab_column_merge_failed(&m->view->columns[how->first], &runs, failed + first, variation,
                                     &how->merged, &v, &err))
            break;
        const double five[] = { v.mean, v.low, v.high, v.se, (double)v.n };
        memcpy((double *)PyArray_DATA(result) + 5 * g, five, sizeof five);
        if (how->influence != NULL)
            memcpy(how->influence + first, how->merged.values.rows, runs.n * sizeof(double));
    }
    dlab_merged_free(&how->merged);
    dlab_py_acquire_gil(&gil);
    copies_close(&c);
    return finished(m, result, &err, gil.raised);
}

static PyObject *core_merge_failed(PyObject *module, PyObject *args)
{
    const char *model, *output;
    PyObject *rows, *buckets, *index, *offsets, *variations, *failed, *influence, *result = NULL;
    merging how = { .count = 1 };
    dlab_py_metrics m;
    dlab_py_groups groups;
    if (!PyArg_ParseTuple(args, "sOOOOdziOO!O:merge_failed", &model, &rows, &buckets, &index, &offsets,
                          &how.merged.level.confidence, &output, &how.first, &variations, &PyArray_Type,
                          &failed, &influence))
        return NULL;
    if (dlab_py_inside(how.merged.level.confidence, 0, 1, "confidence") < 0) return NULL;
    if (dlab_py_metrics_open(&m, module, model, output, rows, buckets) < 0) return NULL;
    if (choose_columns(&m, &how) == 0 &&
        dlab_py_groups_open(&groups, index, offsets, (size_t)PyArray_SIZE(m.rows)) == 0) {
        const size_t runs = (size_t)(groups.offsets[groups.count] - groups.offsets[0]);
        void *known, *shares, *effects;
        if (data_of(variations, NPY_INT8, groups.count, "variations", &known) &&
            data_of(failed, NPY_DOUBLE, runs, "failed", &shares) &&
            data_of(influence, NPY_DOUBLE, runs, "influence", &effects)) {
            how.variations = known;
            how.influence = effects;
            result = merge_failed(&m, &groups, &how, shares);
        }
        dlab_py_groups_close(&groups);
    }
    dlab_py_metrics_close(&m);
    return result;
}

/* The metric of this name, which must be a histogram; the cells of others will not be read. */
static const dlab_field *histogram_named(dlab_py_metrics *m, const char *name)
{
    dlab_error err = { 0 };
    const dlab_field *field = dlab_layout_find(&m->view->layout, name, m->view->name, &err);
    if (field == NULL) {
        (void)dlab_py_raise(m->state, &err);
    } else if (field->type != DLAB_HISTOGRAM) {
        PyErr_Format(PyExc_TypeError, "metric %s of %s is not a histogram", name, m->view->name);
        return NULL;
    }
    for (int i = 0; i < m->view->layout.count; i++) m->unread[i] = &m->view->layout.fields[i] != field;
    return field;
}

/* Merge the histograms of a group's rows into `all`, whose cells are allocated in the arena. `runs` gets
 * each of the n histograms, unless it is NULL. */
static int gather(const dlab_py_metrics *m, const dlab_field *field, const int64_t *index, size_t n,
                  char *row, dlab_arena *arena, dlab_histogram *all, dlab_histogram *runs, dlab_error *err)
{
    if (dlab_histogram_open(all, arena, err) != DLAB_OK) return err->code;
    for (size_t i = 0; i < n; i++) {
        dlab_histogram one;
        if (dlab_py_metrics_load(m, (size_t)index[i], row, err) != DLAB_OK) return err->code;
        memcpy(&one, row + field->offset, sizeof one);
        if (one.count > 0) dlab_histogram_merge(all, &one, dlab_py_metrics_buckets(m));
        if (runs != NULL) runs[i] = one;
    }
    return DLAB_OK;
}

/* Compute the quantiles of one group. The arena and `cells` are scratch space that the next group reuses. */
static int group_quantiles(const dlab_py_metrics *m, const dlab_field *field, const int64_t *index, size_t n,
                           char *row, dlab_arena *arena, dlab_buffer *cells, PyArrayObject *q, double *out,
                           dlab_error *err)
{
    dlab_histogram all, *runs = NULL;
    const uint64_t *pool = dlab_py_metrics_buckets(m);
    if (n == 1) {
        if (dlab_py_metrics_load(m, (size_t)index[0], row, err) != DLAB_OK) return err->code;
        memcpy(&all, row + field->offset, sizeof all);
    } else {
        dlab_arena_reset(arena);
        cells->count = 0;
        runs = dlab_arena_alloc(arena, n + 1, sizeof(dlab_histogram), err); /* n can be 0 */
        if (runs == NULL || gather(m, field, index, n, row, arena, &all, runs, err) != DLAB_OK ||
            dlab_histogram_pack(&all, cells, arena->memory, err) != DLAB_OK)
            return err->code;
        pool = DLAB_ROWS_OF(const uint64_t, *cells);
    }
    for (npy_intp i = 0; i < PyArray_SIZE(q); i++) {
        const double level = dlab_py_doubles(q)[i];
        double value = dlab_histogram_quantile(&all, pool, level);
        if (runs != NULL) value = dlab_listed_quantile(runs, n, dlab_py_metrics_buckets(m), level, value);
        out[i] = dlab_listed_scaled(runs != NULL && n > 0 ? &runs[0] : &all, field->scale, value);
    }
    return DLAB_OK;
}

static PyObject *quantiles(const dlab_py_metrics *m, const dlab_field *field, PyArrayObject *q,
                           const dlab_py_groups *groups)
{
    const npy_intp dims[] = { (npy_intp)groups->count, PyArray_SIZE(q) };
    PyArrayObject *result = (PyArrayObject *)PyArray_ZEROS(2, dims, NPY_DOUBLE, 0);
    char *row = PyMem_Malloc(m->view->row_size);
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_buffer cells = { .row_size = sizeof(uint64_t) };
    dlab_error err = { 0 };
    dlab_py_gil gil = { 0 };
    if (row == NULL) PyErr_NoMemory();
    if (result == NULL || row == NULL) {
        PyMem_Free(row);
        Py_XDECREF((PyObject *)result);
        return NULL;
    }
    double *out = (double *)PyArray_DATA(result);
    dlab_py_release_gil(&gil);
    for (size_t g = 0; g < groups->count && !dlab_py_poll(&gil, g); g++, out += dims[1]) {
        const size_t n = (size_t)(groups->offsets[g + 1] - groups->offsets[g]);
        if (group_quantiles(m, field, groups->index + groups->offsets[g], n, row, &arena, &cells, q, out,
                            &err) != DLAB_OK)
            break;
    }
    dlab_arena_free(&arena);
    dlab_buffer_free(&cells, &memory);
    dlab_py_acquire_gil(&gil);
    PyMem_Free(row);
    return finished(m, result, &err, gil.raised);
}

static PyArrayObject *probabilities(PyObject *object)
{
    PyArrayObject *q = dlab_py_copied(object, NPY_DOUBLE, "q");
    for (npy_intp i = 0; q != NULL && i < PyArray_SIZE(q); i++) {
        const double p = dlab_py_doubles(q)[i];
        if (p >= 0 && p <= 1) continue;
        PyErr_Format(PyExc_ValueError, "q[%zd] is outside [0, 1]", (Py_ssize_t)i);
        Py_CLEAR(q);
    }
    return q;
}

static PyObject *core_quantiles(PyObject *module, PyObject *args)
{
    const char *model, *metric, *output = NULL;
    PyObject *rows, *buckets, *q_in, *index, *offsets, *result = NULL;
    dlab_py_metrics m;
    dlab_py_groups groups;
    if (!PyArg_ParseTuple(args, "sOOsOOO|z:quantiles", &model, &rows, &buckets, &metric, &q_in, &index,
                          &offsets, &output))
        return NULL;
    if (dlab_py_metrics_open(&m, module, model, output, rows, buckets) < 0) return NULL;
    const dlab_field *field = histogram_named(&m, metric);
    PyArrayObject *q = field != NULL ? probabilities(q_in) : NULL;
    if (q != NULL && dlab_py_groups_open(&groups, index, offsets, (size_t)PyArray_SIZE(m.rows)) == 0) {
        result = quantiles(&m, field, q, &groups);
        dlab_py_groups_close(&groups);
    }
    Py_XDECREF((PyObject *)q);
    dlab_py_metrics_close(&m);
    return result;
}

/* Edges and counts between the first and the last cell in use. */
static PyObject *edges_and_counts(const dlab_histogram *all, double scale)
{
    const uint32_t first = all->count > 0 ? dlab_histogram_index(all->min) : 0;
    const uint32_t used = all->count > 0 ? dlab_histogram_index(all->max) - first + 1 : 0;
    const npy_intp n_edges = (npy_intp)used + 1, n_counts = used;
    PyArrayObject *edges = (PyArrayObject *)PyArray_SimpleNew(1, &n_edges, NPY_DOUBLE);
    PyArrayObject *counts = (PyArrayObject *)PyArray_SimpleNew(1, &n_counts, NPY_UINT64);
    if (edges == NULL || counts == NULL) {
        Py_XDECREF((PyObject *)edges);
        Py_XDECREF((PyObject *)counts);
        return NULL;
    }
    for (uint32_t i = 0; i <= used; i++)
        ((double *)PyArray_DATA(edges))[i] = scale * (double)dlab_histogram_edge(first + i);
    memcpy(PyArray_DATA(counts), all->cells.counts + first, used * sizeof(uint64_t));
    return Py_BuildValue("(NN)", edges, counts);
}

static PyObject *whole_histogram(const dlab_py_metrics *m, const dlab_field *field,
                                 const dlab_py_groups *groups)
{
    dlab_memory memory = { 0 };
    dlab_arena arena = { .memory = &memory };
    dlab_histogram all;
    dlab_error err = { 0 };
    char *row = PyMem_Malloc(m->view->row_size);
    if (row == NULL) return PyErr_NoMemory();
    PyThreadState *thread = PyEval_SaveThread();
    const size_t n = (size_t)groups->offsets[1];
    const int code = gather(m, field, groups->index, n, row, &arena, &all, NULL, &err);
    PyEval_RestoreThread(thread);
    PyObject *result = code == DLAB_OK ? edges_and_counts(&all, field->scale) : dlab_py_raise(m->state, &err);
    dlab_arena_free(&arena);
    PyMem_Free(row);
    return result;
}

static PyObject *core_buckets(PyObject *module, PyObject *args)
{
    const char *model, *metric, *output = NULL;
    PyObject *rows, *buckets, *index, *result = NULL;
    dlab_py_metrics m;
    dlab_py_groups groups;
    if (!PyArg_ParseTuple(args, "sOOsO|z:buckets", &model, &rows, &buckets, &metric, &index, &output))
        return NULL;
    const Py_ssize_t entries = PyObject_Size(index);
    PyObject *offsets = entries < 0 ? NULL : Py_BuildValue("[nn]", (Py_ssize_t)0, entries);
    if (offsets == NULL) return NULL;
    if (dlab_py_metrics_open(&m, module, model, output, rows, buckets) == 0) {
        const dlab_field *field = histogram_named(&m, metric);
        if (field != NULL &&
            dlab_py_groups_open(&groups, index, offsets, (size_t)PyArray_SIZE(m.rows)) == 0) {
            result = whole_histogram(&m, field, &groups);
            dlab_py_groups_close(&groups);
        }
        dlab_py_metrics_close(&m);
    }
    Py_DECREF(offsets);
    return result;
}

PyMethodDef dlab_py_columns_methods[] = {
    { "columns", core_columns, METH_VARARGS,
      PyDoc_STR("columns(model, metrics, buckets, output=None, /)\n--\n\n"
                "Expanded columns, one float64 field each, same shape as metrics. With output, here and "
                "below, metrics are\n"
                "rows of that output table and buckets the cells of its histograms.") },
    { "merge", core_merge, METH_VARARGS,
      PyDoc_STR("merge(model, metrics, buckets, index, offsets, confidence, output=None, first=0, count=-1, "
                "variations=None, per_run=False, influence=None, pieces=None, tails=None, /)\n--\n\n"
                "(groups, columns, 5): mean low high se n over the rows index[offsets[g]:offsets[g + 1]].\n"
                "Only count columns from first on; -1: all the others. influence receives that of each\n"
                "row on the last column.") },
    { "merge_failed", core_merge_failed, METH_VARARGS,
      PyDoc_STR(
          "merge_failed(model, metrics, buckets, index, offsets, confidence, output, column, variations, "
          "failed, influence, /)\n--\n\n"
          "(groups, 5): like merge for one time, but each row's share in failed is infinitely slow.") },
    { "quantiles", core_quantiles, METH_VARARGS,
      PyDoc_STR("quantiles(model, metrics, buckets, metric, q, index, offsets, output=None, /)\n--\n\n"
                "(groups, len(q)) quantiles of merged histograms, SI units.") },
    { "buckets", core_buckets, METH_VARARGS,
      PyDoc_STR("buckets(model, metrics, buckets, metric, index, output=None, /)\n--\n\n"
                "(edges, counts) of the merged histogram, SI units, len(edges) == len(counts) + 1.") },
    { NULL, NULL, 0, NULL },
};
