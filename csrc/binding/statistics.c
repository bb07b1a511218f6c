/* The core's statistics of simulation output, for Python. */
#include "binding/binding.h"

#include <math.h>

#include <distlab/scalability.h>

static PyObject *interval(const dlab_interval *v)
{
    return Py_BuildValue("(ddddL)", v->mean, v->low, v->high, v->se, (long long)v->n);
}

/* Parse the arguments (x, confidence). */
static PyArrayObject *vector_and_confidence(PyObject *args, double *confidence, const char *format)
{
    PyObject *x;
    if (!PyArg_ParseTuple(args, format, &x, confidence)) return NULL;
    if (dlab_py_inside(*confidence, 0, 1, "confidence") < 0) return NULL;
    return dlab_py_vector(x, NPY_DOUBLE, "x");
}

static PyObject *core_mean_interval(PyObject *Py_UNUSED(module), PyObject *args)
{
    double confidence = 0.95;
    PyArrayObject *x = vector_and_confidence(args, &confidence, "O|d:mean_interval");
    if (x == NULL) return NULL;
    const dlab_interval v = dlab_mean_interval(dlab_py_doubles(x), (size_t)PyArray_SIZE(x), confidence);
    Py_DECREF(x);
    return interval(&v);
}

/* Parse two vectors of equal length and a confidence, and return the interval that f computes. */
static PyObject *
interval_of_two_vectors(PyObject *args, const char *format, const char *first, const char *second,
                        dlab_interval (*f)(const double *a, const double *b, size_t n, double confidence))
{
    PyObject *a_in, *b_in, *result = NULL;
    double confidence = 0.95;
    if (!PyArg_ParseTuple(args, format, &a_in, &b_in, &confidence)) return NULL;
    if (dlab_py_inside(confidence, 0, 1, "confidence") < 0) return NULL;
    PyArrayObject *a = dlab_py_vector(a_in, NPY_DOUBLE, first);
    PyArrayObject *b = a != NULL ? dlab_py_vector(b_in, NPY_DOUBLE, second) : NULL;
    if (b != NULL && PyArray_SIZE(a) != PyArray_SIZE(b)) {
        PyErr_Format(PyExc_ValueError, "%s has %zd values and %s has %zd", first, (Py_ssize_t)PyArray_SIZE(a),
                     second, (Py_ssize_t)PyArray_SIZE(b));
    } else if (b != NULL) {
        const dlab_interval v =
            f(dlab_py_doubles(a), dlab_py_doubles(b), (size_t)PyArray_SIZE(a), confidence);
        result = interval(&v);
    }
    Py_XDECREF((PyObject *)a);
    Py_XDECREF((PyObject *)b);
    return result;
}

static PyObject *core_paired_interval(PyObject *Py_UNUSED(module), PyObject *args)
{
    return interval_of_two_vectors(args, "OO|d:paired_interval", "a", "b", dlab_paired_interval);
}

static PyObject *core_ratio_interval(PyObject *Py_UNUSED(module), PyObject *args)
{
    return interval_of_two_vectors(args, "OO|d:ratio_interval", "num", "den", dlab_ratio_interval);
}

static PyObject *core_proportion_interval(PyObject *Py_UNUSED(module), PyObject *args)
{
    double successes, trials, confidence = 0.95;
    if (!PyArg_ParseTuple(args, "dd|d:proportion_interval", &successes, &trials, &confidence)) return NULL;
    if (dlab_py_inside(confidence, 0, 1, "confidence") < 0) return NULL;
    if (!(trials >= 0 && isfinite(trials) && successes >= 0 && successes <= trials)) {
        PyErr_SetString(PyExc_ValueError, "0 <= successes <= trials does not hold");
        return NULL;
    }
    const dlab_interval v = dlab_proportion_interval(successes, trials, confidence);
    return interval(&v);
}

static PyObject *core_bootstrap_interval(PyObject *module, PyObject *args)
{
    PyObject *x_in, *resamples_in = NULL, *key_in = NULL;
    double confidence = 0.95;
    uint64_t resamples = 1000, key = 1;
    dlab_memory memory = { 0 };
    dlab_interval v;
    dlab_error err = { 0 };
    if (!PyArg_ParseTuple(args, "O|dOO:bootstrap_interval", &x_in, &confidence, &resamples_in, &key_in))
        return NULL;
    if (dlab_py_inside(confidence, 0, 1, "confidence") < 0 ||
        dlab_py_u64(resamples_in, "resamples", &resamples) < 0 || dlab_py_u64(key_in, "key", &key) < 0)
        return NULL;
    PyArrayObject *x = dlab_py_vector(x_in, NPY_DOUBLE, "x");
    if (x == NULL) return NULL;
    PyThreadState *thread = PyEval_SaveThread();
    const int code = dlab_bootstrap_interval(dlab_py_doubles(x), (size_t)PyArray_SIZE(x), confidence,
                                             (size_t)resamples, key, &memory, &v, &err);
    PyEval_RestoreThread(thread);
    Py_DECREF(x);
    return code == DLAB_OK ? interval(&v) : dlab_py_raise(dlab_py_state_of(module), &err);
}

