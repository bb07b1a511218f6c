/* See scene.h. */
#include "binding/scene.h"

enum { SCENE_MEMORY_MAX = 1 << 30 };

static int is_tuple(PyObject *given, const char *name)
{
    if (PyTuple_Check(given)) return 1;
    PyErr_Format(PyExc_TypeError, "%s must be a tuple or None, not %R", name, (PyObject *)Py_TYPE(given));
    return 0;
}

int dlab_py_window(PyObject *given, dlab_window *window)
{
    double begin, end;
    if (given == NULL || given == Py_None) return 0;
    if (!is_tuple(given, "trace_window") || !PyArg_ParseTuple(given, "dd:trace_window", &begin, &end))
        return -1;
    const double most = dlab_seconds(DLAB_TIME_MAX);
    if (!(begin >= 0 && begin < most && end > begin)) {
        PyErr_Format(PyExc_ValueError, "a window begins at 0 s or later and ends after that, not %R", given);
        return -1;
    }
    *window = (dlab_window){ dlab_ns(begin), end < most ? dlab_ns(fmax(end, 1e-9)) : DLAB_TIME_MAX };
    return 0;
}

int dlab_py_scene_open(dlab_py_state *state, PyObject *given, dlab_scene **scene)
{
    dlab_scene_request request = { .memory_max = SCENE_MEMORY_MAX };
    dlab_error err = { 0 };
    Py_ssize_t rows_max;
    int chooses = 0;
    if (given == NULL || given == Py_None) return 0;
    if (!is_tuple(given, "scene") || !PyArg_ParseTuple(given, "ddnz|p:scene", &request.begin, &request.end,
                                                       &rows_max, &request.names, &chooses))
        return -1;
    request.chooses = chooses;
    request.rows_max = rows_max > 0 ? (size_t)rows_max : 0;
    if ((*scene = dlab_scene_open(&request, &err)) != NULL) return 0;
    (void)dlab_py_raise(state, &err);
    return -1;
}

int dlab_py_scene_result(dlab_py_state *state, dlab_scene *scene, PyObject *dict)
{
    dlab_error err = { 0 };
    size_t size;
    if (scene == NULL) return 0;
    const void *finished = dlab_scene_finish(scene, &size, &err);
    PyObject *bytes =
        finished != NULL ? PyBytes_FromStringAndSize(finished, (Py_ssize_t)size) : dlab_py_raise(state, &err);
    const int code = bytes != NULL ? PyDict_SetItemString(dict, "scene", bytes) : -1;
    Py_XDECREF(bytes);
    return code;
}
