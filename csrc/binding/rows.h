/* The loop over rows of parameters, for the functions that ask a model about each. */
#ifndef DISTLAB_BINDING_ROWS_H
#define DISTLAB_BINDING_ROWS_H
#include "binding/binding.h"

#include "app/app.h"

typedef struct rows_call {
    dlab_py_state *state;
    const dlab_py_model_info *info;
    PyArrayObject *params;
    dlab_py_pool pool;
    dlab_py_gil gil;
    dlab_host host;
    struct dlab_watch watch;
    atomic_int stop;
    atomic_size_t rows_done;
    dlab_error err;
    size_t count;
    dlab_memory memory;
    dlab_ready ready;
    bool raised;
    bool skips_invalid; /* rows that fail their check are not visited, and are no error */
    bool skips_check;   /* rows are prepared with `unchecked`, the model without its check() */
    dlab_model unchecked;
} rows_call;

/* What to do with a row that passed its check; nonzero ends the loop, with err or raised set. */
typedef int rows_visit(rows_call *call, size_t index, void *data);

/* Begin a call with the arguments (model, params[, pool]). Returns 0, or -1 with an exception. */
int dlab_py_rows_open(rows_call *call, PyObject *module, PyObject *args);

/* Release what a call holds. */
void dlab_py_rows_close(rows_call *call);

/* Prepare each row and call `visit` for it. Returns 0, or -1 with an exception. */
int dlab_py_rows_each(rows_call *call, rows_visit *visit, void *data);

/* The function `settle_call` of the module. */
PyObject *dlab_py_settle_call(PyObject *module, PyObject *args);

/* The function `variations` of the module. */
PyObject *dlab_py_variations(PyObject *module, PyObject *args);

/* The function `pieces` of the module. */
PyObject *dlab_py_pieces(PyObject *module, PyObject *args);

/* The function `tails` of the module. It returns each dlab_tail as a row of numbers. */
enum { DLAB_PY_TAIL_NUMBERS = sizeof(dlab_tail) / sizeof(double) };
PyObject *dlab_py_tails(PyObject *module, PyObject *args);

/* setups.c: (name of the model, row of parameters, tables); NULL with an exception. */
PyObject *dlab_py_describe_row(dlab_py_state *state, const char *model, const void *row,
                               const dlab_pool *pool);

#endif