static PyObject *core_quantile_interval(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *x_in, *result = NULL;
    double q, confidence = 0.95;
    if (!PyArg_ParseTuple(args, "Od|d:quantile_interval", &x_in, &q, &confidence)) return NULL;
    if (dlab_py_inside(confidence, 0, 1, "confidence") < 0 || dlab_py_inside(q, 0, 1, "q") < 0) return NULL;
    PyArrayObject *x = dlab_py_copied(x_in, NPY_DOUBLE, "x");
    if (x == NULL) return NULL;
    const npy_intp n = PyArray_SIZE(x);
    if (PyArray_Sort(x, 0, NPY_QUICKSORT) == 0) {
        /* NaN sorts last, so only the last value needs testing. */
        dlab_interval v = { .mean = NAN, .low = NAN, .high = NAN, .se = NAN, .n = n };
        if (n == 0 || !isnan(dlab_py_doubles(x)[n - 1]))
            v = dlab_quantile_interval(dlab_py_doubles(x), (size_t)n, q, confidence);
        result = interval(&v);
    }
    Py_DECREF(x);
    return result;
}

static PyObject *core_batch_means(PyObject *Py_UNUSED(module), PyObject *args)
{
    double confidence = 0.95, lag1 = NAN;
    dlab_batch_means batches = { .size = 0 };
    PyArrayObject *x = vector_and_confidence(args, &confidence, "O|d:batch_means");
    if (x == NULL) return NULL;
    const size_t n = (size_t)PyArray_SIZE(x);
    for (size_t i = 0; i < n; i++) dlab_batch_means_add(&batches, dlab_py_doubles(x)[i]);
    Py_DECREF(x);
    const dlab_interval v = dlab_batch_means_interval(&batches, confidence, &lag1);
    return Py_BuildValue("(Nd)", interval(&v), lag1);
}

static PyObject *core_warmup_cut(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *x_in;
    if (!PyArg_ParseTuple(args, "O:warmup_cut", &x_in)) return NULL;
    PyArrayObject *x = dlab_py_vector(x_in, NPY_DOUBLE, "x");
    if (x == NULL) return NULL;
    const size_t cut = dlab_warmup_cut(dlab_py_doubles(x), (size_t)PyArray_SIZE(x));
    Py_DECREF(x);
    return PyLong_FromSize_t(cut);
}

static void statistics_put(double *to, const dlab_interval *v)
{
    to[0] = v->mean;
    to[1] = v->low;
    to[2] = v->high;
    to[3] = v->se;
}

/* The estimates of a fit and its forecasts, as two arrays with the columns mean, low, high and se. */
static PyObject *answers_of(const dlab_scalability_fit *fit, const dlab_interval *forecast, npy_intp count)
{
    const dlab_interval *const all[] = { &fit->contention, &fit->coherency, &fit->node_throughput, &fit->peak,
                                         &fit->peak_throughput };
    npy_intp first[] = { 5, 4 }, rest[] = { count, 4 };
    PyObject *answers = PyArray_SimpleNew(2, first, NPY_DOUBLE);
    PyObject *forecasts = PyArray_SimpleNew(2, rest, NPY_DOUBLE);
    if (answers == NULL || forecasts == NULL) {
        Py_XDECREF(answers);
        Py_XDECREF(forecasts);
        return NULL;
    }
    for (int i = 0; i < 5; i++)
        statistics_put((double *)PyArray_DATA((PyArrayObject *)answers) + 4 * i, all[i]);
    for (npy_intp i = 0; i < count; i++)
        statistics_put((double *)PyArray_DATA((PyArrayObject *)forecasts) + 4 * i, &forecast[i]);
    return Py_BuildValue("(NNd)", answers, forecasts, fit->deviation);
}

