/* The core's statistics of simulation output, for Python. */
#include "binding/binding.h"

#include <math.h>

#include <distlab/scalability.h>

static PyObject *interval(const dlab_interval *v)
{
    return Py_BuildValue("(ddddL)", v->mean, v->low, v->high, v->se, (long long)v->n);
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

PyMethodDef dlab_py_statistics_methods[] = {
    { "proportion_interval", core_proportion_interval, METH_VARARGS,
      PyDoc_STR("proportion_interval(successes, trials, confidence=0.95, /)\n--\n\nWilson interval of a "
                "proportion.") },
    { "fit_scalability", core_fit_scalability, METH_VARARGS,
      PyDoc_STR("fit_scalability(nodes, throughput, proportional, confidence, at, /)\n--\n\n(answers, "
                "forecasts, deviation): rows of mean low high se; GIL released.") },
    { "t_quantile", core_t_quantile, METH_VARARGS,
      PyDoc_STR("t_quantile(p, df, /)\n--\n\nQuantile of Student's t.") },
    { NULL, NULL, 0, NULL },
};
