/* A history as Python holds it: a capsule that owns its memory, and never changes once it is made. */
#ifndef DISTLAB_BINDING_HISTORY_H
#define DISTLAB_BINDING_HISTORY_H
#include "binding/binding.h"

#include <distlab/history_text.h>

typedef struct dlab_py_history {
    dlab_memory memory;
    dlab_history history;
    dlab_buffer nemesis; /* dlab_history_event; see dlab_history_read */
    dlab_buffer lines;   /* dlab_operation_lines, if it was read from text */
    bool timed;          /* its events came with times */
    dlab_history_found found;
} dlab_py_history;

/* An empty history in a capsule; NULL with an exception. */
PyObject *dlab_py_history_new(dlab_py_state *state, dlab_py_history **out);

/* The history in a capsule; NULL with an exception for any other object. */
dlab_py_history *dlab_py_history_of(PyObject *capsule);

/* Copies of a history's tables in a dict. */
PyObject *dlab_py_history_parts(const dlab_py_history *h);

/* Read the initial value of all objects from (number, count, kind) or None. Lists are refused. Nonzero with
 * an exception. */
int dlab_py_initial(PyObject *cell, const dlab_history *history, dlab_value *out);

#endif
