/* See warning_list.h. */
#include "binding/warning_list.h"

#include <string.h>

#include "engine/containers/rows.h"

enum { RECENT_WARNINGS = 16 }; /* entries that are searched for one which a point continues */

typedef struct listed_warning {
    dlab_warning_code code;
    size_t subject, sentence; /* offsets in `texts` */
    size_t condition;         /* as in dlab_warning */
    size_t first_point, end_point;
} listed_warning;

dlab_py_warning_list dlab_py_warning_list_open(dlab_error *err)
{
    return (dlab_py_warning_list){ .memory = { .budget = SIZE_MAX / 2 },
                                   .err = err,
                                   .texts = { .row_size = 1 },
                                   .entries = { .row_size = sizeof(listed_warning) },
                                   .conditions = dlab_condition_cache_open(err) };
}

void dlab_py_warning_list_close(dlab_py_warning_list *list)
{
    dlab_buffer_free(&list->texts, &list->memory);
    dlab_buffer_free(&list->entries, &list->memory);
    dlab_condition_cache_close(&list->conditions);
}

/* Copy a text into the list, and return its offset. */
static size_t store_warning_text(dlab_py_warning_list *list, const char *text)
{
    const size_t offset = list->texts.count;
    (void)dlab_buffer_push(&list->texts, &list->memory, text, strlen(text) + 1, list->err);
    return offset;
}

/* Neighbouring points usually get the same warnings, which then share an entry. */
static void take_warning(void *data, const dlab_warning *warning)
{
    dlab_py_warning_list *list = data;
    if (list->err->code != DLAB_OK) return;
    for (size_t age = 1; age <= RECENT_WARNINGS && age <= list->entries.count; age++) {
        listed_warning *recent = DLAB_ROWS_OF(listed_warning, list->entries) + (list->entries.count - age);
        if (recent->end_point != list->point || recent->code != warning->code) continue;
        if (strcmp(list->texts.rows + recent->subject, warning->subject) != 0) continue;
        if (strcmp(list->texts.rows + recent->sentence, warning->text) != 0) continue;
        recent->end_point++;
        return;
    }
    listed_warning entry = { .code = warning->code,
                             .condition = warning->condition,
                             .first_point = list->point,
                             .end_point = list->point + 1 };
    entry.subject = store_warning_text(list, warning->subject);
    entry.sentence = store_warning_text(list, warning->text);
    (void)dlab_buffer_push(&list->entries, &list->memory, &entry, 1, list->err);
}

int dlab_py_warning_list_add(dlab_py_warning_list *list, const dlab_model *model, const void *params,
                             const dlab_pool *pool, size_t point)
{
    list->point = point;
    dlab_own_warnings(model, params, pool, &list->conditions, &(dlab_warnings){ take_warning, list });
    return list->err->code;
}

/* Add the points of an entry to the dict. Returns 0, or -1 with an exception. */
static int convert_warning(const listed_warning *entry, const char *texts, PyObject *dict)
{
    const char *sentence = texts + entry->sentence;
    const char *condition = entry->condition > 0 ? sentence + entry->condition : "";
    PyObject *key =
        Py_BuildValue("sNNN", dlab_warning_code_name(entry->code), dlab_py_text(texts + entry->subject),
                      dlab_py_text(sentence), dlab_py_text(condition));
    PyObject *empty = key != NULL ? PyList_New(0) : NULL;
    PyObject *points = empty != NULL ? dlab_py_set_default(dict, key, empty) : NULL;
    int status = points != NULL ? 0 : -1;
    for (size_t point = entry->first_point; status == 0 && point < entry->end_point; point++) {
        PyObject *number = PyLong_FromSize_t(point);
        status = number != NULL ? PyList_Append(points, number) : -1;
        Py_XDECREF(number);
    }
    Py_XDECREF(empty);
    Py_XDECREF(key);
    return status;
}

PyObject *dlab_py_warning_list_convert(const dlab_py_warning_list *list)
{
    const listed_warning *entries = DLAB_ROWS_OF(const listed_warning, list->entries);
    PyObject *dict = PyDict_New();
    for (size_t k = 0; dict != NULL && k < list->entries.count; k++)
        if (PyErr_CheckSignals() < 0 || convert_warning(&entries[k], list->texts.rows, dict) < 0)
            Py_CLEAR(dict);
    return dict;
}
