/* The arguments `scene` and `trace_window` of a sweep. Each function returns 0, or -1 with an exception. */
#ifndef DISTLAB_BINDING_SCENE_H
#define DISTLAB_BINDING_SCENE_H
#include "binding/binding.h"
#include "engine/scene/recording.h"

/* Read (begin, end) in seconds; NULL and None leave the window as it is. */
int dlab_py_window(PyObject *given, dlab_window *window);

/* Open a recording for (begin, end, rows_max, names[, chooses]); NULL and None open none. */
int dlab_py_scene_open(dlab_py_state *state, PyObject *given, dlab_scene **scene);

/* Finish the recording, if there is one, and put its bytes into the dict as "scene". */
int dlab_py_scene_result(dlab_py_state *state, dlab_scene *scene, PyObject *dict);

#endif
