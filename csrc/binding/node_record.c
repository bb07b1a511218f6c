/* The type Tally, which collects the values of one result, and the method `record` of dl.Node. */
#include "binding/node_objects.h"

#include <math.h>

/* What a tally does with a value. The kinds are those of _nodes/recorded.py. */
typedef enum tally_kind { TALLY_SUM, TALLY_SHARE, TALLY_LATEST, TALLY_SAMPLES, TALLY_SERIES } tally_kind;
static const char *const tally_kinds[] = { "sum", "share", "latest", "samples", "series" };

typedef struct result_tally {
    PyObject_HEAD PyObject *times, *values; /* lists: of a series; of samples or a series */
    double total;                           /* of a sum or a share; the latest value */
    long long count;                        /* of the values behind that */
    double warmup, duration;
    tally_kind kind;
} result_tally;

/* A series covers the whole run. A latest value from the warm-up still holds in the measured time. */
static int add_value(result_tally *tally, PyObject *value, double number, double true_time)
{
    if (tally->kind == TALLY_SERIES) {
        PyObject *time = PyFloat_FromDouble(true_time);
        const int code = time != NULL ? PyList_Append(tally->times, time) : -1;
        Py_XDECREF(time);
        return code < 0 ? -1 : PyList_Append(tally->values, value);
    }
    if (true_time >= tally->duration || (tally->kind != TALLY_LATEST && true_time < tally->warmup)) return 0;
    if (tally->kind == TALLY_SAMPLES) return PyList_Append(tally->values, value);
    tally->total = tally->kind == TALLY_LATEST ? number : tally->total + number;
    tally->count++;
    return 0;
}

/* The tally of a name in the stage's results, borrowed; NULL if there is none. */
static result_tally *find_tally(dlab_py_state *state, const dlab_py_stage *stage, PyObject *name)
{
    if (stage->tallies == NULL || !PyDict_CheckExact(stage->tallies) || !PyUnicode_CheckExact(name))
        return NULL;
    PyObject *tally = PyDict_GetItemWithError(stage->tallies, name);
    return tally != NULL && Py_IS_TYPE(tally, (PyTypeObject *)state->tally) ? (result_tally *)tally : NULL;
}

/* The value of a float, a bool or a small int; otherwise NaN. */
static double read_plain_number(PyObject *value)
{
    if (PyFloat_CheckExact(value)) return PyFloat_AsDouble(value);
    if (!PyLong_CheckExact(value) && !PyBool_Check(value)) return (double)NAN;
    int overflow;
    const long long number = PyLong_AsLongLongAndOverflow(value, &overflow);
    return overflow == 0 ? (double)number : (double)NAN;
}

/* The stage's `record` deals with all that may be a mistake, and with hosts other than the core's. */
PyObject *dlab_py_node_record(PyObject *self, PyTypeObject *base, PyObject *const *args, Py_ssize_t count,
                              PyObject *keywords)
{
    static const char *const names[] = { "name", "value", NULL };
    PyObject *values[2];
    if (dlab_py_bind_optional("record(name, value=1)", names, 1, args, count, keywords, values) < 0)
        return NULL;
    dlab_py_state *state = PyType_GetModuleState(base);
    PyObject *any_stage = ((dlab_py_node *)self)->stage;
    if (any_stage == NULL) return PyErr_Format(PyExc_AttributeError, "a node can record only in a cluster");
    PyObject *value = values[1] != NULL ? Py_NewRef(values[1]) : PyLong_FromLong(1);
    if (value == NULL) return NULL;

    const dlab_py_stage *stage = dlab_py_stage_of(state, self);
    const dlab_hosted_input *input = stage != NULL ? dlab_py_input_of(state, stage->host) : NULL;
    result_tally *tally = input != NULL ? find_tally(state, stage, values[0]) : NULL;
    const double number = read_plain_number(value);
    PyObject *result = NULL;
    if (tally == NULL || !isfinite(number) || (number < 0 && tally->kind == TALLY_SAMPLES))
        result = PyObject_CallMethod(any_stage, "record", "OO", values[0], value);
    else if (add_value(tally, value, number, (double)input->true_time / 1e9) == 0)
        result = Py_NewRef(Py_None);
    Py_DECREF(value);
    return result;
}

static PyObject *tally_add(PyObject *self, PyObject *const *args, Py_ssize_t count)
{
    if (dlab_py_require_count(count, 2) < 0) return NULL;
    const double number = PyFloat_AsDouble(args[0]);
    const double true_time = PyErr_Occurred() ? 0 : PyFloat_AsDouble(args[1]);
    if (PyErr_Occurred() || add_value((result_tally *)self, args[0], number, true_time) < 0) return NULL;
    Py_RETURN_NONE;
}

static PyObject *tally_new(PyTypeObject *type, PyObject *args, PyObject *Py_UNUSED(kwargs))
{
    const char *name;
    double warmup, duration;
    if (!PyArg_ParseTuple(args, "sdd:Tally", &name, &warmup, &duration)) return NULL;
    size_t kind = 0;
    while (kind <= TALLY_SERIES && strcmp(name, tally_kinds[kind]) != 0) kind++;
    if (kind > TALLY_SERIES) return PyErr_Format(PyExc_ValueError, "there is no kind of result %s", name);
    result_tally *tally = dlab_py_allocate((PyObject *)type);
    if (tally == NULL) return NULL;
    tally->kind = (tally_kind)kind;
    tally->warmup = warmup;
    tally->duration = duration;
    if ((tally->times = PyList_New(0)) == NULL || (tally->values = PyList_New(0)) == NULL) Py_CLEAR(tally);
    return (PyObject *)tally;
}

static const PyMemberDef tally_members[] = {
    { "times", T_OBJECT, offsetof(result_tally, times), READONLY, NULL },
    { "values", T_OBJECT, offsetof(result_tally, values), READONLY, NULL },
    { "total", T_DOUBLE, offsetof(result_tally, total), READONLY, NULL },
    { "count", T_LONGLONG, offsetof(result_tally, count), READONLY, NULL },
    { NULL, 0, 0, 0, NULL },
};

DLAB_PY_DEFINE_LIFETIME(tally)

static PyMethodDef tally_methods[] = {
    { "add", DLAB_PY_FAST_METHOD(tally_add), METH_FASTCALL,
      PyDoc_STR("Add a valid value at a simulated time.") },
    { NULL, NULL, 0, NULL },
};

int dlab_py_tally_init(PyObject *module, dlab_py_state *state)
{
    PyType_Slot slots[] = {
        { Py_tp_doc, DLAB_PY_SLOT("Tally(kind, warmup, duration, /)\n--\n\nThe values of one result.") },
        { Py_tp_new, DLAB_PY_SLOT(tally_new) },
        { Py_tp_methods, tally_methods },
        DLAB_PY_LIFETIME_SLOTS(tally),
        { 0, NULL },
    };
    state->tally =
        Py_XNewRef(dlab_py_add_base_type(module, "distlab._core.Tally", sizeof(result_tally), slots));
    return state->tally != NULL ? 0 : -1;
}
