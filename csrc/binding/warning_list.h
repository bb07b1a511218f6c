/* The warnings about many points. They are collected without the GIL, and converted afterwards. */
#ifndef DISTLAB_BINDING_WARNING_LIST_H
#define DISTLAB_BINDING_WARNING_LIST_H
#include "binding/binding.h"
#include "engine/frame/warning.h"

typedef struct dlab_py_warning_list {
    dlab_memory memory;
    dlab_error *err;
    dlab_buffer texts;   /* subjects and sentences, each with its NUL */
    dlab_buffer entries; /* a warning and the consecutive points that have it, ordered by the first of them */
    size_t point;        /* the point that is asked */

    dlab_condition_cache conditions;
} dlab_py_warning_list;

/* An empty list, which reports a lack of memory to `err`. */
dlab_py_warning_list dlab_py_warning_list_open(dlab_error *err);

/* Add the warnings about a prepared row. Points come in rising order. Returns an error code. */
int dlab_py_warning_list_add(dlab_py_warning_list *list, const dlab_model *model, const void *params,
                             const dlab_pool *pool, size_t point);

/* The dict {(code, subject, sentence, condition): [points]}; NULL with an exception. */
PyObject *dlab_py_warning_list_convert(const dlab_py_warning_list *list);

void dlab_py_warning_list_close(dlab_py_warning_list *list);

#endif
