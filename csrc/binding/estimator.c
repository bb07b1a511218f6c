/* The estimator, for values that Python has; and the judgement on settling. */
#include "binding/binding.h"

#include <distlab/estimator.h>

#include "app/row_accounts.h"
#include "engine/containers/rows.h"
#include "engine/frame/omissions.h"

static PyObject *five_numbers(dlab_interval v)
{
    return Py_BuildValue("(ddddL)", v.mean, v.low, v.high, v.se, (long long)v.n);
}

static PyObject *core_estimate_mean(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *given, *result = NULL;
    dlab_quantity_range range = { .hit = 0 };
    dlab_level level = { .confidence = 0 };
    int outcome, variation;
    if (!PyArg_ParseTuple(args, "O(ddpi)d:estimate_mean", &given, &range.min, &range.max, &outcome,
                          &variation, &level.confidence) ||
        dlab_py_inside(level.confidence, 0, 1, "confidence") < 0)
        return NULL;
    range.outcome = outcome != 0;
    range.variation = (dlab_variation)variation;
    PyArrayObject *x = dlab_py_vector(given, NPY_DOUBLE, "x");
    PyObject *influence = x != NULL ? PyArray_ZEROS(1, PyArray_DIMS(x), NPY_DOUBLE, 0) : NULL;
    if (influence != NULL) {
        const dlab_interval v = dlab_estimate_mean(dlab_py_doubles(x), NULL, (size_t)PyArray_SIZE(x), &range,
                                                   &level, PyArray_DATA((PyArrayObject *)influence));
        result = Py_BuildValue("(NN)", five_numbers(v), influence);
    }
    Py_XDECREF((PyObject *)x);
    return result;
}

static PyObject *core_estimate_contrast(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *of_a, *of_b, *result = NULL;
    dlab_side a = { .n = 0 }, b = { .n = 0 };
    dlab_quantity_range range = { .hit = 0 };
    dlab_level level = { .confidence = 0 };
    int ratio, paired, variation, is_mean;
    if (!PyArg_ParseTuple(args, "p(ddd)O(ddd)Op(ddip)d:estimate_contrast", &ratio, &a.interval.mean,
                          &a.interval.low, &a.interval.high, &of_a, &b.interval.mean, &b.interval.low,
                          &b.interval.high, &of_b, &paired, &range.min, &range.max, &variation, &is_mean,
                          &level.confidence) ||
        dlab_py_inside(level.confidence, 0, 1, "confidence") < 0)
        return NULL;
    range.variation = (dlab_variation)variation;
    range.is_mean = is_mean != 0;
    PyArrayObject *x = dlab_py_vector(of_a, NPY_DOUBLE, "influence");
    PyArrayObject *y = x != NULL ? dlab_py_vector(of_b, NPY_DOUBLE, "influence") : NULL;
    if (y != NULL) {
        a.influence = dlab_py_doubles(x);
        a.n = (size_t)PyArray_SIZE(x);
        b.influence = dlab_py_doubles(y);
        b.n = (size_t)PyArray_SIZE(y);
        result = five_numbers(
            (ratio ? dlab_estimate_ratio : dlab_estimate_difference)(&a, &b, paired, &range, &level));
    }
    Py_XDECREF((PyObject *)x);
    Py_XDECREF((PyObject *)y);
    return result;
}

static PyObject *core_compare_infinite(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *failed_a, *failed_b, *result = NULL;
    dlab_interval a = { .n = 0 }, b = { .n = 0 }, answers;
    dlab_level level = { .confidence = 0 };
    int is_ratio, paired;
    long long n;
    if (!PyArg_ParseTuple(args, "p(ddd)O(ddd)O(ddddL)pd:compare_infinite", &is_ratio, &a.mean, &a.low,
                          &a.high, &failed_a, &b.mean, &b.low, &b.high, &failed_b, &answers.mean,
                          &answers.low, &answers.high, &answers.se, &n, &paired, &level.confidence) ||
        dlab_py_inside(level.confidence, 0, 1, "confidence") < 0)
        return NULL;
    answers.n = n;
    PyArrayObject *x = dlab_py_vector(failed_a, NPY_DOUBLE, "failed_a");
    PyArrayObject *y = x != NULL ? dlab_py_vector(failed_b, NPY_DOUBLE, "failed_b") : NULL;
    if (y != NULL) {
        const dlab_interval excess =
            dlab_excess_of_failures(dlab_py_doubles(x), (size_t)PyArray_SIZE(x), dlab_py_doubles(y),
                                    (size_t)PyArray_SIZE(y), paired, &level);
        result = five_numbers(dlab_compare_infinite(is_ratio, a, b, excess, answers));
    }
    Py_XDECREF((PyObject *)x);
    Py_XDECREF((PyObject *)y);
    return result;
}

