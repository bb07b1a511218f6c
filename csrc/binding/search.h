/* Declarations that the searches of models and of Python nodes share. */
#ifndef DISTLAB_BINDING_SEARCH_H
#define DISTLAB_BINDING_SEARCH_H
#include "binding/binding.h"

#include <distlab/search.h>

typedef struct search_args {
    const char *model;
    PyObject *params, *settings, *pool, *key, *threads, *memory_max, *replay, *token;
    int radius;
} search_args;

typedef struct search_call {
    dlab_py_state *state;
    dlab_py_model_info *info;
    PyArrayObject *params, *replay;
    dlab_py_pool pool;
    dlab_py_gil gil;
    dlab_host host;
    dlab_schedule_search search;
} search_call;

/* Read the arguments. If call->info is NULL, those that describe a model are skipped. -1 with an
 * exception. */
int dlab_py_search_open(search_call *call, const search_args *a);

/* The result as a dict. It includes the states within `radius` steps of the schedule, unless radius is -1. */
PyObject *dlab_py_search_result(search_call *call, int radius);

#endif
