/* See node_promises.c. */
#ifndef DISTLAB_BINDING_NODE_PROMISES_H
#define DISTLAB_BINDING_NODE_PROMISES_H
#include "binding/node.h"

/* Complete `host` from None, or from a tuple that must outlive it: down_max or 0; bytes, with 1 for each node
 * that never fails; how many of the invariants, at their end, are conditions of `settled`; whether a
 * majority must make progress; and whether there are conditions of `sometimes`.
 * Returns -1 with an exception. */
int dlab_py_read_promises(PyObject *promises, dlab_hosted_host *host);

/* The method `clocks` of a Host. */
PyObject *dlab_py_host_clocks(PyObject *self, PyObject *server);

#endif