PyObject *dlab_py_trends(const dlab_sweep *sweep)
{
    const dlab_trend_name *named = DLAB_ROWS_OF(const dlab_trend_name, sweep->trend_names);
    const size_t words = sweep->trends.count * sizeof(dlab_trend) / sizeof(uint64_t);
    PyObject *names = PyList_New(0);
    for (size_t i = 0; names != NULL && i < sweep->trend_names.count; i++)
        if (dlab_py_append(names, Py_BuildValue("(IN)", named[i].name, dlab_py_text(named[i].text))) < 0)
            Py_CLEAR(names);
    PyObject *reps = dlab_py_numbers(NPY_UINT32, sweep->row_accounts->trend_reps.rows, sweep->trends.count);
    return Py_BuildValue("(NNN)", dlab_py_numbers(NPY_UINT64, sweep->trends.rows, words), reps, names);
}

static PyObject *describe_unsettled(const dlab_unsettled *u, PyObject *names)
{
    char sentence[DLAB_ERROR_TEXT];
    PyObject *key = PyLong_FromUnsignedLong(u->name);
    PyObject *name = key != NULL ? PyObject_GetItem(names, key) : NULL;
    const char *text = name != NULL ? dlab_py_utf8(name) : NULL;
    PyObject *result = NULL;
    if (text != NULL) {
        dlab_settling_describe(u, text, sentence, sizeof sentence);
        result = Py_BuildValue("(KOiNd)", (unsigned long long)u->point, name,
                               u->drifts ? (u->late > u->early ? 1 : -1) : u->shortfall > 0,
                               dlab_py_text(sentence), u->drifts ? fmin(fabs(1 - u->early / u->late), 1) : 1);
    }
    Py_XDECREF(key);
    Py_XDECREF(name);
    return result;
}

static PyObject *core_unsettled(PyObject *module, PyObject *args)
{
    PyObject *given, *names;
    if (!PyArg_ParseTuple(args, "OO:unsettled", &given, &names)) return NULL;
    PyArrayObject *words = dlab_py_copied(given, NPY_UINT64, "trends");
    if (words == NULL) return NULL;
    dlab_memory memory = { 0 };
    dlab_buffer found = { .row_size = sizeof(dlab_unsettled) };
    dlab_error err = { 0 };
    const size_t count = (size_t)PyArray_NBYTES(words) / sizeof(dlab_trend);
    PyThreadState *thread = PyEval_SaveThread();
    const int code = dlab_settling_judge(PyArray_DATA(words), count, &found, &memory, &err);
    PyEval_RestoreThread(thread);
    PyObject *list = code == DLAB_OK ? PyList_New(0) : dlab_py_raise(dlab_py_state_of(module), &err);
    for (size_t i = 0; list != NULL && i < found.count; i++)
        if (dlab_py_append(list, describe_unsettled(DLAB_ROWS_OF(const dlab_unsettled, found) + i, names)) <
            0)
            Py_CLEAR(list);
    dlab_buffer_free(&found, &memory);
    Py_DECREF(words);
    return list;
}

PyMethodDef dlab_py_estimator_methods[] = {
    { "estimate_mean", core_estimate_mean, METH_VARARGS,
      PyDoc_STR("estimate_mean(x, within, confidence, /)\n--\n\n"
                "((mean, low, high, se, n), influence of each value); within is (min, max, outcome, "
                "variation).") },
    { "estimate_contrast", core_estimate_contrast, METH_VARARGS,
      PyDoc_STR(
          "estimate_contrast(ratio, a, influence_a, b, influence_b, paired, within, confidence, "
          "/)\n--\n\n"
          "Mean, low, high, se and n of b - a or b / a. Each side is (mean, low, high); within is (min, "
          "max, variation, is_mean).") },
    { "unsettled", core_unsettled, METH_VARARGS,
      PyDoc_STR("unsettled(trends, names, /)\n--\n\n"
                "(point, histogram, direction of its drift or 0, sentence, size) for each unsettled one.") },
    { "compare_infinite", core_compare_infinite, METH_VARARGS,
      PyDoc_STR(
          "compare_infinite(is_ratio, a, failed_a, b, failed_b, of_answers, paired, confidence, /)\n--\n\n"
          "(mean, low, high, se, n) of b - a or b / a, where failures make a side infinite.") },
    { NULL, NULL, 0, NULL },
};
