/* The times that a node gives in a simulation, as far as they need no parsing and no error message. For the
 * others, _nodes/times.py parses, checks and draws, and leaves in TIMES what a text means. */
#include "binding/node_objects.h"

/* The seconds of a float or an int that is in range; otherwise -1. */
static double read_plain_seconds(PyObject *time)
{
    int overflow;
    const double seconds = PyFloat_CheckExact(time)  ? PyFloat_AsDouble(time)
                           : PyLong_CheckExact(time) ? (double)PyLong_AsLongAndOverflow(time, &overflow)
                                                     : -1;
    return 0 <= seconds && seconds <= DLAB_PY_SECONDS_MAX ? seconds : -1;
}

/* What a known text means, or else the time itself; borrowed. */
static PyObject *look_up_text(const dlab_py_state *state, PyObject *time)
{
    PyObject *meaning = PyUnicode_CheckExact(time) ? PyDict_GetItemWithError(state->times, time) : NULL;
    return meaning != NULL ? meaning : time;
}

int dlab_py_read_time(dlab_py_state *state, PyObject *host, PyObject *time, double range[2])
{
    if (PyTuple_CheckExact(time)) {
        if (Py_SIZE(time) != 2) return 0;
        range[0] = read_plain_seconds(look_up_text(state, dlab_py_item(time, 0)));
        range[1] = read_plain_seconds(look_up_text(state, dlab_py_item(time, 1)));
        return 0 <= range[0] && range[0] <= range[1];
    }
    PyObject *meaning = look_up_text(state, time);
    range[0] = range[1] = read_plain_seconds(meaning);
    if (range[0] >= 0) return 1;

    const dlab_hosted_input *input = dlab_py_input_of(state, host);
    if (input == NULL) return 0;
    PyObject *sampler =
        meaning != time ? Py_NewRef(meaning) : PyObject_GetAttr(time, DLAB_PY_NAME(state, time_sampler));
    if (sampler == NULL) PyErr_Clear(); /* it is no Distribution */
    const bool is_prepared = sampler != NULL && PyCapsule_CheckExact(sampler);
    if (is_prepared) range[0] = dlab_py_sampler_draw(sampler, dlab_rng_unit(input->rng));
    Py_XDECREF(sampler);
    if (range[0] > DLAB_PY_SECONDS_MAX) range[0] = DLAB_PY_SECONDS_MAX;
    range[1] = range[0];
    return range[0] < 0 && PyErr_Occurred() ? -1 : is_prepared;
}

int dlab_py_times_init(PyObject *module, dlab_py_state *state)
{
    state->times = PyDict_New();
    return PyModule_AddObjectRef(module, "TIMES", state->times);
}