static PyObject *core_fit_scalability(PyObject *module, PyObject *args)
{
    PyObject *nodes_in, *throughput_in, *at_in, *result = NULL;
    PyArrayObject *nodes = NULL, *throughput = NULL, *at = NULL;
    int proportional;
    double confidence;
    dlab_memory memory = { 0 };
    dlab_scalability_fit fit;
    dlab_error err = { 0 };
    if (!PyArg_ParseTuple(args, "OOpdO:fit_scalability", &nodes_in, &throughput_in, &proportional,
                          &confidence, &at_in))
        return NULL;
    if ((nodes = dlab_py_vector(nodes_in, NPY_DOUBLE, "nodes")) == NULL ||
        (throughput = dlab_py_vector(throughput_in, NPY_DOUBLE, "throughput")) == NULL ||
        (at = dlab_py_vector(at_in, NPY_DOUBLE, "at")) == NULL)
        goto done;
    if (PyArray_SIZE(nodes) != PyArray_SIZE(throughput)) {
        PyErr_Format(PyExc_ValueError, "nodes has %zd values and throughput has %zd",
                     (Py_ssize_t)PyArray_SIZE(nodes), (Py_ssize_t)PyArray_SIZE(throughput));
        goto done;
    }
    const size_t count = (size_t)PyArray_SIZE(at);
    dlab_interval *forecast = PyMem_Calloc(count + 1, sizeof(dlab_interval));
    if (forecast == NULL) {
        PyErr_NoMemory();
        goto done;
    }
    const dlab_load_test test = { dlab_py_doubles(nodes), dlab_py_doubles(throughput),
                                  (size_t)PyArray_SIZE(nodes), proportional != 0 };
    PyThreadState *thread = PyEval_SaveThread();
    const int code =
        dlab_scalability_fit_to(&test, confidence, dlab_py_doubles(at), forecast, count, &fit, &memory, &err);
    PyEval_RestoreThread(thread);
    result = code == DLAB_OK ? answers_of(&fit, forecast, (npy_intp)count)
                             : dlab_py_raise(dlab_py_state_of(module), &err);
    PyMem_Free(forecast);
done:
    Py_XDECREF((PyObject *)nodes);
    Py_XDECREF((PyObject *)throughput);
    Py_XDECREF((PyObject *)at);
    return result;
}

static int probability(double p)
{
    if (p >= 0 && p <= 1) return 0;
    PyErr_SetString(PyExc_ValueError, "p is outside [0, 1]");
    return -1;
}

static PyObject *core_t_quantile(PyObject *Py_UNUSED(module), PyObject *args)
{
    double p, df;
    if (!PyArg_ParseTuple(args, "dd:t_quantile", &p, &df)) return NULL;
    if (probability(p) < 0) return NULL;
    if (dlab_py_inside(df, 0, INFINITY, "df") < 0) return NULL;
    return PyFloat_FromDouble(dlab_t_quantile(p, df));
}

static PyObject *core_normal_quantile(PyObject *Py_UNUSED(module), PyObject *args)
{
    double p;
    if (!PyArg_ParseTuple(args, "d:normal_quantile", &p)) return NULL;
    return probability(p) < 0 ? NULL : PyFloat_FromDouble(dlab_normal_quantile(p));
}

PyMethodDef dlab_py_statistics_methods[] = {
    { "mean_interval", core_mean_interval, METH_VARARGS,
      PyDoc_STR("mean_interval(x, confidence=0.95, /)\n--\n\nt interval of the mean: mean low high se n.") },
    { "paired_interval", core_paired_interval, METH_VARARGS,
      PyDoc_STR("paired_interval(a, b, confidence=0.95, /)\n--\n\nt interval of mean(b - a), common random "
                "numbers.") },
    { "ratio_interval", core_ratio_interval, METH_VARARGS,
      PyDoc_STR("ratio_interval(num, den, confidence=0.95, /)\n--\n\nInterval of sum(num) / sum(den), delta "
                "method.") },
    { "proportion_interval", core_proportion_interval, METH_VARARGS,
      PyDoc_STR("proportion_interval(successes, trials, confidence=0.95, /)\n--\n\nWilson interval of a "
                "proportion.") },
    { "bootstrap_interval", core_bootstrap_interval, METH_VARARGS,
      PyDoc_STR("bootstrap_interval(x, confidence=0.95, resamples=1000, key=1, /)\n--\n\n"
                "Bootstrap-t interval of the mean.") },
    { "quantile_interval", core_quantile_interval, METH_VARARGS,
      PyDoc_STR("quantile_interval(x, q, confidence=0.95, /)\n--\n\nInterval of the q-quantile; x need not "
                "be sorted.") },
    { "batch_means", core_batch_means, METH_VARARGS,
      PyDoc_STR("batch_means(x, confidence=0.95, /)\n--\n\n(interval, lag-1 autocorrelation of the batch "
                "means).") },
    { "warmup_cut", core_warmup_cut, METH_VARARGS,
      PyDoc_STR(
          "warmup_cut(x, /)\n--\n\nMSER-5: how many leading values to cut; len(x) where no cut helps.") },
    { "fit_scalability", core_fit_scalability, METH_VARARGS,
      PyDoc_STR("fit_scalability(nodes, throughput, proportional, confidence, at, /)\n--\n\n(answers, "
                "forecasts, deviation): rows of mean low high se; GIL released.") },
    { "t_quantile", core_t_quantile, METH_VARARGS,
      PyDoc_STR("t_quantile(p, df, /)\n--\n\nQuantile of Student's t.") },
    { "normal_quantile", core_normal_quantile, METH_VARARGS,
      PyDoc_STR("normal_quantile(p, /)\n--\n\nQuantile of the standard normal.") },
    { NULL, NULL, 0, NULL },
};
